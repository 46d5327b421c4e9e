#include "net/connection/mss.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "util/varint.h"

#define HEADER "/multistream/1.0.0"
#define HEADER_TOKEN "\x13" HEADER "\n"
#define REFUSAL "na"
#define LENGTH_MAX 2 /* bytes of an encoded length up to MSS_TOKEN_MAX */

/* The text of a token without its newline; not terminated. */
struct text {
	const char *p;
	size_t n;
};

static bool text_is(struct text token, const char *s)
{
	return token.n == strlen(s) && memcmp(token.p, s, token.n) == 0;
}

int mss_token(const char *text, struct buf *out)
{
	size_t n = strlen(text);
	uint8_t length[VARINT_MAX];
	size_t length_len = varint_put(length, n + 1);
	int r;

	if (n + 1 > MSS_TOKEN_MAX)
		return -EINVAL;
	r = buf_reserve(out, length_len + n + 1);
	if (r < 0)
		return r;
	buf_append(out, length, length_len);
	buf_append(out, text, n);
	return buf_byte(out, '\n');
}

static void mss_init(struct mss *mss, bool opener, const char *const *protocols, size_t n)
{
	*mss = (struct mss){ .opener = opener, .protocols = protocols, .n_protocols = n };
}

int mss_init_opener(struct mss *mss, const char *const *protocols, size_t n, struct buf *out)
{
	int r;

	assert(n > 0 && n <= MSS_PROPOSALS_MAX);
	mss_init(mss, true, protocols, n);
	r = mss_token(HEADER, out);
	return r < 0 ? r : mss_token(protocols[0], out);
}

int mss_init_acceptor(struct mss *mss, const char *const *protocols, size_t n, struct buf *out)
{
	mss_init(mss, false, protocols, n);
	return mss_token(HEADER, out);
}

static int handle_answer(struct mss *mss, struct text token, struct buf *out, struct err *e)
{
	if (text_is(token, mss->protocols[mss->proposal])) {
		mss->agreed = mss->protocols[mss->proposal];
		mss->state = MSS_AGREED;
		return 0;
	}
	if (!text_is(token, REFUSAL))
		return err_set(e, -EPROTO, "the peer accepted a protocol that was not proposed");
	if (++mss->proposal < mss->n_protocols)
		return mss_token(mss->protocols[mss->proposal], out);
	mss->state = MSS_REFUSED;
	return 0;
}

static int handle_proposal(struct mss *mss, struct text token, struct buf *out, struct err *e)
{
	if (mss->proposal++ == MSS_PROPOSALS_MAX)
		return err_set(e, -EPROTO, "the peer proposed more than %d protocols",
			       MSS_PROPOSALS_MAX);
	for (size_t i = 0; i < mss->n_protocols; i++) {
		if (text_is(token, mss->protocols[i])) {
			mss->agreed = mss->protocols[i];
			mss->state = MSS_AGREED;
			return mss_token(mss->agreed, out);
		}
	}
	return mss_token(REFUSAL, out);
}

/* Sets *ret_length to the bytes of the length prefix and *ret to the size of the whole token; 0
 * while the prefix is incomplete. An invalid length is rejected at the first byte that shows it. */
static int token_size(const struct mss *mss, size_t *ret_length, size_t *ret)
{
	uint64_t n = 0;
	int r;

	*ret_length = 0;
	*ret = 0;
	if (mss->token_len == 0 || (mss->token_len < LENGTH_MAX && mss->token[0] & 0x80))
		return 0;
	r = varint_get(mss->token, mss->token_len < LENGTH_MAX ? mss->token_len : LENGTH_MAX, 1,
		       &n);
	if (r < 0 || n == 0 || n > MSS_TOKEN_MAX)
		return -EPROTO;
	*ret_length = (size_t)r;
	*ret = (size_t)r + (size_t)n;
	return 0;
}

/* A peer with another protocol or secret is recognised by its first wrong byte: the length that
 * this byte seems to announce may never arrive. */
static bool can_be_header(const struct mss *mss)
{
	return mss->token_len < sizeof(HEADER_TOKEN) &&
	       memcmp(mss->token, HEADER_TOKEN, mss->token_len) == 0;
}

static int take_byte(struct mss *mss, uint8_t byte, struct buf *out, struct err *e)
{
	size_t length, size;
	struct text token;

	mss->token[mss->token_len++] = byte;
	if (!mss->header_seen && !can_be_header(mss))
		return err_set(e, -EPROTO, "the peer does not speak multistream-select 1.0");
	if (token_size(mss, &length, &size) < 0)
		return err_set(e, -EPROTO, "invalid token length");
	if (!size || mss->token_len < size)
		return 0;
	if (byte != '\n')
		return err_set(e, -EPROTO, "token without a newline at its end");
	mss->token_len = 0;
	if (!mss->header_seen) {
		mss->header_seen = true;
		return 0;
	}
	token = (struct text){ (const char *)mss->token + length, size - length - 1 };
	return mss->opener ? handle_answer(mss, token, out, e)
			   : handle_proposal(mss, token, out, e);
}

int mss_feed(struct mss *mss, const uint8_t *data, size_t n, size_t *ret_used, struct buf *out,
	     struct err *e)
{
	size_t used = 0;
	int r = 0;

	while (r == 0 && mss->state == MSS_RUNNING && used < n)
		r = take_byte(mss, data[used++], out, e);
	*ret_used = used;
	return r;
}
