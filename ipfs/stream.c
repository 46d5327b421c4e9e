#include "ipfs/stream.h"

#include <errno.h>

void stream_init(struct stream *stream, size_t max_value)
{
	*stream = (struct stream){ .value = BUF_INIT(max_value) };
}

void stream_deinit(struct stream *stream)
{
	buf_deinit(&stream->value);
}

static bool ipfs_stream_is_space(char c)
{
	return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

/* Returns how many bytes at @data belong to the present value: all, or those up to its end. */
static int ipfs_stream_scan(struct stream *stream, const char *data, size_t n, size_t *ret_len,
			    struct err *e)
{
	size_t i;

	for (i = 0; i < n; i++) {
		if (stream->at.depth == 0 && data[i] != '{' && data[i] != '[')
			return err_set(e, -EBADMSG, "Kubo's response is not a JSON object");
		if (json_place_step(&stream->at, data[i])) {
			i++;
			break;
		}
		if (stream->at.depth > STREAM_DEPTH_MAX)
			return err_set(e, -EBADMSG,
				       "too many levels of nesting in Kubo's response");
	}
	*ret_len = i;
	return 0;
}

/* Kubo also sends unsigned numbers. If one exceeds jansson's integers, all numbers are parsed as
 * reals. */
static json_t *ipfs_stream_parse(const struct buf *text, json_error_t *json_error)
{
	const char *data = (const char *)text->data;
	json_t *value = json_loadb(data, text->len, JSON_REJECT_DUPLICATES, json_error);

	if (value || json_error_code(json_error) != json_error_numeric_overflow)
		return value;
	return json_loadb(data, text->len, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL,
			  json_error);
}

static int emit(struct stream *stream, stream_each each, void *arg, struct err *e)
{
	json_error_t json_error;
	json_t *value;
	int r;

	value = ipfs_stream_parse(&stream->value, &json_error);
	buf_reset(&stream->value);
	if (!value) {
		if (json_error_code(&json_error) == json_error_out_of_memory)
			return err_set(e, -ENOMEM, "out of memory");
		return err_set(e, -EBADMSG, "invalid JSON in Kubo's response: %s", json_error.text);
	}
	r = each(arg, value, e);
	json_decref(value);
	return r < 0 ? r : 0;
}

int stream_feed(struct stream *stream, const void *bytes, size_t n, stream_each each, void *arg,
		struct err *e)
{
	const char *data = bytes, *end = data + n;
	size_t len = 0;
	int r;

	while (data < end) {
		if (stream->at.depth == 0 && ipfs_stream_is_space(*data)) {
			data++;
			continue;
		}
		r = ipfs_stream_scan(stream, data, (size_t)(end - data), &len, e);
		if (r < 0)
			return r;
		r = buf_append(&stream->value, data, len);
		if (r < 0)
			return err_set(e, r, "a value in Kubo's response exceeds %zu bytes",
				       stream->value.max);
		data += len;
		if (stream->at.depth > 0)
			break;
		r = emit(stream, each, arg, e);
		if (r < 0)
			return r;
	}
	return 0;
}

int stream_end(const struct stream *stream, struct err *e)
{
	if (stream->at.depth > 0)
		return err_set(e, -EBADMSG, "unexpected EOF");
	return 0;
}
