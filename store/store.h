/*
 * The store is the peer's LMDB database, data.mdb. It contains the pinset with its indexes, the
 * blocks of the CRDT, and the status of each pin. Only the code in store/ uses LMDB.
 *
 * Terms:
 * - A snapshot is the state that a read transaction sees. While it is open, it retains disk space:
 *   LMDB cannot reuse the pages that later commits free.
 * - A batch is a callback that the writer thread runs inside a write transaction.
 * - A job is a callback that the writer thread runs outside a transaction, so that it can commit
 *   several transactions of its own.
 * - A generation is one complete set of the tables of a pinset. The name of each table ends in the
 *   generation's number, and the table "meta" says which number is current. An import fills a new
 *   generation and switches to it in one transaction. The function store_clean switches to an empty
 *   generation. The store drops the old generation when no snapshot uses it any more.
 * - A serial is a row ID from a counter that only increases. For example, each pin has a serial,
 *   and so does each distinct pin name.
 * - The dump is the pinset as text, with one line of JSON per pin.
 * - A large batch is not a batch in the above sense. It is a list of changes that a user wrote to
 *   the file `batch` of the mount, and that is too long for one transaction (decision 0014).
 *
 * Threads: any thread may read, with a transaction of its own. The thread normally ends that
 * transaction before it waits for anything. A thread that keeps a snapshot open for longer must
 * regularly call store_need, which says whether the snapshot must end to free disk space. Only the
 * writer thread writes. A change that depends on stored data, such as a counter or a CRDT head,
 * must read that data in the same batch.
 *
 * Ownership: the caller of store_open owns the store. Pointers to stored data are valid until the
 * transaction ends or makes its next change.
 *
 * Errors: any function of store/ that takes a transaction can return negative errno values that its
 * comment does not list, such as -EBADMSG for damaged data or -ENOSPC. -EUCLEAN means that a
 * pin is damaged, and lasts until the store has repaired it (pinset_check.h).
 */
#pragma once

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/status.h"
#include "util/err.h"
#include "util/list.h"
#include "util/mbox.h"

struct store;

/* A read transaction (store_read) or a write transaction (store_write). */
struct store_txn;

struct store_options {
	const char *folder; /* folder of data.mdb; created if it does not exist */
	/* Maximum size of data.mdb in bytes. It is reduced if the address space is too small. */
	size_t map_size;
	unsigned max_readers; /* maximum number of simultaneous read transactions */
	/* If true, the store writes nothing, not even a lock file, and changes fail with -EROFS.
	 * The caller guarantees that no other process changes the data. Used for read-only disks
	 * and for reading backups of the store. */
	bool read_only;
	/* True in raft mode. The raft log is synced and contains all changes of the pinset, so it
	 * serves as a write-ahead log. The store therefore does not sync the last write of each
	 * commit (LMDB's meta page). A power cut may then undo the last transaction as a whole. */
	bool external_wal;
	bool keeps_records; /* If false, no new records are opened (records.h). */
	/* If true, the database files are unlinked as soon as they are open, so that they disappear
	 * even if the process is killed. */
	bool temporary;
	/*
	 * When the store becomes unusable (see store_broken), it posts this message once to the
	 * mailbox of the event loop (util/mbox.h). May be NULL. The message must stay valid until
	 * the loop has drained its mailbox for the last time.
	 */
	struct mbox_msg *broken;
	/*
	 * When a snapshot retains too much disk space, the store posts this message to the mailbox
	 * of the event loop. The message's handler must call store_release_views, unless the store
	 * is being closed. May be NULL. The message must stay valid until the loop has drained its
	 * mailbox for the last time.
	 */
	struct mbox_msg *costly;
};

/* The counters of the pinset. They are committed together with each change, so they are exact. */
struct store_info {
	uint64_t revision; /* incremented by every committed change of the pinset */
	/* Unix time of the last change of the pinset. No two changes have the same time. */
	int64_t changed_ns;
	uint64_t pins;         /* number of pins */
	uint64_t export_bytes; /* length of the dump */
	/* The next serial to assign. Serials are never reused, not even by another generation. */
	uint64_t next_serial;
	uint64_t next_block; /* the next number to assign to a CRDT block */
	/*
	 * Number of the current generation of tables. It changes when the whole pinset is replaced
	 * or deleted. A serial of a pin or name from an earlier generation is not valid in the new
	 * generation.
	 */
	uint64_t generation;
	uint64_t dirty; /* unused; always 0 */
	/* Number of local pins and unpins that are not in a CRDT block yet, because the setting
	 * crdt.batching collects several of them for one block. */
	uint64_t pending;
	/* Pins with a serial above this value may be missing from the index of pin names, because
	 * they wait to be indexed in the background (names_later.h). It is 0 if the index is
	 * complete. */
	uint64_t names_after;
	uint64_t by_status[STATUS_NR]; /* number of pins with each status */
	uint8_t unused[16];
};

