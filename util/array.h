/*
 * Heap arrays that grow by one element at a time. The caller keeps the pointer and the number of
 * elements, and frees the array with free(). One thread at a time may use an array.
 */
#pragma once

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/*
 * Makes room for one more element in the array @v, which has @n elements; @v may be reallocated.
 * The capacity is not stored: the macro doubles the allocation whenever @n is a power of two. So @v
 * must be NULL at first, and grow only through this macro. Returns 0, or -ENOMEM with the array
 * unchanged.
 */
#define array_room(v, n) array_room_for(&(v), n, sizeof(*(v)))

/* Implements array_room. @array is the address of the array's pointer, and @size the size of one
 * element in bytes. */
static inline int array_room_for(void *array, size_t n, size_t size)
{
	void *grown;

	if (n & (n - 1))
		return 0;
	/* The caller's pointer can have any type, so it is read and written with memcpy. */
	memcpy(&grown, array, sizeof(grown));
	grown = reallocarray(grown, n ? 2 * n : 1, size);
	if (!grown)
		return -ENOMEM;
	memcpy(array, &grown, sizeof(grown));
	return 0;
}
