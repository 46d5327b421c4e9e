#include "cluster/pins/sharded.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/status.h"
#include "types/hash.h"
#include "types/shard_name.h"
#include "util/array.h"

#define TYPE_UPLOAD PIN_TYPE_BAD

/* A meta-pin, a cluster DAG or a shard. An upload is what the names of its cluster DAG and of its
 * shards have in common. CIDs and names are compared by their hashes. */
struct part {
	uint64_t key;   /* hash of the CID, or of the upload's name */
	uint64_t owner; /* key of a meta-pin's cluster DAG, or of the upload of others; 0: none */
	enum pin_type type;
	size_t cid, cid_len; /* place in @cids */
	/* For a cluster DAG and its upload: meta-pins that remain, and whether one is gone. */
	int metas;
	bool lost;
	bool gone;  /* unpinned: a meta-pin by this change, all by an import */
	bool asked; /* to be unpinned by itself */
};

/* All parts in the pinset when the change began, sorted by key and type. */
struct sharded {
	struct part *v;
	size_t n, next;
	struct buf cids;
	struct cid found; /* by sharded_next */
};

static uint64_t upload_of(const struct pin *pin)
{
	struct pin_text name;

	return shard_name_upload(pin, &name) ? hash_short(name.p, name.n) | 1 : 0;
}

static uint64_t key_of(const struct cid *cid)
{
	return hash_short(cid->bytes, cid->len);
}

static int compare_parts(const void *a, const void *b)
{
	const struct part *x = a, *y = b;

	if (x->key != y->key)
		return x->key < y->key ? -1 : 1;
	return (int)x->type - (int)y->type;
}

/* If several uploads have the same name, the result is always the same one of them. */
static struct part *find_part(const struct sharded *sharded, uint64_t key, enum pin_type type)
{
	const struct part wanted = { .key = key, .type = type };

	return sharded->n > 0
		   ? bsearch(&wanted, sharded->v, sharded->n, sizeof(wanted), compare_parts)
		   : NULL;
}

static const struct cid *copy_cid(const struct sharded *sharded, const struct part *part,
				  struct cid *ret)
{
	ret->len = (uint16_t)part->cid_len;
	memcpy(ret->bytes, sharded->cids.data + part->cid, part->cid_len);
	return ret;
}

/* Adds @n to the meta-pins of a cluster DAG and its upload. */
static void count_meta(const struct sharded *sharded, const struct part *meta, int n)
{
	struct part *part = find_part(sharded, meta->owner, PIN_TYPE_CLUSTERDAG);

	for (; part; part = find_part(sharded, part->owner, TYPE_UPLOAD)) {
		part->metas += n;
		part->lost |= n < 0;
	}
}

static void note_gone(const struct sharded *sharded, struct part *part)
{
	if (part->type == PIN_TYPE_META && !part->gone)
		count_meta(sharded, part, -1);
	part->gone = true;
}

/* Returns where the meta-pins of the cluster DAG or shard @part are counted. NULL: it has none. */
static const struct part *counter_of(const struct sharded *sharded, const struct part *part)
{
	if (part->type == PIN_TYPE_SHARD)
		part = find_part(sharded, part->owner, TYPE_UPLOAD);
	else if (part->type != PIN_TYPE_CLUSTERDAG)
		return NULL;
	return part && (part->metas > 0 || part->lost) ? part : NULL;
}

static bool is_orphan(const struct sharded *sharded, const struct part *part)
{
	const struct part *counter = part->gone ? NULL : counter_of(sharded, part);

	return counter && counter->metas == 0;
}

/* ---- reading the pinset ---- */

static bool is_part(const struct pin *pin)
{
	return pin->type == PIN_TYPE_META || pin->type == PIN_TYPE_CLUSTERDAG ||
	       pin->type == PIN_TYPE_SHARD;
}

static int add_part(struct sharded *sharded, const struct part *part)
{
	if (array_room(sharded->v, sharded->n) < 0)
		return -ENOMEM;
	sharded->v[sharded->n++] = *part;
	return 0;
}

static int add_pin(struct sharded *sharded, const struct pin *pin)
{
	bool is_meta = pin->type == PIN_TYPE_META;
	const struct part part = { .key = key_of(&pin->cid),
				   .owner = is_meta ? key_of(&pin->reference) : upload_of(pin),
				   .type = pin->type,
				   .cid = sharded->cids.len,
				   .cid_len = pin->cid.len };
	int r = buf_append(&sharded->cids, pin->cid.bytes, pin->cid.len);

	if (r == 0)
		r = add_part(sharded, &part);
	if (r == 0 && pin->type == PIN_TYPE_CLUSTERDAG && part.owner)
		r = add_part(sharded, &(struct part){ .key = part.owner, .type = TYPE_UPLOAD });
	return r;
}

