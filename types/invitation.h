/*
 * An invitation is a text token with everything that a machine needs to join a cluster. The token
 * contains the cluster secret, so log lines and error messages must not show any part of the token.
 * Pure functions; call hash_init first.
 * Source: "Invitations" in docs/dev/formats.md.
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
#define INVITATION_CONTACTS_MAX 2
#define INVITATION_TRUSTED_MAX 256
#define INVITATION_NAME_MAX 255          /* maximum bytes of the cluster's name */
#define INVITATION_INPUT_MAX (64u << 10) /* maximum bytes of a text to search for an invitation */

struct invitation {
	bool has_secret;
	uint8_t secret[INVITATION_SECRET_BYTES];
	bool is_raft; /* true in raft mode, false in crdt mode */
	/* True if the cluster's Kubo nodes form a private IPFS network, by sharing a swarm.key. */
	bool is_private;
	/* The setting fuse.merge. If true, the cluster merges the changes that several peers make
	 * concurrently to one folder in files/. */
	bool merges;

	/* The inviting peer and its addresses. There is at least one address, and none has a /p2p
	 * component. */
	struct peerid peer;
	struct multiaddr addresses[INVITATION_ADDRESSES_MAX];
	size_t n_addresses;
	/* Addresses of other members, for a machine that cannot reach the inviting peer. Each ends
	 * in the ID of its member. */
	struct multiaddr contacts[INVITATION_CONTACTS_MAX];
	size_t n_contacts;

	/* The cluster's name (valid UTF-8) and its trusted peers. Only crdt mode uses them. */
	char cluster_name[INVITATION_NAME_MAX + 1];
	bool trusts_all;
	struct peerid trusted[INVITATION_TRUSTED_MAX];
	size_t n_trusted;
};

/* Appends the invitation as a token of lower-case letters and digits. Returns 0, -ENOMEM or
 * -EFBIG. */
int invitation_format(const struct invitation *invitation, struct buf *out);

/*
 * Finds and decodes the invitation in @text, which can be a whole e-mail. Ignores letter case and
 * all characters but letters and digits. So the token may be split over several lines, and the
 * lines may begin with ">".
 *
 * The caller must wipe *@ret even after an error, because it may contain the cluster secret.
 *
 * Returns 0, -ENOMEM, or:
 * - -ENOENT if the text has no invitation,
 * - -ENODATA if the invitation is truncated,
 * - -EBADMSG if the invitation is damaged,
 * - -ENOTSUP if the invitation has the format of a later release,
 * - -EFBIG if the text is longer than INVITATION_INPUT_MAX.
 */
int invitation_parse(const char *text, size_t n, struct invitation *ret, struct err *e);

/* Returns whether @text contains an invitation that is not truncated. The invitation may still be
 * damaged, because its checksum is not verified. Needs no hash_init. */
bool invitation_is_in(const char *text, size_t n);

/* Returns whether @text contains the start of an invitation whose end is missing. Needs no
 * hash_init. */
bool invitation_is_cut(const char *text, size_t n);
