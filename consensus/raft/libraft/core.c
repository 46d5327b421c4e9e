#include "consensus/raft/libraft/core.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/libraft/log_lookup.h"
#include "util/container.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define HEARTBEATS 10     /* heartbeats per election timeout */
#define INSTALL_MS 120000 /* time limit for a member to install a snapshot */
#define CATCH_UP_MS 60000 /* time limit of a catch-up round before a promotion */
/* A snapshot is due when the entries since the last one have this size, because libraft keeps them
 * all in memory. */
#define LOG_BYTES (64u << 20)
/* Size of the entries that are kept after a snapshot, for members that are slightly behind. */
#define TRAILING_BYTES (16u << 20)
#define TRAILING_MIN 64
/* The maximum ratio of a snapshot's size to the size of the entries that it replaces. The limit
 * does not apply once the entries reach TRAILING_BYTES. */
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
	/* A barrier entry that triggers a due snapshot if no other entry arrives. */
	struct raft_barrier nudge;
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

static void core_fail(struct core *core, const char *why)
{
	if (core->failed)
		return;
	core->failed = true;
	core->opt.events.failed(core->opt.events.arg, why);
}

/* ---- committed entries ---- */

static bool is_snapshot_due(struct core *core)
{
	uint64_t worth = core_io_snapshot_bytes(core->io_impl) / IMAGE_TIMES;

	if (core->log_bytes >= LOG_BYTES)
		return true;
	if (core->again > 0)
		return core->io.time(&core->io) >= core->again;
	/* When the next snapshot is due depends on the size of the one in progress. */
	if (libraft_snapshot_busy(&core->raft))
		return false;
	return core->log_count >= core->opt.config->snapshot_threshold &&
	       core->log_bytes >= (worth < TRAILING_BYTES ? worth : TRAILING_BYTES);
}

/* Makes libraft take a snapshot when it applies the next entry. It then keeps as many older
 * entries as fit into TRAILING_BYTES, judged by their mean size. */
static void schedule_snapshot(struct core *core)
{
	uint64_t trailing = TRAILING_BYTES / (core->log_bytes / core->log_count + 1);

	if (trailing > core->opt.config->trailing_logs)
		trailing = core->opt.config->trailing_logs;
	raft_set_snapshot_trailing(&core->raft,
				   trailing < TRAILING_MIN ? TRAILING_MIN : (unsigned)trailing);
	raft_set_snapshot_threshold(&core->raft, 1);
	core->due = true;
}

static int fsm_committed(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
	struct core *core = fsm->data;
	/* libraft increments last_applied after this call. */
	uint64_t index = raft_last_applied(&core->raft) + 1;
	int r;

	*result = NULL;
	if (core->failed) /* applying later entries would hide the one that was missed */
		return 0;
	core->log_bytes += buf->len;
	core->log_count++;
	r = core->opt.events.committed(core->opt.events.arg, index,
				       log_lookup_term(libraft_log(&core->raft), index),
				       index <= core->raft.last_stored, buf->base, buf->len);
	if (r < 0)
		/* The entry is lost, and only a restart reads it again. */
		core_fail(core, "out of memory");
	else if (r > 0 || is_snapshot_due(core))
		schedule_snapshot(core); /* entries stay in memory until a snapshot is taken */
	return 0;
}

static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
	struct core *core = fsm->data;
	int r = core->opt.events.restored(core->opt.events.arg, buf->base, buf->len);

	return r < 0 ? RAFT_NOMEM : 0;
}

/* ---- snapshots ---- */

/* Resets the log counters, and keeps libraft from taking snapshots on its own. */
static void reset_threshold(struct core *core)
{
	core->log_bytes = core->log_count = 0;
	raft_set_snapshot_threshold(&core->raft, INT32_MAX);
}

static void reset_trailing(struct core *core)
{
	uint64_t n = core->opt.config->trailing_logs;

	n = n < TRAILING_MIN ? TRAILING_MIN : n;
	raft_set_snapshot_trailing(&core->raft, n > INT32_MAX ? INT32_MAX : (unsigned)n);
}

