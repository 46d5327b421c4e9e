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
	uint64_t
	    number; /* the value (of a float: its bits), the length of the data, or the count */
};

/* The first bytes c0 to df: the width of the number that follows, or the number. */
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

static uint64_t number(const uint8_t *p, size_t n)
{
	uint64_t v = 0;

	for (size_t i = 0; i < n; i++)
		v = v << 8 | p[i];
	return v;
}

/* 1; 0: truncated, but @ret->len is set; -EBADMSG. */
static int read_head(const uint8_t *p, size_t n, struct head *ret)
{
	const uint8_t b = p[0];
	unsigned width;

	if (b < FIXMAP || b >= 0xe0) {
		*ret = (struct head){ TYPE_INT, 1, (uint64_t)(int8_t)b };
	} else if (b < FIXARRAY) {
		*ret = (struct head){ TYPE_MAP, 1, b - FIXMAP };
	} else if (b < FIXRAW) {
		*ret = (struct head){ TYPE_ARRAY, 1, b - FIXARRAY };
	} else if (b < MSGPACK_NIL) {
		*ret = (struct head){ TYPE_RAW, 1, b - FIXRAW };
	} else {
		width = formats[b - MSGPACK_NIL].width;
		*ret = (struct head){ formats[b - MSGPACK_NIL].type, 1 + width,
				      formats[b - MSGPACK_NIL].number };
		if (ret->type == TYPE_NONE)
			return -EBADMSG;
		if (n < ret->len)
			return 0;
		if (width > 0)
			ret->number = number(p + 1, width);
		if (ret->type == TYPE_INT) /* extends the sign */
			ret->number = (uint64_t)((int64_t)(ret->number << (64 - 8 * width)) >>
						 (64 - 8 * width));
	}
	return 1;
}

int mp_scan(struct mp_scan *s, const uint8_t *p, size_t n, size_t max)
{
	while (!s->begun || s->depth > 0) {
		uint64_t body = 0, items = 0;
		struct head h;
		int r;

		if (s->at >= n)
			return s->at < max ? 0 : -EFBIG;
		r = read_head(p + s->at, n - s->at, &h);
		if (r < 0)
			return r;
		if (h.type == TYPE_RAW || h.type == TYPE_EXT)
			body = h.number + (h.type == TYPE_EXT);
		if (h.type == TYPE_ARRAY || h.type == TYPE_MAP)
			items = h.number << (h.type == TYPE_MAP);
		/* Each contained object has at least one byte. */
		if (h.len > max - s->at || body + items > max - s->at - h.len)
			return -EFBIG;
		if (r == 0)
			return 0;
		s->at += h.len + (size_t)body;
		s->begun = true;
		if (items == 0) {
			/* It is complete, and so are the containers of which it was the last. */
			while (s->depth > 0 && --s->left[s->depth - 1] == 0)
				s->depth--;
		} else {
			if (s->depth == MSGPACK_DEPTH_MAX)
				return -EBADMSG;
			s->left[s->depth++] = items;
		}
	}
	return s->at <= n;
}

/* ---- lists ---- */

/* The values of an entry, and its size in C. */
struct entry {
	const struct mp_field *values;
	unsigned n;
	size_t size;
};

static struct entry entry_of(const struct mp_field *f)
{
	static const struct mp_field peer = { .kind = MP_PEER }, address = { .kind = MP_ADDRESS };
	static const struct mp_field pair[] = {
		MP_LIST(NULL, struct pin_meta, key.p, key.n, MP_TEXT),
		MP_LIST(NULL, struct pin_meta, value.p, value.n, MP_TEXT),
	};

	if (f->kind == MP_PEERS)
		return (struct entry){ &peer, 1, sizeof(struct peerid) };
	if (f->kind == MP_ADDRESSES)
		return (struct entry){ &address, 1, sizeof(struct multiaddr) };
	if (f->kind == MP_PAIRS)
		return (struct entry){ pair, 2, sizeof(struct pin_meta) };
	return (struct entry){ f->fields, 1, f->fields->size };
}

/* Copies the pointer, because the types of lists differ. */
static const void *list_of(const struct mp_field *f, const void *from, size_t *ret_n)
{
	const void *list;

	memcpy(&list, (const char *)from + f->at, sizeof(list));
	memcpy(ret_n, (const char *)from + f->n, sizeof(*ret_n));
	return list;
}

