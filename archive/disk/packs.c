#include "archive/disk/packs.h"

#include <fcntl.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "archive/disk/io.h"
#include "archive/disk/packs_internal.h"
#include "types/cid_block.h"
#include "types/sha256_stream.h"
#include "util/array.h"

#define READ_BYTES ((size_t)1 << 20)

/* ---- the files ---- */

void packs_note_damage(struct packs *packs, uint32_t pack)
{
	if (packs->all[pack].health != PACK_SOUND)
		return;
	packs->all[pack].health = PACK_FOUND_BAD;
	packs->n_found_bad++;
	archive_job_count(packs->job, ARCHIVE_PACKS_DAMAGED, 1);
}

static void close_place(struct packs *packs, struct open_pack *place)
{
	if (place->pack != BLOCK_NO_PACK)
		ON_DISK(packs->job, close(place->fd));
	place->pack = BLOCK_NO_PACK;
}

void packs_close_file(struct packs *packs, uint32_t pack)
{
	close_place(packs, &packs->open[pack % PACKS_OPEN_MAX]);
}

/* Returns a descriptor that the caller does not close, or -errno. */
static int open_file(struct packs *packs, uint32_t pack)
{
	struct open_pack *place = &packs->open[pack % PACKS_OPEN_MAX];
	uint64_t size;

	if (place->pack == pack)
		return place->fd;
	close_place(packs, place);
	place->fd =
	    archive_io_open(packs->job, path_in(packs->path.s, packs->all[pack].name).s, &size);
	if (place->fd < 0)
		return place->fd;
	place->pack = pack;
	if (!packs->all[pack].is_new)
		packs->all[pack].size = size;
	return place->fd;
}

void packs_drop_cache(struct packs *packs, uint32_t pack)
{
	const int fd = open_file(packs, pack);

	if (fd >= 0)
		ON_DISK(packs->job, posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED));
}

/* Returns 0 if the error @r of a read is damage of the pack, and otherwise @r. */
static int judge_failure(struct packs *packs, uint32_t pack, int r, struct err *e)
{
	if (!archive_io_is_damage(r))
		return archive_io_fail(e, r, "read",
				       path_in(packs->path.s, packs->all[pack].name).s);
	packs_note_damage(packs, pack);
	return 0;
}

int packs_read_bytes(struct packs *packs, uint32_t pack, uint64_t offset, void *out, size_t n,
		     struct err *e)
{
	int fd, r = archive_job_check(packs->job, e);

	if (r < 0)
		return r;
	fd = open_file(packs, pack);
	r = fd < 0 ? fd : ON_DISK(packs->job, path_read_at(fd, out, n, offset));
	return r < 0 ? judge_failure(packs, pack, r, e) : 1;
}

/* Works like packs_read_bytes, and replaces the content of @out. */
static int read_into(struct packs *packs, uint32_t pack, uint64_t offset, size_t n, struct buf *out,
		     struct err *e)
{
	buf_reset(out);
	/* An empty block has an address too. */
	if (buf_reserve(out, n + 1) < 0)
		return err_sys(e, -ENOMEM, "cannot read the archive");
	out->len = n;
	return packs_read_bytes(packs, pack, offset, out->data, n, e);
}

/* Reads the prefix of the section at @offset. Returns 1, 0 if there is none, or -errno. */
static int read_prefix(struct packs *packs, uint32_t pack, uint32_t offset, struct pack_entry *ret,
		       struct err *e)
{
	const uint64_t size = packs->all[pack].size, left = size > offset ? size - offset : 0;
	uint8_t prefix[PACK_PREFIX_MAX];
	const size_t n = left < sizeof(prefix) ? left : sizeof(prefix);
	const int r = packs_read_bytes(packs, pack, offset, prefix, n, e);

	if (r <= 0)
		return r;
	return pack_read_prefix(prefix, n, offset, ret) == 0 && ret->offset + ret->size <= size;
}

