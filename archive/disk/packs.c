#include "archive/disk/packs.h"

#include <assert.h>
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

void packs_close_files(struct packs *packs)
{
	for (unsigned i = 0; packs && i < PACKS_OPEN_MAX; i++)
		close_place(packs, &packs->open[i]);
}

/* Gives the file of a pack, which may be open. keep_file must follow. */
static struct archive_file take_file(struct packs *packs, uint32_t pack)
{
	struct open_pack *place = &packs->open[pack % PACKS_OPEN_MAX];

	assert(!packs->all[pack].is_draft);
	if (place->pack != pack)
		close_place(packs, place);
	return (struct archive_file){ .folder = packs->path.s,
				      .name = packs->all[pack].name,
				      .packs_folder = packs->path.s,
				      .fd = place->pack == pack ? place->fd : -1,
				      .size = packs->all[pack].size };
}

static void keep_file(struct packs *packs, uint32_t pack, const struct archive_file *file)
{
	packs->open[pack % PACKS_OPEN_MAX] =
	    (struct open_pack){ .pack = file->fd < 0 ? BLOCK_NO_PACK : pack, .fd = file->fd };
	if (!packs->all[pack].is_new)
		packs->all[pack].size = file->size;
}

void packs_drop_cache(struct packs *packs, uint32_t pack)
{
	struct archive_file file = take_file(packs, pack);

	if (file.fd >= 0 || archive_io_open(packs->job, &file) == 0)
		ON_DISK(packs->job, posix_fadvise(file.fd, 0, 0, POSIX_FADV_DONTNEED));
	keep_file(packs, pack, &file);
}

/* Each read of a pack goes through this function. Returns 1, 0 if the pack is damaged there, or
 * -errno. */
static int read_pack(struct packs *packs, uint32_t pack, archive_read_fn fn, void *arg,
		     struct err *e)
{
	struct archive_file file = take_file(packs, pack);
	const int r = archive_io_read(packs->job, &file, fn, arg, e);

	keep_file(packs, pack, &file);
	if (r == 0)
		packs_note_damage(packs, pack);
	return r;
}

/* Replaces the content of @out by @n bytes of @file. Returns 0 or -errno. */
static int read_into(struct archive_job *job, const struct archive_file *file, uint64_t offset,
		     size_t n, struct buf *out)
{
	buf_reset(out);
	/* An empty block has an address too. */
	if (buf_reserve(out, n + 1) < 0)
		return -ENOMEM;
	out->len = n;
	return ON_DISK(job, path_read_at(file->fd, out->data, n, offset));
}

/* Reads the prefix of the section at @offset. Returns 0, -EBADMSG if there is none, or -errno. */
static int read_prefix(struct archive_job *job, const struct archive_file *file, uint32_t offset,
		       struct pack_entry *ret)
{
	const uint64_t left = file->size > offset ? file->size - offset : 0;
	uint8_t prefix[PACK_PREFIX_MAX];
	const size_t n = left < sizeof(prefix) ? left : sizeof(prefix);
	int r = ON_DISK(job, path_read_at(file->fd, prefix, n, offset));

	if (r == 0)
		r = pack_read_prefix(prefix, n, offset, ret);
	return r == 0 && ret->offset + ret->size > file->size ? -EBADMSG : r;
}

/* ---- comparing a pack with its name ---- */

/* A pack is hashed in parts, so that a lost connection costs only one of them. */
struct hashing {
	struct archive_job *job;
	struct sha256_stream *hash;
	struct buf part;
	uint64_t offset; /* the bytes that @hash has got */
	unsigned n_mismatches;
	bool has_matched;
};

/* A wrong hash can come from any part, so its retry is a second pass, whose result is final. */
static int try_next_part(void *arg, const struct archive_file *file, bool is_retry)
{
	struct hashing *hashing = arg;
	const uint64_t left = file->size > hashing->offset ? file->size - hashing->offset : 0;
	const size_t n = left < READ_BYTES ? left : READ_BYTES;
	char digits[SHA256_TEXT_MAX];
	int r;

	if (hashing->n_mismatches == 2)
		return -EBADMSG;
	r = read_into(hashing->job, file, hashing->offset, n, &hashing->part);
	if (r < 0)
		return r;
	sha256_stream_add(hashing->hash, hashing->part.data, n);
	hashing->offset += n;
	if (n < left)
		return 0;
	sha256_stream_end(hashing->hash, digits);
	hashing->has_matched = strncasecmp(file->name, digits, PACK_HASH_DIGITS) == 0;
	if (hashing->has_matched)
		return 0;
	hashing->offset = 0;
	hashing->n_mismatches++;
	return -EBADMSG;
}

int packs_hash_file(struct packs *packs, uint32_t pack, struct err *e)
{
	struct pack *file = &packs->all[pack];
	struct hashing hashing = { .job = packs->job, .part = BUF_INIT(0) };
	int r = 1;

	if (file->is_hashed || file->is_new || file->health != PACK_SOUND)
		return 0;
	hashing.hash = sha256_stream_new();
	if (!hashing.hash)
		return err_sys(e, -ENOMEM, "cannot read the archive");
	packs_drop_cache(packs, pack);
	while (r > 0 && !hashing.has_matched)
		r = read_pack(packs, pack, try_next_part, &hashing, e);
	file->is_hashed = r >= 0;
	sha256_stream_free(hashing.hash);
	buf_deinit(&hashing.part);
	return r < 0 ? r : 0;
}

/* ---- listing the blocks of a pack ---- */

struct listing {
	struct archive_job *job;
	struct buf bytes;
	struct pack_index index; /* a cursor over @bytes */
	struct pack_entry entry; /* the latest one */
};

