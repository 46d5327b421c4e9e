#include "types/damage_report.h"

#include <assert.h>
#include <endian.h>

#include "types/unixfs_names.h"

/* A copy and a hole have the same form: the CID, this head, and a body. */
struct head {
	uint32_t body_len; /* big-endian */
	uint8_t flags[3], n_machines;
};

/* Also reserves the room for the body. */
static int add_head(struct buf *out, const struct cid *cid, struct head head, size_t body_len)
{
	const int r = buf_reserve(out, cid->len + sizeof(head) + body_len);

	if (r < 0)
		return r;
	head.body_len = htobe32((uint32_t)body_len);
	buf_append(out, cid->bytes, cid->len);
	return buf_append(out, &head, sizeof(head));
}

int damage_report_add_copy(struct buf *out, const struct damage_report_copy *copy)
{
	const struct head head = { .flags = { copy->is_present, copy->has_root, copy->is_usable },
				   .n_machines = copy->n_machines };
	size_t body_len = 1 + copy->holes.len;
	int r;

	assert(copy->n_awaited <= DAMAGE_REPORT_AWAITED_MAX);
	for (size_t i = 0; i < copy->n_awaited; i++)
		body_len += 1U + copy->awaited[i].len;
	r = add_head(out, &copy->cid, head, body_len);
	if (r < 0)
		return r;
	buf_byte(out, copy->n_awaited);
	for (size_t i = 0; i < copy->n_awaited; i++) {
		buf_byte(out, copy->awaited[i].len);
		buf_append(out, copy->awaited[i].bytes, copy->awaited[i].len);
	}
	return buf_append(out, copy->holes.data, copy->holes.len);
}

int damage_report_add_hole(struct buf *out, const struct damage_report_hole *hole)
{
	const struct head head = { .flags = { hole->was_present, hole->is_accepted,
					      hole->is_lost } };
	const int r = add_head(out, &hole->cid, head, sizeof(hole->entry) + hole->path_len);

	if (r < 0)
		return r;
	buf_append(out, &hole->entry, sizeof(hole->entry));
	return buf_append(out, hole->path, hole->path_len);
}

/* Returns the next @n bytes, or NULL if there are fewer. */
static const uint8_t *take(struct damage_report *rest, size_t n)
{
	if (rest->len < n)
		return NULL;
	rest->data += n;
	rest->len -= n;
	return rest->data - n;
}

static bool take_entry(struct damage_report *rest, struct cid *cid, struct head *head,
		       struct damage_report *body)
{
	const int len = rest->len > 0 ? cid_prefix_len(rest->data, rest->len, NULL) : 0;
	const uint8_t *bytes = len > 0 ? take(rest, (size_t)len + sizeof(*head)) : NULL;

	if (!bytes || cid_from_bytes(bytes, (size_t)len, cid, NULL) < 0)
		return false;
	memcpy(head, bytes + len, sizeof(*head));
	body->len = be32toh(head->body_len);
	body->data = take(rest, body->len);
	return body->data != NULL;
}

static bool take_peer(struct damage_report *rest, struct peerid *ret)
{
	const uint8_t *len = take(rest, 1), *bytes = len ? take(rest, *len) : NULL;

	return bytes && peerid_from_bytes(bytes, *len, ret, NULL) == 0;
}

bool damage_report_next_copy(struct damage_report *rest, struct damage_report_copy *ret)
{
	const uint8_t *n_awaited;
	struct head head;

	if (!take_entry(rest, &ret->cid, &head, &ret->holes))
		return false;
	n_awaited = take(&ret->holes, 1);
	if (!n_awaited || *n_awaited > DAMAGE_REPORT_AWAITED_MAX)
		return false;
	ret->is_present = head.flags[0];
	ret->has_root = head.flags[1];
	ret->is_usable = head.flags[2];
	ret->n_machines = head.n_machines;
	ret->n_awaited = *n_awaited;
	for (size_t i = 0; i < ret->n_awaited; i++)
		if (!take_peer(&ret->holes, &ret->awaited[i]))
			return false;
	return true;
}

bool damage_report_next_hole(struct damage_report *rest, struct damage_report_hole *ret)
{
	const uint8_t *entry;
	struct damage_report path;
	struct head head;

	if (!take_entry(rest, &ret->cid, &head, &path))
		return false;
	entry = take(&path, sizeof(ret->entry));
	if (!entry || path.len > UINT16_MAX)
		return false;
	memcpy(&ret->entry, entry, sizeof(ret->entry));
	ret->was_present = head.flags[0];
	ret->is_accepted = head.flags[1];
	ret->is_lost = head.flags[2];
	ret->path = (const char *)path.data;
	ret->path_len = (uint16_t)path.len;
	return true;
}

/* Reports advise to remove the path, so it must not lead out of its folder. */
static bool has_valid_path(const struct damage_report_hole *hole)
{
	size_t start = 0;

	for (size_t i = 0; hole->path_len > 0 && i <= hole->path_len; i++) {
		if (i < hole->path_len && hole->path[i] != '/')
			continue;
		if (!unixfs_name_fits(hole->path + start, i - start))
			return false;
		start = i + 1;
	}
	return true;
}

bool damage_report_is_valid(struct damage_report damage_report)
{
	bool is_valid = damage_report.len <= DAMAGE_REPORT_MAX;
	struct damage_report_copy copy;
	struct damage_report_hole hole;

	while (is_valid && damage_report.len > 0) {
		is_valid = damage_report_next_copy(&damage_report, &copy);
		while (is_valid && copy.holes.len > 0)
			is_valid =
			    damage_report_next_hole(&copy.holes, &hole) && has_valid_path(&hole);
	}
	return is_valid;
}
