/* What the files of this folder share. All functions run on content's thread. */
#pragma once

#include "content/ask.h"
#include "content/content.h"
#include "content/local.h"
#include "types/unixfs.h"
#include "util/buf.h"

struct block;
struct change;
struct listing;
struct node;

/* Requests to Kubo that run at the same time. Those for what Kubo has are quick, so they do not
 * wait behind those that ask other nodes. */
#define CONTENT_LOCAL 16
#define CONTENT_REMOTE 64
/* Time without an answer after which content counts as missing. */
#define CONTENT_TIMEOUT_MS 15000
/* A failure is the answer to questions that were asked up to this time later: the kernel repeats
 * each read. */
#define CONTENT_FAILED_MS 1000

/* Blocks by CID, most recently used first. */
#define BLOCKS_TABLE (1 << 16)
struct blocks {
	struct block *table[BLOCKS_TABLE];
	size_t bytes;
	struct list used;
	struct list wanted; /* blocks to look for in Kubo's files */
	bool on_disk;       /* the last search found Kubo's repository */
	/* Of requests to Kubo alone, and to other nodes. */
	struct list queue[2];
	unsigned running[2];
	unsigned n_bulk; /* running requests for folders */
	int64_t down_ms; /* when Kubo last refused a connection, and how */
	struct err down;
};

/* The kernel can know millions of nodes; memory is used where there are some. */
#define NODES_TABLE (1 << 18)
struct nodes {
	struct node *table[NODES_TABLE]; /* by number */
	struct node *names[NODES_TABLE]; /* by parent and name */
	bool kept;                       /* some that the kernel has forgotten, for a version */
};

/* The names that have a local copy. */
#define CHANGES_TABLE 1024
struct changes {
	struct list all;
	struct change *table[CHANGES_TABLE];
	uint64_t count; /* number of the last change */
};

/* A thread that stores versions, so that a large one does not delay the others. */
#define PUBLISHERS 4
struct publisher {
	struct content *content;
	struct ask ask, upload; /* for blocks, and while a request is being sent */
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
	struct mbox_msg wake, end;
	bool woken;          /* @wake was posted */
	struct list waiting; /* tasks that lack blocks */
	bool arrived;        /* some of the blocks, or failures */
	uv_timer_t timer;    /* runs waiting tasks, and drops the cache when it was not used */
	int64_t used_ms;     /* when the last task began */
	atomic_bool stopping;
	struct blocks blocks;
	struct nodes nodes;
	struct names names;
	struct content_task *running; /* or NULL */
	struct list open;
	const char *folder; /* the data folder, for local copies; NULL: there can be none */
	struct local local; /* opened by changes_open */
	atomic_bool used;
	struct changes changes;
	struct content_cluster cluster;

	/* For threads that store versions or wait for the disk. */
	uv_cond_t changed;     /* also after a stop, or the end of a thread */
	unsigned threads;      /* running ones, of both kinds */
	unsigned syncing;      /* threads that wait for the disk */
	bool left;             /* the stop did not wait for them */
	int64_t publish_at_ms; /* when the next version is due */
	struct publisher publishers[PUBLISHERS];
	pthread_mutex_t pinning; /* so that no two names get the same CID */
	struct list syncs;       /* tasks that wait for versions */
	bool discarded;          /* some local copies, which are still to be removed */
};

/* ---- content.c ---- */

/* The task runs again after tasks_continue with this list, and every 100 ms. Returns CONTENT_WAIT.
 */
int task_wait(struct content_task *t, struct list *waiters);
void tasks_continue(struct content *c, struct list *waiters);
/* Content's thread sends the requests that wait, and runs tasks after @arrived. */
void content_wake(struct content *c);
/* The task runs again after others. Returns CONTENT_WAIT. */
int task_again(struct content_task *t);
/* 0, or why the task must not wait. */
int task_may_wait(struct content_task *t);
/* Whether a failure at this time is an answer to the task. */
bool task_accepts(const struct content_task *t, int64_t failed_ms);
/* Sets user, process and program. */
void task_caller(struct content_task *t, struct content_caller *ret);

/* ---- blocks.c ---- */

