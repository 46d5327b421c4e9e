#include "cluster/damage/availability_rules.h"

#include <errno.h>
#include <stdlib.h>

#include "store/holes.h"
#include "store/pinset.h"
#include "tracker/core/keep.h"
#include "types/hash.h"
#include "types/rpc_holes.h"
#include "types/versions/version_info.h"

/* A pass over the partial copies. */
struct pass {
	struct hearing *hearing;
	const struct store_txn *txn;
	const struct cid_set *known;
	const struct buf *witnesses;

	/* These describe the current copy. The pin and the author can be empty. */
	struct partial_copy copy;
	struct hole_list holes;
	struct pin pin;
	bool has_pin;
	struct peerid author;
};

struct witness *witness_find(const struct buf *witnesses, const struct peerid *peer)
{
	struct witness *all = (void *)witnesses->data;

	for (size_t i = 0; i < witnesses->len / sizeof(*all); i++)
		if (peerid_equal(&all[i].peer, peer))
			return &all[i];
	return NULL;
}

struct availability_summary *summary_find(const struct buf *summaries, const struct cid *copy)
{
	const uint64_t key = hash_short(copy->bytes, copy->len);
	struct copy_summary *all = (void *)summaries->data;

	for (size_t i = 0; i < summaries->len / sizeof(*all); i++)
		if (all[i].key == key)
			return &all[i].summary;
	return NULL;
}

/* Reads the holes, the pin and the author of pass->copy. Returns false if the copy is whole or no
 * longer kept, as after a reset, or in a store that release 0.2.0 has written to. */
static bool open_copy(struct pass *pass)
{
	const struct cid *cid = &pass->copy.cid;
	struct version_info version;

	if (!(keep_stored_reasons(pass->hearing->tracker, pass->txn, cid) & KEEP_AS_COPY))
		return false;
	holes_list(pass->txn, cid, &pass->holes);
	pass->author.len = 0;
	pass->has_pin = pinset_read(pass->txn, cid, &pass->pin, NULL) == 0;
	if (!pass->has_pin)
		return true;
	version_info_read(&pass->pin, &version);
	pass->author = version.author;
	return !status_is_pinned(pass->txn, cid);
}

static int visit_copies(struct pass *pass, int (*visit)(struct pass *pass))
{
	int r = 0;

	pin_init(&pass->pin);
	pass->copy.cid.len = 0;
	while (r >= 0 && (r = holes_next_copy(pass->txn, &pass->copy.cid, &pass->copy)) == 0)
		r = open_copy(pass) ? visit(pass) : 0;
	pin_deinit(&pass->pin);
	return r == -ENOENT ? 0 : r;
}

static int append_cid(struct buf *run, const struct cid *cid)
{
	return buf_append(run, cid->bytes, cid->len);
}

/* ---- collecting ---- */

static int expect_peer(struct hearing *hearing, const struct peerid *peer)
{
	struct buf *all = &hearing->expected;

	if (peer->len == 0 || peerid_is_among((void *)all->data, all->len / sizeof(*peer), peer))
		return 0;
	return buf_append(all, peer, sizeof(*peer));
}

static int collect_copy(struct pass *pass)
{
	struct hearing *hearing = pass->hearing;
	struct hole_facts facts;
	struct cid block;
	int r = 0;

	if (pass->has_pin && !pass->copy.is_usable) {
		r = expect_peer(hearing, &pass->author);
		for (size_t i = 0; r == 0 && i < pass->pin.n_allocations; i++)
			r = expect_peer(hearing, &pass->pin.allocations[i]);
	}
	while (r >= 0 && holes_next_block(&pass->holes, &block)) {
		hearing->n_listed++;
		r = cid_set_add(&hearing->holes, &block);
		if (r != 0)
			continue;
		hearing->n_known += cid_set_has(pass->known, &block);
		holes_find(pass->txn, &block, &facts);
		if (!facts.is_accepted || !hearing->skips_accepted)
			r = append_cid(&hearing->blocks, &block);
	}
	return r;
}

int hearing_collect(struct hearing *hearing, const struct store_txn *txn,
		    const struct cid_set *known)
{
	return visit_copies(&(struct pass){ .hearing = hearing, .txn = txn, .known = known },
			    collect_copy);
}

/* ---- deciding ---- */

static bool waits_for(const struct witness *witness, const struct cid *block)
{
	return witness->is_awaited && !cid_set_has(&witness->denied, block);
}

/* Adds the verdict about @block to its stored @facts. Returns whether they have changed. */
static bool apply_verdict(const struct hearing *hearing, const struct cid *block,
			  struct hole_facts *facts)
{
	const struct hole_facts old = *facts;

	if (cid_set_has(&hearing->offered, block)) {
		facts->is_lost = false;
	} else if (cid_set_has(&hearing->missing, block)) {
		facts->is_lost |= cid_set_has(&hearing->lost, block);
		facts->is_accepted |= facts->is_lost || cid_set_has(&hearing->accepted, block);
	}
	return facts->is_lost != old.is_lost || facts->is_accepted != old.is_accepted;
}

