/* health/ready and health/problems: whether the peer works, and if not, what to do. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/import/import.h"
#include "cluster/members/link_view.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "cluster/members/privacy.h"
#include "cluster/members/space.h"
#include "cluster/pins/damaged.h"
#include "cluster/pins/expiry.h"
#include "cluster/replicas/handover.h"
#include "cluster/replicas/no_copies_self.h"
#include "cluster/replicas/replicas.h"
#include "cluster/safety/catch_up.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/dumps.h"
#include "cluster/tracker/tracker.h"
#include "content/content.h"
#include "folders/folders.h"
#include "fs/ops/views.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/program.h"
#include "util/quote.h"

#define OTHER_SECRET_NS (10 * 60 * NS_PER_S) /* how long a wrong secret is reported */
/* clock differences are reported only if the ping is not older */
#define SKEW_RECENT_NS (2 * 60 * NS_PER_S)
#define PING_LONG_NS (2 * 60 * NS_PER_S) /* a ping that is valid for less is normal */
/* a shorter time than this many of our monitor_ping_interval is not reported */
#define PING_LONG_INTERVALS 8
/* free bytes on the disk of the data folder below which a problem is reported */
#define DISK_LOW (256ull << 20)
#define ERRORS_SEARCHED 5000 /* pins in error among which a full disk of Kubo is searched */
#define MAP_NEARLY 16        /* report data.mdb when less than 1/16 of its maximum size is left */

/* ---- ready ---- */

static bool is_ready(struct fs *fs)
{
	return !cluster_options(fs->cluster)->offline && !fs->opt.read_only &&
	       store_writable(fs->store) == 0 && !atomic_load(&fs->frozen) &&
	       cluster_complete(fs->cluster, NULL) == 0 && cluster_caught_up(fs->cluster) &&
	       cluster_blocked(fs->cluster, NULL) == 0;
}

static int render_ready(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	return buf_str(out, is_ready(call->fs) ? "1\n" : "0\n");
}
TEXT_OPS(ready);

/* ---- problems ---- */

/* Adds a line that ends with text from outside, which is quoted. */
static int add_line(struct buf *out, const char *before, const char *words)
{
	int r = buf_str(out, before);

	if (r == 0)
		r = quote_append(out, words);
	return r < 0 ? r : buf_byte(out, '\n');
}

static int kubo_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct tracker_kubo kubo = { 0 };
	char line[STATUS_ERROR_MAX + 192 + PROGRAM_COMMAND_MAX];

	if (!view_kubo(fs, &kubo) || !kubo.asked)
		return 0;
	if (!kubo.up) {
		snprintf(
		    line, sizeof(line),
		    "%s (since %s). Kubo is the IPFS node that stores the content: to start or "
		    "install it, run %s%s",
		    kubo.error, view_time(kubo.since_ns).s, program_kubo_command(),
		    program_started_by_run() ? "" : ", or start pinfs with ./run");
		return add_line(out, "Kubo does not answer, pins stay queued: ", line);
	}
	if (kubo.repo_ns && kubo.repo.storage_max > 0 &&
	    kubo.repo.repo_size >= kubo.repo.storage_max)
		return buf_printf(
		    out,
		    "Kubo's repository is full: %llu of %llu bytes; write to ipfs/gc, "
		    "or raise Datastore.StorageMax\n",
		    (unsigned long long)kubo.repo.repo_size,
		    (unsigned long long)kubo.repo.storage_max);
	return 0;
}

static int block_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct tracker *tracker = cluster_tracker(fs->cluster);
	int r = tracker_disk_problems(out);

	if (r == 0)
		r = damaged_problems(fs->store, out);
	if (r == 0 && tracker)
		r = tracker_scrub_problems(tracker, out);
	return r == 0 && tracker ? tracker_gc_problems(tracker, out) : r;
}

