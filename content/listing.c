#include "content/listing.h"

#include <errno.h>

#include "types/byte_map.h"
#include "types/unixfs_names.h"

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

/* Adds @link to the listing, and shortens its name if that is not valid on Linux. The caller has
 * removed the shard prefix from the name. */
static int add_entry(struct folder_listing *listing, const struct unixfs_entry *link,
		     int64_t pin_ns)
{
	struct listing_entry entry = { .cid_len = (uint16_t)link->cid_len,
				       .size = link->size,
				       .pin_ns = pin_ns };
	char shown[UNIXFS_SHORT_MAX];

	if (unixfs_name_fits(link->name, link->name_len)) {
		entry.name_len = (uint16_t)link->name_len;
		return listing_add(listing, &listing->entries, entry, link->cid, link->name);
	}
	entry.name_len = (uint16_t)unixfs_name_shorten(link->name, link->name_len, shown);
	entry.is_shortened = listing->has_shortened = true;
	return listing_add(listing, &listing->entries, entry, link->cid, shown);
}

int listing_add_shard(struct folder_listing *listing, const struct unixfs_entry *link)
{
	struct cid cid;
	int r;

	if (cid_from_bytes(link->cid, link->cid_len, &cid, NULL) < 0)
		return -EBADMSG;
	r = cid_set_add(&listing->shards, &cid);
	if (r != 0)
		return r < 0 ? r : 0;
	return listing_add(listing, &listing->blocks, (struct listing_entry){ .cid_len = cid.len },
			   cid.bytes, "");
}

int listing_add_block(struct folder_listing *listing, struct unixfs *block, int64_t pin_ns)
{
	const unsigned prefix = unixfs_prefix_len(block);
	struct unixfs_entry entry;
	int r;

	while ((r = unixfs_next(&block->entries, &entry)) == 1) {
		if (entry.cid_len > CID_BYTES_MAX || entry.name_len < prefix)
			return -EBADMSG;
		if (unixfs_index_is_repeat(block, &entry))
			continue;
		entry.name += prefix;
		entry.name_len -= prefix;
		if (prefix && entry.name_len == 0)
			r = listing_add_shard(listing, &entry);
		else
			r = add_entry(listing, &entry, pin_ns);
		if (r < 0)
			return r;
	}
	return r;
}

int listing_separate_short_forms(struct folder_listing *listing, struct err *e)
{
	struct listing_entry *all = (struct listing_entry *)(void *)listing->entries.data,
			     *end = all + listing_count(&listing->entries);
	struct byte_map taken = { 0 };
	int r = 0;

	for (struct listing_entry *entry = all; r == 0 && entry < end; entry++)
		if (!entry->is_shortened &&
		    unixfs_name_looks_short(listing_name(listing, entry), entry->name_len))
			r = byte_map_put(&taken, listing_name(listing, entry), entry->name_len,
					 entry);
	for (struct listing_entry *entry = all; r == 0 && entry < end; entry++) {
		if (!entry->is_shortened)
			continue;
		while (r == 0 &&
		       byte_map_get(&taken, listing_name(listing, entry), entry->name_len))
			if (!unixfs_name_advance(listing_name(listing, entry), entry->name_len))
				r = err_set(e, -EIO,
					    "cannot list the folder: other entries have all short "
					    "forms of a name. Rename %.*s",
					    (int)entry->name_len, listing_name(listing, entry));
		if (r == 0)
			r = byte_map_put(&taken, listing_name(listing, entry), entry->name_len,
					 entry);
	}
	byte_map_deinit(&taken);
	return r;
}

void listing_deinit(struct folder_listing *listing)
{
	buf_deinit(&listing->entries);
	buf_deinit(&listing->bytes);
	buf_deinit(&listing->blocks);
	cid_set_deinit(&listing->shards);
	*listing = (struct folder_listing){ 0 };
}
