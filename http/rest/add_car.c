#include "http/rest/add_car.h"

#include <errno.h>
#include <string.h>

#include "types/car.h"
#include "types/unixfs_write.h"

/* A list with one link in CBOR: tag 42, and a string of bytes that begins with a zero. Its length
 * is in its first byte, or in the next one or two. */
static int car_read_roots(const uint8_t *data, const uint8_t *end, struct cid *ret, struct err *e)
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
int add_car_read(const uint8_t *data, size_t n, struct cid *ret, struct err *e)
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
	return memcmp(data, roots, n_roots) == 0 ? car_read_roots(data + n_roots, end, ret, e)
						 : -EBADMSG;
}

static int write_guard(void *out, const struct cid *cid, const void *data, size_t n)
{
	int r = car_put_head(out, cid);

	return r < 0 ? r : car_put_block(out, cid, data, n);
}

int add_car_write(struct add_car *car, const char *secret, struct buf *out)
{
	const struct unixfs_entry root = { .cid = car->root.bytes,
					   .cid_len = car->root.len,
					   .name = secret,
					   .name_len = strlen(secret) };

	return unixfs_write_folder(&root, 1, NULL, write_guard, out, &car->guard, &car->added);
}

bool add_car_is_v2(const uint8_t *data, size_t n)
{
	static const uint8_t pragma[] = { 10, 0xa1, 0x67, 'v', 'e', 'r', 's', 'i', 'o', 'n', 2 };

	return memcmp(data, pragma, n < sizeof(pragma) ? n : sizeof(pragma)) == 0;
}

static uint64_t car_read_number(const uint8_t *data)
{
	uint64_t v = 0;

	for (int i = 7; i >= 0; i--)
		v = v << 8 | data[i];
	return v;
}

/* Behind the pragma are 16 bytes of characteristics, and the offset and length of the data. */
int add_car_find_v1(const uint8_t data[ADD_CAR_V2_BYTES], uint64_t *ret_at, uint64_t *ret_len)
{
	*ret_at = car_read_number(data + 27);
	*ret_len = car_read_number(data + 35);
	return *ret_at < ADD_CAR_V2_BYTES ? -EBADMSG : 0;
}
