/* Two overlays that change the folder "site", and a merge of their versions. Include it after
 * tests/lib/unit.h. */
#pragma once

#include <fcntl.h>
#include <stdio.h>

#include "content/overlay/stamping.h"
#include "tests/unit/content/overlay_peer.h"

#define HEADS_MAX 4

static struct overlay *const there = &osim.there.overlay;

static inline int begin(void **state)
{
	peer_start(1);
	osim.wants_stamps = true;
	osim_start(&osim.there);
	return 0;
}

static inline int end(void **state)
{
	overlay_deinit(there);
	osim_disk_clear(&osim.there.disk);
	peer_stop();
	return 0;
}

#define MERGE_TEST(name) TEST_WITH(name, begin, end)

/* ---- programs ---- */

static inline uint64_t make_folder(struct overlay *overlay, uint64_t parent, const char *name)
{
	struct node *node;

	peer_tick(overlay);
	assert_int_equal(0, overlay_make(overlay, parent, name, S_IFDIR | 0755, NULL, &node));
	return node->number;
}

static inline uint64_t top(struct overlay *overlay, const char *name)
{
	return peer_node(overlay, OVERLAY_ROOT, name)->number;
}

static inline void write_file(struct overlay *overlay, uint64_t folder, const char *name,
			      const char *text)
{
	struct overlay_file file;

	osim_set_time(overlay);
	overlay_remove(overlay, folder, name, false);
	assert_int_equal(0, overlay_create(overlay, folder, name, 0644, O_WRONLY, &file));
	assert_int_equal(0, overlay_write(overlay, &file, 0, text, strlen(text)));
	overlay_close(overlay, &file, true);
}

static inline void assert_file(uint64_t folder, const char *name, const char *text)
{
	struct buf bytes = BUF_INIT(0);

	assert_int_equal(0, overlay_read(here, peer_node(here, folder, name), 0, OSIM_BYTES,
					 osim_read_base, NULL, &bytes));
	assert_int_equal(0, buf_terminate(&bytes));
	assert_string_equal(text, (const char *)bytes.data);
	buf_deinit(&bytes);
}

/* Stores the folder "site" with so many files. */
static inline void store_site(unsigned files)
{
	const uint64_t site = make_folder(here, OVERLAY_ROOT, "site");
	char name[16];

	for (unsigned i = 0; i < files; i++) {
		snprintf(name, sizeof(name), "%u", i);
		write_file(here, site, name, name);
	}
	peer_store();
}

/* ---- merging ---- */

struct heads {
	struct version_vector v[HEADS_MAX];
	size_t n;
	unsigned folders_read, files_read;
};

static inline void add_head(void *arg, const struct unixfs_entry *pin)
{
	struct heads *heads = arg;
	struct cid cid;

	assert_true(heads->n < HEADS_MAX);
	assert_int_equal(0, cid_from_bytes(pin->cid, pin->cid_len, &cid, NULL));
	assert_int_equal(0, osim_base_ops.vector(NULL, pin->name, &cid, &heads->v[heads->n++]));
}

static inline void free_heads(struct heads *heads)
{
	for (size_t i = 0; i < heads->n; i++)
		version_vector_deinit(&heads->v[i]);
}

static inline int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	const struct buf *bytes = osim_block(cid->bytes, cid->len);
	struct heads *heads = arg;
	struct unixfs block;

	osim_decode(cid->bytes, cid->len, &block);
	heads->files_read += block.type == UNIXFS_FILE;
	heads->folders_read += block.type != UNIXFS_FILE;
	buf_reset(ret);
	return buf_append(ret, bytes->data, bytes->len);
}

static inline int put_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	osim_add_block(cid, p, n);
	return 0;
}

/* If a test sets this function, it gets the inputs and results of the next merge to break them. */
static void (*break_merge)(struct stamping *stamping, struct version_vector *heads,
			   struct buf *results);

/* Merges the two present pins. The version vectors of the result are freed. */
static inline struct heads merge_heads(void)
{
	const struct own_actors own = osim_actors(&osim.there);
	const struct cid none = { .len = 0 };
	struct heads heads = { .n = 0 };
	struct err e = { 0 };
	const struct version_io io = { &heads, &e, .get_block = get_block, .put_block = put_block };
	struct build build = {
		.limits = &here->limits, .io = &io, .stamps = true, .memory.left = BUILD_MEMORY_MAX
	};
	struct stamping stamping = { &build, .host = own.host };
	struct buf results = BUF_INIT(0);
	const struct merged *merged;

	osim_each_pin(add_head, &heads);
	assert_int_equal(2, heads.n);
	assert_true(version_vector_related(&heads.v[0], &heads.v[1]));
	assert_int_equal(0, merge_next_stamp(heads.v, 2, 0, &own, &stamping.stamp));
	assert_int_equal(0, merge_versions(&stamping, heads.v, 2, &own, &results));
	assert_null(merge_check_invariants(&stamping, heads.v, 2, &results));
	merged = (const void *)results.data;
	assert_int_equal(0, build_send(&build, &merged->root));
	assert_int_equal(merged->root.blocks,
			 peer_check_links(merged->root.cid, merged->root.cid_len));
	osim_change_pins(&(struct version_pin){ .name = merged->vector.name,
						.cid = &merged->vector.cid,
						.base = &none,
						.vector = &merged->vector });
	if (break_merge)
		break_merge(&stamping, heads.v, &results);
	break_merge = NULL;
	merged_free_all(&results);
	build_deinit(&build);
	free_heads(&heads);
	return heads;
}

/* The changes there are stored a minute later, so they keep the names in a conflict. */
static inline struct heads store_both_and_merge(void)
{
	peer_store();
	osim.now_ms += 60000;
	osim_set_time(there);
	osim_settle(&osim.there);
	return merge_heads();
}
