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
static int64_t seen_since(struct call *call, uint64_t ino, const struct buf *text)
{
	enum fixed fixed = fixed_of(ino);
	size_t at = fixed != FIXED_NONE ? fixed : FIXED_NR + node_serial(ino) % TEXTS_OTHER;
	struct text_seen *seen = &call->fs->texts[at];
	uint8_t hash[sizeof(seen->hash)];

	hash_blake2b(hash, sizeof(hash), text->data, text->len);
	if (seen->ino != ino || memcmp(seen->hash, hash, sizeof(hash)) != 0) {
		*seen = (struct text_seen){ .ino = ino, .ns = clock_now_ns() };
		memcpy(seen->hash, hash, sizeof(hash));
	}
	return seen->ns;
}

/* The present text. */
static int render(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	int r;

	*ret_mtime_ns = 0;
	r = node_ops(ino)->render(call, ino, out, ret_mtime_ns);
	if (r == 0 && *ret_mtime_ns == 0)
		*ret_mtime_ns = seen_since(call, ino, out);
	return r;
}

/* Finds the revision of the node, or renders the present one. */
static int find_revision(struct call *call, uint64_t ino, struct revision **ret)
{
	struct buf text = BUF_INIT(TEXT_MAX);
	int64_t mtime_ns;
	uint64_t node;
	int r;

	*ret = revision_find(call->fs->revisions, ino);
	if (*ret)
		return 0;
	r = render(call, node_file(ino), &text, &mtime_ns);
	node = revision_node(node_file(ino), text.data, text.len);
	if (r == 0 && ino != node && ino != node_file(ino))
		r = -ESTALE; /* the kernel looks up the name again */
	if (r == 0)
		r = revision_add(call->fs->revisions, node, &text, mtime_ns, ret);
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
static int attr_now(struct call *call, uint64_t ino, struct stat *st)
{
	struct buf text = BUF_INIT(TEXT_MAX);
	int64_t mtime_ns;
	int r = render(call, node_file(ino), &text, &mtime_ns);

	if (r == 0)
		node_stat(call->fs, ino, class_of(ino), text.len, mtime_ns, st);
	buf_deinit(&text);
	return r;
}

int text_attr(struct call *call, uint64_t ino, struct stat *st)
{
	struct revision *rev;
	int r;

	if (ino & NODE_PRIVATE)
		return attr_now(call, ino, st);
	r = find_revision(call, ino, &rev);
	if (r < 0)
		return r;
	node_stat(call->fs, ino, class_of(ino), rev->text.len, rev->mtime_ns, st);
	call->node = rev->node;
	return 0;
}

/* Whether the node has a text that was collected from other members for this open. */
static bool is_prepared(struct call *call, uint64_t ino)
{
	struct revision *rev = revision_find(call->fs->revisions, ino);

	return rev && rev->prepared;
}

static int ask_others(struct call *call, const struct node_ops *ops, struct handle *handle)
{
	const struct call_after after = { .reply = REPLY_OPEN,
					  .handle = handle,
					  .then = ops->answered,
					  .never_fails = ops->always_answers,
					  .busy = &handle->opening };
	struct cluster_request *rq = ops->ask(call, handle);
	int r = rq ? call_post(call, rq, &after) : -ENOMEM;

	if (r < 0)
		buf_reset(&handle->text);
	return r;
}

int text_open(struct call *call, uint64_t ino, struct handle *handle)
{
	const struct node_ops *ops = node_ops(ino);
	struct revision *rev;
	int r;

	if (ops->ask && open_writes(handle->flags)) /* Its text is for what the program writes. */
		return 0;
	if (ops->ask && !is_prepared(call, ino) && (ops->always_answers || view_others(call->fs)) &&
	    ask_others(call, ops, handle) == CALL_LATER)
		return CALL_LATER;
	if (ino & NODE_PRIVATE)
		return render(call, node_file(ino), &handle->text, &handle->mtime_ns);
	r = find_revision(call, ino, &rev);
	if (r == 0)
		handle->revision = revision_ref(call->fs->revisions, rev);
	return r;
}

ssize_t text_read(struct call *call, struct handle *handle, void *out, size_t n, uint64_t off)
{
	const struct buf *text = handle->revision ? &handle->revision->text : &handle->text;

	if (off >= text->len)
		return 0;
	if (n > text->len - off)
		n = text->len - off;
	memcpy(out, text->data + off, n);
	return (ssize_t)n;
}

int text_json_new(struct buf *out, json_t *json)
{
	char *text = json ? json_dumps(json, JSON_INDENT(4) | JSON_ENCODE_ANY) : NULL;
	int r = text ? buf_printf(out, "%s\n", text) : -ENOMEM;

	free(text);
	json_decref(json);
	return r;
}
