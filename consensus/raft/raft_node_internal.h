/*
 * The state and functions that the files of the raft node share (this folder without its
 * subfolders). They belong to the loop thread, unless a comment names another thread, such as the
 * worker thread (entries/worker.h). Points in time that end in _ms are values of clock_mono_ms.
 *
 * Terms:
 * - The peerset is the list of the cluster's members, which libraft calls the configuration.
 * - A server ID identifies a member in libraft. A peer gets a new one whenever it loses its log.
 * - To bootstrap means to create a cluster, or to recreate it from an imported pinset. The option
 *   --bootstrap, however, names the peers of a cluster to join.
 * - A frame is a message on a stream between two peers. A hello is the first frame of a stream,
 *   with the sender's server ID and epoch.
 * - The identity of a peer is its server ID and epoch, which it stores in the file peer.json.
 * - A load is an imported pinset, or a large batch of pins and unpins. It is replicated as a series
 *   of log entries, called parts (entries/entry.h).
 * - A reset moves the peer's pins, log and identity to a backup, and leaves the peer without a
 *   cluster.
 * - The former cluster is the cluster of ipfs-cluster-service that pinfs replaces.
 *
 * Each file calls only files that are listed before it:
 *
 *   node_base.c         wake-ups, tasks, members, the peer's identity and store
 *   availability.c      determines why changes are refused
 *   node_core.c         runs libraft
 *   peerset_gossip.c    keeps members connected, and exchanges statuses with them
 *   node_status.c       publishes the node's status to other threads
 *   removal_rule.c      decides whether a removal leaves a majority
 *   reset.c             resets the peer
 *   bootstrap.c, bootstrap_import.c, former_cluster.c
 *                       start clusters
 *   open_load.c, replicate.c, load.c
 *                       replicate whole pinsets
 *   peerset_change.c, peerset_join.c, peerset.c
 *                       change the membership
 *   raft_node.c         handles operations and frames, and implements consensus.h
 */
#pragma once

#include <pthread.h>

#include "consensus/raft/entries/apply.h"
#include "consensus/raft/entries/operations.h"
#include "consensus/raft/entries/propose.h"
#include "consensus/raft/entries/worker.h"
#include "consensus/raft/former_cluster.h"
#include "consensus/raft/libraft/core.h"
#include "consensus/raft/messages/transport.h"
#include "consensus/raft/raft_node.h"
#include "consensus/raft/storage/folder.h"
#include "store/applied.h"
#include "util/container.h"
#include "util/list.h"
#include "util/rate.h"

#define REASON_MAX 512      /* Size of the buffers for error messages. */
#define ANSWER_TEXT_MAX 400 /* Maximum bytes of text in a FRAME_ANSWER. */

/* Minimum time between two hello frames to a peer of another cluster. */
#define HELLO_AGAIN_MS 20000

/* The kinds of frames that raft nodes exchange (messages/transport.h). The numbers are part of the
 * protocol and never change. */
enum frame {
	FRAME_LIBRAFT = 1, /* Carries a message of libraft (libraft/message.h). */
	FRAME_PROPOSE,     /* Carries an entry that the leader is asked to append. */
	/* Refuses the entry of a FRAME_PROPOSE. Each peer numbers the entries that it proposes, and
	 * the payload is the number of the refused entry (u64). */
	FRAME_LOST,
	/* Asks to make the sender a member. The payload is a request number and a flag (u64 each).
	 * A sender that has lost its log sets the flag. With the flag, the sender is admitted only
	 * if the cluster still lists its peer ID as a member. */
	FRAME_JOIN,
	/* Asks to remove a member. The payload is a request number (u64) and the member's peer
	 * ID. */
	FRAME_REMOVE,
	FRAME_ANSWER, /* Answers FRAME_JOIN or FRAME_REMOVE with a struct answer. */
	/* Tells a joining peer that the leader has begun to add it. The payload is the cluster's
	 * epoch (16 bytes). */
	FRAME_ACCEPTED,
	/* Tells a peer that it was removed. The payload is its server ID (u64). */
	FRAME_REMOVED = 9,
	FRAME_STATE, /* Carries the sender's struct peer_state. */
	/* Reports the end of the raft log that ipfs-cluster-service left on the sender's disk. The
	 * members of the former cluster compare these reports: the member with the most recent log
	 * bootstraps the new cluster. The payload is the term and the index of the last entry (u64
	 * each). Both are 0 if the sender has no such log. */
	FRAME_LOG_END,
};

/* The payload of FRAME_ANSWER. */
struct answer {
	uint64_t request; /* The number of the request that is answered. */
	int32_t status;   /* 0 or -errno. -EAGAIN tells the receiver to ask the leader. */
	/* The error message. If @status is -EAGAIN, it is instead the leader's peer ID, provided
	 * that a leader is known. The terminating NUL is not sent. */
	char text[ANSWER_TEXT_MAX + 1];
};

