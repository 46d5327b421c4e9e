/*
 * The steps of a hearing, which stand here in reverse order: collect the holes, ask the members
 * page by page, decide, store the verdicts, and count the other copies. Threads of libuv's pool
 * collect and decide, because many versions can each list many holes.
 */
#include "cluster/damage/verdicts.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/damage/bulletins.h"
#include "cluster/damage/verdict_rules.h"
#include "cluster/members/confirm.h"
#include "cluster/members/links.h"
#include "cluster/members/seen.h"
#include "cluster/members/supply.h"
#include "store/holes.h"
#include "tracker/tracker.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/pace.h"

#define LOG_AREA "cluster"
#include "util/log.h"

/* Even a slow Kubo can look for this many blocks within OWN_SUPPLY_MS. */
#define PAGE_BLOCKS 64
#define PAUSE_MIN_MS 2000
#define PAUSE_MAX_MS (60 * 60 * 1000)

/* These constants limit the load. Each hearing is followed by a pause, which grows with the
 * blocks that it has asked about, and with the holes that it has read. */
#define REST_MIN_MS 500
#define REST_PER_BLOCK_MS 2
#define LISTED_PER_REST_MS 50
/* Accepted holes delay no work, so hearings skip them for this time per missing block. */
#define ACCEPTED_REST_MS 20

/* A pause that doubles. It is over if the struct is zeroed. */
struct backoff {
	int64_t until_ms, length_ms;
};

/* Times are monotonic. */
struct verdicts {
	struct cluster *cluster;
	bool is_idle; /* The store has no partial copy. */
	bool is_running;
	bool has_cause; /* Something has changed since the last hearing began. */
	bool has_news;  /* This peer's own holes have changed since then. */
	struct backoff pause, retry;
	int64_t rest_until_ms, accepted_rest_until_ms;
	int64_t deadline_ms;   /* A hearing is due then despite the pause, unless this is 0. */
	uint64_t members_hash; /* see hash_members */

	struct buf witnesses;          /* struct witness */
	struct cid_set known, offered; /* the holes of the last hearing, and the offered ones */
	int64_t unsent_since_ms;       /* No hole has been added or has arrived since then. */
	struct buf summaries;          /* struct copy_summary; cluster.lock protects it. */
	struct bulletins bulletins;

	/* The further fields belong to the running hearing. */
	struct hearing hearing;
	/* The hearing ends by telling the members to ask this peer again. News from a member does
	 * not set this flag, or the hearings would cause each other without end. */
	bool sends_news;
	int status;
	struct buf peers;          /* struct peerid: the members that are still asked */
	struct cid_run page, rest; /* the CIDs of the running step, and of the further ones */
	uv_work_t work;
	struct tracker_batch batch;
	struct confirms counts;
};

static void backoff_extend(struct backoff *backoff)
{
	backoff->length_ms = backoff->length_ms > 0 ? 2 * backoff->length_ms : PAUSE_MIN_MS;
	if (backoff->length_ms > PAUSE_MAX_MS)
		backoff->length_ms = PAUSE_MAX_MS;
	backoff->until_ms = clock_mono_ms() + backoff->length_ms;
}

static void set_deadline(struct verdicts *verdicts, int64_t time_ms)
{
	if (verdicts->deadline_ms == 0 || time_ms < verdicts->deadline_ms)
		verdicts->deadline_ms = time_ms;
}

bool verdicts_describe(struct cluster *cluster, const struct cid *copy, struct verdict_summary *ret)
{
	const struct verdict_summary *found;

	pthread_mutex_lock(&cluster->lock);
	found = summary_find(&cluster->verdicts->summaries, copy);
	*ret = found ? *found : (struct verdict_summary){ .n_awaited = 0 };
	pthread_mutex_unlock(&cluster->lock);
	return found != NULL;
}

/* ---- the witnesses ---- */

/* Returns NULL after the last witness. */
static struct witness *witness_at(const struct verdicts *verdicts, size_t i)
{
	struct witness *all = (void *)verdicts->witnesses.data;

	return i < verdicts->witnesses.len / sizeof(*all) ? &all[i] : NULL;
}

static void forget_denials(struct verdicts *verdicts)
{
	struct witness *witness;

	for (size_t i = 0; (witness = witness_at(verdicts, i)); i++)
		cid_set_deinit(&witness->denied);
}

