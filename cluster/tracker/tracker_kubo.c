/*
 * Tracks whether Kubo is available, by requesting its ID at the start, and every KNOWN_MS while it
 * answers. An error of the connection (refused, reset, closed, no HTTP) can concern Kubo or a
 * single call. So the ID is requested then, and no other call starts until it arrives. A Kubo that
 * is stopping still sends its ID, but is unavailable because it does not answer for pins.
 *
 * If Kubo is unavailable, the pins of calls without an answer are queued again, and all stay
 * queued. Only the ID is requested, at growing intervals. When Kubo returns, a round compares all
 * pins with it (tracker_round.c), and then the queue continues.
 */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define BACKOFF_MIN_MS 1000
#define BACKOFF_MAX_MS 2000
#define KNOWN_MS 15000 /* half the TTL of the metric freespace */

bool tracker_is_connection_error(int status)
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

static void probe_in(struct tracker *t, int64_t ms)
{
	if (!t->closing)
		uv_timer_start(&t->probe, on_probe, (uint64_t)ms, 0);
}

static void set_up(struct tracker *t, bool up, const char *error)
{
	t->replaced++;
	t->surveyed = false;
	pthread_mutex_lock(&t->lock);
	t->known.asked = true;
	t->known.up = up;
	t->known.compared = false;
	t->known.since_ns = clock_now_ns();
	t->known.repo_known = false;
	t->known.repo_error[0] = '\0';
	t->repo_due = true;
	snprintf(t->known.error, sizeof(t->known.error), "%s", error);
	pthread_mutex_unlock(&t->lock);
	if (t->opt.events.kubo)
		t->opt.events.kubo(t->opt.events.arg, up, error);
}

static void set_unavailable(struct tracker *t, const struct err *e)
{
	if (!t->known.asked || t->known.up) {
		log_warn("Kubo is unavailable, pins stay queued: %s", e->msg);
		t->backoff_ms = BACKOFF_MIN_MS;
		set_up(t, false, e->msg);
	} else if (strncmp(t->known.error, e->msg, sizeof(t->known.error) - 1) != 0) {
		log_warn("Kubo is still unavailable: %s", e->msg);
		pthread_mutex_lock(&t->lock);
		snprintf(t->known.error, sizeof(t->known.error), "%s", e->msg);
		pthread_mutex_unlock(&t->lock);
	}
	probe_in(t, t->backoff_ms);
}

static void note_id(struct tracker *t, const struct kubo_id *id)
{
	size_t at = 0;

	pthread_mutex_lock(&t->lock);
	snprintf(t->known.id, sizeof(t->known.id), "%s", id->id);
	snprintf(t->known.agent, sizeof(t->known.agent), "%s", id->agent);
	t->known.addresses[0] = '\0';
	for (size_t i = 0; i < id->n_addresses; i++) {
		size_t n = strlen(id->addresses[i]);

		if (at + n + 2 > sizeof(t->known.addresses))
			continue;
		memcpy(t->known.addresses + at, id->addresses[i], n);
		memcpy(t->known.addresses + at + n, "\n", 2);
		at += n + 1;
	}
	pthread_mutex_unlock(&t->lock);
}

static void on_repo(void *arg, int status, const struct kubo_repo *repo, const struct err *e)
{
	struct tracker *t = arg;
	bool due = status == 0 && t->known.up && t->repo_due;

	t->stat_call = NULL;
	pthread_mutex_lock(&t->lock);
	if (status == 0) {
		t->known.repo = *repo;
		t->known.repo_ns = clock_now_ns();
		t->known.repo_known = t->known.up;
	}
	snprintf(t->known.repo_error, sizeof(t->known.repo_error), "%s", status == 0 ? "" : e->msg);
	pthread_mutex_unlock(&t->lock);
	tracker_room_note_size(t);
	if (due) {
		t->repo_due = false;
		if (t->opt.events.repo)
			t->opt.events.repo(t->opt.events.arg);
	}
	tracker_unref(t);
}

void tracker_refresh_repo(struct tracker *t)
{
	if (t->stat_call || t->closing)
		return;
	tracker_ref(t);
	if (kubo_repo_stat(t->opt.kubo, on_repo, t, &t->stat_call) < 0)
		tracker_unref(t);
}

void tracker_ask_repo(struct tracker *t)
{
	t->repo_due = true;
	if (t->known.up)
		tracker_refresh_repo(t);
}

static void on_folders(void *arg, int status, const char *settings, const struct err *e)
{
	struct tracker *t = arg;

	t->folders_call = NULL;
	pthread_mutex_lock(&t->lock);
	snprintf(t->known.folders, sizeof(t->known.folders), "%s", status == 0 ? settings : "");
	pthread_mutex_unlock(&t->lock);
	tracker_unref(t);
}

static void ask_folders(struct tracker *t)
{
	if (t->folders_call)
		return;
	tracker_ref(t);
	if (kubo_folders(t->opt.kubo, on_folders, t, &t->folders_call) < 0)
		tracker_unref(t);
}

static void on_path(void *arg, int status, const char *path, const struct err *e)
{
	struct tracker *t = arg;

	t->path_call = NULL;
	snprintf(t->ipfs_path.s, sizeof(t->ipfs_path.s), "%s", status == 0 ? path : "");
	tracker_room_find(t);
	tracker_start_sync(t);
	tracker_unref(t);
}

