/* The status of a pin in the cluster, and the PinStatus object of the specification. */
#include "http/pinsvc/pinsvc.h"
#include "types/global_pin_json.h"
#include "util/json_write.h"
#include "util/rfc3339.h"

/* ---- status ---- */

/* The first matching rule applies, as in the reference. Unlike in the reference, an unreachable
 * member is not a failure: the other members determine the status, and a pin that none of them has
 * is queued. */
enum pinsvc_status pinsvc_status_of(uint32_t holders)
{
	const uint32_t failed = 1u << STATUS_PIN_ERROR | 1u << STATUS_UNPIN_ERROR;
	const uint32_t queued = 1u << STATUS_PIN_QUEUED | 1u << STATUS_UNEXPECTEDLY_UNPINNED;

	if (holders & failed)
		return PINSVC_FAILED;
	if (holders & queued)
		return PINSVC_QUEUED;
	if (holders & 1u << STATUS_PINNING)
		return PINSVC_PINNING;
	return holders & 1u << STATUS_PINNED ? PINSVC_PINNED : PINSVC_QUEUED;
}

/* ---- PinStatus ---- */

static int status_write_pin(const struct pin *pin, const char *cid, struct buf *out)
{
	int r = json_print(out, ",\"pin\":{\"cid\":%s", cid);

	if (r < 0)
		return r;
	if (pin->name.n > 0) {
		r = json_print(out, ",\"name\":%t", pin->name.p, pin->name.n);
		if (r < 0)
			return r;
	}
	if (pin->n_origins > 0) {
		r = buf_str(out, ",\"origins\":");
		if (r < 0)
			return r;
		r = global_pin_json_addresses(pin->origins, pin->n_origins, out);
		if (r < 0)
			return r;
	}
	if (pin->n_metadata > 0) {
		r = buf_str(out, ",\"meta\":");
		if (r < 0)
			return r;
		r = global_pin_json_metadata(pin->metadata, pin->n_metadata, out);
		if (r < 0)
			return r;
	}
	return buf_byte(out, '}');
}

int pinsvc_write_status(const struct store_txn *txn, const struct pin_row *row,
			const struct pin *pin, enum pinsvc_status status, const char *why,
			const struct pinsvc_delegates *delegates, struct buf *out)
{
	struct pinsvc_time at = pinsvc_time_of(txn, row);
	char cid[CID_TEXT_MAX + 1], created[RFC3339_LEN];
	int r;

	cid_format(&pin->cid, cid);
	if (rfc3339_format(at.s, created) < 0)
		rfc3339_format(0, created);
	r = buf_printf(out, "{\"requestid\":\"%s\",\"status\":\"%s\",\"created\":\"%.*s.%09uZ\"",
		       cid, pinsvc_status_names[status], RFC3339_LEN - 1, created, at.ns);
	if (r < 0)
		return r;
	r = status_write_pin(pin, cid, out);
	if (r < 0)
		return r;
	r = pinsvc_delegates_write(pin, delegates, out);
	if (r < 0)
		return r;
	r = buf_str(out, ",\"info\":{\"source\":\"IPFS cluster API\"");
	if (r < 0)
		return r;
	if (*why && status != PINSVC_PINNED) {
		r = json_print(out, ",\"status_details\":%s", why);
		if (r < 0)
			return r;
	}
	return buf_str(out, "}}");
}
