/*
 * The list of pins on the web page, with their status in the whole cluster.
 *
 * First the members are asked which pins they have not pinned. Then one scan of the pinset counts
 * the pins that match, and keeps the first ones of the wanted order, which are written.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/internal.h"
#include "http/pin_options.h"
#include "http/web/job.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/version_info.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/rfc3339.h"

#define ASK_EVERY_MS 5000 /* at least; and three times as long as the answer took */
#define PATIENCE_MS 2000  /* how long listings wait for the answer */
#define ROWS_MAX 10000
#define CIDS_MAX 100000

enum order {
	BY_TIME,
	BY_NAME,
	BY_STATUS,
};

/* The most urgent first. The status of a pin is the first one that a peer with the pin has; the
 * last one if no such peer is up. */
static const enum status urgency[] = { STATUS_PIN_ERROR, STATUS_PIN_QUEUED, STATUS_PINNING,
				       STATUS_PINNED,    STATUS_SHARDED,    STATUS_CLUSTER_ERROR };

struct found {
	uint64_t serial;
	int64_t time;
	int urgency; /* index of its status */
	char *name;  /* folded; NULL: not needed */
};

/* What the listings share. */
struct view {
	struct cluster_replies *unfinished; /* of the other members */
	int64_t asked_ms, next_ms;
	struct http_asked *asked; /* the other members are; NULL: they are not */
	struct list waiting;      /* listings that wait for the answer */
	uv_timer_t patience;
};

struct listing {
	struct http_request *rq;
	struct view *view;
	struct list link;          /* in the view's list of waiting ones */
	const struct store_txn *t; /* of this turn */

	/* The query. */
	struct web_search search;
	uint32_t filter; /* bits 1 << status; 0: all */
	bool too_few;    /* only pins with too few copies */
	enum order order;
	bool reverse, only_cids, hides_versions;
	size_t limit;

	/* The scan. */
	bool known; /* the other members had answered: before that, their pins seem lost */
	bool scanned;
	uint64_t serial; /* of the last pin that was examined */
	uint64_t matches;
	uint64_t hidden; /* These earlier versions would match, too. */
	uint64_t by_urgency[ARRAY_LEN(urgency)], with_too_few; /* with BY_STATUS */
	struct found *rows; /* the first ones of the wanted order; twice the limit at most */
	size_t n, n_sorted, n_written;
	struct pin pin;
	struct buf out;
};

/* ---- status ---- */

/* Returns the index in urgency. @x->pin is the value of @row. */
static int status_of(struct listing *x, const struct pin_row *row, char reason[CLUSTER_REASON_MAX])
{
	uint32_t holders;
	int r = cluster_holders(x->rq->cluster, x->t, row, &x->pin, x->view->unfinished, &holders,
				reason);

	if (r < 0)
		return r;
	if (holders & 1u << STATUS_UNDEFINED) /* members name only pins that are not pinned */
		holders |= 1u << STATUS_PINNED;
	if (holders & 1u << STATUS_UNEXPECTEDLY_UNPINNED) /* queued again */
		holders |= 1u << STATUS_PIN_QUEUED;
	while (r < (int)ARRAY_LEN(urgency) - 1 && !(holders & 1u << urgency[r]))
		r++;
	return r;
}

static int find_copies(struct listing *x, const struct pin_row *row, struct cluster_copies *ret)
{
	*ret = (struct cluster_copies){ 0 };
	if (!x->view->unfinished)
		return 0; /* no member has replied yet */
	return cluster_copies(x->rq->cluster, x->t, row, &x->pin, x->view->unfinished, ret);
}

/* ---- order ---- */

static int compare(const void *a, const void *b, void *arg)
{
	const struct found *l = a, *r = b;
	const struct listing *x = arg;
	int newer = l->time != r->time ? (l->time < r->time) - (l->time > r->time)
				       : (l->serial < r->serial) - (l->serial > r->serial);
	int c = -newer;

	if (x->order == BY_NAME && !*l->name != !*r->name)
		return *l->name ? -1 : 1; /* pins without a name are always last */
	if (x->order == BY_NAME)
		c = strverscmp(l->name, r->name);
	else if (x->order == BY_STATUS)
		c = l->urgency - r->urgency;
	return c == 0 ? newer : x->reverse ? -c : c;
}

