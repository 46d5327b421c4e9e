#include "types/problem_kinds.h"

#include <assert.h>
#include <string.h>

#include "util/container.h"

const struct problem_type *problem_type(enum problem_kind kind)
{
	static const struct problem_type *const tables[] = {
		problem_types_of_peer, problem_types_of_network, problem_types_of_content,
		problem_types_of_kubo, problem_types_of_files,
	};
	size_t i = 0;

	assert(kind < PROBLEM_NR);
	while (i + 1 < ARRAY_LEN(tables) && !tables[i][kind].name)
		i++;
	assert(tables[i][kind].name);
	return &tables[i][kind];
}

enum problem_kind problem_kind_named(const char *name)
{
	enum problem_kind kind = 0;

	while (kind < PROBLEM_NR && strcmp(problem_type(kind)->name, name) != 0)
		kind++;
	return kind;
}

bool problem_is_dismissible(enum problem_kind kind)
{
	for (size_t i = 0; i < PROBLEM_REMEDIES_MAX; i++)
		if (problem_type(kind)->remedies[i].kind == REMEDY_DISMISS)
			return true;
	return false;
}

const char *problem_severity_name(enum problem_severity severity)
{
	static const char *const names[] = {
		[SEVERITY_NOTICE] = "notice",
		[SEVERITY_WARNING] = "warning",
		[SEVERITY_ERROR] = "error",
		[SEVERITY_ALARM] = "alarm",
	};

	return names[severity];
}
