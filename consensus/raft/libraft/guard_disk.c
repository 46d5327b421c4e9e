/* libraft's writes: tracks their progress, and reports failures in an order that libraft can
 * handle. */
#include <assert.h>
#include <stdlib.h>

#include "consensus/raft/libraft/guard_internal.h"
#include "util/container.h"

/* ---- entries ---- */

struct append {
	struct raft_io_append req;
	struct guard *guard;
	struct append *next; /* the append that was refused before this one */
	struct raft_io_append *original;
	raft_io_append_cb cb;
};

static void note_disk_result(struct guard *guard, int status)
{
	guard->disk_progress = guard_now(guard);
	if (status != 0 && status != RAFT_CANCELED)
		guard->failed = true;
}

static void on_appended(struct raft_io_append *req, int status)
{
	struct append *append = container_of(req, struct append, req);
	struct guard *guard = append->guard;
	raft_index committed = guard->raft->commit_index;

	assert(guard->appends > 0);
	guard->appends--;
	note_disk_result(guard, status);
	append->cb(append->original, status);
	free(append);
	guard_send_commit_index(guard, committed);
	guard_process(guard);
}

/* Newest first, because libraft truncates its log for each failed append. */
void guard_disk_close(struct guard *guard)
{
	struct append *append;

	while ((append = guard->refused)) {
		guard->refused = append->next;
		append->cb(append->original, RAFT_CANCELED);
		free(append);
	}
}

/* If an append cannot be started, libraft frees its configuration twice. So the guard accepts
 * it, and reports the failure when libraft is closed. */
static int on_append(struct raft_io *io, struct raft_io_append *req,
		     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
	struct guard *guard = guard_of(io);
	struct append *append = malloc(sizeof(*append));

	if (!append) {
		guard->failed = true; /* libraft may continue as if the entries were written */
		return RAFT_NOMEM;
	}
	*append = (struct append){ .guard = guard, .original = req, .cb = cb };
	guard->last_submitted += n;
	if (guard->failed || guard->inner.append(io, &append->req, entries, n, on_appended) != 0) {
		append->next = guard->refused;
		guard->refused = append;
		guard->failed = true;
		return 0;
	}
	if (guard->appends++ == 0)
		guard->disk_progress = guard_now(guard);
	return 0;
}

/* ---- snapshots ---- */

struct put {
	struct raft_io_snapshot_put req;
	struct guard *guard;
	struct raft_io_snapshot_put *original;
	raft_io_snapshot_put_cb cb;
	struct snapshot_members members;
	raft_index index;
	bool installs;
};

static void on_put_done(struct raft_io_snapshot_put *req, int status)
{
	struct put *put = container_of(req, struct put, req);
	struct guard *guard = put->guard;

	guard->installs -= put->installs;
	if (put->installs) {
		note_disk_result(guard, status);
		/* the index referred to the replaced log */
		guard->raft->configuration_uncommitted_index = 0;
	}
	if (status == 0) {
		snapshot_members_clear(&guard->members);
		guard->members = put->members;
		guard->snapshot_index = put->index;
	} else {
		snapshot_members_clear(&put->members);
	}
	put->cb(put->original, guard->closed ? RAFT_CANCELED : status);
	if (put->installs && status == 0 && !guard->closed &&
	    guard->raft->last_applied < put->index)
		guard->failed = true; /* libraft did not load the snapshot */
	free(put);
	guard_process(guard);
}

/* libraft would store its present configuration, which may be uncommitted or newer than the
 * snapshot. Stores the one that was valid at the snapshot's index instead. */
static int put_with_members(struct guard *guard, unsigned trailing, struct put *put,
			    const struct raft_snapshot *snapshot)
{
	struct raft_snapshot right = *snapshot;
	int r = 0;

	if (!put->installs)
		r = log_lookup_members(&guard->members, libraft_log(guard->raft), snapshot->index,
				       &right.configuration, &right.configuration_index);
	if (r < 0)
		return RAFT_NOMEM;
	r = snapshot_members_set(&put->members, &right.configuration, right.configuration_index);
	r = r < 0 ? RAFT_NOMEM
		  : guard->inner.snapshot_put(guard->raft->io, trailing, &put->req, &right,
					      on_put_done);
	if (!put->installs)
		raft_configuration_close(&right.configuration);
	return r;
}