/* Sorts the rows, and keeps those up to the limit. */
static void sort(struct listing *x)
{
	qsort_r(x->rows, x->n, sizeof(*x->rows), compare, x);
	while (x->n > x->limit)
		free(x->rows[--x->n].name);
	x->n_sorted = x->n;
}

static int keep(struct listing *x, struct found *row)
{
	x->matches++;
	x->by_urgency[row->urgency]++;
	if (x->n_sorted == x->limit && compare(row, &x->rows[x->limit - 1], x) > 0)
		return 0;
	if (row->name && !(row->name = strdup(row->name)))
		return -ENOMEM;
	x->rows[x->n++] = *row;
	if (x->n == 2 * x->limit)
		sort(x);
	return 0;
}

/* ---- the scan ---- */

static int64_t time_of(const struct pin_row *row)
{
	return row->timestamp ? row->timestamp : row->changed_ns / NS_PER_S;
}

static bool is_hidden(struct listing *x, const struct pin_row *row)
{
	return x->hides_versions && version_info_may_be_in(row->value, row->value_len) &&
	       pinset_decode(row, &x->pin, NULL) == 0 && version_pin_is_earlier(&x->pin);
}

static int examine(void *arg, const struct pin_row *row)
{
	struct listing *x = arg;
	struct found found = { .serial = row->serial, .time = time_of(row) };
	struct cluster_copies copies = { 0 };
	const bool hidden = is_hidden(x, row);
	int r = 1;

	if (x->search.text.len > 0 || x->filter || x->too_few || x->order != BY_TIME) {
		r = pinset_decode(row, &x->pin, NULL);
		if (r < 0)
			return r == -ENOMEM ? r : 0; /* unreadable pins are not listed */
		r = 1;
	}
	if (x->search.text.len > 0 || x->order == BY_NAME) {
		r = web_search_finds(&x->search, &x->pin);
		found.name = x->order == BY_NAME ? (char *)x->search.name.data : NULL;
	}
	if (r == 1 && (x->filter || x->order == BY_STATUS)) {
		r = status_of(x, row, NULL);
		if (r < 0)
			return r;
		found.urgency = r;
		r = !x->filter || x->filter & 1u << urgency[r];
	}
	if (r == 1 && (x->too_few || x->order == BY_STATUS)) {
		r = find_copies(x, row, &copies);
		if (r < 0)
			return r;
		x->with_too_few += copies.too_few && !hidden;
		r = !x->too_few || copies.too_few;
	}
	if (r != 1)
		return r;
	x->hidden += hidden;
	return hidden ? 0 : keep(x, &found);
}

static void view_free(uv_handle_t *patience)
{
	struct view *view = container_of((uv_timer_t *)patience, struct view, patience);

	cluster_replies_free(view->unfinished);
	free(view);
}

void web_stop(struct http_server *server)
{
	struct view *view = server->state;

	jobs_stop(server->front);
	if (!view)
		return;
	http_ask_forget(view->asked);
	uv_close((uv_handle_t *)&view->patience, view_free);
}

static struct view *view_of(struct http_server *server)
{
	struct view *view = server->state;

	if (view)
		return view;
	server->state = view = calloc(1, sizeof(*view));
	if (view) {
		list_init(&view->waiting);
		uv_timer_init(&server->front->loop, &view->patience);
	}
	return view;
}

/* ---- the reply ---- */

