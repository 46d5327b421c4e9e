/* Copies of reallocated pins, with simulated calls, Kubo and clock. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/context/cluster_config.h"
#include "cluster/context/context.h"
#include "cluster/context/request.h"
#include "cluster/members/confirm.h"
#include "cluster/members/survey.h"
#include "cluster/replicas/handover.h"
#include "cluster/replicas/requests.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/safety/complete.h"
#include "cluster/tracker/tracker.h"
#include "tests/unit/cluster/tracker_fixture.h"
#include "types/rpc_types.h"

struct gorpc_request {
	struct peerid peer;
	struct gorpc_handler handler;
};

static struct gorpc_request requests[64];
static size_t n_requests;
static bool unreachable;

int gorpc_call(struct gorpc *g, const struct peerid *id, const char *service, const char *method,
	       bool streaming, const void *argument, size_t n, uint64_t timeout_ms,
	       const struct gorpc_handler *handler, struct gorpc_request **ret)
{
	if (unreachable)
		return -ENOTCONN;
	assert_string_equal("Status", method);
	assert_true(n_requests < ARRAY_LEN(requests));
	*ret = &requests[n_requests++];
	**ret = (struct gorpc_request){ .peer = *id, .handler = *handler };
	return 0;
}

void gorpc_cancel(struct gorpc_request *r)
{
}

static struct peerid holders[2]; /* the other members that hold copies */
static size_t n_holders_up;

size_t __wrap_seen_holders(struct cluster *c, struct buf *up, struct buf *down);
size_t __wrap_seen_holders(struct cluster *c, struct buf *up, struct buf *down)
{
	assert_int_equal(0, buf_append(up, holders, n_holders_up * sizeof(*holders)));
	return ARRAY_LEN(holders);
}

bool cluster_had_pins(const char *config_folder, struct store *except)
{
	return false;
}

bool cluster_caught_up(const struct cluster *cluster)
{
	return true;
}

/* ---- a peer with a tracker ---- */

#define INTERVAL_S 720 /* pin_recover_interval */

static struct cluster cluster;
static struct surveys surveys;
static const struct cluster_config config = { .pin_recover_interval_ms = INTERVAL_S * 1000 };
static struct peerid third;
static int32_t fewest; /* replication_factor_min */

static int setup(void **state)
{
	int r = fix_setup(state);
	struct fix *f = *state;

	n_requests = 0;
	fewest = 2;
	n_holders_up = 0;
	unreachable = false;
	peerid_from_ed25519((const uint8_t[32]){ 3 }, &third);
	cluster =
	    (struct cluster){ .opt = { .store = f->s.store, .self = f->self, .config = &config },
			      .lock = PTHREAD_MUTEX_INITIALIZER,
			      .surveys = &surveys,
			      .rpc = (struct rpc_server *)f };
	surveys_init(&surveys);
	surveys.rpc = (struct gorpc *)&cluster; /* only gorpc_call above gets it */
	fix_run(f);
	cluster.tracker = f->t;
	assert_int_equal(0, handover_new(&cluster));
	return r;
}

static int teardown(void **state)
{
	cluster.closing = true;
	surveys_abort(&surveys);
	fix_teardown(state);
	handover_free(&cluster);
	return 0;
}

/* Pin @i, of which Kubo has a copy here, is reallocated to both other peers. */
static uint64_t move_away(struct fix *f, unsigned i)
{
	struct peerid both[] = { f->other, third };
	uint64_t serial = fix_pinned(f, i);

	f->pin.replication_min = fewest;
	f->pin.replication_max = 2;
	f->pin.allocations = both;
	f->pin.n_allocations = 2;
	assert_int_equal(serial, fix_put(f));
	fix_settle(f, 0);
	f->pin.n_allocations = 0;
	return serial;
}

static void pass(struct fix *f)
{
	fix_mono_ms += 600000;
	handover_tick(&cluster);
}

static const char *failure = ""; /* in the next answers */
static uint32_t attempts;

static void answer_from(struct fix *f, size_t request, enum status status,
			const struct peerid *kubo)
{
	const struct gorpc_handler *h = &requests[request].handler;
	const struct gorpc_result ok = { .text = "" };
	struct rpc_pin_info info = { .status = status,
				     .error = { failure, strlen(failure) },
				     .attempts = attempts };
	struct buf out = BUF_INIT(0);

	if (kubo)
		info.ipfs_peer = *kubo;
	cid_copy(&info.cid, &f->pin.cid);
	assert_int_equal(0, rpc_pin_info_encode(&info, &out));
	h->value(h->arg, out.data, out.len);
	buf_deinit(&out);
	h->done(h->arg, &ok);
}

static void answer(struct fix *f, size_t request, enum status status)
{
	answer_from(f, request, status, NULL);
}

