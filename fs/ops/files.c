/* files: a link to the folder .files, so that most programs that copy or search the whole mount
 * read no content (fixed.c). The folder is the root of the nodes of content.c. status/files and
 * status/copies say how far its names are stored. */
#include <string.h>

#include "content/content.h"
#include "fs/internal.h"
#include "fs/text.h"
#include "types/name.h"
#include "util/clock.h"
#include "util/quote.h"

#define TARGET ".files"

static int attr_files_link(struct call *c, uint64_t ino, struct stat *st)
{
	node_stat(c->fs, ino, CLASS_LINK, strlen(TARGET), c->fs->started_ns, st);
	return 0;
}

static int readlink_files_link(struct call *c, uint64_t ino, struct buf *out)
{
	return buf_str(out, TARGET);
}

const struct node_ops ops_files_link = { .attr = attr_files_link, .readlink = readlink_files_link };

static int attr_files(struct call *c, uint64_t ino, struct stat *st)
{
	int r = fixed_attr(c, fixed_id(FIXED_FILES), st);

	st->st_ino = FILES_ROOT;
	return r;
}

const struct node_ops ops_files = { .attr = attr_files };

/* ---- status/files ---- */

static int render_files_status(struct call *c, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	return content_progress(c->fs->content, out);
}
TEXT_OPS(files_status);

/* ---- status/copies ---- */

#define COPIES_SHOWN 100 /* the members are asked for each pin */

/* Adds the pin to the request, if it is the present version of a name, and is not sharded. */
static int add_present(void *arg, const struct pin_row *row)
{
	struct cluster_request *rq = arg;
	struct pin pin;

	pin_init(&pin);
	if (pinset_decode(row, &pin, NULL) == 0 && pin.name.n > 0 && pin.type == PIN_TYPE_DATA &&
	    !pin_find_metadata(&pin, CONTENT_REPLACED))
		cid_copy(&rq->items[rq->n_items++].pin.cid, &pin.cid);
	pin_deinit(&pin);
	return rq->n_items == COPIES_SHOWN;
}

/* The question for the newest pins. NULL: there are none, or they cannot be read. */
static struct cluster_request *ask_copies(struct call *c, struct handle *h)
{
	struct cluster_request *rq = cluster_query_new(CLUSTER_STATUSES, COPIES_SHOWN);
	uint64_t at = 0;

	if (!rq)
		return NULL;
	rq->n_items = 0;
	if (call_view(c) == 0 && pinset_turn(c->txn, true, &at, add_present, rq) >= 0 &&
	    rq->n_items > 0)
		return rq;
	cluster_request_free(rq);
	return NULL;
}

static int write_copies(struct fs *fs, const struct store_txn *t, struct cluster_request *rq,
			struct buf *out)
{
	struct cluster_replies *replies = cluster_query_take(rq);
	char folder[NAME_FOLDER_MAX + 1], name[NAME_FOLDER_MAX + 1];
	struct cluster_copies copies;
	struct pin_row row;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	for (size_t i = 0; r == 0 && i < rq->n_items; i++) {
		pin_reset(&pin);
		if (pinset_find(t, &rq->items[i].pin.cid, &row) < 0 ||
		    pinset_decode(&row, &pin, NULL) < 0)
			continue; /* it was removed meanwhile */
		name_shown(folder, name_folder(pin.name.p, pin.name.n, folder), name);
		r = cluster_copies(fs->cluster, t, &row, &pin, replies, &copies);
		if (r == 0)
			r = buf_printf(out, "%u/%u %s ", copies.present, copies.wanted,
				       cid_text(&pin.cid).s);
		if (r == 0)
			r = quote_append(out, name);
		if (r == 0)
			r = buf_byte(out, '\n');
	}
	pin_deinit(&pin);
	cluster_replies_free(replies);
	return r;
}

/* Without other members. */
static int render_files_copies(struct call *c, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct cluster_request *rq = ask_copies(c, NULL);
	int r = rq ? write_copies(c->fs, c->txn, rq, out) : call_view(c);

	cluster_request_free(rq);
	return r;
}

/* Loop's thread. */
static void copies_answered(struct handle *h, struct cluster_request *rq, int status)
{
	struct store_txn *t;

	h->mtime_ns = clock_now_ns();
	if (store_read(h->fs->store, &t) < 0)
		return;
	write_copies(h->fs, t, rq, &h->text);
	store_read_end(t);
}
TEXT_OPS(files_copies, .asks = true, .ask = ask_copies, .answered = copies_answered);
