/*
 * Any bytes as version vectors: what is decoded is within the limits, is read again from its
 * encoding and from a pin, and gives consistent answers, also after a join and a restore.
 *
 * An input has one or two encodings with SEPARATOR between them. It is also read as the text in the
 * metadata of a pin.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"

#define SEPARATOR "\n--\n"
#define FEW_ACTORS 6 /* The restore forgets beyond this limit. */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

static void check_limits(const struct version_vector *a)
{
	size_t conflicts = 0;

	check(a->n_seen <= STAMP_ACTORS_MAX &&
	      (version_vector_is_stamped(a) || version_vector_has_origin(a)));
	for (size_t i = 0; i < a->n_seen; i++) {
		const struct seen_actor *seen = &a->seen[i];

		check(i == 0 || a->seen[i - 1].last.actor < seen->last.actor);
		check(seen->last.number > 0 && seen->last.number <= STAMP_NUMBER_MAX);
		check(version_vector_find(a, seen->last.actor) == seen &&
		      version_vector_has(a, seen->last));
		check(stamp_compare(seen->last, version_vector_stamp(a)) <= 0);
		check(strlen(seen->host) <= VERSION_VECTOR_HOST_MAX &&
		      !strpbrk(seen->host, "/\\.: \n"));
		check(seen->since >= seen->last.number);
	}
	version_vector_each_conflict (path, a)
		conflicts++;
	check(conflicts <= VERSION_VECTOR_CONFLICTS_MAX);
	check(a->conflicts.len <= VERSION_VECTOR_CONFLICT_BYTES_MAX);
	check(version_vector_related(a, a) && version_vector_covers(a, a) &&
	      !version_vector_supersedes(a, a));
}

static void check_equal(const struct version_vector *a, const struct version_vector *b)
{
	check(a->n_seen == b->n_seen && cid_equal(&a->cid, &b->cid));
	for (size_t i = 0; i < a->n_seen; i++)
		check(stamp_equal(a->seen[i].last, b->seen[i].last) &&
		      strcmp(a->seen[i].host, b->seen[i].host) == 0);
	check(entry_stamps_equal(&a->root, &b->root));
	check(stamp_equal(a->named, b->named) && strcmp(a->name, b->name) == 0);
	check(a->has_more_conflicts == b->has_more_conflicts);
	check(a->conflicts.len == b->conflicts.len);
	check(a->conflicts.len == 0 ||
	      memcmp(a->conflicts.data, b->conflicts.data, a->conflicts.len) == 0);
}

static void check_round_trips(const struct version_vector *a)
{
	const bool is_stamped = version_vector_is_stamped(a) && a->name[0];
	struct version_vector again = { .n_seen = 0 };
	struct buf bytes = BUF_INIT(0);
	struct pin pin;

	check_limits(a);
	check(version_vector_encode(a, &bytes) == 0 &&
	      version_vector_decode(bytes.data, bytes.len, &again) == 0);
	check_equal(a, &again);
	check(version_vector_copy(&again, a) == 0);
	check_equal(a, &again);

	pin_init(&pin);
	cid_copy(&pin.cid, &a->cid);
	pin.name = (struct pin_text){ a->name, strlen(a->name) };
	check(version_vector_write(&pin, a) == 0 &&
	      version_vector_of_pin(&pin, &again) == is_stamped);
	check_limits(&again);
	if (is_stamped)
		check_equal(a, &again);
	pin.name.n /= 2;
	check(version_vector_read(&pin, &again) == 0 && version_vector_is_empty(&again));
	pin_deinit(&pin);
	buf_deinit(&bytes);
}

static uint64_t no_own_actor(void *arg, uint64_t actor)
{
	return 0;
}

/* The bits of an actor that the version vector @arg does not have. */
static uint64_t unused_bits(void *arg)
{
	uint64_t bits = 0;

	while (version_vector_find(arg, actor_of(ACTOR_EDIT, bits)))
		bits += 4;
	return bits;
}

