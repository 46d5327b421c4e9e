/* Any bytes as a block of UnixFS: what is found lies within the block, and the block can get
 * another mode and time. The bytes also serve as a name that is shortened. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "types/unixfs_cursor.h"
#include "types/unixfs_names.h"
#include "types/unixfs_write.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static uint64_t sum;

static void check(const uint8_t *p, size_t n, const void *part, size_t part_len)
{
	const uint8_t *q = part;

	if (part_len > 0 && (q < p || q + part_len > p + n))
		abort();
	for (size_t i = 0; i < part_len; i++)
		sum += q[i];
}

static void check_attr(const struct cid *cid, const uint8_t *data, size_t n, const struct unixfs *u)
{
	const struct unixfs attr = { .mode = 0600, .has_time = true, .mtime_ns = 1 };
	struct buf out = { 0 };
	struct unixfs now;

	if (unixfs_write_attr(cid, data, n, &attr, &out) < 0 ||
	    unixfs_decode(cid, out.data, out.len, &now) < 0 || !now.has_time || now.mtime_ns != 1 ||
	    now.type != u->type || now.size != u->size || now.n != u->n ||
	    now.mode != (u->type == UNIXFS_LINK ? 0 : 0600) ||
	    (now.n > 0 && memcmp(now.data, u->data, now.n) != 0))
		abort();
	buf_deinit(&out);
}

/* Every link leads to the same block. */
static int get_same(void *block, const struct cid *cid, struct unixfs *ret)
{
	*ret = *(struct unixfs *)block;
	return 0;
}

static void check_name(const struct cid *cid, struct unixfs *u, const char *name, size_t n)
{
	const struct unixfs_folder folder = { cid, get_same, u };
	char shown[UNIXFS_SHORT_MAX];
	const size_t len = unixfs_name_shorten(name, n, shown);
	struct unixfs_found found;

	if (!unixfs_name_fits(shown, len) || !unixfs_name_looks_short(shown, len))
		abort();
	unixfs_lookup(&folder, shown, len, &found);
	if (unixfs_lookup(&folder, name, n, &found) == 0)
		check(u->entries.p, (size_t)(u->entries.end - u->entries.p), found.entry.name,
		      found.entry.name_len);
}

static void check_bytes(const struct cid *cid, struct unixfs *u, const uint8_t *data, size_t n)
{
	const struct unixfs_file file = { cid, u->size, get_same, u };
	struct unixfs_cursor cursor = { 0 };
	struct unixfs_span span;

	if (u->size > 0 && unixfs_cursor_seek(&cursor, &file, u->size - 1, &span) == 0)
		check(data, n, span.p, span.n);
	unixfs_cursor_deinit(&cursor);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct cid cid = { .len = 34, .bytes = { 0x12, 0x20 } }; /* dag-pb */
	struct unixfs_index *index;
	struct unixfs_entry e;
	struct pb_reader all;
	struct unixfs u;

	if (unixfs_decode(&cid, data, n, &u) < 0)
		return 0;
	index = malloc(unixfs_index_size(&u));
	if (!index)
		abort();
	unixfs_index_init(index, &u);
	check_name(&cid, &u, n > 0 ? (const char *)data : "", n);
	check_bytes(&cid, &u, data, n);
	check_attr(&cid, data, n, &u);
	check(data, n, u.data, u.n);
	all = u.entries;
	while (unixfs_next(&all, &e) == 1) {
		check(data, n, e.cid, e.cid_len);
		check(data, n, e.name, e.name_len);
		check_name(&cid, &u, e.name, e.name_len);
	}
	for (uint64_t off = u.n, from; u.type == UNIXFS_FILE && off < u.size; off = from + e.size) {
		if (unixfs_index_part(&u, off, &e, &from) < 0)
			break;
		if (off < from || off - from >= e.size)
			abort();
	}
	for (unsigned level = 0; u.type == UNIXFS_SHARD && level < 9; level++)
		if (unixfs_find(&u, level, "name", 4, &e) >= 0)
			check(data, n, e.name, e.name_len);
	free(index);
	return 0;
}
