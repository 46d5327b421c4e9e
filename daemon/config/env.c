#include "daemon/config/env.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemon/config/conf_tables.h"
#include "util/log.h"
#include "util/spelling.h"

#define PREFIX "CLUSTER_"

static size_t skip_blank(const char *text)
{
	size_t n = 0;

	for (;;) {
		if (isspace((unsigned char)text[n]))
			n++;
		else if (strncmp(text + n, "\xef\xbb\xbf", 3) == 0)
			n += 3;
		else
			return n;
	}
}

/* Trims the value in place, so that no allocation can fail. A value of spaces only is kept: for
 * lists it means an empty list, as in ipfs-cluster-service; for other keys it is an error. */
static void trim(char *value)
{
	size_t skip = skip_blank(value), n = strlen(value + skip);

	if (*value && value[strspn(value, " ")] == '\0')
		return;
	while (n > 0 && isspace((unsigned char)value[skip + n - 1]))
		n--;
	/* Docker passes the quotation marks of CLUSTER_SECRET="..." as a part of the value. */
	if (n >= 2 && strchr("\"'", value[skip]) && value[skip + n - 1] == value[skip]) {
		skip++;
		n -= 2;
	}
	memmove(value, value + skip, n);
	value[n] = '\0';
}

void env_clean(void)
{
	for (char **entry = environ; entry && *entry;) {
		char *value = strchr(*entry, '='), name[CONF_NAME_MAX];

		if (!value || (strncmp(*entry, PREFIX, strlen(PREFIX)) != 0 &&
			       strncmp(*entry, "IPFS_CLUSTER_PATH=", 18) != 0)) {
			entry++;
			continue;
		}
		trim(value + 1);
		if (value[1] || value - *entry >= (ptrdiff_t)sizeof(name)) {
			entry++;
			continue;
		}
		memcpy(name, *entry, (size_t)(value - *entry));
		name[value - *entry] = '\0';
		unsetenv(name); /* the next entry moves to this place */
	}
}

/* ---- unknown names ---- */

struct search {
	const char *name; /* name of the variable that is set */
	bool known;
	char closest[CONF_NAME_MAX];
	size_t distance;
};

static void compare(void *arg, const char *known)
{
	struct search *search = arg;
	size_t edits, n = strlen(known);
	bool is_prefix = known[n - 1] == '_'; /* see conf_each_env */

	search->known |= strncmp(search->name, known, is_prefix ? n : n + 1) == 0;
	edits = spelled_distance(search->name, strlen(search->name), known);
	if (search->known || is_prefix || edits >= search->distance)
		return;
	search->distance = edits;
	snprintf(search->closest, sizeof(search->closest), "%s", known);
}

static void search_known(struct search *search)
{
	/* The variables of the identity, and one of ipfs-cluster-ctl. */
	static const char *const others[] = { "CLUSTER_ID", "CLUSTER_PRIVATEKEY",
					      "CLUSTER_CREDENTIALS" };

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		compare(search, others[i]);
	/* first the sections with an effect: of equally similar names, the first wins */
	for (int idle = 0; idle < 2; idle++)
		for (const struct conf_table *table = conf_tables; table->section; table++)
			if ((table->base == CONF_NO_STRUCT) == idle)
				conf_each_env(table->section, compare, search);
}

/* Kubernetes sets variables with the addresses of each service in every container. For a service
 * named "cluster" they begin with CLUSTER_ too. */
static bool is_service_link(const char *name, const char *value)
{
	return strstr(name, "_SERVICE_HOST") || strstr(name, "_SERVICE_PORT") ||
	       strstr(name, "_PORT_") || strstr(value, "://");
}

static void check_name(const char *entry, void (*warn)(void *arg, const char *msg), void *arg)
{
	struct search search = { .distance = SIZE_MAX };
	const char *value = strchr(entry, '=');
	char name[CONF_NAME_MAX], shown[CONF_NAME_MAX + 8], msg[3 * CONF_NAME_MAX];

	if (!value || strncmp(entry, PREFIX, strlen(PREFIX)) != 0)
		return;
	snprintf(name, sizeof(name), "%.*s", (int)(value - entry), entry);
	search.name = name;
	search_known(&search);
	if (search.known || is_service_link(name, value + 1))
		return;
	log_quote(name, strlen(name), shown, sizeof(shown));
	if (search.closest[0])
		snprintf(msg, sizeof(msg), "unknown variable %s, ignored; did you mean %s?", shown,
			 search.closest);
	else
		snprintf(msg, sizeof(msg), "unknown variable %s, ignored", shown);
	warn(arg, msg);
}

void env_check_names(void (*warn)(void *arg, const char *msg), void *arg)
{
	for (char **entry = environ; entry && *entry; entry++)
		check_name(*entry, warn, arg);
}
