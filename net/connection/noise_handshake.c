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

/* Numbers of the fields of the protobuf messages HandshakePayload, NoiseExtensions and
 * PublicKey. */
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
	struct pb_writer writer = pb_writer_of(out);
	size_t from;

	pb_put_uint(&writer, KEY_TYPE, KEY_TYPE_ED25519);
	pb_put_bytes(&writer, KEY_DATA, self->public_key, sizeof(self->public_key));
	pb_embed(&writer, PAYLOAD_KEY, writer.before);
	signed_text(static_key, text);
	crypto_sign_detached(sig, NULL, text, sizeof(text), self->secret_key);
	pb_put_bytes(&writer, PAYLOAD_SIGNATURE, sig, sizeof(sig));
	from = out->len;
	pb_put_bytes(&writer, EXTENSIONS_MUXERS, YAMUX, strlen(YAMUX));
	pb_embed(&writer, PAYLOAD_EXTENSIONS, from);
	return pb_end(&writer);
}

/* Finds the key in @payload, a protobuf PublicKey. */
static int read_key(const struct pb_field *payload, const uint8_t **ret, struct err *e)
{
	struct pb_field field[KEY_DATA + 1] = { 0 };

	if (!payload->p)
		return err_set(e, -EPROTO, "the peer sent no identity key");
	if (pb_last(payload->p, payload->n, field, KEY_DATA + 1) < 0 || !field[KEY_DATA].p)
		return err_set(e, -EPROTO, "malformed identity key of the peer");
	if (field[KEY_TYPE].value != KEY_TYPE_ED25519)
		return err_set(e, -EPROTO, "the peer's identity key is not an Ed25519 key");
	if (field[KEY_DATA].n != crypto_sign_PUBLICKEYBYTES)
		return err_set(e, -EPROTO, "invalid Ed25519 key: %zu bytes", field[KEY_DATA].n);
	*ret = field[KEY_DATA].p;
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
	struct pb_reader reader = pb_reader_of(extensions->p, extensions->n);
	struct pb_field field;
	int more;

	while ((more = pb_next(&reader, &field)) == 1)
		if (field.number == EXTENSIONS_MUXERS && field.wire == PB_BYTES &&
		    field.n == strlen(YAMUX) && memcmp(field.p, YAMUX, field.n) == 0)
			return 1;
	return more;
}

int noise_payload_read(const uint8_t *data, size_t n, const uint8_t static_key[32],
		       struct peerid *ret_peer, struct err *e)
{
	struct pb_field fields[PAYLOAD_EXTENSIONS + 1] = { 0 };
	const uint8_t *key = NULL;
	int r;

	if (pb_last(data, n, fields, PAYLOAD_EXTENSIONS + 1) < 0)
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

static struct noise_symmetric *symmetric(struct noise_handshake *handshake)
{
	return &handshake->secrets->handshake.symmetric;
}

void noise_handshake_init(struct noise_handshake *handshake, const struct identity *self,
			  struct noise_secrets *secrets)
{
	*handshake = (struct noise_handshake){ .self = self, .secrets = secrets };
	memset(secrets, 0, sizeof(*secrets));
	noise_symmetric_init(symmetric(handshake));
	crypto_box_keypair(handshake->fixed, secrets->handshake.fixed);
	crypto_box_keypair(handshake->ephemeral, secrets->handshake.ephemeral);
}

static int write_ephemeral(struct noise_handshake *handshake, struct buf *out)
{
	noise_mix_hash(symmetric(handshake), handshake->ephemeral, sizeof(handshake->ephemeral));
	return buf_append(out, handshake->ephemeral, sizeof(handshake->ephemeral));
}

static void read_ephemeral(struct noise_handshake *handshake, const uint8_t *data)
{
	memcpy(handshake->peer_ephemeral, data, sizeof(handshake->peer_ephemeral));
	noise_mix_hash(symmetric(handshake), data, sizeof(handshake->peer_ephemeral));
}

static int mix_ephemerals(struct noise_handshake *handshake, struct err *e)
{
	if (noise_mix_dh(symmetric(handshake), handshake->secrets->handshake.ephemeral,
			 handshake->peer_ephemeral) < 0)
		return err_set(e, -EPROTO, "the peer's ephemeral key is invalid");
	return 0;
}

/* Appends the encrypted local static key, mixes in its Diffie-Hellman secret with the peer's
 * ephemeral key, and appends the encrypted payload. */
static int write_identity(struct noise_handshake *handshake, struct buf *out)
{
	struct buf payload = BUF_INIT(0);
	int r;

	r = noise_seal_and_hash(symmetric(handshake), handshake->fixed, sizeof(handshake->fixed),
				out);
	if (r < 0)
		return r;
	r = noise_mix_dh(symmetric(handshake), handshake->secrets->handshake.fixed,
			 handshake->peer_ephemeral);
	if (r < 0)
		return r;
	r = noise_payload_write(handshake->self, handshake->fixed, &payload);
	if (r == 0)
		r = noise_seal_and_hash(symmetric(handshake), payload.data, payload.len, out);
	buf_deinit(&payload);
	return r;
}

static int open_part(struct noise_handshake *handshake, const uint8_t *data, size_t n,
		     struct buf *out, struct err *e)
{
	int r = noise_open_and_hash(symmetric(handshake), data, n, out);

