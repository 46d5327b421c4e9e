/* Tests the encoding of a version vector, and its place in a pin. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/types/version_vector_fixture.h"
#include "types/pb_wire.h"
#include "types/pin_json.h"
#include "types/versions/version_info.h"

#define BYTES(text) (const uint8_t *)(text), sizeof(text) - 1

/* The fields of a version with the actor 4, of the host "h", and with the number 7. */
#define CID "\x0a\x05\x01\x55\x00\x01\x31"
#define NAME "\x12\x01n"
#define SEEN "\x1a\x07\x08\x07\x10\x04\x1a\x01h"
#define NAMED "\x22\x04\x08\x07\x10\x04"
#define BORN "\x2a\x04\x08\x07\x10\x04"
#define CHANGED "\x32\x04\x08\x07\x10\x04"
#define LEAST CID NAME SEEN NAMED BORN CHANGED
/* The root was touched and edited, and there are the conflict copy "c" and more. */
#define ALL LEAST "\x3a\x04\x08\x06\x10\x04\x40\x01\x4a\x01\x63\x50\x01"

enum {
	FIELD_NAME = 2,
	FIELD_SEEN = 3,
	FIELD_CONFLICT = 9,
	FIELD_UNKNOWN = 99,
};

struct codec {
	struct version_vector given, read;
	struct buf bytes;
	struct pin pin; /* it has the CID and the name of @given */
};

static void start(struct codec *c)
{
	*c = (struct codec){ .given = vector_from("a1 b2 M3") };
	pin_init(&c->pin);
	c->pin.type = PIN_TYPE_DATA;
	c->pin.name = (struct pin_text){ c->given.name, strlen(c->given.name) };
	cid_copy(&c->pin.cid, &c->given.cid);
}

static void stop(struct codec *c)
{
	version_vector_deinit(&c->given);
	version_vector_deinit(&c->read);
	buf_deinit(&c->bytes);
	pin_deinit(&c->pin);
}

#define CODEC_TEST(name) TEST_ON(name, struct codec, c, start(c), stop(c))

static int decode(struct codec *c, const uint8_t *p, size_t n)
{
	const int r = version_vector_decode(p, n, &c->read);

	assert_int_equal(r < 0, version_vector_is_empty(&c->read));
	return r;
}

/* Decodes LEAST with one more field. */
static int decode_with(struct codec *c, unsigned field, const void *p, size_t n)
{
	struct pb_writer w;

	buf_reset(&c->bytes);
	assert_int_equal(0, buf_append(&c->bytes, BYTES(LEAST)));
	w = pb_writer_of(&c->bytes);
	pb_put_bytes(&w, field, p, n);
	assert_int_equal(0, pb_end(&w));
	return decode(c, c->bytes.data, c->bytes.len);
}

static const char *letters(void)
{
	static char text[VERSION_VECTOR_BYTES_MAX];

	return memset(text, 'x', sizeof(text));
}

CODEC_TEST(a_vector_is_encoded_as_the_format_says)
{
	const struct entry_stamps root = { { 7, 4 }, { 7, 4 }, { 6, 4 }, true };

	assert_int_equal(0, decode(c, BYTES(ALL)));
	assert_string_equal("n", c->read.name);
	assert_string_equal("h", version_vector_find(&c->read, 4)->host);
	assert_true(entry_stamps_equal(&root, &c->read.root));
	assert_string_equal("c", (const char *)c->read.conflicts.data);
	assert_true(c->read.has_more_conflicts);
	assert_int_equal(0, version_vector_encode(&c->read, &c->bytes));
	assert_int_equal(sizeof(ALL) - 1, c->bytes.len);
	assert_memory_equal(ALL, c->bytes.data, c->bytes.len);
}

/* LEAST with a second actor, whose number 2 is included from 4 on, and with the floor 3. */
#define AGED CID NAME SEEN "\x1a\x06\x08\x02\x10\x08\x20\x03" NAMED BORN CHANGED "\x58\x04"

