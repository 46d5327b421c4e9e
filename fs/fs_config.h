/*
 * Section fuse: the mount. Filled and freed by daemon/config; immutable.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fs_config {
	char *access; /* group that may read the mount; "": no restriction by group */
	char *write;  /* group that may change pins */
	char *backup; /* group for state/ and backups/ */
	/* "mount": users of the machine have the same rights over HTTP as in the mount; "all": all
	 * rights; "": the same, but health/problems says so */
	char *http_rights;
	int32_t audit_days;
	int64_t max_unpins;         /* per burst; 0: max(100, 10 %), -1: no limit */
	int32_t backups_rotate;     /* in raft mode taken from consensus.raft.backups_rotate */
	int32_t versions_days;      /* for which earlier versions of files/ stay */
	bool merge;                 /* changes of several members in files/ are merged */
	bool on_demand;             /* This member holds no copies. */
	int64_t commit_deadline_ms; /* a commit that takes longer fails with ETIMEDOUT */
	struct {                    /* same layout as struct conf_list */
		char **v;
		size_t n;
	} mount_options; /* options for libfuse */
};
