#include "types/msgpack.h"

#include <errno.h>
#include <string.h>

#include "types/cid.h"
#include "types/multiaddr.h"
#include "types/peerid.h"
#include "types/pin.h"
#include "types/status.h"
#include "util/utf8.h"

#define NS_PER_S 1000000000
#define TIME_FIRST (-62135596800) /* 0001-01-01: Go's zero time */
#define TIME_EXT 0xff             /* the extension for times */
#define TIME_LAST 253402300799    /* 9999-12-31T23:59:59 */

/* First bytes of objects. */
#define FIXMAP 0x80
#define FIXARRAY 0x90
#define FIXRAW 0xa0
#define FALSE 0xc2
#define TRUE 0xc3
#define UINT_8 0xcc
#define INT_8 0xd0
#define RAW_16 0xda
#define ARRAY_16 0xdc
#define MAP_16 0xde

enum type {
	TYPE_NIL,
	TYPE_NONE, /* invalid */
	TYPE_BOOL,
	TYPE_INT,
	TYPE_UINT,
	TYPE_FLOAT,
	TYPE_RAW,
	TYPE_EXT,
	TYPE_ARRAY,
	TYPE_MAP,
};

struct head {
	enum type type;
	size_t len;
	/* The value (for a float, its bits), the length of the data, or the number of entries. */
	uint64_t number;
};

/* The formats with a first byte from 0xc0 to 0xdf. Each has either the width of the number that
 * follows, or a fixed number. */
static const struct {
	uint8_t type, width, number;
} formats[32] = {
	{ TYPE_NIL, 0, 0 },   { TYPE_NONE, 0, 0 },  { TYPE_BOOL, 0, 0 },  { TYPE_BOOL, 0, 1 },
	{ TYPE_RAW, 1, 0 },   { TYPE_RAW, 2, 0 },   { TYPE_RAW, 4, 0 },   { TYPE_EXT, 1, 0 },
	{ TYPE_EXT, 2, 0 },   { TYPE_EXT, 4, 0 },   { TYPE_FLOAT, 4, 0 }, { TYPE_FLOAT, 8, 0 },
	{ TYPE_UINT, 1, 0 },  { TYPE_UINT, 2, 0 },  { TYPE_UINT, 4, 0 },  { TYPE_UINT, 8, 0 },
	{ TYPE_INT, 1, 0 },   { TYPE_INT, 2, 0 },   { TYPE_INT, 4, 0 },   { TYPE_INT, 8, 0 },
	{ TYPE_EXT, 0, 1 },   { TYPE_EXT, 0, 2 },   { TYPE_EXT, 0, 4 },   { TYPE_EXT, 0, 8 },
	{ TYPE_EXT, 0, 16 },  { TYPE_RAW, 1, 0 },   { TYPE_RAW, 2, 0 },   { TYPE_RAW, 4, 0 },
	{ TYPE_ARRAY, 2, 0 }, { TYPE_ARRAY, 4, 0 }, { TYPE_MAP, 2, 0 },   { TYPE_MAP, 4, 0 },
};

static uint64_t number(const uint8_t *data, size_t n)
{
	uint64_t value = 0;

	for (size_t i = 0; i < n; i++)
		value = value << 8 | data[i];
	return value;
}

/* Parses the header of an object. Returns 1, -EBADMSG, or 0 if the header is truncated, in which
 * case @ret->len is still set. */
static int read_head(const uint8_t *data, size_t n, struct head *ret)
{
	const uint8_t first = data[0];
	unsigned width;

	if (first < FIXMAP || first >= 0xe0) {
		*ret = (struct head){ TYPE_INT, 1, (uint64_t)(int8_t)first };
	} else if (first < FIXARRAY) {
		*ret = (struct head){ TYPE_MAP, 1, first - FIXMAP };
	} else if (first < FIXRAW) {
		*ret = (struct head){ TYPE_ARRAY, 1, first - FIXARRAY };
	} else if (first < MSGPACK_NIL) {
		*ret = (struct head){ TYPE_RAW, 1, first - FIXRAW };
	} else {
		width = formats[first - MSGPACK_NIL].width;
		*ret = (struct head){ formats[first - MSGPACK_NIL].type, 1 + width,
				      formats[first - MSGPACK_NIL].number };
		if (ret->type == TYPE_NONE)
			return -EBADMSG;
		if (n < ret->len)
			return 0;
		if (width > 0)
			ret->number = number(data + 1, width);
		if (ret->type == TYPE_INT) /* extends the sign */
			ret->number = (uint64_t)((int64_t)(ret->number << (64 - 8 * width)) >>
						 (64 - 8 * width));
	}
	return 1;
}

