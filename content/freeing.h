/*
 * Implements content_free_versions (operations.h), the command behind ipfs/free. Its task stores
 * the changes of the name, and applies the guards of earlier.h. A worker thread then has the
 * cluster remove the versions and collect garbage. That can take hours, and continues if the task
 * is interrupted. Only one name is freed at a time, so that each caller gets the bytes of its own
 * name.
 *
 * Threads: the caller holds content.lock.
 * Ownership: struct content owns the state.
 */
#pragma once

#include <limits.h>

#include "content/overlay/change.h"
#include "store/versions/earlier_versions.h"

struct content;
struct free_order;

/* The running attempt, or else the last one. The worker reads it without the lock. */
struct freeing {
	bool is_running;
	struct free_order *order; /* receives the result; NULL if no task waits for it */
	/* After a failure, the name and its versions stay here. The store may no longer know them,
	 * and the user must be able to repeat the command. */
	char name[NAME_MAX + 1];
	struct earlier_versions versions;
	struct change_caller caller;
	struct err
	    unstored; /* why the changes of the name could not be stored; code 0 if they are */
};

/* Frees the state, after the worker has ended. */
void freeing_deinit(struct content *content);
