/* The runs of the simulation that osim.h describes. PINFS_SIM_TRACE=1 prints each step. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "content/overlay/internal.h"
#include "tests/sim/osim.h"
#include "types/hash.h"
#include "util/clock.h"

#define SEEDS 30
#define STEPS 1200
#define HISTORY_MAX 256
#define NESTING_MAX 3
#define START_MS ((int64_t)1800000000 * 1000)
/* The model has at most 34 KB of bytes, twice with drafts, and the items need about as much again.
 */
#define LOG_BYTES_MAX 400000

static struct overlay *const here = &osim.here.overlay;
/* The states of the model that a power failure can bring back. */
static struct osim_model history[HISTORY_MAX];
static size_t n_history;
static unsigned nesting;
static bool is_cleaning;

/* ---- crashes ---- */

static void sync_log(void)
{
	const bool was_calm = osim.calm;

	osim.calm = true;
	assert_int_equal(0, redo_sync(&here->log));
	osim.calm = was_calm;
}

void osim_remember(void)
{
	size_t old = 0;

	if (n_history == HISTORY_MAX)
		sync_log();
	while (old + 1 < n_history && history[old + 1].seq <= here->log.synced)
		old++;
	n_history -= old;
	if (old > 0)
		memmove(history, history + old, n_history * sizeof(*history));
	osim.model.seq = here->log.seq;
	history[n_history++] = osim.model;
}

static void ignore_number(void *arg, uint64_t number)
{
}

static void ignore_inode(void *arg, const struct inode *inode)
{
}

static uint64_t last_seq_on_disk(void)
{
	struct redo_damage damage = { .suspect = ignore_number, .discarded = ignore_inode };
	struct redo log;
	uint64_t seq;

	redo_init(&log, &osim_disk_ops, &osim.here.disk, OSIM_SEGMENT_BYTES);
	assert_int_equal(0, redo_replay(&log, &damage, NULL));
	seq = log.changed;
	assert_true(log.synced >= seq); /* or a tail that was cut off could return */
	redo_deinit(&log);
	return seq;
}

static void stop_process(void)
{
	osim.is_dead = true;
	osim_close_all(false);
	overlay_deinit(here);
	osim_lose_holds();
	osim_forget_early();
	osim_forget_snapshots();
	osim.is_dead = osim.loses_power = false;
}

/* A call can commit further batches after the one that programs see. */
static void choose_model(uint64_t seq)
{
	size_t at = n_history - 1;

	while (at > 0 && history[at].seq > seq)
		at--;
	for (const size_t last = at + 1 < n_history ? at + 1 : at; at <= last; at++) {
		osim.model = history[at];
		for (struct osim_file *file = osim.model.files;
		     file < osim.model.files + OSIM_FILES; file++) {
			if (file->parent == OSIM_UNLINKED)
				file->now.mode = 0;
		}
		if (osim_shows_model())
			return;
	}
	fail_msg("after the crash, the files are not as they were after any call");
}

/* A kill loses nothing. After a power failure, the files are as after some call since the last
 * sync. */
static void restart(void)
{
	const bool loses_power = osim.loses_power || sim_chance(50);
	const uint64_t acknowledged = loses_power ? here->log.synced : here->log.seq;
	uint64_t seq;

	sim_say("# crash, loses power %d\n", loses_power);
	stop_process();
	osim.calm = true;
	if (loses_power)
		osim_disk_lose_power(&osim.here.disk);
	seq = last_seq_on_disk();
	assert_true(seq >= acknowledged);
	osim_start(&osim.here);
	assert_false(here->was_damaged);
	choose_model(seq);
	sync_log();
	n_history = 0;
	osim_remember();
	osim.calm = false;
	osim_counts.power_failures += loses_power;
	osim_counts.kills += !loses_power;
}

/* ---- steps ---- */

static void clean(bool idle)
{
	int r = 1;

	if (is_cleaning)
		return;
	is_cleaning = true;
	for (unsigned steps = 0; r == 1; steps++) {
		assert_true(steps < 1000);
		r = redo_clean(&here->log, idle);
	}
	is_cleaning = false;
	assert_true(r == 0 || !osim.calm);
}

/* The cleaner moves all items, as it does after damage, so that no present segment stays. */
static void evacuate(void)
{
	if (is_cleaning || here->log.n_segments == 0)
		return;
	sim_say("# evacuate\n");
	here->log.evacuate = here->log.segments[here->log.n_segments - 1].number;
	osim_counts.evacuations++;
	clean(false);
}

