/* The tree of a view, and what happens to it when the archive changes. test_view_damage.c has the
 * damaged and the hostile archives. */
#include "tests/lib/unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "content/names.h"
#include "tests/unit/archive/view_fixture.h"
#include "types/pin_json.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/clock.h"

#define PIN_TIME 1767225600
#define AT_PIN_TIME ",\"max_depth\":-1,\"timestamp\":\"2026-01-01T00:00:00Z\""

static struct path path_of(const char *folder, const char *name, const struct model_block *suffix)
{
	struct path path = path_in(folder, name);

	if (suffix)
		name_add_suffix(path.s, &suffix->cid);
	return path;
}

static struct path by_cid(const char *snapshot, const struct model_block *block)
{
	return path_in(path_in(snapshot, "by-cid").s, cid_text(&block->cid).s);
}

/* Pins a new file with @text, as a version of "notes" with the given time and metadata. */
static struct model_block *pin_version(struct fixture *f, const char *text, int64_t timestamp,
				       const struct version_info *info,
				       struct version_vector *vector)
{
	struct model_block *block = model_text(f, text, NULL);
	struct pin pin;

	pin_init(&pin);
	pin.type = PIN_TYPE_DATA;
	pin.max_depth = PIN_DEPTH_RECURSIVE;
	pin.name = (struct pin_text){ "notes", 5 };
	pin.timestamp = timestamp;
	pin.cid = block->cid;
	if (info)
		assert_int_equal(0, version_info_write(&pin, info));
	if (vector) {
		vector->cid = block->cid;
		vector->named = vector->root.born = vector->root.changed = vector->seen[0].last;
		strcpy(vector->name, "notes");
		assert_int_equal(0, version_vector_write(&pin, vector));
	}
	assert_int_equal(0, pin_json_line(&pin, &f->dump));
	assert_int_equal(0, buf_byte(&f->dump, '\n'));
	pin_deinit(&pin);
	return block;
}

/* ---- the tree ---- */

VIEW_TEST(a_snapshot_has_its_named_pins_its_unnamed_pins_and_its_dump)
{
	const struct model_block *unnamed = model_pin(f, model_text(f, "no name", NULL), "");
	const struct model_block *named = model_pin(f, model_text(f, "refund", NULL), "tax/2026");
	char expected[CID_TEXT_MAX + 2];

	view_save(f);
	assert_string_equal(FIRST "/", view_names(""));
	assert_string_equal("by-cid/ files/ info.json pins.json", view_names(FIRST));
	assert_string_equal("tax%2F2026?", view_names(FIRST "/files"));
	assert_string_equal("refund", view_text(FIRST "/files/tax%2F2026"));
	snprintf(expected, sizeof(expected), "%s?", cid_text(&unnamed->cid).s);
	assert_string_equal(expected, view_names(FIRST "/by-cid"));
	assert_string_equal("no name", view_text(by_cid(FIRST, unnamed).s));
	assert_string_equal("refund", view_text(by_cid(FIRST, named).s));
	buf_terminate(&f->dump);
	assert_string_equal(f->dump.data, view_text(FIRST "/pins.json"));
	assert_non_null(strstr(view_text(FIRST ".car/info.json"), "\"pins\":2"));
	assert_int_equal(S_IFREG | 0600, view_stat(FIRST "/pins.json").mode);
	assert_int_equal(FIXTURE_START * NS_PER_S, view_stat(FIRST).mtime_ns);
}

