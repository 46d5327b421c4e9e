#include "ipfs/kubo_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ipfs/kubo_damage.h"
#include "types/cid_block.h"
#include "types/sha256_many.h"
#include "util/base_enc.h"
#include "util/clock.h"

#define LOG_AREA "kubo"
#include "util/log.h"

#define API_MAX 1024                /* bytes of the file with Kubo's address */
#define DOCUMENT_MAX (1 << 20)      /* bytes of the files config and datastore_spec */
#define READ_BACK_MAX (1 << 30)     /* bytes of a block; Kubo can be told to accept large ones */
#define GROUP_MAX (4 * SHA256_MANY) /* blocks that are hashed together */
#define BLOCK_ENDING ".data"

/* Returns a descriptor of @path, or -errno. With @is_uncached, drops the file from the page cache.
 */
static int open_file(const char *path, bool is_uncached)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	int r;

	if (fd < 0)
		return -errno;
	r = is_uncached ? -posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) : 0;
	if (r == 0)
		return fd;
	close(fd);
	return r;
}

/* Reads a whole file into *@ret, which the caller frees, and closes it. @fd is any result of
 * open_file. Returns 0, -EFBIG if the file is larger than @max, or another -errno. */
static int read_file(int fd, off_t max, uint8_t **ret, size_t *ret_n)
{
	uint8_t *data = NULL;
	struct stat st;
	int r;

	if (fd < 0)
		return fd;
	r = fstat(fd, &st) < 0 ? -errno : 0;
	if (r == 0 && st.st_size > max)
		r = -EFBIG;
	if (r != 0)
		goto out;
	data = malloc((size_t)st.st_size + 1);
	r = data ? path_read_at(fd, data, (size_t)st.st_size, 0) : -ENOMEM;
	if (r != 0)
		goto out;
	*ret = data;
	*ret_n = (size_t)st.st_size;
	data = NULL;
out:
	free(data);
	close(fd);
	return r;
}

int kubo_disk_load(const char *repository, const char *name, json_t **ret)
{
	struct buf text = BUF_INIT(2 * DOCUMENT_MAX);
	const int r = path_read(path_in(repository, name).s, DOCUMENT_MAX, &text, NULL);

	if (r == 0)
		*ret = text.len > 0 ? json_loadb((const char *)text.data, text.len, 0, NULL) : NULL;
	buf_wipe(&text); /* the file config contains Kubo's private key */
	return r;
}

json_t *kubo_disk_document(const char *repository, const char *name)
{
	json_t *document = NULL;

	kubo_disk_load(repository, name, &document);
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

bool kubo_disk_default(struct path *ret)
{
	const char *named = getenv("IPFS_PATH"), *home = getenv("HOME");

	if (named && *named)
		*ret = path_in(named, ".");
	else if (home && *home)
		*ret = path_in(home, ".ipfs");
	else
		return false;
	return true;
}

enum kubo_disk kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository)
{
	uint8_t *address = NULL;
	bool matches;
	size_t n = 0;

	if (!kubo_disk_default(ret_repository))
		return KUBO_DISK_NONE;
	/* The file exists while Kubo runs. */
	if (read_file(open_file(path_in(ret_repository->s, "api").s, false), API_MAX, &address,
		      &n) < 0)
		return would_listen(cfg, ret_repository) ? KUBO_DISK_STOPPED : KUBO_DISK_NONE;
	matches = is_configured(cfg, (const char *)address, n);
	free(address);
	return matches ? KUBO_DISK_RUNNING : KUBO_DISK_NONE;
}

/* Kubo reads its settings and its key, and then writes the file `api`. */
int64_t kubo_disk_started_ns(const struct path *repository)
{
	struct stat api;

	if (stat(path_in(repository->s, "api").s, &api) < 0)
		return INT64_MAX;
	return api.st_mtim.tv_sec * NS_PER_S + api.st_mtim.tv_nsec;
}

/* Source: go-ds-flatfs with Kubo's default, next-to-last/2. The name of a file is the multihash in
 * base32, and that of its folder the two characters before the last one. */
