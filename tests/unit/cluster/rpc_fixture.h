/*
 * A cluster whose RPC methods the test calls: the cluster, store, engine, host (without a
 * listening socket) and gossip are real; Kubo and the calls are simulated. Include after cmocka.h.
 */
#pragma once

#include "cluster/rpc/rpc_internal.h"
#include "net/gossip/pubsub.h"
#include "tests/fakes/gorpc_fake.h"
#include "tests/fakes/kubo_fake.h"
#include "tests/lib/store_fixture.h"
#include "tracker/tracker_internal.h"
#include "types/identity.h"
#include "util/clock.h"

#define ADDRESS "/ip4/1.2.3.4/tcp/9096" /* addresses that this peer announces */

struct fix {
	struct store_fix s;
	struct cluster_config config;
	struct tracker_config tracker;
	struct monitor_config monitor;
	struct crdt_config crdt;
	struct informer_config informer;
	struct allocator_config allocator;
	struct kubo_config kubo_config;
	struct identity self;
	struct peerid friend, stranger; /* two other peers, of which the first is trusted */
	struct multiaddr address;
	struct host *host;
	struct pubsub *pubsub;
	struct kubo *kubo;
	struct consensus *consensus;
	struct cluster *cluster;
	struct gorpc *rpc;
	uv_timer_t guard;
	unsigned ran_ms;
	bool closed, kubo_closed, host_closed, pubsub_closed;
	struct bump memory;
	struct pin pin;
};

int fix_setup(void **state);
int fix_teardown(void **state);
/* Stops the peer; calls that are made afterwards fail. */
void fix_close(struct fix *f);
void fix_turn(struct fix *f);      /* runs one turn of the loop */
void fix_lose_kubo(struct fix *f); /* stops the peer's Kubo; returns when the peer has noticed */
#define fix_until(f, condition)                                                                    \
	while (!(condition))                                                                       \
	fix_turn(f)

/* The trusted peer calls a method with @argument (NULL: a stream without one), which is freed. */
struct gorpc_call *fix_call(struct fix *f, const char *service, const char *method,
			    const struct buf *argument);
struct gorpc_call *fix_call_cid(struct fix *f, const char *service, const char *method,
				const struct cid *cid);
/* Waits until the call has succeeded. */
void fix_finished(struct fix *f, struct gorpc_call *c);
/* Waits until the call has failed with this error, and frees it. */
void fix_failed(struct fix *f, struct gorpc_call *c, const char *text);
/* The value of a unary call, or the i-th of a stream. The fixture owns its memory. */
void fix_info(struct fix *f, const struct gorpc_call *c, size_t i, struct rpc_pin_info *ret);
bool fix_is(const struct pin_text *t, const char *want);

/* Stores pin @i in this state, bypassing the engine and the tracker. Returns its serial. */
uint64_t fix_pin(struct fix *f, unsigned i, enum status status);
/* Adds an entry to the list of unpins. */
void fix_unpin(struct fix *f, unsigned i, const char *error);
enum status fix_status(struct fix *f, uint64_t serial);
bool fix_is_pinned(struct fix *f, const struct cid *cid, struct pin *ret);
