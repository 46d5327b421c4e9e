#include "fs/listing.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/internal.h"
#include "fs/ops/pins.h"
#include "util/clock.h"

#define IDLE_MS 2000 /* idle time after which the view of a listing is closed */
#define VIEWS_MAX 64 /* listings with a view, out of the READERS_MAX readers of the store */

struct listing {
	struct list link; /* FUSE thread */
	uint64_t folder;
	pid_t reader;              /* thread group; 0: outside of our PID namespace */
	struct timespec told;      /* the time of the folder that its reader knows; 0: none yet */
	struct list viewing;       /* in set.views while the listing has a view */
	struct store_txn *view;    /* the pinset when the listing began; NULL: closed */
	struct store_txn *present; /* the present pinset, during a request */
	uint64_t generation;       /* generation of the store that the cookies refer to */
	int64_t used_ms;           /* when it was opened or read */
	bool read;
};

void listing_set_init(struct listing_set *set)
{
	pthread_mutex_init(&set->lock, NULL);
	list_init(&set->list);
	list_init(&set->views);
}

/* Some shells keep the working folder open without reading it. */
static bool has_reader(const struct listing *listing)
{
	return listing->read || clock_mono_ms() - listing->used_ms < IDLE_MS;
}

static struct listing *listing_of(const struct fs *fs, uint64_t folder)
{
	list_each_entry (struct listing, listing, &fs->listings.list, link)
		if (listing->folder == folder && has_reader(listing))
			return listing;
	return NULL;
}

int listing_open(struct call *call, uint64_t folder, struct listing **ret)
{
	struct listing *other = listing_of(call->fs, folder), *listing;
	struct stat st;
	int r = other ? 0 : node_ops(folder)->attr(call, folder, &st);

	if (r < 0)
		return r;
	listing = calloc(1, sizeof(*listing));
	if (!listing)
		return -ENOMEM;
	list_init(&listing->viewing);
	listing->folder = folder;
	listing->reader = call_group(call);
	listing->used_ms = clock_mono_ms();
	listing->told = other ? other->told : st.st_mtim;
	list_add(&call->fs->listings.list, &listing->link);
	/* The kernel may have an earlier time: the reader must ask here. */
	fs_invalidate(call->fs, folder);
	*ret = listing;
	return 0;
}

void listing_keep_times(struct call *call, uint64_t folder, struct stat *st)
{
	list_each_entry (struct listing, listing, &call->fs->listings.list, link) {
		if (listing->folder == folder && has_reader(listing) &&
		    listing->reader == call_group(call)) {
			st->st_atim = st->st_ctim = st->st_mtim = listing->told;
			return;
		}
	}
}

bool listing_may_cache(const struct fs *fs, uint64_t folder, const struct stat *st)
{
	const struct listing *listing = listing_of(fs, folder);

	return !listing || (listing->told.tv_sec == st->st_mtim.tv_sec &&
			    listing->told.tv_nsec == st->st_mtim.tv_nsec);
}

static void close_view(struct listing_set *set, struct listing *listing)
{
	if (!listing->view)
		return;
	store_read_end(listing->view);
	listing->view = NULL;
	list_del(&listing->viewing);
	set->n_views--;
}

/* Opens a view for the listing, closing the least recently used one if there are too many.
 * Without a view the listing shows the present pinset. */
static void open_view(struct fs *fs, struct listing *listing)
{
	struct listing_set *set = &fs->listings;

	close_view(set, listing);
	if (set->n_views == VIEWS_MAX)
		close_view(set, container_of(set->views.next, struct listing, viewing));
	if (store_read(fs->store, &listing->view) < 0) {
		listing->view = NULL;
		return;
	}
	list_add_tail(&set->views, &listing->viewing);
	set->n_views++;
}

void listing_close(struct fs *fs, struct listing *listing)
{
	list_del(&listing->link);
	pthread_mutex_lock(&fs->listings.lock);
	close_view(&fs->listings, listing);
	pthread_mutex_unlock(&fs->listings.lock);
	free(listing);
}

int listing_begin(struct call *call, struct listing *listing, uint64_t off)
{
	int r = store_read(call->fs->store, &listing->present);

	if (r < 0) {
		listing->present = NULL;
		return call_refuse(call, r, "cannot read the pinset");
	}
	pthread_mutex_lock(&call->fs->listings.lock);
	if (off == 0)
		open_view(call->fs, listing);
	if (off == 0)
		listing->generation =
		    store_info(listing->view ? listing->view : listing->present)->generation;
	if (!listing->view && listing->generation != store_info(listing->present)->generation)
		return call_refuse(
		    call, -ESTALE,
		    "the pinset was replaced while this folder was being listed: list it again");
	call->txn = listing->view ? listing->view : listing->present;
	return 0;
}

void listing_end(struct call *call, struct listing *listing)
{
	if (!listing->present)
		return;
	call->txn = NULL;
	listing->used_ms = clock_mono_ms();
	listing->read = true;
	if (listing->view) { /* keep the list ordered by last use */
		list_del(&listing->viewing);
		list_add_tail(&call->fs->listings.views, &listing->viewing);
	}
	pthread_mutex_unlock(&call->fs->listings.lock);
	store_read_end(listing->present);
	listing->present = NULL;
}

bool listing_is_present(struct call *call, const struct listing *listing,
			const struct node_entry *entry)
{
	struct pin_row row;

	if (call->txn == listing->present || node_kind(entry->node) != KIND_PIN ||
	    store_info(call->txn)->revision == store_info(listing->present)->revision)
		return true;
	return pinset_row(listing->present, node_serial(entry->node), &row) == 0 &&
	       pin_row_node(&row) == entry->node;
}

void listing_forget(struct fs *fs)
{
	while (!list_empty(&fs->listings.list))
		listing_close(fs, container_of(fs->listings.list.next, struct listing, link));
}

void listing_close_idle(struct fs *fs, int64_t now_ms)
{
	struct listing_set *set = &fs->listings;

	if (pthread_mutex_trylock(&set->lock) != 0)
		return; /* a request is using the views right now */
	list_each_entry_safe (struct listing, listing, &set->views, viewing)
		if (now_ms - listing->used_ms > IDLE_MS ||
		    store_need(listing->view) != STORE_NEED_NONE)
			close_view(set, listing);
	pthread_mutex_unlock(&set->lock);
}
