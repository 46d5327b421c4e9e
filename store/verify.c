#include "store/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/blocks.h"
#include "store/bulk.h"
#include "store/export.h"
#include "store/increments_file.h"
#include "store/internal.h"
#include "types/hash.h"
#include "util/path.h"

#define CHUNK_BYTES (1u << 20)

static int check_end(const atomic_bool *end)
{
	return end && atomic_load_explicit(end, memory_order_relaxed) ? -ECANCELED : 0;
}

/* Checks the order and the number of the rows, to detect a mix of pages from different commits. */
static int verify_table(MDB_txn *txn, MDB_dbi dbi, const atomic_bool *end)
{
	MDB_val key, val, last;
	MDB_cursor *cur;
	MDB_stat st;
	size_t n = 0;
	int r = lmdb_errno(mdb_stat(txn, dbi, &st));

	if (r == 0)
		r = lmdb_errno(mdb_cursor_open(txn, dbi, &cur));
	if (r < 0)
		return r;
	while ((r = lmdb_errno(mdb_cursor_get(cur, &key, &val, n ? MDB_NEXT : MDB_FIRST))) == 0) {
		if (n == st.ms_entries || (n > 0 && mdb_cmp(txn, dbi, &last, &key) >= 0))
			break;
		last = key;
		n++;
		r = check_end(end);
		if (r < 0)
			break;
	}
	mdb_cursor_close(cur);
	if (r == -ENOENT)
		return n == st.ms_entries ? 0 : -EBADMSG;
	return r < 0 ? r : -EBADMSG;
}

static int verify_tables(const struct store_txn *txn, const atomic_bool *end)
{
	MDB_cursor *cur;
	MDB_val key, val;
	MDB_dbi all, dbi;
	int r = verify_table(txn->txn, 0, end); /* the free pages */

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_dbi_open(txn->txn, NULL, 0, &all));
	if (r < 0)
		return r;
	r = verify_table(txn->txn, all, end);
	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_open(txn->txn, all, &cur));
	if (r < 0)
		return r;
	while (r == 0 && (r = lmdb_errno(mdb_cursor_get(cur, &key, &val, MDB_NEXT))) == 0) {
		char name[64];

		snprintf(name, sizeof(name), "%.*s", (int)key.mv_size, (const char *)key.mv_data);
		r = lmdb_errno(mdb_dbi_open(txn->txn, name, 0, &dbi));
		if (r == 0)
			r = verify_table(txn->txn, dbi, end);
	}
	mdb_cursor_close(cur);
	return r == -ENOENT ? 0 : r;
}

static int verify_pins(const struct store_txn *txn, const atomic_bool *end)
{
	uint8_t *chunk = malloc(CHUNK_BYTES);
	struct export *dump;
	uint64_t length = 0;
	ssize_t n = 0;
	int r = chunk ? export_new(txn, &dump) : -ENOMEM;

	if (r < 0)
		goto out_chunk;
	while ((n = export_read(dump, length, chunk, CHUNK_BYTES)) > 0) {
		length += (uint64_t)n;
		r = check_end(end);
		if (r < 0)
			goto out_dump;
	}
	if (n < 0)
		r = (int)n;
	else if (length != store_info(txn)->export_bytes)
		r = -EBADMSG;

out_dump:
	export_free(dump);
out_chunk:
	free(chunk);
	return r;
}

static int verify_blocks(const struct store_txn *txn, const atomic_bool *end)
{
	struct block_row block;
	struct cid cid;
	int r = hash_init();

	for (uint64_t i = 1; r == 0 && i < store_info(txn)->next_block; i++) {
		r = blocks_row(txn, i, &block);
		if (r == 0 && block.stored && cid_defined(&block.cid)) {
			cid_of_block(cid_codec(&block.cid), block.data, block.len, &cid);
			r = cid_equal(&cid, &block.cid) ? 0 : -EBADMSG;
		}
		r = r == -ENOENT || r == 0 ? check_end(end) : r;
	}
	return r;
}

int store_verify_snapshot(const struct store_txn *txn, const atomic_bool *end)
{
	int r = 0;

	for (unsigned number = 1; r == 0 && number <= INCREMENT_TABLES; number++) {
		const MDB_dbi table = increments_table(txn, number);

		r = table != 0 ? verify_table(txn->txn, table, end) : 0;
	}
	if (r == 0)
		r = verify_pins(txn, end);
	return r < 0 ? r : verify_blocks(txn, end);
}

int store_verify_here(const struct store_options *opt, const atomic_bool *end)
{
	struct store_options reading = *opt;
	struct bulk_progress progress;
	struct err e = { 0 };
	struct store_txn *txn;
	struct store *store;
	MDB_val val;
	int r;

	reading.read_only = true;
	r = store_open(&reading, NULL, &store, &e);
	if (r < 0)
		return r;
	r = store_read(store, &txn);
	if (r < 0)
		goto out_store;
	if (!end && meta_get(txn, META_RUNNING, &val) == -ENOENT)
		goto out_txn; /* the file was closed cleanly */
	r = verify_tables(txn, end);
	if (r < 0)
		goto out_txn;
	r = verify_pins(txn, end);
	if (r < 0)
		goto out_txn;
	r = verify_blocks(txn, end);
	if (r < 0)
		goto out_txn;
	if (end && bulk_progress_get(txn, &progress) == 0)
		r = -EINPROGRESS;

out_txn:
	store_read_end(txn);
out_store:
	store_close(store);
	return r;
}

int store_verify(const struct store_options *opt)
{
	struct stat st;
	int status, null;
	pid_t pid;

	if (stat(path_in(opt->folder, "data.mdb").s, &st) < 0)
		return path_error_is_absence(-errno) ? -ENOENT : -errno;
	if (st.st_size == 0)
		return -ENOENT;
	pid = fork();
	if (pid < 0)
		return -errno;
	if (pid == 0) {
		null = open("/dev/null", O_WRONLY | O_CLOEXEC);
		dup2(null, STDERR_FILENO); /* the parent reports the result */
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		signal(SIGSEGV, SIG_DFL);
		signal(SIGBUS, SIG_DFL);
		_exit(-store_verify_here(opt, NULL));
	}
	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	if (WIFEXITED(status))
		return WEXITSTATUS(status) == STORE_EXIT_DAMAGED ? -EBADMSG : -WEXITSTATUS(status);
	return WTERMSIG(status) == SIGKILL || WTERMSIG(status) == SIGTERM ? -EINTR : -EBADMSG;
}
