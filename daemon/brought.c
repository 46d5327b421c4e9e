#include "daemon/brought.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/newcomer.h"
#include "cluster/pins/change.h"
#include "cluster/safety/complete.h"
#include "folders/joining/newcomer_steps.h"
#include "store/export.h"
#include "util/container.h"
#include "util/path.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#define PARTIAL_DUMP NEWCOMER_PINS_FILE ".tmp"
#define COMPLETE_DUMP NEWCOMER_PINS_FILE ".new"
#define PART_BYTES (64u << 10) /* The pins in so many bytes of the dump are one request. */
#define CHECK_MS 100
#define RETRY_MS 5000

/* ---- before the peer joins ---- */

static int rename_durably(const char *folder, const char *from, const char *to)
{
	return rename(path_in(folder, from).s, path_in(folder, to).s) < 0 ? -errno
									  : path_fsync_dir(folder);
}

static int write_dump(struct store *store, const char *folder)
{
	const int fd = path_open_new(path_in(folder, PARTIAL_DUMP).s, O_WRONLY, 0600);
	struct store_txn *txn;
	int r = fd < 0 ? fd : store_read(store, &txn);

	if (r == 0) {
		r = export_write(txn, fd, NULL);
		store_read_end(txn);
	}
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	if (fd >= 0)
		close(fd);
	return r < 0 ? r : rename_durably(folder, PARTIAL_DUMP, COMPLETE_DUMP);
}

/* Returns 1 if the file of the pins is empty, 0 if it is missing or has content, or -errno. */
static int is_dump_empty(const char *folder)
{
	struct stat st;

	if (stat(path_in(folder, NEWCOMER_PINS_FILE).s, &st) < 0)
		return path_error_is_failure(-errno) ? -errno : 0;
	return st.st_size == 0;
}

int brought_set_aside(const struct raft_node_options *peer, struct err *e)
{
	const char *folder = peer->config_folder;
	int r = is_dump_empty(folder);

	if (r <= 0)
		return r < 0 ? err_sys(e, r, "%s/" NEWCOMER_PINS_FILE, folder) : 0;
	r = path_find(folder, COMPLETE_DUMP);
	if (r == 0)
		r = write_dump(peer->store, folder);
	if (r < 0)
		return err_sys(e, r, "cannot write the pins of this peer to %s/" PARTIAL_DUMP,
			       folder);
	r = raft_node_start_over(peer, e);
	if (r < 0)
		return r;
	/* This store has no pinset any more. */
	if (unlink(path_in(folder, CLUSTER_STORE_ID).s) < 0 && errno != ENOENT)
		return err_sys(e, -errno, "cannot remove %s/" CLUSTER_STORE_ID, folder);
	r = rename_durably(folder, COMPLETE_DUMP, NEWCOMER_PINS_FILE);
	if (r == 0)
		r = is_dump_empty(folder);
	if (r == 1)
		r = unlink(path_in(folder, NEWCOMER_PINS_FILE).s) < 0 ? -errno
								      : path_fsync_dir(folder);
	return r < 0 ? err_sys(e, r, "%s/" NEWCOMER_PINS_FILE, folder) : 0;
}

/* ---- afterwards ---- */

static struct path dump_path(const struct brought *brought)
{
	return path_in(cluster_options(brought->cluster)->config_folder, NEWCOMER_PINS_FILE);
}

static void clear_items(struct brought *brought)
{
	struct cluster_item *items = (void *)brought->items.data;

	for (size_t i = 0; i < brought->items.len / sizeof(*items); i++)
		pin_deinit(&items[i].pin);
	buf_deinit(&brought->items);
}

static int take_pin(void *arg, const struct pin *pin, struct err *e)
{
	struct brought *brought = arg;
	struct cluster_item item = { .as_it_was = true };
	int r;

	pin_init(&item.pin);
	r = pin_copy(&item.pin, pin);
	if (r == 0)
		r = newcomer_fit_pin(brought->folders, &item.pin);
	if (r > 0) {
		r = buf_append(&brought->items, &item, sizeof(item));
		if (r == 0)
			return 0;
	}
	pin_deinit(&item.pin);
	return r < 0 ? err_sys(e, r, "%s", cid_text(&pin->cid).s) : 0;
}

