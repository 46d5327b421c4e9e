/* Values are protobuf messages, in which a field with the value 0 is left out. */
#include "content/overlay/items.h"

#include <errno.h>
#include <string.h>

#include "types/pb_wire.h"

enum {
	INODE_PARENT = 1,
	INODE_NAME,
	INODE_CONTENT,
	INODE_MODE,
	INODE_SIZE,
	INODE_MTIME,
	INODE_CTIME,
	INODE_FLAGS,
	INODE_UNTIMED,
	INODE_CHANGED,
	INODE_TOUCHED,
	INODE_DRAFT_SINCE,
	INODE_DRAFT_FLAW,
	INODE_PARTIAL,
	INODE_BASE, /* four fields each, in the order of struct base */
	INODE_BUILT = INODE_BASE + 4,
	/* This flag refines DRAFT_DAMAGED. Stored logs have it here, and not as a flaw. */
	INODE_BASELESS = INODE_BUILT + 4,
	INODE_FIELDS,
};

enum {
	ENTRY_CHILD = 1,
	ENTRY_FLAGS,
	ENTRY_FIELDS,
};

enum {
	EXTENT_START = 1,
	EXTENT_SEGMENT,
	EXTENT_AT,
	EXTENT_FIELDS,
};

enum {
	NAME_BASE = 1,
	NAME_ORIGIN,
	NAME_CHANGED,
	NAME_STORED,
	NAME_ENDED,
	NAME_VERSION_SEQ,
	NAME_VERSION,
	NAME_VERSION_BLOCKS,
	NAME_SAFE_TIME,
	NAME_VERSION_TIME,
	NAME_FROZEN_TIME,
	NAME_FIRST_TIME,
	NAME_FLAGS,
	NAME_UID,
	NAME_SOURCE,
	NAME_MOVED_ROOT,
	NAME_ABANDONED,
	NAME_GENERATION,
	NAME_FIELDS,
};

/* ---- writing ---- */

static void put_number(struct pb_writer *writer, unsigned field, uint64_t value)
{
	if (value != 0)
		pb_put_uint(writer, field, value);
}

static void put_cid(struct pb_writer *writer, unsigned field, const struct cid *cid)
{
	if (cid_defined(cid))
		pb_put_bytes(writer, field, cid->bytes, cid->len);
}

/* The first flag is the lowest bit. */
static void put_flags(struct pb_writer *writer, unsigned field, const bool *flags, size_t n)
{
	uint64_t bits = 0;

	for (size_t i = 0; i < n; i++)
		bits |= (uint64_t)flags[i] << i;
	put_number(writer, field, bits);
}

static void put_base(struct pb_writer *writer, unsigned field, const struct base *base)
{
	put_cid(writer, field, &base->cid);
	put_number(writer, field + 1, base->blocks);
	put_number(writer, field + 2, base->size);
	put_number(writer, field + 3, base->seq);
}

int inode_encode(const struct inode *inode, struct buf *out)
{
	const struct attr *attr = &inode->attr;
	const bool flags[] = { attr->untimed, attr->provisional, attr->opaque };
	const bool is_baseless = inode->draft.flaw == DRAFT_BASELESS;
	struct pb_writer writer = pb_writer_of(out);

	put_number(&writer, INODE_PARENT, inode->parent);
	pb_put_bytes(&writer, INODE_NAME, inode->name, strlen(inode->name));
	put_number(&writer, INODE_CONTENT, inode->content);
	put_number(&writer, INODE_MODE, attr->mode);
	put_number(&writer, INODE_SIZE, attr->size);
	put_number(&writer, INODE_MTIME, (uint64_t)attr->mtime_ns);
	put_number(&writer, INODE_CTIME, (uint64_t)attr->ctime_ns);
	put_flags(&writer, INODE_FLAGS, flags, sizeof(flags));
	put_number(&writer, INODE_UNTIMED, S_ISDIR(attr->mode) ? (uint64_t)inode->untimed_ns : 0);
	put_number(&writer, INODE_CHANGED, inode->changed);
	put_number(&writer, INODE_TOUCHED, inode->touched);
	put_number(&writer, INODE_DRAFT_SINCE, (uint64_t)inode->draft.since_ns);
	put_number(&writer, INODE_DRAFT_FLAW, is_baseless ? DRAFT_DAMAGED : inode->draft.flaw);
	put_number(&writer, INODE_PARTIAL, inode->draft.partial);
	put_base(&writer, INODE_BASE, &inode->base);
	put_base(&writer, INODE_BUILT, &inode->built);
	put_number(&writer, INODE_BASELESS, is_baseless);
	return pb_end(&writer);
}

