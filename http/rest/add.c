/*
 * POST /add: files, folders, links and CAR files.
 *
 * Normal path: rest_begin_add checks the options, and add_plan whether the content can be pinned.
 * rest_take_add and add_read pass the form to this peer's Kubo while it arrives. Kubo builds the
 * content, and pins it within a guard (add_form.h) before it can collect garbage; on_added
 * collects the reply. add_pins.c pins the root, unless a user has done so. Then add_pin pins the
 * root in the cluster, the tracker takes Kubo's pin over, and on_pinned replies. So the content
 * is pinned at all times: here, until all peers that are to hold it have pinned it.
 *
 * A failure is replied with its reason, and the tracker unpins what Kubo has pinned for the
 * request. The same happens if the client disconnects before it has sent everything.
 */
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/peer_names.h"
#include "cluster/pins/change.h"
#include "cluster/pins/uploads.h"
#include "http/rest/rest.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "http/internal.h"
#include "http/pin_options.h"
#include "http/rest/add_form.h"
#include "http/rest/add_lines.h"
#include "http/rest/add_pins.h"
#include "tracker/space.h"
#include "tracker/tracker.h"
#include "util/container.h"

#define FORM "multipart/form-data"
#define BODY_WAITING_MAX (1u << 20) /* bytes of the body that wait for Kubo */
#define BUSY_MS 2000                /* between two attempts to pin during an import */
#define ROOTS_MAX 10000             /* files and folders that are added without a common folder */

struct add {
	struct http_request *rq; /* NULL: the request has ended */
	struct http_front *front;
	struct add_options opt;
	struct kubo *kubo;      /* a client for this request only */
	struct kubo_call *call; /* the call that adds; NULL: it has ended */
	struct add_form form;
	struct buf body; /* bytes from body_at on are not sent yet */
	size_t body_at;
	bool body_ended;
	struct add_pins pins;
	struct kubo_added car;
	struct add_lines lines;
	uv_timer_t again; /* pins in the cluster again */
	bool ended;       /* the reply is complete */
	struct err error;
};

/* Passes the roots to the tracker, which unpins those that the cluster has not pinned. */
static void hand_over(struct add *add)
{
	if (!add->front->stopping)
		add_pins_end(&add->pins);
}

static void on_timer_closed(uv_handle_t *handle)
{
	struct add *add = container_of((uv_timer_t *)handle, struct add, again);

	add_pins_deinit(&add->pins);
	add_form_deinit(&add->form);
	buf_deinit(&add->body);
	add_lines_deinit(&add->lines);
	free(add);
}

static void add_free(void *arg)
{
	struct add *add = arg;

	uv_close((uv_handle_t *)&add->again, on_timer_closed);
}

/* After the last call of Kubo. */
static void add_on_closed(void *arg)
{
	struct add *add = arg;

	hand_over(add);
	add_pins_end_guards(&add->pins, add->front, add_free, add);
}

/* ---- the reply ---- */

static int next_lines(struct http_request *rq, struct buf *out, struct err *e)
{
	struct add *add = rq->arg;
	int r = add_lines_next(&add->lines, out);

	if (r != 0)
		return r;
	if (!add->ended)
		return -EAGAIN;
	*e = add->error;
	return add->error.code;
}

static void add_fail(struct add *add, int status, const struct err *e)
{
	if (add->error.code)
		return;
	if (e && e->code)
		add->error = *e;
	else
		err_sys(&add->error, status, "adding content");
	rest_set_reason(&add->error);
}

static void add_reply(struct add *add)
{
	struct http_request *rq = add->rq;
	int r = add_lines_end(&add->lines);

	if (r < 0)
		add_fail(add, r, NULL);
	add->ended = true;
	if (add->lines.live) {
		http_stream_ready(rq);
		return;
	}
	if (add->error.code) {
		http_fail_as(rq, 500, &add->error);
		return;
	}
	http_reply_stream(rq, next_lines, false);
	http_header(rq, "Cache-Control", "no-cache");
	if (add->opt.stream)
		http_header(rq, "X-Chunked-Output", "1");
}

/* Progress is sent at once if the client asked for it. */
static int add_report(struct add *add, const struct kubo_added *added)
{
	int r = add_lines_report(&add->lines, added);

	if (r < 0 || !add->rq || !add->opt.stream || !add->opt.kubo.progress)
		return r;
	if (add->lines.live)
		http_stream_ready(add->rq);
	else
		add->lines.live = http_reply_live(add->rq, next_lines);
	return 0;
}

/* ---- the cluster ---- */

