#include "archive/disk/snapshot.h"

#include <jansson.h>
#include <unistd.h>

#include "archive/disk/io.h"
#include "archive/disk/packs_internal.h"
#include "types/car.h"
#include "types/cid_block.h"
#include "util/clock.h"
#include "util/rfc3339.h"

#define SNAPSHOT_FILE_MAX 4096
#define INFO_HEAD_MAX 4096 /* the first line of info.json */

/* ---- the files within a snapshot ---- */

int archive_snapshot_walk_file(const struct cid *root, archive_part_fn fn, void *arg, struct err *e)
{
	/* These are the blocks on the way to the next page, and their remaining links. */
	struct packed_block blocks[ARCHIVE_FILE_DEPTH_MAX + 1] = { 0 };
	struct dag_links links[ARCHIVE_FILE_DEPTH_MAX];
	bool has_followed_all = true;
	unsigned depth = 0;
	struct dag_link link;
	struct cid cid;
	int r;

	cid_copy(&cid, root);
	do {
		r = fn(arg, &cid, &blocks[depth], e);
		if (r == 1 && depth < ARCHIVE_FILE_DEPTH_MAX &&
		    packed_block_links(&blocks[depth], &cid, &links[depth]) == 0)
			depth++;
		else if (r == 1)
			has_followed_all = false;
		/* Climb to the nearest block that has a further link. */
		while (depth > 0 && (dag_links_next(&links[depth - 1], &link) != 1 ||
				     cid_from_bytes(link.cid, link.cid_len, &cid, NULL) < 0))
			depth--;
	} while (r >= 0 && depth > 0);
	for (unsigned i = 0; i <= ARCHIVE_FILE_DEPTH_MAX; i++)
		packed_block_deinit(&blocks[i]);
	return r < 0 ? r : has_followed_all;
}

struct file_reader {
	struct packs *packs;
	struct spool *out;
	/* No block occurs twice in a file, so it cannot be larger than the packs. */
	struct block_table seen;
	bool has_holes;
};

/* Appends a page, or descends into another block. */
static int read_part(void *arg, const struct cid *cid, struct packed_block *block, struct err *e)
{
	struct file_reader *reader = arg;
	struct block_row *row;
	int r = 0;

	if (cid_block_can_check(cid) && !block_table_find(&reader->seen, cid))
		r = packs_read(reader->packs, cid, block, e);
	if (r <= 0) {
		reader->has_holes = true;
		return r;
	}
	r = block_table_add(&reader->seen, cid, &row);
	if (r < 0)
		return archive_job_spool_failure(reader->packs->job, r, e);
	if (cid_codec(cid) != CODEC_RAW)
		return 1;
	r = spool_append(reader->out, block->data.data, block->data.len);
	return r < 0 ? archive_job_spool_failure(reader->packs->job, r, e) : 0;
}

/* Appends the readable pages of the file @root. Returns 1 if those are all, 0 if not, or -errno. */
static int read_file(struct packs *packs, const struct cid *root, struct spool *out, struct err *e)
{
	struct file_reader reader = { .packs = packs, .out = out };
	int r;

	block_table_init(&reader.seen, packs->job->spool_folder.s);
	r = archive_snapshot_walk_file(root, read_part, &reader, e);
	block_table_deinit(&reader.seen);
	return r <= 0 ? r : !reader.has_holes;
}

/* ---- the snapshot's own file ---- */

static void take_link(const struct dag_link *link, const char *name, struct cid *ret)
{
	if (link->name_len == strlen(name) && memcmp(link->name, name, link->name_len) == 0)
		cid_from_bytes(link->cid, link->cid_len, ret, NULL);
}

/* Returns 0, -ENOMEM or -EBADMSG. The file is encoded @again, since a wrong byte outside of the
 * block is damage too, although the snapshot stays readable. */
static int parse_root(struct archive_snapshot *snapshot, const uint8_t *data, size_t n,
		      struct buf *again)
{
	struct pb_reader car = pb_reader_of(data, n);
	struct car_block block;
	struct dag_links links;
	struct dag_link link;
	struct cid hashed;

