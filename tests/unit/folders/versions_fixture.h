/* Versions of files/ on the peer of change_fixture.h. Include after cmocka.h. */
#pragma once

#include "cluster/context/request.h"
#include "folders/internal.h"
#include "folders/versions/new_version.h"
#include "folders/versions/retention.h"
#include "folders/versions/sweep.h"
#include "folders/versions/versions.h"
#include "tests/unit/cluster/change_fixture.h"

#define HOUR RETENTION_HOUR_S
#define WEEK (7 * RETENTION_DAY_S)
#define NOON (20440 * RETENTION_DAY_S + 12 * HOUR)
#define NONE 0 /* in place of the number of a version */

static _Atomic int64_t now_s;
static struct folders *folders; /* the layer above fix.cluster; it has no tree */

static inline int64_t simulated_time(void)
{
	return now_s * NS_PER_S;
}

/* The peer is alone, and pins are for all peers. */
static inline int versions_setup(void **state)
{
	struct fix *f;

	setup(state);
	f = *state;
	f->config.replication_factor_min = f->config.replication_factor_max = -1;
	now_s = NOON + 60;
	clock_fake(simulated_time);
	return 0;
}

static inline int versions_teardown(void **state)
{
	teardown(state);
	folders_free(folders);
	folders = NULL;
	return 0;
}

/* Creates and starts peer 1 with folders/. */
static inline void open_peer(struct fix *f)
{
	struct err e = { 0 };

	open_cluster(f);
	if (folders_new(&(struct folders_options){ .cluster = f->cluster, .versions_days = 7 },
			&folders, &e) < 0)
		fail_msg("%s", e.msg);
}

#define VERSIONS_TEST(name) TEST_OF(name, struct fix, f, versions_setup, versions_teardown)

/* A CID of the kind that files/ writes. */
static inline struct cid version_cid(unsigned version)
{
	struct cid cid = { .len = 0 };

	if (version != NONE)
		cid_of_block(CODEC_DAG_PB, &version, sizeof(version), &cid);
	return cid;
}

/* Stores a version of @name as files/ does. NONE as @version removes the name. */
static inline void edit(struct fix *f, const char *name, unsigned base, unsigned version)
{
	const struct version_change change = { .name = name,
					       .cid = version_cid(version),
					       .base = version_cid(base),
					       .replaces = base != NONE,
					       .base_is_safe = true,
					       .size = version == NONE ? 0 : 1000 };

	assert_int_equal(0, run(f, new_version_of_change(folders, &change)));
}

/* A request that pins as another program does. The caller may set more. */
static inline struct cluster_request *foreign_pin(const char *name, unsigned version)
{
	struct cluster_request *rq = change_of(version, false);
	struct pin *pin = &rq->items[0].pin;

	pin->cid = version_cid(version);
	pin->name = (struct pin_text){ name, strlen(name) };
	return rq;
}

/* Writes a pin to the store, as if another member had made it. */
static inline void put_directly(struct fix *f, const struct pin *pin)
{
	struct store_txn *t = store_fix_write(&f->store);

	store_fix_set(t, pin, 0);
	assert_int_equal(0, store_commit(t));
}

struct version {
	bool exists;
	struct version_info info;
	struct pin pin; /* without its texts and lists */
	char name[32];
};

static inline struct version version(struct fix *f, unsigned number)
{
	struct store_txn *t = store_fix_read(&f->store);
	const struct cid cid = version_cid(number);
	struct version found = { 0 };
	struct pin pin;

	pin_init(&pin);
	found.exists = pinset_read(t, &cid, &pin, NULL) == 0;
	if (found.exists) {
		version_info_read(&pin, &found.info);
		found.pin = pin;
		snprintf(found.name, sizeof(found.name), "%.*s", (int)pin.name.n,
			 pin.name.n > 0 ? pin.name.p : "");
	}
	pin_deinit(&pin);
	store_read_end(t);
	return found;
}

static inline void expect_present(struct fix *f, unsigned number, const char *name)
{
	const struct version v = version(f, number);

	assert_true(v.exists);
	assert_int_equal(VERSION_PRESENT, v.info.end);
	assert_int_equal(PIN_TIME_UNSET, v.pin.expire_at);
	assert_string_equal(name, v.name);
}

/* Returns the expiry of a version that is replaced now, and stays for @period_s. */
static inline int64_t rounded_end(int64_t period_s)
{
	return (now_s + 599) / 600 * 600 + period_s;
}

static inline void expect_earlier(struct fix *f, unsigned number, enum version_end end,
				  int64_t expire_at)
{
	const struct version v = version(f, number);

	assert_true(v.exists);
	assert_int_equal(end, v.info.end);
	assert_int_equal(expire_at, v.pin.expire_at);
}
