/*
 * Records for how long the calls of a peer's clients (kubo.h) have been waiting for content of
 * other IPFS nodes. A client takes part if its kubo_config.waits is set.
 *
 * Threads: any thread may call the functions, but only one thread uses each struct kubo_wait.
 * Ownership: the caller provides the structs. A struct kubo_waits must outlive its waits.
 */
#pragma once

#include <pthread.h>
#include <stdint.h>

#include "util/list.h"

struct pace;

/* The running waits of one peer. The fields are private. */
struct kubo_waits {
	pthread_mutex_t lock;
	struct list running; /* struct kubo_wait, the oldest first */
	struct pace *pace;
};

/* The wait of one call. The owner zeroes it, and the fields are private. */
struct kubo_wait {
	struct kubo_waits *waits; /* It is NULL unless the wait is running. */
	struct list link;
	int64_t since_ms;
};

/* Initialises @waits. Each wait ends the rest of @pace, which may be NULL. */
void kubo_waits_init(struct kubo_waits *waits, struct pace *pace);

/* Releases @waits, in which no wait may be running. */
void kubo_waits_deinit(struct kubo_waits *waits);

/* Returns the age of the oldest running wait in milliseconds, or 0 if there is none. */
int64_t kubo_waits_longest_ms(struct kubo_waits *waits);

/* Begins @wait in @waits, unless that is NULL. */
void kubo_wait_begin(struct kubo_wait *wait, struct kubo_waits *waits);

/* Sets the age of @wait to 0 if it is running, because content has arrived. */
void kubo_wait_note_progress(struct kubo_wait *wait);

/* Ends @wait if it is running. */
void kubo_wait_end(struct kubo_wait *wait);
