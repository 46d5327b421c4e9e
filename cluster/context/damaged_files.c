#include "cluster/context/damaged_files.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster/context/context.h"
#include "types/problem.h"
#include "util/array.h"
#include "util/path.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define SUFFIX ".damaged"

/* The files whose loss needs the user's attention. The peer learns the content of all others again.
 */
static const struct loss {
	const char *name;
	const char *advice;
} losses[] = {
	{ "copies", "Check the numbers in status/copies, also the default, and set them again" },
	{ "daily-archives", "Daily backups may have stopped: check archive/daily, and write the "
			    "missing paths to it again" },
	{ "dismissed", "Dismissed problems can be reported again: dismiss them once more" },
	{ "joining", "The peer does not know who has invited it: if it does not join its cluster, "
		     "start it with --bootstrap and the address of a member" },
	{ "kubo-id", "The Kubo that answers now counts as the one with this peer's content: check "
		     "that it is the right one" },
	{ "kubo-network",
	  "Check whether Kubo is private or public, and set the mode that you want again" },
	{ "last-save", "The time of the last backup, and any known damage of an archive, are "
		       "forgotten: make a backup, and check the archive" },
	{ "maintenance", "If no other member remembers them, repeat your last commands in "
			 "peers/maintenance and peers/remove" },
	{ "membership", "If this peer was joining a cluster, check the names of its folders in "
			"files/" },
	{ "namings", "A folder that was renamed while this peer was off may not have inherited its "
		     "choice: check status/keep" },
};

struct damaged_file {
	const struct loss *loss;
	struct path path;
};

struct damaged_files {
	struct buf list; /* struct damaged_file, ordered by path */
	atomic_bool is_due;
};

/* Returns the row of the file whose name is the first @n bytes of @name, or NULL. */
static const struct loss *find_loss(const char *name, size_t n)
{
	for (size_t i = 0; i < ARRAY_LEN(losses); i++)
		if (strlen(losses[i].name) == n && memcmp(losses[i].name, name, n) == 0)
			return &losses[i];
	return NULL;
}

/* ---- setting a file aside ---- */

/* Even an empty `seen` says that the peer has been in a cluster, and `joining` that it joins one.
 */
static bool must_exist(const char *name)
{
	return strcmp(name, "seen") == 0 || strcmp(name, "joining") == 0;
}

static int find_free_name(const char *folder, const char *name, struct path *ret)
{
	struct stat st;

	snprintf(ret->s, sizeof(ret->s), "%s/%s" SUFFIX, folder, name);
	for (unsigned number = 2; lstat(ret->s, &st) == 0; number++)
		snprintf(ret->s, sizeof(ret->s), "%s/%s" SUFFIX ".%u", folder, name, number);
	return errno == ENOENT ? 0 : -errno;
}

static int replace(const char *folder, const char *name, const struct buf *valid,
		   struct path *ret_kept)
{
	const struct path path = path_in(folder, name);
	const size_t n_valid = valid ? valid->len : 0;
	int r = find_free_name(folder, name, ret_kept);

	if (r < 0)
		return r;
	if (rename(path.s, ret_kept->s) < 0)
		return -errno;
	if (n_valid == 0 && !must_exist(name))
		return 0;
	r = path_write_atomic(path.s, n_valid > 0 ? (const void *)valid->data : "", n_valid, 0600,
			      NULL);
	/* The next start needs the valid part, so the damaged file gets its name back. */
	if (r < 0 && rename(ret_kept->s, path.s) == 0)
		return r;
	return 0;
}

