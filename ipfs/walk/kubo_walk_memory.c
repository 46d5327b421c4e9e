/* The part of a walk that uses and makes entries in the memory of verified subtrees (subtrees.h).
 */
#include "ipfs/kubo_damage.h"
#include "ipfs/walk/kubo_walk_internal.h"
#include "util/clock.h"
#include "util/container.h"

/* Further blocks above repeated ones get no entry, and the next walk reads them again. */
#define POSTPONED_BYTES_MAX ((size_t)16 << 20)

/* ---- making entries ---- */

/* After a failure, the blocks above this one must not get an entry either. */
static void add_entry(struct walk_call *call, struct buf *list, const struct walk_block *block)
{
	struct subtree_entry entry = { .hashed_ns = block->hashed_ns,
				       .cover = call->opt.memory.cover };
	struct cid cid;

	walk_block_cid(block, &cid);
	entry.key = subtree_key_of(&cid);
	if (buf_append(list, &entry, sizeof(entry)) == 0)
		return;
	if (list == &call->entries)
		call->walk.verified = NULL;
	else
		call->has_lost_postponed = true;
}

static void on_verified(struct walk *walk, const struct walk_block *block, bool has_repeats)
{
	struct walk_call *call = container_of(walk, struct walk_call, walk);

	if (!has_repeats)
		add_entry(call, &call->entries, block);
	else if (!call->has_lost_postponed)
		add_entry(call, &call->postponed, block);
}

void kubo_walk_begin_memory(struct walk_call *call)
{
	struct subtrees *subtrees = call->opt.memory.subtrees;

	call->result.hashed_ns = call->began_ns = clock_now_ns();
	if (!subtrees)
		return;
	call->epoch = subtrees_epoch(subtrees);
	call->began_at = subtrees_moment(subtrees);
	buf_init(&call->postponed, POSTPONED_BYTES_MAX);
	if (is_check(call))
		call->walk.verified = on_verified;
}

bool kubo_walk_has_last_entries(struct walk_call *call)
{
	struct subtree_entry *postponed = (void *)call->postponed.data;

	if (call->postponed.len > 0 && call->walk.is_verified && call->walk.verified) {
		for (size_t i = 0; i < call->postponed.len / sizeof(*postponed); i++)
			postponed[i].hashed_ns = call->result.hashed_ns;
		buf_append(&call->entries, postponed, call->postponed.len);
	}
	buf_reset(&call->postponed);
	return call->entries.len > 0;
}

void kubo_walk_store_entries(struct job *job)
{
	const struct subtree_entry *entries = (const void *)job->entries.data;
	const struct walk_call *call = job->owner;

	for (size_t i = 0; i < job->entries.len / sizeof(*entries); i++)
		subtrees_put(call->opt.memory.subtrees, call->epoch, &entries[i]);
	buf_deinit(&job->entries);
}

/* ---- using entries ---- */

static bool is_current(const struct walk_call *call)
{
	return call->epoch.number == subtrees_epoch(call->opt.memory.subtrees).number;
}

static bool needs_cover(const struct step *step)
{
	const int64_t pinned_ns = step->owner->opt.memory.pinned_ns;

	return pinned_ns == 0 || step->entry.hashed_ns < pinned_ns;
}

/* Even an entry that the walk may not use is looked up, since it matters if the block is bad. */
void kubo_walk_look_up(struct step *step, const struct cid *cid)
{
	const struct walk_call *call = step->owner;

	step->entry.key = subtree_key_of(cid);
	if (!subtrees_get(call->opt.memory.subtrees, call->epoch, &step->entry))
		step->lookup = LOOKUP_NO_ENTRY;
	else if (step->block->must_be_read || step->entry.hashed_ns < call->opt.memory.since_ns ||
		 step->entry.hashed_ns > clock_now_ns() || kubo_damage_find(cid, NULL) < 0)
		step->lookup = LOOKUP_REJECTED;
	else
		step->lookup = LOOKUP_FOUND;
}

enum entry_use kubo_walk_judge_entry(const struct step *step, struct cid *ret_root)
{
	const struct walk_call *call = step->owner;
	const struct subtrees_cover *cover =
	    subtrees_find_cover(call->opt.memory.subtrees, step->entry.cover);

	if (!is_current(call))
		return ENTRY_IS_USELESS;
	if (!needs_cover(step))
		return ENTRY_COUNTS;
	if (!cover)
		return ENTRY_IS_USELESS;
	if (cover->confirmed_at > call->began_at)
		return ENTRY_COUNTS;
	ret_root->len = cover->root_len;
	memcpy(ret_root->bytes, cover->root, cover->root_len);
	return ENTRY_NEEDS_PIN;
}

void kubo_walk_note_cover(const struct step *step, bool is_pinned)
{
	const struct walk_call *call = step->owner;
	struct subtrees_cover *cover =
	    subtrees_find_cover(call->opt.memory.subtrees, step->entry.cover);

	if (cover && !is_pinned)
		cover->number = 0;
	else if (cover && cover->confirmed_at < call->asked_at)
		cover->confirmed_at = call->asked_at;
}

void kubo_walk_use_entry(struct step *step)
{
	struct walk_call *call = step->owner;

	step->block->hashed_ns = step->entry.hashed_ns;
	call->progress.blocks++;
	call->result.has_used_entries = true;
	if (step->entry.hashed_ns < call->result.hashed_ns)
		call->result.hashed_ns = step->entry.hashed_ns;
}

/* ---- damage ---- */

void kubo_walk_look_up_damage(struct job *job)
{
	const struct walk_call *call = job->owner;
	struct subtrees *subtrees = call->opt.memory.subtrees;
	struct kubo_damage damage;

	if (!subtrees)
		return;
	job->damage_has_entry = false;
	if (job->last_damage < atomic_load(&subtrees->noted_damage))
		job->last_damage = atomic_load(&subtrees->noted_damage);
	while (kubo_damage_after(job->last_damage, &damage)) {
		struct subtree_entry entry = { .cover = 0 };
		struct cid cid;

		kubo_damage_cid(&damage, &cid);
		entry.key = subtree_key_of(&cid);
		job->damage_has_entry |= subtrees_get(subtrees, call->epoch, &entry);
		job->last_damage = damage.number;
	}
}

void kubo_walk_note_damage(const struct job *job)
{
	struct subtrees *subtrees = job->owner->opt.memory.subtrees;

	if (!subtrees || !is_current(job->owner) ||
	    job->last_damage <= atomic_load(&subtrees->noted_damage))
		return;
	atomic_store(&subtrees->noted_damage, job->last_damage);
	subtrees_note_damage(subtrees, job->damage_has_entry);
}

/* A known hole is no news, unless it has an entry. A walk from
 * an earlier epoch cannot see the present entries. */
void kubo_walk_doubt_entries(const struct step *step)
{
	const struct walk_call *call = step->owner;
	const bool has_entry = step->lookup == LOOKUP_REJECTED;

	if (call->opt.memory.subtrees && (has_entry || !is_hole(step)))
		subtrees_note_damage(call->opt.memory.subtrees, has_entry || !is_current(call));
}
