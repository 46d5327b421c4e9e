/*
 * GET /metrics for Prometheus, at prometheus_endpoint in section observations.metrics. Source:
 * ipfs-cluster 1.1.6 observations/setup.go; format 0.0.4 of Prometheus.
 */

#include "archive/archive.h"
#include "cluster/context/options.h"
#include "cluster/shown.h"
#include "http/internal.h"

#define PROMETHEUS_TEXT "text/plain; version=0.0.4; charset=utf-8"

static int metrics_write(struct http_request *rq, struct buf *out)
{
	const struct http_front_options *opt = &rq->front->opt;
	struct problems problems = { .n = 0 };
	struct store_txn *txn;
	bool ready;
	int r = opt->health(opt->arg, &ready, &problems);

	if (r == 0)
		r = store_read(cluster_store(rq->cluster), &txn);
	if (r == 0) {
		r = cluster_write_prometheus(rq->cluster, txn, ready, &problems, out);
		store_read_end(txn);
	}
	problems_deinit(&problems);
	return r < 0 ? r : archive_write_prometheus(opt->archive, out);
}

static void metrics_get(struct http_request *rq)
{
	struct buf body = BUF_INIT(0);
	int r = metrics_write(rq, &body);

	if (r < 0)
		http_fail_with(rq, r, NULL);
	else
		http_reply_raw(rq, 200, PROMETHEUS_TEXT, &body);
	buf_deinit(&body);
}

static const struct http_route routes[] = {
	{ "GET", "/metrics?*", metrics_get },
	{ NULL },
};

static int metrics_write_error(struct buf *out, unsigned status, const char *text)
{
	return buf_printf(out, "%u %s\n", status, text);
}

const struct http_interface http_metrics = {
	.section = "observations.metrics",
	.routes = routes,
	.write_error = metrics_write_error,
	.error_type = "text/plain; charset=utf-8",
	.is_public = true,
};
