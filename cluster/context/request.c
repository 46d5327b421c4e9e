/*
 * The life of a request. Normal path: cluster_request_new and cluster_post (any thread),
 * request_start calls the handler of its verb (loop), request_begin claims it on the thread that
 * carries it out, request_end calls done (loop), and the caller frees it.
 *
 * A request that changes pins waits while an import or a large batch is running. A request ends
 * early with -EROFS while the peer is closing, and with -EINTR where it was cancelled before
 * request_begin.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/journal/journal.h"
#include "util/container.h"
#include "util/json_write.h"

/* ---- creating and freeing ---- */

bool request_init(struct cluster_request *rq, enum cluster_verb verb, size_t n_items,
		  const struct request_kind *kind)
{
	rq->verb = verb;
	rq->kind = kind;
	rq->items = calloc(n_items + 1, sizeof(*rq->items));
	if (!rq->items) {
		free(rq);
		return false;
	}
	for (size_t i = 0; i < n_items; i++)
		pin_init(&rq->items[i].pin);
	rq->n_items = n_items;
	return true;
}

struct cluster_request *cluster_request_new(enum cluster_verb verb)
{
	struct cluster_request *rq = calloc(1, sizeof(*rq));

	if (rq)
		rq->verb = verb;
	return rq;
}

/* Sets @argument of @rq to a copy of @text. Returns @rq, or frees it and returns NULL. */
static struct cluster_request *copy_argument(struct cluster_request *rq, char **argument,
					     const char *text)
{
	*argument = strdup(text);
	if (*argument)
		return rq;
	cluster_request_free(rq);
	return NULL;
}

struct cluster_request *cluster_request_recover(const struct cid *cid)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_RECOVER);

	if (rq)
		cid_copy(&rq->recover.cid, cid);
	return rq;
}

struct cluster_request *cluster_request_allow(uint64_t removals)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_ALLOW);

	if (rq)
		rq->allow.removals = removals;
	return rq;
}

struct cluster_request *cluster_request_backup(const char *name)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_BACKUP);

	return rq ? copy_argument(rq, &rq->backup.name, name) : NULL;
}

struct cluster_request *cluster_request_backup_remove(const char *name)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_BACKUP_REMOVE);

	return rq ? copy_argument(rq, &rq->backup.name, name) : NULL;
}

struct cluster_request *cluster_request_peer_add(const char *address)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_PEER_ADD);

	return rq ? copy_argument(rq, &rq->peer_add.address, address) : NULL;
}

struct cluster_request *cluster_request_peer_remove(const char *member)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_PEER_REMOVE);

	return rq ? copy_argument(rq, &rq->peer_remove.member, member) : NULL;
}

struct cluster_request *cluster_request_maintenance(const char *announcement)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_MAINTENANCE);

	return rq ? copy_argument(rq, &rq->maintenance.announcement, announcement) : NULL;
}

struct cluster_request *cluster_request_balance(const char *command)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_BALANCE);

	return rq ? copy_argument(rq, &rq->balance.command, command) : NULL;
}

struct cluster_request *cluster_request_release(const char *cid_text)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_RELEASE);

	return rq ? copy_argument(rq, &rq->release.cid_text, cid_text) : NULL;
}

struct cluster_request *cluster_request_resolve(const char *path)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_RESOLVE);

	return rq ? copy_argument(rq, &rq->resolve.path, path) : NULL;
}

struct cluster_request *cluster_request_for_peer(enum cluster_verb verb, const struct peerid *peer)
{
	struct cluster_request *rq = cluster_request_new(verb);
	char address[sizeof("/p2p/") + PEERID_TEXT_MAX];

	assert(verb == CLUSTER_PEER_ADD || verb == CLUSTER_PEER_INVITE);
	snprintf(address, sizeof(address), "/p2p/%s", peerid_text(peer).s);
	return rq ? copy_argument(rq, &rq->peer_add.address, address) : NULL;
}

/* The switch has no default, so that the compiler reports a new verb that is missing here. */
static void free_arguments(struct cluster_request *rq)
{
	switch (rq->verb) {
	case CLUSTER_CLEAN:
		free(rq->clean.backup_name);
		break;
	case CLUSTER_BACKUP:
	case CLUSTER_BACKUP_REMOVE:
		free(rq->backup.name);
		break;
	case CLUSTER_PEER_ADD:
	case CLUSTER_PEER_INVITE:
		free(rq->peer_add.address);
		break;
	case CLUSTER_PEER_REMOVE:
		free(rq->peer_remove.member);
		break;
	case CLUSTER_MAINTENANCE:
		free(rq->maintenance.announcement);
		break;
	case CLUSTER_BALANCE:
		free(rq->balance.command);
		break;
	case CLUSTER_CHOOSE:
		free(rq->choose.changes);
		break;
	case CLUSTER_RELEASE:
		free(rq->release.cid_text);
		break;
	case CLUSTER_ERRORS:
	case CLUSTER_MISSING:
		free(rq->errors.members_json);
		break;
	case CLUSTER_STATUSES:
		free(rq->statuses.cids);
		break;
	case CLUSTER_RESOLVE:
		free(rq->resolve.path);
		break;
	case CLUSTER_CHANGE:
	case CLUSTER_RECOVER:
	case CLUSTER_IMPORT:
	case CLUSTER_ALLOW:
	case CLUSTER_GC:
	case CLUSTER_COLLECT:
	case CLUSTER_SCRUB:
	case CLUSTER_COUNT_SPACE:
	case CLUSTER_REPIN:
	case CLUSTER_DISMISS:
	case CLUSTER_RECOVER_ALL:
	case CLUSTER_GC_ALL:
	case CLUSTER_REPO_STAT:
	case CLUSTER_AWAIT_UPLOADS:
	case CLUSTER_GRAPH:
		break;
	}
}

