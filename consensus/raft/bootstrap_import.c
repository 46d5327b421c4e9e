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
	struct raft_node *node;
	struct bulk *bulk;
	struct consensus_load *load;
	struct store_applied applied;
	/* The members of the former cluster, in libraft's encoding. Empty means only this peer. */
	struct buf members;
	struct err *e;
};

/* ---- the former cluster ---- */

/* The epoch must differ from that of any other import, and be later than the last one that this
 * peer has seen. */
static int choose_term(struct beginning *beginning, uint64_t last, struct err *e)
{
	const uint8_t *was = beginning->node->stored.cluster;
	uint8_t epoch[16];
	uint16_t chance;

	if (getrandom(&chance, sizeof(chance), 0) != sizeof(chance))
		return err_set(e, -EIO, "no random numbers available");
	beginning->applied.term = last + chance;
	do {
		beginning->applied.term += TERM_GAP;
		folder_make_epoch(was, beginning->applied.term, epoch);
	} while (!folder_is_later(epoch, was));
	beginning->applied.index = beginning->applied.term * INDEXES_OF_A_TERM;
	return 0;
}

static int read_former_cluster(struct beginning *beginning, struct err *e)
{
	struct stored_log stored;
	int status = stored_log_read(beginning->node->opt.folder, &stored, e);

	if (status < 0)
		return status;
	beginning->members = stored.members;
	return choose_term(beginning, stored.term, e);
}

/* ---- the new cluster ---- */

static int set_import_applied(struct store_txn *txn, void *arg)
{
	struct beginning *beginning = arg;

	return store_applied_set(txn, &beginning->applied);
}

static int fill_store(void *arg)
{
	struct beginning *beginning = arg;
	const struct bulk_check check = { .abort = beginning->load->abort,
					  .with = set_import_applied,
					  .arg = beginning };

	return bulk_load(beginning->node->opt.store, beginning->bulk, &check,
			 &beginning->load->counts, beginning->e);
}

static int import_and_bootstrap(struct raft_node *node, void *arg, struct err *e)
{
	struct beginning *beginning = arg;
	bool keep = beginning->load->peerset == CONSENSUS_PEERSET_KEEP;
	struct err why = { 0 };
	int status = 0;

	if (!folder_is_blank(&node->stored) && !node->opt.offline)
		return err_set(
		    e, -EBUSY,
		    "the peer has joined a cluster since the import began; nothing was changed");
	if (!folder_is_blank(&node->stored))
		status = read_former_cluster(beginning, e);
	if (!keep) { /* a damaged log matters only if the members are kept */
		buf_reset(&beginning->members);
		status = 0;
	}
	if (status == 0 && keep && (beginning->members.len == 0 || !node->stored.voted))
		status = err_set(e, -EINVAL,
				 "cannot keep the peerset: this peer is not a voter of a cluster; "
				 "nothing was changed");
	if (status == 0)
		status = bootstrap_prepare(node, &beginning->members, &beginning->applied, e);
	if (status == 0) {
		beginning->e = e;
		status = store_run(node->opt.store, fill_store, beginning);
	}
	if (status < 0)
		return status;
	status = bootstrap_finish(node, &why);
	return status == 0
		   ? 0
		   : err_set(e, -EINPROGRESS,
			     "%s; the pins were imported, and starting the cluster is retried",
			     why.msg);
}

int bootstrap_import(struct raft_node *node, struct bulk *bulk, struct consensus_load *load,
		     struct err *e)
{
	struct beginning beginning = { .node = node, .bulk = bulk, .load = load };
	int status = bulk_diff(node->opt.store, bulk, load->abort, NULL, NULL, &load->counts);

	if (status < 0)
		return err_sys(e, status, "comparing with the pinset");
	status = load->allow ? load->allow(load->arg, &load->counts, e) : 0;
	if (status == 0)
		status = raft_node_with_core_stopped(node, import_and_bootstrap, &beginning, e);
	buf_deinit(&beginning.members);
	return status;
}

/* ---- taking over the pinset of a former cluster ---- */

