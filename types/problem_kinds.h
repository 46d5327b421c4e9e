/*
 * What each kind of problem is called, how severe it is, what pinfs says about it, and what helps.
 * The tables are in problems/. They are constant, so any thread may use them.
 *
 * The texts of reports are templates with these placeholders:
 *
 *   {pins}               the fact "pins"; a list has commas, and a peer has its name too
 *   {pins|pin|pins}      the first word if that number is 1, and otherwise the second one
 *   {path:word}          the fact as one word of a shell command
 *   {if x}...{end}       text only if the fact "x" exists, and is not false, 0 or empty
 *   {unless x}...{end}   the opposite; conditions cannot be nested
 *   {command}, {harm}    these fields of the remedy
 *   {@pinfs}, {@kubo}, {@private}, {@public}, {@limit}   the commands of util/program.h
 *
 * Invariants, which tests/unit/http/problems.mjs checks for all kinds:
 * - A remedy that destroys or publishes something comes after all safe ones.
 * - Such a remedy has a @harm, and its text says that something is lost or published.
 * - No full stop follows a command, because users would paste it as a part of a path.
 */
#pragma once

#include "types/problem.h"

/* tests/lint/kinds.py copies these comments to the manual. */
enum problem_severity {
	SEVERITY_NOTICE,  /* The state is intended, or ends by itself. */
	SEVERITY_WARNING, /* All works, but something is unsafe or will fail. */
	SEVERITY_ERROR,   /* Something does not work. */
	SEVERITY_ALARM,   /* Data is lost or damaged, or will be lost unless a user acts. */
};

/* The web page chooses its links and buttons by this alone. */
enum remedy_kind {
	REMEDY_MANUAL, /* A person follows the text. */
	REMEDY_SHOW_FAILED_PINS,
	REMEDY_SHOW_PEERS,
	REMEDY_SHOW_SPACE,
	REMEDY_DISMISS,
	REMEDY_REPIN,
	REMEDY_RESTORE_REMOVED,
	REMEDY_REWIND, /* It brings back the folders that have vanished. */
	REMEDY_IMPORT,
	REMEDY_ALLOW_REMOVALS,
	REMEDY_REMOVE_PEER,
	REMEDY_COLLECT,
	REMEDY_KEEP,
};

enum remedy_effect {
	EFFECT_SAFE,
	EFFECT_DESTROYS,
	EFFECT_PUBLISHES
};

struct remedy {
	/* What joins @text to the line of health/problems, or NULL if that line lacks the remedy.
	 */
	const char *lead;
	const char *text;
	const char *command; /* It runs in the mounted folder. It may be NULL. */
	enum remedy_kind kind;
	enum remedy_effect effect;
	const char *harm; /* It completes "This ...", and names what is lost or published. */
	/* The words on the web page. Without them, the page has @text for REMEDY_MANUAL, and only a
	 * link or a button for the other kinds. */
	const char *page;
	/* The remedy is offered only with the fact @when, and not with the fact @unless. */
	const char *when, *unless;
};

#define PROBLEM_REMEDIES_MAX 7

struct problem_type {
	const char *name; /* Scripts rely on it. */
	enum problem_severity severity;
	const char *text;                             /* what is wrong, without advice */
	struct remedy remedies[PROBLEM_REMEDIES_MAX]; /* An unused one has no text. */
	const char *page; /* the words on the web page, if they differ from @text */
	/* tests/lint/kinds.py reads the next two fields from the source, and writes them to "Kinds"
	 * in docs/problems.md. So they must be plain literals. They are no templates. */
	const char *meaning; /* one or two sentences with the usual cause, but without remedies */
	const char *see;     /* a page or section of the manual that helps, or NULL */
};

/* Returns the row of @kind. */
const struct problem_type *problem_type(enum problem_kind kind);

/* Returns the kind with this name, or PROBLEM_NR. */
enum problem_kind problem_kind_named(const char *name);

/* Returns whether users can dismiss such a problem. It is then about the past, and has a period. */
bool problem_is_dismissible(enum problem_kind kind);

/* Returns "notice", "warning", "error" or "alarm". */
const char *problem_severity_name(enum problem_severity severity);

/* The end of a pipeline that makes any version of Kubo delete pinned blocks, in the same way as
 * kubo_block_rm_damaged. */
#define COMMAND_BLOCK_RM "ipfs cid format -v 1 --mc cbor | xargs -r ipfs block rm -f"
/* This replaces `ipfs repo verify --drop` in a Kubo that lacks the option. */
#define COMMAND_OLD_VERIFY_DROP "ipfs repo verify | grep -o 'baf[a-z2-7]*' | " COMMAND_BLOCK_RM

/* ---- for the tables ---- */

/* Each kind has its row in one of these. */
extern const struct problem_type problem_types_of_peer[PROBLEM_NR],
    problem_types_of_network[PROBLEM_NR], problem_types_of_content[PROBLEM_NR],
    problem_types_of_kubo[PROBLEM_NR], problem_types_of_files[PROBLEM_NR];

/* The fields of remedies that several kinds have. */
#define DESTROYS(words) .effect = EFFECT_DESTROYS, .harm = (words)
#define DISMISSES(name) .command = "echo " name " > health/dismiss", .kind = REMEDY_DISMISS
#define COLLECTS                                                                                   \
	.command = "echo 1 > ipfs/gc", .kind = REMEDY_COLLECT,                                     \
	DESTROYS("deletes all unpinned content here, also this machine's own copies of removed "   \
		 "folders")
#define SHOWS_SPACE .command = "echo count > ipfs/space; cat ipfs/space", .kind = REMEDY_SHOW_SPACE

/* Whole remedies for a lack of space. tracker_add_limit_facts adds the facts of RAISES_LIMIT. */
/* clang-format off */
#define SEES_SPACE { ". ", "See what takes the space with `{command}`", SHOWS_SPACE }
#define SEES_SPACE_IF_LACKING \
	{ ". ", "See what takes the space with `{command}`", SHOWS_SPACE, .when = "lacks_space" }
#define RAISES_LIMIT \
	{ ". ", "The disk has more room: let the limit follow it with `{command}`", \
	  .command = "{@limit} auto", .when = "limit_can_follow" }, \
	{ ". ", "Raise the limit with `{command}`", \
	  .command = "{@limit} SIZE", .when = "limit_can_grow" }, \
	{ ". ", "If the disk has room, raise Datastore.StorageMax", .when = "foreign_repository" }
#define FREES_SPACE \
	{ ". ", "To free space, run `{command}`, which {harm}", .command = "echo NAME > ipfs/free", \
	  .page = "To make room, free the space of a folder", \
	  DESTROYS("deletes the earlier versions of that folder") }
/* clang-format on */
