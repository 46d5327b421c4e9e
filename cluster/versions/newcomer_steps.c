#include "cluster/versions/newcomer_steps.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/state_file.h"
#include "cluster/members/members.h"
#include "cluster/members/newcomer.h"
#include "cluster/members/newcomer_rule.h"
#include "cluster/members/seen.h"
#include "cluster/safety/complete.h"
#include "cluster/versions/own_names.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/timer.h"

#define LOG_AREA "members"
#include "util/log.h"

#define STATE_FILE "membership"
#define STATE_BYTES_MAX (64u << 20) /* It lists the renamed folders. */
#define SECRET_MARK_LEN 16

/* After a connection or a step of joining, the next steps do not wait for the tick. */
#define POLL_MS 50
#define POLLING_MS 5000
/* Within this time, the ping of a connected peer arrives, and running peers with known addresses
 * are connected. */
#define MEETING_MS timer_ms("join_meeting", 3000)
/* If nothing arrives from connected members for this time, joining continues with what is here. */
#define STALLED_MS timer_ms("join_stalled", 30000)
/* A peer that is found within this time after the first start with a secret had it before. */
#define FOUND_AT_ONCE_S 10

struct newcomer_steps {
	struct newcomer_claim *claim; /* It belongs to members/newcomer.c. */
	atomic_bool pauses_files;
	char secret_mark[SECRET_MARK_LEN + 1]; /* It identifies the cluster of the state. */
	struct own_names *names;
	uv_timer_t *poll; /* NULL: the peer is offline, or is closing. */

	/* These are times of the loop. */
	uint64_t poll_until_ms;
	uint64_t met_ms;      /* Peers have been connected since then; 0: none is. */
	uint64_t progress_ms; /* Joining has made progress at that time, or has ended. */

	uint64_t revision; /* The pinset had this one at @progress_ms. */
	bool is_fitting;   /* The pins of the cluster have arrived. */
};

/* ---- the state ---- */

static void mark_secret(const struct cluster_config *config, char ret[SECRET_MARK_LEN + 1])
{
	static const char purpose[] = "pinfs membership";
	uint8_t mac[HASH_HMAC_MAX];

	hash_hmac(256, config->secret, config->has_secret ? sizeof(config->secret) : 0, purpose,
		  sizeof(purpose), mac);
	for (size_t i = 0; i < SECRET_MARK_LEN / 2; i++)
		snprintf(ret + 2 * i, 3, "%02x", mac[i]);
}

static int save(void *arg)
{
	const struct cluster *c = arg;
	const struct newcomer_steps *x = c->newcomer_steps;
	json_t *doc = json_pack("{ss}", "cluster", x->secret_mark);
	struct err e = { 0 };
	int r = doc ? newcomer_claim_write(x->claim, doc) : -ENOMEM;

	if (r == 0)
		r = own_names_write(x->names, doc);
	r = state_file_write(c, STATE_FILE, r == 0 ? doc : NULL, &e);
	if (r < 0)
		log_warn("could not save whether this peer has joined a cluster: %s", e.msg);
	json_decref(doc);
	return r;
}

static void set_role(struct cluster *c)
{
	const struct newcomer_claim *claim = c->newcomer_steps->claim;

	if (claim->stage == CLAIM_JOINING)
		complete_set_role(c, COMPLETE_AS_NEWCOMER);
	else if (claim->stage == CLAIM_ALONE && !claim->has_address)
		complete_set_role(c, COMPLETE_AS_LONE);
	else
		complete_set_role(c, COMPLETE_AS_MEMBER);
}

static void enter(struct cluster *c, enum newcomer_state state)
{
	newcomer_set_state(c, state);
	c->newcomer_steps->progress_ms = uv_now(c->opt.loop);
	set_role(c);
}

/* Enters a state while the peer runs. The history is announced if it was withheld until now. */
static void advance(struct cluster *c, enum newcomer_state state)
{
	enter(c, state);
	save(c);
	newcomer_publish(c);
	if (!newcomer_withholds(c) && c->consensus->ops->announce)
		c->consensus->ops->announce(c->consensus);
}

/* ---- meeting the first member ---- */

struct meeting {
	size_t connected; /* This counts all peers, including non-members. */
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

/* The caller frees the members. In raft mode, they are only those of the peerset. */
static struct meeting find_connected(struct cluster *c)
{
	struct meeting meeting = { .members = BUF_INIT(0) };
	struct met_member *all;
	size_t kept = 0;

	members_each(c->members, note_member, &meeting);
	all = (struct met_member *)(void *)meeting.members.data;
	for (size_t i = 0; i < meeting.members.len / sizeof(*all); i++)
		if (cluster_is_participant(c, &all[i].peer))
			all[kept++] = all[i];
	meeting.members.len = kept * sizeof(*all);
	if (cluster_has_peerset(c))
		meeting.connected = kept;
	return meeting;
}

static void parse_ping(void *arg, const struct metric *ping)
{
	if (ping->value_len > 0)
		*(json_t **)arg = json_loadb(ping->value, ping->value_len, 0, NULL);
}

/* False: the member may make a claim, but its ping has not arrived. */
static bool read_claim(struct cluster *c, const struct met_member *member,
		       struct newcomer_claim *ret)
{
	json_t *ping = NULL;
	bool is_known;