static int compare_with_name(struct packs *packs, uint32_t pack, struct err *e)
{
	const uint64_t size = packs->all[pack].size;
	struct sha256_stream *hash = sha256_stream_new();
	uint8_t *data = malloc(size < READ_BYTES ? size : READ_BYTES);
	char digits[SHA256_TEXT_MAX];
	int r = hash && data ? 1 : err_sys(e, -ENOMEM, "cannot read the archive");

	packs_drop_cache(packs, pack);
	for (uint64_t offset = 0; r > 0 && offset < size; offset += READ_BYTES) {
		const size_t n = size - offset < READ_BYTES ? size - offset : READ_BYTES;

		r = packs_read_bytes(packs, pack, offset, data, n, e);
		if (r > 0)
			sha256_stream_add(hash, data, n);
	}
	if (r > 0) {
		sha256_stream_end(hash, digits);
		if (strncasecmp(packs->all[pack].name, digits, PACK_HASH_DIGITS) != 0)
			packs_note_damage(packs, pack);
	}
	sha256_stream_free(hash);
	free(data);
	return r < 0 ? r : 0;
}

int packs_hash_file(struct packs *packs, uint32_t pack, struct err *e)
{
	struct pack *file = &packs->all[pack];

	if (file->is_hashed || file->is_new || file->health != PACK_SOUND)
		return 0;
	file->is_hashed = true;
	return compare_with_name(packs, pack, e);
}

/* ---- listing the blocks of a pack ---- */

/* Returns 1 with a cursor over @bytes, 0 if the pack has no valid index, or -errno. */
static int read_index(struct packs *packs, uint32_t pack, struct buf *bytes, struct pack_index *ret,
		      struct err *e)
{
	const uint64_t size = packs->all[pack].size;
	uint8_t tail[PACK_TAIL_BYTES];
	int n, r;

	if (size < sizeof(tail))
		return 0;
	r = packs_read_bytes(packs, pack, size - sizeof(tail), tail, sizeof(tail), e);
	if (r <= 0)
		return r;
	n = pack_index_size(tail, size);
	if (n < 0)
		return 0;
	r = read_into(packs, pack, size - (uint64_t)n, (size_t)n, bytes, e);
	return r <= 0 ? r : pack_index_begin(ret, bytes->data, bytes->len, size) == 0;
}

static int scan(struct packs *packs, uint32_t pack, pack_entry_fn fn, void *arg, struct err *e)
{
	struct pack_entry entry = { .offset = PACK_HEAD_BYTES };

	packs_note_damage(packs, pack);
	/* Each block can be followed by the list of its links. */
	for (unsigned i = 0; i < 2 * PACK_BLOCKS_MAX; i++) {
		int r = read_prefix(packs, pack, entry.offset + entry.size, &entry, e);

		if (r <= 0)
			return r;
		r = fn(arg, pack, &entry, e);
		if (r != 0)
			return r;
	}
	return 0;
}

int packs_each_entry(struct packs *packs, uint32_t pack, pack_entry_fn fn, void *arg, struct err *e)
{
	struct buf bytes = BUF_INIT(0);
	struct pack_index index;
	struct pack_entry entry;
	int r = open_file(packs, pack);

	if (r < 0)
		return judge_failure(packs, pack, r, e);
	r = read_index(packs, pack, &bytes, &index, e);
	if (r == 0)
		r = scan(packs, pack, fn, arg, e);
	else if (r > 0)
		for (r = 0; r == 0 && pack_index_next(&index, &entry);)
			r = fn(arg, pack, &entry, e);
	buf_deinit(&bytes);
	return r;
}

/* ---- the table ---- */

