/*
 * A store that keeps records, a wall clock that the test sets, and versions that are numbered by
 * one digit. Each change is a transaction of its own. Include after cmocka.h.
 */
#pragma once

#include "store/versions/records.h"
#include "tests/lib/store_fixture.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

#define SECOND ((int64_t)1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define TEN ((int64_t)1767261600000) /* 2026-01-01T10:00:00Z */
#define NUMBERS 10

static int64_t fix_now_ms;

static inline int64_t fix_now_ns(void)
{
	return fix_now_ms * NS_PER_MS;
}

static inline void fix_reopen(struct store_fix *f, bool keeps_records)
{
	const struct store_options opt = { .folder = f->folder,
					   .map_size = 1u << 28,
					   .max_readers = 64,
					   .keeps_records = keeps_records };

	store_close(f->store);
	assert_int_equal(0, store_open(&opt, &f->mbox, &f->store, NULL));
}

static inline int fix_begin(void **state)
{
	fix_now_ms = TEN;
	clock_fake(fix_now_ns);
	store_fix_begin(state);
	fix_reopen(*state, true);
	return 0;
}

#define RECORDS_TEST(name) TEST_OF(name, struct store_fix, f, fix_begin, store_fix_end)

/* The pin of a test. The defaults are a present version that files/ has stored at TEN. */
struct fix_pin {
	unsigned number;
	const char *name;
	int64_t stored_ms;
	enum version_end end; /* An earlier version has become one now, and expires in a week. */
	bool is_foreign;      /* Another program has made the pin. */
	bool is_direct;
	unsigned made_from; /* the number of the previous version, or 0 */
	int64_t expire_at;
};

#define PIN(number_, ...) ((struct fix_pin){ .number = (number_), .name = __VA_ARGS__ })

static inline struct cid fix_cid(unsigned number)
{
	struct cid cid;

	store_fix_cid(number, &cid);
	return cid;
}

static inline unsigned fix_number(const struct cid *cid)
{
	for (unsigned i = 0; i < NUMBERS; i++) {
		const struct cid other = fix_cid(i);

		if (cid_equal(cid, &other))
			return i;
	}
	fail_msg("%s is no CID of the test", cid_text(cid).s);
	return 0;
}

/* Initialises @ret. The size of a version is 1000 times its number. */
static inline void fix_make(struct fix_pin pin, struct pin *ret)
{
	static const uint8_t key[32] = { 7 };
	struct version_info info = { .stored = (pin.stored_ms ? pin.stored_ms : TEN) / SECOND,
				     .size = (uint64_t)pin.number * 1000,
				     .end = pin.end };

	pin_init(ret);
	store_fix_pin(ret, pin.number, pin.name);
	if (pin.is_direct)
		ret->max_depth = PIN_DEPTH_DIRECT;
	if (pin.made_from)
		ret->pin_update = fix_cid(pin.made_from);
	if (pin.expire_at)
		ret->expire_at = pin.expire_at;
	if (version_is_earlier(&info)) {
		info.replaced = info.dated = fix_now_ms / SECOND;
		ret->expire_at = (fix_now_ms + 7 * DAY) / SECOND;
	}
	if (!pin.is_foreign)
		peerid_from_ed25519(key, &info.author);
	if (!pin.is_foreign || version_is_earlier(&info))
		assert_int_equal(0, version_info_write(ret, &info));
}

/* Adds or changes a pin, which then waits to be pinned. Returns its serial. */
static inline uint64_t fix_put(struct store_fix *f, struct fix_pin pin)
{
	struct store_txn *t = store_fix_write(f);
	struct pin made;
	uint64_t serial;

	fix_make(pin, &made);
	serial = store_fix_set(t, &made, 0);
	assert_int_equal(0, store_commit(t));
	pin_deinit(&made);
	return serial;
}

static inline void fix_status(struct store_fix *f, unsigned number, enum status status)
{
	const struct status_row now = { .status = status, .since_ns = fix_now_ns() };
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_write(f);
	struct pin_row row;

	assert_int_equal(0, pinset_find(t, &cid, &row));
	assert_int_equal(0, status_put(t, row.serial, &now));
	assert_int_equal(0, store_commit(t));
}

/* Adds or changes a pin, and gives it the status `pinned`. */
static inline void fix_hold(struct store_fix *f, struct fix_pin pin)
{
	fix_put(f, pin);
	fix_status(f, pin.number, STATUS_PINNED);
}

static inline void fix_remove(struct store_fix *f, unsigned number)
{
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_write(f);

	store_fix_unset(t, &cid);
	assert_int_equal(0, store_commit(t));
}
