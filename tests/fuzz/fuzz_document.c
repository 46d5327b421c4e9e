/*
 * A pin document that arrives in pieces counts as complete exactly at its end, so that the WRITE
 * which completes it commits it.
 */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "cluster/context/request.h"
#include "fs/ops/pins.h"

#define SIZE_MAX_TRIED 2048 /* bytes; each prefix is checked */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static int parse(const struct cid *cid, const char *text, size_t n)
{
	struct cluster_item item = { 0 };
	struct err e = { 0 };
	int r;

	pin_init(&item.pin);
	r = document_parse(cid, text, n, &item, &e);
	assert(r == 0 ? cid_equal(&item.pin.cid, cid) : e.code == r && e.msg[0]);
	pin_deinit(&item.pin);
	return r;
}

/* Length of the shortest complete prefix; 0: there is none. */
static size_t whole_at(const char *text, size_t n)
{
	const char *reason = NULL;

	for (size_t at = 1; at <= n; at++)
		switch (document_shape(text, at, &reason)) {
		case DOCUMENT_WHOLE:
			return at;
		case DOCUMENT_CUT:
			break;
		case DOCUMENT_BAD:
			assert(reason);
			return 0;
		}
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const char name[] = "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy";
	const char *text = (const char *)data;
	struct cid cid;
	size_t at;

	if (n > SIZE_MAX_TRIED)
		return 0;
	assert(cid_parse(name, strlen(name), &cid, NULL) == 0);
	at = whole_at(text, n);
	if (parse(&cid, text, n) < 0)
		return 0;
	assert(at > 0);
	assert(parse(&cid, text, at) == 0);
	assert(document_blank(text + at, n - at));
	return 0;
}
