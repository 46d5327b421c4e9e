#include "consensus/raft/bootstrap_import.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "consensus/raft/libraft/stored_log.h"
#include "consensus/raft/raft_node_internal.h"
#include "store/applied.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

/* The new term and index must be above all that former members can have seen. The gap is large and
 * partly random, because two peers that restart the same cluster with the next term would create
 * different entries with the same term and index. The index grows with the term, so that a member
 * that switches from one import to a later one does not take the later snapshot for one that it
 * has. */
#define TERM_GAP 65536
#define INDEXES_OF_A_TERM (UINT64_C(1) << 20)
#define RETRY_MS 10000 /* delay after a failure */

struct beginning {
	struct raft_node *r;
	struct bulk *bulk;
	struct consensus_load *ld;
	struct store_applied applied;
	struct buf
	    members; /* of the former cluster, in libraft's encoding; empty: this peer alone */
	struct err *e;
};

/* ---- the former cluster ---- */

/* The lineage must differ from that of any other import, and be later than the last one that this
 * peer has seen. */
static int choose_term(struct beginning *b, uint64_t last, struct err *e)
{
	const uint8_t *was = b->r->stored.cluster;
	uint8_t lineage[16];
	uint16_t chance;

	if (getrandom(&chance, sizeof(chance), 0) != sizeof(chance))
		return err_set(e, -EIO, "no random numbers available");
	b->applied.term = last + chance;
	do {
		b->applied.term += TERM_GAP;
		folder_make_lineage(was, b->applied.term, lineage);
	} while (!folder_is_later(lineage, was));
	b->applied.index = b->applied.term * INDEXES_OF_A_TERM;
	return 0;
}

static int read_former_cluster(struct beginning *b, struct err *e)
{
	struct stored_log f;
	int status = stored_log_read(b->r->opt.folder, &f, e);

	if (status < 0)
		return status;
	b->members = f.members;
	return choose_term(b, f.term, e);
}

/* ---- the new cluster ---- */

static int set_import_applied(struct store_txn *t, void *arg)
{
	struct beginning *b = arg;

	return store_applied_set(t, &b->applied);
}

static int fill_store(void *arg)
{
	struct beginning *b = arg;
	const struct bulk_check check = { .abort = b->ld->abort,
					  .with = set_import_applied,
					  .arg = b };

	return bulk_load(b->r->opt.store, b->bulk, &check, &b->ld->counts, b->e);
}

static int import_and_bootstrap(struct raft_node *r, void *arg, struct err *e)
{
	struct beginning *b = arg;
	bool keep = b->ld->peerset == CONSENSUS_PEERSET_KEEP;
	struct err why = { 0 };
	int status = 0;

	if (!folder_is_blank(&r->stored) && !r->opt.offline)
		return err_set(
		    e, -EBUSY,
		    "the peer has joined a cluster since the import began; nothing was changed");
	if (!folder_is_blank(&r->stored))
		status = read_former_cluster(b, e);
	if (!keep) { /* a damaged log matters only if the members are kept */
		buf_reset(&b->members);
		status = 0;
	}
	if (status == 0 && keep && (b->members.len == 0 || !r->stored.voted))
		status = err_set(e, -EINVAL,
				 "cannot keep the peerset: this peer is not a voter of a cluster; "
				 "nothing was changed");
	if (status == 0)
		status = bootstrap_prepare(r, &b->members, &b->applied, e);
	if (status == 0) {
		b->e = e;
		status = store_run(r->opt.store, fill_store, b);
	}
	if (status < 0)
		return status;
	status = bootstrap_finish(r, &why);
	return status == 0
		   ? 0
		   : err_set(e, -EINPROGRESS,
			     "%s; the pins were imported, and starting the cluster is retried",
			     why.msg);
}

int bootstrap_import(struct raft_node *r, struct bulk *bulk, struct consensus_load *ld,
		     struct err *e)
{
	struct beginning b = { .r = r, .bulk = bulk, .ld = ld };
	int status = bulk_diff(r->opt.store, bulk, ld->abort, NULL, NULL, &ld->counts);

