/* What users do, and the changes of the pinset that follow. The steps are those of
 * folders/versions/new_version.c and folders/import/import_folders.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/sim/vsim.h"

static const struct vsim_value *pin_of(const struct vsim_member *member,
				       const struct vsim_content *content)
{
	return content->rows[member->index].value;
}

static void note_change(struct vsim_member *member, unsigned name)
{
	member->seen[name] = vsim.names[name].last_change = ++vsim.changes;
	vsim.names[name].changed = vsim.now;
}

static void begin_life(unsigned name)
{
	vsim.names[name].life = ++vsim.lives;
	vsim_oracle_began(name);
}

static void expect_shown(const struct vsim_member *member, unsigned name,
			 const struct vsim_content *content)
{
	const struct vsim_value *shown = vsim_shown(member, name);

	if ((shown ? shown->content : NULL) != content)
		vsim_fail("name %u does not show what member %u has just done", name,
			  member->index);
}

/* ---- new versions ---- */

static int64_t next_timestamp(const struct vsim_member *member, unsigned name,
			      const struct vsim_value *base, const struct retention_clock *clock)
{
	const struct history *history = vsim_history(member, name);
	int64_t last = base ? base->pin.timestamp : 0;

	for (size_t i = 0; i < history->n; i++) {
		const struct history_entry *other = &history->entries[i];
		const int64_t time =
		    other->state == HISTORY_PRESENT ? other->timestamp : other->stored;

		last = time > last ? time : last;
	}
	return last < clock->now ? clock->now : last + 1;
}

static void set_name(struct vsim_value *value, unsigned name, int64_t timestamp, bool foreign)
{
	static const char *const texts[VSIM_NAMES] = { "notes", "photos", "site", "letters" };
	struct vsim_name *folder = &vsim.names[name];

	value->pin.name = (struct pin_text){ texts[name], strlen(texts[name]) };
	value->pin.timestamp = timestamp;
	value->truth = (struct vsim_truth){
		.name = name, .order = vsim.changes, .life = folder->life, .foreign = foreign
	};
	if (folder->last_timestamp < timestamp)
		folder->last_timestamp = timestamp;
}

static struct vsim_value *make_present(const struct vsim_member *member, unsigned name,
				       struct vsim_content *content, const struct vsim_value *base,
				       const struct retention_edit *edit)
{
	const struct retention_clock clock = vsim_clock(member);
	const struct vsim_value *same = pin_of(member, content), *options = same ? same : base;
	struct vsim_value *value = vsim_value_new(content, options);

	if (options && options->info.dated > 0)
		value->pin.expire_at = PIN_TIME_UNSET;
	set_name(value, name, next_timestamp(member, name, base, &clock),
		 same && same->truth.foreign);
	if (!same || same->info.has_own_keys || version_is_earlier(&same->info))
		assert_int_equal(0, version_info_clear(&value->pin));
	if (!same || version_is_made(&same->info))
		assert_int_equal(
		    0, retention_describe(&value->pin, base ? &base->info : NULL, edit, &clock));
	return value;
}

static struct vsim_value *make_earlier(const struct vsim_member *member,
				       const struct vsim_value *base, enum version_end end,
				       const struct retention_edit *edit)
{
	const struct retention_clock clock = vsim_clock(member);
	struct vsim_value *value = vsim_value_new(base->content, base);

	assert_int_equal(0, retention_supersede(&value->pin, end, edit, &clock));
	vsim_check_retention(member, base, value, NULL);
	value->truth.earlier = true;
	value->truth.removed = end == VERSION_REMOVED;
	value->truth.endless =
	    base->truth.foreign && (end == VERSION_REPLACED || end == VERSION_MOVED);
	return value;
}

/* The pin that has the name is about to lose it. The next one must not take its place. */
static void suffix_next(struct vsim_member *member, unsigned name)
{
	const struct history *history = vsim_history(member, name);
	const struct vsim_value *next =
	    vsim_value_of(vsim_newest(history, vsim_newest(history, NULL)));
	struct version_info info;
	struct vsim_value *value;

	if (!next || next->info.suffixed)
		return;
	value = vsim_value_new(next->content, next);
	info = next->info;
	info.suffixed = true;
	assert_int_equal(0, version_info_write(&value->pin, &info));
	vsim_put(member, value);
	vsim_counts.suffixes++;
}

/* The member has added the blocks to its Kubo, which holds them until a holder has them. */
static void upload(struct vsim_member *member, struct vsim_content *content)
{
	struct vsim_row *row = &content->rows[member->index];

	content->run = member->run;
	row->has_blocks = true;
	row->unsafe = vsim.now + member->offset;
	member->new_versions++;
}

