/*
 * A simulated cluster whose members keep versions of files/. Include after cmocka.h. One thread.
 *
 * The rules are those of the product: retention.h, history.h, version_info.h and clocks.h. What
 * connects them to stores, Kubo and the network is modelled here:
 *   vsim_pinset.c: a replica of the pinset for each member, and replication
 *   vsim_files.c: what users do, as in folders/versions/new_version.c and import_folders.c
 *   vsim_member.c: what members do as time passes, as in sweep.c, last_copy.c and expiry.c
 *   vsim_oracle.c: the promises of the manual, by true time and without the rules of the product
 * Times are Unix seconds. They are true unless they are said to come from a clock.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cluster/members/clocks.h"
#include "folders/versions/retention.h"
#include "store/history.h"
#include "tests/sim/sim_clock.h"

#define VSIM_MEMBERS_MAX 5
#define VSIM_NAMES 4
#define VSIM_CONTENTS_MAX 1024
#define VSIM_NOTES_MAX 512

#define MINUTE ((int64_t)60)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define NEVER INT64_MAX
#define VSIM_OFFSET_MAX (4 * DAY) /* the largest error of a clock */

/* What the oracle knows about a pin. It comes from what users did, and not from the metadata. */
struct vsim_truth {
	unsigned name;
	unsigned order;   /* counts the changes by users */
	unsigned life;    /* changes when the name is removed, or taken by another program */
	bool foreign;     /* another program has made the pin */
	bool earlier;     /* it has left its folder */
	bool removed;     /* it was the last state of a removed name */
	bool endless;     /* it is foreign, and an edit has replaced or moved it */
	int64_t dated;    /* when it got an expiry; 0: it has none */
	int64_t dated_by; /* the error of the clock that set the expiry */
};

/* One value of a pin. It does not change once it is in a replica, and lives until the seed ends. */
struct vsim_value {
	struct vsim_value *next;
	struct vsim_content *content;
	struct vsim_truth truth;
	struct version_info info;
	struct pin pin;
};

/* What one member has of one CID. */
struct vsim_row {
	const struct vsim_value *value; /* NULL: it is not pinned */
	uint64_t stamp;                 /* the greater one wins */
	struct status_row status;
	struct history_entry entry;
	bool has_blocks;   /* Kubo has all of the content, pinned or not */
	int64_t fetch_end; /* 0: Kubo does not fetch it */
	int64_t unsafe;    /* by its clock, when it stored what no holder has yet; 0: it did not */
};

struct vsim_content {
	struct vsim_row rows[VSIM_MEMBERS_MAX];
	unsigned id;
	unsigned holders; /* a bit for each member */
	uint64_t size;
	int64_t fetch_s;
	bool is_live; /* it is in vsim.live */

	/* These belong to the oracle. */
	const struct vsim_value *winner; /* what all replicas will have */
	uint64_t winner_stamp;
	bool present, fresh, evicted;
	int64_t since;    /* when it came into its folder */
	uint64_t run;     /* vsim_member.run of the member that has stored it */
	int64_t promised; /* it can be brought back until then */
	int64_t deadline; /* it is gone by then if nothing disturbs the cluster; 0: there is none */

	struct cid cid;
};

/* A version that Kubo keeps beyond the pinset, like NOTE_KEPT. */
struct vsim_note {
	const struct vsim_value *value;
	bool verified;
};

enum vsim_presence {
	VSIM_CONNECTED,
	VSIM_OFFLINE, /* it runs, but hears nobody */
	VSIM_OFF,
};

