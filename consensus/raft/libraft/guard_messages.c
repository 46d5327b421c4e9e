/* Corrects messages to and from libraft. */
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/guard_internal.h"

raft_term guard_leader_term(const struct raft_message *message)
{
	switch (message->type) {
	case RAFT_IO_APPEND_ENTRIES:
		return message->append_entries.term;
	case RAFT_IO_INSTALL_SNAPSHOT:
		return message->install_snapshot.term;
	default:
		return 0;
	}
}

/* ---- received entries ---- */

/* Skips entries that our snapshot includes: they are committed, therefore identical. libraft can
 * no longer compare them, and would reject them forever or append them again. */
static void skip_known_entries(const struct raft *raft, struct raft_append_entries *append)
{
	raft_index known = libraft_log(raft)->snapshot.last_index;
	unsigned n;

	if (append->prev_log_index >= known)
		return;
	n = known - append->prev_log_index < append->n_entries
		? (unsigned)(known - append->prev_log_index)
		: append->n_entries;
	append->prev_log_index = known;
	append->prev_log_term = libraft_log(raft)->snapshot.last_term;
	append->n_entries -= n;
	if (append->n_entries > 0) {
		memmove(append->entries, append->entries + n,
			append->n_entries * sizeof(*append->entries));
	} else if (n > 0) {
		raft_free(append->entries[0].batch);
		raft_free(append->entries);
		append->entries = NULL;
	}
}

/* Returns the index of the first entry that conflicts with our log, or 0. libraft will truncate the
 * log there. */
static raft_index first_conflict(const struct raft *raft, const struct raft_append_entries *append)
{
	const struct raft_log *log = libraft_log(raft);

	if (append->prev_log_index > 0 &&
	    log_lookup_term(log, append->prev_log_index) != append->prev_log_term)
		return 0; /* libraft rejects the message */
	for (unsigned i = 0; i < append->n_entries; i++) {
		raft_index index = append->prev_log_index + 1 + i;
		raft_term term = log_lookup_term(log, index);

		if (term != append->entries[i].term)
			return term > 0 ? index : 0;
	}
	return 0;
}

/* Returns whether a committed entry conflicts with the leader's log. libraft could not continue
 * then, and might free the message twice. */
static bool conflicts_with_committed(const struct raft *raft,
				     const struct raft_append_entries *append, raft_index wrong)
{
	raft_term term = log_lookup_term(libraft_log(raft), append->prev_log_index);

	return (wrong > 0 && wrong <= raft->commit_index) ||
	       (append->prev_log_index <= raft->commit_index && term > 0 &&
		term != append->prev_log_term);
}

/* Reverts to the configuration before a truncation. libraft would revert to a wrong one, or
 * after a start not at all. */
static void revert_members(struct guard *guard, raft_index wrong)
{
	struct raft *raft = guard->raft;
	struct raft_configuration configuration;
	raft_index index;

	if (log_lookup_members(&guard->members, libraft_log(raft), wrong - 1, &configuration,
			       &index) < 0) {
		guard->failed = true;
		return;
	}
	raft_configuration_close(&raft->configuration);
	raft->configuration = configuration;
	libraft_set_members_index(raft, index);
	raft->configuration_uncommitted_index = 0;
}

static void receive_entries(struct guard *guard, struct raft_message *message)
{
	struct raft_append_entries *append = &message->append_entries;
	raft_index wrong;
	raft_index end = append->prev_log_index + append->n_entries;

	guard->verified_index = 0;
	if (append->term >= guard->raft->current_term) {
		guard->verified_index = end;
		/* Later entries may be those of another leader. */
		if (append->leader_commit > end)
			append->leader_commit = end;
		skip_known_entries(guard->raft, append);
		wrong = first_conflict(guard->raft, append);
		if (conflicts_with_committed(guard->raft, append, wrong))
			guard->failed = true;
		else if (wrong > 0)
			revert_members(guard, wrong);
	}
	if (guard->failed)
		message_clear(message);
	else
		libraft_receive_entries(guard, message);
}

