/* What users do to local copies, to names and to the pinset. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "folders/import/restore.h"
#include "tests/sim/msim.h"

#define COMMON_DATA 2 /* the first bytes are those that several users write */
#define FILE_NAME "note.txt"
#define REPOSITORY_NAME "bare.git"

/* A seed uses some of these groups of paths. "%1" and "%2" stand for @twins. */
static const char *const groups[][4] = {
	{ "a", "b" },
	{ "db", "db-wal" },
	{ "d", "d/a", "d/b" },
	{ "d/e/a", "d/e/b", "g/a" },
	{ "a", "%1", "%2" },
	{ "d/a", "d/%1", "d/%2/a" },
	{ "d/letter.odt", "d/x.sqlite", "d/x.sqlite-journal", "d/x.sqlite-wal" },
	{ "d/.git/HEAD", "d/.git/index", "d/.git/refs/main", "d/.git/objects/a" },
	{ "r.git/HEAD", "r.git/index", "r.git/refs/tags/a", "index" },
	{ "db", "db-wal", "db/a", "db-wal/a" },
	{ "r.git", "r.git/HEAD", "g" },
};
static const char *const folders[] = { "d", "g", "d/e", "d/g", "g/e/g", "r.git" };

/* Names whose hashes begin with the same one or two bytes as that of "a". In a split folder, they
 * are therefore in shards below the first one. */
static char twins[2][16];

static struct msim_list paths;
static bool dates_folders; /* a folder gets a new time when an entry comes or goes */

/* ---- trees ---- */

static struct msim_node *changed(const struct msim_node *node)
{
	struct msim_node *copy = msim_clone(node, sizeof(*node));

	copy->is_changed = true;
	return copy;
}

static struct msim_node *new_node(unsigned data, int64_t time)
{
	const struct msim_node node = { .data = data, .time = time, .is_changed = true };
	struct msim_node *copy = msim_clone(&node, sizeof(node));

	if (time != 0 && !msim_is_link(data))
		copy->mode = data ? 0644 : 0755;
	return copy;
}

/* Returns @root with @node at @path; NULL removes it. Folders on the way replace files. */
static const struct msim_node *put(const struct msim_node *root, const char *path,
				   const struct msim_node *node, int64_t now)
{
	const size_t len = strcspn(path, "/");
	const char *name = msim_clone(path, len);
	const struct msim_node *old;
	struct msim_entry *entries;
	struct msim_node *folder;
	size_t i = 0, n = 0;

	if (len == 0)
		return node;
	folder = root && !root->data ? changed(root) : new_node(0, now);
	old = msim_find(folder, name);
	node = put(old, path + len + (path[len] == '/'), node, now);
	entries = msim_alloc((folder->n_entries + 1) * sizeof(*entries));
	while (i < folder->n_entries && strcmp(folder->entries[i].name, name) < 0)
		entries[n++] = folder->entries[i++];
	if (node)
		entries[n++] = (struct msim_entry){ name, node };
	for (i += old != NULL; i < folder->n_entries; i++)
		entries[n++] = folder->entries[i];
	if (dates_folders && n != folder->n_entries)
		folder->time = now;
	folder->entries = entries;
	folder->n_entries = n;
	return folder;
}

const struct msim_node *msim_without_bases(const struct msim_node *node)
{
	struct msim_node *folder;

	if (node->data)
		return node;
	folder = changed(node);
	folder->base = NULL;
	folder->entries = msim_clone(node->entries, node->n_entries * sizeof(*node->entries));
	for (size_t i = 0; i < node->n_entries; i++)
		folder->entries[i].node = msim_without_bases(node->entries[i].node);
	return folder;
}

/* The path of anything in the tree; "" if that is a file or is empty. */
static const char *any_existing(const struct msim_node *node)
{
	const char *path = "";

	for (unsigned i = 0; i < 2; i++) {
		path = msim_any(&paths);
		if (sim_chance(50) && msim_find(node, path))
			return path;
	}
	for (path = ""; node->n_entries > 0 && (!*path || sim_chance(65));) {
		const struct msim_entry *entry =
		    &node->entries[sim_roll((unsigned)node->n_entries)];

		path = msim_text("%s%s%s", path, *path ? "/" : "", entry->name);
		node = entry->node;
	}
	return path;
}

