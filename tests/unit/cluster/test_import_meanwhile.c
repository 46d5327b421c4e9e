/* Imports whose dump was written while the pinset changed. */
#include "tests/lib/unit.h"

#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/pins/change.h"
#include "cluster/safety/backup.h"
#include "store/export.h"
#include "tests/unit/cluster/change_fixture.h"

#define DUMP_MAX 8192

static struct cluster_request *change(unsigned i, const char *name, bool unpin)
{
	struct cluster_request *rq = cluster_change_new(1);

	assert_non_null(rq);
	fill_item(&rq->items[0], i);
	rq->items[0].pin.name.p = name;
	rq->items[0].pin.name.n = strlen(name);
	rq->items[0].unpin = unpin;
	return rq;
}

static size_t read_dump(struct fix *f, char out[DUMP_MAX])
{
	struct store_txn *t = store_fix_read(&f->store);
	struct export *x;
	ssize_t n;

	assert_int_equal(0, export_new(t, &x));
	n = export_read(x, 0, out, DUMP_MAX - 1);
	assert_true(n >= 0);
	out[n] = '\0';
	export_free(x);
	store_read_end(t);
	return (size_t)n;
}

/* The pinset differs from the dump only where it has changed since the dump was opened. */
TEST_WITH(changes_made_while_a_dump_is_written_stay, setup, teardown)
{
	static const char *const first[] = { "", "{\"import\":{\"method\":\"replace\"}}\n",
					     "{\"import\":{\"method\":\"update\"}}\n",
					     "{\"import\":{\"method\":\"merge\"}}\n",
					     "{\"import\":{\"method\":\"add\"}}\n" };
	static char dump[DUMP_MAX], now[DUMP_MAX], after[DUMP_MAX];
	struct fix *f = *state;
	struct import *im;
	size_t n;

	open_cluster(f);
	see_peers(f, 4);
	for (size_t i = 0; i < ARRAY_LEN(first); i++) {
		for (unsigned k = 1; k <= 4; k++)
			assert_int_equal(0, run(f, change(k, "old", false)));
		n = read_dump(f, dump);
		assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
		assert_int_equal(0, checked_feed(im, first[i], strlen(first[i]), NULL));
		assert_int_equal(0, checked_feed(im, dump, n, NULL));
		assert_int_equal(0, run(f, change(1, "new", false)));
		assert_int_equal(0, run(f, change(2, "", true)));
		assert_int_equal(0, run(f, change((unsigned)(5 + i), "new", false)));
		read_dump(f, now);
		assert_int_equal(0, checked_finish(im, NULL));
		assert_int_equal(0, run(f, cluster_import_new(im, false)));
		read_dump(f, after);
		assert_string_equal(now, after);
	}
}

TEST_WITH(the_method_add_leaves_a_pin_that_is_made_or_removed_while_the_dump_is_written, setup,
	  teardown)
{
	static const char first[] = "{\"import\":{\"method\":\"add\"}}\n";
	static char dump[DUMP_MAX], now[DUMP_MAX], after[DUMP_MAX];
	struct fix *f = *state;
	struct import *im;
	size_t n;

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned k = 1; k <= 2; k++)
		assert_int_equal(0, run(f, change(k, "old", false)));
	n = read_dump(f, dump);
	assert_int_equal(0, run(f, change(1, "", true)));
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, run(f, change(2, "", true)));
	assert_int_equal(0, checked_feed(im, first, strlen(first), NULL));
	assert_int_equal(0, checked_feed(im, dump, n, NULL));
	assert_int_equal(0, run(f, change(1, "new", false)));
	read_dump(f, now);
	assert_int_equal(0, checked_finish(im, NULL));
	assert_int_equal(0, run(f, cluster_import_new(im, false)));
	read_dump(f, after);
	assert_string_equal(now, after);
}

TEST_WITH(a_new_peer_rotates_its_dumps_when_it_has_its_pins, setup, teardown)
{
	struct fix *f = *state;
	const struct path file = path_in(f->store.folder, "store-id");
	struct backup b = { 0 };
	struct import *im;
	unsigned dumps = 0;
	char text[DUMP_MAX];
	size_t n;

	snprintf(text, sizeof(text), "%032d %s\n", 0, f->store.folder); /* a new peer */
	assert_int_equal(0, path_write_atomic(file.s, text, strlen(text), 0600, NULL));
	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 0; i < 12; i++) {
		assert_int_equal(0, run(f, change(i, "old", false)));
		n = read_dump(f, text);
		assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
		assert_int_equal(0, checked_feed(im, text, n, NULL));
		assert_int_equal(0, checked_finish(im, NULL));
		assert_int_equal(0, run(f, cluster_import_new(im, false)));
	}
	while (backups_next(f->cluster->backups, b.serial, &b) == 0)
		dumps++;
	assert_in_range(dumps, 6, 8);
}

