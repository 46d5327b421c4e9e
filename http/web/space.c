/* The routes of the view "Space": what fills the disk of this peer's Kubo. */
#include "tracker/space.h"
#include "cluster/context/options.h"
#include "cluster/members/members_json.h"
#include "cluster/usage/usage.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "tracker/kubo.h"
#include "util/clock.h"

static json_t *describe_bytes(struct usage_bytes bytes)
{
	return json_pack("{sIsI}", "present", (json_int_t)bytes.present, "earlier",
			 (json_int_t)bytes.earlier);
}

/* Adds the members of @more to @object. It takes both references, and accepts and passes on NULL.
 */
static json_t *merge(json_t *object, json_t *more)
{
	if (json_object_update_new(object, more) == 0)
		return object;
	json_decref(object);
	return NULL;
}

static json_t *describe_row(const struct usage_row *row)
{
	const bool is_pin = cid_defined(&row->cid);

	return merge(json_pack("{sssoss*sIsb}", "kind", is_pin ? "pin" : "folder", "name",
			       is_pin ? shown_text(row->name) : files_escape(row->name), "cid",
			       is_pin ? cid_text(&row->cid).s : NULL, "size", (json_int_t)row->size,
			       "is_removed", row->is_removed),
		     describe_bytes(row->bytes));
}

static json_t *describe_report(const struct usage_report *report, bool is_outdated)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < report->n_rows; i++) {
		if (json_array_append_new(rows, describe_row(&report->rows[i])) < 0) {
			json_decref(rows);
			return NULL;
		}
	}
	return merge(json_pack("{sIsbsIsososo}", "time_ms",
			       (json_int_t)(report->time_ns / NS_PER_MS), "is_outdated",
			       is_outdated, "rest", (json_int_t)report->rest, "shared",
			       describe_bytes(report->shared), "others",
			       merge(json_pack("{sI}", "rows", (json_int_t)report->n_others),
				     describe_bytes(report->others)),
			       "rows", rows),
		     describe_bytes(report->total));
}

static json_t *describe_progress(const struct usage_state *state)
{
	static const char *const stages[] = { [USAGE_STORING] = "storing",
					      [USAGE_MARKING] = "reading",
					      [USAGE_MEASURING] = "measuring" };

	if (state->stage == USAGE_IDLE)
		return json_null();
	return json_pack("{sssIsIsI}", "stage", stages[state->stage], "done",
			 (json_int_t)state->n_done, "total", (json_int_t)state->n_steps, "blocks",
			 (json_int_t)state->n_blocks);
}

static json_t *describe_number(bool is_known, uint64_t number)
{
	return is_known ? json_integer((json_int_t)number) : json_null();
}

void web_get_space(struct http_request *rq)
{
	struct tracker *tracker = cluster_tracker(rq->cluster);
	uint64_t used = 0, available = 0;
	const bool is_known = tracker_kubo_space(tracker, &used, &available);
	const int64_t freed = tracker ? tracker_gc_freed_bytes(tracker) : -1;
	struct usage_state state;
	struct store_info info;

	store_info_read(cluster_store(rq->cluster), &info);
	usage_state(rq->cluster, &state);
	http_reply_value(
	    rq, json_pack(
		    "{sosososIsbsbsososo}", "freed_bytes",
		    describe_number(freed >= 0, (uint64_t)freed), "used",
		    describe_number(is_known, used), "free", describe_number(is_known, available),
		    "pins", (json_int_t)info.pins, "can_count", http_may(rq, RIGHT_WRITE),
		    "can_free", !web_is_read_only(rq) && http_may_end_records(rq), "counting",
		    describe_progress(&state), "error",
		    state.error.code ? shown_text(state.error.msg) : json_null(), "count",
		    state.report ? describe_report(state.report, state.is_outdated) : json_null()));
	usage_report_unref(state.report);
}

static void on_counted(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0)
		http_reply_answer(rq, peer_rq, status);
	else
		web_get_space(rq);
}

void web_post_count(struct http_request *rq)
{
	http_ask(rq, usage_request(), on_counted);
}
