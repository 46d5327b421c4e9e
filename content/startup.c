#include "content/startup.h"

#include <assert.h>
#include <errno.h>

#include "content/convert.h"
#include "content/durable.h"
#include "content/internal.h"
#include "content/log_thread.h"
#include "content/publish.h"
#include "content/segments.h"

#define LOG_AREA "files"
#include "util/log.h"

static int start_threads(struct content *content, struct err *e)
{
	int r = log_thread_start(content);

	if (r == 0)
		r = publish_start(content);
	content->log.is_open = r == 0;
	return r < 0 ? err_sys(e, r, "cannot start the threads that store files/") : 0;
}

int startup_open_log(struct content *content, struct err *e)
{
	int r;

	if (content->log.is_open)
		return 0;
	assert(content->data_folder); /* task_may_change has checked it */
	if (content->log.failure.code < 0)
		return err_set(e, -EROFS, "%s", content->log.failure.msg);
	r = content->segments.folder < 0 ? segments_open(&content->segments, true, e) : 0;
	if (r < 0)
		return r;
	atomic_store(&content->used, true);
	return start_threads(content, e);
}

/* Replays the redo log, converts old local copies, and starts the log and publisher threads. */
static int recover_and_start(struct content *content, struct err *e)
{
	int r = segments_open(&content->segments, true, e);

	if (r != 0)
		return r;
	r = overlay_recover(&content->overlay, e);
	if (r != 0)
		return r;
	r = convert_local_copies(content, e);
	if (r != 0)
		return r;
	*e = (struct err){ 0 };
	durable_report_damage(content);
	return start_threads(content, e);
}

void startup_load_log(struct content *content)
{
	struct err *e = &content->log.failure;
	const int r = recover_and_start(content, e);

	if (r == 0 || content->log.runs)
		return;
	err_wrap(e, r, "files/ cannot be changed, and shows only what the cluster has");
	log_warn("%s", e->msg);
	overlay_forget(&content->overlay);
}
