#include "tests/sim/world/steps.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "tests/sim/world/causes.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/dumps.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/loss_steps.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/memory.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/record_ages.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/network.h"
#include "types/hash.h"

struct machine *const alice = &machines[0], *const bob = &machines[1], *const carol = &machines[2],
		      *const dave = &machines[3];

static bool members[MACHINES_MAX];
static struct machine *first_member;
static struct buf dump;
static int64_t last_full_disk; /* the time_running at which a disk was last full, or 0 */
static bool are_failures_allowed;

void world_begin(uint64_t seed, const char *folder)
{
	static const char *const names[MACHINES_MAX] = { "alice", "bob",  "carol",
							 "dave",  "erin", "frank" };

	chance_seed(seed);
	json_object_seed(1);
	need(clearenv() == 0 && setenv("TZ", "UTC", 1) == 0 && hash_init() == 0);
	/* process_start_pool creates this many threads as a test. The jobs get their own. */
	need(setenv("UV_THREADPOOL_SIZE", "2", 1) == 0);
	disks_init(folder);
	for (unsigned i = 0; i < MACHINES_MAX; i++)
		machines[i] = (struct machine){ .index = i, .name = names[i] };
	each_machine (machine)
		network_set_power(machine, false);
	nodes_create();
}

/* ---- the cluster ---- */

bool is_member(const struct machine *machine)
{
	return members[machine->index];
}

void set_member(struct machine *machine, bool is_alive)
{
	members[machine->index] = is_alive;
	each_machine (other)
		if (!is_member(first_member) && is_member(other))
			first_member = other;
}

struct machine *any_member(void)
{
	struct machine *machine;

	do
		machine = &machines[roll(DICE_PLAN, MACHINES_MAX)];
	while (!is_member(machine));
	return machine;
}

static void boot(struct machine *machine)
{
	const bool has_address = is_member(machine) && machine != first_member;

	causes_look();
	if (!machine->is_on)
		network_set_power(machine, true);
	node_start(node_of(machine));
	if (!peer_of(machine) &&
	    !peer_start(machine, has_address ? routes_find_entry(machine, first_member) : NULL))
		tell("the pinfs of %s does not start on the full disk", machine->name);
}

void use_only_rpc(struct machine *machine)
{
	tell("the pinfs of %s will reach its Kubo only by RPC", machine->name);
	node_of(machine)->is_rpc_only = true;
}

static void create(struct machine *machine, enum role role)
{
	tell("%s sets up a machine%s", machine->name, role == ON_DEMAND ? " with --on-demand" : "");
	peer_create(machine, role == ON_DEMAND);
}

void set_up(struct machine *machine, enum role role)
{
	create(machine, role);
	if (!first_member) {
		first_member = machine;
		members[machine->index] = true;
	}
	boot(machine);
}

void join(struct machine *machine)
{
	if (peer_of(machine))
		peer_stop(machine);
	tell("%s joins the cluster", machine->name);
	members[machine->index] = true;
	judge_note_join(machine);
	boot(machine);
}

void add_member(struct machine *machine, enum role role)
{
	create(machine, role);
	join(machine);
}

void set_up_cluster(unsigned n)
{
	set_up(alice, HOLDER);
	for (unsigned i = 1; i < n; i++)
		add_member(&machines[i], HOLDER);
	settle();
}

/* ---- time ---- */

void wait_for(int64_t duration)
{
	fiber_sleep(duration);
}

bool wait_for_pin(struct machine *machine, int64_t bound)
{
	return fiber_wait(node_of(machine), time_running() + bound);
}

static void note_unfetched(struct machine *machine)
{
	struct buf heads = BUF_INIT(0);
	struct cid block;

	files_list_heads(machine, &heads);
	each_item (const struct top, head, &heads)
		if (losses_find_healable(machine, &head->version, &block) &&
		    should_hold(machine, &head->version))
			judge_note_unfetched(head->name);
	buf_deinit(&heads);
}

void sleep_for(int64_t duration)
{
	tell("all machines sleep for %s", duration_text(duration).s);
	causes_note_outage();
	time_skip(duration);
	wait_for(AWAKE_TIME);
	each_machine (machine)
		if (is_member(machine) && peer_of(machine))
			note_unfetched(machine);
}

/* ---- users ---- */

