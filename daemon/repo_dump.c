#include "daemon/repo_dump.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "daemon/wear.h"
#include "ipfs/kubo_disk.h"
#include "store/bulk.h"
#include "store/copy.h"
#include "store/export.h"
#include "store/pinset_check.h"
#include "tracker/space/room.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/disk_space.h"
#include "util/timer.h"

#define LOG_AREA "store"
#include "util/log.h"

#define PAUSE_MS timer_ms("repo_dump_pause", 60000) /* The shortest pause after a write. */
#define AT_STOP_BYTES_MAX 8000000 /* A slow disk writes this much in about a second. */

/* ---- names ---- */

bool repo_dump_folder(const struct kubo_config *kubo, struct path *ret)
{
	size_t n;

	if (kubo_disk_find(kubo, ret) == KUBO_DISK_NONE || !kubo_disk_is_own(ret))
		return false;
	n = strlen(ret->s);
	if (n > 2 && strcmp(ret->s + n - 2, "/.") == 0) /* Messages show the path. */
		ret->s[n - 2] = '\0';
	return true;
}

int repo_dump_name(struct store *store, char ret[REPO_DUMP_NAME_MAX])
{
	uint8_t id[STORE_ID_BYTES];
	const int r = store_id(store, id);

	if (r < 0)
		return r;
	snprintf(ret, REPO_DUMP_NAME_MAX, REPO_DUMP_PREFIX "%02x%02x%02x%02x" REPO_DUMP_SUFFIX,
		 id[0], id[1], id[2], id[3]);
	return 0;
}

/* ---- writing ---- */

/* Renames the dump @file, whose last change has the time @changed_ns, so that it is not replaced.
 */
static int set_aside(const char *file, int64_t changed_ns)
{
	char renamed[sizeof(struct path) + REPO_DUMP_NAME_MAX];

	snprintf(renamed, sizeof(renamed), "%.*s-%lld" REPO_DUMP_SUFFIX,
		 (int)(strlen(file) - strlen(REPO_DUMP_SUFFIX)), file,
		 (long long)(changed_ns / NS_PER_S));
	if (rename(file, renamed) < 0)
		return -errno;
	log_warn(
	    "this peer has started with a pinset that is older than its last dump, as after a "
	    "restore from a backup. That dump may have pins that this peer lacks, so it is kept "
	    "as %s",
	    renamed);
	return 0;
}

/* Sets *@ret to the dump of this store in @folder. The first call examines the file that an earlier
 * run may have left, and sets dump->saved_ns if it has the pinset of the start. Returns 0 or
 * -errno. */
static int claim_file(struct repo_dump *dump, const char *folder, struct path *ret)
{
	char name[REPO_DUMP_NAME_MAX];
	int64_t changed_ns;
	struct stat st;
	int r = repo_dump_name(dump->store, name);

	if (r < 0)
		return r;
	*ret = path_in(folder, name);
	if (dump->has_checked)
		return 0;
	if (stat(ret->s, &st) < 0) {
		dump->has_checked = errno == ENOENT;
		return dump->has_checked ? 0 : -errno;
	}
	changed_ns = clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	if (changed_ns == dump->opened.changed_ns &&
	    (uint64_t)st.st_size == dump->opened.export_bytes)
		dump->saved_ns = changed_ns;
	r = changed_ns > dump->opened.changed_ns ? set_aside(ret->s, changed_ns) : 0;
	dump->has_checked = r == 0;
	return r;
}

/* Returns 0 if the disk stays above its floor after @bytes were written, -ENOSPC if not, or -errno.
 */
static int check_space(const char *folder, uint64_t bytes)
{
	struct room room = { 0 };
	struct statvfs disk;

	if (statvfs(folder, &disk) < 0)
		return -errno;
	room.disk_size = (uint64_t)disk.f_blocks * disk.f_frsize;
	room.disk_free = (uint64_t)disk.f_bavail * disk.f_frsize;
	return room.disk_size > 0 && room.disk_free < room_floor(&room) + bytes ? -ENOSPC : 0;
}

/* Writes the pinset to @fd, without syncing it. Returns 0, -EINPROGRESS if the pinset is empty or
 * in the middle of an import, or another -errno. */
static int write_pins(struct repo_dump *dump, int fd, int64_t *ret_changed_ns)
{
	struct bulk_progress progress;
	struct store_txn *txn;
	int r = store_read(dump->store, &txn);

	if (r < 0)
		return r;
	if (store_info(txn)->pins == 0 || bulk_progress_get(txn, &progress) == 0)
		r = -EINPROGRESS;
	else
		r = export_write(txn, fd, &dump->abort);
	if (r == 0)
		*ret_changed_ns = store_info(txn)->changed_ns;
	store_read_end(txn);
	return r;
}

/* Replaces @file in @folder atomically by a dump of about @bytes, and sets the pause that this
 * write requires. Returns 0 or -errno. */