/* Advice that is appended to messages about a full or nearly full data.mdb. */
#define STORE_GROW_HELP "raise datastore.lmdb.map_size, or the address-space limit of the process"

/* Advice that is appended to messages about an unreadable data.mdb. */
#define STORE_DAMAGED_HELP                                                                         \
	"start pinfs again, which renames the file and continues with an earlier copy"

/*
 * Opens or creates the store, and starts the writer thread. A thread does not survive fork(), so a
 * process that daemonises must do so before this call. @loop is the mailbox of the event loop, to
 * which the writer thread posts the results of batches.
 *
 * An existing store can be opened on a full disk: it is readable, and changes fail with -ENOSPC
 * until there is space.
 *
 * Returns 0, -EBADMSG if the data is damaged, -ENOTSUP if it has another schema or LMDB version, or
 * another -errno.
 */
int store_open(const struct store_options *opt, struct mbox *loop, struct store **ret,
	       struct err *e);

/* Runs the queued batches, stops the writer thread, and frees the store. All transactions outside
 * the writer thread must have ended before the call. Accepts NULL. */
void store_close(struct store *store);

/* Returns true if the last process that wrote to the store did not close it cleanly. */
bool store_was_killed(const struct store *store);

/* Returns NULL while the store is usable. After LMDB has failed to write its meta page (the last
 * write of a commit), returns a message for the user; all transactions then fail with -EIO. Opening
 * the store again restores the last durable state. Any thread may call this function. */
const char *store_broken(const struct store *store);

/* Returns 0 if the store accepts changes. Otherwise returns -EFBIG if data.mdb is full and has its
 * maximum size, or an error of the disk, such as -EROFS, -ENOSPC, -EDQUOT or -EIO. The result is
 * refreshed every few seconds, even without changes. Any thread may call it. */
int store_writable(const struct store *store);

/* Returns the result of store_writable. If that is an error, sets @e to a message with the cause
 * and the remedy. */
int store_explain_refusal(const struct store *store, struct err *e);

struct problems;

/* Reports damaged pins, and that the store refuses changes, or soon will for lack of space. */
void store_problems(struct store *store, struct problems *problems);

/* Returns true if another program has replaced, deleted or overwritten data.mdb. The pins can still
 * be read, but changes fail with -EIO, because the changes would be lost at the next start. */
bool store_is_replaced(const struct store *store);

/* Returns the time (clock_mono_ms) of the last commit or call of store_note_progress. As long as
 * this time advances, the writer thread is only slow, not stuck. Any thread may call it. */
int64_t store_progress_ms(const struct store *store);

/* Records the current time, which store_progress_ms then returns. Long work calls this function
 * between commits, on any thread, to show that it is not stuck. */
void store_note_progress(struct store *store);

/* Returns true if the error @status means that the disk, the quota or data.mdb is full. */
static inline bool store_lacks_space(int status)
{
	return status == -ENOSPC || status == -EDQUOT || status == -EFBIG;
}

/*
 * Begins a read transaction, which is a snapshot of the last commit. Returns 0, -EMFILE if there
 * are too many readers, or another -errno.
 *
 * While a snapshot exists, LMDB cannot reuse the pages that later commits free, so the file grows.
 * The caller must either end the transaction within milliseconds, or check store_need regularly.
 */
int store_read(struct store *store, struct store_txn **ret);

/* Ends and frees a read transaction. Any thread may call it. */
void store_read_end(struct store_txn *txn);

/* How urgently a snapshot must end, so that the disk space which it retains can be reused. */
enum store_need {
	/* The snapshot may stay open. */
	STORE_NEED_NONE,
	/* The reader should copy the data that it still needs to a file, and end the snapshot. */
	STORE_NEED_SOON,
	/* The disk is full or nearly full. The reader must end the snapshot at once, and report an
	 * error to its clients. */
	STORE_NEED_NOW,
};

/* Returns how urgently the snapshot @txn must end, by comparing the disk space that it retains with
 * the free space. Any thread may call it. */
enum store_need store_need(const struct store_txn *txn);

/* A callback that tells a module when to end its long-lived snapshots. The module embeds the
 * struct, registers it with store_keeper_add, and uses it only on the loop thread. */
struct store_keeper {
	/* Called when some snapshot retains too much disk space. The callback must check each
	 * snapshot of its module with store_need, and act on the result (enum store_need). */
	void (*release)(struct store_keeper *keeper);
	struct list link; /* private to the store */
};

/* Registers @keeper, so that store_release_views calls its callback. */
void store_keeper_add(struct store *store, struct store_keeper *keeper);

/* Unregisters @keeper. It is safe to pass a keeper that was never registered, provided that the
 * struct is zeroed. */
void store_keeper_del(struct store_keeper *keeper);

