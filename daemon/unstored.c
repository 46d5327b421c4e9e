#include "daemon/unstored.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "content/content.h"
#include "folders/folders.h"
#include "types/name.h"

#define LOG_AREA "files"
#include "util/log.h"

#define PROBLEMS_MAX 10 /* lines */
#define SENTENCE_MAX (PATH_MAX + NAME_MAX + 256)

struct listener {
	void (*say)(void *arg, const char *sentence);
	void *arg;
};

static void each_change(const char *data_folder, const struct listener *to)
{
	struct buf names = BUF_INIT(0);
	char sentence[SENTENCE_MAX];
	int r = content_unstored_names(data_folder, &names);

	for (size_t at = 0; at < names.len; at += strlen((const char *)names.data + at) + 1) {
		snprintf(
		    sentence, sizeof(sentence),
		    "files/%s has changes that are not stored in the cluster, and are in no "
		    "dump. They are only in %s/files: to store them, start pinfs with its mount "
		    "and Kubo",
		    (const char *)names.data + at, data_folder);
		to->say(to->arg, sentence);
	}
	buf_deinit(&names);
	if (r == 0)
		return;
	snprintf(sentence, sizeof(sentence),
		 "cannot find out whether files/ has changes that are not stored: %s/files: %s",
		 data_folder, strerror(-r));
	to->say(to->arg, sentence);
}

static int say_unshared(void *arg, const char *folder, const struct cid *cid)
{
	char name[NAME_FOLDER_MAX + 1], sentence[SENTENCE_MAX];
	const struct listener *to = arg;

	name_shown(folder, strlen(folder), name);
	snprintf(sentence, sizeof(sentence),
		 "files/%s is stored, but no other peer has its last version yet: they copy it "
		 "while pinfs and Kubo run here",
		 name);
	to->say(to->arg, sentence);
	return 0;
}

void unstored_each(const char *data_folder, struct store *store,
		   void (*say)(void *arg, const char *sentence), void *arg)
{
	struct listener to = { say, arg };
	struct store_txn *txn;

	if (data_folder)
		each_change(data_folder, &to);
	if (!store || store_read(store, &txn) < 0)
		return;
	folders_each_unshared(txn, say_unshared, &to);
	store_read_end(txn);
}

static void log_sentence(void *arg, const char *sentence)
{
	log_warn("%s", sentence);
}

void unstored_log(const char *data_folder, struct store *store)
{
	unstored_each(data_folder, store, log_sentence, NULL);
}

struct report {
	uint64_t names;
	struct problems problems;
};

static void add_problem(void *arg, const char *sentence)
{
	struct report *report = arg;

	if (report->names++ < PROBLEMS_MAX)
		problems_add(&report->problems, PROBLEM_CHANGES_OFFLINE,
			     fact_text("reason", sentence));
}

void unstored_report(const char *data_folder, struct folders *folders)
{
	struct report report = { .names = 0 };

	unstored_each(data_folder, NULL, add_problem, &report);
	folders_set_unstored(folders, report.names, &report.problems);
	problems_deinit(&report.problems);
}
