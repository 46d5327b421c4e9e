#include "folders/versions/remote_moves.h"

#include <stdlib.h>

#include "cluster/context/context.h"
#include "store/pinset.h"
#include "util/clock.h"
#include "util/order.h"

#define ASK_MS 3000 /* the least time between two questions to the holders */

static void note_arrival(struct buf *list, uint64_t serial, int64_t borrowed)
{
	const size_t n = list->len / sizeof(struct remote_move);
	struct remote_move *move =
	    n > 0 ? bsearch(&serial, list->data, n, sizeof(*move), uint64_compare) : NULL;

	if (move && move->borrowed == borrowed)
		move->has_arrived = true;
}

void remote_moves_replace(struct remote_moves *moves, struct buf *list)
{
	const struct remote_move *all = (const void *)moves->list.data;

	for (size_t i = 0; i < moves->list.len / sizeof(*all); i++)
		if (all[i].has_arrived)
			note_arrival(list, all[i].serial, all[i].borrowed);
	buf_deinit(&moves->list);
	moves->list = *list;
	buf_init(list, 0);
}

int64_t remote_moves_latest(const struct remote_moves *moves)
{
	const struct remote_move *all = (const void *)moves->list.data;
	int64_t latest = 0;

	for (size_t i = 0; i < moves->list.len / sizeof(*all); i++)
		if (!all[i].has_arrived && all[i].borrowed > latest)
			latest = all[i].borrowed;
	return latest;
}

static void on_answered(void *arg)
{
	struct remote_moves *moves = arg;

	for (size_t i = 0; i < moves->questions.n; i++) {
		const struct confirm *question = &moves->questions.v[i];

		if (question->pinned > 0 || question->refused == question->n_holders)
			note_arrival(&moves->list, question->serial, question->time);
	}
	confirms_clear(&moves->questions);
	work_end(moves->cluster);
}

static void add_question(struct remote_moves *moves, const struct store_txn *txn,
			 const struct remote_move *move)
{
	struct confirm *question = NULL;
	struct pin_row row;
	struct pin pin;

	pin_init(&pin);
	if (pinset_row(txn, move->serial, &row) == 0 && pinset_decode(&row, &pin, NULL) == 0)
		question = confirms_add_pin(&moves->questions, moves->cluster, &pin);
	pin_deinit(&pin);
	if (!question)
		return;
	question->accepts_holes = true;
	question->serial = move->serial;
	question->time = move->borrowed;
}

void remote_moves_ask(struct remote_moves *moves, struct cluster *cluster)
{
	const struct remote_move *all = (const void *)moves->list.data;
	const size_t n = moves->list.len / sizeof(*all);
	struct store_txn *txn;

	if (moves->questions.n > 0 || clock_mono_ms() < moves->next_ask_ms || !cluster->rpc ||
	    remote_moves_latest(moves) == 0 || store_read(cluster->opt.store, &txn) < 0)
		return;
	moves->cluster = cluster;
	moves->next_ask_ms = clock_mono_ms() + ASK_MS;
	for (size_t i = 0; i < n && moves->questions.n < CONFIRMS_MAX; i++, moves->next++)
		if (!all[moves->next % n].has_arrived)
			add_question(moves, txn, &all[moves->next % n]);
	store_read_end(txn);
	if (moves->questions.n == 0)
		return;
	work_begin(cluster);
	if (!confirms_ask(&moves->questions, cluster, on_answered, moves))
		on_answered(moves);
}
