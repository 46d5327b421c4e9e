#include "types/sha256_stream.h"

#include <gnutls/crypto.h>
#include <sodium.h>
#include <stdlib.h>

#include "types/hash.h"

/* A stream is a handle of GnuTLS, which other layers do not include. */

struct sha256_stream *sha256_stream_new(void)
{
	gnutls_hash_hd_t handle;

	return gnutls_hash_init(&handle, GNUTLS_DIG_SHA256) < 0 ? NULL
								: (struct sha256_stream *)handle;
}

void sha256_stream_free(struct sha256_stream *stream)
{
	if (stream)
		gnutls_hash_deinit((gnutls_hash_hd_t)stream, NULL);
}

void sha256_stream_add(struct sha256_stream *stream, const void *data, size_t n)
{
	if (gnutls_hash((gnutls_hash_hd_t)stream, data, n) < 0)
		abort();
}

void sha256_stream_end(struct sha256_stream *stream, char out[SHA256_TEXT_MAX])
{
	uint8_t digest[HASH_SHA256_BYTES];

	gnutls_hash_output((gnutls_hash_hd_t)stream, digest);
	sodium_bin2hex(out, SHA256_TEXT_MAX, digest, sizeof(digest));
}
