#include "cluster/safety/catch_up.h"

#include "cluster/context/context.h"
#include "cluster/members/others.h"
#include "types/problem_text.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define LOG_MS 5000

/* A peer that is closing has no engine. */
static bool read_sync(const struct cluster *cluster, struct consensus_sync *ret)
{
	return cluster->consensus && cluster_sync(cluster, ret);
}

bool catch_up_report(const struct cluster *cluster, enum problem_kind kind,
		     struct problems *problems)
{
	struct consensus_sync sync;

	if (!read_sync(cluster, &sync) || sync.coming < CATCH_UP_BLOCKS_MIN)
		return false;
	problems_add(problems, kind, fact_number("blocks_left", sync.coming),
		     fact_number("blocks_merged", sync.merged));
	return true;
}

void catch_up_log(const struct cluster *cluster, uint64_t *logged_ms)
{
	const uint64_t now_ms = uv_now(cluster->opt.loop);
	struct problems progress = { .n = 0 };
	struct err text;
	struct consensus_sync sync;

	if (catch_up_report(cluster, PROBLEM_CATCHING_UP, &progress)) {
		problems_explain(&progress, 0, &text);
		problems_deinit(&progress);
		if (*logged_ms != 0 && now_ms - *logged_ms < LOG_MS)
			return;
		log_info("%s", text.msg);
		*logged_ms = now_ms;
	} else if (*logged_ms != 0 && read_sync(cluster, &sync) && sync.coming == 0) {
		if (sync.wanted == 0)
			log_info("caught up with the other peers");
		*logged_ms = 0;
	}
}
