#include "cluster/pins/damaged.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/tracker/tracker.h"
#include "store/pinset.h"
#include "types/hash.h"
#include "util/quote.h"

#define FAILED_PINS_MAX 100000 /* limit of the failed pins whose error text is read */
#define LINES_MAX_BYTES (16u << 20)

struct lines {
	struct buf *out;
	struct buf listed; /* uint64_t: a hash of the CID of each pin that the tracker has listed */
};

static int write_line(const struct cid *cid, const char *block, const char *path, struct buf *out)
{
	int r = buf_printf(out, "%s %s ", cid_text(cid).s, block);

	if (r == 0)
		r = quote_append(out, path[0] ? path : ".");
	return r < 0 ? r : buf_byte(out, '\n');
}

int damaged_write_stored(const struct cid *cid, const char *error, size_t n, struct buf *out)
{
	char block[STATUS_ERROR_MAX], path[STATUS_ERROR_MAX];
	struct status_damage damage;

	if (!status_fault_damage(error, n, &damage))
		return 0;
	snprintf(block, sizeof(block), "%.*s", (int)damage.block_len, damage.block);
	snprintf(path, sizeof(path), "%.*s", (int)damage.path_len, damage.path);
	return write_line(cid, block, path, out);
}

static bool is_listed(const struct lines *lines, const struct cid *cid)
{
	const uint64_t hash = hash_short(cid->bytes, cid->len);

	for (size_t end = lines->listed.len; end > 0; end -= sizeof(hash))
		if (memcmp(lines->listed.data + end - sizeof(hash), &hash, sizeof(hash)) == 0)
			return true;
	return false;
}

static int on_damage(void *arg, const struct cid *cid, const char *block, const char *path)
{
	struct lines *lines = arg;
	const uint64_t hash = hash_short(cid->bytes, cid->len);
	int r;

	if (lines->out->len >= LINES_MAX_BYTES)
		return 1; /* Each further pin gets only the line from its error text. */
	r = is_listed(lines, cid) ? 0 : buf_append(&lines->listed, &hash, sizeof(hash));
	return r < 0 ? r : write_line(cid, block, path, lines->out);
}

static int write_failed_pins(const struct lines *lines, const struct store_txn *txn)
{
	struct status_place place = { 0 };
	struct status_row status;
	struct pin_row row;
	struct cid cid;
	int r = 0;

	for (int i = 0; r == 0 && i < FAILED_PINS_MAX; i++) {
		r = status_next(txn, STATUS_PIN_ERROR, &place);
		if (r == 0)
			r = status_get(txn, place.serial, &status);
		if (r < 0 || status_failure(&status) != FAULT_DAMAGED ||
		    pinset_row(txn, place.serial, &row) < 0 ||
		    cid_from_bytes(row.cid, row.cid_len, &cid, NULL) < 0 || is_listed(lines, &cid))
			continue;
		r = damaged_write_stored(&cid, status.error, status.error_len, lines->out);
	}
	return r == -ENOENT ? 0 : r;
}

int damaged_write_lines(struct tracker *tracker, const struct store_txn *txn, struct buf *out)
{
	struct lines lines = { .out = out, .listed = BUF_INIT(0) };
	int r = tracker ? tracker_each_damage(tracker, on_damage, &lines) : 0;

	if (r >= 0)
		r = write_failed_pins(&lines, txn);
	buf_deinit(&lines.listed);
	return r;
}
