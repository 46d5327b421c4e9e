#include "archive/view/source.h"

#include <sys/stat.h>

#include "archive/disk/io.h"
#include "archive/disk/packs_internal.h"
#include "types/cid_block.h"
#include "types/unixfs.h"

/* A prune can change packs/ again while the indexes are read, so that is tried this many times. */
#define LOADS_MAX 4
/* A larger block without links is no symbolic link that Linux could follow. */
#define LINK_BLOCK_MAX (PATH_MAX + 128)
/* The marks of a block have its type, as these bits of a mode, from PACK_MARK_COMMAND on. */
#define TYPE_SHIFT 12

int view_fail(struct err *e, int r)
{
	switch (r) {
	case -ENOMEM:
	case -ECANCELED:
		return err_sys(e, r, "cannot read the archive");
	case -ENOSPC:
	case -EDQUOT:
		return err_set(e, r,
			       "cannot read the archive, since this machine has no space for "
			       "temporary files; make room, and try again");
	case -EFBIG:
		return err_set(e, r,
			       "cannot show the archive, since it has too many files, blocks or "
			       "pins; restore a snapshot instead");
	case -EACCES:
	case -EPERM:
		return err_set(
		    e, -EIO,
		    "cannot read the archive: %s; give the user who runs pinfs access to "
		    "all its files",
		    strerror(-r));
	default:
		return err_set(e, -EIO,
			       "cannot read the archive: %s; check that its disk is mounted",
			       strerror(-r));
	}
}

void view_source_deinit(struct view_source *source)
{
	packs_free(source->folder.packs);
	packed_block_deinit(&source->block);
}

void view_source_rest(struct view_source *source)
{
	packs_close_files(source->folder.packs);
	source->n_failures = 0;
}

/* ---- the indexes ---- */

static int hash_name(void *sum, int folder, const char *name)
{
	*(uint64_t *)sum += hash_short(name, strlen(name));
	return 0;
}

/* Returns 1 if it has loaded the packs anew, 0 if packs/ is unchanged, or -errno. */
static int load_if_changed(struct view_source *source)
{
	const struct path path = path_in(source->folder.path.s, ARCHIVE_PACKS_FOLDER);
	struct archive_job *job = source->folder.job;
	uint64_t names_hash = 0;
	struct packs *packs;
	int r = ON_DISK(job, path_list(path.s, hash_name, &names_hash));

	if (r < 0 || (source->folder.packs && names_hash == source->names_hash))
		return r;
	r = packs_open(job, path.s, &packs, NULL);
	if (r < 0)
		return r;
	packs_free(source->folder.packs);
	source->folder.packs = packs;
	source->names_hash = names_hash;
	return 1;
}

static int add_unknown_copy(void *arg, uint32_t pack, const struct pack_entry *entry, struct err *e)
{
	const struct block_table *table = &((struct packs *)arg)->table;

	for (const struct block_row *copy = block_table_find(table, &entry->cid); copy;
	     copy = block_table_next(table, copy))
		if (copy->pack == pack)
			return 0;
	return packs_add_copy(arg, pack, entry, e);
}

/* The damage may have been the disk's, or a user may have replaced the pack by a good copy. */
static int reread_damaged(struct packs *packs)
{
	for (uint32_t i = 0; i < packs->n; i++) {
		struct pack *pack = &packs->all[i];
		int r;

		if (pack->health == PACK_SOUND)
			continue;
		if (pack->health == PACK_FOUND_BAD) {
			pack->health = PACK_SOUND;
			pack->is_hashed = false;
			packs->n_found_bad--;
		}
		r = packs_each_entry(packs, i, add_unknown_copy, packs, NULL);
		if (r < 0) {
			packs_note_damage(packs, i);
			return r;
		}
	}
	return 0;
}

