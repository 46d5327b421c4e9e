#include "daemon/spare.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "consensus/raft/storage/folder.h"
#include "daemon/wear.h"
#include "store/copy.h"
#include "store/lost.h"
#include "store/pinset_check.h"
#include "store/restore.h"
#include "store/verify.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/disk_space.h"
#include "util/path.h"
#include "util/program.h"
#include "util/rfc3339.h"
#include "util/timer.h"

#define LOG_AREA "store"
#include "util/log.h"

/* The pause after an update is PAUSE_MS, plus the time that the store takes at READ_BYTES_PER_MS.
 */
#define PAUSE_MS timer_ms("store_copy_pause", 60000)
#define READ_BYTES_PER_MS 1000
#define ROWS_BEFORE_START 10000 /* The rest of the pinset is checked while the peer runs. */

/* ---- the start ---- */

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

static int verify_copy(const struct spare *spare, const struct store_options *store_options,
		       enum store_depth depth, struct store_summary *ret)
{
	struct store_options copy = *store_options;

	copy.folder = spare->folder;
	return store_verify(&copy, depth, ret);
}

static void go_back(struct spare *spare, const struct store_options *store_options,
		    const char *loss, const struct store_info *info)
{
	char time[RFC3339_LEN + 1] = "";

	spare->recovered = true;
	spare->copied_ns = 0; /* The first tick finds increments that the store lacks. */
	setback_begin(&spare->setback, store_options, info);
	rfc3339_format(info->changed_ns / NS_PER_S, time);
	log_warn("%s/data.mdb is %s; continuing with the copy, whose last change is of %s. Any "
		 "later changes are missing, unless another peer%s has them",
		 spare->data_folder, loss, time, spare->is_raft ? " or the raft log" : "");
}

/* Continues with the copy, or else without pins, after store_verify has returned @status for the
 * main store. Sets *@ret to the summary of the new main store, if there is one. */
static int recover(struct spare *spare, const struct store_options *store_options, int status,
		   const char *loss, struct store_summary *ret, struct err *e)
{
	struct store_summary copy;
	int r = verify_copy(spare, store_options, STORE_WHOLE_IF_UNCLEAN, &copy);

	if (r < 0 && store_options->read_only)
		return 0;
	if (r != -EBADMSG && r != -ENOTSUP && path_error_is_failure(r))
		return err_set(
		    e, r,
		    "%s/data.mdb is %s, and its copy in %s cannot be read: %s. Check the "
		    "disk. To start without pins, move the folder of the copy away",
		    spare->data_folder, loss, spare->folder, strerror(-r));
	if (r < 0 && status == -ENOENT)
		return 0;
	if (r < 0) {
		spare->recovered = true;
		log_warn("%s/data.mdb is %s; continuing without pins, since there is no usable "
			 "copy. They return from the other peers, if there are any",
			 spare->data_folder, loss);
		return store_replace(store_options, NULL, e);
	}
	if (store_options->read_only) {
		spare->in_use = true;
		store_increments_advance(spare->folder, &copy.info); /* Opening warns of errors. */
		go_back(spare, store_options, loss, &copy.info);
		return 0;
	}
	/* The earliest possible time is noted first, so that a crash cannot hide the setback. */
	setback_begin(&spare->setback, store_options, &copy.info);
	r = store_replace(store_options, spare->folder, e);
	if (r < 0)
		return r;
	r = store_verify(store_options, STORE_SUMMARY_ONLY, ret);
	if (r < 0)
		return err_sys(e, r, "cannot open the restored %s/data.mdb", spare->data_folder);
	go_back(spare, store_options, loss, &ret->info);
	return 0;
}