static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
	struct core *core = fsm->data;

	if (core->failed) /* an entry may have been missed */
		return RAFT_BUSY;
	core->due = false;
	core->again = 0;
	core->image = raft_last_applied(&core->raft);
	reset_threshold(core);
	*bufs = NULL; /* rendered when the snapshot is written */
	*n_bufs = 0;
	return 0;
}

static int fsm_snapshot_finalize(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
	struct core *core = fsm->data;

	/* After a failed snapshot, mostly on a full disk, libraft would retry at each entry. */
	if (core->guard.snapshot_index < core->image && !core->due)
		core->again = core->io.time(&core->io) + SNAPSHOT_RETRY_MS;
	if (core->log_bytes < LOG_BYTES) /* otherwise the next snapshot is due already */
		reset_trailing(core);
	return 0;
}

/* ---- setup and closing ---- */

static void on_io_failed(struct raft_io *io, int status, const char *what)
{
	struct core *core = container_of(io, struct core, io);

	log_err("%s: %s", what, strerror(-status));
	core_fail(core,
		  status == -ENOSPC || status == -EDQUOT ? "the disk is full" : "the disk failed");
}

static void guard_changed(void *arg)
{
	struct core *core = arg;

	if (guard_failed(&core->guard))
		core_fail(core, raft_state(&core->raft) == RAFT_UNAVAILABLE
				    ? raft_errmsg(&core->raft)
				    : "out of memory");
	core->opt.events.changed(core->opt.events.arg);
}

static void configure(struct core *core)
{
	const struct raft_config *config = core->opt.config;
	int64_t ms = config->election_timeout_ms > config->heartbeat_timeout_ms
			 ? config->election_timeout_ms
			 : config->heartbeat_timeout_ms;

	if (ms > INT32_MAX / 4)
		ms = INT32_MAX / 4;
	else if (ms < 2 * HEARTBEATS)
		ms = 2 * HEARTBEATS;
	raft_set_election_timeout(&core->raft, (unsigned)ms);
	raft_set_heartbeat_timeout(&core->raft, (unsigned)ms / HEARTBEATS);
	raft_set_install_snapshot_timeout(&core->raft, INSTALL_MS);
	raft_set_max_catch_up_round_duration(&core->raft, CATCH_UP_MS);
	raft_set_pre_vote(&core->raft, true);
	reset_threshold(core);
	reset_trailing(core);
}

static void core_free(struct raft *raft)
{
	struct core *core = container_of(raft, struct core, raft);

	guard_clear(&core->guard);
	core_io_free(core->io_impl);
	free(core);
}

int core_start(const struct core_options *opt, struct core **ret, struct err *e)
{
	struct core *core = calloc(1, sizeof(*core));
	const struct core_io_options io = { .loop = opt->loop,
					    .disk = opt->disk,
					    .applied = opt->applied,
					    .send = opt->events.send,
					    .failed = on_io_failed,
					    .image = opt->events.image,
					    .arg = opt->events.arg };
	int r;

	if (!core)
		return err_sys(e, -ENOMEM, "starting raft");
	core->opt = *opt;
	core->fsm = (struct raft_fsm){ .version = 2,
				       .data = core,
				       .apply = fsm_committed,
				       .snapshot = fsm_snapshot,
				       .restore = fsm_restore,
				       .snapshot_finalize = fsm_snapshot_finalize };
	r = core_io_new(&io, &core->io, &core->io_impl);
	if (r < 0) {
		free(core);
		return err_sys(e, r, "starting raft");
	}
	guard_install(&core->guard, &core->raft, &core->io, guard_changed, core);
	r = raft_init(&core->raft, &core->io, &core->fsm, opt->id, opt->address);
	if (r != 0) {
		err_set(e, core_errno(r), "raft: %s", raft_errmsg(&core->raft));
		guard_clear(&core->guard);
		core_io_free(core->io_impl);
		free(core);
		return core_errno(r);
	}
	configure(core);
	r = raft_start(&core->raft);
	if (r != 0) {
		err_set(e, core_errno(r), "raft: %s: %s", raft_strerror(r),
			raft_errmsg(&core->raft));
		guard_close(&core->guard, core_free);
		return core_errno(r);
	}
	*ret = core;
	return 0;
}

