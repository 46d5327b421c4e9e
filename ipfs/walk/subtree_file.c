/* The low bits of a fingerprint choose a page, which is a hash table with linear probing. When a
 * page is full, the file doubles, and each page gives half of its entries to a new one. */
#include "ipfs/walk/subtree_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "types/hash.h"

#define FILE_NAME "verified-subtrees"
#define PAGE_SLOTS 128
#define PAGE_BYTES (PAGE_SLOTS * sizeof(struct slot))
#define GROUP_SLOTS 4                 /* the slots that one read gets */
#define PAGES_MAX ((uint64_t)1 << 22) /* 16 GiB, for about 300 million blocks */
#define HEAD_PAGES_MAX 1024
#define FREE_SHARE 8 /* The file takes at most this part of the free space. */

/* A slot is free unless its checksum is right. */
struct slot {
	uint32_t fingerprint[3];
	uint32_t checksum;
	int64_t hashed_ns;
	uint64_t cover;
};

struct block_key subtree_key_of(const struct cid *cid)
{
	const uint8_t *bytes = cid->bytes;
	size_t n = cid->len;

	if (cid_codec(cid) == CODEC_DAG_PB && cid_multihash(cid, &n)[0] == MULTIHASH_SHA2_256)
		return block_key_of(bytes + cid->len - n, n);
	return block_key_of(bytes, cid->len);
}

/* ---- bytes within one page ---- */

static int read_at(const struct subtree_file *file, void *ret, size_t n, uint64_t offset)
{
	if (offset >= file->head.len)
		return path_read_at(file->fd, ret, n, offset);
	memcpy(ret, file->head.data + offset, n);
	return 0;
}

static int write_at(struct subtree_file *file, const void *data, size_t n, uint64_t offset)
{
	ssize_t written;

	if (offset < file->head.len)
		memcpy(file->head.data + offset, data, n);
	written = pwrite(file->fd, data, n, (off_t)offset);
	if (written < 0)
		return -errno;
	return (size_t)written == n ? 0 : -ENOSPC;
}

/* Adds the new pages to the copy in memory. After a failure, they are read when needed. */
static void extend_head(struct subtree_file *file)
{
	struct buf *head = &file->head;
	const size_t n_pages = file->n_pages < HEAD_PAGES_MAX ? file->n_pages : HEAD_PAGES_MAX;
	const size_t n = n_pages * PAGE_BYTES - head->len;

	if (n > 0 && buf_reserve(head, n) == 0 &&
	    path_read_at(file->fd, head->data + head->len, n, head->len) == 0)
		head->len += n;
}

/* ---- slots ---- */

static uint32_t checksum_of(const struct subtree_file *file, struct slot slot)
{
	slot.checksum = 0;
	return (uint32_t)hash_keyed(file->salt, &slot, sizeof(slot)) | 1;
}

static bool is_used(const struct subtree_file *file, const struct slot *slot)
{
	return slot->checksum != 0 && slot->checksum == checksum_of(file, *slot);
}

static struct slot slot_of(const struct subtree_file *file, const struct subtree_entry *entry)
{
	struct slot slot = { .hashed_ns = entry->hashed_ns, .cover = entry->cover };
	uint8_t salted[sizeof(file->salt) + sizeof(entry->key)], digest[16];

	memcpy(salted, &file->salt, sizeof(file->salt));
	memcpy(salted + sizeof(file->salt), &entry->key, sizeof(entry->key));
	hash_blake2b(digest, sizeof(digest), salted, sizeof(salted));
	memcpy(slot.fingerprint, digest, sizeof(slot.fingerprint));
	slot.checksum = checksum_of(file, slot);
	return slot;
}

/* Returns the index in its page at which the search for @slot begins. */
static size_t home_of(const struct slot *slot)
{
	return (size_t)slot->fingerprint[1] % (PAGE_SLOTS / GROUP_SLOTS) * GROUP_SLOTS;
}

/* Finds the slot with the fingerprint of @wanted, or else the free one that is to get it. Returns
 * 0, -ENOENT if there is neither, or another -errno. */