static int write_row(struct listing *x, const struct pin_row *row)
{
	char cid[CID_TEXT_MAX + 1], time[RFC3339_LEN];
	const char *comma = x->out.data[x->out.len - 1] == '[' ? "" : ",";
	char reason[CLUSTER_REASON_MAX];
	const struct pin_meta *replaced;
	struct cluster_copies copies;
	const struct pin *p = &x->pin;
	const char *status;
	int r = pinset_decode(row, &x->pin, NULL);

	if (r < 0)
		return r;
	cid_format(&p->cid, cid);
	if (x->only_cids)
		return json_print(&x->out, "%r%s", comma, cid);
	r = find_copies(x, row, &copies);
	if (r == 0)
		r = status_of(x, row, reason);
	if (r < 0)
		return r;
	status = urgency[r] != STATUS_CLUSTER_ERROR || x->known ? status_name(urgency[r]) : "";
	rfc3339_format(time_of(row), time);
	r = json_print(&x->out, "%r{\"cid\":%s,\"name\":%t,\"status\":%s,\"error\":%s,\"time\":%t,",
		       comma, cid, p->name.p, p->name.n, status, reason, time, sizeof(time));
	if (r == 0 && p->expire_at != PIN_TIME_UNSET) {
		rfc3339_format(p->expire_at, time);
		r = json_print(&x->out, "\"expire_at\":%t,", time, sizeof(time));
	}
	replaced = version_pin_is_earlier(p) ? pin_find_metadata(p, VERSION_REPLACED_KEY) : NULL;
	if (r == 0 && replaced)
		r = json_print(&x->out, "\"replaced\":%t,", replaced->value.p, replaced->value.n);
	return r < 0 ? r
		     : buf_printf(&x->out, "\"copies\":[%u,%u],\"too_few\":%s}", copies.present,
				  copies.wanted, copies.too_few ? "true" : "false");
}

static int write_rows(struct listing *x)
{
	struct pin_row row;
	int r = 0;

	for (unsigned i = 0; r == 0 && x->n_written < x->n && i < PINSET_TURN_ROWS; i++) {
		r = pinset_row(x->t, x->rows[x->n_written++].serial, &row);
		r = r == -ENOENT ? 0 : r < 0 ? r : write_row(x, &row);
	}
	if (r < 0 || x->n_written < x->n)
		return r < 0 ? r : 1;
	r = buf_printf(&x->out, "],\"matches\":%" PRIu64 ",\"of\":%" PRIu64, x->matches,
		       store_info(x->t)->pins);
	if (r == 0 && x->hides_versions)
		r = buf_printf(&x->out, ",\"hidden\":%" PRIu64, x->hidden);
	if (r == 0 && !x->only_cids)
		r = buf_printf(&x->out, ",\"known\":%s", x->known ? "true" : "false");
	if (r == 0 && x->order == BY_STATUS)
		r = buf_printf(&x->out, ",\"too_few\":%" PRIu64, x->with_too_few);
	for (size_t i = 0; r == 0 && x->order == BY_STATUS && i < ARRAY_LEN(urgency); i++)
		r = buf_printf(&x->out, ",\"%s\":%" PRIu64, status_name(urgency[i]),
			       x->by_urgency[i]);
	return r < 0 ? r : buf_str(&x->out, "}\n");
}

static void run(struct http_request *rq)
{
	struct listing *x = rq->arg;
	struct store_txn *t;
	int r = store_read(cluster_store(rq->cluster), &t);

	if (r == 0) {
		x->t = t;
		if (!x->scanned) {
			x->known = x->serial ? x->known : x->view->next_ms > 0;
			r = pinset_turn(t, true, &x->serial, examine, x);
			x->scanned = r == 0;
			if (r == 0)
				sort(x);
		}
		if (r == 0)
			r = write_rows(x);
		store_read_end(t);
	}
	if (r == 1) {
		http_next_turn(rq, run);
		return;
	}
	http_reply_result(rq, r, &x->out, NULL);
}

static void listing_free(void *arg)
{
	struct listing *x = arg;

	list_del(&x->link);
	while (x->n > 0)
		free(x->rows[--x->n].name);
	free(x->rows);
	pin_deinit(&x->pin);
	web_search_deinit(&x->search);
	buf_deinit(&x->out);
	free(x);
}

