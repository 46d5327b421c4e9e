#include "net/discovery/mdns_message.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#define HEADER_BYTES 12
#define RECORD_BYTES 10 /* bytes of a record between its name and its data */
#define RESPONSE 0x8000 /* in the flags */
#define OPCODE_AND_RCODE 0x780f
#define AUTHORITATIVE 0x0400
#define IN 1
#define TOP_BIT 0x8000 /* in the class: flush the cache, or respond by unicast */
#define POINTER 0xc0   /* in the first byte of a label */
#define TEXT_MAX 255   /* bytes of a string in a TXT record */

static const uint8_t service[] = "\x17_ipfs-cluster-discovery\x04_udp\x05local";
static const uint8_t local[] = "\x05local";

/* ---- reading ---- */

static uint16_t get16(const uint8_t *data)
{
	return (uint16_t)(data[0] << 8 | data[1]);
}

int mdns_read(const uint8_t *data, size_t n, struct mdns_reader *ret)
{
	unsigned entries = 0;

	if (n < HEADER_BYTES || n > MDNS_MESSAGE_MAX || (get16(data + 2) & OPCODE_AND_RCODE) != 0)
		return -EBADMSG;
	*ret = (struct mdns_reader){
		.p = data, .n = n, .at = HEADER_BYTES, .response = (get16(data + 2) & RESPONSE) != 0
	};
	for (unsigned i = 0; i < MDNS_PARTS; i++) {
		ret->left[i] = get16(data + 4 + 2 * i);
		entries += ret->left[i];
	}
	return entries <= MDNS_ENTRIES_MAX ? 0 : -EBADMSG;
}

/* Length bytes are smaller than letters, so lower-casing does not change them. */
static int add_label(struct mdns_name *name, const uint8_t *data, size_t n)
{
	if (n > MDNS_NAME_MAX - 1u - name->len) /* leaves room for the final zero */
		return -EBADMSG;
	for (size_t i = 0; i < n; i++)
		name->bytes[name->len++] =
		    data[i] >= 'A' && data[i] <= 'Z' ? (uint8_t)(data[i] + 'a' - 'A') : data[i];
	return 0;
}

/* Parses the name at *@at and moves *@at to its end. */
static int get_name(const struct mdns_reader *reader, size_t *at, struct mdns_name *ret)
{
	unsigned jumps = 0;
	size_t from = *at;

	ret->len = 0;
	for (;;) {
		uint8_t first;

		if (from >= reader->n)
			return -EBADMSG;
		first = reader->p[from];
		if (first <= MDNS_LABEL_MAX) {
			if (first >= reader->n - from)
				return -EBADMSG;
			if (first > 0 && add_label(ret, reader->p + from, 1u + first) < 0)
				return -EBADMSG;
			from += 1u + first;
			if (first > 0)
				continue;
			ret->bytes[ret->len++] = 0;
			if (jumps == 0)
				*at = from;
			return 0;
		}
		if ((first & POINTER) != POINTER || reader->n - from < 2 || jumps == MDNS_JUMPS_MAX)
			return -EBADMSG;
		if (jumps++ == 0)
			*at = from + 2;
		from = get16(reader->p + from) & ~(POINTER << 8);
	}
}

static int get_entry(struct mdns_reader *reader, enum mdns_part part, struct mdns_entry *ret,
		     uint16_t *ret_class)
{
	size_t fixed = part == MDNS_QUESTIONS ? 4 : RECORD_BYTES;
	const uint8_t *data;

	if (get_name(reader, &reader->at, &ret->name) < 0 || reader->n - reader->at < fixed)
		return -EBADMSG;
	data = reader->p + reader->at;
	reader->at += fixed;
	ret->part = part;
	ret->type = get16(data);
	*ret_class = get16(data + 2) & (uint16_t)~TOP_BIT;
	ret->ttl = 0;
	ret->data = NULL;
	ret->n = 0;
	if (part == MDNS_QUESTIONS)
		return 0;
	ret->ttl = (uint32_t)get16(data + 4) << 16 | get16(data + 6);
	ret->n = get16(data + 8);
	ret->data = reader->p + reader->at;
	if (ret->n > reader->n - reader->at)
		return -EBADMSG;
	reader->at += ret->n;
	return 0;
}

int mdns_next(struct mdns_reader *reader, struct mdns_entry *ret)
{
	for (unsigned part = 0; part < MDNS_PARTS; part++) {
		while (reader->left[part] > 0) {
			uint16_t class;

			reader->left[part]--;
			if (get_entry(reader, part, ret, &class) < 0)
				return -EBADMSG;
			if (class == IN || (class == MDNS_ANY && part == MDNS_QUESTIONS))
				return 1;
		}
	}
	return 0;
}

bool mdns_text(const struct mdns_entry *entry, size_t *at, const char **ret, size_t *ret_n)
{
	if (*at >= entry->n || entry->data[*at] > entry->n - *at - 1)
		return false;
	*ret_n = entry->data[*at];
	*ret = (const char *)entry->data + *at + 1;
	*at += 1 + *ret_n;
	return true;
}

bool mdns_is_service(const struct mdns_name *name)
{
	return name->len == sizeof(service) && memcmp(name->bytes, service, sizeof(service)) == 0;
}

bool mdns_is_instance(const struct mdns_name *name)
{
	size_t label = 1u + name->bytes[0];

	return name->len == label + sizeof(service) &&
	       memcmp(name->bytes + label, service, sizeof(service)) == 0;
}

bool mdns_is_instance_of(const struct mdns_name *name, const char *label)
{
	return mdns_is_instance(name) && name->bytes[0] == strlen(label) &&
	       memcmp(name->bytes + 1, label, name->bytes[0]) == 0;
}

