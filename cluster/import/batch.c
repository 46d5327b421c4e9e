#include "cluster/import/batch.h"

#include <errno.h>
#include <stdlib.h>

#include "types/cid_set.h"
#include "types/hash.h"
#include "types/pin_pb.h"
#include "types/pin_reader.h"
#include "util/clock.h"
#include "util/spool.h"

#define PIECE_BYTES (64u << 10) /* read at once from the text of a large batch */

struct batch {
	bool from_page; /* see batch_set_page */
	struct cluster_item defaults;
	struct pin_reader reader;
	struct spool text; /* all of it */
	struct cid_set seen;
	size_t changes, unpins;
	struct buf fresh; /* of struct cluster_item: changes that were read but not yet returned */

	size_t at, at_fresh; /* positions while the changes of a large batch are read again */
};

static void init(struct batch *b, const char *folder)
{
	*b = (struct batch){ .text.folder = folder };
	pin_init(&b->defaults.pin);
	pin_reader_init(&b->reader, "batch");
	cid_set_init(&b->seen);
}

static struct cluster_item *fresh(const struct batch *b)
{
	return (struct cluster_item *)(void *)b->fresh.data;
}

static size_t n_fresh(const struct batch *b)
{
	return b->fresh.len / sizeof(struct cluster_item);
}

static void drop_fresh(struct batch *b, size_t first)
{
	for (size_t i = first; i < n_fresh(b); i++)
		pin_deinit(&fresh(b)[i].pin);
	b->fresh.len = first * sizeof(struct cluster_item);
}

static void deinit(struct batch *b)
{
	drop_fresh(b, b->at_fresh);
	buf_deinit(&b->fresh);
	pin_deinit(&b->defaults.pin);
	pin_reader_deinit(&b->reader);
	cid_set_deinit(&b->seen);
	spool_deinit(&b->text);
}

struct batch *batch_new(const char *folder)
{
	struct batch *b = malloc(sizeof(*b));

	if (b)
		init(b, folder);
	return b;
}

void batch_free(void *batch)
{
	if (batch)
		deinit(batch);
	free(batch);
}

void batch_set_page(struct batch *b, struct cluster_item *defaults)
{
	b->from_page = true;
	pin_deinit(&b->defaults.pin);
	b->defaults = *defaults;
	pin_init(&defaults->pin);
}

size_t batch_changes(const struct batch *b)
{
	return b->changes;
}

/* ---- entries ---- */

/* 0: the change is new; 1: it repeats an earlier one; -EINVAL: it contradicts an earlier one. */
static int compare_with_earlier(struct batch *b, const struct pin *pin, struct err *e)
{
	struct buf value = BUF_INIT(0);
	uint64_t note = b->reader.start.line << 32, before;
	struct pin same = *pin;
	int r;

	if (b->reader.keys.expire_in_ns) /* equal durations are equal, whenever they were read */
		same.expire_at = b->reader.keys.expire_in_ns / NS_PER_S;
	if (!(b->reader.keys.given & PIN_KEY_NAME)) /* links to a CID may differ in the file name */
		same.name.n = 0;
	r = pin_pb_encode(&same, &value);

	note |= (uint32_t)hash_keyed(b->reader.entry, value.data, value.len);
	buf_deinit(&value);
	before = note;
	if (r == 0)
		r = cid_set_note(&b->seen, &pin->cid, &before);
	if (r <= 0 || (uint32_t)before == (uint32_t)note)
		return r;
	return err_set(e, -EINVAL,
		       "line %llu changes %s in another way than line %llu: remove one of them",
		       (unsigned long long)(note >> 32), cid_text(&pin->cid).s,
		       (unsigned long long)(before >> 32));
}

static void add_defaults(const struct cluster_item *defaults, struct cluster_item *item,
			 struct pin *pin)
{
	unsigned has = item->partial ? item->keys.given : item->keys.present;
	unsigned added = defaults->keys.given & ~has;

	pin_options_take(pin, &defaults->pin, added);
	if (added & PIN_KEY_MODE)
		item->mode = defaults->mode;
	item->keys.given |= added;
}

