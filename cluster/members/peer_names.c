#include "cluster/members/peer_names.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/context/state_file.h"
#include "cluster/members/marks.h"
#include "cluster/members/others.h"
#include "cluster/members/seen.h"
#include "types/rpc_types.h"
#include "util/quote.h"

#define NAMES_FILE "peer_names"
#define NAMES_MAX 1024 /* A further name replaces the one that was learned first. */
#define FILE_BYTES_MAX (NAMES_MAX * (PEERID_TEXT_MAX + PEER_NAME_MAX))
#define LISTED_BYTES_MAX 256 /* The candidates in a message fit into a struct err. */

struct named_peer {
	struct peerid peer;
	char name[PEER_NAME_MAX]; /* It is quoted by quote_line, so it has no line break. */
};

struct peer_names {
	pthread_mutex_t lock; /* No other lock is taken while this one is held. */
	/* This has one struct named_peer for each trusted peer. Only the loop's thread changes it.
	 */
	struct buf list;
	uint64_t version; /* This is the monitor_version of the last tick. */
};

/* ---- lists ---- */

static struct named_peer *entries(const struct buf *list, size_t *ret_n)
{
	*ret_n = list->len / sizeof(struct named_peer);
	return (void *)list->data;
}

static struct named_peer *find(const struct buf *list, const struct peerid *peer)
{
	size_t n;
	struct named_peer *all = entries(list, &n);

	for (size_t i = 0; i < n; i++)
		if (peerid_equal(&all[i].peer, peer))
			return &all[i];
	return NULL;
}

/* Adds or renames a peer. Returns 1 if that has changed the list, or else 0 or -ENOMEM. */
static int put(struct buf *list, const struct named_peer *named)
{
	struct named_peer *old = find(list, &named->peer);

	if (!named->name[0] || (old && strcmp(old->name, named->name) == 0))
		return 0;
	if (old) {
		*old = *named;
		return 1;
	}
	if (list->len == NAMES_MAX * sizeof(*named)) {
		list->len -= sizeof(*named);
		memmove(list->data, list->data + sizeof(*named), list->len);
	}
	return buf_append(list, named, sizeof(*named)) < 0 ? -ENOMEM : 1;
}

/* ---- the sources of names ---- */

/* Takes over @object. */
static void take_name(json_t *object, const char *key, char ret[PEER_NAME_MAX])
{
	const char *name = json_string_value(json_object_get(object, key));

	if (name)
		quote_line(name, strlen(name), ret, PEER_NAME_MAX);
	json_decref(object);
}

static void name_of_ping(const struct metric *ping, struct named_peer *ret)
{
	*ret = (struct named_peer){ .peer = ping->peer };
	take_name(json_loadb(ping->value, ping->value_len, 0, NULL), "peer_name", ret->name);
}

static struct named_peer own_name(const struct cluster *cluster)
{
	struct named_peer own = { .peer = cluster->opt.self };
	const char *name = cluster->opt.config->peername;

	if (name)
		quote_line(name, strlen(name), own.name, sizeof(own.name));
	return own;
}

struct pings {
	struct buf *list;
	int status;
};

static bool add_ping(void *arg, const struct metric *ping)
{
	struct pings *pings = arg;
	struct named_peer named;

	if (ping->stranger)
		return true;
	name_of_ping(ping, &named);
	pings->status = put(pings->list, &named) < 0 ? -ENOMEM : 0;
	return pings->status == 0;
}

/* Puts the names in the last pings of trusted peers into @list, also if the pings have expired. */
static int add_pings(const struct cluster *cluster, struct buf *list)
{
	struct pings pings = { .list = list };

	if (cluster->monitor)
		monitor_each(cluster->monitor, MONITOR_PING, 0, add_ping, &pings);
	return pings.status;
}

static bool is_trusted(const struct cluster *cluster, const struct peerid *peer)
{
	return !cluster->consensus || consensus_trusts(cluster->consensus, peer);
}

/* Lists the names that stand for an ID. A remembered peer may have lost the trust since. */
static int list_trusted(const struct cluster *cluster, struct buf *ret)
{
	const struct named_peer own = own_name(cluster);
	struct named_peer *all;
	size_t n, kept = 0;
	int r = 0;

	if (cluster->peer_names) {
		pthread_mutex_lock(&cluster->peer_names->lock);
		r = buf_append(ret, cluster->peer_names->list.data, cluster->peer_names->list.len);
		pthread_mutex_unlock(&cluster->peer_names->lock);
	}
	all = entries(ret, &n);
	for (size_t i = 0; i < n; i++)
		if (is_trusted(cluster, &all[i].peer))
			all[kept++] = all[i];
	ret->len = kept * sizeof(*all);
	if (r == 0)
		r = add_pings(cluster, ret);
	return r == 0 && put(ret, &own) >= 0 ? 0 : -ENOMEM;
}

