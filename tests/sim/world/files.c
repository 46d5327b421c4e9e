#include "tests/sim/world/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "content/client.h"
#include "content/client_call.h"
#include "content/internal.h"
#include "content/sync.h"
#include "tests/sim/world/files_internal.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/scheduler.h"
#include "util/clock.h"

#define LARGE_BYTES 300000
#define LINE_DISTANCE 10000 /* in a large file, so that each of its blocks is unique */
#define NUMBER_TEXT " is the number of this write"
#define VERSIONS_MAX 1000
#define FREE_PATIENCE_MS 60000

/* ---- the bytes of writes ---- */

struct patch {
	int write, base;
};

static struct buf patches, large_writes;

void files_make_large(int write)
{
	item_add(&large_writes, &write);
}

static void append_line(int write, struct buf *bytes)
{
	need(buf_printf(bytes, "%06d" NUMBER_TEXT ", at %zu\n", write, bytes->len) == 0);
}

int files_number_in(const uint8_t *data, size_t n)
{
	char digits[8] = "";

	if (n == 0 || !memmem(data, n, NUMBER_TEXT, strlen(NUMBER_TEXT)))
		return 0;
	memcpy(digits, data, n < sizeof(digits) ? n : sizeof(digits) - 1);
	return (int)strtol(digits, NULL, 10);
}

static void make_bytes(int write, struct buf *ret)
{
	static const char padding[LINE_DISTANCE];
	int body = write;
	bool is_large;

	for (size_t i = item_count(struct patch, &patches); i-- > 0;)
		if (item_at(struct patch, &patches, i)->write == body)
			body = item_at(struct patch, &patches, i)->base;
	is_large = body % FILES_LARGE_EVERY == 0;
	each_item (const int, large, &large_writes)
		is_large |= *large == body;
	append_line(write, ret);
	while (is_large && ret->len < LARGE_BYTES) {
		need(buf_append(ret, padding, sizeof(padding)) == 0);
		append_line(body, ret);
	}
}

/* ---- calls in the peer ---- */

/* One action of a user. Each kind uses those arguments that its function in files.h has. */
struct action {
	int (*work)(struct client *client, const struct action *action);
	const char *path, *new_path;
	const struct buf *bytes, *unreadable;
	int seen;
	int64_t bound;
	struct buf *ret;
};

static int run_action(struct daemon *daemon, void *arg)
{
	const struct action *action = arg;
	struct client client = { .content = files_content_of(daemon) };
	const int r = action->work(&client, action);

	files_last_error = client.error;
	client_deinit(&client);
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

	write = files_number_in(bytes.data, bytes.len);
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
	return files_call(machine, run_action, &(struct action){ .work = read_file, .path = path });
}

static int read_bytes(struct client *client, const struct action *action)
{
	struct client_entry file;
	const int r = client_find(client, NULL, action->path, CLIENT_EXACT, &file);

	return r < 0 ? r : read_all(client, &file, action->ret);
}

