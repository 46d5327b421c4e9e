/*
 * The numbers of copies that users write to status/copies. Part of cluster/cluster.h.
 *
 * The number of a folder is in the replication factors of its pin, and later versions inherit it.
 * But a folder may have no pin yet, and a version that another member has made meanwhile, or its
 * merge, can have the former number. So this peer remembers each command for a while, and repeats
 * it if the present version has no later one (version_info_copies_time).
 *
 * The default for new folders is the latest one that any member was given. Each ping repeats it.
 * The file `copies` of the data folder keeps both.
 */
#pragma once

#include <jansson.h>

#include "cluster/context/request.h"
#include "cluster/versions/copies_line.h"
#include "types/metric.h"

/* ---- any thread ---- */

/* Returns a request that applies all of the @n lines or none. It ends with -ENOENT if files/ lacks
 * a name, and with -ENOSPC if too few members can hold a folder. NULL: out of memory. */
struct cluster_request *folder_copies_change_new(const struct copies_line *lines, size_t n);
/* Returns the number for new folders, or 0 if the configured replication factors apply. */
int32_t folder_copies_default(struct cluster *c);

/* ---- private to cluster/ ---- */

/* In change_plan.fill: gives the @item of a new folder its number of copies, if it has one. */
int folder_copies_apply(struct cluster_request *rq, struct cluster_item *item, struct err *e);

/* These are for the loop's thread. */
int folder_copies_new(struct cluster *c);
void folder_copies_tick(struct cluster *c);
void folder_copies_free(struct cluster *c);
int folder_copies_add_to_ping(struct cluster *c, json_t *ping);
void folder_copies_note_ping(struct cluster *c, const struct metric *ping);
