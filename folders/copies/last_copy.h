/*
 * Unpins old versions of the folders in files/ from Kubo. A version that leaves the pinset may be
 * this peer's last complete copy of the folder. So it stays pinned in Kubo, and the store records
 * it as a "last version". This module queues the unpin when the version is no longer needed.
 * Usually that happens at once, because this peer has a later complete version. The exact rules are
 * in folders/versions/last_fate.h.
 *
 * Private to folders/. The functions run on the loop's thread unless stated otherwise. struct
 * folders owns the module's state.
 */
#pragma once

struct folders;
struct problems;

/* Allocates folders.last_copy, the state of this module. Returns 0 or -ENOMEM. */
int last_copy_new(struct folders *folders);

/* Frees folders.last_copy, which may be NULL. */
void last_copy_free(struct folders *folders);

/* Checks the next batch of last versions, and queues unpins for those that are no longer needed.
 * Called each second, and after a pin was removed. */
void last_copy_tick(struct folders *folders);

/* Says that a user waits for the last versions of @folder to end, or with "" that none does. They
 * then do not wait for the first news of the other members after a start. Any thread may call it.
 */
void last_copy_urge(struct folders *folders, const char *folder);

/* Reports the last versions that stay because a later one has lasting holes. Any thread may call
 * it. */
void last_copy_problems(struct folders *folders, struct problems *problems);