	monitor_find(c->monitor, MONITOR_PING, &member->peer, parse_ping, &ping);
	is_known = ping || !member->is_pinfs;
	*ret = newcomer_claim_read(ping, &member->peer);
	json_decref(ping);
	return is_known;
}

static bool was_first(struct cluster *c, const struct peerid *other)
{
	return host_has_dialled(c->host, other) &&
	       llabs(clock_now_s() - c->newcomer_steps->claim->since_s) <= FOUND_AT_ONCE_S;
}

static void begin_joining(struct cluster *c, const struct peerid *member)
{
	log_info("this peer joins the cluster of peer %s", peerid_text(member).s);
	c->newcomer_steps->claim->joined = *member;
	advance(c, NEWCOMER_JOINING);
}

/* Invariant: the peer stays alone for at most MEETING_MS after another one has connected. A peer
 * that was given an address waits that long for a member that it is to join. */
static void meet(struct cluster *c, const struct meeting *meeting)
{
	const struct met_member *members = (const void *)meeting->members.data;
	const size_t n = meeting->members.len / sizeof(*members);
	struct newcomer_steps *x = c->newcomer_steps;
	bool waits = x->claim->has_address, is_joined = false, all_are_new = n > 0;

	for (size_t i = 0; i < n; i++) {
		struct newcomer_claim other;
		enum newcomer_verdict verdict;

		if (!read_claim(c, &members[i], &other)) {
			waits = true;
			all_are_new = false;
			continue;
		}
		verdict = newcomer_decide(x->claim, &other, was_first(c, &other.peer));
		if (verdict == VERDICT_JOINS) {
			begin_joining(c, &other.peer);
			return;
		}
		is_joined |= verdict == VERDICT_IS_JOINED;
		all_are_new &= other.stage != CLAIM_SILENT;
	}
	if (waits && !is_joined && uv_now(c->opt.loop) - x->met_ms < (uint64_t)MEETING_MS)
		return;
	if (all_are_new)
		complete_found(c);
	advance(c, NEWCOMER_MEMBER);
}

/* ---- joining ---- */

static void poll_soon(struct cluster *c);

static bool has_stalled(struct cluster *c)
{
	struct newcomer_steps *x = c->newcomer_steps;
	const uint64_t now_ms = uv_now(c->opt.loop);
	struct store_info info;

	if (store_info_read(c->opt.store, &info) == 0 && info.revision != x->revision) {
		x->revision = info.revision;
		x->progress_ms = now_ms;
	}
	if (x->progress_ms < x->met_ms)
		x->progress_ms = x->met_ms;
	return now_ms - x->progress_ms >= (uint64_t)STALLED_MS;
}

static void join(struct cluster *c, const struct meeting *meeting)
{
	const struct met_member *members = (const void *)meeting->members.data;
	struct newcomer_steps *x = c->newcomer_steps;
	struct err e = { 0 };
	int r;

	if (!x->is_fitting && meeting->members.len == 0)
		return;
	if (!x->is_fitting) {
		if (x->claim->joined.len == 0)
			begin_joining(c, &members[0].peer);
		if (!complete_has_joined(c) && !has_stalled(c))
			return;
		x->is_fitting = true;
		atomic_store(&x->pauses_files, true);
		x->progress_ms = uv_now(c->opt.loop);
	}
	r = own_names_fit(x->names, &e);
	if (r == -EINPROGRESS)
		poll_soon(c);
	if (r == -EINPROGRESS || (r < 0 && !has_stalled(c)))
		return;
	if (r < 0)
		log_warn("could not rename the folders of this peer whose names the cluster has: "
			 "%s. Both stay, and health/problems names them",
			 e.msg);
	advance(c, NEWCOMER_JOINED);
	log_info("this peer has joined the cluster");
}

static bool must_pause_files(struct cluster *c)
{
	const struct newcomer_steps *x = c->newcomer_steps;

	switch (newcomer_state(c)) {
	case NEWCOMER_JOINING:
		return x->met_ms > 0 || x->is_fitting || own_names_have_begun(x->names) ||
		       path_has(c->opt.config_folder, NEWCOMER_PINS_FILE);
	case NEWCOMER_JOINED:
		return uv_now(c->opt.loop) - x->progress_ms < (uint64_t)STALLED_MS &&
		       path_has(c->opt.config_folder, NEWCOMER_PINS_FILE);
	default:
		return false;
	}
}

void newcomer_steps_tick(struct cluster *c)
{
	struct newcomer_steps *x = c->newcomer_steps;
	struct meeting meeting;

	if (!x->poll)
		return;
	if (newcomer_withholds(c)) {
		set_role(c); /* A user may have given an address. */
		meeting = find_connected(c);
		if (meeting.connected == 0)
			x->met_ms = 0;
		else if (x->met_ms == 0)
			x->met_ms = uv_now(c->opt.loop);
		if (newcomer_state(c) == NEWCOMER_ALONE && meeting.connected > 0)
			meet(c, &meeting);
		if (newcomer_state(c) == NEWCOMER_JOINING)
			join(c, &meeting);
		buf_deinit(&meeting.members);
	}
	atomic_store(&x->pauses_files, must_pause_files(c));
}

static void on_poll(uv_timer_t *timer)
{
	struct cluster *c = timer->data;

	newcomer_steps_tick(c);
	if (uv_now(c->opt.loop) >= c->newcomer_steps->poll_until_ms ||
	    (!newcomer_withholds(c) && !newcomer_pauses_files(c)))
		uv_timer_stop(timer);
}

static void poll_soon(struct cluster *c)
{
	struct newcomer_steps *x = c->newcomer_steps;

	x->poll_until_ms = uv_now(c->opt.loop) + POLLING_MS;
	if (!uv_is_active((uv_handle_t *)x->poll))
		uv_timer_start(x->poll, on_poll, 0, POLL_MS);
}

void newcomer_note_connected(struct cluster *c)
{
	struct newcomer_steps *x = c->newcomer_steps;

	if (!x->poll || !newcomer_withholds(c))
		return;
	if (own_names_mark(x->names) && newcomer_state(c) == NEWCOMER_JOINING)
		save(c);
	poll_soon(c);
}

/* ---- for other modules ---- */

int newcomer_renamed(struct cluster *c, struct buf *out)
{
	return own_names_report(c->newcomer_steps->names, out);
}

int newcomer_fit_pin(struct cluster *c, struct pin *pin)
{
	return own_names_fit_pin(c->newcomer_steps->names, pin);
}

bool newcomer_pauses_files(struct cluster *c)
{
	return atomic_load(&c->newcomer_steps->pauses_files);
}

/* ---- start and end ---- */

static bool has_history(const struct cluster *c)
{
	struct store_info info;

	return store_info_read(c->opt.store, &info) < 0 || info.revision > 0;
}

/* Whether a peer that has not noted a member evidently had some, as under an earlier release. */
static bool had_members(struct cluster *c, bool has_state)
{
	if (c->opt.took_over || seen_had_member(c) || cluster_store_missing(c))
		return true;
	return !has_state && has_history(c) && cluster_known_others(c) > 0;
}

/* @saved is silent if there is no file. @is_same: the secret has not changed since. */
static enum newcomer_state first_state(struct cluster *c, const struct newcomer_claim *saved,
				       bool is_same)
{
	const bool is_told = path_has(c->opt.config_folder, NEWCOMER_FILE);

	if (saved->stage == CLAIM_MEMBER && is_same)
		return is_told ? NEWCOMER_JOINED : NEWCOMER_MEMBER;
	if (is_told || (saved->stage == CLAIM_JOINING && is_same))
		return NEWCOMER_JOINING;
	if (saved->stage == CLAIM_MEMBER || had_members(c, saved->stage != CLAIM_SILENT))
		return NEWCOMER_MEMBER;
	return NEWCOMER_ALONE;
}

int newcomer_start(struct cluster *c)
{
	struct newcomer_steps *x = c->newcomer_steps;
	json_t *doc = state_file_read(c, STATE_FILE, STATE_BYTES_MAX);
	const struct newcomer_claim saved = newcomer_claim_read(doc, &c->opt.self);
	const char *mark = json_string_value(json_object_get(doc, "cluster"));
	const bool is_same = mark && strcmp(mark, x->secret_mark) == 0;
	const enum newcomer_state state = first_state(c, &saved, is_same);
	int r = 0;

	if (is_same)
		*x->claim = saved;
	else if (doc || !has_history(c)) /* Otherwise an earlier release had the secret. */
		x->claim->since_s = clock_now_s();
	x->claim->has_address = cluster_known_others(c) > 0;
	if (is_same && state != NEWCOMER_MEMBER && saved.stage != CLAIM_ALONE)
		r = own_names_read(x->names, doc);
	json_decref(doc);
	x->poll = r == 0 ? malloc(sizeof(*x->poll)) : NULL;
	if (!x->poll)
		return -ENOMEM;
	uv_timer_init(c->opt.loop, x->poll);
	x->poll->data = c;
	enter(c, state);
	if (!is_same || saved.stage != x->claim->stage)
		save(c);
	atomic_store(&x->pauses_files, must_pause_files(c));
	newcomer_publish(c);
	return 0;
}

int newcomer_steps_new(struct cluster *c)
{
	struct newcomer_steps *x = c->newcomer_steps = calloc(1, sizeof(*x));

	if (!x)
		return -ENOMEM;
	x->claim = newcomer_own_claim(c);
	mark_secret(c->opt.config, x->secret_mark);
	return own_names_new(c, save, &x->names);
}

static void free_timer(uv_handle_t *timer)
{
	free(timer);
}

void newcomer_steps_abort(struct cluster *c)
{
	if (c->newcomer_steps->poll)
		uv_close((uv_handle_t *)c->newcomer_steps->poll, free_timer);
	c->newcomer_steps->poll = NULL;
}

void newcomer_steps_free(struct cluster *c)
{
	if (c->newcomer_steps)
		own_names_free(c->newcomer_steps->names);
	free(c->newcomer_steps);
}
