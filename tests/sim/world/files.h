/*
 * What a user can do on one machine, without any judgement. files/ is reached through
 * content/client.h, as by the web page, and state/ through the requests that the mount posts.
 *
 * The bytes of a file identify the *write* that has made them, by its number from 1 on. Paths are
 * relative to files/. The functions return 0 or a number, or -errno with the reason in
 * files_error(). Only the director calls them, and only for a machine whose peer runs.
 */
#pragma once

#include <stdbool.h>

#include "consensus/consensus.h"
#include "tests/sim/world/system/machine.h"
#include "types/cid.h"
#include "types/problem.h"
#include "types/versions/choice_set.h"
#include "util/buf.h"

#define NAME_BYTES 200 /* the size of a name or a path, with its zero */

#define ENTRY_FOLDER 0

/* Every so many writes, a file is large enough for several blocks. */
#define FILES_LARGE_EVERY 23

/* The top-level folder for files with any bytes. Trees omit it, so the judge does not see it. */
#define FILES_UNJUDGED "programs"

struct cluster_request;

/* Whether an entry can be read. The judge learns the unreadable ones from losses.h. */
enum entry_access {
	ENTRY_READABLE,
	ENTRY_HOLE,        /* A block of the entry itself is gone. */
	ENTRY_BEHIND_HOLE, /* The block of a folder above it is gone. */
	ENTRY_BEHIND_ROT,  /* That block was destroyed after all holders of the entry had it. */
};

/* A file or folder that a machine shows. */
struct shown {
	char path[NAME_BYTES];
	int write; /* or ENTRY_FOLDER */
	enum entry_access access;
};

/* Returns how many of the @entries (struct shown) have @write. */
unsigned files_count_write(const struct buf *entries, int write);

/* A name directly in files/. */
struct top {
	char name[NAME_BYTES];
	struct cid version; /* undefined if the name has no version */
	char unstored[600]; /* its line in status/files, or "" */
};

/* A present or earlier version in the pinset of one machine. */
struct pinned_version {
	char name[NAME_BYTES];
	struct cid cid;
	uint64_t serial; /* It changes if the pin is removed and added again. */
	unsigned number; /* the chosen number of copies, or 0 for all machines */
	bool is_present, is_expired;
	bool is_held; /* The machine is a holder, or has a copy to hand over. */
	bool counts;  /* That copy is complete. */
};

const char *files_error(void);

/* Gives the future @write several blocks. */
void files_make_large(int write);

/* Returns the write whose bytes begin with the @n bytes at @data, or 0. */
int files_number_in(const uint8_t *data, size_t n);

/* Returns the write that the file has. Each function that reads a file ends the run if the content
 * matches no write. */
int files_read(struct machine *machine, const char *path);

/* Appends a struct shown to @ret for everything below the folder @path, or below files/ for "". The
 * order depends only on the names. */
int files_read_tree(struct machine *machine, const char *path, struct buf *ret);

/* Does the same for files/, but takes the entries of @unreadable (struct shown) without reading. */
int files_read_around(struct machine *machine, const struct buf *unreadable, struct buf *ret);

/* Does the same for all earlier versions of the top-level @name. Returns their number. @ret may be
 * NULL, and the content is not read then. */
int files_read_versions(struct machine *machine, const char *name, struct buf *ret);

/* Appends the names in files/ to @ret, each with a zero. Like a plain `ls`, it looks up none. */
int files_list_names(struct machine *machine, struct buf *ret);

/* Appends a struct top to @ret for each name in files/, in the order of the names. */
int files_list_tops(struct machine *machine, struct buf *ret);

/* Appends a struct top to @ret for each present version in the pinset, also for a hidden one. */
int files_list_heads(struct machine *machine, struct buf *ret);

/* Replaces the contents of @ret by a struct pinned_version for each named pin. */
int files_list_versions(struct machine *machine, struct buf *ret);

/* Appends the names in files/~versions to @ret, each with a zero. */
int files_list_times(struct machine *machine, struct buf *ret);

/* Appends a struct top to @ret for each name in files/~versions/@time. */
int files_list_past(struct machine *machine, const char *time, struct buf *ret);

