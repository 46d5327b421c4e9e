/*
 * A kill, a power failure or a full disk at any write of a save or a prune leaves every snapshot
 * whole, and no passing failure is taken for damage. The real commands run on asim_disk.h. The
 * judge runs the real check, and also searches the packs for the bytes of each block that a
 * snapshot must have. PINFS_SIM_TRACE=1 prints each step.
 */
#include "tests/lib/unit.h"

#include "archive/disk/snapshot.h"
#include "tests/lib/folder.h"
#include "tests/sim/asim_disk.h"
#include "tests/sim/sim_clock.h"
#include "tests/unit/archive/archive_fixture.h"
#include "util/container.h"

#define SEEDS 30
#define STEPS 30
#define LEAVES 14
#define BLOCKS 24 /* A set of blocks is a uint32_t with a bit for each one. */
#define SAVES_MAX (3 * STEPS)

/* What the judge knows about a save. Its index follows from the time in the snapshot's name. */
struct record {
	uint32_t pins;
	uint32_t supplied; /* the blocks that it could get */
	bool is_promised;  /* It has reported its snapshot, and the user has not removed that. */
};

struct state {
	struct asim_disk disk;
	struct record records[SAVES_MAX];
	int64_t time;
};

static struct fixture *f;
static struct model_block *blocks[BLOCKS];
static uint32_t children[BLOCKS], pinned, lost;
static struct record records[SAVES_MAX];
static unsigned n_faults, n_power_failures;
static bool has_damage; /* The test has damaged the archive. */

static const struct asim_outage outages[] = {
	/* After the first three, the disk is back at once. */
	{ 0 },
	{ EIO, 1, ASIM_FOREVER },
	{ ESTALE, 1, ASIM_FOREVER },
	{ EIO, 3, ASIM_FOREVER, true },
	{ EIO, 12, ASIM_FOREVER },
	{ EIO, 1, 2 },
	{ EIO, 1, 7, true },
	{ EIO, 2, 13 },
	{ EIO, ASIM_FOREVER, 0, true },
	{ ENOTCONN, ASIM_FOREVER },
	{ ETIMEDOUT, 5, ASIM_FOREVER, true },
	{ ENOENT, ASIM_FOREVER },
};
#define BRIEF_OUTAGES 3

/* ---- the content ---- */

static void begin(unsigned seed)
{
	static const uint64_t codecs[] = { CODEC_DAG_PB, CODEC_DAG_CBOR, CODEC_DAG_JSON };
	void *state;

	sim_trace = getenv("PINFS_SIM_TRACE") != NULL;
	sim_clock_start(seed);
	assert_int_equal(0, fixture_setup(&state));
	f = state;
	asim_disk_start(f->root.s, f->folder.s);
	memset(records, 0, sizeof(records));
	pinned = lost = 0;
	has_damage = false;
	for (unsigned i = 0; i < BLOCKS; i++) {
		const unsigned first = sim_roll(i > 0 ? i : 1), second = sim_roll(LEAVES);

		children[i] = i < LEAVES ? 0 : 1u << first | 1u << second;
		blocks[i] = i < LEAVES
				? model_leaf(f, 1000)
				: model_parent(
				      f, codecs[i % 3],
				      (struct model_block *[]){ blocks[first], blocks[second] }, 2);
		blocks[i]->reach = sim_roll(ARCHIVE_REACH_NR);
	}
}

static int end(void **state)
{
	if (!f)
		return 0;
	asim_disk_stop();
	fixture_teardown(&(void *){ f });
	sim_clock_stop();
	f = NULL;
	return 0;
}

static int begin_scenario(void **state)
{
	begin(1);
	return 0;
}

#define SCENARIO(name) TEST_WITH(name, begin_scenario, end)

/* Returns the blocks that @roots reach without passing through @absent ones. */
static uint32_t reach(uint32_t roots, uint32_t absent)
{
	for (unsigned i = BLOCKS; i-- > 0;)
		if ((roots & ~absent) >> i & 1)
			roots |= children[i];
	return roots & ~absent;
}

static void make_dump(uint32_t pins)
{
	buf_reset(&f->dump);
	for (unsigned i = 0; i < BLOCKS; i++)
		if (pins >> i & 1)
			model_pin(f, blocks[i], "");
}

