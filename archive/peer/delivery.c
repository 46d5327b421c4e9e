#include "archive/peer/delivery.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "archive/disk/snapshot.h"
#include "archive/peer/holders.h"
#include "archive/peer/supply.h"
#include "ipfs/kubo_damage.h"

#define BATCH_LINE_BYTES (512u << 10) /* limits the size of one change of the pinset */
/* After this much content, its pins are handed over, so that the holders fetch it meanwhile. */
#define HAND_OVER_BYTES ((uint64_t)128 << 20)
/* The holders get no further new pins while so many are awaited. */
#define AWAITED_MAX ((size_t)2 * ARCHIVE_ASK_MAX)

/* What a pin of the batch needs after its content was supplied. */
enum need {
	NEED_NO_COPY, /* A copy counts, or the pin has no content of its own. */
	NEED_COPY,
	NEED_CONTENT, /* Kubo lacks blocks of it. */
};

struct delivery {
	const struct archive_peer *peer;
	const struct adding *adding;
	struct supply supply;
	struct holders holders;
	/* The lines of the new pins that lack content. They would block the queue of a Go peer, so
	 * they are added last, while @is_finishing. */
	struct spool postponed;
	bool is_finishing;
	bool has_waiting_pins; /* The pinset had pins without a copy. */
	bool has_lacked_room;
	bool has_loose_blocks; /* Some held blocks belong to no whole tree. */
	uint64_t n_missing;    /* the job's missing pins when the holds last ended */
	uint64_t handed_bytes; /* the job's bytes at the last handover */

	/* The batch. Its first @n_handed pins were handed over. */
	size_t n, n_handed, line_bytes;
	struct pin pins[ARCHIVE_ASK_MAX];
	struct archive_report reports[ARCHIVE_ASK_MAX];
	enum need needs[ARCHIVE_ASK_MAX];
	struct cid cids[ARCHIVE_ASK_MAX]; /* the argument of a question */
};

int delivery_new(const struct archive_peer *peer, struct packs *packs, const struct adding *adding,
		 struct delivery **ret, struct err *e)
{
	struct delivery *delivery = calloc(1, sizeof(*delivery));
	int r;

	if (!delivery)
		return err_sys(e, -ENOMEM, "cannot supply the content");
	r = supply_init(&delivery->supply, peer, packs, e);
	if (r < 0) {
		free(delivery);
		return r;
	}
	delivery->peer = peer;
	delivery->adding = adding;
	delivery->postponed.folder = peer->job->spool_folder.s;
	holders_init(&delivery->holders, peer);
	*ret = delivery;
	return 0;
}

void delivery_free(struct delivery *delivery)
{
	if (!delivery)
		return;
	for (size_t i = 0; i < delivery->n; i++)
		pin_deinit(&delivery->pins[i]);
	holders_deinit(&delivery->holders);
	supply_deinit(&delivery->supply);
	spool_deinit(&delivery->postponed);
	free(delivery);
}

/* ---- handing pins over to their holders ---- */

static bool is_postponed(const struct delivery *delivery, size_t index)
{
	return !delivery->is_finishing && delivery->needs[index] == NEED_CONTENT &&
	       delivery->reports[index].copy == ARCHIVE_COPY_UNPINNED;
}

static int postpone(struct delivery *delivery, const struct pin *pin, struct err *e)
{
	struct buf line = BUF_INIT(0);
	int r = -ENOMEM;

	if (pin_json_line(pin, &line) == 0 && buf_byte(&line, '\n') == 0)
		r = spool_append(&delivery->postponed, line.data, line.len);
	buf_deinit(&line);
	return r < 0 ? archive_job_spool_failure(delivery->peer->job, r, e) : 0;
}