int entry_encode(const struct entry *entry, struct buf *out)
{
	const bool flags[] = { entry->covers, entry->partial };
	struct pb_writer writer = pb_writer_of(out);

	put_number(&writer, ENTRY_CHILD, entry->child);
	put_flags(&writer, ENTRY_FLAGS, flags, sizeof(flags));
	return pb_end(&writer);
}

int extent_encode(const struct extent *extent, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	put_number(&writer, EXTENT_START, extent->start);
	put_number(&writer, EXTENT_SEGMENT, extent->segment);
	put_number(&writer, EXTENT_AT, extent->segment ? extent->at : 0);
	return pb_end(&writer);
}

int name_state_encode(const struct name_state *state, struct buf *out)
{
	const bool flags[] = { state->pinned,  state->was_earlier, state->moved,    state->borrows,
			       state->partial, state->has_drafts,  state->converted };
	struct pb_writer writer = pb_writer_of(out);

	put_cid(&writer, NAME_BASE, &state->base);
	put_cid(&writer, NAME_ORIGIN, &state->origin);
	put_number(&writer, NAME_CHANGED, state->changed);
	put_number(&writer, NAME_STORED, state->stored);
	put_number(&writer, NAME_ENDED, state->ended);
	put_number(&writer, NAME_VERSION_SEQ, state->version_seq);
	put_cid(&writer, NAME_VERSION, &state->version);
	put_number(&writer, NAME_VERSION_BLOCKS, state->version_blocks);
	put_number(&writer, NAME_SAFE_TIME, (uint64_t)state->safe_s);
	put_number(&writer, NAME_VERSION_TIME, (uint64_t)state->version_s);
	put_number(&writer, NAME_FROZEN_TIME, (uint64_t)state->frozen_s);
	put_number(&writer, NAME_FIRST_TIME, (uint64_t)state->first_s);
	put_flags(&writer, NAME_FLAGS, flags, sizeof(flags));
	put_number(&writer, NAME_UID, state->uid);
	put_cid(&writer, NAME_SOURCE, &state->source);
	put_number(&writer, NAME_MOVED_ROOT, state->moved_root);
	put_number(&writer, NAME_ABANDONED, state->abandoned);
	put_number(&writer, NAME_GENERATION, state->generation);
	return pb_end(&writer);
}

/* ---- checking ---- */

static bool is_file_name(const char *name, size_t n)
{
	return n > 0 && n <= NAME_MAX && !memchr(name, '/', n) && !memchr(name, '\0', n);
}

static bool is_number(uint64_t number)
{
	return number > OVERLAY_ROOT && number >> OVERLAY_NUMBER_BITS == 0;
}

static bool is_cid(const struct pb_field *field)
{
	struct cid cid;

	return field->n == 0 || cid_from_bytes(field->p, field->n, &cid, NULL) == 0;
}

static bool is_inode(const uint8_t *value, size_t size)
{
	struct pb_field fields[INODE_FIELDS] = { 0 };
	mode_t mode;

	if (pb_last(value, size, fields, INODE_FIELDS) < 0)
		return false;
	mode = (mode_t)fields[INODE_MODE].value;
	if (fields[INODE_DRAFT_SINCE].value ? !S_ISREG(mode) : fields[INODE_PARTIAL].value != 0)
		return false;
	return (S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode)) &&
	       is_file_name((const char *)fields[INODE_NAME].p, fields[INODE_NAME].n) &&
	       fields[INODE_SIZE].value <= INT64_MAX &&
	       fields[INODE_DRAFT_FLAW].value <= DRAFT_DAMAGED && is_cid(&fields[INODE_BASE]) &&
	       is_cid(&fields[INODE_BUILT]);
}

static bool is_entry(const uint8_t *value, size_t size)
{
	struct pb_field fields[ENTRY_FIELDS] = { 0 };

	return pb_last(value, size, fields, ENTRY_FIELDS) == 0 &&
	       (fields[ENTRY_CHILD].value == 0 || is_number(fields[ENTRY_CHILD].value));
}

static bool is_extent(uint64_t end, const uint8_t *value, size_t size)
{
	struct pb_field fields[EXTENT_FIELDS] = { 0 };

	if (pb_last(value, size, fields, EXTENT_FIELDS) < 0 || fields[EXTENT_START].value >= end)
		return false;
	return fields[EXTENT_SEGMENT].value == 0 ||
	       (fields[EXTENT_SEGMENT].value < UINT32_MAX &&
		fields[EXTENT_AT].value <= UINT32_MAX &&
		end - fields[EXTENT_START].value <= UINT32_MAX - fields[EXTENT_AT].value);
}

