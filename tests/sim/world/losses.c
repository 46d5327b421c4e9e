#include "tests/sim/world/losses.h"

#include <stdio.h>

#include "cluster/replicas/no_copies_self.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/clocks.h"

/* How well the members have a block, or all blocks that a read needs. */
enum safety {
	GONE,
	EXPOSED, /* A collection or a power failure can delete it. */
	PROTECTED,
};

struct reach {
	enum safety safety; /* through the best version */
	bool was_held;      /* A holder has had the file, so its author may have dropped the log. */
};

static struct buf versions, self_held; /* struct cid */
static struct reach *before;           /* for each write, at losses_begin */
static struct reach *before_on_holders;
static bool sees_only_holders; /* It is true only during survey_holders. */
static bool has_destroyed;
static int64_t last_destruction;

static void add_once(struct buf *roots, const struct cid *root)
{
	each_item (const struct cid, known, roots)
		if (cid_equal(known, root))
			return;
	item_add(roots, root);
}

void losses_note_version(const struct cid *root)
{
	add_once(&versions, root);
}

bool losses_are_possible(void)
{
	return has_destroyed;
}

int64_t losses_last_time(void)
{
	return last_destruction;
}

static void note_destruction(void)
{
	has_destroyed = true;
	last_destruction = time_passed();
	judge_note_destruction();
}

/* ---- blocks and trees ---- */

static enum safety weaker(enum safety a, enum safety b)
{
	return a < b ? a : b;
}

static enum safety safety_of_block(const struct cid *block)
{
	enum safety safety = GONE;

	each_machine (machine) {
		const struct block_copy *copy = node_copy(node_of(machine), block);

		if (!is_member(machine) || copy->state != BLOCK_INTACT ||
		    (sees_only_holders && peer_is_on_demand(machine)))
			continue;
		if (copy->is_pinned && node_is_durable(node_of(machine), copy->stored))
			return PROTECTED;
		safety = EXPOSED;
	}
	return safety;
}

static enum safety safety_of_tree(const struct cid *root)
{
	enum safety safety = safety_of_block(root);
	struct dag_link link;
	struct cid child;

	if (safety == GONE)
		return GONE;
	for (struct dag_links links = blocks_links(root); blocks_next_link(&links, &link, &child);)
		safety = weaker(safety, safety_of_tree(&child));
	return safety;
}

bool losses_is_gone(const struct cid *block)
{
	return safety_of_block(block) == GONE;
}

bool losses_has_hole(const struct cid *root)
{
	return safety_of_tree(root) == GONE;
}

bool losses_find_healable(const struct machine *machine, const struct cid *root, struct cid *ret)
{
	struct dag_link link;
	struct cid child;

	if (losses_is_gone(root))
		return false;
	if (node_copy(node_of(machine), root)->state != BLOCK_INTACT) {
		cid_copy(ret, root);
		return true;
	}
	for (struct dag_links links = blocks_links(root); blocks_next_link(&links, &link, &child);)
		if (losses_find_healable(machine, &child, ret))
			return true;
	return false;
}

/* Returns the write that the file @cid has, ENTRY_FOLDER, or -1 if it is neither. */
static int write_in(const struct cid *cid)
{
	const struct buf *bytes = blocks_bytes(cid);
	struct dag_links links;
	struct dag_link link;
	struct unixfs node;
	struct cid first;
	int write;

	if (!bytes || unixfs_decode(cid, bytes->data, bytes->len, &node) < 0)
		return -1;
	if (node.type == UNIXFS_FOLDER)
		return ENTRY_FOLDER;
	links = blocks_links(cid);
	if (node.type == UNIXFS_FILE && node.n == 0 && blocks_next_link(&links, &link, &first))
		return write_in(&first);
	write = files_number_in(node.data, node.n);
	return write > 0 && write <= judge_count_writes() ? write : -1;
}

static bool has_held(const struct machine *machine, const struct cid *block)
{
	return !peer_is_on_demand(machine) && node_copy(node_of(machine), block)->stored != 0;
}

/* A machine without copies is the holder of its own version while it reaches no other one. */
ORIGINAL("no_copies_keep", typeof(no_copies_keep) original_keep);

WRAP("no_copies_keep", int wrapped_keep(struct cluster *cluster, const struct store_txn *txn,
					uint64_t serial, const struct pin *pin, struct err *e))
{
	const int r = original_keep(cluster, txn, serial, pin, e);

	if (r == 1)
		add_once(&self_held, &pin->cid);
	return r;
}

/* ---- destructions ---- */

static void survey_entry(const struct cid *cid, enum safety above, bool is_held,
			 struct reach *reaches)
{
	const int write = write_in(cid);
	struct dag_link link;
	struct cid child;

	if (write > 0) {
		const enum safety safety = weaker(above, safety_of_tree(cid));

		if (safety > reaches[write].safety)
			reaches[write].safety = safety;
		each_machine (machine)
			reaches[write].was_held |= is_held || has_held(machine, cid);
	}
	if (write != ENTRY_FOLDER)
		return;
	above = weaker(above, safety_of_block(cid));
	for (struct dag_links links = blocks_links(cid); blocks_next_link(&links, &link, &child);)
		survey_entry(&child, above, is_held, reaches);
}

/* Returns a new array with an item for each number of a write. */
static struct reach *survey(void)
{
	struct reach *reaches = allocate(((size_t)judge_count_writes() + 1) * sizeof(*reaches));

