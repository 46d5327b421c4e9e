/* audit and events while their beginnings are rotated away. */
#include "tests/lib/unit.h"

#include "cluster/safety/rights.h"
#include "fs/fixed.h"
#include "fs/internal.h"

static uint64_t first_byte;

struct journal *__wrap_cluster_events_log(const struct cluster *c);
void __wrap_journal_range(struct journal *j, uint64_t *ret_start, uint64_t *ret_end,
			  int64_t *ret_mtime_ns);

struct journal *__wrap_cluster_events_log(const struct cluster *c)
{
	return NULL;
}

void __wrap_journal_range(struct journal *j, uint64_t *ret_start, uint64_t *ret_end,
			  int64_t *ret_mtime_ns)
{
	*ret_start = first_byte;
	*ret_end = first_byte + 100;
	*ret_mtime_ns = 1;
}

/* Returns the node whose attributes are those of @node. */
static uint64_t look_at(struct fs *fs, uint64_t node)
{
	struct call c = { .fs = fs };
	struct stat st;

	assert_int_equal(ops_journal.attr(&c, node, &st), 0);
	return c.node;
}

TEST(a_file_that_is_followed_stays_valid_after_any_number_of_rotations)
{
	static const struct rights rights;
	static struct fs fs = { .opt = { .rights = &rights } };
	uint64_t file = fixed_id(FIXED_EVENTS), followed = look_at(&fs, file);

	for (int i = 0; i < 50; i++) {
		first_byte += 8 << 20;
		assert_true(look_at(&fs, file) != followed);
		assert_true(look_at(&fs, followed) == followed);
	}
}
