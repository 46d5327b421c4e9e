#include "daemon/config/config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "daemon/config/conf_tables.h"
#include "daemon/config/config_internal.h"
#include "daemon/config/home.h"
#include "util/path.h"
#define LOG_AREA "config"
#include "util/log.h"
#include "util/program.h"

/* Whether @name is a member of service.json that contains several sections, such as "consensus". */
static bool is_group(const char *name)
{
	size_t n = strlen(name);

	for (const struct conf_table *table = conf_tables; table->section; table++)
		if (strncasecmp(table->section->path, name, n) == 0 &&
		    table->section->path[n] == '.')
			return true;
	return false;
}

static int check_groups(json_t *in, const struct conf_source *src, struct err *e)
{
	const char *key;
	json_t *value;

	json_object_foreach (in, key, value)
		if (is_group(key) && !json_is_object(value) && !json_is_null(value))
			return err_set(e, -EINVAL, "%s: %s: must be an object", src->file, key);
	return 0;
}

static void warn_unknown(const struct conf_source *src, const char *group, const char *name)
{
	char msg[CONF_NAME_MAX + 128], shown[80];

	snprintf(msg, sizeof(msg), "%s: %.32s%s%s: unknown section, ignored", src->file, group,
		 *group ? "." : "", log_quote(name, strlen(name), shown, sizeof(shown)));
	src->warn(src->arg, msg);
}

/* "state" is a section of old versions of ipfs-cluster-service, without components. */
static void warn_of_unknown(json_t *in, const struct conf_source *src)
{
	static const char *const alone[] = { "source", "cluster", "fuse", "state" };
	const char *key, *name;
	json_t *value, *component;

	json_object_foreach (in, key, value) {
		bool known = is_group(key);

		json_object_foreach (known ? value : NULL, name, component) {
			char path[CONF_NAME_MAX];

			snprintf(path, sizeof(path), "%.32s.%.64s", key, name);
			if (!conf_table_find(path))
				warn_unknown(src, key, name);
		}
		for (size_t i = 0; i < sizeof(alone) / sizeof(alone[0]); i++)
			known |= strcasecmp(key, alone[i]) == 0;
		if (!known)
			warn_unknown(src, "", key);
	}
}

static int section_load(const struct conf_table *table, json_t *in, const struct conf_source *src,
			struct config *config, struct err *e)
{
	const struct conf_section *schema = table->section;
	json_t *section = config_doc_get(in, schema->path), *doc = NULL;
	bool by_env = false, shown;
	int r;

	r = conf_normalize(schema, section, src, &doc, &by_env, e);
	if (r < 0)
		return r;
	if (schema == &conf_cluster)
		r = config_doc_peername(doc);
	/* An HTTP interface runs only where the file has its section. */
	shown = section || (by_env && table->base != CONF_NO_STRUCT && schema != &conf_crdt &&
			    schema != &conf_raft && strncmp(schema->path, "api.", 4) != 0);
	if (r == 0 && shown)
		r = config_doc_put(config->doc, schema->path, doc);
	else if (r == 0 && schema == &conf_balanced && /* older than tags, which its peers lack */
		 json_object_set_new(doc, "allocate_by", json_pack("[s]", "freespace")) < 0)
		r = -ENOMEM;
	if (r < 0)
		err_sys(e, r, "%s: %s", src->file, schema->path);
	else if (table->base != CONF_NO_STRUCT && (shown || schema != &conf_numpin))
		r = conf_store(schema, doc, src, (char *)config + table->base, e);
	json_decref(doc);
	return r;
}

static int peerstore_path(struct config *config)
{
	const char *name = *config->cluster.peerstore_file ? config->cluster.peerstore_file
							   : CONFIG_PEERSTORE_FILE;

	int r = home_expand(name, &config->peerstore, NULL);

	if (r < 0 || strcmp(config->peerstore, name) != 0)
		return r;
	free(config->peerstore);
	config->peerstore = path_join(config->folder ? config->folder : ".", name);
	return config->peerstore ? 0 : -ENOMEM;
}

/* What follows from the presence of sections, and from several of them. */
static void set_derived(json_t *in, struct config *config)
{
	json_t *secret = json_object_get(json_object_get(config->doc, "cluster"), "secret");

	/* As in ipfs-cluster-service, an informer runs only if the file has its section. */
	if (!config_doc_get(in, conf_disk.path))
		config->informer.disk_ttl_ms = 0;
	if (!config_doc_get(in, conf_pinqueue.path))
		config->informer.pinqueue_ttl_ms = 0;
	if (!config_doc_get(in, conf_tags.path))
		config->informer.tags_ttl_ms = 0;
	config->restapi.enabled = config_doc_get(config->doc, conf_restapi.path);
	config->pinsvcapi.enabled = config_doc_get(config->doc, conf_pinsvcapi.path);
	config->ipfsproxy.enabled = config_doc_get(config->doc, conf_ipfsproxy.path);
	/* Look at the text, because 32 zero bytes are a valid secret. */
	config->cluster.has_secret = json_string_length(secret) > 0;
	if (config->consensus == CONFIG_RAFT) {
		config->fs.backups_rotate = config->raft.backups_rotate;
		/* in raft mode, every peer that has the secret is trusted */
		config->crdt.trust_all = true;
	}
}