/* ---- received answers ---- */

static void on_answered(struct raft_io_send *req, int status)
{
	free(req);
}

/* libraft sends the commit index only with the next entries or heartbeat. Sending it at once
 * completes changes sooner. */
static void send_commit_index(struct guard *guard, unsigned i)
{
	struct raft *raft = guard->raft;
	const struct raft_log *log = libraft_log(raft);
	const struct raft_server *server = &raft->configuration.servers[i];
	raft_index match = raft->leader_state.progress[i].match_index;
	const struct raft_message message = {
		.type = RAFT_IO_APPEND_ENTRIES,
		.server_id = server->id,
		.server_address = server->address,
		.append_entries = { .term = raft->current_term,
				    .prev_log_index = match,
				    .prev_log_term = log_lookup_term(log, match),
				    .leader_commit = raft->commit_index },
	};
	struct raft_io_send *req;

	if (server->id == raft->id || match < raft->commit_index ||
	    log_lookup_last(log) > raft->commit_index || message.append_entries.prev_log_term == 0)
		return;
	req = malloc(sizeof(*req));
	if (req && guard->inner.send(raft->io, req, &message, on_answered) != 0)
		free(req);
}

void guard_send_commit_index(struct guard *guard, raft_index before)
{
	const struct raft *raft = guard->raft;

	for (unsigned i = 0;
	     guard_is_leader(guard) && raft->commit_index > before && i < raft->configuration.n;
	     i++)
		send_commit_index(guard, i);
}

struct raft_progress *guard_progress(const struct guard *guard, raft_id id)
{
	const struct raft *raft = guard->raft;

	for (unsigned i = 0; guard_is_leader(guard) && i < raft->configuration.n; i++)
		if (raft->configuration.servers[i].id == id)
			return &raft->leader_state.progress[i];
	return NULL;
}

raft_index guard_match(const struct guard *guard, raft_id id)
{
	const struct raft_progress *progress = guard_progress(guard, id);

	return progress ? progress->match_index : 0;
}

/* Corrects a member's rejection of entries.
 *
 * While a snapshot is being sent, the member rejects heartbeats, which refer to the last index of
 * the log. If that is the snapshot's index, libraft assumes that the snapshot was rejected, and
 * resends it endlessly. With any other index, the rejection only shows that the member is alive. A
 * lost snapshot is resent after its timeout.
 *
 * At other times, the member may lack entries that it has acknowledged, because its disk was
 * restored from an older copy. libraft would ignore the rejection as outdated, and send the missing
 * entries only with the next new entry. So libraft is made to probe the member's log, as for an
 * unknown member. Probing is harmless if the rejection really is outdated. */
static void correct_rejection(struct raft_progress *progress,
			      struct raft_append_entries_result *result)
{
	if (result->rejected == libraft_sent_snapshot(progress)) {
		result->rejected++;
	} else if (libraft_sent_snapshot(progress) == 0 &&
		   result->last_log_index < progress->match_index) {
		progress->match_index = 0;
		progress->next_index = result->rejected + 1;
		progress->state = 0; /* libraft's probe state */
	}
}

static void receive_result(struct guard *guard, struct raft_message *message)
{
	struct raft *raft = guard->raft;
	raft_index committed = raft->commit_index;
	raft_id from = message->server_id;
	raft_index match = guard_match(guard, from);

	if (message->append_entries_result.rejected > 0 && guard_progress(guard, from))
		correct_rejection(guard_progress(guard, from), &message->append_entries_result);
	libraft_receive_result(guard, message);
	if (raft->state != RAFT_LEADER || guard_match(guard, from) <= match)
		return; /* no progress: an answer would cause an endless exchange */
	if (raft->commit_index > committed) {
		guard_send_commit_index(guard, committed);
		return;
	}
	for (unsigned i = 0; i < raft->configuration.n; i++)
		if (raft->configuration.servers[i].id == from)
			send_commit_index(guard, i);
}

