#include "http/pinsvc/select.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/replicas/replicas.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/pinsvc/pinsvc.h"
#include "types/name.h"
#include "util/container.h"

#define CANDIDATES_MAX 10000 /* if there are more, the whole pinset is read */

enum stage {
	STAGE_BEFORE, /* finds the pin with the time "before" */
	STAGE_AFTER,  /* the same for "after" */
	STAGE_BEGIN,  /* finds the candidates */
	STAGE_READ,
};

/* ---- matching ---- */

/* Times that are not those of a pin are compared with the second in which the pin was created. */
static bool in_time(const struct pinsvc_selection *x, const struct pin_row *row)
{
	const struct pinsvc_time *before = &x->query->before, *after = &x->query->after;

	if (x->below && row->serial >= x->below)
		return false;
	if (!x->before && before->given && row->timestamp >= before->s + (before->ns > 0))
		return false;
	return x->after ? row->serial > x->after : !after->given || row->timestamp >= after->s;
}

/* 1: the status matches; 0: it does not. */
static int match_status(struct pinsvc_selection *x, const struct store_txn *t,
			const struct pin_row *row)
{
	uint32_t holders;
	int r;

	if (x->query->statuses == PINSVC_ALL)
		return 1;
	r = cluster_holders(x->cluster, t, row, &x->pin, x->replies, &holders, NULL);
	if (r < 0)
		return r;
	if (holders & 1u << STATUS_UNDEFINED) /* the replies name only pins that are not pinned */
		holders |= 1u << STATUS_PINNED;
	return (x->query->statuses & 1u << pinsvc_status_of(holders)) != 0;
}

static int select_match(struct pinsvc_selection *x, const struct store_txn *t,
			const struct pin_row *row)
{
	int r;

	if (!in_time(x, row))
		return 0;
	r = pinset_decode(row, &x->pin, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0; /* unreadable pins are not listed */
	if (x->pin.type != PIN_TYPE_DATA || !pinsvc_query_match(x->query, &x->pin))
		return 0;
	return match_status(x, t, row);
}

/* ---- candidates ---- */

static int add_candidate(struct pinsvc_selection *x, uint64_t serial)
{
	return buf_append(&x->candidates, &serial, sizeof(serial));
}

/* Finds the pins that have one of the CIDs, or the name. */
static int find_given(struct pinsvc_selection *x, const struct store_txn *t)
{
	const struct pinsvc_query *q = x->query;
	char folder[NAME_FOLDER_MAX + 1];
	uint64_t name, serial = 0;
	struct pin_row row;
	int r = 0;

	for (size_t i = 0; r == 0 && i < q->n_cids; i++)
		if (pinset_find(t, &q->cids[i], &row) == 0)
			r = add_candidate(x, row.serial);
	if (q->n_cids > 0)
		return r;
	r = names_find(t, folder, name_folder(q->name, strlen(q->name), folder), &name);
	while (r == 0 && (r = names_next_pin(t, name, serial, &serial)) == 0)
		r = add_candidate(x, serial);
	return r == -ENOENT ? 0 : r;
}

/* Finds the pins that this peer or other members have not pinned yet. */
static int find_unfinished(struct pinsvc_selection *x, const struct store_txn *t)
{
	static const enum status unfinished[] = { STATUS_PIN_ERROR, STATUS_PIN_QUEUED,
						  STATUS_UNEXPECTEDLY_UNPINNED };
	struct pin_row row;
	struct cid cid;
	size_t at = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(unfinished); i++) {
		struct status_place place = { 0 };

		while (r == 0 && (r = status_next(t, unfinished[i], &place)) == 0)
			r = add_candidate(x, place.serial);
		r = r == -ENOENT ? 0 : r;
	}
	while (r == 0 && cluster_replies_next(x->replies, &at, &cid) == 0)
		if (pinset_find(t, &cid, &row) == 0)
			r = add_candidate(x, row.serial);
	return r;
}

