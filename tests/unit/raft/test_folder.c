#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "consensus/raft/storage/folder.h"
#include "tests/lib/folder.h"
#include "types/hash.h"

#define RAFT "raft"
#define KEEP 3

/* *state is a folder, with or without raft/ in it. */
static char *raft_of(void **state)
{
	return path_join(*state, RAFT);
}

static void write_peer(const char *folder, uint64_t id)
{
	const struct folder_peer p = { .id = id };

	assert_int_equal(0, folder_write(folder, &p, NULL));
}

static uint64_t read_id(void **state, const char *name)
{
	char *folder = path_join(*state, name);
	struct folder_peer p = { 0 };

	assert_int_equal(0, folder_read(folder, &p, NULL));
	free(folder);
	return p.id;
}

TEST_WITH(a_peer_is_read_as_written, folder_make, folder_remove)
{
	const struct folder_peer p[] = {
		{ .id = UINT64_MAX,
		  .cluster = { 1, 0xff, 3 },
		  .voted = true,
		  .founding = { 0xa0 } },
		{ .id = 1 },
	};
	char *raft = raft_of(state);

	for (size_t i = 0; i < 2; i++) {
		struct folder_peer got;

		assert_int_equal(0, folder_write(raft, &p[i], NULL));
		assert_int_equal(0, folder_read(raft, &got, NULL));
		assert_int_equal(p[i].id, got.id);
		assert_memory_equal(p[i].cluster, got.cluster, sizeof(got.cluster));
		assert_memory_equal(p[i].founding, got.founding, sizeof(got.founding));
		assert_int_equal(p[i].voted, got.voted);
		assert_int_equal(i == 1, folder_is_blank(&got));
	}
	free(raft);
}

TEST_WITH(what_is_no_peer_is_told_from_none, folder_make, folder_remove)
{
#define ZERO "00000000000000000000000000000000"
	static const char *const broken[] = {
		"",
		"{}",
		"{\"format\": 1, \"id\": \"5\", \"cluster\": \"" ZERO "\", \"voted\": false}",
		"{\"format\": 2, \"id\": \"5\", \"cluster\": \"" ZERO
		"\", \"voted\": false, \"founding\": \"" ZERO "\"}",
		"{\"format\": 1, \"id\": \"0\", \"cluster\": \"" ZERO
		"\", \"voted\": false, \"founding\": \"" ZERO "\"}",
		"{\"format\": 1, \"id\": \"5x\", \"cluster\": \"" ZERO
		"\", \"voted\": false, \"founding\": \"" ZERO "\"}",
		"{\"format\": 1, \"id\": \"5\", \"cluster\": \"" ZERO
		"0\", \"voted\": false, \"founding\": \"" ZERO "\"}",
		"{\"format\": 1, \"id\": \"5\", \"cluster\": \"" ZERO
		"\", \"voted\": false, \"founding\": \"00\"}",
	};
	struct folder_peer p;

	assert_int_equal(-ENOENT, folder_read(*state, &p, NULL));
	for (size_t i = 0; i < sizeof(broken) / sizeof(broken[0]); i++) {
		struct err e = { 0 };

		folder_put(*state, FOLDER_PEER, broken[i]);
		if (folder_read(*state, &p, &e) != -EBADMSG || e.msg[0] == '\0')
			fail_msg("%s", broken[i]);
	}
}

/* A peer that forgot its votes must not vote again as the same server. */
TEST(a_peer_that_begins_anew_is_somebody_else)
{
	const struct peerid self = { .len = 2, .bytes = { 1, 2 } };
	struct folder_peer a, b;

	assert_int_equal(0, hash_init());
	folder_peer_new(&self, &a);
	folder_peer_new(&self, &b);
	assert_true(a.id != 0 && b.id != 0 && a.id != b.id);
	assert_true(folder_is_blank(&a));
	assert_false(a.voted);
}

