#include "daemon/kubo/kubo_tell.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemon/kubo/kubo_rules.h"
#include "daemon/kubo/kubo_socket.h"
#include "daemon/lockfile.h"
#include "daemon/probe.h"
#include "ipfs/kubo_version.h"
#include "util/program.h"

/* A listener has so long to answer as Kubo. It gets more time if its silence leads to a new
 * repository or to the start of the user's. The services ask three times during a boot. */
#define ANSWER_MS 2000
#define FIRST_ANSWER_MS 5000

/* pinfs-kubo writes the path of the last repository to this file in its folder. */
#define USED_FILE "repository"

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

/* ---- which Kubo is used ---- */

/* @config has the address that the peer would use, which may be the socket. */
static void collect(const struct config *config, struct kubo_situation *situation)
{
	const struct kubo_port port = kubo_local_port(&config->kubo.node_multiaddress);
	struct kubo_config client = config->kubo;
	struct kubo_answer answer;

	situation->is_named = *variable(KUBO_ADDRESS_VARIABLE);
	situation->memory_error = kubo_memory_load(config->folder, &situation->memory);
	kubo_local_repository(NULL, &situation->repository);
	situation->self = geteuid();
	situation->owner = kubo_local_listener(port.number);
	if (kubo_rules_avoids_port(situation))
		client.auth_secret = NULL; /* Another person must not learn the password. */
	probe_kubo_within(&client, situation->repository.is_own ? ANSWER_MS : FIRST_ANSWER_MS,
			  &answer);
	situation->answers = answer.up;
	if (situation->owner == KUBO_NO_OWNER) /* A Kubo may have started just now. */
		situation->owner = kubo_local_listener(port.number);
}

/* Returns where the chosen Kubo listens, or will listen. The peer may start before it. */
static struct kubo_port port_for(const struct kubo_situation *situation, enum kubo_choice choice,
				 struct kubo_port configured)
{
	const struct kubo_repository *repository = &situation->repository;

	if (choice == KUBO_USE_RUNNING)
		return repository->api;
	if (choice == KUBO_START && repository->api.number != 0) {
		if (repository->is_own)
			return kubo_local_next_free(repository->api);
		if (situation->memory.home.id[0] &&
		    kubo_local_listener(repository->api.number) == KUBO_NO_OWNER)
			return repository->api;
	}
	return kubo_rules_avoids_port(situation) ? kubo_local_next_free(configured) : configured;
}

static void explain_owner(const struct kubo_situation *situation, const char *address)
{
	char name[KUBO_USER_NAME_MAX];

	if (!situation->answers || situation->owner == KUBO_NO_OWNER ||
	    situation->owner == situation->self)
		return;
	kubo_local_user_name(situation->owner, name);
	if (!kubo_rules_avoids_port(situation)) {
		quote_print(stdout, "Using the Kubo of the user %s at %s", name, address);
		return;
	}
	quote_print(stdout, "The Kubo at %s belongs to the user %s, and is not used.", address,
		    name);
	quote_print(stdout, "To use it, set " KUBO_ADDRESS_VARIABLE "=%s", address);
}

static void explain_wait(const struct kubo_situation *situation, const char *folder)
{
	const struct path file = path_in(folder, KUBO_MEMORY_FILE);
	const struct kubo_known *home = &situation->memory.home;
	char word[QUOTE_WORD_MAX];

	if (situation->memory_error < 0)
		quote_print(stdout,
			    "No Kubo is created, because %s, which names the Kubo with the content "
			    "of this peer, cannot be read: %s",
			    file.s, strerror(-situation->memory_error));
	else
		quote_print(stdout,
			    "The content of this peer is in the Kubo %s, which does not answer. "
			    "pinfs waits for it, and starts no other.",
			    home->id);
	if (home->repository.s[0])
		quote_print(stdout, "Its repository was %s. Check its disk, and IPFS_PATH.",
			    home->repository.s);
	if (kubo_rules_avoids_port(situation))
		puts("Another user has its port. When it has that port again, restart pinfs.");
	quote_print(stdout,
		    "If that Kubo is gone for good, and you want another one, first run: rm %s",
		    quote_shell(file.s, word, sizeof(word)));
}

