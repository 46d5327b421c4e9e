#include "daemon/kubo/kubo_guard.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "daemon/kubo/kubo_rules.h"
#include "http/socket_user.h"
#include "ipfs/http_guard.h"

/* These are constant after kubo_guard_start. The port is 0 if none is guarded. */
static unsigned guarded_port;
static uint8_t guarded_ip[16];
static size_t guarded_ip_len;
static struct kubo_known home;

bool kubo_guard_refuses(char ret_user[KUBO_USER_NAME_MAX])
{
	uid_t owner = KUBO_NO_OWNER;

	/* The second way works on any kernel, but takes milliseconds, and ignores the IP address.
	 */
	if (socket_listener_user(guarded_ip, guarded_ip_len, (uint16_t)guarded_port, &owner) < 0)
		owner = kubo_local_listener(guarded_port);
	if (!kubo_rules_is_stranger(&home, owner, geteuid()))
		return false;
	kubo_local_user_name(owner, ret_user);
	return true;
}

static int check_listener(struct err *e)
{
	char user[KUBO_USER_NAME_MAX];

	if (!kubo_guard_refuses(user))
		return 0;
	return err_set(e, -ECONNREFUSED, "Kubo's port %u now belongs to the user %s", guarded_port,
		       user);
}

void kubo_guard_start(const char *folder, const struct multiaddr *address)
{
	const char *wanted = getenv(KUBO_GUARD_VARIABLE);
	struct kubo_memory memory;

	if (!wanted || !*wanted)
		return;
	if (kubo_memory_load(folder, &memory) == 0)
		home = memory.home;
	guarded_port = kubo_local_port(address).number;
	guarded_ip_len = multiaddr_ip(address, guarded_ip);
	http_guard_set(check_listener);
}
