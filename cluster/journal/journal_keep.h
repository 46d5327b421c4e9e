/*
 * A journal (journal.h) is a log that discards its older file when the newer one is full, which is
 * called a rotation. This module copies the lines that must outlive a rotation, such as the audit
 * lines of removed pins. The module has no state, so any thread may call it. The caller owns all
 * file descriptors.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An open file of a journal. */
struct journal_part {
	int fd;       /* -1 if the file does not exist */
	uint64_t len; /* size in bytes */
};

/* Returns whether @line, which has @n bytes and no newline, must outlive a rotation. The callback
 * also applies the age limit: lines from before the Unix time @since_s need not be kept. */
typedef bool (*journal_keeps)(const char *line, size_t n, int64_t since_s);

/* Writes the lines that @keeps selects from @first, and then from @second, to the file descriptor
 * @out. If they exceed @max bytes, the oldest lines are left out. Returns 0 or a negative errno. */
int journal_keep(const struct journal_part *first, const struct journal_part *second, size_t max,
		 journal_keeps keeps, int64_t since_s, int out);
