#include "gostore/bolt.h"

#include <errno.h>

/* Numbers are little-endian. A page: u64 number, u16 flags, u16 count of elements, u32 number of
 * pages that follow and belong to it; elements; their keys and values. */
#define PAGE_HEAD 16
#define PAGE_BRANCH 1
#define PAGE_LEAF 2
#define PAGE_SIZE_MIN 1024u
#define PAGE_SIZE_MAX 65536u
#define PAGE_SIZE_USUAL 4096u

/* Branch: u32 position of the key, u32 its length, u64 page. Leaf: u32 flags, u32 position of the
 * key, u32 its length, u32 length of the value, which follows. Positions are relative to the
 * element. */
#define ELEMENT 16
#define ELEMENT_BUCKET 1

/* The value of a bucket: u64 root page, u64 counter. Without a root, its only page follows. */
#define BUCKET_HEAD 16

/* After the head of a meta page: u32 magic, u32 version, u32 size of a page, u32 flags; the root
 * bucket; u64 list of free pages, u64 number of pages, u64 transaction; u64 FNV-1a of all that. */
#define META_MAGIC 0xed0cdaedu
#define META_VERSION 2u
#define META_ROOT 16
#define META_TRANSACTION 48
#define META_SUM 56
#define META_SIZE 64

#define DEPTH_MAX 32

struct bolt {
	struct span file;
	size_t page_size;
	uint64_t root;
	uint64_t pages_left; /* to visit: in a tree, no page occurs twice */
};

struct page {
	struct span bytes;
	bool is_leaf;
	unsigned count;
};

struct element {
	struct span key, value;
	bool is_bucket;
};

typedef int (*element_fn)(void *arg, const struct element *element);

/* ---- pages ---- */

static bool parse_page(struct span bytes, struct page *ret)
{
	unsigned flags;

	if (bytes.n < PAGE_HEAD)
		return false;
	flags = bytes_le16(bytes.p + 8);
	*ret = (struct page){ bytes, flags == PAGE_LEAF, bytes_le16(bytes.p + 10) };
	return (flags == PAGE_LEAF || flags == PAGE_BRANCH) &&
	       ret->count <= (bytes.n - PAGE_HEAD) / ELEMENT;
}

static bool find_page(const struct bolt *bolt, uint64_t number, struct page *ret)
{
	uint64_t pages = bolt->file.n / bolt->page_size, more;
	const uint8_t *header;

	if (number >= pages)
		return false;
	header = bolt->file.p + number * bolt->page_size;
	more = bytes_le32(header + 12);
	if (bytes_le64(header) != number || more >= pages - number)
		return false;
	return parse_page((struct span){ header, (size_t)(more + 1) * bolt->page_size }, ret);
}

static bool parse_element(const struct page *page, unsigned i, struct element *ret)
{
	size_t at = PAGE_HEAD + (size_t)i * ELEMENT, left = page->bytes.n - at;
	const uint8_t *header = page->bytes.p + at;
	uint64_t key_at = bytes_le32(header + 4), key_n = bytes_le32(header + 8),
		 n = bytes_le32(header + 12);

	if (key_at + key_n + n > left)
		return false;
	*ret = (struct element){ { header + key_at, (size_t)key_n },
				 { header + key_at + key_n, (size_t)n },
				 bytes_le32(header) & ELEMENT_BUCKET };
	return true;
}

static uint64_t child_of(const struct page *branch, unsigned i)
{
	return bytes_le64(branch->bytes.p + PAGE_HEAD + (size_t)i * ELEMENT + 8);
}

/* ---- the tree ---- */

/* @damaged: what to return for an invalid element; 0: skips it. */
static int report_leaf(const struct page *page, int damaged, element_fn fn, void *arg)
{
	struct element element;
	int r = 0;

	for (unsigned i = 0; r == 0 && i < page->count; i++)
		r = parse_element(page, i, &element) ? fn(arg, &element) : damaged;
	return r;
}

/* Reports the elements of all leaves below @root, in order. */
static int walk(struct bolt *bolt, struct page root, element_fn fn, void *arg)
{
	struct {
		struct page page;
		unsigned next;
	} path[DEPTH_MAX] = { { root, 0 } };
	size_t depth = 1;
	int r = 0;

	while (r == 0 && depth > 0) {
		struct page *page = &path[depth - 1].page;
		unsigned i = path[depth - 1].next++;

		if (page->is_leaf)
			r = report_leaf(page, -EBADMSG, fn, arg);
		if (page->is_leaf || i == page->count) {
			depth--;
			continue;
		}
		if (depth == DEPTH_MAX || bolt->pages_left-- == 0 ||
		    !find_page(bolt, child_of(page, i), &path[depth].page))
			return -EBADMSG;
		path[depth++].next = 0;
	}
	return r;
}

