#include "cluster/safety/catch_up.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster/context/context.h"
#include "cluster/members/others.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define LOG_MS 5000

/* A peer that is closing has no engine. */
static bool read_sync(const struct cluster *cluster, struct consensus_sync *ret)
{
	return cluster->consensus && cluster_sync(cluster, ret);
}

bool catch_up_describe(const struct cluster *cluster, char out[CATCH_UP_TEXT_MAX])
{
	struct consensus_sync sync;

	if (!read_sync(cluster, &sync) || sync.coming < CATCH_UP_BLOCKS_MIN)
		return false;
	snprintf(out, CATCH_UP_TEXT_MAX,
		 "catching up with the other peers: up to about %" PRIu64
		 " blocks of the history are left, and %" PRIu64 " were merged since the start",
		 sync.coming, sync.merged);
	return true;
}

void catch_up_log(const struct cluster *cluster, uint64_t *logged_ms)
{
	const uint64_t now_ms = uv_now(cluster->opt.loop);
	char text[CATCH_UP_TEXT_MAX];
	struct consensus_sync sync;

	if (catch_up_describe(cluster, text)) {
		if (*logged_ms != 0 && now_ms - *logged_ms < LOG_MS)
			return;
		log_info("%s", text);
		*logged_ms = now_ms;
	} else if (*logged_ms != 0 && read_sync(cluster, &sync) && sync.coming == 0) {
		if (sync.wanted == 0)
			log_info("caught up with the other peers");
		*logged_ms = 0;
	}
}
