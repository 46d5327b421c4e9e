/*
 * The sections api.restapi, api.pinsvcapi, api.ipfsproxy and observations.metrics of service.json.
 * daemon/config fills and frees the structs. They do not change afterwards, so any thread may read
 * them.
 *
 * Source: ipfs-cluster 1.1.6 api/common/config.go, api/ipfsproxy/config.go.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "util/conf.h"

/* An array of addresses. Its layout must match struct conf_list, the generic list type of the
 * configuration parser. */
struct http_addresses {
	struct multiaddr *v;
	size_t n;
};

/* An array of strings. Its layout must match struct conf_list too. */
struct http_names {
	char **v;
	size_t n;
};

/* The settings of one HTTP interface. The IPFS proxy uses no passwords, TLS or CORS. */
struct http_config {
	bool enabled; /* service.json has a section for this interface */
	struct http_addresses listen;
	char *ssl_cert_file, *ssl_key_file; /* relative to the configuration folder; "": no TLS */
	int64_t read_timeout_ms, read_header_timeout_ms, write_timeout_ms; /* 0: no limit */
	int64_t idle_timeout_ms;
	int64_t max_header_bytes;
	struct conf_map credentials; /* maps user names to passwords; empty: no authentication */
	char *log_file;              /* path of the access log; "": use the program's log */
	/* Extra headers for JSON replies, as a map from names to values. A header with several
	 * values occurs in the map once for each value. */
	struct conf_map headers;
	struct http_names cors_origins, cors_methods, cors_headers, cors_exposed;
	bool cors_credentials;
	int64_t cors_max_age_ms;

	/* The remaining settings apply only to the IPFS proxy. */
	struct multiaddr node; /* address of Kubo's RPC API */
	bool node_https;
	/* The proxy requests @extract_path from Kubo, and copies the response headers that
	 * @extract_headers names into the replies that it generates itself. */
	struct http_names extract_headers;
	char *extract_path;
};

/* Section observations.metrics. */
struct http_metrics_config {
	/* The settings for the HTTP server. They are derived from @enabled and @endpoint when
	 * the section is validated. */
	struct http_config http;
	bool enabled;
	struct multiaddr endpoint;
};
