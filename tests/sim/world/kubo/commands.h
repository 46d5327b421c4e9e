/*
 * The commands of Kubo's RPC that a peer uses, answered from a struct node. transport.c brings
 * them here in place of HTTP, so all of ipfs/ but its HTTP client is the real code.
 */
#pragma once

#include "tests/sim/world/kubo/node.h"

#define COMMAND_ARGUMENTS_MAX 2 /* Further ones are ignored. */
#define COMMAND_DONE (-1)

struct command {
	struct node *node;
	char *name;        /* such as "pin/add" */
	const char *query; /* the part of the URL after the question mark */
	char *arguments[COMMAND_ARGUMENTS_MAX];
	struct buf upload; /* the body of the request */

	struct buf output; /* the bytes of the response that have not been sent yet */
	int64_t dialled;   /* the time at which swarm/connect has begun, or 0 */
	bool is_done;
	bool has_failed; /* @output is then an error message in JSON. */

	/* Its entry in the list of diag/cmds. */
	struct list item;
	uint64_t number;
	bool is_running;
	struct cid pinning; /* the tree that it is fetching for a pin, if any */

	/* The number of the collection that repo/gc has begun, or 0, and the time of its end. */
	unsigned collection;
	int64_t collected;
};

/* Creates the command for @url, and lists it as running if the node is. */
struct command *command_begin(struct node *node, const char *url);

/* Does what the command can do now. Returns after which time it can do more, or COMMAND_DONE. */
int64_t command_step(struct command *command);

/* Reports that the upload has grown. Kubo acts at the closing delimiter of a form, without waiting
 * for the end of the request. */
void command_note_upload(struct command *command);

/* Lists the command as ended. Its collection releases the lock, and removes nothing. */
void command_cancel(struct command *command);

/* Gives up the command. The node frees it when it no longer lists it. */
void command_end(struct command *command);

/* Sets the longest time that a block takes from one node to another, beyond the network's delay. */
void commands_set_transfer_time(int64_t duration);