	each_machine (machine)
		node_mark_pinned(node_of(machine));
	each_item (const struct cid, root, &versions)
		survey_entry(root, PROTECTED, false, reaches);
	each_item (const struct cid, root, &self_held)
		survey_entry(root, PROTECTED, true, reaches);
	return reaches;
}

/* Works like survey, but leaves out the machines without copies. */
static struct reach *survey_holders(void)
{
	struct reach *reaches;

	sees_only_holders = true;
	reaches = survey();
	sees_only_holders = false;
	return reaches;
}

/* A machine without copies lets go of a write that a holder has checked. It cannot know of damage
 * after that check, so its own pin is no protection against it. */
static void endanger_handed_over(void)
{
	struct reach *after = survey_holders();

	for (int write = 1; write <= judge_count_writes(); write++)
		if (before_on_holders[write].safety == PROTECTED &&
		    after[write].safety != PROTECTED)
			judge_note_endangered(write, NULL);
	free(after);
}

void losses_begin(void)
{
	note_destruction();
	before = survey();
	before_on_holders = survey_holders();
}

void losses_end(const struct machine *dead_disk)
{
	struct reach *after = survey();

	for (int write = 1; write <= judge_count_writes(); write++)
		if (after[write].safety != PROTECTED &&
		    (judge_author_of(write) == dead_disk ||
		     (before[write].was_held && after[write].safety < before[write].safety)))
			judge_note_endangered(write, dead_disk);
	if (!dead_disk)
		endanger_handed_over();
	free(before_on_holders);
	free(before);
	free(after);
}

bool losses_was_held(int write)
{
	struct reach *reaches = survey();
	const bool was_held = reaches[write].was_held;

	free(reaches);
	return was_held;
}

bool losses_note_import(const struct top *head)
{
	each_machine (machine)
		node_mark_pinned(node_of(machine));
	if (safety_of_tree(&head->version) == PROTECTED)
		return true;
	note_destruction();
	return false;
}

enum head_holes losses_look_at_heads(void)
{
	static struct buf heads;
	enum head_holes worst = HEADS_ARE_WHOLE;

	buf_reset(&heads);
	each_machine (machine)
		if (has_destroyed && is_member(machine) && peer_of(machine) &&
		    machine->syncs_until_freeze == 0)
			files_list_heads(machine, &heads);
	each_item (const struct top, head, &heads) {
		if (!losses_has_hole(&head->version))
			continue;
		judge_note_hole(head);
		if (worst != HEAD_LACKS_ROOT)
			worst = losses_is_gone(&head->version) ? HEAD_LACKS_ROOT : HEAD_LACKS_BLOCK;
	}
	return worst;
}

bool losses_had_hole(void)
{
	each_item (const struct cid, root, &versions)
		if (has_destroyed && losses_has_hole(root))
			return true;
	return false;
}

/* ---- what is behind a hole ---- */

/* Returns whether the run has destroyed the block of @folder after each holder of @file had it. No
 * holder then has a reason to keep the version before. */
static bool has_rotted(const struct cid *folder, const struct cid *file)
{
	bool was_spoiled = false;

	each_machine (machine) {
		if (is_member(machine) && has_held(machine, file) && !has_held(machine, folder))
			return false;
		was_spoiled |= node_copy(node_of(machine), folder)->was_spoiled;
	}
	return was_spoiled;
}

/* @hole is the first gone folder above the entry, or NULL. */
static void list_entries(const struct cid *cid, const char *path, const struct cid *hole,
			 struct buf *ret)
{
	struct shown entry = { .write = write_in(cid), .access = ENTRY_HOLE };
	const bool is_hole =
	    entry.write == ENTRY_FOLDER ? losses_is_gone(cid) : losses_has_hole(cid);
	struct dag_link link;
	struct cid child;

	if (entry.write < 0)
		return;
	snprintf(entry.path, sizeof(entry.path), "%s", path);
	if (hole)
		entry.access = has_rotted(hole, cid) ? ENTRY_BEHIND_ROT : ENTRY_BEHIND_HOLE;
	else if (is_hole)
		hole = cid;
	else
		entry.access = ENTRY_READABLE;
	item_add(ret, &entry);
	if (entry.write != ENTRY_FOLDER)
		return;
	for (struct dag_links links = blocks_links(cid); blocks_next_link(&links, &link, &child);) {
		char below[NAME_BYTES];

		need(snprintf(below, sizeof(below), "%s/%.*s", path, (int)link.name_len,
			      link.name) < NAME_BYTES);
		list_entries(&child, below, hole, ret);
	}
}

void losses_list_all(const struct top *top, struct buf *ret)
{
	list_entries(&top->version, top->name, NULL, ret);
}

void losses_list_unreadable(const struct top *top, struct buf *ret)
{
	struct buf all = BUF_INIT(0);

	losses_list_all(top, &all);
	each_item (const struct shown, entry, &all)
		if (entry->access != ENTRY_READABLE)
			item_add(ret, entry);
	buf_deinit(&all);
}

void losses_tell_write(int write)
{
	struct buf all = BUF_INIT(0);

	each_item (const struct cid, root, &versions) {
		buf_reset(&all);
		list_entries(root, "", NULL, &all);
		each_item (const struct shown, entry, &all) {
			struct cid block;

			if (entry->write != write || !*entry->path)
				continue;
			block = blocks_find_path(root, entry->path + 1);
			tell("write %d is the block %s at %s%s%s", write,
			     copies_block_text(&block).s, copies_block_text(root).s, entry->path,
			     entry->access == ENTRY_READABLE ? "" : " (unreadable)");
		}
	}
	buf_deinit(&all);
}
