#include "daemon/options.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemon/config/home.h"
#include "types/invitation.h"
#include "util/log.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

const char options_help[] =
    "Usage:\n"
    "  pinfs [-f] [-d] [-o OPTION,...] [--bootstrap ADDR]... [--no-trust] [MOUNTPOINT]\n"
    "                    mount the peer (default mount point: ~/pinfs); a missing folder is\n"
    "                    created, and removed at the end\n"
    "  pinfs --join INVITATION [--on-demand] [OPTION]... [MOUNTPOINT]\n"
    "                    join the cluster of another machine, and mount the peer; there, cat\n"
    "                    peers/invite prints the invitation. With -, it is read from standard "
    "input\n"
    "  pinfs -o archive=PATH [-f] [-d] MOUNTPOINT\n"
    "                    show all snapshots of the backup in PATH as folders, read-only; this\n"
    "                    needs no peer, no configuration and no Kubo\n"
    "  pinfs --init [--force] [--consensus crdt|raft] [--peers ADDR,...]\n"
    "        [--bootstrap ADDR]... [--custom-secret] [--randomports]\n"
    "        [--http-rights mount|all] [--[no-]owner-only] [-o config=DIR]\n"
    "                    create the configuration folder\n"
    "  pinfs --init --new-secret [-o config=DIR]\n"
    "                    give a stopped peer a new cluster secret, which shuts out all other\n"
    "                    machines until they join again\n"
    "  pinfs --check [-o OPTION,...] [MOUNTPOINT]\n"
    "                    check everything that a start needs\n"
    "  pinfs --export [-o OPTION,...] [FOLDER]\n"
    "                    print the pinset of a stopped peer, also of ipfs-cluster-service\n"
    "  pinfs --version | --help\n"
    "\n"
    "Mounting:\n"
    "  -f                stay in the foreground and log to the terminal\n"
    "  -d                like -f, and log every request\n"
    "  --bootstrap ADDR  connect to this peer and trust it in this run; may be repeated\n"
    "  --no-trust        do not trust the peers of --bootstrap\n"
    "  --on-demand       from now on, hold no copies: fetch only what is read\n"
    "  --no-mount        run without the folder, with the HTTP interfaces and the web page\n"
    "                    alone, where FUSE is not permitted\n"
    "  -o config=DIR     configuration folder (default: $IPFS_CLUSTER_PATH or ~/.ipfs-cluster)\n"
    "  -o ro             mount read-only\n"
    "  -o offline        do not contact Kubo or other peers: to read, import or reset the\n"
    "                    pinset of a peer that is stopped\n"
    "  -o fresh          ignore the store of ipfs-cluster-service in the folder\n"
    "  -o salvage        take it over even if it is damaged or removed pins can return\n"
    "  -o access=GROUP   group that may read the mount\n"
    "  -o write=GROUP    group that may change pins\n"
    "  -o backup=GROUP   group that may read and write state/ and backups/\n"
    "  -o allow_other    let other users access the mount; all other options go to libfuse\n"
    "\n"
    "Creating a configuration:\n"
    "  --force           replace service.json and, with --peers, peerstore; dated copies,\n"
    "                    the identity and the pinset are kept\n"
    "  --consensus NAME  crdt (default) or raft\n"
    "  --peers ADDR,...  addresses of other peers, each ending in /p2p/ID\n"
    "  --custom-secret   read the cluster secret from standard input instead of creating one\n"
    "  --randomports     listen on free ports instead of the default ones; without --force,\n"
    "                    change only the ports of an existing service.json\n"
    "  --http-rights mount|all\n"
    "                    what users without a password may do over HTTP: what they may do in\n"
    "                    the mount (default), or all; an existing service.json keeps the rest\n"
    "  --owner-only      keep other accounts out of Kubo, and pages at local names out of\n"
    "                    HTTP, as a new configuration does; --no-owner-only undoes that\n"
    "\n"
    "Exit status: 0 success, 1 failure, 2 wrong usage, 75 folder in use, 78 wrong configuration.\n"
    "Manual: pinfs(1), pinfs-files(7), pinfs-tree(7), pinfs-http(7), pinfs.json(5).\n";

