#include "cluster/members/privacy.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster/context/context.h"
#include "cluster/members/links.h"
#include "cluster/members/members.h"
#include "cluster/members/newcomer.h"
#include "cluster/members/privacy_rules.h"
#include "cluster/members/seen.h"
#include "ipfs/kubo_disk.h"
#include "util/clock.h"
#include "util/program.h"
#include "util/quote.h"
#include "util/timer.h"

#define LOG_AREA "privacy"
#include "util/log.h"

#define MODE_BYTES_MAX 64
#define SHORT_WAIT_MS 2000
#define LONG_WAIT_MS timer_ms("privacy_wait", 17000) /* Members send a ping every 15 s. */
/* A difference is reported after this time, in which pinfs-kubo can restart Kubo. */
#define DIFFERENT_MS 4000
/* If a key is unknown, two nodes have this time to connect. */
#define UNCONNECTED_MS timer_ms("privacy_unconnected", 10000)

/* This is a member whose Kubo may have another key. */
struct suspect {
	struct peerid peer;
	struct privacy_claim claim;
	bool connected; /* The two nodes are connected, which proves that the keys are the same. */
	int64_t since_ms; /* The nodes have been apart since this time. */
};

/* Other threads read a copy of this part, and the loop's thread changes it under cluster.lock. */
struct shown {
	struct privacy_claim claim; /* The pings of this peer say this. */
	bool is_private;
	bool is_own;            /* pinfs-kubo has created the repository. */
	struct path repository; /* It is empty if the repository is not known. */
	int64_t
	    keyless_since_ms; /* Since then, Kubo has lacked the key that it should have; or 0. */
	bool pins_wait;       /* Pins wait for content that no member sends. */
};

struct privacy {
	struct shown shown;
	struct buf suspects; /* It holds struct suspect, and is changed under cluster.lock. */

	/* Only the loop's thread uses the fields below. */
	enum privacy_mode stored; /* PRIVACY_FILE has this mode. */
	struct swarm_key derived; /* This key is derived from the secret. */
	struct swarm_key key;     /* Kubo has started with this key. */
	int64_t kubo_started_ns;  /* The key was read for this start of Kubo; 0: for none. */
	bool key_written;         /* The configuration folder has the derived key. */
	bool write_failed;        /* The failure to write a file has been logged. */
	bool invited;             /* An invitation has set the mode. */
	bool had_members;  /* The cluster is older than the repository, as far as is known. */
	bool has_followed; /* The mode of the members has been taken in this run. */
	int64_t started_ms;
	int64_t heard_ms; /* The first member was heard at this time; 0: none was heard. */
};

static struct suspect *suspects_in(const struct buf *list, size_t *ret_n)
{
	*ret_n = list->len / sizeof(struct suspect);
	return (void *)list->data;
}

static const struct suspect *find_suspect(const struct privacy *p, const struct peerid *peer)
{
	size_t n;
	const struct suspect *all = suspects_in(&p->suspects, &n);

	for (size_t i = 0; i < n; i++)
		if (peerid_equal(&all[i].peer, peer))
			return &all[i];
	return NULL;
}

/* ---- files ---- */

static enum privacy_mode read_mode(const struct cluster *c)
{
	struct buf text = BUF_INIT(2 * MODE_BYTES_MAX);
	enum privacy_mode mode = PRIVACY_UNSAID;

	if (path_read(path_in(c->opt.config_folder, PRIVACY_FILE).s, MODE_BYTES_MAX, &text, NULL) ==
	    0)
		mode = privacy_mode_parse((const char *)text.data, text.len);
	buf_deinit(&text);
	return mode == PRIVACY_UNDECIDED ? PRIVACY_UNSAID : mode;
}

/* A failed write is repeated each second, so only the first failure is logged. */
static bool is_written(struct privacy *p, int status, const struct err *e)
{
	if (status < 0 && !p->write_failed)
		log_warn("Kubo may keep its present network and key: %s; retrying", e->msg);
	p->write_failed = status < 0;
	return status == 0;
}