CODEC_TEST(since_and_floor_are_ages_and_without_them_only_the_version_itself_counts)
{
	assert_int_equal(0, decode(c, BYTES(AGED)));
	assert_int_equal(4, version_vector_find(&c->read, 8)->since);
	assert_int_equal(3, c->read.floor);
	assert_int_equal(0, version_vector_encode(&c->read, &c->bytes));
	assert_int_equal(sizeof(AGED) - 1, c->bytes.len);
	assert_memory_equal(AGED, c->bytes.data, c->bytes.len);

	assert_int_equal(0, decode_with(c, FIELD_SEEN, BYTES("\x08\x02\x10\x08")));
	assert_int_equal(7, version_vector_find(&c->read, 8)->since);
	assert_int_equal(7, c->read.floor);
	assert_int_equal(0, decode_with(c, FIELD_SEEN, BYTES("\x08\x02\x10\x08\x20\x7f")));
	assert_int_equal(2, version_vector_find(&c->read, 8)->since);
}

CODEC_TEST(a_vector_that_lacks_a_part_is_rejected)
{
	assert_int_equal(0, decode(c, BYTES(LEAST)));
	assert_int_equal(-EBADMSG, decode(c, NULL, 0));
	for (size_t n = 1; n < sizeof(LEAST) - 1; n++)
		assert_int_equal(-EBADMSG, decode(c, (const uint8_t *)LEAST, n));
	assert_int_equal(-EBADMSG, decode(c, BYTES(NAME SEEN NAMED BORN CHANGED)));
	assert_int_equal(-EBADMSG, decode(c, BYTES(CID NAME NAMED BORN CHANGED)));
	assert_int_equal(-EBADMSG, decode(c, BYTES(CID NAME SEEN BORN CHANGED)));
	assert_int_equal(-EBADMSG, decode(c, BYTES(CID NAME SEEN NAMED CHANGED)));
	/* Its only actor is one of merges. */
	assert_int_equal(-EBADMSG,
			 decode(c, BYTES(CID NAME "\x1a\x04\x08\x07\x10\x05" NAMED BORN CHANGED)));
}

CODEC_TEST(invalid_actors_are_rejected)
{
	/* The numbers 2^56, one more, and 0; and an unknown kind. */
	assert_int_equal(
	    0, decode_with(c, FIELD_SEEN, BYTES("\x08\x80\x80\x80\x80\x80\x80\x80\x80\x01")));
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_SEEN,
					       BYTES("\x08\x81\x80\x80\x80\x80\x80\x80\x80\x01")));
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_SEEN, BYTES("\x08\x00\x10\x08")));
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_SEEN, BYTES("\x08\x01\x10\x03")));
}

CODEC_TEST(actors_can_come_in_any_order_and_their_hosts_are_made_fit_for_file_names)
{
	assert_int_equal(0, decode_with(c, FIELD_SEEN, BYTES("\x08\x01\x10\x00\x1a\x03../")));
	assert_string_equal("---", version_vector_find(&c->read, 0)->host);
	assert_true(version_vector_has(&c->read, (struct stamp){ 7, 4 }));
	assert_int_equal(0, decode_with(c, FIELD_SEEN, BYTES("\x08\x01\x10\x04")));
	assert_true(c->read.n_seen == 1 && version_vector_has(&c->read, (struct stamp){ 7, 4 }));
}

CODEC_TEST(texts_have_limits_and_no_zero_bytes)
{
	char actor[4 + VERSION_VECTOR_HOST_MAX + 1] = "\x08\x01\x1a";

	assert_int_equal(0, decode_with(c, FIELD_NAME, letters(), VERSION_VECTOR_NAME_MAX));
	assert_int_equal(-EBADMSG,
			 decode_with(c, FIELD_NAME, letters(), VERSION_VECTOR_NAME_MAX + 1));
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_NAME, BYTES("a\0b")));
	assert_int_equal(
	    0, decode_with(c, FIELD_CONFLICT, letters(), VERSION_VECTOR_CONFLICT_BYTES_MAX));
	assert_true(c->read.has_more_conflicts);
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_CONFLICT, letters(),
					       VERSION_VECTOR_CONFLICT_BYTES_MAX + 1));
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_CONFLICT, BYTES("a\0b")));
	memcpy(actor + 4, letters(), VERSION_VECTOR_HOST_MAX + 1);
	actor[3] = VERSION_VECTOR_HOST_MAX;
	assert_int_equal(0, decode_with(c, FIELD_SEEN, actor, sizeof(actor) - 1));
	actor[3]++;
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_SEEN, actor, sizeof(actor)));
}