static int find_block_file(const struct path *repository, const struct cid *cid, struct path *ret)
{
	struct buf key = BUF_INIT(0);
	char name[NAME_MAX + sizeof("blocks/XX/")];
	size_t n;
	const uint8_t *hash = cid_multihash(cid, &n);
	int r = base32_upper_encode(&key, hash, n);

	if (r == 0 && key.len + strlen(BLOCK_ENDING) > NAME_MAX)
		r = -ENOENT;
	if (r == 0) {
		snprintf(name, sizeof(name), "blocks/%.2s/%.*s" BLOCK_ENDING,
			 (const char *)key.data + key.len - 3, (int)key.len,
			 (const char *)key.data);
		*ret = path_in(repository->s, name);
	}
	buf_deinit(&key);
	return r;
}

static int open_block(const struct path *repository, const struct cid *cid, bool is_uncached)
{
	struct path file;
	const int r = find_block_file(repository, cid, &file);

	return r < 0 ? r : open_file(file.s, is_uncached);
}

/* Works like kubo_disk_read, but leaves the hash to the caller. @fd is any result of open_block,
 * and is closed. */
static int read_unchecked(const struct path *repository, const struct cid *cid, int fd,
			  uint8_t **ret, size_t *ret_n, struct err *e)
{
	const int r = read_file(fd, KUBO_BLOCK_MAX, ret, ret_n);
	struct path file;

	/* File systems report a wrong checksum of their own as EBADMSG. */
	if (r == -EIO || r == -EBADMSG ||
	    (r == -EFBIG && find_block_file(repository, cid, &file) == 0 &&
	     kubo_disk_read_back_file(&file) == 1))
		return kubo_damage_add(cid, KUBO_DAMAGE_WRONG, e);
	return r < 0 ? err_sys(e, r, "cannot read a block in %s", repository->s) : 0;
}

int kubo_disk_read(const struct path *repository, const struct cid *cid, uint8_t **ret,
		   size_t *ret_n, struct err *e)
{
	uint8_t *data = NULL;
	size_t n = 0;
	int r = read_unchecked(repository, cid, open_block(repository, cid, false), &data, &n, e);

	if (r == 0)
		r = kubo_damage_check(cid, data, n, e);
	if (r < 0) {
		free(data);
		return r;
	}
	*ret = data;
	*ret_n = n;
	return 0;
}

int kubo_disk_read_unchecked(const struct path *repository, const struct cid *cid, uint8_t **ret,
			     size_t *ret_n)
{
	return read_file(open_block(repository, cid, false), KUBO_BLOCK_MAX, ret, ret_n);
}

int kubo_disk_compare(const struct path *repository, const struct cid *cid, const void *data,
		      size_t n)
{
	uint8_t *stored = NULL;
	size_t n_stored = 0;
	int r = read_file(open_block(repository, cid, false), KUBO_BLOCK_MAX, &stored, &n_stored);

	if (stored && (n_stored != n || memcmp(stored, data, n) != 0))
		r = -EIO;
	free(stored);
	return r;
}

int64_t kubo_disk_size(const struct path *repository, const struct cid *cid)
{
	struct path file;
	struct stat st;
	const int r = find_block_file(repository, cid, &file);

	if (r < 0)
		return r;
	return stat(file.s, &st) < 0 ? -errno : st.st_size;
}

int64_t kubo_disk_peek(const struct path *repository, const struct cid *cid, uint8_t *head,
		       size_t n)
{
	const int fd = open_block(repository, cid, false);
	struct stat st;
	int r;

	if (fd < 0)
		return fd;
	if (fstat(fd, &st) < 0)
		r = -errno;
	else
		r = path_read_at(fd, head, (uint64_t)st.st_size < n ? (size_t)st.st_size : n, 0);
	close(fd);
	return r != 0 ? r : st.st_size;
}

/* ---- the quarantine ---- */

