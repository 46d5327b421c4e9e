/* The tickets of daily backups, and what a daily prune removes. test_daily_sim.c has whole years.
 */
#include "tests/lib/unit.h"

#include "archive/disk/thinning.h"
#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"

#define TICKETS "daily-peer"
#define DAY_S 86400

static bool exists(const struct path *path)
{
	return access(path->s, F_OK) == 0;
}

/* Turns daily backups on. The snapshot of that is the first of its month, and so stays. */
static void begin(struct fixture *f)
{
	assert_run(f, ARCHIVE_DAILY, 0);
	f->tickets = TICKETS;
	model_pin(f, model_leaf(f, 10), "diary");
	fixture_save(f);
}

static struct path save_next_day(struct fixture *f)
{
	f->time += DAY_S;
	return fixture_save(f);
}

/* Makes all snapshots so far older than the days that stay, without a prune in between. */
static void let_a_month_pass(struct fixture *f)
{
	for (unsigned day = 0; day < THINNING_DAYS; day++)
		save_next_day(f);
}

static unsigned count_snapshots(const struct fixture *f)
{
	return fixture_list(f->folder.s, ".car").n;
}

ARCHIVE_TEST(a_daily_run_writes_nothing_into_a_folder_without_packs)
{
	model_pin(f, model_leaf(f, 10), "diary");
	f->tickets = TICKETS;
	assert_run(f, ARCHIVE_LOOK, -ENOENT);
	assert_run(f, ARCHIVE_SAVE, -ENOENT);
	assert_true(archive_folder_is_absent(f->job));
	assert_true(path_is_empty(f->folder.s));
}

static void unmount(struct fixture *f)
{
	folder_empty(f->folder.s);
}

ARCHIVE_TEST(a_disk_that_is_unmounted_as_the_save_begins_gets_no_archive_in_its_mount_point)
{
	begin(f);
	f->after_dump = unmount;
	assert_run(f, ARCHIVE_SAVE, -ENOENT);
	assert_true(path_is_empty(f->folder.s));
}

ARCHIVE_TEST(only_a_daily_prune_removes_snapshots_and_it_frees_their_content_at_once)
{
	struct model_block *note = model_leaf(f, 20000);
	struct path old;

	/* A pack of this size is joined with no other one. */
	model_pin_file(f, "photos", 4, 300000);
	begin(f);
	model_pin(f, note, "note");
	old = save_next_day(f);
	model_unpin(f, note);
	let_a_month_pass(f);
	f->tickets = NULL;
	assert_run(f, ARCHIVE_PRUNE, 0);
	f->tickets = "daily-other";
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_true(exists(&old));
	f->tickets = TICKETS;
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_false(exists(&old));
	assert_int_equal(1 + THINNING_DAYS, count_snapshots(f));
	assert_int_equal(1 + THINNING_DAYS, fixture_list(path_in(f->folder.s, TICKETS).s, "").n);
	assert_int_equal(0, fixture_copies(f, note));
}

