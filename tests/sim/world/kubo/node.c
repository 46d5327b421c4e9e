#include "tests/sim/world/kubo/node.h"

#include <string.h>

#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/network.h"
#include "tests/sim/world/system/replace.h"
#include "types/byte_map.h"
#include "types/unixfs.h"

#define STORAGE_MAX (UINT64_C(100) << 30)
#define REPOSITORIES (2 * MACHINES_MAX) /* those of the nodes, and their backups */

/* Kubo finds a block by its multihash, whatever the codec of a CID is. */
struct block {
	struct list item;
	struct buf multihash, bytes;
	int64_t stored[REPOSITORIES]; /* since when each repository has it, or 0 */
	bool is_protected;            /* only during a collection */
};

static struct node nodes[MACHINES_MAX];
static struct repository backups[MACHINES_MAX];
static struct list blocks = { &blocks, &blocks };
static struct byte_map blocks_by_multihash;

void nodes_create(void)
{
	each_machine (machine) {
		struct node *node = node_of(machine);
		uint8_t key[32];

		*node = (struct node){ .machine = machine,
				       .repository.index = machine->index,
				       .storage_max = STORAGE_MAX };
		chance_fill(key, sizeof(key));
		peerid_from_ed25519(key, &node->id);
		list_init(&node->repository.pins);
		list_init(&node->commands);
		backups[machine->index].index = MACHINES_MAX + machine->index;
		list_init(&backups[machine->index].pins);
	}
}

struct node *node_of(const struct machine *machine)
{
	return &nodes[machine->index];
}

struct node *node_named_in(const char *address)
{
	each_machine (machine)
		if (strstr(address, peerid_text(&node_of(machine)->id).s))
			return node_of(machine);
	return NULL;
}

void node_start(struct node *node)
{
	static unsigned n_starts;

	if (node->run == 0)
		node->run = ++n_starts;
}

void node_stop(struct node *node)
{
	node->run = 0;
	node->n_commands = 0;
	list_each_entry_safe (struct command, command, &node->commands, item)
		list_del(&command->item);
}

void node_end_commands(struct node *node)
{
	list_each_entry (struct command, command, &node->commands, item)
		command->is_running = false;
}

/* ---- connections ---- */

static bool reaches(const struct node *node, const struct node *other)
{
	return node != other && node->run && other->run && !node->is_blocked &&
	       !other->is_blocked && network_reaches(node->machine, other->machine);
}

/* The token changes when one of the nodes restarts, or when the network is interrupted. */
static uint64_t token(const struct node *node, const struct node *other)
{
	return (uint64_t)node->run << 40 | (uint64_t)other->run << 20 |
	       network_interruptions(node->machine, other->machine);
}

bool node_connect(struct node *node, const struct node *other)
{
	if (reaches(node, other))
		node->connections[other->machine->index] = token(node, other);
	return reaches(node, other);
}

void node_disconnect(struct node *node, struct node *other)
{
	node->connections[other->machine->index] = 0;
	other->connections[node->machine->index] = 0;
}

bool node_is_connected(const struct node *node, const struct node *other)
{
	return reaches(node, other) &&
	       (node->connections[other->machine->index] == token(node, other) ||
		other->connections[node->machine->index] == token(other, node));
}

/* ---- blocks ---- */

static struct block *find_block(const struct cid *cid)
{
	size_t length;
	const uint8_t *multihash = cid_multihash(cid, &length);

	return byte_map_get(&blocks_by_multihash, multihash, length);
}

static bool has(const struct node *node, const struct block *block)
{
	return block && block->stored[node->repository.index] != 0;
}

const struct buf *node_block(const struct node *node, const struct cid *cid)
{
	const struct block *block = find_block(cid);

	return has(node, block) ? &block->bytes : NULL;
}

static struct block *new_block(const struct cid *cid, const void *data, size_t n)
{
	struct block *block = allocate(sizeof(*block));
	size_t length;
	const uint8_t *multihash = cid_multihash(cid, &length);

	need(buf_append(&block->multihash, multihash, length) == 0);
	need(buf_append(&block->bytes, data, n) == 0);
	need(byte_map_put(&blocks_by_multihash, block->multihash.data, length, block) == 0);
	list_add_tail(&blocks, &block->item);
	trace_add_bytes(multihash, length);
	return block;
}

bool node_store(struct node *node, const struct cid *cid, const void *data, size_t n)
{
	struct block *block = find_block(cid);

	if (has(node, block))
		return true;
	if (node->machine->is_disk_full)
		return false;
	if (!block)
		block = new_block(cid, data, n);
	block->stored[node->repository.index] = time_running();
	return true;
}

/* Like node_walk, but @visit also gets the CIDs of the missing blocks, with NULL as their bytes.
 * The trees of the simulation are shallow, so recursion is safe. */
static bool walk(const struct node *node, const struct cid *cid, bool is_recursive,
		 node_visit visit, void *arg)
{
	const struct buf *bytes = node_block(node, cid);
	struct unixfs_entry link;
	struct unixfs decoded;
	bool is_complete = true;

	visit(arg, cid, bytes);
	if (!bytes || !is_recursive || cid_codec(cid) != CODEC_DAG_PB)
		return bytes != NULL;
	need(unixfs_decode(cid, bytes->data, bytes->len, &decoded) == 0);
	while (unixfs_next(&decoded.entries, &link) == 1) {
		struct cid child;

		need(cid_from_bytes(link.cid, link.cid_len, &child, NULL) == 0);
		is_complete &= walk(node, &child, true, visit, arg);
	}
	return is_complete;
}

