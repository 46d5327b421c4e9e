#include "folders/joining/newcomer_steps.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/state_file.h"
#include "cluster/members/members.h"
#include "cluster/members/newcomer.h"
#include "cluster/members/newcomer_rule.h"
#include "cluster/members/others.h"
#include "cluster/members/seen.h"
#include "cluster/safety/complete.h"
#include "folders/internal.h"
#include "folders/joining/own_names.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/timer.h"

#define LOG_AREA "members"
#include "util/log.h"

#define STATE_FILE "membership"
#define STATE_BYTES_MAX (64u << 20) /* The file lists all renamed folders. */
#define FINGERPRINT_LEN 16

/* After a new connection or a step of joining, the next steps run every POLL_MS for POLLING_MS, so
 * that they need not wait for the tick. */
#define POLL_MS 50
#define POLLING_MS 5000
/* The time that is allowed for the ping of a connected peer to arrive, and for connecting to the
 * running peers whose addresses are known. */
#define MEETING_MS timer_ms("join_meeting", 3000)
/* If no change arrives for this long while members are connected, joining continues with the pins
 * that have arrived. */
#define STALLED_MS timer_ms("join_stalled", 30000)
/* If this peer finds another one within this time after its first start with a secret, the other
 * peer is assumed to have had the secret first. */
#define FOUND_AT_ONCE_S 10

struct newcomer_steps {
	struct newcomer_claim *claim; /* owned by cluster/members/newcomer.c */
	atomic_bool pauses_files;
	char fingerprint[FINGERPRINT_LEN + 1]; /* identifies the cluster's secret */
	struct own_names *names;
	uv_timer_t *poll; /* NULL: the peer is offline, or is closing. */

	/* These three times are values of uv_now. */
	uint64_t poll_until_ms;
	uint64_t met_ms;      /* since when peers have been connected; 0 if none is */
	uint64_t progress_ms; /* when joining last made progress, or ended */

	uint64_t revision; /* the revision of the pinset at @progress_ms */
	/* The CRDT blocks merged until then. Blocks of removed pins do not change the revision. */
	uint64_t merged;
};

/* ---- the state ---- */

static void fingerprint_secret(const struct cluster_config *config, char ret[FINGERPRINT_LEN + 1])
{
	static const char purpose[] = "pinfs membership";
	uint8_t mac[HASH_HMAC_MAX];

	hash_hmac(256, config->secret, config->has_secret ? sizeof(config->secret) : 0, purpose,
		  sizeof(purpose), mac);
	for (size_t i = 0; i < FINGERPRINT_LEN / 2; i++)
		snprintf(ret + 2 * i, 3, "%02x", mac[i]);
}

static int save(const struct folders *folders)
{
	const struct newcomer_steps *steps = folders->newcomer_steps;
	json_t *doc = json_pack("{ss}", "cluster", steps->fingerprint);
	struct err e = { 0 };
	int r = doc ? newcomer_claim_write(steps->claim, doc) : -ENOMEM;

	if (r == 0)
		r = own_names_write(steps->names, doc);
	r = state_file_write(folders->cluster, STATE_FILE, r == 0 ? doc : NULL, &e);
	if (r < 0)
		log_warn("could not save whether this peer has joined a cluster: %s", e.msg);
	json_decref(doc);
	return r;
}

static void set_role(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;
	const struct newcomer_claim *claim = folders->newcomer_steps->claim;

	if (claim->stage == CLAIM_JOINING)
		complete_set_role(cluster, COMPLETE_AS_NEWCOMER);
	else if (claim->stage == CLAIM_ALONE && !claim->has_address)
		complete_set_role(cluster, COMPLETE_AS_LONE);
	else
		complete_set_role(cluster, COMPLETE_AS_MEMBER);
}

static void move(struct folders *folders, enum newcomer_event event)
{
	newcomer_move(folders->cluster, event);
	folders->newcomer_steps->progress_ms = uv_now(folders->cluster->opt.loop);
	set_role(folders);
}

/* Saves the changed claim of this peer, and sends it to the other peers. If the state no longer
 * withholds this peer's changes of the pinset, they are announced. */
static void publish_claim(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;

	save(folders);
	newcomer_publish(cluster);
	if (!newcomer_withholds(cluster) && cluster->consensus->ops->announce)
		cluster->consensus->ops->announce(cluster->consensus);
}

/* ---- meeting the first member ---- */

struct meeting {
	size_t connected; /* the number of connected peers, including non-members */
	struct buf members;
};

struct met_member {
	struct peerid peer;
	bool is_pinfs;
};

