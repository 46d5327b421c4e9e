#include "archive/disk/present_pins.h"

#include "archive/disk/packs_internal.h"
#include "archive/disk/proof.h"
#include "types/cid_block.h"
#include "types/versions/version_info.h"

/* A block of a dump is marked under a key with this codec, which is reserved for private use. So it
 * has no size, and is not mistaken for content, even if a user has pinned the same block. */
#define CODEC_DUMP_KEY 0x300000

struct marking {
	struct packs *packs;
	int64_t now;
	unsigned mark, skipped;
	bool lacks_pins;
};

static int mark_pin(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	const struct marking *marking = arg;
	const bool has_expired = pin->expire_at != PIN_TIME_UNSET && pin->expire_at <= marking->now;
	struct cid root;
	int r;

	if (has_expired || version_pin_is_earlier(pin) || !archive_pin_root(pin, &root))
		return 0;
	r = proof_mark_tree(marking->packs, &root, marking->mark, marking->skipped, e);
	return r < 0 ? r : 0;
}

/* Marks the pins of a page, or descends into another block of the dump. */
static int mark_part(void *arg, const struct cid *cid, struct packed_block *block, struct err *e)
{
	struct marking *marking = arg;
	struct packs *packs = marking->packs;
	struct spool page;
	struct cid key;
	int r;

	cid_of_block(CODEC_DUMP_KEY, cid->bytes, cid->len, &key);
	if (packs_marks(packs, &key) & (marking->mark | marking->skipped))
		return 0;
	r = cid_block_can_check(cid) ? packs_read(packs, cid, block, e) : 0;
	marking->lacks_pins |= r == 0;
	if (r <= 0)
		return r;
	r = packs_mark(packs, &key, marking->mark, e);
	if (r < 0)
		return r;
	if (cid_codec(cid) != CODEC_RAW)
		return 1;
	page = (struct spool){ .data = block->data.data, .len = block->data.len };
	return archive_dump_each(packs->job, &page, mark_pin, marking, e);
}

int present_pins_mark(const struct archive_snapshot *snapshot, int64_t now, unsigned mark,
		      unsigned skipped, struct err *e)
{
	struct marking marking = { snapshot->folder->packs, now, mark, skipped, false };
	const int r = archive_snapshot_walk_file(&snapshot->dump_file, mark_part, &marking, e);

	return r <= 0 ? r : !marking.lacks_pins;
}
