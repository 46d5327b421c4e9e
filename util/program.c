#include "util/program.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum command {
	COMMAND_PINFS,
	COMMAND_KUBO,
	COMMAND_PUBLIC,
	COMMAND_PRIVATE,
	COMMAND_LIMIT,
	COMMAND_MAN,
	COMMAND_NR
};

static const struct {
	const char *installed;  /* This is the command if pinfs is installed. */
	const char *run_option; /* This follows the path of ./run otherwise. */
} forms[COMMAND_NR] = {
	[COMMAND_PINFS] = { "pinfs", "" },
	[COMMAND_KUBO] = { "pinfs-kubo", " --kubo" },
	[COMMAND_PUBLIC] = { "pinfs-kubo public", " --public" },
	[COMMAND_PRIVATE] = { "pinfs-kubo private", " --private" },
	[COMMAND_LIMIT] = { "pinfs-kubo limit", " --limit" },
	[COMMAND_MAN] = { "man", " --man" },
};

static pthread_once_t once = PTHREAD_ONCE_INIT;
static bool by_run;
static char run_commands[COMMAND_NR][PROGRAM_COMMAND_MAX];

static void read_environment(void)
{
	const char *path = getenv("PINFS_RUN");
	char word[QUOTE_WORD_MAX];

	by_run = path && *path;
	if (!by_run)
		return;
	/* A path that is too long for a message is replaced by the one that works in its folder. */
	if (strcmp(quote_shell(path, word, sizeof(word)), "...") == 0)
		snprintf(word, sizeof(word), "./run");
	for (int i = 0; i < COMMAND_NR; i++)
		snprintf(run_commands[i], sizeof(run_commands[i]), "%s%s", word,
			 forms[i].run_option);
}

bool program_started_by_run(void)
{
	pthread_once(&once, read_environment);
	return by_run;
}

static const char *text_of(enum command command)
{
	return program_started_by_run() ? run_commands[command] : forms[command].installed;
}

const char *program_command(void)
{
	return text_of(COMMAND_PINFS);
}

const char *program_kubo_command(void)
{
	return text_of(COMMAND_KUBO);
}

const char *program_public_command(void)
{
	return text_of(COMMAND_PUBLIC);
}

const char *program_private_command(void)
{
	return text_of(COMMAND_PRIVATE);
}

const char *program_limit_command(void)
{
	return text_of(COMMAND_LIMIT);
}

const char *program_man_command(void)
{
	return text_of(COMMAND_MAN);
}
