/* The threads that store versions, and what connects their attempts to Kubo and to the cluster. */
#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "types/name.h"
#include "util/clock.h"

#define LOG_AREA "files"
#include "util/log.h"

#define ROOM_MS 50              /* between two questions whether garbage has been collected */
#define REST_MS (5 * 60 * 1000) /* of a publisher that has nothing to do */
#define PAUSE_CHECK_MS 100
/* So many bytes of a version's blocks go to the cache, so that a restart of Kubo disturbs less. */
#define CACHED_BYTES ((size_t)8 << 20)

/* ---- Kubo ---- */

static void note_progress(struct publisher *p)
{
	atomic_store(&p->progress_ms, clock_mono_ms());
}

/* @r: the result of a call through @ask. */
static int result_of(struct publisher *p, const struct ask *ask, int r)
{
	note_progress(p);
	if (r < 0 && ask->error.code == r)
		p->error = ask->error;
	return r;
}

static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	struct publisher *p = arg;
	struct content *c = p->content;
	struct path repository;
	uint8_t *data = NULL;
	bool is_cached;
	size_t n;
	int r;

	buf_reset(ret);
	pthread_mutex_lock(&c->lock);
	is_cached = block_copy(c, cid, ret);
	pthread_mutex_unlock(&c->lock);
	if (is_cached)
		return 0;
	if (kubo_disk_find(c->config, &repository) != KUBO_DISK_NONE)
		data = kubo_disk_read(&repository, cid, &n);
	r = data ? buf_append(ret, data, n) : ask_block(&p->ask, cid, ret);
	free(data);
	if (r == 0 && ret->len == 0)
		return block_explain_loss(&p->error);
	return result_of(p, &p->ask, r);
}

/* The request of an upload keeps Kubo from collecting garbage, so only its begin can wait for that.
 * An upload that has not fitted is repeated only as far as a small one would go, which Kubo does
 * not get yet, until there is more room. */
static int ask_room(struct publisher *p, size_t n)
{
	const struct content_cluster *cluster = &p->content->cluster;
	const uint64_t wanted = p->expected > p->needed ? p->expected : p->needed;
	const bool begins =
	    p->sent < UPLOAD_FIRST_BYTES / 2 && p->sent + n >= UPLOAD_FIRST_BYTES / 2;
	const bool repeats = begins && p->needed > 0;
	struct err e = { 0 };
	int r;

	while (!p->upload.is_running && !atomic_load(&p->content->stopping) &&
	       (p->sent == 0 || begins) &&
	       cluster->ask_room(cluster->arg, wanted + n, &e) == -EAGAIN)
		uv_sleep(ROOM_MS);
	r = cluster->ask_room(cluster->arg, n + (repeats ? p->needed : 0), &e);
	p->sent += n;
	p->lacks_room = r < 0;
	return r < 0 ? err_set(&p->error, -ENOSPC, "%s", e.msg) : 0;
}

static int put_block(void *arg, const struct cid *cid, const void *data, size_t n)
{
	struct publisher *p = arg;
	struct content *c = p->content;

	if (atomic_load(&c->stopping))
		return err_set(&p->error, -ESHUTDOWN, "the peer is shutting down");
	if (ask_room(p, n) < 0)
		return p->error.code;
	if (p->cached < CACHED_BYTES || n < UNIXFS_LEAF_BYTES) {
		p->cached += n;
		pthread_mutex_lock(&c->lock);
		block_put_built(c, cid, data, n);
		pthread_mutex_unlock(&c->lock);
	}
	return result_of(p, &p->upload.ask, upload_block(&p->upload, cid, data, n));
}

static void cancel_upload(void *arg)
{
	upload_reset(&((struct publisher *)arg)->upload);
}

int publish_hold_upload(struct content *c, struct upload *upload, bool syncs, struct hold *ret)
{
	struct cid held;
	int r = upload_close(upload, clock_now_ns(), &held);

	if (r != 1)
		return r;
	c->cluster.hold(c->cluster.arg, &held);
	memcpy(ret->cid, held.bytes, sizeof(ret->cid));
	r = upload_finish(upload);
	if (r == 0 && syncs)
		r = ask_sync(&upload->ask);
	if (r < 0)
		c->cluster.release(c->cluster.arg, &held);
	return r < 0 ? r : 1;
}

/* It syncs also if other members get the pin: they copy these blocks, and this peer reads them. */
static int end_upload(void *arg, struct hold *ret)
{
	struct publisher *p = arg;
	const int r =
	    result_of(p, &p->upload.ask, publish_hold_upload(p->content, &p->upload, true, ret));

	upload_reset(&p->upload);
	return r;
}

