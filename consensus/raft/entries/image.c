/* Everything in an image is padded to 8-byte words; a checksum over them is at the end. */
#include "consensus/raft/entries/image.h"

#include <errno.h>
#include <string.h>

#include "consensus/raft/entries/entry.h"
#include "store/bulk.h"
#include "store/pinset.h"

#define IMAGE_MAGIC "pinfsi01"
#define STAGE_AT_ONCE (4u << 20) /* bytes of parts per transaction */
#define ABORT_EVERY 1024         /* pins between two checks of the abort flag */

/* Header; the origins, pins, parts and the checksum follow. */
struct image_front {
	char magic[8];
	uint64_t pins;
	uint64_t index, term;
	uint8_t lineage[16];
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
static uint64_t add_words(uint64_t sum, const uint8_t *p, size_t n)
{
	for (size_t i = 0; i < n; i += 8) {
		uint64_t word;

		memcpy(&word, p + i, sizeof(word));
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
static int take_room(struct spool *s, size_t n, uint8_t **ret)
{
	int r = spool_reserve(s, n);

	if (r < 0)
		return r;
	*ret = s->data + s->len;
	s->len += n;
	memset(*ret + n - 8, 0, 8);
	return 0;
}

static int put_record(struct renderer *x, const uint8_t *cid, size_t cid_len, const void *p,
		      size_t len)
{
	struct record h = { .len = (uint32_t)len, .cid_len = (uint16_t)cid_len };
	size_t n = in_words(sizeof(h) + cid_len + len);
	uint8_t *out;
	int r = take_room(x->out, n, &out);

	if (r < 0)
		return r;
	memcpy(out, &h, sizeof(h));
	if (cid_len > 0)
		memcpy(out + sizeof(h), cid, cid_len);
	if (len > 0)
		memcpy(out + sizeof(h) + cid_len, p, len);
	x->sum = add_words(x->sum, out, n);
	return 0;
}

static int put_front(struct renderer *x, const struct store_applied *a, uint64_t pins)
{
	struct image_front f = { .pins = pins,
				 .index = a->index,
				 .term = a->term,
				 .load = a->load,
				 .done = a->done,
				 .parts = a->parts,
				 .n_origins = a->n_origins };
	size_t origins = a->n_origins * sizeof(a->origins[0]);
	uint8_t *out;
	int r = take_room(x->out, sizeof(f) + origins, &out);

	if (r < 0)
		return r;
	memcpy(f.magic, IMAGE_MAGIC, sizeof(f.magic));
	memcpy(f.lineage, a->lineage, sizeof(f.lineage));
	memcpy(out, &f, sizeof(f));
	memcpy(out + sizeof(f), a->origins, origins);
	x->sum = add_words(x->sum, out, sizeof(f) + origins);
	return 0;
}

static int put_pins(struct renderer *x, const struct store_txn *t)
{
	uint64_t left = store_info(t)->pins;
	struct pinset_iter it;
	struct pin_row row;
	int r = pinset_iter_keys(t, NULL, &it);

	if (r < 0)
		return r;
	while ((r = pinset_next(&it, &row)) == 0 && left-- > 0) {
		r = put_record(x, row.cid, row.cid_len, row.value, row.value_len);
		if (r < 0)
			break;
	}
	pinset_iter_end(&it);
	if (r == -ENOENT)
		return left == 0 ? 0 : -EBADMSG;
	return r < 0 ? r : -EBADMSG;
}

static int put_parts(struct renderer *x, const struct store_txn *t, const struct store_applied *a)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < a->parts; i++) {
		const void *p;
		size_t n;

		r = staged_get(t, a->load, i, &p, &n);
		if (r == 0)
			r = put_record(x, NULL, 0, p, n);
	}
	return r == -ENOENT ? -EBADMSG : r;
}

int image_render(const struct store_txn *t, struct spool *ret)
{
	struct renderer renderer = { .out = ret };
	struct store_applied applied;
	uint8_t *out;
	int r = store_applied_get(t, &applied);

	if (r < 0)
		return r;
	r = put_front(&renderer, &applied, store_info(t)->pins);
	if (r < 0)
		return r;
	r = put_pins(&renderer, t);
	if (r < 0)
		return r;
	r = put_parts(&renderer, t, &applied);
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

static int read_front(const uint8_t *p, size_t n, struct store_applied *ret, uint64_t *ret_pins,
		      struct reader *rd)
{
	struct image_front f;
	size_t origins;

	if (n < sizeof(f) + sizeof(uint64_t) || n % 8 != 0)
		return -EBADMSG;
	memcpy(&f, p, sizeof(f));
	origins = f.n_origins * sizeof(ret->origins[0]);
	if (memcmp(f.magic, IMAGE_MAGIC, sizeof(f.magic)) != 0 || f.n_origins > STORE_ORIGINS_MAX ||
	    n < sizeof(f) + origins + sizeof(uint64_t))
		return -EBADMSG;
	*ret = (struct store_applied){ .index = f.index,
				       .term = f.term,
				       .load = f.load,
				       .done = f.done,
				       .parts = f.parts,
				       .n_origins = f.n_origins };
	memcpy(ret->lineage, f.lineage, sizeof(f.lineage));
	memcpy(ret->origins, p + sizeof(f), origins);
	*ret_pins = f.pins;
	rd->p = p + sizeof(f) + origins;
	rd->end = p + n - sizeof(uint64_t);
	return 0;
}

int image_head(const void *p, size_t n, struct store_applied *ret, uint64_t *ret_pins)
{
	struct reader rd;

	return read_front(p, n, ret, ret_pins, &rd);
}

/* *ret is the CID, followed by the value. */
static int next_record(struct reader *rd, struct record *h, const uint8_t **ret)
{
	size_t left = (size_t)(rd->end - rd->p), n;

	if (left < sizeof(*h))
		return -EBADMSG;
	memcpy(h, rd->p, sizeof(*h));
	n = in_words(sizeof(*h) + h->cid_len + (size_t)h->len);
	if (n > left || h->zero != 0)
		return -EBADMSG;
	*ret = rd->p + sizeof(*h);
	rd->p += n;
	return 0;
}

static int next_pin(struct reader *rd, struct cid *cid, const uint8_t **ret, size_t *ret_len)
{
	struct record h;
	const uint8_t *p;
	int r = next_record(rd, &h, &p);

	if (r < 0 || cid_from_bytes(p, h.cid_len, cid, NULL) < 0)
		return -EBADMSG;
	*ret = p + h.cid_len;
	*ret_len = h.len;
	return 0;
}

static int next_part(struct reader *rd, const uint8_t **ret, size_t *ret_len)
{
	struct record h;
	int r = next_record(rd, &h, ret);

	*ret_len = h.len;
	return r < 0 || h.cid_len != 0 ? -EBADMSG : 0;
}

static int check_part(struct reader *rd, uint64_t load, uint32_t number)
{
	struct entry_reader er;
	struct entry_head h;
	const uint8_t *p;
	size_t n;
	int r = next_part(rd, &p, &n);

	if (r == 0)
		r = entry_read(p, n, &h, &er, NULL);
	return r < 0 || h.kind != ENTRY_PART || h.load != load || h.part != number ? -EBADMSG : 0;
}

static int check_records(struct reader rd, const struct store_applied *a, uint64_t pins)
{
	const uint8_t *value;
	struct cid cid;
	size_t len;
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < pins; i++)
		r = next_pin(&rd, &cid, &value, &len);
	for (uint32_t i = 0; r == 0 && i < a->parts; i++)
		r = check_part(&rd, a->load, i);
	return r < 0 || rd.p != rd.end ? -EBADMSG : 0;
}

int image_check(const void *p, size_t n, struct err *e)
{
	struct store_applied a;
	struct reader rd;
	uint64_t pins, sum;
	int r = read_front(p, n, &a, &pins, &rd);

	if (r < 0)
		return err_set(e, r, "not a snapshot, or one of another version (%zu bytes)", n);
	memcpy(&sum, rd.end, sizeof(sum));
	if (add_words(0, p, n - sizeof(sum)) != sum || check_records(rd, &a, pins) < 0)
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

static int set_applied(struct store_txn *t, void *arg)
{
	struct loading *l = arg;

	return store_applied_set(t, &l->applied);
}

static int sort_pins(struct loading *l, struct bulk *b)
{
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < l->pins; i++) {
		const uint8_t *value;
		struct cid cid;
		size_t len;

		if (l->abort && i % ABORT_EVERY == 0 && atomic_load(l->abort))
			return -ECANCELED;
		r = next_pin(&l->rd, &cid, &value, &len);
		if (r == 0)
			r = bulk_add_value(b, &cid, value, len, l->applied.index);
	}
	return r < 0 ? r : bulk_seal(b);
}

/* Stages as many parts as fit into a transaction, from *part on. */
static int stage_some(struct loading *l, struct store_txn *t, uint32_t *part)
{
	size_t bytes = 0, n;
	const uint8_t *p;
	int r = 0;

	while (r == 0 && *part < l->applied.parts && bytes < STAGE_AT_ONCE) {
		r = next_part(&l->rd, &p, &n);
		if (r == 0)
			r = staged_put(t, l->applied.load, (*part)++, p, n);
		bytes += n;
	}
	return r;
}

/* Done before the pinset is replaced: until then the staged parts have no effect, and are cleaned
 * up if this fails. */
static int stage_parts(struct loading *l)
{
	uint32_t part = 0;
	int r = 0;

	while (r == 0 && part < l->applied.parts) {
		struct store_txn *t;

		r = store_write(l->store, &t);
		if (r < 0)
			return r;
		r = store_write_end(t, stage_some(l, t, &part));
	}
	return r;
}

static int load_rows(struct loading *l, struct bulk *b, struct err *e)
{
	const struct bulk_check check = { .with = set_applied, .arg = l, .abort = l->abort };
	struct bulk_counts counts;
	int r = sort_pins(l, b);

	if (r == 0)
		r = stage_parts(l);
	return r < 0 ? err_sys(e, r, "sorting the new pinset")
		     : bulk_load(l->store, b, &check, &counts, e);
}

int image_load(struct store *s, const void *p, size_t n, const atomic_bool *abort, struct err *e)
{
	struct loading l = { .store = s, .abort = abort };
	struct bulk *b;
	int r = image_check(p, n, e);

	if (r == 0)
		r = read_front(p, n, &l.applied, &l.pins, &l.rd);
	if (r < 0)
		return r;
	r = bulk_new(store_folder(s), &b);
	if (r < 0)
		return err_sys(e, r, "sorting the new pinset");
	r = load_rows(&l, b, e);
	bulk_free(b);
	return r;
}
