/*
 * The groups of local users, from the user database of the system. They are looked up while the
 * request is suspended.
 */
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>

#include "http/internal.h"
#include "util/container.h"

#define GROUPS_MAX 256
#define PASSWD_BYTES 4096

struct http_groups {
	struct http_lookup lookup;
	struct http_request *rq; /* NULL: the request has ended */
	bool done;
	uid_t uid;
	gid_t v[GROUPS_MAX];
	size_t n;
};

/* The same groups as after a login. */
static void groups_find(struct http_lookup *lookup)
{
	struct http_groups *groups = container_of(lookup, struct http_groups, lookup);
	struct passwd entry, *found = NULL;
	char text[PASSWD_BYTES];
	int n = GROUPS_MAX;

	if (getpwuid_r(groups->uid, &entry, text, sizeof(text), &found) != 0 || !found)
		return;
	groups->n =
	    getgrouplist(found->pw_name, found->pw_gid, groups->v, &n) < 0 ? GROUPS_MAX : (size_t)n;
}

/* Without a thread, the user has no groups. */
static void groups_found(struct http_lookup *lookup)
{
	struct http_groups *groups = container_of(lookup, struct http_groups, lookup);

	groups->done = true;
	if (groups->rq)
		http_resume(groups->rq);
	else
		free(groups);
}

bool http_groups_ask(struct http_request *rq)
{
	struct http_groups *groups =
	    rq->groups || rq->front->stopping ? NULL : calloc(1, sizeof(*groups));

	if (!groups)
		return false;
	groups->lookup = (struct http_lookup){ .find = groups_find, .found = groups_found };
	groups->rq = rq;
	groups->uid = rq->uid;
	rq->groups = groups;
	http_lookup_start(rq->front, &groups->lookup);
	http_pause(rq);
	return true;
}

size_t http_groups_of(const struct http_request *rq, const gid_t **ret)
{
	*ret = rq->groups ? rq->groups->v : NULL;
	return rq->groups && rq->groups->done ? rq->groups->n : 0;
}

void http_groups_detach(struct http_request *rq)
{
	struct http_groups *groups = rq->groups;

	rq->groups = NULL;
	if (!groups || groups->done || http_lookup_cancel(&groups->lookup))
		free(groups);
	else
		groups->rq = NULL;
}
