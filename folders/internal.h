/*
 * Defines struct folders, the state that the modules of folders/ share. Only folders/ may include
 * this header. folders.c creates and frees the struct and its parts.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "cluster/context/context.h"
#include "folders/folders.h"
#include "ipfs/kubo.h"
#include "util/buf.h"

struct folders {
	/* ---- set before other threads use them ---- */

	struct cluster *cluster;
	int32_t versions_days; /* as in struct folders_options */
	bool keeps_records, merge;
	struct folders_mount mount;
	struct kubo_config kubo_config; /* for the clients of @content */
	struct content *content;        /* NULL before folders_start and after folders_stop */

	/* The state of each module. Each struct is private to the module that defines it. */
	struct folder_copies *folder_copies;
	struct last_copy *last_copy;
	struct mergers *mergers;
	struct newcomer_steps *newcomer_steps;
	struct safe *safe;
	struct splits *splits;
	struct sweep *sweep;
	struct unshared *unshared;
	struct waits *waits;

	/* ---- only for the loop's thread ---- */

	bool drains;       /* The shutdown waits for changes to be stored. */
	int64_t frozen_ms; /* the monotonic time at which the shutdown began */

	/* ---- for any thread ---- */

	atomic_bool is_frozen; /* The shutdown has begun. */
	/* folders_drain has returned true. The peer is about to close, so other threads must not
	 * wait for it any more, or post requests. */
	atomic_bool is_drained;
	_Atomic uint64_t unstored; /* the number of names whose changes cannot be stored */
	/* Protects @unstored_problems, and those parts of the modules' structs that say so. */
	pthread_mutex_t lock;
	struct problems unstored_problems; /* about these names */
};
