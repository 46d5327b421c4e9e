#include "daemon/config/config.h"
#include "daemon/config/config_internal.h"

#include <errno.h>
#include <stdlib.h>

#include "types/json_scan.h"
#include "util/conf.h"
#include "util/path.h"
#include "util/plain_text.h"
#include "util/program.h"

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value && *value ? value : NULL;
}

/* Reads a value as text, which is borrowed from the document or the environment. The text is NULL
 * if neither has the value. */
static int get_text(json_t *doc, const char *key, const char *in_env, const char **ret,
		    struct err *e)
{
	json_t *value = conf_get(doc, key);

	if (value && !json_is_string(value))
		return err_set(e, -EINVAL, "%s: %s: must be a string", CONFIG_IDENTITY_FILE, key);
	*ret = in_env ? in_env : json_string_value(value);
	return 0;
}

int config_text_load(const char *file, const void *data, size_t len, json_t **ret, struct err *e)
{
	struct buf plain = BUF_INIT(4 * CONFIG_BYTES_MAX);
	struct scan scan = { .text = "", .line = 1, .column = 1, .e = e };
	json_error_t json_error;
	int r = plain_text_decode(data ? data : "", len, &plain, e);

	if (plain.len > 0) {
		scan.text = (char *)plain.data;
		scan.n = plain.len;
	}
	if (r == 0 && scan_value_at(&scan) == scan.n)
		r = err_set(e, -EINVAL,
			    "the file is empty: restore it from a backup, or delete it and create "
			    "it with %s --init",
			    program_command());
	if (r == 0)
		r = scan_skip(&scan); /* The scanner explains typical syntax errors. */
	if (r == 0)
		r = scan_finish(&scan);
	if (r < 0) {
		err_wrap(e, r, "%s", file);
	} else {
		*ret = json_loadb(scan.text, scan.n, 0, &json_error);
		if (!*ret)
			r = err_set(e, -EINVAL, "%s: line %d, column %d: %s", file, json_error.line,
				    json_error.column, json_error.text);
	}
	buf_wipe(&plain);
	return r;
}

/* Sets *ret to NULL if the file does not exist. */
static int doc_read(const char *path, json_t **ret, struct err *e)
{
	struct buf text = BUF_INIT(2 * CONFIG_BYTES_MAX);
	int r;

	*ret = NULL;
	r = path_read(path, CONFIG_BYTES_MAX, &text, e);
	if (r == 0)
		r = config_text_load(CONFIG_IDENTITY_FILE, text.data, text.len, ret, e);
	buf_wipe(&text);
	return r == -ENOENT ? 0 : r;
}

int config_identity_load(const char *folder, json_t *cluster, struct identity *ret, struct err *e)
{
	const char *env_id = variable("CLUSTER_ID"), *env_key = variable("CLUSTER_PRIVATEKEY");
	const char *source =
	    env_id || env_key ? "CLUSTER_ID and CLUSTER_PRIVATEKEY" : CONFIG_IDENTITY_FILE;
	const char *id = NULL, *key = NULL;
	const struct path path = path_in(folder, CONFIG_IDENTITY_FILE);
	char option[CONFIG_OPTION_MAX];
	json_t *doc = NULL;
	int r = doc_read(path.s, &doc, e);

	if (r < 0)
		goto out;
	if (doc && !json_is_object(doc)) {
		r = err_set(e, -EINVAL, "%s: must be a JSON object", CONFIG_IDENTITY_FILE);
		goto out;
	}
	r = get_text(doc ? doc : cluster, "id", env_id, &id, e);
	if (r < 0)
		goto out;
	r = get_text(doc ? doc : cluster, "private_key", env_key, &key, e);
	if (r < 0)
		goto out;
	if (!doc && !id && !key) {
		r = err_set(e, -EINVAL,
			    "%s is missing: restore it from a backup to keep the peer's ID, or "
			    "create a new identity with %s --init%s, which keeps " CONFIG_FILE,
			    path.s, program_command(), config_option(folder, option));
		goto out;
	}
	if (!id || !key) {
		r = err_set(e, -EINVAL, "%s: %s: is missing", CONFIG_IDENTITY_FILE,
			    id ? "private_key" : "id");
		goto out;
	}
	r = identity_parse(id, key, ret, e);
	if (r < 0)
		err_wrap(e, r, "%s", source);
out:
	json_decref(doc);
	return r;
}
