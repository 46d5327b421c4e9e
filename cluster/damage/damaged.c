#include "cluster/damage/damaged.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "store/pinset.h"
#include "store/status.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"
#include "types/cid_text.h"
#include "types/versions/version_info.h"
#include "util/quote.h"

#define FAILED_PINS_MAX 100000      /* limit of the failed pins whose error text is read */
#define LINES_MAX_BYTES (16u << 20) /* Beyond this size, each copy gets only one line. */

/* ---- partial copies ---- */

static enum damaged_role role_of(const struct store_txn *txn, const struct partial_copy *copy)
{
	enum damaged_role role = DAMAGED_OTHER;
	struct status_row status;
	struct pin_row row;
	struct note note;
	struct pin pin;
	const bool has_pin =
	    pinset_find(txn, &copy->cid, &row) == 0 && status_get(txn, row.serial, &status) == 0;

	if (has_pin && status.status == STATUS_PINNED)
		return DAMAGED_UNUSED;
	if (!has_pin || (status.status == STATUS_REMOTE && !status_was_pinned(&status)))
		return records_of_cid(txn, &copy->cid).may_exist ||
			       notes_find_last_version(txn, &copy->cid, &note) == 0
			   ? DAMAGED_EARLIER
			   : DAMAGED_UNUSED;
	pin_init(&pin);
	if (copy->is_version && pinset_decode(&row, &pin, NULL) == 0)
		role = version_pin_is_earlier(&pin) ? DAMAGED_EARLIER : DAMAGED_PRESENT;
	pin_deinit(&pin);
	return role;
}

int damaged_each_copy(const struct store_txn *txn, enum damaged_role role,
		      int (*each)(void *arg, const struct partial_copy *copy), void *arg)
{
	struct partial_copy copy = { .n_holes = 0 };
	int r;

	while ((r = holes_next_copy(txn, &copy.cid, &copy)) == 0) {
		r = role_of(txn, &copy) == role ? each(arg, &copy) : 0;
		if (r != 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

static bool read_cid(const struct store_txn *txn, uint64_t serial, struct cid *ret)
{
	struct pin_row row;

	return pinset_row(txn, serial, &row) == 0 &&
	       cid_from_bytes(row.cid, row.cid_len, ret, NULL) == 0;
}

bool damaged_is_version(const struct store_txn *txn, uint64_t serial)
{
	struct partial_copy copy;
	struct cid cid;

	return read_cid(txn, serial, &cid) && holes_get_copy(txn, &cid, &copy) == 0 &&
	       copy.is_version && copy.n_holes > 0;
}

/* ---- remote damage ---- */

bool damaged_read_remote_pin(const struct store_txn *txn, const struct cid *cid, struct pin *ret)
{
	struct status_row status;
	struct pin_row row;

	return pinset_find(txn, cid, &row) == 0 && status_get(txn, row.serial, &status) == 0 &&
	       status.status == STATUS_REMOTE && !status_was_pinned(&status) &&
	       pinset_decode(&row, ret, NULL) == 0;
}

int damaged_each_heard(const struct store_txn *txn,
		       int (*each)(void *arg, const struct damage_report_copy *copy,
				   struct hole_list holes),
		       void *arg)
{
	struct damage_report rest = remote_damage_get(txn);
	struct buf list = BUF_INIT(0);
	struct damage_report_copy copy;
	struct damage_report_hole hole;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	while (r == 0 && damage_report_next_copy(&rest, &copy)) {
		pin_reset(&pin);
		if (!copy.is_present || !damaged_read_remote_pin(txn, &copy.cid, &pin) ||
		    version_pin_is_earlier(&pin))
			continue;
		buf_reset(&list);
		while (r == 0 && damage_report_next_hole(&copy.holes, &hole))
			r = holes_append(&list, &(struct hole){ .cid = hole.cid.bytes,
								.cid_len = hole.cid.len,
								.path = hole.path,
								.path_len = hole.path_len });
		if (r == 0)
			r = each(arg, &copy, holes_in(list.data, list.len));
	}
	pin_deinit(&pin);
	buf_deinit(&list);
	return r;
}

bool damaged_has_pin(const struct store_txn *txn, const struct cid *cid)
{
	struct damage_report_copy heard;
	struct partial_copy copy;

	if (holes_get_copy(txn, cid, &copy) == 0)
		return role_of(txn, &copy) != DAMAGED_UNUSED;
	for (struct damage_report rest = remote_damage_get(txn);
	     damage_report_next_copy(&rest, &heard);)
		if (cid_equal(&heard.cid, cid))
			return true;
	return false;
}

/* ---- lines ---- */

struct lines {
	const struct store_txn *txn;
	struct buf *out;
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

static int write_holes(const struct lines *lines, const struct cid *copy, struct hole_list holes)
{
	char path[PATH_MAX];
	struct hole hole;
	struct cid block;
	int r = 0;

	while (r == 0 && holes_next(&holes, &hole)) {
		hole_cid(&hole, &block);
		snprintf(path, sizeof(path), "%.*s", (int)hole.path_len, hole.path);
		r = write_line(copy, cid_text(&block).s, path, lines->out);
		if (lines->out->len >= LINES_MAX_BYTES)
			break;
	}
	return r;
}

static int write_own(void *arg, const struct partial_copy *copy)
{
	const struct lines *lines = arg;
	struct hole_list holes;

	holes_list(lines->txn, &copy->cid, &holes);
	return write_holes(lines, &copy->cid, holes);
}

static int write_heard(void *lines, const struct damage_report_copy *copy, struct hole_list holes)
{
	return write_holes(lines, &copy->cid, holes);
}

static int write_failed_pins(const struct store_txn *txn, struct buf *out)
{
	struct status_place place = { 0 };
	struct status_row status;
	struct partial_copy copy;
	struct cid cid;
	int r = 0;

	for (int i = 0; r == 0 && i < FAILED_PINS_MAX; i++) {
		r = status_next(txn, STATUS_PIN_ERROR, &place);
		if (r == 0)
			r = status_get(txn, place.serial, &status);
		if (r < 0 || status_failure(&status) != FAULT_DAMAGED ||
		    !read_cid(txn, place.serial, &cid) || holes_get_copy(txn, &cid, &copy) == 0)
			continue;
		r = damaged_write_stored(&cid, status.error, status.error_len, out);
	}
	return r == -ENOENT ? 0 : r;
}

int damaged_write_lines(const struct store_txn *txn, struct buf *out)
{
	struct lines lines = { txn, out };
	int r = damaged_each_heard(txn, write_heard, &lines);

	for (enum damaged_role role = 0; r == 0 && role < DAMAGED_UNUSED; role++)
		r = damaged_each_copy(txn, role, write_own, &lines);
	return r < 0 ? r : write_failed_pins(txn, out);
}