static int read_item(const struct http_request *rq, const struct add_options *opt,
		     struct cluster_item *item, struct err *e)
{
	struct pin *pin = &item->pin;
	int r = rest_pin_options(&rq->query, item, e);

	if (r == 0)
		r = cluster_find_named(rq->cluster, pin, e);
	item->adds = true;
	pin->pin_update = (struct cid){ 0 };
	item->keys.given &= ~(unsigned)PIN_KEY_PIN_UPDATE;
	if (r < 0 || !opt->local || pin->n_user_allocations > 0)
		return r;
	pin->user_allocations = pin_grow(pin, NULL, 0, sizeof(*pin->user_allocations));
	if (!pin->user_allocations)
		return -ENOMEM;
	pin->user_allocations[0] = cluster_options(rq->cluster)->self;
	pin->n_user_allocations = 1;
	item->keys.given |= PIN_KEY_USER_ALLOCATIONS;
	return 0;
}

/* Determines the allocations of @item for the reply, or the reason why it cannot be pinned. */
static int add_plan(struct add *add, const struct cluster_item *item)
{
	struct peerid *peers = NULL;
	size_t n = 0;
	int r = uploads_peers(add->pins.cluster, item, &peers, &n, &add->error);

	if (r == 0)
		r = add_lines_set_peers(&add->lines, peers, n);
	free(peers);
	if (r < 0)
		rest_set_reason(&add->error);
	return r;
}

static void end_with(struct add *add, int status, const struct err *e)
{
	if (status < 0)
		add_fail(add, status, e);
	hand_over(add);
	add_reply(add);
}

static void on_again(uv_timer_t *timer);
static void on_secured(void *arg, int status, const struct err *e);

/* The cluster accepts no changes during an import or a large batch, or while this peer receives the
 * pinset. The upload may have taken hours, so it waits. Pinning a second time is harmless. */
static bool may_wait(const struct http_request *rq, int status)
{
	return status == -EBUSY || ((status == -EHOSTUNREACH || status == -ETIMEDOUT) &&
				    cluster_blocked(rq->cluster, NULL) == 0);
}

static void on_parts_recorded(struct http_request *rq, struct cluster_request *wait, int status)
{
	struct add *add = rq->arg;

	if (status == 0)
		status = add_pins_check_parts(&add->pins, &wait->error);
	end_with(add, status, &wait->error);
}

static void on_pinned(struct http_request *rq, struct cluster_request *change, int status)
{
	struct add *add = rq->arg;

	if (may_wait(rq, status)) {
		uv_timer_start(&add->again, on_again, BUSY_MS, 0);
		return;
	}
	if (status == 0)
		status = add_plan(add, &change->items[0]);
	if (status == 0 && add->front->stopping && add->opt.kubo.car)
		status = -ECANCELED;
	if (status < 0) {
		end_with(add, status, &change->error);
		return;
	}
	rest_explain_added(rq, change, &add->lines.warning);
	tracker_retry_holes(cluster_tracker(rq->cluster));
	if (add_pins_keep_parts(&add->pins))
		http_ask(rq, cluster_request_new(CLUSTER_AWAIT_UPLOADS), on_parts_recorded);
	else
		end_with(add, 0, NULL);
}

static int add_pin(struct add *add)
{
	const struct add_root *roots;
	size_t n = add_pins_roots(&add->pins, &roots);
	struct cluster_request *change = cluster_change_new(n);
	int r = change ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < n; i++) {
		cid_copy(&change->items[i].pin.cid, &roots[i].cid);
		r = read_item(add->rq, &add->opt, &change->items[i], &add->error);
	}
	if (r < 0) {
		cluster_request_free(change);
		return r;
	}
	/* The client can disconnect before the request ends, which therefore uses them, too. */
	for (size_t i = 0; i < n; i++)
		change->items[i].uploaded = roots[i].ours;
	add_pins_lend(&add->pins);
	http_ask(add->rq, change, on_pinned);
	return 0;
}

static void on_again(uv_timer_t *timer)
{
	struct add *add = container_of(timer, struct add, again);

	/* what Kubo had pinned before can have been unpinned by the import */
	if (!add->front->stopping)
		add_pins_secure(&add->pins, on_secured, add);
}

/* ---- Kubo ---- */

static void take_more(struct add *add)
{
	if (add->rq)
		http_resume(add->rq);
}

static int add_root(struct add *add, const struct cid *cid)
{
	if (add->pins.roots.len >= ROOTS_MAX * sizeof(struct add_root))
		return -E2BIG;
	return add_pins_add_root(&add->pins, cid);
}

