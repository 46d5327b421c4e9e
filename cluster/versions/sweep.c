/*
 * A pass reads the earlier versions on the pool, lets retention_plan decide on them, and posts the
 * changes. The store has no index of versions. So the first pass, and the one after an import,
 * search the whole pinset; later ones read only the pins that were found, and those that have been
 * changed since. Passes follow changes of versions, and otherwise each other once a minute.
 */
#include "cluster/versions/sweep.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "cluster/pins/responsible.h"
#include "cluster/tracker/tracker.h"
#include "cluster/versions/present.h"
#include "cluster/versions/removed_names.h"
#include "cluster/versions/splits.h"
#include "cluster/versions/versions.h"
#include "store/history.h"
#include "store/pinset.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/order.h"

#define LOG_AREA "files"
#include "util/log.h"

#define AGAIN_MS 60000
#define RETRY_MS 10000      /* after a change that failed */
#define REST_SHARE 20       /* a pass is followed by a pause of this many times its duration */
#define CHANGES_AT_ONCE 256 /* pins per request */
#define TURN_S 3            /* for each member before this one, see is_own_turn */
#define SPACE_PART 20       /* Kubo is short of space if less than 1/20 of it is free */
/* Space returns only when Kubo collects garbage, which it does once an hour. So versions are
 * evicted in steps: one for each new version, and this part of them each hour. */
#define EVICT_PART 10
#define EVICT_MS (RETENTION_HOUR_S * 1000)
/* A peer without a confirmed clock removes versions at once. It waits so long for the others first,
 * as after a start. */
#define UNCONFIRMED_MS 60000

/* What the pool works on. The loop leaves it alone meanwhile. */
struct pass {
	uv_work_t work;
	bool searches_all;
	struct buf serials; /* uint64_t: in and out, the pins that may be versions */
	struct retention_entry *entries;
	size_t n;
	int64_t awaited_move; /* see struct history */
	struct removed_names removed;
	struct retention_clock clock;
	int64_t began_ms;
	int status;
};

struct sweep {
	struct cluster *c;
	struct pass pass;
	bool running; /* a pass, or its request */
	bool is_due, search_due;
	uint64_t invalidations; /* cluster.invalidations at the last tick */
	int64_t confirmed_ms;   /* when the clock was last confirmed, or the peer has started */
	bool was_confirmed;     /* the clock was confirmed at the last tick */
	struct buf changed;     /* uint64_t: serials for the next pass */
	int64_t rest_until_ms, again_ms;
	int64_t awaited_move;  /* the result of the last pass */
	bool has_evictable;    /* the last pass has found a version that frees space */
	size_t new_versions;   /* since the last pass */
	int64_t next_evict_ms; /* 0: Kubo was not short of space so far */
	int failure;           /* the error of the last request, which is logged once */

	/* Other threads set or read these. */
	_Atomic int64_t needed_since;
	atomic_bool needs_more; /* @needed_since has moved back */
	atomic_bool has_versions, stopping;
	_Atomic uint64_t unstored;
	struct buf unstored_problems, removal_problems; /* under cluster.lock */
};

int sweep_new(struct cluster *c)
{
	struct sweep *s = calloc(1, sizeof(*s));

	if (!s)
		return -ENOMEM;
	s->c = c;
	s->search_due = true;
	s->confirmed_ms = clock_mono_ms();
	atomic_store(&s->needed_since, INT64_MAX);
	c->sweep = s;
	expiry_set_guard(c, retention_is_overdue);
	return 0;
}

void sweep_abort(struct cluster *c)
{
	atomic_store(&c->sweep->stopping, true);
}

void sweep_free(struct cluster *c)
{
	struct sweep *s = c->sweep;

	if (!s)
		return;
	buf_deinit(&s->pass.serials);
	buf_deinit(&s->changed);
	buf_deinit(&s->unstored_problems);
	buf_deinit(&s->removal_problems);
	free(s);
}