/* Moves a damaged @file away. An empty one has nothing worth keeping. Returns 0 or -errno. */
static int move_to_quarantine(const struct path *repository, const struct path *file)
{
	const struct path folder = path_in(repository->s, KUBO_DISK_QUARANTINE);
	struct stat st;

	if (stat(file->s, &st) == 0 && st.st_size == 0)
		return unlink(file->s) < 0 ? -errno : 0;
	if (mkdir(folder.s, 0700) < 0 && errno != EEXIST)
		return -errno;
	return rename(file->s, path_in(folder.s, strrchr(file->s, '/') + 1).s) < 0 ? -errno : 0;
}

int64_t kubo_disk_damaged_size(const struct path *repository, const struct cid *cid)
{
	const struct path folder = path_in(repository->s, KUBO_DISK_QUARANTINE);
	struct path file;
	struct stat st;
	const int r = find_block_file(repository, cid, &file);

	if (r < 0)
		return r;
	if (stat(file.s, &st) < 0 && stat(path_in(folder.s, strrchr(file.s, '/') + 1).s, &st) < 0)
		return -errno;
	return st.st_size;
}

/* The file is read again under a lock, because another thread may have healed the block. */
static bool discard_file(const struct path *repository, const struct path *file)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	bool is_gone;
	int r = 0;

	if (!kubo_disk_is_own(repository))
		return false;
	pthread_mutex_lock(&lock);
	if (kubo_disk_read_back_file(file) == 1)
		r = move_to_quarantine(repository, file);
	is_gone = access(file->s, F_OK) < 0 && errno == ENOENT;
	pthread_mutex_unlock(&lock);
	if (r < 0)
		log_dbg("cannot move the damaged file %s away: %s", file->s, strerror(-r));
	return is_gone;
}

bool kubo_disk_discard(const struct path *repository, const struct cid *cid)
{
	struct path file;

	if (find_block_file(repository, cid, &file) < 0 || !discard_file(repository, &file))
		return false;
	kubo_damage_add(cid, KUBO_DAMAGE_MISSING, NULL);
	return true;
}

/* Handles a block that was found damaged. A file that stays may have been replaced by an intact
 * one. */
static int discard_or_read_again(const struct path *repository, const struct cid *cid,
				 uint8_t **ret, size_t *ret_n)
{
	return kubo_disk_discard(repository, cid)
		   ? -ENOENT
		   : kubo_disk_read(repository, cid, ret, ret_n, NULL);
}

int kubo_disk_read_or_discard(const struct path *repository, const struct cid *cid, uint8_t **ret,
			      size_t *ret_n)
{
	const int r = kubo_disk_read(repository, cid, ret, ret_n, NULL);

	return r == -EIO ? discard_or_read_again(repository, cid, ret, ret_n) : r;
}

/* ---- several blocks at once ---- */

static void read_group(const struct path *repository, struct kubo_disk_block *blocks, size_t n)
{
	struct cid_block_check checks[GROUP_MAX];
	size_t n_read = 0, n_noted = 0;
	int fds[GROUP_MAX];

	/* The disk gets all requests at once, so that their delays overlap. */
	for (size_t i = 0; i < n; i++) {
		fds[i] = open_block(repository, &blocks[i].cid, blocks[i].is_uncached);
		if (fds[i] >= 0 && n > 1)
			posix_fadvise(fds[i], 0, KUBO_BLOCK_MAX, POSIX_FADV_WILLNEED);
	}
	for (size_t i = 0; i < n; i++) {
		struct kubo_disk_block *block = &blocks[i];

		if (fds[i] == -EMFILE ||
		    fds[i] == -ENFILE) /* The earlier files are closed by now. */
			fds[i] = open_block(repository, &block->cid, block->is_uncached);
		block->data = NULL;
		block->n = 0;
		block->status =
		    read_unchecked(repository, &block->cid, fds[i], &block->data, &block->n, NULL);
		if (block->status == 0)
			checks[n_read++] =
			    (struct cid_block_check){ &block->cid, block->data, block->n };
	}
	cid_block_check_many(checks, n_read);
	for (struct kubo_disk_block *block = blocks; block < blocks + n; block++) {
		if (block->status == 0)
			block->status =
			    kubo_damage_note_check(&block->cid, checks[n_noted++].is_damaged, NULL);
		block->was_damaged = block->status == -EIO;
		if (!block->was_damaged)
			continue;
		free(block->data);
		block->data = NULL;
		block->n = 0;
		block->status =
		    discard_or_read_again(repository, &block->cid, &block->data, &block->n);
	}
}

