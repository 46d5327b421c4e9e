#include "consensus/raft/libraft/core.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/log_lookup.h"
#include "util/container.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define HEARTBEATS 10     /* per election timeout */
#define INSTALL_MS 120000 /* for a member to install a snapshot that was sent */
#define CATCH_UP_MS 60000 /* time limit of a catch-up round before a promotion */
/* A snapshot is due when the entries since the last one have this size, because libraft keeps them
 * all in memory. */
#define LOG_BYTES (64u << 20)
/* Size of the entries that are kept after a snapshot, for members that are slightly behind. */
#define TRAILING_BYTES (16u << 20)
#define TRAILING_MIN 64
/* A snapshot is at most so many times as large as the entries that it replaces, or these have
 * TRAILING_BYTES. */
#define IMAGE_TIMES 16
#define SNAPSHOT_RETRY_MS 300000 /* delay after a failed snapshot */

struct core {
	struct core_options opt;
	struct raft raft;
	struct raft_io io;
	struct raft_fsm fsm;
	struct guard guard;
	struct core_io *io_impl;
	raft_index image;              /* index that the next snapshot must have at least */
	uint64_t log_bytes, log_count; /* entries since the last snapshot */
	bool due;        /* a snapshot is due; libraft takes it when it applies the next entry */
	raft_time again; /* when to retry a failed snapshot; 0: none has failed */
	struct raft_barrier nudge; /* provides that entry if no other arrives */
	bool nudging;
	struct raft_change change; /* The membership change in progress, if @changing. */
	bool changing;
	bool failed;
	void (*closed)(void *arg);
	void *closed_arg;
};

/* Converts libraft's error codes; io_code is the inverse. */
static int core_errno(int code)
{
	switch (code) {
	case 0:
		return 0;
	case RAFT_NOMEM:
		return -ENOMEM;
	case RAFT_NOTLEADER:
	case RAFT_LEADERSHIPLOST:
		return -EAGAIN;
	case RAFT_SHUTDOWN:
	case RAFT_CANCELED:
		return -ECANCELED;
	case RAFT_CANTCHANGE:
	case RAFT_BUSY:
		return -EBUSY;
	case RAFT_DUPLICATEID:
	case RAFT_DUPLICATEADDRESS:
	case RAFT_BADROLE:
		return -EEXIST;
	case RAFT_BADID:
	case RAFT_NOTFOUND:
		return -ENOENT;
	case RAFT_NOCONNECTION:
		return -ETIMEDOUT;
	case RAFT_NOSPACE:
		return -ENOSPC;
	case RAFT_CORRUPT:
	case RAFT_MALFORMED:
		return -EBADMSG;
	default:
		return -EIO;
	}
}

static void core_fail(struct core *g, const char *why)
{
	if (g->failed)
		return;
	g->failed = true;
	g->opt.events.failed(g->opt.events.arg, why);
}

/* ---- committed entries ---- */

static bool is_snapshot_due(struct core *g)
{
	uint64_t worth = core_io_snapshot_bytes(g->io_impl) / IMAGE_TIMES;

	if (g->log_bytes >= LOG_BYTES)
		return true;
	if (g->again > 0)
		return g->io.time(&g->io) >= g->again;
	if (libraft_snapshot_busy(&g->raft)) /* the next one depends on the size of this one */
		return false;
	return g->log_count >= g->opt.config->snapshot_threshold &&
	       g->log_bytes >= (worth < TRAILING_BYTES ? worth : TRAILING_BYTES);
}

/* Makes libraft take a snapshot when it applies the next entry. It then keeps as many older
 * entries as fit into TRAILING_BYTES, judged by their mean size. */
static void schedule_snapshot(struct core *g)
{
	uint64_t trailing = TRAILING_BYTES / (g->log_bytes / g->log_count + 1);

	if (trailing > g->opt.config->trailing_logs)
		trailing = g->opt.config->trailing_logs;
	raft_set_snapshot_trailing(&g->raft,
				   trailing < TRAILING_MIN ? TRAILING_MIN : (unsigned)trailing);
	raft_set_snapshot_threshold(&g->raft, 1);
	g->due = true;
}