/* The status that each member sends to the others every second. Numbers are little-endian, as in
 * all frames. */
struct peer_state {
	/* The sender's server ID, current term, commit index and applied index. */
	uint64_t id, term, committed, applied;
	uint8_t role;       /* The sender's role, such as RAFT_LEADER. */
	uint8_t disk_error; /* A positive errno if the sender cannot write to its disk, or 0. */
	/* The number of other voters that the sender reaches only through a relay. */
	uint8_t relayed;
	uint8_t zero[5];
};

/* The last status that was received from a member. */
struct peer_report {
	struct peerid peer;
	struct peer_state state;
	int64_t received_ms;
};

/* A peer that has contacted this peer, but belongs to another raft cluster. */
struct foreign_peer {
	struct peerid peer;
	/* @since_ms is when the foreign peer's first hello arrived, and @received_ms is when its
	 * latest hello arrived. @greeted_ms is when this peer last sent it a hello. */
	int64_t since_ms, received_ms, greeted_ms;
	unsigned hellos; /* Number of hellos received from the foreign peer since @greeted_ms. */
};

/* The consensus engine of a peer in raft mode. */
struct raft_node;

/* The node's state for joining a cluster, changing its membership, and watching other peers. The
 * list of members itself is kept by libraft. */
struct peerset {
	/* The membership changes that this peer must carry out as the leader. The first one is in
	 * progress. */
	struct list changes;
	/* This peer's pending requests (struct consensus_peer). Each asks either to join a cluster,
	 * or to remove a member. */
	struct list requests;
	uint64_t last_request; /* The last number that was given to such a request. */
	/* Receives the leader's answers to this peer's own requests. */
	void (*answered)(struct raft_node *node, uint64_t request, int status, const char *text);

	/* ---- joining a cluster ---- */
	bool want_join; /* This peer is trying to join a cluster. */
	/* A message that says why this peer no longer belongs to its cluster, such as "it was
	 * removed from its cluster". While @lost is set, this peer asks for readmission as soon as
	 * a member contacts it. @lost is NULL if this peer has not lost a membership, or if the
	 * user has named a cluster to join. */
	const char *lost;
	/* This peer has left its own empty cluster to join the peers of --bootstrap. */
	bool migrated;
	/* This peer must not bootstrap a cluster, because the peer @join_target will do so. The new
	 * cluster must start with the pins that ipfs-cluster-service left on @join_target. */
	bool yields;
	int64_t hello_ms; /* When to send the next hello to the peers of --bootstrap. */
	/* The peer whose cluster to join. If this field is empty, this peer sends its requests to
	 * join to the configured peers, such as those of --bootstrap. */
	struct peerid join_target;
	struct peerid admitted_by; /* The peer that last accepted this peer's request to join. */
	struct peerid contact;     /* The presumed leader, which is asked first for admission. */
	/* Selects the connected peer that gets the next request to join, so that these peers are
	 * asked in turn. */
	size_t contact_turn;
	int64_t join_ms;       /* When to send the next request to join. */
	uint64_t join_request; /* The number of the last request to join. */
	/* Limits the rate of log lines about refusals, because the request to join is repeated each
	 * second. */
	struct rate refusal_lines;

	/* The other sides of recent requests to join, and until when each of them counts. */
	struct join_partner {
		struct peerid peer;
		int64_t until_ms;
	} partners[CONSENSUS_PEERS_MAX];

	/* The connected peers that support the raft protocol. */
	struct peerid connected[CONSENSUS_PEERS_MAX];
	size_t n_connected;

	/* The task that the worker thread currently runs for the node, such as writing peer.json or
	 * resetting the peer. raft_node_run_task sets these three fields. */
	struct store_batch batch;
	int (*task)(struct raft_node *node);
	void (*task_done)(struct raft_node *node, int status);
	/* The arguments of the task that writes peer.json: @to_write is the new identity,
	 * and @expected is the identity when the task was queued. The write is cancelled if an
	 * earlier task has changed the identity since then. */
	struct folder_peer expected, to_write;
	/* True if the purpose of the current reset is to join another cluster. Such a reset is
	 * refused if the peer has pins. False if the peer is reset because it was removed. */
	bool only_if_empty;
	/* The function that raft_node_run_stopped runs while libraft is stopped. */
	int (*stopped_fn)(struct raft_node *node, void *none, struct err *e);
	const char *purpose; /* Describes @stopped_fn in the log message "could not ...". */
	struct err error;    /* The error of the last call of @stopped_fn. */
	int64_t reset_ms;    /* When to retry the failed reset of a removed peer. */
	int64_t write_ms;    /* When to retry writing peer.json, or 0 if no write has failed. */
	bool busy;           /* A task of raft_node_run_task is queued or running. */

