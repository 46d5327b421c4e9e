#include "archive/peer/restore_report.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "archive/disk/tickets.h"
#include "archive/peer/restore_rules.h"
#include "cluster/context/context.h"
#include "store/pinset.h"
#include "store/versions/history.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

/* The longest path consists of a folder, a snapshot and a selection. */
#define LONGEST_PATH (PATH_MAX + 3 * NAME_MAX)
/* Quoting makes a text at most four times as long. */
#define WORD_MAX (4 * LONGEST_PATH)

static size_t count_listed(uint64_t n)
{
	return n < OLDER_PINS_LISTED ? (size_t)n : OLDER_PINS_LISTED;
}

/* ---- folders that have returned as earlier versions ---- */

/* Adds a folder whose saved state the pinset has as @stored, and which @command sets back. */
static int add_earlier(struct restore_report *report, const struct pin *stored,
		       const struct pin_text *name, const char *command)
{
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1], place[RESTORE_PLACE_MAX];

	name_shown(folder, name_folder(name->p, name->n, folder), shown);
	for (size_t i = 0; i < count_listed(report->n_earlier); i++)
		if (strcmp(report->earlier[i], shown) == 0) /* Concurrent versions share a name. */
			return 0;
	if (report->n_earlier < OLDER_PINS_LISTED)
		memcpy(report->earlier[report->n_earlier], shown, strlen(shown) + 1);
	if (report->n_earlier++ > 0)
		return 0;
	if (!restore_place(stored, place) || buf_printf(&report->place, "files/%s", place) < 0 ||
	    buf_terminate(&report->place) < 0 || buf_str(&report->command, command) < 0 ||
	    buf_terminate(&report->command) < 0)
		return -ENOMEM;
	return 0;
}

int restore_report_folder(struct restore_report *report, const struct pin *saved, struct err *e)
{
	struct archive_job *job = report->peer->job;
	struct buf command = BUF_INIT(0);
	struct store_txn *txn;
	struct pin stored;
	int r = store_read(cluster_store(report->peer->cluster), &txn);

	if (r < 0)
		return err_sys(e, r, "cannot read the pinset");
	pin_init(&stored);
	r = pinset_read(txn, &saved->cid, &stored, NULL);
	if (r == 0)
		r = restore_command(&stored, &saved->name, job->mount_point.s, &command);
	if (r == 1) {
		archive_job_add_earlier(job, &saved->cid, &saved->name, (const char *)command.data);
		r = add_earlier(report, &stored, &saved->name, (const char *)command.data);
	}
	pin_deinit(&stored);
	store_read_end(txn);
	buf_deinit(&command);
	return r < 0 && r != -ENOENT ? err_sys(e, r, "cannot read the pinset") : 0;
}

/* ---- the questions of older_pins.h ---- */

static int has_pin(void *cluster, const struct cid *cid)
{
	struct store_txn *txn;
	struct pin pin;
	int r = store_read(cluster_store(cluster), &txn);

	if (r < 0)
		return r;
	pin_init(&pin);
	r = pinset_read(txn, cid, &pin, NULL);
	if (r == 0)
		r = !version_pin_is_earlier(&pin);
	pin_deinit(&pin);
	store_read_end(txn);
	return r == -ENOENT ? 0 : r;
}

static int has_name(void *cluster, const struct pin_text *name)
{
	struct resolved resolved = { 0 };
	struct store_txn *txn;
	int r = store_read(cluster_store(cluster), &txn);

	if (r < 0)
		return r;
	r = history_resolve_name(txn, name->p, name->n, NULL, &resolved);
	if (r == 0)
		r = resolved.shown != NULL;
	resolved_deinit(&resolved);
	store_read_end(txn);
	return r;
}

/* ---- texts and commands ---- */

/* After an error, writing continues, and @has_failed stays. */
struct text {
	struct buf out;
	bool has_failed;
	const char *archive, *mount_point; /* the paths for the commands of the warning */
};

#define put(text, ...) ((text)->has_failed |= buf_printf(&(text)->out, __VA_ARGS__) < 0)

/* Appends text of users, which must not begin a line of its own. */
static void put_name(struct text *text, const char *name)
{
	text->has_failed |= quote_append(&text->out, name) < 0;
}

