#include "daemon/join.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "cluster/links/exposure.h"
#include "cluster/members/seen.h"
#include "content/content.h"
#include "daemon/daemon.h"
#include "daemon/handshake.h"
#include "daemon/init.h"
#include "daemon/known_peers.h"
#include "daemon/kubo/kubo_socket.h"
#include "daemon/lockfile.h"
#include "daemon/mountpoint.h"
#include "daemon/unstored.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

#define PASTE_MS 300

struct join {
	const struct options *options;
	struct invitation invitation;
	/* On a new machine, config and data_folder are NULL. */
	struct config *config;
	char *data_folder;
	struct identity identity;
	struct init_join plan;
	struct buf known; /* a struct known_peer for each member that the peer remembers */
	bool is_foreign;  /* The peer is a member of another cluster. */
};

/* ---- the invitation ---- */

/* A terminal delivers the lines of one paste within a moment. */
static bool has_input(void)
{
	struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };

	return poll(&input, 1, PASTE_MS) > 0;
}

/* Reads until an invitation is complete, so that a person need not end the input. */
static int read_input(struct invitation *ret, struct err *e)
{
	static char input[INVITATION_INPUT_MAX + 1];
	const bool is_terminal = isatty(STDIN_FILENO);
	size_t n = 0;
	ssize_t got;
	int r = 0;

	if (is_terminal)
		fputs("Paste the invitation, and press Enter: ", stderr);
	do {
		if (is_terminal && r == -ENODATA && !has_input())
			fputs("The end of the invitation is missing. Paste it, or press Ctrl-D: ",
			      stderr);
		got = read(STDIN_FILENO, input + n, sizeof(input) - n);
		n += got > 0 ? (size_t)got : 0;
		r = invitation_parse(input, n, ret, e);
	} while (r < 0 && got > 0 && (!is_terminal || r == -ENOENT || r == -ENODATA));
	if (is_terminal) /* The shell would run the rest of a pasted mail. */
		tcflush(STDIN_FILENO, TCIFLUSH);
	explicit_bzero(input, n);
	if (r == 0)
		e->code = 0;
	return r;
}

static int read_invitation(const struct buf *argument, struct invitation *ret, struct err *e)
{
	if (argument->len == 1 && argument->data[0] == '-')
		return read_input(ret, e);
	return invitation_parse((const char *)argument->data, argument->len, ret, e);
}

/* ---- the current membership of this peer ---- */

static bool has_same_secret(const struct cluster_config *own, const struct invitation *invitation)
{
	return own->has_secret == invitation->has_secret &&
	       (!own->has_secret ||
		memcmp(own->secret, invitation->secret, sizeof(own->secret)) == 0);
}

static bool has_same_cluster(const struct config *own, const struct invitation *invitation)
{
	if (invitation->is_raft)
		return own->consensus == CONFIG_RAFT;
	return own->consensus == CONFIG_CRDT &&
	       strcmp(own->crdt.cluster_name, invitation->cluster_name) == 0;
}

/* Kubo's repository has the files of the other cluster, and would offer them to the new one. */
static void print_ways_out(const struct join *join)
{
	char folder[QUOTE_WORD_MAX], seen[QUOTE_WORD_MAX], peerstore[QUOTE_WORD_MAX];

	if (has_same_cluster(join->config, &join->invitation))
		known_peers_print(stderr,
				  "If it is the same cluster with a new secret, use an invitation "
				  "from one of the machines that this peer knows:",
				  &join->known);
	quote_print(stderr,
		    "To join without the files of that cluster, first rename %s, and also Kubo's "
		    "repository, which is usually ~/.ipfs.",
		    quote_shell(join->options->config, folder, sizeof(folder)));
	quote_print(
	    stderr,
	    "If the other peers are gone for good, you can bring the files along, and all machines "
	    "of the new cluster can then read them. For that, first run: rm -f %s %s",
	    quote_shell(path_in(join->data_folder, SEEN_FILE).s, seen, sizeof(seen)),
	    quote_shell(join->config->peerstore, peerstore, sizeof(peerstore)));
}

/* The inviting peer may have joined while this peer was off, so its contacts count too. A removed
 * peer does not count as a contact, because it may have moved to another cluster. */
static bool names_known_peer(const struct invitation *invitation, const struct buf *known)
{
	for (size_t i = 0; i < invitation->n_contacts; i++) {
		const struct known_peer *contact = NULL;
		struct peerid peer;

		if (multiaddr_peerid(&invitation->contacts[i], &peer) == 0)
			contact = known_peers_find(known, &peer);
		if (contact && !contact->is_removed)
			return true;
	}
	return known_peers_find(known, &invitation->peer) != NULL;
}