static int disk_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	uint64_t free_bytes, used, limit = store_limit(fs->store);
	struct err why = { 0 };
	int refusal = store_explain_refusal(fs->store, &why);
	int r = refusal < 0 ? add_line(out, "", why.msg) : 0;

	if (r < 0 || store_space(fs->store, &free_bytes, &used) < 0)
		return r;
	if (free_bytes < DISK_LOW)
		r = buf_printf(out,
			       "the disk of the data folder is nearly full: %llu MiB are free\n",
			       (unsigned long long)(free_bytes >> 20));
	/* The file must fit into the address space as a whole. */
	if (r == 0 && used >= limit / MAP_NEARLY * (MAP_NEARLY - 1) && refusal != -EFBIG)
		r = buf_printf(
		    out, "data.mdb has reached %llu of at most %llu MiB: " STORE_GROW_HELP "\n",
		    (unsigned long long)(used >> 20), (unsigned long long)(limit >> 20));
	return r;
}

/* Without a secret, any host that can reach this peer can join the cluster. */
static int secret_problems(struct fs *fs, struct buf *out)
{
	const struct cluster_options *opt = cluster_options(fs->cluster);

	if (opt->offline || opt->config->has_secret)
		return 0;
	return buf_str(out,
		       "cluster.secret is empty: any machine that can reach this peer can join "
		       "the cluster; set the same secret in service.json on every peer\n");
}

static int process_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	const struct fs_source *source = &fs->opt.source;
	char progress[CATCH_UP_TEXT_MAX];
	struct err why = { 0 };
	int r;

	cluster_complete(fs->cluster, &why);
	r = why.code ? buf_printf(out, "%s\n", why.msg) : 0;
	/* The message of a new peer already contains the progress. */
	if (r == 0 && (!why.code || cluster_store_missing(fs->cluster)) &&
	    catch_up_describe(fs->cluster, progress))
		r = buf_printf(out, "%s\n", progress);
	if (r == 0 && source->problems)
		r = source->problems(source->arg, out);
	return r < 0 ? r : secret_problems(fs, out);
}

/* Whether a pin failed because of Kubo's disk. Small ones may still succeed. */
static bool is_kubo_full(struct fs *fs)
{
	struct status_place place = { 0 };
	struct status_row row;
	struct store_txn *txn;
	bool found = false;

	if (store_read(fs->store, &txn) < 0)
		return false;
	for (int i = 0; !found && i < ERRORS_SEARCHED; i++) {
		if (status_next(txn, STATUS_PIN_ERROR, &place) < 0)
			break;
		found = status_get(txn, place.serial, &row) == 0 &&
			status_failure(&row) == FAULT_DISK_FULL;
	}
	store_read_end(txn);
	return found;
}

static int pin_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	const uint32_t set = status_set("error", strlen("error"));
	uint64_t n = 0;
	int r = 0;

	for (unsigned s = 0; s < STATUS_NR; s++)
		if (set & 1u << s)
			n += info->by_status[s];
	if (cluster_tracker(fs->cluster))
		r = tracker_room_problems(cluster_tracker(fs->cluster), out);
	if (r == 0 && is_kubo_full(fs))
		r = buf_str(out,
			    "Kubo's disk is full, so pins fail: free space on that disk, then "
			    "restart Kubo, which may not write before; the pins are retried\n");
	return r < 0 || n == 0 ? r
			       : buf_printf(out, "pins in error: %llu; see status/errors\n",
					    (unsigned long long)n);
}

/* ---- copies ---- */

/* Adds the missing peers: "; down or unknown: 12D3... and 2 more". */
static int add_missing_peers(const struct cluster_replicas *replicas, struct buf *out)
{
	int r;

	if (replicas->n_gone == 0)
		return 0;
	r = buf_printf(out, "; down or unknown: %s", peerid_text(&replicas->gone[0].peer).s);
	if (r == 0 && replicas->more_gone)
		r = buf_str(out, " and many more");
	else if (r == 0 && replicas->n_gone > 1)
		r = buf_printf(out, " and %zu more", replicas->n_gone - 1);
	return r;
}

