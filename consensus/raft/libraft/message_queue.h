/*
 * A queue of received messages that libraft cannot process yet, in order of arrival. The queue owns
 * their contents. Messages beyond its limits are dropped, which raft tolerates like a loss in the
 * network. All functions run on the loop thread.
 */
#pragma once

#include <stddef.h>

#include "consensus/raft/libraft/libraft.h"
#include "util/list.h"

#define MESSAGE_QUEUE_MAX 1024 /* Maximum number of queued messages. */

/* Maximum total size of the log entries in the queued messages. Snapshots do not count towards this
 * limit. The queue holds at most one snapshot, because a new InstallSnapshot message replaces a
 * queued one. */
#define MESSAGE_QUEUE_BYTES (64u << 20)

struct queued_message {
	struct list item;
	struct raft_message message;
	size_t bytes;   /* Total size of the log entries in the message. */
	char address[]; /* The sender's address, to which message.server_address points. */
};

struct message_queue {
	struct list messages;
	size_t n, bytes; /* Number of queued messages, and total size of their log entries. */
};

/* Initialises an empty queue. */
void message_queue_init(struct message_queue *queue);

/* Frees all queued messages. */
void message_queue_clear(struct message_queue *queue);

/* Appends @message, or drops it if the queue is full or memory is short. Always takes ownership of
 * the contents of @message, except for the sender's address, which is copied. */
void message_queue_add(struct message_queue *queue, struct raft_message *message);

/* Removes @queued from the queue. The caller becomes the owner of @queued and of its message's
 * contents. */
void message_queue_take(struct message_queue *queue, struct queued_message *queued);
