#include "ipfs/block_owners.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "ipfs/kubo_disk.h"
#include "types/dag_links.h"
#include "types/hash.h"
#include "util/varint.h"

#define SLOTS_MIN 1024
/* Even in a foreign tree, a part of a file with at least this size is not opened if its link and
 * its file agree that it has no links. Otherwise the disk would seek to each chunk of each film. */
#define CHUNK_MIN (64u << 10)
#define PENDING_PART 4 /* The stack may take a quarter of the memory, and the table the rest. */

/* A slot of a table with linear probing. It is free while its block has no owner. */
struct owned_block {
	/* A keyed hash of the multihash, since Kubo stores one file for all codecs. A collision
	 * would charge one block to the wrong owner. */
	uint64_t key;
	struct block_owner block;
	/* Who has reached the links of the block. A direct pin and a raw link reach none. */
	struct block_owner links;
};

/* The end of an entry of block_owners.pending. The binary CID precedes it. */
struct pending_block {
	uint64_t leaf_size; /* A file of this size has no links; 0 if that is unknown. */
	size_t cid_len;
};

/* ---- the table ---- */

static uint64_t key_of(const struct cid *cid)
{
	size_t n;
	const uint8_t *multihash = cid_multihash(cid, &n);

	return hash_short(multihash, n);
}

/* Returns the slot of @key, or else the free slot where it belongs. */
static struct owned_block *find_slot(struct owned_block *slots, size_t n_slots, uint64_t key)
{
	size_t i = key & (n_slots - 1);

	while (slots[i].block.number != BLOCK_OWNER_NONE && slots[i].key != key)
		i = (i + 1) & (n_slots - 1);
	return &slots[i];
}

static int make_room(struct block_owners *owners)
{
	const size_t n_slots = owners->n_slots > 0 ? 2 * owners->n_slots : SLOTS_MIN;
	struct owned_block *slots;

	if (owners->n_marked < owners->n_slots / 4 * 3)
		return 0;
	if ((n_slots + owners->n_slots) * sizeof(*slots) >
	    owners->memory_max - owners->memory_max / PENDING_PART)
		return -EFBIG;
	slots = calloc(n_slots, sizeof(*slots));
	if (!slots)
		return -ENOMEM;
	for (size_t i = 0; i < owners->n_slots; i++)
		if (owners->slots[i].block.number != BLOCK_OWNER_NONE)
			*find_slot(slots, n_slots, owners->slots[i].key) = owners->slots[i];
	free(owners->slots);
	owners->slots = slots;
	owners->n_slots = n_slots;
	return 0;
}

/* Records that @owner reaches what @present owns. Returns whether @present has changed, which
 * happens at most twice. So no block is read more than twice, however many trees have it. */
static bool claim(struct block_owner *present, struct block_owner owner)
{
	if (present->number == BLOCK_OWNER_NONE) {
		*present = owner;
		return true;
	}
	assert(owner.is_weak || !present->is_weak);
	if (present->is_weak != owner.is_weak || present->number == owner.number ||
	    present->number == BLOCK_OWNER_SHARED)
		return false;
	present->number = BLOCK_OWNER_SHARED;
	return true;
}

/* Marks the block @cid. Returns 1 if its links have to be marked too, 0 if not, or -errno. */
static int mark_block(struct block_owners *owners, const struct cid *cid, bool is_direct,
		      struct block_owner owner)
{
	const uint64_t codec = cid_codec(cid), key = key_of(cid);
	const int r = make_room(owners);
	struct owned_block *slot;

	if (r < 0)
		return r;
	slot = find_slot(owners->slots, owners->n_slots, key);
	if (slot->block.number == BLOCK_OWNER_NONE)
		owners->n_marked++;
	slot->key = key;
	claim(&slot->block, owner);
	if (is_direct || codec == CODEC_RAW)
		return 0;
	if (dag_links_knows(codec))
		return claim(&slot->links, owner);
	owners->has_opaque = true;
	return 0;
}