static bool peer_runs(const struct config *config)
{
	return lockfile_holder(config->folder) != 0;
}

static const char *third_word(const struct kubo_situation *situation, bool places_socket)
{
	if (places_socket)
		return " socket";
	return kubo_rules_wants_own(situation) ? " own" : "";
}

static void print_choice(struct config *config, const char *address, bool is_new,
			 unsigned invitation_words)
{
	static const char *const words[] = {
		[KUBO_USE_CONFIGURED] = "use",
		[KUBO_USE_RUNNING] = "use",
		[KUBO_START] = "start",
		[KUBO_WAIT] = "wait",
	};
	const struct kubo_port configured = kubo_local_port(&config->kubo.node_multiaddress);
	struct kubo_situation situation = {
		.is_local = configured.number != 0,
		.is_default = is_new || (strcmp(address, KUBO_DEFAULT_ADDRESS) == 0 &&
					 path_has(config->folder, KUBO_DEFAULT_FILE)),
	};
	struct kubo_access access;
	struct kubo_socket socket;
	enum kubo_choice choice;
	struct kubo_port port;

	kubo_socket_access(config, NULL, &access);
	kubo_socket_resolve(config, &socket);
	collect(config, &situation);
	choice = kubo_rules_choose(&situation);
	port = port_for(&situation, choice, configured);
	printf("%s %s %s", situation.answers ? "up" : "down", is_new ? "new" : "kept", address);
	if (invitation_words > 0)
		printf(" %u", invitation_words);
	printf("\n%s ", words[choice]);
	if (socket.path[0] || choice == KUBO_USE_CONFIGURED ||
	    (choice == KUBO_WAIT && port.number == configured.number))
		fputs(address, stdout);
	else if (choice == KUBO_USE_RUNNING && situation.repository.socket[0])
		printf("/unix%s", situation.repository.socket);
	else
		printf("%s/tcp/%u", port.host, port.number);
	puts(third_word(&situation, choice == KUBO_START &&
					kubo_rules_places_socket(&access, peer_runs(config))));
	puts(config->folder);
	explain_owner(&situation, address);
	if (choice == KUBO_WAIT)
		explain_wait(&situation, config->folder);
}

void kubo_tell_choice(const char *folder, bool is_new, unsigned invitation_words)
{
	struct buf address = BUF_INIT(0);
	struct config *config;

	if (config_peek(folder, &config, NULL) < 0)
		return;
	if (multiaddr_format(&config->kubo.node_multiaddress, &address) == 0 &&
	    buf_terminate(&address) == 0)
		print_choice(config, (const char *)address.data, is_new, invitation_words);
	buf_deinit(&address);
	config_free(config);
}

/* ---- where Kubo's API is ---- */

void kubo_tell_api(const char *folder, bool is_new)
{
	char socket[ADDRESS_SOCKET_MAX], text[KUBO_SOCKET_TEXT_MAX];
	struct kubo_access access;
	struct err damage = { 0 };
	struct config *config;
	enum kubo_opening opening;

	if (config_peek(folder, &config, &damage) < 0)
		return;
	if (damage.code != 0 && !is_new) { /* A typing error must not open Kubo. */
		config_free(config);
		return;
	}
	kubo_socket_access(config, NULL, &access);
	kubo_socket_probe(&access);
	opening = kubo_rules_opening(&access);
	if (kubo_rules_places_socket(&access, peer_runs(config))) {
		kubo_local_socket_path(&access.repository.path, socket);
		puts(access.repository.socket[0] ? access.repository.socket : socket);
	} else {
		puts(opening == KUBO_OPEN_BY_SETTING ? "off" : "port");
		if (opening != KUBO_OPEN_BY_SETTING && opening != KUBO_OPEN_BY_ADDRESS)
			quote_print(stderr, "Warning: %s",
				    kubo_socket_explain(config, &access, text));
	}
	config_free(config);
}

/* ---- obstacles ---- */

