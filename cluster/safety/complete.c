#include "cluster/safety/complete.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/context/options.h"
#include "cluster/members/others.h"
#include "cluster/safety/catch_up.h"
#include "cluster/safety/complete_ask.h"
#include "tracker/tracker.h"
#include "types/problem_text.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define ID_TEXT (2 * STORE_ID_BYTES)
#define DISCOVERY_MS 60000 /* time that other peers need to discover a new peer */
#define CONNECT_MS 3000    /* time needed to connect to running peers with known addresses */
#define GREETING_MS 15000  /* time that a pinfs peer may need to connect, and to announce heads */
#define NOT_RESUMED INT64_MIN

/* The ID in store-id in the state COMPLETE_NEW: no store of this peer has had the pinset yet. */
static const char no_id[] = "00000000000000000000000000000000";
/* The second line of store-id in the state COMPLETE_UNCOMPARED. */
static const char uncompared_line[] = "\nnot compared";

/* ---- the file store-id ---- */

/* Reads store-id without its last newline: the ID, a space, the data folder, and perhaps
 * uncompared_line. */
static int read_file(const char *path, struct buf *ret)
{
	int r = path_read(path, PATH_MAX + ID_TEXT + 2 + sizeof(uncompared_line), ret, NULL);

	if (r != 0)
		return r;
	while (ret->len > 0 && ret->data[ret->len - 1] == '\n')
		ret->len--;
	r = buf_terminate(ret);
	if (r < 0)
		return r;
	return ret->len < ID_TEXT + 2 ? -EBADMSG : 0;
}

/* Writes store-id. A failure is logged, and not retried. */
static void write_file(const struct cluster *cluster, const char *id, const char *second_line)
{
	struct buf text = BUF_INIT(0);
	struct err e = { 0 };

	if (id[0] &&
	    buf_printf(&text, "%s %s%s\n", id, cluster->opt.data_folder, second_line) == 0 &&
	    path_write_atomic(cluster->complete->path, text.data, text.len, 0600, &e) < 0)
		log_warn("%s; a later start will not notice if the data folder is missing", e.msg);
	buf_deinit(&text);
}

static bool is_file_removed(const struct complete *complete)
{
	return access(complete->path, F_OK) < 0 && path_error_is_absence(-errno);
}

/* Prints the ID of @store in hex, or "" if there is no store or it has no ID. */
static void format_store_id(struct store *store, char ret[ID_TEXT + 1])
{
	uint8_t id[STORE_ID_BYTES];

	ret[0] = '\0';
	if (store && store_id(store, id) == 0)
		for (unsigned i = 0; i < STORE_ID_BYTES; i++)
			snprintf(ret + (size_t)2 * i, 3, "%02x", id[i]);
}

static bool has_pins(struct store *store)
{
	struct store_info info;

	return store_info_read(store, &info) == 0 && info.pins > 0;
}

bool cluster_had_pins(const char *config_folder, struct store *except)
{
	char except_id[ID_TEXT + 1];
	struct buf file = BUF_INIT(0);
	const int r = read_file(path_in(config_folder, CLUSTER_STORE_ID).s, &file);
	bool had;

	format_store_id(except, except_id);
	if (r == 0)
		had = strncmp((const char *)file.data, no_id, ID_TEXT) != 0 &&
		      strncmp((const char *)file.data, except_id, ID_TEXT) != 0;
	else
		had = !path_error_is_absence(r) && !(except && has_pins(except));
	buf_deinit(&file);
	return had;
}

/* Returns the state that the content of store-id stands for. Modifies @text. */
static enum complete_state parse_file(struct cluster *cluster, char *text)
{
	struct complete *complete = cluster->complete;
	char *folder = text + ID_TEXT + 1;
	char *second_line = strstr(folder, uncompared_line);