static void refuse(struct fix *f, size_t request)
{
	const struct gorpc_handler *h = &requests[request].handler;
	const struct gorpc_result no = { .status = -EREMOTEIO,
					 .type = GORPC_FORBIDDEN,
					 .text = "" };

	h->done(h->arg, &no);
}

static void until_released(struct fix *f)
{
	struct store_txn *t;
	uint64_t serial;
	int r;

	do {
		fix_step(f);
		t = store_fix_read(&f->s);
		r = tracker_next_kept(t, 0, &serial);
		store_read_end(t);
	} while (r == 0);
	fix_after(f, 1);
}

TEST_WITH(a_copy_stays_until_enough_of_the_others_have_theirs, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	pass(f);
	assert_int_equal(2, n_requests);
	answer(f, 0, STATUS_PINNED);
	answer(f, 1, STATUS_PINNING);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	pass(f);
	answer(f, 2, STATUS_PINNED);
	answer(f, 3, STATUS_PINNED);
	until_released(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
	pass(f);
	assert_int_equal(4, n_requests);
}

TEST_WITH(a_member_without_copies_keeps_a_pin_for_all_peers_until_the_holders_have_it, setup,
	  teardown)
{
	struct fix *f = *state;

	holders[0] = f->other;
	holders[1] = third;
	fix_pinned(f, 1);
	tracker_set_no_copies(f->t, true);
	fix_settle(f, 0);
	pass(f);
	fix_after(f, 5);
	assert_int_equal(0, n_requests);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	n_holders_up = 2;
	pass(f);
	answer(f, 0, STATUS_PINNED);
	answer(f, 1, STATUS_PINNING);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	pass(f);
	answer(f, 2, STATUS_PINNED);
	answer(f, 3, STATUS_PINNED);
	until_released(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	tracker_set_no_copies(f->t, false);
	fix_settle(f, 0);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

/* Balancing moves one of two copies: the other one exists already. */
TEST_WITH(a_copy_stays_until_the_one_that_replaces_it_exists, setup, teardown)
{
	struct fix *f = *state;

	fewest = 1;
	move_away(f, 1);
	pass(f);
	answer(f, 0, STATUS_PINNED);
	answer(f, 1, STATUS_PINNING);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	pass(f);
	answer(f, 2, STATUS_PINNED);
	refuse(f, 3); /* it may never tell */
	until_released(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
}

TEST_WITH(a_copy_does_not_wait_for_a_holder_that_cannot_pin, setup, teardown)
{
	struct fix *f = *state;

	fewest = 1;
	move_away(f, 1);
	for (attempts = CONFIRM_ATTEMPTS - 1; attempts <= CONFIRM_ATTEMPTS; attempts++) {
		fix_after(f, 5);
		assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
		pass(f);
		answer(f, n_requests - 2, STATUS_PINNED);
		answer(f, n_requests - 1, STATUS_PIN_ERROR);
	}
	attempts = 0;
	until_released(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
}

TEST_WITH(a_copy_stays_where_the_kubo_of_another_is_away, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	pass(f);
	answer(f, 0, STATUS_PINNED);
	failure = "Kubo is unavailable";
	answer(f, 1, STATUS_PINNED);
	failure = "";
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

/* Kubo would unpin it as soon as it is back, although the other copies may be gone by then. */
TEST_WITH(a_copy_stays_while_kubo_cannot_unpin_it, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	kubo_fake_away(f->kubo, true);
	fix_probe(f, 0);
	pass(f);
	assert_int_equal(0, n_requests);
	kubo_fake_away(f->kubo, false);
	fix_probe(f, 0);
	pass(f);
	assert_int_equal(2, n_requests);
}

TEST_WITH(a_copy_stays_when_another_one_is_released, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	move_away(f, 2);
	pass(f);
	assert_int_equal(4, n_requests);
	answer(f, 2, STATUS_PINNED);
	answer(f, 3, STATUS_PINNED);
	store_fix_cid(1, &f->pin.cid);
	answer(f, 0, STATUS_PINNED);
	answer(f, 1, STATUS_PINNING);
	while (fix_kind(f, 2) != KUBO_UNPINNED)
		fix_after(f, 1);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

TEST_WITH(a_restart_forgets_no_copy_that_is_kept, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	fix_close(f);
	f->closed = false;
	handover_free(&cluster);
	assert_int_equal(0, handover_new(&cluster));
	fix_run(f);
	cluster.tracker = f->t;
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	pass(f);
	answer(f, 0, STATUS_PINNED);
	answer(f, 1, STATUS_PINNED);
	until_released(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
}

TEST_WITH(a_copy_stays_where_the_others_cannot_be_asked, setup, teardown)
{
	struct fix *f = *state;

	unreachable = true;
	for (unsigned i = 1; i <= 40; i++)
		move_away(f, i);
	for (unsigned i = 0; i < 4; i++)
		pass(f);
	fix_after(f, 5);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	unreachable = false;
	pass(f);
	assert_int_not_equal(0, n_requests);
}

/* Copies of pins without allocations, as after an import while no other peer was there. */
static void keep_unallocated(struct fix *f, unsigned n)
{
	const struct status_row kept = { .status = STATUS_REMOTE, .rank = 2, .held = true };
	struct store_txn *t = store_fix_write(&f->s);

	for (unsigned i = 1; i <= n; i++) {
		fix_pin(f, i)->replication_min = f->pin.replication_max = 1;
		assert_int_equal(0, status_put(t, store_fix_set(t, &f->pin, 0), &kept));
	}
	assert_int_equal(0, store_commit(t));
}

TEST_WITH(many_copies_that_nobody_can_replace_are_not_read_at_once, setup, teardown)
{
	struct fix *f = *state;

	keep_unallocated(f, 5000);
	move_away(f, 5001);
	pass(f);
	assert_int_equal(0, n_requests);
	handover_tick(&cluster);
	assert_int_equal(2, n_requests);
}

TEST_WITH(answers_for_allocations_of_before_release_nothing, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	pass(f);
	fix_leave_to_other(f);
	f->pin.allocations = &third;
	f->pin.replication_min = 1;
	fix_put(f);
	fix_settle(f, 0);
	answer(f, 0, STATUS_PINNED);
	answer(f, 1, STATUS_PINNED);
	fix_settle(f, 0);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

/* Peer 3 has the pin; peer 2 does not trust this peer. */
static struct cluster_kept pass_refused(struct fix *f)
{
	size_t first = n_requests;
	struct cluster_kept k;

	pass(f);
	assert_int_equal(first + 2, n_requests);
	refuse(f, first);
	answer(f, first + 1, STATUS_PINNED);
	cluster_kept(&cluster, &k);
	return k;
}

TEST_WITH(copies_that_others_refuse_to_tell_about_are_counted_after_a_while, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_kept k;

	move_away(f, 1);
	assert_int_equal(0, pass_refused(f).refused);
	fix_after(f, INTERVAL_S);
	k = pass_refused(f);
	assert_int_equal(1, k.refused);
	assert_true(peerid_equal(&f->other, &k.refusing));
	assert_int_equal(0, k.late);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	pass(f); /* peer 2 trusts this peer now */
	answer(f, 4, STATUS_PINNED);
	answer(f, 5, STATUS_PINNED);
	until_released(f);
	pass(f);
	cluster_kept(&cluster, &k);
	assert_int_equal(0, k.refused);
}

TEST_WITH(copies_that_others_do_not_pin_are_counted_after_a_day, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_kept k;

	move_away(f, 1);
	for (size_t i = 0; i < 4; i += 2) {
		pass(f);
		answer(f, i, STATUS_PIN_ERROR);
		answer(f, i + 1, STATUS_PINNED);
		cluster_kept(&cluster, &k);
		assert_int_equal(i / 2, k.late);
		fix_after(f, 120 * INTERVAL_S);
	}
	assert_int_equal(0, k.refused);
}

static int released;

static void on_released(struct cluster_request *rq, int status)
{
	released = status;
}

void request_end(struct cluster_request *rq, int status)
{
	on_released(rq, status);
}

void request_end_audited(struct cluster_request *rq, const char *what, const char *key,
			 const char *value, int status)
{
	on_released(rq, status);
}

static int release(struct fix *f, unsigned i)
{
	struct cluster_request rq = { .cluster = &cluster };
	char text[CID_TEXT_MAX + 1];
	struct cid cid;

	store_fix_cid(i, &cid);
	cid_format(&cid, text);
	rq.release.cid_text = text;
	released = 1;
	release_start(&rq);
	while (released == 1)
		fix_step(f);
	return released;
}

TEST_WITH(an_operator_releases_kept_copies_and_no_others, setup, teardown)
{
	struct fix *f = *state;

	move_away(f, 1);
	fix_pinned(f, 2);
	assert_int_equal(-ENOENT, release(f, 2));
	assert_int_equal(-ENOENT, release(f, 3));
	assert_int_equal(0, release(f, 1));
	assert_int_equal(-ENOENT, release(f, 1));
	fix_after(f, 1);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 2));
}

/* Two peers use the same Kubo: a pin of one must not be unpinned by the other. */
TEST_WITH(a_copy_that_another_peer_has_in_the_same_kubo_is_left_to_it, setup, teardown)
{
	struct fix *f = *state;
	struct peerid kubo;

	assert_int_equal(0,
			 peerid_parse(KUBO_FAKE_ID_TEXT, strlen(KUBO_FAKE_ID_TEXT), &kubo, NULL));
	move_away(f, 1);
	pass(f);
	answer_from(f, 0, STATUS_PINNED, &kubo);
	answer(f, 1, STATUS_PINNED);
	until_released(f);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}
