/* CLUSTER_PEER_ADD: dials a peer at a given address, stores the address, and from then on
 * restores the connection when it breaks. Where there is a peerset, this peer joins it; with
 * CLUSTER_PEER_INVITE, the other one joins that of this peer. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/marks.h"
#include "cluster/members/members_internal.h"
#include "cluster/members/members_json.h"
#include "cluster/members/newcomer.h"
#include "cluster/members/peer_add.h"
#include "cluster/members/peer_names.h"
#include "cluster/members/survey.h"
#include "net/host/host.h"
#include "util/clock.h"
#include "util/container.h"

#define PEER_ADD_MS 4000           /* timeout; checked each second */
#define INVITE_MS (10 * 60 * 1000) /* it receives all pins before it has a vote */

struct peer_adds {
	struct list list; /* struct peer_add */
};

int peer_adds_new(struct cluster *c)
{
	c->peer_adds = calloc(1, sizeof(*c->peer_adds));
	if (!c->peer_adds)
		return -ENOMEM;
	list_init(&c->peer_adds->list);
	return 0;
}

void peer_adds_free(struct cluster *c)
{
	free(c->peer_adds);
}

/* Freed after the answer and the end of the dial, which may be after the end of the cluster. */
struct peer_add {
	struct list item;           /* in peer_adds while rq is set */
	struct cluster_request *rq; /* NULL: it was answered */
	struct multiaddr address;   /* empty: the known ones are dialled */
	struct peerid peer;
	int64_t until_ms;
	bool dialling, dialled_twice;
	struct err why; /* why the last dial failed */
	struct consensus_peer join;
};

/* ---- CLUSTER_PEER_INVITE, once the peer is connected ---- */

static int peer_invite_check(const struct cluster *c, struct err *e)
{
	if (!cluster_has_peerset(c))
		return err_set(e, -EOPNOTSUPP, "only clusters in raft mode have a list of peers");
	if (cluster_is_blank(c))
		return err_set(e, -EHOSTUNREACH,
			       "this peer belongs to no cluster yet that another one could join");
	return 0;
}

/* The answer is the ID of the peer. Takes over @id; NULL: there is none. */
static void peer_invite_answer(struct cluster_request *rq, json_t *id)
{
	char *text = id ? json_dumps(id, JSON_COMPACT) : NULL;

	if (text)
		buf_str(&rq->answer, text);
	free(text);
	json_decref(id);
}

static void peer_invite_on_done(void *arg, struct survey_peer *peers, size_t n)
{
	struct cluster_request *rq = arg;
	bool refused = peers[0].end == SURVEY_FORBIDDEN;
	int r = 0;

	if (peers[0].answer.len > 0)
		peer_invite_answer(rq, rpc_id_json_of(peers[0].answer.data, peers[0].answer.len));
	/* a member of an older version does not know the call */
	if (refused && cluster_is_participant(rq->cluster, &peers[0].peer)) {
		peer_invite_answer(rq, cluster_member_json(rq->cluster, &peers[0].peer));
		refused = false;
	}
	if (refused)
		r = err_set(
		    &rq->error, -EPERM,
		    "the peer is in crdt mode, or its version of pinfs cannot be added from "
		    "here: restart it in raft mode with --bootstrap and the address of this "
		    "peer");
	else if (peers[0].end == SURVEY_FAILED)
		r = err_set(&rq->error, -EREMOTEIO, "the peer could not join this cluster: %s",
			    peers[0].error);
	else if (rq->answer.len == 0)
		r = err_set(&rq->error, -EBADMSG, "the peer has joined, but sent no valid ID");
	request_end_audited(rq, "peer_add", "address", rq->peer_add.address, r);
}

/* Ends the request when the peer has joined this peer's cluster. It joins by itself, because only
 * an empty peer may leave its own cluster. */
static void peer_invite(struct cluster_request *rq, const struct peerid *peer)
{
	struct survey_call call = { "Cluster", "Join", .ms = INVITE_MS, .done = peer_invite_on_done,
				    .arg = rq };
	int r = rpc_empty_encode(&call.argument);

	if (r == 0)
		r = buf_append(&call.peers, peer, sizeof(*peer));
	r = survey_start(rq->cluster->surveys, &call, r);
	if (r < 0)
		request_end_audited(rq, "peer_add", "address", rq->peer_add.address, r);
}

/* ---- dialling ---- */

static void peer_add_answer(struct peer_add *pa, int status)
{
	struct cluster_request *rq = pa->rq;

	pa->rq = NULL;
	if (!pa->dialling)
		free(pa);
	request_end_audited(rq, "peer_add", "address", rq->peer_add.address, status);
}

static void on_joined(struct consensus_peer *p, int status)
{
	struct peer_add *pa = container_of(p, struct peer_add, join);

	pa->rq->error = p->error;
	peer_add_answer(pa, status);
}

/* @status < 0: the peer could not be reached; the reason is in pa->why. */
static void peer_add_finish(struct peer_add *pa, int status)
{
	struct cluster_request *rq = pa->rq;
	struct cluster *c = rq->cluster;
	const struct peerid peer = pa->peer;

	list_del(&pa->item);
	if (status < 0)
		err_set(&rq->error, status, "could not connect to the peer: %s", pa->why.msg);
	else
		status = request_begin(
		    rq, &rq->error); /* fails if the caller has cancelled the request */
	if (status == 0) {
		if (pa->address.len > 0)
			host_learn(c->host, &peer, &pa->address, ADDRBOOK_CONFIGURED);
		host_keep(c->host, &peer);
		marks_set(c, MARK_RETIRED, &peer, false);
		marks_set(c, MARK_RETIRED, &c->opt.self, false);
	}
	if (status == 0 && rq->verb == CLUSTER_PEER_INVITE) {
		pa->rq = NULL;
		if (!pa->dialling)
			free(pa);
		peer_invite(rq, &peer);
		return;
	}
	if (status < 0 || !cluster_has_peerset(c)) {
		peer_add_answer(pa, status);
		return;
	}
	pa->join = (struct consensus_peer){ .peer = peer, .done = on_joined };
	c->consensus->ops->join(c->consensus, &pa->join);
}

