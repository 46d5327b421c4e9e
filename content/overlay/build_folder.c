/*
 * Applies edits to a folder. One block is written anew. Of a split folder, only the shards on the
 * paths of the edited names are; if it has shrunk enough, it becomes one block again, as with "ipfs
 * add".
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/build.h"
#include "util/order.h"

/* A shard below the first one has at least two entries, each with a CID of version 0 and a name. */
#define SHARD_BYTES_MIN (2 * (34 + 1))

struct folder {
	struct build *build;
	const struct folder_edit *edits; /* sorted */
	size_t n_edits;
	size_t n_changed; /* the entries that get another link */
	bool differs;     /* see build_folder */
	int64_t growth;   /* of the bytes that decide whether it is split */
};

static int compare_edits(const void *a, const void *b)
{
	const struct folder_edit *x = a, *y = b;

	if (x->hash != y->hash)
		return x->hash < y->hash ? -1 : 1;
	return bytes_compare(x->name, x->name_len, y->name, y->name_len);
}

static struct unixfs_entry entry_of_edit(const struct folder_edit *edit)
{
	if (!edit->link.cid)
		return (struct unixfs_entry){ .cid_len = 0 };
	return (struct unixfs_entry){ edit->link.cid, edit->link.cid_len, edit->name,
				      edit->name_len, edit->link.blocks };
}

static struct folder_edit edit_of_entry(const struct unixfs_entry *entry)
{
	const struct link link = { entry->cid, entry->cid_len, entry->size };

	return (struct folder_edit){ entry->name, entry->name_len, link, link,
				     unixfs_hash(entry->name, entry->name_len) };
}

/* Counts an edit. @old: the entry of the base, which has no CID if there is none. */
static void note_edit(struct folder *folder, const struct folder_edit *edit,
		      const struct unixfs_entry *old)
{
	const struct unixfs_entry new = entry_of_edit(edit);

	folder->n_changed += !link_equal(&edit->link, old->cid, old->cid_len);
	folder->differs |= !link_equal(&edit->untouched, old->cid, old->cid_len);
	folder->growth +=
	    (int64_t)(new.name_len + new.cid_len) - (int64_t)(old->name_len + old->cid_len);
}

/* Copies an entry out of its block. */
static int keep_entry(struct build *build, struct unixfs_entry *entry)
{
	uint8_t *copy = bump_alloc(&build->memory, entry->cid_len + entry->name_len);

	if (!copy)
		return build->memory.err;
	memcpy(copy, entry->cid, entry->cid_len);
	memcpy(copy + entry->cid_len, entry->name, entry->name_len);
	entry->cid = copy;
	entry->name = (const char *)copy + entry->cid_len;
	return 0;
}

static int get_shard(struct build *build, const struct unixfs_entry *link, struct buf *bytes,
		     struct unixfs *ret)
{
	struct cid cid;
	int r = cid_from_bytes(link->cid, link->cid_len, &cid, NULL);

	if (r == 0)
		r = build_get(build, &cid, bytes, ret);
	return r == 0 && ret->type != UNIXFS_SHARD ? -EBADMSG : r;
}

/* ---- shards ---- */

static int hex_digit(char digit)
{
	if (digit >= '0' && digit <= '9')
		return digit - '0';
	return digit >= 'A' && digit <= 'F' ? digit - 'A' + 10 : -1;
}

static int read_slots(struct build *build, const struct unixfs_entry *link, struct buf *bytes,
		      struct unixfs_entry slots[UNIXFS_SHARD_WIDTH])
{
	struct unixfs_entry entry;
	struct unixfs shard;
	int r = get_shard(build, link, bytes, &shard);

	if (r < 0 || shard.shard_bits != UNIXFS_SHARD_BITS)
		return r < 0 ? r : -EBADMSG;
	while ((r = unixfs_next(&shard.entries, &entry)) == 1) {
		const int high = entry.name_len >= 2 ? hex_digit(entry.name[0]) : -1;
		const int low = high >= 0 ? hex_digit(entry.name[1]) : -1;

		if (low < 0)
			return -EBADMSG;
		entry.name += 2;
		entry.name_len -= 2;
		slots[16 * high + low] = entry;
	}
	return r;
}

/* Writes the shard into @slot, or what takes its place: nothing, or its only entry. */
static int write_slots(struct build *build, const struct unixfs_entry slots[UNIXFS_SHARD_WIDTH],
		       const struct unixfs *attr, struct unixfs_entry *slot)
{
	struct unixfs_entry only = { .cid_len = 0 };
	struct buf block = BUF_INIT(0);
	struct link link;
	uint64_t below = 0;
	size_t used = 0;
	int r;

	for (size_t i = 0; i < UNIXFS_SHARD_WIDTH; i++) {
		if (slots[i].cid_len == 0)
			continue;
		only = slots[i];
		below += only.size;
		used++;
	}
	if (!attr && (used == 0 || (used == 1 && only.name_len > 0))) {
		*slot = only;
		return used == 0 ? 0 : keep_entry(build, slot);
	}
	r = unixfs_write_shard(slots, attr, &block);
	if (r == 0)
		r = build_put(build, &block, below, &link);
	if (r == 0)
		*slot = (struct unixfs_entry){ link.cid, link.cid_len, "", 0, link.blocks };
	buf_deinit(&block);
	return r;
}

