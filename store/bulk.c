#include "store/bulk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/bulk_internal.h"
#include "store/sortkey.h"
#include "types/pin.h"

#define META_KEY "import"

int bulk_new(const char *folder, struct bulk **ret)
{
	struct bulk *bulk = calloc(1, sizeof(*bulk));

	if (!bulk)
		return -ENOMEM;
	bulk->records.folder = bulk->blocks.folder = folder;
	sorter_init(&bulk->keys, folder, BULK_SORT_BYTES);
	*ret = bulk;
	return 0;
}

void bulk_free(struct bulk *bulk)
{
	if (!bulk)
		return;
	spool_deinit(&bulk->records);
	spool_deinit(&bulk->blocks);
	sorter_deinit(&bulk->keys);
	free(bulk);
}

int bulk_add(struct bulk *bulk, const struct bulk_pin *pin)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct bulk_record rec = { .head = { .priority = pin->height,
					     .timestamp = pin->timestamp,
					     .expire_at = pin->expire_at,
					     .document_len = pin->document_len,
					     .line_len = pin->line_len,
					     .cid_len = pin->cid->len },
				   .block = pin->block,
				   .value_len = (uint32_t)pin->value_len };
	uint64_t offset = bulk->records.len;
	struct sortkey key;
	int r;

	rec.folder_len = (uint16_t)name_folder(pin->name, pin->name_len, folder);
	sortkey_of_cid(pin->cid->bytes, pin->cid->len, &key);
	r = spool_append(&bulk->records, &rec, sizeof(rec));
	if (r == 0)
		r = spool_append(&bulk->records, pin->cid->bytes, pin->cid->len);
	if (r == 0)
		r = spool_append(&bulk->records, pin->value, pin->value_len);
	if (r == 0)
		r = spool_append(&bulk->records, folder, rec.folder_len);
	return r < 0 ? r : sorter_add(&bulk->keys, key.bytes, key.len, offset);
}

int bulk_add_value(struct bulk *bulk, const struct cid *cid, const void *value, size_t len,
		   uint64_t priority)
{
	struct pin_row_head head = { 0 };
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pin_row_describe(cid, value, len, &pin, &head);
	if (r == 0 && (head.flags & PIN_ROW_UNREADABLE))
		r = -EBADMSG;
	if (r == 0)
		r = bulk_add(bulk, &(struct bulk_pin){ .cid = cid,
						       .value = value,
						       .value_len = len,
						       .name = pin.name.p,
						       .name_len = pin.name.n,
						       .timestamp = head.timestamp,
						       .expire_at = head.expire_at,
						       .document_len = head.document_len,
						       .line_len = head.line_len,
						       .block = BULK_NO_BLOCK,
						       .height = priority });
	pin_deinit(&pin);
	return r;
}

int bulk_add_block(struct bulk *bulk, const struct cid *cid, const void *data, size_t len,
		   uint64_t height)
{
	struct bulk_block block = { .height = height, .len = (uint32_t)len, .cid_len = cid->len };
	int r = spool_append(&bulk->blocks, &block, sizeof(block));

	if (r == 0)
		r = spool_append(&bulk->blocks, cid->bytes, cid->len);
	if (r == 0)
		r = spool_append(&bulk->blocks, data, len);
	bulk->n_blocks += r == 0;
	return r;
}

int bulk_seal(struct bulk *bulk)
{
	return sorter_seal(&bulk->keys);
}

void bulk_view(const struct bulk *bulk, uint64_t offset, struct bulk_view *ret)
{
	const uint8_t *data = bulk->records.data + offset;

	memcpy(&ret->rec, data, sizeof(ret->rec));
	ret->cid = data + sizeof(ret->rec);
	ret->value = ret->cid + ret->rec.head.cid_len;
	ret->folder = (const char *)ret->value + ret->rec.value_len;
}

int bulk_progress_get(const struct store_txn *txn, struct bulk_progress *ret)
{
	MDB_val val;
	int r = meta_get(txn, META_KEY, &val);

	if (r < 0)
		return r;
	if (val.mv_size != sizeof(*ret))
		return -EBADMSG;
	memcpy(ret, val.mv_data, sizeof(*ret));
	return 0;
}

int bulk_progress_set(struct store_txn *txn, const struct bulk_progress *progress)
{
	return meta_put(txn, META_KEY, progress, sizeof(*progress));
}

int bulk_progress_clear(struct store_txn *txn)
{
	return meta_del(txn, META_KEY);
}
