#include "daemon/config/config.h"
#include "daemon/config/config_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemon/config/conf_tables.h"
#include "daemon/config/home.h"
#include "util/path.h"

#define REAL_DIGITS 15 /* so that 0.3 is written as 0.3 */

static int dump_piece(const char *p, size_t n, void *arg)
{
	return buf_append(arg, p, n);
}

int config_doc_text(const json_t *doc, struct buf *out)
{
	int flags = JSON_INDENT(2) | JSON_REAL_PRECISION(REAL_DIGITS);

	return json_dump_callback(doc, dump_piece, out, (size_t)flags) < 0 ? -ENOMEM : 0;
}

json_t *config_doc_get(json_t *doc, const char *path)
{
	const char *dot = strchr(path, '.');
	char group[CONF_NAME_MAX];

	if (!dot)
		return conf_get(doc, path);
	snprintf(group, sizeof(group), "%.*s", (int)(dot - path), path);
	return conf_get(conf_get(doc, group), dot + 1);
}

int config_doc_put(json_t *doc, const char *path, json_t *section)
{
	const char *dot = strchr(path, '.');
	char group[CONF_NAME_MAX];
	json_t *value;

	if (!dot)
		return json_object_set(doc, path, section) < 0 ? -ENOMEM : 0;
	snprintf(group, sizeof(group), "%.*s", (int)(dot - path), path);
	value = json_object_get(doc, group);
	if (!value) {
		value = json_object();
		if (json_object_set_new(doc, group, value) < 0)
			return -ENOMEM;
	}
	return json_object_set(value, dot + 1, section) < 0 ? -ENOMEM : 0;
}

int config_doc_peername(json_t *cluster)
{
	char host[256] = "";

	if (json_string_length(json_object_get(cluster, "peername")) > 0)
		return 0;
	if (gethostname(host, sizeof(host) - 1) < 0)
		return -errno;
	return json_object_set_new(cluster, "peername", json_string(host)) < 0 ? -ENOMEM : 0;
}

int config_json_public(const struct config *config, struct buf *out)
{
	json_t *doc = json_object(), *section, *shown;
	const struct conf_table *table;
	int r = doc ? 0 : -ENOMEM;

	for (table = conf_tables; table->section && r == 0; table++) {
		section = config_doc_get(config->doc, table->section->path);
		if (!section)
			continue;
		shown = conf_public(table->section, section);
		r = shown ? config_doc_put(doc, table->section->path, shown) : -ENOMEM;
		json_decref(shown);
	}
	if (r == 0)
		r = config_doc_text(doc, out);
	if (r == 0)
		r = buf_byte(out, '\n');
	json_decref(doc);
	return r;
}

int config_identity_public(const struct config *config, struct buf *out)
{
	return buf_printf(out, "{\n    \"id\": \"%s\"\n}\n", peerid_text(&config->identity.id).s);
}

char *config_default_folder(void)
{
	const char *path = getenv("IPFS_CLUSTER_PATH"), *home = getenv("HOME");
	char *expanded;

	if (path && *path)
		return home_expand(path, &expanded, NULL) == 0 ? expanded : strdup(path);
	return home && *home ? path_join(home, ".ipfs-cluster") : NULL;
}

const char *config_option(const char *folder, char out[CONFIG_OPTION_MAX])
{
	const char *variable = getenv("IPFS_CLUSTER_PATH");
	char *by_default = config_default_folder(), word[QUOTE_WORD_MAX];

	out[0] = '\0';
	/* The user's shell may lack the variable that a service has. */
	if ((variable && *variable) || !by_default || strcmp(folder, by_default) != 0)
		snprintf(out, CONFIG_OPTION_MAX, " -o config=%s",
			 quote_shell(folder, word, sizeof(word)));
	free(by_default);
	return out;
}

char *config_resolve_folder(const struct config *config, const char *path)
{
	return path[0] == '/' ? strdup(path) : path_join(config->folder, path);
}

char *go_folder_raft(const struct config *config)
{
	char *path = config_resolve_folder(
	    config, *config->raft.data_folder ? config->raft.data_folder : "raft");
	size_t n = path ? strlen(path) : 0;

	while (n > 1 && path[n - 1] == '/')
		path[--n] = '\0';
	return path;
}
