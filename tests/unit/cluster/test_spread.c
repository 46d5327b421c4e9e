/* Each way in which pins get their peers spreads them over equal hosts, without any of them being
 * counted, and moves no more of them than it has to. */
#include "tests/lib/unit.h"

#include <math.h>
#include <string.h>

#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/members/monitor.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/change.h"
#include "cluster/pins/pinning.h"
#include "cluster/replicas/requests.h"
#include "store/pinset.h"
#include "tests/unit/cluster/change_fixture.h"
#include "types/pin_json.h"

#define HOSTS 5
#define PINS 300

static void see_equal_hosts(struct fix *f)
{
	for (unsigned i = 1; i <= HOSTS; i++) {
		put_metric(f, "ping", i);
		put_weight(f, "freespace", i, 1 << 30);
	}
}

static void open_among_equal_hosts(struct fix *f)
{
	open_cluster(f);
	see_equal_hosts(f);
}

/* Counts the pins of each host, and fails if one has another number of copies than @copies. */
static void count_pins(struct fix *f, size_t copies, unsigned ret[HOSTS + 1])
{
	struct store_txn *t = store_fix_read(&f->store);
	struct pin p;

	memset(ret, 0, (HOSTS + 1) * sizeof(*ret));
	pin_init(&p);
	for (unsigned i = 1; i <= PINS; i++) {
		struct pin_row row;
		struct cid cid;

		store_fix_cid(i, &cid);
		assert_int_equal(0, pinset_find(t, &cid, &row));
		assert_int_equal(0, pinset_decode(&row, &p, NULL));
		assert_int_equal(copies, p.n_allocations);
		for (size_t k = 0; k < p.n_allocations; k++)
			ret[p.allocations[k].bytes[2]]++;
	}
	pin_deinit(&p);
	store_read_end(t);
}

/* The limit is four standard deviations. */
static void assert_spread(struct fix *f, size_t copies, unsigned hosts)
{
	double mean = (double)(PINS * copies) / hosts;
	unsigned n[HOSTS + 1];

	count_pins(f, copies, n);
	for (unsigned i = 1; i <= HOSTS; i++)
		if (i <= hosts ? fabs(n[i] - mean) > 4 * sqrt(mean) : n[i] > 0)
			fail_msg("host %u has %u pins; the mean of %u hosts is %.0f", i, n[i],
				 hosts, mean);
}

static int pin_all(struct fix *f, int32_t copies)
{
	struct cluster_request *rq = cluster_change_new(PINS);

	assert_non_null(rq);
	for (unsigned i = 0; i < PINS; i++) {
		fill_item(&rq->items[i], i + 1);
		rq->items[i].pin.replication_min = rq->items[i].pin.replication_max = copies;
	}
	return run(f, rq);
}

static void add_stored(struct fix *f, struct buf *dump)
{
	struct store_txn *t = store_fix_read(&f->store);
	struct pin p;

	pin_init(&p);
	for (unsigned i = 1; i <= PINS; i++) {
		struct pin_row row;
		struct cid cid;

		store_fix_cid(i, &cid);
		assert_int_equal(0, pinset_find(t, &cid, &row));
		assert_int_equal(0, pinset_decode(&row, &p, NULL));
		assert_int_equal(0, pin_json_line(&p, dump));
		assert_int_equal(0, buf_byte(dump, '\n'));
	}
	pin_deinit(&p);
	store_read_end(t);
}

/* Pins of one host of another cluster. */
static void add_foreign(struct buf *dump)
{
	struct peerid host = peer(99);
	struct pin p;

	pin_init(&p);
	for (unsigned i = 1; i <= PINS; i++) {
		store_fix_pin(&p, i, "x");
		p.replication_min = p.replication_max = 1;
		p.allocations = &host;
		p.n_allocations = 1;
		assert_int_equal(0, pin_json_line(&p, dump));
		assert_int_equal(0, buf_byte(dump, '\n'));
		pin_reset(&p);
	}
	pin_deinit(&p);
}

static void import_dump(struct fix *f, struct buf *dump)
{
	struct import *im;
	struct err e = { 0 };

	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	if (import_feed(im, dump->data, dump->len, &e) < 0 || import_finish(im, &e) < 0)
		fail_msg("%s", e.msg);
	if (run(f, cluster_import_new(im, false)) < 0)
		fail_msg("%s", f->reason);
	buf_deinit(dump);
}

/* Imports the stored pins with @option in the first line. */
static void import_again(struct fix *f, const char *option)
{
	struct buf dump = BUF_INIT(0);

	assert_int_equal(0, buf_printf(&dump, "{\"import\":{%s}}\n", option));
	add_stored(f, &dump);
	import_dump(f, &dump);
}

