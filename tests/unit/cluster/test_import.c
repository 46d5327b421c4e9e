#include "tests/lib/unit.h"

#include <errno.h>

#include "cluster/cluster.h"
#include "cluster/context/cluster_config.h"
#include "cluster/context/context.h"
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/pins/pinning.h"
#include "cluster/safety/backup.h"
#include "cluster/safety/dumps.h"
#include "consensus/crdt/crdt.h"
#include "store/blocks.h"
#include "store/export.h"
#include "tests/lib/store_fixture.h"
#include "tests/lib/vectors.h"
#include "tests/unit/cluster/safety_checks.h"

#define QM "QmbWqxBEKC3P8tqsKc98xmWNzrzDtRLMiMPL8wBuTGsMnR"
#define QM2 "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn"
/* peer ID of the key 1, 0, 0, ... */
#define SELF "12D3KooW9tGaPdJo5jmCpadQ971nfiq4kLcQjeBPYTfutBTtckPH"
#define PEER "12D3KooWGr4zVmGwkmBDSKBzKH5SB3NEsDYzAMtg6Lv36YWnkMk4"
#define PIN(cid) "{\"cid\":\"" cid "\",\"name\":\"n\"}\n"
#define OLD_PINS 10

struct fix {
	struct store_fix store;
	struct crdt_config crdt;
	struct cluster_config config;
	struct consensus *consensus;
	struct cluster *cluster;
	bool closed;
};

static void on_drained(void *arg)
{
}

static void on_closed(void *arg)
{
	((struct fix *)arg)->closed = true;
}

static void open_cluster(struct fix *f)
{
	struct cluster_options opt = { .config = &f->config,
				       .backups_rotate = 6,
				       .config_folder = f->store.folder,
				       .data_folder = f->store.folder,
				       .store = f->store.store,
				       .mbox = &f->store.mbox,
				       .loop = &f->store.loop,
				       .offline = true };
	struct err e = { 0 };

	peerid_from_ed25519((const uint8_t[32]){ 1 }, &opt.self);
	if (cluster_new(&opt, &f->cluster, &e) < 0 ||
	    crdt_new(f->store.store, &f->store.loop, &f->crdt, cluster_consensus_events(f->cluster),
		     &f->consensus, &e) < 0 ||
	    cluster_start(f->cluster, f->consensus, &e) < 0)
		fail_msg("%s", e.msg);
}

static void close_cluster(struct fix *f)
{
	f->closed = false;
	cluster_close(f->cluster, on_drained, on_closed, f);
	while (!f->closed)
		uv_run(&f->store.loop, UV_RUN_ONCE);
}

static void put_old(struct fix *f, unsigned n)
{
	struct store_txn *t = store_fix_write(&f->store);
	struct pin p;

	pin_init(&p);
	for (unsigned i = 0; i < n; i++) {
		store_fix_pin(&p, i, "old");
		store_fix_set(t, &p, 0);
	}
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
}

static int setup(void **state)
{
	static struct fix f;

	f = (struct fix){ 0 };
	f.config.replication_factor_min = f.config.replication_factor_max = -1;
	store_fix_setup(&f.store);
	put_old(&f, OLD_PINS);
	open_cluster(&f);
	*state = &f;
	return 0;
}

static int teardown(void **state)
{
	struct fix *f = *state;

	close_cluster(f);
	store_fix_teardown(&f->store);
	return 0;
}

struct answer {
	struct cluster_request *rq;
	bool done;
	int status;
	char reason[512];
};

static struct answer answer;

static void on_done(struct cluster_request *rq, int status)
{
	answer.done = true;
	answer.status = status;
	snprintf(answer.reason, sizeof(answer.reason), "%s", rq->error.msg);
	check_ended_import(rq);
	cluster_request_free(rq);
}

static void post(struct fix *f, struct import *im)
{
	struct cluster_request *rq = cluster_import_new(im, false);

	assert_non_null(rq);
	rq->who.uid = 42;
	rq->done = on_done;
	answer = (struct answer){ 0 };
	cluster_post(f->cluster, rq);
}

static int commit(struct fix *f, struct import *im)
{
	post(f, im);
	while (!answer.done)
		uv_run(&f->store.loop, UV_RUN_ONCE);
	return answer.status;
}

