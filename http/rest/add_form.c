#include "http/rest/add_form.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "http/headers.h"
#include "http/uri.h"
#include "types/car.h"
#include "util/base_enc.h"
#include "util/varint.h"

/* ---- names of files ---- */

#define DISPOSITION "Content-Disposition:"

static const char *name_find_line(const char *head)
{
	size_t n = strlen(DISPOSITION);

	while (*head && strncasecmp(head, DISPOSITION, n) != 0)
		head += strcspn(head, "\n") + (head[strcspn(head, "\n")] == '\n');
	return head;
}

/* Reads the value at @cursor, which can be quoted. Returns its end. */
static const char *name_read_value(const char *cursor, struct buf *ret)
{
	static const char special[] = "()<>@,;:\\\"/[]?=";
	size_t n = strcspn(cursor, "; \t\r\n");

	buf_reset(ret);
	if (*cursor != '"')
		return buf_append(ret, cursor, n) < 0 ? NULL : cursor + n;
	for (cursor++; *cursor && *cursor != '"' && *cursor != '\r' && *cursor != '\n'; cursor++) {
		cursor += *cursor == '\\' && cursor[1] && strchr(special, cursor[1]);
		if (buf_byte(ret, (uint8_t)*cursor) < 0)
			return NULL;
	}
	return cursor + (*cursor == '"');
}

/* Decodes %20, and + if @form. An invalid text stays as it is. */
static int name_unescape(struct buf *name, size_t from, bool form)
{
	size_t n = name->len - from;
	char *text = malloc(n + 1), *end;

	if (!text)
		return -ENOMEM;
	end = http_uri_decode((const char *)name->data + from, n, form, text);
	if (end) {
		name->len = (size_t)(end - text);
		memcpy(name->data, text, name->len);
	}
	free(text);
	return 0;
}

/* Resolves "." and "..", and removes the slashes at both ends. */
static int name_clean(struct buf *name)
{
	char *path = buf_terminate(name) < 0 ? NULL : http_path_clean((const char *)name->data);
	size_t n;

	if (!path)
		return -ENOMEM;
	n = strlen(path) - 1;
	n -= n > 0 && path[n] == '/';
	memcpy(name->data, path + 1, n);
	name->len = n;
	free(path);
	return 0;
}

int add_name_read(const char *head, struct buf *ret)
{
	const char *line = name_find_line(head), *cursor;
	struct buf value = BUF_INIT(0);
	bool extended = false;
	int r = 0;

	buf_reset(ret);
	for (cursor = line + strcspn(line, ";\r\n"); r == 0 && *cursor == ';';
	     cursor += strcspn(cursor, ";\r\n")) {
		const char *key = cursor + 1 + strspn(cursor + 1, " \t");
		size_t n = strcspn(key, "=;\r\n");

		cursor = key + n;
		if (*cursor != '=')
			continue;
		cursor = name_read_value(cursor + 1, &value);
		if (!cursor) {
			r = -ENOMEM;
			break;
		}
		if (n == strlen("filename*") && strncasecmp(key, "filename*", n) == 0) {
			const uint8_t *at = value.len ? memchr(value.data, '\'', value.len) : NULL;

			/* The value is UTF-8'en'NAME. */
			at = at ? memchr(at + 1, '\'', (size_t)(value.data + value.len - at) - 1)
				: NULL;
			if (at)
				r = name_unescape(&value, (size_t)(at + 1 - value.data), false);
			extended = true;
		} else if (extended || n != strlen("filename") ||
			   strncasecmp(key, "filename", n) != 0) {
			continue;
		}
		buf_reset(ret);
		if (r == 0)
			r = buf_append(ret, value.data, value.len);
	}
	buf_deinit(&value);
	if (r == 0 && ret->len > 0)
		r = name_unescape(ret, 0, true);
	return r < 0 ? r : name_clean(ret);
}

