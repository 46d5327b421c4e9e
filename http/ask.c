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
	void (*done)(void *arg, struct cluster_request *cr, int status);
	struct cluster_request *cr;
	int status;
	struct mbox_msg msg;
};

/* HTTP thread; or the main thread, after the HTTP thread has ended. */
static void on_result(struct mbox_msg *m)
{
	struct http_asked *a = container_of(m, struct http_asked, msg);

	if (a->arg)
		a->done(a->arg, a->cr, a->status);
	cluster_request_free(a->cr);
	free(a);
}

static void ask_on_done(struct cluster_request *cr, int status) /* the peer's loop */
{
	struct http_asked *a = cr->arg;

	/* not later: the cluster may be gone when the mailbox is read */
	import_free(cluster_import_take(cr));
	a->status = status;
	mbox_post(&a->front->mbox, &a->msg);
}

struct http_asked *http_ask_for(struct http_front *front, struct cluster_request *cr,
				void (*done)(void *arg, struct cluster_request *cr, int status),
				void *arg)
{
	struct http_asked *a = calloc(1, sizeof(*a));

	if (!a || !cr) {
		free(a);
		cluster_request_free(cr);
		return NULL;
	}
	*a = (struct http_asked){
		.front = front, .arg = arg, .done = done, .cr = cr, .msg.fn = on_result
	};
	cr->done = ask_on_done;
	cr->arg = a;
	cluster_post(front->opt.cluster, cr);
	return a;
}

void http_ask_forget(struct http_asked *a)
{
	if (a)
		a->arg = NULL;
}

static void ask_on_answer(void *arg, struct cluster_request *cr, int status)
{
	struct http_request *rq = arg;

	rq->asked = NULL;
	rq->on_answer(rq, cr, status);
}

void http_ask(struct http_request *rq, struct cluster_request *cr,
	      void (*done)(struct http_request *rq, struct cluster_request *cr, int status))
{
	const char *agent = http_request_header(rq, "User-Agent");

	if (cr) {
		http_client_address(rq, cr->who.address, sizeof(cr->who.address));
		cr->who.uid = rq->uid;
		snprintf(cr->who.user, sizeof(cr->who.user), "%s", rq->user);
		snprintf(cr->who.program, sizeof(cr->who.program), "%s", agent ? agent : "HTTP");
	}
	rq->on_answer = done;
	rq->asked = http_ask_for(rq->front, cr, ask_on_answer, rq);
	if (!rq->asked)
		http_fail_with(rq, -ENOMEM, NULL);
}

static void on_old_removed(struct http_request *rq, struct cluster_request *cr, int status)
{
	struct err why = cr->error;

	if (status < 0)
		err_set(&cr->error, status,
			"the new pin exists, but the old one could not be removed: %s",
			why.code ? why.msg : strerror(-status));
	rq->on_replaced(rq, cr, status);
}

/* Go peers of a crdt cluster apply the removals of a block first, and the latest block first. Their
 * Kubo would read all of the new content, not only the differences, if the old pin were gone. So it
 * is removed only after the new pin has been announced. */
static void on_new_pinned(struct http_request *rq, struct cluster_request *cr, int status)
{
	struct cluster_request *removal;

	if (status < 0) {
		rq->on_replaced(rq, cr, status);
		return;
	}
	removal = cluster_change_new(1);
	if (removal) {
		cid_copy(&removal->items[0].pin.cid, &cr->items[0].pin.pin_update);
		removal->items[0].unpin = removal->items[0].if_pinned = true;
	}
	http_ask(rq, removal, on_old_removed);
}

void http_ask_replacement(struct http_request *rq, struct cluster_request *cr,
			  void (*done)(struct http_request *rq, struct cluster_request *cr,
				       int status))
{
	rq->on_replaced = done;
	http_ask(rq, cr, on_new_pinned);
}

void http_reply_answer(struct http_request *rq, struct cluster_request *cr, int status)
{
	http_reply_result(rq, status, &cr->answer, &cr->error);
}

/* Long requests in steps. Each turn of the loop runs one step of one request, and then serves the
 * other clients. An idle handle runs once in each turn; a timer without delay would not do: libuv
 * 1.44 runs it again before it looks at the sockets. */

static void turns_run(uv_idle_t *i)
{
	struct http_front *h = container_of(i, struct http_front, turns);
	struct http_request *rq;

	if (list_empty(&h->in_turn)) {
		uv_idle_stop(i);
		return;
	}
	rq = container_of(h->in_turn.next, struct http_request, turn);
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

void http_turns_start(struct http_front *h)
{
	list_init(&h->in_turn);
	uv_idle_init(&h->loop, &h->turns);
}

void http_turns_stop(struct http_front *h)
{
	uv_close((uv_handle_t *)&h->turns, NULL);
}
