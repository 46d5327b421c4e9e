#include "cluster/safety/new_pins.h"

#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/others.h"
#include "cluster/safety/catch_up.h"
#include "cluster/safety/removal_limit.h"
#include "types/pin_json.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

/* A text in JSON has no unescaped quotes, so only the members of the line itself match. */
#define ADDITION ",\"before\":null,\"after\":"

void new_pins_note(struct cluster *cluster, uint64_t n)
{
	removal_limit_note_new_pins(cluster->removal_limit, n);
	removal_limit_note_new_pins(cluster->removals_by_others, n);
}

/* Returns whether the change from @line to @end adds a pin that a user has made since @since_s. */
static bool adds_new_pin(const char *line, const char *end, int64_t since_s)
{
	const char *text = memmem(line, (size_t)(end - line), ADDITION, strlen(ADDITION));
	struct version_info version;
	struct pin pin;
	bool is_new;

	if (!text)
		return false;
	text += strlen(ADDITION);
	pin_init(&pin);
	is_new =
	    pin_json_decode_canonical(text, (size_t)(end - text), &pin) && pin.timestamp >= since_s;
	if (is_new) {
		version_info_read(&pin, &version);
		is_new = !version_is_of_files(&version);
	}
	pin_deinit(&pin);
	return is_new;
}

/* Returns whether the latest merge is a part of a catch-up, which lasts until its last block. */
static bool is_backlog(struct cluster *cluster)
{
	struct consensus_sync sync;
	bool is_behind;

	if (!cluster->consensus || !cluster_sync(cluster, &sync))
		return false;
	is_behind = cluster->merges_backlog || sync.coming >= CATCH_UP_BLOCKS_MIN;
	cluster->merges_backlog = is_behind && sync.coming > 0;
	return is_behind;
}

void new_pins_note_merged(struct cluster *cluster, const struct buf *lines)
{
	const char *line = (const char *)lines->data, *end = line + lines->len, *next;
	const int64_t since_s = clock_now_s() - NEW_PINS_AGE_S;
	uint64_t n = 0;

	if (is_backlog(cluster))
		return;
	for (; line < end && (next = memchr(line, '\n', (size_t)(end - line))); line = next + 1)
		n += adds_new_pin(line, next, since_s);
	new_pins_note(cluster, n);
}
