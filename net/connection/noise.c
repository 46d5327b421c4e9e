#include "net/connection/noise.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "net/connection/fifo.h"
#include "net/connection/noise_handshake.h"

#define LENGTH 2 /* bytes of the length before each message; big-endian */

struct noise {
	bool dialer;
	enum noise_state state;
	unsigned awaited; /* number of the next handshake message to receive */
	struct peerid expected;
	struct noise_handshake handshake;
	struct noise_secrets *secrets; /* NULL after a failure */
	struct fifo in; /* received messages with their length prefixes, the last one incomplete */
};

static size_t length_get(const uint8_t *p)
{
	return (size_t)p[0] << 8 | p[1];
}

/* Appends the message written by @write, with its length prefix. */
static int send_message(struct noise *n, int (*write)(struct noise_handshake *h, struct buf *out),
			struct buf *out)
{
	static const uint8_t unknown[LENGTH];
	size_t at = out->len, size;
	int r = buf_append(out, unknown, sizeof(unknown));

	if (r == 0)
		r = write(&n->handshake, out);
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
	struct noise *n = calloc(1, sizeof(*n));
	int r = 0;

	if (!n)
		return -ENOMEM;
	n->secrets = sodium_malloc(sizeof(*n->secrets));
	if (!n->secrets) {
		r = -ENOMEM;
		goto out_free;
	}
	n->dialer = dialer;
	n->state = NOISE_HANDSHAKE;
	n->awaited = dialer ? 2 : 1;
	if (expected)
		n->expected = *expected;
	noise_handshake_init(&n->handshake, self, n->secrets);
	if (dialer)
		r = send_message(n, noise_write_1, out);
	if (r < 0)
		goto out_free;
	*ret = n;
	return 0;
out_free:
	noise_free(n);
	return r;
}

void noise_free(struct noise *n)
{
	if (!n)
		return;
	sodium_free(n->secrets); /* wipes them */
	fifo_clear(&n->in);
	free(n);
}

enum noise_state noise_state(const struct noise *n)
{
	return n->state;
}

static int check_expected(const struct noise *n, struct err *e)
{
	if (n->expected.len == 0 || peerid_equal(&n->expected, &n->handshake.peer))
		return 0;
	return err_set(e, -EACCES, "expected peer %s, but found %s", peerid_text(&n->expected).s,
		       peerid_text(&n->handshake.peer).s);
}

static int noise_answer(struct noise *n, int (*write)(struct noise_handshake *h, struct buf *out),
			struct buf *out, struct err *e)
{
	int r = send_message(n, write, out);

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

static int take_message(struct noise *n, const uint8_t *p, size_t len, struct buf *out,
			struct buf *plain, struct err *e)
{
	int r;

	if (n->state == NOISE_HANDSHAKE)
		return take_handshake(n, p, len, out, e);
	r = noise_cipher_open(&n->secrets->receive, NULL, 0, p, len, plain);
	if (r == -EPROTO)
		return err_set(e, r, "decryption failed");
	return r < 0 ? err_sys(e, r, "decrypting a message of %zu bytes", len) : 0;
}

/* Checks the announced length of the next message. */
static int check_length(const struct noise *n, size_t len, struct err *e)
{
	size_t min = NOISE_TAG, max = NOISE_MESSAGE_MAX;

	if (n->state == NOISE_HANDSHAKE) {
		if (n->awaited == 1)
			min = max = NOISE_MESSAGE_1;
		else
			min = n->awaited == 2 ? NOISE_MESSAGE_2_MIN : NOISE_MESSAGE_3_MIN;
	}
	if (len < min || len > max)
		return err_set(e, -EPROTO, "invalid message length: %zu bytes", len);
	return 0;
}

int noise_feed(struct noise *n, const uint8_t *p, size_t len, struct buf *out, struct buf *plain,
	       struct err *e)
{
	size_t before = out->len;
	int r;

	if (n->state == NOISE_FAILED)
		return err_set(e, -EPROTO, "the Noise channel has failed before");
	r = fifo_append(&n->in, p, len);
	if (r < 0)
		err_sys(e, r, "receiving %zu bytes", len);
	while (r == 0 && fifo_len(&n->in) >= LENGTH) {
		const uint8_t *message = fifo_front(&n->in);
		size_t size = length_get(message);

		r = check_length(n, size, e);
		if (r < 0 || fifo_len(&n->in) - LENGTH < size)
			break;
		r = take_message(n, message + LENGTH, size, out, plain, e);
		fifo_take(&n->in, LENGTH + size);
	}
	if (r == 0)
		return 0;
	n->state = NOISE_FAILED;
	out->len = before;
	sodium_free(n->secrets);
	n->secrets = NULL;
	return r;
}

int noise_seal(struct noise *n, const void *p, size_t len, struct buf *out)
{
	size_t messages = len / NOISE_PLAIN_MAX + 1;
	const uint8_t *from = p;
	int r;

	if (n->state != NOISE_OPEN)
		return -EPROTO;
	/* All or nothing: a nonce used for a message that is never sent would break the channel. */
	r = buf_reserve(out, len + messages * (LENGTH + NOISE_TAG));
	while (r == 0 && len > 0) {
		size_t part = len < NOISE_PLAIN_MAX ? len : NOISE_PLAIN_MAX;
		uint16_t length = htons((uint16_t)(part + NOISE_TAG));

		r = buf_append(out, &length, sizeof(length));
		if (r == 0)
			r = noise_cipher_seal(&n->secrets->send, NULL, 0, from, part, out);
		from += part;
		len -= part;
	}
	return r;
}

const struct peerid *noise_peer(const struct noise *n)
{
	return &n->handshake.peer;
}
