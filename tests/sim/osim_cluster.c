/*
 * The blocks of all Kubos together, the pinset, and attempts. A garbage collection keeps only what
 * a hold has, and what a holder has copied for a pin. An earlier version expires as soon as the
 * overlay allows it.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "folders/versions/heads.h"
#include "tests/sim/osim.h"
#include "types/unixfs_names.h"
#include "types/unixfs_write.h"
#include "util/hash_table.h"

#define CID_BYTES 36 /* a CID of version 1, which the overlay writes */
#define MULTIHASH_BYTES 34
#define PINS_MAX 1024
#define HOLDS_MAX 1024

struct block {
	struct hash_link link;
	uint8_t multihash[MULTIHASH_BYTES];
	struct buf bytes;
	bool is_marked;
};

struct sim_pin {
	uint8_t cid[CID_BYTES];
	size_t cid_len;
	char name[NAME_MAX + 1];
	uint64_t size;
	bool is_complete;
	int64_t replaced_s; /* 0: it is a present pin */
	bool is_removed;
	struct version_vector vector; /* it is empty if the pin has no stamps */
	bool is_foreign;              /* The pin was added without an overlay. */
};

/* One attempt, with its upload. */
struct attempt {
	struct osim_peer *peer;
	struct change *change;
	struct version_io io;
	struct own_actors actors;
	struct err error;
	uint64_t frozen;
	uint64_t noted;    /* the log has its pin from this batch on; 0: it has pinned nothing */
	struct buf upload; /* CIDs */
	struct attempt *outer;
};

struct osim osim;
struct osim_counts osim_counts;

static struct hash_table blocks;
static struct sim_pin pins[PINS_MAX];
static size_t n_pins;
static struct {
	uint32_t id; /* 0: the entry is free */
	struct buf cids;
} holds[HOLDS_MAX];
static uint32_t last_hold;
static struct attempt *running;
static unsigned n_got, n_put, n_pinned;

/* ---- blocks ---- */

static uint64_t hash_of(const uint8_t *multihash)
{
	return multihash[6] << 8 | multihash[7];
}

/* As in Kubo, the key of a block is its multihash, with which a CID of either version ends. */
static struct block *find_block(const uint8_t *cid, size_t cid_len)
{
	const uint8_t *multihash = cid + cid_len - MULTIHASH_BYTES;

	hash_table_each_match (struct block, block, &blocks, hash_of(multihash), link)
		if (memcmp(block->multihash, multihash, MULTIHASH_BYTES) == 0)
			return block;
	return NULL;
}

static void free_block(struct block *block)
{
	hash_table_remove(&blocks, &block->link);
	buf_deinit(&block->bytes);
	free(block);
}

void osim_add_block(const struct cid *cid, const void *p, size_t n)
{
	struct block *block;

	if (find_block(cid->bytes, cid->len))
		return;
	block = calloc(1, sizeof(*block));
	if (!block || buf_append(&block->bytes, p, n) < 0)
		abort();
	memcpy(block->multihash, cid->bytes + cid->len - MULTIHASH_BYTES, MULTIHASH_BYTES);
	hash_table_add(&blocks, &block->link, hash_of(block->multihash));
}

void osim_lose_block(const struct cid *cid)
{
	struct block *block = find_block(cid->bytes, cid->len);

	if (!block)
		abort();
	free_block(block);
}

const struct buf *osim_block(const uint8_t *cid, size_t cid_len)
{
	const struct block *block = cid_len >= MULTIHASH_BYTES ? find_block(cid, cid_len) : NULL;

	if (!block) {
		fail_msg("a block is needed that no pin or hold has kept");
		abort();
	}
	return &block->bytes;
}

void osim_decode(const uint8_t *cid_bytes, size_t cid_len, struct unixfs *ret)
{
	const struct buf *bytes = osim_block(cid_bytes, cid_len);
	struct cid cid;

	assert_int_equal(0, cid_from_bytes(cid_bytes, cid_len, &cid, NULL));
	assert_int_equal(0, unixfs_decode(&cid, bytes->data, bytes->len, ret));
}

