/*
 * The destructive operations of a client: deleting, restoring, and resolving a conflict. Each
 * returns the paths in earlier versions from which it can be undone.
 *
 * As in a merge, a database inside a folder and its journal files are treated as one unit.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/client.h"
#include "content/client_call.h"
#include "content/names.h"
#include "content/overlay/databases.h"
#include "types/versions/sqlite.h"
#include "util/path.h"

#define STORE_MS 5000 /* timeout for storing a version */
/* The version before an operation is searched among this many of the newest earlier versions. */
#define VERSIONS_SEARCHED 8

/* ---- undoing ---- */

/* The paths that an operation is about to remove or replace, and the versions that contain them. */
struct undo {
	struct buf paths; /* NUL-terminated paths */
	/* for each path, the struct cid of its version before the operation */
	struct buf pins;
	bool cannot_store; /* Storing a version has failed or timed out. */
};

/* Copies the first component of @path. Returns the rest, which is "" or begins with a slash. */
static const char *split_top(const char *path, char ret_top[NAME_MAX + 1])
{
	const size_t n = strcspn(path, "/");

	snprintf(ret_top, NAME_MAX + 1, "%.*s", (int)n, path);
	return path + n;
}

/* Stores the top-level name @top, and returns whether that succeeded. After one failure, no further
 * attempt is made, because each could take STORE_MS. */
static bool store(struct client *client, struct undo *undo, const char *top)
{
	undo->cannot_store = undo->cannot_store || client_store(client, top, STORE_MS) < 0;
	return !undo->cannot_store;
}

/* Stores the current state of @path, and records that version in @undo. Skips the path if storing
 * fails. Call it for all paths before the first one is changed. */
static int undo_add(struct client *client, struct undo *undo, const char *path)
{
	char top[NAME_MAX + 1];
	struct client_top state;
	int r;

	split_top(path, top);
	if (!store(client, undo, top))
		return 0;
	r = client_describe_top(client, top, &state);
	if (r < 0)
		return r;
	if (buf_append(&undo->pins, &state.pin, sizeof(state.pin)) < 0 ||
	    buf_append(&undo->paths, path, strlen(path) + 1) < 0)
		return client_refuse(client, -ENOMEM, "");
	return 0;
}

/* Stores the result of the operation, which makes @pin an earlier version. Then appends
 * "NAME~versions/TIME/..." for @path to @out, or nothing if that version is not found. */
static int add_earlier_path(struct client *client, struct undo *undo, const char *path,
			    const struct cid *pin, struct buf *out)
{
	struct buf list = BUF_INIT(0);
	char top[NAME_MAX + 1];
	const char *rest = split_top(path, top);
	int r = store(client, undo, top)
		    ? client_list_versions(client, top, VERSIONS_SEARCHED, &list)
		    : 0;
	const struct client_version *versions = (const void *)list.data;

	for (size_t i = 0; r >= 0 && i < list.len / sizeof(*versions); i++)
		if (cid_equal(&versions[i].pin, pin))
			r = buf_printf(out, "%s%s%c", versions[i].path, rest, 0);
	buf_deinit(&list);
	return r;
}

/* Finishes an operation, and frees @undo. If @result is 0, syncs the redo log and appends the undo
 * paths to @ret. Returns @result, or the error of the sync. */
static int undo_end(struct client *client, struct undo *undo, int result, struct buf *ret)
{
	const struct cid *pin = (const void *)undo->pins.data;

	if (result == 0)
		result = client_sync(client);
	buf_each_text (path, &undo->paths)
		if (result == 0 && add_earlier_path(client, undo, path, pin++, ret) < 0)
			break;
	buf_deinit(&undo->paths);
	buf_deinit(&undo->pins);
	return result;
}

/* ---- deleting ---- */

