/*
 * The folder handlers of the root and of state/, which support drafts. A draft is a temporary file
 * (plain.h) that a program writes and then renames to batch, state/import or state/check, as rsync
 * and editors do. The rename has the effect of writing the draft's content to the target file.
 *
 * Private to fs/. The handlers run on the FUSE thread, and return what struct node_ops describes.
 */
#pragma once

#include "fs/internal.h"

/* Finds the fixed file (fs/fixed.h) or the draft called @name. Removing a fixed file only hides it
 * from the removing process (see drafts_unlink). A lookup by that process then returns -ENOENT. */
int drafts_lookup(struct call *call, uint64_t dir, const char *name, struct node_entry *ret);

/* Fills @ret with the next entry of the folder: first the fixed files, then the drafts. */
int drafts_next(struct call *call, uint64_t dir, struct node_list *list, struct node_entry *ret);

/*
 * Creates and opens the file @name. There are three cases:
 * - @name looks like the name of a temporary file: a draft is created.
 * - @name is "batch", "import" or "check", and the calling process has removed that file before, as
 *   mv does: the existing file is opened again.
 * - Any other name is refused.
 */
int drafts_create(struct call *call, uint64_t dir, const char *name, struct handle *handle,
		  struct node_entry *ret);

/* Removes the file @name. A draft is really deleted. The file `batch` and the fixed files in state/
 * are only hidden from the calling process (last_seen.h). Other files cannot be removed. */
int drafts_unlink(struct call *call, uint64_t dir, const char *name);

/* Renames a draft. If @newname is batch, import or check, queues the draft for drafts_copy and
 * returns CALL_LATER, which means that the kernel is answered later. Otherwise @newname must be
 * another temporary name. */
int drafts_rename(struct call *call, uint64_t dir, const char *name, const char *newname);

/* Continues a rename that drafts_rename has queued: copies the next chunk of the draft to the
 * target file. After the last chunk, the target file processes the content as if a program had
 * written and closed it. Call this function between FUSE requests. Pass true for @ending if the
 * mount is stopping; the function then copies nothing, and the rename fails with EROFS. */
void drafts_copy(struct fs *fs, bool ending);
