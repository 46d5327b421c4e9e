#include "daemon/kubo/kubo_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/links/privacy_rules.h"
#include "daemon/kubo/kubo_socket.h"
#include "daemon/probe.h"
#include "ipfs/kubo_disk.h"
#include "util/program.h"
#include "util/quote.h"

#define PASSWORD_SECTION "\"Give Kubo a password\" in SECURITY.md"
#define IPFS_COMMAND_MAX (2 * QUOTE_WORD_MAX + 16)

/* The ways to the content that are still open. */
struct openings {
	bool network, gateway, port;
	bool proxy; /* After a takeover, the IPFS proxy admits all accounts. */
};

/* Writes the command of Kubo, with the variable that makes it use @repository if it needs that. */
static void format_ipfs(const struct path *repository, char out[IPFS_COMMAND_MAX])
{
	const char *program = getenv("PINFS_IPFS"), *home = getenv("HOME");
	char path_word[QUOTE_WORD_MAX], program_word[QUOTE_WORD_MAX];

	quote_shell(program ? program : "ipfs", program_word, sizeof(program_word));
	if (home && strcmp(repository->s, path_in(home, ".ipfs").s) == 0)
		snprintf(out, IPFS_COMMAND_MAX, "%s", program_word);
	else
		snprintf(out, IPFS_COMMAND_MAX, "IPFS_PATH=%s %s",
			 quote_shell(repository->s, path_word, sizeof(path_word)), program_word);
}

static void print_port_steps(const struct config *config, const struct kubo_access *access,
			     const char *ipfs)
{
	char socket[ADDRESS_SOCKET_MAX], word[QUOTE_WORD_MAX];

	if (kubo_local_socket_path(&access->repository.path, socket) < 0) {
		puts("Also close its port to other accounts, as " PASSWORD_SECTION " says.");
		return;
	}
	quote_print(stdout, "    %s config Addresses.API /unix%s", ipfs,
		    quote_shell(socket, word, sizeof(word)));
	if (access->is_address_chosen)
		quote_print(stdout,
			    "Before that start, also set each node_multiaddress in %s/" CONFIG_FILE
			    " to /unix%s",
			    config->folder, socket);
}

static void print_steps(const struct config *config, const struct kubo_access *access,
			const struct openings *open)
{
	const struct path *repository = &access->repository.path;
	char ipfs[IPFS_COMMAND_MAX], folder[QUOTE_WORD_MAX], key[QUOTE_WORD_MAX];
	char option[CONFIG_OPTION_MAX];

	format_ipfs(repository, ipfs);
	quote_shell(repository->s, folder, sizeof(folder));
	quote_print(stdout, "Kubo is not private yet. %s is your own, so only you change it.",
		    repository->s);
	if (open->network)
		quote_print(
		    stdout,
		    "A private Kubo keeps your other content, but neither offers it to the "
		    "public IPFS network, nor fetches from there. For the way back, run: %s",
		    program_public_command());
	if (open->proxy)
		puts(
		    "HTTP clients of other accounts and machines will need a password, because the "
		    "IPFS proxy would give them all files.");
	quote_print(stdout,
		    "Stop pinfs and Kubo%s, run all of these commands, and start both again:",
		    program_started_by_run() ? " (Ctrl-C where ./run runs)" : "");
	quote_print(stdout, "    chmod 700 %s", folder);
	if (open->network) {
		quote_print(stdout, "    %s config profile apply autoconf-off", ipfs);
		quote_print(
		    stdout, "    cp -b %s %s/",
		    quote_shell(path_in(config->folder, SWARM_KEY_FILE).s, key, sizeof(key)),
		    folder);
	}
	if (open->gateway)
		quote_print(stdout, "    %s config --json Addresses.Gateway '[]'", ipfs);
	if (open->proxy)
		quote_print(stdout, "    %s --init --http-rights mount%s", program_command(),
			    config_option(config->folder, option));
	if (open->port)
		print_port_steps(config, access, ipfs);
}

static void print_remote_steps(const struct config *config)
{
	quote_print(stdout,
		    "pinfs cannot read the repository of its Kubo. To make that Kubo private, stop "
		    "it, copy %s into its repository, and run there:",
		    path_in(config->folder, SWARM_KEY_FILE).s);
	puts("    ipfs config profile apply autoconf-off\n"
	     "    ipfs config --json Addresses.Gateway '[]'\n"
	     "Close its port to others, as " PASSWORD_SECTION " says, and start it again.");
}

static bool advise(struct config *config)
{
	const struct swarm_key derived = swarm_key_read(config->folder, INT64_MAX);
	struct kubo_situation situation = { 0 };
	const struct kubo_repository *repository = &situation.repository;
	struct kubo_access access;
	struct kubo_socket socket;
	struct kubo_answer kubo;
	struct openings open;
	struct swarm_key key;

	kubo_socket_find(config, &access);
	situation.repository = access.repository;
	situation.memory = access.memory;
	situation.is_local = kubo_local_port(&config->kubo.node_multiaddress).number != 0 ||
			     multiaddr_first(&config->kubo.node_multiaddress) == MULTIADDR_UNIX;
	open.port = config->fs.owner_only && kubo_socket_is_open(config, &access);
	open.proxy = config->ipfsproxy.enabled && !*config->fs.http_rights;
	kubo_socket_resolve(config, &socket);
	probe_kubo(&config->kubo, &kubo);
	if (!repository->exists || !kubo_rules_is_of_peer(&situation, kubo.id)) {
		print_remote_steps(config);
		return false;
	}
	key = swarm_key_read(repository->path.s, INT64_MAX);
	open.network = !privacy_keys_match(&key, &derived);
	open.gateway = kubo_local_gateway(repository) != KUBO_NO_GATEWAY;
	if (open.network || open.gateway || open.port || open.proxy) {
		print_steps(config, &access, &open);
		return false;
	}
	/* A running Kubo uses the key only if that is older than its start. */
	if (repository->runs)
		key = swarm_key_read(repository->path.s, kubo_disk_started_ns(&repository->path));
	puts(key.state == SWARM_KEY_SET
		 ? "Kubo is private: it exchanges content only with your cluster"
		 : "The running Kubo has not changed yet. It becomes private when you restart it");
	return key.state == SWARM_KEY_SET;
}

bool kubo_private_advise(const char *folder)
{
	struct config *config;
	bool is_private;

	if (config_peek(folder, &config, NULL) < 0)
		return false;
	is_private = advise(config);
	config_free(config);
	return is_private;
}
