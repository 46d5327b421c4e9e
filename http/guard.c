#include "http/guard.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <jansson.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "types/hash.h"
#include "util/base_enc.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/json_write.h"

/* The duration depends only on the length of @given, which the client knows. */
static bool equals_secret(const char *secret, const char *given)
{
	size_t n = strlen(secret), len = strlen(given);
	volatile unsigned char differs = n != len;

	for (size_t i = 0; i < len; i++)
		differs |= (unsigned char)(given[i] ^ secret[n ? i % n : 0]);
	return !differs && len > 0;
}

/* Compares with all users, so that the duration does not reveal which names exist. */
static enum http_auth check_basic(const struct http_config *cfg, const char *text,
				  const char **ret_user)
{
	size_t n = strlen(text);
	char *pair = malloc(n + 1), *password;
	enum http_auth ret = HTTP_AUTH_BASIC;
	int len = pair ? base64_decode(text, n, (uint8_t *)pair, n) : -1;

	password =
	    len < 0 || memchr(pair, '\0', (size_t)len) ? NULL : memchr(pair, ':', (size_t)len);
	if (!password) {
		free(pair);
		return HTTP_AUTH_NONE;
	}
	pair[len] = '\0';
	*password++ = '\0';
	for (size_t i = 0; i < cfg->credentials.n; i++) {
		const struct conf_pair *credential = &cfg->credentials.v[i];
		bool user = equals_secret(credential->key, pair);
		bool secret = equals_secret(credential->value, password);

		if (user && secret) {
			*ret_user = credential->key;
			ret = HTTP_AUTH_OK;
		}
	}
	explicit_bzero(pair, (size_t)len);
	free(pair);
	return ret;
}

enum http_auth http_guard_auth(const struct http_config *cfg, const char *authorization,
			       const char **ret_user)
{
	*ret_user = "";
	if (cfg->credentials.n == 0)
		return HTTP_AUTH_OK;
	if (!authorization)
		return HTTP_AUTH_NONE;
	if (strncasecmp(authorization, "Basic ", 6) == 0)
		return check_basic(cfg, authorization + 6, ret_user);
	if (strncasecmp(authorization, "Bearer ", 7) == 0)
		return http_token_check(&cfg->credentials, authorization + 7, ret_user)
			   ? HTTP_AUTH_OK
			   : HTTP_AUTH_BEARER;
	return HTTP_AUTH_NONE;
}

/* ---- pages of other sites ---- */

bool http_guard_lists(const struct http_names *list, const char *text, size_t n)
{
	for (size_t i = 0; i < list->n; i++)
		if (strcmp(list->v[i], "*") == 0 ||
		    (strlen(list->v[i]) == n && strncasecmp(list->v[i], text, n) == 0))
			return true;
	return false;
}

/* Returns whether @pattern ends with a domain of at least two labels, as ".example.com" does. */
static bool has_domain(const char *pattern)
{
	unsigned labels = 0;

	for (const char *dot = strchr(pattern, '.'); dot; dot = strchr(dot + 1, '.'))
		labels += isalnum((unsigned char)dot[1]) != 0;
	return labels >= 2;
}

bool http_guard_names_site(const char *allowed)
{
	const char *star = strchr(allowed, '*'), *scheme_end = strstr(allowed, "://");

	if (!star)
		return strcasecmp(allowed, "null") != 0;
	if (scheme_end && star < scheme_end) /* the wildcard stands for the scheme */
		return true;
	if (scheme_end && star > scheme_end && star[-1] == ':') /* or for the port */
		return scheme_end[3] != '[' || star[-2] == ']';
	return has_domain(star);
}

bool http_guard_origin(const struct http_config *cfg, const char *origin)
{
	size_t len = strlen(origin);

	for (size_t i = 0; i < cfg->cors_origins.n; i++) {
		const char *allowed = cfg->cors_origins.v[i], *star = strchr(allowed, '*');
		size_t before = star ? (size_t)(star - allowed) : 0;
		size_t after = star ? strlen(star + 1) : 0;

		if (cfg->credentials.n == 0 && !http_guard_names_site(allowed))
			continue;
		if (!star && strcasecmp(allowed, origin) == 0)
			return true;
		if (star && len >= before + after && strncasecmp(allowed, origin, before) == 0 &&
		    strcasecmp(star + 1, origin + len - after) == 0)
			return true;
	}
	return false;
}

/* Who can point a host name at this peer. */
enum host_kind {
	HOST_FIXED,  /* Nobody can, because it is an IP address or a name of loopback. */
	HOST_LOCAL,  /* Anybody on the local network can, by mDNS, LLMNR or DHCP. */
	HOST_PUBLIC, /* The owner of the domain can, from anywhere. */
};

static bool has_suffix(const char *name, const char *suffix)
{
	const size_t n = strlen(name), len = strlen(suffix);

	return n > len && strcasecmp(name + n - len, suffix) == 0;
}

/* @host may end with a port. */
static enum host_kind kind_of(const char *host)
{
	static const char *const local[] = { ".local", ".lan", ".internal", ".home.arpa" };
	char name[256];
	uint8_t ip[16];
	size_t n = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");

