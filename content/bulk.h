/*
 * A "bulk request" fetches all blocks of a folder with one request to Kubo. For many small files,
 * that is three times as fast as one request per block. The blocks arrive in the order of the
 * folder, and each waiting task (task.h) resumes as soon as its block has arrived.
 *
 * No bulk request is made while pinfs can read blocks directly from the files of a running Kubo.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

#include "content/listing.h"
#include "content/task.h"

struct node;

/*
 * Decides when the bulk request is due for a folder that a program has just listed. The caller
 * stores the result in the field bulk_after of the folder's struct node. Returns:
 *
 *   - N > 0 if the request is due at the Nth lookup in the folder. N grows with the number of
 *     files, because a program may want only a few files of a large folder.
 *   - 0 if the folder gets no bulk request, because it has too few files, or because their total or
 *     average size is too large.
 */
uint32_t bulk_after(const struct folder_listing *listing);

/*
 * Starts the bulk request for @folder if it is due, which is when folder->bulk_after is 1.
 * (tree_lookup counts that field down with each successful lookup in the folder.) While the bulk
 * request runs, @task waits for it instead of requesting single blocks.
 *
 * Call this function before the task reads an entry of @folder. Does nothing if @folder is NULL.
 */
void bulk_request(struct content_task *task, struct node *folder);
