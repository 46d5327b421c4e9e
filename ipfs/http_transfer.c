#include "ipfs/http_transfer.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "ipfs/http_guard.h"
#include "util/container.h"

#define STREAM_ERROR_HEADER "X-Stream-Error:"
#define RECEIVE_BUFFER 131072L     /* large enough to receive a block in a few reads */
#define UPLOAD_BUFFER (256L << 10) /* bytes of a body that curl sends at a time */

/* The idle timeout applies only to the server, so it is suspended while the transfer is paused. */
static void http_pause_req(struct http_req *req)
{
	req->paused = true;
	req->idle_due = HTTP_NEVER;
}

static size_t http_on_body(char *data, size_t size, size_t n, void *arg)
{
	struct http_req *req = arg;
	long code = 0;
	int ret;

	if (req->decided)
		return 0;
	if (n > req->body_left) {
		http_decide(req, -EFBIG);
		return 0;
	}
	req->body_left -= n;
	curl_easy_getinfo(req->easy, CURLINFO_RESPONSE_CODE, &code);
	ret = req->ops->body(req->arg, (int)code, data, n, &req->err);
	if (ret == -EAGAIN && req->forward.method) {
		req->body_left += n;
		http_pause_req(req);
		return CURL_WRITEFUNC_PAUSE;
	}
	if (ret < 0)
		http_decide(req, ret);
	return req->decided ? 0 : n;
}

static size_t transfer_on_header_line(char *line, size_t size, size_t n, void *arg)
{
	const size_t skip = sizeof(STREAM_ERROR_HEADER) - 1;
	struct http_req *req = arg;
	size_t from = skip, to = n;
	long code = 0;

	if (req->forward.header && !req->decided) {
		curl_easy_getinfo(req->easy, CURLINFO_RESPONSE_CODE, &code);
		req->forward.header(req->arg, (int)code, line, n);
	}
	if (n < skip || strncasecmp(line, STREAM_ERROR_HEADER, skip) != 0)
		return n;
	while (from < to && isspace((unsigned char)line[from]))
		from++;
	while (to > from && isspace((unsigned char)line[to - 1]))
		to--;
	snprintf(req->stream_error, sizeof(req->stream_error), "%.*s", (int)(to - from),
		 line + from);
	return n;
}

static bool transfer_set_protocols(CURL *easy)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK;
#else
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS,
				(long)(CURLPROTO_HTTP | CURLPROTO_HTTPS)) == CURLE_OK;
#endif
}

static size_t http_on_send(char *to, size_t size, size_t n, void *arg)
{
	struct http_req *req = arg;
	size_t left = req->file.n - req->sent;

	n = n < left ? n : left;
	memcpy(to, (const char *)req->file.p + req->sent, n);
	req->sent += n;
	return n;
}

/* Called when curl resends a request because a reused connection was closed. */
static int transfer_on_seek(void *arg, curl_off_t offset, int origin)
{
	struct http_req *req = arg;

	if (origin != SEEK_SET || offset < 0 || (size_t)offset > req->file.n)
		return CURL_SEEKFUNC_FAIL;
	req->sent = (size_t)offset;
	return CURL_SEEKFUNC_OK;
}

static bool transfer_set_form(struct http_req *req)
{
	curl_mimepart *part;

	req->form = curl_mime_init(req->easy);
	part = req->form ? curl_mime_addpart(req->form) : NULL;
	return part && curl_mime_name(part, "file") == CURLE_OK &&
	       curl_mime_filename(part, "file") == CURLE_OK &&
	       curl_mime_type(part, "application/octet-stream") == CURLE_OK &&
	       curl_mime_data_cb(part, (curl_off_t)req->file.n, http_on_send, transfer_on_seek,
				 NULL, req) == CURLE_OK &&
	       curl_easy_setopt(req->easy, CURLOPT_MIMEPOST, req->form) == CURLE_OK;
}

static size_t http_on_read(char *to, size_t size, size_t n, void *arg)
{
	struct http_req *req = arg;
	ssize_t got = req->decided ? -ECANCELED : req->forward.read(req->arg, to, size * n);

	if (got >= 0) {
		http_touch(req);
		return (size_t)got;
	}
	if (got == -EAGAIN) {
		http_pause_req(req);
		return CURL_READFUNC_PAUSE;
	}
	http_decide(req, (int)got);
	return CURL_READFUNC_ABORT;
}

static bool transfer_set_headers(struct http_req *req)
{
	/* Removes the headers that curl would add. After Expect, it would wait for a response. */
	static const char *const none[] = { "Expect:", "Accept:", "User-Agent:", NULL };
	const char *const own[] = { *req->http->authorization ? req->http->authorization : NULL,
				    NULL };
	const char *const *lists[] = { req->forward.method ? none : NULL, req->forward.headers,
				       own };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		for (const char *const *line = lists[i]; line && *line; line++) {
			struct curl_slist *longer = curl_slist_append(req->headers, *line);

			if (!longer)
				return false;
			req->headers = longer;
		}
	return !req->headers ||
	       curl_easy_setopt(req->easy, CURLOPT_HTTPHEADER, req->headers) == CURLE_OK;
}

