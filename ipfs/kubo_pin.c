#include "ipfs/kubo.h"

#include <errno.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "util/container.h"

/* --- pin/add, pin/rm --- */

struct pin_call {
	struct kubo_call call;
	uint64_t nodes; /* maximum reported so far */
	kubo_progress progress;
};

/* {"Progress":20,"Bytes":3001143} every half second, {} while there are no nodes, and finally
 * {"Pins":["Qm..."]}. */
static int pin_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct pin_call *pin_call = container_of(call, struct pin_call, call);
	json_t *n = json_object_get(value, "Progress");
	const json_int_t bytes = json_integer_value(json_object_get(value, "Bytes"));

	if (json_is_array(json_object_get(value, "Pins"))) {
		call->answered = true;
		return 0;
	}
	if (json_is_object(value) && !n)
		return 0;
	if (!json_is_integer(n) || json_integer_value(n) < 0)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Progress\"");
	if ((uint64_t)json_integer_value(n) <= pin_call->nodes)
		return 0;
	pin_call->nodes = (uint64_t)json_integer_value(n);
	http_touch(call->req);
	kubo_wait_note_progress(&call->wait);
	if (pin_call->progress)
		pin_call->progress(
		    pin_call->call.arg,
		    &(struct kubo_progress_report){ .blocks = pin_call->nodes,
						    .bytes = bytes > 0 ? (uint64_t)bytes : 0 });
	return 0;
}

static void pin_done(struct kubo_call *call, int status, const struct err *e)
{
	struct err judged;

	/* The stream ended without its final value. */
	if (status == 0 && !call->answered) {
		status = err_set(&judged, -EBADMSG, "unexpected EOF");
		e = &judged;
	}
	call->done(call->arg, status, e);
}

/* The error of a pin without progress is the same as in the reference. */
static void pin_add_done(struct kubo_call *call, int status, const struct err *e)
{
	struct err stuck;

	if (status == -ETIMEDOUT) {
		err_set(&stuck, status, "context canceled");
		e = &stuck;
	}
	if (status < 0 || !call->answered)
		kubo_count(call->kubo, KUBO_PINS_FAILED, 1);
	pin_done(call, status, e);
}

static const struct kubo_call_ops pin_add_ops = { .stream = true,
						  .value = pin_value,
						  .done = pin_add_done };

static const struct kubo_call_ops pin_rm_ops = { .value = pin_value, .done = pin_done };

int kubo_pin_add(struct kubo *kubo, const struct cid *cid, int32_t depth, bool local,
		 const char *name, kubo_progress progress, kubo_done done, void *arg,
		 struct kubo_call **ret_call)
{
	struct pin_call *pin_call;
	int r;

	if (depth > 0) /* Kubo has no pins of other depths */
		return -EINVAL;
	pin_call = kubo_call_new(kubo, sizeof(*pin_call), &pin_add_ops, "pin/add?arg=", arg);
	if (!pin_call)
		return -ENOMEM;
	pin_call->call.done = done;
	pin_call->progress = progress;
	kubo_call_path_cid(&pin_call->call, cid);
	kubo_call_path_raw(&pin_call->call, depth < 0 ? "&recursive=true" : "&recursive=false");
	kubo_call_path_raw(&pin_call->call,
			   local ? "&progress=true&offline=true" : "&progress=true");
	if (name && *name) {
		kubo_call_path_raw(&pin_call->call, "&name=");
		kubo_call_path_text(&pin_call->call, name);
	}
	if (!local)
		kubo_call_await_others(&pin_call->call);
	r = kubo_call_start(&pin_call->call, 0, kubo->cfg.pin_timeout_ms, ret_call);
	if (r == 0)
		kubo_count(kubo, KUBO_PINS_ASKED, 1);
	return r;
}

int kubo_pin_rm(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
		struct kubo_call **ret_call)
{
	struct pin_call *pin_call;

	if (kubo->cfg.unpin_disable)
		return -EPERM;
	pin_call = kubo_call_new(kubo, sizeof(*pin_call), &pin_rm_ops, "pin/rm?arg=", arg);
	if (!pin_call)
		return -ENOMEM;
	pin_call->call.done = done;
	kubo_call_path_cid(&pin_call->call, cid);
	return kubo_call_start(&pin_call->call, kubo->cfg.unpin_timeout_ms, 0, ret_call);
}

/* --- the state of the pinner --- */

static int probe_value(struct kubo_call *call, json_t *value, struct err *e)
{
	call->answered = true;
	return 0;
}

/* Any answer is a success, such as "'from' cid was not recursively pinned already". */
static void probe_done(struct kubo_call *call, int status, const struct err *e)
{
	bool answered = status == -EREMOTEIO || status == -ENOENT;

	call->done(call->arg, answered ? 0 : status, answered ? NULL : e);
}

static const struct kubo_call_ops probe_ops = { .value = probe_value, .done = probe_done };

static int start_probe(struct kubo *kubo, const char *path, kubo_done done, void *arg,
		       struct kubo_call **ret_call)
{
	struct kubo_call *call = kubo_call_new(kubo, sizeof(*call), &probe_ops, path, arg);

