#include "folders/merging/salvage_search.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/pins/responsible.h"
#include "folders/internal.h"
#include "store/holes.h"
#include "store/versions/last_versions.h"
#include "types/hash.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/order.h"
#include "util/timer.h"

#define SEARCH_MS timer_ms("merge_turn", 5000) /* the least pause between two searches */
#define TURN_MS (2 * SEARCH_MS)                /* the wait for each member before this peer */
#define PAUSE_MAX_MS (5 * 60 * 1000)
#define REST_SHARE 100 /* A search adds a pause of so many times the duration of its reading. */

struct loss {
	uint64_t key;   /* see key_of */
	int64_t due_ms; /* INT64_MAX after the salvage */
	int64_t pause_ms;
	bool is_found; /* The running search has found the loss. */
};

/* A version of the folder of a head. */
struct version {
	struct version_vector vector; /* that of an origin, if the version has no stamps */
	enum history_state state;
	int64_t stored;
	bool is_removed, is_suffixed, lacks_root, has_copy;
};

/* A head with lost holes, and the other versions of its folder. */
struct family {
	const struct store_txn *txn;
	struct version head;
	bool has_name;          /* Peers without an edit of their own show the head. */
	struct version *others; /* The latest one is first. */
	size_t n;
	struct bump places; /* the arena for the keys and values of salvage.moved */
};

/* ---- the versions of a folder ---- */

static bool is_stamped(const struct version *version)
{
	return version_vector_is_stamped(&version->vector);
}

/* Without stamps, only the name tells that two versions belong to one folder. */
static bool is_same_folder(const struct version *a, const struct version *b)
{
	return version_vector_related(&a->vector, &b->vector) ||
	       (!(is_stamped(a) && is_stamped(b)) && strcmp(a->vector.name, b->vector.name) == 0);
}

static bool succeeds(const struct version *later, const struct version *earlier)
{
	return is_stamped(earlier) ? version_vector_supersedes(&later->vector, &earlier->vector)
				   : later->stored > earlier->stored;
}

/* Returns whether @version would be merged with @head for its name, if the root were not lost. */
static bool is_blocked_namesake(const struct version *version, const struct version *head)
{
	return head->lacks_root && version->state == HISTORY_PRESENT && !version->is_suffixed &&
	       strcmp(version->vector.name, head->vector.name) == 0;
}

/* Takes @version, and adds it if it is another version of the folder. */
static int add_version(struct family *family, struct version *version)
{
	const struct cid *cid = &version->vector.cid;
	const bool belongs =
	    !cid_equal(cid, &family->head.vector.cid) &&
	    (is_same_folder(version, &family->head) || is_blocked_namesake(version, &family->head));
	struct partial_copy copy;

	if (!belongs || array_room(family->others, family->n) < 0) {
		version_vector_deinit(&version->vector);
		return belongs ? -ENOMEM : 0;
	}
	version->lacks_root = holes_is_lost(family->txn, cid);
	if (holes_get_copy(family->txn, cid, &copy) == 0)
		version->has_copy = copy.is_usable;
	family->others[family->n++] = *version;
	return 0;
}

/* Adds the versions with the name @folder. */
static int add_history(struct family *family, const char *folder)
{
	struct resolved resolved = { 0 };
	int r = history_resolve(family->txn, folder, NULL, &resolved);

	for (size_t i = 0; r == 0 && i < resolved.history.n; i++) {
		const struct history_entry *entry = &resolved.history.entries[i];
		struct version version = { .state = entry->state,
					   .stored = entry->stored,
					   .is_removed = entry->removed,
					   .is_suffixed = entry->suffixed,
					   .has_copy = entry->copy != HISTORY_NO_COPY };

		r = last_versions_read_vector(family->txn, folder, &resolved.history, entry,
					      &version.vector);
		family->has_name |= entry == resolved.shown &&
				    cid_equal(&version.vector.cid, &family->head.vector.cid);
		if (r == 0)
			r = add_version(family, &version);
	}
	resolved_deinit(&resolved);
	return r;
}

