/*
 * What files/ needs on an offline peer, which shows all that this machine has, and writes nothing.
 * It reads the blocks from the files of Kubo's repository, and the unstored changes from the redo
 * log. The repairs that follow a replay of the log are made only in memory.
 *
 * Threads: see each function.
 */
#pragma once

#include <stdatomic.h>

#include "content/content.h"
#include "content/overlay/redo.h"
#include "util/path.h"

#define OFFLINE_REPOSITORIES 2

struct offline {
	const char *data_folder; /* has the redo log; NULL unless the peer runs offline */
	/* The repositories in which blocks are searched. They need not belong to the configured
	 * Kubo, because a block with the right hash is right wherever it comes from. */
	struct path repositories[OFFLINE_REPOSITORIES];
	size_t n_repositories;
	struct redo_disk disk; /* reads the files of the log, and writes nothing */
	/* Why unstored changes are missing or damaged. It is set once, before @has_problem. */
	struct err problem;
	atomic_bool has_problem;
};

/* Initializes content->offline. Call it after durable_init, and before any thread runs. */
void offline_init(struct content *content, const struct content_options *opt);

/* Replays and verifies the redo log. The caller holds content.lock. */
void offline_load_log(struct content *content);

/* Reads a block like kubo_disk_read, but returns -ENETDOWN if no repository has it. Any thread may
 * call it. */
int offline_read_block(const struct offline *offline, const struct cid *cid, uint8_t **ret,
		       size_t *ret_n, struct err *e);