/* Uses a new connection: if a reused one turned out to be closed, curl would repeat the request,
 * but the body can be read only once. */
static bool transfer_set_upload(struct http_req *req)
{
	CURL *easy = req->easy;

	return curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)req->forward.length) ==
		   CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_UPLOAD_BUFFERSIZE, UPLOAD_BUFFER) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_READFUNCTION, http_on_read) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_READDATA, req) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK;
}

static bool transfer_set_forward(struct http_req *req)
{
	bool head = strcmp(req->forward.method, "HEAD") == 0;
	bool ok;

	if (req->forward.length != 0)
		ok = transfer_set_upload(req);
	else
		ok = curl_easy_setopt(req->easy, head ? CURLOPT_NOBODY : CURLOPT_HTTPGET, 1L) ==
		     CURLE_OK;
	return ok && curl_easy_setopt(req->easy, CURLOPT_PATH_AS_IS, 1L) == CURLE_OK &&
	       curl_easy_setopt(req->easy, CURLOPT_CUSTOMREQUEST, req->forward.method) == CURLE_OK;
}

static bool transfer_set_body(struct http_req *req)
{
	if (req->forward.method)
		return transfer_set_forward(req);
	if (req->file.p)
		return transfer_set_form(req);
	return curl_easy_setopt(req->easy, CURLOPT_POST, 1L) == CURLE_OK &&
	       curl_easy_setopt(req->easy, CURLOPT_POSTFIELDS, "") == CURLE_OK &&
	       curl_easy_setopt(req->easy, CURLOPT_POSTFIELDSIZE, 0L) == CURLE_OK;
}

static bool transfer_set_route(const struct http_req *req)
{
	const struct http *http = req->http;

	return (!http->socket ||
		curl_easy_setopt(req->easy, CURLOPT_UNIX_SOCKET_PATH, http->socket) == CURLE_OK) &&
	       (!http->connect_to ||
		curl_easy_setopt(req->easy, CURLOPT_CONNECT_TO, http->connect_to) == CURLE_OK);
}

/* Applies the environment variables for CA certificates. Go programs, such as the reference, and
 * the curl program read them, but libcurl does not. */
static bool transfer_set_authorities(CURL *easy)
{
	const char *file = getenv("SSL_CERT_FILE"), *folder = getenv("SSL_CERT_DIR");

	return (!file || !*file || curl_easy_setopt(easy, CURLOPT_CAINFO, file) == CURLE_OK) &&
	       (!folder || !*folder || curl_easy_setopt(easy, CURLOPT_CAPATH, folder) == CURLE_OK);
}

static bool passes_guard(struct http_req *req)
{
	const int r = http_guard_check(&req->err);

	if (r < 0)
		http_decide(req, r);
	return r == 0;
}

#if LIBCURL_VERSION_NUM >= 0x075000
static int on_connected(void *arg, char *ip, char *local_ip, int port, int local_port)
{
	struct http_req *req = arg;
	long n_new = 1;

	curl_easy_getinfo(req->easy, CURLINFO_NUM_CONNECTS, &n_new);
	return n_new == 0 || passes_guard(req) ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

static bool transfer_set_guard(struct http_req *req)
{
	return curl_easy_setopt(req->easy, CURLOPT_PREREQFUNCTION, on_connected) == CURLE_OK &&
	       curl_easy_setopt(req->easy, CURLOPT_PREREQDATA, req) == CURLE_OK;
}
#else /* An older curl can ask only just before it connects. */
static int on_new_socket(void *arg, curl_socket_t fd, curlsocktype purpose)
{
	return passes_guard(arg) ? CURL_SOCKOPT_OK : CURL_SOCKOPT_ERROR;
}

static bool transfer_set_guard(struct http_req *req)
{
	return curl_easy_setopt(req->easy, CURLOPT_SOCKOPTFUNCTION, on_new_socket) == CURLE_OK &&
	       curl_easy_setopt(req->easy, CURLOPT_SOCKOPTDATA, req) == CURLE_OK;
}
#endif

bool http_transfer_set(struct http_req *req)
{
	CURL *easy = req->easy;

#if LIBCURL_VERSION_NUM >= 0x075700 /* so that a cancelled name lookup does not block */
	if (curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L) != CURLE_OK)
		return false;
#endif
	return transfer_set_protocols(easy) && transfer_set_authorities(easy) &&
	       transfer_set_guard(req) &&
	       curl_easy_setopt(easy, CURLOPT_URL, req->url) == CURLE_OK &&
	       transfer_set_route(req) && transfer_set_body(req) && transfer_set_headers(req) &&
	       curl_easy_setopt(easy, CURLOPT_USERAGENT, "pinfs/" PINFS_VERSION) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) ==
		   CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_HTTP09_ALLOWED, 0L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, RECEIVE_BUFFER) == CURLE_OK &&
	       /* Some calls wait for hours, and the other host may disappear meanwhile. */
	       curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L) == CURLE_OK &&
	       /* Ignores the proxy in the environment. */
	       curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, req->curl_error) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, http_on_body) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_WRITEDATA, req) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, transfer_on_header_line) ==
		   CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_HEADERDATA, req) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_PRIVATE, req) == CURLE_OK;
}

