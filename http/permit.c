/*
 * What clients without a password may do: what their user may do in the mount. Reverse proxies
 * connect as the user who runs them, so a request that they forward for another client, as far as
 * they say so, has no user.
 */
#include <stdlib.h>
#include <unistd.h>

#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "cluster/safety/rights.h"
#include "http/internal.h"
#include "http/socket_user.h"
#include "util/container.h"
#include "util/program.h"

static bool is_forwarded(const struct http_request *rq)
{
	static const char *const names[] = { "Forwarded", "X-Forwarded-For", "X-Real-IP" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (http_request_header(rq, names[i]))
			return true;
	return false;
}

bool http_uses_rights(const struct http_server *server)
{
	return server->front->opt.rights && server->config->credentials.n == 0 &&
	       !server->interface->is_public;
}

/* Returns whether the rights of the client's user apply to the route of @rq. */
static bool has_user_rights(const struct http_request *rq)
{
	return http_uses_rights(rq->server) && !rq->is_public &&
	       !(rq->front->opt.opens_go_routes && rq->route->flags & HTTP_GO);
}

/* Appends why the client lacks the right; nothing: it has it. */
static int permit_explain(const struct http_request *rq, enum right what, struct buf *out)
{
	struct rights_user user = { .uid = rq->uid };

	user.n_groups = http_groups_of(rq, &user.groups);
	if (!has_user_rights(rq))
		return 0;
	if (rq->server->interface->is_for_kubo)
		return buf_str(out, "the pinning service needs a password, because all users of "
				    "Kubo could use the rights of the user who runs it");
	if (rq->uid != CLUSTER_NO_UID)
		return rights_explain(rq->front->opt.rights, what, &user, out);
	return buf_str(out,
		       "this client has no user here, because it runs on another machine, in a "
		       "container or behind a reverse proxy");
}

bool http_may(const struct http_request *rq, enum right what)
{
	struct buf why = BUF_INIT(0);
	bool ret = permit_explain(rq, what, &why) == 0 && why.len == 0;

	buf_deinit(&why);
	return ret;
}

bool http_has_modes(const struct http_request *rq)
{
	struct rights_user user = { .uid = rq->uid };

	user.n_groups = http_groups_of(rq, &user.groups);
	return has_user_rights(rq) && !rights_mode_allows(rq->front->opt.rights, &user, 0, R_OK);
}

bool http_is_owner(const struct http_request *rq)
{
	uid_t uid;

	return !is_forwarded(rq) && socket_user(http_socket(rq), &uid) == 0 && uid == geteuid();
}

/* A page at a host name that others can claim may come from another machine. */
bool http_may_end_records(const struct http_request *rq)
{
	const struct http_head head = http_request_head(rq);

	return http_is_owner(rq) && !http_guard_is_claimable(rq->server->config, &head);
}

bool http_identify(struct http_request *rq)
{
	if (!http_uses_rights(rq->server) || rq->is_public || is_forwarded(rq) ||
	    socket_user(http_socket(rq), &rq->uid) < 0)
		return true;
	return !rights_need_groups(rq->front->opt.rights, rq->uid) || !http_groups_ask(rq);
}

/* Appends the settings that would admit a refused client. */
static int add_advice(const struct http_request *rq, struct buf *out)
{
	const struct http_interface *interface = rq->server->interface;
	const struct http_front_options *opt = &rq->front->opt;
	int r = buf_printf(out, "; basic_auth_credentials in %s allows those with a password",
			   interface->is_proxy ? http_rest.section : interface->section);

	if (r < 0 || !opt->opens_go_routes)
		return r;
	return buf_printf(out,
			  "; to give every client all rights instead, also to your files, stop "
			  "pinfs, run %s --init --http-rights all%s, and start it again",
			  program_command(), opt->config_option);
}

bool http_permit(struct http_request *rq, enum right what)
{
	struct buf why = BUF_INIT(0);
	int r = permit_explain(rq, what, &why);

	if (r == 0 && why.len > 0)
		r = add_advice(rq, &why);
	if (r < 0)
		http_fail_with(rq, r, NULL);
	else if (why.len > 0)
		http_fail(rq, 403, "%.*s", (int)why.len, (const char *)why.data);
	buf_deinit(&why);
	return !rq->response;
}

bool http_may_add(struct http_request *rq)
{
	struct err e = { 0 };
	const int r = change_check_peer(rq->cluster, CHANGE_INPUT_PINS, &e);

	if (r == -EROFS)
		http_fail(rq, 500, HTTP_FOLLOWER);
	else if (r < 0)
		http_fail_with(rq, r, &e);
	return r == 0;
}