	if (second_line)
		*second_line = '\0';
	if (strncmp(text, complete->id, ID_TEXT) == 0) {
		if (second_line)
			return COMPLETE_UNCOMPARED;
		if (strcmp(folder, cluster->opt.data_folder) != 0) /* the store was moved */
			return COMPLETE_UNRECORDED;
		return COMPLETE_RECORDED;
	}
	if (strncmp(text, no_id, ID_TEXT) == 0)
		return COMPLETE_NEW;
	complete->missing_folder = strdup(folder);
	if (!complete->missing_folder)
		complete->read_error = -ENOMEM;
	return COMPLETE_MISSING;
}

/* ---- conditions and effects of the transitions in complete_rules.c ---- */

static bool is_complete(enum complete_state state)
{
	return state == COMPLETE_UNRECORDED || state == COMPLETE_RECORDED;
}

/* Evaluates COMPLETE_IF_ONLY_OWN_PINS. Any thread. */
static bool has_only_own_pins(const struct cluster *cluster)
{
	return cluster->consensus && !cluster_has_peerset(cluster) &&
	       atomic_load(&cluster->complete->state) == COMPLETE_NEW &&
	       atomic_load(&cluster->complete->connected_ms) == 0 &&
	       !complete_lacks_blocks(cluster) && has_pins(cluster->opt.store);
}

static uint64_t waited_ms(const struct cluster *cluster)
{
	return uv_now(cluster->opt.loop) - cluster->complete->waiting_since_ms;
}

static bool condition_holds(const void *arg, enum complete_condition condition)
{
	const struct cluster *cluster = arg;

	switch (condition) {
	case COMPLETE_IF_RAFT:
		return cluster_has_peerset(cluster);
	case COMPLETE_IF_WRITABLE:
		return !cluster->opt.read_only;
	case COMPLETE_IF_HAS_PINS:
		return has_pins(cluster->opt.store);
	case COMPLETE_IF_KNOWS_OTHERS:
		return cluster_known_others(cluster) > 0;
	case COMPLETE_IF_CAUGHT_UP:
		return cluster->consensus->ops->caught_up(cluster->consensus);
	case COMPLETE_IF_FILE_REMOVED:
		return is_file_removed(cluster->complete);
	case COMPLETE_IF_ONLY_OWN_PINS:
		return has_only_own_pins(cluster);
	case COMPLETE_IF_CONNECT_TIMEOUT:
		return waited_ms(cluster) >= CONNECT_MS;
	case COMPLETE_IF_DISCOVERY_TIMEOUT:
		return waited_ms(cluster) >= DISCOVERY_MS;
	case COMPLETE_CONDITION_END:
		break;
	}
	abort();
}

/* Makes the transition for @event, and updates store-id. Returns false if there is none. Other
 * threads read both the state and the file, so the order of the two changes matters. */
static bool handle_event(struct cluster *cluster, enum complete_event event)
{
	struct complete *complete = cluster->complete;
	const enum complete_state before = atomic_load(&complete->state);
	enum complete_state next;

	if (!complete_next_state(before, event, condition_holds, cluster, &next))
		return false;
	switch (next) {
	case COMPLETE_UNRECORDED:
		atomic_store(&complete->state, next);
		unlink(complete->path);
		break;
	case COMPLETE_RECORDED:
		/* Listing works without the file, and the new file must not interrupt that. */
		if (is_file_removed(complete))
			atomic_store(&complete->state, next);
		write_file(cluster, complete->id, "");
		atomic_store(&complete->state, next);
		if (!is_complete(before))
			log_info("this peer has its pinset");
		break;
	case COMPLETE_NEW:
		write_file(cluster, no_id, "");
		complete->waiting_since_ms = uv_now(cluster->opt.loop);
		atomic_store(&complete->state, next);
		break;
	case COMPLETE_UNCOMPARED:
		write_file(cluster, complete->id, uncompared_line);
		atomic_store(&complete->state, next);
		break;
	case COMPLETE_MISSING: /* only an initial state */
	case COMPLETE_STATE_NR:
		abort();
	}
	return true;
}

