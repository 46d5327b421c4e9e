/* Finding the mount of a path in the kernel's table. */
#include "tests/lib/unit.h"

#include <stdlib.h>
#include <string.h>

#include "archive/disk/mounts.h"

#define ROOT "20 1 0:1 / / rw - btrfs /dev/a rw\n"
#define HOME "21 20 0:1 /home /home rw - btrfs /dev/a rw\n"
#define AUTOMOUNT "22 20 0:2 / /mnt/my\\040disk rw - autofs systemd-1 rw\n"
#define DISK "23 22 0:3 / /mnt/my\\040disk rw - fuse.sshfs nas: rw\n"
#define ARCHIVE "/mnt/my disk/pinfs"

static struct archive_mount find(const char *text, const char *path)
{
	char *copy = strdup(text);
	FILE *table = fmemopen(copy, strlen(text), "r");
	struct archive_mount mount;

	assert_non_null(table);
	mount = archive_mount_find_in(table, path);
	fclose(table);
	free(copy);
	return mount;
}

TEST(a_path_lies_on_the_deepest_mount_above_it_whose_name_may_have_spaces)
{
	assert_int_equal(strlen("/mnt/my disk"), find(DISK ROOT, ARCHIVE).length);
	assert_int_equal(strlen("/mnt/my disk"), find(ROOT DISK, "/mnt/my disk").length);
	assert_int_equal(1, find(ROOT DISK, "/mnt/my disk 2").length);
	assert_int_equal(1, find(ROOT DISK, "/mnt/my").length);
	assert_int_equal(1, find(HOME, ARCHIVE).length); /* in a chroot */
}

TEST(only_a_change_of_its_own_mount_changes_the_key_of_a_path)
{
	assert_int_equal(find(ROOT DISK, ARCHIVE).key, find(ROOT HOME DISK, ARCHIVE).key);
	assert_int_not_equal(find(ROOT DISK, ARCHIVE).key, find(ROOT, ARCHIVE).key);
}

TEST(an_automount_has_a_key_only_while_its_disk_is_mounted)
{
	assert_int_equal(0, find(ROOT AUTOMOUNT, ARCHIVE).key);
	assert_int_not_equal(0, find(ROOT AUTOMOUNT DISK, ARCHIVE).key);
}

TEST(the_subvolumes_of_a_file_system_are_on_one_drive)
{
	const uint64_t home = find(ROOT HOME DISK, "/home/alice").drive;

	assert_int_equal(home, find(ROOT HOME DISK, "/backup").drive);
	assert_int_not_equal(home, find(ROOT HOME DISK, ARCHIVE).drive);
}

TEST(lines_that_are_cut_short_are_skipped)
{
	assert_int_equal(1,
			 find(ROOT "\n23\n23 22 0:3 /\n23 22 0:3 / /mnt/my\\04", ARCHIVE).length);
}