static int fsm_committed(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
	struct core *g = fsm->data;
	uint64_t index =
	    raft_last_applied(&g->raft) + 1; /* libraft increments it after this call */
	int r;

	*result = NULL;
	if (g->failed) /* applying later entries would hide the one that was missed */
		return 0;
	g->log_bytes += buf->len;
	g->log_count++;
	r = g->opt.events.committed(g->opt.events.arg, index,
				    log_lookup_term(libraft_log(&g->raft), index),
				    index <= g->raft.last_stored, buf->base, buf->len);
	if (r < 0)
		core_fail(
		    g, "out of memory"); /* the entry is lost, and only a restart reads it again */
	else if (r > 0 || is_snapshot_due(g))
		schedule_snapshot(g); /* entries stay in memory until a snapshot is taken */
	return 0;
}

static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
	struct core *g = fsm->data;
	int r = g->opt.events.restored(g->opt.events.arg, buf->base, buf->len);

	return r < 0 ? RAFT_NOMEM : 0;
}

/* ---- snapshots ---- */

/* libraft takes none by itself. */
static void reset_threshold(struct core *g)
{
	g->log_bytes = g->log_count = 0;
	raft_set_snapshot_threshold(&g->raft, INT32_MAX);
}

static void reset_trailing(struct core *g)
{
	uint64_t n = g->opt.config->trailing_logs;

	n = n < TRAILING_MIN ? TRAILING_MIN : n;
	raft_set_snapshot_trailing(&g->raft, n > INT32_MAX ? INT32_MAX : (unsigned)n);
}

static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
	struct core *g = fsm->data;

	if (g->failed) /* an entry may have been missed */
		return RAFT_BUSY;
	g->due = false;
	g->again = 0;
	g->image = raft_last_applied(&g->raft);
	reset_threshold(g);
	*bufs = NULL; /* rendered when the snapshot is written */
	*n_bufs = 0;
	return 0;
}

static int fsm_snapshot_finalize(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
	struct core *g = fsm->data;

	/* After a failed snapshot, mostly on a full disk, libraft would retry at each entry. */
	if (g->guard.snapshot_index < g->image && !g->due)
		g->again = g->io.time(&g->io) + SNAPSHOT_RETRY_MS;
	if (g->log_bytes < LOG_BYTES) /* otherwise the next snapshot is due already */
		reset_trailing(g);
	return 0;
}

/* ---- setup and closing ---- */

static void on_io_failed(struct raft_io *io, int status, const char *what)
{
	struct core *g = container_of(io, struct core, io);

	log_err("%s: %s", what, strerror(-status));
	core_fail(g,
		  status == -ENOSPC || status == -EDQUOT ? "the disk is full" : "the disk failed");
}

static void guard_changed(void *arg)
{
	struct core *g = arg;

	if (guard_failed(&g->guard))
		core_fail(g, raft_state(&g->raft) == RAFT_UNAVAILABLE ? raft_errmsg(&g->raft)
								      : "out of memory");
	g->opt.events.changed(g->opt.events.arg);
}

static void configure(struct core *g)
{
	const struct raft_config *c = g->opt.config;
	int64_t ms = c->election_timeout_ms > c->heartbeat_timeout_ms ? c->election_timeout_ms
								      : c->heartbeat_timeout_ms;

	if (ms > INT32_MAX / 4)
		ms = INT32_MAX / 4;
	else if (ms < 2 * HEARTBEATS)
		ms = 2 * HEARTBEATS;
	raft_set_election_timeout(&g->raft, (unsigned)ms);
	raft_set_heartbeat_timeout(&g->raft, (unsigned)ms / HEARTBEATS);
	raft_set_install_snapshot_timeout(&g->raft, INSTALL_MS);
	raft_set_max_catch_up_round_duration(&g->raft, CATCH_UP_MS);
	raft_set_pre_vote(&g->raft, true);
	reset_threshold(g);
	reset_trailing(g);
}

static void core_free(struct raft *r)
{
	struct core *g = container_of(r, struct core, raft);

	guard_clear(&g->guard);
	core_io_free(g->io_impl);
	free(g);
}

