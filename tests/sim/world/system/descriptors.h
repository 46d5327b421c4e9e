/*
 * The descriptors that the simulation implements itself: epoll, eventfd, and the sockets of
 * network.c. Each occupies the number of a real descriptor of /dev/null. Regular files are real,
 * and disk.c watches the writes to them.
 */
#pragma once

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "tests/sim/world/system/machine.h"

struct descriptor;

/* The operations of one kind of descriptor. They never block, and return -errno on failure. */
struct descriptor_ops {
	ssize_t (*read)(struct descriptor *descriptor, void *to, size_t n);
	ssize_t (*write)(struct descriptor *descriptor, const struct iovec *parts, int n_parts);
	/* Returns when the descriptor has one of @events (EPOLLIN, EPOLLOUT), as far as that is
	 * known now: a time that may have passed, or NEVER. */
	int64_t (*ready_at)(const struct descriptor *descriptor, uint32_t events);
	/* Frees the descriptor. */
	void (*close)(struct descriptor *descriptor);
};

/* The first member of the structure of each kind. */
struct descriptor {
	const struct descriptor_ops *ops;
	struct machine *machine;
	int fd;
};

/* Gives @descriptor a number, and returns that. It belongs to the running machine. */
int descriptor_open(struct descriptor *descriptor, const struct descriptor_ops *ops);

/* Returns the descriptor with the number @fd if it has these @ops, and otherwise NULL. */
struct descriptor *descriptor_find(int fd, const struct descriptor_ops *ops);

/* Tells the thread that polls @descriptor that the result of ready_at may have changed. */
void descriptor_notify(const struct descriptor *descriptor);

/* The same for all descriptors. */
void descriptors_notify_all(void);

/* Closes the simulated descriptors of @machine, as the end of its process does. */
void descriptors_close(const struct machine *machine);

/* Converts @result, a count or -errno, to the result of a system call, and sets errno. */
ssize_t system_result(ssize_t result);
