/* A tracker over a store in a scratch folder, a fake Kubo and a clock of its own. Include after
 * cmocka.h. */
#pragma once

#include "tests/fakes/kubo_fake.h"
#include "tests/lib/store_fixture.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define GUARD_MS 30000

struct fix {
	struct store_fix s;
	struct kubo *kubo;
	struct tracker *t;
	struct kubo_config kubo_config;
	struct tracker_config config;
	struct peerid self, other;
	struct pin pin;
	uv_timer_t guard;
	unsigned ran_ms;
	bool closed;
	/* events */
	unsigned changed[STATUS_NR];
	char error[STATUS_ERROR_MAX];
	unsigned ups, downs, repos, worked;
	bool behind, unheard; /* what the tracker learns of the other members */
};

extern _Atomic int64_t fix_now_ns;  /* the wall clock */
extern _Atomic int64_t fix_mono_ms; /* clock_mono_ms */
extern pthread_mutex_t fix_disk;    /* a sync waits for it */
extern _Atomic unsigned fix_syncs;

int fix_setup(void **state);
int fix_teardown(void **state);
/* Starts the tracker; the store and Kubo may have been filled before. */
void fix_start(struct fix *f);
void fix_run(struct fix *f); /* starts the tracker, and runs fix_settle */
void fix_close(struct fix *f);
/* Fails the test if the tracker violates an invariant. */
void fix_check(const struct fix *f);
/* Runs one iteration of the loop, and then fix_check. */
void fix_step(struct fix *f);
/* Runs the loop until only held calls are running. @held: their number. */
void fix_settle(struct fix *f, unsigned held);
/* runs until one more call has begun */
void fix_until_call(struct fix *f, enum kubo_fake_what what);
/* Probes Kubo now, then runs fix_settle. */
void fix_probe(struct fix *f, unsigned held);
/* advances the time by @seconds, then ticks */
void fix_pass(struct fix *f, int64_t seconds);
/* the same, followed by fix_settle */
void fix_after(struct fix *f, int64_t seconds);

/* Sets f->pin to a pin for all peers with CID @i, which the test can change before it adds it. */
struct pin *fix_pin(struct fix *f, unsigned i);
void fix_leave_to_other(struct fix *f); /* allocates f->pin to the other peer only */
/* stores f->pin with rank 1, without telling the tracker */
uint64_t fix_store(struct fix *f);
uint64_t fix_put(struct fix *f);
uint64_t fix_add(struct fix *f, unsigned i);    /* adds a pin for all peers */
uint64_t fix_pinned(struct fix *f, unsigned i); /* the same, followed by fix_settle */
void fix_del(struct fix *f, unsigned i);
void fix_set_kubo(struct fix *f, unsigned i, enum kubo_pin_kind kind);
enum kubo_pin_kind fix_kind(struct fix *f, unsigned i);

/* The state of a pin; its error in f->error. */
struct status_row fix_status(struct fix *f, uint64_t serial);
uint64_t fix_count(struct fix *f, enum status status);
uint64_t fix_unpins(struct fix *f);
