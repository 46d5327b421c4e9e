#include "folders/versions/versions.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/members/newcomer.h"
#include "cluster/members/seen.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "cluster/safety/removal_limit.h"
#include "folders/internal.h"
#include "folders/versions/supersede.h"
#include "util/clock.h"
#include "util/container.h"

struct retention_clock versions_clock(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;
	const int64_t own_s = clock_now_s();
	struct retention_clock clock = { .days = folders->versions_days,
					 .self = cluster->opt.self };

	clock.confirmed = expiry_confirms_clock(cluster, &clock.now);
	/* Joining recognises this peer's new versions by its own clock (own_pins.h). */
	if (newcomer_withholds(cluster) && clock.now < own_s) {
		clock.now = own_s;
		clock.confirmed = false;
	}
	clock.cut_off = !clock.confirmed && expiry_is_cut_off(cluster);
	clock.run = expiry_clock_run(cluster);
	return clock;
}

/* Without stamps, a folder has the CID of `ipfs add -r`. */
bool versions_are_stamped(struct folders *folders)
{
	return folders->merge && seen_had_member(folders->cluster);
}

/* ---- removing earlier versions ---- */

struct removal {
	struct change_plan plan;
	struct cid cids[]; /* as many as plan.items_max */
};

static int add_removal(struct cluster_request *rq, const struct store_txn *txn,
		       const struct cid *cid, struct err *e)
{
	struct found version;
	int r;

	found_init(&version);
	r = found_read(txn, cid, &version, e);
	if (r == 0 && found_exists(&version) && !version_is_earlier(&version.info))
		r = err_set(e, -EBUSY, "this version has been brought back meanwhile");
	if (r == 0 && found_exists(&version)) {
		struct cluster_item *item = &rq->items[rq->n_items++];

		item->unpin = true;
		/* The mass-removal limit does not apply to the versions that files/ has made,
		 * because a folder has more than a hundred of them after a week. */
		item->unlimited = version_is_made(&version.info) ||
				  (!version.info.has_own_keys && version.info.dated > 0);
		cid_copy(&item->pin.cid, cid);
	}
	found_deinit(&version);
	return r;
}

static int removal_fill(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *txn, struct err *e)
{
	const struct removal *removal = container_of(plan, struct removal, plan);
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->items_max; i++)
		r = add_removal(rq, txn, &removal->cids[i], e);
	return r;
}

struct cluster_request *versions_removal_new(const struct cid *cids, size_t n)
{
	struct removal *removal = calloc(1, sizeof(*removal) + n * sizeof(*cids));

	if (!removal)
		return NULL;
	removal->plan = (struct change_plan){ .items_max = n, .fill = removal_fill };
	for (size_t i = 0; i < n; i++)
		cid_copy(&removal->cids[i], &cids[i]);
	return cluster_change_planned(&removal->plan);
}

/* ---- unpinning a present version ---- */

/* The state is a reading of the clock, which only the loop's thread can take. */
int versions_retain_start(void *folders, void **ret_state)
{
	struct retention_clock *clock = malloc(sizeof(*clock));

	if (!clock)
		return -ENOMEM;
	*clock = versions_clock(folders);
	*ret_state = clock;
	return 0;
}

int versions_retain_pin(const void *state, struct pin *pin)
{
	const struct retention_clock *clock = state;
	struct version_info info;
	int r;

	version_info_read(pin, &info);
	if (!version_is_made(&info) || version_is_earlier(&info))
		return 0;
	r = retention_supersede(pin, VERSION_REMOVED, NULL, clock);
	return r < 0 ? r : 1;
}

/* ---- the mass-removal limit ---- */

/* Returns 1 if @cid is a present pin that files/ did not make, and otherwise 0 or -errno. */
static int is_limited(const struct store_txn *txn, const struct cid *cid, struct err *e)
{
	struct found found;
	int r;

	found_init(&found);
	r = found_read(txn, cid, &found, e);
	if (r == 0)
		r = found_exists(&found) && !version_is_made(&found.info) &&
		    !version_is_earlier(&found.info);
	found_deinit(&found);
	return r;
}

int versions_count_removal(struct folders *folders, const struct cid *cid, struct err *e)
{
	/* Without a list of changes, the limit retains the whole pinset for its dump. The dump thus
	 * has the pin as it is now, before it gets an expiry. */
	const struct removal_limit_removals one = { .n = 1 };
	struct store_txn *txn;
	uint64_t spent;
	int limited, r = store_read(folders->cluster->opt.store, &txn);

	if (r < 0)
		return err_sys(e, r, "cannot read the pinset");
	limited = is_limited(txn, cid, e);
	if (limited == 1)
		r = removal_limit_count(folders->cluster->removal_limit, txn, &one, &spent, e);
	store_read_end(txn);
	return r < 0 ? r : limited;
}

void versions_uncount_removal(struct folders *folders)
{
	removal_limit_uncount(folders->cluster->removal_limit, 1, 0);
}

int versions_check_removal(struct folders *folders, const struct cid *cid, struct err *e)
{
	int r = removal_limit_is_reached(folders->cluster->removal_limit)
		    ? versions_count_removal(folders, cid, e)
		    : 0;

	if (r == 1) /* the burst has just ended */
		versions_uncount_removal(folders);
	return r < 0 ? r : 0;
}
