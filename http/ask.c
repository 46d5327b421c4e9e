/* Requests to the peer's loop. The results return through the mailbox of the HTTP thread. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/pins/change.h"
#include "http/internal.h"
#include "util/container.h"

struct http_asked {
	struct http_front *front;
	void *arg; /* NULL: the HTTP request has ended, and the result is discarded */
	void (*done)(void *arg, struct cluster_request *peer_rq, int status);
	struct cluster_request *peer_rq;
	int status;
	struct mbox_msg msg;
};

/* Runs on the HTTP thread, or on the main thread after the HTTP thread has ended. */
static void on_result(struct mbox_msg *msg)
{
	struct http_asked *asked = container_of(msg, struct http_asked, msg);

	if (asked->arg)
		asked->done(asked->arg, asked->peer_rq, asked->status);
	cluster_request_free(asked->peer_rq);
	free(asked);
}

/* Runs on the peer's loop. */
static void ask_on_done(struct cluster_request *peer_rq, int status)
{
	struct http_asked *asked = peer_rq->arg;

	/* Frees the import here, because the cluster may be gone when the mailbox is read. */
	import_free(cluster_import_take(peer_rq));
	asked->status = status;
	mbox_post(&asked->front->mbox, &asked->msg);
}

struct http_asked *
http_ask_for(struct http_front *front, struct cluster_request *peer_rq,
	     void (*done)(void *arg, struct cluster_request *peer_rq, int status), void *arg)
{
	struct http_asked *asked = calloc(1, sizeof(*asked));

	if (!asked || !peer_rq) {
		free(asked);
		cluster_request_free(peer_rq);
		return NULL;
	}
	*asked = (struct http_asked){
		.front = front, .arg = arg, .done = done, .peer_rq = peer_rq, .msg.fn = on_result
	};
	peer_rq->done = ask_on_done;
	peer_rq->arg = asked;
	cluster_post(front->opt.cluster, peer_rq);
	return asked;
}

void http_ask_forget(struct http_asked *asked)
{
	if (!asked)
		return;
	asked->arg = NULL;
	if (asked->peer_rq->lasts_while_awaited)
		cluster_request_cancel(asked->peer_rq);
}

static void ask_on_answer(void *arg, struct cluster_request *peer_rq, int status)
{
	struct http_request *rq = arg;

	rq->asked = NULL;
	rq->on_answer(rq, peer_rq, status);
}

void http_ask(struct http_request *rq, struct cluster_request *peer_rq,
	      void (*done)(struct http_request *rq, struct cluster_request *peer_rq, int status))
{
	const char *agent = http_request_header(rq, "User-Agent");

	if (peer_rq) {
		http_client_address(rq, peer_rq->who.address, sizeof(peer_rq->who.address));
		peer_rq->who.uid = rq->uid;
		snprintf(peer_rq->who.user, sizeof(peer_rq->who.user), "%s", rq->user);
		snprintf(peer_rq->who.program, sizeof(peer_rq->who.program), "%s",
			 agent ? agent : "HTTP");
	}
	rq->on_answer = done;
	rq->asked = http_ask_for(rq->front, peer_rq, ask_on_answer, rq);
	if (!rq->asked)
		http_fail_with(rq, -ENOMEM, NULL);
}

static void on_old_removed(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct err why = peer_rq->error;

	if (status < 0)
		err_set(&peer_rq->error, status,
			"the new pin exists, but the old one could not be removed: %s",
			why.code ? why.msg : strerror(-status));
	rq->on_replaced(rq, peer_rq, status);
}

/* Go peers of a crdt cluster apply the removals of a block first, and the latest block first. Their
 * Kubo would read all of the new content, not only the differences, if the old pin were gone. So it
 * is removed only after the new pin has been announced. */
static void on_new_pinned(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct cluster_request *removal;

	if (status < 0) {
		rq->on_replaced(rq, peer_rq, status);
		return;
	}
	removal = cluster_change_new(1);
	if (removal) {
		cid_copy(&removal->items[0].pin.cid, &peer_rq->items[0].pin.pin_update);
		removal->items[0].unpin = removal->items[0].if_pinned = true;
		cluster_change_of(removal)->is_final = true;
	}
	http_ask(rq, removal, on_old_removed);
}

void http_ask_replacement(struct http_request *rq, struct cluster_request *peer_rq,
			  void (*done)(struct http_request *rq, struct cluster_request *peer_rq,
				       int status))
{
	rq->on_replaced = done;
	http_ask(rq, peer_rq, on_new_pinned);
}

void http_reply_answer(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	http_reply_result(rq, status, &peer_rq->answer, &peer_rq->error);
}

/* Long requests run in steps. Each turn of the loop runs one step of one request, and then serves
 * the other clients. An idle handle runs once in each turn. A timer without delay would starve the
 * clients: libuv 1.44 runs it again before it polls the sockets. */

static void turns_run(uv_idle_t *i)
{
	struct http_front *front = container_of(i, struct http_front, turns);
	struct http_request *rq;

	if (list_empty(&front->in_turn)) {
		uv_idle_stop(i);
		return;
	}
	rq = container_of(front->in_turn.next, struct http_request, turn);
	list_del(&rq->turn);
	rq->on_turn(rq);
}

void http_next_turn(struct http_request *rq, void (*fn)(struct http_request *rq))
{
	list_del(&rq->turn);
	rq->on_turn = fn;
	list_add_tail(&rq->front->in_turn, &rq->turn);
	uv_idle_start(&rq->front->turns, turns_run);
}

void http_turns_start(struct http_front *front)
{
	list_init(&front->in_turn);
	uv_idle_init(&front->loop, &front->turns);
}

void http_turns_stop(struct http_front *front)
{
	uv_close((uv_handle_t *)&front->turns, NULL);
}
