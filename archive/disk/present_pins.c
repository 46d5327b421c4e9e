#include "archive/disk/present_pins.h"

#include "archive/disk/proof.h"
#include "types/versions/version_info.h"

struct marking {
	struct packs *packs;
	int64_t now;
	unsigned mark, skipped;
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

int present_pins_mark(const struct archive_snapshot *snapshot, int64_t now, unsigned mark,
		      unsigned skipped, struct err *e)
{
	struct marking marking = { snapshot->folder->packs, now, mark, skipped };

	return archive_dump_each(snapshot->folder->job, &snapshot->dump, mark_pin, &marking, e);
}
