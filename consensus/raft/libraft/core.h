/*
 * Runs one instance of libraft, together with its I/O backend (io.h) and the guard that works
 * around libraft's defects (guard.h). The rest of the raft engine, called the node, drives libraft
 * through this header. The node supplies the callbacks, and decides what a committed entry means.
 *
 * All functions run on the loop thread. The callbacks in struct core_events are called from within
 * libraft, so they must not call these functions, except core_pause_entries.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "consensus/raft/libraft/guard.h"
#include "consensus/raft/libraft/io.h"
#include "consensus/raft/libraft/libraft.h"
#include "consensus/raft_config.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/spool.h"

struct core;

struct core_events {
	/* Receives each committed entry once, in log order. @entry is valid during the call. @here
	 * tells whether this peer has already written the entry to its own log; the other members
	 * can commit an entry before that. Returns 0, -ENOMEM, or 1 to ask libraft to take a
	 * snapshot. A snapshot is useful after an import has replaced the pinset, because the
	 * snapshot is then smaller than the log. */
	int (*committed)(void *arg, uint64_t index, uint64_t term, bool here, const void *entry,
			 size_t n);
	/* Receives a snapshot that replaces all entries so far. Its contents are the @n bytes at
	 * @data, allocated with raft_malloc. Returns 0 or -errno. On success, the callback owns
	 * @data. The snapshot has one of two sources:
	 * - The leader sends it when this peer is too far behind.
	 * - libraft reads it from the disk when it starts. If the store has already applied all
	 *   entries that this snapshot covers, the contents are not read, and @n is 0. */
	int (*restored)(void *arg, void *data, size_t n);
	/* Writes the data of a new snapshot to @ret, on a thread of libuv's pool. The data must
	 * include every entry committed so far. Returns 0 or -errno. */
	int (*image)(void *arg, struct spool *ret);
	/* Sends an encoded message to the member whose peer ID is the text @address. Returns 0, or
	 * -errno if the message is lost.
	 *
	 * If the message carries a snapshot, @data holds the snapshot's @len bytes. Otherwise @data
	 * is NULL. If the callback gets @data and returns 0, the node must call core_sent with
	 * @token when the transfer has ended. @data is valid until that call. */
	int (*send)(void *arg, const char *address, const struct buf *message, const void *data,
		    size_t len, void *token);
	/* Reports that the role, the leader or the members may have changed, or that a membership
	 * change has ended. */
	void (*changed)(void *arg);
	/* Reports that the entry that was passed to core_apply with @number might never be
	 * committed, because this peer has lost leadership or is closing libraft. */
	void (*lost)(void *arg, uint64_t number);
	/* Reports that libraft cannot continue. After this callback has returned, the node must
	 * call core_close, and then core_start, which loads the state from disk again. */
	void (*failed)(void *arg, const char *why);
	void *arg;
};

struct core_options {
	uv_loop_t *loop;
	struct disk *disk; /* The stored log. It must stay open until core_close has finished. */
	/* Index of the last entry that the store has applied. If the stored snapshot ends at or
	 * before this index, its data are not loaded when libraft starts. */
	uint64_t applied;
	/* The number that identifies this peer in libraft (its server ID). */
	uint64_t id;
	const char *address; /* This peer's address for libraft: its peer ID as text. */
	const struct raft_config *config;
	struct core_events events;
};

/* Loads the stored log and starts libraft. Callbacks may run before it returns. Returns 0, -EBADMSG
 * if the stored data are damaged, or another -errno. */
int core_start(const struct core_options *opt, struct core **ret, struct err *e);

/* Stops libraft asynchronously, frees @core, and then calls @closed. */
void core_close(struct core *core, void (*closed)(void *arg), void *arg);

/* Sets backpressure: while @full is true, libraft accepts no new entries, neither as a follower nor
 * as the leader. Callbacks may call this function. */
void core_pause_entries(struct core *core, bool full);

/* Helps libraft to send and take snapshots. Call it periodically on the leader.
 * - Restarts the timeout of each snapshot that is still being sent, so that libraft does not send a
 *   second copy over a slow link.
 * - Appends an empty entry if a new snapshot is due, for example because the log has grown large.
 *   libraft takes a snapshot only when it applies an entry, so an idle cluster would otherwise not
 *   take it. */
void core_maintain(struct core *core);

/* Appends an empty entry, and returns its index. core_match then shows which members still write
 * entries. Returns 0 if this peer does not lead, or if the last such entry is not committed yet. */
uint64_t core_probe(struct core *core);

/* Keeps this peer from standing for election while @waits is true; it still votes. Use it when
 * another member has imported a pinset that this peer has not received yet. If this peer became the
 * leader, it would replicate its old pins to the other members, and so undo the import. Pass true
 * only right after core_start, and false at any time. */