static int await_pin(struct delivery *delivery, size_t index, struct err *e)
{
	struct pin *pin = &delivery->pins[index];
	enum holders_hope hope = HOPE_SUPPLIED;
	int64_t needed_until = 0;

	if (delivery->needs[index] == NEED_CONTENT)
		hope = delivery->reports[index].is_damaged ? HOPE_REPAIRED : HOPE_FAINT;
	if (delivery->adding) {
		if (adding_renew(delivery->adding, pin) < 0)
			return err_sys(e, -ENOMEM, "cannot wait for the holders");
		needed_until = pin->expire_at == PIN_TIME_UNSET ? INT64_MAX : pin->expire_at;
	}
	return holders_add(&delivery->holders, pin, hope, needed_until, e);
}

/* Sends the last blocks of the pins before the index @end, and adds or retries these pins. */
static int hand_over(struct delivery *delivery, size_t end, struct err *e)
{
	const struct archive_peer *peer = delivery->peer;
	const struct pin *added[ARCHIVE_ASK_MAX];
	size_t n_added = 0, n_retried = 0;
	int r = parcel_send(&delivery->supply.parcel, e);

	if (r < 0)
		return r;
	for (size_t i = delivery->n_handed; delivery->adding && i < end; i++)
		if (!is_postponed(delivery, i))
			added[n_added++] = &delivery->pins[i];
	r = n_added > 0 ? adding_commit(delivery->adding, added, n_added, e) : 0;
	for (size_t i = delivery->n_handed; r == 0 && i < end; i++) {
		if (delivery->needs[i] == NEED_NO_COPY) {
			archive_job_count(peer->job, ARCHIVE_PINS_DONE, 1);
			continue;
		}
		if (delivery->reports[i].copy != ARCHIVE_COPY_UNPINNED)
			cid_copy(&delivery->cids[n_retried++], &delivery->pins[i].cid);
		r = is_postponed(delivery, i) ? postpone(delivery, &delivery->pins[i], e)
					      : await_pin(delivery, i, e);
	}
	if (r < 0)
		return r;
	delivery->n_handed = end;
	delivery->handed_bytes = archive_job_counter(peer->job, ARCHIVE_BYTES_DONE);
	delivery->has_waiting_pins |= n_retried > 0;
	r = archive_ask_retries(peer, delivery->cids, n_retried, e);
	if (r < 0)
		return r;
	/* Holders take waiting pins in an order of their own, so these are supplied far ahead. */
	return holders_await(
	    &delivery->holders,
	    delivery->has_waiting_pins || delivery->is_finishing ? SIZE_MAX : AWAITED_MAX, e);
}

/* Hands the pins before @end over, waits for all holders, and ends the holds. Later pins skip the
 * blocks that were supplied, which is right only if a holder has them. */
static int drain(struct delivery *delivery, size_t end, struct err *e)
{
	struct archive_job *job = delivery->peer->job;
	int r = hand_over(delivery, end, e);

	if (r < 0)
		return r;
	archive_job_step(job, "waiting for the holders");
	r = holders_await(&delivery->holders, 0, e);
	if (r < 0)
		return r;
	assert(delivery->holders.n_awaited == 0);
	parcel_release(&delivery->supply.parcel);
	if (delivery->has_loose_blocks ||
	    delivery->n_missing != archive_job_counter(job, ARCHIVE_PINS_MISSING))
		supply_forget(&delivery->supply);
	delivery->has_loose_blocks = false;
	delivery->n_missing = archive_job_counter(job, ARCHIVE_PINS_MISSING);
	return 0;
}

/* ---- supplying a batch ---- */

static int make_room(struct delivery *delivery, size_t end, struct err *e)
{
	const int r = drain(delivery, end, e);

	if (r < 0)
		return r;
	archive_job_step(delivery->peer->job, "waiting for room in Kubo");
	return parcel_make_room(&delivery->supply.parcel, e);
}

