/*
 * Access control: which local users may do what, both in the mount and over HTTP. The mount shows
 * the rights as the modes and groups of files, which the kernel checks. The HTTP server checks the
 * rights itself, by calling rights_explain. Root and the owner, who runs pinfs, have all rights.
 *
 * The caller owns struct rights. It is immutable after rights_init, so any thread may use it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "util/buf.h"
#include "util/err.h"

/* The value in rights.groups for a right that has no configured group. */
#define RIGHTS_NO_GROUP ((gid_t)-1)

/* What a user can be allowed to do. RIGHT_WRITE and RIGHT_BACKUP also require RIGHT_READ. */
enum right {
	RIGHT_READ,   /* read pins, their dump and content, and the state of the peer */
	RIGHT_WRITE,  /* change pins and members */
	RIGHT_BACKUP, /* use backups/, audit, and all of state/ */
	RIGHT_NR
};

/* The access rules of a peer. */
struct rights {
	uid_t owner;
	gid_t owner_group;
	/* For each right, the group that has it, or RIGHTS_NO_GROUP. If RIGHT_READ has no group,
	 * all users have it. If another right has no group, only root and the owner have it. */
	gid_t groups[RIGHT_NR];
	/* True with the mount option allow_other. Without it, only root and the owner have
	 * rights. */
	bool is_shared;
};

/* The user whose rights are checked. The list of groups is borrowed. */
struct rights_user {
	uid_t uid;
	const gid_t *groups;
	size_t n_groups;
};

/* Initialises @ret with the user of this process as the owner. @names has the name or number of a
 * group for each right, or "" for none. Returns 0, or -EINVAL for an unknown group. */
int rights_init(const char *const names[RIGHT_NR], bool is_shared, struct rights *ret,
		struct err *e);

/* Returns whether the rights of @uid depend on group membership, so that the caller has to look the
 * groups up. */
bool rights_need_groups(const struct rights *rights, uid_t uid);

/* Returns whether @user has the right @what. */
bool rights_hold(const struct rights *rights, enum right what, const struct rights_user *user);

/* Returns the group that owns everything in files/: the group with RIGHT_WRITE, or else the group
 * of the owner. */
gid_t rights_content_group(const struct rights *rights);

/* Returns whether a file in files/ with @mode grants @user all bits of @wanted (R_OK, W_OK, X_OK),
 * as the kernel would decide it. Always returns true for root and the owner. */
bool rights_mode_allows(const struct rights *rights, const struct rights_user *user, mode_t mode,
			unsigned wanted);

/* Appends to @out why @user lacks the right @what, and which mount option grants it. Appends
 * nothing if the user has the right. Returns 0, or -errno if @out cannot grow. */
int rights_explain(const struct rights *rights, enum right what, const struct rights_user *user,
		   struct buf *out);
