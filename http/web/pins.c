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
#include "http/web/archive_reader.h"
#include "http/web/job.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/rfc3339.h"

/* The pause between queries to the members is this time plus three times the duration of the last
 * query. */
#define ASK_EVERY_MS 5000
#define PATIENCE_MS 2000 /* how long listings wait for the answer */
#define ROWS_MAX 10000
#define CIDS_MAX 100000

enum order {
	BY_TIME,
	BY_NAME,
	BY_STATUS,
};

/* The statuses, the most urgent first. A pin gets the most urgent status that any of its peers
 * reports, or the last status in this list if none of its copies counts. */
static const enum status urgency[] = { STATUS_PIN_ERROR, STATUS_PIN_QUEUED, STATUS_PINNING,
				       STATUS_PINNED,    STATUS_SHARDED,    STATUS_CLUSTER_ERROR };

struct found {
	uint64_t serial;
	int64_t time;
	int urgency; /* index of its status */
	char *name;  /* case-folded; NULL if not needed */
};

/* The state that all listings share. */
struct view {
	struct cluster_replies *unfinished; /* the other members' unfinished pins */
	int64_t asked_ms, next_ms;
	struct http_asked *asked; /* the pending query to the other members, or NULL */
	struct list waiting;      /* listings that wait for the answer */
	uv_timer_t patience;
};

struct listing {
	struct http_request *rq;
	struct view *view;
	struct list link;            /* entry in view.waiting */
	const struct store_txn *txn; /* read transaction of this turn */

	/* The query. */
	struct web_search search;
	uint32_t filter; /* bits 1 << status; 0: all */
	bool too_few;    /* only pins with too few copies */
	enum order order;
	bool reverse, only_cids, hides_versions;
	size_t limit;

	/* The scan. */
	bool known; /* the other members have answered; until then, their pins seem lost */
	bool scanned;
	uint64_t serial; /* serial of the last pin that was examined */
	uint64_t matches;
	uint64_t hidden; /* number of hidden earlier versions that would match */
	/* Counters for BY_STATUS. */
	uint64_t by_urgency[ARRAY_LEN(urgency)], with_too_few;
	struct found *rows; /* the first rows in the requested order; at most twice the limit */
	size_t n, n_sorted, n_written;
	struct pin pin;
	struct buf out;
};

/* ---- status ---- */

/* Returns the index in urgency, and counts the copies. @listing->pin is the value of @row. */
static int status_of(struct listing *listing, const struct pin_row *row,
		     char reason[CLUSTER_REASON_MAX], struct cluster_copies *ret)
{
	struct cluster_replies *replies = listing->view->unfinished;
	const struct cluster *cluster = listing->rq->cluster;
	uint32_t holders;
	int r =
	    cluster_holders(cluster, listing->txn, row, &listing->pin, replies, &holders, reason);

	if (r == 0)
		r = cluster_copies(cluster, listing->txn, row, &listing->pin, replies, ret);
	if (r < 0)
		return r;
	holders &= ~(1u << STATUS_PINNED);
	if (copy_sum(ret->by_state) > 0)
		holders |= 1u << STATUS_PINNED;
	if (!replies) /* no member has replied yet */
		*ret = (struct cluster_copies){ 0 };
	if (holders & 1u << STATUS_UNEXPECTEDLY_UNPINNED) /* queued again */
		holders |= 1u << STATUS_PIN_QUEUED;
	while (r < (int)ARRAY_LEN(urgency) - 1 && !(holders & 1u << urgency[r]))
		r++;
	return r;
}

/* ---- order ---- */

static int compare(const void *a, const void *b, void *arg)
{
	const struct found *left = a, *right = b;
	const struct listing *listing = arg;
	int newer = left->time != right->time
			? (left->time < right->time) - (left->time > right->time)
			: (left->serial < right->serial) - (left->serial > right->serial);
	int order = -newer;

	if (listing->order == BY_NAME && !*left->name != !*right->name)
		return *left->name ? -1 : 1; /* pins without a name are always last */
	if (listing->order == BY_NAME)
		order = strverscmp(left->name, right->name);
	else if (listing->order == BY_STATUS)
		order = left->urgency - right->urgency;
	if (order == 0)
		return newer;
	return listing->reverse ? -order : order;
}

