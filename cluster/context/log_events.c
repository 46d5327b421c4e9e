#include <stdio.h>

#include "cluster/context/context.h"
#include "cluster/journal/audit_routine.h"
#include "cluster/journal/journal.h"
#include "util/clock.h"
#include "util/json_write.h"
#include "util/pace.h"
#include "util/quote.h"
#include "util/rfc3339.h"

static int log_events_begin(struct buf *line, int64_t time_ns)
{
	int r = buf_str(line, "{\"time\":\"");

	if (r == 0)
		r = rfc3339_format_ns(line, time_ns);
	return r < 0 ? r : buf_byte(line, '"');
}

static bool is_ascii(const struct buf *line)
{
	bool other = false;

	for (size_t i = 0; i < line->len; i++)
		other |= line->data[i] >= 0x7f; /* no early exit: most lines are ASCII */
	return !other;
}

/* Closes the JSON object and appends it to @journal. People read the logs in a terminal, so all
 * control characters are escaped, not only those that JSON requires. */
static void log_events_end(struct buf *line, struct journal *journal)
{
	struct buf quoted = BUF_INIT(0);

	if (buf_byte(line, '}') < 0)
		return;
	if (is_ascii(line)) {
		journal_append(journal, (const char *)line->data, line->len);
		return;
	}
	if (buf_terminate(line) == 0 && quote_append(&quoted, (const char *)line->data) == 0)
		journal_append(journal, (const char *)quoted.data, quoted.len);
	buf_deinit(&quoted);
}

static int add_user(struct buf *line, const struct cluster_who *who)
{
	bool is_remote = who->address[0];
	int r = is_remote ? json_print(line, ",\"address\":%s", who->address) : 0;

	if (r == 0 && is_remote && who->user[0])
		r = json_print(line, ",\"user\":%s", who->user);
	if (r == 0 && !(is_remote && who->uid == CLUSTER_NO_UID))
		r = buf_printf(line, ",\"uid\":%u", who->uid);
	for (unsigned i = 0; r == 0 && i < who->n_other_uids; i++)
		r = buf_printf(line, "%s%u%s", i == 0 ? ",\"other_uids\":[" : ",",
			       who->other_uids[i], i + 1 == who->n_other_uids ? "]" : "");
	if (r == 0 && !is_remote)
		r = buf_printf(line, ",\"pid\":%d", who->pid);
	return r < 0 ? r : json_print(line, ",\"program\":%s", who->program);
}

static int add_origin(const struct cluster *cluster, struct buf *line,
		      const struct cluster_who *who)
{
	if (who && who->peer.len == 0 && who->uid == CLUSTER_NO_UID && !who->address[0])
		return 0; /* Another member made the change, so its author is unknown. */
	if (who && who->peer.len == 0)
		return add_user(line, who);
	return json_print(line, ",\"peer\":%s",
			  peerid_text(who ? &who->peer : &cluster->opt.self).s);
}

static void audit_line_at(struct cluster *cluster, int64_t time_ns, const struct cluster_who *who,
			  const char *what, const char *more, int status, const char *reason)
{
	struct buf line = BUF_INIT(0);

	if (log_events_begin(&line, time_ns) < 0 || json_print(&line, ",\"op\":%s", what) < 0 ||
	    add_origin(cluster, &line, who) < 0)
		goto out;
	if (more && buf_printf(&line, ",%s", more) < 0)
		goto out;
	if (status < 0 && json_print(&line, ",\"error\":%s", strerror(-status)) < 0)
		goto out;
	if (reason && json_print(&line, ",\"reason\":%s", reason) < 0)
		goto out;
	log_events_end(&line, cluster->audit);
	pace_note_work(cluster->opt.pace);
out:
	buf_deinit(&line);
}

void audit_line(struct cluster *cluster, const struct cluster_who *who, const char *what,
		const char *more, int status, const char *reason)
{
	audit_line_at(cluster, clock_now_ns(), who, what, more, status, reason);
}

struct audit_place audit_lines(struct cluster *cluster, const struct cluster_who *who,
			       const char *what, struct buf *more, int status, const char *reason)
{
	char *line = (char *)more->data, *end = line + more->len, *next;
	const int64_t now_ns = clock_now_ns();
	struct audit_place ret;
	int64_t mtime_ns;

	journal_range(cluster->audit, &ret.start, &ret.from, &mtime_ns);
	for (; line < end && (next = memchr(line, '\n', (size_t)(end - line))); line = next + 1) {
		*next = '\0';
		audit_line_at(cluster, now_ns, who, what, line, status, reason);
	}
	journal_range(cluster->audit, &ret.start, &ret.to, &mtime_ns);
	return ret;
}

/* Parses the start {"time":"...","op":" of a line. Returns the position of the operation's name. */
static const char *parse_head(const char *line, size_t n, int64_t *ret_s)
{
	static const char time[] = "{\"time\":\"", op[] = "\",\"op\":\"";
	const char *from = line + strlen(time), *end;

	if (n < strlen(time) || memcmp(line, time, strlen(time)) != 0)
		return NULL;
	end = memmem(from, n - strlen(time), op, strlen(op));
	if (!end || rfc3339_parse(from, (size_t)(end - from), ret_s) < 0)
		return NULL;
	return end + strlen(op);
}

static bool is_failure(const char *line, size_t n)
{
	json_t *j = json_loadb(line, n, 0, NULL);
	bool ret = !j || json_object_get(j, "error");

	json_decref(j);
	return ret;
}

bool audit_keeps(const char *line, size_t n, int64_t since_s)
{
	int64_t at = 0;
	const char *op = parse_head(line, n, &at);
	size_t left = op ? n - (size_t)(op - line) : 0;

	if (!op || at < since_s || (left > 8 && memcmp(op, "refused\"", 8) == 0) ||
	    (left > 6 && memcmp(op, "merge\"", 6) == 0))
		return false;
	if (left > 7 && memcmp(op, "change\"", 7) == 0)
		/* Failed changes have other names, so is_failure need not parse these lines. */
		return !audit_is_routine(op + 7, left - 7, false);
	if (left > 7 && memcmp(op, "expire\"", 7) == 0 && audit_is_routine(op + 7, left - 7, true))
		return false;
	return !is_failure(line, n);
}

void event_line(struct cluster *cluster, const char *event, const char *more, ...)
{
	struct buf line = BUF_INIT(0);
	int r = log_events_begin(&line, clock_now_ns());
	va_list ap;

	if (r == 0)
		r = json_print(&line, more ? ",\"event\":%s," : ",\"event\":%s", event);
	if (r == 0 && more) {
		va_start(ap, more);
		r = json_vprint(&line, more, ap);
		va_end(ap);
	}
	if (r == 0)
		log_events_end(&line, cluster->events_log);
	pace_note_work(cluster->opt.pace);
	buf_deinit(&line);
}

void cluster_audit_refusal(struct cluster *cluster, const struct cluster_who *who, const char *path,
			   int code, const char *reason)
{
	struct buf more = BUF_INIT(0);

	if (json_write_member(&more, "path", path, strlen(path)) == 0 && buf_terminate(&more) == 0)
		audit_line(cluster, who, "refused", (const char *)more.data, code, reason);
	journal_flush(cluster->audit);
	buf_deinit(&more);
}
