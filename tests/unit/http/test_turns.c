#include "tests/lib/unit.h"

#include "cluster/context/cluster_config.h"
#include "cluster/context/request.h"
#include "tests/unit/http/front_fixture.h"

#define STEPS 12 /* turns that a listing of all pins takes at least */

static void store_pins(struct store_fix *f)
{
	struct store_txn *t = store_fix_write(f);
	struct pin p;

	pin_init(&p);
	for (unsigned i = 0; i < STEPS * PINSET_TURN_ROWS; i++) {
		store_fix_pin(&p, i, "a");
		store_fix_set(t, &p, 0);
	}
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
}

/* Requests a listing, and then a small reply, which has to arrive first. */
static void assert_shares_the_thread(struct front_fix *f, const char *path, int expected)
{
	int listing = front_fix_get(f, path), other, status;

	while (list_empty(&f->front.in_turn)) { /* until the first step of the listing */
		assert_int_equal(0, front_fix_status(listing));
		uv_run(&f->front.loop, UV_RUN_ONCE);
	}
	other = front_fix_get(f, "/health");
	while ((status = front_fix_status(other)) == 0)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_int_equal(204, status);
	assert_int_equal(0, front_fix_status(listing));
	while ((status = front_fix_status(listing)) == 0)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_int_equal(expected, status);
	close(listing);
	close(other);
}

TEST_OF(others_are_served_while_a_filter_matches_nothing, struct front_fix, f, front_fix_begin,
	front_fix_end)
{
	store_pins(&f->store);
	assert_shares_the_thread(f, "/allocations?filter=shard-pin", 204);
	assert_shares_the_thread(f, "/web/pins?search=nothing&cids=true", 200);
}

static void answer(struct cluster_request *cr)
{
	cr->done(cr, 0);
}

/* Whether a list says that the status on the other members is known. */
static bool is_known(struct front_fix *f, int listing)
{
	char text[4096] = "", *known;
	size_t len = 0;
	ssize_t n;

	while (!(known = strstr(text, "\"known\":")) || !strchr(known, '}')) {
		uv_run(&f->front.loop, UV_RUN_ONCE);
		n = recv(listing, text + len, sizeof(text) - 1 - len, MSG_DONTWAIT);
		len += n > 0 ? (size_t)n : 0;
	}
	close(listing);
	return strncmp(known, "\"known\":true", strlen("\"known\":true")) == 0;
}

TEST_OF(pins_counted_before_the_members_answer_have_an_unknown_status, struct front_fix, f,
	front_fix_begin, front_fix_end)
{
	static const struct request_handler handlers[] = { [CLUSTER_STATUSES] = { answer } };
	static const struct cluster_config config;
	static const char path[] = "/web/pins?sort=status&limit=1";
	int listing;

	f->cluster.opt.config = &config;
	f->cluster.opt.mbox = &f->store.mbox;
	f->cluster.requests.handlers = handlers;
	list_init(&f->cluster.requests.waiting);
	store_pins(&f->store);
	listing = front_fix_get(f, path);
	while (list_empty(&f->front.in_turn)) /* until it does not wait for the members any more */
		uv_run(&f->front.loop, UV_RUN_ONCE);
	mbox_drain(&f->store.mbox); /* they answer */
	assert_false(is_known(f, listing));
	assert_true(is_known(f, front_fix_get(f, path)));
}

TEST_OF(a_client_may_leave_during_a_listing, struct front_fix, f, front_fix_begin, front_fix_end)
{
	int fd;

	store_pins(&f->store);
	fd = front_fix_get(f, "/allocations?filter=shard-pin");
	while (list_empty(&f->front.in_turn))
		uv_run(&f->front.loop, UV_RUN_ONCE);
	close(fd);
	while (!list_empty(&f->front.servers[0].requests))
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_true(list_empty(&f->front.in_turn));
}
