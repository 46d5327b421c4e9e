#include "daemon/first_start.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemon/kubo_key.h"
#include "daemon/probe.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

/* Limits for Kubo's answer: short while a person waits for the mount; long before ./run replaces
 * what listens there. A refused connection is an answer, too. */
#define SHOW_MS 2000
#define TELL_MS 30000

bool first_start_is_by_run(void)
{
	return getenv("PINFS_CREATE") != NULL;
}

static bool has_reader(const struct options *o)
{
	return !o->by_mount && !getenv("NOTIFY_SOCKET") &&
	       (first_start_is_by_run() || (isatty(STDIN_FILENO) && isatty(STDERR_FILENO)));
}

/* Whether the folder is missing or empty. A folder that has other files has lost its
 * service.json, and a dangling link may lead to a disk that is not mounted. */
static bool is_vacant(const char *folder)
{
	struct stat st;

	return path_is_empty(folder) && (stat(folder, &st) == 0 || lstat(folder, &st) < 0);
}

/* Whether a missing configuration is an error, because the peer or its cluster must exist already,
 * and a disk may not be mounted. */
static bool is_for_existing(const struct options *o)
{
	const char *named = getenv("IPFS_CLUSTER_PATH");

	if (first_start_is_by_run())
		return o->n_bootstrap > 0 && !getenv("CLUSTER_SECRET");
	return o->config || (named && *named) || o->offline || o->read_only || o->fresh ||
	       o->salvage || o->n_bootstrap > 0 || !has_reader(o);
}

/* Probes the Kubo node of the configuration, for at most @ms. */
static void probe_briefly(const struct config *c, int32_t ms, struct kubo_answer *ret)
{
	struct kubo_config kc = c->kubo;

	if (kc.ipfs_request_timeout_ms <= 0 || kc.ipfs_request_timeout_ms > ms)
		kc.ipfs_request_timeout_ms = ms;
	probe_kubo(&kc, ret);
}

/* Prints for ./run whether Kubo answers, whether the configuration is new, and Kubo's address. */
static void tell_kubo(const char *folder, bool is_new, unsigned invitation_words)
{
	struct buf address = BUF_INIT(0);
	struct kubo_answer answer;
	struct config *c;

	if (config_peek(folder, &c, NULL) < 0)
		return;
	probe_briefly(c, TELL_MS, &answer);
	if (multiaddr_format(&c->kubo.node_multiaddress, &address) == 0 &&
	    buf_terminate(&address) == 0) {
		printf("%s %s %s", answer.up ? "up" : "down", is_new ? "new" : "kept",
		       (const char *)address.data);
		if (invitation_words > 0)
			printf(" %u", invitation_words);
		putchar('\n');
	}
	buf_deinit(&address);
	config_free(c);
}

int first_start_init(const struct options *o, struct err *e)
{
	char *by_default = o->config ? NULL : config_default_folder();
	struct init_options io = { .folder = o->config ? o->config : by_default,
				   .on_demand = o->on_demand };
	const char *question = getenv("PINFS_TELL_KUBO");
	struct init_result res;
	bool is_new;
	int r = 0;

	is_new =
	    io.folder && !is_for_existing(o) &&
	    (first_start_is_by_run() ? !path_has(io.folder, CONFIG_FILE) : is_vacant(io.folder));
	if (question && strcmp(question, "key") != 0) {
		if (io.folder && !o->offline && (is_new || path_has(io.folder, CONFIG_FILE)))
			tell_kubo(io.folder, is_new, o->invitation_words);
		free(by_default);
		exit(EXIT_SUCCESS);
	}
	if (is_new) {
		r = config_init(&io, &res, e);
		if (r == 0) {
			fputs("First start: no configuration found, created a new peer\n", stderr);
			first_start_report(stderr, io.folder, &res);
		}
	} else if (o->on_demand && io.folder && path_has(io.folder, CONFIG_FILE)) {
		r = config_init(&io, &res, e);
		if (r == 0 && !res.kept_config)
			first_start_report(stderr, io.folder, &res);
	}
	if (question && io.folder)
		kubo_key_tell(io.folder);
	free(by_default);
	if (question)
		exit(EXIT_SUCCESS); /* The start that follows reports errors. */
	return r;
}

void first_start_check_kubo(const struct options *o, const struct config *c)
{
	struct kubo_answer answer;

	if (o->offline || !has_reader(o))
		return;
	probe_briefly(c, SHOW_MS, &answer);
	if (answer.up)
		return;
	quote_print(stderr, "No Kubo node found: %s", answer.text);
	fprintf(stderr,
		"Pins are stored and stay queued until a node runs. To install and start one: %s\n"
		"Other ways: https://docs.ipfs.tech/install/command-line/\n",
		program_kubo_command());
	quote_print(stderr,
		    "For a node at another address, set node_multiaddress in %s/" CONFIG_FILE,
		    c->folder);
}

void first_start_report(FILE *f, const char *folder, const struct init_result *res)
{
	quote_print(f, "configuration %s %s/service.json",
		    res->kept_config ? "kept:" : "written to", folder);
	if (res->kept_service[0])
		quote_print(f, "the previous version is kept as %s/%s", folder, res->kept_service);
	if (res->n_peers > 0)
		quote_print(f, "peerstore written with %zu entries", res->n_peers);
	if (res->kept_peerstore[0])
		quote_print(f, "the previous version is kept as %s/%s", folder,
			    res->kept_peerstore);
	if (res->id[0])
		quote_print(f, "peer ID %s (%s identity)", res->id,
			    res->new_identity ? "new" : "present");
}
