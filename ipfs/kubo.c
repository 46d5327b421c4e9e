#include "ipfs/kubo.h"

#include <ctype.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/address.h"
#include "ipfs/kubo_call.h"
#include "util/base_enc.h"
#include "util/container.h"
#include "util/utf8.h"

/* Writes the header for a secret "bearer:TOKEN", "basic:USER:PASSWORD" or "basic:BASE64"; one
 * without a type is a token. Source: Kubo 0.42 config/api.go, ConvertAuthSecret. */
static int write_authorization(const char *secret, struct buf *out, struct err *e)
{
	const char *colon = strchr(secret, ':'), *value = colon ? colon + 1 : secret;
	bool basic = strncmp(secret, "basic:", 6) == 0;
	int r;

	for (const char *p = secret; *p; p++)
		if (iscntrl((unsigned char)*p))
			return err_set(e, -EINVAL,
				       "ipfs_connector.ipfshttp.auth_secret: invalid character");
	if (colon && !basic && strncmp(secret, "bearer:", 7) != 0)
		return err_set(e, -EINVAL,
			       "ipfs_connector.ipfshttp.auth_secret: unknown type: use "
			       "bearer:TOKEN or basic:USER:PASSWORD, as in Kubo's configuration");
	r = buf_printf(out, "Authorization: %s ", basic ? "Basic" : "Bearer");
	if (r == 0)
		r = basic && strchr(value, ':')
			? base64_encode(out, (const uint8_t *)value, strlen(value))
			: buf_str(out, value);
	return r < 0 ? err_set(e, r, "out of memory") : 0;
}

int kubo_new(uv_loop_t *loop, const struct kubo_config *cfg, struct kubo **ret, struct err *e)
{
	struct kubo *k = calloc(1, sizeof(*k));
	struct buf authorization = BUF_INIT(0);
	struct kubo_address at;
	int r;

	if (!k)
		return err_set(e, -ENOMEM, "out of memory");
	k->cfg = *cfg;
	r = kubo_address_parse(&cfg->node_multiaddress, &at, e);
	if (r == 0 && cfg->auth_secret && *cfg->auth_secret)
		r = write_authorization(cfg->auth_secret, &authorization, e);
	if (r < 0)
		goto out_free;
	k->base = strdup(at.base);
	r = k->base ? buf_terminate(&authorization) : -ENOMEM;
	if (r == 0)
		r = http_new(loop, at.socket, at.connect_to, (const char *)authorization.data,
			     &k->http);
	if (r < 0) {
		err_set(e, r, "out of memory");
		goto out_free;
	}
	buf_deinit(&authorization);
	*ret = k;
	return 0;
out_free:
	buf_deinit(&authorization);
	free(k->base);
	free(k);
	return r;
}

static void on_http_closed(void *arg)
{
	struct kubo *k = arg;
	void (*closed)(void *arg) = k->closed;
	void *closed_arg = k->closed_arg;

	free(k->base);
	free(k);
	if (closed)
		closed(closed_arg);
}

void kubo_close(struct kubo *k, void (*closed)(void *arg), void *arg)
{
	k->closed = closed;
	k->closed_arg = arg;
	http_close(k->http, on_http_closed, k);
}

void kubo_cancel(struct kubo_call *c)
{
	if (c->ops->cancel)
		c->ops->cancel(c);
	else
		http_cancel(c->req);
}

/* --- id --- */

struct id_call {
	struct kubo_call call;
	json_t *answer; /* memory of @addresses */
	struct kubo_id id;
	const char **addresses;
	kubo_id_done done;
};

/* An AgentVersion can have a long suffix, which is truncated. */
static int id_names(struct id_call *x, struct err *e)
{
	const char *id = json_string_value(json_object_get(x->answer, "ID"));
	const char *agent = json_string_value(json_object_get(x->answer, "AgentVersion"));
	size_t n;

	if (!id || strlen(id) >= sizeof(x->id.id))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"ID\"");
	if (!agent)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"AgentVersion\"");
	memcpy(x->id.id, id, strlen(id) + 1);
	n = utf8_clean(agent, strlen(agent), x->id.agent, sizeof(x->id.agent) - 1);
	x->id.agent[n] = '\0';
	return 0;
}