static void lose(uint32_t set)
{
	lost = set;
	for (unsigned i = 0; i < BLOCKS; i++)
		blocks[i]->reach = lost >> i & 1 ? FIXTURE_LOST : sim_roll(ARCHIVE_REACH_NR);
}

/* ---- the judge ---- */

static struct record *record_at(int64_t time)
{
	assert_in_range(time, FIXTURE_START, FIXTURE_START + 60 * (SAVES_MAX - 1));
	return &records[(time - FIXTURE_START) / 60];
}

static struct record *record_of(const char *snapshot)
{
	return record_at(archive_folder_time_of(snapshot));
}

static bool is_complete(const char *snapshot)
{
	return !strstr(snapshot, ".incomplete.");
}

/* Returns the blocks that the snapshots must have, and that are in no pack. */
static uint32_t find_lacking(void)
{
	const struct file_list snapshots = fixture_list(f->folder.s, ".car");
	struct buf packs = BUF_INIT(0);
	uint32_t lacking = 0;

	for (unsigned i = 0; i < snapshots.n; i++) {
		const struct record *record = record_of(snapshots.names[i]);

		lacking |=
		    is_complete(snapshots.names[i]) ? reach(record->pins, 0) : record->supplied;
	}
	fixture_read_packs(f, &packs);
	for (unsigned i = 0; i < BLOCKS; i++)
		if (lacking >> i & 1 &&
		    memmem(packs.data, packs.len, blocks[i]->data.data, blocks[i]->data.len))
			lacking &= ~(1u << i);
	buf_deinit(&packs);
	return lacking;
}

/* Runs a check whose verdict is about @snapshot. It may report only what that admits. */
static void judge_check(const char *path, const char *snapshot)
{
	asim_disk_watch(ASIM_NO_FAULT, 0);
	if (fixture_run(f, ARCHIVE_CHECK, path) < 0 &&
	    (is_complete(snapshot) || archive_job_state(f->job, NULL) != ARCHIVE_INCOMPLETE))
		fail_msg("%s: %s", snapshot, f->error.msg);
	asim_disk_unwatch();
	make_dump(record_of(snapshot)->pins);
	assert_true(fixture_dump_is(f, &f->dump));
}

static void judge(void)
{
	const struct file_list snapshots = fixture_list(f->folder.s, ".car");
	unsigned n_promised = 0, n_found = 0;

	for (unsigned i = 0; i < SAVES_MAX; i++)
		n_promised += records[i].is_promised;
	for (unsigned i = 0; i < snapshots.n; i++)
		n_found += record_of(snapshots.names[i])->is_promised;
	assert_int_equal(n_promised, n_found);
	assert_int_equal(0, find_lacking());
	/* The check of the folder hashes all packs, and reads the newest dump. */
	for (unsigned i = snapshots.n; i-- > 0;)
		judge_check(path_in(f->folder.s, i + 1 < snapshots.n ? snapshots.names[i] : "").s,
			    snapshots.names[i]);
}

/* ---- steps ---- */

/* Returns whether the fault has hit. */
static bool attempt(enum archive_command command, enum asim_fault fault, unsigned index)
{
	static const char *const faults[] = { "no fault", "a kill", "ENOSPC", "EIO", "an outage" };
	struct record *record = record_at(f->time);
	bool has_hit;

	/* The user makes the folder again if a power failure has taken it. */
	asim_disk_watch(ASIM_NO_FAULT, 0);
	mkdir(f->folder.s, 0700);
	make_dump(pinned);
	asim_disk_watch(fault, index);
	fixture_run(f, command, NULL);
	has_hit = asim_disk_unwatch();
	n_faults += has_hit;
	sim_say("# %s of %06x with %s at %u: %s\n", archive_command_name(command), pinned,
		faults[has_hit ? fault : ASIM_NO_FAULT], index, f->error.msg);
	if (!has_damage) {
		assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
		assert_int_equal(0, archive_job_broken(f->job));
	}
	if (command == ARCHIVE_SAVE)
		*record = (struct record){ pinned, reach(pinned, lost),
					   !(has_hit && fault == ASIM_KILL) &&
					       archive_job_state(f->job, NULL) != ARCHIVE_FAILED };
	if (command == ARCHIVE_SAVE && record->is_promised)
		assert_int_equal(f->error.code == 0, is_complete(f->job->snapshot.s));
	return has_hit;
}