static int find_slot(const struct subtree_file *file, const struct slot *wanted, struct slot *ret,
		     uint64_t *ret_offset)
{
	const uint64_t page = wanted->fingerprint[0] & (file->n_pages - 1);
	struct slot group[GROUP_SLOTS];

	for (size_t i = 0; file->n_pages > 0 && i < PAGE_SLOTS; i++) {
		const struct slot *slot = &group[i % GROUP_SLOTS];
		const uint64_t offset =
		    page * PAGE_BYTES + (home_of(wanted) + i) % PAGE_SLOTS * sizeof(*slot);
		const int r = slot == group ? read_at(file, group, sizeof(group), offset) : 0;

		if (r < 0)
			return r;
		if (is_used(file, slot) &&
		    memcmp(slot->fingerprint, wanted->fingerprint, sizeof(slot->fingerprint)) != 0)
			continue;
		*ret = *slot;
		*ret_offset = offset;
		return 0;
	}
	return -ENOENT;
}

/* ---- the file ---- */

static int open_file(struct subtree_file *file)
{
	struct stat status;
	int r;

	if (file->is_open)
		return 0;
	file->fd = path_open_own(path_in(file->folder, FILE_NAME).s, O_RDWR | O_CREAT | O_CLOEXEC,
				 0600, NULL);
	if (file->fd < 0)
		return file->fd;
	if (fstat(file->fd, &status) < 0) {
		r = -errno;
		close(file->fd);
		return r;
	}
	file->is_open = true;
	file->n_pages = PAGES_MAX;
	while (file->n_pages * PAGE_BYTES > (uint64_t)status.st_size)
		file->n_pages /= 2;
	extend_head(file);
	return 0;
}

static int split_page(struct subtree_file *file, uint64_t page)
{
	struct slot old[PAGE_SLOTS], halves[2][PAGE_SLOTS];
	int r = read_at(file, old, PAGE_BYTES, page * PAGE_BYTES);

	if (r < 0)
		return r;
	memset(halves, 0, sizeof(halves));
	for (const struct slot *slot = old; slot < old + PAGE_SLOTS; slot++) {
		struct slot *half = halves[(slot->fingerprint[0] & file->n_pages) != 0];
		size_t i = home_of(slot);

		if (!is_used(file, slot))
			continue;
		while (half[i].checksum != 0)
			i = (i + 1) % PAGE_SLOTS;
		half[i] = *slot;
	}
	r = write_at(file, halves[1], PAGE_BYTES, (file->n_pages + page) * PAGE_BYTES);
	return r < 0 ? r : write_at(file, halves[0], PAGE_BYTES, page * PAGE_BYTES);
}

static int grow(struct subtree_file *file)
{
	static const struct slot empty[PAGE_SLOTS];
	const uint64_t n_pages = file->n_pages > 0 ? 2 * file->n_pages : 1;
	struct statvfs disk;
	int r;

	if (n_pages > PAGES_MAX)
		return -EFBIG;
	if (statvfs(file->folder, &disk) < 0)
		return -errno;
	if (n_pages * PAGE_BYTES > (uint64_t)disk.f_bavail * disk.f_frsize / FREE_SHARE)
		return -ENOSPC;
	r = file->n_pages == 0 ? write_at(file, empty, PAGE_BYTES, 0) : 0;
	for (uint64_t page = 0; r == 0 && page < file->n_pages; page++)
		r = split_page(file, page);
	if (r < 0)
		return r;
	file->n_pages = n_pages;
	extend_head(file);
	return 0;
}

int subtree_file_get(struct subtree_file *file, struct subtree_entry *entry)
{
	const struct slot wanted = slot_of(file, entry);
	struct slot found;
	uint64_t offset;
	int r = open_file(file);

	if (r < 0)
		return r;
	r = find_slot(file, &wanted, &found, &offset);
	if (r < 0)
		return r;
	if (!is_used(file, &found))
		return -ENOENT;
	entry->hashed_ns = found.hashed_ns;
	entry->cover = found.cover;
	return 0;
}

int subtree_file_put(struct subtree_file *file, const struct subtree_entry *entry)
{
	const struct slot slot = slot_of(file, entry);
	struct slot found;
	uint64_t offset;
	int r = open_file(file);

	if (r < 0)
		return r;
	while ((r = find_slot(file, &slot, &found, &offset)) == -ENOENT) {
		r = grow(file);
		if (r < 0)
			return r;
	}
	return r < 0 ? r : write_at(file, &slot, sizeof(slot), offset);
}

int subtree_file_clear(struct subtree_file *file)
{
	subtree_file_close(file);
	return unlink(path_in(file->folder, FILE_NAME).s) < 0 && errno != ENOENT ? -errno : 0;
}

void subtree_file_close(struct subtree_file *file)
{
	if (file->is_open)
		close(file->fd);
	file->is_open = false;
	buf_deinit(&file->head);
}
