#include "tests/lib/unit.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>

#include "archive/disk/io.h"
#include "archive/disk/snapshot.h"
#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"

/* ---- paths ---- */

ARCHIVE_TEST(a_path_must_be_absolute_and_its_folder_is_never_created)
{
	char overlong[NAME_MAX + 3] = "/";

	model_pin_file(f, "file", 1, 100);
	assert_run_at(f, ARCHIVE_SAVE, "", -EINVAL);
	assert_run_at(f, ARCHIVE_SAVE, "~/archive", -EINVAL);
	assert_run_at(f, ARCHIVE_SAVE, path_in(f->folder.s, "new").s, -ENOENT);
	memset(overlong + 1, 'x', NAME_MAX + 1);
	assert_run_at(f, ARCHIVE_SAVE, path_in(f->folder.s, overlong).s, -ENAMETOOLONG);
	assert_run(f, ARCHIVE_CHECK, -ENOENT);
	assert_run(f, ARCHIVE_PRUNE, -ENOENT);
	assert_true(path_is_empty(f->folder.s));
}

ARCHIVE_TEST(a_first_save_needs_a_folder_without_files_of_a_user)
{
	model_pin_file(f, "file", 1, 100);
	assert_int_equal(0, mkdir(path_in(f->folder.s, "lost+found").s, 0700));
	assert_run_at(f, ARCHIVE_SAVE, f->root.s, -ENOTEMPTY);
	assert_int_equal(1, fixture_list(f->root.s, "").n);
	fixture_save(f);
}

ARCHIVE_TEST(no_archive_is_created_in_a_daily_folder_whose_disk_is_not_mounted)
{
	struct archive_site *site = &f->daily.sites[ARCHIVE_TARGETS_MAX - 1];

	model_pin_file(f, "file", 1, 100);
	assert_run(f, ARCHIVE_LOOK, -ENOENT);
	*site = (struct archive_site){ f->job->findings.folder_key, (uint32_t)strlen(f->folder.s) };
	assert_run(f, ARCHIVE_SAVE, -ENOENT);
	assert_run(f, ARCHIVE_DAILY, -ENOENT);
	assert_non_null(strstr(f->error.msg, f->folder.s));
	assert_true(path_is_empty(f->folder.s));
	/* A new disk is mounted where the old one was. */
	site->mount_length = f->job->findings.mount.length;
	fixture_save(f);
}

ARCHIVE_TEST(save_and_prune_refuse_the_path_of_a_snapshot)
{
	struct path snapshot;

	model_pin_file(f, "file", 1, 100);
	snapshot = fixture_save(f);
	assert_run_at(f, ARCHIVE_SAVE, snapshot.s, -EINVAL);
	assert_run_at(f, ARCHIVE_PRUNE, snapshot.s, -EINVAL);
	assert_run_at(f, ARCHIVE_CHECK, path_in(f->folder.s, "lock").s, -EINVAL);
}

ARCHIVE_TEST(links_and_dots_in_a_path_mean_what_they_mean_to_the_kernel)
{
	model_pin_file(f, "file", 1, 100);
	assert_int_equal(0, symlink(fixture_save(f).s, path_in(f->root.s, "latest").s));
	assert_int_equal(0, symlink("archive/packs", path_in(f->root.s, "deep").s));
	assert_int_equal(0, symlink("loop", path_in(f->root.s, "loop").s));
	assert_run_at(f, ARCHIVE_SAVE, path_in(f->root.s, ".//deep/../").s, 0);
	assert_int_equal(2, fixture_list(f->folder.s, ".car").n);
	assert_run_at(f, ARCHIVE_CHECK, path_in("/..", f->folder.s).s, 0);
	assert_run_at(f, ARCHIVE_CHECK, path_in(f->root.s, "latest/file").s, 0);
	assert_true(fixture_result_has(f, "snapshot", "archive/2027-01-03T02-00-00Z.car"));
	assert_run_at(f, ARCHIVE_SAVE, path_in(f->root.s, "loop").s, -ELOOP);
}

ARCHIVE_TEST(a_path_into_the_file_system_of_the_mount_is_refused)
{
	model_pin_file(f, "file", 1, 100);
	f->mount_point = f->root.s;
	assert_run(f, ARCHIVE_SAVE, -EINVAL);
	assert_true(fixture_result_has(f, "error", "into the mount"));
}

