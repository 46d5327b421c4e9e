/* What the IPFS proxy reads: options, arguments, and the responses that name what Kubo pinned; and
 * what it asks of the cluster. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/proxy/proxy.h"
#include "tests/unit/http/front_fixture.h"
#include "util/container.h"

#define A "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"
#define B "bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e"

/* Feeds @response in pieces of @step bytes and appends "CID " for each pin. */
static void find_pins(const char *method, const char *path, const char *query, const char *response,
		      size_t step, struct buf *out)
{
	struct http_request rq = { .method = method, .path = strdup(path) };
	struct added *a;
	struct cid cid;
	int failed;

	assert_int_equal(0, http_query_parse(query, &rq.query));
	a = added_new(&rq, &failed);
	assert_int_equal(0, failed);
	for (size_t i = 0, n = strlen(response); a && i < n; i += step)
		added_feed(a, response + i, step < n - i ? step : n - i);
	while (a && added_take(a, &cid)) {
		char text[CID_TEXT_MAX + 1];

		cid_format(&cid, text);
		buf_printf(out, "%s ", text);
	}
	added_free(a);
	http_query_clear(&rq.query);
	free(rq.path);
}

TEST(content_that_kubo_pins_is_pinned_in_the_cluster)
{
	static const char folder[] = "{\"Name\":\"d\",\"Bytes\":3}\n"
				     "{\"Name\":\"d/f\",\"Hash\":\"" A "\",\"Size\":\"3\"}\n"
				     "{\"Name\":\"d\",\"Hash\":\"" B "\",\"Size\":\"9\"}\n";
	static const char wrapped[] = "{\"Name\":\"f\",\"Hash\":\"" A "\"}\n"
				      "{\"Name\":\"\",\"Hash\":\"" B "\"}\n";
	static const char twice[] = "{\"Name\":\"f\",\"Hash\":\"" A "\"}\n"
				    "{\"Name\":\"g\",\"Hash\":\"" A "\"}\n";
	static const struct {
		const char *method, *path, *query, *response, *pins;
	} v[] = {
		{ "POST", "/api/v0/add", "", folder, B " " },
		{ "POST", "/api/v0/add", "pin=false", folder, "" },
		{ "POST", "/api/v0/add", "only-hash=true", folder, "" },
		{ "GET", "/api/v0/add", "", folder, "" },
		{ "POST", "/api/v0/add", "wrap-with-directory=true", wrapped, B " " },
		{ "POST", "/api/v0/add", "", twice, A " " },
		{ "POST", "/api/v0/block/put", "", "{\"Key\":\"" A "\",\"Size\":1}", "" },
		{ "POST", "/api/v0/block/put", "pin=true", "{\"Key\":\"" A "\",\"Size\":1}",
		  A " " },
		{ "POST", "/api/v0/dag/put", "pin=1", "{\"Cid\":{\"/\":\"" B "\"}}", B " " },
		{ "POST", "/api/v0/dag/import", "",
		  "{\"Root\":{\"Cid\":{\"/\":\"" A "\"},\"PinErrorMsg\":\"\"}}"
		  "{\"Root\":{\"Cid\":{\"/\":\"" B "\"},\"PinErrorMsg\":\"no\"}}",
		  A " " },
		{ "POST", "/api/v0/cat", "pin=true", folder, "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		for (size_t step = 1; step < 200; step += 66) {
			struct buf pins = BUF_INIT(0);

			find_pins(v[i].method, v[i].path, v[i].query, v[i].response, step, &pins);
			assert_int_equal(0, buf_terminate(&pins));
			assert_string_equal(v[i].pins, (const char *)pins.data);
			buf_deinit(&pins);
		}
}

TEST(options_are_parsed_like_in_kubo)
{
	struct http_query q;

	assert_int_equal(1, proxy_parse_bool("true"));
	assert_int_equal(1, proxy_parse_bool("")); /* ?recursive */
	assert_int_equal(0, proxy_parse_bool("F"));
	assert_int_equal(-EINVAL, proxy_parse_bool("perhaps"));
	assert_int_equal(0, http_query_parse("r=1&type=direct", &q));
	assert_string_equal("1", proxy_option(&q, "recursive", "r"));
	assert_string_equal("direct", proxy_option(&q, "type", "t"));
	assert_null(proxy_option(&q, "name", NULL));
	http_query_clear(&q);
}

static int join(void *arg, const char *line)
{
	return buf_printf(arg, "%s;", line);
}

/* As Kubo 0.42 prints them. */
TEST(cids_are_written_in_the_requested_encoding)
{
	static const char v0[] = "QmbcJRcC1dQWQr615kUvEDByrf6tn7hDEH6vm6MT74117e";
	static const char v1[] = "bafkreibmrmenuxhgaomod4m26ds5ztdujxzhjobgvpsyl2v2ndcskq2iay";
	static const char v0_base32[] =
	    "bafybeigffjeyuxhr35mfnvexmniadfcwebjth4e3y4b4lmb5uxax2ztx6e";
	static const struct {
		const char *query, *cid, *text;
	} v[] = {
		{ "", v0, v0 },
		{ "cid-base=", v1, v1 },
		{ "cid-base=base32", v0, v0_base32 },
		{ "cid-base=b", v0, v0_base32 },
		{ "upgrade-cidv0-in-output=true", v0, v0_base32 },
		{ "cid-base=base32&upgrade-cidv0-in-output=false", v0, v0 },
		{ "cid-base=base36", v0,
		  "k2jmtxwa0owo553h04ajybi1jotk688f1pddc5jk4jwn7j1tsa5vmodt" },
		{ "cid-base=base36", v1,
		  "k2cwue9rdcvjxhetxryw6y9dgl3sk0y5gq0pf3avin5gap9j3omn0nwm" },
		{ "cid-base=base58btc", v0, v0 },
		{ "cid-base=base58btc", v1, "zb2rhZeA6TJNi1JcqppvQbEDWAGBwUEvjEzQhgZjbTSu1PkHj" },
		{ "cid-base=base16", v0,
		  "f01701220c52a498a5cf1df5856d4976350019456205333f09bc703c5b03da5c17d6677f1" },
		{ "cid-base=base32upper", v1,
		  "BAFKREIBMRMENUXHGAOMOD4M26DS5ZTDUJXZHJOBGVPSYL2V2NDCSKQ2IAY" },
	};

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		struct http_request rq = { 0 };
		struct buf out = BUF_INIT(0);
		struct cid cid;

		assert_int_equal(0, http_query_parse(v[i].query, &rq.query));
		assert_int_equal(0, cid_parse(v[i].cid, strlen(v[i].cid), &cid, NULL));
		assert_int_equal(0, proxy_write_cid(&rq, &cid, &out));
		assert_int_equal(strlen(v[i].text) + 2, out.len);
		assert_memory_equal(v[i].text, out.data + 1, out.len - 2);
		buf_deinit(&out);
		http_query_clear(&rq.query);
	}
}

