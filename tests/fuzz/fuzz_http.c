#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/guard.h"
#include "http/harmless.h"
#include "http/internal.h"
#include "http/pin_options.h"
#include "http/rest/rest.h"
#include "http/web/web.h"
#include "types/cid_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_target(const char *target)
{
	struct cluster_item item = { 0 };
	struct add_options add;
	struct http_query q;
	struct err e = { 0 };
	char *path;

	if (http_uri_path(target, &path) == 0) {
		const char *vars[HTTP_VARS_MAX];
		char *storage = malloc(strlen(path) + HTTP_VARS_MAX + 1), *clean, *again;

		http_route_matches("/pins/{ipfs|ipns}/{*}", path, storage, vars);
		http_route_matches("/{a}/{b}", path, storage, vars);
		clean = http_path_clean(path);
		again = http_path_clean(clean);
		assert(strcmp(clean, again) == 0);
		free(again);
		free(clean);
		free(storage);
		free(path);
	}
	if (http_query_parse(http_uri_query(target), &q) < 0)
		return;
	for (unsigned kind = HTTP_KIND_VALUE; kind <= HTTP_KIND_COMMAND; kind <<= 1)
		for (size_t i = 0; i < q.n; i++)
			harmless_judge(kind, &q, &q.v[i], NULL);
	pin_init(&item.pin);
	if (rest_pin_options(&q, &item, &e) < 0)
		assert(e.code < 0);
	pin_deinit(&item.pin);
	e = (struct err){ 0 };
	if (add_options_read(&q, &add, &e) < 0)
		assert(e.code < 0);
	http_query_clear(&q);
}

#define README "QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWWU7qh"

/* A search of the web page for a pin with this name, which may also be its CID. */
static void check_search(const char *target, const char *name)
{
	struct http_request rq = { 0 };
	struct web_search search = { 0 };
	struct pin pin;

	pin_init(&pin);
	pin.name = (struct pin_text){ name, strlen(name) };
	if (http_query_parse(http_uri_query(target), &rq.query) == 0) {
		if (cid_text_parse(name, strlen(name), &pin.cid, NULL) < 0)
			cid_text_parse(README, strlen(README), &pin.cid, NULL);
		if (web_search_read(&rq, &search) == 0)
			web_search_finds(&search, &pin);
		web_search_deinit(&search);
		http_query_clear(&rq.query);
	}
}

static void check_clean(const char *target)
{
	char *clean = http_uri_clean(target, false), *again = http_uri_clean(clean, false);

	assert(clean[0] == '/' && clean[1] != '/' && strcmp(clean, again) == 0);
	free(again);
	free(clean);
}

/* A body in the form of an address has the same parameters. */
static void check_body(const char *body)
{
	struct buf text = BUF_INIT(0);
	struct http_query q;

	if (http_write_parameters(&text, body, strlen(body)) == 0) {
		assert(buf_terminate(&text) == 0);
		if (http_query_parse((const char *)text.data, &q) == 0)
			http_query_clear(&q);
	}
	buf_deinit(&text);
}

/* Cuts the next line off. */
static char *take_line(char **text)
{
	char *line = *text;
	size_t n = strcspn(line, "\n");

	*text += n + (line[n] == '\n');
	line[n] = '\0';
	return line;
}

/* Lines: the target, the headers Authorization, Origin and Host, and
 * Access-Control-Request-Headers, which is also the name of a pin and a body. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct conf_pair users[] = { { (char[]){ "ann" }, (char[]){ "secret" } } };
	char *origins[] = { (char[]){ "https://*.example.com" } };
	const struct http_config cfg = { .credentials = { users, 1 },
					 .cors_origins = { origins, 1 } };
	const struct http_config open = { .cors_origins = { origins, 1 } };
	char *text = calloc(1, size + 1), *rest = text, *target;
	struct http_head h = { .method = "POST" };
	const char *user;
	uint32_t statuses;

	assert(text);
	if (size > 0)
		memcpy(text, data, size);
	target = take_line(&rest);
	h.authorization = take_line(&rest);
	h.origin = take_line(&rest);
	h.host = take_line(&rest);
	http_guard_auth(&cfg, h.authorization, &user);
	http_guard_site(&cfg, &h);
	http_guard_site(&open, &h);
	http_guard_headers(&cfg, rest);
	rest_read_types(target);
	rest_read_statuses(target, &statuses);
	check_clean(target);
	check_body(rest);
	check_target(target);
	check_search(target, rest);
	free(text);
	return 0;
}
