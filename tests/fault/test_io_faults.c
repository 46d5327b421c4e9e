/*
 * Stored data is read and changed while each call on the disk fails in turn (io_faults.h). The
 * result must be an error, or the complete right answer. test_redo_faults.c has the log of files/.
 */
#include "tests/lib/unit.h"

#include <errno.h>
#include <sys/stat.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/safety/backup.h"
#include "cluster/safety/complete.h"
#include "consensus/raft/storage/disk.h"
#include "consensus/raft/storage/folder.h"
#include "store/copy.h"
#include "store/restore.h"
#include "store/verify.h"
#include "tests/fault/io_faults.h"
#include "tests/lib/folder.h"
#include "tests/lib/store_fixture.h"
#include "tests/unit/gostore/answer.h"
#include "tests/unit/raft/disk_model.h"
#include "types/hash.h"
#include "util/array.h"

/* Fails the test unless the round has given the right answer, or an error for a fault. */
static void check(const struct io_round *round, int r, bool is_right)
{
	if (r < 0 ? !round->has_hit : !is_right)
		fail_msg("the result is %d, with %s answer, if call %ld fails%s", r,
			 is_right ? "the right" : "a wrong", round->call,
			 round->lasts ? " with all later ones" : "");
}

static bool has_text(const char *folder, const char *name, const char *text)
{
	char *found = folder_has(folder, name) ? folder_get(folder, name) : NULL;
	const bool is_same = found && strcmp(found, text) == 0;

	free(found);
	return is_same;
}

/* ---- files and folders ---- */

TEST_WITH(a_folder_with_a_file_never_counts_as_empty, folder_make, folder_remove)
{
	folder_put(*state, "file", "text");
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		bool is_empty;

		io_faults_begin(&round);
		is_empty = path_is_empty(*state);
		io_faults_end(&round);
		check(&round, 0, !is_empty);
	}
}

TEST_WITH(a_replaced_file_has_the_new_content_or_after_an_error_perhaps_the_old, folder_make,
	  folder_remove)
{
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		int r;

		folder_put(*state, "file", "old");
		io_faults_begin(&round);
		r = path_write_atomic(path_in(*state, "file").s, "new", 3, 0600, NULL);
		io_faults_end(&round);
		check(&round, r, has_text(*state, "file", "new"));
		assert_true(has_text(*state, "file", "new") || has_text(*state, "file", "old"));
	}
}

/* ---- the stores of ipfs-cluster-service ---- */

static int add_pin(void *sum, const struct cid *cid, const uint8_t *value, size_t n)
{
	*(uint64_t *)sum += hash_short(value, n);
	return 0;
}

/* Sums up the pins of a store. Damage that a salvage has reported counts as an error. */
static int sum_pins(const struct gostore *store, uint64_t *ret)
{
	struct gostore_found found = { 0 };
	struct err e = { 0 };
	int r;

	*ret = 0;
	r = gostore_pins(store, add_pin, ret, &found, &e);
	assert_true(r == 0 || e.msg[0] != '\0');
	return r == 0 && found.damages > 0 ? -EBADMSG : r;
}

/* A store is read twice, so only a fault that is the same in both passes can go unnoticed. */
static void check_cut_listings(struct gostore store, uint64_t right)
{
	uint64_t sum;
	long n;
	int r;

	for (n = 0;; n++) {
		io_faults_bad_listing(n);
		r = sum_pins(&store, &sum);
		if (!io_faults_bad_listing(-1))
			break;
		if (r == 0 && sum != right)
			fail_msg("%s lacks pins if listings end after %ld entries", store.folder,
				 n);
	}
	/* If only the end of a listing fails, a salvage reports damage, and finds the pins. */
	store.salvage = true;
	io_faults_bad_listing(n - 1);
	r = sum_pins(&store, &sum);
	io_faults_bad_listing(-1);
	assert_int_equal(-EBADMSG, r);
	assert_int_not_equal(0, sum);
}

TEST(a_store_of_the_go_program_gives_all_its_pins_or_an_error)
{
	static const char *const kinds[] = { "pebble", "leveldb", "badger", "badger3", "raft" };

	assert_int_equal(0, hash_init());
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		char archive[32], *folder;
		struct path path;
		struct gostore store = { .folder = path.s, .prefix = "/c" };
		uint64_t right, sum;

		snprintf(archive, sizeof(archive), "%s-killed", kinds[i]);
		folder = answer_unpack(archive);
		path = path_in(path_in(folder, archive).s, kinds[i]);
		assert_int_equal(0, sum_pins(&store, &right));
		assert_int_not_equal(0, right);
		for (struct io_round round = { 0 }; io_faults_next(&round);) {
			int r;

			io_faults_begin(&round);
			r = sum_pins(&store, &sum);
			io_faults_end(&round);
			check(&round, r, sum == right);
		}
		check_cut_listings(store, right);
		answer_remove(folder);
	}
}

