/*
 * A simulated cluster whose members change the same folders of files/, and merge their versions.
 * Include after cmocka.h. One thread.
 *
 * The rules are those of the product, on real blocks: version_vector.h, stamping.h, heads.h and
 * restore.h. What connects them to stores, Kubo and the network is modelled here:
 *   msim_blocks.c: blocks, the trees of files that they stand for, and the io of a build
 *   msim_pinset.c: a crdt pinset and a Kubo for each member
 *   msim_users.c: what users do to local copies, to names and to the pinset
 *   msim_versions.c: how members store edits and merges
 *   msim_parts.c: the files, databases, repositories and folders of a version
 *   msim_judge.c: compares each version with what users saw and did, without reading any stamp
 *   msim_vectors.c: compares what version vectors claim with the true ancestry of versions
 * All memory lives until the seed ends. Times are Unix seconds.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "content/overlay/stamping.h"
#include "folders/versions/heads.h"
#include "tests/sim/sim_clock.h"
#include "util/container.h"

#define MSIM_MEMBERS_MAX 6
#define MSIM_SET_MAX 2048 /* limit for deltas, for events, and for distinct file contents */
#define MSIM_PATH_MAX 1024
#define MSIM_CID_BYTES 36

#define HOUR ((int64_t)3600)
#define DAY (24 * HOUR)
#define MSIM_COPIED_TIME 5 /* mtime from cp -p, so that names of conflict copies collide */

/* ---- sets and lists ---- */

struct msim_set {
	uint64_t words[MSIM_SET_MAX / 64];
};

static inline bool msim_set_has(const struct msim_set *set, size_t i)
{
	return set->words[i / 64] >> i % 64 & 1;
}

static inline void msim_set_add(struct msim_set *set, size_t i)
{
	assert_true(i < MSIM_SET_MAX);
	set->words[i / 64] |= (uint64_t)1 << i % 64;
}

static inline void msim_set_join(struct msim_set *set, const struct msim_set *other)
{
	for (size_t i = 0; i < MSIM_SET_MAX / 64; i++)
		set->words[i] |= other->words[i];
}

static inline bool msim_set_meets(const struct msim_set *a, const struct msim_set *b)
{
	for (size_t i = 0; i < MSIM_SET_MAX / 64; i++)
		if (a->words[i] & b->words[i])
			return true;
	return false;
}

static inline bool msim_set_within(const struct msim_set *part, const struct msim_set *whole)
{
	for (size_t i = 0; i < MSIM_SET_MAX / 64; i++)
		if (part->words[i] & ~whole->words[i])
			return false;
	return true;
}

/* A list of pointers. Zeros are the empty list. Of two copies of a list, only one may grow. */
struct msim_list {
	void **v;
	size_t n, room;
};

/* The head of a for loop over a list of pointers to @type. The loop must not change the list. */
#define MSIM_EACH(type, x, list)                                                                   \
	type *(x), **x##_at = (type **)(uintptr_t)(list).v,                                        \
		   **x##_end = x##_at ? x##_at + (list).n : NULL;                                  \
	x##_at != x##_end && ((x) = *x##_at);                                                      \
	x##_at++

/* ---- files and blocks ---- */

struct msim_entry {
	const char *name;
	const struct msim_node *node;
};

/* A file, link or folder. It never changes: an edit copies the nodes on its path. */
struct msim_node {
	unsigned data;              /* stands for the bytes of a file or link; 0: it is a folder */
	uint32_t mode;              /* 0: none is stored */
	int64_t time;               /* 0: none is stored */
	struct msim_entry *entries; /* sorted by name */
	size_t n_entries;
	struct msim_block *base; /* the block that it was read from, or edited from; or NULL */
	bool is_changed;         /* the node differs from @base */
};

/* Equal blocks are one object, which also stands for the CID. */
struct msim_block {
	uint8_t cid[MSIM_CID_BYTES];
	uint8_t *bytes;
	size_t n;

	bool is_linked; /* @children, @size and @data are set */
	struct msim_list children;
	uint64_t size; /* total bytes of this block and those below it */
	unsigned data; /* the msim_node.data stored in this block itself */

	const struct msim_node *node; /* NULL: it has not been read yet */
	unsigned marks[3];            /* by enum msim_mark */
};

