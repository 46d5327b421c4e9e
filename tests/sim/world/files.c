#include "tests/sim/world/files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster/context/options.h"
#include "cluster/import/import.h"
#include "cluster/pins/change.h"
#include "cluster/safety/dismissals.h"
#include "content/client.h"
#include "daemon/daemon_internal.h"
#include "folders/folders.h"
#include "store/export.h"
#include "store/history.h"
#include "store/past.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/scheduler.h"
#include "types/problem_text.h"
#include "types/time_name.h"

#define LARGE_BYTES 300000
#define VERSIONS_MAX 1000

static struct err last_error;

const char *files_error(void)
{
	return last_error.msg;
}

static void make_bytes(int write, struct buf *ret)
{
	do
		need(buf_printf(ret, "%d is the number of this write, at %zu\n", write, ret->len) ==
		     0);
	while (write % FILES_LARGE_EVERY == 0 && ret->len < LARGE_BYTES);
}

/* ---- calls in the peer ---- */

/* One action of a user. Each kind uses those arguments that its function in files.h has. */
struct action {
	int (*work)(struct client *client, const struct action *action);
	const char *path, *new_path;
	const struct buf *bytes;
	int seen;
	struct buf *ret;
};

static int run_action(struct daemon *daemon, void *arg)
{
	const struct action *action = arg;
	struct client client = { .content = folders_content(daemon->folders) };
	const int r = action->work(&client, action);

	last_error = client.error;
	client_deinit(&client);
	return r;
}

static int call(struct machine *machine, int (*work)(struct daemon *daemon, void *arg), void *arg)
{
	int r;

	last_error = (struct err){ 0 };
	r = peer_call(machine, work, arg);
	if (r == -EILSEQ)
		wrong("%s reads bytes that nobody wrote: %s", machine->name, last_error.msg);
	if (r < 0 && last_error.code != r)
		err_set(&last_error, r, "%s", strerror(-r));
	return r;
}

/* ---- reading ---- */

static int read_all(struct client *client, const struct client_entry *file, struct buf *ret)
{
	struct content_open *open;
	int r = client_open(client, file, &open);

	if (r < 0)
		return r;
	r = client_read(client, open, 0, file->size + 1, ret);
	client_close(client, open);
	return r;
}

static int read_entry(struct client *client, const struct client_entry *file)
{
	struct buf bytes = BUF_INIT(0), expected = BUF_INIT(0);
	int write, r = read_all(client, file, &bytes);

	need(buf_terminate(&bytes) == 0);
	write = (int)strtol((const char *)bytes.data, NULL, 10);
	make_bytes(write, &expected);
	if (r >= 0 &&
	    (bytes.len != expected.len || memcmp(bytes.data, expected.data, bytes.len) != 0))
		r = -EILSEQ;
	buf_deinit(&bytes);
	buf_deinit(&expected);
	return r < 0 ? r : write;
}

static int read_file(struct client *client, const struct action *action)
{
	struct client_entry file;
	const int r = client_find(client, NULL, action->path, CLIENT_EXACT, &file);

	return r < 0 ? r : read_entry(client, &file);
}

int files_read(struct machine *machine, const char *path)
{
	return call(machine, run_action, &(struct action){ .work = read_file, .path = path });
}

static int read_bytes(struct client *client, const struct action *action)
{
	struct client_entry file;
	const int r = client_find(client, NULL, action->path, CLIENT_EXACT, &file);

	return r < 0 ? r : read_all(client, &file, action->ret);
}

