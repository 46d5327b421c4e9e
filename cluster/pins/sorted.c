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
	struct sorted *s = calloc(1, sizeof(*s));

	if (!s)
		return -ENOMEM;
	s->changes.folder = folder;
	sorter_init(&s->keys, folder, SORT_BYTES);
	*ret = s;
	return 0;
}

void sorted_free(struct sorted *s)
{
	if (!s)
		return;
	sort_merge_close(&s->merge);
	sorter_deinit(&s->keys);
	spool_deinit(&s->changes);
	free(s);
}

int sorted_add(struct sorted *s, const struct consensus_change *ch)
{
	struct sorted_head h = { .value_len = (uint32_t)ch->value.len,
				 .cid_len = ch->cid.len,
				 .unpin = ch->unpin };
	uint64_t offset = s->changes.len;
	struct sortkey key;
	int r = spool_append(&s->changes, &h, sizeof(h));

	if (r == 0)
		r = spool_append(&s->changes, ch->cid.bytes, h.cid_len);
	if (r == 0 && h.value_len > 0)
		r = spool_append(&s->changes, ch->value.data, h.value_len);
	sortkey_of_cid(ch->cid.bytes, ch->cid.len, &key);
	return r < 0 ? r : sorter_add(&s->keys, key.bytes, key.len, offset);
}

int sorted_seal(struct sorted *s)
{
	int r = sorter_seal(&s->keys);

	return r < 0 ? r : sort_merge_open(&s->keys, &s->merge);
}

int sorted_next(struct sorted *s, struct consensus_change *ret)
{
	struct sort_item item;
	struct sorted_head h;
	const uint8_t *p;

	if (!sort_merge_next(&s->merge, &item))
		return 0;
	p = s->changes.data + item.value;
	memcpy(&h, p, sizeof(h));
	p += sizeof(h);
	ret->unpin = h.unpin;
	ret->cid.len = h.cid_len;
	memcpy(ret->cid.bytes, p, h.cid_len);
	return h.value_len > 0 && buf_append(&ret->value, p + h.cid_len, h.value_len) < 0 ? -ENOMEM
											  : 1;
}