ARCHIVE_TEST(only_the_temporary_files_of_pinfs_are_deleted)
{
	model_pin_file(f, "file", 1, 100);
	fixture_save(f);
	fixture_write(path_in(f->packs.s, "pinfs-0123456789abcdef.tmp").s, "", 0);
	fixture_write(path_in(f->packs.s, "mine.car").s, "", 0);
	fixture_write(path_in(f->folder.s, "pinfs-0123456789abcdef.tmp").s, "", 0);
	fixture_write(path_in(f->folder.s, "pinfs-notes.tmp").s, "", 0);
	fixture_write(path_in(f->folder.s, "._2027-01-03T02-00-00Z.car").s, "", 0);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_int_equal(0, fixture_list(f->packs.s, ".tmp").n);
	assert_int_equal(1, fixture_list(f->folder.s, ".tmp").n);
	assert_true(folder_has(f->folder.s, "pinfs-notes.tmp"));
	assert_true(folder_has(f->packs.s, "mine.car"));
}

/* ---- the lock ---- */

static int lock_error; /* the answer of the file system to flock, or 0 for the real one */

int flock(int fd, int operation)
{
	errno = lock_error;
	return lock_error != 0 ? -1 : (int)syscall(SYS_flock, fd, operation);
}

static int prune_with_lock_error(struct fixture *f, int error)
{
	int r;

	lock_error = error;
	r = fixture_run(f, ARCHIVE_PRUNE, NULL);
	lock_error = 0;
	return r;
}

ARCHIVE_TEST(a_command_runs_without_the_lock_only_if_the_file_system_has_no_locks)
{
	model_pin_file(f, "file", 1, 100);
	fixture_save(f);
	assert_int_equal(-EBUSY, prune_with_lock_error(f, EACCES)); /* SMB */
	assert_int_equal(-EIO, prune_with_lock_error(f, EIO));
	assert_int_equal(-EHOSTDOWN, prune_with_lock_error(f, EHOSTDOWN));
	assert_int_equal(0, prune_with_lock_error(f, ENOLCK));
	assert_int_equal(0, prune_with_lock_error(f, EOPNOTSUPP));
}

static int count_attempts(struct fixture *f, int error)
{
	int n = 0;

	assert_int_equal(-error, ON_DISK_RETRYING(f->job, (n++, -error)));
	return n;
}

ARCHIVE_TEST(a_lost_connection_is_tried_again_but_not_a_failed_automount)
{
	model_pin_file(f, "file", 1, 100);
	fixture_save(f);
	assert_int_equal(2, count_attempts(f, ESTALE));
	assert_int_equal(1, count_attempts(f, ENODEV));
}

ARCHIVE_TEST(restores_share_the_lock_and_other_commands_need_it_alone)
{
	struct archive_folder folder;
	int lock;

	model_pin_file(f, "file", 1, 100);
	fixture_save(f);
	lock = open(path_in(f->folder.s, "lock").s, O_RDONLY | O_CLOEXEC);
	assert_int_equal(0, flock(lock, LOCK_SH | LOCK_NB));
	assert_run(f, ARCHIVE_SAVE, -EBUSY);
	assert_run(f, ARCHIVE_PRUNE, -EBUSY);
	assert_run(f, ARCHIVE_CHECK, -EBUSY);
	fixture_begin(f, ARCHIVE_RESTORE, NULL);
	assert_int_equal(0, archive_folder_open(&folder, f->job, NULL));
	assert_int_equal(-1, flock(lock, LOCK_EX | LOCK_NB));
	archive_folder_close(&folder);
	assert_int_equal(0, flock(lock, LOCK_EX | LOCK_NB));
	assert_int_equal(-EBUSY, archive_folder_open(&folder, f->job, NULL));
	archive_folder_close(&folder);
	close(lock);
	fixture_save(f);
}

ARCHIVE_TEST(a_link_in_place_of_the_lock_creates_no_file_elsewhere)
{
	const struct path lock = path_in(f->folder.s, "lock");

	model_pin_file(f, "file", 1, 100);
	fixture_save(f);
	assert_int_equal(0, unlink(lock.s));
	assert_int_equal(0, symlink("../elsewhere", lock.s));
	assert_run(f, ARCHIVE_SAVE, -ELOOP);
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_false(folder_has(f->root.s, "elsewhere"));
}