static void on_dialled(void *arg, const struct peerid *peer, int status, const struct err *why)
{
	struct peer_add *pa = arg;

	pa->dialling = false;
	if (!pa->rq) {
		free(pa);
	} else if (status == 0) {
		peer_add_finish(pa, 0);
	} else {
		pa->why = *why;
		/* A dial that was in progress before did not know this address: tries again. */
		if (pa->dialled_twice)
			peer_add_finish(pa, -EHOSTUNREACH);
	}
}

static int dial(struct peer_add *pa)
{
	int r = host_connect(pa->rq->cluster->host, &pa->peer, on_dialled, pa);

	pa->dialling = r == 0;
	return r;
}

void peer_adds_tick(struct cluster *c)
{
	list_each_entry_safe (struct peer_add, pa, &c->peer_adds->list, item) {
		if (clock_mono_ms() >= pa->until_ms) {
			if (pa->why.code == 0)
				err_set(&pa->why, -EHOSTUNREACH, "no answer within %d s",
					PEER_ADD_MS / 1000);
			peer_add_finish(pa, -EHOSTUNREACH);
		} else if (!pa->dialling) {
			pa->dialled_twice = true;
			if (dial(pa) < 0)
				peer_add_finish(pa, -EHOSTUNREACH);
		}
	}
}

void peer_adds_abort(struct cluster *c)
{
	while (!list_empty(&c->peer_adds->list)) {
		struct peer_add *pa = container_of(c->peer_adds->list.next, struct peer_add, item);

		err_set(&pa->why, -EROFS, "the peer is shutting down");
		peer_add_finish(pa, -EROFS);
	}
}

/* Reads an address that may end in the name of a member. A name or an ID alone means /p2p/ID. */
static int read_address(const struct cluster *c, const char *text, struct multiaddr *ret,
			struct err *e)
{
	const char *key = "/p2p/", *slash = strrchr(text, '/'), *word = slash ? slash + 1 : text;
	const size_t before = (size_t)(word - text);
	struct buf with_id = BUF_INIT(0);
	struct err as_address = { 0 };
	struct peerid peer;
	int r = multiaddr_parse(text, strlen(text), ret, &as_address);

	if (r == 0)
		return 0;
	if (slash && (before < strlen(key) || strncmp(word - strlen(key), key, strlen(key)) != 0))
		return err_set(e, r, "%s", as_address.msg);
	r = cluster_resolve_peer(c, word, strlen(word), PEER_PREFER_UP, &peer, e);
	if (r < 0)
		return slash ? r : err_wrap(e, r, "%s", as_address.msg);
	r = buf_printf(&with_id, "%.*s%s%s", (int)before, text, slash ? "" : key,
		       peerid_text(&peer).s);
	if (r == 0)
		r = multiaddr_parse((const char *)with_id.data, with_id.len, ret, e);
	buf_deinit(&with_id);
	return r;
}

static int peer_add_parse(const struct cluster *c, struct peer_add *pa, const char *text,
			  struct err *e)
{
	int r = read_address(c, text, &pa->address, e);

	if (r < 0)
		return r;
	if (multiaddr_peerid(&pa->address, &pa->peer) < 0)
		return err_set(e, -EINVAL, "the address must end in /p2p/ and the peer's ID");
	if (multiaddr_first(&pa->address) == MULTIADDR_P2P)
		pa->address.len = 0;
	else if (!multiaddr_is_plain_tcp(&pa->address))
		return err_set(e, -EINVAL,
			       "unsupported transport: only TCP addresses can be dialled");
	return 0;
}

static int peer_add_begin(struct cluster_request *rq, struct peer_add *pa)
{
	struct cluster *cluster = rq->cluster;
	int r = peer_add_parse(cluster, pa, rq->peer_add.address, &rq->error);

	if (r < 0)
		return r;
	if (peerid_equal(&pa->peer, &cluster->opt.self))
		return err_set(&rq->error, -EINVAL, "the address is that of this peer itself");
	if (!cluster->host)
		return err_set(&rq->error, -EROFS,
			       "this peer is offline: it was started without a network");
	if (rq->verb == CLUSTER_PEER_INVITE) {
		r = peer_invite_check(cluster, &rq->error);
		if (r < 0)
			return r;
	}
	if (rq->verb == CLUSTER_PEER_ADD)
		newcomer_note_address(cluster);
	pa->rq = rq;
	pa->until_ms = clock_mono_ms() + PEER_ADD_MS;
	if (pa->address.len > 0) /* not yet the address of a member */
		r = host_learn(cluster->host, &pa->peer, &pa->address, ADDRBOOK_DISCOVERED);
	if (r == 0)
		r = dial(pa);
	return r < 0 ? err_sys(&rq->error, r, "dialling") : 0;
}

void peer_add_start(struct cluster_request *rq)
{
	struct peer_add *pa = calloc(1, sizeof(*pa));
	int r = pa ? peer_add_begin(rq, pa) : -ENOMEM;

	if (r == 0) {
		list_add_tail(&rq->cluster->peer_adds->list, &pa->item);
		return;
	}
	free(pa);
	request_end(rq, r);
}
