#include "ipfs/kubo_waits.h"

#include <assert.h>

#include "util/clock.h"
#include "util/container.h"
#include "util/pace.h"

void kubo_waits_init(struct kubo_waits *waits, struct pace *pace)
{
	pthread_mutex_init(&waits->lock, NULL);
	list_init(&waits->running);
	waits->pace = pace;
}

void kubo_waits_deinit(struct kubo_waits *waits)
{
	pthread_mutex_destroy(&waits->lock);
}

int64_t kubo_waits_longest_ms(struct kubo_waits *waits)
{
	int64_t ms = 0;

	pthread_mutex_lock(&waits->lock);
	if (!list_empty(&waits->running))
		ms = clock_mono_ms() -
		     container_of(waits->running.next, struct kubo_wait, link)->since_ms;
	pthread_mutex_unlock(&waits->lock);
	return ms;
}

void kubo_wait_begin(struct kubo_wait *wait, struct kubo_waits *waits)
{
	assert(!wait->waits);
	if (!waits)
		return;
	wait->waits = waits;
	pthread_mutex_lock(&waits->lock);
	wait->since_ms = clock_mono_ms();
	list_add_tail(&waits->running, &wait->link);
	pthread_mutex_unlock(&waits->lock);
	pace_note_work(waits->pace);
}

void kubo_wait_note_progress(struct kubo_wait *wait)
{
	struct kubo_waits *waits = wait->waits;

	kubo_wait_end(wait);
	kubo_wait_begin(wait, waits);
}

void kubo_wait_end(struct kubo_wait *wait)
{
	struct kubo_waits *waits = wait->waits;

	if (!waits)
		return;
	pthread_mutex_lock(&waits->lock);
	list_del(&wait->link);
	pthread_mutex_unlock(&waits->lock);
	wait->waits = NULL;
}
