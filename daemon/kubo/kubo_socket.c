#include "daemon/kubo/kubo_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/program.h"

#define LOG_AREA "kubo"
#include "util/log.h"

/* The ports up to this one count as chosen by pinfs-kubo, also if lower ones are free again. */
#define LAST_USUAL_PORT 5004
#define PROBE_NAME "api.test" /* It is no longer than KUBO_SOCKET_NAME. */
#define MOVED_FILE_MAX 64
/* A peer waits so long for a pinfs-kubo that is changing the address of the API. */
#define SCRIPT_WAIT_MS 10000
#define SCRIPT_POLL_US 10000

#define IS_OPEN "other accounts of this machine can read and destroy all files through Kubo's API"

/* ---- the facts ---- */

/* Whether @port is Kubo's default, or one that pinfs-kubo may have taken in its place. */
static bool is_usual(struct kubo_port port)
{
	const struct kubo_port first = { KUBO_DEFAULT_HOST, KUBO_DEFAULT_PORT };

	return strcmp(port.host, first.host) == 0 && port.number >= first.number &&
	       (port.number <= LAST_USUAL_PORT ||
		port.number <= kubo_local_next_free(first).number);
}

static bool was_moved_to(const char *folder, unsigned port)
{
	struct buf text = BUF_INIT(0);
	const bool is_noted =
	    path_read(path_in(folder, KUBO_MOVED_FILE).s, MOVED_FILE_MAX, &text, NULL) == 0 &&
	    buf_terminate(&text) == 0 && strtoul((const char *)text.data, NULL, 10) == port;

	buf_deinit(&text);
	return is_noted;
}

static bool is_address_chosen(const struct config *config)
{
	const struct kubo_port port = kubo_local_port(&config->kubo.node_multiaddress);
	const char *named = getenv(KUBO_ADDRESS_VARIABLE);

	return (named && *named) ||
	       multiaddr_first(&config->kubo.node_multiaddress) != MULTIADDR_IP4 ||
	       strcmp(port.host, KUBO_DEFAULT_HOST) != 0 ||
	       (port.number != KUBO_DEFAULT_PORT && !was_moved_to(config->folder, port.number));
}

void kubo_socket_access(const struct config *config, const char *path, struct kubo_access *ret)
{
	char socket[ADDRESS_SOCKET_MAX];

	ret->owner_only = config->fs.owner_only;
	ret->is_requested = false;
	ret->is_address_chosen = is_address_chosen(config);
	ret->is_awaited = path_has(config->folder, KUBO_SOCKET_FILE);
	kubo_memory_load(config->folder, &ret->memory); /* It is empty after an error. */
	kubo_local_repository(path, &ret->repository);
	ret->has_usual_port = ret->repository.is_own && is_usual(ret->repository.api);
	ret->socket_error =
	    ret->repository.socket[0] ? 0 : kubo_local_socket_path(&ret->repository.path, socket);
}

/* Only the services may have IPFS_PATH. */
void kubo_socket_find(const struct config *config, struct kubo_access *ret)
{
	struct kubo_start start;
	struct path remembered;

	kubo_local_start(config->folder, &start);
	if (start.token[0] && path_has(start.repository.s, "config")) {
		kubo_socket_access(config, start.repository.s, ret);
		return;
	}
	kubo_socket_access(config, NULL, ret);
	remembered = ret->memory.latest.repository.s[0] ? ret->memory.latest.repository
							: ret->memory.home.repository;
	if (remembered.s[0] && kubo_rules_must_wait(&ret->memory, &ret->repository))
		kubo_socket_access(config, remembered.s, ret);
}

/* File systems without sockets report that in many ways. These errors have other causes, which must
 * not open Kubo to other accounts. */
static bool is_other_failure(int error)
{
	return error == ENOSPC || error == EDQUOT || error == EROFS || error == ENOMEM ||
	       error == EACCES || error == ENOENT || error == EADDRINUSE;
}