VIEW_TEST(each_snapshot_has_only_its_own_pins_although_their_dumps_share_blocks)
{
	struct model_block *old = NULL, *new = model_text(f, "new", NULL);
	char name[16];
	size_t n;

	for (unsigned i = 0; i < 300; i++) {
		snprintf(name, sizeof(name), "pin %u", i);
		old = model_pin(f, model_text(f, name, NULL), name);
	}
	fixture_save(f);
	model_unpin(f, old);
	model_pin(f, new, "pin 299");
	model_pin(f, model_text(f, "more", NULL), "more");
	view_save(f);
	assert_string_equal("new", view_text(SECOND "/files/pin 299"));
	assert_string_equal("pin 299", view_text(FIRST "/files/pin 299"));
	assert_int_equal(-ENOENT, view_try(FIRST "/files/more"));
	assert_int_equal(-ENOENT, view_try(by_cid(FIRST, new).s));
	assert_int_equal(-ENOENT, view_try(by_cid(SECOND, old).s));
	assert_int_equal(0, view_count(FIRST "/files", &n));
	assert_int_equal(300, n);
	assert_int_equal(0, view_count(SECOND "/files", &n));
	assert_int_equal(301, n);
}

VIEW_TEST(files_folders_and_links_have_the_modes_and_times_of_the_shared_folder)
{
	const struct unixfs attr = { .mode = 04050, .has_time = true, .mtime_ns = -1500000000 };
	struct model_block *parts[] = { model_leaf(f, 1500), model_text(f, "end", NULL) };
	const struct model_block *folder =
	    model_folder(f, model_entry("timed", model_text(f, "text", &attr)),
			 model_entry("parts", model_joined(f, parts, 2)),
			 model_entry("link", model_link(f, "../x", 4)),
			 model_entry("empty", model_folder_of(f, NULL, 0, &attr)));
	struct archive_view_node link;
	char target[PATH_MAX];

	model_pin_with(f, &folder->cid, "docs", AT_PIN_TIME);
	view_save(f);
	assert_string_equal("timed parts link@ empty/", view_names(FIRST "/files/docs"));
	assert_int_equal(S_IFREG | 0450, view_stat(FIRST "/files/docs/timed").mode);
	assert_int_equal(attr.mtime_ns, view_stat(FIRST "/files/docs/timed").mtime_ns);
	assert_int_equal(S_IFDIR | 0550, view_stat(FIRST "/files/docs/empty").mode);
	assert_int_equal(S_IFDIR | 0755, view_stat(FIRST "/files/docs").mode);
	assert_int_equal(S_IFLNK | 0777, view_stat(FIRST "/files/docs/link").mode);
	assert_int_equal(PIN_TIME * NS_PER_S, view_stat(FIRST "/files/docs/parts").mtime_ns);
	assert_int_equal(1503, view_stat(FIRST "/files/docs/parts").size);
	assert_memory_equal(parts[0]->data.data, view_text(FIRST "/files/docs/parts"), 1500);
	assert_string_equal("end", view_text(FIRST "/files/docs/parts") + 1500);
	link = view_node(FIRST "/files/docs/link");
	assert_int_equal(4, archive_view_readlink(view, &link, target, NULL));
	assert_string_equal("../x", target);
}

VIEW_TEST(a_wrong_path_has_the_error_of_a_local_disk)
{
	char name[NAME_MAX + 2] = "";

	model_pin(f,
		  model_folder(f, model_entry("file", model_text(f, "text", NULL)),
			       model_entry("link", model_link(f, "file", 4))),
		  "docs");
	view_save(f);
	assert_int_equal(-ENOENT, view_try("packs"));
	assert_int_equal(-ENOENT, view_try("lock"));
	assert_int_equal(-ENOENT, view_try("../archive/" FIRST));
	assert_int_equal(-ENOENT, view_try(FIRST "/content"));
	assert_int_equal(-ENOENT, view_try(FIRST "/by-cid/docs"));
	assert_int_equal(-ENOENT, view_try(FIRST "/files/~"));
	assert_int_equal(-ENOENT, view_try(FIRST "/files/docs/../docs/file"));
	assert_int_equal(-ENOTDIR, view_try(FIRST "/files/docs/file/x"));
	assert_int_equal(-ENOTDIR, view_try(FIRST "/pins.json/x"));
	assert_int_equal(-EISDIR, view_try(FIRST "/files"));
	assert_int_equal(-EISDIR, view_try(FIRST "/files/docs"));
	assert_int_equal(-EINVAL, view_try(FIRST "/files/docs/link"));
	assert_string_equal("!20", view_names(FIRST "/files/docs/file"));
	assert_int_equal(-ENAMETOOLONG, view_try(memset(name, 'x', NAME_MAX + 1)));
	name[NAME_MAX] = '\0';
	assert_int_equal(-ENOENT, view_try(name));
	assert_int_equal(-ENOENT, view_try(path_in(FIRST "/files", name).s));
}