/* Reports pins whose content may be lost with the next failures of peers. */
static int replica_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct cluster_replicas replicas;
	const char *way = "start these peers, or reallocate the pins: echo 1 > peers/repin";
	int r;

	if (!cluster_replicas(fs->cluster, &replicas) || replicas.lacking == 0)
		return 0;
	if (replicas.too_few == replicas.lacking)
		way = "there are not enough live peers to pin them: start or add peers";
	else if (replicas.automatic && !replicas.cut_off)
		way = "they are being reallocated";
	else if (replicas.n_gone == 0)
		way = "to reallocate them: echo 1 > peers/repin";
	r = buf_printf(out, "pins with fewer live copies than replication_factor_min: %" PRIu64,
		       replicas.lacking);
	if (r == 0)
		r = add_missing_peers(&replicas, out);
	return r < 0 ? r : buf_printf(out, "; %s\n", way);
}

/* Reports copies kept for other peers that did not pin them in the expected time. */
static int kept_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct cluster_kept kept;
	int r = no_copies_problems(fs->cluster, out);

	cluster_kept(fs->cluster, &kept);
	if (r == 0 && kept.refused > 0) {
		r = buf_printf(
		    out,
		    "copies kept in Kubo because the peers they are allocated to do not trust this "
		    "peer, and refuse to report whether they have pinned them: %" PRIu64
		    ", for instance by %s; add %s to trusted_peers there, or check ipfs/kept and "
		    "write its CIDs to ipfs/release\n",
		    kept.refused, peerid_text(&kept.refusing).s,
		    peerid_text(&cluster_options(fs->cluster)->self).s);
	}
	if (r == 0 && kept.late > 0)
		r = buf_printf(out,
			       "copies kept in Kubo for a long time because the peers they are "
			       "allocated to have not pinned them yet: %" PRIu64
			       "; see ipfs/kept, and status/<cid>.json for the reason\n",
			       kept.late);
	return r;
}

static int files_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct content *content = folders_content(fs->folders);
	const int r = content ? content_offline_problems(content, out) : 0;

	return r < 0 ? r : folders_problems(fs->folders, out);
}

static int peer_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct err e = { 0 };
	int r = 0;

	if (cluster_options(fs->cluster)->offline)
		r = buf_str(
		    out,
		    "offline (option offline): this peer contacts neither Kubo nor other peers\n");
	else if (cluster_blocked(fs->cluster, &e) < 0)
		r = add_line(out, "pins cannot be changed: ", e.msg);
	if (r == 0 && cluster_refuses_removals(fs->cluster, &e) < 0)
		r = add_line(out, "a mass removal was refused: ", e.msg);
	return r < 0 ? r : cluster_member_problems(fs->cluster, out);
}

/* Reports refused dumps of which no program was told, as after "gzip -dc FILE > state/import" in
 * sh. */
static int import_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	char before[200];
	int r = 0;

	for (int check = 0; check < 2 && r == 0; check++) {
		struct import_result result;

		if (!cluster_import_problem(fs->cluster, check, &result))
			continue;
		snprintf(before, sizeof(before),
			 "the dump written to state/%s at %s was refused, but the command may have "
			 "ended without an error; repeat it when this is corrected: ",
			 check ? "check" : "import", view_time(result.ended_ns).s);
		r = add_line(out, before, result.error);
	}
	return r;
}

static bool count_away(void *arg, const struct metric *metric)
{
	++*(size_t *)arg;
	return true;
}

/* Adds the ports that do not answer: ", and that no firewall blocks 12D3... at 10.1.0.2:9096". */
static int add_unreached(struct fs *fs, struct buf *out)
{
	struct buf all = BUF_INIT(0);
	int r = cluster_list_unreached(fs->cluster, &all);
	const struct cluster_unreached *entries = (const void *)all.data;
	const size_t n = all.len / sizeof(*entries);

	for (size_t i = 0; r == 0 && i < n && i < CLUSTER_NAMED_MAX; i++)
		r = buf_printf(out, "%s %s at %s", i == 0 ? ", and that no firewall blocks" : ",",
			       peerid_text(&entries[i].peer).s, entries[i].place);
	if (r == 0 && n > CLUSTER_NAMED_MAX)
		r = buf_str(out, " and the others in peers/list");
	buf_deinit(&all);
	return r;
}

