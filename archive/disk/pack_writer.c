#include "archive/disk/pack_writer.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "archive/disk/io.h"
#include "archive/disk/packs_internal.h"
#include "types/car.h"
#include "types/sha256_stream.h"

#define WRITE_BYTES ((size_t)256 << 10)   /* Blocks are collected for a write of this size. */
#define MEASURE_BYTES ((uint64_t)4 << 20) /* The free space is measured again after this much. */

/* A pack that is being written, if its draft exists. */
struct new_pack {
	struct archive_draft draft;
	uint32_t pack; /* its index in packs.all */
	struct sha256_stream *hash;
	struct buf unwritten, index;
	unsigned n_blocks;
	uint64_t written_back; /* see path_write_back */
};

struct pack_writer {
	struct packs *packs;
	archive_reserve_fn reserve;
	void *arg;
	uint64_t allowed; /* the bytes that may be written without measuring the free space */
	struct new_pack open[PACK_KIND_NR];
	struct buf link_list;
};

static int lack_memory(struct err *e)
{
	return err_sys(e, -ENOMEM, "cannot write to the archive");
}

int pack_writer_new(struct packs *packs, archive_reserve_fn reserve, void *arg,
		    struct pack_writer **ret, struct err *e)
{
	struct pack_writer *writer = malloc(sizeof(*writer));

	if (!writer)
		return lack_memory(e);
	*writer = (struct pack_writer){ .packs = packs, .reserve = reserve, .arg = arg };
	for (unsigned kind = 0; kind < PACK_KIND_NR; kind++)
		writer->open[kind].draft.fd = -1;
	*ret = writer;
	return 0;
}

void pack_writer_free(struct pack_writer *writer)
{
	if (!writer)
		return;
	for (struct new_pack *pack = writer->open; pack < writer->open + PACK_KIND_NR; pack++) {
		archive_draft_drop(writer->packs->job, writer->packs->path.s, &pack->draft);
		sha256_stream_free(pack->hash);
		buf_deinit(&pack->unwritten);
		buf_deinit(&pack->index);
	}
	buf_deinit(&writer->link_list);
	free(writer);
}

/* ---- space ---- */

int archive_disk_measure(const char *path, struct archive_disk *ret)
{
	struct statvfs sizes;
	struct stat st;

	if (stat(path, &st) < 0 || statvfs(path, &sizes) < 0)
		return -errno;
	*ret = (struct archive_disk){ .device = st.st_dev,
				      .size = (uint64_t)sizes.f_blocks * sizes.f_frsize,
				      .free = (uint64_t)sizes.f_bavail * sizes.f_frsize };
	return 0;
}

/* Refuses a write of @n bytes that would take a part of the reserve. */
static int claim_space(struct pack_writer *writer, size_t n, struct err *e)
{
	const struct packs *packs = writer->packs;
	struct archive_disk disk = { .size = 0 };
	uint64_t reserve;
	int r;

	if (!writer->reserve)
		return 0;
	if (n <= writer->allowed) {
		writer->allowed -= n;
		return 0;
	}
	r = ON_DISK(packs->job, archive_disk_measure(packs->path.s, &disk));
	if (r < 0 && r != -ENOSYS)
		return archive_io_fail(e, r, "measure the free space of", packs->path.s);
	reserve = disk.size > 0 ? writer->reserve(writer->arg, &disk) : 0;
	if (reserve > 0 && disk.free < reserve + n)
		return err_set(e, -ENOSPC,
			       "%.200s shares its disk with Kubo or the pinset, and %" PRIu64
			       " MB stay free there so that no versions end; save to another disk, "
			       "or free space on this one",
			       packs->path.s, (reserve + 999999) / 1000000);
	writer->allowed =
	    reserve == 0 || disk.free - reserve - n >= MEASURE_BYTES ? MEASURE_BYTES : 0;
	return 0;
}

/* ---- one pack ---- */

static int append_to_file(struct new_pack *pack, uint64_t new_size)
{
	const int r = path_write_all(pack->draft.fd, pack->unwritten.data, pack->unwritten.len);

	path_write_back(pack->draft.fd, new_size, &pack->written_back);
	return r;
}

static uint64_t size_of(const struct pack_writer *writer, const struct new_pack *pack)
{
	return writer->packs->all[pack->pack].size + pack->unwritten.len;
}

static int write_out(struct pack_writer *writer, struct new_pack *pack, struct err *e)
{
	struct packs *packs = writer->packs;
	const uint64_t size = size_of(writer, pack);
	int r = archive_job_check(packs->job, e);

	if (r == 0)
		r = claim_space(writer, pack->unwritten.len, e);
	if (r < 0)
		return r;
	sha256_stream_add(pack->hash, pack->unwritten.data, pack->unwritten.len);
	r = ON_DISK(packs->job, append_to_file(pack, size));
	if (r < 0)
		return archive_io_fail(e, r, "write to", packs->path.s);
	packs->all[pack->pack].size = size;
	buf_reset(&pack->unwritten);
	return 0;
}

static int begin_pack(struct pack_writer *writer, struct new_pack *pack, struct err *e)
{
	static const struct cid no_root = { .len = 0 };
	struct packs *packs = writer->packs;
	int r;

	if (!pack->hash)
		pack->hash = sha256_stream_new();
	if (!pack->hash || car_put_head(&pack->unwritten, &no_root) < 0)
		return lack_memory(e);
	assert(pack->unwritten.len == PACK_HEAD_BYTES);
	buf_reset(&pack->index);
	pack->n_blocks = 0;
	pack->written_back = 0;
	pack->pack = packs->n;
	r = archive_draft_begin(packs->job, packs->path.s, &pack->draft, e);
	if (r == 0)
		r = packs_add_file(packs, pack->draft.name, e);
	if (r == 0)
		packs->all[pack->pack].is_new = packs->all[pack->pack].is_draft = true;
	return r;
}

