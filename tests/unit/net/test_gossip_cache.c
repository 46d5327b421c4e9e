#include "tests/lib/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/gossip/gossip_cache.h"
#include "types/hash.h"

static struct gossip_id id_of(unsigned n)
{
	struct gossip_id id = { { 0 } };

	memcpy(id.bytes + 16, &n, sizeof(n));
	return id;
}

static struct gossip_cached *find(struct gossip_cache *c, unsigned n)
{
	struct gossip_id id = id_of(n);

	return gossip_cache_find(c, &id);
}

static void add(struct gossip_cache *c, unsigned n, unsigned topic, size_t size)
{
	struct gossip_id id = id_of(n);
	uint8_t *frame = calloc(1, size);

	assert_non_null(frame);
	memcpy(frame, &n, sizeof(n));
	gossip_cache_add(c, &id, topic, frame, size);
	free(frame);
}

/* The numbers of the ids, newest first. */
static const char *ids(struct gossip_cache *c, unsigned topic, unsigned heartbeats)
{
	static char text[256];
	struct buf found = BUF_INIT(0);
	size_t at = 0;

	text[0] = '\0';
	gossip_cache_ids(c, topic, heartbeats, &found);
	for (size_t i = 0; i < found.len; i += sizeof(struct gossip_id)) {
		unsigned n;

		memcpy(&n, found.data + i + 16, sizeof(n));
		at += (size_t)snprintf(text + at, sizeof(text) - at, "%u ", n);
	}
	buf_deinit(&found);
	return text;
}

TEST(ids_are_of_one_topic_and_the_last_heartbeats)
{
	struct gossip_cache c;

	gossip_cache_init(&c);
	assert_string_equal("", ids(&c, 0, 2));
	add(&c, 1, 0, 10);
	add(&c, 2, 1, 10);
	gossip_cache_shift(&c, 6);
	add(&c, 3, 0, 10);
	add(&c, 4, 0, 10);
	assert_string_equal("4 3 1 ", ids(&c, 0, 2));
	assert_string_equal("4 3 ", ids(&c, 0, 1));
	assert_string_equal("", ids(&c, 0, 0));
	assert_string_equal("2 ", ids(&c, 1, 2));
	gossip_cache_shift(&c, 6);
	assert_string_equal("4 3 ", ids(&c, 0, 2));
	assert_string_equal("", ids(&c, 1, 2));
	assert_non_null(find(&c, 2));
	for (int i = 2; i < 6; i++)
		gossip_cache_shift(&c, 6);
	assert_null(find(&c, 2));
	assert_int_equal(2, c.by_id.n);
	gossip_cache_deinit(&c);
}

TEST(of_too_many_bytes_the_oldest_go)
{
	struct gossip_cache c;

	gossip_cache_init(&c);
	for (unsigned n = 0; n < 100; n++) {
		add(&c, n, 0, 1u << 20);
		assert_true(c.bytes <= GOSSIP_CACHE_BYTES_MAX);
		assert_non_null(find(&c, n));
	}
	assert_int_equal(15, c.by_id.n);
	assert_non_null(find(&c, 85));
	assert_null(find(&c, 84));
	/* The size includes the memory for each entry. */
	for (unsigned n = 1000; n < 200000; n++)
		add(&c, n, 0, 4);
	assert_true(c.bytes <= GOSSIP_CACHE_BYTES_MAX);
	assert_in_range(c.by_id.n, 1, GOSSIP_CACHE_BYTES_MAX / sizeof(struct gossip_cached));
	gossip_cache_deinit(&c);
	assert_int_equal(0, c.bytes);
	assert_int_equal(0, c.by_id.n);
}

int main(void)
{
	assert_int_equal(0, hash_init());
	return unit_run(NULL, NULL);
}