void damaged_files_set_aside(struct state_folder folder, const char *name, const char *reason,
			     const struct buf *valid)
{
	const struct loss *loss = find_loss(name, strlen(name));
	const char *advice = loss ? loss->advice : "No action is needed";
	const char *rest = valid && valid->len > 0 ? "with its valid part" : "without it";
	const struct path path = path_in(folder.path, name);
	struct path kept;
	const int r = folder.is_read_only ? -EROFS : replace(folder.path, name, valid, &kept);

	if (r == 0)
		log_warn("cannot use %s: %s. The file is kept as %s, and the peer continues %s. %s",
			 path.s, reason, kept.s, rest, advice);
	else if (folder.is_read_only)
		log_warn("cannot use %s: %s; continuing %s", path.s, reason, rest);
	else
		log_warn("cannot use %s: %s. The peer continues %s, and could not set the file "
			 "aside (%s): copy it now if you want to repair it. %s",
			 path.s, reason, rest, strerror(-r), advice);
}

/* ---- the problem ---- */

struct listing {
	const char *folder;
	struct buf found; /* struct damaged_file */
};

static int note_entry(void *arg, int folder_fd, const char *name)
{
	struct listing *listing = arg;
	const char *suffix = strstr(name, SUFFIX);
	const struct loss *loss = suffix ? find_loss(name, (size_t)(suffix - name)) : NULL;
	struct damaged_file file = { .loss = loss };

	if (!loss)
		return 0;
	file.path = path_in(listing->folder, name);
	return buf_append(&listing->found, &file, sizeof(file));
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp(((const struct damaged_file *)a)->path.s,
		      ((const struct damaged_file *)b)->path.s);
}

/* Fills the empty listing.found from both folders, which can be the same. Returns 0 or -errno. */
static int list_files(const struct cluster_options *opt, struct listing *listing)
{
	int r;

	listing->folder = opt->data_folder;
	r = path_list(listing->folder, note_entry, listing);
	listing->folder = opt->config_folder;
	if (r == 0 && listing->folder && strcmp(listing->folder, opt->data_folder) != 0)
		r = path_list(listing->folder, note_entry, listing);
	if (listing->found.len > 0)
		qsort(listing->found.data, listing->found.len / sizeof(struct damaged_file),
		      sizeof(struct damaged_file), compare_paths);
	return r;
}

void damaged_files_tick(struct cluster *cluster)
{
	struct damaged_files *files = cluster->damaged_files;
	struct listing listing = { .found = BUF_INIT(0) };

	if (!atomic_exchange(&files->is_due, false) && files->list.len == 0)
		return;
	if (list_files(&cluster->opt, &listing) < 0) {
		atomic_store(&files->is_due, true);
		buf_deinit(&listing.found);
		return;
	}
	pthread_mutex_lock(&cluster->lock);
	buf_deinit(&files->list);
	files->list = listing.found;
	pthread_mutex_unlock(&cluster->lock);
}

void damaged_files_note_change(struct cluster *cluster)
{
	if (cluster->damaged_files)
		atomic_store(&cluster->damaged_files->is_due, true);
}

void damaged_files_problems(struct cluster *cluster, struct problems *problems)
{
	const struct damaged_files *files = cluster->damaged_files;
	const struct damaged_file *all;

	if (!files)
		return;
	pthread_mutex_lock(&cluster->lock);
	all = (const void *)files->list.data;
	for (size_t i = 0; i < files->list.len / sizeof(*all); i++)
		problems_add(problems, PROBLEM_STATE_FILE_DAMAGED,
			     fact_text("file", all[i].loss->name), fact_text("path", all[i].path.s),
			     fact_text("advice", all[i].loss->advice));
	pthread_mutex_unlock(&cluster->lock);
}

int damaged_files_new(struct cluster *cluster)
{
	cluster->damaged_files = calloc(1, sizeof(*cluster->damaged_files));
	if (!cluster->damaged_files)
		return -ENOMEM;
	atomic_init(&cluster->damaged_files->is_due, true);
	return 0;
}

void damaged_files_free(struct cluster *cluster)
{
	if (cluster->damaged_files)
		buf_deinit(&cluster->damaged_files->list);
	free(cluster->damaged_files);
}
