#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "tests/unit/ipfs/kubo_fixture.h"

#define GET "/api/v0/block/get"
#define ERROR(words) "{\"Message\":\"" words "\",\"Code\":0,\"Type\":\"error\"}"
#define ABSENT ERROR("block was not found locally (offline)")
#define DENIED ERROR("open /k/blocks/AB/CIQABC.data: permission denied")

static struct http_fake_step for_block[] = { HEAD(500), { FAKE_CHUNK }, { FAKE_END } };
static struct http_fake_step for_others[] = { HEAD(500), { FAKE_CHUNK }, { FAKE_END } };

static int setup(void **state)
{
	struct fix *f;

	fix_setup(state);
	f = *state;
	memset(kubo_damage_list(), 0, sizeof(struct kubo_damage_list));
	for_others[1].text = ABSENT;
	http_fake_route(f->fake, GET "?arg=" CID_B, for_block);
	fix_serve(f, GET, for_others);
	return 0;
}

static void got_block(void *arg, int status, struct buf *data, const struct err *e)
{
	got_done(arg, status, e);
}

static void start(struct got *got, unsigned code, const char *body)
{
	for_block[0].n = code;
	for_block[1].text = body;
	assert_int_equal(
	    0, kubo_block_get(got->f->kubo, &got->f->b, true, LONG_MS, got_block, got, &got->call));
}

static int status_after(struct fix *f, unsigned code, const char *body)
{
	struct got got = { .f = f };

	start(&got, code, body);
	fix_wait(f, &got.done);
	assert_int_equal(got.status == -EIO, kubo_damage_find(&f->b, NULL) < 0);
	return got.status;
}

static void start_until_control(struct got *got)
{
	start(got, 500, DENIED);
	while (http_fake_requests(got->f->fake) < 2)
		uv_run(&got->f->loop, UV_RUN_ONCE);
}

TEST_WITH(a_lasting_error_for_one_block_is_damage, setup, fix_teardown)
{
	static const struct {
		const char *body;
		enum kubo_damage_kind kind;
	} cases[] = {
		{ DENIED, KUBO_DAMAGE_UNREADABLE },
		{ ERROR("block in storage has different hash than requested"), KUBO_DAMAGE_WRONG },
		{ ERROR("data in file did not match. a offset 0"), KUBO_DAMAGE_CHANGED },
		{ ERROR("read /k/blocks/AB/CIQABC.data: input/output error"), KUBO_DAMAGE_WRONG },
		{ ERROR("read /mirror/a.data: input/output error"), KUBO_DAMAGE_UNREADABLE },
	};
	struct fix *f = *state;

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(-EIO, status_after(f, 500, cases[i].body));
		assert_true(kubo_damage_is(&f->b, cases[i].kind));
	}
}

TEST_WITH(an_error_for_all_blocks_is_no_damage, setup, fix_teardown)
{
	for_others[1].text = DENIED;
	assert_int_equal(-EREMOTEIO, status_after(*state, 500, DENIED));
}

TEST_WITH(a_refusal_or_an_error_with_another_cause_is_no_damage, setup, fix_teardown)
{
	assert_int_equal(-EREMOTEIO, status_after(*state, 403, ERROR("denied")));
	assert_int_equal(-EREMOTEIO, status_after(*state, 500, "<html>proxy</html>"));
	assert_int_equal(-EREMOTEIO,
			 status_after(*state, 500, ERROR("open a: too many open files")));
}

TEST_WITH(an_error_that_does_not_last_is_no_damage, setup, fix_teardown)
{
	struct got got = { .f = *state };

	start_until_control(&got);
	for_block[1].text = ABSENT;
	fix_wait(got.f, &got.done);
	assert_int_equal(-EREMOTEIO, got.status);
	assert_int_equal(0, kubo_damage_find(&got.f->b, NULL));
}

TEST_WITH(a_read_can_be_cancelled_before_it_is_repeated, setup, fix_teardown)
{
	struct got got = { .f = *state };

	start_until_control(&got);
	for (int i = 0; i < 100 && !got.done; i++)
		uv_run(&got.f->loop, UV_RUN_NOWAIT);
	kubo_cancel(got.call);
	kubo_cancel(got.call);
	fix_wait(got.f, &got.done);
	assert_int_equal(-ECANCELED, got.status);
}

TEST_WITH(only_blocks_that_are_wrong_and_beyond_repo_verify_are_removed, setup, fix_teardown)
{
	static const struct http_fake_step empty[] = { HEAD(200), { FAKE_END } };
	struct fix *f = *state;
	struct got got = { .f = f };

	http_fake_route(f->fake, "/api/v0/block/rm", empty);
	kubo_damage_add(&f->a, KUBO_DAMAGE_UNREADABLE, NULL);
	kubo_damage_add(&f->b, KUBO_DAMAGE_WRONG, NULL);
	assert_int_equal(-ENOENT, kubo_block_rm_damaged(f->kubo, got_done, &got, NULL));
	kubo_damage_note_agent("kubo/0.29.0/");
	assert_int_equal(0, kubo_block_rm_damaged(f->kubo, got_done, &got, NULL));
	wants_ok(&got);
	wants_request(
	    f,
	    "block/rm?force=true&arg=bafireibg2c5mt4ghunns6mzcud2k2rixezpvnmwa6szo27fvzpjqywdi4i");
}
