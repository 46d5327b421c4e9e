/*
 * state/export: the dump, generated while it is read. Each open file shows one consistent state.
 * And reading of state/import: the last accepted dump, byte for byte and with its time, as long as
 * that is the pinset, so that programs can compare it with the file that they wrote; after a change
 * of pins, the same as state/export.
 *
 * Normal path: a lookup opens a view of the store (struct dump), OPEN takes that view, and READ
 * renders the next piece. The kernel reads ahead, so that this happens while the reader is busy.
 *
 * An open view prevents LMDB from reusing the pages that were freed since. A dump that is idle
 * or read slowly is therefore copied to an unnamed file, from which it is read from then on. If
 * the disk is full, up to MEMORY_MAX is copied to memory instead; if that fails too and the
 * store needs its pages, the view is closed and readers get -ENOSPC.
 *
 * A program that copies the tree gets the same dump as state/import, behind the option merge: such
 * a copy may be written back at any time, and must not remove the pins made since.
 */
#include "fs/ops/export.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "cluster/import/import.h"
#include "fs/revision.h"
#include "fs/text.h"
#include "store/export.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "fs"
#include "util/log.h"

#define EXPORTS_MAX 64 /* open revisions at once */
#define IDLE_MS 5000
#define RETRY_MS 60000 /* until the next attempt after a failure, such as a full disk */
/* bytes of a dump that may be copied to memory if the disk is full */
#define MEMORY_MAX (32u << 20)
#define CHUNK_BYTES (1u << 20)
#define COPIERS_MAX 256 /* programs that are remembered */

static const char merge_option[] = "{\"import\":{\"method\":\"merge\"}}\n";

/*
 * One revision of the file. All programs that have it open share a view of the store, or the
 * file that replaced it. FUSE thread, except for what the lock protects.
 */
struct dump {
	struct list link; /* in export_set.dumps, under the lock of the set */
	atomic_int refs;
	uint64_t node;
	uint64_t head; /* bytes of merge_option at the start */
	uint64_t size;
	int64_t mtime_ns;

	pthread_mutex_t lock;   /* protects the members below */
	unsigned files;         /* number of open files; changed by the FUSE thread only */
	struct store_txn *view; /* NULL: read from fd */
	struct export *cursor;  /* read position in the view; NULL before the first read */
	int fd;
	int64_t read_ms;
};

struct export_set {
	struct fs *fs;
	const char *folder; /* folder of the unnamed files */
	uv_work_t work;
	struct dump *moving; /* loop's thread: the dump that is being copied */
	int moving_status;
	int64_t retry_ms;
	struct store_keeper keeper;
	atomic_bool stopping;
	pthread_mutex_t lock; /* protects dumps */
	struct list dumps;
	/* Thread groups of the programs that have listed state/, a ring. */
	pid_t copiers[COPIERS_MAX];
	size_t n_copiers;
};

/* ---- programs that copy the tree ---- */

/* The caller's place in the ring, or NULL. */
static pid_t *copier(struct call *call)
{
	struct export_set *set = call->fs->exports;

	for (size_t i = 0; i < set->n_copiers && i < COPIERS_MAX; i++)
		if (set->copiers[i] == call_group(call))
			return &set->copiers[i];
	return NULL;
}

void export_note_copier(struct call *call)
{
	struct export_set *set = call->fs->exports;

	if (!copier(call))
		set->copiers[set->n_copiers++ % COPIERS_MAX] = call_group(call);
}

void export_forget_copier(struct call *call)
{
	pid_t *p = copier(call);

	if (p)
		*p = -1;
}

/* ---- revisions ---- */

/* To be called under the dump's lock. */
static void end_view(struct dump *dump)
{
	export_free(dump->cursor);
	dump->cursor = NULL;
	if (dump->view)
		store_read_end(dump->view);
	dump->view = NULL;
}

static void dump_unref(struct dump *dump)
{
	if (atomic_fetch_sub(&dump->refs, 1) > 1)
		return;
	end_view(dump);
	if (dump->fd >= 0)
		close(dump->fd);
	pthread_mutex_destroy(&dump->lock);
	free(dump);
}

/* False: the loop has closed the view, because the revision was not opened for too long. */
static bool has_content(struct dump *dump)
{
	bool ret;

	pthread_mutex_lock(&dump->lock);
	ret = dump->view || dump->fd >= 0;
	pthread_mutex_unlock(&dump->lock);
	return ret;
}

/* Only this thread changes the list. */
static struct dump *dump_find(struct export_set *set, uint64_t node)
{
	list_each_entry (struct dump, dump, &set->dumps, link)
		if (dump->node == node && has_content(dump))
			return dump;
	return NULL;
}

