#include "cluster/context/state_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "util/path.h"

json_t *state_file_read(const struct cluster *cluster, const char *name, size_t max)
{
	struct buf text = BUF_INIT(0);
	json_t *doc = NULL;

	if (path_read(path_in(cluster->opt.data_folder, name).s, max, &text, NULL) == 0)
		doc = json_loadb((const char *)text.data, text.len, 0, NULL);
	buf_deinit(&text);
	return doc;
}

int state_file_write(const struct cluster *cluster, const char *name, const json_t *doc,
		     struct err *e)
{
	const struct path path = path_in(cluster->opt.data_folder, name);
	char *text = doc ? json_dumps(doc, JSON_COMPACT) : NULL;
	int r;

	if (!text)
		return err_sys(e, -ENOMEM, "cannot write %s", path.s);
	r = path_write_atomic(path.s, text, strlen(text), 0600, e);
	free(text);
	return r;
}
