#include "cluster/members/others.h"

#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/members/members.h"
#include "cluster/members/seen.h"
#include "cluster/members/trust.h"
#include "util/clock.h"

void cluster_each_member(const struct cluster *c,
			 bool (*fn)(void *arg, const struct member *member), void *arg)
{
	if (c->members)
		members_each(c->members, fn, arg);
}

bool cluster_find_member(const struct cluster *c, const struct peerid *peer,
			 void (*fn)(void *arg, const struct member *member), void *arg)
{
	return c->members && members_find(c->members, peer, fn, arg);
}

bool cluster_network(const struct cluster *c, struct cluster_network *ret)
{
	if (c->members)
		net_state_get(members_net(c->members), ret);
	return c->members;
}

int cluster_list_unreached(const struct cluster *c, struct buf *out)
{
	struct buf all = BUF_INIT(0);
	int r = c->members ? net_state_unreached(members_net(c->members), &all) : 0;
	const struct cluster_unreached *v = (const void *)all.data;

	for (size_t i = 0; r == 0 && i < all.len / sizeof(*v); i++)
		if (cluster_is_participant(c, &v[i].peer) && !seen_is_removed(c, &v[i].peer))
			r = buf_append(out, &v[i], sizeof(*v));
	buf_deinit(&all);
	return r;
}

void cluster_each_metric(const struct cluster *c, const char *name, bool any,
			 bool (*fn)(void *arg, const struct metric *metric), void *arg)
{
	if (c->monitor)
		monitor_each(c->monitor, name, any ? 0 : clock_now_ns(), fn, arg);
}

bool cluster_find_metric(const struct cluster *c, const char *name, const struct peerid *peer,
			 void (*fn)(void *arg, const struct metric *metric), void *arg)
{
	return c->monitor && monitor_find(c->monitor, name, peer, fn, arg);
}

void cluster_each_metric_name(const struct cluster *c, bool (*fn)(void *arg, const char *name),
			      void *arg)
{
	if (c->monitor)
		monitor_names(c->monitor, fn, arg);
}

void cluster_each_alert(const struct cluster *c,
			bool (*fn)(void *arg, const struct monitor_alert *a), void *arg)
{
	if (c->monitor)
		monitor_alerts(c->monitor, fn, arg);
}

bool cluster_heads_of(const struct cluster *c, const struct peerid *peer,
		      struct consensus_heads *ret, bool *ret_in_step)
{
	struct consensus *co = c->consensus;

	if (!c->members || !co->ops->heads_of || !co->ops->heads_of(co, peer, ret))
		return false;
	*ret_in_step = co->ops->has_heads(co, ret) == 1;
	return true;
}

bool cluster_sync(const struct cluster *c, struct consensus_sync *ret)
{
	if (!c->members || !c->consensus->ops->sync)
		return false;
	c->consensus->ops->sync(c->consensus, ret);
	return true;
}

int cluster_member_problems(struct cluster *c, struct buf *out)
{
	struct peerid *away = NULL;
	size_t n = 0;
	int r = 0;

	if (!cluster_has_peerset(c))
		return c->members ? trust_problems(c, out) : 0;
	if (c->monitor)
		r = monitor_members(c->monitor, MONITOR_AWAY, &c->opt.self, clock_now_ns(), &away,
				    &n);
	if (r == 0)
		r = c->consensus->ops->problems(c->consensus, away, n, out);
	free(away);
	return r;
}

void kubo_activity_changed(struct cluster *c)
{
	if (c->members)
		members_kubo_worked(c->members, c->opt.kubo_config->informer_trigger_interval);
}
