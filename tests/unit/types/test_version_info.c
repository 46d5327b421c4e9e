/* Tests the metadata that makes a pin a version of files/. */
#include "tests/lib/unit.h"

#include <stdio.h>
#include <string.h>

#include "types/pin_pb.h"
#include "types/versions/version_info.h"

#define TEN 1767261600 /* 2026-01-01T10:00:00Z */
#define TEN_TEXT "2026-01-01T10:00:00Z"
#define TIMESTAMP (TEN - 500)
#define EXPIRY (TEN + 86400)

/* A stored pin with the name "photos", and a document for it that sets nothing. */
struct pins {
	struct pin stored, document;
};

static void start(struct pins *p)
{
	pin_init(&p->stored);
	pin_init(&p->document);
	cid_of_block(CODEC_RAW, "1", 1, &p->stored.cid);
	cid_copy(&p->document.cid, &p->stored.cid);
	p->stored.type = PIN_TYPE_DATA;
	p->stored.name = (struct pin_text){ "photos", 6 };
	p->stored.timestamp = TIMESTAMP;
}

static void stop(struct pins *p)
{
	pin_deinit(&p->stored);
	pin_deinit(&p->document);
}

#define PINS_TEST(name) TEST_ON(name, struct pins, p, start(p), stop(p))

static void set(struct pin *pin, const char *key, const char *value)
{
	const size_t n = pin->n_metadata;
	struct pin_meta *all = pin_alloc(pin, (n + 1) * sizeof(*all));

	assert_non_null(all);
	for (size_t i = 0; i < n; i++)
		all[i] = pin->metadata[i];
	all[n] = (struct pin_meta){ { key, strlen(key) }, { value, strlen(value) } };
	assert_int_equal(0, pin_set_metadata(pin, all, n + 1));
}

static void assert_text(const char *want, const struct pin_text *text)
{
	assert_int_equal(strlen(want), text->n);
	if (text->n > 0)
		assert_memory_equal(want, text->p, text->n);
}

static void assert_value(const struct pin *pin, const char *key, const char *want)
{
	const struct pin_meta *entry = pin_find_metadata(pin, key);

	assert_non_null(entry);
	assert_text(want, &entry->value);
}

/* Also compares the two ways to recognise an earlier version. */
static struct version_info info_of(const struct pin *pin)
{
	struct version_info v;

	version_info_read(pin, &v);
	assert_int_equal(version_is_earlier(&v), version_pin_is_earlier(pin));
	return v;
}

static void assert_info(const struct version_info *want, const struct pin *pin)
{
	const struct version_info got = info_of(pin);

	assert_int_equal(want->has_own_keys, got.has_own_keys);
	assert_int_equal(want->suffixed, got.suffixed);
	assert_int_equal(want->stored, got.stored);
	assert_true(peerid_equal(&want->author, &got.author));
	assert_int_equal(want->since, got.since);
	assert_int_equal(want->clock, got.clock);
	assert_int_equal(want->size, got.size);
	assert_int_equal(want->shrunk, got.shrunk);
	assert_int_equal(want->end, got.end);
	assert_int_equal(want->replaced, got.replaced);
	assert_int_equal(want->pending_s, got.pending_s);
	assert_int_equal(want->dated, got.dated);
}

static const struct version_info ordinary = { .stored = TIMESTAMP };

static struct version_info present(void)
{
	static const uint8_t key[32] = { 7 };
	struct version_info v = { .has_own_keys = true,
				  .stored = TEN - 900,
				  .since = TEN - 930,
				  .clock = 4711,
				  .size = 5000000000,
				  .shrunk = true };

	peerid_from_ed25519(key, &v.author);
	return v;
}

static struct version_info earlier(enum version_end end)
{
	return (struct version_info){ .has_own_keys = true,
				      .stored = TEN - 900,
				      .author = present().author,
				      .size = 1234,
				      .end = end,
				      .replaced = TEN };
}

