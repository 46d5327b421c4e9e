#include "folders/callbacks.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/holders/choices.h"
#include "cluster/holders/no_copies.h"
#include "cluster/links/exposure.h"
#include "cluster/members/others.h"
#include "cluster/members/seen.h"
#include "cluster/pins/change.h"
#include "cluster/pins/uploads.h"
#include "cluster/safety/complete.h"
#include "folders/blocking.h"
#include "folders/copies/free_space.h"
#include "folders/copies/holder_space.h"
#include "folders/internal.h"
#include "folders/joining/newcomer_steps.h"
#include "folders/merging/splits.h"
#include "folders/safe.h"
#include "folders/versions/new_version.h"
#include "folders/versions/removal.h"
#include "folders/versions/sweep.h"
#include "folders/versions/versions.h"
#include "store/pinset.h"
#include "tracker/kubo.h"
#include "tracker/scrub.h"
#include "tracker/space.h"
#include "tracker/tracker.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/mbox.h"
#include "util/timer.h"

/* A version waits for a garbage collection until that has run for this time. */
#define SHORT_GC_MS timer_ms("files_gc", 10000)

/* ---- callbacks that block ---- */

_Static_assert(SAFE_IF_INTACT == VERSION_SAFE_IF_INTACT, "the result is passed on");
_Static_assert(CHANGE_OTHER_UIDS_MAX == CLUSTER_OTHER_UIDS_MAX, "the lists are copied");

static struct cluster_who who_of(const struct change_caller *caller)
{
	struct cluster_who who = { .uid = caller->uid,
				   .pid = caller->pid,
				   .n_other_uids = caller->n_other_uids };

	snprintf(who.program, sizeof(who.program), "%s", caller->program);
	snprintf(who.address, sizeof(who.address), "%s", caller->address);
	snprintf(who.user, sizeof(who.user), "%s", caller->user);
	memcpy(who.other_uids, caller->other_uids, sizeof(who.other_uids));
	return who;
}

/* Runs the change @rq with blocking_request, and attributes it to @caller in the audit log. */
static int run_change(struct folders *folders, struct cluster_request *rq,
		      const struct change_caller *caller, struct err *e)
{
	if (rq)
		rq->who = who_of(caller);
	return blocking_request(folders, rq, e);
}

/* The upload continues after a failure, because the only risk is a pin that stays in Kubo. */
static void await_holds(void *arg)
{
	struct err ignored;

	blocking_request(arg, cluster_request_new(CLUSTER_AWAIT_UPLOADS), &ignored);
}

static uint64_t session(void *arg, bool proves)
{
	return blocking_session(arg, proves);
}

static int pin(void *arg, const struct version_pin *version, struct err *e)
{
	struct version_change change = { .name = version->name,
					 .replaces = version->replaces,
					 .moved = version->moved,
					 .partial = version->partial,
					 .size = version->size,
					 .age_s = version->age_s,
					 .borrows = version->borrows,
					 .anew = version->anew,
					 .vector = version->vector,
					 .abandons = version->abandons };
	struct err unsafe;

	if (!cid_defined(version->cid) && !version->replaces)
		return 0; /* The removed name never was a pin, or another member has changed it. */
	cid_copy(&change.cid, version->cid);
	cid_copy(&change.base, version->base);
	cid_copy(&change.source, version->source);
	change.base_is_safe = cid_defined(version->cid) && cid_defined(version->base) &&
			      safe_check(arg, version->base, &unsafe) > 0;
	return run_change(arg, new_version_of_change(arg, &change), &version->caller, e);
}

static int is_safe(void *arg, const struct cid *cid, struct err *e)
{
	return safe_check(arg, cid, e);
}

/* Returns whether this peer has members, and reaches none. Their silence then says little, because
 * this peer may be the one that is offline, even for longer than SEEN_DAYS. */
