/*
 * health/metrics/<name>.json: the valid metrics of a name, one per peer, and health/alerts.json:
 * expired metrics. Both have the format of `health metrics` and `health alerts` of
 * ipfs-cluster-ctl. Source: Metric and Alert of ipfs-cluster 1.1.6 (api/types.go).
 */
#include <errno.h>
#include <string.h>

#include "archive/archive.h"
#include "cluster/context/cluster_config.h"
#include "cluster/context/options.h"
#include "cluster/members/members_json.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "cluster/shown.h"
#include "fs/ops/views.h"
#include "types/hash.h"
#include "util/conf.h"

/* ---- names; metrics whose names give the same file name share a file ---- */

/* A peer that constructs a collision only hides its own metric. */
static uint64_t serial_of(const char *file)
{
	return hash_keyed(0, file, strlen(file)) & NODE_SERIAL_MASK;
}

/* Calls @fn for each name of a metric. Those that this peer publishes exist from the start; a
 * lifetime of 0 means that the peer does not publish the metric. */
static void each_name(struct fs *fs, bool (*fn)(void *arg, const char *name), void *arg)
{
	const struct informer_config *cfg = cluster_options(fs->cluster)->informer;
	char tag[256];
	bool go_on = fn(arg, MONITOR_PING) &&
		     (cfg->disk_ttl_ms <= 0 || fn(arg, cfg->disk_metric)) &&
		     (cfg->pinqueue_ttl_ms <= 0 || fn(arg, "pinqueue")) &&
		     (cfg->numpin_ttl_ms <= 0 || fn(arg, "numpin"));

	for (size_t i = 0; go_on && cfg->tags_ttl_ms > 0 && i < cfg->tags.n; i++) {
		snprintf(tag, sizeof(tag), "tag:%s", cfg->tags.v[i].key);
		go_on = fn(arg, tag);
	}
	if (go_on)
		cluster_each_metric_name(fs->cluster, fn, arg);
}

struct search {
	uint64_t serial;  /* the serial to find, or the last one returned */
	bool next;        /* finds the next higher serial */
	uint64_t found;   /* 0: none */
	char file[256];   /* file name of the found serial */
	struct buf names; /* all metric names with this serial, each terminated by a zero */
};

static bool visit(void *arg, const char *name)
{
	struct search *search = arg;
	char file[256];
	uint64_t serial;

	snprintf(file, sizeof(file), "%.240s.json", name);
	for (char *p = file; *p; p++)
		if (*p == '/' || (unsigned char)*p < ' ')
			*p = '_';
	serial = serial_of(file);
	if (search->next ? serial <= search->serial || (search->found && serial >= search->found)
			 : serial != search->serial)
		return true;
	search->found = serial;
	memcpy(search->file, file, sizeof(file));
	/* A name that this peer publishes appears a second time, from the monitor. */
	if (search->next ||
	    (search->names.len > 0 && strcmp((const char *)search->names.data, name) == 0))
		return true;
	return buf_append(&search->names, name, strlen(name) + 1) == 0;
}

/* ---- the files ---- */

static bool add_metric(void *arg, const struct metric *metric)
{
	return json_array_append_new(arg, cluster_metric_json(metric)) == 0;
}

static int render_metric(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct search search = { .serial = node_serial(ino) };
	json_t *list = json_array();

	each_name(call->fs, visit, &search);
	for (size_t at = 0; at < search.names.len;) {
		const char *name = (const char *)search.names.data + at;

		cluster_each_metric(call->fs->cluster, name, false, add_metric, list);
		at += strlen(name) + 1;
	}
	buf_deinit(&search.names);
	if (search.found == 0) {
		json_decref(list);
		return -ESTALE;
	}
	return text_json_new(out, list);
}

static void path_metric(struct call *call, uint64_t ino)
{
	struct search search = { .serial = node_serial(ino) };

	each_name(call->fs, visit, &search);
	buf_deinit(&search.names);
	call_set_path(call, fixed_id(FIXED_METRICS), search.file);
}
TEXT_OPS(metric, .path = path_metric);

/* ---- alerts ---- */

static int render_alerts(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	return text_json_new(out, cluster_alerts_json(call->fs->cluster, ret_mtime_ns));
}
TEXT_OPS(alerts);

/* ---- health/pinfs.prom, for the textfile collector of node_exporter ---- */

static int render_prom(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct problems problems = { .n = 0 };
	bool ready;
	int r = fs_health(call->fs, &ready, &problems);

	if (r == 0)
		r = call_view(call);
	if (r == 0)
		r = cluster_write_prometheus(call->fs->cluster, call->txn, ready, &problems, out);
	problems_deinit(&problems);
	return r < 0 ? r : archive_write_prometheus(call->fs->opt.archive, out);
}
TEXT_OPS(prom);

/* ---- the folder ---- */

static int metric_entry(struct call *call, const char *file, struct node_entry *ret)
{
	uint64_t serial = serial_of(file);

	node_entry_set(ret, file, serial, 0);
	return text_attr(call, node_id(KIND_METRIC, serial), &ret->st);
}

static int lookup_metrics(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	struct search search = { .serial = serial_of(name) };

	each_name(call->fs, visit, &search);
	buf_deinit(&search.names);
	return search.found && strcmp(search.file, name) == 0 ? metric_entry(call, name, ret)
							      : -ENOENT;
}

static int next_metrics(struct call *call, uint64_t dir, struct node_list *list,
			struct node_entry *ret)
{
	struct search search = { .serial = list->cookie, .next = true };

	each_name(call->fs, visit, &search);
	return search.found ? metric_entry(call, search.file, ret) : -ENOENT;
}

const struct node_ops ops_metrics = {
	.attr = fixed_attr,
	.lookup = lookup_metrics,
	.next = next_metrics,
};
