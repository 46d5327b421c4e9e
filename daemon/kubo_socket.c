#include "daemon/kubo_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "daemon/config/config_internal.h"
#include "ipfs/kubo_disk.h"
#include "util/clock.h"
#include "util/program.h"

/* The ports up to this one count as chosen by pinfs-kubo, also if lower ones are free again. */
#define LAST_USUAL_PORT 5004
#define PROBE_NAME "api.test" /* It is no longer than KUBO_SOCKET_NAME. */
#define MOVED_FILE_MAX 64
/* A peer waits so long for a pinfs-kubo that is changing the address of the API. */
#define SCRIPT_WAIT_MS 10000
#define SCRIPT_POLL_US 10000

#define IS_OPEN "other accounts of this machine can read and destroy all files through Kubo's API"

/* ---- the facts ---- */

static bool is_same_port(struct kubo_port a, struct kubo_port b)
{
	return a.number == b.number && strcmp(a.host, b.host) == 0;
}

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
	ret->is_address_chosen = is_address_chosen(config);
	ret->is_awaited = path_has(config->folder, KUBO_SOCKET_FILE);
	kubo_memory_load(config->folder, &ret->memory); /* It is empty after an error. */
	kubo_local_repository(path, &ret->repository);
	ret->has_usual_port = ret->repository.is_own && is_usual(ret->repository.api);
	ret->socket_error =
	    ret->repository.socket[0] ? 0 : kubo_local_socket_path(&ret->repository.path, socket);
}

/* Does the same for the repository of the peer. Only the services may have IPFS_PATH. */
static void find_access(const struct config *config, struct kubo_access *ret)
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
	find_access(config, &access);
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
			 "pinfs changes nothing in a Kubo %s, so whoever reaches its API can read "
			 "and destroy all files; to prevent that, see \"Give Kubo a password\" in "
			 "docs/installing.md",
			 access->is_address_chosen ? "whose address you have set"
						   : "that it has not set up");
		break;
	case KUBO_OPEN_BY_EDIT:
		kubo_local_socket_path(repository, socket);
		snprintf(
		    out, KUBO_SOCKET_TEXT_MAX,
		    "the address that you have set in Addresses.API stays, so whoever reaches it "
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

/* Whether Kubo's API may be open to others now, or when Kubo starts as it is. */
static bool is_open(const struct config *config, const struct kubo_access *access)
{
	if ((config->kubo.auth_secret && *config->kubo.auth_secret) ||
	    multiaddr_first(&config->kubo.node_multiaddress) == MULTIADDR_UNIX)
		return false;
	if (kubo_rules_opening(access) != KUBO_CLOSED)
		return true;
	return access->repository.exists && !kubo_rules_uses_socket(access);
}

const char *kubo_socket_warning(const struct config *config, char out[KUBO_SOCKET_TEXT_MAX])
{
	struct kubo_access access;

	if (kubo_local_port(&config->kubo.node_multiaddress).number == 0)
		return NULL;
	find_access(config, &access);
	kubo_socket_probe(&access);
	if (!is_open(config, &access) || kubo_rules_opening(&access) == KUBO_OPEN_BY_ADDRESS)
		return NULL;
	return kubo_socket_explain(config, &access, out);
}

/* ---- --init ---- */

/* pinfs-kubo stores the port of its repository in a new service.json if the default one is taken.
 * That port stays in the file, because the default one may lead to another person's Kubo. */
static int note_moved_port(const struct config *config, const struct kubo_access *access,
			   struct err *e)
{
	const struct kubo_port port = kubo_local_port(&config->kubo.node_multiaddress);
	char text[MOVED_FILE_MAX];

	if (port.number == KUBO_DEFAULT_PORT || !access->has_usual_port ||
	    !is_same_port(port, access->repository.api) ||
	    kubo_rules_must_wait(&access->memory, &access->repository))
		return 0;
	snprintf(text, sizeof(text), "%u\n", port.number);
	return path_write_atomic(path_in(config->folder, KUBO_MOVED_FILE).s, text, strlen(text),
				 0600, e);
}

static void print_other_ways(const struct config *config, const struct kubo_repository *repository)
{
	json_t *document = kubo_disk_document(repository->path.s, "config");
	const json_t *gateway = json_object_get(json_object_get(document, "Addresses"), "Gateway");

	if (json_string_length(gateway) > 0 || json_array_size(gateway) > 0)
		puts("still open: Kubo's gateway gives any content to whoever knows its CID; see "
		     "\"The "
		     "gateway of Kubo\" in docs/installing.md");
	if (repository->is_own && path_lacks(repository->path.s, "swarm.key"))
		quote_print(
		    stdout,
		    "still open: Kubo is not private, so other IPFS nodes can fetch content "
		    "from it; to prevent that, run on every machine: %s",
		    program_private_command());
	if (strcmp(config->fs.http_rights, "mount") != 0)
		puts("still open: HTTP clients need no password, because fuse.http_rights is not "
		     "\"mount\"");
	json_decref(document);
}

static void print_opt_in(const struct config *config)
{
	char text[KUBO_SOCKET_TEXT_MAX];
	struct kubo_access access;

	find_access(config, &access);
	kubo_socket_probe(&access);
	if (is_open(config, &access) && kubo_rules_opening(&access) == KUBO_CLOSED)
		quote_print(
		    stdout,
		    "Kubo must restart too: stop it before you start pinfs, and let %s start it",
		    starter());
	else if (is_open(config, &access))
		quote_print(stdout, "still open: %s", kubo_socket_explain(config, &access, text));
	print_other_ways(config, &access.repository);
}

/* Puts the API back at its port. The form of the file stays as Kubo and pinfs-kubo expect it. */
static int restore_port(const struct kubo_repository *repository, struct err *e)
{
	const struct path file = path_in(repository->path.s, "config");
	json_t *document = kubo_disk_document(repository->path.s, "config");
	json_t *address = json_sprintf("%s/tcp/%u", repository->api.host, repository->api.number);
	struct buf text = BUF_INIT(0);
	int r;

	if (json_object_set_new(json_object_get(document, "Addresses"), "API", address) < 0 ||
	    config_doc_text(document, &text) < 0)
		r = err_set(e, -EIO, "cannot read %s, so Kubo keeps its socket", file.s);
	else
		r = path_rewrite(file.s, text.data, text.len, 0600, e);
	if (r == 0)
		unlink(path_in(repository->path.s, KUBO_FORMER_API_FILE).s);
	buf_wipe(&text); /* The file has Kubo's private key. */
	json_decref(document);
	return r;
}

/* The port returns at once if it can, because pinfs-kubo may never start this Kubo again. */
static int opt_out(const struct kubo_repository *repository, struct err *e)
{
	int r;

	if (repository->runs || repository->api.number == 0) {
		puts("Kubo keeps its socket while it runs: stop it, and repeat this command");
		return 0;
	}
	r = restore_port(repository, e);
	if (r == 0)
		printf("Kubo's API is at port %u again, for all accounts of this machine\n",
		       repository->api.number);
	return r;
}

int kubo_socket_follow_init(const char *folder, struct err *e)
{
	struct kubo_access access;
	struct config *config;
	int r = config_peek(folder, &config, NULL);

	if (r < 0)
		return err_sys(e, r, "cannot read %s/" CONFIG_FILE, folder);
	find_access(config, &access);
	if (config->fs.owner_only) {
		r = note_moved_port(config, &access, e);
		if (r == 0)
			print_opt_in(config);
	} else if (access.repository.socket[0]) {
		r = opt_out(&access.repository, e);
	}
	config_free(config);
	return r;
}