int files_read_bytes(struct machine *machine, const char *path, struct buf *ret)
{
	return files_call(machine, run_action,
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

static bool is_skipped(const struct action *action, const char *path)
{
	if (action->unreadable)
		each_item (const struct shown, entry, action->unreadable)
			if (strcmp(entry->path, path) == 0)
				return true;
	return strcmp(path, FILES_UNJUDGED) == 0;
}

/* Reads all that can be read below @folder, which has the @path. Returns the last error. */
static int read_folder(struct client *client, const struct action *action,
		       const struct client_entry *folder, const char *path)
{
	const size_t savepoint = client_savepoint(client);
	struct buf names = BUF_INIT(0);
	int result = client_list(client, folder, &names);

	buf_each_text (name, &names) {
		struct shown shown = { .write = ENTRY_FOLDER };
		struct client_entry entry;
		int r;

		need(snprintf(shown.path, sizeof(shown.path), "%s%s%s", path, *path ? "/" : "",
			      name) < NAME_BYTES);
		if (is_skipped(action, shown.path))
			continue;
		r = client_lookup(client, folder, name, CLIENT_EXACT, &entry);
		if (r == -ENOENT) /* The entry was removed after the listing. */
			continue;
		if (r == 0 && S_ISDIR(entry.mode))
			r = read_folder(client, action, &entry, shown.path);
		else if (r == 0)
			r = shown.write = read_entry(client, &entry);
		client_release(client, savepoint);
		if (r == -EILSEQ)
			wrong("%s reads bytes that nobody wrote: %s", fiber_machine()->name,
			      shown.path);
		if (r >= 0)
			item_add(action->ret, &shown);
		else
			result = r;
	}
	buf_deinit(&names);
	return result;
}

static int read_tree(struct client *client, const struct action *action)
{
	struct client_entry folder;
	int r = client_find(client, NULL, action->path, CLIENT_EXACT, &folder);

	if (r == 0)
		r = read_folder(client, action, &folder, action->path);
	sort_by_name(action->ret, sizeof(struct shown));
	return r;
}

int files_read_around(struct machine *machine, const struct buf *unreadable, struct buf *ret)
{
	need(buf_append(ret, unreadable->data, unreadable->len) == 0);
	return files_call(
	    machine, run_action,
	    &(struct action){
		.work = read_tree, .path = "", .unreadable = unreadable, .ret = ret });
}

int files_read_tree(struct machine *machine, const char *path, struct buf *ret)
{
	return files_call(machine, run_action,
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

		if (action->ret && r >= 0)
			read_tree(client, &reading);
	}
	buf_deinit(&versions);
	return r == -ENOENT ? 0 : r;
}

int files_read_versions(struct machine *machine, const char *name, struct buf *ret)
{
	return files_call(machine, run_action,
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
	return files_call(machine, run_action,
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
	return files_call(machine, run_action, &(struct action){ .work = list_tops, .ret = ret });
}

static int list_times(struct client *client, const struct action *action)
{
	struct client_entry folder;
	const int r = client_find(client, NULL, "~versions", CLIENT_EXACT, &folder);

	return r < 0 ? r : client_list(client, &folder, action->ret);
}

int files_list_times(struct machine *machine, struct buf *ret)
{
	return files_call(machine, run_action, &(struct action){ .work = list_times, .ret = ret });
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
	return files_call(machine, run_action,
			  &(struct action){ .work = list_past, .path = time, .ret = ret });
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
	return files_call(machine, run_action,
			  &(struct action){ .work = write_file, .path = path, .bytes = bytes });
}

int files_write(struct machine *machine, const char *path, int write, int seen)
{
	struct buf bytes = BUF_INIT(0);
	int r;

	make_bytes(write, &bytes);
	r = files_call(
	    machine, run_action,
	    &(struct action){ .work = write_file, .path = path, .bytes = &bytes, .seen = seen });
	buf_deinit(&bytes);
	return r;
}

static int open_to_write(struct content_task *task, void *ret)
{
	return content_open_file(task, O_WRONLY, ret);
}

static int patch_file(struct client *client, const struct action *action)
{
	struct content_opened opened = { .open = NULL };
	struct client_call opening = { .task.changes = true,
				       .work = open_to_write,
				       .arg = &opened };
	struct client_entry file;
	int r = client_find(client, NULL, action->path, CLIENT_EXACT, &file);

	if (r < 0)
		return r;
	opening.task.node = file.node;
	r = client_run(client, &opening);
	if (r < 0)
		return r;
	r = check_unchanged(client, action);
	if (r == 0)
		r = client_upload_append(client, &(struct client_upload){ .open = opened.open },
					 action->bytes->data, action->bytes->len);
	client_close(client, opened.open);
	buf_deinit(&opened.preload);
	return r;
}

int files_patch(struct machine *machine, const char *path, int write, int seen)
{
	const struct patch patch = { write, seen };
	struct buf line = BUF_INIT(0);
	int r;

	item_add(&patches, &patch);
	append_line(write, &line);
	r = files_call(
	    machine, run_action,
	    &(struct action){ .work = patch_file, .path = path, .bytes = &line, .seen = seen });
	buf_deinit(&line);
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
	return files_call(machine, run_action,
			  &(struct action){ .work = remove_entry, .path = path });
}

static int run_free_order(struct content_task *task, void *order)
{
	return content_free_versions(task, order);
}

static int free_name(struct client *client, const struct action *action)
{
	struct buf names = BUF_INIT(0);
	struct free_order order = { .names = &names };
	struct client_call call = { .task.changes = true,
				    .work = run_free_order,
				    .arg = &order,
				    .until_ms = clock_mono_ms() + FREE_PATIENCE_MS };
	int r;

	need(buf_append(&names, action->path, strlen(action->path) + 1) == 0);
	r = client_run(client, &call);
	buf_deinit(&names);
	return r;
}

int files_free(struct machine *machine, const char *name)
{
	return files_call(machine, run_action, &(struct action){ .work = free_name, .path = name });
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
	return files_call(machine, run_action,
			  &(struct action){ .work = move_entry, .path = from, .new_path = to });
}

static int sync_changes(struct client *client, const struct action *action)
{
	return client_sync(client);
}

int files_sync(struct machine *machine)
{
	return files_call(machine, run_action, &(struct action){ .work = sync_changes });
}

static int await_holder(struct content_task *task, void *arg)
{
	struct change *change = change_find(&task->content->overlay, task->name);

	return change ? sync_await_name(task, change) : 0;
}

static int sync_folder(struct client *client, const struct action *action)
{
	struct client_call wait = { .task.name = action->path,
				    .work = await_holder,
				    .until_ms = clock_mono_ms() + action->bound / MILLISECOND };

	return client_run(client, &wait);
}

int files_sync_folder(struct machine *machine, const char *name, int64_t bound)
{
	return files_call(machine, run_action,
			  &(struct action){ .work = sync_folder, .path = name, .bound = bound });
}

unsigned files_count_write(const struct buf *entries, int write)
{
	unsigned n = 0;

	each_item (const struct shown, entry, entries)
		n += entry->write == write;
	return n;
}
