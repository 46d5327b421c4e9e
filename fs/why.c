#include "fs/why.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/list.h"
#include "util/quote.h"
#include "util/rfc3339.h"

/* The texts are already quoted. */
struct refusal {
	struct list link;
	uid_t uid;
	int64_t time_ns;
	int code;
	unsigned count;
	char program[64];
	char path[192];
	char reason[512];
};

struct why {
	pthread_mutex_t lock;
	struct list list; /* newest first */
	unsigned n;
};

struct why *why_new(void)
{
	struct why *why = calloc(1, sizeof(*why));

	if (!why)
		return NULL;
	pthread_mutex_init(&why->lock, NULL);
	list_init(&why->list);
	return why;
}

static void drop(struct why *why, struct refusal *refusal)
{
	list_del(&refusal->link);
	free(refusal);
	why->n--;
}

void why_free(struct why *why)
{
	if (!why)
		return;
	list_each_entry_safe (struct refusal, refusal, &why->list, link)
		drop(why, refusal);
	pthread_mutex_destroy(&why->lock);
	free(why);
}

/* ---- adding ---- */

static bool is_same(const struct refusal *a, const struct refusal *b)
{
	return a->code == b->code && strcmp(a->program, b->program) == 0 &&
	       strcmp(a->reason, b->reason) == 0;
}

/* Drops repetitions of @refusal, which counts them, and what is too much. Another user can have
 * many IDs (subuid(5)), and must not push out the refusals of root or the owner. */
static void make_room(struct why *why, struct refusal *refusal)
{
	struct refusal *own = NULL, *other = NULL; /* the oldest ones */
	unsigned n_own = 0;

	list_each_entry_safe (struct refusal, entry, &why->list, link) {
		if (entry->uid == refusal->uid && is_same(entry, refusal)) {
			refusal->count += entry->count;
			drop(why, entry);
		} else if (entry->uid == refusal->uid) {
			own = entry;
			n_own++;
		} else if (entry->uid != 0 && entry->uid != getuid()) {
			other = entry;
		}
	}
	if (own && n_own == WHY_KEPT)
		drop(why, own);
	else if (other && why->n == WHY_KEPT_ALL)
		drop(why, other);
}

void why_add(struct why *why, uid_t uid, const char *program, const char *path, int code,
	     const char *reason)
{
	struct refusal *refusal = calloc(1, sizeof(*refusal));

	if (!refusal)
		return;
	refusal->uid = uid;
	refusal->time_ns = clock_now_ns();
	refusal->code = code;
	refusal->count = 1;
	quote_line(program, strlen(program), refusal->program, sizeof(refusal->program));
	quote_line(path, strlen(path), refusal->path, sizeof(refusal->path));
	quote_line(reason, strlen(reason), refusal->reason, sizeof(refusal->reason));
	pthread_mutex_lock(&why->lock);
	make_room(why, refusal);
	list_add(&why->list, &refusal->link);
	why->n++;
	pthread_mutex_unlock(&why->lock);
}

/* ---- reading ---- */

int why_line(int64_t time_ns, const char *program, const char *path, int code, const char *reason,
	     unsigned count, struct buf *out)
{
	char stamp[RFC3339_LEN];
	int r = rfc3339_format(time_ns / NS_PER_S, stamp);

	if (r == 0)
		r = buf_printf(out, "%.*s %s %s: %s: %s", RFC3339_LEN, stamp,
			       program[0] ? program : "?", path, strerror(-code), reason);
	if (r == 0 && count > 1)
		r = buf_printf(out, " (%u times)", count);
	return r < 0 ? r : buf_byte(out, '\n');
}

int why_render(struct why *why, uid_t uid, struct buf *out)
{
	int r = 0;

	pthread_mutex_lock(&why->lock);
	list_each_entry (const struct refusal, f, &why->list, link)
		if (r == 0 && (uid == 0 || f->uid == uid))
			r = why_line(f->time_ns, f->program, f->path, f->code, f->reason, f->count,
				     out);
	pthread_mutex_unlock(&why->lock);
	return r;
}
