#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/cluster/members_fixture.h"
#include "tracker/kubo.h"
#include "tracker/scrub.h"

/* ---- the simulated network and Kubo ---- */

struct fix_net fix_net;
struct tracker_kubo fix_kubo;
int64_t fix_now_ns = 1700000000 * NS_PER_S;

static int64_t now(void)
{
	return fix_now_ns;
}

struct peerid fix_peer(unsigned i)
{
	const uint8_t key[32] = { (uint8_t)i };
	struct peerid id;

	peerid_from_ed25519(key, &id);
	return id;
}

unsigned fix_number(const struct peerid *id)
{
	return id->bytes[id->len - 32];
}

void host_watch(struct host *h, struct host_watch *w)
{
	fix_net.watch = w;
}

void host_unwatch(struct host *h, struct host_watch *w)
{
	assert_ptr_equal(fix_net.watch, w);
	fix_net.watch = NULL;
}

int host_learn(struct host *h, const struct peerid *id, const struct multiaddr *a,
	       enum addrbook_source source)
{
	fix_net.learnt |= 1u << fix_number(id);
	return 0;
}

int host_connect(struct host *h, const struct peerid *id, host_connect_done done, void *arg)
{
	fix_net.dialled |= 1u << fix_number(id);
	return 0;
}

void host_keep(struct host *host, const struct peerid *peer)
{
	host_keep_mutual(host, peer);
}

void host_keep_mutual(struct host *h, const struct peerid *id)
{
	fix_net.kept |= 1u << fix_number(id);
}

const char *host_agent(const struct host *h, const struct peerid *id)
{
	return fix_net.agent ? fix_net.agent : "pinfs/1";
}

size_t host_seen_from(const struct host *h, const struct peerid *id, uint8_t ret[16])
{
	const uint8_t outside[4] = { 203, 0, 113, 7 };

	if (!fix_net.behind_nat)
		return 0;
	memcpy(ret, outside, sizeof(outside));
	return sizeof(outside);
}

bool host_is_reached(const struct host *h)
{
	return fix_net.reached;
}

bool host_relay_of(const struct host *h, const struct peerid *id, struct peerid *ret)
{
	return false;
}

bool host_remote_address(const struct host *h, const struct peerid *id, struct multiaddr *ret)
{
	multiaddr_from_tcp((const uint8_t[]){ 10, 0, 0, (uint8_t)fix_number(id) }, 4, 9096, ret);
	return host_is_connected(h, id);
}

bool host_has_dialled(const struct host *h, const struct peerid *id)
{
	return fix_net.behind_nat;
}

bool host_is_here(const struct host *h, const struct peerid *id)
{
	return fix_net.here;
}

int64_t host_other_secret_ns(const struct host *h, const struct peerid *id)
{
	return 0;
}

bool host_is_connected(const struct host *h, const struct peerid *id)
{
	return fix_net.connected & 1u << fix_number(id);
}

size_t pubsub_cloned(const struct pubsub *p, struct peerid *ret, size_t cap)
{
	*ret = fix_peer(2);
	return fix_net.cloned;
}

uint64_t host_bytes_from(const struct host *h, const struct peerid *id)
{
	return fix_net.bytes;
}

uint64_t host_rtt_ms(const struct host *h, const struct peerid *id)
{
	return 7;
}

const struct multiaddr *host_addresses(const struct host *h, size_t *ret_n)
{
	*ret_n = 1;
	return &fix_net.own;
}

void host_each_known(struct host *h,
		     bool (*fn)(void *arg, const struct peerid *peer, const struct multiaddr *v,
				size_t n),
		     void *arg)
{
	for (unsigned i = 1; i < 4; i++) {
		const struct peerid id = fix_peer(i);

		fn(arg, &id, &fix_net.own, 1);
	}
}

void host_each(struct host *h, bool (*fn)(void *arg, const struct peerid *peer), void *arg)
{
	for (unsigned i = 0; i < 32; i++) {
		const struct peerid id = fix_peer(i);

		if (fix_net.connected & 1u << i)
			fn(arg, &id);
	}
}

void host_counts(const struct host *h, struct host_counts *ret)
{
	*ret = (struct host_counts){ .bad_first_token = fix_net.bad_tokens };
}

struct gossip *pubsub_gossip(struct pubsub *p)
{
	return NULL;
}

