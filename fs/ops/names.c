/* by-name/<name>/<cid>.json: links to the pins with this name. */
#include <errno.h>
#include <string.h>

#include "fs/ops/pins.h"
#include "fs/ops/views.h"

/* ---- the folder of names ---- */

static int name_entry(struct call *call, uint64_t number, const char *name, size_t n,
		      struct node_entry *ret)
{
	if (n >= sizeof(ret->name))
		return -ENAMETOOLONG;
	memcpy(ret->name, name, n);
	ret->name[n] = '\0';
	ret->cookie = number;
	ret->timeout = 0;
	return fixed_attr(call, node_id(KIND_NAME, number), &ret->st);
}

static int lookup_by_name(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	uint64_t number;
	int r = call_view(call);

	if (r == 0)
		r = names_find(call->txn, name, strlen(name), &number);
	return r < 0 ? r : name_entry(call, number, name, strlen(name), ret);
}

static int next_by_name(struct call *call, uint64_t dir, struct node_list *list,
			struct node_entry *ret)
{
	uint64_t number, count;
	const char *name;
	size_t n;
	int r = call_view(call);

	if (r == 0)
		r = names_next(call->txn, list->cookie, &number, &name, &n, &count);
	return r < 0 ? r : name_entry(call, number, name, n, ret);
}

const struct node_ops ops_by_name = {
	.lists_pins = true,
	.attr = fixed_attr,
	.lookup = lookup_by_name,
	.next = next_by_name,
};

/* ---- one name ---- */

static void path_name(struct call *call, uint64_t dir)
{
	char shown[96]; /* leaves room for the name of a pin */
	const char *name;
	uint64_t count;
	size_t n;

	if (call_view(call) < 0 || names_get(call->txn, node_serial(dir), &name, &n, &count) < 0)
		return;
	snprintf(shown, sizeof(shown), "%.*s", (int)n, name);
	call_set_path(call, fixed_id(FIXED_BY_NAME), shown);
}

static int attr_name(struct call *call, uint64_t ino, struct stat *st)
{
	const char *name;
	uint64_t count;
	size_t n;
	int r = call_view(call);

	if (r == 0)
		r = names_get(call->txn, node_serial(ino), &name, &n, &count);
	if (r < 0)
		return r == -ENOENT ? -ESTALE : r;
	return fixed_attr(call, ino, st);
}

static int link_entry(struct call *call, const struct pin_row *row, struct node_entry *ret)
{
	struct cid cid;
	int r = cid_from_bytes(row->cid, row->cid_len, &cid, NULL);

	if (r == 0)
		view_link(call, node_id(KIND_NAME_LINK, row->serial), &cid, row->modified_ns, ret);
	ret->cookie = row->serial;
	return r;
}

static int lookup_name(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	struct pin_row row;
	uint64_t serial;
	int r = call_view(call);

	if (r < 0)
		return r;
	r = pin_name_find(call->txn, name, &row);
	if (r < 0)
		return r;
	r = names_next_pin(call->txn, node_serial(dir), row.serial - 1, &serial);
	if (r < 0)
		return r;
	if (serial != row.serial)
		return -ENOENT;
	return link_entry(call, &row, ret);
}

static int next_name(struct call *call, uint64_t dir, struct node_list *list,
		     struct node_entry *ret)
{
	struct pin_row row;
	uint64_t serial;
	int r = call_view(call);

	if (r == 0)
		r = names_next_pin(call->txn, node_serial(dir), list->cookie, &serial);
	if (r == 0)
		r = pinset_row(call->txn, serial, &row);
	return r < 0 ? r : link_entry(call, &row, ret);
}

const struct node_ops ops_name = {
	.lists_pins = true,
	.attr = attr_name,
	.path = path_name,
	.lookup = lookup_name,
	.next = next_name,
	.kept = VIEW_LINKS_KEPT,
};
