/* The order of byte strings and of numbers. */
#pragma once

#include <stdint.h>
#include <string.h>

/* As memcmp; a string comes before all longer ones that begin with it. */
static inline int bytes_compare(const void *a, size_t an, const void *b, size_t bn)
{
	const size_t common = an < bn ? an : bn;
	const int order = common > 0 ? memcmp(a, b, common) : 0;

	return order ? order : (an > bn) - (an < bn);
}

/* These two compare elements of an array for qsort and bsearch. */
static inline int int64_compare(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static inline int uint64_compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}