	if (r == -EPROTO)
		return err_set(e, r, "handshake message: decryption failed");
	return r < 0 ? err_sys(e, r, "decrypting a handshake message") : 0;
}

/* Decrypts the peer's static key and payload, and verifies the peer's identity. */
static int read_identity(struct noise_handshake *handshake, const uint8_t *data, size_t n,
			 struct err *e)
{
	struct buf plain = BUF_INIT(0);
	int r;

	r = open_part(handshake, data, SEALED_KEY, &plain, e);
	if (r < 0)
		goto out_free;
	memcpy(handshake->peer_fixed, plain.data, sizeof(handshake->peer_fixed));
	if (noise_mix_dh(symmetric(handshake), handshake->secrets->handshake.ephemeral,
			 handshake->peer_fixed) < 0) {
		r = err_set(e, -EPROTO, "the peer's static key is invalid");
		goto out_free;
	}
	buf_reset(&plain);
	r = open_part(handshake, data + SEALED_KEY, n - SEALED_KEY, &plain, e);
	if (r == 0)
		r = noise_payload_read(plain.data, plain.len, handshake->peer_fixed,
				       &handshake->peer, e);
out_free:
	buf_deinit(&plain);
	return r;
}

int noise_write_1(struct noise_handshake *handshake, struct buf *out)
{
	int r = write_ephemeral(handshake, out);

	/* The payload is empty, and is not encrypted. */
	noise_mix_hash(symmetric(handshake), NULL, 0);
	return r;
}

int noise_read_1(struct noise_handshake *handshake, const uint8_t *data, size_t n, struct err *e)
{
	if (n != NOISE_MESSAGE_1)
		return err_set(e, -EPROTO, "first handshake message has %zu bytes", n);
	read_ephemeral(handshake, data);
	noise_mix_hash(symmetric(handshake), NULL, 0);
	/* This step belongs to message 2. It can run here because no other key is mixed in before
	 * it. */
	return mix_ephemerals(handshake, e);
}

int noise_write_2(struct noise_handshake *handshake, struct buf *out)
{
	int r = write_ephemeral(handshake, out);

	return r < 0 ? r : write_identity(handshake, out);
}

int noise_read_2(struct noise_handshake *handshake, const uint8_t *data, size_t n, struct err *e)
{
	int r;

	if (n < NOISE_MESSAGE_2_MIN)
		return err_set(e, -EPROTO, "second handshake message has only %zu bytes", n);
	read_ephemeral(handshake, data);
	r = mix_ephemerals(handshake, e);
	return r < 0 ? r : read_identity(handshake, data + NOISE_KEY, n - NOISE_KEY, e);
}

int noise_write_3(struct noise_handshake *handshake, struct buf *out)
{
	return write_identity(handshake, out);
}

int noise_read_3(struct noise_handshake *handshake, const uint8_t *data, size_t n, struct err *e)
{
	if (n < NOISE_MESSAGE_3_MIN)
		return err_set(e, -EPROTO, "third handshake message has only %zu bytes", n);
	return read_identity(handshake, data, n, e);
}

void noise_handshake_finish(struct noise_handshake *handshake, bool dialer)
{
	struct noise_secrets *secrets = handshake->secrets;

	if (dialer)
		noise_split(symmetric(handshake), &secrets->send, &secrets->receive);
	else
		noise_split(symmetric(handshake), &secrets->receive, &secrets->send);
	sodium_memzero(&secrets->handshake, sizeof(secrets->handshake));
}
