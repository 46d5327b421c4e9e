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
	STAGE_AFTER,  /* finds the pin with the time "after" */
	STAGE_BEGIN,  /* finds the candidates */
	STAGE_READ,
};

/* ---- matching ---- */

/* A time limit that identifies no pin is compared with the second in which the pin was created. */
static bool in_time(const struct pinsvc_selection *selection, const struct pin_row *row)
{
	const struct pinsvc_time *before = &selection->query->before,
				 *after = &selection->query->after;

	if (selection->below && row->serial >= selection->below)
		return false;
	if (!selection->before && before->given && row->timestamp >= before->s + (before->ns > 0))
		return false;
	return selection->after ? row->serial > selection->after
				: !after->given || row->timestamp >= after->s;
}

/* Returns 1 if the pin's status matches the query, and 0 if it does not. */
static int match_status(struct pinsvc_selection *selection, const struct store_txn *txn,
			const struct pin_row *row)
{
	uint32_t holders;
	int r;

	if (selection->query->statuses == PINSVC_ALL)
		return 1;
	r = cluster_holders(selection->cluster, txn, row, &selection->pin, selection->replies,
			    &holders, NULL);
	if (r < 0)
		return r;
	/* The replies name only pins that are not pinned. This API reports statuses, and counts no
	 * copies, so a pin stays `pinned` while a Kubo is stopped. */
	if (holders & 1u << STATUS_UNDEFINED)
		holders |= 1u << STATUS_PINNED;
	return (selection->query->statuses & 1u << pinsvc_status_of(holders)) != 0;
}

static int select_match(struct pinsvc_selection *selection, const struct store_txn *txn,
			const struct pin_row *row)
{
	int r;

	if (!in_time(selection, row))
		return 0;
	r = pinset_decode(row, &selection->pin, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0; /* unreadable pins are not listed */
	if (selection->pin.type != PIN_TYPE_DATA ||
	    !pinsvc_query_match(selection->query, &selection->pin))
		return 0;
	return match_status(selection, txn, row);
}

/* ---- candidates ---- */

static int add_candidate(struct pinsvc_selection *selection, uint64_t serial)
{
	return buf_append(&selection->candidates, &serial, sizeof(serial));
}

/* Finds the pins that have one of the CIDs, or the name. */
static int find_given(struct pinsvc_selection *selection, const struct store_txn *txn)
{
	const struct pinsvc_query *query = selection->query;
	char folder[NAME_FOLDER_MAX + 1];
	uint64_t name, serial = 0;
	struct pin_row row;
	int r = 0;

	for (size_t i = 0; r == 0 && i < query->n_cids; i++)
		if (pinset_find(txn, &query->cids[i], &row) == 0)
			r = add_candidate(selection, row.serial);
	if (query->n_cids > 0)
		return r;
	r = names_find(txn, folder, name_folder(query->name, strlen(query->name), folder), &name);
	while (r == 0 && (r = names_next_pin(txn, name, serial, &serial)) == 0)
		r = add_candidate(selection, serial);
	return r == -ENOENT ? 0 : r;
}

/* Finds the pins that this peer or other members have not pinned yet. */
static int find_unfinished(struct pinsvc_selection *selection, const struct store_txn *txn)
{
	static const enum status unfinished[] = { STATUS_PIN_ERROR, STATUS_PIN_QUEUED,
						  STATUS_UNEXPECTEDLY_UNPINNED };
	struct pin_row row;
	struct cid cid;
	size_t at = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(unfinished); i++) {
		struct status_place place = { 0 };

		while (r == 0 && (r = status_next(txn, unfinished[i], &place)) == 0)
			r = add_candidate(selection, place.serial);
		r = r == -ENOENT ? 0 : r;
	}
	while (r == 0 && cluster_replies_next(selection->replies, &at, &cid) == 0)
		if (pinset_find(txn, &cid, &row) == 0)
			r = add_candidate(selection, row.serial);
	return r;
}

