#include "net/connection/pnet.h"

#include <sodium.h>
#include <string.h>

#define BLOCK 64 /* bytes of keystream per counter value of XSalsa20 */

_Static_assert(PNET_NONCE == crypto_stream_xsalsa20_NONCEBYTES, "length of an XSalsa20 nonce");
_Static_assert(PNET_KEY == crypto_stream_xsalsa20_KEYBYTES, "length of an XSalsa20 key");

/* Uses the rest of a keystream block that earlier bytes began. Returns the number of bytes
 * processed. */
static size_t finish_block(const struct pnet_stream *stream, const uint8_t *key, uint8_t *data,
			   size_t n)
{
	uint8_t keystream[BLOCK] = { 0 };
	size_t used = stream->at % BLOCK;

	if (used == 0)
		return 0;
	if (n > BLOCK - used)
		n = BLOCK - used;
	crypto_stream_xsalsa20_xor_ic(keystream, keystream, BLOCK, stream->nonce,
				      stream->at / BLOCK, key);
	for (size_t i = 0; i < n; i++)
		data[i] ^= keystream[used + i];
	sodium_memzero(keystream, sizeof(keystream));
	return n;
}

static void pnet_apply(struct pnet_stream *stream, const uint8_t *key, uint8_t *data, size_t n)
{
	size_t done = finish_block(stream, key, data, n);

	stream->at += done;
	if (done == n)
		return;
	crypto_stream_xsalsa20_xor_ic(data + done, data + done, n - done, stream->nonce,
				      stream->at / BLOCK, key);
	stream->at += n - done;
}

void pnet_init(struct pnet *pnet, const uint8_t key[PNET_KEY])
{
	*pnet = (struct pnet){ .key = key };
	randombytes_buf(pnet->out.nonce, sizeof(pnet->out.nonce));
}

void pnet_encrypt(struct pnet *pnet, uint8_t *data, size_t n)
{
	pnet_apply(&pnet->out, pnet->key, data, n);
}

size_t pnet_decrypt(struct pnet *pnet, uint8_t *data, size_t n)
{
	size_t nonce = PNET_NONCE - pnet->in_nonce;

	if (nonce > n)
		nonce = n;
	if (nonce > 0) {
		memcpy(pnet->in.nonce + pnet->in_nonce, data, nonce);
		pnet->in_nonce += nonce;
	}
	if (nonce < n)
		pnet_apply(&pnet->in, pnet->key, data + nonce, n - nonce);
	return nonce;
}

/* A record begins with a content type from 20 to 23, and a version from 3.0 to 3.4. */
static bool is_tls_record(const uint8_t header[3])
{
	return header[0] >= 20 && header[0] <= 23 && header[1] == 3 && header[2] <= 4;
}

bool pnet_is_nonce(const uint8_t *data, size_t n)
{
	if (n < PNET_NONCE || is_tls_record(data))
		return false;
	for (size_t i = 0; i < PNET_NONCE; i++)
		if (data[i] >= 0x80)
			return true;
	return false;
}

void pnet_clear(struct pnet *pnet)
{
	sodium_memzero(pnet, sizeof(*pnet));
}
