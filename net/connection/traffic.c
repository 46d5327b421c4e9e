#include "net/connection/traffic.h"

#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "util/clock.h"

#define STEP_MS 1000 /* minimum time between two updates of the rates */

struct counter {
	struct traffic shown;
	uint64_t in, out; /* at the last update of the rates */
	int64_t updated_ms;
};

static struct {
	pthread_mutex_t lock;
	struct counter v[TRAFFIC_PROTOCOLS_MAX];
	size_t n;
} counters = { .lock = PTHREAD_MUTEX_INITIALIZER };

static struct counter *traffic_find(const char *protocol, int64_t now_ms)
{
	struct counter *counter;

	for (size_t i = 0; i < counters.n; i++)
		if (strncmp(counters.v[i].shown.protocol, protocol, TRAFFIC_NAME_MAX - 1) == 0)
			return &counters.v[i];
	if (counters.n == TRAFFIC_PROTOCOLS_MAX)
		return NULL;
	counter = &counters.v[counters.n++];
	counter->updated_ms = now_ms;
	snprintf(counter->shown.protocol, sizeof(counter->shown.protocol), "%s", protocol);
	return counter;
}

static double traffic_average(double before, uint64_t bytes, double seconds)
{
	double now = (double)bytes / seconds;

	return before == 0 ? now : now + (before - now) * exp(-seconds);
}

static void traffic_update(struct counter *counter, int64_t now_ms)
{
	double seconds = (double)(now_ms - counter->updated_ms) / 1000;

	if (now_ms - counter->updated_ms < STEP_MS)
		return;
	counter->shown.in_rate =
	    traffic_average(counter->shown.in_rate, counter->shown.in - counter->in, seconds);
	counter->shown.out_rate =
	    traffic_average(counter->shown.out_rate, counter->shown.out - counter->out, seconds);
	counter->in = counter->shown.in;
	counter->out = counter->shown.out;
	counter->updated_ms = now_ms;
}

void traffic_count(const char *protocol, size_t in, size_t out)
{
	int64_t now_ms = clock_mono_ms();
	struct counter *counter;

	pthread_mutex_lock(&counters.lock);
	counter = traffic_find(protocol, now_ms);
	if (counter) {
		traffic_update(counter, now_ms);
		counter->shown.in += in;
		counter->shown.out += out;
	}
	pthread_mutex_unlock(&counters.lock);
}

size_t traffic_read(struct traffic ret[TRAFFIC_PROTOCOLS_MAX])
{
	int64_t now_ms = clock_mono_ms();
	size_t n;

	pthread_mutex_lock(&counters.lock);
	n = counters.n;
	for (size_t i = 0; i < n; i++) {
		traffic_update(&counters.v[i], now_ms);
		ret[i] = counters.v[i].shown;
	}
	pthread_mutex_unlock(&counters.lock);
	return n;
}
