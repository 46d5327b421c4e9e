/* The replicas of the pinset. As in the CRDT, the value with the longer history wins, and a removal
 * ends only the value that its member has seen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "tests/sim/vsim.h"
#include "util/order.h"

/* A stamp has the height of a change, its member, and a last bit that is set by a removal. */
#define STAMP_HEIGHT_SHIFT 4

struct vsim vsim;
struct vsim_counts vsim_counts;

static struct history history;
static const struct vsim_value *history_values[VSIM_CONTENTS_MAX + VSIM_NOTES_MAX];

const char *vsim_time(void)
{
	static char text[40];

	snprintf(text, sizeof(text), "day %d %02d:%02d:%02d", (int)(vsim.now / DAY % 1000),
		 (int)(vsim.now % DAY / HOUR), (int)(vsim.now % HOUR / MINUTE),
		 (int)(vsim.now % MINUTE));
	return text;
}

struct vsim_content *vsim_content_new(uint64_t size, unsigned holders)
{
	struct vsim_content *content = calloc(1, sizeof(*content));
	const unsigned noise[2] = { vsim.n_contents, sim_roll(1u << 30) };

	assert_non_null(content);
	assert_true(vsim.n_contents < VSIM_CONTENTS_MAX);
	content->id = vsim.n_contents;
	content->size = size;
	content->holders = holders;
	content->fetch_s = sim_chance(85) ? 1 + sim_roll(2 * MINUTE) : 1 + sim_roll(3 * HOUR);
	cid_of_block(CODEC_DAG_PB, noise, sizeof(noise), &content->cid);
	vsim.contents[vsim.n_contents++] = content;
	return content;
}

struct vsim_value *vsim_value_new(struct vsim_content *content, const struct vsim_value *from)
{
	struct vsim_value *value = calloc(1, sizeof(*value));

	assert_non_null(value);
	pin_init(&value->pin);
	value->next = vsim.values;
	vsim.values = value;
	value->content = content;
	if (from) {
		assert_int_equal(0, pin_copy(&value->pin, &from->pin));
		value->truth = from->truth;
	}
	value->pin.type = PIN_TYPE_DATA;
	value->pin.max_depth = PIN_DEPTH_RECURSIVE;
	cid_copy(&value->pin.cid, &content->cid);
	return value;
}

/* ---- one replica ---- */

void vsim_set_status(struct vsim_member *member, struct vsim_content *content, enum status status)
{
	struct vsim_row *row = &content->rows[member->index];

	row->status.status = status;
	history.n = 0;
	buf_reset(&history.cids);
	assert_int_equal(0, history_add_pin(&history, &row->value->pin, &row->status));
	row->entry = history.entries[0];
	member->changed[row->value->truth.name] = true;
}

/* This is what notes_keeps and notes_put do. */
static void keep(struct vsim_member *member, const struct vsim_row *row)
{
	const struct vsim_value *value = row->value;
	const enum history_copy copy = history_copy_of(&value->pin, &row->status);
	size_t at = 0;

	if (copy == HISTORY_NO_COPY ||
	    !(version_is_made(&value->info) || version_is_earlier(&value->info)))
		return;
	while (at < member->n_notes && (member->notes[at].value->content != value->content ||
					member->notes[at].value->truth.name != value->truth.name))
		at++;
	assert_true(at < VSIM_NOTES_MAX);
	member->notes[at] = (struct vsim_note){ value, copy == HISTORY_COMPLETE };
	member->n_notes += at == member->n_notes;
}

static void apply(struct vsim_member *member, struct vsim_content *content,
		  const struct vsim_value *value, uint64_t stamp)
{
	struct vsim_row *row = &content->rows[member->index];
	const struct vsim_value *old = row->value;

	if (old)
		member->changed[old->truth.name] = true;
	if (old && !value)
		keep(member, row);
	/* A copy that mv takes to another name is no version of the first name any more. */
	if (old && value && old->truth.name != value->truth.name)
		member->had[old->truth.name] = 0;
	row->status.held = old && value && row->entry.copy != HISTORY_NO_COPY;
	row->value = value;
	row->stamp = stamp;
	if (!value) {
		row->fetch_end = 0;
		return;
	}
	vsim_set_status(member, content,
			vsim_holds(member, content) ? STATUS_PIN_QUEUED : STATUS_REMOTE);
}

static void change(struct vsim_member *member, struct vsim_content *content,
		   const struct vsim_value *value, uint64_t stamp)
{
	if (!content->is_live)
		vsim.live[vsim.n_live++] = content;
	content->is_live = vsim.must_sync = true;
	apply(member, content, value, stamp);
	vsim_oracle_written(content, value, stamp);
}

void vsim_restore(struct vsim_member *member, const struct vsim_value *value)
{
	vsim_say("member %u puts %u: name %u, end %d, pending %lld s, expires in %lld s",
		 member->index, value->content->id, value->truth.name, (int)value->info.end,
		 (long long)value->info.pending_s,
		 (long long)(value->pin.expire_at ? value->pin.expire_at - vsim.now : 0));
	change(member, value->content, value,
	       ++member->height << STAMP_HEIGHT_SHIFT | member->index << 1);
}

