/* What a member and its Kubo do as time passes. The steps are those of cluster/pins/expiry.c, and
 * of sweep.c and last_copy.c in folders/. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "tests/sim/vsim.h"
#include "util/clock.h"

#define PING_S 30 /* the lifetime of a ping */
#define CORRECTED_NS (5 * MINUTE * NS_PER_S)
#define EVICT_PART 10

/* ---- clocks ---- */

static int64_t wall_ns(const struct vsim_member *member)
{
	return (vsim.now + member->offset) * NS_PER_S;
}

static int64_t boot_ms(void)
{
	return vsim.now * 1000;
}

static bool hears_others(const struct vsim_member *member)
{
	return clocks_silent_ms(&member->clocks, boot_ms()) <= PING_S * 1000;
}

void vsim_ping(int64_t elapsed_s)
{
	for (unsigned i = 0; i < vsim.n_members; i++) {
		struct vsim_member *member = &vsim.members[i];

		for (unsigned k = 0; member->presence == VSIM_CONNECTED && k < vsim.n_members; k++)
			if (k != i && vsim.members[k].presence == VSIM_CONNECTED)
				clocks_heard(&member->clocks, &vsim.members[k].id,
					     wall_ns(&vsim.members[k]) + PING_S * NS_PER_S,
					     boot_ms());
		if (member->presence != VSIM_OFF)
			member->unheard_s =
			    hears_others(member) ? 0 : member->unheard_s + elapsed_s;
	}
}

/* This is what versions_clock and expiry_confirms_clock do. */
struct retention_clock vsim_clock(const struct vsim_member *member)
{
	struct retention_clock clock = { .now = vsim.now + member->offset,
					 .cut_off = !hears_others(member),
					 .run = member->run,
					 .days = vsim.days,
					 .self = member->id };
	int64_t difference_ns;

	if (!hears_others(member))
		return clock;
	difference_ns =
	    clocks_late_median_ns(&member->clocks, wall_ns(member), boot_ms(), PING_S * 1000);
	clock.confirmed = llabs(difference_ns) <= CORRECTED_NS;
	if (clock.confirmed)
		clock.now += difference_ns / NS_PER_S;
	return clock;
}

/* The time by which pins expire. */
static int64_t cluster_time(const struct vsim_member *member)
{
	const int64_t now_ns = wall_ns(member);

	if (hears_others(member))
		return (now_ns - clocks_ahead_ns(&member->clocks, now_ns, boot_ms())) / NS_PER_S;
	if (member->unheard_s < CLOCKS_UNHEARD_NS / NS_PER_S)
		return INT64_MIN;
	return (now_ns - CLOCKS_UNHEARD_NS) / NS_PER_S;
}

/* ---- Kubo ---- */

/* The number of members that @member reaches, itself included, and that have the content. */
static unsigned count_sources(const struct vsim_member *member, const struct vsim_content *content,
			      bool must_be_pinned)
{
	unsigned n = 0;

	for (unsigned i = 0; i < vsim.n_members; i++) {
		const struct vsim_row *row = &content->rows[i];
		const bool is_reached =
		    i == member->index || (member->presence == VSIM_CONNECTED &&
					   vsim.members[i].presence == VSIM_CONNECTED);

		n += is_reached &&
		     (must_be_pinned ? row->value && row->status.status == STATUS_PINNED
				     : row->has_blocks);
	}
	return n;
}

static void fetch(struct vsim_member *member, struct vsim_content *content)
{
	struct vsim_row *row = &content->rows[member->index];

	if (!row->has_blocks && count_sources(member, content, false) == 0) {
		row->fetch_end = 0;
		return;
	}
	if (row->fetch_end == 0)
		row->fetch_end = vsim.now + content->fetch_s;
	if (!row->has_blocks && vsim.now < row->fetch_end) {
		vsim.busy = true;
		return;
	}
	row->has_blocks = true;
	row->fetch_end = 0;
	vsim_set_status(member, content, STATUS_PINNED);
}

static void collect_garbage(struct vsim_member *member)
{
	member->next_gc = vsim.now + HOUR + sim_roll(6 * HOUR);
	for (unsigned i = 0; i < vsim.n_live; i++) {
		struct vsim_content *content = vsim.live[i];
		struct vsim_row *row = &content->rows[member->index];

		if (!row->has_blocks || row->unsafe ||
		    (row->value && vsim_holds(member, content)) || vsim_is_kept(member, content))
			continue;
		vsim_oracle_collected(member, content);
		row->has_blocks = false;
		vsim_counts.collected++;
	}
}

/* ---- earlier versions ---- */

void vsim_check_retention(const struct vsim_member *member, const struct vsim_value *before,
			  const struct vsim_value *after, const struct retention_demand *demand)
{
	const struct retention_clock clock = vsim_clock(member);
	const char *violated =
	    retention_check_invariants(&before->pin, after ? &after->pin : NULL, demand, &clock);

	if (violated)
		vsim_fail("member %u, version %u: invariant %s", member->index, before->content->id,
			  violated);
}

static size_t versions_to_evict(struct vsim_member *member, const struct retention_entry *entries,
				size_t n_entries)
{
	size_t evictable = 0, n = member->new_versions;

	if (!member->is_short)
		return 0;
	for (size_t i = 0; i < n_entries; i++)
		evictable += retention_will_free_space(&entries[i]);
	if (evictable > 0 && vsim.now >= member->next_eviction) {
		const size_t part = (evictable + EVICT_PART - 1) / EVICT_PART;

		member->next_eviction = vsim.now + HOUR;
		n = part > n ? part : n;
	}
	return n;
}

