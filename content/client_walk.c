/* Visits all entries below a folder, depth first and without recursion. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "content/client.h"
#include "content/client_call.h"
#include "types/cid_set.h"

/* A folder that the walk has entered. */
struct level {
	struct client_entry folder;
	struct buf names; /* the NUL-terminated names of the folder's entries */
	size_t next;      /* offset of the next name in @names */
	size_t savepoint; /* keeps the folder and its parents referenced */
	size_t path_len;  /* length of the folder's path */
};

static struct level *last_level(const struct client_walk *walk)
{
	return (struct level *)(void *)(walk->levels.data + walk->levels.len) - 1;
}

static void drop_level(struct client_walk *walk)
{
	buf_deinit(&last_level(walk)->names);
	walk->levels.len -= sizeof(struct level);
}

int client_walk_enter(struct client *client, struct client_walk *walk,
		      const struct client_entry *folder)
{
	struct level level = { .folder = *folder,
			       .savepoint = client_savepoint(client),
			       .path_len = walk->path.len };
	int r = walk->only_overlay ? client_list_overlay(client, folder, &level.names)
				   : client_list(client, folder, &level.names);

	if (r == 0 && buf_append(&walk->levels, &level, sizeof(level)) < 0)
		r = client_refuse(client, -ENOMEM, "");
	if (r < 0)
		buf_deinit(&level.names);
	return r;
}

/* Sets walk->parent and walk->name for an entry of the innermost folder, after the caller has set
 * walk->path. Returns @step or -ENOMEM. */
static int end_step(struct client *client, struct client_walk *walk, enum client_step step)
{
	const struct level *level = last_level(walk);

	if (buf_terminate(&walk->path) < 0)
		return client_refuse(client, -ENOMEM, "");
	walk->parent = level->folder;
	walk->name = (const char *)walk->path.data + level->path_len + (level->path_len > 0);
	return (int)step;
}

int client_walk_next(struct client *client, struct client_walk *walk)
{
	struct level *level = last_level(walk);

	client_release(client, level->savepoint);
	walk->path.len = level->path_len;
	while (level->next < level->names.len) {
		const char *name = (const char *)level->names.data + level->next;
		int r;

		if (atomic_load(&client->is_interrupted))
			return client_refuse(client, -EINTR, "");
		level->next += strlen(name) + 1;
		r = client_lookup(client, &level->folder, name, walk->wait, &walk->entry);
		if (r == -ENOENT) /* The entry was removed after the listing. */
			continue;
		if (r < 0)
			return r;
		if (buf_printf(&walk->path, "%s%s", level->path_len > 0 ? "/" : "", name) < 0)
			return client_refuse(client, -ENOMEM, "");
		return end_step(client, walk, CLIENT_ENTRY);
	}
	if (walk->levels.len == sizeof(*level))
		return CLIENT_END;
	walk->entry = level->folder;
	drop_level(walk);
	return end_step(client, walk, CLIENT_LEAVE);
}

void client_walk_end(struct client *client, struct client_walk *walk)
{
	while (walk->levels.len > 0) {
		client_release(client, last_level(walk)->savepoint);
		drop_level(walk);
	}
	buf_deinit(&walk->levels);
	buf_deinit(&walk->path);
}

/* ---- checking a tree ---- */

/* The state of a check, which enters each stored folder once. */
struct tree_check {
	struct client_walk walk;
	bool removes;
	struct cid_set seen; /* the stored folders, each with its index in @sizes as a note */
	/* A uint64_t for each folder that was entered. Until the walk leaves the folder, it is the
	 * value of @entries at its start. Then it is the number of entries below the folder. */
	struct buf sizes;
	struct buf open;   /* a stack with the index (uint64_t) of each folder on the path */
	uint64_t entries;  /* the entries that a walk along all paths would have met so far */
	uint64_t repeated; /* those of @entries that are below a further link to a folder */
};

static uint64_t *size_at(const struct tree_check *check, uint64_t index)
{
	return (uint64_t *)(void *)check->sizes.data + index;
}

/* Counts the entries of a folder that the check has met before. A removal does not visit them. */
static int count_repeat(struct client *client, struct tree_check *check, uint64_t index)
{
	if (check->removes)
		return 0;
	check->entries += *size_at(check, index);
	check->repeated += *size_at(check, index);
	if (check->repeated <= CLIENT_REPEATED_MAX)
		return 0;
	return err_set(&client->error, -EINVAL,
		       "This folder links to the same subfolders so often that its archive would "
		       "repeat more than %d entries. Download a subfolder instead.",
		       CLIENT_REPEATED_MAX);
}

static void leave_folder(struct tree_check *check)
{
	uint64_t index;

	check->open.len -= sizeof(index);
	memcpy(&index, check->open.data + check->open.len, sizeof(index));
	*size_at(check, index) = check->entries - *size_at(check, index);
}

/* Checks that a file is readable, unless the client removes it. Enters a folder, unless the check
 * has met a folder with the same CID. */
static int check_entry(struct client *client, struct tree_check *check,
		       const struct client_entry *entry)
{
	uint64_t index = check->sizes.len / sizeof(index);
	int r;

	check->entries++;
	if (!S_ISDIR(entry->mode))
		return check->removes || client_may(client, entry, R_OK)
			   ? 0
			   : client_refuse(client, -EACCES, "");
	r = cid_defined(&entry->cid) ? cid_set_note(&check->seen, &entry->cid, &index) : 0;
	if (r == 1)
		return count_repeat(client, check, index);
	if (r < 0 || buf_append(&check->sizes, &check->entries, sizeof(check->entries)) < 0 ||
	    buf_append(&check->open, &index, sizeof(index)) < 0)
		return client_refuse(client, -ENOMEM, "");
	return client_walk_enter(client, &check->walk, entry);
}

/* Ends without an error after @steps steps of the walk. */
static int check_tree(struct client *client, const struct client_entry *entry, bool removes,
		      uint64_t steps)
{
	struct tree_check check = { .walk.wait = removes ? CLIENT_NAME : CLIENT_EXACT,
				    .removes = removes };
	struct client_walk *walk = &check.walk;
	int r;

	cid_set_init(&check.seen);
	r = check_entry(client, &check, entry);
	while (r >= 0 && walk->levels.len > 0 && steps-- > 0 &&
	       (r = client_walk_next(client, walk)) > 0) {
		if (removes && !client_may(client, &walk->parent, W_OK))
			r = client_refuse(client, -EACCES, "");
		else if (r == CLIENT_ENTRY)
			r = check_entry(client, &check, &walk->entry);
		else
			leave_folder(&check);
	}
	client_walk_end(client, walk);
	cid_set_deinit(&check.seen);
	buf_deinit(&check.sizes);
	buf_deinit(&check.open);
	return r < 0 ? r : 0;
}

int client_check_tree(struct client *client, const struct client_entry *entry, bool removes)
{
	return client->allows ? check_tree(client, entry, removes, UINT64_MAX) : 0;
}

int client_check_repeats(struct client *client, const struct client_entry *folder, uint64_t steps)
{
	return check_tree(client, folder, false, steps);
}
