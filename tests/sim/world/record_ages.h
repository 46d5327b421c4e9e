/*
 * Rule 12 of the judge: no date and no restart shortens a record (store/versions/records.h). In
 * true time, it stays for an hour after it was last open, and for a week if it was open for two
 * hours.
 */
#pragma once

#include "store/store.h"
#include "tests/sim/world/system/machine.h"

/* Checks the rule, and notes the open records. Call it in a thread of the peer. */
void record_ages_check(const struct store_txn *txn);

/* Forgets the records of a machine, because its disk is replaced, or its user ends them. */
void record_ages_forget(const struct machine *machine);

/* Forgets those that may not have reached the disk before a power failure. */
void record_ages_lose_power(const struct machine *machine);

/* From now on, the machine may lack room, which ends records early. */
void record_ages_note_full_disk(const struct machine *machine);
