#include "daemon/kubo/kubo_waiter.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/path.h"

#define SUBJECTS_MAX 16
#define TIME_SLACK_S 2 /* File systems round their times by up to so much. */
/* The kernel does not announce every change, such as that of a link within a path. */
#define RECHECK_MS 20000
#define UNWATCHED_RECHECK_MS 1000
#define CHANGES                                                                                    \
	(IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF)

/* A file, or else a process. */
struct subject {
	const char *path;
	struct stat first; /* It is all zero if the file was missing. */
	pid_t pid;
};

/* Events only say when to look. What has changed is decided by comparing. */
struct waiter {
	struct subject subjects[SUBJECTS_MAX];
	size_t n_subjects;
	struct pollfd events[SUBJECTS_MAX + 2]; /* inotify, the mount table, and the processes */
	size_t n_events;
	bool is_unwatched; /* Some changes cause no event. */
};

static struct stat state_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st : (struct stat){ 0 };
}

static bool has_changed(const struct subject *subject)
{
	const struct stat *first = &subject->first;
	struct stat now;

	if (!subject->path)
		return kill(subject->pid, 0) < 0;
	now = state_of(subject->path);
	return now.st_dev != first->st_dev || now.st_ino != first->st_ino ||
	       now.st_size != first->st_size || now.st_ctim.tv_sec != first->st_ctim.tv_sec ||
	       now.st_ctim.tv_nsec != first->st_ctim.tv_nsec;
}

static void add_event(struct waiter *waiter, int fd, short kind)
{
	waiter->events[waiter->n_events++] = (struct pollfd){ .fd = fd, .events = kind };
	waiter->is_unwatched |= fd < 0;
}

/* A time in the future is from before the clock was set back. */
static bool is_recent(const struct stat *st, int64_t since_s)
{
	return st->st_ctime >= since_s - TIME_SLACK_S &&
	       st->st_ctime <= clock_now_s() + TIME_SLACK_S;
}

/* Returns false if the script may have missed a change of the file since @since_s. */
static bool add_file(struct waiter *waiter, const char *path, int64_t since_s)
{
	const int inotify = waiter->events[0].fd;
	struct subject *file = &waiter->subjects[waiter->n_subjects++];
	struct stat folder_state;
	struct path folder;

	snprintf(folder.s, sizeof(folder.s), "%.*s/", (int)(strrchr(path, '/') - path), path);
	waiter->is_unwatched |= inotify_add_watch(inotify, folder.s, CHANGES) < 0;
	inotify_add_watch(inotify, path, CHANGES); /* It can be a link into another folder. */
	*file = (struct subject){ .path = path, .first = state_of(path) };
	folder_state = state_of(folder.s);
	return !is_recent(&file->first, since_s) && !is_recent(&folder_state, since_s);
}

static void add_process(struct waiter *waiter, pid_t pid)
{
	waiter->subjects[waiter->n_subjects++] = (struct subject){ .pid = pid };
	add_event(waiter, (int)syscall(SYS_pidfd_open, pid, 0), POLLIN);
}

/* Sleeps until the next event, and returns whether the script has to look. */
static bool has_news(struct waiter *waiter)
{
	char events[4096];

	for (size_t i = 0; i < waiter->n_subjects; i++)
		if (has_changed(&waiter->subjects[i]))
			return true;
	if (poll(waiter->events, waiter->n_events,
		 waiter->is_unwatched ? UNWATCHED_RECHECK_MS : RECHECK_MS) < 0)
		return true;
	for (size_t i = 2; i < waiter->n_events; i++)
		if (waiter->events[i].revents)
			return true;
	return waiter->events[0].revents && read(waiter->events[0].fd, events, sizeof(events)) < 0;
}

void kubo_waiter_run(int n, char **arguments)
{
	struct waiter waiter = { .n_subjects = 0 };
	bool is_quiet = n > 2 && n - 2 <= SUBJECTS_MAX;
	const int64_t since_s = is_quiet ? strtoll(arguments[1], NULL, 10) : 0;

	prctl(PR_SET_NAME, KUBO_WAITER_PROGRAM);
	add_event(&waiter, inotify_init1(IN_CLOEXEC), POLLIN);
	add_event(&waiter, open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC), POLLPRI);
	for (int i = 2; is_quiet && i < n; i++)
		if (strchr(arguments[i], '/'))
			is_quiet = add_file(&waiter, arguments[i], since_s);
		else
			add_process(&waiter, (pid_t)strtol(arguments[i], NULL, 10));
	while (is_quiet)
		is_quiet = !has_news(&waiter);
	for (size_t i = 0; i < waiter.n_events; i++)
		if (waiter.events[i].fd >= 0)
			close(waiter.events[i].fd);
}