void osim_each_entry(const uint8_t *cid, size_t cid_len,
		     void (*each)(void *arg, const struct unixfs_entry *entry), void *arg)
{
	struct unixfs_entry entry;
	struct unixfs block;

	osim_decode(cid, cid_len, &block);
	while (unixfs_next(&block.entries, &entry) == 1) {
		const size_t prefix = block.type == UNIXFS_SHARD ? unixfs_prefix_len(&block) : 0;

		entry.name += prefix;
		entry.name_len -= prefix;
		if (entry.name_len > 0 || prefix == 0)
			each(arg, &entry);
		else
			osim_each_entry(entry.cid, entry.cid_len, each, arg);
	}
}

/* Whether all blocks exist. Marks them for the garbage collection. */
static bool mark(const uint8_t *cid, size_t cid_len)
{
	struct block *block = find_block(cid, cid_len);
	struct unixfs_entry entry;
	struct unixfs decoded;
	bool is_complete = block != NULL;

	if (!block)
		return false;
	block->is_marked = true;
	osim_decode(cid, cid_len, &decoded);
	while (unixfs_next(&decoded.entries, &entry) == 1)
		is_complete &= mark(entry.cid, entry.cid_len);
	return is_complete;
}

static void mark_each(const struct buf *cids)
{
	for (size_t at = 0; at < cids->len; at += CID_BYTES)
		find_block(cids->data + at, CID_BYTES)->is_marked = true;
}

static void sweep(bool all)
{
	hash_table_each (struct block, block, &blocks, link)
		if (all || !block->is_marked)
			free_block(block);
	if (all)
		hash_table_deinit(&blocks);
}

void osim_collect_garbage(void)
{
	const int64_t needed_since = changes_safe_until(&osim.here.overlay);
	size_t kept = 0;

	hash_table_each (struct block, block, &blocks, link)
		block->is_marked = false;
	for (size_t i = 0; i < n_pins; i++) {
		if (pins[i].replaced_s && pins[i].replaced_s < needed_since) {
			version_vector_deinit(&pins[i].vector);
			continue;
		}
		if (pins[i].is_complete)
			assert_true(mark(pins[i].cid, pins[i].cid_len));
		pins[kept++] = pins[i];
	}
	n_pins = kept;
	for (size_t i = 0; i < HOLDS_MAX; i++)
		mark_each(&holds[i].cids);
	for (const struct attempt *attempt = running; attempt; attempt = attempt->outer)
		mark_each(&attempt->upload);
	sweep(false);
}

void osim_lose_holds(void)
{
	for (size_t i = 0; i < HOLDS_MAX; i++) {
		osim_counts.lost_holds += holds[i].id != 0;
		holds[i].id = 0;
		buf_deinit(&holds[i].cids);
	}
}

void osim_cluster_clear(void)
{
	osim_lose_holds();
	osim_forget_early();
	osim_forget_origins();
	sweep(true);
	for (size_t i = 0; i < n_pins; i++)
		version_vector_deinit(&pins[i].vector);
	osim.here.n_actors = osim.there.n_actors = 0;
	osim_forget_snapshots();
	n_pins = 0;
	n_got = n_put = n_pinned = 0;
	osim.fate = FATE_OPEN;
	osim.resets++;
	osim.accepts_holes = false;
}

unsigned osim_blocks_got(void)
{
	return n_got;
}

unsigned osim_blocks_put(void)
{
	return n_put;
}

unsigned osim_pins_made(void)
{
	return n_pinned;
}

unsigned osim_holds(void)
{
	unsigned n = 0;

	for (size_t i = 0; i < HOLDS_MAX; i++)
		n += holds[i].id != 0;
	return n;
}

/* ---- the base ---- */

static struct sim_pin *pin_of(const struct cid *cid)
{
	for (size_t i = 0; cid_defined(cid) && i < n_pins; i++)
		if (pins[i].cid_len == cid->len && memcmp(pins[i].cid, cid->bytes, cid->len) == 0)
			return &pins[i];
	return NULL;
}

void osim_add_pin(const char *name, const struct cid *cid)
{
	struct sim_pin *pin = pin_of(cid);

	if (!pin || pin->replaced_s || strcmp(pin->name, name) != 0)
		osim_note_origin(name, cid);
	if (!pin) {
		assert_true(n_pins < PINS_MAX);
		pin = &pins[n_pins++];
		*pin = (struct sim_pin){ .cid_len = cid->len };
		memcpy(pin->cid, cid->bytes, cid->len);
	}
	strcpy(pin->name, name);
	pin->replaced_s = 0;
	pin->is_removed = false;
	pin->is_foreign = true;
	version_vector_deinit(&pin->vector);
}

