#include "net/connection/noise.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "net/connection/noise_handshake.h"

#define LENGTH 2 /* bytes of the length before each message; big-endian */

struct noise {
	bool dialer;
	enum noise_state state;
	unsigned awaited; /* number of the next handshake message to receive */
	struct peerid expected;
	struct noise_handshake handshake;
	struct noise_secrets *secrets; /* NULL after a failure */
	/* The length of the next message, of which @n_prefix bytes are here. */
	uint8_t prefix[LENGTH];
	size_t n_prefix;
	struct buf in; /* The start of a message that arrives in pieces. */
};

static size_t length_get(const uint8_t *data)
{
	return (size_t)data[0] << 8 | data[1];
}

/* Appends the message written by @write, with its length prefix. */
static int send_message(struct noise *noise,
			int (*write)(struct noise_handshake *handshake, struct buf *out),
			struct buf *out)
{
	static const uint8_t unknown[LENGTH];
	size_t at = out->len, size;
	int r = buf_append(out, unknown, sizeof(unknown));

	if (r == 0)
		r = write(&noise->handshake, out);
	if (r < 0) {
		out->len = at;
		return r;
	}
	size = out->len - at - LENGTH;
	out->data[at] = (uint8_t)(size >> 8);
	out->data[at + 1] = (uint8_t)size;
	return 0;
}

int noise_new(const struct identity *self, bool dialer, const struct peerid *expected,
	      struct buf *out, struct noise **ret)
{
	struct noise *noise = calloc(1, sizeof(*noise));
	int r = 0;

	if (!noise)
		return -ENOMEM;
	noise->secrets = sodium_malloc(sizeof(*noise->secrets));
	if (!noise->secrets) {
		r = -ENOMEM;
		goto out_free;
	}
	noise->dialer = dialer;
	noise->state = NOISE_HANDSHAKE;
	noise->awaited = dialer ? 2 : 1;
	if (expected)
		noise->expected = *expected;
	noise_handshake_init(&noise->handshake, self, noise->secrets);
	if (dialer)
		r = send_message(noise, noise_write_1, out);
	if (r < 0)
		goto out_free;
	*ret = noise;
	return 0;
out_free:
	noise_free(noise);
	return r;
}

void noise_free(struct noise *noise)
{
	if (!noise)
		return;
	sodium_free(noise->secrets); /* also wipes the keys */
	buf_deinit(&noise->in);
	free(noise);
}

enum noise_state noise_state(const struct noise *noise)
{
	return noise->state;
}

static int check_expected(const struct noise *noise, struct err *e)
{
	if (noise->expected.len == 0 || peerid_equal(&noise->expected, &noise->handshake.peer))
		return 0;
	return err_set(e, -EACCES, "expected peer %s, but found %s",
		       peerid_text(&noise->expected).s, peerid_text(&noise->handshake.peer).s);
}

static int noise_answer(struct noise *noise,
			int (*write)(struct noise_handshake *handshake, struct buf *out),
			struct buf *out, struct err *e)
{
	int r = send_message(noise, write, out);

	return r < 0 ? err_sys(e, r, "writing a handshake message") : 0;
}

static int take_handshake(struct noise *noise, const uint8_t *message, size_t len, struct buf *out,
			  struct err *e)
{
	int r;

	if (noise->awaited == 1) {
		r = noise_read_1(&noise->handshake, message, len, e);
		noise->awaited = 3;
		return r < 0 ? r : noise_answer(noise, noise_write_2, out, e);
	}
	if (noise->awaited == 2)
		r = noise_read_2(&noise->handshake, message, len, e);
	else
		r = noise_read_3(&noise->handshake, message, len, e);
	if (r < 0)
		return r;
	r = check_expected(noise, e);
	if (r < 0)
		return r;
	if (noise->awaited == 2) {
		r = noise_answer(noise, noise_write_3, out, e);
		if (r < 0)
			return r;
	}
	noise_handshake_finish(&noise->handshake, noise->dialer);
	noise->state = NOISE_OPEN;
	return 0;
}