/* Appends the path @rest within @folder as one word. Either can be empty. */
static void put_path(struct text *text, const char *folder, const char *rest)
{
	char path[LONGEST_PATH], word[WORD_MAX];

	snprintf(path, sizeof(path), "%s%s%s", folder, folder[0] && rest[0] ? "/" : "", rest);
	put(text, "%s", quote_shell(path, word, sizeof(word)));
}

/* Returns the path that selects @pin within the archive. The CID takes the place of a name that
 * would not pass through echo as one line. */
static struct path selection_of(const struct older_pin *pin)
{
	return pin->name[0] && !strpbrk(pin->name, "\n\r\\")
		   ? path_in(pin->snapshot, pin->name)
		   : path_in(pin->snapshot, cid_text(&pin->cid).s);
}

/* ---- the warning: sentences, and an indented line for each command ---- */

/* Appends a line that writes the path @rest within the archive to @file in the mount. */
static void put_command(struct text *text, const char *rest, const char *file)
{
	put(text, "  echo ");
	put_path(text, text->archive, rest);
	put(text, " > ");
	put_path(text, text->mount_point, file);
	put(text, "\n");
}

static void put_more(struct text *text, uint64_t n)
{
	if (n > OLDER_PINS_LISTED)
		put(text, " and %" PRIu64 " more", n - OLDER_PINS_LISTED);
}

static void warn_of_earlier(const struct restore_report *report, struct text *text)
{
	put(text, "These folders have returned only as earlier versions, or under another name: ");
	for (size_t i = 0; i < count_listed(report->n_earlier); i++) {
		put(text, "%s", i > 0 ? ", " : "");
		put_name(text, report->earlier[i]);
	}
	put_more(text, report->n_earlier);
	put(text, ". You can copy from the saved state of ");
	put_name(text, report->earlier[0]);
	put(text, ", which this lists:\n  ls ");
	put_path(text, text->mount_point, (const char *)report->place.data);
	put(text,
	    "\nThis removes the present state, and puts the saved one in its place%s:\n  %s\n",
	    report->n_earlier > 1 ? "; \"earlier\" has such a command for each folder" : "",
	    (const char *)report->command.data);
}

static void warn_of_older(const struct older_list *list, const char *what, struct text *text)
{
	put(text, "Only older snapshots have these %s: ", what);
	for (size_t i = 0; i < count_listed(list->n); i++) {
		const struct older_pin *pin = &list->first[i];

		put(text, "%s", i > 0 ? ", " : "");
		put_name(text, pin->name[0] ? pin->name : cid_text(&pin->cid).s);
	}
	put_more(text, list->n);
	put(text, ". To bring %s back:\n", list->n == 1 ? "that" : "them");
	for (size_t i = 0; i < count_listed(list->n); i++)
		put_command(text, selection_of(&list->first[i]).s, "archive/restore");
	if (list->n > OLDER_PINS_LISTED) {
		put(text, "To bring back all that the first of these snapshots has:\n");
		put_command(text, list->first[0].snapshot, "archive/restore");
	}
}

/* A user who repeats a restore expects that nothing is left to do. */
static bool is_idle(const struct restore_report *report, const struct archive_snapshot *snapshot)
{
	const struct archive_job *job = report->peer->job;

	return archive_job_counter(job, ARCHIVE_PINS_ADDED) == 0 &&
	       archive_job_counter(job, ARCHIVE_BYTES_DONE) == 0 &&
	       archive_job_counter(job, ARCHIVE_PINS_MISSING) == 0 && report->n_earlier == 0 &&
	       !snapshot->lacks_pins && strcmp(job->restored_before.s, snapshot->path.s) != 0;
}

static void write_warning(const struct restore_report *report,
			  const struct archive_snapshot *snapshot, struct text *text)
{
	const struct archive_folder *folder = snapshot->folder;
	const struct older_pins *older = &report->older;

	if (is_idle(report, snapshot)) {
		put(text,
		    "The restore has changed nothing, because the cluster already has all of ");
		put_name(text, strrchr(snapshot->path.s, '/') + 1);
		put(text, "%s", folder->selection.s[0] ? "/" : "");
		put_name(text, folder->selection.s);
		put(text, "%s.\n",
		    archive_job_counter(folder->job, ARCHIVE_PINS_EXPIRED) > 0
			? ", except for the pins that have expired"
			: "");
	}
	if (report->n_earlier > 0)
		warn_of_earlier(report, text);
	if (older->named.n > 0)
		warn_of_older(&older->named, "folders or pins", text);
	if (older->unnamed.n > 0)
		warn_of_older(&older->unnamed, "unnamed pins", text);
	if (report->before_loss) {
		put(text, "A daily backup has noticed a mass loss after ");
		put_name(text, report->before_loss);
		put(text, ", so later snapshots can lack files. To bring back what it has:\n");
		put_command(text, report->before_loss, "archive/restore");
	}
	if (older->unread) {
		put(text, "Older snapshots may have more, because not all could be read, such as ");
		put_name(text, older->unread);
		put(text, ". To look for damage:\n");
		put_command(text, "", "archive/check");
	}
	if (text->out.len > 0) {
		put(text, "To look into all snapshots:\n  %s -o archive=", program_command());
		put_path(text, text->archive, "");
		put(text, " ~/old");
	}
}