void kubo_socket_probe(struct kubo_access *access)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char path[ADDRESS_SOCKET_MAX];
	int fd;

	if (!access->repository.is_own ||
	    kubo_local_socket_path(&access->repository.path, path) < 0)
		return;
	snprintf(address.sun_path, sizeof(address.sun_path), "%.*s" PROBE_NAME,
		 (int)(strlen(path) - strlen(KUBO_SOCKET_NAME)), path);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return;
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 && !is_other_failure(errno))
		access->socket_error = -EOPNOTSUPP;
	unlink(address.sun_path);
	close(fd);
}

/* ---- the address of a peer ---- */

void kubo_socket_resolve(struct config *config, struct kubo_socket *ret)
{
	const struct multiaddr configured = config->kubo.node_multiaddress;
	char text[sizeof("/unix") + ADDRESS_SOCKET_MAX];
	struct kubo_access access;
	struct multiaddr socket;

	memset(ret, 0, sizeof(*ret));
	if (is_address_chosen(config))
		return;
	kubo_socket_find(config, &access);
	if (!kubo_rules_uses_socket(&access))
		return;
	memcpy(ret->path, access.repository.socket, sizeof(ret->path));
	if (!ret->path[0] && kubo_local_socket_path(&access.repository.path, ret->path) < 0)
		return;
	snprintf(text, sizeof(text), "/unix%s", ret->path);
	if (multiaddr_parse(text, strlen(text), &socket, NULL) < 0) {
		ret->path[0] = '\0';
		return;
	}
	ret->port = strcmp(access.repository.api.host, KUBO_DEFAULT_HOST) == 0
			? access.repository.api
			: kubo_local_port(&configured);
	config->kubo.node_multiaddress = socket;
	if (multiaddr_equal(&config->ipfsproxy.node, &configured) && !config->ipfsproxy.node_https)
		config->ipfsproxy.node = socket;
}

/* pinfs-kubo warns by itself when it starts Kubo. */
static void warn_if_open(const struct config *config)
{
	char text[KUBO_SOCKET_TEXT_MAX];
	struct kubo_access access;
	struct kubo_start start;
	enum kubo_opening opening;

	kubo_local_start(config->folder, &start);
	if (!config->fs.owner_only || is_address_chosen(config) || start.token[0])
		return;
	kubo_socket_find(config, &access);
	kubo_socket_probe(&access);
	opening = kubo_rules_opening(&access);
	if (access.repository.is_own && opening != KUBO_OPEN_OF_USER &&
	    kubo_socket_is_open(config, &access))
		log_warn("%s", kubo_socket_explain(config, &access, text));
}

/* pinfs-kubo locks the configuration folder from its question whether the peer runs until it has
 * changed the address. */
