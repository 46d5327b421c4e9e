/*
 * Parses the command line: the usual options of FUSE programs, and the commands of pinfs(1).
 *
 * Threads: parse before any thread exists.
 * Ownership: most strings point into argv. options_clear frees the rest.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemon/config/config.h"
#include "util/buf.h"
#include "util/err.h"

enum command {
	COMMAND_MOUNT,
	COMMAND_INIT,
	COMMAND_CHECK,
	COMMAND_EXPORT,
	COMMAND_VERSION,
	COMMAND_HELP
};

struct options {
	enum command command;
	const char *commit; /* The commit of the build (commit.h). */
	/* The mount point, or NULL for ~/pinfs. With --export, it is instead the folder whose
	 * pinset is printed. */
	const char *mountpoint;
	const char *config; /* The configuration folder, or NULL for the default folder. */
	/* The path of -o archive=, with "~" expanded, or NULL for a peer. This struct owns it. */
	char *archive;
	/* The first argument if it names no folder, or NULL. It is also set after an error, since
	 * the user may have meant a subcommand. */
	const char *label;
	enum config_consensus consensus;
	const char *bootstrap[64]; /* The addresses given with --bootstrap and --peers. */
	size_t n_bootstrap;
	bool force, random_ports, custom_secret;
	bool new_secret; /* --new-secret: replace the secret of an existing configuration. */
	const char *http_rights; /* The value of --http-rights, or NULL if it was not given. */
	enum config_switch owner_only; /* --owner-only or --no-owner-only */
	/* Some options are only valid with --init. This is the name of the last such option on the
	 * command line, or NULL. It is used in the error message if --init is missing. */
	const char *for_init;
	/* The text given to --join, or empty. The text contains the cluster secret, so
	 * options_parse overwrites the original in argv. */
	struct buf invitation;
	/* The number of arguments that made up the invitation. There are several if white space has
	 * split the invitation on the command line. */
	unsigned invitation_words;
	/* --on-demand: the peer stores no copies of pinned content for the cluster, and fetches
	 * content only when it is read. */
	bool on_demand;
	bool no_trust; /* Do not add the bootstrap peers to the trusted peers. */
	/*
	 * Each flag is true if its option was given:
	 * - @foreground (-f): stay in the foreground, and log to the terminal.
	 * - @debug (-d): stay in the foreground, and log every request.
	 * - @offline (-o offline): do not contact Kubo or other peers.
	 * - @read_only (-o ro): mount read-only.
	 * - @fresh (-o fresh): ignore a store that ipfs-cluster-service has left.
	 * - @salvage (-o salvage): import that store even if it is damaged.
	 */
	bool foreground, debug, offline, read_only, fresh, salvage;
	bool no_mount; /* Serve only the HTTP interfaces, without a FUSE mount. */
	bool by_mount; /* True if the arguments show that mount(8) has started pinfs. */
	/* Three Unix groups: @access may read the mount, @write may change pins, and @backup may
	 * use state/ and backups/. They override the settings fuse.access, fuse.write and
	 * fuse.backup. NULL keeps the configured group. */
	char *access, *write, *backup;
	struct buf fuse; /* The options to pass to libfuse, separated by commas. */
	/* Copies of the two paths, with "~" and "$HOME" expanded. This struct owns the copies.
	 * @config and @mountpoint point to them. */
	char *expanded_config, *expanded_mountpoint;
};

/* Parses the command line. This modifies @argv: lists such as "ro,offline" are split in place. Call
 * options_clear afterwards, also after an error. Returns 0, -EINVAL for wrong usage, or another
 * -errno. */
int options_parse(int argc, char **argv, struct options *ret, struct err *e);

/*
 * Sets options->config to the default configuration folder if the command line names no folder.
 * Then makes options->config, options->mountpoint and options->archive absolute paths.
 *
 * Returns 0 or -errno. -EINVAL means that the default folder is needed, but neither
 * IPFS_CLUSTER_PATH nor HOME is set.
 */
int options_make_absolute(struct options *options, struct err *e);

/* Frees the memory that @options owns, and wipes the invitation. */
void options_clear(struct options *options);

/* Returns a copy of the section "fuse" of @config, in which the Unix groups given on the command
 * line replace the configured groups. The strings are borrowed from @options and @config. */
struct fs_config options_fs_config(const struct options *options, const struct config *config);

/* The text that --help prints. */
extern const char options_help[];
