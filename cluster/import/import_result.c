/* The report of the last or running import, and access to the last accepted dump. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/import/import_internal.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "net/host/host.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/rfc3339.h"

#define SILENT_NS (24 * 3600 * NS_PER_S)

static const char *const status_names[] = {
	[IMPORT_STATUS_NONE] = "none",       [IMPORT_STATUS_RECEIVING] = "receiving",
	[IMPORT_STATUS_RUNNING] = "running", [IMPORT_STATUS_DONE] = "done",
	[IMPORT_STATUS_FAILED] = "failed",
};

int cluster_import_file(struct cluster *cluster)
{
	int fd = open(path_in(cluster->opt.data_folder, "import.json").s, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int cluster_import_set_time(struct cluster *cluster, int64_t ns)
{
	int fd = cluster_import_file(cluster), r;

	if (fd < 0)
		return fd;
	r = path_set_mtime(fd, ns);
	close(fd);
	return r;
}

bool cluster_import_problem(struct cluster *cluster, bool check, struct import_result *ret)
{
	pthread_mutex_lock(&cluster->lock);
	*ret = cluster->imports->silent[check];
	pthread_mutex_unlock(&cluster->lock);
	return ret->status != IMPORT_STATUS_NONE && clock_now_ns() - ret->ended_ns < SILENT_NS;
}

static json_t *time_json(int64_t ns)
{
	struct buf text = BUF_INIT(0);
	json_t *ret = NULL;

	if (ns == 0)
		return json_null();
	if (rfc3339_format_ns(&text, ns) == 0)
		ret = json_stringn((const char *)text.data, text.len);
	buf_deinit(&text);
	return ret;
}

static json_t *names_json(const struct import_names *list)
{
	json_t *ret = json_array();

	for (const char *name = list->names, *end; ret && (end = strchr(name, '/')); name = end + 1)
		json_array_append_new(ret, json_stringn(name, (size_t)(end - name)));
	return ret;
}

/* Appends the warning @text, and the names of the folders that it is about. */
static void warn_of_folders(const char *text, const struct import_names *list, struct buf *out)
{
	const char *separator = ": ";
	uint64_t named = 0;

	buf_printf(out, "%s%s", out->len > 0 ? "; " : "", text);
	for (const char *name = list->names, *end; (end = strchr(name, '/'));
	     name = end + 1, named++) {
		buf_printf(out, "%s%.*s", separator, (int)(end - name), name);
		separator = ", ";
	}
	if (named < list->n)
		buf_printf(out, " and %llu more", (unsigned long long)(list->n - named));
}

static void warn_of_cluster(const struct import_result *result, struct buf *out)
{
	if (result->shortage.no_holder > 0)
		buf_printf(out,
			   "%spins that get no holder in this cluster, so that no machine fetches "
			   "them: %llu; after the import, run echo 1 > peers/repin",
			   out->len > 0 ? "; " : "",
			   (unsigned long long)result->shortage.no_holder);
	if (result->shortage.too_few > 0)
		buf_printf(out,
			   "%spins that get fewer holders than replication_factor_min: %llu; when "
			   "enough machines are up, run echo 1 > peers/repin",
			   out->len > 0 ? "; " : "", (unsigned long long)result->shortage.too_few);
	if (result->was_behind)
		buf_printf(
		    out,
		    "%shealth/ready was 0, so this peer may have lacked changes of other "
		    "peers, which can undo a part of the import; when it is 1, copy the dump "
		    "to state/check",
		    out->len > 0 ? "; " : "");
}

