/* Sends libraft's messages. */
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/io_internal.h"
#include "consensus/raft/libraft/message.h"
#include "util/container.h"

/* Messages that one AppendEntries may be split into; libraft sends the rest later. */
#define PARTS_MAX 8

struct outgoing {
	struct list entry;
	struct raft_io_send *req;
	raft_io_send_cb cb;          /* NULL: already called */
	uint64_t votes;              /* wait until so many votes are durable */
	struct raft_message message; /* pointers stay valid until the callback */
	char address[];
};

static void finish_send(struct outgoing *outgoing, int code)
{
	raft_io_send_cb cb = outgoing->cb;
	struct raft_io_send *req = outgoing->req;

	list_del(&outgoing->entry);
	free(outgoing);
	if (cb)
		cb(req, code);
}

/* Sends a message, or its first part. */
static int send_part(struct core_io *backend, struct outgoing *outgoing)
{
	struct buf encoded = BUF_INIT(0);
	const void *data = NULL;
	size_t len = 0;
	unsigned entries;
	int r = message_encode(&outgoing->message, &encoded, &entries);

	if (outgoing->message.type == RAFT_IO_INSTALL_SNAPSHOT) {
		data = outgoing->message.install_snapshot.data.base;
		len = outgoing->message.install_snapshot.data.len;
	}
	if (r == 0)
		r = backend->opt.send(backend->opt.arg, outgoing->address, &encoded, data, len,
				      data ? outgoing : NULL);
	if (r == 0 && outgoing->message.type == RAFT_IO_APPEND_ENTRIES)
		message_rest(&outgoing->message, entries);
	buf_deinit(&encoded);
	return r;
}

static void send_now(struct core_io *backend, struct outgoing *outgoing)
{
	int r;

	if (io_refusal(backend)) {
		finish_send(outgoing, io_refusal(backend));
		return;
	}
	r = send_part(backend, outgoing);
	if (outgoing->message.type == RAFT_IO_APPEND_ENTRIES) {
		for (unsigned i = 1;
		     r == 0 && outgoing->message.append_entries.n_entries > 0 && i < PARTS_MAX; i++)
			r = send_part(backend, outgoing);
		/* Reports lost entries as sent. On an error, libraft would continue after the last
		 * entry that the member is known to have, which is none after an election, and
		 * would send a whole snapshot. Without an error, the member rejects the next
		 * message and names its last entry. */
		finish_send(outgoing, 0);
	} else if (r == 0 && outgoing->message.type == RAFT_IO_INSTALL_SNAPSHOT &&
		   outgoing->message.install_snapshot.data.base) {
		list_del(&outgoing->entry);
		list_add_tail(&backend->lent, &outgoing->entry);
	} else {
		finish_send(outgoing, io_code(r));
	}
}

void io_send_pending(struct core_io *backend)
{
	while (!list_empty(&backend->messages)) {
		struct outgoing *outgoing =
		    container_of(backend->messages.next, struct outgoing, entry);

		if (outgoing->votes > backend->votes_done && !io_refusal(backend))
			return; /* io_send_pending runs again when the vote is durable */
		send_now(backend, outgoing);
	}
}

void core_io_sent(struct core_io *backend, void *token, int status)
{
	finish_send(token, io_code(status));
	io_defer(backend); /* closing may wait for it */
}

bool core_io_sends_snapshot(const struct core_io *backend, raft_id to)
{
	list_each_entry (struct outgoing, outgoing, &backend->lent, entry)
		if (outgoing->message.server_id == to)
			return true;
	return false;
}

int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	    raft_io_send_cb cb)
{
	struct core_io *backend = io->impl;
	size_t len = strlen(message->server_address) + 1;
	struct outgoing *outgoing = malloc(sizeof(*outgoing) + len);

	if (!outgoing && message->type != RAFT_IO_APPEND_ENTRIES_RESULT &&
	    message->type != RAFT_IO_REQUEST_VOTE_RESULT)
		return RAFT_NOMEM;
	if (!outgoing) {
		/* If an answer cannot be sent, libraft frees memory that it has freed before. So
		 * answers are reported as lost instead of refused. libraft does not use the request
		 * afterwards, so the callback may run at once. */
		cb(req, RAFT_NOMEM);
		return 0;
	}
	*outgoing =
	    (struct outgoing){ .req = req, .cb = cb, .votes = backend->votes, .message = *message };
	memcpy(outgoing->address, message->server_address, len);
	list_add_tail(&backend->messages, &outgoing->entry);
	io_defer(backend);
	return 0;
}
