#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/guard.h"
#include "http/internal.h"
#include "http/pin_options.h"
#include "http/rest/rest.h"
#include "types/hash.h"
#include "types/status.h"
#include "util/base_enc.h"
#include "util/container.h"

#define CID "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"

/* ---- targets ---- */

static void paths_are_decoded_and_bad_ones_refused(void **state)
{
	char *path;

	assert_int_equal(0, http_uri_path("/pins/a%2Fb%20c+d?x=%zz", &path));
	assert_string_equal("/pins/a/b c+d", path);
	free(path);
	assert_int_equal(-EINVAL, http_uri_path("/%zz", &path));
	assert_int_equal(-EINVAL, http_uri_path("/%4", &path));
	assert_int_equal(-EINVAL, http_uri_path("/a%00b", &path));
}

static void the_first_parameter_of_a_name_counts(void **state)
{
	struct http_query q;

	assert_int_equal(0, http_query_parse("a=1&b=x%2By+z&a=2&bad=%z&c&=v&d=;&e=", &q));
	assert_string_equal("1", http_query_get(&q, "a"));
	assert_string_equal("x+y z", http_query_get(&q, "b"));
	assert_string_equal("%z", http_query_get(&q, "bad"));
	assert_string_equal(";", http_query_get(&q, "d"));
	assert_string_equal("", http_query_get(&q, "c"));
	assert_string_equal("", http_query_get(&q, "e"));
	http_query_clear(&q);
	assert_int_equal(0, http_query_parse("meta%5Bapp%5D=1&a[b][c]=2&meta-d[e]=3", &q));
	assert_string_equal("1", http_query_get(&q, "meta-app"));
	assert_string_equal("2", http_query_get(&q, "a[b][c]"));
	assert_string_equal("3", http_query_get(&q, "meta-d[e]"));
	http_query_clear(&q);
	assert_int_equal(0, http_query_parse("", &q));
	assert_null(http_query_get(&q, ""));
	http_query_clear(&q);
}

static void unclean_paths_are_cleaned(void **state)
{
	static const char *const v[][2] = { { "/", "/" },         { "", "/" },
					    { "//a//b", "/a/b" }, { "/a/./b/../c", "/a/c" },
					    { "/../..", "/" },    { "/a/", "/a/" },
					    { "/...", "/..." } };

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		char *clean = http_path_clean(v[i][0]);

		assert_string_equal(v[i][1], clean);
		free(clean);
	}
}

static void a_clean_address_keeps_its_parameters(void **state)
{
	static const char *const v[][3] = { { "//a//b/?c=//d/", "/a/b?c=//d/", "/a/b/?c=//d/" },
					    { "//", "/", "/" },
					    { "?x", "/?x", "/?x" } };

	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		for (int keep_slash = 0; keep_slash < 2; keep_slash++) {
			char *clean = http_uri_clean(v[i][0], keep_slash);

			assert_string_equal(v[i][1 + keep_slash], clean);
			free(clean);
		}
}

