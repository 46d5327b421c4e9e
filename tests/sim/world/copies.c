#include "tests/sim/world/copies.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/options.h"
#include "daemon/daemon_internal.h"
#include "ipfs/walk/kubo_walk_internal.h"
#include "store/checks.h"
#include "store/holes.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/record_ages.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/tally.h"
#include "tracker/core/pin_state.h"
#include "tracker/scrub.h"

#define CID_END_LENGTH 8 /* as in the suffix of a name */

/* A tree that a peer holds or keeps, and that its Kubo may have. */
struct copy {
	struct cid root;
	bool counts;
	bool is_partial, is_usable;
};

/* What the judge has seen of a peer at its last look. */
struct view {
	struct buf copies; /* struct copy; empty if the peer could not be asked */
	int64_t time;
	unsigned n_starts;
	int64_t scrub_began_ns;    /* by the peer's clock, which can be wrong */
	int64_t scrub_began_after; /* a time_running before the start of that scrub */
};

static struct view views[MACHINES_MAX];

/* For each machine, what its Kubo pinned at a reset (struct cid), unless that has counted since. */
static struct buf left_by_reset[MACHINES_MAX];

const char *copies_state_text(enum block_state state)
{
	static const char *const texts[] = { [BLOCK_MISSING] = "missing",
					     [BLOCK_INTACT] = "intact",
					     [BLOCK_EMPTY] = "empty",
					     [BLOCK_WRONG] = "wrong" };

	return texts[state];
}

struct block_text copies_block_text(const struct cid *cid)
{
	const struct cid_text whole = cid_text(cid);
	struct block_text text;

	snprintf(text.s, sizeof(text.s), "~%.*s", CID_END_LENGTH,
		 whole.s + strlen(whole.s) - CID_END_LENGTH);
	return text;
}

/* ---- the rule: in a thread of the peer ---- */

static void check_block(void *root, const struct cid *cid, const struct buf *bytes)
{
	const struct node *node = node_of(fiber_machine());
	const struct block_copy *copy = node_copy(node, cid);

	tally(copy->spoiled != 0 ? COPY_UNSCRUBBED : RULE_COPY);
	if (copy->spoiled != 0 ||
	    (copy->state == BLOCK_INTACT && node_is_durable(node, copy->stored)))
		return;
	wrong("%s counts its copy of %s, although the block %s is %s", node->machine->name,
	      copies_block_text(root).s, copies_block_text(cid).s,
	      copy->state == BLOCK_INTACT ? "not synced" : copies_state_text(copy->state));
}

ORIGINAL("pin_state_move", int original_move(struct store_txn *txn, uint64_t serial,
					     enum pin_state from, const struct status_row *row));

WRAP("pin_state_move", int wrapped_move(struct store_txn *txn, uint64_t serial, enum pin_state from,
					const struct status_row *row))
{
	struct pin_row pin;
	struct pin decoded;
	struct cid root;

	if (pinset_row(txn, serial, &pin) < 0)
		return original_move(txn, serial, from, row);
	need(cid_from_bytes(pin.cid, pin.cid_len, &root, NULL) == 0);
	pin_init(&decoded);
	need(pinset_decode(&pin, &decoded, NULL) == 0);
	losses_note_version(&decoded);
	if (row->status == STATUS_PINNED) {
		if (decoded.max_depth != PIN_DEPTH_DIRECT)
			blocks_visit_tree(&root, check_block, &root);
		reports_note_pinned(&root);
		keeping_note_complete(&decoded, row->since_ns);
		each_item (struct cid, left, &left_by_reset[fiber_machine()->index])
			if (cid_equal(left, &root))
				left->len = 0;
	}
	pin_deinit(&decoded);
	return original_move(txn, serial, from, row);
}

static void list_copies(const struct store_txn *txn, struct buf *ret)
{
	struct note_place place = { .key = { 0 } };
	struct check_record record;
	struct pinset_iter iter;
	struct status_row status;
	struct pin_row row;
	struct note note;
	struct copy copy;

	need(pinset_iter_serials(txn, 0, &iter) == 0);
	while (pinset_next(&iter, &row) == 0) {
		need(cid_from_bytes(row.cid, row.cid_len, &copy.root, NULL) == 0);
		need(status_get(txn, row.serial, &status) == 0);
		copy.counts =
		    status.status == STATUS_PINNED || pin_state_of(&status) == PIN_STATE_HANDOVER;
		if (status.status != STATUS_REMOTE || pin_state_is_handover(&status))
			item_add(ret, &copy);
	}
	pinset_iter_end(&iter);
	while (notes_next(txn, NOTE_LAST_VERSION, NULL, &place, &note) == 0) {
		checks_get(txn, &note.cid, &record);
		cid_copy(&copy.root, &note.cid);
		copy.counts = note.verified && !record.is_doubted;
		item_add(ret, &copy);
	}
}

