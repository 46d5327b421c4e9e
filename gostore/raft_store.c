#include "gostore/raft_store.h"

#include <errno.h>

#include "gostore/object.h"
#include "types/rpc_types.h"
#include "util/path.h"

/* `ipfs-cluster-service state import` writes a snapshot with this index and no log, which the next
 * start creates. */
#define IMPORT_INDEX 2

#define COMMAND_PIN 1
#define COMMAND_UNPIN 2

/* ---- which entries count ---- */

static void choose_entries(struct raft_store *store)
{
	const struct raft_log_entry *all = store->log.entries, *at = all;

	if (store->log.n == 0)
		return;
	store->end = all + store->log.n;
	while (at < store->end && at->index <= store->snapshot.index)
		at++;
	store->first = at;
	/* If the log has the last entry of the snapshot, with its term, then all entries before
	 * that one are the same on all peers. */
	if (at == all || at[-1].index != store->snapshot.index ||
	    at[-1].term != store->snapshot.term)
		return;
	for (store->first--;
	     store->first > all && store->first[-1].index + 1 == store->first->index;)
		store->first--;
}

/* The last index that can be reached from the snapshot without a gap. */
static uint64_t last_complete(const struct raft_store *store)
{
	uint64_t last = store->snapshot.index;

	for (const struct raft_log_entry *at = store->first;
	     at < store->end && at->index <= last + 1; at++)
		if (at->index > last)
			last = at->index;
	return last;
}

/* Instead of a damaged snapshot, an older one and the log are enough. */
static int check_complete(struct scan *scan, const struct raft_store *store,
			  const struct snapshot_damage *damage, struct err *e)
{
	uint64_t last = last_complete(store);
	int r = 0;

	if (damage->index > last)
		r = scan_damaged(scan, e, damage->name, "%s", damage->why.msg);
	if (r == 0 && store->first < store->end && store->end[-1].index > last)
		r = scan_damaged(scan, e, RAFT_LOG_FILE, "entry %llu is missing",
				 (unsigned long long)last + 1);
	return r;
}

/* ---- opening ---- */

static int open_log(struct scan *scan, struct raft_store *store, struct err *e)
{
	if (!path_lacks(scan_folder(scan), RAFT_LOG_FILE))
		return raft_log_open(scan, &store->log, e);
	return store->snapshot.index == IMPORT_INDEX
		   ? 0
		   : scan_damaged(scan, e, RAFT_LOG_FILE, "it does not exist");
}

int raft_store_open(struct scan *scan, struct raft_store *ret, struct err *e)
{
	struct snapshot_damage damage;
	int r;

	*ret = (struct raft_store){ 0 };
	r = snapshot_open(scan, &ret->snapshot, &damage, e);
	if (r < 0)
		return r;
	r = open_log(scan, ret, e);
	if (r == 0) {
		choose_entries(ret);
		r = check_complete(scan, ret, &damage, e);
	}
	if (r < 0)
		raft_store_close(ret);
	return r;
}

int raft_store_rebase(struct scan *scan, struct raft_store *store, struct err *e)
{
	uint64_t index = store->snapshot.index;
	struct snapshot_damage damage;
	int r;

	if (store->first < store->end && store->first->index <= index)
		index = store->first->index - 1;
	r = snapshot_open_oldest(scan, index, &store->snapshot, &damage, e);
	/* Entries that begin just behind a snapshot show that the peer received it. */
	if (r == 0 && damage.index > IMPORT_INDEX && store->first < store->end &&
	    store->first->index == damage.index + 1)
		r = scan_damaged(scan, e, damage.name, "%s", damage.why.msg);
	return r;
}

void raft_store_close(struct raft_store *store)
{
	raft_log_close(&store->log);
	snapshot_close(&store->snapshot);
}

/* ---- commands ---- */

/* 0: the entry has none, or one that the Go program ignores, too; -EBADMSG. */
static int command_of(const struct raft_log_entry *entry)
{
	uint64_t command;

	if (entry->type != RAFT_LOG_COMMAND)
		return 0;
	if (!object_number(object_field(entry->data, "p"), &command))
		return -EBADMSG;
	return command == COMMAND_PIN || command == COMMAND_UNPIN ? (int)command : 0;
}

int raft_store_command(const struct raft_log_entry *entry, struct pin *ret, bool *ret_unpin,
		       struct err *e)
{
	struct span pin = object_field(entry->data, "c");
	int r, command = command_of(entry);

	if (command == 0)
		return 0;
	if (command < 0)
		return err_set(e, command, "malformed command");
	r = rpc_pin_decode(pin.p, pin.n, ret, e);
	if (r < 0)
		return r;
	if (!cid_defined(&ret->cid))
		return err_set(e, -EBADMSG, "pin without a CID");
	*ret_unpin = command == COMMAND_UNPIN;
	return 1;
}