enum {
	OPT_CONSENSUS = 256,
	OPT_BOOTSTRAP,
	OPT_NO_TRUST,
	OPT_NO_MOUNT,
	OPT_JOIN,
	OPT_ON_DEMAND,
	OPT_PEERS,
	OPT_FORCE,
	OPT_RANDOM_PORTS,
	OPT_CUSTOM_SECRET,
	OPT_NEW_SECRET,
	OPT_HTTP_RIGHTS,
	OPT_OWNER_ONLY,
	OPT_NO_OWNER_ONLY,
	OPT_COMMAND /* and an enum command */
};

static const struct option long_options[] = {
	{ "init", no_argument, NULL, OPT_COMMAND + COMMAND_INIT },
	{ "consensus", required_argument, NULL, OPT_CONSENSUS },
	{ "bootstrap", required_argument, NULL, OPT_BOOTSTRAP },
	{ "no-trust", no_argument, NULL, OPT_NO_TRUST },
	{ "no-mount", no_argument, NULL, OPT_NO_MOUNT },
	{ "join", required_argument, NULL, OPT_JOIN },
	{ "on-demand", no_argument, NULL, OPT_ON_DEMAND },
	{ "peers", required_argument, NULL, OPT_PEERS },
	{ "force", no_argument, NULL, OPT_FORCE },
	{ "randomports", no_argument, NULL, OPT_RANDOM_PORTS },
	{ "custom-secret", no_argument, NULL, OPT_CUSTOM_SECRET },
	{ "new-secret", no_argument, NULL, OPT_NEW_SECRET },
	{ "http-rights", required_argument, NULL, OPT_HTTP_RIGHTS },
	{ "owner-only", no_argument, NULL, OPT_OWNER_ONLY },
	{ "no-owner-only", no_argument, NULL, OPT_NO_OWNER_ONLY },
	{ "check", no_argument, NULL, OPT_COMMAND + COMMAND_CHECK },
	{ "export", no_argument, NULL, OPT_COMMAND + COMMAND_EXPORT },
	{ "version", no_argument, NULL, OPT_COMMAND + COMMAND_VERSION },
	{ "help", no_argument, NULL, OPT_COMMAND + COMMAND_HELP },
	{ 0 },
};

/* Whether the option is one that mount(8) and fstab pass to every file system, and that libfuse
 * does not accept. "nonempty" is of libfuse 2, whose lines in fstab remain. */
