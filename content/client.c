/* The lookups, listings and reads of a client. */
#include "content/client.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "content/blocks.h"
#include "content/client_call.h"
#include "content/internal.h"
#include "content/missing.h"
#include "content/names.h"
#include "content/operations.h"
#include "content/tree.h"
#include "content/unstored.h"
#include "types/cid_text.h"

static struct node *node_of(const struct content_task *task)
{
	return node_find(&task->content->overlay.nodes, task->node);
}

/* ---- references ---- */

size_t client_savepoint(const struct client *client)
{
	return client->held.len;
}

struct release_args {
	struct buf *held;
	size_t savepoint;
};

static int forget_nodes(struct content_task *task, void *arg)
{
	const struct release_args *args = arg;
	struct buf *held = args->held;
	uint64_t number;

	while (held->len > args->savepoint) {
		held->len -= sizeof(number);
		memcpy(&number, held->data + held->len, sizeof(number));
		content_forget(task->content, number, 1);
	}
	return 0;
}

void client_release(struct client *client, size_t savepoint)
{
	struct release_args args = { .held = &client->held, .savepoint = savepoint };
	struct client_call call = { .work = forget_nodes, .arg = &args };

	if (client->held.len > savepoint)
		client_run(client, &call);
}

void client_deinit(struct client *client)
{
	client_release(client, 0);
	buf_deinit(&client->held);
}

/* ---- finding ---- */

/* The mode of the root is not checked: as in the mount, the right to change pins is enough for
 * top-level names. A guessed mode permits nothing, since the real one may be stricter. */
bool client_may(const struct client *client, const struct client_entry *entry, unsigned wanted)
{
	return !client->allows || entry->node == CONTENT_ROOT ||
	       (!entry->is_guess && client->allows(client, entry->mode, wanted));
}

struct lookup {
	enum client_wait wait;
	struct client_entry found;
};

/* Replaces *@node, whose attributes are a guess, by the node with the real attributes. Unless the
 * result is 0, the caller no longer holds a reference. */
static int confirm(struct content_task *task, enum client_wait wait, struct node **node)
{
	struct unixfs block;
	struct cid cid;
	int r;

	node_cid(*node, &cid);
	node_release(&task->content->overlay.nodes, *node, 1);
	task->progress.has_short_timeout = false;
	r = block_get(task, &cid, wait == CLIENT_EXACT ? BLOCK_ANYWHERE : BLOCK_SOON, &block);
	return r != 0 ? r : overlay_lookup(&task->content->overlay, task->node, task->name, node);
}

/* Looks up the task's entry. It bypasses content_lookup, which would record that the kernel has
 * seen the node's attributes. */
static int look_up(struct content_task *task, void *arg)
{
	struct overlay *overlay = &task->content->overlay;
	struct lookup *lookup = arg;
	struct node *node;
	int r = tree_lookup(task, &node);

	if (r == 0 && node->attr.provisional && lookup->wait != CLIENT_NAME &&
	    (lookup->wait != CLIENT_GUESS || missing_is_stand_in(node)))
		r = confirm(task, lookup->wait, &node);
	if (r != 0)
		return r;
	if (node_is_generated(node)) {
		node_release(&overlay->nodes, node, 1);
		return -ENOENT;
	}
	lookup->found = (struct client_entry){
		.node = node->number,
		.mode = missing_is_stand_in(node) ? S_IFREG | 0644 : node->attr.mode,
		.size = S_ISDIR(node->attr.mode) ? 0 : node->attr.size,
		.mtime_ns = node->attr.mtime_ns,
		.is_guess = node->attr.provisional,
		.has_hole = missing_has_hole(task->content, node),
		.is_read_only = node->role != NODE_PLAIN,
	};
	if (!inode_exists(overlay->log.map, node->number))
		node_cid(node, &lookup->found.cid);
	return 0;
}

int client_lookup(struct client *client, const struct client_entry *folder, const char *name,
		  enum client_wait wait, struct client_entry *ret)
{
	struct lookup lookup = { .wait = wait };
	struct client_call call = { .task = { .node = folder->node, .name = name },
				    .work = look_up,
				    .arg = &lookup };
	int r;

