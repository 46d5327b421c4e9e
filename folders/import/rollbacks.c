#include "folders/import/rollbacks.h"

#include <errno.h>
#include <sys/random.h>

#include "folders/import/state.h"
#include "store/pinset.h"
#include "store/versions/records.h"
#include "types/pin_pb.h"

#define LOG_AREA "cluster"
#include "util/log.h"

/* The header of a record in rollbacks.pins. The CID and the protobuf of the pin follow. */
struct restored_head {
	size_t value_len;
	uint16_t cid_len;
};

void rollbacks_deinit(struct rollbacks *rollbacks)
{
	stamped_set_deinit(&rollbacks->stored);
	cid_set_deinit(&rollbacks->differing);
	buf_deinit(&rollbacks->pins);
}

/* A pin that was made after the dump was opened is preserved, so the import cannot roll it back. */
int rollbacks_note_stored(struct rollbacks *rollbacks, const struct pin_row *row,
			  const struct pin *pin)
{
	if (rollbacks->import->load.method == CONSENSUS_MERGE ||
	    row->serial >= rollbacks->import->opened_serial)
		return 0;
	return stamped_set_add(&rollbacks->stored, pin, !version_pin_is_earlier(pin));
}

int rollbacks_note_record(struct rollbacks *rollbacks, const struct version_record *record,
			  const struct pin *pin)
{
	if (rollbacks->import->load.method == CONSENSUS_MERGE ||
	    record_serial(record) >= rollbacks->import->opened_serial)
		return 0;
	return stamped_set_add(&rollbacks->stored, pin, false);
}

static int keep_restored(struct rollbacks *rollbacks, const struct pin *pin)
{
	struct buf *value = &rollbacks->import->value;
	struct restored_head head = { .cid_len = pin->cid.len };
	int r = cid_set_add(&import_folders_of(rollbacks->import)->restored, &pin->cid);

	if (r != 0)
		return r < 0 ? r : 0;
	buf_reset(value);
	r = pin_pb_encode(pin, value);
	head.value_len = value->len;
	if (r == 0)
		r = buf_append(&rollbacks->pins, &head, sizeof(head));
	if (r == 0)
		r = buf_append(&rollbacks->pins, pin->cid.bytes, head.cid_len);
	return r < 0 ? r : buf_append(&rollbacks->pins, value->data, value->len);
}

/* Returns the result of restore_decide for the version vector of a pin. */
static int decide_vector(struct rollbacks *rollbacks, const struct version_vector *vector,
			 struct version_vector *ret)
{
	const char *host = rollbacks->import->cluster->opt.config->peername;
	struct stamped_set *dumped = &import_folders_of(rollbacks->import)->dumped;
	struct restore restore = { .pin = vector,
				   .now_s = import_folders_of(rollbacks->import)->clock.now,
				   .host = host ? host : "" };
	int r = stamped_set_find(&rollbacks->stored, vector, &restore.stored);

