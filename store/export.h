/*
 * Renders the dump of a snapshot on demand, so that it can be read like a file. The dump is the
 * pinset as text, with one line of JSON per pin. Reads may start at any offset; sequential reads
 * are the fastest.
 *
 * The caller owns the reader and its transaction, and uses them from one thread at a time.
 */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "store/store.h"

struct export;

/* Creates a reader for the dump of the pinset that @txn reads. @txn must stay open until
 * export_free. Returns 0 or -ENOMEM. */
int export_new(const struct store_txn *txn, struct export **ret);

/* Frees the reader, but does not end its transaction. Accepts NULL. */
void export_free(struct export *export);

/* Copies at most @n bytes of the dump, starting at @offset, to @out. Returns the number of bytes, 0
 * at the end of the dump, or -errno. */
ssize_t export_read(struct export *export, uint64_t offset, void *out, size_t n);

/* Writes the whole dump of @txn to @fd, without syncing it. @abort may be NULL. Returns 0,
 * -ECANCELED if another thread has set *abort, or another -errno. */
int export_write(const struct store_txn *txn, int fd, const atomic_bool *abort);

/*
 * Writes the dump of a @store that nobody changes to @fd, and warns of lost pins (lost.h). At a
 * damaged pin, it continues with a repaired, temporary copy of the store. @copy and @raft_log are
 * the arguments of pinset_check_start. Returns 0, -ENODATA if it has written all pins except some
 * that it could not restore, -EUCLEAN if damage has ended the dump early, or another -errno.
 */
int export_write_repaired(struct store *store, const char *copy, const char *raft_log, int fd);
