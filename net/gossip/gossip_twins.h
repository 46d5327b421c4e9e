/*
 * Detects twins: two processes with the same peer ID, for example after a machine was cloned.
 *
 * A process numbers its messages consecutively, and uses its start time in ns as the first number.
 * So the sequence numbers of one process form a series, and another process has a different series.
 * After a restart, the old series ends and a new one begins. If the old series instead continues
 * long after the new one began, two processes are using the ID. The series also tell which messages
 * arrive out of order.
 *
 * One thread at a time may use the struct, which starts zeroed and owns no memory.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

/* Maximum number of peer IDs whose messages are tracked. The ID that has been silent longest is
 * evicted. */
#define GOSSIP_TWINS_AUTHORS_MAX 512
/* Two sequence numbers that differ by at least this amount are attributed to different processes.
 * Lost messages cannot explain such a gap, because no peer loses so many in a row. Two processes
 * almost always differ by more: each counts from its start time in ns, so starting one millisecond
 * apart is enough. */
#define GOSSIP_TWINS_GAP 1000000ull
/* Two series prove that two processes are running only if messages of both keep arriving for at
 * least this time. A shorter overlap can result from a mere restart, because peers cache and
 * forward the messages of the old process for a minute or two. */
#define GOSSIP_TWINS_MS (3 * 60 * 1000)
/* A process is assumed to have stopped if no message from it has arrived for this time. */
#define GOSSIP_TWINS_SILENT_MS 60000

/* The consecutively numbered messages of one process. */
struct gossip_series {
	uint64_t number; /* The highest sequence number that was received. */
	/* The arrival times of the first and the last message. @heard_ms is 0 if the series is
	 * unused. */
	uint64_t began_ms, heard_ms;
};

struct gossip_twins {
	struct gossip_twin {
		struct peerid author;
		/* The series of up to two processes that have used the ID @author. */
		struct gossip_series one, other;
		/* The last time at which the two series proved that two processes were running (see
		 * GOSSIP_TWINS_MS), or 0 if they never did. */
		uint64_t proved_ms;
	} v[GOSSIP_TWINS_AUTHORS_MAX];
	size_t n;
};

/* Records the sequence number of a message from @author. The caller must have verified the
 * message's signature.
 *
 * Returns true if the message was overtaken: a higher number of the same series has arrived before.
 * Another series does not count, because an author whose clock was set back starts with lower
 * numbers. */
bool gossip_twins_note(struct gossip_twins *twins, const struct peerid *author, uint64_t number,
		       uint64_t now_ms);

/* Copies to @ret at most @cap peer IDs that are used by two processes. Returns their number. An ID
 * stays in the result for GOSSIP_TWINS_MS after the last proof that both processes were running. */
size_t gossip_twins_get(const struct gossip_twins *twins, uint64_t now_ms, struct peerid *ret,
			size_t cap);
