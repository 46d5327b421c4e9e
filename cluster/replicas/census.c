#include "cluster/replicas/census.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/holders/choices.h"
#include "cluster/holders/no_copies.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/pinning.h"
#include "store/changed.h"
#include "store/pinset.h"
#include "types/versions/version_info.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/timer.h"

#define WAIT_MS timer_ms("census_wait", 5000)
/* After a scan of more than one part, census_discard rests for a millisecond for every so many
 * pins. So a reader who polls while pins are edited costs a few percent of one CPU. */
#define PINS_PER_REST_MS 50

/* What is known about the pinset so far. While a part runs, it belongs to the thread pool. */
struct tally {
	struct census_result result;
	uint64_t generation;   /* the generation of the pinset */
	uint64_t after;        /* the serial of the last scanned pin */
	uint64_t changes_from; /* the serial of the first change that is not known, or 0 at first */
	uint64_t n_scanned;
	bool has_short_pins; /* Some pin has too few holders, so the result depends on the members.
			      */
	bool is_whole;       /* The scan has reached the end of the pinset at least once. */
};

struct census {
	struct cluster *cluster;
	struct list queued; /* the waiters that have come since the last part began */
	struct list served; /* the others */
	bool is_running, is_discarded;
	int64_t rest_until_ms;
	uint64_t choices; /* choices_version when the last part began */

	/* These belong to the thread pool while a part runs. */
	struct candidates_view *view; /* the members when the last part began */
	struct tally tally;
	struct pin pin;
	uv_work_t work;
	int status; /* 1 if the part has reached the end of the pinset, 0 if not, or -errno */
};

int census_new(struct cluster *cluster)
{
	struct census *census = cluster->census = calloc(1, sizeof(*census));

	if (!census)
		return -ENOMEM;
	census->cluster = cluster;
	list_init(&census->queued);
	list_init(&census->served);
	pin_init(&census->pin);
	return 0;
}

void census_free(struct cluster *cluster)
{
	struct census *census = cluster->census;

	if (!census)
		return;
	assert(!census->is_running);
	free(census->tally.result.holders);
	candidates_view_free(census->view);
	pin_deinit(&census->pin);
	free(census);
}

static void forget(struct tally *tally)
{
	free(tally->result.holders);
	*tally = (struct tally){ 0 };
}

/* ---- holders ---- */

/* Returns whether @result has @peer, and sets *ret_index to its place in either case. */
static bool find_holder(const struct census_result *result, const struct peerid *peer,
			size_t *ret_index)
{
	size_t low = 0, high = result->n_holders;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;
		const int order = peerid_compare(peer, &result->holders[middle].peer);

		if (order == 0) {
			*ret_index = middle;
			return true;
		}
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	*ret_index = low;
	return false;
}

uint64_t census_pins_of(const struct census_result *result, const struct peerid *peer)
{
	size_t index;

	return find_holder(result, peer, &index) ? result->holders[index].pins : 0;
}

/* Finds or adds the entry of @peer. Returns 0, -ENOSPC beyond CENSUS_HOLDERS_MAX, or -ENOMEM. */
static int enter_holder(struct census *census, const struct peerid *peer,
			struct census_holder **ret)
{
	struct census_result *result = &census->tally.result;
	size_t index;

	if (!find_holder(result, peer, &index)) {
		if (result->n_holders == CENSUS_HOLDERS_MAX)
			return -ENOSPC;
		if (array_room(result->holders, result->n_holders) < 0)
			return -ENOMEM;
		memmove(&result->holders[index + 1], &result->holders[index],
			(result->n_holders++ - index) * sizeof(*result->holders));
		result->holders[index] = (struct census_holder){
			.peer = *peer,
			.declines_some = choices_has(census->cluster, peer, CHOICE_NO),
		};
	}
	*ret = &result->holders[index];
	return 0;
}

/* ---- counting, in the thread pool ---- */

