/*
 * peers/: this peer and the other members, in the format of `peers ls` of ipfs-cluster-ctl, with
 * additional members about the connection. Source: type ID of ipfs-cluster 1.1.6 (api/types.go).
 */
#include <errno.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/members_json.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "fs/ops/views.h"
#include "fs/waiting.h"
#include "fs/why.h"
#include "types/rpc_types.h"
#include "util/clock.h"

/* ---- names and numbers ---- */

/* Returns the last bytes of the ID as the serial. They belong to the key or its hash, so they never
 * change. */
static uint64_t serial_of(const struct peerid *id)
{
	uint64_t serial = 0;

	for (unsigned i = 0; i < id->len; i++)
		serial = serial << 8 | id->bytes[i];
	return serial & NODE_SERIAL_MASK;
}

static const struct peerid *self_of(struct fs *fs)
{
	return &cluster_options(fs->cluster)->self;
}

static void file_name(const struct peerid *id, char out[256])
{
	snprintf(out, 256, "%s.json", peerid_text(id).s);
}

struct search {
	uint64_t serial;
	bool next; /* finds the next higher serial */
	struct peerid found;
};

static bool visit(void *arg, const struct member *member)
{
	struct search *search = arg;
	uint64_t its = serial_of(&member->peer);

	if (search->next ? its > search->serial &&
			       (search->found.len == 0 || its < serial_of(&search->found))
			 : its == search->serial)
		search->found = member->peer;
	return true;
}

static bool find_serial(struct fs *fs, uint64_t serial, bool next, struct peerid *ret)
{
	struct search search = { .serial = serial, .next = next };

	visit(&search, &(struct member){ .peer = *self_of(fs) });
	cluster_each_member(fs->cluster, visit, &search);
	*ret = search.found;
	return ret->len > 0;
}

/* ---- the text ---- */

static void add_connection(void *arg, const struct member *member)
{
	json_object_update_new(arg, json_pack("{s:b,s:b,s:b,s:I,s:o,s:s}", "alive", member->alive,
					      "connected", member->connected, "trusted",
					      member->trusted, "rtt_ms", (json_int_t)member->rtt_ms,
					      "agent", shown_text(member->agent), "asked",
					      view_time(member->id_ns).s));
}

/* Adds the heads that the member announced last, which need not be all of its heads. */
static void add_heads(struct fs *fs, const struct peerid *peer, json_t *json)
{
	struct consensus_heads heads = { 0 };
	json_t *list = json_array();
	bool in_step = false;
	bool heard = cluster_heads_of(fs->cluster, peer, &heads, &in_step);

	for (size_t i = 0; i < heads.n; i++) {
		struct cid cid;

		if (cid_from_bytes(heads.v[i], sizeof(heads.v[i]), &cid, NULL) < 0)
			continue;
		json_array_append_new(list, json_string(cid_text(&cid).s));
	}
	json_object_set_new(json, "heads", list);
	json_object_set_new(json, "heads_heard",
			    json_string(view_time(heads.heard_s * NS_PER_S).s));
	json_object_set_new(json, "in_step", heard ? json_boolean(in_step) : json_null());
}

/* ---- the files ---- */

/* Clears the field "error" if it equals @error. This file shows no error for a peer or a Kubo that
 * has not been queried yet. */
static void clear_placeholder(json_t *json)
{
	const json_t *error = json_object_get(json, "error");

	if (status_fault(json_string_value(error), json_string_length(error)) == FAULT_NOT_ASKED)
		json_object_set_new(json, "error", json_string(""));
}

static int render_peer(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct member self = {
		.alive = true, .connected = true, .trusted = true, .agent = "pinfs/" PINFS_VERSION
	};
	struct cluster *cluster = call->fs->cluster;
	struct peerid peer;
	json_t *json;

	if (!find_serial(call->fs, node_serial(ino), false, &peer))
		return -ESTALE;
	json = cluster_member_json(cluster, &peer);
	clear_placeholder(json);
	clear_placeholder(json_object_get(json, "ipfs"));
	if (peerid_equal(&peer, self_of(call->fs))) {
		add_connection(json, &self);
	} else if (!cluster_find_member(cluster, &peer, add_connection, json)) {
		json_decref(json);
		return -ESTALE;
	}
	json_object_set_new(json, "maintenance",
			    json_string(view_time(cluster_away_until(cluster, &peer)).s));
	if (peerid_equal(&peer, self_of(call->fs)) || cluster_has_peerset(cluster))
		cluster_describe(cluster, &peer, json);
	else
		add_heads(call->fs, &peer, json);
	return text_json_new(out, json);
}

static void path_peer(struct call *call, uint64_t ino)
{
	struct peerid peer;
	char name[256];

	if (!find_serial(call->fs, node_serial(ino), false, &peer))
		return;
	file_name(&peer, name);
	call_set_path(call, fixed_id(FIXED_PEERS), name);
}
TEXT_OPS(peer, .path = path_peer);