/* A candidate that asks us counts us as a voter, even if we do not know of our promotion yet.
 * Without our vote there might be no majority. */
static void receive_vote_request(struct guard *guard, struct raft_message *message)
{
	struct raft_server *self = guard_self(guard->raft);
	int role = self ? self->role : 0;

	if (self && raft_last_index(guard->raft) > 0)
		self->role = RAFT_VOTER;
	guard->recv(guard->raft->io, message);
	if (self)
		self->role = role;
}

void guard_deliver(struct guard *guard, struct raft_message *message)
{
	/* A term has only one leader. libraft relies on that, and would overwrite its leader's
	 * data. */
	if (guard->raft->state == RAFT_LEADER &&
	    guard_leader_term(message) == guard->raft->current_term) {
		message_clear(message);
		return;
	}
	switch (message->type) {
	case RAFT_IO_APPEND_ENTRIES:
		receive_entries(guard, message);
		break;
	case RAFT_IO_INSTALL_SNAPSHOT:
		guard->verified_index = message->install_snapshot.term >= guard->raft->current_term
					    ? message->install_snapshot.last_index
					    : 0;
		guard->recv(guard->raft->io, message);
		break;
	case RAFT_IO_APPEND_ENTRIES_RESULT:
		receive_result(guard, message);
		break;
	case RAFT_IO_REQUEST_VOTE:
		receive_vote_request(guard, message);
		break;
	case RAFT_IO_REQUEST_VOTE_RESULT:
		guard->recv(guard->raft->io, message);
		break;
	default:
		break;
	}
}

/* ---- outgoing messages ---- */

/* A leader steps down when it hears nothing from a majority. This answer shows that the member is
 * alive although its disk is slow; it acknowledges nothing. */
void guard_send_alive(struct guard *guard, const struct raft_message *message)
{
	const struct raft_message alive = { .type = RAFT_IO_APPEND_ENTRIES_RESULT,
					    .server_id = message->server_id,
					    .server_address = message->server_address,
					    .append_entries_result.term =
						guard_leader_term(message) };
	struct raft_io_send *req;

	if (message->type != RAFT_IO_APPEND_ENTRIES ||
	    guard_leader_term(message) < guard->raft->current_term ||
	    guard_now(guard) - guard->alive_sent < guard->raft->heartbeat_timeout)
		return;
	guard->alive_sent = guard_now(guard);
	req = malloc(sizeof(*req));
	if (req && guard->inner.send(guard->raft->io, req, &alive, on_answered) != 0)
		free(req);
}

int guard_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	       raft_io_send_cb cb)
{
	struct guard *guard = guard_of(io);
	struct raft_message corrected = *message;
	struct raft_append_entries_result *result = &corrected.append_entries_result;
	struct raft_request_vote_result *vote = &corrected.request_vote_result;

	/* The leader of an old term needs only the current term; libraft 0.22 leaves the other
	 * fields uninitialized. */
	if (corrected.type == RAFT_IO_APPEND_ENTRIES_RESULT && guard->verified_index == 0)
		result->rejected = 0;
	/* libraft reports the length of our log, whose end may differ from the leader's. */
	if (corrected.type == RAFT_IO_APPEND_ENTRIES_RESULT && result->rejected == 0 &&
	    result->last_log_index > guard->verified_index)
		result->last_log_index = guard->verified_index;
	/* Without the current term, a peer that asks for pre-votes would not learn that its term is
	 * old, and would ask forever. */
	if (corrected.type == RAFT_IO_REQUEST_VOTE_RESULT && libraft_vote_kind(vote) == 1 &&
	    !vote->vote_granted && vote->term < guard->raft->current_term)
		vote->term = guard->raft->current_term;
	return libraft_send(guard, req, &corrected, cb);
}