void kubo_disk_read_many(const struct path *repository, struct kubo_disk_block *blocks, size_t n)
{
	for (size_t i = 0; i < n; i += GROUP_MAX)
		read_group(repository, blocks + i, n - i < GROUP_MAX ? n - i : GROUP_MAX);
}

/* ---- reading blocks back ---- */

/* Gives the block in the file @name a CID. Returns false if the name is not that of a block. */
static bool parse_block_name(const char *name, struct cid *ret)
{
	const char *ending = strrchr(name, '.');
	uint8_t bytes[CID_BYTES_MAX] = { 1, CODEC_RAW };
	int n;

	if (!ending || strcmp(ending, BLOCK_ENDING) != 0)
		return false;
	n = base32_decode(name, (size_t)(ending - name), bytes + 2, sizeof(bytes) - 2);
	return n > 0 && cid_from_bytes(bytes, 2 + (size_t)n, ret, NULL) == 0;
}

int kubo_disk_read_back_file(const struct path *file)
{
	const char *slash = strrchr(file->s, '/');
	uint8_t *data = NULL;
	struct cid cid;
	size_t n = 0;
	int r;

	if (!slash || !parse_block_name(slash + 1, &cid))
		return 0;
	r = read_file(open_file(file->s, true), READ_BACK_MAX, &data, &n);
	if (r == 0)
		r = cid_block_is_damaged(&cid, data, n);
	free(data);
	if (r == -EIO || r == -EBADMSG)
		return 1;
	return r == -ENOENT ? 0 : r;
}

struct walk {
	const struct path *folder;
	const atomic_bool *stop;
	struct kubo_read_back *read_back;
	int (*visit)(const struct path *path, const atomic_bool *stop,
		     struct kubo_read_back *read_back);
};

/* The folder .temp has the files that Kubo is still writing. */
static bool is_ignored(const char *name)
{
	return name[0] == '.' || strcmp(name, "lost+found") == 0;
}

static int visit_if_changed(void *arg, int folder, const char *name)
{
	const struct walk *walk = arg;
	const struct path path = path_in(walk->folder->s, name);
	struct stat st;

	if (is_ignored(name))
		return 0;
	if (atomic_load(walk->stop))
		return -ECANCELED;
	if (stat(path.s, &st) < 0)
		return errno == ENOENT ? 0 : -errno;
	return st.st_ctime >= walk->read_back->since_s
		   ? walk->visit(&path, walk->stop, walk->read_back)
		   : 0;
}

/* Calls @visit for each entry of @folder that has changed since read_back->since_s. */
static int each_changed(const struct path *folder, const atomic_bool *stop,
			struct kubo_read_back *read_back,
			int (*visit)(const struct path *path, const atomic_bool *stop,
				     struct kubo_read_back *read_back))
{
	return path_list(folder->s, visit_if_changed,
			 &(struct walk){ folder, stop, read_back, visit });
}

static int visit_file(const struct path *file, const atomic_bool *stop,
		      struct kubo_read_back *read_back)
{
	const int r = kubo_disk_read_back_file(file);

	if (r == 1 && read_back->discards_in && discard_file(read_back->discards_in, file))
		return 0;
	if (r == 1 && read_back->n_damaged++ == 0)
		read_back->first_damaged = *file;
	return r < 0 ? r : 0;
}

/* Kubo renames each block into its folder, so a folder is at least as new as its files. */
static int visit_folder(const struct path *folder, const atomic_bool *stop,
			struct kubo_read_back *read_back)
{
	const int r = each_changed(folder, stop, read_back, visit_file);

	return r == -ENOTDIR ? 0 : r;
}

int kubo_disk_read_back(const struct path *blocks, const atomic_bool *stop,
			struct kubo_read_back *read_back)
{
	read_back->n_damaged = 0;
	return each_changed(blocks, stop, read_back, visit_folder);
}

