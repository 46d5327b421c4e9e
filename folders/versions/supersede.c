#include "folders/versions/supersede.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/change.h"
#include "store/pinset.h"
#include "store/versions/history.h"
#include "util/container.h"

/* ---- reading pins ---- */

void found_init(struct found *found)
{
	*found = (struct found){ 0 };
	pin_init(&found->pin);
}

void found_deinit(struct found *found)
{
	pin_deinit(&found->pin);
	version_vector_deinit(&found->vector);
}

int found_read(const struct store_txn *txn, const struct cid *cid, struct found *ret, struct err *e)
{
	int r;

	found_deinit(ret);
	found_init(ret);
	r = cid_defined(cid) ? pinset_read(txn, cid, &ret->pin, e) : -ENOENT;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	version_info_read(&ret->pin, &ret->info);
	r = version_vector_read(&ret->pin, &ret->vector);
	return r < 0 ? r : 0;
}

int found_each_present(const struct store_txn *txn, const struct pin_text *name,
		       int (*each)(void *arg, const struct found *pin), void *arg, struct err *e)
{
	struct history history = { 0 };
	struct found pin;
	struct cid cid;
	int r = history_read_name(txn, name->p, name->n, &history);

	found_init(&pin);
	for (size_t i = 0; r == 0 && i < history.n; i++) {
		if (history.entries[i].state != HISTORY_PRESENT)
			continue;
		history_cid(&history, &history.entries[i], &cid);
		r = found_read(txn, &cid, &pin, e);
		if (r == 0 && found_exists(&pin))
			r = each(arg, &pin);
	}
	found_deinit(&pin);
	history_deinit(&history);
	return r;
}

/* ---- items ---- */

/* Returns the new value that the request gives to the pin @cid, or NULL if it has no item for
 * it. */
static const struct pin *find_item(const struct cluster_request *rq, const struct cid *cid)
{
	for (size_t i = 0; i < rq->n_items; i++)
		if (cid_equal(&rq->items[i].pin.cid, cid))
			return &rq->items[i].pin;
	return NULL;
}

int supersede_pin(struct superseding *superseding, const struct found *pin, enum version_end end,
		  const struct retention_edit *edit)
{
	const struct pin_meta *vector = pin_find_metadata(&pin->pin, VERSION_VECTOR_KEY);
	struct cluster_item *item;
	int r;

	if (find_item(superseding->rq, &pin->pin.cid))
		return 0;
	if (superseding->pins == SUPERSEDE_PINS_MAX || superseding->bytes >= SUPERSEDE_BYTES_MAX) {
		superseding->has_left_out = true;
		return 0;
	}
	superseding->pins++;
	superseding->bytes += vector ? vector->value.n : 0;
	item = &superseding->rq->items[superseding->rq->n_items++];
	item->as_it_was = true;
	r = pin_copy(&item->pin, &pin->pin);
	return r < 0 ? r : retention_supersede(&item->pin, end, edit, superseding->clock);
}

/* Returns the pin that would take over @name because the request supersedes or renames all newer
 * pins, or NULL. *ret_leaving then gets the new value of the newest pin. */
static const struct history_entry *find_next_in_name(const struct cluster_request *rq,
						     const struct pin_text *name,
						     const struct resolved *resolved,
						     const struct pin **ret_leaving)
{
	struct cid cid;

	*ret_leaving = NULL;
	for (size_t i = 0; i < resolved->n_present; i++) {
		const struct pin *changed;

		history_cid(&resolved->history, resolved->present[i], &cid);
		changed = find_item(rq, &cid);
		if (!changed)
			return i > 0 ? resolved->present[i] : NULL;
		if (!version_pin_is_earlier(changed) && pin_text_compare(&changed->name, name) == 0)
			return NULL;
		if (i == 0)
			*ret_leaving = changed;
	}
	return NULL;
}

/* Adds an item that makes the pin @cid keep its suffix, unless that pin is related to the pin
 * @leaving or to the version @renamed. */