enum msim_mark {
	MSIM_READABLE,
	MSIM_INPUT, /* the block belongs to an input of the build */
	MSIM_PUT,   /* the build has uploaded the block */
};

/* A build with its io. It reads only blocks that are marked MSIM_READABLE. */
struct msim_build {
	struct build build;
	struct version_io io;
	struct err error;
	struct msim_list put; /* struct msim_block */
	bool missed;          /* the build has requested an unreadable block */
};

/* ---- versions and pins ---- */

/* A CID with a name and metadata. */
struct msim_version {
	struct msim_block *root;
	const char *name;
	size_t id;
	struct pin pin;               /* has only the CID, the name and the metadata */
	struct version_vector vector; /* as read from @pin */
	bool is_stamped;

	/* The judge (msim_judge.c) sets the following fields. */
	struct msim_set past;    /* the events that it includes */
	struct msim_list parts;  /* its content, as struct msim_part */
	struct msim_list copies; /* the paths of the conflict copies that it has to list */
};

/* One value of a pin. It does not change once it is in a delta. */
struct msim_pin {
	struct msim_version *version;
	int64_t time;
	int64_t expires;           /* 0: it is present */
	unsigned holders;          /* a bit for each member */
	struct msim_block *update; /* what a holder keeps until it has this version; or NULL */
};

struct msim_delta {
	unsigned height;
	bool is_by_old_member;
	struct msim_set before; /* the deltas that its author had */
	struct msim_list adds;  /* struct msim_pin */
};

/* ---- members ---- */

/* A local copy of a top-level name. It is on disk. */
struct msim_copy {
	const char *key;  /* the name under which it began */
	const char *name; /* differs after mv */
	const struct msim_node *tree;
	struct msim_pin *base;     /* NULL: the folder is new */
	struct msim_block *origin; /* the last base that was a pin */
	struct msim_list sources;  /* the roots of all blocks that @tree can refer to */
	bool is_anew, is_dirty;
	bool is_unpinned;       /* @base was stored, but is no pin yet */
	struct msim_set beside; /* for the judge: the events of the other folders when it began */
};

/* Blocks that Kubo holds until the version is safe. */
struct msim_hold {
	const struct msim_version *version;
	struct msim_list blocks;
};

struct msim_member {
	unsigned index, side;
	char host[2];
	bool is_old;     /* it runs a release without stamps */
	bool drops_ages; /* like 87ba3579, it writes no seen_actor.since and no floor */
	int64_t skew;

	struct msim_set deltas;
	struct msim_list pins;   /* struct msim_pin */
	struct msim_list pinned; /* struct msim_block; Kubo collects all other blocks at once */
	struct msim_list holds;

	struct msim_list copies;
	/* struct stamp: the last one of each own actor. @recorded is on disk, and @begun has the
	 * actors of the running process. */
	struct msim_list recorded, begun;
	struct msim_list dump; /* struct msim_pin */

	/* The second half of a version, which a crash loses. */
	struct msim_copy *stored_copy;
	struct msim_list merge_results, merge_inputs; /* struct msim_pin */
};

struct msim {
	int64_t now;
	struct overlay_limits limits;
	struct msim_member members[MSIM_MEMBERS_MAX];
	unsigned n_members, factor;
	bool is_mixed;      /* the last member is old */
	size_t actors_max;  /* replaces VERSION_VECTOR_EDIT_ACTORS_MAX, unless it is 0 */
	bool has_forgotten; /* an edit has forgotten an actor */
	/* All files begin with a header of SQLite. Otherwise none does. */
	bool has_databases;
	unsigned count, n_data;
	struct msim_list ancestries; /* private to msim_vectors.c */
	struct msim_list deltas, versions;
	struct msim_list by_hand; /* struct msim_pin */
	struct msim_list images;  /* struct msim_member: copies of the disks of members */
	/* struct msim_member: the disks that images have replaced. Their blocks stay available,
	 * since no rule of merging can save files whose only copy is destroyed. */
	struct msim_list replaced_disks;
};

