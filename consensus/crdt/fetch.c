#include "consensus/crdt/fetch.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"
#include "util/clock.h"

#define BLOCK_CID_BYTES 36

void fetches_init(struct fetches *fs)
{
	*fs = (struct fetches){ 0 };
	for (unsigned i = 0; i < FETCH_STATES; i++)
		list_init(&fs->of[i]);
}

void fetches_clear(struct fetches *fs)
{
	for (unsigned i = 0; i < FETCH_STATES; i++)
		while (!list_empty(&fs->of[i]))
			fetch_free(fs, container_of(fs->of[i].next, struct fetch, item));
	hash_table_deinit(&fs->by_cid);
}

int fetch_normalise(const struct cid *cid, struct cid *ret)
{
	static const uint8_t prefix[2] = { 1, CODEC_DAG_PB };
	size_t n;
	const uint8_t *hash = cid_multihash(cid, &n);

	if (n != BLOCK_CID_BYTES - sizeof(prefix) || hash[0] != MULTIHASH_SHA2_256 ||
	    cid_codec(cid) != CODEC_DAG_PB)
		return -EINVAL;
	memcpy(ret->bytes, prefix, sizeof(prefix));
	memmove(ret->bytes + sizeof(prefix), hash, n);
	ret->len = BLOCK_CID_BYTES;
	return 0;
}

static uint64_t hash_of(const struct cid *cid)
{
	return hash_short(cid->bytes, cid->len);
}

struct fetch *fetch_find(const struct fetches *fs, const struct cid *cid)
{
	hash_table_each_match (struct fetch, fetch, &fs->by_cid, hash_of(cid), by_cid)
		if (cid_equal(&fetch->cid, cid))
			return fetch;
	return NULL;
}

struct fetch *fetch_awaited(const struct fetches *fs, const struct cid *cid)
{
	struct fetch *fetch = fetch_find(fs, cid);

	return fetch && !fetch->bytes && fetch->state != FETCH_BAD ? fetch : NULL;
}

size_t fetch_count_coming(const struct fetches *fs)
{
	return fs->n[FETCH_WAITING] + fs->n[FETCH_REQUESTED] + fs->n[FETCH_DEFERRED] +
	       fs->n[FETCH_RECEIVED] + fs->n[FETCH_MERGING];
}

struct fetch *fetch_first(const struct fetches *fs, enum fetch_state state)
{
	const struct list *head = &fs->of[state];

	return list_empty(head) ? NULL : container_of(head->next, struct fetch, item);
}

size_t fetch_count_of(const struct fetches *fs, enum fetch_state state, const struct peerid *author)
{
	const struct list *head = &fs->of[state];
	size_t n = 0;

	list_each_entry (struct fetch, fetch, head, item)
		n += peerid_equal(&fetch->author, author);
	return n;
}

struct fetch *fetch_new(struct fetches *fs, const struct cid *cid, const struct peerid *author,
			const struct peerid *from)
{
	struct fetch *fetch = NULL;

	if (fs->n[FETCH_WAITING] < FETCH_WAITING_MAX)
		fetch = calloc(1, sizeof(*fetch));
	if (!fetch)
		return NULL;
	cid_copy(&fetch->cid, cid);
	if (author)
		fetch->author = *author;
	if (from)
		fetch->from = *from;
	fetch->since_ms = clock_mono_ms();
	list_add_tail(&fs->of[FETCH_WAITING], &fetch->item);
	hash_table_add(&fs->by_cid, &fetch->by_cid, hash_of(cid));
	fs->n[FETCH_WAITING]++;
	return fetch;
}

static void drop_bytes(struct fetches *fs, struct fetch *fetch)
{
	if (fetch->open)
		merge_close(&fetch->merge);
	fetch->open = false;
	assert(fs->held >= fetch->len);
	fs->held -= fetch->len;
	fetch->len = 0;
	free(fetch->bytes);
	fetch->bytes = NULL;
}

void fetch_free(struct fetches *fs, struct fetch *fetch)
{
	drop_bytes(fs, fetch);
	fs->n[fetch->state]--;
	fs->n_linked -= fetch->linked;
	list_del(&fetch->item);
	hash_table_remove(&fs->by_cid, &fetch->by_cid);
	free(fetch);
}

static void fetch_leave(struct fetches *fs, struct fetch *fetch, enum fetch_state state)
{
	assert(fs->n[fetch->state] > 0);
	list_del(&fetch->item);
	fs->n[fetch->state]--;
	fs->n[state]++;
	fetch->state = state;
	fetch->since_ms = clock_mono_ms();
}

void fetch_enter(struct fetches *fs, struct fetch *fetch, enum fetch_state state)
{
	struct fetch *failed = fetch_first(fs, FETCH_FAILED), *bad = fetch_first(fs, FETCH_BAD);
	bool lost = state == FETCH_FAILED || state == FETCH_BAD;

	if (lost && fs->n[FETCH_FAILED] + fs->n[FETCH_BAD] >= FETCH_LOST_MAX)
		fetch_free(fs, !failed || (bad && bad->since_ms < failed->since_ms) ? bad : failed);
	fetch_leave(fs, fetch, state);
	list_add_tail(&fs->of[state], &fetch->item);
	if (state != FETCH_RECEIVED && state != FETCH_MERGING)
		drop_bytes(fs, fetch);
}

void fetch_return(struct fetches *fs, struct fetch *fetch, enum fetch_state state)
{
	fetch_leave(fs, fetch, state);
	list_add(&fs->of[state], &fetch->item);
}

void fetch_mark_linked(struct fetches *fs, struct fetch *fetch)
{
	fs->n_linked += !fetch->linked;
	fetch->linked = true;
}

int fetch_take(struct fetches *fs, struct fetch *fetch, const uint8_t *bytes, size_t n)
{
	uint8_t *copy = malloc(n + 1);

	if (!copy)
		return -ENOMEM;
	memcpy(copy, bytes, n);
	drop_bytes(fs, fetch);
	fetch->bytes = copy;
	fetch->len = n;
	fs->held += n;
	fetch->merge.place = (struct merge_place){ 0 };
	fetch->merged = fetch->bad = false;
	fetch_enter(fs, fetch, FETCH_RECEIVED);
	return 0;
}
