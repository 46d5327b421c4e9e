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
#include "daemon/kubo/kubo_forward.h"
#include "daemon/kubo/kubo_watch.h"
#include "daemon/lockfile.h"
#include "daemon/mountpoint.h"
#include "daemon/repo_dump.h"
#include "daemon/spare.h"
#include "daemon/welcome.h"
#include "fs/fs.h"
#include "util/mbox.h"
#include "util/pace.h"

struct daemon {
	const struct options *opt;
	struct config *config;
	/* The section "fuse", with overrides from the command line. */
	struct fs_config fs_config;
	struct rights rights;
	char config_option[CONFIG_OPTION_MAX]; /* for the messages of the HTTP interfaces */
	struct lockfile lock;
	char *data_folder;
	char *raft_folder;
	struct bootstrap bootstrap;
	struct brought brought;
	struct welcome welcome;
	struct mountpoint mountpoint;
	uv_loop_t loop;
	uv_work_t first_job; /* An empty job that makes libuv start its thread pool. */
	struct mbox mbox;
	struct pace pace;
	struct store *store;
	struct kubo *kubo;
	struct kubo_watch *kubo_watch; /* It is NULL with -o offline. */
	struct kubo_socket kubo_socket;
	struct kubo_forward *kubo_forward; /* It is NULL unless the peer listens at Kubo's port. */
	struct cluster *cluster;
	struct folders *folders;
	struct archive *archive;
	struct consensus *consensus;
	struct network *network; /* The libp2p network, or NULL with -o offline. */
	struct fs *fs;
	struct http_front *front; /* The HTTP servers, or NULL if none is configured. */
	uv_signal_t signals[3];
	unsigned n_signals;
	pthread_t watchdog;  /* The thread that ends the process if the shutdown times out. */
	atomic_bool stopped; /* Tells the watchdog that the shutdown is complete. */
	atomic_bool mounted;
	/* A descriptor of /proc/self/mountinfo, which is polled to detect an unmount. It is -1
	 * without a mount or without /proc. */
	int mounts;
	/* The timer for periodic work; @ticks counts how often it has fired. During the shutdown,
	 * the timer instead polls whether the mount has finished storing the pending changes of
	 * files/. */
	struct pace_timer tick;
	unsigned ticks;
	struct spare spare;
	struct repo_dump repo_dump;
	struct go_start go;
	/* True if the peer runs on folders that it cannot write to. This is only allowed with the
	 * options -o offline,ro. */
	bool no_writing;
	/*
	 * Messages to the event loop:
	 * - @ended reports that the mount has ended.
	 * - @broken reports that the store has failed.
	 * - @costly reports that long read transactions make data.mdb grow, and asks to end them.
	 */
	struct mbox_msg ended, broken, costly;
	/* @loop_open is true once @loop is initialised. @stopping is true once the shutdown has
	 * begun. @watched is true if the watchdog thread was started. */
	bool loop_open, stopping, watched;
	bool has_started;  /* True if all parts of the peer were started. */
	bool was_complete; /* True if the pinset was complete when the cluster began to close. */
	bool failed;       /* True if the store has failed, so the process exits with an error. */
};

/* Returns true if the peer is offline or read-only. Such a peer cannot store changes of files/ in
 * the cluster. So if an earlier run has left changes on the local disk, they remain there ("idle")
 * for the whole of this run. The function does not check whether any such changes exist. */
static inline bool daemon_has_idle_changes(const struct daemon *daemon)
{
	return daemon->opt->offline || daemon->opt->read_only;
}

/* Begins the shutdown, unless it has begun already. The loop ends when all parts are closed. */
void daemon_stop(struct daemon *daemon);

/* Shuts the peer down, runs the loop until that is complete, and frees all members of @daemon. It
 * also cleans up after a start that failed halfway. */
void daemon_close(struct daemon *daemon);
