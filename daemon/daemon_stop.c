/* The shutdown of a peer: stores files/, closes the parts in order, and enforces a timeout. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/archive.h"
#include "cluster/cluster.h"
#include "cluster/safety/complete.h"
#include "daemon/daemon.h"
#include "daemon/daemon_internal.h"
#include "daemon/network.h"
#include "daemon/process.h"
#include "daemon/unstored.h"
#include "folders/folders.h"
#include "http/front.h"
#include "ipfs/kubo.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#define STOP_WITHIN_MS 9000 /* after this time the process exits without waiting any longer */
#define STOP_CHECK_US 10000
#define DRAIN_CHECK_MS 20

static void cluster_drained(void *arg)
{
	struct daemon *daemon = arg;

	if (daemon->network)
		network_quiesce(daemon->network);
	if (daemon->front)
		http_front_stop(daemon->front);
	if (daemon->fs)
		fs_stop(daemon->fs);
	atomic_store(&daemon->mounted, false);
	mountpoint_remove(&daemon->mountpoint);
}

/* Closes the next part of the peer. Each part calls this function again when it is closed. */
static void close_next(void *arg)
{
	struct daemon *daemon = arg;
	struct cluster *cluster = daemon->cluster;
	struct kubo *kubo = daemon->kubo;
	struct network *network = daemon->network;

	if (cluster) {
		daemon->cluster = NULL;
		cluster_close(cluster, cluster_drained, close_next, daemon);
	} else if (kubo) {
		daemon->kubo = NULL;
		kubo_close(kubo, close_next, daemon);
	} else if (network) {
		daemon->network = NULL;
		network_close(network, close_next, daemon);
	} else {
		for (unsigned i = 0; i < daemon->n_signals; i++)
			uv_close((uv_handle_t *)&daemon->signals[i], NULL);
		uv_close((uv_handle_t *)&daemon->tick.timer, NULL);
		mbox_close(&daemon->mbox);
	}
}

/* Ends the process if the shutdown times out. It needs its own thread, because the loop's thread
 * joins other threads, which may hang on an unresponsive disk. */
static void *watchdog(void *arg)
{
	const struct daemon *daemon = arg;
	int64_t until = clock_mono_ms() + STOP_WITHIN_MS;

	for (; clock_mono_ms() < until; usleep(STOP_CHECK_US))
		if (atomic_load(&daemon->stopped))
			return NULL;
	log_err("shutdown timed out; exiting now");
	if (atomic_load(&daemon->mounted))
		fs_detach(daemon->mountpoint.path);
	mountpoint_remove(&daemon->mountpoint);
	_exit(EXIT_RUNTIME);
}

/* The peer runs until the command of archive/ has ended, and files/ is stored. */
static void on_drain_check(uv_timer_t *timer)
{
	struct daemon *daemon = container_of(timer, struct daemon, tick.timer);
	const bool has_command = daemon->archive && !archive_drain(daemon->archive);

	pace_note_work(&daemon->pace);
	if ((daemon->folders && !folders_drain(daemon->folders)) || has_command) {
		uv_timer_start(timer, on_drain_check, DRAIN_CHECK_MS, 0);
		return;
	}
	if (daemon->fs)
		unstored_log(daemon_has_idle_changes(daemon) ? daemon->data_folder : NULL,
			     daemon->store);
	daemon->was_complete = daemon->has_started && cluster_complete(daemon->cluster, NULL) == 0;
	close_next(daemon);
}

void daemon_stop(struct daemon *daemon)
{
	int r;

	if (daemon->stopping)
		return;
	daemon->stopping = true;
	process_notify("STOPPING=1\nSTATUS=");
	if (daemon->fs)
		fs_freeze(daemon->fs);
	if (daemon->folders)
		folders_freeze(daemon->folders, daemon->has_started);
	pace_timer_stop(&daemon->tick);
	spare_stop(&daemon->spare);
	repo_dump_stop(&daemon->repo_dump);
	kubo_watch_tick(daemon->kubo_watch); /* A short run also remembers its Kubo. */
	welcome_stop(&daemon->welcome);
	brought_stop(&daemon->brought);
	r = pthread_create(&daemon->watchdog, NULL, watchdog, daemon);
	daemon->watched = r == 0;
	if (r != 0)
		log_warn("could not start the watchdog, so the shutdown has no time limit: %s",
			 strerror(r));
	on_drain_check(&daemon->tick.timer);
}

void daemon_close(struct daemon *daemon)
{
	if (daemon->loop_open) {
		daemon_stop(daemon);
		uv_run(&daemon->loop, UV_RUN_DEFAULT);
	}
	kubo_forward_stop(daemon->kubo_forward);
	fs_free(daemon->fs); /* files that are still open read the store */
	folders_free(daemon->folders);
	if (daemon->was_complete)
		repo_dump_finish(&daemon->repo_dump);
	spare_deinit(&daemon->spare);
	store_close(daemon->store);
	if (daemon->loop_open) {
		mbox_drain(&daemon->mbox);
		uv_loop_close(&daemon->loop);
	}
	http_front_free(daemon->front);
	kubo_watch_free(daemon->kubo_watch);
	archive_free(daemon->archive);
	atomic_store(&daemon->stopped, true);
	if (daemon->watched)
		pthread_join(daemon->watchdog, NULL);
	if (daemon->mounts >= 0)
		close(daemon->mounts);
	if (daemon->config)
		kubo_socket_detach(daemon->config->folder, &daemon->kubo_socket);
	lockfile_release(&daemon->lock);
	config_free(daemon->config);
	go_raft_close(&daemon->go.raft);
	free(daemon->data_folder);
	free(daemon->raft_folder);
	free(daemon->bootstrap.peers);
	free(daemon->mountpoint.path);
}
