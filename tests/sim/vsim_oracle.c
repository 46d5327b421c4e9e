/* The promises about versions. The oracle knows the true time and what users did (struct
 * vsim_truth). It does not use the rules of retention.h, or the times in the metadata. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/vsim.h"

/* A member whose clock is ahead learns the cluster's time from pings, and errs by their lifetime.
 */
#define TOLERANCE_S 30

static bool is_promised(const struct vsim_content *content)
{
	return content->present || vsim.now + TOLERANCE_S < content->promised;
}

static void promise(struct vsim_content *content, int64_t seconds)
{
	content->present = false;
	if (content->promised < vsim.now + seconds)
		content->promised = vsim.now + seconds;
}

/* ---- what stays ---- */

void vsim_oracle_written(struct vsim_content *content, const struct vsim_value *value,
			 uint64_t stamp)
{
	if (stamp < content->winner_stamp)
		value = content->winner;
	else
		content->winner_stamp = stamp;
	if (content->present &&
	    (!value || version_is_earlier(&value->info) || value->pin.expire_at != PIN_TIME_UNSET))
		vsim_fail("version %u is in a folder, but its pin ends", content->id);
	if (!value && is_promised(content))
		vsim_fail("version %u is unpinned %lld s too early", content->id,
			  (long long)(content->promised - vsim.now));
	if (value && value->truth.endless &&
	    (value->pin.expire_at != PIN_TIME_UNSET || value->info.pending_s > 0))
		vsim_fail("an edit has given an expiry to the foreign pin %u", content->id);
	if (value && value->truth.earlier != version_is_earlier(&value->info))
		vsim_fail("the metadata of %u is wrong about whether it is present", content->id);
	content->winner = value;
}

void vsim_oracle_entered(struct vsim_content *content, int64_t age_s)
{
	content->fresh = content->since == 0;
	if (!content->present)
		content->since = vsim.now - age_s;
	if (content->promised == NEVER)
		content->promised = 0; /* A user can now remove it like any other pin. */
	content->present = true;
	content->evicted = false;
	content->deadline = 0;
}

void vsim_oracle_replaced(const struct vsim_member *author, const struct vsim_value *base,
			  const struct vsim_content *next, int64_t age_s)
{
	struct vsim_content *content = base->content;
	struct vsim_name *name = &vsim.names[base->truth.name];
	const int64_t hour = (vsim.now + author->offset) / HOUR;
	const bool shrinks = next->size * 10 < content->size * 9;
	const bool is_brief = content->fresh && content->run == author->run &&
			      content->since / HOUR == vsim.now / HOUR;

	promise(content, HOUR);
	if (base->truth.foreign) {
		content->promised = NEVER;
	} else if (vsim.now - age_s - content->since >= HOUR) {
		promise(content, vsim.days * DAY);
		vsim_counts.kept_for_an_hour_in_folder++;
	} else if (shrinks && name->shrink_hour != hour) {
		promise(content, vsim.days * DAY);
		vsim_counts.kept_for_shrinking++;
	} else if (is_brief && (!shrinks || name->brief_shrink_hour == hour)) {
		content->deadline = vsim.now + HOUR + MINUTE;
	}
	if (shrinks)
		name->shrink_hour = hour;
	if (!is_brief || base->truth.foreign)
		name->brief_shrink_hour = 0;
	else if (shrinks)
		name->brief_shrink_hour = hour;
	if (author->presence != VSIM_CONNECTED)
		vsim_disturb(vsim.now);
}

void vsim_oracle_began(unsigned name)
{
	vsim.names[name].brief_shrink_hour = 0;
}

void vsim_oracle_removed(struct vsim_content *content)
{
	promise(content, vsim.days * DAY);
}

void vsim_oracle_imported(const struct vsim_value *stored, const struct vsim_value *result)
{
	struct vsim_content *content = stored ? stored->content : result->content;

	if (!result) {
		if (!stored->truth.foreign || stored->truth.earlier)
			vsim_fail("an import destroys version %u", content->id);
		content->present = false;
		content->promised = 0;
	} else if (!result->truth.earlier) {
		/* A version that was only kept for rm or a shrink has now been brought back. */
		if (!content->present && vsim.now - content->since < HOUR)
			content->promised = 0;
		vsim_oracle_entered(content, 0);
	} else if (stored && !stored->truth.earlier) {
		promise(content, vsim.days * DAY);
	} else if (stored) {
		vsim_fail("an import changes the earlier version %u", content->id);
	} else {
		content->evicted = false;
	}
}

/* Whether @older certainly got its expiry before @newer. Two members that hear only each other
 * count by the clock that is ahead, so the age of a version can be off by the error of a clock. */
static bool is_older(const struct vsim_truth *older, const struct vsim_truth *newer)
{
	return newer->dated == 0 || older->dated + (older->dated_by > 0 ? older->dated_by : 0) <
					newer->dated + (newer->dated_by < 0 ? newer->dated_by : 0);
}