	if (!call)
		return -ENOMEM;
	call->done = done;
	return kubo_call_start(call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

int kubo_pin_lock(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return start_probe(kubo,
			   "pin/update?arg=" KUBO_LOCK_CID "&arg=" KUBO_LOCK_CID "&unpin=false",
			   done, arg, ret_call);
}

int kubo_gc_lock(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .stream = true,
						  .value = probe_value,
						  .done = probe_done };
	struct kubo_call *call =
	    kubo_call_new(kubo, sizeof(*call), &ops, "dag/import?pin-roots=true", arg);

	if (!call)
		return -ENOMEM;
	call->done = done;
	call->file = (struct http_file){ "", 0 };
	return kubo_call_start(call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

int kubo_pins_ready(struct kubo *kubo, kubo_done done, void *arg, struct kubo_call **ret_call)
{
	return start_probe(kubo, "pin/ls?arg=" KUBO_LOCK_CID "&type=recursive", done, arg,
			   ret_call);
}

/* --- pin/ls of one --- */

static const char *const kind_names[] = {
	[KUBO_UNPINNED] = NULL, [KUBO_DIRECT] = "direct", [KUBO_RECURSIVE] = "recursive"
};

struct ls_one_call {
	struct kubo_call call;
	enum kubo_pin_kind kind; /* the requested kind */
	kubo_pin_kind_done done;
};

/* {"Keys":{"<cid>":{"Type":"recursive","Name":""}}} */
static int ls_one_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct ls_one_call *ls_one = container_of(call, struct ls_one_call, call);
	json_t *keys = json_object_get(value, "Keys"), *pin;
	const char *type;

	if (json_object_size(keys) != 1)
		return err_set(e, -EBADMSG,
			       "Kubo's response does not have exactly one entry in \"Keys\"");
	pin = json_object_iter_value(json_object_iter(keys));
	type = json_string_value(json_object_get(pin, "Type"));
	if (!type || strcmp(type, kind_names[ls_one->kind]) != 0)
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Type\"");
	call->answered = true;
	return 0;
}

static void ls_one_done(struct kubo_call *call, int status, const struct err *e)
{
	struct ls_one_call *ls_one = container_of(call, struct ls_one_call, call);

	ls_one->done(ls_one->call.arg, status == -ENOENT ? 0 : status,
		     status < 0 ? KUBO_UNPINNED : ls_one->kind, status == -ENOENT ? NULL : e);
}

static const struct kubo_call_ops ls_one_ops = { .value = ls_one_value, .done = ls_one_done };

int kubo_pin_ls_one(struct kubo *kubo, const struct cid *cid, enum kubo_pin_kind kind,
		    kubo_pin_kind_done done, void *arg, struct kubo_call **ret_call)
{
	struct ls_one_call *ls_one;

	if (!kind_names[kind])
		return -EINVAL;
	ls_one = kubo_call_new(kubo, sizeof(*ls_one), &ls_one_ops, "pin/ls?arg=", arg);
	if (!ls_one)
		return -ENOMEM;
	ls_one->kind = kind;
	ls_one->done = done;
	kubo_call_path_cid(&ls_one->call, cid);
	kubo_call_path_raw(&ls_one->call, "&type=");
	kubo_call_path_raw(&ls_one->call, kind_names[kind]);
	return kubo_call_start(&ls_one->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}

/* --- pin/ls of all --- */

struct ls_call {
	struct kubo_call call;
	struct cid cid; /* the present one; stored here because it is large */
	kubo_pin_each each;
};

/* {"Cid":"Qm...","Type":"recursive"} per pin; no value when there are no pins. */
static int ls_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct ls_call *listing = container_of(call, struct ls_call, call);
	const char *text = json_string_value(json_object_get(value, "Cid"));
	struct err why;

	if (!text)
		return err_set(e, -EBADMSG, "Kubo's response has no \"Cid\"");
	http_touch(call->req);
	if (strlen(text) > CID_TEXT_MAX) /* the pinset cannot contain such a CID */
		return 0;
	if (cid_parse(text, strlen(text), &listing->cid, &why) < 0)
		return err_set(e, -EBADMSG, "invalid \"Cid\" in Kubo's response: %.256s", why.msg);
	listing->each(listing->call.arg, &listing->cid);
	return 0;
}

static const struct kubo_call_ops ls_ops = { .stream = true, .value = ls_value };

int kubo_pin_ls(struct kubo *kubo, enum kubo_pin_kind kind, kubo_pin_each each, kubo_done done,
		void *arg, struct kubo_call **ret_call)
{
	struct ls_call *listing;

	if (!kind_names[kind])
		return -EINVAL;
	listing = kubo_call_new(kubo, sizeof(*listing), &ls_ops, "pin/ls?stream=true&type=", arg);
	if (!listing)
		return -ENOMEM;
	listing->each = each;
	listing->call.done = done;
	kubo_call_path_raw(&listing->call, kind_names[kind]);
	return kubo_call_start(&listing->call, 0, kubo->cfg.ipfs_request_timeout_ms, ret_call);
}