static bool is_for_mount_only(const char *opt)
{
	static const char *const words[] = {
		"rw",       "defaults",   "auto",     "noauto",   "user",        "nouser",
		"users",    "group",      "owner",    "nofail",   "_netdev",     "silent",
		"relatime", "norelatime", "diratime", "lazytime", "strictatime", "nolazytime",
		"loud",     "nodiratime", "nonempty",
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (strcmp(opt, words[i]) == 0)
			return true;
	return strncmp(opt, "x-", 2) == 0 || strncmp(opt, "comment=", 8) == 0;
}

static char *value_of(char *opt, const char *key)
{
	size_t n = strlen(key);

	return strncmp(opt, key, n) == 0 && opt[n] == '=' ? opt + n + 1 : NULL;
}

static int take_config(struct options *options, const char *folder, struct err *e)
{
	int r;

	if (!*folder)
		return err_set(e, -EINVAL, "-o config= requires a folder");
	free(options->expanded_config);
	options->expanded_config = NULL;
	r = home_expand(folder, &options->expanded_config, e);
	options->config = options->expanded_config;
	return r;
}

static int take_archive(struct options *options, const char *path, struct err *e)
{
	if (!*path)
		return err_set(e, -EINVAL,
			       "-o archive= requires the folder of a backup, as in %s -o "
			       "archive=/mnt/usb/pinfs ~/old",
			       program_command());
	free(options->archive);
	options->archive = NULL;
	return home_expand(path, &options->archive, e);
}

static int take_option(struct options *options, char *opt, struct err *e)
{
	char *value;
	int r = 0;

	if ((value = value_of(opt, "config")))
		r = take_config(options, value, e);
	else if ((value = value_of(opt, "archive")) || strcmp(opt, "archive") == 0)
		r = take_archive(options, value ? value : "", e);
	else if ((value = value_of(opt, "access")))
		options->access = value;
	else if ((value = value_of(opt, "write")))
		options->write = value;
	else if ((value = value_of(opt, "backup")))
		options->backup = value;
	else if (strcmp(opt, "offline") == 0)
		options->offline = true;
	else if (strcmp(opt, "ro") == 0)
		options->read_only = true;
	else if (strcmp(opt, "fresh") == 0)
		options->fresh = true;
	else if (strcmp(opt, "salvage") == 0)
		options->salvage = true;
	else if (is_for_mount_only(opt))
		options->by_mount = true;
	else if (*opt)
		r = buf_printf(&options->fuse, "%s%s", options->fuse.len ? "," : "", opt);
	return r;
}

static int take_consensus(struct options *options, const char *name, struct err *e)
{
	if (strcmp(name, "crdt") == 0)
		options->consensus = CONFIG_CRDT;
#ifdef WITHOUT_RAFT
	else if (strcmp(name, "raft") == 0)
		return err_set(e, -ENOTSUP,
			       "this pinfs was built without raft: use --consensus crdt");
#endif
	else if (strcmp(name, "raft") == 0)
		options->consensus = CONFIG_RAFT;
	else
		return err_set(e, -EINVAL, "--consensus must be crdt or raft, not \"%s\"", name);
	return 0;
}

static int take_bootstrap(struct options *options, const char *addr, struct err *e)
{
	if (options->n_bootstrap == sizeof(options->bootstrap) / sizeof(*options->bootstrap))
		return err_set(e, -EINVAL, "too many peer addresses: the limit is %zu",
			       sizeof(options->bootstrap) / sizeof(*options->bootstrap));
	options->bootstrap[options->n_bootstrap++] = addr;
	return 0;
}

/* Splits the list in place: at commas, and the addresses between two commas at spaces. */
static int take_peers(struct options *options, char *list, struct err *e)
{
	char *part, *one;
	int r = 0;

	if (!*list) /* an empty variable of a script */
		return 0;
	while (r == 0 && (part = strsep(&list, ","))) {
		char *save = NULL;

		one = strtok_r(part, " \t\r\n", &save);
		if (!one) /* an empty address, which its user reports */
			r = take_bootstrap(options, "", e);
		for (; r == 0 && one; one = strtok_r(NULL, " \t\r\n", &save))
			r = take_bootstrap(options, one, e);
	}
	return r;
}

/* Chats break long words, so the arguments that follow count too, until the invitation is complete.
 * Each is overwritten, because ps shows the arguments. */
static int take_invitation(struct options *options, int argc, char **argv, struct err *e)
{
	int r = options->invitation.data ? -EEXIST
					 : buf_reserve(&options->invitation, INVITATION_INPUT_MAX);

	if (r == -EEXIST)
		return err_set(e, -EINVAL, "option --join can be given only once");
	for (char *word = optarg; r == 0; word = argv[optind++]) {
		r = buf_str(&options->invitation, word);
		options->invitation_words++;
		memset(word, 'x', strlen(word));
		if (optind == argc || argv[optind][0] == '-' || strchr(argv[optind], '/') ||
		    !invitation_is_cut((const char *)options->invitation.data,
				       options->invitation.len))
			break;
	}
	if (r < 0)
		return err_sys(e, r, "option --join");
	return options->invitation.len > 0
		   ? 0
		   : err_set(e, -EINVAL, "option --join requires an invitation");
}

/* The invitation decides what these options would. */
static int check_joining(const struct options *options, struct err *e)
{
	const bool configures =
	    options->command == COMMAND_MOUNT || options->command == COMMAND_INIT;

	if (options->command == COMMAND_HELP || options->command == COMMAND_VERSION)
		return 0;
	if (!configures && (options->invitation.len > 0 || options->on_demand))
		return err_set(e, -EINVAL, "option %s is valid only for a start, or with --init",
			       options->on_demand ? "--on-demand" : "--join");
	if (options->invitation.len > 0 &&
	    (options->n_bootstrap > 0 || options->custom_secret || options->force ||
	     options->consensus == CONFIG_RAFT || options->offline || options->read_only))
		return err_set(
		    e, -EINVAL,
		    "option --join cannot be used with --bootstrap, --peers, --consensus, "
		    "--custom-secret, --force, -o offline or -o ro");
	return 0;
}

/* The other options would choose the secret too, or replace all settings. */
static int check_new_secret(const struct options *options, struct err *e)
{
	if (options->command == COMMAND_INIT &&
	    (options->custom_secret || options->invitation.len > 0 || options->force ||
	     options->n_bootstrap > 0))
		return err_set(e, -EINVAL,
			       "option --new-secret cannot be used with --custom-secret, --join, "
			       "--force, --peers or --bootstrap; leave those out");
	return 0;
}

/* The view of an archive is no peer. */
static int check_view(const struct options *options, struct err *e)
{
	if (options->command == COMMAND_HELP || options->command == COMMAND_VERSION)
		return 0;
	if (options->command != COMMAND_MOUNT || options->invitation.len > 0 ||
	    options->n_bootstrap > 0 || options->no_trust || options->on_demand ||
	    options->no_mount || options->fresh || options->salvage || options->access ||
	    options->write || options->backup)
		return err_set(
		    e, -EINVAL,
		    "-o archive= only shows a backup, and starts no peer, so it takes no "
		    "other command and no option of a peer; leave those out");
	if (!options->mountpoint)
		return err_set(
		    e, -EINVAL,
		    "-o archive= requires a mount point; add a new or empty folder, such "
		    "as ~/old");
	return 0;
}

/* Returns the end of the first option in @list. The name of a disk can have a comma, so the value
 * of archive= is the longest one that exists. */
static char *find_option_end(char *list)
{
	const char *path = value_of(list, "archive");
	char *first = strchrnul(list, ','), *end = strchr(list, '\0');

	for (; path && end > first; end = memrchr(list, ',', (size_t)(end - list))) {
		struct path tried;

		snprintf(tried.s, sizeof(tried.s), "%.*s", (int)(end - path), path);
		if (access(tried.s, F_OK) == 0)
			return end;
	}
	return first;
}

/* Splits the list in place; it lives as long as argv. */
static int take_options(struct options *options, char *list, struct err *e)
{
	int r = 0;

	while (r == 0 && *list) {
		char *option = list, *end = find_option_end(list);

		list = *end ? end + 1 : end;
		*end = '\0';
		r = *option ? take_option(options, option, e) : 0;
	}
	return r;
}

static int take_flag(struct options *options, int flag, struct err *e)
{
	switch (flag) {
	case 'f':
		options->foreground = true;
		return 0;
	case 'd':
		options->foreground = options->debug = true;
		return 0;
	case 's': /* single-threaded mode of libfuse, the only one here */
		return 0;
	case 'o':
		return take_options(options, optarg, e);
	case 'h':
		options->command = COMMAND_HELP;
		return 0;
	case 'V':
		options->command = COMMAND_VERSION;
		return 0;
	case OPT_BOOTSTRAP: /* also valid with --init */
		return take_peers(options, optarg, e);
	case OPT_NO_TRUST:
		options->no_trust = true;
		return 0;
	case OPT_NO_MOUNT:
		options->no_mount = true;
		return 0;
	case OPT_ON_DEMAND:
		options->on_demand = true;
		return 0;
	case OPT_CONSENSUS:
		options->for_init = "--consensus";
		return take_consensus(options, optarg, e);
	case OPT_PEERS:
		options->for_init = "--peers";
		return take_peers(options, optarg, e);
	case OPT_FORCE:
		options->for_init = "--force";
		options->force = true;
		return 0;
	case OPT_RANDOM_PORTS:
		options->for_init = "--randomports";
		options->random_ports = true;
		return 0;
	case OPT_CUSTOM_SECRET:
		options->for_init = "--custom-secret";
		options->custom_secret = true;
		return 0;
	case OPT_NEW_SECRET:
		options->for_init = "--new-secret";
		options->new_secret = true;
		return 0;
	case OPT_OWNER_ONLY:
		options->for_init = "--owner-only";
		options->owner_only = CONFIG_ON;
		return 0;
	case OPT_NO_OWNER_ONLY:
		options->for_init = "--no-owner-only";
		options->owner_only = CONFIG_OFF;
		return 0;
	case OPT_HTTP_RIGHTS:
		options->for_init = "--http-rights";
		options->http_rights = optarg;
		return strcmp(optarg, "mount") == 0 || strcmp(optarg, "all") == 0
			   ? 0
			   : err_set(e, -EINVAL, "--http-rights: must be mount or all");
	default:
		options->command = (enum command)(flag - OPT_COMMAND);
		return 0;
	}
}

/* Reports the option that getopt rejected. @word: the argument that contains it. */
static int refuse_flag(int flag, const char *word, struct err *e)
{
	char name[256], letter[] = { '-', (char)optopt, '\0' };
	bool one_letter = optopt > 0 && optopt < OPT_CONSENSUS;

	if (one_letter)
		word = letter;
	log_quote(word, one_letter ? strlen(word) : strcspn(word, "="), name, sizeof(name));
	if (flag == ':')
		return err_set(e, -EINVAL, "option %s requires an argument", name);
	if (optopt >= OPT_CONSENSUS)
		return err_set(e, -EINVAL, "option %s takes no argument", name);
	return err_set(e, -EINVAL, "unknown option %s", name);
}

/* Two names without a slash are a command of ipfs-cluster-service or ipfs-cluster-ctl, unless the
 * first one is a configuration folder. mount(8) passes any name before an absolute mount point. */
static int take_source(struct options *options, const char *source, const char *mountpoint,
		       struct err *e)
{
	char command[256];

	if (strpbrk(source, "/~") || access(path_in(source, CONFIG_FILE).s, F_OK) == 0 ||
	    errno == EACCES)
		return options->config ? 0 : take_config(options, source, e);
	options->label = source;
	if (strpbrk(mountpoint, "/~"))
		return 0;
	log_quote(source, strlen(source), command, sizeof(command));
	return err_set(e, -EINVAL,
		       "%s is neither a command of pinfs nor a configuration folder. To export the "
		       "pinset of a stopped peer, run %s --export > pins.json. To replace or "
		       "remove all its pins, run %s -o offline ~/pinfs, and then cp pins.json "
		       "~/pinfs/state/import, or rm -r ~/pinfs/state",
		       command, program_command(), program_command());
}

/* A name without a slash, of a folder that does not exist, is a command of ipfs-cluster-service. */
static int check_word(const char *word, struct err *e)
{
	const char *program = program_command();
	char name[QUOTE_WORD_MAX];

	if (!*word || strchr(word, '/') || strcmp(word, "pinfs") == 0 || access(word, F_OK) == 0 ||
	    errno != ENOENT)
		return 0;
	if (invitation_is_in(word, strlen(word)))
		return err_set(e, -EINVAL, "an invitation needs the option --join before it");
	quote_shell(word, name, sizeof(name));
	return err_set(e, -EINVAL,
		       "%s is neither a command of pinfs nor a folder here. %s alone starts the "
		       "peer, %s --version prints the version, and %s --help lists the "
		       "options. To mount on a new folder of this name, run %s ./%s",
		       name, program, program, program, program, name);
}

/* One argument is the mount point; two are a source and the mount point. */
static int take_arguments(struct options *options, int argc, char **argv, struct err *e)
{
	bool mounts = options->command == COMMAND_MOUNT || options->command == COMMAND_CHECK;
	int n = argc - optind, most = mounts ? 2 : options->command == COMMAND_EXPORT, r = 0;
	char surplus[256];

	if (options->for_init && options->command != COMMAND_INIT)
		return err_set(e, -EINVAL, "option %s is valid only with --init",
			       options->for_init);
	if (options->no_mount && (n > 0 || options->offline))
		return err_set(e, -EINVAL,
			       "--no-mount leaves only HTTP, so it cannot be used with %s",
			       n > 0 ? "a mount point" : "-o offline");
	if (mounts && n > 1)
		r = take_source(options, argv[optind], argv[optind + 1], e);
	if (r == 0 && n > most)
		return err_set(e, -EINVAL, "unexpected argument %s",
			       log_quote(argv[optind + most], strlen(argv[optind + most]), surplus,
					 sizeof(surplus)));
	options->by_mount |= n == 2;
	if (r == 0 && n > 0)
		r = home_expand(argv[argc - 1], &options->expanded_mountpoint, e);
	options->mountpoint = options->expanded_mountpoint;
	if (r < 0 || !mounts || n == 0 || options->archive)
		return r;
	r = check_word(options->mountpoint, e);
	if (r < 0 && n == 1)
		options->label = argv[optind];
	return r;
}

int options_parse(int argc, char **argv, struct options *ret, struct err *e)
{
	int flag, r = 0;

	*ret = (struct options){ .fuse = BUF_INIT(4096),
				 .invitation = BUF_INIT(INVITATION_INPUT_MAX) };
	opterr = 0;
	optind = 0; /* 0 also resets the state of an earlier parse */
	while (r == 0 && (flag = getopt_long(argc, argv, ":fdso:hV", long_options, NULL)) != -1) {
		if (flag == '?' || flag == ':')
			r = refuse_flag(flag, argv[optind - 1], e);
		else if (flag == OPT_JOIN)
			r = take_invitation(ret, argc, argv, e);
		else
			r = take_flag(ret, flag, e);
	}
	if (r == 0)
		r = check_joining(ret, e);
	if (r == 0)
		r = take_arguments(ret, argc, argv, e);
	if (r == 0 && ret->new_secret)
		r = check_new_secret(ret, e);
	if (r == 0 && ret->archive)
		r = check_view(ret, e);
	if (r == 0)
		r = buf_terminate(&ret->fuse);
	return r;
}

static int make_absolute(char **path, struct err *e)
{
	char *folder, *joined;

	if (!*path || **path == '/' || **path == '\0')
		return 0;
	folder = get_current_dir_name();
	joined = folder ? path_join(folder, *path) : NULL;
	free(folder);
	if (!joined)
		return err_sys(e, -errno, "%s", *path);
	free(*path);
	*path = joined;
	return 0;
}

int options_make_absolute(struct options *options, struct err *e)
{
	int r;

	if (!options->expanded_config)
		options->expanded_config = config_default_folder();
	/* --export can be given another folder, and the view of an archive needs none. */
	if (!options->expanded_config && options->command != COMMAND_EXPORT && !options->archive)
		return err_set(e, -EINVAL,
			       "neither IPFS_CLUSTER_PATH nor HOME is set: give -o config=DIR");
	r = make_absolute(&options->expanded_config, e);
	if (r == 0)
		r = make_absolute(&options->expanded_mountpoint, e);
	if (r == 0)
		r = make_absolute(&options->archive, e);
	options->config = options->expanded_config;
	options->mountpoint = options->expanded_mountpoint;
	return r;
}

struct fs_config options_fs_config(const struct options *options, const struct config *config)
{
	struct fs_config fs = config->fs;

	fs.access = options->access ? options->access : fs.access;
	fs.write = options->write ? options->write : fs.write;
	fs.backup = options->backup ? options->backup : fs.backup;
	return fs;
}

void options_clear(struct options *options)
{
	free(options->expanded_config);
	free(options->expanded_mountpoint);
	free(options->archive);
	buf_deinit(&options->fuse);
	buf_wipe(&options->invitation);
}
