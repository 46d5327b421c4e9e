/* The shutdown of a peer: stores files/, closes the parts in order, and enforces a timeout. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/cluster.h"
#include "daemon/daemon.h"
#include "daemon/daemon_internal.h"
#include "daemon/network.h"
#include "daemon/process.h"
#include "daemon/unstored.h"
#include "http/front.h"
#include "ipfs/kubo.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#define STOP_WITHIN_MS 9000 /* after this time the process exits without waiting any longer */
#define STOP_CHECK_US 10000
#define FLUSH_CHECK_MS 20

static void cluster_drained(void *arg)
{
	struct daemon *d = arg;

	if (d->network)
		network_quiesce(d->network);
	if (d->front)
		http_front_stop(d->front);
	if (d->fs)
		fs_stop(d->fs);
	atomic_store(&d->mounted, false);
	mountpoint_remove(&d->mountpoint);
}

/* Closes one part after the other; each calls this function again when it is closed. */
static void close_next(void *arg)
{
	struct daemon *d = arg;
	struct cluster *cluster = d->cluster;
	struct kubo *kubo = d->kubo;
	struct network *network = d->network;

	if (cluster) {
		d->cluster = NULL;
		cluster_close(cluster, cluster_drained, close_next, d);
	} else if (kubo) {
		d->kubo = NULL;
		kubo_close(kubo, close_next, d);
	} else if (network) {
		d->network = NULL;
		network_close(network, close_next, d);
	} else {
		for (unsigned i = 0; i < d->n_signals; i++)
			uv_close((uv_handle_t *)&d->signals[i], NULL);
		uv_close((uv_handle_t *)&d->tick, NULL);
		mbox_close(&d->mbox);
	}
}

/* A thread of its own, because the loop's joins others, which may wait for a disk that does not
 * answer. */
static void *watchdog(void *arg)
{
	const struct daemon *d = arg;
	int64_t until = clock_mono_ms() + STOP_WITHIN_MS;

	for (; clock_mono_ms() < until; usleep(STOP_CHECK_US))
		if (atomic_load(&d->stopped))
			return NULL;
	log_err("shutdown timed out; exiting now");
	if (atomic_load(&d->mounted))
		fs_detach(d->mountpoint.path);
	mountpoint_remove(&d->mountpoint);
	_exit(EXIT_RUNTIME);
}

/* The peer keeps running until files/ is stored. */
static void on_flush_check(uv_timer_t *t)
{
	struct daemon *d = container_of(t, struct daemon, tick);

	if (d->fs && !fs_flush(d->fs)) {
		uv_timer_start(&d->tick, on_flush_check, FLUSH_CHECK_MS, 0);
		return;
	}
	if (d->fs)
		unstored_log(daemon_has_idle_changes(d) ? d->data_folder : NULL, d->store);
	close_next(d);
}

void daemon_stop(struct daemon *d)
{
	int r;

	if (d->stopping)
		return;
	d->stopping = true;
	process_notify("STOPPING=1\nSTATUS=");
	if (d->fs)
		fs_freeze(d->fs);
	uv_timer_stop(&d->tick);
	spare_stop(&d->spare);
	welcome_stop(&d->welcome);
	brought_stop(&d->brought);
	r = pthread_create(&d->watchdog, NULL, watchdog, d);
	d->watched = r == 0;
	if (r != 0)
		log_warn("could not start the watchdog, so the shutdown has no time limit: %s",
			 strerror(r));
	on_flush_check(&d->tick);
}

void daemon_close(struct daemon *d)
{
	if (d->loop_open) {
		daemon_stop(d);
		uv_run(&d->loop, UV_RUN_DEFAULT);
	}
	fs_free(d->fs); /* files that are still open read the store */
	spare_deinit(&d->spare);
	store_close(d->store);
	if (d->loop_open) {
		mbox_drain(&d->mbox);
		uv_loop_close(&d->loop);
	}
	http_front_free(d->front);
	atomic_store(&d->stopped, true);
	if (d->watched)
		pthread_join(d->watchdog, NULL);
	if (d->mounts >= 0)
		close(d->mounts);
	lockfile_release(&d->lock);
	config_free(d->config);
	go_raft_close(&d->go.raft);
	free(d->data_folder);
	free(d->raft_folder);
	free(d->bootstrap.peers);
	free(d->mountpoint.path);
}