int files_read_bytes(struct machine *machine, const char *path, struct buf *ret)
{
	return call(machine, run_action,
		    &(struct action){ .work = read_bytes, .path = path, .ret = ret });
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Sorts an array of structures that begin with a name. */
static void sort_by_name(struct buf *items, size_t item_size)
{
	if (items->len > 0)
		qsort(items->data, items->len / item_size, item_size, compare_names);
}

static int read_tree(struct client *client, const struct action *action)
{
	struct client_walk walk = { .wait = CLIENT_EXACT };
	struct client_entry folder;
	int r = client_find(client, NULL, action->path, CLIENT_EXACT, &folder);

	if (r == 0)
		r = client_walk_enter(client, &walk, &folder);
	while (r >= 0 && (r = client_walk_next(client, &walk)) > 0) {
		const bool is_folder = S_ISDIR(walk.entry.mode);
		struct shown entry = { .write = ENTRY_FOLDER };

		if (r != CLIENT_ENTRY ||
		    (!*action->path && strcmp((const char *)walk.path.data, FILES_UNJUDGED) == 0))
			continue;
		snprintf(entry.path, sizeof(entry.path), "%s%s%s", action->path,
			 *action->path ? "/" : "", (const char *)walk.path.data);
		r = is_folder ? client_walk_enter(client, &walk, &walk.entry)
			      : read_entry(client, &walk.entry);
		if (!is_folder)
			entry.write = r;
		if (r >= 0)
			item_add(action->ret, &entry);
		else if (r == -EILSEQ)
			err_set(&client->error, r, "%s", entry.path);
	}
	client_walk_end(client, &walk);
	sort_by_name(action->ret, sizeof(struct shown));
	return r;
}

int files_read_tree(struct machine *machine, const char *path, struct buf *ret)
{
	return call(machine, run_action,
		    &(struct action){ .work = read_tree, .path = path, .ret = ret });
}

/* A version that cannot be read, or that expires meanwhile, adds what could be read of it. */
static int read_versions(struct client *client, const struct action *action)
{
	struct buf versions = BUF_INIT(0);
	int r = client_list_versions(client, action->path, VERSIONS_MAX, &versions);

	if (r >= 0)
		r = (int)item_count(struct client_version, &versions);
	each_item (struct client_version, version, &versions) {
		const struct action reading = { .path = version->path, .ret = action->ret };

		if (action->ret && r >= 0 && read_tree(client, &reading) == -EILSEQ)
			r = -EILSEQ;
	}
	buf_deinit(&versions);
	return r == -ENOENT ? 0 : r;
}

int files_read_versions(struct machine *machine, const char *name, struct buf *ret)
{
	return call(machine, run_action,
		    &(struct action){ .work = read_versions, .path = name, .ret = ret });
}

static int list_names(struct client *client, const struct action *action)
{
	struct client_entry folder;
	const int r = client_find(client, NULL, action->path, CLIENT_EXACT, &folder);

	return r < 0 ? r : client_list(client, &folder, action->ret);
}

int files_list_folder(struct machine *machine, const char *path, struct buf *ret)
{
	return call(machine, run_action,
		    &(struct action){ .work = list_names, .path = path, .ret = ret });
}

int files_list_names(struct machine *machine, struct buf *ret)
{
	return files_list_folder(machine, "", ret);
}

static int list_tops(struct client *client, const struct action *action)
{
	struct buf names = BUF_INIT(0);
	int r = list_names(client, &(struct action){ .path = "", .ret = &names });

	buf_each_text (name, &names) {
		struct client_top described;
		struct top top = { .name = "" };

		if (r < 0 || (r = client_describe_top(client, name, &described)) < 0)
			break;
		snprintf(top.name, sizeof(top.name), "%s", name);
		snprintf(top.unstored, sizeof(top.unstored), "%s", described.unstored);
		cid_copy(&top.version, &described.pin);
		item_add(action->ret, &top);
	}
	buf_deinit(&names);
	sort_by_name(action->ret, sizeof(struct top));
	return r;
}

int files_list_tops(struct machine *machine, struct buf *ret)
{
	return call(machine, run_action, &(struct action){ .work = list_tops, .ret = ret });
}

static int list_times(struct client *client, const struct action *action)
{
	struct client_entry folder;
	const int r = client_find(client, NULL, "~versions", CLIENT_EXACT, &folder);

	return r < 0 ? r : client_list(client, &folder, action->ret);
}

int files_list_times(struct machine *machine, struct buf *ret)
{
	return call(machine, run_action, &(struct action){ .work = list_times, .ret = ret });
}

static int list_past(struct client *client, const struct action *action)
{
	struct buf names = BUF_INIT(0);
	struct client_entry folder, entry;
	int r =
	    client_find(client, NULL, path_in("~versions", action->path).s, CLIENT_EXACT, &folder);

	if (r == 0)
		r = client_list(client, &folder, &names);
	buf_each_text (name, &names) {
		struct top top = { .name = "" };

		if (client_lookup(client, &folder, name, CLIENT_GUESS, &entry) < 0)
			continue;
		snprintf(top.name, sizeof(top.name), "%s", name);
		cid_copy(&top.version, &entry.cid);
		item_add(action->ret, &top);
	}
	buf_deinit(&names);
	return r;
}

int files_list_past(struct machine *machine, const char *time, struct buf *ret)
{
	return call(machine, run_action,
		    &(struct action){ .work = list_past, .path = time, .ret = ret });
}

struct named_cid {
	const struct cid *cid;
	const char *name;
};

static int is_pinned(struct daemon *daemon, void *arg)
{
	const struct named_cid *wanted = arg;
	struct history history = { .n = 0 };
	struct store_txn *txn;
	bool is_found = false;
	struct cid cid;

	need(store_read(daemon->store, &txn) == 0);
	need(history_read_name(txn, wanted->name, strlen(wanted->name), &history) == 0);
	store_read_end(txn);
	for (size_t i = 0; i < history.n; i++) {
		const struct history_entry *entry = &history.entries[i];

		history_cid(&history, entry, &cid);
		is_found |= entry->state == HISTORY_PRESENT && entry->made &&
			    entry->copy == HISTORY_COMPLETE && cid_equal(&cid, wanted->cid);
	}
	history_deinit(&history);
	return is_found;
}

bool files_is_pinned(struct machine *machine, const struct cid *cid, const char *name)
{
	return call(machine, is_pinned, &(struct named_cid){ cid, name }) == 1;
}

/* ---- changing ---- */

/* client_upload_commit replaces the file that has the name at that moment. If the upload had to
 * wait, a version of another peer may have arrived, so the user checks that the file is unchanged.
 * The check reads twice, because the first read can wait for blocks too. */
static int check_unchanged(struct client *client, const struct action *action)
{
	for (int i = 0; i < 2; i++)
		if (read_file(client, action) != action->seen)
			return err_set(&client->error, -ESTALE,
				       "the file has changed meanwhile, so the user does not save");
	return 0;
}

static int write_file(struct client *client, const struct action *action)
{
	const int64_t began = time_running();
	struct client_entry folder;
	struct client_upload upload = { .folder = &folder, .replaces = true };
	int r = client_find_parent(client, action->path, true, &folder, &upload.name);

	if (r < 0)
		return r;
	r = client_upload_begin(client, &upload);
	if (r == 0)
		r = client_upload_append(client, &upload, action->bytes->data, action->bytes->len);
	if (r == 0 && action->seen != FILES_UNREAD && time_running() > began + MILLISECOND)
		r = check_unchanged(client, action);
	if (r == 0)
		r = client_upload_commit(client, &upload, NULL);
	client_upload_end(client, &upload);
	return r;
}

int files_write_bytes(struct machine *machine, const char *path, const struct buf *bytes)
{
	return call(machine, run_action,
		    &(struct action){ .work = write_file, .path = path, .bytes = bytes });
}

int files_write(struct machine *machine, const char *path, int write, int seen)
{
	struct buf bytes = BUF_INIT(0);
	int r;

	make_bytes(write, &bytes);
	r = call(
	    machine, run_action,
	    &(struct action){ .work = write_file, .path = path, .bytes = &bytes, .seen = seen });
	buf_deinit(&bytes);
	return r;
}

static int remove_entry(struct client *client, const struct action *action)
{
	struct client_entry folder;
	const char *name;
	const int r = client_find_parent(client, action->path, false, &folder, &name);

	return r < 0 ? r : client_remove(client, &folder, name);
}

int files_remove(struct machine *machine, const char *path)
{
	return call(machine, run_action, &(struct action){ .work = remove_entry, .path = path });
}

static int move_entry(struct client *client, const struct action *action)
{
	struct client_entry folder, new_folder;
	const char *name, *new_name;
	int r = client_find_parent(client, action->path, false, &folder, &name);

	if (r == 0)
		r = client_find_parent(client, action->new_path, false, &new_folder, &new_name);
	return r < 0 ? r : client_rename(client, &folder, name, &new_folder, new_name);
}

int files_move(struct machine *machine, const char *from, const char *to)
{
	return call(machine, run_action,
		    &(struct action){ .work = move_entry, .path = from, .new_path = to });
}

static int sync_changes(struct client *client, const struct action *action)
{
	return client_sync(client);
}

int files_sync(struct machine *machine)
{
	return call(machine, run_action, &(struct action){ .work = sync_changes });
}

/* ---- state/ and health/ ---- */

static int export_pins(struct daemon *daemon, void *arg)
{
	struct buf *dump = arg;
	struct export *export;
	struct store_txn *txn;
	char piece[4096];
	ssize_t n;

	need(store_read(daemon->store, &txn) == 0 && export_new(txn, &export) == 0);
	while ((n = export_read(export, dump->len, piece, sizeof(piece))) > 0)
		need(buf_append(dump, piece, (size_t)n) == 0);
	export_free(export);
	store_read_end(txn);
	return (int)n;
}

int files_export(struct machine *machine, struct buf *ret)
{
	buf_reset(ret);
	return call(machine, export_pins, ret);
}

static int run_request(struct daemon *daemon, void *arg)
{
	struct cluster_request *rq = arg;
	const int r = peer_request(daemon, rq);

	last_error = rq->error;
	cluster_request_free(rq);
	return r;
}

static int import_pins(struct daemon *daemon, void *arg)
{
	const struct buf *dump = *(const struct buf **)arg;
	struct import *import;
	int r = cluster_import_begin(daemon->cluster, false, &import);

	if (r < 0)
		return r;
	r = import_feed(import, dump->data, dump->len, &last_error);
	if (r == 0)
		r = import_finish(import, &last_error);
	if (r == 0)
		return run_request(daemon, cluster_import_new(import, false));
	import_free(import);
	return r;
}

int files_import(struct machine *machine, const struct buf *dump)
{
	return call(machine, import_pins, &dump);
}

/* A client of content/ cannot read a dump, so this takes the text that the mount would show. */
static int export_past(struct daemon *daemon, void *arg)
{
	const struct action *action = arg;
	struct spool dump = { .folder = store_folder(daemon->store) };
	struct store_txn *txn;
	int64_t time_ms;
	int r;

	need(time_name_parse(action->path, strlen(action->path), &time_ms) == 0);
	need(store_read(daemon->store, &txn) == 0);
	r = past_dump(txn, time_ms, NULL, &dump);
	store_read_end(txn);
	need(buf_append(action->ret, dump.data, dump.len) == 0);
	spool_deinit(&dump);
	return r;
}

int files_export_past(struct machine *machine, const char *time, struct buf *ret)
{
	buf_reset(ret);
	return call(machine, export_past, &(struct action){ .path = time, .ret = ret });
}

int files_request(struct machine *machine, struct cluster_request *rq)
{
	return call(machine, run_request, rq);
}

static int unpin_all(struct daemon *daemon, void *arg)
{
	struct cluster_request *rq;
	struct pinset_iter iter;
	struct store_txn *txn;
	struct pin_row row;

	need(store_read(daemon->store, &txn) == 0 && pinset_iter_serials(txn, 0, &iter) == 0);
	need((rq = cluster_change_new(store_info(txn)->pins)));
	for (struct cluster_item *item = rq->items; pinset_next(&iter, &row) == 0; item++) {
		need(cid_from_bytes(row.cid, row.cid_len, &item->pin.cid, NULL) == 0);
		item->unpin = true;
	}
	pinset_iter_end(&iter);
	store_read_end(txn);
	return run_request(daemon, rq);
}

int files_unpin_all(struct machine *machine)
{
	return call(machine, unpin_all, NULL);
}

int files_reset(struct machine *machine)
{
	return files_request(machine, cluster_request_new(CLUSTER_CLEAN));
}

static int check_health(struct daemon *daemon, void *lines)
{
	struct problems problems = { .n = 0 };
	bool is_ready;

	need(fs_health(daemon->fs, &is_ready, &problems) == 0 &&
	     problems_write_lines(&problems, lines) == 0 && buf_terminate(lines) == 0);
	problems_deinit(&problems);
	return is_ready;
}

int files_check_health(struct machine *machine, struct buf *ret_problems)
{
	buf_reset(ret_problems);
	return call(machine, check_health, ret_problems);
}

static int dismiss(struct daemon *daemon, void *kind)
{
	struct problems problems = { .n = 0 };
	struct cluster_request *rq;
	struct err e = { 0 };
	bool is_ready;
	int r;

	need(fs_health(daemon->fs, &is_ready, &problems) == 0);
	rq = dismissals_request(&problems, *(const char **)kind, &e);
	problems_deinit(&problems);
	if (!rq)
		return e.code;
	r = peer_request(daemon, rq);
	cluster_request_free(rq);
	return r;
}

int files_dismiss(struct machine *machine, const char *kind)
{
	return call(machine, dismiss, &kind);
}
