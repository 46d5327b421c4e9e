/*
 * Who may do what: one table for the mount and for HTTP. The mount shows it as the modes and groups
 * of files, which the kernel checks; HTTP calls rights_explain. Immutable after the start. Any
 * thread. Part of cluster/cluster.h.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "util/buf.h"
#include "util/err.h"

#define RIGHTS_NO_GROUP ((gid_t)-1)

/* The last two need the first one, too. */
enum right {
	RIGHT_READ,   /* enter the mount: pins, their content, and the state of the peer */
	RIGHT_WRITE,  /* change pins and members */
	RIGHT_BACKUP, /* state/, backups/ and audit */
	RIGHT_NR
};

struct rights {
	uid_t owner;
	gid_t owner_group;
	gid_t groups[RIGHT_NR]; /* RIGHTS_NO_GROUP: none is named */
	bool is_shared;         /* others than the owner and root have rights: option allow_other */
};

struct rights_user {
	uid_t uid;
	const gid_t *groups;
	size_t n_groups;
};

/* Sets the owner to the user of this process. @names: a group's name or number for each right, or
 * "". -EINVAL: there is no such group. */
int rights_init(const char *const names[RIGHT_NR], bool is_shared, struct rights *ret,
		struct err *e);
/* Whether the user's rights depend on groups. */
bool rights_need_groups(const struct rights *r, uid_t uid);
bool rights_hold(const struct rights *r, enum right what, const struct rights_user *user);
/* The group of everything in files/: that for RIGHT_WRITE, or else that of the owner. */
gid_t rights_content_group(const struct rights *r);
/* Whether content with @mode gives the user all of @wanted (R_OK, X_OK), as the kernel decides it
 * in files/. The owner can read everything there. */
bool rights_mode_allows(const struct rights *r, const struct rights_user *user, mode_t mode,
			unsigned wanted);
/* Appends why the user lacks the right, and which mount option gives it; nothing: the user has it.
 */
int rights_explain(const struct rights *r, enum right what, const struct rights_user *user,
		   struct buf *out);
