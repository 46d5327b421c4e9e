#include "tracker/space/gc_record.h"

#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define RECORD_MAX 512
#define DAY_MS (INT64_C(24) * 60 * 60 * 1000)
#define TOOK_MAX_MS (30 * DAY_MS)
#define TIME_MAX_MS (DAY_MS * 365 * 1000) /* Sums of such times do not overflow. */

void gc_record_save(const char *folder, const struct room *room, int64_t now_ms)
{
	const struct path file = path_in(folder, GC_RECORD_FILE);
	char text[RECORD_MAX];
	/* Overwriting needs no free inode. */
	const int fd = path_open_own(file.s, O_WRONLY | O_CREAT | O_TRUNC, 0600, NULL);
	int r = fd;

	snprintf(text, sizeof(text),
		 "{\"size\":%" PRIu64 ",\"inode_bytes\":%" PRIu64 ",\"took_ms\":%" PRId64
		 ",\"age_ms\":%" PRId64 ",\"written_ms\":%lld,\"unpinned\":%s,\"gave_way\":%s}\n",
		 room->collected_size, room->collected_inode_bytes, room->took_ms,
		 now_ms - room->collected_ms, clock_now_ns() / NS_PER_MS,
		 room->has_unpinned ? "true" : "false", room->gave_way ? "true" : "false");
	if (fd >= 0) {
		r = path_write_all(fd, text, strlen(text));
		close(fd);
	}
	if (r < 0)
		log_info("cannot write %s, so the next start may collect garbage again: %s", file.s,
			 strerror(-r));
}

static bool is_within(json_int_t value, int64_t max)
{
	return value >= 0 && value <= max;
}

bool gc_record_load(const char *folder, struct room *room, int64_t now_ms)
{
	const int64_t unix_ms = clock_now_ns() / NS_PER_MS;
	json_int_t size, inode_bytes, took_ms, age_ms, written_ms;
	struct buf text = BUF_INIT(0);
	int has_unpinned, gave_way, r;
	json_t *record = NULL;

	if (path_read(path_in(folder, GC_RECORD_FILE).s, RECORD_MAX, &text, NULL) == 0)
		record = json_loadb((const char *)text.data, text.len, 0, NULL);
	buf_deinit(&text);
	r = json_unpack(record, "{sIsIsIsIsIsbsb}", "size", &size, "inode_bytes", &inode_bytes,
			"took_ms", &took_ms, "age_ms", &age_ms, "written_ms", &written_ms,
			"unpinned", &has_unpinned, "gave_way", &gave_way);
	json_decref(record);
	if (r < 0 || size < 0 || inode_bytes < 0 || !is_within(took_ms, TOOK_MAX_MS) ||
	    !is_within(age_ms, TIME_MAX_MS) || !is_within(written_ms, TIME_MAX_MS))
		return false;
	room->collected_size = (uint64_t)size;
	room->collected_inode_bytes = (uint64_t)inode_bytes;
	room->collected_ms = now_ms - age_ms - (unix_ms > written_ms ? unix_ms - written_ms : 0);
	room->took_ms = took_ms;
	room->has_unpinned = has_unpinned;
	room->gave_way = gave_way;
	room->has_restarted = true;
	if (unix_ms < written_ms) /* Otherwise the age would not grow from crash to crash. */
		gc_record_save(folder, room, now_ms);
	return true;
}

void gc_record_remove(const char *folder)
{
	unlink(path_in(folder, GC_RECORD_FILE).s);
}
