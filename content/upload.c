#include "content/upload.h"

#include <errno.h>
#include <stdio.h>
#include <sys/random.h>

#include "content/blocking_kubo.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/sync_failure.h"
#include "types/car.h"
#include "types/unixfs_write.h"
#include "util/clock.h"

#define FORM_TYPE "multipart/form-data; boundary="
/* Once the request runs, the buffer is sent whenever it has this many bytes. */
#define PART_BYTES ((size_t)128 << 10)
#define GC_CHECK_MS 50 /* interval of the checks for the end of a garbage collection */
#define MEMORY_MAX ((size_t)4 << 30)
/* The space for the name of a block in the final folder, which is its index in decimal. */
#define NAME_BYTES 24
/* The most links in one folder of a hold. A much larger folder would be sharded, which takes up to
 * one more block for every four links. */
#define FOLDER_LINKS ((size_t)4096)

static const char *boundary(const struct upload *upload)
{
	return upload->type + strlen(FORM_TYPE);
}

/* Begins a part of the form with the header of a CAR file. The first file has the blocks but no
 * @root, which is known only at the end. A second file can name the root. */
static int put_car(struct upload *upload, const struct cid *root)
{
	const int r =
	    buf_printf(&upload->out,
		       "%s--%s\r\nContent-Disposition: form-data; name=\"file\"; "
		       "filename=\"car\"\r\nContent-Type: application/octet-stream\r\n\r\n",
		       cid_defined(root) ? "\r\n" : "", boundary(upload));

	return r == 0 ? car_put_head(&upload->out, root) : r;
}

static int begin(struct upload *upload)
{
	static const struct cid none = { .len = 0 };
	/* The boundary is random, so that no file contains it. */
	unsigned long long random[2];

	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return -EIO;
	snprintf(upload->type, sizeof(upload->type), FORM_TYPE "%016llx%016llx", random[0],
		 random[1]);
	upload->memory.left = MEMORY_MAX;
	upload->has_repository =
	    kubo_disk_find(upload->kubo.config, &upload->repository) == KUBO_DISK_RUNNING;
	return put_car(upload, &none);
}

static void delay_gc(struct upload *upload, bool delays)
{
	if (upload->delays_gc != delays)
		upload->cluster->delay_gc(upload->cluster->arg, delays);
	upload->delays_gc = delays;
}

int64_t upload_gc_to_await(const struct content_cluster *cluster)
{
	return cluster->gc_to_await ? cluster->gc_to_await(cluster->arg) : 0;
}

/* Waits for only one collection, so that a series of them cannot keep a version from being stored.
 */
static void await_gc(struct upload *upload)
{
	const struct content_cluster *cluster = upload->cluster;
	const int64_t collection = upload_gc_to_await(cluster);

	if (collection == 0)
		return;
	cluster->note_gc_wait(cluster->arg, true);
	while (!atomic_load(upload->kubo.stop) && upload_gc_to_await(cluster) == collection) {
		uv_sleep(GC_CHECK_MS);
		atomic_store(&upload->waited_ms, clock_mono_ms());
	}
	cluster->note_gc_wait(cluster->arg, false);
}

static int start_request(struct upload *upload)
{
	if (upload->awaits_gc)
		await_gc(upload);
	return blocking_kubo_import_begin(&upload->kubo, upload->type, upload->excludes_gc);
}

/* Sends the buffered bytes, and first starts the request if it is not running. */
static int send_out(struct upload *upload)
{
	int r = upload->is_running ? 0 : start_request(upload);

	delay_gc(upload, true);
	if (r == 0) {
		r = blocking_kubo_import_send(&upload->kubo, upload->out.data, upload->out.len);
		if (r < 0) /* The request is over, and the client must be free for the next one. */
			blocking_kubo_import_end(&upload->kubo, true);
	}
	upload->is_running = r == 0;
	buf_reset(&upload->out);
	return r;
}

static int put_in_car(void *arg, const struct cid *cid, const void *data, size_t n)
{
	struct upload *upload = arg;
	const int r = car_put_block(&upload->out, cid, data, n);

	if (r < 0 || upload->out.len < (upload->is_running ? PART_BYTES : UPLOAD_FIRST_BYTES))
		return r;
	return send_out(upload);
}

