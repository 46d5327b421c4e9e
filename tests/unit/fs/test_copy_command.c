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

/* Returns whether the command @line, typed in @folder, writes to files/docs/tax/a. */
static bool writes(const char *folder, const char *line)
{
	char words[200];
	const struct copy_command command = { words, strlen(line) + 1, folder, "/home/pinfs",
					      read_link };

	for (size_t i = 0; i < command.n; i++)
		words[i] = (char)(line[i] == ' ' ? 0 : line[i]);
	return copy_command_role(&command, "/docs/tax/a") == COPY_TARGET;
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
