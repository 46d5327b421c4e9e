/* Negotiates the protocol of a stream: multistream-select on top of yamux. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "net/connection/conn_internal.h"

struct dialogue {
	struct mss mss;
	const struct stream_protocol *offers; /* acceptor only */
	const char *names[];                  /* the protocol names of @offers */
};

static int dialogue_new(struct stream *stream, size_t n_names, struct dialogue **ret)
{
	struct dialogue *dialogue =
	    malloc(sizeof(*dialogue) + n_names * sizeof(dialogue->names[0]));

	if (!dialogue)
		return -ENOMEM;
	*ret = dialogue;
	return 0;
}

/* Starts the negotiation by queuing the tokens in @out, unless @r is an error. Frees @out, and on
 * failure also @dialogue. */
static int stream_dialogue_begin(struct stream *stream, struct dialogue *dialogue, struct buf *out,
				 int r)
{
	if (r == 0)
		r = fifo_append(&stream->tokens, out->data, out->len);
	buf_deinit(out);
	if (r < 0) {
		free(dialogue);
		return r;
	}
	stream->dialogue = dialogue;
	stream_set_deadline(stream, STREAM_NEGOTIATE_MS);
	stream_pump(stream);
	return 0;
}

int dialogue_open(struct stream *stream, const char *const *protocols, size_t n)
{
	struct buf out = BUF_INIT(0);
	struct dialogue *dialogue;
	int r = dialogue_new(stream, 0, &dialogue);

	if (r < 0)
		return r;
	return stream_dialogue_begin(stream, dialogue, &out,
				     mss_init_opener(&dialogue->mss, protocols, n, &out));
}

int dialogue_accept(struct stream *stream, const struct stream_protocol *offers, size_t n)
{
	struct buf out = BUF_INIT(0);
	struct dialogue *dialogue;
	int r = dialogue_new(stream, n, &dialogue);

	if (r < 0)
		return r;
	dialogue->offers = offers;
	for (size_t i = 0; i < n; i++)
		dialogue->names[i] = offers[i].name;
	return stream_dialogue_begin(stream, dialogue, &out,
				     mss_init_acceptor(&dialogue->mss, dialogue->names, n, &out));
}

void dialogue_free(struct stream *stream)
{
	free(stream->dialogue);
	stream->dialogue = NULL;
}

static void stream_dialogue_agreed(struct stream *stream)
{
	const struct dialogue *dialogue = stream->dialogue;
	const struct stream_protocol *offer = NULL;

	stream->protocol = dialogue->mss.agreed;
	for (size_t i = 0; !stream->opener && !offer; i++) {
		if (dialogue->names[i] == dialogue->mss.agreed)
			offer = &dialogue->offers[i];
	}
	dialogue_free(stream);
	stream_no_deadline(stream);
	stream_pump(stream);
	if (!offer && stream->ops && stream->ops->agreed)
		stream->ops->agreed(stream->arg, stream, stream->protocol);
	if (!offer)
		return;
	offer->accepted(offer->arg, stream);
	if (stream->muxed && !stream->ops && !stream->let_go)
		stream_reset(stream, YAMUX_RESET_NEGOTIATION);
}

/* The peer rejected the first proposal. Data that a lazy opener has already sent behind it was read
 * as the next proposal: the stream is lost. Otherwise the data can wait for the negotiation. */
static void handle_first_rejection(struct stream *stream)
{
	stream->lazy = false;
	if (stream->spoke || stream->sent_fin)
		stream_fail(stream, YAMUX_RESET_NEGOTIATION, -EPROTONOSUPPORT);
}

size_t dialogue_feed(struct stream *stream, const uint8_t *data, size_t n)
{
	struct mss *mss = &stream->dialogue->mss;
	struct buf out = BUF_INIT(0);
	size_t used;
	int r = mss_feed(mss, data, n, &used, &out, NULL);

	assert(stream->busy);
	if (r == 0)
		r = fifo_append(&stream->tokens, out.data, out.len);
	buf_deinit(&out);
	if (r < 0)
		stream_fail(stream, YAMUX_RESET_NEGOTIATION, r);
	else if (mss->state == MSS_REFUSED)
		stream_fail(stream, YAMUX_RESET_NEGOTIATION, -EPROTONOSUPPORT);
	else if (mss->state == MSS_AGREED)
		stream_dialogue_agreed(stream);
	else if (stream->lazy && mss->proposal > 0)
		handle_first_rejection(stream);
	if (stream->muxed)
		stream_pump(stream);
	return used;
}