static int set_list(const struct mp_field *f, void *ret, const void *list, size_t n)
{
	memcpy((char *)ret + f->at, &list, sizeof(list));
	memcpy((char *)ret + f->n, &n, sizeof(n));
	return 0;
}

/* ---- writing ---- */

struct writer {
	struct buf *out;
	int error; /* the first one; then nothing more is written */
};

static void put(struct writer *w, const void *p, size_t n)
{
	if (w->error == 0)
		w->error = buf_append(w->out, p, n);
}

/* Big-endian. */
static void store(uint8_t *p, size_t n, uint64_t v)
{
	for (; n > 0; n--, v >>= 8)
		p[n - 1] = (uint8_t)v;
}

/* The first byte of an object, and a number of @width bytes. */
static void put_head(struct writer *w, int first, size_t width, uint64_t v)
{
	uint8_t p[9] = { (uint8_t)first };

	store(p + 1, width, v);
	put(w, p, 1 + width);
}

/* Signed numbers have formats of their own, even if they are positive. */
static void put_number(struct writer *w, uint64_t v, bool is_signed)
{
	const bool negative = is_signed && v >> 63;
	int first = is_signed ? INT_8 : UINT_8;
	unsigned width = 1;

	if (negative ? v >= (uint64_t)-32 : v <= INT8_MAX) {
		put_head(w, (int)v, 0, 0);
		return;
	}
	for (; width < 8 && (negative ? ~v : v) >> (8 * width - is_signed) != 0; width *= 2)
		first++;
	put_head(w, first, width, v);
}

/* The length of data, or the number of entries. */
static void put_size(struct writer *w, int fix, size_t fix_max, int first16, size_t n)
{
	if (n <= fix_max)
		put_head(w, fix + (int)n, 0, 0);
	else if (n <= UINT16_MAX)
		put_head(w, first16, 2, n);
	else if (n <= UINT32_MAX)
		put_head(w, first16 + 1, 4, n);
	else
		w->error = w->error < 0 ? w->error : -EFBIG;
}

static void put_raw(struct writer *w, const void *p, size_t n)
{
	put_size(w, FIXRAW, 31, RAW_16, n);
	put(w, p, n);
}

static void put_identifier(struct writer *w, const void *p, size_t n)
{
	if (n > 0)
		put_raw(w, p, n);
	else
		put_head(w, MSGPACK_NIL, 0, 0);
}

/* In the shortest of three forms. */
static void put_time(struct writer *w, const struct rpc_time *t)
{
	const uint64_t s = (uint64_t)t->s;
	uint8_t p[12];
	size_t n = 4;

	if (s >> 34 != 0) {
		n = 12;
		store(p, 4, t->ns);
		store(p + 4, 8, s);
	} else if (t->ns > 0 || s >> 32 != 0) {
		n = 8;
		store(p, 8, (uint64_t)t->ns << 34 | s);
	} else {
		store(p, 4, s);
	}
	put_identifier(w, p, t->set ? n : 0);
}

static void put_value(struct writer *w, const struct mp_field *f, const void *from);

static void put_entries(struct writer *w, const struct mp_field *f, const char *list, size_t n)
{
	const struct entry e = entry_of(f);

	if (f->kind == MP_PAIRS)
		put_size(w, FIXMAP, 15, MAP_16, n);
	else
		put_size(w, FIXARRAY, 15, ARRAY_16, n);
	for (size_t i = 0; i < n; i++)
		for (unsigned k = 0; k < e.n; k++)
			put_value(w, &e.values[k], list + i * e.size);
}

static void put_list(struct writer *w, const struct mp_field *f, const void *from)
{
	size_t n;
	const void *list = list_of(f, from, &n);

	if (!list) {
		put_head(w, MSGPACK_NIL, 0, 0);
	} else if (f->kind == MP_BYTES || f->kind == MP_TEXT) {
		put_raw(w, list, n);
	} else if (f->kind == MP_ENCODED) {
		put_size(w, FIXARRAY, 15, ARRAY_16, n);
		put(w, ((const struct buf *)list)->data, ((const struct buf *)list)->len);
	} else {
		put_entries(w, f, list, n);
	}
}

/* Whether the @n bytes at @p are zero, false, nil, or a struct without fields. */
static bool is_zero(const struct mp_field *f, const uint8_t *p, size_t n)
{
	return n == 1 && (p[0] == 0 || p[0] == MSGPACK_NIL || p[0] == FALSE ||
			  (f->kind == MP_STRUCT && p[0] == FIXMAP));
}

