/*
 * Starts, stops and restarts libraft, and handles its events.
 *
 * Normal path: on_committed passes each committed entry to apply.h, and raft_node_on_applied
 * reports the changes and completes the proposal.
 *
 * Failures:
 * - libraft or its disk fails: libraft is restarted from disk, with increasing delays.
 * - After such a failure, the log is damaged, or shorter than what the store has seen:
 * PHASE_FAILED, since this peer could vote against entries that it has acknowledged. The next start
 * of the process puts the log aside (bootstrap.c).
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "consensus/raft/entries/image.h"
#include "consensus/raft/raft_node_internal.h"
#include "store/applied.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define RESTART_MS 1000 /* first delay after a failure; doubled each time */
#define FAILURES_MAX 6  /* doublings of that delay */
#define STEADY_MS 60000 /* time without a failure after which the count is reset */

/* ---- committed entries ---- */

static int on_committed(void *arg, uint64_t index, uint64_t term, bool here, const void *entry,
			size_t n)
{
	struct raft_node *node = arg;
	struct entry_head head;
	int status = apply_entry(node->apply, index, term, here, entry, n);

	if (node->core && apply_is_full(node->apply)) /* until raft_node_process finds room again */
		core_pause_entries(node->core, true);
	if (status < 0)
		return status;
	/* A new pinset makes a snapshot due: the log repeats all pins. */
	return fsm_is_job(entry, n) && entry_read_head(entry, n, &head) == 0 && head.replace;
}

static int on_restored(void *arg, void *data, size_t n)
{
	struct raft_node *node = arg;

	return apply_image(node->apply, data, n);
}

static void raft_node_on_applied(void *arg, uint64_t index, struct fsm_report *report)
{
	struct raft_node *node = arg;
	const struct consensus_events *events = node->opt.events;
	bool own = report->head.id.origin == node->peer.id;
	bool awaited = own && atomic_load(&node->replicating) == report->head.load;

	for (uint32_t i = 0; i < report->n_changes; i++) {
		const struct fsm_change *change = &report->changes[i];

		if (change->serial == 0)
			continue;
		if (change->unpin)
			events->pin_del(events->arg, &change->cid, change->serial);
		else
			events->pin_put(events->arg, &change->cid, change->serial);
	}
	if (report->unlisted && !awaited) /* the loader reports its own change */
		events->all_changed(events->arg);
	if (!own && events->others_changed && (report->unlisted || report->record.len > 0))
		events->others_changed(events->arg, report->unlisted ? NULL : &report->record);
	proposals_applied(&node->proposals, report);
	raft_node_wake(node);
}

/* The snapshot may include entries that this peer proposed. */
static void on_loaded(void *arg, bool changed)
{
	struct raft_node *node = arg;
	struct store_applied applied;

	if (store_applied_read(node->opt.store, &applied) == 0) {
		for (uint32_t i = 0; i < applied.n_origins; i++)
			if (applied.origins[i].origin == node->peer.id)
				proposals_skipped(&node->proposals, applied.origins[i].number);
		node->awaits_import = folder_is_later(node->peer.cluster, applied.epoch);
	}
	if (node->core)
		core_forbid_candidacy(node->core, node->awaits_import);
	if (changed)
		node->opt.events->all_changed(node->opt.events->arg);
	raft_node_wake(node);
}

static void on_apply_failed(void *arg, int status, const char *why)
{
	struct raft_node *node = arg;

	node->apply_error = status;
	snprintf(node->why, sizeof(node->why), "%s", why);
	/* Operations that wait for an entry to be applied here would time out anyway. */
	if (status < 0)
		proposals_limit_wait(&node->proposals, 0);
	raft_node_wake(node);
}

/* Pool's thread. */
static int on_image(void *arg, struct spool *ret)
{
	struct raft_node *node = arg;
	struct store_txn *txn;
	int status = apply_wait(node->apply);

	if (status == 0)
		status = store_read(node->opt.store, &txn);
	if (status < 0)
		return status;
	ret->folder = store_folder(node->opt.store);
	status = image_render(txn, ret);
	store_read_end(txn);
	return status;
}

/* ---- libraft ---- */

static int raft_node_on_send(void *arg, const char *address, const struct buf *message,
			     const void *data, size_t len, void *token)
{
	struct raft_node *node = arg;
	struct peerid to;

	if (peerid_parse(address, strlen(address), &to, NULL) < 0)
		return -ENOTCONN;
	return transport_send(node->transport, &to, FRAME_LIBRAFT, message->data, message->len,
			      data, len, token);
}

static void raft_node_on_changed(void *arg)
{
	raft_node_wake(arg);
}

static void raft_node_on_lost(void *arg, uint64_t number)
{
	struct raft_node *node = arg;

	proposals_lost(&node->proposals, number);
	raft_node_wake(node);
}

