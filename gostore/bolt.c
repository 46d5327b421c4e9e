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

typedef int (*element_fn)(void *arg, const struct element *x);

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

static bool find_page(const struct bolt *b, uint64_t number, struct page *ret)
{
	uint64_t pages = b->file.n / b->page_size, more;
	const uint8_t *p;

	if (number >= pages)
		return false;
	p = b->file.p + number * b->page_size;
	more = bytes_le32(p + 12);
	if (bytes_le64(p) != number || more >= pages - number)
		return false;
	return parse_page((struct span){ p, (size_t)(more + 1) * b->page_size }, ret);
}

static bool parse_element(const struct page *page, unsigned i, struct element *ret)
{
	size_t at = PAGE_HEAD + (size_t)i * ELEMENT, left = page->bytes.n - at;
	const uint8_t *p = page->bytes.p + at;
	uint64_t key_at = bytes_le32(p + 4), key_n = bytes_le32(p + 8), n = bytes_le32(p + 12);

	if (key_at + key_n + n > left)
		return false;
	*ret = (struct element){ { p + key_at, (size_t)key_n },
				 { p + key_at + key_n, (size_t)n },
				 bytes_le32(p) & ELEMENT_BUCKET };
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
	struct element x;
	int r = 0;

	for (unsigned i = 0; r == 0 && i < page->count; i++)
		r = parse_element(page, i, &x) ? fn(arg, &x) : damaged;
	return r;
}

/* Reports the elements of all leaves below @root, in order. */
static int walk(struct bolt *b, struct page root, element_fn fn, void *arg)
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
		if (depth == DEPTH_MAX || b->pages_left-- == 0 ||
		    !find_page(b, child_of(page, i), &path[depth].page))
			return -EBADMSG;
		path[depth++].next = 0;
	}
	return r;
}

/* ---- buckets ---- */

struct search {
	const char *name;
	struct span value; /* of the bucket, once found */
};

static int find_bucket(void *arg, const struct element *x)
{
	struct search *s = arg;

	if (!x->is_bucket || !bytes_equal(x->key, s->name))
		return 0;
	s->value = x->value;
	return 1;
}

/* The page within the value of a small bucket. */
static bool find_inner_page(struct span bucket, struct page *ret)
{
	return bucket.n >= BUCKET_HEAD && bytes_le64(bucket.p) == 0 &&
	       parse_page((struct span){ bucket.p + BUCKET_HEAD, bucket.n - BUCKET_HEAD }, ret) &&
	       ret->is_leaf;
}

static bool find_root(const struct bolt *b, struct span bucket, struct page *ret)
{
	return find_inner_page(bucket, ret) ||
	       (bucket.n >= BUCKET_HEAD && find_page(b, bytes_le64(bucket.p), ret));
}

/* ---- the file ---- */

static uint64_t fnv1a(const uint8_t *p, size_t n)
{
	uint64_t h = 0xcbf29ce484222325;

	while (n--)
		h = (h ^ *p++) * 0x100000001b3;
	return h;
}

static bool is_meta(const uint8_t *p, size_t page_size)
{
	return bytes_le32(p) == META_MAGIC && bytes_le32(p + 4) == META_VERSION &&
	       bytes_le32(p + 8) == page_size && bytes_le64(p + META_SUM) == fnv1a(p, META_SUM);
}

/* The file has two meta pages. The intact page with the latest transaction counts. */
static bool open_size(struct bolt *b, size_t page_size)
{
	uint64_t latest = 0;
	bool found = false;

	for (size_t i = 0; i < 2 && b->file.n >= (i + 1) * page_size; i++) {
		const uint8_t *p = b->file.p + i * page_size + PAGE_HEAD;

		if (!is_meta(p, page_size) || bytes_le64(p + META_TRANSACTION) < latest)
			continue;
		latest = bytes_le64(p + META_TRANSACTION);
		b->root = bytes_le64(p + META_ROOT);
		b->page_size = page_size;
		found = true;
	}
	return found;
}

/* The size of a page is known only from the meta pages, of which the first can be damaged. */
static bool open_file(struct bolt *b)
{
	for (size_t size = PAGE_SIZE_MIN; size <= PAGE_SIZE_MAX; size *= 2)
		if (open_size(b, size)) {
			b->pages_left = b->file.n / size;
			return true;
		}
	return false;
}

struct receiver {
	bolt_fn fn;
	void *arg;
};

static int receive(void *arg, const struct element *x)
{
	const struct receiver *to = arg;

	return x->is_bucket ? 0 : to->fn(to->arg, x->key, x->value);
}

int bolt_read(struct span file, const char *bucket, bolt_fn fn, void *arg, struct err *e)
{
	struct bolt b = { .file = file };
	struct search s = { .name = bucket };
	struct receiver to = { fn, arg };
	struct page root;
	int r;

	if (!open_file(&b))
		return err_set(e, -EBADMSG, "it has no valid meta page");
	if (!find_page(&b, b.root, &root))
		return err_set(e, -EBADMSG, "its root page is invalid");
	r = walk(&b, root, find_bucket, &s);
	if (r == 1)
		r = find_root(&b, s.value, &root) ? walk(&b, root, receive, &to) : -EBADMSG;
	if (r == -EBADMSG && (!e || e->code == 0))
		return err_set(e, r, "a page is invalid");
	return r;
}

/* ---- salvage ---- */

static int receive_all(void *arg, const struct element *x)
{
	struct page inner;

	if (x->is_bucket && find_inner_page(x->value, &inner))
		return report_leaf(&inner, 0, receive, arg);
	return receive(arg, x);
}

int bolt_salvage(struct span file, bolt_fn fn, void *arg)
{
	struct receiver to = { fn, arg };
	struct bolt b = { .file = file };
	struct page page;
	int r = 0;

	if (!open_file(&b))
		b.page_size = PAGE_SIZE_USUAL;
	for (uint64_t i = 0; r == 0 && i < file.n / b.page_size; i++)
		if (find_page(&b, i, &page) && page.is_leaf)
			r = report_leaf(&page, 0, receive_all, &to);
	return r;
}