/* Adds a link to the block for the final folder. The link has the raw codec, so that the hold does
 * not include the blocks to which this block refers. */
static int add_entry(struct upload *upload, const struct cid *cid, size_t n)
{
	size_t hash_len;
	const uint8_t *hash = cid_multihash(cid, &hash_len);
	uint8_t *as_raw = bump_alloc(&upload->memory, 2 + hash_len + NAME_BYTES);
	struct unixfs_entry entry = { .cid = as_raw, .cid_len = 2 + hash_len, .size = n };
	char *name;

	if (!as_raw)
		return upload->memory.err;
	as_raw[0] = 1;
	as_raw[1] = CODEC_RAW;
	memcpy(as_raw + 2, hash, hash_len);
	entry.name = name = (char *)as_raw + entry.cid_len;
	entry.name_len =
	    (size_t)snprintf(name, NAME_BYTES, "%zu", upload->entries.len / sizeof(entry));
	return buf_append(&upload->entries, &entry, sizeof(entry));
}

/* Gives Kubo the right bytes of a block. Kubo does not write a block that its cache lists as
 * present. A read that fails corrects the cache, but one that finds wrong bytes fills it.
 * @is_in_place says that Kubo is known to have such bytes. */
static int heal_block(struct upload *upload, const struct cid *cid, const void *data, size_t n,
		      bool is_in_place)
{
	struct blocking_kubo kubo; /* The client of the upload may be busy with its request. */
	int r = blocking_kubo_init(&kubo, upload->kubo.config, upload->kubo.stop);

	if (r < 0)
		return err_sys(&upload->kubo.error, r, "cannot ask Kubo");
	if (!is_in_place)
		blocking_kubo_get_block(&kubo, cid, NULL);
	r = blocking_kubo_put_block(&kubo, cid, data, n);
	if (r == 0)
		r = blocking_kubo_get_block(&kubo, cid, NULL);
	if (r < 0)
		upload->kubo.error = kubo.error;
	blocking_kubo_deinit(&kubo);
	return r;
}

/* Heals the block if a read or a check has found it bad, or if its file has other bytes, as after a
 * power failure during an upload. */
static int heal_if_damaged(struct upload *upload, const struct cid *cid, const void *data, size_t n)
{
	const struct content_cluster *cluster = upload->cluster;
	const struct path *repository = &upload->repository;
	struct hole_facts hole = { .was_present = false };

	upload->fills_hole |= cluster->find_hole && cluster->find_hole(cluster->arg, cid, &hole);
	if (upload->has_repository && kubo_disk_compare(repository, cid, data, n) == -EIO)
		return heal_block(upload, cid, data, n, !kubo_disk_discard(repository, cid));
	return hole.was_present || kubo_damage_find(cid, NULL) < 0
		   ? heal_block(upload, cid, data, n, false)
		   : 0;
}

int upload_block(struct upload *upload, const struct cid *cid, const void *data, size_t n)
{
	int r = sync_failure_check(&upload->kubo.error);

	if (r == 0 && upload->entries.len == 0)
		r = begin(upload);
	if (r == 0)
		r = heal_if_damaged(upload, cid, data, n);
	if (r == 0)
		r = add_entry(upload, cid, n);
	return r < 0 ? r : put_in_car(upload, cid, data, n);
}

int upload_keep_block(struct upload *upload, const struct cid *cid, size_t n)
{
	const int r = upload->entries.len == 0 ? begin(upload) : 0;

	return r < 0 ? r : add_entry(upload, cid, n);
}

/* Puts the entries into folders of FOLDER_LINKS, and replaces them by the entries of those folders,
 * which take over the first names. */
