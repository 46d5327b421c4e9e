/*
 * The layer below the overlay. The overlay holds the local changes to the content of pins, and uses
 * the callbacks of this layer to:
 * - read unchanged content from the pinset and from Kubo;
 * - check that a change is allowed;
 * - notify this layer of each change, so that it can wake the threads that store changes in the
 *   cluster (publish.h).
 *
 * Threads: the callbacks run with content.lock held. They normally run as part of a task, which is
 * one operation on the content, such as a read (task.h). They find that task in content.running.
 */
#pragma once

#include "content/overlay/overlay.h"

/* The callbacks for overlay_init. Their first argument is the struct content. */
extern const struct overlay_base base_ops;
