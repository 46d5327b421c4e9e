/*
 * The table pin_fields, which has one row for each field of a pin. The code that encodes, decodes,
 * copies and compares pins, or parses their options, loops over this table. So a new field needs a
 * new row, instead of new code in each of those places: see "A new field of a pin" in
 * docs/architecture.md. Pure functions.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "types/msgpack.h"
#include "types/pin.h"
#include "types/pin_option.h"
#include "util/err.h"

#define PIN_FIELDS_MAX 32 /* each field needs one bit in a mask of PIN_KEY_* values */
#define PIN_FIELD_KEY_MAX 32

/* Describes one field of struct pin for all encodings. */
struct pin_field {
	struct pin_option option; /* the field's name, PIN_KEY_* bit and flags */
	/* The JSON text that precedes the value, including the comma: `,"name":` for the name. */
	char key[PIN_FIELD_KEY_MAX];
	/*
	 * @key_len is the length of @key.
	 *
	 * @number is the protobuf field number: in the message PinOptions if pin_field_is_option is
	 * true, otherwise in the message Pin. @number is 0 for a field that the protobuf of a pin
	 * does not contain.
	 */
	uint8_t key_len, number;
	/*
	 * The field's msgpack key and kind, and its offset and size in struct pin. For a list, the
	 * size is that of one entry.
	 *
	 * The field "mode" has no member in struct pin, because the mode is computed from
	 * max_depth. So its row sets only the msgpack key, and the kind is 0, which is MP_IGNORED.
	 */
	struct mp_field value;
};

/* Initialises a row of pin_fields. @text is the name of the field in JSON. */
#define PIN_FIELD(text, bit, flags, number, value)                                                 \
	{                                                                                          \
		{ text, bit, flags }, ",\"" text "\":", sizeof(text) + 3, number, value            \
	}

/* Initialises pin_field.value for a scalar @member of struct pin. @text is its msgpack key. */
#define PIN_VALUE(text, type, member)                                                              \
	{                                                                                          \
		.name = (text), .kind = (type), .at = offsetof(struct pin, member),                \
		.size = sizeof(((struct pin *)0)->member)                                          \
	}

/* Initialises pin_field.value for a list or string: the pointer @member of struct pin, and its
 * length @count. @text is its msgpack key. */
#define PIN_LIST(text, type, member, count)                                                        \
	{                                                                                          \
		.name = (text), .kind = (type), .at = offsetof(struct pin, member),                \
		.n = offsetof(struct pin, count), .size = sizeof(*((struct pin *)0)->member)       \
	}

/* All fields of a pin, in the order in which they appear in JSON and msgpack. Row i has the
 * PIN_KEY_* bit 1 << i. The table is defined in the header so that the compiler can unroll the
 * loops of the codecs, and specialise the code for each field. */
/* clang-format off */
static const struct pin_field pin_fields[] = {
	/* Columns: JSON name, bit, flags, protobuf field number, then msgpack key, type and
	 * member. */
	PIN_FIELD("replication_factor_min", PIN_KEY_REPLICATION_MIN, PIN_OPTION_IMPROVES, 1, PIN_VALUE("rn", MP_INT32, replication_min)),
	PIN_FIELD("replication_factor_max", PIN_KEY_REPLICATION_MAX, PIN_OPTION_IMPROVES, 2, PIN_VALUE("rx", MP_INT32, replication_max)),
	PIN_FIELD("name", PIN_KEY_NAME, PIN_OPTION_IMPROVES, 3, PIN_LIST("n", MP_TEXT, name.p, name.n)),
	PIN_FIELD("mode", PIN_KEY_MODE, 0, 0, { .name = "o" }),
	PIN_FIELD("shard_size", PIN_KEY_SHARD_SIZE, 0, 4, PIN_VALUE("s", MP_UINT, shard_size)),
	PIN_FIELD("user_allocations", PIN_KEY_USER_ALLOCATIONS, PIN_OPTION_LIST, 0, PIN_LIST("ua", MP_PEERS, user_allocations, n_user_allocations)),
	PIN_FIELD("expire_at", PIN_KEY_EXPIRE_AT, PIN_OPTION_IMPROVES, 8, PIN_VALUE("e", MP_SECONDS, expire_at)),
	PIN_FIELD("metadata", PIN_KEY_METADATA, PIN_OPTION_IMPROVES, 10, PIN_LIST("m", MP_PAIRS, metadata, n_metadata)),
	PIN_FIELD("pin_update", PIN_KEY_PIN_UPDATE, 0, 7, PIN_VALUE("pu", MP_CID, pin_update)),
	PIN_FIELD("origins", PIN_KEY_ORIGINS, PIN_OPTION_IMPROVES | PIN_OPTION_LIST | PIN_OPTION_LOOSE, 9, PIN_LIST("g", MP_ADDRESSES, origins, n_origins)),
	PIN_FIELD("cid", PIN_KEY_CID, 0, 1, PIN_VALUE("c", MP_CID, cid)),
	PIN_FIELD("type", PIN_KEY_TYPE, PIN_OPTION_LOOSE, 2, PIN_VALUE("t", MP_PIN_TYPE, type)),
	PIN_FIELD("allocations", PIN_KEY_ALLOCATIONS, PIN_OPTION_LIST, 3, PIN_LIST("a", MP_PEERS, allocations, n_allocations)),
	PIN_FIELD("max_depth", PIN_KEY_MAX_DEPTH, 0, 4, PIN_VALUE("d", MP_INT32, max_depth)),
	PIN_FIELD("reference", PIN_KEY_REFERENCE, PIN_OPTION_LOOSE, 5, PIN_VALUE("r", MP_CID, reference)),
	PIN_FIELD("timestamp", PIN_KEY_TIMESTAMP, PIN_OPTION_LOOSE, 7, PIN_VALUE("i", MP_SECONDS, timestamp)),
};
/* clang-format on */
#define pin_fields_end (pin_fields + sizeof(pin_fields) / sizeof(pin_fields[0]))
/* Forces inlining of a function that takes a row of pin_fields, so that it is specialised per
 * field. */
