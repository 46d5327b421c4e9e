#include "daemon/subcommand.h"

#include <stdio.h>
#include <strings.h>

#include "util/container.h"
#include "util/program.h"
#include "util/quote.h"

#define SYNONYMS_MAX 6

/* What a user wants who types one of the words, and the command for it in a running peer. */
struct guess {
	const char *words[SYNONYMS_MAX];
	const char *purpose, *command;
};

static const struct guess guesses[] = {
	{ { "backup", "save", "archive", "snapshot" },
	  "make a backup",
	  "echo FOLDER > ~/pinfs/archive/save" },
	{ { "restore", "recover" }, "restore a backup", "echo FOLDER > ~/pinfs/archive/restore" },
	{ { "check", "verify" }, "check a backup", "echo FOLDER > ~/pinfs/archive/check" },
	{ { "heal", "repair" },
	  "heal content from a backup",
	  "echo FOLDER > ~/pinfs/archive/heal" },
	{ { "prune" }, "prune a backup", "echo FOLDER > ~/pinfs/archive/prune" },
	{ { "export", "dump" }, "save the list of pins", "cp ~/pinfs/state/export FILE" },
	{ { "import" }, "replace all pins by those of a list", "cp FILE ~/pinfs/state/import" },
	{ { "add", "copy", "cp", "pin", "share", "sync" },
	  "store a folder",
	  "cp -r FOLDER ~/pinfs/files/" },
	{ { "ls", "list" }, "list your files", "ls ~/pinfs/files/" },
	{ { "status" }, "see what is wrong", "cat ~/pinfs/health/problems" },
	{ { "stop", "umount", "unmount" }, "end the peer", "fusermount3 -u ~/pinfs" },
};

static const struct guess *find_guess(const char *word)
{
	for (const struct guess *guess = guesses; guess < guesses + ARRAY_LEN(guesses); guess++)
		for (size_t i = 0; i < SYNONYMS_MAX && guess->words[i]; i++)
			if (strcasecmp(word, guess->words[i]) == 0)
				return guess;
	return NULL;
}

void subcommand_print_hint(const char *word, const char *mountpoint)
{
	const struct guess *guess = word ? find_guess(word) : NULL;
	char quoted[QUOTE_WORD_MAX];

	if (!guess)
		return;
	quote_print(stderr,
		    "Hint: pinfs has no subcommand \"%s\". To %s, type this while %s runs: %s",
		    word, guess->purpose, program_command(), guess->command);
	if (mountpoint)
		quote_print(stderr,
			    "Here, \"%s\" is only the label of a mount, which hides the files in "
			    "its folder until you run: fusermount3 -u %s",
			    word, quote_shell(mountpoint, quoted, sizeof(quoted)));
}
