#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/pinsvc/query.h"
#include "tests/lib/text_of.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_query(const char *text, const struct pin *pin)
{
	struct pinsvc_query x;
	struct http_query q;
	struct err e = { 0 };

	if (http_query_parse(text, &q) < 0)
		return;
	if (pinsvc_query_read(&q, &x, &e) == 0) {
		assert(x.limit > 0 && x.limit <= PINSVC_LIMIT_MAX);
		pinsvc_query_match(&x, pin);
	}
	pinsvc_query_clear(&x);
	http_query_clear(&q);
}

/* The input: the body of a POST, a newline, and the query of a GET. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *end = size ? memchr(data, '\n', size) : NULL;
	size_t n = end ? (size_t)(end - data) : size;
	struct cluster_item item = { 0 };
	struct err e = { 0 };

	pin_init(&item.pin);
	if (pinsvc_pin_read(data, n, &item, &e) == 0)
		assert(cid_defined(&item.pin.cid) && item.pin.n_metadata <= PIN_LIST_MAX);
	if (end) {
		char *query = text_of(end + 1, size - n - 1);

		check_query(query, &item.pin);
		free(query);
	}
	pin_deinit(&item.pin);
	return 0;
}
