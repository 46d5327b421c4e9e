/*
 * A pin: a CID that the cluster keeps, with its options and the peers that store it. Its encodings
 * are in pin_json.h and pin_pb.h.
 *
 * Strings and arrays of a pin point into its own arena, or into memory of the caller that must
 * outlive the pin (each decoder documents which). pin_reset keeps the arena's memory, so decoding
 * millions of pins into one struct does not allocate for each. One thread at a time may use a pin.
 * Source: "Pin protobuf" and "JSON of a pin" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/multiaddr.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/bump.h"

/* The type of a pin, numbered as in the protobuf. PIN_TYPE_DATA is an ordinary pin. META,
 * CLUSTERDAG and SHARD belong to sharded content, which ipfs-cluster has split into several pins:
 * META stands for the whole content, CLUSTERDAG lists the pieces, and SHARD is one piece. */
enum pin_type {
	PIN_TYPE_BAD,
	PIN_TYPE_DATA,
	PIN_TYPE_META,
	PIN_TYPE_CLUSTERDAG,
	PIN_TYPE_SHARD
};

/* Whether a pin keeps all blocks below its CID (recursive) or only the root block (direct). */
enum pin_mode {
	PIN_MODE_RECURSIVE,
	PIN_MODE_DIRECT
};

#define PIN_DEPTH_RECURSIVE (-1) /* the max_depth of a recursive pin */
#define PIN_DEPTH_DIRECT 0       /* the max_depth of a direct pin */
/*
 * The value of pin.timestamp or pin.expire_at when the field is not set. So these fields cannot
 * represent the Unix epoch itself.
 */
#define PIN_TIME_UNSET 0

/* Maximum size of one pin as JSON or protobuf, far above practical use. Larger pins are
 * rejected. */
#define PIN_BYTES_MAX (1u << 20)
#define PIN_LIST_MAX 4096 /* maximum entries in each of allocations, origins and metadata */

/* A borrowed UTF-8 string of @n bytes, without a terminating zero. */
struct pin_text {
	const char *p;
	size_t n;
};

/* One entry of a pin's metadata. */
struct pin_meta {
	struct pin_text key, value;
};

struct pin {
	enum pin_type type;
	/* The replication factors: the minimum and maximum number of peers that are to store the
	 * content. -1 means all peers, and 0 the configured default. */
	int32_t replication_min, replication_max;
	int32_t max_depth; /* levels of blocks to pin below the root; -1 means all */
	struct pin_text name;
	uint64_t shard_size; /* size of each shard in bytes, for sharded content */
	int64_t expire_at;   /* when the pin expires, in Unix seconds, or PIN_TIME_UNSET */
	/* When the pin was created or last changed, in Unix seconds, or PIN_TIME_UNSET. */
	int64_t timestamp;
	struct pin_meta *metadata; /* sorted by key, without duplicates */
	size_t n_metadata;
	struct peerid *allocations; /* the peers that are to store the content; not sorted */
	size_t n_allocations;
	/* The peers that the user has asked for. The cluster prefers them when it chooses
	 * @allocations. Only a request to pin has this list; the pinset does not store it. */
	struct peerid *user_allocations;
	size_t n_user_allocations;
	struct multiaddr *origins; /* addresses of nodes that have the content; not sorted */
	size_t n_origins;

	/* Private: the arena for the strings and arrays of the pin. */
	struct bump memory;

	/*
	 * The root CID of the pinned content.
	 *
	 * The three CID fields come last because they are large. pin_reset zeroes the fields before
	 * @memory completely, but in each CID it zeroes only the length.
	 */
	struct cid cid;
	/* In sharded content, the CID of a related pin: a PIN_TYPE_META pin, for example, refers to
	 * its PIN_TYPE_CLUSTERDAG pin. Undefined (length 0) if absent. */
	struct cid reference;
	/*
	 * The CID of the earlier pin of which this pin is an update. For example, `ipfs-cluster-ctl
	 * pin update OLD NEW` sets it to OLD. Undefined (length 0) if absent.
	 */
	struct cid pin_update;
};

/* Initialises a pin with all fields zero. Sets no defaults: for example, max_depth is 0, which
 * means a direct pin. */
void pin_init(struct pin *pin);

/* Zeroes all fields of an initialised pin, but keeps memory of its arena for reuse. */
void pin_reset(struct pin *pin);

/* Frees the pin's arena, and leaves the pin as pin_init does. */
void pin_deinit(struct pin *pin);

/* Allocates @n zeroed bytes from the pin's arena, aligned for any type and valid until pin_reset.
 * Returns NULL if there is no memory. */
void *pin_alloc(struct pin *pin, size_t n);

/* Makes room for one more entry in @array, which has @n entries of @size bytes. @array must be NULL
 * or an earlier result of this function. The memory comes from the pin's arena. Returns the array,
 * which may have moved, or NULL if there is no memory. */
void *pin_grow(struct pin *pin, void *array, size_t n, size_t size);

/* Copies the @n bytes at @text into the pin's arena, and points @to at the copy. Returns 0 or
 * -ENOMEM. */
int pin_copy_text(struct pin *pin, struct pin_text *to, const char *text, size_t n);

/* Sets the pin's metadata to the @n entries at @all. They may be in any order: if necessary, the
 * pin gets a copy that is sorted by key. If a key repeats, its last entry wins. @all must live as
 * long as the pin. Returns 0 or -ENOMEM. */
int pin_set_metadata(struct pin *pin, struct pin_meta *all, size_t n);

/* Returns the metadata entry with this @key, or NULL if there is none. */
const struct pin_meta *pin_find_metadata(const struct pin *pin, const char *key);

/* Replaces the initialised pin @dst by a deep copy of @src. Returns 0 or -ENOMEM. */
int pin_copy(struct pin *dst, const struct pin *src);

/* Compares two texts byte by byte, with a result like that of strcmp. */
int pin_text_compare(const struct pin_text *a, const struct pin_text *b);

/* Returns whether two pins have the same protobuf encoding apart from their timestamps. Returns
 * false if encoding fails, for example for lack of memory. */
bool pin_equal_but_time(const struct pin *a, const struct pin *b);

/* Returns PIN_MODE_DIRECT if the pin's max_depth is 0, and otherwise PIN_MODE_RECURSIVE. */
enum pin_mode pin_mode(const struct pin *pin);

/* Returns the name of a mode in JSON: "recursive" or "direct". */
const char *pin_mode_name(enum pin_mode mode);

/* Returns the name of a type in JSON: "pin", "meta-pin", "clusterdag-pin", "shard-pin", or
 * "bad-type" for any other value. */
const char *pin_type_name(enum pin_type type);

/* Returns whether two replication factors are a valid pair: both -1, or 1 <= @min <= @max. A factor
 * of 0 is invalid here, so replace it by the configured default first. */
bool pin_factors_agree(int32_t min, int32_t max);

/* Returns whether all peers are to store the pin, that is, both replication factors are -1. */
bool pin_is_for_all(const struct pin *pin);

/*
 * Returns whether the peer with the ID @self is to store the pin. That is the case if the pin is
 * for all peers, or if @self is in @pin->allocations.
 */
bool pin_is_for(const struct pin *pin, const struct peerid *self);