/* A scrub that the last look did not show has begun since, unless the peer has restarted: a crash
 * can bring the state of an earlier scrub back. */
static void follow_scrub(struct view *view, struct tracker *tracker)
{
	const unsigned n_starts = peer_count_starts(fiber_machine());
	const int64_t now = time_running();
	struct tracker_scrub scrub;

	tracker_scrub_state(tracker, &scrub);
	if (scrub.began_ns != view->scrub_began_ns)
		view->scrub_began_after = n_starts == view->n_starts ? view->time : 0;
	view->scrub_began_ns = scrub.began_ns;
	view->n_starts = n_starts;
	view->time = now;
	if (!scrub.is_running && scrub.began_ns != 0)
		node_forget_spoiled(node_of(fiber_machine()), view->scrub_began_after);
}

static int inspect(struct daemon *daemon, void *arg)
{
	struct view *view = arg;
	struct store_txn *txn;

	follow_scrub(view, cluster_tracker(daemon->cluster));
	need(store_read(daemon->store, &txn) == 0);
	record_ages_check(txn);
	list_copies(txn, &view->copies);
	each_item (struct copy, copy, &view->copies) {
		struct partial_copy partial;

		copy->is_partial = holes_get_copy(txn, &copy->root, &partial) == 0;
		copy->is_usable = partial.is_usable;
		if (copy->counts)
			blocks_visit_tree(&copy->root, check_block, &copy->root);
	}
	store_read_end(txn);
	return 0;
}

/* Checks the rule, and returns the copies of @machine. A machine that may freeze is left alone. */
static const struct buf *look_at(struct machine *machine)
{
	struct view *view = &views[machine->index];

	buf_reset(&view->copies);
	if (peer_of(machine) && !machine->is_frozen && machine->syncs_until_freeze == 0)
		peer_call(machine, inspect, view);
	return &view->copies;
}

void copies_check(void)
{
	each_machine (machine)
		look_at(machine);
}

/* ---- the memory of verified subtrees ---- */

static unsigned n_covered[MACHINES_MAX];

static void check_skipped_block(void *top, const struct cid *cid, const struct buf *bytes)
{
	const struct block_copy *copy = node_copy(node_of(fiber_machine()), cid);

	if (copy->spoiled == 0 && copy->state != BLOCK_INTACT)
		wrong("%s skips the subtree %s, although the block %s is %s", fiber_machine()->name,
		      copies_block_text(top).s, copies_block_text(cid).s,
		      copies_state_text(copy->state));
}

ORIGINAL("kubo_walk_use_entry", void original_use_entry(struct step *step));

WRAP("kubo_walk_use_entry", void wrapped_use_entry(struct step *step))
{
	const bool is_new_copy = step->owner->opt.memory.pinned_ns == 0;
	struct cid top;

	if (is_check(step->owner) && !step->owner->opt.is_direct) {
		tally(is_new_copy ? RULE_COVER : RULE_ENTRY);
		n_covered[fiber_machine()->index] += is_new_copy;
		walk_block_cid(step->block, &top);
		blocks_visit_tree(&top, check_skipped_block, &top);
	}
	original_use_entry(step);
}

unsigned copies_count_covered(const struct machine *machine)
{
	return n_covered[machine->index];
}

/* ---- resets ---- */

ORIGINAL("unpins_clear", int original_clear(struct store_txn *txn));

WRAP("unpins_clear", int wrapped_clear(struct store_txn *txn))
{
	struct partial_copy copy = { .n_holes = 0 };

	/* A copy that heals later gets the pin of its root in place of its frame. */
	while (holes_next_copy(txn, &copy.cid, &copy) == 0)
		if (cid_defined(&copy.frame))
			item_add(&left_by_reset[fiber_machine()->index], &copy.cid);
	list_each_entry (struct node_pin, pin, &node_of(fiber_machine())->repository.pins, item)
		item_add(&left_by_reset[fiber_machine()->index], &pin->cid);
	return original_clear(txn);
}

bool copies_is_left_by_reset(const struct machine *machine, const struct cid *cid)
{
	each_item (const struct cid, left, &left_by_reset[machine->index])
		if (cid_equal(left, cid))
			return true;
	return false;
}

void copies_note_clone(const struct machine *machine, const struct machine *source)
{
	each_item (const struct cid, left, &left_by_reset[source->index])
		item_add(&left_by_reset[machine->index], left);
}

/* ---- scrubs ---- */

static void on_scrub_asked(struct mbox_msg *message)
{
	need(tracker_scrub(cluster_tracker(peer_of(fiber_machine())->cluster), false) == 0);
	fibers_wake(message);
}

void copies_start_scrub(struct machine *machine)
{
	struct mbox_msg message = { .fn = on_scrub_asked };

	wait_for(MILLISECOND); /* The scrub begins later than all damage so far. */
	look_at(machine);
	mbox_post(&peer_of(machine)->mbox, &message);
	if (!fiber_wait(&message, time_running() + MINUTE))
		wrong("the pinfs of %s does not start a scrub", machine->name);
	look_at(machine);
}

