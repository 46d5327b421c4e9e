/*
 * A simulation of the overlay of files/ (content/overlay/), with disk, Kubo and cluster in memory.
 * Programs change the overlay and a plain model alike. Whenever an attempt to store a version
 * releases the lock, more can happen: other calls, other attempts, a garbage collection, or a
 * crash.
 *
 *   osim_disk.c      the files of the log, which can fill up and lose what is not synced
 *   osim_cluster.c   blocks, holds, pins and attempts
 *   osim_peers.c     the start and the clock of a peer
 *   osim_early.c     leaves that are built before their version
 *   osim_stamps.c    the actors of stamped versions
 *   osim_model.c     the model, and its comparison with the overlay and with versions
 *   osim_programs.c  the calls of programs, and of another member
 */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "content/overlay/overlay.h"
#include "content/overlay/version.h"
#include "tests/sim/sim_clock.h"

#define OSIM_FILES 48
#define OSIM_BYTES 700 /* maximum file size; a leaf has 32 bytes */
#define OSIM_NAMES 12
#define OSIM_NAME_MAX 8
#define OSIM_ACTORS 2048
#define OSIM_SEGMENTS 4096
#define OSIM_SEGMENT_BYTES 16384

/* The situations that a full run has to reach, each with a counter. */
#define OSIM_SITUATIONS(X)                                                                         \
	X(versions)                                                                                \
	X(superseded)                                                                              \
	X(partials)                                                                                \
	X(shards)                                                                                  \
	X(nested_attempts)                                                                         \
	X(kills)                                                                                   \
	X(power_failures)                                                                          \
	X(crashes_in_attempts)                                                                     \
	X(full_disks)                                                                              \
	X(early_leaves)                                                                            \
	X(lost_holds)                                                                              \
	X(new_bases)                                                                               \
	X(new_bases_under_drafts)                                                                  \
	X(new_bases_under_changes)                                                                 \
	X(evacuations)                                                                             \
	X(stamped)                                                                                 \
	X(stamped_renames)                                                                         \
	X(abandoned)                                                                               \
	X(links)                                                                                   \
	X(cleaned)

struct osim_counts {
#define X(name) unsigned name;
	OSIM_SITUATIONS(X)
#undef X
};
extern struct osim_counts osim_counts;

/* ---- the model ---- */

struct osim_content {
	mode_t mode; /* 0: the file does not exist */
	uint32_t size;
	int64_t mtime_ns;
	uint8_t bytes[OSIM_BYTES];
};

#define OSIM_UNLINKED (-1)
struct osim_file {
	int parent; /* an index; 0 is files/ itself */
	char name[OSIM_NAME_MAX];
	struct osim_content now, previous;
	bool is_draft;
};

struct osim_model {
	struct osim_file files[OSIM_FILES];
	uint64_t seq; /* sequence number of the log when the model reached this state */
};

/* ---- the world ---- */

struct osim_disk {
	struct osim_disk_file {
		struct buf bytes;
		size_t synced;
		bool exists, name_synced;
	} files[OSIM_SEGMENTS][2];
	uint32_t last; /* no later segment has a file */
	unsigned kept; /* copies of damaged segments */
};

struct osim_peer {
	struct overlay overlay;
	struct osim_disk disk;
	struct stamp actors[OSIM_ACTORS];
	size_t n_actors;
};

struct osim {
	struct osim_peer here, there;
	struct osim_model model;
	struct node *nodes[OSIM_FILES];        /* the nodes that the kernel knows, or NULL */
	struct overlay_file *open[OSIM_FILES]; /* the files open for writing, or NULL */
	char names[OSIM_NAMES][OSIM_NAME_MAX];
	int64_t now_ms;

	bool calm; /* nothing fails, and nothing happens during an attempt */
	bool disk_is_full, kubo_is_down, holder_is_away;
	bool kubo_stays_down, holder_stays_away; /* These two faults also apply while it is calm. */
	bool is_dead;          /* the process has crashed: its further calls have no effect */
	unsigned writes_left;  /* disk writes until the process crashes; 0: no limit */
	uint64_t holder_space; /* 0: unknown, so that versions have no budget */
	bool is_fetching;      /* The versions of the other peer have not arrived yet. */
	enum block_fate fate;  /* what the members say about a missing block */
	bool accepts_holes;    /* A version that has its root is usable. */
	uint64_t resets;       /* how often the pinset was emptied */
	bool has_model;
	bool wants_stamps;
	bool moves_names; /* most calls move one of a few files between top-level names */
	bool loses_power; /* the crash is a power failure */
};
extern struct osim osim;

/* ---- osim_disk.c ---- */

extern const struct redo_disk osim_disk_ops;
void osim_disk_clear(struct osim_disk *disk);
void osim_disk_lose_power(struct osim_disk *disk);
size_t osim_disk_bytes(const struct osim_disk *disk);

