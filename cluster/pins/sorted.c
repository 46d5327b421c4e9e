#include "cluster/pins/sorted.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/bulk_sort.h"
#include "store/sortkey.h"

#define SORT_BYTES (6u << 20) /* memory limit for sorting the keys */

/* Precedes the CID and the value in the file. */
struct sorted_head {
	uint32_t value_len;
	uint16_t cid_len;
	bool unpin;
};

struct sorted {
	struct spool changes;
	struct sorter keys; /* with the offsets in @changes */
	struct sort_merge merge;
};

int sorted_new(const char *folder, struct sorted **ret)
{
	struct sorted *sorted = calloc(1, sizeof(*sorted));

	if (!sorted)
		return -ENOMEM;
	sorted->changes.folder = folder;
	sorter_init(&sorted->keys, folder, SORT_BYTES);
	*ret = sorted;
	return 0;
}

void sorted_free(struct sorted *sorted)
{
	if (!sorted)
		return;
	sort_merge_close(&sorted->merge);
	sorter_deinit(&sorted->keys);
	spool_deinit(&sorted->changes);
	free(sorted);
}

int sorted_add(struct sorted *sorted, const struct consensus_change *change)
{
	struct sorted_head head = { .value_len = (uint32_t)change->value.len,
				    .cid_len = change->cid.len,
				    .unpin = change->unpin };
	uint64_t offset = sorted->changes.len;
	struct sortkey key;
	int r = spool_append(&sorted->changes, &head, sizeof(head));

	if (r == 0)
		r = spool_append(&sorted->changes, change->cid.bytes, head.cid_len);
	if (r == 0 && head.value_len > 0)
		r = spool_append(&sorted->changes, change->value.data, head.value_len);
	sortkey_of_cid(change->cid.bytes, change->cid.len, &key);
	return r < 0 ? r : sorter_add(&sorted->keys, key.bytes, key.len, offset);
}

int sorted_seal(struct sorted *sorted)
{
	int r = sorter_seal(&sorted->keys);

	return r < 0 ? r : sort_merge_open(&sorted->keys, &sorted->merge);
}

int sorted_next(struct sorted *sorted, struct consensus_change *ret)
{
	struct sort_item item;
	struct sorted_head head;
	const uint8_t *record;

	if (!sort_merge_next(&sorted->merge, &item))
		return 0;
	record = sorted->changes.data + item.value;
	memcpy(&head, record, sizeof(head));
	record += sizeof(head);
	ret->unpin = head.unpin;
	ret->cid.len = head.cid_len;
	memcpy(ret->cid.bytes, record, head.cid_len);
	return head.value_len > 0 &&
		       buf_append(&ret->value, record + head.cid_len, head.value_len) < 0
		   ? -ENOMEM
		   : 1;
}
