/*
 * Lets a timer follow the counters of the store. It begins a transaction only after a commit,
 * because even a read transaction writes to lock.mdb, which keeps the disk of an idle machine
 * awake.
 *
 * One thread at a time may use a watch. The caller owns the struct, which starts zeroed, belongs to
 * one open store, and holds no resources.
 */
#pragma once

#include "store/store.h"

struct store_watch {
	struct store_info info;
	bool is_changing; /* An import or a large batch is only partly applied. */
	bool is_valid;    /* The fields above are those of @commit, or of a later commit. */
	size_t commit;
};

/* Brings @watch up to date. Returns 0 or -errno. */
int store_watch_update(struct store_watch *watch, struct store *store);