/* Appends the header with the path @folder/@path instead. */
static int add_name_write(const char *head, const char *folder, const struct buf *path,
			  struct buf *out)
{
	const char *line = name_find_line(head);
	size_t n = strcspn(line, "\n");
	int r = buf_append(out, head, (size_t)(line - head));

	if (r == 0)
		r = buf_printf(out, "%s form-data; name=\"file\"; filename=\"%s/", DISPOSITION,
			       folder);
	if (r == 0)
		r = percent_encode(out, path->data, path->len, "/");
	if (r == 0)
		r = buf_str(out, "\"\r\n");
	return r < 0 ? r : buf_str(out, line + n + (line[n] == '\n'));
}

#define HEAD_MAX (64u << 10) /* bytes of the header of a file, or of a CAR file */
#define NO_LIMIT UINT64_MAX

/* ---- start and end ---- */

int add_form_init(struct add_form *form, const char *type, bool car, bool wrap, struct err *e)
{
	char boundary[HEADERS_BOUNDARY_MAX + 1];
	uint8_t random[ADD_FORM_SECRET / 2];

	*form = (struct add_form){ .car = car, .wrapped = wrap ? 1 : UINT_MAX, .left = NO_LIMIT };
	if (headers_boundary(type, boundary) < 0)
		return err_set(e, -EINVAL, "no multipart boundary param in Content-Type");
	snprintf(form->delimiter, sizeof(form->delimiter), "\r\n--%s", boundary);
	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return err_sys(e, -EIO, "getting random bytes");
	for (size_t i = 0; i < sizeof(random); i++)
		snprintf(form->secret + 2 * i, 3, "%02x", random[i]);
	/* The first delimiter is at the beginning of a line, too. */
	return buf_str(&form->in, "\r\n");
}

void add_form_deinit(struct add_form *form)
{
	buf_deinit(&form->in);
	buf_deinit(&form->cars);
	buf_deinit(&form->path);
	buf_deinit(&form->folder);
	add_car_deinit(&form->stream);
}

static void form_consume(struct add_form *form, size_t n)
{
	form->in.len -= n;
	memmove(form->in.data, form->in.data + n, form->in.len);
}

static const uint8_t *form_find_delimiter(const struct add_form *form)
{
	return memmem(form->in.data, form->in.len, form->delimiter, strlen(form->delimiter));
}

/* ---- content ---- */

static int form_pass(struct add_form *form, size_t n, struct buf *out)
{
	size_t passed = n < form->left ? n : (size_t)form->left;
	int r = form->in_sections ? add_car_pass(&form->stream, form->in.data, passed, out)
				  : buf_append(out, form->in.data, passed);

	if (form->left != NO_LIMIT)
		form->left -= passed;
	form_consume(form, n);
	return r;
}

/* Adds a file to the form, with the guard of the CAR file that has ended. */
static int form_end_car(struct add_form *form, struct buf *out)
{
	form->in_sections = false;
	if (buf_printf(out, "%s\r\n%s form-data; name=\"file\"; filename=\"%s\"\r\n\r\n",
		       form->delimiter, DISPOSITION, form->secret) < 0 ||
	    add_car_end(&form->stream, out) < 0)
		return -ENOMEM;
	return buf_append(&form->cars, &form->stream.car, sizeof(form->stream.car));
}

/* The handler of each state returns 1 if there is more to do, and 0 if it needs more bytes. */
static int form_content(struct add_form *form, struct buf *out, struct err *e)
{
	const uint8_t *at = form_find_delimiter(form);
	size_t n = strlen(form->delimiter), kept = form->in.len < n ? form->in.len : n - 1;
	int r;

	if (!at)
		return form_pass(form, form->in.len - kept, out);
	r = form_pass(form, (size_t)(at - form->in.data), out);
	form->left = NO_LIMIT;
	if (r == 0 && form->in_sections)
		r = form_end_car(form, out);
	if (r == 0)
		r = form_pass(form, n, out);
	form->state = ADD_FORM_HEAD;
	return r < 0 ? r : 1;
}

