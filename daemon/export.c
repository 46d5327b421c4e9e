/* Implements pinfs --export, which prints the pinset of a stopped peer. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/safety/complete.h"
#include "consensus/raft/storage/folder.h"
#include "daemon/daemon.h"
#include "daemon/go_raft.h"
#include "daemon/go_store.h"
#include "daemon/go_take.h"
#include "daemon/lockfile.h"
#include "daemon/spare.h"
#include "daemon/unstored.h"
#include "store/copy.h"
#include "store/export.h"
#include "store/pinset_check.h"
#include "store/restore.h"
#include "util/path.h"
#include "util/quote.h"

#define LOG_AREA "daemon"
#include "util/log.h"
#include "util/program.h"

static int print(const struct config *config, struct store *store, struct err *e)
{
	char *raft = go_raft_own_folder(config);
	const int r = raft ? export_write_repaired(store, path_in(config->folder, SPARE_FOLDER).s,
						   path_in(raft, FOLDER_DISK).s, STDOUT_FILENO)
			   : -ENOMEM;

	free(raft);
	if (r == -ENODATA)
		return err_set(
		    e, r,
		    "the dump lacks the damaged pins that are named above. It has all other pins");
	if (r == -EUCLEAN)
		return err_set(
		    e, r,
		    "the dump is incomplete, because %s/data.mdb has damaged pins. Start the peer, "
		    "which repairs them, or export its folder " SPARE_FOLDER,
		    store_folder(store));
	return r < 0 ? err_sys(e, r, "writing the dump") : 0;
}

/* ---- the store of pinfs ---- */

/* Returns whether @folder has a store. An inaccessible store counts, since it may have pins. */
static bool has_data(const char *folder)
{
	struct stat st;

	return stat(path_in(folder, "data.mdb").s, &st) == 0 ? st.st_size > 0
							     : errno != ENOENT && errno != ENOTDIR;
}

/* Returns the data folder of the last start, which follows the pinset's ID in CLUSTER_STORE_ID.
 * Returns NULL if it is unknown, or if it was inside a configuration folder, because @config_folder
 * may be a copy of that folder. The caller frees the result. */
static char *read_noted(const char *config_folder)
{
	struct buf text = BUF_INIT(0);
	char *folder = NULL, *name;

	if (path_read(path_in(config_folder, CLUSTER_STORE_ID).s, 2 * PATH_MAX, &text, NULL) == 0 &&
	    buf_terminate(&text) == 0)
		folder = strchr((char *)text.data, ' ');
	if (folder) {
		folder[strcspn(folder, "\n")] = '\0';
		folder = strdup(folder + 1);
	}
	buf_deinit(&text);
	name = folder ? strrchr(folder, '/') : NULL;
	if (name) {
		*name = '\0';
		if (path_has(folder, CONFIG_IDENTITY_FILE)) {
			free(folder);
			return NULL;
		}
		*name = '/';
	}
	return folder;
}

/* Returns -EBUSY if a process uses the store in @data. This detects a running peer that has another
 * configuration folder, or whose data folder was given as the argument. */
static int check_unused(const char *data, struct err *e)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd = open(path_in(data, "lock.mdb").s, O_RDONLY | O_CLOEXEC);
	bool used = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0)
		close(fd);
	return used ? err_set(e, -EBUSY, "%s is in use by process %ld", data, (long)lock.l_pid) : 0;
}

static bool is_empty(struct store *store)
{
	struct store_info info;

	return store_info_read(store, &info) == 0 && info.pins == 0;
}

/* Opens the store in @data, or its spare copy if the store is damaged. */
static int open_in(const struct config *config, const char *data, struct store **ret, struct err *e)
{
	struct store_options store_options = { .folder = data,
					       .map_size = config->store.map_size,
					       .max_readers = 1,
					       .read_only = true };
	struct spare spare = { 0 };
	int r = check_unused(data, e);

	if (r < 0)
		return r;
	r = spare_recover(&spare, config->folder, &store_options, e);
	if (spare.in_use)
		store_options.folder = spare.folder;
	if (r == 0)
		r = store_open_copy(&store_options, NULL, ret, e);
	if (r == -EBADMSG || (r == 0 && spare.in_use && is_empty(*ret)))
		r = err_set(e, -EBADMSG,
			    "%s/data.mdb is damaged, and there is no copy with its pins. "
			    "Dumps of them may be in %s/backups",
			    data, data);
	spare_deinit(&spare);
	return r;
}

