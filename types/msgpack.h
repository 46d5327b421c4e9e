/*
 * Msgpack: finds the end of an object in a stream, and reads and writes C structs. The caller
 * describes the members of a struct in a table of struct mp_field.
 *
 * Like ipfs-cluster-service, the encoder follows the old msgpack specification, which lacks the
 * types "bin" and "ext". The decoder accepts everything that ipfs-cluster-service accepts: numbers
 * of any width, "bin", timestamps, nil for any value, and structs encoded as arrays.
 *
 * The decoder allocates memory only from the caller's arena, and only for the fields that are in
 * the table. Any thread may call these functions.
 * Source: the msgpack specification; "msgpack" in docs/dev/formats.md;
 * tests/vectors/cluster-rpc-streams.json and cluster-metrics.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/bump.h"
#include "util/err.h"

#define MSGPACK_NIL 0xc0     /* the one-byte encoding of nil */
#define MSGPACK_DEPTH_MAX 16 /* maximum nesting of arrays and maps */
#define RPC_LIST_MAX 4096    /* maximum number of entries of a decoded list */

/* ---- finding the end of an object ---- */

/* The progress of mp_scan through one object. Zero it before each object. */
struct mp_scan {
	/* The offset of the next value's header. It lies beyond the input while the bytes of the
	 * current value, such as a long string, are still arriving. */
	size_t at;
	bool begun;                       /* true once the first header has been read */
	unsigned depth;                   /* number of open arrays and maps */
	uint64_t left[MSGPACK_DEPTH_MAX]; /* objects left in each open container */
};

/*
 * Finds the end of a msgpack object that arrives in pieces. Each call passes all @n bytes received
 * so far, and the scan resumes where it stopped.
 * Returns 1 if the object is complete, with its length in @scan->at, or 0 if more bytes are needed.
 * Returns -EBADMSG if it is invalid or nested deeper than MSGPACK_DEPTH_MAX, and -EFBIG if its
 * headers announce more than @max bytes.
 */
int mp_scan(struct mp_scan *scan, const uint8_t *data, size_t n, size_t max);

/* ---- reading and writing structs ---- */

/*
 * The kinds of values. "Stored as" gives the type of the member in the C struct, and "encoded as"
 * gives the form in msgpack.
 *
 * A "list" is stored as two members, a pointer and a size_t count. A NULL pointer stands for a list
 * that is nil or absent in msgpack. An empty list has a pointer that is not NULL.
 */
enum mp_kind {
	MP_IGNORED, /* not stored: skipped when reading, and written as nil */
	MP_INT,     /* stored as int64_t */
	MP_INT32,
	MP_UINT,   /* stored as uint64_t */
	MP_UINT32, /* stored as uint32_t, but encoded as a signed integer */
	MP_BOOL,
	/* Stored as enum status (types/status.h), and encoded as 1 << status. STATUS_UNDEFINED is
	 * encoded as 0. A number that stands for no status is read as STATUS_UNDEFINED. */
	MP_STATUS,
	MP_PIN_TYPE, /* an enum pin_type, encoded as 1 << type */
	MP_TIME,     /* stored as struct rpc_time */
	MP_SECONDS,  /* a time, stored as int64_t Unix seconds; 0 means unset */
	MP_CID,      /* stored as struct cid */
	MP_PEER,     /* stored as struct peerid */
	MP_ADDRESS,  /* stored as struct multiaddr */
	MP_STRING,   /* a C string in an array of mp_field.size bytes; longer text is refused */
	MP_BYTES,    /* a list of bytes; after reading, it points into the input */
	/* An array whose elements the caller has already encoded as msgpack. It is stored like a
	 * list: the pointer is a const struct buf * with the encoded bytes, and the count is the
	 * number of elements. Only mp_write supports this kind. */
	MP_ENCODED,
	MP_TEXT,      /* a list of chars that are valid UTF-8 */
	MP_PEERS,     /* a list of struct peerid */
	MP_ADDRESSES, /* a list of struct multiaddr; reading skips those of unknown protocols */
	MP_PAIRS,     /* a map of strings, stored as a list of struct pin_meta */
	MP_STRUCT,    /* a nested struct, which mp_field.fields describes */
	/* A list of structs. Reading drops the entries beyond RPC_LIST_MAX, instead of failing. */
	MP_STRUCTS,
};

/* A point in time, as Go's time.Time is sent in remote calls. */
struct rpc_time {
	bool set;    /* false for Go's zero time, which means "not set" */
	int64_t s;   /* seconds since 1970 */
	uint32_t ns; /* nanoseconds within the second */
};

/*
 * Describes one member of a C struct. An array of mp_field describes a whole struct; the array ends
 * with an element whose @name is NULL.
 *
 * mp_write encodes a struct as a msgpack map, omits zero values, and supports at most 255 fields
 * per struct. mp_read accepts a msgpack array as well as a map, and then assigns the values in the
 * order of the mp_field array.
 */
struct mp_field {
	const char *name; /* the key in the msgpack map */
	enum mp_kind kind;
	/* @at is the offset of the member in the C struct. For a list, @n is the offset of the
	 * member that holds the number of entries. */
	size_t at, n;
	/*
	 * A size in bytes, which is needed in three cases:
	 * - For an MP_STRING, the size of the char array.
	 * - For the mp_field that describes an element of an MP_STRUCTS list (see @fields), the
	 *   size of one element.
	 * - For the mp_field passed to mp_read, the number of bytes that mp_read zeroes at the
	 *   start of its output struct before decoding.
	 */
	size_t size;
	/* For an MP_STRUCT, the array that describes its members. For an MP_STRUCTS, a single
	 * mp_field that describes an element of the list. */
	const struct mp_field *fields;
	bool always; /* if true, the field is written even if it is zero */
	/*
	 * If true, mp_read fails on invalid UTF-8 in a text, an invalid address, or a nil peer ID.
	 * If false, it replaces invalid UTF-8 by U+FFFD, skips invalid addresses, and accepts nil
	 * peer IDs. Only the flag of the mp_field passed to mp_read counts. It applies to all
	 * nested fields.
	 */
	bool checked;
};

/* Initialises an mp_field of the kind @k for @member of the struct @type. @key is its key in the
 * msgpack map. */
#define MP_VALUE(key, type, member, k)                                                             \
	{                                                                                          \
		.name = (key), .kind = (k), .at = offsetof(type, member)                           \
	}

/* Initialises an mp_field of the kind @k for a list in the struct @type: the pointer @member, and
 * its length @count. */
#define MP_LIST(key, type, member, count, k)                                                       \
	{                                                                                          \
		.name = (key), .kind = (k), .at = offsetof(type, member),                          \
		.n = offsetof(type, count)                                                         \
	}

/* Encodes one value, and appends it to @out. @field gives the kind of the value, and its place in
 * the struct @from. Returns 0, -ENOMEM or -EFBIG. On failure, @out is unchanged. */
int mp_write(const struct mp_field *field, const void *from, struct buf *out);

/*
 * Decodes one object of exactly @n bytes. @field gives the kind of the value, and its place in the
 * struct @ret. Values of the kind MP_BYTES point into @data. Texts and all other lists are
 * allocated from the arena @bump. Error messages begin with @field->name. Returns 0, -ENOMEM,
 * -EBADMSG if the object is malformed or a value has the wrong type, or -EFBIG if a list is too
 * long or the arena is exhausted.
 */
int mp_read(const struct mp_field *field, const uint8_t *data, size_t n, struct bump *bump,
	    void *ret, struct err *e);
