/*
 * Starts clusters.
 *
 * A cluster starts from a snapshot of the store with the configuration of its members. That holds
 * for an empty cluster, for an imported pinset, and for a cluster that a survivor restarts.
 *
 * Normal path: bootstrap_prepare records the new epoch as `founding` in peer.json; the store gets
 * its pins and the same epoch in one transaction; bootstrap_finish writes libraft's folder and
 * makes the epoch the peer's cluster.
 *
 * Failures:
 * - Before the store has the new epoch: bootstrap_resume discards the attempt, or repeats it for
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
#include "store/lost.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "raft"
#include "util/log.h"

/* ---- the first snapshot ---- */

static int encode_self(const struct raft_node *node, struct raft_buffer *ret)
{
	struct raft_configuration configuration;
	int code;

	raft_configuration_init(&configuration);
	code = raft_configuration_add(&configuration, node->stored.id, node->address, RAFT_VOTER);
	if (code == 0)
		code = raft_configuration_encode(&configuration, ret);
	raft_configuration_close(&configuration);
	return code == 0 ? 0 : -ENOMEM;
}

static int render_store(struct store *store, struct spool *ret, struct err *e)
{
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r == 0) {
		lost_set_shared(store, false); /* A new cluster has no other source of pins. */
		r = image_render(txn, ret);
		store_read_end(txn);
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

static int write_members(struct raft_node *node, const struct buf *members, struct err *e)
{
	const struct path path = path_in(node->opt.folder, FOLDER_MEMBERS);
	int status = path_mkdirs(node->opt.folder, 0700, e);

	if (status == 0 && members && members->len > 0)
		return path_write_atomic(path.s, members->data, members->len, 0600, e);
	if (status == 0 && unlink(path.s) < 0 && errno != ENOENT)
		return err_sys(e, -errno, "%s", path.s);
	return status;
}

/* Reads the members that bootstrap_prepare recorded. Without such a record, this peer is the only
 * member. */
static int read_members(struct raft_node *node, struct buf *out, struct err *e)
{
	struct raft_buffer self = { 0 };
	int status = path_read(path_in(node->opt.folder, FOLDER_MEMBERS).s, DISK_CONFIGURATION_MAX,
			       out, NULL);

	if (status != -ENOENT)
		return status < 0 ? err_sys(e, status, "reading the list of peers") : 0;
	status = encode_self(node, &self);
	if (status == 0)
		status = buf_append(out, self.base, self.len);
	raft_free(self.base);
	return status < 0 ? err_sys(e, status, "starting a cluster") : 0;
}

int bootstrap_prepare(struct raft_node *node, const struct buf *members,
		      struct store_applied *applied, struct err *e)
{
	bool others = members && members->len > 0;
	struct folder_peer identity = node->stored;
	int status;

	if (identity.id == 0) /* offline, in a folder without peer.json */
		folder_peer_new(&node->opt.self, &identity);
	applied->index += applied->index == 0;
	applied->term += applied->term == 0;
	status =
	    folder_make_epoch(others ? identity.cluster : NULL, applied->term, identity.founding);
	if (status < 0)
		return err_set(e, status, "no random numbers available");
	memcpy(applied->epoch, identity.founding, sizeof(applied->epoch));
	status = write_members(node, members, e);
	return status < 0 ? status : node_identity_write(node, &identity, e);
}

/* Moves the former log to a backup, once: the files of a failed attempt are deleted
 * instead, because they would push out an older backup. */
static int clear_log(struct raft_node *node, struct err *e)
{
	int status;

	if (node->log_archived)
		return folder_delete(path_in(node->opt.folder, FOLDER_DISK).s, e);
	status = reset_archive_log(node, e);
	node->log_archived = status == 0;
	return status;
}

/* Deletes the permission to start a cluster, which is valid only once. */
static void end_permission(const struct raft_node *node)
{
	unlink(path_in(node->opt.config_folder, RAFT_NEW_CLUSTER).s);
}

int bootstrap_finish(struct raft_node *node, struct err *e)
{
	struct folder_peer identity = node->stored;
	struct buf members = BUF_INIT(0);
	struct store_applied applied;
	int status = store_applied_read(node->opt.store, &applied);

	if (status < 0)
		return err_sys(e, status, "starting a cluster");
	status = read_members(node, &members, e);
	if (status == 0)
		status = clear_log(node, e);
	if (status == 0)
		status = write_disk(node, &applied, &members, e);
	buf_deinit(&members);
	if (status < 0)
		return status;
	memcpy(identity.cluster, identity.founding, sizeof(identity.cluster));
	memset(identity.founding, 0, sizeof(identity.founding));
	identity.voted = true;
	identity.begins = false;
	status = node_identity_write(node, &identity, e);
	if (status < 0)
		return status;
	node->log_archived = false;
	end_permission(node);
	return write_members(node, NULL, e);
}

int bootstrap_cluster(struct raft_node *node, struct err *e)
{
	struct store_applied applied = { 0 };
	int status = bootstrap_prepare(node, NULL, &applied, e);

	if (status < 0)
		return status;
	status = node_write_applied(node, &applied);
	return status < 0 ? err_sys(e, status, "starting a cluster") : bootstrap_finish(node, e);
}

/* Starts the cluster of a peer that was the only member of its former one. A failure, for example
 * on a full disk, is only logged, and the bootstrap is retried later. */
static void start_replacement(struct raft_node *node)
{
	struct err e = { 0 };

	if (node->stored.begins && !node->opt.offline && bootstrap_cluster(node, &e) < 0)
		log_warn("could not start a new cluster: %s; retrying", e.msg);
}

/* ---- resetting the peer ---- */

/* Returns whether this peer was the only member, so that no other peer has the pins or could
 * readmit it. If the log lacks entries, the answer is unknown, because those entries may have added
 * members. */
static bool was_sole_member(const struct raft_node *node)
{
	struct store_applied applied;
	struct stored_log stored;
	bool alone;

	if (folder_is_blank(&node->stored))
		return node->stored.begins;
	if (path_find(node->opt.folder, FOLDER_DISK) != 1 ||
	    store_applied_read(node->opt.store, &applied) < 0 ||
	    stored_log_read(node->opt.folder, &stored, NULL) < 0)
		return false;
	alone = stored_log_is_sole_member(&stored, node->address) && applied.logged <= stored.last;
	stored_log_clear(&stored);
	return alone;
}

static int archive_for_clean(struct raft_node *node, void *arg, struct err *e)
{
	int status = reset_archive(node, was_sole_member(node), e);

	if (status == 0)
		start_replacement(node);
	return status;
}

int bootstrap_reset(struct consensus *consensus, struct err *e)
{
	return raft_node_with_core_stopped(raft_node_of(consensus), archive_for_clean, NULL, e);
}

/* ---- the start of the peer ---- */

/* Whether init_peerset names other peers. */
static bool has_others(const struct raft_node *node)
{
	const struct raft_config *config = node->opt.config;

	for (size_t i = 0; i < config->init_peerset.n; i++)
		if (!peerid_equal(&config->init_peerset.v[i], &node->opt.self))
			return true;
	return false;
}

bool raft_node_is_new(const char *folder)
{
	struct folder_peer identity;
	int status = folder_read(folder, &identity, NULL);

	/* An interrupted bootstrap has left an identity with `founding`. */
	return status == -ENOENT ||
	       (status == 0 && folder_is_blank(&identity) && !identity.begins &&
		!folder_is_none(identity.founding) && !folder_has_archives(folder));
}

/* Decides whether to take over the former cluster. Only a new peer does so, and not if it is told
 * to join peers that were not members. Former members find each other without a join target. */
static void choose_former(struct raft_node *node)
{
	const struct raft_former *former = node->opt.former;

	if (former && (node->opt.offline || !raft_node_is_new(node->opt.folder)))
		node->opt.former = NULL;
	for (size_t i = 0; i < node->opt.n_join && node->opt.former; i++)
		if (!peerid_is_among(former->members, former->n_members, &node->opt.join[i]))
			node->opt.former = NULL;
	if (node->opt.former)
		node->opt.n_join = 0;
}

/* Archives stored pins for which the folder has no identity: the peer was in crdt mode, or a reset
 * was interrupted. */
static int archive_store(struct raft_node *node, const struct store_applied *applied, struct err *e)
{
	bool of_raft = applied->index > 0;
	/* A raft peer that gets here without an identity was a sole member: see has_lost_log. */
	bool begins =
	    node->stored.begins || (of_raft && node->stored.id == 0) || node_may_found(node);
	int status;

	log_warn("%s: moved the pins to %s.old.0; to add them to a cluster, copy its pinset.json "
		 "to batch; to replace all pins by them, copy it to state/import",
		 of_raft ? "the reset of this peer was interrupted"
			 : "the stored pins are those of a crdt peer",
		 node->opt.folder);
	status = reset_archive(node, begins, e);
	if (status == 0 && node->opt.n_join == 0)
		start_replacement(node);
	return status;
}

/* Returns whether a peer without an identity may belong to a cluster that still exists on other
 * peers. A peer with pins of a raft cluster does, except for a sole member whose reset was
 * interrupted. For a peer without pins only the user can tell, unless the peer has been told which
 * cluster to join or to take over. */
static bool has_lost_log(const struct raft_node *node, const struct store_applied *applied,
			 uint64_t pins)
{
	struct folder_peer former = { 0 };

	if (applied->index == 0)
		return pins == 0 && node_is_founder(node) && !has_others(node) &&
		       !node_may_found(node);
	folder_read_archived(node->opt.folder, applied->epoch, &former);
	return !former.begins;
}

int bootstrap_resume(struct raft_node *node, void *none, struct err *e)
{
	struct folder_peer identity = node->stored;
	bool founding = !folder_is_none(identity.founding), blank = folder_is_blank(&identity);
	bool begins = blank && identity.begins && node->opt.n_join == 0;
	struct store_applied applied;
	int status = store_applied_read(node->opt.store, &applied);

	if (status < 0)
		return err_sys(e, status, "reading the state");
	if (founding && folder_same_epoch(identity.founding, applied.epoch))
		return bootstrap_finish(node, e);
	if (blank && (node_may_found(node) || (begins && applied.index == 0)))
		return bootstrap_cluster(node, e);
	if (!founding && !begins)
		return 0;
	/* The attempt has stored nothing. */
	memset(identity.founding, 0, sizeof(identity.founding));
	return node_identity_write(node, &identity, e);
}

/* With a full disk the peer starts without a cluster, so that it can be read and space can be
 * freed. */
static int resume_at_start(struct raft_node *node, struct err *e)
{
	struct err why = { 0 };
	int status = bootstrap_resume(node, NULL, &why);

	if (!store_lacks_space(status) || !folder_is_blank(&node->stored))
		return status < 0 ? err_set(e, status, "%s", why.msg) : 0;
	log_warn("could not start a cluster: %s; retrying", why.msg);
	node->resume_ms = clock_mono_ms();
	return 0;
}

/* A takeover that has stored nothing begins again. */
static int forget_attempt(struct raft_node *node, const struct store_applied *applied, bool *is_new,
			  struct err *e)
{
	if (!node->opt.former || *is_new ||
	    folder_same_epoch(node->stored.founding, applied->epoch))
		return 0;
	node->stored = (struct folder_peer){ 0 };
	*is_new = true;
	return unlink(path_in(node->opt.folder, FOLDER_PEER).s) < 0
		   ? err_sys(e, -errno, "%s", node->opt.folder)
		   : 0;
}

/* Makes the peer wait for readmission, because it may be a member that has lost its log. Changes
 * nothing on disk, since the next start may find the log. */
static void wait_for_readmission(struct raft_node *node)
{
	folder_peer_new(&node->opt.self, &node->stored);
	if (node->opt.n_join == 0)
		node->peerset.lost =
		    "its raft log is missing, and it waits until a quorum of the peers readmits it";
	log_warn("%s is missing: this peer starts no cluster, because it may have had one, "
		 "and joins that one again as a new peer",
		 node->opt.folder);
}

static int start_new_peer(struct raft_node *node, struct err *e)
{
	folder_peer_new(&node->opt.self, &node->stored);
	/* During a takeover (former_cluster.c), peer.json is written only when the peer has
	 * a cluster. */
	if (node->opt.former)
		return 0;
	return node_may_found(node) ? bootstrap_cluster(node, e)
				    : folder_write(node->opt.folder, &node->stored, e);
}

/* Treats an unusable log as lost: the members readmit this peer as a new server, which has never
 * voted. A copy of a running peer's folder can also have such a log. */
static void drop_unusable_log(struct raft_node *node, const struct store_applied *applied,
			      bool *is_new)
{
	struct err e = { 0 };
	int status;

	if (*is_new || folder_is_blank(&node->stored) || !folder_is_none(node->stored.founding) ||
	    !folder_same_cluster(node->stored.cluster, applied->epoch))
		return;
	status = raft_node_open_log(node, &e);
	disk_close(node->disk);
	node->disk = NULL;
	if (status != -EBADMSG)
		return; /* libraft reports other errors */
	log_warn("%s: moving it to %s.old.0", e.msg, node->opt.folder);
	if (folder_archive(node->opt.folder, NULL, (unsigned)node->opt.config->backups_rotate, &e) <
	    0) {
		log_warn("%s", e.msg);
		return;
	}
	node->stored = (struct folder_peer){ 0 };
	*is_new = true;
}

/* Chooses how the peer starts. @is_new means that the folder has no identity. */
static int start_peer(struct raft_node *node, const struct store_applied *applied, uint64_t pins,
		      bool is_new, struct err *e)
{
	bool lost = is_new && has_lost_log(node, applied, pins);
	/* the stored pins belong to no known cluster, nor to one that is being started */
	bool stray = (applied->index > 0 || pins > 0) && folder_is_blank(&node->stored) &&
		     folder_is_none(node->stored.founding);

	if (is_new && !lost && !stray)
		return start_new_peer(node, e);
	node->opt.former = NULL;
	if (!lost)
		return stray ? archive_store(node, applied, e) : resume_at_start(node, e);
	wait_for_readmission(node);
	return 0;
}

int bootstrap_start(struct raft_node *node, struct err *e)
{
	struct err unreadable = { 0 };
	struct store_applied applied;
	uint64_t pins = 0;
	int status = node_read_applied(node, &applied, &pins), identity;
	bool is_new;

	if (status < 0)
		return err_sys(e, status, "reading the state");
	identity = folder_read(node->opt.folder, &node->stored, &unreadable);
	if (node->opt.offline) {
		node->peer = node->stored;
		node->phase = PHASE_OFFLINE;
		return 0;
	}
	is_new = identity == -ENOENT;
	if (identity < 0 && !is_new)
		return err_set(e, identity, "%s", unreadable.msg);
	choose_former(node);
	status = forget_attempt(node, &applied, &is_new, e);
	node->opt.fresh &= is_new;
	if (status == 0)
		drop_unusable_log(node, &applied, &is_new);
	if (status == 0)
		status = start_peer(node, &applied, pins, is_new, e);
	if (status < 0)
		return status;
	node->opt.fresh = false;
	/* Keep the permission while bootstrap_import_retry may need it. */
	if (node->resume_ms == 0 && !node->peerset.lost)
		end_permission(node);
	node->peer = node->stored;
	node->phase = folder_is_blank(&node->peer) ? PHASE_BLANK : PHASE_MEMBER;
	node->peerset.want_join = node->phase == PHASE_BLANK && node->resume_ms == 0 &&
				  (node->opt.n_join > 0 || has_others(node));
	if (!is_new && node->phase == PHASE_MEMBER)
		status = reset_foreign_pinset(node, node->stored.cluster, e);
	return status;
}
