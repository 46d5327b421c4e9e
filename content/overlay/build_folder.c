/*
 * Applies edits to a folder. A folder with one block is rewritten. In a sharded folder (HAMT), only
 * the shards on the paths of the edited names are rewritten. If it has shrunk enough, it becomes
 * one block again, as with "ipfs add".
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/build.h"
#include "types/unixfs_names.h"
#include "util/order.h"

/* A shard below the first one has at least two entries, each with a CID of version 0 and a name. */
#define SHARD_BYTES_MIN (2 * (34 + 1))

struct folder {
	struct build *build;
	const struct block_stamps *stamps; /* NULL: the new blocks have none */
	const struct folder_edit *edits;   /* sorted */
	size_t n_edits;
	size_t n_changed; /* number of entries that get another link */
	bool differs;     /* see build_folder */
	int64_t growth;   /* change of the size that decides whether the folder is sharded */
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
				      edit->name_len, edit->link.blocks,  edit->stamps };
}

static struct folder_edit edit_of_entry(const struct unixfs_entry *entry)
{
	const struct link link = { entry->cid, entry->cid_len, entry->size };

	return (struct folder_edit){ entry->name,
				     entry->name_len,
				     link,
				     link,
				     unixfs_hash(entry->name, entry->name_len),
				     entry->stamps };
}

/* Counts an edit. @old: the entry of the base, which has no CID if there is none. */
static void note_edit(struct folder *folder, const struct folder_edit *edit,
		      const struct unixfs_entry *old)
{
	const struct unixfs_entry new = entry_of_edit(edit);

	folder->n_changed += folder->stamps || !link_equal(&edit->link, old->cid, old->cid_len);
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

/* A stamped folder is the result of a comparison of trees, which can come to the same shards by
 * many paths. Other folders are each built once, for a user's change. */
static int get_shard(const struct folder *folder, const struct unixfs_entry *link,
		     struct buf *bytes, struct unixfs *ret)
{
	struct cid cid;
	int r = cid_from_bytes(link->cid, link->cid_len, &cid, NULL);

	if (r == 0)
		r = build_get(folder->build, &cid, bytes, ret);
	if (r < 0 || ret->type != UNIXFS_SHARD)
		return r < 0 ? r : -EBADMSG;
	return folder->stamps ? build_count_folder(folder->build, &cid, ret, bytes->len) : 0;
}

/* ---- links with their stamps ---- */

struct link_reader {
	struct folder *folder;
	struct pb_reader links;
	struct stamps_reader stamps;
};

static void begin_links(struct folder *folder, const struct unixfs *block, struct link_reader *ret)
{
	*ret = (struct link_reader){ .folder = folder, .links = block->entries };
	if (folder->stamps)
		stamps_reader_of(block, folder->stamps->born, &ret->stamps);
}

/* Reads the next link with its stamps. Returns 1, 0 at the end, or -errno. */
static int next_link(struct link_reader *reader, struct unixfs_entry *ret)
{
	struct bump *memory = &reader->folder->build->memory;
	struct entry_stamps stamps, *kept;
	const int r = unixfs_next(&reader->links, ret);

	if (r != 1 || !reader->folder->stamps || !stamps_reader_next(&reader->stamps, &stamps))
		return r;
	kept = bump_alloc(memory, sizeof(*kept));
	if (!kept)
		return memory->err;
	*kept = stamps;
	ret->stamps = kept;
	return 1;
}

/* Puts a block whose links are those of the @n entries that have a CID, in this order. */
static int put_folder_block(struct folder *folder, struct buf *block,
			    const struct unixfs_entry *entries, size_t n, struct link *ret)
{
	struct buf links = BUF_INIT(0), field = BUF_INIT(0);
	uint64_t below = 0;
	size_t n_links = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (entries[i].cid_len == 0)
			continue;
		below += entries[i].size;
		n_links++;
		if (folder->stamps)
			r = buf_append(&links, (const void *)&entries[i].stamps, sizeof(void *));
	}
	if (r == 0 && folder->stamps)
		r = block_stamps_encode(folder->stamps,
					(const struct entry_stamps *const *)(void *)links.data,
					n_links, &field);
	if (r == 0 && folder->stamps)
		r = unixfs_add_extra(block, UNIXFS_STAMPS, field.data, field.len);
	buf_deinit(&links);
	buf_deinit(&field);
	return r < 0 ? r : build_put(folder->build, block, below, ret);
}