/* Applies the edits that lead to @slot, which is empty, an entry or a shard of this level. @attr:
 * of the first shard, which is always written; otherwise NULL. */
static int update_slot(struct folder *folder, struct unixfs_entry *slot, unsigned level,
		       const struct folder_edit *edits, size_t n, const struct unixfs *attr)
{
	struct unixfs_entry slots[UNIXFS_SHARD_WIDTH];
	const size_t changed_before = folder->n_changed;
	struct buf bytes = BUF_INIT(0);
	int r = 0;

	if (!attr && n == 1 &&
	    (slot->cid_len == 0 ||
	     bytes_compare(slot->name, slot->name_len, edits->name, edits->name_len) == 0)) {
		note_edit(folder, edits, slot);
		*slot = entry_of_edit(edits);
		return 0;
	}
	if (level == UNIXFS_SHARD_LEVELS)
		return err_set(
		    folder->build->io->error, -EEXIST,
		    "a large folder cannot have both %.*s and another name with the same "
		    "hash: rename it",
		    (int)edits->name_len, edits->name);
	memset(slots, 0, sizeof(slots));
	if (slot->name_len > 0)
		slots[unixfs_shard_index(unixfs_hash(slot->name, slot->name_len), level)] = *slot;
	else if (slot->cid_len > 0)
		r = read_slots(folder->build, slot, &bytes, slots);
	for (size_t i = 0, end = 0; r == 0 && i < n; i = end) {
		const unsigned index = unixfs_shard_index(edits[i].hash, level);

		while (end < n && unixfs_shard_index(edits[end].hash, level) == index)
			end++;
		r = update_slot(folder, &slots[index], level + 1, edits + i, end - i, NULL);
	}
	if (r == 0 && (attr || folder->n_changed > changed_before))
		r = write_slots(folder->build, slots, attr, slot);
	buf_deinit(&bytes);
	return r;
}

/* Appends the entries of a block to @entries, as edits, and its shards to @shards. */
static int collect_block(struct build *build, struct unixfs block, struct buf *entries,
			 struct buf *shards, uint64_t *bytes)
{
	const size_t prefix = block.type == UNIXFS_SHARD ? unixfs_prefix_len(&block) : 0;
	struct unixfs_entry entry;
	int r;

	while ((r = unixfs_next(&block.entries, &entry)) == 1) {
		if (entry.name_len < prefix)
			return -EBADMSG;
		entry.name += prefix;
		entry.name_len -= prefix;
		r = prefix > 0 ? keep_entry(build, &entry) : 0;
		if (r == 0 && entry.name_len > 0) {
			const struct folder_edit edit = edit_of_entry(&entry);

			*bytes += entry.name_len + entry.cid_len;
			r = buf_append(entries, &edit, sizeof(edit));
		} else if (r == 0 && prefix > 0) {
			r = buf_append(shards, &entry, sizeof(entry));
		}
		if (r < 0)
			return r;
	}
	return r;
}

/* Collects all entries of a folder: 1. 0: they have more than @limit bytes, which a few shards
 * show. */
static int collect(struct build *build, const struct unixfs *root, uint64_t limit,
		   struct buf *entries)
{
	struct buf shards = BUF_INIT(0), data = BUF_INIT(0);
	uint64_t bytes = 0;
	size_t done = 0, left;
	int r = collect_block(build, *root, entries, &shards, &bytes);

	while ((left = shards.len / sizeof(struct unixfs_entry) - done) > 0 && r == 0 &&
	       bytes + left * SHARD_BYTES_MIN <= limit) {
		const struct unixfs_entry link =
		    ((struct unixfs_entry *)(void *)shards.data)[done++];
		struct unixfs shard;

		r = get_shard(build, &link, &data, &shard);
		if (r == 0)
			r = collect_block(build, shard, entries, &shards, &bytes);
	}
	buf_deinit(&shards);
	buf_deinit(&data);
	return r < 0 ? r : left == 0 && bytes <= limit;
}

/* ---- a folder whose entries are all known ---- */

/* Of entries with the same name, the first one is the one that a lookup finds. */
static int compare_entries(const void *a, const void *b)
{
	const struct folder_edit *x = a, *y = b;
	const int order = compare_edits(x, y);

	return order ? order : (x->name > y->name) - (x->name < y->name);
}

