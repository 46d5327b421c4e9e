/* Starts the overlay of a peer, sets its clock, reads its bases, and runs it until all changes are
 * stored. */
#include "tests/sim/osim.h"
#include "util/clock.h"

static const struct overlay_limits limits = { .memory = 1 << 24,
					      .version_bytes = 600,
					      .version_changes = 50,
					      .quiet_ms = 2000,
					      .busy_ms = 60000,
					      .busy_file_ms = 10000,
					      .leaf_bytes = 32,
					      .file_width = 3,
					      .split_bytes = 160,
					      .nodes_kept = 10 };

void osim_set_time(struct overlay *overlay)
{
	overlay->now_ms = osim.now_ms;
	overlay->now_ns = osim.now_ms * NS_PER_MS;
	overlay->error = NULL;
}

void osim_start(struct osim_peer *peer)
{
	struct overlay *overlay = &peer->overlay;
	struct buf damaged = BUF_INIT(0);
	struct err e = { 0 };

	peer->n_actors = 0;
	overlay_init(overlay, &limits, &osim_base_ops, peer, &osim_disk_ops, &peer->disk,
		     OSIM_SEGMENT_BYTES);
	osim_set_time(overlay);
	if (overlay_recover(overlay, &e) < 0)
		fail_msg("%s", e.msg);
	osim_set_time(overlay);
	for (size_t i = 0; i < overlay->log.n_segments; i++)
		assert_int_equal(
		    0, redo_verify(&overlay->log, overlay->log.segments[i].number, &damaged));
	assert_int_equal(0,
			 overlay_end_check(overlay, (const struct redo_range *)(void *)damaged.data,
					   damaged.len / sizeof(struct redo_range)));
	buf_deinit(&damaged);
}

void osim_settle(struct osim_peer *peer)
{
	osim.calm = true;
	for (unsigned steps = 0; changes_safe_until(&peer->overlay) != INT64_MAX; steps++) {
		assert_true(steps < 2000);
		if (osim_attempt(peer))
			osim_check_invariants(&peer->overlay);
		else
			osim.now_ms += 500;
	}
}

static void append_bytes(const uint8_t *cid, size_t cid_len, struct buf *out)
{
	struct unixfs_entry entry;
	struct unixfs block;

	osim_decode(cid, cid_len, &block);
	assert_int_equal(0, buf_append(out, block.data, block.n));
	while (unixfs_next(&block.entries, &entry) == 1)
		append_bytes(entry.cid, entry.cid_len, out);
}

int osim_read_base(void *arg, const struct base *base, uint64_t off, size_t n, struct buf *out)
{
	struct buf all = BUF_INIT(0);

	append_bytes(base->cid.bytes, base->cid.len, &all);
	assert_int_equal(base->size, all.len);
	assert_int_equal(0, buf_append(out, all.data + off, n));
	buf_deinit(&all);
	return 0;
}

enum block_fate osim_ask_for_block(void *arg, const struct cid *cid)
{
	return osim.fate;
}

static void add_head(void *heads, const struct unixfs_entry *pin)
{
	struct cid cid;

	assert_int_equal(0, cid_from_bytes(pin->cid, pin->cid_len, &cid, NULL));
	assert_int_equal(0, buf_append(heads, &cid, sizeof(cid)));
}

int osim_list_heads(void *arg, const struct version_vector *vector, struct buf *ret)
{
	osim_each_pin(add_head, ret);
	return 0;
}

uint64_t osim_pinset_generation(void *arg)
{
	return osim.resets + 1;
}

void osim_expire_name(void *arg, uint64_t folder, const char *name)
{
}