static bool is_cut_off(struct cluster *cluster)
{
	struct buf list = BUF_INIT(0);
	const int r = seen_read(cluster->opt.data_folder, &list);
	const struct peerid *peers = (const void *)list.data;
	bool has_member = r < 0 && r != -ENOENT, reaches_one = false;

	for (size_t i = 0; i < list.len / sizeof(*peers); i++) {
		has_member |=
		    seen_takes_part(cluster, &peers[i]) && !seen_is_removed(cluster, &peers[i]);
		reaches_one |= seen_is_up(cluster, &peers[i]);
	}
	buf_deinit(&list);
	return has_member && !reaches_one;
}

/* Returns whether this peer fetches the folder @name only on demand. @name is NULL for a merge,
 * which only a holder makes. */
static bool is_on_demand(const struct cluster *cluster, const char *name)
{
	const struct peerid *self = &cluster->opt.self;
	const enum choice choice = name ? choices_of_name(cluster, self, name) : CHOICE_AUTO;

	if (!name && choices_has(cluster, self, CHOICE_YES))
		return false;
	return choice == CHOICE_AUTO ? cluster->opt.on_demand : choice == CHOICE_NO;
}

/* A peer that has not caught up may lack the version onto which its changes should move. */
static enum block_fate ask_for_block(void *arg, const char *name, const struct cid *block)
{
	struct folders *folders = arg;
	const enum block_reach reach = blocking_find_block(folders, block);

	if (reach == BLOCK_MAY_ARRIVE || atomic_load(&folders->is_drained))
		return FATE_OPEN;
	/* A holder can be the only survivor, so the silence of the others counts there. */
	if (is_cut_off(folders->cluster))
		return reach == BLOCK_LOST && !is_on_demand(folders->cluster, name) ? FATE_LOST
										    : FATE_OPEN;
	return reach == BLOCK_LOST && cluster_caught_up(folders->cluster) ? FATE_LOST
									  : FATE_AWAITED;
}

static int unpin(void *arg, const struct cid *cid, const struct change_caller *caller,
		 struct err *e)
{
	const struct cluster_who who = who_of(caller);

	return removal_unpin(arg, cid, 1, false, &who, e);
}

static int end_records(void *arg, const char *folder, const struct cid *cid, struct err *e)
{
	return removal_end_records(arg, folder, cid, e);
}

static int free_versions(void *arg, const char *folder, const struct earlier_versions *versions,
			 const struct change_caller *caller, uint64_t *ret_bytes, struct err *e)
{
	const struct cluster_who who = who_of(caller);

	return free_space_of(arg, folder, versions, &who, ret_bytes, e);
}

/* ---- callbacks that do not block ---- */

static struct cluster *cluster_of(void *arg)
{
	return ((struct folders *)arg)->cluster;
}

static int may_change(void *arg, struct err *e)
{
	struct err reason;

	if (change_check_peer(cluster_of(arg), CHANGE_INPUT_FILES, &reason) == 0)
		return 0;
	return err_set(e, -EROFS, "%s", reason.msg);
}

static int may_add(void *arg, struct err *e)
{
	return exposure_admit(cluster_of(arg), e);
}

static void keep(void *arg, int64_t since)
{
	sweep_set_needed(arg, since);
}

static void hold(void *arg, const struct cid *cid)
{
	uploads_begin(cluster_of(arg), cid, 1);
}

static void release(void *arg, const struct cid *cid)
{
	struct folders *folders = arg;

	if (!atomic_load(&folders->is_drained))
		uploads_end(folders->cluster, cid, 1);
}

static void extend_hold(void *arg, const struct cid *cid, const struct cid *version)
{
	struct folders *folders = arg;

	if (!atomic_load(&folders->is_drained))
		uploads_add_part(folders->cluster, version, cid);
}

static void delay_unpins(void *arg, bool delays)
{
	struct folders *folders = arg;

	if (!atomic_load(&folders->is_drained))
		uploads_delay_unpins(folders->cluster, delays);
}

