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
	/* The group that may change pins. With "", only root and the user who runs pinfs may. */
	char *write;
	/* The group that may use state/, backups/ and audit. With "", only root and the user who
	 * runs pinfs may. */
	char *backup;
	/* What HTTP clients without a password may do. With "mount", local users have the same
	 * rights as in the mount. With "all", clients may do everything. "", as in the
	 * configuration of ipfs-cluster-service, acts like "all" for the routes of that program,
	 * and like "mount" for the others. */
	char *http_rights;
	int32_t audit_days; /* age at which lines of the audit log are deleted */
	/* The mass-removal limit: how many pins one burst of removals may unpin. Removals less than
	 * a minute apart form a burst. 0 means 100 pins or 10 % of the pinset, whichever is more.
	 * -1 means no limit. */
	int64_t max_unpins;
	/* Number of dumps that are kept in backups/. In raft mode, it is taken from
	 * consensus.raft.backups_rotate. */
	int32_t backups_rotate;
	int32_t versions_days; /* how long earlier versions of files/ are kept */
	bool keep_records;     /* keep an own history of the folders that this peer holds */
	bool merge;            /* merge concurrent changes that several members make in files/ */
	/* True if this peer keeps no copies of the pinned content, and fetches content only when a
	 * program reads it. */
	bool on_demand;
	bool relay; /* connect members that cannot reach each other through a common member */
	/* Keep other accounts out of the Kubo that pinfs-kubo runs, and keep pages at local names
	 * from using the rights of an account over HTTP. */
	bool owner_only;
	/* How long a system call that changes pins waits for the cluster to commit the change. If
	 * this timeout expires, the system call fails with ETIMEDOUT. */
	int64_t commit_deadline_ms;
	/* A list of @n strings. The configuration parser fills it as a struct conf_list
	 * (util/conf.h), so the layouts must match. */
	struct {
		char **v;
		size_t n;
	} mount_options; /* options for libfuse, in addition to those of the command line */
	struct {
		char **v;
		size_t n;
	} daily_archives; /* a list like @mount_options, of paths that get daily backups */
};