static void report_takeover(const struct raft_former *former, uint64_t pins)
{
	log_info("took over %llu pins from %s", (unsigned long long)pins, former->name);
	if (former->suspicious > 0)
		log_warn(
		    "%llu of these pins have the same expire_at as many others. Unless you "
		    "requested it, this is an error of ipfs-cluster-service: check it, because "
		    "they are removed then",
		    (unsigned long long)former->suspicious);
}

int bootstrap_take_over(struct raft_node *node, void *none, struct err *e)
{
	const struct raft_former *former = node->opt.former;
	struct consensus_load load = { .peerset = CONSENSUS_PEERSET_SINGLE };
	struct beginning beginning = { .node = node, .load = &load };
	int status;

	if (!folder_is_blank(&node->stored)) /* by an import that ran meanwhile */
		return 0;
	status = bulk_new(store_folder(node->opt.store), &beginning.bulk);

	if (status < 0)
		return err_sys(e, status, "taking over %s", former->name);
	status = former->fill(former->arg, beginning.bulk, e);
	if (status == 0) {
		status = bulk_seal(beginning.bulk);
		if (status < 0)
			err_sys(e, status, "taking over %s", former->name);
	}
	if (status == 0)
		status = import_and_bootstrap(node, &beginning, e);
	if (status == 0 || status == -EINPROGRESS)
		report_takeover(former, load.counts.pins);
	bulk_free(beginning.bulk);
	return status;
}

/* ---- retrying an interrupted bootstrap ---- */

static void on_resumed(struct raft_node *node, int status)
{
	if (status < 0)
		node->resume_ms = clock_mono_ms() + RETRY_MS;
	else
		node->opt.events->all_changed(node->opt.events->arg);
}

/* Also when the user has created RAFT_NEW_CLUSTER. */
static bool is_due(const struct raft_node *node)
{
	return node->resume_ms != 0 ? clock_mono_ms() >= node->resume_ms
				    : node->phase == PHASE_BLANK && node_may_found(node);
}

void bootstrap_import_retry(struct raft_node *node)
{
	if (node->peerset.busy || node->stopping || !is_due(node))
		return;
	node->resume_ms = 0;
	raft_node_run_stopped(node, bootstrap_resume, "start a cluster from the stored pinset",
			      on_resumed);
}

/* ---- adopting another member's import ---- */

static int follow_import(struct raft_node *node, void *arg, struct err *e)
{
	const uint8_t *later = node->peerset.to_write.cluster;
	struct folder_peer identity = node->stored;
	char dump[sizeof(FOLDER_FORMER) + 10];
	int status;

	if (!folder_is_later(later, identity.cluster))
		return 0;
	snprintf(dump, sizeof(dump), FOLDER_FORMER, folder_first_term(identity.cluster));
	status = reset_write_dump(node, dump, e);
	if (status < 0)
		return status;
	memcpy(identity.cluster, later, sizeof(identity.cluster));
	status = node_identity_write(node, &identity, e);
	if (status < 0)
		return status;
	log_warn("the cluster was restarted from a pinset imported on another peer: this peer "
		 "adopts it; the former pinset is in %s/%s",
		 node->opt.folder, dump);
	return 0;
}

static void on_followed(struct raft_node *node, int status)
{
	if (status == 0)
		node->follow_ms = 0;
}

void bootstrap_import_follow(struct raft_node *node, const struct peerid *from,
			     const uint8_t epoch[16])
{
	if (!folder_is_later(epoch, node->peer.cluster) || !node->core || node->peerset.busy ||
	    node->stopping || clock_mono_ms() < node->follow_ms)
		return;
	if (!peerset_find_address(node, peerid_text(from).s) && !peerset_is_contact(node, from))
		return;
	node->follow_ms = clock_mono_ms() + RETRY_MS;
	memcpy(node->peerset.to_write.cluster, epoch, sizeof(node->peerset.to_write.cluster));
	raft_node_run_stopped(node, follow_import, "adopt the pinset imported on another peer",
			      on_followed);
}