/* A copy in progress notices that the view is closed. */
static void dump_drop(struct export_set *set, struct dump *dump)
{
	pthread_mutex_lock(&set->lock);
	list_del(&dump->link);
	pthread_mutex_unlock(&set->lock);
	pthread_mutex_lock(&dump->lock);
	end_view(dump);
	pthread_mutex_unlock(&dump->lock);
	dump_unref(dump);
}

void export_forget(struct fs *fs)
{
	list_each_entry_safe (struct dump, dump, &fs->exports->dumps, link)
		dump_drop(fs->exports, dump);
}

/* Drops revisions that no program has open or was told of a moment ago, and then unopened ones
 * until fewer than EXPORTS_MAX are left. Returns how many are left. */
static unsigned drop_unused(struct fs *fs)
{
	struct export_set *set = fs->exports;
	int64_t now = clock_mono_ms();
	unsigned left = 0;

	list_each_entry_safe (struct dump, dump, &set->dumps, link) {
		if (dump->files == 0 && !last_seen_keeps(&fs->last_seen, dump->node, now))
			dump_drop(set, dump);
		else
			left++;
	}
	list_each_entry_safe (struct dump, dump, &set->dumps, link) {
		if (left < EXPORTS_MAX)
			break;
		if (dump->files > 0)
			continue;
		dump_drop(set, dump);
		left--;
	}
	return left;
}

/* What a file shows at present. */
struct source {
	uint64_t node;
	bool merges; /* behind merge_option */
	int fd;      /* the accepted dump; or -1: the pins */
	struct stat disk;
};

static struct source source_of(struct call *call, enum fixed fixed, const struct store_info *info)
{
	struct cluster *cluster = call->fs->cluster;
	struct source src = { .merges = fixed == FIXED_IMPORT && copier(call), .fd = -1 };
	uint64_t parts[6] = { info->revision, src.merges };

	/* never 0, which means no revision */
	src.node = node_with_revision(fixed_id(fixed), info->revision % NODE_CONTENT_MASK + 1);
	if (fixed != FIXED_IMPORT)
		return src;
	if (!src.merges && cluster_import_is_state(cluster, info))
		src.fd = cluster_import_file(cluster);
	if (src.fd >= 0 && fstat(src.fd, &src.disk) == 0) {
		/* a new revision when its time is set */
		parts[2] = src.disk.st_ino;
		parts[3] = (uint64_t)src.disk.st_size;
		parts[4] = (uint64_t)clock_ns_of(src.disk.st_mtim.tv_sec, src.disk.st_mtim.tv_nsec);
		parts[5] = (uint64_t)clock_ns_of(src.disk.st_ctim.tv_sec, src.disk.st_ctim.tv_nsec);
	}
	src.node = revision_node(fixed_id(fixed), parts, sizeof(parts));
	return src;
}

/* Creates the revision. It takes over the descriptor, or the view of the call. */
static struct dump *dump_new(struct call *call, struct source *src)
{
	struct export_set *set = call->fs->exports;
	struct dump *dump = calloc(1, sizeof(*dump));

	if (!dump)
		return NULL;
	dump->node = src->node;
	dump->fd = src->fd;
	dump->read_ms = clock_mono_ms();
	src->fd = -1;
	if (dump->fd >= 0) {
		dump->size = (uint64_t)src->disk.st_size;
		dump->mtime_ns = clock_ns_of(src->disk.st_mtim.tv_sec, src->disk.st_mtim.tv_nsec);
	} else {
		dump->view = call->txn;
		call->txn = NULL;
		dump->size = store_info(dump->view)->export_bytes;
		dump->head = src->merges && dump->size > 0 ? sizeof(merge_option) - 1 : 0;
		dump->size += dump->head;
		dump->mtime_ns = store_info(dump->view)->changed_ns;
	}
	atomic_init(&dump->refs, 1);
	pthread_mutex_init(&dump->lock, NULL);
	pthread_mutex_lock(&set->lock);
	list_add_tail(&set->dumps, &dump->link);
	pthread_mutex_unlock(&set->lock);
	return dump;
}

/* Finds the present revision of the file, or creates it. */
static int dump_present(struct call *call, enum fixed fixed, struct dump **ret)
{
	const struct store_info *info = call_info(call);
	struct source src;
	int r = 0;

	if (!info)
		return -EMFILE;
	src = source_of(call, fixed, info);
	*ret = dump_find(call->fs->exports, src.node);
	if (!*ret && drop_unused(call->fs) >= EXPORTS_MAX)
		r = call_refuse(
		    call, -EBUSY,
		    "too many revisions of the dump are open: the limit is %d; close some first",
		    EXPORTS_MAX);
	else if (!*ret)
		*ret = dump_new(call, &src);
	if (src.fd >= 0)
		close(src.fd);
	return *ret || r < 0 ? r : -ENOMEM;
}