VIEW_TEST(a_direct_pin_shows_its_own_block)
{
	const struct model_block *file = model_text(f, "small", NULL);
	const struct model_block *folder =
	    model_folder(f, model_entry("lost", model_text(f, "not kept", NULL)));

	model_pin_with(f, &file->cid, "file", ",\"mode\":\"direct\",\"max_depth\":0");
	model_pin_with(f, &folder->cid, "folder", ",\"mode\":\"direct\",\"max_depth\":0");
	view_save(f);
	assert_string_equal("small", view_text(FIRST "/files/file"));
	assert_string_equal("lost?", view_names(FIRST "/files/folder"));
	assert_int_equal(-EIO, view_try(FIRST "/files/folder/lost"));
}

/* ---- several pins with one name ---- */

VIEW_TEST(the_newest_pin_has_the_name_and_the_others_get_a_suffix)
{
	const struct model_block *old = pin_version(f, "old", PIN_TIME, NULL, NULL);
	const struct model_block *new = pin_version(f, "new", PIN_TIME + 1, NULL, NULL);
	size_t n;

	view_save(f);
	assert_int_equal(0, view_count(FIRST "/files", &n));
	assert_int_equal(2, n);
	assert_string_equal("new", view_text(FIRST "/files/notes"));
	assert_string_equal("new", view_text(path_of(FIRST "/files", "notes", new).s));
	assert_string_equal("old", view_text(path_of(FIRST "/files", "notes", old).s));
}

VIEW_TEST(a_pin_that_stayed_when_its_name_was_removed_keeps_its_suffix)
{
	const struct model_block *other =
	    pin_version(f, "other", PIN_TIME, &(struct version_info){ .suffixed = true }, NULL);
	size_t n;

	view_save(f);
	assert_int_equal(0, view_count(FIRST "/files", &n));
	assert_int_equal(1, n);
	assert_int_equal(-ENOENT, view_try(FIRST "/files/notes"));
	assert_string_equal("other", view_text(path_of(FIRST "/files", "notes", other).s));
}

VIEW_TEST(an_earlier_version_is_only_found_by_its_cid)
{
	const struct version_info info = { .stored = PIN_TIME - 60,
					   .end = VERSION_REMOVED,
					   .replaced = PIN_TIME };
	const struct model_block *earlier = pin_version(f, "earlier", PIN_TIME, &info, NULL);

	view_save(f);
	assert_string_equal("", view_names(FIRST "/files"));
	assert_string_equal("", view_names(FIRST "/by-cid"));
	assert_string_equal("earlier", view_text(by_cid(FIRST, earlier).s));
	assert_int_equal(info.stored * NS_PER_S, view_stat(by_cid(FIRST, earlier).s).mtime_ns);
}

