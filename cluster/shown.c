#include "cluster/shown.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/no_copies.h"
#include "cluster/members/seen.h"
#include "cluster/pins/pin_status.h"
#include "cluster/rpc/replies.h"
#include "cluster/rpc/rpc_internal.h"
#include "store/pinset.h"
#include "store/status.h"
#include "types/global_pin_json.h"

/* ---- the status of pins ---- */

void cluster_count_pins(const struct cluster *c, const struct store_txn *t, uint64_t ret[STATUS_NR])
{
	uint64_t serial = 0;

	memcpy(ret, store_info(t)->by_status, STATUS_NR * sizeof(*ret));
	while (cluster_next_pinning(c, t, serial, &serial) == 0) {
		ret[STATUS_PIN_QUEUED]--;
		ret[STATUS_PINNING]++;
	}
}

json_t *cluster_status_counts(const struct cluster *c, const struct store_txn *t)
{
	uint64_t counts[STATUS_NR];
	json_t *j = json_object();

	cluster_count_pins(c, t, counts);
	for (unsigned s = STATUS_CLUSTER_ERROR; s < STATUS_NR; s++)
		json_object_set_new(j, status_name((enum status)s),
				    json_integer((json_int_t)counts[s]));
	return j;
}

struct cluster_statuses {
	struct status_walk walk;
	struct peer_texts texts;
	struct cluster_replies *replies; /* If it is NULL, only this peer's statuses are listed. */
	/* This peer's pins are done, and the pins that only @replies have are being listed. */
	bool others;
	size_t other;
	struct buf *peers; /* Caches the JSON text that describes each peer. */
	size_t n_peers;

	/* The transaction, size limit in bytes, and output of the current cluster_statuses_next. */
	const struct store_txn *t;
	size_t max;
	struct buf *out;
};

/* Appends one peer's item of peer_map. @at is the peer's index in the replies. */
static int statuses_write_peer(struct cluster_statuses *s, size_t at,
			       const struct rpc_pin_info *info, struct buf *out)
{
	int r = 0;

	if (at >= s->n_peers) {
		struct buf *v = realloc(s->peers, (at + 1) * sizeof(*v));

		if (!v)
			return -ENOMEM;
		memset(v + s->n_peers, 0, (at + 1 - s->n_peers) * sizeof(*v));
		s->peers = v;
		s->n_peers = at + 1;
	}
	if (s->peers[at].len == 0)
		r = global_pin_json_peer(info, &s->texts, &s->peers[at]);
	if (r == 0)
		r = buf_append(out, s->peers[at].data, s->peers[at].len);
	return r < 0 ? r : global_pin_json_status(info, out);
}

static int statuses_write_peers(struct cluster_statuses *s, const struct cid *cid,
				const struct rpc_pin_info *own, struct buf *out)
{
	struct rpc_pin_info peer;
	size_t at = 0;
	int r = 0;

	for (bool first = true; r == 0 && replies_next(s->replies, cid, own, &at, &peer);
	     first = false) {
		r = first ? 0 : buf_byte(out, ',');
		if (r == 0)
			r = statuses_write_peer(s, at - 1, &peer, out);
	}
	return r;
}

static int statuses_write(struct cluster_statuses *s, const struct rpc_pin_info *info,
			  struct buf *out)
{
	int r = global_pin_json_begin(info, &s->texts, out);

	if (r == 0 && s->replies)
		r = statuses_write_peers(s, &info->cid, s->others ? NULL : info, out);
	else if (r == 0)
		r = statuses_write_peer(s, 0, info, out);
	return r < 0 ? r : global_pin_json_end(out);
}

/* Lists pins that have a selected status on other peers only. */
static int statuses_page_of_others(struct cluster_statuses *s)
{
	int r = 0;

	while (r == 0 && s->out->len < s->max) {
		struct rpc_pin_info info;
		struct cid cid;

		r = cluster_replies_next(s->replies, &s->other, &cid);
		if (r == 0)
			r = rpc_status_of(&s->walk.status, s->t, &cid, &info);
		if (r == 0)
			r = statuses_write(s, &info, s->out);
	}
	if (r == -ENOENT)
		return 0;
	return r < 0 ? r : 1;
}

