#include "store/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/blocks.h"
#include "store/bulk.h"
#include "store/increments_file.h"
#include "store/internal.h"
#include "types/hash.h"
#include "util/path.h"

/* More rows than this that contradict the other tables mean that whole pages are wrong. */
#define CONTRADICTED_MAX 8

static int check_end(const atomic_bool *end)
{
	return end && atomic_load_explicit(end, memory_order_relaxed) ? -ECANCELED : 0;
}

/* Returns whether a repair of the pinset can correct a key of the table @dbi. */
static bool is_repairable(const struct store_txn *txn, MDB_dbi dbi)
{
	const MDB_dbi *tables = txn->gen->dbi;

	return dbi == tables[TABLE_KEYS] || dbi == tables[TABLE_PINS] ||
	       dbi == tables[TABLE_NAMES] || dbi == tables[TABLE_NAME_IDS] ||
	       dbi == tables[TABLE_NAME_PINS];
}

/* Checks the order and the number of the rows, to detect a mix of pages from different commits. */
static int verify_table(const struct store_txn *snapshot, MDB_dbi dbi, const atomic_bool *end)
{
	bool allows_wrong_key = is_repairable(snapshot, dbi);
	MDB_txn *txn = snapshot->txn;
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
		const bool is_in_order = n == 0 || mdb_cmp(txn, dbi, &last, &key) < 0;

		if (n == st.ms_entries || (!is_in_order && !allows_wrong_key))
			break;
		allows_wrong_key &= is_in_order;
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
	int r = verify_table(txn, 0, end); /* the free pages */

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_dbi_open(txn->txn, NULL, 0, &all));
	if (r < 0)
		return r;
	r = verify_table(txn, all, end);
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
			r = verify_table(txn, dbi, end);
	}
	mdb_cursor_close(cur);
	return r == -ENOENT ? 0 : r;
}

/* Returns -EBADMSG only for damage that goes beyond single rows and keys. */
static int verify_pins(const struct store_txn *txn, const atomic_bool *end, struct pinset_scan *ret)
{
	const int r = pinset_scan_all(txn, end, ret);

	if (r < 0)
		return r;
	if (ret->n_contradicted > 0 || ret->n_wrong_bodies > 0)
		return ret->n_contradicted > CONTRADICTED_MAX ? -EBADMSG : 0;
	return ret->n_unreachable == 0 && pinset_scan_fits_counters(txn, ret) ? 0 : -EBADMSG;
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
	struct pinset_scan scan;
	int r = 0;

	for (unsigned number = 1; r == 0 && number <= INCREMENT_TABLES; number++) {
		const MDB_dbi table = increments_table(txn, number);

		r = table != 0 ? verify_table(txn, table, end) : 0;
	}
	if (r == 0)
		r = verify_pins(txn, end, &scan);
	if (r == 0 && pinset_scan_found_damage(&scan))
		return -EUCLEAN;
	return r < 0 ? r : verify_blocks(txn, end);
}

static int verify_all(const struct store_txn *txn, const atomic_bool *end, struct pinset_scan *ret)
{
	int r = verify_tables(txn, end);

	if (r == 0)
		r = verify_pins(txn, end, ret);
	return r < 0 ? r : verify_blocks(txn, end);
}

/* Opens the store read-only, and begins a transaction. close_snapshot ends both. */
static int open_snapshot(const struct store_options *opt, struct store_txn **ret)
{
	struct store_options reading = *opt;
	struct err e = { 0 };
	struct store *store;
	int r;

	reading.read_only = true;
	r = store_open(&reading, NULL, &store, &e);
	if (r < 0)
		return r;
	r = store_read(store, ret);
	if (r < 0)
		store_close(store);
	return r;
}

static void close_snapshot(struct store_txn *txn)
{
	struct store *store = txn->store;

	store_read_end(txn);
	store_close(store);
}

int store_verify_here(const struct store_options *opt, const atomic_bool *end)
{
	struct bulk_progress progress;
	struct pinset_scan scan;
	struct store_txn *txn;
	int r = open_snapshot(opt, &txn);

	if (r < 0)
		return r;
	r = verify_all(txn, end, &scan);
	if (r == 0 && pinset_scan_found_damage(&scan))
		r = -EUCLEAN;
	if (r == 0 && bulk_progress_get(txn, &progress) == 0)
		r = -EINPROGRESS;
	close_snapshot(txn);
	return r;
}

int store_examine(const struct store_options *opt, enum store_depth depth,
		  struct store_summary *ret)
{
	struct pinset_scan scan = { 0 };
	struct store_txn *txn;
	bool is_unclean;
	MDB_val val;
	int r = open_snapshot(opt, &txn);

	if (r < 0)
		return r;
	is_unclean = meta_get(txn, META_RUNNING, &val) != -ENOENT;
	if (depth == STORE_WHOLE || (is_unclean && depth == STORE_WHOLE_IF_UNCLEAN))
		r = verify_all(txn, NULL, &scan);
	if (r == 0) {
		/* LMDB writes a compact copy as the transaction 1. In any other store, that
		 * transaction has only created the tables, without META_RUNNING. */
		*ret = (struct store_summary){ .info = txn->info,
					       .has_damaged_pins = pinset_scan_found_damage(&scan),
					       .n_lost = scan.n_lost,
					       .is_copy = is_unclean && mdb_txn_id(txn->txn) == 1 };
		if (meta_get(txn, "id", &val) == 0 && val.mv_size == sizeof(ret->id))
			memcpy(ret->id, val.mv_data, sizeof(ret->id));
	}
	close_snapshot(txn);
	return r;
}

/* Runs store_examine in a child, which shares the memory @shared with this process. */
static int examine_in_child(const struct store_options *opt, enum store_depth depth,
			    struct store_summary *shared)
{
	int status, null;
	pid_t pid;

	pid = fork();
	if (pid < 0)
		return -errno;
	if (pid == 0) {
		null = open("/dev/null", O_WRONLY | O_CLOEXEC);
		dup2(null, STDERR_FILENO); /* the parent reports the result */
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		signal(SIGSEGV, SIG_DFL);
		signal(SIGBUS, SIG_DFL);
		_exit(-store_examine(opt, depth, shared));
	}
	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	if (WIFEXITED(status))
		return WEXITSTATUS(status) == STORE_EXIT_DAMAGED ? -EBADMSG : -WEXITSTATUS(status);
	return WTERMSIG(status) == SIGKILL || WTERMSIG(status) == SIGTERM ? -EINTR : -EBADMSG;
}

int store_verify(const struct store_options *opt, enum store_depth depth, struct store_summary *ret)
{
	struct store_summary *shared;
	struct stat st;
	int r;

	if (stat(path_in(opt->folder, "data.mdb").s, &st) < 0)
		return path_error_is_absence(-errno) ? -ENOENT : -errno;
	if (st.st_size == 0)
		return -ENOENT;
	shared =
	    mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
		return -errno;
	r = examine_in_child(opt, depth, shared);
	if (r == 0)
		*ret = *shared;
	munmap(shared, sizeof(*shared));
	return r;
}
