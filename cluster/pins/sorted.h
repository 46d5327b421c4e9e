/*
 * An external sort of pinset changes by their keys in the store. Neighbouring keys share pages, so
 * applying the changes in this order writes each page once. The changes are kept in files, so
 * memory does not grow with their number.
 *
 * The caller owns the sorter. One thread at a time may use it, and calls can block on the disk.
 */
#pragma once

#include "consensus/consensus.h"

struct sorted;

/* Creates an empty sorter whose temporary files go to @folder. The string must outlive the sorter.
 * Returns 0 or -ENOMEM. */
int sorted_new(const char *folder, struct sorted **ret);

/* Frees @sorted, which may be NULL, and its temporary files. */
void sorted_free(struct sorted *sorted);

/* Adds a copy of the change @change. Returns 0 or a negative errno. */
int sorted_add(struct sorted *sorted, const struct consensus_change *change);

/* Finishes the sort after the last sorted_add, so that sorted_next can be called. Returns 0 or a
 * negative errno. */
int sorted_seal(struct sorted *sorted);

/* Reads the next change into @ret. The buffer ret->value must be empty, because the encoded pin is
 * appended to it. Returns 1 if it has read a change, 0 if none is left, or -ENOMEM. */
int sorted_next(struct sorted *sorted, struct consensus_change *ret);
