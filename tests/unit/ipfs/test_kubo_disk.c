#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <sys/resource.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "tests/lib/folder.h"
#include "util/base_enc.h"

/* As Kubo 0.40.1 has stored "block one". */
#define SHARD "blocks/RA"
#define NAME "/CIQLOJM5YORGWZG4FECH5XBNAFXJOUOFBLRWLDRIOAHJUQK2FFXCRAA.data"
#define BLOCK SHARD NAME
#define CID_V0 "QmafaaxP3mDvjCyntePkP9DacACCTMRk4NLVikXU9yZJpw"
#define CID_V1 "bafkreifxewo4hitlmtocsbd63qwqc3uxkhcqvy3fryuhadu2ifncs3riqa"
#define CID_BLAKE2 "bafk2bzacebh4bhwtmdqo2whyk4h3eytuxhycnd3qnqn6s75awguepmllaun3w"
#define API "/ip4/127.0.0.1/tcp/5001"

static enum kubo_disk find(struct path *ret)
{
	struct kubo_config cfg = { 0 };

	assert_int_equal(0, multiaddr_parse(API, strlen(API), &cfg.node_multiaddress, NULL));
	return kubo_disk_find(&cfg, ret);
}

static bool has_block(const char *folder, const char *text)
{
	const struct path repository = path_in(folder, ".");
	struct cid cid;
	uint8_t *data;
	size_t n;

	assert_int_equal(0, cid_parse(text, strlen(text), &cid, NULL));
	if (kubo_disk_read(&repository, &cid, &data, &n, NULL) < 0)
		return false;
	assert_int_equal(strlen("block one"), n);
	assert_memory_equal("block one", data, n);
	free(data);
	return true;
}

static void put_block(const char *folder, const char *text)
{
	assert_int_equal(0, path_mkdirs(path_in(folder, SHARD).s, 0700, NULL));
	folder_put(folder, BLOCK, text);
}

TEST_WITH(a_repository_counts_while_its_kubo_runs_at_the_configured_address, folder_make,
	  folder_remove)
{
	struct path found;

	setenv("IPFS_PATH", *state, 1);
	assert_int_equal(KUBO_DISK_NONE, find(&found));
	folder_put(*state, "api", "");
	assert_int_equal(KUBO_DISK_NONE, find(&found));
	folder_put(*state, "api", "/ip4/127.0.0.1/tcp/5002");
	assert_int_equal(KUBO_DISK_NONE, find(&found));
	folder_put(*state, "api", API);
	assert_int_equal(KUBO_DISK_RUNNING, find(&found));
	assert_true(folder_has(found.s, "api"));
}

TEST_WITH(a_repository_counts_while_its_kubo_is_stopped_if_that_would_have_the_configured_address,
	  folder_make, folder_remove)
{
	struct path found;

	setenv("IPFS_PATH", *state, 1);
	folder_put(*state, "config", "{\"Addresses\": {\"API\": \"/ip4/127.0.0.1/tcp/5002\"}}");
	assert_int_equal(KUBO_DISK_NONE, find(&found));
	folder_put(*state, "config", "{\"Addresses\": ");
	assert_int_equal(KUBO_DISK_NONE, find(&found));
	folder_put(*state, "config", "{\"Addresses\": {\"API\": [7, \"\", \"" API "\"]}}");
	assert_int_equal(KUBO_DISK_STOPPED, find(&found));
	folder_put(*state, "config", "{\"Addresses\": {\"API\": \"" API "\"}}");
	assert_int_equal(KUBO_DISK_STOPPED, find(&found));
	folder_put(*state, "api", "/ip4/127.0.0.1/tcp/5002");
	assert_int_equal(KUBO_DISK_NONE, find(&found));
}

TEST_WITH(without_ipfs_path_the_repository_is_in_the_home_folder, folder_make, folder_remove)
{
	const struct path repository = path_in(*state, ".ipfs");
	struct path found;

	assert_int_equal(0, mkdir(repository.s, 0700));
	folder_put(repository.s, "api", API);
	unsetenv("IPFS_PATH");
	unsetenv("HOME");
	assert_int_equal(KUBO_DISK_NONE, find(&found));
	setenv("HOME", *state, 1);
	assert_int_equal(KUBO_DISK_RUNNING, find(&found));
	assert_string_equal(repository.s, found.s);
	setenv("IPFS_PATH", *state, 1);
	assert_int_equal(KUBO_DISK_NONE, find(&found));
}

