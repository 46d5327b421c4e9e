#include "tracker/core/kubo_monitor.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tracker/tracker_internal.h"
#include "util/backoff.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define BACKOFF_MIN_MS 1000
#define BACKOFF_MAX_MS 2000
#define PROBE_MS 15000 /* Half the TTL of the metric freespace. */
/* These times of the call for the lock are just under whole seconds, since they are checked each
 * second. */
#define OVERDUE_MS 900
#define BLOCKED_MS 1900
/* Kubo hangs if a check takes this long. The timeout of that request is several minutes. */
#define HANGS_MS 10000
#define LASTING_MS 10000 /* An error that the next regular check gets again is a lasting one. */

/* ---- the cached information ---- */

void tracker_kubo(struct tracker *tracker, struct tracker_kubo *ret)
{
	pthread_mutex_lock(&tracker->lock);
	memcpy(ret, &tracker->monitor.known,
	       offsetof(struct tracker_kubo, addresses) + strlen(tracker->monitor.known.addresses) +
		   1);
	ret->is_guarded = tracker->facts.is_guarded;
	pthread_mutex_unlock(&tracker->lock);
	ret->hangs = ret->checking_ms != 0 && clock_mono_ms() - ret->checking_ms >= HANGS_MS;
}

void kubo_monitor_set_compared(struct tracker *tracker)
{
	pthread_mutex_lock(&tracker->lock);
	tracker->monitor.known.compared = true;
	pthread_mutex_unlock(&tracker->lock);
}

void kubo_monitor_set_beyond_disk(struct tracker *tracker, uint64_t bytes)
{
	pthread_mutex_lock(&tracker->lock);
	tracker->monitor.known.beyond_disk = bytes;
	pthread_mutex_unlock(&tracker->lock);
}

void kubo_monitor_set_passing(struct tracker *tracker, uint64_t bytes)
{
	tracker->monitor.known.passing = bytes;
}

void kubo_monitor_set_restoring(struct tracker *tracker, uint64_t bytes)
{
	pthread_mutex_lock(&tracker->lock);
	tracker->monitor.known.restoring = bytes;
	pthread_mutex_unlock(&tracker->lock);
}

static void note_id(struct tracker *tracker, const struct kubo_id *id)
{
	struct kubo_monitor *monitor = &tracker->monitor;
	size_t at = 0;

	pthread_mutex_lock(&tracker->lock);
	snprintf(monitor->known.id, sizeof(monitor->known.id), "%s", id->id);
	snprintf(monitor->known.agent, sizeof(monitor->known.agent), "%s", id->agent);
	monitor->known.addresses[0] = '\0';
	for (size_t i = 0; i < id->n_addresses; i++) {
		size_t n = strlen(id->addresses[i]);

		if (at + n + 2 > sizeof(monitor->known.addresses))
			continue;
		memcpy(monitor->known.addresses + at, id->addresses[i], n);
		memcpy(monitor->known.addresses + at + n, "\n", 2);
		at += n + 1;
	}
	pthread_mutex_unlock(&tracker->lock);
}

/* Kubo keeps answering without its disk, but measuring the repository fails with Go's words for
 * ENOENT or EIO. */
static bool is_disk_error(int status, const struct err *e)
{
	return status == -EREMOTEIO &&
	       (strstr(e->msg + e->quoted_at, "no such file or directory") ||
		strstr(e->msg + e->quoted_at, "input/output error"));
}

