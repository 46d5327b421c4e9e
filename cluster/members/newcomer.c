#include "cluster/members/newcomer.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/members/members.h"
#include "cluster/members/newcomer_rule.h"

struct newcomer {
	struct newcomer_claim claim;
	atomic_int state; /* This is an enum newcomer_state. */
};

int newcomer_new(struct cluster *c)
{
	c->newcomer = calloc(1, sizeof(*c->newcomer));
	if (!c->newcomer)
		return -ENOMEM;
	c->newcomer->claim.peer = c->opt.self;
	newcomer_set_state(c, NEWCOMER_MEMBER);
	return 0;
}

void newcomer_free(struct cluster *c)
{
	free(c->newcomer);
}

enum newcomer_state newcomer_state(struct cluster *c)
{
	return atomic_load(&c->newcomer->state);
}

struct newcomer_claim *newcomer_own_claim(const struct cluster *c)
{
	return &c->newcomer->claim;
}

void newcomer_set_state(struct cluster *c, enum newcomer_state state)
{
	static const enum claim_stage stages[] = { [NEWCOMER_ALONE] = CLAIM_ALONE,
						   [NEWCOMER_JOINING] = CLAIM_JOINING,
						   [NEWCOMER_JOINED] = CLAIM_MEMBER,
						   [NEWCOMER_MEMBER] = CLAIM_MEMBER };

	c->newcomer->claim.stage = stages[state];
	atomic_store(&c->newcomer->state, state);
}

void newcomer_publish(struct cluster *c)
{
	if (c->members)
		members_publish_disk(c->members); /* The ping follows. */
}

int newcomer_add_to_ping(struct cluster *c, json_t *ping)
{
	return newcomer_claim_write(&c->newcomer->claim, ping);
}

void newcomer_note_address(struct cluster *c)
{
	if (newcomer_state(c) != NEWCOMER_ALONE || c->newcomer->claim.has_address)
		return;
	c->newcomer->claim.has_address = true;
	newcomer_publish(c);
}

bool newcomer_withholds(struct cluster *c)
{
	const enum newcomer_state state = newcomer_state(c);

	return state == NEWCOMER_ALONE || state == NEWCOMER_JOINING;
}