ARCHIVE_TEST(a_loss_counts_although_the_folder_is_still_pinned_as_an_earlier_version)
{
	const struct model_block *photos = model_pin_file(f, "photos", 4, 1000);
	struct path last_good;

	begin(f);
	last_good = save_next_day(f);
	model_unpin(f, photos);
	model_pin_with(f, &photos->cid, "photos",
		       ",\"max_depth\":-1,\"expire_at\":\"2099-01-01T00:00:00Z\","
		       "\"metadata\":{\"replaced\":\"2027-01-05T00:00:00Z\"}");
	let_a_month_pass(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_true(exists(&last_good));
	assert_int_equal(1, f->job->findings.n_kept);
	assert_int_equal(2 + THINNING_DAYS, f->job->findings.n_snapshots);
}

ARCHIVE_TEST(the_snapshot_before_a_loss_also_stays_in_a_copy_that_has_received_no_deletions)
{
	const struct model_block *photos = model_pin_file(f, "photos", 4, 1000);
	struct path last_good;

	begin(f);
	last_good = save_next_day(f);
	model_unpin(f, photos);
	save_next_day(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	fixture_write(path_in(path_in(f->folder.s, TICKETS).s, basename(last_good.s)).s, "", 0);
	let_a_month_pass(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_true(exists(&last_good));
}

ARCHIVE_TEST(of_several_incomplete_snapshots_only_the_last_one_before_a_loss_stays)
{
	struct model_block *lost = model_leaf(f, 10);
	const struct model_block *photos;
	struct path snapshots[4];

	begin(f);
	model_pin(f, lost, "lost")->reach = FIXTURE_LOST;
	photos = model_pin_file(f, "photos", 4, 1000);
	for (unsigned day = 0; day < 4; day++) {
		if (day == 2)
			model_unpin(f, photos);
		f->time += DAY_S;
		assert_run(f, ARCHIVE_SAVE, -EIO);
		snapshots[day] = f->job->snapshot;
	}
	model_unpin(f, lost);
	save_next_day(f);
	let_a_month_pass(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	for (unsigned day = 0; day < 4; day++)
		assert_int_equal(day == 1, exists(&snapshots[day]));
}

ARCHIVE_TEST(nothing_is_removed_if_the_comparison_finds_damage)
{
	begin(f);
	save_next_day(f);
	let_a_month_pass(f);
	fixture_rot(f, &f->dump);
	assert_run(f, ARCHIVE_PRUNE, -EIO);
	assert_int_equal(2 + THINNING_DAYS, count_snapshots(f));
}

ARCHIVE_TEST(nothing_is_removed_while_the_newest_daily_snapshot_is_incomplete)
{
	struct model_block *lost = model_leaf(f, 10);

	begin(f);
	save_next_day(f);
	let_a_month_pass(f);
	model_pin(f, lost, "lost")->reach = FIXTURE_LOST;
	assert_run(f, ARCHIVE_SAVE, -EIO);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_int_equal(3 + THINNING_DAYS, count_snapshots(f));
}

ARCHIVE_TEST(nothing_is_removed_from_an_archive_with_a_broken_snapshot)
{
	const struct model_block *photos = model_pin_file(f, "photos", 4, 1000);

	begin(f);
	save_next_day(f);
	let_a_month_pass(f);
	assert_int_equal(0, unlink(fixture_pack_of(f, &model_child(f, photos, 0)->data, NULL).s));
	assert_run(f, ARCHIVE_PRUNE, -EIO);
	assert_int_equal(ARCHIVE_DAMAGED, f->job->findings.health);
	assert_int_equal(2 + THINNING_DAYS, count_snapshots(f));
}

static bool is_check_due(struct fixture *f)
{
	assert_run(f, ARCHIVE_LOOK, 0);
	return f->job->findings.is_check_due;
}

ARCHIVE_TEST(damage_that_a_prune_finds_makes_the_check_due_again_so_that_a_save_repairs_it)
{
	const struct model_block *photos = model_pin_file(f, "photos", 4, 1000);

	begin(f);
	assert_true(is_check_due(f));
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_int_equal(ARCHIVE_SOUND, f->job->findings.health);
	assert_false(is_check_due(f));

	fixture_rot(f, &photos->data);
	assert_run(f, ARCHIVE_PRUNE, -EIO);
	assert_int_equal(ARCHIVE_DAMAGED, f->job->findings.health);
	assert_true(is_check_due(f));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_int_equal(ARCHIVE_DAMAGED, f->job->findings.health);
	assert_false(is_check_due(f));
	save_next_day(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_int_equal(ARCHIVE_SOUND, f->job->findings.health);
}

ARCHIVE_TEST(the_check_of_one_snapshot_does_not_call_the_whole_archive_sound)
{
	struct path snapshot;

	model_pin_file(f, "photos", 4, 1000);
	snapshot = fixture_save(f);
	assert_run_at(f, ARCHIVE_CHECK, snapshot.s, 0);
	assert_int_equal(ARCHIVE_UNJUDGED, f->job->findings.health);
}
