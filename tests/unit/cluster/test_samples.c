#include "tests/lib/unit.h"

#include "cluster/context/context.h"
#include "cluster/rpc/samples.h"
#include "tests/lib/store_fixture.h"
#include "util/clock.h"

enum {
	ALL = -1,
	BOB,
	CAROL,
	MEMBERS
};

static _Atomic int64_t now_ns = 1800000000 * NS_PER_S;
static struct sampled_member members[MEMBERS];
static struct samples samples;

int64_t __wrap_clock_now_ns(void);

int64_t __wrap_clock_now_ns(void)
{
	return now_ns;
}

static struct peerid id_of(int member)
{
	const uint8_t key[32] = { (uint8_t)member };
	struct peerid id;

	peerid_from_ed25519(key, &id);
	return id;
}

/* Allocates the pins from @first to @last to @holder, and lets @seconds pass. Returns the last
 * serial. */
static uint64_t put(struct store_fix *fix, unsigned first, unsigned last, int holder, int seconds)
{
	struct store_txn *txn = store_fix_write(fix);
	struct peerid id = id_of(holder);
	uint64_t serial = 0;

	for (unsigned i = first; i <= last; i++) {
		struct pin pin;

		pin_init(&pin);
		store_fix_pin(&pin, i, "");
		if (holder != ALL) {
			pin.replication_min = pin.replication_max = 1;
			pin.allocations = &id;
			pin.n_allocations = 1;
		}
		serial = store_fix_set(txn, &pin, 0);
	}
	assert_int_equal(0, store_commit(txn));
	now_ns += seconds * NS_PER_S;
	return serial;
}

static void choose(struct store_fix *fix, uint64_t changed, bool is_carol_on_demand)
{
	struct store_txn *txn = store_fix_read(fix);

	for (int i = 0; i < MEMBERS; i++)
		members[i] = (struct sampled_member){ .id = id_of(i) };
	members[CAROL].standing = is_carol_on_demand ? STANDING_ON_DEMAND : STANDING_HOLDER;
	assert_int_equal(0, samples_choose(&(struct cluster){ 0 }, txn, &changed, changed != 0,
					   members, MEMBERS, &samples));
	store_read_end(txn);
}

static bool is_asked(int member, unsigned pin, bool is_recent)
{
	struct cid cid;

	store_fix_cid(pin, &cid);
	for (size_t i = 0; i < samples.n; i++)
		if ((members[member].asked >> i & 1) && cid_equal(&samples.v[i].cid, &cid))
			return samples.v[i].is_recent == is_recent;
	return false;
}

STORE_TEST(a_member_is_asked_about_its_newest_pins_and_its_oldest_one)
{
	put(*state, 1, 10, BOB, 60);
	put(*state, 11, 20, CAROL, 30);
	put(*state, 21, 22, BOB, 1);
	choose(*state, 0, false);
	assert_true(is_asked(BOB, 22, true) && is_asked(BOB, 10, false) && is_asked(BOB, 1, false));
	assert_true(is_asked(CAROL, 20, false) && is_asked(CAROL, 11, false));
	assert_int_equal(0, members[BOB].asked & members[CAROL].asked);
}

STORE_TEST(a_member_without_pins_is_not_asked)
{
	put(*state, 1, 3, ALL, 60);
	choose(*state, 0, true);
	assert_true(members[BOB].may_hold_pins);
	assert_false(members[CAROL].may_hold_pins);
	assert_int_equal(0, members[CAROL].asked);
}

STORE_TEST(a_reallocated_pin_is_found_behind_many_newer_ones)
{
	put(*state, 1, 3000, BOB, 60);
	choose(*state, put(*state, 500, 500, CAROL, 60), false);
	assert_true(is_asked(CAROL, 500, false));
}

STORE_TEST(a_member_whose_pins_are_not_found_is_asked_about_others)
{
	put(*state, 1, 499, BOB, 1);
	put(*state, 500, 500, CAROL, 1);
	put(*state, 501, 3000, BOB, 60);
	choose(*state, 0, false);
	assert_true(members[CAROL].may_hold_pins && is_asked(CAROL, 3000, false));
	assert_int_equal(0, members[CAROL].held);
}

STORE_TEST(a_stream_of_new_pins_does_not_hide_those_whose_grace_period_is_over)
{
	put(*state, 1, 1500, ALL, 30);
	put(*state, 1501, 3000, ALL, 1);
	choose(*state, 0, false);
	assert_true(is_asked(BOB, 1000, false));
}

STORE_TEST(a_clock_that_was_set_back_does_not_prolong_the_grace_period)
{
	put(*state, 1, 1, ALL, -3600);
	choose(*state, 0, false);
	assert_true(is_asked(BOB, 1, false));
}
