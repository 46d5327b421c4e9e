/*
 * The operations with which a client changes files/.
 *
 * Invariant: a client never changes the bytes or attributes of a file under its final name. It
 * replaces the file by a new one. So the pages that the kernel has cached for the old file stay
 * valid, and only the name must expire from the kernel's cache.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/client.h"
#include "content/client_call.h"
#include "content/durable.h"
#include "content/internal.h"
#include "content/leases.h"
#include "content/operations.h"
#include "content/sync.h"
#include "content/tree.h"
#include "util/clock.h"
#include "util/libc.h"

/* The largest write of one task. The kernel's write requests have the same size. */
#define WRITE_BYTES_MAX ((size_t)128 << 10)

/* Checks that the client may change the entries of @folder. @name is for the error message. */
static int check_writable(struct client *client, const struct client_entry *folder,
			  const char *name)
{
	if (!S_ISDIR(folder->mode))
		return client_refuse(client, -ENOTDIR, name);
	if (folder->is_read_only)
		return client_refuse(client, -EROFS, name);
	return client_may(client, folder, W_OK | X_OK) ? 0 : client_refuse(client, -EACCES, name);
}

/* Looks up an entry, and checks that the client may remove, move or replace it. */
static int find_changeable(struct client *client, const struct client_entry *folder,
			   const char *name, struct client_entry *ret)
{
	int r = check_writable(client, folder, name);

	if (r == 0)
		r = client_lookup(client, folder, name, CLIENT_NAME, ret);
	return r == 0 && ret->is_read_only ? client_refuse(client, -EROFS, name) : r;
}

static mode_t mode_for(const struct client *client, mode_t mode)
{
	return client->is_guest ? content_guest_mode(mode) : mode;
}

static int run_change(struct client *client, struct client_call *call)
{
	call->task.changes = true;
	return client_run(client, call);
}

/* Drops the reference to a @created node if the operation has succeeded. Returns its @result. */
static int forget_created(struct content_task *task, int result, const struct content_node *created)
{
	if (result == 0)
		content_forget(task->content, created->st.st_ino, 1);
	return result;
}

/* ---- folders ---- */

static int make_folder(struct content_task *task, void *arg)
{
	const mode_t *mode = arg;
	struct content_node created;
	const int r = content_make(task, *mode, NULL, &created);

	return forget_created(task, r, &created);
}

int client_make_folder(struct client *client, const struct client_entry *folder, const char *name)
{
	mode_t mode = mode_for(client, S_IFDIR | 0755);
	struct client_call call = { .task = { .node = folder->node, .name = name },
				    .work = make_folder,
				    .arg = &mode };
	const int r = check_writable(client, folder, name);

	return r < 0 ? r : run_change(client, &call);
}

int client_find_parent(struct client *client, const char *path, bool makes,
		       struct client_entry *ret, const char **ret_name)
{
	char *parts = strdup(path), *name = parts, *slash;
	int r = parts ? client_find(client, NULL, "", CLIENT_EXACT, ret)
		      : client_refuse(client, -ENOMEM, "");

	for (; r == 0 && (slash = strchr(name, '/')); name = slash + 1) {
		*slash = '\0';
		r = client_lookup(client, ret, name, CLIENT_EXACT, ret);
		if (r != -ENOENT || !makes)
			continue;
		r = client_make_folder(client, ret, name);
		if (r == 0 || r == -EEXIST) /* A concurrent upload may have created the folder. */
			r = client_lookup(client, ret, name, CLIENT_EXACT, ret);
	}
	if (r == 0)
		*ret_name = path + (name - parts);
	free(parts);
	if (r == 0 && !*path)
		return err_set(&client->error, -EINVAL,
			       "The path is empty. Name a file or folder.");
	return r;
}

/* ---- removing ---- */

/* Returns whether the entry has ever had a lease, so that the kernel may still cache its name. */
static bool has_lease(const struct content_task *task, uint64_t folder, const char *name)
{
	const struct node *node = node_named(&task->content->overlay.nodes, folder, name);

	return node && node->had_lease;
}

static int remove_entry(struct content_task *task, void *arg)
{
	const enum content_removal *kind = arg;
	const bool was_leased = has_lease(task, task->node, task->name);
	const int r = content_remove(task, *kind);

	if (r == 0 && was_leased)
		leases_note_bypass(task->content, task->node, task->name);
	return r;
}

static int remove_one(struct client *client, uint64_t folder, const char *name, mode_t mode)
{
	enum content_removal kind =
	    S_ISDIR(mode) ? CONTENT_REMOVE_STORED_TREE : CONTENT_REMOVE_FILE;
	struct client_call call = { .task = { .node = folder, .name = name },
				    .work = remove_entry,
				    .arg = &kind };

	return run_change(client, &call);
}