/* ---- the problem ---- */

static void add_earlier_facts(const struct restore_report *report, struct problems *problems)
{
	const size_t n = count_listed(report->n_earlier);

	for (size_t i = 0; i < n; i++)
		problems_add_item(problems, fact_text("earlier", report->earlier[i]));
	problems_add_fact(problems, fact_number("more_earlier", report->n_earlier - n));
	problems_add_fact(problems, fact_flag("several_earlier", n > 1));
	problems_add_fact(problems, fact_text("folder", report->earlier[0]));
	problems_add_fact(problems, fact_text("path", (const char *)report->place.data));
}

static void add_older_facts(const struct older_list *list, struct problems *problems)
{
	const size_t n = count_listed(list->n);
	struct text text = { .has_failed = false };

	for (size_t i = 0; i < n; i++)
		problems_add_item(problems, fact_text("older", list->first[i].name));
	problems_add_fact(problems, fact_number("more_older", list->n - n));
	problems_add_fact(problems, fact_text("snapshot", list->first[0].snapshot));
	for (size_t i = 0; i < n; i++) {
		put(&text, "%s", i > 0 ? " " : "");
		put_path(&text, "", selection_of(&list->first[i]).s);
	}
	if (text.has_failed || buf_terminate(&text.out) < 0)
		problems_fail(problems, -ENOMEM);
	else
		problems_add_fact(problems, fact_text("selections", (const char *)text.out.data));
	buf_deinit(&text.out);
}

static void write_problem(const struct restore_report *report, struct problems *problems)
{
	const int64_t now_ms = clock_now_ns() / 1000000;

	if (report->n_earlier == 0 && report->older.named.n == 0 && !report->before_loss)
		return;
	problems_add(problems, PROBLEM_RESTORE_PARTIAL, fact_time("time", now_ms * 1000000));
	problems_set_period(problems, now_ms, now_ms);
	if (report->older.named.n > 0)
		add_older_facts(&report->older.named, problems);
	if (report->before_loss)
		problems_add_fact(problems, fact_text("before_loss", report->before_loss));
	if (report->n_earlier > 0)
		add_earlier_facts(report, problems);
}

/* ---- the end of a restore ---- */

int restore_report_finish(struct restore_report *report, const struct archive_snapshot *snapshot,
			  struct err *e)
{
	struct archive_job *job = report->peer->job;
	const struct older_pins_cluster cluster = { has_pin, has_name, report->peer->cluster,
						    clock_now_s() };
	struct text warning = { .archive = snapshot->folder->path.s,
				.mount_point = job->mount_point.s };
	struct problems problems = { .n = 0 };
	int r = 0;

	if (!snapshot->folder->chosen[0]) {
		archive_job_step(job, "comparing the older snapshots");
		r = older_pins_find(snapshot, &cluster, &report->older, e);
		if (r < 0)
			return r;
		/* Folders that were emptied or overwritten have kept their names. */
		report->before_loss = archive_tickets_last_before_loss(snapshot->folder);
		if (report->before_loss &&
		    strcmp(report->before_loss, path_name(snapshot->path.s)) == 0)
			report->before_loss = NULL;
	}
	write_warning(report, snapshot, &warning);
	write_problem(report, &problems);
	if (warning.has_failed || buf_terminate(&warning.out) < 0 || problems.status < 0)
		r = err_sys(e, -ENOMEM, "cannot report what the restore has not brought back");
	else
		archive_job_set_report(job, &warning.out, &problems);
	problems_deinit(&problems);
	buf_deinit(&warning.out);
	return r;
}

void restore_report_deinit(struct restore_report *report)
{
	buf_deinit(&report->place);
	buf_deinit(&report->command);
}
