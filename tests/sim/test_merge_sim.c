/*
 * Two to six members change the same folders of files/ at once, and any holder merges at any time.
 * There are partitions, crashes, wrong clocks, pauses of months, expiry, garbage collection,
 * restores of pinsets, backups and clones of disks, and a member with an old release. msim_judge.c
 * checks what docs/dev/merging.md promises.
 * PINFS_SIM_FIRST and PINFS_SIM_SEEDS choose the seeds, and PINFS_SIM_TRACE prints the events.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "tests/sim/msim.h"
#include "types/hash.h"

#define SEEDS 300
#define START (20000 * DAY)
#define ROUNDS_MAX 150 /* until the members agree; in each, they merge one folder */

static const struct step {
	void (*take)(struct msim_member *member);
	unsigned weight;
} steps[] = {
	{ msim_edit, 220 },     { msim_go_on, 340 },     { msim_sync, 200 },
	{ msim_track, 100 },    { msim_merge, 160 },     { msim_expire, 30 },
	{ msim_crash, 20 },     { msim_rename, 10 },     { msim_remove, 4 },
	{ msim_bring_back, 7 }, { msim_restore, 20 },    { msim_repin, 10 },
	{ msim_take_image, 8 }, { msim_start_image, 5 }, { msim_end_session, 30 },
};

static void end(void)
{
	if (msim.n_members == 0)
		return;
	msim_pinset_free();
	msim_free();
	sim_clock_stop();
	memset(&msim, 0, sizeof(msim));
}

/* @is_plain: all members hold all pins, and have the right time and this release. */
static void begin(uint64_t seed, bool is_plain)
{
	static const int64_t skews[] = { 0, 0, 0, 40, -HOUR, 2 * DAY, -400 * DAY, 400 * DAY };
	/* An entry has about 40 bytes. */
	static const size_t splits[] = { 1, 80, 80, 160, UNIXFS_SPLIT_BYTES };
	struct msim_member *first = &msim.members[0];

	end(); /* cleans up after a failed test */
	sim_clock_start(seed);
	msim.now = START;
	msim.limits = overlay_usual_limits;
	msim.limits.split_bytes = splits[sim_roll(ARRAY_LEN(splits))];
	msim.n_members = 2 + sim_roll(MSIM_MEMBERS_MAX - 1);
	msim.is_mixed = msim.n_members > 2 && sim_chance(15);
	msim.factor = sim_chance(50) ? msim.n_members : 1 + sim_roll(2);
	msim.actors_max = sim_chance(30) ? 4 + sim_roll(8) : 0;
	if (is_plain) {
		msim.actors_max = 0;
		msim.n_members = msim.factor = MSIM_MEMBERS_MAX;
		msim.is_mixed = false;
	}
	for (unsigned i = 0; i < msim.n_members; i++)
		msim.members[i] = (struct msim_member){
			.index = i,
			.host = { (char)('A' + i) },
			.is_old = msim.is_mixed && i == msim.n_members - 1,
			.drops_ages = !is_plain && sim_chance(10),
			.skew = is_plain ? 0 : skews[sim_roll(ARRAY_LEN(skews))],
		};
	msim_judge_begin();
	msim_users_begin();
	msim_write(first, msim.by_hand, (struct msim_list){ 0 });
	for (unsigned i = 0; i < msim.n_members; i++) {
		struct msim_member *member = &msim.members[i];

		msim_receive(member, &first->deltas);
		for (MSIM_EACH(const struct msim_pin, pin, msim.by_hand))
			if (msim_holds(member, pin))
				msim_push(&member->pinned, pin->version->root);
	}
}

static unsigned any_length(void)
{
	static const unsigned usual[] = { 60, 150, 250 };

	return sim_chance(3) ? 900 : usual[sim_roll(ARRAY_LEN(usual))];
}

static void partition(void)
{
	static const unsigned counts[] = { 1, 2, 2, 3 };
	const unsigned sides = counts[sim_roll(ARRAY_LEN(counts))];

	for (unsigned i = 0; i < msim.n_members; i++)
		msim.members[i].side = sim_roll(sides);
}

static void take_any_step(void)
{
	static const int64_t pauses[] = { 0, 1, 60 };
	struct msim_member *member = &msim.members[sim_roll(msim.n_members)];
	const struct step *step = steps;
	unsigned total = 0;

	msim.now += sim_chance(1) ? 100 * DAY : pauses[sim_roll(ARRAY_LEN(pauses))];
	if (sim_chance(3))
		partition();
	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		total += steps[i].weight;
	for (unsigned dice = sim_roll(total); dice >= step->weight; step++)
		dice -= step->weight;
	/* A merge takes longer than an edit, since Kubo has to fetch its content. */
	if (step->take != msim_go_on || member->merge_results.n == 0 || sim_chance(30))
		step->take(member);
}

