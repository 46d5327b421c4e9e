#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "cluster/context/context.h"
#include "cluster/rpc/replies.h"
#include "types/hash.h"
#include "types/pin.h"
#include "util/container.h"

static struct peerid peer(unsigned i)
{
	const uint8_t key[32] = { (uint8_t)i };
	struct peerid id;

	peerid_from_ed25519(key, &id);
	return id;
}

static void add(struct cluster_replies *r, unsigned i, enum status status, const char *error)
{
	struct rpc_pin_info info = { .status = status, .error = { error, strlen(error) } };
	const struct peerid id = peer(i);

	cid_of_block(CODEC_RAW, "x", 1, &info.cid);
	assert_int_equal(0, replies_add(r, &id, &info));
}

/* Peers 1 to 5 are members; 1 is this peer. */
static struct cluster_replies *begin(void)
{
	struct peerid peers[5];
	struct cluster_replies *r;

	for (unsigned i = 0; i < ARRAY_LEN(peers); i++)
		peers[i] = peer(i + 1);
	assert_int_equal(0, replies_new(peers, ARRAY_LEN(peers), &peers[0], true, "/tmp", &r));
	return r;
}

static void only_the_holders_of_a_pin_determine_its_status(void **state)
{
	struct cluster_replies *r = begin();
	struct peerid holders[] = { peer(1), peer(2), peer(3) };
	struct pin pin = { .replication_min = 1,
			   .replication_max = 3,
			   .allocations = holders,
			   .n_allocations = 3 };
	struct replies_holders others;

	cid_of_block(CODEC_RAW, "x", 1, &pin.cid);
	add(r, 2, STATUS_PINNED, "");
	add(r, 4, STATUS_PIN_ERROR, "no space");
	replies_sort(r);
	assert_true(cluster_replies_complete(r));
	replies_of_holders(&(struct cluster){ 0 }, r, &pin, false, &others);
	assert_int_equal(1u << STATUS_PINNED | 1u << STATUS_UNDEFINED, others.statuses);
	assert_int_equal(0, others.failed.error.n);
	pin.replication_min = pin.replication_max = -1;
	replies_of_holders(&(struct cluster){ 0 }, r, &pin, false, &others);
	assert_int_equal(1u << STATUS_PINNED | 1u << STATUS_PIN_ERROR | 1u << STATUS_UNDEFINED,
			 others.statuses);
	assert_int_equal(8, others.failed.error.n);
	assert_memory_equal("no space", others.failed.error.p, 8);
	cluster_replies_free(r);
}

static void a_member_that_did_not_reply_is_a_cluster_error(void **state)
{
	struct cluster_replies *r = begin();
	struct pin pin = { .replication_min = -1, .replication_max = -1 };
	const struct peerid away = peer(2), stranger = peer(3);
	struct replies_holders others;

	cid_of_block(CODEC_RAW, "x", 1, &pin.cid);
	add(r, 4, STATUS_PINNED, "");
	add(r, 5, STATUS_PINNED, "");
	replies_fail(r, &away, "not connected");
	replies_drop(r, &stranger);
	replies_sort(r);
	assert_false(cluster_replies_complete(r));
	replies_of_holders(&(struct cluster){ 0 }, r, &pin, false, &others);
	assert_int_equal(1u << STATUS_PINNED | 1u << STATUS_CLUSTER_ERROR, others.statuses);
	assert_int_equal(13, others.failed.error.n);
	assert_memory_equal("not connected", others.failed.error.p, 13);
	assert_true(peerid_equal(&away, &others.failed.peer));
	cluster_replies_free(r);
}

/* A holder adds an error to `pinned` while its Kubo is unavailable. */
static void the_reason_of_a_failure_is_that_of_the_peer_that_failed(void **state)
{
	struct cluster_replies *r = begin();
	struct pin pin = { .replication_min = -1, .replication_max = -1 };
	const struct peerid away = peer(3);
	struct replies_holders others;

	cid_of_block(CODEC_RAW, "x", 1, &pin.cid);
	add(r, 2, STATUS_PINNED, "Kubo is unavailable");
	replies_fail(r, &away, "not connected");
	add(r, 4, STATUS_PIN_QUEUED, "waiting for Kubo");
	add(r, 5, STATUS_PIN_ERROR, "not found");
	replies_sort(r);
	replies_of_holders(&(struct cluster){ 0 }, r, &pin, false, &others);
	assert_int_equal(9, others.failed.error.n);
	assert_memory_equal("not found", others.failed.error.p, 9);
	cluster_replies_free(r);
}

