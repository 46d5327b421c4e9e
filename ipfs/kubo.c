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
	struct kubo *kubo = calloc(1, sizeof(*kubo));
	struct buf authorization = BUF_INIT(0);
	struct kubo_address at;
	int r;

	if (!kubo)
		return err_set(e, -ENOMEM, "out of memory");
	kubo->cfg = *cfg;
	kubo->loop = loop;
	list_init(&kubo->walks);
	list_init(&kubo->inquiries);
	r = kubo_address_parse(&cfg->node_multiaddress, &at, e);
	if (r == 0 && cfg->auth_secret && *cfg->auth_secret)
		r = write_authorization(cfg->auth_secret, &authorization, e);
	if (r < 0)
		goto out_free;
	kubo->base = strdup(at.base);
	r = kubo->base ? buf_terminate(&authorization) : -ENOMEM;
	if (r == 0)
		r = http_new(loop, at.socket, at.connect_to, (const char *)authorization.data,
			     &kubo->http);
	if (r < 0) {
		err_set(e, r, "out of memory");
		goto out_free;
	}
	buf_deinit(&authorization);
	*ret = kubo;
	return 0;
out_free:
	buf_deinit(&authorization);
	free(kubo->base);
	free(kubo);
	return r;
}

static void free_if_closed(struct kubo *kubo)
{
	void (*closed)(void *arg) = kubo->closed;
	void *closed_arg = kubo->closed_arg;

	if (!kubo->is_closed || !list_empty(&kubo->walks) || !list_empty(&kubo->inquiries))
		return;
	free(kubo->base);
	free(kubo);
	if (closed)
		closed(closed_arg);
}

static void on_http_closed(void *arg)
{
	struct kubo *kubo = arg;

	kubo->is_closed = true;
	free_if_closed(kubo);
}

void kubo_close(struct kubo *kubo, void (*closed)(void *arg), void *arg)
{
	kubo->closed = closed;
	kubo->closed_arg = arg;
	list_each_entry (struct kubo_group, group, &kubo->walks, link)
		kubo_cancel(&group->call);
	list_each_entry (struct kubo_group, group, &kubo->inquiries, link)
		kubo_cancel(&group->call);
	http_close(kubo->http, on_http_closed, kubo);
}

void kubo_group_begin(struct kubo *kubo, struct list *list, struct kubo_group *group,
		      const struct kubo_call_ops *ops, void *arg)
{
	group->call = (struct kubo_call){ .kubo = kubo, .ops = ops, .arg = arg };
	list_add_tail(list, &group->link);
}

void kubo_group_end(struct kubo_group *group)
{
	list_del(&group->link);
	free_if_closed(group->call.kubo);
}

void kubo_cancel(struct kubo_call *call)
{
	if (call->ops->cancel)
		call->ops->cancel(call);
	else
		http_cancel(call->req);
}

/* --- id --- */

struct id_call {
	struct kubo_call call;
	json_t *answer; /* owns the strings of @addresses */
	struct kubo_id id;
	const char **addresses;
	kubo_id_done done;
};

/* An AgentVersion can have a long suffix, which is truncated. */
static int id_names(struct id_call *id_call, struct err *e)
{
	const char *id = json_string_value(json_object_get(id_call->answer, "ID"));
	const char *agent = json_string_value(json_object_get(id_call->answer, "AgentVersion"));
	size_t n;

	if (!id || strlen(id) >= sizeof(id_call->id.id))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"ID\"");
	if (!agent)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"AgentVersion\"");
	memcpy(id_call->id.id, id, strlen(id) + 1);
	n = utf8_clean(agent, strlen(agent), id_call->id.agent, sizeof(id_call->id.agent) - 1);
	id_call->id.agent[n] = '\0';
	return 0;
}

