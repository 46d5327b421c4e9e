#include "cluster/members/confirm.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/monitor.h"
#include "cluster/members/seen.h"
#include "cluster/members/survey.h"
#include "cluster/tracker/kubo_self.h"
#include "types/pin.h"
#include "types/rpc_types.h"
#include "util/clock.h"

#define CONFIRM_ANSWER_MAX (256u << 10) /* bytes of memory for one answer */

struct confirm *confirms_add(struct confirms *all, const struct cid *cid,
			     const struct peerid *holders, size_t n, int64_t needed)
{
	struct confirm *question = &all->v[all->n];

	assert(all->n < CONFIRMS_MAX);
	*question = (struct confirm){ .all = all, .n_holders = n, .needed = needed };
	cid_copy(&question->cid, cid);
	question->holders = malloc((n + 1) * sizeof(*holders));
	if (!question->holders)
		return NULL;
	memcpy(question->holders, holders, n * sizeof(*holders));
	all->n++;
	return question;
}

struct confirm *confirms_add_pin(struct confirms *all, struct cluster *cluster,
				 const struct pin *pin)
{
	struct buf up = BUF_INIT(0);
	struct confirm *question = NULL;

	if (pin->replication_min > 0 && pin->n_allocations > 0)
		return confirms_add(all, &pin->cid, pin->allocations, pin->n_allocations,
				    pin->replication_min);
	if (pin_is_for_all(pin))
		seen_holders(cluster, &up, NULL);
	if (up.len > 0)
		question = confirms_add(all, &pin->cid, (const void *)up.data,
					up.len / sizeof(struct peerid), 1);
	if (question)
		question->everywhere = true;
	buf_deinit(&up);
	return question;
}

void confirms_clear(struct confirms *all)
{
	for (size_t i = 0; i < all->n; i++)
		free(all->v[i].holders);
	all->n = 0;
}

/* A peer adds an error to `pinned` while its Kubo is unavailable or has not been compared. */
static void take_answer(struct confirm *question, const struct survey_peer *holder)
{
	struct bump bump = { .left = CONFIRM_ANSWER_MAX };
	const struct buf *answer = &holder->answer;
	struct cluster *cluster = question->all->cluster;
	struct rpc_pin_info info;
	bool known = rpc_pin_info_decode(answer->data, answer->len, &bump, &info, NULL) == 0 &&
		     cid_equal(&info.cid, &question->cid);

	bump_free_all(bump.chunks); /* the texts of @info are not valid any more */
	if (known && info.status == STATUS_PINNED && info.error.n == 0) {
		question->pinned++;
		question->shared |=
		    info.ipfs_peer.len > 0 && peerid_equal(&info.ipfs_peer, &question->all->kubo);
	} else if (holder->end == SURVEY_FORBIDDEN) {
		question->refused++;
		question->refusing = holder->peer;
	} else if (!(known && info.status == STATUS_PIN_ERROR &&
		     info.attempts >= CONFIRM_ATTEMPTS)) {
		question->missing +=
		    holder->end == SURVEY_ANSWERED ||
		    (cluster->monitor &&
		     monitor_is_alive(cluster->monitor, &holder->peer, clock_now_ns()));
	}
}

static void on_answers(void *arg, struct survey_peer *peers, size_t n)
{
	struct confirm *question = arg;
	struct confirms *all = question->all;

	for (size_t i = 0; i < n; i++)
		take_answer(question, &peers[i]);
	assert(all->open > 0);
	if (--all->open == 0)
		all->done(all->arg);
}

static int ask(struct confirm *question)
{
	struct survey_call call = { "PinTracker", "Status", .done = on_answers, .arg = question };
	struct cluster *cluster = question->all->cluster;
	int r = rpc_cid_encode(&question->cid, &call.argument);

	call.asks_unresponsive = question->all->asks_unresponsive;
	for (size_t i = 0; r == 0 && i < question->n_holders; i++)
		if (!peerid_equal(&question->holders[i], &cluster->opt.self))
			r = buf_append(&call.peers, &question->holders[i],
				       sizeof(question->holders[i]));
	return survey_start(cluster->surveys, &call, r);
}

bool confirms_ask(struct confirms *all, struct cluster *cluster, void (*done)(void *arg), void *arg)
{
	struct tracker_kubo kubo = { 0 };

	if (cluster->tracker)
		tracker_kubo(cluster->tracker, &kubo);
	kubo_self_peer(&kubo, &all->kubo);
	all->cluster = cluster;
	all->done = done;
	all->arg = arg;
	all->open = 1; /* answers may arrive before all are asked */
	for (size_t i = 0; i < all->n; i++) {
		if (all->v[i].pinned >= all->v[i].needed)
			continue;
		all->open++;
		if (ask(&all->v[i]) < 0)
			all->open--;
	}
	return --all->open > 0;
}
