#include "content/reserve.h"

#include <fcntl.h>
#include <unistd.h>

#include "content/internal.h"
#include "store/versions/records.h"
#include "util/clock.h"
#include "util/disk_space.h"
#include "util/path.h"

#define RESERVE_MIN (2u << 20) /* Raft accepts no change with less than 1 MiB. */
#define RESERVE_MAX (8u << 20)
#define DISK_PART 128 /* A small disk gives this part of its size. */
#define FREE_TIMES 8  /* The reserve is only taken from this many times as much free space. */
#define NEEDED_MS 2000
#define RETRY_MS (10 * 60 * 1000) /* Some file systems cannot reserve space. */

void reserve_init(struct content *content)
{
	atomic_init(&content->reserve.fd, -1);
}

bool reserve_release(struct content *content)
{
	const int fd = atomic_exchange(&content->reserve.fd, -1);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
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

void content_renew_reserve(struct content *content)
{
	struct reserve *reserve = &content->reserve;
	struct disk_space disk;
	uint64_t bytes;
	int fd;

	if (!content->data_folder || atomic_load(&reserve->fd) >= 0 || reserve_is_needed(content) ||
	    clock_mono_ms() < atomic_load(&reserve->next_ms) ||
	    !(atomic_load(&content->used) || has_records(content)) ||
	    !disk_space_measure(content->data_folder, &disk))
		return;
	bytes = disk.size / DISK_PART < RESERVE_MAX ? disk.size / DISK_PART : RESERVE_MAX;
	bytes = bytes > RESERVE_MIN ? bytes : RESERVE_MIN;
	if (disk.free < FREE_TIMES * bytes)
		return;
	fd = path_unnamed(content->data_folder);
	if (fd >= 0 && fallocate(fd, 0, 0, (off_t)bytes) == 0) {
		atomic_store(&reserve->fd, fd);
		return;
	}
	if (fd >= 0)
		close(fd);
	atomic_store(&reserve->next_ms, clock_mono_ms() + RETRY_MS);
}
