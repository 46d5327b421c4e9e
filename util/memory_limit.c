/* uv_get_constrained_memory of libuv 1.44 knows neither cgroup v2 nor ancestors. */
#include "util/memory_limit.h"

#include <stdlib.h>
#include <string.h>

#include "util/buf.h"
#include "util/container.h"
#include "util/path.h"

#define FILE_BYTES_MAX ((size_t)64 << 10)

/* A file that each cgroup has, and that states a limit in bytes. */
struct limit_file {
	const char *hierarchy; /* the text before the cgroup's path in /proc/self/cgroup */
	const char *mount, *name;
	const char *key; /* the text before the number */
};

static const struct limit_file limit_files[] = {
	{ "\n0::", "sys/fs/cgroup", "memory.max", "" },
	{ "\n0::", "sys/fs/cgroup", "memory.high", "" },
	{ ":memory:", "sys/fs/cgroup/memory", "memory.limit_in_bytes", "" },
	/* This figure of cgroup v1 includes the ancestors that a container cannot see. */
	{ ":memory:", "sys/fs/cgroup/memory", "memory.stat", "\nhierarchical_memory_limit " },
};

/* Reads a file into @text, and returns what follows @key there, or NULL. The first line follows a
 * newline like all others. */
static char *read_after(const char *folder, const char *name, const char *key, struct buf *text)
{
	char *found;

	if (buf_byte(text, '\n') < 0 ||
	    path_read(path_in(folder, name).s, FILE_BYTES_MAX, text, NULL) < 0 ||
	    buf_byte(text, '\0') < 0)
		return NULL;
	found = strstr((char *)text->data, key);
	return found ? found + strlen(key) : NULL;
}

/* Lowers *@limit to the number after @key in a file, which counts units of @unit bytes. A word such
 * as "max" is no limit. */
static void lower_to_file(uint64_t *limit, const char *folder, const char *name, const char *key,
			  uint64_t unit)
{
	struct buf text = BUF_INIT(0);
	const char *digits = read_after(folder, name, key, &text);
	const uint64_t number = digits ? strtoull(digits, NULL, 10) : 0;

	if (number > 0 && number <= *limit / unit)
		*limit = number * unit;
	buf_deinit(&text);
}

/* A container can have its own cgroup at the mount point, although the path is that of the host. So
 * the way up continues where a folder is missing. */
static void lower_to_cgroups(uint64_t *limit, const char *root, const struct limit_file *file)
{
	const struct path mount = path_in(root, file->mount);
	struct buf text = BUF_INIT(0);
	char *group = read_after(root, "proc/self/cgroup", file->hierarchy, &text);

	for (char *end = group ? strchr(group, '\n') : NULL; end; end = strrchr(group, '/')) {
		*end = '\0';
		lower_to_file(limit, path_in(mount.s, group).s, file->name, file->key, 1);
	}
	buf_deinit(&text);
}

uint64_t memory_limit_in(const char *root)
{
	uint64_t limit = UINT64_MAX;

	lower_to_file(&limit, root, "proc/meminfo", "\nMemTotal:", 1024);
	for (size_t i = 0; i < ARRAY_LEN(limit_files); i++)
		lower_to_cgroups(&limit, root, &limit_files[i]);
	return limit;
}

uint64_t memory_limit(void)
{
	return memory_limit_in("");
}
