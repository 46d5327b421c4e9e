/* Macros for embedded structs and for arrays. */
#pragma once

#include <stddef.h>

/* Returns a pointer to the struct @type whose field @member is at the address @ptr. */
#define container_of(ptr, type, member) ((type *)(void *)((char *)(ptr)-offsetof(type, member)))

/* Returns the number of elements of the array @a, which must not be a pointer. */
#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))
