/* The file is a series of growing hash tables. A block has one bucket in each, and takes the first
 * free slot among these. So the file grows with its content, to 19 MB for 2.4 million blocks. */
#include "ipfs/walk/known_leaves.h"

#include <fcntl.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/path.h"

#define FILE_NAME "known-leaves"
#define BUCKET_SLOTS 8
#define BUCKETS_MIN 64
#define BUCKETS_MAX (256 << 10)
#define GROWTH 8

/* The slot that has a block, or is to get it. */
struct slot {
	off_t offset;
	uint64_t fingerprint; /* that of the block; a free slot has 0 */
	bool has_block;
};

static bool open_file(struct known_leaves *leaves)
{
	if (!leaves->is_open && leaves->folder) {
		leaves->fd = open(path_in(leaves->folder, FILE_NAME).s,
				  O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
		leaves->is_open = leaves->fd >= 0;
	}
	return leaves->is_open;
}

/* Returns false after an error. If all its buckets are full, a block displaces another one. */
static bool find_slot(struct known_leaves *leaves, const struct cid *cid, struct slot *ret)
{
	uint64_t hash[3], table = 0, first_slot = 0;

	if (!open_file(leaves))
		return false;
	hash_blake2b((uint8_t *)hash, sizeof(hash), cid->bytes, cid->len);
	ret->fingerprint = hash[0] | 1;
	for (uint64_t n = BUCKETS_MIN; n <= BUCKETS_MAX; table += n, n *= GROWTH) {
		uint64_t bucket[BUCKET_SLOTS] = { 0 };

		first_slot = (table + hash[1] % n) * BUCKET_SLOTS;
		ret->offset = (off_t)(first_slot * sizeof(uint64_t));
		if (pread(leaves->fd, bucket, sizeof(bucket), ret->offset) < 0)
			return false;
		for (size_t i = 0; i < BUCKET_SLOTS; i++, ret->offset += sizeof(uint64_t)) {
			ret->has_block = bucket[i] == ret->fingerprint;
			if (ret->has_block || bucket[i] == 0)
				return true;
		}
	}
	ret->offset = (off_t)((first_slot + hash[2] % BUCKET_SLOTS) * sizeof(uint64_t));
	return true;
}

void known_leaves_add(struct known_leaves *leaves, const struct cid *cid)
{
	struct slot slot;

	if (find_slot(leaves, cid, &slot) && !slot.has_block &&
	    pwrite(leaves->fd, &slot.fingerprint, sizeof(slot.fingerprint), slot.offset) < 0)
		known_leaves_close(leaves);
}

bool known_leaves_have(struct known_leaves *leaves, const struct cid *cid)
{
	struct slot slot;

	return find_slot(leaves, cid, &slot) && slot.has_block;
}

void known_leaves_close(struct known_leaves *leaves)
{
	if (leaves->is_open)
		close(leaves->fd);
	leaves->is_open = false;
}