void blocks_init(struct blocks *b);
/* Drops the blocks that were not used lately. Only between tasks, which use what block_get
 * returned. */
void blocks_shrink(struct content *c, size_t bytes);
/* Sends the requests that wait. Content's thread. */
void blocks_ask(struct content *c);
/* Decodes the block with this CID, which is valid until the task returns. @until_ms: other nodes
 * can answer until then, unless they were asked in vain in the last minute; 0: they can answer for
 * CONTENT_TIMEOUT_MS. */
int block_get(struct content_task *t, const struct cid *cid, int64_t until_ms, struct unixfs *ret);
/* Adds a block that came with others. */
void block_put(struct content *c, const struct cid *cid, const uint8_t *p, size_t n);

/* ---- bulk.c ---- */

/* Before a task reads an entry of @folder, which may be NULL: if a program has listed a folder of
 * small files, asks for all of its blocks with one request, for which the task waits. */
void bulk_ask(struct content_task *t, struct node *folder);
/* The node.bulk_after of a folder with these entries. */
uint32_t bulk_after(const struct listing *l);

/* ---- nodes.c ---- */

struct attr {
	mode_t mode;
	bool provisional; /* a pin whose first block is missing: perhaps it is no folder */
	bool opaque;      /* it is no UnixFS, and only looks like a file */
	bool versions;    /* the folder NAME~versions */
	uint64_t size;
	int64_t mtime_ns;
};

/* A changed file or link, as the last version that was made has it. */
struct stored {
	uint64_t count; /* of changes that the version has */
	uint64_t size;  /* of its blocks */
	uint8_t cid[36];
};

/*
 * A file or folder that the kernel knows. The node of a folder stands for a path, and shows what is
 * there now. The node of a file stands for one version: a new version gets a new node, so what the
 * kernel has cached stays right.
 */
struct node {
	struct node *next, *next_name; /* in the tables */
	uint64_t number, parent;
	uint64_t references; /* of the kernel */
	struct attr attr;
	bool local;       /* a file or link in a local copy (local.h) */
	bool gone;        /* it has no name any more */
	bool stale;       /* another member has replaced it, so it cannot be changed any more */
	bool cut;         /* a write failed, and has not been repeated: LOCAL_CUT */
	bool synced;      /* after the last write, a program has called fsync */
	int fd;           /* of a local file that is open; or -1 */
	unsigned opens;   /* open files */
	unsigned writers; /* those for writing */
	uint8_t *cid;     /* binary form; of a folder: when its name was last looked up */
	uint16_t cid_len;
	uint64_t under; /* of a folder: the folder in which it has this CID, hash_short of that */
	char *name;

	uint64_t cut_at;        /* the first byte that @cut is about; UINT64_MAX: not known */
	uint64_t changed;       /* the number of its last change here; 0: none */
	struct stored *stored;  /* or NULL */
	uid_t guest;            /* see struct content_node */
	int64_t stays_until_ms; /* of NAME~versions, also if it is empty */

	/* A program has listed this folder of small files, and now probably reads it: all of its
	 * blocks are asked for with the lookup that has this number from now. 0: no program has. */
	uint32_t bulk_after;
	bool bulk; /* the request for them is running */
	/* In the block of a folder: the bytes after the last entry that was looked up. */
	ptrdiff_t after_last;
};

void nodes_deinit(struct content *c);
/* Frees nodes that were kept for local copies which have ended. */
void nodes_end_kept(struct content *c);
struct node *node_find(struct content *c, uint64_t number); /* NULL: unknown, or the root */
void node_cid(const struct node *n, struct cid *ret);
int node_set_cid(struct node *n, const struct cid *cid);
/* The node that has this name; NULL: the kernel does not know it. */
struct node *node_named(struct content *c, uint64_t parent, const char *name);
/* The entry of the root that @n is, or is in; NULL: that is not there any more. */
const struct node *node_top(struct content *c, const struct node *n);
/* Returns the node for the present content of a name, and adds a reference. @cid is NULL for a file
 * in a local copy. NULL: out of memory. */
struct node *node_get(struct content *c, uint64_t parent, const char *name, const struct cid *cid,
		      const struct attr *attr);
