/*
 * The blocks of an archive: all files of its folder packs/ (pack_format.h), with a temporary table
 * that says where each block is. Packs promise nothing about trees; see proof.h for those.
 *
 * A block can have several copies. Each is hashed before use, and a read tries the next one if a
 * copy is bad. A *damaged* pack, which has that suffix, a bad index or a bad block, still supplies
 * its intact blocks, but none of them counts without a read. Only a lasting fault is damage (io.h).
 * After an error of the disk, the packs stay usable, and a later read tries again.
 *
 * Only the worker of the job uses the packs, and owns them. Each function can wait for the
 * archive's disk (job.h). Errors other than the documented ones end the command: the job was
 * cancelled, memory is short, or the disk refuses.
 */
#pragma once

#include "archive/job.h"
#include "types/dag_links.h"

struct packs;

/* A block that was read. It owns its memory, and can be used for further reads. A zeroed struct is
 * an empty one. */
struct packed_block {
	struct buf data;
	/* The dag-cbor list of its links, if dag_links.h cannot read them. */
	struct buf link_list;
};

/* What the index says about a block. */
struct packed_facts {
	uint32_t size;
	bool has_links;
};

/* Reads the indexes of the packs in the folder @path. Returns 0 or -errno. */
int packs_open(struct archive_job *job, const char *path, struct packs **ret, struct err *e);

/* Frees @packs, which may be NULL. */
void packs_free(struct packs *packs);

/* Returns whether a pack that is not damaged lists @cid. It reads nothing. @ret may be NULL. */
bool packs_find(const struct packs *packs, const struct cid *cid, struct packed_facts *ret);

/* Reads and hashes the block @cid, from any pack. Returns 1, 0 if no intact copy exists, or
 * -errno. */
int packs_read(struct packs *packs, const struct cid *cid, struct packed_block *block,
	       struct err *e);

/* Begins to list the links of @block, which was read as @cid, whatever its codec is. Returns 0, or
 * -EBADMSG if the block is not valid for its codec. */
int packed_block_links(const struct packed_block *block, const struct cid *cid,
		       struct dag_links *ret);

/* Frees the memory of @block, and leaves an empty one. */
void packed_block_deinit(struct packed_block *block);

/* ---- marks: flags for any CID, also one that the archive lacks, in the file-backed table. The two
 * versions of a dag-pb CID share them. These functions make no call to the archive's disk ---- */

enum pack_mark {
	PACK_MARK_VISITED = 1 << 0, /* The proof has reached the block. */
	PACK_MARK_PROVEN = 1 << 1,  /* The archive has the block, and all below it. */
	PACK_MARK_ADMITTED =
	    1 << 2, /* The snapshot in question admits that this pin is incomplete. */
	/* This bit and the four higher ones mean what the running command defines. */
	PACK_MARK_COMMAND = 1 << 3,
};

/* Returns the marks of @cid. */
unsigned packs_marks(const struct packs *packs, const struct cid *cid);

/* Adds @marks to those of @cid. Returns 0 or -errno. */
int packs_mark(struct packs *packs, const struct cid *cid, unsigned marks, struct err *e);

/* Removes @marks from @cid. */
void packs_unmark(struct packs *packs, const struct cid *cid, unsigned marks);

/* Removes @marks from all blocks. */
void packs_unmark_all(struct packs *packs, unsigned marks);
