#include "tests/sim/world/places.h"

#include <stdio.h>
#include <string.h>

#include "tests/sim/world/items.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/scheduler.h"
#include "tests/sim/world/tally.h"

#define REMOVAL 0

/* A name that a write has had in this period. */
struct naming {
	int write; /* or REMOVAL, which only records that a user has changed the folder */
	struct place place;
	const struct machine *machine; /* who gave the name; NULL if it is older than the period */
	const struct machine *mover;   /* who has moved the write away from this name, or NULL */
	int64_t moved;
};

struct rename {
	char from[NAME_BYTES], to[NAME_BYTES];
	const struct machine *machine;
	int64_t time;
	size_t namings_before;
	bool is_certain;
	bool is_move; /* The old name was used again, so the new one can be another folder. */
};

/* The state of the period. Names are zero-terminated, one after the other. */
static struct buf namings, renames, exempt_names, hole_paths;

static struct buf agreed_names, used_names, namesakes;
static struct buf all_namings;     /* struct naming, of all periods */
static struct buf earlier_renames; /* struct rename, of earlier periods */

/* A lost base can be a conflict copy inside its own folder. Its files are then conflict copies of
 * the paths that they had. */
static void leave_linked_base(struct place *place)
{
	const char *below = strchr(place->rest + 1, '/');
	char name[NAME_BYTES];

	if (!below)
		return;
	snprintf(name, sizeof(name), "%.*s", (int)(below - place->rest - 1), place->rest + 1);
	if (names_contain(&used_names, name))
		memmove(place->rest, below, strlen(below) + 1);
}

struct place place_of(const char *path)
{
	const size_t top_length = strcspn(path, "/");
	struct place place = { .is_copy = false };
	char *suffix;

	snprintf(place.top, sizeof(place.top), "%.*s", (int)top_length, path);
	snprintf(place.rest, sizeof(place.rest), "%s", path + top_length);
	place.is_unmerged = strchr(place.top, '~') != NULL;
	place.top[strcspn(place.top, "~")] = '\0';
	while ((suffix = strstr(place.rest, ".conflict-"))) {
		const char *end = suffix + 1 + strcspn(suffix + 1, "./");

		place.is_copy = true;
		memmove(suffix, end, strlen(end) + 1);
	}
	if (place.is_copy)
		leave_linked_base(&place);
	return place;
}

const struct buf *places_ever_used(void)
{
	return &used_names;
}

/* ---- recording ---- */

static bool has_had_path(int write, const char *rest)
{
	each_item (const struct naming, naming, &all_namings)
		if (naming->write == write && strcmp(naming->place.rest, rest) == 0)
			return true;
	return false;
}

void places_add(const struct machine *machine, int write, const char *path)
{
	const struct naming naming = { .write = write,
				       .place = place_of(path),
				       .machine = machine };

	item_add(&namings, &naming);
	if (!has_had_path(write, naming.place.rest))
		item_add(&all_namings, &naming);
	names_include(&used_names, naming.place.top);
}

void places_add_removal(const struct machine *machine, const char *path)
{
	places_add(machine, REMOVAL, path);
}

void places_leave(const struct machine *machine, int write, const char *path)
{
	const struct place left = place_of(path);

	each_item (struct naming, naming, &namings) {
		if (naming->write == write && strcmp(naming->place.top, left.top) == 0 &&
		    strcmp(naming->place.rest, left.rest) == 0 &&
		    naming->place.is_copy == left.is_copy) {
			naming->mover = machine;
			naming->moved = time_running();
		}
	}
	places_add_removal(machine, path);
}

void places_add_rename(const struct machine *machine, const char *from, const char *to)
{
	struct rename rename = { .machine = machine,
				 .time = time_running(),
				 .namings_before = item_count(struct naming, &namings) };

	snprintf(rename.from, sizeof(rename.from), "%s", from);
	snprintf(rename.to, sizeof(rename.to), "%s", to);
	item_add(&renames, &rename);
	names_include(&used_names, to);
}

void places_confirm_rename(void)
{
	item_at(struct rename, &renames, item_count(struct rename, &renames) - 1)->is_certain =
	    true;
}

void places_reuse_name(const char *name)
{
	each_item (struct rename, rename, &renames) {
		if (strcmp(rename->from, name) == 0) {
			rename->is_certain = false;
			rename->is_move = true;
		}
	}
}

void places_recall_renames(void)
{
	each_item (struct rename, rename, &earlier_renames) {
		rename->is_certain = false;
		rename->namings_before = 0;
		item_add(&renames, rename);
	}
	buf_reset(&earlier_renames);
}

void places_doubt_renames(void)
{
	places_recall_renames();
	each_item (struct rename, rename, &renames)
		rename->is_certain = false;
}

void places_doubt_moves(const struct machine *machine, int64_t synced)
{
	each_item (struct naming, naming, &namings)
		if (naming->mover == machine && naming->moved > synced)
			naming->mover = NULL;
	each_item (struct rename, rename, &renames)
		if (rename->machine == machine && rename->time > synced)
			rename->is_certain = false;
}

