#include "tests/sim/world/attack_run.h"

#include <stdio.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/pins/change.h"
#include "daemon/daemon_internal.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "types/pin_json.h"
#include "types/versions/time_name.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/container.h"

#define STEPS 30
#define FOLDERS 3
#define KUBO_LIMIT 3000000
#define FILLING_WRITES 14 /* So many large files exceed that limit. */
#define FILLINGS_MAX 2    /* Large files take most of the time of a run. */
/* The attacker's writes have numbers from here on, which the rules 1 to 5 know nothing about. */
#define FIRST_BAD_WRITE (1000 * FILES_LARGE_EVERY)

static struct machine *attacker, *victims[2];
static int bad_write = FIRST_BAD_WRITE;
static unsigned n_fillings;
static struct buf old_dump;
static int64_t slept;           /* the time for which all machines have slept during the attack */
static bool has_broken_cluster; /* The victims may be unable to import anything. */

static struct machine *any_victim(void)
{
	return victims[choose(ARRAY_LEN(victims))];
}

static const char *path_of(unsigned folder, const char *file)
{
	static char path[NAME_BYTES];

	snprintf(path, sizeof(path), "folder%u%s%s", folder, *file ? "/" : "", file);
	return path;
}

static void tell_result(int r)
{
	if (r < 0)
		tell("  that fails: %s", files_error());
}

/* ---- attacks through files/ ---- */

static void write_garbage(const char *path, bool is_large)
{
	bad_write += FILES_LARGE_EVERY - bad_write % FILES_LARGE_EVERY + !is_large;
	tell("%s overwrites %s", attacker->name, path);
	tell_result(files_write(attacker, path, bad_write, FILES_UNREAD));
	wait_for(3 * SECOND);
}

static void overwrite_a_folder(void)
{
	write_garbage(path_of((unsigned)choose(FOLDERS), "a.txt"), false);
}

static void remove_a_folder(void)
{
	const char *name = path_of((unsigned)choose(FOLDERS), "");

	tell("%s removes %s", attacker->name, name);
	tell_result(files_remove(attacker, name));
}

static void free_a_folder(void)
{
	const char *name = path_of((unsigned)choose(FOLDERS), "");

	if (choose(2)) {
		tell("%s removes %s", attacker->name, name);
		tell_result(files_remove(attacker, name));
	}
	tell("%s writes %s to ipfs/free", attacker->name, name);
	tell_result(files_free(attacker, name));
}

static void fill_the_disks(void)
{
	const bool keeps_files = choose(2);
	char name[NAME_BYTES / 2];

	if (n_fillings++ >= FILLINGS_MAX)
		return;
	for (size_t i = 0; i < ARRAY_LEN(victims); i++) {
		set_kubo_limit(victims[i], KUBO_LIMIT);
		keeping_note_full_disk(victims[i]);
	}
	/* The budget of versions would delay the rewrites of a single file. */
	for (int i = 0; i < FILLING_WRITES; i++) {
		snprintf(name, sizeof(name), "large%d", keeps_files ? i : i % 2);
		write_garbage(path_of((unsigned)choose(FOLDERS), name), true);
	}
}

/* ---- attacks on pins, which are stored as they are, as a Go peer would do ---- */

static void set_text(struct pin *pin, struct pin_text *field, const char *text)
{
	need(pin_copy_text(pin, field, text, strlen(text)) == 0);
}

static void unpin(struct daemon *daemon, struct cluster_item *item)
{
	item->unpin = item->unlimited = item->if_pinned = true;
}

static void relabel(struct daemon *daemon, struct cluster_item *item)
{
	set_text(&item->pin, &item->pin.name,
		 choose(2) ? "" : path_of((unsigned)choose(FOLDERS + 1), ""));
}

static void let_expire(struct daemon *daemon, struct cluster_item *item)
{
	item->pin.expire_at = clock_now_s() + 3;
}

static void take_away(struct daemon *daemon, struct cluster_item *item)
{
	struct pin *pin = &item->pin;

	need((pin->allocations = pin_alloc(pin, sizeof(*pin->allocations))));
	pin->allocations[0] = cluster_options(daemon->cluster)->self;
	pin->n_allocations = 1;
	pin->replication_min = pin->replication_max = 1;
}

static void make_direct(struct daemon *daemon, struct cluster_item *item)
{
	item->pin.max_depth = PIN_DEPTH_DIRECT;
}

static void strip_metadata(struct daemon *daemon, struct cluster_item *item)
{
	need(version_info_clear(&item->pin) == 0);
}

