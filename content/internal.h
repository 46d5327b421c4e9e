/* What the files of this folder share. The caller holds content.lock, unless a function says
 * otherwise. */
#pragma once

#include "content/blocking_kubo.h"
#include "content/content.h"
#include "content/early.h"
#include "content/leases.h"
#include "content/operations.h"
#include "content/overlay/overlay.h"
#include "content/segments.h"
#include "content/upload.h"
#include "content/writers.h"
#include "ipfs/kubo_disk.h"
#include "types/unixfs_cursor.h"
#include "util/buf.h"
#include "util/hash_table.h"
#include "util/timer.h"

struct block;
struct folder_listing;

_Static_assert(CONTENT_WAIT == OVERLAY_WAIT && CONTENT_ROOT == OVERLAY_ROOT &&
		   CONTENT_NODE_BITS == OVERLAY_NUMBER_BITS,
	       "tasks pass on what the overlay returns");

/* This unlisted folder of the root has an entry for each CID. Only clients can find it, because the
 * kernel sends no name with a slash. */
#define CONTENT_BY_CID "/ipfs"

/* Requests to Kubo that run at the same time. Those for what Kubo has are quick, so they do not
 * wait behind those that ask other nodes. */
#define LOCAL_REQUESTS_MAX 16
#define REMOTE_REQUESTS_MAX 64
/* Blocks that a task waits for may exceed that number, so that missing ones do not delay them. */
#define NEEDED_REQUESTS_MAX 256
/* Reachable members answer in this time, and Kubo in twice this time. */
#define CONTENT_MOMENT_MS timer_ms("files_moment", 1000)
/* Time without an answer after which content counts as missing. */
#define CONTENT_TIMEOUT_MS 15000
/* A failure is the answer to questions that were asked up to this time later: the kernel repeats
 * each read. */
#define CONTENT_FAILED_MS 1000
#define CONTENT_CACHE_BYTES ((size_t)64 << 20)

/* Blocks by CID, most recently used first. */
struct blocks {
	struct hash_table by_cid;
	size_t bytes;
	struct list lru;
	/* These are to be looked for in Kubo's files: for tasks, and by block_read_ahead. */
	struct list wanted, read_ahead;
	unsigned readers, idle_readers; /* These threads do that. */
	uv_cond_t wake_reader;
	enum kubo_disk disk; /* what the last search has found */
	/* Of requests to Kubo alone, and to other nodes. */
	struct list queue[2];
	unsigned running[2];
	int64_t heard_ms; /* Kubo has owed an answer about its own blocks since this time. */
	unsigned n_bulk;  /* running requests for folders */
	int64_t down_ms;  /* when Kubo last refused a connection, and how */
	struct err down;
};

/* A folder that a program has listed, see readahead.c. */
#define READAHEADS 16
struct readahead {
	uint64_t folder; /* It is 0 if the place is free. */
	struct buf cids; /* These are of its entries. Those before @at have been asked for. */
	size_t at;
	/* These count entries. @window is the most by which @requested may lead. */
	uint64_t requested, lookups, window;
};

/* A thread that stores versions, so that a large one does not delay the others. */
#define PUBLISHERS 4
struct publisher {
	struct content *content;
	struct blocking_kubo kubo; /* for blocks, also while the upload runs */
	struct upload upload;
	struct err error;
	const struct change *change; /* the name that is being stored, or NULL */
	_Atomic int64_t progress_ms; /* when that last got on */
	size_t cached;               /* the bytes of its blocks that went to the cache */
	/* These are bytes of the running upload, see ask_room in publish.c. */
	uint64_t expected, needed, sent;
	bool lacks_room;
	bool awaits_batches; /* See early_take. */
};

/* The overlay's log, and its thread. */
struct durable {
	bool is_loaded; /* the changes of an earlier process are in the overlay, or cannot be */
	bool is_open, runs, ends;
	struct err failure;     /* why the log cannot be used */
	struct err unconverted; /* why a local copy of 8444df97 is left */
	bool is_damaged;
	struct buf damaged; /* a line for each file that damage has affected */