	int64_t state_ms;   /* When to send this peer's status to the members next. */
	int64_t dial_ms;    /* When to dial disconnected members next. */
	struct rate losses; /* Limits how often a lost connection causes an immediate redial. */
	/* The earliest time at which peerset_check_nonmember may start another check. Such a check
	 * finds out whether the sender of a frame was removed from the cluster. */
	int64_t removal_check_ms;
	struct peer_report reports[CONSENSUS_PEERS_MAX];
	size_t n_reports;
	struct foreign_peer foreign[CONSENSUS_PEERS_MAX];
	size_t n_foreign;
};

/* The progress of replacing a cluster of ipfs-cluster-service (former_cluster.h). */
struct former_cluster {
	bool waiting; /* This peer still waits to bootstrap or join the new cluster. */
	struct founder_candidate self, others[CONSENSUS_PEERS_MAX];
	/* When each peer in @others last reported the end of its log. */
	int64_t received_ms[CONSENSUS_PEERS_MAX];
	size_t n; /* Number of peers in @others. */
	/* This peer's server ID when it began to wait. A reset changes the ID, which ends the
	 * wait. */
	uint64_t id;
	int64_t send_ms; /* When to send the next FRAME_LOG_END to the peers in @others. */
	/* When to retry a failed takeover, which is the bootstrap with the former cluster's
	 * pins. */
	int64_t retry_ms;
	char error[REASON_MAX]; /* Why the last takeover failed, or an empty string. */
};

/* The state of the node's membership. */
enum phase {
	PHASE_OFFLINE, /* The peer was started without network and libraft. */
	PHASE_BLANK,   /* The peer belongs to no cluster, and libraft does not run. */
	PHASE_MEMBER,  /* The peer belongs to a cluster, and libraft runs or is restarting. */
	PHASE_FAILED,  /* The log on disk is damaged, so libraft cannot start. */
};

/* A copy of the node's state that other threads read under raft_node.lock. */
struct node_view {
	enum phase phase;
	struct core_state core;
	uint64_t id;                  /* This peer's server ID. */
	uint8_t cluster[16];          /* The epoch of this peer's cluster. */
	char leader[PEERID_TEXT_MAX]; /* The leader's peer ID, or empty if no leader is known. */
	/* This peer is a voter, and has caught up with the leader at some time since libraft
	 * started. The field is a copy of raft_node.complete. */
	bool complete;
	int blocked; /* 0 if changes can be proposed, or -errno with the reason in @why. */
	char why[REASON_MAX];
	size_t n_members, n_reports;
	int64_t started_ms; /* When libraft started, or 0 if it is not running. */
	struct member_view {
		struct peerid peer;
		uint64_t id;
		int role;         /* RAFT_VOTER, RAFT_STANDBY or RAFT_SPARE. */
		int64_t since_ms; /* When this peer first saw the member in this role. */
	} members[CONSENSUS_PEERS_MAX];
	struct peer_report reports[CONSENSUS_PEERS_MAX];
	struct peerid foreign[CONSENSUS_PEERS_MAX]; /* The recently seen peers of other clusters. */
	size_t n_foreign;
	/* True if the user could make this peer bootstrap a cluster by creating the file
	 * RAFT_NEW_CLUSTER. The mounted file health/problems then suggests doing so. */
	bool can_found;
	struct former_cluster former;
};

/* The last observed progress of an unfinished load. A lack of progress shows that the proposing
 * peer has abandoned the load. */
struct staged_load {
	/* The ID of the unfinished load, or 0 if there is none. */
	uint64_t load;
	/* Number of the load's parts that the store has received and holds until the commit. */
	uint32_t parts;
	int64_t since_ms, look_ms; /* When progress was last seen, and when to check again. */
};

struct raft_node {
	struct consensus base;
	struct raft_node_options opt;
	char address[PEERID_TEXT_MAX]; /* This peer's address for libraft: its peer ID as text. */
	struct folder_peer peer;       /* The loop thread's copy of the identity in peer.json. */
	enum phase phase;
	/* The message that explains why the node is in PHASE_FAILED, or why it cannot apply
	 * committed entries. */
	char why[REASON_MAX];
	int apply_error; /* The -errno that keeps committed entries from being applied, or 0. */

	struct mbox mbox;
	struct worker worker;
	uv_timer_t tick;
	struct mbox_msg wakeup;
	bool woken; /* @wakeup has been posted and has not run yet. */

