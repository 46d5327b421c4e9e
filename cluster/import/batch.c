#include "cluster/import/batch.h"

#include <errno.h>
#include <stdlib.h>

#include "types/cid_set.h"
#include "types/hash.h"
#include "types/pin_pb.h"
#include "types/pin_reader.h"
#include "util/clock.h"
#include "util/spool.h"

#define PIECE_BYTES (64u << 10) /* bytes of a large batch that are parsed at once */

struct batch {
	bool from_page; /* see batch_set_page */
	struct cluster_item defaults;
	struct pin_reader reader;
	struct spool text; /* the whole text so far */
	struct cid_set seen;
	size_t changes, unpins;
	struct buf fresh; /* parsed changes that were not returned yet: struct cluster_item */

	size_t at, at_fresh; /* positions while the changes of a large batch are read again */
};

static void init(struct batch *batch, const char *folder)
{
	*batch = (struct batch){ .text.folder = folder };
	pin_init(&batch->defaults.pin);
	pin_reader_init(&batch->reader, "batch");
	batch->reader.is_batch = true;
	cid_set_init(&batch->seen);
}

static struct cluster_item *fresh(const struct batch *batch)
{
	return (struct cluster_item *)(void *)batch->fresh.data;
}

static size_t n_fresh(const struct batch *batch)
{
	return batch->fresh.len / sizeof(struct cluster_item);
}

static void drop_fresh(struct batch *batch, size_t first)
{
	for (size_t i = first; i < n_fresh(batch); i++)
		pin_deinit(&fresh(batch)[i].pin);
	batch->fresh.len = first * sizeof(struct cluster_item);
}

static void deinit(struct batch *batch)
{
	drop_fresh(batch, batch->at_fresh);
	buf_deinit(&batch->fresh);
	pin_deinit(&batch->defaults.pin);
	pin_reader_deinit(&batch->reader);
	cid_set_deinit(&batch->seen);
	spool_deinit(&batch->text);
}

struct batch *batch_new(const char *folder)
{
	struct batch *batch = malloc(sizeof(*batch));

	if (batch)
		init(batch, folder);
	return batch;
}

void batch_free(void *batch)
{
	if (batch)
		deinit(batch);
	free(batch);
}

void batch_set_page(struct batch *batch, struct cluster_item *defaults)
{
	batch->from_page = true;
	pin_deinit(&batch->defaults.pin);
	batch->defaults = *defaults;
	pin_init(&defaults->pin);
}

size_t batch_changes(const struct batch *batch)
{
	return batch->changes;
}

/* ---- entries ---- */

/* Appends bytes to @out that are equal for entries that make the same change. */
static int encode_entry(const struct pin_reader *reader, const struct pin *pin, struct buf *out)
{
	const unsigned named[] = { reader->keys.given | PIN_KEY_CID, reader->keys.labels };
	struct pin same = *pin;
	int r;

	/* Equal durations are equal, whenever they were read. */
	if (reader->keys.expire_in_ns)
		same.expire_at = reader->keys.expire_in_ns / NS_PER_S;
	/* Links to a CID may differ in the file name. */
	if (!(reader->keys.given & PIN_KEY_NAME))
		same.name.n = 0;
	r = pin_pb_encode(&same, out);
	if (r < 0 || reader->entry != PIN_ENTRY_EDIT)
		return r;
	/* The protobuf lacks the options that an edit resets, and the peers that it names. */
	r = buf_append(out, named, sizeof(named));
	for (size_t i = 0; r == 0 && i < pin->n_user_allocations; i++)
		r = buf_append(out, pin->user_allocations[i].bytes, pin->user_allocations[i].len);
	return r;
}

