#include "folders/versions/overridden.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/pins/change.h"
#include "cluster/pins/pinning.h"
#include "types/hash.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/order.h"

struct value {
	struct consensus_value stored;
	int64_t mark;
	uint64_t substance; /* a hash of all that a passing leaves as it is */
};

static int add_value(void *values, const struct consensus_value *stored)
{
	struct value value = { .stored = *stored };
	struct buf encoded = BUF_INIT(0);
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pin_pb_decode(stored->p, stored->n, &pin, NULL);
	if (r < 0)
		goto out;
	value.mark = version_info_passed_mark(&pin);
	pin.timestamp = PIN_TIME_UNSET;
	r = version_info_forget_holders(&pin);
	if (r < 0)
		goto out;
	r = pin_pb_encode(&pin, &encoded);
	if (r < 0)
		goto out;
	value.substance = hash_short(encoded.data, encoded.len);
	r = buf_append(values, &value, sizeof(value));
out:
	buf_deinit(&encoded);
	pin_deinit(&pin);
	return r == -ENOMEM ? r : 0;
}

/* Puts the value that wins first. */
static int compare_values(const void *a, const void *b)
{
	const struct consensus_value *x = &((const struct value *)a)->stored;
	const struct consensus_value *y = &((const struct value *)b)->stored;

	return x->priority != y->priority ? uint64_compare(&y->priority, &x->priority)
					  : bytes_compare(y->p, y->n, x->p, x->n);
}

/* The import of a new pin can bring a mark from another history. So a passing also needs a value
 * before it from which it can have been made. */
static bool is_passing(const struct value *value, const struct value *end)
{
	bool has_source = false;

	for (const struct value *lower = value + 1; value->mark != 0 && lower < end; lower++) {
		if (lower->mark == value->mark)
			return false;
		has_source |= lower->substance == value->substance;
	}
	return has_source;
}

/* Returns 1 and the overridden value of @row, 0 if there is none, or -errno. */
static int find(const struct cluster *cluster, const struct store_txn *txn,
		const struct pin_row *row, struct consensus_value *ret)
{
	struct buf values = BUF_INIT(0);
	int r = row->flags & PIN_ROW_PENDING
		    ? 0
		    : cluster->consensus->ops->each_value(txn, row, 0, add_value, &values);
	struct value *all = (void *)values.data, *change = all;
	const size_t n = values.len / sizeof(*all);

	if (r == 0 && n > 0) {
		qsort(all, n, sizeof(*all), compare_values);
		while (is_passing(change, all + n))
			change++;
		r = change->substance != all->substance;
		*ret = change->stored;
	}
	buf_deinit(&values);
	return r;
}

int overridden_check(const struct cluster *cluster, const struct store_txn *txn,
		     const struct pin_row *row, const struct pin *pin)
{
	struct consensus_value value;

	if (version_info_passed_mark(pin) == 0 || cluster_has_peerset(cluster) ||
	    cluster->opt.offline || cluster->opt.config->follower_mode)
		return 0;
	return find(cluster, txn, row, &value);
}

struct repetition {
	struct change_plan plan;
	uint64_t serials[];
};

static int add_item(struct cluster_request *rq, const struct store_txn *txn,
		    const struct pin_row *row, struct err *e)
{
	struct consensus_value value = { 0 };
	struct cluster_item *item;
	int r = find(rq->cluster, txn, row, &value);

	if (r <= 0)
		return r;
	item = &rq->items[rq->n_items++];
	item->as_it_was = true;
	pin_reset(&item->pin);
	r = pin_pb_decode(value.p, value.n, &item->pin, e);
	if (r < 0)
		return r;
	r = cid_from_bytes(row->cid, row->cid_len, &item->pin.cid, e);
	if (r < 0)
		return r;
	r = pinning_pass_on(cluster_change_of(rq)->candidates, NULL, &item->pin);
	return r < 0 ? r : version_info_mark_passed(&item->pin, &rq->who.peer, clock_now_ns());
}

static int fill(struct change_plan *plan, struct cluster_request *rq, const struct store_txn *txn,
		struct err *e)
{
	const struct repetition *repetition = container_of(plan, struct repetition, plan);
	struct pin_row row;
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->items_max; i++)
		if (pinset_row(txn, repetition->serials[i], &row) == 0)
			r = add_item(rq, txn, &row, e);
	return r;
}

struct cluster_request *overridden_request(const uint64_t *serials, size_t n)
{
	struct repetition *repetition = calloc(1, sizeof(*repetition) + n * sizeof(*serials));

	if (!repetition)
		return NULL;
	repetition->plan = (struct change_plan){ .items_max = n, .fill = fill };
	memcpy(repetition->serials, serials, n * sizeof(*serials));
	return cluster_change_planned(&repetition->plan);
}