struct vsim_member {
	unsigned index;
	struct peerid id;
	enum vsim_presence presence;
	int64_t next_presence, next_clock, next_gc, next_eviction;
	int64_t offset; /* the error of its clock, in seconds */
	uint64_t run;   /* as in struct retention_clock */
	struct clocks clocks;
	int64_t unheard_s;         /* for how long it has run without hearing a member */
	uint64_t height;           /* the height of the last change that it knows */
	unsigned seen[VSIM_NAMES]; /* the last change by a user that it knows */
	bool changed[VSIM_NAMES];  /* since the oracle has looked at the name */
	bool is_short;             /* its Kubo is short of space */
	size_t new_versions;
	struct vsim_note notes[VSIM_NOTES_MAX];
	size_t n_notes;
	unsigned had[VSIM_NAMES]; /* for the oracle: the life of which it had a complete version */
};

struct vsim_name {
	unsigned last_change, life, holders;
	int64_t changed, last_timestamp;
	/* These belong to the oracle. They are hours by the author's clock. */
	int64_t shrink_hour, brief_shrink_hour;
};

struct vsim_dump {
	const struct vsim_value *values[VSIM_CONTENTS_MAX];
	int64_t time; /* 0: the dump was not made yet */
};

struct vsim {
	int64_t now;
	int32_t days;
	struct vsim_member members[VSIM_MEMBERS_MAX];
	unsigned n_members;
	struct vsim_name names[VSIM_NAMES];
	unsigned changes, lives;
	struct vsim_value *values;
	bool must_sync;
	bool busy;         /* something is to happen within minutes */
	int64_t disturbed; /* the last time at which a version had a reason to stay longer */
	/* The contents of which any member has anything. */
	struct vsim_content *live[VSIM_CONTENTS_MAX];
	unsigned n_live;
	struct vsim_content *contents[VSIM_CONTENTS_MAX];
	unsigned n_contents;
};

/* The situations that the seeds have to reach. */
#define VSIM_SITUATIONS(X)                                                                         \
	X(edits)                                                                                   \
	X(offline_edits)                                                                           \
	X(wrong_clock_edits)                                                                       \
	X(returns)                                                                                 \
	X(removals)                                                                                \
	X(moves)                                                                                   \
	X(suffixes)                                                                                \
	X(foreign_edits)                                                                           \
	X(foreign_removals)                                                                        \
	X(kept_for_an_hour_in_folder)                                                              \
	X(kept_for_shrinking)                                                                      \
	X(gone_after_an_hour)                                                                      \
	X(dated_later)                                                                             \
	X(extended)                                                                                \
	X(removed_for_space)                                                                       \
	X(evicted)                                                                                 \
	X(displaced)                                                                               \
	X(set_back)                                                                                \
	X(collected)                                                                               \
	X(only_kept_copy)                                                                          \
	X(fallbacks)                                                                               \
	X(hand_overs)

struct vsim_counts {
#define X(name) unsigned name;
	VSIM_SITUATIONS(X)
#undef X
};

extern struct vsim vsim;
extern struct vsim_counts vsim_counts;

#define vsim_say(format, ...) sim_say("# %s " format "\n", vsim_time(), ##__VA_ARGS__)
#define vsim_fail(format, ...) fail_msg("%s " format, vsim_time(), ##__VA_ARGS__)

static inline bool vsim_holds(const struct vsim_member *member, const struct vsim_content *content)
{
	return content->holders & 1u << member->index;
}

/* A pin has one author at a time, as the manual asks of folders: of two concurrent values, one is
 * lost. So a member leaves a pin alone while it lacks a newer value. A removal is no such value,
 * since it loses against any other. */
static inline bool vsim_avoids_change(const struct vsim_member *member,
				      const struct vsim_content *content)
{
	return (content->rows[member->index].stamp | 1) != (content->winner_stamp | 1);
}

/* Notes that versions have a reason to stay longer until @time. */
static inline void vsim_disturb(int64_t time)
{
	if (vsim.disturbed < time)
		vsim.disturbed = time;
}

/* ---- vsim_pinset.c ---- */