TEST_WITH(single_pins_are_spread, setup, teardown)
{
	struct fix *f = *state;

	open_among_equal_hosts(f);
	for (unsigned i = 1; i <= PINS; i++)
		assert_int_equal(0, pin(f, i));
	assert_spread(f, 2, HOSTS);
}

TEST_WITH(a_batch_is_spread, setup, teardown)
{
	struct fix *f = *state;

	open_among_equal_hosts(f);
	assert_int_equal(0, pin_all(f, 1));
	assert_spread(f, 1, HOSTS);
}

TEST_WITH(a_large_batch_is_spread, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *rq = cluster_change_new(0);

	open_among_equal_hosts(f);
	f->from_source = PINS;
	cluster_change_of(rq)->source = (struct cluster_source){ .next = next_item, .arg = f };
	assert_int_equal(0, run(f, rq));
	assert_spread(f, 2, HOSTS);
}

TEST_WITH(a_restored_dump_is_spread, setup, teardown)
{
	struct buf dump = BUF_INIT(0);
	struct fix *f = *state;

	open_among_equal_hosts(f);
	assert_int_equal(0, buf_str(&dump, "{\"import\":{\"allocations\":[]}}\n"));
	add_foreign(&dump);
	import_dump(f, &dump);
	assert_spread(f, 1, HOSTS);
}

TEST_WITH(other_factors_add_or_remove_copies_evenly, setup, teardown)
{
	static const int32_t factors[] = { 3, 1, 2 };
	unsigned before[HOSTS + 1], after[HOSTS + 1];
	struct fix *f = *state;
	char option[100];

	open_among_equal_hosts(f);
	assert_int_equal(0, pin_all(f, 2));
	for (size_t i = 0; i < ARRAY_LEN(factors); i++) {
		assert_int_equal(0, pin_all(f, factors[i]));
		assert_spread(f, (size_t)factors[i], HOSTS);
	}
	for (size_t i = 0; i < ARRAY_LEN(factors); i++) {
		snprintf(option, sizeof(option),
			 "\"replication_factor_min\":%d,\"replication_factor_max\":%d", factors[i],
			 factors[i]);
		import_again(f, option);
		assert_spread(f, (size_t)factors[i], HOSTS);
	}
	count_pins(f, 2, before);
	import_again(f, "\"method\":\"merge\"");
	count_pins(f, 2, after);
	assert_memory_equal(before, after, sizeof(before));
}

TEST_WITH(the_pins_of_a_drained_host_are_spread_over_the_others, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *rq;
	unsigned before[HOSTS + 1], after[HOSTS + 1];

	open_among_equal_hosts(f);
	assert_int_equal(0, pin_all(f, 2));
	count_pins(f, 2, before);
	rq = cluster_request_new(CLUSTER_PEER_REMOVE);
	rq->peer_remove.member =
	    strdup(peerid_text(&(struct peerid){ .len = 34, .bytes = { 18, 32, HOSTS } }).s);
	assert_int_equal(0, run(f, rq));
	assert_spread(f, 2, HOSTS - 1);
	count_pins(f, 2, after);
	for (unsigned i = 1; i < HOSTS; i++)
		assert_true(after[i] > before[i]);
}

TEST_WITH(the_pins_of_a_lost_host_are_spread_over_the_others, setup, teardown)
{
	const struct peerid lost = peer(HOSTS);
	struct fix *f = *state;

	open_among_equal_hosts(f);
	assert_int_equal(0, pin_all(f, 2));
	monitor_forget(f->monitor, &lost);
	assert_int_equal(0, run(f, cluster_request_new(CLUSTER_REPIN)));
	assert_spread(f, 2, HOSTS - 1);
}

TEST_WITH(an_imported_pin_with_a_very_large_factor_is_placed_at_once, setup, teardown)
{
	struct candidates_view *view;
	struct fix *f = *state;
	struct pin p, ret, none;

	open_among_equal_hosts(f);
	pin_init(&none);
	pin_init(&p);
	pin_init(&ret);
	store_fix_pin(&p, 1, "x");
	p.replication_min = p.replication_max = INT32_MAX;
	assert_int_equal(0, cluster_candidates(f->cluster, &view));
	assert_int_equal(0, pinning_place(view, NULL, &none, &p, &ret, NULL));
	candidates_view_free(view);
	assert_int_equal(HOSTS, ret.n_allocations);
	assert_int_equal(INT32_MAX, ret.replication_min);
	pin_deinit(&ret);
	pin_deinit(&p);
}
