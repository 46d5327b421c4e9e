/*
 * Written by hand, because these bytes decide ties between concurrent pins: every replica must
 * produce exactly the same bytes for a pin, including the order of fields and the empty options. No
 * protobuf library guarantees that.
 */
#include "types/pin_pb.h"

#include <errno.h>
#include <string.h>

#include "types/pb_wire.h"
#include "types/pin_field.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

#define OPTIONS_NUMBER 6 /* in the message Pin: the message PinOptions */
#define METADATA 10      /* in PinOptions */
#define OLD_METADATA 6   /* the same in old versions; only read */
#define NUMBER_MAX 15    /* the highest that a field can have */
#define TYPE_MAX 63      /* the reference stores a type as one bit of 64 */

/* The field of PinOptions or Pin with this number; NULL: there is none. */
static PIN_INLINE const struct pin_field *find_field(bool in_options, unsigned number)
{
	const struct pin_field *ret = NULL;

#pragma GCC unroll 32
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if (field->number == number && pin_field_is_option(field) == in_options)
			ret = field;
	return ret;
}

/* ---- encoding ---- */

static uint32_t zigzag(int32_t v)
{
	return (uint32_t)v << 1 ^ (uint32_t)(v >> 31);
}

static int32_t unzigzag(uint64_t wide)
{
	uint32_t v = (uint32_t)wide;

	return (int32_t)(v >> 1 ^ -(v & 1));
}

static void put_metadata(struct pb_writer *writer, unsigned number, const struct pin_meta *entry)
{
	const size_t from = writer->out->len;

	if (entry->key.n > 0)
		pb_put_bytes(writer, 1, entry->key.p, entry->key.n);
	if (entry->value.n > 0)
		pb_put_bytes(writer, 2, entry->value.p, entry->value.n);
	pb_embed(writer, number, from);
}

/* Zero and empty values are left out. */
static PIN_INLINE void put_field(struct pb_writer *writer, const struct pin *pin,
				 const struct pin_field *field)
{
	const uint64_t n = pin_number(pin, field);
	const void *value =
	    field->value.n ? pin_list(pin, field) : (const char *)pin + field->value.at;

	if (n == 0)
		return;
	switch (field->value.kind) {
	case MP_INT32:
		pb_put_uint(writer, field->number, zigzag((int32_t)n));
		break;
	case MP_SECONDS:
		if ((int64_t)n != RFC3339_UNSET)
			pb_put_uint(writer, field->number, n);
		break;
	case MP_CID:
		pb_put_bytes(writer, field->number, ((const struct cid *)value)->bytes, n);
		break;
	case MP_TEXT:
		pb_put_bytes(writer, field->number, value, n);
		break;
	case MP_PEERS:
		for (const struct peerid *id = value; id < (const struct peerid *)value + n; id++)
			pb_put_bytes(writer, field->number, id->bytes, id->len);
		break;
	case MP_ADDRESSES:
		for (const struct multiaddr *address = value;
		     address < (const struct multiaddr *)value + n; address++)
			pb_put_bytes(writer, field->number, address->bytes, address->len);
		break;
	case MP_PAIRS:
		for (const struct pin_meta *entry = value;
		     entry < (const struct pin_meta *)value + n; entry++)
			put_metadata(writer, field->number, entry);
		break;
	default:
		pb_put_uint(writer, field->number, n);
	}
}

static PIN_INLINE void put_fields(struct pb_writer *writer, const struct pin *pin, bool options,
				  unsigned first, unsigned last)
{
#pragma GCC unroll 16
	for (unsigned i = first; i <= last; i++) {
		const struct pin_field *field = find_field(options, i);

		if (field)
			put_field(writer, pin, field);
	}
}

int pin_pb_encode(const struct pin *pin, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);
	size_t from;

	put_fields(&writer, pin, false, 1, OPTIONS_NUMBER - 1);
	from = out->len;
	put_fields(&writer, pin, true, 1, NUMBER_MAX);
	pb_embed(&writer, OPTIONS_NUMBER, from); /* even if it is empty */
	put_fields(&writer, pin, false, OPTIONS_NUMBER + 1, NUMBER_MAX);
	if (out->len - writer.before > PIN_BYTES_MAX)
		writer.error = -EFBIG;
	return pb_end(&writer);
}