static bool store_mode(struct cluster *c, enum privacy_mode mode)
{
	struct privacy *p = c->privacy;
	struct err e = { 0 };
	char line[MODE_BYTES_MAX];
	const int n = snprintf(line, sizeof(line), "%s\n", privacy_mode_name(mode));

	if (p->stored != mode &&
	    !is_written(p,
			path_write_atomic(path_in(c->opt.config_folder, PRIVACY_FILE).s, line,
					  (size_t)n, 0600, &e),
			&e))
		return false;
	p->stored = mode;
	return true;
}

/* Only this process knows the secret for certain, because a variable can set it. */
static void store_key(struct cluster *c, bool is_own)
{
	const struct cluster_config *config = c->opt.config;
	struct privacy *p = c->privacy;
	struct err e = { 0 };

	if (p->key_written || (p->stored != PRIVACY_PRIVATE && !is_own))
		return;
	p->key_written = is_written(
	    p,
	    swarm_key_write(c->opt.config_folder, config->has_secret ? config->secret : NULL, &e),
	    &e);
}

/* Kubo reads its key at the start, and then writes the file "api". */
static void read_repository(struct cluster *c, struct shown *next)
{
	struct privacy *p = c->privacy;
	const enum kubo_disk disk = kubo_disk_find(c->opt.kubo_config, &next->repository);
	const size_t n = strlen(next->repository.s);
	int64_t started_ns = INT64_MAX;
	struct stat api;

	if (disk == KUBO_DISK_NONE) {
		next->repository.s[0] = '\0';
		p->key = (struct swarm_key){ .state = SWARM_KEY_UNKNOWN };
		p->kubo_started_ns = 0;
		return;
	}
	if (n > 2 && strcmp(next->repository.s + n - 2, "/.") == 0)
		next->repository.s[n - 2] = '\0';
	next->is_own = kubo_disk_is_own(&next->repository);
	if (stat(path_in(next->repository.s, "api").s, &api) == 0)
		started_ns = api.st_mtim.tv_sec * NS_PER_S + api.st_mtim.tv_nsec;
	if (started_ns != p->kubo_started_ns || started_ns == INT64_MAX)
		p->key = swarm_key_read(next->repository.s, started_ns);
	p->kubo_started_ns = started_ns;
}

/* ---- the members ---- */

struct hearing {
	struct cluster *c;
	const struct privacy_claim *own;
	struct privacy_tally tally;
	size_t counted;
	struct buf suspects;
};

static bool hear_ping(void *arg, const struct metric *ping)
{
	struct hearing *h = arg;
	struct privacy *p = h->c->privacy;
	const struct suspect *before = find_suspect(p, &ping->peer);
	struct suspect s = { .peer = ping->peer, .since_ms = clock_mono_ms() };
	json_t *value;

	if (ping->stranger || peerid_equal(&ping->peer, &h->c->opt.self))
		return true;
	if (p->heard_ms == 0)
		p->heard_ms = s.since_ms;
	if (ping->value_len == 0) /* The peer has connected, and has sent no ping yet. */
		return true;
	value = json_loadb(ping->value, ping->value_len, 0, NULL);
	s.claim = privacy_claim_read(value);
	if (h->own->kubo_runs && s.claim.kubo_runs &&
	    privacy_keys_may_differ(&h->own->key, &s.claim.key)) {
		s.connected = links_is_kubo_connected(h->c, &ping->peer);
		if (before && !s.connected && s.claim.mode != PRIVACY_UNDECIDED)
			s.since_ms = before->since_ms;
		buf_append(&h->suspects, &s, sizeof(s));
	}
	json_decref(value);
	h->tally
	    .members[s.connected && s.claim.mode == PRIVACY_UNSAID ? h->tally.own : s.claim.mode]++;
	h->counted++;
	return true;
}

/* ---- the mode ---- */

static enum privacy_mode present_mode(const struct privacy *p)
{
	if (p->stored != PRIVACY_UNSAID)
		return p->stored;
	return p->key.state == SWARM_KEY_SET ? PRIVACY_PRIVATE : PRIVACY_OPEN;
}