int mp_scan(struct mp_scan *scan, const uint8_t *data, size_t n, size_t max)
{
	while (!scan->begun || scan->depth > 0) {
		uint64_t body = 0, items = 0;
		struct head head;
		int r;

		if (scan->at >= n)
			return scan->at < max ? 0 : -EFBIG;
		r = read_head(data + scan->at, n - scan->at, &head);
		if (r < 0)
			return r;
		if (head.type == TYPE_RAW || head.type == TYPE_EXT)
			body = head.number + (head.type == TYPE_EXT);
		if (head.type == TYPE_ARRAY || head.type == TYPE_MAP)
			items = head.number << (head.type == TYPE_MAP);
		/* Each contained object has at least one byte. */
		if (head.len > max - scan->at || body + items > max - scan->at - head.len)
			return -EFBIG;
		if (r == 0)
			return 0;
		scan->at += head.len + (size_t)body;
		scan->begun = true;
		if (items == 0) {
			/* The object is complete, and so is each container that ends with it. */
			while (scan->depth > 0 && --scan->left[scan->depth - 1] == 0)
				scan->depth--;
		} else {
			if (scan->depth == MSGPACK_DEPTH_MAX)
				return -EBADMSG;
			scan->left[scan->depth++] = items;
		}
	}
	return scan->at <= n;
}

/* ---- lists ---- */

/* The layout of a list entry: its fields, and the size of its C type. */
struct entry {
	const struct mp_field *values;
	unsigned n;
	size_t size;
};

static struct entry entry_of(const struct mp_field *field)
{
	static const struct mp_field peer = { .kind = MP_PEER }, address = { .kind = MP_ADDRESS };
	static const struct mp_field pair[] = {
		MP_LIST(NULL, struct pin_meta, key.p, key.n, MP_TEXT),
		MP_LIST(NULL, struct pin_meta, value.p, value.n, MP_TEXT),
	};

	if (field->kind == MP_PEERS)
		return (struct entry){ &peer, 1, sizeof(struct peerid) };
	if (field->kind == MP_ADDRESSES)
		return (struct entry){ &address, 1, sizeof(struct multiaddr) };
	if (field->kind == MP_PAIRS)
		return (struct entry){ pair, 2, sizeof(struct pin_meta) };
	return (struct entry){ field->fields, 1, field->fields->size };
}

/* Returns the entries of a list. The pointer is copied bytewise, because lists differ in type. */
static const void *list_of(const struct mp_field *field, const void *from, size_t *ret_n)
{
	const void *list;

	memcpy(&list, (const char *)from + field->at, sizeof(list));
	memcpy(ret_n, (const char *)from + field->n, sizeof(*ret_n));
	return list;
}

static int set_list(const struct mp_field *field, void *ret, const void *list, size_t n)
{
	memcpy((char *)ret + field->at, &list, sizeof(list));
	memcpy((char *)ret + field->n, &n, sizeof(n));
	return 0;
}

/* ---- writing ---- */

struct encoder {
	struct buf *out;
	int error; /* the first error, after which nothing is written */
};

static void put(struct encoder *encoder, const void *data, size_t n)
{
	if (encoder->error == 0)
		encoder->error = buf_append(encoder->out, data, n);
}

#define FIXMAP_MAX 15 /* the entries of a map whose head is one byte */

/* Stores @value in @n big-endian bytes. */
static void store(uint8_t *data, size_t n, uint64_t value)
{
	for (; n > 0; n--, value >>= 8)
		data[n - 1] = (uint8_t)value;
}

/* Writes the first byte of an object, followed by @value in @width bytes. */
static void put_head(struct encoder *encoder, int first, size_t width, uint64_t value)
{
	uint8_t bytes[9] = { (uint8_t)first };

	store(bytes + 1, width, value);
	put(encoder, bytes, 1 + width);
}