static bool note_member(void *arg, const struct member *member)
{
	struct meeting *meeting = arg;
	const struct met_member met = { member->peer, !member_runs_another(member) };

	meeting->connected += member->connected;
	if (member->connected && member->trusted)
		buf_append(&meeting->members, &met, sizeof(met));
	return true;
}

/* Returns the connected peers. The caller frees meeting.members. In raft mode, only the members of
 * the peerset count. */
static struct meeting find_connected(struct cluster *cluster)
{
	struct meeting meeting = { .members = BUF_INIT(0) };
	struct met_member *all;
	size_t kept = 0;

	members_each(cluster->members, note_member, &meeting);
	all = (struct met_member *)(void *)meeting.members.data;
	for (size_t i = 0; i < meeting.members.len / sizeof(*all); i++)
		if (cluster_is_participant(cluster, &all[i].peer))
			all[kept++] = all[i];
	meeting.members.len = kept * sizeof(*all);
	if (cluster_has_peerset(cluster))
		meeting.connected = kept;
	return meeting;
}

static void parse_ping(void *arg, const struct metric *ping)
{
	if (ping->value_len > 0)
		*(json_t **)arg = json_loadb(ping->value, ping->value_len, 0, NULL);
}

/* Reads the claim of @member from its ping. Returns false if the member may make a claim, but its
 * ping has not arrived yet. */
static bool read_claim(struct cluster *cluster, const struct met_member *member,
		       struct newcomer_claim *ret)
{
	json_t *ping = NULL;
	bool is_known;

	monitor_find(cluster->monitor, MONITOR_PING, &member->peer, parse_ping, &ping);
	is_known = ping || !member->is_pinfs;
	*ret = newcomer_claim_read(ping, &member->peer);
	json_decref(ping);
	return is_known;
}

static bool was_first(struct folders *folders, const struct peerid *other)
{
	return host_has_dialled(folders->cluster->host, other) &&
	       llabs(clock_now_s() - folders->newcomer_steps->claim->since_s) <= FOUND_AT_ONCE_S;
}

/* Records which member this peer joins. */
static void choose_member(struct folders *folders, const struct peerid *member)
{
	log_info("this peer joins the cluster of peer %s", peerid_text(member).s);
	folders->newcomer_steps->claim->joined = *member;
	folders->newcomer_steps->progress_ms = uv_now(folders->cluster->opt.loop);
	publish_claim(folders);
}

/* Decides whether this peer, which is alone, joins a connected member. The decision is made at most
 * MEETING_MS after the first connection. A peer that was given an address waits that long for a
 * member to join. */
static void meet(struct folders *folders, const struct meeting *meeting)
{
	struct cluster *cluster = folders->cluster;
	const struct met_member *members = (const void *)meeting->members.data;
	const size_t n = meeting->members.len / sizeof(*members);
	struct newcomer_steps *steps = folders->newcomer_steps;
	bool waits = steps->claim->has_address, is_joined = false, all_are_new = n > 0;

	for (size_t i = 0; i < n; i++) {
		struct newcomer_claim other;
		enum newcomer_verdict verdict;

		if (!read_claim(cluster, &members[i], &other)) {
			waits = true;
			all_are_new = false;
			continue;
		}
		verdict = newcomer_decide(steps->claim, &other, was_first(folders, &other.peer));
		if (verdict == VERDICT_JOINS) {
			move(folders, NEWCOMER_DECIDES_TO_JOIN);
			choose_member(folders, &other.peer);
			return;
		}
		is_joined |= verdict == VERDICT_IS_JOINED;
		all_are_new &= other.stage != CLAIM_SILENT;
	}
	if (waits && !is_joined && uv_now(cluster->opt.loop) - steps->met_ms < (uint64_t)MEETING_MS)
		return;
	if (all_are_new)
		complete_found(cluster);
	move(folders, NEWCOMER_DECIDES_TO_STAY);
	publish_claim(folders);
}

/* ---- joining ---- */

static void poll_soon(struct folders *folders);

static bool has_stalled(struct folders *folders)
{
	struct newcomer_steps *steps = folders->newcomer_steps;
	const uint64_t now_ms = uv_now(folders->cluster->opt.loop);
	struct consensus_sync sync;
	struct store_info info;

	if (store_info_read(folders->cluster->opt.store, &info) == 0 &&
	    info.revision != steps->revision) {
		steps->revision = info.revision;
		steps->progress_ms = now_ms;
	}
	if (cluster_sync(folders->cluster, &sync) && sync.merged != steps->merged) {
		steps->merged = sync.merged;
		steps->progress_ms = now_ms;
	}
	if (steps->progress_ms < steps->met_ms)
		steps->progress_ms = steps->met_ms;
	return now_ms - steps->progress_ms >= (uint64_t)STALLED_MS;
}

