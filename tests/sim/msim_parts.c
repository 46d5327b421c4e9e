#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/sim/msim_parts.h"

static uint64_t mix(uint64_t hash, uint64_t value)
{
	const uint64_t both[] = { hash, value };

	return unixfs_hash((const char *)both, sizeof(both));
}

static uint64_t mix_text(uint64_t hash, const char *text)
{
	return mix(hash, unixfs_hash(text, strlen(text)));
}

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

size_t msim_unit_len(const char *name)
{
	static const char *const suffixes[] = { "-wal", "-journal" };

	for (size_t i = 0; msim.has_databases && i < ARRAY_LEN(suffixes); i++)
		if (ends_with(name, suffixes[i]))
			return strlen(name) - strlen(suffixes[i]);
	return strlen(name);
}

static const char *real_path(const char *path)
{
	const char *mark = strstr(path, MSIM_CONFLICT);

	if (!mark)
		return path;
	return msim_text("%.*s%s", (int)(mark - path), path,
			 real_path(mark + 1 + strcspn(mark + 1, "./")));
}

bool msim_is_copy(const struct msim_part *part)
{
	return part->real != part->path;
}

bool msim_is_within(const char *path, const char *folder)
{
	const size_t n = strlen(folder);

	return n == 0 || (strncmp(path, folder, n) == 0 && (path[n] == '/' || path[n] == '\0'));
}

bool msim_is_within_unit(const char *path, const char *unit)
{
	const size_t n = strlen(unit);

	return n == 0 || (strncmp(path, unit, n) == 0 &&
			  msim_unit_len(msim_clone(path, n + strcspn(path + n, "/"))) == n);
}

static struct msim_part *add_part(struct msim_list *parts, enum msim_kind kind, const char *path,
				  uint64_t content, const struct msim_node *node)
{
	struct msim_part *part = msim_alloc(sizeof(*part));

	*part = (struct msim_part){ kind, path, real_path(path), content };
	part->place = mix_text(mix(kind, content), path);
	part->subject =
	    kind == PART_ATTRIBUTES ? part->place : mix_text(mix(kind, content), part->real);
	if (node)
		msim_push(&part->nodes, node);
	msim_push(parts, part);
	return part;
}

/* A folder without a mode shows 0755. */
static uint64_t attributes_of(const struct msim_node *node)
{
	if (!node->data)
		return node->mode ? node->mode : 0755;
	return mix(node->mode, (uint64_t)node->time);
}

/* Hashes the names and bytes below a folder into *@content, and all else into *@value. */
static void hash_tree(const struct msim_node *node, bool is_top, uint64_t *content, uint64_t *value)
{
	*content = mix(*content, node->data);
	*value = mix(mix(*value, node->mode), (uint64_t)node->time);
	for (size_t i = 0; i < node->n_entries; i++) {
		const struct msim_entry *entry = &node->entries[i];
		uint64_t *hash = is_top && strcmp(entry->name, "index") == 0 ? value : content;

		*hash = mix_text(*hash, entry->name);
		hash_tree(entry->node, false, hash, value);
	}
	*content = mix(*content, 0);
}

static void add_repository(struct msim_list *parts, const char *path, const struct msim_node *node)
{
	uint64_t content = 0, value = 0;

	hash_tree(node, true, &content, &value);
	add_part(parts, PART_UNIT, path, content, node);
	add_part(parts, PART_ATTRIBUTES, path, content, node)->value = value;
}

/* Adds the unit of the file @name, unless that is not its first one. */
static void add_unit(struct msim_list *parts, const char *prefix, const struct msim_node *folder,
		     const char *name)
{
	const size_t n = msim_unit_len(name);
	struct msim_list files = { 0 };
	uint64_t content = 0;
	struct msim_part *unit;

	for (size_t i = 0; i < folder->n_entries; i++) {
		const struct msim_entry *entry = &folder->entries[i];

		if (!entry->node->data || strncmp(entry->name, name, n) != 0 ||
		    msim_unit_len(entry->name) != n)
			continue;
		if (files.n == 0 && entry->name != name)
			return;
		msim_push(&files, entry);
		content = mix(mix_text(content, entry->name + n), entry->node->data);
	}
	unit = add_part(parts, PART_UNIT, msim_text("%s%.*s", prefix, (int)n, name), content, NULL);
	for (MSIM_EACH(const struct msim_entry, file, files)) {
		const char *path = msim_text("%s%s", prefix, file->name);

		msim_push(&unit->nodes, file->node);
		add_part(parts, PART_ATTRIBUTES, path, content, NULL)->value =
		    attributes_of(file->node);
	}
}

static bool is_repository(const char *name, const struct msim_node *node)
{
	return !node->data && ends_with(real_path(name), ".git");
}

static void add_tree(struct msim_list *parts, const char *path, const struct msim_node *node)
{
	const char *prefix = *path ? msim_text("%s/", path) : "";

	add_part(parts, node->data ? PART_UNIT : PART_FOLDER, path, node->data, node);
	add_part(parts, PART_ATTRIBUTES, path, node->data, NULL)->value = attributes_of(node);
	for (size_t i = 0; i < node->n_entries; i++) {
		const struct msim_entry *entry = &node->entries[i];

		if (entry->node->data)
			add_unit(parts, prefix, node, entry->name);
		else if (is_repository(entry->name, entry->node))
			add_repository(parts, msim_text("%s%s", prefix, entry->name), entry->node);
		else
			add_tree(parts, msim_text("%s%s", prefix, entry->name), entry->node);
	}
}

void msim_add_root(struct msim_list *parts, const char *path, const struct msim_version *version)
{
	const struct msim_node *root = msim_read(version->root);

	if (is_repository(version->name, root))
		add_repository(parts, path, root);
	else
		add_tree(parts, path, root);
}

void msim_find_parts(struct msim_version *version)
{
	add_part(&version->parts, PART_NAME, "", mix_text(0, version->name), NULL);
	msim_add_root(&version->parts, "", version);
}

bool msim_has_part(const struct msim_list *parts, const struct msim_part *part)
{
	for (MSIM_EACH(const struct msim_part, other, *parts))
		if (other->place == part->place && other->value == part->value)
			return true;
	return false;
}

bool msim_has_subject(const struct msim_list *parts, const struct msim_part *part)
{
	for (MSIM_EACH(const struct msim_part, other, *parts))
		if (other->subject == part->subject && other->value == part->value)
			return true;
	return false;
}

struct msim_list msim_parts_of(const struct msim_list *versions)
{
	struct msim_list parts = { 0 };

	for (MSIM_EACH(const struct msim_version, version, *versions))
		for (MSIM_EACH(const struct msim_part, part, version->parts))
			msim_push(&parts, part);
	return parts;
}
