/* Edits, from the lines of a batch to the store: of ordinary pins, and of the versions of files/.
 */
#include "tests/lib/unit.h"

#include "tests/unit/folders/versions_fixture.h"

#define RICH                                                                                       \
	"{\"name\":\"site\",\"expire_in\":\"9d\",\"shard_size\":5,\"metadata\":{\"a\":\"1\","      \
	"\"b\":\"2\"}}"

/* Applies a batch in which each digit after "@" stands for the CID of that version. */
static int apply(struct fix *f, const char *text)
{
	struct batch *batch = batch_new(f->store.folder);
	struct buf lines = BUF_INIT(0);
	struct cluster_request *rq;
	struct err e = { 0 };

	for (; *text; text++) {
		if (*text == '@') {
			const struct cid cid = version_cid((unsigned)(*++text - '0'));

			assert_int_equal(0, buf_str(&lines, cid_text(&cid).s));
		} else {
			assert_int_equal(0, buf_byte(&lines, (uint8_t)*text));
		}
	}
	assert_non_null(batch);
	if (batch_feed(batch, lines.data, lines.len, &e) < 0 || batch_finish(batch, &e) < 0)
		fail_msg("%s", e.msg);
	rq = batch_take(batch);
	batch_free(batch);
	buf_deinit(&lines);
	return run(f, rq);
}

static void read_pin(struct fix *f, unsigned number, struct pin *ret)
{
	struct store_txn *txn = store_fix_read(&f->store);
	const struct cid cid = version_cid(number);
	struct pin stored;

	pin_init(&stored);
	pin_init(ret);
	assert_int_equal(0, pinset_read(txn, &cid, &stored, NULL));
	assert_int_equal(0, pin_copy(ret, &stored));
	pin_deinit(&stored);
	store_read_end(txn);
}

/* @expected is like "a=1 b=2 ", without the keys of files/. */
static void expect_labels(struct fix *f, unsigned number, const char *expected)
{
	struct buf text = BUF_INIT(0);
	struct pin stored;

	read_pin(f, number, &stored);
	for (size_t i = 0; i < stored.n_metadata; i++) {
		const struct pin_meta *label = &stored.metadata[i];

		if (!version_is_reserved_key(&label->key) &&
		    label != pin_find_metadata(&stored, VERSION_REPLACED_KEY))
			assert_int_equal(0, buf_printf(&text, "%.*s=%.*s ", (int)label->key.n,
						       label->key.p, (int)label->value.n,
						       label->value.n > 0 ? label->value.p : ""));
	}
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(expected, (const char *)text.data);
	buf_deinit(&text);
	pin_deinit(&stored);
}

/* Asserts that the batch @first changes the pin, and that @second restores all but its timestamp.
 */
static void expect_round_trip(struct fix *f, unsigned number, const char *first, const char *second)
{
	struct pin before, after;

	read_pin(f, number, &before);
	assert_int_equal(0, apply(f, first));
	read_pin(f, number, &after);
	assert_false(pin_equal_but_time(&before, &after));
	pin_deinit(&after);
	assert_int_equal(0, apply(f, second));
	read_pin(f, number, &after);
	assert_true(pin_equal_but_time(&before, &after));
	pin_deinit(&before);
	pin_deinit(&after);
}

VERSIONS_TEST(an_edit_changes_what_it_names_and_keeps_the_rest)
{
	open_peer(f);
	assert_int_equal(0, apply(f, "+@1 " RICH));
	assert_int_equal(
	    0, apply(f, "@1 {\"expire_in\":\"7d\",\"metadata\":{\"a\":null,\"c\":\"\"}}"));
	assert_int_equal(now_s + WEEK, version(f, 1).pin.expire_at);
	assert_int_equal(5, version(f, 1).pin.shard_size);
	assert_string_equal("site", version(f, 1).name);
	expect_labels(f, 1, "b=2 c= ");
	assert_int_equal(0, apply(f, "cid,meta-b,meta-c,meta-d\n@1,3,,4"));
	expect_labels(f, 1, "b=3 c= d=4 ");
	assert_int_equal(
	    0, apply(f, "@1 {\"meta-e\":5,\"metadata\":null,\"name\":null,\"expire_at\":null}"));
	expect_labels(f, 1, "e=5 ");
	expect_present(f, 1, "");
}

