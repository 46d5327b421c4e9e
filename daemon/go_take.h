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

/* Imports the datastore @from into @store, the database of pinfs. If @from is a CRDT store, its
 * history is merged, so the peer continues with the same pins and heads. If @from is a raft store,
 * its pins replace those of @store. With from->salvage, the readable part of a damaged store is
 * imported, and the losses are logged. Returns 1 after an import, 0 if @from has neither pins nor
 * history, -EBADMSG if @from is damaged, or another -errno. */
int go_take(const struct gostore *from, struct store *store, struct err *e);

/* Reads the whole store @from without importing it. Returns 1 if it has pins or history, 0 if it is
 * empty, -EBADMSG if it is damaged, or another -errno. */
int go_take_look(const struct gostore *from, struct err *e);

/* Adds all pins of the datastore @from to @bulk, which collects the pins for a new pinset
 * (store/bulk.h). Returns 0 or -errno. */
int go_take_pins(const struct gostore *from, struct bulk *bulk, struct err *e);

/*
 * Decides whether to read a datastore again in salvage mode. That mode skips damaged data and may
 * not yield the exact pinset, so callers try a normal read first. @r is the result of the normal
 * read. @salvage says whether the user has given -o salvage.
 *
 * Returns true if @r is -EBADMSG and @salvage is set. The error in @e is then logged and cleared.
 */
bool go_take_salvages(int r, bool salvage, struct err *e);

/* Adds advice for the user to @e if @r reports a damaged or unsupported store. Returns @r. */
int go_take_explain(int r, const struct gostore *from, struct err *e);