void places_note_join(const struct machine *machine)
{
	each_item (struct naming, naming, &namings) {
		char *top = naming->place.top;

		if (naming->machine != machine || !names_contain(&agreed_names, top))
			continue;
		snprintf(top + strlen(top), NAME_BYTES - strlen(top), ".%s", machine->name);
		names_include(&used_names, top);
	}
}

void places_exempt(const char *name)
{
	names_include(&exempt_names, name);
}

void places_note_departure(const char *name, bool is_made_again)
{
	const struct machine *founder = NULL;

	if (is_made_again)
		names_include(&namesakes, name);
	if (names_contain(&agreed_names, name))
		return;
	each_item (const struct naming, naming, &namings) {
		if (strcmp(naming->place.top, name) != 0)
			continue;
		if (founder && founder != naming->machine)
			names_include(&namesakes, name);
		founder = naming->machine;
	}
}

bool places_may_keep_suffix(const char *suffixed)
{
	return names_contain(&namesakes, place_of(suffixed).top);
}

/* ---- folders through their renames ---- */

/* Appends all names that the folder @name has had in this period to @ret. */
static void find_aliases(const char *name, struct buf *ret)
{
	size_t length_before = 0;

	names_include(ret, name);
	while (ret->len > length_before) {
		length_before = ret->len;
		each_item (const struct rename, rename, &renames) {
			if (names_contain(ret, rename->from) || names_contain(ret, rename->to)) {
				names_include(ret, rename->from);
				names_include(ret, rename->to);
			}
		}
	}
}

static bool is_same_folder(const char *a, const char *b)
{
	struct buf aliases = BUF_INIT(0);
	bool is_same;

	find_aliases(a, &aliases);
	is_same = names_contain(&aliases, b);
	buf_deinit(&aliases);
	return is_same;
}

bool places_is_old_name(const char *name)
{
	each_item (const struct rename, rename, &renames)
		if (strcmp(rename->from, name) == 0)
			return true;
	return false;
}

bool places_is_rival_name(const struct machine *machine, const char *name)
{
	bool is_foreign = false, is_forked = false;

	each_item (const struct rename, rename, &renames) {
		is_foreign |= rename->machine != machine && strcmp(rename->to, name) == 0;
		each_item (const struct rename, other, &renames)
			is_forked |= other->machine != rename->machine &&
				     strcmp(other->from, rename->from) == 0 &&
				     is_same_folder(rename->from, name);
	}
	return is_foreign && is_forked;
}

bool places_changed_under_old_name(const struct machine *machine, const char *name)
{
	each_item (const struct rename, rename, &renames) {
		/* A rename takes along what its own user has changed before. */
		const size_t first = rename->machine == machine ? rename->namings_before : 0;

		if (!is_same_folder(rename->to, name))
			continue;
		for (size_t i = first; i < item_count(struct naming, &namings); i++) {
			const struct naming *naming = item_at(struct naming, &namings, i);

			if (naming->machine == machine &&
			    strcmp(naming->place.top, rename->from) == 0)
				return true;
		}
	}
	return false;
}

bool places_had_in_folder(int write, const char *name)
{
	each_item (const struct naming, naming, &namings)
		if (naming->write == write && is_same_folder(naming->place.top, name))
			return true;
	return false;
}

bool places_moved_with_folder(int write)
{
	each_item (const struct rename, rename, &renames)
		if (rename->is_move && places_had_in_folder(write, rename->from))
			return true;
	return false;
}

bool places_is_in_former_root(const char *path)
{
	const char *rest = strchr(path, '/');

	return rest && strncmp(rest + 1, path, (size_t)(rest - path)) == 0 &&
	       strncmp(rest + 1 + (rest - path), ".conflict-", strlen(".conflict-")) == 0;
}

bool places_had_below(int write, const char *path)
{
	const struct place place = place_of(path);

	each_item (const struct naming, naming, &namings)
		if (naming->write == write && is_same_folder(naming->place.top, place.top) &&
		    strncmp(naming->place.rest, place.rest, strlen(place.rest)) == 0)
			return true;
	return false;
}

bool places_changed_elsewhere(const struct machine *machine, const char *name)
{
	each_item (const struct naming, naming, &namings)
		if (naming->machine && naming->machine != machine &&
		    is_same_folder(naming->place.top, name))
			return true;
	each_item (const struct rename, rename, &renames)
		if (rename->machine != machine && is_same_folder(rename->from, name))
			return true;
	return false;
}

bool places_any_changed_elsewhere(const struct machine *machine)
{
	buf_each_text (name, &used_names)
		if (places_changed_elsewhere(machine, name))
			return true;
	return false;
}

bool places_is_among(const struct buf *names, const char *name)
{
	buf_each_text (listed, names)
		if (is_same_folder(listed, name))
			return true;
	return false;
}