static void on_repo(void *arg, int status, const struct kubo_repo *repo, const struct err *e)
{
	struct tracker *tracker = arg;
	struct kubo_monitor *monitor = &tracker->monitor;
	bool due = status == 0 && monitor->known.up && monitor->repo_due;
	struct kubo_repo limited = status == 0 ? *repo : (struct kubo_repo){ 0 };
	const uint64_t follows_above =
	    status == 0 ? monitor->events->follow_disk(tracker, &limited) : 0;

	monitor->stat_call = NULL;
	monitor->n_disk_errors = is_disk_error(status, e) ? monitor->n_disk_errors + 1 : 0;
	if (status < 0 && !monitor->known.repo_error[0])
		monitor->size_failing_ms = clock_mono_ms();
	pthread_mutex_lock(&tracker->lock);
	monitor->known.is_unreadable = monitor->n_disk_errors > 1;
	monitor->known.repo_error_lasts =
	    status < 0 && clock_mono_ms() - monitor->size_failing_ms >= LASTING_MS;
	if (status == 0) {
		monitor->known.repo = limited;
		monitor->known.follows_above = follows_above;
		monitor->known.repo_ns = clock_now_ns();
		monitor->known.repo_known = monitor->known.up;
	}
	snprintf(monitor->known.repo_error, sizeof(monitor->known.repo_error), "%s",
		 status == 0 ? "" : e->msg);
	pthread_mutex_unlock(&tracker->lock);
	monitor->events->size_answered(tracker);
	if (monitor->n_disk_errors == 1) /* Kubo may just have deleted the file itself. */
		kubo_monitor_refresh_repo(tracker);
	if (due) {
		monitor->repo_due = false;
		if (tracker->opt.events.repo)
			tracker->opt.events.repo(tracker->opt.events.arg);
	}
	runtime_unref(tracker);
}

void kubo_monitor_refresh_repo(struct tracker *tracker)
{
	if (tracker->monitor.stat_call || tracker->closing ||
	    (tracker->monitor.path_call && !facts_repository(tracker)))
		return;
	runtime_ref(tracker);
	if (kubo_repo_stat(tracker->opt.kubo, on_repo, tracker, &tracker->monitor.stat_call) < 0)
		runtime_unref(tracker);
}

void tracker_ask_repo(struct tracker *tracker)
{
	tracker->monitor.repo_due = true;
	if (tracker->monitor.known.up)
		kubo_monitor_refresh_repo(tracker);
}

static void on_folders(void *arg, int status, const char *settings, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->monitor.folders_call = NULL;
	pthread_mutex_lock(&tracker->lock);
	snprintf(tracker->monitor.known.folders, sizeof(tracker->monitor.known.folders), "%s",
		 status == 0 ? settings : "");
	pthread_mutex_unlock(&tracker->lock);
	runtime_unref(tracker);
}

static void ask_folders(struct tracker *tracker)
{
	if (tracker->monitor.folders_call)
		return;
	runtime_ref(tracker);
	if (kubo_folders(tracker->opt.kubo, on_folders, tracker, &tracker->monitor.folders_call) <
	    0)
		runtime_unref(tracker);
}

static void on_path(void *arg, int status, const char *path, const struct err *e)
{
	struct tracker *tracker = arg;
	struct kubo_monitor *monitor = &tracker->monitor;

	monitor->path_call = NULL;
	snprintf(monitor->ipfs_path.s, sizeof(monitor->ipfs_path.s), "%s", status == 0 ? path : "");
	monitor->events->path_answered(tracker);
	if (monitor->known.up && monitor->repo_due)
		kubo_monitor_refresh_repo(tracker);
	runtime_unref(tracker);
}

/* Asks where the repository is. No sync begins until Kubo has answered. */
static void ask_path(struct tracker *tracker)
{
	if (tracker->monitor.path_call)
		return;
	runtime_ref(tracker);
	if (kubo_ipfs_path(tracker->opt.kubo, on_path, tracker, &tracker->monitor.path_call) < 0)
		runtime_unref(tracker);
}

/* ---- availability ---- */

bool kubo_monitor_is_connection_error(int status)
{
	switch (status) {
	case -ECONNREFUSED:
	case -ECONNRESET:
	case -ECONNABORTED:
	case -EHOSTUNREACH:
	case -EHOSTDOWN:
	case -ENETUNREACH:
	case -ENETDOWN:
	case -EADDRNOTAVAIL:
	case -EPIPE:
	case -EPROTO:
	case -EBADMSG:
		return true;
	default:
		return false;
	}
}

static void on_probe(uv_timer_t *timer);

static void probe_in(struct tracker *tracker, int64_t ms)
{
	if (!tracker->closing)
		uv_timer_start(&tracker->monitor.probe, on_probe, (uint64_t)ms, 0);
}