void cluster_request_free(struct cluster_request *rq)
{
	if (!rq)
		return;
	for (size_t i = 0; i < rq->n_items; i++) {
		if (rq->items[i].removed)
			pin_deinit(rq->items[i].removed);
		free(rq->items[i].removed);
		pin_deinit(&rq->items[i].pin);
	}
	free(rq->items);
	free_arguments(rq);
	if (rq->kind && rq->kind->free)
		rq->kind->free(rq);
	buf_deinit(&rq->answer);
	free(rq);
}

/* ---- cancelling ---- */

/* Beginning and cancelling race for the claim of a request, and the first one keeps it. */
enum claim {
	CLAIM_NONE,
	CLAIM_BEGUN,
	CLAIM_CANCELLED
};

bool cluster_request_cancel(struct cluster_request *rq)
{
	int none = CLAIM_NONE;

	if (rq->kind && rq->kind->cancel)
		rq->kind->cancel(rq);
	return atomic_compare_exchange_strong(&rq->claim, &none, CLAIM_CANCELLED) ||
	       none == CLAIM_CANCELLED;
}

int request_begin(struct cluster_request *rq, struct err *e)
{
	int none = CLAIM_NONE;

	if (atomic_compare_exchange_strong(&rq->claim, &none, CLAIM_BEGUN) || none == CLAIM_BEGUN)
		return 0;
	return err_set(e, -EINTR, "cancelled before it started; nothing was changed");
}

/* ---- changes wait while an import or a large batch is running ---- */

/* Returns whether the request recreates a pin that an editor has removed while saving it. Refusing
 * the request would lose the pin. */
static bool restores_edited_pin(const struct cluster_request *rq)
{
	return rq->verb == CLUSTER_CHANGE && rq->n_items == 1 && rq->items[0].touch &&
	       rq->items[0].returns;
}

/* Returns 0 if the request can start, -EAGAIN if it must wait, or another -errno if it must
 * fail. */
static int request_ready(struct cluster_request *rq)
{
	struct cluster *cluster = rq->cluster;
	int (*ready)(struct cluster_request * rq) = cluster->requests.handlers[rq->verb].ready;

	if (cluster->closing && (cluster->ended || !restores_edited_pin(rq)))
		return err_set(&rq->error, -EROFS, "the peer is shutting down");
	if (atomic_load(&rq->claim) == CLAIM_CANCELLED)
		return request_begin(rq, &rq->error);
	return ready ? ready(rq) : 0;
}

/* Requests start in the order of arrival, so a large batch can make later requests wait again. */
void request_start_waiting(struct cluster *cluster)
{
	struct list *at = cluster->requests.waiting.next;

	/* Re-entered by a request that ended at once, or by draining the mailbox. */
	if (cluster->requests.is_starting_waiting)
		return;
	cluster->requests.is_starting_waiting = true;
	while (at != &cluster->requests.waiting) {
		struct cluster_request *rq = container_of(at, struct cluster_request, held);
		struct list *before = at->prev;
		int r = request_ready(rq);

		if (r == -EAGAIN) {
			at = at->next;
			continue;
		}
		list_del(at);
		if (r < 0)
			request_end(rq, r);
		else
			cluster->requests.handlers[rq->verb].start(rq);
		at = before->next;
	}
	cluster->requests.is_starting_waiting = false;
}

void request_start_own(struct cluster *cluster, struct cluster_request *rq)
{
	rq->cluster = cluster;
	work_begin(cluster);
	cluster->requests.handlers[rq->verb].start(rq);
}

void work_begin(struct cluster *cluster)
{
	cluster->requests.running++;
}

void work_end(struct cluster *cluster)
{
	assert(cluster->requests.running > 0);
	cluster->requests.running--;
	cluster->requests.idle(cluster);
}

void request_end(struct cluster_request *rq, int status)
{
	struct cluster *cluster = rq->cluster;
	struct err why = { 0 };

	/* Prefer the store's explanation of a failed write to a missing message or a generic
	 * EIO. */
	if ((status == -EIO || (status < 0 && rq->error.code == 0)) &&
	    store_explain_refusal(cluster->opt.store, &why) == status)
		rq->error = why;
	if (status < 0 && rq->error.code == 0)
		err_sys(&rq->error, status, "the request failed");
	if (rq->kind && rq->kind->ended)
		rq->kind->ended(rq, status);
	/* The audit must be readable when the caller gets the result. */
	journal_flush(cluster->audit);
	rq->done(rq, status);
	request_start_waiting(cluster);
	work_end(cluster);
}

void request_end_audited(struct cluster_request *rq, const char *operation, const char *key,
			 const char *value, int status)
{
	struct buf more = BUF_INIT(0);

	if (json_write_member(&more, key, value, strlen(value)) == 0 && buf_terminate(&more) == 0)
		audit_line(rq->cluster, &rq->who, operation, (const char *)more.data, status,
			   status < 0 ? rq->error.msg : NULL);
	buf_deinit(&more);
	request_end(rq, status);
}

static void request_start(struct mbox_msg *msg)
{
	struct cluster_request *rq = container_of(msg, struct cluster_request, msg);
	struct cluster *cluster = rq->cluster;

	work_begin(cluster);
	list_add_tail(&cluster->requests.waiting, &rq->held);
	request_start_waiting(cluster);
}

void cluster_post(struct cluster *cluster, struct cluster_request *rq)
{
	rq->cluster = cluster;
	rq->msg.fn = request_start;
	mbox_post(cluster->opt.mbox, &rq->msg);
}