static void put_fields(struct writer *w, const struct mp_field *f, const void *from)
{
	const size_t head = w->out->len;
	uint8_t n = 0;

	put_head(w, FIXMAP, 0, 0);
	for (; f->name; f++) {
		const size_t before = w->out->len, value = before + 1 + strlen(f->name);

		put_raw(w, f->name, strlen(f->name));
		put_value(w, f, from);
		if (w->error < 0)
			return;
		if (!f->always && is_zero(f, w->out->data + value, w->out->len - value))
			w->out->len = before;
		else
			n++;
	}
	if (w->error == 0)
		w->out->data[head] |= n;
}

static void put_value(struct writer *w, const struct mp_field *f, const void *from)
{
	const void *v = (const char *)from + f->at;

	switch (f->kind) {
	case MP_IGNORED:
		put_head(w, MSGPACK_NIL, 0, 0);
		break;
	case MP_INT:
		put_number(w, *(const int64_t *)v, true);
		break;
	case MP_INT32:
		put_number(w, *(const int32_t *)v, true);
		break;
	case MP_UINT:
		put_number(w, *(const uint64_t *)v, false);
		break;
	case MP_UINT32:
		put_number(w, *(const uint32_t *)v, true);
		break;
	case MP_BOOL:
		put_head(w, *(const bool *)v ? TRUE : FALSE, 0, 0);
		break;
	case MP_STATUS:
		put_number(w, status_bit(*(const enum status *)v), true);
		break;
	case MP_PIN_TYPE:
		put_number(w, UINT64_C(1) << *(const enum pin_type *)v, false);
		break;
	case MP_TIME:
		put_time(w, v);
		break;
	case MP_SECONDS:
		put_time(w, &(struct rpc_time){ *(const int64_t *)v != 0, *(const int64_t *)v, 0 });
		break;
	case MP_CID:
		put_identifier(w, ((const struct cid *)v)->bytes, ((const struct cid *)v)->len);
		break;
	case MP_PEER:
		put_identifier(w, ((const struct peerid *)v)->bytes,
			       ((const struct peerid *)v)->len);
		break;
	case MP_ADDRESS:
		put_identifier(w, ((const struct multiaddr *)v)->bytes,
			       ((const struct multiaddr *)v)->len);
		break;
	case MP_STRING:
		put_raw(w, v, strlen(v));
		break;
	case MP_STRUCT:
		put_fields(w, f->fields, v);
		break;
	default:
		put_list(w, f, from);
	}
}

int mp_write(const struct mp_field *f, const void *from, struct buf *out)
{
	const size_t before = out->len;
	struct writer w = { .out = out };

	put_value(&w, f, from);
	if (w.error < 0)
		out->len = before;
	return w.error;
}

/* ---- reading ---- */

#define LEFT_OUT 1 /* an address of an unknown kind */

struct reader {
	struct bump *memory;
	bool checked;
};

/* A complete object; zero-initialised: nil. */
struct object {
	struct head head;
	const uint8_t *p; /* the data, or the contained objects */
	size_t n;
};

/* Takes the object at the start of @rest, which contains complete objects only. */
static struct object take(struct object *rest)
{
	struct mp_scan s = { 0 };
	struct object ret;

	mp_scan(&s, rest->p, rest->n, rest->n);
	read_head(rest->p, rest->n, &ret.head);
	ret.p = rest->p + ret.head.len;
	ret.n = s.at - ret.head.len;
	rest->p += s.at;
	rest->n -= s.at;
	return ret;
}

/* Reads integers of any width, and floats without a fraction. A negative number is 2^64 less than
 * @ret. */
static int get_number(const struct object *o, uint64_t *ret, bool *ret_negative)
{
	uint32_t narrow = (uint32_t)o->head.number;
	double d;
	float f;

	*ret = o->head.number;
	*ret_negative = o->head.type == TYPE_INT && (int64_t)*ret < 0;
	if (o->head.type == TYPE_INT || o->head.type == TYPE_UINT)
		return 0;
	if (o->head.type != TYPE_FLOAT)
		return -EBADMSG;
	memcpy(&d, ret, sizeof(d));
	memcpy(&f, &narrow, sizeof(f));
	if (o->head.len == 1 + sizeof(f))
		d = f;
	*ret_negative = d < 0;
	if (d >= 0 && d < 0x1p64)
		*ret = (uint64_t)d;
	else if (d < 0 && d >= -0x1p63)
		*ret = (uint64_t)(int64_t)d;
	else
		return -EBADMSG;
	return (*ret_negative ? (double)(int64_t)*ret : (double)*ret) == d ? 0 : -EBADMSG;
}