/* An offline node returns null. */
static int id_addresses(struct id_call *id_call, struct err *e)
{
	json_t *list = json_object_get(id_call->answer, "Addresses"), *item;
	size_t i, n = json_array_size(list);

	id_call->addresses = calloc(n ? n : 1, sizeof(*id_call->addresses));
	if (!id_call->addresses)
		return err_set(e, -ENOMEM, "out of memory");
	json_array_foreach (list, i, item) {
		id_call->addresses[i] = json_string_value(item);
		if (!id_call->addresses[i])
			return err_set(e, -EBADMSG, "Kubo's response has no valid \"Addresses\"");
	}
	id_call->id.addresses = id_call->addresses;
	id_call->id.n_addresses = n;
	return 0;
}

static int id_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct id_call *id_call = container_of(call, struct id_call, call);
	int r;

	if (id_call->answer)
		return err_set(e, -EBADMSG, "Kubo's response to \"id\" has more than one value");
	id_call->answer = json_incref(value);
	r = id_names(id_call, e);
	if (r < 0)
		return r;
	call->answered = true;
	return id_addresses(id_call, e);
}

static void id_done(struct kubo_call *call, int status, const struct err *e)
{
	struct id_call *id_call = container_of(call, struct id_call, call);

	id_call->done(id_call->call.arg, status, status < 0 ? NULL : &id_call->id, e);
	free(id_call->addresses);
	json_decref(id_call->answer);
}

static const struct kubo_call_ops id_ops = { .value_max = KUBO_VALUE_MAX,
					     .value = id_value,
					     .done = id_done };

int kubo_id(struct kubo *kubo, kubo_id_done done, void *arg, struct kubo_call **ret_call)
{
	struct id_call *id_call = kubo_call_new(kubo, sizeof(*id_call), &id_ops, "id", arg);

	if (!id_call)
		return -ENOMEM;
	id_call->done = done;
	return kubo_call_start(&id_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- config: the settings for splitting large folders --- */

struct folders_call {
	struct kubo_call call;
	char settings[KUBO_FOLDERS_MAX];
	kubo_folders_done done;
};

/* {"Key":"Import","Value":{"UnixFSHAMTDirectorySizeThreshold":null,...}}; null is the default. */
static int folders_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct folders_call *folders = container_of(call, struct folders_call, call);
	json_t *import = json_object_get(value, "Value");
	const char *size =
	    json_string_value(json_object_get(import, "UnixFSHAMTDirectorySizeThreshold"));
	const char *estimation =
	    json_string_value(json_object_get(import, "UnixFSHAMTDirectorySizeEstimation"));

	if (!json_is_object(import))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Value\"");
	snprintf(folders->settings, sizeof(folders->settings), "%s %s", size ? size : "256KiB",
		 estimation ? estimation : "links");
	call->answered = true;
	return 0;
}

static void folders_done(struct kubo_call *call, int status, const struct err *e)
{
	struct folders_call *folders = container_of(call, struct folders_call, call);

	folders->done(folders->call.arg, status, status < 0 ? NULL : folders->settings, e);
}

static const struct kubo_call_ops folders_ops = { .value = folders_value, .done = folders_done };

int kubo_folders(struct kubo *kubo, kubo_folders_done done, void *arg, struct kubo_call **ret_call)
{
	struct folders_call *folders =
	    kubo_call_new(kubo, sizeof(*folders), &folders_ops, "config?arg=Import", arg);

	if (!folders)
		return -ENOMEM;
	folders->done = done;
	return kubo_call_start(&folders->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- config: how content is announced --- */

struct routing_call {
	struct kubo_call call;
	char type[32];
	kubo_routing_done done;
};

/* {"Key":"Routing","Value":{"Type":"none",...}} */
static int routing_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct routing_call *routing_call = container_of(call, struct routing_call, call);
	json_t *routing = json_object_get(value, "Value");
	const char *type = json_string_value(json_object_get(routing, "Type"));

	if (!json_is_object(routing))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Value\"");
	snprintf(routing_call->type, sizeof(routing_call->type), "%s", type ? type : "");
	call->answered = true;
	return 0;
}

static void routing_done(struct kubo_call *call, int status, const struct err *e)
{
	struct routing_call *routing = container_of(call, struct routing_call, call);

	routing->done(routing->call.arg, status, status < 0 ? NULL : routing->type, e);
}

