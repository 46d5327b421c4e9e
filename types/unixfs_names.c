#include "types/unixfs_names.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/utf8.h"

#define EXTENSION_MAX 16 /* with its dot; a longer end is no extension */
#define HASH_DIGITS 16
#define TAG_LEN (1 + HASH_DIGITS + 2) /* "~HASH~1" */

_Static_assert(EXTENSION_MAX < TAG_LEN, "a dot before a mark does not begin an extension");

/* ---- names ---- */

static bool is_reserved(const char *name, size_t n)
{
	return n == 0 || (n <= 2 && memcmp(name, "..", n) == 0);
}

static bool has_forbidden_byte(const char *name, size_t n)
{
	return memchr(name, '/', n) || memchr(name, '\0', n);
}

bool unixfs_name_fits(const char *name, size_t n)
{
	return !is_reserved(name, n) && n <= NAME_MAX && !has_forbidden_byte(name, n);
}

size_t unixfs_name_extension(const char *name, size_t n)
{
	const char *dot = n > 0 ? memrchr(name, '.', n) : NULL;
	const size_t len = dot ? n - (size_t)(dot - name) : 0;

	return len == n || len > EXTENSION_MAX ? 0 : len;
}

size_t unixfs_name_shorten(const char *name, size_t n, char ret[UNIXFS_SHORT_MAX])
{
	const uint64_t hash = unixfs_hash(name, n);
	char tag[TAG_LEN + 1];
	size_t extension, kept;

	if (n == 0) { /* a shell would expand a name that begins with "~" */
		name = "_";
		n = 1;
	}
	extension = is_reserved(name, n) ? 0 : unixfs_name_extension(name, n);
	if (has_forbidden_byte(name + n - extension, extension))
		extension = 0;
	kept = utf8_cut(name, n - extension, UNIXFS_SHORT_MAX - TAG_LEN - extension);
	snprintf(tag, sizeof(tag), "~%0*" PRIx64 "~1", HASH_DIGITS, hash);
	memcpy(ret, name, kept);
	memcpy(ret + kept, tag, TAG_LEN);
	memcpy(ret + kept + TAG_LEN, name + n - extension, extension);
	for (size_t i = 0; i < kept && ret[i] == '.'; i++) /* ls would hide the name */
		ret[i] = '_';
	for (size_t i = 0; i < kept; i++)
		if (has_forbidden_byte(ret + i, 1))
			ret[i] = '_';
	return kept + TAG_LEN + extension;
}

/* Returns the offset of the tag in a short form, or -1 for another name. A name has no
 * terminator, so the digits are copied before they are parsed. @hash may be NULL. */
static ptrdiff_t find_tag(const char *name, size_t n, uint64_t *hash)
{
	const size_t end = n - unixfs_name_extension(name, n);
	char digits[HASH_DIGITS + 1] = "";
	const char *tag;

	if (end < TAG_LEN || n > UNIXFS_SHORT_MAX)
		return -1;
	tag = name + end - TAG_LEN;
	memcpy(digits, tag + 1, HASH_DIGITS);
	if (tag[0] != '~' || tag[TAG_LEN - 2] != '~' || tag[TAG_LEN - 1] < '1' ||
	    tag[TAG_LEN - 1] > '9' || strspn(digits, "0123456789abcdef") != HASH_DIGITS)
		return -1;
	if (hash)
		*hash = strtoull(digits, NULL, 16);
	return tag - name;
}

bool unixfs_name_looks_short(const char *name, size_t n)
{
	return find_tag(name, n, NULL) >= 0;
}

bool unixfs_name_advance(char *shown, size_t n)
{
	const ptrdiff_t tag = find_tag(shown, n, NULL);

	assert(tag >= 0);
	if (shown[tag + TAG_LEN - 1] == '9')
		return false;
	shown[tag + TAG_LEN - 1]++;
	return true;
}

/* ---- lookups ---- */

/* Follows the shards to an entry. @name is as for unixfs_index_find. */
static int find_entry(const struct unixfs_folder *folder, uint64_t hash, const char *name, size_t n,
		      struct unixfs_found *ret)
{
	struct cid cid;

	cid_copy(&cid, folder->cid);
	for (unsigned level = 0;; level++) {
		int r = folder->get(folder->arg, &cid, &ret->block);

		if (r != 0)
			return r;
		if (ret->block.type != UNIXFS_SHARD &&
		    (level > 0 || ret->block.type != UNIXFS_FOLDER))
			return level == 0 ? -ENOTDIR : -EBADMSG;
		r = unixfs_index_find(&ret->block, level, hash, name, n, &ret->entry, &ret->rest);
		if (r != 1)
			return r;
		if (cid_from_bytes(ret->entry.cid, ret->entry.cid_len, &cid, NULL) < 0)
			return -EBADMSG;
	}
}

/* Checks that @entry is shown with this name, which no entry has as its true one. */
static int check_form(const struct unixfs_folder *folder, const struct unixfs_entry *entry,
		      const char *shown, size_t n)
{
	char form[UNIXFS_SHORT_MAX];
	struct unixfs_found other;

	if (unixfs_name_fits(entry->name, entry->name_len) ||
	    unixfs_name_shorten(entry->name, entry->name_len, form) != n)
		return -ENOENT;
	while (memcmp(form, shown, n) != 0) {
		const int r = find_entry(folder, unixfs_hash(form, n), form, n, &other);

		if (r != 0)
			return r;
		if (!unixfs_name_advance(form, n))
			return -ENOENT;
	}
	return 0;
}

int unixfs_lookup(const struct unixfs_folder *folder, const char *shown, size_t n,
		  struct unixfs_found *ret)
{
	int r = find_entry(folder, unixfs_hash(shown, n), shown, n, ret);
	uint64_t hash;

	if (r != -ENOENT || find_tag(shown, n, &hash) < 0)
		return r;
	r = find_entry(folder, hash, NULL, 0, ret);
	return r != 0 ? r : check_form(folder, &ret->entry, shown, n);
}
