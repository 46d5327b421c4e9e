/*
 * The objects of a running peer. daemon.c creates them, and daemon_stop.c closes and frees them.
 * Private to these two files. Call the functions on the main thread, which runs the event loop.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

#include "daemon/bootstrap.h"
#include "daemon/brought.h"
#include "daemon/go_store.h"
#include "daemon/lockfile.h"
#include "daemon/mountpoint.h"
#include "daemon/spare.h"
#include "daemon/welcome.h"
#include "fs/fs.h"
#include "util/mbox.h"

struct daemon {
	const struct options *opt;
	struct config *config;
	struct fs_config fs_config;
	struct rights rights;
	struct lockfile lock;
	char *data_folder;
	char *raft_folder;
	struct bootstrap bootstrap;
	struct brought brought;
	struct welcome welcome;
	struct mountpoint mountpoint;
	uv_loop_t loop;
	uv_work_t first_job;
	struct mbox mbox;
	struct store *store;
	struct kubo *kubo;
	struct cluster *cluster;
	struct consensus *consensus;
	struct network *network; /* NULL: offline */
	struct fs *fs;
	struct content *content;  /* It belongs to @fs. */
	struct http_front *front; /* NULL: no interface is in service.json */
	uv_signal_t signals[3];
	unsigned n_signals;
	pthread_t watchdog; /* runs while the peer stops */
	atomic_bool stopped;
	atomic_bool mounted;
	int mounts; /* readable when any mount has changed; -1: there is no mount, or no /proc */
	uv_timer_t tick;
	unsigned ticks;
	struct spare spare;
	struct go_start go;
	bool no_writing; /* the folders are read-only, and need not be written (-o offline,ro) */
	struct mbox_msg ended, broken, costly;
	bool loop_open, stopping, watched;
	bool failed; /* the store failed: exit with an error */
};

/* Whether this run leaves the changes of files/ alone that an earlier one has not stored. */
static inline bool daemon_has_idle_changes(const struct daemon *daemon)
{
	return daemon->opt->offline || daemon->opt->read_only;
}

/* Begins the shutdown, unless it has begun already. The loop ends when all parts are closed. */
void daemon_stop(struct daemon *daemon);

/* Shuts the peer down, runs the loop until that is complete, and frees all members of @daemon. It
 * also cleans up after a start that failed halfway. */
void daemon_close(struct daemon *daemon);