CODEC_TEST(unknown_fields_are_skipped_up_to_the_limit_of_bytes)
{
	const size_t room = VERSION_VECTOR_BYTES_MAX - (sizeof(LEAST) - 1) - 5; /* tag and length */

	assert_int_equal(0, decode_with(c, FIELD_UNKNOWN, letters(), room));
	assert_int_equal(VERSION_VECTOR_BYTES_MAX, c->bytes.len);
	assert_int_equal(-EBADMSG, decode_with(c, FIELD_UNKNOWN, letters(), room + 1));
}

CODEC_TEST(the_largest_vector_fits_into_a_pin_and_one_more_actor_is_rejected)
{
	char text[VERSION_VECTOR_CONFLICT_BYTES_MAX / VERSION_VECTOR_CONFLICTS_MAX] = "";
	struct stamp last = { .number = STAMP_NUMBER_MAX };
	struct version_vector *largest = &c->given;

	version_vector_deinit(largest);
	memset(text, 'x', sizeof(text) - 1);
	for (uint64_t i = 0; i < STAMP_ACTORS_MAX; i++) {
		last.actor = actor_of(ACTOR_EDIT, UINT64_MAX - 4 * i);
		last.number = i == 0 ? STAMP_NUMBER_MAX : STAMP_NUMBER_MAX / 2;
		assert_int_equal(0, version_vector_see(largest, last, text));
	}
	for (unsigned i = 0; i <= VERSION_VECTOR_CONFLICTS_MAX; i++) {
		text[0] = (char)('a' + i);
		assert_int_equal(0, version_vector_add_conflict(largest, text));
	}
	for (size_t i = 0; i < largest->n_seen; i++)
		largest->seen[i].since = largest->seen[i].last.number;
	largest->root = (struct entry_stamps){ last, last, last, true };
	largest->named = last;
	memset(largest->name, 'n', VERSION_VECTOR_NAME_MAX);
	cid_copy(&largest->cid, &c->pin.cid);
	c->pin.name.n = VERSION_VECTOR_NAME_MAX;
	assert_int_equal(0, version_vector_write(&c->pin, largest));
	assert_int_equal(0, pin_json_check(&c->pin, NULL));
	assert_int_equal(1, version_vector_read(&c->pin, &c->read));
	assert_same_vector(largest, &c->read);

	assert_int_equal(0, version_vector_encode(largest, &c->bytes));
	assert_int_equal(0, buf_append(&c->bytes, BYTES(SEEN)));
	assert_int_equal(-EBADMSG, decode(c, c->bytes.data, c->bytes.len));
}

static void expect_origin(struct codec *c)
{
	assert_int_equal(0, version_vector_read(&c->pin, &c->read));
	assert_true(version_vector_is_empty(&c->read));
	assert_int_equal(0, version_vector_of_pin(&c->pin, &c->read));
	assert_true(version_vector_has_origin(&c->read) && !version_vector_is_stamped(&c->read));
}

CODEC_TEST(a_pin_is_stamped_only_with_the_cid_and_the_name_of_its_vector)
{
	struct version_info info;

	expect_origin(c);
	assert_int_equal(0, version_vector_write(&c->pin, &c->given));
	version_info_read(&c->pin, &info);
	assert_true(info.has_own_keys);
	assert_int_equal(1, version_vector_of_pin(&c->pin, &c->read));
	assert_same_vector(&c->given, &c->read);
	c->pin.name.n--;
	expect_origin(c);
	c->pin.name.n++;
	cid_of_block(CODEC_RAW, "1", 1, &c->pin.cid);
	expect_origin(c);
}

CODEC_TEST(a_pin_without_a_name_or_an_edit_is_not_stamped)
{
	c->given.name[0] = '\0';
	c->pin.name.n = 0;
	assert_int_equal(0, version_vector_write(&c->pin, &c->given));
	expect_origin(c);
	c->pin.name = (struct pin_text){ "site", 4 };
	assert_int_equal(0, version_vector_of_pin(&c->pin, &c->given));
	assert_int_equal(0, version_vector_write(&c->pin, &c->given));
	expect_origin(c);
}

CODEC_TEST(metadata_that_is_no_vector_counts_as_missing)
{
	static const char *const values[] = { "", "?", "AAAA", "=" };

	for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++) {
		assert_int_equal(0, version_info_set_vector(&c->pin, values[i]));
		expect_origin(c);
	}
}