/* Whether the entry is a direct pin as `ipfs pin ls` prints it, perhaps with a name, and gets no
 * other options. It describes another node, and a recursive pin includes it. */
static bool is_listed_as_direct(const struct batch *b)
{
	const struct pin_reader *r = &b->reader;
	const unsigned listed = PIN_KEY_CID | PIN_KEY_MODE | PIN_KEY_NAME | PIN_KEY_STATE;

	return r->entry == PIN_ENTRY_PART && r->mode == PIN_MODE_DIRECT &&
	       !(r->keys.given & ~listed) && b->defaults.keys.given == 0;
}

static int keep_item(struct batch *b, const struct pin *pin)
{
	/* On the page, an object is an edit: it changes only the options that it has. */
	bool part = b->reader.entry == PIN_ENTRY_PART ||
		    (b->from_page && !b->reader.is_listed && b->reader.keys.present != PIN_KEY_ALL);
	struct cluster_item item = { .unpin = b->reader.entry == PIN_ENTRY_REMOVE,
				     .if_pinned = b->from_page,
				     .adds = b->defaults.adds,
				     .replaces = b->defaults.replaces,
				     .partial = part,
				     .keeps_recursive = is_listed_as_direct(b),
				     .keeps_expiry = part,
				     .keys = b->reader.keys,
				     .mode = b->reader.mode };
	struct pin whole = *pin; /* borrows its texts */
	int r;

	if (part) { /* the others follow from the state of the cluster */
		item.keys.given &= ~(unsigned)PIN_KEY_STATE;
		if (pin->name.n == 0 && b->reader.is_listed)
			item.keys.given &= ~(unsigned)PIN_KEY_NAME;
		whole.timestamp = PIN_TIME_UNSET;
		if (b->reader.is_listed) /* by the hosts of another cluster */
			whole.n_allocations = 0;
	}
	if (!item.unpin)
		add_defaults(&b->defaults, &item, &whole);
	item.touch = part && !(item.keys.given & ~(unsigned)(PIN_KEY_CID | PIN_KEY_MODE));
	pin_init(&item.pin);
	r = pin_copy(&item.pin, &whole);
	if (r == 0)
		r = buf_append(&b->fresh, &item, sizeof(item));
	if (r < 0)
		pin_deinit(&item.pin);
	return r;
}

static int take_entry(void *arg, const struct pin *pin, struct err *e)
{
	struct batch *b = arg;
	int r;

	if (b->reader.dashed && !b->from_page)
		return err_set(
		    e, -EINVAL,
		    "line %llu, \"- CID\", can mean to pin or to unpin: to pin these CIDs, run "
		    "sed 's/^[[:space:]]*- //' FILE > batch; an unpin is -CID without a space",
		    (unsigned long long)b->reader.start.line);
	r = compare_with_earlier(b, pin, e);
	if (r == 1)
		return 0;
	if (r == 0 && b->changes == BATCH_CHANGES_MAX)
		return err_set(e, -EFBIG,
			       "line %llu: too many changes: the limit of a batch is %d; for more, "
			       "write a dump to state/import",
			       (unsigned long long)b->reader.start.line, BATCH_CHANGES_MAX);
	if (r == 0)
		r = keep_item(b, pin);
	if (r < 0)
		return e && e->code ? r : err_sys(e, r, "cannot store the batch");
	b->changes++;
	b->unpins += b->reader.entry == PIN_ENTRY_REMOVE;
	return 0;
}

/* ---- the text ---- */

static int refuse_options(const struct batch *b, struct err *e)
{
	if (!b->reader.options.given)
		return 0;
	return err_set(e, -EINVAL,
		       "a batch cannot have import options: write this dump to state/import");
}

int batch_feed(struct batch *b, const void *p, size_t n, struct err *e)
{
	int r;

	drop_fresh(b, 0);
	if (b->text.len + n > BATCH_BYTES_MAX)
		return err_set(e, -EFBIG,
			       "the batch is too large: the limit is %u MiB; for more, write a "
			       "dump to state/import",
			       BATCH_BYTES_MAX >> 20);
	r = pin_reader_feed(&b->reader, p, n, take_entry, b, e);
	if (r == 0)
		r = refuse_options(b, e);
	if (r < 0)
		return r;
	r = spool_append(&b->text, p, n);
	return r < 0 ? err_sys(e, r, "cannot store the batch") : 0;
}

