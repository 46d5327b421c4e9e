/*
 * Parses a CID in the forms that users paste: alone, as /ipfs/CID or ipfs://CID, as a gateway URL,
 * and with spaces or quotes around it. Pure functions.
 */
#pragma once

#include <stddef.h>

#include "types/cid.h"
#include "types/pin.h"
#include "util/err.h"

/* Removes spaces, quotes and invisible characters from both ends. */
void cid_text_trim(struct pin_text *text);

/* Extracts the CID from pasted text, such as a gateway URL. Returns 0, or -EINVAL with the reason
 * in @e. It fails if the text has no CID, is an IPNS name, or has a path after the CID, as in
 * /ipfs/CID/a.txt. */
int cid_text_parse(const char *text, size_t n, struct cid *ret, struct err *e);

/*
 * Decodes the query parameter "filename" of the URL @text (@n bytes) into @ret, without a
 * terminating zero. @ret must have room for @n bytes. Returns the length of the name, or 0 if the
 * parameter is missing or is not one line of UTF-8.
 */
size_t cid_text_file_name(const char *text, size_t n, char *ret);
