/*
 * Loads whole pinsets and large batches. A member replicates them through the log (replicate.h); a
 * peer without a cluster, or offline, starts a cluster from them (bootstrap_import.h).
 */
#include <errno.h>
#include <stdlib.h>

#include "consensus/raft/bootstrap_import.h"
#include "consensus/raft/entries/load_spool.h"
#include "consensus/raft/raft_node_internal.h"
#include "consensus/raft/replicate.h"
#include "store/bulk.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

struct loader {
	struct consensus_loader base;
	struct raft_node *node;
	struct bulk *bulk;       /* the pins, for comparing and for bootstrap_import */
	struct load_spool spool; /* the pins as log entries */
	bool sealed;
};

static struct loader *loader_of(struct consensus_loader *base)
{
	return container_of(base, struct loader, base);
}

static int loader_add(struct consensus_loader *base, const struct bulk_pin *loaded)
{
	struct loader *loader = loader_of(base);
	struct bulk_pin pin = *loaded;
	struct entry_change change = { .value = loaded->value, .value_len = loaded->value_len };
	int r;

	pin.block = BULK_NO_BLOCK;
	r = bulk_add(loader->bulk, &pin);
	cid_copy(&change.cid, loaded->cid);
	return r < 0 ? r : load_spool_add(&loader->spool, &change);
}

static int loader_seal(struct consensus_loader *base)
{
	struct loader *loader = loader_of(base);
	int r = load_spool_seal(&loader->spool);

	if (r == 0)
		r = bulk_seal(loader->bulk);
	loader->sealed = r == 0;
	return r;
}

static void loader_free(struct consensus_loader *base)
{
	struct loader *loader = loader_of(base);

	bulk_free(loader->bulk);
	load_spool_deinit(&loader->spool);
	free(loader);
}

/* ---- comparing ---- */

/* Whether the import starts a cluster, so that nothing is replicated. */
static bool begins_cluster(struct raft_node *node)
{
	const struct folder_peer identity = node_identity(node);

	return node->opt.offline || folder_is_blank(&identity);
}

static int check_size(const struct load_spool *spool, uint64_t max, struct err *e)
{
	if (spool->entries.len <= max)
		return 0;
	return err_set(e, -EFBIG,
		       "the dump is too large for a raft cluster (limit: %llu GiB); nothing was "
		       "changed",
		       (unsigned long long)max >> 30);
}

static int complete_loader(const struct loader *loader, struct consensus_load *load, struct err *e)
{
	int r = load->complete ? load->complete(load->arg, e) : 0;

	if (r < 0)
		return r;
	if (!loader->sealed)
		return err_set(e, -EINVAL, "the dump is not complete");
	/* A new cluster starts from a snapshot, which is smaller than the spool. */
	if (begins_cluster(loader->node))
		return check_size(&loader->spool, DISK_SNAPSHOT_MAX, e);
	/* A merge replicates only the differences. */
	return load->method == CONSENSUS_MERGE
		   ? 0
		   : check_size(&loader->spool, loader->node->load_bytes_max, e);
}

static int compare_loader(struct loader *loader, struct consensus_load *load,
			  int (*fn)(void *arg, const struct bulk_change *change), void *arg,
			  struct err *e)
{
	int r = complete_loader(loader, load, e);

	if (r < 0)
		return r;
	load->used = load->method == CONSENSUS_MERGE ? CONSENSUS_MERGE : CONSENSUS_REPLACE;
	r = bulk_diff(loader->node->opt.store, loader->bulk, load->abort, fn, arg, &load->counts);
	if (load->used == CONSENSUS_MERGE) { /* keeps pins that the dump does not have */
		load->counts.pins += load->counts.removed;
		load->counts.removed = 0;
	}
	return r < 0 ? err_sys(e, r, "comparing with the pinset") : 0;
}

static int loader_compare(struct consensus_loader *base, struct consensus_load *load, struct err *e)
{
	return compare_loader(loader_of(base), load, load->differs, load->arg, e);
}

/* ---- committing: the worker thread ---- */

static int add_difference(void *arg, const struct bulk_change *d)
{
	struct entry_change change = { .value = d->value, .value_len = d->value_len };

	cid_copy(&change.cid, &d->cid);
	return d->gone ? 0 : load_spool_add(arg, &change);
}

static void init_load_spool(struct raft_node *node, struct load_spool *spool)
{
	load_spool_init(spool, store_folder(node->opt.store), node_identity(node).id,
			(uint64_t)clock_now_ns());
}

struct importing { /* arguments of decide_import */
	struct loader *loader;
	struct consensus_load *load;
	struct load_spool *merge; /* the differences; NULL: the pinset is replaced */
};

static int decide_import(void *arg, struct err *e)
{
	struct importing *importing = arg;
	int r;

	if (importing->merge)
		load_spool_reset(importing->merge);
	r = compare_loader(importing->loader, importing->load,
			   importing->merge ? add_difference : NULL, importing->merge, e);
	if (r == 0 && importing->merge)
		r = load_spool_seal(importing->merge);
	if (r == 0 && importing->merge)
		r = check_size(importing->merge, importing->loader->node->load_bytes_max, e);
	if (r == 0 && importing->load->allow)
		r = importing->load->allow(importing->load->arg, &importing->load->counts, e);
	if (r < 0)
		return r;
	/* There is nothing to do only if the import has no pins, and removes none. */
	return (importing->merge ? importing->merge : &importing->loader->spool)->parts > 1 ||
	       importing->load->counts.removed > 0;
}