TEST(arguments_from_standard_input_are_lines_of_a_form)
{
	static const char type[] = "multipart/form-data; boundary=X1";
	static const struct {
		const char *type, *form, *lines;
		int result;
	} v[] = {
		/* as ipfs 0.42 sends them */
		{ type,
		  "--X1\r\nContent-Disposition: form-data; name=\"file\"; filename=\"stdin\"\r\n"
		  "Content-Type: application/octet-stream\r\n\r\na\nb\n\r\n--X1--\r\n",
		  "a;b;", 0 },
		{ type, "--X1\r\nA: b\r\n\r\na\r\n\r\n b \r\n--X1\r\n\r\n\r\nc\r\n--X1--",
		  "a; b;c;", 0 },
		{ "multipart/form-data; boundary=\"X1\"; a=b", "--X1\r\n\r\n\r\na\r\n--X1--", "a;",
		  0 },
		{ "multipart/form-data; boundary=\"X 1\"", "--X 1\r\n\r\n\r\na\r\n--X 1--", "a;",
		  0 },
		{ type, "--X1--", "", 0 },
		{ type, "--X1\r\n\r\n\r\na", "", -EBADMSG },
		{ type, "--X1\r\n\r\n\r\na\r\n--X1", "a;", -EBADMSG },
		{ type, "a\nb\n", "", -EBADMSG },
		{ type, "", "", -EBADMSG },
		{ "text/plain", "a\n", "", -EBADMSG },
		{ "multipart/form-data; boundary=", "--\r\n\r\na\r\n--", "", -EBADMSG },
		{ NULL, "a\n", "", -EBADMSG },
	};

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		struct buf lines = BUF_INIT(0);
		char *form = strdup(v[i].form);

		assert_int_equal(v[i].result,
				 arguments_each_line(v[i].type, form, strlen(form), join, &lines));
		assert_int_equal(0, buf_terminate(&lines));
		assert_string_equal(v[i].lines, (const char *)lines.data);
		buf_deinit(&lines);
		free(form);
	}
}