int core_start(const struct core_options *opt, struct core **ret, struct err *e)
{
	struct core *g = calloc(1, sizeof(*g));
	const struct core_io_options io = { .loop = opt->loop,
					    .disk = opt->disk,
					    .applied = opt->applied,
					    .send = opt->events.send,
					    .failed = on_io_failed,
					    .image = opt->events.image,
					    .arg = opt->events.arg };
	int r;

	if (!g)
		return err_sys(e, -ENOMEM, "starting raft");
	g->opt = *opt;
	g->fsm = (struct raft_fsm){ .version = 2,
				    .data = g,
				    .apply = fsm_committed,
				    .snapshot = fsm_snapshot,
				    .restore = fsm_restore,
				    .snapshot_finalize = fsm_snapshot_finalize };
	r = core_io_new(&io, &g->io, &g->io_impl);
	if (r < 0) {
		free(g);
		return err_sys(e, r, "starting raft");
	}
	guard_install(&g->guard, &g->raft, &g->io, guard_changed, g);
	r = raft_init(&g->raft, &g->io, &g->fsm, opt->id, opt->address);
	if (r != 0) {
		err_set(e, core_errno(r), "raft: %s", raft_errmsg(&g->raft));
		guard_clear(&g->guard);
		core_io_free(g->io_impl);
		free(g);
		return core_errno(r);
	}
	configure(g);
	r = raft_start(&g->raft);
	if (r != 0) {
		err_set(e, core_errno(r), "raft: %s: %s", raft_strerror(r), raft_errmsg(&g->raft));
		guard_close(&g->guard, core_free);
		return core_errno(r);
	}
	*ret = g;
	return 0;
}

static void core_on_closed(struct raft *r)
{
	struct core *g = container_of(r, struct core, raft);
	void (*closed)(void *) = g->closed;
	void *arg = g->closed_arg;

	core_free(r);
	closed(arg);
}

void core_close(struct core *g, void (*closed)(void *arg), void *arg)
{
	g->failed = true; /* errors during closing are ignored */
	g->closed = closed;
	g->closed_arg = arg;
	guard_close(&g->guard, core_on_closed);
}

void core_pause_entries(struct core *g, bool full)
{
	guard_pause_entries(&g->guard, full);
}

void core_forbid_candidacy(struct core *g, bool waits)
{
	guard_forbid_candidacy(&g->guard, waits);
}

void core_yield_leadership(struct core *g)
{
	guard_yield_leadership(&g->guard);
}

static void on_barrier_done(struct raft_barrier *req, int status)
{
	container_of(req, struct core, nudge)->nudging = false;
}

void core_maintain(struct core *g)
{
	const struct raft *r = &g->raft;
	bool busy = libraft_snapshot_busy(r);

	/* libraft would read and send a snapshot again if the first copy is still on its way over a
	 * slow link. */
	for (unsigned i = 0; r->state == RAFT_LEADER && i < r->configuration.n; i++)
		if (core_io_sends_snapshot(g->io_impl, r->configuration.servers[i].id))
			libraft_sent_snapshot_at(&r->leader_state.progress[i]) = g->io.time(&g->io);
	if (libraft_needs_snapshot(r) && !busy && !g->due && g->again == 0) {
		raft_set_snapshot_threshold(&g->raft, 1);
		g->due = true;
	}
	if (g->due && !g->nudging && !busy)
		g->nudging = raft_barrier(&g->raft, &g->nudge, on_barrier_done) == 0;
}

/* ---- messages ---- */

int core_received(struct core *g, uint64_t from, const char *address, const void *p, size_t n,
		  void *data, size_t len, struct err *e)
{
	return core_io_received(g->io_impl, from, address, p, n, data, len, e);
}

void core_sent(struct core *g, void *token, int status)
{
	core_io_sent(g->io_impl, token, status);
}

/* ---- entries ---- */

bool core_leads(const struct core *g)
{
	return guard_accepts_entries(&g->guard);
}

const char *core_leader(const struct core *g)
{
	const char *address = NULL;
	raft_id id = 0;
	union {
		const struct raft *in;
		struct raft *out;
	} u = { &g->raft }; /* only reads */

	raft_leader(u.out, &id, &address);
	return id ? address : NULL;
}

struct applying {
	struct raft_apply req;
	const struct core *core;
	uint64_t number;
};

static void on_applied(struct raft_apply *req, int status, void *result)
{
	struct applying *a = container_of(req, struct applying, req);
	const struct core_events *ev = &a->core->opt.events;

	if (status != 0)
		ev->lost(ev->arg, a->number);
	free(a);
}

