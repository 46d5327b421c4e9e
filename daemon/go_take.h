/*
 * Imports the pins from a datastore of ipfs-cluster-service, which is only read.
 *
 * The functions block, so do not call them on a running event loop. They keep no state.
 */
#pragma once

#include "gostore/gostore.h"
#include "store/bulk.h"
#include "store/store.h"
#include "util/err.h"

/* Imports the store @from into @store. A CRDT store's history is merged, so the peer continues with
 * the same pins and heads. A raft store's pins replace those of @store. With from->salvage, the
 * readable part of a damaged store is imported, and the losses are logged. Returns 1 after an
 * import, 0 if @from has neither pins nor history, -EBADMSG if @from is damaged, or another
 * -errno. */
int go_take(const struct gostore *from, struct store *store, struct err *e);

/* Reads the whole store @from without importing it. Returns 1 if it has pins or history, 0 if it is
 * empty, -EBADMSG if it is damaged, or another -errno. */
int go_take_look(const struct gostore *from, struct err *e);

/* Adds all pins of the store @from to the bulk load @bulk. Returns 0 or -errno. */
int go_take_pins(const struct gostore *from, struct bulk *bulk, struct err *e);

/* Decides whether to repeat a read, whose result was @r, in salvage mode, which skips damaged data.
 * If @r is -EBADMSG and @salvage is set, logs and clears @e, and returns true. Callers try a normal
 * read first, because salvage mode may not yield the exact pinset. */
bool go_take_salvages(int r, bool salvage, struct err *e);

/* Adds advice for the user to @e if @r reports a damaged or unsupported store. Returns @r. */
int go_take_explain(int r, const struct gostore *from, struct err *e);
