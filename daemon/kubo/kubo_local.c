#include "daemon/kubo/kubo_local.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "ipfs/kubo_disk.h"
#include "util/utf8.h"

#define SMALL_FILE_MAX 1024 /* bytes of the files that have an address or a version */
#define START_FILE_MAX (64u << 10)
#define UNIX_PREFIX "/unix"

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

struct kubo_port kubo_local_next_free(struct kubo_port port)
{
	while (port.number < UINT16_MAX && kubo_local_listener(port.number) != KUBO_NO_OWNER)
		port.number++;
	return port;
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

/* ---- the socket ---- */

int kubo_local_socket_path(const struct path *repository, char ret[ADDRESS_SOCKET_MAX])
{
	struct path folder = *repository, socket;
	size_t n;

	ret[0] = '\0';
	if (folder.s[0] != '/') {
		struct path working;

		if (!getcwd(working.s, sizeof(working.s)))
			return -errno;
		folder = path_in(working.s, repository->s);
	}
	n = strlen(folder.s);
	while (n > 1 && (folder.s[n - 1] == '/' || strcmp(folder.s + n - 2, "/.") == 0))
		folder.s[--n] = '\0';
	socket = path_in(folder.s, KUBO_SOCKET_NAME);
	n = strlen(socket.s);
	if (n == 0 || n >= ADDRESS_SOCKET_MAX)
		return -ENAMETOOLONG;
	for (size_t i = 0; i < n; i++)
		if ((unsigned char)socket.s[i] < ' ')
			return -EILSEQ;
	if (!utf8_valid(socket.s, n))
		return -EILSEQ;
	memcpy(ret, socket.s, n + 1);
	return 0;
}

/* Returns the path in @address if that is a socket with the name KUBO_SOCKET_NAME, or NULL. */
static const char *socket_in(const char *address)
{
	if (!address || strncmp(address, UNIX_PREFIX "/", strlen(UNIX_PREFIX "/")) != 0 ||
	    strcmp(strrchr(address, '/') + 1, KUBO_SOCKET_NAME) != 0)
		return NULL;
	return address + strlen(UNIX_PREFIX);
}

/* Links give a folder several paths, and the peer must use the one that Kubo has. A @stored path
 * that leads elsewhere is from before a move of the repository, and pinfs-kubo corrects it. */
static void set_socket(struct kubo_repository *repository, const char *stored)
{
	struct stat ours, theirs;
	struct path folder;

	snprintf(folder.s, sizeof(folder.s), "%.*s", (int)(strrchr(stored, '/') - stored), stored);
	if (strlen(stored) < sizeof(repository->socket) && stat(repository->path.s, &ours) == 0 &&
	    stat(folder.s, &theirs) == 0 && ours.st_dev == theirs.st_dev &&
	    ours.st_ino == theirs.st_ino)
		snprintf(repository->socket, sizeof(repository->socket), "%s", stored);
	else if (repository->is_own)
		kubo_local_socket_path(&repository->path, repository->socket);
}

static bool has_listener(const char path[ADDRESS_SOCKET_MAX])
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	bool listens;

	if (fd < 0)
		return false;
	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	listens = connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 || errno == EAGAIN;
	close(fd);
	return listens;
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

static bool is_first_line(const char *line, const struct buf *text)
{
	const size_t n = strcspn((const char *)text->data, "\n");

	return strlen(line) == n && memcmp(line, text->data, n) == 0;
}

/* Takes the @address of the API, which may be NULL. */
static void set_api(struct kubo_repository *repository, const char *address)
{
	const char *socket = socket_in(address);
	struct buf former = BUF_INIT(0);
	const bool has_former =
	    repository->is_own && read_small(&repository->path, KUBO_FORMER_API_FILE, &former);

	repository->socket[0] = '\0';
	repository->has_left_socket = has_former && !socket;
	repository->is_at_former_api =
	    repository->has_left_socket && address && is_first_line(address, &former);
	if (socket)
		set_socket(repository, socket);
	if (repository->socket[0] || (socket && repository->is_own))
		address = former.len > 0 ? (const char *)former.data : KUBO_DEFAULT_ADDRESS;
	repository->api = parse_port(address, address ? strcspn(address, "\n") : 0);
	buf_deinit(&former);
}

static void read_config(struct kubo_repository *repository)
{
	json_t *config = kubo_disk_document(repository->path.s, "config");
	const json_t *api = json_object_get(json_object_get(config, "Addresses"), "API");
	const json_t *id = json_object_get(json_object_get(config, "Identity"), "PeerID");

	set_api(repository, json_string_value(api));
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
			set_api(ret, (const char *)text.data);
		ret->runs = ret->socket[0] ? has_listener(ret->socket)
					   : kubo_local_listener(ret->api.number) == geteuid();
	}
	buf_deinit(&text);
}

/* ---- the gateway ---- */

static bool is_port(const json_t *address)
{
	return json_string_length(address) > 0 &&
	       strncmp(json_string_value(address), UNIX_PREFIX "/", strlen(UNIX_PREFIX "/")) != 0;
}

/* Kubo writes the file `gateway` after the file `api`, and a crash leaves both behind. */
static bool has_started_gateway(const struct path *repository)
{
	struct stat api, gateway;

	if (stat(path_in(repository->s, "api").s, &api) < 0 ||
	    stat(path_in(repository->s, "gateway").s, &gateway) < 0)
		return false;
	if (gateway.st_mtim.tv_sec != api.st_mtim.tv_sec)
		return gateway.st_mtim.tv_sec > api.st_mtim.tv_sec;
	return gateway.st_mtim.tv_nsec >= api.st_mtim.tv_nsec;
}

enum kubo_gateway kubo_local_gateway(const struct kubo_repository *repository)
{
	json_t *config = kubo_disk_document(repository->path.s, "config");
	const json_t *addresses = json_object_get(json_object_get(config, "Addresses"), "Gateway");
	bool has_port = is_port(addresses);

	for (size_t i = 0; i < json_array_size(addresses); i++)
		has_port |= is_port(json_array_get(addresses, i));
	json_decref(config);
	if (has_port)
		return KUBO_GATEWAY_CONFIGURED;
	return repository->runs && has_started_gateway(&repository->path)
		   ? KUBO_GATEWAY_UNTIL_RESTART
		   : KUBO_NO_GATEWAY;
}

/* ---- pinfs-kubo ---- */

static bool is_locked_by_script(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const bool is_taken = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;

	if (fd >= 0)
		close(fd);
	return is_taken;
}

void kubo_local_start(const char *folder, struct kubo_start *ret)
{
	const struct path file = path_in(folder, KUBO_START_FILE);
	struct buf text = BUF_INIT(0);

	memset(ret, 0, sizeof(*ret));
	if (is_locked_by_script(file.s) && path_read(file.s, START_FILE_MAX, &text, NULL) == 0 &&
	    buf_terminate(&text) == 0) {
		char *rest = (char *)text.data;
		const char *token = strsep(&rest, "\n"), *repository = strsep(&rest, "\n");
		const char *error = strsep(&rest, "\n");

		if (rest) { /* All three lines are complete. */
			snprintf(ret->token, sizeof(ret->token), "%s", token);
			snprintf(ret->repository.s, sizeof(ret->repository.s), "%s", repository);
			ret->failure = kubo_fault_describe(error);
		}
	}
	buf_deinit(&text);
}
