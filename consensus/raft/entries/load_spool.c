#include "consensus/raft/entries/load_spool.h"

#include <errno.h>
#include <string.h>

#define PART_BYTES (256u << 10)

void load_spool_init(struct load_spool *spool, const char *folder, uint64_t origin, uint64_t load)
{
	*spool = (struct load_spool){
		.entries.folder = folder, .origin = origin, .load = load, .parts = 1
	};
}

void load_spool_reset(struct load_spool *spool)
{
	buf_reset(&spool->part);
	spool->entries.len = 0;
	spool->n = 0;
	spool->parts = 1;
}

void load_spool_deinit(struct load_spool *spool)
{
	spool_deinit(&spool->entries);
	buf_deinit(&spool->part);
}

/* Makes an entry of the changes collected so far. */
static int load_spool_cut(struct load_spool *spool)
{
	const struct entry_head head = { .kind = ENTRY_PART,
					 .id = { spool->origin, 0 },
					 .load = spool->load,
					 .part = spool->parts };
	struct buf entry = BUF_INIT(0);
	uint32_t len;
	int r = entry_begin(&entry, &head);

	if (r < 0)
		goto out_entry;
	r = entry_add_operation(&entry, spool->n);
	if (r < 0)
		goto out_entry;
	r = buf_append(&entry, spool->part.data, spool->part.len);
	if (r < 0)
		goto out_entry;
	r = entry_end(&entry);
	if (r < 0)
		goto out_entry;
	len = (uint32_t)entry.len;
	r = spool_append(&spool->entries, &len, sizeof(len));
	if (r < 0)
		goto out_entry;
	r = spool_append(&spool->entries, entry.data, entry.len);

out_entry:
	buf_deinit(&entry);
	buf_reset(&spool->part);
	spool->n = 0;
	spool->parts++;
	return r;
}

int load_spool_add(struct load_spool *spool, const struct entry_change *change)
{
	int r = entry_add_change(&spool->part, change);

	spool->n++;
	return r == 0 && spool->part.len >= PART_BYTES ? load_spool_cut(spool) : r;
}

int load_spool_seal(struct load_spool *spool)
{
	int r = spool->n > 0 ? load_spool_cut(spool) : 0;

	buf_deinit(&spool->part);
	return r;
}

int load_spool_next(const struct load_spool *spool, uint64_t *offset, struct buf *ret)
{
	const uint8_t *record = spool->entries.data + *offset;
	uint32_t len;
	int r;

	if (*offset == spool->entries.len)
		return -ENOENT;
	memcpy(&len, record, sizeof(len));
	buf_reset(ret);
	r = buf_append(ret, record + sizeof(len), len);
	if (r == 0)
		*offset += sizeof(len) + len;
	return r;
}