/* The situations that the seeds have to reach. */
#define MSIM_SITUATIONS(X)                                                                         \
	X(edits)                                                                                   \
	X(edits_from_scratch)                                                                      \
	X(edits_from_older_blocks)                                                                 \
	X(edits_without_change)                                                                    \
	X(edits_after_crash)                                                                       \
	X(edits_by_old_member)                                                                     \
	X(moved_folders)                                                                           \
	X(renames)                                                                                 \
	X(removals)                                                                                \
	X(brought_back)                                                                            \
	X(restores)                                                                                \
	X(images_restored)                                                                         \
	X(images_cloned)                                                                           \
	X(images_with_changes)                                                                     \
	X(images_with_unpinned_versions)                                                           \
	X(merges)                                                                                  \
	X(merges_of_three)                                                                         \
	X(merges_of_namesakes)                                                                     \
	X(merges_without_blocks)                                                                   \
	X(merges_cancelled)                                                                        \
	X(seeds_that_forget)                                                                       \
	X(merges_after_forgetting)                                                                 \
	X(merges_in_doubt)                                                                         \
	X(superseded)                                                                              \
	X(lower_shards_written)                                                                    \
	X(conflict_copies)                                                                         \
	X(copies_of_databases)                                                                     \
	X(copies_of_repositories)                                                                  \
	X(copies_beside_folders)                                                                   \
	X(copies_as_pins)                                                                          \
	X(copies_unlisted)                                                                         \
	X(attributes_merged)                                                                       \
	X(empty_folders_merged)

/* The limits that docs/dev/merging.md names. Each is counted once for a seed. */
#define MSIM_LIMITS(X) X(stale) X(late_copy) X(restore_raced) X(two_in_one) X(forgotten)

struct msim_counts {
#define X(name) unsigned name;
	MSIM_SITUATIONS(X)
	MSIM_LIMITS(X)
#undef X
};

extern struct msim msim;
extern struct msim_counts msim_counts;

#define msim_say(member, format, ...) sim_say("# %s " format "\n", (member)->host, ##__VA_ARGS__)

static inline int64_t msim_clock(const struct msim_member *member)
{
	return msim.now + member->skew;
}

static inline bool msim_holds(const struct msim_member *member, const struct msim_pin *pin)
{
	return pin->holders & 1u << member->index;
}

/* ---- msim_blocks.c ---- */

void *msim_alloc(size_t n); /* zeroed */
void *msim_clone(const void *p, size_t n);
char *msim_text(const char *format, ...) __attribute__((format(printf, 1, 2)));
void msim_push(struct msim_list *list, const void *p);
bool msim_contains(const struct msim_list *list, const void *p);
void msim_drop(struct msim_list *list, const void *p);
void *msim_any(const struct msim_list *list); /* NULL: it is empty */
void msim_free(void);

void msim_cid(const struct msim_block *block, struct cid *ret);
bool msim_is_link(unsigned data);
const struct msim_node *msim_read(struct msim_block *block);
const struct msim_node *msim_find(const struct msim_node *root, const char *path); /* or NULL */
/* Returns whether two trees have the same names, bytes, modes and times. */
bool msim_same_files(const struct msim_node *a, const struct msim_node *b);
void msim_print(const struct msim_version *version); /* for the trace */

void msim_unmark(enum msim_mark mark); /* all blocks */
void msim_mark(struct msim_block *block, enum msim_mark mark);
void msim_mark_tree(struct msim_block *root, enum msim_mark mark);
bool msim_is_marked(const struct msim_block *block, enum msim_mark mark);
/* Appends each block of the tree to @ret, once. */
void msim_collect(struct msim_block *root, struct msim_list *ret);

void msim_build_init(struct msim_build *build, bool stamps);
/* Edits the blocks of the bases of @node, as build.c does. */
struct link msim_build_tree(struct msim_build *build, const struct msim_node *node);
/* Sends the blocks of @root. Fails if one is then neither put nor marked MSIM_INPUT. */
struct msim_block *msim_build_send(struct msim_build *build, const struct link *root);

/* ---- msim_pinset.c ---- */

/* Creates a version, and passes @vector through the metadata of its pin. If @vector is NULL, the
 * pin gets the metadata of @like, if that is set. */
struct msim_version *msim_version_new(struct msim_block *root, const char *name,
				      const struct version_vector *vector,
				      const struct msim_version *like);
