#include "content/listing.h"

#include <errno.h>

size_t listing_count(const struct buf *entries)
{
	return entries->len / sizeof(struct listing_entry);
}

int listing_add(struct folder_listing *listing, struct buf *to, struct listing_entry entry,
		const uint8_t *cid, const char *name)
{
	int r;

	entry.at = listing->bytes.len;
	if (listing_count(to) >= LISTING_ENTRIES_MAX)
		return -EFBIG;
	r = buf_append(&listing->bytes, cid, entry.cid_len);
	if (r == 0)
		r = buf_append(&listing->bytes, name, entry.name_len);
	return r < 0 ? r : buf_append(to, &entry, sizeof(entry));
}

char *listing_name(const struct folder_listing *listing, const struct listing_entry *entry)
{
	return (char *)listing->bytes.data + entry->at + entry->cid_len;
}

void listing_deinit(struct folder_listing *listing)
{
	buf_deinit(&listing->entries);
	buf_deinit(&listing->bytes);
	buf_deinit(&listing->blocks);
	cid_set_deinit(&listing->shards);
	*listing = (struct folder_listing){ 0 };
}
