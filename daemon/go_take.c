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
	struct taking *taking = arg;
	int64_t now = clock_mono_ms();

	if (now - taking->shown_ms < PROGRESS_MS)
		return;
	taking->shown_ms = now;
	log_info("reading %s: %u %%", taking->from.folder, percent);
}

static int take_block(void *arg, const uint8_t *block, size_t n)
{
	struct taking *taking = arg;
	int r = merge_many_add(taking->merge, block, n, taking->e);

	taking->seen++;
	taking->blocks += r > 0;
	return r < 0 ? r : 0;
}

static uint64_t count_missing(struct store *store)
{
	struct store_txn *txn;
	uint64_t n = 0;

	if (store_read(store, &txn) < 0)
		return 0;
	wanted_count(txn, &n);
	store_read_end(txn);
	return n;
}

static int take_pin(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	struct taking *taking = arg;
	int r = merge_many_pin(taking->merge, cid, value, n, taking->e);

	taking->seen++;
	taking->restored += r > 0;
	return r < 0 ? r : 0;
}

static int take_history(struct taking *taking)
{
	struct gostore_found found;
	int r = merge_many_new(taking->to, &taking->merge);

	if (r < 0)
		return err_sys(taking->e, r, "starting");
	r = gostore_blocks(&taking->from, take_block, taking, &found, taking->e);
	if (r == 0)
		r = merge_many_finish(taking->merge, taking->e);
	/* Pins whose blocks are lost. Other peers may no longer have them. */
	if (r == 0 && (taking->from.salvage || taking->seen == 0)) {
		r = gostore_pins(&taking->from, take_pin, taking, &found, taking->e);
		if (r == 0)
			r = merge_many_finish(taking->merge, taking->e);
	}
	merge_many_free(taking->merge);
	return r;
}

static int add_to_bulk(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	return bulk_add_value(arg, cid, value, n, 0);
}

int go_take_pins(const struct gostore *from, struct bulk *bulk, struct err *e)
{
	struct gostore_found found;

	return gostore_pins(from, add_to_bulk, bulk, &found, e);
}

static int take_pinset(struct taking *taking)
{
	const struct bulk_check all = { 0 };
	struct bulk_counts counts;
	struct bulk *bulk;
	int r = bulk_new(store_folder(taking->to), &bulk);

	if (r < 0)
		return err_sys(taking->e, r, "%s", store_folder(taking->to));
	r = go_take_pins(&taking->from, bulk, taking->e);
	if (r == 0)
		r = bulk_seal(bulk);
	if (r == 0)
		r = bulk_load(taking->to, bulk, &all, &counts, taking->e);
	taking->seen = r == 0 ? counts.pins : 0;
	bulk_free(bulk);
	return r;
}

/* Writer's thread. */
static int take(void *arg)
{
	struct taking *taking = arg;
	const int is_raft = gostore_is_raft(taking->from.folder);

	if (is_raft < 0)
		return err_sys(taking->e, is_raft, "%s", taking->from.folder);
	return is_raft ? take_pinset(taking) : take_history(taking);
}

static void report(const struct taking *taking, uint64_t before)
{
	uint64_t missing = count_missing(taking->to);
	char word[QUOTE_WORD_MAX];
	struct store_info after;

	store_info_read(taking->to, &after);

	if (before == 0)
		log_info("took over %llu pins from %s", (unsigned long long)after.pins,
			 taking->from.folder);
	else if (taking->blocks > 0)
		log_info("ipfs-cluster-service has run since: changes taken over from %s: %llu",
			 taking->from.folder, (unsigned long long)taking->blocks);
	if (before > 0 && taking->blocks > 0 && taking->blocks == taking->seen)
		log_warn("the history in %s is a new one, as after \"ipfs-cluster-service state "
			 "import\": pins that were removed there remain here. To have exactly its "
			 "pins, import what this prints: %s --export %s",
			 taking->from.folder, program_command(),
			 quote_shell(taking->from.folder, word, sizeof(word)));
	if (missing > 0)
		log_warn("blocks that are missing in its history, and that other peers of the "
			 "cluster may have: %llu",
			 (unsigned long long)missing);
	if (taking->restored > 0)
		log_warn("pins that were restored without their history, so that some may have "
			 "been removed before: %llu",
			 (unsigned long long)taking->restored);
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
	    "%s. %sipfs-cluster-service may be able to read it: run ipfs-cluster-service state "
	    "export -f pins.json, start pinfs with -o fresh, and copy pins.json to state/import, "
	    "which would set other peers back",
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

	if (gostore_is_raft(from->folder) != 1)
		r = gostore_blocks(from, count_block, &n, &found, &why);
	if (r == 0 && n == 0)
		r = gostore_pins(from, count_pin, &n, &found, &why);
	if (r < 0)
		return err_set(e, go_take_explain(r, from, &why), "%s", why.msg);
	return n > 0;
}

int go_take(const struct gostore *from, struct store *store, struct err *e)
{
	struct taking taking = { .from = *from, .to = store, .shown_ms = clock_mono_ms(), .e = e };
	struct store_info before;
	int r;

	store_info_read(store, &before);
	taking.from.salvage = false;
	taking.from.progress = show_progress;
	taking.from.arg = &taking;
	r = store_run(store, take, &taking);
	if (go_take_salvages(r, from->salvage, e)) {
		taking.from.salvage = true;
		r = store_run(store, take, &taking);
	}
	if (r < 0)
		return go_take_explain(r, from, e);
	if (taking.seen == 0)
		log_info("%s has no pins", from->folder);
	else
		report(&taking, before.pins);
	return taking.seen > 0;
}