void osim_each_pin(void (*each)(void *arg, const struct unixfs_entry *entry), void *arg)
{
	for (size_t i = 0; i < n_pins; i++)
		if (!pins[i].replaced_s)
			each(arg, &(struct unixfs_entry){ pins[i].cid, pins[i].cid_len,
							  pins[i].name, strlen(pins[i].name), 0 });
}

static bool is_head(const struct sim_pin *pin)
{
	return !pin->replaced_s && !version_vector_is_empty(&pin->vector);
}

void osim_check_heads(void)
{
	for (size_t i = 0; i < n_pins; i++)
		for (size_t k = 0; is_head(&pins[i]) && k < i; k++)
			if (is_head(&pins[k]) &&
			    osim_are_one_folder(&pins[i].vector, &pins[k].vector))
				fail_msg("%s and %s are one folder", pins[i].name, pins[k].name);
}

static int ask_kubo(void)
{
	if (osim.calm)
		return 0;
	if (osim.kubo_is_down)
		return -ECONNREFUSED;
	return sim_chance(10) ? OVERLAY_WAIT : 0;
}

struct search {
	const char *name;
	struct unixfs_entry found;
};

static void match(void *arg, const struct unixfs_entry *entry)
{
	struct search *search = arg;
	char short_form[UNIXFS_SHORT_MAX];
	const char *shown = entry->name;
	size_t n = entry->name_len;

	if (!unixfs_name_fits(shown, n)) {
		n = unixfs_name_shorten(shown, n, short_form);
		shown = short_form;
	}
	if (n == strlen(search->name) && memcmp(shown, search->name, n) == 0)
		search->found = *entry;
}

static int find(void *arg, struct place *place, struct node *folder, const char *name)
{
	struct search search = { .name = name };
	const int r = place->kind == PLACE_ROOT ? 0 : ask_kubo();

	if (r != 0)
		return r;
	if (place->kind == PLACE_ROOT)
		osim_each_pin(match, &search);
	else
		osim_each_entry(place->cid.bytes, place->cid.len, match, &search);
	if (!search.found.cid)
		return -ENOENT;
	place->kind = PLACE_BASE;
	place->blocks = search.found.size;
	return cid_from_bytes(search.found.cid, search.found.cid_len, &place->cid, NULL);
}

static int attr(void *arg, const struct place *place, uint64_t parent, bool strict,
		struct attr *ret)
{
	const int r = ask_kubo();
	struct unixfs block;

	if (r != 0)
		return r;
	osim_decode(place->cid.bytes, place->cid.len, &block);
	overlay_attr_of_block(&block, place->untimed_ns, ret);
	return 0;
}

/* Returns false if Kubo no longer has the block. */
static bool read_bare_block(const struct cid *cid, struct buf *ret)
{
	const struct block *block = find_block(cid->bytes, cid->len);

	return block && unixfs_write_attr(cid, block->bytes.data, block->bytes.len,
					  &(struct unixfs){ .mode = 0 }, ret) == 0;
}

static int compare_bytes(void *arg, const struct cid *old, const struct cid *new, bool *ret)
{
	struct buf before = BUF_INIT(0), after = BUF_INIT(0);

	*ret = read_bare_block(old, &before) && read_bare_block(new, &after) &&
	       before.len == after.len && memcmp(before.data, after.data, after.len) == 0;
	buf_deinit(&before);
	buf_deinit(&after);
	return ask_kubo();
}

struct emptiness {
	const struct overlay *overlay;
	const struct place *place;
	int result;
};