static int compare_latest_first(const void *a, const void *b)
{
	const struct version *x = a, *y = b;
	const int order =
	    stamp_compare(version_vector_stamp(&y->vector), version_vector_stamp(&x->vector));

	return is_stamped(x) || is_stamped(y) ? order
					      : (y->stored > x->stored) - (y->stored < x->stored);
}

static int read_family(struct family *family, const struct pin *head)
{
	struct buf names = BUF_INIT(0);
	int r = version_vector_of_pin(head, &family->head.vector);

	if (r >= 0)
		r = last_versions_list_names(family->txn, head, &family->head.vector, &names);
	buf_each_text (folder, &names)
		if (r == 0)
			r = add_history(family, folder);
	buf_deinit(&names);
	if (family->n > 1)
		qsort(family->others, family->n, sizeof(*family->others), compare_latest_first);
	return r;
}

/* ---- what is salvaged ---- */

/* Returns whether the head is about to be superseded or merged, which may restore its content. */
static bool is_transient(const struct family *family)
{
	for (size_t i = 0; i < family->n; i++) {
		const struct version *other = &family->others[i];

		if (other->state == HISTORY_PRESENT &&
		    version_vector_related(&other->vector, &family->head.vector) &&
		    (succeeds(other, &family->head) ||
		     (!other->lacks_root && !family->head.lacks_root)))
			return true;
	}
	return false;
}

/* Returns whether @kept may replace the head only after it has expired. Programs may have seen a
 * head whose root was here, and a backup would copy the older files over the newer ones. So the
 * user first gets time to heal the head. */
static bool awaits_expiry(const struct family *family, const struct version *kept)
{
	struct hole_facts root;

	holes_find(family->txn, &family->head.vector.cid, &root);
	return kept->state == HISTORY_EARLIER &&
	       (root.was_present || !succeeds(&family->head, kept));
}

/* Returns whether @kept is to be published in place of a head whose root is lost. A concurrent head
 * is published again only to take the name, because peers without copies know of no loss. */
static bool replaces_root(const struct family *family, const struct version *kept)
{
	if (awaits_expiry(family, kept) ||
	    (kept->state == HISTORY_PRESENT && !(family->has_name && is_stamped(kept))))
		return false;
	for (size_t i = 0; i < family->n; i++) {
		const struct version *other = &family->others[i];

		if (!other->lacks_root && succeeds(other, kept) &&
		    (other->has_copy || !succeeds(&family->head, other)))
			return false;
	}
	return true;
}

/* Fills @ret->kept. Versions from before a removal of the folder are left out. */
static int choose_kept(const struct family *family, struct salvage *ret)
{
	int r = 0;

	ret->kept = calloc(family->n + 1, sizeof(*ret->kept));
	if (!ret->kept)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < family->n && !family->others[i].is_removed; i++) {
		const struct version *kept = &family->others[i];

		if (kept->has_copy && ret->lacks_root)
			r = ret->n_kept == 0 && replaces_root(family, kept);
		else if (kept->has_copy && kept->state != HISTORY_PRESENT)
			r = holes_has_new(family->txn, &family->head.vector.cid, &kept->vector.cid);
		if (r == 1)
			r = version_vector_copy(&ret->kept[ret->n_kept++], &kept->vector);
	}
	return r < 0 ? r : version_vector_copy(&ret->head, &family->head.vector);
}

static int list_lost_paths(const struct store_txn *txn, const struct cid *head, struct buf *ret)
{
	struct hole_list holes;
	struct hole hole;
	struct cid block;
	int r = 0;

	holes_list(txn, head, &holes);
	while (r == 0 && holes_next(&holes, &hole)) {
		hole_cid(&hole, &block);
		if (holes_is_lost(txn, &block) && !memchr(hole.path, '\0', hole.path_len))
			r = buf_append(ret, hole.path, hole.path_len) < 0 ? -ENOMEM
									  : buf_byte(ret, 0);
	}
	return r;
}

/* A hole of the head, while the search for its move goes back in time. */
struct traced_hole {
	struct hole hole;
	const struct version_vector *since; /* the first version so far that has it at this path */
};

