#include "daemon/kubo/kubo_key.h"

#include <stdio.h>

#include "daemon/config/config.h"
#include "daemon/lockfile.h"
#include "ipfs/swarm_key.h"
#include "util/path.h"
#include "util/quote.h"

/* The peer may get its secret from a variable that this process lacks. So the key of a running peer
 * stays, and only a running peer replaces a key by none. */
static bool is_certain(const struct config *config)
{
	return path_lacks(config->folder, SWARM_KEY_FILE) ||
	       (config->cluster.has_secret && lockfile_holder(config->folder) == 0);
}

void kubo_key_tell(const char *folder)
{
	struct err e = { 0 };
	struct config *config;

	puts(folder);
	if (config_peek(folder, &config, &e) < 0)
		return;
	if (e.code == 0 && is_certain(config) &&
	    swarm_key_write(folder, config->cluster.has_secret ? config->cluster.secret : NULL,
			    &e) < 0)
		quote_print(stderr, "pinfs: Kubo does not get the key of the cluster: %s", e.msg);
	config_free(config);
}
