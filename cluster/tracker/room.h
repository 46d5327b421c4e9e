/*
 * The rules for the space of Kubo's repository, as pure functions; tracker_room.c applies them.
 *
 * A repository that pinfs created is *guarded*. Its pins stop at Datastore.StorageMax, and at a
 * reserve of the disk. What users of this peer read or write may take a part of that reserve, down
 * to a floor, so that a member which is full of pins can still be used. Garbage is collected
 * shortly before these limits. Of other repositories, only pins that seem larger than the disk are
 * stopped at the reserve, and nothing is collected.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* All sizes are bytes. */
struct room {
	bool guarded;
	uint64_t disk_size, disk_free;
	uint64_t repo_size, repo_max; /* a @repo_max of 0 is no limit */

	/* These describe the last garbage collection, and are 0 before the first one. */
	uint64_t collected_size; /* @repo_size after it, or a lower one since */
	int64_t collected_ms;    /* when it ended */
	int64_t took_ms;
	bool has_unpinned; /* Kubo has unpinned something since it began */
};

/* These return how many bytes pins or users may still take. A negative result exceeds the limit. */
int64_t room_for_pins(const struct room *room);
int64_t room_for_users(const struct room *room);
/* Pins leave the reserve free on the disk, and users leave the floor free. Both are in bytes. */
uint64_t room_reserve(const struct room *room);
uint64_t room_floor(const struct room *room);

/* Returns when to collect garbage; INT64_MAX: there is no need, or no garbage. @is_wanted: a pin or
 * a user lacks room. Each collection needs new growth or a new unpin, so they cannot follow each
 * other without end. */
int64_t room_collect_ms(const struct room *room, bool is_wanted);

/* What an attempt to pin has shown that was stopped for lack of room. */
struct room_miss {
	uint64_t exceeded; /* the pin needs more than this; 0: no attempt was stopped */
	uint64_t size;     /* its size then; 0: unknown */
};

enum room_verdict {
	ROOM_FREE,    /* the pin is fetched without a limit */
	ROOM_WATCHED, /* it is fetched until room_for_pins is used up */
	ROOM_NONE,    /* nothing may be fetched for it */
};

/* Decides on a pin of @size, which is 0 if it is unknown. A size alone refuses no pin: it counts
 * equal blocks several times, and also those that Kubo has already. @miss is of this pin, or of
 * another version of its folder. */
enum room_verdict room_admit(const struct room *room, uint64_t size, const struct room_miss *miss);
/* Updates @miss after an attempt was stopped. It was @offered so much room, and has @taken about so
 * much. The estimate at least doubles until it reaches the offer, which ends the attempts. */
void room_note_miss(struct room_miss *miss, uint64_t size, uint64_t offered, uint64_t taken);
/* The room in which something is tried again that has not fitted into @exceeded. */
uint64_t room_needed(uint64_t exceeded);
