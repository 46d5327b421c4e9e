#include "tests/sim/world/system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"
#include "util/list.h"

#define DESCRIPTORS_MAX 16384

struct epoll {
	struct descriptor descriptor;
	struct list watched; /* struct slot */
};

/* What the simulation knows about one descriptor number. */
struct slot {
	struct descriptor *descriptor; /* NULL for a real descriptor */
	struct epoll *epoll;           /* the one instance that watches it, or NULL */
	struct list item;
	struct epoll_event interest;
};

static struct slot slots[DESCRIPTORS_MAX];
static int highest_fd;

static struct descriptor *find(int fd)
{
	return fd >= 0 && fd < DESCRIPTORS_MAX ? slots[fd].descriptor : NULL;
}

static void unwatch(struct slot *slot)
{
	if (slot->epoll)
		list_del(&slot->item);
	slot->epoll = NULL;
}

int descriptor_open(struct descriptor *descriptor, const struct descriptor_ops *ops)
{
	const int fd = open("/dev/null", O_RDWR | O_CLOEXEC);

	need(fd >= 0 && fd < DESCRIPTORS_MAX);
	*descriptor = (struct descriptor){ .ops = ops, .machine = fiber_machine(), .fd = fd };
	slots[fd] = (struct slot){ .descriptor = descriptor };
	if (fd > highest_fd)
		highest_fd = fd;
	return fd;
}

struct descriptor *descriptor_find(int fd, const struct descriptor_ops *ops)
{
	struct descriptor *descriptor = find(fd);

	return descriptor && descriptor->ops == ops ? descriptor : NULL;
}

void descriptor_notify(const struct descriptor *descriptor)
{
	if (find(descriptor->fd) == descriptor && slots[descriptor->fd].epoll)
		fibers_wake(slots[descriptor->fd].epoll);
}

void descriptors_notify_all(void)
{
	for (int fd = 0; fd <= highest_fd; fd++)
		if (slots[fd].epoll)
			fibers_wake(slots[fd].epoll);
}

void descriptors_close(const struct machine *machine)
{
	for (int fd = 0; fd <= highest_fd; fd++)
		if (slots[fd].descriptor && slots[fd].descriptor->machine == machine)
			close(fd);
}

ssize_t system_result(ssize_t result)
{
	if (result >= 0)
		return result;
	errno = (int)-result;
	return -1;
}

/* ---- calls on any descriptor ---- */

REPLACE("close", int replaced_close(int fd))
{
	struct descriptor *descriptor = find(fd);

	if (descriptor) {
		unwatch(&slots[fd]);
		slots[fd].descriptor = NULL;
		descriptor->ops->close(descriptor);
	}
	return (int)kernel(SYS_close, fd);
}

REPLACE("read", ssize_t replaced_read(int fd, void *to, size_t n))
{
	struct descriptor *descriptor = find(fd);

	if (!descriptor)
		return kernel(SYS_read, fd, (long)to, (long)n);
	return system_result(descriptor->ops->read(descriptor, to, n));
}

/* With _FORTIFY_SOURCE, the product calls this in place of some reads. */
WRAP("__read_chk", ssize_t fortified_read(int fd, void *to, size_t n, size_t room))
{
	need(n <= room);
	return replaced_read(fd, to, n);
}

REPLACE("writev", ssize_t replaced_writev(int fd, const struct iovec *parts, int n_parts))
{
	struct descriptor *descriptor = find(fd);

	if (!descriptor)
		return disk_write(fd, parts, n_parts, DISK_AT_POSITION);
	return system_result(descriptor->ops->write(descriptor, parts, n_parts));
}

REPLACE("write", ssize_t replaced_write(int fd, void *data, size_t n))
{
	return replaced_writev(fd, &(struct iovec){ data, n }, 1);
}

/* ---- eventfd ---- */

struct counter {
	struct descriptor descriptor;
	uint64_t value;
};

static ssize_t read_counter(struct descriptor *descriptor, void *to, size_t n)
{
	struct counter *counter = (struct counter *)descriptor;

	if (counter->value == 0)
		return -EAGAIN;
	memcpy(to, &counter->value, sizeof(counter->value));
	counter->value = 0;
	return sizeof(counter->value);
}

