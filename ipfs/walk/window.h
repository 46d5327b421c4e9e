/*
 * Limits the bytes that a walk has requested from other nodes and not received yet. All blocks from
 * one node share a queue. A large window fills that queue, so that a small change waits for many
 * seconds on a slow link; a small one wastes a fast link. So the window grows by each block that
 * arrives quickly, and shrinks by each other one.
 *
 * Pure functions on a struct that the caller owns. Each @size is that of a link (dag_link.size).
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define WINDOW_MIN ((uint64_t)512 << 10)
#define WINDOW_MAX ((uint64_t)16 << 20)
/* A block arrives quickly if it takes at most this much longer than the fastest one. */
#define WINDOW_DELAY_MS 400

/* The fields are private. */
struct window {
	uint64_t limit, used;
	int64_t fastest_ms; /* the shortest time that a block has taken */
	int64_t slow_ms;    /* the longest time that one of the recent blocks has taken */
};

/* Sets up a small, empty window. */
void window_init(struct window *window);

/* Returns how many bytes a block is assumed to have. */
uint64_t window_block_bytes(uint64_t size);

/* Returns how many bytes a block may take on the disk. Unlike window_block_bytes, it assumes that a
 * large link leads to a large block. */
uint64_t window_disk_bytes(uint64_t size);

/* Returns whether the next request has to wait. */
bool window_is_full(const struct window *window);

/* Returns how many bytes one request may have: the free part of the window, but at most half of it,
 * so that the link stays busy between two requests. */
uint64_t window_room(const struct window *window);

/* Counts a request that begins. */
void window_add(struct window *window, uint64_t size);

/* Stops counting a request that has ended in any way. */
void window_remove(struct window *window, uint64_t size);

/* Adapts the limit to a block that has arrived after @took_ms. Call it after window_remove. */
void window_note_arrival(struct window *window, uint64_t size, int64_t took_ms);

/* Halves the limit, because a request got no answer. */
void window_note_timeout(struct window *window);

/* Returns the timeout for a block that was requested @n_before times already. */
int64_t window_timeout_ms(const struct window *window, unsigned n_before);

/* Returns a short timeout for a repeated request, in which a block can just arrive. It needs no
 * margin, since the next request takes a block that arrives later. */
int64_t window_retry_ms(const struct window *window);
