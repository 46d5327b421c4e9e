/*
 * The record of the last garbage collection, in the data folder, with which the schedule of room.h
 * continues after a start. It is not synced, since its loss costs only one collection.
 *
 * The record has the age of the collection when it was written, and the wall clock adds only the
 * time since then. So a wrong clock can end a rest early, or leave out the time for which pinfs was
 * stopped, but it never prevents collections. Any thread may call the functions.
 */
#pragma once

#include "tracker/space/room.h"

#define GC_RECORD_FILE "last-collection"

/* Writes the schedule of @room, at the monotonic time @now_ms. If that fails, there is no valid
 * record afterwards, or an earlier one. */
void gc_record_save(const char *folder, const struct room *room, int64_t now_ms);

/* Continues the recorded schedule in @room, at the monotonic time @now_ms. Returns false, and
 * changes nothing, if the record is missing or implausible. */
bool gc_record_load(const char *folder, struct room *room, int64_t now_ms);

/* Removes the record. */
void gc_record_remove(const char *folder);