static void on_timer(uv_timer_t *timer);

/* Pins that the cluster has are left out, so the next attempt can begin with the first one. */
static void retry(struct brought *brought, const struct err *why)
{
	if (!brought->has_failed)
		log_warn("cannot add the pins in %s to the cluster: %s; retrying",
			 dump_path(brought).s, why->msg);
	brought->has_failed = true;
	brought->offset = 0;
	clear_items(brought);
	pin_reader_deinit(&brought->reader);
	pin_reader_init(&brought->reader, "batch");
	uv_timer_start(&brought->timer, on_timer, RETRY_MS, 0);
}

static void on_added(struct cluster_request *rq, int status)
{
	struct brought *brought = rq->arg;

	if (brought->is_running && status < 0)
		retry(brought, &rq->error);
	else if (brought->is_running)
		uv_timer_start(&brought->timer, on_timer, 0, 0);
	cluster_request_free(rq);
}

static int post_items(struct brought *brought, struct err *e)
{
	struct cluster_item *items = (void *)brought->items.data;
	const size_t n = brought->items.len / sizeof(*items);
	struct cluster_request *rq = cluster_change_new(n);

	if (!rq)
		return err_sys(e, -ENOMEM, "a part of the dump");
	for (size_t i = 0; i < n; i++) {
		pin_deinit(&rq->items[i].pin);
		rq->items[i] = items[i];
	}
	buf_reset(&brought->items);
	rq->who = (struct cluster_who){ .uid = getuid(), .pid = getpid(), .program = "pinfs" };
	rq->done = on_added;
	rq->arg = brought;
	cluster_post(brought->cluster, rq);
	return 0;
}

/* A dump ends with a newline, so the reader has reported all pins when the file ends. */
static int add_part(struct brought *brought, struct err *e)
{
	char part[PART_BYTES];
	const ssize_t n = pread(brought->fd, part, sizeof(part), (off_t)brought->offset);
	int r;

	if (n < 0 || (n == 0 && unlink(dump_path(brought).s) < 0 && errno != ENOENT))
		return err_sys(e, -errno, "the dump");
	if (n == 0) {
		brought->is_pending = false;
		return 0;
	}
	brought->offset += (uint64_t)n;
	r = pin_reader_feed(&brought->reader, part, (size_t)n, take_pin, brought, e);
	if (r < 0)
		return r;
	return brought->items.len > 0 ? post_items(brought, e)
				      : uv_timer_start(&brought->timer, on_timer, 1, 0);
}

static void on_timer(uv_timer_t *timer)
{
	struct brought *brought = container_of(timer, struct brought, timer);
	const enum newcomer_state state = newcomer_state(brought->cluster);
	struct err e = { 0 };

	if (state == NEWCOMER_ALONE || newcomer_is_joining(state) ||
	    !cluster_caught_up(brought->cluster))
		uv_timer_start(timer, on_timer, CHECK_MS, 0);
	else if (add_part(brought, &e) < 0)
		retry(brought, &e);
}

int brought_start(struct brought *brought, struct cluster *cluster, struct folders *folders,
		  struct err *e)
{
	brought->cluster = cluster;
	brought->folders = folders;
	brought->fd = open(dump_path(brought).s, O_RDONLY | O_CLOEXEC);
	if (brought->fd < 0)
		return errno == ENOENT ? 0 : err_sys(e, -errno, "%s", dump_path(brought).s);
	brought->is_running = brought->is_pending = true;
	pin_reader_init(&brought->reader, "batch");
	uv_timer_init(cluster_options(cluster)->loop, &brought->timer);
	return uv_timer_start(&brought->timer, on_timer, CHECK_MS, 0);
}

void brought_stop(struct brought *brought)
{
	if (!brought->is_running)
		return;
	brought->is_running = false;
	uv_close((uv_handle_t *)&brought->timer, NULL);
	clear_items(brought);
	pin_reader_deinit(&brought->reader);
	close(brought->fd);
}
