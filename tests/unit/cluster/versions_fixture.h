/* Versions of files/, and the records of checks, for the tests with tracker_fixture.h. */
#pragma once

#include "ipfs/kubo_damage.h"
#include "tests/unit/tracker/tracker_fixture.h"
#include "types/versions/version_info.h"

static inline struct cid cid_of(unsigned i)
{
	struct cid cid;

	store_fix_cid(i, &cid);
	return cid;
}

/* Also empties the list of damaged blocks, which belongs to the process. */
static inline int versions_setup(void **state)
{
	memset(kubo_damage_list(), 0, sizeof(struct kubo_damage_list));
	return fix_setup(state);
}

#define VERSIONS_TEST(name) TEST_OF(name, struct fix, f, versions_setup, fix_teardown)

/* Sets f->pin to the version @i of the folder "photos". A higher @i is a later version. */
static inline void fix_version(struct fix *f, unsigned i, bool is_present)
{
	const struct version_info info = { .author = f->other,
					   .stored = 1700000000 + 100 * i,
					   .end = is_present ? VERSION_PRESENT : VERSION_REPLACED,
					   .replaced = is_present ? 0 : 1700000050 + 100 * i };

	fix_pin(f, i)->name = (struct pin_text){ "photos", strlen("photos") };
	assert_int_equal(0, version_info_write(&f->pin, &info));
}

static inline uint64_t fix_put_version(struct fix *f, unsigned i, bool is_present)
{
	fix_version(f, i, is_present);
	return fix_put(f);
}

static inline struct check_record fix_record(struct fix *f, unsigned i)
{
	struct store_txn *txn = store_fix_read(&f->s);
	const struct cid cid = cid_of(i);
	struct check_record record;

	checks_get(txn, &cid, &record);
	store_read_end(txn);
	return record;
}

static inline void fix_damage(struct fix *f, unsigned i, enum kubo_fake_health health)
{
	const struct cid cid = cid_of(i);

	kubo_fake_damage(f->kubo, &cid, health);
	if (health == KUBO_FAKE_INTACT)
		kubo_damage_forget(&cid);
}

static inline unsigned fix_number_of(const struct cid *cid)
{
	unsigned i = 1;

	for (struct cid other = cid_of(i); !cid_equal(&other, cid); other = cid_of(i))
		assert_true(++i < 100);
	return i;
}

/* Asserts which checks Kubo has seen after its first @skipped walks. "3 2-3" means that 3 was read
 * in full, and then 2 against the base 3. */
static inline void assert_checks(struct fix *f, unsigned skipped, const char *expected)
{
	struct buf text = BUF_INIT(0);
	const struct kubo_fake_walk *walk;

	for (unsigned i = skipped; (walk = kubo_fake_walk(f->kubo, i)); i++) {
		if (walk->purpose == KUBO_WALK_FIND)
			continue;
		buf_printf(&text, "%s%u", text.len > 0 ? " " : "", fix_number_of(&walk->root));
		if (cid_defined(&walk->base))
			buf_printf(&text, "-%u", fix_number_of(&walk->base));
	}
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(expected, (const char *)text.data);
	buf_deinit(&text);
}

static inline unsigned fix_walks(const struct fix *f)
{
	return kubo_fake_calls(f->kubo, KUBO_FAKE_FETCH) +
	       kubo_fake_calls(f->kubo, KUBO_FAKE_CHECK);
}

/* Starts the tracker with the versions 1 to 3, of which the last is present. Sets @serials[1] to
 * @serials[3]. */
static inline void fix_run_with_versions(struct fix *f, uint64_t serials[4])
{
	fix_run(f);
	for (unsigned i = 1; i <= 3; i++)
		serials[i] = fix_put_version(f, i, i == 3);
	fix_settle(f, 0);
	fix_after(f, 1);
}