/* Options that a listing lacks are lost when it is imported. */
static json_t *warning_json(const struct import_result *result)
{
	struct buf text = BUF_INIT(0);
	json_t *ret;

	if (result->listed > 0)
		buf_printf(
		    &text,
		    "pins from a listing, which lacks replication factors, expiry, metadata or "
		    "other options: %llu got the defaults",
		    (unsigned long long)result->listed);
	if (result->counts.repeated > 0)
		buf_printf(&text,
			   "%sCIDs that the file has twice with different options: %llu; the last "
			   "entry counts",
			   text.len > 0 ? "; " : "", (unsigned long long)result->counts.repeated);
	if (result->counts.shortened > 0)
		buf_printf(&text,
			   "%spins that get an earlier expiry from this list: %llu; the method "
			   "\"add\" leaves existing pins as they are",
			   text.len > 0 ? "; " : "", (unsigned long long)result->counts.shortened);
	if (result->cut)
		buf_printf(&text,
			   "%sthe file may be incomplete: the pins behind its last one are missing",
			   text.len > 0 ? "; " : "");
	if (result->expired.n > 0)
		warn_of_folders(
		    "the dump has versions of folders in files/ that have expired or were "
		    "removed, so their content may be gone",
		    &result->expired, &text);
	if (result->deleted.n > 0) {
		warn_of_folders("the method \"add\" does not bring back these deleted folders",
				&result->deleted, &text);
		buf_printf(&text, "; to get one back, take a TIME from ls files/NAME~versions, and "
				  "run mv files/NAME~versions/TIME files/NAME");
	}
	warn_of_cluster(result, &text);
	ret = text.len > 0 ? json_stringn((const char *)text.data, text.len) : NULL;
	buf_deinit(&text);
	return ret;
}

static json_t *result_json(const struct import_result *result)
{
	const struct bulk_counts *counts = &result->counts;
	char head[CID_TEXT_MAX + 1];

	cid_format(&result->head, head);
	return json_pack(
	    "{ss ss ss* so so sI si si sI sI sI sI sI sI sI sI sI sI so* ss* sI sI ss* sI}",
	    "state", status_names[result->status], "method", result->method, "error",
	    result->error[0] ? result->error : NULL, "started", time_json(result->started_ns),
	    "ended", time_json(result->ended_ns), "milliseconds",
	    (json_int_t)((result->ended_ns > result->started_ns
			      ? result->ended_ns - result->started_ns
			      : 0) /
			 1000000),
	    "uid", result->uid == CLUSTER_NO_UID ? 0 : (int)result->uid, "pid", (int)result->pid,
	    "bytes", (json_int_t)result->bytes, "lines", (json_int_t)result->lines, "pins",
	    (json_int_t)result->pins, "added", (json_int_t)counts->added, "changed",
	    (json_int_t)counts->changed, "removed", (json_int_t)counts->removed, "unknown_keys",
	    (json_int_t)result->unknown_keys, "defaults_filled", (json_int_t)result->defaulted,
	    "indirect_skipped", (json_int_t)result->indirect, "unpinned_skipped",
	    (json_int_t)result->unpinned, "warning", warning_json(result), "backup",
	    result->backup[0] ? result->backup : NULL, "revision_before",
	    (json_int_t)counts->revision_before, "revision_after",
	    (json_int_t)counts->revision_after, "head", head[0] ? head : NULL, "height",
	    (json_int_t)result->height);
}

/* A pinset without folders of files/ has none of these keys. */
static void add_folders(const struct import_result *result, json_t *root)
{
	if (result->displaced > 0)
		json_object_set_new(root, "displaced", json_integer((json_int_t)result->displaced));
	if (result->set_back.n > 0)
		json_object_set_new(root, "folders_set_back", names_json(&result->set_back));
	if (result->expired.n > 0)
		json_object_set_new(root, "folders_expired", names_json(&result->expired));
}

/* ---- the histories of other peers ---- */

static void add_peer(json_t *peers, const struct peerid *peer)
{
	json_object_set_new(peers, peerid_text(peer).s, json_null());
}

static bool add_author(void *arg, const struct metric *metric)
{
	if (!metric->stranger)
		add_peer(arg, &metric->peer);
	return true;
}

struct trusted_list {
	struct cluster *cluster;
	struct buf peers;
};

static bool note_peer(void *arg, const struct peerid *peer, const struct multiaddr *addresses,
		      size_t n)
{
	struct trusted_list *list = arg;

	return !cluster_is_participant(list->cluster, peer) ||
	       buf_append(&list->peers, peer, sizeof(*peer)) == 0;
}

