/*
 * Finds splits: the folders of files/ that have several current versions, for example after two
 * peers have edited a folder at once. If one version has all edits of another, the module
 * supersedes the other one. Otherwise the versions have to be merged, and the module decides when
 * this peer does that. mergers.h takes the merges that are due. The module also implements
 * folders_conflicts and folders_conflict_paths.
 *
 * Private to folders/. The functions run on the loop's thread unless stated otherwise. struct
 * folders owns the module's state. Source: docs/dev/merging.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/problem.h"

struct buf;
struct err;
struct folders;
struct version_vector;

/* Allocates folders.splits, the state of this module. Returns 0 or -ENOMEM. */
int splits_new(struct folders *folders);

/* Frees folders.splits, which may be NULL. */
void splits_free(struct folders *folders);

/* Starts a new search for splits on the thread pool, if one is due. Called each second. */
void splits_tick(struct folders *folders);

/* Returns whether this peer could merge now, and has all announced changes. */
bool splits_may_salvage(struct folders *folders);

/* Schedules a rebuild of the index of current versions (present.h). Call it after scanning the
 * whole pinset. A serial is the number that the store gives to a pin. @serials holds the serial
 * (uint64_t) of each pin that is a current or earlier version of a name in files/. Returns 0 or
 * -ENOMEM. After -ENOMEM, the caller has to repeat the scan. */
int splits_restart(struct folders *folders, const struct buf *serials);

/* Records that the pin @serial was changed or removed. Pass false for @may_be_version if the pin
 * was removed, or certainly has no version metadata. Returns 0, or -ENOMEM, after which the caller
 * has to scan the pinset and call splits_restart. */
int splits_note_pin(struct folders *folders, uint64_t serial, bool may_be_version);

/* ---- any thread ---- */

/* Reports the names whose versions stay unmerged. Any thread may call it. */
void splits_problems(struct folders *folders, struct problems *problems);

/* Claims a folder that this peer is to merge now. Returns false if no merge is due. Otherwise *ret
 * gets an array with the version vectors of at least two heads, whose roots are not lost. The first
 * of these heads is allocated to this peer. The caller frees each vector and the array. The folder
 * is not returned again before splits_end_merge. */
bool splits_take_merge(struct folders *folders, struct version_vector **ret, size_t *ret_n);

/*
 * Ends a merge from splits_take_merge. If the folder still has several heads afterwards,
 * splits_take_merge returns it again. While the heads stay the same, each attempt comes after a
 * longer delay.
 *
 * @own is the first of the version vectors that splits_take_merge has returned. @e says why not all
 * heads were merged, or is NULL. The code -ECANCELED does not count as a failure: it means that the
 * merge was no longer needed, or that the peer is stopping. The code -E2BIG is a refusal: the heads
 * exceed a limit, which is reported at once, and they are not returned again until they change.
 */
void splits_end_merge(struct folders *folders, const struct version_vector *own,
		      const struct err *e);

/* Implements content_cluster.list_relatives. */
int splits_list_relatives(struct folders *folders, const struct version_vector *vector,
			  struct buf *ret);

/* Fills the empty @ret with the sorted serials (uint64_t) of all pins in the index of present
 * versions. Returns 0 or -ENOMEM. */
int splits_list_present(struct folders *folders, struct buf *ret);
