#include "cluster/context/state_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "util/path.h"
#include "util/plain_text.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define REASON_MAX 80

struct state_folder state_file_data_folder(const struct cluster *cluster)
{
	return (struct state_folder){ .path = cluster->opt.data_folder,
				      .tolerates_failure = cluster->opt.offline,
				      .is_read_only = cluster->opt.read_only };
}

struct state_folder state_file_config_folder(const struct cluster *cluster)
{
	struct state_folder folder = state_file_data_folder(cluster);

	folder.path = cluster->opt.config_folder;
	return folder;
}

int state_file_decode(struct buf *text)
{
	struct buf decoded = BUF_INIT(0);
	const int r = text->len > 0 ? plain_text_decode(text->data, text->len, &decoded, NULL) : 0;

	if (r == 0) {
		buf_deinit(text);
		*text = decoded;
	} else {
		buf_deinit(&decoded);
	}
	return r == -ENOMEM ? r : buf_terminate(text);
}

int state_file_load(struct state_folder folder, const char *name, size_t max, struct buf *out)
{
	const struct path path = path_in(folder.path, name);
	int r = path_read(path.s, max, out, NULL);

	if (r == 0)
		r = buf_terminate(out);
	if (r == 0)
		return 1;
	buf_reset(out);
	if (r == -ENOMEM)
		return r;
	if (path_error_is_absence(r))
		return 0;
	if (!path_error_is_failure(r)) {
		damaged_files_set_aside(folder, name, strerror(-r), NULL);
		return 0;
	}
	if (folder.tolerates_failure) {
		log_warn("cannot read %s: %s; continuing without that file", path.s, strerror(-r));
		return 0;
	}
	log_err(
	    "cannot read %s: %s. Check the disk. To start without what this file has, remove it",
	    path.s, strerror(-r));
	return r;
}

/* Works like state_file_load, and decodes the text. */
static int load_text(struct state_folder folder, const char *name, size_t max, struct buf *out)
{
	const int r = state_file_load(folder, name, max, out);

	return r == 1 && state_file_decode(out) < 0 ? -ENOMEM : r;
}

/* ---- lines ---- */

int state_file_read_lines(struct state_folder folder, const char *name, size_t max,
			  state_line_fn take, void *arg)
{
	struct buf text = BUF_INIT(0), valid = BUF_INIT(0);
	char reason[REASON_MAX] = "";
	int r = load_text(folder, name, max, &text);

	for (size_t at = 0, number = 1; r >= 0 && at < text.len; number++) {
		char *line = (char *)text.data + at;
		const char *end = memchr(line, '\n', text.len - at);
		const size_t n = end ? (size_t)(end - line) : text.len - at;

		line[n] = '\0';
		at += n + 1;
		if (n == 0)
			continue;
		if (strlen(line) == n && take(arg, line))
			r = buf_printf(&valid, "%s\n", line);
		else if (!reason[0])
			snprintf(reason, sizeof(reason), "line %zu is invalid", number);
	}
	if (r >= 0 && reason[0])
		damaged_files_set_aside(folder, name, reason, &valid);
	buf_deinit(&valid);
	buf_deinit(&text);
	return r < 0 ? r : 0;
}

/* ---- JSON ---- */

/* Fills the empty @out with the text of @doc. Returns 0 or -ENOMEM. */
static int dump(const json_t *doc, struct buf *out)
{
	/* If memory is short, json_dumps can omit a key, and still succeed. */
	const size_t n = doc ? json_dumpb(doc, NULL, 0, JSON_COMPACT) : 0;

	if (n == 0 || buf_reserve(out, n) < 0 ||
	    json_dumpb(doc, (char *)out->data, n, JSON_COMPACT) != n)
		return -ENOMEM;
	out->len = n;
	return 0;
}

/* Returns 0 with a document of the right type, -ENOMEM, or -EBADMSG with a @reason. */
static int parse(const struct buf *text, json_type type, json_t **ret, char reason[REASON_MAX])
{
	json_error_t error;
	json_t *doc;

	/* If memory is short, Jansson reports a syntax error, or drops a character. */
	errno = 0;
	doc = json_loadb((const char *)text->data, text->len, JSON_DECODE_ANY, &error);
	if (errno == ENOMEM) {
		json_decref(doc);
		return -ENOMEM;
	}
	if (doc && json_typeof(doc) == type) {
		*ret = doc;
		return 0;
	}
	if (text->len == 0)
		snprintf(reason, REASON_MAX, "it is empty");
	else if (!doc)
		snprintf(reason, REASON_MAX, "invalid JSON in line %d, column %d", error.line,
			 error.column);
	else
		snprintf(reason, REASON_MAX, "it is not a JSON %s",
			 type == JSON_ARRAY ? "array" : "object");
	json_decref(doc);
	return -EBADMSG;
}

int state_file_read(struct state_folder folder, const struct state_format *format, json_t **ret)
{
	struct buf text = BUF_INIT(0), valid = BUF_INIT(0);
	char reason[REASON_MAX];
	json_t *doc = NULL;
	int r = load_text(folder, format->name, format->max_bytes, &text);

	if (r != 1)
		goto out;
	r = parse(&text, format->type, &doc, reason);
	if (r == -EBADMSG) {
		damaged_files_set_aside(folder, format->name, reason, NULL);
		r = 0;
	} else if (r == 0 && format->prune && format->prune(doc)) {
		r = dump(doc, &valid);
		if (r == 0)
			damaged_files_set_aside(folder, format->name, "an entry is invalid",
						&valid);
	}
out:
	if (r == 0)
		*ret = doc;
	else
		json_decref(doc);
	buf_deinit(&valid);
	buf_deinit(&text);
	return r;
}

bool state_file_prune_list(json_t *doc, const char *key, bool (*is_valid)(json_t *entry))
{
	json_t *list = key ? json_object_get(doc, key) : doc;
	const size_t n = json_array_size(list);

	if (key && !json_is_array(list))
		return json_object_del(doc, key) == 0;
	for (size_t i = n; i-- > 0;)
		if (!is_valid(json_array_get(list, i)))
			json_array_remove(list, i);
	return json_array_size(list) < n;
}

/* ---- writing ---- */

/* Returns 0, or the error with which the disk fails to read the file @path. */
static int check_readable(const char *path, struct err *e)
{
	struct buf content = BUF_INIT(0);
	const int r = path_read(path, SIZE_MAX, &content, NULL);

	buf_deinit(&content);
	if (!path_error_is_failure(r))
		return 0;
	return err_set(e, r,
		       "%s is not replaced, because it cannot be read: %s. Check the disk, or move "
		       "that file away",
		       path, strerror(-r));
}

int state_file_write_in(struct state_folder folder, const char *name, const json_t *doc,
			struct err *e)
{
	const struct path path = path_in(folder.path, name);
	struct buf text = BUF_INIT(0);
	int r = folder.tolerates_failure ? check_readable(path.s, e) : 0;

	if (r < 0)
		return r;
	if (dump(doc, &text) == 0)
		r = path_write_atomic(path.s, text.data, text.len, 0600, e);
	else
		r = err_sys(e, -ENOMEM, "cannot write %s", path.s);
	buf_deinit(&text);
	return r;
}

int state_file_write(const struct cluster *cluster, const char *name, const json_t *doc,
		     struct err *e)
{
	return state_file_write_in(state_file_data_folder(cluster), name, doc, e);
}
