/*
 * Starts clusters.
 *
 * A cluster starts from a snapshot of the store with the configuration of its members. That holds
 * for an empty cluster, for an imported pinset, and for a cluster that a survivor restarts.
 *
 * Normal path: bootstrap_prepare records the new lineage as `founding` in peer.json; the store gets
 * its pins and the same lineage in one transaction; bootstrap_finish writes libraft's folder and
 * makes the lineage the peer's cluster.
 *
 * Failures:
 * - Before the store has the new lineage: bootstrap_resume discards the attempt, or repeats it for
 *   a peer that is to start a cluster. RAFT_NEW_CLUSTER is deleted only when the peer has one.
 * - After that: bootstrap_resume completes it, also after a crash.
 * - The disk is full: the peer starts without a cluster and retries later.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "consensus/raft/entries/image.h"
#include "consensus/raft/libraft/stored_log.h"
#include "consensus/raft/raft_node_internal.h"
#include "store/applied.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "raft"
#include "util/log.h"

/* ---- the first snapshot ---- */

static int encode_self(const struct raft_node *r, struct raft_buffer *ret)
{
	struct raft_configuration c;
	int code;

	raft_configuration_init(&c);
	code = raft_configuration_add(&c, r->stored.id, r->address, RAFT_VOTER);
	if (code == 0)
		code = raft_configuration_encode(&c, ret);
	raft_configuration_close(&c);
	return code == 0 ? 0 : -ENOMEM;
}

static int render_store(struct store *s, struct spool *ret, struct err *e)
{
	struct store_txn *t;
	int r = store_read(s, &t);

	if (r == 0) {
		r = image_render(t, ret);
		store_read_end(t);
	}
	return r < 0 ? err_sys(e, r, "reading the pinset") : 0;
}

/* Creates libraft's folder with a snapshot of the store and nothing else. */
static int write_disk(struct raft_node *node, const struct store_applied *applied,
		      const struct buf *members, struct err *e)
{
	const struct disk_snapshot snapshot = { .index = applied->index,
						.term = applied->term,
						.configuration_index = applied->index,
						.configuration = members->data,
						.configuration_len = members->len };
	const struct path folder = path_in(node->opt.folder, FOLDER_DISK);
	struct spool image = { .folder = store_folder(node->opt.store) };
	struct disk *disk = NULL;
	int r = render_store(node->opt.store, &image, e);

	if (r < 0)
		goto out_close;
	r = disk_open(folder.s, &disk, e);
	if (r < 0)
		goto out_close;
	r = disk_set_vote(disk, applied->term, 0);
	if (r < 0) {
		err_sys(e, r, "%s", folder.s);
		goto out_close;
	}
	r = disk_snapshot_write(disk, &snapshot, image.data, image.len, e);
	if (r < 0)
		goto out_close;
	r = disk_snapshot_adopt(disk, 0);
	if (r < 0)
		err_sys(e, r, "writing a snapshot");

out_close:
	disk_close(disk);
	spool_deinit(&image);
	return r;
}

/* ---- starting a cluster ---- */

static int write_members(struct raft_node *r, const struct buf *members, struct err *e)
{
	const struct path path = path_in(r->opt.folder, FOLDER_MEMBERS);
	int status = path_mkdirs(r->opt.folder, 0700, e);

	if (status == 0 && members && members->len > 0)
		return path_write_atomic(path.s, members->data, members->len, 0600, e);
	if (status == 0 && unlink(path.s) < 0 && errno != ENOENT)
		return err_sys(e, -errno, "%s", path.s);
	return status;
}

/* The members that bootstrap_prepare wrote down, or this peer alone. */
static int read_members(struct raft_node *r, struct buf *out, struct err *e)
{
	struct raft_buffer self = { 0 };
	int status =
	    path_read(path_in(r->opt.folder, FOLDER_MEMBERS).s, DISK_CONFIGURATION_MAX, out, NULL);

	if (status != -ENOENT)
		return status < 0 ? err_sys(e, status, "reading the list of peers") : 0;
	status = encode_self(r, &self);
	if (status == 0)
		status = buf_append(out, self.base, self.len);
	raft_free(self.base);
	return status < 0 ? err_sys(e, status, "starting a cluster") : 0;
}

