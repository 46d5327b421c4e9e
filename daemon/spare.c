#include "daemon/spare.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "store/copy.h"
#include "store/verify.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"
#include "util/rfc3339.h"

#define LOG_AREA "store"
#include "util/log.h"

#define TICK_MS 1000
#define PAUSE_MS 60000    /* between two copies, at least */
#define BYTES_PER_MS 1000 /* written on average at most */

/* The time of the last change in the copy, which its file has as mtime. 0: there is no copy. */
static int64_t last_change(const struct spare *s)
{
	struct stat st;

	return stat(path_in(s->folder, "data.mdb").s, &st) < 0
		   ? 0
		   : st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
}

int spare_recover(struct spare *s, const char *config_folder, const struct store_options *so,
		  struct err *e)
{
	struct store_options copy = *so;
	int status = store_verify(so), r = 0;
	char time[RFC3339_LEN + 1] = "";
	bool has_copy;

	s->data_folder = so->folder;
	s->folder = path_join(config_folder, SPARE_FOLDER);
	if (!s->folder)
		return err_sys(e, -ENOMEM, "starting");
	s->copied_ns = last_change(s);
	/* An empty data folder can be the place of a disk that is not mounted. */
	if (status != -EBADMSG && (status != -ENOENT || !path_has(so->folder, "lock.mdb")))
		return 0;
	copy.folder = s->folder;
	has_copy = store_verify(&copy) == 0;
	if (!has_copy && (status == -ENOENT || so->read_only))
		return 0;
	s->recovered = true;
	s->in_use = so->read_only;
	if (!so->read_only)
		r = store_replace(so, has_copy ? s->folder : NULL, e);
	if (r < 0)
		return r;
	rfc3339_format(last_change(s) / NS_PER_S, time);
	log_warn("%s/data.mdb is %s; continuing %s%s. Other peers have the later changes",
		 s->data_folder, status == -EBADMSG ? "damaged" : "missing",
		 has_copy ? "with the copy, whose last change is of "
			  : "without pins, since there is no copy",
		 has_copy ? time : "");
	return 0;
}

static void copy_work(uv_work_t *w)
{
	struct spare *s = container_of(w, struct spare, work);
	struct err e = { 0 };
	int r = store_copy(s->store, s->folder, &e);

	if (r < 0 && r != s->status && r != -ECANCELED && r != -EINPROGRESS)
		log_err("%s", e.msg);
	s->status = r;
}

static void copy_after(uv_work_t *w, int cancelled)
{
	struct spare *s = container_of(w, struct spare, work);
	uint64_t left, size = 0;

	s->busy = false;
	if (s->status < 0)
		s->copied_ns = 0;
	if (s->status == -EINPROGRESS) /* the next tick tries again */
		return;
	store_space(s->store, &left, &size);
	s->next_ms = clock_mono_ms() + PAUSE_MS + (int64_t)(size / BYTES_PER_MS);
}

/* After a change, when the pause is over. A pinset that was replaced is copied at once. Changes are
 * recognised by any other time, not by a later one: the clock may have been wrong. */
void spare_tick(struct spare *s, struct store *store, uv_loop_t *loop)
{
	struct store_info info;

	if (s->busy || store_info_read(store, &info) < 0 || info.changed_ns == s->copied_ns ||
	    (info.generation == s->generation && clock_mono_ms() < s->next_ms))
		return;
	s->store = store;
	s->generation = info.generation;
	s->copied_ns = info.changed_ns;
	s->busy = uv_queue_work(loop, &s->work, copy_work, copy_after) == 0;
}

void spare_stop(struct spare *s)
{
	if (s->busy)
		store_stop_copy(s->store);
}

void spare_deinit(struct spare *s)
{
	free(s->folder);
}

int spare_problem(const struct spare *s, struct buf *out)
{
	if (!path_has(s->data_folder, "data.mdb.damaged"))
		return 0;
	return buf_printf(out,
			  "the data file was damaged: pinfs renamed it to %s/data.mdb.damaged, and "
			  "continued with an earlier copy. Check the pins and the disk, then "
			  "delete this file\n",
			  s->data_folder);
}