/* ---- the file, which has a line "ID NAME" for each peer ---- */

static bool take_line(void *list, const char *line)
{
	const char *blank = strchr(line, ' ');
	struct named_peer named = { 0 };

	if (!blank || peerid_parse(line, (size_t)(blank - line), &named.peer, NULL) < 0)
		return false;
	quote_line(blank + 1, strlen(blank + 1), named.name, sizeof(named.name));
	put(list, &named);
	return true;
}

static int load(const struct cluster *cluster, struct buf *list)
{
	return state_file_read_lines(state_file_data_folder(cluster), NAMES_FILE, FILE_BYTES_MAX,
				     take_line, list);
}

int peer_names_read(const char *data_folder,
		    void (*fn)(void *arg, const struct peerid *peer,
			       const char name[PEER_NAME_MAX]),
		    void *arg)
{
	const struct state_folder folder = { .path = data_folder, .is_read_only = true };
	struct buf list = BUF_INIT(0);
	const int r = state_file_read_lines(folder, NAMES_FILE, FILE_BYTES_MAX, take_line, &list);
	size_t n;
	const struct named_peer *all = entries(&list, &n);

	for (size_t i = 0; i < n; i++)
		fn(arg, &all[i].peer, all[i].name);
	buf_deinit(&list);
	return r;
}

static void save(const struct cluster *cluster, const struct buf *list)
{
	struct buf text = BUF_INIT(0);
	size_t n;
	const struct named_peer *all = entries(list, &n);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = buf_printf(&text, "%s %s\n", peerid_text(&all[i].peer).s, all[i].name);
	peer_list_save_text(cluster, NAMES_FILE, &text, r);
	buf_deinit(&text);
}

int peer_names_new(struct cluster *cluster)
{
	cluster->peer_names = calloc(1, sizeof(*cluster->peer_names));
	if (!cluster->peer_names)
		return -ENOMEM;
	pthread_mutex_init(&cluster->peer_names->lock, NULL);
	return load(cluster, &cluster->peer_names->list);
}

void peer_names_tick(struct cluster *cluster)
{
	struct peer_names *names = cluster->peer_names;
	struct buf heard = BUF_INIT(0);
	const struct named_peer *all;
	bool changed = false;
	size_t n;

	if (!cluster->monitor || monitor_version(cluster->monitor) == names->version)
		return;
	names->version = monitor_version(cluster->monitor);
	add_pings(cluster, &heard); /* Without memory, later pings bring the other names. */
	all = entries(&heard, &n);
	pthread_mutex_lock(&names->lock);
	for (size_t i = 0; i < n; i++)
		if (!peerid_equal(&all[i].peer, &cluster->opt.self) &&
		    put(&names->list, &all[i]) > 0)
			changed = true;
	pthread_mutex_unlock(&names->lock);
	if (changed && !cluster->opt.read_only)
		save(cluster, &names->list);
	buf_deinit(&heard);
}

void peer_names_free(struct cluster *cluster)
{
	if (!cluster->peer_names)
		return;
	pthread_mutex_destroy(&cluster->peer_names->lock);
	buf_deinit(&cluster->peer_names->list);
	free(cluster->peer_names);
}

/* ---- names to IDs ---- */

/* If several peers have one name, the highest rank wins. The result is at least 1. */
static int rank_of(const struct cluster *cluster, const struct peerid *peer,
		   enum peer_choice choice)
{
	const bool has_left =
	    cluster_has_peerset(cluster) && !cluster_is_participant(cluster, peer);
	const bool is_decommissioned = marks_has(cluster->monitor, MARK_DECOMMISSIONED, peer);
	const bool is_preferred = choice == PEER_PREFER_UP && seen_is_up(cluster, peer);

	return 1 + 4 * !has_left + 2 * !is_decommissioned + is_preferred;
}

/* Appends an item to a list in a message. The list ends with "..." if it is too long. */
static void list_item(char list[LISTED_BYTES_MAX], const char *item, const char *remark)
{
	const char *more = ", ...";
	const size_t len = strlen(list);

	if (len >= strlen(more) && strcmp(list + len - strlen(more), more) == 0)
		return;
	if (len + strlen(", ") + strlen(item) + strlen(remark) + strlen(more) < LISTED_BYTES_MAX)
		snprintf(list + len, LISTED_BYTES_MAX - len, "%s%s%s", len ? ", " : "", item,
			 remark);
	else
		snprintf(list + len, LISTED_BYTES_MAX - len, "%s", more);
}

static int refuse_unknown(const struct buf *list, const char *name, struct err *e)
{
	char known[LISTED_BYTES_MAX] = "";
	size_t n;
	const struct named_peer *all = entries(list, &n);

	for (size_t i = 0; i < n; i++)
		list_item(known, all[i].name, "");
	return err_set(e, -EINVAL, "\"%.*s\" is neither a peer ID nor the name of a peer%s%s",
		       PEERID_TEXT_MAX, name, n > 0 ? "; the known names are: " : "", known);
}