/* ---- reading the versions: the pool ---- */

static int note_serial(void *arg, const struct pin_row *row)
{
	return version_info_may_be_in(row->value, row->value_len)
		   ? buf_append(arg, &row->serial, sizeof(row->serial))
		   : 0;
}

static int search_all(struct sweep *s)
{
	struct store_txn *t;
	uint64_t at = 0;
	int r;

	buf_reset(&s->pass.serials);
	do {
		r = atomic_load(&s->stopping) ? -ECANCELED : store_read(s->c->opt.store, &t);
		if (r < 0)
			break;
		r = pinset_turn(t, false, &at, note_serial, &s->pass.serials);
		store_read_end(t);
	} while (r == 1);
	return r;
}

/* 1: the pin is a version. */
static int read_version(struct pass *p, const struct store_txn *t, uint64_t serial, struct pin *pin)
{
	struct retention_entry entry = { .serial = serial };
	struct status_row status;
	struct pin_row row;
	int r = pinset_row(t, serial, &row);

	pin_reset(pin);
	if (r == 0)
		r = status_get(t, serial, &status);
	if (r == 0)
		r = pinset_decode(&row, pin, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0;
	version_info_read(pin, &entry.info);
	if (status.status != STATUS_PINNED && status.status != STATUS_REMOTE &&
	    entry.info.borrowed > p->awaited_move)
		p->awaited_move = entry.info.borrowed;
	/* A pin whose "replaced" is no time has metadata and an expiry of its user. */
	if (entry.info.replaced == 0)
		return present_is_version(pin, &entry.info);
	entry.expire_at = pin->expire_at;
	entry.changed_ns = row.changed_ns;
	entry.is_here = history_copy_of(pin, &status) != HISTORY_NO_COPY;
	if (array_room(p->entries, p->n) < 0)
		return -ENOMEM;
	p->entries[p->n++] = entry;
	r = removed_names_add(&p->removed, t, pin, &entry.info, p->clock.now);
	return r < 0 ? r : 1;
}

/* Drops the serials that are no versions any more. */
static int read_versions(struct sweep *s)
{
	struct pass *p = &s->pass;
	uint64_t *serials = (uint64_t *)(void *)p->serials.data, last = 0;
	const size_t n = p->serials.len / sizeof(*serials);
	struct store_txn *t;
	struct pin pin;
	size_t kept = 0;
	int r = 0;

	if (n > 1)
		qsort(serials, n, sizeof(*serials), uint64_compare);
	pin_init(&pin);
	for (size_t i = 0; r >= 0 && i < n;) {
		const size_t end = i + PINSET_TURN_ROWS;

		r = store_read(s->c->opt.store, &t);
		if (r < 0)
			break;
		for (; r >= 0 && i < n && i < end; i++) {
			r = serials[i] == last ? 0 : read_version(p, t, serials[i], &pin);
			last = serials[i];
			if (r == 1)
				serials[kept++] = last;
		}
		store_read_end(t);
	}
	pin_deinit(&pin);
	p->serials.len = kept * sizeof(*serials);
	return r < 0 ? r : 0;
}

static void pass_work(uv_work_t *work)
{
	struct sweep *s = container_of(work, struct sweep, pass.work);
	struct pass *p = &s->pass;

	p->status = p->searches_all ? search_all(s) : 0;
	if (p->status == 0)
		p->status = read_versions(s);
	if (p->status == 0)
		p->status = removed_names_count(&p->removed, s->c->opt.store);
}

/* ---- changing them ---- */

struct sweep_changes {
	struct change_plan plan;
	struct retention_clock clock;
	struct retention_entry entries[];
};

/* Skips the pins that have changed since the pass has read them. */
static int fill_changes(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *t, struct err *e)
{
	const struct sweep_changes *x = container_of(plan, struct sweep_changes, plan);
	struct pin_row row;
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->items_max; i++) {
		const struct retention_entry *entry = &x->entries[i];
		struct cluster_item *item = &rq->items[rq->n_items];
		struct version_info now;

		if (pinset_row(t, entry->serial, &row) < 0 || row.changed_ns != entry->changed_ns)
			continue;
		pin_reset(&item->pin);
		r = pinset_decode(&row, &item->pin, e);
		if (r < 0)
			break;
		version_info_read(&item->pin, &now);
		if (now.end != entry->info.end || now.pending_s != entry->info.pending_s)
			continue; /* within the resolution of that time */
		rq->n_items++;
		item->unpin = item->unlimited = entry->action == RETENTION_REMOVE;
		item->as_it_was = !item->unpin;
		if (!item->unpin)
			r = retention_apply(&item->pin, entry->action, &x->clock);
	}
	return r;
}

