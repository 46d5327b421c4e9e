#include "net/rpc/gorpc_frames.h"

#include <string.h>

#include "util/utf8.h"

_Static_assert(GORPC_DEPTH_MAX == MSGPACK_DEPTH_MAX, "the decoder must accept the same nesting");

#define BUFFER_KEPT 65536 /* a larger empty buffer is freed */

/* ---- splitting into objects ---- */

void gorpc_frames_init(struct gorpc_frames *frames, bool of_caller)
{
	*frames = (struct gorpc_frames){ .of_caller = of_caller, .in = BUF_INIT(GORPC_BUFFER_MAX) };
}

void gorpc_frames_clear(struct gorpc_frames *frames)
{
	buf_deinit(&frames->in);
	frames->at = 0;
	frames->scan = (struct mp_scan){ 0 };
}

/* Removes processed bytes from the buffer. */
static void drop_used(struct gorpc_frames *frames)
{
	size_t left = frames->in.len - frames->at;

	if (frames->at == 0)
		return;
	if (left > 0)
		memmove(frames->in.data, frames->in.data + frames->at, left);
	else if (frames->in.cap > BUFFER_KEPT)
		buf_deinit(&frames->in);
	frames->in.len = left;
	frames->at = 0;
}

int gorpc_frames_feed(struct gorpc_frames *frames, const uint8_t *data, size_t n)
{
	drop_used(frames);
	return buf_append(&frames->in, data, n);
}

static enum gorpc_frame kind(const struct gorpc_frames *frames)
{
	if (frames->of_caller)
		return frames->n == 0 ? GORPC_FRAME_ID : GORPC_FRAME_ARGUMENT;
	return frames->n % 2 == 0 ? GORPC_FRAME_HEADER : GORPC_FRAME_VALUE;
}

int gorpc_frames_next(struct gorpc_frames *frames, enum gorpc_frame *ret_kind, const uint8_t **ret,
		      size_t *ret_n)
{
	const enum gorpc_frame next_kind = kind(frames);
	const bool small = next_kind == GORPC_FRAME_ID || next_kind == GORPC_FRAME_HEADER;
	int r;

	if (frames->at == frames->in.len)
		return 0;
	r = mp_scan(&frames->scan, frames->in.data + frames->at, frames->in.len - frames->at,
		    small ? GORPC_HEADER_MAX : GORPC_VALUE_MAX);
	if (r <= 0)
		return r;
	*ret_kind = next_kind;
	*ret = frames->in.data + frames->at;
	*ret_n = frames->scan.at;
	frames->at += frames->scan.at;
	frames->n++;
	frames->scan = (struct mp_scan){ 0 };
	return 1;
}

size_t gorpc_frames_waiting(const struct gorpc_frames *frames)
{
	return frames->in.len - frames->at;
}

/* ---- ServiceID ---- */

static const struct mp_field id_fields[] = {
	{ .name = "Name",
	  .kind = MP_STRING,
	  .at = offsetof(struct gorpc_id, service),
	  .size = GORPC_NAME_MAX + 1 },
	{ .name = "Method",
	  .kind = MP_STRING,
	  .at = offsetof(struct gorpc_id, method),
	  .size = GORPC_NAME_MAX + 1 },
	{ 0 },
};
static const struct mp_field id_type = { .name = "service and method",
					 .kind = MP_STRUCT,
					 .fields = id_fields,
					 .size = sizeof(struct gorpc_id) };

int gorpc_id_write(const struct gorpc_id *id, struct buf *out)
{
	return mp_write(&id_type, id, out);
}

int gorpc_id_read(const uint8_t *data, size_t n, struct gorpc_id *ret, struct err *e)
{
	return mp_read(&id_type, data, n, NULL, ret, e);
}

/* ---- response header ---- */

struct response {
	struct gorpc_id id;
	const char *error;
	size_t error_len;
	int64_t type;
};

static const struct mp_field response_fields[] = {
	{ .name = "Service", .kind = MP_STRUCT, .fields = id_fields },
	MP_LIST("Error", struct response, error, error_len, MP_BYTES),
	MP_VALUE("ErrType", struct response, type, MP_INT),
	{ 0 },
};
static const struct mp_field response_type = { .name = "response header",
					       .kind = MP_STRUCT,
					       .fields = response_fields,
					       .size = sizeof(struct response) };

int gorpc_header_write(const struct gorpc_id *id, enum gorpc_error type, const char *error,
		       struct buf *out)
{
	const struct response response = { *id, error, error ? strlen(error) : 0, type };

	return mp_write(&response_type, &response, out);
}

int gorpc_header_read(const uint8_t *data, size_t n, struct gorpc_header *ret, struct err *e)
{
	struct response response;
	int r = mp_read(&response_type, data, n, NULL, &response, e);
	const int64_t type = response.type;

	if (r < 0)
		return r;
	ret->failed = response.error_len > 0;
	ret->type =
	    type >= GORPC_METHOD && type <= GORPC_FORBIDDEN ? (enum gorpc_error)type : GORPC_SERVER;
	n = utf8_clean(response.error, response.error_len, ret->error, GORPC_ERROR_TEXT_MAX);
	ret->error[n] = '\0';
	return 0;
}