void kubo_socket_attach(struct config *config, struct kubo_socket *ret)
{
	const struct path note = path_in(config->folder, KUBO_SOCKET_FILE);
	const int64_t until = clock_mono_ms() + SCRIPT_WAIT_MS;
	const int folder = open(config->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	while (folder >= 0 && flock(folder, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK &&
	       clock_mono_ms() < until)
		usleep(SCRIPT_POLL_US);
	kubo_socket_resolve(config, ret);
	/* Without the file, the script still keeps a socket that the repository has. */
	if (ret->path[0])
		path_write_atomic(note.s, "", 0, 0600, NULL);
	else if (path_has(config->folder, KUBO_SOCKET_FILE))
		unlink(note.s);
	if (folder >= 0)
		close(folder);
	if (!ret->path[0])
		warn_if_open(config);
}

void kubo_socket_detach(const char *folder, const struct kubo_socket *socket)
{
	if (socket->path[0])
		unlink(path_in(folder, KUBO_SOCKET_FILE).s);
}

/* ---- explanations ---- */

/* Returns the command with which the user starts Kubo. */
static const char *starter(void)
{
	return program_started_by_run() ? program_command() : program_kubo_command();
}

static const char *cause_of(int socket_error)
{
	if (socket_error == -ENAMETOOLONG)
		return "its path is longer than 98 bytes";
	return socket_error == -EOPNOTSUPP ? "its file system has none"
					   : "its path is not plain UTF-8 text";
}

const char *kubo_socket_explain(const struct config *config, const struct kubo_access *access,
				char out[KUBO_SOCKET_TEXT_MAX])
{
	const struct path *repository = &access->repository.path;
	char option[CONFIG_OPTION_MAX], word[QUOTE_WORD_MAX], socket[ADDRESS_SOCKET_MAX];

	switch (kubo_rules_opening(access)) {
	case KUBO_OPEN_BY_SETTING:
		snprintf(out, KUBO_SOCKET_TEXT_MAX,
			 "fuse.owner_only is off, so " IS_OPEN
			 "; to prevent that, stop pinfs and Kubo, "
			 "run %s --init --owner-only%s, and start both again",
			 program_command(), config_option(config->folder, option));
		break;
	case KUBO_OPEN_BY_ADDRESS:
	case KUBO_OPEN_OF_USER:
		snprintf(out, KUBO_SOCKET_TEXT_MAX,
			 "pinfs changes nothing in a Kubo %s, so any client of its API can read "
			 "and destroy all files; to prevent that, see \"Give Kubo a password\" in "
			 "SECURITY.md",
			 access->is_address_chosen ? "whose address you have set"
						   : "that it has not set up");
		break;
	case KUBO_OPEN_BY_EDIT:
		kubo_local_socket_path(repository, socket);
		snprintf(
		    out, KUBO_SOCKET_TEXT_MAX,
		    "the address that you have set in Addresses.API stays, so any client of it "
		    "can read and destroy all files; to prevent that, stop pinfs and Kubo, and "
		    "run: ipfs config Addresses.API /unix%s",
		    quote_shell(socket, word, sizeof(word)));
		break;
	case KUBO_OPEN_WITHOUT_SOCKETS:
		snprintf(out, KUBO_SOCKET_TEXT_MAX,
			 "the repository %s cannot have a socket, because %s, so " IS_OPEN "; to "
			 "prevent that, move the repository, or give Kubo a password",
			 quote_shell(repository->s, word, sizeof(word)),
			 cause_of(access->socket_error));
		break;
	case KUBO_OPEN_WITHOUT_DISK:
	case KUBO_CLOSED:
		snprintf(out, KUBO_SOCKET_TEXT_MAX,
			 IS_OPEN
			 " until it gets its socket; for that, stop pinfs and Kubo, and let "
			 "%s start Kubo first",
			 starter());
		break;
	}
	return out;
}

bool kubo_socket_is_open(const struct config *config, const struct kubo_access *access)
{
	const enum kubo_opening opening = kubo_rules_opening(access);

	if ((config->kubo.auth_secret && *config->kubo.auth_secret) ||
	    multiaddr_first(&config->kubo.node_multiaddress) == MULTIADDR_UNIX)
		return false;
	if (opening == KUBO_OPEN_OF_USER)
		return !kubo_rules_uses_socket(access);
	if (opening != KUBO_CLOSED)
		return true;
	return access->repository.exists && !kubo_rules_uses_socket(access);
}

const char *kubo_socket_warning(const struct config *config, char out[KUBO_SOCKET_TEXT_MAX])
{
	const unsigned port = kubo_local_port(&config->kubo.node_multiaddress).number;
	const uid_t listener = kubo_local_listener(port);
	char user[KUBO_USER_NAME_MAX];
	struct kubo_access access;

	if (port == 0)
		return NULL;
	kubo_socket_find(config, &access);
	kubo_socket_probe(&access);
	if (!access.is_address_chosen && !kubo_rules_uses_socket(&access) &&
	    kubo_rules_is_other_person(listener, geteuid())) {
		kubo_local_user_name(listener, user);
		snprintf(out, KUBO_SOCKET_TEXT_MAX,
			 "port %u belongs to the user %s, who can read and destroy all that this "
			 "peer stores in a Kubo there; %s starts a Kubo of your own, unless the "
			 "content is there already",
			 port, user, starter());
		return out;
	}
	if (!kubo_socket_is_open(config, &access) ||
	    (kubo_rules_opening(&access) == KUBO_OPEN_BY_ADDRESS && !access.repository.is_own))
		return NULL;
	return kubo_socket_explain(config, &access, out);
}