/* Finds out whose copy the folder has. @opened is zeroed if the main store is new. */
static void identify_copy(struct spare *spare, const struct store_options *store_options,
			  const struct store_summary *opened)
{
	struct store_summary copy;

	if (stat(path_in(spare->folder, "data.mdb").s, &spare->known_file) < 0 ||
	    verify_copy(spare, store_options, STORE_SUMMARY_ONLY, &copy) < 0)
		return;
	spare->found = copy.info;
	spare->opened_revision = opened->info.revision;
	if (memcmp(copy.id, opened->id, sizeof(copy.id)) == 0)
		spare->origin = SPARE_OWN;
	else if (verify_copy(spare, store_options, STORE_WHOLE_IF_UNCLEAN, &copy) == 0 &&
		 store_increments_advance(spare->folder, &spare->found) == 0)
		spare->origin = SPARE_FOREIGN;
}

int spare_recover(struct spare *spare, const char *config_folder,
		  const struct store_options *store_options, struct err *e)
{
	struct store_summary opened = { 0 };
	const int status = store_verify(store_options, STORE_WHOLE_IF_UNCLEAN, &opened);
	const char *loss = describe_loss(store_options, status);
	int r = 0;

	spare->data_folder = store_options->folder;
	spare->is_raft = store_options->external_wal;
	spare->folder = path_join(config_folder, SPARE_FOLDER);
	if (!spare->folder)
		return err_sys(e, -ENOMEM, "starting");
	spare->copied_ns = last_change(spare);
	setback_load(&spare->setback, spare->data_folder);
	if (loss)
		r = recover(spare, store_options, status, loss, &opened, e);
	else if (opened.is_copy && !store_options->read_only)
		go_back(spare, store_options, "taken from " SPARE_FOLDER " without its increments",
			&opened.info);
	if (r == 0 && !store_options->read_only)
		identify_copy(spare, store_options, &opened);
	return r;
}

int spare_check_pinset(const struct spare *spare, struct store *store, const char *raft_folder,
		       struct err *e)
{
	const struct path raft_log = path_in(raft_folder ? raft_folder : "", FOLDER_DISK);
	const int r = pinset_check_start(store, spare->folder, spare->is_raft ? raft_log.s : NULL,
					 ROWS_BEFORE_START);

	return r < 0 ? err_sys(e, r, "checking the pinset") : 0;
}

/* ---- copies that must not be overwritten ---- */

static bool is_known_file(const struct spare *spare, const struct stat *file)
{
	const struct stat *known = &spare->known_file;

	return file->st_size == known->st_size && file->st_mtim.tv_sec == known->st_mtim.tv_sec &&
	       file->st_mtim.tv_nsec == known->st_mtim.tv_nsec;
}

/* Returns whether the main store had all changes of the copy when the start found both. */
static bool was_earlier_state(const struct spare *spare)
{
	struct store_info copy = spare->found;

	if (spare->origin == SPARE_FOREIGN)
		return copy.revision == 0; /* That store has never had a pin. */
	return spare->origin == SPARE_OWN && store_increments_advance(spare->folder, &copy) == 0 &&
	       copy.revision <= spare->opened_revision;
}

/* Renames the folder of the copy to the first unused name of the form store-copy.old.N. */
static int set_aside(const struct spare *spare, struct err *e)
{
	char renamed[sizeof(struct path) + 16], word[QUOTE_WORD_MAX];
	struct stat st;
	unsigned n = 0;

	do
		snprintf(renamed, sizeof(renamed), "%s.old.%u", spare->folder, n++);
	while (lstat(renamed, &st) == 0);
	if (errno != ENOENT || rename(spare->folder, renamed) < 0)
		return err_set(e, -errno,
			       "%s may have pins that this peer lacks, and cannot be renamed: %s. "
			       "Move its files to another folder",
			       spare->folder, strerror(errno));
	log_warn("%s is not known to be an earlier state of this pinset, and may have pins that "
		 "this peer lacks, so it is kept as %s. To print them, run: %s --export %s",
		 SPARE_FOLDER, renamed, program_command(),
		 quote_shell(renamed, word, sizeof(word)));
	return 0;
}

