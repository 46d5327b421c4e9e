#include "ipfs/walk/window.h"

#define BLOCK_BYTES_MIN ((uint64_t)4 << 10)
#define BLOCK_BYTES_USUAL ((uint64_t)256 << 10)
#define BLOCK_BYTES_MAX ((uint64_t)2 << 20) /* Nodes send no larger block. */
#define TIMEOUT_MIN_MS 5000
#define RETRY_MIN_MS 500
#define TIMEOUT_FACTOR 4 /* A request may take this many times as long as the recent ones. */
#define DOUBLINGS_MAX 10

void window_init(struct window *window)
{
	*window = (struct window){ .limit = WINDOW_MIN, .fastest_ms = INT32_MAX };
}

uint64_t window_block_bytes(uint64_t size)
{
	if (size == 0 || size > BLOCK_BYTES_USUAL)
		return BLOCK_BYTES_USUAL;
	return size < BLOCK_BYTES_MIN ? BLOCK_BYTES_MIN : size;
}

uint64_t window_disk_bytes(uint64_t size)
{
	if (size <= BLOCK_BYTES_USUAL)
		return window_block_bytes(size);
	return size < BLOCK_BYTES_MAX ? size : BLOCK_BYTES_MAX;
}

bool window_is_full(const struct window *window)
{
	return window->used >= window->limit;
}

uint64_t window_room(const struct window *window)
{
	const uint64_t room = window_is_full(window) ? 0 : window->limit - window->used;

	return room < window->limit / 2 ? room : window->limit / 2;
}

void window_add(struct window *window, uint64_t size)
{
	window->used += window_block_bytes(size);
}

void window_remove(struct window *window, uint64_t size)
{
	window->used -= window_block_bytes(size);
}

static void shrink(struct window *window, uint64_t bytes)
{
	window->limit = window->limit > WINDOW_MIN + bytes ? window->limit - bytes : WINDOW_MIN;
}

void window_note_arrival(struct window *window, uint64_t size, int64_t took_ms)
{
	const uint64_t bytes = window_block_bytes(size);

	if (took_ms < window->fastest_ms)
		window->fastest_ms = took_ms;
	window->slow_ms -= window->slow_ms / 16;
	if (took_ms > window->slow_ms)
		window->slow_ms = took_ms;
	/* A window that was mostly empty proves nothing about a larger one. */
	if (took_ms > window->fastest_ms + WINDOW_DELAY_MS)
		shrink(window, bytes);
	else if (window->used + bytes > window->limit / 2)
		window->limit =
		    window->limit + bytes < WINDOW_MAX ? window->limit + bytes : WINDOW_MAX;
}

void window_note_timeout(struct window *window)
{
	shrink(window, window->limit / 2);
}

int64_t window_timeout_ms(const struct window *window, unsigned n_before)
{
	const int64_t usual_ms = TIMEOUT_FACTOR * window->slow_ms;

	return (usual_ms > TIMEOUT_MIN_MS ? usual_ms : TIMEOUT_MIN_MS)
	       << (n_before < DOUBLINGS_MAX ? n_before : DOUBLINGS_MAX);
}

int64_t window_retry_ms(const struct window *window)
{
	return window->slow_ms > RETRY_MIN_MS ? window->slow_ms : RETRY_MIN_MS;
}