/* Notes that the hole @traced was @then in @version, unless a later place is known. */
static int note_place(struct family *family, struct traced_hole *traced, const struct hole *then,
		      const struct version *version, struct byte_map *moved)
{
	const struct hole *now = &traced->hole;
	struct former_place *place;

	if (bytes_compare(now->path, now->path_len, then->path, then->path_len) == 0) {
		traced->since = &version->vector;
		return 0;
	}
	if (byte_map_get(moved, now->path, now->path_len))
		return 0;
	place = bump_alloc(&family->places, sizeof(*place) + then->path_len + 1 + now->path_len);
	if (!place)
		return -ENOMEM;
	place->next = traced->since;
	place->version = &version->vector;
	memcpy(place->path, then->path, then->path_len);
	return byte_map_put(moved,
			    memcpy(place->path + then->path_len + 1, now->path, now->path_len),
			    now->path_len, place);
}

/* Fills salvage.moved from the holes of the versions before the head. */
static int find_moves(struct family *family, struct byte_map *moved)
{
	struct byte_map by_block = { 0 };
	struct hole_list holes;
	struct traced_hole *now;
	struct hole hole;
	int r = 0;

	holes_list(family->txn, &family->head.vector.cid, &holes);
	while (r == 0 && holes_next(&holes, &hole)) {
		now = bump_alloc(&family->places, sizeof(*now));
		if (now)
			*now = (struct traced_hole){ hole, &family->head.vector };
		r = now ? byte_map_put(&by_block, hole.cid, hole.cid_len, now) : -ENOMEM;
	}
	for (size_t i = 0; i < family->n; i++) {
		const struct version *version = &family->others[i];

		holes_list(family->txn, &version->vector.cid, &holes);
		while (r == 0 && holes_next(&holes, &hole)) {
			now = byte_map_get(&by_block, hole.cid, hole.cid_len);
			if (now && now->hole.path_len > 0)
				r = note_place(family, now, &hole, version, moved);
		}
	}
	byte_map_deinit(&by_block);
	return r;
}

/* Fills the zeroed @ret, which gets no kept version if @copy needs no salvage. It points into
 * @family. Returns 0 or -errno.
 */
static int plan_salvage(struct family *family, const struct partial_copy *copy, struct salvage *ret)
{
	const struct store_txn *txn = family->txn;
	struct version_info info;
	struct pin pin;
	int r;

	ret->lacks_root = family->head.lacks_root = holes_is_lost(txn, &copy->cid);
	if (!copy->is_version || (!copy->is_usable && !ret->lacks_root))
		return 0;
	pin_init(&pin);
	r = pinset_read(txn, &copy->cid, &pin, NULL);
	if (r < 0)
		goto out;
	version_info_read(&pin, &info);
	family->head.stored = info.stored;
	/* If release 0.2.0 has written to the store, a whole copy can have a list of holes. */
	if (version_is_earlier(&info) || info.suffixed || pin.name.n == 0 ||
	    pin.name.n > VERSION_VECTOR_NAME_MAX || status_is_pinned(txn, &copy->cid))
		goto out;
	r = list_lost_paths(txn, &copy->cid, &ret->paths);
	if (r < 0 || ret->paths.len == 0)
		goto out;
	r = read_family(family, &pin);
	if (r == 0 && !is_transient(family))
		r = choose_kept(family, ret);
	if (r == 0 && ret->n_kept > 0)
		r = find_moves(family, &ret->moved);
out:
	pin_deinit(&pin);
	return r;
}

static void family_deinit(struct family *family)
{
	for (size_t i = 0; i < family->n; i++)
		version_vector_deinit(&family->others[i].vector);
	free(family->others);
	version_vector_deinit(&family->head.vector);
	bump_free_all(family->places.chunks);
}

static void plan_deinit(struct salvage *plan)
{
	for (size_t i = 0; i < plan->n_kept; i++)
		version_vector_deinit(&plan->kept[i]);
	free(plan->kept);
	version_vector_deinit(&plan->head);
	buf_deinit(&plan->paths);
	byte_map_deinit(&plan->moved);
}

