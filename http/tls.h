/*
 * Reads the certificate and the key of an HTTP interface from their files.
 *
 * The functions block and have no state, so any thread may call them.
 */
#pragma once

#include "http/http_config.h"
#include "util/buf.h"
#include "util/err.h"

#define HTTP_TLS_INVALID "ssl_cert_file and ssl_key_file are not a valid certificate and its key"

/* The texts of both files, each with a terminating zero. */
struct http_tls {
	struct buf key, certificate;
};

/* Reads the files that @config names. Relative paths start in @folder. The texts have no data if
 * the interface has no TLS. Returns 0 or -errno. Call http_tls_deinit also after a failure. */
int http_tls_read(const struct http_config *config, const char *folder, struct http_tls *tls,
		  struct err *e);

/* Wipes the key, and frees both texts. */
void http_tls_deinit(struct http_tls *tls);

/* Returns 0 if the interface has no TLS, or can use its files, and otherwise -errno. */
int http_tls_check(const struct http_config *config, const char *folder, struct err *e);