int bootstrap_prepare(struct raft_node *r, const struct buf *members, struct store_applied *a,
		      struct err *e)
{
	bool others = members && members->len > 0;
	struct folder_peer p = r->stored;
	int status;

	if (p.id == 0) /* offline, in a folder without peer.json */
		folder_peer_new(&r->opt.self, &p);
	a->index += a->index == 0;
	a->term += a->term == 0;
	status = folder_make_lineage(others ? p.cluster : NULL, a->term, p.founding);
	if (status < 0)
		return err_set(e, status, "no random numbers available");
	memcpy(a->lineage, p.founding, sizeof(a->lineage));
	status = write_members(r, members, e);
	return status < 0 ? status : node_identity_write(r, &p, e);
}

/* Moves the former log to a backup, once: the files of a failed attempt are deleted
 * instead, because they would push out an older backup. */
static int clear_log(struct raft_node *r, struct err *e)
{
	int status;

	if (r->log_archived)
		return folder_delete(path_in(r->opt.folder, FOLDER_DISK).s, e);
	status = reset_archive_log(r, e);
	r->log_archived = status == 0;
	return status;
}

/* The permission to start a cluster counts once. */
static void end_permission(const struct raft_node *r)
{
	unlink(path_in(r->opt.config_folder, RAFT_NEW_CLUSTER).s);
}

int bootstrap_finish(struct raft_node *r, struct err *e)
{
	struct folder_peer p = r->stored;
	struct buf members = BUF_INIT(0);
	struct store_applied a;
	int status = store_applied_read(r->opt.store, &a);

	if (status < 0)
		return err_sys(e, status, "starting a cluster");
	status = read_members(r, &members, e);
	if (status == 0)
		status = clear_log(r, e);
	if (status == 0)
		status = write_disk(r, &a, &members, e);
	buf_deinit(&members);
	if (status < 0)
		return status;
	memcpy(p.cluster, p.founding, sizeof(p.cluster));
	memset(p.founding, 0, sizeof(p.founding));
	p.voted = true;
	p.begins = false;
	status = node_identity_write(r, &p, e);
	if (status < 0)
		return status;
	r->log_archived = false;
	end_permission(r);
	return write_members(r, NULL, e);
}

int bootstrap_cluster(struct raft_node *r, struct err *e)
{
	struct store_applied a = { 0 };
	int status = bootstrap_prepare(r, NULL, &a, e);

	if (status < 0)
		return status;
	status = node_write_applied(r, &a);
	return status < 0 ? err_sys(e, status, "starting a cluster") : bootstrap_finish(r, e);
}

/* Starts the cluster of a peer that was the only member of its former one. A failure, for example
 * on a full disk, is only logged, and the bootstrap is retried later. */
static void start_replacement(struct raft_node *r)
{
	struct err e = { 0 };

	if (r->stored.begins && !r->opt.offline && bootstrap_cluster(r, &e) < 0)
		log_warn("could not start a new cluster: %s; retrying", e.msg);
}

/* ---- resetting the peer ---- */

/* Whether no other peer has the pins, or could accept this peer again. If the log lacks entries,
 * this is unknown, because these may have added members. */
static bool was_sole_member(const struct raft_node *r)
{
	struct store_applied a;
	struct stored_log f;
	bool alone;

	if (folder_is_blank(&r->stored))
		return r->stored.begins;
	if (!path_has(r->opt.folder, FOLDER_DISK) || store_applied_read(r->opt.store, &a) < 0 ||
	    stored_log_read(r->opt.folder, &f, NULL) < 0)
		return false;
	alone = stored_log_is_sole_member(&f, r->address) && a.logged <= f.last;
	stored_log_clear(&f);
	return alone;
}

static int archive_for_clean(struct raft_node *r, void *arg, struct err *e)
{
	int status = reset_archive(r, was_sole_member(r), e);

	if (status == 0)
		start_replacement(r);
	return status;
}

int bootstrap_reset(struct consensus *c, struct err *e)
{
	return raft_node_with_core_stopped(raft_node_of(c), archive_for_clean, NULL, e);
}

/* ---- the start of the peer ---- */

/* Whether init_peerset names other peers. */
static bool has_others(const struct raft_node *r)
{
	const struct raft_config *c = r->opt.config;

	for (size_t i = 0; i < c->init_peerset.n; i++)
		if (!peerid_equal(&c->init_peerset.v[i], &r->opt.self))
			return true;
	return false;
}

