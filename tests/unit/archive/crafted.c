#include "tests/unit/archive/crafted.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "types/car.h"
#include "types/hash.h"
#include "util/path.h"

static struct path scratch;

static void must(int r)
{
	if (r < 0)
		abort();
}

void crafted_put_as(struct crafted_pack *pack, const struct cid *cid, const void *data, size_t n,
		    bool has_links)
{
	struct pack_entry entry = { .size = (uint32_t)n, .has_links = has_links, .cid = *cid };

	must(car_put_block(&pack->sections, cid, data, n));
	entry.offset = (uint32_t)(PACK_HEAD_BYTES + pack->sections.len - n);
	must(pack_index_add(&pack->index, &entry));
}

struct cid crafted_put(struct crafted_pack *pack, uint64_t codec, const void *data, size_t n)
{
	struct cid cid;

	cid_of_block(codec, data, n, &cid);
	crafted_put_as(pack, &cid, data, n, codec != CODEC_RAW);
	return cid;
}

void crafted_end(struct crafted_pack *pack)
{
	struct cid cid;

	must(pack_index_end(&pack->index));
	cid_of_block(CODEC_RAW, pack->index.data, pack->index.len, &cid);
	must(car_put_block(&pack->sections, &cid, pack->index.data, pack->index.len));
	buf_deinit(&pack->index);
}

void crafted_write_file(const char *folder, const char *name, const struct buf *bytes)
{
	const int fd = path_open_new(path_in(folder, name).s, O_WRONLY, 0600);

	must(path_write_all(fd, bytes->data, bytes->len));
	must(close(fd));
}

static int delete_entry(void *arg, int folder, const char *name)
{
	return unlinkat(folder, name, strcmp(name, "packs") == 0 ? AT_REMOVEDIR : 0);
}

static void delete_archive(const char *folder)
{
	if (path_has(folder, "packs"))
		must(path_list(path_in(folder, "packs").s, delete_entry, NULL));
	must(path_list(folder, delete_entry, NULL));
}

void crafted_write_archive(const char *folder, struct crafted_pack *pack)
{
	const struct path packs = path_in(folder, "packs");
	uint8_t digest[HASH_SHA256_BYTES];
	char name[2 * sizeof(digest) + sizeof(".car")];
	struct buf file = BUF_INIT(0);

	must(car_put_head(&file, &(struct cid){ .len = 0 }));
	must(buf_append(&file, pack->sections.data, pack->sections.len));
	hash_sha256(digest, file.data, file.len);
	strcat(sodium_bin2hex(name, sizeof(name), digest, sizeof(digest)), ".car");
	delete_archive(folder);
	must(mkdir(packs.s, 0700));
	crafted_write_file(packs.s, name, &file);
	buf_deinit(&file);
	buf_deinit(&pack->sections);
	buf_deinit(&pack->index);
}

void crafted_write_snapshot(const char *folder, const void *root, size_t n)
{
	struct buf file = BUF_INIT(0);
	struct cid cid;

	cid_of_block(CODEC_DAG_PB, root, n, &cid);
	must(car_put_head(&file, &cid));
	must(car_put_block(&file, &cid, root, n));
	crafted_write_file(folder, CRAFTED_SNAPSHOT, &file);
	buf_deinit(&file);
}

static void delete_scratch(void)
{
	delete_archive(scratch.s);
	must(rmdir(scratch.s));
}

const char *crafted_folder(void)
{
	char name[] = "archive-XXXXXX";

	if (!scratch.s[0] && (hash_init() < 0 || !mkdtemp(name) || !realpath(name, scratch.s) ||
			      atexit(delete_scratch) != 0))
		abort();
	return scratch.s;
}
