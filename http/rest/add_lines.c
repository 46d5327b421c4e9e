#include "http/rest/add_lines.h"

#include <string.h>

#include "http/rest/rest.h"
#include "util/json_write.h"

/* Placeholder for the allocations, which are known at the end. This byte cannot occur in JSON. */
#define ALLOCATIONS '\1'

void add_lines_init(struct add_lines *l, const char *folder, bool array)
{
	*l = (struct add_lines){ .values.folder = folder, .array = array };
}

void add_lines_deinit(struct add_lines *l)
{
	buf_deinit(&l->progress);
	buf_deinit(&l->allocations);
	buf_deinit(&l->held);
	buf_deinit(&l->warning);
	spool_deinit(&l->values);
}

/* ---- values ---- */

/* Writes the members in the reference's order. */
static int add_lines_write(const struct kubo_added *a, struct buf *out)
{
	char cid[CID_TEXT_MAX + 1];
	json_t *j = json_object();
	int r;

	if (cid_defined(&a->cid))
		cid_format(&a->cid, cid);
	json_object_set_new(j, "name", json_string(a->name));
	json_object_set_new(j, "cid", cid_defined(&a->cid) ? json_string(cid) : json_null());
	if (a->bytes)
		json_object_set_new(j, "bytes", json_integer((json_int_t)a->bytes));
	if (a->size)
		json_object_set_new(j, "size", json_integer((json_int_t)a->size));
	r = http_write_json(out, j);
	if (r < 0 || !cid_defined(&a->cid))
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

static int add_lines_release(struct add_lines *l)
{
	int r = l->held.len > 0 ? add_lines_append(l, &l->held) : 0;

	buf_reset(&l->held);
	return r;
}

int add_lines_report(struct add_lines *l, const struct kubo_added *a)
{
	int r;

	if (!cid_defined(&a->cid)) {
		buf_reset(&l->progress);
		r = add_lines_write(a, &l->progress);
		if (r < 0 || !l->live || l->values.len > 0)
			return r;
	}
	r = add_lines_release(l);
	if (r == 0 && l->progress.len > 0)
		r = add_lines_append(l, &l->progress);
	buf_reset(&l->progress);
	return r < 0 || !cid_defined(&a->cid) ? r : add_lines_write(a, &l->held);
}

int add_lines_set_peers(struct add_lines *l, const struct peerid *v, size_t n)
{
	int r = 0;

	buf_reset(&l->allocations);
	for (size_t i = 0; r == 0 && i < n; i++) {
		r = buf_printf(&l->allocations, "%s\"%s\"", i == 0 ? ",\"allocations\":[" : ",",
			       peerid_text(&v[i]).s);
	}
	return r < 0 || n == 0 ? r : buf_byte(&l->allocations, ']');
}

int add_lines_end(struct add_lines *l)
{
	int r = 0;

	if (l->held.len > 0 && l->warning.len > 0) {
		l->held.len -= 2; /* removes the brace and the LF */
		r = json_print(&l->held, ",\"warning\":%t}\n", l->warning.data, l->warning.len);
	}
	if (r == 0)
		r = add_lines_release(l);
	if (r < 0)
		return r;
	if (!l->array)
		return 0;
	return l->any ? spool_append(&l->values, "]\n", 2) : spool_append(&l->values, "[]\n", 3);
}

/* ---- reading ---- */

static int add_lines_expand(const struct add_lines *l, const uint8_t *p, size_t n, struct buf *out)
{
	int r = 0;

	while (r == 0 && n > 0) {
		const uint8_t *mark = memchr(p, ALLOCATIONS, n);
		size_t before = mark ? (size_t)(mark - p) : n;

		r = buf_append(out, p, before);
		if (r == 0 && mark)
			r = buf_append(out, l->allocations.data, l->allocations.len);
		p += before + !!mark;
		n -= before + !!mark;
	}
	return r;
}

int add_lines_next(struct add_lines *l, struct buf *out)
{
	size_t left = l->values.len - l->read, n = left < HTTP_PAGE_BYTES ? left : HTTP_PAGE_BYTES;
	int r = add_lines_expand(l, l->values.data + l->read, n, out);

	l->read += n;
	if (n == left)
		l->values.len = l->read = 0;
	return r < 0 ? r : n < left;
}
