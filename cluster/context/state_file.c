#include "cluster/context/state_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "util/path.h"

#define LOG_AREA "cluster"
#include "util/log.h"

int state_file_load(const char *folder, const char *name, size_t max, bool is_offline,
		    struct buf *out)
{
	const struct path path = path_in(folder, name);
	int r = path_read(path.s, max, out, NULL);

	if (r == 0)
		r = buf_terminate(out);
	if (r == 0)
		return 0;
	buf_reset(out);
	if (r == -ENOMEM)
		return r;
	if (path_error_is_failure(r) && !is_offline) {
		log_err("cannot read %s: %s. Check the disk. To start without what this file has, "
			"remove it",
			path.s, strerror(-r));
		return r;
	}
	if (!path_error_is_absence(r))
		log_warn("cannot read %s: %s; continuing without that file", path.s, strerror(-r));
	return 0;
}

int state_file_read_in(const struct cluster *cluster, const char *folder, const char *name,
		       size_t max, json_t **ret)
{
	struct buf text = BUF_INIT(0);
	const int r = state_file_load(folder, name, max, cluster->opt.offline, &text);

	if (r == 0)
		*ret = text.len > 0 ? json_loadb((const char *)text.data, text.len, 0, NULL) : NULL;
	buf_deinit(&text);
	return r;
}

int state_file_read(const struct cluster *cluster, const char *name, size_t max, json_t **ret)
{
	return state_file_read_in(cluster, cluster->opt.data_folder, name, max, ret);
}

int state_file_write_in(const char *folder, const char *name, const json_t *doc, struct err *e)
{
	const struct path path = path_in(folder, name);
	/* If memory is short, json_dumps can omit a key, and still succeed. */
	const size_t n = doc ? json_dumpb(doc, NULL, 0, JSON_COMPACT) : 0;
	char *text = n > 0 ? malloc(n) : NULL;
	int r;

	if (text && json_dumpb(doc, text, n, JSON_COMPACT) == n)
		r = path_write_atomic(path.s, text, n, 0600, e);
	else
		r = err_sys(e, -ENOMEM, "cannot write %s", path.s);
	free(text);
	return r;
}

int state_file_write(const struct cluster *cluster, const char *name, const json_t *doc,
		     struct err *e)
{
	return state_file_write_in(cluster->opt.data_folder, name, doc, e);
}