bool pin_equal_but_time(const struct pin *a, const struct pin *b)
{
	struct pin pins[] = { *a, *b }; /* borrow the memory */
	struct buf bytes[2] = { 0 };
	bool equal = true;

	/* Most changes need no encoding. Two expiries below 1 can both mean "never". */
	if ((a->expire_at != b->expire_at && (a->expire_at > 0 || b->expire_at > 0)) ||
	    a->replication_max != b->replication_max || a->name.n != b->name.n ||
	    a->n_metadata != b->n_metadata)
		return false;
	for (int i = 0; i < 2; i++) {
		pins[i].timestamp = PIN_TIME_UNSET;
		equal &= pin_pb_encode(&pins[i], &bytes[i]) == 0;
	}
	equal &=
	    bytes[0].len == bytes[1].len && memcmp(bytes[0].data, bytes[1].data, bytes[0].len) == 0;
	buf_deinit(&bytes[0]);
	buf_deinit(&bytes[1]);
	return equal;
}

/*
 * Decoding: accepts fields in any order, and merges options in several parts, as protobuf requires.
 */

static int bad(struct err *e, const char *what)
{
	return err_set(e, -EBADMSG, "pin protobuf: invalid %s", what);
}

/* Works like pb_next. Most fields of a pin have a tag of one byte, and a value or length of one
 * byte. These need no call, and the copies for the others let the arguments stay in registers. */
static PIN_INLINE int next_field(struct pb_reader *reader, struct pb_field *ret)
{
	const uint8_t *at = reader->p;
	struct pb_reader rest;
	struct pb_field field;
	int more;

	if (at == reader->end)
		return 0;
	if (reader->end - at >= 2 && (at[0] | at[1]) < 0x80 && at[0] >> 3 != 0) {
		*ret = (struct pb_field){ .number = at[0] >> 3,
					  .wire = at[0] & 7,
					  .value = at[1],
					  .p = at + 2,
					  .n = at[1] };
		if (ret->wire == PB_VARINT) {
			reader->p = ret->p;
			return 1;
		}
		if (ret->wire == PB_BYTES && ret->n <= (size_t)(reader->end - ret->p)) {
			reader->p = ret->p + ret->n;
			return 1;
		}
	}
	rest = *reader;
	field = (struct pb_field){ 0 };
	more = pb_next(&rest, &field);
	reader->p = rest.p;
	*ret = field;
	return more;
}

static PIN_INLINE int decode_text(const struct pb_field *field, struct pin_text *ret)
{
	*ret = (struct pin_text){ (const char *)field->p, field->n };
	return utf8_valid(field->p, field->n) ? 0 : -EBADMSG;
}

/* Returns whether @entry has the usual form: a key and then a value, each behind a tag and a length
 * of one byte. */
static PIN_INLINE bool split_short_metadata(const uint8_t *entry, size_t n, struct pin_meta *ret)
{
	const uint8_t *second;

	if (n < 4 || n >= 0x80 || entry[0] != (1 << 3 | PB_BYTES) || entry[1] > n - 4)
		return false;
	second = entry + 2 + entry[1];
	if (second[0] != (2 << 3 | PB_BYTES) || second[1] != n - 4 - entry[1])
		return false;
	*ret = (struct pin_meta){ .key = { (const char *)entry + 2, entry[1] },
				  .value = { (const char *)second + 2, second[1] } };
	return true;
}

static PIN_INLINE int decode_metadata(const struct pb_field *entry, struct pin_meta *ret)
{
	struct pb_reader reader = { entry->p, entry->p + entry->n };
	struct pb_field field;
	int more;

	/* The four bytes around the texts are ASCII, so one check covers both texts. */
	if (split_short_metadata(entry->p, entry->n, ret))
		return utf8_valid(entry->p, entry->n) ? 0 : -EBADMSG;
	*ret = (struct pin_meta){ 0 };
	while ((more = next_field(&reader, &field)) > 0)
		if (field.wire == PB_BYTES && (field.number == 1 || field.number == 2) &&
		    decode_text(&field, field.number == 1 ? &ret->key : &ret->value) < 0)
			return -EBADMSG;
	return more;
}

