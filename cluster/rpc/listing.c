#include "cluster/rpc/listing.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/pins/go_peers.h"
#include "types/rpc_types.h"

#define ANSWER_MEMORY_MAX (256u << 10)
/* A member accepts only GORPC_CALLS_MAX calls from one peer, and other requests need some. */
#define CHECKS_AT_ONCE 16
/* A Go peer reads its whole pinset and all pins of its Kubo for each list, however short that is.
 * It gets a minute, and more for a large pinset. One that hangs does not accept the call, and so
 * fails after STREAM_NEGOTIATE_MS. */
#define GO_LIST_MS 60000
#define GO_PINS_PER_MS 5

/* What a listing knows about one member. */
struct listed_member {
	bool is_go_peer;
	bool has_enough;        /* The caller wants no further statuses of this member. */
	struct buf direct_pins; /* struct cid: the pins to ask about */
};

struct listing {
	struct cluster *cluster;
	struct listing_call call; /* Its buffer is not used here. */
	size_t n;
	struct fanout_peer *peers;     /* the @n results for the caller */
	struct listed_member *members; /* in the order of @peers */
	size_t open;                   /* the number of unanswered questions */
	unsigned n_lists;              /* the number of fan-outs for lists that have not ended */
	bool is_asking;
};

static void listing_free(struct listing *listing)
{
	for (size_t i = 0; i < listing->n; i++)
		buf_deinit(&listing->members[i].direct_pins);
	free(listing->members);
	free(listing->peers);
	free(listing);
}

static size_t index_of(const struct listing *listing, const struct peerid *peer)
{
	size_t i = 0;

	while (!peerid_equal(&listing->peers[i].peer, peer))
		i++;
	return i;
}

static bool is_wanted(const struct listing *listing, enum status status)
{
	return listing->call.filter == 0 || (listing->call.filter & status_bit(status));
}

/* Returns the filter for the members. A list of `pinned` alone would lack the direct pins. */
static uint32_t sent_filter(const struct listing *listing)
{
	const uint32_t filter = listing->call.filter;

	if (filter & status_bit(STATUS_PINNED))
		return filter | status_bit(STATUS_UNEXPECTEDLY_UNPINNED);
	return filter;
}

/* Returns STATUS_UNDEFINED for an invalid status, whose error the caller of the listing reports. */
static enum status read_status(const uint8_t *data, size_t n, struct cid *ret_cid)
{
	struct bump bump = { .left = ANSWER_MEMORY_MAX };
	struct rpc_pin_info info;
	enum status status = STATUS_UNDEFINED;

	if (rpc_pin_info_decode_state(data, n, &bump, &info, NULL) == 0) {
		status = info.status;
		cid_copy(ret_cid, &info.cid);
	}
	bump_free_all(bump.chunks);
	return status;
}

static void pass_on(struct listing *listing, size_t i, const uint8_t *data, size_t n)
{
	if (!listing->members[i].has_enough)
		listing->members[i].has_enough =
		    !listing->call.value(listing->call.arg, &listing->peers[i].peer, data, n);
}

static void fail_member(struct fanout_peer *peer, const char *question, int error)
{
	peer->end = FANOUT_FAILED;
	snprintf(peer->error, sizeof(peer->error), "could not ask %s: %s", question,
		 strerror(-error));
}

/* ---- the questions about direct pins ---- */

static void ask_next(struct listing *listing);

static void on_status(void *arg, struct fanout_peer *peers, size_t n)
{
	struct listing *listing = arg;
	const size_t i = index_of(listing, &peers->peer);
	struct cid cid;

	if (peers->end == FANOUT_ANSWERED) {
		const enum status status = read_status(peers->answer.data, peers->answer.len, &cid);

		if (status == STATUS_UNDEFINED || is_wanted(listing, status))
			pass_on(listing, i, peers->answer.data, peers->answer.len);
	} else {
		listing->peers[i].end = peers->end;
		memcpy(listing->peers[i].error, peers->error, sizeof(peers->error));
	}
	listing->open--;
	ask_next(listing);
}

/* Takes the last direct pin of the member @i, and asks for its status. */
static void ask_one(struct listing *listing, size_t i)
{
	struct fanout_call call = { "PinTracker", "Status", .done = on_status, .arg = listing };
	struct buf *pins = &listing->members[i].direct_pins;
	struct fanout_peer *peer = &listing->peers[i];
	int r = buf_append(&call.peers, &peer->peer, sizeof(peer->peer));

	pins->len -= sizeof(struct cid);
	if (r == 0)
		r = rpc_cid_encode((const void *)(pins->data + pins->len), &call.argument);
	listing->open++;
	r = fanout_start(listing->cluster->fanouts, &call, r);
	if (r == 0)
		return;
	listing->open--;
	fail_member(peer, "about its direct pins", r);
}

