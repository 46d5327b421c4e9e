/*
 * Makes the calls of pinfs that open, list, look up, read, sync, close, rename or remove files fail
 * with EIO, one after the other. The linker redirects these calls, so those of libraries still
 * succeed. Only the calls of the thread that runs the test are counted.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* One round of a test. Start with all fields zero. */
struct io_round {
	long call;     /* the number of the first call that fails, counted from 0 */
	bool lasts;    /* All later calls fail too. */
	bool has_hit;  /* A call has failed in this round. */
	bool is_begun; /* io_faults_next has been called. */
};

/* Advances to the next round. Each call fails once alone, and once with all later ones. Returns
 * false after a round in which no call has failed. */
bool io_faults_next(struct io_round *round);

/* Begins to count calls. */
void io_faults_begin(const struct io_round *round);

/* Ends the faults, and sets @round->has_hit. */
void io_faults_end(struct io_round *round);

/* Makes each read of the byte at @offset of the file @path fail, as on a bad sector. A @path of
 * NULL ends that. */
void io_faults_bad_sector(const char *path, long offset);

/* Makes each listing of a folder fail after @n entries, which include "." and "..". A negative @n
 * ends that. Returns whether a listing has failed since the last call. */
bool io_faults_bad_listing(long n);

/* Makes the next sync of a file fail. */
void io_faults_fail_sync(void);

/* Returns how many bytes pwrite has written since the last call of this function. */
size_t io_faults_written(void);
