#include "content/overlay/stamped.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/container.h"
#include "util/order.h"

#define HASH_BITS 64
/* Two first blocks with the same bytes differ in size by less than this. */
#define ATTR_BYTES_MAX 128

struct block_link {
	struct entry_name name; /* in a shard, it begins with the index */
	struct stamped_entry entry;
	struct folder_block *shard; /* the linked shard, once it has been read */
};

struct folder_block {
	unsigned shard_bits, prefix_len; /* 0: it is no shard */
	unsigned level;
	size_t n;
	struct block_link links[]; /* sorted by their names */
};

static int compare_names(const void *a, const void *b)
{
	const struct entry_name *x = a, *y = b;

	return bytes_compare(x->p, x->n, y->p, y->n);
}

/* ---- one folder ---- */

/* Keeps duplicate names in the order of their block, since a lookup finds the first one. */
static int compare_links(const void *a, const void *b)
{
	const struct block_link *x = a, *y = b;
	const int order = compare_names(&x->name, &y->name);

	return order ? order : (x->name.p > y->name.p) - (x->name.p < y->name.p);
}

static int read_links(const struct stamped_folder *folder, struct unixfs block,
		      struct stamps_reader *stamps, struct folder_block *ret)
{
	const struct entry_stamps inherited = { .born = folder->stamps.born,
						.changed = folder->stamps.rest };
	struct unixfs_entry entry;
	int r;

	while ((r = unixfs_next(&block.entries, &entry)) == 1) {
		struct block_link link = { .name = { entry.name, entry.name_len },
					   .entry.link = { entry.cid, entry.cid_len, entry.size } };

		if (entry.name_len < ret->prefix_len || entry.cid_len > CID_BYTES_MAX)
			return -EBADMSG;
		link.entry.inherits = !stamps_reader_next(stamps, &link.entry.stamps);
		if (link.entry.inherits)
			link.entry.stamps = inherited;
		ret->links[ret->n++] = link;
	}
	qsort(ret->links, ret->n, sizeof(*ret->links), compare_links);
	return r;
}

static int read_block(struct stamped_folder *folder, const struct link *link, unsigned level,
		      struct folder_block **ret)
{
	struct stamps_reader stamps;
	struct known_block *known;
	struct unixfs_entry entry;
	struct unixfs block;
	struct cid cid;
	size_t n = 0;
	int r = build_load(folder->build, link, &known);

	if (r < 0 || !known->summary.is_folder)
		return r < 0 ? r : -ENOTDIR;
	link_cid(link, &cid);
	r = unixfs_decode(&cid, known->bytes, known->n, &block);
	if (r < 0 || (level > 0 && block.type != UNIXFS_SHARD) ||
	    (level + 1) * block.shard_bits > HASH_BITS)
		return -EBADMSG;
	r = build_count_folder(folder->build, &cid, &block, known->n);
	if (r < 0)
		return r;
	stamps_reader_of(&block, folder->stamps.born, &stamps);
	if (level == 0) {
		folder->summary = known->summary;
		if (stamps.block.rest.number > 0)
			folder->stamps.rest = stamps.block.rest;
	}
	for (struct pb_reader links = block.entries; unixfs_next(&links, &entry) == 1;)
		n++;
	*ret = bump_alloc(&folder->memory, sizeof(**ret) + n * sizeof(struct block_link));
	if (!*ret)
		return -ENOMEM;
	(*ret)->shard_bits = block.shard_bits;
	(*ret)->prefix_len = unixfs_prefix_len(&block);
	(*ret)->level = level;
	return read_links(folder, block, &stamps, *ret);
}

int stamped_open(struct build *build, const struct stamped_entry *entry, struct stamped_folder *ret)
{
	*ret = (struct stamped_folder){ .build = build,
					.stamps = { entry->stamps.born, entry->stamps.changed },
					.memory.left = BUILD_MEMORY_MAX };
	return is_present(entry) ? read_block(ret, &entry->link, 0, &ret->first) : 0;
}

void stamped_close(struct stamped_folder *folder)
{
	bump_free_all(folder->memory.chunks);
}

static bool is_shard(const struct folder_block *block, const struct block_link *link)
{
	return block->prefix_len > 0 && link->name.n == block->prefix_len;
}

static int enter_shard(struct stamped_folder *folder, const struct folder_block *block,
		       struct block_link *link)
{
	return link->shard ? 0
			   : read_block(folder, &link->entry.link, block->level + 1, &link->shard);
}

/* Returns the sort key of a link: its index in a shard, and otherwise its name. */
static struct entry_name key_of(const struct folder_block *block, const struct block_link *link)
{
	return (struct entry_name){ link->name.p,
				    block->prefix_len ? block->prefix_len : link->name.n };
}