/* ---- the beginning ---- */

void msim_users_init(void)
{
	for (unsigned i = 0, number = 0; i < ARRAY_LEN(twins); i++) {
		uint64_t difference;

		do {
			const int n = snprintf(twins[i], sizeof(twins[i]), "t%u", number++);

			difference = unixfs_hash(twins[i], (size_t)n) ^ unixfs_hash("a", 1);
		} while (difference >> (64 - (i + 1) * UNIXFS_SHARD_BITS) != 0);
	}
}

static const char *with_twin(const char *path)
{
	const char *mark = strchr(path, '%');

	if (!mark)
		return path;
	return msim_text("%.*s%s%s", (int)(mark - path), path, twins[mark[1] - '1'], mark + 2);
}

static unsigned new_data(void)
{
	return COMMON_DATA + ++msim.n_data;
}

static struct msim_pin *pin_by_hand(const char *name, bool is_file)
{
	const int64_t time = sim_chance(50) ? DAY : 0;
	const unsigned others = sim_chance(5) ? 20 : 0;
	const struct msim_node *tree = new_node(new_data(), time);
	struct msim_pin *pin = msim_alloc(sizeof(*pin));
	struct msim_build build;
	struct link root;

	/* The first file keeps the CIDs of the pins apart. */
	if (!is_file)
		tree = put(NULL, "b", tree, time);
	for (MSIM_EACH(const char, path, paths))
		if (!is_file && sim_chance(70))
			tree = put(tree, path, new_node(new_data(), time), time);
	for (unsigned i = 0; !is_file && i < others; i++)
		tree = put(tree, msim_text("d/file%u", i), new_node(new_data(), time), time);
	msim_build_init(&build, false);
	root = msim_build_tree(&build, tree);
	pin->version = msim_version_new(msim_build_send(&build, &root), name, NULL, NULL);
	pin->time = ++msim.count;
	pin->holders = msim_any_holders();
	build_deinit(&build.build);
	msim_judge_edit(pin->version, &(struct msim_list){ 0 }, false, NULL);
	return pin;
}

void msim_users_begin(void)
{
	const unsigned share = sim_chance(50) ? 20 : 50;

	dates_folders = sim_chance(70);
	msim.has_databases = sim_chance(70);
	for (paths = (struct msim_list){ 0 }; paths.n == 0;)
		for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
			const bool is_used = sim_chance(share);

			for (size_t k = 0; is_used && k < ARRAY_LEN(*groups) && groups[i][k]; k++)
				msim_push(&paths, with_twin(groups[i][k]));
		}
	msim_push(&msim.by_hand, pin_by_hand("site", false));
	msim_push(&msim.by_hand, pin_by_hand("nightly", false));
	msim_push(&msim.by_hand, pin_by_hand("nightly", false));
	if (sim_chance(20))
		msim_push(&msim.by_hand, pin_by_hand(FILE_NAME, true));
}

/* ---- local copies ---- */

static struct msim_copy *find_copy(const struct msim_member *member, const char *name)
{
	for (MSIM_EACH(struct msim_copy, copy, member->copies))
		if (strcmp(copy->key, name) == 0)
			return copy;
	return NULL;
}

static bool is_later(const struct msim_pin *a, const struct msim_pin *b)
{
	return stamp_compare(version_vector_stamp(&a->version->vector),
			     version_vector_stamp(&b->version->vector)) > 0;
}

/* The last version of a removed folder with this name; NULL: there is none. */
static struct msim_pin *find_removed(const struct msim_member *member, const char *name)
{
	struct msim_pin *last = NULL;

	for (MSIM_EACH(struct msim_pin, pin, member->pins)) {
		bool has_ended = pin->version->is_stamped && strcmp(pin->version->name, name) == 0;

		for (MSIM_EACH(struct msim_pin, other, member->pins))
			has_ended =
			    has_ended && !(version_vector_related(&pin->version->vector,
								  &other->version->vector) &&
					   (!other->expires || is_later(other, pin)));
		if (has_ended && (!last || is_later(pin, last)))
			last = pin;
	}
	return last;
}

/* The tree of the result is NULL if the name is new. */
static struct msim_copy *change_copy(struct msim_member *member, const char *name)
{
	struct msim_copy *copy = find_copy(member, name);
	const struct msim_list present = msim_present(member);

