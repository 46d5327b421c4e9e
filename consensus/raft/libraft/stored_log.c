#include "consensus/raft/libraft/stored_log.h"

#include <raft.h>
#include <string.h>

#include "consensus/raft/libraft/message.h"
#include "consensus/raft/storage/disk.h"
#include "consensus/raft/storage/folder.h"
#include "util/path.h"

static int last_configuration(void *arg, uint64_t index, const struct disk_entry *entry)
{
	struct stored_log *stored = arg;

	if (entry->type != RAFT_CHANGE)
		return 0;
	buf_reset(&stored->members);
	return buf_append(&stored->members, entry->data, entry->len);
}

int stored_log_read(const char *raft, struct stored_log *ret, struct err *e)
{
	const struct disk_snapshot *snapshot;
	struct disk *disk = NULL;
	int r = disk_open(path_in(raft, FOLDER_DISK).s, &disk, e);

	*ret = (struct stored_log){ .members = BUF_INIT(0) };
	if (r < 0)
		return r;
	snapshot = disk_snapshot(disk);
	if (snapshot)
		r = buf_append(&ret->members, snapshot->configuration, snapshot->configuration_len);
	if (r == 0)
		r = disk_each(disk, last_configuration, ret, e);
	ret->term = disk_term(disk);
	ret->last = disk_last(disk);
	disk_close(disk);
	if (r < 0)
		stored_log_clear(ret);
	return r;
}

void stored_log_clear(struct stored_log *stored)
{
	buf_deinit(&stored->members);
}

bool stored_log_is_sole_member(const struct stored_log *stored, const char *address)
{
	struct raft_configuration configuration;
	bool alone;

	if (stored->members.len == 0 ||
	    message_configuration(stored->members.data, stored->members.len, &configuration) < 0)
		return false;
	alone = configuration.n == 1 && strcmp(configuration.servers[0].address, address) == 0;
	raft_configuration_close(&configuration);
	return alone;
}
