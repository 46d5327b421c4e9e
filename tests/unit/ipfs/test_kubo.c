#include "tests/lib/unit.h"
#include <errno.h>
#include <jansson.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/ipfs/kubo_fixture.h"
#include "util/container.h"

static const struct http_fake_step rm_steps[] = { HEAD(200), { FAKE_CHUNK, PINS_A }, { FAKE_END } };

TEST_WITH(id_reads_the_answer, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(200),
		{ FAKE_BYTES, "{\"ID\":\"12D3KooW\",\"PublicKey\":\"CAES\",\"Addresses\":["
			      "\"/ip4/127.0.0.1/tcp/4001/p2p/12D3KooW\",\"/ip4/1.2.3.4/tcp/1\"],"
			      "\"AgentVersion\":\"kubo/0.42.0\",\"Protocols\":null}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/id", steps);
	assert_int_equal(kubo_id(f->kubo, got_id, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "id");
	assert_string_equal(g.id.id, "12D3KooW");
	assert_string_equal(g.id.agent, "kubo/0.42.0");
	assert_int_equal(g.id.n_addresses, 2);
	assert_string_equal(g.address, "/ip4/127.0.0.1/tcp/4001/p2p/12D3KooW");
}

TEST_WITH(id_of_an_offline_node_has_no_addresses, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/id",
		       "{\"ID\":\"12D3KooW\",\"Addresses\":null,"
		       "\"AgentVersion\":\"kubo/0.42.0\",\"Protocols\":null}\n");
	assert_int_equal(kubo_id(f->kubo, got_id, &g, NULL), 0);
	wants_ok(&g);
	assert_int_equal(g.id.n_addresses, 0);
}

#define TEN "kubo/0.42/"

TEST_WITH(a_long_agent_version_is_cut, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/id",
		       "{\"ID\":\"12D3KooW\",\"Addresses\":[],\"AgentVersion\":\"" TEN TEN TEN TEN
			   TEN TEN TEN TEN TEN TEN TEN TEN "123456\xc3\xa9...\"}\n");
	assert_int_equal(kubo_id(f->kubo, got_id, &g, NULL), 0);
	wants_ok(&g);
	/* Truncated before an incomplete UTF-8 character. */
	assert_int_equal(126, strlen(g.id.agent));
	assert_string_equal("/123456", g.id.agent + 119);
}

TEST_WITH(repo_stat_reads_sizes, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/repo/stat",
		       "{\"RepoSize\":26578,\"StorageMax\":10000000000,\"NumObjects\":7,"
		       "\"RepoPath\":\"\",\"Version\":\"\"}\n");
	assert_int_equal(kubo_repo_stat(f->kubo, got_repo, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "repo/stat?size-only=true");
	assert_true(g.repo.repo_size == 26578 && g.repo.storage_max == 10000000000 &&
		    g.repo.num_objects == 7);
}

TEST_WITH(repo_stat_of_a_kubo_without_a_limit_is_a_large_number, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/repo/stat",
		       "{\"RepoSize\":26578,\"StorageMax\":18446744073709551615,\"NumObjects\":7,"
		       "\"RepoPath\":\"\",\"Version\":\"\"}\n");
	assert_int_equal(kubo_repo_stat(f->kubo, got_repo, &g, NULL), 0);
	wants_ok(&g);
	assert_true(g.repo.repo_size == 26578 && g.repo.storage_max == KUBO_NO_LIMIT &&
		    g.repo.num_objects == 7);
}

TEST_WITH(pin_add_reports_each_increase, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(200),
		{ FAKE_CHUNK, "{}\n{}\n{\"Progress\":0}\n{\"Progress\":5,\"Bytes\":1}\n" },
		{ FAKE_BYTES, "{\"Progress\":5,\"Bytes\":1}\n{\"Progress\":20,\"Bytes\":3}\n" },
		{ FAKE_CHUNK, PINS_A },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/pin/add", steps);
	assert_int_equal(kubo_pin_add(f->kubo, &f->a, -1, false, "a b&c=\xc3\xa9", got_progress,
				      got_done, &g, NULL),
			 0);
	wants_ok(&g);
	wants_request(f,
		      "pin/add?arg=" CID_A "&recursive=true&progress=true&name=a%20b%26c%3D%C3%A9");
	assert_int_equal(g.each, 2);
	assert_true(g.nodes == 20 && g.bytes == 3);
}

