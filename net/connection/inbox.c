#include "net/connection/inbox.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/frame.h"
#include "net/connection/yamux.h"

struct inbound {
	struct list item;
	struct inbox *box;
	struct peerid from;
	struct stream *stream; /* NULL: ended */
	struct frame_reader frames;
	size_t partial; /* memory of an incomplete frame */
	struct err *e;  /* a frame is being processed: do not free the stream */
};

static void inbound_free(struct inbound *in, int r, const struct err *e)
{
	struct inbox *inbox = in->box;
	const struct peerid from = in->from;

	in->stream = NULL;
	if (in->e)
		return; /* on_data frees it */
	inbox->partial -= in->partial;
	list_del(&in->item);
	frame_reader_clear(&in->frames);
	free(in);
	inbox->ended(inbox->arg, &from, r, e);
}

static void inbound_reset(struct inbound *in, uint32_t code, int r, const struct err *e)
{
	stream_reset(in->stream, code);
	inbound_free(in, r, e);
}

/* Resets the largest stream of the peer whose incomplete frames use most memory. */
static void enforce_memory_limit(struct inbox *inbox)
{
	struct inbound *largest = NULL, *found = NULL;
	size_t sum = 0, most = 0;

	list_each_entry (struct inbound, in, &inbox->streams, item) {
		bool same = largest && peerid_equal(&in->from, &largest->from);

		sum = in->partial + (same ? sum : 0);
		if (!same || in->partial > largest->partial)
			largest = in;
		if (sum > most) {
			most = sum;
			found = largest;
		}
	}
	assert(found);
	inbound_reset(found, YAMUX_RESET_LIMIT, 0, NULL);
}

static int on_frame(void *arg, const uint8_t *frame, size_t n)
{
	struct inbound *in = arg;
	int r = in->box->frame(in->box->arg, &in->from, frame, n, in->e);

	return in->stream ? r : -ECANCELED;
}

static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct inbound *in = arg;
	struct inbox *inbox = in->box;
	const struct peerid from = in->from;
	struct err e = { 0 };
	int r;

	in->e = &e;
	r = frame_feed(&in->frames, data, n, on_frame, in, &e);
	in->e = NULL;
	inbox->partial += in->frames.body.cap - in->partial;
	in->partial = in->frames.body.cap;
	if (!in->stream)
		inbound_free(in, 0, NULL);
	else if (r < 0)
		inbound_reset(in, YAMUX_RESET_PROTOCOL, r, &e);
	while (inbox->partial > inbox->partial_max)
		enforce_memory_limit(inbox);
	if (inbox->progress)
		inbox->progress(inbox->arg, &from);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	inbound_free(arg, 0, NULL);
}

static void on_eof(void *arg, struct stream *stream)
{
	stream_close(stream);
	inbound_free(arg, 0, NULL);
}

bool inbox_accept(struct inbox *inbox, struct stream *stream)
{
	static const struct stream_ops ops = { .data = on_data, .eof = on_eof, .ended = on_ended };
	struct inbound *in = calloc(1, sizeof(*in));
	struct list *before = inbox->streams.prev;

	if (!in) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return false;
	}
	in->box = inbox;
	in->from = *stream_peer(stream);
	in->stream = stream;
	frame_reader_init(&in->frames, inbox->frame_max);
	list_each_entry (struct inbound, other, &inbox->streams, item)
		if (peerid_equal(&other->from, &in->from))
			before = &other->item;
	list_add(before, &in->item);
	stream_own(stream, &ops, in);
	return true;
}

void inbox_reset(struct inbox *inbox, const struct peerid *from, uint32_t code)
{
	list_each_entry_safe (struct inbound, in, &inbox->streams, item)
		if (in->stream && (!from || peerid_equal(&in->from, from)))
			inbound_reset(in, code, 0, NULL);
}