int core_apply(struct core *g, const void *p, size_t n, uint64_t number)
{
	struct applying *a = calloc(1, sizeof(*a));
	struct raft_buffer buf = { .base = raft_malloc(n), .len = n };
	int r = a && buf.base ? 0 : RAFT_NOMEM;

	if (r == 0) {
		memcpy(buf.base, p, n);
		a->core = g;
		a->number = number;
		r = guard_accepts_entries(&g->guard)
			? raft_apply(&g->raft, &a->req, &buf, 1, on_applied)
			: RAFT_NOTLEADER;
	}
	if (r != 0) {
		raft_free(buf.base);
		free(a);
	}
	return core_errno(r);
}

int core_read_log(struct core *g, uint64_t index, void (*fn)(void *arg, const void *p, size_t n),
		  void *arg)
{
	const struct raft_log *l = libraft_log(&g->raft);
	const struct raft_entry *e;
	bool later = index < l->offset;

	if (later && raft_last_applied(&g->raft) < l->offset)
		return -EAGAIN;
	if (later)
		index = l->offset;
	while ((e = log_lookup_entry(l, ++index)))
		if (e->type == RAFT_COMMAND)
			fn(arg, e->buf.base, e->buf.len);
	return later;
}

/* ---- members ---- */

static void on_change(struct raft_change *req, int status)
{
	struct core *g = container_of(req, struct core, change);

	g->changing = false;
	if (status != 0 && !g->closed)
		log_warn("membership change failed: %s", strerror(-core_errno(status)));
	g->opt.events.changed(g->opt.events.arg);
}

static int begin_change(struct core *g, enum core_change what, uint64_t id, const char *address)
{
	switch (what) {
	case CORE_ADD:
		return raft_add(&g->raft, &g->change, id, address, on_change);
	case CORE_FOLLOW:
		return raft_assign(&g->raft, &g->change, id, RAFT_STANDBY, on_change);
	case CORE_PROMOTE:
		return raft_assign(&g->raft, &g->change, id, RAFT_VOTER, on_change);
	case CORE_REMOVE:
		return raft_remove(&g->raft, &g->change, id, on_change);
	}
	return RAFT_INVALID;
}

int core_change(struct core *g, enum core_change what, uint64_t id, const char *address)
{
	const struct raft_server *before = g->raft.configuration.servers;
	int r;

	if (g->changing)
		return -EBUSY;
	if (!guard_accepts_entries(&g->guard))
		return -EAGAIN;
	if (what == CORE_REMOVE && id == g->raft.id) { /* another member has to remove this one */
		guard_yield_leadership(&g->guard);
		return -EAGAIN;
	}
	g->change = (struct raft_change){ .data = NULL };
	r = begin_change(g, what, id, address);
	g->changing = r == 0;
	if (r == 0)
		return 0;
	libraft_forget(&g->raft, &g->change);
	/* without memory, the members or the log may differ from those on disk */
	g->guard.failed |= r == RAFT_NOMEM;
	/* libraft may refer to the new members, which it has freed. Without members it does nothing
	 * until it is restarted. */
	if (g->raft.configuration.servers != before)
		raft_configuration_init(&g->raft.configuration);
	return core_errno(r);
}

bool core_is_changing(const struct core *g)
{
	return g->changing;
}

void core_state(const struct core *g, struct core_state *ret)
{
	const struct raft *r = &g->raft;

	*ret = (struct core_state){ .role = r->state,
				    .term = r->current_term,
				    .last = r->last_stored,
				    .committed = r->commit_index,
				    .applied = r->last_applied,
				    .snapshot = libraft_log(r)->snapshot.last_index,
				    .configuration = libraft_members_index(r),
				    .uncommitted = r->configuration_uncommitted_index,
				    .guard = g->guard.counts };
}

const struct raft_configuration *core_members(const struct core *g)
{
	return &g->raft.configuration;
}

bool core_has_removed(const struct core *g, uint64_t id)
{
	const struct raft *r = &g->raft;

	for (unsigned i = 0; i < r->configuration.n; i++)
		if (r->configuration.servers[i].id == id)
			return false;
	return r->configuration_uncommitted_index == 0 &&
	       log_lookup_member(&g->guard.members, libraft_log(r), id);
}

uint64_t core_match(const struct core *g, uint64_t id)
{
	return guard_match(&g->guard, id);
}