/* Searches for the pinset and opens it. Leaves NULL in *ret if there is none. Two kinds of store
 * are skipped: a new one in a data folder whose disk is not mounted, and an empty one elsewhere
 * that is older than the first pins. @known is true if service.json says where the pinset is.
 * Otherwise the data folder of the last start is tried first, because the default folder can have
 * an older pinset. */
static int open_own(const struct config *config, bool known, struct store **ret, struct err *e)
{
	char *configured = config_resolve_folder(config, config->store.folder),
	     *noted = read_noted(config->folder);
	char *places[] = { known ? configured : noted, known ? noted : configured,
			   strdup(config->folder), path_join(config->folder, SPARE_FOLDER) };
	const size_t n = sizeof(places) / sizeof(places[0]);
	const char *found = NULL;
	size_t i = 0;
	int r = 0;

	for (; r == 0 && !found && i < n; i++) {
		if (!places[i] || !has_data(places[i]))
			continue;
		r = open_in(config, places[i], ret, e);
		if (r == 0 &&
		    !cluster_had_pins(config->folder, i > 0 && is_empty(*ret) ? NULL : *ret)) {
			found = places[i];
		} else if (r == 0) {
			store_close(*ret);
			*ret = NULL;
		}
	}
	if (found)
		unstored_log(found, *ret);
	else if (configured)
		unstored_log(configured, NULL);
	if (found && found == places[n - 1])
		log_warn("the pinset is missing; printing its copy in %s, which may lack the "
			 "changes of the last minutes, or of a day if its increments are lost",
			 found);
	else if (found && found == noted)
		log_warn("printing the pinset in %s", found);
	else if (found && found == places[1] && noted)
		log_warn("printing the pinset in %s: the data folder of the last start, %s, is "
			 "missing",
			 found, noted);
	for (i = 0; i < n; i++)
		free(places[i]);
	return r;
}

/* ---- the store of ipfs-cluster-service ---- */

static int take_and_print(const struct gostore *from, const struct config *config,
			  const char *folder, bool *ret_printed, struct err *e)
{
	const struct store_options store_options = { .folder = folder,
						     .map_size = config->store.map_size,
						     .max_readers = 8,
						     .temporary = true };
	struct store *store = NULL;
	struct mbox mbox;
	uv_loop_t loop;
	int r = uv_loop_init(&loop);

	if (r == 0)
		r = mbox_init(&mbox, &loop);
	if (r < 0)
		return err_sys(e, r, "cannot start the event loop");
	r = store_open(&store_options, &mbox, &store, e);
	if (r == 0 && pinset_check_start(store, path_in(config->folder, SPARE_FOLDER).s, NULL,
					 UINT64_MAX) < 0)
		r = err_sys(e, -ENOMEM, "checking the pinset");
	if (r == 0)
		r = go_take(from, store, e);
	*ret_printed = r >= 0;
	if (r >= 0)
		r = print(config, store, e);
	store_close(store);
	mbox_drain(&mbox);
	mbox_close(&mbox);
	uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
	return r;
}

/* Imports @store into a temporary copy of @own, as a start would, and prints the result. @own may
 * be NULL. *ret_printed stays false after a failure that precedes all output. */
static int print_taken(const struct options *options, const struct config *config,
		       const char *store, struct store *own, bool *ret_printed, struct err *e)
{
	const struct gostore from = { .folder = store,
				      .prefix = config->crdt.datastore_namespace,
				      .salvage = options->salvage };
	const char *place = getenv("TMPDIR");
	char folder[PATH_MAX];
	int r;

	snprintf(folder, sizeof(folder), "%s/pinfs-XXXXXX", place && *place ? place : "/var/tmp");
	if (!mkdtemp(folder))
		return err_sys(e, -errno, "%s (set TMPDIR to another folder)", folder);
	r = own ? store_copy(own, folder, e) : 0;
	if (r == 0)
		r = take_and_print(&from, config, folder, ret_printed, e);
	rmdir(folder);
	return r;
}