static void core_on_closed(struct raft *raft)
{
	struct core *core = container_of(raft, struct core, raft);
	void (*closed)(void *) = core->closed;
	void *arg = core->closed_arg;

	core_free(raft);
	closed(arg);
}

void core_close(struct core *core, void (*closed)(void *arg), void *arg)
{
	core->failed = true; /* errors during closing are ignored */
	core->closed = closed;
	core->closed_arg = arg;
	guard_close(&core->guard, core_on_closed);
}

void core_pause_entries(struct core *core, bool full)
{
	guard_pause_entries(&core->guard, full);
}

void core_forbid_candidacy(struct core *core, bool waits)
{
	guard_forbid_candidacy(&core->guard, waits);
}

void core_yield_leadership(struct core *core)
{
	guard_yield_leadership(&core->guard);
}

static void on_barrier_done(struct raft_barrier *req, int status)
{
	container_of(req, struct core, nudge)->nudging = false;
}

uint64_t core_probe(struct core *core)
{
	if (core->nudging)
		return 0;
	core->nudging = raft_barrier(&core->raft, &core->nudge, on_barrier_done) == 0;
	return core->nudging ? core->nudge.index : 0;
}

void core_maintain(struct core *core)
{
	const struct raft *raft = &core->raft;
	bool busy = libraft_snapshot_busy(raft);

	/* libraft would read and send a snapshot again if the first copy is still on its way over a
	 * slow link. */
	for (unsigned i = 0; raft->state == RAFT_LEADER && i < raft->configuration.n; i++)
		if (core_io_sends_snapshot(core->io_impl, raft->configuration.servers[i].id))
			libraft_sent_snapshot_at(&raft->leader_state.progress[i]) =
			    core->io.time(&core->io);
	if (libraft_needs_snapshot(raft) && !busy && !core->due && core->again == 0) {
		raft_set_snapshot_threshold(&core->raft, 1);
		core->due = true;
	}
	if (core->due && !busy)
		core_probe(core);
}

/* ---- messages ---- */

int core_received(struct core *core, uint64_t from, const char *address, const void *body, size_t n,
		  void *data, size_t len, struct err *e)
{
	return core_io_received(core->io_impl, from, address, body, n, data, len, e);
}

void core_sent(struct core *core, void *token, int status)
{
	core_io_sent(core->io_impl, token, status);
}

/* ---- entries ---- */

bool core_leads(const struct core *core)
{
	return guard_accepts_entries(&core->guard);
}

const char *core_leader(const struct core *core)
{
	const char *address = NULL;
	raft_id id = 0;
	union {
		const struct raft *in;
		struct raft *out;
	} u = { &core->raft }; /* only reads */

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
	struct applying *applying = container_of(req, struct applying, req);
	const struct core_events *ev = &applying->core->opt.events;

	if (status != 0)
		ev->lost(ev->arg, applying->number);
	free(applying);
}

int core_apply(struct core *core, const void *entry, size_t n, uint64_t number)
{
	struct applying *applying = calloc(1, sizeof(*applying));
	struct raft_buffer buf = { .base = raft_malloc(n), .len = n };
	int r = applying && buf.base ? 0 : RAFT_NOMEM;

	if (r == 0) {
		memcpy(buf.base, entry, n);
		applying->core = core;
		applying->number = number;
		r = guard_accepts_entries(&core->guard)
			? raft_apply(&core->raft, &applying->req, &buf, 1, on_applied)
			: RAFT_NOTLEADER;
	}
	if (r != 0) {
		raft_free(buf.base);
		free(applying);
	}
	return core_errno(r);
}

