#include "tests/sim/world/causes.h"

#include <errno.h>
#include <string.h>

#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/tally.h"

#define RECOVERY_TIME (3 * MINUTE) /* for new connections, retries, and the wait of the step */

static int64_t last_outage;

static bool has_outage(const struct machine *machine)
{
	const struct node *node = node_of(machine);

	each_machine (other)
		if (is_member(other) && routes_are_apart(machine, other))
			return true;
	return !peer_of(machine) || machine->is_frozen || machine->is_disk_full ||
	       machine->clock_error_ns != 0 || !node->run || node->is_blocked || node->collection;
}

void causes_note_outage(void)
{
	last_outage = time_running();
}

void causes_look(void)
{
	each_machine (machine)
		if (is_member(machine) && has_outage(machine))
			causes_note_outage();
}

static enum counter find_outage(void)
{
	causes_look();
	return time_running() < last_outage + RECOVERY_TIME ? FAILED_OUTAGE : COUNTER_NONE;
}

static enum counter find_missing_content(void)
{
	each_machine (machine)
		if (is_member(machine) && node_last_spoiled(node_of(machine)) != 0)
			return FAILED_LOSS;
	return losses_had_hole() ? FAILED_LOSS : find_outage();
}

/* In raft mode, a change also needs the disks of other members. */
static enum counter find_full_disk(const struct machine *machine)
{
	each_machine (other)
		if (other->is_disk_full &&
		    (other == machine || (peers_have_raft() && is_member(other))))
			return FAILED_FULL_DISK;
	return had_full_disk_within(RECOVERY_TIME) ? FAILED_FULL_DISK : COUNTER_NONE;
}

static enum counter find_cause(const struct machine *machine, int error)
{
	if (machine->is_frozen)
		return FAILED_CRASH;
	switch (-error) {
	case ENOSPC:
	case EDQUOT:
	case EREMOTEIO: /* Kubo refuses a request only for lack of space. */
		return find_full_disk(machine);
	case ENOENT:
	case EEXIST:
	case ESTALE:
		return judge_may_change_under(machine) ? FAILED_RACE : COUNTER_NONE;
	case ECONNREFUSED:
	case ECONNRESET:
	case ECONNABORTED:
	case EHOSTUNREACH:
	case EAGAIN:
		return find_outage();
	case ETIMEDOUT:
	case EINTR:
	case EIO:
		return find_missing_content();
	default:
		return COUNTER_NONE;
	}
}

void causes_check(const struct machine *machine, int error)
{
	const enum counter cause = find_cause(machine, error);

	if (cause == COUNTER_NONE)
		wrong("nothing explains that the step of %s fails with \"%s\"", machine->name,
		      strerror(-error));
	tally(RULE_CAUSE);
	tally(cause);
}