static void succeed(enum archive_command command)
{
	attempt(command, ASIM_NO_FAULT, 0);
	if (command == ARCHIVE_PRUNE && fixture_list(f->folder.s, ".car").n == 0)
		assert_int_equal(-ENOENT, f->error.code);
	else if (f->error.code < 0 && !((reach(pinned, 0) & lost) &&
					archive_job_state(f->job, NULL) == ARCHIVE_INCOMPLETE))
		fail_msg("%s", f->error.msg);
	else
		assert_int_equal(0, fixture_list(f->packs.s, ".tmp").n +
					fixture_list(f->folder.s, ".tmp").n);
}

static void save(uint32_t pins)
{
	pinned = pins;
	succeed(ARCHIVE_SAVE);
}

static void cut_power(enum asim_survivors survivors)
{
	sim_say("# power failure %u\n", survivors);
	asim_disk_cut_power(survivors);
	n_power_failures++;
}

/* As with rm, the removal is not durable. */
static void remove_snapshot(const char *name)
{
	sim_say("# rm %s\n", name);
	record_of(name)->is_promised = false;
	asim_disk_watch(ASIM_NO_FAULT, 0);
	assert_int_equal(0, unlink(path_in(f->folder.s, name).s));
	asim_disk_unwatch();
}

static void keep_newest(unsigned n)
{
	const struct file_list snapshots = fixture_list(f->folder.s, ".car");

	for (unsigned i = 0; i + n < snapshots.n; i++)
		remove_snapshot(snapshots.names[i]);
}

/* ---- each fault at each call ---- */

static void remember(struct state *ret)
{
	ret->disk = asim_disk_get();
	ret->time = f->time;
	memcpy(ret->records, records, sizeof(records));
}

static void go_back(const struct state *state)
{
	asim_disk_set(&state->disk);
	f->time = state->time;
	memcpy(records, state->records, sizeof(records));
}

static void repeat(enum archive_command command)
{
	succeed(command);
	cut_power(ASIM_NO_NAMES);
	judge();
}

static void try_power_failures(enum archive_command command)
{
	struct state killed;

	remember(&killed);
	for (unsigned survivors = 0; survivors < ASIM_SURVIVORS_NR; survivors++) {
		cut_power(survivors);
		judge();
		repeat(command);
		go_back(&killed);
	}
}

static void try_each_call(enum archive_command command)
{
	struct state start;

	remember(&start);
	for (unsigned fault = ASIM_KILL; fault <= ASIM_EIO; fault++) {
		unsigned index = 0;

		for (bool has_hit = true; has_hit; index++) {
			go_back(&start);
			has_hit = attempt(command, fault, index);
			if (fault == ASIM_ENOSPC && has_hit)
				assert_int_equal(-ENOSPC, f->error.code);
			if (fault == ASIM_KILL)
				try_power_failures(command);
			else
				cut_power(f->error.code == 0 ? ASIM_NO_NAMES : ASIM_SNAPSHOT_NAMES);
			judge();
			repeat(command);
		}
		assert_true(index > 8);
	}
}

/* The second run finds files whose names the first one has not made durable. */
static void try_each_pair_of_calls(enum archive_command first, enum archive_command second)
{
	struct state start, killed;

	remember(&start);
	for (unsigned i = 0; attempt(first, ASIM_KILL, i); i++) {
		remember(&killed);
		for (unsigned j = 0; attempt(second, ASIM_KILL, j); j++) {
			cut_power(ASIM_SNAPSHOT_NAMES);
			judge();
			go_back(&killed);
		}
		go_back(&start);
	}
	go_back(&start);
}

/* Leaves unused, partly used and small packs, and two snapshots whose removal is not durable. */
static void prepare_prune(void)
{
	save(0x000001);
	save(0x00c0fe);
	save(0x014102);
	keep_newest(1);
}

