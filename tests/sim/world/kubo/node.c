#include "tests/sim/world/kubo/node.h"

#include <string.h>

#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/kubo/wires.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/network.h"
#include "tests/sim/world/system/replace.h"
#include "types/byte_map.h"

#define STORAGE_MAX (UINT64_C(100) << 30)
#define REPOSITORIES (2 * MACHINES_MAX) /* those of the nodes, and their backups */
#define LONG_AGO 1                      /* What was stored at this time is durable. */

/* Kubo finds a block by its multihash, whatever the codec of a CID is. */
struct block {
	struct list item;
	struct buf multihash, bytes;
	struct buf wrong_bytes; /* empty until a copy has the state BLOCK_WRONG */
	struct block_copy copies[REPOSITORIES];
	unsigned visit; /* the number of the last call of blocks_visit_tree that has met it */
};

static struct node nodes[MACHINES_MAX];
static struct repository backups[MACHINES_MAX];
static struct list blocks = { &blocks, &blocks };
static struct byte_map blocks_by_multihash;
static uint64_t repository_sizes[REPOSITORIES];
static int64_t collection_began[MACHINES_MAX];

static struct block_copy *copy_in(const struct node *node, struct block *block)
{
	return &block->copies[node->repository.index];
}

static uint64_t file_size(const struct block *block, enum block_state state)
{
	return state == BLOCK_INTACT || state == BLOCK_WRONG ? block->bytes.len : 0;
}

/* This is the only place that changes the state of a copy, apart from copy_repository. */
static void set_state(const struct node *node, struct block *block, enum block_state state)
{
	struct block_copy *copy = copy_in(node, block);
	uint64_t *size = &repository_sizes[node->repository.index];

	*size += file_size(block, state) - file_size(block, copy->state);
	copy->state = state;
}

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

	if (node->run != 0)
		return;
	node->run = ++n_starts;
	wires_start(node);
}

void node_stop(struct node *node)
{
	if (node->run != 0)
		wires_stop(node);
	node->run = node->collection = 0;
	list_each_entry (struct block, block, &blocks, item)
		copy_in(node, block)->is_cached = false;
	node->n_commands = 0;
	list_each_entry_safe (struct command, command, &node->commands, item)
		list_del(&command->item);
}