/* Feeds in pieces of @piece bytes, and commits. */
static int import_pieces(struct fix *f, const char *text, size_t n, size_t piece, bool check,
			 struct err *e)
{
	struct import *im;
	int r = cluster_import_begin(f->cluster, check, &im);

	assert_int_equal(0, r);
	for (size_t at = 0; r == 0 && at < n; at += piece)
		r = checked_feed(im, text + at, n - at < piece ? n - at : piece, e);
	if (r == 0)
		r = checked_finish(im, e);
	if (r < 0) {
		assert_true(import_failed(im));
		import_free(im);
		return r;
	}
	r = commit(f, im);
	if (r < 0)
		err_set(e, r, "%s", answer.reason);
	return r;
}

static int import_text(struct fix *f, const char *text, struct err *e)
{
	return import_pieces(f, text, strlen(text), 7, false, e);
}

static void export_all(struct fix *f, struct buf *out)
{
	struct store_txn *t = store_fix_read(&f->store);
	struct export *x;
	char piece[4096];
	ssize_t n;

	assert_int_equal(0, export_new(t, &x));
	while ((n = export_read(x, out->len, piece, sizeof(piece))) > 0)
		assert_int_equal(0, buf_append(out, piece, (size_t)n));
	assert_int_equal(0, n);
	export_free(x);
	assert_int_equal(store_info(t)->export_bytes, out->len);
	store_read_end(t);
	assert_int_equal(0, buf_terminate(out));
}

static uint64_t count_pins(struct fix *f)
{
	struct store_txn *t = store_fix_read(&f->store);
	uint64_t n = store_info(t)->pins;

	store_read_end(t);
	return n;
}

static json_t *result(struct fix *f, bool check)
{
	struct buf text = BUF_INIT(0);
	json_t *root;

	assert_int_equal(0, cluster_import_result(f->cluster, check, &text));
	root = json_loadb((const char *)text.data, text.len, 0, NULL);
	assert_non_null(root);
	buf_deinit(&text);
	return root;
}

static void expect_result(struct fix *f, bool check, const char *key, const char *value)
{
	json_t *root = result(f, check);

	assert_string_equal(value, json_string_value(json_object_get(root, key)));
	json_decref(root);
}

static void expect_number(struct fix *f, bool check, const char *key, json_int_t value)
{
	json_t *root = result(f, check);

	assert_int_equal(value, json_integer_value(json_object_get(root, key)));
	json_decref(root);
}

static const struct {
	const char *text, *reason;
} bad[] = {
	{ "", "empty" },
	{ "\n \n", "empty" },
	{ PIN(QM) "{\"cid\":\"" QM, "line 2" },
	{ PIN(QM) PIN(QM) "garbage\n", "line 3, column 1" },
	{ "[" PIN(QM) PIN(QM) "]", "line 2, column 1" },
	{ PIN(QM) "{\"cid\":\"nonsense\"}\n", "line 2" },
	{ "{\"cid\":\"" QM "\",\"allocations\":[\"foo\"]}\n", "line 1" },
	{ "{\"cid\":\"" QM "\",\"replication_factor_min\":\"one\"}\n", "line 1" },
	{ "\x1f\x8b\x08", "gzip -dc FILE > state/import" },
	{ PIN(QM) "{\"name\":\"no cid\"}\n", "line 2" },
	{ "{\"import\":{\"method\":\"nonsense\"}}\n" PIN(QM), "is unknown: write" },
	{ "{\"import\":{\"peerset\":\"keep\"}}\n" PIN(QM), "peerset" },
	{ "{\"import\":{\"method\":\"replace\"}}\n", "empty" },
};

TEST_WITH(bad_dumps_change_nothing_and_say_why, setup, teardown)
{
	struct buf before = BUF_INIT(0), after = BUF_INIT(0);
	struct fix *f = *state;

	export_all(f, &before);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		struct err e = { 0 };

		assert_int_equal(-EINVAL, import_text(f, bad[i].text, &e));
		if (!strstr(e.msg, bad[i].reason))
			fail_msg("\"%s\" does not say \"%s\"", e.msg, bad[i].reason);
		if (bad[i].text[0]) {
			expect_result(f, false, "state", "failed");
			expect_result(f, false, "error", e.msg);
		}
		buf_reset(&after);
		export_all(f, &after);
		assert_int_equal(before.len, after.len);
		assert_memory_equal(before.data, after.data, before.len);
	}
	assert_int_equal(-ENOENT, cluster_import_file(f->cluster));
	buf_deinit(&before);
	buf_deinit(&after);
}

