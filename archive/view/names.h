/*
 * The entries of files/ and by-cid/ in a snapshot. store/versions/history.h decides which pins of a
 * name appear, and which of them has no suffix. Unlike a peer, a view has no own edits to prefer.
 *
 * The rules of view.h apply. A function that finds no pin returns -ENOENT without a message.
 */
#pragma once

#include "archive/view/dumps.h"
#include "archive/view/listing.h"

/* The pin for which an entry stands. */
struct view_pin {
	struct cid cid;
	int64_t time; /* the Unix time that content without a time of its own shows */
};

/* The fields are private. */
struct view_names {
	struct view_dumps dumps;
	/* The heads of the name that was resolved last. Thousands of pins can share a name, and
	 * `ls -l` looks each of them up. */
	const struct view_dump *dump; /* NULL if @heads is invalid */
	char name[NAME_MAX + 1];
	struct buf heads;
};

/* Sets @names up. @source must outlive it. */
void view_names_init(struct view_names *names, struct view_source *source);

/* Frees the memory of @names. */
void view_names_deinit(struct view_names *names);

/* Finds the entry @name of files/. */
int view_names_find_file(struct view_names *names, struct view_dump *dump, const char *name,
			 struct view_pin *ret, struct err *e);

/* Finds the entry @name of by-cid/. */
int view_names_find_cid(struct view_names *names, struct view_dump *dump, const char *name,
			struct view_pin *ret, struct err *e);

/* Adds the readable entries of files/ to the empty @listing. */
int view_names_list_files(struct view_names *names, struct view_dump *dump,
			  struct view_listing *listing, struct err *e);

/* Adds the readable entries of by-cid/ to the empty @listing. */
int view_names_list_cids(struct view_names *names, struct view_dump *dump,
			 struct view_listing *listing, struct err *e);