/* Starts further questions, or ends the listing if none is left. */
static void ask_next(struct listing *listing)
{
	if (listing->is_asking) /* A question has ended at once. */
		return;
	listing->is_asking = true;
	for (size_t i = 0; i < listing->n; i++)
		while (listing->open < CHECKS_AT_ONCE && listing->members[i].direct_pins.len > 0 &&
		       !listing->members[i].has_enough && listing->peers[i].end == FANOUT_ANSWERED)
			ask_one(listing, i);
	listing->is_asking = false;
	if (listing->open > 0)
		return;
	listing->call.done(listing->call.arg, listing->peers, listing->n);
	listing_free(listing);
}

/* ---- the lists ---- */

static bool is_direct(struct cluster *cluster, const struct cid *cid)
{
	struct pin pin;
	bool direct;

	pin_init(&pin);
	direct = cluster_read_pin(cluster, cid, &pin) == 0 && pin_mode(&pin) == PIN_MODE_DIRECT;
	pin_deinit(&pin);
	return direct;
}

/* Returns whether the caller gets an entry of a list as it is. Notes the direct pins to ask about.
 */
static bool accept_entry(struct listing *listing, struct listed_member *member, const uint8_t *data,
			 size_t n)
{
	const bool wants_lost = is_wanted(listing, STATUS_UNEXPECTEDLY_UNPINNED);
	struct cid cid;

	if (!member->is_go_peer && sent_filter(listing) == listing->call.filter)
		return true;
	if (read_status(data, n, &cid) != STATUS_UNEXPECTEDLY_UNPINNED)
		return true;
	if (!member->is_go_peer || !is_direct(listing->cluster, &cid))
		return wants_lost;
	if (member->direct_pins.len == LISTING_CHECKS_MAX * sizeof(cid))
		return wants_lost && !listing->call.omits_unchecked;
	return buf_append(&member->direct_pins, &cid, sizeof(cid)) < 0 && wants_lost;
}

static void on_entry(void *arg, struct fanout_peer *peer, const uint8_t *data, size_t n)
{
	struct listing *listing = arg;
	const size_t i = index_of(listing, &peer->peer);

	if (accept_entry(listing, &listing->members[i], data, n))
		pass_on(listing, i, data, n);
	if (listing->members[i].has_enough)
		fanout_enough(peer);
}

static void on_listed(void *arg, struct fanout_peer *peers, size_t n)
{
	struct listing *listing = arg;

	for (size_t i = 0; i < n; i++) {
		struct fanout_peer *result = &listing->peers[index_of(listing, &peers[i].peer)];

		result->end = peers[i].end;
		memcpy(result->error, peers[i].error, sizeof(peers[i].error));
	}
	if (--listing->n_lists == 0)
		ask_next(listing);
}

static uint64_t go_timeout_ms(const struct listing *listing)
{
	struct store_info info;

	store_info_read(listing->cluster->opt.store, &info);
	return GO_LIST_MS + info.pins / GO_PINS_PER_MS;
}

/* Asks either the Go peers or the others for their lists. */
static void ask_for_lists(struct listing *listing, bool of_go_peers)
{
	struct fanout_call call = { .service = "PinTracker",
				    .method = "StatusAll",
				    .ms = of_go_peers ? go_timeout_ms(listing) : listing->call.ms,
				    .value = on_entry,
				    .done = on_listed,
				    .arg = listing };
	int r = rpc_filter_encode(sent_filter(listing), &call.argument);

	for (size_t i = 0; r == 0 && i < listing->n; i++)
		if (listing->members[i].is_go_peer == of_go_peers)
			r = buf_append(&call.peers, &listing->peers[i].peer, sizeof(struct peerid));
	r = fanout_start(listing->cluster->fanouts, &call, r);
	if (r == 0)
		return;
	for (size_t i = 0; i < listing->n; i++)
		if (listing->members[i].is_go_peer == of_go_peers)
			fail_member(&listing->peers[i], "for its list", r);
	on_listed(listing, NULL, 0);
}

static struct listing *listing_new(struct cluster *cluster, const struct listing_call *call)
{
	const struct peerid *peers = (const void *)call->peers.data;
	const size_t n = call->peers.len / sizeof(*peers);
	struct listing *listing = calloc(1, sizeof(*listing));

	if (!listing)
		return NULL;
	listing->peers = calloc(n + 1, sizeof(*listing->peers));
	listing->members = calloc(n + 1, sizeof(*listing->members));
	if (!listing->peers || !listing->members) {
		listing_free(listing);
		return NULL;
	}
	listing->cluster = cluster;
	listing->call = *call;
	listing->n = n;
	for (size_t i = 0; i < n; i++) {
		listing->peers[i].peer = peers[i];
		listing->members[i].is_go_peer = go_peers_has(cluster, &peers[i]);
	}
	return listing;
}

int listing_start(struct cluster *cluster, struct listing_call *call, int r)
{
	struct listing *listing = r == 0 ? listing_new(cluster, call) : NULL;

	buf_deinit(&call->peers);
	if (!listing)
		return r < 0 ? r : -ENOMEM;
	listing->n_lists = 2;
	ask_for_lists(listing, true);
	ask_for_lists(listing, false);
	return 0;
}
