/* Compares the map of the overlay with an array, while allocations fail and steps are undone. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>

#include "content/overlay/map.h"
#include "tests/lib/seed.h"
#include "util/container.h"

#define STEPS_MAX 12

/* Some of these differ only in their last bits. */
static const uint64_t ids[] = { 0,
				1,
				2,
				3,
				4,
				1 << 23,
				(1 << 23) + 1,
				UINT32_MAX,
				1ULL << 55,
				(1ULL << 55) + 1,
				UINT64_MAX - 1,
				UINT64_MAX };

#define KEYS_OF_KIND (2 * ARRAY_LEN(ids))
#define KEYS (ITEM_VECTOR * KEYS_OF_KIND)

struct model {
	uint32_t segments[KEYS]; /* 0: the map lacks the key */
};

static size_t allocations_left = SIZE_MAX;

void *__real_malloc(size_t n);
void *__wrap_malloc(size_t n);

void *__wrap_malloc(size_t n)
{
	if (allocations_left == 0)
		return NULL;
	allocations_left--;
	return __real_malloc(n);
}

/* The keys rise with @index. */
static struct key key_at(size_t index)
{
	return (struct key){ (enum item_kind)(ITEM_INODE + index / KEYS_OF_KIND),
			     ids[index % KEYS_OF_KIND / 2], 0, index % 2 ? "b" : "a" };
}

static void assert_has(const struct map *map, const struct model *model)
{
	const struct item *next = NULL;
	uint32_t oldest = UINT32_MAX;

	for (size_t i = KEYS; i-- > 0;) {
		const struct key key = key_at(i);
		const struct item *item = map_get(map, &key);

		assert_int_equal(model->segments[i], item ? item->segment : 0);
		assert_ptr_equal(next && next->kind == key.kind ? next : NULL,
				 map_next_of_kind(map, &key));
		if (item)
			next = item;
		if (item && item->segment < oldest)
			oldest = item->segment;
	}
	assert_int_equal(oldest, map_oldest(map));
}

/* Makes random steps, and undoes them without memory if one fails. Returns whether they stay. */
static bool apply_batch(struct map **map, struct model *model, uint32_t segment)
{
	struct map_step steps[STEPS_MAX];
	struct model changed = *model;
	size_t n = 0;
	int r = 0;

	allocations_left = randombytes_uniform(80);
	while (r == 0 && n < STEPS_MAX) {
		const size_t index = randombytes_uniform(KEYS);
		const struct key key = key_at(index);

		changed.segments[index] = randombytes_uniform(3) ? segment : 0;
		r = changed.segments[index] ? map_put(map, &key, 1, segment, "", 0, &steps[n])
					    : map_delete(map, &key, &steps[n]);
		n += r == 0;
	}
	while (n-- > 0) {
		if (r == -ENOMEM)
			map_undo(map, &steps[n]);
		else
			map_confirm(&steps[n]);
	}
	allocations_left = SIZE_MAX;
	if (r == 0)
		*model = changed;
	return r == 0;
}

TEST(steps_are_undone_without_memory_and_never_change_a_snapshot)
{
	struct model model = { 0 }, frozen = { 0 };
	struct map *map = NULL, *snapshot = NULL;
	unsigned undone = 0;

	assert_int_equal(0, seed_start(NULL));
	for (uint32_t batch = 1; batch <= 2000; batch++) {
		if (randombytes_uniform(2)) {
			map_release(snapshot);
			snapshot = map_snapshot(map);
			frozen = model;
		}
		undone += !apply_batch(&map, &model, batch);
		assert_has(map, &model);
		assert_has(snapshot, &frozen);
	}
	assert_in_range(undone, 200, 1800);
	map_release(snapshot);
	map_release(map);
}
