/*
 * Any bytes as a pack of an archive: its blocks lie within it without overlap, and a block that is
 * read has its hash and readable links.
 *
 * The input has the sections. If SEPARATOR follows, the rest has the entries of the index, which
 * gets the right hash. So does the name of the pack. Blocks pass with an unknown hash function.
 */
#include <stdlib.h>

#include "archive/disk/packs_internal.h"
#include "archive/disk/proof.h"
#include "tests/unit/archive/crafted.h"
#include "types/cid_block.h"

#define SEPARATOR "INDEX"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

struct reading {
	struct packs *packs;
	struct packed_block block;
	uint64_t end; /* The previous block ends here. */
};

static int read_entry(void *arg, uint32_t pack, const struct pack_entry *entry, struct err *e)
{
	struct reading *reading = arg;
	const struct buf *data = &reading->block.data;
	const int r = packs_read(reading->packs, &entry->cid, &reading->block, e);
	struct dag_links links;

	if (r < 0 || entry->offset <= reading->end)
		abort();
	reading->end = (uint64_t)entry->offset + entry->size;
	if (reading->end > reading->packs->all[pack].size)
		abort();
	if (r > 0 && (cid_block_is_damaged(&entry->cid, data->data, data->len) ||
		      packed_block_links(&reading->block, &entry->cid, &links) < 0))
		abort();
	return proof_tree(reading->packs, &entry->cid, PROOF_HASHING, e) < 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const char *folder = crafted_folder();
	const struct archive_job_options opt = { n % 2 ? ARCHIVE_CHECK : ARCHIVE_RESTORE, folder,
						 NULL, folder };
	const uint8_t *index = memmem(data, n, SEPARATOR, strlen(SEPARATOR));
	struct crafted_pack pack = { BUF_INIT(0) };
	struct reading reading = { .end = PACK_HEAD_BYTES };
	struct archive_job *job;

	buf_append(&pack.sections, data, index ? (size_t)(index - data) : n);
	if (index) {
		index += strlen(SEPARATOR);
		buf_append(&pack.index, index, (size_t)(data + n - index));
		crafted_end(&pack);
	}
	crafted_write_archive(folder, &pack);
	if (archive_job_new(&opt, &job, NULL) < 0 ||
	    packs_open(job, path_in(folder, "packs").s, &reading.packs, NULL) < 0 ||
	    packs_each_entry(reading.packs, 0, read_entry, &reading, NULL) != 0)
		abort();
	packed_block_deinit(&reading.block);
	packs_free(reading.packs);
	archive_job_unref(job);
	return 0;
}
