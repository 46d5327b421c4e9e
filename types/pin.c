#include "types/pin.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/pin_field.h"
#include "util/container.h"
#include "util/order.h"

#define GROW_FIRST 4 /* a power of two */
#define MEMORY_MAX (SIZE_MAX / 2)

/* Zeroes the first @n bytes, and the lengths of the CIDs, which are behind them. */
static void clear(struct pin *pin, size_t n)
{
	static const struct pin zeros;

	memcpy(pin, &zeros, n); /* For memset, gcc chooses an instruction that starts slowly. */
#pragma GCC unroll 32
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if (field->value.kind == MP_CID)
			((struct cid *)pin_member(pin, field->value.at))->len = 0;
}

void pin_init(struct pin *pin)
{
	clear(pin, offsetof(struct pin, cid));
}

void pin_reset(struct pin *pin)
{
	clear(pin, offsetof(struct pin, memory));
	bump_reset(&pin->memory);
	pin->memory.left = MEMORY_MAX;
}

void pin_deinit(struct pin *pin)
{
	bump_free_all(pin->memory.chunks);
	pin_init(pin);
}

void *pin_alloc(struct pin *pin, size_t n)
{
	if (!pin->memory.chunks)
		pin->memory.left = MEMORY_MAX;
	return bump_alloc(&pin->memory, n);
}

void *pin_grow(struct pin *pin, void *array, size_t n, size_t size)
{
	void *ret;

	/* The array is reallocated at 4, 8, 16 and so on. */
	if (n != 0 && (n < GROW_FIRST || (n & (n - 1)) != 0))
		return array;
	ret = pin_alloc(pin, (n ? 2 * n : GROW_FIRST) * size);
	if (ret && n)
		memcpy(ret, array, n * size);
	return ret;
}

int pin_text_compare(const struct pin_text *a, const struct pin_text *b)
{
	if (a->n > 0 && b->n > 0 && a->p[0] != b->p[0]) /* Most keys need no call of memcmp. */
		return a->p[0] - b->p[0];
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

int pin_set_metadata(struct pin *pin, struct pin_meta *all, size_t n)
{
	if (!metadata_sorted(all, n)) {
		struct pin_meta **order = pin_alloc(pin, n * sizeof(*order));
		struct pin_meta *sorted = pin_alloc(pin, n * sizeof(*sorted));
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
	pin->metadata = n ? all : NULL;
	pin->n_metadata = n;
	return 0;
}

const struct pin_meta *pin_find_metadata(const struct pin *pin, const char *key)
{
	const struct pin_text wanted = { key, strlen(key) };

	for (size_t i = 0; i < pin->n_metadata; i++)
		if (pin_text_compare(&pin->metadata[i].key, &wanted) == 0)
			return &pin->metadata[i];
	return NULL;
}

int pin_copy_text(struct pin *pin, struct pin_text *to, const char *text, size_t n)
{
	char *copy;

	*to = (struct pin_text){ 0 };
	if (n == 0)
		return 0;
	copy = pin_alloc(pin, n);
	if (!copy)
		return -ENOMEM;
	memcpy(copy, text, n);
	*to = (struct pin_text){ copy, n };
	return 0;
}

int pin_copy(struct pin *dst, const struct pin *src)
{
	int r = 0;

	pin_reset(dst);
	for (const struct pin_field *field = pin_fields; r == 0 && field < pin_fields_end;
	     field++) {
		pin_take(dst, src, field);
		if (field->value.n) {
			struct pin_text copy;

			r = pin_copy_text(dst, &copy, pin_list(src, field),
					  pin_number(src, field) * field->value.size);
			memcpy(pin_member(dst, field->value.at), &copy.p, sizeof(copy.p));
		}
	}
	for (size_t i = 0; r == 0 && i < dst->n_metadata; i++) {
		struct pin_meta *entry = &dst->metadata[i];

		r = pin_copy_text(dst, &entry->key, entry->key.p, entry->key.n);
		if (r == 0)
			r = pin_copy_text(dst, &entry->value, entry->value.p, entry->value.n);
	}
	if (r < 0)
		pin_reset(dst);
	return r;
}

enum pin_mode pin_mode(const struct pin *pin)
{
	return pin->max_depth == PIN_DEPTH_DIRECT ? PIN_MODE_DIRECT : PIN_MODE_RECURSIVE;
}

const char *pin_mode_name(enum pin_mode mode)
{
	return mode == PIN_MODE_DIRECT ? "direct" : "recursive";
}

const char *pin_type_name(enum pin_type type)
{
	static const char *const names[] = {
		[PIN_TYPE_BAD] = "bad-type",    [PIN_TYPE_DATA] = "pin",
		[PIN_TYPE_META] = "meta-pin",   [PIN_TYPE_CLUSTERDAG] = "clusterdag-pin",
		[PIN_TYPE_SHARD] = "shard-pin",
	};

	/* Types that only newer peers know are kept as a number. */
	return (unsigned)type < ARRAY_LEN(names) ? names[type] : names[PIN_TYPE_BAD];
}

bool pin_factors_agree(int32_t min, int32_t max)
{
	return (min == -1 && max == -1) || (min >= 1 && min <= max);
}

bool pin_is_for_all(const struct pin *pin)
{
	return pin->replication_min == -1 && pin->replication_max == -1;
}

bool pin_is_for(const struct pin *pin, const struct peerid *self)
{
	if (pin_is_for_all(pin))
		return true;
	return peerid_is_among(pin->allocations, pin->n_allocations, self);
}
