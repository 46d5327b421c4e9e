/*
 * A collection frees nothing while Kubo pins the root of a copy with a hole. That cannot be ruled
 * out: a hole may be unknown, and a new or healing copy has that pin until its check has ended. So
 * such a failure starts the checks that heal or frame the copy, and the collection is *repeated*
 * when they have ended. A repetition is an automatic collection: it waits for the same things, and
 * never runs in a repository that pinfs has not created, whose owner may have unpinned content.
 *
 * The module runs on the loop's thread. repo_gc.h counts the repetitions, and spaces them.
 */
#pragma once

#include "tracker/tracker.h"

/* Repeats the last collection if that is due. Call it each second. */
void gc_repeat_tick(struct tracker *tracker);