SCENARIO(a_first_save_survives_each_fault_at_each_call)
{
	pinned = 0x01c003;
	try_each_call(ARCHIVE_SAVE);
}

SCENARIO(a_later_and_incomplete_save_survives_each_fault_at_each_call)
{
	save(0x004003);
	pinned = 0x81c00e;
	lose(0x800000);
	try_each_call(ARCHIVE_SAVE);
}

SCENARIO(a_prune_survives_each_fault_at_each_call)
{
	prepare_prune();
	try_each_call(ARCHIVE_PRUNE);
}

SCENARIO(what_a_prune_has_deleted_does_not_return_after_a_power_failure)
{
	prepare_prune();
	succeed(ARCHIVE_PRUNE);
	cut_power(ASIM_ALL_NAMES);
	assert_int_equal(2, fixture_list(f->packs.s, "").n);
}

SCENARIO(a_prune_of_a_damaged_pack_survives_each_fault_at_each_call)
{
	struct path pack;

	save(0x004003);
	has_damage = true;
	pack = fixture_pack_of(f, &blocks[0]->data, NULL);
	fixture_flip(pack.s, -10);
	asim_disk_adopt(pack.s);
	attempt(ARCHIVE_CHECK, ASIM_NO_FAULT, 0);
	try_each_call(ARCHIVE_PRUNE);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
}

SCENARIO(a_power_failure_does_no_harm_after_an_earlier_run_was_killed)
{
	pinned = 0x004003;
	try_each_pair_of_calls(ARCHIVE_SAVE, ARCHIVE_SAVE);
	prepare_prune();
	try_each_pair_of_calls(ARCHIVE_PRUNE, ARCHIVE_PRUNE);
}

/* ---- network disks ---- */

/* attempt() requires that the command finds no damage. */
static void try_each_outage(enum archive_command command)
{
	struct state start;

	remember(&start);
	for (size_t i = 0; i < ARRAY_LEN(outages); i++) {
		unsigned index = 0;

		asim_disk_plan_outage(outages[i]);
		for (; attempt(command, ASIM_OUTAGE, index); index++) {
			assert_counter(f, ARCHIVE_PINS_MISSING, 0);
			if (command == ARCHIVE_CHECK && i < BRIEF_OUTAGES && f->error.code < 0)
				fail_msg("outage %zu at %u: %s", i, index, f->error.msg);
			if (command == ARCHIVE_CHECK)
				continue;
			cut_power(ASIM_SNAPSHOT_NAMES);
			judge();
			go_back(&start);
		}
		assert_true(index > 8);
		go_back(&start);
	}
}

SCENARIO(a_check_outlasts_a_reconnect_and_takes_no_outage_for_damage)
{
	save(0x003fff);
	save(0x81c0fe);
	try_each_outage(ARCHIVE_CHECK);
}

SCENARIO(a_large_pack_is_hashed_again_if_any_of_its_parts_was_read_wrongly)
{
	blocks[0] = model_leaf(f, 1100000);
	save(0x000001);
	asim_disk_plan_outage((struct asim_outage){ .error = 0 });
	for (unsigned index = 0; attempt(ARCHIVE_CHECK, ASIM_OUTAGE, index); index++)
		assert_int_equal(0, f->error.code);
}

SCENARIO(a_save_succeeds_or_fails_without_damage_after_an_outage_at_each_call)
{
	save(0x004003);
	pinned = 0x01c00e;
	try_each_outage(ARCHIVE_SAVE);
}

SCENARIO(a_prune_succeeds_or_fails_without_damage_after_an_outage_at_each_call)
{
	save(0x0000fe);
	save(0x004002);
	keep_newest(1);
	try_each_outage(ARCHIVE_PRUNE);
}

