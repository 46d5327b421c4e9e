/*
 * Remembers that the store has gone back to an earlier state, because its copy (spare.h) has taken
 * its place. The file went-back in the data folder keeps that across restarts. A setback ends when
 * another peer or the raft log has supplied the later changes, or when the pinset is replaced.
 *
 * Threads: the main thread, unless a function says otherwise.
 * Ownership: the caller owns the struct, which starts zeroed and holds no resources.
 */
#pragma once

#include <stdatomic.h>

#include "store/store.h"
#include "types/problem.h"

#define SETBACK_FILE "went-back"

struct setback {
	atomic_bool lasts;   /* If this is false, the other fields mean nothing. */
	int64_t changed_ns;  /* The time of the last change that the store still had. */
	int64_t noticed_ms;  /* The Unix time of the start that went back. */
	uint64_t generation; /* The store_info.generation that went back. */
};

/* Reads the setback that an earlier run has left in @data_folder, if any. A failure is logged. */
void setback_load(struct setback *setback, const char *data_folder);

/* Notes that the store in opt->folder goes back to the state @info, and saves that unless the store
 * is read-only. A failure is logged. */
void setback_begin(struct setback *setback, const struct store_options *opt,
		   const struct store_info *info);

/* Ends the setback if its cause has ended. @has_caught_up says whether this peer has all changes
 * that another peer or the raft log has. Call it each second, unless @store is read-only. */
void setback_tick(struct setback *setback, struct store *store, bool has_caught_up);

/* Reports the setback while it lasts. Any thread may call it after the start. */
void setback_problems(const struct setback *setback, struct problems *problems);