static void a_body_is_read_like_an_address(void **state)
{
	static const char *const v[][2] = {
		{ "", "" },
		{ " {}\n", "" },
		{ "null", "" },
		{ "[]", "" },
		{ "\"\"\n", "" },
		{ "a=b&c=%20", "&a=b&c=%20" },
		{ "{\"name\":\"a&b\",\"replication\":3,\"local\":true,\"x\":null}",
		  "&name=a%26b&replication=3&local=true" },
		{ "{\"origins\":[\"a\",\"b\"],\"meta\":{\"k=\":\"v\",\"n\":null}}",
		  "&origins=a,b&meta-k%3D=v&meta-n=" },
		{ "[1]", NULL },
		{ "\"name\"", NULL },
		{ "{\"name\"", NULL },
		{ "{\"name\":{\"a\":1}}", NULL },
		{ "{\"origins\":[[1]]}", NULL },
		{ "--boundary", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		struct buf text = BUF_INIT(0);
		int r = http_write_parameters(&text, v[i][0], strlen(v[i][0]));

		assert_int_equal(v[i][1] ? 0 : -EINVAL, r);
		assert_int_equal(0, buf_terminate(&text));
		if (r == 0)
			assert_string_equal(v[i][1], (const char *)text.data);
		buf_deinit(&text);
	}
}

static void nothing(struct http_request *rq)
{
}

static void the_first_route_that_fits_is_found(void **state)
{
	static const struct http_route routes[] = {
		{ "POST", "/pins/{cid}/recover?local", nothing },
		{ "GET", "/pins/{cid}", nothing },
		{ "POST", "/pins/{ipfs|ipns}/{*}", nothing },
		{ NULL },
	};
	const char *vars[HTTP_VARS_MAX] = { NULL };
	char storage[64];
	bool other;

	assert_ptr_equal(&routes[0],
			 http_route_find(routes, "POST", "/pins/x/recover", storage, vars, &other));
	assert_string_equal("x", vars[0]);
	assert_ptr_equal(
	    &routes[2], http_route_find(routes, "POST", "/pins/ipfs/x/y/z", storage, vars, &other));
	assert_string_equal("ipfs", vars[0]);
	assert_string_equal("x/y/z", vars[1]);
	assert_null(http_route_find(routes, "PUT", "/pins/x", storage, vars, &other));
	assert_true(other);
	assert_null(http_route_find(routes, "GET", "/pins/", storage, vars, &other));
	assert_null(http_route_find(routes, "GET", "/pins/x/y", storage, vars, &other));
	assert_null(http_route_find(routes, "POST", "/pins/ipfs/", storage, vars, &other));
	assert_false(other);
}

/* ---- access control ---- */

static struct conf_pair users[] = { { (char[]){ "ann" }, (char[]){ "pass:word" } },
				    { (char[]){ "bob" }, (char[]){ "secret" } } };
static const struct http_config with_users = { .credentials = { users, 2 } };

static enum http_auth auth_basic(const char *pair, const char **user)
{
	struct buf b = BUF_INIT(0);
	enum http_auth ret;

	assert_int_equal(0, buf_str(&b, "Basic "));
	assert_int_equal(0, base64_encode(&b, (const uint8_t *)pair, strlen(pair)));
	assert_int_equal(0, buf_terminate(&b));
	ret = http_guard_auth(&with_users, (const char *)b.data, user);
	buf_deinit(&b);
	return ret;
}

static void passwords_are_asked_for_where_there_are_any(void **state)
{
	static const struct http_config open = { 0 };
	const char *user;

	assert_int_equal(HTTP_AUTH_OK, http_guard_auth(&open, NULL, &user));
	assert_int_equal(HTTP_AUTH_NONE, http_guard_auth(&with_users, NULL, &user));
	assert_int_equal(HTTP_AUTH_NONE, http_guard_auth(&with_users, "Digest x", &user));
	assert_int_equal(HTTP_AUTH_NONE, http_guard_auth(&with_users, "Basic !!", &user));
	assert_int_equal(HTTP_AUTH_OK, auth_basic("ann:pass:word", &user));
	assert_string_equal("ann", user);
	assert_int_equal(HTTP_AUTH_BASIC, auth_basic("ann:secret", &user));
	assert_int_equal(HTTP_AUTH_BASIC, auth_basic("ann:pass:wor", &user));
	assert_int_equal(HTTP_AUTH_BASIC, auth_basic("ann:pass:wordp", &user));
	assert_int_equal(HTTP_AUTH_BASIC, auth_basic("ann:", &user));
	assert_int_equal(HTTP_AUTH_BASIC, auth_basic(":", &user));
}

/* Signed with the key "secret". */
#define TOKEN_384                                                                                  \
	"eyJhbGciOiJIUzM4NCIsInR5cCI6IkpXVCJ9.eyJpc3MiOiJib2IifQ."                                 \
	"nSO7wcl-VD38_S_OtzesDboDBIMYVd4NhIb52QjfDOJbNdNi7WDhnFZide0TORmd"
#define TOKEN_EXPIRED                                                                              \
	"eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJpc3MiOiJib2IiLCJleHAiOjF9."                       \
	"yfvba1pFSPQMD3U3iZJSi9ZSw2sUD353uXLVHdQfJhM"

static void tokens_are_of_their_user_until_the_password_changes(void **state)
{
	struct conf_pair changed[] = { { (char[]){ "bob" }, (char[]){ "other" } } };
	const struct conf_map later = { changed, 1 };
	struct buf token = BUF_INIT(0);
	const char *user = "";

	assert_int_equal(0, http_token_make("bob", "secret", &token));
	assert_int_equal(0, buf_terminate(&token));
	assert_string_equal("eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJpc3MiOiJib2IifQ."
			    "rFTyoPfi26HQcWfoDdrMESLOCesE5G-GkgtR9zRQZGY",
			    (const char *)token.data);
	assert_true(http_token_check(&with_users.credentials, (const char *)token.data, &user));
	assert_string_equal("bob", user);
	assert_false(http_token_check(&later, (const char *)token.data, &user));
	token.data[token.len - 1] ^= 1;
	assert_false(http_token_check(&with_users.credentials, (const char *)token.data, &user));
	assert_true(http_token_check(&with_users.credentials, TOKEN_384, &user));
	assert_false(http_token_check(&with_users.credentials, TOKEN_EXPIRED, &user));
	assert_false(http_token_check(&with_users.credentials, "..", &user));
	buf_deinit(&token);
}

/* Otherwise everybody could sign them. */
static void a_user_with_an_empty_password_has_no_tokens(void **state)
{
	struct conf_pair empty[] = { { (char[]){ "ann" }, (char[]){ "" } } };
	const struct conf_map users_of_env = { empty, 1 };
	struct buf token = BUF_INIT(0);
	const char *user = "";

	assert_int_equal(0, http_token_make("ann", "", &token));
	assert_int_equal(0, buf_terminate(&token));
	assert_false(http_token_check(&users_of_env, (const char *)token.data, &user));
	buf_deinit(&token);
}

static const char *site(const struct http_config *cfg, const char *method, const char *host,
			const char *origin)
{
	const struct http_head head = { .method = method, .host = host, .origin = origin };

	return http_guard_site(cfg, &head);
}

static void pages_of_other_sites_change_nothing(void **state)
{
	char *any[] = { (char[]){ "*" } }, *get[] = { (char[]){ "GET" } },
	     *post[] = { (char[]){ "POST" } };
	char *friend[] = { (char[]){ "https://*.friend.org" } };
	const struct http_config usual = { .cors_origins = { any, 1 }, .cors_methods = { get, 1 } };
	const struct http_config open = { .cors_origins = { friend, 1 },
					  .cors_methods = { post, 1 } };

	assert_null(site(&usual, "POST", "127.0.0.1:9094", NULL));
	assert_null(site(&usual, "POST", "127.0.0.1:9094", "http://127.0.0.1:9094"));
	assert_null(site(&usual, "POST", "[::1]:9094", "http://[::1]:9094"));
	assert_null(site(&usual, "GET", "cluster.example.com", NULL));
	assert_non_null(site(&usual, "POST", "127.0.0.1:9094", "http://evil.com"));
	assert_non_null(site(&usual, "POST", "127.0.0.1:9094", "null"));
	assert_non_null(site(&usual, "POST", "evil.com:9094", "http://evil.com:9094"));
	assert_null(site(&open, "POST", "localhost:9094", "https://a.friend.org"));
	assert_non_null(site(&open, "DELETE", "localhost:9094", "https://a.friend.org"));
	assert_non_null(site(&open, "POST", "localhost:9094", "https://friend.org.evil.com"));
}

static void an_origin_that_any_site_can_have_counts_only_with_a_password(void **state)
{
	static const struct {
		const char *allowed, *origin;
		bool names_site;
	} cases[] = {
		{ "*", "https://other.example", false },
		{ "null", "null", false },
		{ "http*", "https://other.example", false },
		{ "http://*", "http://other.example", false },
		{ "http://*:3000", "http://other.example:3000", false },
		{ "https://*.com", "https://other.com", false },
		{ "https://*.com.", "https://other.com.", false },
		{ "https://*friend.org", "https://no-friend.org", false },
		{ "https://friend.org*", "https://friend.org.other.example", false },
		{ "http://192.168.1.*", "http://192.168.1.other.example", false },
		{ "http://[2001:*", "http://[2001:db8::1]", false },
		{ "https://friend.org", "https://friend.org", true },
		{ "https://*.friend.org", "https://a.friend.org", true },
		{ "*.friend.org:8443", "https://a.friend.org:8443", true },
		{ "*://friend.org", "https://friend.org", true },
		{ "http://localhost:*", "http://localhost:3000", true },
		{ "http://[::1]:*", "http://[::1]:3000", true },
	};
	struct conf_pair user = { (char[]){ "ann" }, (char[]){ "secret" } };
	char allowed[32], *list[] = { allowed };
	const struct http_config open = { .cors_origins = { list, 1 } };
	const struct http_config closed = { .credentials = { &user, 1 },
					    .cors_origins = { list, 1 } };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		snprintf(allowed, sizeof(allowed), "%s", cases[i].allowed);
		assert_true(http_guard_origin(&closed, cases[i].origin));
		if (http_guard_origin(&open, cases[i].origin) != cases[i].names_site)
			fail_msg("wrong verdict for %s", allowed);
	}
	snprintf(allowed, sizeof(allowed), "*://*");
	assert_false(http_guard_origin(&open, "https://other.example"));
}