/* A file that the disk fails to read may name the repository. */
static bool was_used(const char *file, const struct path *repository)
{
	const size_t n = strlen(repository->s);
	struct buf line = BUF_INIT(0);
	const int r = path_read(file, sizeof(repository->s), &line, NULL);
	const bool is_named =
	    r == 0 && line.len == n + 1 && memcmp(line.data, repository->s, n) == 0;

	buf_deinit(&line);
	return is_named || path_error_is_failure(r);
}

static bool remembers_kubo(const char *folder)
{
	struct kubo_memory memory;

	return folder && kubo_memory_load(folder, &memory) == 0 && memory.home.id[0];
}

/* Returns whether the peer in @folder expects content at @repository. The user ends that by
 * removing the file *@ret. Without USED_FILE, the user has removed that, or has brought the peer to
 * a new machine. */
static bool is_expected(const char *folder, const struct path *repository, struct path *ret)
{
	const char *script_folder = variable("PINFS_KUBO_FOLDER");

	*ret = path_in(script_folder, USED_FILE);
	if (was_used(ret->s, repository))
		return true;
	if (!remembers_kubo(folder) || path_lacks(script_folder, USED_FILE))
		return false;
	*ret = path_in(folder, KUBO_MEMORY_FILE);
	return true;
}

static void advise_upgrade(void)
{
	fprintf(stderr,
		"Install a later version of Kubo; the oldest supported one is " KUBO_VERSION_OLDEST
		".\n"
		"To download one, put ~/.local/bin first in PATH, and run: %s install "
		"~/.local/bin/ipfs\n",
		program_kubo_command());
}

/* The file @record says that content is expected. It is NULL before the first start. */
static void explain_missing(const struct kubo_repository *repository, const struct path *record)
{
	char word[QUOTE_WORD_MAX];
	struct path target;

	kubo_local_link_target(&repository->path, &target);
	if (target.s[0])
		quote_print(
		    stderr,
		    "The Kubo repository %s is missing. It is a link to %s, so mount that disk.",
		    repository->path.s, target.s);
	else
		quote_print(stderr,
			    "The Kubo repository %s is missing. If it is on a disk of its own, "
			    "mount the disk.",
			    repository->path.s);
	if (record)
		quote_print(stderr, "To create a new repository, first run: rm %s",
			    quote_shell(record->s, word, sizeof(word)));
	if (repository->is_dangling)
		fputs("A new repository needs an empty folder at the target of that link.\n",
		      stderr);
}

bool kubo_tell_obstacle(const char *folder)
{
	const char *ipfs = variable("PINFS_IPFS");
	char version[32] = "", format[8] = "", word[QUOTE_WORD_MAX];
	struct kubo_program program = { .version = version };
	struct kubo_repository repository;
	enum kubo_obstacle obstacle;
	struct path record;
	bool has_record;

	if (sscanf(variable("PINFS_IPFS_VERSIONS"), "%*s version: %31s Repo version: %7s", version,
		   format) == 2)
		program.repository_version = (unsigned)strtoul(format, NULL, 10);
	kubo_local_repository(NULL, &repository);
	has_record = is_expected(folder, &repository.path, &record);
	obstacle = kubo_rules_obstacle(&repository, has_record, &program);
	switch (obstacle) {
	case KUBO_NO_OBSTACLE:
		return false;
	case KUBO_REPOSITORY_MISSING:
		explain_missing(&repository, has_record ? &record : NULL);
		puts("missing");
		break;
	case KUBO_CANNOT_CREATE:
		quote_print(stderr,
			    "No Kubo repository was created, because %s has the version %s, which "
			    "is too old.",
			    ipfs, version);
		advise_upgrade();
		break;
	case KUBO_NEEDS_MIGRATION:
	case KUBO_REPOSITORY_TOO_NEW:
		quote_print(
		    stderr, "The Kubo repository %s has version %u, and %s needs version %u.",
		    repository.path.s, repository.version, ipfs, program.repository_version);
		if (obstacle == KUBO_NEEDS_MIGRATION)
			quote_print(stderr, "To migrate it, run: %s daemon --migrate",
				    quote_shell(ipfs, word, sizeof(word)));
		else
			advise_upgrade();
		break;
	}
	return true;
}
