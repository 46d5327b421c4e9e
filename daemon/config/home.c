#include "daemon/config/home.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/log.h"

/* Returns the home folder of a user, or NULL if it is unknown. The string is borrowed from the
 * environment or the user database. */
static const char *home_of(const char *user, size_t n)
{
	const char *home = getenv("HOME");
	struct passwd *account;
	char name[256];

	if (n == 0 && home && *home)
		return home;
	if (n >= sizeof(name))
		return NULL;
	memcpy(name, user, n);
	name[n] = '\0';
	account = n == 0 ? getpwuid(getuid()) : getpwnam(name);
	return account ? account->pw_dir : NULL;
}

/* Returns the length of the first part of @path if it stands for a home folder, otherwise 0. */
static size_t prefix_len(const char *path)
{
	static const char *const names[] = { "$HOME", "${HOME}" };
	size_t n = strcspn(path, "/");

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strlen(names[i]) == n && strncmp(path, names[i], n) == 0)
			return n;
	return path[0] == '~' ? n : 0;
}

int home_expand(const char *path, char **ret, struct err *e)
{
	size_t n = prefix_len(path);
	size_t user_len = path[0] == '~' ? n - 1 : 0;
	const char *home = n > 0 ? home_of(path + 1, user_len) : NULL;
	char shown[256], *expanded = NULL;

	if (n > 0 && home && asprintf(&expanded, "%s%s", home, path + n) < 0)
		return err_sys(e, -ENOMEM, "%s", path);
	if (expanded && (access(expanded, F_OK) == 0 || access(path, F_OK) < 0)) {
		*ret = expanded;
		return 0;
	}
	free(expanded);
	if (n > 0 && !home && access(path, F_OK) < 0)
		return err_set(e, -EINVAL,
			       "%s: there is no such user, or the user has no home folder",
			       log_quote(path, strlen(path), shown, sizeof(shown)));
	*ret = strdup(path);
	return *ret ? 0 : err_sys(e, -ENOMEM, "%s", path);
}
