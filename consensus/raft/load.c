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
	struct raft_node *r;
	struct bulk *bulk;       /* for comparing, and for bootstrap_import */
	struct load_spool spool; /* for the log */
	bool sealed;
};

static struct loader *loader_of(struct consensus_loader *base)
{
	return container_of(base, struct loader, base);
}

static int loader_add(struct consensus_loader *base, const struct bulk_pin *p)
{
	struct loader *l = loader_of(base);
	struct bulk_pin pin = *p;
	struct entry_change ch = { .value = p->value, .value_len = p->value_len };
	int r;

	pin.block = BULK_NO_BLOCK;
	r = bulk_add(l->bulk, &pin);
	cid_copy(&ch.cid, p->cid);
	return r < 0 ? r : load_spool_add(&l->spool, &ch);
}

static int loader_seal(struct consensus_loader *base)
{
	struct loader *l = loader_of(base);
	int r = load_spool_seal(&l->spool);

	if (r == 0)
		r = bulk_seal(l->bulk);
	l->sealed = r == 0;
	return r;
}

static void loader_free(struct consensus_loader *base)
{
	struct loader *l = loader_of(base);

	bulk_free(l->bulk);
	load_spool_deinit(&l->spool);
	free(l);
}

/* ---- comparing ---- */

/* Whether the import starts a cluster, so that nothing is replicated. */
static bool begins_cluster(struct raft_node *r)
{
	const struct folder_peer p = node_identity(r);

	return r->opt.offline || folder_is_blank(&p);
}

static int check_size(const struct load_spool *s, uint64_t max, struct err *e)
{
	if (s->entries.len <= max)
		return 0;
	return err_set(e, -EFBIG,
		       "the dump is too large for a raft cluster (limit: %llu GiB); nothing was "
		       "changed",
		       (unsigned long long)max >> 30);
}

static int complete_loader(const struct loader *l, struct consensus_load *ld, struct err *e)
{
	int r = ld->complete ? ld->complete(ld->arg, e) : 0;

	if (r < 0)
		return r;
	if (!l->sealed)
		return err_set(e, -EINVAL, "the dump is not complete");
	if (begins_cluster(l->r)) /* from a snapshot, which is smaller than the spool */
		return check_size(&l->spool, DISK_SNAPSHOT_MAX, e);
	return ld->method == CONSENSUS_MERGE /* replicates only differences */
		   ? 0
		   : check_size(&l->spool, l->r->load_bytes_max, e);
}

static int compare_loader(struct loader *l, struct consensus_load *ld,
			  int (*fn)(void *arg, const struct bulk_change *ch), void *arg,
			  struct err *e)
{
	int r = complete_loader(l, ld, e);

	if (r < 0)
		return r;
	ld->used = ld->method == CONSENSUS_MERGE ? CONSENSUS_MERGE : CONSENSUS_REPLACE;
	r = bulk_diff(l->r->opt.store, l->bulk, ld->abort, fn, arg, &ld->counts);
	if (ld->used == CONSENSUS_MERGE) { /* keeps pins that the dump does not have */
		ld->counts.pins += ld->counts.removed;
		ld->counts.removed = 0;
	}
	return r < 0 ? err_sys(e, r, "comparing with the pinset") : 0;
}

static int loader_compare(struct consensus_loader *base, struct consensus_load *ld, struct err *e)
{
	return compare_loader(loader_of(base), ld, ld->differs, ld->arg, e);
}

/* ---- committing: the worker thread ---- */

static int add_difference(void *arg, const struct bulk_change *d)
{
	struct entry_change ch = { .value = d->value, .value_len = d->value_len };

	cid_copy(&ch.cid, &d->cid);
	return d->gone ? 0 : load_spool_add(arg, &ch);
}

static void init_load_spool(struct raft_node *r, struct load_spool *s)
{
	load_spool_init(s, store_folder(r->opt.store), node_identity(r).id,
			(uint64_t)clock_now_ns());
}

struct importing { /* arguments of decide_import */
	struct loader *l;
	struct consensus_load *ld;
	struct load_spool *merge; /* the differences; NULL: the pinset is replaced */
};

static int decide_import(void *arg, struct err *e)
{
	struct importing *im = arg;
	int r;

	if (im->merge)
		load_spool_reset(im->merge);
	r = compare_loader(im->l, im->ld, im->merge ? add_difference : NULL, im->merge, e);
	if (r == 0 && im->merge)
		r = load_spool_seal(im->merge);
	if (r == 0 && im->merge)
		r = check_size(im->merge, im->l->r->load_bytes_max, e);
	if (r == 0 && im->ld->allow)
		r = im->ld->allow(im->ld->arg, &im->ld->counts, e);
	if (r < 0)
		return r;
	/* without pins there is nothing to merge, and an empty pinset stays empty */
	return (im->merge ? im->merge : &im->l->spool)->parts > 1;
}

