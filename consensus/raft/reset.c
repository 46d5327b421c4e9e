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

int reset_archive_log(const struct raft_node *r, struct err *e)
{
	return folder_archive(r->opt.folder, FOLDER_DISK, (unsigned)r->opt.config->backups_rotate,
			      e);
}

/* Writes a complete dump or none. */
static int write_dump(const struct store_txn *t, const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400), status;

	if (fd < 0)
		return -errno;
	status = export_write(t, fd, NULL);
	if (status == 0 && fsync(fd) < 0)
		status = -errno;
	close(fd);
	if (status < 0)
		unlink(path); /* frees space if the disk is full */
	return status;
}

int reset_write_dump(struct raft_node *r, const char *name, struct err *e)
{
	const struct path path = path_in(r->opt.folder, name);
	struct store_txn *t;
	int status = path_mkdirs(r->opt.folder, 0700, e);

	if (status == 0)
		status = store_read(r->opt.store, &t);
	if (status == 0) {
		/* the read-only file of an interrupted attempt cannot be overwritten */
		unlink(path.s);
		status = write_dump(t, path.s);
		store_read_end(t);
	}
	return status < 0 ? err_sys(e, status, "writing %s", path.s) : 0;
}

/* Moves the folder to a backup, or deletes it if it has neither a log nor a dump. */
static int put_aside(const struct raft_node *r, struct err *e)
{
	const char *folder = r->opt.folder;

	if (!path_has(folder, FOLDER_DISK) && !path_has(folder, FOLDER_PINSET))
		return folder_delete(folder, e);
	return folder_archive(folder, NULL, (unsigned)r->opt.config->backups_rotate, e);
}

/* Moves the pinset, the log and the identity to a backup of the folder. The peer belongs to no
 * cluster afterwards, and starts a new one if @begins. */
int reset_archive(struct raft_node *r, bool begins, struct err *e)
{
	struct folder_peer p = r->stored;
	struct store_applied a;
	uint64_t pins;
	int status = node_read_applied(r, &a, &pins);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (pins > 0)
		status = reset_write_dump(r, FOLDER_PINSET, e);
	/* If the reset is interrupted after the folder was moved, the next start finds in the
	 * backup whether the peer is to start a cluster. */
	if (status == 0 && p.begins != begins && path_has(r->opt.folder, FOLDER_PEER)) {
		p.begins = begins;
		status = node_identity_write(r, &p, e);
	}
	if (status == 0)
		status = put_aside(r, e);
	if (status < 0 && path_has(r->opt.folder, FOLDER_PEER))
		return status;
	/* From here on the old identity is invalid, whatever fails: its log and vote are gone. */
	folder_peer_new(&r->opt.self, &p);
	p.begins = begins;
	node_identity_set(r, &p);
	if (status == 0) /* before the store is emptied: a peer with neither would count as new */
		status = folder_write(r->opt.folder, &p, e);
	if (status < 0)
		return status;
	status = store_run(r->opt.store, clean_store, r->opt.store);
	return status < 0 ? err_sys(e, status, "emptying the store (a backup is in %s.old.0)",
				    r->opt.folder)
			  : 0;
}

int raft_node_start_over(const struct raft_node_options *opt, struct err *e)
{
	struct raft_node r = { .opt = *opt, .lock = PTHREAD_MUTEX_INITIALIZER };
	int status;

	unlink(path_in(opt->config_folder, RAFT_NEW_CLUSTER).s);
	status = reset_archive(&r, false, e);
	return status < 0 ? status : folder_delete(opt->folder, e);
}

int raft_node_archive(const struct raft_node_options *opt, struct err *e)
{
	struct raft_node r = { .opt = *opt, .lock = PTHREAD_MUTEX_INITIALIZER };
	struct store_applied a;
	struct folder_peer p;
	int status = store_applied_read(opt->store, &a);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	unlink(path_in(opt->config_folder, RAFT_NEW_CLUSTER).s);
	if (a.index == 0) /* an unused peer.json would keep the peer from starting a cluster when it
			     returns to raft mode */
		return folder_read(opt->folder, &p, NULL) == 0 && folder_is_blank(&p) &&
			       folder_is_none(p.founding)
			   ? put_aside(&r, e)
			   : 0;
	log_warn("the stored pins are those of a raft peer: moved to %s.old.0; to import them, "
		 "copy its pinset.json to state/import",
		 opt->folder);
	return raft_node_start_over(opt, e);
}

/* ---- while libraft is stopped ---- */

static void finish_stop_call(struct raft_node *r)
{
	struct loop_call *c = r->stop_call;

	r->stop_call = NULL;
	loop_call_end(c, 0);
}