/* A pin of another program that an edit has replaced. */
static const struct version_info foreign = {
	.has_own_keys = true, .stored = TEN - 900, .end = VERSION_REPLACED, .replaced = TEN
};

static struct version_info mark(struct pin *pin, struct version_info v)
{
	assert_int_equal(0, version_info_write(pin, &v));
	return v;
}

/* ---- reading and writing ---- */

PINS_TEST(an_ordinary_pin_is_no_version_and_is_ordered_by_its_timestamp)
{
	set(&p->stored, "owner", "anna");
	p->stored.expire_at = EXPIRY;
	assert_info(&ordinary, &p->stored);
}

PINS_TEST(a_present_version_is_read_from_its_protobuf_as_it_was_written)
{
	const struct version_info v = mark(&p->stored, present());
	struct buf value = BUF_INIT(0);

	assert_int_equal(0, pin_pb_encode(&p->stored, &value));
	assert_int_equal(0, pin_pb_decode(value.data, value.len, &p->document, NULL));
	assert_info(&v, &p->document);
	assert_null(pin_find_metadata(&p->document, "replaced"));
	buf_deinit(&value);
}

PINS_TEST(an_earlier_version_says_why_and_when_it_ended)
{
	for (enum version_end end = VERSION_REPLACED; end <= VERSION_DISPLACED; end++) {
		struct version_info v = earlier(end);

		v.pending_s = 3600;
		p->stored.expire_at = PIN_TIME_UNSET;
		mark(&p->stored, v);
		assert_info(&v, &p->stored);
		v.pending_s = 0;
		v.dated = TEN + 77;
		p->stored.expire_at = EXPIRY;
		mark(&p->stored, v);
		assert_info(&v, &p->stored);
		assert_value(&p->stored, "replaced", TEN_TEXT);
	}
}

PINS_TEST(the_mark_contains_the_cid_and_leaves_other_metadata_alone)
{
	set(&p->stored, "pinfs", "no dot");
	set(&p->stored, "replaced", "the old logo");
	mark(&p->stored, present());
	assert_value(&p->stored, "pinfs.cid", cid_text(&p->stored.cid).s);
	assert_value(&p->stored, "pinfs", "no dot");
	assert_value(&p->stored, "replaced", "the old logo");
	for (size_t i = 1; i + 1 < p->stored.n_metadata; i++)
		assert_memory_equal("pinfs.", p->stored.metadata[i].key.p, 6);
}

PINS_TEST(writing_removes_the_values_that_a_version_has_no_more)
{
	const struct version_info bare = { .has_own_keys = true,
					   .stored = TEN,
					   .author = present().author };
	struct version_info v = present();

	v.suffixed = true;
	mark(&p->stored, v);
	assert_info(&v, &p->stored);
	mark(&p->stored, bare);
	assert_info(&bare, &p->stored);
}

PINS_TEST(a_new_timestamp_does_not_change_the_order_of_versions)
{
	const struct version_info v = mark(&p->stored, present());

	p->stored.timestamp += 9999;
	assert_info(&v, &p->stored);
}

PINS_TEST(keys_that_pin_update_has_copied_to_another_cid_do_not_count)
{
	const struct version_info cases[] = { present(), earlier(VERSION_REMOVED), foreign };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		mark(&p->stored, cases[i]);
		assert_int_equal(0, pin_copy(&p->document, &p->stored));
		assert_true(info_of(&p->document).has_own_keys);
		cid_of_block(CODEC_RAW, "2", 1, &p->document.cid);
		assert_info(&ordinary, &p->document);
	}
}

PINS_TEST(a_users_own_key_replaced_does_not_hide_a_pin)
{
	struct version_info v;

	set(&p->stored, "replaced", TEN_TEXT);
	assert_info(&ordinary, &p->stored);
	v = mark(&p->stored, present());
	assert_info(&v, &p->stored);
}

