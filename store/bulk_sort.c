#include "store/bulk_sort.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "util/array.h"
#include "util/order.h"

struct sort_entry {
	uint64_t prefix; /* first bytes of the key as an integer with the same order */
	uint64_t value;
	uint32_t at; /* offset of the key in sorter.keys */
	uint32_t len;
};

/* Precedes each key in the file. */
struct sort_head {
	uint64_t value;
	uint32_t len;
	uint32_t zero;
};

struct sort_cursor {
	uint64_t prefix, value;
	const uint8_t *key;
	uint32_t len;
	const uint8_t *next, *end;
};

static uint64_t prefix_of(const uint8_t *key, size_t len)
{
	uint64_t v = 0;

	memcpy(&v, key, len < 8 ? len : 8);
	return __builtin_bswap64(v);
}

void sorter_init(struct sorter *sorter, const char *folder, size_t limit)
{
	*sorter = (struct sorter){ .file.folder = folder, .limit = limit };
}

void sorter_deinit(struct sorter *sorter)
{
	buf_deinit(&sorter->entries);
	buf_deinit(&sorter->keys);
	free(sorter->runs);
	spool_deinit(&sorter->file);
	*sorter = (struct sorter){ 0 };
}

static int by_key(const void *a, const void *b, void *keys)
{
	const struct sort_entry *left = a, *right = b;
	const uint8_t *base = keys;
	int c;

	if (left->prefix != right->prefix)
		return left->prefix < right->prefix ? -1 : 1;
	c = bytes_compare(base + left->at, left->len, base + right->at, right->len);
	return c ? c : (left->value > right->value) - (left->value < right->value);
}

static int write_run(struct sorter *sorter)
{
	struct sort_entry *entries = (struct sort_entry *)(void *)sorter->entries.data;
	size_t n = sorter->entries.len / sizeof(*entries);
	int r = array_room(sorter->runs, sorter->n_runs);

	if (r < 0)
		return r;
	qsort_r(entries, n, sizeof(*entries), by_key, sorter->keys.data);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct sort_entry *entry = &entries[i];
		struct sort_head head = { .value = entry->value, .len = entry->len };

		r = spool_append(&sorter->file, &head, sizeof(head));
		if (r == 0)
			r = spool_append(&sorter->file, sorter->keys.data + entry->at, entry->len);
	}
	sorter->runs[sorter->n_runs++] = sorter->file.len;
	buf_reset(&sorter->entries);
	buf_reset(&sorter->keys);
	return r;
}

int sorter_add(struct sorter *sorter, const void *key, size_t len, uint64_t value)
{
	struct sort_entry entry = { .prefix = prefix_of(key, len),
				    .value = value,
				    .at = (uint32_t)sorter->keys.len,
				    .len = (uint32_t)len };
	int r = 0;

	if (len > SORT_KEY_MAX)
		return -EFBIG;
	if (sorter->entries.len + sizeof(entry) + sorter->keys.len + len > sorter->limit) {
		r = write_run(sorter);
		entry.at = 0;
	}
	if (r == 0)
		r = buf_append(&sorter->keys, key, len);
	return r < 0 ? r : buf_append(&sorter->entries, &entry, sizeof(entry));
}

int sorter_seal(struct sorter *sorter)
{
	int r = sorter->entries.len ? write_run(sorter) : 0;

	buf_deinit(&sorter->entries);
	buf_deinit(&sorter->keys);
	return r;
}

static bool cursor_load(struct sort_cursor *cursor)
{
	struct sort_head head;

	if (cursor->next == cursor->end)
		return false;
	memcpy(&head, cursor->next, sizeof(head));
	cursor->key = cursor->next + sizeof(head);
	cursor->len = head.len;
	cursor->value = head.value;
	cursor->prefix = prefix_of(cursor->key, cursor->len);
	cursor->next = cursor->key + cursor->len;
	return true;
}

static bool before(const struct sort_cursor *a, const struct sort_cursor *b)
{
	int c;

	if (a->prefix != b->prefix)
		return a->prefix < b->prefix;
	c = bytes_compare(a->key, a->len, b->key, b->len);
	return c ? c < 0 : a->value < b->value;
}

static void sift_down(struct sort_merge *merge, size_t i)
{
	struct sort_cursor cursor = merge->heap[i];

	for (;;) {
		size_t child = 2 * i + 1;

		if (child + 1 < merge->n && before(&merge->heap[child + 1], &merge->heap[child]))
			child++;
		if (child >= merge->n || !before(&merge->heap[child], &cursor))
			break;
		merge->heap[i] = merge->heap[child];
		i = child;
	}
	merge->heap[i] = cursor;
}

int sort_merge_open(const struct sorter *sorter, struct sort_merge *ret)
{
	struct sort_cursor *heap = calloc(sorter->n_runs + 1, sizeof(*heap));
	uint64_t from = 0;

	if (!heap)
		return -ENOMEM;
	*ret = (struct sort_merge){ .heap = heap };
	for (size_t i = 0; i < sorter->n_runs; from = sorter->runs[i++]) {
		struct sort_cursor cursor = { .next = sorter->file.data + from,
					      .end = sorter->file.data + sorter->runs[i] };

		if (cursor_load(&cursor))
			heap[ret->n++] = cursor;
	}
	for (size_t i = ret->n / 2; i-- > 0;)
		sift_down(ret, i);
	return 0;
}

int sort_merge_next(struct sort_merge *merge, struct sort_item *ret)
{
	struct sort_cursor *top = merge->heap;

	if (merge->n == 0)
		return 0;
	*ret = (struct sort_item){ .key = top->key, .len = top->len, .value = top->value };
	if (!cursor_load(top))
		*top = merge->heap[--merge->n];
	if (merge->n > 0)
		sift_down(merge, 0);
	return 1;
}

void sort_merge_close(struct sort_merge *merge)
{
	free(merge->heap);
	merge->heap = NULL;
	merge->n = 0;
}
