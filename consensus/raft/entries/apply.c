#include "consensus/raft/entries/apply.h"

#include <errno.h>
#include <pthread.h>
#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/entries/entry.h"
#include "consensus/raft/entries/image.h"
#include "store/pinset.h"
#include "util/container.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define GROUP_BYTES (64u << 10) /* per transaction, which keeps the number of dirty pages small */
#define QUEUE_BYTES (32u << 20) /* above this, apply_is_full is true */
#define RETRY_MS 5000           /* delay after a failure */
#define BATCH_MS 30             /* followers learn of a commit with about this delay anyway */

/* An entry, or a snapshot that replaces everything before it. */
struct apply_item {
	struct apply_item *next;
	uint64_t index, term;
	struct fsm_report report;
	void *image; /* a snapshot; NULL: this is an entry */
	bool changed;
	bool here; /* the entry is in this peer's log */
	size_t n;
	uint8_t bytes[]; /* the entry */
};

struct apply {
	struct store *store;
	struct apply_events events;
	uv_timer_t retry_timer; /* retries after a failure, or ends the time for batching */
	bool gather, due;       /* batching is allowed; its time has ended */
	struct apply_item *queue, **tail;
	struct apply_item *group; /* being applied */
	size_t bytes;             /* of the entries in @queue and @group */
	struct store_batch batch;
	bool busy, stuck;
	struct err error;
	void (*closed)(void *arg);
	void *closed_arg;
	atomic_bool abort;

	pthread_mutex_t lock; /* guards the following */
	pthread_cond_t moved;
	uint64_t queued, done; /* counts since the start */
};

static void apply_step(struct apply *a);

static void item_free(struct apply_item *t)
{
	fsm_report_clear(&t->report);
	raft_free(t->image);
	free(t);
}

/* ---- writer's thread ---- */

/* Records the end of the log, so that a start can detect a shorter one. */
static int update_logged(struct store_txn *t, uint64_t index)
{
	struct store_applied x;
	int r = store_applied_get(t, &x);

	if (r < 0 || index <= x.logged)
		return r;
	x.logged = index;
	return store_applied_set(t, &x);
}

static int commit_group(struct store_txn *t, struct store_batch *b)
{
	struct apply *a = container_of(b, struct apply, batch);
	uint64_t logged = 0;
	int r = 0;

	for (struct apply_item *x = a->group; r == 0 && x; x = x->next) {
		struct entry_head head;
		bool own =
		    entry_read_head(x->bytes, x->n, &head) == 0 && head.id.origin == a->events.self;

		fsm_report_clear(&x->report);
		x->report = (struct fsm_report){ 0 };
		pinset_record(t, own ? NULL : &x->report.record);
		r = fsm_apply(t, x->index, x->term, x->bytes, x->n, &x->report);
		logged = x->here ? x->index : logged;
	}
	return r == 0 ? update_logged(t, logged) : r;
}

static int apply_job(struct store_txn *none, struct store_batch *b)
{
	struct apply *a = container_of(b, struct apply, batch);
	struct apply_item *x = a->group;

	fsm_report_clear(&x->report);
	x->report = (struct fsm_report){ 0 };
	return fsm_run(a->store, x->index, x->term, x->bytes, x->n, &x->report, &a->error);
}

static int image_job(struct store_txn *none, struct store_batch *b)
{
	struct apply *a = container_of(b, struct apply, batch);
	struct apply_item *x = a->group;
	struct store_applied head, mine;
	uint64_t pins;
	int r;

	if (x->n == 0) /* the data were not read, because the store has all entries */
		return 0;
	r = image_head(x->image, x->n, &head, &pins);
	if (r < 0)
		return err_set(&a->error, r, "the snapshot is damaged");
	if (store_applied_read(a->store, &mine) == 0 &&
	    memcmp(mine.lineage, head.lineage, sizeof(mine.lineage)) == 0 &&
	    mine.index >= head.index)
		return 0; /* the store has all entries of the snapshot already */
	x->changed = true;
	return image_load(a->store, x->image, x->n, &a->abort, &a->error);
}

/* ---- loop's thread ---- */

static void on_timer(uv_timer_t *timer)
{
	struct apply *a = container_of(timer, struct apply, retry_timer);

	a->due = true;
	apply_step(a);
}

/* Keeps the group, and retries it after a delay. */
static void retry_later(struct apply *a, int status)
{
	if (a->closed || status == -ECANCELED)
		return;
	if (a->error.code == 0)
		err_sys(&a->error, status, "applying committed entries");
	if (!a->stuck)
		log_err("%s", a->error.msg);
	a->stuck = true;
	a->events.stuck(a->events.arg, status, a->error.msg);
	if (status != -EBADMSG)
		uv_timer_start(&a->retry_timer, on_timer, RETRY_MS, 0);
}

static void on_batch_done(struct store_batch *b, int status)
{
	struct apply *a = container_of(b, struct apply, batch);
	struct apply_item *x, *next;
	uint64_t n = 0;

	a->busy = false;
	if (status < 0) {
		retry_later(a, status);
		if (a->closed)
			apply_step(a);
		return;
	}
	if (a->stuck && !a->closed)
		a->events.stuck(a->events.arg, 0, "");
	a->stuck = false;
	x = a->group;
	a->group = NULL;
	for (; x; x = next, n++) {
		next = x->next;
		if (x->image) {
			a->events.loaded(a->events.arg, x->changed);
		} else {
			a->bytes -= x->n;
			a->events.applied(a->events.arg, x->index, &x->report);
		}
		item_free(x);
	}
	pthread_mutex_lock(&a->lock);
	a->done += n;
	pthread_cond_broadcast(&a->moved);
	pthread_mutex_unlock(&a->lock);
	apply_step(a);
}

