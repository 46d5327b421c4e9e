/* Divides a version into the parts that the judge follows. Include after cmocka.h. One thread. */
#pragma once

#include "tests/sim/msim.h"

#define MSIM_CONFLICT ".conflict-"

enum msim_kind {
	PART_NAME,
	PART_FOLDER,
	PART_UNIT, /* the bytes of a file, of a database with its logs, or of a git repository */
	PART_ATTRIBUTES, /* the mode of a folder; the mode and the time of a file or repository */
};

struct msim_part {
	enum msim_kind kind;
	const char *path;
	const char *real; /* the path without the marks of conflict copies */
	uint64_t content; /* a hash; for attributes, that of their unit */
	uint64_t value;   /* for PART_ATTRIBUTES, their value */
	uint64_t place;   /* a hash of the kind, the path and the content */
	uint64_t subject; /* like @place, but hashed with @real, except for attributes */
	struct msim_list nodes;
};

size_t msim_unit_len(const char *name); /* without the "-wal" or "-journal" of a database */
bool msim_is_copy(const struct msim_part *part);
bool msim_is_within(const char *path, const char *folder);
/* Returns whether @path is at or below one of the names that the files of a unit can have. */
bool msim_is_within_unit(const char *path, const char *unit);
/* Appends the parts of the content of @version, as if it were at @path. */
void msim_add_root(struct msim_list *parts, const char *path, const struct msim_version *version);
void msim_find_parts(struct msim_version *version);
bool msim_has_part(const struct msim_list *parts, const struct msim_part *part);
/* Returns whether one of the parts is equal to @part, or is a conflict copy with its bytes. */
bool msim_has_subject(const struct msim_list *parts, const struct msim_part *part);
struct msim_list msim_parts_of(const struct msim_list *versions);