/* ---- shards ---- */

static int hex_digit(char digit)
{
	if (digit >= '0' && digit <= '9')
		return digit - '0';
	return digit >= 'A' && digit <= 'F' ? digit - 'A' + 10 : -1;
}

static int read_slots(struct folder *folder, const struct unixfs_entry *link, struct buf *bytes,
		      struct unixfs_entry slots[UNIXFS_SHARD_WIDTH])
{
	struct unixfs_entry entry;
	struct link_reader reader;
	struct unixfs shard;
	int r = get_shard(folder, link, bytes, &shard);

	if (r < 0 || shard.shard_bits != UNIXFS_SHARD_BITS)
		return r < 0 ? r : -EBADMSG;
	begin_links(folder, &shard, &reader);
	while ((r = next_link(&reader, &entry)) == 1) {
		const int high = entry.name_len >= 2 ? hex_digit(entry.name[0]) : -1;
		const int low = high >= 0 ? hex_digit(entry.name[1]) : -1;
		struct unixfs_entry *slot;

		if (low < 0)
			return -EBADMSG;
		entry.name += 2;
		entry.name_len -= 2;
		slot = &slots[16 * high + low];
		if (slot->cid_len == 0) /* among duplicate names, the first entry counts */
			*slot = entry;
		else if (bytes_compare(slot->name, slot->name_len, entry.name, entry.name_len) != 0)
			return -EBADMSG;
	}
	return r;
}

/* Writes a shard, and links @slot to it. A lower shard with at most one entry collapses into
 * @slot. */
static int write_slots(struct folder *folder, const struct unixfs_entry slots[UNIXFS_SHARD_WIDTH],
		       const struct unixfs *attr, struct unixfs_entry *slot)
{
	struct unixfs_entry only = { .cid_len = 0 };
	struct buf block = BUF_INIT(0);
	struct link link;
	size_t used = 0;
	int r;

	for (size_t i = 0; i < UNIXFS_SHARD_WIDTH; i++) {
		if (slots[i].cid_len == 0)
			continue;
		only = slots[i];
		used++;
	}
	if (!attr && (used == 0 || (used == 1 && only.name_len > 0))) {
		*slot = only;
		return used == 0 ? 0 : keep_entry(folder->build, slot);
	}
	r = unixfs_write_shard(slots, attr, &block);
	if (r == 0)
		r = put_folder_block(folder, &block, slots, UNIXFS_SHARD_WIDTH, &link);
	if (r == 0)
		*slot = (struct unixfs_entry){ link.cid, link.cid_len, "", 0, link.blocks };
	buf_deinit(&block);
	return r;
}

/* Applies the edits that hash to @slot, which is empty, an entry or a shard of this level. @attr is
 * set only for the root shard, which is always written. */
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
		r = read_slots(folder, slot, &bytes, slots);
	if (block_is_missing(r) && level > 0 && !folder->stamps) {
		folder->build->missing_level = level;
		folder->build->missing_hash = edits->hash;
	}
	for (size_t i = 0, end = 0; r == 0 && i < n; i = end) {
		const unsigned index = unixfs_shard_index(edits[i].hash, level);

		while (end < n && unixfs_shard_index(edits[end].hash, level) == index)
			end++;
		r = update_slot(folder, &slots[index], level + 1, edits + i, end - i, NULL);
	}
	if (r == 0 && (attr || folder->n_changed > changed_before))
		r = write_slots(folder, slots, attr, slot);
	buf_deinit(&bytes);
	return r;
}

/* Appends the entries of a block to @entries, as edits, and its shards to @shards. */
static int collect_block(struct folder *folder, const struct unixfs *block, struct buf *entries,
			 struct buf *shards, uint64_t *bytes)
{
	const size_t prefix = block->type == UNIXFS_SHARD ? unixfs_prefix_len(block) : 0;
	struct link_reader reader;
	struct unixfs_entry entry;
	int r;

	begin_links(folder, block, &reader);
	while ((r = next_link(&reader, &entry)) == 1) {
		if (entry.name_len < prefix)
			return -EBADMSG;
		entry.name += prefix;
		entry.name_len -= prefix;
		r = prefix > 0 ? keep_entry(folder->build, &entry) : 0;
		if (r == 0 && (entry.name_len > 0 || prefix == 0)) {
			const struct folder_edit edit = edit_of_entry(&entry);

			*bytes += entry.name_len + entry.cid_len;
			r = buf_append(entries, &edit, sizeof(edit));
		} else if (r == 0) {
			r = buf_append(shards, &entry, sizeof(entry));
		}
		if (r < 0)
			return r;
	}
	return r;
}