static bool take_leaf(void *arg, const struct leaf *leaf, struct buf *holds, struct cid *ret,
		      size_t *ret_bytes)
{
	struct publisher *p = arg;
	bool is_held;

	pthread_mutex_lock(&p->content->lock);
	is_held = early_take(p->content, leaf, &p->awaits_batches, holds, ret, ret_bytes);
	pthread_mutex_unlock(&p->content->lock);
	note_progress(p);
	return is_held;
}

static int check_hold(void *arg, const struct hold *hold)
{
	struct publisher *p = arg;
	struct cid cid;

	hold_cid(hold, &cid);
	return result_of(p, &p->ask, ask_block(&p->ask, &cid, NULL));
}

static void release_hold(void *arg, const struct hold *hold)
{
	const struct content_cluster *cluster = &((struct publisher *)arg)->content->cluster;
	struct cid cid;

	hold_cid(hold, &cid);
	cluster->release(cluster->arg, &cid);
}

/* ---- the cluster ---- */

static int pin(void *arg, const struct version_pin *version)
{
	struct publisher *p = arg;
	struct content *c = p->content;
	struct version_pin request = *version;
	char name[256], present_name[NAME_MAX + 1];
	struct named_pin present;

	/* After "mv site~k3q7xyza site", the former name still leads to the pin, which stays. */
	pthread_mutex_lock(&c->lock);
	if (version->replaces && version->moved &&
	    name_without_mark(version->name, version->base, present_name) &&
	    name_present(c, present_name, &present) == 0 && cid_equal(&present.cid, version->base))
		request.replaces = false;
	leases_note_version(c, version->name, version->base, version->cid);
	pthread_mutex_unlock(&c->lock);
	name_of_shown(version->name, name);
	request.name = name;
	return c->cluster.pin(c->cluster.arg, &request, &p->error);
}

static int is_safe(void *arg, const struct cid *cid)
{
	struct publisher *p = arg;

	return p->content->cluster.is_safe(p->content->cluster.arg, cid, &p->error);
}

static enum name_use use_of_name(void *arg, const char *name, const struct cid *cid)
{
	return name_use(((struct publisher *)arg)->content, name, cid);
}

static bool is_own_pin(void *arg, const struct cid *cid)
{
	return name_is_own_pin(((struct publisher *)arg)->content, cid);
}

/* ---- stamps ---- */

static bool wants_stamps(void *arg)
{
	const struct content_cluster *cluster = &((struct publisher *)arg)->content->cluster;

	return cluster->wants_stamps(cluster->arg);
}

static int removed_lineage(void *arg, const char *name, struct lineage *ret)
{
	return heads_find_removed(((struct publisher *)arg)->content, name, ret);
}

static int record_stamp(void *arg, struct stamp stamp, uint64_t last)
{
	struct publisher *p = arg;

	return writers_record(&p->content->writers, stamp, last, &p->error);
}

static int has_safe_successor(void *arg, const struct lineage *lineage)
{
	struct content *c = ((struct publisher *)arg)->content;
	struct cid successor;
	struct err unsafe;

	return heads_find_successor(c, lineage, &successor) == 1 &&
	       c->cluster.is_safe(c->cluster.arg, &successor, &unsafe) == 1;
}

/* ---- the lock and the log ---- */

static void unlock(void *arg)
{
	pthread_mutex_unlock(&((struct publisher *)arg)->content->lock);
	sched_yield(); /* a mutex is not fair */
}

static void lock(void *arg)
{
	struct publisher *p = arg;

	content_lock(p->content, &p->error);
	note_progress(p);
}

static int sync_log(void *arg)
{
	struct publisher *p = arg;

	return durable_sync_thread(p->content, &p->error);
}

/* Verifies the data that an earlier process has left. No version is built before that. */
static void verify_log(struct publisher *p)
{
	struct overlay *o = &p->content->overlay;
	const size_t n = o->log.n_segments; /* the cleaner removes none meanwhile */
	struct buf damaged = BUF_INIT(0);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n && !p->content->stopping; i++) {
		const uint32_t segment = o->log.segments[i].number;

		if (o->log.segments[i].live == 0)
			continue;
		unlock(p);
		r = redo_verify(&o->log, segment, &damaged);
		lock(p);
	}
	if (r == 0 && !p->content->stopping)
		r = overlay_end_check(o, (const struct redo_range *)(void *)damaged.data,
				      damaged.len / sizeof(struct redo_range));
	if (r < 0)
		log_warn("cannot verify the changes in files/, and retries: %s", strerror(-r));
	durable_report_damage(p->content);
	buf_deinit(&damaged);
}