/* This is the worst case for a storm of merges: all members act at the same instant. False: none
 * has changed the pinset. */
static bool act_at_once(void)
{
	static void (*const round[])(struct msim_member *) = { msim_track, msim_merge, msim_go_on };
	const size_t before = msim.deltas.n;
	struct msim_set all = { 0 };

	for (size_t i = 0; i < before; i++)
		msim_set_add(&all, i);
	for (unsigned i = 0; i < msim.n_members; i++)
		msim_receive(&msim.members[i], &all);
	for (size_t k = 0; k < ARRAY_LEN(round); k++)
		for (unsigned i = 0; i < msim.n_members; i++)
			round[k](&msim.members[i]);
	return msim.deltas.n > before;
}

static void make_peace(void)
{
	sim_say("# all members are connected, and nobody writes\n");
	for (unsigned i = 0; i < msim.n_members; i++)
		msim.members[i].side = 0;
	for (unsigned i = 0; i < msim.n_members; i++)
		while (msim_is_busy(&msim.members[i]))
			msim_go_on(&msim.members[i]);
	for (unsigned rounds = 0; act_at_once(); rounds++)
		if (rounds == ROUNDS_MAX)
			fail_msg("STORM: the members still change the pinset after %u rounds",
				 rounds);
	msim_judge_end();
}

