/*
 * Any bytes as lineages: what is decoded is within the limits, is read again from its encoding and
 * from a pin, and gives consistent answers, also after a join and a restore.
 *
 * An input has one or two encodings with SEPARATOR between them. It is also read as the text in the
 * metadata of a pin.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/lineage.h"
#include "types/version_info.h"

#define SEPARATOR "\n--\n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

static void check_limits(const struct lineage *a)
{
	size_t mergers = 0, conflicts = 0;

	check(a->n_seen <= STAMP_ACTORS_MAX && (lineage_is_stamped(a) || lineage_has_origin(a)));
	for (size_t i = 0; i < a->n_seen; i++) {
		const struct seen_actor *seen = &a->seen[i];

		check(i == 0 || a->seen[i - 1].last.actor < seen->last.actor);
		check(seen->last.number > 0 && seen->last.number <= STAMP_NUMBER_MAX);
		check(lineage_find(a, seen->last.actor) == seen && lineage_has(a, seen->last));
		check(stamp_compare(seen->last, lineage_stamp(a)) <= 0);
		check(strlen(seen->host) <= LINEAGE_HOST_MAX && !strpbrk(seen->host, "/\\.: \n"));
		mergers += actor_kind(seen->last.actor) == ACTOR_MERGE;
	}
	lineage_each_conflict (path, a)
		conflicts++;
	check(mergers <= LINEAGE_MERGERS_MAX && conflicts <= LINEAGE_CONFLICTS_MAX);
	check(a->conflicts.len <= LINEAGE_CONFLICT_BYTES_MAX);
	check(lineage_related(a, a) && lineage_covers(a, a) && !lineage_supersedes(a, a));
}

static void check_equal(const struct lineage *a, const struct lineage *b)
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

static void check_round_trips(const struct lineage *a)
{
	const bool is_stamped = lineage_is_stamped(a) && a->name[0];
	struct lineage again = { .n_seen = 0 };
	struct buf bytes = BUF_INIT(0);
	struct pin pin;

	check_limits(a);
	check(lineage_encode(a, &bytes) == 0 && lineage_decode(bytes.data, bytes.len, &again) == 0);
	check_equal(a, &again);
	check(lineage_copy(&again, a) == 0);
	check_equal(a, &again);

	pin_init(&pin);
	cid_copy(&pin.cid, &a->cid);
	pin.name = (struct pin_text){ a->name, strlen(a->name) };
	check(lineage_write(&pin, a) == 0 && lineage_of_pin(&pin, &again) == is_stamped);
	check_limits(&again);
	if (is_stamped)
		check_equal(a, &again);
	pin.name.n /= 2;
	check(lineage_read(&pin, &again) == 0 && lineage_is_empty(&again));
	pin_deinit(&pin);
	buf_deinit(&bytes);
}

static uint64_t no_own_actor(void *arg, uint64_t actor)
{
	return 0;
}

/* The bits of an actor that the lineage @arg does not have. */
static uint64_t unused_bits(void *arg)
{
	uint64_t bits = 0;

	while (lineage_find(arg, actor_of(ACTOR_EDIT, bits)))
		bits += 4;
	return bits;
}

static void check_pair(const struct lineage *a, const struct lineage *b)
{
	struct lineage both = { .n_seen = 0 };
	const struct own_actors own = { no_own_actor, unused_bits, &both, "host" };
	struct stamp stamp;
	int r;

	check(lineage_related(a, b) == lineage_related(b, a));
	check(!lineage_covers(a, b) || lineage_related(a, b));
	check(!lineage_supersedes(a, b) || (lineage_covers(a, b) && !lineage_supersedes(b, a)));
	check(lineage_copy(&both, a) == 0);
	r = lineage_join(&both, b);
	if (r == 0) {
		check(lineage_covers(&both, a) && lineage_covers(&both, b));
		check(lineage_covers(a, &both) == lineage_covers(a, b));
		check_round_trips(&both);
		r = lineage_next_stamp(&both, ACTOR_EDIT, 1, &own, &stamp);
	}
	if (r == 0) {
		check(lineage_restore(&both, &b->cid, b->name, stamp, own.host) == 0);
		check(lineage_supersedes(&both, a) && lineage_supersedes(&both, b));
		check(stamp_equal(lineage_stamp(&both), stamp));
		check_round_trips(&both);
	}
	check(r == 0 || r == -E2BIG);
	lineage_deinit(&both);
}

static bool decode(const uint8_t *p, size_t n, struct lineage *ret)
{
	const int r = lineage_decode(p, n, ret);

	check(r == (lineage_is_empty(ret) ? -EBADMSG : 0));
	if (r == 0)
		check_round_trips(ret);
	return r == 0;
}

/* The pin has the name "site", and the raw CID of the text "1". */
static void check_metadata(const uint8_t *data, size_t n)
{
	struct pin_meta entry = { { VERSION_LINEAGE_KEY, strlen(VERSION_LINEAGE_KEY) },
				  { (const char *)data, n } };
	struct lineage lineage = { .n_seen = 0 };
	struct pin pin;

	pin_init(&pin);
	cid_of_block(CODEC_RAW, "1", 1, &pin.cid);
	pin.name = (struct pin_text){ "site", 4 };
	check(pin_set_metadata(&pin, &entry, 1) == 0);
	check(lineage_of_pin(&pin, &lineage) >= 0);
	check(cid_equal(&lineage.cid, &pin.cid) && strcmp(lineage.name, "site") == 0);
	check_limits(&lineage);
	lineage_deinit(&lineage);
	pin_deinit(&pin);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const uint8_t *separator = n > 0 ? memmem(data, n, SEPARATOR, strlen(SEPARATOR)) : NULL;
	const size_t first_len = separator ? (size_t)(separator - data) : n;
	const size_t second_at = first_len + strlen(SEPARATOR);
	struct lineage a = { .n_seen = 0 }, b = { .n_seen = 0 };

	if (decode(data, first_len, &a) && separator && decode(data + second_at, n - second_at, &b))
		check_pair(&a, &b);
	check_metadata(data, n);
	lineage_deinit(&a);
	lineage_deinit(&b);
	return 0;
}