/* ---- osim_cluster.c ---- */

extern const struct overlay_base osim_base_ops;
void osim_cluster_clear(void);
/* Add a block to Kubo, or a pin to the pinset, bypassing the overlay. */
void osim_add_block(const struct cid *cid, const void *p, size_t n);
void osim_add_pin(const char *name, const struct cid *cid);
void osim_lose_block(const struct cid *cid);
/* Pins a version, and supersedes the pins that it replaces. */
void osim_change_pins(const struct version_pin *version);
const struct buf *osim_block(const uint8_t *cid, size_t cid_len); /* the block must exist */
void osim_decode(const uint8_t *cid, size_t cid_len, struct unixfs *ret);
/* Calls @each for the entries of a stored folder. */
void osim_each_entry(const uint8_t *cid, size_t cid_len,
		     void (*each)(void *arg, const struct unixfs_entry *entry), void *arg);
/* Calls @each for the present pins. */
void osim_each_pin(void (*each)(void *arg, const struct unixfs_entry *entry), void *arg);
/* Checks that no two present pins would be merged. */
void osim_check_heads(void);
unsigned osim_blocks_got(void); /* counts the blocks that attempts have read */
unsigned osim_blocks_put(void);
unsigned osim_pins_made(void);
unsigned osim_holds(void);
/* Runs the attempt that is due first. Returns false if none is due. */
bool osim_attempt(struct osim_peer *peer);
void osim_hold(struct buf *cids, struct hold *ret); /* takes ownership of @cids */
void osim_lose_holds(void);
void osim_collect_garbage(void);

/* ---- osim_peers.c ---- */

/* Callbacks of struct version_io. All present pins count as heads. */
enum block_fate osim_ask_for_block(void *arg, const struct cid *cid);
int osim_list_heads(void *arg, const struct version_vector *vector, struct buf *ret);
uint64_t osim_pinset_generation(void *arg);
void osim_expire_name(void *arg, uint64_t folder, const char *name);

void osim_set_time(struct overlay *overlay);
void osim_start(struct osim_peer *peer);
void osim_settle(struct osim_peer *peer); /* stores all changes, and sets osim.calm */
int osim_read_base(void *arg, const struct base *base, uint64_t off, size_t n, struct buf *out);

/* ---- osim_stamps.c ---- */

struct own_actors osim_actors(struct osim_peer *peer);
/* Makes @stamp the last one of its actor. With the number 0, the actor has ended. */
void osim_set_stamp(struct osim_peer *peer, struct stamp stamp);

/* ---- osim_model.c ---- */

/* Remembers what the model has for the last snapshot of @change, unless that is known. */
void osim_note_snapshot(const struct change *change);
/* Returns what osim_expected has returned at the snapshot @seq. */
uint64_t osim_expected_at(uint64_t seq);
void osim_forget_snapshots(void);
/* Returns a digest of the content that a version of the model has for a top-level name, or 0 if it
 * lacks the name. */
uint64_t osim_expected(const char *name);
/* Returns the digest of a pin, to compare with osim_expected. Also checks that its blocks are those
 * of "ipfs add". */
uint64_t osim_stored(const char *name, const uint8_t *cid, size_t cid_len);
/* Returns whether the overlay shows the same files as the model. */
bool osim_shows_model(void);
void osim_check_invariants(const struct overlay *overlay);
int osim_child(int folder, const char *name); /* index, or 0; a NULL @name matches any child */

/* ---- osim_programs.c ---- */

/* Makes one random call. It changes the model only if it succeeds. */
void osim_call(void);
/* Lets the kernel forget the nodes that no open file needs. */
void osim_forget(void);
/* Closes all open files: as programs do if @by_program is set, and otherwise as a crash does. */
void osim_close_all(bool by_program);
/* Lets the other peer write a file, at a path that the peer here has left alone. Returns false if
 * it has chosen a path that would need a merge. */
bool osim_change_there(void);

/* ---- test_overlay_sim.c ---- */

void osim_remember(void); /* saves the model as a state to which a power failure can return */
/* Called whenever the peer here has released its lock. A unit test defines its own. */
void osim_interleave(void);

/* ---- osim_early.c ---- */

void osim_build_early(uint64_t number); /* uploads the leaves of the file @number */
bool osim_take_leaf(void *arg, const struct leaf *leaf, struct buf *holds, struct cid *ret,
		    size_t *ret_bytes);
void osim_forget_early(void);

/* ---- osim_origins.c ---- */

/* Notes that the pin @cid has become present under @name. */
void osim_note_origin(const char *name, const struct cid *cid);

/* Forgets the pins of the last run. */
void osim_forget_origins(void);

/* Returns whether two version vectors share an actor, other than an origin that has returned. */
bool osim_are_one_folder(const struct version_vector *a, const struct version_vector *b);
