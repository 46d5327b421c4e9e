/*
 * The pins of all snapshots that a view has looked into. A dump is a tree of blocks, its *parts*,
 * whose leaves have whole lines. Snapshots share most parts, so each part is read once, and each of
 * its lines becomes a *record* in a spool. A snapshot only has a bit for each part.
 *
 * The rules of view.h apply. Records move when a dump is loaded.
 */
#pragma once

#include "archive/disk/block_table.h"
#include "archive/view/source.h"
#include "types/byte_map.h"

/* What the view needs of a pin. */
struct view_record {
	int64_t timestamp; /* the timestamp of the pin, in Unix seconds */
	int64_t time;      /* the Unix time that content without a time of its own shows */
	uint32_t part;     /* the number of the part that has the line */
	uint32_t line;     /* the offset of the line in that part */
	uint16_t cid_len;
	uint8_t name_len; /* It is 0 unless the pin is a present one that files/ considers. */
	bool is_unnamed;  /* The pin has no name at all. */
	bool is_suffixed; /* as in struct version_info */
	bool has_vector;  /* The line has a version vector. */
	uint8_t bytes[];  /* the CID, and the name in files/ with a terminating zero */
};

/* The dump of one snapshot. To create it, zero the struct and set @root. */
struct view_dump {
	struct cid root;
	bool is_loaded;
	bool lacks_pins; /* The last load has not found all lines readable. */

	/* private */
	struct buf has_part; /* a bit for each part */
};

struct view_dumps {
	struct view_source *source;

	/* private */
	struct dump_part **parts;
	size_t n_parts;
	struct byte_map parts_by_cid;
	struct spool records;
	/* Each has a row for the records before @end, and is extended when it is needed. */
	struct record_index {
		struct block_table table;
		size_t end;
	} by_name, by_cid;
	uint32_t n_visits; /* counts the calls of view_dumps_each */
	struct pin pin;
};

/* Receives a record. A result other than 0 ends the listing. It must not load a dump. */
typedef int (*view_record_fn)(void *arg, const struct view_record *record, struct err *e);

/* Sets @dumps up. @source must outlive it. */
void view_dumps_init(struct view_dumps *dumps, struct view_source *source);

/* Frees all records. */
void view_dumps_deinit(struct view_dumps *dumps);

/* Frees the memory of @dump. */
void view_dump_deinit(struct view_dump *dump);

/* Reads those parts of @dump that have not been read yet. Damage only sets @dump->lacks_pins.
 * Returns 0 or -errno. */
int view_dumps_load(struct view_dumps *dumps, struct view_dump *dump, struct err *e);

/* Loads @dump, and calls @fn for its records in a fixed order, but of those with the same name only
 * for the first. Returns 0, the result of @fn, or -errno. */
int view_dumps_each(struct view_dumps *dumps, struct view_dump *dump, view_record_fn fn, void *arg,
		    struct err *e);

/* Calls @fn for each record of the loaded @dump that has @name, and returns in the same way. */
int view_dumps_each_named(struct view_dumps *dumps, const struct view_dump *dump, const char *name,
			  view_record_fn fn, void *arg, struct err *e);

/* Finds the record of the loaded @dump with either version of @cid. Returns 0, -ENOENT without a
 * message, or another -errno. */
int view_dumps_find_cid(struct view_dumps *dumps, const struct view_dump *dump,
			const struct cid *cid, const struct view_record **ret, struct err *e);

/* Reads the whole pin of @record from the archive. *@ret is valid until the next call of the view's
 * source. Returns 0 or -errno. */
int view_dumps_read_pin(struct view_dumps *dumps, const struct view_record *record,
			const struct pin **ret, struct err *e);

/* Returns the name of @record in files/, or "". */
const char *view_record_name(const struct view_record *record);

/* Copies the CID of @record to @ret. */
void view_record_cid(const struct view_record *record, struct cid *ret);