VERSIONS_TEST(an_edit_or_unpin_of_an_absent_pin_fails_unless_it_has_an_equals_sign)
{
	open_peer(f);
	assert_int_equal(0, apply(f, "+@1 " RICH "\n+@3"));
	assert_int_equal(-ENOENT, apply(f, "@1 {\"name\":\"new\"}\n\n@2 {\"name\":\"new\"}"));
	assert_non_null(strstr(f->reason, "pin is not part of the pinset (line 3)"));
	assert_non_null(
	    strstr(f->reason, "write =CID {options}; to pin them, write +CID {options}"));
	assert_int_equal(-ENOENT, apply(f, "-=@4\n-@3\n-@2"));
	assert_non_null(strstr(f->reason, "write -=CID"));
	assert_string_equal("site", version(f, 1).name);
	assert_true(version(f, 3).exists);

	assert_int_equal(0, apply(f, "=@1 {\"name\":\"new\"}\n=@2 {\"name\":\"new\"}\n-=@3\n-=@4"));
	assert_string_equal("new", version(f, 1).name);
	assert_false(version(f, 2).exists);
	assert_false(version(f, 3).exists);
}

VERSIONS_TEST(an_edit_keeps_the_type_and_the_reference_of_sharded_content)
{
	struct pin meta;

	open_peer(f);
	see_peers(f, 3);
	pin_init(&meta);
	store_fix_pin(&meta, 1, "big");
	meta.cid = version_cid(1);
	meta.reference = version_cid(2);
	meta.type = PIN_TYPE_META;
	meta.max_depth = 0;
	meta.replication_min = meta.replication_max = 2;
	put_directly(f, &meta);
	pin_deinit(&meta);
	expect_round_trip(f, 1, "@1 {\"expire_in\":\"7d\"}", "@1 {\"expire_at\":null}");
}

VERSIONS_TEST(labels_leave_present_earlier_and_removed_versions_as_they_are)
{
	static const char *const lines[][2] = {
		{ "@1 {\"meta-a\":1}", "@1 {\"metadata\":null}" },
		{ "@2 {\"meta-a\":1}", "@2 {\"metadata\":null}" },
		{ "@3 {\"meta-a\":1}", "@3 {\"metadata\":null}" },
		{ "cid,meta-a\n@1,1", "@1 {\"meta-a\":null}" },
		{ "cid,meta-a\n@2,1", "@2 {\"meta-a\":null}" },
		{ "cid,meta-a\n@3,1", "@3 {\"meta-a\":null}" },
	};

	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, 2);
	edit(f, "gone", NONE, 3);
	edit(f, "gone", 3, NONE);
	for (unsigned i = 0; i < ARRAY_LEN(lines); i++)
		expect_round_trip(f, i % 3 + 1, lines[i][0], lines[i][1]);
}

VERSIONS_TEST(an_earlier_version_of_the_first_release_remains_one_without_its_labels)
{
	open_peer(f);
	assert_int_equal(0, apply(f, "+@1 "
				     "{\"name\":\"site\",\"expire_in\":\"1d\",\"meta-replaced\":"
				     "\"2025-12-18T12:00:00Z\"}\n"
				     "+@2 {\"expire_in\":\"1d\",\"meta-replaced\":\"by a user\"}"));
	expect_round_trip(f, 1, "@1 {\"meta-a\":1}", "@1 {\"metadata\":null}");
	assert_int_equal(0, apply(f, "@2 {\"metadata\":null}"));
	assert_int_equal(0, version(f, 2).pin.n_metadata);
}

VERSIONS_TEST(a_label_of_a_folder_passes_to_its_next_version)
{
	open_peer(f);
	edit(f, "site", NONE, 1);
	assert_int_equal(0, apply(f, "@1 {\"meta-a\":1}"));
	edit(f, "site", 1, 2);
	expect_labels(f, 2, "a=1 ");
}

VERSIONS_TEST(an_edit_cannot_take_the_name_from_a_folder)
{
	open_peer(f);
	edit(f, "site", NONE, 1);
	assert_int_equal(-EINVAL, apply(f, "@1 {\"name\":null}"));
	assert_non_null(strstr(f->reason, "must have a name"));
	assert_int_equal(-EINVAL, apply(f, "@1 {\"name\":\"\"}"));
	expect_present(f, 1, "site");
}

VERSIONS_TEST(an_edit_of_the_expiry_overrides_a_retention_period_that_has_not_begun)
{
	const struct version_info pending = { .author = peer(1),
					      .stored = NOON,
					      .end = VERSION_REPLACED,
					      .replaced = NOON,
					      .pending_s = HOUR };
	struct pin earlier;

	open_peer(f);
	pin_init(&earlier);
	store_fix_pin(&earlier, 1, "site");
	earlier.cid = version_cid(1);
	assert_int_equal(0, version_info_write(&earlier, &pending));
	put_directly(f, &earlier);
	pin_deinit(&earlier);
	expect_round_trip(f, 1, "@1 {\"meta-a\":1}", "@1 {\"metadata\":null}");
	assert_int_equal(0, apply(f, "@1 {\"expire_at\":\"never\"}"));
	expect_earlier(f, 1, VERSION_REPLACED, PIN_TIME_UNSET);
	assert_int_equal(0, version(f, 1).info.pending_s);
}
