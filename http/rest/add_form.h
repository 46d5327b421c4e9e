/*
 * Rewrites the multipart form of POST /add on its way to Kubo, to make Kubo pin a guard instead of
 * the content itself. A guard is a folder with a unique CID that contains the content.
 *
 * The reason is that Kubo has only one pin per CID, and a user of Kubo may have pinned the same
 * content before. If the upload pinned the content's own CID, pinfs could not tell afterwards
 * whether that user's pin had existed. By removing the upload's pin, it could remove the user's.
 *
 * Each top-level file or folder of the upload has its own guard, because Kubo builds and pins each
 * one separately. The guards are named by numbers. For example, if the folder "a" has the guard
 * "1", the file a/b is sent as 1/SECRET/a/b. SECRET is a random name that makes the guard unique. A
 * CAR file is followed by another one with its guard (add_car.h).
 *
 * The caller owns the struct, and uses it on one thread.
 */
#pragma once

#include "http/rest/add_car.h"
#include "util/buf.h"

#define ADD_FORM_SECRET 16 /* length of the random folder name, in characters */
#define ADD_FORM_NAME_MAX 256

/* The part of the form that the parser is reading. */
enum add_form_state {
	ADD_FORM_CONTENT,
	ADD_FORM_HEAD, /* the headers that precede a file */
	ADD_FORM_CAR,  /* the beginning of a CAR file */
	ADD_FORM_END
};

struct add_form {
	char name[ADD_FORM_NAME_MAX]; /* path of the first file in the form */
	struct buf cars;              /* array of struct add_car: one for each ended CAR file */

	/* private */
	bool car;
	enum add_form_state state;
	char secret[ADD_FORM_SECRET + 1];
	char delimiter[80]; /* the multipart delimiter: CR LF, "--" and the boundary */
	struct buf in;      /* received bytes that are not forwarded yet */
	/* The number of the current entry, counted from 1. An entry is a top-level file or
	 * folder of the upload. Its number is the name of its guard. */
	unsigned entry;
	/*
	 * The number of the last entry. Normally, each top-level file or folder starts a new entry.
	 * But the entry with this number is a folder that contains all later files of the form. The
	 * value is:
	 *  - 1 if the client has asked to wrap the whole upload in a folder.
	 *  - Otherwise, the number of the first entry that is a folder without a name. The names
	 *    "." and ".." count as no name.
	 *  - UINT_MAX as long as neither applies.
	 */
	unsigned wrapped;
	struct buf path;   /* path of the current file */
	struct buf folder; /* top-level folder of the previous file; empty if it had none */
	/* A CARv2 file wraps a CARv1 file, and Kubo gets only the CARv1 file. @skip is the number
	 * of bytes still to drop before the CARv1 file begins. @left is the number of bytes of the
	 * CARv1 file still to forward. */
	uint64_t skip, left;
	bool is_v2;
	bool in_sections; /* The content is that of a CAR file, and passes through @stream. */
	struct add_car_stream stream;
};

/* Prepares to rewrite a form with the Content-Type @type. @car says that its files are CAR files,
 * and @wrap that a new folder is to contain all files. Returns 0, -EINVAL if @type has no multipart
 * boundary, or another -errno. */
int add_form_init(struct add_form *form, const char *type, bool car, bool wrap, struct err *e);

/* Frees the buffers of @form. */
void add_form_deinit(struct add_form *form);

/* Consumes the next @n bytes of the form, and appends the rewritten bytes for Kubo to @out. Returns
 * 0, -EINVAL if the form or a CAR file in it is not supported, or another -errno. */
int add_form_feed(struct add_form *form, const void *data, size_t n, struct buf *out,
		  struct err *e);

/* Appends the bytes that are still buffered at the end of the form. Returns 0 or -errno. */
int add_form_end(struct add_form *form, struct buf *out);

enum add_form_kind {
	ADD_FORM_GUARD,
	/* neither a guard nor content, such as the folder SECRET between the two */
	ADD_FORM_IGNORED,
	ADD_FORM_ROOT, /* a top-level file or folder of the upload, which the cluster pins */
	ADD_FORM_PART  /* a file or folder inside a top-level folder */
};

/* Classifies a @path from Kubo's response. Points *ret to the path as the client sent it, without
 * the guard's prefix. */
enum add_form_kind add_form_find(const struct add_form *form, const char *path, const char **ret);

/* Extracts the file name from @head, the headers of one part of a form, as Kubo does (boxo,
 * files/multipartfile.go). Sets @ret to the path without leading or trailing slashes, and without
 * "." and ".." segments. @ret is empty if the file has no name. Returns 0 or -errno. */
int add_name_read(const char *head, struct buf *ret);
