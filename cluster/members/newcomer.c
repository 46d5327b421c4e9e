#include "cluster/members/newcomer.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/members/members.h"
#include "cluster/members/newcomer_rule.h"
#include "cluster/members/newcomer_transitions.h"

struct newcomer {
	struct newcomer_claim claim;
	atomic_int state; /* an enum newcomer_state */
};

int newcomer_new(struct cluster *cluster)
{
	cluster->newcomer = calloc(1, sizeof(*cluster->newcomer));
	if (!cluster->newcomer)
		return -ENOMEM;
	cluster->newcomer->claim.peer = cluster->opt.self;
	cluster->newcomer->claim.stage = CLAIM_MEMBER;
	atomic_init(&cluster->newcomer->state, NEWCOMER_MEMBER);
	return 0;
}

void newcomer_free(struct cluster *cluster)
{
	free(cluster->newcomer);
}

enum newcomer_state newcomer_state(struct cluster *cluster)
{
	return atomic_load(&cluster->newcomer->state);
}

struct newcomer_claim *newcomer_own_claim(const struct cluster *cluster)
{
	return &cluster->newcomer->claim;
}

void newcomer_move(struct cluster *cluster, enum newcomer_event event)
{
	static const enum claim_stage stages[] = {
		[NEWCOMER_ALONE] = CLAIM_ALONE,      [NEWCOMER_WAITING] = CLAIM_JOINING,
		[NEWCOMER_FETCHING] = CLAIM_JOINING, [NEWCOMER_RENAMING] = CLAIM_JOINING,
		[NEWCOMER_JOINED] = CLAIM_MEMBER,    [NEWCOMER_MEMBER] = CLAIM_MEMBER,
	};
	const enum newcomer_state state = newcomer_transition(event, newcomer_state(cluster));

	cluster->newcomer->claim.stage = stages[state];
	atomic_store(&cluster->newcomer->state, state);
}

void newcomer_publish(struct cluster *cluster)
{
	if (cluster->members)
		members_publish_disk(cluster->members); /* This also sends the ping. */
}

int newcomer_add_to_ping(struct cluster *cluster, json_t *ping)
{
	return newcomer_claim_write(&cluster->newcomer->claim, ping);
}

void newcomer_note_address(struct cluster *cluster)
{
	if (newcomer_state(cluster) != NEWCOMER_ALONE || cluster->newcomer->claim.has_address)
		return;
	cluster->newcomer->claim.has_address = true;
	newcomer_publish(cluster);
}

bool newcomer_withholds(struct cluster *cluster)
{
	const enum newcomer_state state = newcomer_state(cluster);

	return state == NEWCOMER_ALONE || newcomer_is_joining(state);
}
