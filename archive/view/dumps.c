#include "archive/view/dumps.h"

#include <assert.h>
#include <errno.h>
#include <stdalign.h>
#include <stdlib.h>

#include "archive/disk/dump.h"
#include "types/name.h"
#include "types/versions/version_info.h"
#include "util/array.h"
#include "util/varint.h"

#define RECORD_ALIGN alignof(struct view_record)
/* A row of an index has the offset of its record in units of RECORD_ALIGN. */
#define RECORDS_BYTES_MAX ((uint64_t)UINT32_MAX * RECORD_ALIGN)
#define PARTS_MAX (BLOCK_NO_PACK - 1)

static_assert(NAME_FOLDER_MAX <= UINT8_MAX, "view_record.name_len holds each length");

struct dump_part {
	uint32_t number;
	bool is_read;
	bool is_invalid;     /* Some of its lines or links cannot be decoded. */
	size_t begin, end;   /* the offsets of its records */
	struct buf children; /* their numbers, as uint32_t */
	uint16_t cid_len;
	uint8_t cid[];
};

void view_dumps_init(struct view_dumps *dumps, struct view_source *source)
{
	const char *folder = source->folder.job->spool_folder.s;

	*dumps = (struct view_dumps){ .source = source, .records.folder = folder };
	block_table_init(&dumps->by_name.table, folder);
	block_table_init(&dumps->by_cid.table, folder);
	pin_init(&dumps->pin);
}

void view_dumps_deinit(struct view_dumps *dumps)
{
	for (size_t i = 0; i < dumps->n_parts; i++) {
		buf_deinit(&dumps->parts[i]->children);
		free(dumps->parts[i]);
	}
	free(dumps->parts);
	byte_map_deinit(&dumps->parts_by_cid);
	spool_deinit(&dumps->records);
	block_table_deinit(&dumps->by_name.table);
	block_table_deinit(&dumps->by_cid.table);
	pin_deinit(&dumps->pin);
}

void view_dump_deinit(struct view_dump *dump)
{
	buf_deinit(&dump->has_part);
}

/* ---- records ---- */

const char *view_record_name(const struct view_record *record)
{
	return (const char *)record->bytes + record->cid_len;
}

void view_record_cid(const struct view_record *record, struct cid *ret)
{
	ret->len = record->cid_len;
	memcpy(ret->bytes, record->bytes, record->cid_len);
}

static size_t size_of(const struct view_record *record)
{
	const size_t n = sizeof(*record) + record->cid_len + record->name_len + 1;

	return (n + RECORD_ALIGN - 1) / RECORD_ALIGN * RECORD_ALIGN;
}

static struct view_record *record_at(const struct view_dumps *dumps, size_t offset)
{
	return (struct view_record *)(void *)(dumps->records.data + offset);
}

static int add_record(struct view_dumps *dumps, const struct pin *pin, uint32_t part, size_t line)
{
	char folder[NAME_FOLDER_MAX + 1], name[NAME_FOLDER_MAX + 1] = "";
	struct view_record head = { .timestamp = pin->timestamp,
				    .part = part,
				    .line = (uint32_t)line,
				    .cid_len = pin->cid.len,
				    .is_unnamed = pin->name.n == 0 };
	struct view_record *record;
	struct version_info info;
	int r;

	version_info_read(pin, &info);
	head.time = version_is_earlier(&info) ? info.stored : pin->timestamp;
	if (info.untimed != 0)
		head.time = info.untimed;
	head.is_suffixed = info.suffixed;
	head.has_vector = pin_find_metadata(pin, VERSION_VECTOR_KEY) != NULL;
	if (!head.is_unnamed && !version_is_earlier(&info) && pin->type != PIN_TYPE_SHARD &&
	    pin->type != PIN_TYPE_CLUSTERDAG)
		name_shown(folder, name_folder(pin->name.p, pin->name.n, folder), name);
	head.name_len = (uint8_t)strlen(name);
	if ((uint64_t)dumps->records.len >= RECORDS_BYTES_MAX)
		return -EFBIG;
	r = spool_reserve(&dumps->records, size_of(&head));
	if (r < 0)
		return r;
	record = record_at(dumps, dumps->records.len);
	*record = head;
	memcpy(mempcpy(record->bytes, pin->cid.bytes, head.cid_len), name, head.name_len + 1);
	dumps->records.len += size_of(&head);
	return 0;
}

/* ---- parts ---- */

/* Gives the number of the part @cid, which it adds if it is new. Returns 0 or -errno. */
static int find_part(struct view_dumps *dumps, const struct cid *cid, uint32_t *ret)
{
	struct dump_part *part = byte_map_get(&dumps->parts_by_cid, cid->bytes, cid->len);

	if (part) {
		*ret = part->number;
		return 0;
	}
	if (dumps->n_parts == PARTS_MAX || array_room(dumps->parts, dumps->n_parts) < 0)
		return -ENOMEM;
	part = calloc(1, sizeof(*part) + cid->len);
	if (!part)
		return -ENOMEM;
	part->number = (uint32_t)dumps->n_parts;
	part->cid_len = cid->len;
	memcpy(part->cid, cid->bytes, cid->len);
	if (byte_map_put(&dumps->parts_by_cid, part->cid, cid->len, part) < 0) {
		free(part);
		return -ENOMEM;
	}
	dumps->parts[dumps->n_parts++] = part;
	*ret = part->number;
	return 0;
}