/* A changed pin may have been counted before, so it only keeps @count from being 0. */
static void count(uint64_t *counter, bool is_changed)
{
	if (!is_changed || *counter == 0)
		(*counter)++;
}

/* Returns whether census.pin lacks a holder that it could get. @n_holders of its allocations want
 * it. A member with the choice `yes` holds it without an allocation. */
static bool is_unplaced(const struct census *census, int64_t n_holders)
{
	const struct candidates_view *view = census->view;
	const struct pin *pin = &census->pin;
	int64_t n_takers = 0;

	for (size_t i = 0; i < view->n_members; i++) {
		const struct alloc_peer *member = &view->peers[i];

		if (pin_is_for(pin, &member->peer))
			continue;
		if (view->choice_of && cluster_is_holder(census->cluster, pin, &member->peer))
			n_holders++;
		else
			n_takers += candidates_is_taker(view, pin, member);
	}
	if (n_holders == 0 && pin->n_allocations == 0)
		return true;
	return n_holders < pin->replication_min && n_holders + n_takers >= pin->replication_min;
}

static int count_pin(struct census *census, const struct pin_row *row, bool is_changed)
{
	struct census_result *result = &census->tally.result;
	const struct pin *pin = &census->pin;
	int64_t n_holders = 0;
	int r = pinset_decode(row, &census->pin, NULL);

	if (r < 0 || !pinning_has_copies(pin))
		return r == -ENOMEM ? r : 0;
	for (size_t i = 0; i < pin->n_allocations; i++) {
		const struct peerid *peer = &pin->allocations[i];
		struct census_holder *holder;

		if (pin->replication_max > 0 && n_holders >= pin->replication_max)
			break;
		if (peerid_is_among(pin->allocations, i, peer))
			continue;
		r = enter_holder(census, peer, &holder);
		result->has_more_holders |= r == -ENOSPC;
		if (r < 0)
			return r == -ENOSPC ? 0 : r;
		count(&holder->pins, is_changed);
		n_holders += !holder->declines_some ||
			     choices_of_pin(census->cluster, peer, pin) != CHOICE_NO;
	}
	if (n_holders >= pin->replication_min || version_pin_is_earlier(pin))
		return 0;
	census->tally.has_short_pins = true;
	if (!is_unplaced(census, n_holders))
		return 0;
	if (result->unplaced == 0)
		cid_copy(&result->first_unplaced, &pin->cid);
	count(&result->unplaced, is_changed);
	return 0;
}

struct changes {
	struct census *census;
	const struct store_txn *txn;
};

/* A pin that the scan has yet to reach is counted then. */
static int count_changed(void *arg, const struct cid *cid)
{
	const struct changes *changes = arg;
	struct tally *tally = &changes->census->tally;
	struct pin_row row;
	const int r = pinset_find(changes->txn, cid, &row);

	if (r == 0 && row.serial > tally->after)
		return 0;
	tally->result.is_outdated = true;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return count_pin(changes->census, &row, true);
}

/* Catches up with the pins that were changed or removed since the last part. It starts over if they
 * are not known. */
static int count_changes(struct census *census, const struct store_txn *txn)
{
	const struct store_info *info = store_info(txn);
	struct changes changes = { census, txn };
	struct tally *tally = &census->tally;
	int r = -EOVERFLOW;

	if (tally->changes_from > 0 && tally->generation == info->generation)
		r = changed_each(txn, tally->changes_from, count_changed, &changes);
	if (r == -EOVERFLOW)
		forget(tally);
	else if (r < 0)
		return r;
	tally->generation = info->generation;
	tally->changes_from = info->next_serial;
	return 0;
}

