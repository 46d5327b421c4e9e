/*
 * The section "fuse" of service.json, which configures the mount. daemon/config fills and frees the
 * struct. It does not change afterwards, so any thread may read it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fs_config {
	char *access; /* group that may read the mount; "": no restriction by group */
	char *write;  /* group that may change pins */
	char *backup; /* group that may use state/ and backups/ */
	/* What HTTP clients without a password may do. With "mount", local users have the same
	 * rights as in the mount. With "all", clients may do everything. "" acts like "all", but
	 * health/problems warns about it. */
	char *http_rights;
	int32_t audit_days; /* age at which lines of the audit log are deleted */
	/* The mass-removal limit: how many pins one burst of removals may unpin. 0 means 100 pins
	 * or 10 % of the pinset, whichever is more. -1 means no limit. */
	int64_t max_unpins;
	/* Number of dumps that are kept in backups/. In raft mode, it is taken from
	 * consensus.raft.backups_rotate. */
	int32_t backups_rotate;
	int32_t versions_days; /* how long earlier versions of files/ are kept */
	bool merge;            /* merge concurrent changes that several members make in files/ */
	bool on_demand;        /* this member pins no copies, and fetches content when it is read */
	/* A system call that waits longer than this for its change of pins fails with ETIMEDOUT. */
	int64_t commit_deadline_ms;
	struct { /* same layout as struct conf_list */
		char **v;
		size_t n;
	} mount_options; /* options for libfuse */
};