static int count_removal(void *arg, const struct cid *cid, struct err *e)
{
	return versions_count_removal(arg, cid, e);
}

static int check_removal(void *arg, const struct cid *cid, struct err *e)
{
	return versions_check_removal(arg, cid, e);
}

static void uncount_removal(void *arg)
{
	versions_uncount_removal(arg);
}

/* Returns the tracker, or NULL if the peer runs offline or the shutdown may have freed the
 * tracker. */
static struct tracker *tracker_of(void *arg)
{
	return atomic_load(&((struct folders *)arg)->is_drained) ? NULL
								 : cluster_tracker(cluster_of(arg));
}

static void delay_gc(void *arg, bool delays)
{
	struct tracker *tracker = tracker_of(arg);

	if (tracker)
		tracker_delay_gc(tracker, delays);
}

static bool find_copier(void *arg, const struct member *member)
{
	bool *has_copier = arg;

	*has_copier = member->connected && member->trusted;
	return !*has_copier;
}

/* A collection deletes the new blocks of a version, unless another member copies them first. That
 * risk is worth taking only if there is such a member, and the wait is long or cannot end. */
static int64_t gc_to_await(void *arg)
{
	struct folders *folders = arg;
	struct tracker *tracker = tracker_of(folders);
	const int64_t since_ms = tracker ? tracker_collecting_since_ms(tracker) : 0;
	bool has_copier = false;

	if (since_ms == 0 || (clock_mono_ms() - since_ms < SHORT_GC_MS && !folders->is_frozen))
		return since_ms;
	cluster_each_member(folders->cluster, find_copier, &has_copier);
	return has_copier ? 0 : since_ms;
}

static void note_gc_wait(void *arg, bool waits)
{
	struct tracker *tracker = tracker_of(arg);

	if (tracker)
		tracker_count_waiting_version(tracker, waits);
}

struct damage_message {
	struct mbox_msg msg;
	struct cluster *cluster;
	struct cid cid, block;
};

/* Runs on the loop's thread. */
static void pass_damage(struct mbox_msg *msg)
{
	struct damage_message *report = container_of(msg, struct damage_message, msg);

	if (report->cluster->tracker && !report->cluster->closing)
		tracker_report_damage(report->cluster->tracker, &report->cid, &report->block);
	free(report);
}

static void report_damage(void *arg, const struct cid *cid, const struct cid *block)
{
	struct damage_message *report = tracker_of(arg) ? malloc(sizeof(*report)) : NULL;

	if (!report)
		return; /* The next read or scrub finds the damage again. */
	report->msg.fn = pass_damage;
	report->cluster = cluster_of(arg);
	cid_copy(&report->cid, cid);
	cid_copy(&report->block, block);
	mbox_post(report->cluster->opt.mbox, &report->msg);
}

static bool find_hole(void *arg, const struct cid *block, struct hole_facts *ret)
{
	struct store_txn *txn;
	int r = store_read(cluster_of(arg)->opt.store, &txn);

	if (r < 0)
		return false;
	r = holes_find(txn, block, ret);
	store_read_end(txn);
	return r == 0;
}

static void retry_holes(void *arg)
{
	struct tracker *tracker = tracker_of(arg);

	if (tracker)
		tracker_retry_holes(tracker);
}

static bool is_collecting(void *arg)
{
	struct tracker *tracker = tracker_of(arg);
	struct tracker_kubo kubo;

	if (!tracker || !tracker_is_collecting(tracker))
		return false;
	tracker_kubo(tracker, &kubo);
	return kubo.up;
}

static int request_room(void *arg, uint64_t bytes, struct err *e)
{
	struct tracker *tracker = tracker_of(arg);

	return tracker ? tracker_room_ask(tracker, bytes, e) : 0;
}