static int get_int(const struct object *o, int64_t min, int64_t max, int64_t *ret)
{
	bool negative;
	uint64_t v;

	if (get_number(o, &v, &negative) < 0 || negative != (v > INT64_MAX))
		return -EBADMSG;
	*ret = (int64_t)v;
	return *ret >= min && *ret <= max ? 0 : -EBADMSG;
}

static int get_time(const struct object *o, struct rpc_time *ret)
{
	const bool ext = o->head.type == TYPE_EXT;
	const uint8_t *p = o->p + ext;
	const size_t n = o->n - ext;
	uint64_t ns = 0;
	int64_t s;

	if (ext ? o->p[0] != TIME_EXT : o->head.type != TYPE_RAW)
		return -EBADMSG;
	if (n == 4) {
		s = (int64_t)number(p, 4);
	} else if (n == 8) {
		ns = number(p, 8) >> 34;
		s = (int64_t)(number(p, 8) & ((UINT64_C(1) << 34) - 1));
	} else if (n == 12) {
		ns = number(p, 4);
		s = (int64_t)number(p + 4, 8);
	} else {
		return -EBADMSG;
	}
	if (s < TIME_FIRST || s > TIME_LAST)
		return -EBADMSG;
	s += (int64_t)(ns / NS_PER_S);
	ns %= NS_PER_S;
	if (s != TIME_FIRST || ns != 0)
		*ret = (struct rpc_time){ true, s, (uint32_t)ns };
	return 0;
}

/* Invalid bytes become U+FFFD, unless texts are checked. */
static int get_text(const struct reader *r, const struct object *o, const struct mp_field *f,
		    void *ret)
{
	const size_t n = utf8_clean(o->p, o->n, NULL, SIZE_MAX);
	char *copy;

	if (o->head.type != TYPE_RAW || (r->checked && !utf8_valid(o->p, o->n)))
		return -EBADMSG;
	copy = bump_alloc(r->memory, n);
	if (!copy)
		return r->memory->err;
	utf8_clean(o->p, o->n, copy, n);
	return set_list(f, ret, copy, n);
}

static int get_value(const struct reader *r, const struct object *o, const struct mp_field *f,
		     void *ret);

static int get_list(const struct reader *r, const struct object *o, const struct mp_field *f,
		    void *ret)
{
	const struct entry e = entry_of(f);
	struct object rest = *o;
	uint64_t left = o->head.number;
	size_t n = 0;
	char *list;

	if (o->head.type != (f->kind == MP_PAIRS ? TYPE_MAP : TYPE_ARRAY))
		return -EBADMSG;
	if (left > RPC_LIST_MAX) {
		if (f->kind != MP_STRUCTS)
			return -EFBIG;
		left = RPC_LIST_MAX;
	}
	list = bump_alloc(r->memory, left * e.size);
	if (!list)
		return r->memory->err;
	for (; left > 0; left--) {
		int left_out = 0;

		for (unsigned k = 0; k < e.n; k++) {
			const struct object entry = take(&rest);

			left_out = get_value(r, &entry, &e.values[k], list + n * e.size);
			if (left_out < 0)
				return left_out;
		}
		n += !left_out;
	}
	return set_list(f, ret, list, n);
}

/* Reads a struct from a map or an array. If a key repeats, its last value wins. */
static int get_fields(const struct reader *r, const struct object *o, const struct mp_field *f,
		      void *ret)
{
	const bool map = o->head.type == TYPE_MAP;
	struct object rest = *o;
	int error = 0;

	if (!map && o->head.type != TYPE_ARRAY)
		return -EBADMSG;
	for (uint64_t i = 0; error == 0 && i < o->head.number && (map || f->name); i++) {
		const struct mp_field *to = f;
		struct object v;

		if (map) {
			v = take(&rest);
			while (to->name && (v.head.type != TYPE_RAW || v.n != strlen(to->name) ||
					    memcmp(v.p, to->name, v.n) != 0))
				to++;
		} else {
			f++; /* the next one in order */
		}
		v = take(&rest);
		if (to->name)
			error = get_value(r, &v, to, ret);
	}
	return error;
}

