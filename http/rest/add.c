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
#include "cluster/tracker/tracker.h"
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
static void hand_over(struct add *x)
{
	if (!x->front->stopping)
		add_pins_end(&x->pins);
}

static void on_timer_closed(uv_handle_t *h)
{
	struct add *x = container_of((uv_timer_t *)h, struct add, again);

	add_pins_deinit(&x->pins);
	add_form_deinit(&x->form);
	buf_deinit(&x->body);
	add_lines_deinit(&x->lines);
	free(x);
}

static void add_free(void *arg)
{
	struct add *x = arg;

	uv_close((uv_handle_t *)&x->again, on_timer_closed);
}

/* After the last call of Kubo. */
static void add_on_closed(void *arg)
{
	struct add *x = arg;

	hand_over(x);
	add_pins_end_guards(&x->pins, x->front, add_free, x);
}

/* ---- the reply ---- */

static int next_lines(struct http_request *rq, struct buf *out, struct err *e)
{
	struct add *x = rq->arg;
	int r = add_lines_next(&x->lines, out);

	if (r != 0)
		return r;
	if (!x->ended)
		return -EAGAIN;
	*e = x->error;
	return x->error.code;
}

static void add_fail(struct add *x, int status, const struct err *e)
{
	if (x->error.code)
		return;
	if (e && e->code)
		x->error = *e;
	else
		err_sys(&x->error, status, "adding content");
	rest_set_reason(&x->error);
}

static void add_reply(struct add *x)
{
	struct http_request *rq = x->rq;
	int r = add_lines_end(&x->lines);

	if (r < 0)
		add_fail(x, r, NULL);
	x->ended = true;
	if (x->lines.live) {
		http_stream_ready(rq);
		return;
	}
	if (x->error.code) {
		http_fail(rq, 500, "%s", x->error.msg);
		return;
	}
	http_reply_stream(rq, next_lines, false);
	http_header(rq, "Cache-Control", "no-cache");
	if (x->opt.stream)
		http_header(rq, "X-Chunked-Output", "1");
}

/* Progress is sent at once if the client asked for it. */
static int add_report(struct add *x, const struct kubo_added *a)
{
	int r = add_lines_report(&x->lines, a);

	if (r < 0 || !x->rq || !x->opt.stream || !x->opt.kubo.progress)
		return r;
	if (x->lines.live)
		http_stream_ready(x->rq);
	else
		x->lines.live = http_reply_live(x->rq, next_lines);
	return 0;
}

/* ---- the cluster ---- */

static int read_item(const struct http_request *rq, const struct add_options *opt,
		     struct cluster_item *item, struct err *e)
{
	struct pin *p = &item->pin;
	int r = rest_pin_options(&rq->query, item, e);

	if (r == 0)
		r = cluster_find_named(rq->cluster, p, e);
	item->adds = true;
	p->pin_update = (struct cid){ 0 };
	item->keys.given &= ~(unsigned)PIN_KEY_PIN_UPDATE;
	if (r < 0 || !opt->local || p->n_user_allocations > 0)
		return r;
	p->user_allocations = pin_grow(p, NULL, 0, sizeof(*p->user_allocations));
	if (!p->user_allocations)
		return -ENOMEM;
	p->user_allocations[0] = cluster_options(rq->cluster)->self;
	p->n_user_allocations = 1;
	item->keys.given |= PIN_KEY_USER_ALLOCATIONS;
	return 0;
}

/* Determines the allocations of @item for the reply, or the reason why it cannot be pinned. */
static int add_plan(struct add *x, const struct cluster_item *item)
{
	struct peerid *peers = NULL;
	size_t n = 0;
	int r = uploads_peers(x->pins.cluster, item, &peers, &n, &x->error);

	if (r == 0)
		r = add_lines_set_peers(&x->lines, peers, n);
	free(peers);
	if (r < 0)
		rest_set_reason(&x->error);
	return r;
}

static void end_with(struct add *x, int status, const struct err *e)
{
	if (status < 0)
		add_fail(x, status, e);
	hand_over(x);
	add_reply(x);
}

static void on_again(uv_timer_t *t);
static void on_secured(void *arg, int status, const struct err *e);

/* The cluster accepts no changes during an import or a large batch, or while this peer receives the
 * pinset. The upload may have taken hours, so it waits. Pinning a second time is harmless. */
static bool may_wait(const struct http_request *rq, int status)
{
	return status == -EBUSY || ((status == -EHOSTUNREACH || status == -ETIMEDOUT) &&
				    cluster_blocked(rq->cluster, NULL) == 0);
}

