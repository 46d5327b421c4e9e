/*
 * The layer below the overlay. The overlay (overlay/overlay.h) holds the changes to files/ that the
 * cluster has not stored yet. Wherever the overlay has no change, files/ shows the pinned content.
 * The overlay uses the callbacks of this layer to:
 * - read unchanged content from the pinset and from Kubo;
 * - check that a change is allowed;
 * - notify this layer of each change, so that it can wake the threads that store changes in the
 *   cluster (publish.h).
 *
 * Threads: the callbacks run while the mutex `lock` of struct content (internal.h) is held. They
 * normally run as part of a task, which is one operation on files/, such as a read (task.h). They
 * find that task in the field `running` of struct content.
 */
#pragma once

#include "content/overlay/overlay.h"

/* The callbacks for overlay_init. Their first argument is the struct content. */
extern const struct overlay_base base_ops;
