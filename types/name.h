/*
 * Converts between the name of a pin, which can be any text, and the file names that the mount
 * shows for it. Two folders of the mount list pins by name:
 * - by-name/ has one subfolder for each name. It percent-encodes special characters, and shortens
 *   long names.
 * - files/ shows the content of pins under their names. It also shortens long names, but encodes
 *   only what a file name cannot contain.
 *
 * Pure functions; all results are zero-terminated.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define NAME_FOLDER_MAX 240     /* maximum bytes of a folder name in by-name/ */
#define NAME_UNNAMED "_unnamed" /* the folder in by-name/ for pins without a name */

/*
 * Converts a pin's name to its folder name in by-name/, and returns the length. Percent-encodes
 * "/", "%", control characters, and a leading ".". An empty name becomes NAME_UNNAMED. A pin that
 * is really named "_unnamed" gets "%5Funnamed", to keep the two apart. A result over
 * NAME_FOLDER_MAX bytes is truncated, and ends in "~" and 16 hex digits of the name's hash.
 */
size_t name_folder(const char *name, size_t n, char out[NAME_FOLDER_MAX + 1]);

/* Limits the length of a file name that needs no encoding, such as CID.json in pins/. Copies the
 * name to @out, and returns its length there. A name over NAME_FOLDER_MAX bytes is truncated, and
 * ends in "~" and 16 hex digits of its hash. */
size_t name_cut(const char *name, size_t n, char out[NAME_FOLDER_MAX + 1]);

/*
 * Converts a folder name in by-name/ to the name in files/, by decoding the percent escapes. The
 * following remain encoded:
 * - "/", a zero byte, and the whole names "." and "..", because Linux forbids such file names.
 * - A "%" that would look like the start of an encoded "/".
 *
 * Examples, as pin name -> @folder -> @out:
 * - "50%" -> "50%25" -> "50%": an ordinary "%" is decoded.
 * - "a/b" -> "a%2Fb" -> "a%2Fb": a "/" remains encoded.
 * - "a%2Fb" -> "a%252Fb" -> "a%252Fb": the "%" remains encoded, so the result differs from that for
 *   "a/b".
 */
void name_shown(const char *folder, size_t n, char out[NAME_FOLDER_MAX + 1]);

/* Converts a name in files/ to the name of its pin, such as "a%2Fb" to "a/b". Returns the
 * length. */
size_t name_of_shown(const char *shown, char out[256]);

/*
 * Checks the name @shown, which a user wants to create in files/. The name is valid if files/ would
 * list the resulting pin under exactly the same name. Returns 0, -EILSEQ if @shown is not UTF-8, or
 * -ENAMETOOLONG if the listing would shorten the name.
 */
int name_check(const char *shown);

/* Returns whether the @n bytes at @name look like the name of a temporary file, which an editor or
 * pinfs itself creates and removes beside a file that is directly in files/. */
bool name_is_temporary(const char *name, size_t n);
