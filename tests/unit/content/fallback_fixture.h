/*
 * Puts numbered versions of a folder into a store, each with the state of its copy, and asks for
 * the fallback of the user Alice. Include after cmocka.h.
 */
#pragma once

#include <errno.h>

#include "content/fallback.h"
#include "store/holes.h"
#include "tests/unit/store/records_fixture.h"

#define ALICE actor_of(ACTOR_EDIT, 4)
#define BOB actor_of(ACTOR_EDIT, 8)

#define PRESENT HISTORY_PRESENT
#define EARLIER HISTORY_EARLIER
#define LAST HISTORY_LAST_VERSION

enum copy {
	NONE,
	PROBABLE,
	WHOLE,
	REMOTE,
	AWAITED,
	USABLE,
};

struct version {
	enum history_state state;
	enum copy copy;
	const char *holes;   /* one letter for each hole of a partial copy */
	uint64_t alice, bob; /* the numbers of their last edits, or 0 */
	const char *name;    /* The default is "photos". */
	int64_t stored;      /* The default is the number of the version. */
	int64_t borrowed;
	unsigned update; /* the number of the version in pin_update, or 0 */
	bool is_removed, is_suffixed, is_foreign;
	bool was_whole; /* The partial copy was whole before it got its holes. */
};

static inline void put_holes(struct store_txn *t, const struct cid *cid,
			     const struct version *version)
{
	const struct partial_copy copy = { .cid = *cid,
					   .n_holes = strlen(version->holes),
					   .has_root = true,
					   .was_whole = version->was_whole,
					   .is_surveyed = true };
	struct buf list = BUF_INIT(0);
	struct cid block;

	for (const char *letter = version->holes; *letter; letter++) {
		block = fix_cid((unsigned)*letter);
		assert_int_equal(0, holes_append(&list, &(struct hole){ .cid = block.bytes,
									.cid_len = block.len,
									.path = "" }));
	}
	assert_int_equal(0, holes_put(t, &copy, &list, &(struct buf){ 0 }));
	assert_int_equal(0, checks_put(t, cid, &(struct check_record){ .is_doubted = true }));
	for (const char *letter = version->holes; version->copy == USABLE && *letter; letter++) {
		block = fix_cid((unsigned)*letter);
		assert_int_equal(
		    0, holes_set_facts(t, &block, &(struct hole_facts){ .is_lost = true }));
	}
	assert_int_equal(version->copy == USABLE, holes_review(t, cid));
	buf_deinit(&list);
}

static inline void make_pin(unsigned number, const struct version *version, struct pin *ret)
{
	const struct stamp alice = { version->alice, ALICE }, bob = { version->bob, BOB };
	const enum version_end end = version->is_removed ? VERSION_REMOVED : VERSION_REPLACED;
	const char *name = version->name ? version->name : "photos";
	struct version_vector vector = { 0 };
	struct version_info info;

	fix_make(PIN(number, name, .is_foreign = version->is_foreign,
		     .end = version->state == PRESENT ? VERSION_PRESENT : end),
		 ret);
	if (version->update)
		ret->pin_update = fix_cid(version->update);
	version_info_read(ret, &info);
	info.stored = ret->timestamp = version->stored ? version->stored : number;
	info.borrowed = version->name ? info.stored : version->borrowed;
	info.suffixed = version->is_suffixed;
	assert_int_equal(0, version_info_write(ret, &info));
	if (!version->alice && !version->bob)
		return;
	assert_int_equal(0, version_vector_restore(&vector, &ret->cid, name,
						   version->alice ? alice : bob, "laptop"));
	if (version->bob)
		assert_int_equal(0, version_vector_see(&vector, bob, "desktop"));
	assert_int_equal(0, version_vector_write(ret, &vector));
	version_vector_deinit(&vector);
}

static inline void put_version(struct store_fix *f, unsigned number, struct version version)
{
	struct status_row status = { .status = STATUS_PIN_ERROR,
				     .was_pinned = version.copy == PROBABLE };
	struct store_txn *t = store_fix_write(f);
	struct pin pin;

	if (version.copy == WHOLE || version.copy == REMOTE)
		status.status = version.copy == WHOLE ? STATUS_PINNED : STATUS_REMOTE;
	make_pin(number, &version, &pin);
	assert_int_equal(0, status_put(t, store_fix_set(t, &pin, RANK_LATE), &status));
	if (version.holes)
		put_holes(t, &pin.cid, &version);
	if (version.state == LAST)
		store_fix_unset(t, &pin.cid);
	assert_int_equal(0, store_commit(t));
	pin_deinit(&pin);
}

#define put(f, number, ...) put_version(f, number, (struct version){ __VA_ARGS__ })

static inline int last_edit_of_alice(void *arg, const struct version_vector *vector, uint64_t *ret)
{
	const struct seen_actor *seen = version_vector_find(vector, ALICE);

	*ret = seen ? seen->last.number : 0;
	return 0;
}

/* Returns the number of Alice's fallback, or 0. */
static inline unsigned fallback_of(struct store_fix *f, unsigned present)
{
	static const struct history_viewer alice = { .last_edit = last_edit_of_alice };
	const struct cid cid = fix_cid(present);
	struct store_txn *t = store_fix_read(f);
	struct substitute found;
	const int r = fallback_find(t, &cid, &alice, &found);

	store_read_end(t);
	assert_true(r == 0 || r == -ENOENT);
	return r == 0 ? fix_number(&found.cid) : 0;
}