/* ---- events ---- */

int complete_new(struct cluster *cluster)
{
	struct complete *complete = cluster->complete = calloc(1, sizeof(*complete));
	struct buf file = BUF_INIT(0);
	int r;

	if (!complete)
		return -ENOMEM;
	atomic_store(&complete->resumed_ms, NOT_RESUMED);
	complete->path = path_join(cluster->opt.config_folder, CLUSTER_STORE_ID);
	if (!complete->path)
		return -ENOMEM;
	format_store_id(cluster->opt.store, complete->id);
	r = read_file(complete->path, &file);
	if (r == 0) {
		atomic_store(&complete->state, parse_file(cluster, (char *)file.data));
	} else if (!path_error_is_absence(r)) {
		complete->read_error = r;
		atomic_store(&complete->state, COMPLETE_MISSING);
	}
	buf_deinit(&file);
	return complete->read_error == -ENOMEM ? -ENOMEM : 0;
}

int cluster_offer_copy(struct cluster *cluster, const struct complete_copy *copy)
{
	cluster->complete->copy = malloc(sizeof(*copy));
	if (!cluster->complete->copy)
		return -ENOMEM;
	*cluster->complete->copy = *copy;
	return 0;
}

void complete_confirm(struct cluster *cluster)
{
	handle_event(cluster, COMPLETE_ON_CONFIRMED);
}

void complete_reset(struct cluster *cluster)
{
	handle_event(cluster, COMPLETE_ON_CLEANED);
	complete_tick(cluster);
}

void complete_check(struct cluster *cluster)
{
	if (handle_event(cluster, COMPLETE_ON_REPLACED))
		complete_tick(cluster);
}

void cluster_expect_pins(struct cluster *cluster, bool lacks)
{
	if (has_pins(cluster->opt.store) && cluster_known_others(cluster) > 0)
		atomic_store(&cluster->complete->resumed_ms, clock_mono_ms());
	if (cluster_is_blank(cluster)) /* a raft peer that has no cluster yet, or has lost it */
		lacks |= !has_pins(cluster->opt.store);
	handle_event(cluster, lacks ? COMPLETE_ON_PINS_LACKING : COMPLETE_ON_PEER_CHECK);
}

void cluster_compare_pins(struct cluster *cluster)
{
	bool others = !cluster_has_peerset(cluster) && cluster_known_others(cluster) > 0;

	cluster->complete->waiting_since_ms = uv_now(cluster->opt.loop);
	atomic_store(&cluster->complete->must_compare, others);
}

void complete_tick(struct cluster *cluster)
{
	struct complete *complete = cluster->complete;

	catch_up_log(cluster, &complete->progress_logged_ms);
	if (atomic_load(&complete->must_compare)) {
		complete_ask(cluster);
		if (atomic_load(&complete->connected_ms) == 0 && waited_ms(cluster) >= DISCOVERY_MS)
			atomic_store(&complete->must_compare, false);
	}
	if (atomic_load(&complete->state) == COMPLETE_RECORDED || cluster->opt.read_only)
		return;
	if (atomic_load(&complete->role) != COMPLETE_AS_LONE)
		handle_event(cluster, COMPLETE_ON_PEER_CHECK);
	handle_event(cluster, COMPLETE_ON_TICK);
	if (!is_complete(atomic_load(&complete->state)))
		complete_ask(cluster);
	handle_event(cluster, COMPLETE_ON_TICK_END);
}

void complete_set_role(struct cluster *cluster, enum complete_role role)
{
	atomic_store(&cluster->complete->role, role);
}

void complete_found(struct cluster *cluster)
{
	handle_event(cluster, COMPLETE_ON_FOUNDED);
}

