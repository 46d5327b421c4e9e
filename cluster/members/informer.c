#include "cluster/members/informer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "informer"
#include "util/log.h"

/* Metrics with a schedule of their own. */
enum informer_topic {
	PING,
	DISK,
	TAGS,
	PINQUEUE,
	NUMPIN,
	TOPICS_NR
};

struct schedule {
	struct informer *informer;
	enum informer_topic topic;
	uv_timer_t timer;
	bool failing;
};

struct informer {
	const struct cluster_config *cfg;
	const struct informer_config *icfg;
	struct peerid self;
	struct informer_source source;
	struct schedule schedules[TOPICS_NR];
	int32_t triggers;

	bool closing;
	size_t open; /* open timers */
	void (*closed)(void *arg);
	void *closed_arg;
};

/* ---- values ---- */

static int64_t in_ms(int64_t ms)
{
	int64_t now = clock_now_ns();

	return ms > (INT64_MAX - now) / NS_PER_MS ? INT64_MAX : now + ms * NS_PER_MS;
}

static int64_t ping_ttl_ms(const struct cluster_config *cfg)
{
	int64_t interval = cfg->monitor_ping_interval_ms;

	return interval < INT64_MAX / 2 ? 2 * interval : INT64_MAX;
}

int64_t informer_ping_end_ns(const struct cluster_config *cfg)
{
	return in_ms(ping_ttl_ms(cfg));
}

static int informer_publish(struct informer *i, struct metric m, int64_t ttl_ms)
{
	m.peer = i->self;
	m.expire_ns = in_ms(ttl_ms);
	m.valid = true;
	return i->source.publish(i->source.arg, &m);
}

static int publish_number(struct informer *i, const char *name, uint64_t value, int64_t weight,
			  int64_t ttl_ms)
{
	char text[24];
	int n = snprintf(text, sizeof(text), "%" PRIu64, value);

	return informer_publish(i,
				(struct metric){ .name = name,
						 .name_len = strlen(name),
						 .value = text,
						 .value_len = (size_t)n,
						 .weight = weight },
				ttl_ms);
}

static int publish_ping(struct informer *i, int64_t ttl_ms)
{
	struct buf value = BUF_INIT(METRIC_VALUE_MAX);
	int r;

	if (i->source.ping(i->source.arg, &value) < 0)
		buf_reset(&value); /* without a ping, this peer would count as down */
	r = informer_publish(i,
			     (struct metric){ .name = "ping",
					      .name_len = strlen("ping"),
					      .value = (const char *)value.data,
					      .value_len = value.len },
			     ttl_ms);
	buf_deinit(&value);
	return r;
}

/* As in the reference, a higher weight is preferred: the smaller repository, or the larger free
 * space. A full peer publishes nothing, so that it gets no pins. */
static int publish_disk(struct informer *i, int64_t ttl_ms)
{
	const char *name = i->icfg->disk_metric;
	uint64_t size, max;

	if (!i->source.repo(i->source.arg, &size, &max))
		return 0;
	if (strcmp(name, "reposize") == 0)
		return publish_number(i, name, size, (int64_t)(0 - size), ttl_ms);
	if (size >= max)
		return 0;
	return publish_number(i, name, max - size, (int64_t)(max - size), ttl_ms);
}

static int publish_tag(struct informer *i, const struct conf_pair *tag, int64_t ttl_ms)
{
	char name[METRIC_NAME_MAX + 1];
	int n = snprintf(name, sizeof(name), "tag:%s", tag->key);

	if (n > METRIC_NAME_MAX)
		return -EFBIG;
	return informer_publish(i,
				(struct metric){ .name = name,
						 .name_len = (size_t)n,
						 .value = tag->value,
						 .value_len = strlen(tag->value),
						 .partitionable = true },
				ttl_ms);
}

static int publish_tags(struct informer *i, int64_t ttl_ms)
{
	int r = 0;

	for (size_t k = 0; k < i->icfg->tags.n; k++) {
		int failed = publish_tag(i, &i->icfg->tags.v[k], ttl_ms);

		r = failed < 0 ? failed : r;
	}
	return r;
}

static int publish_pinqueue(struct informer *i, int64_t ttl_ms)
{
	int64_t queued = (int64_t)i->source.count(i->source.arg, STATUS_PIN_QUEUED);
	int32_t bucket = i->icfg->pinqueue_bucket_size;

	return publish_number(i, "pinqueue", (uint64_t)queued,
			      bucket > 0 ? -queued / bucket : -queued, ttl_ms);
}