	/* The connection to other peers. It is NULL before raft_node_attach and in offline mode. */
	struct transport *transport;
	struct disk *disk;
	struct core *core;   /* The running libraft, or NULL while it is stopped. */
	struct apply *apply; /* The queue of committed entries, or NULL while libraft is stopped. */
	bool core_stopping;  /* raft_node_stop_core has not finished yet. */
	/* The callback that runs when libraft has stopped. */
	void (*on_stopped)(struct raft_node *node);
	/* The worker thread's pending request to stop libraft, or NULL. The worker thread blocks
	 * until the loop thread has stopped libraft and completed this request. */
	struct loop_call *stop_call;
	int64_t started_ms; /* When libraft last started. */
	/* This peer is a voter, and has caught up with the leader at some time since libraft
	 * started: its store had then applied all entries up to the leader's commit index. */
	bool complete;
	/* Changes are refused because the members that can write to their disks are too few for a
	 * quorum. */
	bool disks_full;
	uint64_t applied_at_start; /* The store's applied index when libraft started. */
	/* When to restart libraft after a failure, or 0 if it has not failed. */
	int64_t restart_ms;
	/* Number of recent failures of libraft. Each doubles the restart delay. */
	unsigned failures;

	struct proposals proposals;
	struct operations operations;
	/* When this peer was last able to propose changes. Initially, the time when the node was
	 * created. */
	int64_t unblocked_ms;
	struct peerset peerset;
	struct staged_load staged;
	/* The ID of the import or large batch that this peer is replicating, or 0. */
	_Atomic uint64_t replicating;
	/* Maximum size in bytes of a replicated import. It is limited because a snapshot must have
	 * room for both the pinset and the parts of an import that is not committed yet. */
	uint64_t load_bytes_max;

	int64_t resume_ms; /* When to retry an unfinished bootstrap, or 0 if there is none. */
	struct former_cluster former;

	/* Another member has bootstrapped the cluster again from an imported pinset. This peer does
	 * not stand for election until it has received that pinset. */
	bool awaits_import;
	/* If another member bootstraps the cluster again, bootstrap_import_follow makes this peer
	 * adopt the new epoch. If that fails, @follow_ms is the earliest time for the next
	 * attempt. */
	int64_t follow_ms;

	/* @stopping is set when the node is told that the peer is about to stop. @closing is set
	 * when the node is told to finish its work and free itself. */
	bool stopping, closing;
	void (*closed)(void *arg);
	void *closed_arg;

	/* The identity in peer.json. Once the loop runs, only the worker thread writes this field.
	 * The loop thread updates its own copy, @peer, afterwards. */
	struct folder_peer stored;
	/* The current bootstrap has already moved the old log to a backup. A retry of the bootstrap
	 * then deletes the failed attempt's log without a backup. The number of backups is limited,
	 * so a second backup could push out an older one. */
	bool log_archived;

	/* Protects @view and @stored. The worker thread may read @stored without the lock. */
	pthread_mutex_t lock;
	struct node_view view;
};

/* Returns the node that contains @base. */
static inline struct raft_node *raft_node_of(struct consensus *base)
{
	return container_of(base, struct raft_node, base);
}

/* ---- node_base.c ---- */

/* Schedules raft_node_process, which reacts to all changes of the node's state. libraft's callbacks
 * use it to defer work, because they must not call libraft. */
void raft_node_wake(struct raft_node *node);

/* Runs @fn on the worker thread, and then passes its result to @done on the loop thread. The node
 * has only one such task at a time, so node->peerset.busy must be false. */
void raft_node_run_task(struct raft_node *node, int (*fn)(struct raft_node *node),
			void (*done)(struct raft_node *node, int status));

/* Stores the leader's peer ID in *ret. Returns false if no leader is known. */
bool raft_node_leader(const struct raft_node *node, struct peerid *ret);

/* Returns this peer's hello: its server ID and the epoch of its cluster. */
struct transport_hello raft_node_hello(const struct raft_node *node);

/* Sends this peer's hello to the other peers. Call it whenever this peer's identity has changed. */
void raft_node_announce(struct raft_node *node);

/* Writes @identity to peer.json, and then to node->stored. Call it on the worker thread, or before
 * the loop runs. Returns 0 or -errno. */
int node_identity_write(struct raft_node *node, const struct folder_peer *identity, struct err *e);

/* Sets node->stored without writing peer.json. A reset uses it to give up the old identity even if
 * the new one cannot be written. Call it on the worker thread, or before the loop runs. */
void node_identity_set(struct raft_node *node, const struct folder_peer *identity);

/* Returns a copy of the stored identity. Any thread may call it. */
struct folder_peer node_identity(struct raft_node *node);

/* Reads from the store how far the log was applied, and the number of pins. Any thread may call it.
 * Returns 0 or -errno. */
int node_read_applied(const struct raft_node *node, struct store_applied *ret, uint64_t *ret_pins);

/* Writes @applied, which records how far the log was applied, to the store, and waits until the
 * store has committed the transaction. Call it on the worker thread, or before the loop runs.
 * Returns 0 or -errno. */
int node_write_applied(struct raft_node *node, const struct store_applied *applied);

/* Returns whether the settings select this peer to bootstrap the cluster. Any thread may call it.
 * The result is true if all of the following hold:
 * - This peer is not in offline mode.
 * - The option --bootstrap names no peers to join.
 * - There is no former cluster to take over.
 * - None of the configured initial members (init_peerset) has a lower peer ID than this peer. */