const char *vsim_time(void);
struct vsim_content *vsim_content_new(uint64_t size, unsigned holders);
/* A value that can be changed until it is put. It is a copy of @from, unless that is NULL. */
struct vsim_value *vsim_value_new(struct vsim_content *content, const struct vsim_value *from);
void vsim_put(struct vsim_member *member, struct vsim_value *value);
/* Puts a value again, as an import does. */
void vsim_restore(struct vsim_member *member, const struct vsim_value *value);
void vsim_unpin(struct vsim_member *member, struct vsim_content *content);
void vsim_set_status(struct vsim_member *member, struct vsim_content *content, enum status status);
/* The connected members exchange their changes. */
void vsim_sync(void);
/* The same as history_read. The result is valid until the next call. */
const struct history *vsim_history(const struct vsim_member *member, unsigned name);
/* The first of resolved.present, or NULL. Skips @except. The simulation has no store to resolve. */
const struct history_entry *vsim_newest(const struct history *versions,
					const struct history_entry *except);
/* The value behind an entry of the last history. NULL gives NULL. */
const struct vsim_value *vsim_value_of(const struct history_entry *entry);
/* The pin that files/ lists under the name itself; NULL: there is none. */
const struct vsim_value *vsim_shown(const struct vsim_member *member, unsigned name);
bool vsim_is_kept(const struct vsim_member *member, const struct vsim_content *content);
/* Shortens vsim.live. */
void vsim_forget(void);
void vsim_free(void);

/* ---- vsim_files.c ---- */

/* The name gets @content, whose first change was made @age_s ago. */
void vsim_store(struct vsim_member *member, unsigned name, struct vsim_content *content,
		int64_t age_s);
void vsim_remove(struct vsim_member *member, unsigned name);
/* @edited: the folder is changed before it is stored under its new name; NULL: it is not. */
void vsim_move(struct vsim_member *member, unsigned from, unsigned to, struct vsim_content *edited);
void vsim_pin_foreign(struct vsim_member *member, unsigned name, struct vsim_content *content);
void vsim_export(const struct vsim_member *member, struct vsim_dump *ret);
void vsim_import(struct vsim_member *member, const struct vsim_dump *dump, bool merges);

/* ---- vsim_member.c ---- */

struct retention_clock vsim_clock(const struct vsim_member *member);
/* Fails unless the change of @before to @after by @member keeps the invariants of retention.h.
 * @after and @demand may be NULL, as for retention_check_invariants. */
void vsim_check_retention(const struct vsim_member *member, const struct vsim_value *before,
			  const struct vsim_value *after, const struct retention_demand *demand);
/* The connected members hear each other. @elapsed_s: since the last call. */
void vsim_ping(int64_t elapsed_s);
/* Does all that is due on a member that runs. */
void vsim_tick(struct vsim_member *member);

/* ---- vsim_oracle.c ---- */

/* A member has changed its replica. @value NULL: it has removed the pin. */
void vsim_oracle_written(struct vsim_content *content, const struct vsim_value *value,
			 uint64_t stamp);
void vsim_oracle_entered(struct vsim_content *content, int64_t age_s);
void vsim_oracle_replaced(const struct vsim_member *author, const struct vsim_value *base,
			  const struct vsim_content *next, int64_t age_s);
/* The name did not exist, and now has content. */
void vsim_oracle_began(unsigned name);
void vsim_oracle_removed(struct vsim_content *content);
/* An import is about to change the pin @stored to @result. Either can be NULL. */
void vsim_oracle_imported(const struct vsim_value *stored, const struct vsim_value *result);
/* The member is about to evict the versions in @contents. */
void vsim_oracle_evicted(const struct vsim_member *member, struct vsim_content *const *contents,
			 size_t n);
void vsim_oracle_collected(const struct vsim_member *member, const struct vsim_content *content);
/* Checks the names that have changed on a member. */
void vsim_oracle_check_member(struct vsim_member *member);
void vsim_oracle_check_deadlines(void);
/* Everything has been connected and quiet for more than versions_days. */
void vsim_oracle_check_end(void);