static bool is_name_state(const uint8_t *value, size_t size)
{
	struct pb_field fields[NAME_FIELDS] = { 0 };

	return pb_last(value, size, fields, NAME_FIELDS) == 0 && is_cid(&fields[NAME_BASE]) &&
	       is_cid(&fields[NAME_ORIGIN]) && is_cid(&fields[NAME_VERSION]) &&
	       is_cid(&fields[NAME_SOURCE]);
}

static bool is_vector(const uint8_t *value, size_t size)
{
	struct version_vector vector = { .n_seen = 0 };
	const int r = version_vector_decode(value, size, &vector);

	version_vector_deinit(&vector);
	return r != -EBADMSG;
}

bool item_is_valid(const struct key *key, const uint8_t *value, size_t size)
{
	const bool has_name = is_file_name(key->name, strlen(key->name));

	switch (key->kind) {
	case ITEM_INODE:
		return is_number(key->id) && (!value || is_inode(value, size));
	case ITEM_DRAFT:
		return is_number(key->id) && (size == 0 || is_inode(value, size));
	case ITEM_ENTRY:
		return has_name && key->id > 0 && (!value || is_entry(value, size));
	case ITEM_EXTENT:
		return key->id > 0 && key->end <= INT64_MAX &&
		       (!value || is_extent(key->end, value, size));
	case ITEM_NAME:
		return has_name && key->id == 0 && (!value || is_name_state(value, size));
	case ITEM_VECTOR:
		return has_name && key->id <= VECTOR_OF_VERSION &&
		       (!value || is_vector(value, size));
	}
	return false;
}

/* ---- reading ---- */

static void get_cid(const struct pb_field *field, struct cid *ret)
{
	ret->len = (uint16_t)field->n;
	if (field->n > 0)
		memcpy(ret->bytes, field->p, field->n);
}

static void get_flags(const struct pb_field *field, bool *const *flags, size_t n)
{
	for (size_t i = 0; i < n; i++)
		*flags[i] = field->value >> i & 1;
}

static void get_base(const struct pb_field *fields, struct base *ret)
{
	get_cid(&fields[0], &ret->cid);
	ret->blocks = fields[1].value;
	ret->size = fields[2].value;
	ret->seq = fields[3].value;
}

void inode_decode(uint64_t number, const uint8_t *value, size_t size, struct inode *ret)
{
	struct attr *attr = &ret->attr;
	bool *const flags[] = { &attr->untimed, &attr->provisional, &attr->opaque };
	struct pb_field fields[INODE_FIELDS] = { 0 };

	pb_last(value, size, fields, INODE_FIELDS);
	ret->number = number;
	ret->parent = fields[INODE_PARENT].value;
	memcpy(ret->name, fields[INODE_NAME].p, fields[INODE_NAME].n);
	ret->name[fields[INODE_NAME].n] = '\0';
	ret->content = fields[INODE_CONTENT].value;
	attr->mode = (mode_t)fields[INODE_MODE].value;
	attr->size = fields[INODE_SIZE].value;
	attr->mtime_ns = (int64_t)fields[INODE_MTIME].value;
	attr->ctime_ns = (int64_t)fields[INODE_CTIME].value;
	get_flags(&fields[INODE_FLAGS], flags, sizeof(flags) / sizeof(*flags));
	ret->untimed_ns = (int64_t)fields[INODE_UNTIMED].value;
	ret->changed = fields[INODE_CHANGED].value;
	ret->touched = fields[INODE_TOUCHED].value;
	ret->draft.since_ns = (int64_t)fields[INODE_DRAFT_SINCE].value;
	ret->draft.flaw = (enum draft_flaw)fields[INODE_DRAFT_FLAW].value;
	if (fields[INODE_BASELESS].value)
		ret->draft.flaw = DRAFT_BASELESS;
	ret->draft.partial = (uint32_t)fields[INODE_PARTIAL].value;
	get_base(&fields[INODE_BASE], &ret->base);
	get_base(&fields[INODE_BUILT], &ret->built);
}

struct entry entry_of(const struct item *item)
{
	struct pb_field fields[ENTRY_FIELDS] = { 0 };
	struct entry entry;
	bool *const flags[] = { &entry.covers, &entry.partial };