static void set_availability(struct tracker *tracker, bool up, const char *error)
{
	struct kubo_monitor *monitor = &tracker->monitor;

	monitor->n_changes++;
	pthread_mutex_lock(&tracker->lock);
	monitor->known.asked = true;
	monitor->known.up = up;
	monitor->known.compared = false;
	monitor->known.since_ns = clock_now_ns();
	monitor->known.repo_known = monitor->known.is_unreadable = false;
	monitor->known.repo_error[0] = '\0';
	monitor->known.repo_error_lasts = false;
	monitor->repo_due = true;
	snprintf(monitor->known.error, sizeof(monitor->known.error), "%s", error);
	pthread_mutex_unlock(&tracker->lock);
	if (tracker->opt.events.kubo)
		tracker->opt.events.kubo(tracker->opt.events.arg, up, error);
}

static void set_unavailable(struct tracker *tracker, const struct err *e)
{
	struct kubo_monitor *monitor = &tracker->monitor;

	if (!monitor->known.asked || monitor->known.up) {
		log_warn("Kubo is unavailable, pins stay queued: %s", e->msg);
		monitor->backoff_ms = BACKOFF_MIN_MS;
		set_availability(tracker, false, e->msg);
	} else if (strncmp(monitor->known.error, e->msg, sizeof(monitor->known.error) - 1) != 0) {
		log_warn("Kubo is still unavailable: %s", e->msg);
		pthread_mutex_lock(&tracker->lock);
		snprintf(monitor->known.error, sizeof(monitor->known.error), "%s", e->msg);
		pthread_mutex_unlock(&tracker->lock);
	}
	probe_in(tracker, monitor->backoff_ms);
}

static void set_checking(struct tracker *tracker, int64_t since_ms)
{
	pthread_mutex_lock(&tracker->lock);
	tracker->monitor.known.checking_ms = since_ms;
	pthread_mutex_unlock(&tracker->lock);
}

/* Ends a check of Kubo's availability, and drops the reference that ask_id has taken. */
static void end_check(struct tracker *tracker, int status, const struct err *e)
{
	struct kubo_monitor *monitor = &tracker->monitor;

	monitor->is_suspect = false;
	set_checking(tracker, 0);
	if (tracker->closing) {
		runtime_unref(tracker);
		return;
	}
	ops_end_unanswered(tracker, status == 0);
	if (status < 0) {
		if (monitor->known.asked && !monitor->known.up)
			monitor->backoff_ms =
			    backoff_next_ms(monitor->backoff_ms, BACKOFF_MIN_MS, BACKOFF_MAX_MS);
		set_unavailable(tracker, e);
		runtime_unref(tracker);
		return;
	}
	if (!monitor->known.up) {
		log_info("Kubo is available: %s", monitor->known.id);
		ops_reset_slots(tracker);
		set_availability(tracker, true, "");
		ask_folders(tracker);
		ask_path(tracker);
		monitor->events->available(tracker);
	}
	kubo_monitor_refresh_repo(tracker);
	probe_in(tracker, (int64_t)pace_delay_ms(tracker->opt.pace, PROBE_MS));
	runtime_unref(tracker);
}

static void on_ready(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct err why = { 0 };

	tracker->monitor.id_call = NULL;
	if (kubo_monitor_is_connection_error(status))
		err_set(&why, status, "Kubo answers no requests for pins, as while it stops: %s",
			e->msg);
	end_check(tracker, why.code, &why);
}

static void on_id(void *arg, int status, const struct kubo_id *id, const struct err *e)
{
	struct tracker *tracker = arg;
	struct kubo_monitor *monitor = &tracker->monitor;

	monitor->id_call = NULL;
	if (status == 0)
		note_id(tracker, id);
	if (status == 0 && monitor->alive_ms == 0 &&
	    clock_mono_ms() - monitor->lock_ms >= OVERDUE_MS)
		monitor->alive_ms = clock_mono_ms();
	if (status < 0 || tracker->closing || (monitor->known.up && !monitor->is_suspect) ||
	    kubo_pins_ready(tracker->opt.kubo, on_ready, tracker, &monitor->id_call) < 0)
		end_check(tracker, status, e);
}