/* Returns 0 for a new change, 1 for a repeated one, or -EINVAL if it contradicts an earlier one. */
static int compare_with_earlier(struct batch *batch, const struct pin *pin, struct err *e)
{
	struct buf value = BUF_INIT(0);
	uint64_t note = batch->reader.start.line << 32, before;
	int r = encode_entry(&batch->reader, pin, &value);

	note |= (uint32_t)hash_keyed(batch->reader.entry, value.data, value.len);
	buf_deinit(&value);
	before = note;
	if (r == 0)
		r = cid_set_note(&batch->seen, &pin->cid, &before);
	if (r <= 0 || (uint32_t)before == (uint32_t)note)
		return r;
	return err_set(
	    e, -EINVAL, "line %llu changes %s in another way than line %llu: remove one of them%s",
	    (unsigned long long)(note >> 32), cid_text(&pin->cid).s,
	    (unsigned long long)(before >> 32),
	    batch->reader.entry == PIN_ENTRY_EDIT ? ", or write all options in one line" : "");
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

/* Returns whether the entry is a direct pin as `ipfs pin ls` prints it, perhaps with a name, and
 * gets no other options. Such an entry describes another node, and a recursive pin satisfies it. */
static bool is_listed_as_direct(const struct batch *batch)
{
	const struct pin_reader *reader = &batch->reader;
	const unsigned listed = PIN_KEY_CID | PIN_KEY_MODE | PIN_KEY_NAME | PIN_KEY_STATE;

	return reader->entry == PIN_ENTRY_PART && reader->mode == PIN_MODE_DIRECT &&
	       !(reader->keys.given & ~listed) && batch->defaults.keys.given == 0;
}

/* Returns whether the entry has all keys of a stored pin, and they agree, so that it can be stored
 * as it is. Other entries get the defaults and the checks of a document. */
static bool is_as_stored(const struct pin_reader *reader, const struct pin *pin)
{
	const bool has_holders = pin->n_allocations > 0 || pin->type == PIN_TYPE_META;

	return reader->keys.present == PIN_KEY_ALL && pin->timestamp != PIN_TIME_UNSET &&
	       pin_mode(pin) == reader->mode && pin->n_user_allocations == 0 &&
	       pin_factors_agree(pin->replication_min, pin->replication_max) &&
	       (pin_is_for_all(pin) || has_holders);
}

static int keep_item(struct batch *batch, const struct pin *pin)
{
	const bool is_edit = batch->reader.entry == PIN_ENTRY_EDIT;
	/* On the page, an object changes only the options that it has. */
	bool part = is_edit || batch->reader.entry == PIN_ENTRY_PART ||
		    (batch->from_page && !batch->reader.is_listed &&
		     batch->reader.keys.present != PIN_KEY_ALL);
	struct cluster_item item = { .unpin = batch->reader.entry == PIN_ENTRY_REMOVE,
				     .if_pinned = batch->reader.if_pinned ||
						  batch->defaults.replaces ||
						  (batch->from_page && !is_edit),
				     .line = batch->reader.start.line,
				     .adds = batch->defaults.adds && !is_edit,
				     .replaces = batch->defaults.replaces || is_edit,
				     .partial = part,
				     .keeps_recursive = is_listed_as_direct(batch),
				     .keeps_expiry = part,
				     .keys = batch->reader.keys,
				     .mode = batch->reader.mode };
	struct pin whole = *pin; /* a shallow copy */
	int r;

	if (part) { /* the cluster decides the keys that describe its state */
		item.keys.given &= ~(unsigned)PIN_KEY_STATE;
		if (pin->name.n == 0 && batch->reader.is_listed && !is_edit)
			item.keys.given &= ~(unsigned)PIN_KEY_NAME;
		whole.timestamp = PIN_TIME_UNSET;
		/* The pin's allocations are peers of another cluster. */
		if (batch->reader.is_listed)
			whole.n_allocations = 0;
	}
	item.reverts = batch->reader.entry == PIN_ENTRY_MISSING; /* with item.left == 0 */
	/* An undo keeps the holders that are down, because they can have the only copies. */
	item.as_it_was = item.reverts && is_as_stored(&batch->reader, pin);
	if (!item.unpin)
		add_defaults(&batch->defaults, &item, &whole);
	item.touch =
	    part && !is_edit && !(item.keys.given & ~(unsigned)(PIN_KEY_CID | PIN_KEY_MODE));
	pin_init(&item.pin);
	r = pin_copy(&item.pin, &whole);
	if (r == 0)
		r = buf_append(&batch->fresh, &item, sizeof(item));
	if (r < 0)
		pin_deinit(&item.pin);
	return r;
}

static int take_entry(void *arg, const struct pin *pin, struct err *e)
{
	struct batch *batch = arg;
	int r;

	if (batch->reader.dashed && !batch->from_page)
		return err_set(
		    e, -EINVAL,
		    "line %llu, \"- CID\", can mean to pin or to unpin: to pin these CIDs, run "
		    "sed 's/^[[:space:]]*- //' FILE > batch; an unpin is -CID without a space",
		    (unsigned long long)batch->reader.start.line);
	r = compare_with_earlier(batch, pin, e);
	if (r == 1)
		return 0;
	if (r == 0 && batch->changes == BATCH_CHANGES_MAX)
		return err_set(e, -EFBIG,
			       "line %llu: too many changes: the limit of a batch is %d; split it "
			       "into several batches",
			       (unsigned long long)batch->reader.start.line, BATCH_CHANGES_MAX);
	if (r == 0)
		r = keep_item(batch, pin);
	if (r < 0)
		return e && e->code ? r : err_sys(e, r, "cannot store the batch");
	batch->changes++;
	batch->unpins += batch->reader.entry == PIN_ENTRY_REMOVE;
	return 0;
}

/* ---- the text ---- */

static int refuse_options(const struct batch *batch, struct err *e)
{
	if (!batch->reader.options.given)
		return 0;
	return err_set(
	    e, -EINVAL,
	    "a batch cannot have import options: remove them to add these pins, or write this dump "
	    "to state/import, which removes all other pins unless the method is add or merge");
}

int batch_feed(struct batch *batch, const void *data, size_t n, struct err *e)
{
	int r;

	drop_fresh(batch, 0);
	if (batch->text.len + n > BATCH_BYTES_MAX)
		return err_set(
		    e, -EFBIG,
		    "the batch is too large: the limit is %u MiB; split it into several batches",
		    BATCH_BYTES_MAX >> 20);
	r = pin_reader_feed(&batch->reader, data, n, take_entry, batch, e);
	if (r == 0)
		r = refuse_options(batch, e);
	if (r < 0)
		return r;
	r = spool_append(&batch->text, data, n);
	return r < 0 ? err_sys(e, r, "cannot store the batch") : 0;
}

int batch_check(struct batch *batch, struct err *e)
{
	return pin_reader_peek(&batch->reader, NULL, NULL, e);
}

int batch_finish(struct batch *batch, struct err *e)
{
	return pin_reader_finish(&batch->reader, take_entry, batch, e);
}

/* ---- requests for the peer ---- */

static struct cluster_request *request_of_fresh(struct batch *batch)
{
	struct cluster_request *rq = cluster_change_new(n_fresh(batch));

	if (!rq)
		return NULL;
	memcpy(rq->items, batch->fresh.data, batch->fresh.len);
	batch->fresh.len = 0;
	return rq;
}

/* Options may still follow a CID alone. */
static int take_unfinished(void *arg, const struct pin *pin, struct err *e)
{
	struct batch *batch = arg;

	return batch->reader.entry == PIN_ENTRY_PART ? 0 : keep_item(batch, pin);
}

struct cluster_request *batch_new_lines(struct batch *batch)
{
	struct cluster_request *rq;
	size_t unpins = batch->unpins;

	for (size_t i = 0; i < n_fresh(batch); i++)
		unpins -= fresh(batch)[i].unpin;
	if (pin_reader_may_end(&batch->reader))
		pin_reader_peek(&batch->reader, take_unfinished, batch, NULL);
	rq = n_fresh(batch) > 0 ? request_of_fresh(batch) : NULL;
	if (rq) {
		cluster_change_of(rq)->check = true;
		cluster_change_of(rq)->unpins_before = unpins;
	}
	return rq;
}

/* Reads the next piece of the text, or its end. All of it was valid when it arrived, so only a lack
 * of memory can make this fail. */
static int read_again(struct batch *batch, struct err *e)
{
	size_t left = batch->text.len - batch->at, n = left < PIECE_BYTES ? left : PIECE_BYTES;
	int r = n > 0 ? pin_reader_feed(&batch->reader, batch->text.data + batch->at, n, take_entry,
					batch, e)
		      : 0;

	batch->at += n;
	return r == 0 && batch->at == batch->text.len
		   ? pin_reader_finish(&batch->reader, take_entry, batch, e)
		   : r;
}

static int source_next(void *arg, struct cluster_item *ret, struct err *e)
{
	struct batch *batch = arg;

	while (batch->at_fresh == n_fresh(batch)) {
		int r;

		batch->at_fresh = 0;
		batch->fresh.len = 0;
		if (batch->at == batch->text.len)
			return 0;
		r = read_again(batch, e);
		if (r < 0)
			return r;
	}
	pin_deinit(&ret->pin);
	*ret = fresh(batch)[batch->at_fresh++];
	return 1;
}

/* Returns a new batch that takes ownership of the text of @batch, and reads it from the start. */
static struct batch *begin_again(struct batch *batch)
{
	struct batch *again = batch_new(batch->text.folder);

	if (!again)
		return NULL;
	again->from_page = batch->from_page;
	again->defaults = batch->defaults;
	again->text = batch->text;
	batch->text = (struct spool){ .folder = again->text.folder };
	pin_init(&batch->defaults.pin);
	return again;
}

struct cluster_request *batch_take(struct batch *batch)
{
	bool large = batch->text.len > BATCH_HELD_BYTES || batch->changes > BATCH_HELD_CHANGES;
	struct batch *again = begin_again(batch);
	struct cluster_request *rq = NULL;

	deinit(batch);
	init(batch, batch->text.folder);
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