/* Signed numbers have formats of their own, even if they are positive. */
static void put_number(struct encoder *encoder, uint64_t value, bool is_signed)
{
	const bool negative = is_signed && value >> 63;
	int first = is_signed ? INT_8 : UINT_8;
	unsigned width = 1;

	if (negative ? value >= (uint64_t)-32 : value <= INT8_MAX) {
		put_head(encoder, (int)value, 0, 0);
		return;
	}
	for (; width < 8 && (negative ? ~value : value) >> (8 * width - is_signed) != 0; width *= 2)
		first++;
	put_head(encoder, first, width, value);
}

/* Writes a header with the length of data or the number of entries. */
static void put_size(struct encoder *encoder, int fix, size_t fix_max, int first16, size_t n)
{
	if (n <= fix_max)
		put_head(encoder, fix + (int)n, 0, 0);
	else if (n <= UINT16_MAX)
		put_head(encoder, first16, 2, n);
	else if (n <= UINT32_MAX)
		put_head(encoder, first16 + 1, 4, n);
	else
		encoder->error = encoder->error < 0 ? encoder->error : -EFBIG;
}

static void put_raw(struct encoder *encoder, const void *data, size_t n)
{
	put_size(encoder, FIXRAW, 31, RAW_16, n);
	put(encoder, data, n);
}

static void put_identifier(struct encoder *encoder, const void *data, size_t n)
{
	if (n > 0)
		put_raw(encoder, data, n);
	else
		put_head(encoder, MSGPACK_NIL, 0, 0);
}

/* Writes @time in the shortest of the three timestamp formats. */
static void put_time(struct encoder *encoder, const struct rpc_time *time)
{
	const uint64_t seconds = (uint64_t)time->s;
	uint8_t bytes[12];
	size_t n = 4;

	if (seconds >> 34 != 0) {
		n = 12;
		store(bytes, 4, time->ns);
		store(bytes + 4, 8, seconds);
	} else if (time->ns > 0 || seconds >> 32 != 0) {
		n = 8;
		store(bytes, 8, (uint64_t)time->ns << 34 | seconds);
	} else {
		store(bytes, 4, seconds);
	}
	put_identifier(encoder, bytes, time->set ? n : 0);
}

static void put_value(struct encoder *encoder, const struct mp_field *field, const void *from);

static void put_entries(struct encoder *encoder, const struct mp_field *field, const char *list,
			size_t n)
{
	const struct entry entry = entry_of(field);

	if (field->kind == MP_PAIRS)
		put_size(encoder, FIXMAP, FIXMAP_MAX, MAP_16, n);
	else
		put_size(encoder, FIXARRAY, 15, ARRAY_16, n);
	for (size_t i = 0; i < n; i++)
		for (unsigned k = 0; k < entry.n; k++)
			put_value(encoder, &entry.values[k], list + i * entry.size);
}

static void put_list(struct encoder *encoder, const struct mp_field *field, const void *from)
{
	size_t n;
	const void *list = list_of(field, from, &n);

	if (!list) {
		put_head(encoder, MSGPACK_NIL, 0, 0);
	} else if (field->kind == MP_BYTES || field->kind == MP_TEXT) {
		put_raw(encoder, list, n);
	} else if (field->kind == MP_ENCODED) {
		put_size(encoder, FIXARRAY, 15, ARRAY_16, n);
		put(encoder, ((const struct buf *)list)->data, ((const struct buf *)list)->len);
	} else {
		put_entries(encoder, field, list, n);
	}
}

/* Whether the @n bytes at @data are zero, false, nil, or a struct without fields. */
static bool is_zero(const struct mp_field *field, const uint8_t *data, size_t n)
{
	return n == 1 && (data[0] == 0 || data[0] == MSGPACK_NIL || data[0] == FALSE ||
			  (field->kind == MP_STRUCT && data[0] == FIXMAP));
}

static void put_fields(struct encoder *encoder, const struct mp_field *field, const void *from)
{
	const size_t head = encoder->out->len;
	uint8_t n = 0, *map;

	put_head(encoder, FIXMAP, 0, 0);
	for (; field->name; field++) {
		const size_t before = encoder->out->len, value = before + 1 + strlen(field->name);

		put_raw(encoder, field->name, strlen(field->name));
		put_value(encoder, field, from);
		if (encoder->error < 0)
			return;
		if (!field->always &&
		    is_zero(field, encoder->out->data + value, encoder->out->len - value))
			encoder->out->len = before;
		else
			n++;
	}
	if (n > FIXMAP_MAX)
		put_head(encoder, 0, 1, 0); /* The larger head needs two more bytes. */
	if (encoder->error < 0)
		return;
	map = encoder->out->data + head;
	map[0] = n > FIXMAP_MAX ? MAP_16 : (uint8_t)(FIXMAP | n);
	if (n > FIXMAP_MAX) {
		memmove(map + 3, map + 1, encoder->out->len - head - 3);
		store(map + 1, 2, n);
	}
}

