/*
 * Encodes and decodes the messages that libraft exchanges between peers. The decoder validates all
 * of its input. Any thread may call these functions. A configuration is libraft's name for the list
 * of members.
 *
 * A message begins with a byte for the format version, which is 1, and a byte for the message type.
 * The table lists the fields that follow for each type. Numbers are little-endian.
 *
 *   1 AppendEntries    u64 term, u64 index and u64 term of the previous entry, u64 commit index,
 *                      u32 n, n * { u64 term, u8 type, u32 length }, then the data of all entries
 *   2 its result       u64 term, u64 refused index (the index of the previous entry in a refused
 *                      AppendEntries, otherwise 0), u64 last index
 *   3 RequestVote      u64 term, u64 candidate, u64 last index, u64 last term,
 *                      u8 disrupt_leader (asks to discard the current leader), u8 pre-vote
 *   4 its result       u64 term, u8 granted, u8 pre-vote (0 not known, 1 yes, 2 no)
 *   5 InstallSnapshot  u64 term, u64 last index, u64 last term, u64 index of the configuration,
 *                      u64 length of the data, the configuration; the data follow the message
 *
 * A log entry has one of these types:
 * - 1: a command of pinfs (entries/entry.h);
 * - 2: a barrier, whose data have no meaning;
 * - 3: a configuration, encoded in the same way as libraft 0.15 encodes it in its log.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "consensus/raft/libraft/libraft.h"
#include "util/buf.h"
#include "util/err.h"

/* Maximum size of an encoded message, not counting the data of a snapshot. */
#define MESSAGE_BYTES_MAX (8u << 20)

#define MESSAGE_ENTRIES_MAX 4096 /* Maximum number of log entries in a message. */

/* Maximum total size of the log entries in a message. An entry that exceeds this size by itself is
 * sent as the only entry of a message. */
#define MESSAGE_ENTRIES_BYTES (1u << 20)

#define MESSAGE_SERVERS_MAX 64  /* Maximum number of servers in a configuration. */
#define MESSAGE_ADDRESS_MAX 128 /* Maximum length of a server's address in bytes. */

/* Encodes @message and appends it to @out. If an AppendEntries is too large, the function encodes
 * only the first *ret_entries entries, and the caller sends the others with the help of
 * message_rest. The function does not encode the snapshot data of an InstallSnapshot; the caller
 * sends them separately. Returns 0 or one of these errors:
 * - -EINVAL: the type of @message is unknown;
 * - -E2BIG: an entry exceeds DISK_ENTRY_MAX, or the encoded message exceeds MESSAGE_BYTES_MAX;
 * - -ENOMEM. */
int message_encode(const struct raft_message *message, struct buf *out, unsigned *ret_entries);

/* Removes the first @n entries of an AppendEntries, so that the rest can be sent. */
void message_rest(struct raft_message *message, unsigned n);

/* Decodes a message into *ret, whose contents libraft or message_clear must free. The caller fills
 * in the sender: ret->server_id and ret->server_address. An InstallSnapshot is decoded without the
 * snapshot's bytes, which follow the message. ret->install_snapshot.data then has their length, and
 * a NULL pointer. Returns 0, -EBADMSG or -ENOMEM. */
int message_decode(const uint8_t *data, size_t n, struct raft_message *ret, struct err *e);

/* Frees the contents of a decoded message that was not passed to libraft. */
void message_clear(struct raft_message *message);

/* Appends the list of members @configuration to @out, in the encoding that log entries and
 * snapshots use. Returns 0 or -ENOMEM. */
int message_put_configuration(const struct raft_configuration *configuration, struct buf *out);

/* Decodes a list of members. The caller frees *ret with raft_configuration_close. Returns 0,
 * -EBADMSG or -ENOMEM. */
int message_configuration(const void *data, size_t n, struct raft_configuration *ret);
