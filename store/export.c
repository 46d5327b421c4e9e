/*
 * Renders a dump while it is read. Sequential reads render rows in key order directly into the
 * reader's buffer. Other reads start at the nearest checkpoint and skip rows by their stored
 * lengths.
 */
#include "store/export.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/internal.h"
#include "store/pinset.h"
#include "store/removed.h"
#include "types/peer_texts.h"
#include "types/pin_json.h"
#include "util/array.h"

#define CHECKPOINT_BYTES (1u << 20) /* dump bytes between two checkpoints */

/* The serial of a row, and the offset of its line. */
struct checkpoint {
	uint64_t offset, serial;
};

struct export
{
	const struct store_txn *t;
	struct pinset_iter iter;
	bool open; /* iter is in use */
	bool ended;
	uint64_t next;   /* offset of the next row's line */
	struct buf text; /* the line before it, or empty */
	struct pin pin;
	struct peer_texts peers;
	struct checkpoint *checkpoints; /* ascending */
	size_t n_checkpoints;
};

int export_new(const struct store_txn *txn, struct export **ret)
{
	struct export *export = calloc(1, sizeof(*export));

	if (!export)
		return -ENOMEM;
	export->t = txn;
	pin_init(&export->pin);
	*ret = export;
	return 0;
}

static void close_cursor(struct export *export)
{
	if (export->open)
		pinset_iter_end(&export->iter);
	export->open = false;
}

void export_free(struct export *export)
{
	if (!export)
		return;
	close_cursor(export);
	buf_deinit(&export->text);
	pin_deinit(&export->pin);
	free(export->checkpoints);
	free(export);
}

/* Adds a checkpoint for the row, if the last one is far enough back. */
static int add_checkpoint(struct export *export, uint64_t serial)
{
	uint64_t last =
	    export->n_checkpoints ? export->checkpoints[export->n_checkpoints - 1].offset : 0;

	if (export->next < last + CHECKPOINT_BYTES)
		return 0;
	if (array_room(export->checkpoints, export->n_checkpoints) < 0)
		return -ENOMEM;
	export->checkpoints[export->n_checkpoints++] = (struct checkpoint){ export->next, serial };
	return 0;
}

/* Reads the next row; export->next is still the offset of its line. Returns 1, 0 at the end, or
 * -errno. */
static int next_row(struct export *export, struct pin_row *row)
{
	int r = export->ended ? -ENOENT : pinset_next(&export->iter, row);

	if (r == -ENOENT && export->next != store_info(export->t)->export_bytes)
		return pinset_check_note_damage(export->t->store);
	if (r == -ENOENT)
		export->ended = true;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = add_checkpoint(export, row->serial);
	return r < 0 ? r : 1;
}

/* Returns the last checkpoint at or before @offset, or the beginning. */
static const struct checkpoint *nearest(const struct export *export, uint64_t offset)
{
	static const struct checkpoint beginning;
	size_t low = 0, high = export->n_checkpoints;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (export->checkpoints[mid].offset <= offset)
			low = mid + 1;
		else
			high = mid;
	}
	return low ? &export->checkpoints[low - 1] : &beginning;
}

static int open_cursor(struct export *export, const struct checkpoint *from)
{
	struct sortkey key;
	struct pin_row row;
	int r = 0;

	close_cursor(export);
	if (from->serial) {
		r = pinset_row(export->t, from->serial, &row);
		if (r == 0)
			sortkey_of_cid(row.cid, row.cid_len, &key);
	}
	if (r == 0)
		r = pinset_iter_keys(export->t, from->serial ? &key : NULL, &export->iter);
	if (r < 0)
		return r;
	export->open = true;
	export->ended = false;
	export->next = from->offset;
	return 0;
}

/* Appends the line of the decoded pin. -EFBIG: it does not fit. */
static int store_export_put_line(struct export *export, struct buf *out)
{
	size_t before = out->len;
	int r = pin_json_line_with(&export->pin, &export->peers, out);

	if (r == 0)
		r = buf_byte(out, '\n');
	if (r < 0) {
		out->len = before;
		return r;
	}
	export->next += out->len - before;
	return 0;
}

/* Renders as many whole lines as fit into @out, and the next line into the text buffer. */
static int render_some(struct export *export, struct buf *out)
{
	struct pin_row row;
	int r;

	buf_reset(&export->text);
	while ((r = next_row(export, &row)) > 0) {
		r = pinset_decode(&row, &export->pin, NULL);
		if (r < 0)
			return r;
		r = store_export_put_line(export, out);
		if (r == -EFBIG)
			return store_export_put_line(export, &export->text);
		if (r < 0)
			return r;
	}
	return r;
}

/* Fills the text buffer with the line at @offset; it is empty at the end of the dump. */
static int store_export_seek(struct export *export, uint64_t offset)
{
	const struct checkpoint *from = nearest(export, offset);
	struct pin_row row;
	int r;

	buf_reset(&export->text);
	if (!export->open || export->next > offset || from->offset > export->next) {
		r = open_cursor(export, from);
		if (r < 0)
			return r;
	}
	for (;;) {
		r = next_row(export, &row);
		if (r <= 0)
			return r;
		if (export->next + row.line_len > offset)
			break;
		export->next += row.line_len;
	}
	r = pinset_decode(&row, &export->pin, NULL);
	return r < 0 ? r : store_export_put_line(export, &export->text);
}

/* Copies what one step yields at @offset; returns 0 at the end. */
static ssize_t read_some(struct export *export, uint64_t offset, uint8_t *out, size_t n)
{
	struct buf lines = { .data = out, .cap = n, .max = n }; /* fixed size */
	uint64_t first = export->next - export->text.len;
	size_t skip, part;
	int r = 0;

	if (!export->open || offset < first || offset > export->next)
		r = store_export_seek(export, offset);
	else if (offset == export->next)
		r = render_some(export, &lines);
	if (r < 0) {
		/* The cursor has passed the row that failed, so the next read must seek and fail
		 * again. */
		buf_reset(&export->text);
		close_cursor(export);
	}
	if (r < 0 || lines.len > 0)
		return lines.len > 0 ? (ssize_t)lines.len : r;
	first = export->next - export->text.len;
	if (offset < first || offset >= export->next)
		return 0;
	skip = (size_t)(offset - first);
	part = export->text.len - skip < n ? export->text.len - skip : n;
	memcpy(out, export->text.data + skip, part);
	return (ssize_t)part;
}

ssize_t export_read(struct export *export, uint64_t offset, void *out, size_t n)
{
	size_t have = 0;

	while (have < n) {
		ssize_t k = read_some(export, offset + have, (uint8_t *)out + have, n - have);

		if (k < 0)
			return have > 0 ? (ssize_t)have : k;
		if (k == 0)
			break;
		have += (size_t)k;
	}
	return (ssize_t)have;
}

int export_write(const struct store_txn *txn, int fd, const atomic_bool *abort)
{
	return removed_write(&(const struct removed){ 0 }, txn, fd, abort);
}
