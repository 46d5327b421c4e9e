#include "http/proxy/proxy.h"

#include <string.h>

#include "ipfs/kubo.h"
#include "util/json_write.h"

#define LOG_AREA "http"
#include "util/log.h"

/* Commands of Kubo, all of which the proxy of ipfs-cluster-service serves too. */
#define COMMAND(fn, flags) fn, HTTP_GO | (flags), ARGUMENTS_BODY_MAX
#define FORWARDED(flags) forward_handle, HTTP_GO | (flags), 0, forward_begin, forward_take

/* The options of Kubo's commands, and what its JavaScript client adds. */
#define PIN_ADD "?arg|recursive|r|name|n|type|t|progress|stream|fast-provide-*"
#define PIN_RM "?arg|recursive|r"
#define PIN_UPDATE "?arg|unpin|fast-provide-*"
#define PIN_LS "?arg|type|t|quiet|q|name|n|stream|s|names|paths"

/* Kubo accepts only POST. Everything else is forwarded, including other methods of these paths. */
static const struct http_route routes[] = {
	{ "POST", "/api/v0/pin/add" PIN_ADD, COMMAND(proxy_pin_add, HTTP_CHANGES | HTTP_CREATES) },
	{ "POST", "/api/v0/pin/add/{arg}" PIN_ADD,
	  COMMAND(proxy_pin_add, HTTP_CHANGES | HTTP_CREATES) },
	{ "POST", "/api/v0/pin/rm" PIN_RM, COMMAND(proxy_pin_rm, HTTP_CHANGES | HTTP_REMOVES) },
	{ "POST", "/api/v0/pin/rm/{arg}" PIN_RM,
	  COMMAND(proxy_pin_rm, HTTP_CHANGES | HTTP_REMOVES) },
	{ "POST", "/api/v0/pin/ls" PIN_LS, COMMAND(proxy_pin_ls, HTTP_LISTS) },
	{ "POST", "/api/v0/pin/ls/{arg}" PIN_LS, COMMAND(proxy_pin_ls, HTTP_LISTS) },
	{ "POST", "/api/v0/pin/update" PIN_UPDATE,
	  COMMAND(proxy_pin_update, HTTP_CHANGES | HTTP_CREATES) },
	{ "POST", "/api/v0/pin/update/{arg}" PIN_UPDATE,
	  COMMAND(proxy_pin_update, HTTP_CHANGES | HTTP_CREATES) },
	{ "POST", "/api/v0/repo/stat?*", COMMAND(proxy_repo_stat, 0) },
	{ "POST", "/api/v0/repo/gc?stream-errors|quiet|q|silent",
	  COMMAND(proxy_repo_gc, HTTP_CHANGES) },
	{ "POST", "/api/v0/add?*", FORWARDED(HTTP_CHANGES) },
	{ "POST", "/api/v0/block/put?*", FORWARDED(HTTP_CHANGES) },
	{ "POST", "/api/v0/dag/put?*", FORWARDED(HTTP_CHANGES) },
	{ "POST", "/api/v0/dag/import?*", FORWARDED(HTTP_CHANGES) },
	{ "POST", "/api/v0/{id|version}?*", FORWARDED(0) },
	{ NULL },
};

static const struct http_route otherwise = { .method = "*",
					     .pattern = "/{*}?*",
					     .handle = forward_handle,
					     .flags = HTTP_GO | HTTP_WRITERS,
					     .begin = forward_begin,
					     .take = forward_take };

static int proxy_write_error(struct buf *out, unsigned status, const char *text)
{
	return json_print(out, "{\"Message\":%s,\"Code\":0,\"Type\":\"error\"}\n", text);
}

/* Writes Kubo's address, which includes node_https. */
static int proxy_node(const struct http_config *cfg, struct multiaddr *ret, struct err *e)
{
	struct buf text = BUF_INIT(0);
	int r;

	*ret = cfg->node;
	if (!cfg->node_https)
		return 0;
	r = multiaddr_format(&cfg->node, &text);
	if (r == 0 && !memmem(text.data, text.len, "/https", 6) &&
	    !memmem(text.data, text.len, "/tls", 4))
		r = buf_str(&text, "/https");
	if (r == 0)
		r = multiaddr_parse((const char *)text.data, text.len, ret, e);
	buf_deinit(&text);
	return r;
}

static void proxy_start(struct http_server *server)
{
	struct kubo_config cfg = { 0 };
	struct kubo *kubo = NULL;
	struct err e = { 0 };

	if (proxy_node(server->config, &cfg.node_multiaddress, &e) < 0 ||
	    kubo_new(&server->front->loop, &cfg, &kubo, &e) < 0)
		log_err("api.ipfsproxy: %s", e.msg);
	server->state = kubo;
}

static void proxy_stop(struct http_server *server)
{
	if (server->state)
		kubo_close(server->state, NULL, NULL);
	server->state = NULL;
}

const struct http_interface http_proxy = {
	.section = "api.ipfsproxy",
	.routes = routes,
	.common_parameters = "encoding|enc|stream-channels|timeout|offline|local|L|cid-base"
			     "|upgrade-cidv0-in-output|api|api-auth|config|config-file|c|repo-dir"
			     "|debug|D|help|h|headers",
	.write_error = proxy_write_error,
	.otherwise = &otherwise,
	.is_proxy = true,
	.admit = site_admit,
	.start = proxy_start,
	.stop = proxy_stop,
};
