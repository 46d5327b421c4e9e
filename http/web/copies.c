/* Counts the copies of the names in the view "Files". The peers are asked as for status/copies. */
#include <errno.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/web/files.h"
#include "store/pinset.h"
#include "util/clock.h"

#define PATIENCE_MS 2000 /* how long a listing waits for the replies of the peers */
#define CHECK_NS (100 * NS_PER_MS)

/* A query that the job and the peer's loop share. The answer can arrive after the job has ended, so
 * the side that finishes last frees the struct. */
struct question {
	uv_mutex_t lock;
	uv_cond_t answered;
	unsigned users;
	struct cluster_request *request;
	int status;
};

/* The caller holds the lock, which this function releases. */
static void leave(struct question *question)
{
	const bool is_last = --question->users == 0;

	uv_cond_signal(&question->answered);
	uv_mutex_unlock(&question->lock);
	if (!is_last)
		return;
	cluster_request_free(question->request);
	uv_cond_destroy(&question->answered);
	uv_mutex_destroy(&question->lock);
	free(question);
}

static void on_answer(struct cluster_request *request, int status)
{
	struct question *question = request->arg;

	uv_mutex_lock(&question->lock);
	question->status = status;
	leave(question);
}

/* Returns the replies of the other peers, which the caller frees, or NULL. */
static struct cluster_replies *ask_peers(struct job *job, const struct cid *pins, size_t n)
{
	const int64_t until_ms = clock_mono_ms() + PATIENCE_MS;
	struct cluster_request *request = cluster_query_pins(n);
	struct question *question = request ? calloc(1, sizeof(*question)) : NULL;
	struct cluster_replies *replies = NULL;

	if (!question) {
		cluster_request_free(request);
		return NULL;
	}
	uv_mutex_init(&question->lock);
	uv_cond_init(&question->answered);
	question->users = 2;
	question->request = request;
	for (size_t i = 0; i < n; i++)
		cid_copy(&request->statuses.cids[i], &pins[i]);
	request->done = on_answer;
	request->arg = question;
	cluster_post(job->cluster, request);
	uv_mutex_lock(&question->lock);
	while (question->users == 2 && clock_mono_ms() < until_ms &&
	       !atomic_load(&job->client.is_interrupted))
		uv_cond_timedwait(&question->answered, &question->lock, CHECK_NS);
	if (question->users == 1 && question->status == 0)
		replies = cluster_query_take(request);
	leave(question);
	return replies;
}

void files_set_copies(struct job *job, const struct buf *pins, json_t *objects)
{
	const struct cid *cids = (const void *)pins->data;
	const size_t n = pins->len / sizeof(*cids);
	struct cluster_replies *replies = n > 0 ? ask_peers(job, cids, n) : NULL;
	struct store_txn *txn;
	struct pin pin;

	if (!replies || store_read(cluster_store(job->cluster), &txn) < 0) {
		cluster_replies_free(replies);
		return;
	}
	pin_init(&pin);
	for (size_t i = 0; i < n; i++) {
		json_t *object = json_array_get(objects, i);
		struct cluster_copies copies;
		struct pin_row row;

		pin_reset(&pin);
		if (pinset_find(txn, &cids[i], &row) < 0 || pinset_decode(&row, &pin, NULL) < 0 ||
		    pin.type != PIN_TYPE_DATA ||
		    cluster_folder_copies(job->cluster, txn, &row, &pin, replies, &copies) < 0)
			continue;
		json_object_set_new(object, "copies",
				    json_pack("[ii]", (int)copies.present, (int)copies.wanted));
		json_object_set_new(object, "too_few", json_boolean(copies.too_few));
	}
	pin_deinit(&pin);
	store_read_end(txn);
	cluster_replies_free(replies);
}