	if (!S_ISDIR(folder->mode))
		return client_refuse(client, -ENOTDIR, name);
	if (!client_may(client, folder, X_OK))
		return client_refuse(client, -EACCES, name);
	if (buf_reserve(&client->held, sizeof(lookup.found.node)) < 0)
		return client_refuse(client, -ENOMEM, name);
	r = client_run(client, &call);
	if (r < 0)
		return r;
	buf_append(&client->held, &lookup.found.node, sizeof(lookup.found.node));
	lookup.found.is_read_only |= folder->is_read_only;
	*ret = lookup.found;
	return 0;
}

int client_find(struct client *client, const struct cid *root, const char *path,
		enum client_wait wait, struct client_entry *ret)
{
	struct client_entry at = { .node = CONTENT_ROOT, .mode = S_IFDIR | 0755 };
	char name[NAME_MAX + 1];
	int r = 0;

	if (root) {
		r = client_lookup(client, &at, CONTENT_BY_CID, CLIENT_GUESS, &at);
		if (r == 0)
			r = client_lookup(client, &at, cid_text(root).s,
					  *path ? CLIENT_EXACT : wait, &at);
	}
	/* Intermediate folders are looked up exactly, because the permission check needs their
	 * modes. */
	while (r == 0 && *path) {
		const size_t n = strcspn(path, "/");

		if (n > NAME_MAX)
			return err_set(&client->error, -ENAMETOOLONG,
				       "A name can have at most %d bytes. Choose a shorter one.",
				       NAME_MAX);
		snprintf(name, sizeof(name), "%.*s", (int)n, path);
		path += n + (path[n] == '/');
		r = client_lookup(client, &at, name, *path ? CLIENT_EXACT : wait, &at);
	}
	if (r == 0)
		*ret = at;
	return r;
}

/* ---- folders and links ---- */

static int add_name(void *names, const char *name, mode_t type)
{
	return buf_append(names, name, strlen(name) + 1);
}

static int open_folder(struct content_task *task, void *ret_open)
{
	return content_open_folder(task, O_RDONLY, ret_open);
}

static int load_entries(struct content_task *task, void *open)
{
	return content_list(task, open, 0);
}

int client_list(struct client *client, const struct client_entry *folder, struct buf *ret)
{
	struct content_open *open = NULL;
	struct client_call opening = { .task.node = folder->node,
				       .work = open_folder,
				       .arg = &open };
	struct client_call listing = { .task.node = folder->node, .work = load_entries };
	char name[NAME_MAX + 1];
	mode_t type;
	int r = client_may(client, folder, R_OK) ? client_run(client, &opening)
						 : client_refuse(client, -EACCES, "");

	if (r < 0)
		return r;
	listing.arg = open;
	r = client_run(client, &listing);
	/* Only the tasks of this client use the listing, so it needs no lock. */
	for (uint64_t i = 2; (r == 0 || (r == -EIO && open->listing.lacks_shards)) &&
			     content_entry(open, i, name, &type);
	     i++)
		if (add_name(ret, name, type) < 0)
			r = client_refuse(client, -ENOMEM, "");
	client_close(client, open);
	return r;
}

static int list_overlay(struct content_task *task, void *arg)
{
	struct place place;
	const int r = overlay_resolve(&task->content->overlay, task->node, &place);

	return r != 0 ? r : overlay_list(&task->content->overlay, &place, add_name, arg);
}

int client_list_overlay(struct client *client, const struct client_entry *folder, struct buf *ret)
{
	struct client_call call = { .task.node = folder->node, .work = list_overlay, .arg = ret };

	return client_run(client, &call);
}

struct measuring {
	const struct cid *folder;
	uint64_t size;
};

/* Adds up the sizes that the first block of a folder states for its links, up to INT64_MAX. */
static int measure(struct content_task *task, void *arg)
{
	struct measuring *measuring = arg;
	struct unixfs_entry entry;
	struct unixfs block;
	const int r = block_get(task, measuring->folder, BLOCK_SOON, &block);

	while (r == 0 && unixfs_next(&block.entries, &entry) == 1) {
		const uint64_t room = (uint64_t)INT64_MAX - measuring->size;

		measuring->size += entry.size < room ? entry.size : room;
	}
	return r;
}

int client_measure(struct client *client, const struct client_entry *folder, uint64_t *ret)
{
	struct measuring measuring = { &folder->cid, 0 };
	struct client_call call = { .work = measure, .arg = &measuring };
	const int r = cid_defined(&folder->cid) ? client_run(client, &call)
						: client_refuse(client, -ENODATA, "");

	if (r == 0)
		*ret = measuring.size;
	return r;
}

