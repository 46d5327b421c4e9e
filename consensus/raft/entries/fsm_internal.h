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

/* Sets or removes one pin for the log entry at @index, and stores the number of the pin's row in
 * *ret_serial. @rank is the pin's priority among the pins that wait for Kubo to pin their content:
 * a lower rank comes first (store/status.h).
 * Returns 1 on success, 0 if the pin to remove does not exist, or -errno. */
int fsm_change(struct store_txn *txn, const struct entry_change *change, uint64_t index,
	       uint8_t rank, uint64_t *ret_serial);
