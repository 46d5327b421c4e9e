#include "archive/view/content.h"

#include <assert.h>
#include <errno.h>

#include "content/listing.h"
#include "content/overlay/overlay.h"
#include "types/unixfs_names.h"

/* The argument of a unixfs_get_fn. */
struct getter {
	struct view_blocks *blocks;
	struct err *e;
};

void view_content_init(struct view_content *content, struct view_source *source)
{
	*content = (struct view_content){ .file.len = 0 };
	view_blocks_init(&content->blocks, source);
}

void view_content_deinit(struct view_content *content)
{
	view_blocks_deinit(&content->blocks);
	unixfs_cursor_deinit(&content->cursor);
}

/* Gives a block, and ends the validity of all that were given before. */
static int get_only(struct view_blocks *blocks, const struct cid *cid, struct unixfs *ret,
		    struct err *e)
{
	view_blocks_trim(blocks);
	return view_blocks_get(blocks, cid, ret, e);
}

int view_content_stat(struct view_content *content, const struct cid *cid, int64_t untimed_ns,
		      struct archive_view_stat *ret, struct err *e)
{
	struct unixfs block;
	struct attr attr;
	const int r = get_only(&content->blocks, cid, &block, e);

	if (r < 0)
		return r;
	overlay_attr_of_block(&block, untimed_ns, &attr);
	*ret = (struct archive_view_stat){ attr.mode, attr.size, attr.mtime_ns };
	return 0;
}

/* ---- folders ---- */

static int refuse_folder(const struct cid *folder, struct err *e)
{
	return err_set(e, -EIO,
		       "the folder %.100s was already invalid when it was saved; get it from its "
		       "source",
		       cid_text(folder).s);
}

static int refuse_no_folder(struct err *e)
{
	return err_set(e, -ENOTDIR, "a file or a link has no entries; name a folder");
}

static int get_for_lookup(void *arg, const struct cid *cid, struct unixfs *ret)
{
	const struct getter *getter = arg;

	return view_blocks_get(getter->blocks, cid, ret, getter->e);
}

int view_content_lookup(struct view_content *content, const struct cid *folder, const char *name,
			struct cid *ret, struct err *e)
{
	struct getter getter = { &content->blocks, e };
	struct unixfs_found found;
	int r;

	view_blocks_trim(&content->blocks);
	r = unixfs_lookup(&(struct unixfs_folder){ folder, get_for_lookup, &getter }, name,
			  strlen(name), &found);
	if (r == 0)
		r = cid_from_bytes(found.entry.cid, found.entry.cid_len, ret, NULL);
	if (r == -ENOTDIR)
		return refuse_no_folder(e);
	return r == -EBADMSG ? refuse_folder(folder, e) : r;
}

/* Adds the links of the block @index of @links. */
static int add_links(struct view_blocks *blocks, struct folder_listing *links, size_t index,
		     struct err *e)
{
	const struct listing_entry *link =
	    (const struct listing_entry *)(const void *)links->blocks.data + index;
	struct unixfs block;
	struct cid cid;
	int r = cid_from_bytes(links->bytes.data + link->at, link->cid_len, &cid, e);

	if (r == 0)
		r = get_only(blocks, &cid, &block, e);
	if (r < 0)
		return r;
	if (block.type != UNIXFS_SHARD && (index > 0 || block.type != UNIXFS_FOLDER))
		return index == 0 ? refuse_no_folder(e) : refuse_folder(&cid, e);
	r = listing_add_block(links, &block, 0);
	if (r == -EFBIG)
		return err_set(e, r,
			       "cannot list a folder with more than %d entries; open them by name",
			       LISTING_ENTRIES_MAX);
	if (r == -EBADMSG)
		return refuse_folder(&cid, e);
	return r < 0 ? view_fail(e, r) : 0;
}

