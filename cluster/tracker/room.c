#include "cluster/tracker/room.h"

#define MIB ((uint64_t)1 << 20)
#define RESERVE_PART 5 /* The reserve of a small disk is a fifth of its size. */
#define RESERVE_MAX (1024 * MIB)
#define FLOOR_PART 10
#define FLOOR_MAX (256 * MIB)
#define NEAR_PART 10 /* Garbage is collected in the last tenth of StorageMax, as in Kubo. */
#define NOISE MIB    /* Kubo's database grows by so much without any content */
/* Without much growth, collections take at most a twentieth of the time. */
#define REST_SHARE 20
#define REST_WANTED_MS 500
#define REST_MS 60000

static uint64_t lesser(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t greater(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

uint64_t room_reserve(const struct room *room)
{
	return lesser(room->disk_size / RESERVE_PART, RESERVE_MAX);
}

uint64_t room_floor(const struct room *room)
{
	return lesser(room->disk_size / FLOOR_PART, FLOOR_MAX);
}

uint64_t room_to_leave(const struct room *room)
{
	const uint64_t short_below =
	    room->repo_max > 0 ? 0 : room->repo_size / (ROOM_SHORT_PART - 1);

	return greater(room_reserve(room), short_below) + room_reserve(room) / 2;
}

static int64_t on_disk(const struct room *room)
{
	return (int64_t)room->disk_free - (int64_t)room_reserve(room);
}

static int64_t in_repository(const struct room *room)
{
	return room->guarded && room->repo_max > 0
		   ? (int64_t)room->repo_max - (int64_t)room->repo_size
		   : INT64_MAX;
}

int64_t room_for_pins(const struct room *room)
{
	return on_disk(room) < in_repository(room) ? on_disk(room) : in_repository(room);
}

int64_t room_for_users(const struct room *room)
{
	return room->guarded ? (int64_t)room->disk_free - (int64_t)room_floor(room) : INT64_MAX;
}

/* Returns the distance from a limit at which garbage is collected, or 0 if no limit is
 * that near. */
static uint64_t near_margin(const struct room *room)
{
	if (on_disk(room) < (int64_t)room_reserve(room) / 2)
		return room_reserve(room) / 2;
	if (in_repository(room) < (int64_t)room->repo_max / NEAR_PART)
		return room->repo_max / NEAR_PART;
	return 0;
}

int64_t room_collect_ms(const struct room *room, bool is_wanted)
{
	const uint64_t margin = near_margin(room);
	const uint64_t grown = room->repo_size - lesser(room->collected_size, room->repo_size);
	const int64_t least_ms = is_wanted ? REST_WANTED_MS : REST_MS;
	const int64_t share_ms = REST_SHARE * room->took_ms;

	if (!room->guarded || room->collections_wait || (margin == 0 && !is_wanted))
		return INT64_MAX;
	if (grown >= greater(NOISE, (margin > 0 ? margin : room_reserve(room) / 2) / 2))
		return 0;
	if (!room->has_unpinned && !(is_wanted && grown >= NOISE))
		return INT64_MAX;
	return room->collected_ms + (share_ms > least_ms ? share_ms : least_ms);
}

uint64_t room_needed(uint64_t exceeded)
{
	return exceeded > 0 ? exceeded + exceeded / 16 + NOISE : 0;
}

/* A version that is smaller than the one that was stopped needs that much less. */
static uint64_t exceeded_by(const struct room_miss *miss, uint64_t size)
{
	const uint64_t shrunk = size > 0 ? miss->size - lesser(size, miss->size) : 0;

	return miss->exceeded - lesser(shrunk, miss->exceeded);
}

enum room_verdict room_admit(const struct room *room, uint64_t size, const struct room_miss *miss)
{
	if (!room->guarded && size <= room->repo_size + room->disk_free)
		return ROOM_FREE;
	return room_for_pins(room) > (int64_t)room_needed(exceeded_by(miss, size)) ? ROOM_WATCHED
										   : ROOM_NONE;
}

void room_note_miss(struct room_miss *miss, uint64_t size, uint64_t offered, uint64_t taken)
{
	/* Others can have taken the room. A block needs at most twice its size on a disk. */
	if (size > 0)
		taken = lesser(taken, 2 * size);
	miss->exceeded =
	    lesser(offered, greater(greater(taken, NOISE / 16), 2 * exceeded_by(miss, size)));
	miss->size = size;
}