TEST_WITH(a_block_is_found_by_its_hash, folder_make, folder_remove)
{
	assert_false(has_block(*state, CID_V1));
	put_block(*state, "block one");
	assert_true(has_block(*state, CID_V0));
	assert_true(has_block(*state, CID_V1));
	assert_false(has_block(*state, CID_BLAKE2));
}

TEST_WITH(a_file_with_other_bytes_is_no_block, folder_make, folder_remove)
{
	const struct path file = path_in(*state, BLOCK);

	put_block(*state, "block two");
	assert_false(has_block(*state, CID_V1));
	put_block(*state, "");
	assert_false(has_block(*state, CID_V1));
	assert_int_equal(0, unlink(file.s));
	assert_int_equal(0, mkfifo(file.s, 0600));
	assert_false(has_block(*state, CID_V1));
}

/* ---- the quarantine ---- */

static struct cid block_cid(void)
{
	struct cid cid;

	assert_int_equal(0, cid_parse(CID_V1, strlen(CID_V1), &cid, NULL));
	return cid;
}

static int read_or_discard(const char *folder)
{
	const struct path repository = path_in(folder, ".");
	const struct cid cid = block_cid();
	uint8_t *data = NULL;
	size_t n;
	const int r = kubo_disk_read_or_discard(&repository, &cid, &data, &n);

	free(data);
	return r;
}

static int make_own_repository(void **state)
{
	assert_int_equal(0, folder_make(state));
	folder_put(*state, "created-by-pinfs", "");
	return 0;
}

TEST_WITH(a_damaged_file_is_moved_only_in_a_repository_that_pinfs_has_created, folder_make,
	  folder_remove)
{
	char *kept;

	put_block(*state, "block two");
	assert_int_equal(-EIO, read_or_discard(*state));
	assert_true(folder_has(*state, BLOCK));
	assert_int_equal(1, kubo_damage_counts().wrong);

	folder_put(*state, "created-by-pinfs", "");
	assert_int_equal(-ENOENT, read_or_discard(*state));
	assert_false(folder_has(*state, BLOCK));
	assert_true(kubo_damage_counts().wrong == 0 && kubo_damage_counts().missing == 1);
	kept = folder_get(*state, KUBO_DISK_QUARANTINE NAME);
	assert_string_equal("block two", kept);
	free(kept);
}

TEST_WITH(an_intact_file_is_never_moved, make_own_repository, folder_remove)
{
	const struct path repository = path_in(*state, ".");
	const struct cid cid = block_cid();

	put_block(*state, "block one");
	kubo_damage_add(&cid, KUBO_DAMAGE_WRONG, NULL);
	assert_false(kubo_disk_discard(&repository, &cid));
	assert_int_equal(0, read_or_discard(*state));
	assert_int_equal(0, kubo_damage_find(&cid, NULL));
	assert_false(folder_has(*state, KUBO_DISK_QUARANTINE));
}

TEST_WITH(an_empty_file_is_deleted_and_replaces_nothing_in_the_quarantine, make_own_repository,
	  folder_remove)
{
	put_block(*state, "");
	assert_int_equal(-ENOENT, read_or_discard(*state));
	assert_false(folder_has(*state, BLOCK) || folder_has(*state, KUBO_DISK_QUARANTINE NAME));
}

TEST_WITH(a_file_that_cannot_be_moved_stays_damaged, make_own_repository, folder_remove)
{
	put_block(*state, "block two");
	folder_put(*state, KUBO_DISK_QUARANTINE, "a file in place of the folder");
	assert_int_equal(-EIO, read_or_discard(*state));
	assert_true(folder_has(*state, BLOCK));
}

