#include "daemon/kubo/owner_only.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/config/config_internal.h"
#include "daemon/kubo/kubo_socket.h"
#include "ipfs/kubo_disk.h"
#include "util/program.h"

#define LINE_MAX_BYTES 96

/* ---- Kubo's configuration ---- */

/* Sets Addresses.API, and steals the reference to @address. The form of the file stays as Kubo and
 * pinfs-kubo expect it. */
static int set_api(const struct kubo_repository *repository, json_t *address, struct err *e)
{
	const struct path file = path_in(repository->path.s, "config");
	json_t *document = kubo_disk_document(repository->path.s, "config");
	struct buf text = BUF_INIT(0);
	int r;

	if (json_object_set_new(json_object_get(document, "Addresses"), "API", address) < 0 ||
	    config_doc_text(document, &text) < 0)
		r = err_set(e, -EIO, "cannot read %s, so the address of Kubo's API stays", file.s);
	else
		r = path_rewrite(file.s, text.data, text.len, 0600, e);
	buf_wipe(&text); /* The file has Kubo's private key. */
	json_decref(document);
	return r;
}

/* The order of the steps is that of use_socket in pinfs-kubo. */
static int use_socket(const struct kubo_repository *repository, struct err *e)
{
	char socket[ADDRESS_SOCKET_MAX], former[LINE_MAX_BYTES];
	int r = kubo_local_socket_path(&repository->path, socket);

	if (r < 0)
		return err_sys(e, r, "%s", repository->path.s);
	chmod(repository->path.s, 0700); /* pinfs-kubo warns if that has no effect. */
	r = set_api(repository, json_sprintf("/unix%s", socket), e);
	if (r < 0)
		return r;
	quote_print(stdout, "When Kubo restarts, its API is the socket %s", socket);
	snprintf(former, sizeof(former), "%s/tcp/%u\n", repository->api.host,
		 repository->api.number);
	return path_write_atomic(path_in(repository->path.s, KUBO_FORMER_API_FILE).s, former,
				 strlen(former), 0600, e);
}

static int use_port(const struct kubo_repository *repository, struct err *e)
{
	const struct kubo_port port = repository->api;
	const int r = set_api(repository, json_sprintf("%s/tcp/%u", port.host, port.number), e);

	if (r < 0)
		return r;
	unlink(path_in(repository->path.s, KUBO_FORMER_API_FILE).s);
	printf("Kubo's API is at port %u again, for all accounts of this machine\n", port.number);
	return 0;
}

/* ---- opting in ---- */

static void print_other_ways(const struct config *config, const struct kubo_repository *repository)
{
	if (kubo_local_gateway(repository) != KUBO_NO_GATEWAY)
		puts("still open: Kubo's gateway gives any content to clients that know its CID; "
		     "see docs/kubo.md#the-gateway-of-kubo");
	if (repository->is_own && path_lacks(repository->path.s, "swarm.key"))
		quote_print(stdout,
			    "still open: Kubo is not private, so other IPFS nodes can fetch "
			    "content from it; to prevent that, run on every machine: %s",
			    program_private_command());
	if (strcmp(config->fs.http_rights, "mount") != 0)
		puts("still open: HTTP clients need no password, because fuse.http_rights is not "
		     "\"mount\"");
	for (size_t i = 0; config->restapi.credentials.n == 0 && i < config->restapi.cors_origins.n;
	     i++)
		if (!strchr(config->restapi.cors_origins.v[i], '*'))
			quote_print(stdout,
				    "still open: the holder of the name in %s can use your files "
				    "through your browser, because cors_allowed_origins lists it",
				    config->restapi.cors_origins.v[i]);
}

static int opt_in(const struct config *config, struct err *e)
{
	char text[KUBO_SOCKET_TEXT_MAX];
	struct kubo_access access;
	const struct kubo_repository *repository = &access.repository;
	int r = 0;

	kubo_socket_find(config, &access);
	kubo_socket_probe(&access);
	access.is_requested = true;
	if (kubo_rules_opening(&access) != KUBO_CLOSED) {
		if (kubo_socket_is_open(config, &access))
			quote_print(stdout, "still open: %s",
				    kubo_socket_explain(config, &access, text));
	} else if (repository->runs && !repository->socket[0]) {
		puts("Kubo must restart too, and keeps its port while it runs: stop it, and repeat "
		     "this command");
	} else if (repository->exists && !repository->socket[0]) {
		r = use_socket(repository, e);
	}
	print_other_ways(config, repository);
	return r;
}

/* ---- opting out ---- */

unsigned owner_only_port_after_opt_out(const char *folder)
{
	struct kubo_socket socket;
	struct config *config;

	if (config_peek(folder, &config, NULL) < 0)
		return 0;
	kubo_socket_resolve(config, &socket);
	config_free(config);
	return socket.port.number == KUBO_DEFAULT_PORT ? 0 : socket.port.number;
}

static int opt_out(const struct config *config, struct err *e)
{
	struct kubo_access access;

	kubo_socket_find(config, &access);
	if (!access.repository.socket[0])
		return 0;
	if (!access.repository.runs && access.repository.api.number != 0)
		return use_port(&access.repository, e);
	puts("Kubo must restart too, and keeps its socket while it runs: stop it, and repeat this "
	     "command");
	return 0;
}

/* ---- both ---- */

/* pinfs-kubo stores the port of its repository in a new service.json if the default one is taken,
 * and so does an opt-out. That port stays in the file, and stands for the socket while there is
 * one. */
static int note_moved_port(const struct config *config, struct err *e)
{
	const struct kubo_port port = kubo_local_port(&config->kubo.node_multiaddress);
	char line[LINE_MAX_BYTES];
	struct kubo_access access;

	kubo_socket_find(config, &access);
	if (port.number == KUBO_DEFAULT_PORT || !access.has_usual_port ||
	    port.number != access.repository.api.number ||
	    kubo_rules_must_wait(&access.memory, &access.repository))
		return 0;
	snprintf(line, sizeof(line), "%u\n", port.number);
	return path_write_atomic(path_in(config->folder, KUBO_MOVED_FILE).s, line, strlen(line),
				 0600, e);
}

int owner_only_apply(const char *folder, struct err *e)
{
	struct config *config;
	int r = config_peek(folder, &config, NULL);

	if (r < 0)
		return err_sys(e, r, "cannot read %s/" CONFIG_FILE, folder);
	r = note_moved_port(config, e);
	if (r == 0)
		r = config->fs.owner_only ? opt_in(config, e) : opt_out(config, e);
	config_free(config);
	return r;
}
