/*
 * The vocabulary of scenarios and random runs. Each step acts, tells the story, and informs the
 * judge. Only the director takes steps.
 */
#pragma once

#include "tests/sim/world/choice_steps.h"
#include "tests/sim/world/judge.h"
#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/system/scheduler.h"

extern struct machine *const alice, *const bob, *const carol, *const dave;

/* Prepares a run, with the disks of the machines in the empty @folder. */
void world_begin(uint64_t seed, const char *folder);

/* ---- the cluster ---- */

enum role {
	HOLDER,
	ON_DEMAND, /* The machine holds no copies. */
};

/* Makes the files of its Kubo unreadable for a machine that is set up later. It gets the setting
 * heal_with_repo_verify. */
void use_only_rpc(struct machine *machine);

/* Sets up a new machine, and starts it alone. The first one is the first member of the cluster. */
void set_up(struct machine *machine, enum role role);

/* Restarts a machine that has run alone, with the address of the first member. */
void join(struct machine *machine);

/* Sets up a new machine that joins at its first start. */
void add_member(struct machine *machine, enum role role);

/* Sets up the first @n machines as holders of one cluster, and lets them settle. */
void set_up_cluster(unsigned n);

bool is_member(const struct machine *machine);

/* Takes a machine that has died out of the members, or puts it back. */
void set_member(struct machine *machine, bool is_alive);

/* Returns the member that the seed chooses. */
struct machine *any_member(void);

/* ---- time ---- */

/* After a suspension, peers wait for 10 minutes or more before they remove expired pins. */
#define AWAKE_TIME (15 * MINUTE)

void wait_for(int64_t duration);

/* Waits until the Kubo of the machine pins something, for at most @bound. Returns whether it has.
 */
bool wait_for_pin(struct machine *machine, int64_t bound);

/* Suspends all machines for @duration, and then lets them run until expired pins are removed. */
void sleep_for(int64_t duration);

/* ---- users. A user reads a file before replacing or removing it ---- */

/* A step of a user can fail, for example while content cannot be fetched. That ends the run, unless
 * this function was called, and the failure has a cause (causes.h). The story has the reason in
 * either case. */
void allow_failed_steps(void);

/* Returns whether the result @r of a step is a success. Otherwise tells and judges the reason. */
bool succeeds(const struct machine *machine, int r);

/* Returns whether a listing of files/ has @name. */
bool is_listed(struct machine *machine, const char *name);

/* Returns the write that the user sees at @path, or -errno. */
int look(struct machine *machine, const char *path);

/* Writes a file. Returns the number of the write, or -errno. */
int write_file(struct machine *machine, const char *path);

/* Does the same, and then fsync. */
int save(struct machine *machine, const char *path);

/* Saves a file that has a root and two leaves. */
int save_large(struct machine *machine, const char *path);

/* Overwrites the beginning of a file in place, without fsync. Returns the new write, or -errno. */
int patch_file(struct machine *machine, const char *path);

/* Runs `sync files/@name`, for at most @bound. Returns whether it has succeeded. */
bool sync_folder(struct machine *machine, const char *name, int64_t bound);

/* Removes a file or folder that has a hole, and so gives up all that was in it. */
void remove_unreadable(struct machine *machine, const char *path);

void sync_files(struct machine *machine);
void remove_file(struct machine *machine, const char *path);
void move_file(struct machine *machine, const char *from, const char *to);
void move_subfolder(struct machine *machine, const char *from, const char *to);

/* @name may also be the path of a subfolder. */
void remove_folder(struct machine *machine, const char *name);

/* Removes a folder that the user cannot read. The judge expects that this loses nothing. */
void discard_folder(struct machine *machine, const char *name);

void rename_folder(struct machine *machine, const char *from, const char *to);

/* There is one dump, which the next export replaces. */
void export_pins(struct machine *machine);
void import_pins(struct machine *machine);

/* Imports files/~versions/@time.json. */
void rewind_to(struct machine *machine, const char *time);

/* Does `rm pins/CID.json` for all pins. */
void unpin_all(struct machine *machine);

/* Does `rm -r state`. */
void reset_state(struct machine *machine);

/* ---- faults, and their ends ---- */

/* Cuts or mends all links of a machine, or the one between two. */
void unplug(struct machine *machine);
void plug_in(struct machine *machine);
void cut_link(struct machine *a, struct machine *b);

void stop(struct machine *machine);
void kill_pinfs(struct machine *machine);
void cut_power(struct machine *machine);

/* Starts whatever is not running: the machine, its Kubo, and its pinfs. */
void start(struct machine *machine);

void stop_kubo(struct machine *machine);

/* Restarts the Kubo of the machine without its pins, or without those that the seed chooses. */
void lose_pins(struct machine *machine, bool loses_all);

/* Lets the running peer collect garbage, without ending records, and waits for that. */
void collect_through_peer(struct machine *machine);

/* Lets the Kubo of the machine exchange no blocks. plug_in ends that. */
void block_kubo(struct machine *machine);

/* Gives each of the two Kubos all blocks of the other one, whatever the network does. */
void exchange_blocks(struct machine *a, struct machine *b);

/* Runs `ipfs repo gc`, which takes no time. Returns false if Kubo refuses. */
bool collect_garbage(struct machine *machine);

/* Begins such a collection, which ends after @duration, or when the machine is mended. */
void collect_slowly(struct machine *machine, int64_t duration);

/* Gives a block in the Kubo of the machine the @state. The story calls the block @name. */
void spoil_block(struct machine *machine, const struct cid *block, const char *name,
		 enum block_state state);

/* Does the same for the block of the file or folder @path, in
 * the version that the machine shows. Returns the block. */
struct cid spoil(struct machine *machine, const char *path, enum block_state state);

/* Starts a scrub, as a write to ipfs/scrub does. */
void scrub(struct machine *machine);

/* Runs the command with which health/problems tells the user to drop damaged blocks. */
void verify_repository(struct machine *machine);

void set_kubo_limit(struct machine *machine, uint64_t bytes);
void set_disk_full(struct machine *machine, bool is_full);
void fill_the_disk(struct machine *machine);
bool had_full_disk_within(int64_t duration);
void set_clock_error(struct machine *machine, int64_t error);
void set_clocks_right(void);

/* Ends all faults of a member and its links, except for a wrong clock. */
void mend(struct machine *machine);

/* ---- backups. Each machine has one, of its data folder and its Kubo at one moment ---- */

void back_up(struct machine *machine);

/* Gives the machine a new disk with its backup. The machine is off afterwards. */
void restore(struct machine *machine);

/* Does the same, starts the machine, and gives it the memory that it had at the backup. */
void resume_snapshot(struct machine *machine);

/* Sets up @machine, which is new, from the backup of @source, with a peer ID of its own. It is a
 * member, and is off. */
void clone_backup(struct machine *machine, struct machine *source);