static void cid_of_part(const struct dump_part *part, struct cid *ret)
{
	ret->len = part->cid_len;
	memcpy(ret->bytes, part->cid, part->cid_len);
}

/* Decodes the line at @offset into @dumps->pin. Returns its length, -ENOMEM or -EIO. */
static int read_line(struct view_dumps *dumps, const struct buf *leaf, size_t offset, struct err *e)
{
	const struct spool lines = { .data = leaf->data, .len = leaf->len };

	return offset < leaf->len ? archive_dump_read(&lines, offset, &dumps->pin, e)
				  : view_fail(e, -EIO);
}

static int add_lines(struct view_dumps *dumps, struct dump_part *part, const struct buf *leaf)
{
	part->begin = dumps->records.len;
	for (size_t offset = 0; offset < leaf->len;) {
		const uint8_t *end = memchr(leaf->data + offset, '\n', leaf->len - offset);
		int r = read_line(dumps, leaf, offset, NULL);

		if (r >= 0)
			r = add_record(dumps, &dumps->pin, part->number, offset);
		else if (r == -EIO) {
			part->is_invalid = true;
			r = 0;
		}
		if (r < 0) {
			dumps->records.len = part->begin;
			return r;
		}
		offset = end ? (size_t)(end + 1 - leaf->data) : leaf->len;
	}
	part->end = dumps->records.len;
	return 0;
}

static int add_children(struct view_dumps *dumps, struct dump_part *part, uint64_t codec,
			const struct buf *block)
{
	struct dag_links links;
	struct dag_link link;
	struct cid cid;
	int r = dag_links_begin(&links, codec, block->data, block->len);

	buf_reset(&part->children);
	while (r >= 0 && (r = dag_links_next(&links, &link)) == 1) {
		uint32_t child;

		r = cid_from_bytes(link.cid, link.cid_len, &cid, NULL);
		if (r < 0)
			break;
		if (find_part(dumps, &cid, &child) < 0 ||
		    buf_append(&part->children, &child, sizeof(child)) < 0)
			return -ENOMEM;
	}
	part->is_invalid = r < 0;
	return 0;
}

/* Returns 0, also if the archive lacks the part, or -errno. */
static int read_part(struct view_dumps *dumps, struct dump_part *part, struct err *e)
{
	struct err failure = { 0 };
	const struct buf *block;
	struct cid cid;
	int r;

	cid_of_part(part, &cid);
	r = view_source_read(dumps->source, &cid, &block, &failure);
	if (r < 0)
		return r == -EIO && !dumps->source->is_unreadable ? 0 : err_copy(e, r, &failure);
	r = cid_codec(&cid) == CODEC_RAW ? add_lines(dumps, part, block)
					 : add_children(dumps, part, cid_codec(&cid), block);
	part->is_read = r == 0;
	return r < 0 ? view_fail(e, r) : 0;
}

/* ---- the parts of one dump ---- */

static bool has_part(const struct view_dump *dump, uint32_t part)
{
	return part / 8 < dump->has_part.len && (dump->has_part.data[part / 8] >> part % 8 & 1);
}

/* Appends @part to @order, unless @dump has it already. Returns 0 or -ENOMEM. */
static int reach(struct view_dump *dump, uint32_t part, struct buf *order)
{
	if (has_part(dump, part))
		return 0;
	while (dump->has_part.len <= part / 8)
		if (buf_byte(&dump->has_part, 0) < 0)
			return -ENOMEM;
	dump->has_part.data[part / 8] |= (uint8_t)(1 << part % 8);
	return buf_append(order, &part, sizeof(part));
}

static size_t count_numbers(const struct buf *numbers)
{
	return numbers->len / sizeof(uint32_t);
}

static uint32_t number_at(const struct buf *numbers, size_t index)
{
	return ((const uint32_t *)(const void *)numbers->data)[index];
}

/* Loads @dump, and appends the numbers of its parts to @order, each once. */
static int walk(struct view_dumps *dumps, struct view_dump *dump, struct buf *order, struct err *e)
{
	uint32_t root;

	dump->is_loaded = dump->lacks_pins = false;
	buf_reset(&dump->has_part);
	if (find_part(dumps, &dump->root, &root) < 0 || reach(dump, root, order) < 0)
		return view_fail(e, -ENOMEM);
	for (size_t i = 0; i < count_numbers(order); i++) {
		struct dump_part *part = dumps->parts[number_at(order, i)];
		const int r = part->is_read ? 0 : read_part(dumps, part, e);

		if (r < 0)
			return r;
		dump->lacks_pins |= !part->is_read || part->is_invalid;
		for (size_t k = 0; k < count_numbers(&part->children); k++)
			if (reach(dump, number_at(&part->children, k), order) < 0)
				return view_fail(e, -ENOMEM);
	}
	dump->is_loaded = true;
	return 0;
}

