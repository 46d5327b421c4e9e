#include "types/metric.h"

#include <errno.h>
#include <string.h>

#include "types/msgpack.h"

/* Prefix of messages from peers before 0.13.3: the name of the codec and its length. */
static const char old_prefix[] = "\x09/msgpack\n";

static const struct mp_field fields[] = {
	MP_LIST("n", struct metric, name, name_len, MP_BYTES),
	MP_VALUE("p", struct metric, peer, MP_PEER),
	MP_LIST("v", struct metric, value, value_len, MP_BYTES),
	MP_VALUE("e", struct metric, expire_ns, MP_INT),
	MP_VALUE("d", struct metric, valid, MP_BOOL),
	MP_VALUE("w", struct metric, weight, MP_INT),
	MP_VALUE("o", struct metric, partitionable, MP_BOOL),
	MP_VALUE("t", struct metric, received_ns, MP_INT),
	{ 0 },
};
static const struct mp_field type = {
	.name = "metric", .kind = MP_STRUCT, .fields = fields, .size = sizeof(struct metric)
};

int metric_encode(const struct metric *metric, struct buf *out)
{
	struct metric wire = *metric;

	/* The reference leaves out empty texts. */
	if (metric->name_len == 0)
		wire.name = NULL;
	if (metric->value_len == 0)
		wire.value = NULL;
	return mp_write(&type, &wire, out);
}

int metric_decode(const uint8_t *data, size_t n, struct metric *ret, struct err *e)
{
	const size_t prefix = sizeof(old_prefix) - 1;
	int r;

	if (n > METRIC_BYTES_MAX)
		return err_set(e, -EFBIG, "metric of %zu bytes exceeds the limit", n);
	if (n >= prefix && memcmp(data, old_prefix, prefix) == 0) {
		data += prefix;
		n -= prefix;
	}
	r = mp_read(&type, data, n, NULL, ret, e);
	if (r < 0)
		return r;
	if (ret->name_len > METRIC_NAME_MAX || ret->value_len > METRIC_VALUE_MAX)
		return err_set(e, -EFBIG, "metric: name or value is too long");
	return 0;
}