static int add_guard(struct add *add, const struct cid *cid)
{
	return add->opt.no_pin || add->front->stopping ? 0 : add_pins_guard(&add->pins, cid);
}

static int on_added(void *arg, const struct kubo_added *added)
{
	struct add *add = arg;
	struct kubo_added sent = *added;
	enum add_form_kind kind;
	int r = 0;

	if (add->opt.kubo.car) {
		add->car.bytes += added->bytes;
		return 0;
	}
	kind = add_form_find(&add->form, added->name, &sent.name);
	if (kind == ADD_FORM_GUARD)
		return add_guard(add, &added->cid);
	if (kind == ADD_FORM_IGNORED)
		return 0;
	if (kind == ADD_FORM_ROOT && cid_defined(&added->cid))
		r = add_root(add, &added->cid);
	return r < 0 ? r : add_report(add, &sent);
}

static void on_secured(void *arg, int status, const struct err *e)
{
	struct add *add = arg;

	if (!add->rq)
		return;
	if (status == 0)
		status = add_pin(add);
	if (status < 0)
		end_with(add, status, e);
}

/* Called when Kubo has stored everything. */
static void add_finish(struct add *add)
{
	int r = 0;

	if (add->pins.roots.len == 0)
		r = err_set(&add->error, -EINVAL, "the request contains nothing to add");
	if (r < 0 || add->opt.no_pin)
		end_with(add, r, NULL);
	else
		add_pins_secure(&add->pins, on_secured, add);
}

static void finish_cars(struct add *add)
{
	const struct add_root *roots;
	size_t n = add_pins_roots(&add->pins, &roots);
	int r = 0;

	add->car.name = add->form.name;
	for (size_t i = 0; r == 0 && i < n; i++) {
		cid_copy(&add->car.cid, &roots[i].cid);
		r = add_lines_report(&add->lines, &add->car);
	}
	if (r < 0)
		end_with(add, r, NULL);
	else
		add_finish(add);
}

static void on_size(void *arg, int status, uint64_t size, bool folder, const struct err *e)
{
	struct add *add = arg;

	if (!add->rq) /* the request has ended */
		return;
	add->car.size = folder ? 0 : size;
	finish_cars(add);
}

static int read_cars(struct add *add)
{
	const struct add_car *cars = (const void *)add->form.cars.data;
	size_t n = add->form.cars.len / sizeof(*cars);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		add->car.bytes -= cars[i].added;
		r = add_root(add, &cars[i].root);
	}
	/* Like the reference, reports the size only for a UnixFS file. */
	if (r < 0 || n != 1 || cid_codec(&cars[0].root) == CODEC_RAW)
		return r;
	return kubo_size(add->kubo, &cars[0].root, on_size, add, NULL) < 0 ? 0 : 1;
}

static void on_kubo_done(void *arg, int status, const struct err *e)
{
	struct add *add = arg;

	add->call = NULL;
	take_more(add);
	if (!add->rq) {
		kubo_close(add->kubo, add_on_closed, add);
		return;
	}
	if (status == 0 && add->opt.kubo.car)
		status = read_cars(add);
	if (status < 0)
		end_with(add, status, e);
	else if (!add->opt.kubo.car)
		add_finish(add);
	else if (status == 0)
		finish_cars(add);
}

static ssize_t add_read(void *arg, void *to, size_t n)
{
	struct add *add = arg;
	struct tracker *tracker = cluster_tracker(add->pins.cluster);
	size_t left = add->body.len - add->body_at;
	struct err full = { 0 };

	if (left == 0)
		return add->body_ended ? 0 : -EAGAIN;
	n = n < left ? n : left;
	/* Kubo collects no garbage during the call, so waiting for that would not help. */
	if (tracker && tracker_room_ask(tracker, n, &full) < 0) {
		full.code = -ENOSPC;
		add_fail(add, full.code, &full);
		return full.code;
	}
	if (tracker)
		tracker_note_gc_waiter(tracker);
	memcpy(to, add->body.data + add->body_at, n);
	add->body_at += n;
	if (left - n < BODY_WAITING_MAX / 2)
		take_more(add);
	return (ssize_t)n;
}

/* ---- the request ---- */

/* If the client has disconnected, the call ends first, which tells what Kubo has pinned. */
static void add_detach(void *arg)
{
	struct add *add = arg;

	add->rq = NULL;
	uv_timer_stop(&add->again);
	if (add->call && !add->front->stopping)
		kubo_add_abort(add->call);
	else
		kubo_close(add->kubo, add_on_closed, add); /* cancels the running calls */
}

