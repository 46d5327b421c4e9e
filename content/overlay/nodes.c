#include "content/overlay/nodes.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"

#define NUMBER_MASK ((UINT64_C(1) << OVERLAY_NUMBER_BITS) - 1)

void nodes_init(struct nodes *nodes, size_t kept_max)
{
	*nodes = (struct nodes){ .kept_max = kept_max };
	list_init(&nodes->kept);
}

static void node_free(struct node *node)
{
	free(node->cid);
	free(node->name);
	free(node);
}

void nodes_deinit(struct nodes *nodes)
{
	hash_table_each (struct node, node, &nodes->by_number, by_number)
		node_free(node);
	hash_table_deinit(&nodes->by_number);
	hash_table_deinit(&nodes->by_name);
}

/* ---- tables ---- */

static uint64_t hash_name(uint64_t parent, const char *name)
{
	return parent ^ hash_short(name, strlen(name));
}

struct node *node_find(const struct nodes *nodes, uint64_t number)
{
	/* The number is its own hash, so the first match is the node. */
	return hash_table_entry(hash_table_first_match(&nodes->by_number, number),
				offsetof(struct node, by_number));
}

struct node *node_named(const struct nodes *nodes, uint64_t parent, const char *name)
{
	hash_table_each_match (struct node, node, &nodes->by_name, hash_name(parent, name), by_name)
		if (node->parent == parent && strcmp(node->name, name) == 0)
			return node;
	return NULL;
}

const struct node *node_top(const struct nodes *nodes, const struct node *node)
{
	while (node && !node->gone && node->parent != OVERLAY_ROOT)
		node = node_find(nodes, node->parent);
	return node && !node->gone ? node : NULL;
}

static uint64_t hashed_number(uint64_t parent, const char *name, mode_t mode, const struct cid *cid)
{
	struct {
		uint64_t parent, type;
		uint8_t name[16], cid[16];
	} id = { parent, mode & S_IFMT, { 0 }, { 0 } };
	uint64_t hash[2];

	hash_blake2b(id.name, sizeof(id.name), name, strlen(name));
	if (!S_ISDIR(mode))
		hash_blake2b(id.cid, sizeof(id.cid), cid->bytes, cid->len);
	hash_blake2b(hash, sizeof(hash), &id, sizeof(id));
	return hash[0] & NUMBER_MASK;
}

uint64_t node_usual_number(const struct node *node)
{
	static const struct cid none = { .len = 0 };

	assert(node_is_generated(node));
	return hashed_number(node->parent, node->name, node->attr.mode, &none);
}

uint64_t node_choose_number(const struct nodes *nodes, const struct map *map, uint64_t parent,
			    const char *name, mode_t mode, const struct cid *cid)
{
	uint64_t number = hashed_number(parent, name, mode, cid);

	while (number <= OVERLAY_ROOT || node_find(nodes, number) || inode_exists(map, number))
		number = (number + 1) & NUMBER_MASK;
	return number;
}

/* ---- the life of a node ---- */

static void drop_name(struct nodes *nodes, struct node *node)
{
	if (!node->gone)
		hash_table_remove(&nodes->by_name, &node->by_name);
	node->gone = true;
}

static void unkeep(struct nodes *nodes, struct node *node)
{
	nodes->n_kept -= !list_empty(&node->kept);
	list_del(&node->kept);
}

static void destroy(struct nodes *nodes, struct node *node)
{
	unkeep(nodes, node);
	drop_name(nodes, node);
	hash_table_remove(&nodes->by_number, &node->by_number);
	node_free(node);
}

void node_remove(struct nodes *nodes, struct node *node)
{
	if (node->references == 0 && node->opens == 0)
		destroy(nodes, node);
	else
		drop_name(nodes, node);
}

static void take_name(struct nodes *nodes, struct node *node)
{
	struct node *other = node_named(nodes, node->parent, node->name);

	if (other)
		node_remove(nodes, other);
	node->gone = false;
	hash_table_add(&nodes->by_name, &node->by_name, hash_name(node->parent, node->name));
}

struct node *node_new(struct nodes *nodes, uint64_t number, uint64_t parent, const char *name)
{
	struct node *node = malloc(sizeof(*node));
	char *copy = node ? strdup(name) : NULL;

	assert(!node_find(nodes, number));
	if (!copy) {
		free(node);
		return NULL;
	}
	*node = (struct node){ .number = number, .parent = parent, .name = copy, .references = 1 };
	list_init(&node->kept);
	hash_table_add(&nodes->by_number, &node->by_number, number);
	take_name(nodes, node);
	return node;
}

void node_hold(struct nodes *nodes, struct node *node)
{
	unkeep(nodes, node);
	node->references++;
}

void node_release(struct nodes *nodes, struct node *node, uint64_t count)
{
	node->references -= count < node->references ? count : node->references;
	if (node->references > 0 || node->opens > 0 || !list_empty(&node->kept))
		return;
	if (node->gone || !node->is_local) {
		destroy(nodes, node);
		return;
	}
	list_add_tail(&nodes->kept, &node->kept);
	if (++nodes->n_kept > nodes->kept_max)
		destroy(nodes, container_of(nodes->kept.next, struct node, kept));
}

void node_move(struct nodes *nodes, struct node *node, uint64_t parent, char *name)
{
	assert(node->references > 0);
	drop_name(nodes, node);
	free(node->name);
	node->name = name;
	node->parent = parent;
	node->under = 0;
	take_name(nodes, node);
}

/* ---- CIDs ---- */

void node_cid(const struct node *node, struct cid *ret)
{
	ret->len = node->cid_len;
	if (node->cid_len > 0)
		memcpy(ret->bytes, node->cid, node->cid_len);
}

bool node_has_cid(const struct node *node, const struct cid *cid)
{
	return node->cid_len == cid->len &&
	       (cid->len == 0 || memcmp(node->cid, cid->bytes, cid->len) == 0);
}

int node_set_cid(struct node *node, const struct cid *cid)
{
	uint8_t *bytes = cid->len > node->cid_len ? realloc(node->cid, cid->len) : node->cid;

	node->cid_len = 0;
	node->under = 0;
	node->has_attr = false;
	if (cid->len == 0)
		return 0;
	if (!bytes)
		return -ENOMEM;
	node->cid = memcpy(bytes, cid->bytes, cid->len);
	node->cid_len = cid->len;
	return 0;
}

uint64_t node_hash(const struct cid *cid)
{
	return hash_short(cid->bytes, cid->len) | 1;
}
