#include "archive/peer/adding.h"

#include <errno.h>

#include "archive/peer/ask.h"
#include "cluster/context/options.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/change.h"
#include "cluster/pins/pinning.h"
#include "content/content.h"
#include "store/history.h"
#include "store/pinset.h"
#include "util/clock.h"

#define DAY_S ((int64_t)24 * 3600)
#define AUDITED_MAX 1000 /* The lines of a larger restore would fill the audit log. */
/* A peer that has just started lacks the metrics of the members, and its index of versions. */
#define START_MS 30000
#define START_CHECK_MS 200

static struct restore_times times_of(const struct adding *adding)
{
	return (struct restore_times){
		.saved = adding->saved,
		.now = clock_now_s(),
		.period_s = content_callbacks(adding->peer->content)->versions_days * DAY_S
	};
}

int adding_renew(const struct adding *adding, struct pin *pin)
{
	const struct restore_times times = times_of(adding);

	return restore_renew(pin, &times, adding->is_chosen);
}

/* ---- rivals ---- */

/* Fills the empty @ret with the serials of the present pins that are related to @saved, or have its
 * name. */
static int list_rivals(const struct adding *adding, const struct store_txn *txn,
		       const struct pin *saved, struct buf *ret)
{
	const struct content_cluster *folders = content_callbacks(adding->peer->content);
	struct version_vector vector = { .n_seen = 0 };
	struct resolved resolved = { 0 };
	int r = version_vector_of_pin(saved, &vector);

	if (r < 0)
		return r;
	r = folders->list_relatives(folders->arg, &vector, ret);
	version_vector_deinit(&vector);
	if (r < 0)
		return r;
	r = history_resolve_name(txn, saved->name.p, saved->name.n, NULL, &resolved);
	for (size_t i = 0; r == 0 && i < resolved.n_heads; i++)
		if (!resolved.heads[i]->suffixed)
			r = buf_append(ret, &resolved.heads[i]->serial, sizeof(uint64_t));
	resolved_deinit(&resolved);
	return r;
}

/* Gives the present version @pin the form that its rivals require. Returns 1 if it has any, 0 if
 * not, or -errno. */
static int yield_to_rivals(const struct adding *adding, const struct store_txn *txn,
			   struct pin *pin)
{
	const struct restore_times times = times_of(adding);
	struct buf serials = BUF_INIT(0);
	int form = -1, r = list_rivals(adding, txn, pin, &serials);
	int64_t rival_time = 0;
	struct pin rival;

	pin_init(&rival);
	for (size_t i = 0; r >= 0 && i < serials.len / sizeof(uint64_t); i++) {
		struct pin_row row;

		r = pinset_row(txn, ((const uint64_t *)(void *)serials.data)[i], &row);
		if (r == 0)
			r = pinset_decode(&row, &rival, NULL);
		if (r < 0 || version_pin_is_earlier(&rival) ||
		    (packs_marks(adding->packs, &rival.cid) & ADDING_MARK_PRESENT)) {
			r = r == -ENOENT ? 0 : r;
			continue;
		}
		r = restore_compare(pin, &rival, &cluster_options(adding->peer->cluster)->self);
		if (r > form) {
			form = r;
			rival_time = rival.timestamp;
		}
	}
	pin_deinit(&rival);
	buf_deinit(&serials);
	if (r < 0 || form < 0)
		return r < 0 ? r : 0;
	return restore_reshape(pin, (enum restore_form)form, rival_time, &times) < 0 ? -ENOMEM : 1;
}

/* ---- one change ---- */

/* Turns the saved @pin into what the pinset gets. The CID of @stored is undefined if the pinset
 * lacks the pin. Returns 1, 0 if the pinset stays as it is, or -errno. */
static int decide(const struct adding *adding, const struct store_txn *txn,
		  const struct pin *stored, struct pin *pin)
{
	const struct restore_times times = times_of(adding);
	const bool is_stored = cid_defined(&stored->cid);
	struct version_info info;
	int r;

	if (is_stored && !restore_may_revive(pin, stored))
		return 0;
	r = adding_renew(adding, pin);
	if (r <= 0)
		return r;
	version_info_read(pin, &info);
	if (pin->name.n == 0 || version_is_earlier(&info) || !(is_stored || version_is_made(&info)))
		return 1;
	r = yield_to_rivals(adding, txn, pin);
	if (r < 0)
		return r;
	if (r == 0 || !is_stored)
		return 1;
	return pin_copy(pin, stored) < 0 ? -ENOMEM : restore_prolong(pin, &times);
}