	uv_cond_t wake, synced;
	struct list tasks;   /* that wait for a sync */
	uint64_t wanted;     /* the log is to be synced up to this batch */
	uint64_t cleaned;    /* after this batch, the cleaner had nothing to do */
	uint64_t relabelled; /* This is the last batch of content_rename_unstored. */
	uint32_t last_segment;
	bool rests;     /* the thread waits until it is woken */
	unsigned waits; /* threads that wait for the disk */
	struct content_task exposure;
	bool exposes; /* that task is running */
};

/* A hard link is a copy. But programs such as git check that their link has the inode number of its
 * source, so the thread that has made it sees that number for a while, unless one of the two
 * changes. */
#define RECENT_LINKS 64
struct recent_link {
	uint64_t copy, source;
	int64_t copy_ctime_ns, source_ctime_ns;
	pid_t thread;
	int64_t until_ms;
};

/* These are counted apart, so that missing content does not keep a program from other content. */
enum miss_kind {
	MISS_PINNED,   /* Kubo should have the pin. */
	MISS_UNPINNED, /* Kubo is still to get the pin, or other members have it. */
	MISS_HINTED,   /* The folder states the size of the file. */
	MISS_KINDS
};

/* What a thread has lately asked for in vain. It limits the time and the requests that further
 * missing blocks cost that thread, and no other one. */
#define MISS_BUDGETS 16
struct miss_budget {
	pid_t thread;
	int64_t until_ms; /* The record is forgotten at this time. */
	unsigned waits;
	unsigned misses[MISS_KINDS];
	bool has_short_timeout; /* Its lookups wait only for a moment, also inside of folders. */
};

/* What a name in files/ stands for. */
struct named_pin {
	struct cid cid;
	int64_t time_ns;
	int64_t replaced; /* of an earlier version: the second since which it is one */
	/* Of a present version that files/ has made, and that Kubo does not have completely: a hash
	 * of its CID. Otherwise 0. */
	uint64_t incomplete;
};

#define NAMES_CACHED 16
#define NAMES_STALLED 16
struct names {
	/* Each request looks up a name of the root, which can have thousands of versions. */
	struct cached_name {
		char name[NAME_MAX + 1];
		uint64_t revision; /* of the pinset; 0: the entry is empty */
		uint64_t serial;
		struct peerid writer;
		struct named_pin pin;
	} cached[NAMES_CACHED];
	/* Versions of which a block could not be fetched lately, in a ring. */
	struct {
		uint64_t version; /* as named_pin.incomplete */
		int64_t until_ms;
	} stalled[NAMES_STALLED];
	unsigned next_stalled;
};

struct content {
	struct store *store;
	const struct kubo_config *config;
	uv_loop_t loop;
	uv_thread_t thread;
	struct mbox mbox;
	/* Protects all below but what belongs to libuv. Content's thread holds it whenever it
	 * works; content_post only tries to get it. */
	pthread_mutex_t lock;
	struct kubo *kubo;
	struct mbox_msg load, wake, end;
	bool woken;                /* @wake was posted */
	struct list block_waiters; /* tasks that lack blocks */
	bool arrived;              /* some of the blocks, or failures */
	uv_timer_t timer; /* runs waiting tasks, and drops the cache when it was not used */
	int64_t used_ms;  /* when the last task began */
	atomic_bool stopping;
	atomic_uint closing; /* the posted tasks that close a file which was open for writing */
	struct blocks blocks;
	struct readahead readaheads[READAHEADS];
	unsigned next_readahead;
	struct overlay overlay;
	struct names names;
	struct leases leases;
	struct content_task *running; /* or NULL */
	struct list open;
	struct recent_link links[RECENT_LINKS];
	unsigned next_link;
	struct miss_budget budgets[MISS_BUDGETS];
	unsigned next_budget;
	const char *data_folder; /* the data folder; NULL: files/ cannot be changed */
	struct segments segments;
	struct durable log;
	atomic_bool used;
	struct content_cluster cluster;
	struct writers writers; /* has its own lock */
	atomic_uint mergers;    /* the merges that have begun */

