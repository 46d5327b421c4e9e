/* block/get and dag/export, whose responses are not JSON. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "ipfs/kubo_waits.h"
#include "tests/unit/ipfs/kubo_fixture.h"

struct data_got {
	int done;
	int status;
	struct buf data;
	struct err err;
};

static void got_data(void *arg, int status, struct buf *data, const struct err *e)
{
	struct data_got *g = arg;

	g->status = status;
	g->data = *data;
	*data = (struct buf){ 0 };
	if (e)
		g->err = *e;
	g->done++;
}

TEST_WITH(a_block_is_returned_as_it_is, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(200), { FAKE_CHUNK, "{\"not " }, { FAKE_CHUNK, "JSON" }, { FAKE_END }
	};
	struct data_got g = { 0 };
	struct fix *f = *state;
	char request[128];
	struct cid cid;

	cid_of_block(CODEC_RAW, "{\"not JSON", 10, &cid);
	f->cfg.auth_secret = (char *)(uintptr_t) "bearer:token";
	fix_serve(f, "/api/v0/block/get", steps);
	assert_int_equal(0, kubo_block_get(f->kubo, &cid, true, LONG_MS, got_data, &g, NULL));
	fix_wait(f, &g.done);
	assert_int_equal(0, g.status);
	assert_int_equal(10, g.data.len);
	assert_memory_equal("{\"not JSON", g.data.data, 10);
	snprintf(request, sizeof(request), "block/get?arg=%.80s&offline=true", cid_text(&cid).s);
	wants_request(f, request);
	assert_string_equal("Bearer token", http_fake_authorization(f->fake));
	buf_deinit(&g.data);
}

TEST_WITH(a_block_with_another_hash_is_eio, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = { HEAD(200),
						       { FAKE_CHUNK, "other bytes" },
						       { FAKE_END } };
	struct data_got g = { 0 };
	struct fix *f = *state;

	fix_serve(f, "/api/v0/block/get", steps);
	assert_int_equal(0, kubo_block_get(f->kubo, &f->a, true, LONG_MS, got_data, &g, NULL));
	fix_wait(f, &g.done);
	assert_int_equal(-EIO, g.status);
	assert_int_equal(strlen("other bytes"), g.data.len);
	buf_deinit(&g.data);
}

TEST_WITH(a_block_that_kubo_lacks_is_enoent, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(500),
		{ FAKE_CHUNK, "{\"Message\":\"block was not found locally (offline): ipld: could "
			      "not find " CID_A "\",\"Code\":0,\"Type\":\"error\"}" },
		{ FAKE_END }
	};
	struct data_got g = { 0 };
	struct fix *f = *state;

	fix_serve(f, "/api/v0/block/get", steps);
	assert_int_equal(0, kubo_block_get(f->kubo, &f->a, true, LONG_MS, got_data, &g, NULL));
	fix_wait(f, &g.done);
	assert_int_equal(-ENOENT, g.status);
	buf_deinit(&g.data);
}

static int got_part(void *arg, const void *p, size_t n)
{
	return buf_append(&((struct data_got *)arg)->data, p, n);
}

static void export_ended(void *arg, int status, const struct err *e)
{
	struct data_got *g = arg;

	g->status = status;
	g->done++;
}

TEST_WITH(an_export_that_fails_returns_the_blocks_before, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(200),
		{ FAKE_CHUNK, "blocks" },
		{ FAKE_END, "X-Stream-Error: ipld: could not find a block\r\n" }
	};
	struct data_got g = { 0 };
	struct fix *f = *state;

	fix_serve(f, "/api/v0/dag/export", steps);
	assert_int_equal(0, kubo_dag_export(f->kubo, &f->a, LONG_MS, got_part, export_ended, &g));
	fix_wait(f, &g.done);
	assert_true(g.status < 0);
	assert_int_equal(6, g.data.len);
	buf_deinit(&g.data);
}

TEST_WITH(only_calls_that_ask_other_nodes_are_recorded_as_waits, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = { HEAD(500), { FAKE_END } };
	struct kubo_waits waits;
	struct fix *f = *state;

	kubo_waits_init(&waits, NULL);
	f->cfg.waits = &waits;
	http_fake_route(f->fake, "/api/v0/pin/add", steps);
	fix_serve(f, "/api/v0/block/get", steps);
	for (int is_local = 0; is_local <= 1; is_local++) {
		struct data_got block = { 0 };
		struct got pin = { .f = f };

		assert_int_equal(
		    0, kubo_block_get(f->kubo, &f->a, is_local, LONG_MS, got_data, &block, NULL));
		assert_int_equal(is_local, list_empty(&waits.running));
		fix_wait(f, &block.done);
		buf_deinit(&block.data);
		assert_true(list_empty(&waits.running));
		assert_int_equal(0, kubo_pin_add(f->kubo, &f->a, -1, is_local, NULL, NULL, got_done,
						 &pin, NULL));
		assert_int_equal(is_local, list_empty(&waits.running));
		fix_wait(f, &pin.done);
		assert_true(list_empty(&waits.running));
	}
	kubo_waits_deinit(&waits);
}
