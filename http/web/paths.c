/* Reads and writes escaped names and paths. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "http/web/files.h"
#include "util/utf8.h"

static int refuse(struct job *job, const char *reason)
{
	return err_set(&job->client.error, -EINVAL, "%s", reason);
}

/* The caller frees *ret. */
static int unescape(struct job *job, const char *text, char **ret)
{
	char *bytes = malloc(strlen(text) + 1), *end;

	if (!bytes)
		return -ENOMEM;
	end = http_uri_decode(text, strlen(text), false, bytes);
	if (end)
		*end = '\0';
	if (!end || bytes + strlen(bytes) != end) {
		free(bytes);
		return refuse(job, "The name has an invalid escape. Write \"%\" as \"%25\".");
	}
	*ret = bytes;
	return 0;
}

int files_clean_path(struct job *job, const char *path, struct buf *ret)
{
	int r = 0;

	for (size_t n; r == 0 && *path; path += n + (path[n] == '/')) {
		n = strcspn(path, "/");
		if (n == 2 && memcmp(path, "..", 2) == 0)
			return refuse(job, "A name cannot be \"..\". Choose another one.");
		if (n > NAME_MAX)
			return err_set(&job->client.error, -ENAMETOOLONG,
				       "A name can have at most %d bytes. Choose a shorter one.",
				       NAME_MAX);
		if (n > 1 || (n == 1 && *path != '.'))
			r = buf_printf(ret, "%s%.*s", ret->len > 0 ? "/" : "", (int)n, path);
	}
	return r < 0 ? r : buf_terminate(ret);
}

int files_read_path(struct job *job, const char *parameter, struct buf *ret)
{
	char *path = NULL;
	int r = unescape(job, http_query_given(&job->query, parameter, ""), &path);

	if (r == 0)
		r = files_clean_path(job, path, ret);
	free(path);
	return r;
}

int files_read_top_name(struct job *job, const char *parameter, const char *setting,
			char ret[NAME_FOLDER_MAX + 1])
{
	struct buf path = BUF_INIT(0);
	int r = files_read_path(job, parameter, &path);

	if (r < 0)
		goto out;
	if (path.len == 0 || path.len > NAME_FOLDER_MAX || memchr(path.data, '/', path.len))
		r = err_set(&job->client.error, -EINVAL,
			    "Only a name directly in files/ has %s, which holds for all that is in "
			    "it. Give such a name.",
			    setting);
	else
		memcpy(ret, path.data, path.len + 1);
out:
	buf_deinit(&path);
	return r;
}

static bool is_name(const char *name)
{
	return *name && strlen(name) <= NAME_MAX && !strchr(name, '/') && strcmp(name, ".") != 0 &&
	       strcmp(name, "..") != 0;
}

static int add_name(struct job *job, const json_t *value, struct buf *names)
{
	char *name = NULL;
	int r = unescape(job, json_is_string(value) ? json_string_value(value) : "", &name);

	if (r == 0 && name && is_name(name))
		r = buf_append(names, name, strlen(name) + 1);
	else if (r == 0)
		r = refuse(job, "The body has a value that is not the name of a file or folder.");
	free(name);
	return r;
}

int files_read_names(struct job *job, struct buf *ret)
{
	json_t *list = json_loadb((const char *)job->body.data, job->body.len, 0, NULL);
	int r = 0;

	if (!json_is_array(list) || json_array_size(list) > FILES_NAMES_MAX)
		r = err_set(&job->client.error, -EINVAL,
			    "The body must be a JSON array of at most %d names.", FILES_NAMES_MAX);
	for (size_t i = 0; r == 0 && i < json_array_size(list); i++)
		r = add_name(job, json_array_get(list, i), ret);
	json_decref(list);
	return r;
}

json_t *files_escape(const char *path)
{
	const uint8_t *at = (const uint8_t *)path, *end = at + strlen(path);
	struct buf text = BUF_INIT(0);
	json_t *value = NULL;
	int r = 0;

	while (r == 0 && at < end) {
		const size_t n = *at == '%' ? 0 : utf8_len(at, (size_t)(end - at));

		r = n > 0 ? buf_append(&text, at, n) : buf_printf(&text, "%%%02X", *at);
		at += n > 0 ? n : 1;
	}
	if (r == 0 && buf_terminate(&text) == 0)
		value = json_string((const char *)text.data);
	buf_deinit(&text);
	return value;
}

json_t *files_escape_all(const struct buf *texts)
{
	json_t *list = json_array();

	buf_each_text (text, texts) {
		if (json_array_append_new(list, files_escape(text)) < 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}