/* ---- the header of a file ---- */

/* Whether the file belongs to the same entry as the one before it. */
static bool form_continues(struct add_form *form, size_t top, bool in_folder)
{
	if (form->entry >= form->wrapped)
		return true;
	return in_folder && form->folder.len == top &&
	       memcmp(form->folder.data, form->path.data, top) == 0;
}

static int form_number(struct add_form *form, bool is_folder)
{
	const uint8_t *path = form->path.data;
	const uint8_t *slash = form->path.len ? memchr(path, '/', form->path.len) : NULL;
	size_t top = slash ? (size_t)(slash - path) : form->path.len;
	bool in_folder = is_folder || slash;

	if (form_continues(form, top, in_folder && top > 0))
		return 0;
	form->entry++;
	if (is_folder && top == 0) /* "..", which contains all following files */
		form->wrapped = form->entry < form->wrapped ? form->entry : form->wrapped;
	buf_reset(&form->folder);
	return in_folder ? buf_append(&form->folder, path, top) : 0;
}

static int form_write_head(struct add_form *form, const char *head, struct buf *out, struct err *e)
{
	bool is_folder = strcasestr(head, "application/x-directory") != NULL;
	char folder[ADD_FORM_SECRET + 16];
	int r = add_name_read(head, &form->path);
	size_t n = form->path.len < sizeof(form->name) ? form->path.len : sizeof(form->name) - 1;

	if (!form->name[0] && n > 0)
		memcpy(form->name, form->path.data, n);
	if (r < 0)
		return r;
	if (form->car && is_folder)
		return err_set(e, -EINVAL, "expected CAR file is not of type file");
	if (form->car) /* Kubo accepts no folders when it imports CAR files */
		return buf_str(out, head);
	r = form_number(form, is_folder);
	if (r < 0)
		return r;
	/* A file without a name is called SECRET. In a folder, its name would be its CID. */
	if (form->path.len == 0 && !is_folder) {
		if (form->entry >= form->wrapped)
			return err_set(e, -EINVAL, "a file in the form has no filename");
		r = buf_str(&form->path, form->secret);
		if (r < 0)
			return r;
	}
	snprintf(folder, sizeof(folder), "%u/%s", form->entry, form->secret);
	return add_name_write(head, folder, &form->path, out);
}

static int form_head(struct add_form *form, struct buf *out, struct err *e)
{
	const uint8_t *end = memmem(form->in.data, form->in.len, "\r\n\r\n", 4);
	struct buf head = BUF_INIT(0);
	size_t n;
	int r;

	if (form->in.len >= 2 && memcmp(form->in.data, "--", 2) == 0) {
		form->state = ADD_FORM_END;
		return 1;
	}
	if (!end)
		return form->in.len > HEAD_MAX
			   ? err_set(e, -EINVAL, "a header of the form is too long")
			   : 0;
	/* The last line end can belong to the delimiter, if the file is empty. */
	n = (size_t)(end - form->in.data) + 2;
	r = buf_append(&head, form->in.data, n);
	if (r == 0)
		r = buf_terminate(&head);
	if (r == 0)
		r = form_write_head(form, (const char *)head.data, out, e);
	buf_deinit(&head);
	form_consume(form, n);
	if (r == 0 && form->car)
		r = form_pass(form, 2, out);
	form->state = form->car ? ADD_FORM_CAR : ADD_FORM_CONTENT;
	form->is_v2 = false;
	form->skip = 0;
	return r < 0 ? r : 1;
}

/* ---- CAR files ---- */

/* Kubo gets only the header, so that it reports the reason and pins nothing. */
static int form_reject_car(struct add_form *form, uint64_t header)
{
	form->left = header;
	form->state = ADD_FORM_CONTENT;
	return 1;
}

