/*
 * Takes the place of the functions with which pinfs finds, reads and discards the block files of a
 * repository that it has created. The files are those of the Kubo of the same machine. The path of
 * the repository does not exist. Its disk seems large, so only node.storage_max limits it.
 */
#include <errno.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/kubo_sync.h"
#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"

static struct node *own_node(void)
{
	return node_of(fiber_machine());
}

/* ---- finding the repository ---- */

static enum kubo_disk find_repository(struct path *ret)
{
	if (own_node()->is_rpc_only)
		return KUBO_DISK_NONE;
	*ret = disk_folder("repository");
	return own_node()->run ? KUBO_DISK_RUNNING : KUBO_DISK_STOPPED;
}

WRAP("kubo_disk_find", enum kubo_disk wrapped_find(const struct kubo_config *cfg, struct path *ret))
{
	return find_repository(ret);
}

WRAP("kubo_sync_find", bool wrapped_sync_find(const struct kubo_sync *kubo, struct path *ret))
{
	return find_repository(ret) == KUBO_DISK_RUNNING;
}

WRAP("kubo_disk_blocks", bool wrapped_blocks(const struct path *repository, struct path *ret))
{
	*ret = path_in(repository->s, "blocks");
	return true;
}

WRAP("kubo_disk_is_own", bool wrapped_is_own(const struct path *repository))
{
	return true;
}

/* ---- its files ---- */

WRAP("kubo_disk_read", int wrapped_read(const struct path *repository, const struct cid *cid,
					uint8_t **ret, size_t *ret_n, struct err *e))
{
	const struct buf *file = node_block(own_node(), cid);
	int r;

	if (!file)
		return err_sys(e, -ENOENT, "cannot read a block");
	r = kubo_damage_check(cid, file->len > 0 ? file->data : (const uint8_t *)"", file->len, e);
	if (r < 0)
		return r;
	*ret = allocate(file->len + 1);
	*ret_n = file->len;
	if (file->len > 0)
		memcpy(*ret, file->data, file->len);
	return 0;
}

WRAP("kubo_disk_discard",
     bool wrapped_discard(const struct path *repository, const struct cid *cid))
{
	node_discard(own_node(), cid);
	if (node_block(own_node(), cid))
		return false;
	kubo_damage_add(cid, KUBO_DAMAGE_MISSING, NULL);
	return true;
}

/* The linker does not wrap the calls that the original makes within its own file. */
WRAP("kubo_disk_read_or_discard",
     int wrapped_read_or_discard(const struct path *repository, const struct cid *cid,
				 uint8_t **ret, size_t *ret_n))
{
	const int r = wrapped_read(repository, cid, ret, ret_n, NULL);

	if (r != -EIO)
		return r;
	return wrapped_discard(repository, cid) ? -ENOENT
						: wrapped_read(repository, cid, ret, ret_n, NULL);
}

WRAP("kubo_disk_read_many", void wrapped_read_many(const struct path *repository,
						   struct kubo_disk_block *blocks, size_t n))
{
	for (struct kubo_disk_block *block = blocks; block < blocks + n; block++) {
		block->data = NULL;
		block->n = 0;
		block->was_damaged = false; /* The list has it, since no job is interrupted here. */
		block->status =
		    wrapped_read_or_discard(repository, &block->cid, &block->data, &block->n);
	}
}

WRAP("kubo_disk_size", int64_t wrapped_size(const struct path *repository, const struct cid *cid))
{
	const struct buf *file = node_block(own_node(), cid);

	return file ? (int64_t)file->len : -ENOENT;
}

WRAP("kubo_disk_compare", int wrapped_compare(const struct path *repository, const struct cid *cid,
					      const void *data, size_t n))
{
	const enum block_state state = node_copy(own_node(), cid)->state;

	if (state == BLOCK_MISSING)
		return -ENOENT;
	return state == BLOCK_INTACT ? 0 : -EIO;
}