static int choose(const struct cluster *cluster, const struct buf *list, const char *name,
		  enum peer_choice choice, struct peerid *ret, struct err *e)
{
	char candidates[LISTED_BYTES_MAX] = "";
	const struct named_peer *best = NULL;
	size_t n, n_best = 0;
	const struct named_peer *all = entries(list, &n);
	int best_rank = 0;

	for (size_t i = 0; i < n; i++) {
		const struct peerid *peer = &all[i].peer;
		int rank;

		if (strcmp(all[i].name, name) != 0)
			continue;
		rank = rank_of(cluster, peer, choice);
		if (rank < best_rank)
			continue;
		if (rank > best_rank) {
			best = &all[i];
			best_rank = rank;
			n_best = 0;
			candidates[0] = '\0';
		}
		n_best++;
		list_item(candidates, peerid_text(peer).s,
			  seen_is_up(cluster, peer) ? " (up)" : " (down)");
	}
	if (!best)
		return refuse_unknown(list, name, e);
	if (n_best > 1)
		return err_set(e, -EINVAL, "several peers are called \"%s\": write a peer ID: %s",
			       name, candidates);
	*ret = best->peer;
	return 0;
}

int cluster_resolve_peer(const struct cluster *cluster, const char *text, size_t n,
			 enum peer_choice choice, struct peerid *ret, struct err *e)
{
	struct buf list = BUF_INIT(0);
	char name[PEER_NAME_MAX];
	int r;

	if (peerid_parse(text, n, ret, NULL) == 0)
		return 0;
	quote_line(text, n, name, sizeof(name));
	r = list_trusted(cluster, &list);
	if (r == 0)
		r = choose(cluster, &list, name, choice, ret, e);
	else
		err_sys(e, r, "looking for a peer by its name");
	buf_deinit(&list);
	return r;
}

static int replace_names(const struct cluster *cluster, struct peerid *peers, size_t n,
			 struct err *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct peerid written = peers[i];
		size_t len;
		const char *name = peerid_name(&written, &len);

		if (name)
			r = cluster_resolve_peer(cluster, name, len, PEER_PREFER_UP, &peers[i], e);
	}
	return r;
}

int cluster_find_named(const struct cluster *cluster, const struct pin *pin, struct err *e)
{
	int r = replace_names(cluster, pin->user_allocations, pin->n_user_allocations, e);

	return r < 0 ? r : replace_names(cluster, pin->allocations, pin->n_allocations, e);
}

/* ---- IDs to names ---- */

static void read_ping(void *arg, const struct metric *ping)
{
	name_of_ping(ping, arg);
}

static void read_id(void *arg, const struct member *member)
{
	take_name(rpc_id_json_of(member->id, member->id_len), "peername", arg);
}

static void read_remembered(struct peer_names *names, struct named_peer *named)
{
	const struct named_peer *known;

	if (!names)
		return;
	pthread_mutex_lock(&names->lock);
	known = find(&names->list, &named->peer);
	if (known)
		*named = *known;
	pthread_mutex_unlock(&names->lock);
}

static bool is_taken(const struct cluster *cluster, const char *name)
{
	struct buf list = BUF_INIT(0);
	bool taken = list_trusted(cluster, &list) < 0;
	size_t n;
	const struct named_peer *all = entries(&list, &n);

	for (size_t i = 0; i < n; i++)
		taken |= strcmp(all[i].name, name) == 0;
	buf_deinit(&list);
	return taken;
}

void cluster_peer_name(const struct cluster *cluster, const struct peerid *peer,
		       char ret[PEER_NAME_MAX])
{
	struct named_peer named = { .peer = *peer };

	if (peerid_equal(peer, &cluster->opt.self)) {
		named = own_name(cluster);
	} else {
		cluster_find_metric(cluster, MONITOR_PING, peer, read_ping, &named);
		if (!named.name[0]) /* The peer has not sent a ping since the start. */
			cluster_find_member(cluster, peer, read_id, named.name);
		if (!named.name[0])
			read_remembered(cluster->peer_names, &named);
		if (named.name[0] && !is_trusted(cluster, peer) && is_taken(cluster, named.name))
			named.name[0] = '\0';
	}
	memcpy(ret, named.name, PEER_NAME_MAX);
}

static void name_of(const void *cluster, const struct peerid *peer, char ret[FACT_PEER_NAME_MAX])
{
	_Static_assert(FACT_PEER_NAME_MAX >= PEER_NAME_MAX, "a name fits");
	cluster_peer_name(cluster, peer, ret);
}

void cluster_name_peers(const struct cluster *cluster, struct problems *problems)
{
	problems_name_peers(problems, name_of, cluster);
}
