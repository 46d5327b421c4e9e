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

static bool take_inviter(void *arg, const char *line)
{
	struct peerid *inviter = arg;

	return inviter->len > 0 || peerid_parse(line, strlen(line), inviter, NULL) == 0;
}

/* Returns 1 with the peer that has invited this one, 0 if --join has left nothing to finish, or
 * -errno. */
static int find_inviter(const char *config_folder, const struct options *options,
			struct peerid *ret)
{
	const struct state_folder folder = { .path = config_folder,
					     .tolerates_failure = options->offline,
					     .is_read_only =
						 options->offline && options->read_only };
	struct peerid inviter = { .len = 0 };
	const int r =
	    state_file_read_lines(folder, NEWCOMER_FILE, PEERID_TEXT_MAX, take_inviter, &inviter);

	if (r < 0 || inviter.len == 0)
		return r;
	*ret = inviter;
	return 1;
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
	r = ret->n == 0 ? find_inviter(config->folder, options, ret->peers) : 0;
	if (r < 0)
		return err_sys(e, r, "could not start the peer");
	ret->is_invited = r == 1;
	ret->n += ret->is_invited;
	return 0;
}