/* Ends fetching once the pinset is complete or has stalled. That needs a connected member. */
static void check_fetching(struct folders *folders, const struct meeting *meeting)
{
	const struct met_member *members = (const void *)meeting->members.data;
	struct newcomer_steps *steps = folders->newcomer_steps;

	if (meeting->members.len == 0)
		return;
	if (steps->claim->joined.len == 0)
		choose_member(folders, &members[0].peer);
	if (!complete_has_joined(folders->cluster) && !has_stalled(folders))
		return;
	move(folders, NEWCOMER_ENDS_FETCHING);
	atomic_store(&steps->pauses_files, true);
}

static void continue_renaming(struct folders *folders)
{
	struct err e = { 0 };
	const int r = own_names_fit(folders->newcomer_steps->names, &e);

	if (r == -EINPROGRESS)
		poll_soon(folders);
	if (r == -EINPROGRESS || (r < 0 && !has_stalled(folders)))
		return;
	if (r < 0)
		log_warn("could not rename the folders of this peer whose names the cluster has: "
			 "%s. Both stay, and health/problems names them",
			 e.msg);
	move(folders, NEWCOMER_ENDS_RENAMING);
	publish_claim(folders);
	log_info("this peer has joined the cluster");
}

static bool must_pause_files(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;
	const struct newcomer_steps *steps = folders->newcomer_steps;

	switch (newcomer_state(cluster)) {
	case NEWCOMER_FETCHING:
	case NEWCOMER_RENAMING:
		return true;
	case NEWCOMER_WAITING:
		return own_names_have_begun(steps->names) ||
		       !path_lacks(cluster->opt.config_folder, NEWCOMER_PINS_FILE);
	case NEWCOMER_JOINED:
		return uv_now(cluster->opt.loop) - steps->progress_ms < (uint64_t)STALLED_MS &&
		       !path_lacks(cluster->opt.config_folder, NEWCOMER_PINS_FILE);
	default:
		return false;
	}
}

/* Makes all transitions that are due. One call can lead from ALONE or WAITING to JOINED. */
static void take_steps(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;
	struct newcomer_steps *steps = folders->newcomer_steps;
	struct meeting meeting = find_connected(cluster);
	const bool is_connected = meeting.connected > 0;

	if (!is_connected)
		steps->met_ms = 0;
	else if (steps->met_ms == 0)
		steps->met_ms = uv_now(cluster->opt.loop);
	if (newcomer_state(cluster) == NEWCOMER_ALONE && is_connected)
		meet(folders, &meeting);
	if (newcomer_state(cluster) == NEWCOMER_WAITING && is_connected)
		move(folders, NEWCOMER_CONNECTS);
	if (newcomer_state(cluster) == NEWCOMER_FETCHING && !is_connected)
		move(folders, NEWCOMER_DISCONNECTS);
	if (newcomer_state(cluster) == NEWCOMER_FETCHING)
		check_fetching(folders, &meeting);
	if (newcomer_state(cluster) == NEWCOMER_RENAMING)
		continue_renaming(folders);
	buf_deinit(&meeting.members);
}

void newcomer_steps_tick(struct folders *folders)
{
	struct newcomer_steps *steps = folders->newcomer_steps;

	if (!steps->poll)
		return;
	if (newcomer_withholds(folders->cluster)) {
		set_role(folders); /* A user may have given an address. */
		take_steps(folders);
	}
	atomic_store(&steps->pauses_files, must_pause_files(folders));
}

static void on_poll(uv_timer_t *timer)
{
	struct folders *folders = timer->data;

	newcomer_steps_tick(folders);
	if (uv_now(folders->cluster->opt.loop) >= folders->newcomer_steps->poll_until_ms ||
	    (!newcomer_withholds(folders->cluster) && !newcomer_pauses_files(folders)))
		uv_timer_stop(timer);
}

static void poll_soon(struct folders *folders)
{
	struct newcomer_steps *steps = folders->newcomer_steps;

	steps->poll_until_ms = uv_now(folders->cluster->opt.loop) + POLLING_MS;
	if (!uv_is_active((uv_handle_t *)steps->poll))
		uv_timer_start(steps->poll, on_poll, 0, POLL_MS);
}

void newcomer_note_connected(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;
	struct newcomer_steps *steps = folders->newcomer_steps;

	if (!steps->poll || !newcomer_withholds(cluster))
		return;
	if (own_names_record_limits(steps->names) && newcomer_is_joining(newcomer_state(cluster)))
		save(folders);
	poll_soon(folders);
}

/* ---- for other modules ---- */

int newcomer_renamed(struct folders *folders, struct buf *out)
{
	return own_names_report(folders->newcomer_steps->names, out);
}