static int statuses_page_of_lists(struct cluster_statuses *s)
{
	struct rpc_pin_info info;
	int r = 0;

	for (unsigned n = 0; r >= 0 && n < PINSET_TURN_ROWS && s->out->len < s->max; n++) {
		r = status_walk_next(&s->walk, s->t, &info);
		if (r == 1)
			r = statuses_write(s, &info, s->out);
	}
	if (r == -ENOENT)
		return 0;
	return r < 0 ? r : 1;
}

static int statuses_write_row(void *arg, const struct pin_row *row)
{
	struct cluster_statuses *s = arg;
	struct rpc_pin_info info;
	int r = rpc_status_of_pin(&s->walk.status, s->t, row, &info);

	if (r == 0)
		r = statuses_write(s, &info, s->out);
	if (r == -EBADMSG) /* An unreadable pin is skipped. */
		return 0;
	return r < 0 ? r : s->out->len >= s->max;
}

int cluster_statuses_new(struct cluster *c, uint32_t filter, struct cluster_statuses **ret)
{
	struct cluster_statuses *s = calloc(1, sizeof(*s));
	int r = s ? status_walk_init(&s->walk, c, filter) : -ENOMEM;

	if (r < 0) {
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

int cluster_statuses_next(struct cluster_statuses *s, size_t max, struct buf *out, struct err *e)
{
	struct store_txn *t;
	int r = store_read(s->walk.status.c->opt.store, &t);

	if (r < 0)
		return err_sys(e, r, "reading the pinset");
	s->t = t;
	s->max = max;
	s->out = out;
	if (!s->others)
		r = s->walk.filter
			? statuses_page_of_lists(s)
			: pinset_turn(t, false, &s->walk.place.serial, statuses_write_row, s);
	if (r == 0 && s->replies) {
		s->others = true;
		r = statuses_page_of_others(s);
	}
	store_read_end(t);
	return r < 0 ? err_sys(e, r, "reading the pinset") : r;
}

void cluster_statuses_join(struct cluster_statuses *s, struct cluster_replies *replies)
{
	s->replies = replies;
}

void cluster_statuses_of(struct cluster_statuses *s, struct cluster_replies *replies)
{
	cluster_statuses_join(s, replies);
	s->others = true;
}

void cluster_statuses_free(void *statuses)
{
	struct cluster_statuses *s = statuses;

	if (!s)
		return;
	rpc_status_deinit(&s->walk.status);
	cluster_replies_free(s->replies);
	for (size_t i = 0; i < s->n_peers; i++)
		buf_deinit(&s->peers[i]);
	free(s->peers);
	free(s);
}

int cluster_status_line(struct cluster *c, const struct cid *cid, struct cluster_replies *replies,
			struct buf *out, struct err *e)
{
	struct cluster_statuses *s;
	struct rpc_pin_info info;
	struct store_txn *t;
	int r = cluster_statuses_new(c, 0, &s);

	if (r < 0) {
		cluster_replies_free(replies);
		return err_sys(e, r, "reading the status of a pin");
	}
	if (replies)
		cluster_statuses_join(s, replies);
	r = store_read(c->opt.store, &t);
	if (r == 0) {
		r = rpc_status_of(&s->walk.status, t, cid, &info);
		if (r == 0)
			r = statuses_write(s, &info, out);
		store_read_end(t);
	}
	cluster_statuses_free(s);
	return r < 0 ? err_sys(e, r, "reading the status of a pin") : r;
}

/* ---- one pin ---- */

static void shown_set_reason(char reason[CLUSTER_REASON_MAX], const char *peer, size_t peer_len,
			     const char *error, size_t n)
{
	snprintf(reason, CLUSTER_REASON_MAX, "%.*s%s%.*s", (int)(peer_len < 128 ? peer_len : 128),
		 peer, peer_len ? ": " : "", (int)(n < 350 ? n : 350), error);
}

static void shown_explain_own(const struct cluster *c, const struct status_row *row,
			      char reason[CLUSTER_REASON_MAX])
{
	const char *name = c->opt.config->peername ? c->opt.config->peername : "";
	char waits[STATUS_ERROR_MAX];

	if (row->error_len > 0)
		shown_set_reason(reason, name, strlen(name), row->error, row->error_len);
	else if (cluster_pin_waits(c, row->status, waits))
		shown_set_reason(reason, name, strlen(name), waits, strlen(waits));
}

int cluster_holders(const struct cluster *c, const struct store_txn *t, const struct pin_row *row,
		    const struct pin *pin, struct cluster_replies *replies, uint32_t *ret_statuses,
		    char reason[CLUSTER_REASON_MAX])
{
	struct status_row own = { .status = STATUS_PIN_QUEUED };
	struct replies_holders others = { 0 };
	const struct rpc_pin_info *failed = &others.failed;
	int r;

	if (replies)
		replies_of_holders(replies, pin, &others);
	*ret_statuses = others.statuses;
	if (reason)
		shown_set_reason(reason, failed->peername.n ? failed->peername.p : "",
				 failed->peername.n, failed->error.n ? failed->error.p : "",
				 failed->error.n);
	if (!cluster_is_holder(c, pin, &c->opt.self))
		return 0;
	r = cluster_pin_status(c, t, row->serial, &own);
	if (r < 0 && r != -ENOENT)
		return r;
	*ret_statuses |= 1u << own.status;
	if (reason && (own.status == STATUS_PIN_ERROR || !(*ret_statuses & 1u << STATUS_PIN_ERROR)))
		shown_explain_own(c, &own, reason);
	return 0;
}

int cluster_copies(const struct cluster *c, const struct store_txn *t, const struct pin_row *row,
		   const struct pin *pin, struct cluster_replies *replies,
		   struct cluster_copies *ret)
{
	bool own = cluster_is_holder(c, pin, &c->opt.self);
	struct status_row status = { .status = STATUS_PIN_QUEUED };
	unsigned min = pin->replication_min > 0 ? (unsigned)pin->replication_min : 0;
	struct replies_holders others = { 0 };
	int r = own ? cluster_pin_status(c, t, row->serial, &status) : 0;

	*ret = (struct cluster_copies){ 0 };
	if (r < 0 && r != -ENOENT)
		return r;
	if (pin->type != PIN_TYPE_DATA)
		return 0; /* The copies of sharded content are counted for each shard. */
	if (replies)
		replies_of_holders(replies, pin, &others);
	ret->wanted = replies ? others.n : own;
	ret->present = others.finished + (own && status.status == STATUS_PINNED);
	if (pin->n_allocations > 0)
		ret->wanted = pin->n_allocations > min ? (unsigned)pin->n_allocations : min;
	ret->too_few = ret->present < (min > 0 ? min : ret->wanted) || ret->present == 0;
	return 0;
}

/* A pin that was allocated while some peers were down still wants copies on those peers. */
int cluster_folder_copies(struct cluster *c, const struct store_txn *t, const struct pin_row *row,
			  const struct pin *pin, struct cluster_replies *replies,
			  struct cluster_copies *ret)
{
	struct buf down = BUF_INIT(0);
	const struct peerid *peers;
	unsigned holders;
	const int r = cluster_copies(c, t, row, pin, replies, ret);

	if (r < 0)
		return r;
	/* The replies can still include a peer that has just gone down, so no sum is taken. */
	holders = (unsigned)seen_holders(c, NULL, &down) + cluster_is_holder(c, pin, &c->opt.self);
	if (pin->replication_max < 0 && ret->wanted < holders)
		ret->wanted = holders;
	peers = (const void *)down.data;
	for (size_t i = 0; i < down.len / sizeof(*peers); i++)
		ret->wanted +=
		    (int)ret->wanted < pin->replication_max && !pin_is_for(pin, &peers[i]);
	buf_deinit(&down);
	return 0;
}