bool raft_node_is_new(const char *folder)
{
	struct folder_peer p;
	int status = folder_read(folder, &p, NULL);

	/* An interrupted bootstrap has left an identity with `founding`. */
	return status == -ENOENT || (status == 0 && folder_is_blank(&p) && !p.begins &&
				     !folder_is_none(p.founding) && !folder_has_archives(folder));
}

/* The former cluster counts for a new peer, unless it is told to join peers that were not members.
 * Members find each other without being told. */
static void choose_former(struct raft_node *r)
{
	const struct raft_former *f = r->opt.former;

	if (f && (r->opt.offline || !raft_node_is_new(r->opt.folder)))
		r->opt.former = NULL;
	for (size_t i = 0; i < r->opt.n_join && r->opt.former; i++)
		if (!peerid_is_among(f->members, f->n_members, &r->opt.join[i]))
			r->opt.former = NULL;
	if (r->opt.former)
		r->opt.n_join = 0;
}

/* The store has pins but the folder has no identity for them: the peer was in crdt mode, or a reset
 * was interrupted. */
static int archive_store(struct raft_node *r, const struct store_applied *a, struct err *e)
{
	bool of_raft = a->index > 0;
	/* Without an identity, it is a sole member: see has_lost_log. */
	bool begins = r->stored.begins || (of_raft && r->stored.id == 0) || node_may_found(r);
	int status;

	log_warn(
	    "%s: moved the pins to %s.old.0; to import them, copy its pinset.json to state/import",
	    of_raft ? "the reset of this peer was interrupted"
		    : "the stored pins are those of a crdt peer",
	    r->opt.folder);
	status = reset_archive(r, begins, e);
	if (status == 0 && r->opt.n_join == 0)
		start_replacement(r);
	return status;
}

/* Whether a peer without an identity may belong to a cluster that others still have. With pins of a
 * raft cluster it does, except for a sole member whose reset was interrupted. Without any pins,
 * only the user can tell, unless it has been told what to join or to take over. */
static bool has_lost_log(const struct raft_node *r, const struct store_applied *a, uint64_t pins)
{
	struct folder_peer former = { 0 };

	if (a->index == 0)
		return pins == 0 && node_is_founder(r) && !has_others(r) && !node_may_found(r);
	folder_read_archived(r->opt.folder, a->lineage, &former);
	return !former.begins;
}

int bootstrap_resume(struct raft_node *r, void *none, struct err *e)
{
	struct folder_peer p = r->stored;
	bool founding = !folder_is_none(p.founding), blank = folder_is_blank(&p);
	bool begins = blank && p.begins && r->opt.n_join == 0;
	struct store_applied a;
	int status = store_applied_read(r->opt.store, &a);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (founding && folder_same_lineage(p.founding, a.lineage))
		return bootstrap_finish(r, e);
	if (blank && (node_may_found(r) || (begins && a.index == 0)))
		return bootstrap_cluster(r, e);
	if (!founding && !begins)
		return 0;
	/* The attempt has stored nothing. */
	memset(p.founding, 0, sizeof(p.founding));
	return node_identity_write(r, &p, e);
}

/* With a full disk the peer starts without a cluster, so that it can be read and space can be
 * freed. */
static int resume_at_start(struct raft_node *r, struct err *e)
{
	struct err why = { 0 };
	int status = bootstrap_resume(r, NULL, &why);

	if (!store_lacks_space(status) || !folder_is_blank(&r->stored))
		return status < 0 ? err_set(e, status, "%s", why.msg) : 0;
	log_warn("could not start a cluster: %s; retrying", why.msg);
	r->resume_ms = clock_mono_ms();
	return 0;
}

/* A takeover that has stored nothing begins again. */
static int forget_attempt(struct raft_node *r, const struct store_applied *a, bool *is_new,
			  struct err *e)
{
	if (!r->opt.former || *is_new || folder_same_lineage(r->stored.founding, a->lineage))
		return 0;
	r->stored = (struct folder_peer){ 0 };
	*is_new = true;
	return unlink(path_in(r->opt.folder, FOLDER_PEER).s) < 0
		   ? err_sys(e, -errno, "%s", r->opt.folder)
		   : 0;
}