static void sweep(struct vsim_member *member, int64_t needed_since)
{
	static struct retention_entry entries[VSIM_CONTENTS_MAX];
	static struct vsim_content *evicted[VSIM_CONTENTS_MAX];
	const struct retention_clock clock = vsim_clock(member);
	struct retention_demand demand = { .needed_since = needed_since };
	size_t n = 0, n_evicted = 0;

	for (unsigned i = 0; i < vsim.n_live; i++) {
		const struct vsim_row *row = &vsim.live[i]->rows[member->index];

		if (row->value && row->value->info.replaced > 0)
			entries[n++] = (struct retention_entry){
				.info = row->value->info,
				.expire_at = row->value->pin.expire_at,
				.is_here = row->entry.copy != HISTORY_NO_COPY,
				.serial = vsim.live[i]->id,
			};
	}
	demand.evict = versions_to_evict(member, entries, n);
	retention_plan(entries, n, &demand, &clock);
	for (size_t i = 0; i < n; i++)
		if (entries[i].action == RETENTION_EVICT || entries[i].action == RETENTION_REMOVE)
			evicted[n_evicted++] = vsim.contents[entries[i].serial];
	vsim_oracle_evicted(member, evicted, n_evicted);
	for (size_t i = 0; i < n; i++) {
		struct vsim_content *content = vsim.contents[entries[i].serial];
		const struct vsim_value *before = content->rows[member->index].value;
		struct vsim_value *value;

		if (entries[i].action == RETENTION_REMOVE) {
			vsim_check_retention(member, before, NULL, &demand);
			vsim_unpin(member, content);
			vsim_counts.removed_for_space++;
			continue;
		}
		if (entries[i].action == RETENTION_NOTHING || vsim_avoids_change(member, content))
			continue;
		value = vsim_value_new(content, before);
		assert_int_equal(0, retention_apply(&value->pin, entries[i].action, &clock));
		vsim_check_retention(member, before, value, &demand);
		vsim_put(member, value);
		vsim_counts.dated_later += entries[i].action == RETENTION_DATE;
		vsim_counts.extended += entries[i].action == RETENTION_EXTEND;
		vsim_counts.evicted += entries[i].action == RETENTION_EVICT;
	}
}

static void expire(struct vsim_member *member)
{
	const int64_t now = cluster_time(member);

	for (unsigned i = 0; now != INT64_MIN && i < vsim.n_live; i++) {
		const struct vsim_value *value = vsim.live[i]->rows[member->index].value;

		if (value && value->pin.expire_at != PIN_TIME_UNSET &&
		    value->pin.expire_at <= now &&
		    (hears_others(member) || retention_is_overdue(&value->pin, now))) {
			vsim_check_retention(member, value, NULL, NULL);
			vsim_unpin(member, vsim.live[i]);
		}
	}
}

/* ---- kept copies ---- */

static void drop_note(struct vsim_member *member, const struct vsim_value *value)
{
	size_t at = 0;

	vsim_say("member %u ends its kept copy of %u", member->index, value->content->id);
	while (member->notes[at].value != value)
		at++;
	member->notes[at] = member->notes[--member->n_notes];
	member->changed[value->truth.name] = true;
}

static void end_kept_copies(struct vsim_member *member, unsigned name)
{
	const struct history *history = vsim_history(member, name);
	const struct vsim_value *present = vsim_value_of(vsim_newest(history, NULL));

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *entry = &history->entries[i];
		enum history_fate fate;

		if (entry->state != HISTORY_KEPT)
			continue;
		fate = history_fate(history, entry);
		if (fate == HISTORY_HAND_OVER && present &&
		    count_sources(member, present->content, true) >= 2) {
			member->had[name] = 0;
			vsim_counts.hand_overs++;
			fate = HISTORY_UNPIN;
		}
		if (fate == HISTORY_UNPIN)
			drop_note(member, vsim_value_of(entry));
	}
}

/* ---- all of it ---- */

void vsim_tick(struct vsim_member *member)
{
	int64_t needed_since = INT64_MAX, first_expiry = NEVER;
	bool has_pending = false, has_notes[VSIM_NAMES] = { false };

	for (unsigned i = 0; i < vsim.n_live; i++) {
		struct vsim_content *content = vsim.live[i];
		struct vsim_row *row = &content->rows[member->index];
		const struct vsim_value *value = row->value;

		if (value && row->status.status == STATUS_PIN_QUEUED)
			fetch(member, content);
		if (row->unsafe && (!value || version_is_earlier(&value->info) ||
				    count_sources(member, content, true) > 0))
			row->unsafe = 0;
		if (!value)
			continue;
		if (row->unsafe && row->unsafe < needed_since)
			needed_since = row->unsafe;
		if (value->pin.expire_at != PIN_TIME_UNSET && value->pin.expire_at < first_expiry)
			first_expiry = value->pin.expire_at;
		has_pending |= value->info.pending_s > 0;
	}
	if (needed_since != INT64_MAX)
		vsim_disturb(vsim.now);
	if (has_pending || needed_since != INT64_MAX || member->is_short)
		sweep(member, needed_since);
	member->new_versions = 0;
	if (first_expiry <= vsim.now + member->offset)
		expire(member);
	for (size_t i = 0; i < member->n_notes; i++)
		has_notes[member->notes[i].value->truth.name] = true;
	for (unsigned name = 0; name < VSIM_NAMES; name++)
		if (has_notes[name])
			end_kept_copies(member, name);
	if (vsim.now >= member->next_gc)
		collect_garbage(member);
}
