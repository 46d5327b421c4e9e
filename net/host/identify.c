#include "net/host/identify.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/pb_wire.h"

/* Numbers of the fields. */
enum {
	PUBLIC_KEY = 1,
	LISTEN_ADDRS = 2,
	PROTOCOLS = 3,
	OBSERVED_ADDR = 4,
	PROTOCOL_VERSION = 5,
	AGENT_VERSION = 6,
};

static void put(struct pb_writer *writer, unsigned field, const struct identify_bytes *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		pb_put_bytes(writer, field, v[i].p, v[i].n);
}

int identify_write(const struct identify *id, struct buf *out)
{
	struct buf message = BUF_INIT(IDENTIFY_OURS_MAX);
	struct pb_writer writer = pb_writer_of(&message);
	int r;

	put(&writer, PUBLIC_KEY, &id->public_key, 1);
	put(&writer, LISTEN_ADDRS, id->addrs, id->n_addrs);
	put(&writer, PROTOCOLS, id->protocols, id->n_protocols);
	put(&writer, OBSERVED_ADDR, &id->observed, 1);
	put(&writer, PROTOCOL_VERSION, &id->protocol_version, 1);
	put(&writer, AGENT_VERSION, &id->agent, 1);
	r = pb_end(&writer);
	if (r == 0)
		r = frame_write(message.data, message.len, out);
	buf_deinit(&message);
	return r;
}

void identify_clear(struct identify *id)
{
	free(id->items);
	buf_deinit(&id->message);
	*id = (struct identify){ 0 };
}

void identify_reader_init(struct identify_reader *reader)
{
	frame_reader_init(&reader->frames, IDENTIFY_FRAME_MAX);
	buf_init(&reader->message, (size_t)IDENTIFY_FRAME_MAX * IDENTIFY_FRAMES_MAX);
	reader->n_frames = 0;
}

void identify_reader_clear(struct identify_reader *reader)
{
	frame_reader_clear(&reader->frames);
	buf_deinit(&reader->message);
}

struct frame_sink {
	struct identify_reader *reader;
	struct err *e;
};

/* Each frame must be a valid message by itself, so that no field spans two frames. */
static int take_frame(void *arg, const uint8_t *frame, size_t n)
{
	struct frame_sink *sink = arg;
	struct identify_reader *reader = sink->reader;
	int err;

	if (reader->n_frames == IDENTIFY_FRAMES_MAX)
		return err_set(sink->e, -EFBIG, "identify: message has more than %d frames",
			       IDENTIFY_FRAMES_MAX);
	reader->n_frames++;
	if (pb_last(frame, n, NULL, 0) < 0)
		return err_set(sink->e, -EBADMSG, "identify: truncated or malformed message");
	err = buf_append(&reader->message, frame, n);
	return err < 0 ? err_sys(sink->e, err, "identify: storing a frame of %zu bytes", n) : 0;
}

int identify_feed(struct identify_reader *reader, const uint8_t *data, size_t n, struct err *e)
{
	struct frame_sink sink = { reader, e };

	return frame_feed(&reader->frames, data, n, take_frame, &sink, e);
}

static bool is_addr(const struct pb_field *field)
{
	struct multiaddr address;

	return field->n > 0 && multiaddr_from_bytes(field->p, field->n, &address, NULL) == 0;
}

static bool is_text(const struct pb_field *field)
{
	return field->n <= IDENTIFY_TEXT_MAX && (field->n == 0 || !memchr(field->p, 0, field->n));
}

static bool is_protocol(const struct pb_field *field)
{
	return field->n > 0 && is_text(field);
}

/* Stores the valid items of a list, at most @max, if @ret is not NULL; returns their number. */
static size_t take_list(const struct buf *message, unsigned field, size_t max,
			bool (*is_valid)(const struct pb_field *field), struct identify_bytes *ret)
{
	struct pb_reader reader = pb_reader_of(message->data, message->len);
	struct pb_field f;
	size_t n = 0;

	while (n < max && pb_next(&reader, &f) == 1) {
		if (f.number != field || f.wire != PB_BYTES || !is_valid(&f))
			continue;
		if (ret)
			ret[n] = (struct identify_bytes){ f.p, f.n };
		n++;
	}
	return n;
}

static struct identify_bytes take_if(bool valid, const struct pb_field *field)
{
	return valid ? (struct identify_bytes){ field->p, field->n } : (struct identify_bytes){ 0 };
}

int identify_finish(struct identify_reader *reader, struct identify *ret, struct err *e)
{
	const struct buf *message = &reader->message;
	struct pb_field field[AGENT_VERSION + 1] = { 0 };
	struct identify_bytes *items;
	size_t n_addrs, n_protocols;

	if (reader->n_frames == 0 || reader->frames.n_head > 0)
		return err_set(e, -EBADMSG, "identify: the stream ended within the message");
	n_addrs = take_list(message, LISTEN_ADDRS, IDENTIFY_ADDRS_MAX, is_addr, NULL);
	n_protocols = take_list(message, PROTOCOLS, IDENTIFY_PROTOCOLS_MAX, is_protocol, NULL);
	items = calloc(n_addrs + n_protocols + 1, sizeof(*items));
	if (!items)
		return err_sys(e, -ENOMEM, "identify");
	take_list(message, LISTEN_ADDRS, n_addrs, is_addr, items);
	take_list(message, PROTOCOLS, n_protocols, is_protocol, items + n_addrs);
	pb_last(message->data, message->len, field, AGENT_VERSION + 1);
	*ret = (struct identify){
		.public_key = take_if(true, &field[PUBLIC_KEY]),
		.observed = take_if(is_addr(&field[OBSERVED_ADDR]), &field[OBSERVED_ADDR]),
		.protocol_version =
		    take_if(is_text(&field[PROTOCOL_VERSION]), &field[PROTOCOL_VERSION]),
		.agent = take_if(is_text(&field[AGENT_VERSION]), &field[AGENT_VERSION]),
		.addrs = items,
		.protocols = items + n_addrs,
		.n_addrs = n_addrs,
		.n_protocols = n_protocols,
		.items = items,
		.message = reader->message,
	};
	buf_init(&reader->message, 0);
	return 0;
}
