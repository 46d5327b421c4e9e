#include "content/readahead.h"

#include <string.h>

#include "content/blocks.h"
#include "content/internal.h"

/* A folder with fewer entries gets no read-ahead. */
#define ENTRIES_MIN 4
#define CID_BYTES_KEPT ((size_t)4 << 20) /* limit per folder; 100 000 typical CIDs fit */
/* The assumed largest size of the first block of an entry. */
#define FIRST_BLOCK_BYTES ((uint64_t)256 << 10)
/* Each lookup except the first requests ENTRIES_PER_LOOKUP entries, until the read-ahead window has
 * AHEAD_BYTES or AHEAD_ENTRIES. */
#define ENTRIES_PER_LOOKUP 32
#define AHEAD_BYTES ((uint64_t)16 << 20)
#define AHEAD_ENTRIES 1024

/* Returns the read-ahead state of @folder, or NULL. The folder 0 finds a free slot. */
static struct readahead *find(struct content *content, uint64_t folder)
{
	for (size_t i = 0; i < READAHEADS; i++)
		if (content->readaheads[i].folder == folder)
			return &content->readaheads[i];
	return NULL;
}

static void end(struct readahead *ahead)
{
	buf_deinit(&ahead->cids);
	*ahead = (struct readahead){ .folder = 0 };
}

void readahead_begin(struct content *content, uint64_t folder, const struct folder_listing *listing)
{
	const struct listing_entry *entries = (const void *)listing->entries.data;
	const size_t n = listing->entries.len / sizeof(*entries);
	struct readahead *ahead = find(content, folder);
	uint64_t bytes = 1;

	if (n < ENTRIES_MIN || folder == CONTENT_ROOT)
		return;
	if (!ahead)
		ahead = find(content, 0);
	if (!ahead)
		ahead = &content->readaheads[content->next_readahead++ % READAHEADS];
	end(ahead);
	for (size_t i = 0; i < n && ahead->cids.len < CID_BYTES_KEPT; i++) {
		if (entries[i].cid_len > 0 &&
		    buf_append(&ahead->cids, listing->bytes.data + entries[i].at,
			       entries[i].cid_len) < 0)
			break;
		bytes += entries[i].size < FIRST_BLOCK_BYTES ? entries[i].size : FIRST_BLOCK_BYTES;
		ahead->window++;
	}
	ahead->window = ahead->window * AHEAD_BYTES / bytes;
	if (ahead->window > AHEAD_ENTRIES)
		ahead->window = AHEAD_ENTRIES;
	ahead->folder = folder;
}

void readahead_continue(struct content *content, uint64_t folder)
{
	struct readahead *ahead = find(content, folder);
	struct cid cid;

	if (!ahead || ahead->lookups++ == 0 || content->blocks.disk == KUBO_DISK_NONE ||
	    ahead->requested + ENTRIES_PER_LOOKUP > ahead->lookups + ahead->window)
		return;
	for (size_t i = 0; i < ENTRIES_PER_LOOKUP; i++, ahead->requested++) {
		const size_t left = ahead->cids.len - ahead->at;
		const int len =
		    left > 0 ? cid_prefix_len(ahead->cids.data + ahead->at, left, NULL) : 0;

		if (len <= 0 ||
		    cid_from_bytes(ahead->cids.data + ahead->at, (size_t)len, &cid, NULL) < 0) {
			end(ahead);
			return;
		}
		ahead->at += cid.len;
		block_read_ahead(content, &cid);
	}
}

void readahead_end_all(struct content *content)
{
	for (size_t i = 0; i < READAHEADS; i++)
		end(&content->readaheads[i]);
}