/* Checks constraints across sections. */
static int check_whole(json_t *in, const struct conf_source *src, struct err *e)
{
	json_t *source = conf_get(in, "source");
	bool crdt = config_doc_get(in, conf_crdt.path), raft = config_doc_get(in, conf_raft.path);
	int r;

	if (!json_is_object(in))
		return err_set(e, -EINVAL, "%s: must be a JSON object", src->file);
	if (source && (!json_is_string(source) || json_string_length(source) > 0))
		return err_set(e, -EINVAL,
			       "%s: source: remote configurations are not supported; copy what "
			       "%.200s returns into this file",
			       src->file,
			       json_is_string(source) ? json_string_value(source) : "the source");
	r = check_groups(in, src, e);
	if (r < 0)
		return r;
	if (crdt == raft)
		return err_set(e, -EINVAL,
			       "%s: consensus: must have one of the sections crdt and raft, not %s",
			       src->file, crdt ? "both" : "none");
	if (!config_doc_get(in, conf_cluster.path))
		return err_set(e, -EINVAL, "%s: the section cluster is missing", src->file);
	return 0;
}

static int sections_load(json_t *in, const struct conf_source *src, struct config *config,
			 struct err *e)
{
	int r = src->lenient ? 0 : check_whole(in, src, e);

	config->consensus = config_doc_get(in, conf_raft.path) ? CONFIG_RAFT : CONFIG_CRDT;
	for (const struct conf_table *table = conf_tables; table->section && r == 0; table++)
		r = section_load(table, in, src, config, e);
	if (r < 0)
		return r;
	set_derived(in, config);
	if (src->warn)
		warn_of_unknown(in, src);
	return 0;
}

int config_parse(const void *data, size_t len, const struct conf_source *src, struct config **ret,
		 struct err *e)
{
	struct config *config = calloc(1, sizeof(*config));
	json_t *in = NULL;
	int r;

	if (!config)
		return err_sys(e, -ENOMEM, "%s", src->file);
	config->doc = json_object();
	r = config->doc ? 0 : -ENOMEM;
	if (len > CONFIG_BYTES_MAX)
		r = err_set(e, -EINVAL, "%s: too large: the limit is %d bytes", src->file,
			    CONFIG_BYTES_MAX);
	if (r == 0)
		r = config_text_load(src->file, data, len, &in, e);
	if (r == 0 || (r == -EINVAL && src->lenient))
		r = sections_load(in, src, config, e);
	json_decref(in);
	if (r < 0) {
		if (e && e->code == 0)
			err_sys(e, r, "%s", src->file);
		config_free(config);
		return r;
	}
	*ret = config;
	return 0;
}

/* Reads @src->file. A missing file is a configuration error (-EINVAL), not a system error. */
static int load_file(const char *folder, const struct conf_source *src, struct config **ret,
		     struct err *e)
{
	const struct path path = path_in(folder, src->file);
	struct buf text = BUF_INIT(2 * CONFIG_BYTES_MAX);
	char option[CONFIG_OPTION_MAX];
	int r = path_read(path.s, CONFIG_BYTES_MAX, &text, e);

	if (r == -ENOTDIR)
		r = err_set(e, -EINVAL, "%s is a file: give the folder with service.json", folder);
	else if (r == -ENOENT)
		r = err_set(e, -EINVAL, "%s does not exist: create it with %s --init%s", path.s,
			    program_command(), config_option(folder, option));
	else if (r == -EFBIG)
		r = err_set(e, -EINVAL, "%s: too large: the limit is %d bytes", path.s,
			    CONFIG_BYTES_MAX);
	if (r == 0 || src->lenient)
		r = config_parse(text.data, text.len, src, ret, e);
	buf_wipe(&text);
	return r;
}

/* Expands "~" and "$HOME". Stored data can be in a folder of such a name in the configuration
 * folder, where an early build has put it: that folder is used if only it has @content. */
static int expand(const char *folder, const char *content, char **path, struct err *e)
{
	char *expanded;
	int r = *path ? home_expand(*path, &expanded, e) : 1;

	if (r != 0)
		return r < 0 ? r : 0;
	if (strcmp(expanded, *path) != 0 && path_lacks(expanded, content) &&
	    path_has(path_in(folder, *path).s, content)) {
		log_warn("%s/%s is used, because %s/%s does not exist: stop the peer and move the "
			 "files there",
			 folder, *path, expanded, content);
		free(expanded);
	} else {
		free(*path);
		*path = expanded;
	}
	return 0;
}

