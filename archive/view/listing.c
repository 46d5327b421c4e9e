#include "archive/view/listing.h"

#include <assert.h>

#include "archive/view/source.h"

/* The CID and the name with its terminating zero follow it. */
struct entry_head {
	uint16_t type, cid_len;
};

void view_listing_init(struct view_listing *listing, const char *folder)
{
	*listing = (struct view_listing){ .offsets.folder = folder, .entries.folder = folder };
}

void view_listing_deinit(struct view_listing *listing)
{
	spool_deinit(&listing->offsets);
	spool_deinit(&listing->entries);
}

int view_listing_add(struct view_listing *listing, const struct view_entry *entry, struct err *e)
{
	const struct entry_head head = { (uint16_t)entry->type, (uint16_t)entry->cid_len };
	const size_t offset = listing->entries.len, name_size = strlen(entry->name) + 1;
	const size_t size = sizeof(head) + entry->cid_len + name_size;
	int r = spool_reserve(&listing->entries, size);
	uint8_t *out;

	assert(name_size > 1 && name_size <= NAME_MAX + 1 && entry->cid_len <= CID_BYTES_MAX);
	if (r == 0)
		r = spool_append(&listing->offsets, &offset, sizeof(offset));
	if (r < 0)
		return view_fail(e, r);
	out = mempcpy(listing->entries.data + offset, &head, sizeof(head));
	if (entry->cid_len > 0)
		out = mempcpy(out, entry->cid, entry->cid_len);
	memcpy(out, entry->name, name_size);
	listing->entries.len += size;
	listing->n++;
	return 0;
}

struct view_entry view_listing_at(const struct view_listing *listing, size_t index)
{
	struct entry_head head;
	const uint8_t *cid;
	size_t offset;

	assert(index < listing->n);
	memcpy(&offset, listing->offsets.data + index * sizeof(offset), sizeof(offset));
	memcpy(&head, listing->entries.data + offset, sizeof(head));
	cid = listing->entries.data + offset + sizeof(head);
	return (struct view_entry){ (const char *)cid + head.cid_len, head.type, cid,
				    head.cid_len };
}