/* A cluster is also recognised by its members, because its secret can change. */
static int find_membership(struct join *join, struct err *e)
{
	const struct invitation *invitation = &join->invitation;
	const bool is_same = has_same_secret(&join->config->cluster, invitation) &&
			     has_same_cluster(join->config, invitation);
	int r = known_peers_read(join->config, join->data_folder, &join->known);
	const bool has_met_member = path_has(join->data_folder, SEEN_FILE);
	const struct known_peer *first = (const void *)join->known.data;

	if (r < 0)
		return err_sys(e, r, "cannot tell which cluster this peer belongs to");
	join->is_foreign =
	    join->known.len > 0 && !is_same && !names_known_peer(invitation, &join->known);
	if (join->is_foreign)
		r = err_set(e, -EPERM,
			    "this peer belongs to another cluster, with %s, and would mix the "
			    "files of both",
			    peerid_text(&first->id).s);
	if (has_met_member && is_same)
		join->plan.state = INIT_JOIN_IS_MEMBER;
	else if (has_met_member && has_same_cluster(join->config, invitation))
		join->plan.state = INIT_JOIN_WAS_MEMBER;
	return r;
}

static void note_unstored(void *arg, const char *sentence)
{
	err_set(arg, -EPERM,
		"%s. Before this peer joins, start it as it is, wait until sync files/ ends, and "
		"stop it",
		sentence);
}

static int inspect_peer(struct join *join, struct err *e)
{
	const char *folder = join->options->config;
	int r;

	if (path_lacks(folder, CONFIG_FILE))
		return 0;
	r = config_load(folder, &join->config, e);
	if (r < 0)
		return r;
	join->data_folder = config_resolve_folder(join->config, join->config->store.folder);
	if (!join->data_folder)
		return err_sys(e, -ENOMEM, "%s", folder);
	if (peerid_equal(&join->config->identity.id, &join->invitation.peer))
		return err_set(
		    e, -EPERM,
		    "this peer has made the invitation itself: run the command on the other "
		    "machine. If that is a clone of this one, move %s away there; it has the pins "
		    "of the clone, and its changes that are not stored yet",
		    folder);
	mountpoint_wait_for_end(folder, join->data_folder);
	r = lockfile_check(folder, e);
	if (r < 0)
		return err_wrap(e, r, "first stop this peer, by Ctrl-C or with its service");
	r = find_membership(join, e);
	join->plan.sets_pins_aside =
	    join->plan.state == INIT_JOIN_IS_NEW &&
	    (join->invitation.is_raft || join->config->consensus == CONFIG_RAFT);
	/* Unstored changes of files/ refer to versions that would be set aside. */
	if (r == 0 && join->plan.sets_pins_aside)
		unstored_each(join->data_folder, NULL, note_unstored, e);
	return e->code;
}

/* ---- joining ---- */

/* If the inviting peer cannot be reached, the first contact that answers takes its place in the
 * invitation. */
static int reach_member(struct join *join, struct handshake *ret, struct err *e)
{
	struct invitation *invitation = &join->invitation;
	struct err why = { 0 };
	int r = handshake_run(invitation, &join->identity, ret, &why);

	for (size_t i = 0; r == -EHOSTUNREACH && i < invitation->n_contacts; i++) {
		struct err of_contact = { 0 };

		if (multiaddr_peerid(&invitation->contacts[i], &invitation->peer) < 0 ||
		    peerid_equal(&invitation->peer, &join->identity.id))
			continue;
		invitation->n_addresses = 1;
		invitation->addresses[0] = invitation->contacts[i];
		multiaddr_cut_peerid(&invitation->addresses[0]);
		if (handshake_run(invitation, &join->identity, ret, &of_contact) == 0)
			return 0;
		quote_print(stderr, "The invitation also names the member %s: %s.",
			    peerid_text(&invitation->peer).s, of_contact.msg);
	}
	return r < 0 ? err_set(e, r, "%s", why.msg) : 0;
}

static bool is_trusted(const struct join *join)
{
	const struct invitation *invitation = &join->invitation;

	return invitation->is_raft || invitation->trusts_all ||
	       peerid_is_among(invitation->trusted, invitation->n_trusted, &join->identity.id);
}

static void print_reached(const struct join *join, const struct handshake *member)
{
	const bool has_relay = !join->config || join->config->fs.relay;
	const bool is_tunnelled =
	    !member->reaches_kubo && member->offers_tunnel && has_relay && is_trusted(join);
	char content[64] = "content no";

	if (member->kubo_port > 0)
		snprintf(content, sizeof(content), "content (port %u) %s",
			 is_tunnelled ? member->port : member->kubo_port,
			 member->reaches_kubo || is_tunnelled ? "yes" : "no");
	quote_print(stderr, "Reached %s at %s: pins (port %u) yes, %s.", member->name, member->host,
		    member->port, content);
	if (member->kubo_port == 0)
		quote_print(stderr, "No Kubo runs on %s, so its files cannot be read yet.",
			    member->name);
	else if (!member->reaches_kubo && !is_tunnelled)
		quote_print(stderr,
			    "Open TCP port %u on %s%s. Until then, content moves only if %s can "
			    "connect to the Kubo of this machine.",
			    member->kubo_port, member->host,
			    member->offers_tunnel && !has_relay
				? ", or set fuse.relay to true in service.json here"
				: "",
			    member->name);
}

