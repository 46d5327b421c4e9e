/*
 * Fetches all blocks of a folder with one request to Kubo, which reads many small files three times
 * as fast. The blocks arrive in the order of the folder, and each task resumes as soon as it has
 * its block. This is not used while the files of a running Kubo can be read directly.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

#include "content/listing.h"
#include "content/task.h"

struct node;

/* Returns at which lookup in a listed folder the bulk request is to start (1 means the first), for
 * the countdown node.bulk_after. A large folder waits longer, because a program may want only a few
 * of its files. Returns 0 if the folder has too few files, or if their total or average size is too
 * large. */
uint32_t bulk_after(const struct folder_listing *listing);

/* Starts the bulk request for @folder if it is due. While that request runs, the task waits for it
 * instead of requesting single blocks. Call it before the task reads an entry of @folder. Does
 * nothing if @folder is NULL. */
void bulk_request(struct content_task *task, struct node *folder);