static void on_pinned(struct http_request *rq, struct cluster_request *cr, int status)
{
	struct add *x = rq->arg;

	if (may_wait(rq, status)) {
		uv_timer_start(&x->again, on_again, BUSY_MS, 0);
		return;
	}
	if (status == 0)
		status = add_plan(x, &cr->items[0]);
	if (status == 0)
		rest_explain_added(rq, cr, &x->lines.warning);
	end_with(x, status, &cr->error);
}

static int add_pin(struct add *x)
{
	const struct add_root *roots;
	size_t n = add_pins_roots(&x->pins, &roots);
	struct cluster_request *cr = cluster_change_new(n);
	int r = cr ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < n; i++) {
		cid_copy(&cr->items[i].pin.cid, &roots[i].cid);
		r = read_item(x->rq, &x->opt, &cr->items[i], &x->error);
	}
	if (r < 0) {
		cluster_request_free(cr);
		return r;
	}
	/* The client can disconnect before the request ends, which therefore uses them, too. */
	for (size_t i = 0; i < n; i++)
		cr->items[i].uploaded = roots[i].ours;
	add_pins_lend(&x->pins);
	http_ask(x->rq, cr, on_pinned);
	return 0;
}

static void on_again(uv_timer_t *t)
{
	struct add *x = container_of(t, struct add, again);

	/* what Kubo had pinned before can have been unpinned by the import */
	if (!x->front->stopping)
		add_pins_secure(&x->pins, on_secured, x);
}

/* ---- Kubo ---- */

static void take_more(struct add *x)
{
	if (x->rq)
		http_resume(x->rq);
}

static int add_root(struct add *x, const struct cid *cid)
{
	if (x->pins.roots.len >= ROOTS_MAX * sizeof(struct add_root))
		return -E2BIG;
	return add_pins_add_root(&x->pins, cid);
}

static int add_guard(struct add *x, const struct cid *cid)
{
	return x->opt.no_pin || x->front->stopping ? 0 : add_pins_guard(&x->pins, cid);
}

static int on_added(void *arg, const struct kubo_added *a)
{
	struct add *x = arg;
	struct kubo_added sent = *a;
	enum add_form_kind kind;
	int r = 0;

	if (x->opt.kubo.car) {
		x->car.bytes += a->bytes;
		return 0;
	}
	kind = add_form_find(&x->form, a->name, &sent.name);
	if (kind == ADD_FORM_GUARD)
		return add_guard(x, &a->cid);
	if (kind == ADD_FORM_IGNORED)
		return 0;
	if (kind == ADD_FORM_ROOT && cid_defined(&a->cid))
		r = add_root(x, &a->cid);
	return r < 0 ? r : add_report(x, &sent);
}

static void on_secured(void *arg, int status, const struct err *e)
{
	struct add *x = arg;

	if (!x->rq)
		return;
	if (status == 0)
		status = add_pin(x);
	if (status < 0)
		end_with(x, status, e);
}

/* Called when Kubo has stored everything. */
static void add_finish(struct add *x)
{
	int r = 0;

	if (x->pins.roots.len == 0)
		r = err_set(&x->error, -EINVAL, "the request contains nothing to add");
	if (r < 0 || x->opt.no_pin)
		end_with(x, r, NULL);
	else
		add_pins_secure(&x->pins, on_secured, x);
}

static void finish_cars(struct add *x)
{
	const struct add_root *roots;
	size_t n = add_pins_roots(&x->pins, &roots);
	int r = 0;

	x->car.name = x->form.name;
	for (size_t i = 0; r == 0 && i < n; i++) {
		cid_copy(&x->car.cid, &roots[i].cid);
		r = add_lines_report(&x->lines, &x->car);
	}
	if (r < 0)
		end_with(x, r, NULL);
	else
		add_finish(x);
}

static void on_size(void *arg, int status, uint64_t size, bool folder, const struct err *e)
{
	struct add *x = arg;

	if (!x->rq) /* the request has ended */
		return;
	x->car.size = folder ? 0 : size;
	finish_cars(x);
}

static int read_cars(struct add *x)
{
	const struct add_car *cars = (const void *)x->form.cars.data;
	size_t n = x->form.cars.len / sizeof(*cars);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		x->car.bytes -= cars[i].added;
		r = add_root(x, &cars[i].root);
	}
	/* Like the reference, reports the size only for a UnixFS file. */
	if (r < 0 || n != 1 || cid_codec(&cars[0].root) == CODEC_RAW)
		return r;
	return kubo_size(x->kubo, &cars[0].root, on_size, x, NULL) < 0 ? 0 : 1;
}

