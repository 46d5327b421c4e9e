#include "types/invitation.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"
#include "types/pb_wire.h"
#include "util/base_enc.h"
#include "util/utf8.h"

#define PREFIX "pinfs"
#define VERSION '1'
#define HEAD_CHARS (sizeof(PREFIX)) /* the length of the prefix and the version */

#define LENGTH_BYTES 2
#define CHECKSUM_BYTES 4
#define HASH_BYTES 16
/* Base32 writes a group of bytes as a group of characters. An invitation has whole groups. */
#define GROUP_BYTES 5
#define GROUP_CHARS 8
#define FIELDS_BYTES_MAX (24u << 10)
/* Paths and host names can begin like an invitation, so this many places are tried. */
#define PLACES_MAX 16

enum field {
	FIELD_SECRET = 1,
	FIELD_PEER,
	FIELD_ADDRESS,
	FIELD_FLAGS,
	FIELD_CLUSTER_NAME,
	FIELD_TRUSTED,
	FIELD_CONTACT,
};

enum flag {
	FLAG_RAFT = 1 << 0,
	FLAG_PRIVATE = 1 << 1,
	FLAG_MERGES = 1 << 2,
	FLAG_TRUSTS_ALL = 1 << 3,
};

/* Returns the padded size in bytes of an invitation whose fields take @fields_len bytes. */
static size_t bytes_for(size_t fields_len)
{
	return (LENGTH_BYTES + fields_len + CHECKSUM_BYTES + GROUP_BYTES - 1) / GROUP_BYTES *
	       GROUP_BYTES;
}

static size_t length_in(const uint8_t *bytes)
{
	return (size_t)bytes[0] << 8 | bytes[1];
}

/* ---- writing ---- */

static int write_fields(const struct invitation *invitation, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	if (invitation->has_secret)
		pb_put_bytes(&writer, FIELD_SECRET, invitation->secret, sizeof(invitation->secret));
	pb_put_bytes(&writer, FIELD_PEER, invitation->peer.bytes, invitation->peer.len);
	for (size_t i = 0; i < invitation->n_addresses; i++)
		pb_put_bytes(&writer, FIELD_ADDRESS, invitation->addresses[i].bytes,
			     invitation->addresses[i].len);
	pb_put_uint(&writer, FIELD_FLAGS,
		    (invitation->is_raft ? FLAG_RAFT : 0) |
			(invitation->is_private ? FLAG_PRIVATE : 0) |
			(invitation->merges ? FLAG_MERGES : 0) |
			(invitation->trusts_all ? FLAG_TRUSTS_ALL : 0));
	if (invitation->cluster_name[0])
		pb_put_bytes(&writer, FIELD_CLUSTER_NAME, invitation->cluster_name,
			     strlen(invitation->cluster_name));
	for (size_t i = 0; i < invitation->n_trusted; i++)
		pb_put_bytes(&writer, FIELD_TRUSTED, invitation->trusted[i].bytes,
			     invitation->trusted[i].len);
	for (size_t i = 0; i < invitation->n_contacts; i++)
		pb_put_bytes(&writer, FIELD_CONTACT, invitation->contacts[i].bytes,
			     invitation->contacts[i].len);
	return pb_end(&writer);
}

/* Fills in the length at the start of @bytes, and appends padding and checksum after the fields. */
static int seal(struct buf *bytes)
{
	const size_t fields_len = bytes->len - LENGTH_BYTES;
	uint8_t hash[HASH_BYTES];
	int r = 0;

	assert(fields_len <= FIELDS_BYTES_MAX);
	bytes->data[0] = (uint8_t)(fields_len >> 8);
	bytes->data[1] = (uint8_t)fields_len;
	while (r == 0 && bytes->len < bytes_for(fields_len) - CHECKSUM_BYTES)
		r = buf_byte(bytes, 0);
	hash_blake2b(hash, sizeof(hash), bytes->data, bytes->len);
	return r < 0 ? r : buf_append(bytes, hash, CHECKSUM_BYTES);
}

int invitation_format(const struct invitation *invitation, struct buf *out)
{
	static const uint8_t no_length[LENGTH_BYTES];
	struct buf bytes = BUF_INIT(0);
	int r;

	assert(invitation->n_addresses > 0 && invitation->n_addresses <= INVITATION_ADDRESSES_MAX);
	assert(invitation->n_trusted <= INVITATION_TRUSTED_MAX);
	/* A buffer that grows would leave copies of the secret behind. */
	r = buf_reserve(&bytes, bytes_for(FIELDS_BYTES_MAX));
	if (r < 0)
		goto out;
	r = buf_append(&bytes, no_length, sizeof(no_length));
	if (r < 0)
		goto out;
	r = write_fields(invitation, &bytes);
	if (r < 0)
		goto out;
	r = seal(&bytes);
	if (r < 0)
		goto out;
	r = buf_printf(out, PREFIX "%c", VERSION);
	if (r < 0)
		goto out;
	r = base32_lower_encode(out, bytes.data, bytes.len);
out:
	buf_wipe(&bytes);
	return r;
}