	if (r != 0 || restore.stored.n == 0)
		goto out;
	r = stamped_set_find(dumped, vector, &restore.dumped);
	for (size_t i = 0; r == 0 && i < restore.stored.n; i++)
		if (!version_vector_related(&restore.stored.v[i].vector, vector))
			r = stamped_set_find(dumped, &restore.stored.v[i].vector, &restore.dumped);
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

static bool has_vector_key(const struct pin *pin)
{
	return pin_find_metadata(pin, VERSION_VECTOR_KEY) != NULL;
}

/* Returns whether @pin will be a current version, and can be related to stored versions. */
static bool may_restore(const struct rollbacks *rollbacks, const struct pin *pin)
{
	return (rollbacks->stored.has_origins || has_vector_key(pin)) && pin->name.n > 0 &&
	       pin->name.n <= VERSION_VECTOR_NAME_MAX && !memchr(pin->name.p, '\0', pin->name.n) &&
	       !version_pin_is_earlier(pin) &&
	       (pin->expire_at == PIN_TIME_UNSET ||
		pin->expire_at > import_folders_of(rollbacks->import)->clock.now) &&
	       !cid_set_has(&rollbacks->import->preserved.cids, &pin->cid);
}

/* Gives @pin the version vector of a restore if it rolls a folder back. A vector that is too large
 * does not fail the import. */
static int restamp_if_needed(struct rollbacks *rollbacks, struct pin *pin)
{
	struct version_vector vector = { .n_seen = 0 }, restored = { .n_seen = 0 };
	int r;

	if (!may_restore(rollbacks, pin))
		return 0;
	r = version_vector_of_pin(pin, &vector);
	if (r >= 0)
		r = decide_vector(rollbacks, &vector, &restored);
	if (r == 1) {
		r = version_vector_write(pin, &restored);
		if (r == 0)
			r = pin_json_check(pin, NULL) < 0 ? -E2BIG : keep_restored(rollbacks, pin);
	}
	version_vector_deinit(&vector);
	version_vector_deinit(&restored);
	if (r == -E2BIG && !rollbacks->import->check)
		log_warn("pin %s cannot be marked as restored, because it has too many writers or "
			 "too much metadata: if a later version of its folder returns, import the "
			 "dump again",
			 cid_text(&pin->cid).s);
	return r == -E2BIG ? 0 : r;
}

int rollbacks_note_difference(struct rollbacks *rollbacks, const struct pin *stored,
			      struct pin *dumped)
{
	if (stamped_set_is_empty(&rollbacks->stored))
		return 0;
	if (stored && has_vector_key(stored) &&
	    cid_set_add(&rollbacks->differing, &stored->cid) < 0)
		return -ENOMEM;
	return dumped ? restamp_if_needed(rollbacks, dumped) : 0;
}

/* The import can also roll back a folder whose dumped version is still present: it displaces the
 * other heads, which may have been merged with that version elsewhere. */
static int restamp_unchanged(struct rollbacks *rollbacks, struct pin *pin)
{
	struct store_txn *txn;
	struct pin_row row;
	struct cid cid;
	size_t at = 0;
	int r = store_read(rollbacks->import->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	while (r == 0 && (r = stamped_set_next_present(
			      &import_folders_of(rollbacks->import)->dumped, &at, &cid)) == 1) {
		r = pinset_find(txn, &cid, &row);
		if (r == 0 && row.serial < rollbacks->import->opened_serial &&
		    !cid_set_has(&rollbacks->differing, &cid)) {
			pin_reset(pin);
			r = pinset_decode(&row, pin, NULL);
			if (r == 0 && has_vector_key(pin))
				r = restamp_if_needed(rollbacks, pin);
		}
		r = r == -ENOENT ? 0 : r;
	}
	store_read_end(txn);
	return r;
}

int rollbacks_add(struct rollbacks *rollbacks)
{
	struct import *import = rollbacks->import;
	struct restored_head head;
	struct pin pin;
	int r;

	if (stamped_set_is_empty(&rollbacks->stored))
		return 0;
	pin_init(&pin);
	r = restamp_unchanged(rollbacks, &pin);
	for (size_t at = 0; r == 0 && at < rollbacks->pins.len;
	     at += head.cid_len + head.value_len) {
		memcpy(&head, rollbacks->pins.data + at, sizeof(head));
		at += sizeof(head);
		pin_reset(&pin);
		r = pin_pb_decode(rollbacks->pins.data + at + head.cid_len, head.value_len, &pin,
				  NULL);
		pin.cid.len = head.cid_len;
		memcpy(pin.cid.bytes, rollbacks->pins.data + at, head.cid_len);
		if (r == 0)
			r = import_load_pin(import, &pin, 0);
		import->n_retained += r == 0;
		import->preserved.overridden += r == 0;
	}
	pin_deinit(&pin);
	return r < 0 || rollbacks->pins.len == 0 ? r : import->loader->ops->seal(import->loader);
}