int core_read_log(struct core *core, uint64_t index,
		  void (*fn)(void *arg, const void *entry, size_t n), void *arg)
{
	const struct raft_log *log = libraft_log(&core->raft);
	const struct raft_entry *logged;
	bool later = index < log->offset;

	if (later && raft_last_applied(&core->raft) < log->offset)
		return -EAGAIN;
	if (later)
		index = log->offset;
	while ((logged = log_lookup_entry(log, ++index)))
		if (logged->type == RAFT_COMMAND)
			fn(arg, logged->buf.base, logged->buf.len);
	return later;
}

/* ---- members ---- */

static void on_change(struct raft_change *req, int status)
{
	struct core *core = container_of(req, struct core, change);

	core->changing = false;
	if (status != 0 && !core->closed)
		log_warn("membership change failed: %s", strerror(-core_errno(status)));
	core->opt.events.changed(core->opt.events.arg);
}

static int begin_change(struct core *core, enum core_change what, uint64_t id, const char *address)
{
	switch (what) {
	case CORE_ADD:
		return raft_add(&core->raft, &core->change, id, address, on_change);
	case CORE_FOLLOW:
		return raft_assign(&core->raft, &core->change, id, RAFT_STANDBY, on_change);
	case CORE_PROMOTE:
		return raft_assign(&core->raft, &core->change, id, RAFT_VOTER, on_change);
	case CORE_REMOVE:
		return raft_remove(&core->raft, &core->change, id, on_change);
	}
	return RAFT_INVALID;
}

int core_change(struct core *core, enum core_change what, uint64_t id, const char *address)
{
	const struct raft_server *before = core->raft.configuration.servers;
	int r;

	if (core->changing)
		return -EBUSY;
	if (!guard_accepts_entries(&core->guard))
		return -EAGAIN;
	/* A leader cannot remove itself: another member has to lead. */
	if (what == CORE_REMOVE && id == core->raft.id) {
		guard_yield_leadership(&core->guard);
		return -EAGAIN;
	}
	core->change = (struct raft_change){ .data = NULL };
	r = begin_change(core, what, id, address);
	core->changing = r == 0;
	if (r == 0)
		return 0;
	libraft_forget(&core->raft, &core->change);
	/* After a failed allocation, the members or the log may differ from those on disk. */
	core->guard.failed |= r == RAFT_NOMEM;
	/* libraft may refer to the new members, which it has freed. Without members it does nothing
	 * until it is restarted. */
	if (core->raft.configuration.servers != before)
		raft_configuration_init(&core->raft.configuration);
	return core_errno(r);
}

bool core_is_changing(const struct core *core)
{
	return core->changing;
}

void core_state(const struct core *core, struct core_state *ret)
{
	const struct raft *raft = &core->raft;

	*ret = (struct core_state){ .role = raft->state,
				    .term = raft->current_term,
				    .last = raft->last_stored,
				    .committed = raft->commit_index,
				    .applied = raft->last_applied,
				    .snapshot = libraft_log(raft)->snapshot.last_index,
				    .configuration = libraft_members_index(raft),
				    .uncommitted = raft->configuration_uncommitted_index,
				    .guard = core->guard.counts };
}

const struct raft_configuration *core_members(const struct core *core)
{
	return &core->raft.configuration;
}

bool core_has_removed(const struct core *core, uint64_t id)
{
	const struct raft *raft = &core->raft;

	for (unsigned i = 0; i < raft->configuration.n; i++)
		if (raft->configuration.servers[i].id == id)
			return false;
	return raft->configuration_uncommitted_index == 0 &&
	       log_lookup_member(&core->guard.members, libraft_log(raft), id);
}

uint64_t core_match(const struct core *core, uint64_t id)
{
	return guard_match(&core->guard, id);
}