/* Whether this machine was private or has files, and its user has not chosen to publish them. */
static bool has_private_content(const struct join *join)
{
	struct config *config = join->config;
	struct privacy_facts facts;
	struct kubo_socket socket;

	if (!config)
		return false;
	kubo_socket_resolve(config, &socket);
	facts = exposure_read(config->folder, &config->cluster, &config->kubo);
	if (privacy_chose_public(&facts))
		return false;
	/* A peer that has run only for a moment has not stored its mode. */
	if (facts.stored == PRIVACY_UNSAID && facts.key == SWARM_KEY_SET &&
	    facts.key_follows_mode && !path_lacks(join->data_folder, "data.mdb"))
		return true;
	return facts.stored == PRIVACY_PRIVATE || content_was_used(join->data_folder);
}

/* The invitation can be older than the mode of the cluster, so the member's Kubo counts too. */
static int check_privacy(const struct join *join, const struct handshake *member, struct err *e)
{
	if (join->plan.state != INIT_JOIN_IS_NEW ||
	    (join->invitation.is_private && !member->kubo_lacks_key))
		return 0;
	if (has_private_content(join))
		return err_set(
		    e, -EPERM,
		    "the Kubo of %s is not private, so anyone could read the files of this "
		    "machine; to prevent that, run there: %s, and use a new invitation; "
		    "to publish the files instead, first run here: %s",
		    member->name, program_private_command(), program_public_command());
	fputs("The cluster is not private: any IPFS node that knows a CID can read that content.\n",
	      stderr);
	return 0;
}

static void print_result(const struct join *join, const struct init_result *result)
{
	if (join->plan.state == INIT_JOIN_IS_MEMBER)
		fputs("This peer belongs to that cluster already.\n", stderr);
	if (result->service_backup[0])
		quote_print(stderr, "The previous configuration is kept as %s/%s",
			    join->options->config, result->service_backup);
	if (join->plan.state == INIT_JOIN_IS_NEW && !is_trusted(join))
		quote_print(stderr,
			    "The cluster ignores changes of this machine until you add \"%s\" to "
			    "consensus.crdt.trusted_peers in service.json on each other peer, "
			    "and restart them.",
			    peerid_text(&join->identity.id).s);
}

static int join_cluster(struct join *join, struct err *e)
{
	const struct options *options = join->options;
	const struct init_options init = { .folder = options->config,
					   .consensus =
					       join->invitation.is_raft ? CONFIG_RAFT : CONFIG_CRDT,
					   .random_ports = options->random_ports,
					   .http_rights = options->http_rights,
					   .owner_only = options->owner_only,
					   .on_demand = options->on_demand,
					   .join = &join->plan };
	struct init_result result;
	struct handshake member;
	int r = inspect_peer(join, e);

#ifdef WITHOUT_RAFT
	if (join->invitation.is_raft)
		return err_set(e, -ENOTSUP,
			       "the cluster is in raft mode, and this pinfs was built without "
			       "raft: install libraft, and build it again");
#endif
	if (r < 0)
		return r;
	r = init_check_variables(&join->invitation, e);
	if (r < 0)
		return r;
	r = init_find_identity(options->config, &join->identity, NULL, e);
	if (r < 0)
		return r;
	if (join->plan.state != INIT_JOIN_IS_MEMBER) {
		r = reach_member(join, &member, e);
		if (r < 0)
			return r;
		print_reached(join, &member);
		r = check_privacy(join, &member, e);
		if (r < 0)
			return r;
	}
	r = config_init(&init, &result, e);
	if (r < 0)
		return r;
	print_result(join, &result);
	return 0;
}

static int run_child(const struct options *options)
{
	struct join join = { .options = options, .known = BUF_INIT(0) };
	struct err e = { 0 };
	int code = EXIT_USAGE;

	join.plan =
	    (struct init_join){ .invitation = &join.invitation, .identity = &join.identity };
	if (read_invitation(&options->invitation, &join.invitation, &e) == 0)
		code = daemon_code_of(join_cluster(&join, &e));
	if (code != EXIT_OK) {
		quote_print(stderr, "pinfs: --join: %s", e.msg);
		fputs("Nothing was changed.\n", stderr);
	}
	if (join.is_foreign)
		print_ways_out(&join);
	identity_clear(&join.identity);
	buf_deinit(&join.known);
	config_free(join.config);
	free(join.data_folder);
	return code;
}

/* Runs in a child process, because a DNS lookup leaves threads behind, and a peer must start in a
 * process without other threads. */
int join_configure(const struct options *options)
{
	const pid_t child = fork();
	int status;

	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGTERM);
		exit(run_child(options));
	}
	if (child < 0 || waitpid(child, &status, 0) < 0) {
		quote_print(stderr, "pinfs: --join: cannot run a process: %s", strerror(errno));
		return EXIT_RUNTIME;
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_RUNTIME;
}
