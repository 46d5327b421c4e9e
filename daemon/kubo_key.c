#include "daemon/kubo_key.h"

#include <stdio.h>

#include "daemon/config.h"
#include "daemon/lockfile.h"
#include "ipfs/swarm_key.h"
#include "util/path.h"
#include "util/quote.h"

/* The peer may get its secret from a variable that this process lacks. So the key of a running peer
 * stays, and only a running peer replaces a key by none. */
static bool is_certain(const struct config *c)
{
	return !path_has(c->folder, SWARM_KEY_FILE) ||
	       (c->cluster.has_secret && lockfile_holder(c->folder) == 0);
}

void kubo_key_tell(const char *folder)
{
	struct err e = { 0 };
	struct config *c;

	puts(folder);
	if (config_peek(folder, &c, &e) < 0)
		return;
	if (e.code == 0 && is_certain(c) &&
	    swarm_key_write(folder, c->cluster.has_secret ? c->cluster.secret : NULL, &e) < 0)
		quote_print(stderr, "pinfs: Kubo does not get the key of the cluster: %s", e.msg);
	config_free(c);
}
