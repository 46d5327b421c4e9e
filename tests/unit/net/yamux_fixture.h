/*
 * A yamux machine whose events are recorded as text, "open 2; data 2 616263; eof 2;", and whose
 * owner can act in them. Include after cmocka.h.
 */
#pragma once

#include "net/connection/yamux_internal.h"

struct machine {
	struct yamux *y;
	uint64_t now;   /* time of the next feed */
	struct buf log; /* join consecutive data events of a stream */
	uint32_t data_id;
	uint32_t window;           /* the window that each stream with data must have */
	struct yamux_stream *last; /* stream of the last event; may have been released */
	bool quiet;                /* do not record events */
	const char *release_at;    /* name of the event in which to release the stream */
	/* Called in addition for "open", "data", "eof", "reset" and "writable". A stream that was
	 * reset is always released. */
	void (*act)(struct machine *m, const char *event, struct yamux_stream *s);
};

void machine_start(struct machine *m, bool dialer);
void machine_stop(struct machine *m);
#define MACHINE_TEST(name, dialer)                                                                 \
	TEST_ON(name, struct machine, m, machine_start(m, dialer), machine_stop(m))
/* Events since the last call, with a terminating zero. */
const char *machine_log(struct machine *m);
/* Drains and compares the result with @hex. */
void assert_sends(struct machine *m, const char *hex);
/* Feeds @n bytes in pieces of @step (0: all at once), up to the first error. */
int feed_steps(struct machine *m, const uint8_t *p, size_t n, size_t step);
int feed_hex(struct machine *m, const char *hex);
int feed_frame(struct machine *m, unsigned type, unsigned flags, uint32_t id, uint32_t length);
