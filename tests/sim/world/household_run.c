#include "tests/sim/world/household_run.h"

#include <stdio.h>
#include <sys/stat.h>

#include "daemon/daemon_internal.h"
#include "store/pinset.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/network.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"

#define WORKING_HOURS 10
#define ROUNDS_AN_HOUR 5
#define CHANGES_A_ROUND 4 /* Each is in another folder, so it makes a version of its own. */
#define ROUND_TIME (3 * SECOND)
#define FOLDERS 12
#define CHOSEN_FOLDERS 3 /* The laptops change their choices for so many folders. */
#define SUBFOLDERS 3
#define FILES_A_SUBFOLDER 4
#define WEEKS_A_YEAR 52
#define YEAR_MAP_BYTES ((json_int_t)8 << 30)
/* The maximum of the last quarter may exceed that of the one before by this share. */
#define GROWTH_PERCENT_MAX 10

/* What the history of files/ costs on one peer. */
struct cost {
	uint64_t pins, earlier_versions;
	uint64_t vector_bytes; /* the encoded size of the largest version vector */
	uint64_t blocks, store_bytes;
};

static bool skips_store_copy;

ORIGINAL("store_copy_update", int original_copy_update(struct store *store, const char *folder,
						       bool replaces, struct err *e));

/* Copies of the large stores would take more time and memory than the rest of the year. */
WRAP("store_copy_update",
     int wrapped_copy_update(struct store *store, const char *folder, bool replaces, struct err *e))
{
	return skips_store_copy ? 0 : original_copy_update(store, folder, replaces, e);
}

/* ---- the users ---- */

static bool is_laptop(const struct machine *machine)
{
	return machine == carol || machine == dave;
}

/* On a train, a user works only on the folders that the laptop has always kept. */
static struct machine *any_user_of(unsigned folder)
{
	struct machine *machine;

	do
		machine = any_member();
	while (!peer_of(machine) || (folder < CHOSEN_FOLDERS && network_is_cut(machine, alice)));
	return machine;
}

static void change_a_file(struct machine *machine, unsigned folder)
{
	const unsigned subfolder = (unsigned)choose(SUBFOLDERS);
	char path[NAME_BYTES];

	snprintf(path, sizeof(path), "folder%u/part%u/%u.txt", folder, subfolder,
		 (unsigned)choose(FILES_A_SUBFOLDER));
	if (choose(10) == 0 && look(machine, path) > 0)
		remove_file(machine, path);
	else
		save(machine, path);
}

static void change_a_choice(struct machine *laptop)
{
	char name[NAME_BYTES];

	snprintf(name, sizeof(name), "folder%u", (unsigned)choose(CHOSEN_FOLDERS));
	if (chosen_keeps(laptop, name))
		say(laptop, CHOICE_NO, name);
	else
		say(laptop, choose(2) ? CHOICE_YES : CHOICE_AUTO, name);
}

static void work_for_an_hour(void)
{
	const int64_t end = time_passed() + HOUR;

	for (unsigned round = 0; round < ROUNDS_AN_HOUR; round++) {
		const unsigned first = (unsigned)choose(FOLDERS);

		for (unsigned i = 0; i < CHANGES_A_ROUND; i++) {
			const unsigned folder = (first + i) % FOLDERS;

			change_a_file(any_user_of(folder), folder);
		}
		wait_for(ROUND_TIME);
	}
	time_skip(end - time_passed());
}

/* A laptop is off on two days of three. On a third of its other days, it is on a train until
 * noon. It begins each day with a choice. */
static void live_a_day(void)
{
	const int64_t end = time_passed() + DAY;

	each_machine (machine) {
		if (!is_laptop(machine))
			continue;
		if (peer_of(machine))
			stop(machine);
		if (choose(3) != 0)
			continue;
		roam(machine);
		if (choose(3) == 0)
			unplug(machine);
		start(machine);
		change_a_choice(machine);
	}
	for (unsigned hour = 0; hour < WORKING_HOURS; hour++) {
		if (hour == WORKING_HOURS / 2)
			each_machine (machine)
				if (is_member(machine) && peer_of(machine))
					mend(machine);
		work_for_an_hour();
	}
	sleep_for(end - time_passed() - AWAKE_TIME);
}