/* A removed file that is still open belongs to no version, so it stays only as long as those do. */
static void collect_garbage(void)
{
	for (int i = 1; i < OSIM_FILES; i++)
		if (osim.open[i] && osim.model.files[i].parent == OSIM_UNLINKED)
			return;
	sim_say("# collect garbage\n");
	osim_collect_garbage();
}

static void ask_for_all(void)
{
	osim_set_time(here);
	list_each_entry (struct change, change, &here->changes.all, link)
		change_await(here, change, redo_next(&here->log), osim.now_ms);
}

static void change_weather(void)
{
	osim.disk_is_full = sim_chance(3);
	osim.kubo_is_down = sim_chance(osim.kubo_is_down ? 85 : 1);
	osim.holder_is_away = sim_chance(osim.holder_is_away ? 97 : 1);
}

void osim_interleave(void)
{
	const unsigned what = sim_roll(400);

	if (osim.calm || osim.is_dead || nesting == NESTING_MAX)
		return;
	nesting++;
	if (what < 40) {
		osim_call();
	} else if (what < 44) {
		osim_attempt(&osim.here);
	} else if (what < 48) {
		clean(false);
	} else if (what < 50) {
		collect_garbage();
	} else if (what < 54) {
		change_weather();
	} else if (what == 54) {
		osim.is_dead = true;
		osim_counts.crashes_in_attempts++;
	} else if (what < 57) {
		evacuate();
	}
	if (what < 57 && !osim.is_dead)
		osim_check_invariants(here);
	nesting--;
}

/* The log is synced before and after, so that no power failure can cause a split: this simulation
 * has no merges. */
static void let_another_member_write(void)
{
	if (sim_chance(50))
		osim_settle(&osim.here);
	osim.calm = true;
	sync_log();
	if (osim_change_there()) {
		sync_log();
		n_history = 0;
		osim_remember();
	}
	osim.calm = false;
}

static void step(bool has_kubo)
{
	const unsigned call_percent = osim.moves_names ? 30 : 72;
	const unsigned pause_percent = osim.moves_names ? 30 : 5;
	const unsigned what = sim_roll(100);

	change_weather();
	osim.kubo_is_down |= !has_kubo;
	osim.now_ms += sim_chance(pause_percent) ? sim_roll(20000) : sim_roll(100);
	osim_set_time(here);
	if (what < call_percent)
		osim_call();
	else if (what < 87)
		osim_attempt(&osim.here);
	else if (what < 88)
		ask_for_all();
	else if (what < 90)
		redo_sync(&here->log);
	else if (what < 92)
		osim_forget();
	else if (what < 94)
		overlay_expose_drafts(here, sim_chance(20));
	else if (what < 96)
		collect_garbage();
	else if (what < 98 && has_kubo)
		let_another_member_write();
	else if (what == 98 && sim_chance(20))
		osim_lose_holds();
	else if (what == 99)
		osim.is_dead = true;
	if (!osim.is_dead)
		clean(sim_chance(5));
	if (osim.is_dead)
		restart();
	osim_check_invariants(here);
	if (sim_chance(10))
		assert_true(osim_shows_model());
	assert_true(osim_disk_bytes(&osim.here.disk) < LOG_BYTES_MAX);
}

/* ---- runs ---- */

/* Every second name has the index 0 in the first shard, so that further shards are needed. */
static void choose_names(void)
{
	for (unsigned i = 0, n = 0; n < OSIM_NAMES; i++) {
		char *name = osim.names[n];

		snprintf(name, OSIM_NAME_MAX, "n%u", i % 100000);
		n += n % 2 || unixfs_shard_index(unixfs_hash(name, strlen(name)), 0) == 0;
	}
}

static void begin(unsigned seed)
{
	sim_clock_start(seed);
	osim.model = (struct osim_model){ .files[0].now.mode = S_IFDIR };
	osim.now_ms = START_MS;
	osim.calm = osim.has_model = true;
	osim.disk_is_full = osim.kubo_is_down = osim.holder_is_away = osim.moves_names = false;
	osim.wants_stamps = false;
	osim.holder_space = 0;
	choose_names();
	osim_start(&osim.here);
	n_history = 0;
	osim_remember();
}

