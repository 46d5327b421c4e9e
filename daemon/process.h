/*
 * Process-wide services: the SIGBUS handler, libuv's thread pool, trimming of the heap, and
 * notifications to systemd. Call these functions on the main thread, which runs the event loop.
 */
#pragma once

#include <stdbool.h>
#include <uv.h>

#include "util/err.h"

/* Installs a SIGBUS handler that logs which memory-mapped file has failed, and exits. The kernel
 * sends SIGBUS if such a file (data.mdb, or a store of ipfs-cluster-service) is truncated or its
 * disk fails, or if a write to one finds no space. Call this function before opening a store. */
void process_explain_bus_errors(void);

/* Checks that enough threads can be created, and starts libuv's thread pool. Without the check,
 * libuv would abort at a limit on threads or address space. @job is storage for the empty job that
 * starts the pool, and must stay valid until the loop has run. Returns 0, -EAGAIN if the limits are
 * too low, or another -errno. */
int process_start_pool(uv_loop_t *loop, uv_work_t *job, struct err *e);

/* The number of newly freed bytes at which process_return_memory returns pages to the kernel. */
#define PROCESS_SPARE_BYTES (16u << 20)
/* Returns free heap pages to the kernel if at least PROCESS_SPARE_BYTES were freed since it last
 * did so. Call it periodically, because malloc does not return free blocks that lie between used
 * ones. After a flood of connections, such free blocks can make up most of the heap. */
void process_return_memory(void);

/* A message for process_notify that extends systemd's start timeout to one hour. Verifying the data
 * file or importing the pins of ipfs-cluster-service can exceed the default of 90 s. */
#define PROCESS_STARTS "EXTEND_TIMEOUT_USEC=3600000000"
/* Sends @state, such as "READY=1", to systemd with sd_notify. Does nothing without systemd. */
void process_notify(const char *state);

/* Returns true if standard error is connected to journald. */
bool process_logs_to_journal(void);

struct fs;
struct store;

/* Updates the line that `systemctl status` shows, such as "ready, 1234 pins, 2 problems", if it has
 * changed. */
void process_notify_status(struct fs *fs, struct store *store);
