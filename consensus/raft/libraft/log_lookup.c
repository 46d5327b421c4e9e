#include "consensus/raft/libraft/log_lookup.h"

#include "consensus/raft/libraft/message.h"

raft_index log_lookup_last(const struct raft_log *log)
{
	return log->offset + (log->front <= log->back ? log->back - log->front
						      : log->size - log->front + log->back);
}

const struct raft_entry *log_lookup_entry(const struct raft_log *log, raft_index index)
{
	if (index <= log->offset || index > log_lookup_last(log))
		return NULL;
	return &log->entries[(log->front + (size_t)(index - log->offset - 1)) % log->size];
}

raft_term log_lookup_term(const struct raft_log *log, raft_index index)
{
	const struct raft_entry *entry = log_lookup_entry(log, index);

	if (index == log->snapshot.last_index)
		return log->snapshot.last_term;
	return entry ? entry->term : 0;
}

int snapshot_members_set(struct snapshot_members *members,
			 const struct raft_configuration *configuration, raft_index index)
{
	members->encoded.len = 0;
	members->index = index;
	return message_put_configuration(configuration, &members->encoded);
}

void snapshot_members_clear(struct snapshot_members *members)
{
	buf_deinit(&members->encoded);
}

int log_lookup_members(const struct snapshot_members *members, const struct raft_log *log,
		       raft_index index, struct raft_configuration *ret, raft_index *ret_index)
{
	const struct raft_entry *entry;

	while ((entry = log_lookup_entry(log, index)) && entry->type != RAFT_CHANGE)
		index--;
	*ret_index = entry ? index : members->index;
	return entry ? message_configuration(entry->buf.base, entry->buf.len, ret)
		     : message_configuration(members->encoded.data, members->encoded.len, ret);
}

static bool has_server(const void *encoded, size_t n, raft_id id)
{
	struct raft_configuration configuration;
	bool found = false;

	if (message_configuration(encoded, n, &configuration) < 0)
		return false;
	for (unsigned i = 0; i < configuration.n; i++)
		found = found || configuration.servers[i].id == id;
	raft_configuration_close(&configuration);
	return found;
}

bool log_lookup_member(const struct snapshot_members *members, const struct raft_log *log,
		       raft_id id)
{
	const struct raft_entry *entry;

	for (raft_index i = log->offset + 1; (entry = log_lookup_entry(log, i)); i++)
		if (entry->type == RAFT_CHANGE && has_server(entry->buf.base, entry->buf.len, id))
			return true;
	return has_server(members->encoded.data, members->encoded.len, id);
}