static int network_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct cluster_network net;
	size_t away = 0;
	int r = 0;

	if (!cluster_network(fs->cluster, &net))
		return 0;
	cluster_each_metric(fs->cluster, MONITOR_AWAY, false, count_away, &away);
	if (net.announced == 0 && (net.trusted_connected == 0 || link_view_is_apart(fs->cluster)))
		r = buf_str(out, "not listening on any address: other peers cannot connect to this "
				 "one; correct cluster.listen_multiaddress\n");
	/* If other peers are connected, those with a different secret belong to another cluster.
	 * So they do if this peer has pins and knows no others. */
	if (r == 0 && net.connected == 0 && (net.trusted_known > 0 || info->pins == 0) &&
	    net.other_secret_ns > clock_now_ns() - OTHER_SECRET_NS)
		r = buf_printf(out,
			       "connections failed, probably because the secrets differ: %" PRIu64
			       " since the start, the last one at %s; compare cluster.secret, "
			       "unless another cluster runs in this network\n",
			       net.host.bad_first_token, view_time(net.other_secret_ns).s);
	if (r < 0 || net.trusted_known <= away || net.trusted_connected > 0)
		return r;
	/* Raft decides itself when missing members are a problem. */
	if (cluster_has_peerset(fs->cluster) && cluster_blocked(fs->cluster, NULL) == 0)
		return 0;
	r = buf_printf(out,
		       "not connected to any of the %zu other trusted peers: changes are neither "
		       "sent nor received; check that those peers run and can be reached at a /tcp "
		       "address",
		       net.trusted_known);
	if (r == 0)
		r = add_unreached(fs, out);
	return r < 0 ? r : buf_byte(out, '\n');
}

static int link_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	return link_view_problems(fs->cluster, out);
}

static int name_peers(struct buf *out, const struct peerid *v, size_t n, const char *before,
		      const char *after)
{
	int r = 0;

	for (size_t i = 0; i < n && r == 0; i++) {
		r = buf_printf(out, "%s %s %s\n", before, peerid_text(&v[i]).s, after);
	}
	return r;
}

static int reach_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	char advice[192 + PROGRAM_COMMAND_MAX];
	struct cluster_network net;
	int r;

	if (!cluster_network(fs->cluster, &net))
		return 0;
	snprintf(advice, sizeof(advice),
		 "probably because a machine was cloned: on one of them stop pinfs, remove "
		 "identity.json, run %s --init, and start it again",
		 program_command());
	r = name_peers(out, net.cloned, net.n_cloned, "two running peers have the same identity",
		       advice);
	if (r == 0)
		r = name_peers(
		    out, net.unspoken, net.n_unspoken, "peer",
		    "cannot be dialled: it announces no plain TCP address, only others such as "
		    "WebSocket; add a /tcp address to its cluster.listen_multiaddress");
	if (r == 0 && net.behind_nat[0] != '\0' && link_view_is_apart(fs->cluster))
		r = buf_printf(out,
			       "this peer is behind NAT, and peers outside its network cannot "
			       "connect to it: forward the TCP port on the router, and set "
			       "cluster.announce_multiaddress to %s\n",
			       net.behind_nat);
	return r;
}

/* Receiving no heads is normal: a peer that receives its own heads from others does not announce
 * them. But all peers of a cluster subscribe to its topic, whose name contains cluster_name. A
 * peer that has just started may not have subscribed yet. */