/* Replaces the CAR header in the first @n bytes. @complete is true if the file ends there. */
static int form_replace_root(struct add_form *form, size_t n, bool complete, struct buf *out,
			     struct err *e)
{
	struct cid root;
	uint64_t len = 0;
	int head = varint_get(form->in.data, n, 0, &len), r;

	if (head < 0 && n < VARINT_MAX && !complete)
		return 0;
	if (head < 0 || len > HEAD_MAX)
		return form_reject_car(form, HEAD_MAX);
	len += (uint64_t)head;
	if (len > n)
		return complete ? form_reject_car(form, len) : 0;
	r = car_read_head(form->in.data + head, (size_t)len - (size_t)head, &root, e);
	/* Kubo rejects a malformed header with a better message than pinfs could give. */
	if (r == -EBADMSG || (r == 0 && form->left < len))
		return form_reject_car(form, len);
	if (r == 0)
		r = add_car_begin(&form->stream, &root, form->secret, out);
	if (r < 0)
		return r;
	form->in_sections = true;
	form->left -= form->left == NO_LIMIT ? 0 : len;
	form_consume(form, (size_t)len);
	form->state = ADD_FORM_CONTENT;
	return 1;
}

/* Strips the CARv2 wrapper from the CARv1 file inside it. */
static int form_unwrap_car(struct add_form *form, size_t n, bool complete)
{
	if (n < CAR_V2_HEAD_BYTES)
		return complete ? form_reject_car(form, n) : 0;
	if (car_find_v1(form->in.data, &form->skip, &form->left) < 0)
		return form_reject_car(form, CAR_V2_HEAD_BYTES);
	form->is_v2 = true;
	return 1;
}

static int form_car(struct add_form *form, struct buf *out, struct err *e)
{
	const uint8_t *end = form_find_delimiter(form);
	size_t n_delimiter = strlen(form->delimiter), n, skipped;

	if (end)
		n = (size_t)(end - form->in.data);
	else
		n = form->in.len < n_delimiter ? 0 : form->in.len - n_delimiter + 1;
	skipped = n < form->skip ? n : (size_t)form->skip;
	form_consume(form, skipped);
	form->skip -= skipped;
	n -= skipped;
	if (n == 0 && end)
		return err_set(e, -EINVAL, "EOF"); /* the reference's error text */
	if (n == 0)
		return 0;
	if (!form->is_v2 && car_is_v2(form->in.data, n))
		return form_unwrap_car(form, n, end);
	return form_replace_root(form, n, end, out, e);
}

/* ---- the form ---- */

int add_form_feed(struct add_form *form, const void *data, size_t n, struct buf *out, struct err *e)
{
	int r = buf_append(&form->in, data, n);

	r = r < 0 ? r : 1;
	while (r == 1) {
		if (form->state == ADD_FORM_CONTENT)
			r = form_content(form, out, e);
		else if (form->state == ADD_FORM_HEAD)
			r = form_head(form, out, e);
		else if (form->state == ADD_FORM_CAR)
			r = form_car(form, out, e);
		else
			r = form_pass(form, form->in.len, out);
	}
	return r;
}

int add_form_end(struct add_form *form, struct buf *out)
{
	return form_pass(form, form->in.len, out);
}

enum add_form_kind add_form_find(const struct add_form *form, const char *path, const char **ret)
{
	char *at;
	unsigned long entry = strtoul(path, &at, 10);
	bool wrapped = entry >= form->wrapped;

	*ret = "";
	if (at > path && !*at)
		return ADD_FORM_GUARD;
	if (*at != '/' || strncmp(at + 1, form->secret, ADD_FORM_SECRET) != 0)
		return ADD_FORM_IGNORED;
	at += 1 + ADD_FORM_SECRET;
	if (!*at)
		return wrapped ? ADD_FORM_ROOT : ADD_FORM_IGNORED;
	*ret = strcmp(at + 1, form->secret) == 0 ? "" : at + 1;
	return wrapped || strchr(*ret, '/') ? ADD_FORM_PART : ADD_FORM_ROOT;
}