bool node_is_founder(const struct raft_node *node);

/* Returns whether node_is_founder is true and the user has permitted a bootstrap. The user does so
 * by creating the file RAFT_NEW_CLUSTER, or by starting pinfs with the option `-o fresh`. The
 * worker thread may call this function too. */
bool node_may_found(const struct raft_node *node);

/* Returns whether @peer is a known member of this cluster, with the server ID and epoch that its
 * @hello states. */
bool peerset_is_member(const struct raft_node *node, const struct peerid *peer,
		       const struct transport_hello *hello);

/* Returns the member with the server ID @id, or NULL if there is none or libraft is stopped. */
const struct raft_server *peerset_find(const struct raft_node *node, uint64_t id);

/* Returns the member whose peer ID is the text @address, or NULL if there is none or libraft is
 * stopped. */
const struct raft_server *peerset_find_address(const struct raft_node *node, const char *address);

/* Returns whether this peer may send its request to join to @peer.
 *
 * A peer that a cluster has accepted keeps sending the request until it is a voter. Such a peer
 * already has a cluster, and may ask any peer.
 *
 * A peer without a cluster asks only certain peers, because others may belong to the wrong
 * cluster. It picks the first non-empty group below, and the result tells whether @peer is in it:
 * - the peer peerset.join_target;
 * - the members of the former cluster;
 * - the peers of --bootstrap;
 * - the configured initial members (init_peerset). */
bool peerset_is_join_target(const struct raft_node *node, const struct peerid *peer);

/* Returns whether this peer trusts the answers of @peer while joining a cluster. A joining peer
 * cannot check membership until it has received the peerset. Until then, the result is true if
 * @peer is the presumed leader (peerset.contact), or if peerset_is_join_target is true for @peer.
 * Once this peer has received the peerset, the result is false. */
bool peerset_is_contact(const struct raft_node *node, const struct peerid *peer);

/* Records that @peer may be joining through this peer, or the other way round. */
void peerset_note_partner(struct raft_node *node, const struct peerid *peer);

/* ---- availability.c ---- */

/* Returns 0 if changes can be proposed now, or -errno with the reason in @e, such as -EHOSTUNREACH
 * if there is no leader. */
int raft_node_blocked(const struct raft_node *node, struct err *e);

/* ---- node_core.c ---- */

/* Opens the stored log as node->disk. Returns 0 or -errno. -EBADMSG means that the log is damaged
 * or has lost entries, so this peer must not vote. The caller closes node->disk even after an
 * error. */
int raft_node_open_log(struct raft_node *node, struct err *e);

/* Starts libraft, which must be stopped. If the start fails because the log is damaged, the node
 * enters PHASE_FAILED. After any other failure, raft_node_restart_if_due tries again later. */
void raft_node_restart_core(struct raft_node *node);

/* Stops libraft, closes the log, and then calls @down. Do not call it from libraft's callbacks. */
void raft_node_stop_core(struct raft_node *node, void (*down)(struct raft_node *node));

/* Restarts a failed libraft once the retry delay has passed. Call it periodically. */
void raft_node_restart_if_due(struct raft_node *node);

/* Copies the state of libraft, which must be running, to *ret, but raises ret->applied to at least
 * node->applied_at_start. The reason: after a start, libraft does not know which entries are
 * committed until a quorum is reached. Until then, it can report a lower applied index than the
 * store has already reached. */
void raft_node_state(const struct raft_node *node, struct core_state *ret);

/* ---- removal_rule.c ---- */

/* Checks what this peer knows against the removal of the member @leaving. libraft must be running.
 * Returns 0, -EPERM for the only voter, or -EHOSTUNREACH in these cases:
 * - At least half of the remaining voters are silent, or cannot write to their disks.
 * - None of the remaining voters reaches a majority of them without a relay, which may be @leaving.
 * The removal of a member that is silent itself is never refused. */
int removal_check_majority(const struct raft_node *node, const struct raft_server *leaving,
			   struct err *e);

/* Returns whether a majority of the voters other than @leaving has the log up to @index. This peer
 * must be the leader. */
bool removal_is_confirmed(const struct raft_node *node, const struct raft_server *leaving,
			  uint64_t index);

/* Implements consensus_ops.may_remove. */
int removal_may_begin(struct consensus *consensus, const struct peerid *peer, struct err *e);

/* ---- peerset_change.c: membership changes on the leader ---- */

/* Advances the first queued membership change by one step. If this peer is no longer the leader,
 * answers all queued changes with -EAGAIN. */
void peerset_change_update(struct raft_node *node);

/* Queues the removal of @peer if @removal is true, and otherwise its addition with the server ID
 * @id. The result is sent to the peer @asker, as the answer to its request number @request. If this
 * peer is not the leader, the answer is -EAGAIN and is sent at once. */
