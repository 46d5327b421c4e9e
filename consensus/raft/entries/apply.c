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

/* Bytes of entries per transaction. The limit keeps the number of dirty pages small. */
#define GROUP_BYTES (64u << 10)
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
	/* @gather says that batching is allowed, and @due that the batching delay has expired. */
	bool gather, due;
	struct apply_item *queue, **tail;
	struct apply_item *group; /* being applied */
	size_t bytes;             /* size of the entries in @queue and @group */
	struct store_batch batch;
	bool busy, stuck;
	struct err error;
	void (*closed)(void *arg);
	void *closed_arg;
	atomic_bool abort;

	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t moved;
	uint64_t queued, done; /* counts since the start */
};

static void apply_step(struct apply *apply);

static void item_free(struct apply_item *t)
{
	fsm_report_clear(&t->report);
	raft_free(t->image);
	free(t);
}

/* ---- writer's thread ---- */

/* Records the last index of the log, so that the next start can detect a truncated log. */
static int update_logged(struct store_txn *txn, uint64_t index)
{
	struct store_applied applied;
	int r = store_applied_get(txn, &applied);

	if (r < 0 || index <= applied.logged)
		return r;
	applied.logged = index;
	return store_applied_set(txn, &applied);
}

static int commit_group(struct store_txn *txn, struct store_batch *batch)
{
	struct apply *apply = container_of(batch, struct apply, batch);
	uint64_t logged = 0;
	int r = 0;

	for (struct apply_item *item = apply->group; r == 0 && item; item = item->next) {
		struct entry_head head;
		bool own = entry_read_head(item->bytes, item->n, &head) == 0 &&
			   head.id.origin == apply->events.self;

		fsm_report_clear(&item->report);
		item->report = (struct fsm_report){ 0 };
		pinset_record(txn, own ? NULL : &item->report.record);
		r = fsm_apply(txn, item->index, item->term, item->bytes, item->n, &item->report);
		logged = item->here ? item->index : logged;
	}
	return r == 0 ? update_logged(txn, logged) : r;
}

static int apply_job(struct store_txn *none, struct store_batch *batch)
{
	struct apply *apply = container_of(batch, struct apply, batch);
	struct apply_item *item = apply->group;

	fsm_report_clear(&item->report);
	item->report = (struct fsm_report){ 0 };
	return fsm_run(apply->store, item->index, item->term, item->bytes, item->n, &item->report,
		       &apply->error);
}

static int image_job(struct store_txn *none, struct store_batch *batch)
{
	struct apply *apply = container_of(batch, struct apply, batch);
	struct apply_item *item = apply->group;
	struct store_applied head, mine;
	uint64_t pins;
	int r;

	if (item->n == 0) /* the data were not read, because the store has all entries */
		return 0;
	r = image_head(item->image, item->n, &head, &pins);
	if (r < 0)
		return err_set(&apply->error, r, "the snapshot is damaged");
	if (store_applied_read(apply->store, &mine) == 0 &&
	    memcmp(mine.epoch, head.epoch, sizeof(mine.epoch)) == 0 && mine.index >= head.index)
		return 0; /* the store has all entries of the snapshot already */
	item->changed = true;
	return image_load(apply->store, item->image, item->n, &apply->abort, &apply->error);
}

/* ---- loop's thread ---- */

static void on_timer(uv_timer_t *timer)
{
	struct apply *apply = container_of(timer, struct apply, retry_timer);

	apply->due = true;
	apply_step(apply);
}

/* Keeps the group, and retries it after a delay. */
static void retry_later(struct apply *apply, int status)
{
	if (apply->closed || status == -ECANCELED)
		return;
	if (apply->error.code == 0)
		err_sys(&apply->error, status, "applying committed entries");
	if (!apply->stuck)
		log_err("%s", apply->error.msg);
	apply->stuck = true;
	apply->events.stuck(apply->events.arg, status, apply->error.msg);
	if (status != -EBADMSG)
		uv_timer_start(&apply->retry_timer, on_timer, RETRY_MS, 0);
}

static void on_batch_done(struct store_batch *batch, int status)
{
	struct apply *apply = container_of(batch, struct apply, batch);
	struct apply_item *item, *next;
	uint64_t n = 0;

	apply->busy = false;
	if (status < 0) {
		retry_later(apply, status);
		if (apply->closed)
			apply_step(apply);
		return;
	}
	if (apply->stuck && !apply->closed)
		apply->events.stuck(apply->events.arg, 0, "");
	apply->stuck = false;
	item = apply->group;
	apply->group = NULL;
	for (; item; item = next, n++) {
		next = item->next;
		if (item->image) {
			apply->events.loaded(apply->events.arg, item->changed);
		} else {
			apply->bytes -= item->n;
			apply->events.applied(apply->events.arg, item->index, &item->report);
		}
		item_free(item);
	}
	pthread_mutex_lock(&apply->lock);
	apply->done += n;
	pthread_cond_broadcast(&apply->moved);
	pthread_mutex_unlock(&apply->lock);
	apply_step(apply);
}

static bool is_alone(const struct apply_item *item)
{
	return item->image || fsm_is_job(item->bytes, item->n);
}