/* Collects all entries of a folder, and returns 1. Returns 0 as soon as the entries are known to
 * exceed @limit bytes. A shard that is linked several times is read once, as in a listing. */
static int collect(struct folder *folder, const struct unixfs *root, uint64_t limit,
		   struct buf *entries)
{
	struct buf shards = BUF_INIT(0), data = BUF_INIT(0);
	struct byte_map collected = { 0 };
	uint64_t bytes = 0;
	size_t done = 0, left;
	int r = collect_block(folder, root, entries, &shards, &bytes);

	while ((left = shards.len / sizeof(struct unixfs_entry) - done) > 0 && r == 0 &&
	       bytes + left * SHARD_BYTES_MIN <= limit) {
		const struct unixfs_entry link =
		    ((struct unixfs_entry *)(void *)shards.data)[done++];
		struct unixfs shard;

		if (byte_map_get(&collected, link.cid, link.cid_len))
			continue;
		r = byte_map_put(&collected, link.cid, link.cid_len, folder);
		if (r == 0)
			r = get_shard(folder, &link, &data, &shard);
		if (r == 0)
			r = collect_block(folder, &shard, entries, &shards, &bytes);
	}
	byte_map_deinit(&collected);
	buf_deinit(&shards);
	buf_deinit(&data);
	return r < 0 ? r : left == 0 && bytes <= limit;
}

/* ---- a folder whose entries are all known ---- */

