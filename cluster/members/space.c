#include "cluster/members/space.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/members/monitor.h"
#include "util/clock.h"

#define SPACE_FILE "space"
#define SPACE_METRIC "freespace"
#define SPACE_PEERS_MAX 1024
#define SPACE_NOTES_MAX ((SPACE_DAYS + 1) * SPACE_PEERS_MAX)
#define CHECK_MS 60000
#define DAY_S (24 * 3600LL)
#define AGE_MIN_S 3600 /* a younger note says little */

struct space {
	/* struct peer_entry: free bytes and when, oldest first; under cluster.lock */
	struct buf notes;
	int64_t next_ms;
};

int space_new(struct cluster *cluster)
{
	cluster->space = calloc(1, sizeof(*cluster->space));
	if (!cluster->space)
		return -ENOMEM;
	buf_init(&cluster->space->notes, SPACE_NOTES_MAX * sizeof(struct peer_entry));
	return peer_list_load(cluster, SPACE_FILE, &cluster->space->notes);
}

void space_free(struct cluster *cluster)
{
	if (cluster->space)
		buf_deinit(&cluster->space->notes);
	free(cluster->space);
}

/* ---- once a day ---- */

struct noting {
	const struct peer_entry *v;
	size_t n;
	int64_t now_s;
	struct buf new;
};

static bool add_note(void *arg, const struct metric *metric)
{
	struct noting *update = arg;
	const struct peer_entry note = { metric->peer, metric->weight, update->now_s };
	size_t i = update->n;

	while (i > 0 && !peerid_equal(&update->v[i - 1].peer, &metric->peer))
		i--;
	if (metric->stranger || (i > 0 && llabs(update->now_s - update->v[i - 1].time_s) < DAY_S))
		return true;
	return buf_append(&update->new, &note, sizeof(note)) == 0;
}

static void replace_notes(struct cluster *cluster, const struct noting *update)
{
	struct buf *notes = &cluster->space->notes;
	size_t old = 0;

	while (old < update->n && llabs(update->now_s - update->v[old].time_s) > SPACE_DAYS * DAY_S)
		old++;
	pthread_mutex_lock(&cluster->lock);
	notes->len -= old * sizeof(*update->v);
	if (old > 0)
		memmove(notes->data, notes->data + old * sizeof(*update->v), notes->len);
	buf_append(notes, update->new.data, update->new.len);
	pthread_mutex_unlock(&cluster->lock);
	peer_list_save(cluster, SPACE_FILE, notes);
}

void space_tick(struct cluster *cluster)
{
	struct noting update = { .now_s = clock_now_s(),
				 .new = BUF_INIT(SPACE_PEERS_MAX * sizeof(struct peer_entry)) };

	if (!cluster->monitor || clock_mono_ms() < cluster->space->next_ms)
		return;
	cluster->space->next_ms = clock_mono_ms() + CHECK_MS;
	update.v = peer_list(&cluster->space->notes, &update.n);
	monitor_each(cluster->monitor, SPACE_METRIC, clock_now_ns(), add_note, &update);
	if (update.new.len > 0)
		replace_notes(cluster, &update);
	buf_deinit(&update.new);
}

/* ---- the forecast ---- */

struct forecast {
	const struct peer_entry *v;
	size_t n;
	int64_t now_s;
	double growth;             /* bytes per second */
	const struct peerid *only; /* this member; NULL: all */
	struct cluster_space *ret;
};

/* 0: not in sight. */
static int64_t time_when_full(int64_t now_s, double free, double growth)
{
	return growth > 0 && free / growth < 100 * 365 * (double)DAY_S
		   ? now_s + (int64_t)(free / growth)
		   : 0;
}

/* Compares the free space with that of the first day. */
static bool add_member(void *arg, const struct metric *metric)
{
	struct forecast *forecast = arg;
	struct cluster_space *ret = forecast->ret;
	double growth;
	int64_t full_s;
	size_t i = 0;

	if (metric->stranger || (forecast->only && !peerid_equal(forecast->only, &metric->peer)))
		return true;
	ret->free += metric->weight;
	while (i < forecast->n && !peerid_equal(&forecast->v[i].peer, &metric->peer))
		i++;
	if (i == forecast->n || forecast->now_s - forecast->v[i].time_s < AGE_MIN_S)
		return true;
	growth = (double)(forecast->v[i].number - metric->weight) /
		 (double)(forecast->now_s - forecast->v[i].time_s);
	full_s = time_when_full(forecast->now_s, (double)metric->weight, growth);
	forecast->growth += growth;
	if (ret->since_s == 0 || forecast->v[i].time_s < ret->since_s)
		ret->since_s = forecast->v[i].time_s;
	if (full_s > 0 && (ret->first_full_s == 0 || full_s < ret->first_full_s)) {
		ret->first = metric->peer;
		ret->first_full_s = full_s;
	}
	return true;
}

void cluster_space(struct cluster *cluster, struct cluster_space *ret)
{
	cluster_space_of(cluster, NULL, ret);
}

void cluster_space_of(struct cluster *cluster, const struct peerid *peer, struct cluster_space *ret)
{
	struct forecast forecast = { .now_s = clock_now_s(), .ret = ret, .only = peer };

	*ret = (struct cluster_space){ 0 };
	pthread_mutex_lock(&cluster->lock);
	forecast.v = peer_list(&cluster->space->notes, &forecast.n);
	if (cluster->monitor)
		monitor_each(cluster->monitor, SPACE_METRIC, clock_now_ns(), add_member, &forecast);
	pthread_mutex_unlock(&cluster->lock);
	ret->growth = (int64_t)(forecast.growth * (double)DAY_S);
	ret->full_s = time_when_full(forecast.now_s, (double)ret->free, forecast.growth);
}

void space_problems(struct cluster *cluster, struct problems *problems)
{
	const int64_t now_s = clock_now_s(), day_s = 24 * 3600, warning_s = 30 * day_s;
	struct cluster_space space;

	cluster_space(cluster, &space);
	/* After less than a day, the growth may be that of a restore. */
	if (space.full_s == 0 || space.full_s - now_s > warning_s || now_s - space.since_s < day_s)
		return;
	problems_add(problems, PROBLEM_DISKS_FILLING,
		     fact_number("days", space.full_s > now_s ? (space.full_s - now_s) / day_s : 0),
		     fact_peer("peer", &space.first));
}
