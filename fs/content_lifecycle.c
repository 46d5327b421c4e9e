/* Starts and stops content/ with the mount, and passes events of the peer to it. Loop thread. */
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "content/content.h"
#include "content/leases.h"
#include "folders/versions/versions.h"
#include "fs/internal.h"
#include "fs/notifier.h"
#include "util/clock.h"

/* How long a shutdown waits for changes to be stored. Its other steps need the rest of its ten
 * seconds. */
#define FLUSH_MS 4000

static void expire_names(void *arg, const struct lease_notice *notices, size_t n)
{
	const struct fs *fs = arg;

	for (size_t i = 0; i < n; i++)
		notifier_expire_name(fs->notifier, node_id(KIND_CONTENT, notices[i].folder),
				     notices[i].name);
	notifier_flush(fs->notifier);
}

int fs_start_files(struct fs *fs, struct content **ret, struct err *e)
{
	const struct cluster_options *opt = cluster_options(fs->cluster);
	struct content_options content = { .store = fs->store, .expire_names = expire_names };
	int r;

	if (opt->kubo) {
		content.kubo = opt->kubo_config;
	} else {
		content.offline.data_folder = opt->data_folder;
		content.offline.config_folder = opt->config_folder;
	}
	if (opt->kubo && !fs->opt.read_only)
		content.data_folder = opt->data_folder;
	files_cluster(fs, &content.cluster);
	r = content_new(&content, &fs->content, e);
	if (r == 0)
		*ret = fs->content;
	return r;
}

/* Passes the current problems of files/ to cluster/, which caches them so that health/problems and
 * the metrics never wait for content/. Also checks the open files, and starts the merges that are
 * due. */
void files_tick(struct fs *fs)
{
	struct buf problems = BUF_INIT(0);
	int names = content_problems(fs->content, &problems);

	if (names >= 0)
		versions_set_unstored(fs->cluster, (uint64_t)names, &problems);
	buf_deinit(&problems);
	content_check_open_files(fs->content);
	if (!atomic_load(&fs->frozen))
		content_start_merges(fs->content);
}

bool fs_flush(struct fs *fs)
{
	if (fs->running && !store_broken(fs->store) && clock_mono_ms() < fs->frozen_ms + FLUSH_MS &&
	    (!content_flush(fs->content, fs->frozen_ms) || versions_are_being_shared(fs->cluster)))
		return false;
	atomic_store(&fs->flushed, true);
	return true;
}

void files_note_pinset(struct fs *fs)
{
	content_note_pinset(fs->content);
	content_hold_open_files(fs->content);
}

void files_end_waits(struct fs *fs)
{
	content_stop(fs->content);
}

void files_stop(struct fs *fs)
{
	content_free(fs->content);
	fs->content = NULL;
}
