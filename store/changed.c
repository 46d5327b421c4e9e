#include "store/changed.h"

#include <errno.h>
#include <string.h>

#include "store/internal.h"

#define LOG_BYTES_MAX (8u << 20)

/* Precedes each CID in the log. */
struct changed_entry {
	uint64_t serial;
	uint32_t len;
	uint32_t before; /* size of the previous entry */
};

void changed_init(struct changed *changed, const char *folder)
{
	pthread_mutex_init(&changed->lock, NULL);
	changed->log.folder = folder;
}

void changed_deinit(struct changed *changed)
{
	spool_deinit(&changed->log);
	pthread_mutex_destroy(&changed->lock);
}

static size_t entry_at(const struct changed *changed, size_t at, struct changed_entry *ret)
{
	memcpy(ret, changed->log.data + at, sizeof(*ret));
	return sizeof(*ret) + ret->len;
}

/* Serials are given again after a transaction was rolled back. */
static void drop_rolled_back(struct changed *changed, uint64_t serial)
{
	struct changed_entry entry;

	while (changed->log.len > 0) {
		entry_at(changed, changed->last, &entry);
		if (entry.serial < serial)
			break;
		changed->log.len = changed->last;
		changed->last -= entry.before;
	}
}

static void forget_half(struct changed *changed)
{
	struct changed_entry entry;
	size_t n = 0;

	while (n < changed->log.len / 2) {
		n += entry_at(changed, n, &entry);
		changed->forgotten = entry.serial;
	}
	changed->log.len -= n;
	changed->last -= n;
	memmove(changed->log.data, changed->log.data + n, changed->log.len);
}

void changed_note(struct store_txn *txn, const void *cid, size_t len)
{
	struct changed *changed = &txn->store->changed;
	struct changed_entry entry = { .serial = store_info_edit(txn)->next_serial++,
				       .len = (uint32_t)len };
	size_t at;

	pthread_mutex_lock(&changed->lock);
	drop_rolled_back(changed, entry.serial);
	if (changed->log.len > LOG_BYTES_MAX)
		forget_half(changed);
	at = changed->log.len;
	entry.before = at > 0 ? (uint32_t)(at - changed->last) : 0;
	if (spool_reserve(&changed->log, sizeof(entry) + len) == 0) {
		spool_append(&changed->log, &entry, sizeof(entry));
		spool_append(&changed->log, cid, len);
		changed->last = at;
	} else { /* the change itself must not fail */
		changed->log.len = 0;
		changed->forgotten = entry.serial;
	}
	pthread_mutex_unlock(&changed->lock);
}

int changed_each(const struct store_txn *txn, uint64_t from,
		 int (*fn)(void *arg, const struct cid *cid), void *arg)
{
	struct changed *changed = &txn->store->changed;
	uint64_t end = store_info(txn)->next_serial;
	struct changed_entry entry;
	struct cid cid;
	int r;

	pthread_mutex_lock(&changed->lock);
	r = changed->forgotten >= from ? -EOVERFLOW : 0;
	for (size_t at = 0, n; r == 0 && at < changed->log.len; at += n) {
		n = entry_at(changed, at, &entry);
		if (entry.serial < from)
			continue;
		if (entry.serial >= end)
			break;
		if (cid_from_bytes(changed->log.data + at + sizeof(entry), entry.len, &cid, NULL) ==
		    0)
			r = fn(arg, &cid);
	}
	pthread_mutex_unlock(&changed->lock);
	return r;
}
