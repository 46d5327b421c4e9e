/*
 * Ends a peer's part in a cluster: when its state is removed (bootstrap.c), when it was removed
 * from the cluster, or before it joins another one.
 *
 * Normal path: stop libraft, dump the pinset, move the folder raft/ to a backup, write a new
 * identity, empty the store, and start again with that identity.
 *
 * Failures:
 * - The dump or the move fails: nothing was changed.
 * - A later step fails: the old identity is gone, and with it the peer's log and vote. What is left
 *   in the store is moved to a backup at the next start, which completes the reset.
 */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "consensus/raft/raft_node_internal.h"
#include "store/applied.h"
#include "store/export.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define BOOTSTRAP_RETRY_MS 10000 /* delay after a failed bootstrap */

static int clean_store(void *arg)
{
	return store_clean(arg);
}

/* ---- backups ---- */

int reset_archive_log(const struct raft_node *node, struct err *e)
{
	return folder_archive(node->opt.folder, FOLDER_DISK,
			      (unsigned)node->opt.config->backups_rotate, e);
}

/* Writes a complete dump or none. */
static int write_dump(const struct store_txn *txn, const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400), status;

	if (fd < 0)
		return -errno;
	status = export_write(txn, fd, NULL);
	if (status == 0 && fsync(fd) < 0)
		status = -errno;
	close(fd);
	if (status == 0)
		status = path_fsync_parent(path);
	if (status < 0)
		unlink(path); /* frees space if the disk is full */
	return status;
}

int reset_write_dump(struct raft_node *node, const char *name, struct err *e)
{
	const struct path path = path_in(node->opt.folder, name);
	struct store_txn *txn;
	int status = path_mkdirs(node->opt.folder, 0700, e);

	if (status == 0)
		status = store_read(node->opt.store, &txn);
	if (status == 0) {
		/* the read-only file of an interrupted attempt cannot be overwritten */
		unlink(path.s);
		status = write_dump(txn, path.s);
		store_read_end(txn);
	}
	return status < 0 ? err_sys(e, status, "writing %s", path.s) : 0;
}

/* Moves the folder to a backup, or deletes it if it has neither a log nor a dump. */
static int put_aside(const struct raft_node *node, struct err *e)
{
	const char *folder = node->opt.folder;

	if (path_lacks(folder, FOLDER_DISK) && path_lacks(folder, FOLDER_PINSET))
		return folder_delete(folder, e);
	return folder_archive(folder, NULL, (unsigned)node->opt.config->backups_rotate, e);
}

/* Moves the pinset, the log and the identity to a backup of the folder. The peer belongs to no
 * cluster afterwards, and starts a new one if @begins. */
int reset_archive(struct raft_node *node, bool begins, struct err *e)
{
	struct folder_peer identity = node->stored;
	struct store_applied applied;
	uint64_t pins;
	int status = node_read_applied(node, &applied, &pins);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (pins > 0)
		status = reset_write_dump(node, FOLDER_PINSET, e);
	/* If the reset is interrupted after the folder was moved, the next start finds in the
	 * backup whether the peer is to start a cluster. */
	if (status == 0 && identity.begins != begins &&
	    !path_lacks(node->opt.folder, FOLDER_PEER)) {
		identity.begins = begins;
		status = node_identity_write(node, &identity, e);
	}
	if (status == 0)
		status = put_aside(node, e);
	if (status < 0 && path_has(node->opt.folder, FOLDER_PEER))
		return status;
	/* From here on the old identity is invalid, whatever fails: its log and vote are gone. */
	folder_peer_new(&node->opt.self, &identity);
	identity.begins = begins;
	node_identity_set(node, &identity);
	if (status == 0) /* before the store is emptied: a peer with neither would count as new */
		status = folder_write(node->opt.folder, &identity, e);
	if (status < 0)
		return status;
	status = store_run(node->opt.store, clean_store, node->opt.store);
	return status < 0 ? err_sys(e, status, "emptying the store (a backup is in %s.old.0)",
				    node->opt.folder)
			  : 0;
}

int raft_node_start_over(const struct raft_node_options *opt, struct err *e)
{
	struct raft_node node = { .opt = *opt, .lock = PTHREAD_MUTEX_INITIALIZER };
	int status;

	unlink(path_in(opt->config_folder, RAFT_NEW_CLUSTER).s);
	status = reset_archive(&node, false, e);
	return status < 0 ? status : folder_delete(opt->folder, e);
}

int raft_node_archive(const struct raft_node_options *opt, struct err *e)
{
	struct raft_node node = { .opt = *opt, .lock = PTHREAD_MUTEX_INITIALIZER };
	struct store_applied applied;
	struct folder_peer identity;
	int status = store_applied_read(opt->store, &applied);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	unlink(path_in(opt->config_folder, RAFT_NEW_CLUSTER).s);
	/* An unused peer.json would keep the peer from starting a cluster when it returns to raft
	 * mode. */
	if (applied.index == 0)
		return folder_read(opt->folder, &identity, NULL) == 0 &&
			       folder_is_blank(&identity) && folder_is_none(identity.founding)
			   ? put_aside(&node, e)
			   : 0;
	log_warn("the stored pins are those of a raft peer: moved to %s.old.0; to add them to a "
		 "cluster, copy its pinset.json to batch; to replace all pins by them, copy it to "
		 "state/import",
		 opt->folder);
	return raft_node_start_over(opt, e);
}

