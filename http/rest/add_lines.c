#include "http/rest/add_lines.h"

#include <string.h>

#include "http/rest/rest.h"
#include "util/json_write.h"

/* Placeholder for the allocations, which are known at the end. This byte cannot occur in JSON. */
#define ALLOCATIONS '\1'

void add_lines_init(struct add_lines *lines, const char *folder, bool array)
{
	*lines = (struct add_lines){ .values.folder = folder, .array = array };
}

void add_lines_deinit(struct add_lines *lines)
{
	buf_deinit(&lines->progress);
	buf_deinit(&lines->allocations);
	buf_deinit(&lines->held);
	buf_deinit(&lines->warning);
	spool_deinit(&lines->values);
}

/* ---- values ---- */

/* Writes the members in the reference's order. */
static int add_lines_write(const struct kubo_added *added, struct buf *out)
{
	char cid[CID_TEXT_MAX + 1];
	json_t *j = json_object();
	int r;

	if (cid_defined(&added->cid))
		cid_format(&added->cid, cid);
	json_object_set_new(j, "name", json_string(added->name));
	json_object_set_new(j, "cid", cid_defined(&added->cid) ? json_string(cid) : json_null());
	if (added->bytes)
		json_object_set_new(j, "bytes", json_integer((json_int_t)added->bytes));
	if (added->size)
		json_object_set_new(j, "size", json_integer((json_int_t)added->size));
	r = http_write_json(out, j);
	if (r < 0 || !cid_defined(&added->cid))
		return r;
	out->len -= 2; /* removes the brace and the LF */
	r = buf_byte(out, ALLOCATIONS);
	return r < 0 ? r : buf_str(out, "}\n");
}

static int add_lines_append(struct add_lines *lines, const struct buf *line)
{
	const char *separator = lines->any ? "," : "[";
	int r = lines->array ? spool_append(&lines->values, separator, 1) : 0;

	lines->any = true;
	return r < 0 ? r : spool_append(&lines->values, line->data, line->len - lines->array);
}

static int add_lines_release(struct add_lines *lines)
{
	int r = lines->held.len > 0 ? add_lines_append(lines, &lines->held) : 0;

	buf_reset(&lines->held);
	return r;
}

int add_lines_report(struct add_lines *lines, const struct kubo_added *added)
{
	int r;

	if (!cid_defined(&added->cid)) {
		buf_reset(&lines->progress);
		r = add_lines_write(added, &lines->progress);
		if (r < 0 || !lines->live || lines->values.len > 0)
			return r;
	}
	r = add_lines_release(lines);
	if (r == 0 && lines->progress.len > 0)
		r = add_lines_append(lines, &lines->progress);
	buf_reset(&lines->progress);
	return r < 0 || !cid_defined(&added->cid) ? r : add_lines_write(added, &lines->held);
}

int add_lines_set_peers(struct add_lines *lines, const struct peerid *peers, size_t n)
{
	int r = 0;

	buf_reset(&lines->allocations);
	for (size_t i = 0; r == 0 && i < n; i++) {
		r = buf_printf(&lines->allocations, "%s\"%s\"", i == 0 ? ",\"allocations\":[" : ",",
			       peerid_text(&peers[i]).s);
	}
	return r < 0 || n == 0 ? r : buf_byte(&lines->allocations, ']');
}

int add_lines_end(struct add_lines *lines)
{
	int r = 0;

	if (lines->held.len > 0 && lines->warning.len > 0) {
		lines->held.len -= 2; /* removes the brace and the LF */
		r = json_print(&lines->held, ",\"warning\":%t}\n", lines->warning.data,
			       lines->warning.len);
	}
	if (r == 0)
		r = add_lines_release(lines);
	if (r < 0)
		return r;
	if (!lines->array)
		return 0;
	return lines->any ? spool_append(&lines->values, "]\n", 2)
			  : spool_append(&lines->values, "[]\n", 3);
}

/* ---- reading ---- */

static int add_lines_expand(const struct add_lines *lines, const uint8_t *data, size_t n,
			    struct buf *out)
{
	int r = 0;

	while (r == 0 && n > 0) {
		const uint8_t *mark = memchr(data, ALLOCATIONS, n);
		size_t before = mark ? (size_t)(mark - data) : n;

		r = buf_append(out, data, before);
		if (r == 0 && mark)
			r = buf_append(out, lines->allocations.data, lines->allocations.len);
		data += before + !!mark;
		n -= before + !!mark;
	}
	return r;
}

int add_lines_next(struct add_lines *lines, struct buf *out)
{
	size_t left = lines->values.len - lines->read,
	       n = left < HTTP_PAGE_BYTES ? left : HTTP_PAGE_BYTES;
	int r = add_lines_expand(lines, lines->values.data + lines->read, n, out);

	lines->read += n;
	if (n == left)
		lines->values.len = lines->read = 0;
	return r < 0 ? r : n < left;
}
