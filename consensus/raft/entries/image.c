/* Everything in an image is padded to 8-byte words; a checksum over them is at the end. */
#include "consensus/raft/entries/image.h"

#include <errno.h>
#include <string.h>

#include "consensus/raft/entries/entry.h"
#include "store/bulk.h"
#include "store/lost.h"
#include "store/pinset.h"

#define IMAGE_MAGIC "pinfsi01"
#define STAGE_AT_ONCE (4u << 20) /* bytes of parts per transaction */
#define ABORT_EVERY 1024         /* pins between two checks of the abort flag */

/* Header; the origins, pins, parts and the checksum follow. */
struct image_front {
	char magic[8];
	uint64_t pins;
	uint64_t index, term;
	uint8_t epoch[16];
	uint64_t load, done;
	uint32_t parts, n_origins;
};

/* Header of a pin, which has a CID and a value, or of a part, which has no CID. */
struct record {
	uint32_t len;
	uint16_t cid_len;
	uint16_t zero;
};

static size_t in_words(size_t n)
{
	return (n + 7) & ~(size_t)7;
}

/* Each step is invertible, so changing any one word changes the sum. */
static uint64_t add_words(uint64_t sum, const uint8_t *data, size_t n)
{
	for (size_t i = 0; i < n; i += 8) {
		uint64_t word;

		memcpy(&word, data + i, sizeof(word));
		sum = (sum ^ word) * 0x9e3779b97f4a7c15ull;
		sum = sum << 32 | sum >> 32;
	}
	return sum;
}

/* ---- rendering ---- */

struct renderer {
	struct spool *out;
	uint64_t sum;
};

/* Reserves @n bytes, a multiple of 8, with the last word zeroed. */
static int take_room(struct spool *spool, size_t n, uint8_t **ret)
{
	int r = spool_reserve(spool, n);

	if (r < 0)
		return r;
	*ret = spool->data + spool->len;
	spool->len += n;
	memset(*ret + n - 8, 0, 8);
	return 0;
}

static int put_record(struct renderer *renderer, const uint8_t *cid, size_t cid_len,
		      const void *data, size_t len)
{
	struct record record = { .len = (uint32_t)len, .cid_len = (uint16_t)cid_len };
	size_t n = in_words(sizeof(record) + cid_len + len);
	uint8_t *out;
	int r = take_room(renderer->out, n, &out);

	if (r < 0)
		return r;
	memcpy(out, &record, sizeof(record));
	if (cid_len > 0)
		memcpy(out + sizeof(record), cid, cid_len);
	if (len > 0)
		memcpy(out + sizeof(record) + cid_len, data, len);
	renderer->sum = add_words(renderer->sum, out, n);
	return 0;
}

static int put_front(struct renderer *renderer, const struct store_applied *applied, uint64_t pins)
{
	struct image_front front = { .pins = pins,
				     .index = applied->index,
				     .term = applied->term,
				     .load = applied->load,
				     .done = applied->done,
				     .parts = applied->parts,
				     .n_origins = applied->n_origins };
	size_t origins = applied->n_origins * sizeof(applied->origins[0]);
	uint8_t *out;
	int r = take_room(renderer->out, sizeof(front) + origins, &out);

	if (r < 0)
		return r;
	memcpy(front.magic, IMAGE_MAGIC, sizeof(front.magic));
	memcpy(front.epoch, applied->epoch, sizeof(front.epoch));
	memcpy(out, &front, sizeof(front));
	memcpy(out + sizeof(front), applied->origins, origins);
	renderer->sum = add_words(renderer->sum, out, sizeof(front) + origins);
	return 0;
}

static int put_pins(struct renderer *renderer, const struct store_txn *txn)
{
	uint64_t left = store_info(txn)->pins;
	struct pinset_iter iter;
	struct pin_row row;
	int r = pinset_iter_keys(txn, NULL, &iter);

	if (r < 0)
		return r;
	while ((r = pinset_next(&iter, &row)) == 0 && left-- > 0) {
		r = put_record(renderer, row.cid, row.cid_len, row.value, row.value_len);
		if (r < 0)
			break;
	}
	pinset_iter_end(&iter);
	/* A member that installed this snapshot would lose the pin too. */
	if (lost_get_policy(txn) == LOST_AWAITED && lost_next(txn, &(struct lost_pin){ 0 }) == 0)
		return -EUCLEAN;
	if (r == -ENOENT)
		return left == 0 ? 0 : -EBADMSG;
	return r < 0 ? r : -EBADMSG;
}

