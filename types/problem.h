/*
 * Problems as values. A module reports the kind of a problem and its facts. The tables in problems/
 * give each kind its name, severity, words and remedies, and problem_text.h renders them for the
 * shell, for scripts and for the web page. Code that needs to know something about a problem reads
 * these values, and never the text.
 *
 * The caller owns a struct problems, which one thread at a time may use. Start with a zeroed one.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/bump.h"

/* Reports list the problems in this order. A new kind needs a row in problems/. */
enum problem_kind {
	PROBLEM_PINSET_MISSING,
	PROBLEM_STORE_ID_UNREADABLE,
	PROBLEM_PINSET_AWAITED,
	PROBLEM_CATCHING_UP,
	PROBLEM_STORE_DAMAGED,
	PROBLEM_PINSET_DAMAGED,
	PROBLEM_PINSET_WENT_BACK,
	PROBLEM_STATE_FILE_DAMAGED,
	PROBLEM_HTTP_NOT_LISTENING,
	PROBLEM_HTTP_WITHOUT_PASSWORD,
	PROBLEM_HTTP_WITHOUT_TLS,
	PROBLEM_HTTP_USERS_UNKNOWN,
	PROBLEM_SECRET_EMPTY,
	PROBLEM_OFFLINE,
	PROBLEM_CHANGES_BLOCKED,
	PROBLEM_REMOVAL_REFUSED,
	PROBLEM_NOT_TRUSTED,
	PROBLEM_REMOVED_PEER_TRUSTED,
	PROBLEM_TAKEOVER_FAILED,
	PROBLEM_TAKEOVER_RUNNING,
	PROBLEM_TAKEOVER_WAITING,
	PROBLEM_RAFT_WITHOUT_CLUSTER,
	PROBLEM_RAFT_QUORUM_LOST,
	PROBLEM_RAFT_FOREIGN_PEER,
	PROBLEM_RAFT_DISK_FAILED,
	PROBLEM_RAFT_VOTER_UNREACHABLE,
	PROBLEM_DUMP_REFUSED,
	PROBLEM_TOO_FEW_COPIES,
	PROBLEM_PEER_KUBO_DOWN,
	PROBLEM_NO_HOLDER,
	PROBLEM_FOLDER_UNWANTED,
	PROBLEM_HANDOVER_REFUSED,
	PROBLEM_HANDOVER_LATE,
	PROBLEM_NOT_LISTENING,
	PROBLEM_PEER_SECRET_DIFFERS,
	PROBLEM_SECRETS_DIFFER,
	PROBLEM_NOT_CONNECTED,
	PROBLEM_IDENTITY_CLONED,
	PROBLEM_PEER_WITHOUT_TCP,
	PROBLEM_BEHIND_NAT,
	PROBLEM_NOT_SUBSCRIBED,
	PROBLEM_PING_EXPIRED,
	PROBLEM_PING_TOO_LONG,
	PROBLEM_CLOCK_AHEAD,
	PROBLEM_KUBO_SHARED,
	PROBLEM_KUBO_SHARDING_DIFFERS,
	PROBLEM_FILES_EXPOSED,
	PROBLEM_KUBO_WITHOUT_KEY,
	PROBLEM_KUBO_KEY_REVOKED,
	PROBLEM_KUBO_KEY_DIFFERS,
	PROBLEM_PEER_LACKS_KEY,
	PROBLEM_PEER_IS_PRIVATE,
	PROBLEM_CONTENT_OUTSIDE,
	PROBLEM_HISTORY_MISSING,
	PROBLEM_KUBO_DISK_MISSING,
	PROBLEM_KUBO_DOWN,
	PROBLEM_KUBO_PINS_DAMAGED,
	PROBLEM_KUBO_CHANGED,
	PROBLEM_KUBO_OF_OTHER_USER,
	PROBLEM_KUBO_TOO_OLD,
	PROBLEM_KUBO_HANGS,
	PROBLEM_KUBO_UNREADABLE,
	PROBLEM_KUBO_SIZE_UNKNOWN,
	PROBLEM_KUBO_REPOSITORY_FULL,
	PROBLEM_STORE_UNWRITABLE,
	PROBLEM_DISK_NEARLY_FULL,
	PROBLEM_STORE_NEARLY_FULL,
	PROBLEM_STORE_COPY_FAILED,
	PROBLEM_PINS_DO_NOT_FIT,
	PROBLEM_KUBO_DISK_FULL,
	PROBLEM_KUBO_QUOTA,
	PROBLEM_PINS_FAILED,
	PROBLEM_DISKS_FILLING,
	PROBLEM_REPOSITORY_DUMP_FAILED,
	PROBLEM_LOG_DAMAGED,
	PROBLEM_FOLLOWER_HAS_CHANGES,
	PROBLEM_LOG_FAILED,
	PROBLEM_CHANGES_UNCONVERTED,
	PROBLEM_CHANGES_OFFLINE,
	PROBLEM_FOLDER_UNSTORED,
	PROBLEM_FILE_UNFINISHED,
	PROBLEM_MORE_UNSTORED,
	PROBLEM_FILES_HIDDEN,
	PROBLEM_NAMES_REMOVED,
	PROBLEM_FOLDERS_VANISHED,
	PROBLEM_VERSION_NOT_RETURNED,
	PROBLEM_IMPORT_UNDONE,
	PROBLEM_VERSION_KEPT,
	PROBLEM_VERSIONS_APART,
	PROBLEM_MORE_VERSIONS_APART,
	PROBLEM_VERSIONS_EVICTED,
	PROBLEM_SPACE_NOT_FREED,
	PROBLEM_PEER_PORT_CLOSED,
	PROBLEM_KUBO_PORT_CLOSED,
	PROBLEM_MORE_PORTS_CLOSED,
	PROBLEM_KUBO_DISK_FAILED,
	PROBLEM_FILES_MISSING,
	PROBLEM_FILES_AWAITED,
	PROBLEM_MORE_FILES_MISSING,
	PROBLEM_EARLIER_FILES_MISSING,
	PROBLEM_BLOCKS_DAMAGED,
	PROBLEM_COPIES_DAMAGED,
	PROBLEM_SCRUB_FAILED,
	PROBLEM_SCRUB_OVERDUE,
	PROBLEM_KUBO_LOST_PINS,
	PROBLEM_COLLECTION_WAITS,
	PROBLEM_COLLECTION_SLOW,
	PROBLEM_COLLECTION_FAILED,
	PROBLEM_RESTORE_PARTIAL,
	PROBLEM_SAVE_FAILED,
	PROBLEM_DAILY_FAILED,
	PROBLEM_BACKUP_LATE,
	PROBLEM_ARCHIVE_DAMAGED,
	PROBLEM_NR
};

