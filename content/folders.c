/* Entries of folders. A large folder consists of many blocks, which are asked for together. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "content/internal.h"
#include "types/byte_map.h"
#include "types/unixfs_names.h"

#define ENTRIES_MAX (4 << 20)
#define BLOCKS_AT_ONCE 128
#define WALK_FILES 32 /* asked for ahead of a program */

/* Asks for the file @e and those after it, unless it is here. */
static void ask_next(struct content_task *t, struct unixfs_entry e, struct pb_reader entries)
{
	unsigned n = 0;
	struct unixfs u;
	struct cid cid;
	int r;

	do {
		/* No other node is asked for the size of a raw block. */
		r = cid_from_bytes(e.cid, e.cid_len, &cid, NULL);
		if (r == 0 && cid_codec(&cid) != CODEC_RAW)
			r = block_get(t, &cid, BLOCK_ANYWHERE, &u);
		if (n == 0 && r != CONTENT_WAIT)
			return;
	} while (n++ < WALK_FILES && unixfs_next(&entries, &e) == 1);
}

/* A program that looks up one file after the other, in the order of the folder, walks through it.
 */
static void follow_walk(struct content_task *t, struct node *folder,
			const struct unixfs_found *found)
{
	struct pb_reader after_last = found->block.entries;
	struct unixfs_entry next;

	if (folder->after_last <= after_last.end - after_last.p && !t->this_run.awaits_bulk) {
		after_last.p = after_last.end - folder->after_last;
		if (unixfs_next(&after_last, &next) == 1 && next.cid == found->entry.cid)
			ask_next(t, found->entry, found->rest);
	}
	folder->after_last = found->rest.end - found->rest.p;
}

static int explain_damage(struct content_task *t, const struct cid *folder)
{
	return err_set(
	    &t->error, -EBADMSG,
	    "cannot read the folder %.100s: it is invalid UnixFS. Add it again from its source",
	    cid_text(folder).s);
}

int folder_find(struct content_task *t, const struct cid *cid, struct node *folder,
		const char *name, struct cid *ret_cid, uint64_t *ret_size)
{
	const struct unixfs_folder blocks = { cid, block_get_for_task, t };
	struct unixfs_found found;
	const int r = unixfs_lookup(&blocks, name, strlen(name), &found);

	if (r != 0)
		return r == -EBADMSG ? explain_damage(t, cid) : r;
	if (folder && found.block.type == UNIXFS_FOLDER)
		follow_walk(t, folder, &found);
	*ret_size = found.entry.size;
	return cid_from_bytes(found.entry.cid, found.entry.cid_len, ret_cid, NULL);
}

/* ---- listings ---- */

static size_t count(const struct buf *entries)
{
	return entries->len / sizeof(struct listed);
}

static int add(struct listing *l, struct buf *to, struct listed e, const uint8_t *cid,
	       const char *name)
{
	int r;

	e.at = l->bytes.len;
	if (count(to) >= ENTRIES_MAX)
		return -EFBIG;
	r = buf_append(&l->bytes, cid, e.cid_len);
	if (r == 0)
		r = buf_append(&l->bytes, name, e.name_len);
	return r < 0 ? r : buf_append(to, &e, sizeof(e));
}

/* @link has no prefix. */
static int add_entry(struct listing *l, const struct unixfs_entry *link, int64_t pin_ns)
{
	struct listed e = { .cid_len = (uint16_t)link->cid_len,
			    .size = link->size,
			    .pin_ns = pin_ns };
	char shown[UNIXFS_SHORT_MAX];

	if (unixfs_name_fits(link->name, link->name_len)) {
		e.name_len = (uint16_t)link->name_len;
		return add(l, &l->entries, e, link->cid, link->name);
	}
	e.name_len = (uint16_t)unixfs_name_shorten(link->name, link->name_len, shown);
	e.is_shortened = l->has_shortened = true;
	return add(l, &l->entries, e, link->cid, shown);
}

static int add_block(struct listing *l, struct unixfs *u, int64_t pin_ns)
{
	const unsigned prefix = unixfs_prefix_len(u);
	struct unixfs_entry e;
	int r;

	while ((r = unixfs_next(&u->entries, &e)) == 1) {
		if (e.cid_len > CID_BYTES_MAX || e.name_len < prefix)
			return -EBADMSG;
		if (unixfs_index_is_repeat(u, &e))
			continue;
		e.name += prefix;
		e.name_len -= prefix;
		if (prefix && e.name_len == 0)
			r = add(l, &l->blocks, (struct listed){ .cid_len = (uint16_t)e.cid_len },
				e.cid, "");
		else
			r = add_entry(l, &e, pin_ns);
		if (r < 0)
			return r;
	}
	return r;
}

static char *name_of(const struct listing *l, const struct listed *e)
{
	return (char *)l->bytes.data + e->at + e->cid_len;
}

/* Gives each shortened name the first form that no other entry has, as unixfs_lookup expects. */
static int separate_short_forms(struct content_task *t, struct listing *l)
{
	struct listed *all = (struct listed *)(void *)l->entries.data,
		      *end = all + count(&l->entries);
	struct byte_map taken = { 0 };
	int r = 0;

	for (struct listed *e = all; r == 0 && e < end; e++)
		if (!e->is_shortened && unixfs_name_looks_short(name_of(l, e), e->name_len))
			r = byte_map_put(&taken, name_of(l, e), e->name_len, e);
	for (struct listed *e = all; r == 0 && e < end; e++) {
		if (!e->is_shortened)
			continue;
		while (r == 0 && byte_map_get(&taken, name_of(l, e), e->name_len))
			if (!unixfs_name_advance(name_of(l, e), e->name_len))
				r = err_set(&t->error, -EIO,
					    "cannot list the folder: other entries have all short "
					    "forms of a name. Rename %.*s",
					    (int)e->name_len, name_of(l, e));
		if (r == 0)
			r = byte_map_put(&taken, name_of(l, e), e->name_len, e);
	}
	byte_map_deinit(&taken);
	return r;
}