int batch_check(struct batch *b, struct err *e)
{
	return pin_reader_peek(&b->reader, NULL, NULL, e);
}

int batch_finish(struct batch *b, struct err *e)
{
	return pin_reader_finish(&b->reader, take_entry, b, e);
}

/* ---- requests for the peer ---- */

static struct cluster_request *request_of_fresh(struct batch *b)
{
	struct cluster_request *rq = cluster_change_new(n_fresh(b));

	if (!rq)
		return NULL;
	memcpy(rq->items, b->fresh.data, b->fresh.len);
	b->fresh.len = 0;
	return rq;
}

/* Options may still follow a CID alone. */
static int take_unfinished(void *arg, const struct pin *pin, struct err *e)
{
	struct batch *b = arg;

	return b->reader.entry == PIN_ENTRY_PART ? 0 : keep_item(b, pin);
}

struct cluster_request *batch_new_lines(struct batch *b)
{
	struct cluster_request *rq;
	size_t unpins = b->unpins;

	for (size_t i = 0; i < n_fresh(b); i++)
		unpins -= fresh(b)[i].unpin;
	if (pin_reader_may_end(&b->reader))
		pin_reader_peek(&b->reader, take_unfinished, b, NULL);
	rq = n_fresh(b) > 0 ? request_of_fresh(b) : NULL;
	if (rq) {
		cluster_change_of(rq)->check = true;
		cluster_change_of(rq)->unpins_before = unpins;
	}
	return rq;
}

/* Reads the next piece of the text, or its end. All of it was valid when it arrived, so only a lack
 * of memory can make this fail. */
static int read_again(struct batch *b, struct err *e)
{
	size_t left = b->text.len - b->at, n = left < PIECE_BYTES ? left : PIECE_BYTES;
	int r = n > 0 ? pin_reader_feed(&b->reader, b->text.data + b->at, n, take_entry, b, e) : 0;

	b->at += n;
	return r == 0 && b->at == b->text.len ? pin_reader_finish(&b->reader, take_entry, b, e) : r;
}

static int source_next(void *arg, struct cluster_item *ret, struct err *e)
{
	struct batch *b = arg;

	while (b->at_fresh == n_fresh(b)) {
		int r;

		b->at_fresh = 0;
		b->fresh.len = 0;
		if (b->at == b->text.len)
			return 0;
		r = read_again(b, e);
		if (r < 0)
			return r;
	}
	pin_deinit(&ret->pin);
	*ret = fresh(b)[b->at_fresh++];
	return 1;
}

/* Returns a batch that reads the text of @b, which it takes, from its start. */
static struct batch *begin_again(struct batch *b)
{
	struct batch *again = batch_new(b->text.folder);

	if (!again)
		return NULL;
	again->from_page = b->from_page;
	again->defaults = b->defaults;
	again->text = b->text;
	b->text = (struct spool){ .folder = again->text.folder };
	pin_init(&b->defaults.pin);
	return again;
}

struct cluster_request *batch_take(struct batch *b)
{
	bool large = b->text.len > BATCH_HELD_BYTES || b->changes > BATCH_HELD_CHANGES;
	struct batch *again = begin_again(b);
	struct cluster_request *rq = NULL;

	deinit(b);
	init(b, b->text.folder);
	if (again && large)
		rq = cluster_change_new(0);
	else if (again &&
		 pin_reader_feed(&again->reader, again->text.data, again->text.len, take_entry,
				 again, NULL) == 0 &&
		 pin_reader_finish(&again->reader, take_entry, again, NULL) == 0)
		rq = request_of_fresh(again);
	if (!rq || !large) {
		batch_free(again);
		return rq;
	}
	rq->input_bytes = again->text.len;
	cluster_change_of(rq)->source =
	    (struct cluster_source){ .next = source_next, .free = batch_free, .arg = again };
	return rq;
}
