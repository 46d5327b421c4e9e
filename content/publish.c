/*
 * When local copies become pins. Threads of their own store each copy that was quiet for a moment
 * as a new version (version.c), and delete it when the cluster has the content, and no program
 * writes there.
 */
#include <errno.h>
#include <string.h>

#include "content/internal.h"
#include "util/clock.h"

#define LOG_AREA "files"
#include "util/log.h"

#define QUIET_MS 2000
#define BUSY_MS (5 * 60 * 1000) /* a copy that is never quiet is stored this often */
#define REST_MS (5 * 60 * 1000) /* of a publisher that has nothing to do */
#define RETRY_MS 10000
#define CHECK_MIN_MS 20
#define CHECK_MS 1000
#define PATIENCE_MS 10000 /* for members that have just learned of the pin, or of their Kubo */
#define TRUST_MS 10000    /* a member that had all content may have lost it since */

static bool is_dirty(const struct change *x)
{
	return x->count != x->stored;
}

bool publish_is_safe(const struct change *x)
{
	return !is_dirty(x) && x->version.safe;
}

bool publish_is_outdated(struct content *c, const struct change *x, uint64_t count)
{
	bool outdated;

	pthread_mutex_lock(&c->lock);
	outdated = x->count != count && clock_mono_ms() < x->since_ms + BUSY_MS;
	pthread_mutex_unlock(&c->lock);
	return outdated;
}

bool publish_is_written(struct content *c, const struct change *x)
{
	list_each_entry (const struct content_open, o, &c->open, link)
		if (o->writes && change_of(c, node_find(c, o->node)) == x)
			return true;
	return false;
}

/* When to do something for @x. Whether a version is safe is checked at growing intervals. */
static int64_t due_at(struct content *c, const struct change *x)
{
	int64_t quiet = x->last_ms + QUIET_MS, busy = x->since_ms + BUSY_MS;
	int64_t again = x->tried_ms + RETRY_MS;
	int64_t check = CHECK_MIN_MS + (x->tried_ms - x->stored_ms) / 4;

	if (publish_is_safe(x)) /* it can end */
		return publish_is_written(c, x) ? INT64_MAX : quiet;
	if (x->status < 0 && !x->now)
		return again;
	if (!is_dirty(x))
		return x->tried_ms + (check < CHECK_MS ? check : CHECK_MS);
	if (x->now)
		return 0;
	busy = busy > again ? busy : again;
	return quiet < busy ? quiet : busy;
}

/* ---- the next change ---- */

/* Whether the name to which @x was moved is being stored: it takes the pin along. */
static bool is_moving(const struct content *c, const struct change *x)
{
	list_each_entry (const struct change, to, &c->changes.all, link)
		if (to->busy && to->count == x->moved)
			return true;
	return false;
}

static struct change *next_change(struct content *c, int64_t now, int64_t *ret_due)
{
	struct change *next = NULL;

	list_each_entry (struct change, x, &c->changes.all, link) {
		int64_t at;

		if (x->busy || (x->moved && is_moving(c, x)))
			continue;
		/* A copy that has to stay is stored once more: then it refers to the version. */
		if (publish_is_safe(x) && cid_defined(&x->version.cid) && !x->version.is_repeated &&
		    publish_is_written(c, x))
			x->count = ++c->changes.count;
		at = due_at(c, x);
		/* What was moved is stored first at its new place. */
		if (at < *ret_due || (next && at == *ret_due && x->count < next->count)) {
			*ret_due = at;
			next = x;
		}
	}
	return next;
}

/* ---- earlier versions ---- */

/* The second before which members have all changes; INT64_MAX: they have all. */
static int64_t safe_until(const struct content *c)
{
	int64_t ret = INT64_MAX;

	list_each_entry (const struct change, x, &c->changes.all, link)
		if (!publish_is_safe(x) && x->safe_until < ret)
			ret = x->safe_until;
	return ret;
}

/* ---- versions ---- */

/* Finds out whether a member has all content of the last version. */
static int find_safe(struct publisher *p, struct change *x, struct err *e)
{
	struct content *c = p->content;
	int r;

	pthread_mutex_unlock(&c->lock);
	r = version_check(p, x, e);
	pthread_mutex_lock(&c->lock);
	x->version.safe = r == 1;
	if (r == 1)
		x->safe_until = x->version.until;
	return r;
}

static int store(struct publisher *p, struct change *x, struct err *e)
{
	struct content *c = p->content;
	const uint64_t count = x->count;
	const int64_t until = clock_now_s();
	struct version new = { .safe = false };
	struct cid old;
	int r;

	find_safe(p, x, e);
	pthread_mutex_unlock(&c->lock);
	r = version_store(p, x, count, &new, e);
	pthread_mutex_lock(&c->lock);
	cid_copy(&old, &x->version.cid);
	version_clear(c, r == 0 ? &x->version : &new);
	if (r == 0) {
		new.is_repeated = cid_equal(&new.cid, &old);
		new.until = until;
		x->version = new;
		x->stored = count;
		x->stored_ms = clock_mono_ms();
		x->since_ms = x->last_ms;
	} else if (r != -EAGAIN) {
		log_warn("files/%s is not stored in the cluster yet: %s", x->name, e->msg);
	}
	return r == -EAGAIN ? 0 : r;
}

