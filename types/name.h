/*
 * Converts between the name of a pin, which can be any text, and the file names that the mount
 * shows for it. The folder by-name/ shows the name percent-encoded and limited in length. files/
 * encodes only what a file name cannot contain. Pure functions; all results are zero-terminated.
 */
#pragma once

#include <stddef.h>

#define NAME_FOLDER_MAX 240     /* maximum bytes of a folder name in by-name/ */
#define NAME_UNNAMED "_unnamed" /* the folder in by-name/ for pins without a name */

/* Converts a pin's name to its folder name in by-name/, and returns the length. Percent-encodes
 * "/", "%", control characters, a leading ".", and the first character of a name equal to
 * NAME_UNNAMED. A result over NAME_FOLDER_MAX bytes is truncated, and ends in "~" and 16 hex digits
 * of the name's hash. */
size_t name_folder(const char *name, size_t n, char out[NAME_FOLDER_MAX + 1]);

/* Copies a file name without encoding it, and returns the length. A name over NAME_FOLDER_MAX bytes
 * is truncated, and ends in "~" and 16 hex digits of its hash. */
size_t name_cut(const char *name, size_t n, char out[NAME_FOLDER_MAX + 1]);

/*
 * Converts a folder name in by-name/ to the name in files/, by decoding the percent escapes. The
 * following remain encoded:
 * - "/", a zero byte, and the whole names "." and "..", because Linux forbids such file names.
 * - A "%" that would look like the start of an encoded "/".
 *
 * Examples, as pin name -> @folder -> @out:
 * - "50%" -> "50%25" -> "50%"
 * - "a/b" -> "a%2Fb" -> "a%2Fb"
 * - "a%2Fb" -> "a%252Fb" -> "a%252Fb"
 */
void name_shown(const char *folder, size_t n, char out[NAME_FOLDER_MAX + 1]);

/* Converts a name in files/ to the name of its pin, such as "a%2Fb" to "a/b". Returns the
 * length. */
size_t name_of_shown(const char *shown, char out[256]);

/* Checks that a pin created as @shown in files/ would be listed under exactly that name. Returns 0,
 * -EILSEQ if the name is not UTF-8, or -ENAMETOOLONG. */
int name_check(const char *shown);