bool complete_has_joined(struct cluster *cluster)
{
	const struct complete *complete = cluster->complete;

	if (!complete->has_compared)
		complete_tick(cluster);
	if (cluster_has_peerset(cluster))
		return cluster->consensus->ops->caught_up(cluster->consensus);
	if (!complete->has_compared)
		complete_ask(cluster);
	return complete->has_compared && cluster->consensus->ops->caught_up(cluster->consensus);
}

void complete_free(struct cluster *cluster)
{
	struct complete *complete = cluster->complete;

	if (!complete)
		return;
	if (complete->path)
		handle_event(cluster, COMPLETE_ON_STOP);
	free(complete->path);
	free(complete->missing_folder);
	free(complete->copy);
	free(complete);
}

/* ---- queries ---- */

bool cluster_store_missing(const struct cluster *cluster)
{
	return atomic_load(&cluster->complete->state) == COMPLETE_MISSING &&
	       cluster_complete(cluster, NULL) < 0;
}

/* Returns whether the pinset may be incomplete, and sets *@ret_state. */
static bool is_in_doubt(const struct complete *complete, enum complete_state *ret_state)
{
	*ret_state = atomic_load(&complete->state);
	/* The file may have been written again since the state was read. */
	return !is_complete(*ret_state) && !is_file_removed(complete) &&
	       !is_complete(atomic_load(&complete->state));
}

/* A brief report lacks the command, which would not fit into a struct err. */
static void report_copy(const struct complete_copy *copy, bool is_brief, struct problems *problems)
{
	problems_add_fact(problems, fact_text("copy", copy->folder.s));
	problems_add_fact(problems, fact_number("pins", copy->pins));
	problems_add_fact(problems, fact_time("time", copy->changed_ns / NS_PER_S * NS_PER_S));
	if (is_brief) {
		problems_add_fact(problems, fact_flag("brief", true));
		return;
	}
	problems_add_fact(problems, fact_text("import", copy->import.s));
	/* A merge removes nothing, even if the pins have returned when the command runs. */
	problems_add_fact(problems,
			  fact_text("import_options", "{\"import\":{\"method\":\"merge\"}}"));
	problems_add_fact(problems, fact_flag("other_peers", copy->knows_others));
}

static void report_doubt(const struct cluster *cluster, enum complete_state state, bool is_brief,
			 struct problems *problems)
{
	const struct complete *complete = cluster->complete;
	const struct fact store_id = fact_text("store_id", complete->path);
	const struct fact folder = fact_text("folder", cluster->opt.data_folder);
	/* Removing store-id is no remedy in raft mode: only the members know what is missing. */
	const bool is_raft = cluster_has_peerset(cluster);
	const int error = complete->read_error;

	if (state != COMPLETE_MISSING) {
		if (!catch_up_report(cluster, PROBLEM_PINSET_AWAITED, problems))
			problems_add(problems, PROBLEM_PINSET_AWAITED);
		if (!is_raft)
			problems_add_fact(problems, store_id);
	} else if (error < 0) {
		problems_add(problems, PROBLEM_STORE_ID_UNREADABLE, store_id, folder,
			     fact_text("reason", error == -EBADMSG || error == -EFBIG
						     ? "it is damaged"
						     : strerror(-error)));
	} else {
		problems_add(problems, PROBLEM_PINSET_MISSING, folder,
			     fact_text("former_folder", complete->missing_folder),
			     fact_flag("moved", strcmp(complete->missing_folder,
						       cluster->opt.data_folder) != 0));
		if (!is_raft)
			problems_add_fact(problems, store_id);
		if (complete->copy)
			report_copy(complete->copy, is_brief, problems);
	}
}

void complete_problems(const struct cluster *cluster, struct problems *problems)
{
	enum complete_state state;

	if (is_in_doubt(cluster->complete, &state))
		report_doubt(cluster, state, false, problems);
	if (!problems_find(problems, PROBLEM_PINSET_AWAITED))
		catch_up_report(cluster, PROBLEM_CATCHING_UP, problems);
}

