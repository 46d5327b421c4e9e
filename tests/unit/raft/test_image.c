#include "tests/lib/unit.h"

#include "consensus/raft/entries/image.h"
#include "consensus/raft/entries/worker.h"
#include "store/internal.h"
#include "tests/lib/load_fixture.h"
#include "tests/lib/store_check.h"
#include "tests/unit/raft/fsm_fixture.h"

struct pair {
	struct store_fix a, b;
};

static void render(struct store_fix *f, struct buf *ret)
{
	struct spool image = { .folder = f->folder };
	struct store_txn *t = store_fix_read(f);

	assert_int_equal(0, image_render(t, &image));
	store_read_end(t);
	*ret = (struct buf)BUF_INIT(0);
	assert_int_equal(0, buf_append(ret, image.data, image.len));
	spool_deinit(&image);
	assert_int_equal(0, image_check(ret->data, ret->len, NULL));
}

static void assert_same(struct pair *p)
{
	struct buf a, b;

	render(&p->a, &a);
	render(&p->b, &b);
	assert_int_equal(a.len, b.len);
	assert_memory_equal(a.data, b.data, a.len);
	buf_deinit(&a);
	buf_deinit(&b);
}

struct loading {
	struct store_fix *f;
	const struct buf *image;
	const atomic_bool *abort;
	struct err e;
};

static int load_now(void *arg)
{
	struct loading *l = arg;

	return image_load(l->f->store, l->image->data, l->image->len, l->abort, &l->e);
}

/* Runs on the writer, which otherwise might clean up staged parts. */
static int load(struct store_fix *f, const struct buf *image, const atomic_bool *abort)
{
	struct loading l = { f, image, abort, { 0 } };
	int r = store_run(f->store, load_now, &l);

	assert_int_equal(r, l.e.code);
	return r;
}

/* The same entry for both. */
static void both(struct pair *p, uint64_t index, struct buf *entry)
{
	struct fsm_report a, b;

	apply_bytes(&p->a, index, entry->data, entry->len, &a);
	apply_one(&p->b, index, entry, &b);
	assert_int_equal(a.n_outcomes, b.n_outcomes);
	assert_memory_equal(a.outcomes, b.outcomes, a.n_outcomes);
	assert_int_equal(a.n_changes, b.n_changes);
	fsm_report_clear(&a);
	fsm_report_clear(&b);
}

/* Sets, changes and removes a few pins; some operations are stale. */
static void both_change(struct pair *p, uint64_t *index, unsigned n)
{
	static const char *const names[] = { NULL, "a", "b", NULL };

	for (unsigned i = 0; i < n; i++) {
		struct buf entry;

		one_change(&entry, *index + 1, i % 7, names[i / 7 % 3], names[(i + 1) / 7 % 4]);
		both(p, ++*index, &entry);
	}
}

static int begin(void **state)
{
	static struct pair p;

	raft_store_setup(&p.a);
	raft_store_setup(&p.b);
	*state = &p;
	return 0;
}

static int end(void **state)
{
	struct pair *p = *state;

	store_fix_teardown(&p->a);
	store_fix_teardown(&p->b);
	return 0;
}

TEST_WITH(the_same_entries_make_the_same_image, begin, end)
{
	struct pair *p = *state;
	uint64_t index = 0;
	struct pin pin;
	struct store_txn *t = store_fix_write(&p->b);

	/* Numbers that are local to this peer, and a former epoch. */
	pin_init(&pin);
	store_fix_pin(&pin, 3, "before");
	store_fix_set(t, &pin, 0);
	store_fix_unset(t, &pin.cid);
	pin_deinit(&pin);
	assert_int_equal(0, store_commit(t));
	both_change(p, &index, 60);
	assert_same(p);
}

