/* Lines of a batch, at once and in pieces: the changes and the result are the same. The first byte
 * is the size of the pieces. Only an edit removes labels, and it never creates or unpins a pin. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/import/batch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check_item(const struct cluster_item *item)
{
	const struct pin_text removed = { PIN_REMOVED_VALUE, strlen(PIN_REMOVED_VALUE) };

	if (item->keys.is_edit && (item->unpin || !item->replaces || !item->partial))
		abort();
	for (size_t i = 0; !item->keys.is_edit && i < item->pin.n_metadata; i++)
		if (pin_text_compare(&item->pin.metadata[i].value, &removed) == 0)
			abort();
}

static void check_items(struct batch *batch)
{
	struct cluster_request *rq = batch_take(batch);

	if (!rq)
		abort(); /* an accepted text is accepted again */
	for (size_t i = 0; i < rq->n_items; i++)
		check_item(&rq->items[i]);
	cluster_request_free(rq);
}

static int run(const uint8_t *data, size_t n, size_t piece, size_t *ret_changes)
{
	struct batch *b = batch_new("/tmp");
	struct err e = { 0 };
	int r = b ? 0 : -1;

	for (size_t at = 0; r == 0 && at < n; at += piece)
		r = batch_feed(b, data + at, n - at < piece ? n - at : piece, &e);
	if (r == 0)
		r = batch_finish(b, &e);
	if (r < 0 && b && e.code == 0)
		abort(); /* every refusal has its reason */
	*ret_changes = r == 0 ? batch_changes(b) : 0;
	if (*ret_changes > 0)
		check_items(b);
	batch_free(b);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	size_t whole, pieces;
	int a, b;

	if (n == 0)
		return 0;
	a = run(data + 1, n - 1, n, &whole);
	b = run(data + 1, n - 1, data[0] ? data[0] : 1, &pieces);
	if (a != b || whole != pieces)
		abort();
	return 0;
}
