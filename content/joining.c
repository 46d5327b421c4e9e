/* What a peer that joins a cluster does with its unstored changes. The functions do not wait. */
#include <errno.h>

#include "content/internal.h"

/* False: the overlay cannot be used at the moment. Otherwise the caller unlocks it. */
static bool try_lock(struct content *c)
{
	bool is_idle;

	if (pthread_mutex_trylock(&c->lock) != 0)
		return false;
	is_idle = c->log.is_loaded;
	list_each_entry (const struct change, change, &c->overlay.changes.all, link)
		is_idle &= !change->busy;
	if (is_idle)
		content_enter(c, NULL);
	else
		pthread_mutex_unlock(&c->lock);
	return is_idle;
}

int content_each_unstored(struct content *c, content_unstored_each each, void *arg)
{
	const struct overlay *o = &c->overlay;
	int r = 0;

	if (!try_lock(c))
		return -EAGAIN;
	list_each_entry (const struct change, change, &o->changes.all, link) {
		const struct item *top = entry_find(o->log.map, OVERLAY_ROOT, change->name);
		struct name_state state;
		struct inode root;

		if (r < 0 || !top || !name_state_find(o->log.map, change->name, &state))
			continue;
		if (inode_find(o->log.map, ITEM_INODE, entry_of(top).child, &root))
			r = each(arg, change->name, &state.base, root.attr.mode);
		else
			r = each(arg, change->name, &state.base, 0);
	}
	pthread_mutex_unlock(&c->lock);
	return r;
}

/* Whether what programs know by the name @from belongs to the pins that are now called @to. */
static bool is_renamed(struct content *c, const char *from, const char *to)
{
	const struct node *node = node_named(&c->overlay.nodes, OVERLAY_ROOT, from);
	struct name_state state;
	enum name_use use;
	struct cid cid;

	if (change_find(&c->overlay, to))
		return false;
	if (name_state_find(c->overlay.log.map, from, &state)) {
		use = cid_defined(&state.base) ? name_use(c, from, &state.base) : NAME_LACKS;
		return use != NAME_SHOWS && use != NAME_HAD;
	}
	if (!node)
		return false;
	node_cid(node, &cid);
	return cid_defined(&cid) && name_use(c, to, &cid) == NAME_SHOWS;
}

int content_rename_unstored(struct content *c, const char *from, const char *to)
{
	const struct redo *log = &c->overlay.log;
	int r = 0;

	if (!try_lock(c))
		return -EAGAIN;
	if (is_renamed(c, from, to)) {
		r = overlay_relabel(&c->overlay, from, to);
		c->log.relabelled = log->changed;
		durable_note_batches(c);
	}
	if (r == 0 && log->synced < c->log.relabelled) {
		durable_sync_soon(c);
		r = log->sync_error < 0 ? log->sync_error : -EAGAIN;
	}
	pthread_mutex_unlock(&c->lock);
	return r;
}
