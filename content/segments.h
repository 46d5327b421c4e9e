/*
 * The files of the overlay's log (struct redo_disk). The folder "files" of the data folder has
 *
 *   log/NUMBER.records, log/NUMBER.data   the segments;
 *   log/ballast   space that is freed when the disk is full, so that changes can still be stored;
 *   damaged/      copies of damaged segments, and a list of the affected files.
 *
 * The caller holds the lock of the overlay, except for reading.
 */
#pragma once

#include "content/overlay/redo.h"
#include "util/path.h"

#define SEGMENTS_DAMAGED "files/damaged"

struct segments {
	const char *data_folder;
	int folder;       /* log/; -1: it is not open */
	uint32_t current; /* the segment that is being written */
	int fds[2];       /* its files, or -1 */
	bool has_new_names, has_ballast;
	/* These release the lock before a wait for the disk, and take it again. */
	void (*begin_wait)(void *arg);
	void (*end_wait)(void *arg);
	uint64_t (*floor)(void *arg); /* returns the bytes of the disk that count as used */
	void *arg;
};

/* Its argument is a struct segments. */
extern const struct redo_disk segments_disk;

/* @data_folder may be NULL, if the log is never opened. */
void segments_init(struct segments *segments, const char *data_folder);
/* Without @create, a missing log is -ENOENT. */
int segments_open(struct segments *segments, bool create, struct err *e);
void segments_close(struct segments *segments);
/* The size of a segment that suits the disk. */
uint64_t segments_size(const struct segments *segments);
/* Creates the ballast, or removes it with @bytes 0. May release the lock. */
void segments_set_ballast(struct segments *segments, uint64_t bytes);
