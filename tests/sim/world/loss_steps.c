#include "tests/sim/world/loss_steps.h"

#include <string.h>

#include "tests/sim/world/causes.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/tally.h"

static bool is_awaited[MACHINES_MAX];
/* For each dead machine, the member that has removed it, and whether that one was restored since.
 */
static const struct machine *removers[MACHINES_MAX];
static bool is_remover_restored[MACHINES_MAX];
static bool has_lasting_ping; /* A machine has died while its clock was ahead of another one. */

/* ---- blocks ---- */

struct cid block_of(struct machine *machine, const char *path)
{
	const size_t length = strcspn(path, "/");
	struct buf tops = BUF_INIT(0);
	struct cid root = { .len = 0 };

	files_list_tops(machine, &tops);
	each_item (const struct top, top, &tops)
		if (strlen(top->name) == length && memcmp(top->name, path, length) == 0)
			root = top->version;
	buf_deinit(&tops);
	if (!cid_defined(&root))
		wrong("%s has no version with %s", machine->name, path);
	return path[length] ? blocks_find_path(&root, path + length + 1) : root;
}

static void note_last(void *last, const struct cid *cid, const struct buf *bytes)
{
	cid_copy(last, cid);
}

struct cid leaf_of(struct machine *machine, const char *path)
{
	const struct cid file = block_of(machine, path);
	struct cid leaf;

	blocks_visit_tree(&file, note_last, &leaf);
	return leaf;
}

void destroy_block(const struct cid *block)
{
	each_machine (machine)
		if (is_member(machine) && node_block(node_of(machine), block))
			spoil_block(machine, block, copies_block_text(block).s, BLOCK_MISSING);
}

void notice_damage(void)
{
	each_machine (machine) {
		if (is_member(machine) && peer_of(machine)) {
			stop(machine);
			start(machine);
		}
	}
	each_machine (machine)
		if (is_member(machine) && peer_of(machine))
			scrub(machine);
}

static void store_block(struct machine *machine, const struct cid *block)
{
	const struct buf *bytes = blocks_bytes(block);

	node_walk(node_of(machine), block, false, NULL, NULL); /* That corrects Kubo's cache. */
	node_store(node_of(machine), block, bytes->data, bytes->len);
}

void return_block(struct machine *machine, const struct cid *block)
{
	tell("%s gives Kubo the block %s", machine->name, copies_block_text(block).s);
	node_discard(node_of(machine), block);
	store_block(machine, block);
}

void destroy_cache(struct machine *machine)
{
	struct node *node = node_of(machine);

	tell("the Kubo of %s loses its whole repository", machine->name);
	judge_note_trouble();
	causes_note_outage();
	node_stop(node);
	losses_begin();
	node_wipe(node);
	losses_end(NULL);
	if (machine->is_on)
		node_start(node);
}

/* ---- machines ---- */

void destroy_machine(struct machine *machine)
{
	if (machine->is_on)
		cut_power(machine);
	tell("the machine of %s is gone", machine->name);
	is_awaited[machine->index] = true;
	each_machine (other)
		has_lasting_ping |= machine->clock_error_ns > other->clock_error_ns;
	causes_note_outage();
	judge_note_backup(machine);
	losses_begin();
	set_member(machine, false);
	losses_end(machine);
	judge_note_dead_disk(machine);
}

void revive_machine(struct machine *machine)
{
	tell("the machine of %s is found again", machine->name);
	is_awaited[machine->index] = false;
	set_member(machine, true);
	judge_note_trouble();
	tally(RULE_RETURN);
	judge_note_return(machine);
	chosen_note_old_versions();
	mend(machine);
}

bool remove_peer(struct machine *machine, const struct machine *dead)
{
	tell("%s writes %s to peers/remove", machine->name, dead->name);
	if (files_request(machine, cluster_request_peer_remove(peer_id_of(dead))) < 0) {
		tell("  that fails: %s", files_error());
		return false;
	}
	is_awaited[dead->index] = false;
	removers[dead->index] = machine;
	is_remover_restored[dead->index] = false;
	return true;
}

void removals_note_restore(const struct machine *machine)
{
	each_machine (dead)
		is_remover_restored[dead->index] |= removers[dead->index] == machine;
}

void remove_again_if_asked(struct machine *machine)
{
	static struct buf problems;

	each_machine (dead) {
		if (!is_remover_restored[dead->index] || is_member(dead) || !is_member(machine))
			continue;
		files_check_health(machine, &problems);
		if (strstr((const char *)problems.data, peer_id_of(dead)) &&
		    strstr((const char *)problems.data, "to peers/remove"))
			remove_peer(machine, dead);
	}
}

bool is_dead_machine_awaited(void)
{
	each_machine (machine)
		if (is_awaited[machine->index])
			return true;
	return false;
}

/* ---- uploads ---- */

static void send_tree(struct machine *machine, const char *name, const struct cid *root,
		      const struct cid *unsent)
{
	struct dag_link link;
	struct cid child;

	if (cid_equal(root, unsent) || node_copy(node_of(machine), root)->state != BLOCK_INTACT)
		return;
	each_machine (other)
		if (is_member(other) && chosen_keeps(other, name) && node_of(other)->run &&
		    !node_block(node_of(other), root))
			store_block(other, root);
	for (struct dag_links links = blocks_links(root); blocks_next_link(&links, &link, &child);)
		send_tree(machine, name, &child, unsent);
}

void send_all_but(struct machine *machine, const char *name, const struct cid *unsent)
{
	const struct cid root = block_of(machine, name);

	tell("%s sends %s%s, except for the block %s", machine->name, name,
	     copies_block_text(&root).s, copies_block_text(unsent).s);
	send_tree(machine, name, &root, unsent);
}

int upload_half(struct machine *machine, const char *path)
{
	struct cid leaf;
	int write;

	block_kubo(machine);
	write = save_large(machine, path);
	wait_for(STORE_TIME);
	leaf = leaf_of(machine, path);
	send_all_but(machine, place_of(path).top, &leaf);
	return write;
}

/* ---- time ---- */

void let_last_ping_expire(void)
{
	if (has_lasting_ping)
		sleep_for(DAY);
	has_lasting_ping = false;
}

void let_a_week_pass(void)
{
	sleep_for(8 * DAY);
	each_machine (machine)
		if (peer_of(machine))
			collect_through_peer(machine);
}
