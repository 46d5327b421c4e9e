/*
 * Reads stores that the Go program left (tests/stores/go), and compares the pins with the right
 * answer: "Test stores" in docs/dev/go-stores.md.
 */
#pragma once

#include "gostore/gostore.h"

/* Unpacks tests/stores/go/NAME.tar.zst into a new folder, which answer_remove deletes. */
char *answer_unpack(const char *name);
void answer_remove(char *folder);

/* Fails the test unless the store NAME/STORE of the archive NAME has exactly the pins of the dump
 * @answer, a file in the same archive. "mkdump N" is the dump of N pins that mkdump.py prints, and
 * "as ARCHIVE" is export.json of that archive, whose peer and times may differ. */
void answer_check(const char *name, const char *store, const char *answer);
/* The same for a store that is already unpacked. @g: folder and prefix are set here. */
void answer_check_folder(const char *folder, const char *store, const char *answer,
			 struct gostore g, struct gostore_found *ret);