/* ---- the data folder ---- */

#define DUMPS 4

/* Returns the number of dumps, or the error that has ended their listing. */
static int count_dumps(struct backups *backups)
{
	struct backup backup = { 0 };
	int r, n = 0;

	while ((r = backups_next(backups, backup.serial, &backup)) == 0)
		n++;
	return r == -ENOENT ? n : r;
}

TEST_WITH(backups_are_all_listed_and_a_new_one_gets_a_new_number, store_fix_begin, store_fix_end)
{
	struct store_fix *fix = *state;
	const struct path folder = path_in(fix->folder, "backups");

	assert_int_equal(0, mkdir(folder.s, 0700));
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		struct store_txn *txn = store_fix_read(fix);
		struct backups *backups = NULL;
		struct backup made = { 0 };
		int listed, r;

		folder_empty(folder.s);
		for (int i = 1; i <= DUMPS; i++) {
			char name[32];

			snprintf(name, sizeof(name), "%d=dump%d.json", i, i);
			folder_put(folder.s, name, "{}\n");
		}
		io_faults_begin(&round);
		r = listed = backups_open(folder.s, 10, &backups, NULL);
		if (r == 0) {
			listed = count_dumps(backups);
			r = backups_make(backups, txn, NULL, "new.json", &made, NULL);
		}
		io_faults_end(&round);
		backups_close(backups);
		store_read_end(txn);
		check(&round, listed, listed == DUMPS);
		check(&round, r, made.serial == DUMPS + 1 && folder_has(folder.s, "5=new.json"));
	}
}

TEST_WITH(an_empty_store_is_never_complete_if_store_id_names_another, store_fix_begin,
	  store_fix_end)
{
	struct store_fix *fix = *state;

	folder_put(fix->folder, CLUSTER_STORE_ID, "0123456789abcdef0123456789abcdef /disk\n");
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		struct cluster cluster = { .opt = { .store = fix->store,
						    .config_folder = fix->folder,
						    .data_folder = fix->folder } };
		bool had_pins;
		int r;

		io_faults_begin(&round);
		had_pins = cluster_had_pins(fix->folder, fix->store);
		r = complete_new(&cluster);
		if (r == 0)
			r = cluster_complete(&cluster, NULL);
		io_faults_end(&round);
		complete_free(&cluster);
		check(&round, 0, had_pins && r < 0);
	}
}

TEST_WITH(a_data_file_that_cannot_be_looked_up_is_not_missing, store_fix_begin, store_fix_end)
{
	struct store_fix *fix = *state;
	struct io_round round = { .lasts = true };
	int r;

	io_faults_begin(&round);
	r = store_verify(&(struct store_options){ .folder = fix->folder }, STORE_WHOLE_IF_UNCLEAN,
			 &(struct store_summary){ 0 });
	io_faults_end(&round);
	assert_int_equal(-EIO, r);
}

static uint64_t add_revision(struct store_fix *fix)
{
	struct store_txn *txn = store_fix_write(fix);
	uint64_t revision;

	store_touch(txn);
	revision = store_info(txn)->revision;
	assert_int_equal(0, store_commit(txn));
	return revision;
}

/* Returns the revision of the store or copy in @folder, or 0 if it cannot be opened. */
static uint64_t revision_in(const char *folder)
{
	const struct store_options options = {
		.folder = folder, .map_size = 1u << 28, .max_readers = 1, .read_only = true
	};
	struct store_info info = { 0 };
	struct err e = { 0 };
	struct store *store;

	if (store_open_copy(&options, NULL, &store, &e) == 0) {
		store_info_read(store, &info);
		store_close(store);
	}
	return info.revision;
}

STORE_TEST(an_update_of_the_copy_saves_the_change_or_keeps_the_earlier_ones)
{
	struct store_fix *fix = *state;
	const struct path copy = path_in(fix->folder, "copy");
	struct err e = { 0 };

	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		const uint64_t saved = add_revision(fix);
		int r;

		assert_int_equal(0, store_copy_update(fix->store, copy.s, false, &e));
		add_revision(fix);
		io_faults_begin(&round);
		r = store_copy_update(fix->store, copy.s, false, &e);
		io_faults_end(&round);
		check(&round, r, revision_in(copy.s) == saved + 1);
		assert_true(revision_in(copy.s) >= saved);
	}
}