static uint64_t disk_floor(void *arg)
{
	struct tracker *tracker = tracker_of(arg);

	return tracker ? tracker_room_floor(tracker) : 0;
}

static int check_room_of(void *arg, const struct cid *cid, struct err *e)
{
	struct status_row status;
	struct store_txn *txn;
	struct pin_row row;
	int r = 0;

	if (store_read(cluster_of(arg)->opt.store, &txn) < 0)
		return 0;
	if (pinset_find(txn, cid, &row) == 0 && status_get(txn, row.serial, &status) == 0 &&
	    status_failure(&status) == FAULT_NO_ROOM)
		r = err_set(e, -ENOSPC, "%.*s", (int)status.error_len, status.error);
	store_read_end(txn);
	return r;
}

static uint64_t holder_space(void *arg, const struct pin *pin)
{
	return tracker_of(arg) ? holder_space_least(cluster_of(arg), pin) : 0;
}

static int explain_wait(void *arg, const struct cid *cid, struct buf *out)
{
	return folders_explain_wait(arg, cid, out);
}

static bool is_known_safe(void *arg, const struct cid *cid)
{
	return tracker_of(arg) && safe_is_known(arg, cid);
}

static bool is_remote(void *arg, const struct cid *cid)
{
	const struct cluster *cluster = cluster_of(arg);
	struct store_txn *txn;
	struct pin_row row;
	struct pin found;
	bool ret;

	if (!tracker_of(arg) || store_read(cluster->opt.store, &txn) < 0)
		return false;
	pin_init(&found);
	ret = pinset_find(txn, cid, &row) == 0 && pinset_decode(&row, &found, NULL) == 0 &&
	      found.type == PIN_TYPE_DATA &&
	      !cluster_is_holder(cluster, &found, &cluster->opt.self);
	pin_deinit(&found);
	store_read_end(txn);
	return ret;
}

static bool is_up(void *arg, const struct peerid *member)
{
	return seen_is_up(cluster_of(arg), member);
}

static bool wants_stamps(void *arg)
{
	return versions_are_stamped(arg);
}

static bool is_paused(void *arg)
{
	return newcomer_pauses_files(arg);
}

static int list_relatives(void *arg, const struct version_vector *vector, struct buf *ret)
{
	return splits_list_relatives(arg, vector, ret);
}

struct content_cluster callbacks_for_content(struct folders *folders)
{
	const struct cluster_options *options = cluster_options(folders->cluster);

	return (struct content_cluster){ .pin = pin,
					 .unpin = unpin,
					 .end_records = end_records,
					 .free_versions = free_versions,
					 .is_safe = is_safe,
					 .ask_for_block = ask_for_block,
					 .may_change = may_change,
					 .may_add = may_add,
					 .keep = keep,
					 .hold = hold,
					 .await_holds = await_holds,
					 .session = session,
					 .release = release,
					 .extend_hold = extend_hold,
					 .delay_unpins = delay_unpins,
					 .delay_gc = delay_gc,
					 .gc_to_await = gc_to_await,
					 .note_gc_wait = note_gc_wait,
					 .report_damage = report_damage,
					 .find_hole = find_hole,
					 .retry_holes = retry_holes,
					 .count_removal = count_removal,
					 .check_removal = check_removal,
					 .uncount_removal = uncount_removal,
					 .is_collecting = is_collecting,
					 .request_room = request_room,
					 .disk_floor = disk_floor,
					 .check_room_of = check_room_of,
					 .holder_space = holder_space,
					 .explain_wait = explain_wait,
					 .is_known_safe = is_known_safe,
					 .is_remote = is_remote,
					 .is_up = is_up,
					 .wants_stamps = wants_stamps,
					 .is_paused = is_paused,
					 .list_relatives = list_relatives,
					 .self = options->self,
					 .host = options->config->peername,
					 .is_follower = options->config->follower_mode,
					 .versions_days = folders->versions_days,
					 .arg = folders };
}