static int add_witnesses(struct verdicts *verdicts, const struct buf *list)
{
	const struct peerid *peers = (const void *)list->data;
	int r = 0;

	for (size_t i = 0; r == 0 && i < list->len / sizeof(*peers); i++) {
		const struct witness witness = { .peer = peers[i] };

		if (!witness_find(&verdicts->witnesses, &peers[i]))
			r = buf_append(&verdicts->witnesses, &witness, sizeof(witness));
	}
	return r;
}

static bool has_peer(const struct buf *list, const struct peerid *peer)
{
	return peerid_is_among((const void *)list->data, list->len / sizeof(*peer), peer);
}

/* Decides which members the hearing asks, and which members the holes wait for. */
static int update_witnesses(struct verdicts *verdicts)
{
	const struct buf *expected = &verdicts->hearing.expected;
	struct cluster *cluster = verdicts->cluster;
	struct peerid peerset[CONSENSUS_PEERS_MAX];
	struct buf awaited = BUF_INIT(0);
	struct witness *witness;
	int r = supply_list_connected(cluster, &verdicts->peers);

	if (r == 0)
		r = add_witnesses(verdicts, &verdicts->peers);
	if (r < 0)
		return r;
	seen_expect(cluster, peerset, cluster_peerset(cluster, peerset, ARRAY_LEN(peerset)));
	seen_expect(cluster, (const void *)expected->data, expected->len / sizeof(struct peerid));
	seen_save(cluster);
	r = seen_list_awaited(cluster, &awaited);
	if (r == 0)
		r = add_witnesses(verdicts, &awaited);
	for (size_t i = 0; (witness = witness_at(verdicts, i)); i++)
		witness->is_awaited = has_peer(&awaited, &witness->peer) ||
				      (has_peer(&verdicts->peers, &witness->peer) &&
				       !seen_is_removed(cluster, &witness->peer));
	buf_deinit(&awaited);
	return r;
}

/* Returns a number that changes when a member is no longer awaited, and when a member, its Kubo or
 * this peer's Kubo comes or goes. */
static uint64_t hash_members(struct cluster *cluster, bool has_kubo)
{
	struct buf list = BUF_INIT(0);
	const struct peerid *peers;
	uint64_t hash = has_kubo;

	seen_list_awaited(cluster, &list);
	supply_list_connected(cluster, &list);
	peers = (const void *)list.data;
	for (size_t i = 0; i < list.len / sizeof(*peers); i++)
		hash += hash_short(peers[i].bytes, peers[i].len) *
			(links_is_kubo_connected(cluster, &peers[i]) ? 3 : 1);
	buf_deinit(&list);
	return hash;
}

static void watch_members(struct verdicts *verdicts)
{
	struct cluster *cluster = verdicts->cluster;
	struct tracker_kubo kubo;
	struct witness *witness;
	uint64_t hash;

	tracker_kubo(cluster->tracker, &kubo);
	hash = hash_members(cluster, kubo.up);
	if (hash == verdicts->members_hash)
		return;
	verdicts->members_hash = hash;
	verdicts->has_cause = true;
	verdicts->retry = (struct backoff){ 0 };
	for (size_t i = 0; (witness = witness_at(verdicts, i)); i++)
		if (!kubo.up || !links_is_kubo_connected(cluster, &witness->peer))
			witness->linked_ms = 0;
}

/* An opaque member denies the holes by sending none for pin_timeout, while its Kubo is connected.
 */
static bool denies_by_silence(struct verdicts *verdicts, struct witness *witness)
{
	struct cluster *cluster = verdicts->cluster;
	int64_t until_ms;

	if (!links_is_kubo_connected(cluster, &witness->peer))
		return false;
	if (witness->linked_ms == 0) {
		witness->linked_ms = clock_mono_ms();
		tracker_retry_holes(cluster->tracker);
	}
	until_ms = witness->linked_ms > verdicts->unsent_since_ms ? witness->linked_ms
								  : verdicts->unsent_since_ms;
	until_ms += cluster->opt.kubo_config->pin_timeout_ms;
	if (clock_mono_ms() >= until_ms)
		return true;
	set_deadline(verdicts, until_ms);
	return false;
}

/* ---- a hearing ---- */

static void move_set(struct cid_set *to, struct cid_set *from)
{
	cid_set_deinit(to);
	*to = *from;
	cid_set_init(from);
}

