#include "fs/copy_command.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#define LINKS_MAX 8 /* the symbolic links that are followed in one operand */

/* Returns the rest of @path if that is at or below @folder, and otherwise NULL. */
static const char *below(const char *path, const char *folder)
{
	const size_t n = strlen(folder);

	return strncmp(path, folder, n) == 0 && (!path[n] || path[n] == '/') ? path + n : NULL;
}

/* Appends the component @name of @n bytes to the absolute @path, in which the root is "". Returns
 * false if the result is too long. */
static bool descend(char path[PATH_MAX], const char *name, size_t n)
{
	const size_t len = strlen(path);
	char *slash = strrchr(path, '/');

	if (n == 2 && memcmp(name, "..", n) == 0) {
		if (slash)
			*slash = '\0';
		return true;
	}
	return n == 0 || (n == 1 && *name == '.') ||
	       snprintf(path + len, PATH_MAX - len, "/%.*s", (int)n, name) < (int)(PATH_MAX - len);
}

/* Makes @operand absolute, and follows its links outside the mount. Returns false at a limit. */
static bool resolve(const struct copy_command *command, const char *operand, char ret[PATH_MAX])
{
	char todo[PATH_MAX], target[PATH_MAX], joined[PATH_MAX];
	const char *rest = todo;
	unsigned n_links = 0;

	*ret = '\0';
	if (snprintf(todo, PATH_MAX, "%s/%s", *operand == '/' ? "" : command->folder, operand) >=
	    PATH_MAX)
		return false;
	while (*rest) {
		const size_t n = strcspn(rest, "/");

		if (!descend(ret, rest, n))
			return false;
		rest += n + (rest[n] == '/');
		if (below(ret, command->mountpoint) || !command->read_link(command, ret, target))
			continue;
		if (++n_links > LINKS_MAX ||
		    snprintf(joined, PATH_MAX, "%s/%s", target, rest) >= PATH_MAX)
			return false;
		rest = strcpy(todo, joined);
		if (*target == '/')
			*ret = '\0';
		else
			descend(ret, "..", 2);
	}
	return true;
}

static bool covers(const struct copy_command *command, const char *operand, const char *path)
{
	const char *in_mount, *in_files;
	char absolute[PATH_MAX];

	if (!resolve(command, operand, absolute))
		return false;
	in_mount = below(absolute, command->mountpoint);
	if (!in_mount)
		return false;
	in_files = below(in_mount, "/files");
	if (!in_files)
		in_files = below(in_mount, "/.files");
	return in_files && below(path, in_files);
}

bool copy_command_writes(const struct copy_command *command, const char *path)
{
	const char *end = command->words + command->n;
	bool has_options = true, is_covered = false;

	if (command->n == 0 || end[-1] != '\0')
		return false;
	for (const char *word = command->words + strlen(command->words) + 1; word < end;
	     word += strlen(word) + 1) {
		if (has_options && word[0] == '-') {
			/* With -t or --target-directory, the last operand is a source. */
			if (word[1] == '-' ? word[2] == 't' : strchr(word, 't') != NULL)
				return false;
			has_options = strcmp(word, "--") != 0;
		} else if (is_covered) {
			return false;
		} else {
			is_covered = covers(command, word, path);
		}
	}
	return is_covered;
}
