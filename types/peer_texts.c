#include "types/peer_texts.h"

#include <string.h>

#define PROBES 8 /* possible slots per ID */

const char *peer_texts_get(struct peer_texts *texts, const struct peerid *id, size_t *ret_len)
{
	/* An ID ends with a part of a key or hash, which is as good as random. */
	size_t at = id->len ? id->bytes[id->len - 1] : 0;
	struct peer_text *entry;

	for (size_t i = 0; i < PROBES; i++) {
		entry = &texts->kept[(at + i) % PEER_TEXTS];
		if (entry->len == 0)
			break;
		if (entry->id.len == id->len && memcmp(entry->id.bytes, id->bytes, id->len) == 0) {
			*ret_len = entry->len;
			return entry->text;
		}
	}
	entry->id = *id;
	entry->len = (uint8_t)peerid_format(id, entry->text);
	*ret_len = entry->len;
	return entry->text;
}

int peer_ids_parse(struct peer_ids *ids, const char *text, size_t n, struct peerid *ret)
{
	struct peer_text *entry;
	size_t at;
	int r;

	if (!ids || n < 2 || n > sizeof(entry->text))
		return peerid_parse(text, n, ret, NULL);
	at = 59 * (size_t)text[n - 2] + (size_t)text[n - 1];
	for (size_t i = 0; i < PROBES; i++) {
		entry = &ids->kept[(at + i) % PEER_TEXTS];
		if (entry->len == 0)
			break;
		if (entry->len == n && memcmp(entry->text, text, n) == 0) {
			*ret = entry->id;
			return 0;
		}
	}
	r = peerid_parse(text, n, ret, NULL);
	if (r < 0)
		return r;
	entry->id = *ret;
	entry->len = (uint8_t)n;
	memcpy(entry->text, text, n);
	return 0;
}