/* The peer may be a member without its log, which only the others can readmit. Changes nothing on
 * disk: the next start may find the log. */
static void wait_for_readmission(struct raft_node *r)
{
	folder_peer_new(&r->opt.self, &r->stored);
	if (r->opt.n_join == 0)
		r->peerset.lost =
		    "its raft log is missing, and it waits until a quorum of the peers readmits it";
	log_warn("%s is missing: this peer starts no cluster, because it may have had one, "
		 "and joins that one again as a new peer",
		 r->opt.folder);
}

static int start_new_peer(struct raft_node *r, struct err *e)
{
	folder_peer_new(&r->opt.self, &r->stored);
	if (r->opt.former) /* former_cluster.c; peer.json is written when the peer has a cluster */
		return 0;
	return node_may_found(r) ? bootstrap_cluster(r, e)
				 : folder_write(r->opt.folder, &r->stored, e);
}

/* A log that cannot be used is a lost one: the members readmit this peer as another server, which
 * has voted for nothing. A copy of the folder of a running peer can have such a log, too. */
static void drop_unusable_log(struct raft_node *r, const struct store_applied *a, bool *is_new)
{
	struct err e = { 0 };
	int status;

	if (*is_new || folder_is_blank(&r->stored) || !folder_is_none(r->stored.founding) ||
	    !folder_same_cluster(r->stored.cluster, a->lineage))
		return;
	status = raft_node_open_log(r, &e);
	disk_close(r->disk);
	r->disk = NULL;
	if (status != -EBADMSG)
		return; /* libraft reports other errors */
	log_warn("%s: moving it to %s.old.0", e.msg, r->opt.folder);
	if (folder_archive(r->opt.folder, NULL, (unsigned)r->opt.config->backups_rotate, &e) < 0) {
		log_warn("%s", e.msg);
		return;
	}
	r->stored = (struct folder_peer){ 0 };
	*is_new = true;
}

/* @is_new: there is no identity. */
static int start_peer(struct raft_node *r, const struct store_applied *a, uint64_t pins,
		      bool is_new, struct err *e)
{
	bool lost = is_new && has_lost_log(r, a, pins);
	/* the stored pins belong to no known cluster, nor to one that is being started */
	bool stray = (a->index > 0 || pins > 0) && folder_is_blank(&r->stored) &&
		     folder_is_none(r->stored.founding);

	if (is_new && !lost && !stray)
		return start_new_peer(r, e);
	r->opt.former = NULL;
	if (!lost)
		return stray ? archive_store(r, a, e) : resume_at_start(r, e);
	wait_for_readmission(r);
	return 0;
}

int bootstrap_start(struct raft_node *r, struct err *e)
{
	struct err unreadable = { 0 };
	struct store_applied a;
	uint64_t pins = 0;
	int status = node_read_applied(r, &a, &pins), identity;
	bool is_new;

	if (status < 0)
		return err_sys(e, status, "reading the state");
	identity = folder_read(r->opt.folder, &r->stored, &unreadable);
	if (r->opt.offline) {
		r->peer = r->stored;
		r->phase = PHASE_OFFLINE;
		return 0;
	}
	is_new = identity == -ENOENT;
	if (identity < 0 && !is_new)
		return err_set(e, identity, "%s", unreadable.msg);
	choose_former(r);
	status = forget_attempt(r, &a, &is_new, e);
	r->opt.fresh &= is_new;
	if (status == 0)
		drop_unusable_log(r, &a, &is_new);
	if (status == 0)
		status = start_peer(r, &a, pins, is_new, e);
	if (status < 0)
		return status;
	r->opt.fresh = false;
	if (r->resume_ms == 0 && !r->peerset.lost) /* else bootstrap_import_retry needs it */
		end_permission(r);
	r->peer = r->stored;
	r->phase = folder_is_blank(&r->peer) ? PHASE_BLANK : PHASE_MEMBER;
	r->peerset.want_join =
	    r->phase == PHASE_BLANK && r->resume_ms == 0 && (r->opt.n_join > 0 || has_others(r));
	if (!is_new && r->phase == PHASE_MEMBER)
		status = reset_foreign_pinset(r, r->stored.cluster, e);
	return status;
}