TEST(a_cluster_that_goes_on_with_other_pins_is_the_same_and_later)
{
	uint8_t a[16], b[16], c[16];

	assert_int_equal(0, folder_make_epoch(NULL, UINT32_MAX - 7, a));
	assert_int_equal(0, folder_make_epoch(a, UINT32_MAX + UINT64_C(65536), b));
	assert_int_equal(0, folder_make_epoch(NULL, 1, c));
	assert_true(folder_same_cluster(a, b));
	assert_false(folder_same_epoch(a, b));
	assert_true(folder_is_later(b, a));
	assert_false(folder_is_later(a, b));
	assert_false(folder_is_later(a, a));
	assert_false(folder_same_cluster(a, c));
	assert_false(folder_is_later(c, a) || folder_is_later(a, c));
}

TEST_WITH(former_lives_are_numbered_from_the_newest, folder_make, folder_remove)
{
	char *raft = raft_of(state);

	/* the folder does not exist */
	assert_int_equal(0, folder_archive(raft, NULL, KEEP, NULL));
	assert_false(folder_has_archives(raft));
	for (unsigned i = 1; i <= KEEP + 2; i++) {
		write_peer(raft, i);
		assert_int_equal(0, folder_archive(raft, NULL, KEEP, NULL));
		assert_false(folder_has(*state, RAFT));
		assert_true(folder_has_archives(raft));
		assert_int_equal(i, read_id(state, RAFT ".old.0"));
	}
	assert_int_equal(KEEP + 1, read_id(state, RAFT ".old.1"));
	assert_int_equal(KEEP, read_id(state, RAFT ".old.2"));
	assert_false(folder_has(*state, RAFT ".old.3"));
	free(raft);
}

/* The reference's folders are deeper than ours: snapshots/ID/state.bin. */
TEST_WITH(a_life_of_the_go_peer_goes_like_ours, folder_make, folder_remove)
{
	char *raft = raft_of(state), *deep = path_join(raft, "snapshots/2-18-1700000000000");

	assert_int_equal(0, path_mkdirs(deep, 0700, NULL));
	folder_put(deep, "state.bin", "x");
	assert_int_equal(0, folder_archive(raft, NULL, 1, NULL));
	write_peer(raft, 5);
	assert_int_equal(0, folder_archive(raft, NULL, 1, NULL));
	assert_int_equal(5, read_id(state, RAFT ".old.0"));
	assert_false(folder_has(*state, RAFT ".old.1"));
	free(deep);
	free(raft);
}

TEST_WITH(a_part_can_be_put_aside_alone, folder_make, folder_remove)
{
	char *raft = raft_of(state), *disk = path_join(raft, FOLDER_DISK);

	write_peer(raft, 5);
	/* the folder does not exist */
	assert_int_equal(0, folder_archive(raft, FOLDER_DISK, KEEP, NULL));
	assert_false(folder_has_archives(raft));
	assert_int_equal(0, path_mkdirs(disk, 0700, NULL));
	folder_put(disk, "state", "x");
	assert_int_equal(0, folder_archive(raft, FOLDER_DISK, KEEP, NULL));
	assert_int_equal(5, read_id(state, RAFT));
	assert_false(folder_has(raft, FOLDER_DISK));
	assert_true(folder_has(*state, RAFT ".old.0/" FOLDER_DISK "/state"));
	free(disk);
	free(raft);
}

TEST_WITH(a_folder_can_go_without_a_backup, folder_make, folder_remove)
{
	char *raft = raft_of(state), *disk = path_join(raft, FOLDER_DISK);

	assert_int_equal(0, folder_delete(raft, NULL));
	assert_int_equal(0, path_mkdirs(disk, 0700, NULL));
	folder_put(disk, "state", "x");
	assert_int_equal(0, folder_delete(raft, NULL));
	assert_false(folder_has(*state, RAFT));
	assert_false(folder_has_archives(raft));
	free(disk);
	free(raft);
}

/* Version 0.1 used their folder. */
TEST_WITH(files_of_the_go_program_are_never_deleted, folder_make, folder_remove)
{
	char *raft = raft_of(state), *disk = path_join(raft, FOLDER_DISK);

	assert_int_equal(0, path_mkdirs(disk, 0700, NULL));
	folder_put(disk, "state", "x");
	folder_put(raft, "raft.db", "x");
	write_peer(raft, 5);
	assert_int_equal(0, folder_delete(raft, NULL));
	assert_false(folder_has(raft, FOLDER_PEER));
	assert_false(folder_has(raft, FOLDER_DISK));
	assert_true(folder_has(raft, "raft.db"));
	free(disk);
	free(raft);
}
