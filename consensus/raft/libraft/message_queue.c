#include "consensus/raft/libraft/message_queue.h"

#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/message.h"

void message_queue_init(struct message_queue *queue)
{
	*queue = (struct message_queue){ .n = 0 };
	list_init(&queue->messages);
}

void message_queue_take(struct message_queue *queue, struct queued_message *queued)
{
	list_del(&queued->item);
	queue->n--;
	queue->bytes -= queued->bytes;
}

static void drop(struct message_queue *queue, struct queued_message *queued)
{
	message_queue_take(queue, queued);
	message_clear(&queued->message);
	free(queued);
}

void message_queue_clear(struct message_queue *queue)
{
	list_each_entry_safe (struct queued_message, queued, &queue->messages, item)
		drop(queue, queued);
}

static size_t entries_bytes(const struct raft_message *message)
{
	size_t n = 0;

	if (message->type != RAFT_IO_APPEND_ENTRIES)
		return 0;
	for (unsigned i = 0; i < message->append_entries.n_entries; i++)
		n += message->append_entries.entries[i].buf.len;
	return n;
}

void message_queue_add(struct message_queue *queue, struct raft_message *message)
{
	size_t n = strlen(message->server_address) + 1, bytes = entries_bytes(message);
	struct queued_message *queued = NULL;

	if (message->type == RAFT_IO_INSTALL_SNAPSHOT) /* replaces an older one */
		list_each_entry_safe (struct queued_message, old, &queue->messages, item)
			if (old->message.type == RAFT_IO_INSTALL_SNAPSHOT)
				drop(queue, old);
	if (queue->n < MESSAGE_QUEUE_MAX && queue->bytes + bytes <= MESSAGE_QUEUE_BYTES)
		queued = malloc(sizeof(*queued) + n);
	if (!queued) {
		message_clear(message);
		return;
	}
	*queued = (struct queued_message){ .message = *message, .bytes = bytes };
	queued->message.server_address = memcpy(queued->address, message->server_address, n);
	list_add_tail(&queue->messages, &queued->item);
	queue->n++;
	queue->bytes += bytes;
}
