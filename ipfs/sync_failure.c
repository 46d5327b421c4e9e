#include "ipfs/sync_failure.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "util/clock.h"

#define LOG_AREA "kubo"
#include "util/log.h"

/* The file of an open failure has the value of @since_s. If it has no number, all blocks are read
 * back. */
#define OPEN_FILE "kubo-sync-failed"
#define SLACK_S 60 /* allows for coarse times of files, and for small steps of the clock */

static atomic_bool is_open;
static _Atomic uint64_t epoch;

/* The lock protects the changes of @is_open, the file, and the next three variables. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct path folder;
static int64_t since_s; /* Blocks that were written before this Unix time are on the disk. */
static bool is_saved;   /* OPEN_FILE was written. */

/* The explanation has a lock of its own, so that health/problems never waits for a disk. */
static pthread_mutex_t explanation_lock = PTHREAD_MUTEX_INITIALIZER;
static struct err explanation;

/* An error other than ENOENT does not show that the file is missing. */
static bool may_exist(const char *name)
{
	return access(path_in(folder.s, name).s, F_OK) == 0 || errno != ENOENT;
}

static int64_t read_since(void)
{
	struct buf text = BUF_INIT(0);
	int64_t time_s = 0;

	if (path_read(path_in(folder.s, OPEN_FILE).s, 64, &text, NULL) == 0 &&
	    buf_byte(&text, '\0') == 0)
		time_s = strtoll((const char *)text.data, NULL, 10);
	buf_deinit(&text);
	return time_s;
}

void sync_failure_load(const char *data_folder)
{
	struct timespec uptime = { 0 };
	struct err waits;

	err_set(&waits, -EIO, "start Kubo, so that pinfs can read the blocks back from the disk");
	sync_failure_explain(&waits);
	clock_gettime(CLOCK_BOOTTIME, &uptime);
	pthread_mutex_lock(&lock);
	snprintf(folder.s, sizeof(folder.s), "%s", data_folder);
	is_saved = may_exist(OPEN_FILE);
	is_open = is_saved;
	/* A sync reports no failure from before the start of the machine. */
	since_s = is_saved ? read_since() : clock_now_s() - uptime.tv_sec - SLACK_S;
	pthread_mutex_unlock(&lock);
}

int sync_failure_check(struct err *e)
{
	if (!is_open)
		return 0;
	return err_set(e, -EIO,
		       "the disk of Kubo has failed to write, and may have lost blocks: see "
		       "health/problems");
}

uint64_t sync_failure_epoch(void)
{
	return epoch;
}

void sync_failure_note_success(int64_t time_s)
{
	pthread_mutex_lock(&lock);
	if (!is_open)
		since_s = time_s - SLACK_S;
	pthread_mutex_unlock(&lock);
}

static bool create_empty(const char *name)
{
	const int fd = path_open_own(path_in(folder.s, name).s, O_WRONLY | O_CREAT, 0600, NULL);

	return fd >= 0 && close(fd) == 0 && path_fsync_dir(folder.s) == 0;
}

/* An empty file, which also fits on a full disk, serves if the time cannot be written. */
static void save(void)
{
	char text[32];
	int n;

	if (is_saved || !folder.s[0])
		return;
	n = snprintf(text, sizeof(text), "%lld\n", (long long)since_s);
	is_saved =
	    path_write_atomic(path_in(folder.s, OPEN_FILE).s, text, (size_t)n, 0600, NULL) == 0 ||
	    create_empty(OPEN_FILE);
	if (!is_saved)
		log_err("cannot record the failure of Kubo's disk in %s, and retries", folder.s);
}

void sync_failure_open(const struct err *reason)
{
	sync_failure_explain(reason);
	pthread_mutex_lock(&lock);
	if (!is_open) {
		log_err("%s", reason->msg);
		is_open = true;
		epoch++;
		/* After the clock was set back, new files have earlier times than @since_s. */
		if (since_s > clock_now_s() - SLACK_S)
			since_s = 0;
	}
	save();
	pthread_mutex_unlock(&lock);
}

int64_t sync_failure_since(void)
{
	int64_t time_s;

	pthread_mutex_lock(&lock);
	if (is_open)
		save();
	time_s = since_s;
	pthread_mutex_unlock(&lock);
	return time_s;
}

struct path sync_failure_file(void)
{
	struct path file;

	pthread_mutex_lock(&lock);
	file = path_in(folder.s, OPEN_FILE);
	pthread_mutex_unlock(&lock);
	return file;
}

bool sync_failure_is_dismissed(void)
{
	bool is_dismissed;

	pthread_mutex_lock(&lock);
	is_dismissed = is_saved && !may_exist(OPEN_FILE);
	pthread_mutex_unlock(&lock);
	return is_dismissed;
}

void sync_failure_explain(const struct err *reason)
{
	pthread_mutex_lock(&explanation_lock);
	explanation = *reason;
	pthread_mutex_unlock(&explanation_lock);
}

/* If the removal fails or is lost, the next start only reads the blocks back once more. */
void sync_failure_close(void)
{
	pthread_mutex_lock(&lock);
	if (folder.s[0])
		unlink(path_in(folder.s, OPEN_FILE).s);
	is_saved = false;
	epoch++;
	is_open = false;
	pthread_mutex_unlock(&lock);
	log_info("the disk of Kubo works again, and content is stored there again");
}

void sync_failure_problems(struct problems *problems)
{
	if (!is_open)
		return;
	pthread_mutex_lock(&explanation_lock);
	problems_add(problems, PROBLEM_KUBO_DISK_FAILED, fact_text("reason", explanation.msg));
	pthread_mutex_unlock(&explanation_lock);
}