VIEW_TEST(a_version_that_another_one_includes_is_hidden_although_its_pin_is_newer)
{
	const uint64_t laptop = actor_of(ACTOR_EDIT, 1 << 8), server = actor_of(ACTOR_EDIT, 2 << 8);
	struct version_vector vector = { 0 }, concurrent = { 0 };
	const struct model_block *base, *other;
	size_t n;

	assert_int_equal(0, version_vector_see(&vector, (struct stamp){ 1, laptop }, "laptop"));
	base = pin_version(f, "base", PIN_TIME + 9, NULL, &vector);
	assert_int_equal(0, version_vector_copy(&concurrent, &vector));
	assert_int_equal(0, version_vector_see(&vector, (struct stamp){ 2, laptop }, "laptop"));
	pin_version(f, "edited", PIN_TIME + 2, NULL, &vector);
	assert_int_equal(0, version_vector_see(&concurrent, (struct stamp){ 3, server }, "server"));
	other = pin_version(f, "concurrent", PIN_TIME + 1, NULL, &concurrent);
	version_vector_deinit(&vector);
	version_vector_deinit(&concurrent);

	view_save(f);
	assert_int_equal(0, view_count(FIRST "/files", &n));
	assert_int_equal(2, n);
	assert_string_equal("edited", view_text(FIRST "/files/notes"));
	assert_string_equal("concurrent", view_text(path_of(FIRST "/files", "notes", other).s));
	assert_int_equal(-ENOENT, view_try(path_of(FIRST "/files", "notes", base).s));
	assert_string_equal("base", view_text(by_cid(FIRST, base).s));
}

/* ---- changes of the archive ---- */

static int count_in_archive(void *arg, int folder, const char *name)
{
	char target[PATH_MAX] = "";

	return readlinkat(folder, name, target, sizeof(target) - 1) > 0 && strstr(target, arg);
}

static bool has_open_file(struct fixture *f)
{
	return path_list("/proc/self/fd", count_in_archive, f->folder.s) > 0;
}

VIEW_TEST(a_view_needs_no_lock_and_closes_its_files_when_it_rests)
{
	struct file_list packs;
	int lock;

	model_pin(f, model_text(f, "one", NULL), "one");
	model_pin(f, model_text(f, "two", NULL), "two");
	fixture_save(f);
	packs = fixture_list(f->packs.s, "");
	lock = open(path_in(f->folder.s, "lock").s, O_RDWR);
	assert_int_equal(0, flock(lock, LOCK_EX));
	view_begin(f->folder.s);
	assert_string_equal("one", view_text(FIRST "/files/one"));
	assert_int_equal(0, close(lock));
	assert_true(has_open_file(f));
	archive_view_rest(view);
	assert_false(has_open_file(f));
	assert_string_equal("two", view_text(FIRST "/files/two"));
	assert_true(fixture_packs_are(f, &packs));
	assert_int_equal(3, fixture_list(f->folder.s, "").n);
}

VIEW_TEST(a_file_stays_readable_when_a_prune_replaces_its_pack)
{
	const struct model_block *junk = model_pin(f, model_leaf(f, 100000), "junk");
	const struct model_block *kept = model_pin(f, model_leaf(f, 100), "kept");
	const struct path first = fixture_save(f), pack = fixture_pack_of(f, &kept->data, NULL);
	struct archive_view_node file, lost;
	struct buf bytes = BUF_INIT(0);

	view_begin(f->folder.s);
	file = view_node(FIRST "/files/kept");
	lost = view_node(FIRST "/files/junk");
	model_unpin(f, junk);
	fixture_save(f);
	assert_int_equal(0, unlink(first.s));
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_int_equal(-1, access(pack.s, F_OK));
	archive_view_rest(view);
	assert_int_equal(0, view_read_all(&file, &bytes));
	assert_memory_equal(kept->data.data, bytes.data, kept->data.len);
	assert_int_equal(-EIO, view_read_all(&lost, &bytes));
	assert_string_equal(SECOND "/", view_names(""));
	assert_int_equal(-ENOENT, view_try(FIRST "/files/kept"));
	buf_deinit(&bytes);
}