/* ---- writing: MDNS_SENT_MAX has room for everything but the TXT strings ---- */

static void mdns_message_put(struct buf *out, const void *data, size_t n)
{
	int r = buf_append(out, data, n);

	assert(r == 0);
}

static void put16(struct buf *out, unsigned v)
{
	uint8_t bytes[] = { (uint8_t)(v >> 8), (uint8_t)v };

	mdns_message_put(out, bytes, sizeof(bytes));
}

static void set16(struct buf *out, size_t at, size_t v)
{
	out->data[at] = (uint8_t)(v >> 8);
	out->data[at + 1] = (uint8_t)v;
}

static void put_label(struct buf *out, const char *label)
{
	uint8_t n = (uint8_t)strlen(label);

	mdns_message_put(out, &n, 1);
	mdns_message_put(out, label, n);
}

static void put_pointer(struct buf *out, size_t to)
{
	put16(out, (unsigned)(POINTER << 8 | to));
}

static void put_header(struct buf *out, unsigned flags, unsigned questions, unsigned answers,
		       unsigned additional)
{
	put16(out, 0);
	put16(out, flags);
	put16(out, questions);
	put16(out, answers);
	put16(out, 0);
	put16(out, additional);
}

/* Writes the fields after a record's name; returns the position of its data length. */
static size_t put_record(struct buf *out, enum mdns_type type, unsigned class)
{
	put16(out, type);
	put16(out, class);
	put16(out, 0);
	put16(out, MDNS_TTL_S);
	put16(out, 0);
	return out->len - 2;
}

static void end_record(struct buf *out, size_t length_at)
{
	set16(out, length_at, out->len - length_at - 2);
}

/* Writes the PTR record that maps the service to the instance. The service name must directly
 * follow the header. Returns the offset of the instance name. */
static size_t put_ptr(struct buf *out, const char *label)
{
	size_t length_at = put_record(out, MDNS_PTR, IN), instance_at = out->len;

	put_label(out, label);
	put_pointer(out, HEADER_BYTES);
	end_record(out, length_at);
	return instance_at;
}

int mdns_write_question(struct buf *out)
{
	assert(out->len == 0);
	if (buf_reserve(out, MDNS_SENT_MAX) < 0)
		return -ENOMEM;
	put_header(out, 0, 1, 0, 0);
	mdns_message_put(out, service, sizeof(service));
	put16(out, MDNS_PTR);
	put16(out, IN);
	return 0;
}

/* Writes the SRV record, in which DNS forbids compressing the host name. Returns the offset of the
 * host name. */
static size_t put_srv(struct buf *out, size_t instance_at, const char *label)
{
	static const uint8_t no_order[4] = { 0 }; /* priority and weight */
	size_t length_at, host_at;

	put_pointer(out, instance_at);
	length_at = put_record(out, MDNS_SRV, IN | TOP_BIT);
	mdns_message_put(out, no_order, sizeof(no_order));
	put16(out, MDNS_SRV_PORT);
	host_at = out->len;
	put_label(out, label);
	mdns_message_put(out, local, sizeof(local));
	end_record(out, length_at);
	return host_at;
}

/* Writes an A or AAAA record for the first of @addresses whose IP address has @n bytes. Returns the
 * number of records written, 0 or 1. */
static unsigned put_host(struct buf *out, size_t host_at, const struct multiaddr *addresses,
			 size_t count, size_t n)
{
	size_t length_at;
	uint8_t ip[16];

	for (size_t i = 0; i < count; i++) {
		if (multiaddr_ip(&addresses[i], ip) != n)
			continue;
		put_pointer(out, host_at);
		length_at = put_record(out, n == 4 ? MDNS_A : MDNS_AAAA, IN | TOP_BIT);
		mdns_message_put(out, ip, n);
		end_record(out, length_at);
		return 1;
	}
	return 0;
}

/* Appends a TXT string with @address. Returns 0, -EFBIG if it does not fit, or -ENOMEM. */
static int put_text(struct buf *out, const struct multiaddr *address)
{
	struct buf text = BUF_INIT(TEXT_MAX);
	uint8_t len;
	int r;

	r = buf_str(&text, MDNS_TEXT);
	if (r < 0)
		goto out;
	r = multiaddr_format(address, &text);
	if (r < 0)
		goto out;
	if (text.len >= MDNS_SENT_MAX - out->len) {
		r = -EFBIG;
		goto out;
	}
	len = (uint8_t)text.len;
	mdns_message_put(out, &len, 1);
	mdns_message_put(out, text.data, text.len);
out:
	buf_deinit(&text);
	return r;
}

int mdns_write_answer(const char *label, const struct multiaddr *addresses, size_t n,
		      struct buf *out)
{
	size_t instance_at, host_at, length_at;
	unsigned additional = 2;
	int written = 0;

	assert(out->len == 0);
	if (buf_reserve(out, MDNS_SENT_MAX) < 0)
		return -ENOMEM;
	put_header(out, RESPONSE | AUTHORITATIVE, 0, 1, 0);
	mdns_message_put(out, service, sizeof(service));
	instance_at = put_ptr(out, label);
	host_at = put_srv(out, instance_at, label);
	additional += put_host(out, host_at, addresses, n, 4);
	additional += put_host(out, host_at, addresses, n, 16);
	put_pointer(out, instance_at);
	length_at = put_record(out, MDNS_TXT, IN | TOP_BIT);
	for (size_t i = 0; i < n; i++) {
		int r = put_text(out, &addresses[i]);

		if (r == -ENOMEM)
			return r;
		written += r == 0;
	}
	end_record(out, length_at);
	set16(out, 10, additional);
	return written;
}