static void put_value(struct encoder *encoder, const struct mp_field *field, const void *from)
{
	const void *value = (const char *)from + field->at;

	switch (field->kind) {
	case MP_IGNORED:
		put_head(encoder, MSGPACK_NIL, 0, 0);
		break;
	case MP_INT:
		put_number(encoder, *(const int64_t *)value, true);
		break;
	case MP_INT32:
		put_number(encoder, *(const int32_t *)value, true);
		break;
	case MP_UINT:
		put_number(encoder, *(const uint64_t *)value, false);
		break;
	case MP_UINT32:
		put_number(encoder, *(const uint32_t *)value, true);
		break;
	case MP_BOOL:
		put_head(encoder, *(const bool *)value ? TRUE : FALSE, 0, 0);
		break;
	case MP_STATUS:
		put_number(encoder, status_bit(*(const enum status *)value), true);
		break;
	case MP_PIN_TYPE:
		put_number(encoder, UINT64_C(1) << *(const enum pin_type *)value, false);
		break;
	case MP_TIME:
		put_time(encoder, value);
		break;
	case MP_SECONDS:
		put_time(encoder, &(struct rpc_time){ *(const int64_t *)value != 0,
						      *(const int64_t *)value, 0 });
		break;
	case MP_CID:
		put_identifier(encoder, ((const struct cid *)value)->bytes,
			       ((const struct cid *)value)->len);
		break;
	case MP_PEER:
		put_identifier(encoder, ((const struct peerid *)value)->bytes,
			       ((const struct peerid *)value)->len);
		break;
	case MP_ADDRESS:
		put_identifier(encoder, ((const struct multiaddr *)value)->bytes,
			       ((const struct multiaddr *)value)->len);
		break;
	case MP_STRING:
		put_raw(encoder, value, strlen(value));
		break;
	case MP_STRUCT:
		put_fields(encoder, field->fields, value);
		break;
	default:
		put_list(encoder, field, from);
	}
}

int mp_write(const struct mp_field *field, const void *from, struct buf *out)
{
	const size_t before = out->len;
	struct encoder encoder = { .out = out };

	put_value(&encoder, field, from);
	if (encoder.error < 0)
		out->len = before;
	return encoder.error;
}

/* ---- reading ---- */

#define LEFT_OUT 1 /* the result for an address of an unknown kind */

struct reader {
	struct bump *memory;
	bool checked;
};

/* A complete object. A zeroed struct stands for nil. */
struct object {
	struct head head;
	const uint8_t *p; /* the data, or the contained objects */
	size_t n;
};

/* Takes the object at the start of @rest, which contains complete objects only. */
static struct object take(struct object *rest)
{
	struct mp_scan scan = { 0 };
	struct object ret;

	mp_scan(&scan, rest->p, rest->n, rest->n);
	read_head(rest->p, rest->n, &ret.head);
	ret.p = rest->p + ret.head.len;
	ret.n = scan.at - ret.head.len;
	rest->p += scan.at;
	rest->n -= scan.at;
	return ret;
}

/* Reads an integer of any width, or a float without a fraction. A negative number is stored in
 * two's complement. */
static int get_number(const struct object *object, uint64_t *ret, bool *ret_negative)
{
	uint32_t narrow = (uint32_t)object->head.number;
	double real;
	float f;

	*ret = object->head.number;
	*ret_negative = object->head.type == TYPE_INT && (int64_t)*ret < 0;
	if (object->head.type == TYPE_INT || object->head.type == TYPE_UINT)
		return 0;
	if (object->head.type != TYPE_FLOAT)
		return -EBADMSG;
	memcpy(&real, ret, sizeof(real));
	memcpy(&f, &narrow, sizeof(f));
	if (object->head.len == 1 + sizeof(f))
		real = f;
	*ret_negative = real < 0;
	if (real >= 0 && real < 0x1p64)
		*ret = (uint64_t)real;
	else if (real < 0 && real >= -0x1p63)
		*ret = (uint64_t)(int64_t)real;
	else
		return -EBADMSG;
	return (*ret_negative ? (double)(int64_t)*ret : (double)*ret) == real ? 0 : -EBADMSG;
}

