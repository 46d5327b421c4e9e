/*
 * bench-snapshot N FOLDER: writes an archive into the empty FOLDER, whose path must be absolute.
 * Its snapshot has N pins of one small block each: "pin 0" has the line "0", and so on.
 */
#include <stdio.h>
#include <stdlib.h>

#include "archive/disk/folder.h"
#include "archive/disk/snapshot_writer.h"
#include "types/hash.h"
#include "types/pin_json.h"

#define TIME 1767225600

static struct err error;

static void must(int r)
{
	if (r >= 0)
		return;
	fprintf(stderr, "bench-snapshot: %s\n", error.code ? error.msg : strerror(-r));
	exit(1);
}

static void add_pin(struct pack_writer *blocks, struct snapshot_writer *snapshot,
		    unsigned long number, struct buf *line)
{
	char name[32], content[32];
	const size_t n = (size_t)snprintf(content, sizeof(content), "%lu\n", number);
	struct pin pin;

	pin_init(&pin);
	pin.type = PIN_TYPE_DATA;
	pin.max_depth = PIN_DEPTH_RECURSIVE;
	pin.replication_min = pin.replication_max = -1;
	pin.timestamp = TIME;
	pin.name =
	    (struct pin_text){ name, (size_t)snprintf(name, sizeof(name), "pin %lu", number) };
	cid_of_block(CODEC_RAW, content, n, &pin.cid);
	buf_reset(line);
	must(pin_json_line(&pin, line));
	must(buf_byte(line, '\n'));
	must(pack_writer_put(blocks, PACK_OF_LEAVES, &pin.cid, content, n, NULL, &error));
	must(snapshot_writer_add_pin(snapshot, &pin, (const char *)line->data, line->len, &error));
	pin_deinit(&pin);
}

int main(int argc, char **argv)
{
	const unsigned long n = argc == 3 ? strtoul(argv[1], NULL, 10) : 0;
	struct buf line = BUF_INIT(0), file = BUF_INIT(0);
	struct snapshot_writer *snapshot;
	struct archive_folder folder;
	struct pack_writer *blocks;
	struct archive_job *job;

	if (n == 0) {
		fputs("usage: bench-snapshot N FOLDER\n", stderr);
		return 2;
	}
	must(hash_init());
	must(archive_job_new(&(struct archive_job_options){ ARCHIVE_SAVE, argv[2], NULL, argv[2] },
			     &job, &error));
	must(archive_folder_open(&folder, job, &error));
	must(pack_writer_new(folder.packs, NULL, NULL, &blocks, &error));
	must(snapshot_writer_new(folder.packs, blocks, TIME, n, &snapshot, &error));
	for (unsigned long i = 0; i < n; i++)
		add_pin(blocks, snapshot, i, &line);
	must(snapshot_writer_end(snapshot, &file, &error));
	must(pack_writer_commit(blocks, &error));
	must(archive_folder_add_snapshot(&folder, TIME, true, &file, &error));
	snapshot_writer_free(snapshot);
	pack_writer_free(blocks);
	archive_folder_close(&folder);
	archive_job_unref(job);
	buf_deinit(&line);
	buf_deinit(&file);
	return 0;
}