static struct entry_name name_of(const struct folder_block *block, const struct block_link *link)
{
	return (struct entry_name){ link->name.p + block->prefix_len,
				    link->name.n - block->prefix_len };
}

/* Returns the link to which a name leads, or NULL. */
static struct block_link *find_link(struct folder_block *block, struct entry_name name)
{
	char index[UNIXFS_PREFIX_MAX + 1];
	size_t low = 0, high = block->n;
	struct entry_name key = name, found;

	if (block->shard_bits > 0) {
		const uint64_t hash = unixfs_hash(name.p, name.n)
				      << block->level * block->shard_bits;

		snprintf(index, sizeof(index), "%0*X", (int)block->prefix_len,
			 (unsigned)(hash >> (HASH_BITS - block->shard_bits)));
		key = (struct entry_name){ index, block->prefix_len };
	}
	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare_names(&block->links[middle].name, &key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == block->n)
		return NULL;
	found = key_of(block, &block->links[low]);
	return compare_names(&found, &key) == 0 ? &block->links[low] : NULL;
}

int stamped_find(struct stamped_folder *folder, struct entry_name name, struct stamped_entry *ret)
{
	struct folder_block *block = folder->first;
	struct block_link *link;

	*ret = (struct stamped_entry){ .inherits = false };
	for (; block && (link = find_link(block, name)); block = link->shard) {
		const struct entry_name found = name_of(block, link);
		const int r = is_shard(block, link) ? enter_shard(folder, block, link) : 0;

		if (r < 0)
			return r;
		if (!is_shard(block, link) && compare_names(&found, &name) == 0)
			*ret = link->entry;
	}
	return 0;
}

int stamped_summary(struct build *build, const struct stamped_entry *entry, struct summary *ret)
{
	struct known_block *known;
	const int r = build_load(build, &entry->link, &known);

	*ret = r == 0 ? known->summary : (struct summary){ .is_folder = false };
	return r;
}

int stamped_is_folder(struct build *build, const struct stamped_entry *entry)
{
	struct summary summary;
	int r;

	if (entry->stamps.edited)
		return 1;
	r = stamped_summary(build, entry, &summary);
	return r < 0 ? r : summary.is_folder;
}

/* ---- a memo ---- */

static int add_to_key(struct buf *key, const struct stamped_entry *entry)
{
	const struct entry_stamps *stamps = &entry->stamps;
	const uint64_t numbers[] = { entry->link.cid_len,    entry->link.blocks,
				     stamps->born.number,    stamps->born.actor,
				     stamps->changed.number, stamps->changed.actor,
				     stamps->touched.number, stamps->touched.actor,
				     stamps->edited };
	const int r = buf_append(key, numbers, sizeof(numbers));

	return r < 0 ? r : buf_append(key, entry->link.cid, entry->link.cid_len);
}

int memo_find(struct memo *memo, const struct stamped_entry *entries, size_t n, size_t size,
	      void **ret)
{
	uint8_t *result;
	int r = 0;

	buf_reset(&memo->key);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_to_key(&memo->key, &entries[i]);
	if (r < 0)
		return r;
	*ret = byte_map_get(&memo->results, memo->key.data, memo->key.len);
	if (*ret)
		return 1;
	if (!memo->memory.chunks)
		memo->memory.left = BUILD_MEMORY_MAX;
	*ret = result = bump_alloc(&memo->memory, size + memo->key.len);
	if (!result)
		return memo->memory.err;
	memcpy(result + size, memo->key.data, memo->key.len);
	return byte_map_put(&memo->results, result + size, memo->key.len, result);
}

void memo_deinit(struct memo *memo)
{
	byte_map_deinit(&memo->results);
	bump_free_all(memo->memory.chunks);
	buf_deinit(&memo->key);
}

/* ---- two folders ---- */

struct comparison {
	struct stamped_folder *folders[2];
	bool by_stamps;
	struct buf *names;
};

static int list_block(struct comparison *comparison, size_t side, struct folder_block *block);

static int list_link(struct comparison *comparison, size_t side, const struct folder_block *block,
		     struct block_link *link)
{
	const struct entry_name name = name_of(block, link);
	int r;

	if (!is_shard(block, link))
		return buf_append(comparison->names, &name, sizeof(name));
	r = enter_shard(comparison->folders[side], block, link);
	return r < 0 ? r : list_block(comparison, side, link->shard);
}

static int list_block(struct comparison *comparison, size_t side, struct folder_block *block)
{
	int r = 0;

	for (size_t i = 0; r == 0 && block && i < block->n; i++)
		r = list_link(comparison, side, block, &block->links[i]);
	return r;
}