static void publish_results(struct verdicts *verdicts)
{
	struct hearing *hearing = &verdicts->hearing;
	struct cluster *cluster = verdicts->cluster;
	const struct buf old = verdicts->summaries;
	const uint64_t digest = bulletins_write(&verdicts->bulletins, hearing);
	const struct rpc_holes_request news = { .has_news = verdicts->sends_news,
						.bulletin_digest = digest };
	const struct witness *witness;

	pthread_mutex_lock(&cluster->lock);
	verdicts->summaries = hearing->summaries;
	pthread_mutex_unlock(&cluster->lock);
	hearing->summaries = old;
	move_set(&verdicts->known, &hearing->holes);
	for (size_t i = 0; (witness = witness_at(verdicts, i)); i++)
		if (witness->has_method && (news.has_news || digest != 0))
			supply_send_news(cluster, &witness->peer, &news);
	verdicts->sends_news = false;
}

static void end_hearing(struct verdicts *verdicts, int status)
{
	struct hearing *hearing = &verdicts->hearing;
	const int64_t now_ms = clock_mono_ms(), n_denied = (int64_t)hearing->missing.n;

	if (status == 0)
		publish_results(verdicts);
	else if (!verdicts->cluster->closing)
		log_warn("could not find out who has the missing blocks: %s; retrying",
			 strerror(-status));
	move_set(&verdicts->offered, &hearing->offered);
	backoff_extend(&verdicts->pause);
	verdicts->rest_until_ms = now_ms + REST_MIN_MS + n_denied * REST_PER_BLOCK_MS +
				  (int64_t)hearing->n_listed / LISTED_PER_REST_MS;
	if (hearing->skips_accepted)
		set_deadline(verdicts, verdicts->accepted_rest_until_ms);
	else
		verdicts->accepted_rest_until_ms = now_ms + n_denied * ACCEPTED_REST_MS;
	hearing_deinit(hearing);
	buf_deinit(&verdicts->peers);
	verdicts->is_running = false;
	work_end(verdicts->cluster);
}

/* Takes the counts of the last group of copies, and asks about the next one. */
static void count_copies(void *arg)
{
	struct verdicts *verdicts = arg;
	struct confirms *counts = &verdicts->counts;
	struct cid cid;

	do {
		for (size_t i = 0; i < counts->n; i++) {
			struct verdict_summary *summary =
			    summary_find(&verdicts->hearing.summaries, &counts->v[i].cid);

			assert(summary);
			summary->n_whole = (unsigned)counts->v[i].pinned;
			summary->n_usable = (unsigned)counts->v[i].usable;
		}
		confirms_clear(counts);
		if (verdicts->rest.len == 0 || verdicts->peers.len == 0 ||
		    verdicts->cluster->closing) {
			end_hearing(verdicts, 0);
			return;
		}
		while (counts->n < CONFIRMS_MAX / 2 && cid_run_next(&verdicts->rest, &cid))
			confirms_add(counts, &cid, (const void *)verdicts->peers.data,
				     verdicts->peers.len / sizeof(struct peerid), 1);
	} while (!confirms_ask(counts, verdicts->cluster, count_copies, verdicts));
}

static void call_hook(const struct cluster *cluster)
{
	if (cluster->hooks.holes_changed && !cluster->closing)
		cluster->hooks.holes_changed(cluster->hooks.arg);
}

static int store_verdicts(struct store_txn *txn, struct tracker_batch *batch)
{
	return hearing_store(&container_of(batch, struct verdicts, batch)->hearing, txn);
}

static void on_stored(struct tracker_batch *batch, int status)
{
	struct verdicts *verdicts = container_of(batch, struct verdicts, batch);

	if (verdicts->hearing.changed.len > 0 || verdicts->hearing.usable.len > 0)
		call_hook(verdicts->cluster);
	verdicts->rest = cid_run_of(&verdicts->hearing.counted);
	if (status < 0)
		end_hearing(verdicts, status);
	else
		count_copies(verdicts);
}

static void decide(uv_work_t *work)
{
	struct verdicts *verdicts = container_of(work, struct verdicts, work);
	struct store_txn *txn;

	verdicts->status = store_read(verdicts->cluster->opt.store, &txn);
	if (verdicts->status < 0)
		return;
	verdicts->status = hearing_decide(&verdicts->hearing, txn, &verdicts->witnesses);
	store_read_end(txn);
}

