/* Compares trees by a digest of their names, modes, times and bytes. */
#include <errno.h>
#include <stdio.h>

#include "tests/sim/osim.h"
#include "util/order.h"

#define CID_BYTES 36

/* Equal pins differ by some nanoseconds. A folder's time is stored only with other changes. */
static uint64_t digest(const char *name, mode_t mode, int64_t mtime_ns, uint64_t content)
{
	const uint64_t all[] = { unixfs_hash(name, strlen(name)), mode,
				 S_ISDIR(mode) ? 0 : (uint64_t)mtime_ns / 1000, content };

	return unixfs_hash((const char *)all, sizeof(all));
}

static uint64_t digest_of_bytes(const void *p, size_t n)
{
	return unixfs_hash(p, n);
}

/* ---- the model ---- */

int osim_child(int folder, const char *name)
{
	for (int i = 1; i < OSIM_FILES; i++) {
		const struct osim_file *file = &osim.model.files[i];

		if (file->now.mode && file->parent == folder &&
		    (!name || strcmp(file->name, name) == 0))
			return i;
	}
	return 0;
}

static uint64_t of_model(int index, bool as_version);

static uint64_t of_model_folder(int folder, bool as_version)
{
	uint64_t sum = 0;

	for (int i = 1; i < OSIM_FILES; i++)
		if (osim.model.files[i].now.mode && osim.model.files[i].parent == folder)
			sum += of_model(i, as_version);
	return sum;
}

static uint64_t of_model(int index, bool as_version)
{
	const struct osim_file *file = &osim.model.files[index];
	const struct osim_content *content =
	    as_version && file->is_draft ? &file->previous : &file->now;

	if (!content->mode)
		return 0;
	return digest(file->name, content->mode, content->mtime_ns,
		      S_ISDIR(content->mode) ? of_model_folder(index, as_version)
					     : digest_of_bytes(content->bytes, content->size));
}

uint64_t osim_expected(const char *name)
{
	const int index = osim_child(0, name);

	return index ? of_model(index, true) : 0;
}

/* ---- versions ---- */

/* Builds a subtree of a file from all of its bytes, as "ipfs add" does. Returns its size. */
static uint64_t reference_tree(const uint8_t *bytes, size_t n, size_t span,
			       const struct unixfs *attr, struct cid *ret)
{
	const struct overlay_limits *limits = &osim.here.overlay.limits;
	const size_t child_span = span / limits->file_width;
	uint64_t sizes[UNIXFS_FILE_WIDTH], size = 0;
	struct buf block = BUF_INIT(0);
	size_t children = 0;

	for (size_t at = 0; span > limits->leaf_bytes && at < n; at += child_span) {
		const size_t part = n - at < child_span ? n - at : child_span;
		const uint64_t below = reference_tree(bytes + at, part, child_span, NULL, ret);

		assert_int_equal(0, unixfs_write_child(ret, below, &block));
		sizes[children++] = part;
		size += below;
	}
	assert_int_equal(0, children > 0 ? unixfs_write_parent(sizes, children, attr, &block)
					 : unixfs_write_leaf(bytes, n, attr, &block));
	cid_of_block(CODEC_DAG_PB, block.data, block.len, ret);
	size += block.len;
	buf_deinit(&block);
	return size;
}

/* A file that is or was directly in files/ can have the stamp of a version in its first block. */
static void without_stamp(struct cid *cid, const struct unixfs *root)
{
	const struct buf *block = osim_block(cid->bytes, cid->len);
	struct buf plain = BUF_INIT(0);

	if (!osim.wants_stamps)
		return;
	assert_int_equal(0, unixfs_write_attr(cid, block->data, block->len, root, &plain));
	cid_of_block(CODEC_DAG_PB, plain.data, plain.len, cid);
	buf_deinit(&plain);
}

static uint64_t of_stored_file(const uint8_t *cid, const struct unixfs *root)
{
	const struct overlay_limits *limits = &osim.here.overlay.limits;
	struct base base = { .size = root->size };
	struct buf bytes = BUF_INIT(0);
	size_t span = limits->leaf_bytes;
	struct cid reference;
	uint64_t result;

	assert_int_equal(0, cid_from_bytes(cid, CID_BYTES, &base.cid, NULL));
	if (root->size > 0)
		osim_read_base(NULL, &base, 0, (size_t)root->size, &bytes);
	while (span < bytes.len)
		span *= limits->file_width;
	if (root->type == UNIXFS_FILE) {
		reference_tree(bytes.data, bytes.len, span, root, &reference);
		without_stamp(&base.cid, root);
		assert_memory_equal(reference.bytes, base.cid.bytes, CID_BYTES);
	}
	result = digest_of_bytes(bytes.data, bytes.len);
	buf_deinit(&bytes);
	return result;
}

/* Each entry is at its index, in the first shard in which it is alone there. Returns their number.
 */
static size_t check_shard(struct unixfs shard, unsigned level)
{
	struct unixfs_entry entry;
	struct unixfs below;
	size_t entries = 0;
	char prefix[3];

	while (unixfs_next(&shard.entries, &entry) == 1) {
		if (entry.name_len == 2) {
			osim_decode(entry.cid, entry.cid_len, &below);
			entries += check_shard(below, level + 1);
			continue;
		}
		snprintf(
		    prefix, sizeof(prefix), "%02X",
		    unixfs_shard_index(unixfs_hash(entry.name + 2, entry.name_len - 2), level) &
			0xff);
		assert_memory_equal(prefix, entry.name, 2);
		entries++;
	}
	assert_true(entries >= 2);
	return entries;
}

struct sum {
	uint64_t digest;
	size_t bytes; /* that decide whether the folder is split */
};