/* Returns whether @cid is a present version of @name, and has the status `pinned` on the machine.
 */
bool files_is_pinned(struct machine *machine, const struct cid *cid, const char *name);

/* Returns whether the machine has a record of the version @cid (store/versions/records.h). */
bool files_has_record(struct machine *machine, const struct cid *cid);

/* As the argument @seen of files_write: the user has not read the file. */
#define FILES_UNREAD 0

/* Creates or replaces a file, and creates the folders on its path. @seen is what files_read has
 * just returned for it. If the file changes while the write waits, the write fails with -ESTALE. */
int files_write(struct machine *machine, const char *path, int write, int seen);

/* Overwrites only the beginning of a file that has the write @seen. */
int files_patch(struct machine *machine, const char *path, int write, int seen);

/* Like files_write, but with any @bytes, for a @path below FILES_UNJUDGED. */
int files_write_bytes(struct machine *machine, const char *path, const struct buf *bytes);

/* Replaces the contents of @ret by the bytes of such a file. */
int files_read_bytes(struct machine *machine, const char *path, struct buf *ret);

/* Appends the names in such a folder to @ret, each with a zero. */
int files_list_folder(struct machine *machine, const char *path, struct buf *ret);

/* Removes a file, or a folder with all that it has. */
int files_remove(struct machine *machine, const char *path);

/* Writes @name to ipfs/free, and presses Ctrl-C if that takes more than a minute. */
int files_free(struct machine *machine, const char *name);

/* The name @to must be free. */
int files_move(struct machine *machine, const char *from, const char *to);

/* Waits until all changes are on the disk of the machine, as fsync(2) does. */
int files_sync(struct machine *machine);

/* Waits as `sync files/@name` does. Returns -EINTR after the duration @bound. */
int files_sync_folder(struct machine *machine, const char *name, int64_t bound);

/* Replaces the contents of @ret by status/damaged, with a zero. */
int files_list_damaged(struct machine *machine, struct buf *ret);

/* Replaces the contents of @ret by state/export. */
int files_export(struct machine *machine, struct buf *ret);

/* Writes @dump to state/import. */
int files_import(struct machine *machine, const struct buf *dump);

/* Replaces the contents of @ret by files/~versions/@time.json. */
int files_export_past(struct machine *machine, const char *time, struct buf *ret);

/* Posts @rq, waits for its end, and frees it. */
int files_request(struct machine *machine, struct cluster_request *rq);

/* Writes a document with only the @name to pins/@cid.json. */
int files_pin(struct machine *machine, const struct cid *cid, const char *name);

/* Removes pins/@cid.json. */
int files_unpin(struct machine *machine, const struct cid *cid);

/* Removes all pins with one request. */
int files_unpin_all(struct machine *machine);

/* Does `rm -r state`. */
int files_reset(struct machine *machine);

/* Returns whether health/ready is 1, and replaces the contents of @ret_problems by the text of
 * health/problems, with a zero. */
int files_check_health(struct machine *machine, struct buf *ret_problems);

/* Returns whether health/problems has a problem of this @kind. */
bool files_has_problem(struct machine *machine, enum problem_kind kind);

/* Returns what state/info.json says about the CRDT history, or zeros. */
struct consensus_sync files_read_sync(struct machine *machine);

/* Appends a struct top to @ret for each kept version that health/problems names or counts. */
void files_list_reported(struct machine *machine, struct buf *ret);

/* Writes "@copies @name" to status/copies. */
int files_choose_copies(struct machine *machine, const char *name, const char *copies);

/* Writes "@word @name" to status/keep. */
int files_choose_keep(struct machine *machine, const char *name, const char *word);

/* Replaces the contents of @ret by the lines of status/keep, as struct named_choice. */
int files_list_choices(struct machine *machine, struct buf *ret);

/* Returns whether status/files lists the @choice for @name, because it is not fulfilled. */
bool files_is_choice_open(struct machine *machine, const char *name, enum choice choice);

/* Writes @kind to health/dismiss. Returns 0, or -ENOENT if there is no such problem. */
int files_dismiss(struct machine *machine, const char *kind);