void core_forbid_candidacy(struct core *core, bool waits);

/* Makes the leader step down as soon as another voter has the whole log. */
void core_yield_leadership(struct core *core);

/* Passes the encoded message @body of @n bytes to libraft. @from is the sender's server ID, and
 * @address its peer ID as text. If the message carries a snapshot, @data holds its @len bytes,
 * allocated with raft_malloc. Otherwise @data is NULL. This function takes ownership of @data, even
 * on failure. Returns 0, -EBADMSG if the message is invalid, or -ENOMEM. */
int core_received(struct core *core, uint64_t from, const char *address, const void *body, size_t n,
		  void *data, size_t len, struct err *e);

/* Tells libraft that the transfer of a snapshot has ended. @token is the value that was passed to
 * core_events.send with the snapshot's data. @status is 0 or -errno. */
void core_sent(struct core *core, void *token, int status);

/* Returns whether this peer is the leader and accepts entries. */
bool core_leads(const struct core *core);

/* Returns the leader's peer ID as text, or NULL if no leader is known. The text is valid until the
 * loop's next iteration. */
const char *core_leader(const struct core *core);

/* Appends a copy of @entry to the log and replicates it. @number is the caller's ID for the entry,
 * which is passed to core_events.lost if replication fails. Returns 0, -EAGAIN if core_leads is
 * false, or another -errno. */
int core_apply(struct core *core, const void *entry, size_t n, uint64_t number);

/* The steps of a membership change. */
enum core_change {
	CORE_ADD,     /* Adds a server as a spare, which receives no entries. */
	CORE_FOLLOW,  /* Turns a spare into a standby, which receives the log but does not vote. */
	CORE_PROMOTE, /* Turns a standby into a voter. */
	CORE_REMOVE,
};

/*
 * Starts a membership change for the server @id (libraft calls a peer a server). core_members shows
 * the result. @address is the server's peer ID as text, which only CORE_ADD uses. The caller must
 * not remove the last voter. A leader that is asked to remove itself steps down instead, and
 * returns -EAGAIN, so that the next leader can remove it.
 *
 * Returns 0 or -errno, in particular:
 * - -EAGAIN: the caller must repeat the request later, possibly to another leader;
 * - -EBUSY: another change is in progress;
 * - -EEXIST: the server is already a member, or already has the role;
 * - -ENOENT: the server is not a member.
 */
int core_change(struct core *core, enum core_change what, uint64_t id, const char *address);

/* Returns whether a membership change that core_change started is still in progress. */
bool core_is_changing(const struct core *core);

/* Calls @fn for each log entry after @index, committed or not. @fn sees only the entries that a
 * leader has appended with core_apply, not libraft's own, such as membership changes. Returns:
 * - 0 if the log has all entries after @index.
 * - 1 if a snapshot has replaced some of them. @fn was called for the remaining ones.
 * - -EAGAIN if a snapshot has replaced some of them, but libraft is still installing it and has not
 *   passed it to core_events.restored yet. @fn was not called. */
int core_read_log(struct core *core, uint64_t index,
		  void (*fn)(void *arg, const void *entry, size_t n), void *arg);

/* A copy of libraft's role and its positions in the log. */
struct core_state {
	int role; /* RAFT_FOLLOWER, RAFT_CANDIDATE, RAFT_LEADER or RAFT_UNAVAILABLE. */
	/* @term is the current term. The other fields are the indexes of these log entries:
	 * - @last: the last entry on disk;
	 * - @committed: the last committed entry;
	 * - @applied: the last entry that libraft has applied; the store may not have its changes
	 *   yet;
	 * - @snapshot: the last entry that the snapshot covers. */
	uint64_t term, last, committed, applied, snapshot;
	/* @configuration is the log index of the last committed membership change. @uncommitted is
	 * the log index of a membership change that is not committed yet. Each is 0 if there is no
	 * such change. */
	uint64_t configuration, uncommitted;
	struct guard_counts guard;
};

/* Copies libraft's current state to *ret. */
void core_state(const struct core *core, struct core_state *ret);

/* Returns the latest list of members in the log, committed or not. It is valid until the loop's
 * next iteration. */
const struct raft_configuration *core_members(const struct core *core);

/* Returns whether the log or the snapshot shows that the server @id was a member and has been
 * removed. Returns false while any membership change is uncommitted. */
bool core_has_removed(const struct core *core, uint64_t id);

/* Returns the index up to which the log of the member @id is known to match the leader's log, or 0
 * if this peer is not the leader. */
uint64_t core_match(const struct core *core, uint64_t id);