/* Appends a block that the index does not list. */
static int put_unlisted(struct new_pack *pack, uint64_t codec, const struct buf *block)
{
	struct cid cid;

	cid_of_block(codec, block->data, block->len, &cid);
	return car_put_block(&pack->unwritten, &cid, block->data, block->len);
}

/* A pack that has the same name already was written with the same bytes, so it may be replaced. */
static int end_pack(struct pack_writer *writer, struct new_pack *pack, struct err *e)
{
	struct packs *packs = writer->packs;
	struct pack *file = &packs->all[pack->pack];
	char digits[SHA256_TEXT_MAX];
	int r;

	assert(file->is_draft && file->health == PACK_SOUND);
	if (pack_index_end(&pack->index) < 0 || put_unlisted(pack, CODEC_RAW, &pack->index) < 0)
		return lack_memory(e);
	r = write_out(writer, pack, e);
	if (r < 0)
		return r;
	assert(file->size <= PACK_BYTES_MAX && pack->index.len <= PACK_INDEX_MAX);
	sha256_stream_end(pack->hash, digits);
	snprintf(file->name, sizeof(file->name), "%s" PACK_SUFFIX, digits);
	r = archive_draft_commit(packs->job, packs->path.s, &pack->draft, file->name, e);
	if (r < 0)
		return r;
	file->is_draft = false;
	/* A large save must not push the files that are in use out of the cache. */
	if (pack == &writer->open[PACK_OF_LEAVES])
		packs_drop_cache(packs, pack->pack);
	return 0;
}

/* Makes sure that @pack is open, and has room for a block that has @n bytes with its list. */
static int make_room(struct pack_writer *writer, struct new_pack *pack, size_t n, struct err *e)
{
	const size_t index_size = pack->index.len + PACK_ENTRY_MAX + PACK_TAIL_BYTES;
	int r;

	if (pack->draft.fd < 0)
		return begin_pack(writer, pack, e);
	if (pack->n_blocks < PACK_BLOCKS_MAX && index_size <= PACK_INDEX_MAX &&
	    size_of(writer, pack) + n + index_size + 3 * PACK_PREFIX_MAX <= PACK_BYTES_MAX)
		return 0;
	r = end_pack(writer, pack, e);
	return r < 0 ? r : begin_pack(writer, pack, e);
}

/* ---- blocks ---- */

/* Encodes @links as a list. Returns their number, or -ENOMEM. */
static int list_links(const struct dag_links *links, struct buf *out)
{
	struct dag_links rest = *links;
	struct dag_link link;
	int r, n = 0;

	while (dag_links_next(&rest, &link) == 1)
		n++;
	r = dag_links_put_list(out, (size_t)n);
	for (rest = *links; r == 0 && dag_links_next(&rest, &link) == 1;)
		r = dag_links_put_link(out, link.cid, link.cid_len);
	return r < 0 ? r : n;
}

int pack_writer_put(struct pack_writer *writer, enum pack_kind kind, const struct cid *cid,
		    const void *data, size_t n, const struct dag_links *links, struct err *e)
{
	struct buf *list = &writer->link_list;
	int r, n_links = dag_links_count(cid_codec(cid), data, n);
	struct pack_entry entry;
	struct new_pack *pack;

	buf_reset(list);
	if (n_links < 0)
		n_links = list_links(links, list);
	if (n_links < 0)
		return lack_memory(e);
	if (n > PACK_BLOCK_MAX || list->len > PACK_BLOCK_MAX)
		return err_set(
		    e, -EFBIG,
		    "the block %.200s has more than %u bytes, which an archive cannot hold",
		    cid_text(cid).s, PACK_BLOCK_MAX);
	pack = &writer->open[n_links > 0 ? PACK_OF_STRUCTURE : kind];
	r = make_room(writer, pack, n + list->len, e);
	if (r < 0)
		return r;
	if (car_put_block(&pack->unwritten, cid, data, n) < 0)
		return lack_memory(e);
	cid_copy(&entry.cid, cid);
	entry.offset = (uint32_t)(size_of(writer, pack) - n);
	entry.size = (uint32_t)n;
	entry.has_links = n_links > 0;
	if (pack_index_add(&pack->index, &entry) < 0 ||
	    (list->len > 0 && put_unlisted(pack, CODEC_DAG_CBOR, list) < 0))
		return lack_memory(e);
	pack->n_blocks++;
	r = packs_add_copy(writer->packs, pack->pack, &entry, e);
	if (r < 0)
		return r;
	packs_count_unhashed(writer->packs, cid);
	archive_job_count(writer->packs->job, ARCHIVE_BYTES_DONE, n);
	return pack->unwritten.len >= WRITE_BYTES ? write_out(writer, pack, e) : 0;
}

int pack_writer_end_structure(struct pack_writer *writer, struct err *e)
{
	struct new_pack *pack = &writer->open[PACK_OF_STRUCTURE];

	return pack->draft.fd < 0 ? 0 : end_pack(writer, pack, e);
}

int pack_writer_commit(struct pack_writer *writer, struct err *e)
{
	int r = 0;

	for (unsigned kind = 0; r == 0 && kind < PACK_KIND_NR; kind++)
		if (writer->open[kind].draft.fd >= 0)
			r = end_pack(writer, &writer->open[kind], e);
	/* This also covers the packs of a command that was killed. */
	return r < 0 ? r : archive_io_sync_folder(writer->packs->job, writer->packs->path.s, e);
}
