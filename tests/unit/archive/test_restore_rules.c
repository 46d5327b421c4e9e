#include "archive/peer/restore_rules.h"

#include "tests/lib/unit.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/rfc3339.h"

#define DAY_S ((int64_t)86400)
#define SAVED ((int64_t)1800000000) /* 2027-01-15T08:00:00Z */

static const struct restore_times month_later = { SAVED, SAVED + 30 * DAY_S, 7 * DAY_S };

/* Two present versions of the folder "photos" by this peer. The rival is the newer one. */
struct versions {
	struct pin saved, rival;
	struct peerid self, stranger;
};

static void make_version(struct pin *pin, const struct peerid *author, int64_t time)
{
	pin_reset(pin);
	cid_of_block(CODEC_DAG_PB, &time, sizeof(time), &pin->cid);
	pin->name = (struct pin_text){ "photos", 6 };
	pin->timestamp = time;
	assert_int_equal(
	    version_info_write(pin, &(struct version_info){ .author = *author, .stored = time }),
	    0);
}

static void parse_peer(const char *text, struct peerid *ret)
{
	assert_int_equal(peerid_parse(text, strlen(text), ret, NULL), 0);
}

static void versions_init(struct versions *v)
{
	parse_peer("QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc", &v->self);
	parse_peer("QmUZ13osndQ5uL4tPWHXe3iBgBgq9gfewcBMSCAuMBsDJ6", &v->stranger);
	pin_init(&v->saved);
	pin_init(&v->rival);
	make_version(&v->saved, &v->self, SAVED);
	make_version(&v->rival, &v->self, SAVED + DAY_S);
}

static void versions_deinit(struct versions *v)
{
	pin_deinit(&v->saved);
	pin_deinit(&v->rival);
}

#define VERSIONS_TEST(name) TEST_ON(name, struct versions, v, versions_init(v), versions_deinit(v))

static struct version_info info_of(const struct pin *pin)
{
	struct version_info info;

	version_info_read(pin, &info);
	return info;
}

/* Makes @pin an earlier version a day before the snapshot, with a period of a week. */
static void supersede(struct pin *pin, bool is_postponed)
{
	struct version_info info = info_of(pin);

	info.end = VERSION_REPLACED;
	info.replaced = SAVED - DAY_S;
	info.pending_s = is_postponed ? 7 * DAY_S : 0;
	info.dated = is_postponed ? 0 : info.replaced;
	pin->expire_at = is_postponed ? PIN_TIME_UNSET : SAVED + 6 * DAY_S;
	assert_int_equal(version_info_write(pin, &info), 0);
}

/* Stamps @pin with one edit for each letter of @actors. */
static void stamp(struct pin *pin, const char *actors)
{
	struct version_vector vector = { .n_seen = 0 };

	for (size_t i = 0; actors[i]; i++) {
		const struct stamp edit = { .number = 10 + i,
					    .actor = 4 * (uint64_t)actors[i] + ACTOR_EDIT };

		assert_int_equal(version_vector_see(&vector, edit, "host"), 0);
		vector.named = vector.root.born = vector.root.changed = edit;
	}
	memcpy(vector.name, pin->name.p, pin->name.n);
	cid_copy(&vector.cid, &pin->cid);
	assert_int_equal(version_vector_write(pin, &vector), 0);
	assert_int_equal(version_vector_read(pin, &vector), 1);
	version_vector_deinit(&vector);
}

static int compare(struct versions *v, const char *saved, const char *rival)
{
	stamp(&v->saved, saved);
	stamp(&v->rival, rival);
	return restore_compare(&v->saved, &v->rival, &v->self);
}

VERSIONS_TEST(an_earlier_version_gets_the_time_that_it_had_left)
{
	supersede(&v->saved, false);
	assert_int_equal(restore_renew(&v->saved, &month_later, false), 1);
	assert_int_equal(v->saved.expire_at, month_later.now + 6 * DAY_S);
	assert_int_equal(info_of(&v->saved).dated, month_later.now - DAY_S);
	assert_int_equal(info_of(&v->saved).replaced, SAVED - DAY_S);
}

VERSIONS_TEST(a_postponed_period_stays_postponed)
{
	supersede(&v->saved, true);
	assert_int_equal(restore_renew(&v->saved, &month_later, false), 1);
	assert_int_equal(v->saved.expire_at, PIN_TIME_UNSET);
	assert_int_equal(info_of(&v->saved).pending_s, 7 * DAY_S);
}