/* Removes all entries of the overlay below @folder, depth first. Stored entries need no such step,
 * because they are removed together with their folder. */
static int empty_overlay(struct client *client, const struct client_entry *folder)
{
	struct client_walk walk = { .only_overlay = true, .wait = CLIENT_NAME };
	int r = client_walk_enter(client, &walk, folder);

	while (r >= 0 && (r = client_walk_next(client, &walk)) > 0) {
		if (r == CLIENT_ENTRY && S_ISDIR(walk.entry.mode))
			r = client_walk_enter(client, &walk, &walk.entry);
		else
			r = remove_one(client, walk.parent.node, walk.name, walk.entry.mode);
	}
	client_walk_end(client, &walk);
	return r;
}

int client_remove(struct client *client, const struct client_entry *folder, const char *name)
{
	const size_t savepoint = client_savepoint(client);
	struct client_entry entry;
	int r = find_changeable(client, folder, name, &entry);

	if (r < 0)
		goto out;
	r = client_check_tree(client, &entry, true);
	if (r < 0)
		goto out;
	if (S_ISDIR(entry.mode)) {
		r = empty_overlay(client, &entry);
		if (r < 0)
			goto out;
	}
	r = remove_one(client, folder->node, name, entry.mode);
out:
	client_release(client, savepoint);
	return r;
}

/* ---- renaming and copying ---- */

struct rename_args {
	uint64_t to_folder;
	const char *to_name;
};

static int rename_entry(struct content_task *task, void *arg)
{
	const struct rename_args *args = arg;
	const bool was_leased = has_lease(task, task->node, task->name);
	const int r = content_rename(task, args->to_folder, args->to_name, RENAME_NOREPLACE);

	if (r == 0 && was_leased)
		leases_note_bypass(task->content, task->node, task->name);
	return r;
}

static int rename_one(struct client *client, uint64_t folder, const char *name, uint64_t to_folder,
		      const char *to_name)
{
	struct rename_args args = { .to_folder = to_folder, .to_name = to_name };
	struct client_call call = { .task = { .node = folder, .name = name },
				    .work = rename_entry,
				    .arg = &args };
	const int r = run_change(client, &call);

	if (r == -EINVAL)
		return err_set(&client->error, r, "\"%s\" cannot be moved into itself.", name);
	return r == -EEXIST || r == -EISDIR ? client_refuse(client, r, to_name) : r;
}

int client_rename(struct client *client, const struct client_entry *folder, const char *name,
		  const struct client_entry *to_folder, const char *to_name)
{
	struct client_entry entry;
	int r = find_changeable(client, folder, name, &entry);

	if (r == 0)
		r = check_writable(client, to_folder, to_name);
	if (r == 0 && S_ISDIR(entry.mode) && folder->node != to_folder->node)
		/* As in the kernel, a folder must be writable to get a new parent, because its
		 * entry ".." changes. */
		r = check_writable(client, &entry, name);
	return r < 0 ? r : rename_one(client, folder->node, name, to_folder->node, to_name);
}

static int copy_entry(struct content_task *task, void *arg)
{
	const uint64_t *source_node = arg;
	struct content_node created;
	const int r = content_link(task, *source_node, &created);

	return forget_created(task, r, &created);
}

static int copy_one(struct client *client, uint64_t source_node, uint64_t folder, const char *name)
{
	struct client_call call = { .task = { .node = folder, .name = name },
				    .work = copy_entry,
				    .arg = &source_node };

	return run_change(client, &call);
}

int client_copy(struct client *client, const struct client_entry *source,
		const struct client_entry *folder, const char *name)
{
	const int r = check_writable(client, folder, name);

	return r < 0 ? r : copy_one(client, source->node, folder->node, name);
}

/* Copies @source in one step and returns 0. For a folder with changes in the overlay, it only
 * creates an empty folder, and returns 1. */
static int begin_copy(struct client *client, const struct client_entry *source,
		      const struct client_entry *folder, const char *name)
{
	mode_t mode = mode_for(client, source->mode);
	struct client_call call = { .task = { .node = folder->node, .name = name },
				    .work = make_folder,
				    .arg = &mode };
	int r;

	if (S_ISDIR(source->mode) && !cid_defined(&source->cid)) {
		r = run_change(client, &call);
		return r < 0 ? r : 1;
	}
	r = copy_one(client, source->node, folder->node, name);
	if (r == -EPERM)
		return err_set(&client->error, -ESTALE,
			       "\"%s\" cannot be copied, because a program is writing to it. Try "
			       "again when the program has closed it.",
			       name);
	return r;
}