/* Returns 1 at the end of the pinset, 0 if more pins may follow, or -errno. */
static int count_next_pins(struct census *census, const struct store_txn *txn)
{
	struct tally *tally = &census->tally;
	struct pinset_iter iter;
	struct pin_row row;
	int r = pinset_iter_serials(txn, tally->after, &iter);

	if (r < 0)
		return r;
	for (int i = 0; r == 0 && i < CENSUS_PART_PINS && (r = pinset_next(&iter, &row)) == 0;
	     i++) {
		tally->after = row.serial;
		tally->n_scanned++;
		r = count_pin(census, &row, false);
	}
	pinset_iter_end(&iter);
	return r == -ENOENT ? 1 : r;
}

static void run_part(uv_work_t *work)
{
	struct census *census = container_of(work, struct census, work);
	struct store_txn *txn;

	census->status = store_read(census->cluster->opt.store, &txn);
	if (census->status < 0)
		return;
	census->status = count_changes(census, txn);
	if (census->status == 0)
		census->status = count_next_pins(census, txn);
	store_read_end(txn);
}

/* ---- the loop's thread ---- */

/* Forgets what the present members or choices may have made wrong. */
static int notice_members(struct census *census)
{
	const uint64_t choices = choices_version(census->cluster);
	struct candidates_view *view;
	const int r = cluster_candidates(census->cluster, &view);

	if (r < 0)
		return r;
	if (census->is_discarded || choices != census->choices ||
	    (census->tally.has_short_pins && !candidates_equal(census->view, view)))
		forget(&census->tally);
	candidates_view_free(census->view);
	census->view = view;
	census->choices = choices;
	census->is_discarded = false;
	return 0;
}

static void on_part_done(uv_work_t *work, int cancelled);

static int start_part(struct census *census)
{
	int r = census->cluster->closing ? -ECANCELED : notice_members(census);

	list_move_all(&census->queued, &census->served);
	if (r == 0)
		r = uv_queue_work(census->cluster->opt.loop, &census->work, run_part, on_part_done);
	return r;
}

/* Answers the waiters to whom a part that has ended with @status matters. */
static void answer(struct census *census, int status)
{
	struct tally *tally = &census->tally;
	const int64_t now_ms = clock_mono_ms();

	if (status < 0)
		forget(tally);
	if (status == 1 && !tally->is_whole) {
		tally->is_whole = true;
		census->rest_until_ms = tally->n_scanned > CENSUS_PART_PINS
					    ? now_ms + (int64_t)tally->n_scanned / PINS_PER_REST_MS
					    : 0;
	}
	list_each_entry_safe (struct census_waiter, waiter, &census->served, item) {
		if (status == 0 && now_ms < waiter->until_ms)
			continue;
		list_del(&waiter->item);
		if (status == 1)
			waiter->done(waiter, 0, &tally->result);
		else
			waiter->done(waiter, status < 0 ? status : -EINPROGRESS, NULL);
	}
}

/* Starts the next part, or ends the work. @has_ended says that the last part has reached the end of
 * the pinset, or has failed. */
static void proceed(struct census *census, bool has_ended)
{
	while (!has_ended || !list_empty(&census->queued)) {
		const int r = start_part(census);

		if (r == 0)
			return;
		answer(census, r);
		has_ended = true;
	}
	assert(list_empty(&census->served));
	census->is_running = false;
	work_end(census->cluster);
}

static void on_part_done(uv_work_t *work, int cancelled)
{
	struct census *census = container_of(work, struct census, work);
	const int status = cancelled ? -ECANCELED : census->status;

	answer(census, status);
	proceed(census, status != 0);
}

void census_start(struct cluster *cluster, struct census_waiter *waiter)
{
	struct census *census = cluster->census;

	waiter->until_ms = clock_mono_ms() + WAIT_MS;
	list_add_tail(&census->queued, &waiter->item);
	if (census->is_running)
		return;
	census->is_running = true;
	work_begin(cluster);
	proceed(census, false);
}

bool census_discard(struct cluster *cluster)
{
	if (clock_mono_ms() < cluster->census->rest_until_ms)
		return false;
	cluster->census->is_discarded = true;
	return true;
}
