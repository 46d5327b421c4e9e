#include "cluster/pins/status_lines.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/peer_names.h"
#include "cluster/pins/pin_status.h"
#include "store/pinset.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/json_write.h"
#include "util/rfc3339.h"

static int add_time(const char *key, int64_t ns, struct buf *out)
{
	int r = buf_printf(out, ",\"%s\":\"", key);

	if (r == 0 && ns != 0)
		r = rfc3339_format_ns(out, ns);
	return r < 0 ? r : buf_byte(out, '"');
}

int status_lines_add(const struct status_line *line, struct buf *out)
{
	int r =
	    json_print(out, "{\"cid\":%s,\"peer\":%s,\"peername\":%t,\"status\":%s,\"error\":%t",
		       cid_defined(line->cid) ? cid_text(line->cid).s : "",
		       peerid_text(line->peer).s, line->peername.p, line->peername.n,
		       status_name(line->status), line->error.p, line->error.n);

	if (r == 0)
		r = add_time("since", line->since_ns, out);
	if (r == 0)
		r = json_print(out, ",\"attempts\":%u", line->attempts);
	if (r == 0)
		r = add_time("next_retry", line->retry_ns, out);
	return r < 0 ? r
		     : json_print(out, ",\"name\":%t,\"earlier_version\":%r}\n", line->name.p,
				  line->name.n, line->is_earlier_version ? "true" : "false");
}

static int end_line(const char *error, const char *remedy, struct buf *out)
{
	if (!remedy)
		return json_print(out, "\"error\":%s}\n", error);
	return json_print(out, "\"error\":%s,\"remedy\":%s}\n", error, remedy);
}

int status_lines_add_peer(const struct cluster *cluster, const struct peerid *peer,
			  const char *error, const char *remedy, struct buf *out)
{
	char name[PEER_NAME_MAX];
	int r;

	cluster_peer_name(cluster, peer, name);
	r = json_print(out, "{\"peer\":%s,\"peername\":%s,\"status\":\"cluster_error\",",
		       peerid_text(peer).s, name);
	return r < 0 ? r : end_line(error, remedy, out);
}

int status_lines_add_general(const char *error, const char *remedy, struct buf *out)
{
	const int r = buf_byte(out, '{');

	return r < 0 ? r : end_line(error, remedy, out);
}

int status_lines_add_unknown(const char *reason, struct buf *out)
{
	char error[STATUS_ERROR_MAX];

	snprintf(error, sizeof(error), "not known yet: %s", reason);
	return status_lines_add_general(error, "read this file again", out);
}

/* ---- the pins of this peer ---- */

static int add_own_pin(const struct cluster *cluster, const struct pin_row *row,
		       const struct status_row *status, struct buf *out)
{
	const char *peername = cluster->opt.config->peername ? cluster->opt.config->peername : "";
	char reason[STATUS_ERROR_MAX];
	struct cid cid;
	struct pin pin;
	struct status_line line = {
		.cid = &cid,
		.peer = &cluster->opt.self,
		.peername = { peername, strlen(peername) },
		.status = status->status,
		.error = { status->error, status->error_len },
		.since_ns = status->since_ns ? status->since_ns : clock_ns_of(row->timestamp, 0),
		.retry_ns = status->retry_s * NS_PER_S,
		.attempts = status->attempts,
	};
	int r = cid_from_bytes(row->cid, row->cid_len, &cid, NULL);

	if (r < 0)
		return r;
	if (status->error_len == 0 && cluster_pin_waits(cluster, status->status, reason))
		line.error = (struct pin_text){ reason, strlen(reason) };
	pin_init(&pin);
	if (pinset_decode(row, &pin, NULL) < 0)
		pin_reset(&pin); /* The line is useful without the name, too. */
	line.name = pin.name;
	line.is_earlier_version = version_pin_is_earlier(&pin);
	r = status_lines_add(&line, out);
	pin_deinit(&pin);
	return r;
}

/* Lists the pins with the status @wanted until *n_listed is @max. The store lists a pin that is
 * being pinned as queued. */
static int add_own_pins(const struct cluster *cluster, const struct store_txn *txn,
			enum status wanted, uint64_t max, uint64_t *n_listed, struct buf *out)
{
	struct status_place place = { 0 };
	int r = 0;

	while (r == 0 && *n_listed < max) {
		struct status_row status;
		struct pin_row row;

		r = wanted == STATUS_PINNING
			? cluster_next_pinning(cluster, txn, place.serial, &place.serial)
			: status_next(txn, wanted, &place);
		if (r == 0)
			r = pinset_row(txn, place.serial, &row);
		if (r == 0)
			r = cluster_pin_status(cluster, txn, place.serial, &status);
		if (r < 0 || status.status != wanted)
			continue;
		r = add_own_pin(cluster, &row, &status, out);
		(*n_listed)++;
	}
	return r == -ENOENT ? 0 : r;
}

int status_lines_add_own(const struct cluster *cluster, const struct store_txn *txn,
			 uint32_t statuses, uint64_t max, struct buf *out, uint64_t *ret_unlisted)
{
	uint64_t n_listed = 0, total = 0;

	for (unsigned status = 0; status < STATUS_NR; status++) {
		int r;

		if (!(statuses & 1u << status))
			continue;
		total += store_info(txn)->by_status[status];
		r = add_own_pins(cluster, txn, (enum status)status, max, &n_listed, out);
		if (r < 0)
			return r;
	}
	/* A pin is in neither list if its fetch begins between the two. */
	*ret_unlisted = n_listed > 0 && n_listed < max ? 0 : total - n_listed;
	return 0;
}
