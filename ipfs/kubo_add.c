/* Adding content: the calls that send a body of any length. */
#include "ipfs/kubo_add.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "util/container.h"

#define ADDED_MAX (64 << 10) /* bytes of a value, which contains a path */
/* At the end Kubo reads the whole content of a CAR file, and reports nothing meanwhile. */
#define IDLE_MS (60 * 60 * 1000)
#define CUT_MS 3000

struct add_call {
	struct kubo_call call;
	struct kubo_add_ops ops;
	bool cut;
};

static ssize_t add_read_body(struct kubo_call *call, void *to, size_t n)
{
	struct add_call *add = container_of(call, struct add_call, call);

	return add->cut ? 0 : add->ops.read(add->call.arg, to, n);
}

/* One of these, the last two for CAR files:
 *   {"Name":"a","Bytes":262144}
 *   {"Name":"a","Hash":"Qm...","Size":"262158"}
 *   {"Root":{"Cid":{"/":"bafy..."},"PinErrorMsg":""}}
 *   {"Stats":{"BlockCount":3,"BlockBytesCount":1234}} */
static int add_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct add_call *add = container_of(call, struct add_call, call);
	json_t *root = json_object_get(value, "Root"), *stats = json_object_get(value, "Stats");
	json_t *hash =
	    json_object_get(root ? json_object_get(root, "Cid") : value, root ? "/" : "Hash");
	json_int_t bytes = json_integer_value(stats ? json_object_get(stats, "BlockBytesCount")
						    : json_object_get(value, "Bytes"));
	const char *error = json_string_value(json_object_get(root, "PinErrorMsg"));
	const char *name = json_string_value(json_object_get(value, "Name"));
	const char *size = json_string_value(json_object_get(value, "Size"));
	const char *cid = json_string_value(hash);
	struct kubo_added added = { .name = name ? name : "",
				    .bytes = bytes > 0 ? (uint64_t)bytes : 0,
				    .size = size ? strtoull(size, NULL, 10) : 0 };
	int r;

	if (error && *error)
		return err_set(e, -EREMOTEIO, "%.256s", error);
	if ((root || hash) && (!cid || cid_parse(cid, strlen(cid), &added.cid, NULL) < 0))
		return err_set(e, -EBADMSG, "Kubo's response has no valid CID");
	r = add->ops.each(add->call.arg, &added);
	return r < 0 ? err_sys(e, r, "adding content") : 0;
}

static void add_done(struct kubo_call *call, int status, const struct err *e)
{
	struct add_call *add = container_of(call, struct add_call, call);

	/* The error contains only Kubo's message, not the long path of the call. */
	add->ops.done(add->call.arg, status,
		      status == -EREMOTEIO && call->error.code ? &call->error : e);
}

static const struct kubo_call_ops add_ops = { .value_max = ADDED_MAX,
					      .stream = true,
					      .value = add_value,
					      .done = add_done,
					      .read = add_read_body };

static const char *add_bool(bool b)
{
	return b ? "true" : "false";
}

/* Sends all options, because Kubo's configuration (Import) can change the defaults. */
static void add_set_path(struct kubo_call *call, const struct kubo_add_options *opt)
{
	char path[384];

	if (opt->car) {
		kubo_call_path_raw(call, add_bool(opt->pin));
		if (opt->allows_big_blocks)
			kubo_call_path_raw(call, "&allow-big-block=true");
		return;
	}
	snprintf(path, sizeof(path),
		 "%s&trickle=%s&raw-leaves=%s&nocopy=%s&progress=%s"
		 "&cid-version=%d&inline=false&max-file-links=174&max-directory-links=0"
		 "&max-hamt-fanout=256",
		 add_bool(opt->pin), add_bool(opt->trickle), add_bool(opt->raw_leaves),
		 add_bool(opt->nocopy), add_bool(opt->progress), opt->cid_version);
	kubo_call_path_raw(call, path);
	kubo_call_path_raw(call, "&chunker=");
	kubo_call_path_text(call, opt->chunker);
	kubo_call_path_raw(call, "&hash=");
	kubo_call_path_text(call, opt->hash);
}

int kubo_add(struct kubo *kubo, const struct kubo_add_options *opt, const struct kubo_add_ops *ops,
	     void *arg, struct kubo_call **ret_call)
{
	struct add_call *add =
	    kubo_call_new(kubo, sizeof(*add), &add_ops,
			  opt->car ? "dag/import?stats=true&pin-roots=" : "add?pin=", arg);

	if (!add)
		return -ENOMEM;
	add->ops = *ops;
	add->call.upload_type = opt->type;
	add_set_path(&add->call, opt);
	return kubo_call_start(&add->call, 0, IDLE_MS, ret_call);
}

void kubo_add_continue(struct kubo_call *call)
{
	http_continue(call->req);
}

void kubo_add_abort(struct kubo_call *call)
{
	struct add_call *add = container_of(call, struct add_call, call);

	add->cut = true;
	http_end_within(call->req, CUT_MS);
	http_continue(call->req);
}

/* --- refs --- */

/* {"Ref":"bafy...","Err":""} for each block below the root. */
static int tree_value(struct kubo_call *call, json_t *value, struct err *e)
{
	const char *error = json_string_value(json_object_get(value, "Err"));

	http_touch(call->req);
	if (!error || !*error)
		return 0;
	if (strstr(error, "failed to fetch all nodes"))
		return err_set(e, -ENOENT, "Kubo lacks a block of the tree");
	err_set(&call->error, -EREMOTEIO, "%s", error);
	return 0;
}

int kubo_has_tree(struct kubo *kubo, const struct cid *cid, kubo_done done, void *arg,
		  struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .stream = true, .value = tree_value };
	struct kubo_call *call = kubo_call_new(
	    kubo, sizeof(*call), &ops, "refs?recursive=true&unique=true&offline=true&arg=", arg);

	if (!call)
		return -ENOMEM;
	call->done = done;
	kubo_call_path_cid(call, cid);
	return kubo_call_start(call, 0, kubo->cfg.ipfs_request_timeout_ms, ret_call);
}

/* --- files/stat --- */

struct size_call {
	struct kubo_call call;
	uint64_t size;
	bool folder;
	kubo_size_done done;
};

static int size_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct size_call *size_call = container_of(call, struct size_call, call);
	const char *type = json_string_value(json_object_get(value, "Type"));
	json_int_t size;

	size_call->folder = type && strcmp(type, "directory") == 0;
	size = json_integer_value(
	    json_object_get(value, size_call->folder ? "CumulativeSize" : "Size"));
	size_call->size = size > 0 ? (uint64_t)size : 0;
	call->answered = true;
	return 0;
}

static void size_done(struct kubo_call *call, int status, const struct err *e)
{
	struct size_call *size_call = container_of(call, struct size_call, call);

	size_call->done(size_call->call.arg, status, size_call->size, size_call->folder, e);
}

static const struct kubo_call_ops size_ops = { .value = size_value, .done = size_done };

int kubo_size(struct kubo *kubo, const struct cid *cid, kubo_size_done done, void *arg,
	      struct kubo_call **ret_call)
{
	struct size_call *size_call = kubo_call_new(kubo, sizeof(*size_call), &size_ops,
						    "files/stat?timeout=4s&arg=/ipfs/", arg);

	if (!size_call)
		return -ENOMEM;
	size_call->done = done;
	kubo_call_path_cid(&size_call->call, cid);
	return kubo_call_start(&size_call->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}
