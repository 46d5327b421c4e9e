/*
 * Recognises the files of an SQLite database by their first bytes.
 *
 * Pure functions.
 * Source: sqlite.org/fileformat2.html.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The number of bytes that sqlite_has_header needs at most. */
#define SQLITE_HEADER_BYTES 16

/* Returns whether the @n @bytes are the start of a database, of a write-ahead log, or of a rollback
 * journal. @bytes may be NULL if @n is 0. */
bool sqlite_has_header(const uint8_t *bytes, size_t n);
