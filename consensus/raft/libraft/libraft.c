/*
 * Workarounds for one of the two libraft versions; the guard has those for both. docs/dev/raft.md
 * lists the defects.
 */
#include "consensus/raft/libraft/libraft.h"

#include <stdlib.h>

#include "consensus/raft/libraft/guard_internal.h"
#include "util/container.h"

#if !LIBRAFT_NEW

/* ---- 0.15 ---- */

void libraft_install(struct raft_io *io)
{
}

void libraft_tick(struct guard *guard)
{
	guard->tick(guard->raft->io);
}

void libraft_receive_entries(struct guard *guard, struct raft_message *message)
{
	guard->recv(guard->raft->io, message);
}

/* The highest index that a majority has, including this result, and that may be committed. */
static raft_index quorum_index(const struct raft *raft, const struct raft_message *message)
{
	const struct raft_append_entries_result *result = &message->append_entries_result;
	const struct raft_progress *progress = raft->leader_state.progress;
	raft_index best = raft->commit_index;

	for (unsigned i = 0; i < raft->configuration.n; i++) {
		raft_index index =
		    raft->configuration.servers[i].id == message->server_id && !result->rejected
			? result->last_log_index
			: progress[i].match_index;
		unsigned n = 0;

		if (index > raft->last_stored)
			index = raft->last_stored;
		for (unsigned j = 0; j < raft->configuration.n; j++) {
			const struct raft_server *server = &raft->configuration.servers[j];

			n += server->role == RAFT_VOTER &&
			     (progress[j].match_index >= index ||
			      (server->id == message->server_id && !result->rejected &&
			       result->last_log_index >= index));
		}
		if (n > guard_voters(raft) / 2 && index > best &&
		    log_lookup_term(libraft_log(raft), index) == raft->current_term)
			best = index;
	}
	return best;
}

/* libraft commits its last stored entry if a majority has it, also if the entry is of an earlier
 * term: it would commit entries that it must not, and none under load. So last_stored is set to the
 * index that may be committed during the call. */
void libraft_receive_result(struct guard *guard, struct raft_message *message)
{
	struct raft *raft = guard->raft;
	raft_index stored = raft->last_stored;

	if (raft->state == RAFT_LEADER)
		raft->last_stored = quorum_index(raft, message);
	guard->recv(raft->io, message);
	raft->last_stored = stored;
}

int libraft_send(struct guard *guard, struct raft_io_send *req, struct raft_message *message,
		 raft_io_send_cb cb)
{
	return guard->inner.send(guard->raft->io, req, message, cb);
}

#else

/* ---- 0.22: messages to libraft ---- */

static bool has_members(const struct raft_append_entries *append)
{
	for (unsigned i = 0; i < append->n_entries; i++)
		if (append->entries[i].type == RAFT_CHANGE)
			return true;
	return false;
}

/* libraft assumes that the first entry of a message is the one with the configuration. */
static void correct_members_index(struct raft *raft)
{
	const struct raft_log *log = libraft_log(raft);
	const struct raft_entry *entry;
	raft_index index = log_lookup_last(log);

	while ((entry = log_lookup_entry(log, index)) && entry->type != RAFT_CHANGE)
		index--;
	if (!entry || raft->configuration_uncommitted_index == 0)
		return;
	raft->configuration_uncommitted_index = index > raft->last_applied ? index : 0;
	if (index <= raft->last_applied)
		raft->configuration_committed_index = index;
}

void libraft_receive_entries(struct guard *guard, struct raft_message *message)
{
	bool members = has_members(&message->append_entries);

	guard->recv(guard->raft->io, message);
	if (members && !guard->failed)
		correct_members_index(guard->raft);
}

void libraft_receive_result(struct guard *guard, struct raft_message *message)
{
	guard->recv(guard->raft->io, message);
}

/* ---- 0.22: ticks ---- */

/* A leader restarts replication, including snapshots, to a member that was silent since the last
 * tick. Extends that to an election timeout. */
void libraft_tick(struct guard *guard)
{
	struct raft *raft = guard->raft;
	raft_term term = raft->current_term;
	unsigned n = raft->state == RAFT_LEADER ? raft->configuration.n : 0;
	raft_time heard[MESSAGE_SERVERS_MAX];

	if (guard_now(guard) - guard->hears[1] >= raft->election_timeout) {
		guard->hears[0] = guard->hears[1];
		guard->hears[1] = guard_now(guard);
	}
	for (unsigned i = 0; i < n && i < MESSAGE_SERVERS_MAX; i++) {
		struct raft_progress *progress = &raft->leader_state.progress[i];

		heard[i] = progress->last_recv;
		if (heard[i] != UINT64_MAX && heard[i] >= guard->hears[0])
			progress->last_recv = guard_now(guard);
	}
	guard->tick(raft->io);
	if (raft->state == RAFT_LEADER && raft->current_term == term)
		for (unsigned i = 0; i < n && i < MESSAGE_SERVERS_MAX; i++)
			raft->leader_state.progress[i].last_recv = heard[i];
}