static int name_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	const struct crdt_config *crdt = cluster_options(fs->cluster)->crdt;
	struct cluster_network net;
	struct consensus_sync sync;

	if (!cluster_sync(fs->cluster, &sync) || !cluster_network(fs->cluster, &net) ||
	    net.unheard_ns == 0 ||
	    (clock_now_ns() - net.unheard_ns) / NS_PER_MS < crdt->rebroadcast_interval_ms)
		return 0;
	return buf_printf(out,
			  "none of the %zu connected trusted peers subscribes to this cluster's "
			  "changes, so none are sent or received; check that all peers use crdt "
			  "with the same consensus.crdt.cluster_name, and that no other running "
			  "peer has this peer's identity (a cloned machine)\n",
			  net.trusted_connected);
}

static int sync_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct consensus_sync sync;

	if (!cluster_sync(fs->cluster, &sync) || sync.lost == 0)
		return 0;
	return buf_printf(
	    out, "CRDT blocks are missing and currently unavailable: %" PRIu64 "; retrying\n",
	    sync.wanted);
}

/* ---- the Kubo nodes of the members ---- */

struct nodes {
	struct buf *out;
	struct tracker_kubo kubo; /* state of this peer's Kubo */
	const struct peerid *self;
	int r;
};

static int report_other_folders(const struct nodes *nodes, const char *peer, const char *folders)
{
	char theirs[KUBO_FOLDERS_MAX];

	quote_line(folders, strlen(folders), theirs, sizeof(theirs));
	return buf_printf(nodes->out,
			  "the Kubo of peer %s gives large folders other CIDs than that of this "
			  "peer; set Import.UnixFSHAMTDirectorySizeThreshold and "
			  "UnixFSHAMTDirectorySizeEstimation alike (there: %s; here: %s)\n",
			  peer, theirs, nodes->kubo.folders);
}

/* The ping metric describes the peer's Kubo. */
static bool report_node(void *arg, const struct metric *metric)
{
	struct nodes *nodes = arg;
	json_t *value = json_loadb(metric->value, metric->value_len, 0, NULL);
	const char *id = json_string_value(json_object_get(value, "ipfs_id"));
	const char *folders = json_string_value(json_object_get(value, "ipfs_folders"));
	char peer[PEERID_TEXT_MAX];

	peerid_format(&metric->peer, peer);
	if (peerid_equal(&metric->peer, nodes->self))
		;
	else if (id && strcmp(id, nodes->kubo.id) == 0)
		nodes->r = buf_printf(
		    nodes->out,
		    "peer %s uses the same Kubo as this peer, so what both pin is stored only "
		    "once; give each peer its own Kubo (node_multiaddress)\n",
		    peer);
	else if (folders && nodes->kubo.folders[0] && strcmp(folders, nodes->kubo.folders) != 0)
		nodes->r = report_other_folders(nodes, peer, folders);
	json_decref(value);
	return nodes->r == 0;
}

static int node_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct nodes nodes = { .out = out, .self = &cluster_options(fs->cluster)->self };

	if (view_kubo(fs, &nodes.kubo) && nodes.kubo.up && nodes.kubo.id[0])
		cluster_each_metric(fs->cluster, MONITOR_PING, false, report_node, &nodes);
	return nodes.r < 0 ? nodes.r : privacy_problems(fs->cluster, out);
}

/* ---- clocks ---- */

struct skew {
	struct buf *out;
	const struct cluster_options *opt;
	int r;
};

/* Whether a ping is valid for so long that the peer's clock is probably ahead. A ping is valid
 * for two monitor_ping_interval of its sender. That value is unknown here, but mostly the same
 * as ours, and by default 15 s. A ping that is valid for minutes, and for four times as long as
 * ours, probably has another cause. */
static bool is_valid_too_long(const struct skew *skew, int64_t left_ns)
{
	int64_t interval_ms = skew->opt->config->monitor_ping_interval_ms;

	return left_ns >= PING_LONG_NS && left_ns / NS_PER_MS / PING_LONG_INTERVALS >= interval_ms;
}