/* ---- facts ---- */

enum fact_type {
	FACT_FLAG,
	FACT_NUMBER,
	FACT_TIME,
	FACT_TEXT,  /* a name, a path or a message of pinfs, which is never altered */
	FACT_ERROR, /* the message of another program, which the page may put in simpler words */
	FACT_PEER,
};

/* A named value. The name is a literal, and scripts rely on it. */
struct fact {
	const char *name;
	enum fact_type type;
	bool is_item; /* Adjacent items with one name are a list. */
	int64_t number;
	const char *text; /* For a peer, this is NULL or its "host:port". */
	struct peerid peer;
	const char *peer_name; /* NULL, unless problems_name_peers has found one */
};

/* These functions make facts. They do not copy their texts. */
struct fact fact_flag(const char *name, bool is_set);
struct fact fact_number(const char *name, uint64_t number);
struct fact fact_time(const char *name, int64_t unix_ns);
struct fact fact_text(const char *name, const char *text);
struct fact fact_error(const char *name, const char *text);
struct fact fact_peer(const char *name, const struct peerid *peer);

/* ---- lists of problems ---- */

/* The Unix times of the first and of the last event that a problem is about. */
struct problem_period {
	int64_t first_ms, last_ms;
};

struct problem {
	enum problem_kind kind;
	struct fact *facts;
	size_t n_facts;
	struct problem_period period; /* Only the kinds that users can dismiss have one. */
};

/* The problems are sorted by kind, and within one kind in the order in which they were added. */
struct problems {
	struct problem *all;
	size_t n;
	/* 0, or the -errno for which a problem is missing. Such a list takes no further problems,
	 * and cannot be rendered, so that an incomplete report never looks good. */
	int status;
	size_t latest;     /* private: the index of the problem that was added last */
	struct bump texts; /* private: the texts of the facts */
};

/* Adds a problem with copies of the facts, as in
 * problems_add(problems, PROBLEM_PINS_FAILED, fact_number("pins", n)). */
#define problems_add(problems, kind, ...)                                                          \
	problems_add_facts(problems, kind,                                                         \
			   (const struct fact[]){ __VA_ARGS__ __VA_OPT__(, ){ NULL } })

/* Does the same for an array, which ends with a fact that has no name. */
void problems_add_facts(struct problems *problems, enum problem_kind kind,
			const struct fact *facts);

/* Gives the problem that was added last another fact. */
void problems_add_fact(struct problems *problems, struct fact fact);

/* Appends @item to the list with its name, in the problem that was added last. */
void problems_add_item(struct problems *problems, struct fact item);

/* Sets the period of the problem that was added last. */
void problems_set_period(struct problems *problems, int64_t first_ms, int64_t last_ms);

/* Marks the list as incomplete if @status is negative. */
void problems_fail(struct problems *problems, int status);

/* Adds copies of all problems in @from. */
void problems_append(struct problems *problems, const struct problems *from);

/* Removes the problem with this index. */
void problems_remove(struct problems *problems, size_t index);

/* Returns the first problem of this kind, or NULL. */
const struct problem *problems_find(const struct problems *problems, enum problem_kind kind);

/* Frees all problems, and zeroes the list. */
void problems_deinit(struct problems *problems);

#define FACT_PEER_NAME_MAX 256

/* Writes the name of @peer to @ret, or an empty text. */
typedef void (*problem_name_fn)(const void *arg, const struct peerid *peer,
				char ret[FACT_PEER_NAME_MAX]);

/* Gives the peers in all facts their names. Modules report only IDs, because they have taken locks
 * that a search for names needs, or do not know names. */
void problems_name_peers(struct problems *problems, problem_name_fn name_of, const void *arg);