static PIN_INLINE void decode_number(struct pin *pin, const struct pin_field *field, uint64_t value)
{
	void *at = pin_member(pin, field->value.at);

	if (field->value.kind == MP_INT32)
		*(int32_t *)at = unzigzag(value);
	else if (field->value.kind == MP_PIN_TYPE)
		/* Keeps types that only newer peers know, so that encoding gives the same bytes. */
		*(enum pin_type *)at = (uint32_t)value <= TYPE_MAX ? (uint32_t)value : PIN_TYPE_BAD;
	else if (field->value.kind == MP_SECONDS && (int64_t)value == RFC3339_UNSET)
		*(int64_t *)at = PIN_TIME_UNSET;
	else
		*(uint64_t *)at = value;
}

static PIN_INLINE int decode_bytes(struct pin *pin, const struct pin_field *field,
				   const struct pb_field *encoded, struct err *e)
{
	void *at = pin_member(pin, field->value.at);
	int r = 0;

	if (field->value.n && field->value.kind != MP_TEXT)
		r = pin_add(pin, field, &at, e);
	if (r < 0)
		return r;
	if (field->value.kind == MP_TEXT)
		r = decode_text(encoded, at);
	else if (field->value.kind == MP_PEERS)
		r = peerid_from_bytes(encoded->p, encoded->n, at, NULL);
	else if (field->value.kind == MP_ADDRESSES)
		r = multiaddr_from_bytes(encoded->p, encoded->n, at, NULL);
	else if (field->value.kind == MP_PAIRS)
		r = decode_metadata(encoded, at);
	else if (cid_from_bytes(encoded->p, encoded->n, at, NULL) < 0)
		/* Like the reference, keeps a pin whose CIDs are invalid, but without them. */
		((struct cid *)at)->len = 0;
	return r < 0 ? bad(e, field->option.name) : 0;
}

/* Ignores unknown fields, and known ones of another wire type. */
static PIN_INLINE int decode_field(struct pin *pin, bool in_options, const struct pb_field *encoded,
				   struct err *e)
{
#pragma GCC unroll 32
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++) {
		const bool has_bytes = field->value.n || field->value.kind == MP_CID;

		if (encoded->number != field->number || pin_field_is_option(field) != in_options)
			continue;
		if (encoded->wire == PB_VARINT && !has_bytes)
			decode_number(pin, field, encoded->value);
		return encoded->wire == PB_BYTES && has_bytes ? decode_bytes(pin, field, encoded, e)
							      : 0;
	}
	return 0;
}

static int malformed(struct err *e)
{
	return err_set(e, -EBADMSG, "pin protobuf: truncated or malformed");
}

static int decode_options(struct pb_reader reader, struct pin *pin, struct err *e)
{
	struct pb_field field;
	int more, r;

	while ((more = next_field(&reader, &field)) > 0) {
		if (field.number == OLD_METADATA)
			field.number = METADATA;
		r = decode_field(pin, true, &field, e);
		if (r < 0)
			return r;
	}
	return more < 0 ? malformed(e) : 0;
}

int pin_pb_decode(const uint8_t *data, size_t n, struct pin *pin, struct err *e)
{
	struct pb_reader reader = pb_reader_of(data, n);
	struct pb_field field;
	int more, r;

	pin_reset(pin);
	if (n > PIN_BYTES_MAX)
		return err_set(e, -EFBIG, "pin protobuf: larger than %u bytes", PIN_BYTES_MAX);
	while ((more = next_field(&reader, &field)) > 0) {
		if (field.number == OPTIONS_NUMBER && field.wire == PB_BYTES)
			r = decode_options(pb_reader_of(field.p, field.n), pin, e);
		else
			r = decode_field(pin, false, &field, e);
		if (r < 0)
			return r;
	}
	if (more < 0)
		return malformed(e);
	if (pin->n_metadata > 1 && pin_set_metadata(pin, pin->metadata, pin->n_metadata) < 0)
		return err_set(e, -ENOMEM, "out of memory");
	return 0;
}
