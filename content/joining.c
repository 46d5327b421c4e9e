/* Lists and renames the unstored changes of a peer that joins a cluster. No function here waits. */
#include <errno.h>

#include "content/content.h"
#include "content/durable.h"
#include "content/internal.h"
#include "content/names.h"
#include "content/threads.h"

/* Takes content.lock and returns true. Returns false, without the lock, if the lock is busy, the
 * redo log is not replayed yet, or a version is being stored. */
static bool try_lock(struct content *content)
{
	bool is_idle;

	if (pthread_mutex_trylock(&content->lock) != 0)
		return false;
	is_idle = content->log.is_loaded;
	list_each_entry (const struct change, change, &content->overlay.changes.all, link)
		is_idle &= !change->busy;
	if (is_idle)
		content_enter(content, NULL);
	else
		pthread_mutex_unlock(&content->lock);
	return is_idle;
}

int content_each_unstored(struct content *content, content_unstored_each each, void *arg)
{
	const struct overlay *overlay = &content->overlay;
	int r = 0;

	if (!try_lock(content))
		return -EAGAIN;
	list_each_entry (const struct change, change, &overlay->changes.all, link) {
		const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, change->name);
		struct name_state state;
		struct inode root;

		if (r < 0 || !top || !name_state_find(overlay->log.map, change->name, &state))
			continue;
		if (inode_find(overlay->log.map, ITEM_INODE, entry_of(top).child, &root))
			r = each(arg, change->name, &state.base, root.attr.mode);
		else
			r = each(arg, change->name, &state.base, 0);
	}
	pthread_mutex_unlock(&content->lock);
	return r;
}

/* Returns whether the changes or the node of the top-level name @from belong to the pins that were
 * renamed to @to. */
static bool is_renamed(struct content *content, const char *from, const char *to)
{
	const struct node *node = node_named(&content->overlay.nodes, OVERLAY_ROOT, from);
	struct name_state state;
	enum name_use use;
	struct cid cid;

	if (change_find(&content->overlay, to))
		return false;
	if (name_state_find(content->overlay.log.map, from, &state)) {
		use = cid_defined(&state.base) ? name_use(content, from, &state.base) : NAME_LACKS;
		return use != NAME_SHOWS && use != NAME_HAD;
	}
	if (!node)
		return false;
	node_cid(node, &cid);
	return cid_defined(&cid) && name_use(content, to, &cid) == NAME_SHOWS;
}

int content_rename_unstored(struct content *content, const char *from, const char *to)
{
	const struct redo *log = &content->overlay.log;
	int r = 0;

	if (!try_lock(content))
		return -EAGAIN;
	if (is_renamed(content, from, to)) {
		r = overlay_relabel(&content->overlay, from, to);
		content->log.relabelled = log->changed;
		durable_note_batches(content);
	}
	if (r == 0 && log->synced < content->log.relabelled) {
		durable_sync_soon(content);
		r = log->sync_error < 0 ? log->sync_error : -EAGAIN;
	}
	pthread_mutex_unlock(&content->lock);
	return r;
}
