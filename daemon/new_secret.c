#include "daemon/new_secret.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "daemon/known_peers.h"
#include "daemon/secret.h"
#include "util/path.h"
#include "util/quote.h"

int new_secret_check(const char *folder, struct err *e)
{
	const char *variable = getenv("CLUSTER_SECRET");

	if (path_lacks(folder, CONFIG_FILE))
		return err_set(e, -EINVAL,
			       "cannot change the secret, because %s/" CONFIG_FILE
			       " does not exist: run the command as the user of the peer, or give "
			       "-o config=DIR",
			       folder);
	if (variable && *variable)
		return err_set(
		    e, -EINVAL,
		    "cannot change the secret, because CLUSTER_SECRET would override the "
		    "new one: unset that variable, also for the starts of the peer, or "
		    "change its value");
	return 0;
}

int new_secret_make(char ret[INIT_SECRET_MAX], struct err *e)
{
	const int r = secret_make(ret);

	return r < 0 ? err_sys(e, r, "cannot make a random secret") : 0;
}

/* The secret has changed already, so a failure only costs the list. */
static void print_members(const char *folder)
{
	struct buf members = BUF_INIT(0);
	struct config *config = NULL;
	char *data_folder = NULL;
	struct err e = { 0 };
	int r = config_load(folder, &config, &e);

	if (r == 0) {
		data_folder = config_resolve_folder(config, config->store.folder);
		r = data_folder ? known_peers_read(config, data_folder, &members) : -ENOMEM;
		if (r < 0)
			err_sys(&e, r, "%s", data_folder ? data_folder : folder);
	}
	if (r < 0)
		quote_print(stderr, "pinfs: cannot list the other members: %s; see peers/list",
			    e.msg);
	else
		known_peers_print(stdout, "This peer has known these members:", &members);
	buf_deinit(&members);
	free(data_folder);
	config_free(config);
}

void new_secret_report(const char *folder)
{
	puts("The secret is new, and earlier invitations do not work here any more. Start this "
	     "peer.\n"
	     "Each machine that is to stay must then join again, with the line in peers/invite.");
	print_members(folder);
}
