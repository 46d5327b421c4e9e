/*
 * Implements struct content_cluster, the callbacks through which content/ pins and unpins the
 * versions of files/. They run on the threads of content/, as content/content.h describes.
 */
#pragma once

#include "content/content.h"

struct folders;

/* Returns the callbacks, with @folders as their argument. */
struct content_cluster callbacks_for_content(struct folders *folders);