/* ---- as in raft: other members change pins while an import is committed ---- */

static struct {
	struct fix *f;
	const struct consensus_loader_ops *real;
	struct consensus_loader_ops ops;
	void (*change)(struct fix *f, unsigned step); /* before each completion of the loader */
	unsigned loads, steps;
	bool again; /* the second completion by the same commit */
} others;

static int commit_twice(struct consensus_loader *l, struct consensus_load *ld, struct err *e)
{
	int r;

	others.again = false;
	others.change(others.f, others.steps++);
	r = ld->complete(ld->arg, e);
	assert_import_invariants(ld->arg);
	if (r < 0)
		return r;
	others.again = true;
	others.change(others.f, others.steps++);
	return others.real->commit(l, ld, e);
}

static int load_watched(struct consensus *c, struct consensus_loader **ret)
{
	int r = load(c, ret);

	assert_int_equal(0, r);
	others.loads++;
	others.real = (*ret)->ops;
	others.ops = *others.real;
	others.ops.commit = commit_twice;
	(*ret)->ops = &others.ops;
	return 0;
}

static void set_name(struct fix *f, unsigned i, const char *name)
{
	struct store_txn *t = store_fix_write(&f->store);
	struct pin p;

	pin_init(&p);
	store_fix_pin(&p, i, name);
	store_fix_set(t, &p, 1);
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
}

static void remove_pin(struct fix *f, unsigned i)
{
	struct store_txn *t = store_fix_write(&f->store);
	struct cid cid;

	store_fix_cid(i, &cid);
	store_fix_unset(t, &cid);
	assert_int_equal(0, store_commit(t));
}

/* Imports the present pins while @fn changes them. Returns how often the dump was loaded. */
static unsigned import_while(struct fix *f, void (*fn)(struct fix *f, unsigned step))
{
	static const char options[] = "{\"import\":{\"method\":\"replace\"}}\n";
	static char dump[DUMP_MAX];
	struct consensus_ops ops = rehearsing_ops;
	struct import *im;

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= 9; i++)
		assert_int_equal(0, pin(f, i));
	others.f = f;
	others.change = fn;
	others.loads = others.steps = 0;
	ops.load = load_watched;
	f->engine.base.ops = &ops;
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, checked_feed(im, options, strlen(options), NULL));
	assert_int_equal(0, checked_feed(im, dump, read_dump(f, dump), NULL));
	assert_int_equal(0, checked_finish(im, NULL));
	assert_int_equal(0, run(f, cluster_import_new(im, false)));
	f->engine.base.ops = &rehearsing_ops;
	return others.loads;
}

static void edit(struct fix *f, unsigned step)
{
	set_name(f, 1, step == 0 ? "first" : "last");
}

TEST_WITH(an_import_reads_its_dump_once_although_pins_are_edited, setup, teardown)
{
	static char now[DUMP_MAX];
	struct fix *f = *state;

	assert_int_equal(1, import_while(f, edit));
	read_dump(f, now);
	assert_non_null(strstr(now, "\"last\""));
	assert_null(strstr(now, "\"first\""));
}

static void edit_then_remove(struct fix *f, unsigned step)
{
	if (step == 0)
		set_name(f, 1, "edited");
	else if (others.again && pinned(f, 1))
		remove_pin(f, 1);
}

TEST_WITH(a_pin_that_is_edited_and_then_removed_during_an_import_stays_removed, setup, teardown)
{
	struct fix *f = *state;

	assert_int_equal(2, import_while(f, edit_then_remove));
	assert_false(pinned(f, 1));
	assert_true(pinned(f, 2));
}

static void remove_next(struct fix *f, unsigned step)
{
	if (step < 9)
		remove_pin(f, step + 1);
}

TEST_WITH(an_import_ends_although_others_remove_pins_all_the_time, setup, teardown)
{
	struct fix *f = *state;

	assert_int_equal(4, import_while(f, remove_next));
	assert_false(pinned(f, 1));
	assert_true(pinned(f, 9));
}