static int get_int(const struct object *object, int64_t min, int64_t max, int64_t *ret)
{
	bool negative;
	uint64_t value;

	if (get_number(object, &value, &negative) < 0 || negative != (value > INT64_MAX))
		return -EBADMSG;
	*ret = (int64_t)value;
	return *ret >= min && *ret <= max ? 0 : -EBADMSG;
}

static int get_time(const struct object *object, struct rpc_time *ret)
{
	const bool ext = object->head.type == TYPE_EXT;
	const uint8_t *data = object->p + ext;
	const size_t n = object->n - ext;
	uint64_t ns = 0;
	int64_t seconds;

	if (ext ? object->p[0] != TIME_EXT : object->head.type != TYPE_RAW)
		return -EBADMSG;
	if (n == 4) {
		seconds = (int64_t)number(data, 4);
	} else if (n == 8) {
		ns = number(data, 8) >> 34;
		seconds = (int64_t)(number(data, 8) & ((UINT64_C(1) << 34) - 1));
	} else if (n == 12) {
		ns = number(data, 4);
		seconds = (int64_t)number(data + 4, 8);
	} else {
		return -EBADMSG;
	}
	if (seconds < TIME_FIRST || seconds > TIME_LAST)
		return -EBADMSG;
	seconds += (int64_t)(ns / NS_PER_S);
	ns %= NS_PER_S;
	if (seconds != TIME_FIRST || ns != 0)
		*ret = (struct rpc_time){ true, seconds, (uint32_t)ns };
	return 0;
}

/* Invalid bytes become U+FFFD, unless texts are checked. */
static int get_text(const struct reader *reader, const struct object *object,
		    const struct mp_field *field, void *ret)
{
	const size_t n = utf8_clean(object->p, object->n, NULL, SIZE_MAX);
	char *copy;

	if (object->head.type != TYPE_RAW || (reader->checked && !utf8_valid(object->p, object->n)))
		return -EBADMSG;
	copy = bump_alloc(reader->memory, n);
	if (!copy)
		return reader->memory->err;
	utf8_clean(object->p, object->n, copy, n);
	return set_list(field, ret, copy, n);
}

static int get_value(const struct reader *reader, const struct object *object,
		     const struct mp_field *field, void *ret);

static int get_list(const struct reader *reader, const struct object *object,
		    const struct mp_field *field, void *ret)
{
	const struct entry layout = entry_of(field);
	struct object rest = *object;
	uint64_t left = object->head.number;
	size_t n = 0;
	char *list;

	if (object->head.type != (field->kind == MP_PAIRS ? TYPE_MAP : TYPE_ARRAY))
		return -EBADMSG;
	if (left > RPC_LIST_MAX) {
		if (field->kind != MP_STRUCTS)
			return -EFBIG;
		left = RPC_LIST_MAX;
	}
	list = bump_alloc(reader->memory, left * layout.size);
	if (!list)
		return reader->memory->err;
	for (; left > 0; left--) {
		int left_out = 0;

		for (unsigned k = 0; k < layout.n; k++) {
			const struct object entry = take(&rest);

			left_out =
			    get_value(reader, &entry, &layout.values[k], list + n * layout.size);
			if (left_out < 0)
				return left_out;
		}
		n += !left_out;
	}
	return set_list(field, ret, list, n);
}

/* Reads a struct from a map or an array. If a key repeats, its last value wins. */
static int get_fields(const struct reader *reader, const struct object *object,
		      const struct mp_field *field, void *ret)
{
	const bool map = object->head.type == TYPE_MAP;
	struct object rest = *object;
	int error = 0;

	if (!map && object->head.type != TYPE_ARRAY)
		return -EBADMSG;
	for (uint64_t i = 0; error == 0 && i < object->head.number && (map || field->name); i++) {
		const struct mp_field *to = field;
		struct object value;

		if (map) {
			value = take(&rest);
			while (to->name &&
			       (value.head.type != TYPE_RAW || value.n != strlen(to->name) ||
				memcmp(value.p, to->name, value.n) != 0))
				to++;
		} else {
			field++; /* expects the next field in order */
		}
		value = take(&rest);
		if (to->name)
			error = get_value(reader, &value, to, ret);
	}
	return error;
}

