#include "tests/lib/unit.h"

#include "tests/unit/ipfs/tree_fixture.h"

#include <stdio.h>
#include <string.h>

#include "types/byte_map.h"
#include "types/unixfs_write.h"
#include "util/base_enc.h"
#include "util/bump.h"

struct node *tree_nodes;
uint64_t (*tree_claim)(uint64_t size);

static struct byte_map by_cid;
static struct bump memory = { .left = SIZE_MAX };

static void *allocate(size_t n)
{
	void *bytes = bump_alloc(&memory, n + 1);

	assert_non_null(bytes);
	return memset(bytes, 0, n);
}

int tree_forget(void **state)
{
	byte_map_deinit(&by_cid);
	bump_free_all(memory.chunks);
	memory = (struct bump){ .left = SIZE_MAX };
	tree_nodes = NULL;
	tree_claim = NULL;
	return 0;
}

struct node *tree_find(const struct cid *cid)
{
	return byte_map_get(&by_cid, cid->bytes, cid->len);
}

struct path tree_path(const struct path *repository, const struct node *node)
{
	struct buf key = BUF_INIT(0);
	char name[128];
	size_t n;
	const uint8_t *hash = cid_multihash(&node->cid, &n);

	assert_int_equal(0, base32_upper_encode(&key, hash, n));
	snprintf(name, sizeof(name), "blocks/%.2s", (char *)key.data + key.len - 3);
	assert_int_equal(0, path_mkdirs(path_in(repository->s, name).s, 0700, NULL));
	snprintf(name + strlen(name), 100, "/%.*s.data", (int)key.len, (char *)key.data);
	buf_deinit(&key);
	return path_in(repository->s, name);
}

struct node *tree_block(uint64_t codec, const void *data, size_t n)
{
	struct node *node;
	struct cid cid;

	cid_of_block(codec, data, n, &cid);
	node = tree_find(&cid);
	if (node)
		return node;
	node = allocate(sizeof(*node));
	cid_copy(&node->cid, &cid);
	node->data = memcpy(allocate(n), data, n);
	node->n = node->cost = node->size = node->content = n;
	node->next = tree_nodes;
	tree_nodes = node;
	assert_int_equal(0, byte_map_put(&by_cid, node->cid.bytes, node->cid.len, node));
	return node;
}

/* Frees @block. */
static struct node *add_parent(uint64_t codec, struct buf *block, struct node *const *children,
			       size_t n)
{
	struct node *node = tree_block(codec, block->data, block->len);

	buf_deinit(block);
	node->children = (struct node **)allocate(n * sizeof(struct node *));
	node->n_children = n;
	node->size = node->cost;
	node->content = 0;
	for (size_t i = 0; i < n; i++) {
		node->children[i] = children[i];
		node->size += children[i]->size;
		node->content += children[i]->content;
	}
	return node;
}

static uint64_t claim_of(const struct node *node)
{
	return tree_claim ? tree_claim(node->size) : node->size;
}

struct node *tree_leaf(unsigned id)
{
	struct buf block = BUF_INIT(0);
	struct node *node;

	assert_int_equal(0, unixfs_write_leaf(&id, sizeof(id), NULL, &block));
	node = add_parent(CODEC_DAG_PB, &block, NULL, 0);
	node->content = sizeof(id);
	return node;
}

struct node *tree_large_leaf(unsigned id, uint64_t bytes)
{
	struct node *node = tree_leaf(id);

	node->cost = node->size = node->n - sizeof(id) + bytes;
	node->content = bytes;
	return node;
}

struct node *tree_file(struct node *const *parts, size_t n)
{
	uint64_t *sizes = allocate(n * sizeof(*sizes));
	struct buf block = BUF_INIT(0);

	for (size_t i = 0; i < n; i++) {
		assert_int_equal(0, unixfs_write_child(&parts[i]->cid, claim_of(parts[i]), &block));
		sizes[i] = parts[i]->content;
	}
	assert_int_equal(0, unixfs_write_parent(sizes, n, NULL, &block));
	return add_parent(CODEC_DAG_PB, &block, parts, n);
}

struct node *tree_folder(struct node *const *entries, size_t n)
{
	struct unixfs_entry *links = allocate(n * sizeof(*links));
	struct buf block = BUF_INIT(0);

	for (size_t i = 0; i < n; i++) {
		char *name = allocate(24);

		links[i] = (struct unixfs_entry){ .cid = entries[i]->cid.bytes,
						  .cid_len = entries[i]->cid.len,
						  .name = name,
						  .name_len = (size_t)snprintf(name, 24, "%zu", i),
						  .size = claim_of(entries[i]) };
	}
	assert_int_equal(0, unixfs_write_plain(links, n, NULL, &block));
	return add_parent(CODEC_DAG_PB, &block, entries, n);
}

struct node *tree_cbor(struct node *const *children, size_t n)
{
	const uint8_t list[] = { 0x99, (uint8_t)(n >> 8), (uint8_t)n };
	struct buf block = BUF_INIT(0);

	assert_int_equal(0, buf_append(&block, list, sizeof(list)));
	for (size_t i = 0; i < n; i++) {
		const struct cid *cid = &children[i]->cid;
		const uint8_t head[] = { 0xd8, 42, 0x58, (uint8_t)(cid->len + 1), 0 };

		assert_int_equal(0, buf_append(&block, head, sizeof(head)));
		assert_int_equal(0, buf_append(&block, cid->bytes, cid->len));
	}
	return add_parent(CODEC_DAG_CBOR, &block, children, n);
}

struct node *tree_json(struct node *const *children, size_t n)
{
	struct buf block = BUF_INIT(0);
	struct node *node;

	assert_int_equal(0, buf_byte(&block, '['));
	for (size_t i = 0; i < n; i++)
		assert_int_equal(0, buf_printf(&block, "%s{\"/\":\"%s\"}", i > 0 ? "," : "",
					       cid_text(&children[i]->cid).s));
	assert_int_equal(0, buf_byte(&block, ']'));
	node = add_parent(CODEC_DAG_JSON, &block, children, n);
	node->as_cbor = tree_cbor(children, n);
	return node;
}
