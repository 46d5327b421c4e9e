#include "consensus/crdt/load.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "consensus/crdt/delta.h"
#include "util/buf.h"
#include "util/container.h"

#define PACKET_BYTES (256u << 10)
#define PACKETS 4 /* packets on their way from the caller to the thread */

/* Precedes each pin in a packet. */
struct packet_pin {
	struct bulk_pin pin; /* its pointers are set by the thread */
	uint16_t cid_len;
	/* CID, value, name */
};

struct loader {
	struct consensus_loader base;
	struct store *store;
	const atomic_bool *others_known;
	struct bulk *bulk;
	struct chain *chain;
	struct cid head;
	uint64_t height;
	bool sealed;

	pthread_t thread;
	bool started;
	pthread_mutex_t lock; /* guards the fields below, but not the bytes in packets */
	pthread_cond_t changed;
	struct buf packets[PACKETS];
	/* Packets handed over so far. The caller fills packets[filled % PACKETS]. */
	unsigned filled, done;
	bool ending;
	int error; /* result of the thread */
};

/* ---- the thread ---- */

static int take_block(void *arg, const struct cid *cid, const void *data, size_t len,
		      uint64_t height)
{
	struct loader *loader = arg;

	return bulk_add_block(loader->bulk, cid, data, len, height);
}

/* Reads one pin at @record; returns its size. */
static int take_pin(struct loader *loader, const uint8_t *record)
{
	struct packet_pin head;
	struct bulk_pin *pin = &head.pin;
	struct cid cid;
	int r;

	memcpy(&head, record, sizeof(head));
	record += sizeof(head);
	cid.len = head.cid_len;
	memcpy(cid.bytes, record, head.cid_len);
	pin->cid = &cid;
	pin->value = record + head.cid_len;
	pin->name = (const char *)pin->value + pin->value_len;
	r = chain_add(loader->chain, &cid, pin->value, pin->value_len, &pin->block);
	pin->height = pin->block + 1;
	if (r == 0)
		r = bulk_add(loader->bulk, pin);
	return r < 0 ? r : (int)(sizeof(head) + head.cid_len + pin->value_len + pin->name_len);
}

static int take_packet(struct loader *loader, const struct buf *packet)
{
	for (size_t at = 0; at < packet->len;) {
		int n = take_pin(loader, packet->data + at);

		if (n < 0)
			return n;
		at += (size_t)n;
	}
	return 0;
}

static void *loader_main(void *arg)
{
	struct loader *loader = arg;

	pthread_mutex_lock(&loader->lock);
	for (;;) {
		struct buf *packet = &loader->packets[loader->done % PACKETS];
		int r;

		while (loader->done == loader->filled && !loader->ending)
			pthread_cond_wait(&loader->changed, &loader->lock);
		if (loader->done == loader->filled || loader->error < 0)
			break;
		pthread_mutex_unlock(&loader->lock);
		r = take_packet(loader, packet);
		pthread_mutex_lock(&loader->lock);
		if (r < 0)
			loader->error = r;
		loader->done++;
		pthread_cond_signal(&loader->changed);
	}
	pthread_mutex_unlock(&loader->lock);
	return NULL;
}

/* ---- the caller ---- */

/* The thread ends at each seal. */
static int start_thread(struct loader *loader)
{
	int r;

	if (loader->started)
		return 0;
	loader->ending = false;
	r = -pthread_create(&loader->thread, NULL, loader_main, loader);
	loader->started = r == 0;
	if (r == 0)
		pthread_setname_np(loader->thread, "import");
	return r;
}

/* Hands the packet to the thread and waits for a free one. */
static int next_packet(struct loader *loader)
{
	int r = start_thread(loader);

	if (r < 0)
		return r;
	pthread_mutex_lock(&loader->lock);
	loader->filled++;
	pthread_cond_signal(&loader->changed);
	while (loader->filled - loader->done == PACKETS && loader->error == 0)
		pthread_cond_wait(&loader->changed, &loader->lock);
	r = loader->error;
	pthread_mutex_unlock(&loader->lock);
	if (r == 0)
		buf_reset(&loader->packets[loader->filled % PACKETS]);
	return r;
}

static int loader_add(struct consensus_loader *base, const struct bulk_pin *pin)
{
	struct loader *loader = container_of(base, struct loader, base);
	struct buf *packet = &loader->packets[loader->filled % PACKETS];
	const struct packet_pin head = { .pin = *pin, .cid_len = pin->cid->len };
	size_t start = packet->len;
	int r = buf_append(packet, &head, sizeof(head));

	if (r == 0)
		r = buf_append(packet, pin->cid->bytes, pin->cid->len);
	if (r == 0)
		r = buf_append(packet, pin->value, pin->value_len);
	if (r == 0)
		r = buf_append(packet, pin->name, pin->name_len);
	if (r < 0) {
		packet->len = start;
		return r;
	}
	return packet->len >= PACKET_BYTES ? next_packet(loader) : 0;
}

static void stop_thread(struct loader *loader)
{
	if (!loader->started)
		return;
	pthread_mutex_lock(&loader->lock);
	loader->ending = true;
	pthread_cond_signal(&loader->changed);
	pthread_mutex_unlock(&loader->lock);
	pthread_join(loader->thread, NULL);
	loader->started = false;
}

static int loader_seal(struct consensus_loader *base)
{
	struct loader *loader = container_of(base, struct loader, base);
	int r = next_packet(loader);

	stop_thread(loader);
	if (r == 0)
		r = loader->error;
	if (r == 0)
		r = chain_finish(loader->chain, &loader->head, &loader->height);
	if (r == 0)
		r = bulk_seal(loader->bulk);
	for (unsigned i = 0; i < PACKETS; i++)
		buf_deinit(&loader->packets[i]);
	loader->sealed = r == 0;
	return r;
}