PINS_TEST(an_earlier_version_of_the_first_release_has_only_replaced_and_an_expiry)
{
	const struct version_info want = {
		.stored = TIMESTAMP, .end = VERSION_REPLACED, .replaced = TEN, .dated = TEN
	};

	set(&p->stored, "replaced", TEN_TEXT);
	p->stored.expire_at = EXPIRY;
	assert_info(&want, &p->stored);
}

PINS_TEST(a_member_with_the_first_release_can_replace_a_version_with_keys)
{
	struct version_info want = mark(&p->stored, present());

	set(&p->stored, "replaced", TEN_TEXT);
	p->stored.expire_at = EXPIRY;
	want.end = VERSION_REPLACED;
	want.replaced = want.dated = TEN;
	assert_info(&want, &p->stored);
}

PINS_TEST(a_version_whose_expiry_was_removed_is_not_dated)
{
	struct version_info v = earlier(VERSION_REMOVED);

	v.dated = TEN;
	mark(&p->stored, v);
	v.dated = 0;
	assert_info(&v, &p->stored);
}

PINS_TEST(values_that_cannot_be_read_count_as_missing)
{
	static const char *const values[] = {
		"",
		"soon",
		"-1",
		"1.5",
		" 1",
		"1e3",
		"9223372036854775808",
		"99999999999999999999999",
		"2026-01-01",
		"2026-13-01T10:00:00Z",
		"1969-12-31T23:59:59Z",
		"9999-12-31T23:59:59-01:00",
	};
	static const char *const keys[] = { "pinfs.stored",  "pinfs.since", "pinfs.size",
					    "pinfs.pending", "pinfs.dated", "replaced" };
	struct version_info want = mark(&p->stored, earlier(VERSION_MOVED));

	p->stored.expire_at = EXPIRY;
	want.stored = TIMESTAMP;
	want.size = 0;
	want.replaced = 0;
	for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		for (size_t k = 0; k < sizeof(keys) / sizeof(keys[0]); k++)
			set(&p->stored, keys[k], values[i]);
		assert_info(&want, &p->stored);
	}
}

/* Such a pin is treated with the care for pins of other programs. */
PINS_TEST(a_pin_without_a_readable_author_was_not_made_by_files)
{
	const struct version_info want = { .has_own_keys = true, .stored = present().stored };

	mark(&p->stored, present());
	set(&p->stored, "pinfs.writer", "12D3Koo");
	assert_info(&want, &p->stored);
	set(&p->stored, "pinfs.writer", "");
	assert_info(&want, &p->stored);
}

PINS_TEST(a_version_that_ended_for_an_unknown_reason_counts_as_replaced)
{
	mark(&p->stored, earlier(VERSION_REMOVED));
	set(&p->stored, "pinfs.end", "merged");
	assert_int_equal(VERSION_REPLACED, info_of(&p->stored).end);
}

PINS_TEST(keys_of_later_releases_stay_unless_they_belong_to_another_cid)
{
	mark(&p->stored, present());
	set(&p->stored, "pinfs.parents", "two");
	mark(&p->stored, earlier(VERSION_REPLACED));
	assert_value(&p->stored, "pinfs.parents", "two");
	cid_of_block(CODEC_RAW, "2", 1, &p->stored.cid);
	mark(&p->stored, present());
	assert_null(pin_find_metadata(&p->stored, "pinfs.parents"));
}

PINS_TEST(clearing_leaves_only_the_metadata_of_the_user)
{
	mark(&p->stored, earlier(VERSION_REMOVED));
	set(&p->stored, "pinfs.parents", "two");
	set(&p->stored, "pinfs", "a");
	set(&p->stored, "replaced_by", "b");
	assert_int_equal(0, version_info_clear(&p->stored));
	assert_int_equal(2, p->stored.n_metadata);
	assert_value(&p->stored, "pinfs", "a");
	assert_value(&p->stored, "replaced_by", "b");
}

static bool may_be_version(const struct pin *pin)
{
	struct buf value = BUF_INIT(0);
	bool may;

	assert_int_equal(0, pin_pb_encode(pin, &value));
	may = version_info_may_be_in(value.data, value.len);
	buf_deinit(&value);
	return may;
}