	if (copy) {
		copy->is_dirty = true;
		return copy;
	}
	copy = msim_alloc(sizeof(*copy));
	*copy = (struct msim_copy){ .key = name, .name = name, .is_dirty = true };
	msim_push(&member->copies, copy);
	copy->base = msim_shown(member, name);
	if (copy->base) {
		copy->tree = msim_read(copy->base->version->root);
	} else {
		copy->base = find_removed(member, name);
		copy->is_anew = true;
		for (MSIM_EACH(struct msim_pin, pin, present))
			msim_set_join(&copy->beside, &pin->version->past);
	}
	if (copy->base)
		copy->origin = copy->base->version->root;
	if (copy->tree)
		msim_push(&copy->sources, copy->origin);
	return copy;
}

/* ---- edits ---- */

static void write_file(struct msim_member *member, struct msim_copy *copy, const char *path,
		       unsigned data)
{
	const int64_t now = msim_clock(member);

	msim_say(member, "writes %u to %s/%s", data, copy->name, path);
	copy->tree =
	    put(copy->tree, path, new_node(data, sim_chance(70) ? now : MSIM_COPIED_TIME), now);
}

static void change_attributes(struct msim_member *member, struct msim_copy *copy, const char *path)
{
	static const uint32_t modes[] = { 0700, 0750, 0755, 0775, 0707 };
	struct msim_node *node = changed(msim_find(copy->tree, path));

	if (msim_is_link(node->data) || sim_chance(50))
		node->time = msim_clock(member);
	else
		node->mode = modes[sim_roll(ARRAY_LEN(modes))];
	/* A file without a time shows that of its pin, and is then stored with it. */
	if (node->data && node->time == 0)
		node->time = DAY;
	msim_say(member, "sets mode %o and time %lld of %s/%s", node->mode, (long long)node->time,
		 copy->name, path);
	copy->tree = put(copy->tree, path, node, 0);
}

static void move(struct msim_member *member, struct msim_copy *copy, const char *from)
{
	const struct msim_node *node = msim_find(copy->tree, from);
	const char *to = node->data ? msim_any(&paths) : folders[sim_roll(ARRAY_LEN(folders))];
	const int64_t now = msim_clock(member);

	msim_say(member, "moves %s/%s to %s", copy->name, from, to);
	msim_counts.moved_folders += !node->data;
	copy->tree = put(put(copy->tree, from, NULL, now), to, node, now);
}

static void edit_folder(struct msim_member *member, struct msim_copy *copy)
{
	const char *existing = any_existing(copy->tree);
	const struct msim_node *node = msim_find(copy->tree, existing);
	const char *folder = folders[sim_roll(ARRAY_LEN(folders))];
	const int64_t now = msim_clock(member);
	const unsigned dice = sim_roll(100);

	if (dice < 14) {
		change_attributes(member, copy, sim_chance(10) ? "" : existing);
	} else if (dice < 32 && *existing) {
		msim_say(member, "removes %s/%s", copy->name, existing);
		copy->tree = put(copy->tree, existing, NULL, now);
	} else if (dice < 41 && *existing) {
		move(member, copy, existing);
	} else if (dice < 50 && node->data) {
		write_file(member, copy, existing, new_data());
	} else if (dice >= 50 && dice < 55 && !msim_find(copy->tree, folder)) {
		msim_say(member, "creates the folder %s/%s", copy->name, folder);
		copy->tree = put(copy->tree, folder, new_node(0, now), now);
	} else {
		write_file(member, copy, msim_any(&paths),
			   dice >= 88 ? 1 + sim_roll(COMMON_DATA) : new_data());
	}
}

void msim_set_file(struct msim_member *member, const char *name, const char *path, unsigned data)
{
	struct msim_copy *copy = change_copy(member, name);

	copy->tree =
	    put(copy->tree, path, data ? new_node(data, MSIM_COPIED_TIME) : NULL, MSIM_COPIED_TIME);
}