	/* For the threads that store versions, sync the log, or remove an earlier version. */
	uv_cond_t changed;      /* wakes the publishers; also signals the end of a thread */
	unsigned threads;       /* running ones */
	bool threads_abandoned; /* the stop did not wait for them */
	int64_t publish_at_ms;  /* when the next attempt is due */
	struct publisher publishers[PUBLISHERS];
	struct early early;
	struct list version_waiters; /* tasks that wait for versions */
};

/* ---- content.c ---- */

/* Sets the time of the overlay, and where it gives its reasons. The second one takes the lock
 * first. */
void content_enter(struct content *content, struct err *e);
void content_lock(struct content *content, struct err *e);
/* The task runs again after tasks_resume with this list, and every 100 ms. Returns CONTENT_WAIT.
 */
int task_wait(struct content_task *task, struct list *waiters);
void tasks_resume(struct content *content, struct list *waiters);
/* Content's thread sends the requests that wait, and runs tasks after @arrived. */
void content_wake(struct content *content);
/* The task runs again after others. Returns CONTENT_WAIT. */
int task_yield(struct content_task *task);
/* 0, or why the task must not wait. */
int task_may_wait(struct content_task *task);
/* Whether a failure at this time is an answer to the task. */
bool task_accepts_failure(const struct content_task *task, int64_t failed_ms);
/* Sets all of @ret but the other users. */
void task_identify_caller(struct content_task *task, struct change_caller *ret);

/* ---- blocks.c ---- */

void blocks_init(struct blocks *cache);
void blocks_deinit(struct content *content);
/* Drops the blocks that were not used lately. Only between tasks, which use what block_get
 * returned. */
void blocks_evict(struct content *content, size_t bytes);
/* Sends the requests that wait. Content's thread. */
void blocks_send_requests(struct content *content);
/* How far the search for a block goes. Each value goes less far than the one before. */
enum block_reach {
	BLOCK_ANYWHERE, /* Other nodes can answer for CONTENT_TIMEOUT_MS. */
	BLOCK_SOON,     /* Other nodes can answer until the block is overdue. */
	BLOCK_IN_KUBO,
	BLOCK_ON_DISK, /* The search costs no request. */
};
/* Decodes the block with this CID, which is valid until the task returns. */
int block_get(struct content_task *task, const struct cid *cid, enum block_reach reach,
	      struct unixfs *ret);
/* Whether Kubo hangs, or other nodes have not sent a block in @wait_ms, or were asked for it in
 * vain in the last minute. The block is the last one for which this run has got CONTENT_WAIT. */
bool block_is_overdue(const struct content_task *task, int64_t wait_ms);
/* After a run that waits: lets what it needs overtake the blocks that were asked for ahead. */
void blocks_prioritize(struct content_task *task);
/* Reads the block from Kubo's files when no task needs another one. Kubo is not asked. */
void block_read_ahead(struct content *content, const struct cid *cid);
bool block_is_cached(struct content *content,
		     const struct cid *cid); /* Then block_get does not wait. */
/* Adds a block that came with others. */
void block_put(struct content *content, const struct cid *cid, const uint8_t *p, size_t n);
/* The same for a block of a version, outside of any task. */
void block_put_built(struct content *content, const struct cid *cid, const uint8_t *p, size_t n);
/* Appends the block to @out if the cache has it, or its CID tells it. */
bool block_copy(struct content *content, const struct cid *cid, struct buf *out);
/* Kubo is never asked for the empty block. If it returns no bytes, it has lost the block, as it can
 * after a power failure. Any thread. -EIO. */
int block_explain_loss(struct err *e);

/* ---- bulk.c ---- */

/* Before a task reads an entry of @folder, which may be NULL: if a program has listed a folder of
 * small files, asks for all of its blocks with one request, for which the task waits. */
void bulk_request(struct content_task *task, struct node *folder);
/* The node.bulk_after of a folder with these entries. */
uint32_t bulk_after(const struct folder_listing *listing);

/* ---- readahead.c ---- */

