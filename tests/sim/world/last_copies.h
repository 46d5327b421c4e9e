/*
 * Rule 15 of the judge: no choice costs the last copy of a version. Once a copy has counted, some
 * member holds all its blocks for as long as the version is in the pinset. A record does not
 * suffice, because a write to ipfs/gc ends it.
 */
#pragma once

/* Checks the rule, if a user has made a choice. Only the director calls it. */
void last_copies_check(void);
