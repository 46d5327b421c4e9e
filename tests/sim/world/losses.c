#include "tests/sim/world/losses.h"

#include <stdio.h>

#include "cluster/replicas/no_copies_self.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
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

struct version {
	struct cid root;
	char name[NAME_BYTES]; /* the last one that a peer has shown */
};

static struct buf versions, self_held;                /* struct version */
static struct reach *before;                          /* for each write, at losses_begin */
static struct reach *before_on_holders[MACHINES_MAX]; /* the same from survey_holders */
static unsigned ignored; /* a bit for each machine that the running survey leaves out */
static bool has_destroyed;
static int64_t last_destruction, last_accident;
static unsigned n_accidents;

static void add_once(struct buf *list, const struct pin *pin)
{
	struct version version = { .root = pin->cid };

	if (pin->name.n > 0)
		snprintf(version.name, sizeof(version.name), "%.*s", (int)pin->name.n, pin->name.p);
	each_item (struct version, known, list) {
		if (cid_equal(&known->root, &pin->cid)) {
			*known = version;
			return;
		}
	}
	item_add(list, &version);
}

void losses_note_version(const struct pin *pin)
{
	add_once(&versions, pin);
}

bool losses_are_possible(void)
{
	return has_destroyed;
}

int64_t losses_last_time(void)
{
	return last_destruction;
}

bool losses_had_several_accidents(void)
{
	return n_accidents > 1;
}

void losses_forget_accidents(void)
{
	n_accidents = 0;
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
		    (ignored >> machine->index & 1))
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

static bool has_held(const struct machine *machine, const char *name, const struct cid *block)
{
	return node_copy(node_of(machine), block)->stored != 0 &&
	       chosen_may_have_kept(machine, name);
}

/* A machine without copies is the holder of its own version while it reaches no other one. */
ORIGINAL("no_copies_keep", typeof(no_copies_keep) original_keep);

WRAP("no_copies_keep", int wrapped_keep(struct cluster *cluster, const struct store_txn *txn,
					uint64_t serial, const struct pin *pin, struct err *e))
{
	const int r = original_keep(cluster, txn, serial, pin, e);

	if (r == 1)
		add_once(&self_held, pin);
	return r;
}

/* ---- destructions ---- */

static void survey_entry(const char *name, const struct cid *cid, enum safety above, bool is_held,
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
			reaches[write].was_held |= is_held || has_held(machine, name, cid);
	}
	if (write != ENTRY_FOLDER)
		return;
	above = weaker(above, safety_of_block(cid));
	for (struct dag_links links = blocks_links(cid); blocks_next_link(&links, &link, &child);)
		survey_entry(name, &child, above, is_held, reaches);
}

/* Returns a new array with an item for each number of a write. Of the machines that do not keep a
 * folder, only those with a bit in @guests count. */
static struct reach *survey_with(unsigned guests)
{
	struct reach *reaches = allocate(((size_t)judge_count_writes() + 1) * sizeof(*reaches));

	each_machine (machine)
		node_mark_pinned(node_of(machine));
	for (int is_held = 0; is_held < 2; is_held++) {
		each_item (const struct version, version, is_held ? &self_held : &versions) {
			each_machine (machine)
				if (!(guests >> machine->index & 1) &&
				    !chosen_keeps(machine, version->name))
					ignored |= 1u << machine->index;
			survey_entry(version->name, &version->root, PROTECTED, is_held, reaches);
			ignored = 0;
		}
	}
	return reaches;
}

static struct reach *survey(void)
{
	return survey_with(~0u);
}

/* Surveys the holders. After a choice, they include @former, which may have the last copy of a
 * folder that it has given up. */
static struct reach *survey_holders(const struct machine *former)
{
	return survey_with(chosen_any() ? 1u << former->index : 0);
}

/* A machine that does not keep a folder lets go of a write that a holder has checked. It cannot
 * know of damage after that check, so its own pin is no protection against it. */
static void endanger_handed_over(const struct machine *former, const struct machine *dead_disk)
{
	struct reach *after = survey_holders(former);

	for (int write = 1; write <= judge_count_writes(); write++)
		if (before_on_holders[former->index][write].safety == PROTECTED &&
		    before[write].was_held && after[write].safety != PROTECTED)
			judge_note_endangered(write, dead_disk);
	free(after);
}

void losses_begin(void)
{
	n_accidents += n_accidents == 0 || time_passed() != last_accident;
	last_accident = time_passed();
	note_destruction();
	before = survey();
	each_machine (machine)
		if (is_member(machine))
			before_on_holders[machine->index] = survey_holders(machine);
}

void losses_end(const struct machine *dead_disk)
{
	struct reach *after = survey();

	for (int write = 1; write <= judge_count_writes(); write++)
		if (after[write].safety != PROTECTED &&
		    (judge_author_of(write) == dead_disk ||
		     (before[write].was_held && after[write].safety < before[write].safety)))
			judge_note_endangered(write, dead_disk);
	each_machine (machine) {
		if (before_on_holders[machine->index] && (!dead_disk || chosen_any()))
			endanger_handed_over(machine, dead_disk);
		free(before_on_holders[machine->index]);
		before_on_holders[machine->index] = NULL;
	}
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
	each_item (const struct version, version, &versions)
		if (has_destroyed && losses_has_hole(&version->root))
			return true;
	return false;
}

/* ---- what is behind a hole ---- */

/* Returns whether the run has destroyed the block of @folder after each holder of @file had it. No
 * holder then has a reason to keep the version before. */
static bool has_rotted(const char *name, const struct cid *folder, const struct cid *file)
{
	bool was_spoiled = false;

	each_machine (machine) {
		if (is_member(machine) && has_held(machine, name, file) &&
		    !has_held(machine, name, folder))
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
		entry.access = has_rotted(place_of(path).top, hole, cid) ? ENTRY_BEHIND_ROT
									 : ENTRY_BEHIND_HOLE;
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

	each_item (const struct version, version, &versions) {
		const struct cid *root = &version->root;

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