void node_end_commands(struct node *node)
{
	list_each_entry (struct command, command, &node->commands, item)
		command_cancel(command);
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

bool node_may_dial(const struct node *node, const struct node *other)
{
	return !other->is_port_closed && network_may_dial(node->machine, other->machine);
}

bool node_can_connect(const struct node *node, const struct node *other)
{
	return reaches(node, other) && node_may_dial(node, other);
}

bool node_connect(struct node *node, const struct node *other)
{
	if (!node_can_connect(node, other))
		return false;
	node->connections[other->machine->index] = token(node, other);
	return true;
}

void node_disconnect(struct node *node, struct node *other)
{
	node->connections[other->machine->index] = 0;
	other->connections[node->machine->index] = 0;
	wires_close(node, other);
}

static bool is_direct(const struct node *node, const struct node *other)
{
	return reaches(node, other) &&
	       (node->connections[other->machine->index] == token(node, other) ||
		other->connections[node->machine->index] == token(other, node));
}

bool node_is_connected(const struct node *node, const struct node *other)
{
	return is_direct(node, other) || wires_connect(node, other);
}

/* ---- blocks ---- */

static struct block *find_block(const struct cid *cid)
{
	size_t length;
	const uint8_t *multihash = cid_multihash(cid, &length);

	return byte_map_get(&blocks_by_multihash, multihash, length);
}

const struct block_copy *node_copy(const struct node *node, const struct cid *cid)
{
	static const struct block_copy missing = { .state = BLOCK_MISSING };
	struct block *block = find_block(cid);

	return block ? copy_in(node, block) : &missing;
}

/* @block may be NULL. */
static const struct buf *file_of(const struct node *node, struct block *block)
{
	static const struct buf empty;

	switch (block ? copy_in(node, block)->state : BLOCK_MISSING) {
	case BLOCK_INTACT:
		return &block->bytes;
	case BLOCK_EMPTY:
		return &empty;
	case BLOCK_WRONG:
		return &block->wrong_bytes;
	default:
		return NULL;
	}
}

const struct buf *node_block(const struct node *node, const struct cid *cid)
{
	return file_of(node, find_block(cid));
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

static void write_file(const struct node *node, struct block *block)
{
	set_state(node, block, BLOCK_INTACT);
	copy_in(node, block)->stored = time_running();
}

bool node_store(struct node *node, const struct cid *cid, const void *data, size_t n)
{
	const struct block_copy *old = node_copy(node, cid);
	struct block *block = find_block(cid);

	if (!old->is_cached && old->state != BLOCK_INTACT) {
		if (node->machine->is_disk_full)
			return false;
		if (!block)
			block = new_block(cid, data, n);
		write_file(node, block);
	}
	copy_in(node, block)->is_cached = true;
	return true;
}

/* Returns a cursor over the links in the right bytes of a block. */
static struct dag_links links_of(const struct cid *cid, const struct block *block)
{
	struct dag_links links;

	need(block &&
	     dag_links_begin(&links, cid_codec(cid), block->bytes.data, block->bytes.len) == 0);
	return links;
}

bool blocks_next_link(struct dag_links *links, struct dag_link *ret_link, struct cid *ret)
{
	if (dag_links_next(links, ret_link) != 1)
		return false;
	need(cid_from_bytes(ret_link->cid, ret_link->cid_len, ret, NULL) == 0);
	return true;
}

struct dag_links blocks_links(const struct cid *cid)
{
	return links_of(cid, find_block(cid));
}

const struct buf *blocks_bytes(const struct cid *cid)
{
	const struct block *block = find_block(cid);

	return block ? &block->bytes : NULL;
}

/* What a walk has met. */
enum {
	MET_MISSING_RAW = 1 << 0,
	MET_MISSING_NODE = 1 << 1,
	MET_UNREADABLE = 1 << 2,
};

/* Like node_walk, but @visit also gets the CIDs of the missing blocks, with NULL as their bytes,
 * and the result has MET_ bits. The trees of the simulation are shallow, so recursion is safe. */
static unsigned walk(const struct node *node, const struct cid *cid, bool is_recursive,
		     node_visit visit, void *arg)
{
	struct block *block = find_block(cid);
	const struct buf *bytes = file_of(node, block);
	struct dag_link link;
	struct dag_links links;
	struct cid child;
	unsigned met = 0;

	if (block)
		copy_in(node, block)->is_cached = bytes && node->run;
	visit(arg, cid, bytes);
	if (!bytes)
		return cid_codec(cid) == CODEC_RAW ? MET_MISSING_RAW : MET_MISSING_NODE;
	if (is_recursive && bytes != &block->bytes && cid_codec(cid) == CODEC_DAG_CBOR)
		return MET_UNREADABLE;
	if (!is_recursive || bytes->len == 0)
		return 0;
	for (links = links_of(cid, block); blocks_next_link(&links, &link, &child);)
		met |=
		    bytes == &block->bytes ? walk(node, &child, true, visit, arg) : MET_UNREADABLE;
	return met;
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
	return walk(node, root, is_recursive, visit_if_present, &(struct visitor){ visit, arg }) ==
	       0;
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
		const struct node *other = node_of(machine);
		const struct buf *bytes = node_block(other, cid);

		if (node_copy(other, cid)->state == BLOCK_INTACT &&
		    (is_direct(fetch->node, other) || wires_fetch(fetch->node, other, cid)))
			fetch->result = node_store(fetch->node, cid, bytes->data, bytes->len)
					    ? FETCH_PROGRESS
					    : FETCH_NO_SPACE;
	}
}

enum fetch_result node_fetch(struct node *node, const struct cid *root, bool is_recursive)
{
	struct fetch fetch = { .node = node, .result = FETCH_STALLED };
	const unsigned met = walk(node, root, is_recursive, fetch_if_missing, &fetch);

	if (met & MET_UNREADABLE)
		return FETCH_UNREADABLE;
	return met == 0 ? FETCH_COMPLETE : fetch.result;
}

void node_copy_blocks(const struct node *from, const struct node *to)
{
	list_each_entry (struct block, block, &blocks, item)
		if (copy_in(from, block)->state == BLOCK_INTACT && !file_of(to, block))
			write_file(to, block);
}

uint64_t node_size(const struct node *node)
{
	return repository_sizes[node->repository.index];
}

static void visit_tree(const struct cid *cid, unsigned number, node_visit visit, void *arg)
{
	struct block *block = find_block(cid);
	struct dag_link link;
	struct cid child;

	if (block && block->visit == number)
		return;
	visit(arg, cid, block ? &block->bytes : NULL);
	if (!block)
		return;
	block->visit = number;
	for (struct dag_links links = links_of(cid, block);
	     blocks_next_link(&links, &link, &child);)
		visit_tree(&child, number, visit, arg);
}

void blocks_visit_tree(const struct cid *root, node_visit visit, void *arg)
{
	static unsigned n_visits;

	visit_tree(root, ++n_visits, visit, arg);
}

struct cid blocks_find_path(const struct cid *root, const char *path)
{
	const size_t length = strcspn(path, "/");
	struct dag_links links = links_of(root, find_block(root));
	struct dag_link link;
	struct cid child;

	do
		need(blocks_next_link(&links, &link, &child));
	while (link.name_len != length || memcmp(link.name, path, length) != 0);
	return path[length] ? blocks_find_path(&child, path + length + 1) : child;
}

/* ---- damage ---- */

void node_spoil(const struct node *node, const struct cid *cid, enum block_state state)
{
	struct block *block = find_block(cid);

	need(block && block->bytes.len > 0);
	if (state == BLOCK_WRONG && block->wrong_bytes.len == 0) {
		need(buf_append(&block->wrong_bytes, block->bytes.data, block->bytes.len) == 0);
		block->wrong_bytes.data[block->bytes.len / 2] ^= 1;
	}
	set_state(node, block, state);
	copy_in(node, block)->spoiled = time_running();
	copy_in(node, block)->was_spoiled = true;
}

void node_wipe(struct node *node)
{
	list_each_entry (struct block, block, &blocks, item) {
		if (copy_in(node, block)->state == BLOCK_MISSING)
			continue;
		set_state(node, block, BLOCK_MISSING);
		copy_in(node, block)->spoiled = time_running();
		copy_in(node, block)->was_spoiled = true;
	}
	list_each_entry_safe (struct node_pin, pin, &node->repository.pins, item)
		node_unpin(pin);
}

int64_t node_last_spoiled(const struct node *node)
{
	int64_t last = 0;

	list_each_entry (struct block, block, &blocks, item)
		if (copy_in(node, block)->spoiled > last)
			last = copy_in(node, block)->spoiled;
	return last;
}

void node_forget_spoiled(const struct node *node, int64_t time)
{
	list_each_entry (struct block, block, &blocks, item) {
		struct block_copy *copy = copy_in(node, block);

		if (copy->spoiled < time &&
		    (copy->state != BLOCK_INTACT || node_is_durable(node, copy->stored)))
			copy->spoiled = 0;
	}
}

static void discard(const struct node *node, struct block *block)
{
	if (copy_in(node, block)->state != BLOCK_INTACT)
		set_state(node, block, BLOCK_MISSING);
}

void node_discard(const struct node *node, const struct cid *cid)
{
	if (find_block(cid))
		discard(node, find_block(cid));
}

void node_verify(const struct node *node)
{
	list_each_entry (struct block, block, &blocks, item)
		discard(node, block);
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
	fibers_wake(node);
}

void node_unpin(struct node_pin *pin)
{
	list_del(&pin->item);
	free(pin);
}

static void mark_pinned(const struct node *node, const struct cid *cid, bool is_recursive)
{
	struct block *block = find_block(cid);
	struct dag_link link;
	struct cid child;

	if (!block || copy_in(node, block)->state != BLOCK_INTACT)
		return;
	copy_in(node, block)->is_pinned = true;
	for (struct dag_links links = links_of(cid, block);
	     is_recursive && blocks_next_link(&links, &link, &child);)
		mark_pinned(node, &child, true);
}

void node_mark_pinned(const struct node *node)
{
	list_each_entry (struct block, block, &blocks, item)
		copy_in(node, block)->is_pinned = false;
	list_each_entry (struct node_pin, pin, &node->repository.pins, item)
		if (node_is_durable(node, pin->added))
			mark_pinned(node, &pin->cid, pin->is_recursive);
}

static void note_orphan(void *node, const struct cid *cid, const struct buf *bytes)
{
	if (bytes)
		copy_in(node, find_block(cid))->is_orphaned = true;
}

/* A missing block of a pin is protected too, in case it arrives during the collection. */
static void protect(void *node, const struct cid *cid, const struct buf *bytes)
{
	struct block_copy *copy = find_block(cid) ? copy_in(node, find_block(cid)) : NULL;

	if (cid_codec(cid) != CODEC_RAW && (!bytes || (copy && copy->state == BLOCK_WRONG) ||
					    (bytes->len == 0 && cid_codec(cid) == CODEC_DAG_CBOR)))
		cid_copy(&((struct node *)node)->obstacle, cid);
	if (!copy)
		return;
	copy->is_protected = true;
	if (copy->state == BLOCK_EMPTY && copy->spoiled != 0)
		blocks_visit_tree(cid, note_orphan, node);
}

void node_lock(struct node *node)
{
	static unsigned n_collections;

	node->collection = ++n_collections;
	node->may_sweep = false;
}

/* The real collection waits for a running pin/add, which comes to the same for the blocks. */
bool node_begin_collection(struct node *node)
{
	unsigned met = 0;

	if (node->collection)
		return true;
	list_each_entry (struct block, block, &blocks, item)
		copy_in(node, block)->is_protected = copy_in(node, block)->is_orphaned = false;
	list_each_entry (struct node_pin, pin, &node->repository.pins, item)
		met |= walk(node, &pin->cid, pin->is_recursive, protect, node);
	if (met & (MET_MISSING_NODE | MET_UNREADABLE))
		return false;
	node_lock(node);
	node->may_sweep = true;
	collection_began[node->machine->index] = time_running();
	return true;
}

void node_end_collection(struct node *node)
{
	if (!node->collection)
		return;
	node->collection = 0;
	if (!node->may_sweep)
		return;
	list_each_entry (struct command, command, &node->commands, item)
		if (command->is_running && cid_defined(&command->pinning))
			walk(node, &command->pinning, true, protect, node);
	list_each_entry (struct block, block, &blocks, item) {
		struct block_copy *copy = copy_in(node, block);

		if (copy->is_protected || copy->state == BLOCK_MISSING ||
		    (copy->stored > collection_began[node->machine->index] &&
		     one_in(DICE_SYSTEM, 2)))
			continue;
		set_state(node, block, BLOCK_MISSING);
		copy->is_cached = false;
		if (copy->is_orphaned)
			copy->spoiled = time_running();
	}
}

/* ---- the disk ---- */

bool node_is_durable(const struct node *node, int64_t written)
{
	return written <= node->synced || written < time_running() - WRITE_BACK_TIME;
}

void node_lose_power(struct node *node)
{
	static const enum block_state outcomes[] = { BLOCK_MISSING, BLOCK_EMPTY, BLOCK_EMPTY,
						     BLOCK_INTACT };

	list_each_entry (struct block, block, &blocks, item) {
		struct block_copy *copy = copy_in(node, block);

		if (copy->state != BLOCK_INTACT || node_is_durable(node, copy->stored))
			continue;
		set_state(node, block,
			  node->empties_all ? BLOCK_EMPTY
					    : outcomes[roll(DICE_SYSTEM, ARRAY_LEN(outcomes))]);
		if (copy->state == BLOCK_EMPTY && block->bytes.len == 0)
			set_state(node, block, BLOCK_INTACT);
		if (copy->spoiled != 0) /* The power failure has undone the healing. */
			copy->spoiled = time_running();
	}
	list_each_entry_safe (struct node_pin, pin, &node->repository.pins, item)
		if (!node_is_durable(node, pin->added) && !node->empties_all &&
		    one_in(DICE_SYSTEM, 3))
			node_unpin(pin);
	node->synced = time_running();
}

/* The copy is durable, as if it had been there from the start. */
static void copy_repository(const struct repository *from, struct repository *to)
{
	list_each_entry (struct block, block, &blocks, item) {
		const struct block_copy *original = &block->copies[from->index];

		block->copies[to->index] =
		    (struct block_copy){ .state = original->state,
					 .stored = original->stored ? LONG_AGO : 0,
					 .was_spoiled = original->was_spoiled,
					 .spoiled = original->spoiled ? time_running() : 0 };
	}
	repository_sizes[to->index] = repository_sizes[from->index];
	list_each_entry_safe (struct node_pin, pin, &to->pins, item)
		node_unpin(pin);
	list_each_entry (struct node_pin, pin, &from->pins, item)
		add_pin(to, &pin->cid, pin->is_recursive, LONG_AGO);
}

void node_back_up(const struct node *node)
{
	copy_repository(&node->repository, &backups[node->machine->index]);
}

void node_restore(struct node *node, const struct node *source)
{
	copy_repository(&backups[source->machine->index], &node->repository);
}
