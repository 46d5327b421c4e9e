/*
 * Many changes as one operation: the entries of a file in any form of types/pin_reader.h, read as
 * they arrive. Used by one thread at a time. Format: "batch" in pinfs-tree(7).
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "cluster/pins/change.h"
#include "util/err.h"

#define BATCH_CHANGES_MAX 1000000
#define BATCH_BYTES_MAX (512u << 20)
/* Up to these limits a batch shares a transaction with other changes. The peer reads a larger one
 * from its text, an unnamed file. */
#define BATCH_HELD_CHANGES 4096
#define BATCH_HELD_BYTES (1u << 20)

struct batch;

/* @folder: for the unnamed file; must outlive the batch. */
struct batch *batch_new(const char *folder);
void batch_free(void *batch); /* may be NULL */
/* The text comes from a web page: "- CID" is an entry of a list, and somebody may have unpinned a
 * CID before. @defaults: options for entries that pin and do not give them; takes its pin. With its
 * replaces, entries change only pins that exist. */
void batch_set_page(struct batch *batch, struct cluster_item *defaults);
/* Adds the next bytes of the text. The error names the line. Then only batch_free may follow. */
int batch_feed(struct batch *batch, const void *p, size_t n, struct err *e);
/* Checks the last line, whose newline has not arrived yet, without taking it. */
int batch_check(struct batch *batch, struct err *e);
/* A request that checks the lines of the last batch_feed. The last one counts if it is valid so
 * far: its newline may never come. NULL: no changes, or out of memory. */
struct cluster_request *batch_new_lines(struct batch *batch);
/* Ends the text. The last line needs no newline. */
int batch_finish(struct batch *batch, struct err *e);
size_t batch_changes(const struct batch *batch);
/* Returns one request with all changes in order; @batch is empty afterwards. NULL: out of
 * memory. */
struct cluster_request *batch_take(struct batch *batch);
