/*
 * The disk of an archive, with faults. The linker redirects the calls of pinfs. They act on a real
 * folder, and a model records which bytes and names are durable. One thread.
 *
 * The model promises less than any file system. A sync of a file covers only its bytes, and a sync
 * of a folder only its names. After a power failure, each name has any of the files that it has had
 * since that sync, or none, independently of all other names. Unsynced bytes are lost or wrong.
 */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#define ASIM_NAMES_MAX 96
#define ASIM_UNSYNCED_MAX 16

enum asim_fault {
	ASIM_NO_FAULT,
	ASIM_KILL,   /* A write is carried out by half, and no later call has an effect. */
	ASIM_ENOSPC, /* From this change on, only deleting works. */
	ASIM_EIO,    /* One call fails, which can also be a read. */
	ASIM_OUTAGE, /* The connection to the disk drops, as asim_disk_plan_outage has said. */
	ASIM_FAULT_NR
};

#define ASIM_FOREVER UINT_MAX

/* As on sshfs, the files that were open before an outage stay unusable after it. */
struct asim_outage {
	int error;           /* With 0, nothing fails, but one read gives wrong bytes. */
	unsigned n_failing;  /* the number of calls that fail, or ASIM_FOREVER */
	unsigned n_working;  /* the calls until the next outage, or ASIM_FOREVER */
	bool is_carried_out; /* A rename or deletion at its start fails, but has its effect. */
};

/* Which of the unsynced names exist after a power failure. */
enum asim_survivors {
	ASIM_NO_NAMES,
	ASIM_ALL_NAMES,
	ASIM_SNAPSHOT_NAMES,
	ASIM_RANDOM_NAMES,
	ASIM_SURVIVORS_NR
};

/* The state of the disk, which can be copied between commands. The fields are private. */
struct asim_disk {
	unsigned n_names;
	struct asim_name {
		char path[112]; /* below the root */
		/* From the durable file to the present one. NULL stands for none. */
		struct asim_file *files[ASIM_UNSYNCED_MAX];
		unsigned n_files;
	} names[ASIM_NAMES_MAX];
};

/* Begins with the folder @root, in which a user has just made the empty @folder. */
void asim_disk_start(const char *root, const char *folder);

/* Frees all files of all states. */
void asim_disk_stop(void);

/* Returns the present state. */
struct asim_disk asim_disk_get(void);

/* Returns to an earlier state. */
void asim_disk_set(const struct asim_disk *state);

/* Limits the size of the disk, so that @n bytes are free now. */
void asim_disk_leave_free(uint64_t n);

/* Begins to record calls. @fault hits the call @index of those that it can hit. */
void asim_disk_watch(enum asim_fault fault, unsigned index);

/* Sets what ASIM_OUTAGE does. */
void asim_disk_plan_outage(struct asim_outage plan);

/* Makes each read of the byte @offset of the file @path fail with EIO, until the next call. With
 * NULL, all bytes are readable. */
void asim_disk_spoil_sector(const char *path, uint64_t offset);

/* Stops recording, and requires that all files are closed. Returns whether the fault has hit. */
bool asim_disk_unwatch(void);

/* Makes the folder what a power failure can leave. */
void asim_disk_cut_power(enum asim_survivors survivors);

/* Takes the present content of the file @path, which the test has changed or deleted, as durable.
 */
void asim_disk_adopt(const char *path);
