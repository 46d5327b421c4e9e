/* Scenarios with SQLite databases and git repositories. The judge knows only files that are merged
 * one by one, so these files are below FILES_UNJUDGED, and the scenarios check them. In each, the
 * machine that only looks stores its version last, and would so keep the name. */
#include <string.h>

#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

#define DATABASE FILES_UNJUDGED "/books.db"
#define REPOSITORY FILES_UNJUDGED "/.git"
#define HEADER "SQLite format 3|"
#define LOG_HEADER "\x37\x7f\x06\x82"

/* A bar in @text stands for a zero byte. */
static struct buf bytes_of(const char *text)
{
	struct buf bytes = BUF_INIT(0);

	for (; *text; text++)
		if (buf_byte(&bytes, *text == '|' ? 0 : (uint8_t)*text) < 0)
			wrong("out of memory");
	return bytes;
}

static void put(struct machine *machine, const char *path, const char *text)
{
	struct buf bytes = bytes_of(text);

	tell("%s writes %s", machine->name, path);
	if (files_write_bytes(machine, path, &bytes) < 0)
		wrong("the write has failed: %s", files_error());
	buf_deinit(&bytes);
}

static void expect_text(const char *path, const char *text)
{
	struct machine *const readers[] = { alice, bob };
	struct buf expected = bytes_of(text), bytes = BUF_INIT(0);

	for (size_t i = 0; i < 2; i++)
		if (files_read_bytes(readers[i], path, &bytes) < 0 || bytes.len != expected.len ||
		    (bytes.len > 0 && memcmp(bytes.data, expected.data, bytes.len) != 0))
			wrong("%s does not have the expected bytes in %s", readers[i]->name, path);
	buf_deinit(&expected);
	buf_deinit(&bytes);
}

static void expect_names(unsigned n, unsigned copies)
{
	struct buf names = BUF_INIT(0);
	unsigned n_found = 0, copies_found = 0;

	if (files_list_folder(alice, FILES_UNJUDGED, &names) < 0)
		wrong("alice cannot list the folder: %s", files_error());
	buf_each_text (name, &names) {
		n_found++;
		copies_found += strstr(name, ".conflict-") != NULL;
	}
	buf_deinit(&names);
	if (n_found != n || copies_found != copies)
		wrong("the folder has %u names with %u conflict copies, and not %u with %u",
		      n_found, copies_found, n, copies);
}

/* ---- databases ---- */

static void share_a_database(const char *text)
{
	set_up_cluster(2);
	put(alice, DATABASE, text);
	settle();
	unplug(bob);
}

static void open_the_database(struct machine *machine)
{
	put(machine, DATABASE "-wal", "");
	put(machine, DATABASE "-shm", "index");
	wait_for(STORE_TIME);
}

static void reading_a_database_does_not_displace_the_rows_of_another_machine(void)
{
	share_a_database(HEADER "1 row");
	put(bob, DATABASE, HEADER "2 rows");
	wait_for(STORE_TIME);
	open_the_database(alice);
	settle();
	expect_text(DATABASE, HEADER "2 rows");
	expect_names(1, 0);
}

static void a_merge_of_other_files_leaves_an_open_database_alone(void)
{
	share_a_database(HEADER "1 row");
	put(bob, FILES_UNJUDGED "/notes", "text");
	open_the_database(alice);
	settle();
	expect_text(DATABASE "-shm", "index");
	expect_names(4, 0);
}

static void an_encrypted_database_stays_with_its_log(void)
{
	share_a_database("cipher 1");
	put(bob, DATABASE, "cipher 2");
	wait_for(STORE_TIME);
	put(alice, DATABASE "-wal", LOG_HEADER "rows");
	wait_for(STORE_TIME);
	settle();
	expect_text(DATABASE, "cipher 1");
	expect_text(DATABASE "-wal", LOG_HEADER "rows");
	expect_names(3, 1);
}

/* ---- repositories ---- */

static void commit_offline(void)
{
	set_up_cluster(2);
	put(alice, REPOSITORY "/refs/heads/main", "first");
	put(alice, REPOSITORY "/objects/first", "");
	settle();
	unplug(bob);
	put(bob, REPOSITORY "/objects/second", "");
	put(bob, REPOSITORY "/refs/heads/main", "second");
	wait_for(STORE_TIME);
}

static void a_fetch_that_brings_nothing_is_no_change(void)
{
	commit_offline();
	put(alice, REPOSITORY "/FETCH_HEAD", "first");
	wait_for(STORE_TIME);
	settle();
	expect_text(REPOSITORY "/refs/heads/main", "second");
	expect_names(1, 0);
}

static void a_repository_that_was_only_fetched_becomes_the_conflict_copy(void)
{
	commit_offline();
	put(alice, REPOSITORY "/objects/other", "");
	put(alice, REPOSITORY "/refs/remotes/origin/main", "other");
	put(alice, REPOSITORY "/logs/refs/remotes/origin/main", "fetch");
	wait_for(STORE_TIME);
	put(alice, REPOSITORY "/index", "refreshed");
	wait_for(STORE_TIME);
	put(alice, REPOSITORY "/refs/tags/v1", "other");
	wait_for(STORE_TIME);
	settle();
	expect_text(REPOSITORY "/refs/heads/main", "second");
	expect_names(2, 1);
}

const struct scenario unit_scenarios[] = {
	SCENARIO(reading_a_database_does_not_displace_the_rows_of_another_machine),
	SCENARIO(a_merge_of_other_files_leaves_an_open_database_alone),
	SCENARIO(an_encrypted_database_stays_with_its_log),
	SCENARIO(a_fetch_that_brings_nothing_is_no_change),
	SCENARIO(a_repository_that_was_only_fetched_becomes_the_conflict_copy),
	{ NULL },
};