static bool is_alone(const struct apply_item *x)
{
	return x->image || fsm_is_job(x->bytes, x->n);
}

/* A snapshot or commit of a load alone, or as many entries as fit into one transaction. */
static void take_group(struct apply *a)
{
	struct apply_item *last = a->queue;
	size_t bytes = last->n;

	while (!is_alone(a->queue) && last->next && !is_alone(last->next) && bytes < GROUP_BYTES) {
		last = last->next;
		bytes += last->n;
	}
	a->group = a->queue;
	a->queue = last->next;
	if (!a->queue) {
		a->tail = &a->queue;
		a->due = false;
	}
	last->next = NULL;
}

static void apply_submit(struct apply *a)
{
	bool alone = is_alone(a->group);

	a->busy = true;
	a->error = (struct err){ 0 };
	a->batch = (struct store_batch){ .done = on_batch_done };
	if (a->group->image)
		a->batch.fn = image_job;
	else
		a->batch.fn = alone ? apply_job : commit_group;
	if (alone)
		store_submit_job(a->store, &a->batch);
	else
		store_submit(a->store, &a->batch);
}

static void free_all(struct apply_item *x)
{
	struct apply_item *next;

	for (; x; x = next) {
		next = x->next;
		item_free(x);
	}
}

static void on_timer_closed(uv_handle_t *h)
{
	struct apply *a = container_of((uv_timer_t *)h, struct apply, retry_timer);
	void (*closed)(void *) = a->closed;
	void *arg = a->closed_arg;

	free_all(a->group);
	free_all(a->queue);
	pthread_cond_destroy(&a->moved);
	pthread_mutex_destroy(&a->lock);
	free(a);
	closed(arg);
}

static void apply_step(struct apply *a)
{
	if (a->busy)
		return;
	if (a->closed) {
		if (!uv_is_closing((uv_handle_t *)&a->retry_timer))
			uv_close((uv_handle_t *)&a->retry_timer, on_timer_closed);
		return;
	}
	if (a->stuck && uv_is_active((uv_handle_t *)&a->retry_timer))
		return;
	if (!a->group && a->queue) {
		if (a->gather && !a->due && a->bytes < GROUP_BYTES && !is_alone(a->queue)) {
			if (!uv_is_active((uv_handle_t *)&a->retry_timer))
				uv_timer_start(&a->retry_timer, on_timer, BATCH_MS, 0);
			return;
		}
		take_group(a);
	}
	if (a->group && a->error.code != -EBADMSG)
		apply_submit(a);
}

void apply_allow_batching(struct apply *a, bool may)
{
	a->gather = may;
	apply_step(a);
}

static void apply_put(struct apply *a, struct apply_item *x)
{
	*a->tail = x;
	a->tail = &x->next;
	a->bytes += x->image ? 0 : x->n;
	pthread_mutex_lock(&a->lock);
	a->queued++;
	pthread_mutex_unlock(&a->lock);
	apply_step(a);
}

int apply_entry(struct apply *a, uint64_t index, uint64_t term, bool here, const void *p, size_t n)
{
	struct apply_item *x = calloc(1, sizeof(*x) + n);

	if (!x)
		return -ENOMEM;
	x->index = index;
	x->term = term;
	x->here = here;
	x->n = n;
	memcpy(x->bytes, p, n);
	apply_put(a, x);
	return 0;
}

int apply_image(struct apply *a, void *data, size_t n)
{
	struct apply_item *x = calloc(1, sizeof(*x));

	if (!x)
		return -ENOMEM;
	x->image = data;
	x->n = n;
	apply_put(a, x);
	return 0;
}

bool apply_is_full(const struct apply *a)
{
	return a->stuck || a->bytes > QUEUE_BYTES;
}

bool apply_is_idle(const struct apply *a)
{
	return !a->queue && !a->group;
}

int apply_wait(struct apply *a)
{
	uint64_t until;
	int r;

	pthread_mutex_lock(&a->lock);
	until = a->queued;
	while (a->done < until && !atomic_load(&a->abort))
		pthread_cond_wait(&a->moved, &a->lock);
	r = a->done < until ? -ECANCELED : 0;
	pthread_mutex_unlock(&a->lock);
	return r;
}

int apply_new(struct store *s, uv_loop_t *loop, const struct apply_events *events,
	      struct apply **ret)
{
	struct apply *a = calloc(1, sizeof(*a));

	if (!a)
		return -ENOMEM;
	a->store = s;
	a->events = *events;
	a->tail = &a->queue;
	pthread_mutex_init(&a->lock, NULL);
	pthread_cond_init(&a->moved, NULL);
	uv_timer_init(loop, &a->retry_timer);
	*ret = a;
	return 0;
}

void apply_interrupt(struct apply *a)
{
	pthread_mutex_lock(&a->lock);
	atomic_store(&a->abort, true);
	pthread_cond_broadcast(&a->moved);
	pthread_mutex_unlock(&a->lock);
}

void apply_close(struct apply *a, void (*closed)(void *arg), void *arg)
{
	a->closed = closed;
	a->closed_arg = arg;
	apply_interrupt(a);
	apply_step(a);
}
