/*
 * status/errors: JSON lines of the pins in error on all members, and of members that do not answer;
 * then a last line that counts them.
 * status/missing: the answer to CLUSTER_MISSING.
 * The other members are asked when the name is looked up, so that an empty file means that there
 * are no errors, or that all copies exist.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/pins/status_lines.h"
#include "fs/ops/views.h"
#include "util/clock.h"
#include "util/json_write.h"

#define ERRORS_SHOWN 20000 /* limit of the lines about this peer's pins */

/* The request has its own timeouts, which are long for the lists of Go peers. */
static struct cluster_request *new_query(struct handle *handle, enum cluster_verb verb)
{
	struct cluster_request *rq = cluster_request_new(verb);

	handle->mtime_ns = clock_now_ns();
	if (rq)
		rq->lasts_while_awaited = true;
	return rq;
}

/* ---- status/errors ---- */

static int write_unpins(struct call *call, struct buf *out)
{
	const char *peername = view_peername(call->fs);
	uint64_t after = 0, end = 0;
	struct view_row row;
	int r;

	while ((r = view_next_unpin(call, after, &end, &row)) == 0) {
		const struct status_line line = {
			.cid = &row.cid,
			.peer = &cluster_options(call->fs->cluster)->self,
			.peername = { peername, strlen(peername) },
			.error = { row.error, row.error_len },
			.status = row.status,
			.since_ns = row.since_ns,
			.retry_ns = row.retry_s * NS_PER_S,
			.attempts = row.attempts,
		};

		after = row.serial;
		r = row.status == STATUS_UNPIN_ERROR ? status_lines_add(&line, out) : 0;
		if (r < 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

/* Renders the lines about this peer's pins. Sets *ret_rest to the number of failed pins that were
 * not listed. */
static int render_own(struct call *call, struct buf *out, uint64_t *ret_rest)
{
	int r = call_view(call);

	if (r < 0)
		return r;
	r = status_lines_add_own(call->fs->cluster, call->txn, status_set("error", strlen("error")),
				 ERRORS_SHOWN, out, ret_rest);
	return r < 0 ? r : write_unpins(call, out);
}

/* Writes the last line of status/errors. @members is a JSON object that says which members
 * answered, or NULL if only this peer did. @rest counts the failed pins that were not listed. */
static int write_count(struct fs *fs, const char *members, uint64_t rest, struct buf *out)
{
	static const char pin[] = "{\"cid\":"; /* begins the lines of pins */
	const uint8_t *p = out->data, *end = out->data + out->len;
	char self[PEERID_TEXT_MAX];
	uint64_t shown = 0;
	int r;

	for (; (p = memmem(p, (size_t)(end - p), pin, strlen(pin))); p += strlen(pin))
		shown++;
	peerid_format(&cluster_options(fs->cluster)->self, self);
	r = members ? buf_append(out, members, strlen(members) - 1)
		    : json_print(out, "{\"answered\":[%s],\"silent\":[],\"reasons\":{}", self);
	return r < 0 ? r
		     : buf_printf(out, ",\"shown\":%" PRIu64 ",\"pins_in_error\":%" PRIu64 "}\n",
				  shown, shown + rest);
}

/* Writes the closing lines. If there are no errors, the file stays empty. */
static int write_end(struct fs *fs, const char *members, uint64_t rest, struct buf *out)
{
	int r = 0;

	if (rest > 0)
		r = buf_printf(
		    out, "{\"error\":\"%" PRIu64 " more pins in error are not listed\"}\n", rest);
	return r < 0 || out->len == 0 ? r : write_count(fs, members, rest, out);
}

static int render_errors(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	uint64_t rest;
	int r = render_own(call, out, &rest);

	return r < 0 ? r : write_end(call->fs, NULL, rest, out);
}

/* Appends the other members' lines to the text. Runs on the loop thread. */
static void others_answered(struct handle *handle, struct cluster_request *rq, int status)
{
	if (status == 0 && buf_append(&handle->text, rq->answer.data, rq->answer.len) == 0)
		write_end(handle->fs, rq->errors.members_json, rq->errors.n_unlisted,
			  &handle->text);
}

static struct cluster_request *ask_errors(struct call *call, struct handle *handle)
{
	struct cluster_request *rq = new_query(handle, CLUSTER_ERRORS);

	if (rq && render_own(call, &handle->text, &rq->errors.n_unlisted) == 0)
		return rq;
	cluster_request_free(rq);
	return NULL;
}
TEXT_OPS(errors, .asks = true, .ask = ask_errors, .answered = others_answered);

/* ---- status/missing ---- */

/* Programs normally get the answer to a request instead. */
static int render_missing(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	return status_lines_add_unknown("the peers could not be asked", out);
}

static struct cluster_request *ask_missing(struct call *call, struct handle *handle)
{
	return new_query(handle, CLUSTER_MISSING);
}

static void missing_answered(struct handle *handle, struct cluster_request *rq, int status)
{
	if (status == 0)
		status = buf_append(&handle->text, rq->answer.data, rq->answer.len);
	if (status < 0 && status_lines_add_unknown(strerror(-status), &handle->text) < 0)
		atomic_store(&handle->abandoned, true); /* The retry gets render_missing. */
}
TEXT_OPS(missing, .asks = true, .always_answers = true, .ask = ask_missing,
	 .answered = missing_answered);
