/*
 * Applies the rules of retention.h to the earlier (replaced or removed) versions of files/ as time
 * passes. The module reads these versions periodically, in a "pass", which does the following:
 *   - It sets missing expiries. A peer leaves the expiry unset if it supersedes a version while it
 *     cannot confirm that its clock agrees with the other members' clocks.
 *   - It postpones the expiry of a version if local edits that are not stored yet may need the
 *     version's blocks.
 *   - If Kubo is short of space, it "evicts" versions: it makes them expire early (eviction.h).
 *   - It repeats the changes that a reallocation has overridden (overridden.h).
 *   - It ends this peer's records whose time is over, and those of evicted versions.
 *
 * Private to folders/. The functions run on the loop's thread unless stated otherwise. struct
 * folders owns the module's state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/problem.h"

struct folders;
struct last_context;

/* Allocates folders.sweep, the state of this module. Also makes the expiry module
 * (cluster/pins/expiry.h) keep earlier versions longer while this peer has no contact with the
 * other members. Returns 0 or -ENOMEM. */
int sweep_new(struct folders *folders);

/* Frees folders.sweep, which may be NULL. */
void sweep_free(struct folders *folders);

/* Starts a pass over the earlier versions on the thread pool, if one is due. Called each second. */
void sweep_tick(struct folders *folders);

/* Makes a running scan of the pinset end early. Called at shutdown. */
void sweep_abort(struct folders *folders);

/* Records that the pin @serial was changed or @removed, so that the next pass takes the change into
 * account. Also passes the change on to splits_note_pin. */
void sweep_note_pin(struct folders *folders, uint64_t serial, bool removed);

/* Counts a version that this peer has stored. If Kubo is short of space, the next pass evicts one
 * earlier version for each new one. */
void sweep_note_new_version(struct folders *folders);

/* Fills @ret (folders/versions/last_fate.h) from the last pass. The latest move is unknown while
 * a pass has yet to read changed pins. Returns false before the first pass, and after a failed
 * one. */
bool sweep_read_context(struct folders *folders, struct last_context *ret);

/* Asks other holders whether the awaited moves have arrived. Call it while last versions stay. */
void sweep_ask_about_moves(struct folders *folders);

/* Returns whether the destination of an awaited move has an accepted hole. */
bool sweep_has_failed_move(const struct folders *folders);

/* ---- any thread ---- */

/* Protects the versions superseded at or after the Unix time @since from expiry and eviction,
 * because unstored changes may need their blocks. INT64_MAX ends the protection. */
void sweep_set_needed(struct folders *folders, int64_t since);

/* Reports that many names were removed, which removed_names.h and vanished.h detect, and that
 * earlier versions are being evicted. */
void sweep_problems(struct folders *folders, struct problems *problems);
