#include "folders/import/stamped_set.h"

#include "types/hash.h"
#include "types/versions/version_info.h"
#include "util/array.h"
#include "util/order.h"

struct record_head {
	uint32_t len; /* the length of the version vector that follows */
	bool is_present, is_suffixed;
};

struct actor_key {
	uint64_t actor; /* or the result of key_of_name; comes first, for uint64_compare */
	uint64_t at;    /* the offset of the record */
};

void stamped_set_deinit(struct stamped_set *set)
{
	buf_deinit(&set->records);
	buf_deinit(&set->keys);
}

static uint64_t key_of_name(const struct version_vector *vector)
{
	return hash_short(vector->name, strlen(vector->name));
}

static int add_record(struct stamped_set *set, const struct version_vector *vector,
		      struct record_head head)
{
	const size_t at = set->records.len, keys_len = set->keys.len;
	const struct actor_key named = { key_of_name(vector), at };
	int r = buf_append(&set->records, &head, sizeof(head));

	if (r == 0)
		r = version_vector_encode(vector, &set->records);
	for (size_t i = 0; r == 0 && i < vector->n_seen; i++) {
		const struct actor_key key = { vector->seen[i].last.actor, at };

		r = buf_append(&set->keys, &key, sizeof(key));
	}
	if (r == 0 && head.is_present)
		r = buf_append(&set->keys, &named, sizeof(named));
	if (r < 0) {
		set->records.len = at;
		set->keys.len = keys_len;
		return r;
	}
	head.len = (uint32_t)(set->records.len - at - sizeof(head));
	memcpy(set->records.data + at, &head, sizeof(head));
	set->is_sorted = false;
	set->has_origins |= version_vector_has_origin(vector);
	return 0;
}

int stamped_set_add(struct stamped_set *set, const struct pin *pin, bool is_present)
{
	struct version_vector vector = { .n_seen = 0 };
	struct version_info info;
	int r = version_vector_read(pin, &vector);

	if (r == 1) {
		version_info_read(pin, &info);
		r = add_record(
		    set, &vector,
		    (struct record_head){ .is_present = is_present, .is_suffixed = info.suffixed });
	}
	version_vector_deinit(&vector);
	return r;
}

static struct record_head head_at(const struct stamped_set *set, size_t at)
{
	struct record_head head;

	memcpy(&head, set->records.data + at, sizeof(head));
	return head;
}

static int read_record(const struct stamped_set *set, size_t at, struct restore_version *ret)
{
	const struct record_head head = head_at(set, at);

	*ret = (struct restore_version){ .is_present = head.is_present,
					 .is_suffixed = head.is_suffixed };
	return version_vector_decode(set->records.data + at + sizeof(head), head.len, &ret->vector);
}

int stamped_set_next_present(const struct stamped_set *set, size_t *at, struct cid *ret)
{
	while (*at < set->records.len) {
		const size_t start = *at;
		const struct record_head head = head_at(set, start);
		struct restore_version version;
		int r;

		*at += sizeof(head) + head.len;
		if (!head.is_present)
			continue;
		r = read_record(set, start, &version);
		if (r < 0)
			return r;
		cid_copy(ret, &version.vector.cid);
		version_vector_deinit(&version.vector);
		return 1;
	}
	return 0;
}

/* Appends the places of the records that have @actor, each as a uint64_t. */
static int find_actor(const struct stamped_set *set, uint64_t actor, struct buf *places)
{
	const struct actor_key *keys = (const void *)set->keys.data;
	const size_t n = set->keys.len / sizeof(*keys);
	size_t low = 0, high = n;
	int r = 0;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (keys[middle].actor < actor)
			low = middle + 1;
		else
			high = middle;
	}
	for (; r == 0 && low < n && keys[low].actor == actor; low++)
		r = buf_append(places, &keys[low].at, sizeof(keys[low].at));
	return r;
}

int stamped_set_find(struct stamped_set *set, const struct version_vector *vector,
		     struct restore_versions *ret)
{
	struct buf found = BUF_INIT(0);
	uint64_t *places;
	size_t n;
	int r;

	if (!set->is_sorted && set->keys.len > 0)
		qsort(set->keys.data, set->keys.len / sizeof(struct actor_key),
		      sizeof(struct actor_key), uint64_compare);
	set->is_sorted = true;
	r = find_actor(set, key_of_name(vector), &found);
	for (size_t i = 0; r == 0 && i < vector->n_seen; i++)
		r = find_actor(set, vector->seen[i].last.actor, &found);
	places = (void *)found.data;
	n = found.len / sizeof(*places);
	if (n > 1)
		qsort(places, n, sizeof(*places), uint64_compare);
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (i > 0 && places[i] == places[i - 1])
			continue;
		r = array_room(ret->v, ret->n);
		if (r == 0)
			r = read_record(set, (size_t)places[i], &ret->v[ret->n]);
		ret->n += r == 0;
	}
	buf_deinit(&found);
	return r;
}

void stamped_set_free_found(struct restore_versions *found)
{
	for (size_t i = 0; i < found->n; i++)
		version_vector_deinit(&found->v[i].vector);
	free(found->v);
}