int packs_add_file(struct packs *packs, const char *name, struct err *e)
{
	struct pack *pack;

	if (packs->n == PACKS_MAX)
		return err_set(e, -EFBIG, "%.250s has more than %d packs; begin another archive",
			       packs->path.s, PACKS_MAX);
	if (array_room(packs->all, packs->n) < 0)
		return err_sys(e, -ENOMEM, "cannot read the archive");
	pack = &packs->all[packs->n++];
	*pack = (struct pack){ .health = PACK_SOUND };
	snprintf(pack->name, sizeof(pack->name), "%s", name);
	if (archive_io_has_suffix(name, PACK_DAMAGED_SUFFIX)) {
		pack->health = PACK_NAMED_DAMAGED;
		archive_job_count(packs->job, ARCHIVE_PACKS_DAMAGED, 1);
	}
	return 0;
}

int packs_add_copy(void *arg, uint32_t pack, const struct pack_entry *entry, struct err *e)
{
	struct packs *packs = arg;
	struct block_row *row;
	const int r = block_table_add(&packs->table, &entry->cid, &row);

	if (r < 0)
		return archive_job_spool_failure(packs->job, r, e);
	row->pack = pack;
	row->offset = entry->offset;
	row->size = entry->size;
	row->has_links = entry->has_links;
	return 0;
}

/* A block that a pack repeats gets no further row, since each lookup would go through them all. */
static int load_copy(void *arg, uint32_t pack, const struct pack_entry *entry, struct err *e)
{
	const struct block_table *table = &((struct packs *)arg)->table;
	const struct block_row *latest = block_table_find(table, &entry->cid);

	if (latest && block_table_next(table, latest))
		latest = block_table_next(table, latest);
	return latest && latest->pack == pack ? 0 : packs_add_copy(arg, pack, entry, e);
}

/* Other files, such as those of an rsync that is running, are left alone. */
static bool is_pack_name(const char *name)
{
	return strspn(name, "0123456789abcdefABCDEF") == PACK_HASH_DIGITS &&
	       strlen(name) < PACK_NAME_MAX &&
	       (strcasecmp(name + PACK_HASH_DIGITS, PACK_SUFFIX) == 0 ||
		archive_io_has_suffix(name, PACK_DAMAGED_SUFFIX));
}

static int compare_packs(const void *a, const void *b)
{
	return strcmp(((const struct pack *)a)->name, ((const struct pack *)b)->name);
}

int packs_open(struct archive_job *job, const char *path, struct packs **ret, struct err *e)
{
	struct packs *packs = calloc(1, sizeof(*packs));
	struct buf names = BUF_INIT(0);
	int r;

	if (!packs)
		return err_sys(e, -ENOMEM, "cannot read the archive");
	packs->job = job;
	snprintf(packs->path.s, sizeof(packs->path.s), "%s", path);
	block_table_init(&packs->table, job->spool_folder.s);
	for (unsigned i = 0; i < PACKS_OPEN_MAX; i++)
		packs->open[i].pack = BLOCK_NO_PACK;
	r = archive_io_list(job, path, &names, e);
	buf_each_text (name, &names)
		if (r == 0 && is_pack_name(name))
			r = packs_add_file(packs, name, e);
	buf_deinit(&names);
	/* No result depends on the order in which the file system lists the packs. */
	if (packs->n > 0)
		qsort(packs->all, packs->n, sizeof(*packs->all), compare_packs);
	for (uint32_t pack = 0; r == 0 && pack < packs->n; pack++)
		r = packs_each_entry(packs, pack, load_copy, packs, e);
	if (r < 0)
		packs_free(packs);
	else
		*ret = packs;
	return r;
}

void packs_free(struct packs *packs)
{
	if (!packs)
		return;
	for (unsigned i = 0; i < PACKS_OPEN_MAX; i++)
		close_place(packs, &packs->open[i]);
	pack_window_deinit(&packs->window);
	block_table_deinit(&packs->table);
	free(packs->all);
	free(packs);
}