	pb_last(item_value(item), item->size, fields, ENTRY_FIELDS);
	entry.child = fields[ENTRY_CHILD].value;
	get_flags(&fields[ENTRY_FLAGS], flags, sizeof(flags) / sizeof(*flags));
	return entry;
}

struct extent extent_decode(uint64_t end, const uint8_t *value, size_t size)
{
	struct pb_field fields[EXTENT_FIELDS] = { 0 };

	pb_last(value, size, fields, EXTENT_FIELDS);
	return (struct extent){ .start = fields[EXTENT_START].value,
				.end = end,
				.segment = (uint32_t)fields[EXTENT_SEGMENT].value,
				.at = (uint32_t)fields[EXTENT_AT].value };
}

void name_state_of(const struct item *item, struct name_state *ret)
{
	bool *const flags[] = { &ret->pinned,  &ret->was_earlier, &ret->moved,    &ret->borrows,
				&ret->partial, &ret->has_drafts,  &ret->converted };
	struct pb_field fields[NAME_FIELDS] = { 0 };

	pb_last(item_value(item), item->size, fields, NAME_FIELDS);
	get_cid(&fields[NAME_BASE], &ret->base);
	get_cid(&fields[NAME_ORIGIN], &ret->origin);
	ret->changed = fields[NAME_CHANGED].value;
	ret->stored = fields[NAME_STORED].value;
	ret->ended = fields[NAME_ENDED].value;
	ret->version_seq = fields[NAME_VERSION_SEQ].value;
	get_cid(&fields[NAME_VERSION], &ret->version);
	ret->version_blocks = fields[NAME_VERSION_BLOCKS].value;
	ret->safe_s = (int64_t)fields[NAME_SAFE_TIME].value;
	ret->version_s = (int64_t)fields[NAME_VERSION_TIME].value;
	ret->frozen_s = (int64_t)fields[NAME_FROZEN_TIME].value;
	ret->first_s = (int64_t)fields[NAME_FIRST_TIME].value;
	get_flags(&fields[NAME_FLAGS], flags, sizeof(flags) / sizeof(*flags));
	ret->uid = (uid_t)fields[NAME_UID].value;
	get_cid(&fields[NAME_SOURCE], &ret->source);
	ret->moved_root = fields[NAME_MOVED_ROOT].value;
	ret->abandoned = fields[NAME_ABANDONED].value;
	ret->generation = fields[NAME_GENERATION].value;
}

/* ---- finding items in a map ---- */

bool inode_find(const struct map *map, enum item_kind kind, uint64_t number, struct inode *ret)
{
	const struct key key = inode_key(kind, number);
	const struct item *item = map_get(map, &key);

	if (!item || item->size == 0)
		return false;
	inode_of(item, ret);
	return true;
}

bool inode_exists(const struct map *map, uint64_t number)
{
	const struct key key = inode_key(ITEM_INODE, number);

	return map_get(map, &key) != NULL;
}

const struct item *entry_find(const struct map *map, uint64_t folder, const char *name)
{
	return map_get(map, &(struct key){ ITEM_ENTRY, folder, 0, name });
}

bool folder_has_entries(const struct map *map, uint64_t folder)
{
	return map_next(map, &(struct key){ ITEM_ENTRY, folder, 0, "" }) != NULL;
}

bool name_state_find(const struct map *map, const char *name, struct name_state *ret)
{
	const struct item *item = map_get(map, &(struct key){ ITEM_NAME, 0, 0, name });

	if (item)
		name_state_of(item, ret);
	return item != NULL;
}

static int add_visit(struct buf *list, const struct item *item)
{
	const struct visit visit = { .item = item, .entry = entry_of(item) };

	return buf_append(list, &visit, sizeof(visit));
}

int subtree_list(const struct map *map, const char *name, struct buf *ret)
{
	const struct item *top = entry_find(map, OVERLAY_ROOT, name);
	int r = top ? add_visit(ret, top) : 0;

	for (size_t i = 0; r == 0 && i < ret->len / sizeof(struct visit); i++) {
		const uint64_t child = ((struct visit *)(void *)ret->data)[i].entry.child;
		const size_t first = ret->len / sizeof(struct visit);
		struct visit *visit;

		map_each (item, map, ITEM_ENTRY, child) {
			r = add_visit(ret, item);
			if (r < 0)
				return r;
		}
		visit = (struct visit *)(void *)ret->data + i;
		visit->first = first;
		visit->n = ret->len / sizeof(struct visit) - first;
	}
	return r;
}