TEST_WITH(failed_imports_stay_failed, setup, teardown)
{
	struct fix *f = *state;
	struct import *im;
	struct err e = { 0 };

	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(-EINVAL, checked_feed(im, "}\n", 2, &e));
	assert_int_equal(-EINVAL, checked_feed(im, PIN(QM), sizeof(PIN(QM)) - 1, &e));
	assert_int_equal(-EINVAL, checked_finish(im, &e));
	assert_true(import_failed(im));
	import_free(im);
}

#define LINE_OF(peers, min, max, name, mode, depth)                                                \
	"{\"replication_factor_min\":" min ",\"replication_factor_max\":" max ",\"name\":\"" name  \
	"\",\"mode\":\"" mode "\",\"shard_size\":0,\"user_allocations\":null,\"expire_at\":"       \
	"\"0001-01-01T00:00:00Z\",\"metadata\":null,\"pin_update\":null,\"origins\":[],\"cid\":"   \
	"\"" QM "\",\"type\":\"pin\",\"allocations\":[" peers "],\"max_depth\":" depth             \
	",\"reference\":null,"                                                                     \
	"\"timestamp\":\"0001-01-01T00:00:00Z\"}\n"

#define LINE(min, max, name, mode, depth) LINE_OF("", min, max, name, mode, depth)
#define OURS(min, max, name, mode, depth) LINE_OF("\"" SELF "\"", min, max, name, mode, depth)

