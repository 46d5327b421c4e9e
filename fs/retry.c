#include "fs/retry.h"

#include "fs/node.h"
#include "util/clock.h"

/* The kernel retries at once, but the machine may be busy. */
#define ATTEMPT_MS 10000
/* How long a revision that was the present one is still returned. */
#define PRESENT_MS 1000
#define AGAIN_MS 100

/* A thread has only one open in progress. Outside of our PID namespace only the file is known. */
static unsigned set_of(pid_t thread, uint64_t file)
{
	return (unsigned)((thread != 0 ? (uint64_t)thread : node_serial(file)) % RETRY_SETS);
}

uint64_t retry_private_node(struct retries *retries, uint64_t file)
{
	return NODE_PRIVATE | node_with_revision(file, ++retries->private_nodes);
}

void retry_expect(struct retries *retries, pid_t thread, uid_t uid, uint64_t node)
{
	uint64_t file = node_file(node);
	uint64_t last = thread != 0 ? retry_find(retries, thread, uid, file) : 0;

	if (last) /* the previous node was never opened */
		retry_done(retries, thread, last);
	retries->list[set_of(thread, file)][retries->next++ % RETRY_PLACES] = (struct retry){
		.thread = thread,
		.uid = uid,
		.node = node,
		.since_ms = clock_mono_ms(),
	};
}

/* An import gives all pins new numbers. So if a thread was about to write a pin, the next pin that
 * it looks up is taken for that one, even if the number differs. */
static bool is_about(const struct retry *retry, uint64_t file)
{
	return node_file(retry->node) == file ||
	       (retry->thread != 0 && retry->node & NODE_PRIVATE &&
		node_kind(retry->node) == KIND_PIN && node_kind(file) == KIND_PIN);
}

static struct retry *retry_place(struct retries *retries, pid_t thread, uid_t uid, uint64_t file)
{
	struct retry *set = retries->list[set_of(thread, file)];

	for (unsigned i = 0; i < RETRY_PLACES; i++) {
		struct retry *retry = &set[i];

		if (retry->node == 0 || retry->thread != thread || retry->uid != uid ||
		    !is_about(retry, file))
			continue;
		/* a revision may no longer be the present one */
		if (clock_mono_ms() - retry->since_ms >
		    (retry->node & NODE_PRIVATE ? ATTEMPT_MS : PRESENT_MS))
			continue;
		return retry;
	}
	return NULL;
}

uint64_t retry_find(struct retries *retries, pid_t thread, uid_t uid, uint64_t file)
{
	struct retry *retry = retry_place(retries, thread, uid, file);

	if (retry && node_file(retry->node) != file)
		retry->node = retry_private_node(retries, file);
	return retry ? retry->node : 0;
}

bool retry_repeats(struct retries *retries, pid_t thread, uid_t uid, uint64_t file)
{
	struct retry *retry = retry_place(retries, thread, uid, file);
	int64_t since_ms = clock_mono_ms() - PRESENT_MS + AGAIN_MS;

	if (retry && retry->since_ms > since_ms)
		retry->since_ms = since_ms;
	return retry;
}

bool retry_is_outdated(struct retries *retries, pid_t thread, uid_t uid, uint64_t file,
		       uint64_t pinset_revision)
{
	struct retry *retry = retry_place(retries, thread, uid, file);

	if (retry && retry->pinset_revision == 0)
		retry->pinset_revision = pinset_revision + 1;
	return retry && retry->pinset_revision != pinset_revision + 1;
}

void retry_forget(struct retries *retries, pid_t thread)
{
	struct retry *set = retries->list[set_of(thread, 0)];

	for (unsigned i = 0; thread != 0 && i < RETRY_PLACES; i++)
		if (set[i].thread == thread && !(set[i].node & NODE_PRIVATE))
			set[i].node = 0;
}

bool retry_done(struct retries *retries, pid_t thread, uint64_t node)
{
	struct retry *set = retries->list[set_of(thread, node_file(node))];
	bool expected = false;

	for (unsigned i = 0; i < RETRY_PLACES; i++) {
		if (set[i].node != node || set[i].thread != thread)
			continue;
		set[i].node = 0;
		expected = true;
	}
	return expected;
}
