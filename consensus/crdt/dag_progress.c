/* Counts the missing blocks, and estimates how many more lie behind them. */
#include "consensus/crdt/dag_internal.h"

#include "util/clock.h"

/* Heights can be invented, so an estimate is limited. */
#define ESTIMATE_MAX UINT32_MAX

/* Returns the height of the highest head below @position, or 0 if there is none. */
static uint64_t highest_head_below(const struct store_txn *txn, uint64_t position)
{
	uint64_t number = 0, height, highest = 0;

	while (heads_next(txn, &number, &height) == 0)
		if (height < position && height > highest)
			highest = height;
	return highest;
}

static bool awaits_links(const struct fetches *fs)
{
	static const struct peerid no_author;

	return fs->n[FETCH_DEFERRED] > 0 || fetch_count_of(fs, FETCH_REQUESTED, &no_author) > 0 ||
	       fetch_count_of(fs, FETCH_WAITING, &no_author) > 0;
}

/* Estimates the blocks that are not known yet: one for each height between the last received block
 * and the history that this peer had before. The latter is remembered, because a local change
 * replaces its head. */
static uint64_t estimate_unknown(struct dag *dag, const struct store_txn *txn)
{
	struct dag_descent *descent = &dag->descent;
	uint64_t between;

	if (!awaits_links(&dag->fetches)) {
		*descent = (struct dag_descent){ 0 };
		return 0;
	}
	if (descent->n_blocks < DAG_ESTIMATE_AFTER || descent->position == 0)
		return 0;
	if (!descent->has_base || descent->base >= descent->position)
		descent->base = highest_head_below(txn, descent->position);
	descent->has_base = true;
	between = descent->position - 1 - descent->base;
	if (between > ESTIMATE_MAX)
		return ESTIMATE_MAX;
	return between > 0 ? between - 1 : 0; /* the next block is known */
}

/* The CID of a block ends with its hash. */
static uint32_t checksum_of(const struct cid *cid)
{
	uint32_t sum = 0;

	for (size_t i = 0; i < cid->len; i++)
		sum = sum << 8 | cid->bytes[i];
	return sum;
}

static void count_missing(struct dag *dag, struct consensus_sync *ret)
{
	const struct fetches *fs = &dag->fetches;
	const struct list *requested = &fs->of[FETCH_REQUESTED];
	size_t coming = fetch_count_coming(fs);
	size_t lost = fs->n[FETCH_FAILED], known = coming + lost;
	uint64_t n = 0, unknown = 0;
	struct store_txn *txn;

	if (store_read(dag->store, &txn) == 0) {
		wanted_count(txn, &n);
		unknown = estimate_unknown(dag, txn);
		store_read_end(txn);
	}
	ret->lost_sum = 0;
	list_each_entry (struct fetch, fetch, &fs->of[FETCH_FAILED], item)
		ret->lost_sum += checksum_of(&fetch->cid);
	list_each_entry (struct fetch, fetch, requested, item) {
		ret->lost_sum += fetch->again ? checksum_of(&fetch->cid) : 0;
		lost += fetch->again;
		coming -= fetch->again;
	}
	ret->wanted = n > known ? n : known;
	ret->coming = coming + (n > fs->n_linked ? n - fs->n_linked : 0);
	if (ret->coming > 0)
		ret->coming += unknown;
	ret->lost = lost;
}

void dag_count(struct dag *dag, unsigned merged, unsigned failed)
{
	struct consensus_sync now;

	count_missing(dag, &now);
	pthread_mutex_lock(&dag->lock);
	dag->state.merged += merged;
	dag->state.failed += failed;
	if (merged)
		dag->state.last_merge_s = clock_now_s();
	dag->state.wanted = now.wanted;
	dag->state.coming = now.coming;
	if (now.lost > dag->state.lost)
		dag->state.lost_ms = clock_mono_ms();
	dag->state.lost = now.lost;
	dag->state.lost_sum = now.lost_sum;
	dag->state.cannot_merge = dag->full;
	pthread_mutex_unlock(&dag->lock);
}

void dag_state(struct dag *dag, struct consensus_sync *ret)
{
	pthread_mutex_lock(&dag->lock);
	*ret = dag->state;
	pthread_mutex_unlock(&dag->lock);
}