static int publish_numpin(struct informer *i, int64_t ttl_ms)
{
	return publish_number(i, "numpin", i->source.count(i->source.arg, STATUS_PINNED), 0,
			      ttl_ms);
}

/* ---- schedule ---- */

static const struct {
	const char *name;
	int (*publish)(struct informer *i, int64_t ttl_ms);
	size_t ttl; /* offset in the configuration */
} topics[] = {
	[PING] = { "ping", publish_ping },
	[DISK] = { "disk", publish_disk, offsetof(struct informer_config, disk_ttl_ms) },
	[TAGS] = { "tags", publish_tags, offsetof(struct informer_config, tags_ttl_ms) },
	[PINQUEUE] = { "pinqueue", publish_pinqueue,
		       offsetof(struct informer_config, pinqueue_ttl_ms) },
	[NUMPIN] = { "numpin", publish_numpin, offsetof(struct informer_config, numpin_ttl_ms) },
};

/* 0: the metric is not published. */
static int64_t ttl_ms(const struct informer *i, enum informer_topic topic)
{
	const char *config = (const void *)i->icfg;

	return topic == PING ? ping_ttl_ms(i->cfg)
			     : *(const int64_t *)(const void *)(config + topics[topic].ttl);
}

static void on_timer(uv_timer_t *timer);

static void publish_topic(struct schedule *schedule)
{
	struct informer *i = schedule->informer;
	int64_t ttl = ttl_ms(i, schedule->topic), next;
	int r;

	if (ttl <= 0)
		return;
	r = topics[schedule->topic].publish(i, ttl);
	if (r < 0 && !schedule->failing)
		log_warn("could not publish the %s metric: %s; retrying",
			 topics[schedule->topic].name, strerror(-r));
	schedule->failing = r < 0;
	next = r < 0 ? ttl / 4 : ttl / 2;
	uv_timer_start(&schedule->timer, on_timer, next > 0 ? (uint64_t)next : 1, 0);
}

static void on_timer(uv_timer_t *timer)
{
	publish_topic(container_of(timer, struct schedule, timer));
}

void informer_start(struct informer *i)
{
	for (size_t k = 0; k < TOPICS_NR && !i->closing; k++)
		publish_topic(&i->schedules[k]);
}

void informer_publish_disk(struct informer *i)
{
	if (i->closing)
		return;
	publish_topic(&i->schedules[DISK]);
	publish_topic(&i->schedules[PING]);
}

void informer_publish_ping(struct informer *i)
{
	if (!i->closing)
		publish_topic(&i->schedules[PING]);
}

void informer_trigger(struct informer *i, int32_t interval)
{
	if (interval <= 0 || i->closing || ++i->triggers < interval)
		return;
	i->triggers = 0;
	for (size_t k = 0; k < TOPICS_NR; k++)
		if (k != PING && k != DISK)
			publish_topic(&i->schedules[k]);
	i->source.ask_repo(i->source.arg);
}

/* ---- start and stop ---- */

int informer_new(uv_loop_t *loop, const struct cluster_config *cfg,
		 const struct informer_config *icfg, const struct peerid *self,
		 const struct informer_source *source, struct informer **ret, struct err *e)
{
	struct informer *i = calloc(1, sizeof(*i));

	if (!i)
		return err_sys(e, -ENOMEM, "starting the publication of metrics");
	i->cfg = cfg;
	i->icfg = icfg;
	i->self = *self;
	i->source = *source;
	for (; i->open < TOPICS_NR; i->open++) {
		struct schedule *schedule = &i->schedules[i->open];

		schedule->informer = i;
		schedule->topic = (enum informer_topic)i->open;
		uv_timer_init(loop, &schedule->timer);
	}
	*ret = i;
	return 0;
}

static void timer_closed(uv_handle_t *h)
{
	struct schedule *schedule = container_of(h, struct schedule, timer);
	struct informer *i = schedule->informer;
	void (*closed)(void *) = i->closed;
	void *arg = i->closed_arg;

	if (--i->open > 0)
		return;
	free(i);
	closed(arg);
}

void informer_close(struct informer *i, void (*closed)(void *arg), void *arg)
{
	i->closing = true;
	i->closed = closed;
	i->closed_arg = arg;
	for (size_t k = 0; k < TOPICS_NR; k++)
		uv_close((uv_handle_t *)&i->schedules[k].timer, timer_closed);
}