TEST(a_full_list_of_headers_has_no_incomplete_pair)
{
	struct buf list = BUF_INIT(12);
	const char *name, *value;
	size_t at = 0;

	headers_add_line(&list, "A:  b c \r\n", 10);
	headers_add_line(&list, "no colon\r\n", 10);
	headers_add_line(&list, "Long: value\r\n", 13);
	headers_add_line(&list, "E:\r\n", 4);
	assert_true(headers_next(&list, &at, &name, &value));
	assert_string_equal("A", name);
	assert_string_equal("b c", value);
	assert_true(headers_next(&list, &at, &name, &value));
	assert_string_equal("E", name);
	assert_string_equal("", value);
	assert_false(headers_next(&list, &at, &name, &value));
	buf_deinit(&list);
}

static struct buf changes; /* "+CID" or "-CID" for each, and ";" after each request */

static void note_changes(struct cluster_request *cr)
{
	for (size_t i = 0; i < cr->n_items; i++)
		buf_printf(&changes, "%c%s", cr->items[i].unpin ? '-' : '+',
			   cid_text(&cr->items[i].pin.cid).s);
	buf_str(&changes, ";");
	cr->done(cr, 0);
}

static void assert_update(struct front_fix *f, const char *path, const char *body,
			  const char *expected)
{
	int fd = front_fix_send(f, "POST", path, body), status;

	while ((status = front_fix_status(fd)) == 0) {
		uv_run(&f->front.loop, UV_RUN_ONCE);
		mbox_drain(&f->store.mbox); /* the cluster answers */
	}
	close(fd);
	assert_int_equal(0, buf_terminate(&changes));
	assert_string_equal(expected, (const char *)changes.data);
	buf_deinit(&changes);
}

TEST_OF(an_update_removes_the_old_pin_after_the_new_one_was_made, struct front_fix, f,
	front_fix_begin, front_fix_end)
{
	static const struct request_handler handlers[] = { [CLUSTER_CHANGE] = { note_changes } };

	f->front.servers[0].interface = &http_proxy;
	f->cluster.opt.mbox = &f->store.mbox;
	f->cluster.requests.handlers = handlers;
	list_init(&f->cluster.requests.waiting);
	assert_update(f, "/api/v0/pin/update?arg=" A "&arg=" B, "", "+" B ";-" A ";");
	assert_update(f, "/api/v0/pin/update/" A "?arg=" B, "", "+" B ";-" A ";");
	assert_update(f, "/api/v0/pin/update?unpin=false&arg=" A "&arg=" B, "", "+" B ";");
	f->front.servers[0].interface = &http_pinsvc;
	assert_update(f, "/pins/" A, "{\"cid\":\"" B "\"}", "+" B ";-" A ";");
	assert_update(f, "/pins/" A, "{\"cid\":\"" A "\"}", "+" A ";");
}