static void an_omitted_copy_is_presumed_only_after_a_spot_check(void **state)
{
	struct cluster_replies *r = begin();
	struct pin pin = { .replication_min = -1, .replication_max = -1 };
	const struct peerid sound = peer(2), behind = peer(3), cut_off = peer(4);
	struct replies_holders others;

	cid_of_block(CODEC_RAW, "x", 1, &pin.cid);
	replies_set_facts(r, &sound, &(struct holder_facts){ 0 });
	replies_set_facts(r, &behind, &(struct holder_facts){ .lag = HOLDER_BEHIND });
	replies_set_facts(r, &cut_off, &(struct holder_facts){ 0 });
	replies_fail(r, &cut_off, "reset");
	replies_sort(r);
	replies_of_holders(&(struct cluster){ 0 }, r, &pin, false, &others);
	assert_int_equal(1, others.copies[COPY_PRESUMED]);
	assert_int_equal(1, others.copies[COPY_ABSENT]);
	assert_int_equal(2, others.copies[COPY_SILENT]);
	cluster_replies_free(r);
}

/* ---- many pins ---- */

#define PINS 5000 /* enough for a file */

static const struct peerid three[] = { { .len = 2, .bytes = "a" },
				       { .len = 2, .bytes = "b" },
				       { .len = 2, .bytes = "c" } };

static struct cid cid_of(uint32_t i)
{
	uint8_t bytes[36] = { 1, 0x55, 0x12, 0x20 };
	struct cid cid;

	memcpy(bytes + 4, &i, sizeof(i));
	assert_int_equal(0, cid_from_bytes(bytes, sizeof(bytes), &cid, NULL));
	return cid;
}

static struct cluster_replies *replies_of_all(bool cids)
{
	struct cluster_replies *r;

	assert_int_equal(0, replies_new(three, 3, &three[0], cids, "/tmp", &r));
	for (uint32_t i = 0; i < PINS; i++)
		for (unsigned p = 1; p < 3; p++) {
			struct rpc_pin_info info = { .cid = cid_of(i),
						     .status = STATUS_PINNED,
						     .attempts = i * 3 + p };

			assert_int_equal(0, replies_add(r, &three[p], &info));
		}
	replies_sort(r);
	return r;
}

static void each_pin_has_the_replies_of_all_peers(void **state)
{
	const struct rpc_pin_info own = { .peer = three[0], .status = STATUS_REMOTE };
	struct cluster_replies *r = replies_of_all(false);

	for (uint32_t i = 0; i < PINS; i++) {
		struct cid cid = cid_of(i);
		struct rpc_pin_info info;
		unsigned seen = 0;
		size_t at = 0;

		while (replies_next(r, &cid, &own, &at, &info)) {
			unsigned p = info.peer.bytes[0] - 'a';

			assert_int_equal(p ? i * 3 + p : 0, info.attempts);
			seen |= 1u << p;
		}
		assert_int_equal(7, seen);
	}
	cluster_replies_free(r);
}

static void replies_about_pins_not_read_yet_can_be_listed(void **state)
{
	struct cluster_replies *r = replies_of_all(true);
	struct rpc_pin_info info;
	unsigned left = 0;
	struct cid cid;

	for (uint32_t i = 0; i < PINS; i += 2) {
		size_t at = 0;

		cid = cid_of(i);
		while (replies_next(r, &cid, NULL, &at, &info))
			continue;
	}
	for (size_t row = 0; cluster_replies_next(r, &row, &cid) == 0; left++) {
		size_t at = 0;

		while (replies_next(r, &cid, NULL, &at, &info))
			assert_int_equal(3, info.attempts % 6 / 3 * 3);
	}
	assert_int_equal(PINS / 2, left);
	cluster_replies_free(r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_holders_of_a_pin_determine_its_status),
		cmocka_unit_test(a_member_that_did_not_reply_is_a_cluster_error),
		cmocka_unit_test(the_reason_of_a_failure_is_that_of_the_peer_that_failed),
		cmocka_unit_test(an_omitted_copy_is_presumed_only_after_a_spot_check),
		cmocka_unit_test(each_pin_has_the_replies_of_all_peers),
		cmocka_unit_test(replies_about_pins_not_read_yet_can_be_listed),
	};

	hash_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