VERSIONS_TEST(a_renewed_expiry_is_in_the_future_and_can_be_written)
{
	supersede(&v->saved, false);
	v->saved.expire_at = SAVED - 1;
	assert_int_equal(restore_renew(&v->saved, &month_later, false), 1);
	assert_int_equal(v->saved.expire_at, month_later.now + RESTORE_VERSION_MIN_S);
	v->saved.expire_at = RFC3339_MAX - 1;
	assert_int_equal(restore_renew(&v->saved, &month_later, false), 1);
	assert_int_equal(v->saved.expire_at, RFC3339_MAX);
}

VERSIONS_TEST(a_snapshot_from_the_future_shortens_no_period)
{
	supersede(&v->saved, false);
	assert_int_equal(
	    restore_renew(&v->saved, &(struct restore_times){ SAVED, SAVED - DAY_S }, false), 1);
	assert_int_equal(v->saved.expire_at, SAVED + 6 * DAY_S);
}

VERSIONS_TEST(another_expired_pin_returns_only_if_it_is_chosen)
{
	v->saved.expire_at = month_later.now + 1;
	assert_int_equal(restore_renew(&v->saved, &month_later, true), 1);
	assert_int_equal(v->saved.expire_at, month_later.now + 1);
	v->saved.expire_at = month_later.now;
	assert_int_equal(restore_renew(&v->saved, &month_later, false), 0);
	assert_int_equal(restore_renew(&v->saved, &month_later, true), 1);
	assert_int_equal(v->saved.expire_at, PIN_TIME_UNSET);
}

VERSIONS_TEST(a_stored_version_is_prolonged_only_if_it_expires_soon)
{
	assert_false(restore_prolong(&v->saved, &month_later));
	supersede(&v->saved, false);
	assert_true(restore_prolong(&v->saved, &month_later));
	assert_int_equal(v->saved.expire_at, month_later.now + 7 * DAY_S);
	assert_false(restore_prolong(&v->saved, &month_later));
}

VERSIONS_TEST(only_a_present_version_replaces_an_earlier_one)
{
	assert_false(restore_may_revive(&v->saved, &v->rival));
	supersede(&v->rival, false);
	assert_true(restore_may_revive(&v->saved, &v->rival));
	supersede(&v->saved, false);
	assert_false(restore_may_revive(&v->saved, &v->rival));
}

VERSIONS_TEST(a_version_returns_as_an_earlier_one_only_if_its_edits_are_present)
{
	assert_int_equal(compare(v, "a", "ab"), RESTORE_AS_EARLIER);
	assert_int_equal(compare(v, "ab", "a"), RESTORE_AS_SAVED);
	assert_int_equal(compare(v, "ab", "ac"), RESTORE_AS_SAVED);
	assert_int_equal(compare(v, "a", "b"), RESTORE_BESIDE);
	v->rival.name = (struct pin_text){ "renamed", 7 };
	assert_int_equal(compare(v, "a", "ab"), RESTORE_AS_EARLIER);
	assert_int_equal(compare(v, "a", "b"), RESTORE_AS_SAVED);
}

VERSIONS_TEST(without_stamps_the_authors_and_the_times_decide)
{
	assert_int_equal(restore_compare(&v->saved, &v->rival, &v->self), RESTORE_AS_EARLIER);
	make_version(&v->saved, &v->self, SAVED + 2 * DAY_S);
	assert_int_equal(restore_compare(&v->saved, &v->rival, &v->self), RESTORE_AS_SAVED);
	make_version(&v->saved, &v->stranger, SAVED);
	assert_int_equal(restore_compare(&v->saved, &v->rival, &v->self), RESTORE_BESIDE);
}

VERSIONS_TEST(a_version_beside_another_folder_is_older_and_does_not_expire)
{
	assert_int_equal(restore_reshape(&v->saved, RESTORE_BESIDE, SAVED - 5, &month_later), 0);
	assert_true(info_of(&v->saved).suffixed && v->saved.timestamp < SAVED - 5);
	assert_false(version_pin_is_earlier(&v->saved));
}

VERSIONS_TEST(a_displaced_version_gets_the_whole_period_and_a_quoted_command)
{
	const struct pin_text name = { "a/b $c", 6 };
	struct buf out = BUF_INIT(0);

	v->saved.name = name;
	assert_int_equal(restore_command(&v->saved, &name, "/mnt", &out), 0);
	assert_int_equal(restore_reshape(&v->saved, RESTORE_AS_EARLIER, 0, &month_later), 0);
	assert_int_equal(info_of(&v->saved).pending_s, 7 * DAY_S);
	assert_int_equal(restore_command(&v->saved, &name, "/mnt", &out), 1);
	assert_non_null(strstr((const char *)out.data,
			       " && rm -rf '/mnt/files/a%2Fb $c' && mv -T "
			       "'/mnt/files/a%2Fb $c~versions/2027-01-15T08-00-00Z~"));
	buf_deinit(&out);
}