struct visitor {
	node_visit visit;
	void *arg;
};

static void visit_if_present(void *arg, const struct cid *cid, const struct buf *bytes)
{
	const struct visitor *visitor = arg;

	if (bytes && visitor->visit)
		visitor->visit(visitor->arg, cid, bytes);
}

bool node_walk(const struct node *node, const struct cid *root, bool is_recursive, node_visit visit,
	       void *arg)
{
	return walk(node, root, is_recursive, visit_if_present, &(struct visitor){ visit, arg });
}

struct fetch {
	struct node *node;
	enum fetch_result result;
};

static void fetch_if_missing(void *arg, const struct cid *cid, const struct buf *present)
{
	struct fetch *fetch = arg;

	if (present)
		return;
	each_machine (machine) {
		const struct buf *bytes = node_block(node_of(machine), cid);

		if (bytes && node_is_connected(fetch->node, node_of(machine)))
			fetch->result = node_store(fetch->node, cid, bytes->data, bytes->len)
					    ? FETCH_PROGRESS
					    : FETCH_NO_SPACE;
	}
}

enum fetch_result node_fetch(struct node *node, const struct cid *root, bool is_recursive)
{
	struct fetch fetch = { .node = node, .result = FETCH_STALLED };

	return walk(node, root, is_recursive, fetch_if_missing, &fetch) ? FETCH_COMPLETE
									: fetch.result;
}

void node_copy_blocks(const struct node *from, const struct node *to)
{
	list_each_entry (struct block, block, &blocks, item)
		if (has(from, block) && !has(to, block))
			block->stored[to->repository.index] = time_running();
}

uint64_t node_size(const struct node *node)
{
	uint64_t size = 0;

	list_each_entry (struct block, block, &blocks, item)
		if (has(node, block))
			size += block->bytes.len;
	return size;
}

/* ---- pins ---- */

struct node_pin *node_find_pin(const struct node *node, const struct cid *cid)
{
	list_each_entry (struct node_pin, pin, &node->repository.pins, item)
		if (cid_equal(&pin->cid, cid))
			return pin;
	return NULL;
}

static void add_pin(struct repository *repository, const struct cid *cid, bool is_recursive,
		    int64_t added)
{
	struct node_pin *pin = allocate(sizeof(*pin));

	cid_copy(&pin->cid, cid);
	pin->is_recursive = is_recursive;
	pin->added = added;
	list_add_tail(&repository->pins, &pin->item);
}

void node_pin(struct node *node, const struct cid *cid, bool is_recursive)
{
	struct node_pin *pin = node_find_pin(node, cid);

	if (pin)
		pin->is_recursive |= is_recursive;
	else
		add_pin(&node->repository, cid, is_recursive, time_running());
}

void node_unpin(struct node_pin *pin)
{
	list_del(&pin->item);
	free(pin);
}

static void protect(void *arg, const struct cid *cid, const struct buf *bytes)
{
	find_block(cid)->is_protected = true;
}

/* The real collection waits for a running pin/add, which comes to the same for the blocks. */
void node_collect(struct node *node)
{
	list_each_entry (struct node_pin, pin, &node->repository.pins, item)
		node_walk(node, &pin->cid, pin->is_recursive, protect, NULL);
	list_each_entry (struct command, command, &node->commands, item)
		if (command->is_running && cid_defined(&command->pinning))
			node_walk(node, &command->pinning, true, protect, NULL);
	list_each_entry (struct block, block, &blocks, item) {
		if (!block->is_protected)
			block->stored[node->repository.index] = 0;
		block->is_protected = false;
	}
}

/* ---- the disk ---- */

static bool is_durable(const struct node *node, int64_t written)
{
	return written < node->synced || written < time_running() - WRITE_BACK_TIME;
}

/* A pin is lost together with its blocks. The real Kubo can keep the pin, which pinfs does not
 * notice yet (docs/simulation.md). */
void node_lose_power(struct node *node)
{
	list_each_entry (struct block, block, &blocks, item)
		if (!is_durable(node, block->stored[node->repository.index]))
			block->stored[node->repository.index] = 0;
	list_each_entry_safe (struct node_pin, pin, &node->repository.pins, item)
		if (!is_durable(node, pin->added))
			node_unpin(pin);
}

/* The copy is durable, as if it had been there from the start. */
static void copy_repository(const struct repository *from, struct repository *to)
{
	const int64_t long_ago = 1;

	list_each_entry (struct block, block, &blocks, item)
		block->stored[to->index] = block->stored[from->index] ? long_ago : 0;
	list_each_entry_safe (struct node_pin, pin, &to->pins, item)
		node_unpin(pin);
	list_each_entry (struct node_pin, pin, &from->pins, item)
		add_pin(to, &pin->cid, pin->is_recursive, long_ago);
}

void node_back_up(const struct node *node)
{
	copy_repository(&node->repository, &backups[node->machine->index]);
}

void node_restore(struct node *node, const struct node *source)
{
	copy_repository(&backups[source->machine->index], &node->repository);
}