/* Reads as a restore and a heal do. Returns 0 or -errno. */
static int read_all_blocks(uint32_t set)
{
	struct packed_block block = { .data = BUF_INIT(0) };
	struct archive_snapshot snapshot;
	struct archive_folder folder;
	int r;

	assert_int_equal(0, fixture_begin(f, ARCHIVE_RESTORE, NULL));
	r = archive_folder_open(&folder, f->job, NULL);
	if (r == 0) {
		r = archive_snapshot_open_chosen(&snapshot, &folder, NULL);
		assert_true(r != -EIO && (r < 0 || !(snapshot.is_damaged || snapshot.lacks_pins)));
		archive_snapshot_close(&snapshot);
	}
	for (unsigned i = 0; r >= 0 && i < BLOCKS; i++) {
		r = set >> i & 1 ? packs_read(folder.packs, &blocks[i]->cid, &block, NULL) : 1;
		assert_int_not_equal(0, r);
	}
	packed_block_deinit(&block);
	archive_folder_close(&folder);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
	return r < 0 ? r : 0;
}

SCENARIO(a_restore_outlasts_a_reconnect_and_takes_no_outage_for_a_missing_block)
{
	save(0x81ffff);
	for (size_t i = 0; i < ARRAY_LEN(outages); i++) {
		bool has_hit = true;

		asim_disk_plan_outage(outages[i]);
		for (unsigned index = 0; has_hit; index++) {
			int r;

			asim_disk_watch(ASIM_OUTAGE, index);
			r = read_all_blocks(reach(pinned, 0));
			has_hit = asim_disk_unwatch();
			assert_true(r == 0 || (has_hit && i >= BRIEF_OUTAGES));
		}
	}
}

SCENARIO(a_bad_sector_is_damage_in_a_pack_and_in_a_snapshot)
{
	struct path pack, snapshot;
	off_t offset;

	save(0x003fff);
	snapshot = f->job->snapshot;
	has_damage = true;
	asim_disk_spoil_sector(snapshot.s, 0);
	attempt(ARCHIVE_PRUNE, ASIM_NO_FAULT, 0);
	assert_int_equal(1, archive_job_broken(f->job));
	pack = fixture_pack_of(f, &blocks[5]->data, &offset);
	asim_disk_spoil_sector(pack.s, (uint64_t)offset);
	for (unsigned i = 0; i < 2; i++) {
		attempt(ARCHIVE_CHECK, ASIM_NO_FAULT, 0);
		assert_int_equal(-EIO, f->error.code);
		assert_counter(f, ARCHIVE_PACKS_DAMAGED, 1);
		assert_counter(f, ARCHIVE_PINS_MISSING, 1);
		assert_int_equal(1, fixture_list(f->packs.s, ".damaged").n);
	}
}

/* ---- little space ---- */

SCENARIO(a_save_stops_before_it_takes_the_reserve)
{
	save(0x000001);
	pinned = 0x0000ff;
	f->reserve = 100000;
	asim_disk_leave_free(f->reserve + 7000);
	attempt(ARCHIVE_SAVE, ASIM_NO_FAULT, 0);
	assert_int_equal(-ENOSPC, f->error.code);
	assert_true(fixture_result_has(f, "error", "shares its disk"));
	assert_int_equal(2, fixture_list(f->packs.s, "").n);
	asim_disk_leave_free(f->reserve + 12000);
	repeat(ARCHIVE_SAVE);
}

SCENARIO(a_prune_deletes_unused_packs_on_a_full_disk)
{
	save(0x0000ff);
	save(0x000100);
	keep_newest(1);
	asim_disk_leave_free(0);
	repeat(ARCHIVE_PRUNE);
	assert_int_equal(2, fixture_list(f->packs.s, "").n);
}

SCENARIO(a_prune_on_a_full_disk_rewrites_as_many_packs_at_a_time_as_fit)
{
	save(0x00007f);
	save(0x003f80);
	save(0x000387);
	keep_newest(1);
	asim_disk_leave_free(500);
	try_each_call(ARCHIVE_PRUNE);
	assert_int_equal(0, fixture_copies(f, blocks[6]) + fixture_copies(f, blocks[13]));
}

/* ---- random histories ---- */

static void run_with_random_fault(enum archive_command command)
{
	const enum asim_fault fault = sim_roll(ASIM_FAULT_NR);

	asim_disk_plan_outage(outages[sim_roll(ARRAY_LEN(outages))]);
	attempt(command, fault, sim_roll(fault >= ASIM_EIO ? 120 : 20));
}