/* Adds the entry @name of @folder to @undo, if the entry exists. */
static int note_deletion(struct client *client, struct undo *undo, const char *folder_path,
			 const struct client_entry *folder, const char *name)
{
	const size_t savepoint = client_savepoint(client);
	struct buf path = BUF_INIT(0);
	struct client_entry entry;
	int r = client_lookup(client, folder, name, CLIENT_NAME, &entry);

	client_release(client, savepoint);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = buf_printf(&path, "%s%s%s%c", folder_path, *folder_path ? "/" : "", name, 0);
	r = r < 0 ? client_refuse(client, r, name) : undo_add(client, undo, (char *)path.data);
	buf_deinit(&path);
	return r;
}

static int remove_if_present(struct client *client, const struct client_entry *folder,
			     const char *name)
{
	const int r = client_remove(client, folder, name);

	return r == -ENOENT ? 0 : r;
}

int client_delete(struct client *client, const char *path, const struct buf *names,
		  struct buf *ret_undo)
{
	struct undo undo = { .cannot_store = false };
	struct client_entry folder;
	int r = client_find(client, NULL, path, CLIENT_EXACT, &folder);

	buf_each_text (name, names)
		if (r == 0)
			r = note_deletion(client, &undo, path, &folder, name);
	buf_each_text (name, names)
		if (r == 0)
			r = remove_if_present(client, &folder, name);
	return undo_end(client, &undo, r, ret_undo);
}

/* ---- databases ---- */

struct unit_name {
	char s[NAME_MAX + 1];
};

/* Fills @ret with @name, followed by the names that its journals have if it @is_database. Returns
 * the number of names. */
static size_t unit_names(const char *name, bool is_database, struct unit_name ret[UNIT_FILES])
{
	size_t n = 0;

	while (n < (is_database ? UNIT_FILES : 1) &&
	       snprintf(ret[n].s, sizeof(ret[n].s), "%s%s", name, unit_suffixes[n]) <= NAME_MAX)
		n++;
	return n;
}

/* Returns whether the file @name begins with a header of SQLite, or cannot be read. */
static bool may_have_header(struct client *client, const struct client_entry *folder,
			    const char *name)
{
	struct buf start = BUF_INIT(0);
	struct client_entry file;
	struct content_open *open;
	bool has_header;
	int r = client_lookup(client, folder, name, CLIENT_EXACT, &file);

	if (r < 0 || !S_ISREG(file.mode))
		return r < 0 && r != -ENOENT;
	if (client_open(client, &file, &open) < 0)
		return true;
	r = client_read(client, open, 0, SQLITE_HEADER_BYTES, &start);
	client_close(client, open);
	has_header = r < 0 || sqlite_has_header(start.data, start.len);
	buf_deinit(&start);
	return has_header;
}

/* One of the two files between which a user chooses. It need not exist. */
struct choice {
	const struct client_entry *folder;
	const char *name;
};

/* Returns whether files with the names of journals exist beside one of the @choices, and belong to
 * a database (content/overlay/databases.h). In doubt they do, as in a merge. Top-level names are
 * separate pins, and have no journals. */
static bool have_journals(struct client *client, const struct choice choices[2])
{
	const struct err before = client->error;
	struct unit_name names[2][UNIT_FILES];
	bool has_suffix = false, has_header = false;
	struct client_entry entry;
	size_t n[2];

	for (size_t k = 0; k < 2; k++) {
		n[k] = unit_names(choices[k].name, true, names[k]);
		if (choices[k].folder->node == CONTENT_ROOT)
			return false;
		for (size_t i = UNIT_MAIN + 1; !has_suffix && i < n[k]; i++)
			has_suffix = client_lookup(client, choices[k].folder, names[k][i].s,
						   CLIENT_NAME, &entry) != -ENOENT;
	}
	for (size_t k = 0; has_suffix && k < 2; k++)
		for (size_t i = 0; !has_header && i < n[k]; i++)
			has_header = i != UNIT_SHM &&
				     may_have_header(client, choices[k].folder, names[k][i].s);
	client->error = before;
	return has_header;
}

/* ---- restoring ---- */

