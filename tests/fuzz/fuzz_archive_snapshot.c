/*
 * Any blocks as a snapshot, with its info.json, its dump and its content: a check and a prune end
 * with a documented error and a valid result, and a prune leaves an archive that it accepts again.
 *
 * The input has parts that end with END_OF_PART. Each begins with its codec or with one of the
 * PART_ bytes. In the rest, BINARY_CID or TEXT_CID and a number stand for the CID of that block. So
 * all hashes are right, whatever the fuzzer changes.
 */
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive/disk/check.h"
#include "archive/disk/prune.h"
#include "tests/unit/archive/crafted.h"

#define END_OF_PART 0xff
#define BINARY_CID 0xfe
#define TEXT_CID 0xfd
#define BLOCKS_MAX 32

#define PART_ROOT 0      /* the block of the snapshot's file */
#define PART_FILE 1      /* all bytes of that file, in place of a root */
#define PART_SELECTION 2 /* a name or a CID */
#define PART_NR 3

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct cid cids[BLOCKS_MAX];
static unsigned n_blocks;

/* Syncs would take most of the time. */
int fsync(int fd)
{
	return 0;
}

static void expand(struct pb_reader *input, struct buf *out)
{
	for (uint8_t byte; input->p < input->end && (byte = *input->p++) != END_OF_PART;) {
		const struct cid *cid;

		if (byte < TEXT_CID || input->p == input->end || n_blocks == 0) {
			buf_byte(out, byte);
			continue;
		}
		cid = &cids[*input->p++ % n_blocks];
		if (byte == BINARY_CID)
			buf_append(out, cid->bytes, cid->len);
		else
			buf_str(out, cid_text(cid).s);
	}
}

static int run(enum archive_command command, const char *line)
{
	const struct archive_job_options opt = { command, line, NULL, crafted_folder() };
	struct buf text = BUF_INIT(0);
	struct err e = { .code = 0 };
	struct archive_job *job;
	json_t *result;
	int r = archive_job_new(&opt, &job, NULL);

	if (r < 0)
		return r;
	r = command == ARCHIVE_CHECK ? archive_check_run(job, &e) : archive_prune_run(job, &e);
	if (r != 0 && (r != e.code || (r != -EIO && r != -EINVAL && r != -ENOENT)))
		abort();
	archive_job_end(job, r, &e);
	archive_job_render(job, &text);
	result = json_loadb((const char *)text.data, text.len, JSON_ALLOW_NUL, NULL);
	if (!result)
		abort();
	json_decref(result);
	buf_deinit(&text);
	archive_job_unref(job);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const char *folder = crafted_folder();
	struct buf parts[PART_NR] = { BUF_INIT(0) }, block = BUF_INIT(0);
	struct crafted_pack pack = { BUF_INIT(0) };
	struct pb_reader input = pb_reader_of(data, n);
	bool is_pruned;

	for (n_blocks = 0; input.p < input.end && n_blocks < BLOCKS_MAX;) {
		const uint8_t kind = *input.p++ & 0x7f;

		buf_reset(&block);
		expand(&input, kind < PART_NR ? &parts[kind] : &block);
		if (kind >= PART_NR)
			cids[n_blocks++] = crafted_put(&pack, kind, block.data, block.len);
	}
	crafted_end(&pack);
	crafted_write_archive(folder, &pack);
	if (parts[PART_ROOT].len > 0)
		crafted_write_snapshot(folder, parts[PART_ROOT].data, parts[PART_ROOT].len);
	else
		crafted_write_file(folder, CRAFTED_SNAPSHOT, &parts[PART_FILE]);
	if (parts[PART_SELECTION].len > 0 && buf_terminate(&parts[PART_SELECTION]) == 0)
		run(ARCHIVE_CHECK, path_in(path_in(folder, CRAFTED_SNAPSHOT).s,
					   (const char *)parts[PART_SELECTION].data)
				       .s);
	else
		run(ARCHIVE_CHECK, folder);
	is_pruned = run(ARCHIVE_PRUNE, folder) == 0;
	if (is_pruned && run(ARCHIVE_PRUNE, folder) < 0)
		abort();
	for (unsigned i = 0; i < PART_NR; i++)
		buf_deinit(&parts[i]);
	buf_deinit(&block);
	return 0;
}