static int check(struct publisher *p, struct change *x, struct err *e)
{
	struct content *c = p->content;
	const struct cid *cid = &x->version.cid;
	bool trusted = publish_is_safe(x) && clock_mono_ms() < x->tried_ms + TRUST_MS;
	bool is_new = clock_mono_ms() < x->stored_ms + PATIENCE_MS;
	int r = trusted ? 1 : find_safe(p, x, e);

	/* Kubo has lost what the others were to copy from here, or another member has given the
	 * same content another name at the same time. If it is still the pin of this peer, a user
	 * has renamed it. */
	if (r == -ENOENT ||
	    (is_new && name_use(c, x->name, cid) == NAME_TAKEN && !name_is_own_pin(c, cid)))
		x->count = ++c->changes.count;
	if (r == -ENOENT || (r == -EIO && is_new))
		return 0;
	return r < 0 ? r : 0;
}

/* Stores the name, or finds out whether it is safe. */
static void attempt(struct publisher *p, struct change *x)
{
	const int64_t safe_before = x->safe_until;
	const bool stores = is_dirty(x);
	struct err e = { 0 };

	atomic_store(&x->progress_ms, clock_mono_ms());
	x->status = stores ? store(p, x, &e) : check(p, x, &e);
	x->tried_ms = clock_mono_ms();
	if (x->status < 0) {
		x->error = e;
		x->failing_ms = x->failing_ms ? x->failing_ms : x->tried_ms;
		return;
	}
	/* A new version alone proves nothing: the members may fail to copy it as before. */
	if (publish_is_safe(x) || x->safe_until > safe_before ||
	    (!stores && x->tried_ms >= x->stored_ms + PATIENCE_MS))
		x->failing_ms = 0;
}

/* Discards the local copy if nothing needs it any more. */
static void finish(struct content *c, struct change *x)
{
	int r;

	if (!publish_is_safe(x) || due_at(c, x) > x->tried_ms)
		return;
	r = local_discard(&c->local, x->name);
	if (r < 0) {
		log_warn("cannot delete the local copy of files/%s: %s", x->name, strerror(-r));
		x->last_ms = x->tried_ms;
		return;
	}
	c->discarded = true;
	change_end(c, x);
}

/* What remains is removed at the next start. */
static void remove_discarded(struct content *c)
{
	char folder[LOCAL_TMP_MAX];

	c->discarded = false;
	nodes_end_kept(c);
	local_take_discarded(&c->local, folder);
	pthread_mutex_unlock(&c->lock);
	local_remove(c->local.tmp, folder);
	pthread_mutex_lock(&c->lock);
}

static void publisher_run(void *arg)
{
	struct publisher *p = arg;
	struct content *c = p->content;

	pthread_setname_np(pthread_self(), "publisher");
	pthread_mutex_lock(&c->lock);
	for (;;) {
		int64_t now, due = INT64_MAX;
		struct change *x;

		c->cluster.keep(c->cluster.arg, safe_until(c));
		if (c->stopping) /* the lock is held from here to the wait */
			break;
		now = clock_mono_ms();
		x = next_change(c, now, &due);
		c->publish_at_ms = due;
		if (!x || due > now) {
			if (c->discarded)
				remove_discarded(c);
			else
				uv_cond_timedwait(
				    &c->changed, &c->lock,
				    (uint64_t)(due - now < REST_MS ? due - now : REST_MS) *
					NS_PER_MS);
			continue;
		}
		x->busy = true;
		uv_cond_broadcast(&c->changed); /* another publisher waits for what is due next */
		attempt(p, x);
		x->busy = false;
		x->now = false;
		finish(c, x);
		tasks_continue(c, &c->syncs);
	}
	thread_end(c);
}

int publish_start(struct content *c)
{
	int r = 0;

	for (struct publisher *p = c->publishers; r == 0 && p < c->publishers + PUBLISHERS; p++) {
		p->content = c;
		r = p->ask.kubo ? 0 : ask_begin(&p->ask, c->config, &c->stopping);
		if (r == 0 && !p->upload.kubo)
			r = ask_begin(&p->upload, c->config, &c->stopping);
	}
	if (r == 0)
		r = thread_start(c, publisher_run, &c->publishers[0]);
	for (size_t i = 1; r == 0 && i < PUBLISHERS; i++)
		thread_start(c, publisher_run, &c->publishers[i]); /* one is enough */
	return r;
}

void publish_end(struct content *c)
{
	for (struct publisher *p = c->publishers; p < c->publishers + PUBLISHERS; p++) {
		if (p->upload.kubo)
			ask_end(&p->upload);
		if (p->ask.kubo)
			ask_end(&p->ask);
	}
}

void publish_soon(struct content *c, bool now)
{
	if (now || c->publish_at_ms > clock_mono_ms() + QUIET_MS)
		uv_cond_broadcast(&c->changed);
}

int publish_wait(struct content_task *t, struct change *x)
{
	int r = task_may_wait(t);

	if (r < 0)
		return r;
	x->now = true;
	publish_soon(t->content, true);
	return task_wait(t, &t->content->syncs);
}
