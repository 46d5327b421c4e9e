#include "cluster/members/informer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"
#include "util/container.h"
#include "util/pace.h"

#define LOG_AREA "informer"
#include "util/log.h"

#define TAG_PREFIX "tag:"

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
	/* The Unix time of the last publication if its metrics were lasting, and otherwise 0. */
	int64_t lasting_since_ns;
};

struct informer {
	const struct cluster_config *cfg;
	const struct informer_config *icfg;
	struct peerid self;
	struct informer_source source;
	struct schedule schedules[TOPICS_NR];
	int32_t triggers;
	bool allows_lasting;
	uint64_t queued; /* the value of the last metric "pinqueue" */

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

static int informer_publish(struct informer *informer, struct metric metric, int64_t ttl_ms)
{
	metric.peer = informer->self;
	metric.expire_ns = in_ms(ttl_ms);
	metric.valid = true;
	return informer->source.publish(informer->source.arg, &metric);
}

static int publish_number(struct informer *informer, const char *name, uint64_t value,
			  int64_t weight, int64_t ttl_ms)
{
	char text[24];
	int n = snprintf(text, sizeof(text), "%" PRIu64, value);

	return informer_publish(informer,
				(struct metric){ .name = name,
						 .name_len = strlen(name),
						 .value = text,
						 .value_len = (size_t)n,
						 .weight = weight },
				ttl_ms);
}

static int publish_ping(struct informer *informer, int64_t ttl_ms)
{
	struct buf value = BUF_INIT(METRIC_VALUE_MAX);
	int r;

	if (informer->source.ping(informer->source.arg, &value) < 0)
		buf_reset(&value); /* without a ping, this peer would count as down */
	r = informer_publish(informer,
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
static int publish_disk(struct informer *informer, int64_t ttl_ms)
{
	const char *name = informer->icfg->disk_metric;
	uint64_t size, max;

	if (!informer->source.repo(informer->source.arg, &size, &max))
		return 0;
	if (strcmp(name, "reposize") == 0)
		return publish_number(informer, name, size, (int64_t)(0 - size), ttl_ms);
	if (size >= max)
		return 0;
	return publish_number(informer, name, max - size, (int64_t)(max - size), ttl_ms);
}

static int publish_tag(struct informer *informer, const struct conf_pair *tag, int64_t ttl_ms)
{
	char name[METRIC_NAME_MAX + 1];
	int n = snprintf(name, sizeof(name), TAG_PREFIX "%s", tag->key);

	if (n > METRIC_NAME_MAX)
		return -EFBIG;
	return informer_publish(informer,
				(struct metric){ .name = name,
						 .name_len = (size_t)n,
						 .value = tag->value,
						 .value_len = strlen(tag->value),
						 .partitionable = true },
				ttl_ms);
}

static int publish_tags(struct informer *informer, int64_t ttl_ms)
{
	int r = 0;

	for (size_t i = 0; i < informer->icfg->tags.n; i++) {
		int failed = publish_tag(informer, &informer->icfg->tags.v[i], ttl_ms);

		r = failed < 0 ? failed : r;
	}
	return r;
}

static uint64_t count_queued(const struct informer *informer)
{
	return informer->source.count(informer->source.arg, STATUS_PIN_QUEUED);
}

static int publish_pinqueue(struct informer *informer, int64_t ttl_ms)
{
	int64_t queued = (int64_t)count_queued(informer);
	int32_t bucket = informer->icfg->pinqueue_bucket_size;

	informer->queued = (uint64_t)queued;
	return publish_number(informer, "pinqueue", informer->queued,
			      bucket > 0 ? -queued / bucket : -queued, ttl_ms);
}

static int publish_numpin(struct informer *informer, int64_t ttl_ms)
{
	return publish_number(informer, "numpin",
			      informer->source.count(informer->source.arg, STATUS_PINNED), 0,
			      ttl_ms);
}

/* ---- schedule ---- */

static const struct {
	const char *name;
	int (*publish)(struct informer *informer, int64_t ttl_ms);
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
static int64_t ttl_ms(const struct informer *informer, enum informer_topic topic)
{
	const char *config = (const void *)informer->icfg;

	return topic == PING ? ping_ttl_ms(informer->cfg)
			     : *(const int64_t *)(const void *)(config + topics[topic].ttl);
}

static bool may_last(const struct informer *informer, enum informer_topic topic)
{
	const char *peerset_metric = informer->source.peerset_metric;

	if (!informer->allows_lasting || ttl_ms(informer, topic) != INFORMER_DEFAULT_TTL_MS)
		return false;
	if (topic == TAGS)
		return strncmp(peerset_metric, TAG_PREFIX, strlen(TAG_PREFIX)) != 0;
	return topic == PINQUEUE && strcmp(peerset_metric, topics[PINQUEUE].name) != 0;
}

/* Returns whether the last publication of @schedule was lasting, and need not be repeated yet. The
 * age is taken from the clock by which metrics expire, which also runs while the machine sleeps. */
static bool still_lasts(const struct schedule *schedule)
{
	const struct informer *informer = schedule->informer;
	const int64_t age_ms = (clock_now_ns() - schedule->lasting_since_ns) / NS_PER_MS;
	const int64_t half_period_ms = INFORMER_DEFAULT_TTL_MS / 4; /* The timer may be early. */

	return schedule->lasting_since_ns > 0 && age_ms >= 0 &&
	       age_ms < INFORMER_REPEAT_MS - half_period_ms &&
	       (schedule->topic != PINQUEUE || count_queued(informer) == informer->queued);
}

static int publish_if_due(struct schedule *schedule, int64_t ttl_ms)
{
	const bool lasts = may_last(schedule->informer, schedule->topic);
	int r;

	if (lasts && still_lasts(schedule))
		return 0;
	r = topics[schedule->topic].publish(schedule->informer,
					    lasts ? ttl_ms + 2 * INFORMER_REPEAT_MS : ttl_ms);
	schedule->lasting_since_ns = lasts && r == 0 ? clock_now_ns() : 0;
	return r;
}

static void on_timer(uv_timer_t *timer);

static void publish_topic(struct schedule *schedule)
{
	struct informer *informer = schedule->informer;
	int64_t ttl = ttl_ms(informer, schedule->topic), next;
	int r;

	if (ttl <= 0)
		return;
	r = publish_if_due(schedule, ttl);
	if (r < 0 && !schedule->failing)
		log_warn("could not publish the %s metric: %s; retrying",
			 topics[schedule->topic].name, strerror(-r));
	schedule->failing = r < 0;
	next = r < 0 ? ttl / 4 : ttl / 2;
	uv_timer_start(&schedule->timer, on_timer,
		       pace_delay_ms(informer->source.pace, next > 0 ? (uint64_t)next : 1), 0);
}

static void on_timer(uv_timer_t *timer)
{
	publish_topic(container_of(timer, struct schedule, timer));
}

void informer_start(struct informer *informer)
{
	for (size_t i = 0; i < TOPICS_NR && !informer->closing; i++)
		publish_topic(&informer->schedules[i]);
}

void informer_publish_disk(struct informer *informer)
{
	if (informer->closing)
		return;
	publish_topic(&informer->schedules[DISK]);
	publish_topic(&informer->schedules[PING]);
}

void informer_publish_ping(struct informer *informer)
{
	if (!informer->closing)
		publish_topic(&informer->schedules[PING]);
}

void informer_set_lasting(struct informer *informer, bool is_allowed)
{
	informer->allows_lasting = is_allowed;
	for (size_t i = 0; i < TOPICS_NR && !is_allowed && !informer->closing; i++)
		if (informer->schedules[i].lasting_since_ns > 0)
			publish_topic(&informer->schedules[i]);
}

void informer_trigger(struct informer *informer, int32_t interval)
{
	if (interval <= 0 || informer->closing || ++informer->triggers < interval)
		return;
	informer->triggers = 0;
	for (size_t i = 0; i < TOPICS_NR; i++)
		if (i != PING && i != DISK)
			publish_topic(&informer->schedules[i]);
	informer->source.ask_repo(informer->source.arg);
}

/* ---- start and stop ---- */

int informer_new(uv_loop_t *loop, const struct cluster_config *cfg,
		 const struct informer_config *icfg, const struct peerid *self,
		 const struct informer_source *source, struct informer **ret, struct err *e)
{
	struct informer *informer = calloc(1, sizeof(*informer));

	if (!informer)
		return err_sys(e, -ENOMEM, "starting the publication of metrics");
	informer->cfg = cfg;
	informer->icfg = icfg;
	informer->self = *self;
	informer->source = *source;
	for (; informer->open < TOPICS_NR; informer->open++) {
		struct schedule *schedule = &informer->schedules[informer->open];

		schedule->informer = informer;
		schedule->topic = (enum informer_topic)informer->open;
		uv_timer_init(loop, &schedule->timer);
	}
	*ret = informer;
	return 0;
}

static void timer_closed(uv_handle_t *handle)
{
	struct schedule *schedule = container_of(handle, struct schedule, timer);
	struct informer *informer = schedule->informer;
	void (*closed)(void *) = informer->closed;
	void *arg = informer->closed_arg;

	if (--informer->open > 0)
		return;
	free(informer);
	closed(arg);
}

void informer_close(struct informer *informer, void (*closed)(void *arg), void *arg)
{
	informer->closing = true;
	informer->closed = closed;
	informer->closed_arg = arg;
	for (size_t i = 0; i < TOPICS_NR; i++)
		uv_close((uv_handle_t *)&informer->schedules[i].timer, timer_closed);
}
