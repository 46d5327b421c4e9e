/* Proposals with a list of numbers as the leader. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/entries/propose.h"
#include "tests/lib/forward_clock.h"
#include "util/clock.h"
#include "util/container.h"

#define ORIGIN 7
#define AGAIN_MS 1000
#define WAIT_MS 10000
#define ENTRIES 4

struct sent {
	struct proposal p;
	uint64_t number;
	int ended; /* number of calls */
	enum proposal_fate fate;
	bool had_report;
};

struct leader {
	struct proposals ps;
	struct sent v[ENTRIES];
	uint64_t numbers[16];
	size_t n;
	int status;     /* result of sending */
	bool slow;      /* the last copy is still queued */
	int64_t before; /* @sent_ms of the last call */
};

static int take(void *arg, const struct buf *entry, uint64_t number, int64_t sent_ms)
{
	struct leader *l = arg;
	struct entry_reader reader;
	struct entry_head head;

	assert_int_equal(0, entry_read(entry->data, entry->len, &head, &reader, NULL));
	assert_int_equal(number, head.id.number);
	l->before = sent_ms;
	if (sent_ms > 0 && l->slow)
		return -EAGAIN;
	if (l->status >= 0)
		l->numbers[l->n++] = number;
	return l->status;
}

static void note_end(struct proposal *p, enum proposal_fate fate, const struct fsm_report *report)
{
	struct sent *s = container_of(p, struct sent, p);

	s->ended++;
	s->fate = fate;
	s->had_report = report != NULL;
}

static int setup(void **state)
{
	struct leader *l = calloc(1, sizeof(*l));

	proposals_init(&l->ps, ORIGIN, AGAIN_MS, take, l);
	*state = l;
	return 0;
}

static int teardown(void **state)
{
	struct leader *l = *state;

	proposals_end(&l->ps);
	assert_int_equal(0, l->ps.n);
	assert_int_equal(0, l->ps.bytes);
	for (size_t i = 0; i < ENTRIES; i++)
		buf_deinit(&l->v[i].p.entry);
	free(l);
	return 0;
}

static struct sent *add(struct leader *l, size_t i)
{
	const struct entry_head h = { .kind = ENTRY_CHANGES, .id = { ORIGIN, 0 } };
	struct sent *s = &l->v[i];

	assert_int_equal(0, entry_begin(&s->p.entry, &h));
	assert_int_equal(0, entry_end(&s->p.entry));
	s->p.until_ms = clock_mono_ms() + WAIT_MS;
	s->p.done = note_end;
	proposals_add(&l->ps, &s->p);
	s->number = s->p.number;
	return s;
}

static void report(struct leader *l, uint64_t origin, uint64_t number, bool overtaken)
{
	const struct fsm_report r = { .head.id = { origin, number }, .overtaken = overtaken };

	proposals_applied(&l->ps, &r);
}

static void expect(const struct sent *s, enum proposal_fate fate)
{
	assert_int_equal(1, s->ended);
	assert_int_equal(fate, s->fate);
}

TEST_WITH(an_entry_ends_when_it_is_applied_here, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b = add(l, 1);

	assert_int_equal(2, l->n);
	assert_true(a->number < b->number);
	report(l, ORIGIN + 1, b->number, false); /* of another peer */
	report(l, ORIGIN, a->number, false);
	expect(a, PROPOSAL_APPLIED);
	assert_true(a->had_report);
	assert_int_equal(0, b->ended);
	report(l, ORIGIN, b->number, false);
	expect(b, PROPOSAL_APPLIED);
}

TEST_WITH(one_that_was_overtaken_is_dead, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b = add(l, 1), *c = add(l, 2);

	report(l, ORIGIN, b->number, false);
	expect(a, PROPOSAL_DROPPED);
	expect(b, PROPOSAL_APPLIED);
	report(l, ORIGIN, a->number, true); /* the entry arrives nevertheless */
	report(l, ORIGIN, b->number, true); /* a copy of the other entry also arrives */
	assert_int_equal(0, c->ended);
}

/* The clock was set back between two starts. */
TEST_WITH(numbers_go_beyond_those_of_an_earlier_run, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b = add(l, 1);
	uint64_t first = b->number;

	report(l, ORIGIN, b->number, true);
	expect(a, PROPOSAL_DROPPED);
	expect(b, PROPOSAL_DROPPED);
	assert_true(add(l, 2)->number > first + 60 * (uint64_t)NS_PER_S);
}

TEST_WITH(an_entry_is_sent_again_while_it_is_not_applied, setup, teardown)
{
	struct leader *l = *state;

	add(l, 0);
	proposals_update(&l->ps);
	assert_int_equal(1, l->n);
	forward_clock_ms += AGAIN_MS;
	proposals_update(&l->ps);
	assert_int_equal(2, l->n);
	assert_int_equal(l->numbers[0], l->numbers[1]);
}

TEST_WITH(a_copy_waits_until_the_first_one_has_left, setup, teardown)
{
	struct leader *l = *state;
	int64_t sent = clock_mono_ms();

	l->slow = true;
	add(l, 0);
	assert_int_equal(0, l->before);
	forward_clock_ms += AGAIN_MS;
	proposals_update(&l->ps);
	proposals_update(&l->ps);
	assert_int_equal(1, l->n);
	assert_in_range(l->before, sent, sent + AGAIN_MS / 2);
	l->slow = false;
	proposals_update(&l->ps);
	proposals_update(&l->ps);
	assert_int_equal(2, l->n);
	l->slow = true;
	proposals_lost(&l->ps, 0); /* the first proposal will never arrive */
	proposals_update(&l->ps);
	assert_int_equal(3, l->n);
}

