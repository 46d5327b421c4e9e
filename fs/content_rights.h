/*
 * Access control for files/. A change needs the right to change pins, which this module checks. In
 * addition, the kernel checks file modes against the owner and group that this module reports.
 *
 * pinfs does not store the owners of files. It normally reports the user who runs pinfs as the
 * owner. As the group of every file, it reports the Unix group that may change pins, if one is
 * configured.
 *
 * A "guest" is a user who is neither root nor the user who runs pinfs. Two rules let guests work
 * with files that they do not own:
 * 1. When a guest creates a file, pinfs copies the mode's owner bits to its group bits, so that
 *    0644 becomes 0664. The guest thus keeps access to the file as a member of the group.
 * 2. The kernel lets only a file's owner set modes and times. So a guest who may change pins is
 *    shown as the owner of group-writable files, and of the files that this guest has just created.
 *
 * Threads: any, until the kernel request @req is answered, unless a function says otherwise.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct call;
struct content_node;
struct fs;
struct fuse_entry_param;
struct fuse_req;

/* Returns whether the request comes from a user other than root and the user who runs pinfs. */
bool content_rights_is_guest(const struct fs *fs, struct fuse_req *req);

/* Returns 0 if the caller may change pins. Otherwise records the refusal with its reason, and
 * returns -EACCES. Only the FUSE thread may call it. */
int content_rights_check(struct call *call);

/* Returns the file mode to store if the caller requests @mode. For a guest, the owner's permission
 * bits are copied to the group bits; for other users, @mode is unchanged. */
mode_t content_rights_mode(const struct fs *fs, struct fuse_req *req, mode_t mode);

/* Sets the owner and group in @entry as the caller is to see them. Under rule 2 above, the owner
 * depends on the caller. The kernel caches one owner for all users, so caching is turned off for
 * such an entry. */
void content_rights_show(const struct fs *fs, struct fuse_req *req, const struct content_node *node,
			 struct fuse_entry_param *entry);