static int try_index(void *arg, const struct archive_file *file, bool is_retry)
{
	struct listing *listing = arg;
	struct buf *bytes = &listing->bytes;
	int r, n;

	if (file->size < PACK_TAIL_BYTES)
		return -EBADMSG;
	r = read_into(listing->job, file, file->size - PACK_TAIL_BYTES, PACK_TAIL_BYTES, bytes);
	n = r < 0 ? r : pack_index_size(bytes->data, file->size);
	if (n < 0)
		return n;
	r = read_into(listing->job, file, file->size - (uint64_t)n, (size_t)n, bytes);
	return r < 0 ? r : pack_index_begin(&listing->index, bytes->data, bytes->len, file->size);
}

static int try_next_section(void *arg, const struct archive_file *file, bool is_retry)
{
	struct listing *listing = arg;
	struct pack_entry next;
	const int r =
	    read_prefix(listing->job, file, listing->entry.offset + listing->entry.size, &next);

	if (r == 0)
		listing->entry = next;
	return r;
}

static int scan(struct packs *packs, uint32_t pack, pack_entry_fn fn, void *arg, struct err *e)
{
	struct listing listing = { .job = packs->job, .entry.offset = PACK_HEAD_BYTES };

	/* Each block can be followed by the list of its links. */
	for (unsigned i = 0; i < 2 * PACK_BLOCKS_MAX; i++) {
		int r = read_pack(packs, pack, try_next_section, &listing, e);

		if (r <= 0)
			return r;
		r = fn(arg, pack, &listing.entry, e);
		if (r != 0)
			return r;
	}
	return 0;
}

int packs_each_entry(struct packs *packs, uint32_t pack, pack_entry_fn fn, void *arg, struct err *e)
{
	struct listing listing = { .job = packs->job, .bytes = BUF_INIT(0) };
	int r = read_pack(packs, pack, try_index, &listing, e);

	if (r == 0)
		r = scan(packs, pack, fn, arg, e);
	else if (r > 0)
		for (r = 0; r == 0 && pack_index_next(&listing.index, &listing.entry);)
			r = fn(arg, pack, &listing.entry, e);
	buf_deinit(&listing.bytes);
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
	packs_close_files(packs);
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

struct reading {
	struct packs *packs;
	const struct cid *cid;
	const struct block_row *copy;
	struct packed_block *block;
};

/* Reads the section after the copy. Returns 0, -EBADMSG if that is no intact block, or -errno. */
static int read_link_list(const struct reading *reading, const struct archive_file *file)
{
	struct archive_job *job = reading->packs->job;
	struct buf *out = &reading->block->link_list;
	struct pack_entry entry;
	struct cid hashed;
	int r = read_prefix(job, file, reading->copy->offset + reading->copy->size, &entry);

	if (r == 0)
		r = read_into(job, file, entry.offset, entry.size, out);
	if (r < 0)
		return r;
	cid_of_block(CODEC_DAG_CBOR, out->data, out->len, &hashed);
	return out->len > 0 && cid_equal(&hashed, &entry.cid) ? 0 : -EBADMSG;
}

/* Reads the bytes of the copy. Returns 0, -EBADMSG if their hash is wrong, or -errno. Blocks with
 * links have their own packs, and would only interrupt the sequence of the leaves. */
static int read_data(const struct reading *reading, const struct archive_file *file, bool is_retry)
{
	const struct block_row *copy = reading->copy;
	struct packs *packs = reading->packs;
	const struct pack *pack = &packs->all[copy->pack];
	struct buf *out = &reading->block->data;
	const uint8_t *hashed = NULL;
	int r;

	if (!is_retry && !copy->has_links && copy->size > 0 && !pack->is_new &&
	    pack->health == PACK_SOUND)
		hashed = pack_window_get(&packs->window, packs->job, file->fd, file->size,
					 reading->cid, copy);
	if (hashed) {
		buf_reset(out);
		return buf_append(out, hashed, copy->size);
	}
	r = read_into(packs->job, file, copy->offset, copy->size, out);
	if (r < 0)
		return r;
	if (is_retry)
		pack_window_resume(&packs->window);
	return cid_block_is_damaged(reading->cid, out->data, out->len) ? -EBADMSG : 0;
}

/* A copy must have the right hash, and no links that the index conceals. */
static int try_copy(void *arg, const struct archive_file *file, bool is_retry)
{
	const struct reading *reading = arg;
	struct packed_block *block = reading->block;
	int n_links, r = read_data(reading, file, is_retry);

	buf_reset(&block->link_list);
	if (r < 0)
		return r;
	n_links = dag_links_count(cid_codec(reading->cid), block->data.data, block->data.len);
	if (n_links < 0) {
		r = read_link_list(reading, file);
		if (r < 0)
			return r;
		n_links =
		    dag_links_count(CODEC_DAG_CBOR, block->link_list.data, block->link_list.len);
	}
	return n_links == 0 || (n_links > 0 && reading->copy->has_links) ? 0 : -EBADMSG;
}

/* Returns 1 if the copy is right, 0 if not, or -errno. If pinfs cannot compute the hash function,
 * only the name of the pack vouches for its bytes. But Kubo hashes what a command gives it. */
static int read_and_judge(struct packs *packs, const struct cid *cid, const struct block_row *copy,
			  struct packed_block *block, struct err *e)
{
	const enum archive_command command = packs->job->command;
	struct reading reading = { packs, cid, copy, block };
	int r = read_pack(packs, copy->pack, try_copy, &reading, e);

	if (r <= 0 || cid_block_can_check(cid) || command == ARCHIVE_RESTORE ||
	    command == ARCHIVE_HEAL)
		return r;
	r = packs_hash_file(packs, copy->pack, e);
	return r < 0 ? r : packs->all[copy->pack].health == PACK_SOUND;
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
