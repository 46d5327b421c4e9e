#include "net/relay/relay_message.h"

#include <errno.h>

#include "types/pb_wire.h"

#define FIELD_TYPE 1
#define FIELD_PEER 2
#define FIELD_PEER_ID 1 /* This field is inside FIELD_PEER. */
#define FIELDS 6

static const struct layout {
	unsigned first_type, limit_field, status_field;
} layouts[] = { [RELAY_HOP] = { RELAY_RESERVE, 4, 5 }, [RELAY_STOP] = { RELAY_CONNECT, 3, 4 } };

int relay_message_write(enum relay_protocol protocol, const struct relay_message *message,
			struct buf *out)
{
	struct buf body = BUF_INIT(RELAY_MESSAGE_MAX);
	struct pb_writer writer = pb_writer_of(&body);
	int r;

	pb_put_uint(&writer, FIELD_TYPE, message->type - layouts[protocol].first_type);
	if (message->type == RELAY_CONNECT) {
		const size_t from = body.len;

		pb_put_bytes(&writer, FIELD_PEER_ID, message->peer.bytes, message->peer.len);
		pb_embed(&writer, FIELD_PEER, from);
	} else if (message->type == RELAY_STATUS) {
		pb_put_uint(&writer, layouts[protocol].status_field, message->status);
	}
	r = pb_end(&writer);
	if (r == 0)
		r = frame_write(body.data, body.len, out);
	buf_deinit(&body);
	return r;
}

struct decoding {
	const struct layout *layout;
	struct relay_message message;
	bool is_complete;
};

static int decode(void *arg, const uint8_t *data, size_t n)
{
	struct decoding *decoding = arg;
	const struct layout *layout = decoding->layout;
	struct relay_message *message = &decoding->message;
	struct pb_field fields[FIELDS] = { 0 }, peer[FIELD_PEER_ID + 1] = { 0 };
	const struct pb_field *id = &peer[FIELD_PEER_ID];

	if (pb_last(data, n, fields, FIELDS) < 0 ||
	    pb_last(fields[FIELD_PEER].p, fields[FIELD_PEER].n, peer, FIELD_PEER_ID + 1) < 0 ||
	    fields[FIELD_TYPE].value > RELAY_STATUS - layout->first_type)
		return -EBADMSG;
	message->type = (enum relay_type)(fields[FIELD_TYPE].value + layout->first_type);
	if (message->type == RELAY_CONNECT &&
	    (id->n == 0 || peerid_from_bytes(id->p, id->n, &message->peer, NULL) < 0))
		return -EBADMSG;
	if (message->type == RELAY_STATUS)
		message->status = fields[layout->status_field].value;
	message->is_limited = fields[layout->limit_field].p != NULL;
	decoding->is_complete = true;
	return 0;
}

int relay_message_feed(enum relay_protocol protocol, struct frame_reader *reader,
		       const uint8_t *data, size_t n, struct relay_message *ret)
{
	struct decoding decoding = { .layout = &layouts[protocol] };

	/* The reader gets single bytes, because it would take the circuit's bytes for frames. */
	for (size_t i = 0; i < n; i++) {
		const int r = frame_feed(reader, data + i, 1, decode, &decoding, NULL);

		if (r < 0)
			return r;
		if (decoding.is_complete) {
			*ret = decoding.message;
			return (int)i + 1;
		}
	}
	return 0;
}
