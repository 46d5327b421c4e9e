/*
 * The merger threads. Each takes one merge that is due (splits.h), lets content/ merge the heads,
 * and pins the results. One more thread does the same for salvages (salvage_search.h).
 *
 * Private to folders/. The functions run on the loop's thread. struct folders owns the module's
 * state.
 */
#pragma once

struct folders;

/* Allocates folders.mergers, the state of this module. Returns 0 or -ENOMEM. */
int mergers_new(struct folders *folders);

/* Frees folders.mergers, which may be NULL. No thread may be running. */
void mergers_free(struct folders *folders);

/* Starts threads for the merges that are due. Does not wait. Called each second. */
void mergers_tick(struct folders *folders);

/* Reports that a partial copy has changed, or the verdict on a hole. */
void mergers_note_holes(struct folders *folders);

/* Waits until all threads have ended. Call it after content_stop, which makes their merges fail. */
void mergers_join(struct folders *folders);