/* Reads the blocks of a folder that are here, and asks for the others. */
static int load_content(struct content_task *t, struct listing *l, const struct cid *folder,
			int64_t pin_ns)
{
	const size_t end = l->blocks_read + BLOCKS_AT_ONCE;
	const struct listed first = { .cid_len = folder->len };
	int r = l->blocks.len > 0 ? 0 : add(l, &l->blocks, first, folder->bytes, "");
	bool waits = false;
	struct listed *all;
	struct unixfs u;
	struct cid cid;

	for (size_t i = l->blocks_read; r == 0 && i < end && i < count(&l->blocks); i++) {
		all = (struct listed *)(void *)l->blocks.data;
		r = cid_from_bytes(l->bytes.data + all[i].at, all[i].cid_len, &cid, &t->error);
		if (r == 0)
			r = block_get(t, &cid, BLOCK_ANYWHERE, &u);
		if (r == CONTENT_WAIT) {
			waits = true;
			r = 0;
			continue;
		}
		if (r == 0 && u.type != UNIXFS_SHARD && (i > 0 || u.type != UNIXFS_FOLDER))
			r = i == 0 ? -ENOTDIR : -EBADMSG;
		all[i] = all[l->blocks_read++]; /* one that is missing, or the same */
		if (r == 0)
			r = add_block(l, &u, pin_ns);
	}
	if (r == -EFBIG)
		err_set(&t->error, r, "the folder has more than %d entries", ENTRIES_MAX);
	if (r != 0)
		return r == -EBADMSG ? explain_damage(t, folder) : r;
	if (waits)
		return CONTENT_WAIT;
	if (l->blocks_read < count(&l->blocks))
		return task_again(t);
	return l->has_shortened ? separate_short_forms(t, l) : 0;
}

/* @arg: the listing. */
static int add_pin(void *arg, const char *name, const struct named_pin *pin)
{
	struct listing *l = arg;
	struct listed e = { .cid_len = pin->cid.len,
			    .name_len = (uint16_t)strlen(name),
			    .pin_ns = pin->time_ns };

	return add(l, &l->entries, e, pin->cid.bytes, name);
}

static int load_root(struct content_task *t, struct listing *l)
{
	int r = task_may_wait(t);

	if (r == 0)
		r = names_page(t->content, &l->names_at, add_pin, l);
	return r == 1 ? task_again(t) : r;
}

/* The folder stays for a moment after its last version was removed. */
static int load_versions(struct content *c, struct listing *l, const char *folder)
{
	int r = name_versions(c, folder, add_pin, l);

	return r == -ENOENT ? 0 : r;
}

static int add_overlay_entry(void *arg, const char *name, mode_t type)
{
	struct listing *l = arg;
	const struct listed e = { .name_len = (uint16_t)strlen(name), .type = type };

	return add(l, &l->entries, e, NULL, name);
}

/* Replaces the entries that the overlay covers by its own ones. */
static int apply_overlay(const struct overlay *o, struct listing *l, const struct place *p)
{
	struct listed *all = (struct listed *)(void *)l->entries.data;
	const size_t n = count(&l->entries);
	char name[NAME_MAX + 1];
	size_t kept = 0;

	if ((p->kind != PLACE_ROOT && p->kind != PLACE_OVERLAY) ||
	    !folder_has_entries(o->log.map, p->number))
		return 0;
	for (size_t i = 0; i < n; i++) {
		memcpy(name, name_of(l, &all[i]), all[i].name_len);
		name[all[i].name_len] = '\0';
		if (!overlay_hides(o, p, name))
			all[kept++] = all[i];
	}
	l->entries.len = kept * sizeof(*all);
	return overlay_list(o, p, add_overlay_entry, l);
}

/* Whether the listing was begun in this folder, and the folder still has the same base. */
static bool continues(const struct listing *l, const struct place *p)
{
	const struct listed *first = (const void *)l->blocks.data;

	return !l->is_complete &&
	       (p->kind == PLACE_ROOT ||
		(first && first->cid_len == p->cid.len &&
		 memcmp(l->bytes.data + first->at, p->cid.bytes, p->cid.len) == 0));
}

int listing_load(struct content_task *t, struct listing *l, const struct place *p, const char *name)
{
	int r = 0;

	if (!continues(l, p))
		listing_deinit(l);
	if (p->kind == PLACE_ROOT)
		r = load_root(t, l);
	else if (p->kind == PLACE_VIRTUAL)
		r = load_versions(t->content, l, name);
	else if (cid_defined(&p->cid))
		r = load_content(t, l, &p->cid, p->untimed_ns);
	l->is_complete = r != CONTENT_WAIT;
	return r != 0 ? r : apply_overlay(&t->content->overlay, l, p);
}

void listing_deinit(struct listing *l)
{
	buf_deinit(&l->entries);
	buf_deinit(&l->bytes);
	buf_deinit(&l->blocks);
	*l = (struct listing){ 0 };
}
