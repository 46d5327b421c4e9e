/*
 * audit and events: logs that grow. An open file starts at the first byte available when it was
 * opened, and offsets stay valid, so that tail -f continues through a rotation. If bytes were
 * rotated away before they were read, the read fails with ESTALE.
 */
#include <errno.h>

#include "cluster/context/options.h"
#include "cluster/journal/journal.h"
#include "fs/text.h"

static struct journal *journal_of(struct fs *fs, uint64_t ino)
{
	return fixed_of(ino) == FIXED_AUDIT ? cluster_audit(fs->cluster)
					    : cluster_events_log(fs->cluster);
}

/*
 * A node stands for one first byte, which its number contains: its content grows and never changes
 * otherwise. After a rotation the name leads to another node, which starts at a later byte. The
 * lowest bits of the serial have the file, and all others up to NODE_PRIVATE the byte.
 */
#define START_SHIFT 8 /* FIXED_MASK has 8 bits */

static uint64_t node_from(uint64_t ino, uint64_t start)
{
	return NODE_PRIVATE | fixed_id(fixed_of(ino)) | start << START_SHIFT;
}

static uint64_t start_of(uint64_t node)
{
	return (node & (NODE_PRIVATE - 1)) >> START_SHIFT;
}

static int attr_journal(struct call *call, uint64_t ino, struct stat *st)
{
	uint64_t start, end;
	int64_t mtime_ns;

	journal_range(journal_of(call->fs, ino), &start, &end, &mtime_ns);
	if (ino & NODE_PRIVATE)
		start = start_of(ino);
	if (start > end)
		return -ESTALE;
	node_stat(call->fs, fixed_id(fixed_of(ino)), fixed_files[fixed_of(ino)].class, end - start,
		  mtime_ns ? mtime_ns : call->fs->started_ns, st);
	call->node = node_from(ino, start);
	return 0;
}

static int open_journal(struct call *call, uint64_t ino, struct handle *handle)
{
	uint64_t start, end;

	journal_range(journal_of(call->fs, ino), &start, &end, &handle->mtime_ns);
	if (ino != node_from(ino, start))
		return -ESTALE;
	handle->base = start;
	return 0;
}

static ssize_t read_journal(struct call *call, struct handle *handle, void *out, size_t n,
			    uint64_t off)
{
	return journal_read(journal_of(call->fs, handle->ino), handle->base, off, out, n);
}

const struct node_ops ops_journal = {
	.attr = attr_journal,
	.open = open_journal,
	.read = read_journal,
};
