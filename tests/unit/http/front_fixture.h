/*
 * The REST API of a peer on a Unix socket, whose loop runs on the test's thread, one turn at a
 * time. The peer consists of its store alone. Include after cmocka.h.
 */
#pragma once

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "cluster/context/context.h"
#include "cluster/import/import.h"
#include "cluster/members/seen.h"
#include "cluster/safety/complete.h"
#include "http/internal.h"
#include "tests/lib/store_fixture.h"

struct front_fix {
	struct store_fix store;
	struct cluster cluster;
	struct http_config config;
	struct multiaddr address;
	struct http_listener listener;
	struct http_front front;
	struct sockaddr_un socket;
};

static inline void front_fix_address(struct front_fix *f)
{
	char text[sizeof(f->socket.sun_path) + 8], cwd[PATH_MAX];
	struct sockaddr_un *a = &f->socket;
	int n = snprintf(a->sun_path, sizeof(a->sun_path), "%s/%s/http", getcwd(cwd, sizeof(cwd)),
			 f->store.folder);

	a->sun_family = AF_UNIX;
	assert_in_range(n, 1, sizeof(a->sun_path) - 1);
	snprintf(text, sizeof(text), "/unix%s", a->sun_path);
	assert_int_equal(0, multiaddr_parse(text, strlen(text), &f->address, NULL));
}

static inline int front_fix_begin(void **state)
{
	static struct front_fix f;
	struct http_server *s = &f.front.servers[0];

	f = (struct front_fix){ .config = { .enabled = true,
					    .idle_timeout_ms = 3600 * 1000,
					    .max_header_bytes = 4096 } };
	store_fix_setup(&f.store);
	front_fix_address(&f);
	f.cluster.opt.store = f.store.store;
	f.cluster.opt.config_folder = f.cluster.opt.data_folder = f.store.folder;
	assert_int_equal(0, complete_new(&f.cluster));
	assert_int_equal(0, imports_new(&f.cluster));
	assert_int_equal(0, seen_new(&f.cluster));
	f.front.opt.cluster = &f.cluster;
	f.front.n_servers = 1;
	*s = (struct http_server){ .front = &f.front,
				   .interface = &http_rest,
				   .config = &f.config,
				   .listeners = &f.listener,
				   .n_listeners = 1,
				   .log = -1 };
	list_init(&s->requests);
	f.listener = (struct http_listener){ .server = s, .address = &f.address };
	assert_int_equal(0, uv_loop_init(&f.front.loop));
	assert_int_equal(0, mbox_init(&f.front.mbox, &f.front.loop));
	list_init(&f.front.lookups);
	list_init(&f.front.jobs);
	http_turns_start(&f.front);
	http_listener_start(&f.listener);
	assert_non_null(f.listener.daemon);
	*state = &f;
	return 0;
}

static inline int front_fix_end(void **state)
{
	struct front_fix *f = *state;

	http_listener_stop(&f->listener);
	http_rest.stop(&f->front.servers[0]);
	http_turns_stop(&f->front);
	mbox_close(&f->front.mbox);
	uv_run(&f->front.loop, UV_RUN_DEFAULT);
	assert_int_equal(0, uv_loop_close(&f->front.loop));
	complete_free(&f->cluster);
	imports_free(&f->cluster);
	seen_free(&f->cluster);
	store_fix_teardown(&f->store);
	return 0;
}

/* Sends @text on a connection of its own, and returns the connection. */
static inline int front_fix_send_text(struct front_fix *f, const char *text)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0);
	assert_int_equal(0, connect(fd, (struct sockaddr *)&f->socket, sizeof(f->socket)));
	assert_int_equal(strlen(text), send(fd, text, strlen(text), 0));
	return fd;
}

static inline int front_fix_send(struct front_fix *f, const char *method, const char *path,
				 const char *body)
{
	char text[1024];
	int n = snprintf(text, sizeof(text),
			 "%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n\r\n%s",
			 method, path, strlen(body), body);

	assert_in_range(n, 1, sizeof(text) - 1);
	return front_fix_send_text(f, text);
}

static inline int front_fix_get(struct front_fix *f, const char *path)
{
	return front_fix_send(f, "GET", path, "");
}

/* The oldest request that has not ended; NULL: there is none. */
static inline struct http_request *front_fix_request(struct front_fix *f)
{
	struct list *all = &f->front.servers[0].requests;

	return list_empty(all) ? NULL : container_of(all->next, struct http_request, link);
}

/* The status of the reply, whose first bytes it takes; 0: there is none yet. */
static inline int front_fix_status(int fd)
{
	char text[sizeof("HTTP/1.1 200")] = "";
	ssize_t n = recv(fd, text, sizeof(text) - 1, MSG_DONTWAIT);

	return n == (ssize_t)sizeof(text) - 1 ? atoi(text + strlen("HTTP/1.1")) : 0;
}