void peerset_request_change(struct raft_node *node, const struct peerid *asker, uint64_t request,
			    bool removal, const struct peerid *peer, uint64_t id);

/* Sends the result of a membership request (see struct answer) to @asker, which may be this
 * peer. */
void peerset_send_answer(struct raft_node *node, const struct peerid *asker, uint64_t request,
			 int status, const char *text);

/* Handles the peer @from, which sends frames like a member although its server ID @id is not in the
 * list of members. First commits an empty entry, to be sure that the list of members is current.
 * Then sends FRAME_REMOVED to @from if the server @id was removed from the cluster. */
void peerset_check_nonmember(struct raft_node *node, const struct peerid *from, uint64_t id);

/* Cancels the queued membership changes, and fails this peer's own requests with -EROFS and the
 * message @why. */
void peerset_cancel_requests(struct raft_node *node, const char *why);

/* ---- peerset.c: frames about membership ---- */

/* Initialises the membership state @peerset, which must be zeroed. */
void peerset_init(struct peerset *peerset);

/* Does all periodic work on membership: the leader's changes, this peer's requests, and the
 * exchange of statuses. */
void peerset_update(struct raft_node *node);

/* Returns whether @from is allowed to send a frame of this @kind. The allowed senders are:
 * - FRAME_LOST: members.
 * - FRAME_LOG_END: peers without a cluster.
 * - FRAME_STATE: peers with the same epoch as this peer.
 * - FRAME_ANSWER and FRAME_ACCEPTED: members, and peers for which peerset_is_contact is true.
 * For other kinds, returns true. See "Raft between peers" in docs/dev/formats.md. */
bool peerset_accepts_frame(const struct raft_node *node, const struct peerid *from,
			   const struct transport_hello *hello, enum frame kind);

/* Passes a membership frame that peerset_accepts_frame has allowed to its handler. Malformed frames
 * are ignored. */
void peerset_handle_frame(struct raft_node *node, const struct peerid *from,
			  const struct transport_hello *hello, enum frame kind, const uint8_t *body,
			  size_t n);

/* ---- peerset_join.c: this peer's own requests ---- */

/* Implements consensus_ops.join: starts to join the cluster of request->peer. */
void peerset_join(struct consensus *consensus, struct consensus_peer *request);

/* Implements consensus_ops.joins_with. */
bool peerset_joins_with(struct consensus *consensus, const struct peerid *peer);

/* Implements consensus_ops.remove: asks the leader to remove the member request->peer. */
void peerset_remove(struct consensus *consensus, struct consensus_peer *request);

/* Makes this peer leave its own cluster and join the peers of --bootstrap. This is for a peer that
 * was first started without that option. This peer leaves only if all of the following hold:
 * - This peer is the only member of its cluster.
 * - The pinset is empty.
 * - A hello has recently shown that a peer of --bootstrap belongs to another cluster. */
void peerset_migrate(struct raft_node *node);

/* Makes this peer join the cluster of @peer instead of running a cluster of its own. Call it
 * when @peer sends FRAME_LOG_END. Does nothing if this peer stores pins, belongs to a cluster with
 * other members, or is itself taking over the former cluster (raft_node_options.former).
 *
 * The frame shows that @peer wants to bootstrap a cluster with the pins of the former cluster, and
 * first waits to hear from the other former members. Without this call, @peer would wait for this
 * peer forever, or would join this peer's cluster, which lacks those pins. */
void peerset_yield(struct raft_node *node, const struct peerid *peer);

/* Sends, retries and times out this peer's membership requests, and detects when this peer has
 * become a voter or was removed. */
void peerset_join_update(struct raft_node *node);

/* Handles the answer to one of this peer's membership requests. The parameters are the fields of
 * struct answer. */
void peerset_handle_answer(struct raft_node *node, uint64_t request, int status, const char *text);

/* Handles FRAME_ACCEPTED on a joining peer: stores the epoch @cluster in peer.json, and then
 * starts libraft. */
void peerset_handle_accepted(struct raft_node *node, const uint8_t cluster[16]);

/* Breaks the deadlock in which @peer and this peer have no cluster and ask to join each other. The
 * peer with the lower peer ID bootstraps a cluster. Call it when @peer asks to join. */
void peerset_resolve_mutual_join(struct raft_node *node, const struct peerid *peer);

/* Makes this peer ask @member for readmission if this peer has lost its log or was removed
 * (peerset.lost is set). Call it when @member sends a message of libraft, or its status as the
 * leader. Both show that @member still treats this peer as a member. */
void peerset_ask_readmission(struct raft_node *node, const struct peerid *member);

/* Resets this peer because it was removed from the cluster. The reset moves the peer's pins and log
 * to a backup. */
void peerset_handle_removal(struct raft_node *node);

/* Records that @peer has connected (@up) or disconnected, and retries a pending request to join at
 * once. */
void peerset_set_connected(struct raft_node *node, const struct peerid *peer, bool up);