void readahead_begin(struct content *content, uint64_t folder,
		     const struct folder_listing *listing);
void readahead_continue(struct content *content,
			uint64_t folder); /* It follows each lookup there. */
void readahead_end_all(struct content *content);

/* ---- base.c ---- */

extern const struct overlay_base base_ops;

/* ---- guess.c ---- */

/* These find the attributes of a pin, and of an entry of a folder. They are provisional for a pin
 * whose block is overdue, for a raw file that only other nodes have, and for what rm -r misses. */
int guess_pin_attr(struct content_task *task, const struct place *place, enum block_reach reach,
		   struct attr *ret);
int guess_entry_attr(struct content_task *task, const struct place *place, struct attr *ret);
/* After one lookup has timed out, the next ones of that program wait only for a moment. */
void guess_begin_lookup(struct content_task *task);
void guess_note_timeout(struct content_task *task);
/* Whether the program is rm -r, and does without the stored entries of @folder, which may be NULL.
 * @result: of the attempt to read them, or 0 before it. */
bool guess_skips_folder(struct content_task *task, struct node *folder, int result);
/* Returns what the task names if it is such a folder, and otherwise NULL. */
const struct node *guess_skipped_folder(struct content_task *task);
/* Marks a guess in @shown, and notes what the kernel is told about the node. */
void guess_show(struct content_task *task, uint64_t number, struct content_node *shown);
/* Before a file is opened: waits for its real size. -ESTALE, -EIO: a wrong one was shown. */
int guess_check_open(struct content_task *task, struct node *node, bool empties);

/* ---- names.c ---- */

#define NAME_VERSIONS "~versions" /* The folder of the earlier versions of a name ends with it. */

/* Finds an entry of the root, or of a folder of earlier versions. While the present version of a
 * name cannot be fetched, the name stands for the last one that is complete here. -ENOENT. */
int name_find(struct content *content, const char *versions, const char *name,
	      struct named_pin *ret);
/* The same for the root, but always the present version. */
int name_present(struct content *content, const char *name, struct named_pin *ret);
/* Whether files/ of this peer has made the pin @cid, whatever its name is now. */
bool name_is_own_pin(struct content *content, const struct cid *cid);
/* Whether the status of the pin @cid says that Kubo has its content. */
bool name_is_pinned_here(struct content *content, const struct cid *cid);
/* A block of the @incomplete version cannot be fetched. False: that is known already. */
bool name_mark_stalled(struct content *content, uint64_t incomplete);
/* Finds the NAME of "NAME~k3q7xyza", which ends like @cid. False: @shown has another form. */
bool name_without_mark(const char *shown, const struct cid *cid, char ret[NAME_MAX + 1]);
/* Finds the NAME of "NAME~versions". False: @folder has another form. */
bool name_of_versions(const char *folder, char ret[NAME_MAX + 1]);
/* Calls @each for the names after *@at, and moves it: 1; 0: there are no more. Returns after some
 * thousand names. */
typedef int (*name_each)(void *arg, const char *name, const struct named_pin *pin);
int names_page(struct content *content, uint64_t *at, name_each each, void *arg);
/* The earlier versions that the folder "NAME~versions" has. -ENOENT: there is no such name. */
int name_versions(struct content *content, const char *folder, name_each each, void *arg);
bool name_has_versions(struct content *content, const char *folder);
/* Finds the NAME of "NAME~stored", which is empty for all names. False: @file has another form. */
bool name_of_stored(const char *file, char ret[NAME_MAX + 1]);
enum name_use name_use(struct content *content, const char *name, const struct cid *cid);

/* ---- heads.c: the lock does not matter ---- */

/* As overlay_base.lineage, and version_io.removed_lineage. */
int heads_read_lineage(struct content *content, const char *shown, const struct cid *cid,
		       struct lineage *ret);
int heads_find_removed(struct content *content, const char *shown, struct lineage *ret);
/* 1: @ret is a present version of the same name that supersedes @version. */
int heads_find_successor(struct content *content, const struct lineage *version, struct cid *ret);

