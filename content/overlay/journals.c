/*
 * Keeps a program from writing the journal of a database that another peer has replaced. Such a
 * journal has pages of the old database, and the next reader would copy them into the new one.
 *
 * SQLite opens a database and then its X-journal or X-wal, all with O_RDWR. So a journal belongs to
 * the last file X that was opened like that before it. A program that opens the new database is
 * therefore not affected by one that still has the old database open.
 *
 * Each of the two files can follow a rename by another peer. They still belong together by the
 * paths that they had before, and the journal can be changed only while it is beside its database.
 */
#include <errno.h>
#include <string.h>

#include "content/overlay/databases.h"
#include "content/overlay/internal.h"
#include "util/container.h"

static bool reads_and_writes(int flags)
{
	return (flags & O_ACCMODE) == O_RDWR;
}

/* Returns whether @journal is X-journal or X-wal for the name X of @database. */
static bool is_journal_name(const char *journal, const char *database)
{
	const size_t stem = unit_stem_length(journal);

	return journal[stem] && strcmp(journal + stem, unit_suffixes[UNIT_SHM]) != 0 &&
	       strncmp(database, journal, stem) == 0 && !database[stem];
}

static bool is_beside(const struct node *database, uint64_t folder, const char *journal)
{
	return database->parent == folder && is_journal_name(journal, database->name);
}

static bool has_followed(const struct overlay_file *file)
{
	return file->origin_name[0] != '\0';
}

void overlay_keep_origins(struct overlay *overlay, const struct node *node)
{
	list_each_entry (struct overlay_file, file, &overlay->files, link) {
		if (file->node != node || has_followed(file))
			continue;
		file->origin_folder = node->parent;
		strcpy(file->origin_name, node->name);
	}
}

/* Returns the open database of the journal @name, or NULL. @position is the journal's link in
 * overlay.files, or the head of that list if the journal is not open yet. */
static const struct overlay_file *find_database(const struct overlay *overlay,
						const struct list *position, uint64_t folder,
						const char *name)
{
	if (!name[unit_stem_length(name)])
		return NULL;
	for (struct list *at = position->prev; at != &overlay->files; at = at->prev) {
		const struct overlay_file *file = container_of(at, struct overlay_file, link);

		if (reads_and_writes(file->flags) &&
		    (is_beside(file->node, folder, name) ||
		     (file->origin_folder == folder && is_journal_name(name, file->origin_name))))
			return file;
	}
	return NULL;
}

/* @was_checked: the journal has passed this check since it got into the overlay. No rebase has
 * changed its unit since then, so the check needs no block. */
static int check_database(struct overlay *overlay, struct node *database, bool was_checked)
{
	struct node *folder;
	struct inode inode;
	struct place place;
	int r;

	/* A database with an inode was changed or removed on this peer. */
	if (inode_exists(overlay->log.map, database->number))
		return 0;
	if (database->gone)
		return -ESTALE;
	if (was_checked)
		return 0;
	/* The copy-up keeps the name on its base until the journal is in the overlay. */
	folder = node_find(&overlay->nodes, database->parent);
	r = folder ? overlay_copy_up(overlay, folder, true, &inode) : 0;
	return r != 0 ? r : overlay_locate(overlay, database, &place);
}

int journal_check_new(struct overlay *overlay, uint64_t folder, const char *name, int flags)
{
	const struct overlay_file *database =
	    reads_and_writes(flags) ? find_database(overlay, &overlay->files, folder, name) : NULL;

	if (!database)
		return 0;
	if (!is_beside(database->node, folder, name))
		return -ESTALE;
	return check_database(overlay, database->node, false);
}

/* Returns the open database of @file if that is a journal, or NULL. */
static const struct overlay_file *database_of(const struct overlay *overlay,
					      const struct overlay_file *file)
{
	const struct list *position = file->link.prev ? &file->link : &overlay->files;

	if (!reads_and_writes(file->flags) || file->node->gone)
		return NULL;
	return has_followed(file)
		   ? find_database(overlay, position, file->origin_folder, file->origin_name)
		   : find_database(overlay, position, file->node->parent, file->node->name);
}

const struct node *overlay_left_database(const struct overlay *overlay,
					 const struct overlay_file *file)
{
	const struct overlay_file *database =
	    has_followed(file) ? database_of(overlay, file) : NULL;

	return database && !is_beside(database->node, file->node->parent, file->node->name)
		   ? database->node
		   : NULL;
}

int journal_check_edit(struct overlay *overlay, struct overlay_file *file)
{
	const struct overlay_file *database = database_of(overlay, file);
	const struct node *node = file->node;
	struct inode inode;
	uint64_t content;
	int r;

	if (!database)
		return 0;
	if ((has_followed(file) || has_followed(database)) &&
	    !is_beside(database->node, node->parent, node->name))
		return -ESTALE;
	content =
	    inode_find(overlay->log.map, ITEM_INODE, node->number, &inode) ? inode.content : 0;
	r = check_database(overlay, database->node, content && content == file->checked_content);
	if (r == 0)
		file->checked_content = content;
	return r;
}
