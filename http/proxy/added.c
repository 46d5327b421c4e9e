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
	const char *(*cid)(struct added *a, json_t *value);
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
static const char *added_file(struct added *a, json_t *value)
{
	const char *name = json_string_value(json_object_get(value, "Name"));
	bool is_root = name && (a->wrapped ? !*name : !strchr(name, '/'));

	return is_root ? json_string_value(json_object_get(value, "Hash")) : NULL;
}

static const char *added_block(struct added *a, json_t *value)
{
	return json_string_value(json_object_get(value, "Key"));
}

static const char *added_node(struct added *a, json_t *value)
{
	return added_link(json_object_get(value, "Cid"));
}

static const char *added_root(struct added *a, json_t *value)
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
	const char *s = proxy_option(&rq->query, name, alias);

	return s ? proxy_parse_bool(s) > 0 : by_default; /* Kubo rejects other values */
}

struct added *added_new(const struct http_request *rq, int *ret_failed)
{
	const struct added_command *c = NULL;
	struct added *a;

	*ret_failed = 0;
	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (strcmp(rq->method, "POST") == 0 && strcmp(rq->path, commands[i].path) == 0)
			c = &commands[i];
	if (!c || !is_set(rq, c->option, NULL, c->by_default) ||
	    is_set(rq, "only-hash", "n", false))
		return NULL;
	a = calloc(1, sizeof(*a));
	if (!a) {
		*ret_failed = -ENOMEM;
		return NULL;
	}
	a->command = c;
	a->wrapped = is_set(rq, "wrap-with-directory", "w", false);
	a->silent = c->cid == added_file && is_set(rq, "silent", NULL, false);
	a->name = proxy_option(&rq->query, "pin-name", NULL);
	cid_set_init(&a->seen);
	stream_init(&a->stream, LINE_BYTES_MAX);
	return a;
}

bool added_is_silent(const struct added *a)
{
	return a && a->silent;
}

void added_free(struct added *a)
{
	if (!a)
		return;
	stream_deinit(&a->stream);
	cid_set_deinit(&a->seen);
	buf_deinit(&a->cids);
	free(a);
}

static int on_value(void *arg, json_t *value, struct err *e)
{
	struct added *a = arg;
	const char *text = a->command->cid(a, value);
	struct cid cid;
	int r;

	if (!text || !*text)
		return 0;
	if (cid_parse(text, strlen(text), &cid, e) < 0)
		return -EBADMSG;
	r = cid_set_add(&a->seen, &cid);
	if (r != 0)
		return r < 0 ? r : 0;
	r = buf_append(&a->cids, text, strlen(text) + 1);
	a->n += r == 0;
	return r;
}

void added_feed(struct added *a, const void *p, size_t n)
{
	struct err e = { 0 };

	if (a->failed == 0)
		a->failed = stream_feed(&a->stream, p, n, on_value, a, &e);
}

bool added_take(struct added *a, struct cid *ret)
{
	const char *text;

	if (a->n == 0)
		return false;
	text = (const char *)a->cids.data + a->at;
	a->n--;
	a->at += strlen(text) + 1;
	return cid_parse(text, strlen(text), ret, NULL) == 0;
}

int added_next(struct added *a, struct cluster_request **ret)
{
	size_t n = a->n < BATCH_MAX ? a->n : BATCH_MAX;
	struct cluster_request *cr;
	int r;

	if (a->failed < 0 || n == 0)
		return a->failed;
	cr = cluster_change_new(n);
	if (!cr)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		added_take(a, &cr->items[i].pin.cid);
	for (size_t i = 0; i < n; i++)
		cr->items[i].adds = true;
	r = proxy_fill_pins(cr, PIN_MODE_RECURSIVE, a->name);
	if (r < 0) {
		cluster_request_free(cr);
		return r;
	}
	*ret = cr;
	return 1;
}