static void check_hidden(void *arg, const struct unixfs_entry *entry)
{
	struct emptiness *check = arg;
	char name[NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.*s", (int)entry->name_len, entry->name);
	if (!overlay_hides(check->overlay, check->place, name))
		check->result = -ENOTEMPTY;
}

static int check_empty(void *arg, const struct place *place)
{
	struct emptiness check = { &((struct osim_peer *)arg)->overlay, place, ask_kubo() };

	if (check.result == 0)
		osim_each_entry(place->cid.bytes, place->cid.len, check_hidden, &check);
	return check.result;
}

static int vector(void *arg, const char *name, const struct cid *cid, struct version_vector *ret)
{
	const struct sim_pin *pin = pin_of(cid);

	if (pin && !version_vector_is_empty(&pin->vector))
		return version_vector_copy(ret, &pin->vector);
	return version_vector_of_origin(cid, name, strlen(name), ret);
}

static int may_change(void *arg, const char *name, bool exists)
{
	return 0;
}

static int may_remove(void *arg, struct change *change, bool whole, struct cid *base)
{
	return 0;
}

/* The model changes after the overlay, so it still fits a snapshot that this change has caused. */
static void changed(void *arg, struct change *change, bool is_first)
{
	if (arg == &osim.here && change->replayed.map)
		osim_note_snapshot(change);
}

static bool has_arrived(void *arg, const struct cid *cid)
{
	return !osim.is_fetching;
}

static void measure(void *arg, const struct cid *cid, struct spending *ret)
{
	ret->previous_size = pin_of(cid) ? pin_of(cid)->size : 0;
	ret->space = osim.holder_space;
}

const struct overlay_base osim_base_ops = { find,        attr,       compare_bytes, check_empty,
					    vector,      may_change, may_remove,    changed,
					    has_arrived, measure };

/* ---- attempts ---- */

/* A call that leaves the process. Other things happen meanwhile. */
static int call_out(struct attempt *attempt, bool needs_kubo)
{
	if (attempt->peer == &osim.here)
		osim_interleave();
	if (osim.is_dead)
		return -ESHUTDOWN;
	if (needs_kubo && osim.kubo_stays_down)
		return -ECONNREFUSED;
	return needs_kubo && osim.kubo_is_down && !osim.calm ? -ECONNREFUSED : 0;
}

static void unlock(void *arg)
{
	struct attempt *attempt = arg;

	if (attempt->peer == &osim.here && attempt->change->frozen != attempt->frozen) {
		attempt->frozen = attempt->change->frozen;
		osim_note_snapshot(attempt->change);
	}
	call_out(attempt, false);
}

static void lock(void *arg)
{
	osim_set_time(&((struct attempt *)arg)->peer->overlay);
}

static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	const int r = call_out(arg, true);
	const struct block *block = find_block(cid->bytes, cid->len);

	if (r < 0)
		return r;
	if (!block)
		return osim.fate == FATE_OPEN ? -ETIMEDOUT : -EIO;
	n_got++;
	buf_reset(ret);
	return buf_append(ret, block->bytes.data, block->bytes.len);
}

static int put_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	struct attempt *attempt = arg;
	const int r = sim_chance(10) ? call_out(attempt, true) : 0;

	if (r < 0)
		return r;
	osim_add_block(cid, p, n);
	n_put++;
	return buf_append(&attempt->upload, cid->bytes, CID_BYTES);
}

static void cancel_upload(void *arg)
{
	buf_deinit(&((struct attempt *)arg)->upload);
}

static size_t find_hold(uint32_t id)
{
	size_t i = 0;

	while (i < HOLDS_MAX && holds[i].id != id)
		i++;
	return i;
}

void osim_hold(struct buf *cids, struct hold *ret)
{
	const size_t i = find_hold(0);

	assert_true(i < HOLDS_MAX);
	holds[i].id = ++last_hold;
	holds[i].cids = *cids;
	*cids = (struct buf){ 0 };
	memcpy(ret->cid, &last_hold, sizeof(last_hold));
}

static int end_upload(void *arg, struct hold *ret)
{
	struct attempt *attempt = arg;
	const int r = attempt->upload.len > 0 ? call_out(attempt, true) : 0;

	if (r < 0 || attempt->upload.len == 0) {
		cancel_upload(attempt);
		return r;
	}
	osim_hold(&attempt->upload, ret);
	return 1;
}

static size_t index_of(const struct hold *hold)
{
	uint32_t id;

	memcpy(&id, hold->cid, sizeof(id));
	return find_hold(id);
}

static int check_hold(void *arg, const struct hold *hold)
{
	const int r = call_out(arg, true);

	return r == 0 && index_of(hold) == HOLDS_MAX ? -ENOENT : r;
}

static void release_hold(void *arg, const struct hold *hold)
{
	const size_t i = index_of(hold);

	if (i < HOLDS_MAX) {
		holds[i].id = 0;
		buf_deinit(&holds[i].cids);
	}
}

