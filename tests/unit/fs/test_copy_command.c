/* Which files count as the target of cp or mv. */
#include "tests/lib/unit.h"

#include <string.h>

#include "fs/copy_command.h"

static bool read_link(const struct copy_command *command, const char *path, char ret[PATH_MAX])
{
	const bool loops = strcmp(path, "/loop") == 0;

	strcpy(ret, loops ? "/loop" : "pinfs/files/docs");
	return loops || strcmp(path, "/home/Documents") == 0;
}

/* The cache has the folders /old and /new, and two files. /nas caches no names. */
static enum copy_found find(const char *path)
{
	if (strcmp(path, "/old/a") == 0 || strcmp(path, "/old/Documents/tax/a") == 0)
		return COPY_FOUND_UNKNOWN;
	if (strcmp(path, "/old") == 0 || strcmp(path, "/new") == 0 || strcmp(path, "/new/tax") == 0)
		return COPY_FOUND_FOLDER;
	return strcmp(path, "/nas") == 0 ? COPY_FOUND_MOUNT : COPY_FOUND_UNCACHED;
}

/* Returns the command @line, typed in @folder. It is valid until the next call. */
static const struct copy_command *typed(const char *folder, const char *line)
{
	static struct copy_command command;
	static char words[200];

	command = (struct copy_command){ words,         strlen(line) + 1, folder,
					 "/home/pinfs", read_link,        find };
	for (size_t i = 0; i < command.n; i++)
		words[i] = (char)(line[i] == ' ' ? 0 : line[i]);
	return &command;
}

/* Returns whether the command writes to files/docs/tax/a. */
static bool writes(const char *folder, const char *line)
{
	return copy_command_role(typed(folder, line), "/docs/tax/a") == COPY_TARGET;
}

static bool may_overwrite(const char *line)
{
	return copy_command_may_overwrite(typed("/home", line), "/docs/tax/a");
}

TEST(cp_may_overwrite_a_file_unless_its_target_is_known_to_be_new)
{
	assert_false(may_overwrite("cp Documents/tax/a /old/b"));
	assert_false(may_overwrite("cp x Documents/tax/a /new/"));
	assert_false(may_overwrite("cp -a Documents/ /new"));
	assert_true(may_overwrite("cp Documents/tax/a /old/a"));
	assert_true(may_overwrite("cp x Documents/tax/a /old/"));
	assert_true(may_overwrite("cp -a Documents/ /old"));
	assert_true(may_overwrite("cp -a Documents/tax/. /old"));
	assert_true(may_overwrite("cp Documents/tax/a /nas"));
	assert_true(may_overwrite("cp -t /old Documents/tax/a /new"));
	assert_true(may_overwrite("cp --parents Documents/tax/a /new"));
	assert_true(may_overwrite("cp /bound/a /new"));
	assert_true(may_overwrite("cp"));
}

TEST(a_file_at_or_below_the_last_operand_is_a_target)
{
	assert_true(writes("/home", "cp a Documents/tax"));
	assert_true(writes("/home", "cp -p a pinfs/files/docs/tax/a"));
	assert_true(writes("/", "cp backup/docs /home//pinfs/files/ -a"));
	assert_true(writes("/home/pinfs/.files/docs/tax", "mv -- -t a"));
	assert_true(writes("/home/pinfs/.files/other", "cp a b ./../docs/tax"));
}

TEST(a_file_that_may_be_a_source_is_no_target)
{
	assert_false(writes("/home", "cp Documents/tax/a pinfs/files"));
	assert_false(writes("/", "cp a loop"));
	assert_false(writes("/home", "cp -a pinfs/files/docs backup/files/docs"));
	assert_false(writes("/home/pinfs/.files/docs", "mv tax/a ."));
	assert_false(writes("/home/pinfs/.files/docs", "cp -at /backup tax"));
	assert_false(writes("/home/pinfs/.files/docs", "mv --target-directory=/backup tax"));
	assert_false(writes("/home", "cp -a link pinfs/files/doc"));
	assert_false(writes("/home", "cp -a link pinfs2/files/docs"));
	assert_false(writes("/home/pinfs/.files", "cp"));
}
