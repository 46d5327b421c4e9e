/*
 * Who may do what in files/. A change needs the right to change pins, which is checked here. Beyond
 * that, the kernel checks the modes, with the owner and group that these functions show.
 *
 * Owners are not stored. So what a guest creates, who is another user than the one of the peer,
 * belongs to the group that may change pins: the group gets the permissions of the owner. And since
 * only an owner may set modes and times, a guest is shown as the owner of what the group may write,
 * and of what that guest has just created. Any thread, until the request is answered.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct call;
struct content_node;
struct fs;
struct fuse_entry_param;
struct fuse_req;

bool content_rights_is_guest(const struct fs *fs, struct fuse_req *req);
/* -EACCES, which is recorded: the caller may not change pins. FUSE thread. */
int content_rights_check(struct call *call);
/* The mode to store if the caller asks for @mode. */
mode_t content_rights_mode(const struct fs *fs, struct fuse_req *req, mode_t mode);
/* Sets owner and group of @entry for the caller, and for how long the kernel may keep them. */
void content_rights_show(const struct fs *fs, struct fuse_req *req, const struct content_node *node,
			 struct fuse_entry_param *entry);