void gossip_counts(const struct gossip *g, struct gossip_counts *ret)
{
	*ret = (struct gossip_counts){ 0 };
}

size_t gossip_subscribers(const struct gossip *g, const char *topic)
{
	assert_string_equal(FIX_TOPIC, topic);
	return fix_net.listeners;
}

int pubsub_subscribe(struct pubsub *p, const struct gossip_topic *t)
{
	fix_net.topic = *t;
	return 0;
}

void pubsub_leave(struct pubsub *p, const char *topic)
{
	assert_string_equal(MEMBERS_TOPIC, topic);
}

int pubsub_publish_latest(struct pubsub *p, const char *topic, const char *key, uint64_t valid_ms,
			  const void *data, size_t n, size_t *ret_reached)
{
	fix_net.published++;
	return 0;
}

int gorpc_call(struct gorpc *g, const struct peerid *id, const char *service, const char *method,
	       bool streaming, const void *argument, size_t n, uint64_t timeout_ms,
	       const struct gorpc_handler *handler, struct gorpc_request **ret)
{
	struct gorpc_request *r = &fix_net.requests[fix_net.n_requests++];

	assert_true(fix_net.n_requests <= 16 && streaming && n == 0);
	assert_string_equal("Cluster", service);
	assert_string_equal("IDStream", method);
	*r = (struct gorpc_request){ .peer = fix_number(id), .handler = *handler };
	*ret = r;
	return 0;
}

void gorpc_cancel(struct gorpc_request *r)
{
	fix_net.n_cancelled++;
}

void tracker_kubo(struct tracker *t, struct tracker_kubo *ret)
{
	*ret = fix_kubo;
}

void tracker_scrub_state(struct tracker *tracker, struct tracker_scrub *ret)
{
	*ret = (struct tracker_scrub){ .is_running = false };
}

void tracker_ask_repo(struct tracker *t)
{
	fix_net.asked_repo++;
}

/* ---- consensus ---- */

static bool trusts(struct consensus *c, const struct peerid *id)
{
	return fix_number(id) < 32 && (fix_net.trusted & 1u << fix_number(id));
}

static const char *topic(struct consensus *c)
{
	return FIX_TOPIC;
}

static size_t peerset(struct consensus *c, struct peerid *ret, size_t max)
{
	*ret = fix_peer(1);
	return fix_net.in_peerset;
}

static const struct consensus_ops consensus_ops = { .trusts = trusts,
						    .topic = topic,
						    .members = peerset };
static struct consensus consensus = { &consensus_ops };

/* ---- the loop's time: the test calls the timers ---- */

uint64_t __wrap_uv_now(const uv_loop_t *loop);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);
bool __wrap_pace_is_resting(const struct pace *pace);

static uv_timer_t *tick_timer;
static uv_timer_cb tick_cb;

uint64_t __wrap_uv_now(const uv_loop_t *loop)
{
	return (uint64_t)(fix_now_ns / NS_PER_MS);
}

/* Of these timers, only that of the members repeats. */
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
	if (repeat > 0) {
		tick_timer = timer;
		tick_cb = cb;
	}
	return 0;
}

bool __wrap_pace_is_resting(const struct pace *pace)
{
	return fix_net.is_resting;
}

/* ---- members ---- */

static void on_alive(void *arg, const struct peerid *id, bool alive)
{
	struct fix *f = arg;
	size_t at = strlen(f->told);

	snprintf(f->told + at, sizeof(f->told) - at, "%c%u ", alive ? '+' : '-', fix_number(id));
}

static void on_id(void *arg, const struct rpc_id *id)
{
	struct fix *f = arg;
	size_t at = strlen(f->told);

	snprintf(f->told + at, sizeof(f->told) - at, "say%u ", fix_number(&id->peer));
}

static void on_gone(void *arg, const struct peerid *id)
{
	struct fix *f = arg;
	size_t at = strlen(f->told);

	snprintf(f->told + at, sizeof(f->told) - at, "bye%u ", fix_number(id));
}