/* ---- buckets ---- */

struct search {
	const char *name;
	struct span value; /* the value of the bucket, once it is found */
};

static int find_bucket(void *arg, const struct element *element)
{
	struct search *search = arg;

	if (!element->is_bucket || !bytes_equal(element->key, search->name))
		return 0;
	search->value = element->value;
	return 1;
}

/* The page within the value of a small bucket. */
static bool find_inner_page(struct span bucket, struct page *ret)
{
	return bucket.n >= BUCKET_HEAD && bytes_le64(bucket.p) == 0 &&
	       parse_page((struct span){ bucket.p + BUCKET_HEAD, bucket.n - BUCKET_HEAD }, ret) &&
	       ret->is_leaf;
}

static bool find_root(const struct bolt *bolt, struct span bucket, struct page *ret)
{
	return find_inner_page(bucket, ret) ||
	       (bucket.n >= BUCKET_HEAD && find_page(bolt, bytes_le64(bucket.p), ret));
}

/* ---- the file ---- */

static uint64_t fnv1a(const uint8_t *data, size_t n)
{
	uint64_t hash = 0xcbf29ce484222325;

	while (n--)
		hash = (hash ^ *data++) * 0x100000001b3;
	return hash;
}

static bool is_meta(const uint8_t *meta, size_t page_size)
{
	return bytes_le32(meta) == META_MAGIC && bytes_le32(meta + 4) == META_VERSION &&
	       bytes_le32(meta + 8) == page_size &&
	       bytes_le64(meta + META_SUM) == fnv1a(meta, META_SUM);
}

/* The file has two meta pages. The intact page with the latest transaction counts. */
static bool open_size(struct bolt *bolt, size_t page_size)
{
	uint64_t latest = 0;
	bool found = false;

	for (size_t i = 0; i < 2 && bolt->file.n >= (i + 1) * page_size; i++) {
		const uint8_t *meta = bolt->file.p + i * page_size + PAGE_HEAD;

		if (!is_meta(meta, page_size) || bytes_le64(meta + META_TRANSACTION) < latest)
			continue;
		latest = bytes_le64(meta + META_TRANSACTION);
		bolt->root = bytes_le64(meta + META_ROOT);
		bolt->page_size = page_size;
		found = true;
	}
	return found;
}

/* The size of a page is known only from the meta pages, of which the first can be damaged. */
static bool open_file(struct bolt *bolt)
{
	for (size_t size = PAGE_SIZE_MIN; size <= PAGE_SIZE_MAX; size *= 2)
		if (open_size(bolt, size)) {
			bolt->pages_left = bolt->file.n / size;
			return true;
		}
	return false;
}

struct receiver {
	bolt_fn fn;
	void *arg;
};

static int receive(void *arg, const struct element *element)
{
	const struct receiver *to = arg;

	return element->is_bucket ? 0 : to->fn(to->arg, element->key, element->value);
}

int bolt_read(struct span file, const char *bucket, bolt_fn fn, void *arg, struct err *e)
{
	struct bolt bolt = { .file = file };
	struct search search = { .name = bucket };
	struct receiver to = { fn, arg };
	struct page root;
	int r;

	if (!open_file(&bolt))
		return err_set(e, -EBADMSG, "it has no valid meta page");
	if (!find_page(&bolt, bolt.root, &root))
		return err_set(e, -EBADMSG, "its root page is invalid");
	r = walk(&bolt, root, find_bucket, &search);
	if (r == 1)
		r = find_root(&bolt, search.value, &root) ? walk(&bolt, root, receive, &to)
							  : -EBADMSG;
	if (r == -EBADMSG && (!e || e->code == 0))
		return err_set(e, r, "a page is invalid");
	return r;
}

/* ---- salvage ---- */

static int receive_all(void *arg, const struct element *element)
{
	struct page inner;

	if (element->is_bucket && find_inner_page(element->value, &inner))
		return report_leaf(&inner, 0, receive, arg);
	return receive(arg, element);
}

int bolt_salvage(struct span file, bolt_fn fn, void *arg)
{
	struct receiver to = { fn, arg };
	struct bolt bolt = { .file = file };
	struct page page;
	int r = 0;

	if (!open_file(&bolt))
		bolt.page_size = PAGE_SIZE_USUAL;
	for (uint64_t i = 0; r == 0 && i < file.n / bolt.page_size; i++)
		if (find_page(&bolt, i, &page) && page.is_leaf)
			r = report_leaf(&page, 0, receive_all, &to);
	return r;
}