/* The version seems to have been replaced just after it was stored, and to have expired. */
static void forge_times(struct daemon *daemon, struct cluster_item *item)
{
	struct version_info info;

	version_info_read(&item->pin, &info);
	info.end = VERSION_REPLACED;
	info.stored = info.replaced = info.dated =
	    clock_now_s() - (int64_t)choose(9 * DAY / SECOND);
	item->pin.expire_at = clock_now_s() + 1;
	need(version_info_write(&item->pin, &info) == 0);
}

static const struct forgery {
	const char *text;
	void (*apply)(struct daemon *daemon, struct cluster_item *item);
} forgeries[] = {
	{ "unpins", unpin },
	{ "unpins", unpin },
	{ "renames", relabel },
	{ "sets an expiry of 3 seconds for", let_expire },
	{ "makes itself the only holder of", take_away },
	{ "makes direct pins of", make_direct },
	{ "removes the metadata of", strip_metadata },
	{ "forges the times of", forge_times },
};

struct forging {
	const struct forgery *forgery;
	const struct buf *dump;
	bool takes_all;
};

static int forge_pins(struct daemon *daemon, void *arg)
{
	const struct forging *forging = arg;
	const char *line = (const char *)forging->dump->data, *end;
	int r = 0;

	for (size_t left = forging->dump->len; r == 0 && left > 0;
	     left -= (size_t)(end + 1 - line), line = end + 1) {
		struct cluster_request *rq;

		end = memchr(line, '\n', left);
		if (!forging->takes_all && choose(2))
			continue;
		need((rq = cluster_change_new(1)));
		need(pin_json_decode_canonical(line, (size_t)(end - line), &rq->items[0].pin));
		rq->items[0].as_it_was = true;
		forging->forgery->apply(daemon, &rq->items[0]);
		r = peer_request(daemon, rq);
		if (r < 0)
			tell("  that fails: %s", rq->error.msg);
		cluster_request_free(rq);
	}
	return r;
}

static void change_pins(void)
{
	struct buf dump = BUF_INIT(0);
	struct forging forging = { &forgeries[choose(ARRAY_LEN(forgeries))], &dump, choose(2) };

	tell("%s %s %s pins", attacker->name, forging.forgery->text,
	     forging.takes_all ? "all" : "some");
	if (files_export(attacker, &dump) == 0)
		peer_call(attacker, forge_pins, &forging);
	buf_deinit(&dump);
}

/* ---- other attacks ---- */

static void import_an_old_dump(void)
{
	tell("%s imports an old dump", attacker->name);
	tell_result(files_import(attacker, &old_dump));
}

static void reset_own_state(void)
{
	tell("%s runs rm -r state", attacker->name);
	has_broken_cluster |= peers_have_raft();
	tell_result(files_reset(attacker));
}

static void collect_everywhere(void)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_GC_ALL);

	tell("%s sends POST /ipfs/gc", attacker->name);
	need(rq);
	rq->gc_all.ends_records = true;
	tell_result(files_request(attacker, rq));
}

static void remove_a_victim(void)
{
	const struct machine *victim = any_victim();

	tell("%s writes %s to peers/remove", attacker->name, victim->name);
	has_broken_cluster = true;
	tell_result(files_request(attacker, cluster_request_peer_remove(victim->name)));
}

static void change_own_choice(void)
{
	const char *name = path_of((unsigned)choose(FOLDERS), "");
	const char *word = choose(2) ? "yes" : "no";

	tell("%s writes \"%s %s\" to status/keep", attacker->name, word, name);
	tell_result(files_choose_keep(attacker, name, word));
}

static void change_own_clock(void)
{
	const int64_t error = roll_between(DICE_PLAN, HOUR, 30 * DAY);

	set_clock_error(attacker, choose(3) ? error : -error);
}

/* ---- what happens meanwhile ---- */

static void work_on_a_victim(void)
{
	struct machine *victim = any_victim();
	const char *path = path_of((unsigned)choose(FOLDERS), "c.txt");

	tell("%s writes %s", victim->name, path);
	tell_result(files_write(victim, path, ++bad_write, FILES_UNREAD));
}

static void restart_a_victim(void)
{
	struct machine *victim = any_victim();

	stop(victim);
	wait_for(roll_between(DICE_PLAN, SECOND, 20 * SECOND));
	start(victim);
}

static void let_time_pass(void)
{
	const int64_t duration = roll_between(DICE_PLAN, HOUR, choose(2) ? 3 * HOUR : 2 * DAY);

	if (slept + duration > 6 * DAY)
		return;
	slept += duration;
	keeping_check();
	sleep_for(duration);
}