static int read_query(struct listing *x)
{
	static const char *const orders[] = {
		[BY_TIME] = "time", [BY_NAME] = "name", [BY_STATUS] = "status"
	};
	const struct http_query *q = &x->rq->query;
	const char *status = http_query_given(q, "status", "");
	const char *sort = http_query_given(q, "sort", "-time");

	x->only_cids = strcmp(http_query_given(q, "cids", ""), "true") == 0;
	x->limit =
	    x->only_cids ? web_limit(x->rq, CIDS_MAX, CIDS_MAX) : web_limit(x->rq, 100, ROWS_MAX);
	x->hides_versions = strcmp(http_query_given(q, "versions", ""), "hide") == 0;
	x->reverse = *sort == '-';
	x->too_few = strcmp(status, "too_few") == 0;
	while (x->order < ARRAY_LEN(orders) && strcmp(sort + x->reverse, orders[x->order]) != 0)
		x->order++;
	if (!rest_read_statuses(x->too_few ? "" : status, &x->filter) ||
	    x->order == ARRAY_LEN(orders))
		return -EINVAL;
	return web_search_read(x->rq, &x->search);
}

/* ---- the other members ---- */

static bool shows_status(const struct listing *x)
{
	return !x->only_cids || x->filter || x->too_few || x->order == BY_STATUS;
}

static void run_waiting(uv_timer_t *patience)
{
	struct view *view = container_of(patience, struct view, patience);

	uv_timer_stop(patience);
	list_each_entry_safe (struct listing, x, &view->waiting, link) {
		list_del(&x->link);
		run(x->rq);
	}
}

static void on_answer(void *arg, struct cluster_request *cr, int status)
{
	struct view *view = arg;
	int64_t now = clock_mono_ms();

	if (status == 0) { /* otherwise, the former replies count */
		cluster_replies_free(view->unfinished);
		view->unfinished = cluster_query_take(cr);
	}
	view->asked = NULL;
	view->next_ms = now + ASK_EVERY_MS + 3 * (now - view->asked_ms);
	run_waiting(&view->patience);
}

/* The answer outlives the listing, since later ones use it. */
static int ask_unfinished(struct http_request *rq, struct view *view)
{
	/* The filter lacks unexpectedly_unpinned, for which a Go peer would read all pins of its
	 * Kubo. */
	struct cluster_request *cr =
	    cluster_query_filtered(status_bit(STATUS_PIN_ERROR) | status_bit(STATUS_PIN_QUEUED) |
				   status_bit(STATUS_PINNING));

	view->asked_ms = clock_mono_ms();
	view->asked = http_ask_for(rq->front, cr, on_answer, view);
	if (!view->asked)
		return -ENOMEM;
	uv_timer_start(&view->patience, run_waiting, PATIENCE_MS, 0);
	return 0;
}

void web_get_pins(struct http_request *rq)
{
	struct listing *x = http_arg_new(rq, sizeof(*x), listing_free);
	int r;

	if (!x)
		return;
	x->rq = rq;
	x->view = view_of(rq->server);
	list_init(&x->link);
	pin_init(&x->pin);
	r = x->view ? read_query(x) : -ENOMEM;
	x->rows = r < 0 ? NULL : calloc(2 * x->limit, sizeof(*x->rows));
	if (r == 0 && !x->rows)
		r = -ENOMEM;
	if (r == 0)
		r = buf_str(&x->out, x->only_cids ? "{\"cids\":[" : "{\"pins\":[");
	if (r == 0 && shows_status(x) && !x->view->asked && clock_mono_ms() >= x->view->next_ms)
		r = ask_unfinished(rq, x->view);
	if (r == -EINVAL)
		http_fail(rq, 400, "unknown status or order");
	else if (r < 0)
		http_fail_with(rq, r, NULL);
	else if (shows_status(x) && uv_is_active((uv_handle_t *)&x->view->patience))
		list_add_tail(&x->view->waiting, &x->link);
	else
		run(rq);
}