void vsim_oracle_evicted(const struct vsim_member *member, struct vsim_content *const *contents,
			 size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct vsim_truth *truth = &contents[i]->rows[member->index].value->truth;

		if (!member->is_short || !truth->earlier || truth->endless)
			vsim_fail("member %u must not evict %u", member->index, contents[i]->id);
		contents[i]->evicted = true;
		contents[i]->promised = contents[i]->deadline = 0;
	}
	for (unsigned k = 0; n > 0 && k < vsim.n_live; k++) {
		const struct vsim_content *spared = vsim.live[k];
		const struct vsim_row *row = &spared->rows[member->index];

		if (!row->value || !row->has_blocks || !vsim_holds(member, spared) ||
		    spared->evicted || row->value->truth.dated == 0 ||
		    row->value->pin.expire_at <= vsim.now + member->offset + 10 * MINUTE)
			continue;
		for (size_t i = 0; i < n; i++)
			if (is_older(&row->value->truth,
				     &contents[i]->rows[member->index].value->truth))
				vsim_fail("member %u evicts %u before the older version %u",
					  member->index, contents[i]->id, spared->id);
	}
}

/* A member that is cut off cannot know that a user has brought the version back. */
void vsim_oracle_collected(const struct vsim_member *member, const struct vsim_content *content)
{
	const struct vsim_row *row = &content->rows[member->index];

	if (vsim_holds(member, content) && is_promised(content) &&
	    (row->stamp | 1) == (content->winner_stamp | 1))
		vsim_fail("member %u collects version %u too early", member->index, content->id);
}

/* ---- the last complete version ---- */

/* What a member has of one name. */
struct inventory {
	const struct vsim_value *present;
	const struct vsim_value *latest; /* the newest complete version that can be shown */
	unsigned last_removal;           /* the order of the last state before it */
	bool has_life;                   /* it has a complete version of the present life */
	bool has_any, has_pinned;
};

static void take_stock(struct inventory *stock, const struct vsim_value *value, bool is_complete,
		       bool is_kept)
{
	const struct vsim_truth *truth = &value->truth;

	if (truth->removed && truth->order > stock->last_removal)
		stock->last_removal = truth->order;
	stock->has_any |= is_complete;
	stock->has_pinned |= is_complete && !is_kept;
	if (!is_complete || (truth->foreign && !truth->earlier) ||
	    (value->info.suffixed && !is_kept))
		return;
	stock->has_life |= truth->life == stock->present->truth.life;
	if (!stock->latest || truth->order > stock->latest->truth.order)
		stock->latest = value;
}

static void check_name(struct vsim_member *member, unsigned name)
{
	const struct history *history = vsim_history(member, name);
	const struct history_entry *newest = vsim_newest(history, NULL);
	struct inventory stock = { .present = vsim_value_of(newest) };
	const struct vsim_value *shown = vsim_value_of(history_fallback(history)), *expected;
	const struct vsim_row *row;

	if (!newest || newest->suffixed) {
		member->had[name] = 0;
		return;
	}
	for (size_t i = 0; i < history->n; i++) {
		const struct vsim_value *value = vsim_value_of(&history->entries[i]);

		/* The entry only says whether Kubo has pinned the blocks. */
		take_stock(&stock, value,
			   value->content->rows[member->index].has_blocks &&
			       history->entries[i].copy != HISTORY_NO_COPY,
			   history->entries[i].state == HISTORY_KEPT);
	}
	if (member->had[name] == stock.present->truth.life && !stock.has_any)
		vsim_fail("member %u has lost its last complete version of name %u", member->index,
			  name);
	if (stock.has_life || member->had[name] != stock.present->truth.life)
		member->had[name] = stock.has_life ? stock.present->truth.life : 0;
	vsim_counts.only_kept_copy += stock.has_any && !stock.has_pinned;

	row = &stock.present->content->rows[member->index];
	expected = stock.latest;
	if (row->entry.copy != HISTORY_NO_COPY ||
	    (expected && expected->truth.order <= stock.last_removal))
		expected = NULL;
	if ((shown ? shown->content : NULL) != (expected ? expected->content : NULL))
		vsim_fail("member %u falls back to %d for name %u, and not to %d", member->index,
			  shown ? (int)shown->content->id : -1, name,
			  expected ? (int)expected->content->id : -1);
	vsim_counts.fallbacks += shown != NULL;
}

void vsim_oracle_check_member(struct vsim_member *member)
{
	for (unsigned name = 0; name < VSIM_NAMES; name++) {
		if (member->changed[name])
			check_name(member, name);
		member->changed[name] = false;
	}
}

/* ---- what goes ---- */

void vsim_oracle_check_deadlines(void)
{
	for (unsigned i = 0; i < vsim.n_live; i++) {
		struct vsim_content *content = vsim.live[i];

		if (content->deadline == 0 || vsim.now < content->deadline)
			continue;
		content->deadline = 0;
		if (vsim.disturbed >= content->since / HOUR * HOUR)
			continue;
		if (content->winner)
			vsim_fail("the short-lived version %u stays beyond its hour", content->id);
		vsim_counts.gone_after_an_hour++;
	}
}

void vsim_oracle_check_end(void)
{
	for (unsigned i = 0; i < vsim.n_members; i++) {
		const struct vsim_member *member = &vsim.members[i];

		if (member->n_notes > 0)
			vsim_fail("member %u keeps version %u for ever", i,
				  member->notes[0].value->content->id);
		for (unsigned id = 0; id < vsim.n_contents; id++) {
			const struct vsim_content *content = vsim.contents[id];
			const struct vsim_row *row = &content->rows[i];

			assert_ptr_equal(content->winner, row->value);
			if (row->value && !content->present && !row->value->truth.endless)
				vsim_fail("version %u never ends", id);
			if (!row->value && (is_promised(content) || row->has_blocks))
				vsim_fail("version %u is lost, or its space has not returned", id);
		}
	}
}