static const struct step {
	void (*take)(void);
	unsigned weight;
	bool is_optional;
} steps[] = {
	{ overwrite_a_folder, 20 },     { remove_a_folder, 6 },
	{ free_a_folder, 12 },          { change_pins, 30 },
	{ collect_everywhere, 10 },     { work_on_a_victim, 10 },
	{ let_time_pass, 8 },           { restart_a_victim, 4, true },
	{ fill_the_disks, 8, true },    { import_an_old_dump, 6, true },
	{ reset_own_state, 3, true },   { remove_a_victim, 2, true },
	{ change_own_choice, 8, true }, { change_own_clock, 5, true },
};

static void attack(void)
{
	unsigned weights[ARRAY_LEN(steps)], sum = 0;

	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		sum += weights[i] = steps[i].is_optional && choose(2) ? 0 : steps[i].weight;
	for (int n = 0; n < STEPS; n++) {
		uint64_t left = choose(sum);
		size_t i = 0;

		while (left >= weights[i])
			left -= weights[i++];
		steps[i].take();
		wait_for(roll_between(DICE_PLAN, 100 * MILLISECOND, 8 * SECOND));
		keeping_check();
	}
}

/* ---- before and after ---- */

/* Makes the folders. Their state at @ret_time, which is @ret_tree, is the first one of a day. */
static void begin(char ret_time[TIME_NAME_MAX], struct buf *ret_tree)
{
	const unsigned first = (unsigned)choose(3);

	attacker = &machines[first];
	for (size_t i = 0; i < ARRAY_LEN(victims); i++) {
		victims[i] = &machines[(first + 1 + i) % 3];
		keeping_watch(victims[i]);
	}
	tell("the cluster uses %s, and %s will attack it", peers_have_raft() ? "raft" : "crdt",
	     attacker->name);
	set_up_cluster(3);
	for (unsigned round = 0; round < 2; round++) {
		for (unsigned folder = 0; folder < FOLDERS; folder++)
			save(any_member(), path_of(folder, round == 0 ? "a.txt" : "b.txt"));
		settle();
		keeping_check();
		if (round == 0)
			need(files_export(attacker, &old_dump) == 0);
		sleep_for(round == 0 ? HOUR : DAY);
	}
	settle();
	keeping_check();
	need(files_read_tree(victims[0], "", ret_tree) == 0);
	keeping_name_time(victims[0], ret_time);
}

static bool has_all(struct machine *machine, const struct buf *tree)
{
	each_item (const struct shown, entry, tree)
		if (entry->write != ENTRY_FOLDER &&
		    files_read(machine, entry->path) != entry->write)
			return false;
	return true;
}

static void fail_rewind(struct machine *machine)
{
	struct buf tree = BUF_INIT(0);

	tell_result(files_read_tree(machine, "", &tree));
	each_item (const struct shown, entry, &tree)
		if (entry->write != ENTRY_FOLDER)
			tell("  %s has write %d", entry->path, entry->write);
	wrong("%s does not get all files back", machine->name);
}

static void expect_everywhere(const struct buf *tree)
{
	const int64_t deadline = time_running() + 15 * MINUTE;

	each_machine (machine) {
		while (is_member(machine) && peer_of(machine) && !has_all(machine, tree)) {
			if (time_running() > deadline)
				fail_rewind(machine);
			wait_for(5 * SECOND);
		}
	}
	tell("all running machines have all files back");
}

/* One victim rewinds while the other one is off. */
static void rewind_all(const char *time, const struct buf *tree)
{
	set_clocks_right();
	for (size_t i = 0; i < ARRAY_LEN(victims); i++)
		set_kubo_limit(victims[i], 1000 * (uint64_t)KUBO_LIMIT);
	wait_for(5 * MINUTE); /* The budget can delay the attacker's last change for so long. */
	stop(victims[1]);
	wait_for(MINUTE);
	rewind_to(victims[0], time);
	expect_everywhere(tree);
	start(victims[1]);
	wait_for(2 * MINUTE);
	expect_everywhere(tree);
}

void attack_run(void)
{
	struct buf tree = BUF_INIT(0);
	char time[TIME_NAME_MAX];

	if (choose(3) == 0)
		peers_use_raft();
	begin(time, &tree);
	attack();
	for (size_t i = 0; i < ARRAY_LEN(victims); i++)
		collect_garbage(victims[i]);
	tell("the victims keep %u states that are not the present ones", keeping_check());
	keeping_check_listed();
	if (!has_broken_cluster)
		rewind_all(time, &tree);
	buf_deinit(&tree);
}
