#include "cluster/members/fanout.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"
#include "util/container.h"

struct fanout {
	struct list item;
	struct fanouts *all;
	struct fanout_call call; /* without its buffers */
	size_t n, open;
	struct fanout_peer peers[];
};

void fanouts_init(struct fanouts *all)
{
	*all = (struct fanouts){ 0 };
	list_init(&all->list);
}

/* ---- peers that timed out ---- */

static bool is_unresponsive(const struct fanouts *all, const struct peerid *peer)
{
	int64_t now = clock_mono_ms();

	for (size_t i = 0; i < FANOUT_UNRESPONSIVE_MAX; i++)
		if (all->unresponsive[i].until_ms > now &&
		    peerid_equal(&all->unresponsive[i].peer, peer))
			return true;
	return false;
}

static void remember_unresponsive(struct fanouts *all, const struct peerid *peer)
{
	size_t at = all->next_unresponsive++ % FANOUT_UNRESPONSIVE_MAX;

	all->unresponsive[at].peer = *peer;
	all->unresponsive[at].until_ms = clock_mono_ms() + FANOUT_UNRESPONSIVE_MS;
}

/* Returns whether a timeout of @call says something about the next call. It does not if the time
 * was short, or if the member had a long list to make. */
static bool shows_unresponsive(const struct fanout_call *call)
{
	const uint64_t ms = call->ms ? call->ms : FANOUT_MS;

	return ms == FANOUT_MS || (ms > FANOUT_MS && !call->value);
}

/* ---- results ---- */

static void fanout_finish(struct fanout *fanout)
{
	list_del(&fanout->item);
	fanout->all->n--;
	fanout->call.done(fanout->call.arg, fanout->peers, fanout->n);
	for (size_t i = 0; i < fanout->n; i++)
		buf_deinit(&fanout->peers[i].answer);
	free(fanout);
}

static void fanout_fail(struct fanout_peer *peer, enum fanout_end end, const char *why)
{
	peer->end = end;
	snprintf(peer->error, sizeof(peer->error), "%s", why);
}

static void on_value(void *arg, const uint8_t *data, size_t n)
{
	struct fanout_peer *peer = arg;
	const struct fanout_call *call = &peer->fanout->call;

	if (call->value)
		call->value(call->arg, peer, data, n);
	else if (buf_append(&peer->answer, data, n) < 0)
		fanout_fail(peer, FANOUT_FAILED, "out of memory");
}

static void fanout_on_done(void *arg, const struct gorpc_result *result)
{
	struct fanout_peer *peer = arg;
	struct fanout *fanout = peer->fanout;

	assert(fanout->open > 0);
	peer->request = NULL;
	if (result->status == -EREMOTEIO && result->type == GORPC_FORBIDDEN)
		fanout_fail(peer, FANOUT_FORBIDDEN,
			    "the peer does not trust this one and refuses to answer");
	else if (result->status < 0)
		fanout_fail(peer, FANOUT_FAILED, result->text);
	peer->lacks_method = result->status == -EREMOTEIO && result->type == GORPC_SERVER &&
			     strncmp(result->text, GORPC_NO_METHOD, strlen(GORPC_NO_METHOD)) == 0;
	if (result->status == -ETIMEDOUT && shows_unresponsive(&fanout->call))
		remember_unresponsive(fanout->all, &peer->peer);
	if (--fanout->open == 0)
		fanout_finish(fanout);
}

void fanout_enough(struct fanout_peer *peer)
{
	struct fanout *fanout = peer->fanout;

	gorpc_cancel(peer->request);
	peer->request = NULL;
	if (--fanout->open == 0)
		fanout_finish(fanout);
}

/* ---- calls ---- */

static void fanout_ask(struct fanout_peer *peer, const struct buf *argument)
{
	const struct gorpc_handler handler = { .value = on_value,
					       .done = fanout_on_done,
					       .arg = peer };
	const struct fanout_call *call = &peer->fanout->call;
	struct fanouts *all = peer->fanout->all;
	int r = -ENOTCONN;

	if (!call->asks_unresponsive && is_unresponsive(all, &peer->peer)) {
		fanout_fail(peer, FANOUT_FAILED,
			    "timed out less than 30 s ago; not asked again yet");
		return;
	}
	if (all->rpc)
		r = gorpc_call(all->rpc, &peer->peer, call->service, call->method,
			       call->value != NULL, argument->data, argument->len,
			       call->ms ? call->ms : FANOUT_MS, &handler, &peer->request);
	if (r == 0)
		peer->fanout->open++;
	else
		fanout_fail(peer, FANOUT_FAILED, r == -ENOTCONN ? "not connected" : strerror(-r));
}

static struct fanout *fanout_new(struct fanouts *all, const struct fanout_call *call)
{
	const struct peerid *peers = (const void *)call->peers.data;
	size_t n = call->peers.len / sizeof(*peers);
	struct fanout *fanout = calloc(1, sizeof(*fanout) + n * sizeof(fanout->peers[0]));

	if (!fanout)
		return NULL;
	fanout->all = all;
	fanout->call = *call;
	fanout->n = n;
	for (size_t i = 0; i < n; i++) {
		fanout->peers[i].peer = peers[i];
		fanout->peers[i].fanout = fanout;
	}
	list_add_tail(&all->list, &fanout->item);
	all->n++;
	return fanout;
}

int fanout_start(struct fanouts *all, struct fanout_call *call, int r)
{
	struct fanout *fanout = NULL;

	if (r == 0 && all->n == FANOUTS_MAX)
		r = -EAGAIN;
	if (r == 0) {
		fanout = fanout_new(all, call);
		r = fanout ? 0 : -ENOMEM;
	}
	for (size_t i = 0; fanout && i < fanout->n; i++)
		fanout_ask(&fanout->peers[i], &call->argument);
	buf_deinit(&call->argument);
	buf_deinit(&call->peers);
	if (fanout && fanout->open == 0)
		fanout_finish(fanout);
	return r;
}

void fanouts_abort(struct fanouts *all)
{
	while (!list_empty(&all->list)) {
		struct fanout *fanout = container_of(all->list.next, struct fanout, item);

		for (size_t i = 0; i < fanout->n; i++) {
			if (!fanout->peers[i].request)
				continue;
			gorpc_cancel(fanout->peers[i].request);
			fanout_fail(&fanout->peers[i], FANOUT_FAILED, "this peer is shutting down");
		}
		fanout_finish(fanout);
	}
}
