/*
 * The rules for the space of Kubo's repository, as pure functions that any thread may call.
 * repo_space.c applies them.
 *
 * A repository that pinfs created is *guarded*. Pinning stops when the repository's size reaches
 * Kubo's setting Datastore.StorageMax, or when the free space of the disk falls to the *reserve*.
 * Reads and writes by users of this peer may continue until the free space falls to the *floor*,
 * which is lower. So a peer that is full of pins can still be used. Garbage is collected shortly
 * before these limits.
 *
 * In other repositories, pinfs collects no garbage. It limits only pins that seem too large for the
 * disk: those larger than the repository's size plus the free space. The repository counts because
 * it may hold some of the pin's blocks already. A pin that seems too large is stopped when the free
 * space falls to the reserve.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The measurements that the rules depend on. All sizes are in bytes. */
struct room {
	bool guarded; /* pinfs created the repository, so all limits apply. */
	uint64_t disk_size, disk_free;
	uint64_t repo_size, repo_max; /* @repo_max is Datastore.StorageMax; 0 means no limit. */

	/* The remaining fields are 0 until the first garbage collection or unpin. */
	uint64_t collected_size; /* The lowest @repo_size since the last collection ended. */
	int64_t collected_ms;    /* The monotonic time at which the last collection ended. */
	int64_t took_ms;         /* The duration of the last collection. */
	bool has_unpinned;       /* Kubo has unpinned content since the last collection began. */
};

/* Returns how many bytes pins may still add; negative if they have exceeded their limit. */
int64_t room_for_pins(const struct room *room);

/* Returns how many bytes users may still add by reading or writing; negative if they have exceeded
 * their limit, and INT64_MAX if pinfs did not create the repository. */
int64_t room_for_users(const struct room *room);

/* Returns the reserve: the bytes that pins must leave free on the disk. It is a fifth of the disk,
 * and at most 1 GiB. */
uint64_t room_reserve(const struct room *room);

/* Returns the floor: the bytes that users' reads and writes must leave free on the disk. It is a
 * tenth of the disk, and at most 256 MiB. */
uint64_t room_floor(const struct room *room);

/* Returns the monotonic time from which garbage should be collected, or INT64_MAX if there is no
 * need or no garbage. @is_wanted says that a pin or a user lacks space. Garbage is assumed only if
 * the repository has grown or something was unpinned since the last collection. So collections
 * cannot repeat without end. */
int64_t room_collect_ms(const struct room *room, bool is_wanted);

/* An estimate of the space that a pin needs, from attempts that were stopped for lack of space. */
struct room_miss {
	uint64_t exceeded; /* The pin needs more bytes than this; 0 if no attempt was stopped. */
	/* The size of the content whose attempt was stopped, or 0 if unknown. Versions of a folder
	 * in files/ share an estimate, which is reduced for a version that is smaller than this. */
	uint64_t size;
};

/* The result of room_admit. */
enum room_verdict {
	ROOM_FREE,    /* The pin is fetched without a limit. */
	ROOM_WATCHED, /* The pin is fetched until room_for_pins is used up. */
	ROOM_NONE,    /* Nothing may be fetched for the pin. */
};

/*
 * Decides whether Kubo may fetch a pin of @size bytes (0 if unknown). @miss is the estimate for
 * this pin, which may come from another version of the same folder in files/. Pass a zeroed
 * estimate, not NULL, if there is none. Returns the first of these that applies:
 *   1. ROOM_FREE if the repository is not guarded, and the pin does not seem too large for the
 *      disk.
 *   2. ROOM_WATCHED if room_for_pins exceeds the estimate plus a margin (room_needed).
 *   3. ROOM_NONE.
 * A pin is never refused for @size alone, because @size includes duplicate blocks, and blocks that
 * Kubo has already.
 */
enum room_verdict room_admit(const struct room *room, uint64_t size, const struct room_miss *miss);

/* Updates the estimate @miss after an attempt to pin @size bytes was stopped. @offered bytes were
 * free when the attempt began, and the attempt consumed about @taken bytes. The new estimate is
 * about @taken or twice the old estimate, whichever is larger. It is then capped at @offered. Once
 * the cap is reached, room_admit refuses the pin until more space is free. */
void room_note_miss(struct room_miss *miss, uint64_t size, uint64_t offered, uint64_t taken);

/* Returns how many bytes must be free to retry content that did not fit into @exceeded bytes. The
 * result is @exceeded + @exceeded / 16 + 1 MiB, or 0 if @exceeded is 0. */
uint64_t room_needed(uint64_t exceeded);