void allow_failed_steps(void)
{
	are_failures_allowed = true;
}

bool is_listed(struct machine *machine, const char *name)
{
	struct buf names = BUF_INIT(0);
	bool is_found;

	files_list_names(machine, &names);
	is_found = names_contain(&names, name);
	buf_deinit(&names);
	return is_found;
}

/* Tells the judge if a file at @path makes a renamed folder again. */
static void note_new_folder(struct machine *machine, const char *path)
{
	const struct place place = place_of(path);

	if (places_is_old_name(place.top) && !is_listed(machine, place.top))
		places_reuse_name(place.top);
}

bool succeeds(const struct machine *machine, int r)
{
	if (r < 0)
		tell("  that fails: %s", files_error());
	if (r < 0 && !are_failures_allowed)
		wrong("the last step should have succeeded");
	if (r < 0)
		causes_check(machine, r);
	return r >= 0;
}

/* The first read can wait for blocks while another version arrives. The second one is so quick that
 * the user's next action meets the same version. */
static int read_twice(struct machine *machine, const char *path)
{
	int write = files_read(machine, path);

	if (write > 0)
		judge_sight(machine, path, write);
	if (write > 0 || write == -ENOENT)
		write = files_read(machine, path);
	if (write > 0)
		judge_sight(machine, path, write);
	if (write < 0 && write != -ENOENT) {
		tell("%s opens %s", machine->name, path);
		succeeds(machine, write);
	}
	return write;
}

int look(struct machine *machine, const char *path)
{
	const int write = read_twice(machine, path);

	if (write > 0)
		tell("%s sees write %d in %s", machine->name, write, path);
	else if (write == -ENOENT)
		tell("%s finds no %s", machine->name, path);
	return write;
}

int write_file(struct machine *machine, const char *path)
{
	const int seen = read_twice(machine, path);
	int write, r;

	if (seen < 0 && seen != -ENOENT)
		return seen;
	note_new_folder(machine, path);
	write = judge_attempt_write(machine, path, seen > 0 ? seen : NO_WRITE);
	if (seen > 0)
		tell("%s writes %s (write %d, over write %d)", machine->name, path, write, seen);
	else
		tell("%s writes %s (write %d)", machine->name, path, write);
	r = files_write(machine, path, write, seen);
	if (!succeeds(machine, r))
		return r;
	judge_done_write(write);
	return write;
}

void sync_files(struct machine *machine)
{
	tell("%s calls fsync", machine->name);
	if (succeeds(machine, files_sync(machine)))
		judge_done_sync(machine);
}

int save(struct machine *machine, const char *path)
{
	const int write = write_file(machine, path);

	if (write > 0)
		sync_files(machine);
	return write;
}

int save_large(struct machine *machine, const char *path)
{
	files_make_large(judge_count_writes() + 1);
	return save(machine, path);
}

int patch_file(struct machine *machine, const char *path)
{
	const int seen = read_twice(machine, path);
	int write, r;

	if (seen < 0)
		return seen;
	write = judge_attempt_write(machine, path, seen);
	tell("%s changes a part of %s (write %d, over write %d)", machine->name, path, write, seen);
	judge_note_patch(write);
	r = files_patch(machine, path, write, seen);
	if (!succeeds(machine, r))
		return r;
	judge_done_write(write);
	return write;
}

bool sync_folder(struct machine *machine, const char *name, int64_t bound)
{
	tell("%s runs sync files/%s", machine->name, name);
	if (!succeeds(machine, files_sync_folder(machine, name, bound)))
		return false;
	judge_done_folder_sync(machine, name);
	return true;
}

void remove_unreadable(struct machine *machine, const char *path)
{
	tell("%s removes %s unread", machine->name, path);
	judge_attempt_discard(machine, path);
	if (!strchr(path, '/'))
		judge_attempt_folder_removal(machine, place_of(path).top);
	succeeds(machine, files_remove(machine, path));
}

void remove_file(struct machine *machine, const char *path)
{
	const int seen = read_twice(machine, path);

	if (seen < 0)
		return;
	tell("%s removes %s (write %d)", machine->name, path, seen);
	judge_attempt_removal(machine, path, seen);
	if (succeeds(machine, files_remove(machine, path)))
		judge_done_removal(machine, path, seen);
}