	if (n >= sizeof(name))
		return HOST_PUBLIC;
	memcpy(name, host, n);
	name[n] = '\0';
	if (name[0] == '[' && n > 2) {
		name[n - 1] = '\0';
		return inet_pton(AF_INET6, name + 1, ip) == 1 ? HOST_FIXED : HOST_PUBLIC;
	}
	if (inet_pton(AF_INET, name, ip) == 1 || strcasecmp(name, "localhost") == 0 ||
	    has_suffix(name, ".localhost"))
		return HOST_FIXED;
	for (size_t i = 0; i < ARRAY_LEN(local); i++)
		if (has_suffix(name, local[i]))
			return HOST_LOCAL;
	return strchr(name, '.') ? HOST_PUBLIC : HOST_LOCAL;
}

/* Returns whether @host is of a kind that @head trusts, or is listed in cors_allowed_origins. "*"
 * does not count. */
static bool is_trusted(const struct http_config *cfg, const struct http_head *head,
		       const char *host)
{
	const enum host_kind kind = kind_of(host);

	for (size_t i = 0; i < cfg->cors_origins.n; i++) {
		const char *at = strstr(cfg->cors_origins.v[i], "://");

		if (at && strcasecmp(at + 3, host) == 0)
			return true;
	}
	return kind == HOST_FIXED || (kind == HOST_LOCAL && !head->distrusts_local_names);
}

/* Whether a browser sent the request. Scripts can change Accept-Language and, in some browsers,
 * User-Agent, but not remove them. Scripts cannot set Sec-Fetch-Mode, and browsers never send it
 * without Sec-Fetch-Site, as Node.js does. */
static bool is_page(const struct http_head *head)
{
	if (head->origin || head->fetch_site)
		return true;
	return !head->fetch_mode &&
	       (head->language || (head->agent && strncmp(head->agent, "Mozilla", 7) == 0));
}

/* The host name in the browser's address bar, as far as it is known. */
static const char *page_host(const struct http_head *head)
{
	const char *scheme;

	if (!head->origin)
		return head->host;
	scheme = strstr(head->origin, "://");
	return scheme ? scheme + 3 : head->origin;
}

/* Whether the request is by or for the web page of this peer. A reverse proxy can replace Host, but
 * a page cannot choose its Sec-Fetch-Site, and other sites can send X-Pinfs-Page only after a
 * preflight request that permits the change. */
static bool is_own_page(const struct http_head *head, bool reads)
{
	if (head->origin && head->host && strcasecmp(page_host(head), head->host) == 0)
		return true;
	if (reads)
		return head->target && strcmp(head->target, "/") == 0 && is_page(head);
	return head->own_page || (head->fetch_site && strcmp(head->fetch_site, "same-origin") == 0);
}

const char http_guard_claimable_host[] =
    "this host name may belong to another site: set a password, or add it to cors_allowed_origins";

const char *http_guard_site(const struct http_config *cfg, const struct http_head *head)
{
	bool reads = strcmp(head->method, "GET") == 0 || strcmp(head->method, "HEAD") == 0;
	bool own = is_own_page(head, reads);

	/* Without a password, a page could do whatever the owner may if its host name resolved to
	 * this peer or its proxy (DNS rebinding). That is impossible over HTTPS, and browsers send
	 * Sec-Fetch-Site only over HTTPS and to loopback. */
	if (cfg->credentials.n == 0 && head->host && !head->fetch_site &&
	    (own || (reads && is_page(head))) &&
	    !(is_trusted(cfg, head, head->host) &&
	      (!own || is_trusted(cfg, head, page_host(head)))))
		return http_guard_claimable_host;
	if (reads || own || strcmp(head->method, "OPTIONS") == 0)
		return NULL;
	if (head->origin
		? !head->for_page && http_guard_origin(cfg, head->origin) &&
		      http_guard_lists(&cfg->cors_methods, head->method, strlen(head->method))
		: !head->fetch_site || !strstr(head->fetch_site, "-site"))
		return NULL;
	return "pages of other sites may not change anything here: see cors_allowed_origins and "
	       "cors_allowed_methods; the origin * counts only with a password";
}

bool http_guard_is_claimable(const struct http_config *cfg, const struct http_head *head)
{
	/* A page can hide its name as the origin "null", which counts as a name without a dot. Some
	 * browsers do that by themselves, but Sec-Fetch-Site then proves the name. */
	const bool is_unnamed =
	    head->fetch_site && head->origin && strcmp(head->origin, "null") == 0;

	if (cfg->credentials.n > 0 || !(is_page(head) || head->own_page))
		return false;
	return (head->host && kind_of(head->host) == HOST_LOCAL) ||
	       (head->origin && !is_unnamed && kind_of(page_host(head)) == HOST_LOCAL);
}

bool http_guard_headers(const struct http_config *cfg, const char *wanted)
{
	char *usual[] = { (char[]){ "accept" }, (char[]){ "content-type" },
			  (char[]){ "x-requested-with" } };
	const struct http_names by_default = { usual, 3 };
	const struct http_names *list = cfg->cors_headers.n ? &cfg->cors_headers : &by_default;

	while (*wanted) {
		size_t n;

		wanted += strspn(wanted, ", ");
		n = strcspn(wanted, ", ");
		if (n > 0 && !http_guard_lists(list, wanted, n))
			return false;
		wanted += n;
	}
	return true;
}