void vsim_store(struct vsim_member *member, unsigned name, struct vsim_content *content,
		int64_t age_s)
{
	const struct vsim_value *base = vsim_shown(member, name);
	const struct retention_edit edit = { .size = content->size,
					     .age_s = age_s,
					     .returns = pin_of(member, content) != NULL };
	struct vsim_value *present;

	vsim_say("member %u stores %u in name %u", member->index, content->id, name);
	note_change(member, name);
	if (!base)
		begin_life(name);
	else
		vsim.names[name].life = base->truth.life;
	present = make_present(member, name, content, base, &edit);
	vsim_oracle_entered(content, age_s);
	if (base) {
		vsim_oracle_replaced(member, base, content, age_s);
		vsim_put(member, make_earlier(member, base, VERSION_REPLACED, &edit));
		vsim_counts.foreign_edits += base->truth.foreign;
	}
	vsim_put(member, present);
	upload(member, content);
	expect_shown(member, name, content);
	vsim_counts.edits++;
	vsim_counts.returns += edit.returns;
	vsim_counts.offline_edits += member->presence == VSIM_OFFLINE;
	vsim_counts.wrong_clock_edits += member->offset != 0;
}

static void end_name(struct vsim_member *member, unsigned name, enum version_end end)
{
	const struct vsim_value *base = vsim_shown(member, name);

	note_change(member, name);
	suffix_next(member, name);
	vsim_oracle_removed(base->content);
	vsim_put(member, make_earlier(member, base, end, NULL));
	expect_shown(member, name, NULL);
	vsim_counts.foreign_removals += base->truth.foreign;
}

void vsim_remove(struct vsim_member *member, unsigned name)
{
	vsim_say("member %u removes name %u", member->index, name);
	end_name(member, name, VERSION_REMOVED);
	vsim_counts.removals++;
}

void vsim_move(struct vsim_member *member, unsigned from, unsigned to, struct vsim_content *edited)
{
	struct vsim_content *content = vsim_shown(member, from)->content;
	const struct retention_edit edit = { .size = content->size, .returns = true };

	vsim_say("member %u moves name %u to %u", member->index, from, to);
	vsim_counts.moves++;
	if (edited) {
		vsim_store(member, to, edited, 0);
		end_name(member, from, VERSION_MOVED);
		return;
	}
	note_change(member, from);
	note_change(member, to);
	suffix_next(member, from);
	begin_life(to);
	vsim_oracle_entered(content, 0);
	vsim_put(member, make_present(member, to, content, NULL, &edit));
	expect_shown(member, from, NULL);
	expect_shown(member, to, content);
}

void vsim_pin_foreign(struct vsim_member *member, unsigned name, struct vsim_content *content)
{
	struct vsim_value *value = vsim_value_new(content, NULL);

	vsim_say("another program on member %u pins %u as name %u", member->index, content->id,
		 name);
	note_change(member, name);
	begin_life(name);
	set_name(value, name, vsim.now + member->offset, true);
	vsim_oracle_entered(content, 0);
	vsim_put(member, value);
	upload(member, content);
}

/* ---- dumps ---- */

void vsim_export(const struct vsim_member *member, struct vsim_dump *ret)
{
	vsim_say("member %u makes a dump", member->index);
	memset(ret, 0, sizeof(*ret));
	ret->time = vsim.now;
	for (unsigned i = 0; i < vsim.n_live; i++)
		ret->values[vsim.live[i]->id] = pin_of(member, vsim.live[i]);
}

static void import_pin(struct vsim_member *member, const struct vsim_value *stored,
		       const struct vsim_value *dumped, bool merges, bool is_folder)
{
	enum retention_import how = RETENTION_AS_DUMPED;

	if (stored && is_folder)
		how = retention_import(&stored->pin, dumped ? &dumped->pin : NULL, merges,
				       vsim_clock(member).now);
	if (how == RETENTION_DISPLACED) {
		struct vsim_value *value = make_earlier(member, stored, VERSION_DISPLACED, NULL);

		vsim_oracle_imported(stored, value);
		vsim_put(member, value);
		vsim_counts.displaced++;
	} else if (how == RETENTION_AS_DUMPED) {
		vsim_oracle_imported(stored, dumped);
		if (dumped)
			vsim_restore(member, dumped);
		else
			vsim_unpin(member, stored->content);
		vsim_counts.set_back += stored && stored->truth.earlier;
	}
}

void vsim_import(struct vsim_member *member, const struct vsim_dump *dump, bool merges)
{
	bool is_folder[VSIM_NAMES] = { false };

	vsim_say("member %u %s a dump that is %lld s old", member->index,
		 merges ? "merges" : "imports", (long long)(vsim.now - dump->time));
	for (unsigned name = 0; name < VSIM_NAMES; name++)
		note_change(member, name);
	for (unsigned i = 0; i < vsim.n_live; i++) {
		const struct vsim_value *value = pin_of(member, vsim.live[i]);

		if (value && (version_is_made(&value->info) || value->info.replaced > 0))
			is_folder[value->truth.name] = true;
	}
	for (unsigned id = 0; id < vsim.n_contents; id++) {
		const struct vsim_value *stored = pin_of(member, vsim.contents[id]),
					*dumped = dump->values[id];

		/* A merge leaves out the pins that have expired. */
		if (merges && dumped && dumped->pin.expire_at != PIN_TIME_UNSET &&
		    dumped->pin.expire_at <= vsim.now + member->offset)
			continue;
		if (stored != dumped && (dumped || !merges))
			import_pin(member, stored, dumped, merges,
				   stored && is_folder[stored->truth.name]);
	}
	vsim_disturb(vsim.now);
}
