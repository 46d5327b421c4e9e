/*
 * An invitation is one word with everything that a machine needs to join a cluster. It contains the
 * secret, so no message may show any part of it. Pure functions; they need hash_init.
 * Source: "Invitations" in docs/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define INVITATION_SECRET_BYTES 32
#define INVITATION_ADDRESSES_MAX 8
#define INVITATION_TRUSTED_MAX 256
#define INVITATION_NAME_MAX 255          /* bytes of the cluster's name */
#define INVITATION_INPUT_MAX (64u << 10) /* bytes of a text that contains an invitation */

struct invitation {
	bool has_secret;
	uint8_t secret[INVITATION_SECRET_BYTES];
	bool is_raft;
	bool is_private; /* The Kubo nodes of the cluster have a swarm.key. */
	bool merges;     /* This is fuse.merge. */

	/* The member that invites has at least one address. None of them ends in its ID. */
	struct peerid peer;
	struct multiaddr addresses[INVITATION_ADDRESSES_MAX];
	size_t n_addresses;

	/* The rest counts only in crdt mode. The name is valid UTF-8. */
	char cluster_name[INVITATION_NAME_MAX + 1];
	bool trusts_all;
	struct peerid trusted[INVITATION_TRUSTED_MAX];
	size_t n_trusted;
};

/* Appends the word, which has only lower-case letters and digits. -ENOMEM. */
int invitation_format(const struct invitation *invitation, struct buf *out);
/* Finds the invitation in @text, which can be a whole mail. Letter case and all characters but
 * letters and digits are ignored, so lines can be broken and quoted. The errors are -ENOENT: there
 * is none; -ENODATA: its end is missing; -EBADMSG: it is damaged; -ENOTSUP: a later release has
 * made it; -EFBIG; and -ENOMEM. The caller wipes *ret, also after an error. */
int invitation_parse(const char *text, size_t n, struct invitation *ret, struct err *e);
/* These two ignore the checksum, and need no hash_init. The first tells whether @text has a whole
 * invitation, and the second whether it has the beginning of one, but not its end. */
bool invitation_is_in(const char *text, size_t n);
bool invitation_is_cut(const char *text, size_t n);
