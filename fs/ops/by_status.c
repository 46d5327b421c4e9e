/*
 * status/by/<status>/: links to the pins that have this status on this peer, and the unions
 * error and queued. They are read from the store's index by status, except for `pinning`, which
 * the tracker knows, and for CIDs that are being unpinned, which are in the list of unpins.
 */
#include <errno.h>
#include <string.h>

#include "fs/ops/views.h"
#include "types/status.h"

enum {
	UNION_ERROR = STATUS_NR,
	UNION_QUEUED,
	BY_NR
};

static const char *by_name(uint64_t by)
{
	switch (by) {
	case UNION_ERROR:
		return "error";
	case UNION_QUEUED:
		return "queued";
	default:
		return status_name((enum status)by);
	}
}

static uint32_t by_set(uint64_t by)
{
	const char *name = by_name(by);

	return status_set(name, strlen(name));
}

/* ---- the folder status/by ---- */

static int by_entry(struct call *call, uint64_t by, struct node_entry *ret)
{
	node_entry_set(ret, by_name(by), by + 1, 1.0);
	return fixed_attr(call, node_id(KIND_BY_STATUS, by), &ret->st);
}

static int lookup_by(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	for (uint64_t by = 0; by < BY_NR; by++)
		if (strcmp(name, by_name(by)) == 0)
			return by_entry(call, by, ret);
	return -ENOENT;
}

static int next_by(struct call *call, uint64_t dir, struct node_list *list, struct node_entry *ret)
{
	return list->cookie < BY_NR ? by_entry(call, list->cookie, ret) : -ENOENT;
}

const struct node_ops ops_by = {
	.attr = fixed_attr,
	.lookup = lookup_by,
	.next = next_by,
};

/* ---- a folder of one status ---- */

static void path_by_status(struct call *call, uint64_t dir)
{
	call_set_path(call, fixed_id(FIXED_BY), by_name(node_serial(dir)));
}

/*
 * Position in a listing, which consists of one list for each status in the set, ordered by rank
 * and serial, and then the list of unpins. Cookie: list + 1 << 58 | rank << 56 | serial.
 */
#define LIST_SHIFT 58
#define RANK_SHIFT 56
#define RANK_MASK 3
#define LIST_UNPINS STATUS_NR

static uint64_t make_cookie(unsigned list, uint8_t rank, uint64_t serial)
{
	return (uint64_t)(list + 1) << LIST_SHIFT | (uint64_t)rank << RANK_SHIFT | serial;
}

static int link_entry(struct call *call, const struct view_row *row, uint64_t cookie,
		      struct node_entry *ret)
{
	view_link(call, node_id(KIND_STATUS_LINK, row->serial), &row->cid, row->since_ns, ret);
	ret->cookie = cookie;
	return 0;
}

static int next_unpin(struct call *call, uint32_t set, uint64_t after, uint64_t *end,
		      struct view_row *ret)
{
	int r;

	do {
		r = view_next_unpin(call, after, end, ret);
		if (r == 0)
			after = ret->serial;
	} while (r == 0 && !(set & 1u << ret->status));
	return r;
}

static int next_by_status(struct call *call, uint64_t dir, struct node_list *listing,
			  struct node_entry *ret)
{
	uint32_t set = by_set(node_serial(dir));
	unsigned list = listing->cookie ? (unsigned)(listing->cookie >> LIST_SHIFT) - 1 : 0;
	struct status_place place = { .rank = listing->cookie >> RANK_SHIFT & RANK_MASK,
				      .serial = listing->cookie & ((1ULL << RANK_SHIFT) - 1) };
	struct view_row row;
	int r = call_view(call);

	for (; r == 0 && list < LIST_UNPINS; list++) {
		if (set & 1u << list) {
			r = view_next_pin(call, (enum status)list, &place, &row);
			if (r == 0)
				return link_entry(call, &row,
						  make_cookie(list, place.rank, row.serial), ret);
			r = r == -ENOENT ? 0 : r;
		}
		place = (struct status_place){ 0 };
	}
	if (r == 0)
		r = next_unpin(call, set, place.serial, &listing->u[0], &row);
	return r < 0 ? r : link_entry(call, &row, make_cookie(LIST_UNPINS, 0, row.serial), ret);
}

static int lookup_by_status(struct call *call, uint64_t dir, const char *name,
			    struct node_entry *ret)
{
	struct view_row row;
	int r = view_find(call, name, &row);

	if (r == 0 && !(by_set(node_serial(dir)) & 1u << row.status))
		r = -ENOENT;
	return r < 0 ? r : link_entry(call, &row, 0, ret);
}

const struct node_ops ops_by_status = {
	.lists_pins = true,
	.attr = fixed_attr,
	.path = path_by_status,
	.lookup = lookup_by_status,
	.next = next_by_status,
	.kept = VIEW_LINKS_KEPT,
};
