/*
 * The tracker (tracker.h) checks the bytes of copies: single ones on request, and all of them in a
 * *scrub*. store/checks.h has the time of each copy's last check. Call the functions on the loop's
 * thread, except where noted.
 */
#pragma once

#include "tracker/tracker.h"

struct block_marks;

/* A request for a check. The caller embeds it, and keeps it valid until @done is called, or until
 * it has called tracker_check_leave. */
struct tracker_check {
	/* Reports whether the copy is whole, apart from its known holes. It never runs inside
	 * tracker_check_copy. */
	void (*done)(struct tracker_check *check, bool is_whole);
	struct list link; /* private */
};

/*
 * Makes sure that each block of the copy of @cid was hashed at the Unix time @since_ns or later.
 * With 0, any copy that counts suffices. Returns:
 *   - 1 if that is so already;
 *   - 0 if a check is running or queued, which calls check->done;
 *   - -ENOENT if the pin has neither the status `pinned` nor a usable copy (store/holes.h);
 *   - -EAGAIN if Kubo is unavailable, or too many checks wait; or an error of the store.
 */
int tracker_check_copy(struct tracker *tracker, const struct cid *cid, int64_t since_ns,
		       struct tracker_check *check);

/* Stops waiting for a check, which continues. Does nothing if @check no longer waits. */
void tracker_check_leave(struct tracker_check *check);

/* Reports that a read of the pin @cid has failed, because @block is damaged, or no node has it. If
 * this peer has a copy of the pin, that copy stops counting until a check has found it whole. */
void tracker_report_damage(struct tracker *tracker, const struct cid *cid, const struct cid *block);

/* Adds the @marks that a walk needs with the partial copy @cid as its base, and the @holes of that
 * copy. Either may be NULL. Returns 0, -ENOENT unless the copy is surveyed, or another -errno. Any
 * thread may call it. */
int tracker_read_marks(const struct store_txn *txn, const struct cid *cid,
		       struct block_marks *marks, struct block_marks *holes);

/* The state of the scrub. Times are Unix times, and 0 means never. */
struct tracker_scrub {
	bool is_running, is_fast;
	int64_t began_ns; /* the start of the running or the last scrub */
	int64_t ended_ns; /* the end of the last complete scrub */
	int64_t next_ns;  /* when the next one is due */
	/* The start of the last complete scrub. Each copy that counts was hashed since then, except
	 * for the ordinary pins that have arrived since. */
	int64_t all_checked_ns;
	/* What the running or the last scrub has done: the pins and bytes that it has checked, the
	 * blocks that it has healed, the pins that it has left damaged, and the blocks that it
	 * could only find, since their hash function is unknown. */
	uint64_t n_pins, bytes, n_healed, n_damaged, n_unhashed;
	/* The copies that it could not check, and the reason for the last of them. A scrub with
	 * such copies is not complete. */
	uint64_t n_unchecked;
	struct err failure;
	uint64_t total_bytes; /* what all checks of this process have hashed, also outside scrubs */
};

/* Copies the state of the scrub to @ret. Any thread may call it. */
void tracker_scrub_state(struct tracker *tracker, struct tracker_scrub *ret);

/* Starts a scrub, in place of a running one. With @is_fast, it does not rest. Returns 0, or
 * -ECANCELED if the tracker is closing. */
int tracker_scrub(struct tracker *tracker, bool is_fast);
