#include "net/discovery/mdns_link.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <strings.h>

#include "types/reach.h"

#define NEVER UINT64_MAX

/* ---- our messages ---- */

static void draw_label(char *out)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789";

	for (size_t i = 0; i < MDNS_LABEL_LEN; i++)
		out[i] = letters[randombytes_uniform(sizeof(letters) - 1)];
	out[MDNS_LABEL_LEN] = '\0';
}

static bool same(const struct buf *a, const struct buf *b)
{
	return a->len == b->len && (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

int mdns_self_init(struct mdns_self *self, const struct peerid *id)
{
	*self = (struct mdns_self){
		.id = *id,
		.question = BUF_INIT(MDNS_SENT_MAX),
		.answer = BUF_INIT(MDNS_SENT_MAX),
	};
	draw_label(self->label);
	return mdns_write_question(&self->question);
}

void mdns_self_deinit(struct mdns_self *self)
{
	buf_deinit(&self->question);
	buf_deinit(&self->answer);
}

/* Selects the addresses that are useful to others and appends our ID; returns their number. */
static size_t mdns_link_choose(const struct mdns_self *self, const struct multiaddr *addresses,
			       size_t n, struct multiaddr out[MDNS_ADDRESSES_MAX])
{
	size_t chosen = 0;

	for (size_t i = 0; i < n && chosen < MDNS_ADDRESSES_MAX; i++) {
		out[chosen] = addresses[i];
		if (mdns_is_suitable(&addresses[i]) &&
		    multiaddr_add_peerid(&out[chosen], &self->id) == 0)
			chosen++;
	}
	return chosen;
}

int mdns_self_set(struct mdns_self *self, const struct multiaddr *addresses, size_t n)
{
	struct multiaddr chosen[MDNS_ADDRESSES_MAX];
	struct buf answer = BUF_INIT(MDNS_SENT_MAX);
	int r = mdns_write_answer(self->label, chosen, mdns_link_choose(self, addresses, n, chosen),
				  &answer);

	if (r == 0)
		buf_reset(&answer);
	if (r < 0 || same(&answer, &self->answer)) {
		buf_deinit(&answer);
		return r < 0 ? r : 0;
	}
	buf_deinit(&self->answer);
	self->answer = answer;
	return 1;
}

/* ---- timing ---- */

static uint64_t delay(void)
{
	return MDNS_DELAY_LEAST_MS +
	       randombytes_uniform(MDNS_DELAY_MOST_MS - MDNS_DELAY_LEAST_MS + 1);
}

void mdns_link_init(struct mdns_link *link, uint64_t now_ms)
{
	*link = (struct mdns_link){
		.ask_at = now_ms + delay(),
		.ask_wait = MDNS_ASK_FIRST_MS,
		.answer_at = NEVER,
	};
	mdns_link_announce(link, now_ms);
}

static void plan_answer(struct mdns_link *link, uint64_t now_ms)
{
	uint64_t at = now_ms + delay();

	if (link->answered_at > 0 && at < link->answered_at + MDNS_ANSWER_MS)
		at = link->answered_at + MDNS_ANSWER_MS;
	if (at < link->answer_at)
		link->answer_at = at;
}

void mdns_link_announce(struct mdns_link *link, uint64_t now_ms)
{
	link->announcements = MDNS_ANNOUNCEMENTS;
	plan_answer(link, now_ms);
}

uint64_t mdns_link_deadline(const struct mdns_link *link)
{
	return link->ask_at < link->answer_at ? link->ask_at : link->answer_at;
}

bool mdns_link_query_due(struct mdns_link *link, uint64_t now_ms)
{
	if (now_ms < link->ask_at)
		return false;
	link->ask_at = now_ms + link->ask_wait;
	if (link->ask_wait < MDNS_ASK_MOST_MS)
		link->ask_wait +=
		    link->ask_wait / 2 + randombytes_uniform((uint32_t)link->ask_wait);
	if (link->ask_wait > MDNS_ASK_MOST_MS)
		link->ask_wait = MDNS_ASK_MOST_MS;
	return true;
}

bool mdns_link_response_due(struct mdns_link *link, uint64_t now_ms)
{
	if (now_ms < link->answer_at)
		return false;
	link->answer_at = NEVER;
	link->answered_at = now_ms;
	if (link->announcements > 0 && --link->announcements > 0)
		plan_answer(link, now_ms);
	return true;
}

/* ---- received messages ---- */

static int mdns_link_check(struct mdns_reader reader)
{
	struct mdns_entry entry;
	int more;

	do
		more = mdns_next(&reader, &entry);
	while (more > 0);
	return more;
}

static bool is_service_query(const struct mdns_entry *entry)
{
	return entry->part == MDNS_QUESTIONS && mdns_is_service(&entry->name) &&
	       (entry->type == MDNS_PTR || entry->type == MDNS_ANY);
}

static bool is_instance_query(const struct mdns_self *self, const struct mdns_entry *entry)
{
	return entry->part == MDNS_QUESTIONS && mdns_is_instance_of(&entry->name, self->label);
}

static void handle_query(struct mdns_link *link, const struct mdns_self *self,
			 struct mdns_reader reader, uint64_t now_ms)
{
	struct mdns_entry entry;

	while (mdns_next(&reader, &entry) > 0)
		if (is_service_query(&entry) || is_instance_query(self, &entry))
			plan_answer(link, now_ms);
}

static void handle_response(const struct mdns_listener *to, struct mdns_reader reader, bool near,
			    uint64_t now_ms)
{
	struct mdns_found found;
	struct mdns_entry entry;

	while (mdns_next(&reader, &entry) > 0)
		if (entry.type == MDNS_TXT && entry.part != MDNS_QUESTIONS && entry.ttl > 0 &&
		    mdns_is_instance(&entry.name) && mdns_found_read(&entry, near, &found) &&
		    !peerid_equal(&found.peer, &to->self->id) &&
		    mdns_peers_is_due(to->peers, &found.peer, now_ms) && to->found(to->arg, &found))
			mdns_peers_reported(to->peers, &found.peer, now_ms);
}

int mdns_link_receive(struct mdns_link *link, const struct mdns_listener *to, const uint8_t *data,
		      size_t n, bool near, uint64_t now_ms)
{
	struct mdns_reader reader;

	if (!rate_take(&link->heard, MDNS_HEARD_BURST, MDNS_HEARD_RATE_MS, now_ms))
		return -EBUSY;
	if (mdns_read(data, n, &reader) < 0 || mdns_link_check(reader) < 0)
		return -EBADMSG;
	if (reader.response)
		handle_response(to, reader, near, now_ms);
	else
		handle_query(link, to->self, reader, now_ms);
	return 0;
}

/* ---- found peers ---- */

#define LOCAL ".local"
#define HOST_CAP 256

bool mdns_is_suitable(const struct multiaddr *address)
{
	const size_t local = strlen(LOCAL);
	char host[HOST_CAP];
	uint16_t port;
	uint8_t ip[16];
	size_t n;

	if (!multiaddr_is_plain_tcp(address))
		return false;
	if (multiaddr_ip(address, ip) > 0)
		return true;
	if (multiaddr_tcp(address, host, sizeof(host), &port, NULL) < 0)
		return false;
	n = strlen(host);
	return n > local && strcasecmp(host + n - local, LOCAL) == 0;
}

/* Peers on the same network may have any kind of address but a loopback one. */
static bool is_useful(const struct multiaddr *address, bool near)
{
	enum reach r = reach_of(address);

	return r != REACH_NOWHERE && (near || r != REACH_MACHINE);
}

static bool read_text(const char *text, size_t n, bool near, struct multiaddr *ret,
		      struct peerid *ret_peer)
{
	const size_t prefix = strlen(MDNS_TEXT);

	return n > prefix && memcmp(text, MDNS_TEXT, prefix) == 0 &&
	       multiaddr_parse(text + prefix, n - prefix, ret, NULL) == 0 &&
	       multiaddr_peerid(ret, ret_peer) == 0 && mdns_is_suitable(ret) &&
	       is_useful(ret, near);
}

bool mdns_found_read(const struct mdns_entry *txt, bool near, struct mdns_found *ret)
{
	const char *text;
	size_t at = 0, n;

	ret->n = 0;
	for (size_t i = 0; i < MDNS_ADDRESSES_MAX && mdns_text(txt, &at, &text, &n); i++) {
		struct peerid peer;

		if (!read_text(text, n, near, &ret->v[ret->n], &peer))
			continue;
		if (ret->n == 0)
			ret->peer = peer;
		else if (!peerid_equal(&peer, &ret->peer))
			continue;
		ret->n++;
	}
	return ret->n > 0;
}

/* The peer's index, or one for a new peer; MDNS_PEERS_MAX: full. */
static size_t mdns_found_place_of(const struct mdns_peers *peers, const struct peerid *id,
				  uint64_t now_ms)
{
	size_t at = peers->n;

	for (size_t i = 0; i < peers->n; i++) {
		if (peerid_equal(&peers->v[i].id, id))
			return i;
		if (now_ms - peers->v[i].heard_at >= MDNS_FORGET_MS)
			at = i;
	}
	return at;
}

bool mdns_peers_is_due(struct mdns_peers *peers, const struct peerid *id, uint64_t now_ms)
{
	size_t at = mdns_found_place_of(peers, id, now_ms);

	if (at == MDNS_PEERS_MAX)
		return false;
	if (at == peers->n || !peerid_equal(&peers->v[at].id, id)) {
		peers->n += at == peers->n;
		peers->v[at].id = *id;
		peers->v[at].again_at = now_ms;
		peers->v[at].wait = MDNS_AGAIN_FIRST_MS;
	}
	peers->v[at].heard_at = now_ms;
	return now_ms >= peers->v[at].again_at;
}

void mdns_peers_reported(struct mdns_peers *peers, const struct peerid *id, uint64_t now_ms)
{
	size_t at = mdns_found_place_of(peers, id, now_ms);

	if (at == peers->n)
		return;
	peers->v[at].again_at = now_ms + peers->v[at].wait;
	peers->v[at].wait *= 2;
	if (peers->v[at].wait > MDNS_AGAIN_MOST_MS)
		peers->v[at].wait = MDNS_AGAIN_MOST_MS;
}
