/* A crdt pinset and a Kubo for each member. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/sim/msim.h"

/* A value of a CID in one delta. */
struct element {
	struct msim_pin *pin;
	size_t delta;
	struct msim_set removed_by;
	struct element *first;  /* with this CID */
	struct element *winner; /* set in the first element, during msim_receive */
};

struct msim msim;
struct msim_counts msim_counts;

static struct msim_list elements;

/* ---- versions ---- */

struct msim_version *msim_version_new(struct msim_block *root, const char *name,
				      const struct version_vector *vector,
				      const struct msim_version *like)
{
	struct msim_version *version = msim_alloc(sizeof(*version));
	struct pin *pin = &version->pin;
	int r;

	*version = (struct msim_version){ .root = root, .name = msim_text("%s", name) };
	version->id = msim.versions.n;
	msim_push(&msim.versions, version);
	pin_init(pin);
	if (!vector && like)
		assert_int_equal(0, pin_copy(pin, &like->pin));
	msim_cid(root, &pin->cid);
	pin->name = (struct pin_text){ version->name, strlen(name) };
	if (vector)
		assert_int_equal(0, version_vector_write(pin, vector));
	r = version_vector_of_pin(pin, &version->vector);
	assert_true(r >= 0);
	version->is_stamped = version_vector_is_stamped(&version->vector);
	assert_int_equal(version->is_stamped, vector != NULL);
	return version;
}

const char *msim_label(const struct msim_version *version)
{
	return msim_text("%s@%zu", version->name, version->id);
}

const struct version_vector *msim_stamps(const struct msim_version *version)
{
	static const struct version_vector empty;

	return version->is_stamped ? &version->vector : &empty;
}

bool msim_covers(const struct msim_version *a, const struct msim_version *b)
{
	return a->is_stamped && b->is_stamped && version_vector_covers(&a->vector, &b->vector);
}

void msim_pinset_free(void)
{
	for (MSIM_EACH(struct msim_version, version, msim.versions)) {
		version_vector_deinit(&version->vector);
		pin_deinit(&version->pin);
	}
	elements = (struct msim_list){ 0 };
}

/* ---- the pinset ---- */

unsigned msim_any_holders(void)
{
	unsigned holders = 0, n = 0;

	while (n < msim.n_members && n < msim.factor + msim.is_mixed) {
		const unsigned bit = 1u << sim_roll(msim.n_members);

		n += !(holders & bit);
		holders |= bit;
	}
	return holders;
}

struct msim_list msim_present(const struct msim_member *member)
{
	struct msim_list present = { 0 };

	for (MSIM_EACH(struct msim_pin, pin, member->pins))
		if (!pin->expires)
			msim_push(&present, pin);
	return present;
}

struct msim_pin *msim_pin_of(const struct msim_list *pins, const struct msim_block *root)
{
	for (MSIM_EACH(struct msim_pin, pin, *pins))
		if (pin->version->root == root)
			return pin;
	return NULL;
}

/* The higher delta wins. The order of equally high ones is arbitrary, but the same everywhere. */
static uint64_t rank_of(const struct element *element)
{
	const struct msim_delta *delta = msim.deltas.v[element->delta];

	return ((uint64_t)delta->height * 101 + element->delta * 7919 % 101) * MSIM_SET_MAX +
	       element->delta;
}

void msim_receive(struct msim_member *member, const struct msim_set *deltas)
{
	if (msim_set_within(deltas, &member->deltas))
		return;
	msim_set_join(&member->deltas, deltas);
	for (MSIM_EACH(struct element, element, elements)) {
		struct element **winner = &element->first->winner;

		element->winner = NULL;
		if (msim_set_has(&member->deltas, element->delta) &&
		    !msim_set_meets(&element->removed_by, &member->deltas) &&
		    (!*winner || rank_of(element) >= rank_of(*winner)))
			*winner = element;
	}
	member->pins = (struct msim_list){ 0 };
	for (MSIM_EACH(struct element, element, elements))
		if (element->winner)
			msim_push(&member->pins, element->winner->pin);
}

static void add_element(struct msim_pin *pin, size_t delta)
{
	struct element *element = msim_alloc(sizeof(*element));

	*element = (struct element){ .pin = pin, .delta = delta, .first = element };
	for (MSIM_EACH(struct element, other, elements))
		if (other->pin->version->root == pin->version->root)
			element->first = other->first;
	msim_push(&elements, element);
}

void msim_write(struct msim_member *member, struct msim_list adds, struct msim_list removes)
{
	struct msim_delta *delta = msim_alloc(sizeof(*delta));
	const size_t id = msim.deltas.n;
	struct msim_set only = { 0 };

	*delta = (struct msim_delta){ .is_by_old_member = member->is_old,
				      .before = member->deltas,
				      .adds = adds };
	for (size_t i = 0; i < id; i++) {
		const struct msim_delta *other = msim.deltas.v[i];

		if (msim_set_has(&member->deltas, i) && other->height >= delta->height)
			delta->height = other->height + 1;
	}
	for (MSIM_EACH(struct element, element, elements))
		if (msim_set_has(&member->deltas, element->delta) &&
		    msim_pin_of(&removes, element->pin->version->root))
			msim_set_add(&element->removed_by, id);
	for (MSIM_EACH(struct msim_pin, pin, adds)) {
		add_element(pin, id);
		msim_say(member, "%s %s", pin->expires ? "supersedes" : "pins",
			 msim_label(pin->version));
	}
	for (MSIM_EACH(struct msim_pin, pin, removes))
		msim_say(member, "unpins %s", msim_label(pin->version));
	msim_push(&msim.deltas, delta);
	msim_set_add(&only, id);
	msim_receive(member, &only);
}

