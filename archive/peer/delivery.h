/*
 * Brings pins and their content from the archive to their holders, a batch at a time: it supplies
 * the content to this peer's Kubo, adds or retries the pins, and awaits the holders. See
 * docs/dev/restoring.md.
 *
 * Invariants:
 * - A pin is added only after Kubo has got all of it that can be supplied, so that no holder spends
 *   its time on content that has yet to come.
 * - Holds end only while no pin is awaited, or with the command.
 *
 * Only the worker of the job uses a delivery, and owns it.
 */
#pragma once

#include "archive/peer/adding.h"

struct delivery;

/* Creates a delivery from @packs. Without @adding, it changes no pin. The arguments must outlive
 * it. Returns 0 or -errno. */
int delivery_new(const struct archive_peer *peer, struct packs *packs, const struct adding *adding,
		 struct delivery **ret, struct err *e);

/* Ends the holds, and frees @delivery, which may be NULL. */
void delivery_free(struct delivery *delivery);

/* Fills the holes of this peer's own copies (refill.h). Call it before delivery_run. Returns 0 or
 * -errno. */
int delivery_refill(struct delivery *delivery, struct err *e);

/* Delivers the pins of @dump. The last ones can still be awaited. Returns 0
 * or -errno. */
int delivery_run(struct delivery *delivery, const struct spool *dump, struct err *e);

/* Adds the pins that lack content, and waits until each pin has a copy or is listed as missing.
 * Returns 0 or -errno. */
int delivery_finish(struct delivery *delivery, struct err *e);

/* Writes why pins are missing, and what to do, to the @cap bytes at @out. It writes nothing
 * if the only cause is that the archive lacks content. */
void delivery_advise(const struct delivery *delivery, char *out, size_t cap);
