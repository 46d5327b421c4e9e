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

void sorter_init(struct sorter *s, const char *folder, size_t limit)
{
	*s = (struct sorter){ .file.folder = folder, .limit = limit };
}

void sorter_deinit(struct sorter *s)
{
	buf_deinit(&s->entries);
	buf_deinit(&s->keys);
	free(s->runs);
	spool_deinit(&s->file);
	*s = (struct sorter){ 0 };
}

static int by_key(const void *a, const void *b, void *keys)
{
	const struct sort_entry *x = a, *y = b;
	const uint8_t *base = keys;
	int c;

	if (x->prefix != y->prefix)
		return x->prefix < y->prefix ? -1 : 1;
	c = bytes_compare(base + x->at, x->len, base + y->at, y->len);
	return c ? c : (x->value > y->value) - (x->value < y->value);
}

static int write_run(struct sorter *s)
{
	struct sort_entry *entries = (struct sort_entry *)(void *)s->entries.data;
	size_t n = s->entries.len / sizeof(*entries);
	int r = array_room(s->runs, s->n_runs);

	if (r < 0)
		return r;
	qsort_r(entries, n, sizeof(*entries), by_key, s->keys.data);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct sort_entry *en = &entries[i];
		struct sort_head h = { .value = en->value, .len = en->len };

		r = spool_append(&s->file, &h, sizeof(h));
		if (r == 0)
			r = spool_append(&s->file, s->keys.data + en->at, en->len);
	}
	s->runs[s->n_runs++] = s->file.len;
	buf_reset(&s->entries);
	buf_reset(&s->keys);
	return r;
}

int sorter_add(struct sorter *s, const void *key, size_t len, uint64_t value)
{
	struct sort_entry en = { .prefix = prefix_of(key, len),
				 .value = value,
				 .at = (uint32_t)s->keys.len,
				 .len = (uint32_t)len };
	int r = 0;

	if (len > SORT_KEY_MAX)
		return -EFBIG;
	if (s->entries.len + sizeof(en) + s->keys.len + len > s->limit) {
		r = write_run(s);
		en.at = 0;
	}
	if (r == 0)
		r = buf_append(&s->keys, key, len);
	return r < 0 ? r : buf_append(&s->entries, &en, sizeof(en));
}

int sorter_seal(struct sorter *s)
{
	int r = s->entries.len ? write_run(s) : 0;

	buf_deinit(&s->entries);
	buf_deinit(&s->keys);
	return r;
}

static bool cursor_load(struct sort_cursor *c)
{
	struct sort_head h;

	if (c->next == c->end)
		return false;
	memcpy(&h, c->next, sizeof(h));
	c->key = c->next + sizeof(h);
	c->len = h.len;
	c->value = h.value;
	c->prefix = prefix_of(c->key, c->len);
	c->next = c->key + c->len;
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

static void sift_down(struct sort_merge *m, size_t i)
{
	struct sort_cursor c = m->heap[i];

	for (;;) {
		size_t child = 2 * i + 1;

		if (child + 1 < m->n && before(&m->heap[child + 1], &m->heap[child]))
			child++;
		if (child >= m->n || !before(&m->heap[child], &c))
			break;
		m->heap[i] = m->heap[child];
		i = child;
	}
	m->heap[i] = c;
}

int sort_merge_open(const struct sorter *s, struct sort_merge *ret)
{
	struct sort_cursor *heap = calloc(s->n_runs + 1, sizeof(*heap));
	uint64_t from = 0;

	if (!heap)
		return -ENOMEM;
	*ret = (struct sort_merge){ .heap = heap };
	for (size_t i = 0; i < s->n_runs; from = s->runs[i++]) {
		struct sort_cursor c = { .next = s->file.data + from,
					 .end = s->file.data + s->runs[i] };

		if (cursor_load(&c))
			heap[ret->n++] = c;
	}
	for (size_t i = ret->n / 2; i-- > 0;)
		sift_down(ret, i);
	return 0;
}

int sort_merge_next(struct sort_merge *m, struct sort_item *ret)
{
	struct sort_cursor *top = m->heap;

	if (m->n == 0)
		return 0;
	*ret = (struct sort_item){ .key = top->key, .len = top->len, .value = top->value };
	if (!cursor_load(top))
		*top = m->heap[--m->n];
	if (m->n > 0)
		sift_down(m, 0);
	return 1;
}

void sort_merge_close(struct sort_merge *m)
{
	free(m->heap);
	m->heap = NULL;
	m->n = 0;
}