static bool are_equal(const struct comparison *comparison, const struct folder_block *block,
		      const struct block_link *a, const struct block_link *b)
{
	if (compare_names(&a->name, &b->name) != 0 || !has_same_link(&a->entry, &b->entry))
		return false;
	if (!comparison->by_stamps)
		return true;
	if (is_shard(block, a))
		return stamp_equal(comparison->folders[0]->stamps.born,
				   comparison->folders[1]->stamps.born);
	return entry_stamps_equal(&a->entry.stamps, &b->entry.stamps);
}

static int compare_blocks(struct comparison *comparison, struct folder_block *a,
			  struct folder_block *b);

/* Compares two links that have the same key. */
static int compare_pair(struct comparison *comparison, const struct folder_block *a,
			struct block_link *in_a, const struct folder_block *b,
			struct block_link *in_b)
{
	int r;

	if (are_equal(comparison, a, in_a, in_b))
		return 0;
	if (!is_shard(a, in_a) || !is_shard(b, in_b)) {
		r = list_link(comparison, 0, a, in_a);
		return r < 0 ? r : list_link(comparison, 1, b, in_b);
	}
	r = enter_shard(comparison->folders[0], a, in_a);
	if (r == 0)
		r = enter_shard(comparison->folders[1], b, in_b);
	return r < 0 ? r : compare_blocks(comparison, in_a->shard, in_b->shard);
}

static int compare_blocks(struct comparison *comparison, struct folder_block *a,
			  struct folder_block *b)
{
	size_t i = 0, j = 0;
	int r = 0;

	if (!a || !b || a->shard_bits != b->shard_bits) {
		r = list_block(comparison, 0, a);
		return r < 0 ? r : list_block(comparison, 1, b);
	}
	while (r == 0 && (i < a->n || j < b->n)) {
		int order = (i == a->n) - (j == b->n);

		if (order == 0) {
			const struct entry_name key_a = key_of(a, &a->links[i]);
			const struct entry_name key_b = key_of(b, &b->links[j]);

			order = compare_names(&key_a, &key_b);
		}
		if (order < 0)
			r = list_link(comparison, 0, a, &a->links[i++]);
		else if (order > 0)
			r = list_link(comparison, 1, b, &b->links[j++]);
		else
			r = compare_pair(comparison, a, &a->links[i++], b, &b->links[j++]);
	}
	return r;
}

static void sort_names(struct buf *list)
{
	struct entry_name *names = (struct entry_name *)(void *)list->data;
	const size_t n = list->len / sizeof(*names);
	size_t kept = 0;

	if (n > 1)
		qsort(names, n, sizeof(*names), compare_names);
	for (size_t i = 0; i < n; i++)
		if (kept == 0 || compare_names(&names[kept - 1], &names[i]) != 0)
			names[kept++] = names[i];
	list->len = kept * sizeof(*names);
}

int stamped_differences(struct stamped_folder *a, struct stamped_folder *b, bool by_stamps,
			struct buf *ret)
{
	struct comparison comparison = { { a, b }, by_stamps, ret };
	const int r = compare_blocks(&comparison, a->first, b->first);

	sort_names(ret);
	return r;
}

int stamped_find_pair(struct stamped_folder *a, struct stamped_folder *b, struct entry_name name,
		      struct stamped_entry *ret_a, struct stamped_entry *ret_b)
{
	int r = stamped_find(a, name, ret_a);

	if (r == 0)
		r = stamped_find(b, name, ret_b);
	if (!block_is_missing(r))
		return r;
	*ret_a = *ret_b = (struct stamped_entry){ .inherits = false };
	return 0;
}

/* Reads the first block and the shards of @entry. Appends its entries to @below, if that is set. */
static int read_entry(struct build *build, const struct stamped_entry *entry, struct buf *below)
{
	struct stamped_folder folder, none = { .first = NULL };
	struct buf names = BUF_INIT(0);
	int r = stamped_open(build, entry, &folder);

	if (r == 0)
		r = stamped_differences(&folder, &none, false, &names);
	for (size_t i = 0; r == 0 && below && i < names.len / sizeof(struct entry_name); i++) {
		struct stamped_entry child;

		r = stamped_find(&folder, ((struct entry_name *)(void *)names.data)[i], &child);
		if (r == 0)
			r = buf_append(below, &child, sizeof(child));
	}
	stamped_close(&folder);
	buf_deinit(&names);
	return r == -ENOTDIR ? 0 : r;
}

