#include "daemon/setback.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "store"
#include "util/log.h"

#define TEXT_MAX 80

void setback_load(struct setback *setback, const char *data_folder)
{
	const struct path file = path_in(data_folder, SETBACK_FILE);
	struct buf text = BUF_INIT(0);
	int r = path_read(file.s, TEXT_MAX, &text, NULL);

	if (r == 0)
		r = buf_terminate(&text);
	if (r == 0 && sscanf((const char *)text.data, "%" SCNd64 " %" SCNd64 " %" SCNu64,
			     &setback->changed_ns, &setback->noticed_ms, &setback->generation) != 3)
		r = -EBADMSG;
	buf_deinit(&text);
	atomic_store(&setback->lasts, r == 0);
	if (r < 0 && path_has(data_folder, SETBACK_FILE))
		log_warn("cannot read %s, which says to which time the pinset has gone back: %s. "
			 "Compare the pins with your latest dump, and then remove that file",
			 file.s, r == -EBADMSG ? "it is damaged" : strerror(-r));
}

void setback_begin(struct setback *setback, const struct store_options *opt,
		   const struct store_info *info)
{
	struct err e = { 0 };
	char text[TEXT_MAX];

	setback->changed_ns = info->changed_ns;
	setback->noticed_ms = clock_now_ns() / NS_PER_MS;
	setback->generation = info->generation;
	atomic_store(&setback->lasts, true);
	if (opt->read_only)
		return;
	snprintf(text, sizeof(text), "%" PRId64 " %" PRId64 " %" PRIu64 "\n", setback->changed_ns,
		 setback->noticed_ms, setback->generation);
	if (path_write_atomic(path_in(opt->folder, SETBACK_FILE).s, text, strlen(text), 0600, &e) <
	    0)
		log_warn("%s; a later start will not report that the pinset has gone back", e.msg);
}

void setback_tick(struct setback *setback, struct store *store, bool has_caught_up)
{
	struct store_info info;

	if (!atomic_load(&setback->lasts) || store_info_read(store, &info) < 0 ||
	    (!has_caught_up && info.generation == setback->generation))
		return;
	/* If the file stays, the next run ends the setback again. */
	unlink(path_in(store_folder(store), SETBACK_FILE).s);
	atomic_store(&setback->lasts, false);
}

void setback_problems(const struct setback *setback, struct problems *problems)
{
	if (!atomic_load(&setback->lasts))
		return;
	problems_add(problems, PROBLEM_PINSET_WENT_BACK,
		     fact_time("time", setback->changed_ns / NS_PER_S * NS_PER_S));
	problems_set_period(problems, setback->noticed_ms, setback->noticed_ms);
}