static int add_pins(const struct store_txn *txn, struct sharded *sharded)
{
	struct pinset_iter iter;
	struct pin_row row;
	struct pin pin;
	int r = pinset_iter_serials(txn, 0, &iter);

	if (r < 0)
		return r;
	pin_init(&pin);
	while (r == 0 && (r = pinset_next(&iter, &row)) == 0)
		if (pinset_decode(&row, &pin, NULL) == 0 && is_part(&pin))
			r = add_pin(sharded, &pin);
	pin_deinit(&pin);
	pinset_iter_end(&iter);
	return r == -ENOENT ? 0 : r;
}

static int sharded_load(const struct store_txn *txn, struct sharded **ret)
{
	struct sharded *sharded = calloc(1, sizeof(*sharded));
	int r = sharded ? add_pins(txn, sharded) : -ENOMEM;

	if (r < 0) {
		sharded_free(sharded);
		return r;
	}
	if (sharded->n > 0)
		qsort(sharded->v, sharded->n, sizeof(*sharded->v), compare_parts);
	for (size_t i = 0; i < sharded->n; i++)
		if (sharded->v[i].type == PIN_TYPE_META)
			count_meta(sharded, &sharded->v[i], 1);
	*ret = sharded;
	return 0;
}

/* ---- for unpins ---- */

int sharded_unpin(const struct store_txn *txn, struct sharded **sharded, const struct pin *stored)
{
	struct part *part;
	int r = 0;

	if (!is_part(stored))
		return 1;
	if (!*sharded)
		r = sharded_load(txn, sharded);
	part = r == 0 ? find_part(*sharded, key_of(&stored->cid), stored->type) : NULL;
	if (!part)
		return r < 0 ? r : 1;
	if (part->type == PIN_TYPE_META)
		note_gone(*sharded, part);
	else /* without a meta-pin, a remaining part can be unpinned alone */
		part->asked = counter_of(*sharded, part) != NULL;
	return !part->asked;
}

const struct cid *sharded_next(struct sharded *sharded)
{
	while (sharded && sharded->next < sharded->n)
		if (is_orphan(sharded, &sharded->v[sharded->next++]))
			return copy_cid(sharded, &sharded->v[sharded->next - 1], &sharded->found);
	return NULL;
}

/* Returns a remaining meta-pin that @counter counts. */
static const struct part *find_meta(const struct sharded *sharded, const struct part *counter)
{
	const struct part *part = sharded->v, *dag;

	for (;; part++) {
		dag = part->type == PIN_TYPE_META && !part->gone
			  ? find_part(sharded, part->owner, PIN_TYPE_CLUSTERDAG)
			  : NULL;
		if (dag &&
		    (dag == counter || find_part(sharded, dag->owner, TYPE_UPLOAD) == counter))
			return part;
	}
}

int sharded_check(const struct sharded *sharded, struct err *e)
{
	struct cid part_cid, meta_cid;

	for (size_t i = 0; sharded && i < sharded->n; i++) {
		const struct part *part = &sharded->v[i],
				  *counter = part->asked ? counter_of(sharded, part) : NULL;

		if (counter && counter->metas > 0)
			return err_set(
			    e, -EBUSY,
			    "%.80s is a part of sharded content, which is removed as a "
			    "whole: unpin %.80s",
			    cid_text(copy_cid(sharded, part, &part_cid)).s,
			    cid_text(copy_cid(sharded, find_meta(sharded, counter), &meta_cid)).s);
	}
	return 0;
}

/* ---- for imports ---- */

int sharded_note(const struct store_txn *txn, struct sharded **sharded)
{
	struct status_place first = { 0 };

	return status_next(txn, STATUS_SHARDED, &first) == 0 ? sharded_load(txn, sharded) : 0;
}

int sharded_select_orphans(const struct store_txn *txn, struct sharded *sharded)
{
	struct cid cid;
	struct pin pin;
	int n = 0;

	pin_init(&pin);
	for (struct part *part = sharded->v; part < sharded->v + sharded->n; part++)
		if (part->type != TYPE_UPLOAD &&
		    (pinset_read(txn, copy_cid(sharded, part, &cid), &pin, NULL) < 0 ||
		     pin.type != part->type))
			note_gone(sharded, part);
	pin_deinit(&pin);
	for (size_t i = 0; i < sharded->n; i++)
		n += is_orphan(sharded, &sharded->v[i]);
	return n;
}

void sharded_free(struct sharded *sharded)
{
	if (!sharded)
		return;
	buf_deinit(&sharded->cids);
	free(sharded->v);
	free(sharded);
}