static int read_link(struct content_task *task, void *target)
{
	return content_readlink(task, target);
}

int client_readlink(struct client *client, const struct client_entry *link, struct buf *ret)
{
	struct client_call call = { .task.node = link->node, .work = read_link, .arg = ret };

	return client_run(client, &call);
}

/* ---- files ---- */

/* Opens the task's file. It bypasses content_open_file, which would also update the record of what
 * the kernel has cached. */
static int open_to_read(struct content_task *task, void *ret_open)
{
	struct content_open *open = tree_new_open(task);
	const int r =
	    open ? overlay_open(&task->content->overlay, node_of(task), O_RDONLY, &open->file)
		 : -ENOMEM;

	return tree_end_open(task, open, r, ret_open);
}

int client_open(struct client *client, const struct client_entry *file, struct content_open **ret)
{
	struct client_call call = { .task.node = file->node, .work = open_to_read, .arg = ret };

	if (!client_may(client, file, R_OK))
		return client_refuse(client, -EACCES, "");
	return client_run(client, &call);
}

struct read_args {
	struct content_open *open;
	uint64_t offset;
	size_t size;
	struct buf *out;
};

static int read_bytes(struct content_task *task, void *arg)
{
	const struct read_args *args = arg;

	return content_read(task, args->open, args->offset, args->size, args->out);
}

int client_read(struct client *client, struct content_open *open, uint64_t offset, size_t n,
		struct buf *ret)
{
	struct read_args args = { .open = open, .offset = offset, .size = n, .out = ret };
	struct client_call call = { .task.node = open->node, .work = read_bytes, .arg = &args };

	return client_run(client, &call);
}

static int close_open(struct content_task *task, void *open)
{
	return content_close(task, open);
}

void client_close(struct client *client, struct content_open *open)
{
	struct client_call call = { .work = close_open, .arg = open };

	client_run(client, &call);
}

/* ---- top-level names ---- */

static int describe_top(struct content_task *task, void *arg)
{
	struct content *content = task->content;
	const struct item *entry = entry_find(content->overlay.log.map, OVERLAY_ROOT, task->name);
	struct client_top *top = arg;
	struct named_pin pin;
	const int r = name_present(content, task->name, &pin);

	if (r < 0 && r != -ENOENT)
		return r;
	top->pin.len = 0;
	if (r == 0)
		cid_copy(&top->pin, &pin.cid);
	top->exists = entry ? entry_of(entry).child != 0 : r == 0;
	top->storing = unstored_describe(content, task->name, top->unstored, sizeof(top->unstored),
					 &top->failure);
	return 0;
}

int client_describe_top(struct client *client, const char *name, struct client_top *ret)
{
	struct client_call call = { .task.name = name, .work = describe_top, .arg = ret };

	return client_run(client, &call);
}

/* The arguments and results of list_versions. */
struct version_list {
	char folder[NAME_MAX + sizeof(NAME_VERSIONS)];
	size_t room; /* number of versions that may still be added */
	struct buf *out;
	bool has_more;
};

/* Appends a struct client_version. Returns 1, which ends the iteration, if the list is full. */
static int add_version(void *arg, const char *name, const struct named_pin *pin)
{
	struct version_list *list = arg;
	struct client_version version;

	if (list->room == 0)
		return 1;
	list->room--;
	snprintf(version.path, sizeof(version.path), "%s/%.64s", list->folder, name);
	cid_copy(&version.pin, &pin->cid);
	return buf_append(list->out, &version, sizeof(version));
}

static int list_versions(struct content_task *task, void *arg)
{
	struct version_list *list = arg;
	const int r = name_versions(task->content, list->folder, add_version, list);

	list->has_more = r == 1;
	return r == 1 || r == -ENOENT ? 0 : r;
}

int client_list_versions(struct client *client, const char *name, size_t max, struct buf *ret)
{
	struct version_list list = { .room = max, .out = ret };
	struct client_call call = { .work = list_versions, .arg = &list };
	int r;

	snprintf(list.folder, sizeof(list.folder), "%.*s" NAME_VERSIONS, NAME_MAX, name);
	r = client_run(client, &call);
	return r < 0 ? r : list.has_more;
}
