/*
 * Limits the bytes "in flight" on a stream: those that were sent, and for which the receiver has
 * not returned credit. They wait in the queues of kernels, routers and relays, where they delay all
 * other streams. No fixed limit suits both a fast and a slow line. So the sender measures how long
 * the bytes in flight take, and aims at FLIGHT_DELAY_MS more than the shortest such time.
 *
 * The receiver must return credit in steps of FLIGHT_STEP. It promises that by widening its window
 * to FLIGHT_WINDOW. Until then, there is no limit.
 *
 * Threads: one thread at a time. A zeroed struct is the initial state, and owns nothing.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define FLIGHT_WINDOW (1u << 20) /* The receiver's window, and so the highest limit. */
#define FLIGHT_STEP (4u << 10)   /* The receiver withholds less credit than this. */
#define FLIGHT_MIN (16u << 10)   /* The initial and lowest limit. */
#define FLIGHT_DELAY_MS 200

struct flight {
	uint64_t limit; /* The most bytes in flight, or 0 before the receiver's promise. */
	/* A measurement began at @began_ms with @measured bytes in flight, unless that is 0.
	 * @sent_since more bytes have followed. */
	uint64_t measured, sent_since, began_ms;
	uint64_t least_ms; /* The estimated time without queues, or 0 at first. */
};

/* Returns how many bytes may be sent now, if the stream has @credit. Call it also whenever credit
 * has arrived. */
size_t flight_room(struct flight *flight, uint32_t credit, uint64_t now_ms);

/* Notes that @n bytes were sent, after which the stream has @credit. */
void flight_note_sent(struct flight *flight, size_t n, uint32_t credit, uint64_t now_ms);
