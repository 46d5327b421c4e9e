#include "tests/lib/unit.h"

#include "tests/unit/archive/view_fixture.h"

#include <stdlib.h>

#include "types/cid_set.h"

#define READ_BYTES 1000 /* Reads begin and end within blocks. */
#define PAGE_ENTRIES 100

struct archive_view *view;
struct err view_error;

static struct buf text;
static struct path archive;

int view_teardown(void **state)
{
	archive_view_free(view);
	view = NULL;
	buf_deinit(&text);
	return fixture_teardown(state);
}

/* ---- the model ---- */

struct model_block *model_encoded(struct fixture *f, struct buf *bytes)
{
	struct model_block *block =
	    model_add(f, CODEC_DAG_PB, MULTIHASH_SHA2_256, bytes->data, bytes->len);
	struct dag_links links;
	struct dag_link link;

	dag_links_put_list(&block->links,
			   (size_t)dag_links_count(CODEC_DAG_PB, bytes->data, bytes->len));
	assert_int_equal(0, dag_links_begin(&links, CODEC_DAG_PB, bytes->data, bytes->len));
	while (dag_links_next(&links, &link) == 1)
		dag_links_put_link(&block->links, link.cid, link.cid_len);
	buf_deinit(bytes);
	return block;
}

struct model_block *model_text(struct fixture *f, const char *content, const struct unixfs *attr)
{
	struct buf bytes = BUF_INIT(0);

	assert_int_equal(0, unixfs_write_leaf(content, strlen(content), attr, &bytes));
	return model_encoded(f, &bytes);
}

struct model_block *model_joined(struct fixture *f, struct model_block *const *parts, size_t n)
{
	uint64_t *sizes = test_calloc(n, sizeof(*sizes));
	struct buf bytes = BUF_INIT(0);
	struct unixfs part;

	for (size_t i = 0; i < n; i++) {
		assert_int_equal(0, unixfs_decode(&parts[i]->cid, parts[i]->data.data,
						  parts[i]->data.len, &part));
		sizes[i] = part.size;
		assert_int_equal(0, unixfs_write_child(&parts[i]->cid, part.size, &bytes));
	}
	assert_int_equal(0, unixfs_write_parent(sizes, n, NULL, &bytes));
	test_free(sizes);
	return model_encoded(f, &bytes);
}

struct model_block *model_link(struct fixture *f, const char *target, size_t n)
{
	struct buf bytes = BUF_INIT(0);

	assert_int_equal(0, unixfs_write_link(target, n, NULL, &bytes));
	return model_encoded(f, &bytes);
}

struct unixfs_entry model_entry(const char *name, const struct model_block *block)
{
	return (struct unixfs_entry){ block->cid.bytes, block->cid.len, name, strlen(name) };
}

struct model_block *model_folder_of(struct fixture *f, const struct unixfs_entry *entries, size_t n,
				    const struct unixfs *attr)
{
	struct buf bytes = BUF_INIT(0);

	assert_int_equal(0, unixfs_write_plain(entries, n, attr, &bytes));
	return model_encoded(f, &bytes);
}

/* ---- the view ---- */

static struct err *fresh_error(void)
{
	view_error = (struct err){ .code = 0 };
	return &view_error;
}

static int checked(int r)
{
	if (r < 0 && (view_error.code != r || strstr(view_error.msg, archive.s)))
		fail_msg("%d has the message %d: %s", r, view_error.code, view_error.msg);
	return r;
}

void view_begin(const char *folder)
{
	const struct archive_view_options opt = { .path = folder, .spool_folder = "." };

	archive_view_free(view);
	view = NULL;
	strcpy(archive.s, folder);
	assert_int_equal(0, archive_view_new(&opt, &view, NULL));
	assert_int_equal(0, archive_view_open(view, NULL));
}

void view_save(struct fixture *f)
{
	fixture_save(f);
	view_begin(f->folder.s);
}

struct archive_view_node view_node(const char *path)
{
	struct archive_view_node node;

	if (archive_view_find(view, path, &node, fresh_error()) < 0)
		fail_msg("%s: %s", path, view_error.msg);
	return node;
}

struct archive_view_stat view_stat(const char *path)
{
	const struct archive_view_node node = view_node(path);
	struct archive_view_stat stat;

	if (archive_view_stat(view, &node, &stat, fresh_error()) < 0)
		fail_msg("%s: %s", path, view_error.msg);
	return stat;
}

int view_read_all(const struct archive_view_node *file, struct buf *out)
{
	uint8_t bytes[READ_BYTES];
	int n = READ_BYTES;

	for (uint64_t offset = 0; n == READ_BYTES; offset += READ_BYTES) {
		n = checked(
		    archive_view_read(view, file, offset, bytes, READ_BYTES, fresh_error()));
		if (n < 0)
			return n;
		assert_int_equal(0, buf_append(out, bytes, (size_t)n));
	}
	return 0;
}

int view_try(const char *path)
{
	struct archive_view_node node;
	const int r = checked(archive_view_find(view, path, &node, fresh_error()));

	buf_reset(&text);
	return r < 0 ? r : view_read_all(&node, &text);
}

const char *view_text(const char *path)
{
	if (view_try(path) < 0) {
		buf_reset(&text);
		buf_printf(&text, "error: %s", view_error.msg);
	}
	buf_terminate(&text);
	return (const char *)text.data;
}

static int add_marked(void *arg, const char *name, mode_t type)
{
	static const char *const marks[] = {
		[0] = "?", [S_IFREG >> 12] = "", [S_IFDIR >> 12] = "/", [S_IFLNK >> 12] = "@"
	};

	return buf_printf(&text, "%s%s%s", text.len > 0 ? " " : "", name, marks[type >> 12]);
}

const char *view_names(const char *path)
{
	const struct archive_view_node folder = view_node(path);
	int r;

	buf_reset(&text);
	r = checked(archive_view_list(view, &folder, 0, add_marked, NULL, fresh_error()));
	if (r < 0)
		buf_printf(&text, "!%d", -r);
	buf_terminate(&text);
	return (const char *)text.data;
}

struct page {
	struct buf names;
	size_t n;
};

static int add_to_page(void *arg, const char *name, mode_t type)
{
	struct page *page = arg;

	if (page->n == PAGE_ENTRIES)
		return 1;
	page->n++;
	return buf_append(&page->names, name, strlen(name) + 1);
}

int view_count(const char *path, size_t *ret)
{
	const struct archive_view_node folder = view_node(path);
	struct archive_view_node entry;
	struct cid_set seen;
	struct cid key;
	int r = 1;

	cid_set_init(&seen);
	while (r == 1) {
		struct page page = { .n = 0 };

		r = checked(
		    archive_view_list(view, &folder, seen.n, add_to_page, &page, fresh_error()));
		buf_each_text (name, &page.names) {
			cid_of_block(CODEC_RAW, name, strlen(name), &key);
			assert_int_equal(0, cid_set_add(&seen, &key));
			assert_int_equal(0, archive_view_lookup(view, &folder, name, &entry, NULL));
		}
		buf_deinit(&page.names);
	}
	*ret = seen.n;
	cid_set_deinit(&seen);
	return r;
}