static void remove_conflict_copies(void)
{
	struct buf tree = BUF_INIT(0);

	need(files_read_tree(alice, "", &tree) == 0);
	each_item (const struct shown, entry, &tree)
		if (place_of(entry->path).is_copy)
			remove_file(alice, entry->path);
	buf_deinit(&tree);
}

/* ---- the cost ---- */

static int count_pin(void *arg, const struct pin_row *row)
{
	struct version_vector vector = { 0 };
	struct buf encoded = BUF_INIT(0);
	struct cost *cost = arg;
	struct pin pin;

	pin_init(&pin);
	need(pinset_decode(row, &pin, NULL) == 0);
	cost->pins++;
	cost->earlier_versions += version_pin_is_earlier(&pin);
	if (version_vector_read(&pin, &vector) == 1)
		need(version_vector_encode(&vector, &encoded) == 0);
	if (encoded.len > cost->vector_bytes)
		cost->vector_bytes = encoded.len;
	buf_deinit(&encoded);
	version_vector_deinit(&vector);
	pin_deinit(&pin);
	return 0;
}

static int read_cost(struct daemon *daemon, void *arg)
{
	struct cost *cost = arg;
	struct store_txn *txn;
	uint64_t position = 0;
	struct stat status;
	int r;

	need(store_read(daemon->store, &txn) == 0);
	do
		r = pinset_turn(txn, false, &position, count_pin, cost);
	while (r == 1);
	cost->blocks = store_info(txn)->next_block;
	store_read_end(txn);
	need(stat(path_in(daemon->data_folder, "data.mdb").s, &status) == 0);
	cost->store_bytes = (uint64_t)status.st_size;
	return r;
}

static struct cost live_for(unsigned days)
{
	struct cost cost = { 0 };

	for (unsigned day = 0; day < days; day++)
		live_a_day();
	settle();
	remove_conflict_copies();
	settle();
	expect_routes();
	expect_choices_met();
	need(peer_call(alice, read_cost, &cost) == 0);
	tell("the cost: %llu pins, %llu earlier versions, a version vector of %llu bytes, %llu "
	     "blocks, and a store of %llu kB",
	     (unsigned long long)cost.pins, (unsigned long long)cost.earlier_versions,
	     (unsigned long long)cost.vector_bytes, (unsigned long long)cost.blocks,
	     (unsigned long long)cost.store_bytes / 1000);
	return cost;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns the maxima of the weeks. */
static struct cost live_a_quarter(void)
{
	struct cost most = { 0 };

	for (unsigned week = 0; week < WEEKS_A_YEAR / 4; week++) {
		const struct cost cost = live_for(7);

		most.pins = larger(most.pins, cost.pins);
		most.earlier_versions = larger(most.earlier_versions, cost.earlier_versions);
		most.vector_bytes = larger(most.vector_bytes, cost.vector_bytes);
	}
	return most;
}

static void expect_no_growth(const char *what, uint64_t before, uint64_t after)
{
	if (after > before + before * GROWTH_PERCENT_MAX / 100)
		wrong("%s has grown from %llu to %llu in the last quarter", what,
		      (unsigned long long)before, (unsigned long long)after);
}

/* ---- the runs ---- */

static void move_in(void)
{
	use_routers(4);
	set_up_cluster(4);
	for (unsigned folder = 0; folder < FOLDERS; folder++)
		change_a_file(alice, folder);
	settle();
	change_a_choice(carol);
}

void household_year(void)
{
	struct cost third, last;

	skips_store_copy = true;
	peers_configure(json_pack("{s{s{sI}}}", "datastore", "lmdb", "map_size", YEAR_MAP_BYTES));
	move_in();
	live_a_quarter();
	live_a_quarter();
	third = live_a_quarter();
	last = live_a_quarter();
	expect_no_growth("the number of pins", third.pins, last.pins);
	expect_no_growth("the number of earlier versions", third.earlier_versions,
			 last.earlier_versions);
	expect_no_growth("the largest version vector", third.vector_bytes, last.vector_bytes);
}

void household_days(void)
{
	move_in();
	live_for(2);
}