/* ---- reading blocks ---- */

struct read_block {
	uint64_t size;
	const uint8_t *data; /* NULL if the block is known to have no links, or is unreadable */
	uint8_t *allocated;
};

/* Returns whether the CID has the block in place of its hash, and then sets @ret. */
static bool read_inline(const struct cid *cid, struct read_block *ret)
{
	size_t n;
	const uint8_t *multihash = cid_multihash(cid, &n);
	uint64_t size;

	if (multihash[0] != MULTIHASH_IDENTITY ||
	    varint_get(multihash + 1, n - 1, false, &size) < 0)
		return false;
	*ret = (struct read_block){ .size = size, .data = multihash + n - size };
	return true;
}

int64_t block_owners_leaf_size(const struct path *repository, const struct cid *cid)
{
	uint8_t head[DAG_LINKS_HEAD_BYTES];
	int64_t size = -1;

	if (cid_codec(cid) == CODEC_RAW) {
		size = kubo_disk_size(repository, cid);
	} else if (cid_codec(cid) == CODEC_DAG_PB) {
		size = kubo_disk_peek(repository, cid, head, sizeof(head));
		if (size >= 0 &&
		    !dag_links_has_none(head, MIN((size_t)size, sizeof(head)), (uint64_t)size))
			return -1;
	}
	return size < 0 ? -1 : size;
}

/* Reads the file of @cid if it may have links. Returns 0 or -errno. */
static int read_file(const struct path *repository, const struct cid *cid, uint64_t leaf_size,
		     struct read_block *ret)
{
	int64_t size = leaf_size > 0 ? kubo_disk_size(repository, cid) : -1;
	size_t n;
	int r;

	if (size < 0 || (uint64_t)size != leaf_size)
		size = block_owners_leaf_size(repository, cid);
	if (size >= 0) {
		ret->size = (uint64_t)size;
		return 0;
	}
	r = kubo_disk_read_unchecked(repository, cid, &ret->allocated, &n);
	if (r < 0)
		return r;
	ret->data = ret->allocated;
	ret->size = n;
	return 0;
}

/* Returns whether the error @r concerns one block, and not the repository. */
static bool is_bad_block(int64_t r)
{
	return r == -ENOENT || r == -EIO || r == -EBADMSG || r == -EFBIG;
}

/* ---- marking ---- */

static uint64_t add_stated(uint64_t sum, uint64_t stated)
{
	return stated > INT64_MAX - sum ? INT64_MAX : sum + stated;
}

static int push(struct block_owners *owners, const struct dag_link *link)
{
	const bool trusts_size =
	    owners->kind == TREE_OWN || (link->is_leaf && link->size >= CHUNK_MIN);
	const struct pending_block entry = { trusts_size ? link->size : 0, link->cid_len };
	const int r = buf_append(&owners->pending, link->cid, link->cid_len);

	return r < 0 ? r : buf_append(&owners->pending, &entry, sizeof(entry));
}

/* Returns pending_block.leaf_size. */
static uint64_t pop(struct block_owners *owners, struct cid *ret)
{
	struct buf *pending = &owners->pending;
	struct pending_block entry;

	memcpy(&entry, pending->data + pending->len - sizeof(entry), sizeof(entry));
	pending->len -= sizeof(entry) + entry.cid_len;
	memcpy(ret->bytes, pending->data + pending->len, entry.cid_len);
	ret->len = (uint16_t)entry.cid_len;
	return entry.leaf_size;
}

/* Marks the blocks directly below @block, and adds the sizes of its links to *@size. Returns 0,
 * -EBADMSG if the block is malformed, or another -errno. */
static int mark_links(struct block_owners *owners, uint64_t codec, const struct read_block *block,
		      struct block_owner owner, uint64_t *size)
{
	struct dag_links links;
	struct dag_link link;
	struct cid cid;
	int r = dag_links_begin(&links, codec, block->data, block->size);

