/* The life cycle of the layer, and the hooks through which the peer drives its modules. */
#include "folders/folders.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/cluster.h"
#include "cluster/links/exposure.h"
#include "cluster/links/privacy.h"
#include "cluster/report.h"
#include "content/content.h"
#include "content/sync.h"
#include "folders/callbacks.h"
#include "folders/copies/folder_choices.h"
#include "folders/copies/folder_copies.h"
#include "folders/copies/last_copy.h"
#include "folders/copies/unshared.h"
#include "folders/import/import_folders.h"
#include "folders/internal.h"
#include "folders/joining/newcomer_steps.h"
#include "folders/merging/mergers.h"
#include "folders/merging/splits.h"
#include "folders/safe.h"
#include "folders/versions/sweep.h"
#include "folders/versions/versions.h"
#include "folders/waits.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/memory_limit.h"
#include "util/timer.h"

/* A count of space waits so long for changes to be stored. */
#define STORE_MS timer_ms("count_changes", 10000)

/* How long a shutdown waits for changes to be stored. Its other steps need the rest of its ten
 * seconds. */
#define DRAIN_MS 4000

/* ---- problems ---- */

void folders_set_unstored(struct folders *folders, uint64_t names, const struct problems *problems)
{
	atomic_store(&folders->unstored, names);
	pthread_mutex_lock(&folders->lock);
	problems_deinit(&folders->unstored_problems);
	problems_append(&folders->unstored_problems, problems);
	pthread_mutex_unlock(&folders->lock);
}

static bool has_folders(struct folders *folders)
{
	struct store_txn *txn;
	bool found;

	if (store_read(folders->cluster->opt.store, &txn) < 0)
		return false;
	found = folders_are_in(folders, txn);
	store_read_end(txn);
	return found;
}

/* In a private cluster, the problem kubo_without_key has the cause. */
static void report_exposure(struct folders *folders, struct problems *problems)
{
	if (exposure_verdict(folders->cluster) == PRIVACY_EXPOSED &&
	    !privacy_is_private(folders->cluster) && has_folders(folders))
		problems_add(problems, PROBLEM_FILES_EXPOSED);
}

void folders_report(struct folders *folders, struct problems *problems)
{
	struct content *content = folders_content(folders);

	if (content)
		content_offline_problems(content, problems);
	pthread_mutex_lock(&folders->lock);
	problems_append(problems, &folders->unstored_problems);
	pthread_mutex_unlock(&folders->lock);
	sweep_problems(folders, problems);
	last_copy_problems(folders, problems);
	folder_choices_problems(folders, problems);
	splits_problems(folders, problems);
	report_exposure(folders, problems);
	cluster_report(folders->cluster, problems);
}

/* ---- the modules ---- */

/* Checks the open files, and caches the problems of the tree, so that health/problems and the
 * metrics never wait for content/. */
static void tree_tick(struct folders *folders)
{
	struct problems problems = { .n = 0 };
	int names;

	if (!folders->content || folders->is_frozen)
		return;
	names = content_problems(folders->content, &problems);
	if (names >= 0)
		folders_set_unstored(folders, (uint64_t)names, &problems);
	problems_deinit(&problems);
	content_check_open_files(folders->content);
	content_renew_reserve(folders->content);
}

static const struct module {
	int (*new)(struct folders *folders);
	void (*tick)(struct folders *folders);  /* Runs every second until the peer closes. */
	void (*abort)(struct folders *folders); /* Cancels running work when the peer closes. */
	void (*free)(struct folders *folders);
} modules[] = {
	{ newcomer_steps_new, newcomer_steps_tick, newcomer_steps_abort, newcomer_steps_free },
	/* last_copy_tick must run before sweep_tick starts the next pass. */
	{ last_copy_new, last_copy_tick, NULL, last_copy_free },
	{ sweep_new, sweep_tick, sweep_abort, sweep_free },
	{ folder_copies_new, folder_copies_tick, NULL, folder_copies_free },
	{ splits_new, splits_tick, NULL, splits_free },
	{ waits_new, NULL, NULL, waits_free },
	{ unshared_new, unshared_tick, NULL, unshared_free },
	{ safe_new, safe_tick, NULL, safe_free },
	{ NULL, tree_tick, NULL, NULL },
	{ mergers_new, mergers_tick, NULL, mergers_free },
};

/* ---- the hooks ---- */

static void on_tick(void *folders)
{
	for (size_t i = 0; i < ARRAY_LEN(modules); i++)
		if (modules[i].tick)
			modules[i].tick(folders);
}

static void on_abort(void *folders)
{
	for (size_t i = 0; i < ARRAY_LEN(modules); i++)
		if (modules[i].abort)
			modules[i].abort(folders);
}

static void tell_tree_of_change(void *arg)
{
	struct folders *folders = arg;

	if (!folders->content)
		return;
	content_note_pinset(folders->content);
	content_hold_open_files(folders->content);
}

static void on_pin_changed(void *folders, uint64_t serial, bool removed)
{
	sweep_note_pin(folders, serial, removed);
	if (removed)
		last_copy_tick(folders);
	tell_tree_of_change(folders);
}

static void on_holes_changed(void *arg)
{
	struct folders *folders = arg;

	mergers_note_holes(folders);
	if (folders->content)
		content_note_holes(folders->content);
}