static void on_decided(uv_work_t *work, int status)
{
	struct verdicts *verdicts = container_of(work, struct verdicts, work);
	const struct hearing *hearing = &verdicts->hearing;

	if (verdicts->status < 0 || (hearing->changed.len == 0 && hearing->usable.len == 0)) {
		on_stored(&verdicts->batch, verdicts->status);
		return;
	}
	verdicts->sends_news = true;
	pace_note_work(verdicts->cluster->opt.pace);
	tracker_submit(verdicts->cluster->tracker, &verdicts->batch);
}

/* @witness is NULL for this peer's own answer. */
static int take_answer(struct verdicts *verdicts, const struct supplier *supplier,
		       struct witness *witness)
{
	const bool denies_all =
	    witness && supplier->kind == SUPPLIER_OPAQUE && denies_by_silence(verdicts, witness);
	struct hearing *hearing = &verdicts->hearing;
	struct cid_run page = verdicts->page;
	struct cid block;
	int r = 0;

	for (size_t i = 0; r >= 0 && cid_run_next(&page, &block); i++) {
		const uint8_t supply = denies_all ? SUPPLY_MISSING : supplier->supplies[i];

		if (supply == SUPPLY_PRESENT && !cid_set_has(&verdicts->offered, &block)) {
			verdicts->retry = (struct backoff){ 0 };
			verdicts->unsent_since_ms = clock_mono_ms();
		}
		if (supply == SUPPLY_PRESENT)
			r = cid_set_add(&hearing->offered, &block);
		else if (supply_denies(supply))
			r = cid_set_add(witness ? &witness->denied : &hearing->missing, &block);
		if (r >= 0 && supply == SUPPLY_ACCEPTED)
			r = cid_set_add(&hearing->accepted, &block);
	}
	return r < 0 ? r : 0;
}

static void ask_next_page(struct verdicts *verdicts, int status);

/* A member that has failed is left out of the rest of the hearing, so it costs one timeout. */
static void on_page_answered(void *arg, const struct supplier *suppliers, size_t n)
{
	struct verdicts *verdicts = arg;
	int r = take_answer(verdicts, &suppliers[0], NULL);

	buf_reset(&verdicts->peers);
	for (size_t i = 1; r == 0 && i < n; i++) {
		struct witness *witness = witness_find(&verdicts->witnesses, &suppliers[i].peer);

		if (suppliers[i].kind == SUPPLIER_UNREACHABLE)
			continue;
		witness->has_method = suppliers[i].kind == SUPPLIER_ANSWERED;
		r = take_answer(verdicts, &suppliers[i], witness);
		if (r == 0)
			r = buf_append(&verdicts->peers, &witness->peer, sizeof(witness->peer));
	}
	if (verdicts->hearing.offered.n > 0 && clock_mono_ms() >= verdicts->retry.until_ms) {
		backoff_extend(&verdicts->retry);
		tracker_retry_holes(verdicts->cluster->tracker);
	}
	ask_next_page(verdicts, r);
}

/* @status is the result of the previous step. */
static void ask_next_page(struct verdicts *verdicts, int status)
{
	struct cluster *cluster = verdicts->cluster;
	int r = cluster->closing ? -ECANCELED : status;
	struct cid block;

	verdicts->page = (struct cid_run){ .data = verdicts->rest.data };
	for (size_t i = 0; i < PAGE_BLOCKS && cid_run_next(&verdicts->rest, &block); i++)
		verdicts->page.len += block.len;
	if (r == 0 && verdicts->page.len > 0)
		r = supply_ask(cluster, &verdicts->peers, verdicts->page, on_page_answered,
			       verdicts);
	else if (r == 0)
		r = uv_queue_work(cluster->opt.loop, &verdicts->work, decide, on_decided);
	if (r < 0)
		end_hearing(verdicts, r);
}

static void collect(uv_work_t *work)
{
	struct verdicts *verdicts = container_of(work, struct verdicts, work);
	struct store_txn *txn;

	verdicts->status = store_read(verdicts->cluster->opt.store, &txn);
	if (verdicts->status < 0)
		return;
	verdicts->status = hearing_collect(&verdicts->hearing, txn, &verdicts->known);
	store_read_end(txn);
}

