/*
 * Text encodings of bytes: base16, base32, base36, base58btc, base64. Pure functions.
 *
 * Encoders append to @out, without a multibase prefix (the character that names the encoding). They
 * return 0, -ENOMEM, or -EFBIG if @out would exceed its size limit. The encoders of base36 and
 * base58 also return -EFBIG for more than BASE_ENC_MAX bytes of input.
 *
 * Decoders read the @n characters at @text and write at most @cap bytes to @out. Only
 * multibase_decode expects a prefix. Decoders return the number of bytes written, or:
 * - -EFBIG if the result exceeds @cap bytes.
 * - -EINVAL if a character is invalid in the encoding, or if the unused bits of the last character
 *   are not zero.
 *
 * Source: multiformats/multibase, RFC 4648; tests/vectors/cid.json.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

/* Maximum bytes of input for base36_encode and base58_encode, whose running time is quadratic. */
#define BASE_ENC_MAX 4096

/* Appends the @n bytes at @data as lower-case hexadecimal digits. */
int base16_encode(struct buf *out, const uint8_t *data, size_t n);

/* Appends the @n bytes at @data as lower-case base32 (RFC 4648), without padding. */
int base32_lower_encode(struct buf *out, const uint8_t *data, size_t n);

/* Appends the @n bytes at @data as upper-case base32 (RFC 4648), without padding. */
int base32_upper_encode(struct buf *out, const uint8_t *data, size_t n);

/* Appends the @n bytes at @data as lower-case base36. */
int base36_encode(struct buf *out, const uint8_t *data, size_t n);

/* Appends the @n bytes at @data as base58 with the Bitcoin alphabet. */
int base58_encode(struct buf *out, const uint8_t *data, size_t n);

/* Appends the @n bytes at @data as base64 with the standard alphabet and with padding. */
int base64_encode(struct buf *out, const uint8_t *data, size_t n);

/*
 * Appends the @n bytes at @data percent-encoded for a URL. Each byte becomes %XX, except for ASCII
 * letters, digits, "-", "_", "." and the characters in the string @keep, which must not be NULL.
 */
int percent_encode(struct buf *out, const void *data, size_t n, const char *keep);

/* Decodes hexadecimal digits in either letter case. Returns the number of bytes, or -errno. */
int base16_decode(const char *text, size_t n, uint8_t *out, size_t cap);

/* Decodes unpadded base32 in either letter case. Returns the number of bytes, or -errno. */
int base32_decode(const char *text, size_t n, uint8_t *out, size_t cap);

/* Decodes base36 in either letter case. Returns the number of bytes, or -errno. */
int base36_decode(const char *text, size_t n, uint8_t *out, size_t cap);

/* Decodes base58 with the Bitcoin alphabet. Returns the number of bytes, or -errno. */
int base58_decode(const char *text, size_t n, uint8_t *out, size_t cap);

/* Decodes standard base64, which must be padded. Returns the number of bytes, or -errno. */
int base64_decode(const char *text, size_t n, uint8_t *out, size_t cap);

/*
 * Decodes multibase text, such as a CID or peer ID, as go-multibase does. The first character
 * selects the encoding: for example, "b" means base32, and "z" means base58. Returns the number of
 * bytes, -EFBIG, or -EINVAL for invalid text or an unknown prefix.
 */
int multibase_decode(const char *text, size_t n, uint8_t *out, size_t cap);