void msim_edit(struct msim_member *member)
{
	static const char *const usual[] = { "site", "new", "nightly", FILE_NAME, REPOSITORY_NAME };
	const char *name = usual[sim_roll(ARRAY_LEN(usual))];
	struct msim_list names = { 0 };
	struct msim_copy *copy;

	for (MSIM_EACH(struct msim_pin, pin, member->pins))
		if (!pin->expires && strcmp(pin->version->name, "nightly") != 0)
			msim_push(&names, pin->version->name);
	if (names.n > 0 && sim_chance(85))
		name = msim_any(&names);
	copy = change_copy(member, name);
	if (!copy->tree && sim_chance(strcmp(name, FILE_NAME) == 0 ? 10 : 97))
		copy->tree = new_node(0, msim_clock(member));
	if (copy->tree && !copy->tree->data)
		edit_folder(member, copy);
	else if (copy->tree && sim_chance(25))
		change_attributes(member, copy, "");
	else
		write_file(member, copy, "",
			   sim_chance(20) ? 1 + sim_roll(COMMON_DATA) : new_data());
}

/* ---- names ---- */

/* A head of whose name the member has no local copy; NULL: there is none. */
static struct msim_pin *any_resting_head(const struct msim_member *member)
{
	const struct msim_list heads = msim_heads(&member->pins);
	struct msim_list resting = { 0 };

	for (MSIM_EACH(struct msim_pin, pin, heads))
		if (!find_copy(member, pin->version->name))
			msim_push(&resting, pin);
	return msim_any(&resting);
}

void msim_rename(struct msim_member *member)
{
	const struct msim_pin *pin = any_resting_head(member);
	struct msim_copy *copy;

	if (!pin || member->is_old)
		return;
	copy = change_copy(member, pin->version->name);
	/* The judge takes a folder either always or never for a repository. */
	copy->name = msim_text("name%u%s", ++msim.count, strstr(copy->key, ".git") ? ".git" : "");
	msim_say(member, "renames %s to %s", copy->key, copy->name);
	msim_counts.renames++;
}

void msim_remove(struct msim_member *member)
{
	const struct msim_pin *head = any_resting_head(member);
	const struct msim_list present = msim_present(member);
	struct msim_list superseded = { 0 };

	if (!head)
		return;
	msim_say(member, "removes %s", msim_label(head->version));
	msim_counts.removals++;
	msim_judge_removed(head->version);
	for (MSIM_EACH(struct msim_pin, pin, present))
		if (pin == head || (strcmp(pin->version->name, head->version->name) == 0 &&
				    heads_removal_supersedes(msim_stamps(head->version),
							     msim_stamps(pin->version))))
			msim_push(&superseded, msim_superseded(member, pin));
	msim_write(member, superseded, (struct msim_list){ 0 });
}

void msim_bring_back(struct msim_member *member)
{
	struct msim_list earlier = { 0 };
	const struct msim_pin *chosen;
	struct msim_copy *copy;

	for (MSIM_EACH(struct msim_pin, pin, member->pins))
		if (pin->expires && msim_is_safe(member, pin))
			msim_push(&earlier, pin);
	chosen = msim_any(&earlier);
	if (!chosen || member->is_old)
		return;
	msim_say(member, "brings back %s", msim_label(chosen->version));
	msim_counts.brought_back++;
	copy = change_copy(member, chosen->version->name);
	copy->tree = msim_read(chosen->version->root);
	copy->is_anew = true;
	msim_push(&copy->sources, chosen->version->root);
}

/* ---- imports ---- */

static bool can_import(const struct msim_member *member)
{
	msim_mark_available(member);
	for (MSIM_EACH(struct msim_pin, pin, member->dump))
		if (!pin->expires && !msim_is_complete(pin->version->root))
			return false;
	return member->dump.n > 0 && member->copies.n == 0;
}

static bool merges_by_name(const struct msim_pin *pin, const struct msim_version *dumped)
{
	return !pin->expires && pin->version->is_stamped &&
	       !version_vector_has_origin(&pin->version->vector) &&
	       strcmp(pin->version->vector.name, dumped->vector.name) == 0;
}

/* Returns whether @pin is a new folder that the dump lacks, and that is about to be merged with the
 * folder of @dumped for its name. */
static bool is_joining(const struct msim_member *member, const struct msim_pin *pin,
		       const struct msim_version *dumped)
{
	bool has_partner = false;

	for (MSIM_EACH(struct msim_pin, other, member->dump))
		if (!other->expires && other->version->is_stamped &&
		    version_vector_related(&other->version->vector, &pin->version->vector))
			return false;
	for (MSIM_EACH(struct msim_pin, other, member->pins))
		has_partner |= merges_by_name(other, dumped) &&
			       version_vector_related(&other->version->vector, &dumped->vector);
	return has_partner && merges_by_name(pin, dumped);
}

