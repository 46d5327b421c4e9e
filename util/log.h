/*
 * The log: one line per event on stderr, with journald priorities under systemd. Any thread may
 * log. Each file defines LOG_AREA before it includes this header. That string names a part of the
 * program, and is printed before each message of the file.
 *
 * Code in util/ and types/ logs nothing but debug messages. It returns an error instead of logging
 * it. The caller that decides how to handle the error logs it, so the error appears only once.
 *
 * log_write escapes control characters in every line (util/quote.h), so untrusted text can neither
 * forge lines nor control a terminal. Never log secrets.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

enum log_level {
	LOG_LEVEL_ERROR,
	LOG_LEVEL_WARN,
	LOG_LEVEL_INFO,
	LOG_LEVEL_DEBUG
};

/*
 * Sets the most verbose @level that is logged. If @journal is true, lines begin with their priority
 * for journald, such as "<3>" for an error, instead of the time. Call it once, before any thread
 * starts.
 */
void log_init(enum log_level level, bool journal);

/* Sends all later lines to syslog instead of stderr, for a process that has left its terminal. */
void log_to_syslog(void);

/* Returns whether lines of this @level are logged. */
bool log_enabled(enum log_level level);

/*
 * Escapes the @len bytes of untrusted @text, and truncates the result to fit the @cap bytes of
 * @out. Returns @out. Use it to limit the length of one part of a message. It is not needed to make
 * a log line safe, because log_write escapes the whole line.
 */
const char *log_quote(const char *text, size_t len, char *out, size_t cap);

/* Logs one line if @level is enabled. @area names the part of the program that logs. */
void log_write(enum log_level level, const char *area, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The macros log_err, log_warn, log_info and log_dbg log one printf-style line with the file's
 * LOG_AREA. log_dbg evaluates its arguments only if debug logging is enabled. */
#define log_err(...) log_write(LOG_LEVEL_ERROR, LOG_AREA, __VA_ARGS__)
#define log_warn(...) log_write(LOG_LEVEL_WARN, LOG_AREA, __VA_ARGS__)
#define log_info(...) log_write(LOG_LEVEL_INFO, LOG_AREA, __VA_ARGS__)
#define log_dbg(...)                                                                               \
	do {                                                                                       \
		if (log_enabled(LOG_LEVEL_DEBUG))                                                  \
			log_write(LOG_LEVEL_DEBUG, LOG_AREA, __VA_ARGS__);                         \
	} while (0)
