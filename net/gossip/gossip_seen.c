#include "net/gossip/gossip_seen.h"

#include <string.h>

_Static_assert(GOSSIP_ID_BYTES <= CID_BYTES_MAX, "an id is stored like a CID");

void gossip_seen_init(struct gossip_seen *seen, uint64_t now_ms)
{
	cid_set_init(&seen->newer);
	cid_set_init(&seen->older);
	seen->since_ms = now_ms;
}

void gossip_seen_deinit(struct gossip_seen *seen)
{
	cid_set_deinit(&seen->newer);
	cid_set_deinit(&seen->older);
}

static void drop_older(struct gossip_seen *seen, uint64_t now_ms)
{
	cid_set_deinit(&seen->older);
	seen->older = seen->newer;
	cid_set_init(&seen->newer);
	seen->since_ms = now_ms;
}

static struct cid key_of(const struct gossip_id *id)
{
	struct cid key = { .len = GOSSIP_ID_BYTES };

	memcpy(key.bytes, id->bytes, GOSSIP_ID_BYTES);
	return key;
}

bool gossip_seen_has(const struct gossip_seen *seen, const struct gossip_id *id)
{
	const struct cid key = key_of(id);

	return cid_set_has(&seen->newer, &key) || cid_set_has(&seen->older, &key);
}

void gossip_seen_add(struct gossip_seen *seen, const struct gossip_id *id, uint64_t now_ms)
{
	const struct cid key = key_of(id);

	if (now_ms - seen->since_ms >= GOSSIP_SEEN_MS || seen->newer.n == GOSSIP_SEEN_MAX / 2)
		drop_older(seen, now_ms);
	if (cid_set_add(&seen->newer, &key) >= 0)
		return;
	drop_older(seen, now_ms);
	cid_set_add(&seen->newer, &key);
}