/* ---- peerset_gossip.c: keeps members connected, and exchanges their statuses ---- */

/* Updates the list of peers of other clusters (peerset.foreign) after a hello
 * from @peer. @elsewhere tells whether @peer belongs to another cluster. */
void peerset_note_peer(struct raft_node *node, const struct peerid *peer, bool elsewhere);

/* Returns the record of @peer if its latest hello named another cluster and arrived within the last
 * minute (FOREIGN_MS in peerset_gossip.c). Otherwise returns NULL. */
const struct foreign_peer *peerset_find_foreign(const struct raft_node *node,
						const struct peerid *peer);

/* Sends this peer's hello to @peer, unless an open stream has already carried it. To do so, the
 * function sends an empty FRAME_STATE. If no stream to @peer is open, the transport opens one for
 * that frame, and every stream begins with the hello. */
void peerset_send_hello(struct raft_node *node, const struct peerid *peer);

/* Does each of the following when it is due:
 * - sends this peer's status to the members;
 * - dials disconnected members;
 * - sends this peer's hello to the peers of other clusters that have contacted it. The hello tells
 *   them that this peer does not belong to their cluster. */
void peerset_gossip_update(struct raft_node *node);

/* Returns the status that this peer sends to the members. libraft must be running. */
struct peer_state peerset_own_state(const struct raft_node *node);

/* Stores the status that the member @from has sent in a FRAME_STATE. */
void peerset_handle_state(struct raft_node *node, const struct peerid *from, const uint8_t *body,
			  size_t n);

/* ---- load.c ---- */

/* Implements consensus_ops.load: creates a loader that collects the pins of an import. Any thread
 * may call it. Returns 0 or -errno. */
int load_new(struct consensus *consensus, struct consensus_loader **ret);

/* Implements consensus_ops.apply_many: replicates a large batch of changes, on the worker thread.
 * Blocks until this peer has applied the batch. Returns 0 or -errno. After -ECANCELED (aborted) or
 * -EHOSTUNREACH (no stable leader), nothing was changed. After -ETIMEDOUT, the batch may still be
 * committed. */
int load_many(struct consensus *consensus, const struct consensus_many *many, struct err *e);

/* ---- open_load.c ---- */

/* Checks this peer's log for an unfinished import or large batch. Returns 0 if there is none, or
 * -EBUSY if there is one. Returns -EHOSTUNREACH if this peer cannot tell yet, because it is still
 * writing the pins of a snapshot to its store. */
int load_is_open(const struct raft_node *node, struct err *e);

/* Checks whether the encoded @entry of @n bytes may be proposed now. While a load is unfinished,
 * two kinds of entries are forbidden: an entry that changes pins outside of a load, and the first
 * part of another load. Returns 0 if the entry is allowed, and otherwise the error of
 * load_is_open. */
int load_forbids(const struct raft_node *node, const void *entry, size_t n, struct err *e);

/* Aborts an import or large batch that the proposing peer no longer continues, for example after a
 * restart. Such an abandoned load blocks all other changes until it is aborted. Call this function
 * periodically while libraft runs. */
void load_abort_orphans(struct raft_node *node);

/* ---- bootstrap.c: call these on the worker thread, or before the loop runs ---- */

/* Bootstraps a cluster with this peer as its only member. The pins that are currently in the store
 * become the cluster's pinset. Returns 0 or -errno. */
int bootstrap_cluster(struct raft_node *node, struct err *e);

/* Begins a bootstrap: creates a new epoch, and records it in peer.json. Returns 0 or -errno.
 *
 * @members lists the new cluster's members, encoded by message_put_configuration. If @members is
 * NULL or empty, this peer is the only member.
 *
 * *applied is the store's record of how far the log was applied. This function puts the new epoch
 * into it. The caller then stores *applied and any new pins in one transaction, and calls
 * bootstrap_finish. */
int bootstrap_prepare(struct raft_node *node, const struct buf *members,
		      struct store_applied *applied, struct err *e);

/* Completes a bootstrap: replaces the raft log with a snapshot of the store, and records the new
 * cluster in peer.json. Returns 0 or -errno. */
int bootstrap_finish(struct raft_node *node, struct err *e);

/* Continues after an interrupted bootstrap. The first matching case applies:
 * 1. If the bootstrap's pins have reached the store, completes the bootstrap.
 * 2. If this peer belongs to no cluster and is permitted to bootstrap, starts a new bootstrap.
 * 3. Otherwise discards the interrupted attempt, if there is one.
 * @none is unused; raft_node_run_stopped requires this signature. Returns 0 or -errno. */
int bootstrap_resume(struct raft_node *node, void *none, struct err *e);

/* Implements consensus_ops.clean: resets the peer when the user removes the folder state/ of the
 * mount. If the peer was the only member, it then bootstraps an empty cluster. Otherwise it is left
 * without a cluster. Returns 0 or -errno. */