	if (car_next(&car, &block) != 1)
		return -EBADMSG;
	cid_of_block(CODEC_DAG_PB, block.p, block.n, &hashed);
	if (!cid_equal(&hashed, &block.cid) ||
	    dag_links_begin(&links, CODEC_DAG_PB, block.p, block.n) < 0)
		return -EBADMSG;
	while (dag_links_next(&links, &link) == 1) {
		take_link(&link, ARCHIVE_CONTENT_NAME, &snapshot->content);
		take_link(&link, ARCHIVE_INFO_NAME, &snapshot->info_file);
		take_link(&link, ARCHIVE_DUMP_NAME, &snapshot->dump_file);
	}
	if (car_put_head(again, &hashed) < 0 || car_put_block(again, &hashed, block.p, block.n) < 0)
		return -ENOMEM;
	if (again->len != n || memcmp(again->data, data, n) != 0)
		return -EBADMSG;
	return cid_defined(&snapshot->info_file) ? 0 : -EBADMSG;
}

/* Reads the file into the snapshot @arg. Returns 0, -EBADMSG unless it is intact, or -errno. */
static int try_root(void *arg, const struct archive_file *file, bool is_retry)
{
	struct archive_snapshot *snapshot = arg;
	uint8_t data[SNAPSHOT_FILE_MAX];
	struct buf again = BUF_INIT(0);
	int r = -EBADMSG;

	snapshot->content.len = snapshot->info_file.len = snapshot->dump_file.len = 0;
	if (file->size <= sizeof(data))
		r = ON_DISK(snapshot->folder->job, path_read_at(file->fd, data, file->size, 0));
	if (r == 0)
		r = parse_root(snapshot, data, file->size, &again);
	buf_deinit(&again);
	return r;
}

/* Returns 1, 0 if the file is damaged, or -errno. */
static int read_root(struct archive_snapshot *snapshot, const char *name, struct err *e)
{
	const struct archive_folder *folder = snapshot->folder;
	struct archive_file file = { .folder = folder->path.s,
				     .name = name,
				     .packs_folder = folder->packs->path.s,
				     .fd = -1 };
	const int r = archive_io_read(folder->job, &file, try_root, snapshot, e);

	if (file.fd >= 0)
		ON_DISK(folder->job, close(file.fd));
	return r;
}

/* ---- info.json ---- */

/* Returns the length of the line at @offset, with its newline. */
static size_t line_length(const struct spool *text, size_t offset)
{
	const uint8_t *end =
	    offset < text->len ? memchr(text->data + offset, '\n', text->len - offset) : NULL;

	return end ? (size_t)(end + 1 - text->data) - offset : text->len - offset;
}

/* Gives the value of @text, or NULL if it is invalid. Returns 0 or -ENOMEM. Only errno tells these
 * two failures of jansson apart. */
static int parse_json(const char *text, size_t n, json_t **ret, struct err *e)
{
	errno = 0;
	*ret = json_loadb(text, n, JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK, NULL);
	return !*ret && errno == ENOMEM ? err_sys(e, -ENOMEM, "cannot read the snapshot") : 0;
}

/* Reads the first line. Returns 0, -ENOMEM, or -EINVAL for another format. */
static int parse_info_head(struct archive_snapshot *snapshot, struct err *e)
{
	const size_t n = line_length(&snapshot->info, 0);
	char text[INFO_HEAD_MAX + sizeof(ARCHIVE_INFO_END)];
	json_int_t format, n_pins;
	json_t *head = NULL;
	const char *time;

	if (n > 0 && n <= INFO_HEAD_MAX) {
		memcpy(text, snapshot->info.data, n);
		memcpy(text + n, ARCHIVE_INFO_END, sizeof(ARCHIVE_INFO_END));
		if (parse_json(text, strlen(text), &head, e) < 0)
			return -ENOMEM;
	}
	format = json_integer_value(json_object_get(head, "format"));
	n_pins = json_integer_value(json_object_get(head, "pins"));
	time = json_string_value(json_object_get(head, "time"));
	if (format == 0 || n_pins <= 0 || !time ||
	    rfc3339_parse(time, strlen(time), &snapshot->time) < 0)
		snapshot->is_damaged = true;
	else
		snapshot->n_pins = (uint64_t)n_pins;
	json_decref(head);
	if (format != 0 && format != ARCHIVE_FORMAT)
		return err_set(
		    e, -EINVAL,
		    "the snapshot %.250s has the format %lld, and this pinfs reads only the "
		    "format %d; use a later release",
		    snapshot->path.s, (long long)format, ARCHIVE_FORMAT);
	return 0;
}

