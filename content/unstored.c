/* Changes that are not stored in the cluster: what is said about them, and what a stop does. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "content/internal.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/quote.h"
#include "util/timer.h"

#define LOG_AREA "files"
#include "util/log.h"

#define SHOW_MS 100 /* for which status/files waits */
/* A name that cannot be stored for this time is a problem. */
#define STUCK_MS timer_ms("files_stuck", 60000)
#define NAMED_MAX 10 /* names in health/problems */

static int add_line(struct buf *out, const char *line)
{
	int r = quote_append(out, line);

	return r < 0 ? r : buf_byte(out, '\n');
}

/* ---- status/files ---- */

static const char *state_of(struct content *c, const struct change *x)
{
	if (x->status < 0)
		return "not stored yet: ";
	if (x->count != x->stored)
		return "not stored yet";
	if (!x->version.safe)
		return "stored, but no member has all of its content yet";
	return publish_is_written(c, x) ? "stored, but a program has a file open for writing"
					: "stored; the local copy is deleted in a moment";
}

int content_progress(struct content *c, struct buf *out)
{
	const struct timespec until = clock_timespec(clock_now_ns() + SHOW_MS * NS_PER_MS);
	char line[NAME_MAX + sizeof(struct err) + 64];
	int r = 0;

	if (pthread_mutex_timedlock(&c->lock, &until) != 0)
		return buf_str(out, "not known at the moment: the disk of this peer is busy\n");
	list_each_entry (const struct change, x, &c->changes.all, link) {
		snprintf(line, sizeof(line), "%s: %s%s", x->name, state_of(c, x),
			 x->status < 0 ? x->error.msg : "");
		if (r == 0)
			r = add_line(out, line);
	}
	pthread_mutex_unlock(&c->lock);
	return r;
}

/* ---- health/problems ---- */

/* NULL: the name is stored, or is on its way. */
static const char *why_stuck(const struct change *x, int64_t now_ms)
{
	if (publish_is_safe(x))
		return NULL;
	if (x->failing_ms && now_ms - x->failing_ms >= STUCK_MS)
		return x->error.msg;
	return x->busy && now_ms - atomic_load(&x->progress_ms) >= STUCK_MS
		   ? "Kubo or the disk does not answer"
		   : NULL;
}

int content_problems(struct content *c, struct buf *out)
{
	const int64_t now_ms = clock_mono_ms();
	char line[NAME_MAX + sizeof(struct err) + 128];
	int r = 0, n = 0;

	if (!c->folder)
		return -EROFS;
	if (pthread_mutex_trylock(&c->lock) != 0)
		return -EAGAIN;
	list_each_entry (const struct change, x, &c->changes.all, link) {
		const char *why = why_stuck(x, now_ms);

		if (!why || n++ >= NAMED_MAX || r < 0)
			continue;
		snprintf(
		    line, sizeof(line),
		    "files/%s cannot be stored in the cluster, so its changes are only on this "
		    "peer, which retries: %s",
		    x->name, why);
		r = add_line(out, line);
	}
	pthread_mutex_unlock(&c->lock);
	if (r == 0 && n > NAMED_MAX)
		r = buf_printf(out,
			       "%d more names in files/ cannot be stored in the cluster; see "
			       "status/files\n",
			       n - NAMED_MAX);
	return r < 0 ? r : n;
}

/* ---- a stop ---- */

bool content_flush(struct content *c, int64_t began_ms)
{
	bool done = true;

	if (pthread_mutex_trylock(&c->lock) != 0)
		return false;
	list_each_entry (struct change, x, &c->changes.all, link) {
		if (publish_is_safe(x) || (x->status < 0 && x->tried_ms >= began_ms))
			continue;
		x->now = true;
		done = false;
	}
	if (!done)
		publish_soon(c, true);
	pthread_mutex_unlock(&c->lock);
	return done;
}

void unstored_end(struct content *c)
{
	list_each_entry (const struct change, x, &c->changes.all, link) {
		if (publish_is_safe(x))
			local_discard(&c->local, x->name);
		else
			log_warn(
			    "files/%s is not stored in the cluster%s%s. Its changes are only in "
			    "%s/files, and the next start stores them",
			    x->name, x->status < 0 ? ": " : "", x->status < 0 ? x->error.msg : "",
			    c->folder);
	}
}

/* ---- a data folder, whether its peer runs or not ---- */

static int each_copy(const char *data_folder,
		     int (*each)(void *arg, const struct local *l, const char *name), void *arg)
{
	const struct local l = { .names = open(path_in(data_folder, "files/names").s,
					       O_PATH | O_DIRECTORY | O_CLOEXEC),
				 .tmp = -1 };
	DIR *dir = l.names < 0 ? NULL : local_open_folder(&l, ".");
	const struct dirent *entry;
	int r = dir || errno == ENOENT ? 0 : -errno;

	while (r == 0 && dir && (entry = path_next_entry(dir)))
		r = each(arg, &l, entry->d_name);
	if (dir)
		closedir(dir);
	if (l.names >= 0)
		close(l.names);
	return r;
}

static int add_name(void *arg, const struct local *l, const char *name)
{
	return buf_append(arg, name, strlen(name) + 1);
}

int content_unstored_names(const char *data_folder, struct buf *ret)
{
	return each_copy(data_folder, add_name, ret);
}

static int add_base(void *arg, const struct local *l, const char *name)
{
	struct cid base = { .len = 0 };

	return local_pin(l, name, LOCAL_BASE, &base) == 0 ? buf_append(arg, &base, sizeof(base))
							  : 0;
}

int content_unstored_bases(const char *data_folder, struct buf *ret)
{
	return each_copy(data_folder, add_base, ret);
}