/* Sorts the rows, and keeps those up to the limit. */
static void sort(struct listing *listing)
{
	qsort_r(listing->rows, listing->n, sizeof(*listing->rows), compare, listing);
	while (listing->n > listing->limit)
		free(listing->rows[--listing->n].name);
	listing->n_sorted = listing->n;
}

static int keep(struct listing *listing, struct found *row)
{
	listing->matches++;
	listing->by_urgency[row->urgency]++;
	if (listing->n_sorted == listing->limit &&
	    compare(row, &listing->rows[listing->limit - 1], listing) > 0)
		return 0;
	if (row->name && !(row->name = strdup(row->name)))
		return -ENOMEM;
	listing->rows[listing->n++] = *row;
	if (listing->n == 2 * listing->limit)
		sort(listing);
	return 0;
}

/* ---- the scan ---- */

static int64_t time_of(const struct pin_row *row)
{
	return row->timestamp ? row->timestamp : row->changed_ns / NS_PER_S;
}

static bool is_hidden(struct listing *listing, const struct pin_row *row)
{
	return listing->hides_versions && version_info_may_be_in(row->value, row->value_len) &&
	       pinset_decode(row, &listing->pin, NULL) == 0 &&
	       version_pin_is_earlier(&listing->pin);
}

static int examine(void *arg, const struct pin_row *row)
{
	struct listing *listing = arg;
	struct found found = { .serial = row->serial, .time = time_of(row) };
	struct cluster_copies copies = { 0 };
	const bool hidden = is_hidden(listing, row);
	int r = 1;

	if (listing->search.text.len > 0 || listing->filter || listing->too_few ||
	    listing->order != BY_TIME) {
		r = pinset_decode(row, &listing->pin, NULL);
		if (r < 0)
			return r == -ENOMEM ? r : 0; /* unreadable pins are not listed */
		r = 1;
	}
	if (listing->search.text.len > 0 || listing->order == BY_NAME) {
		r = web_search_finds(&listing->search, &listing->pin);
		found.name = listing->order == BY_NAME ? (char *)listing->search.name.data : NULL;
	}
	if (r == 1 && (listing->filter || listing->too_few || listing->order == BY_STATUS)) {
		r = status_of(listing, row, NULL, &copies);
		if (r < 0)
			return r;
		found.urgency = r;
		r = (!listing->filter || listing->filter & 1u << urgency[r]) &&
		    (!listing->too_few || copies.too_few);
		listing->with_too_few += r == 1 && copies.too_few && !hidden;
	}
	if (r != 1)
		return r;
	listing->hidden += hidden;
	return hidden ? 0 : keep(listing, &found);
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
	archive_readers_stop();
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

static int write_row(struct listing *listing, const struct pin_row *row)
{
	char cid[CID_TEXT_MAX + 1], time[RFC3339_LEN];
	const char *comma = listing->out.data[listing->out.len - 1] == '[' ? "" : ",";
	char reason[CLUSTER_REASON_MAX];
	const struct pin_meta *replaced;
	struct cluster_copies copies;
	const struct pin *pin = &listing->pin;
	const char *status;
	int r = pinset_decode(row, &listing->pin, NULL);

	if (r < 0)
		return r;
	cid_format(&pin->cid, cid);
	if (listing->only_cids)
		return json_print(&listing->out, "%r%s", comma, cid);
	r = status_of(listing, row, reason, &copies);
	if (r < 0)
		return r;
	status =
	    urgency[r] != STATUS_CLUSTER_ERROR || listing->known ? status_name(urgency[r]) : "";
	rfc3339_format(time_of(row), time);
	r = json_print(&listing->out,
		       "%r{\"cid\":%s,\"name\":%t,\"status\":%s,\"error\":%s,\"time\":%t,", comma,
		       cid, pin->name.p, pin->name.n, status, reason, time, sizeof(time));
	if (r < 0)
		return r;
	if (pin->expire_at != PIN_TIME_UNSET) {
		rfc3339_format(pin->expire_at, time);
		r = json_print(&listing->out, "\"expire_at\":%t,", time, sizeof(time));
		if (r < 0)
			return r;
	}
	replaced =
	    version_pin_is_earlier(pin) ? pin_find_metadata(pin, VERSION_REPLACED_KEY) : NULL;
	if (replaced) {
		r = json_print(&listing->out, "\"replaced\":%t,", replaced->value.p,
			       replaced->value.n);
		if (r < 0)
			return r;
	}
	return buf_printf(&listing->out, "\"copies\":[%u,%u],\"too_few\":%s}", copies.present,
			  copies.wanted, copies.too_few ? "true" : "false");
}

/* Writes the end of the reply, which follows the last row. */
static int write_totals(struct listing *listing)
{
	int r = buf_printf(&listing->out, "],\"matches\":%" PRIu64 ",\"of\":%" PRIu64,
			   listing->matches, store_info(listing->txn)->pins);

	if (r < 0)
		return r;
	if (listing->hides_versions) {
		r = buf_printf(&listing->out, ",\"hidden\":%" PRIu64, listing->hidden);
		if (r < 0)
			return r;
	}
	if (!listing->only_cids) {
		r = buf_printf(&listing->out, ",\"known\":%s", listing->known ? "true" : "false");
		if (r < 0)
			return r;
	}
	if (listing->order == BY_STATUS) {
		r = buf_printf(&listing->out, ",\"too_few\":%" PRIu64, listing->with_too_few);
		for (size_t i = 0; r == 0 && i < ARRAY_LEN(urgency); i++)
			r = buf_printf(&listing->out, ",\"%s\":%" PRIu64, status_name(urgency[i]),
				       listing->by_urgency[i]);
		if (r < 0)
			return r;
	}
	return buf_str(&listing->out, "}\n");
}

/* Writes the rows of one turn. Returns 1 if rows are left, and 0 if the reply is complete. */
static int write_rows(struct listing *listing)
{
	for (unsigned i = 0; listing->n_written < listing->n && i < PINSET_TURN_ROWS; i++) {
		struct pin_row row;
		int r = pinset_row(listing->txn, listing->rows[listing->n_written++].serial, &row);

		if (r == -ENOENT) /* The pin was removed since the scan. */
			continue;
		if (r < 0)
			return r;
		r = write_row(listing, &row);
		if (r < 0)
			return r;
	}
	return listing->n_written < listing->n ? 1 : write_totals(listing);
}

/* Does the work of one turn. Returns 1 if another turn is needed, and 0 after the last one. */
static int scan_and_write(struct listing *listing)
{
	if (!listing->scanned) {
		int r;

		if (listing->serial == 0)
			listing->known = listing->view->next_ms > 0;
		r = pinset_turn(listing->txn, true, &listing->serial, examine, listing);
		if (r != 0)
			return r;
		listing->scanned = true;
		sort(listing);
	}
	return write_rows(listing);
}

static void run(struct http_request *rq)
{
	struct listing *listing = rq->arg;
	struct store_txn *txn;
	int r = store_read(cluster_store(rq->cluster), &txn);

	if (r == 0) {
		listing->txn = txn;
		r = scan_and_write(listing);
		store_read_end(txn);
	}
	if (r == 1) {
		http_next_turn(rq, run);
		return;
	}
	http_reply_result(rq, r, &listing->out, NULL);
}

static void listing_free(void *arg)
{
	struct listing *listing = arg;

	list_del(&listing->link);
	while (listing->n > 0)
		free(listing->rows[--listing->n].name);
	free(listing->rows);
	pin_deinit(&listing->pin);
	web_search_deinit(&listing->search);
	buf_deinit(&listing->out);
	free(listing);
}

static int read_query(struct listing *listing)
{
	static const char *const orders[] = {
		[BY_TIME] = "time", [BY_NAME] = "name", [BY_STATUS] = "status"
	};
	const struct http_query *query = &listing->rq->query;
	const char *status = http_query_given(query, "status", "");
	const char *sort = http_query_given(query, "sort", "-time");

	listing->only_cids = strcmp(http_query_given(query, "cids", ""), "true") == 0;
	listing->limit = listing->only_cids ? web_limit(listing->rq, CIDS_MAX, CIDS_MAX)
					    : web_limit(listing->rq, 100, ROWS_MAX);
	listing->hides_versions = strcmp(http_query_given(query, "versions", ""), "hide") == 0;
	listing->reverse = *sort == '-';
	listing->too_few = strcmp(status, "too_few") == 0;
	while (listing->order < ARRAY_LEN(orders) &&
	       strcmp(sort + listing->reverse, orders[listing->order]) != 0)
		listing->order++;
	if (!rest_read_statuses(listing->too_few ? "" : status, &listing->filter) ||
	    listing->order == ARRAY_LEN(orders))
		return -EINVAL;
	return web_search_read(listing->rq, &listing->search);
}

/* ---- the other members ---- */

static bool shows_status(const struct listing *listing)
{
	return !listing->only_cids || listing->filter || listing->too_few ||
	       listing->order == BY_STATUS;
}

static void run_waiting(uv_timer_t *patience)
{
	struct view *view = container_of(patience, struct view, patience);

	uv_timer_stop(patience);
	list_each_entry_safe (struct listing, listing, &view->waiting, link) {
		list_del(&listing->link);
		run(listing->rq);
	}
}

static void on_answer(void *arg, struct cluster_request *peer_rq, int status)
{
	struct view *view = arg;
	int64_t now = clock_mono_ms();

	if (status == 0) { /* after a failure, the previous replies stay in use */
		cluster_replies_free(view->unfinished);
		view->unfinished = cluster_query_take(peer_rq);
	}
	view->asked = NULL;
	view->next_ms = now + ASK_EVERY_MS + 3 * (now - view->asked_ms);
	run_waiting(&view->patience);
}

/* The answer outlives the listing, because later listings reuse it. */
static int ask_unfinished(struct http_request *rq, struct view *view)
{
	struct cluster_request *peer_rq = cluster_query_copies();

	view->asked_ms = clock_mono_ms();
	view->asked = http_ask_for(rq->front, peer_rq, on_answer, view);
	if (!view->asked)
		return -ENOMEM;
	uv_timer_start(&view->patience, run_waiting, PATIENCE_MS, 0);
	return 0;
}

void web_get_pins(struct http_request *rq)
{
	struct listing *listing = http_arg_new(rq, sizeof(*listing), listing_free);
	int r;

	if (!listing)
		return;
	listing->rq = rq;
	listing->view = view_of(rq->server);
	list_init(&listing->link);
	pin_init(&listing->pin);
	r = listing->view ? read_query(listing) : -ENOMEM;
	listing->rows = r < 0 ? NULL : calloc(2 * listing->limit, sizeof(*listing->rows));
	if (r == 0 && !listing->rows)
		r = -ENOMEM;
	if (r == 0)
		r = buf_str(&listing->out, listing->only_cids ? "{\"cids\":[" : "{\"pins\":[");
	if (r == 0 && shows_status(listing) && !listing->view->asked &&
	    clock_mono_ms() >= listing->view->next_ms)
		r = ask_unfinished(rq, listing->view);
	if (r == -EINVAL)
		http_fail(rq, 400, "unknown status or order");
	else if (r < 0)
		http_fail_with(rq, r, NULL);
	else if (shows_status(listing) && uv_is_active((uv_handle_t *)&listing->view->patience))
		list_add_tail(&listing->view->waiting, &listing->link);
	else
		run(rq);
}