static int merge_pinset(struct loader *loader, struct consensus_load *load, struct err *e)
{
	struct load_spool spool;
	struct importing importing = { loader, load, &spool };
	const struct replication replication = {
		.spool = &spool, .abort = load->abort, .decide = decide_import, .arg = &importing
	};
	int r;

	init_load_spool(loader->node, &spool);
	r = replicate_load(loader->node, &replication, e);
	load_spool_deinit(&spool);
	return r;
}

static int replace_pinset(struct loader *loader, struct consensus_load *load, struct err *e)
{
	struct importing importing = { .loader = loader, .load = load };
	const struct replication replication = { .spool = &loader->spool,
						 .replace = true,
						 .abort = load->abort,
						 .decide = decide_import,
						 .arg = &importing };

	if (loader->spool.origin != loader->node->stored.id)
		return err_set(
		    e, -EBUSY,
		    "the peer has left its cluster since the import began: write the dump again");
	return replicate_load(loader->node, &replication, e);
}

static int loader_commit(struct consensus_loader *base, struct consensus_load *load, struct err *e)
{
	struct loader *loader = loader_of(base);
	struct peerid members[2];
	struct store_info info;
	int r = complete_loader(loader, load, e);

	if (r < 0)
		return r;
	if (begins_cluster(loader->node)) {
		load->used = CONSENSUS_REPLACE;
		return bootstrap_import(loader->node, loader->bulk, load, e);
	}
	if (load->peerset == CONSENSUS_PEERSET_SINGLE &&
	    node_status_members(&loader->node->base, members, 2) != 1)
		return err_set(
		    e, -EINVAL,
		    "\"peerset\": \"single\" is refused: this cluster has other peers; nothing was "
		    "changed. For a cluster of this peer alone, first remove state/, which empties "
		    "this peer and leaves a dump in backups/");
	r = load->method == CONSENSUS_MERGE ? merge_pinset(loader, load, e)
					    : replace_pinset(loader, load, e);
	if (r == 0 && store_info_read(loader->node->opt.store, &info) == 0)
		load->counts.revision_after = info.revision;
	return r;
}

static const struct consensus_loader_ops loader_ops = {
	.add = loader_add,
	.seal = loader_seal,
	.compare = loader_compare,
	.commit = loader_commit,
	.free = loader_free,
};

int load_new(struct consensus *consensus, struct consensus_loader **ret)
{
	struct raft_node *node = raft_node_of(consensus);
	struct loader *loader = calloc(1, sizeof(*loader));
	int status;

	if (!loader)
		return -ENOMEM;
	loader->base.ops = &loader_ops;
	loader->node = node;
	init_load_spool(node, &loader->spool);
	status = bulk_new(store_folder(node->opt.store), &loader->bulk);
	if (status < 0) {
		loader_free(&loader->base);
		return status;
	}
	*ret = &loader->base;
	return 0;
}

/* ---- large batches ---- */

static int add_changes(const struct store_txn *txn, const struct consensus_many *many,
		       struct load_spool *spool, struct err *e)
{
	struct consensus_change change = { 0 };
	int r;

	for (;;) {
		struct entry_change out = { 0 };

		buf_reset(&change.value);
		r = many->next(many->arg, txn, &change, e);
		if (r <= 0)
			break;
		out.unpin = change.unpin;
		cid_copy(&out.cid, &change.cid);
		out.value = change.value.data;
		out.value_len = change.unpin ? 0 : change.value.len;
		r = load_spool_add(spool, &out);
		if (r < 0) {
			err_sys(e, r, "writing the changes to a temporary file");
			break;
		}
	}
	buf_deinit(&change.value);
	if (r == 0)
		r = load_spool_seal(spool);
	return r < 0 ? r : many->allow(many->arg, txn, e);
}

struct batching { /* arguments of decide_many */
	struct raft_node *node;
	const struct consensus_many *many;
	struct load_spool *changes;
	bool decided;
};

static int decide_many(void *arg, struct err *e)
{
	struct batching *batching = arg;
	struct store_txn *txn;
	int r;

	if (batching->decided) /* the changes can be read only once */
		return err_set(e, -EHOSTUNREACH,
			       "the leader and some pins changed during the request; nothing was "
			       "written; try again");
	batching->decided = true;
	r = store_read(batching->node->opt.store, &txn);
	if (r < 0)
		return err_sys(e, r, "reading the state");
	r = add_changes(txn, batching->many, batching->changes, e);
	store_read_end(txn);
	return r < 0 ? r : batching->changes->parts > 1;
}

int load_many(struct consensus *consensus, const struct consensus_many *many, struct err *e)
{
	struct raft_node *node = raft_node_of(consensus);
	struct load_spool spool;
	struct batching batching = { .node = node, .many = many, .changes = &spool };
	const struct replication replication = { .spool = &spool,
						 .decide = decide_many,
						 .arg = &batching };
	int status;

	init_load_spool(node, &spool);
	status = replicate_load(node, &replication, e);
	load_spool_deinit(&spool);
	return status;
}
