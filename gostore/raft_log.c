#include "gostore/raft_log.h"

#include <errno.h>
#include <stdlib.h>

#include "gostore/bolt.h"
#include "gostore/object.h"
#include "util/array.h"

#define INDEX_BYTES 8

static bool parse(struct span key, struct span value, struct raft_log_entry *ret)
{
	uint64_t index;

	return key.n == INDEX_BYTES && object_number(object_field(value, "Index"), &index) &&
	       index == bytes_be64(key.p) && (ret->index = index) > 0 &&
	       object_number(object_field(value, "Term"), &ret->term) &&
	       object_number(object_field(value, "Type"), &ret->type) &&
	       object_string(object_field(value, "Data"), &ret->data);
}

static int append(struct raft_log *log, const struct raft_log_entry *entry)
{
	if (array_room(log->entries, log->n) < 0)
		return -ENOMEM;
	log->entries[log->n++] = *entry;
	return 0;
}

static int take_entry(void *arg, struct span key, struct span value)
{
	struct raft_log *log = arg;
	struct raft_log_entry entry;

	if (!parse(key, value, &entry) ||
	    (log->n > 0 && entry.index <= log->entries[log->n - 1].index))
		return -EBADMSG;
	return append(log, &entry);
}

int raft_log_read(struct raft_log *log, struct err *e)
{
	log->n = 0;
	return bolt_read(log->file, "logs", take_entry, log, e);
}

/* ---- salvage ---- */

static int take_if_entry(void *arg, struct span key, struct span value)
{
	struct raft_log_entry entry;

	return parse(key, value, &entry) ? append(arg, &entry) : 0;
}

/* By index, the highest term first. */
static int compare(const void *a, const void *b)
{
	const struct raft_log_entry *entry = a, *y = b;
	int r = (entry->index > y->index) - (entry->index < y->index);

	return r ? r : (entry->term < y->term) - (entry->term > y->term);
}

int raft_log_salvage(struct raft_log *log)
{
	size_t n = 0;
	int r;

	log->n = 0;
	r = bolt_salvage(log->file, take_if_entry, log);

	if (log->n > 0)
		qsort(log->entries, log->n, sizeof(*log->entries), compare);
	for (size_t i = 0; i < log->n; i++)
		if (n == 0 || log->entries[i].index != log->entries[n - 1].index)
			log->entries[n++] = log->entries[i];
	log->n = n;
	return r;
}

/* ---- the file ---- */

int raft_log_open(struct scan *scan, struct raft_log *ret, struct err *e)
{
	struct raft_log log = { 0 };
	struct err why = { 0 };
	int r = scan_open(scan, RAFT_LOG_FILE, &log.file, e);

	if (r < 0)
		return r;
	r = raft_log_read(&log, &why);
	if (r == -EBADMSG)
		r = scan_damaged(scan, e, RAFT_LOG_FILE, "%s", why.msg);
	if (r == 0 && scan_salvages(scan))
		r = raft_log_salvage(&log);
	if (r < 0)
		raft_log_close(&log);
	else
		*ret = log;
	return r;
}

void raft_log_close(struct raft_log *log)
{
	free(log->entries);
	scan_close(&log->file);
	*log = (struct raft_log){ 0 };
}
