/*
 * Cheap stand-ins for the signatures and ciphers of libsodium, which would take a fifth of a run.
 * No simulated peer forges or overhears anything, so checksums and copies are enough. All sizes
 * stay the same, so a run has the same story and the same trace with the real functions.
 */
#pragma once

/* Makes all peers use the real functions. Call it before the first peer starts. */
void ciphers_use_real(void);
