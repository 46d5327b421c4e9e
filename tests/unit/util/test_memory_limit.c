#include "tests/lib/unit.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/memory_limit.h"
#include "util/path.h"

#define V1 "sys/fs/cgroup/memory"
#define V2 "sys/fs/cgroup"

static struct path root;

static int setup(void **state)
{
	root = path_in(".", "memory-limit-XXXXXX");
	return mkdtemp(root.s) ? 0 : -1;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	return remove(path);
}

static int teardown(void **state)
{
	return nftw(root.s, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

/* Writes a file, and returns the limit that follows. */
static uint64_t limit_with(const char *folder, const char *name, const char *text)
{
	const struct path parent = path_in(root.s, folder), file = path_in(parent.s, name);

	assert_int_equal(0, path_mkdirs(parent.s, 0700, NULL));
	assert_int_equal(0, path_write_atomic(file.s, text, strlen(text), 0600, NULL));
	return memory_limit_in(root.s);
}

TEST_WITH(without_a_lower_limit_the_memory_of_the_machine_counts, setup, teardown)
{
	assert_int_equal(UINT64_MAX, memory_limit_in(root.s));
	assert_int_equal(8192, limit_with("proc", "meminfo", "MemTotal:   8 kB\nMemFree: 1 kB\n"));
	assert_int_equal(8192, limit_with("proc/self", "cgroup", "4:memory:/\n0::/\n"));
	assert_int_equal(8192, limit_with(V2, "memory.max", "max\n"));
	assert_int_equal(8192, limit_with(V2, "memory.high", ""));
	assert_int_equal(8192, limit_with(V1, "memory.limit_in_bytes", "9223372036854771712\n"));
}

TEST_WITH(the_lowest_limit_of_a_cgroup_and_its_ancestors_counts, setup, teardown)
{
	limit_with("proc/self", "cgroup", "0::/slice/service\n");
	assert_int_equal(900, limit_with(V2 "/slice/service", "memory.max", "900\n"));
	assert_int_equal(900, limit_with(V2 "/slice/other", "memory.max", "100\n"));
	assert_int_equal(900, limit_with(V2 "/slice", "memory.max", "950\n"));
	assert_int_equal(800, limit_with(V2 "/slice", "memory.high", "800\n"));
	assert_int_equal(700, limit_with(V2, "memory.max", "700\n"));
}

TEST_WITH(a_container_with_cgroup_v1_has_its_own_limit_and_those_above_it, setup, teardown)
{
	limit_with("proc/self", "cgroup", "10:cpu:/other\n4:memory:/containers/one\n1:pids:/\n");
	assert_int_equal(900, limit_with(V1, "memory.limit_in_bytes", "900\n"));
	assert_int_equal(900, limit_with(V1 "/other", "memory.limit_in_bytes", "100\n"));
	assert_int_equal(800,
			 limit_with(V1, "memory.stat", "rss 1\nhierarchical_memory_limit 800\n"));
}