/* ---- reading the fields ---- */

static bool read_address(const struct pb_field *field, struct invitation *ret)
{
	struct multiaddr *address = &ret->addresses[ret->n_addresses];
	struct peerid peer;

	if (ret->n_addresses == INVITATION_ADDRESSES_MAX ||
	    multiaddr_from_bytes(field->p, field->n, address, NULL) < 0 ||
	    multiaddr_peerid(address, &peer) == 0)
		return false;
	ret->n_addresses++;
	return true;
}

/* Later releases may name more contacts. */
static bool read_contact(const struct pb_field *field, struct invitation *ret)
{
	struct multiaddr address;
	struct peerid peer;

	if (multiaddr_from_bytes(field->p, field->n, &address, NULL) < 0 ||
	    multiaddr_peerid(&address, &peer) < 0 || multiaddr_first(&address) == MULTIADDR_P2P)
		return false;
	if (ret->n_contacts < INVITATION_CONTACTS_MAX)
		ret->contacts[ret->n_contacts++] = address;
	return true;
}

static bool read_name(const struct pb_field *field, struct invitation *ret)
{
	if (field->n > INVITATION_NAME_MAX || memchr(field->p, 0, field->n) ||
	    !utf8_valid(field->p, field->n))
		return false;
	memcpy(ret->cluster_name, field->p, field->n);
	ret->cluster_name[field->n] = '\0';
	return true;
}

/* Later releases can add fields and flags that this one may ignore. */
static bool read_field(const struct pb_field *field, struct invitation *ret)
{
	if (field->number > FIELD_CONTACT)
		return true;
	if (field->wire != (field->number == FIELD_FLAGS ? PB_VARINT : PB_BYTES))
		return false;
	switch ((enum field)field->number) {
	case FIELD_SECRET:
		ret->has_secret = field->n == sizeof(ret->secret);
		if (ret->has_secret)
			memcpy(ret->secret, field->p, field->n);
		return ret->has_secret;
	case FIELD_PEER:
		return peerid_from_bytes(field->p, field->n, &ret->peer, NULL) == 0;
	case FIELD_ADDRESS:
		return read_address(field, ret);
	case FIELD_FLAGS:
		ret->is_raft = field->value & FLAG_RAFT;
		ret->is_private = field->value & FLAG_PRIVATE;
		ret->merges = field->value & FLAG_MERGES;
		ret->trusts_all = field->value & FLAG_TRUSTS_ALL;
		return true;
	case FIELD_CLUSTER_NAME:
		return read_name(field, ret);
	case FIELD_CONTACT:
		return read_contact(field, ret);
	case FIELD_TRUSTED:
		return ret->n_trusted < INVITATION_TRUSTED_MAX &&
		       peerid_from_bytes(field->p, field->n, &ret->trusted[ret->n_trusted++],
					 NULL) == 0;
	}
	return false;
}

static bool read_bytes(const uint8_t *bytes, size_t n, struct invitation *ret)
{
	struct pb_reader reader = pb_reader_of(bytes + LENGTH_BYTES, length_in(bytes));
	uint8_t hash[HASH_BYTES];
	struct pb_field field;
	int r;

	assert(n == bytes_for(length_in(bytes)));
	hash_blake2b(hash, sizeof(hash), bytes, n - CHECKSUM_BYTES);
	if (memcmp(hash, bytes + n - CHECKSUM_BYTES, CHECKSUM_BYTES) != 0)
		return false;
	memset(ret, 0, sizeof(*ret));
	while ((r = pb_next(&reader, &field)) > 0)
		if (!read_field(&field, ret))
			return false;
	return r == 0 && ret->peer.len > 0 && ret->n_addresses > 0;
}

/* ---- finding an invitation in a text ---- */

static bool is_digit(int c)
{
	return c >= '0' && c <= '9';
}

/* Copies the ASCII letters of @text in lower case, and its digits. */
static int keep_alphanumeric(const char *text, size_t n, struct buf *out)
{
	int r = n > INVITATION_INPUT_MAX ? -EFBIG : buf_reserve(out, n + 1);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const int c = text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i];

		if (is_digit(c) || (c >= 'a' && c <= 'z'))
			r = buf_byte(out, (uint8_t)c);
	}
	return r < 0 ? r : buf_terminate(out);
}

