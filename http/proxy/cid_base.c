/* CIDs in responses: in the encoding of the options --cid-base and --upgrade-cidv0-in-output, as by
 * Kubo. Source: Kubo 0.42 core/commands/cmdenv/cidbase.go. */
#include <string.h>

#include "http/proxy/proxy.h"
#include "util/base_enc.h"
#include "util/container.h"

static const struct cid_base {
	const char *name;
	char prefix;
	int (*encode)(struct buf *out, const uint8_t *data, size_t n);
} bases[] = {
	{ "base32", 'b', base32_lower_encode }, { "base32upper", 'B', base32_upper_encode },
	{ "base36", 'k', base36_encode },       { "base58btc", 'z', base58_encode },
	{ "base16", 'f', base16_encode },
};

/* The option has the name or the prefix of an encoding. NULL: it is unknown. */
static const struct cid_base *find_base(const char *text)
{
	for (size_t i = 0; i < ARRAY_LEN(bases); i++)
		if (strcmp(text, bases[i].name) == 0 || (text[0] == bases[i].prefix && !text[1]))
			return &bases[i];
	return NULL;
}

bool proxy_check_cid_base(struct http_request *rq)
{
	const char *text = http_query_given(&rq->query, "cid-base", "base32");

	if (!find_base(text))
		http_fail(rq, 500, "unsupported multibase encoding: %.100s", text);
	return !rq->response;
}

int proxy_write_cid(const struct http_request *rq, const struct cid *cid, struct buf *out)
{
	const char *given = http_query_given(&rq->query, "cid-base", NULL);
	const char *upgrade = http_query_given(&rq->query, "upgrade-cidv0-in-output", NULL);
	const struct cid_base *base = find_base(given ? given : "base32");
	bool upgrades = upgrade ? proxy_parse_bool(upgrade) > 0 : given && base->prefix != 'z';
	uint8_t bytes[2 + CID_BYTES_MAX] = { 1, CODEC_DAG_PB };
	size_t head = cid_version(cid) == 0 ? 2 : 0; /* what version 1 has before the hash */
	int r = buf_byte(out, '"');

	memcpy(bytes + head, cid->bytes, cid->len);
	if (r == 0 && head > 0 && !upgrades) {
		r = base58_encode(out, cid->bytes, cid->len);
	} else if (r == 0) {
		r = buf_byte(out, (uint8_t)base->prefix);
		if (r == 0)
			r = base->encode(out, bytes, head + cid->len);
	}
	return r < 0 ? r : buf_byte(out, '"');
}
