/*
 * Finds fields in msgpack without decoding the rest. The files of a raft store are long sequences
 * of small maps, of which only some fields are needed. Results point into the caller's bytes. Any
 * thread may call the functions.
 * Source: the msgpack specification.
 */
#pragma once

#include "gostore/bytes.h"

/* Consumes one msgpack object, including nested ones, and returns its encoded bytes. */
struct span object_take(struct cursor *cursor);

/* Consumes the header of a map or an array, and returns the number of entries that the header
 * declares. Does not check that so many entries follow. Returns 0 if the object has another
 * type. */
uint64_t object_count(struct cursor *cursor);

/* Returns the encoded value of the key @name in @map. The span is empty if the key is missing or
 * @map is not a map. */
struct span object_field(struct span map, const char *name);

/* Decodes an unsigned integer. Returns false if @value is empty or has another type. */
bool object_number(struct span value, uint64_t *ret);

/* Decodes a string or a byte array; nil gives an empty string. Returns false if @value is empty or
 * has another type. */
bool object_string(struct span value, struct span *ret);