/* Enters the folder @source, and pushes its copy, which is @name in @folder, on @copies. */
static int enter_copy(struct client *client, struct client_walk *walk,
		      const struct client_entry *source, struct client_entry folder,
		      const char *name, struct buf *copies)
{
	struct client_entry copy;
	const int r = client_lookup(client, &folder, name, CLIENT_EXACT, &copy);

	if (r < 0)
		return r;
	if (buf_append(copies, &copy, sizeof(copy)) < 0)
		return client_refuse(client, -ENOMEM, "");
	return client_walk_enter(client, walk, source); /* This keeps the reference to the copy. */
}

/* Copies the entries of @source into the new folder @name in @folder. */
static int fill_copy(struct client *client, const struct client_entry *source,
		     const struct client_entry *folder, const char *name)
{
	struct client_walk walk = { .wait = CLIENT_EXACT };
	struct buf copies = BUF_INIT(0); /* a struct client_entry for each entered folder */
	int r = enter_copy(client, &walk, source, *folder, name, &copies);

	while (r >= 0 && (r = client_walk_next(client, &walk)) > 0) {
		struct client_entry into;

		memcpy(&into, copies.data + copies.len - sizeof(into), sizeof(into));
		if (r == CLIENT_LEAVE)
			copies.len -= sizeof(into);
		else if ((r = begin_copy(client, &walk.entry, &into, walk.name)) == 1)
			r = enter_copy(client, &walk, &walk.entry, into, walk.name, &copies);
	}
	client_walk_end(client, &walk);
	buf_deinit(&copies);
	return r;
}

/* Removes an incomplete copy, without checking modes, and even after an interruption. The
 * client's error stays as it is. */
static void discard_copy(struct client *client, const struct client_entry *folder, const char *name)
{
	const struct err reason = client->error;
	const bool was_interrupted = atomic_exchange(&client->is_interrupted, false);
	const typeof(client->allows) allows = client->allows;

	client->allows = NULL;
	client_remove(client, folder, name);
	client->allows = allows;
	if (was_interrupted)
		atomic_store(&client->is_interrupted, true);
	client->error = reason;
}

int client_copy_tree(struct client *client, const struct client_entry *source,
		     const struct client_entry *folder, const char *name)
{
	int r = check_writable(client, folder, name);

	if (r == 0 && source->is_read_only && !cid_defined(&source->cid))
		r = err_set(&client->error, -EINVAL,
			    "A list of versions cannot be copied. Choose one version in it.");
	if (r == 0)
		r = client_check_tree(client, source, false);
	if (r == 0)
		r = begin_copy(client, source, folder, name);
	if (r <= 0)
		return r;
	r = fill_copy(client, source, folder, name);
	if (r < 0)
		discard_copy(client, folder, name);
	return r;
}

/* ---- the disk and the cluster ---- */

static int sync_log(struct content_task *task, void *arg)
{
	return durable_sync_task(task);
}

int client_sync(struct client *client)
{
	struct client_call call = { .work = sync_log };

	return run_change(client, &call);
}

/* Waits until the changes of a top-level name are pinned. Unlike sync(1), it does not wait until a
 * peer has the content of the pin. */
static int await_pin(struct content_task *task, void *arg)
{
	struct change *change = change_find(&task->content->overlay, task->name);

	if (!change || (change_is_pinned(change) && !change_is_dirty(change)))
		return 0;
	return sync_await_name(task, change);
}

int client_store(struct client *client, const char *name, int64_t wait_ms)
{
	struct client_call call = { .task.name = name,
				    .work = await_pin,
				    .until_ms = clock_mono_ms() + wait_ms };

	return run_change(client, &call);
}

static int free_versions(struct content_task *task, void *order)
{
	return content_free_versions(task, order);
}

int client_free_versions(struct client *client, const char *name, uint64_t *ret_bytes)
{
	struct buf names = BUF_INIT(0);
	struct free_order order = { .names = &names, .caller = client->caller };
	struct client_call call = { .task.name = name, .work = free_versions, .arg = &order };
	int r = buf_append(&names, name, strlen(name) + 1);

	r = r < 0 ? client_refuse(client, r, name) : run_change(client, &call);
	buf_deinit(&names);
	if (r == 0)
		*ret_bytes = order.freed_bytes;
	return r;
}

/* ---- uploads ---- */

struct create_args {
	mode_t mode;
	struct content_open *opened; /* receives the open file */
};

static int create_file(struct content_task *task, void *arg)
{
	struct create_args *args = arg;

	return content_create_unnamed(task, args->mode, &args->opened);
}

/* Checks that the upload may take its name, and chooses the mode of the new file. A file that
 * replaces a regular file inherits its mode. */