/* Usually the user has put such a key there, and then pinfs-kubo leaves it alone in every mode. */
static bool has_foreign_key(const struct privacy *p)
{
	return p->key.state == SWARM_KEY_SET && privacy_keys_differ(&p->key, &p->derived);
}

/* pinfs-kubo gives a new repository a key, and leaves the decision on the mode to this module. */
static bool is_new_repository(const struct privacy *p, const struct shown *s)
{
	return s->is_own && p->stored == PRIVACY_UNSAID && p->key.state == SWARM_KEY_SET;
}

/* Only a peer that joins follows the members, or one with a new repository in an old cluster. It
 * does so once, so that nobody who joins later can open its Kubo. */
static bool is_following(struct cluster *c, const struct shown *s)
{
	const enum newcomer_state state = newcomer_state(c);
	const struct privacy *p = c->privacy;

	return s->is_own && !p->has_followed && c->opt.config->has_secret && !has_foreign_key(p) &&
	       (state == NEWCOMER_JOINING || state == NEWCOMER_JOINED ||
		(p->had_members && is_new_repository(p, s)));
}

static void follow(struct cluster *c, struct hearing *h)
{
	struct privacy *p = c->privacy;
	const int64_t waited_ms = clock_mono_ms() - p->heard_ms;
	enum privacy_mode mode;

	h->tally.invited = p->invited;
	h->tally.short_wait_over = waited_ms >= SHORT_WAIT_MS;
	h->tally.long_wait_over = waited_ms >= LONG_WAIT_MS;
	mode = h->counted > 0 ? privacy_decide(&h->tally) : PRIVACY_UNDECIDED;
	if (mode == PRIVACY_UNDECIDED || !store_mode(c, mode))
		return;
	p->has_followed = true;
	if (mode == h->tally.own)
		return;
	if (mode == PRIVACY_PRIVATE)
		log_warn("the cluster is private, so Kubo is restarted with its key, and then "
			 "exchanges content only within the cluster");
	else
		log_warn("the cluster is open, so Kubo is restarted without its key: any IPFS node "
			 "that connects and knows a CID can then read that content. To change "
			 "this, run on every machine: %s",
			 program_private_command());
}

static void decide_mode(struct cluster *c, const struct shown *s, struct hearing *h)
{
	struct privacy *p = c->privacy;

	if (!s->is_own)
		p->had_members = p->had_members || seen_had_member(c);
	else if (!seen_had_member(c) && clock_mono_ms() - p->started_ms > LONG_WAIT_MS &&
		 cluster_known_others(c) == 0)
		p->had_members = false;
	if (is_following(c, s))
		follow(c, h);
	else if (is_new_repository(p, s) && !p->had_members)
		store_mode(c, PRIVACY_PRIVATE);
}

static void describe_mode(struct cluster *c, struct shown *next)
{
	const struct privacy *p = c->privacy;
	const bool may_join =
	    next->is_own && !p->has_followed && newcomer_state(c) == NEWCOMER_ALONE;

	next->is_private =
	    has_foreign_key(p) || (present_mode(p) == PRIVACY_PRIVATE && c->opt.config->has_secret);
	next->claim.mode = next->is_private ? PRIVACY_PRIVATE : PRIVACY_OPEN;
	if (may_join || is_following(c, next))
		next->claim.mode = PRIVACY_UNDECIDED;
	if (next->is_private && next->claim.key.state == SWARM_KEY_NONE)
		next->keyless_since_ms =
		    p->shown.keyless_since_ms > 0 ? p->shown.keyless_since_ms : clock_mono_ms();
}

static bool claims_equal(const struct privacy_claim *a, const struct privacy_claim *b)
{
	return a->mode == b->mode && a->kubo_runs == b->kubo_runs && a->key.state == b->key.state &&
	       !privacy_keys_may_differ(&a->key, &b->key);
}