static int accept_for_author(struct pass *pass)
{
	const struct witness *author = witness_find(pass->witnesses, &pass->author);
	const bool is_own = peerid_equal(&pass->author, &pass->hearing->self);
	struct cid block;
	int r = 0;

	while (r >= 0 && !pass->copy.is_usable && holes_next_block(&pass->holes, &block))
		if (is_own || (author && cid_set_has(&author->denied, &block)))
			r = cid_set_add(&pass->hearing->accepted, &block);
	return r;
}

static int decide_block(const struct pass *pass, const struct cid *block)
{
	const struct witness *witnesses = (const void *)pass->witnesses->data;
	struct hearing *hearing = pass->hearing;
	struct hole_facts facts;
	bool is_lost = true;

	for (size_t i = 0; is_lost && i < pass->witnesses->len / sizeof(*witnesses); i++)
		is_lost = !waits_for(&witnesses[i], block);
	if (is_lost && cid_set_add(&hearing->lost, block) < 0)
		return -ENOMEM;
	if (holes_find(pass->txn, block, &facts) < 0 || !apply_verdict(hearing, block, &facts))
		return 0;
	return append_cid(&hearing->changed, block);
}

static int summarize_copy(struct pass *pass)
{
	const struct witness *witnesses = (const void *)pass->witnesses->data;
	const size_t n_witnesses = pass->witnesses->len / sizeof(*witnesses);
	const struct partial_copy *copy = &pass->copy;
	struct copy_summary entry = { .key = hash_short(copy->cid.bytes, copy->cid.len) };
	bool *is_awaited = calloc(n_witnesses + 1, sizeof(*is_awaited));
	struct hearing *hearing = pass->hearing;
	struct hole_facts facts;
	bool are_accepted = true;
	struct cid block;
	int r;

	if (!is_awaited)
		return -ENOMEM;
	while (holes_next_block(&pass->holes, &block)) {
		holes_find(pass->txn, &block, &facts);
		apply_verdict(hearing, &block, &facts);
		are_accepted &= facts.is_accepted;
		entry.summary.is_offered |= cid_set_has(&hearing->offered, &block);
		for (size_t i = 0; !facts.is_lost && i < n_witnesses; i++)
			is_awaited[i] = is_awaited[i] || waits_for(&witnesses[i], &block);
	}
	for (size_t i = 0; i < n_witnesses; i++) {
		if (is_awaited[i] && entry.summary.n_awaited < AVAILABILITY_NAMED_MAX)
			entry.summary.awaited[entry.summary.n_awaited] = witnesses[i].peer;
		entry.summary.n_awaited += is_awaited[i];
	}
	free(is_awaited);
	r = buf_append(&hearing->summaries, &entry, sizeof(entry));
	if (r == 0 && pass->has_pin && !version_pin_is_earlier(&pass->pin))
		r = append_cid(&hearing->counted, &copy->cid);
	if (r == 0 && !copy->is_usable && copy->has_root && copy->is_surveyed && are_accepted)
		r = append_cid(&hearing->usable, &copy->cid);
	return r;
}

int hearing_decide(struct hearing *hearing, const struct store_txn *txn,
		   const struct buf *witnesses)
{
	struct pass pass = { .hearing = hearing, .txn = txn, .witnesses = witnesses };
	struct cid_run blocks = cid_run_of(&hearing->blocks);
	struct cid block;
	int r = visit_copies(&pass, accept_for_author);

	while (r == 0 && cid_run_next(&blocks, &block))
		r = decide_block(&pass, &block);
	return r < 0 ? r : visit_copies(&pass, summarize_copy);
}

int hearing_store(const struct hearing *hearing, struct store_txn *txn)
{
	struct cid_run blocks = cid_run_of(&hearing->changed),
		       copies = cid_run_of(&hearing->usable);
	struct hole_facts facts;
	struct cid cid;
	int r = 0;

	while (r >= 0 && cid_run_next(&blocks, &cid))
		if (holes_find(txn, &cid, &facts) == 0 && apply_verdict(hearing, &cid, &facts))
			r = holes_set_facts(txn, &cid, &facts);
	while (r >= 0 && cid_run_next(&copies, &cid))
		r = holes_review(txn, &cid);
	return r < 0 ? r : 0;
}

void hearing_deinit(struct hearing *hearing)
{
	cid_set_deinit(&hearing->holes);
	cid_set_deinit(&hearing->offered);
	cid_set_deinit(&hearing->missing);
	cid_set_deinit(&hearing->accepted);
	cid_set_deinit(&hearing->lost);
	buf_deinit(&hearing->blocks);
	buf_deinit(&hearing->expected);
	buf_deinit(&hearing->changed);
	buf_deinit(&hearing->usable);
	buf_deinit(&hearing->counted);
	buf_deinit(&hearing->summaries);
	*hearing = (struct hearing){ .tracker = NULL };
}
