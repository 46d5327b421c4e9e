#include "daemon/warnings.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "fs/fs.h"
#include "util/container.h"
#include "util/path.h"
#include "util/program.h"

#define TEXT_MAX (PATH_MAX + 2 * QUOTE_WORD_MAX)

struct warnings {
	const struct config *config;
	int (*each)(void *arg, const char *what, const char *text);
	void *arg;
};

/* No error, since secrets in containers are often mounted with such modes. */
static int warn_of_secret(const struct warnings *warnings, const char *name)
{
	const struct path path = path_in(warnings->config->folder, name);
	char text[TEXT_MAX], word[QUOTE_WORD_MAX];
	struct stat st;

	if (stat(path.s, &st) < 0 || !(st.st_mode & (S_IRGRP | S_IROTH)))
		return 0;
	snprintf(text, sizeof(text), "%s can be read by other users: chmod 600 %s", path.s,
		 quote_shell(path.s, word, sizeof(word)));
	return warnings->each(warnings->arg, "secrets", text);
}

/* Whether all users of the machine have all rights there. The mode of a Unix socket protects it. */
static bool is_open(const struct http_config *http)
{
	for (size_t i = 0; http->enabled && http->credentials.n == 0 && i < http->listen.n; i++)
		if (multiaddr_first(&http->listen.v[i]) != MULTIADDR_UNIX)
			return true;
	return false;
}

static int warn_of_http(const struct warnings *warnings)
{
	const struct config *config = warnings->config;
	const struct {
		const struct http_config *config;
		const char *name;
	} all[] = { { &config->restapi, "api.restapi" },
		    { &config->pinsvcapi, "api.pinsvcapi" },
		    { &config->ipfsproxy, "api.ipfsproxy" } };
	char names[64] = "", text[TEXT_MAX], option[CONFIG_OPTION_MAX];
	bool has_password = false;

	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		size_t n = strlen(names);

		has_password |= all[i].config->credentials.n > 0;
		if (is_open(all[i].config))
			snprintf(names + n, sizeof(names) - n, "%s%s", n ? ", " : "", all[i].name);
	}
	if (!*names || strcmp(config->fs.http_rights, "mount") == 0 ||
	    (strcmp(config->fs.http_rights, "all") == 0 && !has_password))
		return 0;
	snprintf(text, sizeof(text),
		 "all users of this machine can read and change pins over HTTP without a password "
		 "(%s); to give them only the rights that they have in the mount, stop pinfs, run "
		 "%s --init --http-rights mount%s, and start it again",
		 names, program_command(), config_option(config->folder, option));
	return warnings->each(warnings->arg, "HTTP", text);
}

static int warn_of_groups(const struct warnings *warnings, const struct options *options)
{
	const struct fs_config fs_config = options_fs_config(options, warnings->config);
	const struct fs_options fs_options = { .config = &fs_config,
					       .fuse_options = (const char *)options->fuse.data };
	struct err e;

	return fs_check_groups(&fs_options, &e) < 0
		   ? warnings->each(warnings->arg, "mount options", e.msg)
		   : 0;
}

int warnings_each(const struct options *options, const struct config *config,
		  int (*each)(void *arg, const char *what, const char *text), void *arg)
{
	const struct warnings warnings = { config, each, arg };
	int r = warn_of_secret(&warnings, CONFIG_FILE);

	if (r == 0)
		r = warn_of_secret(&warnings, CONFIG_IDENTITY_FILE);
	if (r == 0 && !options->no_mount)
		r = warn_of_groups(&warnings, options);
	return r < 0 || options->offline ? r : warn_of_http(&warnings);
}