/* ---- selections ---- */

static int append_name(void *names, struct pin *pin, const char *line, size_t n, struct err *e)
{
	return buf_printf(names, "%.*s;", (int)pin->name.n, pin->name.p);
}

static void assert_selects(struct fixture *f, const char *selection, const char *expected)
{
	const struct path file = path_in(f->folder.s, "2027-01-03T02-00-00Z.car");
	struct archive_snapshot snapshot;
	struct archive_folder folder;
	struct buf names = BUF_INIT(0);

	fixture_begin(f, ARCHIVE_RESTORE, path_in(file.s, selection).s);
	assert_int_equal(0, archive_folder_open(&folder, f->job, NULL));
	assert_int_equal(0, archive_snapshot_open_chosen(&snapshot, &folder, NULL));
	assert_int_equal(FIXTURE_START, snapshot.time);
	assert_int_equal(expected[0] ? 0 : -ENOENT,
			 archive_snapshot_each_selected(&snapshot, append_name, &names, NULL));
	buf_terminate(&names);
	assert_string_equal(expected, names.data);
	buf_deinit(&names);
	archive_snapshot_close(&snapshot);
	archive_folder_close(&folder);
}

ARCHIVE_TEST(a_name_selects_all_its_versions_and_a_cid_selects_one_pin)
{
	const struct model_block *file = model_pin_file(f, "site", 1, 100);
	struct cid old;

	model_pin_file(f, "site", 1, 100);
	model_pin_file(f, "sites", 1, 100);
	model_pin_file(f, "a/../b c", 1, 100);
	fixture_save(f);
	assert_selects(f, "", "site;site;sites;a/../b c;");
	assert_selects(f, "site", "site;site;");
	assert_selects(f, "site/", "site;site;");
	assert_selects(f, "a/../b c", "a/../b c;");
	assert_selects(f, cid_text(&file->cid).s, "site;");
	assert_int_equal(0, cid_from_bytes(file->cid.bytes + 2, 34, &old, NULL));
	assert_selects(f, cid_text(&old).s, "site;");
	assert_selects(f, "sit", "");
	assert_selects(f, "site/index.html", "");
	assert_selects(f, cid_text(&model_child(f, file, 0)->cid).s, "");
}

/* Pins an upload with one shard. Returns its content. */
static struct model_block *pin_sharded(struct fixture *f, const char *upload, const char *name)
{
	struct model_block *content = model_leaf(f, 100);
	struct model_block *shard = model_parent(f, CODEC_DAG_CBOR, &content, 1);
	struct model_block *dag = model_parent(f, CODEC_DAG_CBOR, &shard, 1);
	char text[CID_TEXT_MAX + 64];

	snprintf(text, sizeof(text), "%s-shard-0", upload);
	model_pin_with(f, &shard->cid, text, ",\"type\":\"shard-pin\",\"max_depth\":1");
	snprintf(text, sizeof(text), "%s-clusterDAG", upload);
	model_pin_with(f, &dag->cid, text, ",\"type\":\"clusterdag-pin\",\"max_depth\":0");
	snprintf(text, sizeof(text), ",\"type\":\"meta-pin\",\"reference\":\"%s\"",
		 cid_text(&dag->cid).s);
	model_pin_with(f, &content->cid, name, text);
	return content;
}

ARCHIVE_TEST(a_sharded_pin_is_selected_with_its_parts_also_after_a_rename)
{
	const struct model_block *film = pin_sharded(f, "film", "film");

	pin_sharded(f, "old", "new");
	fixture_save(f);
	assert_int_equal(1, fixture_copies(f, film));
	assert_selects(f, cid_text(&film->cid).s, "film-shard-0;film-clusterDAG;film;");
	assert_selects(f, "new", "old-shard-0;old-clusterDAG;new;");
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_counter(f, ARCHIVE_PINS_DONE, 6);
}

ARCHIVE_TEST(a_name_without_its_snapshot_is_refused_with_the_form_of_the_path)
{
	model_pin_file(f, "photos", 1, 100);
	fixture_save(f);
	assert_run_at(f, ARCHIVE_CHECK, path_in(f->folder.s, "photos").s, -ENOENT);
	assert_non_null(strstr(f->error.msg, "ARCHIVE/TIME.car/NAME"));
}