static void stop_core_call(struct loop_call *c)
{
	struct raft_node *r = c->arg;

	if (r->core_stopping || r->closing) {
		loop_call_end(c, err_set(&c->error, -EBUSY, "raft is stopping; try again"));
		return;
	}
	r->stop_call = c;
	r->restart_ms = 0; /* no restart until the call is done */
	raft_node_stop_core(r, finish_stop_call);
}

static void restart_core_call(struct loop_call *c)
{
	struct raft_node *r = c->arg;

	r->peer = r->stored;
	raft_node_announce(r);
	proposals_end(&r->proposals);
	r->proposals.origin = r->peer.id;
	r->peerset.want_join = false;
	r->peerset.lost = NULL;
	r->failures = 0;
	r->restart_ms = 0;
	r->phase = folder_is_blank(&r->peer) ? PHASE_BLANK : PHASE_MEMBER;
	if (r->phase == PHASE_MEMBER)
		raft_node_restart_core(r);
	else if (r->peer.begins)
		r->resume_ms = clock_mono_ms() + BOOTSTRAP_RETRY_MS;
	raft_node_wake(r);
	loop_call_end(c, 0);
}

int raft_node_with_core_stopped(struct raft_node *r,
				int (*fn)(struct raft_node *r, void *arg, struct err *e), void *arg,
				struct err *e)
{
	struct loop_call x = { .fn = stop_core_call, .arg = r };
	int status;

	if (r->opt.offline)
		return fn(r, arg, e);
	if (loop_call(&r->mbox, &x) < 0)
		return err_set(e, x.status, "%s", x.error.msg);
	status = fn(r, arg, e);
	x.fn = restart_core_call;
	loop_call(&r->mbox, &x);
	return status;
}

static int run_stopped(struct raft_node *r)
{
	struct err *e = &r->peerset.error;
	int status;

	*e = (struct err){ 0 };
	status = raft_node_with_core_stopped(r, r->peerset.stopped_fn, NULL, e);
	if (status < 0 && status != -EEXIST)
		log_err("could not %s: %s", r->peerset.purpose, e->msg);
	return status;
}

void raft_node_run_stopped(struct raft_node *r,
			   int (*fn)(struct raft_node *r, void *none, struct err *e),
			   const char *purpose, void (*done)(struct raft_node *r, int status))
{
	r->peerset.stopped_fn = fn;
	r->peerset.purpose = purpose;
	raft_node_run_task(r, run_stopped, done);
}

/* ---- resets ---- */

int reset_removed(struct raft_node *r, void *none, struct err *e)
{
	return reset_archive(r, false, e);
}

/* Checks again, since an operation in progress may have added pins. */
int reset_if_empty(struct raft_node *r, void *none, struct err *e)
{
	struct store_applied a;
	uint64_t pins;
	int status = node_read_applied(r, &a, &pins);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	return pins == 0 ? reset_archive(r, false, e) : reset_refuse_join(e);
}

int reset_refuse_join(struct err *e)
{
	return err_set(e, -EEXIST,
		       "this peer already belongs to a cluster; to join another one, first reset "
		       "this peer with rm -r state");
}

/* ---- before joining a cluster ---- */

/* Ensures that the store is empty or has the pins of @cluster. */
int reset_foreign_pinset(struct raft_node *r, const uint8_t cluster[16], struct err *e)
{
	struct store_applied a;
	uint64_t pins;
	int status = node_read_applied(r, &a, &pins);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (folder_same_cluster(a.lineage, cluster) || (a.index == 0 && pins == 0))
		return 0;
	log_warn("the stored pinset does not belong to the cluster in %s: restoring it from the "
		 "log or from other peers",
		 r->opt.folder);
	status = reset_write_dump(r, FOLDER_PINSET, e);
	if (status == 0) {
		status = store_run(r->opt.store, clean_store, r->opt.store);
		if (status < 0)
			err_sys(e, status, "emptying the store");
	}
	return status;
}

/* The store remembers the length of a log that is in a backup now. */
static int forget_log_length(struct raft_node *r, struct err *e)
{
	struct store_applied a;
	int status = store_applied_read(r->opt.store, &a);

	if (status == 0 && a.logged > 0) {
		a.logged = 0;
		status = node_write_applied(r, &a);
	}
	return status < 0 ? err_sys(e, status, "joining a cluster") : 0;
}

int reset_for_join(struct raft_node *r, const uint8_t cluster[16], struct err *e)
{
	int status = reset_archive_log(r, e);

	if (status == 0)
		status = reset_foreign_pinset(r, cluster, e);
	return status < 0 ? status : forget_log_length(r, e);
}