/* Fills @item with @pin and new allocations. The item is skipped if the pinset no longer has
 * @stored by then. Returns 0, -ENOSPC if no member can hold the pin, or -ENOMEM. */
static int fill_item(const struct candidates_view *members, const struct pin *stored,
		     struct pin *pin, struct cluster_item *item)
{
	int r;

	item->as_it_was = item->reverts = true;
	item->left = change_state(cid_defined(&stored->cid) ? stored : NULL);
	pin->n_allocations = pin->n_user_allocations = 0;
	if (!pin_factors_agree(pin->replication_min, pin->replication_max) &&
	    pin->type != PIN_TYPE_META)
		pin->replication_min = pin->replication_max = -1;
	if (!pinning_has_copies(pin))
		return pin_copy(&item->pin, pin);
	r = pinning_place(members, NULL, stored, pin, &item->pin, NULL);
	return r == 0 && item->pin.n_allocations == 0 ? -ENOSPC : r;
}

/* Fills the first items of @rq, which has one for each of the @pins. Returns their number, or
 * -errno. */
static int fill_items(const struct adding *adding, const struct pin *const *pins,
		      struct cluster_request *rq)
{
	struct candidates_view *members;
	struct store_txn *txn;
	struct pin stored, pin;
	int n = 0, r = cluster_candidates(adding->peer->cluster, &members);

	if (r < 0)
		return r;
	r = store_read(cluster_store(adding->peer->cluster), &txn);
	if (r < 0)
		goto out;
	pin_init(&stored);
	pin_init(&pin);
	for (size_t i = 0; r == 0 && i < rq->n_items; i++) {
		pin_reset(&stored);
		r = pin_copy(&pin, pins[i]) < 0 ? -ENOMEM : pinning_stored(txn, &pin.cid, &stored);
		if (r == 0)
			r = decide(adding, txn, &stored, &pin);
		if (r == 1)
			r = fill_item(members, &stored, &pin, &rq->items[n++]);
	}
	pin_deinit(&pin);
	pin_deinit(&stored);
	store_read_end(txn);
out:
	candidates_view_free(members);
	return r < 0 ? r : n;
}

int adding_commit(const struct adding *adding, const struct pin *const *pins, size_t n,
		  struct err *e)
{
	const struct archive_peer *peer = adding->peer;
	const int64_t until_ms = clock_mono_ms() + START_MS;
	struct cluster_request *rq;
	int r;

	for (;;) {
		rq = cluster_change_new(n);
		r = rq ? fill_items(adding, pins, rq) : -ENOMEM;
		if (r > 0)
			break;
		cluster_request_free(rq);
		if (r == -ENOSPC && clock_mono_ms() >= until_ms)
			return err_set(e, r,
				       "no member can take a copy of the pins: start a peer that "
				       "holds copies and has free space, and repeat the command");
		if (r != -EAGAIN && r != -ENOSPC)
			return r < 0 ? err_sys(e, r, "cannot compare the snapshot with the pinset")
				     : 0;
		r = archive_pause(peer, START_CHECK_MS, e);
		if (r < 0)
			return r;
	}
	rq->n_items = (size_t)r;
	if (archive_job_counter(peer->job, ARCHIVE_PINS) > AUDITED_MAX)
		cluster_change_of(rq)->summary = "restore";
	r = archive_ask(peer, rq, &rq, e);
	if (r < 0)
		return err_wrap(e, r, "cannot add the pins of the snapshot");
	archive_job_count(peer->job, ARCHIVE_PINS_ADDED, cluster_change_of(rq)->pinned);
	cluster_request_free(rq);
	return 0;
}

/* ---- the result ---- */

int adding_report(const struct adding *adding, const struct pin *saved, struct err *e)
{
	struct archive_job *job = adding->peer->job;
	struct buf command = BUF_INIT(0);
	struct store_txn *txn;
	struct pin stored;
	int r = store_read(cluster_store(adding->peer->cluster), &txn);

	if (r < 0)
		return err_sys(e, r, "cannot read the pinset");
	pin_init(&stored);
	r = pinset_read(txn, &saved->cid, &stored, NULL);
	if (r == 0)
		r = restore_command(&stored, &saved->name, job->mount_point.s, &command);
	if (r == 1)
		archive_job_add_earlier(job, &saved->cid, &saved->name, (const char *)command.data);
	pin_deinit(&stored);
	store_read_end(txn);
	buf_deinit(&command);
	return r < 0 && r != -ENOENT ? err_sys(e, r, "cannot read the pinset") : 0;
}