/* Returns whether the pack still exists. */
static bool damage(const char *pack)
{
	const unsigned kind = sim_roll(4);
	struct stat st;

	sim_say("# damage %u of %s\n", kind, pack);
	assert_int_equal(0, stat(pack, &st));
	if (kind == 0)
		assert_int_equal(0, unlink(pack));
	else if (kind == 1)
		assert_int_equal(0, truncate(pack, sim_roll((unsigned)st.st_size)));
	else
		fixture_flip(pack, sim_roll((unsigned)st.st_size));
	asim_disk_adopt(pack);
	return kind != 0;
}

/* No prune makes damage worse, and the advice of the messages leads to a whole archive. */
static void damage_and_repair(void)
{
	struct file_list files = fixture_list(f->folder.s, ".car");
	uint32_t lacking;

	/* A snapshot promises nothing about the pins that it admits to lack. */
	for (unsigned i = 0; i < files.n; i++)
		if (!is_complete(files.names[i]))
			remove_snapshot(files.names[i]);
	lose(0);
	save(pinned);
	files = fixture_list(f->packs.s, ".car");
	has_damage = true;
	if (damage(path_in(f->packs.s, files.names[sim_roll(files.n)]).s) && sim_chance(50)) {
		attempt(ARCHIVE_CHECK, ASIM_NO_FAULT, 0);
		assert_int_equal(-EIO, f->error.code);
	}
	lacking = find_lacking();
	run_with_random_fault(ARCHIVE_PRUNE);
	cut_power(sim_roll(ASIM_SURVIVORS_NR));
	assert_int_equal(lacking, find_lacking());
	attempt(ARCHIVE_CHECK, ASIM_NO_FAULT, 0);
	assert_true(lacking == 0 || f->error.code == -EIO);
	save(pinned);
	attempt(ARCHIVE_CHECK, ASIM_NO_FAULT, 0);
	files = fixture_list(f->folder.s, ".car");
	for (unsigned i = 0; i + 1 < files.n; i++)
		if (fixture_result_has(f, "broken", files.names[i]))
			remove_snapshot(files.names[i]);
	succeed(ARCHIVE_PRUNE);
	assert_int_equal(0, fixture_list(f->packs.s, ".damaged").n);
	has_damage = false;
}

/* A check of an intact archive changes nothing. */
static void check_with_outage(void)
{
	const struct file_list packs = fixture_list(f->packs.s, "");

	asim_disk_plan_outage(outages[sim_roll(ARRAY_LEN(outages))]);
	attempt(ARCHIVE_CHECK, ASIM_OUTAGE, sim_roll(300));
	assert_true(fixture_packs_are(f, &packs));
}

static void take_step(void)
{
	const unsigned roll = sim_roll(100);
	const enum archive_command command = sim_chance(60) ? ARCHIVE_SAVE : ARCHIVE_PRUNE;

	if (pinned == 0 || sim_chance(60)) {
		pinned &= sim_roll(1u << BLOCKS);
		for (unsigned i = 0; i < 2; i++)
			pinned |= 1u << sim_roll(BLOCKS);
		lose(sim_chance(20) ? sim_roll(1u << BLOCKS) : 0);
	}
	if (sim_chance(30))
		keep_newest(sim_roll(4));
	if (roll < 10)
		damage_and_repair();
	else if (roll < 30)
		succeed(command);
	else
		run_with_random_fault(command);
	if (sim_chance(30))
		cut_power(sim_roll(ASIM_SURVIVORS_NR));
	if (sim_chance(30))
		check_with_outage();
	judge();
}

TEST_WITH(random_histories_with_faults_and_damage_leave_whole_snapshots, NULL, end)
{
	unsigned first, seeds = sim_seeds(SEEDS, &first);

	for (unsigned seed = first; seed < first + seeds; seed++) {
		/* If the test fails, ./test prints the last seed. */
		print_message("# seed %u\n", seed);
		begin(seed);
		for (unsigned step = 0; step < STEPS; step++)
			take_step();
		repeat(ARCHIVE_SAVE);
		repeat(ARCHIVE_PRUNE);
		end(NULL);
	}
	print_message("# %u seeds; all tests had %u faults and %u power failures\n", seeds,
		      n_faults, n_power_failures);
}
