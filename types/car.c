#include "types/car.h"

#include <errno.h>
#include <string.h>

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

/* ---- the header ---- */

/* A list with one link in CBOR: tag 42, and a string of bytes that begins with a zero. Its length
 * is in its first byte, or in the next one or two. */
static int read_roots(const uint8_t *data, const uint8_t *end, struct cid *ret, struct err *e)
{
	size_t len;

	if (*data == 0x80)
		return err_set(e, -EINVAL, "empty car, no roots");
	if (*data >> 5 == 4 && *data != 0x81)
		return err_set(e, -EINVAL, "only CAR files with a single root are supported");
	if (end - data < 7 || memcmp(data, "\x81\xd8\x2a", 3) != 0 || data[3] < 0x40 ||
	    data[3] > 0x59)
		return -EBADMSG;
	len = data[3] & 31;
	data += 4;
	if (len == 24) {
		len = *data++;
	} else if (len == 25) {
		len = (size_t)data[0] << 8 | data[1];
		data += 2;
	}
	if (len < 2 || len != (size_t)(end - data) || *data != 0)
		return -EBADMSG;
	return cid_from_bytes(data + 1, len - 1, ret, NULL) < 0 ? -EBADMSG : 0;
}

/* {"roots":[CID],"version":1}, in any order. */
int car_read_head(const uint8_t *data, size_t n, struct cid *ret, struct err *e)
{
	static const char version[] = "\x67version\x01", roots[] = "\x65roots";
	const size_t n_version = sizeof(version) - 1, n_roots = sizeof(roots) - 1;
	const uint8_t *end = data + n;

	ret->len = 0;
	if (n < 2 + n_version + n_roots || *data++ != 0xa2)
		return -EBADMSG;
	if (memcmp(data, version, n_version) == 0)
		data += n_version;
	else if (memcmp(end - n_version, version, n_version) == 0)
		end -= n_version;
	else
		return -EBADMSG;
	return memcmp(data, roots, n_roots) == 0 ? read_roots(data + n_roots, end, ret, e)
						 : -EBADMSG;
}

/* ---- version 2 ---- */

bool car_is_v2(const uint8_t *data, size_t n)
{
	static const uint8_t pragma[] = { 10, 0xa1, 0x67, 'v', 'e', 'r', 's', 'i', 'o', 'n', 2 };

	return memcmp(data, pragma, n < sizeof(pragma) ? n : sizeof(pragma)) == 0;
}

static uint64_t read_number(const uint8_t *data)
{
	uint64_t v = 0;

	for (int i = 7; i >= 0; i--)
		v = v << 8 | data[i];
	return v;
}

/* Behind the pragma are 16 bytes of characteristics, and the offset and length of the data. */
int car_find_v1(const uint8_t data[CAR_V2_HEAD_BYTES], uint64_t *ret_at, uint64_t *ret_len)
{
	*ret_at = read_number(data + 27);
	*ret_len = read_number(data + 35);
	return *ret_at < CAR_V2_HEAD_BYTES ? -EBADMSG : 0;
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