/* Returns whether a pin was lost after the copy @file was written, which may thus have an earlier
 * value of it. A store that cannot give a new copy leaves the present one in place. */
static bool may_have_lost_pin(const struct spare *spare, const struct stat *file)
{
	const int64_t written_ms =
	    clock_ns_of(file->st_ctim.tv_sec, file->st_ctim.tv_nsec) / NS_PER_MS;
	struct lost_pin pin = { .serial = 0 };
	struct store_txn *txn;
	bool ret = false;

	if (store_read(spare->store, &txn) < 0)
		return false;
	while (!ret && lost_next(txn, &pin) == 0)
		ret = pin.lost_ms >= written_ms && pin.lost_ms <= clock_now_ns() / NS_PER_MS;
	ret = ret && store_verify_snapshot(txn, NULL) == 0;
	store_read_end(txn);
	return ret;
}

/* Establishes the invariant before an update. A user can also put a copy there while pinfs runs. */
static int protect_other_copy(const struct spare *spare, struct err *e)
{
	struct stat file;

	if (stat(path_in(spare->folder, "data.mdb").s, &file) < 0)
		return path_error_is_absence(-errno)
			   ? 0
			   : err_sys(e, -errno, "%s/data.mdb", spare->folder);
	if (is_known_file(spare, &file) && (spare->may_update || was_earlier_state(spare)) &&
	    !may_have_lost_pin(spare, &file))
		return 0;
	return set_aside(spare, e);
}

/* ---- updates ---- */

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
	int r = protect_other_copy(spare, &e);

	if (r == 0) {
		r = store_copy_update(spare->store, spare->folder, needs_new_copy(spare), &e);
		/* Even an update that fails can have replaced the file. */
		stat(path_in(spare->folder, "data.mdb").s, &spare->known_file);
		spare->may_update = true;
	}
	/* The store repairs damaged pins at once, so only a second refusal is a failure. */
	if (r == -EUCLEAN && spare->status == 0)
		r = -EINPROGRESS;
	spare->status = r;
	if (r == -ECANCELED || r == -EINPROGRESS)
		return;
	if (atomic_exchange(&spare->failure, r) != r && r < 0)
		log_err("%s", e.msg);
}

static void copy_after(uv_work_t *work, int cancelled)
{
	struct spare *spare = container_of(work, struct spare, work);

	spare->busy = false;
	if (spare->status < 0)
		spare->copied_ns = 0;
	if (spare->status == -EINPROGRESS) /* the next tick tries again */
		return;
	spare->next_ms = clock_mono_ms() + wear_retry_ms(spare->status, PAUSE_MS) +
			 (int64_t)(store_bytes(spare->store) / READ_BYTES_PER_MS);
}

/* After a change, when the pause is over. A pinset that was replaced is copied at once. Changes are
 * recognised by any other time, not by a later one: the clock may have been wrong. */
void spare_tick(struct spare *spare, struct store *store, uv_loop_t *loop)
{
	struct store_info info;

	if (spare->busy || (spare->status < 0 && pinset_check_is_running(store)) ||
	    store_info_read_settled(store, &info) < 0 || info.changed_ns == spare->copied_ns ||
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

void spare_problems(const struct spare *spare, struct problems *problems)
{
	const int failure = atomic_load(&spare->failure);

	setback_problems(&spare->setback, problems);
	if (failure < 0)
		problems_add(problems, PROBLEM_STORE_COPY_FAILED,
			     fact_text("folder", spare->folder),
			     fact_text("reason", failure == -EBADMSG || failure == -EUCLEAN
						     ? "the store is damaged"
						     : disk_space_strerror(spare->folder, failure)),
			     fact_flag("lacks_space", store_lacks_space(failure)));
	if (path_find(spare->data_folder, "data.mdb.damaged") == 1)
		problems_add(problems, PROBLEM_STORE_DAMAGED,
			     fact_text("path", path_in(spare->data_folder, "data.mdb.damaged").s));
}
