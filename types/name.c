#include "types/name.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "types/hash.h"
#include "util/utf8.h"

#define HASH_TAIL 17 /* '~' and 16 hex digits */

static void add_hash(const char *name, size_t n, char *at)
{
	uint8_t hash[16];

	hash_blake2b(hash, sizeof(hash), name, n);
	*at++ = '~';
	for (int i = 0; i < 8; i++, at += 2)
		snprintf(at, 3, "%02x", hash[i]);
}

size_t name_cut(const char *name, size_t n, char out[NAME_FOLDER_MAX + 1])
{
	size_t keep;

	if (n <= NAME_FOLDER_MAX) {
		memcpy(out, name, n);
		out[n] = '\0';
		return n;
	}
	keep = utf8_cut(name, n, NAME_FOLDER_MAX - HASH_TAIL);
	memcpy(out, name, keep);
	add_hash(name, n, out + keep);
	return keep + HASH_TAIL;
}

static bool must_encode(const char *name, size_t n, size_t i)
{
	unsigned char byte = (unsigned char)name[i];

	if (byte == '/' || byte == '%' || byte < 0x20 || byte == 0x7f || (byte == '.' && i == 0))
		return true;
	return i == 0 && n == strlen(NAME_UNNAMED) && memcmp(name, NAME_UNNAMED, n) == 0;
}

size_t name_folder(const char *name, size_t n, char out[NAME_FOLDER_MAX + 1])
{
	size_t written = 0, keep = 0;

	if (n == 0)
		return name_cut(NAME_UNNAMED, strlen(NAME_UNNAMED), out);
	for (size_t i = 0; i < n; i++) {
		bool encode = must_encode(name, n, i);
		size_t need = encode ? 3 : 1;

		if (written + need > NAME_FOLDER_MAX) {
			add_hash(name, n, out + keep);
			return keep + HASH_TAIL;
		}
		if (encode)
			snprintf(out + written, 4, "%%%02X", (unsigned char)name[i]);
		else
			out[written] = name[i];
		written += need;
		/* The longest prefix that leaves room for the hash and ends between characters. */
		if (written <= NAME_FOLDER_MAX - HASH_TAIL &&
		    (i + 1 == n || ((unsigned char)name[i + 1] & 0xc0) != 0x80))
			keep = written;
	}
	out[written] = '\0';
	return written;
}

static int digit(char byte)
{
	if (byte >= '0' && byte <= '9')
		return byte - '0';
	if (byte >= 'A' && byte <= 'F')
		return byte - 'A' + 10;
	return -1;
}

/* Returns the byte that an escape such as "%2F" at @text stands for, or -1 if there is none. */
static int decode(const char *text, size_t n)
{
	return n >= 3 && text[0] == '%' && digit(text[1]) >= 0 && digit(text[2]) >= 0
		   ? digit(text[1]) << 4 | digit(text[2])
		   : -1;
}

/* Returns whether @text begins with an escaped "/" at any depth of escaping: "%2F", "%252F",
 * "%25252F" and so on. */
static bool is_encoded_slash(const char *text, size_t n)
{
	size_t i = 1;

	while (i + 2 < n && memcmp(text + i, "25", 2) == 0)
		i += 2;
	return n > i + 1 && text[0] == '%' && memcmp(text + i, "2F", 2) == 0;
}

void name_shown(const char *folder, size_t n, char out[NAME_FOLDER_MAX + 1])
{
	char name[NAME_FOLDER_MAX];
	size_t len = 0, written = 0;

	for (size_t i = 0; i < n; len++) {
		int c = decode(folder + i, n - i);

		name[len] = c > 0 ? (char)c : folder[i];
		i += c > 0 ? 3 : 1;
	}
	if (len <= 2 && memcmp(name, "..", len) == 0) { /* "." and ".." */
		memcpy(out, folder, n);
		out[n] = '\0';
		return;
	}
	for (size_t i = 0; i < len; i++) {
		if (name[i] == '/' || is_encoded_slash(name + i, len - i)) {
			memcpy(out + written, name[i] == '/' ? "%2F" : "%25", 3);
			written += 3;
		} else {
			out[written++] = name[i];
		}
	}
	out[written] = '\0';
}

size_t name_of_shown(const char *shown, char out[256])
{
	size_t n = strlen(shown), written = 0;
	bool dots = strcmp(shown, "%2E") == 0 || strcmp(shown, "%2E.") == 0;

	for (size_t i = 0; i < n && written < 255; written++) {
		bool encoded = dots ? i == 0 : is_encoded_slash(shown + i, n - i);

		out[written] = encoded ? (char)decode(shown + i, n - i) : shown[i];
		i += encoded ? 3 : 1;
	}
	out[written] = '\0';
	return written;
}

int name_check(const char *shown)
{
	char name[256], folder[NAME_FOLDER_MAX + 1], again[NAME_FOLDER_MAX + 1];
	size_t n = name_of_shown(shown, name);

	if (!utf8_valid(name, n))
		return -EILSEQ;
	name_shown(folder, name_folder(name, n, folder), again);
	return strcmp(again, shown) == 0 ? 0 : -ENAMETOOLONG;
}

bool name_is_temporary(const char *name, size_t n)
{
	static const char partial[] = ".partial-";

	return n == 0 || name[0] == '.' || name[n - 1] == '~' ||
	       memmem(name, n, partial, strlen(partial));
}
