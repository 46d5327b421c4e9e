#include "types/cid_text.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "util/base_enc.h"
#include "util/container.h"
#include "util/utf8.h"

#define SHOWN_MAX 100 /* bytes of a text in a message */

/* What copying from documents, terminals and web pages leaves around a text. */
static const char *const around[] = {
	" ",      "\t",     "\n",     "\r",     "\"",     "'",      "`",
	"<",      ">",      "\u00a0", "\u00ab", "\u00bb", "\u2018", "\u2019",
	"\u201a", "\u201c", "\u201d", "\u201e", "\u200b", "\ufeff",
};

/* The length of what surrounds the text at its start, or at its end. */
static size_t outer_len(const struct pin_text *t, bool at_end)
{
	for (size_t i = 0; i < ARRAY_LEN(around); i++) {
		size_t n = strlen(around[i]);

		if (n <= t->n && memcmp(at_end ? t->p + t->n - n : t->p, around[i], n) == 0)
			return n;
	}
	return 0;
}

void cid_text_trim(struct pin_text *t)
{
	size_t n;

	while ((n = outer_len(t, false)) > 0)
		t->p += n, t->n -= n;
	while ((n = outer_len(t, true)) > 0)
		t->n -= n;
}

/* Moves the start of @t behind the first @word. */
static bool skip_past(struct pin_text *t, const char *word)
{
	const char *found = memmem(t->p, t->n, word, strlen(word));

	if (!found)
		return false;
	found += strlen(word);
	t->n -= (size_t)(found - t->p);
	t->p = found;
	return true;
}

static bool has(const struct pin_text *t, const char *word)
{
	return memmem(t->p, t->n, word, strlen(word));
}

/* The length of the text before the first of these characters. */
static size_t span_before(const struct pin_text *t, const char *stop)
{
	size_t n = 0;

	while (n < t->n && !strchr(stop, t->p[n]))
		n++;
	return n;
}

/* Leaves the CID of an address. Returns the length of the path behind it. */
static size_t cut_address(struct pin_text *t)
{
	bool in_host = !has(t, "/ipfs/") && has(t, ".ipfs."); /* https://CID.ipfs.dweb.link/ */
	struct pin_text path;

	if (skip_past(t, "](")) /* a link in Markdown */
		t->n = span_before(t, ")");
	if (!skip_past(t, in_host ? "//" : "/ipfs/"))
		skip_past(t, "ipfs://");
	t->n = span_before(t, "?#");
	path = *t;
	t->n = span_before(t, in_host ? "./" : "/");
	return skip_past(&path, "/") ? path.n : 0;
}

int cid_text_parse(const char *s, size_t n, struct cid *ret, struct err *e)
{
	struct pin_text all = { s, n }, t;
	size_t path;
	int shown, r;

	if (cid_parse(s, n, ret, NULL) == 0 && cid_codec(ret) != CODEC_LIBP2P_KEY)
		return 0;
	cid_text_trim(&all);
	t = all;
	shown = (int)(all.n < SHOWN_MAX ? all.n : SHOWN_MAX);
	path = cut_address(&t);
	r = cid_parse(t.p, t.n, ret, e);
	if (has(&all, "/ipns/") || has(&all, "ipns://") || has(&all, ".ipns.") ||
	    (r == 0 && cid_codec(ret) == CODEC_LIBP2P_KEY))
		r = err_set(
		    e, -EINVAL,
		    "\"%.*s\" is an IPNS name, whose content can change: write the CID that "
		    "\"ipfs resolve\" prints for it",
		    shown, all.p);
	else if (r == 0 && path > 0)
		r = err_set(e, -EINVAL,
			    "\"%.*s\" is a file within a CID: write the CID that \"ipfs resolve\" "
			    "prints for it",
			    shown, all.p);
	if (r < 0)
		ret->len = 0;
	return r < 0 ? -EINVAL : 0;
}

size_t cid_text_file_name(const char *s, size_t n, char *ret)
{
	struct pin_text t = { s, n };
	size_t len = 0;

	cid_text_trim(&t);
	if (skip_past(&t, "](")) { /* a link in Markdown, whose file name may have parentheses */
		const char *end = memrchr(t.p, ')', t.n);

		t.n = end ? (size_t)(end - t.p) : t.n;
	}
	t.n = span_before(&t, "#");
	if (!skip_past(&t, "?filename=") && !skip_past(&t, "&filename="))
		return 0;
	t.n = span_before(&t, "&");
	for (size_t i = 0; i < t.n; i++) {
		uint8_t c = (uint8_t)t.p[i], decoded;

		if (c == '+') {
			c = ' ';
		} else if (c == '%' && i + 2 < t.n &&
			   base16_decode(t.p + i + 1, 2, &decoded, 1) == 1) {
			c = decoded;
			i += 2;
		}
		if (c < ' ')
			return 0;
		ret[len++] = (char)c;
	}
	return utf8_valid(ret, len) ? len : 0;
}
