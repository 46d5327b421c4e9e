/* Garbage collection in Kubo. The result has the form of the reference's "ipfs gc". */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>
#include <string.h>

#include "util/json_write.h"

#define GC_KEYS_MAX (4u << 20) /* size limit of the result; further keys are omitted */

static int write_entry(struct buf *out, const char *key, const char *error)
{
	int r = buf_str(out, out->len ? ",{" : "{");

	if (r == 0 && key)
		r = json_print(out, "\"key\":%s", key);
	if (r == 0 && error)
		r = json_print(out, "%r\"error\":%s", key ? "," : "", error);
	return r < 0 ? r : buf_byte(out, '}');
}

static void on_each(void *arg, const char *key, const char *error)
{
	struct tracker *t = arg;
	size_t before = t->gc_keys.len;

	pthread_mutex_lock(&t->lock);
	if (write_entry(&t->gc_keys, key, error) < 0)
		t->gc_keys.len = before;
	pthread_mutex_unlock(&t->lock);
	list_each_entry (struct tracker_gc_watch, w, &t->gc_watches, item)
		w->each(w, key, error);
}

static void end_watches(struct list *watches, int status, const struct err *e)
{
	while (!list_empty(watches)) {
		struct tracker_gc_watch *w =
		    container_of(watches->next, struct tracker_gc_watch, item);

		list_del(&w->item);
		w->done(w, status, e);
	}
}

static int start(struct tracker *t);

static void on_done(void *arg, int status, const struct err *e)
{
	struct tracker *t = arg;
	struct list ended;
	int r = 0;

	list_init(&ended);
	list_move_all(&t->gc_watches, &ended);
	pthread_mutex_lock(&t->lock);
	t->gc_call = NULL;
	if (status < 0 && e)
		t->gc_error = *e;
	pthread_mutex_unlock(&t->lock);
	tracker_room_collection_ends(t);
	if (!list_empty(&t->gc_waiting)) {
		list_move_all(&t->gc_waiting, &t->gc_watches);
		r = start(t);
	}
	end_watches(&ended, status, e);
	if (r < 0) {
		struct err failed = { 0 };

		err_sys(&failed, r, "starting garbage collection");
		end_watches(&t->gc_watches, r, &failed);
	}
	tracker_publish_activity(t);
	tracker_unref(t);
}

static int start(struct tracker *t)
{
	int r;

	if (t->closing)
		return -ECANCELED;
	pthread_mutex_lock(&t->lock);
	t->gc_keys.max = GC_KEYS_MAX;
	buf_reset(&t->gc_keys);
	t->gc_error = (struct err){ 0 };
	pthread_mutex_unlock(&t->lock);
	tracker_ref(t);
	r = kubo_repo_gc(t->opt.kubo, on_each, on_done, t, &t->gc_call);
	if (r < 0)
		tracker_unref(t);
	else
		tracker_room_collection_begins(t);
	return r;
}

int tracker_gc(struct tracker *t, struct tracker_gc_watch *watch)
{
	int r;

	if (t->gc_call) {
		if (watch)
			list_add_tail(&t->gc_waiting, &watch->item);
		return watch ? 0 : -EBUSY;
	}
	r = start(t);
	if (r == 0 && watch)
		list_add_tail(&t->gc_watches, &watch->item);
	return r;
}

void tracker_gc_cancel(struct tracker *t)
{
	if (!t->gc_call)
		return;
	list_move_all(&t->gc_waiting, &t->gc_watches);
	kubo_cancel(t->gc_call);
}

int tracker_gc_result(struct tracker *t, struct buf *out)
{
	char self[PEERID_TEXT_MAX];
	int r;

	peerid_format(&t->opt.self, self);
	pthread_mutex_lock(&t->lock);
	r = buf_printf(out, "{\"peer_map\":{\"%s\":{\"peer\":\"%s\",\"keys\":[", self, self);
	if (r == 0)
		r = buf_append(out, t->gc_keys.data, t->gc_keys.len);
	if (r == 0)
		r = buf_str(out, t->gc_error.code ? "]," : "]");
	if (r == 0 && t->gc_error.code)
		r = json_write_member(out, "error", t->gc_error.msg, strlen(t->gc_error.msg));
	pthread_mutex_unlock(&t->lock);
	return r < 0 ? r : buf_str(out, "}}}\n");
}
