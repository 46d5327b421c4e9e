#include "content/overlay/databases.h"

#include <string.h>

size_t unit_stem_length(const char *name)
{
	const size_t n = strlen(name);

	for (size_t i = 1; i < UNIT_FILES; i++) {
		const size_t suffix = strlen(unit_suffixes[i]);

		if (n > suffix && strcmp(name + n - suffix, unit_suffixes[i]) == 0)
			return n - suffix;
	}
	return n;
}

struct stamp unit_born(const struct unit *unit)
{
	struct stamp born = { 0 };

	for (size_t i = 0; i < UNIT_FILES; i++)
		if (is_present(&unit->files[i]))
			born = stamp_later(born, unit->files[i].stamps.born);
	return born;
}

/* Descends to the block with the first bytes of a file. No program that adds files to IPFS builds a
 * tree that is deeper than the limit. */
static int has_header(struct build *build, struct link link)
{
	for (unsigned depth = 0; link.cid && depth < BUILD_DEPTH_MAX; depth++) {
		struct known_block *known;
		const int r = build_load(build, &link, &known);

		if (r < 0)
			return r;
		if (known->summary.has_sqlite_header)
			return 1;
		link = known->first_part;
	}
	return 0;
}

int unit_is_database(struct build *build, const struct unit *unit)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < UNIT_FILES; i++)
		if (i != UNIT_SHM)
			r = has_header(build, unit->files[i].link);
	return r;
}

int unit_file_is_trace(struct build *build, enum unit_file file, const struct stamped_entry *entry)
{
	struct summary summary;
	int r;

	if (!is_present(entry))
		return 1;
	if (file != UNIT_SHM && file != UNIT_WAL)
		return 0;
	r = stamped_summary(build, entry, &summary);
	if (r < 0)
		return r;
	return !summary.is_folder && (file == UNIT_SHM || summary.is_empty);
}

int unit_has_only_traces(struct build *build, const struct unit *unit)
{
	int r = 1;

	for (enum unit_file i = 0; r == 1 && i < UNIT_FILES; i++)
		r = unit_file_is_trace(build, i, &unit->files[i]);
	return r;
}
