#include "fs/notifier.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fs/caller.h"
#include "fs/fs.h"
#include "util/buf.h"
#include "util/path.h"

#define LOG_AREA "fs"
#include "util/log.h"

#define BATCH_BYTES (32 << 10)
#define EXPIRE_ONLY 1 /* FUSE_EXPIRE_ONLY, which headers before Linux 6.2 lack */
/* The short name of the process: this prefix, and the number of the connection. */
#define NAME_PREFIX "notices:"

/* The descriptors of the notifier process. */
#define SOCKET_FD STDIN_FILENO
#define DEVICE_FD STDOUT_FILENO

/* Notices in the kernel's format, one after the other. pinfs sends a batch as one message, and the
 * process answers with one byte when it has written all of them. */
struct batch {
	size_t len;
	char bytes[BATCH_BYTES];
};

struct notifier {
	/* A clone of the session's descriptor. With a mere duplicate, the requests that a killed
	 * pinfs had read would stay unanswered; the kernel ends them when their own one closes. */
	int device_fd;
	unsigned connection; /* the name of its folder in /sys/fs/fuse/connections */
	pid_t pid;           /* 0 if no process runs */
	int socket_fd;       /* valid while a process runs */
	bool has_warned;
	struct batch queue;
};

/* Writes each notice of @batch to the kernel. A notice fails if its name is not cached, or if the
 * mount has ended, and neither matters. */
static void write_notices(int device_fd, const struct batch *batch)
{
	struct fuse_out_header header;

	for (size_t at = 0; at < batch->len; at += header.len) {
		memcpy(&header, batch->bytes + at, sizeof(header));
		assert(header.len >= sizeof(header) && header.len <= batch->len - at);
		if (write(device_fd, batch->bytes + at, header.len) < 0 && errno != ENOENT)
			log_dbg("cannot tell the kernel that a name has expired: %s",
				strerror(errno));
	}
}

/* ---- the notifier process ---- */

/* Passes the batches of pinfs to the kernel, until pinfs has ended. */
static void *relay_batches(void *unused)
{
	static struct batch batch;
	ssize_t n;

	while ((n = recv(SOCKET_FD, batch.bytes, sizeof(batch.bytes), 0)) > 0) {
		batch.len = (size_t)n;
		write_notices(DEVICE_FD, &batch);
		send(SOCKET_FD, "", 1, MSG_NOSIGNAL);
	}
	return NULL;
}

/* Fails the next request as a dead mount does, and uses @space to read it. Returns false if no
 * request waits. */
static bool refuse_request(struct buf *space)
{
	struct fuse_out_header reply = { .len = sizeof(reply), .error = -ENOTCONN };

	/* The kernel demands room for the largest possible request. */
	while (read(DEVICE_FD, space->data, space->cap) < 0)
		if (errno != EINVAL || buf_reserve(space, space->cap + FUSE_MIN_READ_BUFFER) < 0)
			return false;
	reply.unique = ((const struct fuse_in_header *)(void *)space->data)->unique;
	/* ENOENT means that the request needs no answer. */
	return write(DEVICE_FD, &reply, sizeof(reply)) > 0 || errno == ENOENT;
}

void fs_run_notifier(const char *short_name)
{
	struct pollfd parent = { .fd = SOCKET_FD, .events = POLLRDHUP };
	struct pollfd device = { .fd = DEVICE_FD, .events = POLLIN };
	struct buf space = BUF_INIT(0);
	pthread_t relay;

	prctl(PR_SET_NAME, short_name);
	prctl(PR_SET_DUMPABLE, 0); /* The environment may contain the cluster's secret. */
	if (pthread_create(&relay, NULL, relay_batches, NULL) != 0)
		_exit(EXIT_FAILURE);
	while (poll(&parent, 1, -1) < 0)
		continue;
	/* pinfs has ended or is unmounting, so no other process answers requests. */
	do {
		if (!refuse_request(&space))
			poll(&device, 1, 1);
	} while (pthread_tryjoin_np(relay, NULL) == EBUSY);
	close(DEVICE_FD); /* ends the connection sooner than the exit would */
	_exit(EXIT_SUCCESS);
}

/* ---- starting and ending the process ---- */

/* Runs this program as the notifier process. It gets a session of its own and blocks all signals,
 * so that a signal for the process group of pinfs does not end it. Returns 0 or -errno. */
static int spawn(struct notifier *notifier, int socket_fd)
{
	char program[] = FS_NOTIFIER_PROGRAM, short_name[32];
	char *const argv[] = { program, short_name, NULL };
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t all;
	int r;

	snprintf(short_name, sizeof(short_name), NAME_PREFIX "%u", notifier->connection);
	sigfillset(&all);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &all);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&actions);
	r = posix_spawn_file_actions_adddup2(&actions, socket_fd, SOCKET_FD);
	if (r == 0)
		r = posix_spawn_file_actions_adddup2(&actions, notifier->device_fd, DEVICE_FD);
	if (r == 0)
		r = posix_spawn(&notifier->pid, "/proc/self/exe", &actions, &attributes, argv,
				environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attributes);
	return -r;
}

static int start_process(struct notifier *notifier)
{
	int ends[2], r;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	r = spawn(notifier, ends[1]);
	close(ends[1]);
	if (r < 0) {
		close(ends[0]);
		notifier->pid = 0;
		return r;
	}
	notifier->socket_fd = ends[0];
	return 0;
}