int stamped_is_readable(struct build *build, const struct stamped_entry *entry, bool is_deep)
{
	struct buf below = BUF_INIT(0);
	int r = read_entry(build, entry, is_deep ? &below : NULL);

	while (r == 0 && below.len > 0) {
		struct stamped_entry next;

		below.len -= sizeof(next);
		memcpy(&next, below.data + below.len, sizeof(next));
		r = read_entry(build, &next, &below);
	}
	buf_deinit(&below);
	return r < 0 && !block_is_missing(r) ? r : r == 0;
}

static bool is_named(struct entry_name name, const char *text)
{
	return bytes_compare(name.p, name.n, text, strlen(text)) == 0;
}

bool git_file_is_trace(struct entry_name name)
{
	return is_named(name, "index") || is_named(name, "FETCH_HEAD");
}

/* Appends the entries that differ to @pairs. Returns 1, or 0 if one of the folders lacks an
 * entry. */
static int pair_entries(struct build *build, const struct stamped_entry pair[2], bool skips_traces,
			struct buf *pairs)
{
	struct stamped_folder a, b = { .first = NULL };
	struct buf list = BUF_INIT(0);
	bool have_same_names = true;
	int r = stamped_open(build, &pair[0], &a);

	if (r == 0)
		r = stamped_open(build, &pair[1], &b);
	if (r == 0)
		r = stamped_differences(&a, &b, false, &list);
	for (size_t i = 0; r == 0 && have_same_names && i < list.len / sizeof(struct entry_name);
	     i++) {
		const struct entry_name name = ((struct entry_name *)(void *)list.data)[i];
		struct stamped_entry found[2];

		if (skips_traces && git_file_is_trace(name))
			continue;
		r = stamped_find(&a, name, &found[0]);
		if (r == 0)
			r = stamped_find(&b, name, &found[1]);
		have_same_names = r == 0 && is_present(&found[0]) == is_present(&found[1]);
		if (have_same_names)
			r = buf_append(pairs, found, sizeof(found));
	}
	stamped_close(&a);
	stamped_close(&b);
	buf_deinit(&list);
	return r < 0 ? r : have_same_names;
}

/* The size of all blocks often shows that a file has other bytes, so @pair[0] need not be read. */
static int compare_content(struct build *build, const struct stamped_entry pair[2],
			   bool skips_traces, struct buf *pairs, struct memo *compared)
{
	const uint64_t size_a = pair[0].link.blocks, size_b = pair[1].link.blocks;
	const uint64_t difference = size_a < size_b ? size_b - size_a : size_a - size_b;
	struct summary a, b;
	void *unused;
	int r;

	if (has_same_link(&pair[0], &pair[1]))
		return 1;
	r = stamped_summary(build, &pair[1], &b);
	if (r < 0 || (!b.is_folder && size_a > 0 && size_b > 0 && difference > ATTR_BYTES_MAX))
		return r;
	r = stamped_summary(build, &pair[0], &a);
	if (r < 0 || a.is_folder != b.is_folder)
		return r;
	if (!a.is_folder)
		return a.digest == b.digest;
	/* Folders that were compared before are equal so far, and their entries are in @pairs. */
	r = memo_find(compared, (struct stamped_entry[]){ { pair[0].link }, { pair[1].link } }, 2,
		      0, &unused);
	return r != 0 ? r : pair_entries(build, pair, skips_traces, pairs);
}

int stamped_same_content(struct build *build, struct entry_name name, const struct stamped_entry *a,
			 const struct stamped_entry *b)
{
	struct stamped_entry pair[2] = { *a, *b };
	struct buf pairs = BUF_INIT(0);
	struct memo compared = { 0 };
	int r = compare_content(build, pair, is_repository(name), &pairs, &compared);

	while (r == 1 && pairs.len > 0) {
		pairs.len -= sizeof(pair);
		memcpy(pair, pairs.data + pairs.len, sizeof(pair));
		r = compare_content(build, pair, false, &pairs, &compared);
	}
	memo_deinit(&compared);
	buf_deinit(&pairs);
	return r;
}

/* ---- units ---- */

const char *const unit_suffixes[UNIT_FILES] = { "", "-wal", "-shm", "-journal" };

static bool ends_with(struct entry_name name, const char *end)
{
	const size_t n = strlen(end);

	return name.n >= n && memcmp(name.p + name.n - n, end, n) == 0;
}

struct entry_name unit_stem_of(struct entry_name name)
{
	for (size_t i = 1; i < ARRAY_LEN(unit_suffixes); i++)
		if (name.n > strlen(unit_suffixes[i]) && ends_with(name, unit_suffixes[i]))
			return (struct entry_name){ name.p, name.n - strlen(unit_suffixes[i]) };
	return name;
}

