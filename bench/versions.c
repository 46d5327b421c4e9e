/*
 * bench-versions FOLDER BLOCKS: writes a new store to FOLDER, with a history of BLOCKS blocks like
 * the one that the versions of 20 folders leave. Each version has one block that pins it and
 * changes its predecessor, and one block that unpins an earlier version. The first block has a pin
 * that stays.
 *
 * Prints the number of pins, the CID of that first pin, and the CID of the newest pin.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "consensus/crdt/local.h"
#include "types/hash.h"
#include "types/pin_pb.h"

#define FOLDERS 20
#define METADATA_BYTES 600 /* about as much as a version has */
#define BLOCKS_PER_COMMIT 2000

struct history {
	struct store *store;
	uint64_t n_blocks, n_written;
	uint64_t newest; /* the number of the last version; 0 is the pin that stays */
};

static void cid_of_version(uint64_t version, struct cid *ret)
{
	cid_of_block(CODEC_RAW, &version, sizeof(version), ret);
}

static int put_version(struct local_delta *local, uint64_t version, char filler)
{
	char name[32], text[METADATA_BYTES];
	struct pin_meta metadata = { .key = { "filler", strlen("filler") },
				     .value = { text, sizeof(text) } };
	struct buf value = BUF_INIT(0);
	uint64_t serial;
	struct pin pin;
	int r;

	memset(text, filler, sizeof(text));
	snprintf(name, sizeof(name), "folder-%u", (unsigned)(version % FOLDERS));
	pin_init(&pin);
	cid_of_version(version, &pin.cid);
	pin.type = PIN_TYPE_DATA;
	pin.replication_min = pin.replication_max = -1;
	pin.max_depth = PIN_DEPTH_RECURSIVE;
	pin.timestamp = 1700000000 + (int64_t)version;
	pin.name.p = name;
	pin.name.n = strlen(name);
	r = pin_set_metadata(&pin, &metadata, 1);
	if (r == 0)
		r = pin_pb_encode(&pin, &value);
	if (r == 0)
		r = local_put(local, &pin.cid, value.data, value.len, 0, &serial);
	pin_deinit(&pin);
	buf_deinit(&value);
	return r;
}

/* Fills the next block. Once each folder has two versions, every second block is a removal. */
static int fill_block(struct history *history, struct local_delta *local)
{
	const uint64_t kept = (uint64_t)2 * FOLDERS;
	uint64_t serial;
	struct cid cid;
	int r;

	if (history->n_written == 0)
		return put_version(local, 0, 'a');
	if (history->newest > kept && history->n_written % 2 == 0) {
		cid_of_version(history->newest - kept, &cid);
		r = local_del(local, &cid, NULL, &serial);
		return r < 0 ? r : 0;
	}
	r = put_version(local, ++history->newest, 'a');
	if (r == 0 && history->newest > FOLDERS)
		r = put_version(local, history->newest - FOLDERS, 'b');
	return r;
}

static int write_some(struct history *history, struct store_txn *txn)
{
	struct local_delta local;
	int r = local_begin(&local, txn);

	if (r < 0)
		return r;
	do {
		r = fill_block(history, &local);
		if (r == 0)
			r = local_cut(&local);
		history->n_written++;
	} while (r == 0 && history->n_written < history->n_blocks &&
		 history->n_written % BLOCKS_PER_COMMIT != 0);
	local_clear(&local);
	return r;
}

static int write_all(void *arg)
{
	struct history *history = arg;
	struct store_txn *txn;
	int r = 0;

	while (r == 0 && history->n_written < history->n_blocks) {
		r = store_write(history->store, &txn);
		if (r == 0)
			r = store_write_end(txn, write_some(history, txn));
	}
	return r;
}

int main(int argc, char **argv)
{
	struct store_options options = { .map_size = (size_t)1 << 36, .max_readers = 16 };
	struct history history = { .n_blocks = argc == 3 ? strtoull(argv[2], NULL, 10) : 0 };
	struct cid first, newest;
	struct store_info info;
	struct err e = { 0 };
	struct mbox mbox;
	uv_loop_t loop;
	int r;

	if (history.n_blocks == 0) {
		fprintf(stderr, "usage: bench-versions FOLDER BLOCKS\n");
		return 2;
	}
	options.folder = argv[1];
	uv_loop_init(&loop);
	mbox_init(&mbox, &loop);
	if (hash_init() < 0 || store_open(&options, &mbox, &history.store, &e) < 0) {
		fprintf(stderr, "bench-versions: could not open the store: %s\n", e.msg);
		return 1;
	}
	r = store_run(history.store, write_all, &history);
	if (r == 0)
		r = store_info_read(history.store, &info);
	store_close(history.store);
	if (r < 0) {
		fprintf(stderr, "bench-versions: could not write the history: %s\n", strerror(-r));
		return 1;
	}
	cid_of_version(0, &first);
	cid_of_version(history.newest, &newest);
	printf("%" PRIu64 " %s %s\n", info.pins, cid_text(&first).s, cid_text(&newest).s);
	return 0;
}