int bootstrap_reset(struct consensus *consensus, struct err *e);

/* Reads the peer's identity from peer.json when the peer starts, and sets node->phase. Also
 * completes an interrupted bootstrap or reset. If the store has pins that are not from the cluster
 * in peer.json, such as pins from crdt mode, moves them to a backup. Returns 0 or -errno. */
int bootstrap_start(struct raft_node *node, struct err *e);

/* ---- reset.c: by default, call these on the worker thread, or before the loop runs ---- */

/* Stops libraft, calls @fn, and restarts libraft if the peer then has a cluster. Only the worker
 * thread may call it. Returns the result of @fn, or -EBUSY if libraft is already stopping. */
int raft_node_with_core_stopped(struct raft_node *node,
				int (*fn)(struct raft_node *node, void *arg, struct err *e),
				void *arg, struct err *e);

/* Queues a task that runs @fn with libraft stopped, and then passes the result to @done. The
 * argument @none of @fn is always NULL. Call this function on the loop thread while
 * node->peerset.busy is false.
 *
 * The task logs a failure as "could not @purpose". It does not log -EEXIST, which only means that
 * this peer has pins and therefore refuses to join another cluster. */
void raft_node_run_stopped(struct raft_node *node,
			   int (*fn)(struct raft_node *node, void *none, struct err *e),
			   const char *purpose, void (*done)(struct raft_node *node, int status));

/* Dumps the pinset to the file @name in the raft folder (node->opt.folder), and replaces any file
 * of that name. Returns 0 or -errno. */
int reset_write_dump(struct raft_node *node, const char *name, struct err *e);

/* Moves the log, the vote and the snapshot to a backup of the raft folder. Returns 0 or -errno. */
int reset_archive_log(const struct raft_node *node, struct err *e);

/* Moves the pinset, the log and the identity to a backup, and gives the peer a new identity without
 * a cluster. If @begins is true, the new identity records that the peer must then bootstrap a new
 * cluster. This is needed, for example, when the only member of a cluster is reset. Returns 0 or
 * -errno. */
int reset_archive(struct raft_node *node, bool begins, struct err *e);

/* Removes the pins of another cluster from the store. The store records which cluster its pins are
 * from. If that is not the cluster with the epoch @cluster, the function dumps the pins to
 * pinset.json in the raft folder and empties the store. The node calls it when the peer starts, and
 * before the peer joins a cluster. Returns 0 or -errno. */
int reset_foreign_pinset(struct raft_node *node, const uint8_t cluster[16], struct err *e);

/* Resets a peer that was removed from its cluster. The peer does not bootstrap a new cluster
 * afterwards. libraft must be stopped. @none is not used. Returns 0 or -errno. */
int reset_removed(struct raft_node *node, void *none, struct err *e);

/* Resets this peer if it has no pins, so that it can join another cluster. If the peer has pins,
 * changes nothing and returns -EEXIST. Otherwise returns 0 or -errno. libraft must be stopped.
 * @none is not used. */
int reset_if_empty(struct raft_node *node, void *none, struct err *e);

/* Writes to @e that the peer already belongs to a cluster, and returns -EEXIST. Any thread may call
 * it. */
int reset_refuse_join(struct err *e);

/* Prepares a peer without a cluster for joining the cluster with the epoch @cluster: backs up and
 * removes any old log, and any pins of another cluster. Returns 0 or -errno. */
int reset_for_join(struct raft_node *node, const uint8_t cluster[16], struct err *e);

/* ---- node_status.c: any thread may call these, except the first two ---- */

/* Copies the node's state to node->view, and reports changes of the leader and the members to the
 * node's owner, through struct consensus_events. */
void node_status_update(struct raft_node *node);

/* Returns for how long the member with the server ID @id has sent no state. Time before it got its
 * role, or before libraft started, does not count. */
int64_t node_status_silent_ms(const struct raft_node *node, uint64_t id);

/* Returns 0 if it was possible to propose changes when node_status_update last ran. Otherwise
 * returns -errno with the reason in @e, such as a missing leader. */
int node_status_blocked(struct consensus *consensus, struct err *e);

/* Copies the peer IDs of at most @max members to @ret, and returns their number. */
size_t node_status_members(struct consensus *consensus, struct peerid *ret, size_t max);

/* Adds the raft status of @peer to the JSON object @into. If @peer is NULL, adds the status of this
 * node, which users see in the mounted file state/info.json. Returns 0 or -ENOMEM. */
int node_status_describe(struct consensus *consensus, const struct peerid *peer, json_t *into);

/* Returns whether this peer is a voter that has caught up with the leader since libraft started. */
bool node_status_complete(struct consensus *consensus);

/* Reports the node's problems. Members in @away are expected to be down, and are not reported. */
void node_status_problems(struct consensus *consensus, const struct peerid *away, size_t n_away,
			  struct problems *problems);