/* Leaves the zero value for nil. Returns LEFT_OUT for an entry of a list that is to be skipped. */
static int get_value(const struct reader *r, const struct object *o, const struct mp_field *f,
		     void *base)
{
	const bool raw = o->head.type == TYPE_RAW;
	void *ret = (char *)base + f->at;
	struct rpc_time t = { 0 };
	bool negative;
	int64_t i = 0;
	uint64_t u;
	int error;

	/* A pin with an entry without a value could not be read again from its protobuf. */
	if (o->head.type == TYPE_NIL && f->kind != MP_ADDRESS)
		return r->checked && f->kind == MP_PEER ? -EBADMSG : 0;
	switch (f->kind) {
	case MP_IGNORED:
	case MP_ENCODED:
		return 0;
	case MP_INT:
		return get_int(o, INT64_MIN, INT64_MAX, ret);
	case MP_INT32:
	case MP_UINT32:
		error = f->kind == MP_INT32 ? get_int(o, INT32_MIN, INT32_MAX, &i)
					    : get_int(o, 0, UINT32_MAX, &i);
		*(uint32_t *)ret = (uint32_t)i;
		return error;
	case MP_UINT:
		return get_number(o, ret, &negative) < 0 || negative ? -EBADMSG : 0;
	case MP_BOOL:
		error = o->head.type == TYPE_BOOL ? 0 : get_int(o, 0, 1, &i);
		*(bool *)ret = o->head.type == TYPE_BOOL ? o->head.number == 1 : i == 1;
		return error;
	case MP_STATUS:
		error = get_int(o, INT64_MIN, INT64_MAX, &i);
		for (enum status s = STATUS_UNDEFINED; s < STATUS_NR; s++)
			if (i == status_bit(s))
				*(enum status *)ret = s;
		return error;
	case MP_PIN_TYPE: /* the highest bit, as in the reference's conversion to protobuf */
		if (get_number(o, &u, &negative) < 0 || negative)
			return -EBADMSG;
		*(enum pin_type *)ret = u ? 63 - __builtin_clzll(u) : 0;
		return 0;
	case MP_TIME:
		return get_time(o, ret);
	case MP_SECONDS:
		error = get_time(o, &t);
		*(int64_t *)ret = t.s;
		return error;
	case MP_CID:
		return raw && cid_from_bytes(o->p, o->n, ret, NULL) == 0 ? 0 : -EBADMSG;
	case MP_PEER:
		return raw && peerid_from_bytes(o->p, o->n, ret, NULL) == 0 ? 0 : -EBADMSG;
	case MP_ADDRESS:
		if (!raw && o->head.type != TYPE_NIL)
			return -EBADMSG;
		if (multiaddr_from_bytes(o->p, o->n, ret, NULL) == 0)
			return 0;
		return r->checked ? -EBADMSG : LEFT_OUT;
	case MP_STRING:
		if (!raw || o->n >= f->size || memchr(o->p, '\0', o->n))
			return -EBADMSG;
		memcpy(ret, o->p, o->n);
		((char *)ret)[o->n] = '\0';
		return 0;
	case MP_BYTES:
		return raw ? set_list(f, base, o->p, o->n) : -EBADMSG;
	case MP_TEXT:
		return get_text(r, o, f, base);
	case MP_PEERS:
	case MP_ADDRESSES:
	case MP_PAIRS:
	case MP_STRUCTS:
		return get_list(r, o, f, base);
	case MP_STRUCT:
		return get_fields(r, o, f->fields, ret);
	}
	return 0;
}

int mp_read(const struct mp_field *f, const uint8_t *p, size_t n, struct bump *b, void *ret,
	    struct err *e)
{
	const struct reader reader = { b, f->checked };
	struct object all = { .p = p, .n = n }, root;
	struct mp_scan s = { 0 };
	int r = mp_scan(&s, p, n, n);

	if (r != 1 || s.at != n)
		return err_set(e, -EBADMSG, "%s: not exactly one msgpack object", f->name);
	memset(ret, 0, f->size);
	root = take(&all);
	r = get_value(&reader, &root, f, ret);
	if (r == -EBADMSG)
		return err_set(e, r, "%s: malformed field", f->name);
	if (r == -EFBIG)
		return err_set(e, r, "%s: too large, or a list has too many entries", f->name);
	return r < 0 ? err_set(e, r, "%s: out of memory", f->name) : 0;
}