static void end(void)
{
	stop_process();
	osim_disk_clear(&osim.here.disk);
	osim_disk_clear(&osim.there.disk);
	osim_cluster_clear();
	sim_clock_stop();
}

static void add_pin(void *arg, const struct unixfs_entry *pin)
{
	if (!strstr(pin->name, ".partial-"))
		*(uint64_t *)arg += osim_stored(pin->name, pin->cid, pin->cid_len);
}

/* The pins alone have all files, each name once. */
static void check_cluster(void)
{
	uint64_t stored = 0, expected = 0;

	osim_close_all(true);
	osim_settle(&osim.here);
	assert_int_equal(0, osim_holds());
	osim_check_heads();
	osim_collect_garbage();
	osim_each_pin(add_pin, &stored);
	for (size_t i = 0; i < OSIM_NAMES; i++)
		expected += osim_expected(osim.names[i]);
	assert_int_equal(expected, stored);
	assert_true(osim_shows_model());
}

/* Returns the number of seeds. */
static unsigned run_seeds(bool moves_names)
{
	unsigned first, n = sim_seeds(moves_names ? 3 * SEEDS : SEEDS, &first);

	sim_trace = getenv("PINFS_SIM_TRACE") != NULL;
	for (unsigned seed = first; seed < first + n; seed++) {
		/* If the test fails, ./test prints the last seed. */
		print_message("# seed %u\n", seed);
		begin(seed);
		osim.calm = false;
		osim.moves_names = moves_names;
		osim.wants_stamps = seed % 2 == 0;
		osim.holder_space = seed % 3 == 0 ? 10000 : 0;
		for (unsigned i = 0; i < STEPS; i++)
			step(moves_names || seed % 5 != 0);
		osim.calm = true;
		check_cluster();
		end();
	}
	print_message("# %u seeds\n", n);
	return n;
}

static void content_that_moves_between_names_is_not_lost(void **state)
{
	run_seeds(true);
}