static ssize_t write_counter(struct descriptor *descriptor, const struct iovec *parts, int n_parts)
{
	uint64_t added;

	memcpy(&added, parts[0].iov_base, sizeof(added));
	((struct counter *)descriptor)->value += added;
	descriptor_notify(descriptor);
	return sizeof(added);
}

static int64_t counter_ready_at(const struct descriptor *descriptor, uint32_t events)
{
	return events == EPOLLOUT || ((const struct counter *)descriptor)->value > 0 ? 0 : NEVER;
}

static void free_counter(struct descriptor *descriptor)
{
	free(descriptor);
}

REPLACE("eventfd", int replaced_eventfd(unsigned value, int flags))
{
	static const struct descriptor_ops ops = { read_counter, write_counter, counter_ready_at,
						   free_counter };
	struct counter *counter = allocate(sizeof(*counter));

	counter->value = value;
	return descriptor_open(&counter->descriptor, &ops);
}

/* ---- epoll, level-triggered ---- */

static void free_epoll(struct descriptor *descriptor)
{
	struct epoll *epoll = (struct epoll *)descriptor;

	list_each_entry_safe (struct slot, slot, &epoll->watched, item)
		unwatch(slot);
	free(epoll);
}

static const struct descriptor_ops epoll_ops = { .close = free_epoll };

REPLACE("epoll_create1", int replaced_epoll_create(int flags))
{
	struct epoll *epoll = allocate(sizeof(*epoll));

	list_init(&epoll->watched);
	return descriptor_open(&epoll->descriptor, &epoll_ops);
}

/* The only real descriptor that libuv polls is its pipe for signals, which never has any. */
REPLACE("epoll_ctl",
	int replaced_epoll_ctl(int epoll_fd, int operation, int fd, struct epoll_event *interest))
{
	struct epoll *epoll = (struct epoll *)descriptor_find(epoll_fd, &epoll_ops);

	if (!find(fd))
		return 0;
	need(epoll && (!slots[fd].epoll || slots[fd].epoll == epoll));
	unwatch(&slots[fd]);
	if (operation != EPOLL_CTL_DEL) {
		slots[fd].epoll = epoll;
		slots[fd].interest = *interest;
		list_add_tail(&epoll->watched, &slots[fd].item);
	}
	return 0;
}

/* Returns the events that @slot has now, and lowers *@next to the time of a later one. */
static uint32_t poll_slot(const struct slot *slot, int64_t *next)
{
	static const uint32_t kinds[] = { EPOLLIN, EPOLLOUT };
	uint32_t events = 0;

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		int64_t time;

		if (!(slot->interest.events & kinds[i]))
			continue;
		time = slot->descriptor->ops->ready_at(slot->descriptor, kinds[i]);
		if (time <= time_running())
			events |= kinds[i];
		else if (time < *next)
			*next = time;
	}
	return events;
}

REPLACE("epoll_wait",
	int replaced_epoll_wait(int epoll_fd, struct epoll_event *ret, int max, int timeout_ms))
{
	const struct epoll *epoll = (struct epoll *)descriptor_find(epoll_fd, &epoll_ops);
	const int64_t deadline = timeout_ms < 0 ? NEVER : time_running() + timeout_ms * MILLISECOND;

	need(epoll);
	fiber_maybe_yield();
	for (;;) {
		int64_t next = deadline;
		int n = 0;

		list_each_entry (struct slot, slot, &epoll->watched, item) {
			const uint32_t events = poll_slot(slot, &next);

			if (events && n < max)
				ret[n++] = (struct epoll_event){ events, slot->interest.data };
		}
		if (n > 0 || time_running() >= deadline)
			return n;
		fiber_wait(epoll, next);
	}
}

REPLACE("epoll_pwait", int replaced_epoll_pwait(int epoll_fd, struct epoll_event *ret, int max,
						int timeout_ms, const sigset_t *signals))
{
	return replaced_epoll_wait(epoll_fd, ret, max, timeout_ms);
}
