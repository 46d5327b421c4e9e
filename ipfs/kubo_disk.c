#include "ipfs/kubo_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/base_enc.h"

#define API_MAX 1024 /* bytes of the file with Kubo's address */

/* NULL: it cannot be read, or is larger than @max. */
static uint8_t *read_file(const struct path *folder, const char *name, off_t max, size_t *ret_n)
{
	int fd = open(path_in(folder->s, name).s, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	uint8_t *data = NULL;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (fstat(fd, &st) == 0 && st.st_size <= max)
		data = malloc((size_t)st.st_size + 1);
	if (data && path_read_at(fd, data, (size_t)st.st_size, 0) == 0) {
		*ret_n = (size_t)st.st_size;
	} else {
		free(data);
		data = NULL;
	}
	close(fd);
	return data;
}

bool kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository)
{
	const char *named = getenv("IPFS_PATH"), *home = getenv("HOME");
	struct multiaddr api;
	uint8_t *text;
	bool found;
	size_t n;

	if (named && *named)
		*ret_repository = path_in(named, ".");
	else if (home && *home)
		*ret_repository = path_in(home, ".ipfs");
	else
		return false;
	text = read_file(ret_repository, "api", API_MAX, &n); /* it exists while Kubo runs */
	found = text && multiaddr_parse((const char *)text, n, &api, NULL) == 0 &&
		multiaddr_equal(&api, &cfg->node_multiaddress);
	free(text);
	return found;
}

/* Source: go-ds-flatfs with Kubo's default, next-to-last/2. The name of a file is the multihash in
 * base32, and that of its folder the two characters before the last one. */
uint8_t *kubo_disk_read(const struct path *repository, const struct cid *cid, size_t *ret_n)
{
	uint8_t found[2 + HASH_SHA256_BYTES] = { MULTIHASH_SHA2_256, HASH_SHA256_BYTES };
	struct buf key = BUF_INIT(0);
	uint8_t *data = NULL;
	char name[128];
	size_t n;
	const uint8_t *hash = cid_multihash(cid, &n);

	if (n != sizeof(found) || memcmp(hash, found, 2) != 0)
		return NULL;
	if (base32_upper_encode(&key, hash, n) == 0) {
		snprintf(name, sizeof(name), "blocks/%.2s/%.*s.data",
			 (const char *)key.data + key.len - 3, (int)key.len,
			 (const char *)key.data);
		data = read_file(repository, name, KUBO_BLOCK_MAX, ret_n);
	}
	buf_deinit(&key);
	if (!data)
		return NULL;
	hash_sha256(found + 2, data, *ret_n);
	if (memcmp(hash, found, n) == 0)
		return data;
	free(data);
	return NULL;
}
