#include "daemon/first_start.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/kubo/kubo_key.h"
#include "daemon/kubo/kubo_private.h"
#include "daemon/kubo/kubo_rules.h"
#include "daemon/kubo/kubo_tell.h"
#include "daemon/probe.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

#define SHOW_MS 2000 /* Kubo has so long to answer while a person waits for the mount. */

bool first_start_is_by_run(void)
{
	return getenv("PINFS_CREATE") != NULL;
}

static bool has_reader(const struct options *options)
{
	return !options->by_mount && !getenv("NOTIFY_SOCKET") &&
	       (first_start_is_by_run() || (isatty(STDIN_FILENO) && isatty(STDERR_FILENO)));
}

/* Whether the folder is missing or empty. A folder that has other files has lost its
 * service.json, and a dangling link may lead to a disk that is not mounted. */
static bool is_vacant(const char *folder)
{
	struct stat st;

	return path_is_empty(folder) && (stat(folder, &st) == 0 || lstat(folder, &st) < 0);
}

/* Whether service.json is missing. In a folder that this user may not search, it counts as missing:
 * the attempt to create it then reports the rights. */
static bool lacks_config(const char *folder)
{
	const int r = path_find(folder, CONFIG_FILE);

	return r != 1 && !path_error_is_failure(r);
}

/* Whether a missing configuration is an error, because the peer or its cluster must exist already,
 * and a disk may not be mounted. */
static bool is_for_existing(const struct options *options)
{
	const char *named = getenv("IPFS_CLUSTER_PATH");

	if (first_start_is_by_run())
		return options->n_bootstrap > 0 && !getenv("CLUSTER_SECRET");
	return options->config || (named && *named) || options->offline || options->read_only ||
	       options->fresh || options->salvage || options->n_bootstrap > 0 ||
	       !has_reader(options);
}

int first_start_init(const struct options *options, struct err *e)
{
	char *by_default = options->config ? NULL : config_default_folder();
	struct init_options io = { .folder = options->config ? options->config : by_default,
				   .on_demand = options->on_demand };
	const char *question = getenv("PINFS_TELL_KUBO");
	struct init_result res;
	bool is_new;
	int r = 0;

	if (question && strcmp(question, "obstacle") == 0) {
		const bool has_obstacle = kubo_tell_obstacle(io.folder);

		free(by_default);
		exit(has_obstacle ? EXIT_FAILURE : EXIT_SUCCESS);
	}
	if (question && strcmp(question, "private") == 0) {
		const bool is_private = io.folder && kubo_private_advise(io.folder);

		free(by_default);
		exit(is_private ? EXIT_SUCCESS : EXIT_FAILURE);
	}
	is_new = io.folder && !is_for_existing(options) &&
		 (first_start_is_by_run() ? lacks_config(io.folder) : is_vacant(io.folder));
	if (question && strcmp(question, "key") != 0) {
		const bool needs_kubo =
		    io.folder && !options->offline && (is_new || path_has(io.folder, CONFIG_FILE));

		if (needs_kubo && strcmp(question, "api") == 0)
			kubo_tell_api(io.folder, is_new);
		else if (needs_kubo)
			kubo_tell_choice(io.folder, is_new, options->invitation_words);
		free(by_default);
		exit(EXIT_SUCCESS);
	}
	if (is_new) {
		r = config_init(&io, &res, e);
		if (r == 0) {
			fputs("First start: no configuration found, created a new peer\n", stderr);
			first_start_report(stderr, io.folder, &res);
		}
	} else if (options->on_demand && io.folder && path_has(io.folder, CONFIG_FILE)) {
		r = config_init(&io, &res, e);
		if (r == 0 && !res.is_config_unchanged)
			first_start_report(stderr, io.folder, &res);
	}
	if (question && io.folder)
		kubo_key_tell(io.folder);
	free(by_default);
	if (question)
		exit(EXIT_SUCCESS); /* The start that follows reports errors. */
	return r;
}

void first_start_check_kubo(const struct options *options, const struct config *config)
{
	struct kubo_repository repository;
	struct kubo_memory memory;
	struct kubo_answer answer;

	if (options->offline || !has_reader(options))
		return;
	probe_kubo_within(&config->kubo, SHOW_MS, &answer);
	if (answer.up)
		return;
	quote_print(stderr, "No Kubo node found: %s", answer.text);
	kubo_local_repository(NULL, &repository);
	kubo_memory_load(config->folder, &memory); /* It is empty after an error. */
	if (kubo_rules_lacks_disk(&memory, &repository)) {
		quote_print(stderr,
			    "Pins are stored and stay queued until the disk of %s is back; see "
			    "health/problems",
			    repository.path.s);
		return;
	}
	if (kubo_rules_must_wait(&memory, &repository)) {
		quote_print(stderr,
			    "Pins are stored and stay queued until the Kubo %s runs again; see "
			    "health/problems",
			    memory.home.id);
		return;
	}
	fprintf(stderr,
		"Pins are stored and stay queued until a node runs. To install and start one: %s\n"
		"Other ways: https://docs.ipfs.tech/install/command-line/\n",
		program_kubo_command());
	quote_print(stderr,
		    "For a node at another address, set node_multiaddress in %s/" CONFIG_FILE,
		    config->folder);
}

void first_start_report(FILE *out, const char *folder, const struct init_result *res)
{
	quote_print(out, "configuration %s %s/service.json",
		    res->is_config_unchanged ? "kept:" : "written to", folder);
	if (res->service_backup[0])
		quote_print(out, "the previous version is kept as %s/%s", folder,
			    res->service_backup);
	if (res->n_peers > 0)
		quote_print(out, "peerstore written with %zu entries", res->n_peers);
	if (res->peerstore_backup[0])
		quote_print(out, "the previous version is kept as %s/%s", folder,
			    res->peerstore_backup);
	if (res->id[0])
		quote_print(out, "peer ID %s (%s identity)", res->id,
			    res->new_identity ? "new" : "present");
}
