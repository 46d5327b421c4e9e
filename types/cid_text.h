/*
 * A CID in the forms in which people have it: alone, as /ipfs/CID or ipfs://CID, as the address of
 * a gateway, and with spaces or quotes around it. Pure functions.
 */
#pragma once

#include <stddef.h>

#include "types/cid.h"
#include "types/pin.h"
#include "util/err.h"

/* Removes spaces, quotes and invisible characters from both ends. */
void cid_text_trim(struct pin_text *t);
/* -EINVAL with the reason, also for IPNS names, and for files within a CID. */
int cid_text_parse(const char *s, size_t n, struct cid *ret, struct err *e);
/* Writes the file name of a link with "?filename=" to @ret, which has room for @n bytes, and
 * returns its length. 0: there is none, or it is not one line of UTF-8. */
size_t cid_text_file_name(const char *s, size_t n, char *ret);