const char *msim_label(const struct msim_version *version); /* for messages */
unsigned msim_any_holders(void);
struct msim_list msim_present(const struct msim_member *member);
struct msim_pin *msim_pin_of(const struct msim_list *pins, const struct msim_block *root);
/* The result is empty if @version has no stamps. */
const struct version_vector *msim_stamps(const struct msim_version *version);
/* Returns whether both versions are stamped, and @a has all edits of @b. */
bool msim_covers(const struct msim_version *a, const struct msim_version *b);
void msim_receive(struct msim_member *member, const struct msim_set *deltas);
/* One change pins @adds and unpins @removes. Both are lists of struct msim_pin. */
void msim_write(struct msim_member *member, struct msim_list adds, struct msim_list removes);
struct msim_pin *msim_superseded(const struct msim_member *member, const struct msim_pin *pin);
bool msim_is_in_step(const struct msim_member *member);
/* Marks exactly the blocks that the member can fetch as MSIM_READABLE. */
void msim_mark_available(const struct msim_member *member);
bool msim_is_complete(const struct msim_block *root); /* all blocks are MSIM_READABLE */
bool msim_is_safe(const struct msim_member *member, const struct msim_pin *pin);
void msim_pinset_free(void);

void msim_sync(struct msim_member *member);
void msim_expire(struct msim_member *member);
void msim_repin(struct msim_member *member);
void msim_track(struct msim_member *member);

/* ---- msim_users.c ---- */

void msim_users_init(void);  /* once */
void msim_users_begin(void); /* chooses the paths of a seed, and makes its first pins */
/* Returns a copy of a tree whose folders have no bases, so that they are built from scratch. */
const struct msim_node *msim_without_bases(const struct msim_node *node);

/* Writes a file with a fixed time, as cp -p does. If @data is 0, it removes the file. */
void msim_set_file(struct msim_member *member, const char *name, const char *path, unsigned data);

void msim_edit(struct msim_member *member);
void msim_rename(struct msim_member *member);
void msim_remove(struct msim_member *member);
void msim_bring_back(struct msim_member *member);
void msim_restore(struct msim_member *member);

/* ---- msim_versions.c ---- */

struct own_actors msim_actors(struct msim_member *member);
void msim_record_stamp(struct msim_member *member, struct stamp stamp);
/* Returns the present pins among @pins that no other one supersedes. */
struct msim_list msim_heads(const struct msim_list *pins);
/* Returns the pin that files/ shows as @name, or NULL if there is none. */
struct msim_pin *msim_shown(struct msim_member *member, const char *name);
bool msim_is_busy(const struct msim_member *member); /* it has something to store */

void msim_go_on(struct msim_member *member);
void msim_merge(struct msim_member *member);
void msim_crash(struct msim_member *member);
/* The member loses a connection, and with it its actors. */
void msim_end_session(struct msim_member *member);
/* Copies the disk of a running member. */
void msim_take_image(struct msim_member *member);
/* Replaces the disk of a member by any image: its own is a restore, and another one a clone. */
void msim_start_image(struct msim_member *member);

/* ---- msim_vectors.c ---- */

/* Records that @version is made from @inputs, a list of struct msim_version. Fails if one of these
 * vectors claims a stamp that its version does not include, or if @version is not related to all
 * versions that it includes. */
void msim_note_ancestry(const struct msim_version *version, const struct msim_list *inputs);
/* Returns whether @version includes a merge at which an input denied a stamp that it had. */
bool msim_was_in_doubt(const struct msim_version *version);

/* ---- msim_judge.c ---- */

void msim_judge_begin(void);
/* Records that a user has edited the versions @bases into @version. @beside: as in struct
 * msim_copy, or NULL.
 */
void msim_judge_edit(struct msim_version *version, const struct msim_list *bases, bool is_anew,
		     const struct msim_set *beside);
/* Records that the next delta restores @version, which undoes the versions @undone. */
void msim_judge_restore(struct msim_version *version, const struct msim_version *dumped,
			const struct msim_list *undone);
void msim_judge_removed(const struct msim_version *version);
/* Checks a merge that is being published. Both arguments are lists of struct msim_pin. */
void msim_judge_merge(const struct msim_list *results, const struct msim_list *inputs);
/* Checks the final state, after all members have had the same unchanged pinset for a round. */
void msim_judge_end(void);
