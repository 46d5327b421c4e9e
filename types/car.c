#include "types/car.h"

#include <errno.h>

#include "util/varint.h"

/* Reads a section, which is a varint length followed by that many bytes. */
static int next_section(struct pb_reader *car, const uint8_t **ret, size_t *ret_n)
{
	uint64_t n;
	int r = varint_get(car->p, (size_t)(car->end - car->p), 1, &n);

	if (r < 0 || n > (size_t)(car->end - car->p) - (size_t)r)
		return -EBADMSG;
	*ret = car->p + r;
	*ret_n = (size_t)n;
	car->p += (size_t)r + (size_t)n;
	return 1;
}

int car_next(struct pb_reader *car, struct car_block *ret)
{
	int r, len;

	do {
		r = car->p == car->end ? 0 : next_section(car, &ret->p, &ret->n);
		if (r <= 0)
			return r;
		len = cid_prefix_len(ret->p, ret->n, NULL);
	} while (len <= 0); /* skips sections without a CID, such as the header */
	ret->p += len;
	ret->n -= (size_t)len;
	r = cid_from_bytes(ret->p - len, (size_t)len, &ret->cid, NULL);
	return r < 0 ? r : 1;
}

/* ---- writing ---- */

/* The header is {"roots": [@root], "version": 1} in dag-cbor. Tag 42 and a zero byte mark a CID. */
int car_put_head(struct buf *out, const struct cid *root)
{
	const uint8_t some[] = { 0x81, 0xd8, 42, 0x58, (uint8_t)(root->len + 1), 0 }, none = 0x80;
	const size_t mark = cid_defined(root) ? sizeof(some) : 1;
	const char begin[] = "\xa2\x65roots", end[] = "\x67version\x01";
	const size_t n = strlen(begin) + mark + root->len + strlen(end);
	int r;

	/* The lengths of the header and of the CID must each take exactly one byte. */
	if (n > 127 || (cid_defined(root) && root->len + 1 < 24))
		return -EINVAL;
	r = buf_byte(out, (uint8_t)n);
	if (r < 0)
		return r;
	r = buf_str(out, begin);
	if (r < 0)
		return r;
	r = buf_append(out, cid_defined(root) ? some : &none, mark);
	if (r < 0)
		return r;
	r = buf_append(out, root->bytes, root->len);
	if (r < 0)
		return r;
	return buf_str(out, end);
}

int car_put_block(void *out, const struct cid *cid, const void *data, size_t n)
{
	uint8_t len[VARINT_MAX];
	const size_t len_len = varint_put(len, cid->len + n);
	int r = buf_reserve(out, len_len + cid->len + n);

	if (r < 0)
		return r;
	buf_append(out, len, len_len);
	buf_append(out, cid->bytes, cid->len);
	return buf_append(out, data, n);
}
