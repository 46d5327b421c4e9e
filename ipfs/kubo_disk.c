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

#define API_MAX 1024           /* bytes of the file with Kubo's address */
#define DOCUMENT_MAX (1 << 20) /* bytes of the files config and datastore_spec */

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

json_t *kubo_disk_document(const char *repository, const char *name)
{
	struct buf text = BUF_INIT(2 * DOCUMENT_MAX);
	json_t *document = NULL;

	if (path_read(path_in(repository, name).s, DOCUMENT_MAX, &text, NULL) == 0 && text.len > 0)
		document = json_loadb((const char *)text.data, text.len, 0, NULL);
	buf_wipe(&text); /* the file config contains Kubo's private key */
	return document;
}

static bool is_configured(const struct kubo_config *cfg, const char *address, size_t n)
{
	struct multiaddr parsed;

	return address && multiaddr_parse(address, n, &parsed, NULL) == 0 &&
	       multiaddr_equal(&parsed, &cfg->node_multiaddress);
}

/* Addresses.API is one address, or a list. */
static bool would_listen(const struct kubo_config *cfg, const struct path *repository)
{
	json_t *config = kubo_disk_document(repository->s, "config");
	json_t *api = json_object_get(json_object_get(config, "Addresses"), "API");
	bool found = is_configured(cfg, json_string_value(api), json_string_length(api));

	for (size_t i = 0; !found && i < json_array_size(api); i++) {
		const json_t *address = json_array_get(api, i);

		found = is_configured(cfg, json_string_value(address), json_string_length(address));
	}
	json_decref(config);
	return found;
}

enum kubo_disk kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository)
{
	const char *named = getenv("IPFS_PATH"), *home = getenv("HOME");
	uint8_t *address;
	bool matches;
	size_t n;

	if (named && *named)
		*ret_repository = path_in(named, ".");
	else if (home && *home)
		*ret_repository = path_in(home, ".ipfs");
	else
		return KUBO_DISK_NONE;
	address = read_file(ret_repository, "api", API_MAX, &n); /* it exists while Kubo runs */
	if (!address)
		return would_listen(cfg, ret_repository) ? KUBO_DISK_STOPPED : KUBO_DISK_NONE;
	matches = is_configured(cfg, (const char *)address, n);
	free(address);
	return matches ? KUBO_DISK_RUNNING : KUBO_DISK_NONE;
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

bool kubo_disk_is_own(const struct path *repository)
{
	return path_has(repository->s, "created-by-pinfs");
}

bool kubo_disk_blocks(const struct path *repository, struct path *ret)
{
	json_t *spec = kubo_disk_document(repository->s, "datastore_spec");
	const json_t *first = json_array_get(json_object_get(spec, "mounts"), 0);
	const char *name = json_string_value(json_object_get(first, "path"));
	const bool found = name && strcmp(name, "blocks") == 0;

	if (found)
		*ret = path_in(repository->s, name);
	json_decref(spec);
	return found;
}
