#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gostore/badger_internal.h"

#define VERSION_BYTES 8
#define POINTER_BYTES 12

static const char INTERNAL[] = "!badger!", HEAD[] = "!badger!head", MOVED[] = "!badger!move";

struct pointer {
	uint32_t log, len, at;
};

static struct pointer decode_pointer(const struct badger *badger, const uint8_t *data)
{
	uint32_t (*number)(const uint8_t *) = badger->v1 ? bytes_be32 : bytes_le32;

	return (struct pointer){ number(data), number(data + 4), number(data + 8) };
}

static int compare_log(const void *id, const void *log)
{
	uint64_t a = *(const uint64_t *)id, b = ((const struct badger_value_log *)log)->id;

	return (a > b) - (a < b);
}

static const struct badger_value_log *find_log(const struct badger *badger, uint64_t id)
{
	return badger->n_logs
		   ? bsearch(&id, badger->logs, badger->n_logs, sizeof(*badger->logs), compare_log)
		   : NULL;
}

/* Returns 1 and the value; 0 if it is missing; or -EBADMSG. */
static int follow(const struct badger *badger, const struct badger_entry *entry, struct pointer to,
		  struct span *ret)
{
	const struct badger_value_log *log = find_log(badger, to.log);
	struct badger_entry target;
	size_t end;
	int r = log ? badger_record(badger, log->file, to.at, &target, &end) : -EBADMSG;

	if (r <= 0)
		return r;
	if (target.key.n != entry->key.n || memcmp(target.key.p, entry->key.p, entry->key.n) != 0)
		return -EBADMSG;
	*ret = target.value;
	return 1;
}

/* Version 1: the newest entry counts. */
static void note_head(struct badger *badger, const struct badger_entry *entry, uint64_t version)
{
	struct pointer pointer;

	if (entry->value.n != POINTER_BYTES || version < badger->head.version)
		return;
	pointer = decode_pointer(badger, entry->value.p);
	badger->head.version = version;
	badger->head.log = pointer.log;
	badger->head.at = (uint64_t)pointer.at + pointer.len;
}

int badger_damaged(struct badger *badger, const char *fmt, ...)
{
	char why[128];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	badger->damaged = true;
	return scan_damaged(badger->scan, badger->e, badger->name, "%s", why);
}

int badger_refuse(struct badger *badger, const char *why)
{
	if (scan_salvages(badger->scan))
		return badger_damaged(badger, "%s", why);
	return err_set(badger->e, -ENOTSUP, "%s/%s: %s", scan_folder(badger->scan), badger->name,
		       why);
}

static int report_lost(struct badger *badger, uint32_t log, uint32_t at)
{
	char name[BADGER_NAME_MAX];

	snprintf(name, sizeof(name), "%06u.vlog", log);
	if (!find_log(badger, log))
		return scan_damaged(badger->scan, badger->e, name, "the file is missing");
	return scan_damaged(badger->scan, badger->e, name, "the value at offset %u is malformed",
			    at);
}

static int report(struct badger *badger, const struct badger_entry *entry, struct span key,
		  unsigned flags)
{
	uint64_t version = ~bytes_be64(entry->key.p + entry->key.n - VERSION_BYTES);
	struct span value = entry->value;
	struct pointer to = { 0 };
	int r;

	if (entry->meta & BADGER_DELETED) {
		flags |= SCAN_DELETED;
	} else if (entry->meta & BADGER_POINTER) {
		if (value.n != POINTER_BYTES)
			return badger_damaged(badger, "a pointer is malformed");
		to = decode_pointer(badger, value.p);
		r = follow(badger, entry, to, &value);
		if (r == 0 && entry->recent)
			return 0;
		if (r <= 0)
			flags |= SCAN_UNREADABLE;
	}
	r = scan_entry(badger->scan, key, version, flags);
	if (r > 0)
		r = scan_value(badger->scan, value);
	else if (r == 0 && scan_is_lost(badger->scan))
		r = report_lost(badger, to.log, to.at);
	return r < 0 ? r : 0;
}

int badger_report(struct badger *badger, const struct badger_entry *entry)
{
	struct span key = entry->key;
	unsigned flags = badger->only_values ? SCAN_COPY : 0;

	if (key.n < VERSION_BYTES)
		return badger_damaged(badger, "a key has no version");
	key.n -= VERSION_BYTES;
	if (badger->v1 && bytes_equal(key, HEAD)) {
		note_head(badger, entry, ~bytes_be64(key.p + key.n));
		return 0;
	}
	if (badger->v1 && bytes_begin_with(key, MOVED)) {
		key.p += strlen(MOVED);
		key.n -= strlen(MOVED);
		/* To salvage, the entry of the key itself may be lost. */
		if (!badger->damaged || entry->meta & BADGER_DELETED)
			flags = SCAN_COPY;
	}
	if (bytes_begin_with(key, INTERNAL) || !scan_wants(badger->scan, key))
		return 0;
	if (entry->expiry != 0)
		return badger_refuse(badger, "keys that expire are not supported");
	if (entry->meta & BADGER_MERGE)
		return badger_refuse(badger, "values to merge are not supported");
	return report(badger, entry, key, flags);
}