/* ---- the file ---- */

/* A lookup retains the view whose size it returns, so that this revision can be opened. */
static int attr_export(struct call *call, uint64_t ino, struct stat *st)
{
	struct dump *dump = node_is_revision(ino) ? dump_find(call->fs->exports, ino) : NULL;
	int r = dump ? 0 : dump_present(call, fixed_of(ino), &dump);

	if (r == 0 && node_is_revision(ino) && dump->node != ino)
		r = -ESTALE;
	if (r < 0)
		return r;
	pthread_mutex_lock(&dump->lock);
	dump->read_ms = clock_mono_ms();
	pthread_mutex_unlock(&dump->lock);
	node_stat(call->fs, ino, fixed_files[fixed_of(ino)].class, dump->size, dump->mtime_ns, st);
	call->node = dump->node;
	return 0;
}

static int open_export(struct call *call, uint64_t ino, struct handle *handle)
{
	struct dump *dump = dump_find(call->fs->exports, ino);
	struct stat st;
	int r = 0;

	if (!dump) /* dropped, but possibly still the present revision */
		r = attr_export(call, ino, &st);
	if (r == 0 && !dump)
		dump = dump_find(call->fs->exports, ino);
	if (!dump)
		return r < 0 ? r : -ESTALE;
	pthread_mutex_lock(&dump->lock);
	if (dump->view || dump->fd >= 0) {
		dump->files++;
		handle->dump = dump;
	}
	pthread_mutex_unlock(&dump->lock);
	return handle->dump ? 0 : -ESTALE;
}

/* To be called under the dump's lock, like the next one. */
static ssize_t read_view(struct dump *dump, void *out, size_t n, uint64_t off)
{
	ssize_t r = dump->cursor ? 0 : export_new(dump->view, &dump->cursor), more;

	if (r == 0)
		r = export_read(dump->cursor, off, out, n);
	if (r <= 0 || (size_t)r == n)
		return r;
	/* If an error has made the result short, the next read returns it. */
	more = export_read(dump->cursor, off + (size_t)r, (char *)out + r, n - (size_t)r);
	if (more < 0)
		return more == -EUCLEAN ? more : r;
	return r + more;
}

static ssize_t read_source(struct dump *dump, void *out, size_t n, uint64_t off)
{
	ssize_t r;

	if (dump->view)
		return read_view(dump, out, n, off);
	if (dump->fd < 0) /* the view was closed because the disk was full */
		return -ENOSPC;
	r = pread(dump->fd, out, n, (off_t)off);
	return r < 0 ? -errno : r;
}

/* The kernel takes a short answer for the end of the file: the error of the rest would be lost. */
static ssize_t read_dump(struct dump *dump, void *out, size_t n, uint64_t off)
{
	uint64_t head = off < dump->head ? dump->head - off : 0;
	ssize_t r = 0;

	if (head > n)
		head = n;
	memcpy(out, &merge_option[head > 0 ? off : 0], head);
	if (n > head)
		r = read_source(dump, (char *)out + head, n - head, off + head - dump->head);
	if (r >= 0)
		r += (ssize_t)head;
	return r >= 0 && (size_t)r < n && off + (uint64_t)r < dump->size ? -EIO : r;
}

static ssize_t read_export(struct call *call, struct handle *handle, void *out, size_t n,
			   uint64_t off)
{
	ssize_t r;

	pthread_mutex_lock(&handle->dump->lock);
	handle->dump->read_ms = clock_mono_ms();
	r = read_dump(handle->dump, out, n, off);
	pthread_mutex_unlock(&handle->dump->lock);
	if (r == -EUCLEAN)
		return call_refuse(
		    call, -EIO,
		    "the dump is incomplete, because a pin in the store is damaged. pinfs repairs "
		    "it: read the dump again, and see health/problems");
	return r;
}

static void release_export(struct handle *handle)
{
	struct dump *dump = handle->dump;

	if (!dump)
		return;
	pthread_mutex_lock(&dump->lock);
	dump->files--;
	pthread_mutex_unlock(&dump->lock);
	handle->dump = NULL;
	if (dump->files == 0)
		drop_unused(handle->fs);
}

const struct node_ops ops_export = {
	.lists_pins = true,
	.attr = attr_export,
	.open = open_export,
	.read = read_export,
	.release = release_export,
};

/* ---- copying a dump to a file; worker thread ---- */

/* The lock is released between pieces for readers. -ECANCELED: the view was closed. */
static ssize_t copy_piece(struct dump *dump, uint64_t off, void *out)
{
	ssize_t n = -ECANCELED;

	pthread_mutex_lock(&dump->lock);
	if (dump->view)
		n = read_view(dump, out, CHUNK_BYTES, off);
	pthread_mutex_unlock(&dump->lock);
	return n;
}

