/* The free space of a disk, counting inodes. */
#include "tests/lib/unit.h"

#include <linux/magic.h>
#include <sys/statfs.h>

#include "util/disk_space.h"

/* Returns the space of a disk of 1000 bytes, of which 600 are free. */
static struct disk_space with_inodes(uint64_t n_free, uint64_t n_all)
{
	return disk_space_of(&(struct statvfs){ .f_frsize = 10,
						.f_blocks = 100,
						.f_bavail = 60,
						.f_files = n_all,
						.f_favail = n_free });
}

TEST(a_disk_is_as_free_as_the_smaller_share_of_its_bytes_and_inodes)
{
	assert_int_equal(600, with_inodes(7, 10).free);
	assert_false(with_inodes(7, 10).is_inode_bound);
	assert_int_equal(200, with_inodes(2, 10).free);
	assert_int_equal(800, with_inodes(2, 10).inode_bytes);
	assert_true(with_inodes(2, 10).is_inode_bound);
	assert_int_equal(0, with_inodes(0, 10).free);
	assert_int_equal(500, with_inodes(UINT64_MAX / 2, UINT64_MAX).free);
}

TEST(inodes_without_a_fixed_number_do_not_count)
{
	assert_int_equal(600, with_inodes(0, 0).free);
	assert_int_equal(600, with_inodes(UINT64_MAX, 10).free);
	assert_int_equal(0, with_inodes(UINT64_MAX, 10).inode_bytes);
}

static int file_system_type;

int __wrap_statfs64(const char *path, struct statfs *ret);
int __wrap_statfs64(const char *path, struct statfs *ret)
{
	*ret = (struct statfs){ .f_type = file_system_type };
	return 0;
}

int __wrap_statvfs64(const char *path, struct statvfs *ret);
int __wrap_statvfs64(const char *path, struct statvfs *ret)
{
	*ret = (struct statvfs){ .f_frsize = 10, .f_blocks = 100, .f_bavail = 60, .f_files = 10 };
	return 0;
}

static uint64_t free_without_inodes_on(int type)
{
	struct disk_space space = { 0 };

	file_system_type = type;
	assert_true(disk_space_measure("blocks", &space));
	return space.free;
}

TEST(a_network_or_fuse_file_system_that_reports_no_free_inode_is_not_full)
{
	assert_int_equal(600, free_without_inodes_on(FUSE_SUPER_MAGIC));
	assert_int_equal(600, free_without_inodes_on(NFS_SUPER_MAGIC));
	assert_int_equal(0, free_without_inodes_on(EXT4_SUPER_MAGIC));
}

TEST(btrfs_zfs_and_bcachefs_copy_on_write)
{
	static const unsigned types[] = { BTRFS_SUPER_MAGIC, 0x2fc12fc1, 0xca451a4e };

	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++) {
		file_system_type = (int)types[i];
		assert_true(disk_space_copies_on_write("."));
	}
	file_system_type = EXT4_SUPER_MAGIC;
	assert_false(disk_space_copies_on_write("."));
}