static void add_stored(void *arg, const struct unixfs_entry *entry)
{
	struct unixfs_entry link;
	struct unixfs block;
	struct sum *sum = arg;
	char name[NAME_MAX + 1];
	uint64_t size = osim_block(entry->cid, entry->cid_len)->len, value;

	snprintf(name, sizeof(name), "%.*s", (int)entry->name_len, entry->name);
	value = osim_stored(name, entry->cid, entry->cid_len);
	if (strstr(name, ".partial-"))
		osim_counts.partials++;
	else
		sum->digest += value;
	sum->bytes += entry->name_len + entry->cid_len;
	osim_decode(entry->cid, entry->cid_len, &block);
	while (unixfs_next(&block.entries, &link) == 1)
		size += link.size;
	assert_int_equal(size, entry->size);
}

uint64_t osim_stored(const char *name, const uint8_t *cid, size_t cid_len)
{
	struct sum sum = { 0 };
	struct unixfs block;
	struct attr attr;

	osim_decode(cid, cid_len, &block);
	overlay_attr_of_block(&block, 0, &attr);
	if (!S_ISDIR(attr.mode))
		return digest(name, attr.mode, attr.mtime_ns, of_stored_file(cid, &block));
	osim_each_entry(cid, cid_len, add_stored, &sum);
	assert_int_equal(sum.bytes > osim.here.overlay.limits.split_bytes,
			 block.type == UNIXFS_SHARD);
	if (block.type == UNIXFS_SHARD) {
		check_shard(block, 0);
		osim_counts.shards++;
	}
	return digest(name, attr.mode, attr.mtime_ns, sum.digest);
}

/* ---- what programs see ---- */

struct listing {
	const struct place *place;
	struct buf names;
};

static int add_name(void *arg, const char *name, mode_t type)
{
	return buf_append(&((struct listing *)arg)->names, name, strlen(name) + 1);
}

static void add_base_name(void *arg, const struct unixfs_entry *entry)
{
	const struct listing *listing = arg;
	char name[NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", (int)entry->name_len, entry->name);
	if (!overlay_hides(&osim.here.overlay, listing->place, name))
		add_name(arg, name, 0);
}

static uint64_t of_overlay_folder(struct overlay *overlay, uint64_t folder)
{
	struct place place;
	struct listing listing = { .place = &place };
	struct buf bytes = BUF_INIT(0);
	uint64_t sum = 0;

	assert_int_equal(0, overlay_resolve(overlay, folder, &place));
	if (place.kind == PLACE_ROOT)
		osim_each_pin(add_base_name, &listing);
	else if (cid_defined(&place.cid))
		osim_each_entry(place.cid.bytes, place.cid.len, add_base_name, &listing);
	assert_int_equal(0, overlay_list(overlay, &place, add_name, &listing));
	for (size_t at = 0; at < listing.names.len;
	     at += strlen((char *)listing.names.data + at) + 1) {
		const char *name = (const char *)listing.names.data + at;
		struct node *node;
		uint64_t content;

		assert_int_equal(0, overlay_lookup(overlay, folder, name, &node));
		buf_reset(&bytes);
		if (S_ISDIR(node->attr.mode)) {
			content = of_overlay_folder(overlay, node->number);
		} else {
			assert_int_equal(0, overlay_read(overlay, node, 0, OSIM_BYTES,
							 osim_read_base, NULL, &bytes));
			assert_int_equal(node->attr.size, bytes.len);
			content = digest_of_bytes(bytes.data, bytes.len);
		}
		sum += digest(name, node->attr.mode, node->attr.mtime_ns, content);
		node_release(&overlay->nodes, node, 1);
	}
	buf_deinit(&listing.names);
	buf_deinit(&bytes);
	return sum;
}

bool osim_shows_model(void)
{
	const bool was_calm = osim.calm;
	bool is_equal;

	osim.calm = true;
	is_equal = of_overlay_folder(&osim.here.overlay, OVERLAY_ROOT) == of_model_folder(0, false);
	osim.calm = was_calm;
	return is_equal;
}

/* ---- the invariants of overlay.h and redo.h ---- */

void osim_check_invariants(const struct overlay *overlay)
{
	const char *violation = overlay_check_invariants(overlay);
	const struct osim_disk *disk = overlay->log.arg;

	if (violation)
		fail_msg("the overlay violates invariant %s", violation);
	map_each_of_kind (item, overlay->log.map, ITEM_EXTENT) {
		const struct extent extent = extent_of(item);

		if (extent.segment != 0 && !overlay->log.unchecked)
			assert_true(extent.at + (extent.end - extent.start) <=
				    disk->files[extent.segment][REDO_DATA].bytes.len);
	}
}

/* ---- what the model had at each snapshot ---- */

#define SNAPSHOTS_KEPT 1024

static struct {
	uint64_t seq, digest;
} snapshots[SNAPSHOTS_KEPT];
static size_t n_snapshots;

void osim_note_snapshot(const struct change *change)
{
	for (size_t i = 0; i < n_snapshots && i < SNAPSHOTS_KEPT; i++)
		if (snapshots[i].seq == change->frozen)
			return;
	snapshots[n_snapshots % SNAPSHOTS_KEPT].seq = change->frozen;
	snapshots[n_snapshots++ % SNAPSHOTS_KEPT].digest = osim_expected(change->name);
}

uint64_t osim_expected_at(uint64_t seq)
{
	size_t i = n_snapshots;

	while (snapshots[--i % SNAPSHOTS_KEPT].seq != seq)
		assert_true(i > 0);
	return snapshots[i % SNAPSHOTS_KEPT].digest;
}

void osim_forget_snapshots(void)
{
	n_snapshots = 0;
}
