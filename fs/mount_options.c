/* Combines our mount options with those of the configuration and of the command line. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/safety/rights.h"
#include "fs/internal.h"
#include "fs/session.h"
#include "util/utf8.h"

#define SOURCE_MAX 200 /* bytes of the peer's name shown in the mount table */

static int add_arg(struct fuse_args *args, const char *flag, const char *value)
{
	char *text = NULL;
	int r = asprintf(&text, "%s%s", flag, value) < 0 || fuse_opt_add_arg(args, text) < 0
		    ? -ENOMEM
		    : 0;

	free(text);
	return r;
}

/* Adds the peer's name as the source of the mount. Within a list of options, libfuse removes
 * backslashes, and a comma after one belongs to the name. */
static int add_source(struct fuse_args *args, const char *peername)
{
	struct buf text = BUF_INIT(0);
	size_t n = strlen(peername);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n && i < SOURCE_MAX;) {
		size_t len = utf8_len((const uint8_t *)peername + i, n - i);

		if (strchr(",\\", peername[i]))
			r = buf_byte(&text, '\\');
		if (r == 0 && (len == 0 || (uint8_t)peername[i] < ' ' || peername[i] == 0x7f))
			r = buf_byte(&text, '?');
		else if (r == 0)
			r = buf_append(&text, peername + i, len);
		i += len ? len : 1;
	}
	if (r == 0)
		r = buf_terminate(&text);
	if (r == 0)
		r = add_arg(args, "-ofsname=pinfs:", (const char *)text.data);
	buf_deinit(&text);
	return r;
}

static int mount_args(const struct fs_options *opt, struct fuse_args *args)
{
	int r = add_arg(args, "", "pinfs");

	if (r < 0)
		return r;
	if (opt->peername) {
		r = add_source(args, opt->peername);
		if (r < 0)
			return r;
	}
	r = add_arg(args, "-o", "subtype=pinfs,default_permissions,nosuid,nodev,noatime");
	if (r < 0)
		return r;
	for (size_t i = 0; opt->config && i < opt->config->mount_options.n; i++) {
		r = add_arg(args, "-o", opt->config->mount_options.v[i]);
		if (r < 0)
			return r;
	}
	if (opt->fuse_options && *opt->fuse_options) {
		r = add_arg(args, "-o", opt->fuse_options);
		if (r < 0)
			return r;
	}
	if (opt->read_only) {
		r = add_arg(args, "-o", "ro");
		if (r < 0)
			return r;
	}
	return opt->debug ? add_arg(args, "", "-d") : 0;
}

/* ---- access by other users ---- */

struct allowed {
	int other, root; /* whether the options include allow_other, or allow_root */
};

static int find_allowed(const struct fs_options *opt, struct allowed *ret, struct err *e)
{
	static const struct fuse_opt known[] = {
		{ "allow_other", offsetof(struct allowed, other), 1 },
		{ "allow_root", offsetof(struct allowed, root), 1 },
		FUSE_OPT_END,
	};
	struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
	int r = mount_args(opt, &args);

	*ret = (struct allowed){ 0 };
	if (r == 0 && fuse_opt_parse(&args, ret, known, NULL) < 0)
		r = -ENOMEM;
	fuse_opt_free_args(&args);
	return r < 0 ? err_sys(e, r, "cannot build the mount options") : 0;
}

bool fs_admits_others(const struct fs_options *opt)
{
	struct allowed allowed;

	return find_allowed(opt, &allowed, NULL) == 0 && (allowed.other || allowed.root);
}

/* Without a mount, the option access needs no allow_other, which only the kernel enforces. */
int fs_find_rights(const struct fs_options *opt, struct rights *ret, struct err *e)
{
	const char *const groups[RIGHT_NR] = { [RIGHT_READ] = opt->config->access,
					       [RIGHT_WRITE] = opt->config->write,
					       [RIGHT_BACKUP] = opt->config->backup };
	struct allowed allowed;
	int r = find_allowed(opt, &allowed, e);

	return r < 0 ? r
		     : rights_init(groups,
				   allowed.other || (!opt->mountpoint && *opt->config->access), ret,
				   e);
}

/* fusermount3 refuses allow_other and allow_root to ordinary users unless /etc/fuse.conf has a line
 * for them. */
static bool may_allow(void)
{
	bool allowed = geteuid() == 0;
	FILE *file = allowed ? NULL : fopen("/etc/fuse.conf", "re");
	char line[256];

	while (file && fgets(line, sizeof(line), file))
		allowed |= strncmp(line, "user_allow_other", strlen("user_allow_other")) == 0;
	if (file)
		fclose(file);
	return allowed;
}

int fs_check_allow_other(const struct fs_options *opt, struct err *e)
{
	struct allowed asked;
	int r = find_allowed(opt, &asked, e);

	if (r < 0)
		return r;
	if (!(asked.other || asked.root) || may_allow())
		return 0;
	return err_set(e, -EPERM, "option %s requires the line user_allow_other in /etc/fuse.conf",
		       asked.other ? "allow_other" : "allow_root");
}

int fs_check_groups(const struct fs_options *opt, struct err *e)
{
	const struct fs_config *cfg = opt->config;
	struct allowed asked;
	int r = find_allowed(opt, &asked, e);

	if (r < 0)
		return r;
	if (asked.other || !(*cfg->access || *cfg->write || *cfg->backup))
		return 0;
	return err_set(e, -EPERM,
		       "the groups of the options access, write and backup cannot enter the "
		       "mount: add -o allow_other");
}

/* ---- the session ---- */

int mount_session(const struct fs_options *opt, void *arg, struct fuse_session **ret, struct err *e)
{
	struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
	int r = mount_args(opt, &args);

	if (r < 0)
		err_sys(e, r, "cannot build the mount options");
	else
		r = session_new(&args, &fs_lowlevel_ops, arg, ret, e);
	fuse_opt_free_args(&args);
	return r;
}

int fs_check_options(const struct fs_options *opt, struct err *e)
{
	struct fuse_session *se = NULL;
	int r = mount_session(opt, NULL, &se, e);

	if (r == 0)
		fuse_session_destroy(se);
	return r;
}