void units_of_names(struct buf *names)
{
	struct entry_name *all = (struct entry_name *)(void *)names->data;

	for (size_t i = 0; i < names->len / sizeof(*all); i++)
		all[i] = unit_stem_of(all[i]);
	sort_names(names);
}

int unit_file_name(struct build *build, struct entry_name stem, size_t file, struct entry_name *ret)
{
	const size_t n = strlen(unit_suffixes[file]);
	char *name;

	*ret = stem;
	if (file == 0) /* a stem such as "a-wal" is a file of the unit "a" */
		return unit_stem_of(stem).n == stem.n;
	if (stem.n == 0) /* "-wal" is a stem of its own */
		return 0;
	name = bump_alloc(&build->memory, stem.n + n);
	if (!name)
		return build->memory.err;
	memcpy(name, stem.p, stem.n);
	memcpy(name + stem.n, unit_suffixes[file], n);
	*ret = (struct entry_name){ name, stem.n + n };
	return 1;
}

struct entry_name shown_name(struct entry_name name, char room[UNIXFS_SHORT_MAX])
{
	if (unixfs_name_fits(name.p, name.n))
		return name;
	return (struct entry_name){ room, unixfs_name_shorten(name.p, name.n, room) };
}

bool is_repository(struct entry_name name)
{
	static const char copy[] = ".git" CONFLICT_TAG;

	return ends_with(name, ".git") ||
	       (name.n >= strlen(copy) && memcmp(name.p, copy, strlen(copy)) == 0);
}

/* ---- results ---- */

int stamped_edit_of(struct build *build, const struct block_stamps *folder, struct entry_name name,
		    const struct stamped_entry *entry, struct folder_edit *ret)
{
	const struct entry_stamps inherited = { .born = folder->born, .changed = folder->rest };
	struct entry_stamps *stamps;

	*ret = (struct folder_edit){ name.p, name.n, entry->link, entry->link };
	if (!is_present(entry) || entry_stamps_equal(&entry->stamps, &inherited))
		return 0;
	stamps = bump_alloc(&build->memory, sizeof(*stamps));
	if (!stamps)
		return build->memory.err;
	*stamps = entry->stamps;
	ret->stamps = stamps;
	return 0;
}

/* Returns 1 if the version has an entry with this path. */
static int has_path(struct build *build, const struct stamped_entry *root, const char *path)
{
	struct stamped_entry entry = *root;
	int r = 0;

	while (r == 0 && *path && is_present(&entry)) {
		struct entry_name name = { path, strcspn(path, "/") };
		struct stamped_folder folder;
		struct cid cid;

		path += name.n + (path[name.n] == '/');
		link_cid(&entry.link, &cid);
		r = stamped_open(build, &entry, &folder);
		if (r == 0)
			r = build_true_name(build, &cid, &name.p, &name.n);
		if (r == 0)
			r = stamped_find(&folder, name, &entry);
		stamped_close(&folder);
	}
	if (r == -ENOTDIR)
		return 0;
	return r < 0 ? r : is_present(&entry);
}

/* An unreadable block must not delay the version, so its conflict copies stay listed. After a
 * timeout, all remaining ones do. */
static int drop_resolved_conflicts(struct build *build, const struct stamped_entry *root,
				   struct version_vector *vector)
{
	struct version_vector kept = { .n_seen = 0 };
	int exists = 1, r = 0;

	version_vector_each_conflict (path, vector) {
		if (r < 0 || kept.has_more_conflicts)
			break;
		build_begin_pass(build); /* A path is no walk, and all begin at the same block. */
		if (exists != -ETIMEDOUT)
			exists = *path ? has_path(build, root, path)
				       : strstr(vector->name, CONFLICT_TAG) != NULL;
		if (exists != 0)
			r = version_vector_add_conflict(&kept, path);
	}
	buf_deinit(&vector->conflicts);
	vector->conflicts = kept.conflicts;
	vector->has_more_conflicts &= kept.conflicts.len > 0;
	vector->has_more_conflicts |= kept.has_more_conflicts;
	return r;
}

int stamped_finish(const struct stamping *stamping, const struct stamped_entry *root,
		   struct version_vector *vector, struct link *ret_root)
{
	int r = version_vector_see(vector, stamping->stamp, stamping->host);

	*ret_root = root->link;
	if (r == 0)
		r = drop_resolved_conflicts(stamping->build, root, vector);
	if (r == 0)
		r = build_stamp_root(stamping->build, stamping->stamp, ret_root);
	vector->root = root->stamps;
	link_cid(ret_root, &vector->cid);
	return r;
}
