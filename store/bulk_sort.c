#include "store/bulk_sort.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "util/array.h"
#include "util/order.h"

#define RADIX_MIN 64 /* Fewer entries are sorted faster by comparisons. */

/* While a run is sorted, it consists of groups. The groups are in their final order, but the
 * entries within a group may not be. */
struct sort_entry {
	/* This integer has the first bytes of the key after the common prefix of its group, and
	 * sorts as they do. */
	uint64_t prefix;
	uint64_t value;
	uint32_t at; /* offset of the key in sorter.keys */
	uint16_t len;
	bool begins_group;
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

	if (len >= sizeof(v))
		memcpy(&v, key, sizeof(v));
	else if (len > 0)
		memcpy(&v, key, len);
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

	c = bytes_compare(base + left->at, left->len, base + right->at, right->len);
	return c ? c : (left->value > right->value) - (left->value < right->value);
}

static bool is_sorted(const struct sort_entry *entries, size_t n, uint8_t *keys)
{
	for (size_t i = 1; i < n; i++)
		if (by_key(&entries[i - 1], &entries[i], keys) > 0)
			return false;
	return true;
}

/* Sets the prefixes of a group. Returns the bits in which they differ. */
static uint64_t set_prefixes(struct sort_entry *group, size_t n, const uint8_t *keys)
{
	size_t shared = group[0].len;
	uint64_t differing = 0;

	for (size_t i = 1; i < n; i++) {
		if (shared > group[i].len)
			shared = group[i].len;
		while (shared > 0 && memcmp(keys + group[0].at, keys + group[i].at, shared) != 0)
			shared--;
	}
	for (size_t i = 0; i < n; i++) {
		group[i].prefix = prefix_of(keys + group[i].at + shared, group[i].len - shared);
		differing |= group[i].prefix ^ group[0].prefix;
	}
	return differing;
}

/* Copies the entries in the order of one byte of their prefixes. The sort is stable. */
static void sort_by_byte(const struct sort_entry *from, struct sort_entry *to, size_t n,
			 unsigned shift)
{
	size_t next[256] = { 0 }, total = 0;

	for (size_t i = 0; i < n; i++)
		next[from[i].prefix >> shift & 0xff]++;
	for (size_t i = 0; i < 256; i++) {
		total += next[i];
		next[i] = total - next[i];
	}
	for (size_t i = 0; i < n; i++)
		to[next[from[i].prefix >> shift & 0xff]++] = from[i];
}

/* Splits a group into groups with equal prefixes, with a radix sort. @spare has room for @n
 * entries. Returns false if all prefixes are equal. */
static bool split_group(struct sort_entry *group, size_t n, const uint8_t *keys,
			struct sort_entry *spare)
{
	const uint64_t differing = set_prefixes(group, n, keys);
	struct sort_entry *from = group, *to = spare;

	for (unsigned shift = 0; shift < 64; shift += 8) {
		if ((differing >> shift & 0xff) == 0)
			continue;
		sort_by_byte(from, to, n, shift);
		to = from;
		from = to == group ? spare : group;
	}
	if (from != group)
		memcpy(group, from, n * sizeof(*group));
	for (size_t i = 1; i < n; i++)
		group[i].begins_group = group[i].prefix != group[i - 1].prefix;
	return differing != 0;
}

/* The keys of a dump are sorted already. Its names are not, and often share long beginnings. */
static int sort_entries(struct sort_entry *entries, size_t n, uint8_t *keys)
{
	struct sort_entry *spare = NULL;

	for (size_t first = 0; first < n;) {
		struct sort_entry *group = &entries[first];
		size_t count = 1;

		while (first + count < n && !group[count].begins_group)
			count++;
		if (!is_sorted(group, count, keys)) {
			spare = spare ? spare : malloc(n * sizeof(*spare));
			if (!spare)
				return -ENOMEM;
			if (count >= RADIX_MIN && split_group(group, count, keys, spare))
				continue;
			qsort_r(group, count, sizeof(*group), by_key, keys);
		}
		first += count;
	}
	free(spare);
	return 0;
}

static int write_run(struct sorter *sorter)
{
	struct sort_entry *entries = (struct sort_entry *)(void *)sorter->entries.data;
	size_t n = sorter->entries.len / sizeof(*entries);
	int r = array_room(sorter->runs, sorter->n_runs);

	if (r < 0)
		return r;
	r = sort_entries(entries, n, sorter->keys.data);
	if (r < 0)
		return r;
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
	struct sort_entry entry = { .value = value,
				    .at = (uint32_t)sorter->keys.len,
				    .len = (uint16_t)len };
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
