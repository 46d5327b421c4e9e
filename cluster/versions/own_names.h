/*
 * Fits the pins of a newcomer into the pinset of the cluster that it joins, before the members
 * learn of them (newcomer_steps.h).
 *
 * Invariants:
 *   - A pin that the cluster has stays as it is there, unless it is only an earlier version there
 *     and a present one here. So the cluster loses no pin, no name and no copy.
 *   - An own folder whose name the cluster has gets a free name, with its earlier versions and its
 *     unstored changes. The new names are on disk before any of them is used, so the steps can be
 *     repeated after a crash.
 *
 * Loop's thread unless stated otherwise. Private to cluster/.
 * Source: "Folders of a newcomer" in docs/merging.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "types/pin.h"
#include "util/buf.h"
#include "util/err.h"

struct cluster;
struct own_names;

/* @save gets @c. It returns when the result of own_names_write is on disk. */
int own_names_new(struct cluster *c, int (*save)(void *c), struct own_names **ret);
void own_names_free(struct own_names *x); /* @x may be NULL. */
/* These two add the state to a document, and restore it from there. */
int own_names_write(struct own_names *x, json_t *doc);
int own_names_read(struct own_names *x, const json_t *doc);

/* Notes that all pins so far are this peer's own. False: that was noted before. */
bool own_names_mark(struct own_names *x);
/* Takes the next step, once the pins of the cluster are here and files/ is paused. 0: all steps are
 * done. -EINPROGRESS: the caller calls it again. It may also do so after other errors. */
int own_names_fit(struct own_names *x, struct err *e);

/* ---- any thread ---- */

bool own_names_have_begun(struct own_names *x); /* Some new names are chosen. */
/* See newcomer_renamed and newcomer_fit_pin. */
int own_names_report(struct own_names *x, struct buf *out);
int own_names_fit_pin(struct own_names *x, struct pin *pin);
