/*
 * kubo_block_get and kubo_block_stat. They alone decide whether an error of Kubo is evidence about
 * a block. Kubo reports a changed file of `ipfs add --nocopy`, a wrong hash with HashOnRead, and a
 * failing file just as it reports a closed datastore. An error is evidence if all of this is true:
 *
 *   1. Kubo's command has returned it, and it does not name another cause (kubo_damage_classify).
 *   2. The same command works for a *control*, a block that Kubo must look up and cannot have.
 *   3. The error lasts: a later request for the block, without the network, fails too.
 *
 * The block is then listed (kubo_damage.h), and the call ends with -EIO.
 */
#include <errno.h>
#include <stdlib.h>

#include "ipfs/kubo_block.h"
#include "ipfs/kubo_call.h"
#include "ipfs/kubo_damage.h"
#include "util/clock.h"
#include "util/container.h"

#define LASTING_MS 1000

enum stage {
	STAGE_FIRST,
	STAGE_CONTROL,
	STAGE_REPEAT,
};

struct inquiry {
	struct kubo_group group;
	kubo_data_done done;
	enum kubo_block_command command;
	struct cid cid;
	int64_t timeout_ms;

	enum stage stage;
	struct kubo_call *request; /* It is NULL between two requests. */
	uv_timer_t pause;          /* It is open only before the repeated request. */
	bool is_pausing, is_cancelled;
	struct err first_error;
};

static void end(struct inquiry *inquiry, int status, struct buf *data, const struct err *e)
{
	inquiry->done(inquiry->group.call.arg, status, data, e);
	kubo_group_end(&inquiry->group);
	free(inquiry);
}

static void end_without_evidence(struct inquiry *inquiry)
{
	struct err *e = &inquiry->first_error;

	if (inquiry->is_cancelled)
		err_set(e, -ECANCELED, "context canceled");
	end(inquiry, e->code, &(struct buf)BUF_INIT(0), e);
}

static void on_answer(void *arg, int status, struct buf *data, const struct err *e,
		      const char *words);

static void ask(struct inquiry *inquiry, enum stage stage, const struct cid *cid)
{
	inquiry->stage = stage;
	if (inquiry->is_cancelled ||
	    kubo_block_request(inquiry->group.call.kubo, inquiry->command, cid, true,
			       inquiry->timeout_ms, on_answer, inquiry, &inquiry->request) < 0)
		end_without_evidence(inquiry);
}

/* Each control is new, because Kubo remembers which blocks it lacks. */
static void ask_control(struct inquiry *inquiry)
{
	const int64_t unique[] = { clock_now_ns(), (int64_t)kubo_calls(inquiry->group.call.kubo) };
	struct cid control;

	cid_of_block(CODEC_RAW, unique, sizeof(unique), &control);
	ask(inquiry, STAGE_CONTROL, &control);
}

static void on_pause_closed(uv_handle_t *handle)
{
	struct inquiry *inquiry = container_of((uv_timer_t *)handle, struct inquiry, pause);

	ask(inquiry, STAGE_REPEAT, &inquiry->cid);
}

static void end_pause(uv_timer_t *timer)
{
	container_of(timer, struct inquiry, pause)->is_pausing = false;
	uv_close((uv_handle_t *)timer, on_pause_closed);
}

/* Only the first bad block gets a pause, since one changed file can have thousands. */
static void repeat(struct inquiry *inquiry)
{
	const struct kubo_damage_counts known = kubo_damage_counts();

	if (inquiry->is_cancelled || known.wrong + known.unreadable > 0) {
		ask(inquiry, STAGE_REPEAT, &inquiry->cid);
		return;
	}
	inquiry->is_pausing = true;
	uv_timer_init(inquiry->group.call.kubo->loop, &inquiry->pause);
	uv_timer_start(&inquiry->pause, end_pause, LASTING_MS, 0);
}

static void on_answer(void *arg, int status, struct buf *data, const struct err *e,
		      const char *words)
{
	struct inquiry *inquiry = arg;
	enum kubo_damage_kind kind;
	struct err damage;

	inquiry->request = NULL;
	if (inquiry->stage == STAGE_CONTROL && status == -ENOENT) {
		repeat(inquiry);
	} else if (inquiry->stage == STAGE_CONTROL ||
		   (inquiry->stage == STAGE_REPEAT && status == -ENOENT)) {
		end_without_evidence(inquiry);
	} else if (!words || !kubo_damage_classify(words, &kind)) {
		end(inquiry, status, data, e);
	} else if (inquiry->stage == STAGE_FIRST) {
		inquiry->first_error = *e;
		ask_control(inquiry);
	} else {
		buf_reset(data);
		end(inquiry, kubo_damage_add_error(&inquiry->cid, kind, words, &damage), data,
		    &damage);
	}
}

static void cancel(struct kubo_call *call)
{
	struct inquiry *inquiry = container_of(call, struct inquiry, group.call);

	inquiry->is_cancelled = true;
	if (inquiry->request)
		kubo_cancel(inquiry->request);
	else if (inquiry->is_pausing)
		end_pause(&inquiry->pause);
}

static int begin(struct kubo *kubo, enum kubo_block_command command, const struct cid *cid,
		 bool local, int64_t timeout_ms, kubo_data_done done, void *arg,
		 struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	struct inquiry *inquiry = calloc(1, sizeof(*inquiry));
	int r;

	if (!inquiry)
		return -ENOMEM;
	inquiry->done = done;
	inquiry->command = command;
	inquiry->timeout_ms = timeout_ms;
	cid_copy(&inquiry->cid, cid);
	r = kubo_block_request(kubo, command, cid, local, timeout_ms, on_answer, inquiry,
			       &inquiry->request);
	if (r < 0) {
		free(inquiry);
		return r;
	}
	kubo_group_begin(kubo, &kubo->inquiries, &inquiry->group, &ops, arg);
	if (ret_call)
		*ret_call = &inquiry->group.call;
	return 0;
}

int kubo_block_get(struct kubo *kubo, const struct cid *cid, bool local, int64_t timeout_ms,
		   kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	return begin(kubo, KUBO_BLOCK_GET, cid, local, timeout_ms, done, arg, ret_call);
}

int kubo_block_stat(struct kubo *kubo, const struct cid *cid, bool local, int64_t timeout_ms,
		    kubo_data_done done, void *arg, struct kubo_call **ret_call)
{
	return begin(kubo, KUBO_BLOCK_STAT, cid, local, timeout_ms, done, arg, ret_call);
}