static int suffix_if_unrelated(struct superseding *superseding, const struct cid *cid,
			       const struct pin *leaving, const struct version_vector *renamed)
{
	struct version_vector leaving_vector = { 0 };
	struct cluster_item *item;
	struct found next;
	int r;

	found_init(&next);
	r = version_vector_read(leaving, &leaving_vector);
	if (r < 0)
		goto out;
	r = found_read(superseding->txn, cid, &next, superseding->e);
	if (r < 0 || !found_exists(&next))
		goto out;
	if (version_vector_related(renamed, &next.vector) ||
	    version_vector_related(&leaving_vector, &next.vector))
		goto out;
	item = &superseding->rq->items[superseding->rq->n_items++];
	item->as_it_was = true;
	next.info.suffixed = true;
	r = pin_copy(&item->pin, &next.pin);
	if (r == 0)
		r = version_info_write(&item->pin, &next.info);
out:
	found_deinit(&next);
	version_vector_deinit(&leaving_vector);
	return r;
}

int supersede_keep_suffix(struct superseding *superseding, const struct pin_text *name,
			  const struct version_vector *renamed)
{
	const struct history_entry *next = NULL;
	const struct pin *leaving = NULL;
	struct resolved resolved = { 0 };
	struct cid cid;
	int r = history_resolve_name(superseding->txn, name->p, name->n, NULL, &resolved);

	if (r == 0)
		next = find_next_in_name(superseding->rq, name, &resolved, &leaving);
	if (next && !next->suffixed) {
		history_cid(&resolved.history, next, &cid);
		r = suffix_if_unrelated(superseding, &cid, leaving, renamed);
	}
	resolved_deinit(&resolved);
	return r;
}

/* ---- covered pins ---- */

/* The plan of a request from supersede_covered_new. */
struct covered_pins {
	struct change_plan plan;
	struct retention_clock clock;
	size_t n;
	struct covered_pin pins[];
};

static bool is_present_and_stamped(const struct found *found)
{
	return found_is_present(found) && !version_vector_is_empty(&found->vector);
}

/* Supersedes @pin if it and @successor are still present, and @successor still covers it. */
static int supersede_if_covered(struct superseding *superseding, const struct found *pin,
				const struct found *successor)
{
	const struct retention_edit edit = { .size = successor->info.size };

	if (!is_present_and_stamped(pin) || !is_present_and_stamped(successor) ||
	    !version_vector_supersedes(&successor->vector, &pin->vector))
		return 0;
	if (found_has_name(pin, successor->vector.name))
		return supersede_pin(superseding, pin, VERSION_REPLACED, &edit);
	return supersede_pin(superseding, pin, VERSION_MOVED, NULL);
}

static int covered_fill(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *txn, struct err *e)
{
	const struct covered_pins *covered = container_of(plan, struct covered_pins, plan);
	struct superseding superseding = { .rq = rq, .txn = txn, .clock = &covered->clock, .e = e };
	struct found pin, successor;
	int r = 0;

	found_init(&pin);
	found_init(&successor);
	for (size_t i = 0; r == 0 && i < covered->n; i++) {
		r = found_read(txn, &covered->pins[i].cid, &pin, e);
		if (r == 0)
			r = found_read(txn, &covered->pins[i].successor, &successor, e);
		if (r == 0)
			r = supersede_if_covered(&superseding, &pin, &successor);
	}
	found_deinit(&pin);
	found_deinit(&successor);
	return r;
}

struct cluster_request *supersede_covered_new(const struct covered_pin *pins, size_t n,
					      const struct retention_clock *clock)
{
	struct covered_pins *covered = calloc(1, sizeof(*covered) + n * sizeof(*pins));
	struct cluster_request *rq;

	if (!covered)
		return NULL;
	covered->plan = (struct change_plan){ .items_max = n, .fill = covered_fill };
	covered->clock = *clock;
	covered->n = n;
	memcpy(covered->pins, pins, n * sizeof(*pins));
	rq = cluster_change_planned(&covered->plan);
	if (rq)
		rq->who.peer = clock->self;
	return rq;
}