/* Supplies the content of one pin. Returns its enum need, or -errno. */
static int supply_pin(struct delivery *delivery, size_t index, struct err *e)
{
	const struct archive_report *report = &delivery->reports[index];
	struct cid root;

	if (report->copy == ARCHIVE_COPY_WHOLE ||
	    !archive_pin_root(&delivery->pins[index], &root) ||
	    (report->copy == ARCHIVE_COPY_UNPINNED && !delivery->adding))
		return NEED_NO_COPY;
	if (delivery->is_finishing)
		return NEED_CONTENT;
	for (unsigned attempt = 0; attempt < 2; attempt++) {
		int r;

		archive_job_step(delivery->peer->job, "sending content to Kubo");
		r = supply_tree(&delivery->supply, &root, report, e);
		if (r < 0)
			return r;
		delivery->has_loose_blocks |=
		    r == SUPPLY_LACKING ||
		    (r == SUPPLY_NO_ROOM && delivery->supply.parcel.n_blocks > 0);
		if (r != SUPPLY_NO_ROOM)
			return r == SUPPLY_WHOLE ? NEED_COPY : NEED_CONTENT;
		r = make_room(delivery, index, e);
		if (r < 0)
			return r;
	}
	delivery->has_lacked_room = true;
	return NEED_CONTENT;
}

static int deliver_batch(struct delivery *delivery, struct err *e)
{
	struct archive_job *job = delivery->peer->job;
	int r;

	for (size_t i = 0; i < delivery->n; i++)
		cid_copy(&delivery->cids[i], &delivery->pins[i].cid);
	r = archive_ask_reports(delivery->peer, delivery->cids, delivery->n, delivery->reports, e);
	for (size_t i = 0; r >= 0 && i < delivery->n; i++) {
		r = supply_pin(delivery, i, e);
		if (r < 0)
			return r;
		delivery->needs[i] = (enum need)r;
		if (parcel_is_crowded(&delivery->supply.parcel))
			r = drain(delivery, i + 1, e);
		else if (i + 1 == delivery->n || archive_job_counter(job, ARCHIVE_BYTES_DONE) >=
						     delivery->handed_bytes + HAND_OVER_BYTES)
			r = hand_over(delivery, i + 1, e);
	}
	while (delivery->n > 0)
		pin_deinit(&delivery->pins[--delivery->n]);
	delivery->n_handed = delivery->line_bytes = 0;
	return r < 0 ? r : 0;
}

static int add_to_batch(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct delivery *delivery = arg;
	struct pin *copy = &delivery->pins[delivery->n++];

	pin_init(copy);
	if (pin_copy(copy, pin) < 0)
		return err_sys(e, -ENOMEM, "cannot supply the content");
	delivery->line_bytes += n;
	return delivery->n < ARCHIVE_ASK_MAX && delivery->line_bytes < BATCH_LINE_BYTES
		   ? 0
		   : deliver_batch(delivery, e);
}

int delivery_run(struct delivery *delivery, const struct spool *dump, struct err *e)
{
	const int r = archive_dump_each(delivery->peer->job, dump, add_to_batch, delivery, e);

	return r < 0 ? r : deliver_batch(delivery, e);
}

int delivery_finish(struct delivery *delivery, struct err *e)
{
	int r;

	archive_job_step(delivery->peer->job, "waiting for the holders");
	r = holders_await(&delivery->holders, 0, e);
	if (r < 0)
		return r;
	delivery->is_finishing = true;
	r = delivery_run(delivery, &delivery->postponed, e);
	return r < 0 ? r : holders_await(&delivery->holders, 0, e);
}

void delivery_advise(const struct delivery *delivery, char *out, size_t cap)
{
	if (delivery->has_lacked_room)
		snprintf(out, cap,
			 "the disk of this peer's Kubo is too full: free space there, or use a "
			 "larger peer, and repeat the command");
	else if (delivery->supply.has_wrong_block)
		snprintf(out, cap,
			 "Kubo keeps damaged blocks that pinfs cannot replace: repeat the command "
			 "after `ipfs repo verify --drop`, which " KUBO_DAMAGE_HARM);
	else if (delivery->holders.reason[0] && !delivery->supply.parcel.has_dropped)
		snprintf(out, cap, "repeat the command when a holder can take the content (%.220s)",
			 delivery->holders.reason);
}
