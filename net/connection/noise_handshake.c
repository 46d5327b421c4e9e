#include "net/connection/noise_handshake.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>

#include "net/connection/noise.h"
#include "types/pb_wire.h"

/* ---- the payload of messages 2 and 3 ---- */

#define PREFIX "noise-libp2p-static-key:"
#define PREFIX_LEN (sizeof(PREFIX) - 1)
#define YAMUX "/yamux/1.0.0"
#define KEY_TYPE_ED25519 1

/* Numbers of the fields of the protobuf messages HandshakePayload, NoiseExtensions and PublicKey.
 */
enum {
	PAYLOAD_KEY = 1,
	PAYLOAD_SIGNATURE = 2,
	PAYLOAD_EXTENSIONS = 4,
	EXTENSIONS_MUXERS = 2,
	KEY_TYPE = 1,
	KEY_DATA = 2,
};

/* Builds the bytes that the identity key signs. */
static void signed_text(const uint8_t static_key[32], uint8_t out[PREFIX_LEN + 32])
{
	memcpy(out, PREFIX, PREFIX_LEN);
	memcpy(out + PREFIX_LEN, static_key, 32);
}

static int noise_payload_write(const struct identity *self, const uint8_t static_key[32],
			       struct buf *out)
{
	uint8_t sig[crypto_sign_BYTES], text[PREFIX_LEN + 32];
	struct pb_writer w = pb_writer_of(out);
	size_t from;

	pb_put_uint(&w, KEY_TYPE, KEY_TYPE_ED25519);
	pb_put_bytes(&w, KEY_DATA, self->public_key, sizeof(self->public_key));
	pb_embed(&w, PAYLOAD_KEY, w.before);
	signed_text(static_key, text);
	crypto_sign_detached(sig, NULL, text, sizeof(text), self->secret_key);
	pb_put_bytes(&w, PAYLOAD_SIGNATURE, sig, sizeof(sig));
	from = out->len;
	pb_put_bytes(&w, EXTENSIONS_MUXERS, YAMUX, strlen(YAMUX));
	pb_embed(&w, PAYLOAD_EXTENSIONS, from);
	return pb_end(&w);
}

/* Finds the key in @payload, a protobuf PublicKey. */
static int read_key(const struct pb_field *payload, const uint8_t **ret, struct err *e)
{
	struct pb_field f[KEY_DATA + 1] = { 0 };

	if (!payload->p)
		return err_set(e, -EPROTO, "the peer sent no identity key");
	if (pb_last(payload->p, payload->n, f, KEY_DATA + 1) < 0 || !f[KEY_DATA].p)
		return err_set(e, -EPROTO, "malformed identity key of the peer");
	if (f[KEY_TYPE].value != KEY_TYPE_ED25519)
		return err_set(e, -EPROTO, "the peer's identity key is not an Ed25519 key");
	if (f[KEY_DATA].n != crypto_sign_PUBLICKEYBYTES)
		return err_set(e, -EPROTO, "invalid Ed25519 key: %zu bytes", f[KEY_DATA].n);
	*ret = f[KEY_DATA].p;
	return 0;
}

static int check_signature(const struct pb_field *signature, const uint8_t key[32],
			   const uint8_t static_key[32], struct err *e)
{
	uint8_t text[PREFIX_LEN + 32];

	if (signature->n != crypto_sign_BYTES)
		return err_set(e, -EPROTO, "the peer's identity is not signed");
	signed_text(static_key, text);
	if (crypto_sign_verify_detached(signature->p, text, sizeof(text), key) < 0)
		return err_set(e, -EPROTO, "invalid signature of the peer's identity");
	return 0;
}

/* Returns 1 if the peer lists yamux as a multiplexer, 0 if it does not, or -EBADMSG. */
static int find_yamux(const struct pb_field *extensions)
{
	struct pb_reader r = pb_reader_of(extensions->p, extensions->n);
	struct pb_field f;
	int more;

	while ((more = pb_next(&r, &f)) == 1)
		if (f.number == EXTENSIONS_MUXERS && f.wire == PB_BYTES && f.n == strlen(YAMUX) &&
		    memcmp(f.p, YAMUX, f.n) == 0)
			return 1;
	return more;
}

int noise_payload_read(const uint8_t *p, size_t n, const uint8_t static_key[32],
		       struct peerid *ret_peer, struct err *e)
{
	struct pb_field fields[PAYLOAD_EXTENSIONS + 1] = { 0 };
	const uint8_t *key = NULL;
	int r;

	if (pb_last(p, n, fields, PAYLOAD_EXTENSIONS + 1) < 0)
		return err_set(e, -EPROTO, "malformed handshake payload");
	r = read_key(&fields[PAYLOAD_KEY], &key, e);
	if (r < 0)
		return r;
	r = check_signature(&fields[PAYLOAD_SIGNATURE], key, static_key, e);
	if (r < 0)
		return r;
	if (find_yamux(&fields[PAYLOAD_EXTENSIONS]) != 1)
		return err_set(e, -EPROTO, "the peer does not support " YAMUX);
	peerid_from_ed25519(key, ret_peer);
	return 0;
}

/* ---- the messages ---- */

#define SEALED_KEY (NOISE_KEY + NOISE_TAG)

static struct noise_symmetric *symmetric(struct noise_handshake *h)
{
	return &h->secrets->handshake.symmetric;
}