int view_source_recover(struct view_source *source, struct err *e)
{
	int r = -ENOENT;

	packs_close_files(source->folder.packs);
	for (unsigned i = 0; r == -ENOENT && i < LOADS_MAX; i++)
		r = load_if_changed(source);
	/* Lasting damage can fail thousands of reads, so only the 1st, 2nd, 4th, and so on, pay
	 * for reading the indexes of damaged packs. */
	source->n_failures += r == 0;
	if (r == 0 && (source->n_failures & (source->n_failures - 1)) == 0)
		r = reread_damaged(source->folder.packs);
	return r < 0 ? view_fail(e, r) : r;
}

/* ---- blocks ---- */

static int read_copies(struct view_source *source, const struct cid *cid)
{
	struct packs *packs = source->folder.packs;

	for (struct block_row *copy = block_table_find(&packs->table, cid); copy;
	     copy = block_table_next(&packs->table, copy))
		copy->is_bad = false;
	return packs_read(packs, cid, &source->block, NULL);
}

/* Returns 1 with the block in @source->block, 0 if there is no intact copy, or -errno. */
static int try_read(struct view_source *source, const struct cid *cid)
{
	size_t n;
	const uint8_t *implied = cid_block(cid, &n);
	struct cid direct;
	int r;

	if (implied) {
		buf_reset(&source->block.data);
		/* An empty block has an address too. */
		r = buf_reserve(&source->block.data, n + 1);
		return r < 0 || buf_append(&source->block.data, implied, n) < 0 ? -ENOMEM : 1;
	}
	if (!source->folder.packs)
		return 0;
	r = read_copies(source, cid);
	if (r != 0 || cid_codec(cid) == CODEC_RAW)
		return r;
	/* The block of a direct pin is stored with the raw codec. */
	cid_copy(&direct, cid);
	dag_links_exclude(&direct);
	return read_copies(source, &direct);
}

int view_source_read(struct view_source *source, const struct cid *cid, const struct buf **ret,
		     struct err *e)
{
	int r = try_read(source, cid), has_loaded = 1;

	source->is_unreadable = true;
	for (unsigned i = 0; r <= 0 && r != -ECANCELED && has_loaded && i < LOADS_MAX; i++) {
		has_loaded = view_source_recover(source, e);
		if (has_loaded < 0)
			return has_loaded;
		r = try_read(source, cid);
	}
	if (r < 0)
		return view_fail(e, r);
	source->is_unreadable = false;
	if (r == 0)
		return err_set(e, -EIO,
			       "the archive has no intact copy of the block %.100s; try another "
			       "snapshot, or a copy of the archive",
			       cid_text(cid).s);
	*ret = &source->block.data;
	return 0;
}

mode_t view_source_type(struct view_source *source, const struct cid *cid)
{
	static const mode_t types[] = { [UNIXFS_FILE] = S_IFREG,
					[UNIXFS_FOLDER] = S_IFDIR,
					[UNIXFS_SHARD] = S_IFDIR,
					[UNIXFS_LINK] = S_IFLNK };
	const struct buf *bytes = &source->block.data;
	struct packs *packs = source->folder.packs;
	struct packed_facts facts;
	struct unixfs block;
	unsigned marks;

	if (cid_codec(cid) != CODEC_DAG_PB)
		return S_IFREG;
	if (!packs)
		return 0;
	marks = packs_marks(packs, cid);
	if (marks >= PACK_MARK_COMMAND)
		return marks / PACK_MARK_COMMAND << TYPE_SHIFT;
	if (packs_find(packs, cid, &facts) && !facts.has_links && facts.size > LINK_BLOCK_MAX)
		return S_IFREG;
	if (try_read(source, cid) <= 0 || unixfs_decode(cid, bytes->data, bytes->len, &block) < 0)
		return 0;
	/* Without the mark, the block is only read again. */
	packs_mark(packs, cid, (types[block.type] >> TYPE_SHIFT) * PACK_MARK_COMMAND, NULL);
	return types[block.type];
}
