/*
 * A load is open from its part 0 until its commit or abort. Until then the members accept no other
 * changes, because the load was decided on the present pins, and its commit would undo them.
 *
 * The asked member refuses a change if its log has an open load, and so does the leader, whose log
 * is never behind. Entries in the log are applied in any case, alike on every peer.
 *
 * Loads whose peer no longer continues them are aborted: by this peer itself, for example after a
 * restart, or by the leader if it does not hear from the peer.
 */
#include <errno.h>
#include <stdlib.h>

#include "consensus/raft/raft_node_internal.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define ORPHAN_CHECK_MS 1000
#define ORPHAN_MS (10 * 60 * 1000) /* time without a new part after which a load is aborted */
#define SILENT_MS 30000            /* the same if its peer sends no states either */
#define ABORT_MS 30000

/* ---- whether a load is open ---- */

struct last_load {
	uint64_t load; /* 0: none is open */
	struct entry_id id;
};

static void follow_load(void *arg, const void *entry, size_t n)
{
	struct last_load *last = arg;
	struct entry_head head;

	if (entry_read_head(entry, n, &head) < 0 ||
	    (head.id.origin == last->id.origin &&
	     head.id.number <= last->id.number)) /* a second copy */
		return;
	if (head.kind == ENTRY_PART && head.part == 0)
		*last = (struct last_load){ head.load, head.id };
	else if ((head.kind == ENTRY_COMMIT || head.kind == ENTRY_ABORT) && head.load == last->load)
		*last = (struct last_load){ 0, head.id };
}

/* Its number, according to this peer's log. 0: none; UINT64_MAX: unknown, because the pinset of a
 * snapshot is not in the store yet. */
static uint64_t open_load(const struct raft_node *node)
{
	struct last_load last = { 0 };
	struct store_applied applied;
	int status;

	if (store_applied_read(node->opt.store, &applied) < 0)
		return UINT64_MAX;
	last.load = applied.load;
	status = node->core ? core_read_log(node->core, applied.index, follow_load, &last) : 0;
	/* the entries between the last change and the log may have concerned only the members */
	return status < 0 || (status > 0 && !apply_is_idle(node->apply)) ? UINT64_MAX : last.load;
}

static int explain_load(uint64_t load, struct err *e)
{
	if (load == 0)
		return 0;
	if (load == UINT64_MAX)
		return err_set(e, -EHOSTUNREACH,
			       "this peer is still receiving the pinset of its cluster; try again");
	return err_set(e, -EBUSY,
		       "a peer is importing a pinset or a large batch: try again when it has "
		       "ended; nothing was changed");
}

int load_is_open(const struct raft_node *node, struct err *e)
{
	return explain_load(open_load(node), e);
}

int load_forbids(const struct raft_node *node, const void *entry, size_t n, struct err *e)
{
	struct entry_reader reader;
	struct entry_head head;
	uint64_t load;

	if (entry_read_head(entry, n, &head) < 0)
		return 0;
	if (head.kind == ENTRY_CHANGES) /* without operations it only asks how far the log is */
		return entry_read(entry, n, &head, &reader, NULL) == 0 && reader.operations > 0
			   ? load_is_open(node, e)
			   : 0;
	if (head.kind != ENTRY_PART || head.part != 0)
		return 0;
	load = open_load(node);
	return load == head.load ? 0 : explain_load(load, e);
}

/* ---- abandoned loads ---- */

static void on_abort_done(struct proposal *proposal, enum proposal_fate fate,
			  const struct fsm_report *report)
{
	buf_deinit(&proposal->entry);
	free(proposal);
}

static void abort_load(struct raft_node *node, uint64_t load)
{
	const struct entry_head head = { .kind = ENTRY_ABORT,
					 .id = { node->peer.id, 0 },
					 .load = load };
	struct proposal *proposal = calloc(1, sizeof(*proposal));

	if (!proposal)
		return;
	proposal->done = on_abort_done;
	proposal->until_ms = clock_mono_ms() + ABORT_MS;
	if (entry_begin(&proposal->entry, &head) == 0 && entry_end(&proposal->entry) == 0)
		proposals_add(&node->proposals, proposal);
	else
		on_abort_done(proposal, PROPOSAL_DROPPED, NULL);
}

/* Reads the load that is open in the store, and which peer has opened it. */
static int read_staged(const struct raft_node *node, struct store_applied *ret,
		       uint64_t *ret_origin)
{
	struct entry_head head = { 0 };
	struct store_txn *txn;
	const void *entry;
	size_t n;
	int status = store_read(node->opt.store, &txn);

	if (status < 0)
		return status;
	status = store_applied_get(txn, ret);
	if (status == 0 && ret->load != 0 && staged_get(txn, ret->load, 0, &entry, &n) == 0)
		entry_read_head(entry, n, &head);
	store_read_end(txn);
	*ret_origin = head.id.origin;
	return status;
}

static bool is_abandoned(const struct raft_node *node, uint64_t origin, int64_t now)
{
	const struct staged_load *staged = &node->staged;
	int64_t heard_ms = staged->since_ms;

	if (origin == node->peer.id)
		return atomic_load(&node->replicating) != staged->load;
	for (size_t i = 0; i < node->peerset.n_reports; i++)
		if (node->peerset.reports[i].state.id == origin &&
		    node->peerset.reports[i].received_ms > heard_ms)
			heard_ms = node->peerset.reports[i].received_ms;
	return core_leads(node->core) &&
	       (now - heard_ms >= SILENT_MS || now - staged->since_ms >= ORPHAN_MS);
}

void load_abort_orphans(struct raft_node *node)
{
	struct staged_load *staged = &node->staged;
	int64_t now = clock_mono_ms();
	struct store_applied applied;
	uint64_t origin;

	if (now < staged->look_ms || read_staged(node, &applied, &origin) < 0)
		return;
	staged->look_ms = now + ORPHAN_CHECK_MS;
	if (applied.load != staged->load || applied.parts != staged->parts) {
		staged->load = applied.load;
		staged->parts = applied.parts;
		staged->since_ms = now;
	}
	if (applied.load == 0 || !is_abandoned(node, origin, now))
		return;
	log_info("aborting an import that its peer did not complete");
	staged->look_ms = now + ABORT_MS;
	abort_load(node, applied.load);
}