PINS_TEST(only_pins_that_can_be_versions_need_to_be_decoded)
{
	assert_false(version_info_may_be_in(NULL, 0));
	set(&p->stored, "owner", "anna");
	assert_false(may_be_version(&p->stored));
	mark(&p->stored, present());
	assert_true(may_be_version(&p->stored));
	set(&p->document, "replaced", TEN_TEXT);
	p->document.expire_at = EXPIRY;
	assert_true(may_be_version(&p->document));
}

/* ---- documents ---- */

static void keep(struct pins *p)
{
	assert_int_equal(0, version_info_keep(&p->stored, &p->document));
}

PINS_TEST(a_document_without_a_name_keeps_the_name_and_the_keys_of_a_folder)
{
	const struct version_info v = mark(&p->stored, present());

	set(&p->stored, "pinfs.parents", "two");
	set(&p->stored, "owner", "anna");
	set(&p->document, "colour", "red");
	p->document.replication_min = p->document.replication_max = 2;
	keep(p);
	assert_text("photos", &p->document.name);
	assert_info(&v, &p->document);
	assert_value(&p->document, "pinfs.parents", "two");
	assert_value(&p->document, "colour", "red");
	assert_null(pin_find_metadata(&p->document, "owner"));
	assert_int_equal(2, p->document.replication_min);
}

PINS_TEST(a_document_with_a_name_renames_a_folder_and_keeps_its_keys)
{
	const struct version_info v = mark(&p->stored, present());

	p->document.name = (struct pin_text){ "pictures", 8 };
	keep(p);
	assert_text("pictures", &p->document.name);
	assert_info(&v, &p->document);
}

PINS_TEST(a_document_cannot_change_or_add_keys_of_a_folder)
{
	const struct version_info v = mark(&p->stored, present());

	set(&p->document, "pinfs.cid", "other");
	set(&p->document, "pinfs.size", "1");
	set(&p->document, "pinfs.suffix", "true");
	set(&p->document, "pinfs.end", "removed");
	set(&p->document, "replaced", TEN_TEXT);
	keep(p);
	assert_info(&v, &p->document);
}

PINS_TEST(a_document_for_an_ordinary_pin_replaces_name_and_metadata)
{
	set(&p->stored, "replaced", "the old logo");
	keep(p);
	assert_text("", &p->document.name);
	assert_int_equal(0, p->document.n_metadata);
	/* The keys of another CID make no difference. */
	mark(&p->stored, present());
	cid_of_block(CODEC_RAW, "2", 1, &p->stored.cid);
	cid_copy(&p->document.cid, &p->stored.cid);
	keep(p);
	assert_text("", &p->document.name);
	assert_int_equal(0, p->document.n_metadata);
}

PINS_TEST(an_earlier_version_remains_one_after_a_document_without_a_name)
{
	struct version_info v = earlier(VERSION_REMOVED);

	v.dated = TEN;
	p->stored.expire_at = EXPIRY;
	p->document.expire_at = EXPIRY + 1000;
	mark(&p->stored, v);
	keep(p);
	assert_text("photos", &p->document.name);
	assert_info(&v, &p->document);
	assert_int_equal(EXPIRY + 1000, p->document.expire_at);
}

PINS_TEST(an_earlier_version_of_another_program_remains_one_as_well)
{
	mark(&p->stored, foreign);
	keep(p);
	assert_text("photos", &p->document.name);
	assert_info(&foreign, &p->document);
}

PINS_TEST(a_document_with_a_name_brings_an_earlier_version_back)
{
	struct version_info v = earlier(VERSION_REMOVED);

	v.pending_s = 3600;
	mark(&p->stored, v);
	p->document.name = (struct pin_text){ "rescued", 7 };
	keep(p);
	v.end = VERSION_PRESENT;
	v.replaced = v.pending_s = 0;
	assert_info(&v, &p->document);
	assert_null(pin_find_metadata(&p->document, "replaced"));
}