/* Whether the node still stands for the present content of its name. @cid as for node_get. */
bool node_is(struct node *n, const struct cid *cid, const struct attr *attr);
/* Takes the attributes of a local file that is open: each write changes them. */
void node_refresh(struct node *n);
/* The local copy of the file has ended. */
void node_end_local(struct node *n);
/* After a rename. 0; -ENOMEM: the kernel has to look up the name again. */
int node_move(struct content *c, struct node *n, uint64_t parent, const char *name);
void node_remove(struct content *c, struct node *n); /* its name */
void node_close(struct node *n);                     /* unless a program has it open */
void node_show(const struct node *n, struct content_node *ret);
void attr_of_block(const struct unixfs *u, int64_t pin_ns, struct attr *ret);
void attr_of_file(const struct stat *st, struct attr *ret);

/* ---- names.c ---- */

/* Finds an entry of the root, or of a folder of earlier versions. While the present version of a
 * name cannot be fetched, the name stands for the last one that is complete here. -ENOENT. */
int name_find(struct content *c, const char *versions, const char *name, struct named_pin *ret);
/* The same for the root, but always the present version. */
int name_present(struct content *c, const char *name, struct named_pin *ret);
/* Whether files/ of this peer has made the pin @cid, whatever its name is now. */
bool name_is_own_pin(struct content *c, const struct cid *cid);
/* A block of the @incomplete version cannot be fetched. False: that is known already. */
bool name_stalls(struct content *c, uint64_t incomplete);
/* Finds the NAME of "NAME~k3q7xyza", which ends like @cid. False: @shown has another form. */
bool name_without_mark(const char *shown, const struct cid *cid, char ret[NAME_MAX + 1]);
/* Finds the NAME of "NAME~versions". False: @folder has another form. */
bool name_of_versions(const char *folder, char ret[NAME_MAX + 1]);
/* Calls @each for the names after *@at, and moves it: 1; 0: there are no more. Returns after some
 * thousand names. */
typedef int (*name_each)(void *arg, const char *name, const struct named_pin *pin);
int names_page(struct content *c, uint64_t *at, name_each each, void *arg);
/* The earlier versions that the folder "NAME~versions" has. -ENOENT: there is no such name. */
int name_versions(struct content *c, const char *folder, name_each each, void *arg);
bool name_has_versions(struct content *c, const char *folder);
/* How the pinset has a CID, for one of the names in the root. */
enum name_use {
	NAME_SHOWS,   /* the CID is a present pin with this name */
	NAME_HAD,     /* it is an earlier version of this name */
	NAME_LACKS,   /* it is not pinned */
	NAME_CAN_GET, /* an earlier version of another name, or that was removed here, as mv does */
	NAME_TAKEN,   /* another name has it, and keeps it */
};
enum name_use name_use(struct content *c, const char *name, const struct cid *cid); /* any thread */

/* ---- earlier.c ---- */

/* Whether this entry of the root is a folder of earlier versions, unless a pin has its name. */
bool earlier_is_folder(struct content *c, const char *name);
/* Whether the entries of the node @folder are versions, and the program is about to remove them. */
bool earlier_is_removed(struct content_task *t, uint64_t folder);
int earlier_refuse(struct content_task *t); /* -EROFS, with the reason */
/* Before "NAME~versions" is looked up: if NAME was just removed, waits until it is a version. */
int earlier_await_removal(struct content_task *t, const char *folder);
int earlier_remove(struct content_task *t, struct node *folder); /* the version t->name in it */
int earlier_remove_folder(struct content_task *t, struct node *folder);

/* ---- place.c ---- */

enum place_kind {
	PLACE_ROOT,
	PLACE_VERSIONS, /* the earlier versions of a name */
	PLACE_CONTENT,
	PLACE_LOCAL,
};
struct place {
	enum place_kind kind;
	struct cid cid; /* PLACE_CONTENT */
	uint64_t size;  /* of all blocks, if known */
	int64_t pin_ns;
	struct stat st;      /* PLACE_LOCAL; PLACE_CONTENT: as in struct local_entry */
	char path[PATH_MAX]; /* in the folder local.names, also if there is no such entry */
};
/* Looks at @p->path in the local copy. */
int place_local(struct content *c, struct place *p);
/* Where the folder is now. @edits: after a local copy of it has been made. -ESTALE: it is not there
 * any more. */
