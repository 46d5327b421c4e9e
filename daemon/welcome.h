/*
 * Answers on the terminal what the command line has asked for: where the files are, whether the
 * peers of --bootstrap can be reached, and when this peer has joined. Failures also go to the log.
 * Loop's thread.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "daemon/bootstrap.h"
#include "daemon/config.h"
#include "util/buf.h"

struct brought;
struct cluster;
struct fs;
struct network;

/* The pointers stay valid until welcome_stop. */
struct welcome_options {
	uv_loop_t *loop;
	const struct config *config;
	struct cluster *cluster;
	struct network *network; /* It is NULL for a peer that is offline. */
	struct fs *fs;
	const struct brought *brought;
	const char *mountpoint; /* It is NULL with --no-mount. */
	const struct bootstrap *bootstrap;
	/* This is called once, when the caller has its answer, or has waited long enough for it. It
	 * may be NULL. */
	void (*answered)(void *arg);
	void *arg;
};

/* Zeros are a welcome that has not started. */
struct welcome {
	struct welcome_options opt;
	uv_timer_t timer;
	bool is_running, has_joined, has_explained;
	size_t n_failed; /* So many of the peers could not be dialled. */
	uint64_t start_ms, joined_ms;
	struct buf said; /* These problems were printed. */
};

/* @welcome must outlive the loop. */
void welcome_start(struct welcome *welcome, const struct welcome_options *opt);
void welcome_stop(struct welcome *welcome);