static int pass_missing(const json_t *entry, archive_missing_fn fn, void *arg, struct err *e)
{
	const json_t *text = json_object_get(entry, "cid"), *name = json_object_get(entry, "name");
	struct cid cid;

	if (!json_is_string(name) ||
	    !(json_is_null(text) ||
	      (json_is_string(text) &&
	       cid_parse(json_string_value(text), json_string_length(text), &cid, NULL) == 0)))
		return err_set(
		    e, -EIO,
		    "the snapshot's list of missing pins cannot be read; choose another snapshot");
	return fn(arg, json_is_null(text) ? NULL : &cid,
		  &(struct pin_text){ json_string_value(name), json_string_length(name) }, e);
}

int archive_snapshot_each_missing(struct archive_snapshot *snapshot, archive_missing_fn fn,
				  void *arg, struct err *e)
{
	const struct spool *info = &snapshot->info;
	int r = 0;

	for (size_t n, offset = line_length(info, 0); r == 0 && offset < info->len; offset += n) {
		const char *line = (const char *)info->data + offset;
		const size_t comma = line[0] == ',';
		json_t *entry = NULL;

		if (line[0] == ARCHIVE_INFO_END[0])
			break;
		n = line_length(info, offset);
		if (n <= PIN_BYTES_MAX && parse_json(line + comma, n - comma, &entry, e) < 0)
			return -ENOMEM;
		r = pass_missing(entry, fn, arg, e);
		json_decref(entry);
	}
	return r;
}

/* ---- opening ---- */

static void init(struct archive_snapshot *snapshot, struct archive_folder *folder)
{
	const char *spool_folder = folder->job->spool_folder.s;

	*snapshot = (struct archive_snapshot){ .folder = folder,
					       .dump.folder = spool_folder,
					       .info.folder = spool_folder };
}

static int refuse_unreadable(const struct archive_snapshot *snapshot, struct err *e)
{
	return err_set(
	    e, -EIO,
	    "%.250s is damaged, lacks a pack, or is no snapshot; give the path of another "
	    "snapshot in that folder, or of a copy of the archive",
	    snapshot->path.s);
}

int archive_snapshot_open(struct archive_snapshot *snapshot, struct archive_folder *folder,
			  const char *name, struct err *e)
{
	const int64_t named_time = archive_folder_time_of(name);
	int r;

	init(snapshot, folder);
	snapshot->path = path_in(folder->path.s, name);
	snapshot->time = named_time != 0 ? named_time : clock_now_ns() / 1000000000;
	r = read_root(snapshot, name, e);
	if (r < 0)
		return r;
	if (!cid_defined(&snapshot->info_file))
		return refuse_unreadable(snapshot, e);
	snapshot->is_damaged = r == 0;
	r = read_file(folder->packs, &snapshot->info_file, &snapshot->info, e);
	if (r < 0)
		return r;
	snapshot->is_damaged |= r == 0;
	r = parse_info_head(snapshot, e);
	if (r == 0 && !(cid_defined(&snapshot->content) && cid_defined(&snapshot->dump_file)))
		return refuse_unreadable(snapshot, e);
	return r;
}

int archive_snapshot_read_dump(struct archive_snapshot *snapshot, struct err *e)
{
	const int r = read_file(snapshot->folder->packs, &snapshot->dump_file, &snapshot->dump, e);

	snapshot->lacks_pins = r <= 0;
	if (r < 0)
		return r;
	return snapshot->dump.len == 0 ? refuse_unreadable(snapshot, e) : 0;
}