/* ---- when it is salvaged ---- */

static uint64_t hash_version(const struct version_vector *version)
{
	return hash_short(version->cid.bytes, version->cid.len);
}

/* Returns a hash of all that decides what the salvage @plan copies. If it left something out, a
 * copy would appear only after the next start. */
static uint64_t key_of(const struct salvage *plan)
{
	uint64_t key = 0;

	buf_each_text (path, &plan->paths) {
		const struct former_place *place = byte_map_get(&plan->moved, path, strlen(path));

		key += hash_short(path, strlen(path));
		if (place)
			key += hash_version(place->version) + hash_version(place->next);
	}
	for (size_t i = 0; i < plan->n_kept; i++)
		key += hash_version(&plan->kept[i]);
	return key;
}

/* Returns the entry for @plan, or NULL without memory. A new one is due after @rank turns. */
static struct loss *note_loss(struct salvage_search *search, const struct salvage *plan,
			      unsigned rank)
{
	const uint64_t key = key_of(plan);
	size_t i = 0;

	while (i < search->n && search->v[i].key != key)
		i++;
	if (i == search->n) {
		if (array_room(search->v, search->n) < 0)
			return NULL;
		search->v[search->n++] =
		    (struct loss){ key, clock_mono_ms() + rank * TURN_MS, SEARCH_MS };
	}
	search->v[i].is_found = true;
	return &search->v[i];
}

static void note_result(struct loss *loss, int result)
{
	loss->due_ms = result == 0 ? INT64_MAX : clock_mono_ms() + loss->pause_ms;
	if (result != -ECANCELED && loss->pause_ms < PAUSE_MAX_MS)
		loss->pause_ms *= 2;
}

static void forget_ended(struct salvage_search *search)
{
	for (size_t i = search->n; i-- > 0;) {
		if (!search->v[i].is_found)
			search->v[i] = search->v[--search->n];
		search->v[i].is_found = false;
	}
}

void salvage_search_run(struct salvage_search *search, struct folders *folders,
			const struct candidates_view *members, losses_salvage_fn salvage)
{
	struct partial_copy copy = { .n_holes = 0 };
	int64_t reading_ms = 0;
	struct store_txn *txn;
	bool has_copy = true;

	while (has_copy && !atomic_load(&folders->is_drained) &&
	       store_read(folders->cluster->opt.store, &txn) == 0) {
		const int64_t began_ms = clock_mono_ms();
		struct family family = { .txn = txn, .places.left = SIZE_MAX };
		struct salvage plan = { .n_kept = 0 };
		struct loss *loss = NULL;
		int r = holes_next_copy(txn, &copy.cid, &copy);

		has_copy = r == 0;
		if (has_copy)
			r = plan_salvage(&family, &copy, &plan);
		store_read_end(txn);
		reading_ms += clock_mono_ms() - began_ms;
		if (r == 0 && plan.n_kept > 0)
			loss = note_loss(
			    search, &plan,
			    responsible_position(folders->cluster, members, true, &copy.cid));
		if (loss && loss->due_ms <= clock_mono_ms())
			note_result(loss, salvage(folders, &plan));
		plan_deinit(&plan);
		family_deinit(&family);
	}
	forget_ended(search);
	search->search_ms = clock_mono_ms() + SEARCH_MS;
	search->search_ms +=
	    reading_ms < PAUSE_MAX_MS / REST_SHARE ? REST_SHARE * reading_ms : PAUSE_MAX_MS;
}

bool salvage_search_is_needed(struct folders *folders)
{
	struct partial_copy copy = { .n_holes = 0 };
	struct store_txn *txn;
	int r = store_read(folders->cluster->opt.store, &txn);

	if (r < 0)
		return true;
	while (r == 0 && !copy.is_version)
		r = holes_next_copy(txn, &copy.cid, &copy);
	store_read_end(txn);
	return r != -ENOENT;
}

void salvage_search_deinit(struct salvage_search *search)
{
	free(search->v);
}
