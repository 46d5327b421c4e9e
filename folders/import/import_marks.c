#include "folders/import/import_marks.h"

#include <errno.h>
#include <sys/random.h>

#include "folders/import/state.h"
#include "store/pinset.h"
#include "types/pin_pb.h"

#define LOG_AREA "cluster"
#include "util/log.h"

/* The header of a record in import_marks.pins. The CID and the protobuf of the pin follow. */
struct marked_head {
	size_t value_len;
	uint16_t cid_len;
};

void import_marks_deinit(struct import_marks *marks)
{
	stamped_set_deinit(&marks->stored);
	cid_set_deinit(&marks->differing);
	buf_deinit(&marks->pins);
}

/* A pin that was made after the dump was opened stays, so the import does not undo it. */
int import_marks_note_stored(struct import_marks *marks, const struct pin_row *row,
			     const struct pin *pin)
{
	if (marks->import->load.method == CONSENSUS_MERGE ||
	    row->serial >= marks->import->opened_serial)
		return 0;
	return stamped_set_add(&marks->stored, pin);
}

static int keep_marked(struct import_marks *marks, const struct pin *pin)
{
	struct buf *value = &marks->import->value;
	struct marked_head head = { .cid_len = pin->cid.len };
	int r = cid_set_add(&import_folders_of(marks->import)->restored, &pin->cid);

	if (r != 0)
		return r < 0 ? r : 0;
	buf_reset(value);
	r = pin_pb_encode(pin, value);
	head.value_len = value->len;
	if (r == 0)
		r = buf_append(&marks->pins, &head, sizeof(head));
	if (r == 0)
		r = buf_append(&marks->pins, pin->cid.bytes, head.cid_len);
	return r < 0 ? r : buf_append(&marks->pins, value->data, value->len);
}

/* Returns the result of restore_decide for the lineage of a pin. */
static int decide_lineage(struct import_marks *marks, const struct lineage *lineage,
			  struct lineage *ret)
{
	const char *host = marks->import->cluster->opt.config->peername;
	struct restore restore = { .pin = lineage,
				   .now_s = import_folders_of(marks->import)->clock.now,
				   .host = host ? host : "" };
	int r = stamped_set_find(&marks->stored, lineage, &restore.stored);

	if (r != 0 || restore.stored.n == 0)
		goto out;
	r = stamped_set_find(&import_folders_of(marks->import)->dumped, lineage, &restore.dumped);
	if (r != 0)
		goto out;
	if (getrandom(&restore.random_bits, sizeof(restore.random_bits), 0) < 0)
		r = -errno;
	else
		r = restore_decide(&restore, ret);
out:
	stamped_set_free_found(&restore.stored);
	stamped_set_free_found(&restore.dumped);
	return r;
}

static bool has_lineage_key(const struct pin *pin)
{
	return pin_find_metadata(pin, VERSION_LINEAGE_KEY) != NULL;
}

/* Returns whether @pin will be a current version, and can be related to stored versions. */
static bool may_restore(const struct import_marks *marks, const struct pin *pin)
{
	return (marks->stored.has_origins || has_lineage_key(pin)) && pin->name.n > 0 &&
	       pin->name.n <= LINEAGE_NAME_MAX && !memchr(pin->name.p, '\0', pin->name.n) &&
	       !version_pin_is_earlier(pin) &&
	       (pin->expire_at == PIN_TIME_UNSET ||
		pin->expire_at > import_folders_of(marks->import)->clock.now) &&
	       !cid_set_has(&marks->import->preserved.cids, &pin->cid);
}

/* Marks @pin if it rolls a folder back. A lineage that is too large does not fail the import. */
static int mark_if_needed(struct import_marks *marks, struct pin *pin)
{
	struct lineage lineage = { .n_seen = 0 }, restored = { .n_seen = 0 };
	int r;

	if (!may_restore(marks, pin))
		return 0;
	r = lineage_of_pin(pin, &lineage);
	if (r >= 0)
		r = decide_lineage(marks, &lineage, &restored);
	if (r == 1) {
		r = lineage_write(pin, &restored);
		if (r == 0)
			r = pin_json_check(pin, NULL) < 0 ? -E2BIG : keep_marked(marks, pin);
	}
	lineage_deinit(&lineage);
	lineage_deinit(&restored);
	if (r == -E2BIG && !marks->import->check)
		log_warn("pin %s cannot be marked as restored, because it has too many writers or "
			 "too much metadata: if a later version of its folder returns, import the "
			 "dump again",
			 cid_text(&pin->cid).s);
	return r == -E2BIG ? 0 : r;
}

int import_marks_note_difference(struct import_marks *marks, const struct pin *stored,
				 struct pin *dumped)
{
	if (stamped_set_is_empty(&marks->stored))
		return 0;
	if (stored && has_lineage_key(stored) && cid_set_add(&marks->differing, &stored->cid) < 0)
		return -ENOMEM;
	return dumped ? mark_if_needed(marks, dumped) : 0;
}

/* The import can also roll back a folder whose dumped version is still present: it displaces the
 * other heads, which may have been merged with that version elsewhere. */
static int mark_unchanged(struct import_marks *marks, struct pin *pin)
{
	struct store_txn *txn;
	struct pin_row row;
	struct cid cid;
	size_t at = 0;
	int r = store_read(marks->import->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	while (r == 0 && (r = stamped_set_next_present(&import_folders_of(marks->import)->dumped,
						       &at, &cid)) == 1) {
		r = pinset_find(txn, &cid, &row);
		if (r == 0 && row.serial < marks->import->opened_serial &&
		    !cid_set_has(&marks->differing, &cid)) {
			pin_reset(pin);
			r = pinset_decode(&row, pin, NULL);
			if (r == 0 && has_lineage_key(pin))
				r = mark_if_needed(marks, pin);
		}
		r = r == -ENOENT ? 0 : r;
	}
	store_read_end(txn);
	return r;
}

int import_marks_add(struct import_marks *marks)
{
	struct import *import = marks->import;
	struct marked_head head;
	struct pin pin;
	int r;

	if (stamped_set_is_empty(&marks->stored))
		return 0;
	pin_init(&pin);
	r = mark_unchanged(marks, &pin);
	for (size_t at = 0; r == 0 && at < marks->pins.len; at += head.cid_len + head.value_len) {
		memcpy(&head, marks->pins.data + at, sizeof(head));
		at += sizeof(head);
		pin_reset(&pin);
		r = pin_pb_decode(marks->pins.data + at + head.cid_len, head.value_len, &pin, NULL);
		pin.cid.len = head.cid_len;
		memcpy(pin.cid.bytes, marks->pins.data + at, head.cid_len);
		if (r == 0)
			r = import_load_pin(import, &pin, 0);
		import->kept += r == 0;
		import->preserved.overridden += r == 0;
	}
	pin_deinit(&pin);
	return r < 0 || marks->pins.len == 0 ? r : import->loader->ops->seal(import->loader);
}