/* Leaves the zero value for nil. Returns LEFT_OUT for an entry of a list that is to be skipped. */
static int get_value(const struct reader *reader, const struct object *object,
		     const struct mp_field *field, void *base)
{
	const bool raw = object->head.type == TYPE_RAW;
	void *ret = (char *)base + field->at;
	struct rpc_time time = { 0 };
	bool negative;
	int64_t i = 0;
	uint64_t integer;
	int error;

	/* A pin with a nil address could not be decoded again from its protobuf form. */
	if (object->head.type == TYPE_NIL && field->kind != MP_ADDRESS)
		return reader->checked && field->kind == MP_PEER ? -EBADMSG : 0;
	switch (field->kind) {
	case MP_IGNORED:
	case MP_ENCODED:
		return 0;
	case MP_INT:
		return get_int(object, INT64_MIN, INT64_MAX, ret);
	case MP_INT32:
	case MP_UINT32:
		error = field->kind == MP_INT32 ? get_int(object, INT32_MIN, INT32_MAX, &i)
						: get_int(object, 0, UINT32_MAX, &i);
		*(uint32_t *)ret = (uint32_t)i;
		return error;
	case MP_UINT:
		return get_number(object, ret, &negative) < 0 || negative ? -EBADMSG : 0;
	case MP_BOOL:
		error = object->head.type == TYPE_BOOL ? 0 : get_int(object, 0, 1, &i);
		*(bool *)ret = object->head.type == TYPE_BOOL ? object->head.number == 1 : i == 1;
		return error;
	case MP_STATUS:
		error = get_int(object, INT64_MIN, INT64_MAX, &i);
		for (enum status status = STATUS_UNDEFINED; status < STATUS_NR; status++)
			if (i == status_bit(status))
				*(enum status *)ret = status;
		return error;
	case MP_PIN_TYPE: /* the highest bit, as in the reference's conversion to protobuf */
		if (get_number(object, &integer, &negative) < 0 || negative)
			return -EBADMSG;
		*(enum pin_type *)ret = integer ? 63 - __builtin_clzll(integer) : 0;
		return 0;
	case MP_TIME:
		return get_time(object, ret);
	case MP_SECONDS:
		error = get_time(object, &time);
		*(int64_t *)ret = time.s;
		return error;
	case MP_CID:
		return raw && cid_from_bytes(object->p, object->n, ret, NULL) == 0 ? 0 : -EBADMSG;
	case MP_PEER:
		return raw && peerid_from_bytes(object->p, object->n, ret, NULL) == 0 ? 0
										      : -EBADMSG;
	case MP_ADDRESS:
		if (!raw && object->head.type != TYPE_NIL)
			return -EBADMSG;
		if (multiaddr_from_bytes(object->p, object->n, ret, NULL) == 0)
			return 0;
		return reader->checked ? -EBADMSG : LEFT_OUT;
	case MP_STRING:
		if (!raw || object->n >= field->size || memchr(object->p, '\0', object->n))
			return -EBADMSG;
		memcpy(ret, object->p, object->n);
		((char *)ret)[object->n] = '\0';
		return 0;
	case MP_BYTES:
		return raw ? set_list(field, base, object->p, object->n) : -EBADMSG;
	case MP_TEXT:
		return get_text(reader, object, field, base);
	case MP_PEERS:
	case MP_ADDRESSES:
	case MP_PAIRS:
	case MP_STRUCTS:
		return get_list(reader, object, field, base);
	case MP_STRUCT:
		return get_fields(reader, object, field->fields, ret);
	}
	return 0;
}

int mp_read(const struct mp_field *field, const uint8_t *data, size_t n, struct bump *bump,
	    void *ret, struct err *e)
{
	const struct reader reader = { bump, field->checked };
	struct object all = { .p = data, .n = n }, root;
	struct mp_scan scan = { 0 };
	int r = mp_scan(&scan, data, n, n);

	if (r != 1 || scan.at != n)
		return err_set(e, -EBADMSG, "%s: not exactly one msgpack object", field->name);
	memset(ret, 0, field->size);
	root = take(&all);
	r = get_value(&reader, &root, field, ret);
	if (r == -EBADMSG)
		return err_set(e, r, "%s: malformed field", field->name);
	if (r == -EFBIG)
		return err_set(e, r, "%s: too large, or a list has too many entries", field->name);
	return r < 0 ? err_set(e, r, "%s: out of memory", field->name) : 0;
}
