/*
 * Reads blocks directly from the files of Kubo's repository, if it is on this machine and readable.
 * That is several times as fast as the RPC
 * (docs/dev/decisions/0024-blocks-are-read-from-the-files-of-kubo.md), and also works while Kubo is
 * stopped. After any failure, callers fall back to the RPC.
 *
 * Kubo fetches a block only if it has no file for it. So a damaged file is moved to the folder
 * KUBO_DISK_QUARANTINE, but only in a repository that pinfs has created. Nothing else is changed.
 *
 * Any thread may call the functions, which wait for the disk.
 */
#pragma once

#include <jansson.h>
#include <stdatomic.h>

#include "ipfs/kubo.h"
#include "util/path.h"

/* The folder for damaged files, below the repository. Kubo ignores names that begin with a dot. */
#define KUBO_DISK_QUARANTINE "blocks/.damaged"

/* Whether a local repository belongs to the Kubo at the configured address. */
enum kubo_disk {
	/* No matching repository was found. */
	KUBO_DISK_NONE,
	/* The Kubo of this repository runs at the configured address. */
	KUBO_DISK_RUNNING,
	/* The repository's file `config` names the configured address, but its Kubo is stopped. So
	 * the match is uncertain: another Kubo, for example in a container, may be using the
	 * address. */
	KUBO_DISK_STOPPED,
};

/* Sets *@ret to the repository that the command `ipfs` would use: $IPFS_PATH or ~/.ipfs. Returns
 * false if neither IPFS_PATH nor HOME is set. */
bool kubo_disk_default(struct path *ret);

/* Sets *@ret_repository as kubo_disk_default does. The result tells whether that repository belongs
 * to the Kubo at the address in @cfg, and whether that Kubo is running. */
enum kubo_disk kubo_disk_find(const struct kubo_config *cfg, struct path *ret_repository);

/* Returns the Unix time at which the Kubo of @repository has started, or INT64_MAX if it is
 * stopped. */
int64_t kubo_disk_started_ns(const struct path *repository);

/* Reads and parses the JSON file @name in the folder @repository. Returns the JSON value, which the
 * caller releases with json_decref, or NULL if the file cannot be read. */
json_t *kubo_disk_document(const char *repository, const char *name);

/* Does the same as kubo_disk_document, but returns 0, or -errno if the file cannot be read. *@ret
 * is NULL if the file is not JSON. */
int kubo_disk_load(const char *repository, const char *name, json_t **ret);

/* Reads the block @cid, and checks its hash. The caller frees *@ret, which has *@ret_n bytes.
 * Returns 0, -ENOENT if no file has the block, -EIO if it is damaged (kubo_damage.h), or another
 * -errno. */
int kubo_disk_read(const struct path *repository, const struct cid *cid, uint8_t **ret,
		   size_t *ret_n, struct err *e);

/* Does the same without checking the hash, for a caller to which wrong bytes do no harm. */
int kubo_disk_read_unchecked(const struct path *repository, const struct cid *cid, uint8_t **ret,
			     size_t *ret_n);

/* Moves the file of the block @cid to the quarantine if it is damaged, and pinfs has created the
 * repository. Returns whether the file is gone. */
bool kubo_disk_discard(const struct path *repository, const struct cid *cid);

/* Does the same as kubo_disk_read, but discards a damaged file if it may, and then returns
 * -ENOENT. */
int kubo_disk_read_or_discard(const struct path *repository, const struct cid *cid, uint8_t **ret,
			      size_t *ret_n);

/* A block for kubo_disk_read_many. The caller sets the first two fields, and frees @data. */
struct kubo_disk_block {
	struct cid cid;
	/* The file is first dropped from the page cache, which can show bytes that the disk has
	 * lost. Only a synced file is dropped. */
	bool is_uncached;

	int status;
	bool was_damaged; /* Its file had wrong bytes, and may have been discarded. */
	uint8_t *data;    /* NULL unless @status is 0 */
	size_t n;
};

/* Does the same as kubo_disk_read_or_discard for each of the @n blocks, but hashes them together.
 * That is fastest for a multiple of SHA256_MANY blocks (types/sha256_many.h). */
void kubo_disk_read_many(const struct path *repository, struct kubo_disk_block *blocks, size_t n);

/* Returns the size of the file of the block @cid, or -errno. */
int64_t kubo_disk_size(const struct path *repository, const struct cid *cid);

/* Does the same as kubo_disk_size, and copies the first @n bytes of the file, or all if it is
 * shorter, to @head. They are not checked. */
int64_t kubo_disk_peek(const struct path *repository, const struct cid *cid, uint8_t *head,
		       size_t n);

/* Receives a block, which has the raw codec in @cid, and the size of its file. A result other than
 * 0 ends the listing. */
typedef int (*kubo_disk_block_fn)(void *arg, const struct cid *cid, uint64_t bytes);

/* Calls @each for all blocks of the repository. Returns 0, the result of @each, or -errno. */
int kubo_disk_list(const struct path *repository, kubo_disk_block_fn each, void *arg);

/* Returns the bytes of Kubo's database, which has its pins, or -errno. */
int64_t kubo_disk_database_size(const struct path *repository);

/* Does the same as kubo_disk_size for a damaged block, whose file may be in the quarantine. */
int64_t kubo_disk_damaged_size(const struct path *repository, const struct cid *cid);

/* Compares the file of the block @cid with the @n bytes that it must have. Returns 0 if they are
 * equal, -EIO if not, -ENOENT if there is no such file, or another -errno. */
int kubo_disk_compare(const struct path *repository, const struct cid *cid, const void *data,
		      size_t n);

/* The range and the result of kubo_disk_read_back. */
struct kubo_read_back {
	int64_t since_s; /* Files that have not changed since this Unix time are skipped. */
	/* The repository in which damaged files are discarded, or NULL to count them. */
	const struct path *discards_in;
	uint64_t n_damaged;
	struct path first_damaged;
};

/* Reads the block in @file from the disk itself, not from the page cache, and hashes it. The file
 * must have been synced. Returns 1 if the block is damaged, 0 if it is intact or the file is gone,
 * or -errno. */
int kubo_disk_read_back_file(const struct path *file);

/* Calls kubo_disk_read_back_file for the new files below the folder @blocks (kubo_disk_blocks), and
 * counts the damaged ones. Returns 0, -ECANCELED once *@stop is set, or another -errno. */
int kubo_disk_read_back(const struct path *blocks, const atomic_bool *stop,
			struct kubo_read_back *read_back);

/* Returns whether the repository was created by pinfs-kubo, the script that installs and runs Kubo
 * for pinfs. The script marks such a repository with the file created-by-pinfs. */
bool kubo_disk_is_own(const struct path *repository);

/* Reads the value of Datastore.StorageMax that pinfs-kubo has noted in the file limit-by-pinfs.
 * *@ret is 0 if that file is missing or has no such number. Returns 0 or -errno. */
int kubo_disk_noted_limit(const struct path *repository, uint64_t *ret);

/* Stores the path of the folder with the block files in @ret. Only Kubo's default layout is
 * supported, in which that folder is blocks/ in the repository. Returns false if the repository has
 * another layout. */
bool kubo_disk_blocks(const struct path *repository, struct path *ret);

/* Returns whether the files below blocks/ have their default names, which this module needs to find
 * them. */
bool kubo_disk_has_default_names(const struct path *repository);

/* Stores the path of the datastore that has the blocks in @ret, with any layout of the repository.
 * Returns false if that datastore has no folder, as with a plugin for S3, or is unknown. */
bool kubo_disk_block_store(const struct path *repository, struct path *ret);