static int take_message(struct noise *noise, const uint8_t *data, size_t len, struct buf *out,
			struct buf *plain, struct err *e)
{
	int r;

	if (noise->state == NOISE_HANDSHAKE)
		return take_handshake(noise, data, len, out, e);
	r = noise_cipher_open(&noise->secrets->receive, NULL, 0, data, len, plain);
	if (r == -EPROTO)
		return err_set(e, r, "decryption failed");
	return r < 0 ? err_sys(e, r, "decrypting a message of %zu bytes", len) : 0;
}

/* Checks the announced length of the next message. */
static int check_length(const struct noise *noise, size_t len, struct err *e)
{
	size_t min = NOISE_TAG, max = NOISE_MESSAGE_MAX;

	if (noise->state == NOISE_HANDSHAKE) {
		if (noise->awaited == 1)
			min = max = NOISE_MESSAGE_1;
		else
			min = noise->awaited == 2 ? NOISE_MESSAGE_2_MIN : NOISE_MESSAGE_3_MIN;
	}
	if (len < min || len > max)
		return err_set(e, -EPROTO, "invalid message length: %zu bytes", len);
	return 0;
}

/* Consumes the next bytes of one message, and counts them in @used. A message is copied only if it
 * arrives in pieces. */
static int take_piece(struct noise *noise, const uint8_t *data, size_t len, size_t *used,
		      struct buf *out, struct buf *plain, struct err *e)
{
	const size_t size = length_get(noise->prefix), missing = size - noise->in.len;
	int r;

	if (noise->n_prefix < LENGTH) {
		noise->prefix[noise->n_prefix++] = *data;
		*used = 1;
		return noise->n_prefix < LENGTH ? 0
						: check_length(noise, length_get(noise->prefix), e);
	}
	*used = len < missing ? len : missing;
	if (*used < size) {
		r = buf_reserve(&noise->in, missing);
		if (r < 0)
			return err_sys(e, r, "receiving %zu bytes", size);
		buf_append(&noise->in, data, *used);
		if (*used < missing)
			return 0;
		data = noise->in.data;
	}
	r = take_message(noise, data, size, out, plain, e);
	noise->n_prefix = 0;
	buf_deinit(&noise->in);
	return r;
}

int noise_feed(struct noise *noise, const uint8_t *data, size_t len, struct buf *out,
	       struct buf *plain, struct err *e)
{
	size_t before = out->len;
	int r = 0;

	if (noise->state == NOISE_FAILED)
		return err_set(e, -EPROTO, "the Noise channel has failed before");
	for (size_t used = 0; r == 0 && len > 0; data += used, len -= used)
		r = take_piece(noise, data, len, &used, out, plain, e);
	if (r == 0)
		return 0;
	noise->state = NOISE_FAILED;
	out->len = before;
	sodium_free(noise->secrets);
	noise->secrets = NULL;
	return r;
}

int noise_seal(struct noise *noise, const void *data, size_t len, struct buf *out)
{
	size_t messages = len / NOISE_PLAIN_MAX + 1;
	const uint8_t *from = data;
	int r;

	if (noise->state != NOISE_OPEN)
		return -EPROTO;
	/* Reserve all space first: using a nonce for an unsent message would break the channel. */
	r = buf_reserve(out, len + messages * (LENGTH + NOISE_TAG));
	while (r == 0 && len > 0) {
		size_t part = len < NOISE_PLAIN_MAX ? len : NOISE_PLAIN_MAX;
		uint16_t length = htons((uint16_t)(part + NOISE_TAG));

		r = buf_append(out, &length, sizeof(length));
		if (r == 0)
			r = noise_cipher_seal(&noise->secrets->send, NULL, 0, from, part, out);
		from += part;
		len -= part;
	}
	return r;
}

const struct peerid *noise_peer(const struct noise *noise)
{
	return &noise->handshake.peer;
}