STORE_TEST(increments_that_cannot_be_read_are_not_taken_for_missing_ones)
{
	struct store_fix *fix = *state;
	const struct path copy = path_in(fix->folder, "copy"), to = path_in(fix->folder, "to");
	const struct store_options options = { .folder = to.s, .map_size = 1u << 28 };
	struct err e = { 0 };
	uint64_t revision;

	assert_int_equal(0, store_copy_update(fix->store, copy.s, false, &e));
	revision = add_revision(fix);
	assert_int_equal(0, store_copy_update(fix->store, copy.s, false, &e));
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		int r;

		unlink(path_in(to.s, "data.mdb").s);
		io_faults_begin(&round);
		r = store_replace(&options, copy.s, &e);
		io_faults_end(&round);
		check(&round, r, revision_in(to.s) == revision);
	}
}

TEST_WITH(a_list_of_peers_is_loaded_completely_or_prevents_the_start, folder_make, folder_remove)
{
	folder_put(*state, "seen", "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN 0 1\n");
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		struct buf list = BUF_INIT(4 * sizeof(struct peer_entry));
		int r;

		io_faults_begin(&round);
		r = peer_list_read(*state, "seen", &list);
		io_faults_end(&round);
		check(&round, r, list.len == sizeof(struct peer_entry));
		buf_deinit(&list);
	}
}

/* ---- raft ---- */

#define ENTRIES 3

static struct disk *open_with_entries(const char *folder)
{
	struct disk *disk;

	folder_empty(folder);
	assert_int_equal(0, disk_open(folder, &disk, NULL));
	assert_int_equal(0, model_append(disk, 1, ENTRIES));
	return disk;
}

TEST_WITH(a_raft_log_opens_with_all_its_entries_or_not_at_all, folder_make, folder_remove)
{
	for (int lacks_state = 0; lacks_state < 2; lacks_state++) {
		disk_close(open_with_entries(*state));
		if (lacks_state)
			assert_int_equal(0, unlink(path_in(*state, "state").s));
		for (struct io_round round = { 0 }; io_faults_next(&round);) {
			struct disk *disk = NULL;
			int r;

			io_faults_begin(&round);
			r = disk_open(*state, &disk, NULL);
			io_faults_end(&round);
			if (r != -EBADMSG || !lacks_state)
				check(&round, r, r == 0 && disk_last(disk) == ENTRIES);
			disk_close(disk);
			assert_true(folder_has(*state, "log-0000000000000001"));
		}
	}
}

/* The kernel reports a failed write only to the first call that waits for it. */
TEST_WITH(a_raft_snapshot_fails_with_its_first_failed_sync, folder_make, folder_remove)
{
	struct disk *disk = open_with_entries(*state);
	int r;

	io_faults_fail_sync();
	r = model_write(disk, ENTRIES, 1);
	disk_close(disk);
	assert_int_equal(-EIO, r);
}

TEST_WITH(a_raft_log_is_written_again_if_its_sync_fails_at_a_start, folder_make, folder_remove)
{
	struct disk *disk;
	struct stat st;

	disk_close(open_with_entries(*state));
	assert_int_equal(0, stat(path_in(*state, "log-0000000000000001").s, &st));
	io_faults_written();
	io_faults_fail_sync();
	assert_int_equal(-EIO, disk_open(*state, &disk, NULL));
	assert_int_equal(st.st_size, io_faults_written());
}

/* Creates the folder of a raft peer that shares it with the log of ipfs-cluster-service. */
static struct path make_raft_folder(const char *parent)
{
	const struct path folder = path_in(parent, "raft"), disk = path_in(folder.s, FOLDER_DISK);

	folder_empty(parent);
	assert_int_equal(0, path_mkdirs(disk.s, 0700, NULL));
	folder_put(folder.s, FOLDER_PEER, "identity");
	folder_put(folder.s, FOLDER_GO_LOG, "theirs");
	folder_put(disk.s, "state", "vote");
	return folder;
}

TEST_WITH(deleting_a_raft_folder_leaves_no_identity_without_its_log_and_spares_other_files,
	  folder_make, folder_remove)
{
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		const struct path folder = make_raft_folder(*state);
		int r;

		io_faults_begin(&round);
		r = folder_delete(folder.s, NULL);
		io_faults_end(&round);
		check(&round, r,
		      !folder_has(folder.s, FOLDER_PEER) && !folder_has(folder.s, FOLDER_DISK));
		assert_true(folder_has(folder.s, FOLDER_GO_LOG));
		assert_true(!folder_has(folder.s, FOLDER_PEER) ||
			    folder_has(folder.s, FOLDER_DISK "/state"));
	}
}

TEST_WITH(a_raft_folder_is_put_aside_or_there_is_an_error, folder_make, folder_remove)
{
	for (struct io_round round = { 0 }; io_faults_next(&round);) {
		const struct path folder = make_raft_folder(*state);
		int r;

		io_faults_begin(&round);
		r = folder_archive(folder.s, NULL, 3, NULL);
		io_faults_end(&round);
		check(&round, r, folder_has(*state, "raft.old.0/" FOLDER_PEER));
	}
}