/* The versions of the folder of @dumped that the dump lacks. */
static struct msim_list find_undone(const struct msim_member *member,
				    const struct msim_version *dumped)
{
	struct msim_list undone = { 0 };

	for (MSIM_EACH(struct msim_pin, pin, member->pins)) {
		bool is_undone = pin->version->is_stamped &&
				 (version_vector_related(&pin->version->vector, &dumped->vector) ||
				  is_joining(member, pin, dumped));

		for (MSIM_EACH(struct msim_pin, other, member->dump))
			is_undone = is_undone && !msim_covers(other->version, pin->version);
		if (is_undone)
			msim_push(&undone, pin->version);
	}
	return undone;
}

static bool is_superseded(const struct msim_version *version, const struct msim_list *pins)
{
	for (MSIM_EACH(struct msim_pin, pin, *pins))
		if (!pin->expires &&
		    version_vector_supersedes(&pin->version->vector, &version->vector))
			return true;
	return false;
}

static struct restore_versions stamped_among(const struct msim_list *pins)
{
	struct restore_versions versions = { .v = msim_alloc(pins->n * sizeof(*versions.v)) };

	for (MSIM_EACH(struct msim_pin, pin, *pins))
		if (pin->version->is_stamped)
			versions.v[versions.n++] =
			    (struct restore_version){ pin->version->vector, !pin->expires };
	return versions;
}

/* Returns a present pin of the dump with the mark of a restore, if it needs one. */
static struct msim_pin *mark_restore(struct msim_member *member, struct msim_pin *dumped)
{
	const struct msim_version *old = dumped->version;
	const struct msim_list undone = find_undone(member, old);
	struct msim_pin *pin = msim_pin_of(&member->pins, old->root);
	const struct restore restore = { .pin = &old->vector,
					 .dumped = stamped_among(&member->dump),
					 .stored = stamped_among(&member->pins),
					 .now_s = msim_clock(member),
					 .random_bits = msim_actors(member).random(member),
					 .host = member->host };
	struct version_vector vector = { 0 };
	const int r = restore_decide(&restore, &vector);

	assert_in_range(r, 0, 1);
	if (r == 0 && (undone.n == 0 || is_superseded(old, &member->dump)))
		return dumped;
	/* The judge decides whether a restore without a mark is undone. */
	if (r == 0)
		assert_int_equal(0, version_vector_copy(&vector, msim_stamps(old)));
	/* The pin can have its mark from an earlier import. */
	if (r == 0 || !pin ||
	    !stamp_equal(version_vector_stamp(&pin->version->vector),
			 version_vector_stamp(&vector))) {
		pin = msim_clone(dumped, sizeof(*pin));
		pin->version = msim_version_new(
		    old->root, old->name, version_vector_is_empty(&vector) ? NULL : &vector, NULL);
		msim_say(member, "restores %s as %s", msim_label(old), msim_label(pin->version));
		msim_counts.restores++;
		msim_judge_restore(pin->version, old, &undone);
	}
	version_vector_deinit(&vector);
	return pin;
}

/* Makes a dump, or imports the last one. */
void msim_restore(struct msim_member *member)
{
	struct msim_list result = { 0 }, adds = { 0 }, removes = { 0 };

	if (member->is_old)
		return;
	if (!can_import(member)) {
		member->dump = member->pins;
		return;
	}
	msim_say(member, "imports a dump");
	for (MSIM_EACH(struct msim_pin, pin, member->dump))
		msim_push(&result, pin->expires ? pin : mark_restore(member, pin));
	for (MSIM_EACH(struct msim_pin, pin, result))
		if (!msim_contains(&member->pins, pin))
			msim_push(&adds, pin);
	for (MSIM_EACH(struct msim_pin, pin, member->pins)) {
		if (!pin->expires && !msim_contains(&result, pin))
			msim_judge_removed(pin->version);
		if (!msim_pin_of(&result, pin->version->root))
			msim_push(&removes, pin);
	}
	member->dump = (struct msim_list){ 0 };
	msim_write(member, adds, removes);
}