/* Keeps duplicate names in the order of their block, since a lookup finds the first one. */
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
	size_t i = 0, j = 0;
	int r = 0;

	if (n_old > 1)
		qsort(old, n_old, sizeof(*old), compare_entries);
	while (r == 0 && (i < n_old || j < folder->n_edits)) {
		const bool is_edit = j < folder->n_edits &&
				     (i == n_old || compare_edits(&folder->edits[j], &old[i]) <= 0);
		const struct folder_edit *next = is_edit ? &folder->edits[j++] : &old[i];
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

static int compare_names(const void *a, const void *b)
{
	const struct unixfs_entry *x = a, *y = b;

	return bytes_compare(x->name, x->name_len, y->name, y->name_len);
}

static int write_one_block(struct folder *folder, const struct folder_edit *all, size_t n,
			   const struct unixfs *attr, struct link *ret)
{
	struct unixfs_entry *entries = calloc(n + 1, sizeof(*entries));
	struct buf block = BUF_INIT(0);
	int r;

	if (!entries)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		entries[i] = entry_of_edit(&all[i]);
	qsort(entries, n, sizeof(*entries), compare_names);
	r = unixfs_write_plain(entries, n, attr, &block);
	if (r == 0)
		r = put_folder_block(folder, &block, entries, n, ret);
	buf_deinit(&block);
	free(entries);
	return r;
}

/* A shard cannot have an entry with the empty name, so the entry gets the name that it was shown
 * with. Its hash is 0, so it is the first one of @all, which are sorted before and after. */
static int rename_empty_name(struct build *build, struct folder_edit *all, size_t n)
{
	struct folder_edit named;
	char *name;

	if (n == 0 || all->name_len > 0)
		return 0;
	named = *all;
	named.name = name = bump_alloc(&build->memory, UNIXFS_SHORT_MAX);
	if (!name)
		return build->memory.err;
	named.name_len = unixfs_name_shorten("", 0, name);
	do
		named.hash = unixfs_hash(name, named.name_len);
	while (bsearch(&named, all, n, sizeof(*all), compare_edits) &&
	       unixfs_name_advance(name, named.name_len));
	*all = named;
	qsort(all, n, sizeof(*all), compare_edits);
	return 0;
}

static int write_merged(struct folder *folder, struct buf *merged, const struct unixfs *attr,
			struct link *ret)
{
	struct folder_edit *all = (struct folder_edit *)(void *)merged->data;
	const size_t n = merged->len / sizeof(*all);
	struct folder split = { .build = folder->build, .stamps = folder->stamps };
	struct unixfs_entry root = { .cid_len = 0 };
	uint64_t bytes = 0;
	int r;

	assert(folder->build->limits->split_bytes <= UNIXFS_SPLIT_BYTES);
	for (size_t i = 0; i < n; i++)
		bytes += all[i].name_len + all[i].link.cid_len;
	if (bytes <= folder->build->limits->split_bytes) {
		r = write_one_block(folder, all, n, attr, ret);
		if (r != -E2BIG) /* Otherwise the stamps have too many actors for one block. */
			return r;
	}
	r = rename_empty_name(folder->build, all, n);
	if (r == 0)
		r = update_slot(&split, &root, 0, all, n, attr);
	*ret = (struct link){ root.cid, root.cid_len, root.size };
	return r;
}

/* ---- a folder ---- */

/* Leaves @ret alone if nothing changes. */
static int apply_edits(struct folder *folder, const struct base *base, const struct unixfs *root,
		       const struct unixfs *attr, struct link *ret)
{
	struct buf entries = BUF_INIT(0), merged = BUF_INIT(0);
	struct build *build = folder->build;
	const bool has_nameless = folder->n_edits > 0 && folder->edits->name_len == 0;
	uint64_t limit = UINT64_MAX;
	int r = 0;

	if (root->type == UNIXFS_SHARD && root->shard_bits == UNIXFS_SHARD_BITS && !has_nameless) {
		struct unixfs_entry first = { base->cid.bytes, base->cid.len, "", 0, 0 };

		r = update_slot(folder, &first, 0, folder->edits, folder->n_edits,
				attr ? attr : root);
		if (r == 0 && (attr || folder->n_changed > 0))
			*ret = (struct link){ first.cid, first.cid_len, first.size };
		if (r < 0 || folder->growth >= 0)
			return r;
		limit = build->limits->split_bytes + (uint64_t)-folder->growth;
	}
	r = collect(folder, root, limit, &entries);
	if (limit < UINT64_MAX && block_is_missing(r)) /* The folder stays sharded. */
		r = 0;
	if (r == 1) {
		r = merge(folder, &entries, &merged);
		if (r == 0 && (attr || folder->n_changed > 0))
			r = write_merged(folder, &merged, attr ? attr : root, ret);
	}
	buf_deinit(&entries);
	buf_deinit(&merged);
	return r;
}

static int edit_folder(struct folder *folder, const struct base *base, struct folder_edit *edits,
		       size_t n, const struct unixfs *attr, struct link *ret)
{
	struct unixfs root = { .type = UNIXFS_FOLDER };
	struct buf bytes = BUF_INIT(0);
	int r = build_link(folder->build, &base->cid, base->blocks, ret);

	if (r < 0 || (n == 0 && !attr))
		return r;
	for (size_t i = 0; i < n; i++)
		edits[i].hash = unixfs_hash(edits[i].name, edits[i].name_len);
	if (n > 1)
		qsort(edits, n, sizeof(*edits), compare_edits);
	folder->edits = edits;
	folder->n_edits = n;
	if (cid_defined(&base->cid))
		r = build_get(folder->build, &base->cid, &bytes, &root);
	if (r == 0 && root.type != UNIXFS_FOLDER && root.type != UNIXFS_SHARD)
		r = -ENOTDIR;
	if (r == 0)
		r = apply_edits(folder, base, &root, attr, ret);
	buf_deinit(&bytes);
	return r;
}

int build_folder(struct build *build, const struct base *base, struct folder_edit *edits, size_t n,
		 const struct unixfs *attr, struct link *ret, bool *ret_differs)
{
	struct folder folder = { .build = build };
	int r = 0;

	for (size_t i = 0; r == 0 && cid_defined(&base->cid) && i < n; i++)
		r = build_true_name(build, &base->cid, &edits[i].name, &edits[i].name_len);
	if (r == 0)
		r = edit_folder(&folder, base, edits, n, attr, ret);
	*ret_differs = folder.differs;
	return r;
}

int build_stamped_folder(struct build *build, const struct link *base, struct folder_edit *edits,
			 size_t n, const struct unixfs *attr, const struct block_stamps *stamps,
			 struct link *ret)
{
	struct folder folder = { .build = build, .stamps = stamps };
	struct base from = { .blocks = base->blocks };

	link_cid(base, &from.cid);
	return edit_folder(&folder, &from, edits, n, attr, ret);
}