static void on_changed(struct cluster_request *rq, int status)
{
	struct sweep *s = rq->arg;

	s->running = false;
	s->is_due = true;
	if (status < 0) {
		s->rest_until_ms = clock_mono_ms() + RETRY_MS;
		if (status != s->failure && !s->c->closing)
			log_warn("could not set when earlier versions expire: %s; retrying",
				 rq->error.msg);
	}
	s->failure = status < 0 ? status : 0;
	cluster_request_free(rq);
}

/* Every member with a confirmed clock can give a version its pending expiry, but one is enough. So
 * they take turns, from the time at which the version has arrived. */
static bool is_own_turn(struct sweep *s, const struct retention_entry *entry, unsigned rank)
{
	const int64_t waited_s = (clock_now_ns() - entry->changed_ns) / NS_PER_S;

	if (entry->action != RETENTION_DATE || rank == 0 || llabs(waited_s) >= rank * TURN_S)
		return true;
	s->is_due = true;
	return false;
}

static void post_changes(struct sweep *s, struct pass *p)
{
	static const struct cid any = { 4, { 1, CODEC_RAW, MULTIHASH_IDENTITY, 0 } };
	struct candidates_view *members;
	struct sweep_changes *x;
	struct cluster_request *rq;
	unsigned rank;
	size_t first = 0, n = 0;

	while (first < p->n && p->entries[first].action == RETENTION_NOTHING)
		first++;
	if (first == p->n || cluster_candidates(s->c, &members) < 0)
		return;
	rank = responsible_rank(s->c, members, true, &any);
	candidates_view_free(members);
	for (size_t i = first; i < p->n && n < CHANGES_AT_ONCE; i++)
		if (p->entries[i].action != RETENTION_NOTHING &&
		    is_own_turn(s, &p->entries[i], rank))
			p->entries[n++] = p->entries[i];
	x = n > 0 ? calloc(1, sizeof(*x) + n * sizeof(x->entries[0])) : NULL;
	if (!x)
		return;
	x->plan = (struct change_plan){ .items_max = n, .fill = fill_changes };
	x->clock = p->clock;
	memcpy(x->entries, p->entries, n * sizeof(x->entries[0]));
	rq = cluster_change_planned(&x->plan);
	if (!rq)
		return;
	rq->who.peer = s->c->opt.self;
	rq->done = on_changed;
	rq->arg = s;
	s->running = true;
	cluster_post(s->c, rq);
}

/* ---- space ---- */

/* Without a limit of Kubo, the disk of the data folder stands for that of Kubo, as in df. */
static bool is_short_of_space(struct cluster *c)
{
	struct tracker_kubo kubo = { 0 };
	uint64_t free_bytes, used;

	if (c->tracker)
		tracker_kubo(c->tracker, &kubo);
	if (kubo.repo_ns == 0 || kubo.repo.storage_max == 0)
		return false;
	if (kubo.repo.storage_max != KUBO_NO_LIMIT)
		return kubo.repo.repo_size >
		       kubo.repo.storage_max - kubo.repo.storage_max / SPACE_PART;
	return store_space(c->opt.store, &free_bytes, &used) == 0 &&
	       free_bytes < (free_bytes + kubo.repo.repo_size) / SPACE_PART;
}

