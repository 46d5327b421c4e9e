#include "ipfs/walk/subtrees.h"

#include <errno.h>

#include "types/hash.h"
#include "util/clock.h"

#define LOG_AREA "kubo"
#include "util/log.h"

void subtrees_init(struct subtrees *subtrees, const char *folder, uint64_t salt)
{
	const int64_t now_ns = clock_now_ns();

	memset(subtrees, 0, sizeof(*subtrees));
	pthread_mutex_init(&subtrees->lock, NULL);
	subtrees->file.folder = folder;
	subtrees->salt = subtrees->file.salt = salt;
	/* The numbers begin at random, because the file names the covers of earlier processes. */
	subtrees->last_cover = hash_short(&now_ns, sizeof(now_ns)) / 2;
}

void subtrees_deinit(struct subtrees *subtrees)
{
	if (subtrees->file_epoch != atomic_load(&subtrees->epoch))
		subtree_file_clear(&subtrees->file);
	subtree_file_close(&subtrees->file);
	pthread_mutex_destroy(&subtrees->lock);
}

/* ---- entries ---- */

struct subtrees_epoch subtrees_epoch(const struct subtrees *subtrees)
{
	return (struct subtrees_epoch){ atomic_load(&subtrees->epoch), subtrees->salt };
}

void subtrees_forget(struct subtrees *subtrees)
{
	atomic_fetch_add(&subtrees->epoch, 1);
	atomic_store(&subtrees->has_failed, false);
	subtrees_end_covers(subtrees, NULL);
}

void subtrees_renew(struct subtrees *subtrees, uint64_t salt)
{
	subtrees->salt = salt;
	subtrees_forget(subtrees);
}

/* A scrub finds damage in blocks without an entry, and so does not lose its work. */
void subtrees_note_damage(struct subtrees *subtrees, bool had_entry)
{
	if (had_entry || subtrees_have_failed(subtrees))
		subtrees_forget(subtrees);
	else
		subtrees_end_covers(subtrees, NULL);
}

bool subtrees_have_failed(const struct subtrees *subtrees)
{
	return atomic_load(&subtrees->has_failed);
}

/* Takes the lock, and empties the file if it is from an earlier epoch. Returns 0, -ENOENT if @epoch
 * has ended, or an error of the file. */
static int lock_file(struct subtrees *subtrees, struct subtrees_epoch epoch)
{
	int r;

	pthread_mutex_lock(&subtrees->lock);
	if (epoch.number != atomic_load(&subtrees->epoch))
		return -ENOENT;
	if (epoch.number == subtrees->file_epoch)
		return 0;
	r = subtree_file_clear(&subtrees->file);
	if (r < 0)
		return r;
	subtrees->file_epoch = epoch.number;
	subtrees->file.salt = epoch.salt;
	return 0;
}

/* Releases the lock after a use of the file with the result @r. */
static void unlock_file(struct subtrees *subtrees, int r)
{
	if (r < 0 && r != -ENOENT && !atomic_exchange(&subtrees->has_failed, true))
		log_warn(
		    "could not remember the checked blocks in %s: %s; checks and scrubs may read "
		    "shared blocks several times",
		    subtrees->file.folder, strerror(-r));
	pthread_mutex_unlock(&subtrees->lock);
}

bool subtrees_get(struct subtrees *subtrees, struct subtrees_epoch epoch,
		  struct subtree_entry *entry)
{
	int r = lock_file(subtrees, epoch);

	if (r == 0)
		r = subtree_file_get(&subtrees->file, entry);
	unlock_file(subtrees, r);
	return r == 0;
}

void subtrees_put(struct subtrees *subtrees, struct subtrees_epoch epoch,
		  const struct subtree_entry *entry)
{
	int r = lock_file(subtrees, epoch);

	if (r == 0)
		r = subtree_file_put(&subtrees->file, entry);
	unlock_file(subtrees, r);
}

/* ---- covers ---- */

uint64_t subtrees_begin_cover(struct subtrees *subtrees, const struct cid *root)
{
	const uint64_t number = ++subtrees->last_cover;
	struct subtrees_cover *cover = &subtrees->covers[number % SUBTREES_COVERS_MAX];

	if (root->len > SUBTREES_ROOT_MAX)
		return 0;
	*cover = (struct subtrees_cover){ .number = number, .root_len = root->len };
	memcpy(cover->root, root->bytes, root->len);
	return number;
}

struct subtrees_cover *subtrees_find_cover(struct subtrees *subtrees, uint64_t number)
{
	struct subtrees_cover *cover = &subtrees->covers[number % SUBTREES_COVERS_MAX];

	return number != 0 && cover->number == number ? cover : NULL;
}

void subtrees_end_covers(struct subtrees *subtrees, const struct cid *root)
{
	for (size_t i = 0; i < SUBTREES_COVERS_MAX; i++) {
		struct subtrees_cover *cover = &subtrees->covers[i];

		if (cover->number != 0 &&
		    (!root || (cover->root_len == root->len &&
			       memcmp(cover->root, root->bytes, root->len) == 0)))
			cover->number = 0;
	}
}

uint64_t subtrees_moment(struct subtrees *subtrees)
{
	return ++subtrees->last_moment;
}