static unsigned count_go_routes(const struct http_interface *interface)
{
	unsigned n = 0;

	for (const struct http_route *route = interface->routes; route->method; route++) {
		if (!(route->flags & HTTP_GO))
			continue;
		assert_null(strstr(route->pattern, "/web/"));
		n++;
	}
	return n;
}

/* The numbers are those of ipfs-cluster 1.1.6, and do not grow with the routes of pinfs. */
static void only_the_routes_of_the_reference_stay_open_after_a_takeover(void **state)
{
	assert_int_equal(24, count_go_routes(&http_rest));
	assert_int_equal(7, count_go_routes(&http_pinsvc));
}

static void routes_of_the_own_page_ignore_the_settings_for_other_sites(void **state)
{
	char *any[] = { (char[]){ "*" } }, *other[] = { (char[]){ "https://other.example" } };
	const struct http_config cfg = { .cors_origins = { other, 1 }, .cors_methods = { any, 1 } };
	struct http_head head = { .method = "POST",
				  .host = "127.0.0.1:9094",
				  .origin = "https://other.example" };

	assert_null(http_guard_site(&cfg, &head));
	head.for_page = true;
	assert_non_null(http_guard_site(&cfg, &head));
	head.origin = "http://127.0.0.1:9094";
	assert_null(http_guard_site(&cfg, &head));
}

