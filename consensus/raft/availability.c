#include "consensus/raft/availability.h"

#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/disk_space.h"

#define ROOM_BYTES (1u << 20)
#define HEARD_MS 5000 /* members send their state every second */
#define WAIT_MS 10000 /* delay until proposals fail because disks are full */
/* How long a reported disk error stays valid. After a failure, libraft may take a minute to
 * restart. */
#define DISK_ERROR_MS 120000

/* Returns whether free space is so low that an entry might be committed but not applied here. The
 * entry's author would then not learn the result. */
static bool is_disk_full(const struct raft_node *node)
{
	const char *folder = store_folder(node->opt.store);
	struct statvfs v;
	bool has_own_blocks;

	if (statvfs(folder, &v) < 0 || v.f_blocks == 0)
		return false;
	/* Root can use the reserved blocks of ext4. Those of btrfs are only for metadata. */
	has_own_blocks = geteuid() == 0 && !disk_space_copies_on_write(folder);
	return (uint64_t)(has_own_blocks ? v.f_bfree : v.f_bavail) * v.f_frsize < ROOM_BYTES;
}

/* Returns -ENOSPC or -EDQUOT if that is why raft does not work, and otherwise 0. statvfs does not
 * show a quota, and the store notices one only if it has something to commit. */
static int find_hidden_lack(const struct raft_node *node, bool is_running)
{
	const int r = store_writable(node->opt.store);

	if (r == -ENOSPC || r == -EDQUOT)
		return r;
	return is_running ? 0 : disk_space_try(store_folder(node->opt.store), ROOM_BYTES);
}

uint8_t availability_disk_error(const struct raft_node *node)
{
	int status = store_writable(node->opt.store);

	if (status == 0 && node->apply_error < 0)
		status = node->apply_error;
	else if (status == 0 && is_disk_full(node))
		status = -ENOSPC;

	return status < 0 && status > -UINT8_MAX ? (uint8_t)-status : 0;
}

struct voters {
	unsigned all, fit;
	uint8_t disk_error; /* the first disk error found among the voters */
	struct buf names;
};

static void count_voter(const struct raft_node *node, const struct raft_server *server,
			struct voters *voters)
{
	bool self = server->id == node->peer.id;
	uint8_t disk_error = self ? availability_disk_error(node) : 0;
	int64_t ms = INT64_MAX; /* time since the voter's last report */

	for (size_t i = 0; !self && i < node->peerset.n_reports; i++) {
		const struct peer_report *report = &node->peerset.reports[i];

		if (report->state.id != server->id)
			continue;
		ms = clock_mono_ms() - report->received_ms;
		disk_error = ms < DISK_ERROR_MS ? report->state.disk_error : 0;
	}
	voters->all++;
	voters->fit += disk_error == 0 && (self || ms < HEARD_MS);
	if (disk_error == 0)
		return;
	voters->disk_error = voters->disk_error ? voters->disk_error : disk_error;
	buf_printf(&voters->names, "%s%s", voters->names.len > 0 ? ", " : "", server->address);
}

int availability_explain(const struct raft_node *node, struct err *e)
{
	const struct raft_configuration *configuration =
	    node->core ? core_members(node->core) : NULL;
	struct voters voters = { .names = BUF_INIT(sizeof(e->msg) / 2) };

	if (node->apply_error < 0)
		return err_set(e, node->apply_error, "%s", node->why);
	for (unsigned i = 0; configuration && i < configuration->n; i++)
		if (configuration->servers[i].role == RAFT_VOTER)
			count_voter(node, &configuration->servers[i], &voters);
	if (voters.disk_error && voters.fit <= voters.all / 2)
		err_set(e, -voters.disk_error, "no quorum can write: %s on the disks of %.*s",
			strerror(voters.disk_error), (int)voters.names.len,
			(char *)voters.names.data);
	buf_deinit(&voters.names);
	return voters.disk_error && voters.fit <= voters.all / 2 ? -voters.disk_error : 0;
}

void availability_update(struct raft_node *node)
{
	struct err e = { 0 };
	bool late = proposals_waited_ms(&node->proposals) >= WAIT_MS;

	if (!late && !node->disks_full)
		return;
	node->disks_full = availability_explain(node, &e) < 0;
	if (late && node->disks_full)
		proposals_limit_wait(&node->proposals, 0);
}

int raft_node_blocked(const struct raft_node *node, struct err *e)
{
	const bool is_running = node->core && !node->core_stopping;
	struct peerid leader;
	int disk_error;

	if (node->phase == PHASE_OFFLINE)
		return err_set(e, -EROFS,
			       "offline: only the running cluster can change single pins of a raft "
			       "peer; start the peer, or write a whole dump to state/import, which "
			       "replaces all pins and by default leaves the cluster");
	if (node->phase == PHASE_FAILED)
		return err_set(e, -EROFS,
			       "raft failed: %s; start the peer again, which puts a damaged log "
			       "aside",
			       node->why);
	if (node->former.waiting)
		return err_set(e, -EHOSTUNREACH,
			       "waiting for the other peers to take over the pins of "
			       "ipfs-cluster-service: see health/problems");
	if (node->phase == PHASE_BLANK && node->peerset.want_join && !node->peerset.lost)
		return err_set(e, -EHOSTUNREACH,
			       "joining: waiting for a reachable peer that knows the leader");
	if (node->phase == PHASE_BLANK)
		return err_set(
		    e, -EHOSTUNREACH,
		    "this peer belongs to no cluster%s%s; to join one, write the address of a "
		    "peer to peers/add; to start one, write a dump to state/import, or "
		    "{\"import\":{\"peerset\":\"single\"}} for an empty cluster; each of these "
		    "replaces the pins that are here",
		    node->peerset.lost ? ": " : "", node->peerset.lost ? node->peerset.lost : "");
	if (node->apply_error < 0)
		return err_set(e, node->apply_error, "%s", node->why);
	if (node->disks_full && availability_explain(node, e) < 0)
		return e->code;
	if (is_disk_full(node))
		return err_set(e, -ENOSPC, "less than 1 MiB is free in %s: free some disk space",
			       store_folder(node->opt.store));
	if (is_running && (core_leads(node->core) || raft_node_leader(node, &leader)))
		return 0;
	disk_error = find_hidden_lack(node, is_running);
	if (disk_error < 0)
		return err_set(e, disk_error, "%s in %s: free some disk space",
			       strerror(-disk_error), store_folder(node->opt.store));
	if (!is_running)
		return err_set(e, -EHOSTUNREACH, "raft is starting; try again");
	if (availability_explain(node, e) == 0)
		err_set(e, -EHOSTUNREACH,
			node->awaits_import
			    ? "no eligible leader: start the peer on which the pinset was imported"
			    : "no leader: this peer is not connected to a quorum of the peers");
	return e->code;
}