static void loader_free(struct consensus_loader *base)
{
	struct loader *loader = container_of(base, struct loader, base);

	if (loader->started) {
		pthread_mutex_lock(&loader->lock);
		loader->error = -ECANCELED; /* discard packets that are still queued */
		pthread_mutex_unlock(&loader->lock);
	}
	stop_thread(loader);
	chain_free(loader->chain);
	bulk_free(loader->bulk);
	for (unsigned i = 0; i < PACKETS; i++)
		buf_deinit(&loader->packets[i]);
	pthread_cond_destroy(&loader->changed);
	pthread_mutex_destroy(&loader->lock);
	free(loader);
}

/* ---- committing ---- */

/* Completes the pinset and chooses the method, which follows from known peers alone. */
static int prepare(const struct loader *loader, struct consensus_load *load, struct err *e)
{
	int r = load->complete ? load->complete(load->arg, e) : 0;

	if (r < 0)
		return r;
	if (!loader->sealed)
		return err_set(e, -EINVAL, "the dump is incomplete");
	load->used = load->method;
	if (load->used == CONSENSUS_DEFAULT)
		load->used = loader->others_known && atomic_load(loader->others_known)
				 ? CONSENSUS_UPDATE
				 : CONSENSUS_REPLACE;
	if (load->used == CONSENSUS_REPLACE) {
		cid_copy(&load->head, &loader->head);
		load->height = loader->height;
	}
	return 0;
}

static int loader_compare(struct consensus_loader *base, struct consensus_load *load, struct err *e)
{
	struct loader *loader = container_of(base, struct loader, base);
	int r = prepare(loader, load, e);

	if (r < 0)
		return r;
	r = crdt_load_compare(loader->store, loader->bulk, load);
	return r < 0 ? err_sys(e, r, "comparing the dump with the pinset") : 0;
}

static int loader_commit(struct consensus_loader *base, struct consensus_load *load, struct err *e)
{
	struct loader *loader = container_of(base, struct loader, base);
	struct bulk_check check = { .allow = load->allow, .arg = load->arg, .abort = load->abort };
	int r = prepare(loader, load, e);

	if (r < 0)
		return r;
	if (load->used != CONSENSUS_REPLACE)
		return crdt_load_update(loader->store, loader->bulk, load, e);
	return bulk_load(loader->store, loader->bulk, &check, &load->counts, e);
}

static const struct consensus_loader_ops loader_ops = {
	.add = loader_add,
	.seal = loader_seal,
	.compare = loader_compare,
	.commit = loader_commit,
	.free = loader_free,
};

int crdt_load_new(struct store *store, const atomic_bool *others_known,
		  struct consensus_loader **ret)
{
	struct loader *loader = calloc(1, sizeof(*loader));
	int r;

	if (!loader)
		return -ENOMEM;
	loader->base.ops = &loader_ops;
	loader->store = store;
	loader->others_known = others_known;
	pthread_mutex_init(&loader->lock, NULL);
	pthread_cond_init(&loader->changed, NULL);
	r = bulk_new(store_folder(store), &loader->bulk);
	if (r == 0)
		r = chain_new(take_block, loader, &loader->chain);
	if (r < 0) {
		loader_free(&loader->base);
		return r;
	}
	*ret = &loader->base;
	return 0;
}

/* ---- a chain of blocks ---- */

struct chain {
	chain_block_fn fn;
	void *arg;
	struct cid head; /* CID of the last block */
	uint64_t n_blocks;
	struct delta_draft draft; /* the entries of the next block */
	struct buf block;
};

int chain_new(chain_block_fn fn, void *arg, struct chain **ret)
{
	struct chain *chain = calloc(1, sizeof(*chain));

	if (!chain)
		return -ENOMEM;
	chain->fn = fn;
	chain->arg = arg;
	*ret = chain;
	return 0;
}

void chain_free(struct chain *chain)
{
	if (!chain)
		return;
	delta_draft_deinit(&chain->draft);
	buf_deinit(&chain->block);
	free(chain);
}

static int chain_cut(struct chain *chain)
{
	struct delta delta;
	int r = delta_draft_read(&chain->draft, chain->n_blocks + 1, &delta);

	if (r < 0)
		return r;
	buf_reset(&chain->block);
	r = block_encode(&delta, &chain->head, chain->n_blocks > 0, &chain->block);
	free(delta.elements);
	if (r < 0)
		return r;
	block_cid(chain->block.data, chain->block.len, &chain->head);
	chain->n_blocks++;
	delta_draft_reset(&chain->draft);
	return chain->fn(chain->arg, &chain->head, chain->block.data, chain->block.len,
			 chain->n_blocks);
}

int chain_add(struct chain *chain, const struct cid *pin, const void *value, size_t len,
	      uint64_t *ret_block)
{
	int r = delta_draft_add(&chain->draft, pin, false, value, len);

	if (r < 0)
		return r;
	*ret_block = chain->n_blocks;
	return chain->draft.size > DELTA_BATCH_MAX ? chain_cut(chain) : 0;
}

int chain_finish(struct chain *chain, struct cid *ret_head, uint64_t *ret_height)
{
	int r = chain->draft.n > 0 ? chain_cut(chain) : 0;

	cid_copy(ret_head, &chain->head);
	*ret_height = chain->n_blocks;
	return r;
}