static int put_parts(struct renderer *renderer, const struct store_txn *txn,
		     const struct store_applied *applied)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < applied->parts; i++) {
		const void *data;
		size_t n;

		r = staged_get(txn, applied->load, i, &data, &n);
		if (r == 0)
			r = put_record(renderer, NULL, 0, data, n);
	}
	return r == -ENOENT ? -EBADMSG : r;
}

int image_render(const struct store_txn *txn, struct spool *ret)
{
	struct renderer renderer = { .out = ret };
	struct store_applied applied;
	uint8_t *out;
	int r = store_applied_get(txn, &applied);

	if (r < 0)
		return r;
	r = put_front(&renderer, &applied, store_info(txn)->pins);
	if (r < 0)
		return r;
	r = put_pins(&renderer, txn);
	if (r < 0)
		return r;
	r = put_parts(&renderer, txn, &applied);
	if (r < 0)
		return r;
	r = take_room(ret, sizeof(renderer.sum), &out);
	if (r < 0)
		return r;
	memcpy(out, &renderer.sum, sizeof(renderer.sum));
	return 0;
}

/* ---- reading ---- */

struct reader {
	const uint8_t *p, *end; /* unread bytes, without the checksum */
};

static int read_front(const uint8_t *data, size_t n, struct store_applied *ret, uint64_t *ret_pins,
		      struct reader *reader)
{
	struct image_front front;
	size_t origins;

	if (n < sizeof(front) + sizeof(uint64_t) || n % 8 != 0)
		return -EBADMSG;
	memcpy(&front, data, sizeof(front));
	origins = front.n_origins * sizeof(ret->origins[0]);
	if (memcmp(front.magic, IMAGE_MAGIC, sizeof(front.magic)) != 0 ||
	    front.n_origins > STORE_ORIGINS_MAX || n < sizeof(front) + origins + sizeof(uint64_t))
		return -EBADMSG;
	*ret = (struct store_applied){ .index = front.index,
				       .term = front.term,
				       .load = front.load,
				       .done = front.done,
				       .parts = front.parts,
				       .n_origins = front.n_origins };
	memcpy(ret->epoch, front.epoch, sizeof(front.epoch));
	memcpy(ret->origins, data + sizeof(front), origins);
	*ret_pins = front.pins;
	reader->p = data + sizeof(front) + origins;
	reader->end = data + n - sizeof(uint64_t);
	return 0;
}

int image_head(const void *data, size_t n, struct store_applied *ret, uint64_t *ret_pins)
{
	struct reader reader;

	return read_front(data, n, ret, ret_pins, &reader);
}

/* Reads the next record. *ret points to its CID, which is followed by the value. */
static int next_record(struct reader *reader, struct record *record, const uint8_t **ret)
{
	size_t left = (size_t)(reader->end - reader->p), n;

	if (left < sizeof(*record))
		return -EBADMSG;
	memcpy(record, reader->p, sizeof(*record));
	n = in_words(sizeof(*record) + record->cid_len + (size_t)record->len);
	if (n > left || record->zero != 0)
		return -EBADMSG;
	*ret = reader->p + sizeof(*record);
	reader->p += n;
	return 0;
}

static int next_pin(struct reader *reader, struct cid *cid, const uint8_t **ret, size_t *ret_len)
{
	struct record record;
	const uint8_t *data;
	int r = next_record(reader, &record, &data);

	if (r < 0 || cid_from_bytes(data, record.cid_len, cid, NULL) < 0)
		return -EBADMSG;
	*ret = data + record.cid_len;
	*ret_len = record.len;
	return 0;
}

static int next_part(struct reader *reader, const uint8_t **ret, size_t *ret_len)
{
	struct record record;
	int r = next_record(reader, &record, ret);

	*ret_len = record.len;
	return r < 0 || record.cid_len != 0 ? -EBADMSG : 0;
}

