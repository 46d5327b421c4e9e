#include "types/unixfs_index.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/order.h"

static int compare_keys(const struct unixfs_index_link *a, const struct unixfs_index_link *b)
{
	if (a->key != b->key)
		return a->key < b->key ? -1 : 1;
	return bytes_compare(a->name, a->name_len, b->name, b->name_len);
}

static int compare_links(const void *a, const void *b)
{
	const struct unixfs_index_link *x = a, *y = b;
	const int order = compare_keys(x, y);

	return order ? order : (x->at > y->at) - (x->at < y->at);
}

/* @name is that of a link, with the prefix of a shard. */
static struct unixfs_index_link key_of(const struct unixfs *folder, const char *name, size_t n)
{
	const size_t prefix = unixfs_prefix_len(folder), hashed_from = n > prefix ? prefix : 0;

	return (struct unixfs_index_link){ .key = unixfs_hash(name + hashed_from, n - hashed_from),
					   .name = name + prefix,
					   .name_len = (uint32_t)(n - prefix) };
}

/* ---- building ---- */

size_t unixfs_index_size(const struct unixfs *block)
{
	return sizeof(struct unixfs_index) + block->n_links * sizeof(struct unixfs_index_link);
}

static void index_folder(struct unixfs_index *index)
{
	const struct unixfs *folder = &index->block;
	struct pb_reader rest = folder->entries;
	struct unixfs_entry entry;

	for (; index->n < folder->n_links; index->n++) {
		const uint32_t at = (uint32_t)(rest.p - folder->entries.p);

		if (unixfs_next(&rest, &entry) != 1 || entry.name_len < unixfs_prefix_len(folder))
			break;
		index->links[index->n] = key_of(folder, entry.name, entry.name_len);
		index->links[index->n].at = at;
	}
	qsort(index->links, index->n, sizeof(*index->links), compare_links);
	for (size_t i = 1; i < index->n; i++)
		index->has_repeats |= compare_keys(&index->links[i - 1], &index->links[i]) == 0;
}

/* unixfs_decode has checked the links and their sizes. */
static void index_file(struct unixfs_index *index)
{
	struct unixfs rest = index->block;
	uint64_t end = rest.n, bytes;
	struct unixfs_entry part;

	for (; index->n < rest.n_links; index->n++) {
		const uint32_t at = (uint32_t)(rest.entries.p - index->block.entries.p);

		if (unixfs_next_part(&rest, &part, &bytes) != 1)
			break;
		end += bytes;
		index->links[index->n] = (struct unixfs_index_link){ .key = end, .at = at };
	}
}

void unixfs_index_init(struct unixfs_index *index, struct unixfs *block)
{
	assert(block->entries.end - block->entries.p <= UINT32_MAX);
	block->index = index;
	*index = (struct unixfs_index){ .block = *block };
	if (block->type == UNIXFS_FOLDER || block->type == UNIXFS_SHARD)
		index_folder(index);
	else if (block->type == UNIXFS_FILE)
		index_file(index);
	index->is_damaged = index->n < block->n_links;
}

/* ---- searching ---- */

/* Returns the first link that does not come before @key, or NULL. */
static const struct unixfs_index_link *first_from(const struct unixfs *block,
						  const struct unixfs_index_link *key)
{
	const size_t n = block->index ? block->index->n : 0;
	size_t low = 0, high = n;

	assert(block->index || block->n_links == 0);
	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare_keys(&block->index->links[middle], key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < n ? &block->index->links[low] : NULL;
}

static const struct unixfs_index_link *find_key(const struct unixfs *block,
						const struct unixfs_index_link *key)
{
	const struct unixfs_index_link *link = first_from(block, key);

	return link && compare_keys(link, key) == 0 ? link : NULL;
}

/* Returns a reader for the links after it. */
static struct pb_reader read_link(const struct unixfs *block, const struct unixfs_index_link *link,
				  struct unixfs_entry *ret)
{
	struct pb_reader rest = block->index->block.entries; /* a listing advances @block */

	rest.p += link->at;
	unixfs_next(&rest, ret);
	return rest;
}

int unixfs_index_find(const struct unixfs *folder, unsigned level, uint64_t hash, const char *name,
		      size_t n, struct unixfs_entry *ret, struct pb_reader *ret_rest)
{
	const struct unixfs_index_link key = { hash, name, (uint32_t)n };
	const struct unixfs_index_link *link =
	    name ? find_key(folder, &key) : first_from(folder, &key);
	const size_t prefix_len = unixfs_prefix_len(folder);
	char prefix[UNIXFS_PREFIX_MAX + 1] = "";

	if (link && link->key != hash)
		link = NULL;
	if (prefix_len > 0 && unixfs_prefix_of(folder, level, hash, prefix) < 0)
		return -EBADMSG;
	if (prefix_len > 0 && !link) {
		const struct unixfs_index_link shard = key_of(folder, prefix, prefix_len);

		link = find_key(folder, &shard);
	}
	if (!link)
		return folder->index && folder->index->is_damaged ? -EBADMSG : -ENOENT;
	*ret_rest = read_link(folder, link, ret);
	if (memcmp(ret->name, prefix, prefix_len) != 0)
		return -EBADMSG;
	ret->name += prefix_len;
	ret->name_len -= prefix_len;
	return prefix_len > 0 && ret->name_len == 0;
}

bool unixfs_index_is_repeat(const struct unixfs *folder, const struct unixfs_entry *link)
{
	const struct unixfs_index_link *found;
	struct unixfs_index_link key;
	struct unixfs_entry first;

	assert(link->name_len >= unixfs_prefix_len(folder));
	if (!folder->index->has_repeats)
		return false;
	key = key_of(folder, link->name, link->name_len);
	found = find_key(folder, &key);
	assert(found); /* @link is one of the folder's own links. */
	read_link(folder, found, &first);
	return first.cid != link->cid;
}

int unixfs_index_part(const struct unixfs *file, uint64_t off, struct unixfs_entry *ret,
		      uint64_t *ret_from)
{
	const struct unixfs_index_link *link =
	    first_from(file, &(struct unixfs_index_link){ .key = off + 1 });

	assert(off >= file->n && off <= INT64_MAX);
	if (!link)
		return -EBADMSG;
	read_link(file, link, ret);
	*ret_from = link == file->index->links ? file->n : link[-1].key;
	ret->size = link->key - *ret_from;
	return 0;
}
