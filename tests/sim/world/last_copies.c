#include "tests/sim/world/last_copies.h"

#include "tests/sim/world/chosen.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/tally.h"

/* A confirmation can be older than a destruction, and still release a copy within this time. */
#define RELEASE_TIME MINUTE

/* The pinsets (struct pinned_version) at the last look at which all members ran, and at this one.
 */
static struct buf before[MACHINES_MAX], now[MACHINES_MAX];
static int64_t time_before;

static const struct pinned_version *find_version(const struct buf *versions, const struct cid *cid)
{
	each_item (const struct pinned_version, version, versions)
		if (cid_equal(&version->cid, cid))
			return version;
	return NULL;
}

static void find_spoiled(void *is_found, const struct cid *block, const struct buf *bytes)
{
	each_machine (machine)
		*(bool *)is_found |= node_copy(node_of(machine), block)->was_spoiled;
}

/* @holder has counted its copy of @version at the last look. */
static void check_version(const struct machine *holder, const struct pinned_version *version)
{
	bool was_spoiled = false;
	unsigned holders = 0;

	each_machine (machine) {
		const struct pinned_version *old =
		    find_version(&before[machine->index], &version->cid);
		const struct pinned_version *present =
		    find_version(&now[machine->index], &version->cid);

		if (old && (!present || present->is_expired || present->serial != old->serial))
			return;
		if (present && present->is_held && node_block(node_of(machine), &version->cid) &&
		    !losses_find_healable(machine, &version->cid, &(struct cid){ .len = 0 }))
			holders |= 1u << machine->index;
	}
	blocks_visit_tree(&version->cid, find_spoiled, &was_spoiled);
	if (was_spoiled)
		return;
	if (holders == 0 || losses_has_hole(&version->cid))
		wrong("%s has given up the last copy of %s%s", holder->name, version->name,
		      copies_block_text(&version->cid).s);
	if (chosen_for(holder, version->name) != CHOICE_NO)
		return;
	if (!(holders >> holder->index & 1))
		tally(RULE_HANDED_OVER);
	else if (holders == 1u << holder->index)
		tally(RULE_LAST_COPY);
}

void last_copies_check(void)
{
	if (!chosen_any())
		return;
	each_machine (machine) {
		buf_reset(&now[machine->index]);
		if (!is_member(machine))
			continue;
		if (!peer_of(machine) || machine->is_frozen || machine->syncs_until_freeze != 0)
			return;
		files_list_versions(machine, &now[machine->index]);
	}
	each_machine (machine)
		each_item (const struct pinned_version, version, &before[machine->index])
			if (version->counts && (!losses_are_possible() ||
						time_before > losses_last_time() + RELEASE_TIME))
				check_version(machine, version);
	each_machine (machine) {
		const struct buf spare = before[machine->index];

		before[machine->index] = now[machine->index];
		now[machine->index] = spare;
	}
	time_before = time_passed();
}
