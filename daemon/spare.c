#include "daemon/spare.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "daemon/wear.h"
#include "store/copy.h"
#include "store/restore.h"
#include "store/verify.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/path.h"
#include "util/rfc3339.h"
#include "util/timer.h"

#define LOG_AREA "store"
#include "util/log.h"

/* The pause after an update is PAUSE_MS, plus the time that the store takes at READ_BYTES_PER_MS.
 */
#define PAUSE_MS timer_ms("store_copy_pause", 60000)
#define READ_BYTES_PER_MS 1000

/* The time of the last change in the copy, which its file has as mtime. 0: there is no copy. */
static int64_t last_change(const struct spare *spare)
{
	struct stat st;

	return stat(path_in(spare->folder, "data.mdb").s, &st) < 0
		   ? 0
		   : st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
}

/* Returns how the data file is lost, or NULL if it is to be opened. @status is the result of
 * store_verify. */
static const char *describe_loss(const struct store_options *store_options, int status)
{
	if (status == -EBADMSG)
		return "damaged";
	/* An empty data folder can be the place of a disk that is not mounted. */
	if (path_lacks(store_options->folder, "lock.mdb"))
		return NULL;
	if (status == -ENOENT)
		return "missing";
	/* The disk may recover, so an unreadable file is never replaced. */
	return store_options->read_only && (status == -EIO || status == -EUCLEAN) ? "unreadable"
										  : NULL;
}

int spare_recover(struct spare *spare, const char *config_folder,
		  const struct store_options *store_options, struct err *e)
{
	struct store_options copy = *store_options;
	int status = store_verify(store_options), r = 0;
	const char *loss = describe_loss(store_options, status);
	char time[RFC3339_LEN + 1] = "";
	int copy_status;
	bool has_copy;

	spare->data_folder = store_options->folder;
	spare->is_raft = store_options->external_wal;
	spare->folder = path_join(config_folder, SPARE_FOLDER);
	if (!spare->folder)
		return err_sys(e, -ENOMEM, "starting");
	spare->copied_ns = last_change(spare);
	if (!loss)
		return 0;
	copy.folder = spare->folder;
	copy_status = store_verify(&copy);
	has_copy = copy_status == 0;
	/* A start without pins would soon replace the copy, which may be intact. */
	if (!store_options->read_only && copy_status != -EBADMSG && copy_status != -ENOTSUP &&
	    path_error_is_failure(copy_status))
		return err_set(
		    e, copy_status,
		    "%s/data.mdb is %s, and its copy in %s cannot be read: %s. Check the "
		    "disk. To start without pins, move the folder of the copy away",
		    spare->data_folder, loss, spare->folder, strerror(-copy_status));
	if (!has_copy && (status == -ENOENT || store_options->read_only))
		return 0;
	spare->recovered = true;
	spare->in_use = store_options->read_only;
	if (!store_options->read_only)
		r = store_replace(store_options, has_copy ? spare->folder : NULL, e);
	if (r < 0)
		return r;
	if (has_copy) {
		const int64_t changed_ns = store_increments_changed_ns(spare->folder);

		rfc3339_format((changed_ns != 0 ? changed_ns : last_change(spare)) / NS_PER_S,
			       time);
	}
	log_warn("%s/data.mdb is %s; continuing %s%s. Other peers have the later changes",
		 spare->data_folder, loss,
		 has_copy ? "with the copy, whose last change is of "
			  : "without pins, since there is no copy",
		 has_copy ? time : "");
	return 0;
}

static uint64_t store_bytes(struct store *store)
{
	uint64_t left, size = 0;

	store_space(store, &left, &size);
	return size;
}

/* The times of the changes measure the age of the copy, so a restart does not renew the copy. A
 * clock that was set back counts like one that has advanced. */
static bool needs_new_copy(const struct spare *spare)
{
	const int64_t age_ms = llabs(spare->copied_ns / NS_PER_MS - last_change(spare) / NS_PER_MS);

	return spare->is_raft || age_ms >= wear_pause_ms(PAUSE_MS, store_bytes(spare->store));
}

static void copy_work(uv_work_t *work)
{
	struct spare *spare = container_of(work, struct spare, work);
	struct err e = { 0 };
	int r = store_copy_update(spare->store, spare->folder, needs_new_copy(spare), &e);

	if (r < 0 && r != spare->status && r != -ECANCELED && r != -EINPROGRESS)
		log_err("%s", e.msg);
	spare->status = r;
}

static void copy_after(uv_work_t *work, int cancelled)
{
	struct spare *spare = container_of(work, struct spare, work);

	spare->busy = false;
	if (spare->status < 0)
		spare->copied_ns = 0;
	if (spare->status == -EINPROGRESS) /* the next tick tries again */
		return;
	spare->next_ms =
	    clock_mono_ms() + PAUSE_MS + (int64_t)(store_bytes(spare->store) / READ_BYTES_PER_MS);
}

/* After a change, when the pause is over. A pinset that was replaced is copied at once. Changes are
 * recognised by any other time, not by a later one: the clock may have been wrong. */
void spare_tick(struct spare *spare, struct store *store, uv_loop_t *loop)
{
	struct store_info info;

	if (spare->busy || store_info_read_settled(store, &info) < 0 ||
	    info.changed_ns == spare->copied_ns ||
	    (info.generation == spare->generation && clock_mono_ms() < spare->next_ms))
		return;
	spare->store = store;
	spare->generation = info.generation;
	spare->copied_ns = info.changed_ns;
	spare->busy = uv_queue_work(loop, &spare->work, copy_work, copy_after) == 0;
}

void spare_stop(struct spare *spare)
{
	if (spare->busy)
		store_stop_copy(spare->store);
}

void spare_deinit(struct spare *spare)
{
	free(spare->folder);
}

int spare_problem(const struct spare *spare, struct buf *out)
{
	if (path_find(spare->data_folder, "data.mdb.damaged") != 1)
		return 0;
	return buf_printf(out,
			  "the data file was damaged: pinfs renamed it to %s/data.mdb.damaged, and "
			  "continued with an earlier copy. Check the pins and the disk, then "
			  "delete this file\n",
			  spare->data_folder);
}
