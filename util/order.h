/* Three-way comparisons of byte strings and of integers. Pure functions. */
#pragma once

#include <stdint.h>
#include <string.h>

/* Compares two byte strings of @an and @bn bytes, and returns a result like that of memcmp. A
 * string sorts before all longer strings that begin with it. */
static inline int bytes_compare(const void *a, size_t an, const void *b, size_t bn)
{
	const size_t common = an < bn ? an : bn;
	const int order = common > 0 ? memcmp(a, b, common) : 0;

	return order ? order : (an > bn) - (an < bn);
}

/* Compares two int64_t elements for qsort and bsearch, in ascending order. */
static inline int int64_compare(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* Compares two uint64_t elements for qsort and bsearch, in ascending order. */
static inline int uint64_compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}
