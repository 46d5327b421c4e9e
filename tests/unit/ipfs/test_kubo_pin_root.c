#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "ipfs/walk/kubo_walk.h"
#include "tests/unit/ipfs/kubo_fixture.h"

/* These are CIDs of the block "block one". */
#define CID_V0 "QmafaaxP3mDvjCyntePkP9DacACCTMRk4NLVikXU9yZJpw"
#define CID_V1 "bafkreifxewo4hitlmtocsbd63qwqc3uxkhcqvy3fryuhadu2ifncs3riqa"
/* This is the CID of another block. */
#define CID_BLAKE3 "bafkr4iaaaebagbafaydqqcikbmga2dqpcaireeyuculbogazdinryhi6d4"
#define PUT_OPTIONS "&mhtype=sha2-256&mhlen=32&allow-big-block=true&pin=true"

#define ANSWER(name, code, text)                                                                   \
	static const struct http_fake_step name[] = { HEAD(code),                                  \
						      { FAKE_CHUNK, text },                        \
						      { FAKE_END } }

ANSWER(unlocked, 500,
       "{\"Message\":\"'from' cid was not recursively pinned "
       "already\",\"Code\":0,\"Type\":\"error\"}\n");
ANSWER(intact, 200, "block one");
ANSWER(damaged, 200, "block two");
ANSWER(stored, 200, "{\"Key\":\"" CID_V1 "\",\"Size\":9}\n");

static void serve(struct fix *f, const struct http_fake_step *block)
{
	http_fake_route(f->fake, "/api/v0/pin/update", unlocked);
	http_fake_route(f->fake, "/api/v0/block/get", block);
	fix_serve(f, "/api/v0/block/put", stored);
}

static void start(struct got *g, const char *text)
{
	struct cid cid;

	assert_int_equal(0, cid_parse(text, strlen(text), &cid, NULL));
	assert_int_equal(0, kubo_pin_root(g->f->kubo, &cid, 0, got_done, g, &g->call));
}

TEST_WITH(a_root_is_pinned_with_the_version_and_codec_of_its_cid, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct got v0 = { .f = f }, v1 = { .f = f };

	serve(f, intact);
	start(&v0, CID_V0);
	wants_ok(&v0);
	wants_request(f, "block/put?format=v0" PUT_OPTIONS);
	start(&v1, CID_V1);
	wants_ok(&v1);
	wants_request(f, "block/put?cid-codec=85" PUT_OPTIONS);
}

TEST_WITH(a_root_that_only_kubo_can_hash_is_not_pinned_if_it_is_damaged, fix_setup, fix_teardown)
{
	struct got g = { .f = *state };

	serve(g.f, intact);
	start(&g, CID_BLAKE3);
	fix_wait(g.f, &g.done);
	assert_int_equal(-EBADMSG, g.status);
	wants_request(g.f, "block/put?cid-codec=85&mhtype=blake3&mhlen=32&allow-big-block=true");
}

TEST_WITH(a_damaged_root_is_not_pinned, fix_setup, fix_teardown)
{
	struct got g = { .f = *state };

	serve(g.f, damaged);
	start(&g, CID_V1);
	fix_wait(g.f, &g.done);
	assert_int_equal(-EIO, g.status);
	wants_request(g.f, "block/get?arg=" CID_V1 "&offline=true");
}

TEST_WITH(a_call_that_is_cancelled_while_it_waits_for_the_lock_pins_nothing, fix_setup,
	  fix_teardown)
{
	struct got g = { .f = *state };

	serve(g.f, intact);
	start(&g, CID_V1);
	kubo_cancel(g.call);
	fix_wait(g.f, &g.done);
	assert_int_equal(-ECANCELED, g.status);
	assert_int_equal(1, kubo_calls(g.f->kubo));
}