void noise_handshake_init(struct noise_handshake *h, const struct identity *self,
			  struct noise_secrets *secrets)
{
	*h = (struct noise_handshake){ .self = self, .secrets = secrets };
	memset(secrets, 0, sizeof(*secrets));
	noise_symmetric_init(symmetric(h));
	crypto_box_keypair(h->fixed, secrets->handshake.fixed);
	crypto_box_keypair(h->ephemeral, secrets->handshake.ephemeral);
}

static int write_ephemeral(struct noise_handshake *h, struct buf *out)
{
	noise_mix_hash(symmetric(h), h->ephemeral, sizeof(h->ephemeral));
	return buf_append(out, h->ephemeral, sizeof(h->ephemeral));
}

static void read_ephemeral(struct noise_handshake *h, const uint8_t *p)
{
	memcpy(h->peer_ephemeral, p, sizeof(h->peer_ephemeral));
	noise_mix_hash(symmetric(h), p, sizeof(h->peer_ephemeral));
}

static int mix_ephemerals(struct noise_handshake *h, struct err *e)
{
	if (noise_mix_dh(symmetric(h), h->secrets->handshake.ephemeral, h->peer_ephemeral) < 0)
		return err_set(e, -EPROTO, "the peer's ephemeral key is invalid");
	return 0;
}

/* Appends the encrypted local static key, mixes in its Diffie-Hellman secret with the peer's
 * ephemeral key, and appends the encrypted payload. */
static int write_identity(struct noise_handshake *h, struct buf *out)
{
	struct buf payload = BUF_INIT(0);
	int r;

	r = noise_seal_and_hash(symmetric(h), h->fixed, sizeof(h->fixed), out);
	if (r < 0)
		return r;
	r = noise_mix_dh(symmetric(h), h->secrets->handshake.fixed, h->peer_ephemeral);
	if (r < 0)
		return r;
	r = noise_payload_write(h->self, h->fixed, &payload);
	if (r == 0)
		r = noise_seal_and_hash(symmetric(h), payload.data, payload.len, out);
	buf_deinit(&payload);
	return r;
}

static int open_part(struct noise_handshake *h, const uint8_t *p, size_t n, struct buf *out,
		     struct err *e)
{
	int r = noise_open_and_hash(symmetric(h), p, n, out);

	if (r == -EPROTO)
		return err_set(e, r, "handshake message: decryption failed");
	return r < 0 ? err_sys(e, r, "decrypting a handshake message") : 0;
}

/* Reads what write_identity writes. */
static int read_identity(struct noise_handshake *h, const uint8_t *p, size_t n, struct err *e)
{
	struct buf plain = BUF_INIT(0);
	int r;

	r = open_part(h, p, SEALED_KEY, &plain, e);
	if (r < 0)
		goto out_free;
	memcpy(h->peer_fixed, plain.data, sizeof(h->peer_fixed));
	if (noise_mix_dh(symmetric(h), h->secrets->handshake.ephemeral, h->peer_fixed) < 0) {
		r = err_set(e, -EPROTO, "the peer's static key is invalid");
		goto out_free;
	}
	buf_reset(&plain);
	r = open_part(h, p + SEALED_KEY, n - SEALED_KEY, &plain, e);
	if (r == 0)
		r = noise_payload_read(plain.data, plain.len, h->peer_fixed, &h->peer, e);
out_free:
	buf_deinit(&plain);
	return r;
}

int noise_write_1(struct noise_handshake *h, struct buf *out)
{
	int r = write_ephemeral(h, out);

	noise_mix_hash(symmetric(h), NULL, 0); /* the empty payload, which is not encrypted */
	return r;
}

int noise_read_1(struct noise_handshake *h, const uint8_t *p, size_t n, struct err *e)
{
	if (n != NOISE_MESSAGE_1)
		return err_set(e, -EPROTO, "first handshake message has %zu bytes", n);
	read_ephemeral(h, p);
	noise_mix_hash(symmetric(h), NULL, 0);
	/* This step belongs to message 2. It can run here because no other key is mixed in before
	 * it. */
	return mix_ephemerals(h, e);
}

int noise_write_2(struct noise_handshake *h, struct buf *out)
{
	int r = write_ephemeral(h, out);

	return r < 0 ? r : write_identity(h, out);
}

int noise_read_2(struct noise_handshake *h, const uint8_t *p, size_t n, struct err *e)
{
	int r;

	if (n < NOISE_MESSAGE_2_MIN)
		return err_set(e, -EPROTO, "second handshake message has only %zu bytes", n);
	read_ephemeral(h, p);
	r = mix_ephemerals(h, e);
	return r < 0 ? r : read_identity(h, p + NOISE_KEY, n - NOISE_KEY, e);
}

int noise_write_3(struct noise_handshake *h, struct buf *out)
{
	return write_identity(h, out);
}

int noise_read_3(struct noise_handshake *h, const uint8_t *p, size_t n, struct err *e)
{
	if (n < NOISE_MESSAGE_3_MIN)
		return err_set(e, -EPROTO, "third handshake message has only %zu bytes", n);
	return read_identity(h, p, n, e);
}

void noise_handshake_finish(struct noise_handshake *h, bool dialer)
{
	struct noise_secrets *s = h->secrets;

	if (dialer)
		noise_split(symmetric(h), &s->send, &s->receive);
	else
		noise_split(symmetric(h), &s->receive, &s->send);
	sodium_memzero(&s->handshake, sizeof(s->handshake));
}