static bool must_evict(struct sweep *s)
{
	return (s->was_confirmed || clock_mono_ms() - s->confirmed_ms >= UNCONFIRMED_MS) &&
	       is_short_of_space(s->c);
}

static bool is_hourly_eviction_due(struct sweep *s)
{
	return clock_mono_ms() >= s->next_evict_ms && s->has_evictable && must_evict(s);
}

static size_t versions_to_evict(struct sweep *s, const struct pass *p)
{
	size_t evictable = 0, n = must_evict(s) ? s->new_versions : 0;

	for (size_t i = 0; i < p->n; i++)
		evictable += retention_will_free_space(&p->entries[i]);
	s->has_evictable = evictable > 0;
	if (is_hourly_eviction_due(s)) {
		const size_t part = (evictable + EVICT_PART - 1) / EVICT_PART;

		s->next_evict_ms = clock_mono_ms() + EVICT_MS;
		n = part > n ? part : n;
	}
	s->new_versions = 0;
	return n;
}

/* ---- passes: loop's thread ---- */

static void use_pass(struct sweep *s, struct pass *p)
{
	struct cluster *c = s->c;
	const struct retention_demand demand = { .needed_since = atomic_load(&s->needed_since),
						 .evict = versions_to_evict(s, p) };

	atomic_store(&s->has_versions, p->serials.len > 0);
	pthread_mutex_lock(&c->lock);
	buf_reset(&s->removal_problems);
	removed_names_explain(&p->removed, &s->removal_problems);
	pthread_mutex_unlock(&c->lock);
	if (c->opt.offline || c->opt.config->follower_mode)
		return;
	retention_plan(p->entries, p->n, &demand, &p->clock);
	post_changes(s, p);
}

static void pass_done(uv_work_t *work, int cancelled)
{
	struct sweep *s = container_of(work, struct sweep, pass.work);
	const int64_t now_ms = clock_mono_ms();
	struct pass *p = &s->pass;

	s->running = false;
	s->rest_until_ms = now_ms + REST_SHARE * (p->searches_all ? 0 : now_ms - p->began_ms);
	if (p->awaited_move > 0)
		s->again_ms = now_ms + RETRY_MS;
	else
		s->again_ms = p->n > 0 ? now_ms + AGAIN_MS : INT64_MAX;
	s->awaited_move = p->awaited_move;
	if (!cancelled && p->status == 0 && p->searches_all)
		p->status = splits_restart(s->c, &p->serials);
	if (cancelled || p->status < 0) {
		s->search_due = true;
		s->rest_until_ms = now_ms + RETRY_MS;
	} else if (!s->c->closing && !s->search_due) {
		use_pass(s, p);
	}
	free(p->entries);
	removed_names_deinit(&p->removed);
	work_end(s->c);
}

static bool is_pass_due(struct sweep *s, const struct retention_clock *clock)
{
	s->search_due |= s->invalidations != s->c->invalidations;
	s->invalidations = s->c->invalidations;
	s->is_due |= clock->confirmed != s->was_confirmed;
	s->is_due |= atomic_exchange(&s->needs_more, false);
	s->was_confirmed = clock->confirmed;
	if (clock->confirmed)
		s->confirmed_ms = clock_mono_ms();
	if (s->running || cluster_importing(s->c) || clock_mono_ms() < s->rest_until_ms)
		return false;
	if (s->search_due || s->changed.len > 0)
		return true;
	return s->pass.serials.len > 0 &&
	       (s->is_due || clock_mono_ms() >= s->again_ms || is_hourly_eviction_due(s));
}