/* Gives the time of the snapshot @name, or 0 if neither its name nor its content has one. */
static int find_time(struct archive_folder *folder, const char *name, int64_t *ret, struct err *e)
{
	struct archive_snapshot snapshot;
	struct err failure = { 0 };
	int r;

	*ret = archive_folder_time_of(name);
	if (*ret != 0)
		return 0;
	r = archive_snapshot_open(&snapshot, folder, name, &failure);
	if (snapshot.n_pins > 0)
		*ret = snapshot.time;
	archive_snapshot_close(&snapshot);
	return r == 0 || r == -EIO || r == -EINVAL ? 0 : err_copy(e, r, &failure);
}

int archive_snapshot_find_newest(struct archive_folder *folder, const char **ret_name,
				 int64_t *ret_time, struct err *e)
{
	*ret_name = NULL;
	*ret_time = 0;
	for (size_t i = 0; i < folder->n_snapshots; i++) {
		int64_t time;
		const int r = find_time(folder, folder->snapshots[i], &time, e);

		if (r < 0)
			return r;
		if (*ret_name && time < *ret_time)
			continue;
		*ret_name = folder->snapshots[i];
		*ret_time = time;
	}
	return 0;
}

int archive_snapshot_open_chosen(struct archive_snapshot *snapshot, struct archive_folder *folder,
				 struct err *e)
{
	const char *name = folder->chosen;
	int64_t time;
	int r = name[0] ? 0 : archive_snapshot_find_newest(folder, &name, &time, e);

	init(snapshot, folder);
	if (r < 0)
		return r;
	if (!name)
		return err_set(e, -ENOENT,
			       "%.250s has no snapshot, so no save to it has ended; use another "
			       "archive, or write its path to archive/save",
			       folder->path.s);
	r = archive_snapshot_open(snapshot, folder, name, e);
	snapshot->is_chosen = true;
	archive_job_set_snapshot(folder->job, snapshot->path.s);
	return r < 0 ? r : archive_snapshot_read_dump(snapshot, e);
}

void archive_snapshot_close(struct archive_snapshot *snapshot)
{
	if (snapshot->is_chosen && !snapshot->lacks_pins)
		archive_job_take_dump(snapshot->folder->job, &snapshot->dump);
	spool_deinit(&snapshot->dump);
	spool_deinit(&snapshot->info);
}

/* ---- the selection ---- */

static int report_damage(const struct archive_snapshot *snapshot, struct err *e)
{
	return err_set(
	    e, -EIO,
	    "the snapshot %.250s is damaged, so that %s; repeat the command with another "
	    "snapshot in that folder, or with a copy of the archive",
	    snapshot->path.s,
	    snapshot->lacks_pins ? "some of its pins are unknown" : "it cannot be proven complete");
}

int archive_snapshot_each_selected(struct archive_snapshot *snapshot, archive_pin_fn fn, void *arg,
				   struct err *e)
{
	const struct archive_folder *folder = snapshot->folder;
	bool has_any;
	int r;

	if (!folder->selection.s[0])
		return archive_dump_each(folder->job, &snapshot->dump, fn, arg, e);
	r = archive_dump_each_of(folder->job, &snapshot->dump, folder->selection.s, fn, arg,
				 &has_any, e);
	if (r != 0 || has_any)
		return r;
	if (snapshot->lacks_pins)
		return report_damage(snapshot, e);
	return err_set(e, -ENOENT,
		       "the snapshot %.200s has no pin with the name or CID '%.150s'; archive/dump "
		       "lists its pins, and a folder can only be chosen as a whole",
		       snapshot->path.s, folder->selection.s);
}

static int report_unstored(void *arg, const struct cid *cid, const struct pin_text *name,
			   struct err *e)
{
	const struct archive_folder *folder = arg;

	if (!cid && (!folder->selection.s[0] || archive_selects_name(folder->selection.s, name)))
		archive_job_add_missing(folder->job, NULL, name);
	return 0;
}

int archive_snapshot_report_gaps(struct archive_snapshot *snapshot, struct err *e)
{
	const int r = archive_snapshot_each_missing(snapshot, report_unstored, snapshot->folder, e);

	return r == 0 && (snapshot->lacks_pins || snapshot->is_damaged) ? report_damage(snapshot, e)
									: r;
}
