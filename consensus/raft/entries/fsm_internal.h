/*
 * The functions that fsm.c and fsm_load.c share. They run on the store's writer thread.
 */
#pragma once

#include "consensus/raft/entries/fsm.h"
#include "store/applied.h"

/* Decodes the header of @entry into ret->head, places *ret_reader before the first operation, and
 * checks for a duplicate. For that check, @applied holds the last sequence number of each proposing
 * peer, and the function updates it. Returns 1 if the entry must be applied, 0 if it must be
 * skipped (ret->malformed or ret->overtaken tells why), or -ENOMEM. */
int fsm_admit(struct store_applied *applied, const void *entry, size_t n,
	      struct entry_reader *ret_reader, struct fsm_report *ret);

/* Applies @change, which sets or removes one pin, and stores the number of the pin's row in
 * *ret_serial. Returns 1 on success, 0 if the pin to remove does not exist, or -errno.
 * - @index is the log index of the entry that contains @change. The store saves it with the pin.
 * - @rank determines the pin's place in the queue of CIDs that Kubo has yet to pin; a lower rank
 *   comes first (store/status.h). */
int fsm_change(struct store_txn *txn, const struct entry_change *change, uint64_t index,
	       uint8_t rank, uint64_t *ret_serial);
