#include "daemon/go_take.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/crdt/merge_many.h"
#include "store/blocks.h"
#include "util/clock.h"
#include "util/quote.h"

#define LOG_AREA "daemon"
#include "util/log.h"
#include "util/program.h"

#define PROGRESS_MS 3000

struct taking {
	struct gostore from;
	struct store *to;
	struct merge_many *merge;
	uint64_t seen;     /* blocks, and pins that were read without them */
	uint64_t blocks;   /* new ones */
	uint64_t restored; /* pins without a block */
	int64_t shown_ms;
	struct err *e;
};

static void show_progress(void *arg, unsigned percent)
{
	struct taking *x = arg;
	int64_t now = clock_mono_ms();

	if (now - x->shown_ms < PROGRESS_MS)
		return;
	x->shown_ms = now;
	log_info("reading %s: %u %%", x->from.folder, percent);
}

static int take_block(void *arg, const uint8_t *block, size_t n)
{
	struct taking *x = arg;
	int r = merge_many_add(x->merge, block, n, x->e);

	x->seen++;
	x->blocks += r > 0;
	return r < 0 ? r : 0;
}

static uint64_t count_missing(struct store *s)
{
	struct store_txn *t;
	uint64_t n = 0;

	if (store_read(s, &t) < 0)
		return 0;
	wanted_count(t, &n);
	store_read_end(t);
	return n;
}

static int take_pin(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	struct taking *x = arg;
	int r = merge_many_pin(x->merge, cid, value, n, x->e);

	x->seen++;
	x->restored += r > 0;
	return r < 0 ? r : 0;
}

static int take_history(struct taking *x)
{
	struct gostore_found found;
	int r = merge_many_new(x->to, &x->merge);

	if (r < 0)
		return err_sys(x->e, r, "starting");
	r = gostore_blocks(&x->from, take_block, x, &found, x->e);
	if (r == 0)
		r = merge_many_finish(x->merge, x->e);
	/* Pins whose blocks are lost. Other peers may no longer have them. */
	if (r == 0 && (x->from.salvage || x->seen == 0)) {
		r = gostore_pins(&x->from, take_pin, x, &found, x->e);
		if (r == 0)
			r = merge_many_finish(x->merge, x->e);
	}
	merge_many_free(x->merge);
	return r;
}

static int add_to_bulk(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	return bulk_add_value(arg, cid, value, n, 0);
}

int go_take_pins(const struct gostore *from, struct bulk *b, struct err *e)
{
	struct gostore_found found;

	return gostore_pins(from, add_to_bulk, b, &found, e);
}

static int take_pinset(struct taking *x)
{
	const struct bulk_check all = { 0 };
	struct bulk_counts counts;
	struct bulk *b;
	int r = bulk_new(store_folder(x->to), &b);

	if (r < 0)
		return err_sys(x->e, r, "%s", store_folder(x->to));
	r = go_take_pins(&x->from, b, x->e);
	if (r == 0)
		r = bulk_seal(b);
	if (r == 0)
		r = bulk_load(x->to, b, &all, &counts, x->e);
	x->seen = r == 0 ? counts.pins : 0;
	bulk_free(b);
	return r;
}

/* Writer's thread. */
static int take(void *arg)
{
	struct taking *x = arg;

	return gostore_kind(x->from.folder) == GOSTORE_RAFT ? take_pinset(x) : take_history(x);
}

static void report(const struct taking *x, uint64_t before)
{
	uint64_t missing = count_missing(x->to);
	char word[QUOTE_WORD_MAX];
	struct store_info after;

	store_info_read(x->to, &after);

	if (before == 0)
		log_info("took over %llu pins from %s", (unsigned long long)after.pins,
			 x->from.folder);
	else if (x->blocks > 0)
		log_info("ipfs-cluster-service has run since: changes taken over from %s: %llu",
			 x->from.folder, (unsigned long long)x->blocks);
	if (before > 0 && x->blocks > 0 && x->blocks == x->seen)
		log_warn("the history in %s is a new one, as after \"ipfs-cluster-service state "
			 "import\": pins that were removed there remain here. To have exactly its "
			 "pins, import what this prints: %s --export %s",
			 x->from.folder, program_command(),
			 quote_shell(x->from.folder, word, sizeof(word)));
	if (missing > 0)
		log_warn("blocks that are missing in its history, and that other peers of the "
			 "cluster may have: %llu",
			 (unsigned long long)missing);
	if (x->restored > 0)
		log_warn("pins that were restored without their history, so that some may have "
			 "been removed before: %llu",
			 (unsigned long long)x->restored);
}

bool go_take_salvages(int r, bool salvage, struct err *e)
{
	if (r != -EBADMSG || !salvage)
		return false;
	log_warn("%s; reading what is left", e->msg);
	*e = (struct err){ 0 };
	return true;
}

int go_take_explain(int r, const struct gostore *from, struct err *e)
{
	const struct err why = *e;

	if (r != -EBADMSG && r != -ENOTSUP)
		return r;
	return err_set(
	    e, r,
	    "%s. %sipfs-cluster-service may be able to read it: run ipfs-cluster-service "
	    "state export -f pins.json, start pinfs with -o fresh, and copy pins.json "
	    "to state/import",
	    why.msg,
	    r == -EBADMSG && !from->salvage ? "To take over what is left, add -o salvage. " : "");
}

static int count_block(void *arg, const uint8_t *block, size_t n)
{
	++*(uint64_t *)arg;
	return 0;
}

static int count_pin(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	++*(uint64_t *)arg;
	return 0;
}

int go_take_look(const struct gostore *from, struct err *e)
{
	struct gostore_found found;
	struct err why = { 0 };
	uint64_t n = 0;
	int r = 0;

	if (gostore_kind(from->folder) != GOSTORE_RAFT)
		r = gostore_blocks(from, count_block, &n, &found, &why);
	if (r == 0 && n == 0)
		r = gostore_pins(from, count_pin, &n, &found, &why);
	if (r < 0)
		return err_set(e, go_take_explain(r, from, &why), "%s", why.msg);
	return n > 0;
}

int go_take(const struct gostore *from, struct store *s, struct err *e)
{
	struct taking x = { .from = *from, .to = s, .shown_ms = clock_mono_ms(), .e = e };
	struct store_info before;
	int r;

	store_info_read(s, &before);
	x.from.salvage = false;
	x.from.progress = show_progress;
	x.from.arg = &x;
	r = store_run(s, take, &x);
	if (go_take_salvages(r, from->salvage, e)) {
		x.from.salvage = true;
		r = store_run(s, take, &x);
	}
	if (r < 0)
		return go_take_explain(r, from, e);
	if (x.seen == 0)
		log_info("%s has no pins", from->folder);
	else
		report(&x, before.pins);
	return x.seen > 0;
}
