/*
 * Members with a simulated network, Kubo and clock. Link with --wrap=uv_now,
 * --wrap=uv_timer_start and --wrap=pace_is_resting. Include after cmocka.h.
 */
#pragma once

#include "cluster/members/members.h"
#include "tests/lib/store_fixture.h"
#include "tracker/kubo.h"
#include "util/clock.h"

#define FIX_SELF 5
#define FIX_TOPIC "heads"

struct gorpc_request {
	unsigned peer;
	struct gorpc_handler handler;
};

struct fix_net {
	struct host_watch *watch;
	struct gossip_topic topic;
	struct gorpc_request requests[16];
	size_t n_requests, n_cancelled;
	unsigned published, kept, dialled, learnt, asked_repo;
	unsigned trusted;   /* one bit per peer */
	unsigned connected; /* one bit per peer that the host lists as connected */
	bool in_peerset;    /* peer 1 is in the peerset */
	bool lacks_kubo;    /* answers contain an error in place of a Kubo node */
	bool behind_nat, reached, here;
	size_t cloned;  /* 1: peer 2 is reported as cloned */
	uint64_t bytes; /* received from each peer */
	uint64_t bad_tokens;
	size_t listeners; /* peers that listen on the topic of heads */
	struct multiaddr own;
	const char *agent; /* agent version; NULL: that of a pinfs */
	const char *ping;  /* the value of the pings of others; NULL: one that only names a Kubo */
	bool is_resting;
};

struct fix {
	struct store_fix s;
	struct cluster_config config;
	struct informer_config informer;
	struct monitor_config monitor_config;
	struct crdt_config crdt;
	struct members *m;
	/* The events: "+1 -1 " for up and down, "say1 bye1 " for IDs and removed members. */
	char told[256];
	bool closed;
};

extern struct fix_net fix_net;
extern struct tracker_kubo fix_kubo;
extern int64_t fix_now_ns;

int fix_setup(void **state);
int fix_teardown(void **state);

struct peerid fix_peer(unsigned i);
unsigned fix_number(const struct peerid *id);

void fix_tick(int64_t seconds); /* advances the clock, second by second */
void fix_up(unsigned i);
void fix_down(unsigned i);
/* Delivers a ping of peer @i that is signed by @author; fix_ping signs it by @i. */
void fix_ping_by(unsigned author, unsigned i, int64_t seconds);
void fix_ping(unsigned i, int64_t seconds);
/* Delivers a ping that a later message of peer @i has overtaken. */
void fix_late_ping(unsigned i, int64_t seconds);

/* Deliver an ID, the end of a request, or both. */
void fix_answer(size_t request, unsigned as);
void fix_done(size_t request, int status, const char *text);
void fix_answered(size_t request, unsigned as);