/* A page at a name that its owner points at this peer (DNS rebinding) sends no Origin when it
 * reads. In some browsers, it can change User-Agent. */
static void only_pages_need_a_trusted_host_name_to_read(void **state)
{
	char *some[] = { (char[]){ "*" }, (char[]){ "https://a.friend.org" } };
	const struct http_config cfg = { .cors_origins = { some, 2 } };
	struct http_head head = { .method = "GET", .host = "node.example.com:9094" };

	assert_null(http_guard_site(&cfg, &head));
	head.agent = "Go-http-client/1.1";
	assert_null(http_guard_site(&cfg, &head));
	head.language = "en";
	assert_non_null(http_guard_site(&cfg, &head));
	head.fetch_mode = "cors"; /* Node.js sends it without Sec-Fetch-Site */
	assert_null(http_guard_site(&cfg, &head));
	head.fetch_mode = NULL;
	assert_non_null(http_guard_site(&cfg, &head));
	head.host = "127.0.0.1:9094";
	assert_null(http_guard_site(&cfg, &head));
	head = (struct http_head){ .method = "GET",
				   .host = "node.example.com:9094",
				   .agent = "Mozilla/5.0" };
	assert_non_null(http_guard_site(&cfg, &head));
}

/* nginx and Apache replace Host by the address of this peer. */
static void own_pages_may_change_pins_through_a_reverse_proxy(void **state)
{
	char *any[] = { (char[]){ "*" } }, *get[] = { (char[]){ "GET" } };
	const struct http_config cfg = { .cors_origins = { any, 1 }, .cors_methods = { get, 1 } };
	struct http_head head = { .method = "POST",
				  .host = "127.0.0.1:9094",
				  .origin = "https://pins.example.com",
				  .fetch_site = "same-origin" };

	assert_null(http_guard_site(&cfg, &head));
	head.fetch_site = "same-site";
	assert_non_null(http_guard_site(&cfg, &head));
	head.fetch_site = "cross-site";
	assert_non_null(http_guard_site(&cfg, &head));
	head.fetch_site = NULL;
	assert_non_null(http_guard_site(&cfg, &head));
	/* Only this peer's page has this header, which proves nothing if its own name could have
	 * been pointed at the proxy. */
	head.own_page = "1";
	head.origin = "http://pins.example.com";
	assert_non_null(http_guard_site(&cfg, &head));
	head.origin = "http://pins.lan";
	assert_null(http_guard_site(&cfg, &head));
	head.host = "evil.com:9094";
	assert_non_null(http_guard_site(&cfg, &head));
}