/* ---- 0.22: messages from libraft ---- */

struct lent {
	struct raft_io_send req;
	struct guard *guard;
	raft_id to;
	struct raft_io_send *original;
	raft_io_send_cb cb;
};

/* libraft ignores that a snapshot was not sent. Makes its timeout expire, so that it is sent
 * again. */
static void retry_snapshot_soon(const struct guard *guard, raft_id to)
{
	struct raft_progress *progress = guard_progress(guard, to);

	if (progress)
		libraft_sent_snapshot_at(progress) =
		    guard_now(guard) - guard->raft->install_snapshot_timeout;
}

static void on_snapshot_sent(struct raft_io_send *req, int status)
{
	struct lent *lent = container_of(req, struct lent, req);

	if (status != 0)
		retry_snapshot_soon(lent->guard, lent->to);
	lent->cb(lent->original, status);
	free(lent);
}

/* The message has the member's address from when reading the snapshot began; it may have been freed
 * since. */
static int send_snapshot(struct guard *guard, struct raft_io_send *req,
			 struct raft_message *message, raft_io_send_cb cb)
{
	const struct raft_configuration *configuration = &guard->raft->configuration;
	struct lent *lent;
	unsigned i = 0;
	int r;

	while (i < configuration->n && configuration->servers[i].id != message->server_id)
		i++;
	/* A snapshot without members is the placeholder from on_snapshot_read. */
	if (i == configuration->n || message->install_snapshot.conf.n == 0)
		return RAFT_CANCELED;
	message->server_address = configuration->servers[i].address;
	lent = malloc(sizeof(*lent));
	if (!lent)
		return RAFT_NOMEM;
	*lent =
	    (struct lent){ .guard = guard, .to = message->server_id, .original = req, .cb = cb };
	r = guard->inner.send(guard->raft->io, &lent->req, message, on_snapshot_sent);
	if (r != 0)
		free(lent);
	return r;
}

/* After a refused message, libraft would skip the rest of its work. Reports the failure by the
 * callback instead. */
int libraft_send(struct guard *guard, struct raft_io_send *req, struct raft_message *message,
		 raft_io_send_cb cb)
{
	int r = message->type == RAFT_IO_INSTALL_SNAPSHOT
		    ? send_snapshot(guard, req, message, cb)
		    : guard->inner.send(guard->raft->io, req, message, cb);

	if (r != 0 && message->type == RAFT_IO_INSTALL_SNAPSHOT)
		retry_snapshot_soon(guard, message->server_id);
	if (r != 0)
		cb(req, r);
	return 0;
}

/* ---- 0.22: reading snapshots ---- */

struct get {
	struct raft_io_snapshot_get req;
	struct raft_io_snapshot_get *original;
	raft_io_snapshot_get_cb cb;
	struct raft_snapshot *none;
};

/* If reading fails, libraft frees an uninitialized pointer. So it gets a snapshot without
 * members, which send_snapshot recognizes. */
static void on_snapshot_read(struct raft_io_snapshot_get *req, struct raft_snapshot *snapshot,
			     int status)
{
	struct get *get = container_of(req, struct get, req);

	if (status == 0) {
		raft_free(get->none->bufs);
		raft_free(get->none);
	}
	get->cb(get->original, status == 0 ? snapshot : get->none, 0);
	free(get);
}

static int on_get(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct guard *guard = guard_of(io);
	struct get *get = malloc(sizeof(*get));
	int r;

	if (!get)
		return RAFT_NOMEM;
	*get =
	    (struct get){ .original = req, .cb = cb, .none = raft_calloc(1, sizeof(*get->none)) };
	if (get->none)
		get->none->bufs = raft_calloc(1, sizeof(*get->none->bufs));
	if (!get->none || !get->none->bufs) {
		raft_free(get->none);
		free(get);
		return RAFT_NOMEM;
	}
	get->none->n_bufs = 1;
	r = guard->inner.snapshot_get(io, &get->req, on_snapshot_read);
	if (r != 0)
		on_snapshot_read(&get->req, NULL, r);
	return 0;
}

void libraft_install(struct raft_io *io)
{
	io->snapshot_get = on_get;
}

#endif