/* ---- sizes ---- */

struct listing {
	struct path blocks;
	kubo_disk_block_fn each;
	void *arg;
};

/* Returns the size of an entry of @folder, -ENOENT if Kubo has just deleted it, or another -errno.
 */
static int64_t size_of_entry(int folder, const char *name)
{
	struct stat st;

	return fstatat(folder, name, &st, 0) < 0 ? -errno : st.st_size;
}

static int list_file(void *arg, int folder, const char *name)
{
	const struct listing *listing = arg;
	struct cid cid;
	const int64_t size = parse_block_name(name, &cid) ? size_of_entry(folder, name) : -ENOENT;

	if (size < 0)
		return size == -ENOENT ? 0 : (int)size;
	return listing->each(listing->arg, &cid, (uint64_t)size);
}

static int list_folder(void *arg, int folder, const char *name)
{
	const struct listing *listing = arg;
	const int r =
	    is_ignored(name) ? 0 : path_list(path_in(listing->blocks.s, name).s, list_file, arg);

	return r == -ENOTDIR || r == -ENOENT ? 0 : r;
}

int kubo_disk_list(const struct path *repository, kubo_disk_block_fn each, void *arg)
{
	struct listing listing = { path_in(repository->s, "blocks"), each, arg };

	return path_list(listing.blocks.s, list_folder, &listing);
}

static int add_size(void *arg, int folder, const char *name)
{
	const int64_t size = size_of_entry(folder, name);

	if (size < 0)
		return size == -ENOENT ? 0 : (int)size;
	*(int64_t *)arg += size;
	return 0;
}

int64_t kubo_disk_database_size(const struct path *repository)
{
	int64_t bytes = 0;
	const int r = path_list(path_in(repository->s, "datastore").s, add_size, &bytes);

	return r < 0 && r != -ENOENT ? r : bytes;
}

/* ---- the kind of repository ---- */

bool kubo_disk_is_own(const struct path *repository)
{
	return path_has(repository->s, "created-by-pinfs");
}

int kubo_disk_noted_limit(const struct path *repository, uint64_t *ret)
{
	char digits[24] = "";
	struct buf text = BUF_INIT(0);
	const int r =
	    path_read(path_in(repository->s, "limit-by-pinfs").s, sizeof(digits) - 1, &text, NULL);

	if (r == 0 && text.len > 0)
		memcpy(digits, text.data, text.len);
	buf_deinit(&text);
	if (path_error_is_failure(r))
		return r;
	*ret = strtoull(digits, NULL, 10);
	return 0;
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

bool kubo_disk_has_default_names(const struct path *repository)
{
	json_t *spec = kubo_disk_document(repository->s, "datastore_spec");
	const json_t *first = json_array_get(json_object_get(spec, "mounts"), 0);
	const char *rule = json_string_value(json_object_get(first, "shardFunc"));
	const bool is_default = rule && strcmp(rule, "/repo/flatfs/shard/v1/next-to-last/2") == 0;

	json_decref(spec);
	return is_default;
}

/* Returns the datastore at @mountpoint in the list @mounts, or NULL. */
static const json_t *find_mount(const json_t *mounts, const char *mountpoint)
{
	for (size_t i = 0; i < json_array_size(mounts); i++) {
		const json_t *mount = json_array_get(mounts, i);
		const char *at = json_string_value(json_object_get(mount, "mountpoint"));

		if (at && strcmp(at, mountpoint) == 0)
			return mount;
	}
	return NULL;
}

bool kubo_disk_block_store(const struct path *repository, struct path *ret)
{
	json_t *spec = kubo_disk_document(repository->s, "datastore_spec");
	const json_t *mounts = json_object_get(spec, "mounts");
	const json_t *store = mounts ? find_mount(mounts, "/blocks") : spec;
	const char *name =
	    json_string_value(json_object_get(store ? store : find_mount(mounts, "/"), "path"));
	const bool found = name != NULL;

	if (found)
		*ret = name[0] == '/' ? path_in(name, ".") : path_in(repository->s, name);
	json_decref(spec);
	return found;
}