static int on_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
			   const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
	struct guard *guard = guard_of(io);
	struct put *put = malloc(sizeof(*put));
	int r;

	if (!put)
		return RAFT_NOMEM;
	*put = (struct put){ .guard = guard,
			     .original = req,
			     .cb = cb,
			     .index = snapshot->index,
			     .installs = trailing == 0 };
	r = put_with_members(guard, trailing, put, snapshot);
	if (r != 0) {
		snapshot_members_clear(&put->members);
		free(put);
		return r;
	}
	guard->installs += put->installs;
	if (put->installs)
		guard->last_submitted = snapshot->index;
	return 0;
}

/* ---- truncation, term and vote ---- */

/* libraft may truncate at an index that it has not appended yet: ignored. */
static int on_truncate(struct raft_io *io, raft_index index)
{
	struct guard *guard = guard_of(io);
	int r = index > guard->last_submitted ? 0 : guard->inner.truncate(io, index);

	guard->last_submitted = index - 1;
	guard->failed |= r != 0;
	return r;
}

/* libraft may keep the new value in memory although writing it failed. */
static int on_set_term(struct raft_io *io, raft_term term)
{
	struct guard *guard = guard_of(io);
	int r = guard->inner.set_term(io, term);

	guard->failed |= r != 0;
	return r;
}

static int on_set_vote(struct raft_io *io, raft_id id)
{
	struct guard *guard = guard_of(io);
	int r = guard->inner.set_vote(io, id);

	guard->failed |= r != 0;
	return r;
}

/* ---- loading ---- */

static int last_members(const struct guard *guard, const struct raft_entry *entries, size_t n,
			struct raft_configuration *ret)
{
	const struct buf *encoded = &guard->members.encoded;

	while (n > 0 && entries[n - 1].type != RAFT_CHANGE)
		n--;
	if (n > 0)
		return message_configuration(entries[n - 1].buf.base, entries[n - 1].buf.len, ret);
	raft_configuration_init(ret);
	return encoded->len > 0 ? message_configuration(encoded->data, encoded->len, ret) : 0;
}

/* A sole voter becomes leader as soon as libraft has loaded the log, so the new term must be set
 * here. */
static int start_loaded_term(struct guard *guard, raft_term *term, raft_id *vote,
			     const struct raft_entry *entries, size_t n)
{
	struct raft *raft = guard->raft;
	struct raft_configuration none = raft->configuration, members;
	int r = 0;

	if (last_members(guard, entries, n, &members) < 0)
		return RAFT_NOMEM;
	raft->configuration = members;
	if (guard_is_sole_voter(raft)) {
		raft->current_term = *term;
		r = guard_start_term_as_sole_voter(guard);
		*term = raft->current_term;
		*vote = raft->voted_for;
	}
	raft->configuration = none;
	raft_configuration_close(&members);
	return r;
}

static int on_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
		   struct raft_snapshot **snapshot, raft_index *start_index,
		   struct raft_entry *entries[], size_t *n_entries)
{
	struct guard *guard = guard_of(io);
	int r = guard->inner.load(io, term, voted_for, snapshot, start_index, entries, n_entries);

	if (r != 0)
		return r;
	guard->last_submitted = *start_index + *n_entries - 1;
	if ((*snapshot && snapshot_members_set(&guard->members, &(*snapshot)->configuration,
					       (*snapshot)->configuration_index) < 0) ||
	    start_loaded_term(guard, term, voted_for, *entries, *n_entries) != 0)
		guard->failed = true;
	return 0;
}

void guard_disk_install(struct raft_io *io)
{
	io->load = on_load;
	io->set_term = on_set_term;
	io->set_vote = on_set_vote;
	io->append = on_append;
	io->truncate = on_truncate;
	io->snapshot_put = on_snapshot_put;
}