/* Converts the @source "NAME~versions/TIME/PATH" to "NAME/PATH", and appends that with a NUL. */
static int present_path(struct client *client, const char *source, struct buf *ret)
{
	char folder[NAME_MAX + 1], top[NAME_MAX + 1], time[NAME_MAX + 1];
	const char *rest = split_top(source, folder);

	if (!*rest || !name_of_versions(folder, top))
		return err_set(&client->error, -EINVAL,
			       "Only a path in an earlier version can be restored. It begins with "
			       "NAME" NAME_VERSIONS "/TIME.");
	rest = split_top(rest + 1, time);
	if (buf_printf(ret, "%s%s", top, rest) < 0 || buf_terminate(ret) < 0)
		return client_refuse(client, -ENOMEM, "");
	return 0;
}

/* Replaces @name in @folder by a copy of @from_name in @from, a folder of an earlier version. If
 * @from has no such entry, @name is only removed. */
static int restore_entry(struct client *client, const struct client_entry *from,
			 const char *from_name, const struct client_entry *folder, const char *name)
{
	struct client_entry source;
	const int found = client_lookup(client, from, from_name, CLIENT_EXACT, &source);
	const int r =
	    found == 0 || found == -ENOENT ? remove_if_present(client, folder, name) : found;

	return r < 0 || found < 0 ? r : client_copy(client, &source, folder, name);
}

bool client_is_journal(struct client *client, const char *source)
{
	const size_t savepoint = client_savepoint(client);
	const struct err before = client->error;
	struct client_entry from, folder, database;
	struct buf path = BUF_INIT(0);
	const char *name = path_name(source);
	const size_t stem_len = unit_stem_length(name);
	char stem[NAME_MAX + 1];
	bool is_journal = false;

	if (stem_len == 0 || stem_len > NAME_MAX || !name[stem_len])
		return false;
	snprintf(stem, sizeof(stem), "%.*s", (int)stem_len, name);
	if (present_path(client, source, &path) == 0 && strchr((const char *)path.data, '/') &&
	    client_find_parent(client, source, false, &from, &name) == 0) {
		if (client_find_parent(client, (const char *)path.data, false, &folder, &name) < 0)
			folder = from;
		is_journal =
		    (client_lookup(client, &from, stem, CLIENT_NAME, &database) != -ENOENT ||
		     client_lookup(client, &folder, stem, CLIENT_NAME, &database) != -ENOENT) &&
		    have_journals(client, (struct choice[]){ { &from, stem }, { &folder, stem } });
	}
	buf_deinit(&path);
	client_release(client, savepoint);
	client->error = before;
	return is_journal;
}

/* Restores @source, and its journals if it is a database. */
static int restore_unit(struct client *client, const char *source, struct buf *ret_path,
			struct buf *ret_undo)
{
	struct client_entry from, entry, folder, old;
	struct undo undo = { .cannot_store = false };
	struct unit_name names[UNIT_FILES];
	const char *path, *from_name, *name;
	bool is_database;
	size_t n_names;
	int r = present_path(client, source, ret_path);

	if (r < 0)
		return r;
	r = client_find_parent(client, source, false, &from, &from_name);
	if (r < 0)
		return r;
	r = client_lookup(client, &from, from_name, CLIENT_EXACT, &entry);
	if (r < 0)
		return r;
	if (!entry.is_read_only)
		return err_set(&client->error, -EINVAL,
			       "This is no earlier version, but a folder with such a name.");
	path = (const char *)ret_path->data;
	if (client_find(client, NULL, path, CLIENT_NAME, &old) == 0)
		r = undo_add(client, &undo, path);
	if (r < 0)
		goto out;
	r = client_find_parent(client, path, true, &folder, &name);
	if (r < 0)
		goto out;
	is_database =
	    S_ISREG(entry.mode) &&
	    have_journals(client, (struct choice[]){ { &from, from_name }, { &folder, name } });
	n_names = unit_names(name, is_database, names);
	r = restore_entry(client, &from, from_name, &folder, name);
	for (size_t i = 1; r == 0 && i < n_names; i++)
		r = restore_entry(client, &from, names[i].s, &folder, names[i].s);
out:
	return undo_end(client, &undo, r, ret_undo);
}

