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
static size_t outer_len(const struct pin_text *text, bool at_end)
{
	for (size_t i = 0; i < ARRAY_LEN(around); i++) {
		size_t n = strlen(around[i]);

		if (n <= text->n &&
		    memcmp(at_end ? text->p + text->n - n : text->p, around[i], n) == 0)
			return n;
	}
	return 0;
}

void cid_text_trim(struct pin_text *text)
{
	size_t n;

	while ((n = outer_len(text, false)) > 0)
		text->p += n, text->n -= n;
	while ((n = outer_len(text, true)) > 0)
		text->n -= n;
}

/* Moves the start of @text behind the first @word. */
static bool skip_past(struct pin_text *text, const char *word)
{
	const char *found = memmem(text->p, text->n, word, strlen(word));

	if (!found)
		return false;
	found += strlen(word);
	text->n -= (size_t)(found - text->p);
	text->p = found;
	return true;
}

static bool has(const struct pin_text *text, const char *word)
{
	return memmem(text->p, text->n, word, strlen(word));
}

/* The length of the text before the first of these characters. */
static size_t span_before(const struct pin_text *text, const char *stop)
{
	size_t n = 0;

	while (n < text->n && !strchr(stop, text->p[n]))
		n++;
	return n;
}

/* Leaves the CID of an address. Returns the length of the path behind it. */
static size_t cut_address(struct pin_text *text)
{
	bool in_host =
	    !has(text, "/ipfs/") && has(text, ".ipfs."); /* https://CID.ipfs.dweb.link/ */
	struct pin_text path;

	if (skip_past(text, "](")) /* a link in Markdown */
		text->n = span_before(text, ")");
	if (!skip_past(text, in_host ? "//" : "/ipfs/"))
		skip_past(text, "ipfs://");
	text->n = span_before(text, "?#");
	path = *text;
	text->n = span_before(text, in_host ? "./" : "/");
	return skip_past(&path, "/") ? path.n : 0;
}

int cid_text_parse(const char *text, size_t n, struct cid *ret, struct err *e)
{
	struct pin_text all = { text, n }, trimmed;
	size_t path;
	int shown, r;

	if (cid_parse(text, n, ret, NULL) == 0 && cid_codec(ret) != CODEC_LIBP2P_KEY)
		return 0;
	cid_text_trim(&all);
	trimmed = all;
	shown = (int)(all.n < SHOWN_MAX ? all.n : SHOWN_MAX);
	path = cut_address(&trimmed);
	r = cid_parse(trimmed.p, trimmed.n, ret, e);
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

size_t cid_text_file_name(const char *text, size_t n, char *ret)
{
	struct pin_text rest = { text, n };
	size_t len = 0;

	cid_text_trim(&rest);
	/* In a Markdown link, the file name may contain parentheses. */
	if (skip_past(&rest, "](")) {
		const char *end = memrchr(rest.p, ')', rest.n);

		rest.n = end ? (size_t)(end - rest.p) : rest.n;
	}
	rest.n = span_before(&rest, "#");
	if (!skip_past(&rest, "?filename=") && !skip_past(&rest, "&filename="))
		return 0;
	rest.n = span_before(&rest, "&");
	for (size_t i = 0; i < rest.n; i++) {
		uint8_t byte = (uint8_t)rest.p[i], decoded;

		if (byte == '+') {
			byte = ' ';
		} else if (byte == '%' && i + 2 < rest.n &&
			   base16_decode(rest.p + i + 1, 2, &decoded, 1) == 1) {
			byte = decoded;
			i += 2;
		}
		if (byte < ' ')
			return 0;
		ret[len++] = (char)byte;
	}
	return utf8_valid(ret, len) ? len : 0;
}