static int copy_dump(struct export_set *set, struct dump *dump, int fd)
{
	char *piece = malloc(CHUNK_BYTES);
	ssize_t n = piece ? 1 : -ENOMEM;
	uint64_t off = 0;
	int r = 0;

	while (n > 0 && r == 0) {
		n = atomic_load(&set->stopping) ? -ECANCELED : copy_piece(dump, off, piece);
		if (n > 0)
			r = path_write_all(fd, piece, (size_t)n);
		if (n > 0)
			off += (uint64_t)n;
	}
	free(piece);
	return r < 0 ? r : (int)n;
}

/* Copies the dump to @fd, which it takes over, and reads from there afterwards. */
static int copy_to_file(struct export_set *set, struct dump *dump, int fd)
{
	int r = fd < 0 ? fd : copy_dump(set, dump, fd);

	pthread_mutex_lock(&dump->lock);
	if (r == 0 && dump->view) {
		end_view(dump);
		dump->fd = fd;
		fd = -1;
	}
	pthread_mutex_unlock(&dump->lock);
	if (fd >= 0)
		close(fd);
	return r;
}

static void move_work(uv_work_t *work)
{
	struct export_set *set = container_of(work, struct export_set, work);
	struct dump *dump = set->moving;
	int r = copy_to_file(set, dump, path_unnamed(set->folder)), fd;

	if (r < 0 && r != -ECANCELED && dump->size <= MEMORY_MAX) {
		fd = memfd_create("export", MFD_CLOEXEC);
		r = copy_to_file(set, dump, fd < 0 ? -errno : fd);
	}
	set->moving_status = r;
}

/* ---- loop's thread ---- */

static void move_after(uv_work_t *work, int cancelled)
{
	struct export_set *set = container_of(work, struct export_set, work);
	int r = cancelled ? -ECANCELED : set->moving_status;

	if (r < 0 && r != -ECANCELED) {
		log_warn("cannot copy an open dump to a temporary file: %s; the store grows until "
			 "the dump is closed",
			 strerror(-r));
		set->retry_ms = clock_mono_ms() + RETRY_MS;
	}
	dump_unref(set->moving);
	set->moving = NULL;
}

/* Whether the dump has to be copied. If the disk is full and dumps cannot be copied, changes are
 * more important than readers. */
static bool blocks_store(struct dump *dump, int64_t now, bool can_copy)
{
	bool blocks = false;

	pthread_mutex_lock(&dump->lock);
	if ((dump->files == 0 && now - dump->read_ms > 2 * LAST_SEEN_MS) ||
	    (dump->view && !can_copy && store_need(dump->view) == STORE_NEED_NOW))
		end_view(dump);
	if (dump->view && now - dump->read_ms >= IDLE_MS)
		blocks = store_commits_since(dump->view) > 0;
	else if (dump->view)
		blocks = store_need(dump->view) != STORE_NEED_NONE;
	pthread_mutex_unlock(&dump->lock);
	return blocks && can_copy;
}

static struct dump *find_blocking_dump(struct export_set *set)
{
	int64_t now = clock_mono_ms();
	struct dump *found = NULL;

	pthread_mutex_lock(&set->lock);
	list_each_entry (struct dump, dump, &set->dumps, link) {
		if (blocks_store(dump, now, now >= set->retry_ms)) {
			atomic_fetch_add(&dump->refs, 1);
			found = dump;
			break;
		}
	}
	pthread_mutex_unlock(&set->lock);
	return found;
}

void export_check(struct export_set *set)
{
	uv_loop_t *loop = cluster_options(set->fs->cluster)->loop;

	listing_close_idle(set->fs, clock_mono_ms());
	if (set->moving)
		return;
	set->moving = find_blocking_dump(set);
	if (set->moving && uv_queue_work(loop, &set->work, move_work, move_after) < 0)
		move_after(&set->work, -ECANCELED);
}

static void release_views(struct store_keeper *k)
{
	export_check(container_of(k, struct export_set, keeper));
}

struct export_set *export_set_new(const char *folder)
{
	struct export_set *set = calloc(1, sizeof(*set));

	if (!set)
		return NULL;
	set->folder = folder;
	list_init(&set->dumps);
	pthread_mutex_init(&set->lock, NULL);
	return set;
}

void export_set_start(struct fs *fs)
{
	struct export_set *set = fs->exports;

	set->fs = fs;
	set->keeper.release = release_views;
	store_keeper_add(fs->store, &set->keeper);
}

void export_set_stop(struct export_set *set)
{
	atomic_store(&set->stopping, true);
	store_keeper_del(&set->keeper);
}

void export_set_free(struct export_set *set)
{
	if (!set)
		return;
	pthread_mutex_destroy(&set->lock);
	free(set);
}
