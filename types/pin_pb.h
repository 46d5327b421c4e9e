/*
 * The protobuf encoding of a pin. The CRDT stores these bytes, and compares them to break ties
 * between concurrent writes. So the encoding is canonical: fields in numerical order, zero values
 * omitted, the options message always written. Any thread may call these functions.
 * Source: "Pin protobuf" in docs/dev/formats.md; tests/vectors/cluster-pins.json.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "types/pin.h"
#include "util/buf.h"
#include "util/err.h"

/* Appends the canonical protobuf of the pin. Returns 0, -ENOMEM, or -EFBIG if it exceeds
 * PIN_BYTES_MAX or the limit of @out. */
int pin_pb_encode(const struct pin *pin, struct buf *out);

/*
 * Decodes the protobuf @data into @pin, which is reset first. Texts point into @data, which must
 * outlive @pin; all other data is in the pin's arena. Does not recurse.
 *
 * An invalid CID in the field cid, reference or pin_update is no error: that field gets the length
 * 0. Callers know the pin's CID from the key under which the pin is stored.
 *
 * Returns 0, -ENOMEM, -EFBIG if the pin is too large, or -EBADMSG for a truncated field or an
 * invalid peer ID, address or UTF-8 text.
 */
int pin_pb_decode(const uint8_t *data, size_t n, struct pin *pin, struct err *e);