struct msim_pin *msim_superseded(const struct msim_member *member, const struct msim_pin *pin)
{
	struct msim_pin *superseded = msim_clone(pin, sizeof(*pin));

	superseded->expires = msim_clock(member) + (sim_chance(50) ? HOUR : 7 * DAY);
	return superseded;
}

bool msim_is_in_step(const struct msim_member *member)
{
	for (size_t i = 0; i < msim.deltas.n; i++) {
		const struct msim_delta *delta = msim.deltas.v[i];

		if (msim_set_has(&member->deltas, i) &&
		    !msim_set_within(&delta->before, &member->deltas))
			return false;
	}
	return true;
}

/* The blocks of the history can arrive in any order. */
void msim_sync(struct msim_member *member)
{
	const unsigned share = sim_chance(75) ? 100 : 50;
	const struct msim_member *other;
	struct msim_set deltas = { 0 };

	do
		other = &msim.members[sim_roll(msim.n_members)];
	while (other->side != member->side);
	for (size_t i = 0; i < msim.deltas.n; i++)
		if (msim_set_has(&other->deltas, i) && sim_chance(share))
			msim_set_add(&deltas, i);
	msim_receive(member, &deltas);
}

void msim_expire(struct msim_member *member)
{
	struct msim_list expired = { 0 };

	for (MSIM_EACH(struct msim_pin, pin, member->pins))
		if (pin->expires && pin->expires < msim_clock(member))
			msim_push(&expired, pin);
	if (expired.n > 0)
		msim_write(member, (struct msim_list){ 0 }, expired);
}

/* A Go peer writes the whole pin again, with a new time. */
void msim_repin(struct msim_member *member)
{
	const struct msim_list present = msim_present(member);
	struct msim_list adds = { 0 };
	struct msim_pin *pin;

	if (present.n == 0)
		return;
	pin = msim_clone(msim_any(&present), sizeof(*pin));
	pin->holders |= 1u << member->index;
	pin->time = msim_clock(member);
	msim_push(&adds, pin);
	msim_write(member, adds, (struct msim_list){ 0 });
}

/* ---- Kubo ---- */

void msim_mark_available(const struct msim_member *member)
{
	struct msim_list disks = { 0 };

	for (MSIM_EACH(const struct msim_member, disk, msim.replaced_disks))
		msim_push(&disks, disk);
	for (unsigned i = 0; i < msim.n_members; i++)
		if (msim.members[i].side == member->side)
			msim_push(&disks, &msim.members[i]);
	msim_unmark(MSIM_READABLE);
	for (MSIM_EACH(const struct msim_member, disk, disks))
		for (MSIM_EACH(struct msim_block, root, disk->pinned))
			msim_mark_tree(root, MSIM_READABLE);
	for (MSIM_EACH(const struct msim_member, disk, disks))
		for (MSIM_EACH(struct msim_hold, hold, disk->holds))
			for (MSIM_EACH(struct msim_block, block, hold->blocks))
				msim_mark(block, MSIM_READABLE);
}

bool msim_is_complete(const struct msim_block *root)
{
	for (MSIM_EACH(struct msim_block, child, root->children))
		if (!msim_is_complete(child))
			return false;
	return msim_is_marked(root, MSIM_READABLE);
}

bool msim_is_safe(const struct msim_member *member, const struct msim_pin *pin)
{
	for (unsigned i = 0; i < msim.n_members; i++) {
		const struct msim_member *other = &msim.members[i];

		if (other->side == member->side && msim_holds(other, pin) &&
		    msim_contains(&other->pinned, pin->version->root))
			return true;
	}
	return false;
}

static void add_covered(struct msim_list *roots, const struct msim_version *later)
{
	for (MSIM_EACH(const struct msim_version, version, msim.versions))
		if (version_vector_covers(&later->vector, &version->vector))
			msim_push(roots, version->root);
}

/* A holder keeps the versions before one that it lacks, and any member keeps an unsafe one. */
static void unpin_needless(struct msim_member *member)
{
	struct msim_list needed = { 0 }, stay = { 0 };

	for (MSIM_EACH(struct msim_pin, pin, member->pins)) {
		struct msim_block *root = pin->version->root;

		if (msim_holds(member, pin))
			msim_push(&needed,
				  msim_contains(&member->pinned, root) ? root : pin->update);
		if (msim_holds(member, pin) && !pin->expires &&
		    !msim_contains(&member->pinned, root))
			add_covered(&needed, pin->version);
		if (!msim_is_safe(member, pin))
			msim_push(&needed, root);
	}
	for (MSIM_EACH(struct msim_block, root, member->pinned))
		if (msim_contains(&needed, root))
			msim_push(&stay, root);
	member->pinned = stay;
}

static bool is_covered_safely(const struct msim_member *member, const struct msim_version *version)
{
	for (MSIM_EACH(struct msim_pin, pin, member->pins))
		if (!pin->expires &&
		    version_vector_covers(&pin->version->vector, &version->vector) &&
		    msim_is_safe(member, pin))
			return true;
	return false;
}

void msim_track(struct msim_member *member)
{
	struct msim_list holds = { 0 };

	msim_mark_available(member);
	for (MSIM_EACH(struct msim_pin, pin, member->pins))
		if (msim_holds(member, pin) &&
		    !msim_contains(&member->pinned, pin->version->root) &&
		    msim_is_complete(pin->version->root)) {
			msim_say(member, "has all blocks of %s", msim_label(pin->version));
			msim_push(&member->pinned, pin->version->root);
		}
	if (msim_is_in_step(member))
		unpin_needless(member);
	for (MSIM_EACH(struct msim_hold, hold, member->holds))
		if (!is_covered_safely(member, hold->version))
			msim_push(&holds, hold);
	member->holds = holds;
}
