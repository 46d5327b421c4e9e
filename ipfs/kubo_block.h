/*
 * A single request for a block, from which kubo_evidence.c builds kubo_block_get and
 * kubo_block_stat. It is private to ipfs/, and runs on the loop's thread.
 */
#pragma once

#include "ipfs/kubo.h"

enum kubo_block_command {
	KUBO_BLOCK_GET,
	KUBO_BLOCK_STAT,
};

/* Works like kubo_data_done. If Kubo has run the command, and that has failed with -EREMOTEIO,
 * @words is its message. Otherwise it is NULL, as after a refusal or an error of a proxy. */
typedef void (*kubo_block_answered)(void *arg, int status, struct buf *data, const struct err *e,
				    const char *words);

/* Sends @command for @cid, and checks the hash of a block that arrives. Returns 0 or -errno. */
int kubo_block_request(struct kubo *kubo, enum kubo_block_command command, const struct cid *cid,
		       bool local, int64_t timeout_ms, kubo_block_answered answered, void *arg,
		       struct kubo_call **ret_call);