static int merge_pinset(struct loader *l, struct consensus_load *ld, struct err *e)
{
	struct load_spool s;
	struct importing im = { l, ld, &s };
	const struct replication x = {
		.spool = &s, .abort = ld->abort, .decide = decide_import, .arg = &im
	};
	int r;

	init_load_spool(l->r, &s);
	r = replicate_load(l->r, &x, e);
	load_spool_deinit(&s);
	return r;
}

static int replace_pinset(struct loader *l, struct consensus_load *ld, struct err *e)
{
	struct importing im = { .l = l, .ld = ld };
	const struct replication x = { .spool = &l->spool,
				       .replace = true,
				       .abort = ld->abort,
				       .decide = decide_import,
				       .arg = &im };

	if (l->spool.origin != l->r->stored.id)
		return err_set(
		    e, -EBUSY,
		    "the peer has left its cluster since the import began: write the dump again");
	return replicate_load(l->r, &x, e);
}

static int loader_commit(struct consensus_loader *base, struct consensus_load *ld, struct err *e)
{
	struct loader *l = loader_of(base);
	struct peerid members[2];
	struct store_info info;
	int r = complete_loader(l, ld, e);

	if (r < 0)
		return r;
	if (begins_cluster(l->r)) {
		ld->used = CONSENSUS_REPLACE;
		return bootstrap_import(l->r, l->bulk, ld, e);
	}
	if (ld->peerset == CONSENSUS_PEERSET_SINGLE &&
	    node_status_members(&l->r->base, members, 2) != 1)
		return err_set(
		    e, -EINVAL,
		    "\"peerset\": \"single\" is refused: this cluster has other peers; nothing "
		    "was changed. For a cluster of this peer alone, first remove state/");
	r = ld->method == CONSENSUS_MERGE ? merge_pinset(l, ld, e) : replace_pinset(l, ld, e);
	if (r == 0 && store_info_read(l->r->opt.store, &info) == 0)
		ld->counts.revision_after = info.revision;
	return r;
}

static const struct consensus_loader_ops loader_ops = {
	.add = loader_add,
	.seal = loader_seal,
	.compare = loader_compare,
	.commit = loader_commit,
	.free = loader_free,
};

int load_new(struct consensus *c, struct consensus_loader **ret)
{
	struct raft_node *r = raft_node_of(c);
	struct loader *l = calloc(1, sizeof(*l));
	int status;

	if (!l)
		return -ENOMEM;
	l->base.ops = &loader_ops;
	l->r = r;
	init_load_spool(r, &l->spool);
	status = bulk_new(store_folder(r->opt.store), &l->bulk);
	if (status < 0) {
		loader_free(&l->base);
		return status;
	}
	*ret = &l->base;
	return 0;
}

/* ---- large batches ---- */

static int add_changes(const struct store_txn *t, const struct consensus_many *m,
		       struct load_spool *s, struct err *e)
{
	struct consensus_change ch = { 0 };
	int r;

	for (;;) {
		struct entry_change out = { 0 };

		buf_reset(&ch.value);
		r = m->next(m->arg, t, &ch, e);
		if (r <= 0)
			break;
		out.unpin = ch.unpin;
		cid_copy(&out.cid, &ch.cid);
		out.value = ch.value.data;
		out.value_len = ch.unpin ? 0 : ch.value.len;
		r = load_spool_add(s, &out);
		if (r < 0) {
			err_sys(e, r, "writing the changes to a temporary file");
			break;
		}
	}
	buf_deinit(&ch.value);
	if (r == 0)
		r = load_spool_seal(s);
	return r < 0 ? r : m->allow(m->arg, t, e);
}

struct batching { /* arguments of decide_many */
	struct raft_node *r;
	const struct consensus_many *m;
	struct load_spool *changes;
	bool decided;
};

static int decide_many(void *arg, struct err *e)
{
	struct batching *b = arg;
	struct store_txn *t;
	int r;

	if (b->decided) /* the changes can be read only once */
		return err_set(e, -EHOSTUNREACH,
			       "the leader and some pins changed during the request; nothing was "
			       "written; try again");
	b->decided = true;
	r = store_read(b->r->opt.store, &t);
	if (r < 0)
		return err_sys(e, r, "reading the state");
	r = add_changes(t, b->m, b->changes, e);
	store_read_end(t);
	return r < 0 ? r : b->changes->parts > 1;
}

int load_many(struct consensus *c, const struct consensus_many *m, struct err *e)
{
	struct raft_node *r = raft_node_of(c);
	struct load_spool s;
	struct batching b = { .r = r, .m = m, .changes = &s };
	const struct replication x = { .spool = &s, .decide = decide_many, .arg = &b };
	int status;

	init_load_spool(r, &s);
	status = replicate_load(r, &x, e);
	load_spool_deinit(&s);
	return status;
}