TEST_WITH(pin_add_direct_needs_no_progress, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/pin/add", PINS_A);
	assert_int_equal(kubo_pin_add(f->kubo, &f->b, 0, false, NULL, NULL, got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "pin/add?arg=" CID_B "&recursive=false&progress=true");
	assert_int_equal(kubo_pin_add(f->kubo, &f->b, 3, false, NULL, NULL, got_done, &g, NULL),
			 -EINVAL);
}

TEST_WITH(pin_rm_names_its_cid, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got rm = { .f = f };

	fix_serve_text(f, "/api/v0/pin/", PINS_A);
	assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &rm, NULL), 0);
	wants_ok(&rm);
	wants_request(f, "pin/rm?arg=" CID_A);
}

TEST_WITH(the_lock_for_pins_is_free_when_kubo_answers, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(500),
		{ FAKE_CHUNK, "{\"Message\":\"'from' cid was not recursively pinned already\","
			      "\"Code\":0,\"Type\":\"error\"}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/pin/update", steps);
	assert_int_equal(kubo_pin_lock(f->kubo, got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "pin/update?arg=bafkqaaa&arg=bafkqaaa&unpin=false");
}

TEST_WITH(no_collection_runs_when_kubo_answers_an_empty_import, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = { HEAD(200), { FAKE_END } };
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/dag/import", steps);
	assert_int_equal(kubo_gc_lock(f->kubo, got_done, &g, NULL), 0);
	wants_ok(&g);
}

TEST_WITH(pin_rm_is_refused_when_disabled, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	f->cfg.unpin_disable = true;
	fix_open(f);
	assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, NULL, NULL), -EPERM);
}

#define KEYS(type) "{\"Keys\":{\"" CID_A "\":{\"Type\":\"" type "\",\"Name\":\"\"}}}\n"
#define NOT_PINNED                                                                                 \
	"{\"Message\":\"path '" CID_A "' is not pinned\",\"Code\":0,\"Type\":\"error\"}\n"

static const struct {
	size_t code;
	const char *body, *request;
	enum kubo_pin_kind asked, told;
} kinds[] = {
	{ 200, KEYS("recursive"), "pin/ls?arg=" CID_A "&type=recursive", KUBO_RECURSIVE,
	  KUBO_RECURSIVE },
	{ 200, KEYS("direct"), "pin/ls?arg=" CID_A "&type=direct", KUBO_DIRECT, KUBO_DIRECT },
	{ 500, NOT_PINNED, "pin/ls?arg=" CID_A "&type=direct", KUBO_DIRECT, KUBO_UNPINNED },
};

/* Without a kind, Kubo would search all its pins for a CID that is not pinned. */
TEST_WITH(pin_ls_of_one_asks_for_one_kind, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct http_fake_step steps[3] = { { FAKE_HEAD }, { FAKE_CHUNK }, { FAKE_END } };
	size_t i;

	fix_serve(f, "/api/v0/pin/ls", steps);
	for (i = 0; i < ARRAY_LEN(kinds); i++) {
		struct got g = { .f = f, .kind = (enum kubo_pin_kind)99 };

		steps[0].n = kinds[i].code;
		steps[1].text = kinds[i].body;
		assert_int_equal(
		    kubo_pin_ls_one(f->kubo, &f->a, kinds[i].asked, got_kind, &g, NULL), 0);
		wants_ok(&g);
		assert_int_equal(g.kind, kinds[i].told);
		wants_request(f, kinds[i].request);
	}
	assert_int_equal(http_fake_connections(f->fake), 1); /* the connection is reused */
}

