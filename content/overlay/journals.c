/*
 * Keeps a program from writing the journal of a database that another peer has replaced. Such a
 * journal has pages of the old database, and the next reader would copy them into the new one.
 *
 * SQLite opens a database and then its X-journal or X-wal, all with O_RDWR. So a journal belongs to
 * the last file X that was opened like that before it. A program that opens the new database is
 * therefore not affected by one that still has the old database open.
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

/* Returns the node of the database of the journal @name, or NULL. @position is the journal's link
 * in overlay.files, or the head of that list if the journal is not open yet. */
static struct node *find_database(const struct overlay *overlay, const struct list *position,
				  uint64_t folder, const char *name)
{
	const size_t stem = unit_stem_length(name);

	if (!name[stem] || strcmp(name + stem, unit_suffixes[UNIT_SHM]) == 0)
		return NULL;
	for (struct list *at = position->prev; at != &overlay->files; at = at->prev) {
		const struct overlay_file *file = container_of(at, struct overlay_file, link);
		struct node *node = file->node;

		if (reads_and_writes(file->flags) && node->parent == folder &&
		    strncmp(node->name, name, stem) == 0 && !node->name[stem])
			return node;
	}
	return NULL;
}

/* @is_unstored: the journal is in the overlay. No rebase has changed its unit since it got there,
 * so the check needs no block. */
static int check_database(struct overlay *overlay, struct node *database, bool is_unstored)
{
	struct node *folder;
	struct inode inode;
	struct place place;
	int r;

	/* A database with an inode was changed or removed on this peer. */
	if (!database || inode_exists(overlay->log.map, database->number))
		return 0;
	if (database->gone)
		return -ESTALE;
	if (is_unstored)
		return 0;
	/* The copy-up keeps the name on its base until the journal is in the overlay. */
	folder = node_find(&overlay->nodes, database->parent);
	r = folder ? overlay_copy_up(overlay, folder, true, &inode) : 0;
	return r != 0 ? r : overlay_locate(overlay, database, &place);
}

int journal_check_new(struct overlay *overlay, uint64_t folder, const char *name, int flags)
{
	if (!reads_and_writes(flags))
		return 0;
	return check_database(overlay, find_database(overlay, &overlay->files, folder, name),
			      false);
}

int journal_check_write(struct overlay *overlay, const struct overlay_file *file)
{
	const struct node *node = file->node;
	struct node *database = reads_and_writes(file->flags) && !node->gone
				    ? find_database(overlay, &file->link, node->parent, node->name)
				    : NULL;

	return check_database(overlay, database,
			      database && inode_exists(overlay->log.map, node->number));
}
