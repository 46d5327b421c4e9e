/* Loads whole pinsets through the engine's loader, without a peer. Include after cmocka.h. */
#pragma once

#include "consensus/crdt/load.h"

/* Spools the pins @from to @to - 1, all named @name, every fourth with an expiry time, and seals
 * the spool. On failure it returns the error and leaves nothing behind. */
int load_spool(struct store *s, unsigned from, unsigned to, const char *name,
	       struct consensus_loader **ret);

/* Spools pins as load_spool does, and commits them with @method. Returns 0 or -errno. */
int load_pins(struct store *s, enum consensus_method method, unsigned from, unsigned to,
	      const char *name);