/* An offline node returns null. */
static int id_addresses(struct id_call *x, struct err *e)
{
	json_t *list = json_object_get(x->answer, "Addresses"), *item;
	size_t i, n = json_array_size(list);

	x->addresses = calloc(n ? n : 1, sizeof(*x->addresses));
	if (!x->addresses)
		return err_set(e, -ENOMEM, "out of memory");
	json_array_foreach (list, i, item) {
		x->addresses[i] = json_string_value(item);
		if (!x->addresses[i])
			return err_set(e, -EBADMSG, "Kubo's response has no valid \"Addresses\"");
	}
	x->id.addresses = x->addresses;
	x->id.n_addresses = n;
	return 0;
}

static int id_value(struct kubo_call *c, json_t *v, struct err *e)
{
	struct id_call *x = container_of(c, struct id_call, call);
	int r;

	if (x->answer)
		return err_set(e, -EBADMSG, "Kubo's response to \"id\" has more than one value");
	x->answer = json_incref(v);
	r = id_names(x, e);
	if (r < 0)
		return r;
	c->answered = true;
	return id_addresses(x, e);
}

static void id_done(struct kubo_call *c, int status, const struct err *e)
{
	struct id_call *x = container_of(c, struct id_call, call);

	x->done(x->call.arg, status, status < 0 ? NULL : &x->id, e);
	free(x->addresses);
	json_decref(x->answer);
}

static const struct kubo_call_ops id_ops = { .value_max = KUBO_VALUE_MAX,
					     .value = id_value,
					     .done = id_done };