TEST_WITH(reading_back_discards_damaged_files_and_skips_the_quarantine, make_own_repository,
	  folder_remove)
{
	static const atomic_bool never;
	const struct path repository = path_in(*state, "."), blocks = path_in(*state, "blocks");
	struct kubo_read_back counting = { 0 }, discarding = { .discards_in = &repository };

	put_block(*state, "block two");
	assert_int_equal(0, kubo_disk_read_back(&blocks, &never, &counting));
	assert_int_equal(1, counting.n_damaged);
	assert_int_equal(0, kubo_disk_read_back(&blocks, &never, &discarding));
	assert_true(folder_has(*state, KUBO_DISK_QUARANTINE NAME));
	assert_int_equal(0, kubo_disk_read_back(&blocks, &never, &counting));
	assert_int_equal(0, counting.n_damaged + discarding.n_damaged);
}

/* ---- several blocks at once ---- */

#define MANY 100

enum file_state {
	INTACT,
	DAMAGED,
	ABSENT,
	FILE_STATES
};

static void put_file_of(const char *folder, const struct cid *cid, const char *text)
{
	struct buf key = BUF_INIT(0);
	char shard[16], name[128];
	size_t n;
	const uint8_t *hash = cid_multihash(cid, &n);

	assert_int_equal(0, base32_upper_encode(&key, hash, n));
	snprintf(shard, sizeof(shard), "blocks/%.2s", (const char *)key.data + key.len - 3);
	snprintf(name, sizeof(name), "%s/%.*s.data", shard, (int)key.len, (const char *)key.data);
	assert_int_equal(0, path_mkdirs(path_in(folder, shard).s, 0700, NULL));
	folder_put(folder, name, text);
	buf_deinit(&key);
}

static void read_many(const char *folder, int status_of_damaged)
{
	static struct kubo_disk_block blocks[MANY];
	const int expected[FILE_STATES] = { [DAMAGED] = status_of_damaged, [ABSENT] = -ENOENT };
	const struct path repository = path_in(folder, ".");
	char texts[MANY][32];

	for (size_t i = 0; i < MANY; i++) {
		snprintf(texts[i], sizeof(texts[i]), "block %zu", i);
		cid_of_block(CODEC_RAW, texts[i], strlen(texts[i]), &blocks[i].cid);
		if (i == DAMAGED)
			assert_int_equal(
			    0, cid_parse(CID_BLAKE2, strlen(CID_BLAKE2), &blocks[i].cid, NULL));
		if (i % FILE_STATES != ABSENT)
			put_file_of(folder, &blocks[i].cid,
				    i % FILE_STATES == INTACT ? texts[i] : "wrong");
	}
	kubo_damage_add(&blocks[INTACT].cid, KUBO_DAMAGE_WRONG, NULL);
	kubo_disk_read_many(&repository, blocks, MANY);
	for (size_t i = 0; i < MANY; i++) {
		assert_int_equal(expected[i % FILE_STATES], blocks[i].status);
		assert_int_equal(i % FILE_STATES == DAMAGED, blocks[i].was_damaged);
		assert_int_equal(i % FILE_STATES == DAMAGED,
				 kubo_damage_find(&blocks[i].cid, NULL) < 0);
		if (i % FILE_STATES == INTACT) {
			assert_int_equal(strlen(texts[i]), blocks[i].n);
			assert_memory_equal(texts[i], blocks[i].data, blocks[i].n);
		} else {
			assert_null(blocks[i].data);
		}
		free(blocks[i].data);
		kubo_damage_forget(&blocks[i].cid);
	}
}

TEST_WITH(each_of_many_blocks_gets_the_result_that_it_would_get_alone, folder_make, folder_remove)
{
	read_many(*state, -EIO);
	folder_put(*state, "created-by-pinfs", "");
	read_many(*state, -ENOENT);
}

TEST_WITH(many_blocks_are_read_with_few_free_descriptors, folder_make, folder_remove)
{
	const int first_free = dup(STDOUT_FILENO);
	struct rlimit usual;

	assert_int_equal(0, close(first_free));
	assert_int_equal(0, getrlimit(RLIMIT_NOFILE, &usual));
	assert_int_equal(0, setrlimit(RLIMIT_NOFILE,
				      &(struct rlimit){ (rlim_t)first_free + 8, usual.rlim_max }));
	read_many(*state, -EIO);
	assert_int_equal(0, setrlimit(RLIMIT_NOFILE, &usual));
}
