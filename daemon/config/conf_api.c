/*
 * The HTTP interfaces (http/), and the reference's observations.
 */
#include "daemon/config/conf_tables.h"

#include <limits.h>

static const struct conf_range header_bytes = { 4096, INT64_MAX, ">= 4096" };

#define EXPOSED                                                                                    \
	"[\"Content-Type\", \"X-Stream-Output\", \"X-Chunked-Output\", \"X-Content-Length\"]"

#define LIMITS(idle)                                                                               \
	FIELD("read_timeout", CONF_DURATION, 0, http_config, read_timeout_ms,                      \
	      .range = &conf_not_negative),                                                        \
	    FIELD("read_header_timeout", CONF_DURATION, 0, http_config, read_header_timeout_ms,    \
		  .range = &conf_not_negative, .def = "\"5s\""),                                   \
	    FIELD("write_timeout", CONF_DURATION, 0, http_config, write_timeout_ms,                \
		  .range = &conf_not_negative),                                                    \
	    FIELD("idle_timeout", CONF_DURATION, 0, http_config, idle_timeout_ms,                  \
		  .range = &conf_not_negative, .def = idle),                                       \
	    FIELD("max_header_bytes", CONF_INT64, CONF_ZERO_DEFAULT, http_config,                  \
		  max_header_bytes, .range = &header_bytes, .def = "4096")

#define API_KEYS(address)                                                                          \
	{                                                                                          \
		FIELD("http_listen_multiaddress", CONF_VALUES,                                     \
		      CONF_ONE_OR_MANY | CONF_ZERO_DEFAULT, http_config, listen,                   \
		      .codec = &conf_multiaddr, .def = address),                                   \
		    FIELD("ssl_cert_file", CONF_STRING, CONF_OPTIONAL, http_config,                \
			  ssl_cert_file),                                                          \
		    FIELD("ssl_key_file", CONF_STRING, CONF_OPTIONAL, http_config, ssl_key_file),  \
		    LIMITS("\"2m0s\""),                                                            \
		    KEY("libp2p_listen_multiaddress", CONF_VALUES,                                 \
			CONF_ONE_OR_MANY | CONF_OPTIONAL | CONF_IDLE, .codec = &conf_multiaddr),   \
		    KEY("id", CONF_VALUE, CONF_OPTIONAL | CONF_IDLE, .codec = &conf_peerid),       \
		    KEY("private_key", CONF_STRING, CONF_OPTIONAL | CONF_SECRET | CONF_IDLE),      \
		    FIELD("basic_auth_credentials", CONF_MAP, CONF_SECRET | CONF_NOT_EMPTY,        \
			  http_config, credentials),                                               \
		    FIELD("http_log_file", CONF_STRING, 0, http_config, log_file),                 \
		    FIELD("headers", CONF_LISTS, CONF_ZERO, http_config, headers, .def = "{}"),    \
		    FIELD("cors_allowed_origins", CONF_STRINGS, 0, http_config, cors_origins),     \
		    FIELD("cors_allowed_methods", CONF_STRINGS, 0, http_config, cors_methods,      \
			  .def = "[\"GET\"]"),                                                     \
		    FIELD("cors_allowed_headers", CONF_STRINGS, 0, http_config, cors_headers),     \
		    FIELD("cors_exposed_headers", CONF_STRINGS, CONF_ZERO, http_config,            \
			  cors_exposed, .def = EXPOSED),                                           \
		    FIELD("cors_allow_credentials", CONF_BOOL, CONF_ZERO, http_config,             \
			  cors_credentials, .def = "true"),                                        \
		    FIELD("cors_max_age", CONF_DURATION, 0, http_config, cors_max_age_ms,          \
			  .range = &conf_not_negative),                                            \
		    NO_MORE_KEYS,                                                                  \
	}

static const struct conf_key restapi_keys[] = API_KEYS("\"/ip4/127.0.0.1/tcp/9094\"");
static const struct conf_key pinsvcapi_keys[] = API_KEYS("\"/ip4/127.0.0.1/tcp/9097\"");

const struct conf_section conf_restapi = { "api.restapi", "CLUSTER_RESTAPI", restapi_keys, NULL };
const struct conf_section conf_pinsvcapi = { "api.pinsvcapi", "CLUSTER_PINSVCAPI", pinsvcapi_keys,
					     NULL };

static const struct conf_key ipfsproxy_keys[] = {
	FIELD("listen_multiaddress", CONF_VALUES, CONF_ONE_OR_MANY | CONF_ZERO_DEFAULT, http_config,
	      listen, .codec = &conf_multiaddr, .def = "\"/ip4/127.0.0.1/tcp/9095\""),
	FIELD("node_multiaddress", CONF_VALUE, CONF_ZERO_DEFAULT, http_config, node,
	      .codec = &conf_multiaddr, .def = "\"/ip4/127.0.0.1/tcp/5001\""),
	FIELD("node_https", CONF_BOOL, CONF_OPTIONAL, http_config, node_https),
	FIELD("log_file", CONF_STRING, 0, http_config, log_file),
	LIMITS("\"1m0s\""),
	FIELD("extract_headers_extra", CONF_STRINGS, CONF_OPTIONAL, http_config, extract_headers),
	FIELD("extract_headers_path", CONF_STRING, CONF_OPTIONAL | CONF_ZERO_DEFAULT, http_config,
	      extract_path, .def = "\"/api/v0/version\""),
	/* Always up to date: Kubo is asked each time. */
	KEY("extract_headers_ttl", CONF_DURATION, CONF_OPTIONAL, .range = &conf_not_negative,
	    .def = "\"5m0s\""),
	NO_MORE_KEYS,
};

const struct conf_section conf_ipfsproxy = { "api.ipfsproxy", "CLUSTER_IPFSPROXY", ipfsproxy_keys,
					     NULL };

static const struct conf_key metrics_keys[] = {
	FIELD("enable_stats", CONF_BOOL, CONF_ZERO, http_metrics_config, enabled),
	FIELD("prometheus_endpoint", CONF_VALUE, CONF_NOT_EMPTY, http_metrics_config, endpoint,
	      .codec = &conf_multiaddr, .def = "\"/ip4/127.0.0.1/tcp/8888\""),
	KEY("reporting_interval", CONF_DURATION, 0, .def = "\"30s\""),
	NO_MORE_KEYS,
};

/* The limits of the other interfaces: the section has none of its own. */
static int metrics_check(void *conf, struct err *e)
{
	struct http_metrics_config *c = conf;

	(void)e;
	c->http = (struct http_config){
		.enabled = c->enabled,
		.listen = { &c->endpoint, 1 },
		.read_header_timeout_ms = 5000,
		.idle_timeout_ms = 120000,
		.max_header_bytes = 4096,
	};
	return 0;
}

const struct conf_section conf_metrics = { "observations.metrics", "CLUSTER_METRICS", metrics_keys,
					   metrics_check };

static const struct conf_key tracing_keys[] = {
	KEY("enable_tracing", CONF_BOOL, CONF_ZERO | CONF_IDLE),
	KEY("jaeger_agent_endpoint", CONF_VALUE, CONF_NOT_EMPTY, .codec = &conf_multiaddr,
	    .def = "\"/ip4/0.0.0.0/udp/6831\""),
	KEY("sampling_prob", CONF_DOUBLE, CONF_ZERO, .def = "0.3"),
	KEY("service_name", CONF_STRING, CONF_ZERO, .def = "\"cluster-daemon\""),
	NO_MORE_KEYS,
};

const struct conf_section conf_tracing = { "observations.tracing", "CLUSTER_TRACING", tracing_keys,
					   NULL };