static int attr_self(struct call *call, uint64_t ino, struct stat *st)
{
	char name[256];

	file_name(self_of(call->fs), name);
	node_stat(call->fs, ino, CLASS_LINK, strlen(name), call->fs->started_ns, st);
	return 0;
}

static int readlink_self(struct call *call, uint64_t ino, struct buf *out)
{
	char name[256];

	file_name(self_of(call->fs), name);
	return buf_str(out, name);
}

const struct node_ops ops_self = {
	.attr = attr_self,
	.readlink = readlink_self,
};

/* ---- the folder ---- */

static int peer_entry(struct call *call, const struct peerid *peer, struct node_entry *ret)
{
	uint64_t serial = serial_of(peer);

	file_name(peer, ret->name);
	ret->cookie = FIXED_COOKIES + serial;
	ret->timeout = 0;
	return text_attr(call, node_id(KIND_PEER, serial), &ret->st);
}

/* Writes the reason only to `why`. A lookup changes nothing, so the audit log omits it. */
static int explain_absence(struct call *call, const struct err *e)
{
	struct cluster_who who;

	call_who(call->req, &who);
	why_add(call->fs->why, who.uid, who.program, call_path(call), -ENOENT, e->msg);
	return -ENOENT;
}

/* Finds ID.json, and also NAME.json, which is not listed. Each ID has only one spelling here. */
static int find_peer(struct call *call, const char *name, struct node_entry *ret)
{
	const char *suffix = ".json";
	size_t n = strlen(name);
	struct peerid peer, found;
	struct err e = { 0 };
	char canonical[256];

	if (n <= strlen(suffix) || strcmp(name + n - strlen(suffix), suffix) != 0)
		return -ENOENT;
	n -= strlen(suffix);
	if (peerid_parse(name, n, &peer, NULL) == 0) {
		file_name(&peer, canonical);
		if (strcmp(name, canonical) != 0)
			return -ENOENT;
	} else if (cluster_resolve_peer(call->fs->cluster, name, n, PEER_PREFER_UP, &peer, &e) <
		   0) {
		return e.code == -EINVAL ? explain_absence(call, &e) : e.code;
	}
	if (!find_serial(call->fs, serial_of(&peer), false, &found) || !peerid_equal(&peer, &found))
		return -ENOENT;
	return peer_entry(call, &peer, ret);
}

static int lookup_peers(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	int r = fixed_lookup(call, dir, name, ret);

	if (r == -ENOENT)
		r = find_peer(call, name, ret);
	return r == -ESTALE ? -ENOENT : r;
}

static int next_peers(struct call *call, uint64_t dir, struct node_list *list,
		      struct node_entry *ret)
{
	int r = list->cookie < FIXED_NR ? fixed_next(call, dir, list, ret) : -ENOENT;
	uint64_t after = list->cookie > FIXED_COOKIES ? list->cookie - FIXED_COOKIES : 0;
	struct peerid peer;

	if (r != -ENOENT)
		return r;
	/* A member that disappears at this moment is skipped. */
	do {
		if (!find_serial(call->fs, after, true, &peer))
			return -ENOENT;
		after = serial_of(&peer);
		r = peer_entry(call, &peer, ret);
	} while (r == -ESTALE);
	return r;
}

static void note_alive(void *arg, const struct member *member)
{
	*(bool *)arg = member->alive || member->connected;
}

/* rm removes only members that are down, so that a live member cannot be removed by accident. */
static int unlink_peers(struct call *call, uint64_t dir, const char *name)
{
	struct call_after after = { .reply = REPLY_NOTHING };
	struct node_entry entry;
	struct peerid peer;
	char id[PEERID_TEXT_MAX];
	bool alive = true;
	int r = lookup_peers(call, dir, name, &entry);

	if (r < 0)
		return r;
	if (!cluster_has_peerset(call->fs->cluster))
		return call_refuse(call, -EPERM,
				   "%s consensus component cannot remove peers; to reallocate the "
				   "pins of this peer, write its name or ID to peers/remove",
				   cluster_consensus_name(call->fs->cluster));
	if (node_kind(entry.st.st_ino) != KIND_PEER)
		return -EPERM;
	if (!find_serial(call->fs, node_serial(entry.st.st_ino), false, &peer))
		return -ENOENT;
	cluster_find_member(call->fs->cluster, &peer, note_alive, &alive);
	if (alive)
		return call_refuse(
		    call, -EBUSY,
		    "this peer is up: to remove it anyway, write its name or ID to peers/remove");
	peerid_format(&peer, id);
	return call_post(call, cluster_request_peer_remove(id), &after);
}

const struct node_ops ops_peers = {
	.attr = fixed_attr,
	.lookup = lookup_peers,
	.next = next_peers,
	.unlink = unlink_peers,
};