TEST_WITH(an_entry_that_the_leader_has_is_sent_again_only_when_it_is_lost, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a, *b;

	l->status = 1;
	a = add(l, 0);
	b = add(l, 1);
	forward_clock_ms += 2 * AGAIN_MS;
	proposals_update(&l->ps);
	assert_int_equal(2, l->n);
	proposals_lost(&l->ps, b->number);
	proposals_update(&l->ps);
	assert_int_equal(3, l->n);
	assert_int_equal(b->number, l->numbers[2]);
	proposals_lost(&l->ps, 0);
	proposals_update(&l->ps);
	assert_int_equal(5, l->n);
	assert_int_equal(a->number, l->numbers[3]);
}

TEST_WITH(an_entry_waits_for_a_leader, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a;

	l->status = -EAGAIN;
	a = add(l, 0);
	proposals_update(&l->ps);
	l->status = 0;
	proposals_update(&l->ps);
	assert_int_equal(1, l->n);
	assert_int_equal(0, a->ended);
}

TEST_WITH(what_was_never_sent_is_dead_in_the_end_and_the_rest_unknown, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b, *c;

	l->status = -EAGAIN;
	b = add(l, 1);
	forward_clock_ms += WAIT_MS;
	proposals_update(&l->ps);
	expect(a, PROPOSAL_UNKNOWN);
	expect(b, PROPOSAL_DROPPED);
	c = add(l, 2);
	proposals_end(&l->ps);
	expect(c, PROPOSAL_DROPPED);
}

TEST_WITH(what_every_leader_has_refused_is_dead_in_the_end, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b = add(l, 1);

	forward_clock_ms += AGAIN_MS;
	proposals_update(&l->ps);
	assert_int_equal(4, l->n); /* two copies of each */
	proposals_refused(&l->ps, a->number);
	proposals_refused(&l->ps, a->number);
	proposals_refused(&l->ps, b->number);
	l->status = -EAGAIN;
	forward_clock_ms += WAIT_MS;
	proposals_update(&l->ps);
	expect(a, PROPOSAL_DROPPED);
	expect(b, PROPOSAL_UNKNOWN);
}

TEST_WITH(what_is_not_to_be_sent_now_ends_at_once_if_no_leader_can_have_it, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b;

	l->status = -EBUSY;
	b = add(l, 1);
	assert_int_equal(0, b->ended); /* never from within proposals_add */
	proposals_lost(&l->ps, a->number);
	proposals_update(&l->ps);
	expect(b, PROPOSAL_DROPPED);
	assert_int_equal(0, a->ended);
}

TEST_WITH(entries_can_be_hurried, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0);

	proposals_limit_wait(&l->ps, 100);
	proposals_limit_wait(&l->ps, 5000);
	proposals_update(&l->ps);
	assert_int_equal(0, a->ended);
	forward_clock_ms += 100;
	proposals_update(&l->ps);
	expect(a, PROPOSAL_UNKNOWN);
}

TEST_WITH(fate_of_what_a_snapshot_may_have_is_unknown, setup, teardown)
{
	struct leader *l = *state;
	struct sent *a = add(l, 0), *b = add(l, 1);

	proposals_skipped(&l->ps, a->number);
	expect(a, PROPOSAL_UNKNOWN);
	assert_int_equal(0, b->ended);
	proposals_skipped(&l->ps, b->number + 1000);
	expect(b, PROPOSAL_UNKNOWN);
	assert_true(add(l, 2)->number > b->number + 1000);
}

/* Starts a process whose clock is behind the number @applied in its snapshot, and returns the
 * number of its first proposal. */
static uint64_t first_number_after(struct leader *l, size_t entry, uint64_t clock_ns,
				   uint64_t applied)
{
	proposals_end(&l->ps);
	proposals_init(&l->ps, ORIGIN, AGAIN_MS, take, l);
	l->ps.next = clock_ns;
	proposals_skipped(&l->ps, applied);
	return add(l, entry)->number;
}

/* The log can have further entries of earlier processes. With the same number, the result of such
 * an entry would count as that of the new one, which is never applied. */
TEST_WITH(a_restart_with_an_earlier_clock_repeats_no_number, setup, teardown)
{
	struct leader *l = *state;
	const uint64_t second_ns = 1000000000, applied = 86400 * second_ns, many = 1000000;
	const uint64_t first = first_number_after(l, 0, 60 * second_ns, applied);
	const uint64_t second = first_number_after(l, 1, 61 * second_ns, applied);

	assert_true(first > applied + many && second > applied + many);
	assert_true(second > first + many || first > second + many);
}

TEST_WITH(only_so_many_are_under_way, setup, teardown)
{
	struct sent *many = calloc(PROPOSALS_MAX, sizeof(*many));
	const struct entry_head h = { .kind = ENTRY_CHANGES, .id = { ORIGIN, 0 } };
	struct leader *l = *state;

	l->status = -EAGAIN;
	for (size_t i = 0; i < PROPOSALS_MAX; i++) {
		assert_true(proposals_have_room(&l->ps));
		assert_int_equal(0, entry_begin(&many[i].p.entry, &h));
		assert_int_equal(0, entry_end(&many[i].p.entry));
		many[i].p.done = note_end;
		proposals_add(&l->ps, &many[i].p);
	}
	assert_false(proposals_have_room(&l->ps));
	proposals_end(&l->ps);
	assert_true(proposals_have_room(&l->ps));
	for (size_t i = 0; i < PROPOSALS_MAX; i++)
		buf_deinit(&many[i].p.entry);
	free(many);
}