static void nothing_acknowledged_is_lost_and_each_version_is_one_moment(void **state)
{
	const unsigned n = run_seeds(false);

#define X(name)                                                                                    \
	print_message("# " #name ": %u\n", osim_counts.name);                                      \
	assert_true(n < SEEDS || osim_counts.name >= 10);
	OSIM_SITUATIONS(X)
#undef X
}

/* ---- damage ---- */

static void damage_a_file(void)
{
	struct osim_disk_file *file;
	size_t at;

	do
		file = &osim.here.disk.files[sim_roll(osim.here.disk.last)][sim_roll(2)];
	while (file->bytes.len == 0);
	at = sim_roll((unsigned)file->bytes.len);
	if (sim_chance(20))
		file->bytes.len = file->synced = at;
	else if (sim_chance(50))
		file->bytes.data[at] ^= (uint8_t)(1 << sim_roll(8));
	else
		memset(file->bytes.data + at, 0,
		       file->bytes.len - at < 512 ? file->bytes.len - at : 512);
}

static void a_damaged_log_is_kept_and_reported_and_the_rest_is_stored(void **state)
{
	unsigned first, n = sim_seeds(SEEDS, &first), named = 0;

	for (unsigned seed = first; seed < first + n; seed++) {
		print_message("# seed %u\n", seed);
		begin(seed);
		osim.wants_stamps = seed % 4 < 2;
		for (unsigned i = 0; i < STEPS / 2; i++) {
			osim_call();
			if (i == STEPS / 4 && seed % 2)
				osim_settle(&osim.here);
		}
		osim_close_all(true);
		assert_int_equal(0, redo_seal(&here->log));
		stop_process();
		damage_a_file();
		osim_start(&osim.here);
		osim_check_invariants(here);
		assert_true(osim_shows_model() || (here->was_damaged && osim.here.disk.kept > 0));
		named += here->damaged.len > 0;
		osim.has_model = false;
		osim_settle(&osim.here);
		clean(true);
		stop_process();
		osim_start(&osim.here);
		assert_false(here->was_damaged);
		end();
	}
	print_message("# %u seeds\n", n);
	assert_true(n < SEEDS || named >= n / 3);
}

/* ---- what a change costs ---- */

static struct node *make_folder(const char *name)
{
	struct node *node;

	assert_int_equal(0, overlay_make(here, OVERLAY_ROOT, name, S_IFDIR | 0755, NULL, &node));
	return node;
}

static void write_to(const struct node *folder, const char *name, uint64_t off)
{
	struct overlay_file open;
	struct node *node;

	osim.now_ms++;
	osim_set_time(here);
	if (overlay_lookup(here, folder->number, name, &node) == 0)
		assert_int_equal(0, overlay_open(here, node, O_RDWR, &open));
	else
		assert_int_equal(0,
				 overlay_create(here, folder->number, name, 0600, O_RDWR, &open));
	assert_int_equal(0, overlay_write(here, &open, off, "x", 1));
	overlay_close(here, &open, true);
}

/* Stores the changes, and returns the number of blocks that this took. */
static unsigned cost(void)
{
	const unsigned before = osim_blocks_put();

	osim.has_model = false;
	osim_settle(&osim.here);
	return osim_blocks_put() - before;
}

static void a_change_costs_the_blocks_on_its_path(void **state)
{
	const struct node *folder;
	char name[16];

	begin(1);
	folder = make_folder("site");
	write_to(folder, "sparse", 32 * 6561 - 1); /* a full tree with 9 levels */
	assert_in_range(cost(), 9, 2 * 9 + 1);
	write_to(folder, "sparse", 1000);
	assert_int_equal(9 + 1, cost());
	for (int i = 0; i < 2000; i++) {
		snprintf(name, sizeof(name), "%d", i);
		write_to(folder, name, 0);
	}
	cost();
	write_to(folder, "one more", 0);
	assert_in_range(cost(), 3, 5);
	assert_null(here->log.map);
	end();
}

static void an_entry_that_came_and_went_makes_no_version(void **state)
{
	struct node *folder;
	int64_t mtime_ns;

	begin(1);
	folder = make_folder("site");
	cost();
	write_to(folder, "swap", 0);
	assert_int_equal(0, overlay_remove(here, folder->number, "swap", false));
	mtime_ns = here->now_ns;
	cost();
	assert_int_equal(1, osim_pins_made());
	assert_int_equal(0, overlay_attr(here, folder));
	assert_int_equal(mtime_ns, folder->attr.mtime_ns);
	end();
}

static void damage_to_a_change_leaves_the_stored_file_in_versions(void **state)
{
	const struct node *folder;
	uint64_t before = 0, after = 0;

	begin(1);
	folder = make_folder("site");
	write_to(folder, "file", 0);
	cost();
	osim_each_pin(add_pin, &before);
	write_to(folder, "file", 1);
	assert_int_equal(0, redo_seal(&here->log));
	stop_process();
	osim.here.disk.files[1][REDO_DATA].bytes.data[1] ^= 1;
	osim_start(&osim.here);
	assert_string_equal("site/file", (const char *)here->damaged.data);
	cost();
	osim_each_pin(add_pin, &after);
	assert_int_equal(before, after);
	end();
}

/* Stores site/file with a byte at 100, and returns the folder. */
static struct node *begin_with_site(void)
{
	struct node *folder;

	begin(1);
	folder = make_folder("site");
	write_to(folder, "file", 100);
	cost();
	return folder;
}

/* Changes site/file, and builds a version although no holder has the one before. */
static void attempt_further_version(const struct node *folder, uint64_t off, unsigned writes_left)
{
	struct change *site;

	osim.now_ms += 5000;
	write_to(folder, "file", off);
	site = change_find(here, "site");
	site->publish.blocks =
	    change_has_blocks(site) ? PUBLISH_BLOCKS_REBUILD : PUBLISH_BLOCKS_RESEND;
	osim.writes_left = writes_left;
	assert_true(osim_attempt(&osim.here));
	osim.writes_left = 0;
}

/* Reads the byte of begin_with_site, after everything that may expire is gone. */
static void assert_readable(const char *name)
{
	struct buf bytes = BUF_INIT(0);
	struct node *node;

	osim_collect_garbage();
	assert_int_equal(0, overlay_lookup(here, OVERLAY_ROOT, "site", &node));
	assert_int_equal(0, overlay_lookup(here, node->number, name, &node));
	assert_int_equal(0, overlay_read(here, node, 100, 1, osim_read_base, NULL, &bytes));
	assert_memory_equal("x", bytes.data, 1);
	buf_deinit(&bytes);
}

static void the_base_of_a_hard_link_stays_pinned_until_a_version_has_the_link(void **state)
{
	const struct node *folder = begin_with_site();
	struct node *file, *copy;

	attempt_further_version(folder, 1, 0);
	attempt_further_version(folder, 2, 0);
	osim.now_ms += 500;
	assert_int_equal(0, overlay_lookup(here, folder->number, "file", &file));
	assert_int_equal(0, overlay_link(here, file, folder->number, "copy", &copy));
	assert_true(osim_attempt(&osim.here));
	assert_false(change_has_version(change_find(here, "site")));
	assert_readable("copy");
	end();
}

/* A rename notes its move before the batch that a full disk can refuse. */
static void a_renamed_folder_is_stored_after_renaming_it_back_has_failed(void **state)
{
	begin_with_site();
	assert_int_equal(0, overlay_rename(here, OVERLAY_ROOT, "site", OVERLAY_ROOT, "new", 0));
	assert_int_equal(
	    0, change_note_move(here, change_find(here, "site"), change_find(here, "new")));
	cost();
	assert_null(here->log.map);
	end();
}

/* The first of three versions has replaced the base, and the crash interrupts the third one. */
static void a_crash_after_any_batch_of_a_version_keeps_the_bases_pinned(void **state)
{
	for (unsigned writes = 1; writes <= 5; writes++) {
		const struct node *folder = begin_with_site();

		attempt_further_version(folder, 1, 0);
		attempt_further_version(folder, 2, 0);
		attempt_further_version(folder, 3, writes);
		stop_process();
		osim_start(&osim.here);
		osim.now_ms += 500;
		assert_true(osim_attempt(&osim.here));
		assert_readable("file");
		end();
	}
}

static void a_name_that_returns_is_pinned_again_after_a_crash_in_its_removal(void **state)
{
	for (unsigned writes = 1; writes <= 5; writes++) {
		struct node *other;

		begin(1);
		write_to(make_folder("site"), "file", 100);
		other = make_folder("other");
		cost();
		assert_int_equal(
		    0, overlay_rename(here, OVERLAY_ROOT, "site", other->number, "site", 0));
		osim.now_ms += 5000;
		assert_true(osim_attempt(&osim.here)); /* the new place is stored first */
		osim.writes_left = writes;
		assert_true(osim_attempt(&osim.here));
		osim.writes_left = 0;
		stop_process();
		osim_start(&osim.here);
		assert_int_equal(0, overlay_lookup(here, OVERLAY_ROOT, "other", &other));
		assert_int_equal(
		    0, overlay_rename(here, other->number, "site", OVERLAY_ROOT, "site", 0));
		osim_settle(&osim.here);
		assert_readable("file");
		end();
	}
}

static void count_pin(void *arg, const struct unixfs_entry *pin)
{
	(*(unsigned *)arg)++;
}

/* Another peer pins the same content under another name, with and without a restart of this one. */
static void a_version_whose_cid_another_name_takes_is_built_again(void **state)
{
	for (int restarts = 0; restarts <= 1; restarts++) {
		struct name_state site;
		unsigned n_pins = 0;

		attempt_further_version(begin_with_site(), 1, 0);
		assert_true(name_state_find(here->log.map, "site", &site) && site.pinned);
		osim_add_pin("other", &site.version);
		if (restarts) {
			stop_process();
			osim_start(&osim.here);
		}
		osim.now_ms += 500;
		assert_true(osim_attempt(&osim.here));
		osim_settle(&osim.here);
		osim_each_pin(count_pin, &n_pins);
		assert_int_equal(2, n_pins);
		assert_readable("file");
		end();
	}
}

/* Kubo has lost the root of the previous version, but still has its hold. The log lacks that block
 * too, as after a release that has not saved it. */
static void a_version_that_cannot_be_stamped_on_the_previous_one_is_built_again(void **state)
{
	const struct node *folder = begin_with_site();
	struct name_state site;

	osim.wants_stamps = true;
	attempt_further_version(folder, 1, 0);
	assert_true(name_state_find(here->log.map, "site", &site) && site.pinned);
	osim_lose_block(&site.version);
	redo_begin(&here->log);
	redo_drop(&here->log, ITEM_EXTENT, site.version_seq, UINT64_MAX);
	assert_int_equal(0, redo_commit(&here->log, NULL, 0));
	write_to(folder, "file", 2);
	ask_for_all();
	assert_true(osim_attempt(&osim.here));
	assert_int_equal(PUBLISH_BLOCKS_REBUILD, change_find(here, "site")->publish.blocks);
	osim_settle(&osim.here);
	assert_readable("file");
	end();
}

/* The next version would reuse the lost block, which the log can make again. */
static void a_build_that_misses_a_block_of_the_pending_version_begins_from_the_base(void **state)
{
	const struct node *folder = begin_with_site();
	struct inode file;

	osim.fate = FATE_LOST;
	attempt_further_version(folder, 1, 0);
	assert_true(inode_find(here->log.map, ITEM_INODE,
			       entry_of(entry_find(here->log.map, folder->number, "file")).child,
			       &file));
	osim_lose_block(&file.built.cid);
	attempt_further_version(folder, 2, 0);
	osim_settle(&osim.here);
	assert_null(here->log.map);
	assert_readable("file");
	end();
}

static void a_version_that_is_not_safe_is_pinned_again_after_a_reset(void **state)
{
	begin(1);
	osim.has_model = false;
	attempt_further_version(make_folder("site"), 100, 0);
	osim_cluster_clear();
	osim_settle(&osim.here);
	assert_readable("file");
	end();
}

static void at_the_limit_of_memory_only_stored_changes_make_room(void **state)
{
	struct node *folder, *node;
	struct err e = { 0 };

	begin(1);
	folder = make_folder("site");
	write_to(folder, "file", 0);
	here->limits.memory = here->log.memory;
	here->error = &e;
	assert_int_equal(-ENOSPC, overlay_make(here, folder->number, "more", S_IFDIR, NULL, &node));
	assert_non_null(strstr(e.msg, "memory"));
	assert_int_equal(0, overlay_remove(here, folder->number, "file", false));
	cost();
	assert_int_equal(0, here->log.memory);
	end();
}

/* ---- the table of transitions ---- */

static unsigned transitions_made[PUBLISH_STATE_ROWS];

void __real_publish_state_move(enum publish_event event, struct publish_state *state);
void __wrap_publish_state_move(enum publish_event event, struct publish_state *state);

void __wrap_publish_state_move(enum publish_event event, struct publish_state *state)
{
	const int row = publish_state_row(event, *state);

	if (row < 0)
		fail_msg("no transition for event %d in stage %d with blocks %d", event,
			 state->stage, state->blocks);
	else
		transitions_made[row]++;
	__real_publish_state_move(event, state);
}

/* Some rows are rare, so only a run that includes the usual seeds has to reach them all. */
static void the_tests_above_reach_each_transition(void **state)
{
	unsigned first;
	const bool has_usual_seeds = sim_seeds(3 * SEEDS, &first) >= 3 * SEEDS && first == 1;

	for (int row = 0; row < PUBLISH_STATE_ROWS; row++) {
		print_message("# row %d: %u\n", row, transitions_made[row]);
		assert_true(transitions_made[row] > 0 || !has_usual_seeds);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_change_costs_the_blocks_on_its_path),
		cmocka_unit_test(an_entry_that_came_and_went_makes_no_version),
		cmocka_unit_test(damage_to_a_change_leaves_the_stored_file_in_versions),
		cmocka_unit_test(the_base_of_a_hard_link_stays_pinned_until_a_version_has_the_link),
		cmocka_unit_test(a_renamed_folder_is_stored_after_renaming_it_back_has_failed),
		cmocka_unit_test(a_crash_after_any_batch_of_a_version_keeps_the_bases_pinned),
		cmocka_unit_test(a_name_that_returns_is_pinned_again_after_a_crash_in_its_removal),
		cmocka_unit_test(a_version_whose_cid_another_name_takes_is_built_again),
		cmocka_unit_test(
		    a_version_that_cannot_be_stamped_on_the_previous_one_is_built_again),
		cmocka_unit_test(
		    a_build_that_misses_a_block_of_the_pending_version_begins_from_the_base),
		cmocka_unit_test(a_version_that_is_not_safe_is_pinned_again_after_a_reset),
		cmocka_unit_test(at_the_limit_of_memory_only_stored_changes_make_room),
		cmocka_unit_test(content_that_moves_between_names_is_not_lost),
		cmocka_unit_test(nothing_acknowledged_is_lost_and_each_version_is_one_moment),
		cmocka_unit_test(a_damaged_log_is_kept_and_reported_and_the_rest_is_stored),
		cmocka_unit_test(the_tests_above_reach_each_transition),
	};

	return hash_init() < 0 ? 1 : cmocka_run_group_tests_name("overlay_sim", tests, NULL, NULL);
}
