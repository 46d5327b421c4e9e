#include "daemon/config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "daemon/conf_tables.h"
#include "daemon/config_internal.h"
#include "daemon/home.h"
#include "util/path.h"
#define LOG_AREA "config"
#include "util/log.h"
#include "util/program.h"

/* Whether @name is a member of service.json that contains several sections, such as "consensus". */
static bool is_group(const char *name)
{
	size_t n = strlen(name);

	for (const struct conf_table *t = conf_tables; t->section; t++)
		if (strncasecmp(t->section->path, name, n) == 0 && t->section->path[n] == '.')
			return true;
	return false;
}

static int check_groups(json_t *in, const struct conf_source *src, struct err *e)
{
	const char *key;
	json_t *v;

	json_object_foreach (in, key, v)
		if (is_group(key) && !json_is_object(v) && !json_is_null(v))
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
	json_t *v, *component;

	json_object_foreach (in, key, v) {
		bool known = is_group(key);

		json_object_foreach (known ? v : NULL, name, component) {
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

static int section_load(const struct conf_table *t, json_t *in, const struct conf_source *src,
			struct config *c, struct err *e)
{
	const struct conf_section *s = t->section;
	json_t *section = config_doc_get(in, s->path), *doc = NULL;
	bool by_env = false, shown;
	int r;

	r = conf_normalize(s, section, src, &doc, &by_env, e);
	if (r < 0)
		return r;
	if (s == &conf_cluster)
		r = config_doc_peername(doc);
	/* An HTTP interface runs only where the file has its section. */
	shown = section || (by_env && t->base != CONF_NO_STRUCT && s != &conf_crdt &&
			    s != &conf_raft && strncmp(s->path, "api.", 4) != 0);
	if (r == 0 && shown)
		r = config_doc_put(c->doc, s->path, doc);
	else if (r == 0 && s == &conf_balanced && /* older than tags, which its peers lack */
		 json_object_set_new(doc, "allocate_by", json_pack("[s]", "freespace")) < 0)
		r = -ENOMEM;
	if (r < 0)
		err_sys(e, r, "%s: %s", src->file, s->path);
	else if (t->base != CONF_NO_STRUCT && (shown || s != &conf_numpin))
		r = conf_store(s, doc, src, (char *)c + t->base, e);
	json_decref(doc);
	return r;
}

static int peerstore_path(struct config *c)
{
	const char *name =
	    *c->cluster.peerstore_file ? c->cluster.peerstore_file : CONFIG_PEERSTORE_FILE;

	int r = home_expand(name, &c->peerstore, NULL);

	if (r < 0 || strcmp(c->peerstore, name) != 0)
		return r;
	free(c->peerstore);
	c->peerstore = path_join(c->folder ? c->folder : ".", name);
	return c->peerstore ? 0 : -ENOMEM;
}

/* What follows from the presence of sections, and from several of them. */
static void set_derived(json_t *in, struct config *c)
{
	json_t *secret = json_object_get(json_object_get(c->doc, "cluster"), "secret");

	/* As in ipfs-cluster-service, an informer runs only if the file has its section. */
	if (!config_doc_get(in, conf_disk.path))
		c->informer.disk_ttl_ms = 0;
	if (!config_doc_get(in, conf_pinqueue.path))
		c->informer.pinqueue_ttl_ms = 0;
	if (!config_doc_get(in, conf_tags.path))
		c->informer.tags_ttl_ms = 0;
	c->restapi.enabled = config_doc_get(c->doc, conf_restapi.path);
	c->pinsvcapi.enabled = config_doc_get(c->doc, conf_pinsvcapi.path);
	c->ipfsproxy.enabled = config_doc_get(c->doc, conf_ipfsproxy.path);
	/* Look at the text, because 32 zero bytes are a valid secret. */
	c->cluster.has_secret = json_string_length(secret) > 0;
	if (c->consensus == CONFIG_RAFT) {
		c->fs.backups_rotate = c->raft.backups_rotate;
		/* in raft mode, every peer that has the secret is trusted */
		c->crdt.trust_all = true;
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

static int sections_load(json_t *in, const struct conf_source *src, struct config *c, struct err *e)
{
	int r = src->lenient ? 0 : check_whole(in, src, e);

	c->consensus = config_doc_get(in, conf_raft.path) ? CONFIG_RAFT : CONFIG_CRDT;
	for (const struct conf_table *t = conf_tables; t->section && r == 0; t++)
		r = section_load(t, in, src, c, e);
	if (r < 0)
		return r;
	set_derived(in, c);
	if (src->warn)
		warn_of_unknown(in, src);
	return 0;
}

int config_parse(const void *data, size_t len, const struct conf_source *src, struct config **ret,
		 struct err *e)
{
	struct config *c = calloc(1, sizeof(*c));
	json_t *in = NULL;
	int r;

	if (!c)
		return err_sys(e, -ENOMEM, "%s", src->file);
	c->doc = json_object();
	r = c->doc ? 0 : -ENOMEM;
	if (len > CONFIG_BYTES_MAX)
		r = err_set(e, -EINVAL, "%s: too large: the limit is %d bytes", src->file,
			    CONFIG_BYTES_MAX);
	if (r == 0)
		r = config_text_load(src->file, data, len, &in, e);
	if (r == 0 || (r == -EINVAL && src->lenient))
		r = sections_load(in, src, c, e);
	json_decref(in);
	if (r < 0) {
		if (e && e->code == 0)
			err_sys(e, r, "%s", src->file);
		config_free(c);
		return r;
	}
	*ret = c;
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

/* Expands "~" and "$HOME". Earlier versions did not, and created folders of these names in the
 * configuration folder: such a folder is used where only that has @content. */
static int expand(const char *folder, const char *content, char **path, struct err *e)
{
	char *expanded;
	int r = *path ? home_expand(*path, &expanded, e) : 1;

	if (r != 0)
		return r < 0 ? r : 0;
	if (strcmp(expanded, *path) != 0 && !path_has(expanded, content) &&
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

static int set_folder(struct config *c, const char *folder, struct err *e)
{
	int r;

	c->folder = strdup(folder);
	r = c->folder ? expand(folder, "data.mdb", &c->store.folder, e) : -ENOMEM;
	return r < 0 ? r : expand(folder, "peer.json", &c->raft.data_folder, e);
}

/* ---- what a start logs: missing secrets, and settings without effect ---- */

static void idle_add(void *arg, const char *name)
{
	struct buf *idle = arg;

	buf_printf(idle, "%s%s", idle->len ? ", " : "", name);
}

/* Adds listen addresses that are not plain TCP, such as WebSocket. QUIC, which the default has, is
 * not worth a note: the reference does not use it in a private network either. */
static void idle_addresses(const struct config *c, struct buf *idle)
{
	for (size_t i = 0; i < c->cluster.listen.n; i++) {
		const struct multiaddr *a = &c->cluster.listen.v[i];
		struct buf text = BUF_INIT(0);

		if (!multiaddr_is_plain_tcp(a) &&
		    buf_str(&text, "cluster.listen_multiaddress ") == 0 &&
		    multiaddr_format(a, &text) == 0 && buf_terminate(&text) == 0 &&
		    !strstr((const char *)text.data, "/quic"))
			idle_add(idle, (const char *)text.data);
		buf_deinit(&text);
	}
}

static void note_idle(const struct config *c)
{
	struct buf idle = BUF_INIT(0);

	for (const struct conf_table *t = conf_tables; t->section; t++) {
		json_t *section = config_doc_get(c->doc, t->section->path);

		if (section)
			conf_each_idle(t->section, section, idle_add, &idle);
	}
	idle_addresses(c, &idle);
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

static void note_settings(const struct config *c)
{
	if (!c->cluster.has_secret)
		log_warn(
		    "cluster.secret is empty: any machine that can reach this peer can join the "
		    "cluster; to prevent that, set the same secret on all peers, such as the "
		    "output of: openssl rand -hex 32");
	note_empty_passwords("api.restapi", &c->restapi.credentials);
	note_empty_passwords("api.pinsvcapi", &c->pinsvcapi.credentials);
	note_idle(c);
}

/* ---- loading ---- */

static void log_warning(void *arg, const char *msg)
{
	log_warn("%s", msg);
}

int config_load(const char *folder, struct config **ret, struct err *e)
{
	const struct conf_source src = { CONFIG_FILE, getenv, log_warning, NULL };
	struct config *c;
	int r = load_file(folder, &src, &c, e);

	if (r < 0)
		return r;
	r = set_folder(c, folder, e);
	if (r == 0)
		r = peerstore_path(c);
	if (r < 0 && e && e->code == 0)
		err_sys(e, r, "%s", folder);
	if (r == 0)
		r = config_identity_load(folder, json_object_get(c->doc, "cluster"), &c->identity,
					 e);
	if (r < 0) {
		config_free(c);
		return r;
	}
	note_settings(c);
	*ret = c;
	return 0;
}

/* ---- the folders alone ---- */

int config_peek(const char *folder, struct config **ret, struct err *why)
{
	struct conf_source src = { .file = CONFIG_FILE, .getenv = getenv };
	struct config *c = NULL;
	int r = load_file(folder, &src, &c, why);

	if (r == 0)
		r = set_folder(c, folder, why);
	if (r < 0) {
		config_free(c);
		c = NULL;
		src.lenient = true;
		r = load_file(folder, &src, &c, NULL);
		if (r == 0 && set_folder(c, folder, NULL) == -ENOMEM)
			r = -ENOMEM;
	}
	if (r == 0)
		*ret = c;
	else
		config_free(c);
	return r;
}

char *config_data_folder(const char *folder)
{
	struct config *c;
	char *data = NULL;

	if (config_peek(folder, &c, NULL) == 0) {
		data = config_resolve_folder(c, c->store.folder);
		config_free(c);
	}
	return data ? data : path_join(folder, "lmdb");
}

void config_free(struct config *c)
{
	const struct conf_table *t;

	if (!c)
		return;
	for (t = conf_tables; t->section; t++) {
		if (t->base != CONF_NO_STRUCT)
			conf_clear(t->section, (char *)c + t->base);
	}
	identity_clear(&c->identity);
	json_decref(c->doc);
	free(c->peerstore);
	free(c->folder);
	free(c);
}