static int group_entries(struct upload *upload, const struct unixfs *attr)
{
	struct unixfs_entry *entries = (void *)upload->entries.data, *group = entries;
	const size_t n = upload->entries.len / sizeof(*entries);

	for (size_t first = 0; first < n; first += FOLDER_LINKS, group++) {
		const size_t links = n - first < FOLDER_LINKS ? n - first : FOLDER_LINKS;
		struct cid *cid = bump_alloc(&upload->memory, sizeof(*cid));
		uint64_t size;
		int r;

		if (!cid)
			return upload->memory.err;
		r = unixfs_write_folder(entries + first, links, attr, put_in_car, upload, cid,
					&size);
		if (r < 0)
			return r;
		group->cid = cid->bytes;
		group->cid_len = cid->len;
		group->size = size;
	}
	upload->entries.len = (size_t)(group - entries) * sizeof(*entries);
	return 0;
}

/* Adds the folder of all blocks. @time_ns makes it and its subfolders differ from those of other
 * uploads, of which Kubo may have damaged copies. Returns 1 with its CID in @ret, or 0 if there are
 * no blocks. */
static int add_root_folder(struct upload *upload, int64_t time_ns, struct cid *ret)
{
	const struct unixfs attr = { .has_time = true, .mtime_ns = time_ns };
	uint64_t size;
	int r;

	if (upload->entries.len == 0)
		return 0;
	while (upload->entries.len > FOLDER_LINKS * sizeof(struct unixfs_entry)) {
		r = group_entries(upload, &attr);
		if (r < 0)
			return r;
	}
	r = unixfs_write_folder((const struct unixfs_entry *)(void *)upload->entries.data,
				upload->entries.len / sizeof(struct unixfs_entry), &attr,
				put_in_car, upload, ret, &size);
	if (r == 0 && upload->excludes_gc)
		r = put_car(upload, ret);
	return r < 0 ? r : 1;
}

/* Returns when Kubo has stored all blocks, which it does while the hold is being recorded. Kubo
 * pins nothing before the closing delimiter of the form. */
static int finish_request(struct upload *upload)
{
	int r = send_out(upload);

	if (r < 0)
		return r;
	upload->cluster->await_holds(upload->cluster->arg);
	r = buf_printf(&upload->out, "\r\n--%s--\r\n", boundary(upload));
	if (r == 0)
		r = send_out(upload);
	if (r < 0)
		return r;
	upload->is_running = false;
	return blocking_kubo_import_end(&upload->kubo, false);
}

static void report_filled_holes(struct upload *upload)
{
	if (upload->fills_hole)
		upload->cluster->retry_holes(upload->cluster->arg);
	upload->fills_hole = false;
}

int upload_commit(struct upload *upload, bool syncs, struct hold *ret)
{
	const struct content_cluster *cluster = upload->cluster;
	struct cid held;
	int r = add_root_folder(upload, clock_now_ns(), &held);

	if (r != 1)
		return r;
	cluster->hold(cluster->arg, &held);
	memcpy(ret->cid, held.bytes, sizeof(ret->cid));
	r = finish_request(upload);
	report_filled_holes(upload);
	if (r == 0 && !upload->excludes_gc)
		r = blocking_kubo_pin_unless_busy(&upload->kubo, &held);
	if (r == -ENOENT) /* A collection has taken the hold, which upload_check_hold reports. */
		r = 0;
	if (r == 0 && syncs)
		r = blocking_kubo_sync(&upload->kubo);
	if (r < 0)
		cluster->release(cluster->arg, &held);
	return r < 0 ? r : 1;
}

int upload_check_hold(struct blocking_kubo *kubo, const struct hold *hold)
{
	struct cid cid;
	int r;

	hold_cid(hold, &cid);
	r = blocking_kubo_pin_unless_busy(kubo, &cid);
	if (r == 0)
		r = blocking_kubo_walk(kubo, KUBO_WALK_CHECK_UNTIL_BAD, &cid, NULL, 0);
	return r == -EIO ? -ENOENT : r;
}

void upload_reset(struct upload *upload)
{
	if (upload->is_running)
		blocking_kubo_import_end(&upload->kubo, true);
	upload->is_running = false;
	upload->kubo.error.code = 0;
	report_filled_holes(upload); /* heal_block does not wait for the commit. */
	buf_deinit(&upload->out);
	buf_deinit(&upload->entries);
	delay_gc(upload, false);
	bump_free_all(upload->memory.chunks);
	upload->memory = (struct bump){ 0 };
}