static void ask_id(struct tracker *tracker)
{
	if (tracker->monitor.id_call)
		return; /* on_id sets the timer when it ends */
	runtime_ref(tracker);
	set_checking(tracker, clock_mono_ms());
	if (kubo_id(tracker->opt.kubo, on_id, tracker, &tracker->monitor.id_call) < 0) {
		probe_in(tracker, BACKOFF_MAX_MS);
		runtime_unref(tracker);
	}
}

static void on_probe(uv_timer_t *timer)
{
	ask_id(timer->data);
}

void kubo_monitor_suspect(struct tracker *tracker)
{
	if (tracker->closing || !tracker->monitor.known.up) {
		ops_end_unanswered(tracker, false);
		return;
	}
	tracker->monitor.is_suspect = true;
	ask_id(tracker);
}

void kubo_monitor_note_restart(struct tracker *tracker)
{
	struct err e = { 0 };

	err_set(&e, -ECONNRESET, "Kubo was restarted");
	set_unavailable(tracker, &e);
	ask_id(tracker);
}

/* ---- the lock that Kubo has while it collects garbage ---- */

static void on_lock(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct kubo_monitor *monitor = &tracker->monitor;

	monitor->lock_call = NULL;
	if (monitor->is_collecting && status == 0)
		log_info("Kubo has finished its garbage collection");
	/* After a timeout, Kubo still has the lock, and the next call waits for it. */
	if (status != -ETIMEDOUT)
		monitor->is_blocked = monitor->is_collecting = false;
	runtime_schedule(tracker);
	runtime_unref(tracker);
}

/* Draws the conclusions from the time for which the call for the lock has been waiting. */
static void judge_lock_call(struct tracker *tracker)
{
	struct kubo_monitor *monitor = &tracker->monitor;
	const int64_t now = clock_mono_ms(), waited_ms = now - monitor->lock_ms;

	if (waited_ms >= BLOCKED_MS && waited_ms >= 4 * tracker->ops.usual_ms)
		monitor->is_blocked = true;
	if (monitor->is_collecting || waited_ms < OVERDUE_MS)
		return;
	if (monitor->alive_ms == 0) {
		if (monitor->known.up)
			ask_id(tracker);
		return;
	}
	/* A Kubo that resumes after a hang may send its ID just before the other answer. */
	if (monitor->is_blocked && now - monitor->alive_ms >= OVERDUE_MS) {
		log_info("Kubo collects garbage: pins wait until it has finished");
		monitor->is_collecting = true;
	}
}

void kubo_monitor_probe_lock(struct tracker *tracker)
{
	struct kubo_monitor *monitor = &tracker->monitor;

	if (monitor->lock_call) {
		judge_lock_call(tracker);
		return;
	}
	if (tracker->facts.runs_collection || !monitor->known.up || monitor->is_suspect ||
	    (!monitor->is_blocked && !ops_have_stalled_pin(tracker)))
		return;
	runtime_ref(tracker);
	if (kubo_gc_lock(tracker->opt.kubo, on_lock, tracker, &monitor->lock_call) < 0)
		runtime_unref(tracker);
	monitor->lock_ms = clock_mono_ms();
	monitor->alive_ms = 0;
}

/* ---- start and stop ---- */

void kubo_monitor_start(struct tracker *tracker, const struct kubo_monitor_events *events)
{
	tracker->monitor.events = events;
	tracker->monitor.backoff_ms = BACKOFF_MIN_MS;
	runtime_open_timer(tracker, &tracker->monitor.probe);
	probe_in(tracker, 0);
}

void kubo_monitor_stop(struct tracker *tracker)
{
	struct kubo_monitor *monitor = &tracker->monitor;
	struct kubo_call **const calls[] = { &monitor->id_call, &monitor->stat_call,
					     &monitor->folders_call, &monitor->path_call,
					     &monitor->lock_call };

	for (size_t i = 0; i < ARRAY_LEN(calls); i++)
		if (*calls[i])
			kubo_cancel(*calls[i]);
	runtime_close_timer(&monitor->probe);
}