/* Reads each block of @folder once. An unreadable one sets @damage, and costs only its entries. */
static int read_links(struct view_blocks *blocks, const struct cid *folder,
		      struct folder_listing *links, struct err *damage, struct err *e)
{
	const struct unixfs_entry root = { .cid = folder->bytes, .cid_len = folder->len };
	struct err failure = { 0 };
	int r = listing_add_shard(links, &root);

	if (r < 0)
		return view_fail(e, r);
	for (size_t i = 0; i < listing_count(&links->blocks); i++) {
		blocks->source->is_unreadable = false;
		r = add_links(blocks, links, i, &failure);
		if (r == -EIO && !blocks->source->is_unreadable)
			err_copy(damage, r, &failure);
		else if (r < 0)
			return err_copy(e, r, &failure);
	}
	r = links->has_shortened ? listing_separate_short_forms(links, e) : 0;
	return r == -ENOMEM ? view_fail(e, r) : r;
}

int view_content_list(struct view_content *content, const struct cid *folder,
		      struct view_listing *listing, struct err *e)
{
	struct folder_listing links = { 0 };
	int r = read_links(&content->blocks, folder, &links, &listing->damage, e);
	const struct listing_entry *all = (const void *)links.entries.data;

	for (size_t i = 0; r == 0 && i < listing_count(&links.entries); i++) {
		char name[NAME_MAX + 1];
		const struct view_entry entry = { .name = name,
						  .cid = links.bytes.data + all[i].at,
						  .cid_len = all[i].cid_len };

		memcpy(name, listing_name(&links, &all[i]), all[i].name_len);
		name[all[i].name_len] = '\0';
		r = view_listing_add(listing, &entry, e);
	}
	listing_deinit(&links);
	return r;
}

/* ---- files and links ---- */

static int get_for_cursor(void *arg, const struct cid *cid, struct unixfs *ret)
{
	const struct getter *getter = arg;

	return get_only(getter->blocks, cid, ret, getter->e);
}

int view_content_read(struct view_content *content, const struct cid *cid, uint64_t offset,
		      void *out, size_t n, struct err *e)
{
	struct getter getter = { &content->blocks, e };
	struct unixfs_file file = { .cid = cid, .get = get_for_cursor, .arg = &getter, .error = e };
	struct unixfs_span span;
	struct unixfs root;
	int r = get_only(&content->blocks, cid, &root, e);

	assert(n <= INT_MAX);
	if (r < 0)
		return r;
	if (root.type != UNIXFS_FILE)
		return err_set(e, root.type == UNIXFS_LINK ? -EINVAL : -EISDIR,
			       "a folder or a link has no bytes to read; name a file");
	if (!cid_equal(&content->file, cid)) {
		unixfs_cursor_deinit(&content->cursor);
		cid_copy(&content->file, cid);
	}
	file.size = root.size;
	if (offset >= file.size)
		return 0;
	if (n > file.size - offset)
		n = (size_t)(file.size - offset);
	for (size_t done = 0; done < n; done += span.n) {
		r = unixfs_cursor_seek(&content->cursor, &file, offset + done, &span);
		if (r < 0)
			return r == -ENOMEM ? view_fail(e, r) : r;
		if (span.n > n - done)
			span.n = n - done;
		memcpy((uint8_t *)out + done, span.p, span.n);
	}
	return (int)n;
}

int view_content_readlink(struct view_content *content, const struct cid *cid, char out[PATH_MAX],
			  struct err *e)
{
	struct unixfs link;
	const int r = get_only(&content->blocks, cid, &link, e);

	if (r < 0)
		return r;
	if (link.type != UNIXFS_LINK)
		return err_set(e, -EINVAL, "a file or a folder has no target; name a link");
	/* The decoder takes a link with a longer target for a file with a flaw. */
	assert(link.n < PATH_MAX);
	if (link.n > 0)
		memcpy(out, link.data, link.n);
	out[link.n] = '\0';
	return (int)link.n;
}
