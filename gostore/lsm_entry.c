#include "gostore/lsm_entry.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

int lsm_unsupported(const struct lsm_file *file, struct err *e, const char *fmt, ...)
{
	char what[128];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(what, sizeof(what), fmt, ap);
	va_end(ap);
	if (scan_salvages(file->scan))
		return scan_damaged(file->scan, e, file->name, "%s is not supported", what);
	return err_set(e, -ENOTSUP, "%s/%s has %s, which is not supported", scan_folder(file->scan),
		       file->name, what);
}

int lsm_report(const struct lsm_file *file, const struct lsm_entry *entry, struct err *e)
{
	unsigned flags;
	int r;

	switch (entry->kind) {
	case LSM_SET:
	case LSM_SET_WITH_DELETE:
		flags = entry->elsewhere ? SCAN_UNREADABLE : 0;
		break;
	case LSM_DELETE:
	case LSM_SINGLE_DELETE:
	case LSM_DELETE_SIZED:
		flags = SCAN_DELETED;
		break;
	default:
		return lsm_unsupported(file, e, "an entry of kind %u", entry->kind);
	}
	r = scan_entry(file->scan, entry->key, entry->version, flags);
	if (r > 0)
		r = scan_value(file->scan, entry->value);
	return r < 0 ? r : 0;
}