#define PIN_INLINE inline __attribute__((always_inline))

/* Returns whether the field is an option that clients can set. That excludes the CID, and the
 * fields that the cluster decides (PIN_KEY_STATE). */
static inline bool pin_field_is_option(const struct pin_field *field)
{
	return !(field->option.key & (PIN_KEY_CID | PIN_KEY_STATE));
}

/* Returns the address of the member of @pin at the byte offset @at, as given in pin_fields. */
static inline void *pin_member(struct pin *pin, size_t at)
{
	return (char *)pin + at;
}

/* Returns the value of a numeric field, or the length of a text, list or CID. Returns 0 if the
 * field is not set. */
static inline uint64_t pin_number(const struct pin *pin, const struct pin_field *field)
{
	const void *at = (const char *)pin + (field->value.n ? field->value.n : field->value.at);

	switch (field->value.kind) {
	case MP_IGNORED:
		return 0;
	case MP_INT32:
	case MP_PIN_TYPE:
		return (uint64_t) * (const int32_t *)at;
	case MP_CID:
		return ((const struct cid *)at)->len;
	default:
		return *(const uint64_t *)at;
	}
}

/*
 * Returns whether the pin's JSON contains the field. PIN_KEY_ALL covers the fields that
 * ipfs-cluster-service writes for every pin, and the JSON always contains those. A field that is
 * added to pin_fields beyond those appears only if it is set. So adding a row does not change the
 * JSON of existing pins.
 */
static inline bool pin_has_key(const struct pin *pin, const struct pin_field *field)
{
	return (field->option.key & PIN_KEY_ALL) || pin_number(pin, field) != 0;
}

/* Returns a pointer to the entries of the list field @field, or to the bytes of the text field
 * @field. */
static inline void *pin_list(const struct pin *pin, const struct pin_field *field)
{
	void *list;

	memcpy(&list, (const char *)pin + field->value.at, sizeof(list));
	return list;
}

/* Appends an entry to the list field @field, and stores its address in *@ret for the caller to
 * fill. Returns 0, -ENOMEM, or -EFBIG if the list already has PIN_LIST_MAX entries. */
int pin_add(struct pin *pin, const struct pin_field *field, void **ret, struct err *e);

/*
 * Parses an address, a peer ID or a peer's name, and appends the result to the list field @field.
 * For a name, the function calls peerid_from_name, and so appends a placeholder ID that contains
 * the name. Returns 0, -EINVAL if the text is invalid, or an error of pin_add.
 */
int pin_add_text(struct pin *pin, const struct pin_field *field, const char *text, size_t n,
		 struct err *e);

/* Copies the field @field from the pin @from to @pin. The copy is shallow: lists and texts still
 * point into the memory of @from. */
void pin_take(struct pin *pin, const struct pin *from, const struct pin_field *field);
