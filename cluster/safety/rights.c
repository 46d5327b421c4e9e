#include "cluster/safety/rights.h"

#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <unistd.h>

static const struct {
	const char *action, *option;
} table[RIGHT_NR] = {
	[RIGHT_READ] = { "read pins", "access" },
	[RIGHT_WRITE] = { "change pins", "write" },
	[RIGHT_BACKUP] = { "use backups/, audit, or state/ except state/export", "backup" },
};

static int find_group(const char *name, gid_t *ret, struct err *e)
{
	struct group *group;
	char *end;
	unsigned long n;

	*ret = RIGHTS_NO_GROUP;
	if (!name || !*name)
		return 0;
	group = getgrnam(name);
	if (group) {
		*ret = group->gr_gid;
		return 0;
	}
	n = strtoul(name, &end, 10);
	if (*end || n >= RIGHTS_NO_GROUP)
		return err_set(e, -EINVAL, "unknown group \"%s\"", name);
	*ret = (gid_t)n;
	return 0;
}

int rights_init(const char *const names[RIGHT_NR], bool is_shared, struct rights *ret,
		struct err *e)
{
	int r = 0;

	*ret =
	    (struct rights){ .owner = getuid(), .owner_group = getgid(), .is_shared = is_shared };
	for (int i = 0; r == 0 && i < RIGHT_NR; i++)
		r = find_group(names[i], &ret->groups[i], e);
	return r;
}

static bool has_all(const struct rights *rights, uid_t uid)
{
	return uid == 0 || uid == rights->owner;
}

bool rights_need_groups(const struct rights *rights, uid_t uid)
{
	bool any = false;

	for (int i = 0; i < RIGHT_NR; i++)
		any |= rights->groups[i] != RIGHTS_NO_GROUP;
	return any && rights->is_shared && !has_all(rights, uid);
}

static bool is_in(const struct rights_user *user, gid_t group)
{
	for (size_t i = 0; i < user->n_groups; i++)
		if (user->groups[i] == group)
			return true;
	return false;
}

static bool holds(const struct rights *rights, enum right what, const struct rights_user *user)
{
	if (has_all(rights, user->uid))
		return true;
	if (!rights->is_shared)
		return false;
	if (rights->groups[what] == RIGHTS_NO_GROUP)
		return what == RIGHT_READ;
	return is_in(user, rights->groups[what]);
}

bool rights_hold(const struct rights *rights, enum right what, const struct rights_user *user)
{
	return holds(rights, RIGHT_READ, user) && holds(rights, what, user);
}

gid_t rights_content_group(const struct rights *rights)
{
	return rights->groups[RIGHT_WRITE] != RIGHTS_NO_GROUP ? rights->groups[RIGHT_WRITE]
							      : rights->owner_group;
}

bool rights_mode_allows(const struct rights *rights, const struct rights_user *user, mode_t mode,
			unsigned wanted)
{
	const mode_t granted = is_in(user, rights_content_group(rights)) ? mode >> 3 : mode;

	return has_all(rights, user->uid) || (granted & wanted) == wanted;
}

int rights_explain(const struct rights *rights, enum right what, const struct rights_user *user,
		   struct buf *out)
{
	if (!holds(rights, RIGHT_READ, user))
		what = RIGHT_READ;
	else if (holds(rights, what, user))
		return 0;
	if (!rights->is_shared)
		return buf_printf(out,
				  "user %u may not %s: only user %u may; the mount options -o "
				  "allow_other,%s=GROUP allow a group",
				  user->uid, table[what].action, rights->owner, table[what].option);
	if (rights->groups[what] == RIGHTS_NO_GROUP)
		return buf_printf(out,
				  "user %u may not %s: only user %u may; the mount option -o "
				  "%s=GROUP allows a group",
				  user->uid, table[what].action, rights->owner, table[what].option);
	return buf_printf(
	    out, "user %u may not %s: only user %u and group %u (mount option -o %s) may",
	    user->uid, table[what].action, rights->owner, rights->groups[what], table[what].option);
}