int place_of(struct content_task *t, uint64_t folder, bool edits, struct place *ret);
/* Goes from the folder @p to an entry. @folder: its node, or NULL. */
int place_child(struct content_task *t, struct place *p, struct node *folder, const char *name);
/* Where an entry of this folder is. @edits: as above. -ENOENT: there is none, and @ret->path is its
 * path. */
int place_entry(struct content_task *t, uint64_t folder, const char *name, bool edits,
		struct place *ret);

/* ---- folders.c ---- */

/* Finds an entry of the folder @cid. @folder: its node, or NULL. */
int folder_find(struct content_task *t, const struct cid *cid, struct node *folder,
		const char *name, struct cid *ret_cid, uint64_t *ret_size);

/* A listing: what the folder contains, from beginning to end. */
struct listing {
	struct buf entries; /* struct entry */
	struct buf bytes;   /* their CIDs and names */
	struct buf blocks;  /* struct entry: the blocks of the folder */
	size_t blocks_read; /* the first ones */
	uint64_t names_at;  /* of the root */
	bool omits;         /* entries whose names no file can have */
};
struct entry {
	size_t at;        /* in @bytes: of the CID; the name follows */
	uint16_t cid_len; /* 0: it is in a local copy */
	uint16_t name_len;
	mode_t type;    /* S_IFMT; 0: not known */
	uint64_t size;  /* of all blocks */
	int64_t pin_ns; /* time of the pin */
};
/* Reads the folder @p, by several runs of the task; begins again at another folder. */
int listing_load(struct content_task *t, struct listing *l, const struct place *p);
void listing_deinit(struct listing *l);

/* ---- files.c ---- */

struct reader {
	struct cid cid;
	uint64_t size;
	uint64_t next;     /* end of the last read */
	uint64_t in_order; /* bytes read since a program last went elsewhere in the file */
	uint64_t asked;    /* the blocks before this offset have been asked for */
};
int reader_get(struct content_task *t, struct reader *r, uint64_t off, size_t n, struct buf *out);

/* ---- tree.c ---- */

/* An open file or folder. */
struct content_open {
	struct list link;
	uint64_t node;
	pid_t thread; /* that opened the file */
	bool writes;
	struct reader reader; /* of a file that is not in a local copy */
	struct listing listing;
	int64_t until_ms;  /* until when a listing of pins asks other nodes */
	uint64_t expected; /* the pins before this one have been looked up for it */
	uint64_t asked;    /* the blocks of those before this one have been asked for */
};
void tree_close_all(struct content *c);
/* Where the node is now. @edits: as for place_of. -ESTALE: something else is there. */
int tree_find(struct content_task *t, struct node *n, bool edits, struct place *ret);

/* ---- edit.c ---- */

#define LOCAL_CUT S_ISVTX /* mode of a file that lacks data, for example after a full disk */

/* Replaces the unchanged folder @p by a folder of its entries. */
int edit_expand(struct content_task *t, struct place *p);
/* Before a change of the file: makes a local copy, unless there is one, and opens it. @empty:
 * without its content. */
int edit_file(struct content_task *t, struct node *n, bool empty);
/* Whether the file of the node can be changed through @n->fd. If only readers have it open, its CID
 * may have taken its place. */
bool edit_has_file(const struct node *n);
/* Opens a file in a local copy. */
int edit_open(struct content *c, struct node *n, const struct place *p);
void edit_end(struct content_task *t);
/* -EPERM: the node has another format than UnixFS, whose links a change would drop. */
int edit_check_format(struct content_task *t, const struct node *n);

/* ---- changes.c ---- */

/* The last version that the cluster has. */
struct version {
	struct cid cid;   /* undefined: there is none, or the name was removed */
	struct cid held;  /* what was new: pinned in Kubo here, until others have it */
	int64_t until;    /* it has all changes before this second */
	bool safe;        /* a member to which the pin is allocated has all of it */
	bool is_repeated; /* it is equal to the one before */
};

