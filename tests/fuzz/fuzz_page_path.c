/*
 * Names and paths in the routes of the web page: a path is read as it was written, what is read has
 * no part that leaves its folder, and the original of a conflict copy is in the same folder.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "http/web/files.h"

#define INPUT_MAX 4096

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

/* Returns the path that the parameter @text stands for. It has no data if it is refused. */
static struct buf read_path(struct job *job, const char *text)
{
	struct http_param parameter = { "path", text };
	struct buf path = BUF_INIT(0);

	job->query = (struct http_query){ .v = &parameter, .n = 1 };
	if (files_read_path(job, "path", &path) < 0)
		buf_deinit(&path);
	job->query = (struct http_query){ .n = 0 };
	return path;
}

static void check_path(struct job *job, const char *path)
{
	const char *slash = strrchr(path, '/');
	json_t *escaped = files_escape(path);
	struct buf again, original = BUF_INIT(0);
	char machine[NAME_MAX + 1];

	assert(path[0] != '/' && !strstr(path, "//") && !strstr(path, "/../") && escaped);
	again = read_path(job, json_string_value(escaped));
	assert(again.data && strcmp((const char *)again.data, path) == 0);
	if (client_original_of(path, &original, machine) == 0) {
		assert(original.len > 0 && original.len < strlen(path));
		assert(!slash || memcmp(original.data, path, (size_t)(slash + 1 - path)) == 0);
	}
	json_decref(escaped);
	buf_deinit(&again);
	buf_deinit(&original);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct job job = { .body = BUF_INIT(0) };
	struct buf names = BUF_INIT(0), path;

	if (n > INPUT_MAX || buf_append(&job.body, data, n) < 0 || buf_terminate(&job.body) < 0)
		return 0;
	path = read_path(&job, (const char *)job.body.data);
	if (path.data)
		check_path(&job, (const char *)path.data);
	files_read_names(&job, &names);
	buf_each_text (name, &names)
		assert(*name && !strchr(name, '/') && strcmp(name, "..") != 0);
	buf_deinit(&path);
	buf_deinit(&names);
	buf_deinit(&job.body);
	return 0;
}