/* ---- choosing the store ---- */

/* Explains in @e why no pinset was found. @other is a store of ipfs-cluster-service that is older
 * than the missing pinset, or NULL. */
static int explain_nothing(const struct config *config, const struct err *damaged,
			   const char *other, struct err *e)
{
	char word[QUOTE_WORD_MAX / 2];

	if (access(path_in(config->folder, ".").s, R_OK | X_OK) < 0)
		return err_sys(e, -errno, "%s", config->folder);
	if (damaged->code)
		return err_set(e, -EINVAL,
			       "no pinset found, and %s. If that file names a data folder, run: "
			       "%s --export FOLDER",
			       damaged->msg, program_command());
	if (cluster_had_pins(config->folder, NULL))
		return err_set(e, -ENOENT,
			       "the pinset of %s is missing: mount the disk with its data folder, "
			       "or give that folder: %s --export FOLDER%s%s%s%s",
			       config->folder, program_command(), other ? ". Older pins: " : "",
			       other ? program_command() : "", other ? " --export " : "",
			       other ? quote_shell(other, word, sizeof(word)) : "");
	return err_set(e, -ENOENT,
		       "%s has no pinset: give the folder of a peer of pinfs or "
		       "ipfs-cluster-service, or a copy of it",
		       config->folder);
}

static void note_other(struct store *own, const char *other)
{
	char word[QUOTE_WORD_MAX];

	if (other && is_empty(own))
		log_warn("the pinset is empty, and %s, a store of ipfs-cluster-service, is not "
			 "part of it. To print its pins, run: %s --export %s",
			 other, program_command(), quote_shell(other, word, sizeof(word)));
}

static bool may_be_go_store(const char *folder)
{
	const int r = gostore_is_store(folder);

	return r == 1 || path_error_is_failure(r);
}

/* Prints the pins of @own, which may be NULL, and those of a store of ipfs-cluster-service that a
 * start would import. If the import fails, prints only the pins of @own. */
static int print_both(const struct options *options, const struct config *config, struct store *own,
		      const struct err *damaged, struct err *e)
{
	bool printed = false;
	struct go_plan plan;
	int r = go_store_plan(config, options, own, &plan, e);

	if (!own && !options->salvage && cluster_had_pins(config->folder, NULL)) {
		r = explain_nothing(config, damaged, plan.folder, e);
	} else if (!own && !plan.folder && may_be_go_store(config->folder)) {
		/* The given folder is itself a store of ipfs-cluster-service. */
		r = print_taken(options, config, config->folder, NULL, &printed, e);
	} else if (r == GO_STORE_TAKE) {
		r = print_taken(options, config, plan.folder, own, &printed, e);
	} else if (r >= 0 && own) {
		note_other(own, plan.folder);
		r = print(config, own, e);
		printed = true;
	} else if (r >= 0) {
		r = explain_nothing(config, damaged, NULL, e);
	}
	if (r < 0 && own && !printed && !is_empty(own)) {
		log_warn("printing only the pins of pinfs");
		print(config, own, NULL);
	}
	free(plan.folder);
	return r;
}

int daemon_export(const struct options *options, struct err *e)
{
	const char *folder = options->mountpoint ? options->mountpoint : options->config;
	struct err damaged = { 0 };
	struct store *own = NULL;
	struct config *config = NULL;
	bool known;
	int r;

	if (!folder) {
		err_set(e, -EINVAL, "give the folder of the peer");
		return EXIT_USAGE;
	}
	r = config_peek(folder, &config, &damaged);
	if (r < 0) {
		err_sys(e, r, "%s", folder);
		return EXIT_RUNTIME;
	}
	known = damaged.code == 0;
	if (path_lacks(folder, CONFIG_FILE)) /* A copied folder may lack the file. */
		damaged.code = 0;
	if (damaged.code)
		log_warn("%s", damaged.msg);
	r = lockfile_check(folder, e);
	if (r == 0)
		r = open_own(config, known, &own, e);
	if (r == 0)
		r = print_both(options, config, own, &damaged, e);
	store_close(own);
	config_free(config);
	return daemon_code_of(r);
}