void move_file(struct machine *machine, const char *from, const char *to)
{
	int seen;

	if (read_twice(machine, to) != -ENOENT || (seen = read_twice(machine, from)) < 0)
		return;
	tell("%s moves %s (write %d) to %s", machine->name, from, seen, to);
	judge_attempt_move(machine, seen, to);
	if (succeeds(machine, files_move(machine, from, to)))
		judge_done_move(machine, seen, from);
}

void remove_folder(struct machine *machine, const char *name)
{
	struct buf seen = BUF_INIT(0);
	int r = files_read_tree(machine, name, &seen);

	buf_reset(&seen);
	if (r == 0)
		r = files_read_tree(machine, name, &seen);
	tell("%s looks through the folder %s", machine->name, name);
	if (succeeds(machine, r)) {
		each_item (const struct shown, entry, &seen) {
			if (entry->write == ENTRY_FOLDER)
				continue;
			tell("  %s has write %d", entry->path, entry->write);
			judge_sight(machine, entry->path, entry->write);
			judge_attempt_removal(machine, entry->path, entry->write);
		}
		tell("%s removes the folder %s", machine->name, name);
		if (!strchr(name, '/'))
			judge_attempt_folder_removal(machine, name);
		r = files_remove(machine, name);
		if (succeeds(machine, r))
			each_item (const struct shown, entry, &seen)
				if (entry->write != ENTRY_FOLDER)
					judge_done_removal(machine, entry->path, entry->write);
	}
	buf_deinit(&seen);
}

void move_subfolder(struct machine *machine, const char *from, const char *to)
{
	struct buf seen = BUF_INIT(0);
	int r = files_read_tree(machine, from, &seen);

	buf_reset(&seen);
	if (r == 0)
		r = files_read_tree(machine, from, &seen);
	tell("%s moves the folder %s to %s", machine->name, from, to);
	each_item (const struct shown, entry, &seen)
		if (r == 0 && entry->write != ENTRY_FOLDER)
			judge_attempt_move(machine, entry->write,
					   path_in(to, entry->path + strlen(from) + 1).s);
	if (succeeds(machine, r) && succeeds(machine, files_move(machine, from, to)))
		each_item (const struct shown, entry, &seen)
			if (entry->write != ENTRY_FOLDER)
				judge_done_move(machine, entry->write, entry->path);
	buf_deinit(&seen);
}

void discard_folder(struct machine *machine, const char *name)
{
	tell("%s removes the folder %s unread", machine->name, name);
	succeeds(machine, files_remove(machine, name));
}

void rename_folder(struct machine *machine, const char *from, const char *to)
{
	tell("%s renames the folder %s to %s", machine->name, from, to);
	judge_attempt_folder_rename(machine, from, to);
	chosen_note_rename(from, to);
	if (succeeds(machine, files_move(machine, from, to)))
		judge_done_folder_rename();
}

void export_pins(struct machine *machine)
{
	tell("%s copies state/export", machine->name);
	succeeds(machine, files_export(machine, &dump));
}

void import_pins(struct machine *machine)
{
	int r;

	if (dump.len == 0) /* pinfs refuses an empty dump. */
		return;
	tell("%s copies the dump to state/import", machine->name);
	r = files_import(machine, &dump);
	chosen_note_old_versions();
	if (succeeds(machine, r) ||
	    r == -ETIMEDOUT) /* All other errors leave the pinset as it was. */
		dumps_note_import(machine, &dump, r >= 0);
}

void rewind_to(struct machine *machine, const char *time)
{
	tell("%s copies files/~versions/%s.json", machine->name, time);
	if (succeeds(machine, files_export_past(machine, time, &dump)))
		import_pins(machine);
}

void unpin_all(struct machine *machine)
{
	tell("%s removes all pins", machine->name);
	judge_note_import(machine); /* Like the import of an empty dump, it may undo any write. */
	succeeds(machine, files_unpin_all(machine));
}

void reset_state(struct machine *machine)
{
	tell("%s runs rm -r state", machine->name);
	causes_note_outage();
	judge_note_reset(machine);
	chosen_note_old_versions();
	succeeds(machine, files_reset(machine));
}

/* ---- faults ---- */

static void set_links(struct machine *machine, bool is_up)
{
	each_machine (other)
		if (other != machine)
			network_set_link(machine, other, is_up);
}

