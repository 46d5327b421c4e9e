/*
 * How the simulation takes the place of the operating system. The test program defines functions
 * with the symbols of the C library, so that libuv, LMDB and the product all call these.
 */
#pragma once

#include <stdlib.h>

/* Declares @function, and gives it the symbol @symbol. Its definition follows. */
#define REPLACE(symbol, function)                                                                  \
	function __asm__(symbol);                                                                  \
	function

/* The same for a function that only the product calls. meson.build lists it for the linker's option
 * --wrap, so the library that defines it can stay in the program. */
#define WRAP(symbol, function) REPLACE("__wrap_" symbol, function)

/* Declares @function as the original of a wrapped function. */
#define ORIGINAL(symbol, function) function __asm__("__real_" symbol)

/* Makes a system call of the real kernel, as syscall(2) does. */
#define kernel(number, ...) kernel_call(number, (const long[6]){ __VA_ARGS__ })
long kernel_call(long number, const long arguments[6]);

/* Ends the run if the simulation itself cannot go on, for example without memory. */
#define need(condition) ((condition) ? (void)0 : need_failed(#condition, __FILE__, __LINE__))
_Noreturn void need_failed(const char *condition, const char *file, int line);

/* Returns @size zeroed bytes. */
static inline void *allocate(size_t size)
{
	void *memory = calloc(1, size);

	need(memory);
	return memory;
}