/* Appends the entries of the result to @merged, in the order of their hashes. */
static int merge(struct folder *folder, struct buf *entries, struct buf *merged)
{
	struct folder_edit *old = (struct folder_edit *)(void *)entries->data;
	const size_t n_old = entries->len / sizeof(*old);
	size_t i = 0, k = 0;
	int r = 0;

	if (n_old > 1)
		qsort(old, n_old, sizeof(*old), compare_entries);
	while (r == 0 && (i < n_old || k < folder->n_edits)) {
		const bool is_edit = k < folder->n_edits &&
				     (i == n_old || compare_edits(&folder->edits[k], &old[i]) <= 0);
		const struct folder_edit *next = is_edit ? &folder->edits[k++] : &old[i];
		struct unixfs_entry was = { .cid_len = 0 };

		if (i < n_old && compare_edits(next, &old[i]) == 0)
			was = entry_of_edit(&old[i]);
		while (i < n_old && compare_edits(next, &old[i]) == 0)
			i++;
		if (is_edit)
			note_edit(folder, next, &was);
		if (next->link.cid)
			r = buf_append(merged, next, sizeof(*next));
	}
	return r;
}

static int write_merged(struct build *build, const struct buf *merged, const struct unixfs *attr,
			struct link *ret)
{
	const struct folder_edit *all = (const void *)merged->data;
	const size_t n = merged->len / sizeof(*all);
	struct unixfs_entry root = { .cid_len = 0 };
	struct buf entries = BUF_INIT(0);
	uint64_t bytes = 0, blocks;
	struct cid cid;
	int r = 0;

	for (size_t i = 0; i < n; i++)
		bytes += all[i].name_len + all[i].link.cid_len;
	if (bytes > build->limits->split_bytes) {
		r = update_slot(&(struct folder){ .build = build }, &root, 0, all, n, attr);
		*ret = (struct link){ root.cid, root.cid_len, root.size };
		return r;
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct unixfs_entry entry = entry_of_edit(&all[i]);

		r = buf_append(&entries, &entry, sizeof(entry));
	}
	if (r == 0)
		r = unixfs_write_folder((const struct unixfs_entry *)(void *)entries.data, n, attr,
					build->io->put_block, build->io->arg, &cid, &blocks);
	buf_deinit(&entries);
	return r < 0 ? r : build_link(build, &cid, blocks, ret);
}

/* ---- a folder ---- */

/* Leaves @ret alone if nothing changes. */
static int apply_edits(struct folder *folder, const struct base *base, const struct unixfs *root,
		       const struct unixfs *attr, struct link *ret)
{
	struct buf entries = BUF_INIT(0), merged = BUF_INIT(0);
	struct build *build = folder->build;
	uint64_t limit = UINT64_MAX;
	int r = 0;

	if (root->type == UNIXFS_SHARD && root->shard_bits == UNIXFS_SHARD_BITS) {
		struct unixfs_entry first = { base->cid.bytes, base->cid.len, "", 0, 0 };

		r = update_slot(folder, &first, 0, folder->edits, folder->n_edits,
				attr ? attr : root);
		if (r == 0 && (attr || folder->n_changed > 0))
			*ret = (struct link){ first.cid, first.cid_len, first.size };
		if (r < 0 || folder->growth >= 0)
			return r;
		limit = build->limits->split_bytes + (uint64_t)-folder->growth;
	}
	r = collect(build, root, limit, &entries);
	if (r == 1) {
		r = merge(folder, &entries, &merged);
		if (r == 0 && (attr || folder->n_changed > 0))
			r = write_merged(build, &merged, attr ? attr : root, ret);
	}
	buf_deinit(&entries);
	buf_deinit(&merged);
	return r;
}

int build_folder(struct build *build, const struct base *base, struct folder_edit *edits, size_t n,
		 const struct unixfs *attr, struct link *ret, bool *ret_differs)
{
	struct folder folder = { .build = build, .edits = edits, .n_edits = n };
	struct unixfs root = { .type = UNIXFS_FOLDER };
	struct buf bytes = BUF_INIT(0);
	int r = build_link(build, &base->cid, base->blocks, ret);

	*ret_differs = false;
	if (r < 0 || (n == 0 && !attr))
		return r;
	for (size_t i = 0; i < n; i++)
		edits[i].hash = unixfs_hash(edits[i].name, edits[i].name_len);
	if (n > 1)
		qsort(edits, n, sizeof(*edits), compare_edits);
	if (cid_defined(&base->cid))
		r = build_get(build, &base->cid, &bytes, &root);
	if (r == 0 && root.type != UNIXFS_FOLDER && root.type != UNIXFS_SHARD)
		r = -ENOTDIR;
	if (r == 0)
		r = apply_edits(&folder, base, &root, attr, ret);
	*ret_differs = folder.differs;
	buf_deinit(&bytes);
	return r;
}