/* Returns the next place where the prefix is followed by a version, or NULL. */
static const char *find_head(const char *chars)
{
	while ((chars = strstr(chars, PREFIX)) && !is_digit(chars[strlen(PREFIX)]))
		chars++;
	return chars;
}

/* Sets *ret to the number of characters of the invitation at @head. Returns -ENODATA if the text is
 * shorter; *ret is then 0 if even the length is missing. Returns -ENOTSUP for an unknown version,
 * or -EBADMSG for damage. */
static int measure(const char *head, size_t *ret)
{
	const size_t present = strlen(head);
	uint8_t first[GROUP_BYTES];

	*ret = 0;
	if (head[HEAD_CHARS - 1] != VERSION)
		return -ENOTSUP;
	if (present < HEAD_CHARS + GROUP_CHARS)
		return -ENODATA;
	if (base32_decode(head + HEAD_CHARS, GROUP_CHARS, first, sizeof(first)) < 0 ||
	    length_in(first) > FIELDS_BYTES_MAX)
		return -EBADMSG;
	*ret = HEAD_CHARS + bytes_for(length_in(first)) / GROUP_BYTES * GROUP_CHARS;
	return present < *ret ? -ENODATA : 0;
}

static int decode(const char *head, size_t n_chars, struct invitation *ret)
{
	const size_t n = (n_chars - HEAD_CHARS) / GROUP_CHARS * GROUP_BYTES;
	uint8_t *bytes = malloc(n);
	bool is_valid;

	if (!bytes)
		return -ENOMEM;
	is_valid = base32_decode(head + HEAD_CHARS, n_chars - HEAD_CHARS, bytes, n) == (int)n &&
		   read_bytes(bytes, n, ret);
	explicit_bzero(bytes, n);
	free(bytes);
	return is_valid ? 0 : -EBADMSG;
}

static int parse_at(const char *head, struct invitation *ret, struct err *e)
{
	size_t n_chars;
	int r = measure(head, &n_chars);

	if (r == 0)
		r = decode(head, n_chars, ret);
	switch (r) {
	case 0:
		return 0;
	case -ENOTSUP:
		return err_set(e, r,
			       "the invitation has version %c, but this pinfs reads version %c: "
			       "upgrade it",
			       head[HEAD_CHARS - 1], VERSION);
	case -ENODATA:
		return err_set(e, r,
			       "the end of the invitation is missing: it has only %zu characters. "
			       "Copy all of it; several lines can be pasted after --join -",
			       strlen(head));
	case -EBADMSG:
		return err_set(e, r,
			       "the invitation is damaged, since its checksum is wrong: copy it "
			       "again from peers/invite");
	default:
		return err_sys(e, r, "reading the invitation");
	}
}

int invitation_parse(const char *text, size_t n, struct invitation *ret, struct err *e)
{
	struct buf chars = BUF_INIT(0);
	struct err reason = { 0 }, attempt;
	const char *head = NULL;
	int r = keep_alphanumeric(text, n, &chars);

	if (r < 0) {
		err_sys(&reason, r, "cannot search the text for an invitation");
	} else {
		r = err_set(&reason, -ENOENT,
			    "this is no invitation: one begins with " PREFIX
			    "%c, and cat peers/invite prints it in the mount of a peer",
			    VERSION);
		head = find_head((const char *)chars.data);
	}
	for (unsigned i = 0; head && r < 0 && i < PLACES_MAX; i++, head = find_head(head + 1)) {
		r = parse_at(head, ret, &attempt);
		/* Prefer the error of a candidate with our version: it is more likely to be the
		 * invitation. */
		if (r < 0 && (r != -ENOTSUP || reason.code == -ENOENT))
			reason = attempt;
	}
	buf_wipe(&chars);
	return r == 0 ? 0 : err_set(e, reason.code, "%s", reason.msg);
}

static int measure_first(const char *text, size_t n)
{
	struct buf chars = BUF_INIT(0);
	const char *head = NULL;
	size_t n_chars;
	int r;

	if (keep_alphanumeric(text, n, &chars) == 0)
		head = find_head((const char *)chars.data);
	r = head ? measure(head, &n_chars) : -ENOENT;
	buf_wipe(&chars);
	return r;
}

bool invitation_is_in(const char *text, size_t n)
{
	return measure_first(text, n) == 0;
}

bool invitation_is_cut(const char *text, size_t n)
{
	return measure_first(text, n) == -ENODATA;
}
