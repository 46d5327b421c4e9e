/* How the functions of client.h run their tasks. Private to client*.c. */
#pragma once

#include "content/client.h"
#include "content/internal.h"

/* A task for which a client waits. It is on the stack of the client's thread. */
struct client_call {
	struct content_task task;
	int (*work)(struct content_task *task, void *arg);
	void *arg;
	int64_t until_ms; /* The task is interrupted at this time, unless that is 0. */

	struct client *client;
	uv_sem_t ended;
	int result;
};

/* Runs the task until it has ended. */
int client_run(struct client *client, struct client_call *call);

/* Sets @client->error to a reason about @name, and returns @code. */
int client_refuse(struct client *client, int code, const char *name);
/* Appends the names that the overlay adds to a folder, each terminated. */
int client_list_overlay(struct client *client, const struct client_entry *folder, struct buf *ret);