TEST_WITH(pin_ls_of_nothing_is_an_empty_answer, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = { HEAD(200), { FAKE_END } };
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/pin/ls", steps);
	assert_int_equal(kubo_pin_ls(f->kubo, KUBO_DIRECT, got_pin, got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "pin/ls?stream=true&type=direct");
	assert_int_equal(g.each, 0);
	assert_int_equal(kubo_pin_ls(f->kubo, KUBO_UNPINNED, got_pin, got_done, &g, NULL), -EINVAL);
}

static size_t json_live, json_peak;

static void *counted_malloc(size_t n)
{
	void *p = malloc(n);

	json_live += p ? malloc_usable_size(p) : 0;
	if (json_live > json_peak)
		json_peak = json_live;
	return p;
}

static void counted_free(void *p)
{
	json_live -= p ? malloc_usable_size(p) : 0;
	free(p);
}

TEST_WITH(pin_ls_streams_10000_pins_in_bounded_memory, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = { HEAD(200),
						       { FAKE_FILL, LINE(CID_A) LINE(CID_B), 5000 },
						       { FAKE_END } };
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/pin/ls", steps);
	json_live = json_peak = 0;
	json_set_alloc_funcs(counted_malloc, counted_free);
	assert_int_equal(kubo_pin_ls(f->kubo, KUBO_RECURSIVE, got_pin, got_done, &g, NULL), 0);
	wants_ok(&g);
	json_set_alloc_funcs(malloc, free);
	assert_int_equal(g.each, 10000);
	assert_true(json_peak > 0 && json_peak < 16384);
	assert_int_equal(json_live, 0);
}

static void got_folders(void *arg, int status, const char *settings, const struct err *e)
{
	struct got *g = arg;

	snprintf(g->text, sizeof(g->text), "%s", status == 0 ? settings : "");
	got_done(g, status, e);
}

/* Source: Kubo 0.42. */
TEST_WITH(settings_for_folders_have_the_defaults_of_kubo, fix_setup, fix_teardown)
{
	static const char *const cases[][2] = {
		{ "{\"Key\":\"Import\",\"Value\":{\"CidVersion\":null,"
		  "\"UnixFSHAMTDirectorySizeEstimation\":null,"
		  "\"UnixFSHAMTDirectorySizeThreshold\":null}}\n",
		  "256KiB links" },
		{ "{\"Key\":\"Import\",\"Value\":{\"UnixFSHAMTDirectorySizeEstimation\":\"block\","
		  "\"UnixFSHAMTDirectorySizeThreshold\":\"1MiB\"}}\n",
		  "1MiB block" },
		{ "{\"Key\":\"Import\",\"Value\":{}}\n", "256KiB links" }, /* an older Kubo */
	};
	struct fix *f = *state;

	fix_serve_text(f, "/api/v0/config", "");
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct got g = { .f = f };

		f->text_steps[1].text = cases[i][0];
		assert_int_equal(kubo_folders(f->kubo, got_folders, &g, NULL), 0);
		wants_ok(&g);
		assert_string_equal(g.text, cases[i][1]);
	}
	wants_request(f, "config?arg=Import");
}

/* Source: Kubo 0.40.1. */
TEST_WITH(kubo_names_its_ipfs_path_if_it_has_one, fix_setup, fix_teardown)
{
	static const char *const cases[][2] = {
		{ "{\"environment\":{\"GOPATH\":\"\",\"IPFS_PATH\":\"/srv/ipfs\"}}\n",
		  "/srv/ipfs" },
		{ "{\"environment\":{\"GOPATH\":\"\",\"IPFS_PATH\":\"\"}}\n", "" },
		{ "{\"environment\":7}\n", "" },
	};
	struct fix *f = *state;

	fix_serve_text(f, "/api/v0/diag/sys", "");
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct got g = { .f = f };

		f->text_steps[1].text = cases[i][0];
		assert_int_equal(kubo_ipfs_path(f->kubo, got_folders, &g, NULL), 0);
		wants_ok(&g);
		assert_string_equal(g.text, cases[i][1]);
	}
}

TEST_WITH(gc_reports_keys_and_errors, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(200),
		{ FAKE_CHUNK, "{\"Key\":{\"/\":\"" CID_B "\"}}\n" },
		{ FAKE_CHUNK, "{\"Error\":\"could not read\"}\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/repo/gc", steps);
	assert_int_equal(kubo_repo_gc(f->kubo, got_gc, got_done, &g, NULL), 0);
	wants_ok(&g);
	wants_request(f, "repo/gc?stream-errors=true");
	assert_int_equal(g.each, 2);
	assert_string_equal(g.text, "|could not read");
}

TEST_WITH(an_address_without_tcp_is_refused, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	const char *text = "/ip4/127.0.0.1/udp/5001";
	struct kubo *k = NULL;
	struct err e = { 0 };

	assert_int_equal(multiaddr_parse(text, strlen(text), &f->cfg.node_multiaddress, NULL), 0);
	assert_int_equal(kubo_new(&f->loop, &f->cfg, &k, &e), -EINVAL);
	assert_int_equal(e.code, -EINVAL);
	assert_null(k);
}

TEST_WITH(requests_have_the_secret_in_kubos_forms, fix_setup, fix_teardown)
{
	static const char cases[][2][32] = {
		{ "", "" },
		{ "token", "Bearer token" },
		{ "bearer:to:ken", "Bearer to:ken" },
		{ "basic:ann:secret", "Basic YW5uOnNlY3JldA==" },
		{ "basic:YW5uOnNlY3JldA==", "Basic YW5uOnNlY3JldA==" },
	};
	struct fix *f = *state;
	static char secret[32];

	http_fake_route(f->fake, "/api/v0/pin/rm", rm_steps);
	f->cfg.auth_secret = secret;
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct got g = { .f = f };

		memcpy(secret, cases[i][0], sizeof(secret));
		fix_open(f);
		assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &g, NULL), 0);
		wants_ok(&g);
		assert_string_equal(http_fake_authorization(f->fake), cases[i][1]);
		kubo_close(f->kubo, NULL, NULL);
		f->kubo = NULL;
	}
}