	while (r == 0 && (r = dag_links_next(&links, &link)) == 1) {
		*size = add_stated(*size, link.size);
		memcpy(cid.bytes, link.cid, link.cid_len);
		cid.len = (uint16_t)link.cid_len;
		r = mark_block(owners, &cid, false, owner);
		if (r == 1)
			r = push(owners, &link);
	}
	return r;
}

/* Reads the block @cid, marks its links, and sets *@ret_size to the size that it states. */
static int expand(struct block_owners *owners, const struct cid *cid, uint64_t leaf_size,
		  struct block_owner owner, uint64_t *ret_size)
{
	struct read_block block = { .size = 0 };
	int r =
	    read_inline(cid, &block) ? 0 : read_file(owners->repository, cid, leaf_size, &block);
	bool is_unreadable = is_bad_block(r);

	*ret_size = block.size;
	if (r == 0 && block.data) {
		r = mark_links(owners, cid_codec(cid), &block, owner, ret_size);
		is_unreadable = r == -EBADMSG;
	}
	free(block.allocated);
	owners->has_unreadable |= is_unreadable;
	return is_unreadable ? 0 : r;
}

/* Sets *@ret to the size of a block whose links do not matter. */
static int measure(const struct block_owners *owners, const struct cid *cid, uint64_t *ret)
{
	const int64_t size = kubo_disk_size(owners->repository, cid);

	*ret = size > 0 ? (uint64_t)size : 0;
	return size >= 0 || is_bad_block(size) ? 0 : (int)size;
}

int block_owners_mark(struct block_owners *owners, const struct cid *root, enum tree_kind kind,
		      struct block_owner owner, uint64_t *ret_size)
{
	const bool is_direct = kind == TREE_DIRECT;
	const uint64_t codec = cid_codec(root);
	uint64_t unused;
	struct cid cid;
	int r = atomic_load(owners->stop) ? -ECANCELED : mark_block(owners, root, is_direct, owner);

	assert(owner.number >= BLOCK_OWNER_FIRST);
	if (r < 0)
		return r;
	owners->kind = kind;
	owners->pending.max = owners->memory_max / PENDING_PART;
	if (is_direct || codec == CODEC_RAW || !dag_links_knows(codec))
		return ret_size ? measure(owners, root, ret_size) : 0;
	if (r == 1 || ret_size)
		r = expand(owners, root, 0, owner, ret_size ? ret_size : &unused);
	while (r == 0 && owners->pending.len > 0) {
		const uint64_t leaf_size = pop(owners, &cid);

		r = atomic_load(owners->stop) ? -ECANCELED
					      : expand(owners, &cid, leaf_size, owner, &unused);
	}
	buf_reset(&owners->pending);
	return r;
}

/* ---- sweeping ---- */

struct sweep {
	struct block_owners *owners;
	void (*add)(void *arg, struct block_owner owner, uint64_t bytes);
	void *arg;
};

static int sweep_block(void *arg, const struct cid *cid, uint64_t bytes)
{
	const struct sweep *sweep = arg;
	struct block_owners *owners = sweep->owners;

	sweep->add(sweep->arg, find_slot(owners->slots, owners->n_slots, key_of(cid))->block,
		   bytes);
	owners->n_swept++;
	return atomic_load(owners->stop) ? -ECANCELED : 0;
}

int block_owners_sweep(struct block_owners *owners,
		       void (*add)(void *arg, struct block_owner owner, uint64_t bytes), void *arg)
{
	const int r = owners->slots ? 0 : make_room(owners);

	if (r < 0)
		return r;
	return kubo_disk_list(owners->repository, sweep_block, &(struct sweep){ owners, add, arg });
}

void block_owners_deinit(struct block_owners *owners)
{
	free(owners->slots);
	owners->slots = NULL;
	owners->n_slots = 0;
	buf_deinit(&owners->pending);
}
