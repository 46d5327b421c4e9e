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
	size_t mark;      /* the client_mark that keeps the folder and its parents referenced */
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
			       .mark = client_mark(client),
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

	client_release(client, level->mark);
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
		client_release(client, last_level(walk)->mark);
		drop_level(walk);
	}
	buf_deinit(&walk->levels);
	buf_deinit(&walk->path);
}

/* ---- permissions ---- */

/* Checks that a file is readable, unless the client @removes it. Enters a folder, unless a folder
 * with the same CID is in @seen. */
static int check_entry(struct client *client, struct client_walk *walk,
		       const struct client_entry *entry, bool removes, struct cid_set *seen)
{
	int r;

	if (!S_ISDIR(entry->mode))
		return removes || client_may(client, entry, R_OK)
			   ? 0
			   : client_refuse(client, -EACCES, "");
	r = cid_defined(&entry->cid) ? cid_set_add(seen, &entry->cid) : 0;
	if (r != 0)
		return r < 0 ? client_refuse(client, r, "") : 0;
	return client_walk_enter(client, walk, entry);
}

int client_check_tree(struct client *client, const struct client_entry *entry, bool removes)
{
	struct client_walk walk = { .wait = CLIENT_EXACT };
	struct cid_set seen;
	int r;

	if (!client->allows)
		return 0;
	cid_set_init(&seen);
	r = check_entry(client, &walk, entry, removes, &seen);
	while (r >= 0 && walk.levels.len > 0 && (r = client_walk_next(client, &walk)) > 0) {
		if (removes && !client_may(client, &walk.parent, W_OK))
			r = client_refuse(client, -EACCES, "");
		else if (r == CLIENT_ENTRY)
			r = check_entry(client, &walk, &walk.entry, removes, &seen);
	}
	client_walk_end(client, &walk);
	cid_set_deinit(&seen);
	return r < 0 ? r : 0;
}
