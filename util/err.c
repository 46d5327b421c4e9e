#include "util/err.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 4, 0))) static void set(struct err *e, int code, enum err_cause cause,
						      const char *fmt, va_list ap)
{
	if (!e)
		return;
	e->code = code;
	e->cause = cause;
	e->quoted_at = 0;
	err_suggest(e, ERR_NO_REMEDY, 0);
	vsnprintf(e->msg, sizeof(e->msg), fmt, ap);
}

int err_set(struct err *e, int code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set(e, code, ERR_OTHER, fmt, ap);
	va_end(ap);
	return code;
}

int err_set_cause(struct err *e, int code, enum err_cause cause, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set(e, code, cause, fmt, ap);
	va_end(ap);
	return code;
}

void err_suggest(struct err *e, enum err_remedy remedy, uint64_t amount)
{
	if (!e)
		return;
	e->remedy = remedy;
	e->amount = amount;
}

int err_copy(struct err *e, int code, const struct err *from)
{
	if (e) {
		*e = *from;
		e->code = code;
	}
	return code;
}

int err_wrap(struct err *e, int code, const char *fmt, ...)
{
	char context[sizeof(e->msg)], inner[sizeof(e->msg)];
	va_list ap;

	if (!e)
		return code;
	va_start(ap, fmt);
	vsnprintf(context, sizeof(context), fmt, ap);
	va_end(ap);
	if (e->code == 0)
		return err_sys(e, code, "%s", context);
	memcpy(inner, e->msg, sizeof(inner));
	/* Messages over the limit lose their end, because the context is more useful. */
	if (snprintf(e->msg, sizeof(e->msg), "%s: %s", context, inner) < 0)
		e->msg[0] = '\0';
	e->cause = ERR_OTHER;
	if (e->quoted_at > 0)
		e->quoted_at += (unsigned)(strlen(context) + strlen(": "));
	if (e->quoted_at > strlen(e->msg))
		e->quoted_at = 0;
	return e->code;
}

int err_sys(struct err *e, int code, const char *fmt, ...)
{
	char context[sizeof(e->msg)];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(context, sizeof(context), fmt, ap);
	va_end(ap);
	/* The store and file systems report damage in this way, and its usual text explains
	 * nothing. */
	if (code == -EUCLEAN)
		return err_set(e, code,
			       "%s: stored data is damaged; try again, since pinfs repairs its "
			       "pins by itself, and check the disk",
			       context);
	return err_set(e, code, "%s: %s", context, strerror(-code));
}
