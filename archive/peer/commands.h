/*
 * The commands of archive/ that need the peer and its Kubo. Each runs on the worker of the job, and
 * returns 0 or -errno. After archive_job_cancel, it ends within moments, unless the archive's disk
 * hangs. The peer's loop must run until then.
 */
#pragma once

#include "archive/job.h"
#include "cluster/context/request.h"

struct content;

/* What a command uses. All is borrowed. */
struct archive_peer {
	struct archive_job *job;
	struct cluster *cluster;
	struct content *content; /* the tree of files/, or NULL */
	struct cluster_who who;  /* the user who has started the command */
};

/* Adds a snapshot of the pinset and its content to the archive (source.c). */
int archive_peer_save(const struct archive_peer *peer, struct err *e);

/* Carries out ARCHIVE_LOOK, and finds out whether the archive is beside the content (source.c). */
int archive_peer_look(const struct archive_peer *peer, struct err *e);

/* Adds the pins of a snapshot that the cluster lacks, and supplies their content (restore.c). */
int archive_peer_restore(const struct archive_peer *peer, struct err *e);

/* Supplies content for this peer's holes, and for pins without a complete copy (restore.c). */
int archive_peer_heal(const struct archive_peer *peer, struct err *e);