/* ---- errors ---- */

/* Bytes of a URL in error texts; a longer URL is truncated, so that the reason after it fits. */
#define URL_SHOWN 280

/* Returns the "host:port" of a URL that this client has built. */
static int http_error_authority(const char *url, const char **ret)
{
	const char *p = strstr(url, "://");

	*ret = p ? p + 3 : url;
	return (int)strcspn(*ret, "/");
}

static int http_error_no_host(const char *url, struct err *e)
{
	const char *host;

	/* The host is a name here, so the first colon precedes the port. */
	http_error_authority(url, &host);
	return err_set(e, -EHOSTUNREACH, "Post \"%.*s\": dial tcp: lookup %.*s: no such host",
		       URL_SHOWN, url, (int)strcspn(host, ":/"), host);
}

static int http_error_no_connection(CURL *easy, const char *url, struct err *e)
{
	const char *host;
	int n = http_error_authority(url, &host);
	char why[128];
	long os_error = 0;

	curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &os_error);
	if (os_error == 0)
		os_error = EHOSTUNREACH;
	snprintf(why, sizeof(why), "%s", strerror((int)os_error));
	if (isupper((unsigned char)why[0]) && !isupper((unsigned char)why[1])) /* as in Go */
		why[0] = (char)tolower((unsigned char)why[0]);
	return err_set(e, -(int)os_error, "Post \"%.*s\": dial tcp %.*s: connect: %s", URL_SHOWN,
		       url, n, host, why);
}

static int http_error_post(const char *url, int code, const char *why, struct err *e)
{
	return err_set(e, code, "Post \"%.*s\": %s", URL_SHOWN, url, why);
}

int http_error_curl(CURL *easy, CURLcode rc, const char *url, const char *detail, struct err *e)
{
	const char *why = detail[0] ? detail : curl_easy_strerror(rc);
	long os_error = 0;

	switch (rc) {
	case CURLE_OK:
		return 0;
	case CURLE_COULDNT_RESOLVE_HOST:
		return http_error_no_host(url, e);
	case CURLE_COULDNT_CONNECT:
		return http_error_no_connection(easy, url, e);
	case CURLE_OUT_OF_MEMORY:
		return http_error_post(url, -ENOMEM, "out of memory", e);
	case CURLE_OPERATION_TIMEDOUT:
		return http_error_post(url, -ETIMEDOUT, "i/o timeout", e);
	case CURLE_GOT_NOTHING:
		return http_error_post(url, -ECONNRESET, "EOF", e);
	case CURLE_PARTIAL_FILE:
		return http_error_post(url, -ECONNRESET, "unexpected EOF", e);
	case CURLE_SEND_ERROR:
	case CURLE_RECV_ERROR:
		curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &os_error);
		if (os_error == 0 &&
		    strstr(why, "chunk")) /* the connection works, but its data is invalid */
			return http_error_post(url, -EBADMSG, why, e);
		return http_error_post(url, -ECONNRESET,
				       os_error ? "connection reset by peer" : why, e);
	case CURLE_SSL_CONNECT_ERROR:
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_SSL_CIPHER:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_INVALIDCERTSTATUS:
	case CURLE_SSL_SHUTDOWN_FAILED:
		return http_error_post(url, -ECONNABORTED, why, e);
	case CURLE_WEIRD_SERVER_REPLY:
	case CURLE_UNSUPPORTED_PROTOCOL: /* no HTTP header; HTTP 0.9 is not supported */
		return http_error_post(url, -EBADMSG, "malformed HTTP response", e);
	default:
		return http_error_post(url, -EPROTO, why, e);
	}
}

int http_error_unsent(const char *url, struct err *e)
{
	return http_error_post(url, -EHOSTUNREACH, "dial tcp: i/o timeout", e);
}

void http_error_end(int status, const char *url, struct err *e)
{
	switch (status) {
	case -ECANCELED:
		err_set(e, status, "context canceled");
		break;
	case -ETIMEDOUT:
		http_error_post(url, status, "context deadline exceeded", e);
		break;
	case -EFBIG:
		http_error_post(url, status, "the response is too long", e);
		break;
	default:
		http_error_post(url, status, strerror(-status), e);
		break;
	}
}
