#include "cluster/safety/dismissals.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/log_events.h"
#include "cluster/context/request.h"
#include "cluster/context/state_file.h"
#include "types/problem_kinds.h"

#define FILE_NAME "dismissed"
#define FILE_MAX (DISMISSALS_MAX * 256)

static void add(struct dismissals *dismissals, struct dismissal dismissal)
{
	if (dismissals->n == DISMISSALS_MAX)
		memmove(dismissals->all, dismissals->all + 1, --dismissals->n * sizeof(dismissal));
	dismissals->all[dismissals->n++] = dismissal;
}

/* ---- the file ---- */

/* The file may have been written by any release, so an unknown kind is no damage. */
static bool is_dismissal(json_t *entry)
{
	return json_is_string(json_object_get(entry, "kind")) &&
	       json_is_integer(json_object_get(entry, "first_ms")) &&
	       json_is_integer(json_object_get(entry, "last_ms"));
}

static bool prune_file(json_t *list)
{
	return state_file_prune_list(list, NULL, is_dismissal);
}

int dismissals_new(struct cluster *cluster)
{
	static const struct state_format format = { FILE_NAME, FILE_MAX, JSON_ARRAY, prune_file };
	json_t *list = NULL, *entry;
	size_t i;
	int r;

	cluster->dismissals = calloc(1, sizeof(*cluster->dismissals));
	if (!cluster->dismissals)
		return -ENOMEM;
	r = state_file_read(state_file_data_folder(cluster), &format, &list);
	json_array_foreach (list, i, entry) {
		json_int_t first_ms, last_ms;
		const char *name;

		if (json_unpack(entry, "{sssIsI}", "kind", &name, "first_ms", &first_ms, "last_ms",
				&last_ms) == 0 &&
		    problem_kind_named(name) != PROBLEM_NR)
			add(cluster->dismissals,
			    (struct dismissal){ problem_kind_named(name), { first_ms, last_ms } });
	}
	json_decref(list);
	return r;
}

void dismissals_free(struct cluster *cluster)
{
	free(cluster->dismissals);
}

static int save(const struct cluster *cluster, const struct dismissals *dismissals, struct err *e)
{
	json_t *list = json_array();
	int r = 0;

	for (size_t i = 0; r == 0 && i < dismissals->n; i++) {
		const struct dismissal *one = &dismissals->all[i];

		r = json_array_append_new(
		    list, json_pack("{sssIsI}", "kind", problem_type(one->kind)->name, "first_ms",
				    (json_int_t)one->period.first_ms, "last_ms",
				    (json_int_t)one->period.last_ms));
	}
	r = state_file_write(cluster, FILE_NAME, r < 0 ? NULL : list, e);
	json_decref(list);
	return r;
}

/* ---- dismissing ---- */

/* Returns the period of @first and of all further problems of its kind. */
static struct problem_period period_of(const struct problems *problems, const struct problem *first)
{
	struct problem_period period = first->period;

	for (const struct problem *next = first;
	     next < problems->all + problems->n && next->kind == first->kind; next++) {
		if (next->period.first_ms < period.first_ms)
			period.first_ms = next->period.first_ms;
		if (next->period.last_ms > period.last_ms)
			period.last_ms = next->period.last_ms;
	}
	return period;
}

struct cluster_request *dismissals_request(const struct problems *problems, const char *name,
					   struct err *e)
{
	const enum problem_kind kind = problem_kind_named(name);
	const struct problem *problem = problems_find(problems, kind);
	struct cluster_request *rq = NULL;

	if (kind == PROBLEM_NR)
		err_set(e, -EINVAL,
			"no kind of problem is called \"%.100s\": health/problems.json has the "
			"kinds of the present ones",
			name);
	else if (!problem_is_dismissible(kind))
		err_set(e, -EINVAL,
			"the problem %s cannot be dismissed, because it ends with its cause: "
			"health/problems says what to do",
			name);
	else if (problems->status < 0)
		err_sys(e, problems->status, "cannot list the problems");
	else if (!problem)
		err_set(e, -ENOENT,
			"this peer does not report the problem %s, so there is nothing to dismiss",
			name);
	else if (!(rq = cluster_request_new(CLUSTER_DISMISS)))
		err_sys(e, -ENOMEM, "cannot dismiss the problem");
	else
		rq->dismiss = (struct dismiss_args){ kind, period_of(problems, problem) };
	return rq;
}

void dismissals_start(struct cluster_request *rq)
{
	struct cluster *cluster = rq->cluster;
	struct dismissals next = *cluster->dismissals;
	int r;

	add(&next, (struct dismissal){ rq->dismiss.kind, rq->dismiss.period });
	r = save(cluster, &next, &rq->error);
	if (r == 0) {
		pthread_mutex_lock(&cluster->lock);
		*cluster->dismissals = next;
		pthread_mutex_unlock(&cluster->lock);
	}
	audit_line(cluster, &rq->who, "dismiss", NULL, r, r < 0 ? rq->error.msg : NULL);
	request_end(rq, r);
}

/* ---- reporting ---- */

void dismissals_read(struct cluster *cluster, struct dismissals *ret)
{
	pthread_mutex_lock(&cluster->lock);
	*ret = *cluster->dismissals;
	pthread_mutex_unlock(&cluster->lock);
}

static bool cover_period(const struct dismissals *dismissals, enum problem_kind kind,
			 struct problem_period period)
{
	for (size_t i = 0; i < dismissals->n; i++) {
		const struct dismissal *one = &dismissals->all[i];

		if (one->kind == kind && one->period.first_ms <= period.first_ms &&
		    period.last_ms <= one->period.last_ms)
			return true;
	}
	return false;
}

bool dismissals_cover(const struct dismissals *dismissals, enum problem_kind kind, int64_t time_ms)
{
	return dismissals &&
	       cover_period(dismissals, kind, (struct problem_period){ time_ms, time_ms });
}

void dismissals_filter(struct cluster *cluster, struct problems *problems)
{
	struct dismissals dismissals;

	dismissals_read(cluster, &dismissals);
	for (size_t i = problems->n; i-- > 0;)
		if (cover_period(&dismissals, problems->all[i].kind, problems->all[i].period))
			problems_remove(problems, i);
}
