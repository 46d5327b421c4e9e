/* Compares the dumps in backups/ with the expected one. Include after cmocka.h. */
#pragma once

#include "tests/fault/peer.h"
#include "util/buf.h"

#define DUMPS_TEXT_MAX (1u << 20)

/* Writes a dump of the current pinset to @out, replacing its contents. */
void dumps_text(struct peer *p, struct buf *out);
/* Returns the number of dumps equal to @text. Every other dump must equal @also, if given. */
unsigned dumps_of(struct peer *p, const struct buf *text, const struct buf *also);

/* Returns the number of files in backups/, whatever their names. */
unsigned dumps_files(struct peer *p);