static int select_compare(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* Sorts the candidates, and removes duplicates. */
static void sort_candidates(struct pinsvc_selection *selection)
{
	uint64_t *serials = (uint64_t *)(void *)selection->candidates.data;
	size_t n = selection->candidates.len / sizeof(*serials), kept = 0;

	if (n > 0)
		qsort(serials, n, sizeof(*serials), select_compare);
	for (size_t i = 0; i < n; i++)
		if (kept == 0 || serials[i] != serials[kept - 1])
			serials[kept++] = serials[i];
	selection->n_candidates = selection->left = kept;
}

static int read_candidate(const struct pinsvc_selection *selection, const struct store_txn *txn,
			  size_t i, struct pin_row *ret)
{
	return pinset_row(txn, ((const uint64_t *)(const void *)selection->candidates.data)[i],
			  ret);
}

/* Returns whether all pins outside the lists of unfinished pins are pinned. That holds if every
 * member has replied and no pin lacks copies. */
static bool can_use_lists(const struct pinsvc_selection *selection)
{
	struct cluster_replicas found;

	return cluster_replies_complete(selection->replies) &&
	       !(cluster_replicas(selection->cluster, &found) && found.lacking > 0);
}

/* Counts the matching pins when only candidates can fail to match. */
static int count_all(struct pinsvc_selection *selection, const struct store_txn *txn)
{
	int r = 0;

	selection->total = store_info(txn)->pins;
	for (size_t i = 0; r >= 0 && i < selection->n_candidates; i++) {
		struct pin_row row;

		r = read_candidate(selection, txn, i, &row);
		if (r == 0)
			r = select_match(selection, txn, &row);
		selection->total -= r == 0 && selection->total > 0;
		r = r == -ENOENT ? 0 : r;
	}
	selection->is_counted = selection->whole = true;
	return r < 0 ? r : 0;
}

static int select_begin(struct pinsvc_selection *selection, const struct store_txn *txn)
{
	const struct store_info *info = store_info(txn);
	const struct pinsvc_query *query = selection->query;
	const bool any = query->statuses == PINSVC_ALL,
		   pinned = query->statuses & 1u << PINSVC_PINNED;
	const bool is_given = query->n_cids > 0 || (query->name && query->match == PINSVC_EXACT &&
						    info->names_after == 0);
	/* If only the status filters the pins, the store's count of pins can be used. */
	const bool is_plain = !query->name && !query->meta && !query->before.given &&
			      !query->after.given && info->by_status[STATUS_SHARDED] == 0;
	const bool is_known =
	    !is_given && (is_plain || !pinned) && (any || can_use_lists(selection));
	int r = 0;

	selection->at = selection->below;
	selection->is_counted = selection->below != 0;
	if (is_given)
		r = find_given(selection, txn);
	else if (is_known && !any)
		r = find_unfinished(selection, txn);
	selection->whole = r == -EFBIG || !(is_given || is_known);
	if (r < 0 && r != -EFBIG)
		return r;
	sort_candidates(selection);
	return is_known && pinned && !selection->whole ? count_all(selection, txn) : 0;
}

/* ---- reading ---- */

static int read_one(void *arg, const struct pin_row *row)
{
	struct pinsvc_selection *selection = arg;
	int r =
	    row->serial > selection->after ? select_match(selection, selection->txn, row) : -ENOENT;

	if (r <= 0)
		return r;
	selection->seen++;
	if (selection->n_page == selection->query->limit)
		return selection->is_counted ? -ENOENT : 0;
	selection->page[selection->n_page++] = row->serial;
	return 0;
}

static int read_candidates(struct pinsvc_selection *selection, const struct store_txn *txn)
{
	for (unsigned n = 0; n < PINSET_TURN_ROWS && selection->left > 0; n++) {
		struct pin_row row;
		int r = read_candidate(selection, txn, --selection->left, &row);

		if (r == -ENOENT) /* The pin was removed meanwhile. */
			continue;
		if (r < 0)
			return r;
		r = read_one(selection, &row);
		if (r == -ENOENT) /* No more pins are needed. */
			return 0;
		if (r < 0)
			return r;
	}
	return selection->left > 0;
}

static int select_read(struct pinsvc_selection *selection, const struct store_txn *txn)
{
	int r;

	selection->txn = txn;
	r = selection->whole ? pinset_turn(txn, true, &selection->at, read_one, selection)
			     : read_candidates(selection, txn);
	/* Clients request another page while the count exceeds the number of results. */
	selection->count = selection->seen > selection->n_page && selection->total > selection->seen
			       ? selection->total
			       : selection->seen;
	return r;
}

int pinsvc_select(struct pinsvc_selection *selection, const struct store_txn *txn, struct err *e)
{
	int r = 0;

	switch ((enum stage)selection->stage) {
	case STAGE_BEFORE:
		r = pinsvc_time_find(txn, &selection->query->before, &selection->at,
				     &selection->before, e);
		selection->below = selection->before;
		break;
	case STAGE_AFTER:
		r = pinsvc_time_find(txn, &selection->query->after, &selection->at,
				     &selection->after, e);
		break;
	case STAGE_BEGIN:
		r = select_begin(selection, txn);
		break;
	case STAGE_READ:
		return select_read(selection, txn);
	}
	selection->stage += r == 0;
	return r < 0 ? r : 1;
}

int pinsvc_select_init(struct pinsvc_selection *selection)
{
	pin_init(&selection->pin);
	buf_init(&selection->candidates, CANDIDATES_MAX * sizeof(uint64_t));
	selection->page = calloc(selection->query->limit, sizeof(*selection->page));
	return selection->page ? 0 : -ENOMEM;
}

void pinsvc_select_deinit(struct pinsvc_selection *selection)
{
	pin_deinit(&selection->pin);
	buf_deinit(&selection->candidates);
	free(selection->page);
}

void pinsvc_select_next_page(struct pinsvc_selection *selection)
{
	selection->at = selection->below = selection->page[selection->n_page - 1];
	selection->left = selection->n_candidates;
	selection->is_counted = true;
	selection->n_page = 0;
	selection->seen = selection->total = 0;
}
