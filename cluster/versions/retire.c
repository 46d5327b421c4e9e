#include "cluster/versions/retire.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/change.h"
#include "store/history.h"
#include "store/pinset.h"
#include "util/container.h"

/* ---- reading pins ---- */

void found_init(struct found *x)
{
	*x = (struct found){ 0 };
	pin_init(&x->pin);
}

void found_deinit(struct found *x)
{
	pin_deinit(&x->pin);
	lineage_deinit(&x->lineage);
}

int found_read(const struct store_txn *t, const struct cid *cid, struct found *ret, struct err *e)
{
	int r;

	found_deinit(ret);
	found_init(ret);
	r = cid_defined(cid) ? pinset_read(t, cid, &ret->pin, e) : -ENOENT;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	version_info_read(&ret->pin, &ret->info);
	r = lineage_read(&ret->pin, &ret->lineage);
	return r < 0 ? r : 0;
}

int found_each_present(const struct store_txn *t, const struct pin_text *name,
		       int (*each)(void *arg, const struct found *pin), void *arg, struct err *e)
{
	struct history history = { 0 };
	struct found pin;
	struct cid cid;
	int r = history_read_name(t, name->p, name->n, &history);

	found_init(&pin);
	for (size_t i = 0; r == 0 && i < history.n; i++) {
		if (history.entries[i].state != HISTORY_PRESENT)
			continue;
		history_cid(&history, &history.entries[i], &cid);
		r = found_read(t, &cid, &pin, e);
		if (r == 0 && found_exists(&pin))
			r = each(arg, &pin);
	}
	found_deinit(&pin);
	history_deinit(&history);
	return r;
}

/* ---- items ---- */

/* What the request makes of the pin @cid. NULL: it leaves the pin alone. */
static const struct pin *find_item(const struct cluster_request *rq, const struct cid *cid)
{
	for (size_t i = 0; i < rq->n_items; i++)
		if (cid_equal(&rq->items[i].pin.cid, cid))
			return &rq->items[i].pin;
	return NULL;
}

int retire_pin(struct retiring *x, const struct found *pin, enum version_end end,
	       const struct retention_edit *edit)
{
	const struct pin_meta *lineage = pin_find_metadata(&pin->pin, VERSION_LINEAGE_KEY);
	struct cluster_item *item;
	int r;

	if (find_item(x->rq, &pin->pin.cid))
		return 0;
	if (x->pins == RETIRE_PINS_MAX || x->bytes >= RETIRE_BYTES_MAX) {
		x->has_left_out = true;
		return 0;
	}
	x->pins++;
	x->bytes += lineage ? lineage->value.n : 0;
	item = &x->rq->items[x->rq->n_items++];
	item->as_it_was = true;
	r = pin_copy(&item->pin, &pin->pin);
	return r < 0 ? r : retention_retire(&item->pin, end, edit, x->clock);
}

/* Returns the pin that gets the name because newer ones leave it, or NULL. *ret_leaving is then
 * what the request makes of the newest one. */
static const struct history_entry *find_heir(const struct cluster_request *rq,
					     const struct pin_text *name, struct history *history,
					     const struct pin **ret_leaving)
{
	const struct history_entry *newest;
	const struct pin *leaving = NULL;
	struct cid cid;

	while ((newest = history_newest(history, NULL))) {
		const struct pin *changed;

		history_cid(history, newest, &cid);
		changed = find_item(rq, &cid);
		if (!changed)
			break;
		if (!version_pin_is_earlier(changed) && pin_text_compare(&changed->name, name) == 0)
			return NULL;
		leaving = leaving ? leaving : changed;
		history->entries[newest - history->entries].state = HISTORY_EARLIER;
	}
	*ret_leaving = leaving;
	return leaving ? newest : NULL;
}

int retire_keep_suffix(struct retiring *x, const struct pin_text *name,
		       const struct lineage *renamed)
{
	struct history history = { 0 };
	int r = history_read_name(x->t, name->p, name->n, &history);
	const struct pin *leaving = NULL;
	const struct history_entry *heir =
	    r == 0 ? find_heir(x->rq, name, &history, &leaving) : NULL;
	struct lineage left = { 0 };
	struct found other;
	struct cid cid;

	found_init(&other);
	if (heir && !heir->suffixed) {
		history_cid(&history, heir, &cid);
		r = lineage_read(leaving, &left);
		if (r >= 0)
			r = found_read(x->t, &cid, &other, x->e);
	}
	if (r == 0 && found_exists(&other) && !lineage_related(renamed, &other.lineage) &&
	    !lineage_related(&left, &other.lineage)) {
		struct cluster_item *item = &x->rq->items[x->rq->n_items++];

		item->as_it_was = other.info.suffixed = true;
		r = pin_copy(&item->pin, &other.pin);
		if (r == 0)
			r = version_info_write(&item->pin, &other.info);
	}
	found_deinit(&other);
	lineage_deinit(&left);
	history_deinit(&history);
	return r;
}

/* ---- covered pins ---- */

struct covered_pins {
	struct change_plan plan;
	struct retention_clock clock;
	size_t n;
	struct covered_pin pins[];
};

static bool is_present_and_stamped(const struct found *x)
{
	return found_is_present(x) && !lineage_is_empty(&x->lineage);
}

static int retire_if_covered(struct retiring *x, const struct found *pin,
			     const struct found *successor)
{
	const struct retention_edit edit = { .size = successor->info.size };
	const size_t before = x->pins;
	int r;

	if (!is_present_and_stamped(pin) || !is_present_and_stamped(successor) ||
	    !lineage_supersedes(&successor->lineage, &pin->lineage))
		return 0;
	if (found_has_name(pin, successor->lineage.name))
		return retire_pin(x, pin, VERSION_REPLACED, &edit);
	r = retire_pin(x, pin, VERSION_MOVED, NULL);
	if (r == 0 && x->pins > before)
		r = retire_keep_suffix(x, &pin->pin.name, &successor->lineage);
	return r;
}

static int covered_fill(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *t, struct err *e)
{
	const struct covered_pins *x = container_of(plan, struct covered_pins, plan);
	struct retiring retiring = { .rq = rq, .t = t, .clock = &x->clock, .e = e };
	struct found pin, successor;
	int r = 0;

	found_init(&pin);
	found_init(&successor);
	for (size_t i = 0; r == 0 && i < x->n; i++) {
		r = found_read(t, &x->pins[i].cid, &pin, e);
		if (r == 0)
			r = found_read(t, &x->pins[i].successor, &successor, e);
		if (r == 0)
			r = retire_if_covered(&retiring, &pin, &successor);
	}
	found_deinit(&pin);
	found_deinit(&successor);
	return r;
}

struct cluster_request *retire_covered_new(const struct covered_pin *pins, size_t n,
					   const struct retention_clock *clock)
{
	struct covered_pins *x = calloc(1, sizeof(*x) + n * sizeof(*pins));
	struct cluster_request *rq;

	if (!x)
		return NULL;
	x->plan = (struct change_plan){ .items_max = 2 * n, .fill = covered_fill };
	x->clock = *clock;
	x->n = n;
	memcpy(x->pins, pins, n * sizeof(*pins));
	rq = cluster_change_planned(&x->plan);
	if (rq)
		rq->who.peer = clock->self;
	return rq;
}
