/*
 * status/errors: JSON lines of the pins in error on all members, and of members that do not answer;
 * then a last line that counts them.
 * status/missing: the same for all copies that do not exist now, whatever the reason, and no count.
 * The other members are asked when the name is looked up, so that an empty file means that there
 * are no errors, or that all copies exist.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "cluster/pins/pin_status.h"
#include "cluster/replicas/replicas.h"
#include "fs/ops/views.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/json_write.h"

#define ERRORS_SHOWN 20000 /* limit of the lines about this peer's pins */
#define MISSING_SHOWN 1000 /* a lower limit, since after an import all pins are missing */

static int write_line(struct call *call, const char *self, const struct view_row *row,
		      struct buf *out)
{
	char cid[CID_TEXT_MAX + 1];
	struct pin pin;
	int r;

	cid_format(&row->cid, cid);
	pin_init(&pin);
	if (row->pinned && pinset_decode(&row->pin, &pin, NULL) < 0)
		pin_reset(&pin); /* The line is useful without the name, too. */
	r = json_print(out,
		       "{\"cid\":%s,\"peer\":%s,\"peername\":%s,\"status\":%s,\"error\":%t,"
		       "\"since\":%s,\"attempts\":%u,\"next_retry\":%s,\"name\":%t,"
		       "\"earlier_version\":%r}\n",
		       cid, self, view_peername(call->fs), status_name(row->status), row->error,
		       row->error_len, view_time(row->since_ns).s, row->attempts,
		       view_time(row->retry_s * NS_PER_S).s, pin.name.p, pin.name.n,
		       version_pin_is_earlier(&pin) ? "true" : "false");
	pin_deinit(&pin);
	return r;
}

static int write_pins(struct call *call, const char *self, enum status status, uint64_t max,
		      uint64_t *shown, struct buf *out)
{
	struct status_place place = { 0 };
	struct view_row row;
	int r = 0;

	while (r == 0 && *shown < max) {
		r = view_next_pin(call, status, &place, &row);
		if (r == 0)
			r = write_line(call, self, &row, out);
		*shown += r == 0;
	}
	return r == -ENOENT ? 0 : r;
}

static int write_unpins(struct call *call, const char *self, struct buf *out)
{
	uint64_t after = 0, end = 0;
	struct view_row row;
	int r;

	while ((r = view_next_unpin(call, after, &end, &row)) == 0) {
		after = row.serial;
		if (row.status != STATUS_UNPIN_ERROR)
			continue;
		r = write_line(call, self, &row, out);
		if (r < 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

/* Writes a line about all copies of @peer. */
static int write_peer(struct call *call, const struct peerid *peer, const char *error,
		      struct buf *out)
{
	char name[PEER_NAME_MAX];

	cluster_peer_name(call->fs->cluster, peer, name);
	return json_print(
	    out, "{\"peer\":%s,\"peername\":%s,\"status\":\"cluster_error\",\"error\":%s}\n",
	    peerid_text(peer).s, name, error);
}

/* Lists this peer if its pins with the status `pinned` do not count. */
static int write_own_doubt(struct call *call, const struct store_info *info, struct buf *out)
{
	const struct holder_facts own = cluster_own_facts(call->fs->cluster);
	const char *doubt = copy_doubt(&own);

	if (!doubt || info->by_status[STATUS_PINNED] == 0)
		return 0;
	return write_peer(call, &cluster_options(call->fs->cluster)->self, doubt, out);
}

/* Lists the peers that have pins allocated to them, but are down or unknown. */
static int write_down(struct call *call, struct buf *out)
{
	struct cluster_replicas replicas;
	int r = 0;

	if (!cluster_replicas(call->fs->cluster, &replicas))
		return 0;
	for (size_t i = 0; r == 0 && i < replicas.n_down; i++) {
		int64_t end_ns = cluster_away_until(call->fs->cluster, &replicas.down[i].peer);
		char error[120];

		snprintf(error, sizeof(error), "%s%s; pins allocated to it: %llu",
			 end_ns ? "in maintenance until " : "down or unknown", view_time(end_ns).s,
			 (unsigned long long)replicas.down[i].pins);
		r = write_peer(call, &replicas.down[i].peer, error, out);
	}
	return r;
}

/* Renders the lines about this peer's pins. Sets *ret_rest to the number of affected pins that were
 * not listed. */
static int render_own(struct call *call, bool missing, struct buf *out, uint64_t *ret_rest)
{
	const uint32_t set = status_set("error", strlen("error")) |
			     (missing ? 1u << STATUS_PIN_QUEUED | 1u << STATUS_PINNING : 0);
	const struct store_info *info = call_info(call);
	uint64_t max = missing ? MISSING_SHOWN : ERRORS_SHOWN, shown = 0, total = 0;
	char self[PEERID_TEXT_MAX];
	int r = info ? 0 : -EMFILE;

	peerid_format(&cluster_options(call->fs->cluster)->self, self);
	for (unsigned s = 0; r == 0 && s < STATUS_NR; s++) {
		if (!(set & 1u << s))
			continue;
		total += info->by_status[s];
		r = write_pins(call, self, (enum status)s, max, &shown, out);
	}
	*ret_rest = shown < max ? 0 : total - shown;
	if (r == 0 && missing)
		r = write_own_doubt(call, info, out);
	if (r < 0)
		return r;
	return missing ? write_down(call, out) : write_unpins(call, self, out);
}

static int write_rest(struct buf *out, bool missing, uint64_t n)
{
	if (n == 0)
		return 0;
	if (missing)
		return buf_str(out, "{\"error\":\"more copies are missing than are listed\"}\n");
	return buf_printf(out, "{\"error\":\"%llu more pins in error are not listed\"}\n",
			  (unsigned long long)n);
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
static int write_end(struct fs *fs, bool missing, const char *members, uint64_t rest,
		     struct buf *out)
{
	int r = write_rest(out, missing, rest);

	return r < 0 || missing || out->len == 0 ? r : write_count(fs, members, rest, out);
}

static bool is_missing(uint64_t ino)
{
	return fixed_of(ino) == FIXED_MISSING;
}

static int render_errors(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	uint64_t rest;
	int r = render_own(call, is_missing(ino), out, &rest);

	return r < 0 ? r : write_end(call->fs, is_missing(ino), NULL, rest, out);
}

/* Appends the other members' lines to the text. Runs on the loop thread. */
static void others_answered(struct handle *handle, struct cluster_request *rq, int status)
{
	if (status == 0 && buf_append(&handle->text, rq->answer.data, rq->answer.len) == 0)
		write_end(handle->fs, rq->verb == CLUSTER_MISSING, rq->errors.members_json,
			  rq->errors.n_unlisted, &handle->text);
}

static struct cluster_request *ask_errors(struct call *call, struct handle *handle)
{
	bool missing = is_missing(handle->ino);
	struct cluster_request *rq =
	    cluster_request_new(missing ? CLUSTER_MISSING : CLUSTER_ERRORS);

	handle->mtime_ns = clock_now_ns();
	if (rq && render_own(call, missing, &handle->text, &rq->errors.n_unlisted) == 0)
		return rq;
	cluster_request_free(rq);
	return NULL;
}
TEXT_OPS(errors, .asks = true, .ask = ask_errors, .answered = others_answered);