/* Takes the next group from the queue: one snapshot, one commit of a load, or as many entries as
 * fit into one transaction. */
static void take_group(struct apply *apply)
{
	struct apply_item *last = apply->queue;
	size_t bytes = last->n;

	while (!is_alone(apply->queue) && last->next && !is_alone(last->next) &&
	       bytes < GROUP_BYTES) {
		last = last->next;
		bytes += last->n;
	}
	apply->group = apply->queue;
	apply->queue = last->next;
	if (!apply->queue) {
		apply->tail = &apply->queue;
		apply->due = false;
	}
	last->next = NULL;
}

static void apply_submit(struct apply *apply)
{
	bool alone = is_alone(apply->group);

	apply->busy = true;
	apply->error = (struct err){ 0 };
	apply->batch = (struct store_batch){ .done = on_batch_done };
	if (apply->group->image)
		apply->batch.fn = image_job;
	else
		apply->batch.fn = alone ? apply_job : commit_group;
	if (alone)
		store_submit_job(apply->store, &apply->batch);
	else
		store_submit(apply->store, &apply->batch);
}

static void free_all(struct apply_item *item)
{
	struct apply_item *next;

	for (; item; item = next) {
		next = item->next;
		item_free(item);
	}
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct apply *apply = container_of((uv_timer_t *)handle, struct apply, retry_timer);
	void (*closed)(void *) = apply->closed;
	void *arg = apply->closed_arg;

	free_all(apply->group);
	free_all(apply->queue);
	pthread_cond_destroy(&apply->moved);
	pthread_mutex_destroy(&apply->lock);
	free(apply);
	closed(arg);
}

static void apply_step(struct apply *apply)
{
	if (apply->busy)
		return;
	if (apply->closed) {
		if (!uv_is_closing((uv_handle_t *)&apply->retry_timer))
			uv_close((uv_handle_t *)&apply->retry_timer, on_timer_closed);
		return;
	}
	if (apply->stuck && uv_is_active((uv_handle_t *)&apply->retry_timer))
		return;
	if (!apply->group && apply->queue) {
		if (apply->gather && !apply->due && apply->bytes < GROUP_BYTES &&
		    !is_alone(apply->queue)) {
			if (!uv_is_active((uv_handle_t *)&apply->retry_timer))
				uv_timer_start(&apply->retry_timer, on_timer, BATCH_MS, 0);
			return;
		}
		take_group(apply);
	}
	if (apply->group && apply->error.code != -EBADMSG)
		apply_submit(apply);
}

void apply_allow_batching(struct apply *apply, bool may)
{
	apply->gather = may;
	apply_step(apply);
}

static void apply_put(struct apply *apply, struct apply_item *item)
{
	*apply->tail = item;
	apply->tail = &item->next;
	apply->bytes += item->image ? 0 : item->n;
	pthread_mutex_lock(&apply->lock);
	apply->queued++;
	pthread_mutex_unlock(&apply->lock);
	apply_step(apply);
}

int apply_entry(struct apply *apply, uint64_t index, uint64_t term, bool here, const void *entry,
		size_t n)
{
	struct apply_item *item = calloc(1, sizeof(*item) + n);

	if (!item)
		return -ENOMEM;
	item->index = index;
	item->term = term;
	item->here = here;
	item->n = n;
	memcpy(item->bytes, entry, n);
	apply_put(apply, item);
	return 0;
}

int apply_image(struct apply *apply, void *data, size_t n)
{
	struct apply_item *item = calloc(1, sizeof(*item));

	if (!item)
		return -ENOMEM;
	item->image = data;
	item->n = n;
	apply_put(apply, item);
	return 0;
}

bool apply_is_full(const struct apply *apply)
{
	return apply->stuck || apply->bytes > QUEUE_BYTES;
}

bool apply_is_idle(const struct apply *apply)
{
	return !apply->queue && !apply->group;
}

int apply_wait(struct apply *apply)
{
	uint64_t until;
	int r;

	pthread_mutex_lock(&apply->lock);
	until = apply->queued;
	while (apply->done < until && !atomic_load(&apply->abort))
		pthread_cond_wait(&apply->moved, &apply->lock);
	r = apply->done < until ? -ECANCELED : 0;
	pthread_mutex_unlock(&apply->lock);
	return r;
}

int apply_new(struct store *store, uv_loop_t *loop, const struct apply_events *events,
	      struct apply **ret)
{
	struct apply *apply = calloc(1, sizeof(*apply));

	if (!apply)
		return -ENOMEM;
	apply->store = store;
	apply->events = *events;
	apply->tail = &apply->queue;
	pthread_mutex_init(&apply->lock, NULL);
	pthread_cond_init(&apply->moved, NULL);
	uv_timer_init(loop, &apply->retry_timer);
	*ret = apply;
	return 0;
}

void apply_interrupt(struct apply *apply)
{
	pthread_mutex_lock(&apply->lock);
	atomic_store(&apply->abort, true);
	pthread_cond_broadcast(&apply->moved);
	pthread_mutex_unlock(&apply->lock);
}

void apply_close(struct apply *apply, void (*closed)(void *arg), void *arg)
{
	apply->closed = closed;
	apply->closed_arg = arg;
	apply_interrupt(apply);
	apply_step(apply);
}
