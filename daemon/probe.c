#include "daemon/probe.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ipfs/kubo_version.h"
#include "ipfs/swarm_key.h"
#include "net/host/listen_all.h"
#include "util/program.h"

/* ---- ports ---- */

/* Binds with the same socket options as libuv. */
static int try_bind(void *unused, const struct sockaddr *at, const char *name)
{
	const int on = 1;
	socklen_t len =
	    at->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
	int fd = socket(at->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0), r = 0;

	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (at->sa_family == AF_INET6)
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
	if (bind(fd, at, len) < 0 || listen(fd, 1) < 0)
		r = -errno;
	close(fd);
	return r;
}

int probe_ports(const struct config *config, struct err *e)
{
	const int r =
	    listen_all(config->cluster.listen.v, config->cluster.listen.n, try_bind, NULL, e);

	return probe_explain_port(config, r, e);
}

int probe_explain_port(const struct config *config, int r, struct err *e)
{
	char option[CONFIG_OPTION_MAX];
	size_t n;

	if (r != -EADDRINUSE || !e)
		return r;
	n = strlen(e->msg);
	snprintf(e->msg + n, sizeof(e->msg) - n,
		 "; another peer may run on this machine: %s --init --randomports%s chooses "
		 "free ports and keeps the rest of the configuration",
		 program_command(), config_option(config->folder, option));
	return r;
}

/* ---- Kubo ---- */

struct question {
	struct kubo *kubo;
	struct kubo_answer *answer;
};

static void closed(void *arg)
{
}

static void describe(const struct kubo_id *id, struct kubo_answer *answer)
{
	memcpy(answer->id, id->id, sizeof(answer->id));
	for (size_t i = 0; i < id->n_addresses; i++) {
		answer->is_exhaustible |= kubo_version_is_exhaustible(id->agent, id->addresses[i]);
		answer->lacks_key |= swarm_key_is_excluded_by(id->addresses[i]);
	}
}

static void on_answer(void *arg, int status, const struct kubo_id *id, const struct err *e)
{
	struct question *question = arg;
	const char *error = e ? e->msg : "";

	question->answer->up = status == 0;
	snprintf(question->answer->text, sizeof(question->answer->text), "%s",
		 status == 0 ? id->agent : error);
	if (status == 0)
		describe(id, question->answer);
	kubo_close(question->kubo, closed, NULL);
}

void probe_kubo_within(const struct kubo_config *config, int64_t ms, struct kubo_answer *ret)
{
	struct kubo_config limited = *config;
	struct question question = { .answer = ret };
	struct err e = { 0 };
	uv_loop_t loop;
	int r = uv_loop_init(&loop);

	*ret = (struct kubo_answer){ 0 };
	if (r < 0) {
		snprintf(ret->text, sizeof(ret->text), "%s", strerror(-r));
		return;
	}
	if (limited.ipfs_request_timeout_ms <= 0 || limited.ipfs_request_timeout_ms > ms)
		limited.ipfs_request_timeout_ms = ms;
	if (kubo_new(&loop, &limited, &question.kubo, &e) < 0)
		snprintf(ret->text, sizeof(ret->text), "%s", e.msg);
	else if (kubo_id(question.kubo, on_answer, &question, NULL) < 0)
		kubo_close(question.kubo, closed, NULL);
	uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
}

void probe_kubo(const struct kubo_config *config, struct kubo_answer *ret)
{
	probe_kubo_within(config, PROBE_KUBO_MS, ret);
}
