#include "store/removed.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/pinset.h"
#include "types/peer_texts.h"
#include "types/pin_json.h"
#include "util/path.h"

#define PIECE_BYTES (1u << 20)

struct removed_pin {
	struct sortkey key;
	struct pin_row row; /* its pointers point into data */
	uint8_t *data;      /* CID, value */
};

/* The position of a key: the first entry that is not before it. */
static size_t place_of(const struct removed *removed, const struct sortkey *key, bool *ret_there)
{
	size_t i = 0;
	int order = 1;

	while (i < removed->n && (order = sortkey_compare(&removed->v[i].key, key)) < 0)
		i++;
	*ret_there = i < removed->n && order == 0;
	return i;
}

static int copy_row(const struct pin_row *row, struct removed_pin *ret)
{
	ret->data = malloc(row->cid_len + row->value_len);
	if (!ret->data)
		return -ENOMEM;
	memcpy(ret->data, row->cid, row->cid_len);
	memcpy(ret->data + row->cid_len, row->value, row->value_len);
	ret->row = *row;
	ret->row.cid = ret->data;
	ret->row.value = ret->data + row->cid_len;
	sortkey_of_cid(row->cid, row->cid_len, &ret->key);
	return 0;
}

static void forget_row(struct removed *removed, size_t i)
{
	removed->bytes -= removed->v[i].row.value_len;
	free(removed->v[i].data);
	removed->n--;
	memmove(&removed->v[i], &removed->v[i + 1], (removed->n - i) * sizeof(*removed->v));
}

int removed_add(struct removed *removed, const struct store_txn *txn, const struct cid *cid)
{
	struct removed_pin pin;
	struct pin_row row;
	size_t i, old;
	bool there;

	if (pinset_find(txn, cid, &row) < 0)
		return 1;
	sortkey_of_cid(row.cid, row.cid_len, &pin.key);
	i = place_of(removed, &pin.key, &there);
	old = there ? removed->v[i].row.value_len : 0;
	if (removed->n - there == REMOVED_MAX ||
	    removed->bytes - old + row.value_len > REMOVED_BYTES)
		return 0;
	if (!removed->v)
		removed->v = calloc(REMOVED_MAX, sizeof(*removed->v));
	if (!removed->v || copy_row(&row, &pin) < 0)
		return -ENOMEM;
	if (there) /* pinned and removed again: its last value counts */
		forget_row(removed, i);
	if (removed->n == 0)
		removed->before = *store_info(txn);
	memmove(&removed->v[i + 1], &removed->v[i], (removed->n - i) * sizeof(*removed->v));
	removed->v[i] = pin;
	removed->n++;
	removed->bytes += row.value_len;
	return 1;
}

void removed_clear(struct removed *removed)
{
	for (size_t i = 0; i < removed->n; i++)
		free(removed->v[i].data);
	free(removed->v);
	*removed = (struct removed){ 0 };
}

static bool is_gone(const struct removed_pin *pin, const struct store_txn *txn)
{
	struct pin_row row;
	struct cid cid;

	return cid_from_bytes(pin->row.cid, pin->row.cid_len, &cid, NULL) == 0 &&
	       pinset_find(txn, &cid, &row) == -ENOENT;
}

void removed_measure(const struct removed *removed, const struct store_txn *txn,
		     struct removed_dump *ret)
{
	const struct store_info *info = store_info(txn);
	uint64_t gone = 0;

	*ret = (struct removed_dump){ info->export_bytes, info->pins, info->changed_ns };
	for (size_t i = 0; i < removed->n; i++) {
		if (!is_gone(&removed->v[i], txn))
			continue;
		ret->bytes += removed->v[i].row.line_len;
		gone++;
	}
	ret->pins += gone;
	/* A removal increments the revision by one: there was no other change. */
	if (removed->n > 0 && info->revision - removed->before.revision == gone)
		ret->changed_ns = removed->before.changed_ns;
}

struct out {
	int fd;
	struct buf text;
	struct pin pin;
	struct peer_texts peers;
	uint64_t size, begun;
};

static int removed_flush(struct out *out)
{
	int r = path_write_all(out->fd, out->text.data, out->text.len);

	out->size += out->text.len;
	path_write_back(out->fd, out->size, &out->begun);
	buf_reset(&out->text);
	return r;
}

static int removed_put(struct out *out, const struct pin_row *row)
{
	int r = pinset_decode(row, &out->pin, NULL);

	if (r == 0)
		r = pin_json_line_with(&out->pin, &out->peers, &out->text);
	if (r == 0)
		r = buf_byte(&out->text, '\n');
	return r == 0 && out->text.len >= PIECE_BYTES ? removed_flush(out) : r;
}

/* Writes the removed pins that come before @row (NULL: all that are left). */
static int put_before(const struct removed *removed, const struct store_txn *txn,
		      const struct pin_row *row, size_t *next, struct out *out)
{
	struct sortkey key;
	int order = -1, status = 0;

	if (row && *next < removed->n)
		sortkey_of_cid(row->cid, row->cid_len, &key);
	while (status == 0 && *next < removed->n) {
		const struct removed_pin *pin = &removed->v[*next];

		if (row)
			order = sortkey_compare(&pin->key, &key);
		if (order > 0)
			break;
		if (order < 0 && is_gone(pin, txn))
			status = removed_put(out, &pin->row);
		++*next;
	}
	return status;
}

static int put_all(const struct removed *removed, const struct store_txn *txn, struct out *out,
		   const atomic_bool *abort)
{
	struct pinset_iter iter;
	struct pin_row row;
	size_t next = 0;
	int status = pinset_iter_keys(txn, NULL, &iter);

	if (status < 0)
		return status;
	while (status == 0 && (status = pinset_next(&iter, &row)) == 0) {
		status = put_before(removed, txn, &row, &next, out);
		if (status == 0)
			status = removed_put(out, &row);
		if (status == 0 && out->text.len == 0 && store_need(txn) == STORE_NEED_NOW)
			status = -ENOSPC;
		if (status == 0 && out->text.len == 0 && abort && atomic_load(abort))
			status = -ECANCELED;
	}
	pinset_iter_end(&iter);
	if (status == -ENOENT)
		status = put_before(removed, txn, NULL, &next, out);
	return status < 0 ? status : removed_flush(out);
}

int removed_write(const struct removed *removed, const struct store_txn *txn, int fd,
		  const atomic_bool *abort)
{
	struct out *out = calloc(1, sizeof(*out));
	int status;

	if (!out)
		return -ENOMEM;
	out->fd = fd;
	pin_init(&out->pin);
	status = put_all(removed, txn, out, abort);
	pin_deinit(&out->pin);
	buf_deinit(&out->text);
	free(out);
	return status;
}
