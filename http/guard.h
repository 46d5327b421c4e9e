/*
 * Access control based on request headers: passwords, tokens, and protection against cross-site
 * requests. Without this protection, the scripts of any web site could reach a peer on loopback
 * through its owner's browser.
 *
 * The functions keep no state, and any thread may call them.
 */
#pragma once

#include <stdbool.h>

#include "http/http_config.h"
#include "util/buf.h"
#include "util/conf.h"

/* The parts of a request that access control looks at. The strings are borrowed. */
struct http_head {
	/*
	 * @method and @target come from the request line. The others are the values of headers,
	 * or NULL if absent:
	 *  - @host, @origin, @authorization: the headers with these names.
	 *  - @fetch_site, @fetch_mode: Sec-Fetch-Site and Sec-Fetch-Mode.
	 *  - @agent, @language: User-Agent and Accept-Language.
	 *  - @own_page: X-Pinfs-Page, with which this peer's web page marks its requests.
	 */
	const char *method, *target, *host, *origin, *authorization, *fetch_site, *fetch_mode,
	    *agent, *language, *own_page;
	bool for_page; /* the path is below /web/, which only this peer's web page uses */
	bool distrusts_local_names; /* names such as nas.local count like public ones */
};

enum http_auth {
	HTTP_AUTH_OK,
	HTTP_AUTH_NONE,   /* no credentials, or unreadable ones */
	HTTP_AUTH_BASIC,  /* wrong name or password */
	HTTP_AUTH_BEARER, /* invalid token */
};

/* Checks the Authorization header, which may be NULL, against the configured users. Sets *ret_user
 * to the user's name, borrowed from @cfg. If no users are configured, returns HTTP_AUTH_OK with the
 * name "". */
enum http_auth http_guard_auth(const struct http_config *cfg, const char *authorization,
			       const char **ret_user);

/*
 * Protects against requests that the page of another site makes through a browser. Returns NULL if
 * the request is allowed, or a static message with the reason for refusing it.
 *
 * Against cross-site request forgery:
 *  - Another site may use a method other than GET, HEAD and OPTIONS only if the CORS settings allow
 *    its Origin and that method. If the request's path begins with /web/, another site may never
 *    use such a method.
 *  - A request without Origin is assumed to come from a program or from this peer's page, unless
 *    the header Sec-Fetch-Site reports another site.
 *
 * Against DNS rebinding, in which another site points its own host name at this peer:
 *  - If no password is configured, a browser must send a trusted Host header. Trusted are IP
 *    addresses, names outside public DNS such as nas.local, and the hosts in cors_allowed_origins.
 *    With head->distrusts_local_names, only the names of loopback remain of those outside public
 *    DNS.
 *  - As an exception, a request that has the header Sec-Fetch-Site needs no trusted Host. Browsers
 *    send that header only to HTTPS URLs and to loopback hosts such as localhost. Neither allows
 *    rebinding: this peer has no TLS certificate for the other site's name, and localhost is not
 *    that site's name.
 *  - Even GET /, which only loads this peer's web page, needs a trusted Host. A user who opens the
 *    page under an untrusted name thus gets an error at once, instead of a page on which the
 *    requests of the scripts fail.
 */
const char *http_guard_site(const struct http_config *cfg, const struct http_head *head);

/* The result of http_guard_site for a request that a password would make safe. */
extern const char http_guard_claimable_host[];

/* Returns whether the request comes from a page that anybody on the local network could have
 * served: no password is configured, and the page's host name has no dot, or ends in .local, .lan,
 * .internal or .home.arpa. Even where http_guard_site allows such a page, it must not get the
 * cluster secret. */
bool http_guard_is_claimable(const struct http_config *cfg, const struct http_head *head);

/* Returns whether the origin or pattern @allowed is limited to one host or domain. It is not if any
 * site can get a matching origin: "*", a wildcard that no domain follows, and "null", the origin of
 * sandboxed frames. */
bool http_guard_names_site(const char *allowed);

/* Returns whether @origin matches an entry of cors_allowed_origins. An entry may contain one
 * wildcard "*". If no password is configured, only entries that name a site count. */
bool http_guard_origin(const struct http_config *cfg, const char *origin);

/* Returns whether an entry of @list is "*", or equals the @n bytes at @text. Ignores case. */
bool http_guard_lists(const struct http_names *list, const char *text, size_t n);

/* Returns whether the CORS settings allow all header names in the comma-separated list @wanted. */
bool http_guard_headers(const struct http_config *cfg, const char *wanted);

/* Access tokens: JSON Web Tokens whose issuer is the user's name, and whose signing key is that
 * user's password. Source: RFC 7519; ipfs-cluster 1.1.6 api/common/api.go. */

#define HTTP_TOKEN_MAX 4096 /* maximum length of an accepted token in bytes */

/* Appends the access token of @user. The token is deterministic, and valid until the password
 * changes. Returns 0 or -errno. */
int http_token_make(const char *user, const char *password, struct buf *out);

/* Returns whether @token is valid for a user in @credentials, and if so, points *ret_user to that
 * user's name. Accepts the algorithms HS256, HS384 and HS512, and checks the claims exp, nbf and
 * iat. */
bool http_token_check(const struct conf_map *credentials, const char *token, const char **ret_user);
