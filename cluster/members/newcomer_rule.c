#include "cluster/members/newcomer_rule.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "util/container.h"

#define CLAIM_KEY "membership"

static const char *const stage_names[] = {
	[CLAIM_ALONE] = "alone",
	[CLAIM_JOINING] = "joining",
	[CLAIM_MEMBER] = "member",
};

/* This is a strict order, so it never holds for both of two peers that are alone. */
static bool is_later(const struct newcomer_claim *self, const struct newcomer_claim *other)
{
	if (self->has_address != other->has_address)
		return self->has_address;
	if (self->since_s != other->since_s)
		return self->since_s > other->since_s;
	return peerid_compare(&self->peer, &other->peer) > 0;
}

enum newcomer_verdict newcomer_decide(const struct newcomer_claim *self,
				      const struct newcomer_claim *other, bool was_first)
{
	bool joins = false;

	assert(self->stage == CLAIM_ALONE);
	if (peerid_equal(&other->joined, &self->peer))
		return VERDICT_IS_JOINED;
	switch (other->stage) {
	case CLAIM_SILENT:
		joins = self->has_address || was_first;
		break;
	case CLAIM_ALONE:
		joins = is_later(self, other);
		break;
	case CLAIM_JOINING: /* Unless it joins a third peer, it may be about to join this one. */
		joins = self->has_address && other->joined.len > 0;
		break;
	case CLAIM_MEMBER:
		joins = true;
		break;
	}
	return joins ? VERDICT_JOINS : VERDICT_STAYS;
}

int newcomer_claim_write(const struct newcomer_claim *claim, json_t *doc)
{
	json_t *value;

	assert(claim->stage != CLAIM_SILENT);
	if (claim->stage == CLAIM_ALONE)
		value = json_pack("{sssbsI}", "stage", stage_names[claim->stage], "address",
				  claim->has_address, "since", (json_int_t)claim->since_s);
	else
		value = json_pack("{ssss*}", "stage", stage_names[claim->stage], "joined",
				  claim->joined.len > 0 ? peerid_text(&claim->joined).s : NULL);
	return json_object_set_new(doc, CLAIM_KEY, value) == 0 ? 0 : -ENOMEM;
}

struct newcomer_claim newcomer_claim_read(const json_t *doc, const struct peerid *peer)
{
	const json_t *value = json_object_get(doc, CLAIM_KEY);
	const char *stage = json_string_value(json_object_get(value, "stage"));
	const char *joined = json_string_value(json_object_get(value, "joined"));
	struct newcomer_claim claim = {
		.peer = *peer,
		.has_address = json_is_true(json_object_get(value, "address")),
		.since_s = json_integer_value(json_object_get(value, "since")),
	};

	for (size_t i = CLAIM_ALONE; stage && i < ARRAY_LEN(stage_names); i++)
		if (strcmp(stage, stage_names[i]) == 0)
			claim.stage = (enum claim_stage)i;
	if (joined && peerid_parse(joined, strlen(joined), &claim.joined, NULL) < 0)
		claim.joined.len = 0;
	return claim;
}