int newcomer_fit_pin(struct folders *folders, struct pin *pin)
{
	return own_names_fit_pin(folders->newcomer_steps->names, pin);
}

bool newcomer_pauses_files(struct folders *folders)
{
	return atomic_load(&folders->newcomer_steps->pauses_files);
}

/* ---- start and end ---- */

static bool has_history(const struct cluster *cluster)
{
	struct store_info info;

	return store_info_read(cluster->opt.store, &info) < 0 || info.revision > 0;
}

/* Returns whether this peer has evidently had other members, although its saved state does not say
 * so. A data folder of an early release has no saved state. */
static bool had_members(struct cluster *cluster, bool has_state)
{
	if (cluster->opt.took_over || seen_had_member(cluster) || cluster_store_missing(cluster))
		return true;
	return !has_state && has_history(cluster) && cluster_known_others(cluster) > 0;
}

/* Decides in which state the peer starts. The stage of @saved is CLAIM_SILENT if no state was
 * saved. @is_same says that the secret has not changed since the state was saved, and @is_told that
 * NEWCOMER_FILE exists. */
static enum newcomer_event start_event(struct cluster *cluster, const struct newcomer_claim *saved,
				       bool is_same, bool is_told)
{
	if (saved->stage == CLAIM_MEMBER && is_same)
		return is_told ? NEWCOMER_STARTS_JOINED : NEWCOMER_STARTS_AS_MEMBER;
	if (is_told || (saved->stage == CLAIM_JOINING && is_same))
		return NEWCOMER_STARTS_JOINING;
	if (saved->stage == CLAIM_MEMBER || had_members(cluster, saved->stage != CLAIM_SILENT))
		return NEWCOMER_STARTS_AS_MEMBER;
	return NEWCOMER_STARTS_ALONE;
}

/* Starts with the saved state @doc, which may be NULL. */
static int start_from(struct folders *folders, const json_t *doc, bool is_told)
{
	struct cluster *cluster = folders->cluster;
	struct newcomer_steps *steps = folders->newcomer_steps;
	const struct newcomer_claim saved = newcomer_claim_read(doc, &cluster->opt.self);
	const char *fingerprint = json_string_value(json_object_get(doc, "cluster"));
	const bool is_same = fingerprint && strcmp(fingerprint, steps->fingerprint) == 0;
	const enum newcomer_event event = start_event(cluster, &saved, is_same, is_told);
	int r = 0;

	if (is_same)
		*steps->claim = saved;
	else if (doc || !has_history(cluster)) /* Otherwise the folder predates claims. */
		steps->claim->since_s = clock_now_s();
	steps->claim->has_address = cluster_known_others(cluster) > 0;
	if (is_same && event != NEWCOMER_STARTS_AS_MEMBER && saved.stage != CLAIM_ALONE)
		r = own_names_read(steps->names, doc);
	steps->poll = r == 0 ? malloc(sizeof(*steps->poll)) : NULL;
	if (!steps->poll)
		return -ENOMEM;
	uv_timer_init(cluster->opt.loop, steps->poll);
	steps->poll->data = folders;
	move(folders, event);
	if (!is_same || saved.stage != steps->claim->stage)
		save(folders);
	atomic_store(&steps->pauses_files, must_pause_files(folders));
	newcomer_publish(cluster);
	return 0;
}

int newcomer_start(struct folders *folders)
{
	static const struct state_format format = { STATE_FILE, STATE_BYTES_MAX, JSON_OBJECT };
	const int is_told = path_find(folders->cluster->opt.config_folder, NEWCOMER_FILE);
	json_t *doc;
	int r = is_told < 0
		    ? is_told
		    : state_file_read(state_file_data_folder(folders->cluster), &format, &doc);

	if (r < 0)
		return r;
	r = start_from(folders, doc, is_told);
	json_decref(doc);
	return r;
}

int newcomer_steps_new(struct folders *folders)
{
	struct newcomer_steps *steps = folders->newcomer_steps = calloc(1, sizeof(*steps));

	if (!steps)
		return -ENOMEM;
	steps->claim = newcomer_own_claim(folders->cluster);
	fingerprint_secret(folders->cluster->opt.config, steps->fingerprint);
	return own_names_new(folders, save, &steps->names);
}

static void free_timer(uv_handle_t *timer)
{
	free(timer);
}

void newcomer_steps_abort(struct folders *folders)
{
	if (folders->newcomer_steps->poll)
		uv_close((uv_handle_t *)folders->newcomer_steps->poll, free_timer);
	folders->newcomer_steps->poll = NULL;
}

void newcomer_steps_free(struct folders *folders)
{
	if (folders->newcomer_steps)
		own_names_free(folders->newcomer_steps->names);
	free(folders->newcomer_steps);
}
