/*
 * Reads the log of a raft store, the file raft.db, into an array of entries. The entries point into
 * the mapped file. One thread at a time may use a log.
 * Source: hashicorp/raft log.go, configuration.go; hashicorp/raft-boltdb bolt_store.go.
 */
#pragma once

#include "gostore/scan.h"

/* The types of log entries that matter here, with the numbers of hashicorp/raft. */
enum raft_log_type {
	RAFT_LOG_COMMAND = 0, /* a change of the pinset */
	RAFT_LOG_MEMBERS = 5, /* a new list of members */
};

struct raft_log_entry {
	uint64_t index, term, type; /* @type is an enum raft_log_type, or another number */
	struct span data;
};

/* A mapped log file and its entries. A zeroed struct is an empty log. */
struct raft_log {
	struct span file;
	struct raft_log_entry *entries; /* sorted by index, without duplicates; gaps are possible */
	size_t n;
};

#define RAFT_LOG_FILE "raft.db"

/* Maps raft.db into memory, and reads the log's entries into @ret. @scan (scan.h) supplies the
 * store's folder, and says whether to skip damaged data or to fail on it. Returns 0 or -errno.
 * After a failure, there is nothing to close. */
int raft_log_open(struct scan *scan, struct raft_log *ret, struct err *e);

/* Frees the entries and unmaps the file. */
void raft_log_close(struct raft_log *log);

/* Parses the mapped @log->file into @log->entries, replacing any earlier entries. Returns 0,
 * -EBADMSG or -ENOMEM. */
int raft_log_read(struct raft_log *log, struct err *e);

/* Replaces @log->entries with the entries that are still readable in the damaged @log->file. This
 * function may be called after raft_log_read has failed. Returns 0 or -ENOMEM. */
int raft_log_salvage(struct raft_log *log);