/* Browsers send Sec-Fetch-Site only if a certificate, or loopback, proves the host name. */
static void any_host_name_is_safe_over_https(void **state)
{
	char *any[] = { (char[]){ "*" } };
	const struct http_config cfg = { .cors_origins = { any, 1 } };
	struct http_head head = { .method = "POST",
				  .host = "pins.example.com",
				  .origin = "https://pins.example.com",
				  .fetch_site = "same-origin" };

	assert_null(http_guard_site(&cfg, &head));
	head.fetch_site = NULL;
	assert_non_null(http_guard_site(&cfg, &head));
}

static void the_page_is_refused_if_its_scripts_would_be(void **state)
{
	static const char *const hosts[] = {
		"pins.example.com:9094", "127.0.0.1:9094", "[::1]:9094", "nas", "nas.lan",
		"a.friend.org"
	};
	char *some[] = { (char[]){ "*" }, (char[]){ "http://a.friend.org" } };
	const struct http_config cfg = { .cors_origins = { some, 2 } };

	for (size_t i = 0; i < ARRAY_LEN(hosts); i++) {
		struct http_head head = {
			.method = "GET", .target = "/", .host = hosts[i], .agent = "Mozilla/5.0"
		};
		char origin[64];
		bool refused = http_guard_site(&cfg, &head);

		assert_int_equal(i == 0, refused);
		snprintf(origin, sizeof(origin), "http://%s", hosts[i]);
		head.target = "/web/app.js";
		head.origin = origin;
		assert_int_equal(refused, http_guard_site(&cfg, &head) != NULL);
		head.method = "POST";
		assert_int_equal(refused, http_guard_site(&cfg, &head) != NULL);
	}
}

static void pages_at_names_of_the_local_network_are_claimable_without_a_password(void **state)
{
	static const struct {
		const char *host;
		bool is_claimable;
	} cases[] = {
		{ "nas.local:9094", true },    { "NAS.Lan", true },
		{ "nas.internal", true },      { "nas.home.arpa:9094", true },
		{ "nas:9094", true },          { "localhost.lan", true },
		{ "localhost:9094", false },   { "pins.localhost", false },
		{ "192.168.1.5:9094", false }, { "[::1]:9094", false },
		{ "pins.example.com", false },
	};
	struct conf_pair user[] = { { (char[]){ "ann" }, (char[]){ "password" } } };
	const struct http_config open = { 0 }, closed = { .credentials = { user, 1 } };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct http_head head = { .method = "POST", .host = cases[i].host };
		char origin[64];

		assert_false(http_guard_is_claimable(&open, &head)); /* a program */
		snprintf(origin, sizeof(origin), "http://%s", cases[i].host);
		head.origin = origin;
		assert_int_equal(cases[i].is_claimable, http_guard_is_claimable(&open, &head));
		assert_false(http_guard_is_claimable(&closed, &head));
		head.host = "127.0.0.1:9094"; /* as a reverse proxy has replaced it */
		assert_int_equal(cases[i].is_claimable, http_guard_is_claimable(&open, &head));
	}
}

