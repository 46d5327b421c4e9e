#include "types/peer_texts.h"

#define PROBES 8 /* possible slots per ID */

const char *peer_texts_get(struct peer_texts *texts, const struct peerid *id, size_t *ret_len)
{
	/* An ID ends with a part of a key or hash, which is as good as random. */
	size_t at = id->len ? id->bytes[id->len - 1] : 0;
	struct peer_text *entry;

	for (size_t i = 0; i < PROBES; i++) {
		entry = &texts->kept[(at + i) % PEER_TEXTS];
		if (entry->len == 0 || peerid_equal(&entry->id, id))
			break;
	}
	if (!peerid_equal(&entry->id, id)) {
		entry->id = *id;
		entry->len = (uint8_t)peerid_format(id, entry->text);
	}
	*ret_len = entry->len;
	return entry->text;
}