/* ---- access tokens ---- */

/* Base64url (RFC 7515): with - and _ in place of + and /, and without padding. */
static int token_encode(struct buf *out, const void *data, size_t n)
{
	size_t start = out->len;
	int r = base64_encode(out, data, n);

	if (r < 0)
		return r;
	while (out->len > start && out->data[out->len - 1] == '=')
		out->len--;
	for (size_t i = start; i < out->len; i++)
		if (out->data[i] == '+')
			out->data[i] = '-';
		else if (out->data[i] == '/')
			out->data[i] = '_';
	return 0;
}

/* Returns the number of bytes, or a negative value. */
static int token_decode(const char *encoded, size_t n, uint8_t *out, size_t cap)
{
	char text[HTTP_TOKEN_MAX + 1] = "u"; /* the multibase prefix of base64url */

	if (n >= HTTP_TOKEN_MAX)
		return -1;
	memcpy(text + 1, encoded, n);
	return multibase_decode(text, n + 1, out, cap);
}

int http_token_make(const char *user, const char *password, struct buf *out)
{
	static const char header[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
	struct buf claims = BUF_INIT(0);
	uint8_t mac[HASH_HMAC_MAX];
	size_t start = out->len;
	int r = json_print(&claims, "{\"iss\":%s}", user);

	if (r == 0)
		r = token_encode(out, header, sizeof(header) - 1);
	if (r == 0)
		r = buf_byte(out, '.');
	if (r == 0)
		r = token_encode(out, claims.data, claims.len);
	buf_deinit(&claims);
	if (r < 0)
		return r;
	hash_hmac(256, password, strlen(password), out->data + start, out->len - start, mac);
	r = buf_byte(out, '.');
	return r < 0 ? r : token_encode(out, mac, 32);
}

static json_t *token_json(const char *encoded, size_t n)
{
	uint8_t text[HTTP_TOKEN_MAX];
	int len = token_decode(encoded, n, text, sizeof(text));

	return len > 0 ? json_loadb((const char *)text, (size_t)len, 0, NULL) : NULL;
}

static unsigned token_bits(const json_t *header)
{
	const char *alg = json_string_value(json_object_get(header, "alg"));

	if (!alg)
		return 0;
	if (strcmp(alg, "HS256") == 0)
		return 256;
	if (strcmp(alg, "HS384") == 0)
		return 384;
	if (strcmp(alg, "HS512") == 0)
		return 512;
	return 0;
}

/* Checks the time in the claim @key. It must be in the past if @past is true, and in the future
 * otherwise. An absent claim is accepted. */
static bool token_time_fits(const json_t *claims, const char *key, bool past)
{
	const json_t *value = json_object_get(claims, key);
	double now = (double)clock_now_s();

	if (!value || json_is_null(value))
		return true;
	if (!json_is_number(value))
		return false;
	return past ? json_number_value(value) <= now : json_number_value(value) > now;
}

/* Tokens are signed with the password, so anybody could forge them for an empty password. */
static const struct conf_pair *token_user(const struct conf_map *credentials, const json_t *claims)
{
	const char *user = json_string_value(json_object_get(claims, "iss"));

	for (size_t i = 0; user && i < credentials->n; i++)
		if (strcmp(credentials->v[i].key, user) == 0 && *credentials->v[i].value)
			return &credentials->v[i];
	return NULL;
}

static bool token_is_signed(const char *token, size_t n, const char *signature, unsigned bits,
			    const char *password)
{
	uint8_t mac[HASH_HMAC_MAX], given[HASH_HMAC_MAX];
	volatile uint8_t differs = 0;

	if (!bits ||
	    token_decode(signature, strlen(signature), given, sizeof(given)) != (int)(bits / 8))
		return false;
	hash_hmac(bits, password, strlen(password), token, n, mac);
	for (size_t i = 0; i < bits / 8; i++)
		differs |= mac[i] ^ given[i];
	return !differs;
}

bool http_token_check(const struct conf_map *credentials, const char *token, const char **ret_user)
{
	const char *claims_at = strchr(token, '.');
	const char *signature = claims_at ? strchr(claims_at + 1, '.') : NULL;
	const struct conf_pair *user;
	json_t *header, *claims;
	bool valid;

	if (!signature || strlen(token) > HTTP_TOKEN_MAX)
		return false;
	header = token_json(token, (size_t)(claims_at - token));
	claims = token_json(claims_at + 1, (size_t)(signature - claims_at - 1));
	user = token_user(credentials, claims);
	valid = user && token_time_fits(claims, "exp", false) &&
		token_time_fits(claims, "nbf", true) && token_time_fits(claims, "iat", true) &&
		token_is_signed(token, (size_t)(signature - token), signature + 1,
				token_bits(header), user->value);
	json_decref(header);
	json_decref(claims);
	if (valid)
		*ret_user = user->key;
	return valid;
}
