#include "content/client_call.h"

#include <errno.h>
#include <string.h>

#include "content/content.h"
#include "util/clock.h"
#include "util/container.h"

/* The thread ID of all clients. They count as one program, so they share one budget of waits for
 * missing content (guess.h). */
#define CLIENT_THREAD (-1)

static struct client_call *call_of(struct content_task *task)
{
	return container_of(task, struct client_call, task);
}

static int run_call(struct content_task *task)
{
	struct client_call *call = call_of(task);

	task->interrupted = atomic_load(&call->client->is_interrupted) ||
			    (call->until_ms && clock_mono_ms() >= call->until_ms);
	call->result = call->work(task, call->arg);
	return call->result;
}

static void end_call(struct content_task *task)
{
	uv_sem_post(&call_of(task)->ended);
}

int client_refuse(struct client *client, int code, const char *name)
{
	struct err *e = &client->error;

	switch (code) {
	case -ENOENT:
		return err_set(e, code, "\"%s\" does not exist. It may have been moved or deleted.",
			       name);
	case -EEXIST:
		return err_set(e, code, "\"%s\" exists already. Choose another name.", name);
	case -EISDIR:
		return err_set(e, code, "\"%s\" is a folder, which a file cannot replace.", name);
	case -ENOTDIR:
		return err_set(e, code, "The path to \"%s\" leads through a file.", name);
	case -ESTALE:
	case -ENOTEMPTY:
		return err_set(e, code,
			       "Another program or peer has just changed the folder. Try again.");
	case -EACCES:
		return err_set(e, code,
			       "The permissions of a file or folder do not allow that. Its owner "
			       "can change them with chmod in files/.");
	case -EROFS:
		return err_set(
		    e, code,
		    "An earlier version cannot be changed. Restore it, and change it then.");
	default:
		return err_set(e, code, "%s%s%s", name, *name ? ": " : "", strerror(-code));
	}
}

int client_run(struct client *client, struct client_call *call)
{
	struct content_task *task = &call->task;
	const int r = uv_sem_init(&call->ended, 0);

	if (r < 0)
		return err_sys(&client->error, r, "cannot use files/");
	call->client = client;
	task->run = run_call;
	task->end = end_call;
	task->name = task->name ? task->name : "";
	task->changes_at_once = true; /* This thread may wait for the disk. */
	task->caller.thread = CLIENT_THREAD;
	task->caller.uid = client->caller.uid;
	task->caller.is_guest = client->is_guest;
	task->caller.client = &client->caller;
	content_post(client->content, task);
	uv_sem_wait(&call->ended);
	uv_sem_destroy(&call->ended);
	if (call->result == 0)
		return 0;
	if (task->error.code != call->result)
		return client_refuse(client, call->result, task->name);
	client->error = task->error;
	if (call->result == -ETIMEDOUT && task->kubo_hangs)
		client->error.code = -ECONNABORTED;
	return client->error.code;
}
