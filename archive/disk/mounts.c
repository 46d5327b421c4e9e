#include "archive/disk/mounts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "types/hash.h"
#include "util/container.h"

#define KEY_HASH_BYTES 16 /* the shortest hash of BLAKE2b */
#define ESCAPE_DIGITS 3   /* The table writes a space as \040. */
/* This bit tells the number of a medium from the number of a device. */
#define IS_MEDIUM ((uint64_t)1 << 63)

/* Returns the length of the mount point that @field begins with if @path lies in it, or else 0. */
static uint32_t match_mount_point(const char *field, const char *path)
{
	uint32_t n = 0;

	for (; *field && *field != ' '; n++) {
		unsigned byte = (unsigned char)*field++;

		if (byte == '\\' && strspn(field, "01234567") >= ESCAPE_DIGITS) {
			sscanf(field, "%3o", &byte);
			field += ESCAPE_DIGITS;
		}
		if (byte == 0 || (unsigned char)path[n] != byte)
			return 0;
	}
	return n == 1 || path[n] == '/' || path[n] == '\0' ? n : 0;
}

/* Returns the number that Linux gives to each medium when it is attached, or 0. A disk that
 * replaces another one usually gets the same device and the same line in the table, but never the
 * same number. A partition has that of its parent. */
static uint64_t read_medium(dev_t device)
{
	static const char *const names[] = { "diskseq", "../diskseq" };
	uint64_t medium = 0;

	for (size_t i = 0; medium == 0 && i < ARRAY_LEN(names); i++) {
		char path[64];
		FILE *file;

		snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/%s", major(device),
			 minor(device), names[i]);
		file = fopen(path, "re");
		if (!file)
			continue;
		if (fscanf(file, "%" SCNu64, &medium) != 1)
			medium = 0;
		fclose(file);
	}
	return medium;
}

/* Returns the device of the mount in @line, where the table gives the number @listed. For btrfs,
 * that number belongs to no disk, and only the source names one. */
static dev_t device_of(const char *line, dev_t listed)
{
	const char *type = strstr(line, " - btrfs /dev/");
	char source[256];
	struct stat st;

	if (type && sscanf(type, " - btrfs %255s", source) == 1 && stat(source, &st) == 0 &&
	    S_ISBLK(st.st_mode))
		return st.st_rdev;
	return listed;
}

static uint64_t key_of(const char *line)
{
	uint8_t hash[KEY_HASH_BYTES];
	uint64_t key;

	if (strstr(line, " - autofs "))
		return 0;
	hash_blake2b(hash, sizeof(hash), line, strlen(line));
	memcpy(&key, hash, sizeof(key));
	return key;
}

struct archive_mount archive_mount_find_in(FILE *table, const char *path)
{
	/* In a chroot, the table lacks the root. */
	struct archive_mount mount = { .key = 1, .length = 1 };
	char *line = NULL;
	size_t cap = 0;
	uint64_t medium;

	/* Of several mounts on one folder, the last one is on top. */
	while (getline(&line, &cap, table) > 0) {
		unsigned major, minor;
		uint32_t length;
		int at = 0;

		sscanf(line, "%*s %*s %u:%u %*s %n", &major, &minor, &at);
		length = at > 0 ? match_mount_point(line + at, path) : 0;
		if (length >= mount.length)
			mount = (struct archive_mount){ key_of(line),
							device_of(line, makedev(major, minor)),
							length };
	}
	free(line);
	if (!feof(table))
		return (struct archive_mount){ 0 };
	medium = read_medium(mount.drive);
	if (medium != 0) {
		mount.key += medium;
		mount.drive = IS_MEDIUM | medium;
	}
	return mount;
}

struct archive_mount archive_mount_find(const char *path)
{
	FILE *table = fopen(ARCHIVE_MOUNT_TABLE, "re");
	struct archive_mount mount = { 0 };

	if (table) {
		mount = archive_mount_find_in(table, path);
		fclose(table);
	}
	return mount;
}
