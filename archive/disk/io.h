/*
 * Calls to the disk of an archive, which can hang (job.h). They need no more than exFAT and network
 * file systems offer: no links, no modes, and no names with special characters. Only the worker of
 * the job makes them.
 *
 * Only archive_io_read calls a file damaged, and only for a fault that lasts.
 */
#pragma once

#include <errno.h>

#include "archive/job.h"

/* Returns the result of @call, which may wait for the archive's disk. */
#define ON_DISK(job, call)                                                                         \
	({                                                                                         \
		archive_job_enter_disk(job);                                                       \
		const int on_disk_ = (int)(call);                                                  \
		archive_job_leave_disk(job);                                                       \
		on_disk_;                                                                          \
	})

/* Does the same for a system call, and returns -errno if that fails. */
#define ON_DISK_ERRNO(job, call)                                                                   \
	({                                                                                         \
		const int with_errno_ = ON_DISK(job, call);                                        \
		with_errno_ < 0 ? -errno : with_errno_;                                            \
	})

/* Works like ON_DISK for a call that may be repeated, and does that once after a failure. A network
 * disk often notices a lost connection only by a failing call, and then reconnects. ENODEV comes
 * from a failed automount, which systemd turns off after five attempts within ten seconds. */
#define ON_DISK_RETRYING(job, call)                                                                \
	({                                                                                         \
		const int first_ = ON_DISK(job, call);                                             \
		first_ == -EIO || (archive_io_is_outage(first_) && first_ != -ENODEV)              \
		    ? ON_DISK(job, call)                                                           \
		    : first_;                                                                      \
	})

/* A pack or a snapshot that is being read. */
struct archive_file {
	const char *folder, *name;
	const char *packs_folder; /* the folder packs/ of its archive */
	int fd;                   /* It is -1 while the file is closed. The caller closes it. */
	uint64_t size;            /* It is set when the file is opened. */
};

/* Reads a part of the open @file, and judges its bytes. It can be called again after a failure,
 * with @is_retry. Returns 0, -EBADMSG if the bytes are wrong or missing, or another -errno. */
typedef int (*archive_read_fn)(void *arg, const struct archive_file *file, bool is_retry);

/* A file that is being written under a temporary name. */
struct archive_draft {
	int fd; /* -1 if there is no such file */
	char name[32];
};

/* Sets @e to the error @r of an attempt to @action the file @path, with advice. Returns @r. */
int archive_io_fail(struct err *e, int r, const char *action, const char *path);

/* Returns whether the error @r says that the disk is offline. EIO can mean that too. */
bool archive_io_is_outage(int r);

/* Returns whether @name ends with @suffix, in upper or lower case. */
bool archive_io_has_suffix(const char *name, const char *suffix);

/* Opens @file for reading. Returns 0, -EBADMSG if it is not a regular file, or another -errno. */
int archive_io_open(struct archive_job *job, struct archive_file *file);

/*
 * Opens @file if it is closed, and calls @fn. After a failure, it opens the file anew, and calls
 * @fn again, without the caches of the kernel. The file is *damaged* if that fails in the same way:
 * with wrong bytes, or with EIO while the disk supplies other bytes of the archive.
 *
 * Returns 1, 0 if the file is damaged, or -errno, which says nothing about the file. That is never
 * -EIO, by which commands report damage: a disk that fails as a whole gives -ENXIO.
 */
int archive_io_read(struct archive_job *job, struct archive_file *file, archive_read_fn fn,
		    void *arg, struct err *e);

/* Appends the names in @folder to @names, each with a terminating zero. Returns 0 or -errno. */
int archive_io_list(struct archive_job *job, const char *folder, struct buf *names, struct err *e);

/* Makes the names in @folder durable. Returns 0 or -errno. */
int archive_io_sync_folder(struct archive_job *job, const char *folder, struct err *e);

/* Creates a draft in @folder. Returns 0 or -errno. */
int archive_draft_begin(struct archive_job *job, const char *folder, struct archive_draft *draft,
			struct err *e);

/* Syncs and closes the draft, and renames it to @name. It does not sync the folder. Returns 0, or
 * -errno after deleting the draft. */
int archive_draft_commit(struct archive_job *job, const char *folder, struct archive_draft *draft,
			 const char *name, struct err *e);

/* Deletes the draft, if there is one. */
void archive_draft_drop(struct archive_job *job, const char *folder, struct archive_draft *draft);

/* Deletes the drafts that interrupted commands have left in @folder. Returns 0 or -errno. */
int archive_draft_drop_all(struct archive_job *job, const char *folder, struct err *e);
