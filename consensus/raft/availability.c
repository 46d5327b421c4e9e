#include "consensus/raft/availability.h"

#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "util/clock.h"

#define ROOM_BYTES (1u << 20)
#define HEARD_MS 5000 /* members send their state every second */
#define WAIT_MS 10000 /* delay until proposals fail because disks are full */
/* A disk error counts for so long: after a failure, libraft may take a minute to restart. */
#define DISK_ERROR_MS 120000

/* With so little free space an entry might be committed but not applied here, and its author would
 * not learn the result. */
static bool is_disk_full(const struct raft_node *r)
{
	struct statvfs v;

	if (statvfs(store_folder(r->opt.store), &v) < 0 || v.f_blocks == 0)
		return false;
	return (uint64_t)(geteuid() == 0 ? v.f_bfree : v.f_bavail) * v.f_frsize < ROOM_BYTES;
}

uint8_t availability_disk_error(const struct raft_node *r)
{
	int status = store_writable(r->opt.store);

	if (status == 0 && r->apply_error < 0)
		status = r->apply_error;
	else if (status == 0 && is_disk_full(r))
		status = -ENOSPC;

	return status < 0 && status > -UINT8_MAX ? (uint8_t)-status : 0;
}

struct voters {
	unsigned all, fit;
	uint8_t disk_error; /* of the first voter that has one */
	struct buf names;
};

static void count_voter(const struct raft_node *r, const struct raft_server *s, struct voters *v)
{
	bool self = s->id == r->peer.id;
	uint8_t disk_error = self ? availability_disk_error(r) : 0;
	int64_t ms = INT64_MAX; /* since its last report */

	for (size_t i = 0; !self && i < r->peerset.n_reports; i++) {
		const struct peer_report *h = &r->peerset.reports[i];

		if (h->state.id != s->id)
			continue;
		ms = clock_mono_ms() - h->received_ms;
		disk_error = ms < DISK_ERROR_MS ? h->state.disk_error : 0;
	}
	v->all++;
	v->fit += disk_error == 0 && (self || ms < HEARD_MS);
	if (disk_error == 0)
		return;
	v->disk_error = v->disk_error ? v->disk_error : disk_error;
	buf_printf(&v->names, "%s%s", v->names.len > 0 ? ", " : "", s->address);
}

int availability_explain(const struct raft_node *r, struct err *e)
{
	const struct raft_configuration *c = r->core ? core_members(r->core) : NULL;
	struct voters v = { .names = BUF_INIT(sizeof(e->msg) / 2) };

	if (r->apply_error < 0)
		return err_set(e, r->apply_error, "%s", r->why);
	for (unsigned i = 0; c && i < c->n; i++)
		if (c->servers[i].role == RAFT_VOTER)
			count_voter(r, &c->servers[i], &v);
	if (v.disk_error && v.fit <= v.all / 2)
		err_set(e, -v.disk_error, "no quorum can write: %s on the disks of %.*s",
			strerror(v.disk_error), (int)v.names.len, (char *)v.names.data);
	buf_deinit(&v.names);
	return v.disk_error && v.fit <= v.all / 2 ? -v.disk_error : 0;
}

void availability_update(struct raft_node *r)
{
	struct err e = { 0 };
	bool late = proposals_waited_ms(&r->proposals) >= WAIT_MS;

	if (!late && !r->disks_full)
		return;
	r->disks_full = availability_explain(r, &e) < 0;
	if (late && r->disks_full)
		proposals_limit_wait(&r->proposals, 0);
}

int raft_node_blocked(const struct raft_node *r, struct err *e)
{
	struct peerid leader;

	if (r->phase == PHASE_OFFLINE)
		return err_set(e, -EROFS,
			       "offline: only the running cluster can change single pins of a raft "
			       "peer; start the peer, or write a whole dump to state/import");
	if (r->phase == PHASE_FAILED)
		return err_set(e, -EROFS,
			       "raft failed: %s; start the peer again, which puts a damaged log "
			       "aside",
			       r->why);
	if (r->former.waiting)
		return err_set(e, -EHOSTUNREACH,
			       "waiting for the other peers to take over the pins of "
			       "ipfs-cluster-service: see health/problems");
	if (r->phase == PHASE_BLANK && r->peerset.want_join && !r->peerset.lost)
		return err_set(e, -EHOSTUNREACH,
			       "joining: waiting for a reachable peer that knows the leader");
	if (r->phase == PHASE_BLANK)
		return err_set(
		    e, -EHOSTUNREACH,
		    "this peer belongs to no cluster%s%s; to join one, write the address of a "
		    "peer to peers/add; to start one, write a dump to state/import, or "
		    "{\"import\":{\"peerset\":\"single\"}} for an empty cluster",
		    r->peerset.lost ? ": " : "", r->peerset.lost ? r->peerset.lost : "");
	if (r->apply_error < 0)
		return err_set(e, r->apply_error, "%s", r->why);
	if (r->disks_full && availability_explain(r, e) < 0)
		return e->code;
	if (is_disk_full(r))
		return err_set(e, -ENOSPC, "less than 1 MiB is free in %s: free some disk space",
			       store_folder(r->opt.store));
	if (!r->core || r->core_stopping)
		return err_set(e, -EHOSTUNREACH, "raft is starting; try again");
	if (core_leads(r->core) || raft_node_leader(r, &leader))
		return 0;
	if (availability_explain(r, e) == 0)
		err_set(e, -EHOSTUNREACH,
			r->awaits_import
			    ? "no eligible leader: start the peer on which the pinset was imported"
			    : "no leader: this peer is not connected to a quorum of the peers");
	return e->code;
}
