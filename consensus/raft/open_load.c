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

static void follow_load(void *arg, const void *p, size_t n)
{
	struct last_load *l = arg;
	struct entry_head h;

	if (entry_read_head(p, n, &h) < 0 ||
	    (h.id.origin == l->id.origin && h.id.number <= l->id.number)) /* a second copy */
		return;
	if (h.kind == ENTRY_PART && h.part == 0)
		*l = (struct last_load){ h.load, h.id };
	else if ((h.kind == ENTRY_COMMIT || h.kind == ENTRY_ABORT) && h.load == l->load)
		*l = (struct last_load){ 0, h.id };
}

/* Its number, according to this peer's log. 0: none; UINT64_MAX: unknown, because the pinset of a
 * snapshot is not in the store yet. */
static uint64_t open_load(const struct raft_node *r)
{
	struct last_load last = { 0 };
	struct store_applied a;
	int status;

	if (store_applied_read(r->opt.store, &a) < 0)
		return UINT64_MAX;
	last.load = a.load;
	status = r->core ? core_read_log(r->core, a.index, follow_load, &last) : 0;
	/* the entries between the last change and the log may have concerned only the members */
	return status < 0 || (status > 0 && !apply_is_idle(r->apply)) ? UINT64_MAX : last.load;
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

int load_is_open(const struct raft_node *r, struct err *e)
{
	return explain_load(open_load(r), e);
}

int load_forbids(const struct raft_node *r, const void *p, size_t n, struct err *e)
{
	struct entry_reader reader;
	struct entry_head h;
	uint64_t load;

	if (entry_read_head(p, n, &h) < 0)
		return 0;
	if (h.kind == ENTRY_CHANGES) /* without operations it only asks how far the log is */
		return entry_read(p, n, &h, &reader, NULL) == 0 && reader.operations > 0
			   ? load_is_open(r, e)
			   : 0;
	if (h.kind != ENTRY_PART || h.part != 0)
		return 0;
	load = open_load(r);
	return load == h.load ? 0 : explain_load(load, e);
}

/* ---- abandoned loads ---- */

static void on_abort_done(struct proposal *p, enum proposal_fate fate,
			  const struct fsm_report *report)
{
	buf_deinit(&p->entry);
	free(p);
}

static void abort_load(struct raft_node *r, uint64_t load)
{
	const struct entry_head h = { .kind = ENTRY_ABORT, .id = { r->peer.id, 0 }, .load = load };
	struct proposal *p = calloc(1, sizeof(*p));

	if (!p)
		return;
	p->done = on_abort_done;
	p->until_ms = clock_mono_ms() + ABORT_MS;
	if (entry_begin(&p->entry, &h) == 0 && entry_end(&p->entry) == 0)
		proposals_add(&r->proposals, p);
	else
		on_abort_done(p, PROPOSAL_DROPPED, NULL);
}

/* Reads the load that is open in the store, and which peer has opened it. */
static int read_staged(const struct raft_node *r, struct store_applied *ret, uint64_t *ret_origin)
{
	struct entry_head h = { 0 };
	struct store_txn *t;
	const void *p;
	size_t n;
	int status = store_read(r->opt.store, &t);

	if (status < 0)
		return status;
	status = store_applied_get(t, ret);
	if (status == 0 && ret->load != 0 && staged_get(t, ret->load, 0, &p, &n) == 0)
		entry_read_head(p, n, &h);
	store_read_end(t);
	*ret_origin = h.id.origin;
	return status;
}

static bool is_abandoned(const struct raft_node *r, uint64_t origin, int64_t now)
{
	const struct staged_load *s = &r->staged;
	int64_t heard_ms = s->since_ms;

	if (origin == r->peer.id)
		return atomic_load(&r->replicating) != s->load;
	for (size_t i = 0; i < r->peerset.n_reports; i++)
		if (r->peerset.reports[i].state.id == origin &&
		    r->peerset.reports[i].received_ms > heard_ms)
			heard_ms = r->peerset.reports[i].received_ms;
	return core_leads(r->core) &&
	       (now - heard_ms >= SILENT_MS || now - s->since_ms >= ORPHAN_MS);
}

void load_abort_orphans(struct raft_node *r)
{
	struct staged_load *s = &r->staged;
	int64_t now = clock_mono_ms();
	struct store_applied a;
	uint64_t origin;

	if (now < s->look_ms || read_staged(r, &a, &origin) < 0)
		return;
	s->look_ms = now + ORPHAN_CHECK_MS;
	if (a.load != s->load || a.parts != s->parts) {
		s->load = a.load;
		s->parts = a.parts;
		s->since_ms = now;
	}
	if (a.load == 0 || !is_abandoned(r, origin, now))
		return;
	log_info("aborting an import that its peer did not complete");
	s->look_ms = now + ABORT_MS;
	abort_load(r, a.load);
}