void privacy_tick(struct cluster *c)
{
	struct privacy *p = c->privacy;
	struct shown next = { 0 };
	struct hearing h = { .c = c, .own = &next.claim, .suspects = BUF_INIT(0) };
	struct tracker_kubo kubo;
	bool changed;

	if (!c->tracker || !c->members)
		return;
	tracker_kubo(c->tracker, &kubo);
	p->stored = read_mode(c);
	read_repository(c, &next);
	next.claim.kubo_runs = kubo.up;
	/* Without the file "api", another Kubo answers at the address of the repository. */
	if (kubo.up && p->kubo_started_ns != INT64_MAX)
		next.claim.key = p->key;
	next.pins_wait = next.claim.key.state == SWARM_KEY_SET && tracker_pins_wait(c->tracker);
	h.tally.own = present_mode(p);
	monitor_each(c->monitor, MONITOR_PING, clock_now_ns(), hear_ping, &h);
	decide_mode(c, &next, &h);
	store_key(c, next.is_own);
	describe_mode(c, &next);

	changed = !claims_equal(&next.claim, &p->shown.claim);
	pthread_mutex_lock(&c->lock);
	p->shown = next;
	buf_deinit(&p->suspects);
	p->suspects = h.suspects;
	pthread_mutex_unlock(&c->lock);
	if (changed)
		members_publish_ping(c->members);
}

int privacy_add_to_ping(struct cluster *c, json_t *ping)
{
	return privacy_claim_write(&c->privacy->shown.claim, ping);
}

/* ---- start and end ---- */

int privacy_new(struct cluster *c)
{
	struct privacy *p = c->privacy = calloc(1, sizeof(*p));
	struct store_info info;

	if (!p)
		return -ENOMEM;
	buf_init(&p->suspects, 0);
	p->shown.claim.mode = PRIVACY_UNDECIDED;
	if (!c->opt.config_folder)
		return 0;
	p->started_ms = clock_mono_ms();
	p->stored = read_mode(c);
	p->invited = p->stored != PRIVACY_UNSAID && path_has(c->opt.config_folder, NEWCOMER_FILE);
	p->had_members = seen_had_member(c) || c->opt.took_over ||
			 (store_info_read(c->opt.store, &info) == 0 && info.pins > 0);
	if (c->opt.config->has_secret)
		p->derived = swarm_key_of_secret(c->opt.config->secret);
	if (c->opt.kubo && c->opt.kubo_config)
		read_repository(c, &p->shown);
	p->shown.is_private = present_mode(p) == PRIVACY_PRIVATE && c->opt.config->has_secret;
	return 0;
}

void privacy_free(struct cluster *c)
{
	if (c->privacy)
		buf_deinit(&c->privacy->suspects);
	free(c->privacy);
}

/* ---- for other threads ---- */

bool privacy_is_private(struct cluster *c)
{
	bool is_private;

	pthread_mutex_lock(&c->lock);
	is_private = c->privacy->shown.is_private;
	pthread_mutex_unlock(&c->lock);
	return is_private;
}

bool privacy_has_key(struct cluster *c)
{
	bool has_key;

	pthread_mutex_lock(&c->lock);
	has_key = c->privacy->shown.claim.key.state == SWARM_KEY_SET;
	pthread_mutex_unlock(&c->lock);
	return has_key;
}

bool privacy_separates(struct cluster *c, const struct peerid *member)
{
	const struct suspect *s;
	bool separates;

	pthread_mutex_lock(&c->lock);
	s = find_suspect(c->privacy, member);
	separates =
	    s && !s->connected && privacy_keys_differ(&c->privacy->shown.claim.key, &s->claim.key);
	pthread_mutex_unlock(&c->lock);
	return separates;
}

/* ---- health/problems ---- */

/* Kubo's default settings use public services, so Kubo refuses to start with them and a key. */
#define OTHER_KUBO_STEPS "run \"ipfs config profile apply autoconf-off\", and restart that Kubo"

struct quoted_path {
	char s[QUOTE_WORD_MAX];
};

static struct quoted_path key_file_in(const char *folder)
{
	struct quoted_path quoted;