void unplug(struct machine *machine)
{
	tell("%s goes offline", machine->name);
	judge_note_trouble();
	judge_note_offline(machine);
	set_links(machine, false);
}

void plug_in(struct machine *machine)
{
	tell("%s can reach all others again", machine->name);
	causes_look();
	node_of(machine)->is_blocked = false;
	judge_note_mended_link();
	set_links(machine, true);
}

void cut_link(struct machine *a, struct machine *b)
{
	tell("the network between %s and %s fails", a->name, b->name);
	judge_note_trouble();
	causes_note_outage();
	network_set_link(a, b, false);
}

void stop(struct machine *machine)
{
	tell("%s stops pinfs", machine->name);
	judge_note_trouble();
	peer_stop(machine);
}

void kill_pinfs(struct machine *machine)
{
	tell("the pinfs of %s is killed", machine->name);
	judge_note_trouble();
	peer_kill(machine);
}

static void switch_off(struct machine *machine)
{
	judge_note_trouble();
	network_set_power(machine, false);
	peer_kill(machine);
	node_stop(node_of(machine));
}

void cut_power(struct machine *machine)
{
	tell("the power of %s fails", machine->name);
	switch_off(machine);
	disk_lose_power(machine);
	node_lose_power(node_of(machine));
	record_ages_lose_power(machine);
	judge_note_power_failure(machine);
}

void start(struct machine *machine)
{
	if (!machine->is_on)
		tell("%s switches the machine on", machine->name);
	else if (!peer_of(machine))
		tell("%s starts pinfs", machine->name);
	else if (!node_of(machine)->run)
		tell("%s starts Kubo", machine->name);
	boot(machine);
}

void stop_kubo(struct machine *machine)
{
	tell("the Kubo of %s stops", machine->name);
	judge_note_trouble();
	node_stop(node_of(machine));
}

void lose_pins(struct machine *machine, bool loses_all)
{
	struct node *node = node_of(machine);

	tell("the Kubo of %s restarts without %s of its pins", machine->name,
	     loses_all ? "any" : "some");
	judge_note_trouble();
	node_stop(node);
	list_each_entry_safe (struct node_pin, pin, &node->repository.pins, item)
		if (loses_all || one_in(DICE_SYSTEM, 2))
			node_unpin(pin);
	causes_note_outage();
	node_start(node);
}

void collect_through_peer(struct machine *machine)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_GC_ALL);

	need(rq);
	tell("%s lets pinfs collect garbage", machine->name);
	judge_note_trouble();
	rq->gc_all.local_only = true;
	files_request(machine, rq);
}

void block_kubo(struct machine *machine)
{
	tell("a firewall blocks the Kubo of %s", machine->name);
	judge_note_trouble();
	node_of(machine)->is_blocked = true;
}

void exchange_blocks(struct machine *a, struct machine *b)
{
	tell("the Kubos of %s and %s exchange their blocks", a->name, b->name);
	node_copy_blocks(node_of(a), node_of(b));
	node_copy_blocks(node_of(b), node_of(a));
}

static bool begin_collection(struct machine *machine)
{
	const bool has_begun = node_begin_collection(node_of(machine));

	causes_note_outage();
	if (!has_begun)
		tell("  that fails: a block of a pin is missing or unreadable");
	return has_begun;
}

bool collect_garbage(struct machine *machine)
{
	tell("the Kubo of %s collects garbage", machine->name);
	if (!begin_collection(machine))
		return false;
	node_end_collection(node_of(machine));
	return true;
}

static void end_collection(struct machine *machine)
{
	if (node_of(machine)->collection)
		tell("the collection of %s ends", machine->name);
	node_end_collection(node_of(machine));
}

struct collection {
	struct machine *machine;
	unsigned number;
	int64_t duration;
};

static void *end_collection_later(void *arg)
{
	struct collection *collection = arg;

	fiber_sleep(collection->duration);
	if (node_of(collection->machine)->collection == collection->number)
		end_collection(collection->machine);
	free(collection);
	return NULL;
}

void collect_slowly(struct machine *machine, int64_t duration)
{
	const struct node *node = node_of(machine);
	struct collection *collection;

	if (!node->run || node->collection)
		return;
	tell("the Kubo of %s collects garbage for %s", machine->name, duration_text(duration).s);
	judge_note_trouble();
	if (!begin_collection(machine))
		return;
	collection = allocate(sizeof(*collection));
	*collection = (struct collection){ machine, node->collection, duration };
	fiber_start(NULL, end_collection_later, collection);
}

