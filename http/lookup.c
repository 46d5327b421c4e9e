/*
 * Lookups of users and host names, for which the system may ask a server that does not answer. So
 * the first one of each kind has a thread of its own, which is left behind when the front end
 * stops, and then frees its data itself.
 */
#include <stdlib.h>

#include "http/internal.h"
#include "util/container.h"

static pthread_mutex_t front_lock = PTHREAD_MUTEX_INITIALIZER;

static void *lookup_main(void *arg)
{
	struct http_lookup *lookup = arg;

	lookup->find(lookup);
	pthread_mutex_lock(&front_lock);
	if (lookup->front)
		mbox_post(&lookup->front->mbox, &lookup->msg);
	else
		free(lookup);
	pthread_mutex_unlock(&front_lock);
	return NULL;
}

static void lookup_run(struct http_lookup *lookup)
{
	pthread_t thread;

	lookup->runs = true;
	if (pthread_create(&thread, NULL, lookup_main, lookup) == 0)
		pthread_detach(thread);
	else
		mbox_post(&lookup->front->mbox, &lookup->msg);
}

static struct http_lookup *lookup_next(struct http_front *front,
				       void (*find)(struct http_lookup *lookup))
{
	list_each_entry (struct http_lookup, lookup, &front->lookups, link)
		if (lookup->find == find)
			return lookup;
	return NULL;
}

static void lookup_on_found(struct mbox_msg *msg)
{
	struct http_lookup *lookup = container_of(msg, struct http_lookup, msg), *next;

	if (!lookup->front) {
		free(lookup);
		return;
	}
	list_del(&lookup->link);
	next = lookup_next(lookup->front, lookup->find);
	if (next)
		lookup_run(next);
	lookup->found(lookup);
}

void http_lookup_start(struct http_front *front, struct http_lookup *lookup)
{
	const bool is_first = !lookup_next(front, lookup->find);

	lookup->front = front;
	lookup->msg.fn = lookup_on_found;
	list_add_tail(&front->lookups, &lookup->link);
	if (is_first)
		lookup_run(lookup);
}

bool http_lookup_cancel(struct http_lookup *lookup)
{
	if (!lookup->runs)
		list_del(&lookup->link);
	return !lookup->runs;
}

void http_lookups_stop(struct http_front *front)
{
	list_each_entry_safe (struct http_lookup, lookup, &front->lookups, link) {
		list_del(&lookup->link);
		if (!lookup->runs) {
			free(lookup);
			continue;
		}
		pthread_mutex_lock(&front_lock);
		lookup->front = NULL;
		pthread_mutex_unlock(&front_lock);
	}
}
