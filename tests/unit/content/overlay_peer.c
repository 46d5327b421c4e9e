#include "tests/unit/content/overlay_peer.h"

#include <stdlib.h>

#include "types/hash.h"

/* Checking a larger overlay at each tick would take quadratic time. */
#define CHECKED_MEMORY_MAX 16384

struct overlay *const here = &osim.here.overlay;

void osim_interleave(void)
{
}

void peer_start(unsigned seed)
{
	assert_int_equal(0, hash_init());
	osim_disk_clear(&osim.here.disk); /* a test that has failed leaves its state behind */
	osim_cluster_clear();
	sim_trace = getenv("PINFS_SIM_TRACE") != NULL;
	sim_clock_start(seed);
	osim.now_ms = (int64_t)1800000000 * 1000;
	osim.calm = true;
	osim_start(&osim.here);
}

void peer_stop(void)
{
	osim_check_invariants(here);
	overlay_deinit(here);
	osim_disk_clear(&osim.here.disk);
	osim_cluster_clear();
	sim_clock_stop();
}

void peer_tick(struct overlay *overlay)
{
	if (overlay->log.memory <= CHECKED_MEMORY_MAX)
		osim_check_invariants(overlay);
	osim.now_ms++;
	osim_set_time(overlay);
}

struct node *peer_node(struct overlay *overlay, uint64_t folder, const char *name)
{
	struct node *node;

	assert_int_equal(0, overlay_lookup(overlay, folder, name, &node));
	return node;
}

struct cost peer_store(void)
{
	const struct cost before = { osim_blocks_got(), osim_blocks_put() };

	osim_settle(&osim.here);
	return (struct cost){ osim_blocks_got() - before.got, osim_blocks_put() - before.put };
}

void peer_add_block(uint64_t codec, unsigned version, const struct buf *block, uint64_t below,
		    struct stored *ret)
{
	struct cid cid;
	const uint8_t *multihash;
	size_t n;

	cid_of_block(codec, block->data, block->len, &cid);
	multihash = cid_multihash(&cid, &n);
	if (version == 0)
		assert_int_equal(0, cid_from_bytes(multihash, n, &ret->cid, NULL));
	else
		cid_copy(&ret->cid, &cid);
	ret->blocks = below + block->len;
	osim_add_block(&ret->cid, block->data, block->len);
}

struct pins {
	const char *name;
	struct cid *last;
	unsigned n;
};

static void count_pin(void *arg, const struct unixfs_entry *pin)
{
	struct pins *pins = arg;

	if (strcmp(pin->name, pins->name) != 0)
		return;
	assert_int_equal(0, cid_from_bytes(pin->cid, pin->cid_len, pins->last, NULL));
	pins->n++;
}

unsigned peer_pins(const char *name, struct cid *ret)
{
	struct pins pins = { name, ret, 0 };

	osim_each_pin(count_pin, &pins);
	return pins.n;
}

uint64_t peer_check_links(const uint8_t *cid, size_t cid_len)
{
	uint64_t size = osim_block(cid, cid_len)->len;
	struct unixfs_entry link;
	struct unixfs block;

	osim_decode(cid, cid_len, &block);
	while (unixfs_next(&block.entries, &link) == 1) {
		assert_int_equal(peer_check_links(link.cid, link.cid_len), link.size);
		size += link.size;
	}
	return size;
}