/* A version is the model at the moment of its snapshot. */
static void check_version(const struct change *change, const struct version_pin *version)
{
	if (!osim.has_model || version->partial)
		return;
	if (!cid_defined(version->cid))
		assert_int_equal(0, osim_expected_at(change->covered));
	else if (mark(version->cid->bytes, CID_BYTES))
		assert_int_equal(osim_expected_at(change->covered),
				 osim_stored(version->name, version->cid->bytes, CID_BYTES));
}

static enum heads_base role_of(const struct sim_pin *pin, const struct version_pin *version)
{
	if (pin != pin_of(version->base) || !version->replaces)
		return HEADS_OTHER;
	return version->abandons ? HEADS_ABANDONED : HEADS_REPLACED;
}

void osim_change_pins(const struct version_pin *version)
{
	static const struct version_vector none;
	const struct version_vector *stamps = version->vector ? version->vector : &none;
	const bool removes = !cid_defined(version->cid);

	for (struct sim_pin *pin = pins; pin < pins + n_pins; pin++) {
		const enum heads_base role = role_of(pin, version);

		if (pin->replaced_s ||
		    !(removes ? role != HEADS_OTHER
			      : heads_version_supersedes(stamps, &pin->vector, role)))
			continue;
		pin->replaced_s = osim.now_ms / 1000;
		pin->is_removed = removes && !version->moved;
		osim_counts.stamped_renames += strcmp(pin->name, version->name) != 0;
	}
	if (removes)
		return;
	osim_add_pin(version->name, version->cid);
	pin_of(version->cid)->is_foreign = false;
	pin_of(version->cid)->size = version->size;
	if (!version->vector)
		return;
	assert_true(cid_equal(&stamps->cid, version->cid));
	assert_string_equal(stamps->name, version->name);
	assert_int_equal(0, version_vector_copy(&pin_of(version->cid)->vector, stamps));
	osim_counts.stamped++;
	osim_counts.abandoned += version->abandons;
}

static int pin(void *arg, const struct version_pin *version)
{
	struct attempt *attempt = arg;
	int r = call_out(attempt, false);
	const struct redo *log = &attempt->peer->overlay.log;

	if (r < 0 || (!osim.calm && sim_chance(5)))
		return r < 0 ? r : -EHOSTUNREACH;
	assert_true(log->synced >= attempt->change->covered);
	sim_say("# pin %s, %s\n", version->name, cid_defined(version->cid) ? "new" : "removed");
	if (attempt->peer == &osim.here)
		check_version(attempt->change, version);
	osim_change_pins(version);
	n_pinned++;
	osim_counts.versions++;
	osim_counts.partials += version->partial;
	osim_counts.superseded += attempt->change->superseded > 0;
	r = call_out(attempt, false);
	attempt->noted = redo_next(log);
	return r == 0 && !osim.calm && sim_chance(5) ? -ETIMEDOUT : r;
}

static int is_safe(void *arg, const struct cid *cid)
{
	const int r = call_out(arg, false);
	struct sim_pin *found = pin_of(cid);

	if (r < 0 || !found)
		return r < 0 ? r : 1;
	if (osim.holder_stays_away)
		return 0;
	if (osim.calm || (!osim.holder_is_away && sim_chance(70)))
		found->is_complete = mark(found->cid, found->cid_len);
	return !found->is_complete && osim.accepts_holes && find_block(cid->bytes, cid->len)
		   ? VERSION_SAFE_IF_INTACT
		   : found->is_complete;
}

static int sync_log(void *arg)
{
	return redo_sync(&((struct attempt *)arg)->peer->overlay.log);
}

static enum name_use name_use(void *arg, const char *name, const struct cid *cid)
{
	const struct sim_pin *found = pin_of(cid);

	if (!found)
		return NAME_LACKS;
	if (strcmp(found->name, name) == 0)
		return found->replaced_s ? NAME_HAD : NAME_SHOWS;
	if (found->replaced_s ||
	    change_has_removed(&((struct attempt *)arg)->peer->overlay, found->name, cid))
		return NAME_CAN_GET;
	return NAME_TAKEN;
}

static bool is_own_pin(void *arg, const struct cid *cid)
{
	const struct sim_pin *found = pin_of(cid);

	return found && !found->is_foreign;
}