/* Asks where the repository is. No sync begins until Kubo has answered. */
static void ask_path(struct tracker *t)
{
	t->is_new_run = true;
	if (t->path_call)
		return;
	tracker_ref(t);
	if (kubo_ipfs_path(t->opt.kubo, on_path, t, &t->path_call) < 0)
		tracker_unref(t);
}

static void end_check(struct tracker *t, int status, const struct err *e)
{
	t->checking_kubo = false;
	if (t->closing) {
		tracker_unref(t);
		return;
	}
	tracker_end_unanswered(t, status == 0);
	if (status < 0) {
		if (t->known.asked && !t->known.up)
			t->backoff_ms =
			    2 * t->backoff_ms < BACKOFF_MAX_MS ? 2 * t->backoff_ms : BACKOFF_MAX_MS;
		set_unavailable(t, e);
		tracker_unref(t);
		return;
	}
	if (!t->known.up) {
		log_info("Kubo is available: %s", t->known.id);
		t->limit = (unsigned)t->opt.config->concurrent_pins;
		t->watch.known = t->watch.refused = false;
		set_up(t, true, "");
		ask_folders(t);
		ask_path(t);
		tracker_room_find(t);
		tracker_round(t);
		tracker_schedule(t);
	}
	tracker_refresh_repo(t);
	probe_in(t, KNOWN_MS);
	tracker_unref(t);
}

static void on_ready(void *arg, int status, const struct err *e)
{
	struct tracker *t = arg;
	struct err why = { 0 };

	t->id_call = NULL;
	if (tracker_is_connection_error(status))
		err_set(&why, status, "Kubo answers no requests for pins, as while it stops: %s",
			e->msg);
	end_check(t, why.code, &why);
}

static void on_id(void *arg, int status, const struct kubo_id *id, const struct err *e)
{
	struct tracker *t = arg;

	t->id_call = NULL;
	if (status == 0)
		note_id(t, id);
	if (status < 0 || t->closing || (t->known.up && !t->checking_kubo) ||
	    kubo_pins_ready(t->opt.kubo, on_ready, t, &t->id_call) < 0)
		end_check(t, status, e);
}

static void ask_id(struct tracker *t)
{
	if (t->id_call)
		return; /* on_id sets the timer when it ends */
	tracker_ref(t);
	if (kubo_id(t->opt.kubo, on_id, t, &t->id_call) < 0) {
		probe_in(t, BACKOFF_MAX_MS);
		tracker_unref(t);
	}
}

static void on_probe(uv_timer_t *timer)
{
	ask_id(container_of(timer, struct tracker, probe));
}

void tracker_suspect_kubo(struct tracker *t, const struct err *e)
{
	if (t->closing || !t->known.up) {
		tracker_end_unanswered(t, false);
		return;
	}
	t->checking_kubo = true;
	ask_id(t);
}

void tracker_kubo_restarted(struct tracker *t)
{
	struct err e = { 0 };

	err_set(&e, -ECONNRESET, "Kubo was restarted");
	set_unavailable(t, &e);
	ask_id(t);
}

/* ---- the empty block ---- */

static void put_empty(struct tracker *t, const struct cid *cid, kubo_done done)
{
	tracker_ref(t);
	if (kubo_block_put(t->opt.kubo, cid, "", 0, done, t, &t->empty_call) < 0)
		tracker_unref(t);
}

static void on_last_empty(void *arg, int status, const struct err *e)
{
	struct tracker *t = arg;

	t->empty_call = NULL;
	tracker_unref(t);
}

static void on_usual_empty(void *arg, int status, const struct err *e)
{
	struct tracker *t = arg;
	struct cid other;

	t->empty_call = NULL;
	if (status == 0 && tracker_find_other_empty(t, &other))
		put_empty(t, &other, on_last_empty);
	tracker_unref(t);
}

/* Kubo does not send empty blocks, so the pin of a folder with an empty file would search for ever.
 * Kubo's garbage collection deletes the block, so it is repeated. */
void tracker_put_empty(struct tracker *t)
{
	int64_t now = clock_mono_ms();
	struct cid cid;

	if (!t->known.up || t->empty_call || now - t->empty_ms < KNOWN_MS ||
	    !tracker_has_quiet_pin(t))
		return;
	cid_of_block(CODEC_RAW, "", 0, &cid);
	t->empty_ms = now;
	put_empty(t, &cid, on_usual_empty);
}

/* ---- start, end, and the state for other modules ---- */

void tracker_kubo_start(struct tracker *t)
{
	t->backoff_ms = BACKOFF_MIN_MS;
	probe_in(t, 0);
}

void tracker_kubo_stop(struct tracker *t)
{
	struct kubo_call **const calls[] = { &t->id_call,   &t->stat_call,  &t->folders_call,
					     &t->path_call, &t->watch.call, &t->lock_call,
					     &t->empty_call };

	for (size_t i = 0; i < ARRAY_LEN(calls); i++)
		if (*calls[i])
			kubo_cancel(*calls[i]);
	tracker_nodes_stop(t);
}

void tracker_kubo(struct tracker *t, struct tracker_kubo *ret)
{
	pthread_mutex_lock(&t->lock);
	memcpy(ret, &t->known,
	       offsetof(struct tracker_kubo, addresses) + strlen(t->known.addresses) + 1);
	pthread_mutex_unlock(&t->lock);
}
