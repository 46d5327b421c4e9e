#include "store/salvage.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/blocks.h"
#include "util/container.h"
#include "util/path.h"

#define LOG_AREA "store"
#include "util/log.h"

#define READ_BYTES (1u << 20)

/* The reasons for which a value can count as the right one. */
enum proof {
	PROOF_SUM,   /* It has the checksum. */
	PROOF_HEAD,  /* The head of the row describes it. */
	PROOF_EQUAL, /* It equals the value in the row, so the damage is elsewhere. */
};

/* The functions below return 1 if @body has the right value, 0 if not, or -errno. */
struct search {
	const struct store_txn *txn;
	const struct stored_row *row;
	const struct cid *cid;
	uint64_t kid;
	size_t len; /* The length of the value. */
	enum proof proof;
	uint8_t *body;
	const char *source;
};

static int try_value(struct search *search, const uint8_t *value)
{
	const struct stored_row *row = search->row;

	memcpy(search->body + search->cid->len, value, search->len);
	if (search->proof == PROOF_SUM)
		return row->sum.size != 0 &&
		       sums_hash(search->body, row->body_len) == row->sum.body;
	if (search->proof == PROOF_EQUAL)
		return memcmp(value, row->body + search->cid->len, search->len) == 0;
	if (row->head.flags & PIN_ROW_UNREADABLE) /* Such a head fits any garbage. */
		return 0;
	return row_check_value(search->txn, &row->head, search->cid, value, search->len);
}

static int search_bytes(struct search *search, const uint8_t *data, size_t n)
{
	const struct cid *cid = search->cid;
	const size_t before = cid->len < 0x80 ? 2 : 3; /* The tag and the length of the field. */
	const uint8_t *found;
	int r = 0;

	for (size_t at = 0; r == 0 && (found = memmem(data + at, n - at, cid->bytes, cid->len));
	     at++) {
		at = (size_t)(found - data);
		if (at + cid->len + search->len <= n)
			r = try_value(search, found + cid->len);
		if (r == 0 && at >= before && at - before + search->len <= n)
			r = try_value(search, found - before);
	}
	return r;
}

static bool is_evidence(const struct search *search, const struct block_row *block)
{
	struct cid actual;

	if (search->proof == PROOF_HEAD)
		return block->height == search->row->head.priority;
	if (search->proof == PROOF_SUM || !cid_defined(&block->cid))
		return true;
	cid_of_block(cid_codec(&block->cid), block->data, block->len, &actual);
	return cid_equal(&actual, &block->cid);
}

static int search_blocks(struct search *search)
{
	struct block_row block;
	int r = 0;

	search->source = "the history";
	for (uint64_t number = 0; r == 0 && living_next(search->txn, search->kid, &number) == 0;)
		if (blocks_row(search->txn, number, &block) == 0 && block.stored &&
		    is_evidence(search, &block))
			r = search_bytes(search, block.data, block.len);
	return r;
}

static int search_history(struct search *search)
{
	const void *operation;
	uint64_t number = 0;
	size_t len;
	int r = search_blocks(search);

	while (r == 0 && pending_next(search->txn, number, &number, &operation, &len) == 0)
		r = search_bytes(search, operation, len);
	return r;
}

/* A lack of resources postpones the repair. An unreadable source must not prevent it for good. */
static int skip_unreadable(const struct search *search, int r)
{
	if (r >= 0 || r == -ENOMEM || r == -EMFILE || r == -ENFILE)
		return r;
	if (!path_error_is_absence(r))
		log_warn(
		    "cannot search all of %s for a damaged pin: %s. Check that folder and its disk",
		    search->source, strerror(-r));
	return 0;
}

static int search_file(struct search *search, int fd, off_t size)
{
	/* The pieces overlap, so that each value is whole in one of them. */
	const size_t room = READ_BYTES + search->row->body_len;
	uint8_t *piece = malloc(room);
	int r = piece ? 0 : -ENOMEM;

	for (off_t at = 0; r == 0 && at < size; at += READ_BYTES) {
		const ssize_t n = pread(fd, piece, room, at);

		r = n < 0 ? skip_unreadable(search, -errno)
			  : search_bytes(search, piece, (size_t)n);
		store_note_progress(search->txn->store);
	}
	free(piece);
	return r;
}

static int search_entry(void *arg, int folder, const char *name)
{
	struct search *search = arg;
	const int fd = openat(folder, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	int r = 0;

	if (fd < 0)
		return skip_unreadable(search, -errno);
	if (fstat(fd, &st) < 0)
		r = -errno;
	else if (S_ISREG(st.st_mode))
		r = search_file(search, fd, st.st_size);
	close(fd);
	return skip_unreadable(search, r);
}

static int search_sources(struct search *search, enum proof proof)
{
	char *const *folders = search->txn->store->check.sources;
	int r;

	search->proof = proof;
	r = search_history(search);
	for (size_t i = 0; r == 0 && i < ARRAY_LEN(search->txn->store->check.sources); i++) {
		search->source = folders[i];
		if (folders[i])
			r = skip_unreadable(search, path_list(folders[i], search_entry, search));
	}
	return r;
}

static int search_all(struct search *search, enum row_verdict verdict)
{
	/* The checksum of a row that is not sealed can be that of an earlier value. */
	static const enum proof of_unsealed[] = { PROOF_HEAD, PROOF_EQUAL, PROOF_SUM };
	const struct stored_row *row = search->row;
	const uint32_t differs = sums_hash(search->body, row->body_len) ^ row->sum.body;
	int r;

	search->source = "its intact parts";
	/* If only one byte differs, it is the stored checksum that is damaged. */
	if (row->sum.size != 0 &&
	    (differs == 0 || differs >> (__builtin_ctz(differs) & ~7) <= 0xff))
		return 1;
	if (verdict == ROW_WRONG_BODY) {
		r = search_sources(search, PROOF_SUM);
		/* Only a block has a hash that can overrule the checksum. */
		search->proof = PROOF_EQUAL;
		return r != 0 ? r : search_blocks(search);
	}
	search->proof = PROOF_HEAD;
	r = try_value(search, row->body + search->cid->len);
	for (size_t i = 0; r == 0 && i < ARRAY_LEN(of_unsealed); i++)
		r = search_sources(search, of_unsealed[i]);
	return r;
}

int salvage_value(const struct store_txn *txn, const struct stored_row *row,
		  enum row_verdict verdict, const struct cid *cid, uint64_t kid, struct buf *body,
		  const char **ret_source)
{
	struct search search = { .txn = txn, .row = row, .cid = cid, .kid = kid };
	int r;

	if (!cid_defined(cid) || cid->len > row->body_len)
		return -ENOENT;
	buf_reset(body);
	r = buf_append(body, row->body, row->body_len);
	if (r < 0)
		return r;
	search.body = memcpy(body->data, cid->bytes, cid->len);
	search.len = row->body_len - cid->len;
	r = search_all(&search, verdict);
	if (r <= 0)
		return r < 0 ? r : -ENOENT;
	*ret_source = search.source;
	return 0;
}