static int add_start(struct http_request *rq, const struct add_options *opt, struct add_form *form,
		     struct err *e)
{
	const struct kubo_config config = cluster_fetching_config(rq->cluster);
	struct add *add = calloc(1, sizeof(*add));
	int r = add ? kubo_new(&rq->front->loop, &config, &add->kubo, e) : -ENOMEM;

	if (r < 0) {
		free(add);
		return r;
	}
	add->rq = rq;
	add->front = rq->front;
	uv_timer_init(&add->front->loop, &add->again);
	add->opt = *opt;
	add->form = *form;
	*form = (struct add_form){ 0 };
	add->pins = (struct add_pins){ .cluster = rq->cluster,
				       .kubo = add->kubo,
				       .may_be_partial = opt->kubo.car };
	add_lines_init(&add->lines, cluster_options(rq->cluster)->data_folder, !opt->stream);
	rq->arg = add;
	rq->free_arg = add_detach;
	return 0;
}

/* Refuses content that could not be pinned before it is sent. */
static void add_begin(struct http_request *rq, const struct add_options *opt, struct add_form *form,
		      struct cluster_item *item)
{
	static const struct kubo_add_ops ops = { add_read, on_added, on_kubo_done };
	struct err e = { 0 };
	int r = add_start(rq, opt, form, &e);
	struct add *add = rq->arg;

	if (r == 0) {
		r = add_plan(add, item);
		e = add->error;
	}
	if (r == 0)
		r = kubo_add(add->kubo, &opt->kubo, &ops, add, &add->call);
	if (r < 0)
		http_fail_with(rq, r, &e);
}

void rest_begin_add(struct http_request *rq)
{
	const struct cluster_options *cluster = cluster_options(rq->cluster);
	const char *type = http_request_header(rq, "Content-Type");
	struct cluster_item item = { 0 };
	struct add_form form = { 0 };
	struct add_options opt;
	struct err e = { 0 };
	int r;

	pin_init(&item.pin);
	if (!type || strncasecmp(type, FORM, sizeof(FORM) - 1) != 0)
		r = err_set(&e, -EINVAL, "request Content-Type isn't " FORM);
	else
		r = add_options_read(&rq->query, &opt, &e);
	if (r == 0)
		r = read_item(rq, &opt, &item, &e);
	if (r == 0)
		r = add_form_init(&form, type, opt.kubo.car, opt.wrap, &e);
	opt.kubo.type = type;
	if (r < 0)
		http_fail(rq, r == -EINVAL || r == -EFBIG ? 400 : 500, "%s", e.msg);
	else if (cluster->offline)
		http_fail(rq, 500, "this peer is offline and does not use Kubo");
	else if (http_may_add(rq))
		add_begin(rq, &opt, &form, &item);
	add_form_deinit(&form);
	pin_deinit(&item.pin);
}

/* Records the guards of CAR files before Kubo can have pinned them. */
static int guard_cars(struct add *add, size_t known)
{
	const struct add_car *cars = (const void *)add->form.cars.data;
	size_t n = add->form.cars.len / sizeof(*cars);
	int r = 0;

	for (size_t i = known; r == 0 && i < n; i++)
		r = add_guard(add, &cars[i].guard);
	return r;
}

static int add_keep(struct add *add, const void *data, size_t n)
{
	size_t waiting = add->body.len - add->body_at;
	size_t cars = add->form.cars.len / sizeof(struct add_car);
	int r;

	/* Makes room by removing the bytes that were sent. */
	if (add->body_at > 0 && add->body_at >= waiting) {
		memmove(add->body.data, add->body.data + add->body_at, waiting);
		add->body.len = waiting;
		add->body_at = 0;
	}
	r = add_form_feed(&add->form, data, n, &add->body, &add->error);
	return r < 0 ? r : guard_cars(add, cars);
}

size_t rest_take_add(struct http_request *rq, const void *data, size_t n)
{
	struct add *add = rq->arg;
	int r;

	if (!add->call || add->error.code)
		return n;
	if (add->body.len - add->body_at >= BODY_WAITING_MAX) {
		http_pause(rq);
		return 0;
	}
	r = add_keep(add, data, n);
	if (r < 0) {
		add_fail(add, r, NULL);
		kubo_cancel(add->call);
	} else {
		kubo_add_continue(add->call);
	}
	return n;
}

void rest_post_add(struct http_request *rq)
{
	struct add *add = rq->arg;

	add->body_ended = true;
	if (!add->call)
		return;
	if (add_form_end(&add->form, &add->body) < 0)
		kubo_cancel(add->call);
	else
		kubo_add_continue(add->call);
}
