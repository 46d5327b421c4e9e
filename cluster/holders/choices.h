/*
 * Keeps the choices (types/versions/choice_set.h) of this peer and of the other members.
 * no_copies.h derives from them who holds a pin.
 *
 * The choices are in files of the data folder, outside the pinset, so no import or rewind changes
 * them. They are known from cluster_new on, also on an offline peer.
 *
 * Each ping of a member has the digest of its choices, and a metric with the choices follows it.
 * Only the latest ping decides: a metric with another digest is ignored, and a ping without a
 * digest ends all choices of its sender. What is known of another member can still be outdated. So
 * it may select whom to ask, but it never proves that a copy exists.
 *
 * Any thread may call the functions, unless stated otherwise. They take only a lock of their own,
 * and none until a member has a choice. The cluster owns the module's state.
 */
#pragma once

#include <stdbool.h>

#include "types/peerid.h"
#include "types/versions/choice_set.h"
#include "util/err.h"

struct cluster;
struct cluster_request;
struct json_t;
struct metric;

/* Returns the choice of @member for @name, as files/ lists it. @member may be this peer, or a
 * member that is down. */
enum choice choices_of_name(const struct cluster *cluster, const struct peerid *member,
			    const char *name);

/* Returns the choice of @member for the name that covers @pin. The pin's name must be valid. */
enum choice choices_of_pin(const struct cluster *cluster, const struct peerid *member,
			   const struct pin *pin);

/* Returns whether @member has made @choice, which is `yes` or `no`, for any name. With a @member of
 * NULL, it returns whether any member has, including this peer. */
bool choices_has(const struct cluster *cluster, const struct peerid *member, enum choice choice);

/* Returns whether this peer has ever saved choices, even if it has forgotten them since. */
bool choices_has_chosen(const struct cluster *cluster);

/* Appends the choices of this peer to @out, as struct named_choice, in the byte order of their
 * names. Returns 0, an error of @out, or -EIO if an offline peer could not read them. */
int choices_list(const struct cluster *cluster, struct buf *out);

/* Returns a counter that grows whenever the choices of any member change, this peer included. */
uint64_t choices_version(const struct cluster *cluster);

/* Creates a CLUSTER_CHOOSE request, which passes a copy of the @n @changes to choices_set, and
 * writes them to the audit log. Returns NULL if memory is short. */
struct cluster_request *choices_request(const struct named_choice *changes, size_t n);

/* Returns the error with which the choices in @data_folder would make a start fail, or 0. */
int choices_check(const char *data_folder, struct err *e);

/* ---- only for cluster/ and folders/, on the loop's thread ---- */

/*
 * Applies the @n @changes to the choices of this peer, in their order, either all or none.
 * CHOICE_AUTO forgets a choice. A name need not exist, and nobody else has to want it.
 *
 * Returns 0 when the choices are durable. The tracker has then cancelled the fetches that they
 * forbid, and the members are being told. Otherwise it returns:
 * - -EINVAL for a name that files/ cannot have;
 * - -EFBIG if more than CHOICES_MAX names would have a choice;
 * - -EROFS on a read-only peer, -ENOMEM, or an error of the disk.
 */
int choices_set(struct cluster *cluster, const struct named_choice *changes, size_t n,
		struct err *e);

/* Carries out a CLUSTER_CHOOSE request. */
void choices_start(struct cluster_request *rq);

/* Adds the digest of this peer's choices to @ping, if it has any. Returns 0, or -1 if memory is
 * short. */
int choices_add_to_ping(const struct cluster *cluster, struct json_t *ping);

/* Publishes this peer's choices, if it has any. Call it after each ping. */
void choices_publish(struct cluster *cluster);

/* Takes in the latest ping of another peer, or else a metric with its choices, and saves what has
 * changed. An untrusted peer has no choices. */
void choices_learn(struct cluster *cluster, const struct metric *metric, bool is_ping);

/* Allocates cluster.choices, and loads the files. Returns 0 or -errno. It fails if this peer's own
 * choices are damaged or unreadable, unless the peer is offline. */
int choices_new(struct cluster *cluster, struct err *e);

/* Frees cluster.choices, which may be NULL. */
void choices_free(struct cluster *cluster);