static int replace_file(struct repo_dump *dump, const char *folder, const char *file,
			uint64_t bytes)
{
	char temporary[sizeof(struct path) + sizeof(".new")];
	int64_t changed_ns = 0;
	int fd, r;

	snprintf(temporary, sizeof(temporary), "%s.new", file);
	unlink(temporary); /* A crash may have left the file, which takes space. */
	r = check_space(folder, bytes);
	if (r < 0)
		return r;
	fd = path_open_new(temporary, O_WRONLY, 0600);
	if (fd < 0)
		return fd;
	r = write_pins(dump, fd, &changed_ns);
	dump->pause_ms = r == -EINPROGRESS ? 0 : wear_pause_ms(PAUSE_MS, bytes);
	if (r < 0)
		goto out;
	r = path_set_mtime(fd, changed_ns);
	if (r < 0)
		goto out;
	if (fsync(fd) < 0 || rename(temporary, file) < 0) {
		r = -errno;
		goto out;
	}
	r = path_fsync_dir(folder);
	if (r == 0)
		dump->saved_ns = changed_ns;
out:
	close(fd);
	if (r < 0)
		unlink(temporary);
	return r;
}

/* Brings the dump in @folder up to date. Returns 0 or -errno. */
static int update_in(struct repo_dump *dump, const char *folder)
{
	struct store_info info;
	struct path file;
	int r = claim_file(dump, folder, &file);

	if (r < 0)
		return r;
	r = store_info_read(dump->store, &info);
	if (r < 0)
		return r;
	if (dump->saved_ns == info.changed_ns) {
		dump->pause_ms = 0;
		return 0;
	}
	return replace_file(dump, folder, file.s, info.export_bytes);
}

static void update(struct repo_dump *dump)
{
	struct path folder;
	int r;

	dump->pause_ms = PAUSE_MS;
	r = repo_dump_folder(dump->kubo, &folder) ? update_in(dump, folder.s) : 0;
	if (r == -ECANCELED || r == -EINPROGRESS)
		return;
	if (r == -EUCLEAN &&
	    pinset_check_is_running(dump->store)) /* The pins are being repaired. */
		return;
	if (r == -ENOENT) /* Other parts report a repository that has disappeared. */
		r = 0;
	dump->pause_ms = wear_retry_ms(r, dump->pause_ms);
	if (atomic_exchange(&dump->failure, r) == 0 && r < 0)
		log_warn("cannot update the dump of the pinset in %s: %s. A recovery from that "
			 "folder would lack the latest pins. %s; pinfs keeps trying",
			 folder.s, disk_space_strerror(folder.s, r),
			 store_lacks_space(r) ? "Free some space"
					      : "Check the folder and its disk");
}

/* ---- when to write ---- */

/* Returns whether the pinset has a change that the dump lacks, and at most @bytes_max. Any other
 * time counts as a change, not only a later one: the clock may have been wrong. */
static bool is_due(const struct repo_dump *dump, uint64_t bytes_max)
{
	struct store_info info;

	return dump->store && store_info_read_settled(dump->store, &info) == 0 && info.pins > 0 &&
	       info.changed_ns != dump->saved_ns && info.export_bytes <= bytes_max;
}

static void update_work(uv_work_t *work)
{
	update(container_of(work, struct repo_dump, work));
}

static void update_after(uv_work_t *work, int cancelled)
{
	struct repo_dump *dump = container_of(work, struct repo_dump, work);

	dump->busy = false;
	dump->next_ms = clock_mono_ms() + dump->pause_ms;
}

void repo_dump_init(struct repo_dump *dump, struct store *store, const struct kubo_config *kubo)
{
	/* After a failure, the time 0 preserves any earlier dump. */
	store_info_read(store, &dump->opened);
	dump->store = store;
	dump->kubo = kubo;
}

void repo_dump_protect(struct store *store, const struct kubo_config *kubo)
{
	struct repo_dump dump = { 0 };
	struct path folder, file;
	int r;

	repo_dump_init(&dump, store, kubo);
	r = repo_dump_folder(kubo, &folder) ? claim_file(&dump, folder.s, &file) : 0;
	if (r < 0 && r != -ENOENT)
		log_warn("cannot protect the dump of the pinset in %s: %s. If this peer was "
			 "restored from a backup, copy that dump elsewhere",
			 folder.s, strerror(-r));
}

void repo_dump_tick(struct repo_dump *dump, uv_loop_t *loop)
{
	if (!dump->busy && clock_mono_ms() >= dump->next_ms && is_due(dump, UINT64_MAX))
		dump->busy = uv_queue_work(loop, &dump->work, update_work, update_after) == 0;
}

void repo_dump_stop(struct repo_dump *dump)
{
	atomic_store(&dump->abort, true);
}

void repo_dump_finish(struct repo_dump *dump)
{
	atomic_store(&dump->abort, false);
	if (is_due(dump, AT_STOP_BYTES_MAX))
		update(dump);
}

void repo_dump_problems(const struct repo_dump *dump, struct problems *problems)
{
	const int failure = atomic_load(&dump->failure);
	struct store_info info;
	struct path folder;

	/* An empty pinset is never written, so no later attempt would end the report. */
	if (failure == 0 || (store_info_read(dump->store, &info) == 0 && info.pins == 0))
		return;
	problems_add(problems, PROBLEM_REPOSITORY_DUMP_FAILED,
		     fact_text("reason", failure == -ENOSPC && repo_dump_folder(dump->kubo, &folder)
					     ? disk_space_strerror(folder.s, failure)
					     : strerror(-failure)),
		     fact_flag("lacks_space", store_lacks_space(failure)));
}
