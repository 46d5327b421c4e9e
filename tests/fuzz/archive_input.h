/*
 * Turns the input of a fuzz target into an archive in crafted_folder(), with one pack and the
 * snapshot CRAFTED_SNAPSHOT.
 *
 * The input has parts that end with END_OF_PART. Each begins with its codec or with one of the
 * PART_ bytes. In the rest, BINARY_CID or TEXT_CID and a number stand for the CID of that block. So
 * all hashes are right, whatever the fuzzer changes.
 */
#pragma once

#include "tests/unit/archive/crafted.h"

#define END_OF_PART 0xff
#define BINARY_CID 0xfe
#define TEXT_CID 0xfd
#define BLOCKS_MAX 32

#define PART_ROOT 0      /* the block of the snapshot's file */
#define PART_FILE 1      /* all bytes of that file, in place of a root */
#define PART_SELECTION 2 /* a name or a CID */
#define PART_NR 3

static struct cid cids[BLOCKS_MAX];
static unsigned n_blocks;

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

/* Writes the archive, and gives the text of PART_SELECTION, which the caller frees. */
static struct buf write_archive(const uint8_t *data, size_t n)
{
	const char *folder = crafted_folder();
	struct buf parts[PART_NR] = { BUF_INIT(0) }, block = BUF_INIT(0);
	struct crafted_pack pack = { BUF_INIT(0), BUF_INIT(0) };
	struct pb_reader input = pb_reader_of(data, n);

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
	buf_deinit(&parts[PART_ROOT]);
	buf_deinit(&parts[PART_FILE]);
	buf_deinit(&block);
	return parts[PART_SELECTION];
}
