#include "fs/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "fs/ops/views.h"
#include "fs/revision.h"
#include "types/hash.h"
#include "util/clock.h"

/* When this text was first rendered. rsync compares only size and time. */
static int64_t seen_since(struct call *c, uint64_t ino, const struct buf *text)
{
	enum fixed fixed = fixed_of(ino);
	size_t at = fixed != FIXED_NONE ? fixed : FIXED_NR + node_serial(ino) % TEXTS_OTHER;
	struct text_seen *s = &c->fs->texts[at];
	uint8_t hash[sizeof(s->hash)];

	hash_blake2b(hash, sizeof(hash), text->data, text->len);
	if (s->ino != ino || memcmp(s->hash, hash, sizeof(hash)) != 0) {
		*s = (struct text_seen){ .ino = ino, .ns = clock_now_ns() };
		memcpy(s->hash, hash, sizeof(hash));
	}
	return s->ns;
}

/* The present text. */
static int render(struct call *c, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	int r;

	*ret_mtime_ns = 0;
	r = node_ops(ino)->render(c, ino, out, ret_mtime_ns);
	if (r == 0 && *ret_mtime_ns == 0)
		*ret_mtime_ns = seen_since(c, ino, out);
	return r;
}

/* Finds the revision of the node, or renders the present one. */
static int find_revision(struct call *c, uint64_t ino, struct revision **ret)
{
	struct buf text = BUF_INIT(TEXT_MAX);
	int64_t mtime_ns;
	uint64_t node;
	int r;

	*ret = revision_find(c->fs->revisions, ino);
	if (*ret)
		return 0;
	r = render(c, node_file(ino), &text, &mtime_ns);
	node = revision_node(node_file(ino), text.data, text.len);
	if (r == 0 && ino != node && ino != node_file(ino))
		r = -ESTALE; /* the kernel looks up the name again */
	if (r == 0)
		r = revision_add(c->fs->revisions, node, &text, mtime_ns, ret);
	buf_deinit(&text);
	return r;
}

static enum node_class class_of(uint64_t ino)
{
	if (fixed_of(ino) != FIXED_NONE)
		return fixed_files[fixed_of(ino)].class;
	return node_ops(ino)->write ? CLASS_WRITABLE : CLASS_READ_ONLY;
}

/* The present attributes, for a file that the caller is writing. */
static int attr_now(struct call *c, uint64_t ino, struct stat *st)
{
	struct buf text = BUF_INIT(TEXT_MAX);
	int64_t mtime_ns;
	int r = render(c, node_file(ino), &text, &mtime_ns);

	if (r == 0)
		node_stat(c->fs, ino, class_of(ino), text.len, mtime_ns, st);
	buf_deinit(&text);
	return r;
}

int text_attr(struct call *c, uint64_t ino, struct stat *st)
{
	struct revision *rev;
	int r;

	if (ino & NODE_PRIVATE)
		return attr_now(c, ino, st);
	r = find_revision(c, ino, &rev);
	if (r < 0)
		return r;
	node_stat(c->fs, ino, class_of(ino), rev->text.len, rev->mtime_ns, st);
	c->node = rev->node;
	return 0;
}

/* Whether the node has a text that was collected from other members for this open. */
static bool is_prepared(struct call *c, uint64_t ino)
{
	struct revision *rev = revision_find(c->fs->revisions, ino);

	return rev && rev->prepared;
}

static int ask_others(struct call *c, const struct node_ops *ops, struct handle *h)
{
	const struct call_after after = {
		.reply = REPLY_OPEN, .handle = h, .then = ops->answered, .busy = &h->opening
	};
	struct cluster_request *rq = ops->ask(c, h);
	int r = rq ? call_post(c, rq, &after) : -ENOMEM;

	if (r < 0)
		buf_reset(&h->text);
	return r;
}

int text_open(struct call *c, uint64_t ino, struct handle *h)
{
	const struct node_ops *ops = node_ops(ino);
	struct revision *rev;
	int r;

	if (ops->ask && open_writes(h->flags)) /* Its text is for what the program writes. */
		return 0;
	if (ops->ask && !is_prepared(c, ino) && view_others(c->fs) &&
	    ask_others(c, ops, h) == CALL_LATER)
		return CALL_LATER;
	if (ino & NODE_PRIVATE)
		return render(c, node_file(ino), &h->text, &h->mtime_ns);
	r = find_revision(c, ino, &rev);
	if (r == 0)
		h->revision = revision_ref(c->fs->revisions, rev);
	return r;
}

ssize_t text_read(struct call *c, struct handle *h, void *out, size_t n, uint64_t off)
{
	const struct buf *text = h->revision ? &h->revision->text : &h->text;

	if (off >= text->len)
		return 0;
	if (n > text->len - off)
		n = text->len - off;
	memcpy(out, text->data + off, n);
	return (ssize_t)n;
}

int text_json_new(struct buf *out, json_t *j)
{
	char *text = j ? json_dumps(j, JSON_INDENT(4) | JSON_ENCODE_ANY) : NULL;
	int r = text ? buf_printf(out, "%s\n", text) : -ENOMEM;

	free(text);
	json_decref(j);
	return r;
}
