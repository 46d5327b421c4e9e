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

int cluster_import_file(struct cluster *c)
{
	int fd = open(path_in(c->opt.data_folder, "import.json").s, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int cluster_import_set_time(struct cluster *c, int64_t ns)
{
	int fd = cluster_import_file(c), r;

	if (fd < 0)
		return fd;
	r = path_set_mtime(fd, ns);
	close(fd);
	return r;
}

bool cluster_import_problem(struct cluster *c, bool check, struct import_result *ret)
{
	pthread_mutex_lock(&c->lock);
	*ret = c->imports->silent[check];
	pthread_mutex_unlock(&c->lock);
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

	for (const char *p = list->names, *end; ret && (end = strchr(p, '/')); p = end + 1)
		json_array_append_new(ret, json_stringn(p, (size_t)(end - p)));
	return ret;
}

static void warn_of_expired(const struct import_names *list, struct buf *out)
{
	const char *separator = ": ";
	uint64_t named = 0;

	buf_printf(out,
		   "%sthe dump has versions of folders in files/ that have expired or were "
		   "removed, so their content may be gone",
		   out->len > 0 ? "; " : "");
	for (const char *p = list->names, *end; (end = strchr(p, '/')); p = end + 1, named++) {
		buf_printf(out, "%s%.*s", separator, (int)(end - p), p);
		separator = ", ";
	}
	if (named < list->n)
		buf_printf(out, " and %llu more", (unsigned long long)(list->n - named));
}

/* Options that a listing lacks are lost when it is imported. */
static json_t *warning_json(const struct import_result *r)
{
	struct buf b = BUF_INIT(0);
	json_t *ret;

	if (r->listed > 0)
		buf_printf(
		    &b,
		    "pins from a listing, which lacks replication factors, expiry, metadata or "
		    "other options: %llu got the defaults",
		    (unsigned long long)r->listed);
	if (r->counts.repeated > 0)
		buf_printf(&b,
			   "%sCIDs that the file has twice with different options: %llu; the last "
			   "entry counts",
			   b.len > 0 ? "; " : "", (unsigned long long)r->counts.repeated);
	if (r->cut)
		buf_printf(&b,
			   "%sthe file may be incomplete: the pins behind its last one are missing",
			   b.len > 0 ? "; " : "");
	if (r->expired.n > 0)
		warn_of_expired(&r->expired, &b);
	ret = b.len > 0 ? json_stringn((const char *)b.data, b.len) : NULL;
	buf_deinit(&b);
	return ret;
}

static json_t *result_json(const struct import_result *r)
{
	const struct bulk_counts *n = &r->counts;
	char head[CID_TEXT_MAX + 1];

	cid_format(&r->head, head);
	return json_pack(
	    "{ss ss ss* so so sI si si sI sI sI sI sI sI sI sI sI sI so* ss* sI sI ss* sI}",
	    "state", status_names[r->status], "method", r->method, "error",
	    r->error[0] ? r->error : NULL, "started", time_json(r->started_ns), "ended",
	    time_json(r->ended_ns), "milliseconds",
	    (json_int_t)((r->ended_ns > r->started_ns ? r->ended_ns - r->started_ns : 0) / 1000000),
	    "uid", r->uid == CLUSTER_NO_UID ? 0 : (int)r->uid, "pid", (int)r->pid, "bytes",
	    (json_int_t)r->bytes, "lines", (json_int_t)r->lines, "pins", (json_int_t)r->pins,
	    "added", (json_int_t)n->added, "changed", (json_int_t)n->changed, "removed",
	    (json_int_t)n->removed, "unknown_keys", (json_int_t)r->unknown_keys, "defaults_filled",
	    (json_int_t)r->defaulted, "indirect_skipped", (json_int_t)r->indirect,
	    "unpinned_skipped", (json_int_t)r->unpinned, "warning", warning_json(r), "backup",
	    r->backup[0] ? r->backup : NULL, "revision_before", (json_int_t)n->revision_before,
	    "revision_after", (json_int_t)n->revision_after, "head", head[0] ? head : NULL,
	    "height", (json_int_t)r->height);
}

/* A pinset without folders of files/ has none of these keys. */
static void add_folders(const struct import_result *r, json_t *root)
{
	if (r->displaced > 0)
		json_object_set_new(root, "displaced", json_integer((json_int_t)r->displaced));
	if (r->set_back.n > 0)
		json_object_set_new(root, "folders_set_back", names_json(&r->set_back));
	if (r->expired.n > 0)
		json_object_set_new(root, "folders_expired", names_json(&r->expired));
}

/* ---- the histories of other peers ---- */

static void add_peer(json_t *peers, const struct peerid *peer)
{
	json_object_set_new(peers, peerid_text(peer).s, json_null());
}

static bool add_author(void *arg, const struct metric *m)
{
	if (!m->stranger)
		add_peer(arg, &m->peer);
	return true;
}

struct noting {
	struct cluster *c;
	struct buf peers;
};

static bool note_peer(void *arg, const struct peerid *peer, const struct multiaddr *v, size_t n)
{
	struct noting *x = arg;

	return !cluster_is_participant(x->c, peer) ||
	       buf_append(&x->peers, peer, sizeof(*peer)) == 0;
}

void import_note_peers(struct cluster *c)
{
	struct noting x = { .c = c, .peers = BUF_INIT(0) };

	if (c->host)
		host_each_known(c->host, note_peer, &x);
	pthread_mutex_lock(&c->lock);
	buf_deinit(&c->imports->known);
	c->imports->known = x.peers;
	pthread_mutex_unlock(&c->lock);
}

/* The other trusted peers, also offline ones: those configured, and those seen since the start. */
static json_t *trusted_peers(struct cluster *c)
{
	const struct crdt_config *crdt = c->opt.crdt;
	json_t *peers = json_object();

	cluster_each_metric(c, MONITOR_PING, true, add_author, peers);
	for (size_t i = 0; crdt && i < crdt->trusted_peers.n; i++)
		add_peer(peers, &crdt->trusted_peers.v[i]);
	pthread_mutex_lock(&c->lock);
	for (size_t i = 0; i < c->imports->known.len; i += sizeof(struct peerid))
		add_peer(peers, (const void *)(c->imports->known.data + i));
	pthread_mutex_unlock(&c->lock);
	json_object_del(peers, peerid_text(&c->opt.self).s);
	return peers;
}

/* Adds peers_apart: trusted peers that still have another history, as after a replace; and
 * peers_unknown: trusted peers without an announcement of heads since this peer started. */
static void add_histories(struct cluster *c, json_t *root)
{
	json_t *peers = trusted_peers(c), *apart = json_array(), *unknown = json_array(), *none;
	struct consensus_sync sync;
	const char *text;

	json_object_foreach (peers, text, none) {
		struct consensus_heads heads;
		struct peerid peer;
		bool in_step = true;

		if (peerid_parse(text, strlen(text), &peer, NULL) < 0)
			continue;
		if (!cluster_heads_of(c, &peer, &heads, &in_step))
			json_array_append_new(unknown, json_string(text));
		else if (!in_step)
			json_array_append_new(apart, json_string(text));
	}
	json_decref(peers);
	json_object_set_new(root, "peers_apart", apart);
	if (cluster_sync(c, &sync)) /* only crdt has heads */
		json_object_set(root, "peers_unknown", unknown);
	json_decref(unknown);
}

int import_write_result(struct cluster *c, const struct import_result *r, struct buf *out)
{
	json_t *root = r->status != IMPORT_STATUS_NONE
			   ? result_json(r)
			   : json_pack("{ss}", "state", status_names[r->status]);
	char *text;
	int ret;

	if (root)
		add_folders(r, root);
	if (root && !r->check && r->status != IMPORT_STATUS_NONE)
		add_histories(c, root);
	text = root ? json_dumps(root, JSON_INDENT(4)) : NULL;
	json_decref(root);
	if (!text)
		return -ENOMEM;
	ret = buf_str(out, text);
	if (ret == 0)
		ret = buf_byte(out, '\n');
	free(text);
	return ret;
}

int cluster_import_result(struct cluster *c, bool check, struct buf *out)
{
	struct import_result r;

	pthread_mutex_lock(&c->lock);
	r = c->imports->results[check];
	pthread_mutex_unlock(&c->lock);
	return import_write_result(c, &r, out);
}