/* Calls the release callback of each registered store_keeper, so that snapshots which retain too
 * much disk space are ended. "View" is another word for a long-lived snapshot. Runs on the loop
 * thread. */
void store_release_views(struct store *store);

/* Returns the number of commits since the snapshot @txn began. */
uint64_t store_commits_since(const struct store_txn *txn);

/* Returns the counters of the pinset as @txn sees them. The pointer is valid until @txn ends. */
const struct store_info *store_info(const struct store_txn *txn);

/* Copies the counters of the last commit to *ret, using a transaction of its own. Returns 0, or
 * -errno with *ret zeroed. */
int store_info_read(struct store *store, struct store_info *ret);

/* Returns the path of the folder that contains data.mdb. The store owns the string. */
const char *store_folder(const struct store *store);
#define STORE_ID_BYTES 16

/*
 * Reads the random ID of the store, which stays the same when the store's folder is moved. Returns
 * 0, or -ENOENT if the store has no ID yet. store_open creates the ID if there is none, but cannot
 * do so if the store is read-only or the disk is full.
 */
int store_id(struct store *store, uint8_t ret[STORE_ID_BYTES]);

/* Reads the free bytes of the store's file system into *ret_free, and the bytes that data.mdb
 * occupies into *ret_used. Returns 0 or -errno. */
int store_space(struct store *store, uint64_t *ret_free, uint64_t *ret_used);

/* Returns the maximum size of data.mdb in bytes. */
uint64_t store_limit(const struct store *store);

/* A unit of work for the writer thread. Batches run in the order of submission, and several of them
 * share one transaction and one sync (group commit). When a batch fails, only its own changes are
 * rolled back. The caller embeds the struct, and keeps it valid until @done has run. */
struct store_batch {
	/* Makes the changes in @txn, on the writer thread. Returns 0 or more to commit them, or
	 * -errno to roll them back. */
	int (*fn)(struct store_txn *txn, struct store_batch *batch);
	/* Reports the result on the loop thread. If the changes were committed, @status is the
	 * result of @fn; otherwise it is -errno. Committed changes are durable, except that with
	 * store_options.external_wal a power cut may undo the last transaction. */
	void (*done)(struct store_batch *batch, int status);

	/* The remaining fields are private to the store. */
	struct store_batch *next;
	int status;
	bool job;
	struct mbox_msg msg;
};

/* Queues @batch for the writer thread. Any thread may call it. */
void store_submit(struct store *store, struct store_batch *batch);

/* Queues @batch as a job, for work that needs several transactions: the writer thread calls
 * batch->fn with a NULL transaction, and batch->fn uses store_write. Any thread may call it. */
void store_submit_job(struct store *store, struct store_batch *batch);

/* Runs @fn on the writer thread outside a transaction, waits for it, and returns its result.
 * Because it blocks, it must not be called from the writer thread or from a callback of the event
 * loop. */
int store_run(struct store *store, int (*fn)(void *arg), void *arg);

/* Begins a write transaction. Only jobs on the writer thread, and tests, may call it. Returns 0,
 * -EROFS if the store is read-only, or another -errno. */
int store_write(struct store *store, struct store_txn **ret);

/* Commits a write transaction, and frees it even on failure. Returns 0 or -errno. */
int store_commit(struct store_txn *txn);

/* Makes the last transaction durable, which it is not yet with store_options.external_wal. Only
 * jobs on the writer thread may call it. Returns 0 or -errno. */
int store_make_durable(struct store *store);

/* Rolls back and frees a write transaction. */
void store_abort(struct store_txn *txn);

/* Commits @txn if @r is 0, and returns the result of the commit. Otherwise aborts @txn and returns
 * @r. */
int store_write_end(struct store_txn *txn, int r);

/* Returns the counters of the write transaction @txn for modification; the commit stores them. Only
 * store/ and tests may change them. */
struct store_info *store_info_edit(struct store_txn *txn);

/* Records that the pinset has changed: increments store_info.revision and updates
 * store_info.changed_ns. Functions such as pinset_set call it themselves. */
void store_touch(struct store_txn *txn);

/*
 * Empties the store by switching to empty tables. This deletes:
 * - the pinset and the statuses of the pins,
 * - the CRDT blocks and heads,
 * - this peer's notes about folder versions (notes.h); a version is a pin that stores one
 *   state of a folder in files/,
 * - the queue of CIDs to be unpinned in Kubo,
 * - the records of how far the raft log (applied.h) and an unfinished import (bulk.h) have been
 *   applied.
 *
 * The records of records.h stay, and the open ones close. The old tables are dropped after their
 * last reader has ended. Call this function from a job on the writer thread. Returns 0 or -errno.
 */
int store_clean(struct store *store);

/* Returns the generation that the last store_clean has begun, or 0. Any thread may call it. */
uint64_t store_reset_generation(const struct store_txn *txn);
