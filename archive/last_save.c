#include "archive/last_save.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "cluster/context/state_file.h"

#define LOG_AREA "archive"
#include "util/log.h"

#define FILE_NAME "last-save"
#define FILE_MAX 4096
#define ERRNO_MAX 4095

/* Returns whether @ms is a Unix time that can also be given in nanoseconds. */
static bool is_time(json_int_t ms)
{
	return ms >= 0 && ms <= INT64_MAX / 1000000;
}

static int parse(json_t *record, struct archive_saves *ret)
{
	json_int_t complete_ms, attempt_ms, error;
	const char *name;

	if (json_unpack(record, "{sIsIsssI}", "complete_ms", &complete_ms, "attempt_ms",
			&attempt_ms, "verdict", &name, "errno", &error) < 0 ||
	    !is_time(complete_ms) || !is_time(attempt_ms) || error < 0 || error > ERRNO_MAX)
		return -EBADMSG;
	for (enum archive_state verdict = ARCHIVE_DONE; verdict <= ARCHIVE_FAILED; verdict++) {
		if (strcmp(name, archive_state_name(verdict)) != 0 ||
		    (verdict == ARCHIVE_DONE) != (error == 0))
			continue;
		*ret = (struct archive_saves){ complete_ms, attempt_ms, verdict, (int)-error };
		return 0;
	}
	return -EBADMSG;
}

struct archive_saves last_save_read(const struct cluster *cluster)
{
	const struct path path = path_in(cluster_options(cluster)->data_folder, FILE_NAME);
	struct archive_saves saves = { .verdict = ARCHIVE_NONE };
	struct buf text = BUF_INIT(0);
	int r = path_read(path.s, FILE_MAX, &text, NULL);

	if (r == 0) {
		json_t *record = json_loadb((const char *)text.data, text.len, 0, NULL);

		r = parse(record, &saves);
		json_decref(record);
	}
	if (r < 0 && !path_error_is_absence(r))
		log_warn("cannot read %s: %s; the time of the last save is unknown until the next "
			 "one",
			 path.s, r == -EBADMSG ? "the file is damaged" : strerror(-r));
	buf_deinit(&text);
	return saves;
}

void last_save_write(const struct cluster *cluster, const struct archive_saves *saves)
{
	json_t *record = json_pack("{sIsIsssi}", "complete_ms", (json_int_t)saves->complete_ms,
				   "attempt_ms", (json_int_t)saves->attempt_ms, "verdict",
				   archive_state_name(saves->verdict), "errno", -saves->status);
	struct err e = { 0 };

	if (state_file_write(cluster, FILE_NAME, record, &e) < 0) {
		log_warn("%s; after a restart, this peer will not know of this save", e.msg);
		unlink(path_in(cluster_options(cluster)->data_folder, FILE_NAME).s);
	}
	json_decref(record);
}
