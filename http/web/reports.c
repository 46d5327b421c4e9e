/* What the page needs to explain the state of a pin, and to warn before a garbage collection. */
#include <errno.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "store/versions/timeline.h"
#include "types/name.h"
#include "types/status_fault.h"

/* ---- GET /web/pins/CID/copies ---- */

static int count_copies(struct cluster *cluster, struct cluster_request *query,
			struct cluster_copies *ret)
{
	struct store_txn *txn;
	struct pin_row row;
	struct pin pin;
	int r = store_read(cluster_store(cluster), &txn);

	if (r < 0)
		return r;
	pin_init(&pin);
	r = pinset_find(txn, &query->statuses.cids[0], &row);
	if (r == 0)
		r = pinset_decode(&row, &pin, NULL);
	if (r == 0)
		r = cluster_copies(cluster, txn, &row, &pin, cluster_query_of(query)->replies, ret);
	pin_deinit(&pin);
	store_read_end(txn);
	return r == -ENOENT ? 0 : r;
}

static void on_holders(struct http_request *rq, struct cluster_request *query, int status)
{
	struct cluster_copies copies = { 0 };
	const int r = status < 0 ? status : count_copies(rq->cluster, query, &copies);

	if (r < 0)
		http_fail_with(rq, r, &query->error);
	else
		http_reply_value(
		    rq, json_pack("{sI}", "copies", (json_int_t)copy_sum(copies.by_state)));
}

void web_get_pin_copies(struct http_request *rq)
{
	struct cluster_request *query;
	struct cid cid;

	if (!http_parse_cid(rq, "Cid", &cid))
		return;
	query = cluster_query_pins(1);
	if (query)
		cid_copy(&query->statuses.cids[0], &cid);
	http_ask(rq, query, on_holders);
}

/* ---- POST /web/faults ---- */

static json_t *describe_fault(const json_t *text)
{
	const char *error = json_string_value(text);
	const size_t n = json_string_length(text);
	struct status_damage damage;

	if (status_fault_damage(error, n, &damage))
		return json_pack("{ssso?}", "kind", "damaged", "path",
				 json_stringn(damage.path, damage.path_len));
	if (status_fault(error, n) == FAULT_AWAITS_KUBO)
		return json_pack("{ssss}", "kind", "awaits_kubo", "error",
				 error + strlen(STATUS_AWAITS_KUBO));
	return json_null();
}

void web_post_faults(struct http_request *rq)
{
	json_t *errors = json_loadb((const char *)rq->body.data, rq->body.len, 0, NULL), *faults;
	int r = 0;

	if (!json_is_array(errors) || json_array_size(errors) > FILES_NAMES_MAX) {
		json_decref(errors);
		http_fail(rq, 400, "The body must be a JSON array of at most %d errors.",
			  FILES_NAMES_MAX);
		return;
	}
	faults = json_array();
	for (size_t i = 0; r == 0 && i < json_array_size(errors); i++)
		r = json_array_append_new(faults, describe_fault(json_array_get(errors, i)));
	http_reply_value(rq, r == 0 ? json_incref(faults) : NULL);
	json_decref(faults);
	json_decref(errors);
}

/* ---- GET /web/files/garbage ---- */

/* Adds the name of @timeline to one list of @reply, if a collection would end any of its records.
 */
static int add_name(const struct store_txn *txn, const struct timeline *timeline, json_t *reply)
{
	const struct span *last = &timeline->spans[timeline->n - 1];
	char folder[NAME_FOLDER_MAX + 1], name[NAME_FOLDER_MAX + 1];
	const char *list = span_is_lost(txn, last) ? "last_states" : "earlier_states";

	record_folder(&last->record, folder);
	if (!records_have(txn, &(struct record_choice){ .folder = folder, .is_unallocated = true }))
		return 0;
	name_shown(folder, strlen(folder), name);
	return json_array_append_new(json_object_get(reply, list), files_escape(name)) < 0 ? -ENOMEM
											   : 0;
}

static int reply_garbage(struct job *job, bool ends_records)
{
	json_t *reply =
	    json_pack("{s[]s[]sb}", "last_states", "earlier_states", "ends_records", ends_records);
	struct timeline timeline = { .n = 0 };
	struct store_txn *txn;
	int r = 0;

	while (r == 0 && (r = store_read(cluster_store(job->cluster), &txn)) == 0) {
		r = timeline_read_next(txn, &timeline);
		if (r == 0)
			r = add_name(txn, &timeline, reply);
		store_read_end(txn);
	}
	timeline_deinit(&timeline);
	if (r == -ENOENT)
		return job_reply_value(job, reply);
	json_decref(reply);
	return r;
}

static int reply_garbage_to_owner(struct job *job)
{
	return reply_garbage(job, true);
}

static int reply_garbage_to_other(struct job *job)
{
	return reply_garbage(job, false);
}

void web_get_garbage(struct http_request *rq)
{
	job_start(rq, http_may_end_records(rq) ? reply_garbage_to_owner : reply_garbage_to_other);
}