/* A search in a tree on one machine. */
struct search {
	const struct node *node;
	struct cid block;
	unsigned n_found;
};

int copies_check_healed(struct machine *machine, struct err *e)
{
	const struct buf *copies = look_at(machine);
	struct search search = { .node = node_of(machine) };

	if (node_last_spoiled(search.node) != 0)
		return err_set(e, -EAGAIN, "the scrub of %s has not ended", machine->name);
	each_item (const struct copy, copy, copies) {
		if (!copy->counts &&
		    (copy->is_partial || node_find_pin(search.node, &copy->root)) &&
		    losses_find_healable(machine, &copy->root, &search.block))
			return err_set(e, -EAGAIN, "%s has not healed the block %s of %s",
				       machine->name, copies_block_text(&search.block).s,
				       copies_block_text(&copy->root).s);
	}
	return 0;
}

/* ---- blocks of copies ---- */

static void find_bad(void *arg, const struct cid *cid, const struct buf *bytes)
{
	struct search *search = arg;

	search->n_found += node_copy(search->node, cid)->state != BLOCK_INTACT;
}

/* Returns 1 if no member has the root of a record, which Kubo then cannot pin. */
static int has_lost_record(struct daemon *daemon, void *arg)
{
	struct partial_copy copy = { .n_holes = 0 };
	struct store_txn *txn;
	bool is_lost = false;

	need(store_read(daemon->store, &txn) == 0);
	while (!is_lost && holes_next_copy(txn, &copy.cid, &copy) == 0)
		is_lost = records_of_cid(txn, &copy.cid).may_exist && losses_is_gone(&copy.cid);
	store_read_end(txn);
	return is_lost;
}

bool copies_are_intact(struct machine *machine)
{
	struct search search = { .node = node_of(machine) };

	list_each_entry (struct node_pin, pin, &node_of(machine)->repository.pins, item)
		blocks_visit_tree(&pin->cid, find_bad, &search);
	return search.n_found == 0 && peer_call(machine, has_lost_record, NULL) != 1;
}

static void find_block(void *arg, const struct cid *cid, const struct buf *bytes)
{
	struct search *search = arg;

	search->n_found += cid_equal(cid, &search->block);
}

unsigned copies_count(struct machine *machine, const struct cid *block)
{
	const struct buf *copies = look_at(machine);
	struct search search = { .block = *block };

	each_item (const struct copy, copy, copies)
		if (copy->counts)
			blocks_visit_tree(&copy->root, find_block, &search);
	return search.n_found;
}

bool copies_include(struct machine *machine, const struct cid *root)
{
	const struct buf *copies = look_at(machine);

	each_item (const struct copy, copy, copies)
		if (copy->counts && cid_equal(&copy->root, root))
			return true;
	return false;
}

bool copies_is_wanted(struct machine *machine, const struct cid *root)
{
	const struct buf *copies = look_at(machine);

	each_item (const struct copy, copy, copies)
		if (cid_equal(&copy->root, root))
			return true;
	return false;
}

bool copies_is_usable(struct machine *machine, const struct cid *root)
{
	const struct buf *copies = look_at(machine);

	each_item (const struct copy, copy, copies)
		if (copy->is_usable && cid_equal(&copy->root, root))
			return true;
	return false;
}

struct frame_query {
	const struct cid *pinned;
	struct cid root;
};

static int find_framed(struct daemon *daemon, void *arg)
{
	struct frame_query *query = arg;
	struct partial_copy copy = { .n_holes = 0 };
	struct store_txn *txn;

	need(store_read(daemon->store, &txn) == 0);
	while (holes_next_copy(txn, &copy.cid, &copy) == 0)
		if (cid_equal(&copy.frame, query->pinned))
			cid_copy(&query->root, &copy.cid);
	store_read_end(txn);
	return 0;
}

struct cid copies_root_of(struct machine *machine, const struct cid *pinned)
{
	struct frame_query query = { pinned, *pinned };

	if (cid_codec(pinned) == CODEC_DAG_CBOR)
		peer_call(machine, find_framed, &query);
	return query.root;
}

static void maybe_choose(void *arg, const struct cid *cid, const struct buf *bytes)
{
	struct search *search = arg;

	if (node_copy(search->node, cid)->state == BLOCK_INTACT && bytes->len > 0 &&
	    choose(++search->n_found) == 0)
		cid_copy(&search->block, cid);
}

bool copies_choose_block(struct machine *machine, struct cid *ret)
{
	struct search search = { .node = node_of(machine) };

	list_each_entry (struct node_pin, pin, &node_of(machine)->repository.pins, item)
		blocks_visit_tree(&pin->cid, maybe_choose, &search);
	if (search.n_found > 0)
		cid_copy(ret, &search.block);
	return search.n_found > 0;
}