static void members_end_with_one_folder_that_has_all_changes(void **state)
{
	unsigned first, n = sim_seeds(SEEDS, &first);

	msim_counts = (struct msim_counts){ 0 };
	for (unsigned seed = first; seed < first + n; seed++) {
		/* If the test fails, ./test prints the last seed. */
		print_message("# seed %u\n", seed);
		begin(seed, false);
		for (unsigned left = any_length(); left > 0; left--)
			take_any_step();
		make_peace();
		end();
	}
	print_message("# %u seeds\n", n);
#define X(name) print_message("# seeds with the limit " #name ": %u\n", msim_counts.name);
	MSIM_LIMITS(X)
#undef X
#define X(name)                                                                                    \
	print_message("# " #name ": %u\n", msim_counts.name);                                      \
	assert_true(n < SEEDS || msim_counts.name >= 5);
	MSIM_SITUATIONS(X)
#undef X
}

/* ---- cases that few seeds reach ---- */

#define CASE_SEEDS 15
#define MARK_OF_A ".conflict-A-1970-01-01T00-00-05Z"

enum host {
	A,
	B,
	C,
	D,
	E
};

static void store(enum host host)
{
	struct msim_member *member = &msim.members[host];

	msim.now += 60;
	while (msim_is_busy(member))
		msim_go_on(member);
	member->copies.n = 0;
}

static void save(enum host host, const char *name, const char *path, unsigned data)
{
	msim_set_file(&msim.members[host], name, path, data);
	store(host);
}

static void hear(enum host host, enum host other)
{
	msim_receive(&msim.members[host], &msim.members[other].deltas);
}

static void merge_with(enum host host, enum host other)
{
	hear(host, other);
	msim_merge(&msim.members[host]);
	store(host);
}

static void equal_repositories_need_no_copy(void)
{
	for (enum host host = A; host <= B; host++) {
		save(host, "site", "clone.git/HEAD", 900);
		save(host, "site", "clone.git/index", 901 + host);
	}
}

static void copies_of_a_repository_stay_whole(void)
{
	save(A, "site", ".git/HEAD", 900);
	save(B, "site", ".git/HEAD", 901);
	merge_with(B, A);
	save(A, "site", ".git/HEAD", 902);
	save(C, "site", ".git/HEAD", 904);
	merge_with(C, A);
}

static void a_write_survives_the_deletion_of_an_earlier_copy(void)
{
	save(A, "site", "f", 900);
	save(B, "site", "f", 901);
	merge_with(B, A);
	hear(C, B);
	save(C, "site", "f" MARK_OF_A, 0);
	save(A, "site", "f", 902);
	save(A, "site", "f", 900);
	save(B, "site", "f", 904);
	merge_with(B, A);
	merge_with(B, C);
	assert_non_null(msim_find(msim_read(msim_shown(&msim.members[B], "site")->version->root),
				  "f" MARK_OF_A));
}

static void copies_that_are_pins_come_to_rest(void)
{
	save(A, "file", "", 900);
	save(B, "file", "", 901);
	hear(C, B);
	hear(B, A);
	hear(C, A);
	save(A, "file", "", 902);
	save(D, "file", "", 904);
	hear(E, D);
	merge_with(B, B);
	merge_with(D, A);
	merge_with(C, C);
	merge_with(E, A);
}

static void deleted_copies_leave_room_in_the_list(void)
{
	for (enum host host = A; host <= B; host++) {
		for (unsigned i = 0; i < VERSION_VECTOR_CONFLICTS_MAX; i++)
			msim_set_file(&msim.members[host], "site", msim_text("f%u", i), 900 + host);
		store(host);
	}
	merge_with(B, A);
	hear(C, B);
	for (unsigned i = 0; i < VERSION_VECTOR_CONFLICTS_MAX; i++)
		msim_set_file(&msim.members[C], "site", msim_text("f%u" MARK_OF_A, i), 0);
	save(C, "site", "f", 902);
	save(B, "site", "f", 904);
}

static void an_unchanged_repository_undoes_nothing(void)
{
	save(A, "bare.git", "HEAD", 900);
	hear(B, A);
	save(A, "bare.git", "index", 901);
	for (unsigned i = 0; i < 5; i++)
		save(B, "bare.git", "HEAD", 900);
}

static void a_fetch_takes_no_name_in_any_order_of_merges(void)
{
	const bool is_root = sim_chance(50);
	const char *name = is_root ? "bare.git" : "site", *in = is_root ? "" : ".git/";
	const char *head = msim_text("%sHEAD", in);

	save(A, name, head, 900);
	for (enum host host = B; host <= D; host++)
		hear(host, A);
	save(B, name, head, 901);
	save(A, name, msim_text("%sobjects/a", in), 902);
	save(A, name, msim_text("%sindex", in), 904);
	save(C, name, msim_text("%srefs/tags/a", in), 905);
	for (unsigned i = 0; i < 3; i++)
		merge_with(sim_roll(D + 1), sim_roll(D));
	make_peace();
	assert_int_equal(
	    901,
	    msim_find(msim_read(msim_shown(&msim.members[A], name)->version->root), head)->data);
}

static void a_deletion_survives_in_a_folder_that_one_side_lacks(void)
{
	save(A, "site", "n/f", 900);
	save(B, "site", "n/g", 901);
	hear(C, A);
	merge_with(C, B);
	save(C, "site", "h", 902);
	save(A, "site", "n", 0);
	merge_with(B, A);
}

/* A is backed up with an unstored change, and stores more. Then @host starts from the backup. */
static void start_from_backup(enum host host, bool has_version)
{
	struct msim_member *original = &msim.members[A];

	save(A, "site", "old", 900);
	msim_set_file(original, "site", "log", 901);
	if (has_version)
		msim_go_on(original);
	msim_take_image(original);
	save(A, "site", "new", 902);
	save(A, "site", "old", 904);
	msim_start_image(&msim.members[host]);
	save(host, "site", "later", 905);
}

static void a_restored_member_undoes_nothing(void)
{
	start_from_backup(A, sim_chance(50));
}

static void a_clone_undoes_nothing(void)
{
	start_from_backup(B, sim_chance(50));
}

struct script {
	void (*play)(void);
};

/* The seeds choose the shapes of the blocks. */
static void run_case(void **state)
{
	const struct script *script = *state;

	for (unsigned seed = 1; seed <= CASE_SEEDS; seed++) {
		begin(seed, true);
		script->play();
		make_peace();
		end();
	}
}

#define CASE(play)                                                                                 \
	{                                                                                          \
#play, run_case, .initial_state = &(struct script)                                 \
		{                                                                                  \
			play                                                                       \
		}                                                                                  \
	}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(equal_repositories_need_no_copy),
		CASE(copies_of_a_repository_stay_whole),
		CASE(a_write_survives_the_deletion_of_an_earlier_copy),
		CASE(copies_that_are_pins_come_to_rest),
		CASE(deleted_copies_leave_room_in_the_list),
		CASE(an_unchanged_repository_undoes_nothing),
		CASE(a_fetch_takes_no_name_in_any_order_of_merges),
		CASE(a_deletion_survives_in_a_folder_that_one_side_lacks),
		CASE(a_restored_member_undoes_nothing),
		CASE(a_clone_undoes_nothing),
		cmocka_unit_test(members_end_with_one_folder_that_has_all_changes),
	};

	sim_trace = getenv("PINFS_SIM_TRACE") != NULL;
	msim_users_init();
	return hash_init() < 0 ? 1 : cmocka_run_group_tests_name("merge_sim", tests, NULL, NULL);
}
