#include "cluster/pins/repairs.h"

#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/members/fanout.h"
#include "cluster/members/members.h"
#include "cluster/pins/change.h"
#include "cluster/safety/dismissals.h"
#include "store/lost.h"
#include "store/pinset_check.h"
#include "types/rpc_types.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define PAUSE_MS 10000 /* The time between two series of questions about all lost pins. */
#define ASKED_MAX 16   /* The number of peers that get a question. */

struct repairs {
	struct cluster *cluster;
	uint64_t n_known; /* The repairs of which the other modules know. */
	uint64_t next_ms; /* The earliest time (uv_now) of the next question. */
	bool is_busy;     /* The peers are being asked about @pin, or @batch is queued. */
	struct lost_pin pin;
	struct buf answers[ASKED_MAX];
	struct store_batch batch;
};

int repairs_new(struct cluster *cluster)
{
	cluster->repairs = calloc(1, sizeof(*cluster->repairs));
	if (!cluster->repairs)
		return -ENOMEM;
	cluster->repairs->cluster = cluster;
	cluster->repairs->n_known = pinset_check_repairs(cluster->opt.store);
	return 0;
}

void repairs_free(struct cluster *cluster)
{
	free(cluster->repairs);
}

/* Runs on the writer thread. */
static int restore(struct store_txn *txn, struct store_batch *batch)
{
	const struct repairs *repairs = container_of(batch, struct repairs, batch);
	int r = -ESTALE;

	for (size_t i = 0; r == -ESTALE && i < ASKED_MAX; i++) {
		const struct buf *answer = &repairs->answers[i];
		struct rpc_node value;

		if (answer->len > 0 &&
		    rpc_node_decode(answer->data, answer->len, &value, NULL) == 0 &&
		    value.len > 0 && value.len <= PIN_BYTES_MAX)
			r = lost_restore(txn, &repairs->pin.cid, value.data, value.len);
	}
	return r;
}

static void on_restored(struct store_batch *batch, int status)
{
	struct repairs *repairs = container_of(batch, struct repairs, batch);

	for (size_t i = 0; i < ASKED_MAX; i++)
		buf_deinit(&repairs->answers[i]);
	if (status == 0) {
		log_warn("the lost pin %s was restored from another peer",
			 cid_text(&repairs->pin.cid).s);
		pinset_invalidate(repairs->cluster);
	}
	repairs->is_busy = false;
	work_end(repairs->cluster);
}

static void on_answers(void *arg, struct fanout_peer *peers, size_t n)
{
	struct repairs *repairs = arg;

	repairs->is_busy = false;
	for (size_t i = 0; i < n && !repairs->cluster->closing; i++)
		if (peers[i].end == FANOUT_ANSWERED &&
		    buf_append(&repairs->answers[i], peers[i].answer.data, peers[i].answer.len) ==
			0)
			repairs->is_busy = true;
	if (!repairs->is_busy)
		return;
	repairs->batch = (struct store_batch){ .fn = restore, .done = on_restored };
	work_begin(repairs->cluster);
	store_submit(repairs->cluster->opt.store, &repairs->batch);
}

/* ipfs-cluster-service crashes on a call that arrives before it can send its ID. */
static bool add_peer(void *arg, const struct member *member)
{
	return !member->connected || !member->trusted || member->id_len == 0 ||
	       buf_append(arg, &member->peer, sizeof(member->peer)) == 0;
}

static void ask(struct repairs *repairs)
{
	struct fanout_call call = { .service = "Cluster",
				    .method = "PinValue",
				    .peers = BUF_INIT(ASKED_MAX * sizeof(struct peerid)),
				    .done = on_answers,
				    .arg = repairs };

	members_each(repairs->cluster->members, add_peer, &call.peers);
	if (call.peers.len == 0) {
		repairs->pin.serial = 0; /* The series begins as soon as a peer is connected. */
		return;
	}
	repairs->is_busy = true;
	if (fanout_start(repairs->cluster->fanouts, &call,
			 rpc_cid_encode(&repairs->pin.cid, &call.argument)) < 0)
		repairs->is_busy = false;
}

/* The result is false without lost pins, so that a new loss is awaited at once. */
static bool are_losses_dismissed(struct cluster *cluster)
{
	struct lost_pin pin = { .serial = 0 };
	struct dismissals dismissals;
	bool is_dismissed = false;
	struct store_txn *txn;

	if (!cluster_has_peerset(cluster) || store_read(cluster->opt.store, &txn) < 0)
		return false;
	dismissals_read(cluster, &dismissals);
	while (lost_next(txn, &pin) == 0) {
		is_dismissed = dismissals_cover(&dismissals, PROBLEM_PINSET_DAMAGED, pin.lost_ms);
		if (!is_dismissed)
			break;
	}
	store_read_end(txn);
	return is_dismissed;
}

void repairs_tick(struct cluster *cluster)
{
	const uint64_t n_repairs = pinset_check_repairs(cluster->opt.store);
	struct repairs *repairs = cluster->repairs;
	struct store_txn *txn;
	int r;

	lost_set_dismissed(cluster->opt.store, are_losses_dismissed(cluster));
	if (repairs->n_known != n_repairs) {
		repairs->n_known = n_repairs;
		repairs->next_ms = 0;
		pinset_invalidate(cluster);
	}
	if (repairs->is_busy || !cluster->members || uv_now(cluster->opt.loop) < repairs->next_ms ||
	    store_read(cluster->opt.store, &txn) < 0)
		return;
	r = lost_next(txn, &repairs->pin);
	store_read_end(txn);
	if (r < 0)
		repairs->next_ms = uv_now(cluster->opt.loop) + PAUSE_MS;
	else if (cid_defined(&repairs->pin.cid))
		ask(repairs);
}