void sweep_tick(struct cluster *c)
{
	const struct retention_clock clock = versions_clock(c);
	struct sweep *s = c->sweep;
	struct pass *p = &s->pass;

	if (!is_pass_due(s, &clock))
		return;
	*p = (struct pass){ .searches_all = s->search_due,
			    .serials = p->serials,
			    .clock = clock,
			    .began_ms = clock_mono_ms() };
	if (buf_append(&p->serials, s->changed.data, s->changed.len) < 0 ||
	    uv_queue_work(c->opt.loop, &p->work, pass_work, pass_done) < 0)
		return; /* the next tick tries again */
	buf_reset(&s->changed);
	s->is_due = s->search_due = false;
	s->running = true;
	work_begin(c);
}

void sweep_note_pin(struct cluster *c, uint64_t serial, bool removed)
{
	struct sweep *s = c->sweep;
	struct store_txn *t;
	struct pin_row row;
	bool may_be_version = false;
	int r = removed ? 0 : store_read(c->opt.store, &t);

	s->is_due = true;
	if (r == 0 && !removed) {
		may_be_version = pinset_row(t, serial, &row) == 0 &&
				 version_info_may_be_in(row.value, row.value_len);
		store_read_end(t);
	}
	if (may_be_version && !s->search_due)
		r = buf_append(&s->changed, &serial, sizeof(serial));
	if (r == 0)
		r = splits_note_pin(c, serial, may_be_version);
	s->search_due |= r < 0;
}

int64_t sweep_awaited_move(const struct cluster *c)
{
	const struct sweep *s = c->sweep;

	return s->running || s->search_due || s->changed.len > 0 ? INT64_MAX : s->awaited_move;
}

void sweep_note_new_version(struct cluster *c)
{
	c->sweep->new_versions++;
}

/* ---- any thread ---- */

void versions_set_needed(struct cluster *c, int64_t since)
{
	if (atomic_exchange(&c->sweep->needed_since, since) > since)
		atomic_store(&c->sweep->needs_more, true);
}

void versions_set_unstored(struct cluster *c, uint64_t names, const struct buf *problems)
{
	struct sweep *s = c->sweep;

	atomic_store(&s->unstored, names);
	pthread_mutex_lock(&c->lock);
	buf_reset(&s->unstored_problems);
	buf_append(&s->unstored_problems, problems->data, problems->len);
	pthread_mutex_unlock(&c->lock);
}

uint64_t versions_unstored(struct cluster *c)
{
	return atomic_load(&c->sweep->unstored);
}

int versions_problems(struct cluster *c, struct buf *out)
{
	struct sweep *s = c->sweep;
	int r;

	pthread_mutex_lock(&c->lock);
	r = buf_append(out, s->unstored_problems.data, s->unstored_problems.len);
	if (r == 0)
		r = buf_append(out, s->removal_problems.data, s->removal_problems.len);
	pthread_mutex_unlock(&c->lock);
	if (r == 0)
		r = splits_problems(c, out);
	if (r < 0 || !atomic_load(&s->has_versions) || !is_short_of_space(c))
		return r;
	return buf_str(out,
		       "Kubo is short of space, so earlier versions of files/ end before their "
		       "time, the oldest first: raise Datastore.StorageMax, or remove what you "
		       "do not need with rm -r files/NAME~versions; then write to ipfs/gc\n");
}

static int find_version(void *arg, const struct pin_row *row)
{
	struct version_info v = { 0 };
	bool *found = arg;
	struct pin pin;

	if (!version_info_may_be_in(row->value, row->value_len))
		return 0;
	pin_init(&pin);
	if (pinset_decode(row, &pin, NULL) == 0)
		version_info_read(&pin, &v);
	pin_deinit(&pin);
	*found = version_is_of_files(&v);
	return *found;
}

/* The newest pins are read here, since a pass follows a change or a start only after a second. */
bool versions_are_in(struct cluster *c, const struct store_txn *t)
{
	bool found = false;
	uint64_t at = 0;

	if (pinset_turn(t, true, &at, find_version, &found) == 0 || found)
		return found;
	return atomic_load(&c->sweep->has_versions);
}
