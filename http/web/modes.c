#include "http/web/modes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "types/cid_set.h"
#include "types/unixfs.h"

#define BLOCK_MS 15000
#define PENDING_BYTES_MAX (64u << 20) /* of CIDs whose blocks are still to be read */

/* One block is read at a time: first those on the path, then those below its end. */
struct modes {
	struct http_request *rq; /* NULL: it has ended */
	struct kubo *kubo;
	enum modes_need need;
	kubo_resolve_done done;
	void *arg;

	struct cid cid;     /* of the block that is being read */
	unsigned level;     /* of that block in a folder of several blocks */
	const char *rest;   /* of the path */
	struct cid found;   /* the end of the path; undefined: it is not reached yet */
	struct buf pending; /* CIDs below it, each followed by its length as uint16_t */
	struct cid_set seen;
	char path[];
};

/* Content without a mode can be read by all, and so can a link. */
static bool allows(const struct modes *m, const struct unixfs *u, unsigned wanted)
{
	return u->mode == 0 || u->type == UNIXFS_LINK || http_mode_allows(m->rq, u->mode, wanted);
}

static bool is_folder(const struct unixfs *u)
{
	return u->type == UNIXFS_FOLDER || u->type == UNIXFS_SHARD;
}

/* Goes to the next block on the path. */
static int enter(struct modes *m, struct unixfs *u)
{
	const size_t n = strcspn(m->rest, "/");
	struct unixfs_entry entry;
	int r;

	if (!is_folder(u))
		return -ENOENT;
	if (!allows(m, u, X_OK))
		return -EACCES;
	if (u->type == UNIXFS_SHARD) {
		r = unixfs_find(u, m->level, m->rest, n, &entry);
	} else {
		do
			r = unixfs_next(&u->entries, &entry);
		while (r == 1 && (entry.name_len != n || memcmp(entry.name, m->rest, n) != 0));
		if (r >= 0)
			r = r == 1 ? 0 : -ENOENT;
	}
	if (r < 0)
		return r;
	m->level = r == 1 ? m->level + 1 : 0;
	if (r == 0)
		m->rest += n;
	return cid_from_bytes(entry.cid, entry.cid_len, &m->cid, NULL);
}

/* Raw blocks have no mode, and equal content is read once. */
static int add_entries(struct modes *m, struct unixfs *u)
{
	struct unixfs_entry entry;
	struct cid cid;
	int r;

	while ((r = unixfs_next(&u->entries, &entry)) == 1) {
		r = cid_from_bytes(entry.cid, entry.cid_len, &cid, NULL);
		if (r == 0)
			r = cid_codec(&cid) == CODEC_DAG_PB ? cid_set_add(&m->seen, &cid) : 1;
		if (r == 0)
			r = buf_append(&m->pending, cid.bytes, cid.len);
		if (r == 0)
			r = buf_append(&m->pending, &cid.len, sizeof(cid.len));
		if (r < 0)
			return r;
	}
	return r;
}

/* Checks the end of the path, or what is below it. 1: the check is complete. */
static int check(struct modes *m, struct unixfs *u)
{
	int r = 0;

	if (!cid_defined(&m->found))
		cid_copy(&m->found, &m->cid);
	if (m->need != MODES_SIZE && !allows(m, u, is_folder(u) ? R_OK | X_OK : R_OK))
		return -EACCES;
	if (m->need == MODES_TREE && is_folder(u))
		r = add_entries(m, u);
	if (r < 0 || m->pending.len == 0)
		return r < 0 ? r : 1;
	m->pending.len -= sizeof(m->cid.len);
	memcpy(&m->cid.len, m->pending.data + m->pending.len, sizeof(m->cid.len));
	m->pending.len -= m->cid.len;
	memcpy(m->cid.bytes, m->pending.data + m->pending.len, m->cid.len);
	return 0;
}

static void skip_separators(struct modes *m)
{
	while (m->rest[0] == '/' || (m->rest[0] == '.' && strcspn(m->rest, "/") == 1))
		m->rest++;
}

static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct modes *m = arg;
	struct err why = { 0 };
	struct unixfs u;
	int r;

	if (!m->rq)
		return;
	if (status < 0) {
		m->done(m->arg, status, NULL, e);
		return;
	}
	skip_separators(m);
	r = unixfs_decode(&m->cid, data->data, data->len, &u);
	if (r == 0)
		r = *m->rest ? enter(m, &u) : check(m, &u);
	if (r == 0)
		r = kubo_block_get(m->kubo, &m->cid, false, BLOCK_MS, on_block, m, NULL);
	if (r == 1)
		m->done(m->arg, 0, &m->found, NULL);
	if (r >= 0)
		return;
	/* Kubo reports a missing name, or a damaged block, as an error of its own. */
	r = r == -ENOENT || r == -EBADMSG ? -EREMOTEIO : r;
	m->done(m->arg, err_sys(&why, r, "cannot read the modes of the content"), NULL, &why);
}

struct modes *modes_check(struct http_request *rq, struct kubo *kubo, const struct cid *root,
			  const char *path, enum modes_need need, kubo_resolve_done done, void *arg)
{
	struct modes *m = calloc(1, sizeof(*m) + strlen(path) + 1);

	if (!m)
		return NULL;
	m->rq = rq;
	m->kubo = kubo;
	m->need = need;
	m->done = done;
	m->arg = arg;
	m->rest = strcpy(m->path, path);
	cid_copy(&m->cid, root);
	buf_init(&m->pending, PENDING_BYTES_MAX);
	cid_set_init(&m->seen);
	if (kubo_block_get(kubo, root, false, BLOCK_MS, on_block, m, NULL) == 0)
		return m;
	free(m);
	return NULL;
}

void modes_cancel(struct modes *m)
{
	if (m)
		m->rq = NULL;
}

void modes_free(struct modes *m)
{
	if (!m)
		return;
	buf_deinit(&m->pending);
	cid_set_deinit(&m->seen);
	free(m);
}
