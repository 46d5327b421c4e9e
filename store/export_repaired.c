/* Writes the dump of a read-only store, in which damaged pins cannot be repaired. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/export.h"
#include "store/internal.h"
#include "store/lost.h"
#include "util/container.h"
#include "util/path.h"

#define LOG_AREA "store"
#include "util/log.h"

#define PIECE_BYTES (1u << 20)

struct output {
	int fd;
	uint64_t written, written_back;
	uint8_t *piece, *last; /* @last is the piece that ends at @written. */
};

/* Returns the length of the piece at @offset, which is short only at the end, or -errno. */
static ssize_t read_piece(struct export *export, uint64_t offset, uint8_t *piece)
{
	const ssize_t n = export_read(export, offset, piece, PIECE_BYTES);
	ssize_t more;

	if (n < 0 || n == PIECE_BYTES)
		return n;
	more = export_read(export, offset + (size_t)n, piece + n, PIECE_BYTES - (size_t)n);
	if (more != 0)
		return more < 0 ? more : -EIO;
	return n;
}

static int write_rest(struct export *export, struct output *output)
{
	ssize_t n;
	int r = 0;

	/* A dump that lacks a pin fails only at its end, and cannot be continued then. */
	if (output->written > 0 &&
	    (read_piece(export, output->written - PIECE_BYTES, output->piece) != PIECE_BYTES ||
	     memcmp(output->piece, output->last, PIECE_BYTES) != 0))
		return -EUCLEAN;
	do {
		uint8_t *piece = output->piece;

		n = read_piece(export, output->written, piece);
		if (n < 0)
			return (int)n;
		r = path_write_all(output->fd, piece, (size_t)n);
		output->written += (uint64_t)n;
		path_write_back(output->fd, output->written, &output->written_back);
		output->piece = output->last;
		output->last = piece;
	} while (r == 0 && n == PIECE_BYTES);
	return r;
}

/* Returns the number of pins in the dump of @store, or -errno. */
static int64_t write_store(struct store *store, struct output *output)
{
	struct lost_pin lost = { .serial = 0 };
	struct export *export = NULL;
	struct store_txn *txn;
	int64_t r = store_read(store, &txn);

	if (r < 0)
		return r;
	r = export_new(txn, &export);
	if (r == 0)
		r = write_rest(export, output);
	export_free(export);
	while (r == 0 && lost_next(txn, &lost) == 0)
		log_warn("the dump lacks the pin %s, which was lost to damage in the data file. "
			 "Look for "
			 "it on another peer, or in an earlier dump",
			 cid_defined(&lost.cid) ? cid_text(&lost.cid).s : "of an unknown CID");
	if (r == 0)
		r = (int64_t)txn->info.pins;
	store_read_end(txn);
	return r;
}

/* A dump does not need the history, so damage there must not prevent this copy. */
static int copy_unverified(struct store *store, const char *file)
{
	const int fd = path_open_new(file, O_WRONLY, 0600);
	int r;

	if (fd < 0)
		return fd;
	r = lmdb_errno(mdb_env_copyfd(store->env, fd));
	close(fd);
	return r;
}

/* Opens a writable copy of @store, as an unnamed file in the folder @place. */
static int open_temporary(struct store *store, const char *place, struct store **ret)
{
	struct path folder = path_in(place, "pinfs-XXXXXX");
	const struct store_options options = {
		.folder = folder.s, .map_size = store->map_size, .max_readers = 8, .temporary = true
	};
	struct err e = { 0 };
	int r;

	if (!mkdtemp(folder.s))
		return -errno;
	r = copy_unverified(store, path_in(folder.s, "data.mdb").s);
	if (r == 0)
		r = store_open(&options, NULL, ret, &e);
	unlink(path_in(folder.s, "data.mdb").s);
	rmdir(folder.s);
	return r;
}

static int write_repaired(struct store *store, const char *copy, const char *raft_log,
			  struct output *output)
{
	const char *const places[] = { PATH_TEMPORARY_FOLDERS };
	struct store *repaired = NULL;
	struct store_info before;
	int64_t r = store_info_read(store, &before);

	if (r < 0)
		return (int)r;
	log_warn("%s/data.mdb has damaged pins; repairing a temporary copy", store->folder);
	for (size_t i = 0; !repaired && r != -EBADMSG && i < ARRAY_LEN(places); i++)
		if (places[i] && places[i][0])
			r = open_temporary(store, places[i], &repaired);
	if (!repaired)
		return -EUCLEAN;
	r = pinset_check_start(repaired, copy, raft_log, UINT64_MAX);
	if (r == 0)
		r = write_store(repaired, output);
	store_close(repaired);
	if (r < 0)
		return (int)r;
	return (uint64_t)r < before.pins ? -ENODATA : 0;
}

int export_write_repaired(struct store *store, const char *copy, const char *raft_log, int fd)
{
	struct output output = { .fd = fd,
				 .piece = malloc(PIECE_BYTES),
				 .last = malloc(PIECE_BYTES) };
	int64_t r = output.piece && output.last ? write_store(store, &output) : -ENOMEM;

	if (r == -EUCLEAN && store->check.is_damaged)
		r = write_repaired(store, copy, raft_log, &output);
	free(output.piece);
	free(output.last);
	return r < 0 ? (int)r : 0;
}