static void on_collected(uv_work_t *work, int status)
{
	struct verdicts *verdicts = container_of(work, struct verdicts, work);
	const struct hearing *hearing = &verdicts->hearing;

	/* A block that has reappeared may have reached the members that had denied it. */
	if (verdicts->offered.n > 0 || hearing->n_known < verdicts->known.n)
		forget_denials(verdicts);
	if (hearing->n_known < hearing->holes.n)
		verdicts->unsent_since_ms = clock_mono_ms();
	verdicts->rest = cid_run_of(&hearing->blocks);
	ask_next_page(verdicts,
		      verdicts->status < 0 ? verdicts->status : update_witnesses(verdicts));
}

static void begin_hearing(struct verdicts *verdicts)
{
	struct cluster *cluster = verdicts->cluster;
	int r;

	if (verdicts->has_cause)
		verdicts->pause = (struct backoff){ 0 };
	verdicts->sends_news |= verdicts->has_news;
	verdicts->has_cause = verdicts->has_news = false;
	verdicts->deadline_ms = 0;
	verdicts->is_running = true;
	verdicts->hearing.tracker = cluster->tracker;
	verdicts->hearing.self = cluster->opt.self;
	verdicts->hearing.skips_accepted = clock_mono_ms() < verdicts->accepted_rest_until_ms;
	work_begin(cluster);
	r = uv_queue_work(cluster->opt.loop, &verdicts->work, collect, on_collected);
	if (r < 0)
		end_hearing(verdicts, r);
}

/* ---- when a hearing begins ---- */

static bool lacks_partial_copies(struct store *store)
{
	struct store_txn *txn;
	bool may_exist;

	if (store_read(store, &txn) < 0)
		return false;
	may_exist = holes_may_exist(txn);
	store_read_end(txn);
	return !may_exist;
}

void verdicts_tick(struct cluster *cluster)
{
	struct verdicts *verdicts = cluster->verdicts;
	int64_t now_ms;

	bulletins_tick(&verdicts->bulletins);
	if (verdicts->is_idle || verdicts->is_running || !cluster->tracker || !cluster->members ||
	    cluster->closing || cluster->opt.read_only)
		return;
	/* After the last hole, one more hearing tells the members. */
	verdicts->is_idle = verdicts->known.n == 0 && lacks_partial_copies(cluster->opt.store);
	if (verdicts->is_idle) {
		bulletins_write(&verdicts->bulletins, NULL);
		forget_denials(verdicts);
		buf_deinit(&verdicts->witnesses);
		return;
	}
	watch_members(verdicts);
	now_ms = clock_mono_ms();
	if (verdicts->has_cause)
		pace_note_work(cluster->opt.pace);
	if (now_ms >= verdicts->rest_until_ms &&
	    (verdicts->has_cause || now_ms >= verdicts->pause.until_ms ||
	     (verdicts->deadline_ms != 0 && now_ms >= verdicts->deadline_ms)))
		begin_hearing(verdicts);
}

void verdicts_note_news(struct cluster *cluster)
{
	cluster->verdicts->has_cause = true;
	if (!cluster->verdicts->is_idle)
		pace_note_work(cluster->opt.pace);
}

void verdicts_note_holes(struct cluster *cluster)
{
	cluster->verdicts->is_idle = false;
	cluster->verdicts->has_news = true;
	verdicts_note_news(cluster);
	call_hook(cluster);
}

struct bulletins *verdicts_bulletins(struct cluster *cluster)
{
	return &cluster->verdicts->bulletins;
}

int verdicts_new(struct cluster *cluster)
{
	struct verdicts *verdicts = calloc(1, sizeof(*verdicts));

	if (!verdicts)
		return -ENOMEM;
	verdicts->cluster = verdicts->bulletins.cluster = cluster;
	verdicts->batch.fn = store_verdicts;
	verdicts->batch.done = on_stored;
	verdicts->counts.asks_unresponsive = true;
	cluster->verdicts = verdicts;
	return 0;
}

void verdicts_free(struct cluster *cluster)
{
	struct verdicts *verdicts = cluster->verdicts;

	if (!verdicts)
		return;
	forget_denials(verdicts);
	buf_deinit(&verdicts->witnesses);
	buf_deinit(&verdicts->summaries);
	cid_set_deinit(&verdicts->known);
	cid_set_deinit(&verdicts->offered);
	bulletins_deinit(&verdicts->bulletins);
	free(verdicts);
}