struct version_io publisher_io(struct publisher *p)
{
	return (struct version_io){ .arg = p,
				    .error = &p->error,
				    .writers = &p->content->writers.own,
				    .unlock = unlock,
				    .lock = lock,
				    .get_block = get_block,
				    .put_block = put_block,
				    .take_leaf = take_leaf,
				    .end_upload = end_upload,
				    .cancel_upload = cancel_upload,
				    .check_hold = check_hold,
				    .pin = pin,
				    .is_safe = is_safe,
				    .has_safe_successor = has_safe_successor,
				    .record_stamp = record_stamp,
				    .sync_log = sync_log,
				    .release_hold = release_hold,
				    .name_use = use_of_name,
				    .is_own_pin = is_own_pin,
				    .wants_stamps = wants_stamps,
				    .removed_lineage = removed_lineage };
}

/* ---- the threads ---- */

static void attempt(struct publisher *p, struct change *change)
{
	struct content *c = p->content;
	const struct version_io io = publisher_io(p);
	const uint64_t live = c->overlay.log.live_data;

	p->change = change;
	p->cached = p->sent = 0;
	p->lacks_room = false;
	p->awaits_batches = true;
	p->expected = change->rebuild || change->bytes > live ? live : change->bytes;
	/* The user may have removed what was too large. */
	p->needed = live < change->lacked_live ? 0 : change->lacked_bytes;
	note_progress(p);
	publish_wake(c); /* another publisher waits for what is due next */
	if (version_attempt(&c->overlay, change, &io) < 0 && !change->pinned) {
		log_warn("files/%s is not stored in the cluster yet: %s", change->name,
			 p->error.msg);
		durable_sync_soon(c);
	}
	p->change = NULL;
	if (p->sent > 0 && (!p->lacks_room || p->sent > p->needed)) {
		change->lacked_bytes = p->lacks_room ? p->sent + p->sent / 8 : 0;
		change->lacked_live = live;
	}
	if (p->cached > 0 && !c->stopping)
		content_wake(c); /* its timer drops the cache */
	tasks_continue(c, &c->syncs);
	changes_sweep(&c->overlay);
	if (!c->overlay.log.map || c->overlay.log.n_segments > 1)
		durable_clean_soon(c);
	durable_note_batches(c);
}

static void publisher_run(void *arg)
{
	struct publisher *p = arg;
	struct content *c = p->content;
	struct overlay *o = &c->overlay;

	pthread_setname_np(pthread_self(), "publisher");
	lock(p);
	for (;;) {
		int64_t due = INT64_MAX;
		struct change *change;

		c->cluster.keep(c->cluster.arg, changes_safe_until(o));
		if (c->stopping) /* the lock is held from here to the wait */
			break;
		if (o->log.unchecked && p == c->publishers) {
			verify_log(p);
			durable_clean_soon(c);
		}
		content_enter(c, &p->error);
		change = change_next(o, &due);
		if (o->log.unchecked)
			due = o->now_ms + CONTENT_TIMEOUT_MS;
		if (o->is_paused)
			due = o->now_ms + PAUSE_CHECK_MS;
		c->publish_at_ms = due;
		if (change && due <= o->now_ms)
			attempt(p, change);
		else if (!c->stopping)
			uv_cond_timedwait(
			    &c->changed, &c->lock,
			    (uint64_t)(due - o->now_ms < REST_MS ? due - o->now_ms : REST_MS) *
				NS_PER_MS);
	}
	thread_end(c);
}

int publisher_begin(struct publisher *p, struct content *c, const struct kubo_config *config)
{
	const int r = p->ask.kubo ? 0 : ask_begin(&p->ask, config, &c->stopping);

	p->content = c;
	return r < 0 || p->upload.ask.kubo ? r : ask_begin(&p->upload.ask, config, &c->stopping);
}

void publisher_end(struct publisher *p)
{
	if (p->upload.ask.kubo)
		ask_end(&p->upload.ask);
	if (p->ask.kubo)
		ask_end(&p->ask);
}

int publish_start(struct content *c)
{
	int r = 0;

	for (struct publisher *p = c->publishers; r == 0 && p < c->publishers + PUBLISHERS; p++)
		r = publisher_begin(p, c, c->config);
	if (r == 0)
		r = thread_start(c, publisher_run, &c->publishers[0]);
	for (size_t i = 1; r == 0 && i < PUBLISHERS; i++)
		thread_start(c, publisher_run, &c->publishers[i]); /* one is enough */
	return r;
}

void publish_end(struct content *c)
{
	for (struct publisher *p = c->publishers; p < c->publishers + PUBLISHERS; p++)
		publisher_end(p);
}

void publish_wake(struct content *c)
{
	uv_cond_broadcast(&c->changed);
}

int64_t publish_progress_ms(struct content *c, const struct change *change)
{
	for (struct publisher *p = c->publishers; p < c->publishers + PUBLISHERS; p++)
		if (p->change == change)
			return atomic_load(&p->progress_ms);
	return INT64_MAX;
}
