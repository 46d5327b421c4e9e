/*
 * A pin. Its codecs are in files of their own (pin_json, pin_pb, dump).
 *
 * Strings and arrays of a pin point into its arena, or into memory of the caller that must outlive
 * the pin (each decoder documents which). pin_reset keeps the arena, so decoding millions of pins
 * into one struct does not allocate for each. One thread at a time.
 * Source: "Pin protobuf" and "JSON of a pin" in docs/formats.md.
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

/* As in the protobuf. Displayed as "bad-type", "pin", "meta-pin", "clusterdag-pin", "shard-pin". */
enum pin_type {
	PIN_TYPE_BAD,
	PIN_TYPE_DATA,
	PIN_TYPE_META,
	PIN_TYPE_CLUSTERDAG,
	PIN_TYPE_SHARD
};

/* Derived from max_depth: 0 is direct, everything else recursive. */
enum pin_mode {
	PIN_MODE_RECURSIVE,
	PIN_MODE_DIRECT
};

#define PIN_DEPTH_RECURSIVE (-1)
#define PIN_DEPTH_DIRECT 0
#define PIN_TIME_UNSET 0 /* for timestamp and expire_at; also the value of the epoch itself */

/* Limits of one pin, far above practical use; larger ones are rejected. */
#define PIN_BYTES_MAX (1u << 20) /* as JSON or protobuf */
#define PIN_LIST_MAX 4096        /* allocations, origins, metadata entries */

struct pin_text {
	const char *p; /* UTF-8, not terminated */
	size_t n;
};

struct pin_meta {
	struct pin_text key, value;
};

struct pin {
	enum pin_type type;
	int32_t replication_min, replication_max; /* -1: everywhere; 0: the default */
	int32_t max_depth;
	struct pin_text name;
	uint64_t shard_size;       /* bytes */
	int64_t expire_at;         /* Unix seconds */
	int64_t timestamp;         /* Unix seconds */
	struct pin_meta *metadata; /* sorted by key, without duplicates */
	size_t n_metadata;
	struct peerid *allocations; /* order as given */
	size_t n_allocations;
	struct peerid *user_allocations; /* not stored */
	size_t n_user_allocations;
	struct multiaddr *origins; /* order as given */
	size_t n_origins;

	/* private: the memory of the pointers above */
	struct bump memory;

	/* Last, because they are large: beyond its length, a CID is not initialised. */
	struct cid cid;
	struct cid reference; /* undefined if absent, as is pin_update */
	struct cid pin_update;
};

void pin_init(struct pin *p);  /* does not set the defaults of an empty document */
void pin_reset(struct pin *p); /* zeroes everything, but keeps the memory */
void pin_deinit(struct pin *p);

/* Allocates @n zeroed bytes, aligned for any type, valid until pin_reset. NULL: out of memory. */
void *pin_alloc(struct pin *p, size_t n);
/* Grows @array, which has @n entries of @size bytes, by one entry. It must come from this function,
 * or be NULL. Returns its new address; NULL: out of memory. */
void *pin_grow(struct pin *p, void *array, size_t n, size_t size);
/* Copies @n bytes at @s into the memory of the pin. -ENOMEM. */
int pin_copy_text(struct pin *p, struct pin_text *to, const char *s, size_t n);
/* Sets the metadata from the @n entries at @all in order of appearance: sorts them, and keeps the
 * last of equal keys. @all must be in memory that lives as long as the pin. -ENOMEM. */
int pin_set_metadata(struct pin *p, struct pin_meta *all, size_t n);
/* The metadata entry with this key; NULL: there is none. */
const struct pin_meta *pin_find_metadata(const struct pin *p, const char *key);
/* Deep copy into the arena of @dst, which must be initialised. -ENOMEM. */
int pin_copy(struct pin *dst, const struct pin *src);
int pin_text_compare(const struct pin_text *a, const struct pin_text *b);
/* Compares the bytes that are stored, without the timestamp. If there is no memory for them, the
 * pins count as different. */
bool pin_equal_but_time(const struct pin *a, const struct pin *b);

enum pin_mode pin_mode(const struct pin *p);
const char *pin_mode_name(enum pin_mode m);
const char *pin_type_name(enum pin_type t);
/* Whether both replication factors are -1, or 1 <= @min <= @max. */
bool pin_factors_agree(int32_t min, int32_t max);
/* Whether both replication factors are -1. */
bool pin_is_for_all(const struct pin *p);
/* True if the pin is replicated everywhere or allocated to @self. */
bool pin_is_for(const struct pin *p, const struct peerid *self);