static int check_target(struct client *client, const struct client_upload *upload, mode_t *ret_mode)
{
	struct client_entry old;
	const int r = find_changeable(client, upload->folder, upload->name, &old);

	*ret_mode = mode_for(client, S_IFREG | 0644);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (S_ISDIR(old.mode))
		return client_refuse(client, -EISDIR, upload->name);
	if (!upload->replaces)
		return client_refuse(client, -EEXIST, upload->name);
	if (S_ISREG(old.mode))
		*ret_mode = old.mode;
	return 0;
}

int client_upload_begin(struct client *client, struct client_upload *upload)
{
	struct create_args args = { .opened = NULL };
	struct client_call call = { .task = { .node = upload->folder->node, .name = upload->name },
				    .work = create_file,
				    .arg = &args };
	int r = check_target(client, upload, &args.mode);

	if (r < 0)
		return r;
	r = run_change(client, &call);
	upload->open = args.opened;
	return r;
}

struct write_args {
	struct client_upload *upload;
	const void *data;
	size_t size;
};

/* Makes an upload a draft if the log cannot be expected to hold all of it. Only versions can then
 * take its bytes out of the log. */
static int spill_if_large(struct content_task *task, struct client_upload *upload)
{
	struct overlay *overlay = &task->content->overlay;
	char name[sizeof(upload->temporary)];
	int r;

	if (*upload->temporary || upload->size < overlay->log.segment_bytes ||
	    !sync_log_is_large(task->content))
		return 0;
	snprintf(name, sizeof(name), ".upload-%08x", (uint32_t)(overlay->now_ns ^ task->node));
	r = overlay_name_file(overlay, &upload->open->file, upload->folder->node, name,
			      NAMING_DRAFT);
	if (r == 0)
		strcpy(upload->temporary, name);
	return r;
}

static int write_bytes(struct content_task *task, void *arg)
{
	const struct write_args *args = arg;
	struct client_upload *upload = args->upload;
	const int r = spill_if_large(task, upload);

	return r != 0 ? r : content_write(task, upload->open, upload->size, args->data, args->size);
}

int client_upload_append(struct client *client, struct client_upload *upload, const void *data,
			 size_t n)
{
	for (size_t done = 0; done < n;) {
		const size_t part = n - done < WRITE_BYTES_MAX ? n - done : WRITE_BYTES_MAX;
		struct write_args args = { .upload = upload,
					   .data = (const uint8_t *)data + done,
					   .size = part };
		struct client_call call = { .task.node = upload->open->node,
					    .work = write_bytes,
					    .arg = &args };
		const int r = run_change(client, &call);

		if (r < 0)
			return r;
		upload->size += part;
		done += part;
	}
	return 0;
}

static int set_attr(struct content_task *task, void *attr)
{
	struct content_node changed;

	return content_set_attr(task, attr, &changed);
}

static int name_file(struct content_task *task, void *arg)
{
	struct client_upload *upload = arg;
	const bool was_leased = upload->open->file.node->had_lease;
	const bool replaces_leased = has_lease(task, task->node, task->name);
	const int r =
	    content_name_file(task, upload->open, upload->replaces ? NAMING_REPLACE : NAMING_NEW);

	if (r != 0)
		return r;
	if (was_leased)
		leases_note_bypass(task->content, task->node, upload->temporary);
	if (replaces_leased)
		leases_note_bypass(task->content, task->node, task->name);
	upload->temporary[0] = '\0';
	return 0;
}

int client_upload_commit(struct client *client, struct client_upload *upload,
			 const int64_t *mtime_ns)
{
	struct client_call naming = { .task = { .node = upload->folder->node,
						.name = upload->name },
				      .work = name_file,
				      .arg = upload };

	if (mtime_ns) {
		struct content_new_attr attr = { .has_mtime = true,
						 .mtime = clock_timespec(*mtime_ns) };
		struct client_call call = { .task.node = upload->open->node,
					    .work = set_attr,
					    .arg = &attr };
		const int r = run_change(client, &call);

		if (r < 0)
			return r;
	}
	return run_change(client, &naming);
}

/* Closes the file as at a shutdown. If the draft of the upload could not be removed, a regular
 * close would end the draft, and versions would contain the incomplete file. */
static int close_file(struct content_task *task, void *open)
{
	tree_free_open(task->content, open, false);
	return 0;
}

void client_upload_end(struct client *client, struct client_upload *upload)
{
	struct client_call call = { .work = close_file, .arg = upload->open };
	const struct err reason = client->error;

	if (!upload->open)
		return;
	if (*upload->temporary) {
		const bool was_interrupted = atomic_exchange(&client->is_interrupted, false);

		remove_one(client, upload->folder->node, upload->temporary, S_IFREG);
		if (was_interrupted)
			atomic_store(&client->is_interrupted, true);
	}
	run_change(client, &call);
	upload->open = NULL;
	client->error = reason;
}