TEST_WITH(a_missing_secret_is_named, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		HEAD(403),
		{ FAKE_CHUNK, "Please provide a token as defined in API.Authorizations.\n" },
		{ FAKE_END },
	};
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve(f, "/api/v0/pin/rm", steps);
	assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &g, NULL), 0);
	fix_wait(f, &g.done);
	assert_int_equal(g.status, -EREMOTEIO);
	assert_non_null(strstr(g.err.msg, "auth_secret"));
}

TEST_WITH(an_invalid_secret_is_refused, fix_setup, fix_teardown)
{
	static const char cases[][32] = { "digest:x", "bearer:a\r\nHost: b", "x\n" };
	struct fix *f = *state;
	struct kubo *k = NULL;
	static char secret[32];

	f->cfg.auth_secret = secret;
	assert_int_equal(
	    multiaddr_parse("/ip4/127.0.0.1/tcp/1", 20, &f->cfg.node_multiaddress, NULL), 0);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct err e = { 0 };

		memcpy(secret, cases[i], sizeof(secret));
		assert_int_equal(kubo_new(&f->loop, &f->cfg, &k, &e), -EINVAL);
		assert_non_null(strstr(e.msg, "auth_secret"));
	}
}

TEST_WITH(a_node_may_have_a_name, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f }, dropped = { .f = f };

	http_fake_route(f->fake, "/api/v0/pin/rm", rm_steps);
	fix_open_at(f, "/dns4/localhost");
	assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &g, NULL), 0);
	wants_ok(&g);
	/* A request whose name lookup may still be running when the fixture closes the client. */
	assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &dropped, NULL), 0);
	uv_run(&f->loop, UV_RUN_NOWAIT);
	kubo_close(f->kubo, fix_on_closed, f);
	fix_wait(f, &dropped.done);
}

TEST_WITH(proxies_of_the_environment_are_not_used, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got g = { .f = f };

	fix_serve_text(f, "/api/v0/pin/rm", PINS_A);
	setenv("http_proxy", "http://127.0.0.1:1", 1);
	setenv("all_proxy", "http://127.0.0.1:1", 1);
	assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &g, NULL), 0);
	wants_ok(&g);
	unsetenv("http_proxy");
	unsetenv("all_proxy");
}

TEST_WITH(a_closed_connection_is_replaced, fix_setup, fix_teardown)
{
	static const struct http_fake_step steps[] = {
		{ FAKE_RAW, "HTTP/1.1 200 OK\r\nContent-Length: 60\r\n\r\n" PINS_A },
		{ FAKE_CLOSE },
	};
	struct fix *f = *state;
	int i;

	fix_serve(f, "/api/v0/pin/rm", steps);
	for (i = 1; i <= 3; i++) {
		struct got g = { .f = f };

		assert_int_equal(kubo_pin_rm(f->kubo, &f->a, got_done, &g, NULL), 0);
		wants_ok(&g);
		assert_int_equal(http_fake_connections(f->fake), i);
	}
}

/* --- callbacks that start, cancel and close --- */

static void start_rm(struct got *g)
{
	struct got *next = g->other;

	if (!next)
		return;
	g->other = NULL; /* once */
	assert_int_equal(kubo_pin_rm(g->f->kubo, &g->f->a, got_done, next, NULL), 0);
	assert_int_equal(next->done, 0);
}

static const struct http_fake_step pins_steps[] = { HEAD(200),
						    { FAKE_CHUNK, LINE(CID_A) LINE(CID_B) },
						    { FAKE_END } };

TEST_WITH(each_and_done_may_start_calls, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	int from_done;

	http_fake_route(f->fake, "/api/v0/pin/ls", pins_steps);
	http_fake_route(f->fake, "/api/v0/pin/rm", rm_steps);
	fix_open(f);
	for (from_done = 0; from_done < 2; from_done++) {
		struct got next = { .f = f };
		struct got g = { .f = f, .other = &next };

		if (from_done)
			g.on_done = start_rm;
		else
			g.on_each = start_rm;
		assert_int_equal(kubo_pin_ls(f->kubo, KUBO_RECURSIVE, got_pin, got_done, &g, NULL),
				 0);
		wants_ok(&g);
		fix_wait(f, &next.done);
		assert_int_equal(next.status, 0);
	}
}
