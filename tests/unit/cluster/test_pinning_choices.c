/* How the choices of status/keep change the allocations of a pin. */
#include "tests/lib/unit.h"

#include "tests/unit/cluster/pinning_fixture.h"
#include "types/versions/version_info.h"

static const char *choices; /* 'y', 'n' or '-' for each of the peers 1 to 9 */

static enum choice choice_of(const struct cluster *cluster, const struct peerid *member,
			     const struct pin *pin)
{
	const char letter = choices[member->bytes[2] - 1];

	if (letter == '-')
		return CHOICE_AUTO;
	return letter == 'y' ? CHOICE_YES : CHOICE_NO;
}

/* Peer 6 is on demand. */
static void be_among_choosers(struct fix *f, const char *letters)
{
	be_among_others(f);
	f->peers[5].takes_chosen = true;
	f->view.choice_of = choice_of;
	choices = letters;
}

TEST_WITH(allocation_prefers_yes_and_excludes_no, setup, teardown)
{
	struct fix *f = *state;

	be_among_choosers(f, "y---ny---");
	assert_int_equal(1, decide(f, 1, "{\"replication_factor_max\":3}"));
	assert_on(&f->ret, "614");
}

TEST_WITH(a_lower_number_keeps_the_holder_with_yes, setup, teardown)
{
	struct fix *f = *state;

	be_among_choosers(f, "yy--n----");
	put_on(f, 1, 3, 3, "541");
	assert_int_equal(1, decide(f, 1, "{\"replication_factor_max\":1}"));
	assert_on(&f->ret, "1");
}

/* Passes a version with these factors and allocations on. The result is f->ret. */
static int pass_on(struct fix *f, enum version_end end, int32_t min, int32_t max, const char *on)
{
	const struct version_info info = { .author = peer(1), .end = end };
	struct store_txn *t;
	struct cid cid;

	put_on(f, 1, min, max, on);
	store_fix_cid(1, &cid);
	t = store_fix_read(&f->store);
	assert_int_equal(0, pinning_stored(t, &cid, &f->stored));
	assert_int_equal(0, pin_copy(&f->ret, &f->stored));
	store_read_end(t);
	assert_int_equal(0, version_info_write(&f->ret, &info));
	return pinning_pass_on(&f->view, NULL, &f->ret);
}

TEST_WITH(passing_on_keeps_the_timestamp_and_offline_holders, setup, teardown)
{
	struct fix *f = *state;

	be_among_choosers(f, "n--------");
	assert_int_equal(1, pass_on(f, VERSION_PRESENT, 2, 2, "19"));
	assert_on(&f->ret, "95");
	assert_int_equal(f->stored.timestamp, f->ret.timestamp);
	assert_int_equal(0, pinning_pass_on(&f->view, NULL, &f->ret));
}

TEST_WITH(a_present_version_keeps_its_minimum_without_a_taker, setup, teardown)
{
	struct fix *f = *state;

	be_among_choosers(f, "n-nnn----");
	assert_int_equal(0, pass_on(f, VERSION_PRESENT, 2, 2, "12"));
	assert_int_equal(1, pass_on(f, VERSION_PRESENT, 2, 2, "13"));
	assert_on(&f->ret, "21");
	assert_int_equal(1, pass_on(f, VERSION_PRESENT, 1, 2, "12"));
	assert_on(&f->ret, "2");
}

TEST_WITH(the_minimum_of_an_earlier_version_falls_until_it_is_revived, setup, teardown)
{
	struct fix *f = *state;

	be_among_choosers(f, "n-nnn----");
	assert_int_equal(1, pass_on(f, VERSION_REPLACED, 3, 3, "123"));
	assert_on(&f->ret, "2");
	assert_int_equal(1, f->ret.replication_min);
	choices = "nnnnn----";
	assert_int_equal(0, pinning_pass_on(&f->view, NULL, &f->ret));
	assert_int_equal(0, pin_copy(&f->stored, &f->ret));
	assert_int_equal(0, version_info_revive(&f->ret));
	assert_int_equal(3, f->ret.replication_min);
	assert_int_equal(0, version_info_clear(&f->stored));
	assert_int_equal(3, f->stored.replication_min);
}