void import_note_peers(struct cluster *cluster)
{
	struct trusted_list list = { .cluster = cluster, .peers = BUF_INIT(0) };

	if (cluster->host)
		host_each_known(cluster->host, note_peer, &list);
	pthread_mutex_lock(&cluster->lock);
	buf_deinit(&cluster->imports->known);
	cluster->imports->known = list.peers;
	pthread_mutex_unlock(&cluster->lock);
}

/* The other trusted peers, also offline ones: those configured, and those seen since the start. */
static json_t *trusted_peers(struct cluster *cluster)
{
	const struct crdt_config *crdt = cluster->opt.crdt;
	json_t *peers = json_object();

	cluster_each_metric(cluster, MONITOR_PING, true, add_author, peers);
	for (size_t i = 0; crdt && i < crdt->trusted_peers.n; i++)
		add_peer(peers, &crdt->trusted_peers.v[i]);
	pthread_mutex_lock(&cluster->lock);
	for (size_t i = 0; i < cluster->imports->known.len; i += sizeof(struct peerid))
		add_peer(peers, (const void *)(cluster->imports->known.data + i));
	pthread_mutex_unlock(&cluster->lock);
	json_object_del(peers, peerid_text(&cluster->opt.self).s);
	return peers;
}

/* Adds peers_apart: trusted peers that still have another history, as after a replace; and
 * peers_unknown: trusted peers without an announcement of heads since this peer started. */
static void add_histories(struct cluster *cluster, json_t *root)
{
	json_t *peers = trusted_peers(cluster), *apart = json_array(), *unknown = json_array(),
	       *none;
	struct consensus_sync sync;
	const char *text;

	json_object_foreach (peers, text, none) {
		struct consensus_heads heads;
		struct peerid peer;
		bool in_step = true;

		if (peerid_parse(text, strlen(text), &peer, NULL) < 0)
			continue;
		if (!cluster_heads_of(cluster, &peer, &heads, &in_step))
			json_array_append_new(unknown, json_string(text));
		else if (!in_step)
			json_array_append_new(apart, json_string(text));
	}
	json_decref(peers);
	json_object_set_new(root, "peers_apart", apart);
	if (cluster_sync(cluster, &sync)) /* only crdt has heads */
		json_object_set(root, "peers_unknown", unknown);
	json_decref(unknown);
}

int import_write_result(struct cluster *cluster, const struct import_result *result,
			struct buf *out)
{
	json_t *root = result->status != IMPORT_STATUS_NONE
			   ? result_json(result)
			   : json_pack("{ss}", "state", status_names[result->status]);
	char *text;
	int r;

	if (root)
		add_folders(result, root);
	if (root && !result->check && result->status != IMPORT_STATUS_NONE)
		add_histories(cluster, root);
	text = root ? json_dumps(root, JSON_INDENT(4)) : NULL;
	json_decref(root);
	if (!text)
		return -ENOMEM;
	r = buf_str(out, text);
	if (r == 0)
		r = buf_byte(out, '\n');
	free(text);
	return r;
}

int cluster_import_result(struct cluster *cluster, bool check, struct buf *out)
{
	struct import_result result;

	pthread_mutex_lock(&cluster->lock);
	result = cluster->imports->results[check];
	pthread_mutex_unlock(&cluster->lock);
	return import_write_result(cluster, &result, out);
}

void import_problems(struct cluster *cluster, struct problems *problems)
{
	struct import_result result;

	for (int check = 0; check < 2; check++) {
		if (!cluster_import_problem(cluster, check, &result))
			continue;
		problems_add(problems, PROBLEM_DUMP_REFUSED,
			     fact_text("file", check ? "check" : "import"),
			     fact_time("time", result.ended_ns), fact_text("reason", result.error));
		problems_set_period(problems, result.ended_ns / NS_PER_MS,
				    result.ended_ns / NS_PER_MS);
	}
}