static int set_folder(struct config *config, const char *folder, struct err *e)
{
	int r;

	config->folder = strdup(folder);
	r = config->folder ? expand(folder, "data.mdb", &config->store.folder, e) : -ENOMEM;
	return r < 0 ? r : expand(folder, "peer.json", &config->raft.data_folder, e);
}

/* ---- what a start logs: missing secrets, and settings without effect ---- */

static void idle_add(void *arg, const char *name)
{
	struct buf *idle = arg;

	buf_printf(idle, "%s%s", idle->len ? ", " : "", name);
}

/* Adds listen addresses that are not plain TCP, such as WebSocket. QUIC, which the default has, is
 * not worth a note: the reference does not use it in a private network either. */
static void idle_addresses(const struct config *config, struct buf *idle)
{
	for (size_t i = 0; i < config->cluster.listen.n; i++) {
		const struct multiaddr *address = &config->cluster.listen.v[i];
		struct buf text = BUF_INIT(0);

		if (!multiaddr_is_plain_tcp(address) &&
		    buf_str(&text, "cluster.listen_multiaddress ") == 0 &&
		    multiaddr_format(address, &text) == 0 && buf_terminate(&text) == 0 &&
		    !strstr((const char *)text.data, "/quic"))
			idle_add(idle, (const char *)text.data);
		buf_deinit(&text);
	}
}

static void note_idle(const struct config *config)
{
	struct buf idle = BUF_INIT(0);

	for (const struct conf_table *table = conf_tables; table->section; table++) {
		json_t *section = config_doc_get(config->doc, table->section->path);

		if (section)
			conf_each_idle(table->section, section, idle_add, &idle);
	}
	idle_addresses(config, &idle);
	if (buf_terminate(&idle) == 0 && idle.len > 0)
		log_info("settings without effect in pinfs, see pinfs.json(5): %s",
			 (const char *)idle.data);
	buf_deinit(&idle);
}

/* An empty password is usually that of a variable that is not set. */
static void note_empty_passwords(const char *section, const struct conf_map *users)
{
	char name[80];

	for (size_t i = 0; i < users->n; i++) {
		const char *user = users->v[i].key;

		if (!*users->v[i].value)
			log_warn("%s.basic_auth_credentials: the user %s has no access, because "
				 "the password is empty",
				 section, log_quote(user, strlen(user), name, sizeof(name)));
	}
}

static void note_settings(const struct config *config)
{
	if (!config->cluster.has_secret)
		log_warn(
		    "cluster.secret is empty: any machine that can reach this peer can join the "
		    "cluster; to prevent that, set the same secret on all peers, such as the "
		    "output of: openssl rand -hex 32");
	note_empty_passwords("api.restapi", &config->restapi.credentials);
	note_empty_passwords("api.pinsvcapi", &config->pinsvcapi.credentials);
	note_idle(config);
}

/* ---- loading ---- */

static void log_warning(void *arg, const char *msg)
{
	log_warn("%s", msg);
}

int config_load(const char *folder, struct config **ret, struct err *e)
{
	const struct conf_source src = { CONFIG_FILE, getenv, log_warning, NULL };
	struct config *config;
	int r = load_file(folder, &src, &config, e);

	if (r < 0)
		return r;
	r = set_folder(config, folder, e);
	if (r == 0)
		r = peerstore_path(config);
	if (r < 0 && e && e->code == 0)
		err_sys(e, r, "%s", folder);
	if (r == 0)
		r = config_identity_load(folder, json_object_get(config->doc, "cluster"),
					 &config->identity, e);
	if (r < 0) {
		config_free(config);
		return r;
	}
	note_settings(config);
	*ret = config;
	return 0;
}

/* ---- the folders alone ---- */

int config_peek(const char *folder, struct config **ret, struct err *why)
{
	struct conf_source src = { .file = CONFIG_FILE, .getenv = getenv };
	struct config *config = NULL;
	int r = load_file(folder, &src, &config, why);

	if (r == 0)
		r = set_folder(config, folder, why);
	if (r < 0) {
		config_free(config);
		config = NULL;
		src.lenient = true;
		r = load_file(folder, &src, &config, NULL);
		if (r == 0 && set_folder(config, folder, NULL) == -ENOMEM)
			r = -ENOMEM;
	}
	if (r == 0)
		*ret = config;
	else
		config_free(config);
	return r;
}

char *config_data_folder(const char *folder)
{
	struct config *config;
	char *data = NULL;

	if (config_peek(folder, &config, NULL) == 0) {
		data = config_resolve_folder(config, config->store.folder);
		config_free(config);
	}
	return data ? data : path_join(folder, "lmdb");
}

void config_free(struct config *config)
{
	const struct conf_table *table;

	if (!config)
		return;
	for (table = conf_tables; table->section; table++) {
		if (table->base != CONF_NO_STRUCT)
			conf_clear(table->section, (char *)config + table->base);
	}
	identity_clear(&config->identity);
	json_decref(config->doc);
	free(config->peerstore);
	free(config->folder);
	free(config);
}