static int select_compare(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* Sorts the candidates, and removes duplicates. */
static void sort_candidates(struct pinsvc_selection *x)
{
	uint64_t *v = (uint64_t *)(void *)x->candidates.data;
	size_t n = x->candidates.len / sizeof(*v), kept = 0;

	if (n > 0)
		qsort(v, n, sizeof(*v), select_compare);
	for (size_t i = 0; i < n; i++)
		if (kept == 0 || v[i] != v[kept - 1])
			v[kept++] = v[i];
	x->n_candidates = x->left = kept;
}

static int read_candidate(const struct pinsvc_selection *x, const struct store_txn *t, size_t i,
			  struct pin_row *ret)
{
	return pinset_row(t, ((const uint64_t *)(const void *)x->candidates.data)[i], ret);
}

/* Whether all other pins are pinned: every member has replied, and no pin lacks copies. */
static bool can_use_lists(const struct pinsvc_selection *x)
{
	struct cluster_replicas found;

	return cluster_replies_complete(x->replies) &&
	       !(cluster_replicas(x->cluster, &found) && found.lacking > 0);
}

/* Counts the matching pins, which are all but some candidates. */
static int count_all(struct pinsvc_selection *x, const struct store_txn *t)
{
	int r = 0;

	x->total = store_info(t)->pins;
	for (size_t i = 0; r >= 0 && i < x->n_candidates; i++) {
		struct pin_row row;

		r = read_candidate(x, t, i, &row);
		if (r == 0)
			r = select_match(x, t, &row);
		x->total -= r == 0 && x->total > 0;
		r = r == -ENOENT ? 0 : r;
	}
	x->is_counted = x->whole = true;
	return r < 0 ? r : 0;
}

static int select_begin(struct pinsvc_selection *x, const struct store_txn *t)
{
	const struct store_info *info = store_info(t);
	const struct pinsvc_query *q = x->query;
	const bool any = q->statuses == PINSVC_ALL, pinned = q->statuses & 1u << PINSVC_PINNED;
	const bool is_given =
	    q->n_cids > 0 || (q->name && q->match == PINSVC_EXACT && info->names_after == 0);
	/* Only the status filters the pins, and the store knows their number. */
	const bool is_plain = !q->name && !q->meta && !q->before.given && !q->after.given &&
			      info->by_status[STATUS_SHARDED] == 0;
	const bool is_known = !is_given && (is_plain || !pinned) && (any || can_use_lists(x));
	int r = 0;

	x->at = x->below;
	x->is_counted = x->below != 0;
	if (is_given)
		r = find_given(x, t);
	else if (is_known && !any)
		r = find_unfinished(x, t);
	x->whole = r == -EFBIG || !(is_given || is_known);
	if (r < 0 && r != -EFBIG)
		return r;
	sort_candidates(x);
	return is_known && pinned && !x->whole ? count_all(x, t) : 0;
}

/* ---- reading ---- */

static int read_one(void *arg, const struct pin_row *row)
{
	struct pinsvc_selection *x = arg;
	int r = row->serial > x->after ? select_match(x, x->t, row) : -ENOENT;

	if (r <= 0)
		return r;
	x->seen++;
	if (x->n_page == x->query->limit)
		return x->is_counted ? -ENOENT : 0;
	x->page[x->n_page++] = row->serial;
	return 0;
}

static int read_candidates(struct pinsvc_selection *x, const struct store_txn *t)
{
	int r = 0;

	for (unsigned n = 0; r == 0 && n < PINSET_TURN_ROWS && x->left > 0; n++) {
		struct pin_row row;

		r = read_candidate(x, t, --x->left, &row);
		r = r == 0 ? read_one(x, &row) : r == -ENOENT ? 0 : r;
	}
	return r == -ENOENT ? 0 : r < 0 ? r : x->left > 0;
}

static int select_read(struct pinsvc_selection *x, const struct store_txn *t)
{
	int r;

	x->t = t;
	r = x->whole ? pinset_turn(t, true, &x->at, read_one, x) : read_candidates(x, t);
	/* Clients request another page while the count exceeds the number of results. */
	x->count = x->seen > x->n_page && x->total > x->seen ? x->total : x->seen;
	return r;
}

int pinsvc_select(struct pinsvc_selection *x, const struct store_txn *t, struct err *e)
{
	int r = 0;

	switch ((enum stage)x->stage) {
	case STAGE_BEFORE:
		r = pinsvc_time_find(t, &x->query->before, &x->at, &x->before, e);
		x->below = x->before;
		break;
	case STAGE_AFTER:
		r = pinsvc_time_find(t, &x->query->after, &x->at, &x->after, e);
		break;
	case STAGE_BEGIN:
		r = select_begin(x, t);
		break;
	case STAGE_READ:
		return select_read(x, t);
	}
	x->stage += r == 0;
	return r < 0 ? r : 1;
}

int pinsvc_select_init(struct pinsvc_selection *x)
{
	pin_init(&x->pin);
	buf_init(&x->candidates, CANDIDATES_MAX * sizeof(uint64_t));
	x->page = calloc(x->query->limit, sizeof(*x->page));
	return x->page ? 0 : -ENOMEM;
}

void pinsvc_select_deinit(struct pinsvc_selection *x)
{
	pin_deinit(&x->pin);
	buf_deinit(&x->candidates);
	free(x->page);
}

void pinsvc_select_next_page(struct pinsvc_selection *x)
{
	x->at = x->below = x->page[x->n_page - 1];
	x->left = x->n_candidates;
	x->is_counted = true;
	x->n_page = 0;
	x->seen = x->total = 0;
}