/* A metric contains its expiry time by the clock of its sender. If it has expired on arrival,
 * the sender's clock is behind, or the message was delayed by a partition. If it is valid for
 * very long, the sender's clock is ahead. */
static bool report_clock(void *arg, const struct metric *metric)
{
	struct skew *skew = arg;
	int64_t left_ns = metric->expire_ns - metric->received_ns;
	char id[PEERID_TEXT_MAX];

	if (peerid_equal(&metric->peer, &skew->opt->self) ||
	    metric->received_ns < clock_now_ns() - SKEW_RECENT_NS)
		return true;
	peerid_format(&metric->peer, id);
	if (left_ns < -MONITOR_SKEW_WARN_NS)
		skew->r = buf_printf(
		    skew->out,
		    "peer %s counts as down: its ping received at %s had expired %" PRId64
		    " s earlier, because it was delayed or that peer's clock is behind\n",
		    id, view_time(metric->received_ns).s, (int64_t)(-left_ns / NS_PER_S));
	else if (is_valid_too_long(skew, left_ns))
		skew->r = buf_printf(
		    skew->out,
		    "a failure of peer %s would be noticed late: its ping received "
		    "at %s is valid for %" PRId64 " s, because that peer's clock is ahead or its "
		    "monitor_ping_interval is much longer than here\n",
		    id, view_time(metric->received_ns).s, (int64_t)(left_ns / NS_PER_S));
	return skew->r == 0;
}

static int clock_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	struct skew skew = { .out = out, .opt = cluster_options(fs->cluster) };

	int64_t ahead = cluster_clock_ahead_s(fs->cluster);

	cluster_each_metric(fs->cluster, MONITOR_PING, true, report_clock, &skew);
	if (skew.r == 0 && ahead > 0)
		skew.r = buf_printf(out,
				    "this peer's clock is %" PRId64
				    " s ahead of the other peers' clocks, which decide when pins "
				    "expire; correct the clock that is wrong\n",
				    ahead);
	return skew.r;
}

#define SPACE_WARN_S (30 * 24 * 3600LL)

/* After less than a day, the growth may be that of a restore. */
static int space_problems(struct fs *fs, const struct store_info *info, struct buf *out)
{
	int64_t now = clock_now_s();
	struct cluster_space space;

	cluster_space(fs->cluster, &space);
	if (space.full_s == 0 || space.full_s - now > SPACE_WARN_S ||
	    now - space.since_s < 24 * 3600)
		return 0;
	return buf_printf(
	    out,
	    "the disks of the cluster are full in %" PRId64
	    " days at the present growth, first that of %s: add a machine or a larger "
	    "disk, or remove pins; see status/summary\n",
	    (space.full_s - now) / (24 * 3600), peerid_text(&space.first).s);
}

static int render_problems(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	static int (*const checks[])(struct fs * fs, const struct store_info *info,
				     struct buf *out) = {
		process_problems, peer_problems,  import_problems, replica_problems, kept_problems,
		network_problems, reach_problems, name_problems,   clock_problems,   node_problems,
		sync_problems,    kubo_problems,  disk_problems,   pin_problems,     space_problems,
		files_problems,   link_problems,  block_problems,
	};
	const struct store_info *info = call_info(call);
	struct buf text = BUF_INIT(0);
	int r = info ? 0 : -EMFILE;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(checks); i++)
		r = checks[i](call->fs, info, &text);
	if (r == 0)
		r = cluster_add_peer_names(call->fs->cluster, &text, out);
	buf_deinit(&text);
	return r;
}
TEXT_OPS(problems);

int fs_health(struct fs *fs, bool *ret_ready, struct buf *problems)
{
	struct call call = { .fs = fs };
	int64_t mtime_ns = 0;
	int r = store_read(fs->store, &call.txn);

	if (r < 0)
		return r;
	*ret_ready = is_ready(fs);
	r = render_problems(&call, 0, problems, &mtime_ns);
	store_read_end(call.txn);
	return r;
}
