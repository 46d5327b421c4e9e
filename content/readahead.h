/*
 * Read-ahead in folders. A program that has listed a folder and looks up some of its entries, as
 * `cp -r` and `ls -l` do, probably continues in that order. So the root blocks of the next entries,
 * which have their attributes, are read in advance. The peer reads them directly from Kubo's
 * repository on the local disk, without a request to Kubo.
 *
 * Threads: any thread that holds content.lock.
 */
#pragma once

#include "content/listing.h"

struct content;

/* The number of folders that can have read-ahead at the same time. */
#define READAHEADS 16

/* The read-ahead state of one folder. */
struct readahead {
	uint64_t folder;    /* node number of the folder; 0 if this slot is free */
	struct buf cids;    /* the binary CIDs of the folder's entries, concatenated */
	size_t at;          /* offset in @cids of the next CID to request */
	uint64_t requested; /* number of entries requested so far */
	uint64_t lookups;   /* number of lookups in the folder so far */
	uint64_t window;    /* the largest amount by which @requested may exceed @lookups */
};

/* Remembers the entries of a folder that a program has listed. If all READAHEADS slots are in use,
 * the state of another folder is dropped. Does nothing for files/ itself, or for a folder with very
 * few entries. */
void readahead_begin(struct content *content, uint64_t folder,
		     const struct folder_listing *listing);

/* Records a lookup in @folder, and requests the root blocks of the next entries, as far as
 * readahead.window allows. */
void readahead_continue(struct content *content, uint64_t folder);

/* Frees the read-ahead state of all folders. */
void readahead_end_all(struct content *content);
