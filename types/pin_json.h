/*
 * Encodes and decodes a pin as JSON, in two forms:
 * - A compact *line*. A dump, which is the whole pinset as text, has one such line per pin.
 * - An indented *document*, which the mount shows as the file pins/CID.json.
 *
 * The output has the same bytes as that of ipfs-cluster-service (order of keys, Go's escapes), with
 * times in UTC. Any thread may call these functions.
 * Source: "The dump" in docs/dev/formats.md; tests/vectors/cluster-pins.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peer_texts.h"
#include "types/pin.h"
#include "types/pin_option.h"
#include "util/buf.h"
#include "util/err.h"

/* Appends the pin as one line of JSON, without a newline. Returns 0, -ENOMEM, -EFBIG if @out
 * reaches its size limit, or -ERANGE for a time outside the years 1 to 9999. */
int pin_json_line(const struct pin *pin, struct buf *out);

/* Appends the pin like pin_json_line, but takes the text of peer IDs from the cache @texts, which
 * is faster for many pins. */
int pin_json_line_with(const struct pin *pin, struct peer_texts *texts, struct buf *out);

/* Appends a change for the audit log, as "cid":CID,"before":PIN,"after":PIN and a newline. Writes
 * no enclosing braces. For a new pin, @before is NULL. For a removed pin, @after is NULL. A NULL
 * pin is written as null. Returns 0 or -errno. */
int pin_json_change(const struct pin *before, const struct pin *after, struct buf *out);

/* Appends the pin as the document that pins/ shows: JSON indented by 4 spaces, with a final
 * newline. Returns 0 or -errno. */
int pin_json_document(const struct pin *pin, struct buf *out);

/*
 * Checks that a pin can be stored, which requires that its JSON can be read back from pins/ or from
 * a dump. Returns 0, an error of pin_json_line, or:
 * - -EINVAL if a text in the pin is not UTF-8.
 * - -EFBIG if the indented JSON exceeds PIN_BYTES_MAX, or the metadata has more than PIN_LIST_MAX
 *   entries.
 */
int pin_json_check(const struct pin *pin, struct err *e);

/* Returns the length of the pin's indented document, without rendering it. @line is the length of
 * the output of pin_json_line for this pin. */
size_t pin_json_document_len(const struct pin *pin, size_t line);

/*
 * Decodes one JSON object into @pin. The object can be a complete pin. It can also be an entry with
 * only some fields, from a list that pinfs, ipfs-cluster-service, Kubo or a pinning service has
 * printed. pin_option.h defines the keys and values.
 * - If a key repeats, the last value wins, but metadata objects are merged. A short form, such as
 *   "expire_in", wins in any position.
 * - A key with the value null leaves its field at the default.
 * - The old form of a CID, {"cid":{"/":...}}, is accepted.
 *
 * Resets @pin first. The decoded strings and lists point into the pin's arena or into @text. *@mode
 * receives the value of the key "mode", by default PIN_MODE_RECURSIVE. @keys records which keys
 * were found. Deeply nested input cannot overflow the stack.
 *
 * Returns 0, -ENOMEM, or:
 * - -EFBIG if @text exceeds PIN_BYTES_MAX, or a list has more than PIN_LIST_MAX entries.
 * - -EINVAL for invalid input. An invalid value never falls back to a default. The message in @e
 *   names the key, the line and the column.
 */
int pin_json_decode(const char *text, size_t n, struct pin *pin, enum pin_mode *mode,
		    struct pin_json_keys *keys, struct err *e);

/*
 * Works like pin_json_decode, for an object that is one entry of a list. @line and @column are the
 * entry's position in the file, for messages.
 *
 * The list may come from another program, in which a key such as "type" means something else. Keys
 * that can differ in this way have the flag PIN_OPTION_LOOSE (pin_option.h). If such a key has an
 * invalid value, the function looks at the entry's other keys:
 * - A key for a replication factor, the mode, the depth or the expiry shows that the entry is a pin
 *   of IPFS Cluster. The function then returns the error.
 * - Without any of these keys, the function assumes that another program wrote the entry, and
 *   ignores the invalid value.
 */
int pin_json_decode_entry(const char *text, size_t n, uint64_t line, uint64_t column,
			  struct pin *pin, enum pin_mode *mode, struct pin_json_keys *keys,
			  struct err *e);

/*
 * Works like pin_json_decode, for a document that a user wrote for the pin @cid. @line and @column
 * are the document's position in the file, for messages. The document may omit the key "cid".
 *
 * In addition to the errors of pin_json_decode, returns -EINVAL in these cases:
 * - The key "cid" has another value than @cid.
 * - pin_option_check_request rejects the document's keys, for example because one is unknown.
 * - A key resembles an option, but has no effect.
 */
int pin_json_decode_document(const char *text, size_t n, uint64_t line, uint64_t column,
			     const struct cid *cid, struct pin *pin, enum pin_mode *mode,
			     struct pin_json_keys *keys, struct err *e);

/*
 * Works like pin_json_decode_document, for a JSON Merge Patch (RFC 7396) of the options of a pin.
 * An option that is null counts as given, with its default. A metadata entry that is null gets the
 * value PIN_REMOVED_VALUE.
 *
 * Also returns -EINVAL for what an edit would not do: an empty value, a key that the cluster
 * decides, "pin_update", and the metadata of files/.
 */
int pin_json_decode_edit(const char *text, size_t n, uint64_t line, uint64_t column,
			 const struct cid *cid, struct pin *pin, enum pin_mode *mode,
			 struct pin_json_keys *keys, struct err *e);

/*
 * A fast alternative to pin_json_decode, for a line that is exactly as pin_json_line writes it.
 * Returns true if it has decoded the line. Returns false for any other text; the caller then falls
 * back to pin_json_decode. Strings without escapes point into @text, and all other data is in the
 * pin's arena.
 */
bool pin_json_decode_canonical(const char *text, size_t n, struct pin *pin);

/* Works like pin_json_decode_canonical, but is faster for many pins, because it keeps their peer
 * IDs in the cache @ids. */
bool pin_json_decode_canonical_with(const char *text, size_t n, struct peer_ids *ids,
				    struct pin *pin);