int cluster_complete(const struct cluster *cluster, struct err *why)
{
	struct problems doubt = { .n = 0 };
	enum complete_state state;

	if (!is_in_doubt(cluster->complete, &state))
		return 0;
	if (why) {
		report_doubt(cluster, state, true, &doubt);
		problems_explain(&doubt, -ENODATA, why);
		problems_deinit(&doubt);
	}
	if (state != COMPLETE_MISSING)
		return state == COMPLETE_UNCOMPARED || has_only_own_pins(cluster) ? 0 : -ENODATA;
	/* With an unreadable store-id, an offline peer shows the pins that it has, because the user
	 * may need them to recover from a failing disk. */
	return cluster->complete->read_error < 0 && cluster->opt.offline &&
		       has_pins(cluster->opt.store)
		   ? 0
		   : -ENODATA;
}

bool cluster_caught_up(const struct cluster *cluster)
{
	return !atomic_load(&cluster->complete->must_compare) &&
	       atomic_load(&cluster->complete->role) != COMPLETE_AS_NEWCOMER &&
	       (cluster_has_peerset(cluster) ||
		is_complete(atomic_load(&cluster->complete->state))) &&
	       (!cluster->consensus || cluster->consensus->ops->caught_up(cluster->consensus));
}

struct source_search {
	int64_t waited_ms;
	bool is_found;
};

/* A pinfs peer announces its heads when it connects, so its silence means that it has none. */
static bool stop_at_source(void *arg, const struct member *member)
{
	struct source_search *search = arg;

	search->is_found = member->connected && member->trusted &&
			   (search->waited_ms < GREETING_MS || member_runs_another(member));
	return !search->is_found;
}

/* The wait has a limit, because a member omits the heads that others have announced. */
bool cluster_awaits_announcement(const struct cluster *cluster)
{
	const int64_t resumed_ms = atomic_load(&cluster->complete->resumed_ms);
	struct source_search search = { 0 };
	struct consensus_sync sync;

	if (resumed_ms == NOT_RESUMED || !cluster->consensus || !cluster_sync(cluster, &sync) ||
	    sync.last_heard_s > 0)
		return false;
	search.waited_ms = clock_mono_ms() - resumed_ms;
	if (search.waited_ms > cluster->opt.crdt->rebroadcast_interval_ms * 3 / 2)
		return false;
	cluster_each_member(cluster, stop_at_source, &search);
	return search.is_found || search.waited_ms < CONNECT_MS;
}

/* The engine counts the blocks of an announcement before it counts the announcement, so the order
 * of the two questions matters. */
bool cluster_is_ready(const struct cluster *cluster)
{
	return !cluster->opt.offline && store_writable(cluster->opt.store) == 0 &&
	       cluster_complete(cluster, NULL) == 0 && !cluster_awaits_announcement(cluster) &&
	       cluster_caught_up(cluster) && cluster_blocked(cluster, NULL) == 0;
}

bool cluster_is_in_step(const struct cluster *cluster)
{
	struct consensus_sync sync;

	if (cluster->opt.offline || !cluster_caught_up(cluster))
		return false;
	return cluster_has_peerset(cluster) ||
	       (cluster_sync(cluster, &sync) && sync.last_heard_s > 0 && sync.wanted == 0);
}

bool cluster_is_behind(const struct cluster *cluster, bool started)
{
	struct consensus *engine = cluster->consensus;
	struct consensus_sync sync = { 0 };

	if (!engine) /* the peer is closing */
		return false;
	if (cluster_sync(cluster, &sync) && started && sync.last_heard_s == 0 &&
	    cluster_known_others(cluster) > 0)
		return true;
	/* Blocks that no peer has provided so far can still arrive, and pin the CID again, unless
	 * they are lost for good. */
	return !engine->ops->caught_up(engine) ||
	       (sync.lost > 0 && clock_mono_ms() - sync.lost_ms < TRACKER_BEHIND_MS);
}
