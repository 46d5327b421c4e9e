#include "daemon/go_find.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "gostore/gostore.h"
#include "util/path.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#define UNREADABLE 1 /* a time that is older than that of any file */

static int64_t time_of(const struct stat *st)
{
	return st->st_mtim.tv_sec * INT64_C(1000000000) + st->st_mtim.tv_nsec;
}

static int note_time(void *arg, int folder, const char *name)
{
	int64_t *best = arg;
	struct stat st;

	if (fstatat(folder, name, &st, 0) < 0)
		return path_error_is_failure(-errno) ? -errno : 0;
	if (S_ISREG(st.st_mode) && time_of(&st) > *best)
		*best = time_of(&st);
	return 0;
}

/* In raft mode, pinfs 0.1 had files in the same folder, so only these two names count. */
static int read_raft_time(const char *folder, int64_t *ret)
{
	struct stat st;

	if (stat(path_in(folder, "raft.db").s, &st) < 0 &&
	    (errno != ENOENT || stat(path_in(folder, "snapshots").s, &st) < 0))
		return -errno;
	*ret = time_of(&st);
	return 0;
}

/* Returns the time of the last change of the store in @folder, or 0 if there is no store. */
static int64_t latest(const char *folder, bool is_raft)
{
	int64_t time = 0;
	const int r = is_raft ? read_raft_time(folder, &time) : path_list(folder, note_time, &time);

	if (path_error_is_failure(r))
		log_warn("cannot tell whether ipfs-cluster-service has changed %s: %s", folder,
			 strerror(-r));
	return r == 0 || path_error_is_absence(r) ? time : UNREADABLE;
}

/* Takes @folder, if it has a store. */
static bool add(struct go_found *found, char *folder, bool is_raft)
{
	int64_t time = folder ? latest(folder, is_raft) : 0;

	if (time == 0) {
		free(folder);
		return false;
	}
	found->v[found->n++] = (struct go_found_store){ folder, is_raft, time };
	return true;
}

/* The Go program opens the store whose section exists; the newest kind comes first. */
static void add_crdt(const struct config *config, struct go_found *found)
{
	static const char *const names[] = { "pebble", "badger3", "badger", "leveldb" };
	const json_t *sections = json_object_get(config->doc, "datastore"), *section;
	const size_t n = sizeof(names) / sizeof(names[0]);
	size_t configured = 0;

	for (size_t i = 0; i < n; i++)
		configured += json_object_get(sections, names[i]) != NULL;
	for (int named = 1; named >= 0; named--)
		for (size_t i = 0; i < n; i++) {
			const char *folder;

			section = json_object_get(sections, names[i]);
			if ((configured == 0 || section) != named)
				continue;
			folder = json_string_value(json_object_get(section, "folder"));
			if (add(found,
				config_resolve_folder(config,
						      folder && *folder ? folder : names[i]),
				false) &&
			    config->consensus == CONFIG_CRDT)
				found->named |= named;
		}
}

void go_find(const struct config *config, struct go_found *ret)
{
	*ret = (struct go_found){ 0 };
	if (config->consensus == CONFIG_CRDT)
		add_crdt(config, ret);
	if (add(ret, go_folder_raft(config), true) && config->consensus == CONFIG_RAFT)
		ret->named = true;
	if (config->consensus == CONFIG_RAFT)
		add_crdt(config, ret);
}

void go_found_clear(struct go_found *found)
{
	while (found->n > 0)
		free(found->v[--found->n].folder);
}
