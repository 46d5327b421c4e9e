/*
 * What every member has to learn, even if it is down when a user says it: peers/remove, which takes
 * a member out of service until peers/add; peers/balance; maintenance (away.h); and
 * which members have fuse.on_demand (no_copies.h).
 *
 * The mark of a command is a metric whose weight is the time of the command, negative for the one
 * that ends it; of two marks the later one counts. Each ping repeats the latest marks, and a file
 * keeps them (away.h). Any thread can read them.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "cluster/members/monitor.h"

struct cluster;
struct members;

#define MARK_RETIRED "retired" /* this member gets no new pins, and hands over the present ones */
#define MARK_ON_DEMAND "on_demand" /* this member has fuse.on_demand; only it sets the mark */
#define MARK_BALANCE "balance"     /* of marks_cluster: the members balance their disks */
/* The latest marks of each kind that a ping and the file have. */
#define MARKS_IN_PING 12
#define MARKS_IN_FILE 32

extern const struct peerid marks_cluster; /* in place of a member */

/* The time of the last command in seconds, negative if it ended the mark; 0: there was none. @m may
 * be NULL. */
int64_t marks_time(struct monitor *m, const char *kind, const struct peerid *peer);
bool marks_has(struct monitor *m, const char *kind, const struct peerid *peer);
/* Marks @peer, or ends its mark, for all members. Loop's thread, as for the next. */
void marks_set(struct cluster *c, const char *kind, const struct peerid *peer, bool on);
/* The mark for a maintenance of @peer until @end_s, or for its early end: 0 for @end_s. Its
 * nanoseconds count the commands since there was none: the last one counts, however early its end
 * is. 0: there is nothing to end. */
int64_t marks_end(struct monitor *m, const struct peerid *peer, int64_t end_s);
/* Whether @mark is a later command than the known one, or ends what that began. */
bool marks_is_news(struct monitor *m, const char *kind, const struct peerid *peer, int64_t mark);
/* Sets the time of a mark, or the end of a maintenance, negative if it has ended early. */
int marks_put(struct members *m, const char *kind, const struct peerid *peer, int64_t mark);

/* Adds the latest marks and maintenances, at most @max of a kind, to a ping or to the file. */
int marks_add(struct monitor *m, size_t max, json_t *doc);
/* Adds the mark of @peer to such a document, even if it is not among the latest ones. */
int marks_add_one(struct monitor *m, const char *kind, const struct peerid *peer, json_t *doc);
/* Stores those in @text that are later than the known ones. Returns whether there were any. */
bool marks_learn(struct monitor *m, const char *text, size_t n);
