#include "cluster/members/survey.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"
#include "util/container.h"

struct survey {
	struct list item;
	struct surveys *all;
	struct survey_call call; /* without its buffers */
	size_t n, open;
	struct survey_peer peers[];
};

void surveys_init(struct surveys *all)
{
	*all = (struct surveys){ 0 };
	list_init(&all->list);
}

/* ---- peers that timed out ---- */

static bool is_unresponsive(const struct surveys *all, const struct peerid *peer)
{
	int64_t now = clock_mono_ms();

	for (size_t i = 0; i < SURVEY_UNRESPONSIVE_MAX; i++)
		if (all->unresponsive[i].until_ms > now &&
		    peerid_equal(&all->unresponsive[i].peer, peer))
			return true;
	return false;
}

static void remember_unresponsive(struct surveys *all, const struct peerid *peer)
{
	size_t at = all->next_unresponsive++ % SURVEY_UNRESPONSIVE_MAX;

	all->unresponsive[at].peer = *peer;
	all->unresponsive[at].until_ms = clock_mono_ms() + SURVEY_UNRESPONSIVE_MS;
}

/* ---- results ---- */

static void survey_finish(struct survey *survey)
{
	list_del(&survey->item);
	survey->all->n--;
	survey->call.done(survey->call.arg, survey->peers, survey->n);
	for (size_t i = 0; i < survey->n; i++)
		buf_deinit(&survey->peers[i].answer);
	free(survey);
}

static void survey_fail(struct survey_peer *peer, enum survey_end end, const char *why)
{
	peer->end = end;
	snprintf(peer->error, sizeof(peer->error), "%s", why);
}

static void on_value(void *arg, const uint8_t *data, size_t n)
{
	struct survey_peer *peer = arg;
	const struct survey_call *call = &peer->survey->call;

	if (call->value)
		call->value(call->arg, peer, data, n);
	else if (buf_append(&peer->answer, data, n) < 0)
		survey_fail(peer, SURVEY_FAILED, "out of memory");
}

static void survey_on_done(void *arg, const struct gorpc_result *result)
{
	struct survey_peer *peer = arg;
	struct survey *survey = peer->survey;

	assert(survey->open > 0);
	peer->request = NULL;
	if (result->status == -EREMOTEIO && result->type == GORPC_FORBIDDEN)
		survey_fail(peer, SURVEY_FORBIDDEN,
			    "the peer does not trust this one and refuses to answer");
	else if (result->status < 0)
		survey_fail(peer, SURVEY_FAILED, result->text);
	peer->lacks_method = result->status == -EREMOTEIO && result->type == GORPC_SERVER &&
			     strncmp(result->text, GORPC_NO_METHOD, strlen(GORPC_NO_METHOD)) == 0;
	/* A short time says nothing about the next call. */
	if (result->status == -ETIMEDOUT && (!survey->call.ms || survey->call.ms >= SURVEY_MS))
		remember_unresponsive(survey->all, &peer->peer);
	if (--survey->open == 0)
		survey_finish(survey);
}

void survey_enough(struct survey_peer *peer)
{
	struct survey *survey = peer->survey;

	gorpc_cancel(peer->request);
	peer->request = NULL;
	if (--survey->open == 0)
		survey_finish(survey);
}

/* ---- calls ---- */

static void survey_ask(struct survey_peer *peer, const struct buf *argument)
{
	const struct gorpc_handler handler = { .value = on_value,
					       .done = survey_on_done,
					       .arg = peer };
	const struct survey_call *call = &peer->survey->call;
	struct surveys *all = peer->survey->all;
	int r = -ENOTCONN;

	if (!call->asks_unresponsive && is_unresponsive(all, &peer->peer)) {
		survey_fail(peer, SURVEY_FAILED,
			    "timed out less than 30 s ago; not asked again yet");
		return;
	}
	if (all->rpc)
		r = gorpc_call(all->rpc, &peer->peer, call->service, call->method,
			       call->value != NULL, argument->data, argument->len,
			       call->ms ? call->ms : SURVEY_MS, &handler, &peer->request);
	if (r == 0)
		peer->survey->open++;
	else
		survey_fail(peer, SURVEY_FAILED, r == -ENOTCONN ? "not connected" : strerror(-r));
}

static struct survey *survey_new(struct surveys *all, const struct survey_call *call)
{
	const struct peerid *peers = (const void *)call->peers.data;
	size_t n = call->peers.len / sizeof(*peers);
	struct survey *survey = calloc(1, sizeof(*survey) + n * sizeof(survey->peers[0]));

	if (!survey)
		return NULL;
	survey->all = all;
	survey->call = *call;
	survey->n = n;
	for (size_t i = 0; i < n; i++) {
		survey->peers[i].peer = peers[i];
		survey->peers[i].survey = survey;
	}
	list_add_tail(&all->list, &survey->item);
	all->n++;
	return survey;
}

int survey_start(struct surveys *all, struct survey_call *call, int r)
{
	struct survey *survey = NULL;

	if (r == 0 && all->n == SURVEYS_MAX)
		r = -EAGAIN;
	if (r == 0) {
		survey = survey_new(all, call);
		r = survey ? 0 : -ENOMEM;
	}
	for (size_t i = 0; survey && i < survey->n; i++)
		survey_ask(&survey->peers[i], &call->argument);
	buf_deinit(&call->argument);
	buf_deinit(&call->peers);
	if (survey && survey->open == 0)
		survey_finish(survey);
	return r;
}

void surveys_abort(struct surveys *all)
{
	while (!list_empty(&all->list)) {
		struct survey *survey = container_of(all->list.next, struct survey, item);

		for (size_t i = 0; i < survey->n; i++) {
			if (!survey->peers[i].request)
				continue;
			gorpc_cancel(survey->peers[i].request);
			survey_fail(&survey->peers[i], SURVEY_FAILED, "this peer is shutting down");
		}
		survey_finish(survey);
	}
}