	quote_shell(folder[0] ? path_in(folder, SWARM_KEY_FILE).s : SWARM_KEY_FILE, quoted.s,
		    sizeof(quoted.s));
	return quoted;
}

static int report_lacking_member(const struct shown *own, const struct suspect *s, struct buf *out)
{
	static const char *const faults[] = {
		[SWARM_KEY_UNKNOWN] = "does not connect, and probably lacks the key",
		[SWARM_KEY_NONE] = "lacks the key",
		[SWARM_KEY_SET] = "has another key than the one",
	};
	int r = buf_printf(out,
			   "the Kubo of peer %s %s of this private cluster, so the two exchange no "
			   "content: copy %s to its repository (usually as ~/.ipfs/" SWARM_KEY_FILE
			   "), " OTHER_KUBO_STEPS,
			   peerid_text(&s->peer).s, faults[s->claim.key.state],
			   key_file_in(own->repository.s).s);

	if (r == 0 && s->claim.mode != PRIVACY_UNSAID)
		r = buf_printf(out, "; if pinfs has created that repository, run there instead: %s",
			       program_private_command());
	return r < 0 ? r : buf_byte(out, '\n');
}

static int report_private_member(const struct shown *own, const struct suspect *s, struct buf *out)
{
	int r = buf_printf(out,
			   "the Kubo of peer %s is in a private network, and that of this peer %s "
			   "the key, so the two exchange no content: ",
			   peerid_text(&s->peer).s,
			   own->claim.key.state == SWARM_KEY_NONE ? "lacks" : "probably lacks");

	if (r == 0 && own->is_own)
		r = buf_printf(out, "run here: %s", program_private_command());
	else if (r == 0)
		r = buf_str(out, "copy its ~/.ipfs/" SWARM_KEY_FILE
				 " to the repository of this peer's Kubo, " OTHER_KUBO_STEPS);
	return r < 0 ? r
		     : buf_printf(out, "; to open the cluster instead, run there: %s\n",
				  program_public_command());
}

static int report_suspect(const struct shown *own, const struct suspect *s, struct buf *out)
{
	const int64_t patience_ms =
	    privacy_keys_differ(&own->claim.key, &s->claim.key) ? DIFFERENT_MS : UNCONNECTED_MS;

	if (s->connected || clock_mono_ms() - s->since_ms < patience_ms)
		return 0;
	if (own->claim.key.state == SWARM_KEY_SET)
		return report_lacking_member(own, s, out);
	return report_private_member(own, s, out);
}

static int report_own_kubo(const struct cluster *c, const struct shown *own, struct buf *out)
{
	int r = buf_str(out, "the cluster is private, but the Kubo of this peer runs without the "
			     "key, so any IPFS node can read its content: ");

	if (r == 0 && own->is_own)
		return buf_printf(out, "stop that Kubo, and start it with: %s\n",
				  program_kubo_command());
	return r < 0 ? r
		     : buf_printf(out, "copy %s to %s, " OTHER_KUBO_STEPS "\n",
				  key_file_in(c->opt.config_folder).s,
				  key_file_in(own->repository.s).s);
}

int privacy_problems(struct cluster *c, struct buf *out)
{
	const struct shown *own = &c->privacy->shown;
	const struct suspect *all;
	size_t n;
	int r = 0;

	pthread_mutex_lock(&c->lock);
	all = suspects_in(&c->privacy->suspects, &n);
	if (own->keyless_since_ms > 0 && clock_mono_ms() - own->keyless_since_ms >= DIFFERENT_MS)
		r = report_own_kubo(c, own, out);
	else if (own->claim.mode != PRIVACY_UNDECIDED)
		for (size_t i = 0; r == 0 && i < n; i++)
			r = report_suspect(own, &all[i], out);
	if (r == 0 && own->pins_wait)
		r = buf_printf(out,
			       "pins wait for content that no peer sends (see "
			       "status/by/pinning); " TRACKER_PRIVATE_HELP "\n",
			       program_public_command());
	pthread_mutex_unlock(&c->lock);
	return r;
}
