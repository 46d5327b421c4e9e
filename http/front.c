#include "http/front.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "http/internal.h"
#include "util/container.h"

#define STOP_ROUNDS 8 /* rounds in which the last replies are sent */

/* ---- thread ---- */

static void http_front_each_listener(struct http_front *front,
				     void (*fn)(struct http_listener *listener))
{
	for (size_t i = 0; i < front->n_servers; i++)
		for (size_t k = 0; k < front->servers[i].n_listeners; k++)
			fn(&front->servers[i].listeners[k]);
}

static void http_front_run(void *arg)
{
	struct http_front *front = arg;

	http_turns_start(front);
	for (size_t i = 0; i < front->n_servers; i++)
		if (front->servers[i].interface->start)
			front->servers[i].interface->start(&front->servers[i]);
	http_front_each_listener(front, http_listener_start);
	uv_sem_post(&front->started);
	uv_run(&front->loop, UV_RUN_DEFAULT);
}

static void http_front_refuse_waiting(struct http_server *server)
{
	list_each_entry_safe (struct http_request, rq, &server->requests, link) {
		http_ask_forget(rq->asked);
		rq->asked = NULL;
		http_groups_detach(rq);
		if (rq->suspended && rq->sent)
			http_stream_abort(rq, "the peer is shutting down");
		else if (rq->suspended && !rq->response)
			http_fail(rq, 503, "the peer is shutting down");
	}
}

static void http_front_on_stop(struct mbox_msg *msg)
{
	struct http_front *front = container_of(msg, struct http_front, stop);

	front->stopping = true;
	for (size_t i = 0; i < front->n_servers; i++)
		http_front_refuse_waiting(&front->servers[i]);
	http_lookups_stop(front);
	for (unsigned i = 0; i < STOP_ROUNDS; i++)
		http_front_each_listener(front, http_listener_run);
	http_front_each_listener(front, http_listener_stop);
	for (size_t i = 0; i < front->n_servers; i++)
		if (front->servers[i].interface->stop)
			front->servers[i].interface->stop(&front->servers[i]);
	http_turns_stop(front);
	mbox_close(&front->mbox);
}

/* ---- start and stop ---- */

static int http_front_add_server(struct http_front *front, const struct http_interface *interface,
				 const struct http_config *config)
{
	struct http_server *server = &front->servers[front->n_servers];

	if (!config || !config->enabled)
		return 0;
	*server = (struct http_server){ .front = front, .interface = interface, .config = config };
	list_init(&server->requests);
	http_access_log_open(server);
	server->listeners = calloc(config->listen.n + 1, sizeof(*server->listeners));
	if (!server->listeners)
		return -ENOMEM;
	server->n_listeners = config->listen.n;
	for (size_t i = 0; i < server->n_listeners; i++) {
		server->listeners[i].server = server;
		server->listeners[i].address = &config->listen.v[i];
	}
	front->n_servers++;
	return 0;
}

/* Starts the thread. On return, clients can connect to all addresses except host names. */
static int http_front_start_thread(struct http_front *front)
{
	int r = uv_loop_init(&front->loop);

	if (r < 0)
		return r;
	r = mbox_init(&front->mbox, &front->loop);
	front->stop.fn = http_front_on_stop;
	if (r == 0)
		r = uv_sem_init(&front->started, 0);
	if (r == 0) {
		r = uv_thread_create(&front->thread, http_front_run, front);
		if (r == 0)
			uv_sem_wait(&front->started);
		uv_sem_destroy(&front->started);
	}
	if (r < 0) {
		mbox_close(&front->mbox);
		uv_run(&front->loop, UV_RUN_DEFAULT);
		uv_loop_close(&front->loop);
	}
	return r;
}

static void http_front_clear(struct http_front *front)
{
	for (size_t i = 0; i < front->n_servers; i++) {
		if (front->servers[i].log >= 0)
			close(front->servers[i].log);
		free(front->servers[i].listeners);
	}
	pthread_mutex_destroy(&front->lock);
	free(front);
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

void http_front_stop(struct http_front *front)
{
	mbox_post(&front->mbox, &front->stop);
	uv_thread_join(&front->thread);
}

void http_front_free(struct http_front *front)
{
	if (!front)
		return;
	mbox_drain(&front->mbox); /* frees the results of requests that have ended */
	uv_loop_close(&front->loop);
	http_front_clear(front);
}

/* ---- problems ---- */

void http_front_problems(struct http_front *front, struct problems *problems)
{
	if (!front)
		return;
	pthread_mutex_lock(&front->lock);
	for (size_t i = 0; i < front->n_servers; i++)
		for (size_t k = 0; k < front->servers[i].n_listeners; k++)
			http_listener_report(&front->servers[i].listeners[k], problems);
	pthread_mutex_unlock(&front->lock);
}
