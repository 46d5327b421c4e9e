#include "util/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <syslog.h>
#include <time.h>

#include "util/quote.h"

#define LINE_MAX_BYTES 1024

static pthread_mutex_t log_lock = PTHREAD_MUTEX_INITIALIZER;
static enum log_level log_max = LOG_LEVEL_INFO;
static bool log_journal, log_syslog;

void log_init(enum log_level level, bool journal)
{
	log_max = level;
	log_journal = journal;
}

void log_to_syslog(void)
{
	pthread_mutex_lock(&log_lock);
	openlog("pinfs", LOG_PID, LOG_DAEMON);
	log_syslog = true;
	pthread_mutex_unlock(&log_lock);
}

bool log_enabled(enum log_level level)
{
	return level <= log_max;
}

const char *log_quote(const char *text, size_t len, char *out, size_t cap)
{
	quote_line(text, len, out, cap);
	return out;
}

void log_write(enum log_level level, const char *area, const char *fmt, ...)
{
	static const char *const names[] = { "error", "warning", "info", "debug" };
	static const int priority[] = { 3, 4, 6, 7 };
	char line[LINE_MAX_BYTES], stamp[32];
	struct timespec now;
	struct tm tm;
	va_list ap;

	if (!log_enabled(level))
		return;
	va_start(ap, fmt);
	quote_format(line, sizeof(line), fmt, ap);
	va_end(ap);
	clock_gettime(CLOCK_REALTIME, &now);
	gmtime_r(&now.tv_sec, &tm);
	strftime(stamp, sizeof(stamp), "%Y-%m-%dT%H:%M:%SZ", &tm);
	pthread_mutex_lock(&log_lock);
	if (log_syslog)
		syslog(priority[level], "%s: %s", area, line);
	else if (log_journal)
		fprintf(stderr, "<%d>%s: %s\n", priority[level], area, line);
	else
		fprintf(stderr, "%s %-7s %s: %s\n", stamp, names[level], area, line);
	pthread_mutex_unlock(&log_lock);
}