static void end_process(struct notifier *notifier)
{
	if (!notifier->pid)
		return;
	close(notifier->socket_fd);
	while (waitpid(notifier->pid, NULL, 0) < 0 && errno == EINTR)
		continue;
	notifier->pid = 0;
}

int notifier_new(int session_fd, dev_t device, struct notifier **ret)
{
	struct notifier *notifier = calloc(1, sizeof(*notifier));
	uint32_t original = (uint32_t)session_fd;

	if (!notifier)
		return -ENOMEM;
	notifier->connection = minor(device);
	notifier->device_fd = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
	if (notifier->device_fd < 0 ||
	    ioctl(notifier->device_fd, FUSE_DEV_IOC_CLONE, &original) < 0) {
		const int r = -errno;

		notifier_free(notifier);
		return r;
	}
	*ret = notifier;
	return 0;
}

void notifier_free(struct notifier *notifier)
{
	if (!notifier)
		return;
	end_process(notifier);
	if (notifier->device_fd >= 0)
		close(notifier->device_fd);
	free(notifier);
}

/* ---- sending ---- */

/* This builds the notice by hand, because libfuse can only write it to the session's descriptor. */
void notifier_expire_name(struct notifier *notifier, uint64_t folder, const char *name)
{
	const size_t name_bytes = strlen(name) + 1;
	const struct {
		struct fuse_out_header header;
		uint64_t folder;
		uint32_t name_len, flags;
	} notice = { .header = { .len = (uint32_t)(sizeof(notice) + name_bytes),
				 .error = FUSE_NOTIFY_INVAL_ENTRY },
		     .folder = folder,
		     .name_len = (uint32_t)(name_bytes - 1),
		     .flags = EXPIRE_ONLY };
	struct batch *queue = &notifier->queue;

	assert(notice.header.len <= sizeof(queue->bytes));
	if (notice.header.len > sizeof(queue->bytes) - queue->len)
		notifier_flush(notifier);
	memcpy(queue->bytes + queue->len, &notice, sizeof(notice));
	memcpy(queue->bytes + queue->len + sizeof(notice), name, name_bytes);
	queue->len += notice.header.len;
}

/* Passes the queue to the process, and waits for its answer. Starts the process if needed. Returns
 * 0, -EPIPE if the process has ended, or another -errno. */
static int hand_over(struct notifier *notifier)
{
	const struct batch *queue = &notifier->queue;
	const int r = notifier->pid ? 0 : start_process(notifier);
	char answer;
	ssize_t n;

	if (r < 0 || queue->len == 0)
		return r;
	do
		n = send(notifier->socket_fd, queue->bytes, queue->len, MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	if (n < 0 && errno != EPIPE && errno != ECONNRESET)
		return -errno;
	do
		n = recv(notifier->socket_fd, &answer, 1, 0);
	while (n < 0 && errno == EINTR);
	if (n == 1)
		return 0;
	end_process(notifier);
	return -EPIPE;
}

/* Without a process, this thread sends the notices: outdated files are worse than a possible hang
 * after a kill. */
void notifier_flush(struct notifier *notifier)
{
	int r = hand_over(notifier);

	if (r == -EPIPE)
		r = hand_over(notifier);
	if (r < 0 && !notifier->has_warned)
		log_warn("cannot run the helper process " FS_NOTIFIER_PROGRAM
			 ": %s. Until it runs, pinfs may hang if it is killed: check the limits on "
			 "processes and memory",
			 strerror(-r));
	if (r < 0)
		write_notices(notifier->device_fd, &notifier->queue);
	notifier->has_warned = r < 0;
	notifier->queue.len = 0;
}

/* ---- after a kill of both processes ---- */

/* Returns the connection of the process @pid, if that is a killed notifier of this user whose
 * second thread is still blocked. Returns 0 otherwise. */
static unsigned stuck_connection(pid_t pid)
{
	unsigned connection = 0, threads = 0, user = ~0u;
	char path[64], line[256], state = 0;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	file = fopen(path, "re");
	if (!file)
		return 0;
	if (fscanf(file, "Name: " NAME_PREFIX "%u", &connection) == 1) {
		while (fgets(line, sizeof(line), file)) {
			sscanf(line, "State: %c", &state);
			sscanf(line, "Uid: %u", &user);
			sscanf(line, "Threads: %u", &threads);
		}
	}
	fclose(file);
	return state == 'Z' && threads > 1 && user == getuid() ? connection : 0;
}

static void abort_connection(unsigned connection)
{
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/sys/fs/fuse/connections/%u/abort", connection);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd >= 0 && write(fd, "1", 1) == 1)
		log_warn("ended the hanging mount of a killed pinfs process");
	else
		log_warn("cannot end the hanging mount of a killed pinfs process: %s: %s. End the "
			 "programs that use that mount, or run umount -f on it as root",
			 path, strerror(errno));
	if (fd >= 0)
		close(fd);
}

/* A pinfs that runs answers the request for which its killed notifier waits. */
static bool has_running_parent(pid_t notifier)
{
	char program[32];

	caller_program(caller_parent(notifier), program, sizeof(program));
	return strcmp(program, "pinfs") == 0;
}

static int abort_if_stuck(void *unused, int folder, const char *name)
{
	const pid_t pid = (pid_t)strtol(name, NULL, 10);
	const unsigned connection = pid > 0 ? stuck_connection(pid) : 0;

	if (connection && !has_running_parent(pid))
		abort_connection(connection);
	return 0;
}

void fs_abort_hanging_mounts(void)
{
	path_list("/proc", abort_if_stuck, NULL); /* Without /proc, there is nothing to do. */
}
