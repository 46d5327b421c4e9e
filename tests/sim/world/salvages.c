/* Tells the judge of salvages. The header of the overlay cannot stand beside kubo/node.h. */
#include "content/overlay/stamping.h"
#include "tests/sim/world/judge.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/system/replace.h"

/* A version that is kept for a lost root returns when it expires, which can be days later. */
ORIGINAL("salvage_version", typeof(salvage_version) original_salvage);

WRAP("salvage_version",
     int wrapped_salvage(const struct stamping *stamping, const struct salvage *salvage,
			 const struct salvage_io *io, struct buf *ret))
{
	if (salvage->lacks_root && losses_is_gone(&salvage->head.cid))
		judge_note_root_salvage(salvage->head.name);
	return original_salvage(stamping, salvage, io, ret);
}