/* ---- earlier.c ---- */

/* Whether this entry of the root is a folder of earlier versions, unless a pin has its name. */
bool earlier_is_folder(struct content *content, const char *name);
/* Whether the entries of the node @folder are versions, and the program is about to remove them. */
bool earlier_is_removed(struct content_task *task, uint64_t folder);
int earlier_refuse(struct content_task *task); /* -EROFS, with the reason */
/* Before "NAME~versions" is looked up: if NAME was just removed, waits until it is a version. */
int earlier_await_removal(struct content_task *task, const char *folder);
int earlier_remove(struct content_task *task, struct node *folder,
		   bool is_rmdir); /* the version t->name in it */
int earlier_remove_folder(struct content_task *task, struct node *folder);

/* ---- folders.c ---- */

/* Finds an entry of the folder @cid. @folder: its node, or NULL. */
int folder_find(struct content_task *task, const struct cid *cid, struct node *folder,
		const char *name, struct cid *ret_cid, uint64_t *ret_size);

/* A listing: what the folder contains, from beginning to end. */
struct folder_listing {
	struct buf entries; /* struct listing_entry */
	struct buf bytes;   /* their CIDs and names */
	struct buf blocks;  /* struct listing_entry: the blocks of the folder */
	size_t blocks_read; /* the first ones */
	uint64_t names_at;  /* of the root */
	bool is_complete;   /* or it has failed; folder_list begins it anew */
	bool has_shortened; /* Some entry has a name that Linux cannot hold. */
};
struct listing_entry {
	size_t at;        /* in @bytes: of the CID; the name follows */
	uint16_t cid_len; /* 0: it is in the overlay */
	uint16_t name_len;
	bool is_shortened; /* The name is a short form, see types/unixfs_names.h. */
	mode_t type;       /* S_IFMT; 0: not known */
	uint64_t size;     /* of all blocks */
	int64_t pin_ns;    /* time of the pin */
};
/* Reads the folder @p, by several runs of the task; begins again at another folder. @name: its own
 * one, for a folder of earlier versions. */
int folder_list(struct content_task *task, struct folder_listing *listing,
		const struct place *place, const char *name);
void listing_deinit(struct folder_listing *listing);

/* ---- reader.c ---- */

struct reader {
	struct cid cid;
	uint64_t size;
	uint64_t next;      /* end of the last read */
	uint64_t in_order;  /* bytes read since a program last went elsewhere in the file */
	uint64_t requested; /* the blocks before this offset have been asked for */
	struct unixfs_cursor cursor, ahead; /* The second one is for read-ahead. */
};
/* Sets the file, which may be the same as before. */
void reader_open(struct reader *reader, const struct cid *cid, uint64_t size);
int reader_get(struct content_task *task, struct reader *reader, uint64_t off, size_t n,
	       struct buf *out);
void reader_deinit(struct reader *reader);

/* The range of a file for which a task waits. */
struct partial_read {
	struct cid cid;
	uint64_t off;
	size_t n;
	struct buf bytes;     /* These are the first bytes of the range. */
	uint64_t awaited_end; /* The block that the last run lacked ends at this offset. */
};
void reading_free(struct partial_read *reading);

/* This is block_get as a unixfs_get_fn. */
int block_get_for_task(void *task, const struct cid *cid, struct unixfs *ret);

/* ---- tree.c ---- */

/* An open file or folder. */
struct content_open {
	struct list link;
	uint64_t node;
	/* This user and this thread have opened it. */
	uid_t uid;
	pid_t thread;
	struct overlay_file file; /* its node is NULL for a folder, and for NAME~stored */
	struct reader reader;     /* it reads the file's base */
	struct buf text;          /* of NAME~stored */
	struct err unstored;      /* why the open of sync(1) has failed to store the name */

	struct folder_listing listing;
	bool is_listed;
	bool looks_empty;    /* it is an earlier version, which rm removes as a whole */
	uint64_t prefetched; /* the pins before this one have been looked up for it */
	uint64_t requested;  /* the blocks of those before this one have been asked for */
};
struct content_open *tree_new_open(struct content_task *task); /* NULL: out of memory */
/* Ends a run of a task that opens something: gives it @open, or frees that. Returns @result. */
int tree_end_open(struct content_task *task, struct content_open *open, int result,
		  struct content_open **ret);
