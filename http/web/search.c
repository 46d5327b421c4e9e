/* The search terms of the web page, and the limit of results. */
#include <stdlib.h>
#include <string.h>

#include "http/web/web.h"
#include "types/cid_text.h"
#include "util/fold.h"

size_t web_limit(const struct http_request *rq, size_t by_default, size_t max)
{
	const char *text = http_query_given(&rq->query, "limit", NULL);
	size_t limit = text ? strtoul(text, NULL, 10) : by_default;

	if (limit == 0)
		return 1;
	return limit > max ? max : limit;
}

int web_search_read(const struct http_request *rq, struct web_search *ret)
{
	const char *search = http_query_given(&rq->query, "search", "");
	struct pin_text text = { search, strlen(search) };
	int r;

	cid_text_parse(text.p, text.n, &ret->cid, NULL);
	cid_text_trim(&text);
	r = fold_text(&ret->text, text.p, text.n);
	for (size_t i = 0; i < ret->text.len; i++)
		if (strchr(" \t\r\n", ret->text.data[i]))
			ret->text.data[i] = '\0';
	return r < 0 ? r : buf_terminate(&ret->text);
}

/* Returns whether @word is the whole CID, or the CID as the page shortens it: 7 letters, "...", 6
 * letters. Matching any substring would find pins for no visible reason. */
static bool is_cid(const char *word, const struct cid *cid)
{
	char text[CID_TEXT_MAX + 1];
	size_t n = cid_format(cid, text);

	if (strlen(word) != 16 || n <= 16 || strncmp(word + 7, "...", 3) != 0)
		return strcasecmp(word, text) == 0;
	return strncasecmp(word, text, 7) == 0 && strcasecmp(word + 10, text + n - 6) == 0;
}

int web_search_finds(struct web_search *search, const struct pin *pin)
{
	const char *word = (const char *)search->text.data, *end = word + search->text.len;
	const uint8_t *hash, *wanted;
	size_t n, n_wanted;
	int r;

	buf_reset(&search->name);
	r = fold_text(&search->name, pin->name.p, pin->name.n);
	if (r == 0)
		r = buf_terminate(&search->name);
	if (r < 0)
		return r;
	while (word < end && (memmem(search->name.data, search->name.len, word, strlen(word)) ||
			      (search->cid.len == 0 && is_cid(word, &pin->cid))))
		word += strlen(word) + 1;
	if (word >= end || search->cid.len == 0)
		return word >= end;
	hash = cid_multihash(&pin->cid, &n);
	wanted = cid_multihash(&search->cid, &n_wanted);
	return n == n_wanted && memcmp(hash, wanted, n) == 0;
}

void web_search_deinit(struct web_search *search)
{
	buf_deinit(&search->text);
	buf_deinit(&search->name);
}