static const struct {
	const char *text, *expected;
} good[] = {
	{ "{\"cid\":\"" QM "\"}", LINE("-1", "-1", "", "recursive", "-1") },
	{ "{\n  \"cid\" :\n \"" QM "\"\n}\n", LINE("-1", "-1", "", "recursive", "-1") },
	{ "{\"CID\":\"" QM "\",\"NAME\":\"x\",\"later\":1}",
	  LINE("-1", "-1", "x", "recursive", "-1") },
	{ PIN(QM) "{\"cid\":\"" QM "\",\"name\":\"b\"} {\"cid\":\"" QM "\",\"name\":\"a\"}",
	  LINE("-1", "-1", "a", "recursive", "-1") },
	{ "{\"cid\":{\"/\":\"" QM "\"},\"name\":\"old\"}",
	  LINE("-1", "-1", "old", "recursive", "-1") },
	{ LINE("2", "3", "kept", "direct", "0"), OURS("2", "3", "kept", "direct", "0") },
	{ LINE("0", "3", "filled", "recursive", "-1"),
	  OURS("3", "3", "filled", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_min\":4,\"replication_factor_max\":5}}\n" LINE(
	      "2", "3", "given", "recursive", "-1"),
	  OURS("4", "5", "given", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_min\":1}}\n" LINE("-1", "-1", "min", "recursive",
							       "-1"),
	  OURS("1", "1", "min", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_max\":2}}\n" LINE("-1", "-1", "max", "recursive",
							       "-1"),
	  OURS("2", "2", "max", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_min\":4}}\n" LINE("2", "3", "more", "recursive", "-1"),
	  OURS("4", "4", "more", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_max\":1}}\n" LINE("2", "3", "less", "recursive", "-1"),
	  OURS("1", "1", "less", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_max\":5}}\n" LINE("2", "3", "room", "recursive", "-1"),
	  OURS("2", "5", "room", "recursive", "-1") },
	{ "{\"import\":{\"replication_factor_max\":-1}}\n" LINE("2", "3", "all", "recursive", "-1"),
	  LINE("-1", "-1", "all", "recursive", "-1") },
	{ LINE("1", "-1", "edited", "recursive", "-1"),
	  LINE("-1", "-1", "edited", "recursive", "-1") },
	{ LINE("3", "2", "edited", "recursive", "-1"),
	  OURS("3", "3", "edited", "recursive", "-1") },
};

TEST_WITH(dumps_in_every_accepted_form_become_the_pinset, setup, teardown)
{
	struct fix *f = *state;

	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		struct buf after = BUF_INIT(0);
		struct err e = { 0 };

		if (import_text(f, good[i].text, &e) < 0)
			fail_msg("%s: %s", good[i].text, e.msg);
		export_all(f, &after);
		assert_string_equal(good[i].expected, (const char *)after.data);
		buf_deinit(&after);
	}
}

/* The recorded dump has every kind of pin. */
TEST_WITH(lengths_are_those_of_line_and_document, setup, teardown)
{
	struct buf dump = vectors_file("dumps/small/export.json"), text = BUF_INIT(0);
	struct fix *f = *state;
	struct pinset_iter it;
	struct store_txn *t;
	struct err e = { 0 };
	struct pin_row row;
	unsigned n = 0;
	struct pin p;

	if (import_pieces(f, (const char *)dump.data, dump.len, 1000, false, &e) < 0)
		fail_msg("%s", e.msg);
	t = store_fix_read(&f->store);
	pin_init(&p);
	assert_int_equal(0, pinset_iter_keys(t, NULL, &it));
	for (; pinset_next(&it, &row) == 0; n++) {
		assert_int_equal(0, pinset_decode(&row, &p, &e));
		buf_reset(&text);
		assert_int_equal(0, pin_json_line(&p, &text));
		assert_int_equal(text.len + 1, row.line_len);
		buf_reset(&text);
		assert_int_equal(0, pin_json_document(&p, &text));
		assert_int_equal(text.len, row.document_len);
	}
	assert_true(n > 20);
	pinset_iter_end(&it);
	pin_deinit(&p);
	store_read_end(t);
	buf_deinit(&dump);
	buf_deinit(&text);
}

TEST_WITH(allocations_that_are_no_members_are_kept, setup, teardown)
{
	struct buf after = BUF_INIT(0);
	struct fix *f = *state;
	struct err e = { 0 };

	assert_int_equal(0,
			 import_text(f,
				     "{\"cid\":\"" QM "\",\"replication_factor_min\":1,"
				     "\"replication_factor_max\":1,\"allocations\":[\"" PEER "\"]}",
				     &e));
	export_all(f, &after);
	assert_non_null(strstr((const char *)after.data, "\"allocations\":[\"" PEER "\"]"));
	buf_deinit(&after);
}

TEST_WITH(a_pin_that_is_allocated_to_nobody_is_given_to_who_is_there, setup, teardown)
{
	struct buf after = BUF_INIT(0);
	struct fix *f = *state;
	struct err e = { 0 };

	for (int i = 0; i < 2; i++) { /* the second import keeps the allocations */
		assert_int_equal(0,
				 import_text(f,
					     "{\"import\":{\"replication_factor_min\":2,"
					     "\"replication_factor_max\":3}}\n{\"cid\":\"" QM "\"}",
					     &e));
		export_all(f, &after);
		assert_non_null(strstr((const char *)after.data, "\"allocations\":[\"" SELF "\"]"));
		buf_reset(&after);
	}
	expect_number(f, false, "changed", 0);
	buf_deinit(&after);
}

TEST_WITH(result_counts_and_the_dump_is_kept, setup, teardown)
{
	static const char text[] = PIN(QM) "{\"cid\":\"" QM "\",\"name\":\"again\",\"what\":1}\n";
	struct fix *f = *state;
	struct backup backup;
	struct err e = { 0 };
	char kept[512];
	int fd;

	expect_result(f, false, "state", "none");
	assert_int_equal(0, import_text(f, text, &e));
	expect_result(f, false, "state", "done");
	expect_result(f, false, "method", "replace");
	expect_number(f, false, "lines", 2);
	expect_number(f, false, "pins", 2);
	expect_number(f, false, "added", 1);
	expect_number(f, false, "removed", OLD_PINS);
	expect_number(f, false, "unknown_keys", 1);
	expect_number(f, false, "defaults_filled", 2);
	expect_number(f, false, "height", 1);
	expect_number(f, false, "uid", 42);
	fd = cluster_import_file(f->cluster);
	assert_true(fd >= 0);
	assert_int_equal(sizeof(text) - 1, read(fd, kept, sizeof(kept)));
	assert_memory_equal(text, kept, sizeof(text) - 1);
	close(fd);
	assert_int_equal(0, backups_next(cluster_backups(f->cluster), 0, &backup));
	assert_false(cluster_importing(f->cluster));
}

TEST_WITH(dumps_without_a_byte_are_not_reported, setup, teardown)
{
	struct import *im, *other;
	struct fix *f = *state;

	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &other));
	import_free(im);
	import_free(other);
	expect_result(f, false, "state", "none");
}

TEST_WITH(check_reports_and_changes_nothing, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	assert_int_equal(0, import_pieces(f, PIN(QM), sizeof(PIN(QM)) - 1, 1000, true, &e));
	expect_result(f, true, "state", "done");
	expect_number(f, true, "added", 1);
	expect_number(f, true, "removed", OLD_PINS);
	assert_int_equal(OLD_PINS, count_pins(f));
	expect_result(f, false, "state", "none");
	assert_int_equal(-EINVAL, import_pieces(f, "x", 1, 1, true, &e));
	expect_result(f, true, "state", "failed");
	assert_int_equal(-ENOENT, cluster_import_file(f->cluster));
}

static const char *const rehearsed[] = {
	"{\"import\":{\"method\":\"merge\"}}\n" PIN(QM),
	PIN(QM) "{\"cid\":\"" QM2 "\"}\n",
	"{\"import\":{\"method\":\"merge\"}}\n{\"cid\":\"" QM "\",\"name\":\"other\"}\n",
	"{\"import\":{\"method\":\"update\"}}\n" PIN(QM),
	PIN(QM),
};

static void expect_same(const json_t *a, const json_t *b, const char *key)
{
	const json_t *x = json_object_get(a, key), *y = json_object_get(b, key);

	if ((x || y) && !json_equal(x, y))
		fail_msg("%s is not the same", key);
}

TEST_WITH(check_reports_what_the_import_then_does, setup, teardown)
{
	static const char *const keys[] = { "method",       "lines",   "pins",
					    "added",        "changed", "removed",
					    "unknown_keys", "head",    "revision_before" };
	struct fix *f = *state;

	for (size_t i = 0; i < sizeof(rehearsed) / sizeof(rehearsed[0]); i++) {
		const char *text = rehearsed[i];
		json_t *check, *done;
		struct err e = { 0 };

		assert_int_equal(0, import_pieces(f, text, strlen(text), 1000, true, &e));
		assert_int_equal(0, import_text(f, text, &e));
		check = result(f, true);
		done = result(f, false);
		/* the head of new operations is not known in advance */
		if (!json_object_get(check, "head"))
			json_object_del(done, "head");
		for (size_t k = 0; k < sizeof(keys) / sizeof(keys[0]); k++)
			expect_same(check, done, keys[k]);
		json_decref(check);
		json_decref(done);
	}
}

TEST_WITH(removal_limit_refuses_imports_that_remove_most, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	put_old(f, 300);
	assert_int_equal(-EPERM, import_pieces(f, PIN(QM), sizeof(PIN(QM)) - 1, 1000, true, &e));
	assert_int_equal(-EPERM, import_text(f, PIN(QM), &e));
	assert_non_null(strstr(e.msg, "300"));
	assert_int_equal(300, count_pins(f));
	expect_result(f, false, "state", "failed");
	expect_number(f, false, "removed", 300);
}

static void allow(struct fix *f, uint64_t n)
{
	struct cluster_request *rq = cluster_request_new(CLUSTER_ALLOW);

	assert_non_null(rq);
	rq->allow.removals = n;
	rq->done = on_done;
	answer = (struct answer){ 0 };
	cluster_post(f->cluster, rq);
	while (!answer.done)
		uv_run(&f->store.loop, UV_RUN_ONCE);
	assert_int_equal(0, answer.status);
}

TEST_WITH(imports_use_up_what_the_brake_allows, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	put_old(f, 300);
	allow(f, 310);
	assert_int_equal(0, import_pieces(f, PIN(QM), sizeof(PIN(QM)) - 1, 1000, true, &e));
	assert_int_equal(-EINVAL, import_text(f, "{\"import\":{\"method\":\"replace\"}}\n", &e));
	assert_int_equal(310, cluster_allowance(f->cluster)); /* nothing was removed */
	assert_int_equal(0, import_text(f, PIN(QM), &e));
	assert_int_equal(1, count_pins(f));
	assert_int_equal(10, cluster_allowance(f->cluster));
}

TEST_WITH(merge_adds_and_removes_nothing, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	assert_int_equal(0, import_text(f, "{\"import\":{\"method\":\"merge\"}}\n" PIN(QM), &e));
	assert_int_equal(OLD_PINS + 1, count_pins(f));
	expect_result(f, false, "method", "merge");
	expect_number(f, false, "added", 1);
	expect_number(f, false, "removed", 0);
}

/* The old pins need elements that can be removed, so they are imported too. */
TEST_WITH(update_makes_operations_of_the_differences, setup, teardown)
{
	struct fix *f = *state;
	struct buf dump = BUF_INIT(0), after = BUF_INIT(0);
	struct err e = { 0 };

	export_all(f, &dump);
	assert_int_equal(0, import_text(f, (const char *)dump.data, &e));
	expect_number(f, false, "changed", 0);
	expect_number(f, false, "height", 1);
	assert_int_equal(0, import_text(f,
					"{\"import\":{\"method\":\"update\"}}\n" LINE(
					    "2", "3", "u", "recursive", "-1"),
					&e));
	expect_result(f, false, "method", "update");
	expect_number(f, false, "added", 1);
	expect_number(f, false, "removed", OLD_PINS);
	expect_number(f, false, "height", 2);
	export_all(f, &after);
	assert_string_equal(OURS("2", "3", "u", "recursive", "-1"), (const char *)after.data);
	buf_deinit(&dump);
	buf_deinit(&after);
}

TEST_WITH(stopping_gives_a_running_import_up, setup, teardown)
{
	struct fix *f = *state;
	struct import *im;

	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, checked_feed(im, PIN(QM), sizeof(PIN(QM)) - 1, NULL));
	assert_int_equal(0, checked_finish(im, NULL));
	post(f, im);
	close_cluster(f);
	assert_true(answer.done);
	/* An import is refused, cancelled or complete, but never partly applied. */
	if (answer.status == 0)
		assert_int_equal(1, count_pins(f));
	else
		assert_int_equal(OLD_PINS, count_pins(f));
	open_cluster(f);
}

TEST_WITH(followers_refuse_imports, setup, teardown)
{
	struct fix *f = *state;
	struct err e = { 0 };

	f->config.follower_mode = true;
	assert_int_equal(-EROFS, import_text(f, PIN(QM), &e));
	assert_int_equal(OLD_PINS, count_pins(f));
}

/* ---- dumps that are checked in parts ---- */

static void on_part_done(struct cluster_request *rq, int status)
{
	assert_import_invariants(cluster_import_take(rq)); /* more bytes may follow */
	on_done(rq, status);
}

static int write_text(struct import *im, const char *text)
{
	return checked_feed(im, text, strlen(text), NULL);
}

/* Writes @text and checks the dump so far. */
static int import_part(struct fix *f, struct import *im, bool by_one, const char *text)
{
	struct cluster_request *rq;

	assert_int_equal(0, write_text(im, text));
	assert_int_equal(0, import_end_part(im, by_one, NULL));
	assert_import_invariants(im);
	rq = cluster_import_new(im, true);
	assert_non_null(rq);
	rq->who.pid = 1;
	rq->done = on_part_done;
	answer = (struct answer){ 0 };
	cluster_post(f->cluster, rq);
	while (!answer.done)
		uv_run(&f->store.loop, UV_RUN_ONCE);
	return answer.status;
}

TEST_WITH(pins_after_a_part_that_was_the_whole_dump_are_imported, setup, teardown)
{
	struct fix *f = *state;
	struct import *im;

	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(
	    0, import_part(f, im, false, "{\"import\":{\"method\":\"merge\"}}\n" PIN(QM)));
	assert_int_equal(OLD_PINS, count_pins(f));
	assert_int_equal(0, write_text(im, PIN(QM2)));
	assert_int_equal(0, checked_finish(im, NULL));
	assert_int_equal(0, commit(f, im));
	assert_int_equal(OLD_PINS + 2, count_pins(f));
	expect_number(f, false, "added", 2);
}

static void expect_backup_of(struct fix *f, const struct buf *dump)
{
	struct backup b = { 0 };
	char *text = malloc(dump->len + 1);
	uint64_t last = 0;
	int fd;

	while (backups_next(cluster_backups(f->cluster), last, &b) == 0)
		last = b.serial;
	fd = backups_open_file(cluster_backups(f->cluster), last);
	assert_true(fd >= 0);
	assert_int_equal(dump->len, read(fd, text, dump->len + 1));
	assert_memory_equal(dump->data, text, dump->len);
	close(fd);
	free(text);
}

TEST_WITH(the_last_part_leaves_a_dump_of_the_pins_that_it_removes, setup, teardown)
{
	struct buf fewer = BUF_INIT(0), before = BUF_INIT(0);
	struct fix *f = *state;
	struct import *im;

	export_all(f, &fewer);
	put_old(f, OLD_PINS + 5);
	export_all(f, &before);
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, import_part(f, im, false, (const char *)fewer.data));
	assert_int_equal(OLD_PINS + 5, count_pins(f));
	assert_int_equal(0, checked_finish(im, NULL));
	assert_int_equal(0, commit(f, im));
	assert_int_equal(OLD_PINS, count_pins(f));
	expect_backup_of(f, &before);
	buf_deinit(&fewer);
	buf_deinit(&before);
}

/* What a program writes that has opened the file, and cannot be inspected. */
TEST_WITH(a_cut_dump_of_one_program_is_refused_before_its_end, setup, teardown)
{
	struct fix *f = *state;
	struct buf dump = BUF_INIT(0);
	char *cut;

	put_old(f, 300);
	export_all(f, &dump);
	cut = (char *)dump.data;
	for (unsigned i = 0; i < 200; i++)
		cut = strchr(cut, '\n') + 1;
	*cut = '\0';
	for (int by_one = 0; by_one < 2; by_one++) {
		struct import *im;

		assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
		assert_int_equal(by_one ? -EPERM : 0,
				 import_part(f, im, by_one, (const char *)dump.data));
		import_drop(im);
	}
	buf_deinit(&dump);
}

TEST_WITH(a_refusal_that_no_program_learns_is_a_problem_until_an_import_succeeds, setup, teardown)
{
	struct fix *f = *state;
	struct import_result why;
	struct import *im;

	for (int silent = 0; silent < 2; silent++) {
		assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
		if (silent)
			import_set_silent(im);
		assert_int_equal(0, write_text(im, PIN(QM) "{"));
		assert_int_equal(-EINVAL, checked_finish(im, NULL));
		import_drop(im);
		assert_int_equal(silent, cluster_import_problem(f->cluster, false, &why));
	}
	assert_non_null(strstr(why.error, "line 2"));
	assert_false(cluster_import_problem(f->cluster, true, &why));
	assert_int_equal(0, import_pieces(f, PIN(QM), sizeof(PIN(QM)) - 1, 1000, true, NULL));
	assert_true(cluster_import_problem(f->cluster, false, &why));
	assert_int_equal(0, import_text(f, PIN(QM), NULL));
	assert_false(cluster_import_problem(f->cluster, false, &why));
}

TEST(a_missing_factor_follows_from_the_other_one)
{
	static const struct {
		int min, max, by_default, want_min, want_max;
	} cases[] = {
		{ 1, 0, -1, 1, 1 },   { 0, 2, -1, 2, 2 }, { -1, 0, 1, -1, -1 },
		{ 0, -1, 1, -1, -1 }, { 1, 0, 2, 1, 2 },  { 0, 0, 2, 2, 2 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct cluster_config config = {
			.replication_factor_min = cases[i].by_default,
			.replication_factor_max = cases[i].by_default,
		};
		struct pin p = { .replication_min = cases[i].min, .replication_max = cases[i].max };

		pinning_fill_factors(&config, 0, &p);
		assert_int_equal(cases[i].want_min, p.replication_min);
		assert_int_equal(cases[i].want_max, p.replication_max);
	}
}