/* Looks up @task->name, and returns its node with one more reference. */
int tree_lookup(struct content_task *task, struct node **ret);
void tree_free_open(struct content *content, struct content_open *open, bool by_program);
void tree_close_all(struct content *content);
void tree_show(struct content_task *task, const struct node *node, struct content_node *ret);

/* ---- durable.c ---- */

/* Threads that end by themselves: with the lock, and by thread_end. */
int thread_start(struct content *content, uv_thread_cb run, void *arg);
void thread_end(struct content *content);
/* Without the lock: waits for them. False: one waits for the disk, and uses @content until the
 * process ends. */
bool threads_stop(struct content *content);

void durable_init(struct content *content);
/* Reads what an earlier process has left, and starts the threads. A failure makes files/ read-only.
 */
void durable_load(struct content *content);
/* To be called before a change: creates the log and starts the threads, unless that was done. */
int durable_open(struct content *content, struct err *e);
/* Saves and reports what the overlay has found about damage. */
void durable_report_damage(struct content *content);
/* To be called when batches may have been committed. */
void durable_note_batches(struct content *content);
void durable_clean_soon(struct content *content);
/* These write the log to disk. The first one does not wait, and the last one releases the lock. */
void durable_sync_soon(struct content *content);
int durable_sync_task(struct content_task *task);
int durable_sync_thread(struct content *content, struct err *e);

/* ---- sync.c ---- */

/* Waits until the changes that the name had when the task first asked are safe. */
int sync_await_name(struct content_task *task, struct change *change);
/* If the caller is sync(1), waits until the cluster has the task's node. @ret: the result. */
int sync_await_in_open(struct content_task *task, struct err *ret);
/* Waits until the cluster has the name of a NAME~stored, and appends its CID. */
int sync_read_stored(struct content_task *task, const struct node *node, struct buf *ret);
/* Returns the @result of a change, but waits in place of -ENOSPC while a version can make room. */
int sync_await_room(struct content_task *task, int result);
/* Waits for the running version if more data would leave Kubo no room to store it. */
int sync_pace_writer(struct content_task *task);
uint64_t sync_disk_floor(void *content); /* see content_cluster.disk_floor */

/* ---- publish.c ---- */

/* Connects a publisher to Kubo, unless that was done. The caller ends it in any case. */
int publisher_begin(struct publisher *publisher, struct content *content,
		    const struct kubo_config *config);
void publisher_end(struct publisher *publisher);
struct version_io publisher_io(struct publisher *publisher);

/* Ends an upload as version_io.end_upload does, without the lock. Unless it @syncs, the blocks may
 * not be on Kubo's disk yet. */
int publish_hold_upload(struct content *content, struct upload *upload, bool syncs,
			struct hold *ret);

int publish_start(struct content *content);
void publish_end(struct content *content); /* after the threads */
void publish_wake(struct content *content);
/* When the running attempt for the name last got on; INT64_MAX: there is none. */
int64_t publish_progress_ms(struct content *content, const struct change *change);

/* ---- convert.c ---- */

/* Moves the local copies of 8444df97 into the overlay. May release the lock. */
int convert_local_copies(struct content *content, struct err *e);
/* Calls @each for these copies. Any thread, without the lock. */
int convert_each_copy(const char *data_folder,
		      int (*each)(void *arg, const char *name, const struct cid *base), void *arg);

/* ---- unstored.c ---- */

/* Says why an unfinished draft is not stored, and what to do. Returns its error. */
int unstored_explain_draft(struct content *content, const struct inode *draft, struct err *e);
/* Writes what status/files says about the changes of a top-level name, or "". */
void unstored_describe(struct content *content, const char *name, char *out, size_t cap);
/* After the threads: logs the names that the cluster lacks. */
void unstored_end(struct content *content);