static void on_connected(void *folders)
{
	newcomer_note_connected(folders);
}

static int add_to_ping(void *folders, json_t *ping)
{
	return folder_copies_add_to_ping(folders, ping);
}

static void on_ping(void *folders, const struct metric *ping)
{
	folder_copies_note_ping(folders, ping);
}

static void count_names(void *arg, const struct store_txn *txn, uint64_t *ret_unstored,
			uint64_t *ret_unshared)
{
	struct folders *folders = arg;

	*ret_unstored = atomic_load(&folders->unstored);
	*ret_unshared = unshared_count(txn);
}

static bool is_resending(void *arg)
{
	const struct folders *folders = arg;

	return folders->content && content_is_resending(folders->content);
}

static bool store_changes(void *arg, const atomic_bool *stop)
{
	struct content *content = folders_content(arg);
	struct buf unstored = BUF_INIT(0);
	const bool is_stored =
	    !content ||
	    (sync_store_all(content, STORE_MS, stop, &unstored) == 0 && unstored.len == 0);

	buf_deinit(&unstored);
	return is_stored;
}

static void set_hooks(struct folders *folders)
{
	const struct cluster_hooks hooks = { .tick = on_tick,
					     .abort = on_abort,
					     .pin_changed = on_pin_changed,
					     .all_changed = tell_tree_of_change,
					     .holes_changed = on_holes_changed,
					     .connected = on_connected,
					     .add_to_ping = add_to_ping,
					     .ping = on_ping,
					     .counts = count_names,
					     .store_changes = store_changes,
					     .is_resending = is_resending,
					     .silence_days = folders->versions_days,
					     .retain_start = versions_retain_start,
					     .retain_pin = versions_retain_pin,
					     .import_new = import_folders_new,
					     .import_pin = import_folders_note_pin,
					     .import_start = import_folders_start,
					     .import_keep = import_folders_keep,
					     .import_forget = import_folders_forget,
					     .import_free = import_folders_free,
					     .arg = folders };

	cluster_set_hooks(folders->cluster, &hooks);
}

/* ---- the life cycle ---- */

int folders_new(const struct folders_options *opt, struct folders **ret, struct err *e)
{
	struct folders *folders = calloc(1, sizeof(*folders));

	if (!folders)
		return err_sys(e, -ENOMEM, "could not start the peer");
	folders->cluster = opt->cluster;
	folders->versions_days = opt->versions_days;
	folders->keeps_records = opt->keeps_records;
	folders->merge = opt->merge;
	pthread_mutex_init(&folders->lock, NULL);
	for (size_t i = 0; i < ARRAY_LEN(modules); i++) {
		const int r = modules[i].new ? modules[i].new(folders) : 0;

		if (r < 0) {
			folders_free(folders);
			return err_sys(e, r, "could not start the peer");
		}
	}
	set_hooks(folders);
	*ret = folders;
	return 0;
}

static void expire_names(void *arg, const struct lease_notice *notices, size_t n)
{
	const struct folders *folders = arg;

	folders->mount.expire_names(folders->mount.arg, notices, n);
}

int folders_start(struct folders *folders, const struct folders_mount *mount, struct err *e)
{
	const struct cluster_options *opt = &folders->cluster->opt;
	struct content_options content = { .store = opt->store,
					   .memory = memory_limit(),
					   .cluster = callbacks_for_content(folders),
					   .expire_names = expire_names };
	int r;

	folders->mount = *mount;
	if (opt->kubo) {
		folders->kubo_config = cluster_fetching_config(folders->cluster);
		content.kubo = &folders->kubo_config;
	} else {
		content.offline.data_folder = opt->data_folder;
		content.offline.config_folder = opt->config_folder;
	}
	if (opt->kubo && !mount->read_only)
		content.data_folder = opt->data_folder;
	r = content_new(&content, &folders->content, e);
	if (r == 0 && opt->kubo && (content_is_used(folders->content) || has_folders(folders)))
		exposure_note_files(folders->cluster);
	return r;
}

struct content *folders_content(const struct folders *folders)
{
	return folders->content;
}

void folders_freeze(struct folders *folders, bool drains)
{
	folders->is_frozen = true;
	folders->drains = drains;
	folders->frozen_ms = clock_mono_ms();
}

bool folders_drain(struct folders *folders)
{
	const bool may_wait = folders->drains && !store_broken(folders->cluster->opt.store) &&
			      clock_mono_ms() < folders->frozen_ms + DRAIN_MS;

	if (may_wait && (!content_drain(folders->content, folders->frozen_ms) ||
			 unshared_are_being_fetched(folders)))
		return false;
	atomic_store(&folders->is_drained, true);
	return true;
}

void folders_end_waits(struct folders *folders)
{
	content_stop(folders->content);
}

void folders_stop(struct folders *folders)
{
	mergers_join(folders);
	content_free(folders->content);
	folders->content = NULL;
}

void folders_free(struct folders *folders)
{
	if (!folders)
		return;
	for (size_t i = 0; i < ARRAY_LEN(modules); i++)
		if (modules[i].free)
			modules[i].free(folders);
	problems_deinit(&folders->unstored_problems);
	pthread_mutex_destroy(&folders->lock);
	free(folders);
}
