#include "tests/sim/world/chosen.h"

#include <stdio.h>

#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/tally.h"

/* What one machine says about one name. The masks have a bit for each enum choice. */
struct line {
	enum choice shown;
	unsigned attempted; /* Unacknowledged choices, which a restart can still reveal. */
	unsigned ever;
	bool may_inherit; /* The folder can arrive under this name, and bring a choice along. */
};

struct folder {
	char name[NAME_BYTES];
	size_t family; /* It is equal for the names that renames connect. */
	struct line lines[MACHINES_MAX], backups[MACHINES_MAX];
};

static struct buf folders;
static bool has_choices;

/* The result is valid until the next call. */
static struct folder *folder_of(const char *name)
{
	struct folder added = { .family = item_count(struct folder, &folders) };

	snprintf(added.name, sizeof(added.name), "%.*s", (int)strcspn(name, "~"), name);
	each_item (struct folder, folder, &folders)
		if (strcmp(folder->name, added.name) == 0)
			return folder;
	item_add(&folders, &added);
	return item_at(struct folder, &folders, added.family);
}

/* ---- events ---- */

void chosen_attempt(const struct machine *machine, const char *name, enum choice choice)
{
	struct line *line = &folder_of(name)->lines[machine->index];

	has_choices = true;
	line->attempted |= 1u << choice;
	line->ever |= 1u << choice;
}

void chosen_done(const struct machine *machine, const char *name, enum choice choice)
{
	struct line *line = &folder_of(name)->lines[machine->index];

	/* Once the folder has arrived, `auto` must last too. */
	line->may_inherit &= judge_may_change_under(NULL);
	line->shown = choice;
	line->attempted = 0;
}

void chosen_note_rename(const char *from, const char *to)
{
	const size_t family = folder_of(from)->family, joining = folder_of(to)->family;

	each_item (struct folder, folder, &folders) {
		if (folder->family == joining)
			folder->family = family;
		each_machine (machine)
			folder->lines[machine->index].may_inherit |= folder->family == family;
	}
}

void chosen_note_old_versions(void)
{
	each_item (struct folder, folder, &folders)
		each_machine (machine)
			folder->lines[machine->index].may_inherit = true;
}

void chosen_note_backup(const struct machine *machine)
{
	each_item (struct folder, folder, &folders)
		folder->backups[machine->index] = folder->lines[machine->index];
}

void chosen_note_restore(const struct machine *machine, const struct machine *source)
{
	each_item (struct folder, folder, &folders) {
		const unsigned ever = folder->lines[source->index].ever;

		folder->lines[machine->index] = folder->backups[source->index];
		folder->lines[machine->index].ever = ever;
	}
	chosen_note_old_versions();
}

/* ---- rule 14 ---- */

/* Returns the mask of the choices that @machine has ever had for the other names of @folder. */
static unsigned find_inheritance(const struct machine *machine, const struct folder *folder)
{
	unsigned choices = 0;

	each_item (const struct folder, relative, &folders)
		if (relative != folder && relative->family == folder->family)
			choices |= relative->lines[machine->index].ever;
	return choices;
}

static void check_line(const struct machine *machine, struct folder *folder, enum choice shown)
{
	struct line *line = &folder->lines[machine->index];

	if (line->shown != CHOICE_AUTO)
		tally(RULE_CHOICE);
	if (shown == line->shown)
		return;
	if (line->attempted >> shown & 1) {
		line->attempted |= 1u << line->shown;
	} else if (line->shown == CHOICE_AUTO && line->may_inherit &&
		   (find_inheritance(machine, folder) >> shown & 1)) {
		tell("status/keep of %s now has \"%s %s\"", machine->name, choice_word(shown),
		     folder->name);
		tally(RULE_CHOICE_RENAMED);
	} else {
		wrong("status/keep of %s says \"%s %s\", but the choice was \"%s\"", machine->name,
		      choice_word(shown), folder->name, choice_word(line->shown));
	}
	line->shown = shown;
	line->ever |= 1u << shown;
}

static enum choice find_choice(const struct buf *lines, const char *name)
{
	each_item (const struct named_choice, line, lines)
		if (strcmp(line->name, name) == 0)
			return line->choice;
	return CHOICE_AUTO;
}

static void check_machine(struct machine *machine)
{
	static struct buf lines;

	if (!has_choices || !peer_of(machine) || machine->is_frozen ||
	    machine->syncs_until_freeze != 0)
		return;
	need(files_list_choices(machine, &lines) == 0);
	each_item (const struct named_choice, line, &lines)
		folder_of(line->name);
	each_item (struct folder, folder, &folders)
		check_line(machine, folder, find_choice(&lines, folder->name));
}

void chosen_check(void)
{
	each_machine (machine)
		check_machine(machine);
}

/* ---- questions ---- */

bool chosen_any(void)
{
	return has_choices;
}

enum choice chosen_for(const struct machine *machine, const char *name)
{
	return folder_of(name)->lines[machine->index].shown;
}

bool chosen_keeps(const struct machine *machine, const char *name)
{
	const enum choice choice = chosen_for(machine, name);

	return choice == CHOICE_AUTO ? !peer_is_on_demand(machine) : choice == CHOICE_YES;
}

static bool has_ever_said(const struct machine *machine, const char *name, enum choice choice)
{
	const struct folder *folder = folder_of(name);

	return (folder->lines[machine->index].ever | find_inheritance(machine, folder)) >> choice &
	       1;
}

bool chosen_may_have_kept(const struct machine *machine, const char *name)
{
	return !peer_is_on_demand(machine) || has_ever_said(machine, name, CHOICE_YES);
}

bool chosen_has_declined(const struct machine *machine, const char *name)
{
	return has_ever_said(machine, name, CHOICE_NO);
}

unsigned chosen_count_keepers(const char *name)
{
	unsigned n = 0;

	each_machine (machine)
		n += is_member(machine) && chosen_keeps(machine, name);
	return n;
}

enum choice chosen_for_version(struct machine *machine, const struct cid *version)
{
	static struct buf heads;

	buf_reset(&heads);
	if (has_choices && peer_of(machine))
		files_list_heads(machine, &heads);
	check_machine(machine);
	each_item (const struct top, head, &heads)
		if (cid_equal(&head->version, version))
			return chosen_for(machine, head->name);
	return CHOICE_AUTO;
}