int fix_setup(void **state)
{
	static char name[] = "us", metric[] = "freespace", ping[] = "ping";
	struct fix *f = calloc(1, sizeof(*f));
	struct members_options opt = { 0 };

	assert_non_null(f);
	memset(&fix_net, 0, sizeof(fix_net));
	memset(&fix_kubo, 0, sizeof(fix_kubo));
	assert_int_equal(0, multiaddr_parse("/ip4/192.0.2.1/tcp/9096", 23, &fix_net.own, NULL));
	clock_fake(now);
	store_fix_setup(&f->s);
	f->config.peername = name;
	f->config.monitor_ping_interval_ms = 15000;
	f->crdt.peerset_metric = ping;
	f->monitor_config.check_interval_ms = 15000;
	f->informer = (struct informer_config){ .disk_metric = metric,
						.disk_ttl_ms = 30000,
						.pinqueue_ttl_ms = 30000,
						.tags_ttl_ms = 30000 };
	opt = (struct members_options){
		.loop = &f->s.loop,
		.config = &f->config,
		.informer = &f->informer,
		.monitor = &f->monitor_config,
		.crdt = &f->crdt,
		.self = fix_peer(FIX_SELF),
		.store = f->s.store,
		.consensus = &consensus,
		.events = { .alive = on_alive, .id = on_id, .gone = on_gone, .arg = f }
	};
	assert_int_equal(0, members_new(&opt, &f->m, NULL));
	*state = f;
	return 0;
}

static void on_closed(void *arg)
{
	((struct fix *)arg)->closed = true;
}

int fix_teardown(void **state)
{
	struct fix *f = *state;

	members_close(f->m, on_closed, f);
	while (!f->closed)
		uv_run(&f->s.loop, UV_RUN_ONCE);
	store_fix_teardown(&f->s);
	clock_fake(NULL);
	free(f);
	return 0;
}

void fix_tick(int64_t seconds)
{
	fix_now_ns += seconds * NS_PER_S;
	tick_cb(tick_timer);
}

void fix_up(unsigned i)
{
	const struct peerid id = fix_peer(i);

	fix_net.connected |= 1u << i;
	fix_net.watch->up(fix_net.watch, &id);
}

void fix_down(unsigned i)
{
	const struct peerid id = fix_peer(i);

	fix_net.connected &= ~(1u << i);
	fix_net.watch->down(fix_net.watch, &id);
}

static void deliver_ping(unsigned author, unsigned i, int64_t seconds, bool is_late)
{
	const char *value = fix_net.ping ? fix_net.ping : "{\"ipfs_id\":\"12D3KooW\"}";
	const struct peerid by = fix_peer(author), id = fix_peer(i);
	const struct metric m = { .name = "ping",
				  .name_len = 4,
				  .value = value,
				  .value_len = strlen(value),
				  .peer = id,
				  .expire_ns = fix_now_ns + seconds * NS_PER_S,
				  .valid = true };
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, metric_encode(&m, &out));
	if (is_late)
		fix_net.topic.late(fix_net.topic.arg, &by, &by, out.data, out.len);
	else
		fix_net.topic.message(fix_net.topic.arg, &by, &by, out.data, out.len);
	buf_deinit(&out);
}

void fix_ping_by(unsigned author, unsigned i, int64_t seconds)
{
	deliver_ping(author, i, seconds, false);
}

void fix_late_ping(unsigned i, int64_t seconds)
{
	deliver_ping(i, i, seconds, true);
}

void fix_ping(unsigned i, int64_t seconds)
{
	fix_ping_by(i, i, seconds);
}

void fix_answer(size_t request, unsigned as)
{
	const struct gorpc_request *r = &fix_net.requests[request];
	const struct peerid id = fix_peer(as), another = fix_peer(3);
	struct multiaddr at = fix_net.own;
	const struct rpc_id answer = {
		.peer = id,
		.peername = { .p = "name", .n = 4 },
		.cluster_peers = &another,
		.n_cluster_peers = 1,
		.cluster_peers_addresses = &at,
		.n_cluster_peers_addresses = 1,
		.ipfs = { .peer = another, .error = rpc_text(fix_net.lacks_kubo ? "down" : "") }
	};
	struct buf out = BUF_INIT(0);

	assert_int_equal(0, multiaddr_add_peerid(&at, &another));
	assert_int_equal(0, rpc_id_encode(&answer, &out));
	r->handler.value(r->handler.arg, out.data, out.len);
	buf_deinit(&out);
}

void fix_done(size_t request, int status, const char *text)
{
	const struct gorpc_result r = { .status = status, .text = text };

	fix_net.requests[request].handler.done(fix_net.requests[request].handler.arg, &r);
}

void fix_answered(size_t request, unsigned as)
{
	fix_answer(request, as);
	fix_done(request, 0, "");
}
