/*
 * Adds saved pins to the pinset, by the rules of restore_rules.h and with new allocations. Only the
 * worker of the job calls the functions, which make no call to the archive's disk.
 */
#pragma once

#include "archive/disk/packs.h"
#include "archive/peer/commands.h"
#include "archive/peer/restore_rules.h"

/* The restore has selected this CID as a present pin, so it is no rival of another one. */
#define ADDING_MARK_PRESENT (PACK_MARK_COMMAND << 2)

/* The circumstances of a restore. The pointers are borrowed. */
struct adding {
	const struct archive_peer *peer;
	const struct packs *packs;
	int64_t saved;  /* the Unix time of the snapshot */
	bool is_chosen; /* The user has selected a name or a CID. */
	/* If the user has selected only earlier versions, the one that the result offers. Else
	 * NULL. */
	const struct cid *offered;
};

/* A saved pin on its way to the pinset. */
struct adding_pin {
	const struct pin *saved; /* NULL if the entry is to be skipped */
	bool had_copy;           /* Nothing was supplied, because a copy counted. */
	bool is_supplied;        /* A holder can take it, so it may leave holders that are gone. */
	bool is_written;         /* Result: the pin was added or changed. */
	bool has_vanished;       /* Result: it @had_copy, but has left the pinset since, and was not
				    added. */
};

/* Calls restore_renew with the present time, and returns its result. */
int adding_renew(const struct adding *adding, struct pin *pin);

/* Adds those of the @n @pins that the pinset lacks, in one change. Returns
 * 0 or -errno. */
int adding_commit(const struct adding *adding, struct adding_pin *pins, size_t n, struct err *e);
