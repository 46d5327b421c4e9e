#include "http/front.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "http/internal.h"
#include "util/container.h"

#define STOP_ROUNDS 8 /* rounds in which the last replies are sent */

/* ---- thread ---- */

static void http_front_each_listener(struct http_front *h, void (*fn)(struct http_listener *l))
{
	for (size_t i = 0; i < h->n_servers; i++)
		for (size_t k = 0; k < h->servers[i].n_listeners; k++)
			fn(&h->servers[i].listeners[k]);
}

static void http_front_run(void *arg)
{
	struct http_front *h = arg;

	http_turns_start(h);
	for (size_t i = 0; i < h->n_servers; i++)
		if (h->servers[i].interface->start)
			h->servers[i].interface->start(&h->servers[i]);
	http_front_each_listener(h, http_listener_start);
	uv_sem_post(&h->started);
	uv_run(&h->loop, UV_RUN_DEFAULT);
}

static void http_front_refuse_waiting(struct http_server *s)
{
	list_each_entry_safe (struct http_request, rq, &s->requests, link) {
		http_ask_forget(rq->asked);
		rq->asked = NULL;
		http_groups_detach(rq);
		if (rq->suspended && rq->sent)
			http_stream_abort(rq, "the peer is shutting down");
		else if (rq->suspended && !rq->response)
			http_fail(rq, 503, "the peer is shutting down");
	}
}

static void http_front_on_stop(struct mbox_msg *m)
{
	struct http_front *h = container_of(m, struct http_front, stop);

	h->stopping = true;
	for (size_t i = 0; i < h->n_servers; i++)
		http_front_refuse_waiting(&h->servers[i]);
	http_lookups_stop(h);
	for (unsigned i = 0; i < STOP_ROUNDS; i++)
		http_front_each_listener(h, http_listener_run);
	http_front_each_listener(h, http_listener_stop);
	for (size_t i = 0; i < h->n_servers; i++)
		if (h->servers[i].interface->stop)
			h->servers[i].interface->stop(&h->servers[i]);
	http_turns_stop(h);
	mbox_close(&h->mbox);
}

/* ---- start and stop ---- */

static int http_front_add_server(struct http_front *h, const struct http_interface *interface,
				 const struct http_config *config)
{
	struct http_server *s = &h->servers[h->n_servers];

	if (!config || !config->enabled)
		return 0;
	*s = (struct http_server){ .front = h, .interface = interface, .config = config };
	list_init(&s->requests);
	http_access_log_open(s);
	s->listeners = calloc(config->listen.n + 1, sizeof(*s->listeners));
	if (!s->listeners)
		return -ENOMEM;
	s->n_listeners = config->listen.n;
	for (size_t i = 0; i < s->n_listeners; i++) {
		s->listeners[i].server = s;
		s->listeners[i].address = &config->listen.v[i];
	}
	h->n_servers++;
	return 0;
}

/* When this returns, clients can connect to all addresses that are not names. */
static int http_front_start_thread(struct http_front *h)
{
	int r = uv_loop_init(&h->loop);

	if (r < 0)
		return r;
	r = mbox_init(&h->mbox, &h->loop);
	h->stop.fn = http_front_on_stop;
	if (r == 0)
		r = uv_sem_init(&h->started, 0);
	if (r == 0) {
		r = uv_thread_create(&h->thread, http_front_run, h);
		if (r == 0)
			uv_sem_wait(&h->started);
		uv_sem_destroy(&h->started);
	}
	if (r < 0) {
		mbox_close(&h->mbox);
		uv_run(&h->loop, UV_RUN_DEFAULT);
		uv_loop_close(&h->loop);
	}
	return r;
}

static void http_front_clear(struct http_front *h)
{
	for (size_t i = 0; i < h->n_servers; i++) {
		if (h->servers[i].log >= 0)
			close(h->servers[i].log);
		free(h->servers[i].listeners);
	}
	pthread_mutex_destroy(&h->lock);
	free(h);
}

int http_front_new(const struct http_front_options *opt, struct http_front **ret, struct err *e)
{
	const struct {
		const struct http_interface *interface;
		const struct http_config *config;
	} servers[HTTP_SERVERS_MAX] = {
		{ &http_rest, opt->restapi },
		{ &http_pinsvc, opt->pinsvcapi },
		{ &http_metrics, opt->metrics },
		{ &http_proxy, opt->ipfsproxy },
	};
	struct http_front *front = calloc(1, sizeof(*front));
	int r;

	if (!front)
		return err_sys(e, -ENOMEM, "starting the HTTP interfaces");
	front->opt = *opt;
	list_init(&front->lookups);
	list_init(&front->jobs);
	pthread_mutex_init(&front->lock, NULL);
	for (size_t i = 0; i < ARRAY_LEN(servers); i++) {
		r = http_front_add_server(front, servers[i].interface, servers[i].config);
		if (r < 0)
			goto fail;
	}
	if (front->n_servers == 0) {
		http_front_clear(front);
		*ret = NULL;
		return 0;
	}
	r = http_front_start_thread(front);
	if (r < 0)
		goto fail;
	*ret = front;
	return 0;
fail:
	http_front_clear(front);
	return err_sys(e, r, "starting the HTTP interfaces");
}

void http_front_stop(struct http_front *h)
{
	mbox_post(&h->mbox, &h->stop);
	uv_thread_join(&h->thread);
}

void http_front_free(struct http_front *h)
{
	if (!h)
		return;
	mbox_drain(&h->mbox); /* frees the results of requests that have ended */
	uv_loop_close(&h->loop);
	http_front_clear(h);
}

/* ---- problems ---- */

int http_front_problems(struct http_front *h, struct buf *out)
{
	int r = 0;

	if (!h)
		return 0;
	pthread_mutex_lock(&h->lock);
	for (size_t i = 0; i < h->n_servers; i++)
		for (size_t k = 0; r == 0 && k < h->servers[i].n_listeners; k++) {
			const char *problem = h->servers[i].listeners[k].problem;

			if (problem[0])
				r = buf_printf(out, "%s\n", problem);
		}
	pthread_mutex_unlock(&h->lock);
	return r;
}
