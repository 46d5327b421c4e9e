/*
 * A *chain* is a call that consists of others, and makes one at a time. Its struct begins with a
 * struct kubo_chain. The module is private to ipfs/, and runs on the loop's thread.
 */
#pragma once

#include "ipfs/kubo_call.h"

struct kubo_chain {
	struct kubo_call call;
	struct kubo_call *request; /* the running call */
	bool is_cancelled;
	const char *failure; /* It begins the text of an error that has no text of its own. */
	void (*deinit)(void *chain);
};

/* Allocates a zeroed chain of @size bytes, or returns NULL. @deinit frees what the chain owns. */
void *kubo_chain_new(struct kubo *kubo, size_t size, const char *failure, void (*deinit)(void *),
		     kubo_done done, void *arg);

/* Returns @r, the result of starting the first request, and frees @chain if that is an error. */
int kubo_chain_start(struct kubo_chain *chain, int r, struct kubo_call **ret_call);

/* Reports the result of the chain @arg, and frees it. @e may be NULL. This is a kubo_done. */
void kubo_chain_end(void *arg, int status, const struct err *e);

/* Ends @chain and returns true if @status is an error, or the chain was cancelled. */
bool kubo_chain_end_if_failed(struct kubo_chain *chain, int status, const struct err *e);
