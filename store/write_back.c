#include "store/write_back.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "store/internal.h"

#define PAUSE_MS 1 /* LMDB writes about a megabyte in this time. */

struct write_back {
	int data_fd;
	int ended_fd; /* This eventfd becomes readable after the commit. */
};

/* The call must not wait for the pages: it would then take a write error away from LMDB's sync. */
static void *run(void *arg)
{
	const struct write_back *back = arg;
	struct pollfd ended = { .fd = back->ended_fd, .events = POLLIN };

	pthread_setname_np(pthread_self(), "write-back");
	while (poll(&ended, 1, PAUSE_MS) == 0)
		if (sync_file_range(back->data_fd, 0, 0, SYNC_FILE_RANGE_WRITE) < 0)
			break;
	return NULL;
}

int write_back_commit(struct store_txn *txn)
{
	struct write_back back = { .ended_fd = eventfd(0, EFD_CLOEXEC) };
	pthread_t thread;
	/* Without the thread, the commit is only slower. */
	const bool has_thread = back.ended_fd >= 0 &&
				mdb_env_get_fd(txn->store->env, &back.data_fd) == 0 &&
				pthread_create(&thread, NULL, run, &back) == 0;
	const int r = store_commit(txn);

	if (has_thread) {
		eventfd_write(back.ended_fd, 1);
		pthread_join(thread, NULL);
	}
	if (back.ended_fd >= 0)
		close(back.ended_fd);
	return r;
}
