#include "types/pin.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/pin_field.h"
#include "util/container.h"
#include "util/order.h"

#define GROW_FIRST 8 /* a power of two */
#define MEMORY_MAX (SIZE_MAX / 2)

/* Zeroes the first @n bytes, and the lengths of the CIDs, which are behind them. */
static void clear(struct pin *p, size_t n)
{
	memset(p, 0, n);
#pragma GCC unroll 32
	for (const struct pin_field *f = pin_fields; f < pin_fields_end; f++)
		if (f->value.kind == MP_CID)
			((struct cid *)pin_member(p, f->value.at))->len = 0;
}

void pin_init(struct pin *p)
{
	clear(p, offsetof(struct pin, cid));
}

void pin_reset(struct pin *p)
{
	clear(p, offsetof(struct pin, memory));
	bump_reset(&p->memory);
	p->memory.left = MEMORY_MAX;
}

void pin_deinit(struct pin *p)
{
	bump_free_all(p->memory.chunks);
	pin_init(p);
}

void *pin_alloc(struct pin *p, size_t n)
{
	if (!p->memory.chunks)
		p->memory.left = MEMORY_MAX;
	return bump_alloc(&p->memory, n);
}

void *pin_grow(struct pin *p, void *array, size_t n, size_t size)
{
	void *ret;

	/* The array is reallocated at 8, 16, 32 and so on. */
	if (n != 0 && (n < GROW_FIRST || (n & (n - 1)) != 0))
		return array;
	ret = pin_alloc(p, (n ? 2 * n : GROW_FIRST) * size);
	if (ret && n)
		memcpy(ret, array, n * size);
	return ret;
}

int pin_text_compare(const struct pin_text *a, const struct pin_text *b)
{
	return bytes_compare(a->p, a->n, b->p, b->n);
}

/* By key, and equal keys by position. */
static int compare_entries(const void *a, const void *b)
{
	const struct pin_meta *x = *(const struct pin_meta *const *)a;
	const struct pin_meta *y = *(const struct pin_meta *const *)b;
	int c = pin_text_compare(&x->key, &y->key);

	return c ? c : (x > y) - (x < y);
}

static bool metadata_sorted(const struct pin_meta *all, size_t n)
{
	for (size_t i = 1; i < n; i++)
		if (pin_text_compare(&all[i - 1].key, &all[i].key) >= 0)
			return false;
	return true;
}

int pin_set_metadata(struct pin *p, struct pin_meta *all, size_t n)
{
	if (!metadata_sorted(all, n)) {
		struct pin_meta **order = pin_alloc(p, n * sizeof(*order));
		struct pin_meta *sorted = pin_alloc(p, n * sizeof(*sorted));
		size_t kept = 0;

		if (!order || !sorted)
			return -ENOMEM;
		for (size_t i = 0; i < n; i++)
			order[i] = &all[i];
		qsort(order, n, sizeof(struct pin_meta *), compare_entries);
		for (size_t i = 0; i < n; i++)
			if (i + 1 == n || pin_text_compare(&order[i]->key, &order[i + 1]->key) != 0)
				sorted[kept++] = *order[i];
		all = sorted;
		n = kept;
	}
	p->metadata = n ? all : NULL;
	p->n_metadata = n;
	return 0;
}

const struct pin_meta *pin_find_metadata(const struct pin *p, const char *key)
{
	const struct pin_text wanted = { key, strlen(key) };

	for (size_t i = 0; i < p->n_metadata; i++)
		if (pin_text_compare(&p->metadata[i].key, &wanted) == 0)
			return &p->metadata[i];
	return NULL;
}

int pin_copy_text(struct pin *p, struct pin_text *to, const char *s, size_t n)
{
	char *copy;

	*to = (struct pin_text){ 0 };
	if (n == 0)
		return 0;
	copy = pin_alloc(p, n);
	if (!copy)
		return -ENOMEM;
	memcpy(copy, s, n);
	*to = (struct pin_text){ copy, n };
	return 0;
}

int pin_copy(struct pin *dst, const struct pin *src)
{
	int r = 0;

	pin_reset(dst);
	for (const struct pin_field *f = pin_fields; r == 0 && f < pin_fields_end; f++) {
		pin_take(dst, src, f);
		if (f->value.n) {
			struct pin_text copy;

			r = pin_copy_text(dst, &copy, pin_list(src, f),
					  pin_number(src, f) * f->value.size);
			memcpy(pin_member(dst, f->value.at), &copy.p, sizeof(copy.p));
		}
	}
	for (size_t i = 0; r == 0 && i < dst->n_metadata; i++) {
		struct pin_meta *m = &dst->metadata[i];

		r = pin_copy_text(dst, &m->key, m->key.p, m->key.n);
		if (r == 0)
			r = pin_copy_text(dst, &m->value, m->value.p, m->value.n);
	}
	if (r < 0)
		pin_reset(dst);
	return r;
}

enum pin_mode pin_mode(const struct pin *p)
{
	return p->max_depth == PIN_DEPTH_DIRECT ? PIN_MODE_DIRECT : PIN_MODE_RECURSIVE;
}

const char *pin_mode_name(enum pin_mode m)
{
	return m == PIN_MODE_DIRECT ? "direct" : "recursive";
}

const char *pin_type_name(enum pin_type t)
{
	static const char *const names[] = {
		[PIN_TYPE_BAD] = "bad-type",    [PIN_TYPE_DATA] = "pin",
		[PIN_TYPE_META] = "meta-pin",   [PIN_TYPE_CLUSTERDAG] = "clusterdag-pin",
		[PIN_TYPE_SHARD] = "shard-pin",
	};

	/* Types that only newer peers know are kept as a number. */
	return (unsigned)t < ARRAY_LEN(names) ? names[t] : names[PIN_TYPE_BAD];
}

bool pin_factors_agree(int32_t min, int32_t max)
{
	return (min == -1 && max == -1) || (min >= 1 && min <= max);
}

bool pin_is_for_all(const struct pin *p)
{
	return p->replication_min == -1 && p->replication_max == -1;
}

bool pin_is_for(const struct pin *p, const struct peerid *self)
{
	if (pin_is_for_all(p))
		return true;
	return peerid_is_among(p->allocations, p->n_allocations, self);
}
