#include "daemon/bootstrap.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/state_file.h"
#include "cluster/members/newcomer.h"

static int read_addresses(const struct options *options, struct config *config,
			  struct bootstrap *ret, struct err *e)
{
	struct multiaddrs *known = &config->cluster.peer_addresses;
	struct multiaddr *addresses =
	    reallocarray(known->v, known->n + options->n_bootstrap + 1, sizeof(*addresses));

	if (addresses)
		known->v = addresses;
	/* The extra element is for the inviter. */
	ret->peers = calloc(options->n_bootstrap + 1, sizeof(*ret->peers));
	if (!addresses || !ret->peers)
		return err_sys(e, -ENOMEM, "--bootstrap");
	for (size_t i = 0; i < options->n_bootstrap; i++) {
		const char *text = options->bootstrap[i];
		struct multiaddr *address = &known->v[known->n];

		if (multiaddr_parse(text, strlen(text), address, e) < 0)
			return err_wrap(e, -EINVAL, "--bootstrap");
		known->n++;
		if (multiaddr_peerid(address, &ret->peers[ret->n]) < 0)
			return err_set(e, -EINVAL,
				       "--bootstrap %s: must end in /p2p/ and the peer's ID", text);
		/* All peers may be started with the same address, also the peer that has it. */
		ret->n += !peerid_equal(&ret->peers[ret->n], &config->identity.id);
	}
	return 0;
}

static int trust(struct crdt_config *crdt, const struct peerid *peers, size_t n, struct err *e)
{
	struct peerid *v =
	    realloc(crdt->trusted_peers.v, (crdt->trusted_peers.n + n + 1) * sizeof(*v));

	if (!v)
		return err_sys(e, -ENOMEM, "--bootstrap");
	memcpy(v + crdt->trusted_peers.n, peers, n * sizeof(*v));
	crdt->trusted_peers.v = v;
	crdt->trusted_peers.n += n;
	return 0;
}

/* Returns 1 with the peer that has invited this one, 0 if --join has left nothing to finish, or
 * -errno. */
static int find_inviter(const char *config_folder, bool is_offline, struct peerid *ret)
{
	struct buf text = BUF_INIT(0);
	int r = state_file_load(config_folder, NEWCOMER_FILE, PEERID_TEXT_MAX, is_offline, &text);

	if (r == 0 && text.len > 0)
		r = peerid_parse((const char *)text.data, strcspn((const char *)text.data, "\n"),
				 ret, NULL) == 0;
	buf_deinit(&text);
	return r;
}

int bootstrap_read(const struct options *options, struct config *config, struct bootstrap *ret,
		   struct err *e)
{
	int r = read_addresses(options, config, ret, e);

	ret->n_trusted_before = config->crdt.trusted_peers.n;
	if (r == 0)
		r = trust(&config->crdt, ret->peers, options->no_trust ? 0 : ret->n, e);
	if (r < 0)
		return r;
	r = ret->n == 0 ? find_inviter(config->folder, options->offline, ret->peers) : 0;
	if (r < 0)
		return err_sys(e, r, "could not start the peer");
	ret->is_invited = r == 1;
	ret->n += ret->is_invited;
	return 0;
}