VIEW_TEST(new_renamed_and_replaced_snapshots_show_at_once)
{
	const struct model_block *old = model_pin(f, model_text(f, "old", NULL), "file");
	const struct path first = fixture_save(f), renamed = path_in(f->folder.s, "Keep.CAR");
	struct path second;

	view_begin(f->folder.s);
	assert_string_equal(FIRST "/", view_names(""));
	assert_string_equal("old", view_text(FIRST "/files/file"));
	model_unpin(f, old);
	model_pin(f, model_text(f, "new", NULL), "file");
	second = fixture_save(f);
	assert_string_equal("new", view_text(SECOND "/files/file"));

	assert_int_equal(0, rename(first.s, renamed.s));
	assert_string_equal("Keep.CAR/ " SECOND "/", view_names(""));
	assert_string_equal("old", view_text("Keep.CAR/files/file"));
	assert_int_equal(FIXTURE_START * NS_PER_S, view_stat("Keep.CAR").mtime_ns);
	assert_int_equal(0, rename(second.s, renamed.s));
	assert_string_equal("new", view_text("Keep.CAR/files/file"));
}

VIEW_TEST(without_its_disk_a_view_fails_and_does_not_look_empty)
{
	const struct path drawer = path_in(f->root.s, "drawer");
	struct archive_view_node file, files;
	struct buf bytes = BUF_INIT(0);

	model_pin(f, model_text(f, "text", NULL), "file");
	fixture_save(f);
	model_pin(f, model_text(f, "more", NULL), "more");
	view_save(f);
	file = view_node(FIRST "/files/file");
	files = view_node(SECOND "/files");
	archive_view_rest(view);
	assert_int_equal(0, rename(f->folder.s, drawer.s));
	assert_int_equal(0, mkdir(f->folder.s, 0700));
	assert_string_equal("!5", view_names(""));
	assert_int_equal(-EIO, view_try(FIRST "/files/file"));
	assert_int_equal(-EIO, view_read_all(&file, &bytes));
	assert_non_null(strstr(view_error.msg, "disk is mounted"));
	assert_int_equal(-EIO, archive_view_lookup(view, &files, "more", &file, NULL));

	assert_int_equal(0, rename(drawer.s, f->folder.s));
	assert_string_equal("text", view_text(FIRST "/files/file"));
	assert_string_equal("more", view_text(SECOND "/files/more"));
}

VIEW_TEST(a_cancelled_view_reads_no_more)
{
	model_pin(f, model_text(f, "text", NULL), "file");
	view_save(f);
	view_node(FIRST);
	archive_view_cancel(view);
	assert_int_equal(-ECANCELED, view_try(FIRST "/files/file"));
	assert_false(archive_view_abandon(view));
}

/* ---- the path ---- */

static void assert_refused(struct fixture *f, const char *path, int code, const char *words)
{
	for (unsigned hides = 0; hides < 2; hides++) {
		const struct archive_view_options opt = { path, ".", "/proc", hides };
		struct archive_view *refused;
		struct err e = { 0 };

		assert_int_equal(0, archive_view_new(&opt, &refused, NULL));
		assert_int_equal(code, archive_view_open(refused, &e));
		archive_view_free(refused);
		if (e.code != code || (hides ? strchr(e.msg, '/') != NULL : !strstr(e.msg, words)))
			fail_msg("%s: %s", path, e.msg);
	}
}

VIEW_TEST(a_path_that_is_no_archive_is_explained_with_or_without_that_path)
{
	const struct path file = path_in(f->root.s, "file");

	fixture_write(file.s, "", 0);
	assert_refused(f, f->folder.s, -ENOENT, "lacks packs/");
	assert_int_equal(0, fixture_list(f->folder.s, "").n);
	model_pin(f, model_text(f, "text", NULL), "file");
	assert_refused(f, fixture_save(f).s, -EINVAL, "name its folder");
	assert_refused(f, file.s, -EINVAL, "is a file");
	assert_refused(f, path_in(f->root.s, "missing").s, -ENOENT, "disk is mounted");
	assert_refused(f, "relative/path", -EINVAL, "not an absolute path");
	assert_refused(f, "/proc/archive", -EINVAL, "leads into the mount");
}
