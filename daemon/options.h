/* The command line: the usual options of FUSE programs, and our own commands. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "daemon/config.h"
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
	const char *mountpoint; /* NULL: the default, ~/pinfs; with --export, a peer's folder */
	const char *config;     /* NULL: the default folder */
	enum config_consensus consensus;
	const char *bootstrap[64]; /* addresses of --bootstrap and --peers */
	size_t n_bootstrap;
	bool force, random_ports, custom_secret;
	const char *http_rights; /* of --init; NULL: not given */
	const char *for_init; /* the last option given that is valid only with --init; NULL: none */
	/* This has the words of --join, which are wiped in argv. It is empty without that option.
	 */
	struct buf invitation;
	unsigned invitation_words; /* The invitation was given in so many arguments. */
	bool on_demand;
	bool no_trust; /* bootstrap peers are not trusted automatically */
	bool foreground, debug, offline, read_only, fresh, salvage;
	bool no_mount;                 /* the HTTP interfaces alone */
	bool by_mount;                 /* called by mount(8), as the options or arguments show */
	char *access, *write, *backup; /* groups; NULL: those of the configuration */
	struct buf fuse;               /* options for libfuse, separated by commas */
	char *expanded_config, *expanded_mountpoint; /* storage for the paths above */
};

/* Parses the command line. -EINVAL: wrong usage, with the reason in @e. Most strings point into
 * @argv, where lists are split in place. Call options_clear also after a failure. */
int options_parse(int argc, char **argv, struct options *ret, struct err *e);
/* Makes the paths of the configuration folder and the mount point absolute. -EINVAL: no folder is
 * given, and there is no default one. */
int options_make_absolute(struct options *o, struct err *e);
void options_clear(struct options *o);
/* Section fuse of @c, overridden by the command line, where both have a value. */
struct fs_config options_fs_config(const struct options *o, const struct config *c);
extern const char options_help[];
