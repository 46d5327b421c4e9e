#include "content/reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "content/internal.h"
#include "ipfs/kubo_fault.h"
#include "store/versions/records.h"
#include "util/clock.h"
#include "util/disk_space.h"
#include "util/path.h"
#include "util/timer.h"

#define RESERVE_FILE "reserve"
#define RESERVE_MIN (2u << 20) /* Raft accepts no change with less than 1 MiB. */
#define RESERVE_MAX (8u << 20)
#define DISK_PART 128 /* A small disk gives this part of its size. */
#define FREE_TIMES 8  /* The reserve is only taken from this many times as much free space. */
#define NEEDED_MS 2000
#define QUOTA_RETRY_MS timer_ms("reserve_retry", 60000)
#define RETRY_MS (10 * 60 * 1000) /* Some file systems cannot reserve space. */

bool content_delete_reserve(const char *data_folder)
{
	return unlink(path_in(data_folder, RESERVE_FILE).s) == 0;
}

/* A reboot is a common answer to a full disk, and Kubo cannot start without writing. Only an
 * allocation shows a quota. */
void reserve_init(struct content *content)
{
	const char *folder = content->data_folder;
	struct disk_space disk;

	if (folder && path_find(folder, RESERVE_FILE) == 1 && disk_space_measure(folder, &disk) &&
	    (disk.free < RESERVE_MIN || disk_space_try(folder, RESERVE_MIN) < 0))
		reserve_release(content);
}

bool reserve_release(struct content *content)
{
	atomic_store(&content->reserve.is_held, false);
	return content->data_folder && content_delete_reserve(content->data_folder);
}

void reserve_note_need(struct content *content)
{
	atomic_store(&content->reserve.needed_until_ms, clock_mono_ms() + NEEDED_MS);
	reserve_release(content);
}

bool reserve_is_needed(const struct content *content)
{
	return clock_mono_ms() < atomic_load(&content->reserve.needed_until_ms);
}

bool reserve_follow_quota(struct content *content)
{
	if (kubo_fault_quota_ms() == 0 || content->cluster.disk_floor(content->cluster.arg) == 0)
		return false;
	reserve_release(content);
	return true;
}

static bool has_records(struct content *content)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct store_txn *txn;
	bool has_any;

	if (store_read(content->store, &txn) < 0)
		return false;
	has_any = records_next(txn, NULL, &record.key, &record) == 0;
	store_read_end(txn);
	return has_any;
}

/* Returns whether a quota leaves less than @bytes in @folder. Only an allocation shows that. It
 * takes the space from other writers for a moment, so it needs a @disk that has much more. */
static bool is_near_quota(const char *folder, const struct disk_space *disk, uint64_t bytes)
{
	return disk->free >= FREE_TIMES * bytes && disk_space_try(folder, bytes) == -EDQUOT;
}

void content_renew_reserve(struct content *content)
{
	struct reserve *reserve = &content->reserve;
	struct disk_space disk;
	bool is_allocated;
	uint64_t bytes;
	int fd;

	if (reserve_follow_quota(content))
		return;
	if (!content->data_folder || atomic_load(&reserve->is_held) || reserve_is_needed(content) ||
	    clock_mono_ms() < atomic_load(&reserve->next_ms) ||
	    !(atomic_load(&content->used) || has_records(content)) ||
	    !disk_space_measure(content->data_folder, &disk))
		return;
	bytes = disk.size / DISK_PART < RESERVE_MAX ? disk.size / DISK_PART : RESERVE_MAX;
	bytes = bytes > RESERVE_MIN ? bytes : RESERVE_MIN;
	if (disk.free < FREE_TIMES * bytes)
		return;
	if (path_lacks(content->data_folder, RESERVE_FILE) &&
	    is_near_quota(content->data_folder, &disk, FREE_TIMES * bytes)) {
		atomic_store(&reserve->next_ms, clock_mono_ms() + QUOTA_RETRY_MS);
		return;
	}
	/* The flag is set first, so that a release meanwhile leads to another renewal. */
	atomic_store(&reserve->is_held, true);
	fd = path_open_own(path_in(content->data_folder, RESERVE_FILE).s, O_WRONLY | O_CREAT, 0600,
			   NULL);
	is_allocated = fd >= 0 && fallocate(fd, 0, 0, (off_t)bytes) == 0;
	if (fd >= 0)
		close(fd);
	if (is_allocated)
		return;
	reserve_release(content);
	atomic_store(&reserve->next_ms, clock_mono_ms() + RETRY_MS);
}