/* SQLite would apply a journal that came back alone to the newer database, and so corrupt it. */
int client_restore(struct client *client, const char *source, struct buf *ret_path,
		   struct buf *ret_undo)
{
	const char *name = path_name(source);
	const size_t len =
	    client_is_journal(client, source) ? unit_stem_length(name) : strlen(name);
	char *unit = strndup(source, (size_t)(name - source) + len);
	const int r = unit ? restore_unit(client, unit, ret_path, ret_undo)
			   : client_refuse(client, -ENOMEM, "");

	free(unit);
	return r;
}

/* ---- conflicts ---- */

int client_original_of(const char *copy, struct buf *ret, char ret_machine[NAME_MAX + 1])
{
	const char *name = path_name(copy);
	struct conflict_tag tag;
	int r;

	if (strlen(name) > NAME_MAX || !conflict_tag_find(name, &tag))
		return -EINVAL;
	snprintf(ret_machine, NAME_MAX + 1, "%.*s", (int)tag.host_len, tag.host);
	r = buf_printf(ret, "%.*s%s", (int)(tag.start - copy), copy, tag.end);
	return r < 0 ? r : buf_terminate(ret);
}

/* Replaces @original and its journals by their conflict @copies. All originals are removed first,
 * so that a database never lies beside a journal from the other side of the conflict. */
static int keep_copy(struct client *client, const struct client_entry *folder,
		     const struct unit_name *copies, size_t n_copies, const char *original,
		     bool is_database)
{
	struct unit_name originals[UNIT_FILES];
	const size_t n_originals = unit_names(original, is_database, originals);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n_originals; i++)
		r = remove_if_present(client, folder, originals[i].s);
	for (size_t i = 0; r == 0 && i < n_copies; i++) {
		r = client_rename(client, folder, copies[i].s, folder, originals[i].s);
		r = r == -ENOENT && i > 0 ? 0 : r;
	}
	return r;
}

int client_resolve(struct client *client, const char *copy, bool keeps_copy, struct buf *ret_undo)
{
	struct undo undo = { .cannot_store = false };
	struct client_entry folder, entry, other;
	struct unit_name copies[UNIT_FILES];
	struct buf original = BUF_INIT(0);
	char machine[NAME_MAX + 1];
	const char *name, *original_name;
	bool is_database;
	size_t n_copies;
	int r = client_original_of(copy, &original, machine);

	if (r < 0) {
		r = err_set(&client->error, r, "This is not the name of a conflict copy.");
		goto out;
	}
	r = client_find_parent(client, copy, false, &folder, &name);
	if (r < 0)
		goto out;
	r = client_lookup(client, &folder, name, CLIENT_NAME, &entry);
	if (r < 0)
		goto out;
	r = undo_add(client, &undo, copy);
	if (r < 0)
		goto out;
	original_name = (const char *)original.data + (name - copy);
	is_database = S_ISREG(entry.mode) &&
		      have_journals(client, (struct choice[]){ { &folder, name },
							       { &folder, original_name } });
	n_copies = unit_names(name, is_database, copies);
	if (!keeps_copy) {
		for (size_t i = 0; r == 0 && i < n_copies; i++)
			r = remove_if_present(client, &folder, copies[i].s);
		goto out;
	}
	if (client_find(client, NULL, (const char *)original.data, CLIENT_NAME, &other) == 0)
		r = undo_add(client, &undo, (const char *)original.data);
	if (r < 0)
		goto out;
	r = keep_copy(client, &folder, copies, n_copies, original_name, is_database);
out:
	buf_deinit(&original);
	return undo_end(client, &undo, r, ret_undo);
}