static void a_page_that_hides_its_name_is_claimable_unless_the_browser_vouches_for_it(void **state)
{
	const struct http_config cfg = { 0 };
	struct http_head head = { .method = "POST", .host = "127.0.0.1:9094", .origin = "null" };

	assert_true(http_guard_is_claimable(&cfg, &head));
	head.fetch_site = "same-origin";
	assert_false(http_guard_is_claimable(&cfg, &head));
}

/* ---- pin options ---- */

static int options(const char *text, struct cluster_item *item, struct err *e)
{
	struct http_query q;
	int r;

	*item = (struct cluster_item){ 0 };
	*e = (struct err){ 0 };
	pin_init(&item->pin);
	assert_int_equal(0, http_query_parse(text, &q));
	r = rest_pin_options(&q, item, e);
	http_query_clear(&q);
	return r;
}

static void options_are_read_as_ctl_writes_them(void **state)
{
	struct cluster_item item;
	struct err e;

	assert_int_equal(
	    0, options("expire-at=2030-01-02T03%3A04%3A05Z&meta-b=2&meta-a=1&meta-a=3&meta-data=4"
		       "&mode=direct&name=x+y&replication-max=3&replication-min=2"
		       "&shard-size=0&user-allocations=",
		       &item, &e));
	assert_int_equal(2, item.pin.replication_min);
	assert_int_equal(3, item.pin.replication_max);
	assert_int_equal(PIN_MODE_DIRECT, item.mode);
	assert_int_equal(1893553445, item.pin.expire_at);
	assert_int_equal(3, item.pin.n_metadata);
	assert_memory_equal("1", item.pin.metadata[0].value.p, 1);
	assert_memory_equal("data", item.pin.metadata[2].key.p, 4);
	assert_memory_equal("x y", item.pin.name.p, 3);
	assert_int_equal(0, item.keys.given & PIN_KEY_USER_ALLOCATIONS);
	pin_deinit(&item.pin);
	assert_int_equal(0, options("replication=1&replication-min=5&pin-update=" CID, &item, &e));
	assert_int_equal(1, item.pin.replication_min);
	assert_int_equal(1, item.pin.replication_max);
	assert_true(cid_defined(&item.pin.pin_update));
	pin_deinit(&item.pin);
}

static void what_cannot_be_read_is_refused(void **state)
{
	static const char *const bad[][2] = {
		{ "replication-min=1.5", "replication-min: \"1.5\" is not an integer" },
		{ "replication-max=99999999999", "replication-max: \"99999999999\" is too large" },
		{ "shard-size=-1", "shard-size: \"-1\" is not a size" },
		{ "expire-in=10ms", "expire-in: \"10ms\" is too short" },
		{ "expire-at=soon", "expire-at: \"soon\" is unclear: write" },
		{ "mode=both", "mode: \"both\" is not a mode" },
		{ "pin-update=x", "pin-update: \"x\" is not a CID" },
		{ "origins=/ip4/1.2.3.4/tcp/1", "origins: an address does not end in /p2p/" },
		{ "origins=x", "origins: " },
		{ "user-allocations=a-name-of-more-than-63-bytes-which-is-too-long-to-be-that-of-a-"
		  "peer",
		  "user-allocations: \"a-name-of-more-than-63-bytes-which-is-too" },
		{ "expires_at=2030-01-01T00:00:00Z", "unknown key \"expires_at\": did you mean" },
	};

	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		struct cluster_item item;
		struct err e;

		assert_int_equal(-EINVAL, options(bad[i][0], &item, &e));
		assert_memory_equal(bad[i][1], e.msg, strlen(bad[i][1]));
		pin_deinit(&item.pin);
	}
}