/* Loops over the rows of the copies of @cid. */
#define each_copy(copy, packs, cid)                                                                \
	for (struct block_row *copy = block_table_find(&(packs)->table, cid);                      \
	     copy && copy->pack != BLOCK_NO_PACK; copy = block_table_next(&(packs)->table, copy))

struct block_row *packs_row_of(const struct packs *packs, uint32_t pack,
			       const struct pack_entry *entry)
{
	each_copy (copy, packs, &entry->cid) {
		if (copy->pack == pack && copy->offset == entry->offset)
			return copy;
	}
	return NULL;
}

static struct block_row *find_sound(const struct packs *packs, const struct cid *cid)
{
	each_copy (copy, packs, cid) {
		if (packs->all[copy->pack].health == PACK_SOUND)
			return copy;
	}
	return NULL;
}

bool packs_find(const struct packs *packs, const struct cid *cid, struct packed_facts *ret)
{
	const struct block_row *copy = find_sound(packs, cid);

	if (copy && ret)
		*ret = (struct packed_facts){ .size = copy->size, .has_links = copy->has_links };
	return copy != NULL;
}

/* ---- reading blocks ---- */

void packs_count_unhashed(struct packs *packs, const struct cid *cid)
{
	struct block_row *first =
	    cid_block_can_check(cid) ? NULL : block_table_find(&packs->table, cid);

	if (!first || first->is_counted)
		return;
	first->is_counted = true;
	archive_job_count(packs->job, ARCHIVE_BLOCKS_UNHASHED, 1);
}

/* Reads the section after @copy. Returns 1, 0 if that is no intact block, or -errno. */
static int read_link_list(struct packs *packs, const struct block_row *copy, struct buf *out,
			  struct err *e)
{
	struct pack_entry entry;
	struct cid hashed;
	int r = read_prefix(packs, copy->pack, copy->offset + copy->size, &entry, e);

	if (r > 0)
		r = read_into(packs, copy->pack, entry.offset, entry.size, out, e);
	if (r <= 0)
		return r;
	cid_of_block(CODEC_DAG_CBOR, out->data, out->len, &hashed);
	return out->len > 0 && cid_equal(&hashed, &entry.cid);
}

/* Returns 1 if the bytes of a copy are right, 0 if not, or -errno. If pinfs cannot compute the hash
 * function, only the name of the pack vouches for them. But Kubo hashes what a command gives it. */
static int verify(struct packs *packs, const struct cid *cid, uint32_t pack, const struct buf *data,
		  struct err *e)
{
	const enum archive_command command = packs->job->command;
	int r;

	if (cid_block_is_damaged(cid, data->data, data->len))
		return 0;
	if (cid_block_can_check(cid) || command == ARCHIVE_RESTORE || command == ARCHIVE_HEAL)
		return 1;
	r = packs_hash_file(packs, pack, e);
	return r < 0 ? r : packs->all[pack].health == PACK_SOUND;
}

/* Replaces the content of @out by a copy. Returns 1 if its bytes are right, 0 if not, or -errno.
 * Blocks with links have their own packs, and would only interrupt the sequence of the leaves. */
static int read_verified(struct packs *packs, const struct cid *cid, const struct block_row *copy,
			 struct buf *out, struct err *e)
{
	const struct pack *file = &packs->all[copy->pack];
	const uint8_t *hashed = NULL;
	int r = archive_job_check(packs->job, e);

	if (r < 0)
		return r;
	if (!copy->has_links && copy->size > 0 && !file->is_new && file->health == PACK_SOUND) {
		const int fd = open_file(packs, copy->pack);

		if (fd < 0)
			return judge_failure(packs, copy->pack, fd, e);
		hashed = pack_window_get(&packs->window, packs->job, fd, file->size, cid, copy);
	}
	if (hashed) {
		buf_reset(out);
		r = buf_append(out, hashed, copy->size);
		return r < 0 ? err_sys(e, r, "cannot read the archive") : 1;
	}
	r = read_into(packs, copy->pack, copy->offset, copy->size, out, e);
	return r <= 0 ? r : verify(packs, cid, copy->pack, out, e);
}

