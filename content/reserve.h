/*
 * Keeps a few megabytes of the data folder's disk for the commands that free space. Removing a
 * folder and giving up its versions both write to the log, the store and Kubo before any block is
 * deleted, so they would fail on a disk that another program has filled.
 *
 * pinfs stops before a disk is full, but it cannot see a quota coming. So an exceeded quota also
 * releases the reserve, because ending earlier versions needs commits.
 *
 * The reserve is a file that outlasts the process, since the disk can fill while pinfs is stopped.
 * Only a peer that has used or held a folder has one.
 *
 * Threads: any thread may call the functions, with or without content.lock.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct content;

struct reserve {
	atomic_bool is_held;             /* This process has allocated the file. */
	_Atomic int64_t needed_until_ms; /* see reserve_is_needed; a monotonic time */
	_Atomic int64_t next_ms;         /* the earliest monotonic time of the next renewal */
};

/* Releases the reserve of an earlier process if the disk is full. Call it at the start. */
void reserve_init(struct content *content);

/* Gives the reserve back to the disk, and returns whether there was one. */
bool reserve_release(struct content *content);

/* Releases the reserve if Kubo shares the disk, and is held to a quota. Returns whether that is so.
 */
bool reserve_follow_quota(struct content *content);

/* Releases the reserve, and makes reserve_is_needed true for a moment. Call it repeatedly while a
 * user waits for changes that must be stored before space can be freed. */
void reserve_note_need(struct content *content);

/* Returns whether such a user waits. A small version may then take the space that Kubo's disk
 * otherwise keeps free. */
bool reserve_is_needed(const struct content *content);
