/*
 * The layout of a tracker, private to tracker/ and its tests.
 *
 * Each embedded struct belongs to the module whose header declares its type. For example, only
 * reconcile.c changes @reconciler. Every part may read the structs of core/, but changes them only
 * through their functions. All other structs are private to their part. tests/lint/fields.sh takes
 * the owners from the headings below, and checks that.
 *
 * Only the loop's thread uses the fields, except where noted.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "ipfs/walk/subtrees.h"
#include "tracker/core/claims.h"
#include "tracker/core/due.h"
#include "tracker/core/facts.h"
#include "tracker/core/gates.h"
#include "tracker/core/keep.h"
#include "tracker/core/kubo_monitor.h"
#include "tracker/core/ops.h"
#include "tracker/core/partial.h"
#include "tracker/core/results.h"
#include "tracker/core/runtime.h"
#include "tracker/kubo.h"
#include "tracker/queue/attempt.h"
#include "tracker/queue/command_watch.h"
#include "tracker/queue/queue.h"
#include "tracker/queue/repair.h"
#include "tracker/queue/sources.h"
#include "tracker/reconcile/lost_pins.h"
#include "tracker/reconcile/partial_pin.h"
#include "tracker/reconcile/reconcile.h"
#include "tracker/reconcile/restore_pins.h"
#include "tracker/scrub.h"
#include "tracker/scrub/disk_check.h"
#include "tracker/scrub/leftovers.h"
#include "tracker/scrub/scrub.h"
#include "tracker/space.h"
#include "tracker/space/admission.h"
#include "tracker/space/repo_space.h"
#include "tracker/tracker.h"
#include "util/pace.h"

struct tracker {
	/* The options, which never change, so that any thread may read them. */
	struct tracker_options opt;
	/* See tracker_set_standing. Any thread may read it. */
	_Atomic enum standing standing;
	/* tracker_options.has_chosen is set, or tracker_note_choices has been called. Any thread
	 * may read it. */
	atomic_bool has_chosen;
	/* tracker_close has been called, so no new work starts. */
	bool closing;
	/* Protects the fields that other threads read. The header of each part names these
	 * fields. */
	pthread_mutex_t lock;
	/* A scratch buffer into which any part decodes pins on the loop's thread. */
	struct pin pin;
	/* What the checks have verified. A part that sees a pin break ends its covers. */
	struct subtrees subtrees;

	/* ---- core/ ---- */
	struct tracker_runtime runtime;
	struct tracker_due due;
	struct tracker_facts facts;
	struct tracker_keep keep;
	struct tracker_ops ops;
	struct list claims; /* struct claim */
	struct kubo_monitor monitor;
	struct tracker_partials partials;
	struct tracker_results results;

	/* ---- reconcile/ ---- */
	struct lost_pins lost_pins;
	struct tracker_restorations restorations;
	struct tracker_reconciler reconciler;
	struct tracker_partial_pins partial_pins;

	/* ---- space/ ---- */
	struct repo_space space;

	/* ---- scrub/ ---- */
	struct tracker_rechecks rechecks;
	struct scrub scrub;
	struct tracker_leftovers leftovers;
	struct disk_check disk_check;

	/* ---- queue/ ---- */
	struct tracker_sources sources;
	struct tracker_queue queue;
	struct tracker_repair repair;
	struct command_watch watch;

	/* ---- tracker.c ---- */
	struct pace_timer tick; /* Calls tracker_tick. */
	/* Requests a round every pin_recover_interval. A round compares the whole pinset with the
	 * pins that Kubo has. */
	uv_timer_t recover;
	/* tracker_set_standing has set @standing at least once. */
	bool role_known;
	/* The callback that was passed to tracker_close, and its argument. */
	void (*closed)(void *arg);
	void *closed_arg;
};

/* Does the periodic work of all parts. A timer calls it at each tick; tests call it directly. */
void tracker_tick(struct tracker *tracker);