static int check_part(struct reader *reader, uint64_t load, uint32_t number)
{
	struct entry_reader changes;
	struct entry_head head;
	const uint8_t *data;
	size_t n;
	int r = next_part(reader, &data, &n);

	if (r == 0)
		r = entry_read(data, n, &head, &changes, NULL);
	return r < 0 || head.kind != ENTRY_PART || head.load != load || head.part != number
		   ? -EBADMSG
		   : 0;
}

static int check_records(struct reader reader, const struct store_applied *applied, uint64_t pins)
{
	const uint8_t *value;
	struct cid cid;
	size_t len;
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < pins; i++)
		r = next_pin(&reader, &cid, &value, &len);
	for (uint32_t i = 0; r == 0 && i < applied->parts; i++)
		r = check_part(&reader, applied->load, i);
	return r < 0 || reader.p != reader.end ? -EBADMSG : 0;
}

int image_check(const void *data, size_t n, struct err *e)
{
	struct store_applied applied;
	struct reader reader;
	uint64_t pins, sum;
	int r = read_front(data, n, &applied, &pins, &reader);

	if (r < 0)
		return err_set(e, r, "not a snapshot, or one of another version (%zu bytes)", n);
	memcpy(&sum, reader.end, sizeof(sum));
	if (add_words(0, data, n - sizeof(sum)) != sum || check_records(reader, &applied, pins) < 0)
		return err_set(e, -EBADMSG, "damaged snapshot (%zu bytes)", n);
	return 0;
}

/* ---- loading ---- */

struct loading {
	struct store *store;
	struct reader rd;
	struct store_applied applied;
	uint64_t pins;
	const atomic_bool *abort;
};

static int set_applied(struct store_txn *txn, void *arg)
{
	struct loading *loading = arg;

	return store_applied_set(txn, &loading->applied);
}

static int sort_pins(struct loading *loading, struct bulk *bulk)
{
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < loading->pins; i++) {
		const uint8_t *value;
		struct cid cid;
		size_t len;

		if (loading->abort && i % ABORT_EVERY == 0 && atomic_load(loading->abort))
			return -ECANCELED;
		r = next_pin(&loading->rd, &cid, &value, &len);
		if (r == 0)
			r = bulk_add_value(bulk, &cid, value, len, loading->applied.index);
	}
	return r < 0 ? r : bulk_seal(bulk);
}

/* Stages as many parts as fit into a transaction, from *part on. */
static int stage_some(struct loading *loading, struct store_txn *txn, uint32_t *part)
{
	size_t bytes = 0, n;
	const uint8_t *data;
	int r = 0;

	while (r == 0 && *part < loading->applied.parts && bytes < STAGE_AT_ONCE) {
		r = next_part(&loading->rd, &data, &n);
		if (r == 0)
			r = staged_put(txn, loading->applied.load, (*part)++, data, n);
		bytes += n;
	}
	return r;
}

/* Stages the parts before the pinset is replaced. They have no effect until then, and are cleaned
 * up after a failure. */
static int stage_parts(struct loading *loading)
{
	uint32_t part = 0;
	int r = 0;

	while (r == 0 && part < loading->applied.parts) {
		struct store_txn *txn;

		r = store_write(loading->store, &txn);
		if (r < 0)
			return r;
		r = store_write_end(txn, stage_some(loading, txn, &part));
	}
	return r;
}

static int load_rows(struct loading *loading, struct bulk *bulk, struct err *e)
{
	const struct bulk_check check = { .with = set_applied,
					  .arg = loading,
					  .abort = loading->abort };
	struct bulk_counts counts;
	int r = sort_pins(loading, bulk);

	if (r == 0)
		r = stage_parts(loading);
	return r < 0 ? err_sys(e, r, "sorting the new pinset")
		     : bulk_load(loading->store, bulk, &check, &counts, e);
}

int image_load(struct store *store, const void *data, size_t n, const atomic_bool *abort,
	       struct err *e)
{
	struct loading loading = { .store = store, .abort = abort };
	struct bulk *bulk;
	int r = image_check(data, n, e);

	if (r == 0)
		r = read_front(data, n, &loading.applied, &loading.pins, &loading.rd);
	if (r < 0)
		return r;
	r = bulk_new(store_folder(store), &bulk);
	if (r < 0)
		return err_sys(e, r, "sorting the new pinset");
	r = load_rows(&loading, bulk, e);
	bulk_free(bulk);
	return r;
}