/* ---- while libraft is stopped ---- */

static void finish_stop_call(struct raft_node *node)
{
	struct loop_call *call = node->stop_call;

	node->stop_call = NULL;
	loop_call_end(call, 0);
}

static void stop_core_call(struct loop_call *call)
{
	struct raft_node *node = call->arg;

	if (node->core_stopping || node->closing) {
		loop_call_end(call, err_set(&call->error, -EBUSY, "raft is stopping; try again"));
		return;
	}
	node->stop_call = call;
	node->restart_ms = 0; /* no restart until the call is done */
	raft_node_stop_core(node, finish_stop_call);
}

static void restart_core_call(struct loop_call *call)
{
	struct raft_node *node = call->arg;

	node->peer = node->stored;
	raft_node_announce(node);
	proposals_end(&node->proposals);
	node->proposals.origin = node->peer.id;
	node->peerset.want_join = false;
	node->peerset.lost = NULL;
	node->failures = 0;
	node->restart_ms = 0;
	node->phase = folder_is_blank(&node->peer) ? PHASE_BLANK : PHASE_MEMBER;
	if (node->phase == PHASE_MEMBER)
		raft_node_restart_core(node);
	else if (node->peer.begins)
		node->resume_ms = clock_mono_ms() + BOOTSTRAP_RETRY_MS;
	raft_node_wake(node);
	loop_call_end(call, 0);
}

int raft_node_with_core_stopped(struct raft_node *node,
				int (*fn)(struct raft_node *node, void *arg, struct err *e),
				void *arg, struct err *e)
{
	struct loop_call call = { .fn = stop_core_call, .arg = node };
	int status;

	if (node->opt.offline)
		return fn(node, arg, e);
	if (loop_call(&node->mbox, &call) < 0)
		return err_set(e, call.status, "%s", call.error.msg);
	status = fn(node, arg, e);
	call.fn = restart_core_call;
	loop_call(&node->mbox, &call);
	return status;
}

static int run_stopped(struct raft_node *node)
{
	struct err *e = &node->peerset.error;
	int status;

	*e = (struct err){ 0 };
	status = raft_node_with_core_stopped(node, node->peerset.stopped_fn, NULL, e);
	if (status < 0 && status != -EEXIST)
		log_err("could not %s: %s", node->peerset.purpose, e->msg);
	return status;
}

void raft_node_run_stopped(struct raft_node *node,
			   int (*fn)(struct raft_node *node, void *none, struct err *e),
			   const char *purpose, void (*done)(struct raft_node *node, int status))
{
	node->peerset.stopped_fn = fn;
	node->peerset.purpose = purpose;
	raft_node_run_task(node, run_stopped, done);
}

/* ---- resets ---- */

int reset_removed(struct raft_node *node, void *none, struct err *e)
{
	return reset_archive(node, false, e);
}

/* Checks again, since an operation in progress may have added pins. */
int reset_if_empty(struct raft_node *node, void *none, struct err *e)
{
	struct store_applied applied;
	uint64_t pins;
	int status = node_read_applied(node, &applied, &pins);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	return pins == 0 ? reset_archive(node, false, e) : reset_refuse_join(e);
}

int reset_refuse_join(struct err *e)
{
	return err_set(
	    e, -EEXIST,
	    "this peer already belongs to a cluster; to join another one, first reset this peer "
	    "with rm -r state, which removes its pins and folders and leaves a dump in backups/");
}

/* ---- before joining a cluster ---- */

/* Ensures that the store is empty or has the pins of @cluster. */
int reset_foreign_pinset(struct raft_node *node, const uint8_t cluster[16], struct err *e)
{
	struct store_applied applied;
	uint64_t pins;
	int status = node_read_applied(node, &applied, &pins);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (folder_same_cluster(applied.epoch, cluster) || (applied.index == 0 && pins == 0))
		return 0;
	log_warn("the stored pinset does not belong to the cluster in %s: restoring it from the "
		 "log or from other peers",
		 node->opt.folder);
	status = reset_write_dump(node, FOLDER_PINSET, e);
	if (status == 0) {
		status = store_run(node->opt.store, clean_store, node->opt.store);
		if (status < 0)
			err_sys(e, status, "emptying the store");
	}
	return status;
}

/* The store remembers the length of a log that is in a backup now. */
static int forget_log_length(struct raft_node *node, struct err *e)
{
	struct store_applied applied;
	int status = store_applied_read(node->opt.store, &applied);

	if (status == 0 && applied.logged > 0) {
		applied.logged = 0;
		status = node_write_applied(node, &applied);
	}
	return status < 0 ? err_sys(e, status, "joining a cluster") : 0;
}

int reset_for_join(struct raft_node *node, const uint8_t cluster[16], struct err *e)
{
	int status = reset_archive_log(node, e);

	if (status == 0)
		status = reset_foreign_pinset(node, cluster, e);
	return status < 0 ? status : forget_log_length(node, e);
}
