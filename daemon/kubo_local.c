#include "daemon/kubo_local.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ipfs/kubo_disk.h"

#define SMALL_FILE_MAX 1024 /* bytes of the files `api` and `version` */

/* ---- ports ---- */

static struct kubo_port port_of(const struct multiaddr *address)
{
	struct kubo_port port = { 0 };
	char host[sizeof(port.host) - sizeof("/ip4/")];
	uint8_t ip[16];
	uint16_t number;

	if (!multiaddr_is_plain_tcp(address) ||
	    multiaddr_tcp(address, host, sizeof(host), &number, NULL) < 0)
		return port;
	if (strcmp(host, "localhost") == 0)
		snprintf(host, sizeof(host), "127.0.0.1");
	else if (multiaddr_ip(address, ip) == 0)
		return port;
	snprintf(port.host, sizeof(port.host), "/ip%c/%s", strchr(host, ':') ? '6' : '4', host);
	port.number = number;
	return port;
}

static struct kubo_port parse_port(const char *text, size_t n)
{
	struct multiaddr address;

	if (!text || multiaddr_parse(text, n, &address, NULL) < 0)
		return (struct kubo_port){ 0 };
	return port_of(&address);
}

struct kubo_port kubo_local_port(const struct multiaddr *address)
{
	const struct kubo_port port = port_of(address);
	const bool is_loopback = strncmp(port.host, "/ip4/127.", strlen("/ip4/127.")) == 0 ||
				 strcmp(port.host, "/ip6/::1") == 0;

	return is_loopback ? port : (struct kubo_port){ 0 };
}

/* Source of the columns: proc_net(5). */
static uid_t listener_in(const char *table, unsigned port)
{
	char line[256], local_port[5], state[3], user[11];
	FILE *file = fopen(table, "re");
	uid_t owner = KUBO_NO_OWNER;

	if (!file)
		return owner;
	while (owner == KUBO_NO_OWNER && fgets(line, sizeof(line), file))
		if (sscanf(line, "%*s %*[^:]:%4s %*s %2s %*s %*s %*s %10s", local_port, state,
			   user) == 3 &&
		    strtoul(local_port, NULL, 16) == port && strtoul(state, NULL, 16) == TCP_LISTEN)
			owner = (uid_t)strtoul(user, NULL, 10);
	fclose(file);
	return owner;
}

uid_t kubo_local_listener(unsigned port)
{
	uid_t owner;

	if (port == 0)
		return KUBO_NO_OWNER;
	owner = listener_in("/proc/net/tcp", port);
	return owner != KUBO_NO_OWNER ? owner : listener_in("/proc/net/tcp6", port);
}

void kubo_local_user_name(uid_t user, char ret[KUBO_USER_NAME_MAX])
{
	struct passwd entry, *found = NULL;
	char texts[4096];

	if (getpwuid_r(user, &entry, texts, sizeof(texts), &found) == 0 && found)
		snprintf(ret, KUBO_USER_NAME_MAX, "%s", found->pw_name);
	else
		snprintf(ret, KUBO_USER_NAME_MAX, "%u", (unsigned)user);
}

/* ---- repositories ---- */

/* A crash leaves the file `api` behind, but ends Kubo's lock. Source: go-fs-lock. */
static bool is_locked(const struct path *repository)
{
	const int fd = open(path_in(repository->s, "repo.lock").s, O_RDONLY | O_CLOEXEC);
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	const bool is_taken = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0)
		close(fd);
	return is_taken;
}

static bool read_small(const struct path *repository, const char *name, struct buf *text)
{
	buf_reset(text);
	return path_read(path_in(repository->s, name).s, SMALL_FILE_MAX, text, NULL) == 0 &&
	       buf_terminate(text) == 0;
}

static void read_config(struct kubo_repository *repository)
{
	json_t *config = kubo_disk_document(repository->path.s, "config");
	const json_t *api = json_object_get(json_object_get(config, "Addresses"), "API");
	const json_t *id = json_object_get(json_object_get(config, "Identity"), "PeerID");

	repository->api = parse_port(json_string_value(api), json_string_length(api));
	if (json_is_string(id))
		snprintf(repository->id, sizeof(repository->id), "%s", json_string_value(id));
	json_decref(config);
}

void kubo_local_link_target(const struct path *repository, struct path *ret)
{
	struct path link = *repository;
	ssize_t n;

	for (size_t end = strlen(link.s); end > 1 && link.s[end - 1] == '/'; end--)
		link.s[end - 1] = '\0';
	n = readlink(link.s, ret->s, sizeof(ret->s) - 1);
	ret->s[n > 0 ? n : 0] = '\0';
}

void kubo_local_repository(const char *path, struct kubo_repository *ret)
{
	const char *named = path ? path : getenv("IPFS_PATH");
	struct buf text = BUF_INIT(0);

	memset(ret, 0, sizeof(*ret));
	if (named && *named)
		snprintf(ret->path.s, sizeof(ret->path.s), "%s", named);
	else if (!kubo_disk_default(&ret->path))
		return;
	ret->exists = !path_lacks(ret->path.s, "config");
	if (!ret->exists) {
		struct path target;

		kubo_local_link_target(&ret->path, &target);
		ret->is_dangling = target.s[0] && path_lacks(ret->path.s, ".");
		return;
	}
	ret->is_own = kubo_disk_is_own(&ret->path);
	read_config(ret);
	if (read_small(&ret->path, "version", &text))
		ret->version = (unsigned)strtoul((const char *)text.data, NULL, 10);
	if (is_locked(&ret->path)) {
		/* Kubo writes this file shortly after it has begun to listen. */
		if (read_small(&ret->path, "api", &text))
			ret->api = parse_port((const char *)text.data, text.len);
		ret->runs = kubo_local_listener(ret->api.number) == geteuid();
	}
	buf_deinit(&text);
}
