/*
 * Turns a task (task.h) into a blocking call, for the functions of client.h. It is private to
 * content/client*.c.
 *
 * Threads: the client's own thread, without content.lock.
 * Ownership: a call and its arguments live on the stack of that thread.
 */
#pragma once

#include <uv.h>

#include "content/client.h"

struct client_call {
	/* The caller sets task.node, task.name and task.changes if the operation needs them. */
	struct content_task task;
	/* Performs the operation. Returns 0, -errno, or CONTENT_WAIT to be called again later. */
	int (*work)(struct content_task *task, void *arg);
	void *arg;        /* the operation's arguments and results, passed to @work */
	int64_t until_ms; /* monotonic time at which the task is interrupted; 0 means never */

	/* ---- private to client_run ---- */

	struct client *client;
	uv_sem_t ended;
	int result;
};

/* Posts the task of @call, and blocks until it has ended. Returns 0, or -errno with the reason in
 * client->error. */
int client_run(struct client *client, struct client_call *call);

/* Sets client->error to a message that explains the error @code (-errno) for the file @name.
 * Returns @code. */
int client_refuse(struct client *client, int code, const char *name);