void vsim_put(struct vsim_member *member, struct vsim_value *value)
{
	version_info_read(&value->pin, &value->info);
	if (value->pin.expire_at == PIN_TIME_UNSET) {
		value->truth.dated = 0;
	} else if (value->truth.dated == 0) {
		value->truth.dated = vsim.now;
		value->truth.dated_by = member->offset;
	}
	vsim_restore(member, value);
}

void vsim_unpin(struct vsim_member *member, struct vsim_content *content)
{
	vsim_say("member %u unpins %u", member->index, content->id);
	member->height++;
	change(member, content, NULL, content->rows[member->index].stamp | 1);
}

/* ---- replication ---- */

static void learn(struct vsim_member *to, const struct vsim_member *from)
{
	if (to->height < from->height)
		to->height = from->height;
	for (unsigned name = 0; name < VSIM_NAMES; name++)
		if (to->seen[name] < from->seen[name])
			to->seen[name] = from->seen[name];
}

void vsim_sync(void)
{
	struct vsim_member *connected[VSIM_MEMBERS_MAX];
	unsigned n = 0;

	if (!vsim.must_sync)
		return;
	vsim.must_sync = false;
	for (unsigned i = 0; i < vsim.n_members; i++)
		if (vsim.members[i].presence == VSIM_CONNECTED)
			connected[n++] = &vsim.members[i];
	for (unsigned i = 1; i < n; i++)
		learn(connected[0], connected[i]);
	for (unsigned i = 1; i < n; i++)
		learn(connected[i], connected[0]);
	for (unsigned k = 0; n > 1 && k < vsim.n_live; k++) {
		struct vsim_content *content = vsim.live[k];
		const struct vsim_row *best = &content->rows[connected[0]->index];

		for (unsigned i = 1; i < n; i++)
			if (content->rows[connected[i]->index].stamp > best->stamp)
				best = &content->rows[connected[i]->index];
		for (unsigned i = 0; i < n; i++)
			if (content->rows[connected[i]->index].stamp < best->stamp)
				apply(connected[i], content, best->value, best->stamp);
	}
}

/* ---- reading ---- */

static void add_entry(const struct history_entry *entry, const struct vsim_value *value)
{
	history_values[history.n] = value;
	assert_int_equal(0, history_add(&history, entry, &value->pin.cid));
}

const struct history *vsim_history(const struct vsim_member *member, unsigned name)
{
	history.n = 0;
	buf_reset(&history.cids);
	for (unsigned i = 0; i < vsim.n_live; i++) {
		const struct vsim_row *row = &vsim.live[i]->rows[member->index];

		if (row->value && row->value->truth.name == name)
			add_entry(&row->entry, row->value);
	}
	for (size_t i = 0; i < member->n_notes; i++) {
		const struct vsim_note *note = &member->notes[i];
		const struct history_entry entry = {
			.state = HISTORY_KEPT,
			.copy = note->verified ? HISTORY_COMPLETE : HISTORY_HELD,
			.stored = note->value->info.stored,
			.removed = note->value->info.end == VERSION_REMOVED,
		};

		if (note->value->truth.name == name)
			add_entry(&entry, note->value);
	}
	return &history;
}

const struct history_entry *vsim_newest(const struct history *versions,
					const struct history_entry *except)
{
	const struct history_entry *newest = NULL;
	const uint8_t *cids = versions->cids.data;

	for (size_t i = 0; i < versions->n; i++) {
		const struct history_entry *entry = &versions->entries[i];

		if (entry->state != HISTORY_PRESENT || entry == except)
			continue;
		if (!newest || entry->timestamp > newest->timestamp ||
		    (entry->timestamp == newest->timestamp &&
		     bytes_compare(cids + entry->cid_at, entry->cid_len, cids + newest->cid_at,
				   newest->cid_len) < 0))
			newest = entry;
	}
	return newest;
}

const struct vsim_value *vsim_value_of(const struct history_entry *entry)
{
	return entry ? history_values[entry - history.entries] : NULL;
}

const struct vsim_value *vsim_shown(const struct vsim_member *member, unsigned name)
{
	const struct history_entry *newest = vsim_newest(vsim_history(member, name), NULL);

	return newest && !newest->suffixed ? vsim_value_of(newest) : NULL;
}

bool vsim_is_kept(const struct vsim_member *member, const struct vsim_content *content)
{
	for (size_t i = 0; i < member->n_notes; i++)
		if (member->notes[i].value->content == content)
			return true;
	return false;
}

/* ---- memory ---- */

void vsim_forget(void)
{
	unsigned n = 0;

	for (unsigned k = 0; k < vsim.n_live; k++) {
		struct vsim_content *content = vsim.live[k];

		content->is_live = false;
		for (unsigned i = 0; i < vsim.n_members; i++)
			content->is_live |= content->rows[i].value || content->rows[i].has_blocks;
		if (content->is_live)
			vsim.live[n++] = content;
	}
	vsim.n_live = n;
}

void vsim_free(void)
{
	while (vsim.values) {
		struct vsim_value *value = vsim.values;

		vsim.values = value->next;
		pin_deinit(&value->pin);
		free(value);
	}
	for (unsigned i = 0; i < vsim.n_contents; i++)
		free(vsim.contents[i]);
	for (unsigned i = 0; i < vsim.n_members; i++)
		clocks_clear(&vsim.members[i].clocks);
	history_deinit(&history);
}