static const struct kubo_call_ops routing_ops = { .value = routing_value, .done = routing_done };

int kubo_routing(struct kubo *kubo, kubo_routing_done done, void *arg, struct kubo_call **ret_call)
{
	struct routing_call *routing =
	    kubo_call_new(kubo, sizeof(*routing), &routing_ops, "config?arg=Routing", arg);

	if (!routing)
		return -ENOMEM;
	routing->done = done;
	return kubo_call_start(&routing->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- requests of other clients --- */

static size_t origin_len(const struct kubo *kubo)
{
	return strlen(kubo->base) - strlen("/api/v0/");
}

unsigned kubo_port(const struct kubo *kubo)
{
	const char *colon = memrchr(kubo->base, ':', origin_len(kubo));

	return colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0;
}

int kubo_forward(struct kubo *kubo, const char *target, const struct http_forward *forward,
		 const struct http_limits *limits, const struct http_ops *ops, void *arg,
		 struct http_req **ret)
{
	struct buf url = BUF_INIT(0);
	int r;

	if (target[0] != '/')
		return -EINVAL;
	r = buf_printf(&url, "%.*s%s", (int)origin_len(kubo), kubo->base, target);
	if (r < 0)
		goto out;
	r = buf_terminate(&url);
	if (r < 0)
		goto out;
	r = http_forward(kubo->http, (const char *)url.data, forward, limits, ops, arg, ret);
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

static int report_command(struct commands_call *commands, json_t *value, struct err *e)
{
	json_t *id = json_object_get(value, "ID"), *args = json_object_get(value, "Args"), *text;
	struct kubo_command command = { .name =
					    json_string_value(json_object_get(value, "Command")) };
	size_t i;

	if (!command.name || !json_is_integer(id) || json_integer_value(id) < 0)
		return err_set(e, -EBADMSG, "a command in Kubo's response has no valid \"ID\"");
	command.id = (uint64_t)json_integer_value(id);
	command.started = json_string_value(json_object_get(value, "StartTime"));
	if (!command.started)
		command.started = "";
	command.active = json_is_true(json_object_get(value, "Active"));
	commands->last = command.id > commands->last ? command.id : commands->last;
	if (json_array_size(args) == 0)
		commands->each(commands->call.arg, &command);
	json_array_foreach (args, i, text) {
		command.argument = json_string_value(text);
		commands->each(commands->call.arg, &command);
	}
	return 0;
}

/* [{"ID":7,"Active":false,"Command":"pin/rm","Args":["Qm..."],"Options":{},...}]; the last entry is
 * this request. */
static int commands_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct commands_call *commands = container_of(call, struct commands_call, call);
	json_t *command;
	size_t i;
	int r = 0;

	if (call->answered || json_array_size(value) == 0)
		return err_set(e, -EBADMSG, "Kubo's response is not a list of commands");
	json_array_foreach (value, i, command) {
		r = report_command(commands, command, e);
		if (r < 0)
			return r;
	}
	call->answered = true;
	return 0;
}

static void commands_done(struct kubo_call *call, int status, const struct err *e)
{
	struct commands_call *commands = container_of(call, struct commands_call, call);

	commands->done(commands->call.arg, status, commands->last, e);
}

static const struct kubo_call_ops commands_ops = { .value_max = KUBO_VALUE_MAX,
						   .value = commands_value,
						   .done = commands_done };

int kubo_commands(struct kubo *kubo, kubo_command_each each, kubo_commands_done done, void *arg,
		  struct kubo_call **ret_call)
{
	struct commands_call *commands =
	    kubo_call_new(kubo, sizeof(*commands), &commands_ops, "diag/cmds", arg);

	if (!commands)
		return -ENOMEM;
	commands->each = each;
	commands->done = done;
	return kubo_call_start(&commands->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

uint64_t kubo_calls(const struct kubo *kubo)
{
	return atomic_load(&kubo->counts[KUBO_CALLS]);
}
