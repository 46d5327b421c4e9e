/*
 * Reads the log at a start.
 *
 * Each batch says how far the log was on disk when it was written. A batch after the last such
 * point that is missing or wrong was torn by a power failure: the log is cut there, so the map is
 * that after some batch. A batch before that point is damage: the replay keeps a copy of the
 * segment, and continues with the next batch that it can read. Bytes that the disk fails to read
 * are no sign of a power failure: the replay fails rather than cut them off.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/redo.h"

#define READ_BYTES ((size_t)1 << 20)
#define RECORDS_FILE_MAX (SEGMENT_BYTES_MAX + 2 * BATCH_RECORDS_MAX)
#define SECTOR_BYTES 512
#define PAGE_BYTES 4096
#define SEARCHED_BYTES_MAX ((size_t)1 << 20) /* how much of a damaged range is searched */

/* ---- files ---- */

static int compare_numbers(const void *a, const void *b)
{
	const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static int add_segments(struct redo *log)
{
	struct buf list = BUF_INIT(0);
	int r = log->disk->list(log->arg, &list);
	const size_t n = list.len / sizeof(uint32_t);
	uint32_t *numbers = (uint32_t *)(void *)list.data;

	if (r == 0 && n > 0)
		qsort(numbers, n, sizeof(*numbers), compare_numbers);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (numbers[i] != (i > 0 ? numbers[i - 1] : 0))
			r = redo_add_segment(log, numbers[i]);
	buf_deinit(&list);
	return r;
}

/* The last bytes of the log that the disk has failed to read. */
struct unreadable {
	uint32_t segment; /* 0 if there are none */
	enum redo_file file;
	uint64_t end; /* the offset in the records file up to which batches are affected */
};

static void note_unreadable(struct unreadable *last, struct unreadable found)
{
	if (found.segment > last->segment ||
	    (found.segment == last->segment && found.end > last->end))
		*last = found;
}

/* Reads like redo_disk.read, but after EIO once more, page by page. A page that fails again reads
 * as zeros, and is noted in @unreadable. */
static ssize_t read_pages(const struct redo *log, uint32_t segment, enum redo_file file,
			  uint64_t at, uint8_t *data, size_t n, struct unreadable *unreadable)
{
	ssize_t part = log->disk->read(log->arg, segment, file, at, data, n);
	size_t done = 0;

	if (part != -EIO)
		return part;
	for (; done < n && part != 0; done += (size_t)part) {
		const size_t rest = PAGE_BYTES - (at + done) % PAGE_BYTES;
		const size_t wanted = rest < n - done ? rest : n - done;

		part = log->disk->read(log->arg, segment, file, at + done, data + done, wanted);
		if (part == -EIO) {
			memset(data + done, 0, wanted);
			part = (ssize_t)wanted;
			note_unreadable(unreadable,
					(struct unreadable){ segment, file, at + done + wanted });
		}
		if (part < 0)
			return part;
	}
	return (ssize_t)done;
}

/* A missing file counts as empty. */
static int read_records(const struct redo *log, uint32_t segment, struct buf *ret,
			struct unreadable *unreadable)
{
	ssize_t n;

	buf_reset(ret);
	do {
		const int r = buf_reserve(ret, READ_BYTES);

		if (r < 0)
			return r;
		n = read_pages(log, segment, REDO_RECORDS, ret->len, ret->data + ret->len,
			       READ_BYTES, unreadable);
		ret->len += n > 0 ? (size_t)n : 0;
	} while (n == READ_BYTES && ret->len < RECORDS_FILE_MAX);
	if (n < 0 && n != -ENOENT)
		return (int)n;
	return segment_format(ret->data, ret->len) > REDO_FORMAT ? -EPROTONOSUPPORT : 0;
}

/* Returns 1 if the data of a batch matches its checksum, and 0 if not. @data gets the bytes that
 * exist. */
static int check_data(const struct redo *log, uint32_t segment, const struct batch_head *head,
		      struct buf *data, struct unreadable *unreadable)
{
	ssize_t n;

	buf_reset(data);
	if (head->data == 0)
		return 1;
	n = buf_reserve(data, head->data);
	if (n == 0)
		n = read_pages(log, segment, REDO_DATA, head->data_at, data->data, head->data,
			       unreadable);
	if (n < 0)
		return n == -ENOENT ? 0 : (int)n;
	data->len = (size_t)n;
	return data->len == head->data && batch_checksum(data->data, data->len) == head->data_sum;
}

int redo_verify(const struct redo *log, uint32_t segment, struct buf *ret)
{
	struct buf file = BUF_INIT(0), data = BUF_INIT(0);
	struct batch batch = { .end = 0 };
	struct unreadable unreadable = { 0 };
	int r = read_records(log, segment, &file, &unreadable);

	while (r >= 0 && batch_find(file.data, file.len, batch.end, &batch)) {
		const struct redo_range range = { segment, batch.head.data_at, batch.head.data };

		r = check_data(log, segment, &batch.head, &data, &unreadable);
		if (r == 0)
			r = buf_append(ret, &range, sizeof(range));
	}
	buf_deinit(&file);
	buf_deinit(&data);
	return r < 0 ? r : 0;
}

/* ---- the replay ---- */

struct replay {
	struct redo *log;
	struct redo_damage *damage;
	struct buf file, data;
	struct unreadable unreadable;
	uint64_t synced;      /* all batches up to this one were on disk */
	uint64_t last_inode;  /* number of the first inode in the last batch with an inode */
	uint32_t last_intact; /* the segment of the last batch that was applied */
	bool has_garbage;     /* unreadable bytes have followed that batch */
	bool is_wrong;        /* the bad bytes do not look like the result of a power failure */
};

/* Returns whether the bytes include a zeroed sector, which is how a file system shows an unwritten
 * one. @at is the file offset of @data. */
static bool looks_unwritten(const uint8_t *data, size_t n, size_t at)
{
	bool is_zeros = true; /* the present sector so far */

	for (size_t i = 0; i < n; i++) {
		if (i > 0 && (at + i) % SECTOR_BYTES == 0) {
			if (is_zeros)
				return true;
			is_zeros = true;
		}
		is_zeros &= data[i] == 0;
	}
	return is_zeros;
}

static int find_synced(struct replay *replay)
{
	const struct redo *log = replay->log;
	bool found = false;

	for (size_t i = log->n_segments; i-- > 0 && !found;) {
		const int r =
		    read_records(log, log->segments[i].number, &replay->file, &replay->unreadable);
		struct batch batch = { .end = 0 };

		if (r < 0)
			return r;
		while (batch_find(replay->file.data, replay->file.len, batch.end, &batch)) {
			found = true;
			if (batch.head.synced > replay->synced)
				replay->synced = batch.head.synced;
		}
	}
	return 0;
}

static uint64_t first_inode(struct pb_reader records)
{
	struct record record;

	while (record_next(&records, &record) == 1)
		if (record.key.kind == ITEM_INODE)
			return record.key.id;
	return 0;
}

/* Each record has the number of its inode in eight bytes, which often survive in a damaged
 * batch. */
static void suspect_numbers_in(const struct replay *replay, const uint8_t *data, size_t n)
{
	uint64_t number;

	for (size_t i = 1; i + sizeof(number) <= n && i < SEARCHED_BYTES_MAX; i++) {
		if (data[i - 1] != ITEM_INODE)
			continue;
		memcpy(&number, data + i, sizeof(number));
		replay->damage->suspect(replay->damage->arg, number);
	}
}

static void keep_segments(struct replay *replay, uint32_t first, uint32_t last)
{
	const struct redo *log = replay->log;

	replay->damage->found = true;
	for (size_t i = 0; i < log->n_segments; i++)
		if (log->segments[i].number >= first && log->segments[i].number <= last)
			log->disk->keep(log->arg, log->segments[i].number);
}

/* Batches before @next are lost, although they were on disk. */
static void note_gap(struct replay *replay, uint32_t segment, const struct batch *next)
{
	const bool began_before = next->start == sizeof(struct segment_head) || replay->has_garbage;

	keep_segments(replay, began_before ? replay->last_intact : segment, segment);
	replay->log->evacuate = segment;
	if (first_inode(next->records) == replay->last_inode)
		replay->damage->suspect(replay->damage->arg, replay->last_inode);
}

/* Returns 1 if the next intact batch is to be applied, or 0 if the log ends before it. */
static int accept_batch(struct replay *replay, uint32_t segment, size_t from,
			const struct batch *batch)
{
	const struct redo *log = replay->log;
	const size_t skipped = batch->start > from ? batch->start - from : 0;
	const bool is_first = log->seq == 0;
	const bool follows =
	    is_first ? skipped == 0 && !replay->has_garbage : batch->head.seq == redo_next(log);
	const bool lost_were_synced = is_first ? replay->synced > 0 : replay->synced > log->seq;
	struct unreadable data = { 0 };
	int r;

	if (!follows && !lost_were_synced) {
		replay->is_wrong |= !looks_unwritten(replay->file.data + from, skipped, from);
		return 0;
	}
	if (!follows) {
		suspect_numbers_in(replay, replay->file.data + from, skipped);
		note_gap(replay, segment, batch);
	}
	if (batch->head.seq <= replay->synced)
		return 1; /* redo_verify checks its data later */
	r = check_data(log, segment, &batch->head, &replay->data, &data);
	data.end = batch->end;
	note_unreadable(&replay->unreadable, data);
	replay->is_wrong =
	    r == 0 && replay->data.len == batch->head.data &&
	    !looks_unwritten(replay->data.data, replay->data.len, batch->head.data_at);
	return r;
}

static int apply_batch(struct replay *replay, struct segment *segment, const struct batch *batch)
{
	const struct batch_head *head = &batch->head;
	struct redo *log = replay->log;

	if (first_inode(batch->records) != 0)
		replay->last_inode = first_inode(batch->records);
	replay->last_intact = segment->number;
	replay->has_garbage = false;
	segment->size[REDO_RECORDS] = batch->end;
	if (head->data_at + head->data > segment->size[REDO_DATA])
		segment->size[REDO_DATA] = head->data_at + head->data;
	if (head->data > 0)
		segment->data_seq = head->seq;
	if (head->seq > log->seq)
		log->seq = head->seq;
	if (head->synced > log->marked)
		log->marked = head->synced;
	return redo_apply(log, segment->number, head->seq, batch->records);
}

/* Returns 1 if the replay continues with the next segment, or 0 if the log ends in this one. */
static int replay_segment(struct replay *replay, struct segment *segment)
{
	const struct buf *file = &replay->file;
	size_t from = sizeof(struct segment_head);
	struct batch batch;
	int r = read_records(replay->log, segment->number, &replay->file, &replay->unreadable);

	segment->has_data_file = true;
	while (r >= 0 && batch_find(file->data, file->len, from, &batch)) {
		r = accept_batch(replay, segment->number, from, &batch);
		if (r == 0)
			return 0;
		if (r > 0)
			r = apply_batch(replay, segment, &batch);
		from = batch.end;
	}
	if (r >= 0 && from < file->len) {
		replay->has_garbage = true;
		if (replay->synced > replay->log->seq)
			suspect_numbers_in(replay, file->data + from, file->len - from);
		/* A power failure leaves a head that is right, incomplete or zeros. */
		if (segment_format(file->data, file->len) == 0 &&
		    !looks_unwritten(file->data, sizeof(struct segment_head), 0))
			keep_segments(replay, segment->number, segment->number);
	}
	return r < 0 ? r : 1;
}

static int report_discarded(struct replay *replay, const struct segment *segment)
{
	struct batch batch = { .end = segment->size[REDO_RECORDS] };
	const int r =
	    read_records(replay->log, segment->number, &replay->file, &replay->unreadable);
	struct record record;
	struct inode inode;

	while (r == 0 && batch_find(replay->file.data, replay->file.len, batch.end, &batch)) {
		while (record_next(&batch.records, &record) == 1) {
			if (record.op != RECORD_PUT || record.key.kind != ITEM_INODE)
				continue;
			inode_decode(record.key.id, record.value, record.size, &inode);
			replay->damage->discarded(replay->damage->arg, &inode);
		}
	}
	return r;
}

/* Removes all that follows the last batch, durably. Otherwise it could follow a new batch with the
 * same sequence number after the next power failure. */
static int cut_tail(struct replay *replay)
{
	struct redo *log = replay->log;
	const struct redo_disk *disk = log->disk;
	const struct segment *last;
	int r = 0;

	if (replay->is_wrong)
		keep_segments(replay, replay->last_intact, UINT32_MAX);
	for (size_t i = 0; r == 0 && replay->is_wrong && i < log->n_segments; i++)
		if (log->segments[i].number >= replay->last_intact)
			r = report_discarded(replay, &log->segments[i]);
	while (r == 0 && log->n_segments > 0) {
		last = &log->segments[log->n_segments - 1];
		if (last->number <= replay->last_intact)
			break;
		r = disk->remove(log->arg, last->number, REDO_DATA);
		if (r == 0)
			r = disk->remove(log->arg, last->number, REDO_RECORDS);
		log->n_segments--;
	}
	if (r < 0 || log->n_segments == 0)
		return r;
	last = &log->segments[log->n_segments - 1];
	r = disk->truncate(log->arg, last->number, REDO_RECORDS, last->size[REDO_RECORDS]);
	if (r == 0)
		r = disk->truncate(log->arg, last->number, REDO_DATA, last->size[REDO_DATA]);
	return r < 0 ? r : redo_sync(log);
}

/* Returns whether the disk has failed to read bytes behind the last batch that was applied. */
static bool is_tail_unreadable(const struct replay *replay)
{
	const struct segment *segment = redo_segment(replay->log, replay->unreadable.segment);

	return segment && segment->number >= replay->last_intact &&
	       replay->unreadable.end > segment->size[REDO_RECORDS];
}

int redo_replay(struct redo *log, struct redo_damage *damage, struct err *e)
{
	struct replay replay = { .log = log, .damage = damage };
	int r = add_segments(log), more = 1;

	if (r == 0)
		r = find_synced(&replay);
	for (size_t i = 0; r == 0 && more == 1 && i < log->n_segments; i++) {
		more = replay_segment(&replay, &log->segments[i]);
		r = more < 0 ? more : 0;
	}
	redo_recount(log);
	log->changed = log->frozen = log->seq;
	log->unchecked = log->map != NULL;
	if (r == 0 && is_tail_unreadable(&replay)) {
		damage->found = true;
		r = log->disk->is_read_only ? 0 : -EIO;
	}
	if (r == 0)
		r = cut_tail(&replay);
	buf_deinit(&replay.file);
	buf_deinit(&replay.data);
	if (r == -EIO && is_tail_unreadable(&replay))
		return err_set(
		    e, r,
		    "the disk fails to read files/log/%08u.%s in the data folder. Check the "
		    "disk, and restart pinfs. If the error stays, replace that file by a copy "
		    "of its readable parts, made with: dd conv=noerror,sync",
		    replay.unreadable.segment,
		    replay.unreadable.file == REDO_DATA ? "data" : "records");
	if (r == -EPROTONOSUPPORT)
		return err_set(
		    e, r,
		    "a later release of pinfs has written the log: run `sync files/` with "
		    "that release, and stop it, before you go back to this one");
	return r < 0 ? err_sys(e, r, "cannot read the log") : 0;
}

/* ---- names ---- */

static int apply_names(struct map **names, const struct batch *batch)
{
	struct pb_reader records = batch->records;
	struct record record;
	int r = 0;

	while (r == 0 && record_next(&records, &record) == 1) {
		if (record.key.kind == ITEM_NAME && record.op == RECORD_PUT)
			r = map_put(names, &record.key, batch->head.seq, 0, record.value,
				    record.size, NULL);
		else if (record.key.kind == ITEM_NAME && record.op == RECORD_DELETE)
			r = map_delete(names, &record.key, NULL);
	}
	return r;
}

int redo_read_names(const struct redo_disk *disk, void *arg, struct map **ret)
{
	struct buf file = BUF_INIT(0);
	struct unreadable unreadable = { 0 };
	struct map *names = NULL;
	struct redo log;
	int r;

	redo_init(&log, disk, arg, SEGMENT_BYTES_MAX);
	r = add_segments(&log);
	for (size_t i = 0; r == 0 && i < log.n_segments; i++) {
		const uint32_t number = log.segments[i].number;
		struct batch batch = { .end = 0 };

		r = read_records(&log, number, &file, &unreadable);
		if (r == 0 && unreadable.segment != 0)
			r = -EIO;
		while (r == 0 && batch_find(file.data, file.len, batch.end, &batch))
			r = apply_names(&names, &batch);
		/* A running peer may have begun another segment, and moved names there. */
		if (r == 0 && i + 1 == log.n_segments &&
		    read_pages(&log, number + 1, REDO_RECORDS, 0, &(uint8_t){ 0 }, 1,
			       &unreadable) == 1)
			r = redo_add_segment(&log, number + 1);
	}
	buf_deinit(&file);
	redo_deinit(&log);
	if (r < 0)
		map_release(names);
	else
		*ret = names;
	return r;
}