int kubo_id(struct kubo *k, kubo_id_done done, void *arg, struct kubo_call **ret_call)
{
	struct id_call *x = kubo_call_new(k, sizeof(*x), &id_ops, "id", arg);

	if (!x)
		return -ENOMEM;
	x->done = done;
	return kubo_call_start(&x->call, k->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- config: the settings for splitting large folders --- */

struct folders_call {
	struct kubo_call call;
	char settings[KUBO_FOLDERS_MAX];
	kubo_folders_done done;
};

/* {"Key":"Import","Value":{"UnixFSHAMTDirectorySizeThreshold":null,...}}; null is the default. */
static int folders_value(struct kubo_call *c, json_t *v, struct err *e)
{
	struct folders_call *x = container_of(c, struct folders_call, call);
	json_t *import = json_object_get(v, "Value");
	const char *size =
	    json_string_value(json_object_get(import, "UnixFSHAMTDirectorySizeThreshold"));
	const char *estimation =
	    json_string_value(json_object_get(import, "UnixFSHAMTDirectorySizeEstimation"));

	if (!json_is_object(import))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Value\"");
	snprintf(x->settings, sizeof(x->settings), "%s %s", size ? size : "256KiB",
		 estimation ? estimation : "links");
	c->answered = true;
	return 0;
}

static void folders_done(struct kubo_call *c, int status, const struct err *e)
{
	struct folders_call *x = container_of(c, struct folders_call, call);

	x->done(x->call.arg, status, status < 0 ? NULL : x->settings, e);
}

static const struct kubo_call_ops folders_ops = { .value = folders_value, .done = folders_done };

int kubo_folders(struct kubo *k, kubo_folders_done done, void *arg, struct kubo_call **ret_call)
{
	struct folders_call *x =
	    kubo_call_new(k, sizeof(*x), &folders_ops, "config?arg=Import", arg);

	if (!x)
		return -ENOMEM;
	x->done = done;
	return kubo_call_start(&x->call, k->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- config: how content is announced --- */

struct routing_call {
	struct kubo_call call;
	char type[32];
	kubo_routing_done done;
};

/* {"Key":"Routing","Value":{"Type":"none",...}} */
static int routing_value(struct kubo_call *c, json_t *v, struct err *e)
{
	struct routing_call *x = container_of(c, struct routing_call, call);
	json_t *routing = json_object_get(v, "Value");
	const char *type = json_string_value(json_object_get(routing, "Type"));

	if (!json_is_object(routing))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Value\"");
	snprintf(x->type, sizeof(x->type), "%s", type ? type : "");
	c->answered = true;
	return 0;
}

static void routing_done(struct kubo_call *c, int status, const struct err *e)
{
	struct routing_call *x = container_of(c, struct routing_call, call);

	x->done(x->call.arg, status, status < 0 ? NULL : x->type, e);
}

static const struct kubo_call_ops routing_ops = { .value = routing_value, .done = routing_done };

int kubo_routing(struct kubo *k, kubo_routing_done done, void *arg, struct kubo_call **ret_call)
{
	struct routing_call *x =
	    kubo_call_new(k, sizeof(*x), &routing_ops, "config?arg=Routing", arg);

	if (!x)
		return -ENOMEM;
	x->done = done;
	return kubo_call_start(&x->call, k->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- requests of other clients --- */

static size_t origin_len(const struct kubo *k)
{
	return strlen(k->base) - strlen("/api/v0/");
}

unsigned kubo_port(const struct kubo *k)
{
	const char *colon = memrchr(k->base, ':', origin_len(k));

	return colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0;
}

int kubo_forward(struct kubo *k, const char *target, const struct http_forward *f,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret)
{
	struct buf url = BUF_INIT(0);
	int r;

	if (target[0] != '/')
		return -EINVAL;
	r = buf_printf(&url, "%.*s%s", (int)origin_len(k), k->base, target);
	if (r < 0)
		goto out;
	r = buf_terminate(&url);
	if (r < 0)
		goto out;
	r = http_forward(k->http, (const char *)url.data, f, limits, ops, arg, ret);
out:
	buf_deinit(&url);
	return r;
}

/* --- diag/cmds: the commands that Kubo runs --- */

struct commands_call {
	struct kubo_call call;
	uint64_t last;
	kubo_command_each each;
	kubo_commands_done done;
};

static int report_command(struct commands_call *x, json_t *v, struct err *e)
{
	json_t *id = json_object_get(v, "ID"), *args = json_object_get(v, "Args"), *text;
	struct kubo_command c = { .name = json_string_value(json_object_get(v, "Command")) };
	size_t i;

	if (!c.name || !json_is_integer(id) || json_integer_value(id) < 0)
		return err_set(e, -EBADMSG, "a command in Kubo's response has no valid \"ID\"");
	c.id = (uint64_t)json_integer_value(id);
	c.started = json_string_value(json_object_get(v, "StartTime"));
	if (!c.started)
		c.started = "";
	c.active = json_is_true(json_object_get(v, "Active"));
	x->last = c.id > x->last ? c.id : x->last;
	if (json_array_size(args) == 0)
		x->each(x->call.arg, &c);
	json_array_foreach (args, i, text) {
		c.argument = json_string_value(text);
		x->each(x->call.arg, &c);
	}
	return 0;
}

/* [{"ID":7,"Active":false,"Command":"pin/rm","Args":["Qm..."],"Options":{},...}]; the last entry is
 * this request. */
static int commands_value(struct kubo_call *c, json_t *v, struct err *e)
{
	struct commands_call *x = container_of(c, struct commands_call, call);
	json_t *command;
	size_t i;
	int r = 0;

	if (c->answered || json_array_size(v) == 0)
		return err_set(e, -EBADMSG, "Kubo's response is not a list of commands");
	json_array_foreach (v, i, command) {
		r = report_command(x, command, e);
		if (r < 0)
			return r;
	}
	c->answered = true;
	return 0;
}

static void commands_done(struct kubo_call *c, int status, const struct err *e)
{
	struct commands_call *x = container_of(c, struct commands_call, call);

	x->done(x->call.arg, status, x->last, e);
}

static const struct kubo_call_ops commands_ops = { .value_max = KUBO_VALUE_MAX,
						   .value = commands_value,
						   .done = commands_done };

int kubo_commands(struct kubo *k, kubo_command_each each, kubo_commands_done done, void *arg,
		  struct kubo_call **ret_call)
{
	struct commands_call *x = kubo_call_new(k, sizeof(*x), &commands_ops, "diag/cmds", arg);

	if (!x)
		return -ENOMEM;
	x->each = each;
	x->done = done;
	return kubo_call_start(&x->call, k->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

uint64_t kubo_calls(const struct kubo *k)
{
	return atomic_load(&k->counts[KUBO_CALLS]);
}