void spoil_block(struct machine *machine, const struct cid *block, const char *name,
		 enum block_state state)
{
	tell("on the disk of %s, %s becomes %s", machine->name, name, copies_state_text(state));
	judge_note_trouble();
	losses_begin();
	node_spoil(node_of(machine), block, state);
	losses_end(NULL);
}

struct cid spoil(struct machine *machine, const char *path, enum block_state state)
{
	const struct cid block = block_of(machine, path);

	spoil_block(machine, &block, path, state);
	return block;
}

void scrub(struct machine *machine)
{
	tell("%s starts a scrub", machine->name);
	copies_start_scrub(machine);
}

void verify_repository(struct machine *machine)
{
	tell("%s runs `" KUBO_DAMAGE_COMMAND "`", machine->name);
	node_verify(node_of(machine));
}

void set_kubo_limit(struct machine *machine, uint64_t bytes)
{
	tell("%s limits Kubo to %llu bytes", machine->name, (unsigned long long)bytes);
	record_ages_note_full_disk(machine);
	node_of(machine)->storage_max = bytes;
}

void set_disk_full(struct machine *machine, bool is_full)
{
	tell("the disk of %s %s", machine->name, is_full ? "is full" : "has space again");
	judge_note_full_disk();
	record_ages_note_full_disk(machine);
	machine->is_disk_full = is_full;
	last_full_disk = time_running();
}

bool had_full_disk_within(int64_t duration)
{
	return last_full_disk != 0 && time_running() < last_full_disk + duration;
}

void fill_the_disk(struct machine *machine)
{
	set_disk_full(machine, true);
}

void set_clock_error(struct machine *machine, int64_t error)
{
	tell("the clock of %s is %s %s", machine->name, duration_text(llabs(error)).s,
	     error > 0 ? "ahead" : "behind");
	judge_note_trouble();
	machine->clock_error_ns = error;
}

void set_clocks_right(void)
{
	causes_look();
	each_machine (machine) {
		if (machine->clock_error_ns != 0)
			tell("the clock of %s is set right", machine->name);
		machine->clock_error_ns = 0;
	}
}

void mend(struct machine *machine)
{
	bool is_cut_off = node_of(machine)->is_blocked;

	causes_look();
	if (machine->is_disk_full)
		set_disk_full(machine, false);
	end_collection(machine);
	replace_last_server(machine, NULL);
	start(machine);
	each_machine (other)
		is_cut_off |= is_member(other) && network_is_cut(machine, other);
	if (is_cut_off)
		plug_in(machine);
}

/* ---- backups ---- */

static struct path backup_of(const struct machine *machine)
{
	struct path name;

	snprintf(name.s, sizeof(name.s), "backup of %s", machine->name);
	return name;
}

void back_up(struct machine *machine)
{
	tell("%s takes a snapshot of the disk", machine->name);
	disk_copy(machine->name, backup_of(machine).s);
	node_back_up(node_of(machine));
	memory_save(machine);
	judge_note_backup(machine);
	chosen_note_backup(machine);
}

static void copy_backup(struct machine *machine, const struct machine *source)
{
	switch_off(machine);
	losses_begin();
	disk_copy(backup_of(source).s, machine->name);
	node_restore(node_of(machine), node_of(source));
	losses_end(machine);
	judge_note_dead_disk(machine);
	record_ages_forget(machine);
	judge_note_restore(source);
	chosen_note_restore(machine, source);
	removals_note_restore(machine);
}

void restore(struct machine *machine)
{
	tell("the disk of %s dies, and a new one gets the snapshot", machine->name);
	copy_backup(machine, machine);
}

void resume_snapshot(struct machine *machine)
{
	tell("%s resumes the snapshot, with the memory of that moment", machine->name);
	copy_backup(machine, machine);
	boot(machine);
	memory_restore(machine);
}

void clone_backup(struct machine *machine, struct machine *source)
{
	tell("%s sets up a machine from the snapshot of %s", machine->name, source->name);
	copy_backup(machine, source);
	copies_note_clone(machine, source);
	peer_create(machine, peer_is_on_demand(source));
	members[machine->index] = true;
}
