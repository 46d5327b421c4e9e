/*
 * Tells the kernel that cached names have expired, through a child process: the notifier.
 *
 * For such a notice, the kernel waits for the lock of the folder, and not even SIGKILL ends that
 * wait. A program may hold the lock until its request is answered. So a thread of pinfs that sent
 * the notice would outlive a kill, and keep the connection open, while no thread answers any more.
 * The notifier survives pinfs instead, and fails all requests until its notice has returned.
 * Decision 0026 has the details, and fs.h declares the functions for main().
 *
 * Threads: one thread at a time may use a struct notifier. That thread must not answer requests.
 * Ownership: a struct notifier owns its process, and a descriptor of the connection.
 */
#pragma once

#include <stdint.h>
#include <sys/types.h>

struct notifier;

/* Creates a notifier for the connection @session_fd, whose mount has the device number @device (0
 * if it is unknown). The process starts with the first notifier_flush. Returns 0 or -errno. */
int notifier_new(int session_fd, dev_t device, struct notifier **ret);

/* Ends the process, waits for it, and frees @notifier, which may be NULL. */
void notifier_free(struct notifier *notifier);

/* Queues a notice that makes the kernel look up @name in the FUSE node @folder again before the
 * name is next used. Calls notifier_flush if the queue is full. Needs Linux 6.2. */
void notifier_expire_name(struct notifier *notifier, uint64_t folder, const char *name);

/* Starts the process if it does not run, and waits until the kernel has processed the queued
 * notices. Each of them waits for the running requests in its folder. */
void notifier_flush(struct notifier *notifier);
