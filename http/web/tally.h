/*
 * Counts what each machine lacks, and which folders have no second copy, for the overview of the
 * web page. The scan of GET /web/pins passes it each present pin.
 *
 * A holder that has answered the last query has a pin unless it has named that pin as unfinished,
 * or the pin is newer than the query. A holder that has not answered is presumed to have the pins
 * that it has stored itself, and those that are older than its last ping.
 *
 * The functions run on the HTTP thread.
 */
#pragma once

#include <jansson.h>
#include <stdint.h>

struct cluster;
struct cluster_replies;
struct pin;
struct pin_row;
struct store_txn;
struct tally;

/* The unfinished pins of the other members, and the Unix time at which they were asked. */
struct tally_answers {
	struct cluster_replies *replies; /* NULL until the first query has ended */
	int64_t asked_ns;
};

/* Creates an empty tally for this peer and the other members. Returns 0 or -errno. */
int tally_new(struct cluster *cluster, const struct store_txn *txn, struct tally **ret);

/* Frees @tally, which may be NULL. */
void tally_free(struct tally *tally);

/* Counts @pin, which is the value of @row. Returns 0 or -errno. */
int tally_add(struct tally *tally, const struct store_txn *txn, const struct pin_row *row,
	      const struct pin *pin, const struct tally_answers *answers);

/* Returns the result as a new JSON object, or NULL if memory is short. */
json_t *tally_json(const struct tally *tally);