static void on_kubo_done(void *arg, int status, const struct err *e)
{
	struct add *x = arg;

	x->call = NULL;
	take_more(x);
	if (!x->rq) {
		kubo_close(x->kubo, add_on_closed, x);
		return;
	}
	if (status == 0 && x->opt.kubo.car)
		status = read_cars(x);
	if (status < 0)
		end_with(x, status, e);
	else if (!x->opt.kubo.car)
		add_finish(x);
	else if (status == 0)
		finish_cars(x);
}

static ssize_t add_read(void *arg, void *to, size_t n)
{
	struct add *x = arg;
	struct tracker *tracker = cluster_tracker(x->pins.cluster);
	size_t left = x->body.len - x->body_at;
	struct err full = { 0 };

	if (left == 0)
		return x->body_ended ? 0 : -EAGAIN;
	n = n < left ? n : left;
	/* Kubo collects no garbage during the call, so waiting for that would not help. */
	if (tracker && tracker_room_ask(tracker, n, &full) < 0) {
		full.code = -ENOSPC;
		add_fail(x, full.code, &full);
		return full.code;
	}
	memcpy(to, x->body.data + x->body_at, n);
	x->body_at += n;
	if (left - n < BODY_WAITING_MAX / 2)
		take_more(x);
	return (ssize_t)n;
}

/* ---- the request ---- */

/* If the client has disconnected, the call ends first, which tells what Kubo has pinned. */
static void add_detach(void *arg)
{
	struct add *x = arg;

	x->rq = NULL;
	uv_timer_stop(&x->again);
	if (x->call && !x->front->stopping)
		kubo_add_abort(x->call);
	else
		kubo_close(x->kubo, add_on_closed, x); /* cancels the running calls */
}

static int add_start(struct http_request *rq, const struct add_options *opt, struct add_form *form,
		     struct err *e)
{
	const struct cluster_options *cluster = cluster_options(rq->cluster);
	struct add *x = calloc(1, sizeof(*x));
	int r = x ? kubo_new(&rq->front->loop, cluster->kubo_config, &x->kubo, e) : -ENOMEM;

	if (r < 0) {
		free(x);
		return r;
	}
	x->rq = rq;
	x->front = rq->front;
	uv_timer_init(&x->front->loop, &x->again);
	x->opt = *opt;
	x->form = *form;
	*form = (struct add_form){ 0 };
	x->pins = (struct add_pins){ .cluster = rq->cluster, .kubo = x->kubo };
	add_lines_init(&x->lines, cluster->data_folder, !opt->stream);
	rq->arg = x;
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
	struct add *x = rq->arg;

	if (r == 0) {
		r = add_plan(x, item);
		e = x->error;
	}
	if (r == 0)
		r = kubo_add(x->kubo, &opt->kubo, &ops, x, &x->call);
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
	else if (cluster->config->follower_mode)
		http_fail(rq, 500, HTTP_FOLLOWER);
	else
		add_begin(rq, &opt, &form, &item);
	add_form_deinit(&form);
	pin_deinit(&item.pin);
}

/* Records the guards of CAR files before Kubo can have pinned them. */
static int guard_cars(struct add *x, size_t known)
{
	const struct add_car *cars = (const void *)x->form.cars.data;
	size_t n = x->form.cars.len / sizeof(*cars);
	int r = 0;

	for (size_t i = known; r == 0 && i < n; i++)
		r = add_guard(x, &cars[i].guard);
	return r;
}

static int add_keep(struct add *x, const void *p, size_t n)
{
	size_t waiting = x->body.len - x->body_at;
	size_t cars = x->form.cars.len / sizeof(struct add_car);
	int r;

	/* Makes room by removing the bytes that were sent. */
	if (x->body_at > 0 && x->body_at >= waiting) {
		memmove(x->body.data, x->body.data + x->body_at, waiting);
		x->body.len = waiting;
		x->body_at = 0;
	}
	r = add_form_feed(&x->form, p, n, &x->body, &x->error);
	return r < 0 ? r : guard_cars(x, cars);
}

size_t rest_take_add(struct http_request *rq, const void *p, size_t n)
{
	struct add *x = rq->arg;
	int r;

	if (!x->call || x->error.code)
		return n;
	if (x->body.len - x->body_at >= BODY_WAITING_MAX) {
		http_pause(rq);
		return 0;
	}
	r = add_keep(x, p, n);
	if (r < 0) {
		add_fail(x, r, NULL);
		kubo_cancel(x->call);
	} else {
		kubo_add_continue(x->call);
	}
	return n;
}

void rest_post_add(struct http_request *rq)
{
	struct add *x = rq->arg;

	x->body_ended = true;
	if (!x->call)
		return;
	if (add_form_end(&x->form, &x->body) < 0)
		kubo_cancel(x->call);
	else
		kubo_add_continue(x->call);
}
