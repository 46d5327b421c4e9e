#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "http/proxy/proxy.h"
#include "ipfs/stream.h"
#include "types/cid_set.h"
#include "util/container.h"

#define LINE_BYTES_MAX (64u << 10) /* bytes of a line, which has a name and a CID */
#define BATCH_MAX 1000             /* pins per request to the cluster */

/* A command of Kubo that can pin the content it stores. */
struct added_command {
	const char *path, *option;
	bool by_default;
	/* Returns the CID in a value of the response; NULL: it was not pinned. */
	const char *(*cid)(struct added *added, json_t *value);
};

struct added {
	const struct added_command *command;
	bool wrapped; /* only the wrapping folder, which has no name, is pinned */
	const char *name;
	bool silent;
	struct stream stream;
	struct buf cids; /* as texts, each with a terminating zero */
	struct cid_set seen;
	size_t n, at; /* number of the texts that were not returned yet, and where they begin */
	int failed;
};

static const char *added_link(json_t *value)
{
	return json_string_value(json_object_get(value, "/"));
}

/* Only roots are pinned. The names of files in an added folder contain a slash. */
static const char *added_file(struct added *added, json_t *value)
{
	const char *name = json_string_value(json_object_get(value, "Name"));
	bool is_root = name && (added->wrapped ? !*name : !strchr(name, '/'));

	return is_root ? json_string_value(json_object_get(value, "Hash")) : NULL;
}

static const char *added_block(struct added *added, json_t *value)
{
	return json_string_value(json_object_get(value, "Key"));
}

static const char *added_node(struct added *added, json_t *value)
{
	return added_link(json_object_get(value, "Cid"));
}

static const char *added_root(struct added *added, json_t *value)
{
	const json_t *root = json_object_get(value, "Root");
	const char *error = json_string_value(json_object_get(root, "PinErrorMsg"));

	return error && *error ? NULL : added_link(json_object_get(root, "Cid"));
}

static const struct added_command commands[] = {
	{ "/api/v0/add", "pin", true, added_file },
	{ "/api/v0/block/put", "pin", false, added_block },
	{ "/api/v0/dag/put", "pin", false, added_node },
	{ "/api/v0/dag/import", "pin-roots", true, added_root },
};

static bool is_set(const struct http_request *rq, const char *name, const char *alias,
		   bool by_default)
{
	const char *text = proxy_option(&rq->query, name, alias);

	return text ? proxy_parse_bool(text) > 0 : by_default; /* Kubo rejects other values */
}

struct added *added_new(const struct http_request *rq, int *ret_failed)
{
	const struct added_command *command = NULL;
	struct added *added;

	*ret_failed = 0;
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (strcmp(rq->method, "POST") == 0 && strcmp(rq->path, commands[i].path) == 0)
			command = &commands[i];
	if (!command || !is_set(rq, command->option, NULL, command->by_default) ||
	    is_set(rq, "only-hash", "n", false))
		return NULL;
	added = calloc(1, sizeof(*added));
	if (!added) {
		*ret_failed = -ENOMEM;
		return NULL;
	}
	added->command = command;
	added->wrapped = is_set(rq, "wrap-with-directory", "w", false);
	added->silent = command->cid == added_file && is_set(rq, "silent", NULL, false);
	added->name = proxy_option(&rq->query, "pin-name", NULL);
	cid_set_init(&added->seen);
	stream_init(&added->stream, LINE_BYTES_MAX);
	return added;
}

bool added_is_silent(const struct added *added)
{
	return added && added->silent;
}

void added_free(struct added *added)
{
	if (!added)
		return;
	stream_deinit(&added->stream);
	cid_set_deinit(&added->seen);
	buf_deinit(&added->cids);
	free(added);
}

static int on_value(void *arg, json_t *value, struct err *e)
{
	struct added *added = arg;
	const char *text = added->command->cid(added, value);
	struct cid cid;
	int r;

	if (!text || !*text)
		return 0;
	if (cid_parse(text, strlen(text), &cid, e) < 0)
		return -EBADMSG;
	r = cid_set_add(&added->seen, &cid);
	if (r != 0)
		return r < 0 ? r : 0;
	r = buf_append(&added->cids, text, strlen(text) + 1);
	added->n += r == 0;
	return r;
}

void added_feed(struct added *added, const void *data, size_t n)
{
	struct err e = { 0 };

	if (added->failed == 0)
		added->failed = stream_feed(&added->stream, data, n, on_value, added, &e);
}

bool added_take(struct added *added, struct cid *ret)
{
	const char *text;

	if (added->n == 0)
		return false;
	text = (const char *)added->cids.data + added->at;
	added->n--;
	added->at += strlen(text) + 1;
	return cid_parse(text, strlen(text), ret, NULL) == 0;
}

int added_next(struct added *added, struct cluster_request **ret)
{
	size_t n = added->n < BATCH_MAX ? added->n : BATCH_MAX;
	struct cluster_request *change;
	int r;

	if (added->failed < 0 || n == 0)
		return added->failed;
	change = cluster_change_new(n);
	if (!change)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		added_take(added, &change->items[i].pin.cid);
	for (size_t i = 0; i < n; i++)
		change->items[i].adds = true;
	r = proxy_fill_pins(change, PIN_MODE_RECURSIVE, added->name);
	if (r < 0) {
		cluster_request_free(change);
		return r;
	}
	*ret = change;
	return 1;
}