int view_dumps_load(struct view_dumps *dumps, struct view_dump *dump, struct err *e)
{
	struct buf order = BUF_INIT(0);
	const int r = walk(dumps, dump, &order, e);

	buf_deinit(&order);
	return r;
}

/* ---- the indexes. A row has the part of its record as its pack. The size of a name's first row
 * says which call of view_dumps_each has last seen that name ---- */

/* A table has CIDs as keys, so a name is wrapped in one with the identity hash. */
static void key_of_name(const char *name, struct cid *ret)
{
	const size_t n = strlen(name);
	uint8_t *out = mempcpy(ret->bytes, (uint8_t[]){ 1, CODEC_RAW, MULTIHASH_IDENTITY }, 3);

	assert(n <= NAME_MAX);
	out = mempcpy(out + varint_put(out, n), name, n);
	ret->len = (uint16_t)(out - ret->bytes);
}

static int extend_index(struct view_dumps *dumps, struct record_index *index, struct err *e)
{
	for (; index->end < dumps->records.len;
	     index->end += size_of(record_at(dumps, index->end))) {
		const struct view_record *record = record_at(dumps, index->end);
		struct block_row *row;
		struct cid key;
		int r;

		if (index == &dumps->by_cid)
			view_record_cid(record, &key);
		else if (record->name_len > 0)
			key_of_name(view_record_name(record), &key);
		else
			continue;
		r = block_table_add(&index->table, &key, &row);
		if (r < 0)
			return view_fail(e, r);
		row->pack = record->part;
		row->offset = (uint32_t)(index->end / RECORD_ALIGN);
	}
	return 0;
}

static int each_with_key(struct view_dumps *dumps, struct record_index *index,
			 const struct view_dump *dump, const struct cid *key, view_record_fn fn,
			 void *arg, struct err *e)
{
	int r = extend_index(dumps, index, e);

	assert(dump->is_loaded);
	for (const struct block_row *row = block_table_find(&index->table, key); r == 0 && row;
	     row = block_table_next(&index->table, row))
		if (has_part(dump, row->pack))
			r = fn(arg, record_at(dumps, (size_t)row->offset * RECORD_ALIGN), e);
	return r;
}

int view_dumps_each_named(struct view_dumps *dumps, const struct view_dump *dump, const char *name,
			  view_record_fn fn, void *arg, struct err *e)
{
	struct cid key;

	key_of_name(name, &key);
	return each_with_key(dumps, &dumps->by_name, dump, &key, fn, arg, e);
}

static int take_record(void *ret, const struct view_record *record, struct err *e)
{
	*(const struct view_record **)ret = record;
	return 1;
}

int view_dumps_find_cid(struct view_dumps *dumps, const struct view_dump *dump,
			const struct cid *cid, const struct view_record **ret, struct err *e)
{
	const int r = each_with_key(dumps, &dumps->by_cid, dump, cid, take_record, ret, e);

	if (r < 0)
		return r;
	return r == 1 ? 0 : -ENOENT;
}

/* Returns whether this call of view_dumps_each sees the name of @record for the first time. */
static bool is_first_of_name(struct view_dumps *dumps, const struct view_record *record)
{
	struct block_row *first;
	struct cid key;

	key_of_name(view_record_name(record), &key);
	first = block_table_find(&dumps->by_name.table, &key);
	if (first->size == dumps->n_visits)
		return false;
	first->size = dumps->n_visits;
	return true;
}

int view_dumps_each(struct view_dumps *dumps, struct view_dump *dump, view_record_fn fn, void *arg,
		    struct err *e)
{
	struct buf order = BUF_INIT(0);
	int r = walk(dumps, dump, &order, e);

	if (r == 0)
		r = extend_index(dumps, &dumps->by_name, e);
	dumps->n_visits++;
	for (size_t i = 0; r == 0 && i < count_numbers(&order); i++) {
		const struct dump_part *part = dumps->parts[number_at(&order, i)];

		for (size_t offset = part->begin; r == 0 && offset < part->end;) {
			const struct view_record *record = record_at(dumps, offset);

			if (record->name_len == 0 || is_first_of_name(dumps, record))
				r = fn(arg, record, e);
			offset += size_of(record);
		}
	}
	buf_deinit(&order);
	return r;
}

int view_dumps_read_pin(struct view_dumps *dumps, const struct view_record *record,
			const struct pin **ret, struct err *e)
{
	const struct buf *leaf;
	struct cid cid;
	int r;

	cid_of_part(dumps->parts[record->part], &cid);
	r = view_source_read(dumps->source, &cid, &leaf, e);
	if (r == 0)
		r = read_line(dumps, leaf, record->line, e);
	if (r < 0)
		return r;
	*ret = &dumps->pin;
	return 0;
}