void places_note_hole(const char *path)
{
	names_include(&hole_paths, path);
}

bool places_has_hole(const struct place *place)
{
	buf_each_text (path, &hole_paths) {
		const struct place hole = place_of(path);

		if (strncmp(place->rest, hole.rest, strlen(hole.rest)) == 0 &&
		    is_same_folder(place->top, hole.top))
			return true;
	}
	return false;
}

/* ---- checking ---- */

static bool is_exempt(const struct place *place)
{
	return places_is_among(&exempt_names, place->top) || places_has_hole(place);
}

/* Returns whether the move of a file or its folder from @from to @to leads from a path of @write to
 * @rest. */
static bool move_leads_to(const char *from, const char *to, int write, const char *rest)
{
	size_t n_from = strlen(from), n_to = strlen(to);
	char former[2 * NAME_BYTES];

	while (n_from > 0 && n_to > 0 && from[n_from - 1] == to[n_to - 1]) {
		n_from--;
		n_to--;
	}
	if (strncmp(rest, to, n_to) != 0)
		return false;
	snprintf(former, sizeof(former), "%.*s%s", (int)n_from, from, rest + n_to);
	return has_had_path(write, former);
}

/* The earlier content of a hole follows that hole through a move. */
static bool is_beside_moved_hole(int write, const struct place *place)
{
	if (!place->is_copy || !is_exempt(place))
		return false;
	each_item (const struct naming, from, &all_namings)
		each_item (const struct naming, to, &all_namings)
			if (from->write == to->write && from->write != REMOVAL &&
			    move_leads_to(from->place.rest, to->place.rest, write, place->rest))
				return true;
	return false;
}

/* Returns whether @naming explains a file at @place, which may be its conflict copy. */
static bool leads_to(const struct naming *naming, const struct place *place)
{
	return strcmp(naming->place.rest, place->rest) == 0 &&
	       is_same_folder(naming->place.top, place->top);
}

static bool has_concurrent_write(int write, const struct place *place,
				 bool (*follows)(int later, int earlier))
{
	each_item (const struct naming, other, &namings)
		if (other->machine && other->write != REMOVAL && other->write != write &&
		    leads_to(other, place) && !follows(other->write, write) &&
		    !follows(write, other->write))
			return true;
	return false;
}

static void check_file(const struct shown *file, bool (*follows)(int later, int earlier))
{
	const struct place place = place_of(file->path);
	bool is_named = false, is_new = false;

	each_item (const struct naming, naming, &namings) {
		if (naming->write != file->write || !leads_to(naming, &place))
			continue;
		/* Only a concurrent change can keep a moved file under its old name. */
		if (naming->mover && !places_changed_elsewhere(naming->mover, place.top))
			continue;
		if (naming->place.is_copy == place.is_copy)
			return;
		is_named = place.is_copy;
		is_new |= naming->machine != NULL;
	}
	if (is_named && is_new && has_concurrent_write(file->write, &place, follows))
		tally(RULE_CONFLICT);
	else if ((is_exempt(&place) && has_had_path(file->write, place.rest)) ||
		 is_beside_moved_hole(file->write, &place))
		tally(NAME_NEEDED);
	else if (!is_named)
		wrong("write %d is at %s, where no user has put it", file->write, file->path);
	else
		wrong("%s is a conflict copy of write %d, but nobody wrote that file at the same "
		      "time",
		      file->path, file->write);
}

/* A folder that all machines knew must not keep the name from which a user has renamed it. */
static void check_folder(const char *name)
{
	each_item (const struct rename, rename, &renames)
		if (rename->is_certain && strcmp(rename->from, name) == 0 &&
		    names_contain(&agreed_names, name))
			wrong("%s has renamed %s to %s, but the folder has its old name",
			      rename->machine->name, rename->from, rename->to);
}

void places_check(const struct buf *tree, bool (*follows)(int later, int earlier))
{
	each_item (const struct shown, entry, tree) {
		const struct place place = place_of(entry->path);
		const bool is_lenient = is_exempt(&place);

		if (entry->access >= ENTRY_BEHIND_HOLE) /* No user can see this name. */
			continue;
		tally(is_lenient ? NAME_LENIENT : RULE_NAME);
		if (entry->write != ENTRY_FOLDER)
			check_file(entry, follows);
		else if (!is_lenient && entry->access == ENTRY_READABLE &&
			 !strpbrk(entry->path, "/~"))
			check_folder(entry->path);
	}
	buf_reset(&namings);
	need(buf_append(&earlier_renames, renames.data, renames.len) == 0);
	buf_reset(&renames);
	buf_reset(&exempt_names);
	buf_reset(&hole_paths);
	buf_reset(&agreed_names);
	each_item (const struct shown, entry, tree) {
		names_include(&agreed_names, place_of(entry->path).top);
		if (entry->write != ENTRY_FOLDER)
			places_add(NULL, entry->write, entry->path);
	}
}