/* A name in files/ that was changed here, and for which there is a local copy. */
struct change {
	struct change *next; /* in the table */
	struct list link;
	int64_t since_ms, last_ms;   /* of changes that are not stored in the cluster */
	uint64_t count, stored;      /* number of its last change, and of that in the cluster */
	uint64_t moved;              /* that of the other name to which it was moved */
	uint64_t got_folder;         /* that of the last move of a folder to a path in it */
	bool now;                    /* a program waits for it */
	bool busy;                   /* a publisher works on it */
	int64_t pin_ns;              /* for content without a time */
	int64_t tried_ms;            /* when the last attempt ended */
	int status;                  /* its result */
	struct err error;            /* of the last attempt that failed */
	int64_t failing_ms;          /* since when attempts fail; 0: they do not */
	_Atomic int64_t progress_ms; /* when the running attempt last got on */
	struct content_caller caller;
	bool borrows;       /* it can have content of other names */
	bool counted;       /* its removal counts for the mass-removal limit */
	int64_t stored_ms;  /* when the last version was stored */
	int64_t safe_until; /* members have all changes before this second */
	struct version version;
	char name[];
};

/* Opens the folder for local copies, and finds what a former process has not stored yet. */
int changes_open(struct content *c, bool create, struct err *e);
void changes_free(struct content *c);
/* NULL: the name is as the pinset says. */
struct change *change_find(struct content *c, const char *name);
/* The change that the file or folder @n belongs to; NULL: there is none. */
struct change *change_of(struct content *c, const struct node *n);
/* To be called before an entry of the root is changed. */
int change_begin(struct content_task *t, const char *name);
void change_note(struct content *c, struct node *n);
/* The change that a path in the local copies belongs to; NULL: there is none. */
struct change *change_at(struct content *c, const char *path);
struct change *change_note_path(struct content *c, const char *path); /* returns that */
/* The name is as the pinset says. */
void change_end(struct content *c, struct change *x);

/* ---- sync.c ---- */

/* Threads that end by themselves: with the lock, and by thread_end. */
int thread_start(struct content *c, uv_thread_cb run, void *arg);
void thread_end(struct content *c);
/* Waits for them. False: some wait for the disk, and use @c until the process ends. */
bool threads_stop(struct content *c);
/* For such a thread, without the lock: waits until the file, or all changes (-1), are on disk. */
int disk_sync(struct content *c, int fd);
/* The same for a task. */
int wait_for_disk(struct content_task *t, int fd);
/* Runs @work on a thread of its own, without the lock. Then the task runs again, with the result in
 * sync_status. */
int wait_for_thread(struct content_task *t, int (*work)(struct content_task *t));

/* ---- version.c: thread of a publisher, without the lock ---- */

/* Stores what is in the local copy now. @x->version.safe is known. @count: changes that it has. 0:
 * the pinset has it; -EAGAIN: there are newer changes. @ret is set in any case. */
int version_store(struct publisher *p, struct change *x, uint64_t count, struct version *ret,
		  struct err *e);
/* Whether a member has all content of the last version: 1 or 0. */
int version_check(struct publisher *p, struct change *x, struct err *e);
void version_clear(struct content *c, struct version *v); /* any thread */

/* ---- publish.c ---- */

int publish_start(struct content *c);
void publish_end(struct content *c); /* after the threads */
/* Whether the cluster has all changes, and a member has all of their content. */
bool publish_is_safe(const struct change *x);
/* Whether there are more changes than @count, unless there always are. Without the lock. */
bool publish_is_outdated(struct content *c, const struct change *x, uint64_t count);
/* Whether a file there is open for writing. */
bool publish_is_written(struct content *c, const struct change *x);
/* Something has changed. @now: a program waits. */
void publish_soon(struct content *c, bool now);
/* Stores the name now. The task runs again after the attempt, unless it must not wait. */
int publish_wait(struct content_task *t, struct change *x);

/* ---- unstored.c ---- */

/* After the threads: deletes the local copies that are safe, and logs the others. */
void unstored_end(struct content *c);