	if (status < 0)
		return err_sys(e, status, "comparing with the pinset");
	status = ld->allow ? ld->allow(ld->arg, &ld->counts, e) : 0;
	if (status == 0)
		status = raft_node_with_core_stopped(r, import_and_bootstrap, &b, e);
	buf_deinit(&b.members);
	return status;
}

/* ---- taking over the pinset of a former cluster ---- */

static void report_takeover(const struct raft_former *f, uint64_t pins)
{
	log_info("took over %llu pins from %s", (unsigned long long)pins, f->name);
	if (f->suspicious > 0)
		log_warn(
		    "%llu of these pins have the same expire_at as many others. Unless you "
		    "requested it, this is an error of ipfs-cluster-service: check it, because "
		    "they are removed then",
		    (unsigned long long)f->suspicious);
}

int bootstrap_take_over(struct raft_node *r, void *none, struct err *e)
{
	const struct raft_former *f = r->opt.former;
	struct consensus_load ld = { .peerset = CONSENSUS_PEERSET_SINGLE };
	struct beginning b = { .r = r, .ld = &ld };
	int status;

	if (!folder_is_blank(&r->stored)) /* by an import that ran meanwhile */
		return 0;
	status = bulk_new(store_folder(r->opt.store), &b.bulk);

	if (status < 0)
		return err_sys(e, status, "taking over %s", f->name);
	status = f->fill(f->arg, b.bulk, e);
	if (status == 0) {
		status = bulk_seal(b.bulk);
		if (status < 0)
			err_sys(e, status, "taking over %s", f->name);
	}
	if (status == 0)
		status = import_and_bootstrap(r, &b, e);
	if (status == 0 || status == -EINPROGRESS)
		report_takeover(f, ld.counts.pins);
	bulk_free(b.bulk);
	return status;
}

/* ---- retrying an interrupted bootstrap ---- */

static void on_resumed(struct raft_node *r, int status)
{
	if (status < 0)
		r->resume_ms = clock_mono_ms() + RETRY_MS;
	else
		r->opt.events->all_changed(r->opt.events->arg);
}

/* Also when the user has created RAFT_NEW_CLUSTER. */
static bool is_due(const struct raft_node *r)
{
	return r->resume_ms != 0 ? clock_mono_ms() >= r->resume_ms
				 : r->phase == PHASE_BLANK && node_may_found(r);
}

void bootstrap_import_retry(struct raft_node *r)
{
	if (r->peerset.busy || r->stopping || !is_due(r))
		return;
	r->resume_ms = 0;
	raft_node_run_stopped(r, bootstrap_resume, "start a cluster from the stored pinset",
			      on_resumed);
}

/* ---- adopting another member's import ---- */

static int follow_import(struct raft_node *r, void *arg, struct err *e)
{
	const uint8_t *later = r->peerset.to_write.cluster;
	struct folder_peer p = r->stored;
	char dump[sizeof(FOLDER_FORMER) + 10];
	int status;

	if (!folder_is_later(later, p.cluster))
		return 0;
	snprintf(dump, sizeof(dump), FOLDER_FORMER, folder_first_term(p.cluster));
	status = reset_write_dump(r, dump, e);
	if (status < 0)
		return status;
	memcpy(p.cluster, later, sizeof(p.cluster));
	status = node_identity_write(r, &p, e);
	if (status < 0)
		return status;
	log_warn("the cluster was restarted from a pinset imported on another peer: this peer "
		 "adopts it; the former pinset is in %s/%s",
		 r->opt.folder, dump);
	return 0;
}

static void on_followed(struct raft_node *r, int status)
{
	if (status == 0)
		r->follow_ms = 0;
}

void bootstrap_import_follow(struct raft_node *r, const struct peerid *from,
			     const uint8_t lineage[16])
{
	if (!folder_is_later(lineage, r->peer.cluster) || !r->core || r->peerset.busy ||
	    r->stopping || clock_mono_ms() < r->follow_ms)
		return;
	if (!peerset_find_address(r, peerid_text(from).s) && !peerset_is_contact(r, from))
		return;
	r->follow_ms = clock_mono_ms() + RETRY_MS;
	memcpy(r->peerset.to_write.cluster, lineage, sizeof(r->peerset.to_write.cluster));
	raft_node_run_stopped(r, follow_import, "adopt the pinset imported on another peer",
			      on_followed);
}
