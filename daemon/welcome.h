/*
 * Prints the messages that follow a start: where the user's files are, whether the bootstrap peers
 * (those of --bootstrap or of the invitation) are reachable, and when the peer has joined the
 * cluster. Failures also go to the log.
 *
 * Threads: only the event loop's thread.
 * Ownership: the caller owns the struct. welcome_stop frees its contents.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "daemon/bootstrap.h"
#include "daemon/config/config.h"
#include "util/buf.h"

struct brought;
struct cluster;
struct folders;
struct fs;
struct network;

/* The objects that these options point to must stay valid until welcome_stop. */
struct welcome_options {
	uv_loop_t *loop;
	const struct config *config;
	struct cluster *cluster;
	struct folders *folders;
	struct network *network; /* The peer's network, or NULL with -o offline. */
	struct fs *fs;
	const struct brought *brought;
	const char *mountpoint; /* The path of the mount, or NULL with --no-mount. */
	const struct bootstrap *bootstrap;
	/* Called once, at the first of three events: the peer has joined, all dials to bootstrap
	 * peers have failed, or 5 s have passed. Without a network or without bootstrap peers,
	 * welcome_start makes the call at once. May be NULL. */
	void (*answered)(void *arg);
	void *arg;
};

/* The state of the startup messages. A zeroed struct may be passed to welcome_stop. */
struct welcome {
	struct welcome_options opt;
	uv_timer_t timer;
	/* @is_running is true while @timer watches the join. @has_joined is true once the peer has
	 * joined. @has_explained is true once the reasons for a slow join were logged. */
	bool is_running, has_joined, has_explained;
	size_t n_failed; /* The number of bootstrap peers whose dial has failed. */
	/* @start_ms is the time at which welcome_start was called. @joined_ms is the time at which
	 * the peer joined. Both use the event loop's clock (uv_now). */
	uint64_t start_ms, joined_ms;
	struct buf said; /* The lines that were already printed, to avoid repeating them. */
};

/* Prints the first messages, dials the bootstrap peers, and starts watching the progress of the
 * join. Keep @welcome allocated until the event loop has ended, because the loop's callbacks can
 * still use the struct after welcome_stop. */
void welcome_start(struct welcome *welcome, const struct welcome_options *opt);

/* Stops watching the join, without calling welcome_options.answered. It is safe to call this
 * function twice, or for a peer that had no cluster to join. */
void welcome_stop(struct welcome *welcome);
