/*
 * Repeats the changes of versions that a concurrent reallocation or supersession has overridden.
 *
 * In crdt mode, one value of a pin wins as a whole. So a member that reallocates a version
 * (CHANGE_REPIN) can undo its removal or its return on a machine that is offline. After a
 * rewind, that can leave a folder without any present version.
 *
 * The history keeps the values that have lost. A value that only passes the pin on is a *passing*.
 * It is the first value with its mark (version_info_mark_passed), which later ones may inherit. If
 * a passing wins, the pin is to get the value that would win without all passings. That repetition
 * is a passing too, so several members may make it, and it hides no further change for long.
 *
 * A rewind gives an old pin a new version vector, while a merge or an edit on another machine can
 * supersede that pin with its old vector. A supersession ends only the version that it has seen, so
 * the pin is to get the value with the later vector. That repetition has no new mark. Peers of
 * 0.5.0 write none either, and all peers must agree on which values are passings.
 *
 * Private to folders/. The module has no state, and any thread may call it.
 */
#pragma once

#include "store/pinset.h"

struct cluster;
struct cluster_request;

/* Returns 1 if the @pin of @row overrides a change, and this peer may change pins. Otherwise
 * returns 0 or -errno. */
int overridden_check(const struct cluster *cluster, const struct store_txn *txn,
		     const struct pin_row *row, const struct pin *pin);

/* Returns 1 if an import has displaced the earlier version @row, while another peer has superseded
 * it. *@ret_time then gets the Unix time of the import. Otherwise returns 0 or -errno. In raft
 * mode, the result is 0. */
int overridden_find_displacement(const struct cluster *cluster, const struct store_txn *txn,
				 const struct pin_row *row, int64_t *ret_time);

/* Creates a request that repeats the overridden changes of the @n pins with these @serials. It
 * checks each pin again. Returns NULL if memory is short. */
struct cluster_request *overridden_request(const uint64_t *serials, size_t n);