/* Counts the actors that are neither origins nor founders (docs/dev/formats.md). An edit must keep
 * three of them at most: the earliest, the latest, and its own. */
static size_t count_later_actors(const struct version_vector *vector)
{
	size_t n = 0;

	for (size_t i = 0; i < vector->n_seen; i++) {
		const uint64_t actor = vector->seen[i].last.actor;

		n += actor_kind(actor) != ACTOR_ORIGIN &&
		     (actor_kind(actor) != ACTOR_EDIT || actor >> 58 != 0x3f);
	}
	return n;
}

static void check_pair(const struct version_vector *a, const struct version_vector *b)
{
	struct version_vector both = { .n_seen = 0 };
	const struct own_actors own = { no_own_actor, unused_bits, &both, "host" };
	struct stamp stamp;
	int r;

	check(version_vector_related(a, b) == version_vector_related(b, a));
	check(!version_vector_covers(a, b) || version_vector_related(a, b));
	check(!version_vector_supersedes(a, b) ||
	      (version_vector_covers(a, b) && !version_vector_supersedes(b, a)));
	check(version_vector_copy(&both, a) == 0);
	r = version_vector_join(&both, b);
	if (r == 0) {
		check(version_vector_covers(&both, a) && version_vector_covers(&both, b));
		check_round_trips(&both);
		r = version_vector_next_stamp(&both, ACTOR_EDIT, 1, &own, &stamp);
	}
	if (r == 0) {
		const bool forgets = both.n_seen >= FEW_ACTORS;

		version_vector_forget(&both, stamp.actor, FEW_ACTORS);
		check(version_vector_restore(&both, &b->cid, b->name, stamp, own.host) == 0);
		check(both.n_seen <= FEW_ACTORS || count_later_actors(&both) <= 3);
		check(both.n_seen <= VERSION_VECTOR_FOUNDERS_MAX + 3);
		check(forgets ||
		      (version_vector_supersedes(&both, a) && version_vector_supersedes(&both, b)));
		check(stamp_equal(version_vector_stamp(&both), stamp));
		check_round_trips(&both);
	}
	check(r == 0 || r == -E2BIG);
	version_vector_deinit(&both);
}

static bool decode(const uint8_t *p, size_t n, struct version_vector *ret)
{
	const int r = version_vector_decode(p, n, ret);

	check(r == (version_vector_is_empty(ret) ? -EBADMSG : 0));
	if (r == 0)
		check_round_trips(ret);
	return r == 0;
}

/* The pin has the name "site", and the raw CID of the text "1". */
static void check_metadata(const uint8_t *data, size_t n)
{
	struct pin_meta entry = { { VERSION_VECTOR_KEY, strlen(VERSION_VECTOR_KEY) },
				  { (const char *)data, n } };
	struct version_vector vector = { .n_seen = 0 };
	struct pin pin;

	pin_init(&pin);
	cid_of_block(CODEC_RAW, "1", 1, &pin.cid);
	pin.name = (struct pin_text){ "site", 4 };
	check(pin_set_metadata(&pin, &entry, 1) == 0);
	check(version_vector_of_pin(&pin, &vector) >= 0);
	check(cid_equal(&vector.cid, &pin.cid) && strcmp(vector.name, "site") == 0);
	check_limits(&vector);
	version_vector_deinit(&vector);
	pin_deinit(&pin);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const uint8_t *separator = n > 0 ? memmem(data, n, SEPARATOR, strlen(SEPARATOR)) : NULL;
	const size_t first_len = separator ? (size_t)(separator - data) : n;
	const size_t second_at = first_len + strlen(SEPARATOR);
	struct version_vector a = { .n_seen = 0 }, b = { .n_seen = 0 };

	if (decode(data, first_len, &a) && separator && decode(data + second_at, n - second_at, &b))
		check_pair(&a, &b);
	check_metadata(data, n);
	version_vector_deinit(&a);
	version_vector_deinit(&b);
	return 0;
}