/* Returns 1 if the copy has the right hash and no links that the index conceals, 0 if not, or
 * -errno. */
static int read_and_judge(struct packs *packs, const struct cid *cid, const struct block_row *copy,
			  struct packed_block *block, struct err *e)
{
	int n_links, r = read_verified(packs, cid, copy, &block->data, e);

	buf_reset(&block->link_list);
	if (r <= 0)
		return r;
	n_links = dag_links_count(cid_codec(cid), block->data.data, block->data.len);
	if (n_links < 0) {
		r = read_link_list(packs, copy, &block->link_list, e);
		if (r <= 0)
			return r;
		n_links =
		    dag_links_count(CODEC_DAG_CBOR, block->link_list.data, block->link_list.len);
	}
	return n_links == 0 || (n_links > 0 && copy->has_links);
}

int packs_read_copy(struct packs *packs, const struct cid *cid, struct block_row *copy,
		    struct packed_block *block, struct err *e)
{
	const int r = copy->is_bad ? 0 : read_and_judge(packs, cid, copy, block, e);

	if (r > 0) {
		block_table_find(&packs->table, cid)->was_read = true;
		packs_count_unhashed(packs, cid);
	}
	if (r == 0) {
		copy->is_bad = true;
		packs_note_damage(packs, copy->pack);
	}
	return r;
}

/* Tries the copies in sound packs, or else the others. A copy in a draft cannot be read, but is not
 * bad, so it is left alone. */
static int read_among(struct packs *packs, const struct cid *cid, bool are_sound,
		      struct packed_block *block, struct err *e)
{
	each_copy (copy, packs, cid) {
		const struct pack *pack = &packs->all[copy->pack];
		const bool is_tried = (pack->health == PACK_SOUND) == are_sound && !pack->is_draft;
		const int r = is_tried ? packs_read_copy(packs, cid, copy, block, e) : 0;

		if (r != 0)
			return r;
	}
	return 0;
}

int packs_read(struct packs *packs, const struct cid *cid, struct packed_block *block,
	       struct err *e)
{
	const int r = read_among(packs, cid, true, block, e);

	return r != 0 ? r : read_among(packs, cid, false, block, e);
}

int packed_block_links(const struct packed_block *block, const struct cid *cid,
		       struct dag_links *ret)
{
	if (block->link_list.len > 0)
		return dag_links_begin(ret, CODEC_DAG_CBOR, block->link_list.data,
				       block->link_list.len);
	return dag_links_begin(ret, cid_codec(cid), block->data.data, block->data.len);
}

void packed_block_deinit(struct packed_block *block)
{
	buf_deinit(&block->data);
	buf_deinit(&block->link_list);
}

/* ---- marks ---- */

unsigned packs_marks(const struct packs *packs, const struct cid *cid)
{
	const struct block_row *first = block_table_find(&packs->table, cid);

	return first ? first->marks : 0;
}

int packs_mark(struct packs *packs, const struct cid *cid, unsigned marks, struct err *e)
{
	struct block_row *first = block_table_find(&packs->table, cid);
	const int r = first ? 0 : block_table_add(&packs->table, cid, &first);

	if (r < 0)
		return archive_job_spool_failure(packs->job, r, e);
	first->marks |= (uint8_t)marks;
	return 0;
}

void packs_unmark(struct packs *packs, const struct cid *cid, unsigned marks)
{
	struct block_row *first = block_table_find(&packs->table, cid);

	if (first)
		first->marks &= (uint8_t)~marks;
}

void packs_unmark_all(struct packs *packs, unsigned marks)
{
	struct block_row *row;

	/* A page that does not change need not be written to the temporary file. */
	for (size_t i = 0; (row = block_table_at(&packs->table, i)); i++)
		if (row->marks & marks)
			row->marks &= (uint8_t)~marks;
}