TEST_WITH(loads_make_the_same_image, begin, end)
{
	struct load_fix la = { .expire = 3 }, lb = la;
	struct pair *p = *state;
	struct fsm_report r;

	for (unsigned replace = 0; replace < 2; replace++) {
		la.parts = lb.parts = 0;
		load_fix_part(&la, &p->a, 0, 50, "a");
		load_fix_part(&lb, &p->b, 0, 50, "a");
		assert_same(p); /* includes staged parts */
		load_fix_part(&la, &p->a, 40, 60, "b");
		load_fix_part(&lb, &p->b, 40, 60, "b");
		assert_int_equal(0, load_fix_commit(&la, &p->a, replace, &r));
		fsm_report_clear(&r);
		assert_int_equal(0, load_fix_commit(&lb, &p->b, replace, &r));
		fsm_report_clear(&r);
		assert_same(p);
		la.index++;
		lb.index++;
	}
}

TEST_WITH(an_image_makes_another_store_the_same, begin, end)
{
	struct load_fix l = { 0 };
	struct pair *p = *state;
	struct fsm_report r;
	struct buf image, entry;
	struct store_txn *t;

	one_change(&entry, 1, 3, NULL, "only here");
	apply_one(&p->b, 1, &entry, &r);
	fsm_report_clear(&r);
	load_fix_part(&l, &p->a, 0, 3000, "a");
	assert_int_equal(0, load_fix_commit(&l, &p->a, true, &r));
	fsm_report_clear(&r);
	l = (struct load_fix){ .index = l.index + 1 };
	load_fix_part(&l, &p->a, 2000, 4000, "b");
	render(&p->a, &image);
	assert_int_equal(0, load(&p->b, &image, NULL));
	buf_deinit(&image);
	assert_same(p);
	assert_int_equal(
	    0, load_fix_commit(&l, &p->a, false, &r)); /* state that came with the image */
	fsm_report_clear(&r);
	assert_int_equal(0, load_fix_commit(&l, &p->b, false, &r));
	fsm_report_clear(&r);
	assert_same(p);
	t = store_fix_read(&p->b);
	store_check(t);
	assert_int_equal(4000, store_info(t)->pins);
	store_read_end(t);
}

TEST_WITH(a_damaged_image_changes_nothing, begin, end)
{
	struct load_fix l = { 0 };
	struct pair *p = *state;
	struct buf image, before, after;
	struct fsm_report r;

	load_fix_part(&l, &p->a, 0, 4, "a");
	assert_int_equal(0, load_fix_commit(&l, &p->a, true, &r));
	fsm_report_clear(&r);
	l.parts = 0;
	l.index++;
	load_fix_part(&l, &p->a, 0, 4, "b");
	render(&p->a, &image);
	render(&p->b, &before);
	for (size_t i = 0; i < image.len; i++) {
		image.data[i] ^= 0x20;
		assert_int_equal(-EBADMSG, image_check(image.data, image.len, NULL));
		image.data[i] ^= 0x20;
		assert_int_equal(-EBADMSG, image_check(image.data, i, NULL));
	}
	image.data[image.len / 2] ^= 1;
	assert_int_equal(-EBADMSG, load(&p->b, &image, NULL));
	render(&p->b, &after);
	assert_int_equal(before.len, after.len);
	assert_memory_equal(before.data, after.data, after.len);
	buf_deinit(&image);
	buf_deinit(&before);
	buf_deinit(&after);
}

TEST_WITH(a_load_can_be_given_up, begin, end)
{
	const atomic_bool yes = true;
	struct load_fix l = { 0 };
	struct pair *p = *state;
	struct store_applied a;
	struct fsm_report r;
	struct buf image;

	load_fix_part(&l, &p->a, 0, 4, "a");
	assert_int_equal(0, load_fix_commit(&l, &p->a, true, &r));
	fsm_report_clear(&r);
	render(&p->a, &image);
	assert_int_equal(-ECANCELED, load(&p->b, &image, &yes));
	get_applied(&p->b, &a);
	assert_int_equal(0, a.index);
	buf_deinit(&image);
}

TEST_WITH(the_front_says_what_is_in_it, begin, end)
{
	struct pair *p = *state;
	struct store_applied a, b;
	uint64_t index = 0, pins;
	struct buf image;

	both_change(p, &index, 7);
	render(&p->a, &image);
	assert_int_equal(0, image_head(image.data, image.len, &a, &pins));
	get_applied(&p->a, &b);
	assert_memory_equal(&b, &a, sizeof(a));
	assert_int_equal(7, a.index);
	buf_deinit(&image);
}