static bool wants_stamps(void *arg)
{
	return osim.wants_stamps;
}

static int removed_vector(void *arg, const char *name, struct version_vector *ret)
{
	const struct sim_pin *last = NULL;

	for (const struct sim_pin *pin = pins; pin < pins + n_pins; pin++)
		if (strcmp(pin->name, name) == 0 && !version_vector_is_empty(&pin->vector) &&
		    (!last || stamp_compare(version_vector_stamp(&pin->vector),
					    version_vector_stamp(&last->vector)) > 0))
			last = pin;
	if (!last || !last->is_removed)
		return 0;
	for (const struct sim_pin *pin = pins; pin < pins + n_pins; pin++)
		if (is_head(pin) && version_vector_related(&pin->vector, &last->vector))
			return 0;
	return version_vector_copy(ret, &last->vector);
}

static int take_stamp(void *arg, const struct version_vector *base, int64_t now_s,
		      struct stamp *ret)
{
	struct attempt *attempt = arg;
	const int r = version_vector_next_stamp(base, ACTOR_EDIT, now_s, &attempt->actors, ret);

	if (r == 0)
		osim_set_stamp(attempt->peer, *ret);
	return r;
}

static void give_back_stamp(void *arg, const struct version_vector *base, struct stamp stamp)
{
	const struct seen_actor *before = version_vector_find(base, stamp.actor);

	stamp.number = before ? before->last.number : 0;
	osim_set_stamp(((struct attempt *)arg)->peer, stamp);
}

static int record_stamp(void *arg, struct stamp stamp)
{
	return call_out(arg, false);
}

static int has_safe_successor(void *arg, const struct version_vector *version)
{
	for (const struct sim_pin *pin = pins; pin < pins + n_pins; pin++)
		if (is_head(pin) && version_vector_supersedes(&pin->vector, version))
			return is_safe(arg, &pin->vector.cid) == 1;
	return 0;
}

bool osim_attempt(struct osim_peer *peer)
{
	struct attempt attempt = { .peer = peer, .actors = osim_actors(peer), .outer = running };
	int64_t due;

	osim_set_time(&peer->overlay);
	attempt.change = change_next(&peer->overlay, &due);
	if (!attempt.change || due > osim.now_ms)
		return false;
	attempt.frozen = attempt.change->frozen;
	attempt.io = (struct version_io){ .arg = &attempt,
					  .error = &attempt.error,
					  .unlock = unlock,
					  .lock = lock,
					  .get_block = get_block,
					  .ask_for_block = osim_ask_for_block,
					  .list_heads = osim_list_heads,
					  .expire_name = osim_expire_name,
					  .put_block = put_block,
					  .take_leaf = peer == &osim.here ? osim_take_leaf : NULL,
					  .end_upload = end_upload,
					  .cancel_upload = cancel_upload,
					  .check_hold = check_hold,
					  .verify_hold = check_hold,
					  .pin = pin,
					  .is_safe = is_safe,
					  .sync_log = sync_log,
					  .release_hold = release_hold,
					  .name_use = name_use,
					  .pinset_generation = osim_pinset_generation,
					  .is_own_pin = is_own_pin,
					  .is_made_pin = is_own_pin,
					  .host = attempt.actors.host,
					  .wants_stamps = wants_stamps,
					  .removed_vector = removed_vector,
					  .take_stamp = take_stamp,
					  .give_back_stamp = give_back_stamp,
					  .record_stamp = record_stamp,
					  .has_safe_successor = has_safe_successor };
	osim_counts.nested_attempts += running != NULL;
	running = &attempt;
	sim_say("# attempt %s\n", attempt.change->name);
	version_attempt(&peer->overlay, attempt.change, &attempt.io);
	sim_say("# attempt %s: %d %s\n", attempt.change->name, attempt.change->status,
		attempt.error.msg);
	running = attempt.outer;
	assert_int_equal(0, attempt.upload.len);
	if (attempt.change->status == 0)
		assert_true(peer->overlay.log.synced >= attempt.noted);
	/* Only a crash causes this error: the cleaner keeps all bytes of a snapshot. */
	assert_true(attempt.change->status != -EIO || osim.is_dead || osim.fate != FATE_OPEN);
	osim_set_time(&peer->overlay);
	changes_sweep(&peer->overlay);
	return true;
}
