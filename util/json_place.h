/*
 * Finds the end of a JSON object or array that arrives in pieces, without parsing it. Pure
 * functions.
 */
#pragma once

#include <stdbool.h>

/* The state of the scan after the characters seen so far. Zero it before the first character. */
struct json_place {
	unsigned depth; /* number of open objects and arrays */
	/*
	 * @in_string is true inside a string. @escaped is true if the last character was a
	 * backslash that begins an escape sequence.
	 */
	bool in_string, escaped;
};

/* Advances the scan by the character @byte. At depth 0, @byte must be "{" or "[". Returns true if
 * @byte closes the outermost object or array. */
static inline bool json_place_step(struct json_place *at, char byte)
{
	bool closes = !at->in_string && (byte == '}' || byte == ']');

	if (at->in_string) {
		at->in_string = at->escaped || byte != '"';
		at->escaped = !at->escaped && byte == '\\';
		return false;
	}
	at->in_string = byte == '"';
	at->depth += byte == '{' || byte == '[';
	at->depth -= closes;
	return closes && at->depth == 0;
}