/* Restarts libraft after a delay that grows with the number of failures. */
static void schedule_restart(struct raft_node *node, const char *why)
{
	snprintf(node->why, sizeof(node->why), "%s", why);
	node->failures += node->failures < FAILURES_MAX;
	node->restart_ms = clock_mono_ms() + (RESTART_MS << node->failures);
	raft_node_wake(node);
}

static void on_failed(void *arg, const char *why)
{
	log_err("raft failed, restarting it: %s", why);
	schedule_restart(arg, why);
}

/* A peer that waits for an imported pinset votes, but does not stand for election. */
int raft_node_open_log(struct raft_node *node, struct err *e)
{
	struct store_applied applied;
	int status = disk_open(path_in(node->opt.folder, FOLDER_DISK).s, &node->disk, e);

	if (status < 0)
		return status;
	status = store_applied_read(node->opt.store, &applied);
	if (status < 0)
		return err_sys(e, status, "reading the applied index");
	node->awaits_import = folder_is_later(node->peer.cluster, applied.epoch);
	node->applied_at_start = applied.index;
	if (applied.logged <= disk_last(node->disk))
		return 0;
	return err_set(e, -EBADMSG,
		       "the log in %s/" FOLDER_DISK " ends with entry %llu instead of %llu",
		       node->opt.folder, (unsigned long long)disk_last(node->disk),
		       (unsigned long long)applied.logged);
}

/* Starts libraft with the data in the folder. */
static int raft_node_start_core(struct raft_node *node, struct err *e)
{
	const struct apply_events apply_events = { .applied = raft_node_on_applied,
						   .loaded = on_loaded,
						   .stuck = on_apply_failed,
						   .arg = node,
						   .self = node->peer.id };
	struct core_options core_options = { .loop = node->opt.loop,
					     .id = node->peer.id,
					     .address = node->address,
					     .config = node->opt.config,
					     .events = { .committed = on_committed,
							 .restored = on_restored,
							 .image = on_image,
							 .send = raft_node_on_send,
							 .changed = raft_node_on_changed,
							 .lost = raft_node_on_lost,
							 .failed = on_failed,
							 .arg = node } };
	int status;

	assert(!node->core && !node->apply && !node->disk);
	status = raft_node_open_log(node, e);
	if (status == 0) {
		status = apply_new(node->opt.store, node->opt.loop, &apply_events, &node->apply);
		if (status < 0)
			err_sys(e, status, "starting raft");
	}
	node->apply_error = 0;
	node->restart_ms = 0;
	node->complete = false;
	node->started_ms = clock_mono_ms();
	core_options.applied = node->awaits_import ? 0 : node->applied_at_start;
	core_options.disk = node->disk;
	if (status == 0)
		status = core_start(&core_options, &node->core, e);
	if (status == 0)
		core_forbid_candidacy(node->core, node->awaits_import);
	raft_node_wake(node);
	return status;
}

void raft_node_state(const struct raft_node *node, struct core_state *ret)
{
	core_state(node->core, ret);
	if (ret->applied < node->applied_at_start)
		ret->applied = node->applied_at_start;
}

static void apply_closed(void *arg)
{
	struct raft_node *node = arg;

	node->apply = NULL;
	disk_close(node->disk);
	node->disk = NULL;
	node->core_stopping = false;
	proposals_lost(&node->proposals, 0);
	raft_node_wake(node);
	node->on_stopped(node);
}

static void core_closed(void *arg)
{
	struct raft_node *node = arg;

	node->core = NULL;
	if (node->apply)
		apply_close(node->apply, apply_closed, node);
	else
		apply_closed(node);
}

void raft_node_stop_core(struct raft_node *node, void (*down)(struct raft_node *node))
{
	assert(!node->core_stopping);
	node->on_stopped = down;
	node->core_stopping = true;
	if (node->apply)
		apply_interrupt(node->apply);
	/* libraft cannot close while a snapshot is being sent. */
	for (size_t i = 0; node->transport && i < node->peerset.n_connected; i++)
		transport_reset_peer(node->transport, &node->peerset.connected[i]);
	if (node->core)
		core_close(node->core, core_closed, node);
	else
		core_closed(node);
}

void raft_node_restart_core(struct raft_node *node)
{
	struct err e = { 0 };
	int status = node->closing ? 0 : raft_node_start_core(node, &e);

	if (status == 0)
		return;
	log_err("could not start raft: %s", e.msg);
	schedule_restart(node, e.msg);
	if (status == -EBADMSG) { /* the damage is permanent */
		node->phase = PHASE_FAILED;
		node->restart_ms = 0;
	}
}

/* Restarts libraft after a failure from disk. */
void raft_node_restart_if_due(struct raft_node *node)
{
	int64_t now = clock_mono_ms();

	if (node->core && node->restart_ms == 0 && now - node->started_ms > STEADY_MS)
		node->failures = 0;
	if (node->restart_ms == 0 || node->core_stopping || now < node->restart_ms)
		return;
	node->restart_ms = 0;
	raft_node_stop_core(node, raft_node_restart_core);
}