/* ---- filters ---- */

static void statuses_are_named_as_in_the_reference(void **state)
{
	const uint32_t errors = 14, missing = status_bit(STATUS_UNEXPECTEDLY_UNPINNED);
	uint32_t set;

	assert_true(rest_read_statuses("error", &set));
	assert_int_equal(errors, set);
	assert_true(rest_read_statuses("unexpectedly_unpinned, error,x", &set));
	assert_int_equal(errors | missing, set);
	assert_true(rest_read_statuses("queued", &set));
	assert_int_equal(1536, set);
	assert_true(rest_read_statuses("", &set));
	assert_int_equal(0, set);
	assert_false(rest_read_statuses("x", &set));
}

/* ---- limits ---- */

static void a_head_may_have_what_the_reference_allows(void **state)
{
	const struct http_config usual = { .max_header_bytes = 4096 };
	const struct http_config huge = { .max_header_bytes = INT64_MAX };

	assert_int_equal(8192, http_head_max(&usual));
	assert_int_equal(1 << 20, http_head_max(&huge));
}

static void the_first_time_limit_that_ends_counts(void **state)
{
	const struct http_config none = { 0 };
	const struct http_config body = { .read_timeout_ms = 10 };
	const struct http_config both = { .read_timeout_ms = 30, .write_timeout_ms = 20 };

	assert_int_equal(0, http_client_deadline(&none, HTTP_PHASE_BODY, 100));
	assert_int_equal(110, http_client_deadline(&body, HTTP_PHASE_BODY, 100));
	assert_int_equal(0, http_client_deadline(&body, HTTP_PHASE_ANSWER, 100));
	assert_int_equal(120, http_client_deadline(&both, HTTP_PHASE_BODY, 100));
	assert_int_equal(120, http_client_deadline(&both, HTTP_PHASE_ANSWER, 100));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(paths_are_decoded_and_bad_ones_refused),
		cmocka_unit_test(the_first_parameter_of_a_name_counts),
		cmocka_unit_test(unclean_paths_are_cleaned),
		cmocka_unit_test(a_clean_address_keeps_its_parameters),
		cmocka_unit_test(a_body_is_read_like_an_address),
		cmocka_unit_test(the_first_route_that_fits_is_found),
		cmocka_unit_test(passwords_are_asked_for_where_there_are_any),
		cmocka_unit_test(tokens_are_of_their_user_until_the_password_changes),
		cmocka_unit_test(a_user_with_an_empty_password_has_no_tokens),
		cmocka_unit_test(pages_of_other_sites_change_nothing),
		cmocka_unit_test(an_origin_that_any_site_can_have_counts_only_with_a_password),
		cmocka_unit_test(only_the_routes_of_the_reference_stay_open_after_a_takeover),
		cmocka_unit_test(routes_of_the_own_page_ignore_the_settings_for_other_sites),
		cmocka_unit_test(only_pages_need_a_trusted_host_name_to_read),
		cmocka_unit_test(own_pages_may_change_pins_through_a_reverse_proxy),
		cmocka_unit_test(any_host_name_is_safe_over_https),
		cmocka_unit_test(the_page_is_refused_if_its_scripts_would_be),
		cmocka_unit_test(
		    pages_at_names_of_the_local_network_are_claimable_without_a_password),
		cmocka_unit_test(
		    a_page_that_hides_its_name_is_claimable_unless_the_browser_vouches_for_it),
		cmocka_unit_test(options_are_read_as_ctl_writes_them),
		cmocka_unit_test(what_cannot_be_read_is_refused),
		cmocka_unit_test(statuses_are_named_as_in_the_reference),
		cmocka_unit_test(a_head_may_have_what_the_reference_allows),
		cmocka_unit_test(the_first_time_limit_that_ends_counts),
	};

	hash_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