PINS_TEST(a_pin_of_another_program_that_is_brought_back_is_ordinary_again)
{
	mark(&p->stored, foreign);
	p->document.name = (struct pin_text){ "site", 4 };
	keep(p);
	assert_int_equal(0, p->document.n_metadata);
}

PINS_TEST(a_document_that_is_written_back_unchanged_changes_nothing)
{
	struct version_info pending = earlier(VERSION_DISPLACED);
	const struct version_info suffixed = { .has_own_keys = true, .suffixed = true };

	pending.pending_s = 3600;
	for (unsigned i = 0; i < 4; i++) {
		assert_int_equal(0, version_info_clear(&p->stored));
		mark(&p->stored,
		     (struct version_info[]){ present(), pending, foreign, suffixed }[i]);
		assert_int_equal(0, pin_copy(&p->document, &p->stored));
		keep(p);
		assert_true(pin_equal_but_time(&p->stored, &p->document));
	}
}

PINS_TEST(the_expiry_of_a_document_takes_the_place_of_a_pending_one)
{
	struct version_info v = earlier(VERSION_REPLACED);

	v.pending_s = 3600;
	mark(&p->stored, v);
	assert_int_equal(0, pin_copy(&p->document, &p->stored));
	p->document.expire_at = EXPIRY;
	keep(p);
	v.pending_s = 0;
	assert_info(&v, &p->document);
}

PINS_TEST(a_pin_with_keys_that_the_first_release_has_replaced_remains_an_earlier_version)
{
	struct pin_meta entries[16] = { { { "replaced", 8 }, { "2026-01-01T00:00:00Z", 20 } } };

	mark(&p->stored, present());
	memcpy(entries + 1, p->stored.metadata, p->stored.n_metadata * sizeof(*entries));
	assert_int_equal(0, pin_set_metadata(&p->stored, entries, p->stored.n_metadata + 1));
	p->stored.expire_at = EXPIRY;
	keep(p);
	assert_true(version_pin_is_earlier(&p->document));
}

/* ---- reviving ---- */

PINS_TEST(a_revived_version_is_present_has_no_expiry_and_keeps_its_other_keys)
{
	const struct version_info want = {
		.has_own_keys = true, .stored = TEN - 900, .author = present().author, .size = 1234
	};
	struct version_info dated = want, pending = want;

	dated.end = VERSION_REPLACED;
	pending.end = VERSION_REMOVED;
	dated.replaced = dated.dated = pending.replaced = TEN;
	pending.pending_s = 3600;
	set(&p->stored, "owner", "anna");
	mark(&p->stored, want);
	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(0, pin_copy(&p->document, &p->stored));
		mark(&p->document, (struct version_info[]){ want, dated, pending }[i]);
		p->document.expire_at = EXPIRY;
		assert_int_equal(0, version_info_revive(&p->document));
		assert_info(&want, &p->document);
		assert_true(p->document.expire_at == PIN_TIME_UNSET);
		assert_true(pin_equal_but_time(&p->stored, &p->document));
	}
}

PINS_TEST(a_revived_pin_of_another_program_is_an_ordinary_pin)
{
	set(&p->stored, "owner", "anna");
	mark(&p->stored, foreign);
	p->stored.expire_at = EXPIRY;
	assert_int_equal(0, version_info_revive(&p->stored));
	assert_info(&ordinary, &p->stored);
	assert_true(p->stored.expire_at == PIN_TIME_UNSET);
	assert_int_equal(1, p->stored.n_metadata);
	assert_value(&p->stored, "owner", "anna");
}

PINS_TEST(a_revived_pin_of_another_program_keeps_its_version_vector)
{
	mark(&p->stored, foreign);
	assert_int_equal(0, version_info_set_vector(&p->stored, "AQID"));
	assert_int_equal(0, version_info_revive(&p->stored));
	assert_info(&(struct version_info){ .has_own_keys = true, .stored = foreign.stored },
		    &p->stored);
	assert_value(&p->stored, VERSION_VECTOR_KEY, "AQID");
}
